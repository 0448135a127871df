//! `agora run`: a shop on one node, which needs no other command.
//!
//! Its configuration is an ordinary one without an owner, and is written at the first start.

use std::{fs, net::TcpListener, time::Duration};

use agora_api::ApiState;
use anyhow::{Context, anyhow, bail, ensure};
use tokio::time::{Instant, sleep};

use super::{
    going_live::StartedNode,
    home::Home,
    host_change::{HostChange, lock_stopped},
    init::{Plan, Secrets, backup_key},
};
use crate::{
    cli::{HostArgs, RunArgs, StartArgs},
    config::{Config, moved, private_file, shared},
    recovery::backup_texts::place_text,
    terminal::{output, stderr},
    tls,
};

const HEADER: &str = "One Agora node. This file holds secrets. `agora config show` lists all keys.";
/// Time within which a single node must be able to write.
const READY_TIMEOUT: Duration = Duration::from_secs(60);
/// Time for which a node of a grown shop waits for a majority before it serves requests.
const MAJORITY_TIMEOUT: Duration = Duration::from_secs(1);
/// Interval between two attempts to prepare the shop.
const RETRY_INTERVAL: Duration = Duration::from_millis(50);

/// Writes or changes the configuration as the options say, and returns how to start its node.
pub fn configure(args: &RunArgs) -> anyhow::Result<StartArgs> {
    let home = Home::Folder(args.dir.clone());
    let file = home.config();
    ensure!(!moved::has_moved(&file), moved::NOTE);

    let origin = args.host.origin();
    if !home.has_shop() {
        create(&home, &args.host)?;
    } else if origin.is_some() || !args.host.settings.is_empty() {
        let config = Config::load(&file)?;
        let _lock = lock_stopped(&config.data_dir)?;
        HostChange::check(&args.host, &config, &fs::read_to_string(&file)?, false)?.apply(&file)?;
        if origin.is_some() {
            tls::prepare(&file)?;
        }
    }
    Ok(StartArgs { origin, ..home.in_foreground() })
}

/// Writes the configuration of a new shop, which appears only when it is complete.
pub fn create(home: &Home, args: &HostArgs) -> anyhow::Result<()> {
    let text = first_text(home, args.http_port)?;
    let config = Config::parse(&home.config(), &text, &|_| None)?;
    if let Some(setting) = home.found_data_setting() {
        bail!(
            "{} has the data of a shop: put its {} back, or let `agora restore FILE` write it from the recovery file; \
             for a new shop, move the data aside",
            home.folder().join(setting).display(),
            home.config().display()
        );
    }
    let change = HostChange::check(args, &config, &text, false)?;

    home.create()?;
    let draft = home.draft();
    private_file::replace(&draft, &text)?;
    // Only an interrupted attempt leaves this file.
    let _ = fs::remove_file(config.data_dir.join(shared::CACHE_FILE));
    // In the file, these would override the owner's later choices, and not reach further hosts.
    let shared = [("backup.store", "directory"), ("http.failover", "true")];
    shared::propose(&draft, &shared.map(|(key, value)| (key.to_owned(), value.to_owned())).into())?;

    let may_grow = home.is_service() || !args.domains.is_empty();
    if may_grow || !change.is_empty() {
        change.apply_to_draft(&draft)?;
        fs::remove_file(shared::former_file(&draft))?;
    }
    if may_grow {
        tls::prepare(&draft)?;
    }
    home.publish_draft()
}

fn first_text(home: &Home, http_port: u16) -> anyhow::Result<String> {
    let mut plan = Plan::new(1);
    plan.http_port = http_port;
    plan.peer_port = http_port.checked_add(1).context("--http-port must be below 65535")?;
    // Once a port is in the file, the option no longer changes it.
    for port in [plan.http_port, plan.peer_port] {
        TcpListener::bind(("127.0.0.1", port)).with_context(|| {
            format!("cannot listen on port {port}: choose another with --http-port, or stop the shop that uses it")
        })?;
    }

    HEADER.clone_into(&mut plan.header);
    plan.data_dir = home.is_service().then(|| home.data_dir_setting().to_owned());
    plan.changed = home.settings();
    plan.changed.push(backup_key()?);
    Ok(plan.drafts(&Secrets::fresh()?)?[0].render_short())
}

/// Returns the token of the first owner, unless the shop has one.
async fn prepare(api: &ApiState) -> anyhow::Result<Option<String>> {
    let deadline = Instant::now() + READY_TIMEOUT;
    loop {
        match agora_api::prepare_new_shop(api).await {
            Ok(token) => return Ok(token),
            Err(problem) if Instant::now() > deadline => {
                return Err(anyhow!("cannot start the shop: {}", problem.detail));
            }
            Err(_) => sleep(RETRY_INTERVAL).await,
        }
    }
}

/// Never returns on the only voter. Any other node must serve its status while the others are down.
async fn wait_as_one_of_several(api: &ApiState) {
    let mut status = api.shop.cluster().status_watch();
    // The channel is open as long as the shop exists.
    let _ = status.wait_for(|status| status.voters().any(|voter| voter.id != status.node)).await;
    sleep(MAJORITY_TIMEOUT).await;
}

/// Closes a new shop before its first request, and prints where to continue. `origin` is that of `--domain`.
pub async fn greet(config: &Config, api: &ApiState, origin: Option<String>) -> anyhow::Result<()> {
    let token = tokio::select! {
        token = prepare(api) => token?,
        () = wait_as_one_of_several(api) => {
            output::print("this node is running, and sells when it reaches a majority: see `agora cluster status`\n")?;
            return follow_certificate(config, origin);
        }
    };

    let known = agora_api::public_origin(api).ok().flatten().filter(|_| has_domain(config));
    let links = links(config, origin.clone().or(known), token.as_deref());
    let dir = config.path.parent().unwrap_or(&config.path).display();
    output::print(&format!(
        "your shop is running; Ctrl-C stops it, and `agora run --dir {dir}` continues it\n\n{links}"
    ))?;
    follow_certificate(config, origin)
}

fn has_domain(config: &Config) -> bool {
    !config.acme.terms.domains.is_empty() && !config.http.public.is_empty()
}

/// Continues in the background, because the node must answer the authority.
fn follow_certificate(config: &Config, origin: Option<String>) -> anyhow::Result<()> {
    if !has_domain(config) {
        return Ok(());
    }

    output::print("\nwaiting for the certificate, which can take a few minutes …\n")?;
    let node = StartedNode::of(config)?;
    let steps = async move {
        if origin.is_some() {
            node.go_live(origin.as_deref()).await?;
        }
        node.report_certificate().await
    };
    tokio::spawn(async move { steps.await.inspect_err(|error| stderr::say(&format!("agora: {error:#}"))) });
    Ok(())
}

/// Returns the addresses and places of a shop. `token` is that of the first owner.
pub fn links(config: &Config, origin: Option<String>, token: Option<&str>) -> String {
    let scheme = if config.tls.http.is_some() { "https" } else { "http" };
    let home = origin.unwrap_or_else(|| format!("{scheme}://{}", config.http.advertise));
    let mut text =
        format!("  shop      {home}/\n  console   {home}/console/\n  data      {}\n", config.data_dir.display());

    text.push_str(&place_text(&config.backup));
    if let Some(token) = token {
        text.push_str("\nopen this link to choose your e-mail address and password; it works once:\n\n  ");
        text.push_str(&[home.as_str(), "/console/#/password?owner=", token, "\n"].concat());
    }
    text
}
