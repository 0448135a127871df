//! The facts of the rows that each release has recorded, which have every event that it can write.

use std::{fs, path::Path};

use agora_actors::ReadView;
use agora_domain::ledger::LedgerAccount;
use agora_facts::{FactDeriver, FactSeries};
use agora_storage::{Keyspace, MemRows, rows::Rows};

/// `actors/apply/tests/releases/mod.rs` describes the files.
fn recorded_rows(release: &Path) -> MemRows {
    let read = |name: &str| fs::read_to_string(release.join(name)).unwrap();
    let unhex = |text: &str| -> Vec<u8> {
        (0..text.len()).step_by(2).map(|at| u8::from_str_radix(&text[at..at + 2], 16).unwrap()).collect()
    };
    let row = |line: &str| {
        let words: Vec<&str> = line.split(' ').collect();
        let keyspace = Keyspace::from_tag(words[0].parse().unwrap(), words[1].parse().unwrap()).unwrap();
        (keyspace, unhex(words[2]), unhex(words[3]))
    };
    let rows = MemRows::new();
    rows.ingest(read("rows").lines().map(row).collect()).unwrap();
    rows.ingest_finish(read("log").lines().count() as u64).unwrap();
    rows
}

#[test]
fn the_feed_of_every_release_gives_facts_that_equal_its_ledger() {
    let folder = Path::new(env!("CARGO_MANIFEST_DIR")).join("../actors/apply/tests/releases");
    let paths = fs::read_dir(folder).unwrap().map(|entry| entry.unwrap().path());
    let releases: Vec<_> = paths.filter(|path| path.is_dir()).collect();
    assert!(releases.len() >= 8, "{releases:?}");
    for release in releases {
        let (rows, mut deriver, mut facts) = (recorded_rows(&release), FactDeriver::default(), Vec::new());
        let view = ReadView::of(&rows).unwrap();
        for entry in view.feed_between(0, u64::MAX).unwrap().chunk_by(|a, b| a.index == b.index) {
            deriver.derive(entry, &view, &mut facts).unwrap_or_else(|error| panic!("{release:?}: {error}: {entry:?}"));
        }
        // The later orders of a recording only show formats, and post nothing.
        let revenue = view.ledger().unwrap().into_iter().find(|row| row.account == LedgerAccount::SalesRevenue);
        let revenue = revenue.unwrap();
        let posted = facts.iter().filter(|row| row.kind.series() == FactSeries::Sales && row.index <= revenue.index);
        let net_sales: i64 = posted.map(|row| row.sums.net_sales()).sum();
        assert_eq!(i128::from(net_sales), revenue.credit_minor - revenue.debit_minor, "{release:?}");
    }
}
