//! Compares the names in the store with what its backups need. It downloads no rows, so only a drill
//! finds an altered object.
//!
//! Manifests and the head are written after the objects that they name, and are read here before those
//! are listed. So work in progress never looks like a loss.

use std::collections::{BTreeMap, BTreeSet};

use crate::{
    error::{ArchiveError, Result},
    head::ArchiveHead,
    repository::{ListedBackup, Manifest, Repository},
    segment::SegmentName,
};

#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
pub enum BackupLoss {
    #[error("parts of it are missing in the store")]
    Rows,
    #[error("segments of the log after it are missing in the store")]
    Log,
    #[error("pictures of it are missing in the store")]
    Pictures,
}

/// The losses at one time. Later backups count as whole.
#[derive(Clone, Debug, Default)]
pub struct StoreInventory {
    incomplete: BTreeSet<String>,
    /// For each lineage, the index after which the store has all its archived entries.
    log_since: BTreeMap<u128, u64>,
    /// Whether entries are missing that the writer has inherited from its predecessor.
    lacks_tail: bool,
    /// The newest backup, if it lacks pictures.
    without_pictures: Option<String>,
    /// The number of listed objects, which determines the cost.
    pub objects: usize,
}

impl StoreInventory {
    pub fn is_whole(&self, listed: &ListedBackup) -> bool {
        !self.incomplete.contains(&listed.backup.name)
    }

    pub fn loss(&self, head: Option<&ArchiveHead>, listed: &ListedBackup) -> Option<BackupLoss> {
        let header = listed.backup.header.as_ref().ok()?;
        let precedes_outage = head.is_some_and(|head| head.end.lineage == header.lineage && !head.continues(listed));

        if !self.is_whole(listed) {
            Some(BackupLoss::Rows)
        } else if header.index < self.since(header.lineage) && !precedes_outage {
            Some(BackupLoss::Log)
        } else {
            (self.without_pictures.as_ref() == Some(&listed.backup.name)).then_some(BackupLoss::Pictures)
        }
    }

    /// Whether a backup has its rows and the log after it.
    pub fn is_usable(&self, head: Option<&ArchiveHead>, listed: &ListedBackup) -> bool {
        matches!(self.loss(head, listed), None | Some(BackupLoss::Pictures))
    }

    /// Whether the store has a backup and the segments that lead to the end of the archive.
    pub fn is_restorable(&self, head: &ArchiveHead, backups: &[ListedBackup]) -> bool {
        let is_joined = !self.lacks_tail && self.since(head.end.lineage) <= head.since;
        let usable = backups.iter().filter(|one| self.is_usable(Some(head), one) && (is_joined || head.continues(one)));
        head.is_restorable(&usable.cloned().collect::<Vec<_>>())
    }

    fn since(&self, lineage: u128) -> u64 {
        self.log_since.get(&lineage).copied().unwrap_or(0)
    }
}

/// Returns the index after which sorted segments have every entry up to `last`.
fn unbroken_since(segments: &[SegmentName], last: u64) -> u64 {
    let mut since = last;
    for segment in segments.iter().rev() {
        if segment.last >= since {
            since = since.min(segment.first.saturating_sub(1));
        }
    }
    since
}

impl Repository {
    pub(crate) fn names(&self, folder: &str) -> Result<BTreeSet<String>> {
        Ok(self.store.list(folder)?.into_iter().map(|object| object.name).collect())
    }

    pub fn inventory(&self) -> Result<StoreInventory> {
        let head = self.head()?;
        let manifests = self.backups()?.into_iter().filter_map(|one| one.manifest);

        let parts = self.names("rows")?;
        let (whole, incomplete): (Vec<Manifest>, Vec<_>) = manifests.partition(|one| one.is_whole(&parts));
        let incomplete = incomplete.into_iter().map(|one| one.name).collect();
        let mut found = StoreInventory { incomplete, objects: parts.len(), ..StoreInventory::default() };

        let own_join = head.as_ref().and_then(ArchiveHead::own_join);
        for end in head.iter().flat_map(ArchiveHead::ends) {
            let join = own_join.filter(|join| join.lineage == end.lineage);
            if join.is_none() && whole.iter().all(|one| one.header.lineage != end.lineage) {
                continue;
            }

            let segments = self.segments(end.lineage, 0)?;
            found.log_since.insert(end.lineage, unbroken_since(&segments, end.index));
            found.lacks_tail |= join.is_some_and(|join| unbroken_since(&segments, join.origin.last) > join.until);
            found.objects += segments.len();
        }

        if let Some(newest) = whole.last().filter(|newest| newest.pictures > 0) {
            let files = self.names("files")?;
            found.without_pictures = self.lacks_pictures(newest, &files)?.then(|| newest.name.clone());
            found.objects += files.len();
        }
        Ok(found)
    }

    fn lacks_pictures(&self, manifest: &Manifest, files: &BTreeSet<String>) -> Result<bool> {
        match self.files_of(manifest) {
            Err(ArchiveError::Damaged(_)) => Ok(true),
            needed => Ok(needed?.iter().any(|(_, name)| !files.contains(name))),
        }
    }
}
