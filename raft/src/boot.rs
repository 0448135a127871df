//! Starts a node from its directory.
//!
//! The steps are: open the directory (which commits a new incarnation), validate it, rebuild the
//! rows from a peer if they are lost, build the engine, and only then serve peers. The engine
//! itself checks only the log, so rows that are lost or outdated must be replaced before it starts.

use std::sync::{Arc, OnceLock};
use std::time::Duration;

use agora_storage::disk::OpenedRows;
use agora_storage::log::{Identity, LogStore};
use agora_storage::meta::LogPosition;
use agora_storage::open::{Expect, NewIdentity, Opened};
use agora_storage::rows::Rows;
use openraft::Raft;
use openraft::storage::RaftLogStorage;
use tokio::sync::watch;
use tokio::task::JoinSet;
use tokio::time::Instant;

use crate::addresses::{Addresses, addr_of};
use crate::applier::ApplyHandle;
use crate::apply::Apply;
use crate::barrier::Barriers;
use crate::committed::CommittedIndex;
use crate::config::{Boot, RaftConfig};
use crate::core::Core;
use crate::counters::Counters;
use crate::error::{Fatal, StartError};
use crate::identity::{NodeGate, PeerFacts, Who};
use crate::journal::{Journal, ReignGate, Settings};
use crate::local::LocalNode;
use crate::log_store::{LogAdapter, LogHandle};
use crate::machine::{EngineMachine, Syncer};
use crate::peer_service::PeerService;
use crate::pulse::Pulse;
use crate::reach::Reach;
use crate::rows_cell::RowsCell;
use crate::snapshot::{Making, Sender, Template, pull};
use crate::status::Status;
use crate::supervisor;
use crate::transport::keys::PeerKeys;
use crate::transport::link::Links;
use crate::transport::network::Network;
use crate::transport::server::Server;
use crate::types::{MembershipRecord, log_id};
use crate::world::{BoxFuture, NetListener, World};
use crate::{address_sync, alone, disk_watch, first_start, heartbeats, journal, observer, ping};

/// Pause between two rounds of requests for a snapshot.
const PULL_PAUSE: Duration = Duration::from_millis(200);
/// The second wait for a snapshot is this many times shorter than the first.
const SECOND_WAIT_DIVISOR: u64 = 5;

/// A booted node.
pub(crate) struct BootedNode<O> {
    pub(crate) core: Arc<Core>,
    pub(crate) journal: Journal<O>,
    pub(crate) threads: Vec<std::thread::JoinHandle<()>>,
    pub(crate) peer_addr: String,
}

/// The members and the committed position, for the admission of peers. Usable before apply runs.
struct SeenSoFar {
    apply: OnceLock<ApplyHandle>,
    pulse: Arc<Pulse>,
}

impl PeerFacts for SeenSoFar {
    fn members(&self) -> (MembershipRecord, LogPosition) {
        let members =
            self.apply.get().map(|apply| apply.with_progress(|progress| progress.members.clone())).unwrap_or_default();
        (members, self.pulse.observed.read().committed)
    }

    fn is_only_voter(&self, node: u64) -> bool {
        self.pulse.observed.read().members.configs.iter().flatten().eq([&node])
    }
}

/// An opened and validated data directory.
struct Directory {
    log: Arc<LogStore>,
    identity: Identity,
    /// The rows, or the reason why they are lost and the index that their replacement must reach.
    rows: Result<Arc<dyn Rows>, (String, u64)>,
}

fn open_directory(
    world: &World,
    config: &RaftConfig,
    boot: &Boot,
    feature_level: u32,
) -> Result<Directory, StartError> {
    let nonce = world.random.u128();
    let expect = Expect { cluster: config.cluster.clone(), node: config.node_id, nonce, feature_level };
    let create = match boot {
        Boot::Existing => None,
        Boot::Create { lineage, members } => {
            if *lineage == 0 {
                return Err(StartError::Config(
                    "lineage 0 means unknown: draw a random one when creating a cluster".to_owned(),
                ));
            }
            if !members.iter().any(|member| member.id == config.node_id) {
                return Err(StartError::Config(format!(
                    "node {} is not among the first members of the new cluster",
                    config.node_id
                )));
            }
            Some(NewIdentity { lineage: *lineage })
        }
        Boot::Join => Some(NewIdentity { lineage: 0 }),
    };
    let open = || agora_storage::open::open(&*world.disk, &expect, create);
    let opened = match open() {
        Err(lost @ agora_storage::Error::LogLost(_)) if config.seeds.is_empty() => {
            alone::mend_log(&*world.disk, config.node_id).map_err(|error| {
                tracing::warn!(%error, "the rows cannot replace what the log has lost");
                lost
            })?;
            open()?
        }
        opened => opened?,
    };
    Ok(match opened {
        Opened::Ready { log, identity, rows } => Directory { log, identity, rows: Ok(rows) },
        Opened::RowsLost { log, identity, reason, need_index } => {
            Directory { log, identity, rows: Err((reason, need_index)) }
        }
    })
}

/// Starts all parts of a node on the current runtime; long-lived tasks are added to `tasks`.
pub(crate) async fn boot<A: Apply>(
    world: World,
    config: RaftConfig,
    boot: Boot,
    apply: A,
    service: Arc<dyn PeerService>,
    callers: tokio::runtime::Handle,
    tasks: &mut JoinSet<()>,
) -> Result<BootedNode<A::Outcome>, StartError> {
    config.validate()?;
    let engine_config = Arc::new(config.engine()?);
    let listener = listen(&world, &config).await?;
    let peer_addr = listener.local_addr();
    let feature_level = apply.feature_level();
    let directory = open_directory(&world, &config, &boot, feature_level)?;
    let named = match &boot {
        Boot::Create { members, .. } => members.as_slice(),
        Boot::Existing | Boot::Join => &[],
    };
    let addresses = Addresses::open(config.node_id, named.iter().chain(&config.seeds), &directory.log)?;
    let counters = Arc::new(Counters::default());
    let fatal = Fatal::new();
    let log = LogHandle::open(
        directory.log,
        world.exec,
        world.clock.clone(),
        config.log_cache_bytes_max,
        counters.clone(),
        fatal.clone(),
    )
    .map_err(StartError::Other)?;
    let mut threads: Vec<_> =
        log.start().map_err(|error| StartError::Other(format!("log thread: {error}")))?.into_iter().collect();

    let pulse = Arc::new(Pulse::new(world.clock.clone(), config.election_max_ms));
    let who = Arc::new(Who::new(directory.identity.clone()));
    let seen = Arc::new(SeenSoFar { apply: OnceLock::new(), pulse: pulse.clone() });
    let is_first_member = matches!(boot, Boot::Create { .. });
    let gate = Arc::new(NodeGate {
        who: who.clone(),
        log: log.clone(),
        seen: seen.clone(),
        is_first_member,
        lone_lineage: first_start::lone_lineage(&boot),
        superseded: config.superseded,
        fatal: fatal.clone(),
    });
    let keys = PeerKeys::default();
    keys.set([config.peer_secret].into_iter().chain(config.next_peer_secret));
    let links = Arc::new(Links::new(world.clone(), keys.clone(), gate.clone(), counters.clone(), addresses));
    let template = Arc::new(Template {
        who: who.clone(),
        disk: world.disk.clone(),
        clock: world.clock.clone(),
        exec: world.exec,
        feature_level,
        making: parking_lot::Mutex::new(Making::default()),
    });

    // Empty or rebuilt rows may be older than those this node has already shown to its clients,
    // which cannot be newer than the end of its log.
    let mut serves_from = LogPosition::default();
    let mut has_damaged_rows = false;
    let (generation, rows) = match directory.rows {
        Ok(rows) => {
            if rows.applied() == 0 {
                serves_from = log.durable_end();
            }
            (directory.identity.generation, rows)
        }
        Err((reason, need_index)) if alone::is_alone(&config, &log) => {
            serves_from = log.durable_end();
            let rows = rebuild_alone(&world, &config, &log, &directory.identity, reason, need_index).await;
            let (generation, rows) = rows.inspect_err(|_| log.stop())?;
            has_damaged_rows = generation == directory.identity.generation;
            (generation, rows)
        }
        Err((reason, need_index)) => {
            serves_from = log.durable_end();
            let generation = directory.identity.generation;
            let rows = match rebuild_rows(&config, &log, &links, &template, generation, &reason, need_index).await {
                Ok(rows) => Ok(rows),
                Err(error) => what_is_left(&world, &log, &directory.identity, need_index, error).await,
            };

            // If all nodes were damaged at once, the peers have waited as long, and open their own rows only now.
            let rows = if matches!(rows, Err(StartError::RowsLost { .. })) {
                let rebuild_timeout_ms = config.rebuild_timeout_ms / SECOND_WAIT_DIVISOR;
                let briefly = RaftConfig { rebuild_timeout_ms, ..config.clone() };
                rebuild_rows(&briefly, &log, &links, &template, generation, &reason, need_index).await.or(rows)
            } else {
                rows
            };
            match rows {
                Ok(rows) => rows,
                Err(error) => {
                    log.stop();
                    return Err(error);
                }
            }
        }
    };

    let rows = Arc::new(RowsCell::new(generation, rows));
    let settings = Settings::new(&config, who.incarnation(), feature_level);
    let (journal_gate, answers) =
        ReignGate::<A::Outcome>::new(settings, world.clock.clone(), pulse.clone(), counters.clone());
    callers.spawn(journal::deliver(answers));
    let (apply, thread) = ApplyHandle::start(
        apply,
        rows.clone(),
        world.exec,
        world.clock.clone(),
        counters.clone(),
        fatal.clone(),
        journal_gate.clone(),
    )
    .map_err(StartError::Other)?;
    threads.extend(thread);
    if seen.apply.set(apply.clone()).is_err() {
        unreachable!("set once, here");
    }

    let syncer = Syncer { log: log.clone(), exec: world.exec, counters: counters.clone() };
    let sender = Arc::new(Sender::new(counters.clone(), world.exec));
    let machine = EngineMachine {
        apply: apply.clone(),
        syncer: syncer.clone(),
        template: template.clone(),
        behind: Some(log.clone()),
    };
    let network = Network { links: links.clone(), snapshots: sender.clone() };
    let raft = start_engine(config.node_id, engine_config, network, LogAdapter::new(log.clone()), machine).await?;

    let barriers = Arc::new(Barriers::new(pulse.clone(), rows, counters.clone(), links.clone()));
    let committed = Arc::new(CommittedIndex::new(counters.clone()));
    let journal = Journal::new(journal_gate.clone(), pulse.clone(), barriers.clone());
    let http_addr = config.http_advertise.clone();
    let reach = parking_lot::Mutex::new(Reach::new(config.node_id));
    let core = Arc::new(Core {
        config,
        feature_level,
        world: world.clone(),
        who,
        http_addr,
        log,
        apply,
        raft: raft.clone(),
        links,
        pulse,
        barriers: barriers.clone(),
        committed,
        journal: journal_gate.clone(),
        counters: counters.clone(),
        fatal,
        template,
        syncer,
        sender,
        heard: parking_lot::Mutex::default(),
        reach,
        status: watch::Sender::new(Arc::new(Status::default())),
        changing: tokio::sync::Mutex::new(()),
        handing: tokio::sync::Mutex::new(()),
        serves_from,
        has_damaged_rows,
    });
    core.publish_status();
    let server = Arc::new(Server {
        world,
        keys,
        gate,
        raft: raft.clone(),
        local: Arc::new(LocalNode::new(core.clone())),
        service,
        callers,
        counters,
    });
    tasks.spawn(serve(server, listener));
    let (node, pump) = (core.clone(), journal_gate.clone().pump(raft.clone()));
    tasks.spawn(async move {
        if ping::is_still_the_shop(&node).await {
            pump.await;
        }
    });
    tasks.spawn(barriers.run(raft.clone(), move || journal_gate.entry_time()));
    start_tasks(&core, &boot, tasks)?;
    Ok(BootedNode { core, journal, threads, peer_addr })
}

// `boot` is compiled in every crate that has a state machine, with all futures that it names. The
// next three functions keep the engine and its tasks in this crate.

#[inline(never)]
fn start_engine(
    node: u64,
    config: Arc<openraft::Config>,
    network: Network,
    log: LogAdapter,
    machine: EngineMachine,
) -> BoxFuture<'static, Result<Raft<crate::types::TypeConfig, EngineMachine>, StartError>> {
    Box::pin(async move {
        let raft = Raft::build(node, config, network, log, machine)
            .await
            .map_err(|error| StartError::Other(format!("the consensus engine did not start: {error}")))?;
        raft.run();
        Ok(raft)
    })
}

#[inline(never)]
fn serve(server: Arc<Server>, listener: Box<dyn NetListener>) -> BoxFuture<'static, ()> {
    Box::pin(server.run(listener))
}

fn start_tasks(core: &Arc<Core>, boot: &Boot, tasks: &mut JoinSet<()>) -> Result<(), StartError> {
    let raft = core.raft.clone();
    tasks.spawn(core.committed.clone().run(move || committed_now(raft.clone())));
    tasks.spawn(observer::run(core.clone()));
    tasks.spawn(supervisor::watch_stalls(core.clone()));
    tasks.spawn(supervisor::watch_lateness(core.clone()));
    tasks.spawn(heartbeats::pace(core.clone()));
    tasks.spawn(ping::ping_peers(core.clone()));
    tasks.spawn(address_sync::keep(core.clone()));
    tasks.spawn(supervisor::judge_peers(core.clone()));
    tasks.spawn(disk_watch::run(core.clone()));
    tasks.spawn(supervisor::ping_calls(core.clone()));
    tasks.spawn(supervisor::checkpoints(core.clone()));
    tasks.spawn(supervisor::keep_house(core.clone()));
    if let Some(members) = first_start::to_create(core, boot)? {
        tasks.spawn(first_start::create_cluster(core.clone(), members));
    }
    Ok(())
}

/// Returns the engine's committed index; `None` if the engine has stopped.
async fn committed_now(raft: Raft<crate::types::TypeConfig, EngineMachine>) -> Option<u64> {
    let asked = raft.with_raft_state(|state| state.cluster_committed().map(crate::types::position)).await;
    asked.ok().map(|at| at.map_or(0, |at| at.index))
}

async fn listen(world: &World, config: &RaftConfig) -> Result<Box<dyn NetListener>, StartError> {
    world.net.bind(&config.listen).await.map_err(|source| StartError::Listen { addr: config.listen.clone(), source })
}

/// Fetches a snapshot from any peer and makes it the current generation. The engine would not
/// request one, because it checks only the log.
async fn rebuild_rows(
    config: &RaftConfig,
    log: &LogHandle,
    links: &Links,
    template: &Arc<Template>,
    generation: u64,
    reason: &str,
    need_index: u64,
) -> Result<(u64, Arc<dyn Rows>), StartError> {
    tracing::warn!(reason, need_index, "rows are lost; requesting a snapshot from the peers");
    let mut peers = log.members();
    peers.extend(config.seeds.iter().map(|member| (member.id, addr_of(member))));
    peers.remove(&config.node_id);
    for (node, addr) in &peers {
        links.set_addr(*node, &addr.peer_addr);
    }
    let deadline = Instant::now() + Duration::from_millis(config.rebuild_timeout_ms);
    loop {
        for node in peers.keys() {
            match pull(links, *node, need_index, template, generation).await {
                Ok(prepared) => {
                    let header = prepared.header().clone();
                    let at = LogPosition { index: header.index, term: header.term };
                    cut_log(log, at).await.map_err(StartError::Other)?;
                    let generation = prepared.generation();
                    log.rows_synced(generation, at.index)
                        .await
                        .map_err(|error| StartError::Other(error.to_string()))?;
                    tracing::info!(
                        event = "rows_rebuilt",
                        from = node,
                        index = at.index,
                        "rows were rebuilt from a peer's snapshot"
                    );
                    return Ok((generation, prepared.keep()));
                }
                Err(error) => {
                    tracing::warn!(from = node, %error, "no snapshot received from this peer; trying the others");
                }
            }
        }
        if Instant::now() + PULL_PAUSE >= deadline {
            return Err(StartError::RowsLost { reason: reason.to_owned(), need_index });
        }
        tokio::time::sleep(PULL_PAUSE).await;
    }
}

/// Replaces the rows of a node without peers from its backup, or else opens what is left of them.
async fn rebuild_alone(
    world: &World,
    config: &RaftConfig,
    log: &LogHandle,
    identity: &Identity,
    reason: String,
    need_index: u64,
) -> Result<(u64, Arc<dyn Rows>), StartError> {
    let rebuilt = match config.spare_rows.as_ref() {
        Some(spare) => {
            alone::rebuild_rows(&*world.disk, spare, identity, need_index).map_err(|error| error.to_string())
        }
        None => Err("there is none".to_owned()),
    };
    let (generation, rows, at) = match rebuilt {
        Ok(rebuilt) => rebuilt,
        Err(why) => {
            let reason = format!("{reason}; no backup replaces them: {why}");
            return what_is_left(world, log, identity, need_index, StartError::RowsLost { reason, need_index }).await;
        }
    };

    cut_log(log, at).await.map_err(StartError::Other)?;
    log.rows_synced(generation, at.index).await.map_err(|error| StartError::Other(error.to_string()))?;
    // The next start removes what cannot be removed now.
    let _ = world.disk.remove_rows(identity.generation);
    tracing::warn!(event = "rows_rebuilt", index = at.index, "rows were rebuilt from the backup and its archive");
    Ok((generation, rows))
}

/// Opens the damaged rows if no peer has better ones: a shop that lacks a few rows is better than a
/// closed one.
async fn what_is_left(
    world: &World,
    log: &LogHandle,
    identity: &Identity,
    need_index: u64,
    error: StartError,
) -> Result<(u64, Arc<dyn Rows>), StartError> {
    // Rows that end before the index recorded as synced are damaged, too, but usable: the log
    // continues from their end, unless it was purged.
    let rows = match world.disk.open_damaged_rows(identity.generation, need_index) {
        Ok(OpenedRows::Ready(rows)) if rows.applied() >= need_index => rows,
        Ok(OpenedRows::Ready(rows)) => return Err(unusable(error, &format!("it ends at index {}", rows.applied()))),
        Ok(OpenedRows::Lost { reason }) => return Err(unusable(error, &reason)),
        Err(failure) => return Err(unusable(error, &failure.to_string())),
    };
    // The rows may be ahead of the log, so they are synced first: only they contain those changes.
    // They may also end before the index recorded as synced, which is corrected, so that the log is
    // not purged past them.
    let synced = match rows.sync() {
        Ok(synced) => synced,
        Err(failure) => return Err(unusable(error, &failure.to_string())),
    };
    if let Err(failure) = log.rows_taken_back(identity.generation, synced).await {
        return Err(StartError::Other(format!("log: {failure}")));
    }
    tracing::error!(%error, "rows are damaged and no peer has newer ones; continuing with the readable rows");
    Ok((identity.generation, rows))
}

/// Adds to the error of a rebuild why the damaged rows cannot be used either.
fn unusable(error: StartError, why: &str) -> StartError {
    let extended =
        |text: String| if text.contains(why) { text } else { format!("{text}; what is left is unusable: {why}") };
    match error {
        StartError::RowsLost { reason, need_index } => StartError::RowsLost { reason: extended(reason), need_index },
        other => StartError::Other(extended(other.to_string())),
    }
}

/// Truncates the log if it contradicts the snapshot: such entries were never committed.
async fn cut_log(log: &LogHandle, at: LogPosition) -> Result<(), String> {
    let held = log.term_at(at.index)?;
    if held.is_none_or(|term| term == at.term) {
        return Ok(());
    }
    let before = at.index - 1;
    let after = match log.term_at(before)? {
        Some(term) => Some(LogPosition { index: before, term }),
        None => Some(log.purged()).filter(|purged| purged.index > 0),
    };
    let mut adapter = LogAdapter::new(log.clone());
    adapter.truncate_after(after.map(log_id)).await.map_err(|error| error.to_string())
}
