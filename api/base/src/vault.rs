//! Encrypts stored secrets, payees' accounts and tax numbers, so that the log, the rows and backups
//! hold none. A kind lists such fields in `DocumentBody::ENCRYPTED`.

use agora_connectors::ProviderKeys;

use crate::keyring::Keyring;

/// Follows the changes of its keyring.
pub struct KeyVault(Keyring);

impl KeyVault {
    pub fn new(keyring: &Keyring) -> Self {
        Self(keyring.clone())
    }

    /// Equal contents have equal texts, but only until the key or the cipher changes.
    pub fn encrypt(&self, keys: &ProviderKeys) -> String {
        self.seal(&serde_json::to_vec(keys).expect("keys are text"))
    }

    /// Returns `None` if no key of the keyring has encrypted the text.
    pub fn decrypt(&self, text: &str) -> Option<ProviderKeys> {
        serde_json::from_slice(&self.read(text)?).ok()
    }

    /// Encrypts a single field.
    pub fn conceal(&self, field: &mut Option<String>) {
        *field = field.as_ref().map(|text| self.seal(text.as_bytes()));
    }

    /// Decrypts a single field. An unreadable one becomes `None`.
    pub fn reveal(&self, field: &mut Option<String>) {
        *field = field.as_ref().and_then(|text| String::from_utf8(self.read(text)?).ok());
    }

    /// Gives a field the text that [`Self::conceal`] would give it now, so that they can be compared.
    pub fn renew(&self, field: &mut Option<String>) {
        *field = field.take().map(|text| self.renewed(&text).unwrap_or(text));
    }

    /// Returns a text as it would be encrypted now, or `None` if it is unreadable.
    pub fn renewed(&self, text: &str) -> Option<String> {
        Some(self.seal(&self.open(text)?))
    }

    fn seal(&self, plain: &[u8]) -> String {
        let (key, cipher) = self.0.choice();
        key.encrypt(cipher, plain)
    }

    /// Retired keys are tried too, because the history keeps their texts for a while.
    fn open(&self, text: &str) -> Option<Vec<u8>> {
        self.0.keys().keys.iter().find_map(|key| key.decrypt(text))
    }

    fn read(&self, text: &str) -> Option<Vec<u8>> {
        let plain = self.open(text);
        if plain.is_none() && !text.is_empty() {
            self.0.count_failed_read();
        }
        plain
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_the_same_secret_decrypts_stored_keys() {
        const STORED: &str = "7uUCYUELxR8HCy1iXmKfRtcjunA0QUpMne+b5/IRbmMKCoG7ZHKvWcqZNKzGb7QM11rx6Z/R";
        let keys = ProviderKeys([("secret_key".to_owned(), "sk_test_1".to_owned())].into());
        let vault = KeyVault::new(&Keyring::of("one"));
        assert_eq!(vault.encrypt(&keys), STORED);
        assert_eq!(vault.decrypt(STORED).unwrap().0, keys.0);
        assert!(KeyVault::new(&Keyring::of("other")).decrypt(STORED).is_none());
        for damaged in ["", "AAAA", &STORED[4..], "not base64!"] {
            assert!(vault.decrypt(damaged).is_none(), "{damaged}");
        }
    }
}
