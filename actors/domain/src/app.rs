//! A server of the merchant's choice, which the shop calls for payments, rates or labels.
//!
//! An app is never removed, because refunds and parcels of past orders need it.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::{
    document::{CodedRefusal, DocumentBody, DocumentKind, ListLimit, TERMS_LEVEL},
    time::Timestamp,
};

const APPS_MAX: usize = 100;

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "SCREAMING_SNAKE_CASE")]
pub enum AppCapability {
    Payments,
    ShippingRates,
    Tax,
    Labels,
    Statements,
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "UPPERCASE")]
#[schemars(inline)]
pub enum AppStatus {
    #[default]
    Active,
    Disabled,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct App {
    pub name: String,
    /// The HTTPS address to which the shop posts all calls. All staff can read it.
    pub url: String,
    /// The groups of calls that it answers.
    pub capabilities: Vec<AppCapability>,
    /// With `LABELS`: the codes of the carriers whose parcels go to this app, such as `usps`.
    pub carriers: Vec<String>,
    /// A disabled app gets no new work. Its payments are still completed and refunded.
    pub status: AppStatus,
    #[schemars(skip)]
    pub sealed_secret: String,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(skip)]
    pub sealed_previous_secret: Option<String>,
    /// Until then, calls are also signed with the previous secret.
    pub previous_secret_expires_at: Option<Timestamp>,
}

#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct AppRotation {
    pub sealed_secret: String,
    pub previous_expires_at: Timestamp,
}

impl App {
    /// Whether it takes new work of this kind.
    pub fn offers(&self, capability: AppCapability) -> bool {
        self.status == AppStatus::Active && self.capabilities.contains(&capability)
    }
}

impl DocumentBody for App {
    const KIND: DocumentKind = DocumentKind {
        event_verbs: &["created", "changed"],
        ..DocumentKind::settings(175, "app", "app_", "shop.app", TERMS_LEVEL)
    };
    const SECRETS: &'static [&'static str] = &["sealed_secret", "sealed_previous_secret"];
    const ENCRYPTED: &'static [&'static str] = &["/sealed_secret", "/sealed_previous_secret"];
    const LIMIT: Option<ListLimit> = Some(ListLimit::of_all("the number of apps", APPS_MAX));
    type Action = AppRotation;

    fn perform(mut self, rotation: AppRotation) -> Result<(Self, &'static str), CodedRefusal> {
        self.sealed_previous_secret = Some(std::mem::replace(&mut self.sealed_secret, rotation.sealed_secret));
        self.previous_secret_expires_at = Some(rotation.previous_expires_at);
        Ok((self, "changed"))
    }
}
