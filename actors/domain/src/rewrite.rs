//! New contents for rows that events never change, so that personal data can leave the history,
//! and old entries the nodes.
//!
//! The leader decides every byte, so a later release may erase more without changing the result of
//! an old log. These types are stored in the log: never change a struct, and only append variants.

use serde::{Deserialize, Serialize};

use crate::{
    account::Account,
    claim::Claim,
    document::Document,
    id::ClaimId,
    order::{Order, Part},
};

#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct Rewrite {
    /// Log index and sub, with the new row. In ascending order.
    pub feed: Vec<((u64, u32), Vec<u8>)>,
    /// Bucket and hash of the idempotency key, with the new row. In ascending order.
    pub outcomes: Vec<((u32, u128), Vec<u8>)>,
    pub entities: Vec<RewrittenEntity>,
    /// Index rows about the archive of the feed, in ascending order. `None` removes a row.
    pub archive: Vec<(Vec<u8>, Option<Vec<u8>>)>,
    pub trim: Option<FeedTrim>,
}

/// Removes the oldest entries from the feed, after the leader has archived them.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct FeedTrim {
    pub after: u64,
    pub through: u64,
    /// The sum of the hashes of the archived rows.
    pub digest: u128,
}

/// Replaces the state that has the same log index. An entity that has changed since stays as it is.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub enum RewrittenEntity {
    /// An order is encoded without its parts.
    Order(Order, Vec<(u32, Part)>),
    Account(Account),
    Document(Document),
    Claim(ClaimId, Claim),
}

impl From<Order> for RewrittenEntity {
    fn from(mut order: Order) -> Self {
        let parts = std::mem::take(&mut order.parts);
        Self::Order(order, parts)
    }
}
