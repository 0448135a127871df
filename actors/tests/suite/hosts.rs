//! A host applies entries to entities that are loaded, not loaded, or inconsistent with their rows.

use std::sync::{
    Arc, Mutex,
    atomic::{AtomicU64, Ordering},
};

use agora_actors::{
    activity::{
        report::{ActivityQuery, ActivityReport},
        ring::DECISIONS_MAX,
    },
    grant::Asker,
    host::{ColdRows, Feed, HostMessage, HostReply, Load, PARKED_MAX, Wrong},
    hosts::HostSet,
};
use agora_domain::{
    At, Change, Currency, Entity, Money, OrderId, Sku, SkuCommand, SkuEvent, SkuId, SkuTerms, Uid, people::Actor,
    sku::SkuRefusal,
};
use tokio::sync::oneshot;

const SKU: SkuId = SkuId(Uid(10));

struct Rows {
    sku: Arc<Mutex<Option<Sku>>>,
    wrong: Arc<AtomicU64>,
    hosts: HostSet<Sku>,
}

fn at(index: u64) -> At {
    At { index, time_ms: 1 }
}

fn reserve(order: u128, quantity: u32) -> (SkuCommand, SkuEvent) {
    let order = OrderId(Uid(order));
    (SkuCommand::Reserve { order, quantity }, SkuEvent::Reserved { order, quantity })
}

impl Rows {
    /// Creates rows at index 1 with a SKU of five units.
    async fn new() -> Self {
        Self::with_disk(None).await
    }

    async fn with_disk(cold: Option<Arc<dyn ColdRows>>) -> Self {
        let mut sku = None;
        let price = Money::new(1, Currency::CNY);
        let terms = Arc::new(SkuTerms { code: "T".into(), name: "T".into(), price, sellable: true });
        Sku::evolve(&mut sku, &SkuEvent::Created { terms, id: SKU }, at(1)).unwrap();
        Sku::evolve(&mut sku, &SkuEvent::Received { quantity: 5, reason: String::new() }, at(1)).unwrap();
        let sku = Arc::new(Mutex::new(sku));
        let wrong = Arc::new(AtomicU64::new(0));
        let load: Load<Sku> = {
            let sku = Arc::clone(&sku);
            Arc::new(move |_| {
                let sku = sku.lock().unwrap().clone();
                let index = sku.as_ref().map_or(0, Sku::index);
                Ok((sku, index))
            })
        };
        let report: Wrong = {
            let wrong = Arc::clone(&wrong);
            Arc::new(move || {
                wrong.fetch_add(1, Ordering::SeqCst);
            })
        };
        let hosts = HostSet::start_with(1, 10, load, cold, report).await.unwrap();
        Self { sku, wrong, hosts }
    }

    async fn decide(&self, reign: u64, command: SkuCommand) -> HostReply<Sku> {
        self.hosts.ask(Asker { reign, caller: Actor::Shop }, SKU.0.0, command, Vec::new(), false).await.unwrap()
    }

    /// Applies a change of another leader to the rows without notifying the host.
    fn write_unnoticed(&self, index: u64, event: &SkuEvent) {
        Sku::evolve(&mut self.sku.lock().unwrap(), event, at(index)).unwrap();
    }

    fn feed(&self, reign: u64, index: u64, event: SkuEvent) {
        let feed = Feed { reign, at: at(index), changes: vec![Change::Sku(SKU, event)] };
        self.hosts.host(SKU.0.0).cast(HostMessage::Applied(Arc::new(feed))).unwrap();
    }
}

#[tokio::test]
async fn entities_of_an_older_reign_are_loaded_again() {
    let rows = Rows::new().await;
    let (command, _) = reserve(1, 1);
    assert!(matches!(rows.decide(1, command).await, HostReply::Granted(_)));
    rows.write_unnoticed(2, &SkuEvent::Received { quantity: 5, reason: String::new() });
    // The entity of reign 1 has five units and could not apply this.
    let (_, event) = reserve(2, 8);
    rows.write_unnoticed(3, &event);
    rows.feed(2, 3, event);
    let HostReply::Refused { refusal, decided_at } = rows.decide(2, reserve(3, 3).0).await else {
        panic!("only two units are left")
    };
    assert_eq!((refusal, decided_at), (SkuRefusal::Short { requested: 3, available: 2 }, 3));
    assert_eq!(rows.wrong.load(Ordering::SeqCst), 0);
}

#[tokio::test]
async fn an_entity_inconsistent_with_its_rows_ends_the_reign() {
    let rows = Rows::new().await;
    let (command, _) = reserve(1, 5);
    let HostReply::Granted(grant) = rows.decide(1, command).await else { panic!("five units are available") };
    rows.feed(1, 2, SkuEvent::Released { order: OrderId(Uid(9)), quantity: 9 });
    let _ = rows.decide(1, reserve(2, 1).0).await;
    assert_eq!(rows.wrong.load(Ordering::SeqCst), 1, "its grants are lost, so the reign must end");
    drop(grant);
}

// neomutt/neomutt#1614: a mailbox's size was raised and lowered in different places, and wrapped.
#[tokio::test]
async fn a_waiting_command_is_reported_until_its_reign_ends() {
    let rows = Rows::new().await;
    let _all_units = rows.decide(1, reserve(1, 5).0).await;
    let _waiting = rows.hosts.ask(Asker { reign: 1, caller: Actor::Guest }, SKU.0.0, reserve(2, 1).0, Vec::new(), true);
    // Another SKU displaces its decision from the ring.
    for _ in 0..DECISIONS_MAX {
        drop(rows.hosts.ask(Asker { reign: 1, caller: Actor::Shop }, 11, SkuCommand::Use, Vec::new(), false).await);
    }
    for id in [Some(SKU.0), None] {
        let mut report = ActivityReport::default();
        rows.hosts.report(ActivityQuery { kind: None, id, limit: 1 }, &mut report).await;
        let pending = &report.entities[0].2.pending;
        assert_eq!((pending.in_flight, pending.waiting, pending.queue[0].caller), (1, 1, Actor::Guest));
    }
    assert_eq!(rows.hosts.counters.undecided(), 1);
    drop(rows.decide(2, SkuCommand::Use).await);
    assert_eq!(rows.hosts.counters.undecided(), 0);
}

/// A disk that holds [`SKU`]. Its reads wait for the lock, which counts them.
#[derive(Default)]
struct SlowDisk(tokio::sync::Mutex<u32>);

impl ColdRows for SlowDisk {
    fn is_cold(&self, id: u128) -> bool {
        id == SKU.0.0
    }

    fn warm(&self, _id: u128) {
        *self.0.blocking_lock() += 1;
    }
}

async fn cold_rows() -> (Rows, Arc<SlowDisk>) {
    let disk = Arc::new(SlowDisk::default());
    (Rows::with_disk(Some(disk.clone())).await, disk)
}

fn send(rows: &Rows, reign: u64, id: u128, quantity: u32) -> oneshot::Receiver<HostReply<Sku>> {
    rows.hosts.ask(Asker { reign, caller: Actor::Shop }, id, reserve(quantity.into(), quantity).0, Vec::new(), false)
}

#[tokio::test]
async fn a_cold_sku_is_read_once_delays_no_other_and_misses_no_entry() {
    let (rows, disk) = cold_rows().await;
    let stalled = disk.0.lock().await;
    let [cancelled, mut first, second] = [1, 3, 2].map(|quantity| send(&rows, 1, SKU.0.0, quantity));
    let (_, event) = reserve(9, 2);
    assert!(matches!(send(&rows, 1, 11, 1).await, Ok(HostReply::Granted(_))));
    assert!(first.try_recv().is_err());
    rows.write_unnoticed(2, &event);
    rows.feed(1, 2, event);
    drop((cancelled, stalled));
    assert!(matches!((first.await, second.await), (Ok(HostReply::Granted(_)), Ok(HostReply::NotNow))));
    assert_eq!(*disk.0.lock().await, 1);
}

#[tokio::test]
async fn a_parked_command_is_not_decided_in_the_next_reign() {
    let (rows, disk) = cold_rows().await;
    let stalled = disk.0.lock().await;
    let [old, new] = [1, 2].map(|reign| send(&rows, reign, SKU.0.0, 5));
    assert!(old.await.is_err());
    drop(stalled);
    assert!(matches!(new.await, Ok(HostReply::Granted(_))));
}

#[tokio::test]
async fn a_host_with_too_many_parked_commands_reads_the_row_itself() {
    let (rows, disk) = cold_rows().await;
    let _stalled = disk.0.lock().await;
    let first = send(&rows, 1, SKU.0.0, 5);
    let last = (0..PARKED_MAX).fold(None, |_, _| Some(send(&rows, 1, SKU.0.0, 1))).unwrap();
    assert!(matches!((first.await, last.await), (Ok(HostReply::Granted(_)), Ok(HostReply::NotNow))));
}

#[tokio::test]
async fn a_reign_that_is_over_gets_no_further_grant() {
    let rows = Rows::new().await;
    let HostReply::Granted(held) = rows.decide(1, reserve(1, 5).0).await else { panic!("a grant") };
    rows.hosts.host(SKU.0.0).cast(HostMessage::Forget { reign: 1 }).unwrap();
    assert!(matches!(rows.decide(1, reserve(2, 5).0).await, HostReply::Stale));

    let HostReply::Granted(next) = rows.decide(2, reserve(3, 5).0).await else { panic!("a grant") };
    next.keep();
    drop(held);
    assert!(!matches!(rows.decide(2, reserve(4, 1).0).await, HostReply::Granted(_)));
}
