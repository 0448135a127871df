//! Facts: the rows that reports sum. Each node derives them from the feed and keeps them in files.

mod archive;
mod batch;
mod calendar;
mod catalogue;
mod columns;
mod derive;
mod error;
mod file;
pub mod forecast;
mod grid;
pub mod groups;
mod product_changes;
mod publish;
mod roll_up;
pub mod row;
mod scan;
mod store;
#[cfg(test)]
mod tests;

pub use archive::{FactArchive, FactLimits, FactPosition};
pub use batch::FactBatch;
pub use catalogue::{write_categories, write_products};
pub use columns::FactColumns;
pub use derive::FactDeriver;
pub use error::FactError;
pub use row::{
    FactDetail, FactKind, FactRow, FactScan, FactSeries, FactSieve, FactSums, LineKeys, OrderKeys, SalesChannel,
};
pub use store::{FactProgress, FactStore};
