//! Converts the refusal of one entity into the rejection of the whole request.

use agora_domain::{
    AccountId, OrderId, Rejection, SkuId, account::AccountRefusal, order::OrderRefusal, rejection::Shortage,
    sku::SkuRefusal,
};

pub(crate) fn sku(sku: SkuId, refusal: SkuRefusal) -> Rejection {
    match refusal {
        SkuRefusal::NotFound => Rejection::SkusNotFound(vec![sku]),
        SkuRefusal::NotSellable => Rejection::NotSellable(vec![sku]),
        SkuRefusal::Short { requested, available } => {
            Rejection::Shortage { shortages: vec![Shortage { sku, requested, available }], invalid_coupons: Vec::new() }
        }
        SkuRefusal::VersionMismatch { expected, current } => Rejection::VersionMismatch { expected, current },
        SkuRefusal::CurrencyMismatch { given, current } => Rejection::CurrencyMismatch { left: given, right: current },
        SkuRefusal::TooMany { .. } => Rejection::LimitExceeded {
            what: format!("units on hand of {sku}"),
            limit: agora_domain::sku::ON_HAND_UNITS_MAX,
        },
    }
}

pub(crate) fn account(account: AccountId, refusal: AccountRefusal) -> Rejection {
    match refusal {
        AccountRefusal::NotFound => Rejection::AccountNotFound(account),
        AccountRefusal::Insufficient { requested, available } => {
            Rejection::InsufficientBalance { requested, available }
        }
        AccountRefusal::TooMuch { .. } => Rejection::LimitExceeded {
            what: format!("balance of {account}"),
            limit: agora_domain::money::AMOUNT_MINOR_MAX.unsigned_abs(),
        },
        AccountRefusal::TooManyCurrencies { limit } => {
            Rejection::LimitExceeded { what: format!("currencies of {account}"), limit }
        }
    }
}

pub(crate) fn order(order: OrderId, refusal: OrderRefusal) -> Rejection {
    match refusal {
        OrderRefusal::InvalidTransition { from, to } => Rejection::InvalidTransition { order, from, to },
        OrderRefusal::Coded(refusal) => refusal.into(),
        // Only the timer gets `NotDue`, and it reads the index rows instead of the reason. The
        // flow answers `NeedsRefundId` itself.
        OrderRefusal::NotFound | OrderRefusal::NotDue | OrderRefusal::NeedsRefundId => Rejection::OrderNotFound(order),
    }
}
