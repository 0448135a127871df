//! Mends the directory of a node that is its cluster's only member, so that no peer can replace what is damaged.
//!
//! Rows and log each repair the other as far as they overlap. Before the log begins, only a backup does.

use std::sync::Arc;

use agora_storage::disk::Disk;
use agora_storage::log::{Identity, PurgeMark};
use agora_storage::meta::LogPosition;
use agora_storage::open::verified_rows;
use agora_storage::rows::Rows;
use agora_storage::{Error, Result, codec};

use crate::config::{RaftConfig, SpareRows};
use crate::lineage::members_of;
use crate::log_store::LogHandle;
use crate::rows_cell::RowsMeta;

/// Whether the log, which remembers the members, and the configuration know no other node.
pub(crate) fn is_alone(config: &RaftConfig, log: &LogHandle) -> bool {
    config.seeds.is_empty() && log.members().into_keys().eq([config.node_id])
}

/// Discards the entries that intact rows contain, so that damage among them no longer matters.
pub(crate) fn mend_log(disk: &dyn Disk, node: u64) -> Result<()> {
    let (generation, rows) = verified_rows(disk)?;
    let at = position_if_alone(&*rows, node)?;
    rows.sync()?;
    disk.purge_damaged_log(generation, PurgeMark { index: at.index, mark: codec::encode(&at) })?;
    tracing::warn!(
        event = "log_mended",
        upto = at.index,
        "log entries were damaged; discarded them, as the rows contain them"
    );
    Ok(())
}

/// Creates a new generation from the spare rows, which must reach `need_index`, where the log continues.
pub(crate) fn rebuild_rows(
    disk: &dyn Disk,
    spare: &SpareRows,
    identity: &Identity,
    need_index: u64,
) -> Result<(u64, Arc<dyn Rows>, LogPosition)> {
    let generation = disk.list_generations()?.into_iter().fold(identity.generation, u64::max) + 1;
    let fill = || {
        let rows = disk.create_rows(generation)?;
        spare(identity.lineage, Arc::clone(&rows)).map_err(Error::Missing)?;

        // The archive has no changes of the membership, so the backup must have the present one.
        let at = position_if_alone(&*rows, identity.node)?;
        if at.index < need_index {
            let gap = format!("the archive ends at index {}, and the log begins after {need_index}", at.index);
            return Err(Error::Missing(gap));
        }

        rows.sync()?;
        disk.finish_rows(generation)?;
        Ok((generation, rows, at))
    };
    // The next start removes what cannot be removed now.
    fill().inspect_err(|_| drop(disk.remove_rows(generation)))
}

fn position_if_alone(rows: &dyn Rows, node: u64) -> Result<LogPosition> {
    if !members_of(rows)?.nodes.into_keys().eq([node]) {
        return Err(Error::Foreign("the rows have other members than this node".to_owned()));
    }
    Ok(RowsMeta::read(&*rows.view()?)?.applied)
}
