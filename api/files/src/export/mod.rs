//! Writes files of products, stock and prices.
//!
//! They can be imported again without a change: codes and texts are exact, although a text that a
//! spreadsheet would run as a formula begins with an apostrophe.

mod lists;
mod products;

pub use lists::{PriceFile, PriceRow, StockFile, StockRow};
pub(crate) use products::plain_columns;
pub use products::{ProductFile, ProductLayout, plain_fields_of};
