//! `agora verify`: reads all rows of a stopped node and compares them with its state digest.
//!
//! The digest is updated incrementally while entries are applied; this command computes it again
//! from the rows. If the two differ, a row was lost, changed on disk, or written without a log
//! entry.

use agora_client::table::grouped;
use agora_storage::{Disk, FileDisk, OpenedRows, Rows, scrub};
use anyhow::{Context, bail};
use serde_json::json;

use crate::{
    cli::VerifyArgs,
    config::Config,
    operation::keys,
    running::{alone, peer_mark},
    start,
    terminal::output,
};

/// Runs the command. An error says what was found and what to do. Scripts check the exit code.
pub fn run(args: &VerifyArgs) -> anyhow::Result<()> {
    let config = Config::load(&args.config)?;
    with_stopped_rows(&config, |rows| compare(args, &config, rows))
}

/// Opens the rows of a node that is not running.
pub fn with_stopped_rows(config: &Config, read: impl FnOnce(&dyn Rows) -> anyhow::Result<()>) -> anyhow::Result<()> {
    let place = config.data_dir.display();
    if !config.data_dir.exists() {
        bail!("{place} does not exist: name the configuration of a node that ran on this machine");
    }
    let disk =
        FileDisk::new(&config.data_dir, start::row_options(config)).with_context(|| format!("cannot open {place}"))?;
    keys::unlock(&disk, config).with_context(|| format!("cannot open {place}"))?;
    let identity = disk.open_log().map_err(|error| alone::advise_start(config, error.into()))?.identity()?;
    let identity = identity.with_context(|| {
        format!("{place} contains no node: name the configuration of a node that ran on this machine")
    })?;
    let rows = match disk.open_rows(identity.generation, identity.synced_index)? {
        OpenedRows::Ready(rows) => rows,
        OpenedRows::Lost { reason } => {
            let advice = if peer_mark::is_alone(config) {
                &alone::start_again(config)
            } else {
                "start the node, it fetches them from another"
            };
            bail!("the rows in {place} cannot be used ({reason}): {advice}")
        }
    };
    read(rows.as_ref())
}

fn compare(args: &VerifyArgs, config: &Config, rows: &dyn Rows) -> anyhow::Result<()> {
    let place = config.data_dir.display();
    let report = scrub::verify(rows.view()?.as_ref()).with_context(|| {
        if peer_mark::is_alone(config) {
            return format!("{place}: {}", alone::start_again(config));
        }
        format!("{place}: remove the directory and let the node join anew under a new id, or stop trusting the others")
    })?;
    let text = if args.json {
        let digest = format!("{:032x}", report.digest);
        format!("{}\n", json!({"ok": true, "index": report.applied, "rows": report.rows, "digest": digest}))
    } else {
        let (rows, index) = (grouped(report.rows), grouped(report.applied));
        format!(
            "node {}: {rows} rows at index {index}, digest {:032x}: the rows match their digest\n",
            config.node_id, report.digest
        )
    };
    output::print(&text)?;
    Ok(())
}
