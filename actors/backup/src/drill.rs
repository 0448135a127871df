//! The drill: a real restore into a directory aside, and all checks on its result.

use std::{
    fs,
    path::{Path, PathBuf},
    sync::Arc,
};

use agora_actors::{ReadView, read::BooksScan};
use agora_domain::time::HOUR_MS;
use agora_storage::{Disk, DiskCipher, FileDisk, HashPlace, RowOptions, Rows, scrub};
use serde::{Deserialize, Serialize};

use crate::{
    directory::require_space,
    error::{ArchiveError, Result},
    live::Pace,
    replay::{BackupSource, paced},
    repository::Repository,
};

pub const DRILLS: &str = "state/drills";
/// Size of each buffer of the restored rows, in bytes. They share the memory with a running node.
const BUFFER_BYTES: u64 = 8 << 20;

#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct DrillReport {
    pub backup: String,
    pub finished_ms: i64,
    pub duration_ms: u64,
    pub index: u64,
    pub digest: u128,
    pub rows: u64,
    pub pictures: u64,
    /// Empty if the drill has passed.
    pub problems: Vec<String>,
    /// Whether the store has lost something that a new backup replaces.
    pub is_damaged: bool,
}

#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub struct DrillRecord {
    pub last: Option<DrillReport>,
    pub last_good: Option<DrillReport>,
}

impl DrillRecord {
    /// Returns the last drill, unless it is postdated: it would delay all work that counts from it.
    pub(crate) fn last_by(&self, now_ms: i64) -> Option<&DrillReport> {
        self.last.as_ref().filter(|last| last.finished_ms <= now_ms + HOUR_MS)
    }
}

impl Repository {
    pub(crate) fn drills(&self) -> Result<DrillRecord> {
        Ok(self.state(DRILLS)?.unwrap_or_default())
    }
}

/// Empty rows in a directory that is removed with them. Their key is only in memory, so a crash leaves
/// nothing readable.
pub struct ScratchRows {
    pub rows: Arc<dyn Rows>,
    _disk: FileDisk,
    _dir: ScratchDir,
}

struct ScratchDir(PathBuf);

impl Drop for ScratchDir {
    fn drop(&mut self) {
        // The next use tries again.
        let _ = fs::remove_dir_all(&self.0);
    }
}

impl ScratchRows {
    /// Removes what an interrupted use has left in `dir`.
    pub fn create(dir: &Path, hash_places: Vec<HashPlace>) -> Result<Self> {
        drop(ScratchDir(dir.to_owned()));
        let scratch = ScratchDir(dir.to_owned());
        let options = RowOptions {
            overlay_bytes: BUFFER_BYTES as usize,
            cache_bytes: BUFFER_BYTES,
            memtable_bytes: BUFFER_BYTES,
            outcomes_memtable_bytes: BUFFER_BYTES,
            open_files: 32,
            ..RowOptions::default()
        };
        let disk = FileDisk::new(dir, options)?;
        disk.keys().encrypt_hashes(hash_places);
        disk.keys().protect(&[], DiskCipher::AesGcm)?;
        Ok(Self { rows: disk.create_rows(1)?, _disk: disk, _dir: scratch })
    }
}

impl DrillReport {
    pub(crate) fn check(
        &mut self,
        source: &BackupSource,
        dir: &Path,
        hash_places: Vec<HashPlace>,
        reserve_bytes: u64,
        pace: Pace<'_>,
    ) -> Result<()> {
        require_space(dir, reserve_bytes.saturating_add(source.point().map_or(0, |point| point.backup.raw_bytes)))?;
        let scratch = ScratchRows::create(dir, hash_places)?;
        let rows = &*scratch.rows;
        let replayed =
            source.replay(Arc::clone(&scratch.rows), &|| require_space(dir, reserve_bytes).and_then(|()| pace()))?;
        let scrubbed = scrub::verify_paced(&*rows.view()?, &|| paced(pace))?;
        (self.index, self.digest, self.rows) = (scrubbed.applied, scrubbed.digest, scrubbed.rows);
        let (view, mut scan) = (ReadView::of(rows)?, BooksScan::default());
        let books = loop {
            pace()?;
            if let Some(books) = scan.step(&view)? {
                break books;
            }
        };
        self.problems.extend(books.differences.iter().map(ToString::to_string));
        match source.point().map_or(Ok(()), |point| point.repository.check_feed(&*rows.view()?)) {
            // A new backup would not replace a segment.
            Err(ArchiveError::Damaged(problem)) => self.problems.push(problem),
            checked => checked?,
        }
        let pictures = source.pictures(rows, &replayed, &mut |_, _| pace())?;
        self.pictures = pictures.intact;
        if pictures.never_stored > 0 {
            let advice = if source.point().is_some() { "upload those that the shop lacks" } else { "set backup.key" };
            self.problems.push(format!("pictures were never backed up ({}): {advice}", pictures.never_stored));
        }
        match pictures.damaged {
            0 => Ok(()),
            count => Err(ArchiveError::damaged(format_args!("pictures are missing or altered ({count})"))),
        }
    }
}
