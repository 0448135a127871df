//! RSA signatures (PKCS #1 v1.5 with SHA-256) and encryption (OAEP with SHA-1), both in base64, and
//! the forms in which keys are pasted.

use base64::{Engine, prelude::BASE64_STANDARD};
use num_bigint::BigUint;
use ring::{
    digest::{SHA1_FOR_LEGACY_USE_ONLY, SHA1_OUTPUT_LEN, digest},
    rand::{SystemRandom, generate},
    signature::{
        RSA_PKCS1_2048_8192_SHA1_FOR_LEGACY_USE_ONLY, RSA_PKCS1_2048_8192_SHA256, RSA_PKCS1_SHA256, RsaKeyPair,
        UnparsedPublicKey,
    },
};
use yasna::parse_der;

use crate::{
    formats::upper_hex,
    x509::{CertificateFields, elements, integer},
};

const MODULUS_BYTES_MIN: usize = 256;

pub struct RsaSigner(RsaKeyPair);

impl RsaSigner {
    pub const EXPECTED: &str = "expected an RSA private key of 2048 to 4096 bits without a password, in PEM or base64";

    /// Reads PKCS #8 or PKCS #1.
    pub fn parse(text: &str) -> Option<Self> {
        let [der] = &blocks(text)?[..] else { return None };
        RsaKeyPair::from_pkcs8(der).or_else(|_| RsaKeyPair::from_der(der)).ok().map(Self)
    }

    pub fn sign(&self, message: &str) -> String {
        let mut signature = vec![0; self.0.public().modulus_len()];
        // ring notices some damaged keys only now. The provider then refuses the empty signature.
        match self.0.sign(&RSA_PKCS1_SHA256, &SystemRandom::new(), message.as_bytes(), &mut signature) {
            Ok(()) => BASE64_STANDARD.encode(signature),
            Err(_) => String::new(),
        }
    }

    pub fn belongs_to(&self, public: &RsaVerifier) -> bool {
        self.0.public().as_ref() == public.0
    }
}

/// A public key, as PKCS #1.
pub struct RsaVerifier(Vec<u8>);

impl RsaVerifier {
    pub const EXPECTED: &str = "expected an RSA public key of at least 2048 bits, in PEM or base64";

    /// Reads a `SubjectPublicKeyInfo` or PKCS #1.
    pub fn parse(text: &str) -> Option<Self> {
        let [der] = &blocks(text)?[..] else { return None };
        Self::from_key_info(der).or_else(|| Self::from_pkcs1(der))
    }

    fn from_key_info(der: &[u8]) -> Option<Self> {
        let [_algorithm, key] = &elements(der)?[..] else { return None };
        Self::from_pkcs1(&parse_der(key, |key| key.read_bitvec_bytes()).ok()?.0)
    }

    fn from_pkcs1(der: &[u8]) -> Option<Self> {
        let [modulus, _exponent] = &elements(der)?[..] else { return None };
        (integer(modulus)?.len() >= MODULUS_BYTES_MIN).then(|| Self(der.to_vec()))
    }

    /// Returns `None` if the text is too long for the key. ring cannot encrypt, so this follows
    /// RFC 8017, section 7.1.1. It uses no private key.
    pub fn encrypt(&self, text: &str) -> Option<String> {
        self.encrypt_with(text, generate(&SystemRandom::new()).ok()?.expose())
    }

    fn encrypt_with(&self, text: &str, mut seed: [u8; SHA1_OUTPUT_LEN]) -> Option<String> {
        let [modulus, exponent] = &elements(&self.0)?[..] else { return None };
        let (modulus, exponent) = (integer(modulus)?, integer(exponent)?);
        let zeros = vec![0; modulus.len().checked_sub(text.len() + 2 * SHA1_OUTPUT_LEN + 2)?];
        let label = digest(&SHA1_FOR_LEGACY_USE_ONLY, &[]);
        let mut block = [label.as_ref(), &zeros, &[1], text.as_bytes()].concat();
        mask(&mut block, &seed);
        mask(&mut seed, &block);
        let padded = BigUint::from_bytes_be(&[&seed[..], &block[..]].concat());
        let number = padded.modpow(&BigUint::from_bytes_be(&exponent), &BigUint::from_bytes_be(&modulus)).to_bytes_be();
        Some(BASE64_STANDARD.encode([vec![0; modulus.len() - number.len()], number].concat()))
    }

    pub fn verifies(&self, message: &[u8], signature: &str) -> bool {
        let key = UnparsedPublicKey::new(&RSA_PKCS1_2048_8192_SHA256, &self.0);
        BASE64_STANDARD.decode(signature).is_ok_and(|signature| key.verify(message, &signature).is_ok())
    }
}

/// An X.509 certificate. It is trusted if the merchant has entered it or its issuer.
pub struct RsaCertificate {
    /// In capital hexadecimal digits.
    pub serial: String,
    pub expires_ms: i64,
    pub key: RsaVerifier,
    pub common_name: Option<String>,
    pub issuer_name: Option<String>,
    der: Vec<u8>,
}

impl RsaCertificate {
    /// Reads one or more certificates.
    pub fn parse_all(text: &str) -> Option<Vec<Self>> {
        blocks(text)?.iter().map(|der| Self::from_der(der)).collect()
    }

    /// Reads a file that may also have certificates with other kinds of keys, and skips those.
    pub fn parse_mixed(text: &str) -> Vec<Self> {
        blocks(text).unwrap_or_default().iter().filter_map(|der| Self::from_der(der)).collect()
    }

    /// Accepts SHA-1 too, with which UnionPay's authority signs.
    pub fn is_issued_by(&self, issuer: &Self) -> bool {
        let parts = elements(&self.der).unwrap_or_default();
        let [content, _algorithm, signature] = &parts[..] else { return false };
        let Ok((signature, _)) = parse_der(signature, |bits| bits.read_bitvec_bytes()) else { return false };

        [&RSA_PKCS1_2048_8192_SHA256, &RSA_PKCS1_2048_8192_SHA1_FOR_LEGACY_USE_ONLY]
            .into_iter()
            .any(|algorithm| UnparsedPublicKey::new(algorithm, &issuer.key.0).verify(content, &signature).is_ok())
    }

    fn from_der(der: &[u8]) -> Option<Self> {
        let fields = CertificateFields::read(der)?;
        Some(Self {
            serial: upper_hex(&integer(&fields.serial)?),
            expires_ms: fields.validity.until_s * 1_000,
            key: RsaVerifier::from_key_info(&fields.key_info)?,
            common_name: fields.common_name(),
            issuer_name: fields.issuer_name(),
            der: der.to_vec(),
        })
    }
}

/// Applies the mask of MGF1.
fn mask(bytes: &mut [u8], seed: &[u8]) {
    for (chunk, counter) in bytes.chunks_mut(SHA1_OUTPUT_LEN).zip(0_u32..) {
        let hash = digest(&SHA1_FOR_LEGACY_USE_ONLY, &[seed, &counter.to_be_bytes()].concat());
        for (byte, mask) in chunk.iter_mut().zip(hash.as_ref()) {
            *byte ^= mask;
        }
    }
}

/// Decodes the blocks of a PEM text, or bare base64. Line breaks may be lost or written as `\n`.
fn blocks(text: &str) -> Option<Vec<Vec<u8>>> {
    let text: String = text.replace("\\n", "").split_whitespace().collect();
    // The dashes divide a block into four parts: the text before it, BEGIN, the content and END.
    let contents: Vec<&str> = text.split("-----").skip(2).step_by(4).collect();
    let contents = if contents.is_empty() { vec![text.as_str()] } else { contents };
    contents.iter().map(|content| BASE64_STANDARD.decode(content).ok()).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    /// OpenSSL has made the ciphertext, which begins with a zero byte. The seed was recovered from it.
    #[test]
    fn encryption_equals_that_of_openssl() {
        let key = "\
            MIIBCgKCAQEAsY1J3pQtZy92Ji+C744M11fiI/P7zmfBTXg7KAMfGDZD68GN8Qx319OQrn4yw6yi0oPAdHHBSy5dxELsEuiJSu5f\
            /rfA5ns4wdr+GlJ6XJITOh0ZI4ilUBxN9RZbW1gaYLvTaAcR0/3F46ek89l/VRCiR/isLmPffUROR/2U9XLcc10AmTbxiebUIeJ1\
            YPkrnAwheYT4baRMh20meRM0O1gMvP9W/BzzOo31HNYdWgGkm+J3lRU11y/BXoMDT8Bxh7cdEdBzO4FOopE9h4WQrK++au7RvDhb\
            yjgKyzS1EX95bZbSAjIMnvfRfQyQ7R17OR9B7NsNpCg+WTJ2ZQqZtQIDAQAB";
        let expected = "\
            ACvjk/m136+IO+pAHjLRS5wzuSfx2v9pcOC0N0cQTtW6iKWhwl+7zK1wSbmdfublVoAN7CXATIeKNi1sj8shPF8FQWiJLNuR4eQG\
            NmZCKKJjq0gW4C0otjCwVzG7LpP8AISWbwvb1p9TaOo/bs1qyQ0eGS5EtOQLwl7KWKuwWduXfpytGD8R58MLpoJvS5VX6/q0hI4y\
            7n5Yc72SiceAbRJvVuN6fU9fl0tZgE/R69QSR2f8PYzKq3RKNATC6rqr76l4a3HazVrx236QLJzXilmiJ+MEx7nBGcmPUkEcIDWG\
            a/nSS5L9Ci5OpTfGHAunWGUBl0bvOxaxHzAbCT1/Lg==";
        let key = RsaVerifier::parse(key).unwrap();
        let seed = BASE64_STANDARD.decode("weOIFJ26Tp/PLsgxP/FdZCjKfGI=").unwrap().try_into().unwrap();
        assert_eq!(key.encrypt_with("张三", seed).unwrap(), expected);
        assert_ne!(key.encrypt("张三"), key.encrypt("张三"));
        assert_eq!([214, 215].map(|bytes| key.encrypt(&"a".repeat(bytes)).is_some()), [true, false]);
    }
}
