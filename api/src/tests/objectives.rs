//! Objectives and the status page on one node. `deploy/tests/dashboards.py` has outages of a real cluster.

use std::time::Duration;

use http::StatusCode;

use super::{console::load, *};

const OBJECTIVES: &str = "/api/v2/cluster/objectives";
const STATUS: &str = "/api/v2/status";

async fn status_page(bench: &Bench, path: &str) -> String {
    let got = load(bench, Method::GET, path, &[("accept-language", "en")]).await;
    got.expect(200);
    String::from_utf8(got.body.to_vec()).unwrap()
}

#[tokio::test(flavor = "multi_thread")]
async fn responses_spend_budgets_that_outlast_a_restart() {
    let dir = tempfile::tempdir().unwrap();
    let (file, mut config) = (dir.path().join("objectives.json"), ApiConfig::default());
    config.backups.data_dir = dir.path().to_owned();
    std::fs::write(&file, "{\"serving\": [").unwrap();
    let bench = Bench::with(config.clone()).await;
    bench.send(get("/api/v2/orders").header("min-index", "999999")).await.problem(503, "STALE_READ");
    let route = bench.state.metrics.route("POST", "/api/v2/orders");
    for (status, ms) in [(429, 1), (201, 500), (409, 501), (201, 1_001), (503, 1), (504, 10_000)] {
        route.observe(StatusCode::from_u16(status).unwrap(), Duration::from_millis(ms));
    }
    let is_counted = |report: &Value| {
        let amounts =
            |name: &str| [1, 2, 3].map(|at: usize| report["services"][3]["objectives"][at][name].as_f64().unwrap());
        (amounts("bad"), amounts("total")) == ([2.0, 2.0, 1.0], [5.0, 3.0, 3.0])
    };
    bench.until(OBJECTIVES, is_counted).await;
    bench.state.stop.send_replace(true);
    bench.until(STATUS, |_| std::fs::read_to_string(&file).unwrap().contains("\"all\":5")).await;
    assert!(is_counted(&Bench::with(config).await.send(get(OBJECTIVES)).await.expect(200)));
}

#[tokio::test(flavor = "multi_thread")]
async fn maintenance_between_two_observations_spends_no_budget() {
    const WINDOW: &str = "/api/v2/cluster/maintenance/short";
    let bench = Bench::start().await;
    let (sku, account) = (bench.sku("TEA", 100, 1).await, bench.account(0).await);
    bench.send(ask(Method::PUT, WINDOW).json(&json!({"reason": "Disks", "duration": "1h"}))).await.expect(200);
    bench.place(&account, &[(&sku, 1)]).await.problem(503, "MAINTENANCE");
    bench.send(ask(Method::DELETE, WINDOW)).await.expect(200);
    bench.place(&account, &[(&sku, 1)]).await.expect(201);
    let report = bench.until(OBJECTIVES, |report| report["services"][3]["objectives"][2]["total"] == 1.0).await;
    assert_eq!(report["services"][3]["objectives"][1]["bad"], 0.0);
}

#[tokio::test(flavor = "multi_thread")]
async fn a_start_with_another_release_continues_the_history_of_deployments() {
    let dir = tempfile::tempdir().unwrap();
    let none = json!([[], [], [], [], [], []]);
    let history = json!({
        "serving": [], "failing": none, "degraded": none, "maintenance": [], "requests": {},
        "releases": [{"at_ms": 0, "version": "99.0.0", "node": 1}],
    });
    std::fs::write(dir.path().join("objectives.json"), history.to_string()).unwrap();
    let mut config = ApiConfig::default();
    config.backups.data_dir = dir.path().to_owned();

    let bench = Bench::with(config).await;
    let report = bench.until(OBJECTIVES, |report| report["deployments"][0]["is_rollback"] == true).await;

    assert_eq!(report["deployments"][0]["version"], env!("CARGO_PKG_VERSION"));
    assert_eq!(report["deployments"][0]["previous_version"], "99.0.0");
}

/// cachethq/cachet#2782: maintenance vanished from the page when it began, and when it was over.
#[tokio::test(flavor = "multi_thread")]
async fn the_status_page_shows_maintenance_as_text_and_without_its_name() {
    const WINDOW: &str = "/api/v2/cluster/maintenance/secret-disks";
    let bench = Bench::start().await;
    let window = json!({"reason": "<b>Moving", "translations": {"zh-CN": "搬家"}, "duration": "1h"});
    bench.send(ask(Method::PUT, WINDOW).json(&window)).await.expect(200);
    let status = bench.until(STATUS, |status| status["status"] == "maintenance").await;
    assert_eq!(status["maintenance"][0]["status"], "active");
    let page = status_page(&bench, "/status").await;
    assert!(page.contains("Maintenance is in progress.") && page.contains("&lt;b&gt;Moving"), "{page}");
    assert!(!format!("{page}{status}").contains("secret-disks"));
    assert!(status_page(&bench, "/status?lang=zh-CN").await.contains("搬家"));

    bench.send(ask(Method::DELETE, WINDOW)).await.expect(200);
    bench.until(STATUS, |status| status["status"] == "operational").await;
    assert!(status_page(&bench, "/status").await.contains("Completed maintenance"));
}

#[tokio::test(flavor = "multi_thread")]
async fn the_status_page_yields_its_short_address_to_the_merchant() {
    let bench = Bench::start().await;
    bench.write(post("/api/v2/redirects", json!({"from": "/status", "to": "/account"}))).await.expect(201);
    assert_eq!(load(&bench, Method::GET, "/status", &[]).await.header("location"), Some("/account"));
    assert!(status_page(&bench, "/-/status").await.contains("<h1>Shop status</h1>"));
}

#[tokio::test(flavor = "multi_thread")]
async fn the_status_is_disrupted_until_staff_write_that_the_problem_is_over() {
    let bench = Bench::start().await;
    let publish = async |update: Value| bench.write(post("/api/v2/cluster/status-updates", update)).await;
    bench.until(STATUS, |status| status["status"] == "operational").await;
    for wrong in [json!({"title": ""}), json!({"title": "Down", "translations": {"xx": {"title": "?"}}})] {
        publish(wrong).await.expect(400);
    }

    let german = json!({"de": {"title": "Karten gestört"}});
    publish(
        json!({"title": "Cards <b>fail</b>", "text": "Transfers work.", "is_ongoing": true, "translations": german}),
    )
    .await
    .expect(201);
    let page = status_page(&bench, "/status").await;
    assert!(page.contains("Some services are disrupted.") && page.contains("Cards &lt;b&gt;fail"), "{page}");
    let home = status_page(&bench, "/").await;
    assert!(home.contains("Cards &lt;b&gt;fail") && home.contains(r#"href="/-/status"#), "{home}");

    publish(json!({"title": "Cards work again"})).await.expect(201);
    assert!(!status_page(&bench, "/").await.contains("Cards "));
    let status = bench.send(get(STATUS).without("authorization")).await.expect(200);
    let titles = [0, 1].map(|at: usize| text(&status["updates"][at]["title"]));
    assert_eq!(
        (text(&status["status"]).as_str(), titles),
        ("operational", ["Cards work again", "Cards <b>fail</b>"].map(String::from))
    );
}
