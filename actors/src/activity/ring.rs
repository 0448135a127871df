//! A host's latest decisions, and the counters of its kind of entity.

use std::{borrow::Cow, collections::VecDeque, sync::Arc, time::Duration};

use agora_domain::people::Actor;
use agora_raft::{Counter, Histogram};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use tokio::time::Instant;

/// Maximum number of decisions that a host remembers, in about half a megabyte.
pub const DECISIONS_MAX: usize = 4_096;
/// Maximum number of decided commands of one entity in a report, and of waiting ones.
pub const SHOWN_MAX: usize = 50;

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "SCREAMING_SNAKE_CASE")]
#[schemars(inline)]
pub enum CommandResult {
    Granted,
    Refused,
    NotNow,
    Overloaded,
}

impl CommandResult {
    /// The labels of [`KindCounters::results`].
    pub const LABELS: [&str; 4] = ["granted", "refused", "not_now", "overloaded"];
}

/// Shared by the hosts of one kind of entity.
#[derive(Debug, Default)]
pub struct KindCounters {
    pub results: [Counter; CommandResult::LABELS.len()],
    /// Time from sending a command to its reply.
    pub wait: Histogram,
    /// Entities that were read from their rows.
    pub loads: Counter,
    /// Times that a log entry has changed an entity in memory.
    pub batches: Counter,
    pub batched_events: Counter,
    /// Every undecided command holds a clone, so the count is right wherever a command is dropped.
    pub(crate) ticket: Arc<()>,
}

impl KindCounters {
    /// Returns the number of commands in the mailboxes of the hosts and in the queues of their entities.
    pub fn undecided(&self) -> usize {
        Arc::strong_count(&self.ticket) - 1
    }
}

#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct CommandRecord {
    pub name: Cow<'static, str>,
    pub caller: Actor,
    /// `None` while the command waits.
    pub result: Option<CommandResult>,
    pub reason: Option<Cow<'static, str>>,
    pub wait: Duration,
}

/// The entity, the time of its decision, and the command.
pub(crate) type PastDecision = (u128, Instant, CommandRecord);

#[derive(Debug, Default, Serialize, Deserialize)]
pub struct PendingWork {
    /// Grants that are neither applied nor dropped.
    pub in_flight: usize,
    /// Queued commands, and requests that will repeat theirs when the entity has changed.
    pub waiting: usize,
    /// The first queued commands.
    pub queue: Vec<CommandRecord>,
}

/// One host at one moment.
pub struct HostActivity {
    /// Oldest first.
    pub(crate) decisions: VecDeque<PastDecision>,
    pub(crate) pending: Vec<(u128, PendingWork)>,
}

pub(crate) struct DecisionRing {
    pub(crate) counters: Arc<KindCounters>,
    pub(crate) decisions: VecDeque<PastDecision>,
}

impl DecisionRing {
    pub(crate) fn push(&mut self, decision: PastDecision) {
        if self.decisions.len() == DECISIONS_MAX {
            self.decisions.pop_front();
        }
        self.decisions.push_back(decision);
    }
}
