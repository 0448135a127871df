//! Checks of the books: whether orders, stock, payments, coupons, commissions, invoices, reports and the ledger agree.

mod difference;
mod result;

pub use difference::{BooksArea, BooksDifference, BooksRule};
pub use result::{BooksCounts, BooksResult, OpenInvoices};
