//! The part in which a new or edited order records its manual terms.

use std::sync::Arc;

use agora_domain::{
    Money, Order, OrderId,
    document::{CodedRefusal, RefusalCode},
    order::Part,
    purchase::Purchase,
    quota::QuotaKey,
};
use serde_json::json;

use crate::{
    checkout::{Checkout, Decided, FlowResult, Halt},
    flows::{approvals, rule_checks::refuse},
    quote::Quote,
    rules::ShopRules,
};

/// Refuses to waive more than the requester may. An edit can keep what the order `before` it waived.
pub(super) fn manual_part(
    checkout: &Checkout<'_>,
    rules: &ShopRules,
    purchase: &Purchase,
    quote: &Quote,
    before: Option<&Order>,
) -> FlowResult<Option<Part>> {
    let Some(terms) = &purchase.manual else { return Ok(None) };
    let waived_minor = quote.priced.waived_minor;
    if waived_minor > before.and_then(Order::manual_terms).map_or(0, |(_, minor)| minor) {
        let view = checkout.view()?;
        let waived = Money::new(waived_minor, quote.priced.bill.currency);
        let checked = view.approval_rules(rules, *checkout.requester)?.check_waived(waived);
        checked.map_err(|refusal| Halt::Refuse(refusal.into(), view.index()))?;
    }
    Ok(Some(Part::Manual { terms: Arc::clone(terms), waived_minor }))
}

/// Takes what an order waives beyond its state `before` from the requester's daily allowance, so that
/// many small orders do not avoid the limit for one.
pub(super) async fn count_waived(
    checkout: &Checkout<'_>,
    id: OrderId,
    quote: &Quote,
    before: Option<&Order>,
    decided: &mut Decided,
) -> FlowResult<()> {
    let more_minor = quote.priced.waived_minor - before.and_then(Order::manual_terms).map_or(0, |(_, minor)| minor);
    if more_minor <= 0 {
        return Ok(());
    }
    take_waived(checkout, id, Money::new(more_minor, quote.priced.bill.currency), decided).await
}

pub(super) async fn take_waived(
    checkout: &Checkout<'_>,
    id: OrderId,
    more: Money,
    decided: &mut Decided,
) -> FlowResult<()> {
    let rules = approvals::rules(checkout)?;
    let Some(limit_minor) = rules.settings.waived_daily_limit_minor.filter(|_| !rules.is_owner()) else {
        return Ok(());
    };

    let allowance = rules.daily_use(QuotaKey::Waived, more, limit_minor, checkout.now_ms);
    approvals::take(checkout, id.0, allowance, decided).await?.map_err(|_| {
        let max = Money::new(limit_minor, rules.shop_currency);
        let detail = format!("waiving another {more} exceeds your daily limit of {max}: waive less, or ask an owner");
        refuse(checkout, CodedRefusal::new(RefusalCode::LimitExceeded, detail, &json!({"reason": "WAIVED_TODAY"})))
    })
}
