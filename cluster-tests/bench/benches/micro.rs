//! Benchmarks of the steps of an order: decide, evolve, encode, decode, append to the log, apply.
//!
//! They use one thread, no network, and the node's allocator with counted calls. `items` are orders
//! where possible, so that the figures of different batch sizes can be compared. Each iteration
//! gets new input, which is created outside the measured time: new orders under new keys, and
//! appends that continue the log.
//!
//! `cluster-tests/bench/micro.py` runs them and compares the results with the stored figures.

use agora_bench::{Applied, entry, entry_of_orders, order_id, placed, placed_event, sku_id, stocked_sku};
use agora_domain::{
    At, Change, Entity, Order, OrderCommand, OrderEvent, Sku, SkuCommand, SkuEvent, SkuId, Transaction,
    order::PaymentMethod,
};
use agora_storage::{
    FileDisk, LogOp, MemRows, RowOptions, codec,
    disk::Disk,
    entry::{EntryKind, EntryReader},
};
use divan::{AllocProfiler, Bencher, Divan, black_box, counter::ItemsCount};
use mimalloc::MiMalloc;
use std::{sync::Arc, time::Duration};

#[global_allocator]
static ALLOCATOR: AllocProfiler<MiMalloc> = AllocProfiler::new(MiMalloc);

/// Lines of an order.
const LINES: [u64; 2] = [1, 3];
/// Orders per entry.
const BATCHES: [u64; 4] = [1, 16, 64, 256];
/// Numbers of SKUs that orders use in turn.
const HOT: u64 = 1;
const UNIFORM: u64 = 10_000;
/// Position of the events in the log.
const AT: At = At { index: 2, time_ms: agora_bench::EPOCH_MS };

/// Minimum time for which each benchmark is repeated, so that short operations are measured with
/// warm caches.
const REPEATED: Duration = Duration::from_millis(250);

fn main() {
    Divan::default().min_time(REPEATED).config_with_args().main();
}

fn skus(lines: u64) -> Vec<SkuId> {
    (0..lines).map(sku_id).collect()
}

/// Decides the reservations of an order for each SKU, including the changes for the next decision.
#[divan::bench(args = LINES)]
fn decide_reserve(bencher: Bencher, lines: u64) {
    // More units than all iterations use.
    let mut stocked: Vec<Sku> = skus(lines).into_iter().map(|id| stocked_sku(id, u32::MAX)).collect();
    let command = SkuCommand::Reserve { order: order_id(1), quantity: 1 };
    bencher.counter(ItemsCount::new(1_u32)).bench_local(|| {
        for sku in &mut stocked {
            let events = Sku::decide(Some(sku), black_box(&command)).expect("there is enough");
            for event in &events {
                sku.take(event);
            }
            black_box(events);
        }
    });
}

#[divan::bench]
fn decide_refuse(bencher: Bencher) {
    let sku = stocked_sku(sku_id(1), 1);
    let command = SkuCommand::Reserve { order: order_id(1), quantity: 2 };
    let decide = || Sku::decide(Some(black_box(&sku)), black_box(&command));
    bencher.counter(ItemsCount::new(1_u32)).bench_local(decide);
}

fn pay() -> OrderCommand {
    OrderCommand::Pay { payment: PaymentMethod::Balance.into(), now_ms: 0, levels: Default::default() }
}

#[divan::bench]
fn decide_pay(bencher: Bencher) {
    let mut order = None;
    Order::evolve(&mut order, &placed_event(order_id(1), &skus(3)), AT).expect("a new order");
    let command = pay();
    let decide = || Order::decide(black_box(order.as_ref()), black_box(&command));
    bencher.counter(ItemsCount::new(1_u32)).bench_local(decide);
}

/// Applies the events of an order to the entities.
#[divan::bench(args = LINES)]
fn evolve_place(bencher: Bencher, lines: u64) {
    let ids = skus(lines);
    let stocked: Vec<Option<Sku>> = ids.iter().map(|id| Some(stocked_sku(*id, 1_000_000))).collect();
    let reserved = SkuEvent::Reserved { order: order_id(1), quantity: 1 };
    let placed = placed_event(order_id(1), &ids);
    bencher.counter(ItemsCount::new(1_u32)).with_inputs(|| stocked.clone()).bench_local_refs(|skus| {
        for sku in skus {
            Sku::evolve(sku, black_box(&reserved), AT).expect("possible");
        }
        let mut order = None;
        Order::evolve(&mut order, black_box(&placed), AT).expect("possible");
        order
    });
}

#[divan::bench]
fn evolve_pay(bencher: Bencher) {
    let mut placed = None;
    Order::evolve(&mut placed, &placed_event(order_id(1), &skus(3)), AT).expect("a new order");
    let command = pay();
    let paid: OrderEvent = Order::decide(placed.as_ref(), &command).expect("it may be paid").remove(0);
    bencher
        .counter(ItemsCount::new(1_u32))
        .with_inputs(|| placed.clone())
        .bench_local_refs(|order| Order::evolve(order, black_box(&paid), AT).expect("possible"));
}

#[divan::bench(args = LINES)]
fn encode_transaction(bencher: Bencher, lines: u64) {
    let transaction = placed(1, &skus(lines));
    bencher.counter(ItemsCount::new(1_u32)).bench_local(|| codec::encode(black_box(&transaction)));
}

#[divan::bench(args = LINES)]
fn decode_transaction(bencher: Bencher, lines: u64) {
    let bytes = codec::encode(&placed(1, &skus(lines)));
    let decode = || codec::decode::<Transaction>(black_box(&bytes)).expect("as encoded");
    bencher.counter(ItemsCount::new(1_u32)).bench_local(decode);
}

/// Encodes an entry of encoded transactions, as the leader does.
#[divan::bench(args = BATCHES)]
fn encode_entry(bencher: Bencher, orders: u64) {
    let encoded: Vec<Vec<u8>> = (0..orders).map(|number| codec::encode(&placed(number, &skus(1)))).collect();
    let build = || entry(EntryKind::Transactions, 1, black_box(&encoded).iter().map(Vec::as_slice));
    bencher.counter(ItemsCount::new(orders)).bench_local(build);
}

/// Decodes an entry with all its transactions, as apply does.
#[divan::bench(args = BATCHES)]
fn decode_entry(bencher: Bencher, orders: u64) {
    let bytes = entry_of_orders(0, orders, HOT);
    bencher.counter(ItemsCount::new(orders)).bench_local(|| {
        let entry = EntryReader::parse(black_box(&bytes)).expect("as built");
        let decoded = entry.transactions().map(|bytes| codec::decode::<Transaction>(bytes).expect("as encoded"));
        decoded.fold(0, |changes, transaction| changes + black_box::<Vec<Change>>(transaction.changes).len())
    });
}

/// Writes an entry of `orders` orders to the log file and syncs it.
#[divan::bench(args = BATCHES, sample_count = 400)]
fn append_to_log(bencher: Bencher, orders: u64) {
    let folder = tempfile::tempdir().expect("a folder");
    let disk = FileDisk::new(folder.path(), RowOptions::default()).expect("a disk");
    let log = disk.open_log().expect("a log");
    log.use_segments();
    let entry = entry_of_orders(0, orders, UNIFORM);
    let mut index = 0;
    bencher.counter(ItemsCount::new(orders)).bench_local(|| {
        index += 1;
        log.write(vec![LogOp::Append { first: index, entries: vec![entry.clone()] }]).expect("written");
    });
}

fn apply(bencher: Bencher, mut applied: Applied, orders: u64, spread: u64) {
    let mut next = 0;
    let fresh_entry = || {
        next += orders;
        entry_of_orders(next - orders, orders, spread)
    };
    let bencher = bencher.counter(ItemsCount::new(orders)).with_inputs(fresh_entry);
    bencher.bench_local_refs(|bytes| applied.apply(bytes));
}

fn apply_on_disk(bencher: Bencher, orders: u64, spread: u64) {
    let folder = tempfile::tempdir().expect("a folder");
    let disk = FileDisk::new(folder.path(), RowOptions::default()).expect("a disk");
    let rows = disk.create_rows(1).expect("rows");
    apply(bencher, Applied::stocked(rows, spread), orders, spread);
}

#[divan::bench(args = BATCHES, sample_count = 400)]
fn apply_hot_in_memory(bencher: Bencher, orders: u64) {
    apply(bencher, Applied::stocked(Arc::new(MemRows::new()), HOT), orders, HOT);
}

#[divan::bench(args = BATCHES, sample_count = 400)]
fn apply_uniform_in_memory(bencher: Bencher, orders: u64) {
    apply(bencher, Applied::stocked(Arc::new(MemRows::new()), UNIFORM), orders, UNIFORM);
}

#[divan::bench(args = BATCHES, sample_count = 400)]
fn apply_hot_on_disk(bencher: Bencher, orders: u64) {
    apply_on_disk(bencher, orders, HOT);
}

#[divan::bench(args = BATCHES, sample_count = 400)]
fn apply_uniform_on_disk(bencher: Bencher, orders: u64) {
    apply_on_disk(bencher, orders, UNIFORM);
}
