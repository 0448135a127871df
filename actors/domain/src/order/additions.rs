//! Goods that staff add to an order whose lines are final.
//!
//! They are an order of their own, like the replacement of an exchange. So the first order keeps its
//! payment, its invoice and its commissions, and is not affected if the addition is never paid.

use super::{
    decide_case::check_not_replacement,
    decision::{OrderDecision, amend, not_allowed},
    parts::Part,
    state::Order,
    status::OrderStatus,
};
use crate::{document::CodedRefusal, id::OrderId};

/// Maximum number of additions to one order, including cancelled ones.
const ADDITIONS_MAX: usize = 10;

impl Order {
    /// Returns the order to which this one adds goods.
    pub fn adds_to(&self) -> Option<OrderId> {
        self.latest(|part| if let Part::AddsTo(first) = part { Some(*first) } else { None })
    }

    /// Returns the orders that add goods to this one, oldest first.
    pub fn additions(&self) -> impl Iterator<Item = OrderId> {
        self.parts.iter().filter_map(|(_, part)| if let Part::Addition(id) = part { Some(*id) } else { None })
    }
}

pub(super) fn extend(order: &Order, addition: OrderId) -> OrderDecision {
    check_not_replacement(order)?;
    if order.adds_to().is_some() {
        return Err(not_allowed(order, "is an addition: add the items to the first order"));
    }
    if !matches!(order.status(), OrderStatus::Paid | OrderStatus::Confirmed) {
        return Err(not_allowed(order, "does not wait for its shipment: edit it, or place a new order"));
    }
    if order.additions().count() >= ADDITIONS_MAX {
        return Err(CodedRefusal::limit("the additions to the order", ADDITIONS_MAX).into());
    }
    Ok(amend(order, "", vec![Part::Addition(addition)]))
}
