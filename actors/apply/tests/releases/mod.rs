//! What a release has written, every later one reads, continues and writes in the same way.
//!
//! Each folder beside this file holds the recording of one release, as text, one value per line:
//!
//! | file | line |
//! |---|---|
//! | `log` | log index, entry |
//! | `digests` | log index, state digest and head of the audit chain after it |
//! | `rows` | keyspace tag, bucket, key, value: all rows after the last entry |
//! | `answers` | hash and fingerprint of an idempotency key, log index, answer |
//! | `peers` | `request` or `reply`, message between nodes; written by the tests of `agora-actors` |
//!
//! The folder named by [`files::CURRENT`] belongs to the release in development. `AGORA_RECORD=1 cargo test -p agora-apply
//! -p agora-actors what_is_recorded` writes it again. It becomes final with the release; older folders never change.

mod files;
mod reader;
mod record;
mod record_audit;
mod record_corrections;
mod record_fulfilment;
mod record_payments;
mod record_promotions;
mod record_reversals;
mod record_selling;
mod record_visitors;
mod rewrites;
mod sweeps;
mod trims;

use std::{
    ops::Bound,
    path::{Path, PathBuf},
};

use agora_apply::{Posting, TransactionResult, audit::Before, schema};
use agora_domain::{
    Account, Answer, Claim, Document, Entity, KeyRef, Kind, Order, Quota, Sku, Transaction,
    fact::{EntryFact, FactRow, FactSource},
    ledger::LedgerRow,
    people::{Actor, Origin},
    time_returns::TimeReturns,
    transaction::{Outcome, OutcomeRow},
};
use agora_storage::{
    Keyspace, LogPosition, MemRows, StateHeader, codec,
    entry::{CheckpointBody, EntryBuilder, EntryHeader, EntryKind, EntryReader},
    key, meta, row_hash,
    rows::Rows,
};
use files::{hex, unhex};
use reader::Variants;
use record::Recorder;
use serde::{Serialize, de::DeserializeOwned};

type Row = (Keyspace, Vec<u8>, Vec<u8>);

/// The recording of one release, each file as its lines.
#[derive(Default)]
pub struct Recording {
    log: Vec<String>,
    digests: Vec<String>,
    rows: Vec<String>,
    answers: Vec<String>,
}

impl Recording {
    fn read(release: &Path) -> Self {
        let read = |name| files::read(release, name);
        Self { log: read("log"), digests: read("digests"), rows: read("rows"), answers: read("answers") }
    }

    /// Indexes and bytes of the entries.
    fn entries(&self) -> impl Iterator<Item = (u64, Vec<u8>)> {
        self.log.iter().map(|line| {
            let (index, entry) = line.split_once(' ').unwrap();
            (index.parse().unwrap(), unhex(entry))
        })
    }

    fn stored_rows(&self) -> Vec<Row> {
        let row = |line: &String| {
            let [tag, bucket, row_key, value] = words(line);
            let keyspace = Keyspace::from_tag(tag.parse().unwrap(), bucket.parse().unwrap()).unwrap();
            (keyspace, unhex(row_key), unhex(value))
        };
        self.rows.iter().map(row).collect()
    }
}

fn words<const N: usize>(line: &str) -> [&str; N] {
    line.split(' ').collect::<Vec<_>>().try_into().unwrap()
}

fn folder() -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/releases")
}

fn releases() -> impl Iterator<Item = (PathBuf, Recording)> {
    files::releases(&folder()).into_iter().map(|release| {
        let recording = Recording::read(&release);
        (release, recording)
    })
}

/// Every row, Meta included, in the order of a snapshot.
pub fn all_rows(rows: &MemRows) -> Vec<Row> {
    let view = rows.view().unwrap();
    let of = |keyspace| {
        let rows = view.scan(keyspace, Bound::Unbounded, Bound::Unbounded, false).map(Result::unwrap);
        rows.map(move |(row_key, value)| (keyspace, row_key, value)).collect::<Vec<_>>()
    };
    view.keyspaces().into_iter().flat_map(of).collect()
}

/// The payload of a row and its version.
fn payload(row: &[u8]) -> (u8, &[u8]) {
    (row[0], &row[1..row.len() - 4])
}

fn check<T: Serialize + DeserializeOwned>(bytes: &[u8], variants: &mut Variants) {
    variants.read::<T>(bytes);
}

fn check_entity<E: Entity>(row: &[u8], variants: &mut Variants) {
    let (version, bytes) = payload(row);
    let (_, rest) = variants.take::<E>(bytes);
    match version {
        2 if rest.is_empty() => {}
        2 => check::<schema::Moves>(rest, variants),
        _ => check::<E::Extension>(variants.take::<schema::Moves>(rest).1, variants),
    }
}

fn check_row((keyspace, row_key, value): &Row, variants: &mut Variants) {
    match keyspace {
        Keyspace::Meta if *row_key == meta::APPLIED => check::<LogPosition>(value, variants),
        Keyspace::Meta => check::<StateHeader>(value, variants),
        Keyspace::Entity if row_key[0] == Kind::Sku as u8 => check_entity::<Sku>(value, variants),
        Keyspace::Entity if row_key[0] == Kind::Order as u8 => check_entity::<Order>(value, variants),
        Keyspace::Entity if row_key[0] == Kind::Account as u8 => check_entity::<Account>(value, variants),
        Keyspace::Entity if row_key[0] == Kind::Claim as u8 => check_entity::<Claim>(value, variants),
        Keyspace::Entity if row_key[0] == Kind::Document as u8 => check_entity::<Document>(value, variants),
        Keyspace::Entity if row_key[0] == Kind::Quota as u8 => check_entity::<Quota>(value, variants),
        Keyspace::Entity => check::<LedgerRow>(payload(value).1, variants),
        Keyspace::Index if value.is_empty() => {}
        Keyspace::Index if row_key[0] == schema::REDACTED => check::<u64>(payload(value).1, variants),
        Keyspace::Index if *row_key == schema::RETURNS => check::<TimeReturns>(payload(value).1, variants),
        Keyspace::Index if row_key[0] == schema::AUDIT => check::<Before>(payload(value).1, variants),
        Keyspace::Index if (row_key[0], value[0]) == (schema::POSTINGS, 3) => {
            check::<(Vec<Posting>, Vec<Option<Actor>>)>(payload(value).1, variants);
        }
        Keyspace::Index if row_key[0] == schema::POSTINGS => check::<Vec<Posting>>(payload(value).1, variants),
        Keyspace::Index if row_key[0] == schema::period_sum(0, 0)[0] => check::<LedgerRow>(payload(value).1, variants),
        Keyspace::Index => check::<schema::Moves>(payload(value).1, variants),
        Keyspace::Feed if key::parse_feed(row_key).unwrap().1 == 0 => check::<EntryFact>(payload(value).1, variants),
        Keyspace::Feed if value[0] == 3 => check::<Vec<(FactRow, FactSource)>>(payload(value).1, variants),
        Keyspace::Feed => check::<Vec<FactRow>>(payload(value).1, variants),
        Keyspace::Outcomes(_) => check::<OutcomeRow>(payload(value).1, variants),
    }
}

fn check_entry(entry: &[u8], variants: &mut Variants) {
    let reader = EntryReader::parse(entry).unwrap();
    let header_bytes = usize::from(u16::from_le_bytes([entry[1], entry[2]]));
    let header: EntryHeader = variants.read(&entry[3..3 + header_bytes]);
    let mut builder = EntryBuilder::new();
    for payload in reader.transactions() {
        match header.kind {
            EntryKind::Checkpoint => check::<CheckpointBody>(payload, variants),
            _ => match variants.take::<Transaction>(payload).1 {
                [] => {}
                origin => check::<Origin>(origin, variants),
            },
        }
        builder.push(payload);
    }
    assert_eq!(builder.finish(header), entry);
}

/// Checks all that a release has written.
fn check_recording(recording: &Recording, variants: &mut Variants) {
    recording.entries().for_each(|(_, entry)| check_entry(&entry, variants));
    recording.stored_rows().iter().for_each(|row| check_row(row, variants));
}

#[test]
fn this_release_writes_what_is_recorded() {
    let Recording { log, digests, rows, answers } = record::record();
    for (name, lines) in [("log", log), ("digests", digests), ("rows", rows), ("answers", answers)] {
        files::compare(&folder(), name, &lines);
    }
}

#[test]
fn recorded_values_are_read_and_written_in_the_same_way() {
    for (_, recording) in releases() {
        check_recording(&recording, &mut Variants::default());
    }
}

#[test]
fn every_variant_is_recorded() {
    let mut variants = Variants::default();
    releases().for_each(|(_, recording)| check_recording(&recording, &mut variants));
    assert_eq!(variants.missing(), Vec::<String>::new(), "add them to record.rs and record them");
}

#[test]
fn a_recorded_log_gives_the_recorded_rows_and_digests() {
    for (release, recording) in releases() {
        let mut shop = Recorder::open(MemRows::new(), 0);
        for ((index, entry), expected) in recording.entries().zip(&recording.digests) {
            let position = LogPosition { index, term: 1 };
            let state = shop.machine.apply_entry(&shop.rows, position, &entry).unwrap().state;
            let digest = format!("{index} {:032x} {}", state.digest, hex(&state.chain_head));
            assert_eq!(digest, *expected, "{}", release.display());
        }
        assert!(all_rows(&shop.rows) == recording.stored_rows(), "{}", release.display());
    }
}

#[test]
fn recorded_rows_answer_old_keys_and_take_new_entries() {
    for (release, recording) in releases() {
        let rows = MemRows::new();
        rows.ingest(recording.stored_rows()).unwrap();
        rows.ingest_finish(recording.log.len() as u64).unwrap();
        let mut shop = Recorder::open(rows, recording.log.len() as u64);

        for line in &recording.answers {
            let [hash, fingerprint, index, expected] = words(line);
            let hash = u128::from_str_radix(hash, 16).unwrap();
            let fingerprint = u128::from_str_radix(fingerprint, 16).unwrap();
            let keyed = |fingerprint| {
                let retry = record::transaction(Vec::new(), Vec::new(), Outcome::None);
                codec::encode(&Transaction { key: Some(KeyRef { hash, fingerprint }), ..retry })
            };
            let results = shop.apply(EntryKind::Transactions, &[keyed(fingerprint), keyed(fingerprint + 1)]);
            let [TransactionResult::Replayed { answer, index: at, trace: 0xfeed }, TransactionResult::KeyReused] =
                results.as_slice()
            else {
                panic!("{}: {results:?}", release.display())
            };
            assert_eq!((at.to_string().as_str(), hex(&codec::encode(answer)).as_str()), (index, expected));
        }

        let payloads = [record::pay(record::OPEN), record::ship(record::OPEN)].map(|next| codec::encode(&next));
        let results = shop.apply(EntryKind::Transactions, &payloads);
        let [TransactionResult::Applied(_), TransactionResult::Applied(Answer::Order { order, .. })] =
            results.as_slice()
        else {
            panic!("{}: {results:?}", release.display())
        };
        assert_eq!(schema::load::<Order>(&shop.rows, order.id.0.0).unwrap().as_ref(), Some(&**order));
        assert_eq!(order.shipping(3).map(|details| details.carrier.as_str()), Some("SF"));
        let hashes = all_rows(&shop.rows).into_iter().filter(|(keyspace, ..)| *keyspace != Keyspace::Meta);
        let digest = hashes
            .fold(0u128, |sum, (keyspace, row_key, value)| sum.wrapping_add(row_hash(keyspace, &row_key, &value)));
        assert_eq!(digest, shop.machine.state().digest, "{}", release.display());
    }
}
