//! `agora restore` on a host that has a shop's data, and has lost only its configuration file.
//!
//! The backup has the keys that the file had. The data stays as it is, so nothing is lost.

use std::fs;

use agora_api::RecoveryFile;
use agora_backup::Repository;
use agora_storage::Disk;
use anyhow::{Context, ensure};

use super::{
    data::as_owner,
    empty_host::blank,
    old_shop,
    settings::{self, HostSettings},
};
use crate::{
    cli::RestoreFileArgs,
    config::write::with_keys,
    recovery::{
        file::open_store,
        restore::{open_home, say},
    },
    running::peer_mark,
    setup::home::Home,
    tls,
};

/// `data_dir` is the value of `node.data_dir`.
pub fn write(args: &RestoreFileArgs, home: &Home, data_dir: &str, mut file: RecoveryFile) -> anyhow::Result<()> {
    let mut given = settings::given(&args.settings)?;
    settings::amend(&mut file, &mut given);
    let store = open_store(&file)?;
    old_shop::require_current(args, &file, &store)?;

    let blank = with_keys(&blank(home, args.http_port)?, &[("node.data_dir", Some(data_dir.into()))])?;
    let mut host = HostSettings { home, blank, file: &file, given: &given, recorded: None, keys_in_rows: Vec::new() };
    as_owner(home, &host.config()?, || adopt_data(&mut host, &store)).with_context(|| {
        let place = home.folder().join(data_dir);
        format!("the shop in {} cannot be kept (to restore the backup instead, move it aside first)", place.display())
    })?;

    home.create()?;
    host.write_draft_for_data()?;
    if home.is_service() || !host.config()?.http.public.is_empty() {
        tls::prepare(&home.draft())?;
    }
    home.publish_draft()?;

    say(&format!(
        "the data of this shop is here, so only {} was written again; nothing is lost\n\
         it has the shop's keys and the usual ports: repeat your own edits of it\n",
        home.config().display()
    ));
    Ok(())
}

/// Gives `host` the keys of the backup and the identity of the data, if both belong to one shop of one node.
fn adopt_data(host: &mut HostSettings<'_>, store: &Repository) -> anyhow::Result<()> {
    let mut names = fs::read_dir(host.home.folder()).into_iter().flatten().flatten().map(|entry| entry.file_name());
    let has_had_peers = names.any(|name| name.to_string_lossy().ends_with(peer_mark::SUFFIX));
    ensure!(!has_had_peers, "it belongs to a cluster; if the other nodes run, use `agora join TOKEN --replace`");

    let recorded = settings::latest(store, &host.config()?.data_dir)?;
    ensure!(recorded.contains_key("keys.peer"), "the backup does not have its keys");
    host.recorded = Some(recorded);

    let config = host.config()?;
    let identity = open_home(&config)?.open_log()?.identity()?.context("it has no node")?;
    let is_archived = store.head()?.is_some_and(|head| head.end.lineage == identity.lineage);
    ensure!(is_archived && identity.node == config.node_id, "it is not the node that has written these backups");

    let lineage = format!("{:032x}", identity.lineage);
    let keys = [("cluster.name", Some(identity.cluster.into())), ("cluster.lineage", Some(lineage.into()))];
    host.blank = with_keys(&host.blank, &keys)?;
    Ok(())
}
