//! A payment in a response.

use std::collections::BTreeMap;

use agora_actors::ReadView;
use agora_api_base::{
    access::auth::Caller,
    response::{money::MoneyView, problem::ApiResult, text::Text, time::Time},
};
use agora_connectors::PaymentFailure;
use agora_domain::{
    AccountId, Document, Money, Uid,
    calls::CallAttempts,
    document::DocumentId,
    id::{BadId, PrefixedId},
    order::{Instalment, PaymentMethod},
    payments::{AttemptStatus, HuabeiPlan, PayerAction, Payment, PaymentScene, ProviderAccount},
    people::Permission,
    time::Timestamp,
};
use schemars::JsonSchema;
use serde::Serialize;

/// Parses the number or the id of a payment.
///
/// # Errors
/// The text is neither.
pub fn parse_pay_no(text: &str) -> Result<Uid, BadId> {
    text.parse().or_else(|_| DocumentId::<Payment>::parse_prefixed(text).map(PrefixedId::uid))
}

/// The document of a payment, with its parsed content.
pub struct StoredPayment {
    pub document: Document,
    pub payment: Payment,
}

impl StoredPayment {
    /// # Errors
    /// 500 when the content cannot be parsed.
    pub fn of(document: Document) -> ApiResult<Self> {
        Ok(Self { payment: document.read()?, document })
    }

    /// # Errors
    /// 500 when the row cannot be read.
    pub fn find(view: &ReadView, id: Uid) -> ApiResult<Option<Self>> {
        view.document::<Payment>(id.into())?.map(Self::of).transpose()
    }

    pub fn seen_by(self, caller: Caller) -> AttemptView {
        let Self { document, payment } = self;
        let is_merchant = caller.account.is_none();
        let may_pay = caller.is_buyer() || caller.permissions.has(Permission::OrdersWrite);
        let failure_code = payment.failure_reason.as_deref().map(PaymentFailure::of);
        let action_expires_at = Time(payment.action_expires_ms(document.id.time_ms()));
        AttemptView {
            id: document.id.into(),
            pay_no: Text(document.id),
            order_no: Text(payment.order_id.0),
            customer_id: Text(payment.customer_id),
            provider: payment.provider,
            provider_account_id: payment.provider_account_id,
            scene: payment.scene,
            kind: payment.instalment,
            status: payment.status,
            in_transit: payment.in_transit,
            test: payment.is_test(),
            amount: payment.amount().into(),
            refunded: Money::new(payment.refunded_minor, payment.currency).into(),
            rounding: (payment.rounding_minor != 0)
                .then(|| Money::new(payment.rounding_minor, payment.currency).into()),
            huabei: payment.huabei,
            app_id: payment.app_id,
            action: match payment.action.filter(|_| may_pay) {
                Some(action) => ExpiringAction { action: action.into(), expires_at: Some(action_expires_at) },
                None => ExpiringAction { action: PayerActionView::None, expires_at: None },
            },
            transaction_id: payment.transaction_id,
            paid_at: payment.paid_at,
            failure_reason: if is_merchant {
                payment.failure_reason
            } else {
                failure_code.map(|code| code.advice().to_owned())
            },
            failure_code,
            late: payment.late,
            surplus: payment.surplus,
            expires_at: (payment.provider != PaymentMethod::CashOnDelivery).then_some(payment.expires_at),
            calls: Some(payment.calls).filter(|calls| !calls.is_idle() && is_merchant),
            version: document.version,
            log_index: document.index,
            created_at: Time(document.created_ms),
            updated_at: Time(document.updated_ms),
        }
    }
}

/// One attempt to pay an order. An order can have many, and keeps the money of one.
#[derive(Serialize, JsonSchema)]
#[schemars(rename = "PaymentAttempt")]
pub struct AttemptView {
    id: DocumentId<Payment>,
    /// The number under which the provider knows it.
    pay_no: Text<Uid>,
    order_no: Text<Uid>,
    customer_id: Text<AccountId>,
    provider: PaymentMethod,
    /// Null for a method that needs no account.
    provider_account_id: Option<DocumentId<ProviderAccount>>,
    /// How the buyer pays.
    scene: PaymentScene,
    /// The instalment of a presale; otherwise null.
    kind: Option<Instalment>,
    status: AttemptStatus,
    amount: MoneyView,
    /// The sum of its completed refunds.
    refunded: MoneyView,
    /// The part of the amount that the provider cannot collect, and the shop does without.
    #[serde(skip_serializing_if = "Option::is_none")]
    rounding: Option<MoneyView>,
    /// The instalment plan that the buyer has chosen.
    #[serde(skip_serializing_if = "Option::is_none")]
    huabei: Option<HuabeiPlan>,
    /// The app in which the buyer pays with WeChat Pay. Absent for that of the account's keys.
    #[serde(skip_serializing_if = "Option::is_none")]
    app_id: Option<String>,
    /// What the buyer must do. Only the buyer and clients with `orders:write` see it.
    action: ExpiringAction,
    /// The provider's id of the payment.
    transaction_id: Option<String>,
    /// By the provider's clock.
    paid_at: Option<Timestamp>,
    /// The provider's words for staff, and a fixed text for buyers.
    failure_reason: Option<String>,
    /// Why it has failed, for programs.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(with = "String", extend("enum" = PaymentFailure::ALL))]
    failure_code: Option<PaymentFailure>,
    /// Whether the money arrived after the order had expired, and has revived it.
    late: bool,
    /// Whether the order could not take the money, so that it is refunded automatically.
    surplus: bool,
    /// True while the buyer's bank processes the payment, as for a direct debit.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    in_transit: bool,
    /// True if it was made with test keys or the mock.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    test: bool,
    /// The end of the order's time to pay. It does not apply to cash on delivery.
    expires_at: Option<Timestamp>,
    #[serde(skip_serializing_if = "Option::is_none")]
    calls: Option<CallAttempts>,
    version: u64,
    log_index: u64,
    created_at: Time,
    updated_at: Time,
}

#[derive(Serialize, JsonSchema)]
#[schemars(inline)]
struct ExpiringAction {
    #[serde(flatten)]
    action: PayerActionView,
    /// After this time, start a new attempt.
    #[serde(skip_serializing_if = "Option::is_none")]
    expires_at: Option<Time>,
}

/// A [`PayerAction`] with a field `type`, which the encoding between nodes does not support.
#[derive(Serialize, JsonSchema)]
#[serde(tag = "type", rename_all = "SCREAMING_SNAKE_CASE")]
#[schemars(description = "")]
enum PayerActionView {
    None,
    Qr {
        /// For `QR`: the text to show as a QR code.
        code_url: String,
    },
    Redirect {
        /// For `REDIRECT`: the page to open.
        url: String,
    },
    JsapiParams {
        /// For `JSAPI_PARAMS` and `APP_PARAMS`: the arguments for the provider's SDK.
        params: BTreeMap<String, String>,
    },
    AppParams {
        params: BTreeMap<String, String>,
    },
    ClientSecret {
        /// For `CLIENT_SECRET`: the arguments for Stripe.js.
        client_secret: String,
        /// For `CLIENT_SECRET`: the arguments for Stripe.js.
        publishable_key: String,
    },
}

impl From<PayerAction> for PayerActionView {
    fn from(action: PayerAction) -> Self {
        match action {
            PayerAction::Qr { code_url } => Self::Qr { code_url },
            PayerAction::Redirect { url } => Self::Redirect { url },
            PayerAction::JsapiParams(params) => Self::JsapiParams { params },
            PayerAction::AppParams(params) => Self::AppParams { params },
            PayerAction::ClientSecret { client_secret, publishable_key } => {
                Self::ClientSecret { client_secret, publishable_key }
            }
        }
    }
}
