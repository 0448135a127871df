//! A merchant's keys at UnionPay, and the signatures of both sides.
//!
//! Each message of UnionPay carries its certificate. The same authority certifies merchants, so the
//! name in it is checked too.

use agora_domain::ErrorText;
use num_bigint::BigUint;
use ring::digest::{SHA256, digest};

use super::messages::UnionpayFields;
use crate::{
    callback::CallbackRefusal,
    formats::{china_time, encode_form, upper_hex},
    keys::{KeyFault, KeyField, KeyReader},
    rsa::{RsaCertificate, RsaSigner},
};

/// The third of the parts between the `@` in the common name of UnionPay's certificates.
const COMPANY: &str = "中国银联股份有限公司";
const EXPECTED_AUTHORITY: &str = "expected UnionPay's intermediate certificate, in PEM";

pub struct UnionpayKeys {
    pub merchant_id: String,
    pub expires_ms: i64,
    /// The serial number of the merchant's certificate, in decimal digits.
    certificate_id: String,
    signer: RsaSigner,
    authorities: Vec<RsaCertificate>,
}

impl UnionpayKeys {
    pub const FIELDS: &[KeyField] = &[
        KeyField::public("merchant_id"),
        KeyField::public("merchant_certificate"),
        KeyField::secret("merchant_private_key"),
        KeyField::public("ca_certificates"),
    ];

    pub fn read(reader: &mut KeyReader<'_>) -> Option<Self> {
        let merchant_id = reader.word("merchant_id");
        let chain = reader.parse(
            "merchant_certificate",
            "expected the certificate of the .pfx file, in PEM",
            RsaCertificate::parse_all,
        );
        let signer = reader.parse("merchant_private_key", RsaSigner::EXPECTED, RsaSigner::parse);
        let authorities = reader.parse("ca_certificates", EXPECTED_AUTHORITY, RsaCertificate::parse_all);

        let signer = signer?;
        let Some(own) = chain?.into_iter().find(|certificate| signer.belongs_to(&certificate.key)) else {
            reader.fault(
                "merchant_private_key",
                ErrorText::new("does not belong to merchant_certificate: {advice}")
                    .with("advice", "take both from the same .pfx file"),
            );
            return None;
        };

        let authorities = authorities?;
        if authorities.iter().all(|certificate| signer.belongs_to(&certificate.key)) {
            reader.fault("ca_certificates", EXPECTED_AUTHORITY);
            return None;
        }

        Some(Self {
            merchant_id: merchant_id?,
            expires_ms: own.expires_ms,
            certificate_id: BigUint::parse_bytes(own.serial.as_bytes(), 16).unwrap_or_default().to_string(),
            signer,
            authorities,
        })
    }

    pub fn expired(&self, now_ms: i64) -> Vec<KeyFault> {
        let day = china_time(self.expires_ms).date();
        let fault = || KeyFault {
            field: "merchant_certificate".into(),
            message: ErrorText::new("expired on {date}: {advice}").with("date", day).with("advice", "renew it at CFCA"),
        };
        Vec::from_iter((self.expires_ms <= now_ms).then(fault))
    }

    /// Returns a request with the common fields and the signature, as a form. Empty fields are omitted.
    pub fn signed_form(&self, own: &[(&str, &str)]) -> String {
        let mut fields = vec![
            ("version", "5.1.0"),
            ("encoding", "UTF-8"),
            ("signMethod", "01"),
            ("accessType", "0"),
            ("merId", self.merchant_id.as_str()),
            ("certId", self.certificate_id.as_str()),
        ];
        fields.extend(own.iter().copied().filter(|(_, value)| !value.is_empty()));
        fields.sort_unstable();

        let signature = self.signer.sign(&hash(&joined(&fields)));
        fields.push(("signature", &signature));
        encode_form(&fields)
    }

    pub fn verify(&self, message: &UnionpayFields, now_ms: i64) -> Result<(), CallbackRefusal> {
        let signature = message.0.get("signature").ok_or(CallbackRefusal::Missing("signature"))?;
        let certificate =
            RsaCertificate::parse_all(message.text("signPubKeyCert")).and_then(|all| all.into_iter().next());
        let certificate = certificate.filter(|one| self.trusts(one, now_ms)).ok_or(CallbackRefusal::UnknownKey)?;

        let fields = message.0.iter().map(|(name, value)| (name.as_str(), value.as_str()));
        let signed = joined(&Vec::from_iter(fields.filter(|(name, _)| *name != "signature")));
        // Values are not escaped, so another merchant could have our number signed inside a free text.
        let is_ambiguous = signed.matches("&merId=").count() > 1;
        if is_ambiguous || !certificate.key.verifies(hash(&signed).as_bytes(), signature) {
            return Err(CallbackRefusal::Signature);
        }
        Ok(())
    }

    fn trusts(&self, certificate: &RsaCertificate, now_ms: i64) -> bool {
        let is_unionpay = certificate.common_name.as_ref().is_some_and(|name| name.split('@').nth(2) == Some(COMPANY));
        is_unionpay
            && now_ms < certificate.expires_ms
            && self.authorities.iter().any(|issuer| certificate.is_issued_by(issuer))
    }
}

fn joined(fields: &[(&str, &str)]) -> String {
    Vec::from_iter(fields.iter().map(|(name, value)| format!("{name}={value}"))).join("&")
}

/// UnionPay signs this text, so a message is hashed twice.
fn hash(text: &str) -> String {
    upper_hex(digest(&SHA256, text.as_bytes()).as_ref()).to_ascii_lowercase()
}
