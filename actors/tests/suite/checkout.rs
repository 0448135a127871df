//! The response for a basket of several SKUs shows a state that existed at one place of the log.

use std::sync::{
    Arc,
    atomic::{AtomicU64, Ordering},
};

use agora_actors::{
    checkout::{AppliedJournal, Checkout, IdMaker, OrderCounter},
    grant::Asker,
    host::{Feed, HostReply, Load},
    hosts::{HostSet, Hosts},
};
use agora_apply::schema;
use agora_domain::{
    Account, AccountEvent, AccountId, AccountKind, At, Change, Command, Currency, Entity, Money, OrderId, PlaceOrder,
    Rejection, Sku, SkuCommand, SkuEvent, SkuId, SkuTerms, Uid,
    people::{Actor, Requester},
    transaction::Outcome,
};
use agora_raft::BoxFuture;
use agora_storage::{Batch, Keyspace, mem_rows::MemRows, rows::Rows};

const A: SkuId = SkuId(Uid(10));
const B: SkuId = SkuId(Uid(11));
const BUYER: AccountId = AccountId(Uid(12));
const REIGN: u64 = 1;

fn at(index: u64) -> At {
    At { index, time_ms: 1 }
}

fn sku(id: SkuId, units: u32, index: u64) -> Sku {
    let mut sku = None;
    let price = Money::new(1, Currency::CNY);
    let terms = Arc::new(SkuTerms { code: "T".into(), name: "T".into(), price, sellable: true });
    Sku::evolve(&mut sku, &SkuEvent::Created { terms, id }, at(1)).unwrap();
    if units > 0 {
        Sku::evolve(&mut sku, &SkuEvent::Received { quantity: units, reason: String::new() }, at(index)).unwrap();
    }
    sku.unwrap()
}

/// Writes the stock of both SKUs at an index.
fn write(rows: &MemRows, index: u64, units: [u32; 2]) {
    let mut batch = Batch::new(index);
    for (id, units) in [(A, units[0]), (B, units[1])] {
        let key = schema::entity(Sku::KIND, id.0.0);
        batch.insert(Keyspace::Entity, key, schema::encode(&sku(id, units, index)));
    }
    let mut buyer = None;
    let created = AccountEvent::Created { id: BUYER, kind: AccountKind::Customer, name: "B".into() };
    Account::evolve(&mut buyer, &created, at(1)).unwrap();
    let key = schema::entity(Account::KIND, BUYER.0.0);
    batch.insert(Keyspace::Entity, key, schema::encode(&buyer.unwrap()));
    rows.commit(batch).unwrap();
}

fn load<E: Entity>(rows: &MemRows) -> Load<E> {
    let rows = rows.clone();
    Arc::new(move |id| schema::load_at(&rows, id))
}

/// A journal without transactions.
struct EmptyJournal;

impl AppliedJournal for EmptyJournal {
    fn all_applied(&self, _reign: u64) -> BoxFuture<'_, bool> {
        Box::pin(std::future::ready(true))
    }

    fn feature_level(&self) -> u32 {
        agora_apply::FEATURE_LEVEL
    }

    fn lineage(&self) -> u128 {
        1
    }
}

async fn hosts(rows: &MemRows, skus: Load<Sku>) -> Hosts {
    // A single host handles the requests in the order of the ids.
    Hosts::new(
        HostSet::start(1, 10, skus).await.unwrap(),
        HostSet::start(1, 10, load(rows)).await.unwrap(),
        HostSet::start(1, 10, load(rows)).await.unwrap(),
        HostSet::start(1, 10, load(rows)).await.unwrap(),
        HostSet::start(1, 10, load(rows)).await.unwrap(),
        HostSet::start(1, 10, load(rows)).await.unwrap(),
        Default::default(),
    )
}

/// Returns the index and the shortages of a refused basket.
async fn refused(rows: &MemRows, hosts: &Hosts, items: &[(SkuId, u32)]) -> (u64, Vec<(SkuId, u64)>) {
    hosts.open(REIGN);
    let (ids, turnstile) = (IdMaker::default(), tokio::sync::Mutex::default());
    let rows: Arc<dyn Rows> = Arc::new(rows.clone());
    let checkout = Checkout {
        hosts,
        reign: REIGN,
        requester: &Requester::of(Actor::Shop),
        billing: None,
        rates: None,
        extras: &[],
        now_ms: 1,
        ids: &ids,
        order_counter: &OrderCounter::default(),
        order_ttl_ms: 1,
        rows,
        journal: &EmptyJournal,
        turnstile: &turnstile,
        is_repeated: false.into(),
    };
    let order = PlaceOrder {
        account: BUYER,
        items: items.to_vec(),
        coupon_codes: Vec::new(),
        hold_balance: false,
        note: String::new(),
    };
    let decided = checkout.decide(&Command::PlaceOrder(order)).await.unwrap();
    let Outcome::Refused(Rejection::Shortage { shortages, .. }) = decided.outcome else {
        panic!("{:?}", decided.outcome)
    };
    (decided.decided_at, shortages.iter().map(|short| (short.sku, short.available)).collect())
}

#[tokio::test]
async fn a_refusal_shows_both_skus_at_the_same_index() {
    let rows = MemRows::new();
    write(&rows, 1, [1, 0]);
    let loads = Arc::new(AtomicU64::new(0));
    let skus: Load<Sku> = {
        let (rows, loads) = (rows.clone(), Arc::clone(&loads));
        Arc::new(move |id| {
            // After the first SKU has responded, the only unit moves to the second one.
            if id == B.0.0 && loads.fetch_add(1, Ordering::SeqCst) == 0 {
                write(&rows, 2, [0, 1]);
            }
            schema::load_at(&rows, id)
        })
    };
    let hosts = hosts(&rows, skus).await;
    let response = refused(&rows, &hosts, &[(A, 2), (B, 2)]).await;
    assert_eq!(loads.load(Ordering::SeqCst), 1);
    assert_eq!(response, (2, vec![(A, 0), (B, 1)]), "one unit of each never existed");
}

#[tokio::test]
async fn a_refusal_caused_by_a_journalled_order_waits_until_that_is_applied() {
    let rows = MemRows::new();
    write(&rows, 1, [1, 5]);
    let hosts = hosts(&rows, load(&rows)).await;
    hosts.open(REIGN);
    // Another order is granted the last unit and is in the journal.
    let other = OrderId(Uid(99));
    let reserve = SkuCommand::Reserve { order: other, quantity: 1 };
    let HostReply::Granted(grant) =
        hosts.skus.ask(Asker { reign: REIGN, caller: Actor::Shop }, A.0.0, reserve, Vec::new(), false).await.unwrap()
    else {
        panic!("the unit is available")
    };
    grant.keep();
    let basket = [(A, 1), (B, 1)];
    let mut response = Box::pin(refused(&rows, &hosts, &basket));
    for _ in 0..1_000 {
        tokio::select! {
            biased;
            response = &mut response => panic!("returned before the rows showed it: {response:?}"),
            () = tokio::task::yield_now() => {}
        }
    }
    let event = SkuEvent::Reserved { order: other, quantity: 1 };
    let mut reserved = Some(sku(A, 1, 1));
    Sku::evolve(&mut reserved, &event, at(2)).unwrap();
    let mut batch = Batch::new(2);
    batch.insert(Keyspace::Entity, schema::entity(Sku::KIND, A.0.0), schema::encode(&reserved.unwrap()));
    rows.commit(batch).unwrap();
    hosts.applied(Feed { reign: REIGN, at: at(2), changes: vec![Change::Sku(A, event)] });
    assert_eq!(response.await, (2, vec![(A, 0)]));
}

#[tokio::test]
async fn a_refusal_that_the_rows_never_show_returns_the_result_of_each_sku() {
    let rows = MemRows::new();
    write(&rows, 1, [1, 5]);
    // The entity has one unit less than the rows ever show.
    let skus: Load<Sku> = {
        let rows = rows.clone();
        Arc::new(move |id| if id == A.0.0 { Ok((Some(sku(A, 0, 1)), 1)) } else { schema::load_at(&rows, id) })
    };
    let hosts = hosts(&rows, skus).await;
    let response = tokio::time::timeout(std::time::Duration::from_secs(30), refused(&rows, &hosts, &[(A, 1), (B, 1)]));
    assert_eq!(response.await.expect("a response").1, [(A, 0)]);
}
