//! What an external service has to define to get a lane.

use std::time::Duration;

use agora_domain::{Command, Document, Uid, messages::MessageFault};
use agora_raft::BoxFuture;

#[derive(Clone, Copy, Debug)]
pub struct LaneConfig {
    /// The [`agora_domain::document::Due::lane`] of its documents.
    pub number: u16,
    /// Name of the service in logs, metrics and the API.
    pub name: &'static str,
    /// Maximum number of calls that are in flight or whose result is being committed.
    pub calls_max: usize,
    /// Time after which a call is abandoned and counts as an outage.
    pub timeout: Duration,
}

/// A call without a result. It may have had an effect all the same.
#[derive(Clone, Debug)]
pub struct CallFailure {
    /// Stored and logged, so it must not contain a secret.
    pub message: String,
    /// Whether other calls would probably fail too. Only these failures open the breaker.
    pub is_outage: bool,
    pub cause: Option<CallCause>,
}

impl CallFailure {
    /// A failure that concerns only this call.
    pub fn single(message: impl ToString) -> Self {
        Self { message: message.to_string(), is_outage: false, cause: None }
    }

    pub fn outage(message: impl ToString) -> Self {
        Self { is_outage: true, ..Self::single(message) }
    }
}

/// The kind of a failure. The lane only passes it from [`Connector::run`] to [`Connector::failed`].
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum CallCause {
    /// The call is repeated for as long as after an outage, but opens no breaker.
    PartialOutage,
    /// The call waits for something else, and is repeated without being counted.
    Waiting,
    Message(MessageFault),
}

/// The command that records a call, and what the call shows about the service.
pub enum CallResult {
    /// The service works.
    Answered(Command),
    /// The call shows nothing about the service, usually because no request was needed.
    Skipped(Command),
    Refused(CallRefusal),
    /// The service has refused what a person may have mistyped. It is a failure, and never part of an outage.
    Mistyped {
        reason: String,
        command: Command,
    },
}

/// A refusal that may concern this call alone, or the shop's whole account.
pub struct CallRefusal {
    /// Stored and logged, so it must not contain a secret.
    pub reason: String,
    pub cause: Option<CallCause>,
    /// The recipient or the order. Refusals for the same one count once.
    pub party: Uid,
    /// `None` repeats the call later.
    pub command: Option<Command>,
    /// Whether the call waits as in an outage while the service refuses all. A refusal of money cannot:
    /// a person needs it to choose another way.
    pub can_wait: bool,
}

/// Turns due documents into calls, and their results into commands. The document may change during
/// a call. Each command must move or remove its due time; otherwise the call is repeated later.
pub trait Connector: Send + Sync + 'static {
    /// Makes the call that a document is due for, and returns the command that records its result.
    fn run<'a>(&'a self, document: &'a Document, now_ms: i64) -> BoxFuture<'a, Result<CallResult, CallFailure>>;

    /// Returns the command that records a failure, or `None` if it shall not count.
    fn failed(&self, document: &Document, failure: CallFailure, now_ms: i64) -> Option<Command>;

    /// Maximum number of results that wait for their commit without counting as calls, so that a slow
    /// log does not slow down the lane. A new leader repeats their calls.
    fn uncommitted_max(&self) -> usize {
        0
    }
}
