//! The forecast, the restock advice, the stock report and drops, in a shop whose clock leaps by weeks.

use std::{sync::Arc, time::Duration};

use agora_api_base::{config::ApiConfig, response::time::ShopZone};
use agora_api_reports::check_drops;
use agora_domain::time::{DAY_MS, MINUTE_MS};
use agora_raft::Clock;
use http::Method;
use serde_json::{Value, json};

use crate::tests::{
    Bench, Got, ask, get, items, money, post,
    reconciliations::{ShiftedClock, shiftable_world},
    sign_in::with,
    text,
};

pub(super) struct LeapingShop {
    pub(super) bench: Bench,
    clock: Arc<ShiftedClock>,
    buyer: String,
    tea: String,
    opened_ms: i64,
}

fn zone() -> ShopZone {
    ShopZone::named(Some("Asia/Shanghai"))
}

impl LeapingShop {
    /// Opens at noon three weeks ago, with 100 units of tea.
    pub(super) async fn open() -> Self {
        let (world, clock) = shiftable_world();
        let opened_ms = zone().day_start(clock.wall_ms(), -21) + DAY_MS / 2 + MINUTE_MS;
        clock.skip(opened_ms - clock.wall_ms());
        let mut config = ApiConfig::default();
        config.notifications.preview = true;
        let bench = Bench::in_world(config, world).await;
        let (buyer, tea) = (bench.account(100_000).await, bench.sku("TEA", 100, 100).await);
        Self { bench, clock, buyer, tea, opened_ms }
    }

    /// Returns when log time has followed.
    pub(super) async fn leap(&self, ms: i64) {
        self.clock.leap(&self.bench, ms).await;
    }

    fn date(&self, day: i64) -> String {
        zone().written(self.opened_ms + day * DAY_MS, "%Y-%m-%d")
    }

    async fn post(&self, path: &str, body: Value) -> Got {
        self.bench.write(post(&format!("/api/v2{path}"), body)).await
    }

    async fn replace(&self, method: Method, path: &str, body: Value) {
        let request = ask(method, &format!("/api/v2{path}")).json(&body).header("if-match", "*");
        self.bench.write(request).await.expect(200);
    }

    async fn get(&self, path: &str) -> Got {
        self.bench.send(get(&format!("/api/v2/reports/{path}"))).await
    }

    async fn report(&self, path: &str) -> Value {
        self.get(path).await.expect(200)
    }

    /// Returns the secret of a new key.
    async fn key(&self, mut fields: Value) -> String {
        fields["name"] = json!("Analyst");
        text(&self.post("/api-keys", fields).await.expect(201)["secret"])
    }

    async fn sell(&self, lines: &[(&str, u64)]) {
        let number = text(&self.bench.place(&self.buyer, lines).await.expect(201)["order_no"]);
        self.post(&format!("/orders/{number}/pay"), json!({"provider": "balance"})).await.expect(200);
        self.post(&format!("/orders/{number}/ship"), json!({})).await.expect(200);
    }

    /// Sells 7 units of tea from the location East on day 0, and as a bundle on day 7. The cups sell out
    /// on day 0. Returns on day 14, with the ids of East and the cups.
    async fn trade_two_weeks(&self) -> (String, String) {
        let east = self.post("/locations", json!({"code": "EAST", "name": "=East", "priority": 10})).await;
        let east = text(&east.expect(201)["id"]);
        self.post("/stock/receive", json!({"location_id": east, "lines": items(&[(&self.tea, 14)])})).await.expect(200);
        let (cup, bundle) = (self.bench.sku("CUP", 100, 3).await, self.bench.sku("BOX", 1_000, 0).await);
        self.replace(Method::PUT, &format!("/skus/{bundle}/policy"), json!({"bundle": items(&[(&self.tea, 7)])})).await;
        self.sell(&[(&self.tea, 7)]).await;
        self.sell(&[(&cup, 3)]).await;
        self.leap(7 * DAY_MS).await;
        self.sell(&[(&bundle, 1)]).await;
        self.leap(7 * DAY_MS).await;
        self.bench.until("/api/v2/reports/forecast", |report| report["building"] == false).await;
        (east, cup)
    }
}

fn columns(list: &Value, names: &[&str]) -> Value {
    list.as_array().unwrap().iter().map(|item| names.iter().map(|name| item[name].clone()).collect::<Value>()).collect()
}

#[tokio::test(flavor = "multi_thread")]
async fn the_forecast_counts_components_and_leaves_out_days_without_stock() {
    let shop = LeapingShop::open().await;
    let empty = shop.report("forecast").await;
    assert_eq!((&empty["units"]["no_forecast"], &empty["units"]["history"]), (&json!("TOO_FEW_DAYS"), &json!([])));
    let (_, cup) = shop.trade_two_weeks().await;

    let tea = shop.report(&format!("forecast?sku_id={}", shop.tea)).await;
    assert_eq!((&tea["name"], &tea["units"]["known_days"]), (&json!("goods TEA"), &json!(14)));
    assert_eq!(tea["units"]["history"][7], json!({"date": shop.date(7), "actual": 7.0}));
    assert_eq!(tea["units"]["days"][0], json!({"date": shop.date(14), "expected": 7.0, "low": 7.0, "high": 7.0}));
    assert_eq!((&tea["units"]["total"]["expected"], &tea["net_sales"]), (&json!(7.0), &json!([])));

    let on_idle_day = shop.report(&format!("forecast?as_of={}", shop.date(10))).await;
    assert_eq!(on_idle_day["from"], format!("{}T00:00:00+08:00", shop.date(10)));

    let cups = shop.report(&format!("forecast?sku_id={cup}")).await["units"].take();
    assert_eq!((&cups["known_days"], &cups["no_forecast"]), (&json!(1), &json!("TOO_FEW_DAYS")));
    assert_eq!(cups["history"][1], json!({"date": shop.date(1), "actual": null}));

    let sales = shop.report("forecast").await["net_sales"][0].take();
    assert_eq!((&sales["currency"], &sales["total"]["expected"]), (&json!("CNY"), &json!(1_000.0)));
    assert!(
        String::from_utf8_lossy(&shop.bench.send(get("/metrics")).await.body).contains("\nagora_forecast_units 8.")
    );
    shop.get("forecast?sku_id=tea").await.expect(400);
    for as_of in ["0".to_owned(), shop.date(-1)] {
        let problem = shop.get(&format!("forecast?as_of={as_of}")).await.expect(400);
        assert_eq!(problem["errors"][0]["code"], "OUT_OF_RANGE");
    }

    // Sold-out days are stock, which a region does not have.
    let secret = shop.key(json!({"permissions": ["reports:read"], "report_scope": {"regions": ["CN"]}})).await;
    let address = json!({"name": "Buyer", "phone": "13800138000", "country": "CN", "region": "CN-33", "city": "Hangzhou", "line1": "1 Example Road"});
    let pot = shop.bench.sku("POT", 100, 1).await;
    let order = json!({"user_id": shop.buyer, "items": items(&[(&pot, 1)]), "address": address});
    let number = text(&shop.post("/orders", order).await.expect(201)["order_no"]);
    shop.post(&format!("/orders/{number}/pay"), json!({"provider": "balance"})).await.expect(200);
    shop.leap(2 * DAY_MS).await;
    let path = format!("/api/v2/reports/forecast?sku_id={pot}");
    for (request, days) in [(get(&path), json!([[1.0], [null]])), (with(get(&path), &secret), json!([[1.0], [0.0]]))] {
        assert_eq!(columns(&shop.bench.send(request).await.expect(200)["units"]["history"], &["actual"]), days);
    }
    shop.get("forecast?product_id=prd_01m7vzb9ad0000000100000006").await.expect(404);
}

#[tokio::test(flavor = "multi_thread")]
async fn a_scope_by_category_changes_neither_the_forecast_nor_the_advice_of_a_sku() {
    let shop = LeapingShop::open().await;
    let category = shop.post("/categories", json!({"name": "Pots"})).await.expect(201)["id"].take();
    let variant = json!({"code": "POT", "price": money(100), "on_hand": 8});
    let product = json!({"title": "Pot", "status": "ACTIVE", "category_ids": [category], "variants": [variant]});
    let pot = text(&shop.post("/products", product).await.expect(201)["variants"][0]["sku_id"]);
    shop.sell(&[(&shop.tea, 20)]).await;
    shop.leap(DAY_MS).await;
    let number = text(&shop.bench.place(&shop.buyer, &[(&pot, 7)]).await.expect(201)["order_no"]);
    shop.post(&format!("/orders/{number}/pay"), json!({"provider": "balance"})).await.expect(200);
    shop.leap(14 * DAY_MS).await;
    shop.bench.until("/api/v2/reports/forecast", |report| report["building"] == false).await;
    let secret = shop.key(json!({"permissions": ["reports:read"], "report_scope": {"category_ids": [category]}})).await;
    for (report, field, proof) in [("forecast", "units", "/days/0"), ("restock", "data", "/0")] {
        let path = format!("/api/v2/reports/{report}?sku_id={pot}");
        let whole = shop.bench.send(get(&path)).await.expect(200);
        assert!(whole[field].pointer(proof).is_some(), "{whole}");
        assert_eq!(shop.bench.send(with(get(&path), &secret)).await.expect(200)[field], whole[field]);
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn a_scope_has_the_forecast_of_a_product_in_any_of_its_categories_and_of_its_former_variants() {
    let shop = LeapingShop::open().await;
    let mut categories = Vec::new();
    for name in ["Pots", "Gifts", "Books"] {
        categories.push(shop.post("/categories", json!({"name": name})).await.expect(201)["id"].take());
    }
    let variant = |size: &str| json!({"code": size, "price": money(100), "options": [size]});
    let product = json!({"title": "Pot", "category_ids": categories[..2], "options": ["Size"], "variants": [variant("S"), variant("L")]});
    let product = shop.post("/products", product).await.expect(201);
    let id = text(&product["id"]);
    let former = text(&product["variants"][1]["sku_id"]);
    let only_small = json!({"variants": [{"sku_id": product["variants"][0]["sku_id"]}]});
    let change = ask(Method::PATCH, &format!("/api/v2/products/{id}")).json(&only_small);
    shop.bench.write(change.header("if-match", "*")).await.expect(200);

    for (category, status) in categories.iter().zip([200, 200, 403]) {
        let key =
            shop.key(json!({"permissions": ["reports:read"], "report_scope": {"category_ids": [category]}})).await;
        for goods in [format!("product_id={id}"), format!("sku_id={former}")] {
            shop.bench.send(with(get(&format!("/api/v2/reports/forecast?{goods}")), &key)).await.expect(status);
        }
    }
}

/// odoo/odoo #69635 and OCA/purchase-workflow #2383: goods that were already ordered were proposed
/// again. odoo/odoo #78711: opening the list again doubled a quantity. OCA/stock-logistics-warehouse
/// #582: the lead time was ignored.
#[tokio::test(flavor = "multi_thread")]
async fn advice_that_is_followed_disappears() {
    let shop = LeapingShop::open().await;
    let (east, _) = shop.trade_two_weeks().await;
    let report = shop.report("restock").await;
    let figures = ["sku_code", "location_id", "days_of_cover", "demand", "reorder"];
    assert_eq!(columns(&report["data"], &figures), json!([["TEA", east, 0.0, 14, 0]]));
    assert_eq!((&report["move_units"], &report["skus_without_forecast"]), (&json!(14), &json!(1)));
    assert_eq!(shop.report("restock").await["data"], report["data"]);
    assert_eq!(shop.report("restock?location_id=default").await["data"], json!([]));
    let file = String::from_utf8_lossy(&shop.get("restock?format=csv").await.body).into_owned();
    assert!(file.contains("East") && !file.contains(",=East"), "{file}");

    // Two clients follow it at once, and one of them again later.
    let (advised, other) =
        (&report["data"][0]["moves"][0]["transfer"], shop.key(json!({"permissions": ["stock:write"]})).await);
    let follow = || shop.bench.write(with(post("/api/v2/stock/transfers", advised.clone()), &other));
    let (first, second) = tokio::join!(shop.post("/stock/transfers", advised.clone()), follow());
    let transfer = first.expect(201);
    for again in [second, follow().await] {
        assert_eq!(again.expect(201)["id"], transfer["id"]);
    }
    assert_eq!(shop.report("restock").await["data"], json!([]));
    shop.post(&format!("/stock/transfers/{}/ship", text(&transfer["id"])), json!({})).await.expect(200);
    assert_eq!(shop.report("restock").await["data"], json!([]));

    let far = shop.report("restock?lead_time_days=203").await["data"].take();
    assert_eq!(columns(&far, &["demand", "incoming", "in_transit", "reorder"]), json!([[210, 14, 14, 110]]));
    for body in [&far[0]["moves"][0]["transfer"], &far[0]["delivery"], &far[0]["delivery"]] {
        shop.post("/stock/transfers", body.clone()).await.expect(201);
    }
    let transfers = shop.bench.send(get("/api/v2/stock/transfers")).await.expect(200);
    assert_eq!(transfers["data"].as_array().unwrap().len(), 3);
    assert_eq!(shop.report("restock?lead_time_days=203").await["data"], json!([]));
    for days in ["0", "366", "-1", "soon"] {
        shop.get(&format!("restock?lead_time_days={days}")).await.expect(400);
    }
}

/// woocommerce/woocommerce #67805 and inventree/InvenTree #4752: units were counted twice.
/// frappe/erpnext #7618: two views of the stock had different values.
#[tokio::test(flavor = "multi_thread")]
async fn every_grouping_of_the_stock_has_the_same_total() {
    let shop = LeapingShop::open().await;
    shop.bench.sku("GIFT", 0, 5).await;
    let (east, _) = shop.trade_two_weeks().await;
    let path = |dim: &str| format!("stock?from={}&to={}&dim={dim}", shop.date(1), shop.date(10));
    shop.bench.receive(&[(&shop.tea, 1_000)]).await.expect(200);
    shop.replace(Method::PUT, &format!("/stock/costs/{}", shop.tea), json!({"unit_cost": money(40)})).await;
    for dim in ["category", "product", "sku", "location"] {
        let totals = json!([shop.report(&path(dim)).await["totals"].take()]);
        let figures = ["opening_units", "closing_units", "units_sold", "retail_value", "unpriced_units"];
        assert_eq!(columns(&totals, &figures), json!([[112, 105, 7, [money(10_000)], 5]]), "{dim}");
        assert_eq!(columns(&totals, &["cost_value", "skus_without_cost"]), json!([[[money(4_000)], 1]]), "{dim}");
    }
    let skus = shop.report(&path("sku")).await["data"].take();
    assert_eq!(columns(&skus, &["sku_code", "closing_units"]), json!([["TEA", 100], ["GIFT", 5]]));
    assert_eq!((&skus[0]["turnover"]["numerator"], &skus[0]["turnover"]["denominator"]), (&json!(14), &json!(207)));
    assert_eq!(
        (&skus[0]["days_of_stock"]["numerator"], &skus[1]["days_of_stock"]["value"]),
        (&json!(1_000), &Value::Null)
    );
    assert!(skus[1]["cell"].is_null());
    // The tea was sold in a bundle, which keeps its price.
    let drilled = shop.report(&format!("drill?cell={}", text(&skus[0]["cell"]))).await;
    assert_eq!(drilled["orders"][0]["figures"]["units"], 7);
    let all = text(&shop.report(&path("sku")).await["totals"]["cell"]);
    for level in ["category", "sku", "orders"] {
        let figures = shop.report(&format!("drill?cell={all}&level={level}")).await["totals"][0]["figures"].take();
        assert_eq!((&figures["units"], &figures["net_sales"]), (&json!(7), &money(1_000)), "{level}");
    }
    let places = shop.report(&path("location")).await["data"].take();
    assert_eq!(columns(&places, &["key", "opening_units", "units_sold"]), json!([["default", 105, 0], [east, 7, 7]]));

    let category = shop.post("/categories", json!({"name": "Cups"})).await.expect(201)["id"].take();
    for (scope, stock_status) in [(json!({"category_ids": [category]}), 200), (json!({"regions": ["DE"]}), 403)] {
        let secret = shop.key(json!({"permissions": ["reports:read"], "report_scope": scope})).await;
        let read = async |path: &str| shop.bench.send(with(get(&format!("/api/v2/reports/{path}")), &secret)).await;
        for report in [path("sku"), "restock".to_owned()] {
            assert!(read(&report).await.expect(stock_status)["data"][0].is_null());
        }
        read(&format!("forecast?sku_id={}", shop.tea)).await.expect(if stock_status == 200 { 403 } else { 200 });
        let cups = read(&format!("forecast?category_id={}", text(&category))).await.expect(200);
        assert!(cups["units"]["history"].as_array().unwrap().iter().all(|day| day["actual"] == 0.0), "{cups}");
        read("drops").await.expect(403);
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn turnover_begins_with_the_first_stock_and_counts_neither_past_orders_nor_bundles() {
    let shop = LeapingShop::open().await;
    let lines = json!([{"name": "Tea", "sku_code": "TEA", "quantity": 500, "unit_price_minor": 100}]);
    let past = json!({
        "source": "old", "number": "1", "placed_at": shop.date(-5) + "T00:00:00Z", "payment_status": "PAID",
        "currency": "CNY", "total_minor": 50_000, "lines": lines,
    });
    shop.post("/past-orders", past).await.expect(201);
    shop.sell(&[(&shop.tea, 20)]).await;
    let bundle = shop.bench.sku("BOX", 1_000, 0).await;
    shop.bench.receive(&[(&bundle, 9)]).await.expect(200);
    shop.replace(Method::PUT, &format!("/skus/{bundle}/policy"), json!({"bundle": items(&[(&shop.tea, 7)])})).await;
    let path = format!("/api/v2/reports/stock?from={}&to={}", shop.date(-29), shop.date(0));
    let index = shop.bench.state.shop.read_local().unwrap().index();
    let has_all = |report: &Value| report["building"] == false && report["as_of_index"].as_u64() >= Some(index);
    let totals = json!([shop.bench.until(&path, has_all).await["totals"].take()]);
    let figures = ["opening_units", "closing_units", "units_sold", "cost_value", "skus_without_cost"];
    assert_eq!(columns(&totals, &figures), json!([[0, 80, 20, [], 1]]));
    let ratios = json!([totals[0]["turnover"], totals[0]["days_of_stock"]]);
    assert_eq!(columns(&ratios, &["numerator", "denominator"]), json!([[40, 180], [80, 20]]));
}

#[tokio::test(flavor = "multi_thread")]
async fn a_cost_is_set_and_removed_and_hidden_from_readers_of_the_catalogue() {
    let shop = LeapingShop::open().await;
    let path = format!("/api/v2/stock/costs/{}", shop.tea);
    let put = |body: Value| shop.bench.write(ask(Method::PUT, &path).json(&body).header("if-match", "*"));
    for body in [json!({}), json!({"unit_cost": money(-1)}), json!({"unit_cost": {"amount": 1, "currency": "tea"}})] {
        put(body).await.expect(400);
    }
    for cost in [money(0), Value::Null, money(987_654_321)] {
        put(json!({"unit_cost": cost})).await.expect(200);
        assert_eq!(shop.bench.send(get(&path)).await.expect(200)["unit_cost"], cost);
    }
    shop.bench.send(get("/api/v2/stock/costs/sku_01m7vzb9ad0000000100000006")).await.expect(404);

    let secret = shop.key(json!({"permissions": ["catalog:read", "changes:read"]})).await;
    shop.bench.send(with(get(&path), &secret)).await.expect(403);
    let shows_cost = |got: Got| String::from_utf8_lossy(&got.body).contains(r#""amount":987654321"#);
    let events = "/api/v2/changes?types=inventory.sku_cost.changed";
    assert!(shows_cost(shop.bench.send(get(events)).await));
    for path in [events.to_owned(), format!("/api/v2/skus/{}", shop.tea)] {
        assert!(!shows_cost(shop.bench.send(with(get(&path), &secret)).await), "{path}");
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn a_reader_of_orders_sees_neither_costs_nor_the_names_of_drafts() {
    let shop = LeapingShop::open().await;
    let category = shop.post("/categories", json!({"name": "Secret", "status": "HIDDEN"})).await.expect(201);
    let variants = json!([{"code": "Secret-1", "price": money(9), "on_hand": 1}]);
    let draft = json!({"title": "Secret", "status": "DRAFT", "category_ids": [category["id"]], "variants": variants});
    let draft = shop.post("/products", draft).await.expect(201);
    let (product, sku) = (text(&draft["id"]), text(&draft["variants"][0]["sku_id"]));
    shop.replace(Method::PUT, &format!("/stock/costs/{sku}"), json!({"unit_cost": money(4)})).await;
    let stock = |dim: &str| format!("stock?from={0}&to={0}&dim={dim}", shop.date(0));
    let index = shop.bench.state.shop.read_local().unwrap().index();
    let has_all = |report: &Value| report["building"] == false && report["as_of_index"].as_u64() >= Some(index);
    shop.bench.until(&format!("/api/v2/reports/{}", stock("sku")), has_all).await;

    let forecasts = [format!("forecast?product_id={product}"), format!("forecast?sku_id={sku}")];
    let paths = [stock("category"), stock("product"), stock("sku")].into_iter().chain(forecasts).collect::<Vec<_>>();
    for (permissions, sees_all) in
        [(json!(["orders:read"]), false), (json!(["reports:read", "catalog:read", "stock:read"]), true)]
    {
        let secret = shop.key(json!({"permissions": permissions})).await;
        for path in &paths {
            let body = shop.bench.send(with(get(&format!("/api/v2/reports/{path}")), &secret)).await.expect(200);
            assert_eq!(body.to_string().contains("Secret"), sees_all, "{path}: {body}");
            assert_eq!(
                body["totals"]["cost_value"] == json!([money(4)]),
                sees_all && path.starts_with("stock"),
                "{path}"
            );
        }
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn a_drop_is_reported_once_and_only_in_a_shop_that_wants_it() {
    let shop = LeapingShop::open().await;
    for _ in 0..3 {
        for _ in 0..31 {
            shop.bench.place(&shop.buyer, &[(&shop.tea, 1)]).await.expect(201);
        }
        shop.leap(7 * DAY_MS).await;
    }
    shop.leap(20 * MINUTE_MS).await;
    shop.post("/notification-channels", json!({"service": "PREVIEW", "name": "Mail"})).await.expect(201);
    let (_, password) = shop.bench.staff("owner@shop.example", "OWNER").await;
    let token = shop.bench.sign_in("owner@shop.example", &password).await.0;
    let check = async || {
        check_drops(&shop.bench.state).await.unwrap();
        columns(&shop.report("drops").await["data"], &["metric", "observed", "usual", "version"])
    };
    assert_eq!(check().await, json!([]));

    shop.replace(Method::PATCH, "/settings", json!({"drop_alerts": true})).await;
    for _ in 0..2 {
        assert_eq!(check().await, json!([["ORDERS", 0, 21, 1]]));
    }
    let open = shop.report("drops?open=1").await["data"][0].take();
    assert_eq!(shop.report(&format!("drops/{}", text(&open["id"]))).await["since"], open["since"]);
    for waits in 0.. {
        let inbox = shop.bench.send(with(get("/api/v2/me/inbox"), &token)).await.expect(200);
        if inbox["data"][0]["scene"] == "ops.alert" {
            assert!(text(&inbox["data"][0]["link"]).ends_with("#/reports/drops"), "{inbox}");
            break;
        }
        assert!(waits < 3_000, "{inbox}");
        tokio::time::sleep(Duration::from_millis(20)).await;
    }

    // Closing the shop ends the episode, and its hours do not begin another one after the opening.
    for mode in ["COMING_SOON", "OPEN"] {
        shop.replace(Method::PATCH, "/config/opening", json!({"mode": mode})).await;
        assert_eq!(check().await, json!([["ORDERS", 0, 21, 2]]));
    }
    let events = shop.bench.send(get("/api/v2/changes?types=shop.sales_drop.began,shop.sales_drop.ended")).await;
    assert_eq!(events.expect(200)["data"].as_array().unwrap().len(), 2);
}
