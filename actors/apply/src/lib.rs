//! The deterministic state machine: an entry and the rows before it determine the rows after it, on
//! every node alike.
//!
//! This crate makes no decisions, never blocks, reads no clock and does not use the network.
//! [`machine`] turns one Raft entry into one batch of rows. [`table`] evolves copies of the
//! entities, so that a transaction takes effect completely or not at all; `tables` has one table
//! for each kind of entity. `indexes`, `money`, [`feed`] and [`audit`] derive the other rows from
//! the events: index rows, the ledger, the change feed with its audit chain, and the lists of the
//! audit trail. [`schema`] defines the keys and formats of all rows. [`answer`] rebuilds an answer
//! from its stored form.

pub mod answer;
pub mod archive;
pub mod audit;
pub mod chain_check;
pub mod feed;
mod indexes;
mod ledger_history;
pub mod machine;
mod money;
mod rewrite;
pub mod rewrite_plan;
pub mod schema;
pub mod table;
mod tables;
pub mod trim_plan;
mod uncharged;

pub use ledger_history::{Posting, decode_postings, summary_account};
pub use machine::{ApplyFailure, EntryResult, FEATURE_LEVEL, Machine, TransactionResult};
