//! `agora bench fill`: creates three nodes with a large shop, within minutes.
//!
//! A cluster would need hours for tens of millions of rows, mostly for HTTP, consensus and fsyncs
//! that leave no trace in the data. This command instead builds the log `entries` of such a shop
//! and applies them directly, with the same code as every node. The rows, their digest and the
//! audit chain are therefore real, and `agora verify` accepts them. Only the first node is filled.
//! The others share its sorted files ([`agora_storage::twin`]), and each gets a log that is purged
//! up to the applied index of the rows. After that, they are three normal nodes.

mod entries;
mod progress;

use std::{
    fs,
    path::{Path, PathBuf},
    sync::mpsc::sync_channel,
    thread,
    time::{Duration, Instant, SystemTime, UNIX_EPOCH},
};

use agora_apply::{Machine, TransactionResult};
use agora_client::table::grouped;
use agora_raft::{FOUNDED_GENERATION, Member, found_node, founding_members};
use agora_storage::{Disk, FileDisk, LogPosition, RowOptions, Rows, twin};
use anyhow::{Context, bail, ensure};
use serde_json::json;

use self::{
    entries::{Entries, TERM, fence},
    progress::Progress,
};
use crate::{args::FillArgs, book::Book, console::Console, goods::MADE_MAX, telemetry};

/// Maximum number of orders in a filled shop.
const ORDERS_MAX: u64 = 1_000_000_000;
/// Maximum number of lines per order.
const LINES_MAX: u64 = 20;
/// Time before now in which the orders were placed, in milliseconds. Idempotency keys are kept for
/// the same time, so all of them are present.
const SPAN_MS: i64 = 24 * 60 * 60 * 1000;
/// Maximum number of entries that wait to be applied.
const ENTRIES_AHEAD_MAX: usize = 4;
/// Time without flushes and compactions after which the store counts as settled.
const QUIET: Duration = Duration::from_millis(500);
/// Maximum time to wait until the store has settled. Otherwise it continues when a node opens it.
const SETTLE_TIMEOUT: Duration = Duration::from_secs(600);
/// Number of entries before the first one of the shop: the membership and the fence.
const ENTRIES_BEFORE: u64 = 2;

/// A configured node without data.
pub struct EmptyNode {
    /// Node id, from 1.
    pub id: u64,
    pub cluster: String,
    /// Identity of the cluster's history.
    pub lineage: u128,
    /// The cluster's first members.
    pub members: Vec<Member>,
    pub data_dir: PathBuf,
    /// Storage options of the node.
    pub rows: RowOptions,
}

/// Runs `agora bench fill`. `configure` writes the configurations of the nodes into a directory.
pub fn run(
    args: &FillArgs,
    console: Console,
    configure: impl FnOnce(&Path) -> anyhow::Result<Vec<EmptyNode>>,
) -> anyhow::Result<()> {
    check(args)?;
    let started = Instant::now();
    let now_ms = SystemTime::now()
        .duration_since(UNIX_EPOCH)
        .context("the clock of this host is before 1970: set it")?
        .as_millis();
    let book = Book::new(args.skus, args.accounts, args.orders, i64::try_from(now_ms)? - SPAN_MS, SPAN_MS);
    let nodes = configure(&args.dir)?;
    let filled = fill(args, &book, &nodes, console)?;
    book.write(&args.dir)?;
    report(args, &filled, started.elapsed(), console)
}

fn check(args: &FillArgs) -> anyhow::Result<()> {
    for (name, count) in [("skus", args.skus), ("accounts", args.accounts)] {
        ensure!((1..=MADE_MAX as u64).contains(&count), "--{name} {count}: give 1 to {MADE_MAX}");
    }
    ensure!(args.orders <= ORDERS_MAX, "--orders {}: give at most {ORDERS_MAX}", args.orders);
    ensure!((1..=LINES_MAX).contains(&args.lines), "--lines {}: give 1 to {LINES_MAX}", args.lines);
    let is_empty = fs::read_dir(&args.dir).map_or(true, |mut entries| entries.next().is_none());
    ensure!(is_empty, "{} is not empty: remove it, or give another --dir", args.dir.display());
    Ok(())
}

/// Figures about a filled shop.
struct Filled {
    /// Bytes of keys and values written to the store.
    row_bytes: u64,
    /// Approximate number of rows in the store.
    rows: u64,
    /// Bytes that the rows of one node use on disk.
    disk_bytes: u64,
    /// Bytes that this process wrote to disk, if the kernel reports them.
    written_bytes: Option<u64>,
}

/// Fills the first node, and copies its rows to the others.
fn fill(args: &FillArgs, book: &Book, nodes: &[EmptyNode], console: Console) -> anyhow::Result<Filled> {
    let entries = Entries::new(*book, args.lines);
    let last = LogPosition { index: ENTRIES_BEFORE + entries.count, term: TERM };
    let mut disks = Vec::with_capacity(nodes.len());
    for node in nodes {
        let disk = FileDisk::new(&node.data_dir, options(node.rows))?;
        let nonce = u128::from(node.id);
        found_node(&disk, &node.cluster, node.lineage, node.id, nonce, last)?;
        disks.push(disk);
    }
    let [first, others @ ..] = disks.as_slice() else { bail!("no node to fill") };
    let rows = first.create_rows(FOUNDED_GENERATION)?;
    let written_before = telemetry::disk_bytes(std::process::id());
    apply(&*rows, book, entries, &nodes[0].members, console)?;
    settle(&*rows)?;
    let stats = rows.stats();
    let filled = Filled {
        row_bytes: stats.bytes_written,
        rows: stats.rows_approximate,
        disk_bytes: stats.disk_bytes.saturating_sub(stats.journal_bytes),
        written_bytes: telemetry::disk_bytes(std::process::id())
            .zip(written_before)
            .map(|(after, before)| after.saturating_sub(before)),
    };
    drop(rows);
    let name = format!("rows-{FOUNDED_GENERATION}");
    for other in others {
        twin::copy_dir(&first.dir().join(&name), &other.dir().join(&name))?;
    }
    Ok(filled)
}

/// Returns the storage options of a node, changed for filling: rows are written at once instead of
/// being collected in memory, and nothing is synced before the end.
fn options(rows: RowOptions) -> RowOptions {
    RowOptions { overlay_bytes: 0, background_sync_ms: 0, ..rows }
}

/// Applies all entries in order, as a node would.
fn apply(rows: &dyn Rows, book: &Book, entries: Entries, members: &[Member], console: Console) -> anyhow::Result<()> {
    let mut machine = Machine::open(rows)?;
    machine.apply_membership(rows, LogPosition { index: 1, term: TERM }, &founding_members(members))?;
    machine.apply_entry(rows, LogPosition { index: ENTRIES_BEFORE, term: TERM }, &fence(book))?;
    let count = entries.count;
    let mut progress = Progress::new("orders", book.orders.count, console);
    // One thread builds the entries, another applies them.
    thread::scope(|scope| {
        let (made, waiting) = sync_channel(ENTRIES_AHEAD_MAX);
        let mut entries = entries;
        scope.spawn(move || {
            for at in 0..count {
                // The receiver is only dropped after an error, which is returned there.
                if made.send((entries.orders_after(at + 1), entries.entry(at))).is_err() {
                    return;
                }
            }
        });
        for (at, (orders, entry)) in (1..).zip(waiting) {
            let position = LogPosition { index: ENTRIES_BEFORE + at, term: TERM };
            let result = machine.apply_for(rows, position, &entry, |_| false)?;
            let refused = result.results.iter().find(|became| !matches!(became, TransactionResult::Applied(_)));
            ensure!(refused.is_none(), "entry {at} was not applied: {refused:?}");
            progress.reached(orders);
        }
        progress.end();
        let applied = rows.applied();
        ensure!(applied == ENTRIES_BEFORE + count, "applied index {applied}, expected {}", ENTRIES_BEFORE + count);
        Ok(())
    })
}

/// Makes the rows durable, and waits until the store has finished its flushes and compactions.
fn settle(rows: &dyn Rows) -> anyhow::Result<()> {
    rows.sync()?;
    let late = Instant::now() + SETTLE_TIMEOUT;
    let mut busy = Instant::now();
    while busy.elapsed() < QUIET && Instant::now() < late {
        thread::sleep(QUIET / 10);
        let stats = rows.stats();
        if stats.compactions_running + stats.flushes_waiting > 0 {
            busy = Instant::now();
        }
    }
    Ok(())
}

fn report(args: &FillArgs, filled: &Filled, took: Duration, console: Console) -> anyhow::Result<()> {
    let text = if console.json {
        let line = json!({
            "skus": args.skus, "accounts": args.accounts, "orders": args.orders,
            "seconds": took.as_secs_f64(), "rows": filled.rows, "row_bytes": filled.row_bytes,
            "disk_bytes": filled.disk_bytes, "written_bytes": filled.written_bytes,
        });
        format!("{line}\n")
    } else {
        summary(args, filled, took)
    };
    (console.print)(&text)
}

fn summary(args: &FillArgs, filled: &Filled, took: Duration) -> String {
    let per_order = filled.disk_bytes / args.orders.max(1);
    let mib = |bytes: u64| grouped(bytes / 1_048_576);
    let amplification = filled.written_bytes.map_or_else(String::new, |written| {
        let times = written as f64 / filled.row_bytes.max(1) as f64;
        format!("{} MiB of rows, each byte written {times:.1} times\n", mib(filled.row_bytes))
    });
    format!(
        "{} SKUs, {} customers and {} orders in {:.0} s: {} rows, {} MiB on disk per node, {per_order} bytes per order\n\
         {amplification}\nrun a benchmark with it:\n  agora bench orders --distribution zipf --data {}\n",
        grouped(args.skus),
        grouped(args.accounts),
        grouped(args.orders),
        took.as_secs_f64(),
        grouped(filled.rows),
        mib(filled.disk_bytes),
        args.dir.display()
    )
}
