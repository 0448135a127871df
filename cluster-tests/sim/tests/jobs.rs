//! The jobs of the API in the simulation. A process can simulate only one cluster, so this program
//! has one test.

use std::{collections::BTreeSet, sync::Arc, thread, time::Duration};

use agora_actors::{
    RaftConfig, ShopConfig,
    domain::{
        app::App,
        document::DocumentId,
        id::PrefixedId,
        pricing::{RateAnswer, RateQuestion},
    },
};
use agora_history::NodeId;
use agora_scenario::{
    admin::Admin,
    cluster::{Act, Cluster, HttpRequest},
};
use agora_sim::{cluster::SimCluster, driver::Driver, entropy, machine::Plan, trace::Trace};
use bytes::Bytes;
use http::Method;
use serde_json::{Value, json};
use tokio::time::{Instant, sleep};

const SEED: u64 = 1;
const PRODUCTS: u64 = 600;
/// A GIF file of one pixel.
const PICTURE: &[u8] = b"GIF89a\x01\0\x01\0\x80\0\0\0\0\0\xff\xff\xff,\0\0\0\0\x01\0\x01\0\0\x02\x02\x44\x01\0;";
const TIMEOUT: Duration = Duration::from_secs(20);
/// Maximum duration of the test in simulated time.
const RUN_MAX: Duration = Duration::from_secs(300);

/// Repeats a request until it succeeds. The path is its idempotency key.
async fn send(cluster: &SimCluster, node: NodeId, method: Method, path: &str, body: impl Into<Bytes>) -> Value {
    let headers = [
        ("authorization", format!("Bearer {}", cluster.keys().0)),
        ("content-type", "application/json".to_owned()),
        ("idempotency-key", path.to_owned()),
    ];
    let headers = headers.map(|(name, value)| (name.to_owned(), value)).into();
    let request = HttpRequest { method, path: format!("/api/v2/{path}"), headers, body: body.into() };
    loop {
        if let Ok(response) = cluster.send(node, request.clone(), TIMEOUT).await
            && response.status < 500
        {
            assert!(response.status < 300, "{path}: {}", String::from_utf8_lossy(&response.body));
            return serde_json::from_slice(&response.body).unwrap();
        }
        sleep(Duration::from_millis(100)).await;
    }
}

async fn until(cluster: &SimCluster, node: NodeId, path: &str, is_done: impl Fn(&Value) -> bool) -> Value {
    loop {
        let body = send(cluster, node, Method::GET, path, String::new()).await;
        if is_done(&body) {
            return body;
        }
        sleep(Duration::from_millis(20)).await;
    }
}

/// The upload makes one other node copy the picture. The third one has only its job, because a request
/// with `only-if-cached` starts no copy.
async fn every_node_gets_a_picture(cluster: &SimCluster, uploader: NodeId) {
    let file = send(cluster, uploader, Method::POST, "files", PICTURE).await;
    let request = HttpRequest {
        method: Method::GET,
        path: format!("/media/{}", file["hash"].as_str().unwrap()),
        headers: vec![("cache-control".to_owned(), "only-if-cached".to_owned())],
        body: Bytes::new(),
    };
    let deadline = Instant::now() + TIMEOUT;
    for node in cluster.nodes() {
        while !cluster.send(node, request.clone(), TIMEOUT).await.is_ok_and(|response| response.body == PICTURE) {
            assert!(Instant::now() < deadline, "node {node} has not copied the picture");
            sleep(Duration::from_millis(100)).await;
        }
    }
}

/// Each node has received another fee, and all charge the leader's. The simulation has no outside world, so the fees
/// are put into the caches.
async fn a_retry_keeps_the_first_answer_of_an_app(cluster: &SimCluster) {
    let leader = Admin::new(Arc::new(cluster.clone())).wait_for_leader(TIMEOUT).await.unwrap();
    let first = leader % 3 + 1;
    let second = first % 3 + 1;
    let create = async |path: &str, body: Value| send(cluster, first, Method::POST, path, body.to_string()).await;

    let app =
        create("apps", json!({"name": "Rates", "url": "https://localhost", "capabilities": ["SHIPPING_RATES"]})).await;
    let zones = json!([{"regions": ["*"], "first_fee_minor": 900}]);
    let template = create("shipping-templates", json!({"code": "POST", "by": "WEIGHT", "zones": zones})).await;
    let method = json!({"code": "POST", "template_id": template["id"], "app": {"app_id": app["id"], "service": "A"}});
    let method = create("shipping-methods", method).await;
    let variant = json!({"code": "LAMP", "price": {"amount": 1_000, "currency": "CNY"}, "on_hand": 1});
    let lamp = create("products", json!({"title": "Lamp", "status": "ACTIVE", "variants": [variant]})).await;
    let buyer = create("customers", json!({"name": "Ada", "email": "ada@example.com"})).await;

    let to = json!({"name": "Ada", "country": "DE", "postal_code": "10115", "city": "Berlin", "line1": "Road 1"});
    let line = json!({"sku_code": "LAMP", "quantity": 1, "weight_g": 0, "tax_class": "standard"});
    let question = RateQuestion {
        app: DocumentId::<App>::parse_prefixed(app["id"].as_str().unwrap()).unwrap().uid(),
        is_about_tax: false,
        goods: serde_json::from_value(json!({"currency": "CNY", "to": to, "lines": [line]})).unwrap(),
    };
    let receive_fees = |base_minor: u64| {
        for node in cluster.nodes() {
            let shop = cluster.machine(node).unwrap().shop().unwrap();
            let rates = json!({"rates": [{"service": "A", "fee_minor": base_minor + node, "currency": "CNY"}]});
            let answer = RateAnswer::Shipping(serde_json::from_value(rates).unwrap());
            shop.rates().put(question.key(), answer, i64::MAX / 2);
        }
    };
    receive_fees(0);
    until(cluster, second, "customers", |page| page["data"] != json!([])).await;

    let items = json!([{"sku_id": lamp["variants"][0]["sku_id"], "quantity": 1}]);
    let order = json!({"user_id": buyer["id"], "items": items, "address": to, "shipping_method_id": method["id"]});
    let quote = send(cluster, second, Method::POST, "quotes", order.to_string()).await;
    let placed = create("orders", order.clone()).await;
    for bill in [&quote, &placed] {
        assert_eq!(bill["totals"]["grand_total"]["amount"], 1_000 + leader);
    }

    receive_fees(100);
    cluster.act(Act::Kill(BTreeSet::from([leader]))).await.unwrap();
    assert_eq!(send(cluster, second, Method::POST, "orders", order.to_string()).await["totals"], placed["totals"]);
}

async fn kill_the_leader_during_an_import(cluster: SimCluster) -> turmoil::Result {
    let leader = Admin::new(Arc::new(cluster.clone())).wait_for_leader(TIMEOUT).await.unwrap();
    let other = leader % 3 + 1;
    let rows = (0..PRODUCTS).map(|number| format!("T-{number},Tea {number},9.90\n"));
    let file = "SKU,Name,Price\n".to_owned() + &rows.collect::<String>();
    let import = send(&cluster, other, Method::POST, "imports?currency=CNY&decimal=point", file).await;
    let import = format!("imports/{}", import["id"].as_str().unwrap());
    let begun = until(&cluster, other, &import, |import| import["status"] != "WAITING").await;
    assert_eq!(begun["status"], "RUNNING");
    until(&cluster, other, "skus?limit=1", |page| page["data"] != json!([])).await;
    cluster.act(Act::Kill(BTreeSet::from([leader]))).await.unwrap();

    let window = json!({"provider": "mock", "window": "1h"}).to_string();
    let window = send(&cluster, other, Method::POST, "reconciliations", window).await;
    let window = format!("reconciliations/{}", window["id"].as_str().unwrap());
    assert_eq!(until(&cluster, other, &window, |window| window["status"] != "RUNNING").await["status"], "MATCHED");
    let ended = until(&cluster, other, &import, |import| import["status"] != "RUNNING").await;
    assert_eq!((&ended["status"], &ended["errors"]), (&json!("COMPLETED"), &json!(0)), "{ended}");
    assert_eq!(ended["results"]["products"]["created"], PRODUCTS, "{ended}");

    cluster.act(Act::Start(leader)).await.unwrap();
    until(&cluster, leader, "skus?limit=1", |page| page["data"] != json!([])).await;
    every_node_gets_a_picture(&cluster, other).await;
    a_retry_keeps_the_first_answer_of_an_app(&cluster).await;
    Ok(())
}

#[test]
fn imports_reconciliations_and_copies_of_pictures_finish_after_the_leader_is_killed() {
    let simulate = || {
        entropy::seed_this_thread(SEED);
        let plan = Plan { seed: SEED, first: vec![1, 2, 3], shop: ShopConfig::default(), raft: RaftConfig::default() };
        let cluster = SimCluster::new(plan, Trace::new(false));
        let mut driver = Driver::new(cluster.clone(), SEED, RUN_MAX);
        driver.client(kill_the_leader_during_an_import(cluster.clone()));
        let ended = driver.run();
        // The nodes must not be dropped outside the simulation.
        std::mem::forget(driver);
        assert!(ended.is_ok() && cluster.findings().is_empty(), "{ended:?}\n{}", cluster.evidence());
    };
    thread::Builder::new().stack_size(32 * 1024 * 1024).spawn(simulate).unwrap().join().unwrap();
}
