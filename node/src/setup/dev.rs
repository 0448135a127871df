//! `agora dev`: a whole cluster on this machine, in one command.
//!
//! The command writes configuration files with new secrets into a data directory, starts real nodes
//! from them, waits until they are ready, loads a small catalogue and prints requests to try. On an
//! existing directory it continues with the stored cluster, and finishes its upgrade if an earlier
//! release has left it. When a node exits, the command reports it and continues: the user may have
//! killed the node to watch the failover.

use std::{
    fs,
    io::IsTerminal,
    path::{Path, PathBuf},
};

use agora_client::Client;
use anyhow::{Context, bail, ensure};
use serde::{Deserialize, Serialize};

use crate::{
    cli::DevArgs,
    config::Config,
    demo::{self, Demo, DemoSignIn},
    setup::{
        fleet::{self, Exited, Fleet, NodePlace},
        init::{self, Plan, Secrets},
    },
    terminal::{output, signals::Signals, stderr},
    upgrade,
};

/// File that marks a directory as made by `agora dev`, and stores its [`Shape`]. Without it, a
/// directory is only emptied if all its files contain [`HEADER`].
const MARK: &str = "agora-dev.json";
/// First line of the configurations written by `agora dev`, and of no others.
const HEADER: &str = "One node of a cluster made by `agora dev`, for trying things out.";
const NODES_DEFAULT: u16 = 3;
const HTTP_PORT_DEFAULT: u16 = 8081;

/// Number of nodes and first port of the cluster in a directory.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
struct Shape {
    nodes: u16,
    http_port: u16,
}

/// Runs the cluster until a signal stops it.
pub async fn run(args: &DevArgs) -> anyhow::Result<()> {
    // Received from here on, so that a signal always stops the nodes in order.
    let mut signals = Signals::receive()?;
    let (shape, is_new) = prepare(args)?;
    let dir =
        fs::canonicalize(&args.data_dir).with_context(|| format!("cannot resolve {}", args.data_dir.display()))?;
    let (places, config) = fleet::places(&dir, shape.nodes)?;
    if is_new {
        // A new directory must not store ports that are in use, so it is emptied again.
        let free = fleet::check_ports(&places, "stop it, or choose other ports with --http-port");
        free.or_else(|taken| clear(&dir).and(Err(taken)))?;
    } else {
        fleet::check_ports(&places, "stop it, or give another --data-dir with --http-port")?;
    }
    let mut fleet = Fleet::start(&places)?;
    let stopped = tokio::select! {
        result = serve(args, &places, &config, &dir, &mut fleet) => result,
        _ = signals.stop() => Ok(()),
    };
    if !args.json && stopped.is_ok() {
        say("\nstopping …");
    }
    fleet.stop().await;
    stopped
}

/// Waits for the cluster, prints how to use it, and reports nodes that exit. Returns early only if
/// standard output is closed.
async fn serve(
    args: &DevArgs,
    places: &[NodePlace],
    config: &Config,
    dir: &Path,
    fleet: &mut Fleet,
) -> anyhow::Result<()> {
    if !args.json {
        say(&format!("starting {} nodes in {} …", places.len(), dir.display()));
    }
    fleet.ready(places).await?;
    let endpoints: Vec<_> = places.iter().map(|place| place.http.clone()).collect();
    let admin = Client::new(endpoints.clone(), Some(config.admin_key.reveal()), fleet::READY_TIMEOUT)?;
    upgrade::finish_after_start(&admin).await.context("cannot finish the upgrade of this directory")?;
    let demo = demo::load(dir, endpoints, config.shop_key.reveal()).await?;
    if args.console_host {
        demo::web::move_console(&places[0].http, config.shop_key.reveal()).await?;
    }
    let pids = fleet.pids();
    let text =
        if args.json { announcement(places, &pids, config, &demo, dir) } else { welcome(places, &pids, config, &demo) };
    // Nobody can use the cluster without the keys in this text.
    if output::print(&format!("{text}\n"))?.is_closed() {
        return Ok(());
    }
    demo::maintenance::plan(&admin).await;
    demo::backups::show(&admin).await;
    demo::alerts::show(&admin).await;
    loop {
        let exited = fleet.next_exit().await;
        stderr::say(&farewell(&exited, places));
    }
}

/// Prints progress. Errors are ignored, because the nodes run without it.
fn say(line: &str) {
    let _ = output::print(&format!("{line}\n"));
}

/// Returns the shape of the cluster in the directory, and whether it is new. Writes a new cluster
/// if there is none.
fn prepare(args: &DevArgs) -> anyhow::Result<(Shape, bool)> {
    let dir = &args.data_dir;
    if args.fresh {
        clear(dir)?;
    }
    let mark = dir.join(MARK);
    if let Ok(text) = fs::read_to_string(&mark) {
        let shape: Shape = serde_json::from_str(&text).with_context(|| {
            format!("cannot parse {}; --fresh deletes this cluster and starts a new one", mark.display())
        })?;
        let nodes = args.nodes.unwrap_or(shape.nodes);
        let http_port = args.http_port.unwrap_or(shape.http_port);
        ensure!(
            shape == Shape { nodes, http_port },
            "{} holds a cluster of {} nodes on ports from {}: omit --nodes and --http-port to continue with it, \
             give another --data-dir, or delete it with --fresh",
            dir.display(),
            shape.nodes,
            shape.http_port
        );
        return Ok((shape, false));
    }
    let shape =
        Shape { nodes: args.nodes.unwrap_or(NODES_DEFAULT), http_port: args.http_port.unwrap_or(HTTP_PORT_DEFAULT) };
    write_cluster(dir, shape)?;
    Ok((shape, true))
}

/// Writes the configurations first and the mark last, so a directory with the mark is complete.
fn write_cluster(dir: &Path, shape: Shape) -> anyhow::Result<()> {
    let mut plan = Plan::new(shape.nodes);
    plan.cluster = "dev".to_owned();
    plan.http_port = shape.http_port;
    plan.peer_port = shape
        .http_port
        .checked_add(shape.nodes)
        .context("--http-port is too high: the ports after it would exceed 65535")?;
    plan.header = HEADER.to_owned();
    plan.changed = vec![("log", "format", "text".into()), ("notifications", "preview", true.into())];
    plan.changed.push(("webhooks", "private_networks", "allow".into()));
    plan.changed.push(("outbound", "vies_url", agora_api::VIES_MOCK.into()));
    plan.changed.extend(init::local_backups()?);
    let mut drafts = plan.drafts(&Secrets::fresh()?)?;
    for draft in &mut drafts {
        draft.data_dir = format!("n{}", draft.node_id);
    }
    init::write_files(dir, &drafts)?;
    let mark = dir.join(MARK);
    fs::write(&mark, serde_json::to_string(&shape)?).with_context(|| format!("cannot write {}", mark.display()))
}

/// Removes the files that `agora dev` made. Returns an error if the directory was not made by it,
/// or if one of its nodes still runs.
fn clear(dir: &Path) -> anyhow::Result<()> {
    let Ok(entries) = fs::read_dir(dir) else { return Ok(()) };
    let paths: Vec<PathBuf> = entries.filter_map(Result::ok).map(|entry| entry.path()).collect();
    if paths.is_empty() {
        return Ok(());
    }
    let name = |path: &Path| path.file_name().map(|name| name.to_string_lossy().into_owned()).unwrap_or_default();
    // An interrupted start leaves configurations without the mark. They are recognised by their
    // header, because those of `agora init` have the same names and hold the only copy of their
    // secrets.
    let is_half_made = |path: &PathBuf| fs::read_to_string(path).is_ok_and(|text| text.contains(HEADER));
    let ours = paths.iter().any(|path| name(path) == MARK) || paths.iter().all(is_half_made);
    if !ours {
        bail!(
            "{} was not made by `agora dev` and is not emptied: remove it yourself, or give another --data-dir",
            dir.display()
        );
    }
    if let Some(running) = paths.iter().find(|path| is_ours(&name(path)) && is_running(path)) {
        bail!("a node still runs in {}: stop it before you delete its data", running.display());
    }
    for path in paths.iter().filter(|path| is_ours(&name(path))) {
        let removed = if path.is_dir() { fs::remove_dir_all(path) } else { fs::remove_file(path) };
        removed.with_context(|| format!("cannot remove {}", path.display()))?;
    }
    Ok(())
}

/// Returns whether a node holds the lock of its data directory, which it does while it runs.
fn is_running(data_dir: &Path) -> bool {
    fs::File::open(data_dir.join("lock"))
        .is_ok_and(|lock| matches!(lock.try_lock_shared(), Err(fs::TryLockError::WouldBlock)))
}

/// Returns whether `agora dev` makes a file or directory of this name: `n1`, `n1.toml`, `n1.log`,
/// `n1.log.old`, the mark, the backups, or the note of the demo.
fn is_ours(name: &str) -> bool {
    let of_node = name.strip_prefix('n').is_some_and(|rest| {
        let digits = rest.trim_start_matches(|c: char| c.is_ascii_digit());
        digits.len() < rest.len() && matches!(digits, "" | ".toml" | ".log" | ".log.old")
    });
    of_node
        || name.ends_with(crate::running::peer_mark::SUFFIX)
        || name.ends_with(crate::config::shared::SPARE_SUFFIX)
        || name.ends_with(crate::config::shared::FORMER_SUFFIX)
        || name == MARK
        || name == "demo.json"
        || name == "backups"
}

/// The line that `--json` prints.
#[derive(Serialize)]
struct Announcement<'a> {
    nodes: Vec<AnnouncedNode>,
    shop_key: &'a str,
    admin_key: &'a str,
    /// Who can sign in to the console.
    owner: Option<&'a DemoSignIn>,
    /// Who can sign in to the agents' portal.
    agent: Option<&'a DemoSignIn>,
    data_dir: String,
}

#[derive(Serialize)]
struct AnnouncedNode {
    id: u64,
    pid: Option<u32>,
    http: String,
}

fn announcement(places: &[NodePlace], pids: &[(u64, u32)], config: &Config, demo: &Demo, dir: &Path) -> String {
    let node = |place: &NodePlace| AnnouncedNode {
        id: place.id,
        pid: pid_of(pids, place.id),
        http: format!("http://{}", place.http),
    };
    let announcement = Announcement {
        nodes: places.iter().map(node).collect(),
        shop_key: config.shop_key.reveal(),
        admin_key: config.admin_key.reveal(),
        owner: demo.owner.as_ref(),
        agent: demo.agent.as_ref(),
        data_dir: dir.display().to_string(),
    };
    serde_json::to_string(&announcement).expect("text and numbers are JSON")
}

fn pid_of(pids: &[(u64, u32)], id: u64) -> Option<u32> {
    pids.iter().find(|(of, _)| *of == id).map(|(_, pid)| *pid)
}

/// Returns the addresses and keys of the cluster, and requests to try.
fn welcome(places: &[NodePlace], pids: &[(u64, u32)], config: &Config, demo: &Demo) -> String {
    use std::fmt::Write as _;
    let mut out = String::from("\nagora is ready (for trying things out: keys on the screen, no TLS)\n\n");
    for place in places {
        let pid = pid_of(pids, place.id).map_or_else(|| "-".to_owned(), |pid| pid.to_string());
        let _ = writeln!(out, "  node {}   http://{}   pid {pid}   log {}", place.id, place.http, place.log.display());
    }
    let first = &places[0].http;
    let second = &places[1 % places.len()].http;
    let last = &places[places.len() - 1].http;
    let key = config.shop_key.reveal();
    let (code, sku) = demo.skus.first().map_or(("", ""), |(code, id)| (code.as_str(), id.as_str()));
    let program = program();
    if let Some(DemoSignIn { email, password }) = &demo.owner {
        let _ = write!(
            out,
            "\n  shop       http://{first}/\n  console    http://{first}/console/   sign in as {email} with {password}\n"
        );
    }
    if let Some(DemoSignIn { email, password }) = &demo.agent {
        let _ = writeln!(out, "  agents     http://{first}/agent      sign in as {email} with {password}");
    }
    let _ = writeln!(out, "  API        http://{first}/api-docs");
    let _ = write!(out, "\n  shop key   {key}\n  admin key  {}\n", config.admin_key.reveal());
    let _ = write!(
        out,
        "\ntry:\n\n\
         # what is in stock ({code})\n\
         curl -s http://{first}/api/v2/skus/{sku}/stock -H 'Authorization: Bearer {key}'\n\n\
         # order two, on another node; the same line again gives the same order\n\
         curl -s http://{second}/api/v2/orders -H 'Authorization: Bearer {key}' -H 'Idempotency-Key: try-1' \\\n  \
           -H 'Content-Type: application/json' \\\n  \
           -d '{{\"user_id\":\"{account}\",\"items\":[{{\"sku_id\":\"{sku}\",\"quantity\":2}}]}}'\n\n\
         # the orders of this customer, from a third node\n\
         curl -s 'http://{last}/api/v2/orders?user_id={account}' -H 'Authorization: Bearer {key}'\n\n\
         # who leads; then kill the leader (kill -9 <pid>) and order again\n\
         {program} cluster status --config {config}\n",
        account = demo.account,
        config = places[0].config.display(),
    );
    if std::io::stdout().is_terminal() {
        out.push_str("\nCtrl-C stops all nodes; run the same command again to continue.");
    }
    out
}

/// Returns the message about a node that has exited.
fn farewell(exited: &Exited, places: &[NodePlace]) -> String {
    let place = places.iter().find(|place| place.id == exited.id);
    let config = place.map(|place| place.config.display().to_string()).unwrap_or_default();
    format!(
        "agora: node {} exited ({}); the others continue; to start it again: {} start --config {config}",
        exited.id,
        exited.status,
        program()
    )
}

/// Returns the name under which the user called this program.
fn program() -> String {
    std::env::args().next().unwrap_or_else(|| "agora".to_owned())
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    fn args(dir: &Path) -> DevArgs {
        DevArgs {
            nodes: None,
            http_port: None,
            data_dir: dir.to_owned(),
            fresh: false,
            console_host: false,
            json: false,
        }
    }

    #[test]
    fn a_directory_keeps_its_shape_and_its_secrets() {
        let dir = tempfile::tempdir().unwrap();
        let mut args = args(&dir.path().join("d"));
        args.http_port = Some(18_081);
        let shape = Shape { nodes: 3, http_port: 18_081 };
        assert_eq!(prepare(&args).unwrap(), (shape, true));
        let (places, config) = fleet::places(&args.data_dir, 3).unwrap();
        assert_eq!((places[2].http.port(), places[2].peer.port()), (18_083, 18_086));
        assert!(config.notifications.preview && !config.notifications.private_networks);
        assert_eq!(config.data_dir, args.data_dir.join("n1"));
        args.http_port = None;
        assert_eq!(prepare(&args).unwrap(), (shape, false));
        assert_eq!(fleet::places(&args.data_dir, 3).unwrap().1.shop_key, config.shop_key);
        args.nodes = Some(5);
        assert!(prepare(&args).unwrap_err().to_string().contains("holds a cluster of 3 nodes on ports from 18081"));
        args.fresh = true;
        assert_eq!(prepare(&args).unwrap(), (Shape { nodes: 5, http_port: 8081 }, true));
        assert_ne!(fleet::places(&args.data_dir, 3).unwrap().1.shop_key, config.shop_key);
    }

    #[test]
    fn fresh_never_empties_what_is_not_ours() {
        let dir = tempfile::tempdir().unwrap();
        fs::write(dir.path().join("thesis.txt"), "years of work").unwrap();
        let mut args = args(dir.path());
        args.fresh = true;
        assert!(prepare(&args).unwrap_err().to_string().contains("was not made by `agora dev`"));
        assert!(dir.path().join("thesis.txt").exists());
        assert!(is_ours("n12.log.old") && is_ours("n1") && !is_ours("n") && !is_ours("notes") && !is_ours("n1.txt"));
    }

    #[test]
    fn fresh_takes_a_half_made_directory_and_no_cluster_of_others() {
        let dir = tempfile::tempdir().unwrap();
        let (half, real) = (dir.path().join("half"), dir.path().join("real"));
        write_cluster(&half, Shape { nodes: 3, http_port: 18_081 }).unwrap();
        fs::remove_file(half.join(MARK)).unwrap();
        assert!(prepare(&DevArgs { fresh: true, ..args(&half) }).unwrap().1);
        init::write_files(&real, &Plan::new(3).drafts(&Secrets::fresh().unwrap()).unwrap()).unwrap();
        let before = fs::read(real.join("n1.toml")).unwrap();
        let refused = prepare(&DevArgs { fresh: true, ..args(&real) }).unwrap_err().to_string();
        assert!(refused.contains("was not made by `agora dev`"), "{refused}");
        assert_eq!(fs::read(real.join("n1.toml")).unwrap(), before);
    }

    #[test]
    fn fresh_leaves_the_data_of_a_running_node_alone() {
        let dir = tempfile::tempdir().unwrap();
        let mut args = args(dir.path());
        args.http_port = Some(18_081);
        prepare(&args).unwrap();
        let data_dir = dir.path().join("n2");
        fs::create_dir(&data_dir).unwrap();
        let lock = fs::File::create(data_dir.join("lock")).unwrap();
        lock.lock().unwrap();
        args.fresh = true;
        let refused = prepare(&args).unwrap_err().to_string();
        assert!(refused.starts_with("a node still runs in "), "{refused}");
        assert!(data_dir.exists() && dir.path().join(MARK).exists());
        drop(lock);
        assert!(prepare(&args).unwrap().1 && !data_dir.exists());
    }

    #[tokio::test]
    async fn ports_that_are_taken_do_not_bind_a_new_directory_to_them() {
        let holder = std::net::TcpListener::bind("127.0.0.1:0").unwrap();
        let dir = tempfile::tempdir().unwrap();
        let mut args = args(&dir.path().join("d"));
        args.http_port = Some(holder.local_addr().unwrap().port());
        args.nodes = Some(1);
        let refused = run(&args).await.unwrap_err().to_string();
        assert!(refused.contains("choose other ports with --http-port"), "{refused}");
        assert!(!args.data_dir.join(MARK).exists());
    }

    #[test]
    fn the_announcement_is_one_line_with_the_promised_keys() {
        let dir = tempfile::tempdir().unwrap();
        write_cluster(dir.path(), Shape { nodes: 3, http_port: 18_081 }).unwrap();
        let (places, config) = fleet::places(dir.path(), 3).unwrap();
        let owner = DemoSignIn { email: "owner@example.com".to_owned(), password: "secret".to_owned() };
        let agent = DemoSignIn { email: "agent2@example.com".to_owned(), password: "other".to_owned() };
        let demo = Demo { account: String::new(), skus: Vec::new(), owner: Some(owner), agent: Some(agent) };
        let line = announcement(&places, &[(1, 11), (2, 22), (3, 33)], &config, &demo, dir.path());
        assert!(!line.contains('\n'));
        let value: serde_json::Value = serde_json::from_str(&line).unwrap();
        assert_eq!(value["nodes"][1], json!({"id": 2, "pid": 22, "http": "http://127.0.0.1:18082"}));
        assert_eq!(value["shop_key"], config.shop_key.reveal());
        assert_eq!(value["admin_key"], config.admin_key.reveal());
        assert_eq!(value["owner"], json!({"email": "owner@example.com", "password": "secret"}));
        assert_eq!(value["agent"], json!({"email": "agent2@example.com", "password": "other"}));
        assert_eq!(value["data_dir"], dir.path().display().to_string());
    }
}
