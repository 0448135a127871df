//! The settings of the backups that are in force, with all that this node knows of their store.
//!
//! A change replaces the whole value, so work on the former store cannot report into the new one.

use std::sync::Arc;

use agora_api_base::config::{BackupConfig, BackupPlace};
use agora_backup::{
    ArchiveHead, Archiver, BackupLibrary, BackupSchedule, BackupStore, BucketStore, DirectoryStore, DrillRecord,
    ListedBackup, S3Settings, StoreInventory, StoreMove,
};
use parking_lot::Mutex;

/// The contents of the store, as this node has last read them.
#[derive(Clone, Default)]
pub struct BackupOverview {
    pub backups: Vec<ListedBackup>,
    pub head: Option<ArchiveHead>,
    pub schedule: Option<BackupSchedule>,
    pub drills: DrillRecord,
    pub moves: Vec<StoreMove>,
}

#[derive(Clone, Default)]
pub struct LastInventory {
    pub found: StoreInventory,
    pub taken_ms: Option<i64>,
    /// The end of the last attempt, also of one that has failed.
    pub ended: Option<tokio::time::Instant>,
    pub failure: Option<String>,
}

/// What a node reports to the others about its store.
#[derive(Clone, Default, serde::Serialize, serde::Deserialize)]
#[serde(default)]
pub struct StoreReport {
    pub has_store: bool,
    pub is_on_data_disk: bool,
    pub differs_from_leader: bool,
    pub move_failure: Option<String>,
}

pub struct OpenedStore {
    pub config: BackupConfig,
    pub library: BackupLibrary,
    pub archiver: Mutex<Archiver>,
    pub overview: Mutex<BackupOverview>,
    pub inventory: Mutex<LastInventory>,
    pub report: Mutex<StoreReport>,
    /// The store that this node has left, until the bucket has a note of it.
    pub left: Mutex<Option<Arc<OpenedStore>>>,
}

impl OpenedStore {
    pub fn new(config: BackupConfig) -> Self {
        let has_store = !matches!(config.place, BackupPlace::Node);
        Self {
            library: open_library(&config),
            archiver: Mutex::new(Archiver::new(config.archive_interval_ms, config.data_dir.clone())),
            overview: Mutex::default(),
            inventory: Mutex::default(),
            report: Mutex::new(StoreReport { has_store, ..StoreReport::default() }),
            left: Mutex::default(),
            config,
        }
    }

    /// Returns the store with which a node continues after this one.
    pub fn successor(self: &Arc<Self>, config: BackupConfig) -> Self {
        let mut next = Self::new(config);
        let is_same_place = next.is_same_place(self);
        if is_same_place {
            next.overview.get_mut().clone_from(&self.overview.lock());
        }

        // A store that never got its note, for example because of a wrong name, has no backups.
        let left = self.left.lock().clone().or_else(|| (!is_same_place).then(|| Arc::clone(self)));
        let left = left.filter(|left| next.bucket().is_some() && !next.is_same_place(left) && left.has_key());
        *next.left.get_mut() = left;
        next
    }

    pub fn bucket(&self) -> Option<&S3Settings> {
        match &self.config.place {
            BackupPlace::Bucket(settings) => Some(settings),
            BackupPlace::Node | BackupPlace::Directory => None,
        }
    }

    pub fn has_key(&self) -> bool {
        !self.config.keys.is_empty()
    }

    pub fn is_same_place(&self, other: &Self) -> bool {
        match (self.bucket(), other.bucket()) {
            (Some(own), Some(other)) => BucketStore::address(own) == BucketStore::address(other),
            _ => self.config.place == other.config.place && self.config.dir == other.config.dir,
        }
    }
}

/// Connects to nothing yet.
pub fn open_library(config: &BackupConfig) -> BackupLibrary {
    let dir = config.dir.clone().unwrap_or_default();
    let reserve_bytes = config.reserve_bytes;
    let store: Option<Arc<dyn BackupStore>> = match &config.place {
        BackupPlace::Node => None,
        BackupPlace::Directory => Some(Arc::new(DirectoryStore { dir: dir.clone(), reserve_bytes })),
        BackupPlace::Bucket(settings) => Some(Arc::new(BucketStore::new(settings))),
    };
    BackupLibrary::new(dir, store, &config.keys, reserve_bytes)
}
