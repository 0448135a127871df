//! `agora service install`: a new shop, that of a folder, or the installed one, as a service.

use std::{
    fs::{self, File},
    os::unix::fs::MetadataExt,
    path::{Path, PathBuf},
    process::Command,
};

use agora_api::responses::Reachability;
use anyhow::{Context, bail, ensure};
use rustix::process::geteuid;
use serde_json::json;

use super::{
    going_live::StartedNode,
    home::Home,
    host_change::HostChange,
    init::random_hex,
    new_shop, systemd,
    takeover::{Takeover, service_data},
};
use crate::{
    cli::{HostArgs, InstallArgs},
    config::{Config, moved::has_moved, shared},
    operation::{keys::keyring, owner::all_staff},
    terminal::{
        output::{list, print, typed},
        stderr,
    },
    tls,
};

const SERVICE: Home = Home::Service;
const OPENING: &str = "/api/v2/config/opening";

/// Returns when the service listens.
pub fn install(args: &InstallArgs) -> anyhow::Result<()> {
    ensure!(geteuid().is_root(), "only root can install a service: repeat the command with sudo");
    ensure!(systemd::is_present(), "this host does not run systemd: let its own supervisor start `agora run`");
    let lock = File::create("/run/agora-install.lock")?;
    ensure!(lock.try_lock().is_ok(), "another `agora service install` is running: wait for it");

    let found = folder_shop(args.dir.as_deref())?;
    if let Some(takeover) = Takeover::interrupted()? {
        continue_takeover(&takeover, found.as_deref(), &args.host)?;
    } else if SERVICE.has_shop() {
        if let Some(file) = found.filter(|file| !has_moved(file)) {
            bail!(
                "the service already has a shop, so that of {} is not taken over\n\
                 to change the installed shop, run this command in another folder, without --dir\n\
                 to give it up, run `systemctl stop agora`, move /etc/agora and /var/lib/agora aside, and repeat this",
                file.display()
            );
        }
        change_installed(&args.host)?;
    } else {
        install_first(found.as_deref(), &args.host)?;
    }
    SERVICE.start().map(drop)
}

/// Returns the absolute path of the configuration in `dir`, or in the usual folders.
fn folder_shop(dir: Option<&Path>) -> anyhow::Result<Option<PathBuf>> {
    let file_in = |dir: &Path| Some(fs::canonicalize(dir).ok()?.join("shop.toml")).filter(|file| file.exists());
    if let Some(dir) = dir {
        let missing = || format!("{} has no shop.toml: give the folder of `agora run`, or omit --dir", dir.display());
        return file_in(dir).with_context(missing).map(Some);
    }

    let mut found = [".", "agora-shop"].into_iter().filter_map(|dir| file_in(Path::new(dir)));
    let Some(file) = found.next() else { return Ok(None) };
    ensure!(found.next().is_none(), "there are two shops here: give --dir . or --dir agora-shop");

    // Reading a configuration runs the commands of its secrets, and anybody can leave one in /tmp.
    let metadata = fs::symlink_metadata(&file)?;
    let is_own = [0, caller_id()].contains(&metadata.uid()) && matches!(metadata.mode() & 0o777, 0o600 | 0o400);
    ensure!(
        is_own || has_moved(&file),
        "{} belongs to another user, or others may read it: to take its shop over, add --dir {}",
        file.display(),
        file.with_file_name("").display()
    );
    Ok(Some(file))
}

fn install_first(found: Option<&Path>, args: &HostArgs) -> anyhow::Result<()> {
    // An interrupted installation of a new shop leaves only its draft and its settings.
    let is_leftover = |path: &PathBuf| {
        let name = path.file_name().unwrap_or_default().to_string_lossy();
        SERVICE.draft().exists() && (name == shared::CACHE_FILE || name.starts_with(".tmp"))
    };
    ensure!(
        service_data().iter().all(is_leftover) && !SERVICE.folder().join("restoring").exists(),
        "this host has parts of a shop: repeat an interrupted `agora join` or `agora restore`, put \
         /etc/agora/node.toml back, or move /etc/agora and /var/lib/agora aside"
    );

    let Some(file) = found else {
        if let Some(dir) = shop_of_caller() {
            bail!("you have a shop in {0}: add --dir {0} to keep it, or rename it to start a new one", dir.display());
        }
        new_shop::create(&SERVICE, args)?;
        return print("this folder has no shop of `agora run`, so a new one was made\n").map(drop);
    };
    ensure!(
        !has_moved(file),
        "the shop of {} has moved to a service that this host lacks: use `agora restore`, or another folder",
        file.display()
    );
    Takeover::run(file, args)
}

/// Returns the folder that `agora run` has made in the home of the user of `sudo`.
fn shop_of_caller() -> Option<PathBuf> {
    let account = systemd::execute(Command::new("getent").args(["passwd", &caller_id().to_string()])).ok()?;
    let home = Home::Folder(Path::new(account.split(':').nth(5)?).join("agora-shop"));
    (home.has_shop() && !has_moved(&home.config())).then(|| home.folder().to_owned())
}

fn caller_id() -> u32 {
    std::env::var("SUDO_UID").ok().and_then(|id| id.parse().ok()).unwrap_or(0)
}

fn continue_takeover(takeover: &Takeover, found: Option<&Path>, args: &HostArgs) -> anyhow::Result<()> {
    let folder = takeover.file.with_file_name("");
    let is_same = found.is_none_or(|file| file == takeover.file);
    ensure!(is_same, "the service has begun to take over another shop: finish that with --dir {}", folder.display());

    if takeover.is_decided() {
        takeover.finish()?;
        return change_installed(args);
    }
    ensure!(takeover.file.exists(), "the service has begun to take over {}: put that folder back", folder.display());
    Takeover::run(&takeover.file, args)
}

/// Without a change, the file and a running service are left alone.
fn change_installed(args: &HostArgs) -> anyhow::Result<()> {
    let file = SERVICE.config();
    tls::replace_lost_authority(&file)?;
    let config = Config::load(&file)?;
    let is_running = systemd::is_active();
    let change = HostChange::check(args, &config, &fs::read_to_string(&file)?, is_running)?;
    SERVICE.create()?;
    if change.is_empty() && !tls::can_prepare(&config) {
        return Ok(());
    }

    SERVICE.stop()?;
    let changed = change.apply(&file).and_then(|()| tls::prepare(&file));
    if changed.is_err() && is_running {
        SERVICE.start()?;
    }
    changed
}

/// Completes the running shop, and prints its links. Fails if it gets no certificate.
pub async fn greet(args: &HostArgs) -> anyhow::Result<()> {
    let config = Config::load(&SERVICE.config())?;
    let node = StartedNode::of(&config)?;
    let token = prepare_for_owner(&config, &node).await?;

    let has_domain = !config.acme.terms.domains.is_empty();
    if has_domain {
        print("waiting for the certificate, which can take a few minutes …\n")?;
    }
    node.go_live(args.origin().as_deref()).await?;
    if let Some(failure) = node.certificate_failure().await? {
        bail!(failure);
    }

    let reach: Reachability = typed(&node.admin.get("/api/v2/cluster/reachability").await?.body)?;
    for problem in &reach.problems {
        stderr::say(&format!("warning: {problem}"));
    }

    let links = new_shop::links(&config, reach.url.filter(|_| has_domain), token.as_deref());
    let next = if has_domain {
        "if the links do not open, allow port 443 in the firewall"
    } else {
        "to let buyers in, run `sudo agora service install --domain shop.example`"
    };
    print(&format!("your shop is running as the service agora, and starts at every boot\n\n{links}\n{next}\n"))?;
    Ok(())
}

/// Returns the token of the first owner, unless the shop has one. Closes a shop that is still empty.
async fn prepare_for_owner(config: &Config, node: &StartedNode) -> anyhow::Result<Option<String>> {
    let staff = all_staff(&node.shop).await?;
    if config.first_owner.is_some() || staff.iter().any(|member| member["role"] == "OWNER") {
        return Ok(None);
    }

    let is_undecided = node.shop.get(OPENING).await?.body["updated_at"].is_null();
    if is_undecided && list(&node.shop.get("/api/v2/skus?limit=1").await?.body, "data").is_empty() {
        node.shop.patch(OPENING, &random_hex(16)?, "*", &json!({"mode": "COMING_SOON"})).await?.success()?;
    }
    Ok(Some(agora_api::first_owner_token(&keyring(config)?).to_string()))
}
