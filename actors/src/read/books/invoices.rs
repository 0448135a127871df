//! Compares the invoices and credit notes of each order with what it has booked in the ledger.
//!
//! Documents are issued a moment after their step, so an order counts as far as the invoicer has followed it,
//! or should have.

use agora_domain::{
    Order, Uid,
    books::{BooksDifference, BooksResult, BooksRule},
    document::{DocumentBody, TERMS_LEVEL},
    feed_cursor::FeedCursor,
    id::PrefixedId,
    invoices::{Invoice, InvoiceCounter, InvoiceSettings},
    ledger::LedgerAccount,
    order::Share,
    time::MINUTE_MS,
};
use agora_storage::Result;

use super::ledger::credit_sale;
use crate::read::ReadView;

/// Age from which a step must have its documents, in milliseconds.
const ISSUE_DELAY_MS_MAX: i64 = 10 * MINUTE_MS;

pub(super) struct InvoiceCheck {
    settings: InvoiceSettings,
    /// Log index since which orders are invoiced.
    enabled_after: u64,
    /// Log index up to which all documents are issued.
    followed: u64,
}

impl InvoiceCheck {
    /// Returns `None` if the shop has never used invoices, or if older nodes could not read the findings.
    pub(super) fn of(view: &ReadView) -> Result<Option<Self>> {
        if view.state().feature_level < TERMS_LEVEL {
            return Ok(None);
        }
        let Some(counter) = view.content::<InvoiceCounter>(InvoiceCounter::KIND.only_id())? else { return Ok(None) };
        let cursor = view.content::<FeedCursor>(FeedCursor::id_of(Invoice::CONSUMER))?;
        Ok(Some(Self {
            settings: view.content(InvoiceSettings::KIND.only_id())?.unwrap_or_default(),
            enabled_after: counter.enabled_after.unwrap_or(u64::MAX),
            followed: cursor.map_or(0, |cursor| cursor.after),
        }))
    }

    pub(super) fn check_order(&self, view: &ReadView, present: &Order, result: &mut BooksResult) -> Result<()> {
        let (invoiced, invoiced_version) = sum_papers(view, present)?;
        let overdue_ms = view.state().log_time_ms - ISSUE_DELAY_MS_MAX;
        let followed_version =
            present.steps.partition_point(|step| step.index <= self.followed || step.at_ms < overdue_ms) as u64;
        let order = present.clone().at_version(followed_version.max(invoiced_version));
        let chargebacks = view.chargebacks(&order)?;
        let charged_minor = gross_minor(&order, &chargebacks);
        let finding = |rule: BooksRule, found: i64, expected: i64| {
            let plain = BooksDifference::new(rule, Some(order.id.to_string()), None);
            plain.with_figures(found.into(), expected.into(), Some(order.total.currency))
        };

        // Release 0.8 has credited every lost dispute. `POST /invoices` invoices these goods again.
        let is_dispute_credited =
            invoiced.amount_minor != charged_minor && invoiced.amount_minor == gross_minor(&order, &[]);
        let has_papers = invoiced_version > 0;
        if !has_papers || is_dispute_credited {
            let is_due = has_papers || self.settings.due_version(&order, &chargebacks, self.enabled_after).is_some();
            if is_due && order.is_paid() && charged_minor > 0 {
                result.add_open_invoice(finding(BooksRule::InvoiceMissing, invoiced.amount_minor, charged_minor));
            }
            return Ok(());
        }

        if !present.is_paid() && invoiced.amount_minor > 0 {
            let received_minor = present.received_minor().unwrap_or(0);
            result.add_open_invoice(finding(BooksRule::InvoiceUnpaid, invoiced.amount_minor, received_minor));
        }

        let booked = booked(&order, &chargebacks);
        // Before feature level 9, the ledger kept the revenue of unshipped goods beside an equal expense.
        let keeps_revenue = |id: &Uid| !order.was_shipped_before(*id) && order.unsold_by(*id).is_none();
        let is_booked = order.is_paid() && !chargebacks.iter().any(keeps_revenue);
        let sold_minor = if is_booked { booked.amount_minor } else { charged_minor };
        if invoiced.amount_minor != sold_minor {
            result.add(finding(BooksRule::InvoiceTotal, invoiced.amount_minor, sold_minor));
        }
        if order.is_paid() && invoiced.tax_minor != booked.tax_minor {
            result.add(finding(BooksRule::InvoiceTax, invoiced.tax_minor, booked.tax_minor));
        }
        Ok(())
    }
}

/// Returns an order's invoices less its credit notes, and the version that they add up to, which is 0 without any.
fn sum_papers(view: &ReadView, order: &Order) -> Result<(Share, u64)> {
    let mut sum = Share::default();
    let mut version = 0;
    for id in view.document_ids::<Invoice>(Invoice::of_order(order.id), None, false).take(Invoice::PER_ORDER_MAX) {
        let Some(paper) = view.content::<Invoice>(id?.uid())? else { continue };
        sum.amount_minor += paper.kind.sign() * paper.gross_minor;
        sum.tax_minor += paper.kind.sign() * paper.tax_minor;
        version = paper.order_version;
    }
    Ok((sum, version))
}

fn gross_minor(order: &Order, chargebacks: &[Uid]) -> i64 {
    order.charges(chargebacks).iter().map(|line| line.gross_minor).sum()
}

fn booked(order: &Order, chargebacks: &[Uid]) -> Share {
    let mut sum = Share { amount_minor: order.gift_card_sale_minor(chargebacks), tax_minor: 0 };
    credit_sale(order, chargebacks, &mut |account, minor| {
        sum.amount_minor += minor;
        sum.tax_minor += if account == LedgerAccount::TaxPayable { minor } else { 0 };
    });
    sum
}
