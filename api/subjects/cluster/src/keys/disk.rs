//! The encryption of a node's files: its setting, its keys, and what the node reports about it.

use std::sync::Arc;

use agora_api_base::{config::ApiConfig, kinds::SecretCipher, parts::Part, state::ApiState};
use agora_domain::{document::GUARDS_LEVEL, time::Timestamp};
use agora_storage::{DiskCipher, DiskKeys, log::SEGMENTS_LEVEL};
use parking_lot::Mutex;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use super::guessable_hashes;
use crate::configuration::ConfigFinding;

/// The settings `storage.encrypt` and `storage.rewrite_after_ms`.
#[derive(Clone, Copy, Debug, Default)]
pub struct DiskPolicy {
    pub encrypts: bool,
    pub rewrite_after_ms: u64,
}

#[derive(Clone, Copy, Default, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "SCREAMING_SNAKE_CASE")]
#[schemars(inline)]
pub enum DiskStatus {
    #[default]
    Plain,
    Encrypting,
    Encrypted,
}

#[derive(Clone, Default, Serialize, Deserialize, JsonSchema)]
pub struct NodeDisk {
    /// While `ENCRYPTING`, some files are still plain, or have an earlier key or cipher.
    pub status: DiskStatus,
    /// The estimated progress while the node rewrites its files.
    pub rewritten_percent: Option<u8>,
    /// When the node begins to remove erased data from its files; `null` if it has none, or never does.
    pub rewrites_at: Option<Timestamp>,
    /// Why the last rewrite has failed. The node tries again.
    pub problem: Option<String>,
    /// Plain backups and the files of replaced nodes on an encrypted node, which an operator must delete.
    pub leftovers: Vec<String>,
    /// The keys that are stored on the disk of the data, such as `keys.peer`. They defeat its encryption.
    pub exposed_keys: Vec<String>,
}

impl NodeDisk {
    /// Returns the advice for an encrypted node that has exposed keys.
    pub fn key_warning(&self) -> Option<String> {
        let is_defeated = !matches!(self.status, DiskStatus::Plain) && !self.exposed_keys.is_empty();
        is_defeated.then(|| {
            format!(
                "the disk with the encrypted data also has {}: use a key service, the environment or a file on \
                 another disk, see deploy/docs/encryption.md",
                self.exposed_keys.join(" and ")
            )
        })
    }
}

#[derive(Clone, Default)]
pub struct DiskBoard {
    pub policy: Arc<Mutex<DiskPolicy>>,
    pub work: Arc<Mutex<NodeDisk>>,
    /// Held by [`protect`], so that older keys never follow newer ones.
    turn: Arc<Mutex<()>>,
}

impl Part for DiskBoard {
    fn new(_: &ApiConfig) -> Self {
        Self::default()
    }
}

impl DiskBoard {
    pub fn report(&self, keys: &DiskKeys, cipher: SecretCipher) -> NodeDisk {
        let status = match keys.current() {
            None if !self.policy.lock().encrypts => DiskStatus::Plain,
            Some(key) if key.cipher() == of_disk(cipher) && keys.is_settled() => DiskStatus::Encrypted,
            _ => DiskStatus::Encrypting,
        };
        NodeDisk { status, ..self.work.lock().clone() }
    }
}

fn of_disk(cipher: SecretCipher) -> DiskCipher {
    match cipher {
        SecretCipher::AesGcm => DiskCipher::AesGcm,
        SecretCipher::Sm4Gcm => DiskCipher::Sm4Gcm,
    }
}

pub fn set_disk_policy(api: &ApiState, policy: DiskPolicy) {
    *api.part::<DiskBoard>().policy.lock() = policy;
}

pub fn set_exposed_keys(api: &ApiState, keys: Vec<String>) {
    api.part::<DiskBoard>().work.lock().exposed_keys = keys;
}

pub fn exposed_key_finding(api: &ApiState) -> Option<ConfigFinding> {
    let cipher = api.config.keyring.keys().state().cipher;
    let disk = api.part::<DiskBoard>().report(&api.shop.cluster().disk().keys(), cipher);
    disk.key_warning().map(|message| ConfigFinding::new(ConfigFinding::EXPOSED_KEY, message))
}

/// Whether no earlier release has to read this node's files any more.
pub fn is_upgraded(api: &ApiState) -> bool {
    api.shop.cluster().journal().feature_level() >= SEGMENTS_LEVEL
}

/// Makes the data keys follow the setting and the keyring. It blocks.
pub fn protect(api: &ApiState) -> agora_storage::Result<()> {
    let board = api.part::<DiskBoard>();
    let _turn = board.turn.lock();
    let keys = api.shop.cluster().disk().keys();
    let may_begin = board.policy.lock().encrypts && is_upgraded(api);
    if keys.current().is_none() && !may_begin {
        return Ok(());
    }

    if api.shop.cluster().journal().feature_level() >= GUARDS_LEVEL {
        keys.encrypt_hashes(guessable_hashes());
    }
    let ring = api.config.keyring.keys();
    keys.protect(&ring.disk_wrappers(), of_disk(ring.state().cipher))
}
