//! Checks that the flows of rules, coupons and queues share. They read applied state, which the lock
//! of the rules keeps from changing.

use std::{collections::BTreeMap, sync::Arc};

use agora_domain::{
    AccountId, Rejection, Uid,
    catalogue::PriceList,
    document::{CodedRefusal, DocumentBody, DocumentId, RefusalCode},
    order::PaymentMethod,
    pricing::{CouponBatch, FlashSale, Promotion, ShippingMethod, ShippingTemplate},
    stock::{Location, SkuPolicy},
};
use serde_json::json;

use crate::{
    checkout::{Checkout, FlowResult, Halt},
    rules::ShopRules,
};

/// Maximum number of promotions, of coupon batches and of flash sales. Every node keeps all of them
/// in memory.
const CAMPAIGNS_MAX: usize = 20_000;
/// Maximum number of price lists, including paused ones.
const PRICE_LISTS_MAX: usize = 10_000;
/// Maximum number of locations. One response lists all of them.
const LOCATIONS_MAX: usize = 10_000;
/// Maximum number of SKUs with a policy.
const POLICIES_MAX: usize = 200_000;
/// Maximum number of shipping methods, and of templates. A checkout is priced once for each method.
const SHIPPING_RULES_MAX: usize = 200;

/// Rejects a request because of the applied state.
pub(super) fn refuse(checkout: &Checkout<'_>, rejection: impl Into<Rejection>) -> Halt {
    checkout.rows.view().map_or_else(Halt::from, |view| Halt::Refuse(rejection.into(), view.applied()))
}

pub(super) fn find_rule<'a, T: DocumentBody>(
    checkout: &Checkout<'_>,
    rules: &'a BTreeMap<Uid, Arc<T>>,
    id: Uid,
) -> FlowResult<&'a T> {
    let missing = || CodedRefusal::not_found(T::KIND.name, &DocumentId::<T>::from(id).to_string());
    rules.get(&id).map(Arc::as_ref).ok_or_else(|| refuse(checkout, missing()))
}

/// Checks that an account exists. Accounts are never removed, so no grant is needed.
pub(super) fn check_customer(checkout: &Checkout<'_>, customer: AccountId) -> FlowResult<()> {
    let rows = checkout.view()?;
    match rows.account(customer)? {
        Some(_) => Ok(()),
        None => Err(Halt::Refuse(Rejection::AccountNotFound(customer), rows.index())),
    }
}

/// Checks that an own payment method can be used. Methods are never removed, so no grant is needed.
pub(super) fn check_own_method(checkout: &Checkout<'_>, method: PaymentMethod) -> FlowResult<()> {
    if !method.is_own() || checkout.view()?.is_own_method_usable(method)? {
        return Ok(());
    }
    let detail = format!("{} is not defined, or its app is disabled: choose another payment method", method.as_str());
    Err(refuse(
        checkout,
        CodedRefusal::new(RefusalCode::PaymentMethodUnavailable, detail, &json!({"provider": method})),
    ))
}

/// Checks that there may be another rule of a kind. A shop that has more can still change them.
pub(super) fn check_room(checkout: &Checkout<'_>, all: &ShopRules, kind: u16) -> FlowResult<()> {
    let rules = all.pricing.set();
    let counts = [
        (PriceList::KIND, rules.price_lists.len(), PRICE_LISTS_MAX),
        (SkuPolicy::KIND, all.policies.len(), POLICIES_MAX),
        (Location::KIND, all.locations.len(), LOCATIONS_MAX),
        (Promotion::KIND, rules.promotions.len(), CAMPAIGNS_MAX),
        (CouponBatch::KIND, rules.batches.len(), CAMPAIGNS_MAX),
        (FlashSale::KIND, rules.flash_sales.len(), CAMPAIGNS_MAX),
        (ShippingTemplate::KIND, rules.shipping_templates.len(), SHIPPING_RULES_MAX),
        (ShippingMethod::KIND, rules.shipping_methods.len(), SHIPPING_RULES_MAX),
    ];
    let full = counts.into_iter().find(|(of, count, limit)| of.number == kind && count >= limit);
    let Some((kind, _, limit)) = full else { return Ok(()) };
    Err(refuse(checkout, CodedRefusal::limit(format!("the number of rules of kind {}", kind.name), limit)))
}
