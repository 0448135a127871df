//! The catalogue as RSS for Google Merchant Center and Meta. Nothing of it is stored: `items` reads the
//! products as their pages do, for the `file` and for the list of missing data in `routes`.

pub mod file;
pub mod gross_prices;
mod items;
pub mod kind;
mod missing;
mod pictures;
mod properties;
mod quotes;
mod readers;
pub mod routes;
mod values;
