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
    host::{Feed, HostMessage, HostReply, Load, Wrong},
    hosts::HostSet,
};
use agora_domain::{
    At, Change, Currency, Entity, Money, OrderId, Sku, SkuCommand, SkuEvent, SkuId, SkuTerms, Uid, people::Actor,
    sku::SkuRefusal,
};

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
        let hosts = HostSet::start_with(1, 10, load, report).await.unwrap();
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
