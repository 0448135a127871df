//! Documents in a shop of one node: trees have no cycles, references exist, scheduled work is done
//! once, and there are no documents before an upgrade is finished.

use std::{
    collections::{BTreeMap, BTreeSet},
    sync::{
        Arc,
        atomic::{AtomicU64, Ordering},
    },
    time::{Duration, SystemTime, UNIX_EPOCH},
};

use agora_actors::{Consistency, RaftConfig, ReadView, Shop, ShopConfig, World, WriteError, WriteRequest, Written};
use agora_apply::Machine;
use agora_domain::{
    AccountKind, Answer, Change, Command, Document, DocumentEvent, KeyRef, Money, PlaceOrder, Rejection, Uid,
    catalogue::{Category, CategoryAction, CategoryStatus, ScheduledStatus},
    document::{DocumentBody, DocumentId, DocumentOperation, DocumentRequest, ListKey, TREE_LEVELS_MAX},
    id::PrefixedId,
    people::{Actor, Requester},
    shop::GeneralSettings,
    stock::Location,
    time::{TimeSpan, Timestamp},
};
use agora_raft::{Boot, FOUNDED_GENERATION, Member, found_node, founding_members};
use agora_storage::{
    Disk, LogPosition, MemDisk,
    entry::{EntryBuilder, EntryHeader, EntryKind},
};
use tokio::time::Instant;

static KEYS: AtomicU64 = AtomicU64::new(1);

type CategoryId = DocumentId<Category>;

fn key() -> KeyRef {
    KeyRef { hash: u128::from(KEYS.fetch_add(1, Ordering::Relaxed)), fingerprint: 1 }
}

fn soon() -> Instant {
    Instant::now() + Duration::from_secs(30)
}

fn me() -> Member {
    Member { id: 1, peer_addr: "127.0.0.1:0".to_owned(), http_addr: String::new() }
}

pub async fn open(disk: MemDisk, boot: Boot) -> Shop {
    let raft = RaftConfig { node_id: 1, cluster: "test".to_owned(), ..RaftConfig::default() };
    let config = ShopConfig { timer_tick_ms: 10, ..ShopConfig::default() };
    Shop::start(World::real(Arc::new(disk)), raft, boot, config).await.unwrap()
}

pub async fn shop() -> Shop {
    open(MemDisk::new(), Boot::Create { lineage: 7, members: vec![me()] }).await
}

pub fn command<T: DocumentBody>(id: Option<Uid>, if_version: Option<u64>, operation: DocumentOperation) -> Command {
    Command::Document(DocumentRequest { kind: T::KIND.number, id, if_version, operation })
}

pub fn json(value: &impl serde::Serialize) -> String {
    serde_json::to_string(value).unwrap()
}

pub async fn submit(shop: &Shop, command: Command) -> Result<Written, WriteError> {
    shop.submit(WriteRequest { key: key(), trace: 1, requester: Requester::of(Actor::Shop), command }, soon()).await
}

/// Returns the document, or the code of the refusal.
pub async fn write(shop: &Shop, command: Command) -> Result<Document, String> {
    match submit(shop, command).await.unwrap().answer {
        Answer::Document(document) => Ok(*document),
        Answer::Refused(Rejection::Coded(refusal)) => Err(refusal.code),
        other => panic!("{other:?}"),
    }
}

pub async fn create<T: DocumentBody>(shop: &Shop, body: &T) -> Result<Uid, String> {
    write(shop, command::<T>(None, None, DocumentOperation::Create(json(body)))).await.map(|document| document.id)
}

pub fn category(parent_id: Option<CategoryId>) -> Category {
    Category::new("tea".into(), parent_id)
}

async fn create_below(shop: &Shop, parent: Option<CategoryId>) -> Result<CategoryId, String> {
    create(shop, &category(parent)).await.map(CategoryId::from)
}

async fn move_below(shop: &Shop, id: CategoryId, parent_id: Option<CategoryId>) -> Result<Document, String> {
    let action = DocumentOperation::Perform(json(&CategoryAction::Move { parent_id }));
    write(shop, command::<Category>(Some(id.uid()), None, action)).await
}

async fn remove<T: DocumentBody>(shop: &Shop, id: Uid) -> Result<(), String> {
    match submit(shop, command::<T>(Some(id), None, DocumentOperation::Remove)).await.unwrap().answer {
        Answer::DocumentRemoved(removed) if removed == id => Ok(()),
        Answer::Refused(Rejection::Coded(refusal)) => Err(refusal.code),
        other => panic!("{other:?}"),
    }
}

pub async fn view(shop: &Shop) -> ReadView {
    shop.read(Consistency::Linearizable, None, soon()).await.unwrap()
}

/// Returns all categories with their parents.
async fn tree(shop: &Shop) -> BTreeMap<Uid, Option<Uid>> {
    let all = view(shop).await.documents::<Category>(ListKey::ALL, None, 200).unwrap();
    let parent = |document: &Document| document.read::<Category>().unwrap().parent_id.map(PrefixedId::uid);
    all.items.iter().map(|document| (document.id, parent(document))).collect()
}

/// Returns the number of levels above a category. Fails if it is below itself or below a missing
/// one.
fn level(tree: &BTreeMap<Uid, Option<Uid>>, id: Uid) -> usize {
    let above = std::iter::successors(Some(id), |id| tree[id]);
    let levels = above.take(tree.len() + 1).count();
    assert!(levels <= tree.len(), "{id} is below itself: {tree:?}");
    levels
}

fn now_ms() -> i64 {
    i64::try_from(SystemTime::now().duration_since(UNIX_EPOCH).unwrap().as_millis()).unwrap()
}

#[tokio::test(flavor = "multi_thread")]
async fn a_tree_has_no_cycles_and_a_limited_number_of_levels() {
    let shop = shop().await;
    let mut path = vec![create_below(&shop, None).await.unwrap()];
    while path.len() < TREE_LEVELS_MAX {
        path.push(create_below(&shop, path.last().copied()).await.unwrap());
    }
    let (top, last) = (path[0], path[TREE_LEVELS_MAX - 1]);
    assert_eq!(create_below(&shop, Some(last)).await.unwrap_err(), "LIMIT_EXCEEDED");
    for below in [top, path[1], last] {
        assert_eq!(move_below(&shop, top, Some(below)).await.unwrap_err(), "PARENT_CYCLE");
    }
    let other = create_below(&shop, None).await.unwrap();
    assert_eq!(
        move_below(&shop, top, Some(other)).await.unwrap_err(),
        "LIMIT_EXCEEDED",
        "the whole subtree would move down"
    );
    assert_eq!(move_below(&shop, path[1], Some(other)).await.unwrap().version, 2);
    assert_eq!(move_below(&shop, path[1], Some(other)).await.unwrap().version, 2, "it is already there");
    assert_eq!(move_below(&shop, other, Some(Uid(1).into())).await.unwrap_err(), "NOT_FOUND");
    let tree = tree(&shop).await;
    assert_eq!((level(&tree, last.uid()), level(&tree, top.uid())), (TREE_LEVELS_MAX, 1));
}

#[tokio::test(flavor = "multi_thread")]
async fn concurrent_moves_never_make_a_cycle() {
    let shop = shop().await;
    let mut all = Vec::new();
    for _ in 0..12 {
        all.push(create_below(&shop, None).await.unwrap());
    }
    for _ in 0..20 {
        let (a, b) = (all[0], all[1]);
        let (left, right) = tokio::join!(move_below(&shop, a, Some(b)), move_below(&shop, b, Some(a)));
        let refused = [left, right].into_iter().filter_map(Result::err).collect::<Vec<_>>();
        assert_eq!(refused, ["PARENT_CYCLE"]);
        for id in [a, b] {
            move_below(&shop, id, None).await.unwrap();
        }
    }
    let movers = (0..240usize).map(|turn| {
        let (shop, id, below) = (shop.clone(), all[turn * 7 % 12], all[turn * 5 % 11]);
        tokio::spawn(async move { move_below(&shop, id, (turn % 9 > 0).then_some(below)).await.is_ok() })
    });
    let movers: Vec<_> = movers.collect();
    let mut moved = 0;
    for mover in movers {
        moved += usize::from(mover.await.unwrap());
    }
    assert!(moved > 20, "only {moved} moves were possible");
    let tree = tree(&shop).await;
    assert_eq!(tree.len(), 12);
    assert!(tree.keys().all(|id| level(&tree, *id) <= TREE_LEVELS_MAX));
    assert_eq!(shop.metrics().impossible, 0);
}

#[tokio::test(flavor = "multi_thread")]
async fn a_document_in_use_cannot_be_removed_even_if_its_user_is_in_flight() {
    let shop = shop().await;
    let mut removed = 0;
    for turn in 0..60u64 {
        let parent = create_below(&shop, None).await.unwrap();
        let child = tokio::spawn({
            let shop = shop.clone();
            async move { create_below(&shop, Some(parent)).await }
        });
        if turn % 3 == 0 {
            tokio::time::sleep(Duration::from_micros(50 * turn)).await;
        }
        match (remove::<Category>(&shop, parent.uid()).await, child.await.unwrap()) {
            (Ok(()), Err(code)) => {
                assert_eq!(code, "NOT_FOUND");
                removed += 1;
            }
            (Err(code), Ok(child)) => {
                assert_eq!(code, "IN_USE");
                remove::<Category>(&shop, child.uid()).await.unwrap();
                remove::<Category>(&shop, parent.uid()).await.unwrap();
            }
            both => panic!("{both:?}"),
        }
    }
    println!("{removed} of 60 were removed first");
    assert!(tree(&shop).await.is_empty());
}

#[tokio::test(flavor = "multi_thread")]
async fn a_repeated_removal_has_the_first_result_and_ids_are_never_reused() {
    let shop = shop().await;
    let id = create_below(&shop, None).await.unwrap();
    let request = WriteRequest {
        key: key(),
        trace: 1,
        requester: Requester::of(Actor::Shop),
        command: command::<Category>(Some(id.uid()), Some(1), DocumentOperation::Remove),
    };
    let first = shop.submit(request.clone(), soon()).await.unwrap();
    let again = shop.submit(request, soon()).await.unwrap();
    assert_eq!((first.answer, false), (Answer::DocumentRemoved(id.uid()), first.replayed));
    assert_eq!((again.answer, again.index, again.replayed), (Answer::DocumentRemoved(id.uid()), first.index, true));
    assert_eq!(remove::<Category>(&shop, id.uid()).await.unwrap_err(), "NOT_FOUND");
    assert_eq!(create_below(&shop, Some(id)).await.unwrap_err(), "NOT_FOUND");
    let rename = DocumentOperation::Patch(r#"{"name":"cup"}"#.into());
    assert_eq!(write(&shop, command::<Category>(Some(id.uid()), None, rename)).await.unwrap_err(), "NOT_FOUND");
    assert!(create_below(&shop, None).await.unwrap().uid() > id.uid());
}

#[tokio::test(flavor = "multi_thread")]
async fn a_code_belongs_to_one_document_until_it_is_released() {
    let shop = shop().await;
    let location = |code: &str| Location { code: code.into(), name: "warehouse".into(), ..Location::default() };
    let first = create(&shop, &location("A")).await.unwrap();
    assert_eq!(create(&shop, &location("A")).await.unwrap_err(), "DUPLICATE_EXTERNAL_ID");
    let second = create(&shop, &location("B")).await.unwrap();
    let recode = |id, code: &str| {
        command::<Location>(Some(id), None, DocumentOperation::Patch(format!(r#"{{"code":"{code}"}}"#)))
    };
    assert_eq!(write(&shop, recode(second, "A")).await.unwrap_err(), "DUPLICATE_EXTERNAL_ID");
    write(&shop, recode(first, "C")).await.unwrap();
    write(&shop, recode(second, "A")).await.unwrap();
    remove::<Location>(&shop, second).await.unwrap();
    create(&shop, &location("A")).await.unwrap();
    assert_eq!(create(&shop, &location("C")).await.unwrap_err(), "DUPLICATE_EXTERNAL_ID");
    assert_eq!(shop.metrics().impossible, 0);
}

#[tokio::test(flavor = "multi_thread")]
async fn scheduled_work_is_done_once_however_often_epochs_end() {
    const COUNT: usize = 40;
    let shop = shop().await;
    let breaker = tokio::spawn({
        let shop = shop.clone();
        async move {
            loop {
                tokio::time::sleep(Duration::from_millis(7)).await;
                shop.cluster().journal().end_reign("a test");
            }
        }
    });
    let mut last_due_ms = BTreeMap::new();
    for number in 0..COUNT {
        let next =
            |later_ms: i64, status| ScheduledStatus { at: Timestamp::from_ms(now_ms() + later_ms).unwrap(), status };
        // Some are overdue when they are created.
        let later_ms = 10 * i64::try_from(number).unwrap() - 100;
        let schedule = vec![next(later_ms, CategoryStatus::Hidden), next(later_ms + 300, CategoryStatus::Active)];
        let due_ms = schedule[1].at.ms();
        last_due_ms.insert(create(&shop, &Category { schedule, ..category(None) }).await.unwrap(), due_ms);
    }
    tokio::time::sleep(Duration::from_millis(900)).await;
    breaker.abort();
    let deadline = soon();
    loop {
        let page = view(&shop).await.documents::<Category>(ListKey::ALL, None, 200).unwrap();
        if page.items.iter().all(|document| document.due.is_none()) {
            break;
        }
        assert!(Instant::now() < deadline, "some are still due: {page:?}");
        tokio::time::sleep(Duration::from_millis(20)).await;
    }
    let mut statuses: BTreeMap<Uid, Vec<(CategoryStatus, i64)>> = BTreeMap::new();
    for item in view(&shop).await.feed_between(0, u64::MAX).unwrap() {
        if let Change::Document(id, event) = item.fact.change
            && let DocumentEvent::Written { body, .. } = *event
        {
            statuses
                .entry(id)
                .or_default()
                .push((serde_json::from_str::<Category>(&body).unwrap().status, item.time_ms));
        }
    }
    assert_eq!(statuses.keys().copied().collect::<BTreeSet<_>>(), last_due_ms.keys().copied().collect());
    for (id, changes) in statuses {
        let (statuses, times_ms): (Vec<_>, Vec<_>) = changes.into_iter().unzip();
        let (active, hidden) = (CategoryStatus::Active, CategoryStatus::Hidden);
        // A leader that finds both steps due takes them in one change.
        let is_one_change = statuses == [active, active];
        assert!(is_one_change || statuses == [active, hidden, active], "{id}: {statuses:?}");
        assert!(times_ms[times_ms.len() - 1] >= last_due_ms[&id], "{id}: the last step came early: {times_ms:?}");
    }
    assert_eq!(shop.metrics().impossible, 0);
}

#[tokio::test(flavor = "multi_thread")]
async fn orders_expire_after_the_time_in_the_settings() {
    let shop = shop().await;
    let price = Money::new(100, agora_domain::Currency::CNY);
    let new_sku = Command::CreateSku { code: "S".into(), name: "S".into(), price, sellable: true };
    let Answer::Sku(sku) = submit(&shop, new_sku).await.unwrap().answer else { panic!("a SKU") };
    submit(&shop, Command::ReceiveStock { lines: vec![(sku.id, 9)], reason: String::new() }).await.unwrap();
    let new_account = Command::CreateAccount { name: "A".into(), kind: AccountKind::Customer };
    let Answer::Account(buyer) = submit(&shop, new_account).await.unwrap().answer else { panic!("an account") };
    let time_to_pay = || async {
        let (items, note) = (vec![(sku.id, 1)], String::new());
        let order = PlaceOrder { account: buyer.id, items, coupon_codes: Vec::new(), hold_balance: false, note };
        let placed = submit(&shop, Command::PlaceOrder(order)).await.unwrap().answer;
        let Answer::Order { order, .. } = placed else { panic!("{placed:?}") };
        order.expire_ms - order.created_ms()
    };
    assert_eq!(time_to_pay().await, 900_000);
    let id = Some(GeneralSettings::KIND.only_id());
    let set = |if_version, overtime: Option<&str>| {
        let overtime = overtime.map_or("null".to_owned(), |text| format!("\"{text}\""));
        let patch = DocumentOperation::Patch(format!(r#"{{"normal_order_overtime":{overtime}}}"#));
        command::<GeneralSettings>(id, Some(if_version), patch)
    };
    assert_eq!(write(&shop, set(0, Some("1h"))).await.unwrap_err(), "VERSION_MISMATCH");
    assert_eq!(write(&shop, set(1, Some("1h"))).await.unwrap().version, 2, "the defaults are version 1");
    assert_eq!(time_to_pay().await, 3_600_000);
    shop.cluster().journal().end_reign("a test");
    assert_eq!(time_to_pay().await, 3_600_000);
    write(&shop, set(2, None)).await.unwrap();
    assert_eq!(time_to_pay().await, 900_000);
    assert_eq!(shop.default_settings().normal_order_overtime, Some(TimeSpan { ms: 900_000 }));
}

/// A node with the data of a cluster whose upgrade is not finished.
pub fn at_level(feature_level: u32) -> MemDisk {
    let disk = MemDisk::new();
    let at = |index| LogPosition { index, term: 1 };
    found_node(&disk, "test", 7, 1, 1, at(2)).unwrap();
    let rows = disk.create_rows(FOUNDED_GENERATION).unwrap();
    let mut machine = Machine::open(&*rows).unwrap();
    machine.apply_membership(&*rows, at(1), &founding_members(&[me()])).unwrap();
    let (kind, log_time_ms) = (EntryKind::Fence, now_ms());
    let header = EntryHeader { kind, reign: 0, term: 1, node: 1, sequence: 1, log_time_ms, feature_level, count: 0 };
    machine.apply_entry(&*rows, at(2), &EntryBuilder::new().finish(header)).unwrap();
    rows.sync().unwrap();
    disk
}

#[tokio::test(flavor = "multi_thread")]
async fn there_are_no_documents_before_the_upgrade_is_finished() {
    let shop = open(at_level(2), Boot::Existing).await;
    let new = command::<Category>(None, None, DocumentOperation::Create(json(&category(None))));
    let request = WriteRequest { key: key(), trace: 1, requester: Requester::of(Actor::Shop), command: new };
    let refused = shop.submit(request.clone(), soon()).await;
    assert_eq!(refused, Err(WriteError::Upgrading { required: 3, current: 2 }));
    let new_account = Command::CreateAccount { name: "A".into(), kind: AccountKind::Customer };
    assert!(submit(&shop, new_account).await.is_ok(), "everything else continues");
    shop.cluster().finish_upgrade().await.unwrap();
    let written = shop.submit(request, soon()).await.unwrap();
    assert!(matches!(written.answer, Answer::Document(_)) && !written.replayed, "{written:?}");
}
