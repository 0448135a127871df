//! `agora run`: a shop on one node, which needs no other command.
//!
//! Its configuration is an ordinary one without an owner, and is written at the first start.

use std::{net::TcpListener, time::Duration};

use agora_api::ApiState;
use anyhow::{Context, anyhow};
use tokio::time::{Instant, sleep};

use crate::{
    cli::{RunArgs, StartArgs},
    config::Config,
    recovery::backup_texts::place_text,
    setup::init::{Plan, Secrets, local_backups, write_new},
    terminal::output,
};

/// Time within which a single node must be able to write.
const READY_TIMEOUT: Duration = Duration::from_secs(60);
/// Time for which a node of a grown shop waits for a majority before it serves requests.
const MAJORITY_TIMEOUT: Duration = Duration::from_secs(1);
/// Interval between two attempts to prepare the shop.
const RETRY_INTERVAL: Duration = Duration::from_millis(50);

/// Writes the configuration unless it exists, and returns how to start its node.
pub fn configure(args: &RunArgs) -> anyhow::Result<StartArgs> {
    let config = args.dir.join("shop.toml");
    if !config.exists() {
        let mut plan = Plan::new(1);
        plan.http_port = args.http_port;
        plan.peer_port = args.http_port.checked_add(1).context("--http-port must be below 65535")?;
        // Once a port is in the file, the option no longer changes it.
        for port in [plan.http_port, plan.peer_port] {
            TcpListener::bind(("127.0.0.1", port))
                .with_context(|| format!("cannot listen on port {port}: choose another with --http-port"))?;
        }
        plan.header = plan.header.replace("agora init", "agora run");
        plan.changed = vec![("log", "format", "text".into()), ("log", "level", "warn,openraft=error".into())];
        plan.changed.extend(local_backups()?);
        let text = plan.drafts(&Secrets::fresh()?)?[0].render();
        Config::parse(&config, &text, &|_| None)?;
        std::fs::create_dir_all(&args.dir).with_context(|| format!("cannot create {}", args.dir.display()))?;
        write_new(&[(config.clone(), text)])?;
    }
    Ok(StartArgs { config, exit_with_stdin: false, greets: true })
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

/// Closes a new shop before its first request, and prints where to continue.
pub async fn greet(config: &Config, api: &ApiState) -> anyhow::Result<()> {
    let token = tokio::select! {
        token = prepare(api) => token?,
        () = wait_as_one_of_several(api) => {
            output::print("this node is running, and sells when it reaches a majority: see `agora cluster status`\n")?;
            return Ok(());
        }
    };

    let home = format!("{}://{}", if config.tls.http.is_some() { "https" } else { "http" }, config.http.advertise);
    let mut text = format!(
        "your shop is running; Ctrl-C stops it, and the same command continues it\n\n  \
         shop      {home}/\n  console   {home}/console/\n  data      {}\n",
        config.data_dir.display()
    );
    let https = config.http.public.iter().find(|address| address.is_https);
    if let Some((domain, https)) = config.acme.terms.domains.first().zip(https) {
        text.push_str(&format!("  public    https://{domain}:{}/\n", https.socket.port()).replace(":443/", "/"));
    }
    text.push_str(&place_text(&config.backup));
    if let Some(token) = token {
        text.push_str("\nopen this link to choose your e-mail address and password; it works once:\n\n  ");
        text.push_str(&[home.as_str(), "/console/#/password?owner=", token.as_str(), "\n"].concat());
    }
    output::print(&text)?;
    Ok(())
}
