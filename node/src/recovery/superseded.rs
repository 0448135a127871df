//! Decides whether a restored node fences the nodes of the shop that it replaces.
//!
//! It does so only with evidence that this shop has stopped. Silent hosts are no evidence: this host may
//! be cut off from a majority that sells.

use std::io::ErrorKind;

use agora_api::{BackupPlace, open_library};
use agora_raft::Member;
use futures_util::future::join_all;

use crate::{config::Config, recovery::neighbours, terminal::runtime::on_one_thread};

/// Returns the lineage to fence. `own` and `voters` are those in the host's old data, if it has any.
pub fn lineage(config: &Config, own: Option<u128>, voters: &[Member], now_ms: i64) -> anyhow::Result<Option<u128>> {
    if voters.is_empty() {
        return Ok(None);
    }

    let others = voters.iter().filter(|voter| voter.id != config.node_id);
    let probes = others.map(|voter| neighbours::probe(&voter.peer_addr));
    let results = on_one_thread(async { Ok(join_all(probes).await) })?;

    let all_refuse = results.iter().all(|result| *result == Err(ErrorKind::ConnectionRefused));
    let none_accepts = results.iter().all(Result::is_err);
    Ok(own.filter(|own| all_refuse || none_accepts && has_stopped_archiving(config, *own, now_ms)))
}

/// A directory does not count, because other hosts may have their own.
fn has_stopped_archiving(config: &Config, lineage: u128, now_ms: i64) -> bool {
    let head = || open_library(&config.backup).store().ok()?.head().ok()?;
    matches!(config.backup.place, BackupPlace::Bucket(_))
        && head().is_some_and(|head| head.end.lineage == lineage && head.alive_until_ms < now_ms)
}
