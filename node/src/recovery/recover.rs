//! `agora recover`: turns one surviving node into a new cluster, after a majority was lost
//! permanently.
//!
//! All entries in the survivor's log are kept, even if it does not know whether they were
//! committed: they may have been acknowledged. Entries that only the lost nodes stored are lost. So
//! the command first prints what may be missing, and changes nothing without `--yes`. It refuses to
//! run while enough nodes run to form a majority, because then nothing is lost.
//!
//! The new cluster has one voter. More nodes are added as in any cluster, with ids that were never
//! used.

use std::{path::PathBuf, sync::Arc};

use agora_api::BackupPlace;
use agora_apply::{ApplyFailure, Machine};
use agora_backup::{InheritedTail, LineageOrigin};
use agora_client::table::grouped;
use agora_raft::{FOUNDED_GENERATION, Member, Payload, log_end, read_log, succeeds, survivor, voters_of};
use agora_storage::{
    Disk, FileDisk, Keyspace, LogPosition, LogStore, OpenedRows, Rows, StateHeader, codec,
    entry::{EntryKind, EntryReader},
    log::Identity,
    meta, twin,
};
use anyhow::{Context, bail, ensure};

use crate::{
    cli::RecoverArgs,
    config::Config,
    on_one_thread,
    recovery::{
        neighbours,
        restore::{aside_text, now_ms, open_home, say, succeed, time_text},
    },
    running::alone,
    setup::init,
};

/// Log positions and times of a stopped node.
#[derive(Debug, Default)]
struct Found {
    applied: LogPosition,
    applied_ms: i64,
    /// Last position in the log, or in the rows if they are ahead.
    end: LogPosition,
    /// Log time of the last entry.
    end_ms: i64,
    /// Number of transactions after the applied index.
    transactions: u64,
}

/// Describes what may be missing, and with `--yes` makes the node a new cluster.
pub fn run(args: &RecoverArgs) -> anyhow::Result<()> {
    let config = Config::load(&args.config)?;
    let place = config.data_dir.display();
    ensure!(config.data_dir.exists(), "{place} does not exist: run this on the host of a survivor");
    let home = open_home(&config)?;
    ensure!(config.data_dir.join("log.redb").exists(), "{place} contains no node: run this on the host of a survivor");
    let log = home.open_log().map_err(|error| alone::advise_start(&config, error.into()))?;
    let identity = log.identity()?.with_context(|| format!("{place} contains no node"))?;
    ensure!(
        identity.node == config.node_id && identity.cluster == config.cluster,
        "{place} belongs to node {} of cluster {:?}: use its configuration",
        identity.node,
        identity.cluster
    );
    let rows = open_rows(&home, &identity)?;
    let found = look(&log, &*rows)?;
    let stored = voters_of(&log, &*rows)?;
    let voters = voters(&config, &stored);
    let own = voters.iter().find(|voter| voter.id == config.node_id).with_context(|| {
        format!("node {} is not a voter: recover a voter, or start it and run `agora standby promote`", config.node_id)
    })?;
    refuse_majority(&config, &voters, &stored, &found)?;
    say(&describe(&config, &voters, &found));
    if !args.yes {
        bail!("nothing was changed: make sure that no other node can come back, then repeat the command with --yes");
    }
    drop(rows);
    let lineage = u128::from_str_radix(&init::random_hex(16)?, 16)?.max(1);
    let aside = continue_alone(&config, &home, &log, &identity, own, lineage)?;
    say(&format!(
        "node {} is now a cluster of one: start it, then add hosts with `agora cluster invite`\n{}",
        own.id,
        aside_text(aside.as_deref())
    ));
    say(crate::operation::resume::HINT);
    Ok(())
}

fn open_rows(home: &FileDisk, identity: &Identity) -> anyhow::Result<Arc<dyn Rows>> {
    let place = home.dir().display();
    match home.open_rows(identity.generation, identity.synced_index)? {
        OpenedRows::Ready(rows) => Ok(rows),
        OpenedRows::Lost { reason } => bail!("the rows in {place} cannot be used ({reason}): restore a backup instead"),
    }
}

/// Replaces a stopped node with the only voter of a new lineage, which has its whole log applied.
/// Returns the directory with the old files.
pub fn continue_alone(
    config: &Config,
    home: &FileDisk,
    log: &LogStore,
    identity: &Identity,
    own: &Member,
    lineage: u128,
) -> anyhow::Result<Option<PathBuf>> {
    let found = look(log, &*open_rows(home, identity)?)?;
    let at = LogPosition { index: found.end.index + 1, term: found.end.term + 1 };
    let ((), aside) = succeed(home, config, lineage, at, |disk| {
        copy_rows(home, identity.generation, disk)?;
        let OpenedRows::Ready(rows) = disk.open_rows(FOUNDED_GENERATION, identity.synced_index)? else {
            bail!("the copy of the rows cannot be used");
        };
        replay(log, &*rows)?;
        let beginning = survivor(&*rows, now_ms()?, own)?;
        ensure!(beginning.at == at, "the new cluster would begin at {:?}, expected {at:?}", beginning.at);
        beginning.commit(&*rows)?;
        rows.sync()?;
        let origin = LineageOrigin {
            parent: identity.lineage,
            source: None,
            standby: succeeds(lineage, own.id, identity.lineage).then_some(own.id),
            committed: found.applied.index,
            last: found.end.index,
            last_ms: found.end_ms,
            digest: beginning.state.digest,
            at,
            reign: beginning.state.reign,
            time_ms: now_ms()?,
        };
        origin.save(disk.dir())?;
        if !matches!(config.backup.place, BackupPlace::Node)
            && let Err(error) = InheritedTail::read(log, &*rows).and_then(|tail| tail.save(disk.dir(), &disk.keys()))
        {
            eprintln!("the end of the old log cannot be archived ({error}): the first backup will have it");
        }
        Ok(())
    })?;
    Ok(aside)
}

/// Copies the rows. The copy shares the sorted files with the original, so a full disk does not
/// prevent a recovery.
fn copy_rows(home: &FileDisk, generation: u64, to: &FileDisk) -> anyhow::Result<()> {
    let from = home.store_dir(generation)?;
    Ok(twin::copy_dir(&from, &to.dir().join(format!("rows-{FOUNDED_GENERATION}")))?)
}

/// Applies the log entries that are not in the rows yet.
fn replay(log: &LogStore, rows: &dyn Rows) -> Result<(), ApplyFailure> {
    let mut machine = Machine::open(rows)?;
    read_log(log, rows, rows.applied(), &mut |entry| {
        let at = LogPosition { index: entry.index, term: entry.term };
        let applied = match entry.payload {
            Payload::Blank => machine.apply_blank(rows, at),
            Payload::Membership(bytes) => machine.apply_membership(rows, at, bytes),
            Payload::Entry(bytes) => machine.apply_for(rows, at, bytes, |_| false),
        };
        applied.map(drop)
    })
}

fn look(log: &LogStore, rows: &dyn Rows) -> anyhow::Result<Found> {
    let state: StateHeader = read_meta(rows, meta::STATE)?;
    let applied: LogPosition = read_meta(rows, meta::APPLIED)?;
    let end = log_end(log)?;
    let end = if end.index > applied.index { end } else { applied };
    let (applied_ms, end_ms) = (state.log_time_ms, state.log_time_ms);
    let mut found = Found { applied, applied_ms, end, end_ms, transactions: 0 };
    read_log::<agora_storage::Error>(log, rows, applied.index, &mut |entry| {
        if let Payload::Entry(bytes) = entry.payload {
            let entry = EntryReader::parse(bytes)?;
            found.end_ms = found.end_ms.max(entry.header().log_time_ms);
            if entry.header().kind == EntryKind::Transactions {
                found.transactions += u64::from(entry.header().count);
            }
        }
        Ok(())
    })?;
    Ok(found)
}

fn read_meta<T: Default + serde::de::DeserializeOwned>(rows: &dyn Rows, key: &[u8]) -> anyhow::Result<T> {
    Ok(rows.get(Keyspace::Meta, key)?.map_or_else(|| Ok(T::default()), |bytes| codec::decode(&bytes))?)
}

/// Returns the voters that the node has stored, with the addresses from the configuration where it
/// names them.
fn voters(config: &Config, stored: &[Member]) -> Vec<Member> {
    let configured = neighbours::members(config);
    let now = |voter: &Member| configured.iter().find(|member| member.id == voter.id).unwrap_or(voter).clone();
    stored.iter().map(now).collect()
}

fn refuse_majority(config: &Config, voters: &[Member], stored: &[Member], found: &Found) -> anyhow::Result<()> {
    on_one_thread(async {
        let running = neighbours::running(config, voters, stored).await;
        let needed = voters.len() / 2 + 1;
        let names = || {
            let name = |other: &neighbours::Neighbour| {
                let index =
                    other.last_log().map_or_else(|| "reports nothing".to_owned(), |index| format!("log index {index}"));
                format!("node {} at {} ({index})", other.id, other.http_addr)
            };
            running.iter().map(name).collect::<Vec<_>>().join(", ")
        };
        if running.len() + 1 >= needed {
            let others = if running.is_empty() { String::new() } else { format!("; running: {}", names()) };
            bail!(
                "{needed} of {} voters are a majority{others}: nothing is lost, start this node (a node that runs on an empty new disk \
                 must be stopped first)",
                voters.len()
            );
        }
        if running.iter().any(|other| other.last_log() > Some(found.end.index)) {
            bail!("{} has more than this node, whose log ends at index {}: recover that one", names(), found.end.index);
        }
        Ok(())
    })
}

fn describe(config: &Config, voters: &[Member], found: &Found) -> String {
    let lost: Vec<String> =
        voters.iter().filter(|voter| voter.id != config.node_id).map(|voter| format!("node {}", voter.id)).collect();
    let mut text = format!("node {} has applied index {}", config.node_id, grouped(found.applied.index));
    // Rows that have not been written since the first start have no time.
    if found.applied_ms > 0 {
        text += &format!(", of {}", time_text(found.applied_ms));
    }
    text.push('\n');
    if found.end.index > found.applied.index {
        text += &format!(
            "its log continues to index {}, of {}: {} transactions that may not have been committed; they are kept\n",
            grouped(found.end.index),
            time_text(found.end_ms),
            grouped(found.transactions)
        );
    }
    text + &format!(
        "missing is what {} acknowledged after {} without this node\n",
        lost.join(" and "),
        time_text(found.end_ms)
    )
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::setup::init::{Plan, Secrets};

    #[test]
    fn what_may_be_missing_is_said_with_index_and_time() {
        let drafts = Plan::new(3).drafts(&Secrets::fresh().unwrap()).unwrap();
        let config = Config::parse(std::path::Path::new("n2.toml"), &drafts[1].render(), &|_| None).unwrap();
        let position = |index| LogPosition { index, term: 1 };
        let found = Found {
            applied: position(1_200),
            applied_ms: 1_700_000_000_000,
            end: position(1_210),
            end_ms: 1_700_000_002_000,
            transactions: 31,
        };
        let expected = "\
node 2 has applied index 1 200, of 2023-11-14T22:13:20Z
its log continues to index 1 210, of 2023-11-14T22:13:22Z: 31 transactions that may not have been committed; they are kept
missing is what node 1 and node 3 acknowledged after 2023-11-14T22:13:22Z without this node
";
        assert_eq!(describe(&config, &neighbours::members(&config), &found), expected);
    }
}
