//! The effects of the steps of a restock on its agent's stock, which follow from the difference in
//! [`Order::received_stock`].
//!
//! Units that go back to the shop leave the stock when their case is opened, so a shortage refuses
//! only that request, and never a later step. A dispute takes money and no units, so it moves none.

use std::collections::{BTreeMap, BTreeSet};

use agora_domain::{
    Change, DocumentEvent, Order, SkuId, Uid,
    aftersales::Aftersale,
    agents::{AgentMoveCause, AgentMoveKind},
    document::{CodedRefusal, DocumentBody, RefusalCode},
    pricing::WHOLE_BPS,
    quota::QuotaKey,
};
use serde_json::json;

use super::stock::{cause_of, move_agent_units};
use crate::{
    checkout::{Checkout, Decided, FlowResult, Halt},
    flows::document_grants::failed,
    rules::ShopRules,
};

/// Units of a SKU that unpaid restocks may always hold, so that agents can buy the last ones.
const UNPAID_UNITS_MIN: u64 = 10;

/// Returns the limits for the units of a new restock, or refuses it. There are none if the wallet holds
/// its money.
pub(in crate::flows) fn unpaid_limits(
    checkout: &Checkout<'_>,
    rules: &ShopRules,
    order: &Order,
) -> FlowResult<Vec<(QuotaKey, u64)>> {
    let is_limited = order.restock_of().is_some() && !order.held;
    let Some(share_bps) = rules.agents.unpaid_restocks_max_bps.filter(|_| is_limited) else { return Ok(Vec::new()) };
    let view = checkout.view()?;

    let mut limits = Vec::new();
    for (quota, units) in order.unpaid_quotas() {
        let QuotaKey::UnpaidRestocks(sku) = quota else { continue };
        let on_hand = view.sku(sku)?.map_or(0, |stored| stored.on_hand_units);
        let limit = (on_hand.saturating_mul(share_bps.into()) / u64::from(WHOLE_BPS)).max(UNPAID_UNITS_MIN);
        let left = limit.saturating_sub(view.quota_used(quota)?);
        if units > left {
            let detail = format!(
                "unpaid restocks can hold {left} more units of {sku}, requested {units}: order fewer, pay from the \
                 wallet, or ask the shop"
            );
            let details = json!({"reason": "UNPAID_RESTOCKS", "sku_id": sku.to_string(), "limit": left});
            return Err(Halt::Refuse(
                CodedRefusal::new(RefusalCode::LimitExceeded, detail, &details).into(),
                view.index(),
            ));
        }
        limits.push((quota, limit));
    }
    Ok(limits)
}

/// Books all steps that a transaction has taken from `before` to `after`. It is called once, after the
/// flow, because a transaction can change each stock only once.
pub(super) async fn book(
    checkout: &Checkout<'_>,
    before: &Order,
    after: &Order,
    decided: &mut Decided,
) -> FlowResult<()> {
    let Some(agent) = after.restock_of().filter(|_| after.is_received()) else { return Ok(()) };
    let moves = difference(checkout, before, after, decided)?;
    for (kind, units) in moves {
        let cause = AgentMoveCause { order: Some(after.id), ..cause_of(checkout, kind) };
        move_agent_units(checkout, agent.into(), units, &cause, decided).await?;
    }
    Ok(())
}

fn difference(
    checkout: &Checkout<'_>,
    before: &Order,
    after: &Order,
    decided: &Decided,
) -> FlowResult<Vec<(AgentMoveKind, (SkuId, u32))>> {
    let (old_returns, returns) = (open_returns(checkout, before, decided)?, open_returns(checkout, after, decided)?);
    let received = |order: &Order, returns: &[Uid]| order.received_stock(returns).map_err(|why| failed(why.detail));
    let (had, has) = (received(before, &old_returns)?, received(after, &returns)?);
    let takes_goods = returns.iter().any(|case| !old_returns.contains(case))
        || after.refunds().skip(before.refunds().count()).any(|refund| !refund.units.is_empty());
    let more = if before.is_received() { AgentMoveKind::ReturnCancelled } else { AgentMoveKind::Restocked };
    let fewer = if takes_goods { AgentMoveKind::Returned } else { AgentMoveKind::Refunded };
    let mut moves = Vec::new();
    for sku in had.keys().chain(has.keys()).copied().collect::<BTreeSet<_>>() {
        let of = |stock: &BTreeMap<SkuId, u32>| stock.get(&sku).copied().unwrap_or(0);
        let (old, new) = (of(&had), of(&has));
        if old != new {
            moves.push((if new > old { more } else { fewer }, (sku, new.abs_diff(old))));
        }
    }
    Ok(moves)
}

/// Returns the open cases of an order whose goods go back to the shop.
fn open_returns(checkout: &Checkout<'_>, order: &Order, decided: &Decided) -> FlowResult<Vec<Uid>> {
    let mut returns = Vec::new();
    for hold in order.cases().into_iter().filter(|hold| hold.is_open) {
        let stored = checkout.view()?.content::<Aftersale>(hold.case)?;
        if stored.or_else(|| new_case(hold.case, decided)).is_some_and(|case| case.kind.needs_goods()) {
            returns.push(hold.case);
        }
    }
    Ok(returns)
}

/// Returns a case that the transaction opens.
fn new_case(id: Uid, decided: &Decided) -> Option<Aftersale> {
    decided.changes.iter().find_map(|change| {
        if let Change::Document(written, event) = change
            && *written == id
            && let DocumentEvent::Written { body, .. } = event.as_ref()
        {
            return Aftersale::parse(body).ok();
        }
        None
    })
}
