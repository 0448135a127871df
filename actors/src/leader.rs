//! Decides writes on the leader: one request per idempotency key, and one transaction per request,
//! which is proposed to the journal.
//!
//! Every node has a [`Leader`], for its own writes and for those forwarded by other nodes. It
//! decides only while its node is the leader.

use std::{
    sync::{
        Arc,
        atomic::{AtomicI64, AtomicU64, Ordering::SeqCst},
    },
    time::Duration,
};

use agora_apply::{
    TransactionResult, answer,
    schema::{self, OUTCOME_BUCKETS_MAX},
};
use agora_domain::{
    AUDIT_LEVEL, Command, KeyRef, Order, Rejection, Transaction,
    people::{Credential, Requester},
    transaction::{Outcome, OutcomeRow},
};
use agora_raft::{Lost, Pending, Placed, Refused};
use agora_storage::{Keyspace, Rows, StateHeader, codec, meta};
use bytes::Bytes;
use tokio::time::Instant;

use crate::{
    checkout::{AppliedJournal, Checkout, Decided, Grants, Undecided},
    credentials,
    ids::IdMaker,
    inflight::{Entered, InFlight, Ticket},
    node::ShopNode,
    order_counter::OrderCounter,
    purchase_gate::PurchaseStage,
    request::{Attempt, WriteError, WriteRequest, Written},
    spans::{self, OpenSpan, SpanRole},
};

/// Maximum time that a refusal waits until all committed entries are applied. The deadline of the
/// request is earlier.
const CATCH_UP_MAX: Duration = Duration::from_secs(60);

/// Decides writes while this node is the leader.
pub(crate) struct Leader {
    pub(crate) node: Arc<ShopNode>,
    ids: IdMaker,
    order_counter: OrderCounter,
    turnstile: tokio::sync::Mutex<()>,
    inflight: Arc<InFlight>,
    returned: ReturnedTime,
}

/// The sum of all returns of log time. It changes only with a fence, and only rises.
#[derive(Default)]
struct ReturnedTime {
    /// The latest reign that has read it.
    reign: AtomicU64,
    total_ms: AtomicI64,
}

impl ReturnedTime {
    fn total_ms(&self, rows: &dyn Rows, reign: u64) -> agora_storage::Result<i64> {
        if self.reign.load(SeqCst) < reign {
            self.total_ms.fetch_max(schema::load_returns(|keyspace, key| rows.get(keyspace, key))?.total_ms(), SeqCst);
            self.reign.fetch_max(reign, SeqCst);
        }
        Ok(self.total_ms.load(SeqCst))
    }
}

impl Leader {
    pub(crate) fn new(node: Arc<ShopNode>) -> Self {
        let (ids, order_counter) = (IdMaker::default(), OrderCounter::new(Arc::clone(&node.settings)));
        let returned = ReturnedTime::default();
        Self { node, ids, order_counter, turnstile: tokio::sync::Mutex::default(), inflight: Arc::default(), returned }
    }

    /// Decides a write from this node's clients or from another node. `retry` means that an earlier
    /// attempt may have reached a journal.
    pub(crate) async fn decide(&self, request: &WriteRequest, deadline: Instant, retry: bool) -> Attempt {
        let begun = self.node.now();
        let journal = self.node.journal();
        let Some(reign) = journal.reign() else { return Attempt::No(WriteError::NoLeader) };
        if !journal.quorum_fresh() {
            return Attempt::No(WriteError::NoQuorum);
        }
        if let Err(error) = self.check_level(&request.command) {
            return Attempt::No(error);
        }
        let stage = PurchaseStage::of(&request.command);
        // Checked before the lookups below, because a rejection must cost less than a decision.
        if !retry && stage.is_none() && self.node.gates.deciding.is_full() && !self.remembers(request.key.hash) {
            return self.turn_away();
        }
        let mut ticket = match self.inflight.enter(request.key) {
            Entered::First(ticket) => ticket,
            // Not final: the other request may still fail, and then an earlier attempt of this one
            // may use the key.
            Entered::Other => return Attempt::No(WriteError::KeyReused),
            Entered::Full => return self.turn_away(),
            Entered::Same(running) => {
                return match running.wait(deadline).await {
                    Some(Ok(written)) => Attempt::done(Ok(Written { replayed: true, ..written })),
                    Some(Err(WriteError::Unknown)) => Attempt::Unknown,
                    Some(Err(error)) => Attempt::No(error),
                    None => Attempt::done(Err(WriteError::KeyInFlight)),
                };
            }
        };
        match self.known(request.key) {
            Ok(None) => {}
            Ok(Some(result)) => {
                ticket.end(result.clone());
                return Attempt::done(result);
            }
            Err(error) => return Attempt::No(WriteError::Internal(error.to_string())),
        }
        let place = if stage.is_none() { self.node.gates.deciding.enter(retry) } else { None };
        let purchase_place = stage.and_then(|stage| self.node.gates.deciding_purchases.enter(stage, retry));
        if place.is_none() && purchase_place.is_none() {
            return self.turn_away();
        }
        let mut deciding = OpenSpan::child("decide", SpanRole::Internal);
        deciding.set_error(Some("not decided"));
        let propose =
            self.propose(reign.number, Some(request.key), request.trace, &request.requester, &request.command);
        let pending = match tokio::time::timeout_at(deadline, propose).await {
            Ok(Ok(Some(pending))) => pending,
            // A refused command produces no transaction only if it has no key.
            Ok(Ok(None)) => return Attempt::No(WriteError::Internal("a keyed write came to nothing".into())),
            Ok(Err(error)) => {
                ticket.end(Err(error.clone()));
                return Attempt::No(error);
            }
            // Nothing has reached the journal, and all grants have been dropped.
            Err(_) => return Attempt::No(WriteError::CONTENDED),
        };
        ticket.sent();
        deciding.end(None);
        let committing = OpenSpan::child("commit", SpanRole::Internal);
        let stages = &self.node.counters.stages;
        stages.decide.record(begun, pending.since());
        let (ticket, pending, trace) = (Some(ticket), Some(pending), request.trace);
        let mut waiting = Waiting { ticket, pending, applied_at: None, trace };
        let attempt = tokio::time::timeout_at(deadline, waiting.outcome()).await;
        if let Some(applied_at) = waiting.applied_at {
            stages.answer.record(applied_at, self.node.now());
        }
        let attempt = attempt.unwrap_or(Attempt::Unknown);
        attempt.end_span(committing);
        attempt
    }

    /// Checks that the cluster supports a command.
    pub(crate) fn check_level(&self, command: &Command) -> Result<(), WriteError> {
        // Finding the level of a document takes parsing it.
        if self.node.journal().feature_level() >= agora_apply::FEATURE_LEVEL {
            return Ok(());
        }

        let required = command.required_level();
        if required <= 1 {
            return Ok(());
        }
        // The rows do not know the level before their first entry with one.
        let state = self.node.raft.rows().get(Keyspace::Meta, meta::STATE).and_then(|state| {
            state.map_or_else(|| Ok(StateHeader::default()), |bytes| codec::decode::<StateHeader>(&bytes))
        });
        match state.map_err(|error| WriteError::Internal(error.to_string()))?.feature_level {
            0 => Err(WriteError::NoLeader),
            current if current < required => Err(WriteError::Upgrading { required, current }),
            _ => Ok(()),
        }
    }

    fn turn_away(&self) -> Attempt {
        Attempt::No(self.node.overloaded())
    }

    /// Decides a command and proposes its transaction to the journal. Returns `None` if the command
    /// was refused and has no key: it then comes from a timer, and there is no outcome to store.
    pub(crate) async fn propose(
        &self,
        reign: u64,
        key: Option<KeyRef>,
        trace: u128,
        requester: &Requester,
        command: &Command,
    ) -> Result<Option<Pending<TransactionResult>>, WriteError> {
        if requester.credential != Credential::Permanent {
            self.check_credential(requester.credential).await?;
        }
        let journal = self.node.journal();
        let level = journal.feature_level();
        let (command, rates) = match command {
            Command::Rated { command, answers } => (&**command, Some(answers)),
            plain => (plain, None),
        };
        let command = &*command.at_level(|| level);
        self.node.hosts.open(reign);
        let checkout = Checkout {
            hosts: &self.node.hosts,
            reign,
            requester,
            now_ms: journal.log_time_ms(),
            ids: &self.ids,
            order_counter: &self.order_counter,
            order_ttl_ms: self.node.order_ttl_ms(),
            rows: self.node.raft.rows(),
            journal: self,
            turnstile: &self.turnstile,
            is_repeated: false.into(),
            billing: command.billing(),
            extras: command.extras(),
            rates,
        };
        let undecided = |undecided| match undecided {
            Undecided::Stale => WriteError::NoLeader,
            Undecided::Overloaded => WriteError::CONTENDED,
            Undecided::NeedsRates(questions) => WriteError::NeedsRates(questions),
            Undecided::RatesUnavailable => WriteError::RatesUnavailable,
            Undecided::QueueRequired { flash_sale_id } => WriteError::QueueRequired { flash_sale_id },
            Undecided::TooManyUnpaid(refusal) => WriteError::TooManyUnpaid(refusal),
            Undecided::Failed(message) => WriteError::Internal(message),
        };
        let fed = self.node.raft.applied_index();
        let mut decided = checkout.decide(command).await.map_err(undecided)?;
        if key.is_some() && decided.refuses() {
            // `None` means that the Raft engine has stopped, so this node is no longer the leader.
            let committed = self.node.raft.committed_index().await.ok_or(WriteError::NoLeader)?;
            if committed > fed {
                // Drop the grants first. Those of a batch would otherwise conflict with the second
                // decision.
                drop(decided);
                self.catch_up(committed).await?;
                decided = checkout.decide(command).await.map_err(undecided)?;
            }
        }
        let Decided { decided_at, changes, legs, outcome, mut grants } = decided;
        if key.is_none() && matches!(outcome, Outcome::Refused(_)) {
            return Ok(None);
        }
        spans::note_causes(&changes);
        let transaction = Transaction { key, trace, decided_at, changes, legs, outcome };
        let mut encoded = codec::encode(&transaction);
        if level >= AUDIT_LEVEL && !transaction.changes.is_empty() {
            codec::encode_into(&requester.origin(), &mut encoded);
        }
        let mut proposed = journal.propose(reign, Bytes::from(encoded));
        if let (Err(Refused::TooLarge { bytes_max, .. }), Some(_)) = (&proposed, key) {
            // The request changes too much, such as many orders with many lines and long names.
            // This is no internal error, so the request is refused like any other, and its grants
            // are dropped.
            grants = Grants::default();
            let limit = *bytes_max as u64;
            let rejection = Rejection::LimitExceeded { what: "bytes of what one request changes".to_owned(), limit };
            let outcome = Outcome::Refused(rejection);
            let refused = Transaction { changes: Vec::new(), legs: Vec::new(), outcome, ..transaction };
            proposed = journal.propose(reign, Bytes::from(codec::encode(&refused)));
        }
        match proposed {
            Ok(pending) => {
                grants.keep();
                Ok(Some(pending))
            }
            Err(refused) => Err(match refused {
                Refused::ReignOver | Refused::Draining => WriteError::NoLeader,
                Refused::NoQuorum => WriteError::NoQuorum,
                Refused::Overloaded => self.node.overloaded(),
                Refused::TooLarge { .. } => WriteError::Internal(refused.to_string()),
            }),
        }
    }

    /// Checks a credential in this leader's rows, which contain every revocation that was
    /// acknowledged. The node that admitted the client may lag behind.
    async fn check_credential(&self, credential: Credential) -> Result<(), WriteError> {
        let is_valid = || {
            let rows = self.node.raft.rows();
            credentials::is_valid(credential, &|keyspace, key| rows.get(keyspace, key))
                .map_err(|error| WriteError::Internal(error.to_string()))
        };
        if is_valid()? {
            return Ok(());
        }
        // That node may also be ahead, and know of a new role already.
        self.catch_up(self.node.raft.committed_index().await.ok_or(WriteError::NoLeader)?).await?;
        if is_valid()? { Ok(()) } else { Err(WriteError::Revoked) }
    }

    /// Waits until all committed entries are applied to the entities. Called before a request is
    /// refused.
    ///
    /// A follower may apply an entry before this leader does, and a client may read it there and
    /// then send a request here. Granting the request on the older state is safe, because the
    /// entries not yet applied here can only increase what is available. Refusing it is not safe,
    /// because the client has already seen the units that the refusal would deny.
    async fn catch_up(&self, committed: u64) -> Result<(), WriteError> {
        // The caller's deadline usually ends the wait. This one is for a node that is shutting down
        // and applies no further entries.
        let until = Instant::now() + CATCH_UP_MAX;
        self.node.raft.wait_applied(committed, until).await.map_err(|_| WriteError::NoLeader)
    }

    /// Returns whether a request with this key is in progress on this node or was decided recently.
    pub(crate) fn remembers(&self, hash: u128) -> bool {
        self.inflight.holds(hash) || !matches!(self.kept(hash), Ok(None))
    }

    /// Returns the outcome stored under a key's hash, if any. This is very cheap for a new key.
    fn kept(&self, hash: u128) -> agora_storage::Result<Option<OutcomeRow>> {
        let rows = self.node.raft.rows();
        let journal = self.node.journal();
        let returned_ms = self.returned.total_ms(rows.as_ref(), journal.reign().map_or(0, |reign| reign.number))?;
        // Search one bucket more than are kept, because the next applied entry may still belong to
        // the bucket before the current one.
        let newest = schema::outcome_bucket(journal.log_time_ms() + returned_ms);
        let newest_first = (newest.saturating_sub(OUTCOME_BUCKETS_MAX as u32)..=newest).rev();
        answer::find_outcome(newest_first, hash, |keyspace, key| rows.get(keyspace, key))
    }

    /// Returns the result stored by an earlier request with this key, if any. If that was a
    /// different request, the result is [`WriteError::KeyReused`].
    fn known(&self, key: KeyRef) -> agora_storage::Result<Option<Result<Written, WriteError>>> {
        let Some(row) = self.kept(key.hash)? else { return Ok(None) };
        if row.fingerprint != key.fingerprint {
            return Ok(Some(Err(WriteError::KeyReused)));
        }
        let answer = answer::restore(row.answer, |id| schema::load::<Order>(self.node.raft.rows().as_ref(), id.0.0))?;
        Ok(Some(Ok(Written { answer, index: row.index, replayed: true, trace: row.trace })))
    }
}

impl AppliedJournal for Leader {
    fn all_applied(&self, reign: u64) -> agora_raft::BoxFuture<'_, bool> {
        // Transactions are applied in the order of the journal. When an empty one at its end has been
        // applied, all earlier ones have, too.
        let last = Transaction {
            key: None,
            trace: 0,
            decided_at: 0,
            changes: Vec::new(),
            legs: Vec::new(),
            outcome: Outcome::None,
        };
        Box::pin(async move {
            let Ok(pending) = self.node.journal().propose(reign, Bytes::from(codec::encode(&last))) else {
                return false;
            };
            pending.await.is_ok_and(|placed| matches!(placed.outcome, TransactionResult::Applied(_)))
        })
    }

    fn feature_level(&self) -> u32 {
        self.node.journal().feature_level()
    }

    fn lineage(&self) -> u128 {
        self.node.raft.status().lineage
    }
}

/// A transaction in the journal. Even if its request is cancelled, the key stays in use until the
/// outcome is known.
struct Waiting {
    ticket: Option<Ticket>,
    pending: Option<Pending<TransactionResult>>,
    /// Time at which the transaction was applied to the rows.
    applied_at: Option<Duration>,
    trace: u128,
}

impl Waiting {
    async fn outcome(&mut self) -> Attempt {
        let Some(pending) = self.pending.as_mut() else { return Attempt::Unknown };
        let placed = pending.await;
        self.applied_at = placed.as_ref().ok().map(|placed| placed.applied_at);
        let attempt = fate(placed, self.trace);
        self.pending = None;
        if let Some(ticket) = self.ticket.take() {
            ticket.end(attempt.ending());
        }
        attempt
    }
}

impl Drop for Waiting {
    fn drop(&mut self) {
        if let (Some(ticket), Some(pending)) = (self.ticket.take(), self.pending.take()) {
            let trace = self.trace;
            if let Ok(runtime) = tokio::runtime::Handle::try_current() {
                // The task must not contain a `Waiting`: a runtime that shuts down drops the task
                // at once, and this would spawn the next one.
                runtime.spawn(async move { ticket.end(fate(pending.await, trace).ending()) });
            }
        }
    }
}

fn fate(placed: Result<Placed<TransactionResult>, Lost>, trace: u128) -> Attempt {
    match placed {
        Ok(placed) => match placed.outcome {
            TransactionResult::Applied(answer) => {
                Attempt::done(Ok(Written { answer, index: placed.index, replayed: false, trace }))
            }
            TransactionResult::Replayed { answer, index, trace } => {
                Attempt::done(Ok(Written { answer, index, replayed: true, trace }))
            }
            TransactionResult::KeyReused => Attempt::done(Err(WriteError::KeyReused)),
            TransactionResult::Fenced => Attempt::No(WriteError::NoLeader),
            TransactionResult::Impossible(reason) => {
                Attempt::done(Err(WriteError::Internal(format!("rejected when it was applied: {reason}"))))
            }
        },
        Err(Lost::NeverApplied) => Attempt::No(WriteError::NoLeader),
        Err(Lost::Unknown) => Attempt::Unknown,
    }
}

/// Removes the entities of each reign that is over. This frees their memory and wakes the requests
/// that wait for them.
pub(crate) async fn watch_reigns(node: Arc<ShopNode>) {
    let mut reigns = node.journal().reign_watch();
    let mut stopping = node.stopping();
    loop {
        reigns.mark_unchanged();
        // Several reigns may begin and end between two iterations, so it is not enough to compare
        // with the last one seen. `opened` must be read before the current reign: if there is no
        // current reign, every reign opened before is over, because numbers are never reused.
        let opened = node.hosts.opened();
        let over = node.journal().reign().map_or(opened, |reign| reign.number.saturating_sub(1));
        node.hosts.forget(over);
        tokio::select! {
            changed = reigns.changed() => if changed.is_err() { return },
            _ = stopping.wait_for(|stop| *stop) => return,
        }
    }
}
