//! Promise: every scenario of `agora bench` runs against three real nodes, counts its operations
//! and their cost, and draws a plot. A flash sale sells each unit once and reports it.

use std::{path::Path, process::Stdio, time::Duration};

use agora_cluster_tests::{cluster::Cluster, config::Overrides, environment, turn::Turn};
use serde_json::Value;
use tokio::{process::Command, time::timeout};

use crate::BINARY;

/// Timeout of a short run with its setup and its own nodes.
const TIMEOUT: Duration = Duration::from_secs(180);
/// A small shop, because only the benchmark itself is tested.
const SMALL: &str = "--connections 8 --accounts 5 --json";

/// Runs the benchmark and returns its figures.
async fn bench(words: &str, more: &[&Path]) -> Value {
    // A number of sessions takes as long as the machine needs.
    let patience = if words.contains("--sessions") { " --seconds 120" } else { "" };
    run(&format!("{words}{patience} {SMALL}"), more).await
}

async fn run(words: &str, more: &[&Path]) -> Value {
    let mut command = Command::from(environment::command(BINARY));
    command.arg("bench").args(words.split(' ')).args(more);
    command.stdin(Stdio::null()).kill_on_drop(true);
    let output = timeout(TIMEOUT, command.output()).await.expect("the run takes too long").expect("it runs");
    let printed = String::from_utf8_lossy(&output.stderr);
    assert!(output.status.success(), "{words}: {printed}");
    let figures: Value = serde_json::from_slice(&output.stdout).unwrap_or_else(|error| {
        panic!("{words}: {error}: {}\n{printed}", String::from_utf8_lossy(&output.stdout));
    });
    assert_eq!(figures["errors"], 0, "{words}: {printed}");
    figures
}

#[track_caller]
fn positive(figures: &Value, path: &str) -> f64 {
    let value = figures.pointer(path).and_then(Value::as_f64).unwrap_or_else(|| panic!("{path} is not in {figures}"));
    assert!(value > 0.0, "{path} is {value} in {figures}");
    value
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn every_scenario_counts_its_operations() {
    let cluster = Cluster::start(BINARY, 3, Overrides::none()).await;
    cluster.wait_ready().await;
    let config = cluster.config_path(1);
    let plot = cluster.root().join("plot.svg");
    let more = [Path::new("--config"), config.as_path(), Path::new("--plot"), plot.as_path()];
    // Rows are written every two seconds, so only the run of 400 orders at 100 a second is sure to have some.
    let mut row_bytes = 0.0;
    for (words, unit, ops) in [
        ("orders --sessions 200 --skus 20", "order", &["order"][..]),
        ("orders --sessions 30 --skus 20 --batch 10 --distribution zipf", "order", &["batch"]),
        ("orders --sessions 400 --skus 20 --rate 100 --on leader", "order", &["order"]),
        ("pay --sessions 100 --skus 20", "order", &["order", "payment"]),
        ("reads --sessions 200 --skus 20 --placed 20 --on follower", "request", &["read an order"]),
        ("reads --sessions 200 --skus 20 --what skus --consistency linearizable", "request", &["read a SKU"]),
        ("reads --sessions 200 --skus 20 --placed 20 --what lists", "request", &["list orders", "list SKUs"]),
        ("mixed --sessions 300 --skus 20 --placed 20 --rate 300", "request", &["read a SKU", "read an order", "order"]),
        // An open loop that ends by time. Its reads wait for no disk and no other node.
        (
            "reads --seconds 3 --warmup 0 --skus 20 --what skus --consistency local --rate 10",
            "request",
            &["read a SKU"],
        ),
        ("marketplace --sessions 300 --skus 20 --cart 3", "transaction", &["read a SKU", "order", "payment"]),
    ] {
        let figures = bench(words, &more).await;
        assert_eq!(figures["unit"], unit, "{words}");
        for path in ["/per_second", "/p50_ms", "/p999_ms", "/max_ms", "/seconds"] {
            positive(&figures, path);
        }
        let operations = figures["operations"].as_array().expect("operations");
        for op in ops {
            let found = operations.iter().find(|operation| operation["name"] == *op);
            positive(found.unwrap_or_else(|| panic!("{words}: no {op} in {figures}")), "/per_second");
        }
        let stages = figures["stages"].as_array().expect("stages");
        let of = |name: &str| stages.iter().find(|stage| stage["name"] == name);
        if unit == "order" {
            for path in ["/orders_per_second", "/orders_per_entry", "/log_bytes_per_order"] {
                positive(&figures, path);
            }
            row_bytes += figures["row_bytes_per_order"].as_f64().expect("bytes of rows");
            for name in ["http", "decide", "append", "apply"] {
                positive(of(name).unwrap_or_else(|| panic!("{words}: no {name} in {figures}")), "/mean_us");
            }
        } else {
            assert!(!stages.is_empty(), "{words}: {figures}");
        }
        let drawn = std::fs::read_to_string(&plot).expect("a plot");
        assert!(drawn.starts_with("<svg ") && drawn.ends_with("</svg>\n"), "{words}: {drawn}");
    }
    assert!(row_bytes > 0.0);
    cluster.assert_running();
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_flash_sale_sells_each_unit_once() {
    let _turn = Turn::busy();
    let dir = tempfile::tempdir().expect("a directory");
    let page = dir.path().join("flash.html");
    let figures = bench("flash --units 200 --seconds 60", &[Path::new("--plot"), page.as_path()]).await;
    assert_eq!(figures["operations"][0]["refused"], 8, "each connection stops when the stock is sold out");
    let remarks = figures["remarks"].to_string();
    assert!(remarks.contains(r#"["sold out","after "#) && remarks.contains(r#"["sold twice","0"]"#), "{remarks}");
    // The benchmark started the nodes, so it knows their processor time.
    positive(&figures, "/cpu_us_per_order");
    for node in 0..3 {
        positive(&figures, &format!("/nodes/{node}/memory_bytes"));
        positive(&figures, &format!("/nodes/{node}/per_fsync"));
    }
    let leaders = figures["nodes"].as_array().expect("nodes").iter().filter(|node| node["leads"] == true).count();
    assert_eq!(leaders, 1, "{figures}");
    assert!(std::fs::read_to_string(&page).expect("a page").starts_with("<!doctype html>"));
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn the_benchmark_turns_on_the_mock_provider_in_its_own_cluster() {
    let _turn = Turn::busy();
    let figures = bench("payments --seconds 3 --warmup 0 --skus 20", &[]).await;
    assert_eq!(figures["operations"][2]["name"], "capture");
    positive(&figures, "/orders_per_second");
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn the_benchmark_of_agents_checks_the_ledger_and_measures_the_timers() {
    let _turn = Turn::idle();
    let figures = bench("agents --complete --sessions 50 --skus 20 --rate 50", &[]).await;
    let remarks = figures["remarks"].to_string();
    for expected in [r#"["commissions","#, r#"["delay of releases","p50 "#, r#"["delay of expiry","p50 "#] {
        assert!(remarks.contains(expected), "{remarks}");
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn the_benchmark_of_sockets_measures_frames_and_alerts() {
    let _turn = Turn::busy();
    let figures =
        bench("live --sessions 50 --skus 20 --rate 50 --sockets 10 --with webhook,reports,backups", &[]).await;
    let remarks = figures["remarks"].to_string();
    for expected in [
        r#""10, of which 0 "#,
        r#"["commit to client","p50 "#,
        r#"["alert to channel","p50 "#,
        r#"["commit to webhook","p50 "#,
        r#"["lag of live figures","p50 "#,
        r#"["backup","#,
    ] {
        assert!(remarks.contains(expected), "{remarks}");
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn guests_pay_with_the_fewest_requests_and_with_those_of_each_storefront() {
    let _turn = Turn::busy();
    for scenario in ["checkout --fewest", "storefront", "storefront --sequence 0.8"] {
        let words = format!("{scenario} --protections --connections 4 --skus 5 --sessions 8 --seconds 120 --json");
        assert_eq!(run(&words, &[]).await["remarks"][0][1], "agree with 8 paid and 0 unknown");
    }
}

/// vendurehq/vendure#1738, #3065 and #3508, saleor/saleor#543: simultaneous checkouts paid for more units than there were.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn sixty_guests_get_exactly_twenty_units_from_a_given_program() {
    let _turn = Turn::busy();
    let words = "checkout --units 20 --connections 60 --skus 5 --seconds 60 --json --program";
    let figures = run(words, &[Path::new(BINARY)]).await;
    assert_eq!(figures["refused"], 40);
    assert_eq!(figures["remarks"][0][1], "agree with 20 paid and 0 unknown");
    assert_eq!(figures["remarks"][1][1], "20 of 20 units; 0 are left");
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn visits_of_a_protected_shop_are_reported_by_period() {
    let _turn = Turn::busy();
    let figures =
        run("shop --protections --connections 8 --skus 20 --seconds 2 --period 1 --warmup 0 --json", &[]).await;
    for path in ["/per_second", "/periods/0/memory_bytes", "/periods/1/until_s"] {
        positive(&figures, path);
    }
    assert_eq!(figures["error_share"], 0.0);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_storm_of_callbacks_credits_each_payment_once() {
    let _turn = Turn::busy();
    let figures = run("callbacks --payments 30 --connections 16 --json", &[]).await;
    assert_eq!(figures["remarks"][0][1], "30 of 30 payments");
}
