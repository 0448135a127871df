//! Price lists, and the price that a customer pays.

use super::*;

const LISTS: &str = "/api/v2/price-lists";

fn put(path: &str, version: u64, body: Value) -> Ask {
    ask(Method::PUT, path).json(&body).header("if-match", &format!("\"v{version}\""))
}

impl Bench {
    /// Creates a price list with one price.
    async fn price_list(&self, body: Value, sku: &str, price_minor: i64) -> Value {
        let list = self.write(post(LISTS, body)).await.expect(201);
        let path = format!("{LISTS}/{}/prices", text(&list["id"]));
        let prices = json!({"prices": [{"sku_id": sku, "price_minor": price_minor}]});
        self.write(put(&path, 1, prices)).await.expect(200)
    }

    /// Returns the candidates as texts such as `GOLD 9000 CHOSEN`.
    async fn prices(&self, query: &str) -> Vec<String> {
        let path = format!("/api/v2/prices/resolve?{query}");
        let resolved = self.send(get(&path).header("consistency", "leader")).await.expect(200);
        let candidates = resolved["candidates"].as_array().unwrap();
        assert_eq!(resolved["price"], candidates[0]["price"]);
        let show = |one: &Value| {
            let list = one["price_list"].as_str().unwrap_or("-");
            format!("{list} {} {}", one["price"]["amount"], one["why"].as_str().unwrap())
        };
        candidates.iter().map(show).collect()
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn a_customer_pays_the_lowest_price_that_applies() {
    let bench = Bench::start().await;
    let sku = bench.sku("T", 10_000, 0).await;
    let gold =
        bench.price_list(json!({"code": "GOLD", "name": "Gold", "customer_levels": ["GOLD"]}), &sku, 9_000).await;
    assert_eq!((&gold["currency"], &gold["status"], &gold["version"]), (&json!("CNY"), &json!("ACTIVE"), &json!(2)));
    assert_eq!(gold["prices"], json!([{"sku_id": sku, "min_quantity": 1, "price_minor": 9000}]));
    let week = json!({"code": "WEEK", "name": "Sale", "starts_at": "2026-03-09", "ends_at": "2026-03-15"});
    let week = bench.price_list(week, &sku, 8_000).await;
    assert_eq!(week["starts_at"], "2026-03-08T16:00:00.000Z", "the shop is in Shanghai");
    assert_eq!(week["ends_at"], "2026-03-15T16:00:00.000Z");

    let at = |time: &str| format!("sku_id={sku}&at={time}");
    let in_march = at("2026-03-15T15:59:59Z");
    assert_eq!(bench.prices(&in_march).await, ["WEEK 8000 CHOSEN", "- 10000 NOT_LOWEST", "GOLD 9000 WRONG_CUSTOMER"]);
    let gold_in_april = format!("{}&level=GOLD", at("2026-04-01T00:00:00Z"));
    assert_eq!(bench.prices(&gold_in_april).await, ["GOLD 9000 CHOSEN", "- 10000 NOT_LOWEST", "WEEK 8000 ENDED"]);

    let path = |list: &Value| format!("{LISTS}/{}", text(&list["id"]));
    bench.write(patch(&path(&week), 2, json!({"status": "PAUSED"}))).await.expect(200);
    assert_eq!(bench.prices(&in_march).await, ["- 10000 CHOSEN", "GOLD 9000 WRONG_CUSTOMER"]);
    let ten = json!({"prices": [{"sku_id": sku, "min_quantity": 10, "price_minor": 7000}, {"sku_id": sku, "price_minor": 0}]});
    bench.write(put(&format!("{}/prices", path(&gold)), 2, ten)).await.expect(200);
    let member = format!("sku_id={sku}&level=GOLD&qty=9&customer_id={}", bench.account(0).await);
    assert_eq!(bench.prices(&member).await, ["GOLD 0 CHOSEN", "- 10000 NOT_LOWEST", "GOLD 7000 MIN_QUANTITY"]);

    let in_usd = format!("/api/v2/prices/resolve?sku_id={sku}&currency=USD");
    let none = bench.send(get(&in_usd)).await.problem(409, "SKU_NOT_SELLABLE");
    assert_eq!(none["details"]["reason"], "NO_PRICE");
    for bad in ["", "sku_id=T", &format!("sku_id={sku}&qty=0"), &format!("sku_id={sku}&at=tomorrow")] {
        bench.send(get(&format!("/api/v2/prices/resolve?{bad}"))).await.problem(400, "VALIDATION_FAILED");
    }
    let other = |ids: &str| format!("/api/v2/prices/resolve?{ids}");
    bench.send(get(&other("sku_id=sku_00000000000000000000000009"))).await.problem(404, "NOT_FOUND");
    let nobody = format!("sku_id={sku}&customer_id=acc_00000000000000000000000009");
    bench.send(get(&other(&nobody))).await.problem(404, "NOT_FOUND");
}

#[tokio::test(flavor = "multi_thread")]
async fn invalid_price_lists_are_rejected_with_the_place_of_the_error() {
    let bench = Bench::start().await;
    let sku = bench.sku("T", 10_000, 0).await;
    let with = |name: &str, value: Value| {
        let mut body = json!({"code": "A", "name": "A"});
        body[name] = value;
        body
    };
    for (body, code, pointer) in [
        (json!({"name": "A"}), "VALIDATION_FAILED", "/code"),
        (with("code", json!("gold")), "VALIDATION_FAILED", "/code"),
        (with("name", json!("x".repeat(500))), "VALIDATION_FAILED", "/name"),
        (with("currency", json!("yuan")), "VALIDATION_FAILED", "/currency"),
        (with("customer_levels", json!(["GOLD", "gold"])), "VALIDATION_FAILED", "/customer_levels/1"),
        (with("starts_at", json!("2026-02-30")), "VALIDATION_FAILED", "/starts_at"),
        (with("status", json!("ENDED")), "VALIDATION_FAILED", "/status"),
        (with("prices", json!([])), "UNKNOWN_FIELD", "/prices"),
        (
            json!({"code": "A", "name": "A", "starts_at": "2026-03-09", "ends_at": "2026-03-08"}),
            "VALIDATION_FAILED",
            "/ends_at",
        ),
    ] {
        let problem = bench.write(post(LISTS, body)).await.problem(400, code);
        assert_eq!(problem["errors"][0]["pointer"], pointer, "{problem}");
    }
    let list = bench.write(post(LISTS, with("ends_at", json!("2026-03-08T00:00:00Z")))).await.expect(201);
    bench.write(post(LISTS, with("name", json!("B")))).await.problem(409, "DUPLICATE_EXTERNAL_ID");
    let path = format!("{LISTS}/{}", text(&list["id"]));
    let late = bench.write(patch(&path, 1, json!({"starts_at": "2026-03-08T00:00:00Z"}))).await;
    assert_eq!(late.problem(400, "VALIDATION_FAILED")["errors"][0]["pointer"], "/ends_at");
    let open = bench.write(patch(&path, 1, json!({"ends_at": null, "starts_at": "2027-01-01"}))).await.expect(200);
    assert_eq!((&open["ends_at"], &open["version"]), (&Value::Null, &json!(2)));
    assert_eq!(bench.send(get(LISTS).header("consistency", "leader")).await.expect(200)["data"][0], open);

    let price = |sku: &str| json!({"sku_id": sku, "price_minor": 1});
    let prices = format!("{path}/prices");
    for (body, pointer) in [
        (json!({"prices": [price("T")]}), "/prices/0/sku_id"),
        (json!({"prices": [price("sku_00000000000000000000000009")]}), "/prices/0/sku_id"),
        (json!({"prices": [price(&sku), price(&sku)]}), "/prices/1"),
        (json!({"prices": [{"sku_id": sku, "price_minor": -1}]}), "/prices/0/price_minor"),
        (json!({"prices": [{"sku_id": sku, "price_minor": 1, "min_quantity": 0}]}), "/prices/0/min_quantity"),
        (json!({}), "/prices"),
    ] {
        let problem = bench.write(put(&prices, 2, body)).await.problem(400, "VALIDATION_FAILED");
        assert_eq!(problem["errors"][0]["pointer"], pointer, "{problem}");
    }
    let one = json!({"prices": [price(&sku)]});
    bench.write(put(&prices, 1, one.clone())).await.problem(412, "VERSION_MISMATCH");
    bench.write(put(&prices, 2, one.clone()).without("if-match")).await.problem(428, "PRECONDITION_REQUIRED");
    bench.write(put(&format!("{LISTS}/prl_00000000000000000000000009/prices"), 1, one)).await.problem(404, "NOT_FOUND");
}

#[tokio::test(flavor = "multi_thread")]
async fn a_retry_gets_its_answer_after_the_time_zone_and_the_currency_have_changed() {
    let bench = Bench::start().await;
    let list = json!({"code": "NEW", "name": "New year", "starts_at": "2027-01-01"});
    let new = post(LISTS, list.clone()).key("new");
    let created = bench.write(new.clone()).await;
    let end = patch(created.header("location").unwrap(), 1, json!({"ends_at": "2027-01-02"})).key("end");
    let ended = bench.write(end.clone()).await;
    let table = "SKU,Name,Price\nT-1,Tea,9.90\n";
    let import = ask(Method::POST, "/api/v2/imports?currency=CNY").bytes(table).key("import");
    let imported = bench.write(import.clone()).await;
    assert_eq!((created.status, ended.status, imported.status), (201, 200, 202));

    let moved = json!({"time_zone": "Europe/Berlin", "currency": "EUR"});
    bench.write(patch("/api/v2/settings", 1, moved)).await.expect(200);
    for (request, first) in [(new, created), (end, ended), (import, imported)] {
        assert_eq!(bench.write(request).await.expect(first.status), first.json());
    }
    let other = agora_api_base::response::schema::merge([list, json!({"name": "Other"})]);
    bench.write(post(LISTS, other).key("new")).await.problem(422, "IDEMPOTENCY_KEY_REUSED");
}
