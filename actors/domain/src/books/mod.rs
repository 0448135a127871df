//! Checks of the books: whether orders, stock, payments, coupons, commissions, invoices, reports and the ledger agree.

mod check;
mod difference;

pub use check::{BooksCheck, BooksCounts, BooksOutcome, BooksResult, BooksStatus, OpenInvoices};
pub use difference::{BooksArea, BooksDifference, BooksRule};
