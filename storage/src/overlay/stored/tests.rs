//! Cached rows and gaps against a model of the store, which counts its work and can be flushed in
//! the middle of a read. Every step counts as slow, so no test depends on time.

use std::{
    collections::VecDeque,
    ops::{Bound::Unbounded, RangeBounds},
    sync::atomic::{AtomicBool, AtomicUsize, Ordering::SeqCst},
};

use proptest::{collection::vec, option, prelude::*};

use super::*;
use crate::{Batch, Error, key, overlay::gaps::GAPS_MAX};

const SPACE: Keyspace = Keyspace::Entity;

/// `None` is a tombstone.
type Edits = BTreeMap<(Keyspace, Vec<u8>), Option<Vec<u8>>>;

#[derive(Default)]
struct ModelStore {
    /// All rows ever written, and a view after each flush.
    state: Mutex<(Edits, Vec<Arc<StoreView>>)>,
    /// Each read of the store is overtaken by the next of these flushes.
    overtaking: Mutex<VecDeque<Edits>>,
    /// Lookups, and tombstones that were stepped over.
    work: AtomicUsize,
    fails: AtomicBool,
}

struct ModelView(Edits, Weak<ModelStore>);

impl ModelView {
    fn read(&self) -> Result<Arc<ModelStore>> {
        let store = self.1.upgrade().unwrap();
        let edits = store.overtaking.lock().pop_front();
        edits.into_iter().for_each(|edits| store.flush(edits));
        if store.fails.load(SeqCst) { Err(Error::Closed("disk")) } else { Ok(store) }
    }
}

impl RowView for ModelView {
    fn get(&self, keyspace: Keyspace, key: &[u8]) -> Result<Option<Vec<u8>>> {
        self.read()?.work.fetch_add(1, SeqCst);
        Ok(self.0.get(&(keyspace, key.to_vec())).cloned().flatten())
    }

    fn scan<'a>(&'a self, keyspace: Keyspace, from: Bound<&[u8]>, to: Bound<&[u8]>, reverse: bool) -> RowScan<'a> {
        let store = match self.read() {
            Ok(store) => store,
            Err(error) => return Box::new(std::iter::once(Err(error))),
        };
        let range = (from.map(<[u8]>::to_vec), to.map(<[u8]>::to_vec));
        let rows = self.0.iter().filter(move |((space, key), _)| *space == keyspace && range.contains(key));
        let rows = rows.filter_map(move |((_, key), value)| {
            store.work.fetch_add(usize::from(value.is_none()), SeqCst);
            Some(Ok((key.clone(), value.clone()?)))
        });
        if reverse { Box::new(rows.rev()) } else { Box::new(rows) }
    }

    fn applied(&self) -> u64 {
        0
    }

    fn keyspaces(&self) -> Vec<Keyspace> {
        Keyspace::FIXED.to_vec()
    }
}

fn run_of(edits: &Edits) -> Run {
    let mut batch = Batch::new(1);
    for ((keyspace, key), value) in edits {
        match value {
            Some(value) => batch.insert(*keyspace, key, value),
            None => batch.remove(*keyspace, key, &[]),
        }
    }
    Run::of(batch)
}

impl ModelStore {
    fn new(cache_bytes: usize, edits: Edits) -> Arc<Self> {
        let store = Arc::new(Self::default());
        let rows = Arc::new(ModelView(edits.clone(), Arc::downgrade(&store)));
        *store.state.lock() = (edits, vec![StoreView::with_limits(rows, cache_bytes, Duration::ZERO)]);
        store
    }

    fn flush(self: &Arc<Self>, edits: Edits) {
        let (all, views) = &mut *self.state.lock();
        all.extend(edits.clone());
        let rows = Arc::new(ModelView(all.clone(), Arc::downgrade(self)));
        views.push(views.last().unwrap().followed_by(rows, &run_of(&edits)));
    }

    fn view(&self, age: usize) -> Arc<StoreView> {
        let views = &self.state.lock().1;
        views[views.len().saturating_sub(age + 1)].clone()
    }

    /// Returns the first ids in a view, and the work that this took.
    fn scan(&self, age: usize, count: usize, reverse: bool) -> (Vec<u128>, usize) {
        let id = |row: Result<Row>| u128::from_be_bytes(row.unwrap().0[1..].try_into().unwrap());
        let ids = self.view(age).scan(SPACE, Unbounded, Unbounded, reverse).take(count).map(id).collect();
        (ids, self.work.swap(0, SeqCst))
    }

    /// Returns the value in a view, and the work that this took.
    fn get(&self, age: usize, id: u128) -> (Option<u8>, usize) {
        let value = self.view(age).get(SPACE, &key::entity(1, id)).unwrap();
        (value.map(|value| value[0]), self.work.swap(0, SeqCst))
    }
}

fn edits(ids: impl IntoIterator<Item = u128>, value: Option<u8>) -> Edits {
    ids.into_iter().map(|id| ((SPACE, key::entity(1, id).to_vec()), value.map(|byte| vec![byte]))).collect()
}

fn with_tombstones() -> Arc<ModelStore> {
    ModelStore::new(1 << 16, edits(0..1_000, None))
}

// mongodb-partners/mongo-rocks#3: each removal from a queue stepped over all earlier ones.
#[test]
fn the_work_of_a_queue_does_not_grow() {
    let store = ModelStore::new(0, Edits::new());
    for first in (0..500).step_by(10) {
        store.flush(edits(first..first + 10, Some(1)));
        let (ids, work) = store.scan(0, 1, false);
        assert!(ids == [first] && work <= 20, "{ids:?} after {work} tombstones");
        store.flush(edits(first..first + 10, None));
    }
}

// facebook/rocksdb#10300: a prefix without rows stayed slow.
#[test]
fn an_emptied_range_is_skipped_also_by_views_that_have_become_old() {
    let store = with_tombstones();
    store.scan(0, 1, false);
    store.flush(edits([500], Some(1)));
    assert_eq!([store.scan(0, 9, false), store.scan(1, 9, false)], [(vec![500], 0), (vec![], 0)]);
}

// facebook/rocksdb#5265: the removed rows were in the middle. apache/kvrocks#438: also backwards.
#[test]
fn tombstones_between_rows_are_skipped_in_both_directions() {
    for reverse in [false, true] {
        let store = with_tombstones();
        store.flush(edits([3, 900], Some(1)));
        store.scan(0, 9, reverse);
        assert_eq!([store.scan(0, 9, false), store.scan(0, 9, true)], [(vec![3, 900], 0), (vec![900, 3], 0)]);
    }
}

// scylladb/scylladb#1464: a range counted as complete although it had changed during the read.
#[test]
fn a_scan_that_flushes_overtake_finds_the_gap_without_their_rows() {
    let store = with_tombstones();
    store.overtaking.lock().extend([edits([999], Some(1)), edits([1, 998], Some(1))]);
    assert_eq!(store.scan(0, 9, false).0, []);
    assert_eq!(store.scan(0, 9, false), (vec![1, 998, 999], 0));
}

// scylladb/scylladb#12452: a range that was complete in one version hid the rows of another.
#[test]
fn an_old_view_keeps_its_rows_in_a_later_gap() {
    let store = ModelStore::new(0, edits(1..3, Some(1)));
    store.flush(edits(1..3, None));
    assert_eq!([store.scan(0, 9, false).0, store.scan(1, 9, false).0], [vec![], vec![1, 2]]);
}

// facebook/rocksdb#5600: snapshots did not share cached rows. facebook/rocksdb#4122: a removed row stayed.
#[test]
fn a_row_is_looked_up_once_and_follows_its_changes() {
    let store = with_tombstones();
    assert_eq!([store.get(0, 7), store.get(0, 7)], [(None, 1), (None, 0)]);
    for value in [Some(1), Some(2), None] {
        store.flush(edits([7], value));
        store.flush(edits([8], value));
        assert_eq!([store.get(0, 7), store.get(1, 7)], [(value, 0); 2]);
    }
    assert_eq!([store.get(2, 7), store.get(0, 7)], [(Some(2), 1), (None, 0)]);
}

// hmchangw/newchat#250: a slow reader put the value from before a write into the cache.
#[test]
fn a_lookup_that_a_flush_overtakes_is_not_cached() {
    let store = with_tombstones();
    store.overtaking.lock().push_back(edits([7], Some(1)));
    assert_eq!([store.get(0, 7).0, store.get(0, 7).0], [None, Some(1)]);
}

#[test]
fn a_failed_read_is_not_remembered() {
    let store = ModelStore::new(1 << 16, edits([7], Some(1)));
    let view = store.view(0);
    store.fails.store(true, SeqCst);
    assert!(view.get(SPACE, &key::entity(1, 7)).is_err());
    assert!(view.scan(SPACE, Unbounded, Unbounded, false).next().unwrap().is_err());
    view.shared.survey(SPACE, vec![0]..vec![9], false);
    store.fails.store(false, SeqCst);
    assert_eq!((store.get(0, 7).0, store.scan(0, 9, false).0), (Some(1), vec![7]));
    assert!(view.shared.surveys.lock().unwritten.is_empty());
}

#[test]
fn rows_and_gaps_are_limited_and_a_row_in_use_stays() {
    let store = ModelStore::new(1 << 16, Edits::new());
    let (view, key) = (store.view(0), |id| key::entity(1, id).to_vec());
    for id in 0..2_000 {
        store.get(0, id);
        assert_eq!(store.get(0, 0), (None, 0));
        view.shared.survey(SPACE, key(2 * id)..key(2 * id + 1), false);
    }
    assert!((0..2_000).filter(|id| view.is_cached(SPACE, &key(*id))).count() < 700);
    assert_eq!(view.gaps.read().0.len(), GAPS_MAX);
}

#[test]
fn a_list_that_grows_into_a_gap_does_not_get_a_gap_for_each_row() {
    let mut gaps = KeyGaps(vec![KeyGap { keyspace: SPACE, keys: vec![0]..vec![9], saving: 16 * SLOW_STEP, number: 0 }]);
    for id in 0..100 {
        gaps = gaps.without(&run_of(&edits([id], Some(1))), SLOW_STEP);
    }
    assert_eq!(gaps.0.len(), 4);
}

#[derive(Clone, Debug)]
enum ModelStep {
    Flush(Edits),
    Overtake(Vec<Edits>),
    Get(usize, Keyspace, Vec<u8>),
    Scan(usize, Keyspace, [Bound<Vec<u8>>; 2], bool, usize),
}

// scylladb/scylladb#11239: a row next to a bound was missed, which only a test with few keys found.
fn steps() -> impl Strategy<Value = Vec<ModelStep>> {
    let key = || (0..6_u128, 0..2_usize).prop_map(|(id, zeros)| [&key::entity(1, id)[..], &[0][..zeros]].concat());
    let space = || prop_oneof![3 => Just(SPACE), 1 => Just(Keyspace::Index)];
    let edits = || vec(((space(), key()), option::of(vec(any::<u8>(), 0..9))), 0..6).prop_map(Edits::from_iter);
    let bound = || prop_oneof![Just(Unbounded), key().prop_map(Bound::Included), key().prop_map(Bound::Excluded)];
    let age = || prop_oneof![Just(0), 0..6_usize];
    let step = prop_oneof![
        2 => edits().prop_map(ModelStep::Flush),
        1 => vec(edits(), 1..4).prop_map(ModelStep::Overtake),
        4 => (age(), space(), key()).prop_map(|(age, space, key)| ModelStep::Get(age, space, key)),
        4 => (age(), space(), [bound(), bound()], any::<bool>(), 1..9_usize)
            .prop_map(|(age, space, bounds, reverse, count)| ModelStep::Scan(age, space, bounds, reverse, count)),
    ];
    vec(step, 1..120)
}

fn check(store: &Arc<ModelStore>, steps: Vec<ModelStep>) {
    for step in steps {
        match step {
            ModelStep::Flush(edits) => store.flush(edits),
            ModelStep::Overtake(flushes) => store.overtaking.lock().extend(flushes),
            ModelStep::Get(age, space, key) => {
                let view = store.view(age);
                assert_eq!(view.get(space, &key).unwrap(), view.rows.get(space, &key).unwrap());
            }
            ModelStep::Scan(age, space, bounds, reverse, count) => {
                let [from, to] = bounds.each_ref().map(|bound| bound.as_ref().map(Vec::as_slice));
                let rows = |view: &dyn RowView| -> Vec<Row> {
                    view.scan(space, from, to, reverse).take(count).map(Result::unwrap).collect()
                };
                let view = store.view(age);
                assert_eq!(rows(&*view), rows(&*view.rows));
            }
        }
    }
}

proptest! {
    #[test]
    fn views_of_any_age_equal_the_store(steps in steps(), cache_bytes in 3_000..8_000_usize) {
        check(&ModelStore::new(cache_bytes, Edits::new()), steps);
    }

    #[test]
    fn views_equal_the_store_while_other_threads_read_and_flush(threads in vec(steps(), 3)) {
        let store = ModelStore::new(8_000, Edits::new());
        std::thread::scope(|scope| {
            for steps in threads {
                scope.spawn(|| check(&store, steps));
            }
        });
    }
}
