//! Requests for payments, and the reports of providers about them.
//!
//! These types are sent between nodes and are part of idempotency fingerprints: append only.

use std::{collections::BTreeMap, fmt};

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::{
    document::{AUDIT_LEVEL, PAYMENTS_LEVEL, TERMS_LEVEL},
    id::{OrderId, Uid},
    money::Money,
    order::{Instalment, PaymentMethod},
};

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub enum PaymentCommand {
    Start(Box<NewPayment>),
    /// Records the result of a call or a verified callback.
    Report {
        payment: Uid,
        report: PaymentReport,
    },
    /// Makes the next call to the provider due now, also if it is a dead letter.
    CallNow {
        payment: Uid,
    },
    /// Abandons an open attempt.
    Close {
        payment: Uid,
    },
    /// Used from feature level 8, and only if the choices are not the default.
    StartWith(Box<NewPayment>, AttemptChoices),
}

impl PaymentCommand {
    pub(crate) fn required_level(&self) -> u32 {
        match self {
            Self::Start(new) | Self::StartWith(new, _)
                if (new.provider, new.scene) == (PaymentMethod::Alipay, PaymentScene::Jsapi) =>
            {
                TERMS_LEVEL
            }
            Self::Start(new) => new.provider.required_level().max(PAYMENTS_LEVEL),
            Self::CallNow { .. } | Self::Close { .. } => PAYMENTS_LEVEL,
            Self::Report { report, .. } => report.required_level(),
            Self::StartWith(new, _) => new.provider.required_level().max(AUDIT_LEVEL),
        }
    }
}

#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct AttemptChoices {
    pub huabei_months: Option<u8>,
    /// Whether a new attempt begins although an equal one is open. A code of WeChat Pay is spoilt
    /// once another account has scanned it.
    pub renew: bool,
    /// The app in which the buyer pays with WeChat Pay or Alipay.
    pub app_id: Option<String>,
}

/// A request to collect the amount that is due for an order.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct NewPayment {
    pub order: OrderId,
    pub provider: PaymentMethod,
    pub scene: PaymentScene,
    pub payer: Payer,
    pub return_url: Option<String>,
    /// The order's total as the client has seen it.
    pub expected_total: Option<Money>,
    pub instalment: Option<Instalment>,
}

/// The place where the buyer pays. It decides the type of the [`PayerAction`].
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "SCREAMING_SNAKE_CASE")]
#[schemars(description = "")]
pub enum PaymentScene {
    /// A page or mini program inside WeChat, or a mini program in Alipay.
    Jsapi,
    /// A QR code that the buyer scans.
    Native,
    /// The provider's page for mobile browsers, which Alipay calls WAP.
    H5,
    /// The provider's SDK in the shop's app.
    App,
    /// The provider's page for desktop browsers.
    Page,
    /// The provider's card form in the shop's page.
    Card,
    /// The buyer's wallet.
    Balance,
    /// Cash or a bank transfer, which staff confirm.
    Offline,
}

impl PaymentScene {
    /// Returns the scenes that a provider supports, the default first.
    pub fn of(provider: PaymentMethod) -> &'static [Self] {
        match provider {
            PaymentMethod::Wechat => &[Self::Native, Self::Jsapi, Self::H5, Self::App],
            PaymentMethod::Alipay => &[Self::Page, Self::H5, Self::App, Self::Native, Self::Jsapi],
            PaymentMethod::Stripe => &[Self::Card, Self::Page],
            PaymentMethod::Paypal => &[Self::Page],
            PaymentMethod::Unionpay => &[Self::Page, Self::H5, Self::App],
            PaymentMethod::App(_) => &[Self::Page, Self::H5, Self::Native],
            PaymentMethod::Mock => &[Self::Native, Self::Jsapi, Self::H5, Self::App, Self::Page, Self::Card],
            PaymentMethod::Balance | PaymentMethod::GiftCard => &[Self::Balance],
            PaymentMethod::CashOnDelivery | PaymentMethod::BankTransfer | PaymentMethod::Manual(_) => &[Self::Offline],
        }
    }

    /// Returns the name that the API uses.
    pub fn as_str(self) -> &'static str {
        match self {
            Self::Jsapi => "JSAPI",
            Self::Native => "NATIVE",
            Self::H5 => "H5",
            Self::App => "APP",
            Self::Page => "PAGE",
            Self::Card => "CARD",
            Self::Balance => "BALANCE",
            Self::Offline => "OFFLINE",
        }
    }
}

/// The data about the buyer that WeChat Pay or Alipay requires.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
#[schemars(inline)]
pub struct Payer {
    /// For `JSAPI`. Default: that of `openid_proof`, or that with which the customer has signed in.
    #[schemars(length(min = 1, max = Self::OPENID_CHARS_MAX))]
    pub openid: Option<String>,
    /// IPv4 or IPv6. Required for `H5`, unless the buyer sends the request.
    pub client_ip: Option<String>,
}

impl Payer {
    /// WeChat's limit for an openid.
    pub const OPENID_CHARS_MAX: usize = 128;

    pub(super) fn is_empty(&self) -> bool {
        *self == Self::default()
    }
}

/// The data with which the buyer's device completes a payment.
#[derive(Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum PayerAction {
    Qr { code_url: String },
    Redirect { url: String },
    JsapiParams(BTreeMap<String, String>),
    AppParams(BTreeMap<String, String>),
    ClientSecret { client_secret: String, publishable_key: String },
}

/// Omits the content, which gives access to the payment at the provider.
impl fmt::Debug for PayerAction {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("PayerAction").finish_non_exhaustive()
    }
}

/// The state of a payment at its provider. Reports may be repeated and arrive in any order.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum PaymentReport {
    Opened {
        action: Option<PayerAction>,
        /// The provider's id of the attempt, if later calls need it.
        provider_ref: Option<String>,
    },
    /// The buyer has not paid and still can.
    StillOpen,
    Paid {
        transaction_id: String,
        amount: Money,
        /// By the provider's clock, in milliseconds since the Unix epoch.
        paid_ms: i64,
    },
    /// The provider has refused the attempt, and the buyer cannot pay it any more.
    Failed {
        reason: String,
    },
    Closed,
    /// The result of the call is unknown, so it is repeated.
    CallFailed {
        error: String,
    },
    /// A request to close has left the attempt open, so it is repeated later.
    NotClosed,
    /// The buyer has paid in a way that takes days, such as a direct debit. Used from feature level 8.
    Processing,
}

impl PaymentReport {
    pub(crate) fn required_level(&self) -> u32 {
        match self {
            Self::Opened { .. }
            | Self::StillOpen
            | Self::Paid { .. }
            | Self::Failed { .. }
            | Self::Closed
            | Self::CallFailed { .. }
            | Self::NotClosed => PAYMENTS_LEVEL,
            Self::Processing => AUDIT_LEVEL,
        }
    }
}
