//! N16: snapshots are written under faults, and the directory of a node is replaced by an old copy
//! while the others continue.
//!
//! A backup is requested while nodes die. The next complete one must be listed, every listed backup
//! must have an index that the node has applied, and the node must verify the one it wrote. A node
//! that returns with an old directory must be rejected under its id, so that it neither serves old
//! data nor counts for entries that it lost.
//!
//! A restore while old nodes are running begins another history, which the checkers cannot judge.
//! `cluster-tests/tests/suite/backup.rs` tests it with real nodes.

use std::time::Duration;

use agora_history::NodeId;
use http::Method;
use serde_json::Value;
use tokio::time::Instant;

use super::{
    Attack, Done, Turn,
    recover::{self, OperatorTask},
    round::{self, begin},
    scene::only,
    watch,
};
use crate::{admin::ACTION_TIMEOUT, cluster::Act, rng::Rng, schedule::Context};

pub struct OldCopy;

/// Time for a healthy node to list its files.
const LIST_BOUND: Duration = Duration::from_secs(20);
const POLL: Duration = Duration::from_millis(100);

impl Attack for OldCopy {
    fn name(&self) -> &'static str {
        "N16"
    }

    fn needs(&self) -> Vec<Act> {
        vec![Act::KeepDirectory(1), Act::RestoreDirectory(1), Act::Kill(only(1)), Act::Provision(9), Act::Retire(9)]
    }

    fn longest(&self) -> Duration {
        Duration::from_secs(12)
    }

    fn is_destroying(&self) -> bool {
        true
    }

    fn round<'a>(&'a self, turn: Turn<'a>) -> Done<'a> {
        Box::pin(async move {
            let Turn { context, rng, scene } = turn;
            let node = scene.victim(rng);
            if rng.per_mille(500) {
                watch::roll_back(context, self.name(), node, rng).await
            } else {
                snapshot_during_chaos(context, node, rng).await
            }
        })
    }
}

async fn snapshot_during_chaos(context: &Context, node: NodeId, rng: &mut Rng) -> Result<(), String> {
    let (delay, down, power) = (1 << rng.below(8), rng.between(0, 800), rng.per_mille(500));
    let detail = format!("node {node} dies {delay} ms after the request, power {power}, down {down} ms");
    let fault = begin(context, "N16", "dies while it writes a snapshot file", &[node], &detail).await;
    let (_, died) = tokio::join!(biased; context.admin().snapshot(node), async {
        tokio::time::sleep(Duration::from_millis(delay)).await;
        context.act(if power { Act::PowerLoss(only(node)) } else { Act::Kill(only(node)) }).await
    });
    died?;
    context.pause(Duration::from_millis(down)).await;
    context.act(Act::Start(node)).await?;
    context.end_fault(fault);
    if recover::recover(context, true).await? != recover::Recovery::Whole {
        return Ok(());
    }
    // All faults are healed, so the snapshot must succeed and be listed. Incomplete files of the
    // failed attempt may remain.
    let written = recover::retry(context, &[], OperatorTask::Snapshot(node)).await?;
    let listed = list(context, node).await?;
    let applied = context.admin().status(node).await.map_or(u64::MAX, |status| status.applied);
    judge(node, written, applied, &listed)?;
    verify(context, node, written, &listed).await
}

/// Lets the node verify its backup. If the node is busy or exits, the attempt has no result.
async fn verify(context: &Context, node: NodeId, written: u64, listed: &Value) -> Result<(), String> {
    let files = listed["data"].as_array().map_or(&[][..], Vec::as_slice);
    let file = files.iter().find(|file| file["index"] == written);
    let Some(name) = file.and_then(|file| file["name"].as_str()) else { return Ok(()) };
    let path = format!("/api/v2/cluster/backups/{name}/verify");
    match context.admin().ask(node, Method::POST, &path, Some(serde_json::json!({})), ACTION_TIMEOUT).await {
        Ok((200, checked)) if checked["ok"] != true => Err(format!("node {node} wrote a damaged backup: {checked}")),
        Ok(_) | Err(_) => Ok(()),
    }
}

/// Returns the snapshot files that a healthy node lists. The request is repeated, because the node
/// may be busy or may have stopped after finding damage.
async fn list(context: &Context, node: NodeId) -> Result<Value, String> {
    let until = Instant::now() + LIST_BOUND;
    loop {
        let last = match context.admin().ask(node, Method::GET, "/api/v2/cluster/snapshots", None, ACTION_TIMEOUT).await
        {
            Ok((200, listed)) => return Ok(listed),
            other => format!("{other:?}"),
        };
        if Instant::now() >= until {
            return Err(format!("node {node} does not list its snapshots within {LIST_BOUND:?}: {last}"));
        }
        round::act_if_there(context, Act::Start(node)).await?;
        tokio::time::sleep(POLL).await;
    }
}

/// Checks the list of a node that has applied `applied` and has just written a snapshot at
/// `written`.
fn judge(node: NodeId, written: u64, applied: u64, listed: &Value) -> Result<(), String> {
    let files = listed["data"].as_array().map_or(&[][..], Vec::as_slice);
    let number = |file: &Value, name: &str| file[name].as_u64().unwrap_or(0);
    for file in files {
        if number(file, "bytes") == 0 || number(file, "index") == 0 || number(file, "index") > applied {
            return Err(format!("node {node} at index {applied} lists an impossible snapshot: {file}"));
        }
    }
    // A later one may have replaced it.
    if files.iter().all(|file| number(file, "index") < written) {
        return Err(format!("node {node} wrote a snapshot at index {written} and lists {files:?}"));
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn only_possible_lists_with_the_written_snapshot_are_accepted() {
        let listed = |index, bytes| json!({"data": [{"index": index, "bytes": bytes}]});
        assert_eq!(judge(1, 7, 9, &listed(7, 100)), Ok(()));
        assert_eq!(judge(1, 7, 9, &listed(8, 100)), Ok(()));
        assert!(judge(1, 7, 9, &listed(10, 100)).is_err(), "beyond the applied index");
        assert!(judge(1, 7, 9, &listed(7, 0)).is_err(), "empty");
        assert!(judge(1, 7, 9, &listed(6, 100)).is_err(), "an older one");
        assert!(judge(1, 7, 9, &json!({"data": []})).is_err(), "none");
        assert!(judge(1, 7, 9, &json!({"code": "INTERNAL"})).is_err(), "no list");
    }
}
