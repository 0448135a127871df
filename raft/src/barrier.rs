//! Read barriers: only one round is in progress at a time, and all callers that wait meanwhile
//! share the next.
//!
//! A round on the leader is the engine's read index: it notes the commit index, then a majority
//! confirms that it still leads. A follower requests the index from the leader on the control lane.
//! A read index is valid for callers that waited before the round began. Later callers wait for the
//! next round.
//!
//! Any request that is sent after a round began can confirm it. So a leader that is writing entries
//! sends heartbeats for a round only if the responses to its entries take too long.

use std::sync::Arc;
use std::time::Duration;

use openraft::errors::{LinearizableReadError, RaftError};
use openraft::raft::linearizable_read::LinearizerOption;
use openraft::{Raft, ReadPolicy};
use parking_lot::Mutex;
use tokio::sync::{Notify, oneshot};
use tokio::time::Instant;

use crate::counters::Counters;
use crate::error::BarrierError;
use crate::machine::EngineMachine;
use crate::pulse::Pulse;
use crate::rows_cell::RowsCell;
use crate::transport::Lane;
use crate::transport::link::{LinkError, Links, after};
use crate::transport::wire::{self, Barrier, ReadIndex, kind};
use crate::types::TypeConfig;

/// Maximum number of reads that wait for one round.
const WAITING_MAX: usize = 100_000;
/// Timeout of one request to the leader.
const ASK_TIMEOUT: Duration = Duration::from_millis(1_000);
/// Pause before the next attempt if there is no read index.
const RETRY_PAUSE: Duration = Duration::from_millis(20);

/// Maximum time for which a round waits for the responses to entries, before it sends heartbeats.
const ENTRY_WAIT_MAX: Duration = Duration::from_millis(6);

/// The read barriers of a node, shared by all readers.
pub(crate) struct Barriers {
    pulse: Arc<Pulse>,
    rows: Arc<RowsCell>,
    counters: Arc<Counters>,
    links: Arc<Links>,
    waiting: Mutex<Vec<WaitingRead>>,
    bell: Notify,
}

struct WaitingRead {
    /// Whether the read index must be from this node as the leader, because a follower requested
    /// it.
    as_leader: bool,
    answer: oneshot::Sender<ReadIndex>,
}

impl Barriers {
    pub(crate) fn new(pulse: Arc<Pulse>, rows: Arc<RowsCell>, counters: Arc<Counters>, links: Arc<Links>) -> Barriers {
        Barriers { pulse, rows, counters, links, waiting: Mutex::default(), bell: Notify::new() }
    }

    fn join(&self, as_leader: bool) -> Option<oneshot::Receiver<ReadIndex>> {
        let (answer, receiver) = oneshot::channel();
        {
            let mut waiting = self.waiting.lock();
            if waiting.len() >= WAITING_MAX {
                return None;
            }
            waiting.push(WaitingRead { as_leader, answer });
        }
        self.bell.notify_one();
        Some(receiver)
    }

    /// Returns a read index. Repeats failed rounds until the deadline.
    pub(crate) async fn read_barrier(&self, deadline: Instant) -> Result<u64, BarrierError> {
        let mut last = BarrierError::Timeout;
        loop {
            let Some(receiver) = self.join(false) else { return Err(BarrierError::Timeout) };
            match tokio::time::timeout_at(deadline, receiver).await {
                Err(_) => return Err(last),
                Ok(Ok(ReadIndex::At(index))) => return Ok(index),
                Ok(Ok(ReadIndex::NoQuorum)) => last = BarrierError::NoQuorum,
                Ok(Ok(ReadIndex::NotLeader) | Err(_)) => last = BarrierError::NoLeader,
            }
            pause_until(deadline, last).await?;
        }
    }

    /// Returns the leader's applied index without a round. A leader without a recent response from
    /// a majority returns no index.
    pub(crate) async fn leader_applied(&self, deadline: Instant) -> Result<u64, BarrierError> {
        loop {
            let answer = match self.pulse.leading() {
                Some(_) => self.own_applied(),
                None => self.ask_leader(false, deadline).await,
            };
            let last = match answer {
                ReadIndex::At(index) => return Ok(index),
                ReadIndex::NoQuorum => BarrierError::NoQuorum,
                ReadIndex::NotLeader => BarrierError::NoLeader,
            };
            pause_until(deadline, last).await?;
        }
    }

    fn own_applied(&self) -> ReadIndex {
        if self.pulse.quorum_fresh() { ReadIndex::At(self.rows.applied()) } else { ReadIndex::NoQuorum }
    }

    /// Returns a read index to a follower, if this node is the leader.
    pub(crate) async fn as_leader(&self, barrier: Barrier) -> ReadIndex {
        if self.pulse.leading().is_none() {
            return ReadIndex::NotLeader;
        }
        if !barrier.quorum {
            return self.own_applied();
        }
        match self.join(true) {
            Some(receiver) => receiver.await.unwrap_or(ReadIndex::NotLeader),
            None => ReadIndex::NotLeader,
        }
    }

    /// Runs one round after the other while callers wait.
    pub(crate) async fn run(
        self: Arc<Self>,
        raft: Raft<TypeConfig, EngineMachine>,
        entry_time: impl Fn() -> Option<Duration> + Send,
    ) {
        loop {
            self.bell.notified().await;
            loop {
                let waiting = std::mem::take(&mut *self.waiting.lock());
                if waiting.is_empty() {
                    break;
                }
                // On average, the entry in flight is half done.
                let is_writing = entry_time().is_some_and(|took| took / 2 < ENTRY_WAIT_MAX);
                let answer = self.round(&raft, &waiting, is_writing).await;
                for one in waiting {
                    let answer = match answer {
                        (index, true) => index,
                        // The follower requested the index of this node as the leader, not one from
                        // another leader.
                        (_, false) if one.as_leader => ReadIndex::NotLeader,
                        (index, false) => index,
                    };
                    // The send fails if the caller no longer waits.
                    let _ = one.answer.send(answer);
                }
            }
        }
    }

    /// Runs one round. The returned flag is true if this node responded as the leader.
    async fn round(
        &self,
        raft: &Raft<TypeConfig, EngineMachine>,
        waiting: &[WaitingRead],
        is_writing: bool,
    ) -> (ReadIndex, bool) {
        if self.pulse.leading().is_some() {
            // A round sends heartbeats, which would prevent the election for as long as clients read.
            if self.pulse.silent() {
                return (ReadIndex::NoQuorum, true);
            }
            self.counters.barriers.one();
            self.counters.barrier_reads.add(waiting.len() as u64);
            return (read_index(raft, is_writing).await, true);
        }
        if waiting.iter().all(|one| one.as_leader) {
            return (ReadIndex::NotLeader, true);
        }
        (self.ask_leader(true, after(ASK_TIMEOUT)).await, false)
    }

    async fn ask_leader(&self, quorum: bool, deadline: Instant) -> ReadIndex {
        let Some(leader) = self.pulse.observed.read().leader else { return ReadIndex::NotLeader };
        let asked = async {
            let deadline = deadline.min(after(ASK_TIMEOUT));
            let link = tokio::time::timeout_at(deadline, self.links.get(leader, Lane::Control))
                .await
                .map_err(|_| LinkError::Timeout)??;
            link.call(kind::BARRIER, wire::encode(&Barrier { quorum }), deadline).await
        };
        match asked.await {
            Ok((kind::READ_INDEX, body)) => wire::decode(&body).unwrap_or(ReadIndex::NotLeader),
            Ok(_) | Err(_) => ReadIndex::NotLeader,
        }
    }
}

/// Requests a read index from the engine.
async fn read_index(raft: &Raft<TypeConfig, EngineMachine>, is_writing: bool) -> ReadIndex {
    // An age of zero accepts no earlier response, so this is no lease and needs no clocks that agree.
    let by_entries = LinearizerOption::new(Some(Duration::ZERO), false).with_wait_timeout(ENTRY_WAIT_MAX);
    if is_writing && let Ok(linearizer) = raft.get_read_linearizer(by_entries).await {
        return ReadIndex::At(linearizer.read_log_id().index() + 1);
    }
    match raft.get_read_linearizer(ReadPolicy::ReadIndex).await {
        Ok(linearizer) => ReadIndex::At(linearizer.read_log_id().index() + 1),
        Err(RaftError::APIError(LinearizableReadError::QuorumNotEnough(_))) => ReadIndex::NoQuorum,
        Err(_) => ReadIndex::NotLeader,
    }
}

async fn pause_until(deadline: Instant, otherwise: BarrierError) -> Result<(), BarrierError> {
    if Instant::now() + RETRY_PAUSE >= deadline {
        return Err(otherwise);
    }
    tokio::time::sleep(RETRY_PAUSE).await;
    Ok(())
}
