//! Turns one log entry into one batch of rows. No other code writes rows.
//!
//! For every transaction of the entry, apply checks its idempotency key, evolves copies of the
//! entities it changes, checks the result, and keeps all of it or nothing. Transactions that no
//! correct decision can produce (negative stock, unbalanced postings, an invalid change of status)
//! or that were decided in another epoch are refused here without any effect, on every node alike,
//! and reported. A bug in a decision therefore costs one request. It never oversells a unit, and
//! never makes the cluster fail on the same entry again and again.

use std::{collections::BTreeMap, ops::Range};

use agora_domain::{
    AUDIT_LEVEL, Answer, At, Change, Impossible, Sku, SkuId, StockLevel, Transaction,
    fact::EntryFact,
    people::Origin,
    rewrite::{Rewrite, RewrittenEntity},
    time_returns::{TimeReturn, TimeReturns},
    transaction::{Outcome, OutcomeRow, StoredAnswer},
};
use agora_storage::{
    Batch, Keyspace, LogPosition, StateHeader, StoredMembership, codec,
    entry::{EntryHeader, EntryKind, EntryReader},
    key, meta,
    rows::Rows,
};

use crate::{
    answer,
    audit::AuditRows,
    feed::{self, Facts},
    indexes::IndexChanges,
    money::{self, Postings},
    rewrite,
    schema::{self, OUTCOME_BUCKETS_MAX},
    tables::Tables,
};

/// The highest feature level that this release can apply. An entry of a higher level stops the
/// node, which must be upgraded first.
///
/// | level | since | new |
/// |---|---|---|
/// | 1 | 0.1 | |
/// | 2 | 0.2 | shipment details in separate fields; a jump of log time deletes no responses |
/// | 3 | 0.3 | documents and quotas; claims can be released |
/// | 4 | 0.4 | imports; orders keep the pictures of their lines |
/// | 5 | 0.5 | pricing rules, coupons, customers and carts; orders with bills, addresses and more statuses |
/// | 6 | 0.6 | payments through providers, refunds and reconciliations |
/// | 7 | 0.7 | stock by location, reservations, transfers, alerts, shipments and after-sales cases |
/// | 8 | 0.8 | the actor of each event, protections, disputes and corrected orders |
/// | 9 | 0.9 | orders that keep their terms; more protections |
/// | 10 | 0.10 | reasons of holds; shortfalls of orders and of stock; gift codes that staff cannot redirect; messages about buyers' changes; the faults of messages; leaps of log time need evidence, and it can return |
pub const FEATURE_LEVEL: u32 = 10;

/// Feature level from which stored responses are deleted by the number of newer buckets instead of
/// by age.
const LEVEL_KEEPS_BUCKETS: u32 = 2;

/// Reasons why this node must stop. Other nodes are not affected.
#[derive(Debug, thiserror::Error)]
pub enum ApplyFailure {
    /// The store failed or contains invalid data.
    #[error("rows: {0}")]
    Storage(#[from] agora_storage::Error),
    /// The entry was written by a newer release.
    #[error("entry {index} has feature level {level}, this release knows {FEATURE_LEVEL}: upgrade this node")]
    NewerLevel {
        /// Log index of the entry.
        index: u64,
        /// Feature level of the entry.
        level: u32,
    },
}

/// The result of one transaction.
#[derive(Clone, Debug, PartialEq)]
pub enum TransactionResult {
    Applied(Answer),
    /// The idempotency key was used before for the same request. The transaction had no effect, and
    /// the first answer is returned again.
    Replayed {
        answer: Answer,
        /// Log index of the entry that contains the first answer.
        index: u64,
        /// Trace id of the first request.
        trace: u128,
    },
    /// The idempotency key was used before for another request. The transaction had no effect.
    KeyReused,
    /// The transaction was decided in another epoch and had no effect.
    Fenced,
    /// No correct decision can produce this transaction. It had no effect; the bug in the decision
    /// must be fixed.
    Impossible(String),
}

/// The result of one entry.
#[derive(Debug)]
pub struct EntryResult {
    /// One result per transaction.
    pub results: Vec<TransactionResult>,
    /// Events that took effect, in order.
    pub changes: Vec<Change>,
    /// Entities that were replaced without an event, before any of `changes` concerned them.
    pub rewritten: Vec<RewrittenEntity>,
    /// Log index and time at which the events took effect.
    pub at: At,
    /// The epoch in which the entry was decided, 0 for entries without transactions.
    pub entry_reign: u64,
    /// The state after the entry.
    pub state: StateHeader,
}

/// Rows that the current entry will write, except entities. The next entry reuses the buffers.
#[derive(Default)]
struct Staged {
    indexes: IndexChanges,
    facts: Facts,
    audit: AuditRows,
    /// Number of events so far.
    events: u32,
    /// Outcome rows: the position of each in `outcome_bytes`.
    outcomes: BTreeMap<u128, Range<usize>>,
    outcome_bytes: Vec<u8>,
    postings: Postings,
    rewrite: Option<Box<Rewrite>>,
}

impl Staged {
    /// Returns the lengths to restore if a transaction is refused. Its outcome and postings are not
    /// included, because they are added only after it was kept.
    fn mark(&self) -> Mark {
        Mark {
            indexes: self.indexes.mark(),
            facts: self.facts.mark(),
            audit: self.audit.mark(),
            events: self.events,
            outcome_bytes: self.outcome_bytes.len(),
        }
    }

    fn back_to(&mut self, mark: Mark) {
        self.indexes.back_to(mark.indexes);
        self.facts.back_to(mark.facts);
        self.audit.back_to(mark.audit);
        self.events = mark.events;
        self.outcome_bytes.truncate(mark.outcome_bytes);
    }

    fn clear(&mut self) {
        self.back_to(Mark::default());
        self.outcomes.clear();
        self.postings.clear();
    }

    /// Returns the outcome rows in the order of their keys.
    fn outcome_rows(&self) -> impl Iterator<Item = (u128, &[u8])> {
        self.outcomes.iter().map(|(hash, at)| (*hash, &self.outcome_bytes[at.clone()]))
    }
}

/// The lengths of the staged data before a transaction.
#[derive(Default)]
struct Mark {
    indexes: (usize, usize),
    facts: (usize, usize),
    audit: usize,
    events: u32,
    outcome_bytes: usize,
}

/// The deterministic state machine over one generation of rows.
#[derive(Default)]
pub struct Machine {
    state: StateHeader,
    returns: TimeReturns,
    staged: Staged,
    /// Number of rows and bytes in the last batch. The next batch reserves the same capacity.
    last_batch: (usize, usize),
    tables: Tables,
}

impl Machine {
    /// Opens the machine over existing rows.
    ///
    /// # Errors
    /// Storage errors.
    pub fn open(rows: &dyn Rows) -> Result<Self, ApplyFailure> {
        let state = match rows.get(Keyspace::Meta, meta::STATE)? {
            Some(bytes) => codec::decode(&bytes)?,
            None => StateHeader::default(),
        };
        let returns = schema::load_returns(|keyspace, key| rows.get(keyspace, key))?;
        Ok(Self { state, returns, staged: Staged::default(), last_batch: (0, 0), tables: Tables::open(rows)? })
    }

    /// The state after the last applied entry.
    pub fn state(&self) -> &StateHeader {
        &self.state
    }

    /// Returns a SKU. One that the last entry has changed is in memory.
    ///
    /// # Errors
    /// Storage errors.
    pub fn sku(&mut self, rows: &dyn Rows, id: SkuId) -> Result<Option<&Sku>, ApplyFailure> {
        Ok(self.tables.skus.get(rows, id.0.0)?)
    }

    /// Applies an entry without transactions.
    ///
    /// # Errors
    /// Storage errors.
    pub fn apply_blank(&mut self, rows: &dyn Rows, position: LogPosition) -> Result<EntryResult, ApplyFailure> {
        self.commit(rows, position, Batch::new(position.index))?;
        Ok(self.nothing_happened(position))
    }

    /// Stores a membership.
    ///
    /// # Errors
    /// Storage errors.
    pub fn apply_membership(
        &mut self,
        rows: &dyn Rows,
        position: LogPosition,
        bytes: &[u8],
    ) -> Result<EntryResult, ApplyFailure> {
        let mut batch = Batch::new(position.index);
        let kept = StoredMembership { at: Some(position), bytes: bytes.to_vec() };
        batch.put_meta(meta::MEMBERSHIP, codec::encode(&kept));
        self.commit(rows, position, batch)?;
        Ok(self.nothing_happened(position))
    }

    /// Applies an entry that the journal wrote.
    ///
    /// # Errors
    /// Storage errors, an entry that cannot be decoded, and an entry of a newer release.
    pub fn apply_entry(
        &mut self,
        rows: &dyn Rows,
        position: LogPosition,
        bytes: &[u8],
    ) -> Result<EntryResult, ApplyFailure> {
        self.apply_for(rows, position, bytes, |_| true)
    }

    /// Applies an entry like [`Machine::apply_entry`], but may omit orders from the answers.
    /// `awaited` receives the header of the entry and returns whether a request on this node may be
    /// waiting for its answers. If not, orders are omitted.
    ///
    /// # Errors
    /// Errors of [`Machine::apply_entry`].
    pub fn apply_for(
        &mut self,
        rows: &dyn Rows,
        position: LogPosition,
        bytes: &[u8],
        awaited: impl FnOnce(&EntryHeader) -> bool,
    ) -> Result<EntryResult, ApplyFailure> {
        let entry = EntryReader::parse(bytes)?;
        let header = entry.header();
        if header.feature_level > FEATURE_LEVEL {
            return Err(ApplyFailure::NewerLevel { index: position.index, level: header.feature_level });
        }
        // The entry that raised the level may not be applied yet when a new leader closes its
        // fence.
        self.state.feature_level = self.state.feature_level.max(header.feature_level);
        if header.kind == EntryKind::Return && header.log_time_ms < self.state.log_time_ms {
            return self.apply_return(rows, position, header.log_time_ms);
        }
        // The leader stamps no other entry with an earlier time than the last one. The maximum only
        // guards against a faulty leader.
        self.state.log_time_ms = self.state.log_time_ms.max(header.log_time_ms);
        let at = At { index: position.index, time_ms: self.state.log_time_ms };
        match header.kind {
            EntryKind::Fence | EntryKind::Return => {
                self.state.reign += 1;
                self.apply_blank(rows, position)
            }
            EntryKind::Checkpoint => self.apply_blank(rows, position),
            EntryKind::Transactions => {
                let reign = header.reign;
                let answers = awaited(header);
                let (rows_last, bytes_last) = self.last_batch;
                let mut batch = Batch::with_capacity(position.index, rows_last, bytes_last);
                let mut staged = std::mem::take(&mut self.staged);
                staged.clear();
                staged.facts.has_sources = self.state.feature_level >= AUDIT_LEVEL;
                let mut result = EntryResult { at, entry_reign: reign, ..self.nothing_happened(position) };
                result.results.reserve_exact(header.count as usize);
                for bytes in entry.transactions() {
                    if reign != self.state.reign {
                        result.results.push(TransactionResult::Fenced);
                        continue;
                    }
                    let (transaction, rest) = codec::take(bytes)?;
                    let origin = if rest.is_empty() { None } else { Some(codec::decode(rest)?) };
                    let became =
                        self.transaction(rows, &mut staged, (transaction, origin), at, answers, &mut result.changes)?;
                    result.results.push(became);
                }
                self.write(&mut staged, &mut batch, at);
                if let Some(rewrite) = staged.rewrite.take() {
                    rewrite::write(rows, &rewrite, self.oldest_bucket(), &mut batch)?;
                    result.rewritten = rewrite.entities;
                }
                self.staged = staged;
                self.commit(rows, position, batch)?;
                result.state = self.state.clone();
                Ok(result)
            }
        }
    }

    fn apply_return(
        &mut self,
        rows: &dyn Rows,
        position: LogPosition,
        to_ms: i64,
    ) -> Result<EntryResult, ApplyFailure> {
        let from_ms = std::mem::replace(&mut self.state.log_time_ms, to_ms);
        self.state.reign += 1;
        self.returns.0.push(TimeReturn { index: position.index, reign: self.state.reign, from_ms, to_ms });

        let mut batch = Batch::new(position.index);
        match rows.get(Keyspace::Index, &schema::RETURNS)? {
            Some(old) => batch.replace(Keyspace::Index, schema::RETURNS, &old, schema::encode(&self.returns)),
            None => batch.insert(Keyspace::Index, schema::RETURNS, schema::encode(&self.returns)),
        }
        self.commit(rows, position, batch)?;
        Ok(self.nothing_happened(position))
    }

    fn nothing_happened(&self, position: LogPosition) -> EntryResult {
        EntryResult {
            results: Vec::new(),
            changes: Vec::new(),
            rewritten: Vec::new(),
            at: At { index: position.index, time_ms: self.state.log_time_ms },
            entry_reign: 0,
            state: self.state.clone(),
        }
    }

    fn commit(&mut self, rows: &dyn Rows, position: LogPosition, mut batch: Batch) -> Result<(), ApplyFailure> {
        self.tables.write(&mut batch);
        self.drop_old_outcomes(&mut batch);
        self.state.digest = self.state.digest.wrapping_add(batch.digest_delta());
        for (bucket, digest) in &mut self.state.outcome_buckets {
            *digest = digest.wrapping_add(batch.bucket_digest_delta(*bucket));
        }
        batch.put_meta(meta::APPLIED, codec::encode(&position));
        batch.put_meta(meta::STATE, codec::encode(&self.state));
        self.last_batch = (batch.len(), batch.bytes());
        rows.commit(batch)?;
        Ok(())
    }

    /// Returns the oldest bucket to keep.
    ///
    /// If age alone decided, a correction of the clock by one day would delete responses that are
    /// one minute old, and a repeated request would then have a second effect. Instead, as many
    /// buckets are kept as cover one day.
    fn oldest_bucket(&self) -> u32 {
        if self.state.feature_level < LEVEL_KEEPS_BUCKETS {
            return schema::outcome_bucket(self.state.log_time_ms).saturating_sub(OUTCOME_BUCKETS_MAX as u32 - 1);
        }
        let mut newest_first = self.state.outcome_buckets.iter().rev().map(|(bucket, _)| *bucket);
        let newest = newest_first.next();
        let (fifth, sixth) = (newest_first.nth(OUTCOME_BUCKETS_MAX - 2), newest_first.next());
        match (newest, sixth) {
            // Log time has jumped between these buckets, and the bucket after the jump may cover
            // only a minute, so one more bucket is kept.
            (Some(newest), Some(sixth)) if newest - sixth > OUTCOME_BUCKETS_MAX as u32 => sixth,
            _ => fifth.unwrap_or(0),
        }
    }

    /// Deletes the buckets that are no longer needed, each as a whole.
    fn drop_old_outcomes(&mut self, batch: &mut Batch) {
        let oldest = self.oldest_bucket();
        self.state.outcome_buckets.retain(|(bucket, digest)| {
            if *bucket < oldest {
                batch.drop_bucket(*bucket, *digest);
            }
            *bucket >= oldest
        });
    }

    /// Writes the entry's indexes, facts, outcomes and postings, and extends the audit chain.
    fn write(&mut self, staged: &mut Staged, batch: &mut Batch, at: At) {
        staged.indexes.write(&mut self.tables.skus, at.index, batch);
        staged.postings.write(at.index, batch);
        staged.audit.write(at.index, batch);
        if staged.facts.is_empty() && staged.outcomes.is_empty() {
            return;
        }
        let outcomes_hash = feed::hash_outcomes(staged.outcome_rows());
        let entry =
            EntryFact { time_ms: at.time_ms, reign: self.state.reign, prev_head: self.state.chain_head, outcomes_hash };
        self.state.chain_head = staged.facts.write(&entry, at.index, batch);
        let bucket = schema::outcome_bucket(at.time_ms + self.returns.total_ms());
        if !staged.outcomes.is_empty() && !self.state.outcome_buckets.iter().any(|(known, _)| *known == bucket) {
            self.state.outcome_buckets.push((bucket, 0));
            self.state.outcome_buckets.sort_unstable();
        }
        for (hash, row) in staged.outcome_rows() {
            batch.insert(Keyspace::Outcomes(bucket), key::outcome(hash), row);
        }
    }

    fn transaction(
        &mut self,
        rows: &dyn Rows,
        staged: &mut Staged,
        (transaction, origin): (Transaction, Option<Origin>),
        at: At,
        answers: bool,
        changes: &mut Vec<Change>,
    ) -> Result<TransactionResult, ApplyFailure> {
        if let Some(keyed) = transaction.key
            && let Some(first) = self.find_key(rows, staged, keyed.hash)?
        {
            if first.fingerprint != keyed.fingerprint {
                return Ok(TransactionResult::KeyReused);
            }
            let orders = &mut self.tables.orders;
            let answer = answer::restore(first.answer, |id| orders.get(rows, id.0.0).map(|order| order.cloned()))?;
            return Ok(TransactionResult::Replayed { answer, index: first.index, trace: first.trace });
        }
        let mark = staged.mark();
        let evolved = match self.evolve(rows, staged, &transaction, origin, at)? {
            // An outcome that names a missing entity is a wrong decision like any other. It must
            // not stop one node after the other.
            Ok(()) => self.answer(rows, &transaction, answers)?.and_then(|(answer, kept)| {
                let kept = transaction.key.zip(kept);
                let outcome = kept.map(|(keyed, kept)| {
                    let row = OutcomeRow {
                        fingerprint: keyed.fingerprint,
                        trace: transaction.trace,
                        index: at.index,
                        decided_at: transaction.decided_at,
                        answer: kept,
                    };
                    let from = staged.outcome_bytes.len();
                    codec::frame_into(schema::ROW_VERSION, &row, &mut staged.outcome_bytes);
                    schema::fits(&staged.outcome_bytes[from..])?;
                    Ok((keyed.hash, from..staged.outcome_bytes.len()))
                });
                Ok((answer, outcome.transpose()?))
            }),
            Err(impossible) => Err(impossible),
        };
        match evolved {
            Ok((answer, outcome)) => {
                self.tables.keep();
                staged.postings.post(
                    rows,
                    &transaction,
                    origin.map(|origin| origin.actor),
                    at,
                    self.state.feature_level,
                )?;
                staged.outcomes.extend(outcome);
                if let Outcome::Rewritten(mut rewrite) = transaction.outcome {
                    rewrite::replace_entities(rows, &mut rewrite, &mut self.tables, &mut staged.indexes)?;
                    staged.rewrite = Some(rewrite);
                }
                changes.extend(transaction.changes);
                Ok(TransactionResult::Applied(answer))
            }
            Err(Impossible(reason)) => {
                staged.back_to(mark);
                self.tables.roll_back();
                Ok(TransactionResult::Impossible(reason))
            }
        }
    }

    fn find_key(&self, rows: &dyn Rows, staged: &Staged, hash: u128) -> Result<Option<OutcomeRow>, ApplyFailure> {
        if let Some(at) = staged.outcomes.get(&hash) {
            return Ok(Some(schema::decode(&staged.outcome_bytes[at.clone()])?));
        }
        // A bucket that is deleted with this entry is no longer read.
        let oldest = self.oldest_bucket();
        let kept = self.state.outcome_buckets.iter().map(|(bucket, _)| *bucket).filter(|bucket| *bucket >= oldest);
        let newest_first = kept.rev();
        Ok(answer::find_outcome(newest_first, hash, |keyspace, key| rows.get(keyspace, key))?)
    }

    /// Evolves all entities that the transaction changes.
    fn evolve(
        &mut self,
        rows: &dyn Rows,
        staged: &mut Staged,
        transaction: &Transaction,
        origin: Option<Origin>,
        at: At,
    ) -> Result<Result<(), Impossible>, ApplyFailure> {
        if let Err(impossible) = money::check(transaction) {
            return Ok(Err(impossible));
        }
        if let Outcome::Rewritten(rewrite) = &transaction.outcome {
            if staged.rewrite.is_some() {
                return Ok(Err(Impossible::because("two rewrites in one entry")));
            }
            if let Err(impossible) = rewrite::check(rows, rewrite, self.state.feature_level)? {
                return Ok(Err(impossible));
            }
        }
        let first_sub = staged.events + 1;
        if let Some(origin) = origin {
            staged.audit.add(rows, &mut self.tables, transaction, origin.actor, first_sub, self.state.feature_level)?;
        }
        let mut events = Vec::with_capacity(transaction.changes.len());
        for (at_sub, change) in (first_sub..).zip(&transaction.changes) {
            match self.tables.evolve(rows, change, at, at_sub, &mut staged.indexes)? {
                Err(impossible) => return Ok(Err(impossible)),
                Ok(event) => events.push(event),
            }
        }
        staged.events += u32::try_from(events.len()).expect("a transaction holds fewer than 2^32 events");
        Ok(staged.facts.add(first_sub, transaction.trace, origin, events))
    }

    /// Returns the answer, built from the state after the transaction, and the form of it that is
    /// stored under the idempotency key.
    fn answer(
        &mut self,
        rows: &dyn Rows,
        transaction: &Transaction,
        answers: bool,
    ) -> Result<Result<(Answer, Option<StoredAnswer>), Impossible>, ApplyFailure> {
        let missing =
            |what: String| Ok(Err(Impossible::because(format!("an outcome names {what}, which does not exist"))));
        let answer = match &transaction.outcome {
            Outcome::Sku(id) => {
                let Some(sku) = self.tables.skus.get(rows, id.0.0)? else { return missing(id.to_string()) };
                Answer::Sku(Box::new(sku.clone()))
            }
            Outcome::Stocks(ids) => {
                let mut levels = Vec::with_capacity(ids.len());
                for id in ids {
                    let Some(sku) = self.tables.skus.get(rows, id.0.0)? else { return missing(id.to_string()) };
                    levels.push(StockLevel::from(sku));
                }
                Answer::Stocks(levels)
            }
            Outcome::LocationStocks(location, ids) => {
                let mut stocks = Vec::with_capacity(ids.len());
                for id in ids {
                    let Some(sku) = self.tables.skus.get(rows, id.0.0)? else { return missing(id.to_string()) };
                    stocks.push((*id, sku.locations().at(*location)));
                }
                Answer::LocationStocks(stocks)
            }
            Outcome::Account(id) => {
                let Some(account) = self.tables.accounts.get(rows, id.0.0)? else { return missing(id.to_string()) };
                Answer::Account(Box::new(account.clone()))
            }
            Outcome::Order(id) => {
                let Some(order) = self.tables.orders.get(rows, id.0.0)? else { return missing(id.to_string()) };
                let no_change = transaction.changes.is_empty();
                let kept = StoredAnswer::Order { order: *id, version: order.version(), no_change };
                let answer = match answers {
                    true => Answer::Order { order: Box::new(order.clone()), no_change },
                    false => Answer::None,
                };
                return Ok(Ok((answer, Some(kept))));
            }
            Outcome::Orders(items) => {
                let mut shown = Vec::with_capacity(items.len());
                for item in items {
                    match item {
                        Ok(id) => match self.tables.orders.get(rows, id.0.0)? {
                            Some(order) if answers => shown.push(Ok(order.clone())),
                            Some(_) => {}
                            None => return missing(id.to_string()),
                        },
                        Err(rejection) => shown.push(Err(rejection.clone())),
                    }
                }
                return Ok(Ok((Answer::Orders(shown), Some(StoredAnswer::Orders(items.clone())))));
            }
            Outcome::Refused(rejection) => Answer::Refused(rejection.clone()),
            Outcome::None | Outcome::Rewritten(_) => Answer::None,
            Outcome::Document(id) => {
                let Some(document) = self.tables.documents.get(rows, id.0)? else {
                    return missing(format!("document {id}"));
                };
                Answer::Document(Box::new(document.clone()))
            }
            Outcome::DocumentRemoved(id) => Answer::DocumentRemoved(*id),
        };
        let kept = answer::store(&answer);
        Ok(Ok((answer, kept)))
    }
}
