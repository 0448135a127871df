//! Parquet files: the download, and the uploads to a fake bucket on loopback.

use std::{collections::BTreeMap, time::Duration};

use agora_api_base::{
    config::ApiConfig,
    documents::own_writes::{accepted, write_once},
};
use agora_api_reports::{ReportExport, ReportExportAction, upload_facts};
use agora_domain::{
    Command,
    document::{DocumentBody, DocumentOperation, DocumentRequest},
    time::Timestamp,
};
use agora_fake_providers::FakeBucket;
use bytes::Bytes;
use http::Method;
use parquet::{
    file::reader::{FileReader, SerializedFileReader},
    record::{Field, Row},
};
use serde_json::{Value, json};
use tokio::time::{Instant, sleep};

use crate::tests::{Ask, Bench, ask, get, money, post, rules::create, sign_in::with, text};

const EXPORT: &str = "/api/v2/config/report-export";
/// Contains the orders of a test, whatever the date is.
const ALWAYS: &str = "from=2025-01-01&to=2054-01-01";
const SECRET: &str = "the-secret-of-the-bucket";
/// Only a test that fails waits this long.
const PATIENCE: Duration = Duration::from_secs(60);
/// A time at which the present hour has finished.
const LATER_MS: i64 = 4_000_000_000_000;

async fn start() -> (Bench, FakeBucket) {
    let config = ApiConfig { webhooks_reach_private_networks: true, ..ApiConfig::default() };
    (Bench::with(config).await, FakeBucket::start("lake", true))
}

fn settings(bucket: &FakeBucket, prefix: &str) -> Value {
    json!({"s3": {"endpoint": bucket.url(), "bucket": "lake", "prefix": prefix, "key_id": "shop"}, "secret": SECRET})
}

fn put(body: &Value) -> Ask {
    ask(Method::PUT, EXPORT).json(body).header("if-match", "*")
}

/// Polls, because the progress changes without a log entry.
async fn awaited(bench: &Bench, is_done: impl Fn(&Value) -> bool) -> Value {
    let deadline = Instant::now() + PATIENCE;
    loop {
        let read = bench.send(get(EXPORT)).await.json();
        if is_done(&read["progress"]) {
            return read;
        }
        assert!(Instant::now() < deadline, "{read}");
        sleep(Duration::from_millis(10)).await;
    }
}

async fn store(bench: &Bench, patch: Value) {
    change(bench, DocumentOperation::Patch(patch.to_string())).await;
}

async fn change(bench: &Bench, operation: DocumentOperation) {
    let id = Some(ReportExport::KIND.only_id());
    let request = DocumentRequest { kind: ReportExport::KIND.number, id, if_version: None, operation };
    let write = write_once(&bench.state, Command::Document(request));
    accepted(bench.state.shop.submit(write, Instant::now() + PATIENCE).await.unwrap()).unwrap();
}

async fn metrics(bench: &Bench) -> String {
    String::from_utf8(bench.send(get("/metrics")).await.body.to_vec()).unwrap()
}

/// Returns a file when the facts have all earlier writes.
async fn download(bench: &Bench, query: &str) -> Bytes {
    let index = bench.state.shop.read_local().unwrap().index();
    let has_all = |report: &Value| report["building"] == false && report["as_of_index"].as_u64() >= Some(index);
    bench.until("/api/v2/reports/sales?metrics=units", has_all).await;
    let got = bench.send(get(&format!("/api/v2/exports/facts?{query}"))).await;
    assert_eq!((got.status, got.header("content-type")), (200, Some("application/vnd.apache.parquet")));
    got.body.to_vec().into()
}

fn column(file: &Bytes, name: &str) -> Vec<Field> {
    let file = SerializedFileReader::new(file.clone()).unwrap();
    let cell = |row: Row| row.get_column_iter().find(|cell| cell.0 == name).unwrap().1.clone();
    file.get_row_iter(None).unwrap().map(|row| cell(row.unwrap())).collect()
}

fn sum(file: &Bytes, name: &str) -> i64 {
    let number = |cell: &Field| if let Field::Long(number) = cell { *number } else { panic!("{cell}") };
    column(file, name).iter().map(number).sum()
}

fn files(bucket: &FakeBucket, prefix: &str, table: &str) -> BTreeMap<String, Bytes> {
    let is_wanted = |path: &str| path.starts_with(&format!("/lake/{prefix}")) && path.contains(&format!("/{table}/"));
    bucket.files().into_iter().filter(|(path, _)| is_wanted(path)).collect()
}

fn uploaded_sales(bucket: &FakeBucket, prefix: &str) -> i64 {
    files(bucket, prefix, "facts").values().map(|file| sum(file, "total_sales_minor")).sum()
}

/// Does what the job does after the present hour.
async fn finish_hour(bench: &Bench) -> bool {
    download(bench, "").await;
    upload_facts(&bench.state, LATER_MS).await.is_ok()
}

async fn sell(bench: &Bench, sku: &str) {
    let order = bench.place(&bench.account(1_000).await, &[(sku, 1)]).await.expect(201);
    let path = format!("/api/v2/orders/{}/pay", text(&order["order_no"]));
    bench.write(post(&path, json!({"provider": "balance"}))).await.expect(200);
}

#[tokio::test(flavor = "multi_thread")]
async fn a_download_has_the_facts_up_to_an_index_and_the_catalogue_to_join() {
    let bench = Bench::start().await;
    assert!(column(&download(&bench, "").await, "time").is_empty());
    let (_, tea) = create(&bench, "/api/v2/categories", json!({"name": "Tea"})).await;
    let (_, green) = create(&bench, "/api/v2/categories", json!({"name": "绿茶", "parent_id": tea})).await;
    let variants = json!([{"code": "LEAF", "price": money(300), "on_hand": 9}]);
    let product = json!({"title": "Leaf", "status": "ACTIVE", "category_ids": [green, tea], "variants": variants});
    let sku = text(&bench.write(post("/api/v2/products", product)).await.expect(201)["variants"][0]["sku_id"]);
    sell(&bench, &sku).await;
    let index = bench.state.shop.read_local().unwrap().index();
    sell(&bench, &bench.sku("LOOSE", 50, 9).await).await;

    assert_eq!(sum(&download(&bench, ALWAYS).await, "net_sales_minor"), 350);
    let earlier = download(&bench, &format!("{ALWAYS}&as_of={index}")).await;
    assert_eq!(column(&earlier, "sku_id"), [Field::Str(sku)]);
    let steps = download(&bench, &format!("{ALWAYS}&series=steps")).await;
    assert!(column(&steps, "kind").contains(&Field::Str("PLACED".to_owned())));
    let first_categories = column(&download(&bench, "series=products").await, "category_id");
    assert_eq!(first_categories.len(), 2);
    assert!([Field::Str(green.clone()), Field::Null].iter().all(|cell| first_categories.contains(cell)));
    let paths = column(&download(&bench, "series=categories").await, "path_ids");
    assert!(paths.iter().any(|path| path.to_string() == format!(r#"["{green}", "{tea}"]"#)), "{paths:?}");

    for (permission, has_accounts) in [("reports:read", false), ("orders:read", true)] {
        let key = post("/api/v2/api-keys", json!({"name": "BI", "permissions": [permission]}));
        let key = text(&bench.write(key).await.expect(201)["secret"]);
        let read = async |series: &str| {
            bench.send(with(get(&format!("/api/v2/exports/facts?{ALWAYS}&series={series}")), &key)).await
        };
        for series in ["sales", "steps"] {
            let accounts = column(&read(series).await.body, "account_id");
            assert_eq!(accounts.iter().any(|cell| *cell != Field::Null), has_accounts, "{permission} {series}");
        }
        for series in ["products", "categories"] {
            read(series).await.problem(403, "FORBIDDEN");
        }
    }

    for query in ["series=orders", "from=2026-02-01&to=2026-01-01", "as_of=999999999", "format=csv"] {
        bench.send(get(&format!("/api/v2/exports/facts?{query}"))).await.expect(400);
    }
}

/// trinodb/trino#11196: a repeated upload doubled rows. panther-labs/panther#674: late rows were in no file.
#[tokio::test(flavor = "multi_thread")]
async fn the_bucket_sums_to_the_reports_after_imports_an_outage_and_a_new_epoch() {
    let (bench, bucket) = start().await;
    let sku = bench.sku("A", 300, 9).await;
    sell(&bench, &sku).await;
    let saved = bench.write(put(&settings(&bucket, "a/"))).await.expect(200);
    awaited(&bench, |progress| progress["uploaded_until"].is_string()).await;
    assert!(finish_hour(&bench).await);
    assert_eq!(uploaded_sales(&bucket, "a/"), 300);
    let first = files(&bucket, "a/", "facts");
    let folder = format!("/lake/a/{}/facts/date", text(&saved["lineage"]));
    assert!(first.keys().all(|path| path.starts_with(&folder) && path.contains("/hour")), "{:?}", first.keys());
    assert!(["steps", "products", "categories"].iter().all(|table| !files(&bucket, "a/", table).is_empty()));

    let past = json!({
        "source": "old", "number": "1", "placed_at": "2025-03-01T10:00:00Z", "payment_status": "PAID",
        "currency": "CNY", "total_minor": 70, "lines": [{"name": "Tea", "quantity": 1, "unit_price_minor": 70}],
    });
    let past = text(&bench.write(post("/api/v2/past-orders", past)).await.expect(201)["id"]);
    assert!(finish_hour(&bench).await);
    assert_eq!(uploaded_sales(&bucket, "a/"), 370);

    bucket.set_down(true);
    bench.write(ask(Method::DELETE, &format!("/api/v2/past-orders/{past}")).header("if-match", "*")).await.expect(200);
    sell(&bench, &sku).await;
    bench.state.shop.cluster().journal().end_reign("the test ends it");
    let failing = awaited(&bench, |progress| progress["state"] == "RETRYING").await;
    assert!(text(&failing["progress"]["last_error"]).contains("check that it runs"), "{failing}");
    bucket.set_down(false);
    awaited(&bench, |progress| progress["state"] == "RUNNING").await;
    assert!(finish_hour(&bench).await);
    assert_eq!(uploaded_sales(&bucket, "a/"), 600);
    assert_eq!(sum(&download(&bench, ALWAYS).await, "total_sales_minor"), 600);
    assert!(first.iter().all(|(path, file)| bucket.files()[path] == *file), "a file never changes");

    // The last cursor is an event, but causes neither a file nor another cursor.
    let written = async || {
        let feed = bench.send(get("/api/v2/changes?limit=1000")).await.expect(200).to_string();
        let progress = bench.send(get(EXPORT)).await.expect(200)["progress"]["uploaded_files"].clone();
        assert!(!feed.contains(SECRET));
        (feed.matches("report-export:").count(), progress)
    };
    let before = written().await;
    assert!(upload_facts(&bench.state, LATER_MS + 86_400_000).await.is_ok());
    assert_eq!(written().await, before);

    bench.write(put(&settings(&bucket, "b/"))).await.expect(200);
    let has_begun = |progress: &Value| progress["last_error"].is_null() && progress["uploaded_until"].is_string();
    awaited(&bench, has_begun).await;
    assert!(finish_hour(&bench).await);
    assert_eq!(uploaded_sales(&bucket, "b/"), 600);
}

#[tokio::test(flavor = "multi_thread")]
async fn nothing_is_uploaded_while_paused_after_a_restore_or_for_a_revoked_key() {
    let (bench, bucket) = start().await;
    let (_, password) = bench.staff("owner@example.com", "OWNER").await;
    let (owner, _) = bench.sign_in("owner@example.com", &password).await;
    let new_key = async |key: Value| bench.write(with(post("/api/v2/api-keys", key), &owner)).await.expect(201);
    let state = async || {
        let is_calm = upload_facts(&bench.state, 0).await.is_ok();
        let state = bench.send(get(EXPORT)).await.expect(200)["progress"]["state"].clone();
        assert_eq!(is_calm, state == "OFF" || state == "PAUSED", "{state}");
        state
    };
    assert_eq!(state().await, "OFF");
    let mut body = settings(&bucket, "");
    body["paused"] = true.into();
    let scoped =
        new_key(json!({"name": "DE", "permissions": ["reports:read"], "report_scope": {"regions": ["DE"]}})).await;
    bench.send(with(get("/api/v2/exports/facts"), &text(&scoped["secret"]))).await.problem(403, "FORBIDDEN");
    let blind =
        new_key(json!({"name": "Hooks", "permissions": ["webhooks:read", "webhooks:write", "reports:read"]})).await;
    bench.write(with(put(&body), &text(&blind["secret"]))).await.problem(403, "FORBIDDEN");
    let permissions = ["webhooks:read", "webhooks:write", "orders:read", "catalog:read"];
    let key = new_key(json!({"name": "BI", "permissions": permissions})).await;
    let secret = text(&key["secret"]);
    bench.write(with(put(&body), &secret)).await.expect(200);
    assert_eq!(state().await, "PAUSED");

    store(&bench, json!({"lineage": "f".repeat(32), "paused": false})).await;
    assert_eq!(state().await, "RESTORED");
    bench.write(with(put(&body), &secret)).await.expect(200);
    body["paused"] = false.into();
    bench.write(with(put(&body), &secret)).await.problem(403, "FORBIDDEN");
    bench.write(with(put(&json!({"s3": null})), &secret)).await.expect(200);
    bench.write(with(put(&body), &secret)).await.problem(403, "FORBIDDEN");
    body["paused"] = true.into();
    bench.write(with(put(&json!({"s3": null})), &owner)).await.expect(200);
    bench.write(with(put(&body), &secret)).await.expect(200);
    let revoke = ask(Method::DELETE, &format!("/api/v2/api-keys/{}", text(&key["id"]))).header("if-match", "*");
    bench.write(with(revoke, &owner)).await.expect(200);
    store(&bench, json!({"paused": false})).await;
    assert_eq!(state().await, "ACCESS_LOST");
    assert!(bucket.files().is_empty());

    // An owner sends back what was read, without the secret.
    store(&bench, json!({"lineage": "f".repeat(32)})).await;
    let read = bench.send(get(EXPORT)).await.expect(200);
    assert!(read.get("secret").is_none());
    bench.write(with(put(&read), &owner)).await.expect(200);
    awaited(&bench, |progress| progress["uploaded_files"] == 2).await;

    store(&bench, json!({"lineage": "f".repeat(32)})).await;
    assert_eq!(
        bench.send(post("/api/v2/paused-work/resume", json!({}))).await.expect(200)["resumed"][0]["name"],
        "lake"
    );
    awaited(&bench, |progress| progress["state"] == "RUNNING").await;
}

#[tokio::test(flavor = "multi_thread")]
async fn a_failing_catalogue_delays_no_facts_and_shows_in_the_metrics() {
    let (bench, bucket) = start().await;
    sell(&bench, &bench.sku("A", 300, 9).await).await;
    assert!(!metrics(&bench).await.contains("agora_report_export"));
    bucket.deny(Some("products"));
    bench.write(put(&settings(&bucket, ""))).await.expect(200);
    awaited(&bench, |progress| progress["last_error_code"] == "DENIED").await;
    assert!(!finish_hour(&bench).await);
    assert_eq!(uploaded_sales(&bucket, ""), 300);
    assert!(metrics(&bench).await.contains("\nagora_report_export_failing 1\n"));

    store(&bench, json!({"failing_since": "2026-01-01T00:00:00.000Z"})).await;
    bucket.deny(None);
    bench.until(EXPORT, |export| export["failing_since"].is_null()).await;
    let page = metrics(&bench).await;
    assert!(page.contains("\nagora_report_export_failing 0\n"), "{page}");
    assert!(page.contains("\nagora_report_export_success_timestamp_seconds "), "{page}");
}

#[tokio::test(flavor = "multi_thread")]
async fn staff_are_notified_when_uploads_keep_failing() {
    let mut config = ApiConfig::default();
    config.notifications.preview = true;
    let (bench, bucket) = (Bench::with(config).await, FakeBucket::start("lake", true));
    bench.write(post("/api/v2/notification-channels", json!({"service": "PREVIEW", "name": "Mail"}))).await.expect(201);
    let (_, password) = bench.staff("owner@example.com", "OWNER").await;
    // This shop may not reach private networks.
    let mut body = settings(&bucket, "");
    body["s3"]["endpoint"] = bucket.url().replace("127.0.0.1", "localhost").into();
    bench.write(put(&body)).await.expect(200);
    let read = awaited(&bench, |progress| progress["state"] == "RETRYING").await;
    assert!(read["failing_since"].is_null(), "{read}");
    // The job does this after 15 minutes. A leap of the clock would end its epoch, and so restart its count.
    let fail = ReportExportAction::Fail { since: Timestamp::clamped(bench.state.shop.wall_ms()) };
    change(&bench, DocumentOperation::Perform(json!(fail).to_string())).await;
    assert!(bench.send(get(EXPORT)).await.expect(200)["failing_since"].is_string());
    let (owner, _) = bench.sign_in("owner@example.com", &password).await;
    let deadline = Instant::now() + PATIENCE;
    loop {
        let inbox = bench.send(with(get("/api/v2/me/inbox"), &owner)).await.expect(200);
        if inbox["data"][0]["link"].as_str().is_some_and(|link| link.ends_with("#/parquet")) {
            break;
        }
        assert!(Instant::now() < deadline, "{inbox}");
        sleep(Duration::from_millis(10)).await;
    }
    body["paused"] = true.into();
    assert!(bench.write(put(&body)).await.expect(200)["failing_since"].is_null());
}

#[tokio::test(flavor = "multi_thread")]
async fn invalid_buckets_and_private_addresses_are_refused() {
    let (bench, bucket) = (Bench::start().await, FakeBucket::start("lake", true));
    let by_name = bucket.url().replace("127.0.0.1", "localhost");
    let s3 = |endpoint: &str, name: &str| json!({"endpoint": endpoint, "bucket": name, "key_id": "shop"});
    bench.write(put(&json!({"s3": s3(&by_name, "lake"), "secret": SECRET}))).await.expect(200);
    let failing = awaited(&bench, |progress| progress["state"] == "RETRYING").await;
    assert!(text(&failing["progress"]["last_error"]).contains("private network"), "{failing}");
    for (body, pointer) in [
        (settings(&bucket, ""), "/s3/endpoint"),
        (json!({"s3": s3(&by_name, "a/b")}), "/s3/bucket"),
        (json!({"s3": s3(&by_name, "lake"), "secret": " "}), "/secret"),
        (json!({"s3": s3(&by_name.replace("http:", "https:"), "lake")}), "/secret"),
    ] {
        assert_eq!(bench.write(put(&body)).await.expect(400)["errors"][0]["pointer"], pointer);
    }
    assert!(bucket.files().is_empty());
}
