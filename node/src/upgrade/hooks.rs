//! The operator's commands, which switch binaries and set weights.
//!
//! They come from the command line alone. Of all that the cluster reports, they receive only the
//! number of a node, so the admin key gives no say in what is run, or on which host.

use std::{ffi::OsStr, fs::File, io, path::Path, time::Duration};

use anyhow::{Context, bail, ensure};
use rustix::process::{Pid, Signal, kill_process_group};
use tokio::{process::Command, time::timeout};

use super::progress::RolloutNode;

/// Time for copying a binary to a host.
const PREPARE_TIMEOUT: Duration = Duration::from_secs(600);
const SWITCH_TIMEOUT: Duration = Duration::from_secs(60);
const TRAFFIC_TIMEOUT: Duration = Duration::from_secs(10);
/// Weight of every voter outside an upgrade.
pub const FULL_WEIGHT: usize = 100;

pub struct Hooks {
    pub switch: String,
    pub traffic: String,
    /// The locked file. It is the standard input of each command, so one that outlives this process
    /// keeps the next run out until it has ended.
    pub lock: File,
}

impl Hooks {
    pub async fn prepare(&self, id: u64, binary: &Path) -> anyhow::Result<()> {
        self.run(&format!("{} prepare {id} \"$1\"", self.switch), binary.as_os_str(), PREPARE_TIMEOUT).await
    }

    /// Restarts a node with its `new` or its `old` binary.
    pub async fn restart(&self, id: u64, binary: &'static str) -> anyhow::Result<()> {
        self.run(&format!("{} {binary} {id}", self.switch), OsStr::new(""), SWITCH_TIMEOUT).await
    }

    /// Does nothing for a standby, which has no share of the traffic.
    pub async fn weigh(&self, node: &RolloutNode, weight: usize) -> anyhow::Result<()> {
        if !node.votes {
            return Ok(());
        }
        self.run(&format!("{} {} {weight}", self.traffic, node.id), OsStr::new(""), TRAFFIC_TIMEOUT).await
    }

    async fn run(&self, line: &str, argument: &OsStr, limit: Duration) -> anyhow::Result<()> {
        let mut command = Command::new("sh");
        // In its own group, Ctrl-C does not stop it between stopping a node and starting it.
        command.args(["-c", line, "sh"]).arg(argument).process_group(0);
        command.stdin(self.lock.try_clone()?).stdout(io::stderr());
        let mut child = command.spawn().context("cannot start sh")?;
        let Ok(status) = timeout(limit, child.wait()).await else {
            if let Some(group) = child.id().and_then(|id| Pid::from_raw(id.cast_signed())) {
                kill_process_group(group, Signal::KILL)?;
            }
            bail!("`{line}` did not end within {limit:?}");
        };
        let status = status?;
        ensure!(status.success(), "`{line}` failed with {status}");
        Ok(())
    }
}

/// Returns the weight that gives one of `voters` nodes this share of its usual traffic.
pub fn weight(percent: usize, voters: usize) -> usize {
    FULL_WEIGHT * percent * (voters - 1) / (100 * voters - percent)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_weight_allows_for_the_smaller_sum_of_weights() {
        assert_eq!([5, 20, 100].map(|percent| weight(percent, 3)), [3, 14, 100]);
        assert_eq!([5, 20, 100].map(|percent| weight(percent, 5)), [4, 16, 100]);
    }

    #[tokio::test]
    async fn a_path_is_one_argument_and_a_command_that_fails_or_hangs_is_an_error() {
        let switch = r#"f() { test "$#,$3" = '3,a b; $c'; }; f"#.to_owned();
        let hooks = Hooks { switch, traffic: String::new(), lock: tempfile::tempfile().unwrap() };
        hooks.prepare(2, Path::new("a b; $c")).await.unwrap();
        let failed = hooks.restart(2, "new").await.unwrap_err().to_string();
        assert!(failed.ends_with("f new 2` failed with exit status: 1"), "{failed}");
        let hung = hooks.run("sleep 600", OsStr::new(""), Duration::from_millis(10)).await.unwrap_err();
        assert_eq!(hung.to_string(), "`sleep 600` did not end within 10ms");
    }
}
