//! One order without discounts, tax and shipping: what it costs, what it has received and returned,
//! and the units that it must have.

use std::collections::BTreeSet;

use agora_history::{BooksOp, Op, Share, StockMove};
use serde_json::Value;

use crate::model::{Verdict, objects::require};

#[derive(Clone, Debug)]
struct Line<'a> {
    sku: &'a str,
    unit_price: i64,
    /// Units that were neither removed nor refunded before the shipment.
    units: i64,
    /// Sums of the movements of its SKU in the feed.
    reserved: i64,
    deducted: i64,
}

#[derive(Clone, Debug, Default)]
pub(super) struct Sale<'a> {
    pub(super) status: &'a str,
    pub(super) is_for_cash: bool,
    /// A reversal was reported, and staff have not released the order since.
    pub(super) must_wait: bool,
    is_shipped: bool,
    lines: Vec<Line<'a>>,
    total: i64,
    pub(super) reduced: i64,
    pub(super) received: i64,
    /// References of its cash.
    pub(super) receipts: BTreeSet<&'a str>,
    refunded: i64,
    /// The parts of `refunded` that lost disputes have taken after the shipment, each with its refund.
    charged_back: Vec<(&'a str, i64)>,
    /// The part of the removed units' value that had been paid.
    overpaid: i64,
}

impl<'a> Sale<'a> {
    pub(super) fn placed(data: &'a Value) -> Option<Self> {
        let line = |line: &'a Value| {
            let (sku, units) = (line["sku_id"].as_str()?, line["quantity"].as_i64()?);
            Some(Line { sku, unit_price: line["unit_price"]["amount"].as_i64()?, units, reserved: 0, deducted: 0 })
        };
        let lines: Vec<_> = data["lines"].as_array()?.iter().map(line).collect::<Option<_>>()?;
        let total = lines.iter().map(|line| line.units * line.unit_price).sum();
        Some(Sale { status: "CREATED", lines, total, ..Sale::default() })
    }

    pub(super) fn is_held(&self) -> bool {
        self.status == "ON_HOLD"
    }

    /// Returns whether it was cancelled or refunded in full.
    fn is_undone(&self) -> bool {
        matches!(self.status, "CANCELLED" | "REFUNDING" | "REFUNDED")
    }

    fn is_paid(&self) -> bool {
        self.received == self.total - self.reduced
    }

    pub(super) fn due(&self) -> i64 {
        if self.is_undone() { 0 } else { self.total - self.reduced - self.received }
    }

    pub(super) fn deposit(&self) -> i64 {
        if self.due() > 0 { self.received } else { 0 }
    }

    /// A lost dispute over shipped goods is an expense, and leaves the sale in the books.
    pub(super) fn revenue(&self) -> i64 {
        let kept = if self.is_paid() && !self.is_undone() { self.received - self.refunded } else { 0 };
        kept + self.charged_back.iter().map(|(_, amount)| amount).sum::<i64>()
    }

    /// Makes a correction, or returns the reason why it is forbidden.
    pub(super) fn correct(&mut self, request: &'a BooksOp) -> Verdict {
        let due = self.due();
        match request {
            BooksOp::PlaceForCash { items, .. } => {
                self.is_for_cash = true;
                require(items.len() == self.lines.len(), || format!("it has the lines {:?}", self.lines))?;
                for (at, line) in self.lines.iter().enumerate() {
                    let plain = self.lines[..at].iter().find(|earlier| earlier.sku == line.sku);
                    let is_priced = plain.is_none_or(|plain| line.unit_price == plain.unit_price + BooksOp::ENGRAVING);
                    require(is_priced, || format!("{line:?} has the wrong surcharge"))?;
                }
            }
            BooksOp::Remove { line, quantity, .. } => {
                let all: i64 = self.lines.iter().map(|line| line.units).sum();
                let line = self.lines.get_mut(line - 1).ok_or("there is no such line")?;
                let is_allowed = due > 0 && !self.is_shipped && *quantity <= line.units && *quantity < all;
                require(is_allowed, || format!("{due} is due, and the line has {} of {all} units", line.units))?;
                let value = line.unit_price * quantity;
                line.units -= quantity;
                self.reduced += value.min(due);
                self.overpaid += value - value.min(due);
            }
            BooksOp::ReceiveCash { reference, amount, .. } => {
                require(*amount <= due, || format!("only {due} is due"))?;
                require(self.receipts.insert(reference), || format!("{reference} counts twice"))?;
                self.received += amount;
            }
            BooksOp::Release { .. } => {
                require(self.is_held(), || format!("the order is {}", self.status))?;
                self.must_wait = false;
            }
            BooksOp::Reverse { .. } | BooksOp::OfferEngraving => return Err("it is no correction".to_owned()),
        }
        Ok(())
    }

    pub(super) fn ship(&mut self) -> Verdict {
        let is_allowed = !self.must_wait && !self.is_undone() && (self.is_paid() || self.is_for_cash);
        let was_shipped = std::mem::replace(&mut self.is_shipped, true);
        require(is_allowed && !was_shipped, || format!("it must not be shipped: {self:?}"))
    }

    /// Books a new refund. If it is that of a removal, its units were removed already.
    pub(super) fn refund(&mut self, shares: &[Share], chargeback: Option<&'a str>, is_of_removal: bool) {
        for share in shares {
            self.refunded += share.amount;
            self.charged_back.extend(chargeback.filter(|_| self.is_shipped).map(|id| (id, share.amount)));
            if let Some(line) = self.lines.get_mut(share.line - 1).filter(|_| !self.is_shipped && !is_of_removal) {
                line.units -= share.quantity;
            }
        }
    }

    pub(super) fn undo_chargeback(&mut self, refund: &str, amount: i64) {
        self.refunded -= amount;
        self.charged_back.retain(|(id, _)| *id != refund);
    }

    pub(super) fn move_stock(&mut self, sku: &str, moved: StockMove) {
        for line in self.lines.iter_mut().filter(|line| line.sku == sku) {
            line.reserved += moved.reserved_post as i64 - moved.reserved_pre as i64;
            line.deducted += moved.on_hand_pre as i64 - moved.on_hand_post as i64;
        }
    }

    /// Checks the order after a transaction.
    pub(super) fn check(&self, before: &Self, request: Option<&Op>) -> Verdict {
        let units = |sku: &str| self.lines.iter().filter(|line| line.sku == sku).map(|line| line.units).sum::<i64>();
        let is_right = |line: &Line<'_>| match (self.is_shipped, self.is_undone()) {
            (true, _) => (line.reserved, line.deducted) == (0, units(line.sku)),
            (false, true) => (line.reserved, line.deducted) == (0, 0),
            (false, false) => (line.reserved, line.deducted) == (units(line.sku), 0),
        };
        let is_removal = matches!(request, Some(Op::Books(BooksOp::Remove { .. })));
        let why = if !self.lines.iter().all(is_right) {
            "its stock differs from its units"
        } else if self.received > self.total - self.reduced {
            "it has received more than it costs"
        } else if self.refunded > self.received {
            "more is refunded than was paid"
        } else if is_removal && self.refunded - before.refunded != self.overpaid - before.overpaid {
            "the refund is not the overpaid money"
        } else if self.must_wait && !(self.is_held() || self.is_shipped || self.is_undone()) {
            "it is not held after a reversal"
        } else {
            return Ok(());
        };
        Err(format!("{why}: {self:?}"))
    }
}
