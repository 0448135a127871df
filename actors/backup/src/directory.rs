//! A store in a directory that only its owner can read. Several nodes may write to it.

use std::{
    fs::{self, DirBuilder, File},
    io::{self, ErrorKind, Read, Write},
    os::unix::fs::{DirBuilderExt, MetadataExt},
    path::{Path, PathBuf},
};

use crate::{
    error::{ArchiveError, Result},
    store::{BackupStore, OBJECT_BYTES_MAX, StoredObject},
};

/// The folder of files that are being written.
pub const UNFINISHED: &str = "unfinished";

pub struct DirectoryStore {
    pub dir: PathBuf,
    /// Free space that no object may use, in bytes.
    pub reserve_bytes: u64,
}

/// Refuses unless the disk of `dir`, which need not exist, has `bytes` free.
pub fn require_space(dir: &Path, bytes: u64) -> Result<()> {
    let volume = std::path::absolute(dir)?.ancestors().find_map(|above| rustix::fs::statvfs(above).ok());
    // Some file servers report no size at all.
    let volume = volume.filter(|volume| volume.f_blocks > 0);
    match volume.map(|volume| volume.f_bavail.saturating_mul(volume.f_frsize)) {
        Some(free) if free < bytes => Err(ArchiveError::Refused(format!(
            "the disk of {} has {} MiB free, {} MiB are needed: add space, or keep fewer backups on it",
            dir.display(),
            free >> 20,
            bytes >> 20
        ))),
        _ => Ok(()),
    }
}

fn unless_absent<T>(result: io::Result<T>) -> io::Result<Option<T>> {
    match result {
        Err(error) if error.kind() == ErrorKind::NotFound => Ok(None),
        result => result.map(Some),
    }
}

impl DirectoryStore {
    fn explain<T>(&self, name: &str, result: io::Result<T>) -> Result<T> {
        result.map_err(|error| {
            let path = self.dir.join(name);
            ArchiveError::Failed(format!("{}: {error}: check backup.dir and its permissions", path.display()))
        })
    }

    fn read(&self, name: &str) -> io::Result<Vec<u8>> {
        let mut bytes = Vec::new();
        File::open(self.dir.join(name))?.take(OBJECT_BYTES_MAX).read_to_end(&mut bytes)?;
        Ok(bytes)
    }

    fn write(&self, name: &str, bytes: &[u8]) -> io::Result<()> {
        let (path, unfinished) = (self.dir.join(name), self.dir.join(UNFINISHED));
        let folder = path.parent().unwrap_or(&self.dir);
        let changed_folders = if folder.is_dir() { 1 } else { name.split('/').count() };
        for dir in [folder, unfinished.as_path()] {
            DirBuilder::new().recursive(true).mode(0o700).create(dir)?;
        }
        let mut file = tempfile::NamedTempFile::new_in(unfinished)?;
        file.write_all(bytes)?;
        file.as_file().sync_all()?;
        file.persist(&path)?;
        folder.ancestors().take(changed_folders).try_for_each(|dir| File::open(dir)?.sync_all())
    }

    fn walk(&self, folder: &str, found: &mut Vec<StoredObject>) -> io::Result<()> {
        for entry in unless_absent(fs::read_dir(self.dir.join(folder)))?.into_iter().flatten() {
            let entry = entry?;
            let name = format!("{folder}/{}", entry.file_name().display());
            match unless_absent(entry.metadata())? {
                Some(file) if file.is_dir() => self.walk(&name, found)?,
                Some(file) => found.push(StoredObject { name, bytes: file.len(), written_ms: file.mtime() * 1_000 }),
                None => {}
            }
        }
        Ok(())
    }
}

impl BackupStore for DirectoryStore {
    fn get(&self, name: &str) -> Result<Option<Vec<u8>>> {
        self.explain(name, unless_absent(self.read(name)))
    }

    fn put(&self, name: &str, bytes: Vec<u8>) -> Result<()> {
        // A shorter retention must be possible on a full disk.
        if !name.starts_with("state/") {
            require_space(&self.dir, self.reserve_bytes.saturating_add(bytes.len() as u64))?;
        }
        self.explain(name, self.write(name, &bytes))
    }

    fn list(&self, folder: &str) -> Result<Vec<StoredObject>> {
        let mut found = Vec::new();
        self.explain(folder, self.walk(folder, &mut found))?;
        Ok(found)
    }

    fn delete(&self, name: &str) -> Result<()> {
        self.explain(name, unless_absent(fs::remove_file(self.dir.join(name))))?;
        if let Some((folder, _)) = name.rsplit_once('/').filter(|_| name.starts_with("rows/")) {
            // It fails while the backup has other parts.
            let _ = fs::remove_dir(self.dir.join(folder));
        }
        Ok(())
    }
}
