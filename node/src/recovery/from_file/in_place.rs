//! `agora restore --replace`: one host of a stopped shop returns to a point in time, and keeps its
//! configuration. The other hosts join it again.

use agora_api::RecoveryFile;
use anyhow::{Context, ensure};

use super::{
    data::{PlannedRestore, as_owner},
    mark::RestoreMark,
    old_shop,
};
use crate::{
    cli::RestoreFileArgs,
    config::{Address, Config, MemberConfig, recovery},
    recovery::{
        file::open_store,
        restore::{open_home, restore_node, stored_members},
    },
    setup::home::Home,
};

pub fn restore(args: &RestoreFileArgs, home: &Home, file: &RecoveryFile, mark: &RestoreMark) -> anyhow::Result<()> {
    ensure!(args.settings.is_empty(), "this host keeps its settings: omit --set, and use `agora config set`");

    let config = Config::load(&home.config())?;
    let own = recovery::file_of(&config).filter(|own| own.place() == file.place()).with_context(|| {
        format!(
            "this host does not use {}, so the recovery file is outdated or of another shop: save a new one, or move \
             {} and {} aside and omit --replace",
            file.place(),
            config.path.display(),
            config.data_dir.display()
        )
    })?;

    let store = open_store(&own)?;
    old_shop::require_current(args, &own, &store)?;
    let head = store.head()?;
    let plan = PlannedRestore::announce(args, &config)?;
    ensure!(
        args.yes,
        "nothing was changed: stop the shop on every host (`sudo systemctl stop agora`), then repeat the command \
         with --yes{}",
        if args.to.contains("ago") { format!(" and --to {}", plan.source.header().index) } else { String::new() }
    );
    if !args.exceptions.ignore_running {
        old_shop::wait_for_silence(&store, head.as_ref())?;
    }

    as_owner(home, &config, || {
        let alone = Config { members: vec![own_member(&config)?], ..config.clone() };
        restore_node(&plan.args, &alone, &plan.source, plan.revocations, &mut |_| Ok(alone.clone())).map(drop)
    })?;
    mark.set(&config)
}

/// The file of a grown shop need not have the address under which the others knew this node.
fn own_member(config: &Config) -> anyhow::Result<MemberConfig> {
    let id = config.node_id;
    if let Some(stored) = stored_members(&open_home(config)?).into_iter().find(|member| member.id == id) {
        return Ok(MemberConfig { id, peer: stored.peer_addr.parse()?, http: stored.http_addr.parse()? });
    }

    let http = config.http.advertise.clone();
    let peer = Address::new(http.host(), config.peer_listen.port())?;
    Ok(config.own_member().cloned().unwrap_or(MemberConfig { id, peer, http }))
}
