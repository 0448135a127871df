//! All rejections that a decision can result in, with the compared values.
//!
//! A rejection is an outcome like any other: it is written to the log under the request's
//! idempotency key, so every retry gets the same rejection, even after a failover.

use serde::{Deserialize, Serialize};

use crate::{
    document::CodedRefusal,
    id::{AccountId, OrderId, SkuId},
    money::{AMOUNT_MINOR_MAX, Money},
    order::OrderStatus,
    sku::{QUANTITY_UNITS_MAX, Sku},
};

/// A SKU with fewer available units than requested.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Shortage {
    pub sku: SkuId,
    /// Units in all lines of the request together.
    pub requested: u64,
    /// Units that could still be reserved.
    pub available: u64,
}

/// A coupon that cannot be used.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct InvalidCoupon {
    pub code: String,
    /// Reason code in `UPPER_SNAKE_CASE`.
    pub reason: String,
}

/// The reason for rejecting a valid request.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, thiserror::Error)]
pub enum Rejection {
    #[error("account {0} does not exist")]
    AccountNotFound(AccountId),
    #[error("order {0} does not exist")]
    OrderNotFound(OrderId),
    /// Lists all unknown SKUs of the request.
    #[error("{}", describe_missing(.0))]
    SkusNotFound(Vec<SkuId>),
    /// Lists all SKUs of the request that are not on sale.
    #[error("{}", describe_unsellable(.0))]
    NotSellable(Vec<SkuId>),
    /// Too few units are available. Lists every such SKU, and every invalid coupon as well.
    #[error("{}", describe_shortage(.shortages, .invalid_coupons))]
    Shortage { shortages: Vec<Shortage>, invalid_coupons: Vec<InvalidCoupon> },
    /// Coupons are invalid, and nothing else is wrong.
    #[error("{}", describe_coupons(.0))]
    CouponsInvalid(Vec<InvalidCoupon>),
    /// Two amounts have different currencies: the prices in an order, or a SKU's current price and
    /// the new one.
    #[error("currencies differ: {left} and {right}")]
    CurrencyMismatch { left: Money, right: Money },
    /// A value would exceed its limit.
    #[error("{what} would exceed the limit of {limit}")]
    LimitExceeded {
        /// Name of the value.
        what: String,
        limit: u64,
    },
    #[error("insufficient balance: requested {requested}, available {available}")]
    InsufficientBalance { requested: Money, available: Money },
    /// The order's status does not allow the transition.
    #[error("the order is {} and cannot become {}{}", .from.as_str(), .to.as_str(), edit_advice(*.from, *.to))]
    InvalidTransition { order: OrderId, from: OrderStatus, to: OrderStatus },
    /// The SKU has changed since the client read it.
    #[error("expected version {expected}, current version {}: read the SKU again", .current.version)]
    VersionMismatch {
        /// The version that the client sent.
        expected: u64,
        /// The SKU as it is now.
        current: Box<Sku>,
    },
    /// Another SKU has the same code.
    #[error("SKU code {code} is already used by {owner}")]
    CodeTaken {
        code: String,
        /// The SKU that has the code.
        owner: SkuId,
    },
    /// A refusal that contains its own error code.
    #[error(transparent)]
    Coded(#[from] CodedRefusal),
}

/// Only an edit leads back to `CREATED`.
fn edit_advice(from: OrderStatus, to: OrderStatus) -> &'static str {
    match (from, to) {
        (OrderStatus::Paid, OrderStatus::Created) => ": use lines:add, or refund units",
        (OrderStatus::Confirmed, OrderStatus::Created) => ": use lines:add or lines:remove",
        _ => "",
    }
}

impl Rejection {
    pub fn total_too_large() -> Self {
        Self::LimitExceeded {
            what: "the order's total in minor units".to_owned(),
            limit: AMOUNT_MINOR_MAX.unsigned_abs(),
        }
    }

    pub fn too_many_units(sku: SkuId) -> Self {
        Self::LimitExceeded { what: format!("units of {sku} in one request"), limit: QUANTITY_UNITS_MAX.into() }
    }
}

fn describe_missing(skus: &[SkuId]) -> String {
    describe_first(skus, |sku| format!("SKU {sku} does not exist"))
}

fn describe_unsellable(skus: &[SkuId]) -> String {
    describe_first(skus, |sku| format!("SKU {sku} is not for sale"))
}

fn describe_shortage(shortages: &[Shortage], invalid_coupons: &[InvalidCoupon]) -> String {
    let stock = describe_first(shortages, |Shortage { sku, requested, available }| {
        format!("not enough stock of {sku}: requested {requested}, available {available}")
    });
    if invalid_coupons.is_empty() { stock } else { format!("{stock}; {}", describe_coupons(invalid_coupons)) }
}

fn describe_coupons(coupons: &[InvalidCoupon]) -> String {
    describe_first(coupons, |coupon| format!("coupon {} is invalid", coupon.code))
}

/// Describes the first item and counts the others. The fields of the rejection list all of them.
fn describe_first<T>(items: &[T], describe: impl Fn(&T) -> String) -> String {
    match items {
        [] => String::new(),
        [only] => describe(only),
        [first, others @ ..] => format!("{} (and {} more)", describe(first), others.len()),
    }
}
