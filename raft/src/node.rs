//! The handle of a running node: start, stop, and all operations for callers.
//!
//! Raft, its transport and the supervisor run on their own runtime thread, which no request uses.
//! Callers use another runtime, and everything here works across the two. Dropping the last handle
//! stops the node at once, like a crash; [`RaftNode::shutdown`] stops it properly.

use std::collections::BTreeSet;
use std::sync::Arc;
use std::time::Duration;

use agora_storage::rows::Rows;
use bytes::Bytes;
use parking_lot::Mutex;
use tokio::sync::{oneshot, watch};
use tokio::time::Instant;

use crate::activity::DORMANT_INTERVAL;
use crate::address_sync;
use crate::addresses::Right;
use crate::apply::Apply;
use crate::boot;
use crate::config::{Boot, Member, RaftConfig};
use crate::core::Core;
use crate::counters::Counters;
use crate::disk_space::DiskState;
use crate::error::{CallError, Fatal, MembershipError, StartError, Timeout};
use crate::hand_over::hand_over;
use crate::journal::Journal;
use crate::membership;
use crate::peer_service::PeerService;
use crate::status::Status;
use crate::transport::Lane;
use crate::transport::frame::Body;
use crate::transport::link::LinkError;
use crate::transport::wire::{Manage, kind};
use crate::world::{BoxFuture, Exec, World};

/// A running node. Cheap to clone.
pub struct RaftNode<A: Apply> {
    inner: Arc<NodeHandles>,
    journal: Journal<A::Outcome>,
}

impl<A: Apply> Clone for RaftNode<A> {
    fn clone(&self) -> RaftNode<A> {
        RaftNode { inner: self.inner.clone(), journal: self.journal.clone() }
    }
}

/// The state shared by all handles of a node.
struct NodeHandles {
    core: Arc<Core>,
    peer_addr: String,
    running: Mutex<Option<RunningTasks>>,
}

/// The tasks and threads that stop with the node.
pub(crate) struct RunningTasks {
    /// Stops the runtime thread, or the tasks if they run inline.
    pub(crate) stop: StopSignal,
    /// Log and apply threads.
    pub(crate) threads: Vec<std::thread::JoinHandle<()>>,
}

/// The way to stop the tasks of a node.
pub(crate) enum StopSignal {
    Thread { stop: oneshot::Sender<()>, thread: std::thread::JoinHandle<()> },
    Tasks(tokio::task::JoinSet<()>),
}

impl<A: Apply> RaftNode<A> {
    /// Opens the directory and starts the node. Must be called on a tokio runtime, which then
    /// delivers the results of proposals and serves calls from other nodes.
    ///
    /// # Errors
    /// One line that says what is wrong and what to do.
    pub async fn start(
        world: World,
        config: RaftConfig,
        boot: Boot,
        apply: A,
        service: Arc<dyn PeerService>,
    ) -> Result<RaftNode<A>, StartError> {
        let callers = tokio::runtime::Handle::current();
        let started = match world.exec {
            Exec::Inline => {
                let mut tasks = tokio::task::JoinSet::new();
                let started = boot::boot(world, config, boot, apply, service, callers, &mut tasks).await?;
                Started { parts: started, stop: StopSignal::Tasks(tasks) }
            }
            Exec::Threads => start_thread(world, config, boot, apply, service, callers).await?,
        };
        let Started { parts, stop } = started;
        let running = RunningTasks { stop, threads: parts.threads };
        let inner = NodeHandles { core: parts.core, peer_addr: parts.peer_addr, running: Mutex::new(Some(running)) };
        Ok(RaftNode { inner: Arc::new(inner), journal: parts.journal })
    }

    /// Returns the journal, for proposals and read barriers.
    pub fn journal(&self) -> &Journal<A::Outcome> {
        &self.journal
    }

    /// Returns the rows of the current generation. Call this for each request, because a snapshot
    /// may replace them.
    pub fn rows(&self) -> Arc<dyn Rows> {
        self.core().apply.rows().rows()
    }

    pub fn disk(&self) -> &dyn agora_storage::Disk {
        &*self.core().world.disk
    }

    /// See [`agora_storage::LogStore::end_segment`]. It blocks.
    pub fn end_log_segment(&self) -> u32 {
        self.core().log.store().end_segment()
    }

    /// Has the log purged up to the end of a segment, as soon as the rows allow it. Call it again until it
    /// returns true: no file has those entries then. It blocks.
    ///
    /// # Errors
    /// Storage errors.
    pub fn clear_log_through(&self, segment: u32) -> agora_storage::Result<bool> {
        let log = &self.core().log;
        let last = log.store().last_through(segment);
        log.set_unwanted(last.unwrap_or(0));
        if last.is_none() {
            self.disk().rewrite_log(log.store())?;
        }
        Ok(last.is_none())
    }

    pub fn node_id(&self) -> u64 {
        self.core().who.node()
    }

    /// Returns the bound peer address, with its actual port.
    pub fn peer_addr(&self) -> &str {
        &self.inner.peer_addr
    }

    /// Returns the current status of the cluster, as this node sees it.
    pub fn status(&self) -> Status {
        self.core().build_status()
    }

    /// Returns by how many milliseconds this node's clock is ahead of the voters' clocks. Pings
    /// measure it, so it is current in an idle cluster too.
    pub fn clock_skew_ms(&self) -> i64 {
        let core = self.core();
        core.pulse.compare_clocks(&*core.world.clock, core.who.node()).skew_ms()
    }

    /// Watches the status of the cluster. It is published on every change of role, leader or
    /// members, and a few times per second; on an idle node, once a second.
    pub fn status_watch(&self) -> watch::Receiver<Arc<Status>> {
        self.core().status.subscribe()
    }

    /// Waits between two rounds of a loop that polls: for `busy`, on an idle node for up to a second,
    /// and on a dormant one for up to six. A new entry ends the longer waits at once.
    pub async fn pause(&self, busy: Duration) {
        self.pause_up_to(busy, DORMANT_INTERVAL).await;
    }

    /// Like [`Self::pause`], with another limit for a dormant node.
    pub async fn pause_up_to(&self, busy: Duration, dormant: Duration) {
        self.core().pulse.activity.pause_up_to(busy, dormant).await;
    }

    /// Like [`Self::pause`] for a thread, which passes the result to [`std::thread::park_timeout`].
    pub fn parking_time(&self, busy: Duration) -> Duration {
        self.core().pulse.activity.parking_time(busy)
    }

    /// Whether the log has not moved for a quarter of a minute, and all members agree.
    pub fn is_dormant(&self) -> bool {
        self.core().pulse.activity.is_dormant()
    }

    /// Whether new writes must be refused, because no majority has disk space for them.
    pub fn is_disk_guarded(&self) -> bool {
        self.core().pulse.disk_guarded()
    }

    /// Whether this node must store no new files of its own.
    pub fn is_disk_full(&self) -> bool {
        self.core().pulse.disks.read().state(self.node_id()) >= DiskState::Full
    }

    /// Returns the leader that this node knows, which may be this node.
    pub fn leader(&self) -> Option<u64> {
        self.core().pulse.observed.read().leader
    }

    /// Returns the index that the rows have reached.
    pub fn applied_index(&self) -> u64 {
        self.core().apply.rows().applied()
    }

    /// Returns the index that the rows must still reach before anything may be read from them;
    /// `None` if they may be read. After a node has lost its rows and applies its log again, they
    /// are older than those it has shown before.
    ///
    /// A killed node also applies its last seconds again. Until it has, reads without a barrier
    /// (`local`) may return rows that are that much older than before.
    pub fn serves_from(&self) -> Option<u64> {
        let from = self.core().serves_from;
        let applied = self.core().apply.with_progress(|progress| progress.applied);
        // Every later leader has the entries applied before in its log, ahead of its own first
        // entry. The rest of that log may never have been committed, so it is not required.
        (applied.index < from.index && applied.term <= from.term).then_some(from.index)
    }

    /// Watches the applied index of this node.
    pub fn applied_watch(&self) -> watch::Receiver<u64> {
        self.core().apply.rows().watch_applied()
    }

    /// Waits until the rows have reached an index, by applying entries or by installing a snapshot.
    ///
    /// # Errors
    /// If the deadline passes first.
    pub async fn wait_applied(&self, index: u64, deadline: Instant) -> Result<(), Timeout> {
        let mut applied = self.core().apply.rows().watch_applied();
        if *applied.borrow() >= index {
            return Ok(());
        }
        match tokio::time::timeout_at(deadline, applied.wait_for(|applied| *applied >= index)).await {
            Ok(Ok(_)) => Ok(()),
            Ok(Err(_)) | Err(_) => Err(Timeout),
        }
    }

    /// Returns an index that this leader's engine considers committed, as of this call or later:
    /// when it was called, no node had applied more entries of the leader's reign. Concurrent
    /// callers share one request to the engine. `None` if the engine has stopped.
    pub async fn committed_index(&self) -> Option<u64> {
        self.core().committed.index().await
    }

    /// Adds a node without a vote. Works on any node; safe to repeat.
    ///
    /// # Errors
    /// See [`MembershipError`].
    pub async fn add_learner(&self, member: Member) -> Result<(), MembershipError> {
        self.inner.change(Manage::AddLearner(member)).await
    }

    /// Makes a learner that has caught up a voter. Works on any node; safe to repeat.
    ///
    /// # Errors
    /// See [`MembershipError`].
    pub async fn promote(&self, node: u64) -> Result<(), MembershipError> {
        self.inner.change(Manage::Promote(node)).await
    }

    /// Promotes learners and removes dead voters in one change, if the voters are still those `before`.
    /// Works only on the leader, and the caller checks that the learners have caught up.
    ///
    /// # Errors
    /// See [`MembershipError`].
    pub async fn change_voters(&self, before: BTreeSet<u64>, after: BTreeSet<u64>) -> Result<(), MembershipError> {
        self.inner.change_voters(before, after).await
    }

    /// Returns the ids of all present and former members, as far as this node has applied them.
    pub fn used_ids(&self) -> BTreeSet<u64> {
        self.core().apply.with_progress(|progress| progress.members.used_ids.clone())
    }

    /// Whether one member has recently reported that it reaches another.
    pub fn reaches(&self, from: u64, to: u64) -> bool {
        self.core().reach.lock().reaches(from, to, self.core().pulse.now_ms()) == Some(true)
    }

    /// Corrects the addresses of a member on this node, durably, and sends them to the other nodes.
    /// Without `http_addr`, the HTTP address does not change. Works on any node, also without a
    /// leader; safe to repeat.
    ///
    /// Returns whether the membership contains the addresses. It adopts them when there is a leader
    /// and the member no longer responds only at its old address.
    ///
    /// # Errors
    /// See [`MembershipError`].
    pub async fn correct_address(
        &self,
        node: u64,
        peer_addr: String,
        http_addr: Option<String>,
    ) -> Result<bool, MembershipError> {
        self.inner.correct_address(node, Right { peer_addr, http_addr }).await
    }

    /// Removes a member permanently: its id can never be used again. Works on any node; safe to
    /// repeat.
    ///
    /// # Errors
    /// See [`MembershipError`].
    pub async fn remove(&self, node: u64) -> Result<(), MembershipError> {
        self.inner.change(Manage::Remove(node)).await
    }

    /// Transfers leadership to a voter; without `to`, to the one with the longest log. Works on any
    /// node.
    ///
    /// # Errors
    /// See [`MembershipError`].
    pub async fn transfer_leader(&self, to: Option<u64>) -> Result<(), MembershipError> {
        self.inner.change(Manage::TransferLeader(to)).await
    }

    /// Raises the feature level to the newest one, which every member must support. Afterwards, the
    /// cluster cannot return to an older release. Works on any node; safe to repeat.
    ///
    /// # Errors
    /// See [`MembershipError`]; [`MembershipError::UpgradeBlocked`] names the members that are not
    /// ready.
    pub async fn finish_upgrade(&self) -> Result<(), MembershipError> {
        self.inner.finish_upgrade().await
    }

    /// Sends a request to another node's [`PeerService`] and waits for its response.
    ///
    /// # Errors
    /// [`CallError::NotSent`] only if the request certainly was not sent.
    pub async fn call(&self, node: u64, request: Bytes, deadline: Instant) -> Result<Bytes, CallError> {
        let link = match tokio::time::timeout_at(deadline, self.core().links.get(node, Lane::Calls)).await {
            Ok(Ok(link)) => link,
            Ok(Err(_)) | Err(_) => return Err(CallError::NotSent),
        };
        match link.call(kind::CALL, Body::from(request), deadline).await {
            Ok((kind::ANSWER, answer)) => Ok(answer),
            Err(LinkError::NotSent(_)) => Err(CallError::NotSent),
            Ok(_) | Err(_) => Err(CallError::Unknown),
        }
    }

    /// Replaces the secrets that admit peers. Connections that were made with another one close.
    pub fn set_peer_secrets(&self, secrets: &[[u8; 32]]) {
        self.core().links.keys.set(secrets.iter().copied());
    }

    /// Stops the node properly: transfers leadership, completes pending transactions and syncs the
    /// rows. Safe to repeat.
    pub async fn shutdown(&self) {
        self.inner.shutdown().await;
    }

    /// Stops the node at once, like a crash: without a transfer of leadership and without syncing
    /// the rows. For tests of crashes.
    pub async fn kill(&self) {
        self.inner.kill().await;
    }

    /// Resolves with the reason when the process must exit with a failure.
    pub fn fatal(&self) -> impl Future<Output = String> + Send + 'static {
        Fatal::wait(self.core().fatal.clone())
    }

    /// Stops this node permanently, because a promoted standby or a restored node is the shop.
    pub fn fence(&self) {
        self.core().fatal.report(crate::FENCED);
    }

    /// Returns the reason why the process must exit with a failure, if there is one.
    pub fn fatal_now(&self) -> Option<String> {
        self.core().fatal.get()
    }

    pub fn counters(&self) -> &Counters {
        &self.core().counters
    }

    pub(crate) fn core(&self) -> &Arc<Core> {
        &self.inner.core
    }
}

/// These futures are boxed, and not generic like [`RaftNode`], so that only this crate compiles them.
impl NodeHandles {
    fn change(&self, change: Manage) -> BoxFuture<'_, Result<(), MembershipError>> {
        Box::pin(membership::change(self.core.clone(), change))
    }

    fn change_voters(&self, before: BTreeSet<u64>, after: BTreeSet<u64>) -> BoxFuture<'_, Result<(), MembershipError>> {
        Box::pin(membership::change_voters(&self.core, before, after))
    }

    fn correct_address(&self, node: u64, right: Right) -> BoxFuture<'_, Result<bool, MembershipError>> {
        Box::pin(address_sync::correct(&self.core, node, right))
    }

    fn finish_upgrade(&self) -> BoxFuture<'_, Result<(), MembershipError>> {
        Box::pin(membership::finish_anywhere(self.core.clone()))
    }

    fn shutdown(&self) -> BoxFuture<'_, ()> {
        Box::pin(async move {
            let core = self.core.clone();
            let running = self.running.lock().take();
            let Some(running) = running else { return };
            core.pulse.set_stopping();
            if core.pulse.leading().is_some() && core.pulse.observed.read().members.nodes.len() > 1 {
                // If the transfer fails, the other nodes elect a leader after this one has stopped.
                let _ = hand_over(&core, None, "the node is stopping").await;
            }
            core.journal.set_draining(true);
            core.journal.stop();
            if core.raft.shutdown().await.is_err() {
                tracing::warn!("the consensus engine stopped with an error");
            }
            let (generation, rows) = core.apply.rows().current();
            if let Err(error) = core.syncer.sync_blocking(generation, rows).await {
                tracing::warn!(%error, "rows not synced; the next start applies the missing entries from the log");
            }
            stop(&core, running).await;
        })
    }

    fn kill(&self) -> BoxFuture<'_, ()> {
        Box::pin(async move {
            let running = self.running.lock().take();
            if let Some(running) = running {
                let core = self.core.clone();
                core.pulse.set_stopping();
                core.journal.stop();
                if matches!(running.stop, StopSignal::Tasks(_)) {
                    // The engine's tasks share the caller's runtime and would continue without this.
                    let _ = core.raft.shutdown().await;
                }
                stop(&core, running).await;
            }
        })
    }
}

/// Stops tasks, then threads, and waits for both.
async fn stop(core: &Core, running: RunningTasks) {
    match running.stop {
        StopSignal::Tasks(mut tasks) => tasks.shutdown().await,
        StopSignal::Thread { stop, thread } => {
            let _ = stop.send(());
            join(thread).await;
        }
    }
    core.links.close_all();
    core.log.stop();
    core.apply.stop();
    for thread in running.threads {
        join(thread).await;
    }
}

async fn join(thread: std::thread::JoinHandle<()>) {
    let joined = tokio::task::spawn_blocking(move || thread.join()).await;
    if !matches!(joined, Ok(Ok(()))) {
        tracing::warn!("a thread of this node stopped with a panic");
    }
}

impl Drop for NodeHandles {
    fn drop(&mut self) {
        // The last handle was dropped without a shutdown: the node stops like after a crash, but
        // nothing waits for it.
        if let Some(running) = self.running.lock().take() {
            self.core.pulse.set_stopping();
            self.core.journal.stop();
            match running.stop {
                StopSignal::Tasks(tasks) => drop(tasks),
                StopSignal::Thread { stop, .. } => {
                    let _ = stop.send(());
                }
            }
            self.core.links.close_all();
            self.core.log.stop();
            self.core.apply.stop();
        }
    }
}

struct Started<O> {
    parts: boot::BootedNode<O>,
    stop: StopSignal,
}

/// Starts the runtime thread, and the node on it.
async fn start_thread<A: Apply>(
    world: World,
    config: RaftConfig,
    boot: Boot,
    apply: A,
    service: Arc<dyn PeerService>,
    callers: tokio::runtime::Handle,
) -> Result<Started<A::Outcome>, StartError> {
    let (booted, wait) = oneshot::channel();
    let (stop, stopped) = oneshot::channel::<()>();
    let work = move || {
        let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build();
        let runtime = match runtime {
            Ok(runtime) => runtime,
            Err(error) => {
                let _ = booted.send(Err(StartError::Other(format!("runtime: {error}"))));
                return;
            }
        };
        runtime.block_on(async move {
            let mut tasks = tokio::task::JoinSet::new();
            let parts = boot::boot(world, config, boot, apply, service, callers, &mut tasks).await;
            let failed = parts.is_err();
            // The send fails if the caller no longer waits. Dropping the parts then stops
            // everything.
            if booted.send(parts).is_err() || failed {
                return;
            }
            let _ = stopped.await;
            tasks.shutdown().await;
        });
        // The engine's tasks stop here. Blocking work that is still running is not waited for.
        runtime.shutdown_background();
    };
    let thread = std::thread::Builder::new()
        .name("agora-raft".to_owned())
        .spawn(work)
        .map_err(|error| StartError::Other(format!("raft thread: {error}")))?;
    let parts = wait.await.map_err(|_| StartError::Other("the raft thread stopped during the start".to_owned()))??;
    Ok(Started { parts, stop: StopSignal::Thread { stop, thread } })
}
