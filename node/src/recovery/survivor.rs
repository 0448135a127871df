//! Makes a stopped node the only voter of a new lineage, with all that its rows and its log have.

use std::{path::PathBuf, sync::Arc};

use agora_api::BackupPlace;
use agora_apply::{ApplyFailure, Machine};
use agora_backup::{InheritedTail, LineageOrigin};
use agora_raft::{FOUNDED_GENERATION, Member, Payload, log_end, read_log, succeeds, survivor};
use agora_storage::{
    Disk, FileDisk, Keyspace, LogPosition, LogStore, OpenedRows, Rows, StateHeader, codec,
    entry::{EntryKind, EntryReader},
    log::Identity,
    meta, twin,
};
use anyhow::{bail, ensure};

use super::restore::{now_ms, succeed};
use crate::{config::Config, setup::init};

/// Log positions and times of a stopped node.
#[derive(Debug, Default)]
pub struct Found {
    pub applied: LogPosition,
    pub applied_ms: i64,
    /// Last position in the log, or in the rows if they are ahead.
    pub end: LogPosition,
    /// Log time of the last entry.
    pub end_ms: i64,
    /// Number of transactions after the applied index.
    pub transactions: u64,
}

/// The rows from which a new cluster continues, and the log that follows them.
pub struct Remains<'a> {
    pub lineage: u128,
    pub generation: u64,
    /// Index that the rows are known to have reached.
    pub synced_index: u64,
    /// `None` if it is lost.
    pub log: Option<&'a LogStore>,
}

impl<'a> Remains<'a> {
    pub fn of(log: &'a LogStore, identity: &Identity) -> Self {
        let Identity { lineage, generation, synced_index, .. } = *identity;
        Self { lineage, generation, synced_index, log: Some(log) }
    }
}

pub fn new_lineage() -> anyhow::Result<u128> {
    Ok(u128::from_str_radix(&init::random_hex(16)?, 16)?.max(1))
}

pub fn open_rows(home: &FileDisk, remains: &Remains<'_>) -> anyhow::Result<Arc<dyn Rows>> {
    let place = home.dir().display();
    match home.open_rows(remains.generation, remains.synced_index)? {
        OpenedRows::Ready(rows) => Ok(rows),
        OpenedRows::Lost { reason } => bail!("the rows in {place} cannot be used ({reason}): restore a backup instead"),
    }
}

/// Replaces a stopped node with the only voter of a new lineage, which has its whole log applied.
/// Returns the directory with the old files.
pub fn continue_alone(
    config: &Config,
    home: &FileDisk,
    remains: &Remains<'_>,
    own: &Member,
    lineage: u128,
) -> anyhow::Result<Option<PathBuf>> {
    let found = look(remains.log, &*open_rows(home, remains)?)?;
    let at = LogPosition { index: found.end.index + 1, term: found.end.term + 1 };
    let ((), aside) = succeed(home, config, lineage, at, |disk| {
        copy_rows(home, remains.generation, disk)?;
        let OpenedRows::Ready(rows) = disk.open_rows(FOUNDED_GENERATION, remains.synced_index)? else {
            bail!("the copy of the rows cannot be used");
        };
        if let Some(log) = remains.log {
            replay(log, &*rows)?;
        }
        let beginning = survivor(&*rows, now_ms()?, own)?;
        ensure!(beginning.at == at, "the new cluster would begin at {:?}, expected {at:?}", beginning.at);
        beginning.commit(&*rows)?;
        rows.sync()?;
        let origin = LineageOrigin {
            parent: remains.lineage,
            source: None,
            standby: succeeds(lineage, own.id, remains.lineage).then_some(own.id),
            committed: found.applied.index,
            last: found.end.index,
            last_ms: found.end_ms,
            digest: beginning.state.digest,
            at,
            reign: beginning.state.reign,
            time_ms: now_ms()?,
        };
        origin.save(disk.dir())?;
        if !matches!(config.backup.place, BackupPlace::Node)
            && let Some(log) = remains.log
            && let Err(error) = InheritedTail::read(log, &*rows).and_then(|tail| tail.save(disk.dir(), &disk.keys()))
        {
            eprintln!("the end of the old log cannot be archived ({error}): the first backup will have it");
        }
        Ok(())
    })?;
    Ok(aside)
}

/// Copies the rows. The copy shares the sorted files with the original, so a full disk does not
/// prevent a recovery.
fn copy_rows(home: &FileDisk, generation: u64, to: &FileDisk) -> anyhow::Result<()> {
    let from = home.store_dir(generation)?;
    Ok(twin::copy_dir(&from, &to.dir().join(format!("rows-{FOUNDED_GENERATION}")))?)
}

/// Applies the log entries that are not in the rows yet.
fn replay(log: &LogStore, rows: &dyn Rows) -> Result<(), ApplyFailure> {
    let mut machine = Machine::open(rows)?;
    read_log(log, rows, rows.applied(), &mut |entry| {
        let at = LogPosition { index: entry.index, term: entry.term };
        let applied = match entry.payload {
            Payload::Blank => machine.apply_blank(rows, at),
            Payload::Membership(bytes) => machine.apply_membership(rows, at, bytes),
            Payload::Entry(bytes) => machine.apply_for(rows, at, bytes, |_| false),
        };
        applied.map(drop)
    })
}

pub fn look(log: Option<&LogStore>, rows: &dyn Rows) -> anyhow::Result<Found> {
    let state: StateHeader = read_meta(rows, meta::STATE)?;
    let applied: LogPosition = read_meta(rows, meta::APPLIED)?;
    let applied_ms = state.log_time_ms;
    let mut found = Found { applied, applied_ms, end: applied, end_ms: applied_ms, transactions: 0 };
    let Some(log) = log else { return Ok(found) };

    let end = log_end(log)?;
    if end.index > applied.index {
        found.end = end;
    }
    read_log::<agora_storage::Error>(log, rows, applied.index, &mut |entry| {
        if let Payload::Entry(bytes) = entry.payload {
            let entry = EntryReader::parse(bytes)?;
            found.end_ms = found.end_ms.max(entry.header().log_time_ms);
            if entry.header().kind == EntryKind::Transactions {
                found.transactions += u64::from(entry.header().count);
            }
        }
        Ok(())
    })?;
    Ok(found)
}

fn read_meta<T: Default + serde::de::DeserializeOwned>(rows: &dyn Rows, key: &[u8]) -> anyhow::Result<T> {
    Ok(rows.get(Keyspace::Meta, key)?.map_or_else(|| Ok(T::default()), |bytes| codec::decode(&bytes))?)
}
