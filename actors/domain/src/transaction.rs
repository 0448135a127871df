//! The unit of the log: everything that one request changes, and the answer to the request.
//!
//! The leader decides a [`Transaction`] and encodes it once; apply then applies all of it or
//! nothing. It contains events, never commands. Apply derives an [`Answer`] from it, and stores the
//! smaller [`StoredAnswer`] under the idempotency key, from which the same answer can be rebuilt.

use serde::{Deserialize, Serialize};

use crate::{
    account::{Account, AccountEvent},
    claim::ClaimEvent,
    document::{Document, DocumentEvent},
    entity::Kind,
    id::{AccountId, ClaimId, OrderId, SkuId, Uid},
    ledger::Leg,
    order::{Order, OrderEvent},
    quota::QuotaEvent,
    rejection::Rejection,
    rewrite::Rewrite,
    sku::{LocationId, LocationStock, Sku, SkuEvent},
};

/// The hash of an idempotency key, with a fingerprint of the request that used it.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct KeyRef {
    /// Hash of (principal, method, route template, key).
    pub hash: u128,
    /// Hash of the request's body, path parameters and `If-Match`. A request with the same key but
    /// another fingerprint is rejected.
    pub fingerprint: u128,
}

/// An event together with the entity it belongs to.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub enum Change {
    Sku(SkuId, SkuEvent),
    Order(OrderId, OrderEvent),
    Account(AccountId, AccountEvent),
    Claim(ClaimId, ClaimEvent),
    /// Boxed because it is larger than the events of an order, and a change is moved several times.
    Document(Uid, Box<DocumentEvent>),
    Quota(Uid, QuotaEvent),
}

impl Change {
    /// Returns the kind of the entity that changed.
    pub fn kind(&self) -> Kind {
        match self {
            Self::Sku(..) => Kind::Sku,
            Self::Order(..) => Kind::Order,
            Self::Account(..) => Kind::Account,
            Self::Claim(..) => Kind::Claim,
            Self::Document(..) => Kind::Document,
            Self::Quota(..) => Kind::Quota,
        }
    }
}

/// The kind of answer and the ids in it. Apply fills in the state after the transaction.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub enum Outcome {
    /// The SKU after the transaction.
    Sku(SkuId),
    /// Stock levels of these SKUs after the transaction.
    Stocks(Vec<SkuId>),
    /// The account after the transaction.
    Account(AccountId),
    /// The order after the transaction.
    Order(OrderId),
    /// One result for each item of a batch.
    Orders(Vec<Result<OrderId, Rejection>>),
    /// The request was rejected and changed nothing.
    Refused(Rejection),
    /// There is no client, for example when a timer expires an order.
    None,
    /// The document after the transaction.
    Document(Uid),
    /// The transaction removed this document.
    DocumentRemoved(Uid),
    /// The stock of these SKUs at one location, after the transaction.
    LocationStocks(LocationId, Vec<SkuId>),
    /// The transaction also replaces these rows, and has no answer. Used from feature level 8.
    Rewritten(Box<Rewrite>),
}

/// Everything that one request changes. From feature level 8, its [`crate::people::Origin`] follows
/// it in the log.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Transaction {
    /// The request's idempotency key; `None` if no client sent the request, as when an order
    /// expires.
    pub key: Option<KeyRef>,
    /// Trace id of the request.
    pub trace: u128,
    /// Log index of the applied state that a rejection was decided on; 0 if there is none.
    pub decided_at: u64,
    /// Events in the order they take effect.
    pub changes: Vec<Change>,
    /// Postings to the ledger. They must balance.
    pub legs: Vec<Leg>,
    pub outcome: Outcome,
}

/// Stock of one SKU, in units.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct StockLevel {
    pub sku: SkuId,
    /// Units in the warehouse, including reserved ones.
    pub on_hand: u64,
    /// Units reserved for orders.
    pub reserved: u64,
    /// Units that can still be reserved.
    pub available: u64,
    /// Number of changes to the stock.
    pub version: u64,
}

impl From<&Sku> for StockLevel {
    fn from(sku: &Sku) -> Self {
        Self {
            sku: sku.id,
            on_hand: sku.on_hand_units,
            reserved: sku.reserved_units,
            available: sku.available_units(),
            version: sku.stock_version,
        }
    }
}

/// The result of one item of a batch.
pub type ItemAnswer = Result<Order, Rejection>;

/// The answer to a request.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub enum Answer {
    Sku(Box<Sku>),
    Stocks(Vec<StockLevel>),
    Account(Box<Account>),
    /// The order after the request.
    Order {
        order: Box<Order>,
        /// True if the request changed nothing, because the order already had the requested status.
        no_change: bool,
    },
    /// One result for each item of a batch.
    Orders(Vec<ItemAnswer>),
    Refused(Rejection),
    /// There is no client to answer.
    None,
    Document(Box<Document>),
    /// The id of a removed document.
    DocumentRemoved(Uid),
    LocationStocks(Vec<(SkuId, LocationStock)>),
}

/// The part of an answer that is stored under the idempotency key, for at least 24 hours. Orders
/// are stored as id and version, because the state of an order at any version can be rebuilt from
/// its row.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub enum StoredAnswer {
    Sku(Box<Sku>),
    Stocks(Vec<StockLevel>),
    Account(Box<Account>),
    /// The order at the given version.
    Order {
        order: OrderId,
        /// Number of steps that the order had.
        version: u64,
        no_change: bool,
    },
    /// One result for each item of a batch. Its orders are restored as they were placed.
    Orders(Vec<Result<OrderId, Rejection>>),
    Refused(Rejection),
    Document(Box<Document>),
    DocumentRemoved(Uid),
    LocationStocks(Vec<(SkuId, LocationStock)>),
}

/// A row of the outcome keyspaces: the first answer for an idempotency key.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct OutcomeRow {
    /// Fingerprint of the first request, see [`KeyRef::fingerprint`].
    pub fingerprint: u128,
    /// Trace id of the first request.
    pub trace: u128,
    /// Log index of the entry that contains the transaction.
    pub index: u64,
    /// Log index of the applied state that a rejection was decided on; 0 if there is none.
    pub decided_at: u64,
    pub answer: StoredAnswer,
}
