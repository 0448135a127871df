//! `agora restore FILE`: from a recovery file to a running shop of one node.

mod data;
mod empty_host;
mod in_place;
mod lost_config;
mod mark;
mod old_shop;
mod settings;

use std::fs;

use anyhow::{bail, ensure};

use self::mark::RestoreMark;
use super::{file, restore::say};
use crate::{
    cli::{RestoreFileArgs, StartArgs},
    config::Config,
    on_one_thread,
    running::peer_mark,
    setup::{home::Home, host_change::own_node},
};

/// Returns how to run the node, unless it is a service.
pub fn run(args: &RestoreFileArgs) -> anyhow::Result<Option<StartArgs>> {
    ensure!(args.other_files.is_empty(), "several files are given: name only the newest recovery file");
    let file = file::read(&args.file)?;

    let home = Home::choose(args.dir.as_deref())?;

    let mark = RestoreMark::of(args, &home, &file);
    let is_for_latest = args.to == "latest" && args.from.is_none() && !args.replace;
    if let Some(data_dir) = home.found_data_setting().filter(|_| is_for_latest && !home.has_shop() && !mark.exists()) {
        lost_config::write(args, &home, data_dir, file)?;
        return home.start();
    }

    let has_data = home.has_shop() && !has_lost_its_data(&home);

    if has_data && mark.awaits_start(&home) {
        say("completing a restore that was interrupted\n");
    } else if home.has_shop() && !args.replace {
        bail!("this host has a shop already, in {}: {}", home.config().display(), advice(&home, has_data));
    } else if has_data {
        in_place::restore(args, &home, &file, &mark)?;
    } else {
        empty_host::restore(args, &home, file, &mark)?;
    }

    let config = Config::load(&home.config())?;
    let foreground = home.start()?;
    if home.is_service() {
        on_one_thread(async {
            own_node(&config, config.admin_key.reveal())?.get("/readyz").await?;
            Ok(())
        })?;
        say("the shop is running\n");
    }

    say(&next_steps(&home, &config, has_data && args.replace));
    mark.remove()?;
    Ok(foreground)
}

/// Reads only one key, because the others may be invalid without the shared settings in the data directory.
fn has_lost_its_data(home: &Home) -> bool {
    let table = fs::read_to_string(home.config()).ok().and_then(|text| text.parse::<toml::Table>().ok());
    let dir = table.as_ref().and_then(|table| table.get("node")?.get("data_dir")?.as_str());
    dir.is_some_and(|dir| peer_mark::is_empty(&home.folder().join(dir)))
}

fn advice(home: &Home, has_data: bool) -> String {
    let start = match home {
        _ if !has_data => return "its data is missing, so mount its disk, or add --replace".to_owned(),
        Home::Service => "sudo systemctl start agora".to_owned(),
        Home::Folder(dir) => format!("agora run --dir {}", dir.display()),
    };
    format!("`{start}` starts it; to return it to a point in time, add --replace")
}

fn next_steps(home: &Home, config: &Config, is_in_place: bool) -> String {
    let command = |words: &str| match home {
        Home::Service => format!("sudo agora {words}"),
        Home::Folder(_) => format!("agora {words} --config {}", config.path.display()),
    };

    let address = match config.acme.terms.domains.join(" and ").as_str() {
        "" if is_in_place => "let DNS or your balancer lead buyers only to this host".to_owned(),
        "" => format!(
            "point DNS or your proxy to this host, port {}; files of [tls] are in no backup, and `sudo agora service \
             install --domain NAME` orders a certificate",
            config.http.listen.port()
        ),
        domains => format!("point the DNS records of {domains} to this host, and remove those of other hosts"),
    };
    format!(
        "new order numbers continue far above the old ones, so that none is used twice\n\n\
         next:\n  1. {address}\n  2. messages, alerts and webhooks are paused; if this is the real shop: {}\n  \
         3. keep all former hosts off, or they may sell as a second shop; `agora join TOKEN --replace` reuses one\n  \
         4. check it: {}\n\n",
        command("resume"),
        command("doctor")
    )
}
