//! The files of a view: one for each paged table, and the *savepoint*, which names their pages at one
//! log index.
//!
//! Nothing is synced, so the log never waits for these files. The savepoint has the checksum of each
//! page, and a view that has lost one with the power is built again.

#[cfg(test)]
mod tests;

use std::{
    fs::{self, File},
    io,
    path::{Path, PathBuf},
};

use agora_storage::{Error, Result, codec};
use serde::{Deserialize, Serialize, de::DeserializeOwned};

use crate::paged::{SharedPages, TableFailure, ViewDisk};

/// Changes with the entries or their meaning within a release.
const FORMAT: u8 = 10;
/// Each release builds its own tables, so it can correct them.
const RELEASE: &str = env!("CARGO_PKG_VERSION");
const SAVEPOINT: &str = "savepoint";
const DRAFT: &str = "savepoint.new";

#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Savepoint {
    pub lineage: u128,
    pub index: u64,
    /// Log time of the last event. A shop that is set up again with its old configuration has the same lineage.
    pub event_ms: Option<i64>,
    /// See `FeedView::summary`.
    pub summary: Vec<u8>,
}

pub(crate) struct ViewFiles {
    /// `None` for a view that is only in memory.
    dir: Option<PathBuf>,
    tables: Vec<SharedPages>,
    failure: TableFailure,
    disk: ViewDisk,
}

pub(crate) fn has_savepoint(dir: &Path) -> bool {
    dir.join(SAVEPOINT).exists()
}

/// A view that still has the files open can read them.
pub(crate) fn remove_files(dir: &Path) {
    // Files that remain make `ViewFiles::create` fail, which is logged.
    let _ = fs::remove_dir_all(dir);
}

pub(crate) fn take<T: DeserializeOwned>(bytes: &mut &[u8]) -> Result<T> {
    let part = &bytes[..bytes.len().min(codec::FRAME_BYTES_MAX)];
    let (value, rest) = codec::take(part)?;
    *bytes = &bytes[part.len() - rest.len()..];
    Ok(value)
}

impl ViewFiles {
    fn new(dir: Option<&Path>, tables: Vec<SharedPages>, disk: ViewDisk) -> Self {
        let failure = TableFailure::default();
        tables.iter().for_each(|table| table.0.write().failure = failure.clone());
        Self { dir: dir.map(Path::to_owned), tables, failure, disk }
    }

    /// Opens or creates the files of the tables that have none.
    fn attach(&self, dir: &Path, is_new: bool) -> io::Result<()> {
        self.tables.iter().filter(|table| table.0.read().file.is_none()).try_for_each(|table| {
            if !dir.exists() {
                fs::create_dir(dir)?;
            }
            let mut table = table.0.write();
            let file = File::options().read(true).write(true).create_new(is_new).open(dir.join(table.shape.name))?;
            table.attach(file, self.disk.clone())
        })
    }

    /// Replaces the files in `dir` with those of empty tables.
    pub fn create(dir: Option<&Path>, tables: Vec<SharedPages>, disk: ViewDisk) -> Self {
        let files = Self::new(dir, tables, disk);
        if let Some(dir) = dir {
            remove_files(dir);
            if let Err(error) = files.attach(dir, true) {
                tracing::warn!(dir = %dir.display(), %error, "cannot create the files of the lists; keeping them in memory");
            }
        }
        files
    }

    /// Gives empty tables the pages of the savepoint in `dir`.
    pub fn open(dir: &Path, tables: Vec<SharedPages>, disk: ViewDisk) -> Result<(Self, Savepoint)> {
        let frame = fs::read(dir.join(SAVEPOINT)).map_err(Error::io("read the savepoint"))?;
        let bytes = &mut codec::payload(FORMAT..=FORMAT, &frame)?.1;
        let release: String = take(bytes)?;
        if release != RELEASE {
            return Err(Error::Foreign(format!("release {release} has written it")));
        }
        if take::<Option<u32>>(bytes)? != disk.key.as_ref().map(|key| key.id()) {
            return Err(Error::Foreign("the node has a new key".to_owned()));
        }
        let savepoint = take(bytes)?;
        for table in &tables {
            let (count, pages): (usize, usize) = take(bytes)?;
            let mut table = table.0.write();
            table.count = count;
            table.pages = (0..pages).map(|_| take(bytes)).collect::<Result<_>>()?;
        }
        let files = Self::new(Some(dir), tables, disk);
        files.attach(dir, false).map_err(Error::io("open the tables"))?;
        // A crash can have left replaced pages.
        files.wipe_replaced();
        Ok((files, savepoint))
    }

    pub fn key_id(&self) -> Option<u32> {
        self.disk.key.as_ref().map(|key| key.id())
    }

    /// Fails if a table has lost a page.
    pub fn check(&self) -> Result<()> {
        self.failure.get().map_or(Ok(()), |reason| Err(Error::Missing(reason.clone())))
    }

    /// Replaces the savepoint. The tables must not change meanwhile.
    pub fn save(&self, savepoint: &Savepoint) -> io::Result<()> {
        let Some(dir) = &self.dir else { return Ok(()) };
        let written = self.write(dir, savepoint);
        if written.is_err() {
            // The former savepoint would keep erased data for as long as the disk is full.
            for name in [DRAFT, SAVEPOINT] {
                let _ = fs::remove_file(dir.join(name));
            }
        }
        self.wipe_replaced();
        written
    }

    fn write(&self, dir: &Path, savepoint: &Savepoint) -> io::Result<()> {
        self.check().map_err(io::Error::other)?;
        self.attach(dir, true)?;
        for table in &self.tables {
            table.0.write().extra_bytes = 0;
            let resident = table.0.read().resident.clone();
            for first in resident {
                // Readers wait only for a few pages.
                let mut table = table.0.write();
                table.write(first)?;
                table.evict();
            }
        }
        let mut frame = Vec::new();
        codec::frame_with(FORMAT, &mut frame, |out| {
            codec::encode_into(&(RELEASE, self.key_id(), savepoint), out);
            for table in self.tables.iter().map(|table| table.0.read()) {
                codec::encode_into(&(table.count, table.pages.len()), out);
                table.pages.iter().for_each(|page| codec::encode_into(&page, out));
            }
        });
        fs::write(dir.join(DRAFT), frame)?;
        fs::rename(dir.join(DRAFT), dir.join(SAVEPOINT))
    }

    fn wipe_replaced(&self) {
        for table in &self.tables {
            let stale = table.0.write().pass_savepoint();
            for block in stale {
                if let Some(file) = &mut table.0.write().file {
                    file.wipe(block);
                }
            }
        }
    }
}
