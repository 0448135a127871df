//! The journal: the queue in front of the log, and the only way for a transaction to enter it.
//!
//! - **Queue and entries.** [`Journal::propose`] appends a transaction to a bounded queue and never
//!   waits. Only a few entries are in flight at once, and the queued transactions become the next
//!   one. So an idle system adds no latency, and batches grow with the load. A busy one waits
//!   briefly for more (`pace.rs`). An entry is encoded once, and gets its log time when it is
//!   closed.
//! - **Reigns.** A reign begins when a fence that this leader proposed is applied here. It ends
//!   with the term, on request, or with the first proposal that fails. Transactions decided in a
//!   reign that has ended are rejected. The next reign begins with a new fence, even within the
//!   same term. Because the journal is the only proposer and the engine keeps the order, nothing
//!   decided before a fence can be applied after it.
//! - **Waiters** belong to the journal, not to a reign. They receive a result when their entry is
//!   applied, or when it can never be: because the engine rejected it, or because a *later fence*
//!   was applied first (from then on, apply rejects entries of older reigns). Until then, the
//!   outcome of an entry that the engine discarded is unknown.
//! - **Log time** follows the voters' clocks as far as they agree, and grows with every entry
//!   (`log_time.rs`). It follows a large jump only with evidence (`clock_gap.rs`).
//! - **Quorum.** Without a recent response from a majority, proposals are rejected with `NoQuorum`,
//!   which means that they are definitely not applied.

mod answer;
mod clock_gap;
mod gate;
mod handle;
mod level;
mod log_time;
mod pace;
#[cfg(test)]
mod tests;

pub use self::answer::Placed;
pub use self::clock_gap::{ClockGap, GAP_MS_MIN, GapState, TimeEvidence, contradict};
pub use self::gate::Reign;
pub(crate) use self::gate::{ReignGate, Settings};
pub(crate) use self::handle::deliver;
pub use self::handle::{Journal, Pending};
pub use self::pace::JOURNAL_WAIT_MAX;
