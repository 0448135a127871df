//! What a joining host has on its disk: a former node, and the record of its own attempt.
//!
//! The record is in the data directory. A host that loses its data thereby loses its nonce, and can
//! never return under the id with which it has voted.

use std::{
    fs::{self, DirBuilder, File},
    os::unix::fs::DirBuilderExt,
    path::{Path, PathBuf},
};

use anyhow::{Context, ensure};
use serde::{Deserialize, Serialize};

use crate::{
    config::{Address, private_file},
    running::peer_mark,
    setup::home::Home,
    terminal::output::print,
    tls::CA_KEY_FILE,
};

const RECORD_FILE: &str = "join.json";
/// Beginnings of the names in a data directory that are not moved aside.
const STAYING: [&str; 7] = [RECORD_FILE, ".", "lock", "lost+found", "replaced-", "backups", "snapshots"];

#[derive(Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct JoinRecord {
    pub nonce: String,
    /// The fingerprint of the latest token.
    pub token: String,
    pub is_reader: bool,
    /// The former node that this attempt may move aside.
    pub replaces: Option<u64>,
    /// The id of the node to which the data directory belongs, once the former one is aside.
    pub node_id: Option<u64>,
}

pub struct JoinPlace {
    pub home: Home,
    /// The present file or draft. Without the shared values of its disk, it may be no valid configuration.
    file: toml::Table,
    pub record: Option<JoinRecord>,
}

impl JoinPlace {
    pub fn read(home: Home) -> Self {
        let text = fs::read_to_string(home.config()).or_else(|_| fs::read_to_string(home.draft()));
        let place = Self { home, file: text.unwrap_or_default().parse().unwrap_or_default(), record: None };
        Self { record: place.stored_record(), ..place }
    }

    fn stored_record(&self) -> Option<JoinRecord> {
        serde_json::from_slice(&fs::read(self.data_dir().join(RECORD_FILE)).ok()?).ok()
    }

    pub fn value(&self, section: &str, name: &str) -> Option<&str> {
        self.file.get(section)?.get(name)?.as_str()
    }

    pub fn address(&self, section: &str, name: &str) -> Option<Address> {
        self.value(section, name)?.parse().ok()
    }

    /// Returns the id in the present file, not in a draft.
    pub fn node_id(&self) -> Option<u64> {
        self.file.get("node")?.get("id")?.as_integer()?.try_into().ok().filter(|_| self.home.has_shop())
    }

    pub fn data_dir_setting(&self) -> &str {
        self.value("node", "data_dir").unwrap_or(self.home.data_dir_setting())
    }

    pub fn data_dir(&self) -> PathBuf {
        self.home.folder().join(self.data_dir_setting())
    }

    pub fn has_data(&self) -> bool {
        let has_unknown_folder = !self.home.has_shop() && self.former_entries().iter().any(|entry| entry.is_dir());
        has_unknown_folder || peer_mark::has_data(&self.data_dir()).unwrap_or(false)
    }

    pub fn has_other_shop(&self, lineage: &str) -> bool {
        self.home.has_shop() && self.value("cluster", "lineage") != Some(lineage)
    }

    fn former_entries(&self) -> Vec<PathBuf> {
        let stays = |name: &str| STAYING.iter().any(|start| name.starts_with(start));
        let entries = fs::read_dir(self.data_dir()).into_iter().flatten().flatten();
        let paths = entries.filter(|entry| !stays(&entry.file_name().to_string_lossy())).map(|entry| entry.path());
        paths.filter(|path| !self.home.draft().starts_with(path)).collect()
    }

    /// Creates the folders, and keeps a second `agora join` out while the result lives.
    pub fn lock(&self) -> anyhow::Result<File> {
        self.home.create()?;
        create_private(&self.data_dir())?;

        let lock = File::open(self.home.folder())?;
        let is_alone = lock.try_lock().is_ok() && self.stored_record() == self.record;
        ensure!(is_alone, "another `agora join` is running on this host: wait for it");
        Ok(lock)
    }

    pub fn save(&self, record: &JoinRecord) -> anyhow::Result<()> {
        private_file::replace(&self.data_dir().join(RECORD_FILE), &serde_json::to_string(record)?)
    }

    /// The file goes before the data, so that the former node never starts on an emptied directory.
    pub fn move_aside(&self, record: &JoinRecord, lineage: &str) -> anyhow::Result<()> {
        if !self.home.has_shop() && self.former_entries().is_empty() {
            return Ok(());
        }

        let aside = self.data_dir().join(format!("replaced-{:.8}", record.token));
        create_private(&aside)?;
        // The user of the service could have left one.
        ensure!(!aside.is_symlink(), "{} is a link: remove it", aside.display());
        let target = |path: &Path| aside.join(path.file_name().unwrap_or_default());
        let rename = |path: &Path| {
            fs::rename(path, target(path)).with_context(|| format!("cannot move {} aside", path.display()))
        };

        if self.has_other_shop(lineage) {
            let stores = [
                self.home.folder().join("backups"),
                self.data_dir().join("backups"),
                self.data_dir().join("snapshots"),
            ];
            stores.iter().filter(|store| store.exists()).try_for_each(|store| rename(store))?;
        }

        // These may be on another file system.
        for file in [self.home.config(), self.home.folder().join(CA_KEY_FILE)].iter().filter(|file| file.exists()) {
            private_file::replace(&target(file), &fs::read_to_string(file)?)?;
            fs::remove_file(file)?;
        }
        File::open(self.home.folder())?.sync_all()?;

        for entry in self.former_entries() {
            rename(&entry)?;
        }
        File::open(&aside)?.sync_all()?;
        print(&format!("the former node's files are in {}: delete them when all works\n", aside.display())).map(drop)
    }
}

fn create_private(dir: &Path) -> anyhow::Result<()> {
    let created = DirBuilder::new().recursive(true).mode(0o700).create(dir);
    created.with_context(|| format!("cannot create {}", dir.display()))?;
    Ok(File::open(dir.join(".."))?.sync_all()?)
}
