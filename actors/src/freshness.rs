//! Waits until this node's rows are as fresh as a read requires.

use std::{
    collections::VecDeque,
    sync::{Arc, atomic::Ordering},
    time::Duration,
};

use agora_raft::BarrierError;
use parking_lot::Mutex;
use tokio::time::Instant;

use crate::{
    node::{LEADER_WAIT, ShopNode},
    read::ReadView,
    request::{Consistency, ReadError},
};

/// Maximum time that a read waits for the index given as `Min-Index`.
const MIN_INDEX_WAIT: Duration = Duration::from_secs(1);

/// This node's rows, with the data from which their age is derived.
pub(crate) struct FreshRows {
    node: Arc<ShopNode>,
    /// The latest read indexes, each with the monotonic time at which it was requested. The rows
    /// may not have reached them yet.
    fresh: Mutex<VecDeque<(Duration, u64)>>,
}

impl FreshRows {
    pub(crate) fn new(node: Arc<ShopNode>) -> Self {
        Self { node, fresh: Mutex::default() }
    }

    /// See [`crate::Shop::read`].
    pub(crate) async fn read(
        &self,
        consistency: Consistency,
        min_index: Option<u64>,
        deadline: Instant,
    ) -> Result<ReadView, ReadError> {
        self.check_synced()?;
        let clock = &self.node.world.clock;
        // A read that has waited for a leader longer than an election takes fails early, because
        // then a majority is missing.
        let patience = deadline.min(Instant::now() + LEADER_WAIT);
        let mut reach = 0;
        let mut staleness = None;
        let mut timed_out = ReadError::Timeout;
        match consistency {
            Consistency::Local => {}
            Consistency::Linearizable => {
                let asked = clock.monotonic();
                reach = self.node.journal().read_barrier(patience).await.map_err(barrier_error)?;
                self.note_fresh(asked, reach);
                staleness = Some(Duration::ZERO);
            }
            Consistency::Leader => {
                reach = self.node.journal().leader_applied(patience).await.map_err(barrier_error)?;
            }
            Consistency::Bounded { max_staleness } => {
                let stale = || ReadError::Stale { have_ms: self.staleness().map(|age| age.as_millis() as u64) };
                // The view must contain every write that this node has acknowledged. The age is
                // checked after this wait, because the rows age during it.
                let told = self.node.acknowledged.load(Ordering::Relaxed);
                self.node.raft.wait_applied(told, deadline).await.map_err(|_| stale())?;
                if self.staleness().is_none_or(|age| age > max_staleness) {
                    let asked = clock.monotonic();
                    reach = self.node.journal().read_barrier(patience).await.map_err(|_| stale())?;
                    self.note_fresh(asked, reach);
                    staleness = Some(Duration::ZERO);
                    timed_out = stale();
                }
            }
        }
        if reach > 0 {
            self.node.raft.wait_applied(reach, deadline).await.map_err(|_| timed_out)?;
        }
        if let Some(min_index) = min_index {
            let until = deadline.min(Instant::now() + MIN_INDEX_WAIT);
            let reached = self.node.raft.wait_applied(min_index, until).await;
            reached.map_err(|_| ReadError::MinIndexNotReached { applied: self.node.raft.applied_index() })?;
        }
        if matches!(consistency, Consistency::Local | Consistency::Bounded { .. }) && staleness.is_none() {
            // Measured as late as possible, because the time spent waiting is part of the age.
            staleness = self.staleness();
        }
        self.open(staleness)
    }

    /// Returns the result of [`Self::read`] if there is nothing to wait for.
    pub(crate) fn read_at_once(
        &self,
        consistency: Consistency,
        min_index: Option<u64>,
    ) -> Option<Result<ReadView, ReadError>> {
        let (needed, age_max) = match consistency {
            Consistency::Local => (0, None),
            Consistency::Bounded { max_staleness } => {
                (self.node.acknowledged.load(Ordering::Relaxed), Some(max_staleness))
            }
            Consistency::Linearizable | Consistency::Leader => return None,
        };
        if self.node.raft.applied_index() < needed.max(min_index.unwrap_or(0)) {
            return None;
        }
        let staleness = self.staleness();
        let is_fresh = age_max.is_none_or(|max| staleness.is_some_and(|age| age <= max));
        is_fresh.then(|| self.check_synced().and_then(|()| self.open(staleness)))
    }

    /// See [`crate::Shop::read_local`].
    pub(crate) fn read_local(&self) -> Result<ReadView, ReadError> {
        self.check_synced()?;
        self.open(self.staleness())
    }

    /// Checks that this node is not rebuilding its rows.
    fn check_synced(&self) -> Result<(), ReadError> {
        match self.node.raft.serves_from() {
            Some(needed) => Err(ReadError::Syncing { applied: self.node.raft.applied_index(), needed }),
            None => Ok(()),
        }
    }

    fn open(&self, staleness: Option<Duration>) -> Result<ReadView, ReadError> {
        ReadView::open(self.node.raft.rows().as_ref(), self.node.id, self.node.raft.leader(), staleness)
            .map(|view| view.with_archive(self.node.feed_archive.get().cloned()))
            .map_err(|error| ReadError::Storage(error.to_string()))
    }

    /// Returns the maximum age of this node's rows: the time since the request for the latest read
    /// index that they have reached. `None` if they have reached none.
    fn staleness(&self) -> Option<Duration> {
        let applied = self.node.raft.applied_index();
        let now = self.node.world.clock.monotonic();
        let fresh = self.fresh.lock();
        fresh.iter().rev().find(|(_, index)| *index <= applied).map(|(asked, _)| now.saturating_sub(*asked))
    }

    fn note_fresh(&self, asked: Duration, index: u64) {
        const KEPT_MAX: usize = 8;
        let mut fresh = self.fresh.lock();
        if fresh.back().is_none_or(|(last, _)| *last < asked) {
            // The many reads of one round must not displace the indexes that the rows have reached.
            if fresh.back().is_some_and(|(_, last)| *last == index) {
                fresh.pop_back();
            }
            fresh.push_back((asked, index));
        }
        if fresh.len() > KEPT_MAX {
            fresh.pop_front();
        }
    }
}

fn barrier_error(error: BarrierError) -> ReadError {
    match error {
        BarrierError::NoLeader => ReadError::NoLeader,
        BarrierError::NoQuorum => ReadError::NoQuorum,
        BarrierError::Timeout => ReadError::Timeout,
    }
}
