//! The signals that stop a command in order: SIGTERM, SIGINT, and SIGHUP when its terminal is
//! closed.
//!
//! Without a terminal, operators and log rotation send SIGHUP to make a service reload its files.
//! That must not stop a node, let alone all nodes at once, so it is reported as [`Signal::Reload`].

use std::fs;

use anyhow::Context;
use tokio::signal::unix::{self, SignalKind};

/// The action that a signal requests.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Signal {
    /// Stop the process. Contains the name of the signal.
    Stop(&'static str),
    /// Reload files, for example after a log rotation.
    Reload,
}

/// The signals of this process, received from the creation of this value on.
pub struct Signals {
    terminate: unix::Signal,
    interrupt: unix::Signal,
    /// `None` if the process ignores SIGHUP.
    hangup: Option<unix::Signal>,
    has_terminal: bool,
}

impl Signals {
    /// Starts to receive the signals. Must be called within a runtime.
    pub fn receive() -> anyhow::Result<Signals> {
        let terminate = unix::signal(SignalKind::terminate()).context("cannot receive SIGTERM")?;
        let interrupt = unix::signal(SignalKind::interrupt()).context("cannot receive SIGINT")?;
        let hangup = if ignores_hangup() {
            None
        } else {
            Some(unix::signal(SignalKind::hangup()).context("cannot receive SIGHUP")?)
        };
        Ok(Signals { terminate, interrupt, hangup, has_terminal: has_terminal() })
    }

    pub async fn next(&mut self) -> Signal {
        let hangup = async {
            match &mut self.hangup {
                Some(hangup) => hangup.recv().await,
                None => std::future::pending().await,
            }
        };
        tokio::select! {
            _ = self.terminate.recv() => Signal::Stop("SIGTERM"),
            _ = self.interrupt.recv() => Signal::Stop("SIGINT"),
            _ = hangup => if self.has_terminal { Signal::Stop("SIGHUP") } else { Signal::Reload },
        }
    }

    /// Waits for a signal that stops the process, and returns its name.
    pub async fn stop(&mut self) -> &'static str {
        loop {
            if let Signal::Stop(name) = self.next().await {
                return name;
            }
        }
    }
}

/// Returns whether this process ignores SIGHUP, as `nohup` makes it do. Receiving the signal would
/// undo that. So it is also left alone where the mask is unknown because there is no `/proc`.
fn ignores_hangup() -> bool {
    fs::read_to_string("/proc/self/status").map_or(true, |status| ignores(&status, SignalKind::hangup()))
}

/// Returns whether a signal is in the mask `SigIgn` of `/proc/<pid>/status`, in which signal 1 is
/// bit 0.
fn ignores(status: &str, signal: SignalKind) -> bool {
    let mask = status.lines().find_map(|line| line.strip_prefix("SigIgn:"));
    let mask = mask.and_then(|mask| u64::from_str_radix(mask.trim(), 16).ok());
    mask.is_none_or(|mask| mask >> (signal.as_raw_value() - 1) & 1 == 1)
}

/// Returns whether this process has a controlling terminal, which sends SIGHUP when it is closed.
fn has_terminal() -> bool {
    fs::File::open("/dev/tty").is_ok()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn ignored_signals_are_found_in_the_status_of_a_process() {
        let status = "SigBlk:\t0000000000000000\nSigIgn:\t0000000000001001\nSigCgt:\t0000000000004002\n";
        assert!(ignores(status, SignalKind::hangup()) && ignores(status, SignalKind::pipe()));
        assert!(!ignores(status, SignalKind::interrupt()) && !ignores(status, SignalKind::terminate()));
        assert!(ignores("", SignalKind::hangup()), "an unknown mask leaves the signal alone");
    }
}
