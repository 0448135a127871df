//! The conditions under which a late payment revives an expired order, besides its stock and limits:
//! the shop would accept the same order now.

use std::collections::BTreeMap;

use agora_apply::schema;
use agora_domain::{
    Order, OrderId, Rejection, SkuCommand,
    buyers::{Customer, CustomerStatus},
    document::{CodedRefusal, RefusalCode},
    id::PrefixedId,
    pricing::{Coupon, RejectionReason},
    quota::{QuotaKey, QuotaUse},
};
use serde_json::json;

use crate::{
    checkout::{Checkout, Decided, FlowResult, Halt},
    flows::basket::{Held, ask_skus},
    quote::Supply,
    read::ReadView,
    rules::ShopRules,
};

/// Takes the lock of the rules if a payment would revive the order. The transaction must be empty.
pub(super) async fn lock_if_expired(checkout: &Checkout<'_>, order: OrderId, decided: &mut Decided) -> FlowResult<()> {
    let stored: Option<Order> = schema::load(checkout.rows.as_ref(), order.0.0)?;
    if stored.is_some_and(|order| order.before_expiry().is_some()) {
        decided.grants.rules = Some(checkout.lock_rules().await?.into());
    }
    Ok(())
}

pub(super) async fn check_revivable(checkout: &Checkout<'_>, order: &Order, decided: &mut Decided) -> FlowResult<()> {
    check_buyer(&checkout.view()?, order)?;
    let asks = order.lines.iter().map(|line| (line.sku, SkuCommand::Use)).collect();
    let mut answers = ask_skus(checkout, &asks, &Held::default(), false).await?;
    if let Some(rejection) = answers.refusal(Vec::new()) {
        return Err(Halt::Refuse(rejection, answers.decided_at));
    }
    decided.grants.skus.extend(answers.granted.into_values());
    Ok(())
}

/// Checks the limits that the buyer shares with another account. Returns the turn that the order needs.
pub(super) fn check_shared_limits(
    view: &ReadView,
    rules: &ShopRules,
    order: &Order,
    limits: &BTreeMap<QuotaKey, u64>,
) -> FlowResult<Option<QuotaUse>> {
    Supply::of_view(view, rules, |supply| {
        let Some(turn) = supply.shared_turn(order.account)? else { return Ok(None) };
        for (&quota, &limit) in limits {
            if let Some((_, amount)) = order.use_of(quota)
                && supply.used_with_shared(quota)?.saturating_add(amount) > limit
            {
                return Err(Halt::Refuse(
                    Rejection::LimitExceeded { what: "the uses of a promotion or SKU by this customer".into(), limit },
                    view.index(),
                ));
            }
        }
        for id in order.holdings().coupons {
            let Some(Coupon { batch_id, code, .. }) = view.content(id)? else { continue };
            let batch = rules.pricing.set().batches.get(&batch_id.uid()).filter(|batch| batch.public);
            if let Some(limit) = batch.and_then(|batch| batch.per_customer_max)
                && supply.coupons_shared(order.account, batch_id.uid())? >= limit.max(1)
            {
                let refusal = Coupon::unavailable(&code, RejectionReason::CustomerLimit);
                return Err(Halt::Refuse(refusal.into(), view.index()));
            }
        }
        Ok(Some(turn))
    })
}

fn check_buyer(view: &ReadView, order: &Order) -> FlowResult<()> {
    let customer = view.content::<Customer>(order.account.0)?;
    if customer.is_some_and(|customer| customer.status == CustomerStatus::Disabled) {
        let detail = "the order has expired and its customer is disabled: return the money, or enable the customer";
        let details = json!({"order_no": order.id.number(), "status": "CANCELLED"});
        return Err(Halt::Refuse(CodedRefusal::new(RefusalCode::InvalidTransition, detail, &details).into(), 0));
    }
    for (at, line) in order.lines.iter().enumerate().filter(|_| order.is_of_visitor()) {
        let is_gift = order.bill().and_then(|bill| bill.lines.get(at)).is_some_and(|line| line.gift);
        if !is_gift && !view.is_listed(line.sku)? {
            return Err(Halt::Refuse(Rejection::NotSellable(vec![line.sku]), 0));
        }
    }
    Ok(())
}
