//! The events of an order. They are stored in the log and the feed: append only.

use std::sync::Arc;

use serde::{Deserialize, Serialize};

use super::{
    parts::{Line, LinePictures, Part, ShippingDetails},
    payment::PaymentMethod,
    status::{Cause, OrderStatus},
};
use crate::{
    id::{AccountId, OrderId},
    money::Money,
    sku::LocatedUnits,
};

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub enum OrderEvent {
    Placed {
        id: OrderId,
        account: AccountId,
        lines: Arc<[Line]>,
        total: Money,
        /// True if the total is held in the wallet.
        held: bool,
        /// Time to pay, in milliseconds from the log time of this event.
        ttl_ms: u64,
        note: String,
    },
    /// The status changed.
    Moved { to: OrderStatus, cause: Cause, note: String },
    /// The order was shipped with a carrier or tracking number; without them the event is `Moved`.
    /// Used from feature level 2.
    Shipped(ShippingDetails),
    /// The order was placed, and some of its lines have a picture; without any, the event is
    /// `Placed`. Used from feature level 4.
    PlacedWithPictures {
        id: OrderId,
        account: AccountId,
        lines: Arc<[Line]>,
        total: Money,
        held: bool,
        ttl_ms: u64,
        note: String,
        /// As many as there are lines.
        pictures: LinePictures,
    },
    /// The order was placed with more than lines and pictures. Used from feature level 5, like all
    /// following variants.
    PlacedWithParts {
        id: OrderId,
        account: AccountId,
        /// The lines of the bill, including gifts.
        lines: Arc<[Line]>,
        /// The grand total of the bill.
        total: Money,
        /// True if the first payment is held in the wallet: the total, or the deposit of a presale.
        held: bool,
        ttl_ms: u64,
        note: String,
        parts: Vec<Part>,
    },
    /// A step that `Moved` and `Shipped` cannot express. If `from` equals `to`, it only adds parts.
    Stepped { from: OrderStatus, to: OrderStatus, cause: Cause, note: String, parts: Vec<Part> },
    /// The unpaid order got other lines, with a new bill and new holdings.
    Edited { lines: Arc<[Line]>, total: Money, parts: Vec<Part> },
}

impl OrderEvent {
    /// Returns the oldest event that can express a step.
    pub(super) fn step(from: OrderStatus, to: OrderStatus, cause: Cause, note: String, parts: Vec<Part>) -> Self {
        match (from.next().contains(&to), parts.as_slice()) {
            (true, []) => Self::Moved { to, cause, note },
            (true, [Part::ShippingDetails(details)]) => Self::Shipped(details.clone()),
            _ => Self::Stepped { from, to, cause, note, parts },
        }
    }

    /// Turns `Placed` into `PlacedWithPictures` if there are pictures.
    pub fn with_pictures(self, pictures: Option<LinePictures>) -> Self {
        match (self, pictures) {
            (Self::Placed { id, account, lines, total, held, ttl_ms, note }, Some(pictures)) => {
                Self::PlacedWithPictures { id, account, lines, total, held, ttl_ms, note, pictures }
            }
            (event, _) => event,
        }
    }

    /// Returns the second event of the transaction that places an order, if the order does not wait
    /// for a payment: it costs nothing and `may_be_free`, or it is paid on delivery.
    pub fn after_placing(total: Money, method: Option<PaymentMethod>, may_be_free: bool) -> Option<Self> {
        let to = match method {
            _ if total.minor == 0 && may_be_free => OrderStatus::Paid,
            Some(PaymentMethod::CashOnDelivery) => OrderStatus::Confirmed,
            _ => return None,
        };
        Some(Self::step(OrderStatus::Created, to, Cause::Request, String::new(), Vec::new()))
    }

    /// Returns the step which records that an order has reserved its stock at other locations.
    pub fn reallocation(status: OrderStatus, reserved: Vec<LocatedUnits>) -> Self {
        Self::step(status, status, Cause::Request, String::new(), vec![Part::Allocation(reserved)])
    }

    /// Returns the status of the order after the event.
    pub fn status(&self) -> OrderStatus {
        match self {
            Self::Placed { .. }
            | Self::PlacedWithPictures { .. }
            | Self::PlacedWithParts { .. }
            | Self::Edited { .. } => OrderStatus::Created,
            Self::Moved { to, .. } | Self::Stepped { to, .. } => *to,
            Self::Shipped(_) => OrderStatus::Shipped,
        }
    }

    /// Returns the parts that the event lists. Events before feature level 5 list none.
    pub fn parts(&self) -> &[Part] {
        match self {
            Self::PlacedWithParts { parts, .. } | Self::Stepped { parts, .. } | Self::Edited { parts, .. } => parts,
            Self::Placed { .. } | Self::PlacedWithPictures { .. } | Self::Moved { .. } | Self::Shipped(_) => &[],
        }
    }

    pub fn is_placement(&self) -> bool {
        matches!(self, Self::Placed { .. } | Self::PlacedWithPictures { .. } | Self::PlacedWithParts { .. })
    }

    /// Whether the event gives an existing order an address. An edit repeats an unchanged one.
    pub fn sets_address(&self) -> bool {
        !self.is_placement() && self.parts().iter().any(|part| matches!(part, Part::Address(_)))
    }

    /// Whether the event pays the rest of the total. At most one event of an order does.
    pub fn completes_payment(&self) -> bool {
        match self {
            Self::Moved { to, .. } => *to == OrderStatus::Paid,
            Self::Stepped { to: OrderStatus::DepositPaid | OrderStatus::AwaitingBalance, .. } => false,
            Self::Stepped { from: OrderStatus::Created, to: OrderStatus::Paid, .. } => true,
            _ => Part::receipt_in(self.parts()).is_some() || Part::reduce_to_paid(self.parts()),
        }
    }

    /// Whether the event records a payment, of the total or a part of it. Each payment that an order
    /// takes has one such event, and so has an order that costs nothing.
    pub fn is_payment(&self) -> bool {
        self.parts().iter().any(|part| matches!(part, Part::Receipt(_) | Part::PartialReceipt(_)))
            || (self.completes_payment() && !Part::reduce_to_paid(self.parts()))
    }

    /// Whether the event cancels the order before its shipment. Only an order that a late payment
    /// has revived can have a second such event.
    pub fn is_cancellation(&self) -> bool {
        let is_too_late = |from: OrderStatus| !from.holds_stock() || from == OrderStatus::PartiallyShipped;
        matches!(self.status(), OrderStatus::Refunding | OrderStatus::Cancelled)
            && !matches!(self.parts(), [_, Part::Withdrawn(_)])
            && !matches!(self, Self::Stepped { from, .. } if is_too_late(*from))
    }

    /// Whether a late payment revives the expired order.
    pub fn is_revival(&self) -> bool {
        matches!(self, Self::Stepped { from: OrderStatus::Cancelled, to, .. } if !to.is_cancelled())
    }
}
