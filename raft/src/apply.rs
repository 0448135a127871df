//! The interface of the state machine, which the layer above implements: a deterministic function
//! from entries to rows.
//!
//! The engine agrees on bytes, and an [`Apply`] gives them meaning. It is called on one thread, in
//! log order, once per entry, and is the only writer of rows. It returns one outcome per
//! transaction, which the journal delivers to the caller that proposed the transaction.
//!
//! Positions start at 1: index 0 means "nothing yet" everywhere outside the engine.

use std::sync::Arc;

use agora_storage::rows::Rows;
use bytes::Bytes;

/// The replicated state machine.
pub trait Apply: Send + 'static {
    /// The result of a transaction, returned to its proposer on the node that proposed it.
    type Outcome: Send + 'static;

    /// Returns the highest supported feature level. Entries, rows and snapshots with a higher level
    /// are rejected.
    fn feature_level(&self) -> u32;

    /// Applies one entry: writes **one** batch with `APPLIED`, `MEMBERSHIP` (when it changes) and
    /// `STATE`, and returns after the batch is visible in the rows.
    ///
    /// # Errors
    /// Only for problems of this node alone (a storage error, or an entry that it cannot decode):
    /// the node stops.
    fn apply(&mut self, rows: &Arc<dyn Rows>, entry: Committed<'_>) -> Result<Applied<Self::Outcome>, ApplyError>;

    /// Called after the rows were opened, or replaced by an installed snapshot. Must discard
    /// everything cached from older rows.
    ///
    /// # Errors
    /// If the rows cannot be read: the node stops.
    fn reset(&mut self, rows: &Arc<dyn Rows>) -> Result<(), ApplyError>;

    /// Called when readers see the rows of a snapshot. During [`Self::reset`], they still see the old ones.
    fn installed(&mut self) {}
}

/// A committed log entry.
pub struct Committed<'a> {
    /// Position in the log, from 1.
    pub index: u64,
    /// Term of the leader that proposed it.
    pub term: u64,
    pub payload: Payload<'a>,
}

/// The content of an entry.
pub enum Payload<'a> {
    /// A leader's first entry of its term; changes only the applied position.
    Blank,
    /// The members, as opaque bytes to be stored under `meta::MEMBERSHIP` together with this
    /// entry's position.
    Membership(&'a [u8]),
    /// An entry in the format of `agora_storage::entry`.
    Entry(&'a Bytes),
}

/// The result of applying one entry.
pub struct Applied<O> {
    /// One outcome per transaction of the entry, in order; empty for entries without transactions.
    pub outcomes: Vec<O>,
    /// The reign in force after this entry.
    pub reign: u64,
    /// The state after this entry, for comparison between nodes.
    pub state: StateDigest,
    /// Whether the reign must end, because a transaction was rejected that no correct decision
    /// could have produced.
    pub ends_reign: bool,
}

/// A fingerprint of the whole state at one index.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct StateDigest {
    /// Head of the audit chain.
    pub chain_head: [u8; 32],
    /// Order-independent sum of row hashes.
    pub digest: u128,
}

/// The reason why this node must stop.
#[derive(Clone, Debug, thiserror::Error)]
#[error("{message}")]
pub struct ApplyError {
    /// One line that says what happened, with values, and what to do.
    pub message: String,
}

impl ApplyError {
    pub fn new(message: impl std::fmt::Display) -> ApplyError {
        ApplyError { message: message.to_string() }
    }
}
