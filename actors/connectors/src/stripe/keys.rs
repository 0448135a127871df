//! The keys of an account at Stripe, and the signature of its events.

use agora_domain::ErrorText;
use http::HeaderMap;
use ring::hmac;

use crate::{
    callback::{CallbackRefusal, check_fresh, required_header},
    formats::parse_hex,
    keys::{KeyField, KeyReader},
};

/// Maximum number of signatures tried per event. Stripe sends one for each active secret.
const SIGNATURES_MAX: usize = 8;

pub struct StripeKeys {
    pub publishable_key: String,
    pub secret_key: String,
    pub is_live: bool,
    webhook_secrets: Vec<hmac::Key>,
}

impl StripeKeys {
    pub const FIELDS: &[KeyField] = &[
        KeyField::public("publishable_key"),
        KeyField::secret("secret_key"),
        KeyField::secret("webhook_secret"),
        KeyField::secret("previous_webhook_secret").optional(),
    ];

    pub fn read(reader: &mut KeyReader) -> Option<Self> {
        let publishable_key = reader.prefixed("publishable_key", &["pk_live_", "pk_test_"]);
        let secret_key = reader.prefixed("secret_key", &["sk_live_", "sk_test_", "rk_live_", "rk_test_"]);
        let secrets = ["webhook_secret", "previous_webhook_secret"].map(|field| reader.prefixed(field, &["whsec_"]));
        let webhook_secrets =
            secrets.iter().flatten().map(|secret| hmac::Key::new(hmac::HMAC_SHA256, secret.as_bytes())).collect();
        let (publishable_key, secret_key) = (publishable_key?, secret_key?);
        let [public_mode, mode] = [&publishable_key, &secret_key].map(|key| key.split('_').nth(1).unwrap_or_default());
        if public_mode != mode {
            reader.fault(
                "publishable_key",
                ErrorText::new("is a {public_mode} key, but secret_key is a {mode} key")
                    .with("public_mode", public_mode)
                    .with("mode", mode),
            );
        }
        Some(Self { is_live: mode == "live", publishable_key, secret_key, webhook_secrets })
    }

    pub fn verify(&self, headers: &HeaderMap, body: &[u8], now_ms: i64) -> Result<(), CallbackRefusal> {
        let header = required_header(headers, "stripe-signature")?;
        let values = |prefix: &'static str| header.split(',').filter_map(move |part| part.trim().strip_prefix(prefix));
        let time = values("t=").next().ok_or(CallbackRefusal::Signature)?;
        check_fresh(time, now_ms)?;
        let message = [time.as_bytes(), b".", body].concat();
        let matches = |tag: Vec<u8>| self.webhook_secrets.iter().any(|key| hmac::verify(key, &message, &tag).is_ok());
        let mut tags = values("v1=").take(SIGNATURES_MAX).filter_map(parse_hex);
        if tags.any(matches) { Ok(()) } else { Err(CallbackRefusal::Signature) }
    }
}
