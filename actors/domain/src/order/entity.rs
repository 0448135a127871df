//! The order as an entity: how events change it, and what every node checks before they do.

use std::{mem, sync::Arc};

use super::{
    command::{OrderCommand, OrderRefusal},
    decide::decide,
    decide_parcel::with_following_steps,
    event::OrderEvent,
    holds::with_holds,
    parts::{Line, Part},
    state::{Order, Step},
    status::{Cause, OrderStatus},
};
use crate::{
    entity::{At, Entity, Impossible, Kind},
    id::OrderId,
    money::Money,
};

impl Entity for Order {
    const KIND: Kind = Kind::Order;
    type Command = OrderCommand;
    type Event = OrderEvent;
    type Terms = Arc<Self>;
    type Refusal = OrderRefusal;
    type Extension = Vec<(u32, Part)>;

    fn extension(&self) -> Option<&Self::Extension> {
        Some(&self.parts).filter(|parts| !parts.is_empty())
    }

    fn set_extension(&mut self, parts: Self::Extension) {
        self.parts = parts;
    }

    fn commutes(_command: &OrderCommand) -> bool {
        false
    }

    fn decide(state: Option<&Self>, command: &OrderCommand) -> Result<Vec<OrderEvent>, OrderRefusal> {
        let order = state.ok_or(OrderRefusal::NotFound)?;
        decide(order, command, None).map(|events| with_following_steps(order, with_holds(order, events)))
    }

    fn evolve(state: &mut Option<Self>, event: &OrderEvent, at: At) -> Result<(), Impossible> {
        match state {
            Some(order) => order.advance(event, at),
            None => placed(event, at).map(|order| *state = Some(order)),
        }
    }

    fn take(&mut self, _event: &OrderEvent) {}

    fn give(&mut self, _event: &OrderEvent) {}

    fn terms(state: Option<&Self>) -> Option<Arc<Self>> {
        state.cloned().map(Arc::new)
    }

    fn index(&self) -> u64 {
        self.steps.last().map_or(0, |step| step.index)
    }
}

fn placed(event: &OrderEvent, at: At) -> Result<Order, Impossible> {
    let (OrderEvent::Placed { id, account, lines, total, held, ttl_ms, note }
    | OrderEvent::PlacedWithPictures { id, account, lines, total, held, ttl_ms, note, .. }
    | OrderEvent::PlacedWithParts { id, account, lines, total, held, ttl_ms, note, .. }) = event
    else {
        return Err(Impossible::because("an event for an order that was never placed"));
    };
    let parts = match event {
        OrderEvent::PlacedWithPictures { pictures, .. } => vec![Part::Pictures(Arc::clone(pictures))],
        _ => event.parts().to_vec(),
    };
    check_contents(*id, lines, *total, &parts)?;
    let mut order = Order {
        id: *id,
        account: *account,
        lines: lines.clone(),
        total: *total,
        held: *held,
        expire_ms: at.time_ms.saturating_add_unsigned(*ttl_ms),
        note: note.clone(),
        steps: Vec::with_capacity(1),
        parts: Vec::with_capacity(parts.len()),
    };
    order.add_step(OrderStatus::Created, Cause::Request, String::new(), parts, at);
    Ok(order)
}

/// Checks that the lines, the total, the bill and the pictures of an order agree.
fn check_contents(id: OrderId, lines: &[Line], total: Money, parts: &[Part]) -> Result<(), Impossible> {
    let sum: i128 = match Part::bill_in(parts) {
        None => lines.iter().map(|line| i128::from(line.total.minor)).sum(),
        Some(bill) => {
            bill.check()?;
            let billed =
                bill.lines.iter().map(|line| (line.sku, line.quantity, Money::new(line.total_minor, bill.currency)));
            if !billed.eq(lines.iter().map(|line| (line.sku, line.quantity, line.total))) {
                return Err(Impossible::because(format!("{id} has other lines than its bill")));
            }
            bill.grand_total().minor.into()
        }
    };
    let mixed = lines.iter().any(|line| line.total.currency != total.currency);
    if lines.is_empty() || mixed || sum != i128::from(total.minor) {
        return Err(Impossible::because(format!("{id} has a total of {total} over lines worth {sum}")));
    }
    parts.iter().try_for_each(|part| match part {
        Part::Pictures(pictures) if pictures.len() != lines.len() => {
            Err(Impossible::because(format!("{id} has {} pictures for {} lines", pictures.len(), lines.len())))
        }
        Part::Pictures(_)
        | Part::Bill(_)
        | Part::FeeParts(_)
        | Part::Tax(_)
        | Part::Fields(_)
        | Part::PromotionTerms(_)
        | Part::Holdings(_)
        | Part::Address(_)
        | Part::PaymentMethod(_)
        | Part::Allocation(_)
        | Part::Bundles(_)
        | Part::Visitor(_)
        | Part::KeptTerms(_)
        | Part::AddsTo(_)
        | Part::DeliveryDays(_)
        | Part::Rates(_)
        | Part::GiftCardLines(_)
        | Part::Agents(_)
        | Part::Restock(_)
        | Part::Manual { .. }
        | Part::Replaces(_) => Ok(()),
        _ => Err(Impossible::because(format!("{id} has a part that belongs to a later step"))),
    })
}

impl Order {
    /// Applies an event that follows the placement.
    ///
    /// # Errors
    /// No correct decision can produce the event. The order is unchanged.
    pub fn advance(&mut self, event: &OrderEvent, at: At) -> Result<(), Impossible> {
        let (id, status, to) = (self.id, self.status(), event.status());
        // Without a part, a step to `Paid` means that the wallet has paid the whole total.
        let can_move = status.next().contains(&to)
            && self.can_become(to)
            && (to != OrderStatus::Paid || self.received_minor().is_none());
        let undoes_refund = matches!(event.parts(), [Part::RefundUndone(_)]);
        self.check_refunds(to, event.parts())?;
        self.check_goods(to, event.parts())?;
        if let [Part::TaxCorrection(tax), billed @ ..] = event.parts() {
            check_contents(id, &self.lines, self.total, billed)?;
            if !self.has_lines_for(tax) || tax.amount_minor() != 0 {
                return Err(Impossible::because(format!("{id} has a correction of more than its tax")));
            }
        }
        let (cause, note, parts) = match event {
            _ if event.is_placement() => return Err(Impossible::because(format!("{id} placed twice"))),
            OrderEvent::Moved { cause, note, .. } if can_move => (*cause, note.clone(), Vec::new()),
            OrderEvent::Shipped(details) if can_move => {
                (Cause::Request, details.text(), vec![Part::ShippingDetails(details.clone())])
            }
            OrderEvent::Stepped { from, cause, note, parts, .. }
                if *from == status && (to == status || undoes_refund || self.can_become(to)) =>
            {
                self.check_payment(to, parts)?;
                (*cause, note.clone(), parts.clone())
            }
            OrderEvent::Stepped { cause, note, parts, .. } if event.is_revival() => {
                let is_paid = Part::receipt_in(parts).is_some() && !to.awaits_payment() && to != OrderStatus::Confirmed;
                let unpaid = self.before_expiry().filter(|unpaid| is_paid && unpaid.can_become(to));
                unpaid
                    .ok_or_else(|| Impossible::because(format!("{id} revived without a late payment")))?
                    .check_payment(to, parts)?;
                (*cause, note.clone(), parts.clone())
            }
            OrderEvent::Edited { lines, total, parts } if self.is_editable() => {
                check_contents(id, lines, *total, parts)?;
                if self.bill().is_some() && Part::bill_in(parts).is_none() {
                    return Err(Impossible::because(format!("{id} edited without a new bill")));
                }
                let (lines, total) =
                    (mem::replace(&mut self.lines, lines.clone()), mem::replace(&mut self.total, *total));
                (Cause::Request, String::new(), [&[Part::Replaced { lines, total }], parts.as_slice()].concat())
            }
            _ => return Err(Impossible::because(format!("{id} moved from {} to {}", status.as_str(), to.as_str()))),
        };
        self.add_step(to, cause, note, parts, at);
        Ok(())
    }

    /// Checks that a step pays exactly the amount that is due, or needs no payment.
    fn check_payment(&self, to: OrderStatus, parts: &[Part]) -> Result<(), Impossible> {
        let needs_receipt = match self.status() {
            _ if Part::reduce_to_paid(parts) => false,
            OrderStatus::Created if to == OrderStatus::Paid => self.received_minor().is_some(),
            OrderStatus::Created => matches!(to, OrderStatus::DepositPaid | OrderStatus::AwaitingBalance),
            OrderStatus::Paying => {
                matches!(to, OrderStatus::DepositPaid | OrderStatus::AwaitingBalance | OrderStatus::Paid)
            }
            _ => to == OrderStatus::Paid && !self.is_paid(),
        };
        let (paid, due) = (Part::receipt_in(parts).map(|receipt| receipt.amount), self.amount_due());
        if (needs_receipt || paid.is_some()) && paid != due {
            return Err(Impossible::because(format!("{} received {paid:?} with {due:?} due", self.id)));
        }
        Ok(())
    }

    fn add_step(&mut self, status: OrderStatus, cause: Cause, note: String, parts: Vec<Part>, at: At) {
        self.steps.push(Step { status, at_ms: at.time_ms, index: at.index, cause, note });
        let step = self.steps.len() as u32;
        self.parts.extend(parts.into_iter().map(|part| (step, part)));
    }
}
