//! Encrypts the secrets of accounts at other services, so that the log, the rows and backups hold none.
//!
//! The stored text is the base64 of a nonce and the AES-256-GCM ciphertext of a JSON object.

use agora_connectors::ProviderKeys;
use base64::{Engine, engine::general_purpose::STANDARD};
use ring::aead::{AES_256_GCM, Aad, LessSafeKey, NONCE_LEN, Nonce, UnboundKey};

pub struct KeyVault {
    cipher: LessSafeKey,
    nonce_key: [u8; 32],
}

impl KeyVault {
    pub fn new(node_secret: &str) -> Self {
        let key = blake3::derive_key("agora-api 2026 provider keys", node_secret.as_bytes());
        Self {
            cipher: LessSafeKey::new(UnboundKey::new(&AES_256_GCM, &key).expect("the key has 32 bytes")),
            nonce_key: blake3::derive_key("agora-api 2026 nonces of provider keys", node_secret.as_bytes()),
        }
    }

    /// The nonce is a keyed hash of the content. Different contents never share one, and a repeated
    /// request has the same fingerprint.
    pub fn encrypt(&self, keys: &ProviderKeys) -> String {
        let mut bytes = serde_json::to_vec(keys).expect("keys are text");
        let mut nonce = [0; NONCE_LEN];
        blake3::Hasher::new_keyed(&self.nonce_key).update(&bytes).finalize_xof().fill(&mut nonce);
        self.cipher
            .seal_in_place_append_tag(Nonce::assume_unique_for_key(nonce), Aad::empty(), &mut bytes)
            .expect("keys are far shorter than the cipher's limit");
        STANDARD.encode([nonce.as_slice(), &bytes].concat())
    }

    /// Returns `None` if the text was encrypted with another secret.
    pub fn decrypt(&self, text: &str) -> Option<ProviderKeys> {
        let mut bytes = STANDARD.decode(text).ok()?;
        let (nonce, sealed) = bytes.split_first_chunk_mut()?;
        let plain = self.cipher.open_in_place(Nonce::assume_unique_for_key(*nonce), Aad::empty(), sealed).ok()?;
        serde_json::from_slice(plain).ok()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_the_same_secret_decrypts_stored_keys() {
        const STORED: &str = "7uUCYUELxR8HCy1iXmKfRtcjunA0QUpMne+b5/IRbmMKCoG7ZHKvWcqZNKzGb7QM11rx6Z/R";
        let keys = ProviderKeys([("secret_key".to_owned(), "sk_test_1".to_owned())].into());
        let vault = KeyVault::new("one");
        assert_eq!(vault.encrypt(&keys), STORED);
        assert_eq!(vault.decrypt(STORED).unwrap().0, keys.0);
        assert!(KeyVault::new("other").decrypt(STORED).is_none());
        for damaged in ["", "AAAA", &STORED[4..], "not base64!"] {
            assert!(vault.decrypt(damaged).is_none(), "{damaged}");
        }
    }
}
