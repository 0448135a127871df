//! Goods that staff add to an order whose lines are final.
//!
//! They are an order of their own, like the replacement of an exchange. So the first order keeps its
//! payment, its invoice and its commissions, and is not affected if the addition is never paid.

use super::{
    command::OrderCommand,
    decide_case::check_not_replacement,
    decision::{OrderDecision, amend, not_allowed},
    hold_reason::HoldReason,
    parts::Part,
    state::Order,
    status::OrderStatus,
};
use crate::{document::CodedRefusal, id::OrderId, sku::LocationId, stock::SkuPolicies};

/// Maximum number of additions to one order, including cancelled ones.
const ADDITIONS_MAX: usize = 10;

pub enum AdditionStep {
    /// Its command depends on the feature level.
    Hold,
    Command(OrderCommand),
}

impl Order {
    /// Returns the order to which this one adds goods.
    pub fn adds_to(&self) -> Option<OrderId> {
        self.latest(|part| if let Part::AddsTo(first) = part { Some(*first) } else { None })
    }

    /// Returns the orders that add goods to this one, oldest first.
    pub fn additions(&self) -> impl Iterator<Item = OrderId> {
        self.parts.iter().filter_map(|(_, part)| if let Part::Addition(id) = part { Some(*id) } else { None })
    }

    /// Returns the location from which this addition can leave, whole, in a parcel of `first`.
    /// One with cash on delivery needs a label of its own.
    pub fn packed_at(&self, first: &Self, policies: &SkuPolicies) -> Option<LocationId> {
        let is_ready = self.status() == OrderStatus::Paid
            && self.requested_refund().is_none()
            && self.cases().iter().all(|hold| !hold.is_open)
            && self.holdings().awaited().next().is_none();
        if !is_ready || self.address() != first.address() {
            return None;
        }

        let parcels = self.proposed_parcels(policies);
        let [(location, _)] = parcels.as_slice() else { return None };
        first.proposed_parcels(policies).iter().any(|(from, _)| from == location).then_some(*location)
    }

    /// Whether this addition would follow `first` to a new address.
    pub fn moves_with(&self, first: &Self) -> bool {
        let is_waiting = |order: &Self| order.status().holds_stock() && !order.was_shipped();
        is_waiting(self) && is_waiting(first) && self.address() == first.address()
    }

    /// Whether the additions of this order must wait for staff. After a cancellation they would travel
    /// without the fee for a parcel.
    pub fn stops_additions(&self) -> bool {
        let has_left_disputed = self.status().is_shipped() && self.blocking_reversal().is_some();
        self.status() == OrderStatus::OnHold || self.status().is_cancelled() || has_left_disputed
    }

    /// Returns how this addition follows a change of its first order, except a shipment.
    pub fn step_to_follow(&self, before: &Self, after: &Self, is_by_buyer: bool) -> Option<AdditionStep> {
        let moved_to = after.address().filter(|new| Some(*new) != before.address());
        let is_cancelled = after.status().is_cancelled() && !before.status().is_cancelled();
        let was_held = before.status() == OrderStatus::OnHold;
        let is_released = was_held && after.status() != OrderStatus::OnHold && !after.status().is_cancelled();
        // Staff who release a disputed order and ship it have accepted the risk.
        let is_sent = after.status().is_shipped() && !before.status().is_shipped();
        let is_stopped = after.stops_additions() && !before.stops_additions() && !is_sent;
        let has_shared_hold = self.hold_reasons() == [HoldReason::FirstOrder];
        let has_same_address = self.address() == before.address();
        let is_unpaid = self.is_editable() || (has_shared_hold && self.received_minor().is_none());

        let command = match moved_to {
            Some(new) if has_same_address => {
                OrderCommand::ChangeAddress { address: Box::new(new.clone()), keeps_price: true, is_by_buyer }
            }
            _ if is_cancelled && is_unpaid => OrderCommand::Cancel { reason: String::new() },
            _ if is_stopped => return Some(AdditionStep::Hold),
            _ if is_released && has_same_address => OrderCommand::EndHold(HoldReason::FirstOrder),
            _ => return None,
        };
        Some(AdditionStep::Command(command))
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
