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

use agora_client::table::grouped;
use agora_raft::{Member, voters_of};
use agora_storage::Disk;
use anyhow::{Context, bail, ensure};

use crate::{
    cli::RecoverArgs,
    config::Config,
    on_one_thread,
    recovery::{
        lost_log, neighbours,
        restore::{aside_text, open_home, say, time_text},
        survivor::{Found, Remains, continue_alone, look, new_lineage, open_rows},
    },
    running::alone,
};

/// Describes what may be missing, and with `--yes` makes the node a new cluster.
pub fn run(args: &RecoverArgs) -> anyhow::Result<()> {
    let config = Config::load(&args.config)?;
    let place = config.data_dir.display();
    ensure!(config.data_dir.exists(), "{place} does not exist: run this on the host of a survivor");
    let home = open_home(&config)?;
    if lost_log::applies(&config, &home) {
        return lost_log::recover(args, &config, &home);
    }

    ensure!(config.data_dir.join("log.redb").exists(), "{place} contains no node: run this on the host of a survivor");
    let log = home.open_log().map_err(|error| alone::advise_start(&config, error.into()))?;
    let identity = log.identity()?.with_context(|| format!("{place} contains no node"))?;
    ensure!(
        identity.node == config.node_id && identity.cluster == config.cluster,
        "{place} belongs to node {} of cluster {:?}: use its configuration",
        identity.node,
        identity.cluster
    );
    let remains = Remains::of(&log, &identity);
    let rows = open_rows(&home, &remains)?;
    let found = look(Some(&log), &*rows)?;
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
    let aside = continue_alone(&config, &home, &remains, own, new_lineage()?)?;
    say(&format!(
        "node {} is now a cluster of one: start it, then add hosts with `agora cluster invite`\n{}",
        own.id,
        aside_text(aside.as_deref())
    ));
    say(crate::operation::resume::HINT);
    Ok(())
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
    use agora_storage::LogPosition;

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
