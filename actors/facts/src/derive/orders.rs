//! The rows of the steps of orders.

use std::{collections::HashMap, rc::Rc};

use agora_actors::ReadView;
use agora_domain::{
    At, Entity, Order, OrderEvent, OrderId, OrderStatus,
    order::{Part, Step},
};
use agora_storage::{Error, Result};

use super::{
    first_sales::FirstSales,
    order_keys::{CartCheckouts, batches_of, continued_order, first_parcel},
    sale_rows::{BookedStep, minutes_between, step_row},
};
use crate::row::{FactKind, FactRow, FactSums};

/// The orders that were read for one entry, as they were after it.
pub(super) type EntryOrders = HashMap<OrderId, Rc<Order>>;

/// Derives the rows of orders for one log entry.
pub(super) struct OrderRows<'a> {
    pub(super) rows: &'a ReadView,
    pub(super) index: u64,
    pub(super) time_ms: i64,
    pub(super) read: EntryOrders,
    pub(super) checkouts: &'a mut CartCheckouts,
    pub(super) first_sales: &'a mut FirstSales,
}

impl OrderRows<'_> {
    pub(super) fn order(&mut self, id: OrderId) -> Result<Rc<Order>> {
        if let Some(order) = self.read.get(&id) {
            return Ok(Rc::clone(order));
        }
        let order =
            self.rows.order(id)?.ok_or_else(|| Error::corrupt(format!("the feed names {id}, which has no row")))?;
        let version = order.steps.partition_point(|step| step.index <= self.index);
        let order = Rc::new(order.at_version(version as u64));
        self.read.insert(id, Rc::clone(&order));
        Ok(order)
    }

    /// Returns the row of a step, with the keys of an order.
    pub(super) fn row(&mut self, kind: FactKind, order: &Order) -> Result<FactRow> {
        let (order_keys, row) = (self.checkouts.keys(order, self.rows)?, step_row(kind, self.index, self.time_ms));
        Ok(FactRow { order: Some(order.id.0), account: Some(order.account), order_keys, ..row })
    }

    pub(super) fn add_step(
        &mut self,
        id: OrderId,
        version: u64,
        event: &OrderEvent,
        out: &mut Vec<FactRow>,
    ) -> Result<()> {
        if event.is_placement() {
            return self.add_placement(event, out);
        }
        if !may_have_rows(event, version) {
            return Ok(());
        }
        let after = Order::clone(&*self.order(id)?).at_version(version);
        let before = after.clone().at_version(version.saturating_sub(1));
        if let Some(booking) = BookedStep::of(&before, &after, &self.rows.chargebacks(&after)?) {
            let is_first = self.first_sales.is_first(&after, self.index, self.time_ms, self.rows)?;
            self.add_sales(&after, &booking, is_first, out)?;
        }
        if continued_order(&after).is_none() { self.add_stages(&before, &after, out) } else { Ok(()) }
    }

    /// Returns the sales and returns that an order had before this entry, at their own times.
    pub(super) fn earlier_sales(&mut self, id: OrderId, is_first: bool) -> Result<Vec<FactRow>> {
        let (order, mut sales) = (self.order(id)?, Vec::new());
        let chargebacks = self.rows.chargebacks(&order)?;
        let at = |version: usize| Order::clone(&order).at_version(version as u64);
        for version in 2..=order.steps.partition_point(|step| step.index < self.index) {
            let after = at(version);
            if let Some(booking) = BookedStep::of(&at(version - 1), &after, &chargebacks) {
                self.add_sales(&after, &booking, is_first, &mut sales)?;
            }
        }
        Ok(sales)
    }

    fn add_placement(&mut self, event: &OrderEvent, out: &mut Vec<FactRow>) -> Result<()> {
        let (mut placed, at) = (None, At { index: self.index, time_ms: self.time_ms });
        Order::evolve(&mut placed, event, at).map_err(|error| Error::corrupt(error.to_string()))?;
        if let Some(order) = placed.filter(|order| continued_order(order).is_none()) {
            let mut row = self.row(FactKind::Placed, &order)?;
            (row.since_ms, row.sums.amount) = (Some(self.time_ms), order.total.minor);
            out.push(row);
        }
        Ok(())
    }

    /// Returns have the keys of their sale, also if the address has changed since.
    fn add_sales(&mut self, order: &Order, booking: &BookedStep, is_first: bool, out: &mut Vec<FactRow>) -> Result<()> {
        let earlier = order.sale_version().filter(|version| *version < order.steps.len());
        let sold = earlier.map(|version| order.clone().at_version(version as u64));
        let mut base = self.row(FactKind::Sale, sold.as_ref().unwrap_or(order))?;
        let returns = self.rows.time_returns()?;
        base.time_ms = order.steps.last().map_or(self.time_ms, |step| returns.entry_ms(step.index, step.at_ms));
        (base.sums, base.order_keys.is_returning) = (FactSums::default(), !is_first);
        base.account = Some(self.first_sales.buyer(order.account, self.index, self.rows)?);
        base.line_keys.coupon_batches = batches_of(order, self.rows)?;
        booking.add_rows(order, &base, out);
        Ok(())
    }

    fn add_stages(&mut self, before: &Order, after: &Order, out: &mut Vec<FactRow>) -> Result<()> {
        let reached = stages(before).into_iter().zip(stages(after)).filter(|((_, was), (_, is))| *is && !*was);
        let mut reached = reached.map(|((kind, _), _)| kind).peekable();
        if reached.peek().is_none() {
            return Ok(());
        }
        let base = self.row(FactKind::Placed, after)?;
        let returns = self.rows.time_returns()?;
        let counted_ms = |step: &Step| returns.entry_ms(step.index, step.at_ms);
        for kind in reached {
            let mut row = FactRow { kind, ..base.clone() };
            let is_ready = |status| matches!(status, OrderStatus::Paid | OrderStatus::Confirmed);
            if matches!(kind, FactKind::Dispatched | FactKind::Delivered) {
                let ready = || after.steps.iter().find(|step| is_ready(step.status));
                let start = if kind == FactKind::Dispatched { ready() } else { first_parcel(after) };
                row.minutes = Some(start.map_or(0, |step| minutes_between(counted_ms(step), self.time_ms)));
            } else {
                (row.since_ms, row.sums.amount) = (after.steps.first().map(counted_ms), after.payable().minor);
            }
            out.push(row);
        }
        Ok(())
    }
}

/// Returns whether an order has ever reached each stage.
fn stages(order: &Order) -> [(FactKind, bool); 6] {
    let has_begun = order.steps.iter().any(|step| step.status != OrderStatus::Created && !step.status.is_cancelled())
        || order.parts.iter().any(|(_, part)| matches!(part, Part::AttemptOpened(_) | Part::PartialReceipt(_)));
    [
        (FactKind::BeganPayment, has_begun),
        (FactKind::Paid, order.is_paid()),
        (FactKind::Shipped, order.was_shipped()),
        (FactKind::Dispatched, order.was_shipped()),
        (FactKind::Delivered, order.step_to(OrderStatus::Delivered).is_some()),
        (FactKind::Completed, order.step_to(OrderStatus::Completed).is_some()),
    ]
}

/// Spares reading the order for the frequent steps that move no money and reach no stage.
fn may_have_rows(event: &OrderEvent, version: u64) -> bool {
    let counts = |part: &Part| {
        matches!(
            part,
            Part::AttemptOpened(_)
                | Part::Receipt(_)
                | Part::PartialReceipt(_)
                | Part::Reduction(_)
                | Part::Refund(_)
                | Part::RefundUndone(_)
                | Part::Unsold(..)
                | Part::KeptDeposit(_)
                | Part::PromotionTerms(_)
                | Part::TaxCorrection(_)
        )
    };
    match event {
        OrderEvent::Moved { to: OrderStatus::Cancelled, .. } => version > 2,
        OrderEvent::Moved { .. } | OrderEvent::Shipped(_) => true,
        OrderEvent::Stepped { from, to, parts, .. } => {
            let is_quiet = from == to
                || matches!(to, OrderStatus::Created | OrderStatus::OnHold | OrderStatus::Closed)
                || (from.awaits_payment() && to.is_cancelled());
            !is_quiet || parts.iter().any(counts)
        }
        OrderEvent::Placed { .. }
        | OrderEvent::PlacedWithPictures { .. }
        | OrderEvent::PlacedWithParts { .. }
        | OrderEvent::Edited { .. } => false,
    }
}
