//! The file in which a node keeps the shared settings. The node and commands write it, under a lock.

use std::{
    fs::{self, DirBuilder, File},
    os::unix::fs::{DirBuilderExt, MetadataExt, lchown},
    path::{Path, PathBuf},
};

use agora_api::shared_settings::CachedSettings;
use anyhow::Context;
use rustix::process::geteuid;

use crate::config::private_file;

/// The name of the cache in the data directory.
pub const CACHE_FILE: &str = "shared.json";
/// The end of the name of its spare copy.
pub const SPARE_SUFFIX: &str = ".shared";
const DAMAGED_FILE: &str = "shared.json.damaged";

pub struct SettingsCache {
    file: PathBuf,
    pub data_dir: PathBuf,
    /// A shop in one folder must find its backups after it has lost its data directory.
    spare: Option<PathBuf>,
}

impl SettingsCache {
    /// Returns `None` if the configuration names no data directory.
    pub fn of(file: &Path, table: &toml::Table) -> Option<Self> {
        let node = table.get("node")?;
        let data_dir = Path::new(node.get("data_dir")?.as_str()?);
        let spare_name = || {
            let lineage = u128::from_str_radix(table.get("cluster")?.get("lineage")?.as_str()?, 16).ok()?;
            Some(format!("n{}-{lineage:032x}{SPARE_SUFFIX}", node.get("id")?.as_integer()?))
        };

        Some(Self {
            file: file.to_owned(),
            data_dir: file.parent()?.join(data_dir),
            spare: spare_name().filter(|_| data_dir.is_relative()).map(|name| file.with_file_name(name)),
        })
    }

    pub fn read(&self) -> CachedSettings {
        parse(&self.path()).or_else(|| parse(self.spare.as_ref()?)).unwrap_or_default()
    }

    /// Reports damage until the operator has seen it: the cluster cannot replace inherited values.
    pub fn fault(&self) -> Option<String> {
        let path = if self.is_damaged() { self.path() } else { self.data_dir.join(DAMAGED_FILE) };
        let advice = "check what `agora config show` prints, delete the file, and reload";
        path.exists().then(|| format!("{} is unreadable, so settings may be missing: {advice}", path.display()))
    }

    /// Writes nothing if `change` fails.
    pub fn update(&self, change: impl FnOnce(&mut CachedSettings) -> anyhow::Result<()>) -> anyhow::Result<()> {
        let _lock = self.lock().with_context(|| format!("cannot use {}", self.data_dir.display()))?;
        let mut settings = self.read();
        change(&mut settings)?;

        if self.is_damaged() {
            fs::rename(self.path(), self.data_dir.join(DAMAGED_FILE))?;
        }
        write(&self.path(), &settings)?;
        if let Some(spare) = &self.spare {
            // The folder of the configuration may be read-only.
            let _ = write(spare, &settings);
        }
        Ok(())
    }

    fn path(&self) -> PathBuf {
        self.data_dir.join(CACHE_FILE)
    }

    fn is_damaged(&self) -> bool {
        self.path().exists() && parse(&self.path()).is_none()
    }

    fn lock(&self) -> std::io::Result<File> {
        if !self.data_dir.exists() {
            DirBuilder::new().recursive(true).mode(0o755).create(self.data_dir.with_file_name(""))?;
            DirBuilder::new().recursive(true).mode(0o700).create(&self.data_dir)?;
            if geteuid().is_root() {
                let model = fs::metadata(&self.file)?;
                lchown(&self.data_dir, Some(model.uid()), Some(model.gid()))?;
            }
        }

        let dir = File::open(&self.data_dir)?;
        dir.lock()?;
        Ok(dir)
    }
}

fn parse(path: &Path) -> Option<CachedSettings> {
    serde_json::from_slice(&fs::read(path).ok()?).ok()
}

fn write(path: &Path, settings: &CachedSettings) -> anyhow::Result<()> {
    if parse(path).unwrap_or_default() == *settings {
        return Ok(());
    }
    private_file::replace(path, &serde_json::to_string_pretty(settings)?)
}
