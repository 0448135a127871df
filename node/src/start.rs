//! `agora start`: runs one node until it stops.
//!
//! This is the only place where disk, world, shop and API are put together. A node stops in one of
//! three ways:
//!
//! - **On request** (SIGTERM, SIGINT, its terminal closing, or standard input closing under
//!   `--exit-with-stdin`): it stops accepting connections, lets requests in flight finish,
//!   transfers leadership and makes its rows durable. The exit code is 0.
//! - **It cannot start**: one line gives the reason.
//! - **Continuing could do harm**: one line gives the reason, and the exit code is not 0. A panic
//!   is of this kind: it is a bug, and the other nodes continue.
//!
//! After a full disk, lost settings, and damage on a node without peers, it [starts again](failure) by itself.

use std::{
    cell::Cell, future::Future, io::Read, os::unix::fs::PermissionsExt, path::Path, pin::pin, process, sync::Arc,
    thread, time::Duration,
};

use agora_actors::{Shop, ShopConfig};
use agora_api::{ApiConfig, ApiState, ConfigFinding, HttpListeners, Https};
use agora_raft::{Boot, FENCED, Member, RaftConfig, SECOND_SHOP, World};
use agora_storage::{disk::FileDisk, rows::RowOptions};
use anyhow::{Context, anyhow};
use futures_util::FutureExt;
use tokio::{sync::oneshot, time::timeout};

use crate::{
    allocator,
    cli::StartArgs,
    config::Config,
    logs,
    memory::MemoryBudget,
    operation::keys,
    recovery::backup,
    rehearsal,
    running::{
        alone, archived_shop,
        failure::{self, DamagedRows, LostSettings},
        fence,
        guard::InspectedFile,
        later_voters,
        limits::OpenFiles,
        media, peer_mark,
        ports::BoundPorts,
        reload::RunningConfig,
    },
    setup::new_shop,
    terminal::{
        signals::{Signal, Signals},
        stderr,
    },
    tls::{self, NodeTls},
};

/// Time that requests in flight have to finish before leadership is transferred. Long polls may
/// take longer and continue during the transfer.
const QUIET_TIMEOUT: Duration = Duration::from_secs(1);
/// Time that the last connections have to close after the shop has stopped.
const CLOSE_TIMEOUT: Duration = Duration::from_secs(10);
/// Time after which a node aborts after a panic, even if the report cannot be written.
const REPORT_TIMEOUT: Duration = Duration::from_secs(3);

/// Runs the node. Returns when it has stopped. `prepare` runs before the data directory is opened.
pub fn run(args: &StartArgs, prepare: fn(&Config) -> anyhow::Result<()>) -> anyhow::Result<()> {
    let mut file = InspectedFile::read(&args.config);
    if file.loaded.is_err() && tls::replace_lost_authority(&args.config)? {
        file = InspectedFile::read(&args.config);
    }
    let (mut config, tls, findings) = file.admit()?;
    fence::check(&config)?;
    peer_mark::check(&config)?;
    archived_shop::check(&config)?;
    failure::wait_for_room(&config);
    prepare(&config)?;
    logs::start(&config);
    abort_on_panic();
    for warning in &config.warnings {
        tracing::warn!(file = %args.config.display(), "{warning}");
    }
    findings.iter().for_each(ConfigFinding::log);
    if config.has_secrets {
        warn_if_public(&args.config);
    }
    [&config.tls.http, &config.tls.peer].into_iter().flatten().for_each(|port| warn_if_public(&port.key));
    config.tls.issuer.iter().for_each(|issuer| warn_if_public(&issuer.ca_key));
    let files = OpenFiles::reserve(config.http.connections_max)?;
    config.http.connections_max = files.connections;
    let runtime = tokio::runtime::Builder::new_multi_thread()
        .worker_threads(config.worker_threads)
        .thread_name("agora-request")
        .enable_all()
        .build()
        .context("cannot start the runtime")?;
    let is_told_to_stop = Cell::new(false);
    let ended = runtime.block_on(async {
        let tls = Arc::new(tls);
        let running = RunningConfig::new(&config, tls.clone());
        let stop = stop_signal(args.exit_with_stdin, running.clone())?;
        let stop = stop.inspect(|_| is_told_to_stop.set(true));
        tls.watch();
        node(&config, tls, files, args, running, stop).await
    });
    let ended = ended.map_err(|error| alone::advise_restore(&config, error));
    logs::finish(&ended);
    // Everything that must be kept is durable, and after a fatal error no task can be trusted. The
    // process therefore exits at once, without waking tasks only to drop them.
    std::mem::forget(runtime);
    if is_told_to_stop.get() { ended } else { ended.map_err(|error| failure::handle(&config, args, error)) }
}

/// Runs one of several nodes in this process, without TLS, logs and signals, until the process exits.
pub fn run_embedded(config: &Config) -> anyhow::Result<()> {
    let runtime =
        tokio::runtime::Builder::new_multi_thread().worker_threads(config.worker_threads).enable_all().build()?;
    runtime.block_on(async {
        let ports = BoundPorts::bind(&config.http).await?;
        let world = World::real(Arc::new(FileDisk::new(&config.data_dir, row_options(config))?));
        let shop = Shop::start(world, raft_config(config), boot(config), shop_config(config)).await?;
        let state = agora_api::start(shop.clone(), api_config(config)?);
        state.tables.prepare();
        allocator::start(&state, MemoryBudget::of(config));
        agora_api::start_alerts(&state, config.data_dir.join("alerts.json"));
        tokio::spawn(agora_api::serve(ports.listen()?, state, Box::pin(std::future::pending())));
        Err(anyhow!("node {} must stop: {}", config.node_id, shop.cluster().fatal().await))
    })
}

/// Starts a node and serves requests until `stop` resolves.
async fn node(
    config: &Config,
    tls: Arc<NodeTls>,
    files: OpenFiles,
    args: &StartArgs,
    running: Arc<RunningConfig>,
    stop: impl Future<Output = &'static str>,
) -> anyhow::Result<()> {
    let mut stop = pin!(stop);
    let ports = BoundPorts::bind(&config.http).await?;
    let options = RowOptions { open_files: files.rows, ..row_options(config) };
    let disk = FileDisk::new(&config.data_dir, options).with_context(|| cannot_start(config))?;
    keys::unlock(&disk, config).with_context(|| cannot_start(config))?;
    if !config.data_dir.join("log.redb").exists() {
        keys::encrypt_new(&disk, config).with_context(|| cannot_start(config))?;
    }
    let mut world = World::real(Arc::new(disk));
    if let Some(peers) = &tls.peers {
        world.net = peers.clone();
    }
    let started = tokio::select! {
        started = Shop::start(world, raft_config(config), boot(config), shop_config(config)) => started,
        why = &mut stop => {
            tracing::info!(why, "stop requested during the start; exiting");
            return Ok(());
        }
    };
    let shop = started.with_context(|| cannot_start(config))?;
    failure::forget_reason(config);
    peer_mark::watch(config, &shop, args.greets);
    later_voters::watch(config, &shop);
    let listeners = ports.listen()?;
    tracing::info!(
        node = config.node_id,
        cluster = %config.cluster,
        http = %config.http.listen,
        public = config.values.revealed("http.public"),
        peers = %config.peer_listen,
        https = config.tls.encrypts_http(),
        encrypts_peers = config.tls.encrypts_peers(),
        data_dir = %config.data_dir.display(),
        version = env!("CARGO_PKG_VERSION"),
        pid = process::id(),
        "node started"
    );
    let backup_dir = config.backup.dir.clone().unwrap_or_default();
    // Not awaited: a file server that does not respond would block the start.
    tokio::task::spawn_blocking(move || {
        if let Some(reason) = backup::why_not_writable(&backup_dir) {
            tracing::warn!(dir = %backup_dir.display(), reason, "backups cannot be written: correct backup.dir or its permissions");
        }
    });
    serve(config, tls, shop, listeners, args, running, stop).await
}

/// Serves requests until `stop` resolves or a fatal error occurs.
async fn serve(
    config: &Config,
    tls: Arc<NodeTls>,
    shop: Shop,
    listeners: HttpListeners,
    args: &StartArgs,
    running: Arc<RunningConfig>,
    stop: impl Future<Output = &'static str>,
) -> anyhow::Result<()> {
    let (close, closed) = oneshot::channel::<()>();
    let https = tls.https.clone().map(|port| port as Arc<dyn Https>);
    let settings = ApiConfig {
        https,
        public_addresses: config.http.public.clone(),
        public_tls: Some(tls.for_public()),
        read_keys: Some(running.clone().key_reader()),
        acme: tls.acme(&config.acme),
        certificates: Some(tls),
        ..api_config(config)?
    };
    let state = agora_api::start(shop.clone(), settings);
    state.tables.prepare();
    rehearsal::start(&state, config, allocator::may_use_huge_pages());
    allocator::start(&state, MemoryBudget::of(config));
    agora_api::start_alerts(&state, config.data_dir.join("alerts.json"));
    agora_api::start_disk_rewrites(&state, config.storage.policy).context("cannot start a thread")?;
    agora_api::set_cdn(&state, config.operation.cdn.as_deref());
    agora_api::set_failover(&state, config.operation.has_failover);
    crate::recovery::former_store::watch(&state, config);
    running.clone().attach(state.clone());
    if args.greets {
        tokio::select! {
            greeted = new_shop::greet(config, &state, args.origin.clone()) => greeted?,
            reason = shop.cluster().fatal() => return Err(fatal(config, &shop, &reason)),
        }
    }
    let mut promotion = agora_api::watch_promotion(&state);
    let closing = async move {
        // A dropped sender means the same as a message.
        let _ = closed.await;
    };
    let mut api = tokio::spawn(agora_api::serve(listeners, state.clone(), Box::pin(closing)));
    let stop = async {
        let why = stop.await;
        // Neither a terminal nor the supervisor of `agora dev` has a load balancer to wait for.
        if why == "SIGTERM" && !args.exit_with_stdin {
            leave_balancer(&state, running.stop_delay()).await;
        }
        why
    };
    let mut restart_reason = None;
    let why = tokio::select! {
        why = stop => why,
        found = DamagedRows::found(config, &shop) => {
            restart_reason = Some(anyhow!(found));
            "the rows are damaged"
        }
        found = LostSettings::found(config, &running) => {
            restart_reason = Some(anyhow!(found));
            "the public ports are missing"
        }
        Ok(()) = promotion.changed() => "this standby is being promoted",
        reason = shop.cluster().fatal() => return Err(fatal(config, &shop, &reason)),
        () = agora_api::await_removal(&state) => return Err(fence::set_removed(config)),
        ended = &mut api => return Err(fatal(config, &shop, &format!("the HTTP server ended by itself: {ended:?}"))),
    };
    tracing::info!(why, "stopping");
    logs::stopping();
    agora_api::announce_stop(&state).await;
    let _ = close.send(());
    let quiet = timeout(QUIET_TIMEOUT, &mut api).await.is_ok();
    agora_api::archive_before_stop(&state).await;
    let fatal_meanwhile = tokio::select! {
        () = shop.shutdown() => None,
        reason = shop.cluster().fatal() => Some(reason),
    };
    if let Some(reason) = fatal_meanwhile {
        return Err(fatal(config, &shop, &reason));
    }
    if !quiet && timeout(CLOSE_TIMEOUT, &mut api).await.is_err() {
        tracing::warn!("some requests did not finish in time; closing their connections");
    }
    tracing::info!("stopped");
    if let Some(reason) = restart_reason {
        return Err(reason);
    }
    let promoted = promotion.borrow().clone();
    promoted.map_or(Ok(()), |own| fence::restart_promoted(config, &own))
}

/// Reports "not ready" while requests are still served, until the delay is over or another signal arrives.
async fn leave_balancer(api: &ApiState, delay: Duration) {
    let Ok(mut signals) = Signals::receive() else { return };
    if agora_api::withdraw_readiness(api) && !delay.is_zero() {
        tracing::info!(?delay, "stop requested; reporting not ready, and serving until load balancers have noticed");
        let _ = timeout(delay, signals.stop()).await;
    }
}

/// Returns the error for a fatal `reason`, with advice for the operator.
fn fatal(config: &Config, shop: &Shop, reason: &str) -> anyhow::Error {
    if reason == FENCED {
        return fence::set(config);
    }
    if reason.starts_with(SECOND_SHOP) {
        return fence::set_second_shop(config, reason);
    }
    if let Some(damaged) = DamagedRows::of(config, shop) {
        return damaged.into();
    }
    if failure::lack_of_room(config).is_some() {
        return anyhow!("node {} must stop: {reason}", config.node_id);
    }
    if peer_mark::is_alone(config) {
        let restore = alone::restore_command(config);
        return anyhow!(
            "node {} must stop: {reason} (if starting it again does not help, run `{restore}`)",
            config.node_id
        );
    }
    anyhow!(
        "node {} must stop: {reason} (if starting it again does not help, remove it from the cluster and add a new one)",
        config.node_id
    )
}

fn cannot_start(config: &Config) -> String {
    format!("node {} cannot start on {}", config.node_id, config.data_dir.display())
}

/// Returns a future that resolves with the reason when the process is asked to stop.
fn stop_signal(with_stdin: bool, running: Arc<RunningConfig>) -> anyhow::Result<impl Future<Output = &'static str>> {
    let mut signals = Signals::receive()?;
    let (closed, stdin) = oneshot::channel();
    let held = if with_stdin {
        // A thread instead of a task: a read of standard input cannot be cancelled.
        thread::Builder::new()
            .name("agora-stdin".to_owned())
            .spawn(move || watch_stdin(closed))
            .context("cannot start a thread")?;
        None
    } else {
        Some(closed)
    };
    Ok(async move {
        let _held = held;
        tokio::select! {
            why = told_to_stop(&mut signals, &running) => why,
            _ = stdin => "standard input closed",
        }
    })
}

async fn told_to_stop(signals: &mut Signals, running: &RunningConfig) -> &'static str {
    loop {
        match signals.next().await {
            Signal::Stop(name) => return name,
            Signal::Reload => running.hangup.notify_one(),
        }
    }
}

/// Reads standard input until it closes, and ignores its content.
fn watch_stdin(closed: oneshot::Sender<()>) {
    let mut ignored = [0_u8; 256];
    let mut stdin = std::io::stdin().lock();
    while stdin.read(&mut ignored).is_ok_and(|read| read > 0) {}
    // There is no receiver if the node is already stopping.
    let _ = closed.send(());
}

/// Logs a warning if every user of the machine can read the file, which holds the keys of the shop
/// and of its cluster, or that of a certificate. This is no error, because a node would then not
/// start after a careless copy.
fn warn_if_public(path: &Path) {
    if std::fs::metadata(path).is_ok_and(|file| file.permissions().mode() & 0o007 != 0) {
        tracing::warn!(file = %path.display(), "everyone on this machine may read the secrets in this file: chmod 600");
    }
}

/// Makes a panic abort the process in every build: the other nodes continue, and half-changed state
/// is never served.
pub fn abort_on_panic() {
    let report = std::panic::take_hook();
    std::panic::set_hook(Box::new(move |panic| {
        // Writing the report can block if nothing reads standard error, so a thread limits the
        // time. If that thread cannot be started, the report is skipped.
        let limit = thread::Builder::new().spawn(|| {
            thread::sleep(REPORT_TIMEOUT);
            process::abort();
        });
        if limit.is_ok() {
            stderr::flush();
            report(panic);
            logs::panicked(panic);
            stderr::say(
                "agora: this node met a bug and stops; the other nodes go on; please report the lines above, then start it again",
            );
        }
        process::abort();
    }));
}

fn boot(config: &Config) -> Boot {
    match config.own_member() {
        Some(_) => Boot::Create { lineage: config.lineage, members: members(config).collect() },
        None => Boot::Join,
    }
}

fn members(config: &Config) -> impl Iterator<Item = Member> {
    config.members.iter().map(|member| Member {
        id: member.id,
        peer_addr: member.peer.to_string(),
        http_addr: member.http.to_string(),
    })
}

fn raft_config(config: &Config) -> RaftConfig {
    RaftConfig {
        node_id: config.node_id,
        cluster: config.cluster.clone(),
        listen: config.peer_listen.to_string(),
        http_advertise: config.http.advertise.to_string(),
        peer_secret: config.peer_secret,
        next_peer_secret: config.next_keys.peer,
        version: env!("CARGO_PKG_VERSION").to_owned(),
        seeds: members(config).filter(|member| member.id != config.node_id).collect(),
        heartbeat_ms: config.raft.heartbeat_ms,
        election_min_ms: config.raft.election_min_ms,
        election_max_ms: config.raft.election_max_ms,
        entry_count_max: config.raft.entry_count_max,
        entry_bytes_max: config.raft.entry_bytes_max,
        entries_in_flight_max: config.raft.entries_in_flight_max,
        log_bytes_max: config.raft.log_bytes_max,
        log_cache_bytes_max: MemoryBudget::of(config).shrunk(RaftConfig::default().log_cache_bytes_max as u64) as usize,
        snapshot_log_bytes: config.raft.snapshot_log_bytes,
        free_bytes_min: config.storage.free_bytes_min,
        free_bytes_warning: config.storage.free_bytes_warning,
        founder_listen_ms: peer_mark::listen_ms(config),
        superseded: fence::superseded(config),
        spare_rows: alone::spare_rows(config),
        // A copy is only read, and asks no witness.
        trusts_clocks: config.operation.trusts_clocks || config.backup.is_copy,
        ..RaftConfig::default()
    }
}

fn shop_config(config: &Config) -> ShopConfig {
    let budget = MemoryBudget::of(config);
    ShopConfig {
        order_ttl_ms: config.shop.order_ttl_ms,
        settings: config.shop.general.clone(),
        live_entities_max: budget.fitted("shop.live_entities_max", config.shop.live_entities_max as u64) as usize,
        hosts: config.shop.hosts,
        admission_max: budget.fitted("shop.admission_max", config.shop.admission_max),
        // In a copy, no order expires and nothing else becomes due.
        timer_tick_ms: if config.backup.is_copy { u32::MAX.into() } else { config.shop.timer_tick_ms },
    }
}

/// Returns the storage options from the configuration.
pub fn row_options(config: &Config) -> RowOptions {
    /// The events of a full overlay make a file as large as that of a memtable.
    const OVERLAY_MEMTABLES: u64 = 4;
    // All nodes write the same rows. With equal memtables, they would all merge their files at once.
    let percent = [100, 92, 85][(config.node_id % 3) as usize];
    let staggered = |bytes: u64| bytes * percent / 100;
    let budget = MemoryBudget::of(config);
    let memtable_bytes = budget.fitted("storage.memtable_bytes", config.storage.memtable_bytes);
    let overlay_bytes = (OVERLAY_MEMTABLES * memtable_bytes).min(RowOptions::default().overlay_bytes as u64);
    RowOptions {
        overlay_bytes: staggered(overlay_bytes) as usize,
        cache_bytes: budget.fitted("storage.cache_bytes", config.storage.cache_bytes),
        memtable_bytes: staggered(memtable_bytes),
        outcomes_memtable_bytes: staggered(budget.shrunk(RowOptions::default().outcomes_memtable_bytes)),
        journal_bytes_max: config.storage.journal_bytes_max,
        ..RowOptions::default()
    }
}

fn api_config(config: &Config) -> anyhow::Result<ApiConfig> {
    Ok(ApiConfig {
        shop_key: config.shop_key.reveal().to_owned(),
        admin_key: config.admin_key.reveal().to_owned(),
        next_shop_key: config.next_keys.shop.as_ref().map(|key| key.reveal().to_owned()),
        next_admin_key: config.next_keys.admin.as_ref().map(|key| key.reveal().to_owned()),
        keyring: keys::keyring(config)?,
        is_production: config.operation.is_production,
        absence: config.operation.absence,
        first_owner: config.first_owner.clone(),
        cors_origins: config.http.cors_origins.clone(),
        body_bytes_max: config.http.body_bytes_max,
        request_timeout_ms: config.http.request_timeout_ms,
        header_timeout_ms: config.http.header_timeout_ms,
        idle_timeout_ms: config.http.idle_timeout_ms,
        connections_max: config.http.connections_max,
        backups: config.backup.clone(),
        media: media::settings(config)?,
        views: Some(config.data_dir.join("views").into()),
        reports_dir: Some(config.data_dir.join("reports")),
        report_file_rows: config.storage.report_file_rows,
        webhooks_reach_private_networks: config.webhooks_reach_private_networks,
        font_dirs: config.font_dirs.clone(),
        limits: config.limits.clone(),
        payment_calls_max: config.payment_calls_max,
        services: if config.backup.is_copy { Default::default() } else { config.services.clone() },
        notifications: config.notifications,
        ..ApiConfig::default()
    })
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::setup::init::{Plan, Secrets};

    fn config() -> Config {
        let drafts = Plan::new(3).drafts(&Secrets::fresh().unwrap()).unwrap();
        Config::parse(Path::new("n2.toml"), &drafts[1].render(), &|_| None).unwrap()
    }

    #[test]
    fn the_defaults_of_the_file_are_those_of_the_parts() {
        let config = config();
        assert_eq!(row_options(&Config { node_id: 3, ..self::config() }), RowOptions::default());
        assert_eq!(row_options(&config).memtable_bytes, RowOptions::default().memtable_bytes * 85 / 100);
        let small = row_options(&Config { node_id: 3, memory_bytes: 450 << 20, ..self::config() });
        assert_eq!((small.overlay_bytes, small.cache_bytes, small.memtable_bytes), (32 << 20, 32 << 20, 8 << 20));
        let (ours, theirs) = (raft_config(&config), RaftConfig::default());
        assert_eq!(
            (ours.heartbeat_ms, ours.election_min_ms, ours.election_max_ms, ours.entry_count_max, ours.entry_bytes_max),
            (
                theirs.heartbeat_ms,
                theirs.election_min_ms,
                theirs.election_max_ms,
                theirs.entry_count_max,
                theirs.entry_bytes_max
            )
        );
        assert_eq!(
            (ours.entries_in_flight_max, ours.log_bytes_max, ours.snapshot_log_bytes),
            (theirs.entries_in_flight_max, theirs.log_bytes_max, theirs.snapshot_log_bytes)
        );
        assert_eq!(format!("{:?}", shop_config(&config)), format!("{:?}", ShopConfig::default()));
        let (ours, theirs) = (api_config(&config).unwrap(), ApiConfig::default());
        assert_eq!(
            (ours.body_bytes_max, ours.request_timeout_ms, ours.header_timeout_ms, ours.connections_max),
            (theirs.body_bytes_max, theirs.request_timeout_ms, theirs.header_timeout_ms, theirs.connections_max)
        );
        assert_eq!(ours.idle_timeout_ms, theirs.idle_timeout_ms);
        assert_eq!(ours.limits, theirs.limits);
        assert_eq!(ours.absence, theirs.absence);
    }

    #[test]
    fn a_first_member_creates_and_a_stranger_joins() {
        let mut config = config();
        assert!(matches!(boot(&config), Boot::Create { members, .. } if members.len() == 3));
        assert_eq!(raft_config(&config).seeds.iter().map(|seed| seed.id).collect::<Vec<_>>(), [1, 3]);
        config.node_id = 4;
        assert!(matches!(boot(&config), Boot::Join));
        assert_eq!(raft_config(&config).seeds.len(), 3);
    }
}
