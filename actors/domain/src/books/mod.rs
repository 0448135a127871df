//! Checks of the books: whether orders, stock, payments, coupons, commissions and the ledger agree.

mod check;
mod difference;

pub use check::{BooksCheck, BooksCounts, BooksOutcome, BooksResult, BooksStatus};
pub use difference::{BooksArea, BooksDifference, BooksRule};
