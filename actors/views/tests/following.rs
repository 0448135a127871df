//! Promise: a view is the same whether it was built from the rows or has followed the feed.

use std::{
    sync::{
        Arc, Barrier,
        atomic::{AtomicU64, Ordering},
    },
    time::Duration,
};

use agora_actors::{Consistency, FeedItem, RaftConfig, ReadView, Shop, ShopConfig, StoredEntity, World, WriteRequest};
use agora_domain::{
    AccountId, AccountKind, Answer, Command, Currency, KeyRef, Money, OrderId, OrderStatus, PlaceOrder,
    ShippingDetails, SkuId,
    order::{OrderAction, PaymentMethod, Provider, StaffOrderAction},
    people::{Actor, Requester},
    purchase::{OrderEdit, PurchaseRequest},
};
use agora_raft::{Boot, Member};
use agora_storage::MemDisk;
use agora_views::{FeedView, Follower, ShopTables, ViewExtent};
use tokio::time::Instant;

static KEYS: AtomicU64 = AtomicU64::new(1);

async fn shop() -> Shop {
    let raft = RaftConfig { node_id: 1, cluster: "test".to_owned(), ..RaftConfig::default() };
    let me = Member { id: 1, peer_addr: "127.0.0.1:0".to_owned(), http_addr: String::new() };
    let boot = Boot::Create { lineage: 7, members: vec![me] };
    Shop::start(World::real(Arc::new(MemDisk::new())), raft, boot, ShopConfig::default()).await.unwrap()
}

fn soon() -> Instant {
    Instant::now() + Duration::from_secs(30)
}

async fn answer(shop: &Shop, command: Command) -> Answer {
    let key = KeyRef { hash: u128::from(KEYS.fetch_add(1, Ordering::Relaxed)), fingerprint: 1 };
    shop.submit(WriteRequest { key, trace: 1, requester: Requester::of(Actor::Shop), command }, soon())
        .await
        .unwrap()
        .answer
}

async fn rows(shop: &Shop) -> ReadView {
    shop.read(Consistency::Linearizable, None, soon()).await.unwrap()
}

fn money(minor: i64) -> Money {
    Money::new(minor, Currency::CNY)
}

struct Goods {
    skus: Vec<SkuId>,
    accounts: Vec<AccountId>,
}

async fn goods(shop: &Shop) -> Goods {
    let (mut skus, mut accounts) = (Vec::new(), Vec::new());
    for number in 0..4 {
        let name = format!("Goods {number}");
        let create = Command::CreateSku { code: name.clone(), name, price: money(100 + number), sellable: true };
        let Answer::Sku(sku) = answer(shop, create).await else { panic!("a SKU") };
        answer(shop, Command::ReceiveStock { lines: vec![(sku.id, 1_000)], reason: String::new() }).await;
        skus.push(sku.id);
        let create = Command::CreateAccount { name: format!("Buyer {number}"), kind: AccountKind::Customer };
        let Answer::Account(account) = answer(shop, create).await else { panic!("an account") };
        let deposit = Command::AdjustWallet { account: account.id, amount: money(1_000_000), reason: String::new() };
        answer(shop, deposit).await;
        accounts.push(account.id);
    }
    Goods { skus, accounts }
}

/// Places orders and moves each as far as its number says.
async fn trade(shop: &Shop, goods: &Goods, numbers: std::ops::Range<usize>) {
    for number in numbers {
        let pick = |list: usize| number % list;
        let items = vec![(goods.skus[pick(4)], 1 + pick(3) as u32), (goods.skus[pick(3)], 1)];
        let order = PlaceOrder {
            account: goods.accounts[pick(4)],
            items,
            coupon_codes: Vec::new(),
            hold_balance: pick(2) == 0,
            note: String::new(),
        };
        let Answer::Order { order, .. } = answer(shop, Command::PlaceOrder(order)).await else { panic!("an order") };
        for command in steps(order.id, goods.skus[0], pick(10)) {
            assert!(!matches!(answer(shop, command).await, Answer::Refused(_)));
        }
    }
    let sku = goods.skus[0];
    let version = rows(shop).await.sku(sku).unwrap().unwrap().version;
    let name = Some(format!("Renamed {version}"));
    answer(shop, Command::ChangeSku { sku, expected_version: version, price: None, name, sellable: None }).await;
    answer(shop, Command::AdjustStock { sku, delta: -3, reason: String::new() }).await;
}

fn steps(order: OrderId, sku: SkuId, way: usize) -> Vec<Command> {
    let pay = Command::PayOrder { order, provider: Provider::Balance };
    let cancel = Command::CancelOrder { order, reason: String::new() };
    let details = ShippingDetails { carrier: "SF".into(), ..ShippingDetails::default() };
    let staff = |action| Command::OrderAction { order, action: OrderAction::Staff(action) };
    let transfer = Command::OrderAction { order, action: OrderAction::Pay(PaymentMethod::BankTransfer.into()) };
    let edit = OrderEdit {
        order,
        items: vec![(sku, 5)],
        coupon_codes: None,
        destination: None,
        shipping_method: None,
        expected_total: None,
    };
    match way {
        0 => vec![],
        1 => vec![cancel],
        2 => vec![pay],
        3 => vec![pay, cancel],
        4 => vec![pay, Command::ship(order, ShippingDetails::default())],
        5 => vec![pay, Command::ship(order, details)],
        6 => vec![pay, staff(StaffOrderAction::Hold(None)), staff(StaffOrderAction::Release)],
        7 => vec![transfer, cancel, staff(StaffOrderAction::ConfirmRefund { reference: String::new() })],
        8 => vec![
            staff(StaffOrderAction::Tag(vec!["gift".into()])),
            Command::Purchase(PurchaseRequest::Edit(edit.into())),
            pay,
        ],
        _ => vec![pay, Command::ship(order, details), Command::ConfirmReceipt { order }],
    }
}

fn from_rows(rows: &ReadView) -> ShopTables {
    let mut tables = ShopTables::default();
    rows.visit_entities(|entity| tables.load(entity)).unwrap();
    tables
}

fn from_feed(rows: &ReadView) -> ShopTables {
    let (mut tables, mut after) = (ShopTables::default(), 0);
    loop {
        let events = rows.feed(after, 7).unwrap();
        let Some(last) = events.last() else { return tables };
        after = last.index;
        for event in &events {
            tables.fold(event, rows).unwrap();
        }
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn a_view_from_the_rows_equals_one_from_the_feed() {
    let shop = shop().await;
    let goods = goods(&shop).await;
    let follower = Follower::<ShopTables>::new(shop.clone());
    assert_eq!(follower.read(|_, index| index), None, "a view is built when it is first used");
    for round in 0..3 {
        trade(&shop, &goods, round * 20..(round + 1) * 20).await;
        let rows = rows(&shop).await;
        let expected = from_rows(&rows);
        assert_eq!(from_feed(&rows), expected);
        assert!(follower.reach(rows.index(), Duration::from_secs(10)).await >= rows.index());
        follower.read(|tables, _| assert_eq!(*tables, expected)).unwrap();
    }
    let count = |status| follower.read(|tables, _| tables.orders.count_of(status)).unwrap();
    assert_eq!(OrderStatus::ALL.map(count), [6, 0, 0, 0, 0, 18, 0, 0, 12, 0, 6, 0, 0, 0, 18]);
    let spent = follower.read(|tables, _| tables.customers.get(goods.accounts[0]).unwrap().spent(Currency::CNY));
    assert!(spent.unwrap().minor > 0);
    shop.shutdown().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn an_unreachable_index_is_not_waited_for_longer_than_allowed() {
    let shop = shop().await;
    let follower = Follower::<ShopTables>::new(shop.clone());
    follower.reach(rows(&shop).await.index(), Duration::from_secs(30)).await;
    let reached = follower.reach(u64::MAX, Duration::from_millis(400)).await;
    assert!(reached > 0 && reached <= rows(&shop).await.index(), "{reached}");
    shop.shutdown().await;
}

static GATE: Barrier = Barrier::new(2);

/// Tables whose first account is loaded only when the test has reached [`GATE`].
#[derive(Default)]
struct GatedTables {
    tables: ShopTables,
    has_passed: bool,
}

impl FeedView for GatedTables {
    fn load(&mut self, entity: StoredEntity) {
        if matches!(entity, StoredEntity::Account(_)) && !self.has_passed {
            GATE.wait();
            self.has_passed = true;
        }
        self.tables.load(entity);
    }

    fn fold(&mut self, event: &FeedItem, rows: &ReadView) -> agora_storage::Result<()> {
        self.tables.fold(event, rows)
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn the_catalogue_is_ready_before_customers_and_orders_are_loaded() {
    let shop = shop().await;
    trade(&shop, &goods(&shop).await, 0..10).await;
    let (rows, patience) = (rows(&shop).await, Duration::from_secs(30));
    let follower = Follower::<GatedTables>::new(shop.clone());
    assert!(follower.reach_in(ViewExtent::Catalogue, rows.index(), patience).await >= rows.index());
    assert_eq!(follower.reach(0, Duration::ZERO).await, 0);
    GATE.wait();
    assert!(follower.reach(rows.index(), patience).await >= rows.index());
    follower.read(|gated, _| assert_eq!(gated.tables, from_feed(&rows))).unwrap();
    drop(rows);
    shop.shutdown().await;
}
