//! RSA signatures (PKCS #1 v1.5 with SHA-256, in base64), and the forms in which keys are pasted.

use base64::{Engine, prelude::BASE64_STANDARD};
use jiff::{civil::DateTime, tz::Offset};
use ring::{
    rand::SystemRandom,
    signature::{RSA_PKCS1_2048_8192_SHA256, RSA_PKCS1_SHA256, RsaKeyPair, UnparsedPublicKey},
};
use yasna::{parse_der, tags::TAG_UTCTIME};

use crate::formats::upper_hex;

const MODULUS_BYTES_MIN: usize = 256;

pub struct RsaSigner(RsaKeyPair);

impl RsaSigner {
    pub const EXPECTED: &str = "an RSA private key of 2048 to 4096 bits without a password, in PEM or base64";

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
    pub const EXPECTED: &str = "an RSA public key of at least 2048 bits, in PEM or base64";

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

    pub fn verifies(&self, message: &[u8], signature: &str) -> bool {
        let key = UnparsedPublicKey::new(&RSA_PKCS1_2048_8192_SHA256, &self.0);
        BASE64_STANDARD.decode(signature).is_ok_and(|signature| key.verify(message, &signature).is_ok())
    }
}

/// An X.509 certificate. Its issuer is not checked: it is trusted because the merchant entered it.
pub struct RsaCertificate {
    /// In capital hexadecimal digits.
    pub serial: String,
    pub expires_ms: i64,
    pub key: RsaVerifier,
}

impl RsaCertificate {
    /// Reads one or more certificates.
    pub fn parse_all(text: &str) -> Option<Vec<Self>> {
        blocks(text)?.iter().map(|der| Self::from_der(der)).collect()
    }

    /// See RFC 5280, section 4.1.
    fn from_der(der: &[u8]) -> Option<Self> {
        let fields = elements(elements(der)?.first()?)?;
        // The optional version precedes the serial number.
        let first = fields.iter().position(|field| integer(field).is_some())?;
        let [serial, _algorithm, _issuer, validity, _subject, key, ..] = &fields[first..] else { return None };
        let end = parse_der(elements(validity)?.get(1)?, |end| end.read_tagged_der()).ok()?;
        let century = if end.tag() == TAG_UTCTIME { "20" } else { "" };
        let end = DateTime::strptime("%Y%m%d%H%M%SZ", [century.as_bytes(), end.value()].concat()).ok()?;
        Some(Self {
            serial: upper_hex(&integer(serial)?),
            expires_ms: Offset::UTC.to_timestamp(end).ok()?.as_millisecond(),
            key: RsaVerifier::from_key_info(key)?,
        })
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

/// Splits a DER sequence into its elements.
fn elements(der: &[u8]) -> Option<Vec<Vec<u8>>> {
    parse_der(der, |sequence| sequence.collect_sequence_of(|element| element.read_der())).ok()
}

/// Returns the bytes of a DER integer, without leading zeros.
fn integer(der: &[u8]) -> Option<Vec<u8>> {
    let (bytes, _) = parse_der(der, |integer| integer.read_bigint_bytes()).ok()?;
    Some(bytes.into_iter().skip_while(|byte| *byte == 0).collect())
}
