//! `agora recover` for a shop of one node whose log is lost: it continues from its rows.
//!
//! After a crash, the rows lack the last seconds. So the shop gets a new lineage, which reuses no order number.

use agora_actors::ReadView;
use agora_api::open_library;
use agora_backup::Repository;
use agora_domain::time::Timestamp;
use agora_storage::{Disk, Error as StorageError, FileDisk, open::verified_rows};
use anyhow::{Context, bail, ensure};

use super::{
    neighbours,
    restore::{aside_text, say},
    survivor::{Remains, continue_alone, new_lineage},
};
use crate::{
    cli::RecoverArgs,
    config::Config,
    operation::resume,
    running::{alone, failure, peer_mark},
};

/// The last entry that intact rows contain.
struct RowsEnd {
    generation: u64,
    index: u64,
    time_ms: i64,
}

/// Whether the log is lost, and a start has not been able to mend it.
pub fn applies(config: &Config, home: &FileDisk) -> bool {
    let has_failed = peer_mark::is_alone(config) && failure::reason(config).is_some();
    // Opening the log of an empty directory would create one.
    has_failed && !peer_mark::is_empty(home.dir()) && matches!(home.open_log(), Err(StorageError::LogLost(_)))
}

pub fn recover(args: &RecoverArgs, config: &Config, home: &FileDisk) -> anyhow::Result<()> {
    let restore = alone::restore_command(config);
    let rows = match rows_end(home) {
        Ok(rows) => rows,
        Err(error) => bail!("the rows cannot replace the log ({error:#}): run `{restore}`"),
    };

    let archived = open_library(&config.backup).store().and_then(Repository::head).ok().flatten().map(|head| head.end);
    let is_archive_newer = archived.as_ref().is_some_and(|end| end.index > rows.index);
    ensure!(!is_archive_newer, "the backup has more than the rows: run `{restore}`");

    say(&format!(
        "the log is lost, and the rows have the shop as of {}\n\
         missing is what the shop acknowledged after that: nothing after an orderly stop, up to half a minute after a crash\n",
        Timestamp::clamped(rows.time_ms)
    ));
    ensure!(args.yes, "nothing was changed: repeat the command with --yes");

    let lineage = archived.map_or(config.lineage, |end| end.lineage);
    let remains = Remains { lineage, generation: rows.generation, synced_index: 0, log: None };
    let own = neighbours::members(config).pop().context("cluster.members is empty")?;
    let aside = continue_alone(config, home, &remains, &own, new_lineage()?)?;
    say(&format!("the shop is recovered: start it\n{}{}", aside_text(aside.as_deref()), resume::HINT));
    Ok(())
}

fn rows_end(home: &FileDisk) -> anyhow::Result<RowsEnd> {
    let (generation, rows) = verified_rows(home)?;
    let view = ReadView::of(&*rows)?;
    let time_ms = view.state().log_time_ms;
    ensure!(time_ms > 0, "they are empty");
    Ok(RowsEnd { generation, index: view.index(), time_ms })
}
