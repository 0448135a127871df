//! Promise: a view is the same whether it was built from the rows or has followed the feed.

use std::{
    fs,
    path::Path,
    sync::{
        Arc, Barrier,
        atomic::{AtomicU64, Ordering},
    },
    time::Duration,
};

use agora_actors::{Consistency, FeedItem, RaftConfig, ReadView, Shop, ShopConfig, StoredEntity, World, WriteRequest};
use agora_domain::{
    AccountId, AccountKind, Answer, Command, Currency, KeyRef, Money, OrderId, OrderStatus, PlaceOrder,
    ShippingDetails, SkuId, Uid,
    order::{OrderAction, PaymentMethod, Provider, StaffOrderAction},
    people::{Actor, Requester},
    purchase::{OrderEdit, PurchaseRequest},
};
use agora_raft::{Boot, Member};
use agora_storage::MemDisk;
use agora_views::{
    FeedView, Follower, SharedPages, ShopTables, ViewExtent, ViewHome,
    skus::{SkuScope, SkuSorting},
};
use tokio::time::Instant;

static KEYS: AtomicU64 = AtomicU64::new(1);

async fn shop() -> Shop {
    shop_of(7).await
}

async fn shop_of(lineage: u128) -> Shop {
    let raft = RaftConfig { node_id: 1, cluster: "test".to_owned(), ..RaftConfig::default() };
    let me = Member { id: 1, peer_addr: "127.0.0.1:0".to_owned(), http_addr: String::new() };
    let boot = Boot::Create { lineage, members: vec![me] };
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
    let follower = Follower::<ShopTables>::new(shop.clone(), None);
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
    let follower = Follower::<ShopTables>::new(shop.clone(), None);
    follower.reach(rows(&shop).await.index(), Duration::from_secs(30)).await;
    let reached = follower.reach(u64::MAX, Duration::from_millis(400)).await;
    assert!(reached > 0 && reached <= rows(&shop).await.index(), "{reached}");
    shop.shutdown().await;
}

static GATE: Barrier = Barrier::new(2);

/// Tables that count what they read. With `IS_GATED`, the first account is loaded only when the test has reached [`GATE`].
#[derive(Default)]
struct WatchedTables<const IS_GATED: bool> {
    entities: usize,
    events: usize,
    tables: ShopTables,
    has_passed: bool,
}

impl<const IS_GATED: bool> FeedView for WatchedTables<IS_GATED> {
    fn load(&mut self, entity: StoredEntity) {
        self.entities += 1;
        if IS_GATED && matches!(entity, StoredEntity::Account(_)) && !self.has_passed {
            GATE.wait();
            self.has_passed = true;
        }
        self.tables.load(entity);
    }

    fn fold(&mut self, event: &FeedItem, rows: &ReadView) -> agora_storage::Result<()> {
        self.events += 1;
        self.tables.fold(event, rows)
    }

    fn paged_tables(&self) -> Vec<SharedPages> {
        self.tables.paged_tables()
    }

    fn summary(&self) -> Vec<u8> {
        self.tables.summary()
    }

    fn load_summary(&mut self, summary: &[u8]) -> agora_storage::Result<()> {
        self.tables.load_summary(summary)
    }

    fn load_unsaved(&mut self, dir: &Path, rows: &ReadView) -> agora_storage::Result<()> {
        self.tables.load_unsaved(dir, rows)
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn the_catalogue_is_ready_before_customers_and_orders_are_loaded() {
    let shop = shop().await;
    trade(&shop, &goods(&shop).await, 0..10).await;
    let (rows, patience) = (rows(&shop).await, Duration::from_secs(30));
    let follower = Follower::<WatchedTables<true>>::new(shop.clone(), None);
    assert!(follower.reach_in(ViewExtent::Catalogue, rows.index(), patience).await >= rows.index());
    assert_eq!(follower.reach(0, Duration::ZERO).await, 0);
    GATE.wait();
    assert!(follower.reach(rows.index(), patience).await >= rows.index());
    follower.read(|gated, _| assert_eq!(gated.tables, from_feed(&rows))).unwrap();
    drop(rows);
    shop.shutdown().await;
}

const PATIENCE: Duration = Duration::from_secs(60);

/// Starts a view in `dir`, and waits until it has written a savepoint.
async fn start_in(shop: &Shop, dir: &Path) -> Follower<WatchedTables<false>> {
    let savepoint = || fs::read(dir.join("savepoint")).ok();
    let (before, deadline) = (savepoint(), Instant::now() + PATIENCE);
    let follower = Follower::new(shop.clone(), Some(ViewHome { dir: dir.to_owned(), interval: Duration::MAX }));
    follower.reach(rows(shop).await.index(), PATIENCE).await;
    while savepoint().is_none_or(|now| Some(now) == before) {
        assert!(Instant::now() < deadline, "no new savepoint");
        tokio::time::sleep(Duration::from_millis(5)).await;
    }
    follower
}

/// Starts a view on a copy of the files in `from`. Returns the entities and events that it has read.
async fn restart(shop: &Shop, from: &Path, change: fn(&Path)) -> (usize, usize) {
    let copy = tempfile::tempdir().unwrap();
    for file in fs::read_dir(from).unwrap().map(Result::unwrap) {
        fs::copy(file.path(), copy.path().join(file.file_name())).unwrap();
    }
    change(copy.path());
    let (follower, expected) = (start_in(shop, copy.path()).await, from_rows(&rows(shop).await));
    let read = follower.read(|watched, _| {
        assert_eq!(watched.tables, expected);
        (watched.entities, watched.events)
    });
    read.unwrap()
}

/// github.com/prometheus/prometheus/issues/10823: the log was replayed despite a saved state.
/// ReactiveDomain/reactive-domain/pull/279: an event at its position was lost or repeated.
#[tokio::test(flavor = "multi_thread")]
async fn a_restart_reads_only_the_events_after_an_undamaged_savepoint() {
    let (shop, dir) = (shop().await, tempfile::tempdir().unwrap());
    let goods = goods(&shop).await;
    trade(&shop, &goods, 0..20).await;
    let saved = start_in(&shop, dir.path()).await.read(|_, index| index).unwrap();
    trade(&shop, &goods, 20..30).await;
    let later = rows(&shop).await.feed(saved, 10_000).unwrap().len();
    assert_eq!(restart(&shop, dir.path(), |_| ()).await, (0, later));
    let damages: [fn(&Path); 3] = [
        |dir| fs::write(dir.join("savepoint"), "").unwrap(),
        |dir| fs::remove_file(dir.join("customers")).unwrap(),
        |dir| _ = fs::copy(dir.join("skus"), dir.join("orders")).unwrap(),
    ];
    for damage in damages {
        assert!(restart(&shop, dir.path(), damage).await.0 > 30);
    }
    shop.shutdown().await;
}

/// github.com/liquidprojections/LiquidProjections/issues/60: after a restore, a projection was ahead of the events.
#[tokio::test(flavor = "multi_thread")]
async fn a_savepoint_of_another_history_is_not_used() {
    let (first, dir) = (shop().await, tempfile::tempdir().unwrap());
    trade(&first, &goods(&first).await, 0..5).await;
    start_in(&first, dir.path()).await;
    for (lineage, orders) in [(8, 10), (7, 10), (7, 1)] {
        let other = shop_of(lineage).await;
        trade(&other, &goods(&other).await, 0..orders).await;
        assert!(restart(&other, dir.path(), |_| ()).await.0 > orders);
        other.shutdown().await;
    }
    first.shutdown().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn a_page_that_is_damaged_later_gives_no_result_until_the_view_is_rebuilt() {
    let (shop, dir) = (shop().await, tempfile::tempdir().unwrap());
    goods(&shop).await;
    let follower = Follower::<ManySkus>::new(shop.clone(), Some(dir.path().to_owned().into()));
    let list =
        |many: &ManySkus, _| many.0.skus.page(SkuScope::All, &|_, _| true, (SkuSorting::Name, false), None, 1).count;
    follower.reach(1, PATIENCE).await;
    assert_eq!(follower.read(list), Some(4_000));
    fs::write(dir.path().join("skus"), "").unwrap();
    assert_eq!(follower.read(list), None);
    let deadline = Instant::now() + PATIENCE;
    while follower.read(list).inspect(|count| assert_eq!(*count, 4_000)).is_none() {
        assert!(Instant::now() < deadline, "not rebuilt");
        tokio::time::sleep(Duration::from_millis(200)).await;
    }
    shop.shutdown().await;
}

/// Has each SKU a thousand times, with so long a name that they do not all stay in memory.
#[derive(Default)]
struct ManySkus(ShopTables);

impl FeedView for ManySkus {
    fn load(&mut self, entity: StoredEntity) {
        let StoredEntity::Sku(mut sku) = entity else { return };
        Arc::make_mut(&mut sku.terms).name = "x".repeat(9_000);
        for _ in 0..1_000 {
            sku.id = SkuId(Uid(sku.id.0.0 + (1 << 20)));
            self.0.load(StoredEntity::Sku(sku.clone()));
        }
    }

    fn fold(&mut self, _: &FeedItem, _: &ReadView) -> agora_storage::Result<()> {
        Ok(())
    }

    fn paged_tables(&self) -> Vec<SharedPages> {
        self.0.paged_tables()
    }

    fn summary(&self) -> Vec<u8> {
        Vec::new()
    }

    fn load_summary(&mut self, _: &[u8]) -> agora_storage::Result<()> {
        Ok(())
    }

    fn load_unsaved(&mut self, _: &Path, _: &ReadView) -> agora_storage::Result<()> {
        Ok(())
    }
}
