//! Tells staff what a buyer changes in an order that was announced to them, because they may pack by that message.

use agora_actors::{FeedItem, ReadView};
use agora_api_base::{
    kinds::{Notification, Scene},
    response::problem::ApiResult,
};
use agora_domain::{
    Change, DocumentEvent, Order, OrderEvent, OrderId, OrderStatus,
    aftersales::{Aftersale, CaseStatus},
    document::{DocumentBody, state::parse_body},
    invoices::OrderBilling,
    order::Part,
    people::Actor,
};

use super::delivery::Occasion;
use crate::consumers::confirming_step;

#[derive(Clone, Copy, PartialEq, Eq)]
enum BuyerChange {
    Cancelled,
    Withdrawn,
    Address,
    Payment,
    Billing,
    Request,
}

impl BuyerChange {
    /// Returns the key of its text. Notifications store it.
    fn as_str(self) -> &'static str {
        match self {
            Self::Cancelled => "CANCELLED",
            Self::Withdrawn => "WITHDRAWN",
            Self::Address => "ADDRESS",
            Self::Payment => "PAYMENT",
            Self::Billing => "BILLING",
            Self::Request => "REQUEST",
        }
    }
}

/// Returns the message about an event, if it is such a change.
pub(super) fn occasion(
    view: &ReadView,
    item: &FeedItem,
    draft: &dyn Fn(Scene) -> Notification,
) -> ApiResult<Option<Occasion>> {
    let Some(actor) = item.fact.origin.as_ref().map(|origin| origin.actor) else { return Ok(None) };
    // A provider reports that a buyer has paid.
    if !actor.is_buyer() && actor != Actor::Provider {
        return Ok(None);
    }

    let (id, change) = match &item.fact.change {
        Change::Order(id, event) => (*id, of_order(event, actor)),
        Change::Document(id, event) if actor.is_buyer() => {
            let DocumentEvent::Written { kind, event_type, body, .. } = event.as_ref() else { return Ok(None) };
            if *kind == OrderBilling::KIND.number {
                (OrderId(*id), Some(BuyerChange::Billing))
            } else if *kind == Aftersale::KIND.number && event_type != "aftersale.case.changed" {
                let case: Aftersale = parse_body(*id, body)?;
                let is_update = matches!(case.status, CaseStatus::Cancelled | CaseStatus::InTransit);
                (case.order_id, is_update.then_some(BuyerChange::Request))
            } else {
                return Ok(None);
            }
        }
        _ => return Ok(None),
    };
    let Some(change) = change else { return Ok(None) };
    let Some(order) = view.order(id)?.filter(|order| was_announced(order, item.index)) else { return Ok(None) };

    // The withdrawal of paid units is a case, which has its own message.
    let yields_to = (change == BuyerChange::Withdrawn && order.is_paid()).then_some(Scene::AftersaleRequested);
    let detail = Some(change.as_str().to_owned());
    let message = Notification { order_id: Some(id), detail, ..draft(Scene::OrderChanged) };
    Ok(Some(Occasion { message, yields_to }))
}

/// Whether the order was confirmed before the entry with this log index.
fn was_announced(order: &Order, index: u64) -> bool {
    confirming_step(order).is_some_and(|step| order.steps[step - 1].index < index)
}

fn of_order(event: &OrderEvent, actor: Actor) -> Option<BuyerChange> {
    let is_cash_prepaid =
        matches!(event, OrderEvent::Stepped { from: OrderStatus::Confirmed, to: OrderStatus::Paid, .. });
    if !actor.is_buyer() {
        return is_cash_prepaid.then_some(BuyerChange::Payment);
    }

    let chooses_cash = event.status() == OrderStatus::Confirmed
        && event.parts().iter().any(|part| matches!(part, Part::PaymentMethod(_)));
    let removes_units = event.parts().iter().any(|part| matches!(part, Part::Reduction(_) | Part::Refund(_)));
    let changes = [
        (event.is_cancellation(), BuyerChange::Cancelled),
        (removes_units && event.status().holds_stock(), BuyerChange::Withdrawn),
        (event.sets_address(), BuyerChange::Address),
        (is_cash_prepaid || chooses_cash, BuyerChange::Payment),
    ];
    changes.into_iter().find_map(|(applies, change)| applies.then_some(change))
}
