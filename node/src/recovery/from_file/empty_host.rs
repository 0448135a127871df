//! `agora restore` on a host without a shop.
//!
//! Invariant: the configuration appears last, so no start of an interrupted restore founds an empty shop.

use std::fs;

use agora_api::RecoveryFile;
use agora_backup::{ArchiveError, ArchiveHead, Repository};
use agora_storage::Rows;
use anyhow::{Context, ensure};

use super::{
    data::{PlannedRestore, as_owner},
    mark::RestoreMark,
    old_shop,
    settings::{self, HostSettings},
};
use crate::{
    cli::RestoreFileArgs,
    config::{Config, backup::parse_key, keys::is_shared, shared::SharedValues, write::with_keys},
    recovery::{
        file::open_store,
        restore::{now_ms, restore_node, say},
    },
    running::{peer_mark::has_data, ports},
    setup::{
        home::Home,
        init::{Plan, Secrets},
    },
    tls,
};

const PORTS_ADVICE: &str = "repeat the command with sudo and free ports, or with --set http.public=…";

pub fn restore(args: &RestoreFileArgs, home: &Home, mut file: RecoveryFile, mark: &RestoreMark) -> anyhow::Result<()> {
    let data_dir = home.data_dir();
    let is_foreign = has_data(&data_dir).unwrap_or(false) && !mark.exists();
    ensure!(!is_foreign, "{} has the data of a shop: move it aside first", data_dir.display());

    let mut given = settings::given(&args.settings)?;
    let is_key_given = given.contains_key("backup.key");
    settings::amend(&mut file, &mut given);
    let store = open_store(&file)?;
    let key = old_shop::require_current(args, &file, &store)?;
    if !is_key_given && parse_key(file.value("backup.key")) != Some(key) {
        say("the file was saved during a change of backup.key; the shop continues with the key of its last backup\n");
        settings::encrypt_with(&mut file, &blake3::Hash::from(key).to_hex());
    }

    let mut host = HostSettings {
        home,
        blank: blank(home, args.http_port)?,
        file: &file,
        given: &given,
        recorded: None,
        keys_in_rows: Vec::new(),
    };
    let head = store.head()?;
    let plan = PlannedRestore::announce(args, &host.config()?)?;
    let point = plan.source.header();
    host.blank = with_keys(&host.blank, &[("cluster.name", Some(point.cluster.as_str().into()))])?;
    let config = host.config()?;

    ports::check(&config).context("--http-port must name two free ports")?;
    if !args.yes {
        old_shop::require_recent(head.as_ref().map_or(point.created_ms, |head| head.end.time_ms))?;
    }
    if !args.exceptions.ignore_running {
        old_shop::wait_for_silence(&store, head.as_ref())?;
    }

    let was_empty = fs::read_dir(&data_dir).map_or(true, |mut entries| entries.next().is_none());
    home.create()?;
    move_config_aside(home)?;
    mark.set(&config)?;
    let filled = as_owner(home, &config, || fill(plan, &mut host, &store, head.as_ref()));
    if filled.is_err() && was_empty && !has_data(&data_dir).unwrap_or(false) {
        // A mount point stays. The next attempt works with or without these files.
        let _ = fs::remove_dir_all(&data_dir);
        let _ = mark.remove();
    }
    filled?;

    publish(&host)
}

/// Only a node that has lost its data has one.
fn move_config_aside(home: &Home) -> anyhow::Result<()> {
    if home.config().exists() {
        let aside = home.config().with_added_extension(format!("replaced-{}", now_ms()?));
        home.stop()?;
        fs::rename(home.config(), &aside)?;
        say(&format!("the former configuration is now {}\n", aside.display()));
    }
    Ok(())
}

pub fn blank(home: &Home, http_port: u16) -> anyhow::Result<String> {
    let plan = Plan {
        http_port,
        peer_port: http_port.checked_add(1).context("--http-port must be below 65535")?,
        data_dir: Some(home.data_dir_setting().to_owned()),
        header: "One Agora node, written by `agora restore`. This file holds secrets.".to_owned(),
        ..Plan::new(1)
    };
    Ok(plan.drafts(&Secrets::fresh()?)?[0].render_short())
}

/// Restores rows and pictures, and gives `host` the recorded settings.
fn fill(
    plan: PlannedRestore,
    host: &mut HostSettings<'_>,
    store: &Repository,
    head: Option<&ArchiveHead>,
) -> anyhow::Result<()> {
    store.head().context("the user of the node cannot read the store; for a service, that is agora")?;

    let config = host.config()?;
    let is_earlier = head.is_some_and(|head| head.end.index > plan.source.header().index);

    let mut configure = |rows: &dyn Rows| {
        let of_point = settings::recorded(rows, &plan.source)?;
        host.keys_in_rows = of_point.keys().filter(|key| is_shared(key)).cloned().collect();
        host.recorded = Some(if is_earlier { latest_settings(store, &config, of_point)? } else { of_point });

        let config = host.config()?;
        // For a service, this thread may not bind low ports.
        if !host.home.is_service() {
            ports::check(&config).context(PORTS_ADVICE)?;
        }
        if !plan.args.exceptions.ignore_running {
            old_shop::require_offline(&config)?;
            old_shop::require_unchanged(store, head)?;
            old_shop::leave_notice(store, head, now_ms()?);
        }
        Ok(config)
    };
    restore_node(&plan.args, &config, &plan.source, plan.revocations, &mut configure).map(drop)
}

/// Damage after the point is a reason to restore, and must not prevent it.
fn latest_settings(store: &Repository, config: &Config, of_point: SharedValues) -> anyhow::Result<SharedValues> {
    say("reading the latest settings\n");
    match settings::latest(store, &config.data_dir) {
        Err(error) if matches!(error.downcast_ref(), Some(ArchiveError::Damaged(_) | ArchiveError::Refused(_))) => {
            say("warning: the later archive cannot be read, so settings and [keys] are those of the point: repeat \
                 later changes of them\n");
            Ok(of_point)
        }
        latest => latest,
    }
}

fn publish(host: &HostSettings<'_>) -> anyhow::Result<()> {
    let home = host.home;
    let config = host.config()?;
    ports::check(&config).context(PORTS_ADVICE)?;

    host.write_draft()?;
    if home.is_service() || !config.http.public.is_empty() {
        tls::prepare(&home.draft())?;
    }
    home.publish_draft()?;

    if !host.recorded.as_ref().is_some_and(|values| values.contains_key("keys.shop")) {
        say("warning: the backup has no settings: enter them with `agora config set`, and give programs the new \
             keys.shop and keys.admin\n");
    }

    let dir = config.backup.dir.unwrap_or_default();
    if home.is_service() && !dir.starts_with(&config.data_dir) {
        let dir = dir.display();
        say(&format!("for new backups, {dir} must belong to agora, and the unit needs ReadWritePaths={dir}\n"));
    }
    Ok(())
}
