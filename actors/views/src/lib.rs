//! Views: data for lists, reports and search that each node derives from the change feed.
//!
//! A view belongs to one node, outside the rows, the digest and snapshots. It is built from the rows
//! and then follows the feed ([`follower`]), so it can be dropped and rebuilt at any time, and a later
//! release can change it without an upgrade of the cluster. Its large tables are in files, and a
//! restart continues from their savepoint.
//!
//! | module | subject |
//! |---|---|
//! | [`view`] | the trait of all views |
//! | [`follower`] | builds a view and keeps it up to date |
//! | `paged`, `savepoint` | tables in files, and their state at one log index |
//! | [`text`] | how texts are compared in a search |
//! | [`skus`], [`customers`], [`orders`] | tables with the fields that lists are filtered and sorted by |
//! | `spelling`, `phrase`, `word_index`, [`products`] | the search for products |
//! | [`listings`] | the price and the availability with which products are listed |
//! | [`contacts`], [`order_numbers`] | what else staff find orders and customers by |
//! | [`tables`] | all tables as one view |
//!
//! **Invariants**
//!
//! - A view that is built from the rows equals one that has followed the feed from its beginning.
//! - A view costs the path of an order nothing while it is not built, and little afterwards: it
//!   lags behind instead of using more than a fifth of a processor.
//! - No code in this crate may panic, because a wrong report must not stop a node.

pub mod contacts;
pub mod customers;
pub mod follower;
pub mod id_hash;
pub mod listings;
pub mod order_numbers;
pub mod orders;
mod paged;
mod phrase;
pub mod products;
mod savepoint;
pub mod skus;
pub mod sorting;
mod spelling;
pub mod tables;
pub mod text;
mod translations;
mod value_file;
pub mod view;
mod word_index;

pub use follower::{Follower, ViewExtent, ViewHome};
pub use orders::{OrderQuery, OrderText};
pub use paged::SharedPages;
pub use phrase::Closeness;
pub use sorting::{SortedPage, sorted_page};
pub use tables::ShopTables;
pub use view::FeedView;
