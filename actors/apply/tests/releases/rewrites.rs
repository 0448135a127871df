//! Rewrites of what each release has stored, and the audit chain after them.

use agora_apply::{TransactionResult, chain_check::verify_chain, rewrite_plan::RewritePlan, schema};
use agora_domain::{
    Account, AccountEvent, Change, ClaimId, Command, DocumentEvent, Order, Transaction, Uid,
    buyers::BuyerRequest,
    document::{DocumentBody, to_json},
    privacy::Redaction,
    rewrite::RewrittenEntity,
    transaction::{Outcome, StoredAnswer},
};
use agora_storage::{Keyspace, MemRows, batch::row_hash, codec, entry::EntryKind, key, rows::Rows};

use super::{
    Row, all_rows,
    record::{ADA, OPEN, Recorder, TEA, transaction},
    releases,
};

/// Log index of the entry that creates the accounts.
pub const OPENING: u64 = 5;

fn decided(plan: RewritePlan<'_>) -> Transaction {
    transaction_of(plan.into_command().unwrap())
}

pub fn transaction_of(command: Option<Command>) -> Transaction {
    let Some(Command::Buyer(BuyerRequest::Rewrite { version, record, rewrite })) = command else {
        panic!("nothing to rewrite")
    };
    let (kind, id) = (Redaction::KIND.number, Redaction::KIND.only_id());
    let (event_type, body) = (Redaction::KIND.event_type("changed"), to_json(&record).unwrap().into());
    let event =
        DocumentEvent::Written { kind, id, version: version + 1, event_type, body, keys: Vec::new(), due: None };
    transaction(vec![Change::Document(id, Box::new(event))], Vec::new(), Outcome::Rewritten(rewrite))
}

pub fn rename_in_feed(plan: &mut RewritePlan<'_>, new_name: &str) {
    let added = plan.add_entry(OPENING, &|change, _| {
        if let Change::Account(ADA, AccountEvent::Created { name, .. }) = change {
            new_name.clone_into(name);
        }
        Ok(true)
    });
    assert!(added.unwrap());
}

fn renaming(shop: &Recorder, name: &str) -> Transaction {
    let view = shop.rows.view().unwrap();
    let mut plan = RewritePlan::new(view.as_ref());
    rename_in_feed(&mut plan, name);
    let rest = plan.add_outcomes((0, 0), &|answer| {
        if let StoredAnswer::Account(account) = answer {
            name.clone_into(&mut account.name);
        }
        Ok(())
    });
    assert_eq!(rest.unwrap(), None);
    let account = schema::load::<Account>(&shop.rows, ADA.0.0).unwrap().unwrap();
    plan.add_entity(RewrittenEntity::Account(Account { name: name.into(), ..account }));
    decided(plan)
}

pub fn is_applied(shop: &mut Recorder, transaction: &Transaction) -> bool {
    matches!(shop.apply(EntryKind::Transactions, &[codec::encode(transaction)])[0], TransactionResult::Applied(_))
}

pub fn rename(shop: &mut Recorder, name: &str) {
    let transaction = renaming(shop, name);
    assert!(is_applied(shop, &transaction));
}

/// The entities keep their contents, because the recorded answers are rebuilt from them.
pub fn record(shop: &mut Recorder) {
    let (view, rows) = (shop.rows.view().unwrap(), &shop.rows);
    let mut plan = RewritePlan::new(view.as_ref());
    rename_in_feed(&mut plan, "A.");
    let (claim, category) = (TEA.0.0.reverse_bits(), ADA.0.0 + 2);
    plan.add_entity(schema::load::<Order>(rows, OPEN.0.0).unwrap().unwrap().into());
    plan.add_entity(RewrittenEntity::Account(schema::load(rows, ADA.0.0).unwrap().unwrap()));
    plan.add_entity(RewrittenEntity::Document(schema::load(rows, category).unwrap().unwrap()));
    plan.add_entity(RewrittenEntity::Claim(ClaimId(Uid(claim)), schema::load(rows, claim).unwrap().unwrap()));
    assert!(is_applied(shop, &decided(plan)));
}

pub fn shop_with(stored: Vec<Row>, index: u64) -> Recorder {
    let rows = MemRows::new();
    rows.ingest(stored).unwrap();
    rows.ingest_finish(index).unwrap();
    Recorder::open(rows, index)
}

pub fn shops() -> impl Iterator<Item = Recorder> {
    releases().map(|(_, recording)| shop_with(recording.stored_rows(), recording.log.len() as u64))
}

pub fn first_changed(shop: &Recorder) -> Option<u64> {
    verify_chain(shop.rows.view().unwrap().as_ref()).unwrap().first_changed.map(|entry| entry.index)
}

fn rows_with(shop: &Recorder, text: &str) -> usize {
    all_rows(&shop.rows).iter().filter(|(.., value)| String::from_utf8_lossy(value).contains(text)).count()
}

/// Returns a shop in which the feed rows of some entries are those of another one.
pub fn with_entries_of(shop: &Recorder, other: &Recorder, indexes: &[u64]) -> Recorder {
    let is_taken = |row: &Row| row.0 == Keyspace::Feed && indexes.contains(&key::parse_feed(&row.1).unwrap().0);
    let own = all_rows(&shop.rows).into_iter().filter(|row| !is_taken(row));
    shop_with(own.chain(all_rows(&other.rows).into_iter().filter(is_taken)).collect(), shop.index)
}

#[test]
fn rows_of_every_release_are_rewritten_twice_and_keep_digest_and_chain() {
    for mut shop in shops() {
        rename(&mut shop, "Lovelace");
        assert!(rows_with(&shop, "Lovelace") >= 3, "feed, entity and outcome");
        rename(&mut shop, "nobody");
        assert_eq!((rows_with(&shop, "Lovelace"), first_changed(&shop)), (0, None));
        let digest = |counts: &dyn Fn(Keyspace) -> bool| {
            let rows = all_rows(&shop.rows).into_iter().filter(|row| counts(row.0));
            rows.fold(0u128, |sum, row| sum.wrapping_add(row_hash(row.0, &row.1, &row.2)))
        };
        assert_eq!(digest(&|keyspace| keyspace != Keyspace::Meta), shop.machine.state().digest);
        for (bucket, sum) in &shop.machine.state().outcome_buckets {
            assert_eq!(digest(&|keyspace| keyspace == Keyspace::Outcomes(*bucket)), *sum);
        }
    }
}

#[test]
fn the_report_reveals_every_rewrite() {
    let mut shop = shops().next().unwrap();
    let rewrites = |shop: &Recorder| {
        let report = verify_chain(shop.rows.view().unwrap().as_ref()).unwrap();
        (report.rewritten, report.last_rewrite_index)
    };
    assert_eq!(rewrites(&shop), (0, None));
    for name in ["nobody", "Eve"] {
        rename(&mut shop, name);
        assert_eq!(rewrites(&shop), (1, Some(shop.index)));
    }
}

#[test]
fn tampering_with_a_redacted_entry_is_detected() {
    for (mut shop, mut forged) in shops().zip(shops()) {
        rename(&mut shop, "nobody");
        rename(&mut forged, "Eve");
        let mut changed = with_entries_of(&shop, &forged, &[OPENING]);
        assert_eq!(first_changed(&changed), Some(OPENING));
        rename(&mut changed, "nobody");
        assert_eq!(first_changed(&changed), Some(OPENING), "a later rewrite does not hide it");
        let with_record = with_entries_of(&shop, &forged, &[OPENING, shop.index]);
        assert_eq!(first_changed(&with_record), Some(shop.index));
        let without_next = with_entries_of(&shop, &Recorder::open(MemRows::new(), 0), &[OPENING + 1]);
        assert_eq!(first_changed(&without_next), Some(OPENING));
    }
}

#[test]
fn a_rewrite_changes_neither_other_events_nor_an_entity_that_has_changed_since() {
    let mut shop = shops().next().unwrap();
    let stale = renaming(&shop, "Lovelace");
    let mut misplaced = stale.clone();
    let Outcome::Rewritten(rewrite) = &mut misplaced.outcome else { panic!() };
    rewrite.feed[0].0 = (OPENING + 1, 1);
    assert!(!is_applied(&mut shop, &misplaced));
    assert_eq!(rows_with(&shop, "Lovelace"), 0);

    assert!(is_applied(&mut shop, &super::record::pay(OPEN)));
    let paid = schema::load::<Account>(&shop.rows, ADA.0.0).unwrap();
    assert!(is_applied(&mut shop, &stale));
    assert_eq!(schema::load::<Account>(&shop.rows, ADA.0.0).unwrap(), paid);
    assert!(!is_applied(&mut shop, &stale), "its record has another version now");
}
