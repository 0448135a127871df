//! The recovery file that this node's configuration gives, and whether somebody has saved it.
//!
//! The rows have only the fingerprint of a saved file.

mod file;

use std::sync::atomic::{AtomicBool, Ordering};

use agora_actors::ReadView;
use agora_domain::time::Timestamp;
use schemars::JsonSchema;
use serde::Serialize;
use tokio::sync::watch;

pub use self::file::RecoveryFile;
use crate::{config::ApiConfig, kinds::BackupChange, parts::Part, response::problem::ApiResult, state::ApiState};

pub struct NodeRecovery {
    /// `None` without a store.
    pub file: watch::Sender<Option<RecoveryFile>>,
    /// Whether values of this host lead to the store, such as its own credentials, proxy or mount point.
    pub has_own_way: AtomicBool,
    /// The result of the last check of the store.
    pub is_on_data_disk: AtomicBool,
}

impl Part for NodeRecovery {
    fn new(_: &ApiConfig) -> Self {
        Self {
            file: watch::Sender::new(None),
            has_own_way: AtomicBool::new(false),
            is_on_data_disk: AtomicBool::new(false),
        }
    }
}

#[derive(Clone, Copy, PartialEq, Eq, Serialize, JsonSchema)]
#[serde(rename_all = "SCREAMING_SNAKE_CASE")]
#[schemars(inline)]
pub enum RecoveryStatus {
    NoStore,
    Unsaved,
    Outdated,
    Saved,
}

#[derive(Serialize, JsonSchema)]
pub struct RecoveryFileState {
    /// `OUTDATED` if the store, its key or the way to it has changed since the last file was saved.
    pub status: RecoveryStatus,
    /// When the last file was saved.
    pub saved_at: Option<Timestamp>,
    /// The fingerprint that is printed in that file.
    pub fingerprint: Option<String>,
    /// Whether the backups would be lost with this node's disk.
    pub is_on_data_disk: bool,
}

impl RecoveryFileState {
    /// # Errors
    /// 500 when a row cannot be read.
    pub fn read(api: &ApiState, view: &ReadView) -> ApiResult<Self> {
        let record = view.latest::<BackupChange>(BackupChange::RECOVERY_FILES)?;
        let saved_at = record.as_ref().map(|(id, _)| Timestamp::clamped(id.time_ms()));
        let saved_by = record.as_ref().and_then(|(_, change)| change.node);
        let fingerprint = record.and_then(|(_, change)| change.saved_recovery_file);

        let node = api.part::<NodeRecovery>();
        // The node that has made the file reports when its own way changes.
        let is_of_other = |id: u64| id != api.node && api.status().members.iter().any(|member| member.id == id);
        let may_differ = node.has_own_way.load(Ordering::Relaxed) && saved_by.is_some_and(is_of_other);
        let required = if may_differ { RecoveryFile::store_fingerprint } else { RecoveryFile::fingerprint };

        let file = node.file.borrow();
        let status = match (&*file, &fingerprint) {
            (None, _) => RecoveryStatus::NoStore,
            (Some(_), None) => RecoveryStatus::Unsaved,
            (Some(file), Some(saved)) if saved.starts_with(&required(file)) => RecoveryStatus::Saved,
            (Some(_), Some(_)) => RecoveryStatus::Outdated,
        };

        let is_directory = file.as_ref().is_some_and(|file| !file.has_bucket());
        let is_on_data_disk = is_directory && node.is_on_data_disk.load(Ordering::Relaxed);
        Ok(Self { status, saved_at, fingerprint, is_on_data_disk })
    }

    pub fn is_outdated(&self) -> bool {
        self.status == RecoveryStatus::Outdated
    }

    /// Whether the shop can come back after the loss of all hosts.
    pub fn protects(&self) -> bool {
        self.status == RecoveryStatus::Saved && !self.is_on_data_disk
    }
}
