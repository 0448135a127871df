//! How a request collects its grants and combines them into one transaction.
//!
//! Each request coordinates itself. Its flow (see `flows`) requests a grant from every entity
//! involved, all at once, and puts the granted events into one transaction. A refusal is also
//! stored as a transaction, without events. If an entity replies *not now*, the request drops all
//! its grants, waits until that entity has changed, and then requests the grants one at a time in
//! id order. So a request never holds grants while it waits for an entity to change, and requests
//! cannot deadlock. The only exception are changes of products, one at a time, for which no request
//! with grants waits.

use std::sync::{
    Arc,
    atomic::{AtomicBool, Ordering},
};

use agora_domain::{
    Account, Change, Claim, Document, Entity, Kind, Order, OrderId, Quota, Rejection, Sku, SkuId,
    document::{CodedRefusal, state::UnreadableBody},
    invoices::BillingDetails,
    ledger::Leg,
    people::Requester,
    pricing::{RateAnswers, RateQuestion},
    purchase::PurchaseExtras,
    transaction::Outcome,
};
use agora_raft::BoxFuture;
use agora_storage::rows::Rows;
use tokio::sync::oneshot;

use crate::{
    grant::{Asker, Grant, HostReply},
    hosts::Hosts,
    read::ReadView,
    rulebook::RulesGrant,
    together,
};
pub use crate::{
    ids::{IdMaker, claim_id},
    order_counter::OrderCounter,
};

/// Maximum number of rounds before a request fails as overloaded. Its deadline usually comes first.
const ROUNDS_MAX: usize = 10_000;
/// Number of rounds that a request runs concurrently with others. After that, such requests run one
/// at a time. Otherwise two baskets that need the same last units could make each other drop their
/// grants repeatedly, without end.
const ROUNDS_SIDE_BY_SIDE: usize = 3;

/// The reason why a request was not decided. In every case, nothing has reached the journal.
#[derive(Debug)]
pub enum Undecided {
    /// The reign ended.
    Stale,
    /// Too many requests wait for the same entity.
    Overloaded,
    /// The buyer has not passed the queue of a flash sale.
    QueueRequired {
        flash_sale_id: String,
    },
    /// The visitor has as many unpaid orders as allowed.
    TooManyUnpaid(CodedRefusal),
    /// The price depends on answers of apps that the command lacks.
    NeedsRates(Vec<RateQuestion>),
    RatesUnavailable,
    /// Internal error, such as a row that could not be read.
    Failed(String),
}

/// A decision that is not in the journal yet, with the grants it depends on.
pub struct Decided {
    /// Applied index of the state on which a refusal was decided; 0 if there is none.
    pub decided_at: u64,
    /// Events in the order in which they take effect.
    pub changes: Vec<Change>,
    /// Postings to the ledger.
    pub legs: Vec<Leg>,
    /// Becomes the answer when the transaction is applied.
    pub outcome: Outcome,
    /// To be kept when the transaction is in the journal.
    pub grants: Grants,
}

/// The grants that one request holds. Dropping them returns what they reserved.
#[derive(Default)]
pub struct Grants {
    pub(crate) skus: Vec<Grant<Sku>>,
    pub(crate) orders: Vec<Grant<Order>>,
    pub(crate) accounts: Vec<Grant<Account>>,
    pub(crate) claims: Vec<Grant<Claim>>,
    pub(crate) documents: Vec<Grant<Document>>,
    pub(crate) quotas: Vec<Grant<Quota>>,
    pub(crate) rules: Option<RulesGrant>,
}

impl Grants {
    /// Whether there are none, so that the request may wait for an entity.
    pub(crate) fn is_empty(&self) -> bool {
        let Self { skus, orders, accounts, claims, documents, quotas, rules } = self;
        skus.len() + orders.len() + accounts.len() + claims.len() + documents.len() + quotas.len() == 0
            && rules.is_none()
    }

    /// Keeps all grants. Called when the transaction is in the journal.
    pub fn keep(self) {
        self.skus.into_iter().for_each(Grant::keep);
        self.orders.into_iter().for_each(Grant::keep);
        self.accounts.into_iter().for_each(Grant::keep);
        self.claims.into_iter().for_each(Grant::keep);
        self.documents.into_iter().for_each(Grant::keep);
        self.quotas.into_iter().for_each(Grant::keep);
        self.rules.into_iter().for_each(RulesGrant::keep);
    }
}

/// The reason why a flow stopped early. The flow returns it with `?`, which drops its grants.
pub(crate) enum Halt {
    /// The request is rejected. The second field is the applied index on which this was decided.
    Refuse(Rejection, u64),
    /// This entity cannot decide yet. The request must wait until it has changed.
    NotNow(Kind, u128),
    /// This SKU refuses, but no SKU refuses on a common state of the rows, see [`crate::together`].
    /// The request must wait until this SKU has changed.
    NotTogether(SkuId),
    Undecided(Undecided),
}

impl From<agora_storage::Error> for Halt {
    fn from(error: agora_storage::Error) -> Self {
        Self::Undecided(Undecided::Failed(error.to_string()))
    }
}

impl From<UnreadableBody> for Halt {
    fn from(error: UnreadableBody) -> Self {
        Self::Undecided(Undecided::Failed(error.to_string()))
    }
}

/// How a flow requests grants in one round.
#[derive(Clone, Copy)]
pub(crate) struct Round {
    /// Whether entities are asked one at a time, in id order, and not all at once.
    pub(crate) one_by_one: bool,
    /// Whether refusals by several SKUs must be true of one state of the rows, see
    /// [`crate::together`].
    pub(crate) together: bool,
}

pub(crate) type FlowResult<T> = Result<T, Halt>;

/// What flows need of the journal.
pub trait AppliedJournal: Send + Sync {
    /// Waits until every transaction that is in the journal now has been applied on this node.
    /// Returns false if the reign ends first.
    fn all_applied(&self, reign: u64) -> BoxFuture<'_, bool>;

    /// Returns the feature level in force.
    fn feature_level(&self) -> u32;

    /// Returns the identity of the cluster's history.
    fn lineage(&self) -> u128;
}

/// Decides one request in one reign.
pub struct Checkout<'a> {
    pub hosts: &'a Hosts,
    pub reign: u64,
    /// The sender of the request, whose credential is valid in the rows. Below feature level 8, a
    /// forwarded request does not name its sender, and counts as one with the shop's key.
    pub requester: &'a Requester,
    /// The billing data of the order that the command places, on which its tax can depend.
    pub billing: Option<&'a BillingDetails>,
    /// Empty, or one for each purchase of the command.
    pub extras: &'a [Arc<PurchaseExtras>],
    /// The answers of apps that have come with the command.
    pub rates: Option<&'a RateAnswers>,
    /// Current log time.
    pub now_ms: i64,
    pub ids: &'a IdMaker,
    pub order_counter: &'a OrderCounter,
    /// Time after which an unpaid order expires, in milliseconds.
    pub order_ttl_ms: u64,
    /// The state applied on this node.
    pub rows: Arc<dyn Rows>,
    pub journal: &'a dyn AppliedJournal,
    /// Lock for requests that have received *not now* too often, so that they run one at a time. A
    /// request holds no grants while it waits for this lock.
    pub turnstile: &'a tokio::sync::Mutex<()>,
    /// Whether the request has had to drop its grants and begin again.
    pub is_repeated: AtomicBool,
}

impl Decided {
    /// Returns whether the request or any item of a batch is rejected.
    pub fn refuses(&self) -> bool {
        match &self.outcome {
            Outcome::Refused(_) => true,
            Outcome::Orders(items) => items.iter().any(Result::is_err),
            _ => false,
        }
    }

    /// Creates a decision that changes nothing.
    pub(crate) fn nothing(outcome: Outcome, decided_at: u64) -> Self {
        Self { decided_at, changes: Vec::new(), legs: Vec::new(), outcome, grants: Grants::default() }
    }
}

impl Checkout<'_> {
    pub(crate) fn asker(&self) -> Asker {
        Asker { reign: self.reign, caller: self.requester.actor }
    }

    /// Returns the rows as they are applied now, without the transactions in flight.
    pub(crate) fn view(&self) -> agora_storage::Result<ReadView> {
        ReadView::of(self.rows.as_ref())
    }

    /// Returns the id of a new order. Its number is lost if the order is not placed.
    pub(crate) fn order_id(&self) -> FlowResult<OrderId> {
        let counted = self.order_counter.take(self.rows.as_ref(), self.now_ms, self.reign)?;
        Ok(counted.unwrap_or_else(|| OrderId(self.ids.next(self.now_ms, self.reign))))
    }

    /// Calls a flow until it decides. Between two calls, waits until the entity that replied
    /// *not now* has changed.
    pub(crate) async fn repeat<F>(&self, flow: impl Fn(Round) -> F) -> Result<Decided, Undecided>
    where
        F: Future<Output = FlowResult<Decided>>,
    {
        let mut alone = None;
        let mut apart = 0;
        for round in 0..ROUNDS_MAX {
            if alone.is_none() && round - apart == ROUNDS_SIDE_BY_SIDE {
                alone = Some(self.turnstile.lock().await);
            }
            let together = apart < together::ROUNDS_MAX;
            let halt = match flow(Round { one_by_one: round > 0, together }).await {
                Ok(decided) => return Ok(decided),
                Err(halt) => halt,
            };
            match halt {
                Halt::Refuse(rejection, decided_at) => {
                    return Ok(Decided::nothing(Outcome::Refused(rejection), decided_at));
                }
                Halt::Undecided(undecided) => return Err(undecided),
                Halt::NotNow(kind, id) => self.hosts.settle(self.reign, kind, id).await,
                Halt::NotTogether(id) => {
                    apart += 1;
                    self.hosts.skus.settle(self.reign, id.0.0).await;
                }
            }
            self.is_repeated.store(true, Ordering::Relaxed);
        }
        drop(alone);
        Err(Undecided::Overloaded)
    }
}

/// Waits for the grant of one entity. `rejection` converts the entity's refusal into the rejection
/// of the whole request.
pub(crate) async fn granted<E: Entity>(
    id: u128,
    asked: oneshot::Receiver<HostReply<E>>,
    rejection: impl FnOnce(E::Refusal) -> Rejection,
) -> FlowResult<Grant<E>> {
    match answer(asked).await {
        HostReply::Granted(grant) => Ok(grant),
        HostReply::Refused { refusal, decided_at } => Err(Halt::Refuse(rejection(refusal), decided_at)),
        HostReply::NotNow => Err(Halt::NotNow(E::KIND, id)),
        other => Err(undecided(other)),
    }
}

/// Waits for a reply. If the host has stopped, the node is shutting down, and the reign is over.
pub(crate) async fn answer<E: Entity>(receiver: oneshot::Receiver<HostReply<E>>) -> HostReply<E> {
    receiver.await.unwrap_or(HostReply::Stale)
}

/// Converts a reply that is neither a grant, nor a refusal, nor *not now*.
pub(crate) fn undecided<E: Entity>(reply: HostReply<E>) -> Halt {
    Halt::Undecided(match reply {
        HostReply::Stale => Undecided::Stale,
        HostReply::Failed(message) => Undecided::Failed(message),
        // Only `Overloaded` is left, because the callers have handled the other replies.
        _ => Undecided::Overloaded,
    })
}
