//! The keys of a merchant at WeChat Pay, with which it signs, verifies and decrypts.

use agora_domain::ErrorText;
use base64::{Engine, prelude::BASE64_STANDARD};
use http::HeaderMap;
use ring::aead::{AES_256_GCM, Aad, LessSafeKey, Nonce, UnboundKey};

use super::messages::WechatCiphertext;
use crate::{
    callback::{CallbackRefusal, check_fresh, required_header},
    formats::china_time,
    keys::{KeyFault, KeyField, KeyReader},
    rsa::{RsaCertificate, RsaSigner, RsaVerifier},
};

pub const SIGNATURE_HEADER: &str = "wechatpay-signature";
pub const SERIAL_HEADER: &str = "wechatpay-serial";

pub struct WechatKeys {
    pub app_id: String,
    pub merchant_id: String,
    pub certificate: RsaCertificate,
    /// WeChat Pay's public key with its id. While a merchant changes from platform certificates to
    /// this key, messages are signed with either.
    pub public_key: Option<(String, RsaVerifier)>,
    platform_certificates: Vec<RsaCertificate>,
    private_key: RsaSigner,
    api_key: LessSafeKey,
}

impl WechatKeys {
    pub const FIELDS: &[KeyField] = &[
        KeyField::public("app_id"),
        KeyField::public("merchant_id"),
        KeyField::public("merchant_certificate"),
        KeyField::secret("merchant_private_key"),
        KeyField::secret("api_v3_key"),
        KeyField::public("public_key_id").optional(),
        KeyField::public("public_key").optional(),
        KeyField::public("platform_certificates").optional(),
    ];

    pub fn read(reader: &mut KeyReader) -> Option<Self> {
        let app_id = reader.prefixed("app_id", &["wx", "ww"]);
        let merchant_id = reader.digits("merchant_id");
        let certificate = reader.parse("merchant_certificate", "expected the content of apiclient_cert.pem", |text| {
            RsaCertificate::parse_all(text)?.into_iter().next()
        });
        let private_key = reader.parse("merchant_private_key", RsaSigner::EXPECTED, RsaSigner::parse);
        let api_key =
            reader.parse("api_v3_key", ErrorText::new("expected {count} characters").with("count", 32), |text| {
                UnboundKey::new(&AES_256_GCM, text.as_bytes()).ok()
            });
        let public_key_id = reader.prefixed("public_key_id", &["PUB_KEY_ID_"]);
        let public_key = reader.parse("public_key", RsaVerifier::EXPECTED, RsaVerifier::parse);
        let platform_certificates = reader
            .parse("platform_certificates", "expected certificates in PEM", RsaCertificate::parse_all)
            .unwrap_or_default();
        match ["public_key_id", "public_key"].map(|field| reader.text(field)) {
            [Some(_), None] => reader.fault("public_key", "is required with public_key_id"),
            [None, Some(_)] => reader.fault("public_key_id", "is required with public_key"),
            _ => {}
        }
        let (certificate, private_key) = (certificate?, private_key?);
        if !private_key.belongs_to(&certificate.key) {
            let message = ErrorText::new("does not belong to merchant_certificate: {advice}")
                .with("advice", "use apiclient_key.pem from the same download");
            reader.fault("merchant_private_key", message);
        } else if public_key.as_ref().is_some_and(|key| private_key.belongs_to(key)) {
            reader.fault("public_key", "is the merchant's own key: use WeChat Pay's pub_key.pem");
        } else if platform_certificates.iter().any(|platform| private_key.belongs_to(&platform.key)) {
            reader.fault("platform_certificates", "contains the merchant's own certificate: use those of WeChat Pay");
        }
        Some(Self {
            app_id: app_id?,
            merchant_id: merchant_id?,
            certificate,
            public_key: public_key_id.zip(public_key),
            platform_certificates,
            private_key,
            api_key: LessSafeKey::new(api_key?),
        })
    }

    pub fn expired(&self, now_ms: i64) -> Vec<KeyFault> {
        let platform_ms = self.platform_certificates.iter().map(|certificate| certificate.expires_ms).max();
        let fault = |(field, expires_ms, advice): (&str, Option<i64>, &str)| {
            let day = china_time(expires_ms.filter(|at_ms| *at_ms < now_ms)?).date();
            Some(KeyFault {
                field: field.to_owned(),
                message: ErrorText::new("expired on {date}: {advice}").with("date", day).with("advice", advice),
            })
        };
        let merchant = ("merchant_certificate", Some(self.certificate.expires_ms), "get a new one from WeChat Pay");
        let platform = ("platform_certificates", platform_ms, "remove it, and the shop downloads the current one");
        [merchant, platform].into_iter().filter_map(fault).collect()
    }

    pub fn sign(&self, lines: &[&str]) -> String {
        self.private_key.sign(&(lines.join("\n") + "\n"))
    }

    /// Verifies the signature of a callback or response.
    pub fn verify(
        &self,
        headers: &HeaderMap,
        body: &[u8],
        downloaded: &[RsaCertificate],
        now_ms: i64,
    ) -> Result<(), CallbackRefusal> {
        let signature = required_header(headers, SIGNATURE_HEADER)?;
        let time = required_header(headers, "wechatpay-timestamp")?;
        let nonce = required_header(headers, "wechatpay-nonce")?;
        if signature.starts_with("WECHATPAY/SIGNTEST/") {
            return Err(CallbackRefusal::Probe);
        }
        check_fresh(time, now_ms)?;
        let key = self
            .platform_key(required_header(headers, SERIAL_HEADER)?, downloaded, now_ms)
            .ok_or(CallbackRefusal::UnknownKey)?;
        let message = [time.as_bytes(), b"\n", nonce.as_bytes(), b"\n", body, b"\n"].concat();
        if key.verifies(&message, signature) { Ok(()) } else { Err(CallbackRefusal::Signature) }
    }

    fn platform_key<'a>(
        &'a self,
        serial: &str,
        downloaded: &'a [RsaCertificate],
        now_ms: i64,
    ) -> Option<&'a RsaVerifier> {
        if let Some((_, key)) = self.public_key.as_ref().filter(|(id, _)| id == serial) {
            return Some(key);
        }
        let number = serial.trim_start_matches('0');
        let mut valid =
            self.platform_certificates.iter().chain(downloaded).filter(|certificate| now_ms <= certificate.expires_ms);
        Some(&valid.find(|certificate| certificate.serial.trim_start_matches('0').eq_ignore_ascii_case(number))?.key)
    }

    /// Returns the key for personal data, with the id that the request must name.
    pub fn encryption_key<'a>(
        &'a self,
        downloaded: &'a [RsaCertificate],
        now_ms: i64,
    ) -> Option<(&'a str, &'a RsaVerifier)> {
        if let Some((id, key)) = &self.public_key {
            return Some((id.as_str(), key));
        }
        let newest = self.platform_certificates.iter().chain(downloaded).max_by_key(|one| one.expires_ms);
        newest.filter(|one| now_ms <= one.expires_ms).map(|one| (one.serial.as_str(), &one.key))
    }

    pub fn decrypt(&self, encrypted: &WechatCiphertext) -> Option<Vec<u8>> {
        let nonce = Nonce::try_assume_unique_for_key(encrypted.nonce.as_bytes()).ok()?;
        let associated = Aad::from(encrypted.associated_data.as_deref().unwrap_or_default());
        let mut bytes = BASE64_STANDARD.decode(&encrypted.ciphertext).ok()?;
        Some(self.api_key.open_in_place(nonce, associated, &mut bytes).ok()?.to_vec())
    }
}
