//! `agora standby promote`: makes a running learner the shop.
//!
//! The node checks that the voters are lost, and restarts. That start recovers it like a survivor,
//! with a lineage that fences the old nodes.

use std::time::{Duration, Instant};

use agora_api::responses::{ClusterStatus, HexText, StandbyPromotion};
use agora_client::{Client, table::grouped};
use agora_raft::promoted_lineage;
use agora_storage::Disk;
use anyhow::{Context, ensure};
use http::Method;
use serde_json::json;

use crate::{
    cli::PromoteArgs,
    config::Config,
    operation::access::{TIMEOUT, resolve_admin},
    recovery::{
        restore::{aside_text, open_home, say},
        survivor,
    },
    running::fence,
    setup::init,
    terminal::{
        output::{show, typed},
        stderr,
    },
};

/// Time for which the command waits until the promoted node is ready.
const READY_TIMEOUT: Duration = Duration::from_secs(180);
const POLL_INTERVAL: Duration = Duration::from_millis(200);

pub async fn promote(args: &PromoteArgs) -> anyhow::Result<()> {
    let (mut endpoints, key) = resolve_admin(&args.access)?;
    // The others are the lost nodes.
    endpoints.truncate(1);
    let client = Client::new(endpoints, Some(&key), TIMEOUT)?;
    let body = json!({"confirm": args.yes, "ignore_open_ports": args.ignore_open_ports, "cut_off": args.cut_off});
    let sent = client.send(Method::POST, "/api/v2/cluster/standby/promote", None, Some(&body)).await;
    let answer = sent.context("the standby must run: start it, and repeat the command")?.success()?;
    let plan: StandbyPromotion = typed(&answer.body)?;
    let node = grouped(plan.node);
    show(&args.access, &answer, |plan: &StandbyPromotion| {
        let index = grouped(plan.last_log_index);
        let time = plan.last_entry_at;
        format!("node {node} has the log up to index {index}; writes after {time} may be missing\n")
    })?;
    ensure!(
        args.yes,
        "nothing was changed: make sure that the first region serves no client, then repeat the command with --yes"
    );
    let deadline = Instant::now() + READY_TIMEOUT;
    while !sells(&client, &plan.lineage).await {
        ensure!(
            Instant::now() < deadline,
            "node {node} is not ready yet: read its log; a start completes the promotion"
        );
        tokio::time::sleep(POLL_INTERVAL).await;
    }
    if !args.access.json {
        say(&format!(
            "node {node} is the shop: send all clients to it, check `agora backup status`, and add nodes with new ids\n"
        ));
        say(crate::operation::resume::HINT);
    }
    Ok(())
}

async fn sells(client: &Client, old_lineage: &HexText<32>) -> bool {
    let is_promoted = |status: ClusterStatus| status.lineage != *old_lineage && status.reign.is_some();
    client.get("/api/v2/cluster/status").await.and_then(|answer| typed(&answer.body)).is_ok_and(is_promoted)
}

/// Completes a stored promotion before the node starts.
pub fn finish_promotion(config: &Config) -> anyhow::Result<()> {
    if fence::pending_promotion(config).is_none() {
        return Ok(());
    }
    // This completes an attempt that was interrupted while it moved the files.
    let home = open_home(config)?;
    let Some(own) = fence::pending_promotion(config) else { return Ok(()) };
    let log = home.open_log()?;
    let identity = log.identity()?.context("the standby has no log: restore a backup instead")?;
    let lineage = promoted_lineage(identity.lineage, own.id, u64::from_str_radix(&init::random_hex(8)?, 16)?);
    let aside = survivor::continue_alone(config, &home, &survivor::Remains::of(&log, &identity), &own, lineage)?;
    stderr::say(format!("node {} was promoted; {}", own.id, aside_text(aside.as_deref())).trim_end());
    Ok(())
}
