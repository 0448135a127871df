//! One key of the keyring: what is derived from it, and its two ciphers.
//!
//! An encrypted text is the base64 of a nonce and a GCM ciphertext with its tag. That of SM4 begins
//! with `sm4:`. It does not name its key, because release 0.7 must be able to read it.

use aes_gcm::{
    AesGcm, KeyInit,
    aead::{Aead, consts::U12},
};
use agora_domain::{Uid, time_returns::TimeReturns};
use base64::{Engine, engine::general_purpose::STANDARD};
use ring::aead::{AES_256_GCM, Aad, LessSafeKey, NONCE_LEN, Nonce, UnboundKey};

use crate::kinds::{KeyStage, KeyringState, SecretCipher};

const SM4_PREFIX: &str = "sm4:";
const ID_CHARS: usize = 12;

type Sm4Gcm = AesGcm<sm4::Sm4, U12>;

/// The purposes of derived keys, in the order of their contexts.
#[derive(Clone, Copy)]
pub enum KeyUse {
    StaffAccess,
    StaffRefresh,
    CustomerAccess,
    CustomerRefresh,
    Carts,
    Orders,
    Payers,
    Browsers,
    Secrets,
    Cursors,
    MockProvider,
    Aes,
    Sm4,
    Nonces,
}

const CONTEXTS: [&str; 14] = [
    "agora-api 2026 access tokens",
    "agora-api 2026 refresh tokens",
    "agora-api 2026 access tokens of customers",
    "agora-api 2026 refresh tokens of customers",
    "agora-api 2026 cart tokens",
    "agora-api 2026 order tokens",
    "agora-api 2026 pay tokens",
    "agora-api 2026 known browsers",
    "agora-api 2026 generated secrets",
    "agora-api 2026 page cursors",
    "agora-api 2026 mock provider",
    "agora-api 2026 provider keys",
    "agora-api 2026 stored secrets with SM4",
    "agora-api 2026 nonces of provider keys",
];

/// Returns the name by which people tell keys apart. It does not reveal the key.
pub fn key_id(secret: &str) -> String {
    blake3::Hash::from(blake3::derive_key("agora-api 2026 key ids", secret.as_bytes())).to_hex()[..ID_CHARS].to_owned()
}

pub struct RingKey {
    pub id: String,
    /// `None` for a key that is only in the configuration.
    pub(super) status: Option<KeyStage>,
    /// Time in milliseconds and log index of the key's retirement.
    retired: Option<(i64, u64)>,
    returns: TimeReturns,
    pub(super) secret: String,
    derived: [[u8; 32]; CONTEXTS.len()],
}

impl RingKey {
    pub(super) fn new(secret: &str, state: &KeyringState, returns: &TimeReturns) -> Self {
        let id = key_id(secret);
        let retired = state.key(&id).filter(|key| key.status >= KeyStage::Retired);
        Self {
            status: state.status_of(&id),
            retired: retired.map(|key| (returns.entry_ms(key.since_index, key.since.ms()), key.since_index)),
            returns: returns.clone(),
            secret: secret.to_owned(),
            derived: CONTEXTS.map(|context| blake3::derive_key(context, secret.as_bytes())),
            id,
        }
    }

    /// Returns a key that the shop does not know, and that only encrypts and decrypts.
    pub(super) fn for_secrets(secret: &str) -> Self {
        Self::new(secret, &KeyringState::default(), &TimeReturns::default())
    }

    pub fn derived(&self, purpose: KeyUse) -> &[u8; 32] {
        &self.derived[purpose as usize]
    }

    /// Returns a secret that depends only on this key and the arguments.
    pub fn secret(&self, purpose: &str, number: u128) -> [u8; 32] {
        let mut hasher = blake3::Hasher::new_keyed(self.derived(KeyUse::Secrets));
        hasher.update(&number.to_be_bytes()).update(purpose.as_bytes());
        *hasher.finalize().as_bytes()
    }

    /// Whether the key's tokens are valid for something that began at this time.
    pub fn covers(&self, began_ms: i64) -> bool {
        self.retired.is_none_or(|(retired_ms, _)| began_ms <= retired_ms)
    }

    /// Whether the key's tokens are valid for what has this id, which may be postdated.
    pub fn covers_id(&self, id: Uid) -> bool {
        self.covers(self.returns.id_ms(id))
    }

    pub fn retired_index(&self) -> Option<u64> {
        self.retired.map(|(_, index)| index)
    }

    /// The nonce is a keyed hash of the content. Different contents never share one, and a repeated
    /// request has the same fingerprint.
    pub(crate) fn encrypt(&self, cipher: SecretCipher, plain: &[u8]) -> String {
        let mut nonce = [0; NONCE_LEN];
        blake3::Hasher::new_keyed(self.derived(KeyUse::Nonces)).update(plain).finalize_xof().fill(&mut nonce);
        let (prefix, sealed) = match cipher {
            SecretCipher::AesGcm => {
                let (mut bytes, nonce) = (plain.to_vec(), Nonce::assume_unique_for_key(nonce));
                ("", self.aes().seal_in_place_append_tag(nonce, Aad::empty(), &mut bytes).ok().map(|()| bytes))
            }
            SecretCipher::Sm4Gcm => (SM4_PREFIX, self.sm4().encrypt(&nonce.into(), plain).ok()),
        };
        let sealed = sealed.expect("secrets are far shorter than the cipher's limit");
        format!("{prefix}{}", STANDARD.encode([nonce.as_slice(), &sealed].concat()))
    }

    /// Returns `None` if the text was encrypted with another key.
    pub(crate) fn decrypt(&self, text: &str) -> Option<Vec<u8>> {
        let of_sm4 = text.strip_prefix(SM4_PREFIX);
        let mut bytes = STANDARD.decode(of_sm4.unwrap_or(text)).ok()?;
        let (nonce, sealed) = bytes.split_first_chunk_mut::<NONCE_LEN>()?;
        if of_sm4.is_some() {
            return self.sm4().decrypt(&(*nonce).into(), &*sealed).ok();
        }
        Some(self.aes().open_in_place(Nonce::assume_unique_for_key(*nonce), Aad::empty(), sealed).ok()?.to_vec())
    }

    fn aes(&self) -> LessSafeKey {
        LessSafeKey::new(UnboundKey::new(&AES_256_GCM, self.derived(KeyUse::Aes)).expect("the key has 32 bytes"))
    }

    fn sm4(&self) -> Sm4Gcm {
        Sm4Gcm::new_from_slice(&self.derived(KeyUse::Sm4)[..16]).expect("the key has 16 bytes")
    }
}

#[cfg(test)]
mod tests {
    use aes_gcm::aead::Payload;

    use super::*;

    fn bytes(hex: &str) -> Vec<u8> {
        (0..hex.len()).step_by(2).map(|at| u8::from_str_radix(&hex[at..at + 2], 16).unwrap()).collect()
    }

    #[test]
    fn sm4_gcm_gives_the_vector_of_rfc_8998() {
        let mut key = RingKey::for_secrets("");
        key.derived[KeyUse::Sm4 as usize][..16].copy_from_slice(&bytes("0123456789ABCDEFFEDCBA9876543210"));
        let nonce: [u8; NONCE_LEN] = bytes("00001234567800000000ABCD").try_into().unwrap();
        let plain = [0xAA_u8, 0xBB, 0xCC, 0xDD, 0xEE, 0xFF, 0xEE, 0xAA].map(|byte| [byte; 8]);
        let payload = Payload { msg: plain.as_flattened(), aad: &bytes("FEEDFACEDEADBEEFFEEDFACEDEADBEEFABADDAD2") };
        let expected = "17F399F08C67D5EE19D0DC9969C4BB7D5FD46FD3756489069157B282BB200735\
                        D82710CA5C22F0CCFA7CBF93D496AC15A56834CBCF98C397B4024A2691233B8D\
                        83DE3541E4C2B58177E065A9BF7B62EC";
        assert_eq!(key.sm4().encrypt(&nonce.into(), payload).unwrap(), bytes(expected));
    }
}
