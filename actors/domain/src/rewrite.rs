//! New contents for rows that events never change, so that personal data can leave the history.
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
