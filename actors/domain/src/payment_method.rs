//! The ways in which money reaches the shop.

use std::{borrow::Cow, sync::OnceLock};

use schemars::{JsonSchema, Schema, SchemaGenerator, json_schema};
use serde::{Deserialize, Deserializer, Serialize, Serializer, de::Error};

use crate::document::{PAYMENTS_LEVEL, SELLING_LEVEL, TERMS_LEVEL};

/// The names of [`PaymentMethod::ALL`], then that of gift cards and the forms of all others for messages.
const NAMES: &[&str] = &[
    "balance",
    "cash_on_delivery",
    "bank_transfer",
    "mock",
    "wechat",
    "alipay",
    "stripe",
    "paypal",
    "unionpay",
    "gift_card",
    "app_N",
    "manual_N",
];
/// The [`PaymentMethod::number`] of `app_1`.
const FIRST_OWN: u8 = 16;

/// JSON has its name, and rows have its [`Self::number`].
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum PaymentMethod {
    /// The buyer's wallet.
    Balance,
    CashOnDelivery,
    BankTransfer,
    /// Collects no money. For demonstrations and tests.
    Mock,
    Wechat,
    Alipay,
    Stripe,
    Paypal,
    Unionpay,
    /// Pays only with the code of a card, so no shop offers it among its methods.
    GiftCard,
    /// A method of the shop's own whose money an app collects, from 1 to [`Self::OWN_MAX`].
    App(u8),
    /// A method of the shop's own that works like a bank transfer, from 1 to [`Self::OWN_MAX`].
    Manual(u8),
}

impl PaymentMethod {
    /// The built-in methods that a shop can offer.
    pub const ALL: [Self; 9] = [
        Self::Balance,
        Self::CashOnDelivery,
        Self::BankTransfer,
        Self::Mock,
        Self::Wechat,
        Self::Alipay,
        Self::Stripe,
        Self::Paypal,
        Self::Unionpay,
    ];
    /// Maximum number of own methods with an app, and of those without. Stored numbers depend on it.
    pub const OWN_MAX: u8 = 32;
    /// The length of a table that is indexed by [`Self::number`].
    pub const NUMBERS: usize = (FIRST_OWN + 2 * Self::OWN_MAX) as usize;

    /// Returns the built-in methods, and all that a shop can define.
    pub fn every() -> impl Iterator<Item = Self> {
        Self::ALL.into_iter().chain([Self::GiftCard]).chain(Self::apps()).chain((1..=Self::OWN_MAX).map(Self::Manual))
    }

    pub fn apps() -> impl Iterator<Item = Self> {
        (1..=Self::OWN_MAX).map(Self::App)
    }

    /// Stored in rows and in their keys: never change a number.
    pub fn number(self) -> usize {
        usize::from(match self {
            Self::Balance => 0,
            Self::CashOnDelivery => 1,
            Self::BankTransfer => 2,
            Self::Mock => 3,
            Self::Wechat => 4,
            Self::Alipay => 5,
            Self::Stripe => 6,
            Self::Paypal => 7,
            Self::Unionpay => 8,
            Self::GiftCard => 9,
            Self::App(own) => FIRST_OWN + own - 1,
            Self::Manual(own) => FIRST_OWN + Self::OWN_MAX + own - 1,
        })
    }

    /// Returns the name that the API uses.
    pub fn as_str(self) -> &'static str {
        static OWN_NAMES: OnceLock<Vec<String>> = OnceLock::new();
        let Some(at) = self.number().checked_sub(FIRST_OWN.into()) else { return NAMES[self.number()] };

        let numbered = |prefix: &'static str| (1..=Self::OWN_MAX).map(move |own| format!("{prefix}_{own}"));
        &OWN_NAMES.get_or_init(|| numbered("app").chain(numbered("manual")).collect())[at]
    }

    pub fn named(name: &str) -> Option<Self> {
        Self::every().find(|method| method.as_str() == name)
    }

    /// Returns the names for a message about a wrong one.
    pub fn choices() -> String {
        NAMES.join(", ")
    }

    /// Whether the shop defines it, as a [`crate::payments::OwnPaymentMethod`].
    pub fn is_own(self) -> bool {
        matches!(self, Self::App(_) | Self::Manual(_))
    }

    pub fn is_app(self) -> bool {
        matches!(self, Self::App(_))
    }

    /// Whether the money moves outside the system, so that staff confirm payments and refunds.
    pub fn is_manual(self) -> bool {
        self == Self::CashOnDelivery || self.is_like_transfer()
    }

    /// Whether the order waits until staff confirm that the money has arrived.
    pub fn is_like_transfer(self) -> bool {
        matches!(self, Self::BankTransfer | Self::Manual(_))
    }

    /// Whether a provider collects the money, with which the shop must have an account.
    pub fn needs_account(self) -> bool {
        matches!(self, Self::Wechat | Self::Alipay | Self::Stripe | Self::Paypal | Self::Unionpay)
    }

    /// Whether the provider takes only CNY, and its queries do not show every refund.
    pub fn is_chinese(self) -> bool {
        matches!(self, Self::Wechat | Self::Alipay | Self::Unionpay)
    }

    /// Returns the lane of the calls to the provider. Stored in rows: never change a number.
    pub fn lane(self) -> Option<u16> {
        match self {
            Self::Balance | Self::CashOnDelivery | Self::GiftCard | Self::BankTransfer | Self::Manual(_) => None,
            Self::Mock => Some(16),
            Self::Wechat => Some(17),
            Self::Alipay => Some(18),
            Self::Stripe => Some(19),
            Self::Paypal => Some(40),
            Self::Unionpay => Some(42),
            Self::App(own) => Some(100 + u16::from(own)),
        }
    }

    /// Returns the built-in methods that have a lane.
    pub fn providers() -> impl Iterator<Item = Self> {
        Self::ALL.into_iter().filter(|method| method.lane().is_some())
    }

    pub fn providers_and_apps() -> impl Iterator<Item = Self> {
        Self::providers().chain(Self::apps())
    }

    pub fn provider_named(name: &str) -> Option<Self> {
        Self::providers_and_apps().find(|method| method.as_str() == name)
    }

    /// Returns the feature level from which commands can name the method.
    pub fn required_level(self) -> u32 {
        match self {
            Self::Balance | Self::CashOnDelivery | Self::BankTransfer | Self::Mock => SELLING_LEVEL,
            Self::Wechat | Self::Alipay | Self::Stripe => PAYMENTS_LEVEL,
            Self::Paypal | Self::Unionpay | Self::GiftCard | Self::App(_) | Self::Manual(_) => TERMS_LEVEL,
        }
    }
}

impl Serialize for PaymentMethod {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.serialize_unit_variant("PaymentMethod", self.number() as u32, self.as_str())
    }
}

impl<'de> Deserialize<'de> for PaymentMethod {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        if deserializer.is_human_readable() {
            let name = String::deserialize(deserializer)?;
            return Self::named(&name).ok_or_else(|| D::Error::unknown_variant(&name, NAMES));
        }

        let number = u32::deserialize(deserializer)? as usize;
        let found = Self::ALL.get(number).copied().or_else(|| Self::every().find(|method| method.number() == number));
        found.ok_or_else(|| D::Error::custom("unknown payment method"))
    }
}

impl JsonSchema for PaymentMethod {
    fn schema_name() -> Cow<'static, str> {
        "PaymentMethod".into()
    }

    fn json_schema(_: &mut SchemaGenerator) -> Schema {
        let names = Vec::from_iter(Self::every().map(Self::as_str));
        json_schema!({"type": "string", "enum": names})
    }
}

#[cfg(test)]
mod tests {
    use super::{PaymentMethod::*, *};

    #[test]
    fn every_method_keeps_its_name_and_its_number() {
        assert_eq!(PaymentMethod::ALL.map(PaymentMethod::number), [0, 1, 2, 3, 4, 5, 6, 7, 8]);
        assert_eq!(
            [App(1), App(32), Manual(1), Manual(32)].map(|own| (own.as_str(), own.number())),
            [("app_1", 16), ("app_32", 47), ("manual_1", 48), ("manual_32", 79)]
        );
        assert!(PaymentMethod::every().all(|method| PaymentMethod::named(method.as_str()) == Some(method)));
        assert_eq!(["app_0", "app_33", "app_01"].map(PaymentMethod::named), [None; 3]);
    }
}
