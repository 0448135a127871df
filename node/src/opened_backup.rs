//! The rows of a backup, unpacked into a temporary directory.

use std::{io::BufReader, path::Path, sync::Arc};

use agora_storage::{
    Disk, FileDisk, RowOptions, Rows,
    backup::{BackupDirectory, BackupTarget},
    snapshot::install_snapshot,
};
use anyhow::Context;
use tempfile::TempDir;

use crate::{backup::locate, config::Config};

pub struct OpenedBackup {
    pub rows: Arc<dyn Rows>,
    _folder: TempDir,
}

/// `backup` is a name in the backup directory of `config`, or the path of a file.
pub fn open(backup: &str, config: Option<&Config>) -> anyhow::Result<OpenedBackup> {
    let (dir, name) = locate(backup, config.map_or(Path::new("."), |config| &config.backup.dir))?;
    let mut input = BufReader::new(BackupDirectory::new(dir).open(&name)?);
    let folder = TempDir::with_prefix("agora-backup-").context("cannot make a temporary directory: set TMPDIR")?;
    let rows = FileDisk::new(folder.path(), RowOptions::default())?.create_rows(1)?;
    install_snapshot(&mut input, rows.as_ref(), &mut |_| Ok(())).with_context(|| format!("backup {backup}"))?;
    Ok(OpenedBackup { rows, _folder: folder })
}
