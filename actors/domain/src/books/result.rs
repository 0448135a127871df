//! The result of a check of the books.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use super::difference::BooksDifference;

/// Maximum number of listed differences of one area, so that one fault does not hide the others.
const LISTED_PER_AREA_MAX: usize = 20;

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
#[schemars(inline)]
pub struct BooksCounts {
    /// The number that were read.
    pub orders: u64,
    /// The number that were read.
    pub skus: u64,
    /// The number that were read.
    pub payments: u64,
    /// The number that were read.
    pub refunds: u64,
    /// The number that were read.
    pub coupons: u64,
    /// The number that were read.
    pub commissions: u64,
    /// The number that were read.
    pub ledger_accounts: u64,
    /// The number of entries of the audit chain before the first changed one, or of all.
    pub audit_entries: u64,
    /// The number of these entries that were rewritten, for example by an erasure.
    pub rewritten_entries: u64,
}

#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct BooksResult {
    /// The log index of the checked state.
    pub as_of_index: u64,
    /// The extent of the check.
    pub checked: BooksCounts,
    /// The number of all differences.
    pub difference_count: u64,
    /// The first 20 differences of each area.
    pub differences: Vec<BooksDifference>,
    /// The orders that are invoiced and not paid, or paid and not invoiced, if there are any. They
    /// are no differences.
    ///
    /// Stored from feature level 9, like the following field.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub open_invoices: Option<OpenInvoices>,
    /// Absent if the leader had no complete reports to compare with the ledger.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub reports_compared: bool,
}

/// The orders that are invoiced and not paid, or paid and not invoiced. They are no differences.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
#[schemars(inline)]
pub struct OpenInvoices {
    /// Includes the orders that are not listed.
    pub count: u64,
    /// The oldest 20 of `INVOICE_UNPAID` and of `INVOICE_MISSING`. `found` is invoiced, and `expected` is paid.
    pub orders: Vec<BooksDifference>,
}

impl BooksResult {
    pub fn add(&mut self, difference: BooksDifference) {
        self.difference_count += 1;
        if self.differences.iter().filter(|listed| listed.area == difference.area).count() < LISTED_PER_AREA_MAX {
            self.differences.push(difference);
        }
    }

    pub fn add_open_invoice(&mut self, order: BooksDifference) {
        let open = self.open_invoices.get_or_insert_default();
        open.count += 1;
        if open.orders.iter().filter(|listed| listed.rule == order.rule).count() < LISTED_PER_AREA_MAX {
            open.orders.push(order);
        }
    }
}
