//! State shared by all parts of a node's shop: Raft node, entities in memory, gates, counters,
//! clocks.

use std::{
    sync::{Arc, OnceLock, atomic::AtomicU64},
    time::Duration,
};

use agora_apply::{TransactionResult, archive::SegmentStore};
use agora_raft::{Exec, Journal, RaftNode, World};
use tokio::{sync::watch, task::JoinError};

use crate::{
    admission::Gates,
    blocking::spawn_blocking,
    config::ShopConfig,
    external::lane::{CallLanes, LaneStatus},
    hosts::Hosts,
    leader_services::LeaderServices,
    machine::ShopMachine,
    metrics::ShopCounters,
    request::WriteError,
    settings::SettingsInForce,
    stock_signals::StockSignals,
};

/// Time that a request waits for a leader before it fails with *no quorum*. An election takes about
/// a second, so after this time a majority must be missing.
pub(crate) const LEADER_WAIT: Duration = Duration::from_millis(1_800);

/// State shared by the parts of a node's shop.
pub(crate) struct ShopNode {
    pub(crate) raft: RaftNode<ShopMachine>,
    pub(crate) hosts: Arc<Hosts>,
    pub(crate) gates: Gates,
    pub(crate) counters: Arc<ShopCounters>,
    pub(crate) config: ShopConfig,
    pub(crate) id: u64,
    pub(crate) world: World,
    /// Highest log index that this node has returned to a client for a write.
    pub(crate) acknowledged: AtomicU64,
    pub(crate) stopping: watch::Sender<bool>,
    pub(crate) settings: Arc<SettingsInForce>,
    pub(crate) lanes: Arc<CallLanes>,
    pub(crate) stock: Arc<StockSignals>,
    pub(crate) services: LeaderServices,
    pub(crate) feed_archive: OnceLock<Arc<dyn SegmentStore>>,
}

impl ShopNode {
    pub(crate) fn journal(&self) -> &Journal<TransactionResult> {
        self.raft.journal()
    }

    /// Returns the monotonic time, for measuring durations.
    pub(crate) fn now(&self) -> Duration {
        self.world.clock.monotonic()
    }

    pub(crate) fn stopping(&self) -> watch::Receiver<bool> {
        self.stopping.subscribe()
    }

    /// See [`crate::Shop::run_blocking`].
    pub(crate) async fn run_blocking<T: Send + 'static>(
        &self,
        work: impl FnOnce() -> T + Send + 'static,
    ) -> Result<T, JoinError> {
        match self.world.exec {
            Exec::Inline => Ok(work()),
            Exec::Threads => spawn_blocking(work).await,
        }
    }

    /// Returns the time after which an unpaid order expires, in milliseconds.
    pub(crate) fn order_ttl_ms(&self) -> u64 {
        self.settings.order_ttl_ms().unwrap_or(self.config.order_ttl_ms)
    }

    pub(crate) fn lane_statuses(&self) -> agora_storage::Result<Vec<LaneStatus>> {
        self.lanes.statuses(self.raft.rows().as_ref(), self.journal().log_time_ms(), self.now())
    }

    pub(crate) fn displayed_lanes(&self) -> agora_storage::Result<Vec<LaneStatus>> {
        Ok(self.lane_statuses()?.into_iter().map(LaneStatus::for_display).collect())
    }

    /// Counts a write that was rejected because of overload, and returns the error for it.
    pub(crate) fn overloaded(&self) -> WriteError {
        ShopCounters::add(&self.counters.overloaded);
        WriteError::CROWDED
    }
}
