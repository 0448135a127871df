//! The keys of an application at Alipay, with which it signs and verifies forms.

use std::collections::BTreeMap;

use percent_encoding::percent_decode;

use super::{
    certificates::{alipay_expiry_ms, first_certificate, read_parameters},
    messages::AlipayFields,
};
use crate::{
    callback::CallbackRefusal,
    keys::{KeyField, KeyReader},
    rsa::{RsaSigner, RsaVerifier},
};

/// Maximum number of parameters in a callback. Alipay sends about 30.
const PARAMETERS_MAX: usize = 200;

pub struct AlipayKeys {
    pub app_id: String,
    /// Empty for a mini program, which receives no callbacks.
    pub seller_id: String,
    pub alipay_key: RsaVerifier,
    /// Parameters of every request. Empty unless the application is in certificate mode.
    pub certificate_numbers: Vec<(&'static str, String)>,
    pub expires_ms: Option<i64>,
    private_key: RsaSigner,
}

impl AlipayKeys {
    pub const FIELDS: &[KeyField] = &[
        KeyField::public("app_id"),
        KeyField::public("seller_id"),
        KeyField::secret("app_private_key"),
        KeyField::public("alipay_public_key"),
        KeyField::public("app_certificate").optional(),
        KeyField::public("alipay_root_certificate").optional(),
    ];

    pub fn read(reader: &mut KeyReader) -> Option<Self> {
        let (app_id, seller_id) = (reader.digits("app_id"), reader.prefixed("seller_id", &["2088"]));
        let private_key = reader.parse("app_private_key", RsaSigner::EXPECTED, RsaSigner::parse);
        let alipay_key = reader.parse("alipay_public_key", RsaVerifier::EXPECTED, |text| {
            RsaVerifier::parse(text).or_else(|| first_certificate(text).map(|certificate| certificate.key))
        });
        let (private_key, alipay_key) = (private_key?, alipay_key?);
        if private_key.belongs_to(&alipay_key) {
            reader.fault("alipay_public_key", "is the application's public key (应用公钥): use Alipay's (支付宝公钥)");
        }

        let certificate_numbers = read_parameters(reader, &private_key)?;
        Some(Self {
            app_id: app_id?,
            seller_id: seller_id.unwrap_or_default(),
            alipay_key,
            certificate_numbers,
            expires_ms: alipay_expiry_ms([reader.text("alipay_public_key"), reader.text("app_certificate")]),
            private_key,
        })
    }

    /// Signs the parameters of a request, none of which may be empty.
    pub fn sign(&self, parameters: &[(&str, &str)]) -> String {
        let sorted: BTreeMap<&str, &str> = parameters.iter().copied().collect();
        let pairs: Vec<String> = sorted.iter().map(|(name, value)| format!("{name}={value}")).collect();
        self.private_key.sign(&pairs.join("&"))
    }

    /// Returns the signed parameters of a callback. They are verified as bytes, so their character
    /// set does not matter; the values that the shop reads are ASCII.
    pub fn verify(&self, form: &[u8]) -> Result<AlipayFields, CallbackRefusal> {
        let mut parameters = BTreeMap::new();
        for pair in form.split(|byte| *byte == b'&') {
            let mut parts = pair.splitn(2, |byte| *byte == b'=').map(decode);
            let name = String::from_utf8_lossy(&parts.next().unwrap_or_default()).into_owned();
            let is_repeated = parameters.insert(name, parts.next().unwrap_or_default()).is_some();
            if is_repeated || parameters.len() > PARAMETERS_MAX {
                return Err(CallbackRefusal::Signature);
            }
        }
        let signature = parameters.remove("sign").ok_or(CallbackRefusal::Missing("sign"))?;
        // Unlike in requests, the type is not signed. It is never used to choose an algorithm.
        parameters.remove("sign_type");
        let verifies = |keeps_empty: bool| {
            let signed = parameters.iter().filter(|(_, value)| keeps_empty || !value.is_empty());
            let pairs: Vec<Vec<u8>> = signed.map(|(name, value)| [name.as_bytes(), b"=", value].concat()).collect();
            self.alipay_key.verifies(&pairs.join(&b'&'), &String::from_utf8_lossy(&signature))
        };
        // Alipay's libraries disagree on whether empty values are signed. They mean nothing here.
        if !verifies(true) && !verifies(false) {
            return Err(CallbackRefusal::Signature);
        }
        Ok(AlipayFields(
            parameters.into_iter().map(|(name, value)| (name, String::from_utf8_lossy(&value).into())).collect(),
        ))
    }
}

fn decode(part: &[u8]) -> Vec<u8> {
    let with_spaces: Vec<u8> = part.iter().map(|&byte| if byte == b'+' { b' ' } else { byte }).collect();
    percent_decode(&with_spaces).collect()
}
