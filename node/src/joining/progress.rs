//! Reports what a joining node waits for, and what is left for the operator.

use std::{fmt::Write, time::Duration};

use agora_api::{
    BackupPlace,
    responses::{ClusterStatus, MemberView},
};
use agora_client::Client;
use anyhow::bail;
use tokio::time::{Instant, sleep};

use super::new_file::may_be_shared;
use crate::{
    cli::ClusterAccess,
    config::Config,
    operation::access::{self, KeyOf, TIMEOUT},
    terminal::output::{counted, print, typed},
};

pub const STATUS: &str = "/api/v2/cluster/status";
const POLL_INTERVAL: Duration = Duration::from_millis(200);
/// Minimum time before each line about waiting, so that passing states are not shown.
const REPORT_INTERVAL: Duration = Duration::from_secs(5);
/// Time after which a missing connection is a failure.
const BLOCKED_MAX: Duration = Duration::from_secs(45);
const WAIT_MAX: Duration = Duration::from_secs(6 * 3_600);

pub fn local_client(config: &Config) -> anyhow::Result<Client> {
    Client::new(vec![access::own_port(config)?], Some(config.admin_key.reveal()), TIMEOUT)
}

/// Returns when the node has its final duty.
pub async fn follow(config: &Config) -> anyhow::Result<()> {
    let of_file = ClusterAccess { config: Some(config.path.clone()), ..ClusterAccess::default() };
    let (mut ports, key) = access::resolve(&of_file, None, KeyOf::Admin, &|_| None)?;
    // The own node knows nothing until the others have reached it.
    ports.remove(0);
    let others = Client::new(ports, Some(&key), TIMEOUT)?;

    let begun = Instant::now();
    let mut connected_at = begun;
    let mut reported_at = begun;
    let mut reported = String::new();
    loop {
        let status = others.get(STATUS).await.and_then(|answer| typed::<ClusterStatus>(&answer.body));
        let awaited = match status.as_ref().map(|status| (status, status.member(config.node_id))) {
            Ok((status, Some(own))) if own.has_joined() && own.is_healthy() => {
                return print(&summary(config, status, own)).map(drop);
            }
            Ok((_, Some(own))) if is_blocked(own) => blocked_text(config, own),
            Ok((status, Some(own))) => {
                connected_at = Instant::now();
                replacement_text(config, status, own).unwrap_or_else(|| own.waits_detail.clone())
            }
            Ok((_, None)) => {
                "the shop does not list this node: if it was removed, use a new token and --replace".into()
            }
            Err(error) => format!("the other hosts do not respond: {error:#}"),
        };

        if connected_at.elapsed() > BLOCKED_MAX || begun.elapsed() > WAIT_MAX {
            bail!("this host has not joined yet: {awaited}\nthe node keeps trying: see `agora cluster status`");
        }
        if !awaited.is_empty() && awaited != reported && reported_at.elapsed() > REPORT_INTERVAL {
            print(&format!("waiting: {awaited}\n"))?;
            reported = awaited;
            reported_at = Instant::now();
        }
        sleep(POLL_INTERVAL).await;
    }
}

fn is_blocked(own: &MemberView) -> bool {
    own.is_unreachable() || matches!(own.waits_for.as_deref(), Some("contact" | "connections"))
}

fn blocked_text(config: &Config, own: &MemberView) -> String {
    let problem = if own.is_unreachable() { &format!("the shop cannot reach {}", own.peer) } else { &own.waits_detail };
    format!(
        "{problem}; firewalls must allow TCP ports {} and {} between all hosts; if the others know this host by \
         another address, repeat this command with --address HOST",
        config.http.listen.port(),
        config.peer_listen.port()
    )
}

fn replacement_text(config: &Config, status: &ClusterStatus, own: &MemberView) -> Option<String> {
    let silent = status.members.iter().find(|member| member.is_voter() && member.is_unreachable());
    let MemberView { id, peer, .. } = silent.filter(|_| own.waits_for.as_deref() == Some("dead_voter"))?;
    let wait_ms: u64 = config.values.revealed("cluster.replace_after_ms").parse().ok()?;

    Some(format!(
        "this host replaces node {id} at {peer} once that has been silent for {}; if it is lost, `sudo agora cluster \
         remove {id}` ends the wait",
        counted(wait_ms.div_ceil(60_000), "minute")
    ))
}

fn summary(config: &Config, status: &ClusterStatus, own: &MemberView) -> String {
    let duty = if own.is_voter() {
        format!("it is one of {} voters, and the shop sells as long as {} of them run", status.voters, status.quorum)
    } else if !own.is_spare() {
        "it is a reader, which serves pages and never votes".to_owned()
    } else if status.voters == 1 {
        "it has a full copy, but the shop still depends on its first host\n\
         to survive the loss of any host, add a third host with `agora cluster invite`"
            .to_owned()
    } else {
        format!("it is a spare with a full copy, because one more vote would not make {} voters safer", status.voters)
    };

    let mut text = format!("node {} has joined: {duty}\n", own.id);
    if config.http.public.is_empty() {
        text.push_str("it has no port for buyers: see deploy/docs/tls.md, or put it behind a load balancer\n");
    } else {
        let _ = writeln!(
            text,
            "to send buyers here, add an A record with this host's public address to {}, and remove those of dead hosts",
            config.acme.terms.domains.join(" and ")
        );
    }
    text + backup_advice(config)
}

/// Returns a line, unless all hosts share a bucket.
pub fn backup_advice(config: &Config) -> &'static str {
    match config.backup.place {
        BackupPlace::Bucket(_) => "",
        BackupPlace::Directory if may_be_shared(config.values.revealed("backup.dir")) => {
            "mount the same backup.dir on every host, or connect a bucket under Backups in the console\n"
        }
        BackupPlace::Directory | BackupPlace::Node => {
            "each host would keep its own backups: connect a bucket under Backups in the console\n"
        }
    }
}
