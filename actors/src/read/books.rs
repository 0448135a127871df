//! Checks the books on one state of the rows, in short steps. It needs no running shop.
//!
//! An order and its documents are compared by looking each up from the other. Only sums stay in
//! memory: some for each SKU, agent, promotion and coupon batch, and for each wallet that holds money
//! for an order.

mod budgets;
mod commissions;
mod coupons;
mod invoices;
mod ledger;
mod payments;
mod tally;

use std::ops::Bound;

use agora_apply::{
    chain_check::{ChainCheck, ChainReport},
    schema,
};
use agora_domain::{
    Change, Document, Kind, Order, SkuId,
    agents::{
        AgentBalance, AgentDelivery, AgentMovement, AgentStock, AgentStockBooks, BalanceEntry, Commission, Withdrawal,
    },
    books::{BooksDifference, BooksResult, BooksRule},
    document::DocumentBody,
    payments::{Payment, Refund},
    pricing::{Coupon, CouponBatch, Promotion},
    stock::{Reservation, StockBooks, StockFigure, Transfer},
};
use agora_storage::{Error, Keyspace, Result, key};

use self::{budgets::BudgetSums, coupons::BatchCounts, invoices::InvoiceCheck, tally::BooksTally};
use super::{ReadView, place};

/// Maximum number of rows that one step scans.
const STEP_ROWS_MAX: usize = 200;

type RowCheck = fn(&mut BooksScan, &ReadView, &[u8], &[u8]) -> Result<()>;

/// The passes over the feed (`None`) and over entities. Those that add to a sum come before the one
/// that compares it.
const PASSES: [(Option<Kind>, RowCheck); 6] = [
    (None, |scan, _, key, row| scan.add_events(key, row)),
    (Some(Kind::Order), |scan, view, _, row| scan.add_order(view, &schema::decode_entity(row)?.0)),
    (Some(Kind::Document), |scan, view, _, row| scan.add_document(view, &schema::decode_entity(row)?.0)),
    (Some(Kind::Sku), |scan, _, _, row| schema::decode_entity(row).map(|(sku, _)| scan.stock.add_row(&sku))),
    (Some(Kind::Account), |scan, view, _, row| {
        ledger::check_account(view, &schema::decode_entity(row)?.0, &mut scan.tally)
    }),
    (Some(Kind::Ledger), |scan, view, _, row| ledger::check_row(view, &schema::decode(row)?, &mut scan.tally)),
];

/// A check in progress. All its steps must get the same view.
#[derive(Default)]
pub struct BooksScan {
    chain: ChainCheck,
    /// Position in `PASSES`; `None` while the chain is verified.
    pass: Option<usize>,
    /// Key of the last row of this pass that was checked.
    after: Option<Vec<u8>>,
    /// The last SKU whose archived movements were added.
    resumed: Option<SkuId>,
    tally: BooksTally,
    stock: StockBooks,
    agent_stock: AgentStockBooks,
    batches: BatchCounts,
    budgets: BudgetSums,
    invoices: Option<InvoiceCheck>,
}

impl ReadView {
    /// Checks the books and the audit chain without a pause.
    ///
    /// # Errors
    /// Storage errors. A difference is no error.
    pub fn check_books(&self) -> Result<BooksResult> {
        let mut scan = BooksScan::default();
        loop {
            if let Some(result) = scan.step(self)? {
                return Ok(result);
            }
        }
    }

    pub(crate) fn chain_step(&self, check: &mut ChainCheck) -> Result<Option<ChainReport>> {
        check.step(self.view.as_ref())
    }
}

impl BooksScan {
    /// Checks some more rows. The last step returns the result.
    ///
    /// # Errors
    /// Storage errors.
    pub fn step(&mut self, view: &ReadView) -> Result<Option<BooksResult>> {
        let Some(pass) = self.pass else { return self.verify_chain(view).map(|()| None) };
        let Some(&(kind, check)) = PASSES.get(pass) else { return std::mem::take(self).finish(view).map(Some) };
        let (keyspace, first, end) =
            kind.map_or((Keyspace::Feed, [0], [u8::MAX]), |kind| (Keyspace::Entity, [kind as u8], [kind as u8 + 1]));
        if kind.is_none() && self.after.is_none() {
            let sums = view.archived_stock(self.resumed)?;
            if let Some((last, _)) = sums.last() {
                self.resumed = Some(*last);
                self.stock.resume(sums);
                return Ok(None);
            }
            self.after = Some(key::feed(view.archived_through()?, u32::MAX).to_vec());
        }
        let after = self.after.take();
        let from = after.as_deref().map_or(Bound::Included(first.as_slice()), Bound::Excluded);
        for row in view.view.scan(keyspace, from, Bound::Excluded(&end), false).take(STEP_ROWS_MAX) {
            let (key, value) = row?;
            check(self, view, &key, &value)?;
            self.after = Some(key);
        }
        if self.after.is_none() {
            self.pass = Some(pass + 1);
        }
        Ok(None)
    }

    fn verify_chain(&mut self, view: &ReadView) -> Result<()> {
        let Some(report) = view.chain_step(&mut self.chain)? else { return Ok(()) };
        self.tally.result.checked.audit_entries = report.entries;
        self.tally.result.checked.rewritten_entries = report.rewritten;
        self.invoices = InvoiceCheck::of(view)?;
        self.pass = Some(0);
        if let Some(entry) = report.first_changed {
            self.tally.result.add(BooksDifference::new(BooksRule::AuditChain, Some(entry.index.to_string()), None));
            // A changed feed proves nothing about the stock, and may be unreadable.
            self.pass = Some(1);
        }
        Ok(())
    }

    fn add_events(&mut self, key: &[u8], row: &[u8]) -> Result<()> {
        let (_, sub @ 1..) = place(key)? else { return Ok(()) };
        for (_, fact) in schema::decode_facts(row, sub)? {
            if let Change::Sku(sku, event) = &fact.change {
                self.stock.add_event(*sku, event);
            }
        }
        Ok(())
    }

    fn add_order(&mut self, view: &ReadView, order: &Order) -> Result<()> {
        self.tally.result.checked.orders += 1;
        self.stock.add_held(StockFigure::Reserved, order.reserved_at());
        self.budgets.add_order(order);
        payments::check_order(view, order, &mut self.tally)?;
        coupons::check_order(view, order, &mut self.tally)?;
        commissions::check_order(view, order, &mut self.tally)?;
        if let Some(invoices) = &self.invoices {
            invoices.check_order(view, order, &mut self.tally.result)?;
        }
        ledger::add_order(view, order, &mut self.tally)
    }

    fn add_document(&mut self, view: &ReadView, document: &Document) -> Result<()> {
        let (id, tally, is_in) = (document.id, &mut self.tally, |list| document.keys.contains(&list));
        if let Some(payment) = content::<Payment>(document)? {
            payments::check_payment(view, id, &payment, tally)?;
        } else if let Some(refund) = content::<Refund>(document)? {
            payments::check_refund(view, id, &refund, tally)?;
        } else if let Some(coupon) = content::<Coupon>(document)? {
            self.batches.add_coupon(&coupon);
            coupons::check_coupon(view, id, &coupon, tally)?;
        } else if document.kind == CouponBatch::KIND.number {
            self.batches.add_batch(id);
        } else if let Some(promotion) = content::<Promotion>(document)? {
            self.budgets.check(view, id, &promotion, &mut tally.result)?;
        } else if let Some(commission) = content::<Commission>(document)? {
            commissions::check_commission(view, id, &commission, tally)?;
        } else if let Some(balance) = content::<AgentBalance>(document)? {
            commissions::add_balance(&balance, tally);
        } else if let Some(entry) = content::<BalanceEntry>(document)? {
            commissions::add_entry(&entry, tally);
        } else if let Some(withdrawal) = content::<Withdrawal>(document)? {
            commissions::add_withdrawal(&withdrawal, tally);
        } else if let Some(reservation) = content::<Reservation>(document)?.filter(|_| is_in(Reservation::HELD)) {
            self.stock.add_reservation(reservation);
        } else if let Some(transfer) = content::<Transfer>(document)?.filter(|_| is_in(Transfer::OPEN)) {
            self.stock.add_transfer(transfer);
        } else if let Some(stock) = content::<AgentStock>(document)? {
            self.agent_stock.add_stock(stock);
        } else if let Some(movement) = content::<AgentMovement>(document)? {
            self.agent_stock.add_movement(movement);
        } else if let Some(delivery) = content::<AgentDelivery>(document)?.filter(|_| is_in(AgentDelivery::OPEN)) {
            self.agent_stock.add_open_delivery(delivery);
        }
        Ok(())
    }

    fn finish(self, view: &ReadView) -> Result<BooksResult> {
        let (mut result, mut stock) = (self.tally.finish(), self.stock.finish());
        self.batches.finish(view, &mut result)?;
        self.agent_stock.finish(&mut stock);
        result.checked.skus = stock.checked.skus;
        result.difference_count += stock.diff_count - stock.diffs.len() as u64;
        stock.diffs.into_iter().for_each(|difference| result.add(difference.into()));
        result.differences.sort_by_key(|difference| difference.rule);
        Ok(BooksResult { as_of_index: view.index(), ..result })
    }
}

/// Returns the content of a document if it is of this kind.
fn content<T: DocumentBody>(document: &Document) -> Result<Option<T>> {
    let content = (document.kind == T::KIND.number).then(|| document.read());
    content.transpose().map_err(|error| Error::corrupt(error.to_string()))
}
