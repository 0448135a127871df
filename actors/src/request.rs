//! Write requests, consistency levels of reads, and their results.
//!
//! A write has exactly one of three results: it was decided, it was not applied, or its outcome is
//! unknown. An unknown outcome is never reported as *not applied*; see [`crate::submit`].

use std::time::Duration;

use agora_domain::{Answer, Command, KeyRef, document::CodedRefusal, people::Requester, pricing::RateQuestion};
use serde::{Deserialize, Serialize};

use crate::spans::{OpenSpan, SpanValue};

/// Delay before a client retries a write that an overloaded node rejected, in milliseconds. Long
/// enough that the retries alone do not overload the node again.
const RETRY_AFTER_MS: u64 = 1_000;
/// Delay before a client retries a write to a contended SKU or account, in milliseconds. Shorter,
/// because contention on one entity ends quickly and does not mean that the node is overloaded.
const CONTENDED_AFTER_MS: u64 = 200;

/// A command, and the idempotency key under which its outcome is stored.
#[derive(Clone, Debug)]
pub struct WriteRequest {
    pub key: KeyRef,
    /// Trace id, shared by all attempts at this request. So an outcome with this trace id comes
    /// from an earlier attempt and is no replay.
    pub trace: u128,
    pub command: Command,
    pub requester: Requester,
}

/// The result of a decided write. It may be a rejection, see [`Answer::Refused`].
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Written {
    pub answer: Answer,
    /// Log index of the entry that contains the transaction.
    pub index: u64,
    /// True if the answer was stored by an earlier request with the same key.
    pub replayed: bool,
    /// Trace id of the request that was decided. On a replay, this is the first request.
    pub trace: u128,
}

/// The reason why a write has no answer: it was not applied, or its outcome is unknown.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, thiserror::Error)]
pub enum WriteError {
    /// No leader is known. Not applied.
    #[error("no leader is known yet")]
    NoLeader,
    /// No majority of the nodes can be reached. Not applied.
    #[error("no majority of the nodes can be reached")]
    NoQuorum,
    /// Too many requests are pending, on the node or for one entity. Not applied.
    #[error("too many pending requests")]
    Overloaded {
        /// Recommended delay before the next attempt.
        retry_after_ms: u64,
    },
    /// This node is shutting down. Not applied.
    #[error("this node is shutting down")]
    ShuttingDown,
    /// The idempotency key was used for a different request. Not applied.
    #[error("the idempotency key was used for another request")]
    KeyReused,
    /// The first request with this key was still in progress at the deadline of this one.
    #[error("the first request with this idempotency key is still in progress")]
    KeyInFlight,
    /// The write may have been applied. It is safe to retry with the same key.
    #[error("the outcome is unknown")]
    Unknown,
    /// Internal error. Not applied.
    #[error("{0}")]
    Internal(String),
    /// The cluster is being upgraded, and does not support the request yet. Not applied.
    #[error("the request requires feature level {required}, the cluster has {current}: finish the upgrade")]
    Upgrading {
        required: u32,
        /// The feature level in force.
        current: u32,
    },
    /// The buyer has not passed the queue of a flash sale. Not applied, and not stored, so that a
    /// crowd without tokens writes nothing to the log.
    #[error("the buyer has not passed the queue of {flash_sale_id}")]
    QueueRequired { flash_sale_id: String },
    /// The key was deleted, the session has ended or its rights have changed. Not applied.
    #[error("the access of the client was revoked")]
    Revoked,
    /// The visitor has as many unpaid orders as allowed. Not applied, and not stored, so the same key
    /// works after a payment, and a flood of orders writes nothing to the log.
    #[error("{0}")]
    TooManyUnpaid(CodedRefusal),
    /// The command must be sent again as [`Command::Rated`], with the answers. Not applied, and not stored.
    #[error("the price depends on answers of apps")]
    NeedsRates(Vec<RateQuestion>),
    /// An app has failed, and the shop has no rate to use instead. Not applied, and not stored.
    #[error("the shipping fee or the tax cannot be determined")]
    RatesUnavailable,
}

impl WriteError {
    /// The error returned when this node has too many pending writes.
    pub(crate) const CROWDED: Self = Self::Overloaded { retry_after_ms: RETRY_AFTER_MS };
    /// The error returned when too many requests wait for the same entity.
    pub(crate) const CONTENDED: Self = Self::Overloaded { retry_after_ms: CONTENDED_AFTER_MS };
}

/// The result of one attempt at a write.
#[derive(Debug)]
pub(crate) enum Attempt {
    /// Final: a decision, or an error that another attempt would return again.
    Done(Box<Result<Written, WriteError>>),
    /// This attempt was not applied and never will be. Another attempt may succeed.
    No(WriteError),
    /// The transaction may have reached a journal.
    Unknown,
}

impl Attempt {
    pub(crate) fn done(result: Result<Written, WriteError>) -> Self {
        Self::Done(Box::new(result))
    }

    /// Ends the span of this attempt. The text of an error is omitted, because it may quote the request.
    pub(crate) fn end_span(&self, mut span: OpenSpan) {
        let error = match self {
            Self::Done(result) => {
                if let Ok(written) = &**result {
                    span.set("agora.log_index", SpanValue::Number(written.index));
                }
                result.is_err().then_some("failed")
            }
            Self::No(_) => Some("not applied"),
            Self::Unknown => Some("outcome unknown"),
        };
        span.end(error);
    }

    /// The result returned to other requests waiting on the same idempotency key.
    pub(crate) fn ending(&self) -> Result<Written, WriteError> {
        match self {
            Self::Done(result) => result.as_ref().clone(),
            Self::No(error) => Err(error.clone()),
            Self::Unknown => Err(WriteError::Unknown),
        }
    }
}

/// Required freshness of a read.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Consistency {
    /// Includes every write that was acknowledged before the read began.
    Linearizable,
    /// Includes everything that the leader has applied. Not linearizable, because the leader does
    /// not confirm with a majority that it still leads.
    Leader,
    /// Reads rows no older than `max_staleness`.
    Bounded { max_staleness: Duration },
    /// Reads this node's rows, whatever their age.
    Local,
}

/// The reason why a read could not be answered with the requested consistency.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum ReadError {
    /// No leader is known.
    #[error("no leader is known")]
    NoLeader,
    /// No majority of the nodes can be reached.
    #[error("no majority of the nodes can be reached")]
    NoQuorum,
    /// This node's rows are older than requested, and no read index could be obtained or reached.
    #[error("the rows of this node are older than requested")]
    Stale {
        /// Age of the rows, if known.
        have_ms: Option<u64>,
    },
    /// This node did not apply the entry at `Min-Index` in time.
    #[error("index not reached: applied index {applied}")]
    MinIndexNotReached {
        /// Applied index of this node.
        applied: u64,
    },
    /// This node lost its rows and is rebuilding them from its log.
    #[error("this node is rebuilding its rows: applied index {applied}, required {needed}")]
    Syncing {
        /// Applied index of this node.
        applied: u64,
        /// Applied index from which on reads are possible again.
        needed: u64,
    },
    /// The deadline passed.
    #[error("timed out")]
    Timeout,
    /// The rows could not be read.
    #[error("{0}")]
    Storage(String),
}
