//! The child process of a rehearsal: the nodes of a new cluster on loopback, and the virtual buyers.
//!
//! The nodes have real disks, connections and jobs. They share one process, so that none can be left behind.

use std::{
    fs,
    io::{self, Read},
    os::unix::process::CommandExt,
    path::Path,
    process::{self, Stdio},
    thread,
    time::Duration,
};

use agora_apply::{FEATURE_LEVEL, Machine, TransactionResult};
use agora_client::Client;
use agora_connectors::MockProvider;
use agora_domain::{Change, ClaimEvent, Transaction, Uid, transaction::Outcome};
use agora_load::{
    Cluster,
    rush::{self, RushPlan},
};
use agora_raft::{FOUNDED_GENERATION, found_node, founding_members};
use agora_storage::{
    Disk, FileDisk, LogPosition, codec,
    entry::{EntryBuilder, EntryHeader, EntryKind},
    rows::RowOptions,
};
use anyhow::{Context, ensure};
use serde_json::Value;

use crate::{
    bench::free_ports,
    config::{Config, keys::setting},
    recovery::neighbours,
    rehearsal::{DIR, StagePlan, remove_copy, stage_command},
    running::limits,
    setup::{
        fleet::READY_TIMEOUT,
        init::{Plan, Secrets, random_hex},
    },
    start,
    terminal::{output, stderr},
};

const CHANGES_PER_ENTRY: usize = 16;
/// Size of one row of [`ballast`], in bytes.
const BALLAST_ROW_BYTES: usize = 1_024;
/// Time in which the new nodes become idle, as those of a shop are before a sale.
const SETTLING_TIME: Duration = Duration::from_millis(500);

/// Without input, it only removes the directory of an earlier copy.
pub async fn run(data_dir: &Path) -> anyhow::Result<()> {
    remove_copy(data_dir)?;
    let (mut length, mut input) = ([0; 8], Vec::new());
    if io::stdin().read_exact(&mut length).is_err() {
        return Ok(());
    }
    io::stdin().take(u64::from_be_bytes(length)).read_to_end(&mut input)?;
    let mut plan: StagePlan = codec::decode(&input)?;
    let rush: RushPlan = serde_json::from_str(&plan.rush)?;
    clean_up_after_parent(data_dir)?;
    start::abort_on_panic();
    // Without memory, Linux is to kill this process and not the node.
    let _ = fs::write("/proc/self/oom_score_adj", "1000");
    #[cfg(target_os = "linux")]
    let _ = rustix::thread::disable_transparent_huge_pages(!plan.may_use_huge_pages);
    limits::raise_open_files(2 * rush.at_once);
    MockProvider::always_succeed();
    plan.changes.extend(ballast(plan.memtable_bytes)?);
    let cluster = start_nodes(&data_dir.join(DIR), &plan).await?;
    tokio::time::sleep(SETTLING_TIME).await;
    let print = |report: Value| drop(output::print(&format!("{report}\n")));
    print(rush::run(&rush, &cluster, &print).await?);
    Ok(())
}

/// Returns claims of random names, which fill the memtables about as far as the live node's. Empty ones
/// would hold a whole sale, while the slowest real responses are those during the flush of a full one.
fn ballast(memtable_bytes: u64) -> anyhow::Result<Vec<Change>> {
    // A claim is both an entity and an event. Neither memtable may be full before the sale.
    let bytes = (memtable_bytes / 2).min(RowOptions::default().memtable_bytes / 4 * 3);
    let claim = |_| {
        let name = format!("ballast:{}", random_hex(BALLAST_ROW_BYTES / 2)?);
        let owner = Uid::hash_of(name.as_bytes());
        Ok(Change::Claim(owner.into(), ClaimEvent::Taken { name, owner }))
    };
    (0..bytes / BALLAST_ROW_BYTES as u64).map(claim).collect()
}

/// When the node exits, this process replaces itself by one without input. That stops all threads,
/// which would create files while the directory is removed.
fn clean_up_after_parent(data_dir: &Path) -> io::Result<()> {
    let mut cleaner = stage_command(data_dir)?;
    let watch = move || {
        let _ = io::copy(&mut io::stdin(), &mut io::sink());
        let _ = cleaner.stdin(Stdio::null()).exec();
        process::exit(1)
    };
    thread::Builder::new().spawn::<_, ()>(watch).map(drop)
}

async fn start_nodes(dir: &Path, stage: &StagePlan) -> anyhow::Result<Cluster> {
    let (port, secrets) = (free_ports(2 * stage.nodes)?, Secrets::fresh()?);
    let own = ["limits.proxies=127.0.0.1", "limits.shop_key_per_minute=0", "storage.free_bytes_min=0"];
    let changed = own.into_iter().chain(stage.settings.iter().map(String::as_str)).map(setting);
    let changed = changed.collect::<Result<_, _>>().map_err(anyhow::Error::msg)?;
    let (cluster, peer_port) = (DIR.to_owned(), port + stage.nodes);
    let plan = Plan { cluster, http_port: port, peer_port, changed, ..Plan::new(stage.nodes) };
    let (now_ms, mut endpoints) = (jiff::Timestamp::now().as_millisecond(), Vec::new());
    for draft in plan.drafts(&secrets)? {
        let config = Config::parse(&dir.join("node.toml"), &draft.render(), &|_| None)?;
        fill(&config, &stage.changes, now_ms).context("cannot write the copy")?;
        endpoints.push(config.http.listen.clone());
        thread::Builder::new().spawn(move || {
            if let Err(error) = start::run_embedded(&config) {
                stderr::say(&format!("{error:#}"));
                process::exit(1);
            }
        })?;
    }
    for endpoint in &endpoints {
        Client::new(vec![endpoint.clone()], None, READY_TIMEOUT)?.while_starting().get("/readyz").await?;
    }
    let endpoints = endpoints.into_iter().map(Into::into).collect();
    Ok(Cluster {
        endpoints,
        shop_key: secrets.shop_key,
        admin_key: Some(secrets.admin_key),
        pids: Vec::new(),
        book: None,
        mock_key: None,
    })
}

/// Creates a node that has applied its membership, a fence and the changes.
fn fill(config: &Config, changes: &[Change], log_time_ms: i64) -> anyhow::Result<()> {
    let (at, chunks) = (|index| LogPosition { index, term: 1 }, changes.chunks(CHANGES_PER_ENTRY));
    let header = |kind, reign, sequence| EntryHeader {
        kind,
        reign,
        term: 1,
        node: 1,
        sequence,
        log_time_ms,
        feature_level: FEATURE_LEVEL,
        count: 0,
    };
    let (disk, id) = (FileDisk::new(&config.data_dir, start::row_options(config))?, config.node_id);
    found_node(&disk, &config.cluster, config.lineage, id, id.into(), at(2 + chunks.len() as u64))?;
    let rows = disk.create_rows(FOUNDED_GENERATION)?;
    let mut machine = Machine::open(&*rows)?;
    machine.apply_membership(&*rows, at(1), &founding_members(&neighbours::members(config)))?;
    machine.apply_entry(&*rows, at(2), &EntryBuilder::new().finish(header(EntryKind::Fence, 0, 0)))?;
    for (sequence, chunk) in (1..).zip(chunks) {
        let (mut entry, changes, legs) = (EntryBuilder::new(), chunk.to_vec(), Vec::new());
        entry.push(&codec::encode(&Transaction {
            key: None,
            trace: 0,
            decided_at: 0,
            changes,
            legs,
            outcome: Outcome::None,
        }));
        let entry = entry.finish(header(EntryKind::Transactions, machine.state().reign, sequence));
        let results = machine.apply_entry(&*rows, at(2 + sequence), &entry)?.results;
        ensure!(matches!(results[..], [TransactionResult::Applied(_)]), "{results:?}");
    }
    rows.sync()?;
    Ok(())
}
