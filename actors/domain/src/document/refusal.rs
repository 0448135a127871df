//! A refusal that contains its own error code.

use serde::{Deserialize, Serialize};
use serde_json::{Value, json};

use crate::{json_text::money_object, money::Money};

/// The codes that a [`CodedRefusal`] can have. Each is a code of the API with status 404, 409 or
/// 412, because only responses with these statuses are stored under the idempotency key.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum RefusalCode {
    NotFound,
    VersionMismatch,
    /// Another document of the same kind has the same code.
    DuplicateExternalId,
    LimitExceeded,
    /// Other documents refer to the one that was to be removed.
    InUse,
    /// The document would be above itself in its tree.
    ParentCycle,
    /// The status of the document does not allow the request.
    InvalidTransition,
    SkuNotSellable,
    CouponInvalid,
    CouponExhausted,
    CouponLocked,
    PriceChanged,
    QuoteStale,
    PurchaseCapExceeded,
    PresaleQuotaExceeded,
    PresaleMixed,
    FieldInvalid,
    CheckoutRule,
    NotDeliverable,
    PaymentMethodUnavailable,
    RefundExceedsCaptured,
    RefundInProgress,
    PaymentDisputed,
    WithdrawalLimit,
    WithdrawalBelowMin,
    WithdrawalLocked,
    ReservationExpired,
    ReservationNotHeld,
    DuplicateTrackingNo,
    RefundWindowClosed,
    QuantityExceeded,
    NotReturnable,
    AftersaleOpen,
    AgentStockShortage,
    /// Two variants of a product would have the same options.
    DuplicateOptions,
    /// The customer has another referrer, or is an agent.
    AgentAlreadyBound,
}

impl RefusalCode {
    pub const ALL: [Self; 36] = [
        Self::NotFound,
        Self::VersionMismatch,
        Self::DuplicateExternalId,
        Self::LimitExceeded,
        Self::InUse,
        Self::ParentCycle,
        Self::InvalidTransition,
        Self::SkuNotSellable,
        Self::CouponInvalid,
        Self::CouponExhausted,
        Self::CouponLocked,
        Self::PriceChanged,
        Self::QuoteStale,
        Self::PurchaseCapExceeded,
        Self::PresaleQuotaExceeded,
        Self::PresaleMixed,
        Self::FieldInvalid,
        Self::CheckoutRule,
        Self::NotDeliverable,
        Self::PaymentMethodUnavailable,
        Self::RefundExceedsCaptured,
        Self::RefundInProgress,
        Self::PaymentDisputed,
        Self::WithdrawalLimit,
        Self::WithdrawalBelowMin,
        Self::WithdrawalLocked,
        Self::ReservationExpired,
        Self::ReservationNotHeld,
        Self::DuplicateTrackingNo,
        Self::RefundWindowClosed,
        Self::QuantityExceeded,
        Self::NotReturnable,
        Self::AftersaleOpen,
        Self::AgentStockShortage,
        Self::DuplicateOptions,
        Self::AgentAlreadyBound,
    ];

    /// Returns the name that the API uses. Stored refusals contain it, so it must never change.
    pub fn as_str(self) -> &'static str {
        match self {
            Self::NotFound => "NOT_FOUND",
            Self::VersionMismatch => "VERSION_MISMATCH",
            Self::DuplicateExternalId => "DUPLICATE_EXTERNAL_ID",
            Self::LimitExceeded => "LIMIT_EXCEEDED",
            Self::InUse => "IN_USE",
            Self::ParentCycle => "PARENT_CYCLE",
            Self::InvalidTransition => "INVALID_TRANSITION",
            Self::SkuNotSellable => "SKU_NOT_SELLABLE",
            Self::CouponInvalid => "COUPON_INVALID",
            Self::CouponExhausted => "COUPON_EXHAUSTED",
            Self::CouponLocked => "COUPON_LOCKED",
            Self::PriceChanged => "PRICE_CHANGED",
            Self::QuoteStale => "QUOTE_STALE",
            Self::PurchaseCapExceeded => "PURCHASE_CAP_EXCEEDED",
            Self::PresaleQuotaExceeded => "PRESALE_QUOTA_EXCEEDED",
            Self::PresaleMixed => "PRESALE_MIXED",
            Self::FieldInvalid => "FIELD_INVALID",
            Self::CheckoutRule => "CHECKOUT_RULE",
            Self::NotDeliverable => "NOT_DELIVERABLE",
            Self::PaymentMethodUnavailable => "PAYMENT_METHOD_UNAVAILABLE",
            Self::RefundExceedsCaptured => "REFUND_EXCEEDS_CAPTURED",
            Self::RefundInProgress => "REFUND_IN_PROGRESS",
            Self::PaymentDisputed => "PAYMENT_DISPUTED",
            Self::WithdrawalLimit => "WITHDRAWAL_LIMIT",
            Self::WithdrawalBelowMin => "WITHDRAWAL_BELOW_MIN",
            Self::WithdrawalLocked => "WITHDRAWAL_LOCKED",
            Self::ReservationExpired => "RESERVATION_EXPIRED",
            Self::ReservationNotHeld => "RESERVATION_NOT_HELD",
            Self::DuplicateTrackingNo => "DUPLICATE_TRACKING_NO",
            Self::RefundWindowClosed => "REFUND_WINDOW_CLOSED",
            Self::QuantityExceeded => "QUANTITY_EXCEEDED",
            Self::NotReturnable => "NOT_RETURNABLE",
            Self::AftersaleOpen => "AFTERSALE_OPEN",
            Self::AgentStockShortage => "AGENT_STOCK_SHORTAGE",
            Self::DuplicateOptions => "DUPLICATE_OPTIONS",
            Self::AgentAlreadyBound => "AGENT_ALREADY_BOUND",
        }
    }
}

/// A refusal that contains its own error code. Any kind of entity can use it without a new variant
/// of [`crate::Rejection`].
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, thiserror::Error)]
#[error("{detail}")]
pub struct CodedRefusal {
    /// [`RefusalCode::as_str`]. Stored as text, so that a new code does not change the format.
    pub code: String,
    /// Message in lower case, with the compared values.
    pub detail: String,
    /// The compared values for programs, as a JSON object.
    pub details: String,
}

impl CodedRefusal {
    pub fn new(code: RefusalCode, detail: impl Into<String>, details: &Value) -> Self {
        Self { code: code.as_str().to_owned(), detail: detail.into(), details: details.to_string() }
    }

    /// There is no document with this id.
    pub fn not_found(kind: &str, id: &str) -> Self {
        let details = json!({"kind": kind, "id": id});
        Self::new(RefusalCode::NotFound, format!("{kind} {id} does not exist"), &details)
    }

    /// Another document of the same kind has the code.
    pub fn code_taken(kind: &str, code: &str, owner: &str) -> Self {
        let details = json!({"code": code, "existing_id": owner});
        let detail = format!("{kind} code {code} is already used by {owner}");
        Self::new(RefusalCode::DuplicateExternalId, detail, &details)
    }

    /// The document cannot be removed, because `user` names it.
    pub fn in_use(kind: &str, id: &str, user: &str) -> Self {
        let details = json!({"kind": kind, "id": id, "used_by": user});
        Self::new(RefusalCode::InUse, format!("{kind} {id} is still used by {user}"), &details)
    }

    /// The document cannot be below `parent`, because that is the document itself or below it.
    pub fn parent_cycle(kind: &str, id: &str, parent: &str) -> Self {
        let details = json!({"id": id, "parent_id": parent});
        let detail = format!("{kind} {id} cannot be below {parent}, which is the same or below it");
        Self::new(RefusalCode::ParentCycle, detail, &details)
    }

    /// The SKU cannot be sold, because its product is not active.
    pub fn inactive_product(sku: &str, product: &str) -> Self {
        let details = json!({"sku_id": sku, "product_id": product});
        let detail = format!("{sku} belongs to {product}, which is not active: publish the product");
        Self::new(RefusalCode::InvalidTransition, detail, &details)
    }

    /// The total is not the one that the buyer has seen.
    pub fn price_changed(expected: Money, total: Money) -> Self {
        let money = money_object::value;
        let details = json!({"expected_total": money(expected), "grand_total": money(total)});
        let detail =
            format!("the total has changed: expected {expected}, now {total}; check it and send the new total");
        Self::new(RefusalCode::PriceChanged, detail, &details)
    }

    /// A value would exceed its limit.
    pub fn limit(what: impl Into<String>, limit: usize) -> Self {
        let what = what.into();
        let details = json!({"what": what, "limit": limit});
        Self::new(RefusalCode::LimitExceeded, format!("{what} would exceed the limit of {limit}"), &details)
    }
}
