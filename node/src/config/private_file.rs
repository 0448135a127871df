//! Replaces a file with secrets, so that a crash leaves either its old or its new content.

use std::{
    fs::{self, File},
    io::{self, Write},
    os::unix::fs::{MetadataExt, PermissionsExt, fchown},
    path::Path,
};

use anyhow::Context;
use rustix::process::geteuid;
use tempfile::NamedTempFile;

/// Keeps the owner and the mode. A new file gets the mode 600 and the owner of its folder, so that
/// root can write for a service. A link is replaced, not followed.
pub fn replace(path: &Path, text: &str) -> anyhow::Result<()> {
    write(path, text).with_context(|| format!("cannot write {}", path.display()))
}

fn write(path: &Path, text: &str) -> io::Result<()> {
    let folder = File::open(path.with_file_name("."))?;
    let mut new = NamedTempFile::new_in(path.with_file_name("."))?;
    let old = fs::symlink_metadata(path).ok().filter(fs::Metadata::is_file);
    if geteuid().is_root() {
        let model = old.clone().map_or_else(|| folder.metadata(), Ok)?;
        fchown(new.as_file(), Some(model.uid()), Some(model.gid()))?;
    }
    if let Some(old) = old {
        new.as_file().set_permissions(fs::Permissions::from_mode(old.mode() & 0o777))?;
    }

    new.write_all(text.as_bytes())?;
    new.as_file().sync_all()?;
    new.persist(path)?;
    folder.sync_all()
}
