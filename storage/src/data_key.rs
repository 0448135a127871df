//! A key that encrypts a node's files, with AES-256-GCM or SM4-GCM.
//!
//! Nonces count up from a number that is drawn whenever the key is loaded. So none is stored, and
//! neither a crash nor a copied directory repeats one. Only the nonces of hashes in keys are derived.

use std::sync::atomic::{AtomicU64, Ordering};

use aes_gcm::{AeadInOut, AesGcm, KeyInit, aead::consts::U12};
use ring::{
    aead::{AES_256_GCM, Aad, LessSafeKey, NONCE_LEN, Nonce, UnboundKey},
    hmac::{self, HMAC_SHA256},
    rand::{SecureRandom, SystemRandom},
};
use serde::{Deserialize, Serialize};

use crate::{
    codec,
    error::{Error, Result},
    keyspaces::HashPlace,
};

const TAG_BYTES: usize = 16;
/// Number of bytes that [`DataKey::encrypt`] adds.
pub(crate) const SEAL_BYTES: usize = TAG_BYTES + NONCE_LEN;

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum DiskCipher {
    AesGcm,
    Sm4Gcm,
}

#[derive(Clone, Copy, Serialize, Deserialize)]
pub(crate) struct KeyMaterial {
    /// Random, so that the keys of another node are not mistaken for damaged data.
    pub(crate) id: u32,
    pub(crate) cipher: DiskCipher,
    pub(crate) secret: [u8; 32],
}

/// Needed beside the key to decrypt bytes in place.
#[derive(Clone, Copy, Serialize, Deserialize)]
pub struct Seal {
    nonce: [u8; NONCE_LEN],
    tag: [u8; TAG_BYTES],
}

enum Gcm {
    Aes(Box<LessSafeKey>),
    Sm4(Box<AesGcm<sm4::Sm4, U12>>),
}

/// In all methods, `place` says where the bytes belong. They cannot be decrypted for another place.
pub struct DataKey {
    pub(crate) material: KeyMaterial,
    /// The hashes that it encrypts in the keys of rows.
    pub(crate) hash_places: Vec<HashPlace>,
    gcm: Gcm,
    /// Derives the nonces of [`Self::encrypt_alike`].
    nonce_key: hmac::Key,
    first_nonce: u128,
    uses: AtomicU64,
}

fn random<const N: usize>() -> [u8; N] {
    let mut bytes = [0; N];
    SystemRandom::new().fill(&mut bytes).expect("the system has randomness");
    bytes
}

impl DataKey {
    pub(crate) fn generate(cipher: DiskCipher) -> Self {
        Self::new(KeyMaterial { id: u32::from_le_bytes(random()), cipher, secret: random() })
    }

    /// Returns a key that is derived whenever it is needed, and so has no id.
    pub fn of_secret(cipher: DiskCipher, secret: [u8; 32]) -> Self {
        Self::new(KeyMaterial { id: 0, cipher, secret })
    }

    pub(crate) fn new(material: KeyMaterial) -> Self {
        let gcm = match material.cipher {
            DiskCipher::AesGcm => {
                let key = UnboundKey::new(&AES_256_GCM, &material.secret).expect("the key has 32 bytes");
                Gcm::Aes(Box::new(LessSafeKey::new(key)))
            }
            DiskCipher::Sm4Gcm => {
                Gcm::Sm4(Box::new(AesGcm::new_from_slice(&material.secret[..16]).expect("the key has 16 bytes")))
            }
        };
        let nonce_secret = hmac::sign(&hmac::Key::new(HMAC_SHA256, &material.secret), b"nonces");
        let nonce_key = hmac::Key::new(HMAC_SHA256, nonce_secret.as_ref());
        let first_nonce = u128::from_le_bytes(random());
        Self { material, hash_places: Vec::new(), gcm, nonce_key, first_nonce, uses: AtomicU64::new(0) }
    }

    pub(crate) fn with_hash_places(self, hash_places: Vec<HashPlace>) -> Self {
        Self { hash_places, ..self }
    }

    pub fn id(&self) -> u32 {
        self.material.id
    }

    pub fn cipher(&self) -> DiskCipher {
        self.material.cipher
    }

    fn next_nonce(&self) -> [u8; NONCE_LEN] {
        let number = self.first_nonce.wrapping_add(self.uses.fetch_add(1, Ordering::Relaxed).into());
        nonce_from(&number.to_le_bytes())
    }

    pub fn encrypt_in_place(&self, place: &[u8], bytes: &mut [u8]) -> Seal {
        self.seal(self.next_nonce(), place, bytes)
    }

    fn seal(&self, nonce: [u8; NONCE_LEN], place: &[u8], bytes: &mut [u8]) -> Seal {
        let tag: Option<[u8; TAG_BYTES]> = match &self.gcm {
            Gcm::Aes(key) => key
                .seal_in_place_separate_tag(Nonce::assume_unique_for_key(nonce), Aad::from(place), bytes)
                .ok()
                .and_then(|tag| tag.as_ref().try_into().ok()),
            Gcm::Sm4(key) => key.encrypt_inout_detached(&nonce.into(), place, bytes.into()).ok().map(Into::into),
        };
        Seal { nonce, tag: tag.expect("stored values are far shorter than the cipher's limit") }
    }

    pub fn decrypt_in_place(&self, place: &[u8], bytes: &mut [u8], Seal { nonce, tag }: Seal) -> Result<()> {
        let is_intact = match &self.gcm {
            Gcm::Aes(key) => {
                let nonce = Nonce::assume_unique_for_key(nonce);
                key.open_in_place_separate_tag(nonce, Aad::from(place), tag.into(), bytes, 0..).is_ok()
            }
            Gcm::Sm4(key) => key.decrypt_inout_detached(&nonce.into(), place, bytes.into(), &tag.into()).is_ok(),
        };
        if is_intact { Ok(()) } else { Err(altered()) }
    }

    /// Appends `ciphertext ‖ tag ‖ nonce` to `out`.
    pub fn encrypt(&self, place: &[u8], plain: &[u8], out: &mut Vec<u8>) {
        self.append(self.next_nonce(), place, plain, out);
    }

    /// Encrypts like [`Self::encrypt`], but gives the same result for the same input, whose keyed hash is
    /// the nonce.
    pub(crate) fn encrypt_alike(&self, place: &[u8], plain: &[u8], out: &mut Vec<u8>) {
        let hash = hmac::sign(&self.nonce_key, &codec::encode(&(place, plain)));
        self.append(nonce_from(hash.as_ref()), place, plain, out);
    }

    fn append(&self, nonce: [u8; NONCE_LEN], place: &[u8], plain: &[u8], out: &mut Vec<u8>) {
        let start = out.len();
        out.reserve(plain.len() + SEAL_BYTES);
        out.extend_from_slice(plain);

        let seal = self.seal(nonce, place, &mut out[start..]);
        out.extend_from_slice(&seal.tag);
        out.extend_from_slice(&seal.nonce);
    }

    pub fn decrypt(&self, place: &[u8], stored: &[u8]) -> Result<Vec<u8>> {
        let (rest, &nonce) = stored.split_last_chunk::<NONCE_LEN>().ok_or_else(altered)?;
        let (ciphertext, &tag) = rest.split_last_chunk::<TAG_BYTES>().ok_or_else(altered)?;

        let mut bytes = ciphertext.to_vec();
        self.decrypt_in_place(place, &mut bytes, Seal { nonce, tag })?;
        Ok(bytes)
    }
}

fn nonce_from(bytes: &[u8]) -> [u8; NONCE_LEN] {
    *bytes.first_chunk().expect("counters and hashes are longer than a nonce")
}

fn altered() -> Error {
    Error::corrupt("an encrypted value was altered")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn stored_bytes_never_repeat_and_open_only_unchanged_at_their_place() {
        for cipher in [DiskCipher::AesGcm, DiskCipher::Sm4Gcm] {
            let key = DataKey::generate(cipher);
            let restarted = DataKey::new(key.material);
            let [first, second, third] = [&key, &key, &restarted].map(|key| {
                let mut stored = Vec::new();
                key.encrypt(b"here", b"Ada", &mut stored);
                stored
            });

            assert!(first != second && first != third);
            assert_eq!(restarted.decrypt(b"here", &first).unwrap(), b"Ada");
            assert!(key.decrypt(b"there", &first).is_err());
            for at in 0..first.len() {
                let mut flipped = first.clone();
                flipped[at] ^= 1;
                assert!(key.decrypt(b"here", &flipped).is_err() && key.decrypt(b"here", &first[..at]).is_err());
            }
        }
    }

    /// Test case 14 of the specification of GCM.
    #[test]
    fn golden_bytes_of_an_encrypted_value() {
        let key = DataKey::of_secret(DiskCipher::AesGcm, [0; 32]);
        let ciphertext = 0xcea7403d4d606b6e074ec5d3baf39d18_u128.to_be_bytes();
        let tag = 0xd0d1c8a799996bf0265b98b5d48ab919_u128.to_be_bytes();
        assert_eq!(key.decrypt(b"", &[&ciphertext[..], &tag, &[0; NONCE_LEN]].concat()).unwrap(), [0; 16]);
    }
}
