//! `agora audit …`: checks the audit chain or the books of a running node, a stopped node or a backup.
//!
//! The result is printed in any case. If something is wrong, the command then fails.

use std::time::Duration;

use agora_actors::ReadView;
use agora_api::responses::{AuditChainCheck, BooksCheck, BooksStatus};
use agora_apply::chain_check::verify_chain;
use agora_client::{Client, table::grouped};
use agora_domain::books::BooksResult;
use agora_storage::Rows;
use anyhow::{Context, bail, ensure};
use serde_json::{Value, json};
use tokio::time::{Instant, sleep};

use crate::{
    cli::{AuditArgs, AuditCommand, ClusterAccess},
    config::Config,
    operation::access::{self, KeyOf, TIMEOUT},
    recovery::{opened_backup, verify::with_stopped_rows},
    setup::init,
    terminal::output::{counted, or_dash, print, stored, typed},
};

/// Maximum time to wait for a running node.
const CHECK_TIMEOUT: Duration = Duration::from_secs(12 * 60 * 60);
const POLL_INTERVAL: Duration = Duration::from_millis(500);
const CHECKS: &str = "/api/v2/ledger/checks";

/// Whether the command is for [`run_on_files`] instead of [`run_on_node`].
pub fn reads_files(command: &AuditCommand) -> bool {
    let (AuditCommand::Verify(args) | AuditCommand::Books { args, .. }) = command;
    args.stopped || args.backup.is_some()
}

pub fn run_on_files(command: &AuditCommand) -> anyhow::Result<()> {
    match command {
        AuditCommand::Verify(args) => with_rows(args, |rows| {
            let view = rows.view()?;
            show_chain(&json!(AuditChainCheck::new(&verify_chain(view.as_ref())?, view.applied())), &args.access)
        }),
        AuditCommand::Books { args, .. } => {
            with_rows(args, |rows| show_books(&ReadView::of(rows)?.check_books()?, &args.access))
        }
    }
}

fn with_rows(args: &AuditArgs, check: impl FnOnce(&dyn Rows) -> anyhow::Result<()>) -> anyhow::Result<()> {
    let config = args.access.config.as_deref().map(Config::load).transpose()?;
    match &args.backup {
        Some(backup) => check(opened_backup::open(backup, config.as_ref())?.rows.as_ref()),
        None => with_stopped_rows(&config.context("--stopped needs --config")?, check),
    }
}

pub async fn run_on_node(command: &AuditCommand) -> anyhow::Result<()> {
    match command {
        AuditCommand::Verify(AuditArgs { access, .. }) => {
            let alive = access::connect(access, TIMEOUT)?.first_only().get("/livez").await;
            alive.context("the node does not respond (--stopped reads the files of one that is not running)")?;
            let client = access::connect(access, CHECK_TIMEOUT)?.patient().first_only();
            let answer = client.post("/api/v2/cluster/audit-chain/verify", &init::random_hex(16)?, &json!({})).await?;
            show_chain(&answer.body, access)
        }
        AuditCommand::Books { shop_key, args } => {
            let env = |name: &str| std::env::var(name).ok();
            let (endpoints, key) = access::resolve(&args.access, shop_key.as_deref(), KeyOf::Shop, &env)?;
            show_books(&request_check(&Client::new(endpoints, Some(&key), TIMEOUT)?).await?, &args.access)
        }
    }
}

async fn request_check(client: &Client) -> anyhow::Result<BooksResult> {
    let id = client.post(CHECKS, &init::random_hex(16)?, &json!({})).await?.id()?;
    let deadline = Instant::now() + CHECK_TIMEOUT;
    while Instant::now() < deadline {
        sleep(POLL_INTERVAL).await;

        let body = client.get(&format!("{CHECKS}/{id}")).await?.body;
        let check: BooksCheck = stored(&body)?;
        ensure!(check.status != BooksStatus::Failed, "the check has failed: {}", or_dash(check.error));
        if check.status != BooksStatus::Running {
            return check.result.context("cannot read the result: use the release of the nodes");
        }
    }
    bail!("the check is still running: read {CHECKS}/{id} later")
}

fn show_chain(body: &Value, access: &ClusterAccess) -> anyhow::Result<()> {
    let found: AuditChainCheck = typed(body)?;
    let [entries, index] = [found.entries, found.as_of_index].map(grouped);
    let head = found.head.0;
    if access.json {
        print(&format!("{body}\n"))?;
    } else if found.ok {
        print(&format!("the audit chain is valid: {entries} entries up to index {index}, head {head}\n"))?;
        if let Some(last) = found.last_rewrite_index {
            print(&format!("rewritten entries: {}, last attested at index {last}\n", found.rewritten))?;
        }
    }

    let changed = found.first_changed.unwrap_or_default();
    ensure!(
        found.ok,
        "entry {} ({}) was changed, or entries next to it are missing; the {entries} before it are \
         valid: keep these files, and verify the other nodes and a backup",
        changed.index,
        or_dash(changed.time)
    );
    Ok(())
}

fn show_books(result: &BooksResult, access: &ClusterAccess) -> anyhow::Result<()> {
    let [index, count] = [result.as_of_index, result.difference_count].map(grouped);
    print(&match result.difference_count {
        _ if access.json => format!("{}\n", json!(result)),
        0 => format!("the books agree: {} at index {index}\n", counted(result.checked.orders, "order")),
        _ => result.differences.iter().map(|difference| format!("{difference}\n")).collect::<String>(),
    })?;
    ensure!(
        result.difference_count == 0,
        "the books differ at index {index} (differences: {count}): check earlier backups with --backup to learn since when"
    );
    Ok(())
}
