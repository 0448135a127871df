//! The thread that derives facts from a shop's feed.

use std::{fs, ops::ControlFlow, time::Duration};

use agora_facts::{FactDetail, FactKind, FactLimits, FactScan, FactSeries, FactStore};

use crate::tests::Bench;

fn placed(store: &FactStore, as_of: u64) -> i64 {
    let scan = FactScan { series: FactSeries::Steps, edges: &[0, i64::MAX], as_of, detail: FactDetail::Totals };
    let mut count = 0;
    let scanned = store.scan(&scan, &mut |_, row| {
        count += if row.kind == FactKind::Placed { row.sums.count } else { 0 };
        ControlFlow::Continue(())
    });
    scanned.map(|()| count).unwrap()
}

#[tokio::test]
async fn facts_are_built_at_their_first_use_and_then_follow_the_feed() {
    let (bench, data_dir) = (Bench::start().await, tempfile::tempdir().unwrap());
    let (shop, home) = (&bench.state.shop, data_dir.path().join("reports"));
    let store = FactStore::new(shop.clone(), Some(home.clone()), FactLimits::default());
    let (sku, account) = (bench.sku("TEA", 100, 10).await, bench.account(1_000).await);
    assert!(store.progress().is_none() && !home.exists());

    let mut indexes = Vec::new();
    for orders in 1..=2 {
        bench.place(&account, &[(&sku, 1)]).await.expect(201);
        let index = shop.read_local().unwrap().index();
        let progress = store.reach(index, Duration::from_secs(60)).await;
        assert!(progress.is_built && progress.index >= index && progress.first_ms.is_some(), "{progress:?}");
        assert_eq!(placed(&store, index), orders);
        indexes.push(index);
    }
    assert_eq!(placed(&store, indexes[0]), 1);
    assert_eq!(fs::read_dir(&home).unwrap().count(), 1);
    assert!(store.reach(u64::MAX, Duration::ZERO).await.index >= indexes[1]);
}

#[tokio::test(flavor = "multi_thread")]
async fn new_facts_come_from_the_archive_and_a_restart_needs_only_their_files() {
    let (bench, home) = (Bench::start().await, tempfile::tempdir().unwrap());
    let (shop, patience) = (&bench.state.shop, Duration::from_secs(60));
    let start = |home| FactStore::new(shop.clone(), home, FactLimits { segment_rows: 1, ..FactLimits::default() });
    let (sku, account) = (bench.sku("TEA", 100, 10).await, bench.account(1_000).await);
    bench.place(&account, &[(&sku, 1)]).await.expect(201);
    let archive = bench.archive_feed().await;
    let (first, index) = (start(Some(home.path().to_owned())), shop.read_local().unwrap().index());
    first.reach(index, patience).await;
    assert_eq!(placed(&first, index), 1);
    // The second of two more turns begins after the files are written.
    for _ in 0..2 {
        bench.account(0).await;
        first.reach(shop.read_local().unwrap().index(), patience).await;
    }
    drop(first);

    archive.fail();
    bench.place(&account, &[(&sku, 1)]).await.expect(201);
    let (restarted, index) = (start(Some(home.path().to_owned())), shop.read_local().unwrap().index());
    assert!(restarted.reach(index, patience).await.is_built);
    assert_eq!(placed(&restarted, index), 2);
    assert!(!start(None).reach(index, Duration::from_millis(200)).await.is_built);
}
