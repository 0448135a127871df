//! Transfers between locations, and deliveries from suppliers.

use agora_domain::stock::Transfer;
use futures_util::future::join_all;
use http::Method;
use serde_json::{Value, json};

use super::{Bench, Got, ask, get, items, post, text};

const PATH: &str = "/api/v2/stock/transfers";

/// A shop with 10 units at the default location, and an empty store.
struct TwoLocations {
    bench: Bench,
    sku: String,
    store: String,
}

impl TwoLocations {
    async fn start() -> Self {
        let bench = Bench::start().await;
        let store = bench.write(post("/api/v2/locations", json!({"code": "STORE", "name": "Store"}))).await.expect(201);
        Self { sku: bench.sku("TEA", 100, 10).await, store: text(&store["id"]), bench }
    }

    fn body(&self, from: Option<&str>, units: u64) -> Value {
        json!({"from_location_id": from, "to_location_id": self.store, "lines": items(&[(&self.sku, units)])})
    }

    async fn create(&self, from: Option<&str>, units: u64) -> String {
        text(&self.bench.write(post(PATH, self.body(from, units))).await.expect(201)["id"])
    }

    async fn step(&self, id: &str, step: &str) -> Got {
        self.step_with(id, step, json!({})).await
    }

    async fn step_with(&self, id: &str, step: &str, body: Value) -> Got {
        self.bench.write(post(&format!("{PATH}/{id}/{step}"), body)).await
    }

    async fn receive(&self, id: &str, [good, damaged, lost]: [i64; 3]) -> Got {
        let line = json!({"sku_id": self.sku, "quantity": good, "damaged": damaged, "lost": lost});
        self.step_with(id, "receive", json!({"lines": [line]})).await
    }

    /// Returns the figures that are not 0: at the source, between the locations, and at the store.
    async fn stock(&self) -> String {
        let stock = self.bench.send(get(&format!("/api/v2/skus/{}/stock", self.sku))).await.expect(200);
        let figures = |at: &Value| {
            let names = ["on_hand", "reserved", "damaged", "incoming"].into_iter().filter(|name| at[name] != 0);
            names.map(|name| format!("{name} {}", at[name])).collect::<Vec<_>>().join(", ")
        };
        format!("[{}] {} [{}]", figures(&stock["locations"][0]), stock["in_transit"], figures(&stock["locations"][1]))
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn a_transfer_is_shipped_and_received_in_parts() {
    let shop = TwoLocations::start().await;
    let id = shop.create(Some("default"), 8).await;
    assert_eq!(shop.stock().await, "[on_hand 10, reserved 8] 0 [incoming 8]");
    let removal = ask(Method::DELETE, &format!("/api/v2/locations/{}", shop.store)).header("if-match", "*");
    shop.bench.write(removal).await.problem(409, "IN_USE");
    shop.step(&id, "receive").await.problem(409, "INVALID_TRANSITION");

    let ship = |units| shop.step_with(&id, "ship", json!({"lines": items(&[(&shop.sku, units)])}));
    ship(9).await.problem(409, "QUANTITY_EXCEEDED");
    assert_eq!(ship(7).await.expect(200)["status"], "IN_TRANSIT");
    assert_eq!(shop.stock().await, "[on_hand 3] 7 [incoming 7]");
    for step in ["ship", "cancel"] {
        shop.step(&id, step).await.problem(409, "INVALID_TRANSITION");
    }

    assert_eq!(shop.receive(&id, [2, 1, 1]).await.expect(200)["status"], "PARTIALLY_RECEIVED");
    assert_eq!(shop.stock().await, "[on_hand 3] 3 [on_hand 2, damaged 1, incoming 3]");
    assert_eq!(shop.receive(&id, [3, 0, 1]).await.problem(409, "QUANTITY_EXCEEDED")["details"]["available"], 3);
    shop.step_with(&id, "receive", json!({"expected_version": 2})).await.problem(412, "VERSION_MISMATCH");

    let done = shop.step(&id, "receive").await.expect(200);
    assert_eq!(shop.stock().await, "[on_hand 3] 0 [on_hand 5, damaged 1]");
    let line = json!({"sku_id": shop.sku, "quantity": 8, "received": 5, "damaged": 1, "lost": 1, "cancelled": 1});
    assert_eq!((&done["status"], &done["lines"][0]), (&json!("RECEIVED"), &line));
    assert_eq!([0, 1, 2, 3].map(|at| done["history"][at]["units"].clone()), [8, 7, 4, 3]);
    assert_eq!(shop.bench.send(get(&format!("{PATH}/{id}"))).await.expect(200), done);
    shop.step(&id, "receive").await.problem(409, "INVALID_TRANSITION");
}

#[tokio::test(flavor = "multi_thread")]
async fn a_suppliers_units_are_stock_only_when_they_arrive() {
    let shop = TwoLocations::start().await;
    let id = shop.create(None, 50).await;
    assert_eq!(shop.stock().await, "[on_hand 10] 0 [incoming 50]");
    shop.receive(&id, [20, 2, 3]).await.expect(200);
    assert_eq!(shop.stock().await, "[on_hand 10] 0 [on_hand 20, damaged 2, incoming 25]");
    for (query, found) in
        [("status_in=CREATED,PARTIALLY_RECEIVED", 1), ("status_in=RECEIVED", 0), ("location_id=default", 0)]
    {
        let page = shop.bench.send(get(&format!("{PATH}?sku_id={}&{query}", shop.sku))).await.expect(200);
        assert_eq!(page["data"].as_array().unwrap().len(), found, "{query}");
    }
    assert_eq!(shop.step(&id, "cancel").await.expect(200)["status"], "RECEIVED");
    for from in [None, Some("default")] {
        assert_eq!(shop.step(&shop.create(from, 4).await, "cancel").await.expect(200)["status"], "CANCELLED");
    }
    assert_eq!(shop.stock().await, "[on_hand 10] 0 [on_hand 20, damaged 2]");
}

#[tokio::test(flavor = "multi_thread")]
async fn people_who_act_at_once_move_each_unit_once() {
    let shop = TwoLocations::start().await;
    let accepted = |all: Vec<Got>| all.iter().filter(|got| got.status != 409).map(|got| got.status).collect::<Vec<_>>();
    let id = shop.create(Some("default"), 7).await;
    assert_eq!(accepted(join_all([shop.step(&id, "ship"), shop.step(&id, "ship")]).await), [200]);
    assert_eq!(accepted(join_all((0..8).map(|_| shop.receive(&id, [2, 0, 0]))).await), [200; 3]);
    assert_eq!(shop.stock().await, "[on_hand 3] 1 [on_hand 6, incoming 1]");
    let id = shop.create(Some("default"), 1).await;
    assert_eq!(accepted(join_all([shop.step(&id, "ship"), shop.step(&id, "cancel")]).await), [200]);
    assert_eq!(
        accepted(join_all((0..4).map(|_| shop.bench.write(post(PATH, shop.body(Some("default"), 2))))).await),
        [201]
    );
}

#[tokio::test(flavor = "multi_thread")]
async fn an_invalid_transfer_moves_nothing() {
    let shop = TwoLocations::start().await;
    let id = shop.create(None, 3).await;
    let unknown = |prefix: &str| format!("{prefix}_01m7vzb9ad0000000100000006");
    for (field, value, status) in [
        ("to_location_id", json!("default"), 400),
        ("lines", json!([]), 400),
        ("expected_at", json!("soon"), 400),
        ("to_location_id", json!(unknown("loc")), 404),
        ("from_location_id", json!(unknown("loc")), 404),
        ("lines", items(&[(&shop.sku, 1), (&unknown("sku"), 1)]), 404),
        ("lines", items(&[(&shop.sku, 6), (&shop.sku, 5)]), 409),
    ] {
        let mut body = shop.body(Some("default"), 1);
        body[field] = value;
        shop.bench.write(post(PATH, body)).await.expect(status);
    }
    for units in [[0, 0, 0], [2, -1, 0]] {
        shop.receive(&id, units).await.expect(400);
    }
    for lines in [items(&[(&shop.sku, 2), (&shop.sku, 2)]), items(&[(&unknown("sku"), 1)])] {
        shop.step_with(&id, "receive", json!({"lines": lines})).await.problem(409, "QUANTITY_EXCEEDED");
    }
    shop.step(&unknown("trf"), "ship").await.expect(404);
    assert_eq!(shop.stock().await, "[on_hand 10] 0 [incoming 3]");
}

#[tokio::test]
async fn a_transfer_is_overdue_after_its_date_or_two_weeks_in_transit() {
    let shop = TwoLocations::start().await;
    let mut ids = Vec::new();
    for expected_at in ["2020-01-01T00:00:00Z", "2099-01-01T00:00:00Z"] {
        let mut body = shop.body(Some("default"), 1);
        body["expected_at"] = json!(expected_at);
        ids.push(text(&shop.bench.write(post(PATH, body)).await.expect(201)["id"]));
    }
    let overdue = async || {
        let page = shop.bench.send(get(&format!("{PATH}?overdue=1"))).await.expect(200);
        page["data"].as_array().unwrap().iter().map(|one| text(&one["id"])).collect::<Vec<_>>()
    };
    assert!(overdue().await.is_empty());
    for id in &ids {
        shop.step(id, "ship").await.expect(200);
    }
    assert_eq!(overdue().await, ids[..1]);
    shop.step(&ids[0], "receive").await.expect(200);
    assert!(overdue().await.is_empty());

    let id = ids[1].strip_prefix("trf_").unwrap().parse().unwrap();
    let slow: Transfer = shop.bench.state.shop.read_local().unwrap().content(id).unwrap().unwrap();
    assert_eq!([13, 15].map(|days| slow.is_overdue(slow.history[1].at.ms() + days * 86_400_000)), [false, true]);
}

#[tokio::test]
async fn a_delivery_without_a_date_is_overdue_two_weeks_after_its_first_receipt() {
    let shop = TwoLocations::start().await;
    let id = shop.create(None, 10).await;
    shop.receive(&id, [5, 0, 0]).await.expect(200);
    let id = id.strip_prefix("trf_").unwrap().parse().unwrap();
    let open: Transfer = shop.bench.state.shop.read_local().unwrap().content(id).unwrap().unwrap();
    assert_eq!([13, 15].map(|days| open.is_overdue(open.history[1].at.ms() + days * 86_400_000)), [false, true]);
}
