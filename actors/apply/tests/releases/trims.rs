//! The feed of each release after its oldest entries have moved to an archive.

use std::{
    collections::BTreeMap,
    ops::Bound::{Excluded, Included, Unbounded},
    sync::{Arc, RwLock},
};

use agora_apply::{
    archive::{FeedSegment, SegmentStore, TieredView, kept},
    chain_check::verify_chain,
    rewrite_plan::RewritePlan,
    schema,
    trim_plan::{TrimLimits, plan_trim},
};
use agora_domain::{
    Change, Command, DocumentEvent, Uid, buyers::BuyerRequest, document::DocumentBody, pricing::Promotion,
    transaction::Outcome,
};
use agora_storage::{
    Keyspace, Result, key,
    rows::{Row, RowView, Rows},
    scrub,
};

use super::{
    all_rows,
    record::{Recorder, transaction},
    rewrites::{
        OPENING, first_changed, is_applied, rename, rename_in_feed, shop_with, shops, transaction_of, with_entries_of,
    },
};

#[derive(Default)]
pub struct Segments(RwLock<BTreeMap<[u8; 32], Vec<u8>>>);

impl SegmentStore for Segments {
    fn read(&self, segment: &FeedSegment) -> Result<Arc<Vec<Row>>> {
        Ok(Arc::new(segment.decode(&self.0.read().unwrap()[&segment.hash]).unwrap()))
    }

    fn write(&self, segments: &[(FeedSegment, Vec<u8>)]) -> Result<()> {
        self.0.write().unwrap().extend(segments.iter().map(|(segment, content)| (segment.hash, content.clone())));
        Ok(())
    }
}

pub fn plan(shop: &Recorder, store: &Segments, index: u64) -> Result<Option<Command>> {
    plan_trim(&*shop.rows.view()?, store, TrimLimits { index, time_ms: i64::MAX, overdue_ms: i64::MAX })
}

fn trim(shop: &mut Recorder, indexes: &[u64]) -> Arc<Segments> {
    let store = Arc::new(Segments::default());
    for index in indexes {
        let command = plan(shop, &store, *index).unwrap();
        assert!(is_applied(shop, &transaction_of(command)));
    }
    store
}

/// sipyourdrink-ltd/bernstein #1858: the chain was not verified across the edge of the archive.
#[test]
fn every_range_reads_the_same_after_trims_and_digest_and_chain_hold() {
    for mut shop in shops() {
        rename(&mut shop, "nobody");
        let before = shop.rows.view().unwrap();
        let store = trim(&mut shop, &[OPENING, 8, 11]);
        let after = TieredView::new(shop.rows.view().unwrap(), Some(store));
        let keys: Vec<_> = (0..14).flat_map(|index| [0, 1, u32::MAX].map(|sub| key::feed(index, sub))).collect();
        let bounds = || keys.iter().flat_map(|key| [Included(&key[..]), Excluded(&key[..])]);
        for (from, to) in bounds().chain([Unbounded]).flat_map(|from| bounds().step_by(5).map(move |to| (from, to))) {
            for reverse in [false, true] {
                let scan =
                    |view: &dyn RowView| view.scan(Keyspace::Feed, from, to, reverse).collect::<Result<Vec<_>>>();
                assert_eq!(scan(&after).unwrap(), scan(&*before).unwrap(), "{from:?} {to:?}");
            }
        }
        assert_eq!(after.local().scan(Keyspace::Feed, Unbounded, Excluded(&key::feed(12, 0)), false).count(), 0);
        assert_eq!(scrub::verify(after.local()).unwrap().digest, shop.machine.state().digest);
        let [old, new] = [&*before, after.local()].map(|view| verify_chain(view).unwrap());
        assert_eq!((new.first_changed, new.entries), (None, old.entries + 3));
        assert_eq!((new.rewritten, new.last_rewrite_index), (old.rewritten, old.last_rewrite_index));
    }
}

/// The digest covers the catalogue with the hash of the segment, and all kept rows.
#[test]
fn the_archive_of_release_0_5_is_golden() {
    let mut shop = shops().nth(4).unwrap();
    trim(&mut shop, &[u64::MAX]);
    assert_eq!(format!("{:032x}", shop.machine.state().digest), "7e5c826a4c999a76c27ba9077733e86f");
}

#[test]
fn rules_from_before_the_audit_trail_are_kept_even_without_a_sale() {
    let (mut shop, id, kind) = (shops().next().unwrap(), Uid(77), Promotion::KIND.number);
    for version in [1, 2] {
        let (event_type, body) = (Promotion::KIND.event_type("changed"), "{}".into());
        let event = DocumentEvent::Written { kind, id, version, event_type, body, keys: Vec::new(), due: None };
        let changes = vec![Change::Document(id, Box::new(event))];
        assert!(is_applied(&mut shop, &transaction(changes, Vec::new(), Outcome::None)));
    }
    let first = shop.index - 1;
    trim(&mut shop, &[u64::MAX]);
    assert_eq!(kept::content(&*shop.rows.view().unwrap(), id, first).unwrap(), Some((1, "{}".to_owned())));
}

/// pgEdge/ai-dba-workbench #502: deleting the oldest entries looked like retention.
#[test]
fn a_deletion_does_not_pass_for_a_trim() {
    let mut shop = shops().next().unwrap();
    trim(&mut shop, &[OPENING, 8]);
    let rows = all_rows(&shop.rows);
    let mut further = shop_with(rows.clone(), shop.index);
    trim(&mut further, &[11]);
    let is_archive = |row: &super::Row| row.0 == Keyspace::Index && row.1[0] == schema::ARCHIVE;
    let forged = all_rows(&further.rows).into_iter().filter(is_archive);
    let forged = forged.chain(rows.iter().filter(|row| !is_archive(row)).cloned());
    assert!(first_changed(&shop_with(forged.collect(), shop.index)).is_some());
    for lost in rows.iter().filter(|row| is_archive(row) && row.1[1] <= 2) {
        let others = rows.iter().filter(|row| *row != lost).cloned().collect();
        assert!(first_changed(&shop_with(others, shop.index)).is_some(), "{lost:?}");
    }
}

/// fabriziosalmi/certmate #445: only a range that was verified and exported may be pruned.
#[test]
fn neither_a_changed_entry_nor_one_that_was_not_stored_is_removed() {
    let [mut shop, mut forged] = [(); 2].map(|()| shops().next().unwrap());
    rename(&mut forged, "Eve");
    let (changed, store) = (with_entries_of(&shop, &forged, &[OPENING]), Segments::default());
    for index in [OPENING, 11] {
        assert!(plan(&changed, &store, index).unwrap_err().to_string().contains("broken at entry 5"));
    }
    let mut too_far = transaction_of(plan(&shop, &store, OPENING).unwrap());
    let Outcome::Rewritten(rewrite) = &mut too_far.outcome else { panic!() };
    rewrite.trim.as_mut().unwrap().through = 11;
    assert!(!is_applied(&mut shop, &too_far));
}

/// apache/kafka #14004: two leaders stored segments that overlap.
#[test]
fn of_two_overlapping_trims_only_the_first_takes_effect() {
    let (mut shop, store) = (shops().next().unwrap(), Segments::default());
    let plans = [8, 11].map(|index| transaction_of(plan(&shop, &store, index).unwrap()));
    assert_eq!(plans.map(|one| is_applied(&mut shop, &one)), [true, false]);
    assert_eq!(first_changed(&shop), None);
}

/// apache/kafka #14128: the last segment of an idle topic was never moved.
#[test]
fn an_idle_shop_archives_its_last_entries_when_they_are_overdue_and_then_rests() {
    let mut shop = shops().next().unwrap();
    for (time_ms, overdue_ms) in [(i64::MAX, 0), (0, i64::MAX)] {
        let limits = TrimLimits { index: u64::MAX, time_ms, overdue_ms };
        assert!(plan_trim(&*shop.rows.view().unwrap(), &Segments::default(), limits).unwrap().is_none());
    }
    let store = trim(&mut shop, &[u64::MAX]);
    assert!(plan(&shop, &store, u64::MAX).unwrap().is_none());
}

#[test]
fn a_rewrite_in_the_archive_is_reported_and_leaves_earlier_states_readable() {
    let mut shop = shops().next().unwrap();
    let store = trim(&mut shop, &[8]);
    let open = |shop: &Recorder| TieredView::new(shop.rows.view().unwrap(), Some(store.clone()));
    let before = open(&shop);
    let mut plan = RewritePlan::with_archive(&before);
    rename_in_feed(&mut plan, "Lovelace");
    let command = plan.into_command().unwrap();
    let Some(Command::Buyer(BuyerRequest::Rewrite { record, .. })) = &command else { panic!() };
    assert_eq!(record.archive.as_ref().unwrap().rewritten, Some([OPENING; 2]));
    assert!(is_applied(&mut shop, &transaction_of(command)));
    let rewritten_at = shop.index;
    trim(&mut shop, &[11]);
    let rows = [before, open(&shop)].map(|view| view.get(Keyspace::Feed, &key::feed(OPENING, 1)).unwrap().unwrap());
    assert_eq!(rows.map(|row| String::from_utf8_lossy(&row).contains("Lovelace")), [false, true]);
    let report = verify_chain(&open(&shop)).unwrap();
    assert_eq!((report.first_changed, report.rewritten, report.last_rewrite_index), (None, 1, Some(rewritten_at)));
}
