//! `agora backup restore`: creates a new cluster from a backup, or from a point in time.
//!
//! The command runs once on each host, while the nodes are stopped. The first run prints a restore
//! id for the other runs. From this id all of them derive the same new lineage
//! ([`agora_raft::Restore`]), and the nodes form a cluster as soon as a majority is started. No
//! node has to wait for another, and the order of the steps does not matter. Nodes of the old
//! cluster are rejected by their lineage.
//!
//! The files of the previous node are moved aside and never deleted.

use std::{
    cell::Cell,
    collections::{BTreeMap, BTreeSet},
    fs,
    io::{self, Write},
    os::unix::fs::MetadataExt,
    path::{Path, PathBuf},
    sync::Arc,
    time::{Duration, Instant, SystemTime, UNIX_EPOCH},
};

use agora_actors::ReadView;
use agora_api::{MediaLibrary, open_library, responses::RestorePlan};
use agora_apply::FEATURE_LEVEL;
use agora_backup::{
    ArchiveError, BackupSource, FileCounts, LineageOrigin, RenumberedRows, Repository, RestorePoint, RestoreTarget,
    Revocations,
};
use agora_client::table::grouped;
use agora_domain::{document::TERMS_LEVEL, media::MediaFile, time::Timestamp};
use agora_raft::{FOUNDED_GENERATION, Member, Restore, contradict, found_node, voters_in, voters_of};
use agora_storage::{Disk, FileDisk, LogPosition, OpenedRows, Rows, backup::Successor};
use anyhow::{Context, bail, ensure};
use serde_json::json;

use crate::{
    cli::RestoreArgs,
    config::Config,
    on_one_thread,
    operation::keys,
    recovery::{backup_texts::plan_text, local_copy, neighbours, opened_backup, revocations, superseded},
    running::{fence, media},
    setup::init,
    start,
    terminal::output::counted,
};

/// Interval between progress messages.
const PROGRESS_INTERVAL: Duration = Duration::from_secs(10);

/// Returns the configuration for pictures and keys, which may depend on the restored rows.
type Configure<'a> = &'a mut dyn FnMut(&dyn Rows) -> anyhow::Result<Config>;

/// Restores the backup on this host.
pub fn run(args: &RestoreArgs) -> anyhow::Result<()> {
    let config = Config::load(&args.config)?;
    let source = source(args, &config)?;
    if let Some(dir) = &args.into {
        let restore = |copy: &Config| {
            restore_node(args, copy, &source, Revocations::default(), &mut |_| Ok(copy.clone())).map(drop)
        };
        return local_copy::create(dir, args.http_port, &source.header().cluster, &config, restore);
    }

    let revocations = revocations::chosen(args, &config, source.header())?;
    if let Some(point) = source.point().filter(|_| args.to.is_some() && args.restore_id.is_none()) {
        let mut plan = RestorePlan::of(point)?;
        plan.lost.revocations = revocations.repeated().cloned().collect();
        plan.lost.revocation_count = plan.lost.revocations.len();
        if !args.json {
            say(&plan_text(&plan));
            say(&revocations::preview_text(&revocations));
        } else if !args.yes {
            say(&format!("{}\n", json!(plan)));
        }
        if !args.yes && !args.json {
            say(&neighbours::omitted_text(&neighbours::omitted(&config, voters_in(source.header()))));
        }
        ensure!(args.yes, "nothing was changed: stop all nodes, then run\n  {} --yes", command(args, &source));
    } else if args.restore_id.is_none() && !args.json {
        say(&revocations::preview_text(&revocations));
    }

    let omitted = restore_node(args, &config, &source, revocations, &mut |_| Ok(config.clone()))?;
    if !args.json {
        say(crate::operation::resume::HINT);
        say(&neighbours::omitted_text(&omitted));
    }
    Ok(())
}

pub fn source(args: &RestoreArgs, config: &Config) -> anyhow::Result<BackupSource> {
    let (backup, Some(to)) = (args.backup.as_deref(), &args.to) else {
        return opened_backup::source(args.backup.as_deref().unwrap_or_default(), Some(config));
    };
    let target = RestoreTarget::parse(to, now_ms()?);
    let target = target.with_context(|| format!("--to is {to:?}: give {}", RestoreTarget::FORMS))?;
    if let RestoreTarget::Time(time_ms) = target {
        ensure!(time_ms <= now_ms()?, "--to is {}, which is in the future: check its zone", time_text(time_ms));
    }
    ensure!(!backup.is_some_and(|path| path.contains('/')), "a file has no archive of the log: omit it, or --to");
    let library = open_library(&config.backup);
    let backup = backup.map(|name| library.resolve(name)).transpose()?;
    Ok(BackupSource::Point(Box::new(library.store()?.plan(backup.as_deref(), target)?)))
}

/// Returns a command that restores the same state on any host, at any time.
fn command(args: &RestoreArgs, source: &BackupSource) -> String {
    let state = match source.point().filter(|_| args.to.is_some()) {
        Some(point) => format!("{} --to {}", point.name(), point.header.index),
        None => args.backup.clone().unwrap_or_default(),
    };
    let pictures = if args.exceptions.ignore_damaged_pictures { " --ignore-damaged-pictures" } else { "" };
    let feed = if args.exceptions.ignore_feed_archive { " --ignore-feed-archive" } else { "" };
    let skipped = args.exceptions.skip_revocations.join(",");
    let skip = if skipped.is_empty() { "" } else { " --skip-revocations " };
    format!("agora backup restore {state} --config {}{pictures}{feed}{skip}{skipped}", args.config.display())
}

/// Returns the former voters that the new cluster lacks.
pub fn restore_node(
    args: &RestoreArgs,
    config: &Config,
    source: &BackupSource,
    mut revocations: Revocations,
    configure: Configure<'_>,
) -> anyhow::Result<BTreeSet<u64>> {
    ensure!(
        config.own_member().is_some(),
        "node {} is not in cluster.members of {}: a restored cluster begins with these nodes, so write the same list, with this node in \
         it, into every configuration",
        config.node_id,
        args.config.display()
    );
    let header = source.header();
    ensure!(
        header.cluster == config.cluster,
        "the backup is of cluster {:?}, the configuration names {:?}: check both",
        header.cluster,
        config.cluster
    );
    let level = header.state.feature_level;
    ensure!(
        level <= FEATURE_LEVEL,
        "the backup has feature level {level}, this release knows {FEATURE_LEVEL}: use the release that wrote it, or a later one"
    );
    let members = neighbours::members(config);
    let restore = revocations::agree(args, header, &members, now_ms()?, &mut revocations)?;
    let home = open_home(config)?;
    if lineage_of(&home) == Some(restore.lineage) {
        bail!("node {} was restored already: start it", config.node_id);
    }
    let stored = stored_members(&home);
    if !args.exceptions.ignore_running {
        refuse_old_nodes(config, &stored, restore.lineage)?;
    }
    let omitted = neighbours::omitted(config, stored.iter().map(|voter| voter.id).chain(voters_in(header)));
    let may_leave_nodes = !omitted.is_empty() || members.len() == 1;
    let may_fence = may_leave_nodes && !args.exceptions.ignore_running && !config.backup.is_copy;
    let fenced = if may_fence { superseded::lineage(config, lineage_of(&home), &stored, now_ms()?)? } else { None };
    let build = |disk: &FileDisk| {
        if let Some(lineage) = fenced {
            fence::supersede(disk.dir(), lineage)?;
        }
        keys::encrypt_new(disk, config)?;
        fill(args, configure, source, &restore, &revocations, disk)
    };
    let (Filled { rows, digest, pictures, repeated }, aside) =
        succeed(&home, config, restore.lineage, restore.beginning.at, build)?;
    let (digest, missing) = (format!("{digest:032x}"), pictures.damaged + pictures.never_stored);
    if args.json {
        let done = json!({
            "node": config.node_id, "lineage": format!("{:032x}", restore.lineage), "restore_id": restore.id.to_string(),
            "rows": rows, "replaced": aside, "index": header.index, "digest": digest, "pictures": pictures.intact,
            "missing_pictures": missing, "repeated": repeated, "may_lack_revocations": revocations.is_partial,
            "omitted_voters": omitted,
        });
        say(&format!("{done}\n"));
        return Ok(omitted);
    }
    let mut text = format!(
        "node {} has the shop as of {}: index {}, digest {digest}, {}\n{}",
        config.node_id,
        Timestamp::clamped(header.created_ms),
        header.index,
        counted(pictures.intact, "picture"),
        aside_text(aside.as_deref())
    );
    if missing > 0 {
        let missing = counted(missing, "picture");
        text += &format!("the backup lacks {missing}: keep the old nodes' pictures, or upload them again\n");
    }
    text += &revocations::result_text(&revocations, &repeated);
    if contradict(header.created_ms, now_ms()?) && !config.backup.is_copy {
        text += "after the start, follow the advice of `agora cluster time`; without a witness, the \
                 shop would sell by the backup's time for ten minutes\n";
    }
    // Release 0.8 would not archive the repeated entries.
    if level < TERMS_LEVEL && !revocations.list.is_empty() {
        text += "start the nodes with this release; to return to an earlier one, restore with that one\n";
    }
    if let Some(dir) = &args.into {
        text += "the copy has the keys, staff and customers of that time, also those revoked or erased since\n";
        let (file, port) = (dir.join(local_copy::FILE), args.http_port);
        text += &format!(
            "start the copy, and open http://127.0.0.1:{port}/console/\n  agora start --config {}\n",
            file.display()
        );
    } else if args.restore_id.is_none() && members.len() > 1 {
        text += &format!(
            "on each other host, with its own configuration and the same backup:\n  {} --restore-id {}\n\
             then start all nodes\n",
            command(args, source),
            restore.id
        );
    }
    say(&text);
    Ok(omitted)
}

struct Filled {
    /// Number of rows in the backup.
    rows: u64,
    /// The digest at the restored point, before any revocation.
    digest: u128,
    pictures: FileCounts,
    /// The results of the revocations, by the id of their object.
    repeated: BTreeMap<String, String>,
}

/// Creates the rows of the new node, and adds its pictures to those that the node has.
fn fill(
    args: &RestoreArgs,
    configure: Configure<'_>,
    source: &BackupSource,
    restore: &Restore,
    revocations: &Revocations,
    disk: &FileDisk,
) -> anyhow::Result<Filled> {
    let mut beginning = restore.beginning.clone();
    let last = source.header().index + revocations.list.len() as u64;
    let offset = beginning.at.index - 1 - last;
    let rows = Arc::new(RenumberedRows { rows: disk.create_rows(FOUNDED_GENERATION)?, offset });
    let reported = Cell::new(Instant::now());
    let progress = || {
        if reported.get().elapsed() >= PROGRESS_INTERVAL {
            reported.set(Instant::now());
            eprintln!("restoring: {} MiB of rows so far", grouped(rows.stats().disk_bytes >> 20));
        }
        Ok(())
    };
    let replayed = source.replay(rows.clone(), &progress)?;
    let config = &configure(&*rows)?;
    keys::rewrap(disk, config)?;

    let library = MediaLibrary::new(media::settings(config)?.store, None);
    let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build()?;
    let photo_cipher = disk.keys().current().filter(|_| !library.is_shared()).map(|key| key.cipher());
    let pictures = source.pictures(&*rows, &replayed, &mut |hash, picture| {
        progress()?;
        let file = ReadView::of(&*rows)?.document_by_code::<MediaFile>(&hash.to_hex())?;
        let order = file.and_then(|file| file.read::<MediaFile>().ok()?.order_id);
        runtime.block_on(library.put(hash, picture.into(), order.and(photo_cipher))).map_err(ArchiveError::failed)
    })?;
    ensure!(
        pictures.damaged == 0 || args.exceptions.ignore_damaged_pictures,
        "the backup has {}: use an intact copy, or add --ignore-damaged-pictures",
        counted(pictures.damaged, "missing or altered picture")
    );
    let fault = match open_library(&config.backup).adopt_feed(source, &*rows.view()?, &progress) {
        Ok(0) => None,
        Ok(lost) => Some(format!("the archive of the feed lacks {}", counted(lost, "segment"))),
        Err(error) => Some(format!("the archive of the feed was not copied ({error})")),
    };
    if let Some(fault) = fault {
        ensure!(
            args.exceptions.ignore_feed_archive,
            "{fault}: repair the store and try again, or add --ignore-feed-archive"
        );
        eprintln!(
            "{fault}: keep this backup; reports and erasures wait until feed/ is complete or its loss is accepted"
        );
    }

    let repeated = revocations.repeat(&*rows, source.header().term);
    let repeated = repeated.context("cannot repeat a revocation: omit it with --skip-revocations")?;
    if !revocations.list.is_empty() {
        repeated.tail.save(disk.dir(), &disk.keys())?;
    }

    let skipped_reigns = beginning.state.reign - source.header().state.reign;
    beginning.state = repeated.state;
    beginning.state.reign += skipped_reigns;
    beginning.commit(&*rows.rows)?;
    rows.sync()?;
    // Otherwise a shop whose clock was ahead would seem to have run after this restore, and keep its store.
    let head = open_library(&config.backup).store().and_then(Repository::head).ok().flatten();
    let origin = LineageOrigin {
        parent: source.header().lineage,
        source: source.point().map(RestorePoint::name),
        standby: None,
        committed: source.header().index,
        last,
        last_ms: source.header().created_ms,
        digest: beginning.state.digest,
        at: beginning.at,
        reign: beginning.state.reign,
        time_ms: now_ms()?.max(head.map_or(0, |head| head.end.time_ms)),
    };
    origin.save(disk.dir())?;
    if let Some(keyring) = source.keyring() {
        keys::inherit(config, keyring)?;
    }
    Ok(Filled { rows: replayed.rows, digest: replayed.state.digest, pictures, repeated: repeated.results })
}

/// Prints a message. Errors are ignored, so that a closed output does not stop the command.
pub fn say(text: &str) {
    let _ = io::stdout().write_all(text.as_bytes());
}

/// Returns a message that names the directory with the files of the replaced node.
pub fn aside_text(aside: Option<&Path>) -> String {
    let text = |dir: &Path| {
        format!("the files of the old node are in {}: delete them when the new cluster works\n", dir.display())
    };
    aside.map_or_else(String::new, text)
}

/// Returns the current time in milliseconds since 1970.
pub fn now_ms() -> anyhow::Result<i64> {
    let now = SystemTime::now().duration_since(UNIX_EPOCH).context("the clock of this host is before 1970: set it")?;
    Ok(i64::try_from(now.as_millis())?)
}

/// Formats a time in milliseconds since 1970 as a date and time in UTC.
pub fn time_text(ms: i64) -> String {
    jiff::Timestamp::from_millisecond(ms).map_or_else(|_| format!("{ms} ms"), |time| format!("{time:.0}"))
}

/// Locks the data directory of a stopped node, and completes an earlier restore that was
/// interrupted.
pub fn open_home(config: &Config) -> anyhow::Result<FileDisk> {
    let place = config.data_dir.display();
    if let Ok(found) = fs::metadata(&config.data_dir) {
        let (owner, own) = (found.uid(), rustix::process::geteuid().as_raw());
        ensure!(
            owner == own,
            "{place} belongs to user {owner}, and this command runs as user {own}, whose files the node could not read: run it as the \
             user of the node, such as with `sudo -u agora`"
        );
    }
    let home =
        FileDisk::new(&config.data_dir, start::row_options(config)).with_context(|| format!("cannot use {place}"))?;
    if Successor::finish_interrupted(&home)? {
        eprintln!("completed an earlier restore that was interrupted");
    }
    // A restore must work after the key was lost.
    if let Err(error) = keys::unlock(&home, config) {
        eprintln!("the node in {place} cannot be read: {error}");
    }
    Ok(home)
}

/// Returns the lineage of the node in a directory, or `None` if there is no readable node.
fn lineage_of(home: &FileDisk) -> Option<u128> {
    // Opening the log would create an empty one.
    if !home.dir().join("log.redb").exists() {
        return None;
    }
    home.open_log().ok()?.identity().ok()?.map(|identity| identity.lineage)
}

/// Returns the voters that the node in a directory has stored, or none if there is no readable
/// node.
pub fn stored_members(home: &FileDisk) -> Vec<Member> {
    let read = || {
        if !home.dir().join("log.redb").exists() {
            return None;
        }
        let log = home.open_log().ok()?;
        let identity = log.identity().ok()??;
        match home.open_rows(identity.generation, identity.synced_index).ok()? {
            OpenedRows::Ready(rows) => voters_of(&log, &*rows).ok(),
            OpenedRows::Lost { .. } => None,
        }
    };
    read().unwrap_or_default()
}

/// Returns an error while nodes run that are not part of the new cluster: clients would write to a
/// shop that is about to be abandoned.
fn refuse_old_nodes(config: &Config, stored: &[Member], lineage: u128) -> anyhow::Result<()> {
    let members = neighbours::members(config);
    on_one_thread(async {
        let running = neighbours::running(config, &members, stored).await;
        let old: Vec<String> = running
            .iter()
            .filter(|neighbour| neighbour.lineage() != Some(lineage))
            .map(|neighbour| format!("node {} at {}", neighbour.id, neighbour.http_addr))
            .collect();
        ensure!(
            old.is_empty(),
            "{} still runs without the restored data: stop it first (if it was restored a moment ago, repeat the command that the first \
             restore printed, with --restore-id)",
            old.join(", ")
        );
        Ok(())
    })
}

/// Builds a node of a new lineage and replaces the node in the data directory with it. `fill`
/// creates the rows, which are closed when it returns. Returns the result of `fill`, and the
/// directory with the files of the old node, if there was one.
pub fn succeed<T>(
    home: &FileDisk,
    config: &Config,
    lineage: u128,
    at: LogPosition,
    fill: impl FnOnce(&FileDisk) -> anyhow::Result<T>,
) -> anyhow::Result<(T, Option<PathBuf>)> {
    let successor = Successor::begin(home, start::row_options(config))?;
    let built = (|| {
        let disk = successor.disk();
        let nonce = u128::from_str_radix(&init::random_hex(16)?, 16)?;
        found_node(disk, &config.cluster, lineage, config.node_id, nonce, at)?;
        let filled = fill(disk)?;
        disk.finish_rows(FOUNDED_GENERATION)?;
        Ok(filled)
    })();
    match built {
        Ok(filled) => Ok((filled, successor.take_over()?)),
        Err(error) => {
            successor.discard();
            Err(error)
        }
    }
}
