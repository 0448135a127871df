//! Backups: snapshot streams stored outside the row store, from which a cluster can be restored.
//!
//! A backup is one named stream in the format of [`crate::snapshot`], stored in a [`BackupTarget`].
//! Nodes with a real disk use a [`BackupDirectory`]; `agora-backup` adds encryption and stores. To
//! restore a backup, [`Successor`] builds a new node next to the old one and then replaces it.
//!
//! **Deliberately absent**: a catalogue. What a backup contains is in its own header, so a file
//! that was copied elsewhere is complete.

mod directory;
mod successor;

use std::{
    io::{BufReader, Read, Write},
    sync::Arc,
};

use crate::{
    disk::{Disk, SnapshotFile, SnapshotInfo},
    error::{Error, Result},
    snapshot::{SnapshotHeader, SnapshotStats, read_header, verify_snapshot},
};

pub use self::{directory::BackupDirectory, successor::Successor};

/// Maximum number of backups that a retention by count can keep.
pub const BACKUPS_MAX: usize = 1_000;
/// Size of the reads from a target, in bytes.
const READ_BYTES: usize = 256 * 1024;

/// A store for backups. Its methods block.
pub trait BackupTarget: Send + Sync + 'static {
    /// Starts a backup. It is invisible until [`BackupWriter::finish`], which replaces an existing
    /// backup of the same name.
    fn create(&self, name: &str) -> Result<Box<dyn BackupWriter>>;

    /// Opens a finished backup for reading. Returns [`Error::Missing`] if it does not exist.
    fn open(&self, name: &str) -> Result<Box<dyn Read + Send>>;

    /// Returns the finished backups, sorted by name.
    fn list(&self) -> Result<Vec<SnapshotInfo>>;

    /// Deletes a backup. Returns [`Error::Missing`] if it does not exist.
    fn delete(&self, name: &str) -> Result<()>;
}

/// A backup that is being written. If dropped without [`BackupWriter::finish`], it is deleted.
pub trait BackupWriter: Write + Send {
    /// Makes the backup durable, then visible.
    fn finish(self: Box<Self>) -> Result<()>;
}

impl BackupWriter for Box<dyn SnapshotFile> {
    fn finish(self: Box<Self>) -> Result<()> {
        (*self).finish()
    }
}

/// Backups stored as snapshots on a node's own disk. Simulated nodes use this, because they have no
/// other storage.
impl BackupTarget for Arc<dyn Disk> {
    fn create(&self, name: &str) -> Result<Box<dyn BackupWriter>> {
        Ok(Box::new(self.snapshot_create(name)?))
    }

    fn open(&self, name: &str) -> Result<Box<dyn Read + Send>> {
        Ok(Box::new(self.snapshot_open(name)?))
    }

    fn list(&self) -> Result<Vec<SnapshotInfo>> {
        self.snapshot_list()
    }

    fn delete(&self, name: &str) -> Result<()> {
        if !self.snapshot_list()?.iter().any(|known| known.name == name) {
            return Err(missing(name));
        }
        self.snapshot_remove(name)
    }
}

fn missing(name: &str) -> Error {
    Error::Missing(format!("no backup is called {name:?}"))
}

/// A finished backup.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Backup {
    pub name: String,
    pub bytes: u64,
    /// The backup's header, or the reason why it cannot be read.
    pub header: Result<SnapshotHeader, String>,
}

/// Returns the name of a backup: the position of its last entry, with leading zeros, so that names
/// sort by index.
pub fn backup_name(header: &SnapshotHeader) -> String {
    format!("snapshot-{:020}-{:010}", header.index, header.term)
}

/// Lists the backups of a target with their headers, oldest first.
pub fn list_backups(target: &dyn BackupTarget) -> Result<Vec<Backup>> {
    let mut backups = Vec::new();
    for SnapshotInfo { name, bytes } in target.list()? {
        let header = match target.open(&name).and_then(|mut input| read_header(&mut *input)) {
            // Deleted after it was listed.
            Err(Error::Missing(_)) => continue,
            header => header.map_err(|error| error.to_string()),
        };
        backups.push(Backup { name, bytes, header });
    }
    // Sorted by time, because after a restore a newer backup may have a lower index.
    backups.sort_by_key(|backup| backup.header.as_ref().map_or((0, 0), |header| (header.created_ms, header.index)));
    Ok(backups)
}

/// Returns the names of all backups of one lineage except its newest `keep`. Backups of other
/// lineages are never returned: they may be all that is left of another cluster, or of this cluster
/// before a restore.
pub fn surplus(backups: &[Backup], lineage: u128, keep: usize) -> Vec<String> {
    let own = backups.iter().filter_map(|backup| {
        let header = backup.header.as_ref().ok().filter(|header| header.lineage == lineage)?;
        Some((header.index, header.term, &backup.name))
    });
    let mut own: Vec<_> = own.collect();
    own.sort_unstable();
    own.iter().rev().skip(keep).map(|(_, _, name)| (*name).clone()).collect()
}

/// Reads a whole backup and compares its rows with their digest.
pub fn verify_backup(target: &dyn BackupTarget, name: &str) -> Result<(SnapshotHeader, SnapshotStats)> {
    let mut input = BufReader::with_capacity(READ_BYTES, target.open(name)?);
    verify_snapshot(&mut input, &mut |_| Ok(()))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::{Batch, MemDisk, MemRows, StateHeader, rows::Rows, snapshot::write_snapshot};

    fn write(target: &dyn BackupTarget, lineage: u128, index: u64, created_ms: i64) -> String {
        let rows = MemRows::new();
        rows.ingest_finish(index).unwrap();
        rows.commit(Batch::new(index + 1)).unwrap();
        let header = SnapshotHeader {
            format: crate::snapshot::SNAPSHOT_FORMAT,
            cluster: "shop".into(),
            lineage,
            index: index + 1,
            term: 1,
            membership: Default::default(),
            state: StateHeader::default(),
            created_ms,
        };
        let name = backup_name(&header);
        let mut out = target.create(&name).unwrap();
        write_snapshot(&*rows.view().unwrap(), &header, &mut *out, &mut |_| Ok(())).unwrap();
        out.finish().unwrap();
        name
    }

    #[test]
    fn the_newest_of_one_lineage_are_kept_and_no_other_is_chosen() {
        let dir = tempfile::tempdir().unwrap();
        let memory: Arc<dyn Disk> = Arc::new(MemDisk::new());
        let targets: [&dyn BackupTarget; 2] = [&BackupDirectory::new(dir.path()), &memory];
        for target in targets {
            // The old lineage reached a higher index than the restored one has.
            let old = write(target, 1, 900, 10);
            let names: Vec<String> = (1..=4).map(|n| write(target, 2, n, 20 + n as i64)).collect();
            let mut foreign = target.create("notes.txt").unwrap();
            foreign.write_all(b"not a backup").unwrap();
            foreign.finish().unwrap();
            let backups = list_backups(target).unwrap();
            let listed: Vec<&str> = backups.iter().map(|backup| backup.name.as_str()).collect();
            assert_eq!(listed, ["notes.txt", &old, &names[0], &names[1], &names[2], &names[3]]);
            assert!(backups[0].header.as_ref().unwrap_err().contains("not a snapshot"));
            assert_eq!(surplus(&backups, 2, 3), [names[0].clone()]);
            assert_eq!(surplus(&backups, 2, 1), [names[2].clone(), names[1].clone(), names[0].clone()]);
            assert!(surplus(&backups, 1, 1).is_empty() && surplus(&backups, 3, 0).is_empty());
            target.delete(&old).unwrap();
            assert!(matches!(target.delete(&old), Err(Error::Missing(_))));
            assert!(matches!(target.open(&old), Err(Error::Missing(_))));
        }
    }

    #[test]
    fn a_backup_is_verified_by_reading_all_of_it() {
        let dir = tempfile::tempdir().unwrap();
        let target = BackupDirectory::new(dir.path());
        let name = write(&target, 1, 4, 1);
        assert_eq!(verify_backup(&target, &name).unwrap().0.index, 5);
        let path = dir.path().join(&name);
        let mut bytes = std::fs::read(&path).unwrap();
        let last = bytes.len() - 12;
        bytes[last] ^= 1;
        std::fs::write(&path, bytes).unwrap();
        assert!(list_backups(&target).unwrap()[0].header.is_ok(), "only reading all of it can find this");
        assert!(matches!(verify_backup(&target, &name), Err(Error::Corrupt(_))));
    }
}
