//! The lists of the audit trail and of movements after their old rows have moved to pages.

use std::{collections::BTreeMap, ops::Range, sync::Arc};

use agora_apply::{
    TransactionResult,
    archive::{ArchiveState, FeedSegment, ListSweep, SegmentStore, TieredView, lists::ListPage, unavailable},
    audit::AuditList,
    schema::{AUDIT, MOVEMENTS},
};
use agora_domain::{
    AccountEvent, AccountId, AccountKind, Change, Command, SkuEvent, Uid,
    people::{Actor, Origin},
    transaction::Outcome,
};
use agora_storage::{
    Keyspace, Result, codec,
    entry::EntryKind,
    key,
    rows::{Row, Rows},
    scrub,
};

use super::{
    all_rows,
    record::{CUP, Recorder, START_MS, order, transaction},
    rewrites::{first_changed, is_applied, shops, transaction_of},
    trims::{Segments, plan},
};

/// Adds an entry in which guests open accounts. Every third id is a hash.
fn open_accounts(shop: &mut Recorder, numbers: Range<u64>) {
    let quantity = numbers.end.try_into().unwrap();
    let received = Change::Sku(CUP, SkuEvent::Received { quantity, reason: String::new() });
    assert!(is_applied(shop, &transaction(vec![received], Vec::new(), Outcome::None)));

    let payloads = numbers.map(|number| {
        let id = if number % 3 == 0 { Uid::hash_of(&number.to_be_bytes()) } else { Uid::new(START_MS, 9, number) };
        let created = AccountEvent::Created { id: AccountId(id), kind: AccountKind::Customer, name: String::new() };
        let reserved = SkuEvent::Reserved { order: order(1), quantity: 1 };
        let changes = vec![Change::Account(AccountId(id), created), Change::Sku(CUP, reserved)];
        codec::encode(&(transaction(changes, Vec::new(), Outcome::None), Origin { actor: Actor::Guest, address: None }))
    });
    for result in shop.apply(EntryKind::Transactions, &payloads.collect::<Vec<_>>()) {
        assert!(matches!(result, TransactionResult::Applied(_)), "{result:?}");
    }
}

fn trim(shop: &mut Recorder, store: &Segments) {
    while let Some(command) = plan(shop, store, u64::MAX).unwrap() {
        assert!(is_applied(shop, &transaction_of(Some(command))));
    }
}

fn sweep(shop: &mut Recorder, store: &Segments, rows_min: usize) {
    let mut sweep = ListSweep::new(ArchiveState::read(&*shop.rows.view().unwrap()).unwrap().last, rows_min);
    while !sweep.is_done() {
        let command = sweep.step(&*shop.rows.view().unwrap(), store).unwrap();
        assert!(command.is_none() || is_applied(shop, &transaction_of(command)));
    }
}

fn list_rows(shop: &Recorder) -> BTreeMap<Vec<u8>, Vec<u8>> {
    let rows = all_rows(&shop.rows).into_iter().filter(|row| row.0 == Keyspace::Index);
    rows.filter(|row| [AUDIT, MOVEMENTS].contains(&row.1[0])).map(|row| (row.1, row.2)).collect()
}

/// Compares the scans up to and from some keys, among them the ends of all pages.
#[track_caller]
fn check_scans(view: &TieredView, store: &Segments, expected: &BTreeMap<Vec<u8>, Vec<u8>>) {
    let mut edges: Vec<Vec<u8>> = expected.keys().step_by(1 + expected.len() / 12).cloned().collect();
    for page in ListPage::since(view, &[]) {
        let rows = store.read(&page.unwrap().segment).unwrap();
        edges.extend([rows[0].0.clone(), rows[rows.len() - 1].0.clone()]);
    }

    for edge in edges {
        let list = &edge[..edge.len() - 12];
        let [first, last] = [0, u64::MAX].map(|index| [list, &key::feed(index, 0)].concat());
        for range in [first..=edge.clone(), edge..=last] {
            let scan = |reverse| view.scan_list(range.start(), range.end(), reverse).unwrap().map(Result::unwrap);
            let rows = expected.range(range.clone()).map(|(row_key, value)| (row_key.clone(), value.clone()));
            assert!(scan(false).eq(rows.clone()) && scan(true).eq(rows.rev()), "{range:?}");
        }
    }
}

/// matrix-org/seshat#148: the index kept the events that the retention had deleted.
#[test]
fn lists_read_the_same_while_their_rows_on_the_node_stop_growing() {
    let mut shop = shops().last().unwrap();
    let store = Arc::new(Segments::default());
    let mut expected = BTreeMap::new();
    for numbers in [0..4_300, 4_400..4_410, 4_500..4_900] {
        open_accounts(&mut shop, numbers.clone());
        trim(&mut shop, &store);
        open_accounts(&mut shop, numbers.end..numbers.end + 20);
        expected.extend(list_rows(&shop));
        sweep(&mut shop, &store, 32);

        assert!(list_rows(&shop).len() < 200, "{}", list_rows(&shop).len());
        check_scans(&TieredView::new(shop.rows.view().unwrap(), Some(store.clone())), &store, &expected);
    }

    assert_eq!(scrub::verify(&*shop.rows.view().unwrap()).unwrap().digest, shop.machine.state().digest);
    assert_eq!(first_changed(&shop), None);
}

#[test]
fn only_the_moved_rows_of_a_list_need_the_store() {
    let mut shop = shops().next().unwrap();
    let store = Segments::default();
    open_accounts(&mut shop, 0..9);
    trim(&mut shop, &store);
    sweep(&mut shop, &store, 1);
    open_accounts(&mut shop, 9..10);

    let view = TieredView::new(shop.rows.view().unwrap(), None);
    let successes = |list: AuditList| -> Vec<bool> {
        view.scan_list(&list.key(0, 0), &list.key(u64::MAX, 0), true).unwrap().map(|row| row.is_ok()).collect()
    };
    assert_eq!(successes(AuditList::Actor(Actor::Guest)), [true, false]);
    assert!(successes(AuditList::Object(Uid::new(START_MS + 1_000_000, 9, 1))).is_empty());
}

#[test]
fn apply_removes_no_row_of_an_entry_that_is_not_archived() {
    let mut shop = shops().next().unwrap();
    let store = Segments::default();
    trim(&mut shop, &store);
    open_accounts(&mut shop, 0..1);

    let command = ListSweep::new(shop.index, 1).step(&*shop.rows.view().unwrap(), &store).unwrap();
    assert!(!is_applied(&mut shop, &transaction_of(command)));
}

/// A store whose uploads fail after the first object.
struct FullStore<'a>(&'a Segments);

impl SegmentStore for FullStore<'_> {
    fn read(&self, segment: &FeedSegment) -> Result<Arc<Vec<Row>>> {
        self.0.read(segment)
    }

    fn write(&self, segments: &[(FeedSegment, Vec<u8>)]) -> Result<()> {
        self.0.write(&segments[..1])?;
        Err(unavailable("it is full"))
    }
}

fn first_step(shop: &Recorder, store: &dyn SegmentStore) -> Result<Option<Command>> {
    let view = shop.rows.view()?;
    ListSweep::new(ArchiveState::read(&*view)?.last, 1).step(&*view, store)
}

/// scylladb/scylladb#4479: a full disk lost the data of a compaction. slatedb/slatedb#1769: one that resumed with
/// a later limit skipped rows. benbjohnson/litestream#1151: two writers left overlapping files.
#[test]
fn failed_abandoned_and_competing_sweeps_lose_and_repeat_no_row() {
    let mut shop = shops().last().unwrap();
    let store = Arc::new(Segments::default());
    let mut expected = BTreeMap::new();
    for first in [0, 100, 200] {
        open_accounts(&mut shop, first..first + 40);
        trim(&mut shop, &store);
        assert!(first_step(&shop, &FullStore(&store)).is_err());
        let outdated = first_step(&shop, &*store).unwrap();

        open_accounts(&mut shop, first + 40..first + 80);
        trim(&mut shop, &store);
        expected.extend(list_rows(&shop));
        let current = first_step(&shop, &*store).unwrap();
        assert!(is_applied(&mut shop, &transaction_of(current)));
        assert!(!is_applied(&mut shop, &transaction_of(outdated)));
        check_scans(&TieredView::new(shop.rows.view().unwrap(), Some(store.clone())), &store, &expected);
    }

    sweep(&mut shop, &store, 1);
    check_scans(&TieredView::new(shop.rows.view().unwrap(), Some(store.clone())), &store, &expected);
    assert_eq!(first_changed(&shop), None);
}
