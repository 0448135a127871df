//! The signatures of Standard Webhooks (<https://www.standardwebhooks.com>).

use base64::{Engine, engine::general_purpose::STANDARD};
use http::HeaderMap;
use ring::hmac::{self, Context, HMAC_SHA256, Key};

use crate::callback::{CallbackRefusal, check_fresh, required_header};

const PREFIX: &str = "whsec_";
/// Maximum number of signatures of a received message that are tried.
const SIGNATURES_MAX: usize = 4;

/// The key that a sender and a receiver share.
#[derive(Clone, Debug)]
pub struct WebhookSecret(Key);

impl WebhookSecret {
    /// Returns the form in which receivers get a key: `whsec_` and its base64.
    pub fn text_of(key: &[u8]) -> String {
        format!("{PREFIX}{}", STANDARD.encode(key))
    }

    /// Returns `None` unless the text is `whsec_` and the base64 of 24 to 64 bytes.
    pub fn parse(text: &str) -> Option<Self> {
        let key = STANDARD.decode(text.strip_prefix(PREFIX)?).ok()?;
        (24..=64).contains(&key.len()).then(|| Self(Key::new(HMAC_SHA256, &key)))
    }

    pub fn sign(&self, id: &str, timestamp_s: i64, body: &[u8]) -> String {
        let mut signed = Context::with_key(&self.0);
        signed.update(format!("{id}.{timestamp_s}.").as_bytes());
        signed.update(body);
        format!("v1,{}", STANDARD.encode(signed.sign()))
    }

    /// Checks that a message is recent, and signed with one of the secrets.
    pub fn verify(secrets: &[Self], headers: &HeaderMap, body: &[u8], now_ms: i64) -> Result<(), CallbackRefusal> {
        let id = required_header(headers, "webhook-id")?;
        let time = required_header(headers, "webhook-timestamp")?;
        let signatures = required_header(headers, "webhook-signature")?.split(' ').take(SIGNATURES_MAX);
        check_fresh(time, now_ms)?;

        let message = [id.as_bytes(), time.as_bytes(), body].join(&b'.');
        let mut tags = signatures.filter_map(|signature| STANDARD.decode(signature.strip_prefix("v1,")?).ok());
        let is_signed = tags.any(|tag| secrets.iter().any(|secret| hmac::verify(&secret.0, &message, &tag).is_ok()));
        if is_signed { Ok(()) } else { Err(CallbackRefusal::Signature) }
    }

    /// Returns the headers of a message, with one signature for each secret.
    pub fn headers(secrets: &[Self], id: &str, timestamp_s: i64, body: &[u8]) -> [(&'static str, String); 3] {
        let signatures: Vec<_> = secrets.iter().map(|secret| secret.sign(id, timestamp_s, body)).collect();
        [
            ("webhook-id", id.to_owned()),
            ("webhook-timestamp", timestamp_s.to_string()),
            ("webhook-signature", signatures.join(" ")),
        ]
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_signature_is_that_of_the_reference_libraries() {
        let secret = WebhookSecret::parse("whsec_MfKQ9r8GKYqrTwjUPD8ILPZIo2LaLaSw").unwrap();
        let signature = secret.sign("msg_p5jXN8AQM9LWM0D4loKWxJek", 1_614_265_330, br#"{"test": 2432232314}"#);
        assert_eq!(signature, "v1,g0hM9SsE+OTPJTGt/tmIKtSyZlE3uFJELVlNIOLJ1OE=");
    }

    #[test]
    fn a_secret_has_its_prefix_and_enough_bytes() {
        assert!(WebhookSecret::parse(&WebhookSecret::text_of(&[7; 32])).is_some());
        for wrong in ["", "whsec_", "whsec_AAAA", "whsec_!", "MfKQ9r8GKYqrTwjUPD8ILPZIo2LaLaSw"] {
            assert!(WebhookSecret::parse(wrong).is_none(), "{wrong}");
        }
    }
}
