//! The reasons why a promotion or a coupon does not apply.

use schemars::JsonSchema;
use serde::{Serialize, Serializer};

/// The reasons against a coupon, then those against a promotion in order of precedence.
#[derive(Clone, Copy, Debug, PartialEq, Eq, JsonSchema)]
#[schemars(inline, description = "", with = "String", extend("enum" = Self::NAMES))]
pub enum RejectionReason {
    /// No such code exists, or the coupon belongs to another customer.
    Unknown,
    CouponLocked,
    CouponRedeemed,
    CouponRevoked,
    /// The coupon's promotion is paused.
    Inactive,
    /// An earlier code activates the same promotion.
    CouponRepeated,
    /// The earlier codes are as many as the shop allows in one order.
    CouponLimit,
    NotStarted,
    Ended,
    WrongCurrency,
    WrongCustomer,
    /// The promotion's own condition is true for no line.
    Condition,
    NoMatchingItem,
    Exclusive,
    StackGroup,
    MinQuantity,
    MinSpend,
    /// Shipping to this zone is never free.
    WrongRegion,
    NoEffect,
    DiscountCap,
    GiftOutOfStock,
    /// Only the gift needs shipping, and no method serves the address.
    GiftNotDeliverable,
    UsesExhausted,
    CustomerLimit,
    BudgetExhausted,
    /// The buyer has not passed the queue of the flash sale.
    QueueRequired,
}

impl RejectionReason {
    /// The names that the API uses, in the order of the variants.
    pub const NAMES: [&'static str; Self::QueueRequired as usize + 1] = [
        "UNKNOWN",
        "COUPON_LOCKED",
        "COUPON_REDEEMED",
        "COUPON_REVOKED",
        "INACTIVE",
        "COUPON_REPEATED",
        "COUPON_LIMIT",
        "NOT_STARTED",
        "ENDED",
        "WRONG_CURRENCY",
        "WRONG_CUSTOMER",
        "CONDITION",
        "NO_MATCHING_ITEM",
        "EXCLUSIVE",
        "STACK_GROUP",
        "MIN_QUANTITY",
        "MIN_SPEND",
        "WRONG_REGION",
        "NO_EFFECT",
        "DISCOUNT_CAP",
        "GIFT_OUT_OF_STOCK",
        "GIFT_NOT_DELIVERABLE",
        "USES_EXHAUSTED",
        "CUSTOMER_LIMIT",
        "BUDGET_EXHAUSTED",
        "QUEUE_REQUIRED",
    ];

    pub fn as_str(self) -> &'static str {
        Self::NAMES[self as usize]
    }
}

impl Serialize for RejectionReason {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.serialize_str(self.as_str())
    }
}
