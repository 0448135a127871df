//! How long the shop keeps personal data of guests, and in invoices, carts and orders that can be disputed.

use agora_domain::document::{AUDIT_LEVEL, DocumentBody, DocumentKind, NoAction, TERMS_LEVEL};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

/// There is always exactly one such document.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct PrivacySettings {
    /// Calendar years after that of its issue for which an invoice names an erased buyer. With 0, it
    /// loses the buyer at once.
    pub invoice_years: u32,
    /// Days after a change of a cart at which that version loses its e-mail address.
    pub cart_days: u32,
    /// Days after its shipment for which a customer's own erasure leaves an order that was paid by card.
    pub dispute_days: u32,
    /// Days after the last change of a guest or of its orders at which it is erased; `None` for never.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub guest_days: Option<u32>,
}

impl Default for PrivacySettings {
    fn default() -> Self {
        Self { invoice_years: 10, cart_days: 30, dispute_days: 120, guest_days: None }
    }
}

impl PrivacySettings {
    /// Returns the earliest year whose invoices keep their buyer during `this_year`.
    pub fn first_kept_year(&self, this_year: u32) -> u32 {
        if self.invoice_years == 0 { u32::MAX } else { this_year.saturating_sub(self.invoice_years) }
    }
}

impl DocumentBody for PrivacySettings {
    const KIND: DocumentKind = DocumentKind {
        additions: &[("guest_days", TERMS_LEVEL)],
        ..DocumentKind::settings(111, "privacy_settings", "pvs_", "shop.privacy_settings", AUDIT_LEVEL)
    };
    type Action = NoAction;

    fn initial() -> Option<Self> {
        Some(Self::default())
    }
}
