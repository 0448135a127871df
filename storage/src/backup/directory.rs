//! Backups in a directory, with one file per backup. Only the owner can access them.
//!
//! A file is written as `<name>.new` under an exclusive lock, synced, and then renamed. An unlocked
//! `.new` file is therefore the remainder of a process that was killed, and the next backup removes
//! it. Several nodes may share a directory.

use std::{
    fs::{self, DirBuilder, File, OpenOptions, TryLockError},
    io::{self, Read, Write},
    os::unix::fs::{DirBuilderExt, MetadataExt, OpenOptionsExt},
    path::{Path, PathBuf},
};

use super::{BackupTarget, BackupWriter, missing};
use crate::{
    dir_sync::sync_dir,
    disk::{SnapshotInfo, check_snapshot_name},
    error::{Error, Result},
};

/// Suffix of unfinished backups. A finished backup cannot have it, see [`check_snapshot_name`].
const UNFINISHED: &str = ".new";
/// Maximum number of attempts to lock an unfinished backup that other processes rename or remove
/// meanwhile.
const LOCK_ATTEMPTS_MAX: u32 = 8;

/// A directory of backups. The first backup creates it.
#[derive(Clone, Debug)]
pub struct BackupDirectory {
    dir: PathBuf,
}

impl BackupDirectory {
    /// Returns the target for backups in `dir`, which need not exist.
    pub fn new(dir: impl Into<PathBuf>) -> BackupDirectory {
        BackupDirectory { dir: dir.into() }
    }

    fn path(&self, name: &str) -> Result<PathBuf> {
        check_snapshot_name(name)?;
        Ok(self.dir.join(name))
    }

    /// Returns the accepted file names in ascending order. A directory that does not exist has none.
    fn names(&self, wanted: impl Fn(&str) -> bool) -> Result<Vec<String>> {
        let context = || format!("list {}", self.dir.display());
        let entries = match fs::read_dir(&self.dir) {
            Err(error) if error.kind() == io::ErrorKind::NotFound => return Ok(Vec::new()),
            entries => entries.map_err(Error::io(context()))?,
        };
        let mut names = Vec::new();
        for entry in entries {
            let entry = entry.map_err(Error::io(context()))?;
            let Ok(name) = entry.file_name().into_string() else { continue };
            if wanted(&name) && entry.file_type().is_ok_and(|kind| !kind.is_dir()) {
                names.push(name);
            }
        }
        names.sort_unstable();
        Ok(names)
    }

    /// Removes unfinished backups of processes that were killed. Failures are logged and do not
    /// prevent a new backup.
    fn remove_leftovers(&self) -> Result<()> {
        for name in self.names(|name| name.ends_with(UNFINISHED))? {
            let path = self.dir.join(name);
            // The lock is held while the file is removed, so it cannot be taken from a writer.
            match lock(&path, false) {
                Ok(Some(_locked)) => match fs::remove_file(&path) {
                    Ok(()) => tracing::info!(path = %path.display(), "removed the remainder of an interrupted backup"),
                    Err(error) => tracing::warn!(path = %path.display(), %error, "interrupted backup not removed"),
                },
                Ok(None) => {}
                Err(error) => tracing::warn!(path = %path.display(), %error, "interrupted backup not removed"),
            }
        }
        Ok(())
    }
}

impl BackupTarget for BackupDirectory {
    fn create(&self, name: &str) -> Result<Box<dyn BackupWriter>> {
        let path = self.path(name)?;
        // Only the service's own user may read orders and balances.
        let made = DirBuilder::new().recursive(true).mode(0o700).create(&self.dir);
        made.map_err(Error::io(format!("create {}", self.dir.display())))?;
        self.remove_leftovers()?;
        let new = self.dir.join(format!("{name}{UNFINISHED}"));
        let file = lock(&new, true).map_err(Error::io(format!("create {}", new.display())))?;
        let file = file.ok_or_else(|| Error::Locked { what: format!("backup {}", new.display()) })?;
        Ok(Box::new(UnfinishedBackup { file, new: Some(new), path }))
    }

    fn open(&self, name: &str) -> Result<Box<dyn Read + Send>> {
        let path = self.path(name)?;
        match File::open(&path) {
            Ok(file) => Ok(Box::new(file)),
            Err(error) if error.kind() == io::ErrorKind::NotFound => Err(missing(name)),
            Err(source) => Err(Error::Io { what: format!("open {}", path.display()), source }),
        }
    }

    fn list(&self) -> Result<Vec<SnapshotInfo>> {
        let mut found = Vec::new();
        for name in self.names(|name| check_snapshot_name(name).is_ok())? {
            match fs::metadata(self.dir.join(&name)) {
                Ok(file) => found.push(SnapshotInfo { name, bytes: file.len() }),
                // Deleted after the directory was read.
                Err(error) if error.kind() == io::ErrorKind::NotFound => {}
                Err(source) => return Err(Error::Io { what: format!("read {name}"), source }),
            }
        }
        Ok(found)
    }

    fn delete(&self, name: &str) -> Result<()> {
        let path = self.path(name)?;
        match fs::remove_file(&path) {
            Ok(()) => sync_dir(&self.dir),
            Err(error) if error.kind() == io::ErrorKind::NotFound => Err(missing(name)),
            Err(source) => Err(Error::Io { what: format!("remove {}", path.display()), source }),
        }
    }
}

/// Opens and locks an unfinished backup, and creates it if `create` is set. Returns `None` if
/// another writer has locked it.
fn lock(path: &Path, create: bool) -> io::Result<Option<File>> {
    for _ in 0..LOCK_ATTEMPTS_MAX {
        let file = OpenOptions::new().write(true).create(create).truncate(false).mode(0o600).open(path)?;
        match file.try_lock() {
            Ok(()) => {}
            Err(TryLockError::WouldBlock) => return Ok(None),
            // The file system has no locks. It can hold backups, but unfinished ones cannot be
            // distinguished from those in progress.
            Err(TryLockError::Error(_)) if create => return Ok(Some(file)),
            Err(TryLockError::Error(_)) => return Ok(None),
        }
        // Between the two calls another process may have renamed or removed this file.
        let id = |file: fs::Metadata| (file.dev(), file.ino());
        if fs::metadata(path).map(id).ok() == file.metadata().map(id).ok() {
            // Truncated only after locking, because until then it could belong to another writer.
            file.set_len(0)?;
            return Ok(Some(file));
        }
    }
    Ok(None)
}

/// A backup under its temporary name.
struct UnfinishedBackup {
    file: File,
    new: Option<PathBuf>,
    path: PathBuf,
}

impl Write for UnfinishedBackup {
    fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
        self.file.write(bytes)
    }

    fn flush(&mut self) -> io::Result<()> {
        self.file.flush()
    }
}

impl BackupWriter for UnfinishedBackup {
    fn finish(mut self: Box<Self>) -> Result<()> {
        let Some(new) = &self.new else { return Ok(()) };
        self.file.sync_all().map_err(Error::io(format!("sync {}", new.display())))?;
        fs::rename(new, &self.path).map_err(Error::io(format!("rename {}", new.display())))?;
        self.new = None;
        self.path.parent().map_or(Ok(()), sync_dir)
    }
}

impl Drop for UnfinishedBackup {
    fn drop(&mut self) {
        if let Some(new) = self.new.take()
            && let Err(error) = fs::remove_file(&new)
        {
            tracing::warn!(path = %new.display(), %error, "unfinished backup not removed");
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_remainder_of_a_killed_process_is_removed_and_a_backup_in_progress_is_not() {
        let dir = tempfile::tempdir().unwrap();
        let target = BackupDirectory::new(dir.path().join("new/backups"));
        assert_eq!(target.list().unwrap(), []);
        let mut first = target.create("first").unwrap();
        first.write_all(b"in progress").unwrap();
        fs::write(target.dir.join("killed.new"), b"half").unwrap();
        let second = target.create("second").unwrap();
        assert!(!target.dir.join("killed.new").exists());
        assert!(matches!(target.create("first"), Err(Error::Locked { .. })), "two writers of one file");
        drop(second);
        first.finish().unwrap();
        assert_eq!(target.list().unwrap(), [SnapshotInfo { name: "first".into(), bytes: 11 }]);
        assert_eq!(fs::read_dir(&target.dir).unwrap().count(), 1, "an unfinished backup was left");
        let modes = [&target.dir, &target.dir.join("first")].map(|path| fs::metadata(path).unwrap().mode() & 0o077);
        assert_eq!(modes, [0, 0], "others can read it");
        for name in ["", "../up", "a/b", ".hidden", "x.new"] {
            assert!(target.create(name).is_err() && target.open(name).is_err() && target.delete(name).is_err());
        }
    }
}
