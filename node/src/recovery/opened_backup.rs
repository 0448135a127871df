//! Opens the backup that a command names, without a running node. It blocks, so it must not be called
//! on a runtime.

use std::path::Path;

use agora_api::{BackupConfig, open_library};
use agora_backup::{BackupSource, ScratchRows};
use anyhow::Context;

use crate::config::{
    Config,
    backup::{KEY_VARIABLE, parse_key},
};

/// Without a configuration, there is no store, and only the environment can have a key.
pub fn settings(config: Option<&Config>) -> anyhow::Result<BackupConfig> {
    if let Some(config) = config {
        return Ok(config.backup.clone());
    }
    let given = std::env::var(KEY_VARIABLE).ok().filter(|key| !key.is_empty());
    let key = given.map(|key| parse_key(&key).with_context(|| format!("{KEY_VARIABLE} is not 64 random hex digits")));
    Ok(BackupConfig { keys: key.transpose()?.into_iter().collect(), ..BackupConfig::default() })
}

/// A backup with a slash is the path of a file. Any other is a name, or `latest`.
pub fn source(backup: &str, config: Option<&Config>) -> anyhow::Result<BackupSource> {
    let library = open_library(&settings(config)?);
    let source = if backup.contains('/') { library.open_file(Path::new(backup)) } else { library.open(backup) };
    source.with_context(|| format!("backup {backup}"))
}

/// Returns the rows of a backup, in a temporary directory.
pub fn open(backup: &str, config: Option<&Config>) -> anyhow::Result<ScratchRows> {
    let source = source(backup, config)?;
    let dir = std::env::temp_dir().join(format!("agora-backup-{}", crate::setup::init::random_hex(16)?));
    let scratch = ScratchRows::create(&dir, agora_api::guessable_hashes())
        .context("cannot make a temporary directory: set TMPDIR")?;
    source.replay(scratch.rows.clone(), &|| Ok(())).with_context(|| format!("backup {backup}"))?;
    Ok(scratch)
}
