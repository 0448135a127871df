//! The general settings of the shop.
//!
//! There is always exactly one document of this kind. It contains only what was set; everything
//! else has the default from the configuration of the node that reads it.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use super::language::ShopLanguage;
use crate::{
    document::{AUDIT_LEVEL, DOCUMENTS_LEVEL, DocumentBody, DocumentKind, GUARDS_LEVEL, NoAction, TERMS_LEVEL},
    money::Currency,
    people::{AuditTopic, Permission},
    time::{TimeSpan, Timestamp},
};

/// Minimum time to pay an order.
pub const ORDER_OVERTIME_MIN: TimeSpan = TimeSpan { ms: 1_000 };
/// Maximum time to pay an order: 30 days.
pub const ORDER_OVERTIME_MAX: TimeSpan = TimeSpan { ms: 30 * 24 * 60 * 60 * 1_000 };

/// How amounts are rounded to minor units.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "SCREAMING_SNAKE_CASE")]
#[schemars(inline)]
pub enum Rounding {
    /// To the nearest minor unit; from the middle to the even one.
    HalfEven,
    /// To the nearest minor unit; from the middle away from zero.
    HalfUp,
    /// To the nearest minor unit; from the middle towards zero.
    HalfDown,
}

impl Rounding {
    pub const ALL: [Self; 3] = [Self::HalfEven, Self::HalfUp, Self::HalfDown];

    /// Returns the name that the API and the configuration use.
    pub fn as_str(self) -> &'static str {
        match self {
            Self::HalfEven => "HALF_EVEN",
            Self::HalfUp => "HALF_UP",
            Self::HalfDown => "HALF_DOWN",
        }
    }
}

/// `None` means the default.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(default, deny_unknown_fields)]
#[schemars(description = "")]
pub struct GeneralSettings {
    /// Name of the shop, as customers see it.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub name: Option<String>,
    /// The shop's currency, in ISO 4217.
    #[serde(with = "currency_text", skip_serializing_if = "Option::is_none")]
    #[schemars(with = "Option<Currency>")]
    pub currency: Option<Currency>,
    /// The time zone of the shop's days.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub time_zone: Option<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub rounding: Option<Rounding>,
    /// Time after which an unpaid order expires. A change applies to new orders.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub normal_order_overtime: Option<TimeSpan>,
    /// Language of the storefront for browsers that name none which it offers. Default: that of the
    /// shop's country, or English.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub language: Option<ShopLanguage>,
    /// Other languages that the storefront offers. Default: `en` and `zh-CN`; a setup makes it
    /// `en`.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub further_languages: Option<Vec<ShopLanguage>>,
    /// The origin with which the links in messages begin, such as `https://shop.example`.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub public_url: Option<String>,
    /// When the shop was first set up with `POST /setup`.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub set_up_at: Option<Timestamp>,
    /// The feature level at that time. Releases before 0.10 did not store it.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub set_up_level: Option<u32>,
    /// The feature level up to which the shop has taken or declined the protections.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub defaults_level: Option<u32>,
    /// Whether unusual drops of orders and payments are reported. Default: if the shop is set up,
    /// or uses reports.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub drop_alerts: Option<bool>,
    /// Whether files of reports have the shop's language instead of Chinese, if a request names
    /// none. The first setup turns it on.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub files_in_own_language: Option<bool>,
}

impl GeneralSettings {
    /// Returns the feature level up to which no protection is offered. Release 0.8 did not store it.
    pub fn reviewed_level(&self) -> u32 {
        self.defaults_level.unwrap_or(if self.set_up_at.is_some() { AUDIT_LEVEL } else { 0 })
    }

    /// Returns these settings with the missing ones taken from `defaults`.
    pub fn or(self, defaults: &Self) -> Self {
        Self {
            name: self.name.or_else(|| defaults.name.clone()),
            currency: self.currency.or(defaults.currency),
            time_zone: self.time_zone.or_else(|| defaults.time_zone.clone()),
            rounding: self.rounding.or(defaults.rounding),
            normal_order_overtime: self.normal_order_overtime.or(defaults.normal_order_overtime),
            language: self.language,
            further_languages: self.further_languages,
            public_url: self.public_url,
            set_up_at: self.set_up_at,
            set_up_level: self.set_up_level,
            defaults_level: self.defaults_level,
            drop_alerts: self.drop_alerts,
            files_in_own_language: self.files_in_own_language,
        }
    }
}

impl DocumentBody for GeneralSettings {
    const KIND: DocumentKind = DocumentKind {
        number: 2,
        name: "settings",
        id_prefix: "set_",
        event_prefix: "shop.settings",
        event_verbs: &["changed"],
        read_permission: Permission::SettingsRead,
        audit_topic: AuditTopic::Settings,
        level: DOCUMENTS_LEVEL,
        additions: &[
            ("set_up_at", AUDIT_LEVEL),
            ("set_up_level", GUARDS_LEVEL),
            ("defaults_level", TERMS_LEVEL),
            ("language", AUDIT_LEVEL),
            ("further_languages", AUDIT_LEVEL),
            ("public_url", AUDIT_LEVEL),
            ("drop_alerts", AUDIT_LEVEL),
            ("files_in_own_language", TERMS_LEVEL),
        ],
        personal_data: None,
    };
    type Action = NoAction;

    fn initial() -> Option<Self> {
        Some(Self::default())
    }
}

/// Currencies as text: their own format is that of rows.
mod currency_text {
    use serde::{Deserialize, Deserializer, Serialize, Serializer, de::Error};

    use crate::money::Currency;

    pub fn serialize<S: Serializer>(currency: &Option<Currency>, serializer: S) -> Result<S::Ok, S::Error> {
        currency.as_ref().map(Currency::as_str).serialize(serializer)
    }

    pub fn deserialize<'de, D: Deserializer<'de>>(deserializer: D) -> Result<Option<Currency>, D::Error> {
        let text: Option<String> = Option::deserialize(deserializer)?;
        text.map(|text| text.parse().map_err(D::Error::custom)).transpose()
    }
}
