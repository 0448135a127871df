//! The encryption of one object.
//!
//! ```text
//! "AGORAEN" ‖ format u8 ‖ key id (8) ‖ salt (32) ‖ AES-256-GCM of the content ‖ tag (16)
//! ```
//!
//! Each object has its own key, derived from the backup key and the random salt. Its name is
//! authenticated too, so parts cannot be swapped or taken from another backup.

use blake3::Hash;
use ring::aead::{AES_256_GCM, Aad, LessSafeKey, NONCE_LEN, Nonce, UnboundKey};

use crate::error::{ArchiveError, Result};

const MAGIC: &[u8; 8] = b"AGORAEN1";
const SALT_BYTES: usize = 32;
const HEAD_BYTES: usize = 16 + SALT_BYTES;

#[derive(Clone, Copy)]
pub struct BackupKey(pub [u8; 32]);

impl BackupKey {
    /// Identifies the key without revealing it.
    pub fn id(&self) -> u64 {
        let hash = blake3::derive_key("agora-backup 2026 key id", &self.0);
        u64::from_be_bytes(*hash.first_chunk().expect("a hash has 32 bytes"))
    }

    /// Returns the name of a picture's object. The hash alone would be its address in the shop.
    pub fn file_name(&self, hash: &Hash) -> String {
        let key = blake3::derive_key("agora-backup 2026 names of files", &self.0);
        let name = blake3::keyed_hash(&key, hash.as_bytes()).to_hex();
        format!("files/{}/{}", &name[..2], &name[2..40])
    }

    fn cipher(&self, head: &[u8]) -> (LessSafeKey, Nonce) {
        let key = blake3::derive_key("agora-backup 2026 objects", &[self.0.as_slice(), head].concat());
        let key = UnboundKey::new(&AES_256_GCM, &key).expect("the key has 32 bytes");
        (LessSafeKey::new(key), Nonce::assume_unique_for_key([0; NONCE_LEN]))
    }

    pub fn seal(&self, name: &str, content: &[u8]) -> Result<Vec<u8>> {
        let mut salt = [0; SALT_BYTES];
        getrandom::fill(&mut salt).map_err(ArchiveError::failed)?;
        let mut object = Vec::with_capacity(HEAD_BYTES + content.len() + AES_256_GCM.tag_len());
        for part in [MAGIC.as_slice(), &self.id().to_be_bytes(), &salt, content] {
            object.extend_from_slice(part);
        }
        let (cipher, nonce) = self.cipher(&object[..HEAD_BYTES]);
        let tag = cipher.seal_in_place_separate_tag(nonce, Aad::from(name), &mut object[HEAD_BYTES..]);
        object.extend_from_slice(tag.map_err(ArchiveError::failed)?.as_ref());
        Ok(object)
    }
}

/// Returns 64 random hex digits.
pub fn new_backup_key() -> Result<String> {
    let mut key = [0; 32];
    getrandom::fill(&mut key).map_err(ArchiveError::failed)?;
    Ok(Hash::from_bytes(key).to_string())
}

pub fn unseal(keys: &[BackupKey], name: &str, mut object: Vec<u8>) -> Result<Vec<u8>> {
    let altered = || ArchiveError::damaged(format_args!("{name} is truncated or altered"));
    let head = object.get(..HEAD_BYTES).filter(|head| head.starts_with(MAGIC)).ok_or_else(altered)?;
    let id = u64::from_be_bytes(*head[MAGIC.len()..].first_chunk().ok_or_else(altered)?);
    let key = keys.iter().find(|key| key.id() == id).ok_or_else(|| {
        ArchiveError::Refused(format!(
            "{name} is encrypted with the key {id:016x}, which the configuration does not have: give it as backup.key \
             or in backup.old_keys; if it is lost or belongs to another cluster, nothing here can be read, and new \
             backups need another backup.prefix or backup.dir"
        ))
    })?;
    let (cipher, nonce) = key.cipher(head);
    let bytes = cipher.open_within(nonce, Aad::from(name), &mut object, HEAD_BYTES..).map_err(|_| altered())?.len();
    object.truncate(bytes);
    Ok(object)
}
