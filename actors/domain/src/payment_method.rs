//! The ways in which money reaches the shop.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::document::{PAYMENTS_LEVEL, SELLING_LEVEL};

/// Stored in rows: append only.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "snake_case")]
#[schemars(description = "")]
#[schemars(extend("enum" = Self::ALL.map(Self::as_str)))]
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
}

impl PaymentMethod {
    pub const ALL: [Self; 7] =
        [Self::Balance, Self::CashOnDelivery, Self::BankTransfer, Self::Mock, Self::Wechat, Self::Alipay, Self::Stripe];

    /// Returns the name that the API uses.
    pub fn as_str(self) -> &'static str {
        match self {
            Self::Balance => "balance",
            Self::CashOnDelivery => "cash_on_delivery",
            Self::BankTransfer => "bank_transfer",
            Self::Mock => "mock",
            Self::Wechat => "wechat",
            Self::Alipay => "alipay",
            Self::Stripe => "stripe",
        }
    }

    /// Whether the money moves outside the system, so that staff confirm payments and refunds.
    pub fn is_manual(self) -> bool {
        matches!(self, Self::CashOnDelivery | Self::BankTransfer)
    }

    /// Whether a provider collects the money, with which the shop must have an account.
    pub fn needs_account(self) -> bool {
        matches!(self, Self::Wechat | Self::Alipay | Self::Stripe)
    }

    /// Returns the lane of the calls to the provider. Stored in rows: never change a number.
    pub fn lane(self) -> Option<u16> {
        match self {
            Self::Balance | Self::CashOnDelivery | Self::BankTransfer => None,
            Self::Mock => Some(16),
            Self::Wechat => Some(17),
            Self::Alipay => Some(18),
            Self::Stripe => Some(19),
        }
    }

    /// Returns the methods that have a lane.
    pub fn providers() -> impl Iterator<Item = Self> {
        Self::ALL.into_iter().filter(|method| method.lane().is_some())
    }

    pub fn provider_named(name: &str) -> Option<Self> {
        Self::providers().find(|method| method.as_str() == name)
    }

    /// Returns the feature level from which commands can name the method.
    pub fn required_level(self) -> u32 {
        if self.needs_account() { PAYMENTS_LEVEL } else { SELLING_LEVEL }
    }
}
