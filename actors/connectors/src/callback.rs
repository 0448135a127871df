//! The results of verifying a provider's callback, and the reply that the provider expects.

use agora_domain::{
    Money,
    agents::PayoutReport,
    order::PaymentMethod,
    payments::{PaymentReport, RefundReport, ReversalReport},
};
use http::HeaderMap;
use serde_json::json;

/// Maximum difference between the time of a signature and this node's clock.
pub const CLOCK_TOLERANCE_MS: i64 = 5 * 60_000;

/// The content of a genuine callback.
#[derive(Clone, Debug, PartialEq)]
pub enum ProviderNotice {
    Payment {
        pay_no: String,
        report: PaymentReport,
        /// See [`agora_domain::payments::Payment::app_id`], with which the caller compares it.
        app_id: Option<String>,
    },
    Refund {
        refund_no: String,
        amount: Money,
        report: RefundReport,
    },
    Transfer {
        payout_no: String,
        amount: Money,
        report: PayoutReport,
    },
    Reversal {
        /// The `pay_no` or the transaction id of the payment.
        payment: String,
        report: ReversalReport,
    },
    /// The payment with this transaction id has refunds, which only a query describes.
    Refunded {
        transaction_id: String,
    },
    /// An app has news of the payment or the refund with this number, which only a query describes.
    ChangedAtApp(String),
    /// The event does not concern the shop. It must be accepted, or the provider repeats it.
    Ignored,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
pub enum CallbackRefusal {
    #[error("{0} is missing")]
    Missing(&'static str),
    #[error("the time of the signature is too far from the shop's clock")]
    Stale,
    #[error("the signature names an unknown key or an expired certificate")]
    UnknownKey,
    /// WeChat Pay regularly sends wrong signatures to test that shops refuse them.
    #[error("the signature is a probe")]
    Probe,
    #[error("the signature does not match")]
    Signature,
    #[error("the content cannot be decrypted with api_v3_key")]
    Undecryptable,
    #[error("the callback is for another merchant, application or mode")]
    OtherMerchant,
    #[error("the content is not in the provider's format")]
    Malformed,
}

impl CallbackRefusal {
    /// Returns the name that metrics use.
    pub fn label(&self) -> &'static str {
        match self {
            Self::Missing(_) => "missing_header",
            Self::Stale => "stale",
            Self::UnknownKey => "unknown_key",
            Self::Probe => "probe",
            Self::Signature => "signature",
            Self::Undecryptable => "undecryptable",
            Self::OtherMerchant => "other_merchant",
            Self::Malformed => "malformed",
        }
    }

    /// Returns whether the sender has failed to prove that it is the provider.
    pub fn is_unauthenticated(&self) -> bool {
        !matches!(self, Self::OtherMerchant | Self::Malformed)
    }
}

impl From<serde_json::Error> for CallbackRefusal {
    fn from(_: serde_json::Error) -> Self {
        Self::Malformed
    }
}

/// Returns content type and body of the reply to a callback, which is accepted or has a refusal.
pub fn callback_reply(method: PaymentMethod, refusal: Option<&str>) -> (&'static str, String) {
    let body = match (method, refusal) {
        (PaymentMethod::Alipay, None) => return ("text/plain", "success".into()),
        (PaymentMethod::Alipay, Some(_)) => return ("text/plain", "fail".into()),
        (PaymentMethod::Wechat, None) => json!({"code": "SUCCESS"}),
        (PaymentMethod::Wechat, Some(message)) => json!({"code": "FAIL", "message": message}),
        (_, None) => json!({"received": true}),
        (_, Some(message)) => json!({"received": false, "message": message}),
    };
    ("application/json", body.to_string())
}

pub fn required_header<'a>(headers: &'a HeaderMap, name: &'static str) -> Result<&'a str, CallbackRefusal> {
    headers.get(name).and_then(|value| value.to_str().ok()).ok_or(CallbackRefusal::Missing(name))
}

/// Checks the time of a signature, in seconds since the Unix epoch.
pub fn check_fresh(signed_s: &str, now_ms: i64) -> Result<(), CallbackRefusal> {
    match signed_s.parse::<u32>() {
        Ok(signed_s) if (i64::from(signed_s) * 1000 - now_ms).abs() <= CLOCK_TOLERANCE_MS => Ok(()),
        _ => Err(CallbackRefusal::Stale),
    }
}
