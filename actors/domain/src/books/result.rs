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
    pub orders: u64,
    pub skus: u64,
    pub payments: u64,
    pub refunds: u64,
    pub coupons: u64,
    pub commissions: u64,
    pub ledger_accounts: u64,
    pub audit_entries: u64,
    pub rewritten_entries: u64,
}

#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct BooksResult {
    /// Log index of the state that was checked.
    pub as_of_index: u64,
    pub checked: BooksCounts,
    /// Includes the differences that are not listed.
    pub difference_count: u64,
    pub differences: Vec<BooksDifference>,
    /// Stored from feature level 9, like the following field.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub open_invoices: Option<OpenInvoices>,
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
