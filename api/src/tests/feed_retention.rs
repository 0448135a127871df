//! The shop after its events have moved to the archive, with a store that works or fails.

use std::{
    collections::{BTreeMap, BTreeSet},
    fs,
    sync::atomic::{AtomicBool, AtomicUsize},
    time::Duration,
};

use agora_actors::read::{ListSweep, TrimLimits};
use agora_api_base::{config::BackupPlace, documents::row_steps::run, parts::Part};
use agora_apply::archive::{FeedSegment, SegmentStore, TieredView, lists::ListPage, unavailable};
use agora_storage::{
    Result, key,
    rows::{Row, RowView},
};
use parking_lot::Mutex;

use super::*;

const RETENTION: &str = "/api/v2/cluster/feed-retention";

/// A store without a cache.
#[derive(Default)]
pub(super) struct Segments {
    objects: Mutex<BTreeMap<[u8; 32], Vec<u8>>>,
    /// The number of stored objects with events.
    segments: AtomicUsize,
    fetched: Mutex<BTreeSet<u64>>,
    is_down: AtomicBool,
    pub(super) fails_once: AtomicBool,
}

impl Segments {
    pub(super) fn fail(&self) {
        self.is_down.store(true, Ordering::Relaxed);
    }

    pub(super) fn count(&self) -> usize {
        self.segments.load(Ordering::Relaxed)
    }
}

impl SegmentStore for Segments {
    fn read(&self, segment: &FeedSegment) -> Result<Arc<Vec<Row>>> {
        if self.is_down.load(Ordering::Relaxed) || self.fails_once.swap(false, Ordering::Relaxed) {
            return Err(unavailable("the test has stopped it"));
        }
        self.fetched.lock().insert(segment.first);
        self.read_once(segment).map(Arc::new)
    }

    fn read_once(&self, segment: &FeedSegment) -> Result<Vec<Row>> {
        Ok(segment.decode(&self.objects.lock()[&segment.hash]).unwrap())
    }

    fn write(&self, segments: &[(FeedSegment, Vec<u8>)]) -> Result<()> {
        self.objects.lock().extend(segments.iter().map(|(segment, content)| (segment.hash, content.clone())));
        for (segment, _) in segments {
            let has_events = self.read_once(segment)?[0].0 == key::feed(segment.first, 0);
            self.segments.fetch_add(has_events.into(), Ordering::Relaxed);
        }
        Ok(())
    }
}

struct OwnSegments(Arc<Segments>);

impl Part for OwnSegments {
    fn new(_: &ApiConfig) -> Self {
        Self(Arc::default())
    }
}

impl Bench {
    /// Moves all events and their lists to a store in memory.
    pub(super) async fn archive_feed(&self) -> &Segments {
        let store = &self.state.part::<OwnSegments>().0;
        self.state.shop.set_feed_archive(store.clone());
        let limits = TrimLimits { index: u64::MAX, time_ms: i64::MAX, overdue_ms: i64::MAX };
        while run(&self.state, limits, |limits, view| Ok((view.plan_trim(*limits)?, true))).await.unwrap().1 {}
        let sweep = ListSweep::new(self.state.shop.read_local().unwrap().archived_through().unwrap(), 1);
        run(&self.state, sweep, |sweep, view| Ok((view.plan_sweep(sweep)?, sweep.is_done()))).await.unwrap();
        store
    }

    /// Archives the events that are on the node, and accepts their loss.
    pub(super) async fn lose_feed(&self) {
        let after = self.state.shop.read_local().unwrap().archived_through().unwrap();
        self.archive_feed().await;
        let lost: Vec<_> = FeedSegment::since(&*self.rows_with_archive(), after + 1).map(Result::unwrap).collect();
        run(&self.state, lost, |lost, view| Ok((Some(view.plan_loss(lost)?), true))).await.unwrap();
    }

    pub(super) fn rows_with_archive(&self) -> Box<dyn RowView> {
        let store = Arc::clone(&self.state.part::<OwnSegments>().0);
        Box::new(TieredView::new(self.state.shop.cluster().rows().view().unwrap(), Some(store)))
    }

    /// Whether any event, archived or not, contains a text.
    pub(super) fn feed_has(&self, text: &str) -> bool {
        format!("{:?}", self.state.shop.read_local().unwrap().feed_between(0, u64::MAX).unwrap()).contains(text)
    }
}

async fn read(bench: &Bench, path: &str) -> Value {
    let mut body = bench.send(get(&format!("/api/v2/{path}"))).await.expect(200);
    body.get_mut("data").map(Value::take).unwrap_or(body)
}

async fn keep(bench: &Bench, keep: Value) -> Got {
    bench.send(ask(Method::PUT, RETENTION).json(&json!({"keep": keep}))).await
}

pub(super) async fn until(bench: &Bench, path: &str, is_reached: impl Fn(&Value) -> bool) -> Value {
    for _ in 0..1_200 {
        let state = bench.send(get(&format!("/api/v2/{path}"))).await.expect(200);
        if is_reached(&state) {
            return state;
        }
        tokio::time::sleep(Duration::from_millis(50)).await;
    }
    panic!("{}", read(bench, path).await);
}

/// ConductionNL/openregister #2327: a purge destroyed the audit trail of objects that still existed.
#[tokio::test(flavor = "multi_thread")]
async fn history_reads_the_same_from_the_archive_and_only_history_needs_the_store() {
    let bench = Bench::start().await;
    let (sku, account) = (bench.sku("A", 100, 9).await, bench.account(1_000).await);
    let placed = bench.place(&account, &[(&sku, 2)]).await.expect(201);
    let (order, index) = (format!("orders/{}", text(&placed["order_no"])), &placed["log_index"]);
    bench.write(post(&format!("/api/v2/{order}/pay"), json!({"provider": "balance"}))).await.expect(200);
    bench.write(patch(&format!("/api/v2/skus/{sku}"), 1, json!({"price": money(200)}))).await.expect(200);
    let history = [
        "changes?after=0&limit=5".to_owned(),
        "audit?actor=shop".to_owned(),
        format!("{order}?as_of={index}"),
        format!("skus/{sku}?as_of={index}"),
        format!("stock/movements?sku_id={sku}"),
    ];
    let read_all = || futures_util::future::join_all(history.iter().map(|path| read(&bench, path)));
    let (before, shown) = (read_all().await, read(&bench, &order).await);
    let store = bench.archive_feed().await;
    assert_eq!(read_all().await, before);

    store.fail();
    let since = format!("audit?created_gte={}", text(&shown["created_at"]));
    for path in history.iter().chain([&since]) {
        bench.send(get(&format!("/api/v2/{path}"))).await.problem(503, "ARCHIVE_UNAVAILABLE");
    }
    assert_eq!(read(&bench, &order).await, shown);
    bench.write(post(&format!("/api/v2/{order}/ship"), json!({}))).await.expect(200);
    bench.archive_feed().await;
    bench.place(&account, &[(&sku, 1)]).await.expect(201);
    assert_eq!(bench.send(post("/api/v2/cluster/audit-chain/verify", json!({}))).await.expect(200)["ok"], true);
    let check = text(&bench.write(post("/api/v2/stock/checks", json!({}))).await.json()["id"]);
    let check = until(&bench, &format!("stock/checks/{check}"), |check| check["status"] != "RUNNING").await;
    let found = [&check["diff_count"], &check["checked"]["skus"], &check["checked"]["skus_without_history"]];
    assert_eq!(found, [0, 1, 0], "{check}");
}

#[tokio::test(flavor = "multi_thread")]
async fn finding_a_time_or_an_event_fetches_only_its_segment() {
    let bench = Bench::without_jobs().await;
    for number in 0..9 {
        bench.sku(&format!("S{number}"), 1, 1).await;
        bench.archive_feed().await;
    }
    let (store, view) = (bench.archive_feed().await, bench.state.shop.read_local().unwrap());
    let events = view.feed_between(0, u64::MAX).unwrap();
    assert_eq!(std::mem::take(&mut *store.fetched.lock()).len(), 9);
    for event in &events {
        for time_ms in [event.time_ms - 1, event.time_ms] {
            let later = events.iter().find(|later| later.time_ms > time_ms);
            assert_eq!(view.index_at(time_ms).unwrap(), later.map_or(view.index(), |later| later.index - 1));
            assert!(std::mem::take(&mut *store.fetched.lock()).len() <= 1);
        }
        assert_eq!(view.feed_item(event.index, event.sub).unwrap().as_ref(), Some(event));
        assert!(std::mem::take(&mut *store.fetched.lock()).len() <= 1);
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn a_former_rule_stays_on_the_nodes_only_if_something_was_ordered_under_it() {
    let bench = Bench::start().await;
    let (sku, account) = (bench.sku("A", 100, 9).await, bench.account(0).await);
    let list = json!({"code": "BULK", "name": "Bulk", "currency": "CNY"});
    let list = text(&bench.write(post("/api/v2/price-lists", list)).await.expect(201)["id"]);
    let mut indexes = Vec::new();
    for version in 1..=5 {
        let renamed = patch(&format!("/api/v2/price-lists/{list}"), version, json!({"name": version.to_string()}));
        indexes.push(bench.write(renamed).await.expect(200)["log_index"].as_u64().unwrap());
        if version != 1 {
            bench.archive_feed().await.fail();
        }
        if version == 3 {
            bench.place(&account, &[(&sku, 1)]).await.expect(201);
        }
    }
    let (view, id) = (bench.state.shop.read_local().unwrap(), list.split_once('_').unwrap().1.parse().unwrap());
    let is_kept = |index| view.content_written_at::<agora_domain::catalogue::PriceList>(id, index).is_ok();
    assert_eq!(indexes.into_iter().map(is_kept).collect::<Vec<_>>(), [false, false, true, false, true]);
}

#[tokio::test(flavor = "multi_thread")]
async fn retention_is_off_by_default_and_needs_a_store_and_a_duration() {
    let bench = Bench::start().await;
    assert_eq!(read(&bench, "cluster/feed-retention").await["status"], "OFF");
    assert!(text(&keep(&bench, json!("90d")).await.problem(409, "BACKUP_REFUSED")["detail"]).contains("backup.store"));
    for wrong in [json!("0s"), json!("-1d"), json!("90"), json!("3651d"), json!(""), json!(90)] {
        keep(&bench, wrong).await.expect(400);
    }
    bench.send(ask(Method::PUT, RETENTION).json(&json!({}))).await.expect(400);
    assert_eq!(keep(&bench, Value::Null).await.expect(200)["status"], "OFF");
}

/// apache/kafka #21361 and Aiven-Open/tiered-storage-for-apache-kafka #596: disks filled up unnoticed
/// while uploads failed, and only a restart made the retention continue.
#[tokio::test(flavor = "multi_thread")]
async fn retention_reports_a_failing_store_and_waits_for_a_webhook_until_it_is_paused() {
    let (dir, path) = (tempfile::tempdir().unwrap(), "cluster/feed-retention");
    let mut config = backups::config(dir.path(), BackupPlace::Directory, vec![[1; 32]]);
    config.webhooks_reach_private_networks = true;
    let bench = Bench::with(config).await;
    bench.account(0).await;
    let silent = tokio::net::TcpListener::bind("127.0.0.1:0").await.unwrap();
    let hook = json!({"url": format!("http://{}/", silent.local_addr().unwrap()), "types": ["catalog.sku.created"]});
    let hook = bench.write(post("/api/v2/webhooks", hook)).await.expect(201);
    bench.sku("A", 1, 1).await;
    let created = read(&bench, "changes?after=0&types=catalog.sku.created").await[0]["index"].as_u64();
    fs::write(dir.path().join("feed"), "not a folder").unwrap();
    keep(&bench, json!("1s")).await.expect(200);
    assert_eq!(until(&bench, path, |state| state["status"] == "FAILING").await["segments"], 0);
    assert!(String::from_utf8_lossy(&bench.send(get("/metrics")).await.body).contains("retention_stuck 1"));

    fs::remove_file(dir.path().join("feed")).unwrap();
    let held = until(&bench, path, |state| state["waiting_for"] == hook["id"] && state["segments"] != 0).await;
    assert!(held["archived_through_index"].as_u64() < created, "{held}");
    let pause = patch(&format!("/api/v2/webhooks/{}", text(&hook["id"])), 1, json!({"status": "PAUSED"}));
    bench.write(pause).await.expect(200);
    until(&bench, path, |state| state["archived_through_index"].as_u64() >= created).await;
    keep(&bench, Value::Null).await.expect(200);
    assert_eq!(read(&bench, "changes?after=0&types=catalog.sku.created").await[0]["index"].as_u64(), created);
}

#[tokio::test(flavor = "multi_thread")]
async fn readers_continue_after_lost_events_and_report_the_gap() {
    let bench = Bench::without_jobs().await;
    let (sku, account) = (bench.sku("A", 100, 9).await, bench.account(1_000).await);
    bench.archive_feed().await;
    let placed = bench.place(&account, &[(&sku, 2)]).await.expect(201);
    bench.write(patch(&format!("/api/v2/skus/{sku}"), 1, json!({"price": money(200)}))).await.expect(200);
    bench.lose_feed().await;
    let pay = format!("/api/v2/orders/{}/pay", text(&placed["order_no"]));
    bench.write(post(&pay, json!({"provider": "balance"}))).await.expect(200);

    let changes = |after: &Value| bench.send(get(&format!("/api/v2/changes?after={after}")));
    let before = changes(&json!(0)).await.expect(200);
    assert!(before["next_after"].as_u64() < placed["log_index"].as_u64(), "{before}");
    let gap = changes(&before["next_after"]).await.problem(410, "FEED_TRUNCATED");
    let end = &read(&bench, "cluster/feed-retention").await["lost"][0]["through_index"];
    assert_eq!(gap["details"]["oldest_after"], *end, "{gap}");
    changes(end).await.expect(200);
    bench.send(get(&format!("/api/v2/skus/{sku}?as_of={end}"))).await.expect(410);
    for path in ["audit?actor=shop".to_owned(), format!("stock/movements?sku_id={sku}")] {
        assert_ne!(read(&bench, &path).await, json!([]));
    }
    let sales = until(&bench, "reports/sales", |sales| sales["building"] == false).await;
    assert!(sales["events_lost"] == true && sales["totals"][0]["figures"]["net_sales"]["amount"] == 200, "{sales}");
    let file = bench.send(get("/api/v2/reports/tax?format=csv")).await;
    assert!(file.header("content-disposition").unwrap().contains("tax-may-be-incomplete.csv"));
    assert_eq!(bench.send(post("/api/v2/cluster/audit-chain/verify", json!({}))).await.expect(200)["ok"], true);
}

#[tokio::test(flavor = "multi_thread")]
async fn a_loss_is_accepted_only_with_the_number_of_missing_segments() {
    let (dir, path) = (tempfile::tempdir().unwrap(), "cluster/feed-retention");
    let bench = Bench::with(backups::config(dir.path(), BackupPlace::Directory, vec![[1; 32]])).await;
    bench.account(0).await;
    until(&bench, "cluster/backup-status", |status| status["archived_index"].is_u64()).await;
    let limits = TrimLimits { index: u64::MAX, time_ms: i64::MAX, overdue_ms: i64::MAX };
    run(&bench.state, limits, |limits, view| Ok((view.plan_trim(*limits)?, true))).await.unwrap();
    let check = |body: Value| bench.send(post(&format!("{RETENTION}/check"), body));
    check(json!({"accept_loss_of": 1})).await.problem(409, "BACKUP_REFUSED");
    check(json!({"from_index": 2, "through_index": 1})).await.expect(400);
    fs::remove_dir_all(dir.path().join("feed")).unwrap();
    let missing = check(json!({})).await.expect(200)["missing"].take();
    check(json!({"accept_loss_of": 2})).await.problem(409, "BACKUP_REFUSED");
    assert_eq!(read(&bench, path).await["lost"], json!([]));
    bench.send(post("/api/v2/cluster/backups", json!({}))).await.expect(201);
    let download = "/api/v2/cluster/backups/latest/download";
    bench.send(get(download)).await.problem(409, "BACKUP_REFUSED");
    assert_eq!(bench.send(get(&format!("{download}?ignore_feed_archive=true"))).await.status, 200);

    assert_eq!(check(json!({"accept_loss_of": 1})).await.expect(200)["accepted"], true);
    assert_eq!(read(&bench, path).await["lost"], missing);
    assert_eq!(check(json!({})).await.expect(200), json!({"missing": [], "accepted": false}));
    bench.send(post("/api/v2/cluster/backups", json!({}))).await.expect(201);
    assert_eq!(bench.send(post("/api/v2/cluster/backups/latest/verify", json!({}))).await.expect(200)["ok"], true);
}

/// Returns the items of all pages of a list.
async fn read_pages(bench: &Bench, path: &str) -> Vec<Value> {
    let mut items = Vec::new();
    let mut cursor = String::new();
    loop {
        let page = bench.send(get(&format!("/api/v2/{path}&limit=7{cursor}"))).await.expect(200);
        items.extend_from_slice(page["data"].as_array().unwrap());
        let Some(next) = page["next_cursor"].as_str() else { return items };
        cursor = format!("&cursor={next}");
    }
}

/// Makes enough movements for a row of their index. Returns the path of the stock after the first.
async fn sell(bench: &Bench, sku: &str, account: &str) -> String {
    let first = bench.place(account, &[(sku, 1)]).await.expect(201);
    for _ in 0..18 {
        bench.place(account, &[(sku, 1)]).await.expect(201);
    }
    format!("skus/{sku}/stock?as_of={}", first["log_index"])
}

#[tokio::test(flavor = "multi_thread")]
async fn lists_continue_from_the_node_in_the_archive_and_their_newest_items_need_no_store() {
    let bench = Bench::without_jobs().await;
    let sku = bench.sku("A", 100, 99).await;
    let account = bench.account(1_000).await;
    let stock = sell(&bench, &sku, &account).await;
    let stock_then = read(&bench, &stock).await;
    let lists = [
        "audit?actor=shop".to_owned(),
        "audit?topic_in=money".to_owned(),
        format!("stock/movements?sku_id={sku}&sort=-time"),
        format!("stock/movements?sku_id={sku}"),
        format!("audit?actor=shop&object={account}"),
    ];
    let read_all = || futures_util::future::join_all(lists.iter().map(|path| read_pages(&bench, path)));
    for round in 1..=2 {
        let before = read_all().await;
        assert_eq!(before[2].len(), 1 + 19 * round);
        bench.archive_feed().await;
        assert_eq!(read_all().await, before);
        assert_eq!(read(&bench, &stock).await, stock_then);

        bench.account(5).await;
        sell(&bench, &sku, &bench.account(7).await).await;
    }

    bench.state.part::<OwnSegments>().0.fail();
    for path in &lists[..3] {
        assert_ne!(read(&bench, &format!("{path}&limit=1")).await, json!([]));
    }
}

/// grafana/loki#3652: a missing file of the index made whole queries fail.
#[tokio::test(flavor = "multi_thread")]
async fn after_a_loss_of_pages_lists_continue_and_no_earlier_stock_is_guessed() {
    let bench = Bench::without_jobs().await;
    let sku = bench.sku("A", 100, 99).await;
    let account = bench.account(0).await;
    let stock = sell(&bench, &sku, &account).await;
    bench.archive_feed().await;
    let pages: Vec<_> = ListPage::since(&*bench.rows_with_archive(), &[]).map(|page| page.unwrap().segment).collect();
    run(&bench.state, pages, |lost, view| Ok((Some(view.plan_loss(lost)?), true))).await.unwrap();

    let later_stock = sell(&bench, &sku, &account).await;
    bench.archive_feed().await;
    bench.send(get(&format!("/api/v2/{stock}"))).await.problem(503, "ARCHIVE_UNAVAILABLE");
    assert_eq!(read(&bench, &later_stock).await["reserved"], 20);
    assert_eq!(read_pages(&bench, &format!("stock/movements?sku_id={sku}")).await.len(), 39 - 16);
    assert_eq!(until(&bench, "reports/sales", |sales| sales["building"] == false).await["events_lost"], true);
    assert_eq!(bench.send(post("/api/v2/cluster/audit-chain/verify", json!({}))).await.expect(200)["ok"], true);
}

/// grafana/loki#8359: the retention deleted the index of data that it kept.
#[tokio::test(flavor = "multi_thread")]
async fn the_leader_moves_lists_by_itself_and_backups_name_their_pages() {
    let dir = tempfile::tempdir().unwrap();
    let bench = Bench::with(backups::config(dir.path(), BackupPlace::Directory, vec![[1; 32]])).await;
    for _ in 0..50 {
        bench.account(1).await;
    }
    let before = read_pages(&bench, "audit?topic_in=money").await;
    keep(&bench, json!("1s")).await.expect(200);
    let first_page = || ListPage::since(&*bench.rows_with_archive(), &[]).next();
    until(&bench, "cluster/feed-retention", |_| first_page().is_some()).await;
    keep(&bench, Value::Null).await.expect(200);
    bench.send(post("/api/v2/cluster/backups", json!({}))).await.expect(201);
    assert_eq!(read_pages(&bench, "audit?topic_in=money").await, before);

    let hash = u128::from_be_bytes(*first_page().unwrap().unwrap().segment.hash.first_chunk().unwrap());
    let folder = fs::read_dir(dir.path().join("feed")).unwrap().next().unwrap().unwrap().path();
    let mut objects = fs::read_dir(folder).unwrap().map(|object| object.unwrap().path());
    fs::remove_file(objects.find(|path| path.to_string_lossy().ends_with(&format!("{hash:032x}"))).unwrap()).unwrap();
    bench.send(get("/api/v2/cluster/backups/latest/download")).await.problem(409, "BACKUP_REFUSED");
    let accept = post(&format!("{RETENTION}/check"), json!({"accept_loss_of": 1}));
    let check = bench.send(accept).await.expect(200);
    assert_eq!(check["accepted"], true);

    let status = bench.send(get(RETENTION)).await.expect(200);
    assert_eq!(status["lost"][0]["index_only"], true);
    assert_eq!(status["lost"][0]["through_time"], check["missing"][0]["through_time"]);

    // The console names the range from the first missing segment to the last.
    fs::remove_dir_all(dir.path().join("feed")).unwrap();
    let check = bench.send(post(&format!("{RETENTION}/check"), json!({}))).await.expect(200);
    let missing = check["missing"].as_array().unwrap();
    assert!(missing.len() > 2 && missing.is_sorted_by_key(|one| one["from_index"].as_u64()), "{check}");
}

/// OCA/server-tools#3260: the trail of a deleted object vanished. collectiveidea/audited#713: pruning lost the
/// oldest former value.
#[tokio::test(flavor = "multi_thread")]
async fn a_deleted_object_keeps_its_trail_and_its_former_values() {
    let bench = Bench::without_jobs().await;
    let created = bench.write(post("/api/v2/categories", json!({"name": "Tea"}))).await.expect(201);
    let id = text(&created["id"]);
    let path = format!("/api/v2/categories/{id}");
    bench.archive_feed().await;
    bench.write(patch(&path, 1, json!({"name": "Cups"}))).await.expect(200);
    bench.write(ask(Method::DELETE, &path).header("if-match", "*")).await.expect(200);
    bench.archive_feed().await;

    let trail = read_pages(&bench, &format!("audit?object={id}")).await;
    let former_names: Value = trail.iter().map(|record| record["changes"][0]["before"]["name"].clone()).collect();
    assert_eq!(former_names, json!(["Cups", "Tea", null]));
}

/// embercsi/ember-csi#125: a cursor failed when the remaining items had been removed. mikkelchokolate/Veil#89:
/// a filter found nothing behind newer events of other objects.
#[tokio::test(flavor = "multi_thread")]
async fn a_cursor_continues_after_its_items_have_moved_behind_those_of_other_objects() {
    let bench = Bench::without_jobs().await;
    let sku = bench.sku("A", 100, 99).await;
    let account = bench.account(0).await;
    sell(&bench, &sku, &account).await;

    let mut pages = Vec::new();
    for list in [
        "audit?actor=shop".to_owned(),
        format!("stock/movements?sku_id={sku}"),
        format!("stock/movements?sku_id={sku}&sort=-time"),
    ] {
        let first = bench.send(get(&format!("/api/v2/{list}&limit=1"))).await.expect(200);
        let path = format!("{list}&limit=50&cursor={}", text(&first["next_cursor"]));
        pages.push((read(&bench, &path).await, path));
    }
    let filtered = format!("audit?actor=shop&object={sku}");
    pages.push((read(&bench, &filtered).await, filtered));

    bench.archive_feed().await;
    sell(&bench, &bench.sku("B", 100, 99).await, &account).await;
    for (before, path) in pages {
        assert_ne!(before, json!([]), "{path}");
        assert_eq!(read(&bench, &path).await, before, "{path}");
    }
}

/// frappe/erpnext#41580: the opening stock depended on where the range began. msupply-foundation/open-msupply#5368:
/// past stock counted a sale but not its cancellation.
#[tokio::test(flavor = "multi_thread")]
async fn past_stock_is_exact_after_each_movement_on_both_sides_of_the_end_of_the_archive() {
    let bench = Bench::without_jobs().await;
    let sku = bench.sku("A", 100, 99).await;
    let account = bench.account(0).await;
    let mut reservations = Vec::new();
    for quantity in 1..=26 {
        let placed = bench.place(&account, &[(&sku, quantity)]).await.expect(201);
        if quantity % 9 == 0 {
            bench.archive_feed().await;
        }
        let cancel = post(&format!("/api/v2/orders/{}/cancel", text(&placed["order_no"])), json!({}));
        let cancelled = bench.write(cancel).await.expect(200);
        reservations.extend([(placed, quantity), (cancelled, 0)]);
    }

    for (step, reserved) in reservations {
        let stock = read(&bench, &format!("skus/{sku}/stock?as_of={}", step["log_index"])).await;
        assert_eq!(stock["reserved"], reserved);
        assert_eq!(stock["on_hand"], 99);
    }
}
