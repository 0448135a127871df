//! Goods that are not counted, allow backorders, need no shipping, are hidden or not for sale.

use super::{super::console::load, *};

/// An active product with one variant that costs 1000, and a buyer with money.
struct Offered<'a> {
    bench: &'a Bench,
    path: String,
    sku: String,
    buyer: String,
}

impl<'a> Offered<'a> {
    async fn new(bench: &'a Bench, code: &str, mut variant: Value) -> Self {
        (variant["code"], variant["price"]) = (json!(code), money(1_000));
        let body = json!({"title": code, "status": "ACTIVE", "variants": [variant]});
        let product = bench.write(post("/api/v2/products", body)).await.expect(201);
        let (path, sku) = (format!("/api/v2/products/{}", text(&product["id"])), &product["variants"][0]["sku_id"]);
        Self { bench, path, sku: text(sku), buyer: bench.account(100_000).await }
    }

    async fn patch(&self, body: Value) {
        self.bench.write(change(&self.path, body).header("if-match", "*")).await.expect(200);
    }

    async fn set(&self, name: &str, on: bool) {
        self.patch(json!({"variants": [{"sku_id": self.sku, name: on}]})).await;
    }

    async fn order(&self, units: u64) -> Got {
        self.bench.place(&self.buyer, &[(&self.sku, units)]).await
    }

    async fn stock(&self) -> Value {
        json!(self.bench.stock(&self.sku).await)
    }

    async fn switches(&self) -> Value {
        let variant = &self.bench.send(get(&self.path)).await.expect(200)["variants"][0];
        json!(["counts_stock", "needs_shipping", "can_backorder", "sellable"].map(|name| &variant[name]))
    }
}

async fn step(bench: &Bench, order: &Value, name: &str) -> Got {
    let body = if name == "pay" { json!({"provider": "balance"}) } else { json!({}) };
    bench.write(post(&format!("/api/v2/orders/{}/{name}", text(&order["order_no"])), body)).await
}

async fn walk(bench: &Bench, order: &Value, steps: &str) {
    for name in steps.split_whitespace() {
        step(bench, order, name).await.expect(200);
    }
}

async fn page(bench: &Bench, path: &str) -> String {
    let got = load(bench, Method::GET, path, &[("accept-language", "en"), ("host", "shop.example")]).await;
    assert_eq!(got.status, 200, "{path}");
    String::from_utf8(got.body.to_vec()).unwrap()
}

#[tokio::test(flavor = "multi_thread")]
async fn switches_have_defaults_and_keep_their_values_when_omitted() {
    let bench = Bench::start().await;
    let tea = Offered::new(&bench, "tea", json!({"on_hand": 5})).await;
    assert_eq!(tea.switches().await, json!([true, true, false, true]));
    for (name, on) in [("counts_stock", false), ("needs_shipping", false), ("can_backorder", true), ("sellable", false)]
    {
        tea.set(name, on).await;
    }
    assert_eq!(tea.switches().await, json!([false, false, true, false]));
    tea.order(1).await.problem(409, "SKU_NOT_SELLABLE");
    let wrong = json!({"variants": [{"sku_id": tea.sku, "counts_stock": "no"}]});
    bench.write(change(&tea.path, wrong).header("if-match", "*")).await.expect(400);

    tea.patch(json!({"status": "DRAFT"})).await;
    tea.set("sellable", true).await;
    assert_eq!(tea.switches().await[3], true);
    tea.order(1).await.problem(409, "SKU_NOT_SELLABLE");
    tea.patch(json!({"status": "ACTIVE"})).await;
    tea.order(1).await.expect(201);
    Offered::new(&bench, "cup", json!({"on_hand": 5, "sellable": false})).await.order(1).await.expect(409);
}

#[tokio::test(flavor = "multi_thread")]
async fn uncounted_goods_are_ordered_cancelled_shipped_and_returned_without_stock() {
    let (bench, tea) = open_shop().await;
    let meal = Offered::new(&bench, "meal", json!({"counts_stock": false})).await;
    walk(&bench, &meal.order(50).await.expect(201), "cancel").await;
    let order = bench.place(&meal.buyer, &[(&meal.sku, 2), (&tea, 2)]).await.expect(201);
    walk(&bench, &order, "pay").await;
    let lines = json!([{"line_id": 1, "quantity": 1}, {"line_id": 2, "quantity": 1}]);
    let parcel = json!({"order_no": order["order_no"], "lines": lines, "carrier": "manual"});
    for _ in 0..2 {
        bench.write(post("/api/v2/shipments", parcel.clone())).await.expect(201);
    }
    assert_eq!(bench.stock(&tea).await, (8, 0, 8));
    meal.set("counts_stock", true).await;
    let refund = json!({"order_no": order["order_no"], "all": true, "restock": true});
    bench.write(post("/api/v2/refunds", refund)).await.expect(201);
    assert_eq!((meal.stock().await, bench.stock(&tea).await), (json!([0, 0, 0]), (10, 0, 10)));
}

#[tokio::test(flavor = "multi_thread")]
async fn the_first_order_of_uncounted_goods_leaves_their_stock_alone() {
    let bench = Bench::start().await;
    let meal = Offered::new(&bench, "meal", json!({"counts_stock": false, "on_hand": 3})).await;
    meal.order(1).await.expect(201);
    assert_eq!(meal.stock().await, json!([3, 0, 3]));
}

#[tokio::test(flavor = "multi_thread")]
async fn open_orders_keep_what_they_hold_when_counting_changes() {
    let bench = Bench::start().await;
    let tea = Offered::new(&bench, "tea", json!({"on_hand": 5})).await;
    let counted = [tea.order(2).await.expect(201), tea.order(1).await.expect(201)];
    tea.set("counts_stock", false).await;
    let uncounted = [tea.order(9).await.expect(201), tea.order(9).await.expect(201)];
    walk(&bench, &counted[0], "pay ship").await;
    walk(&bench, &counted[1], "cancel").await;
    tea.set("counts_stock", true).await;
    walk(&bench, &uncounted[0], "pay ship").await;
    walk(&bench, &uncounted[1], "cancel").await;
    assert_eq!(tea.stock().await, json!([3, 0, 3]));
    tea.order(4).await.problem(409, "INVENTORY_SHORTAGE");
}

#[tokio::test(flavor = "multi_thread")]
async fn a_backorder_keeps_its_delivery_after_backorders_have_ended() {
    let bench = Bench::start().await;
    let tea = Offered::new(&bench, "tea", json!({"on_hand": 1, "can_backorder": true})).await;
    let order = tea.order(4).await.expect(201);
    walk(&bench, &order, "pay").await;
    step(&bench, &order, "ship").await.problem(409, "INVENTORY_SHORTAGE");
    tea.set("can_backorder", false).await;
    bench.receive(&[(&tea.sku, 3)]).await.expect(200);
    tea.order(1).await.problem(409, "INVENTORY_SHORTAGE");
    walk(&bench, &order, "ship").await;
    assert_eq!(tea.stock().await, json!([0, 0, 0]));
}

#[tokio::test(flavor = "multi_thread")]
async fn a_variant_stays_while_orders_wait_for_it() {
    let bench = Bench::start().await;
    let tea = Offered::new(&bench, "tea", json!({"can_backorder": true})).await;
    let order = tea.order(2).await.expect(201);
    walk(&bench, &order, "pay").await;
    tea.set("can_backorder", false).await;
    bench.receive(&[(&tea.sku, 2)]).await.expect(200);
    let replaced = json!({"variants": [{"code": "cup", "price": money(1_000)}]});
    bench.write(change(&tea.path, replaced.clone()).header("if-match", "*")).await.problem(409, "IN_USE");
    tea.order(1).await.problem(409, "INVENTORY_SHORTAGE");
    walk(&bench, &order, "ship").await;
    tea.patch(replaced).await;
}

#[tokio::test(flavor = "multi_thread")]
async fn uncounted_goods_never_look_sold_out_or_low() {
    let bench = Bench::start().await;
    let meal = Offered::new(&bench, "meal", json!({"on_hand": 1})).await;
    bench.write(patch("/api/v2/config/stock-alerts", 1, json!({"low_threshold": 5}))).await.expect(200);
    bench.until("/api/v2/stock/alerts", |page| page["data"][0]["type"] == "LOW").await;
    meal.set("counts_stock", false).await;
    bench.until("/api/v2/stock/alerts?status=OPEN", |page| page["data"] == json!([])).await;
    for path in ["/api/v2/stock?low=1", "/api/v2/products?low=1"] {
        bench.until(path, |page| page["data"] == json!([])).await;
    }
    bench.until("/api/v2/search/products?available=1", |page| page["data"][0]["always_available"] == true).await;
    assert!(page(&bench, "/p/meal").await.contains("In stock"));
    assert!(!page(&bench, "/").await.contains("1 left"));
    assert_eq!(Shopper::guest(&bench).await.put(&meal.sku, 7).await["warnings"], json!([]));
}

#[tokio::test(flavor = "multi_thread")]
async fn goods_without_shipping_need_no_address_fee_or_parcel() {
    let (bench, tea) = open_shop().await;
    let zones = json!([{"regions": ["*"], "first": 1, "first_fee_minor": 500, "step": 1, "step_fee_minor": 100}]);
    let template = json!({"code": "POST", "by": "QUANTITY", "zones": zones});
    let template = bench.write(post("/api/v2/shipping-templates", template)).await.expect(201);
    let method = json!({"code": "POST", "name": "Post", "template_id": template["id"]});
    let method = bench.write(post("/api/v2/shipping-methods", method)).await.expect(201);
    let lesson = Offered::new(&bench, "lesson", json!({"counts_stock": false, "needs_shipping": false})).await;
    let needs = |cart: Value| ["has_goods_to_ship", "needs_address", "needs_shipping"].map(|name| cart[name] == true);

    let guest = Shopper::guest(&bench).await;
    assert_eq!(needs(guest.put(&lesson.sku, 3).await), [false; 3]);
    assert_eq!(guest.check_out(as_guest()).await.expect(201)["totals"]["grand_total"], money(3_000));

    let (bob, _) = Shopper::customer(&bench, "bob@example.com").await;
    bob.put(&lesson.sku, 3).await;
    assert_eq!(needs(bob.put(&tea, 1).await), [true; 3]);
    bob.check_out(json!({"payment_provider": "mock"})).await.expect(400);
    let delivered = json!({"payment_provider": "mock", "address": address(), "shipping_method_id": method["id"]});
    assert_eq!(bob.check_out(delivered).await.expect(201)["totals"]["grand_total"], money(4_500));

    let named =
        json!({"user_id": lesson.buyer, "items": items(&[(&lesson.sku, 1)]), "shipping_method_id": method["id"]});
    let order = bench.write(post("/api/v2/orders", named)).await.expect(201);
    assert_eq!(order["totals"]["grand_total"], money(1_000));
    walk(&bench, &order, "pay ship").await;
    assert_eq!(step(&bench, &order, "confirm-receipt").await.expect(200)["status"], "COMPLETED");
}

#[tokio::test(flavor = "multi_thread")]
async fn goods_without_shipping_need_the_place_that_decides_their_tax() {
    let (bench, _) = open_shop().await;
    let lesson = Offered::new(&bench, "lesson", json!({"counts_stock": false, "needs_shipping": false})).await;
    let guest = Shopper::guest(&bench).await;
    guest.put(&lesson.sku, 1).await;
    for (rate, needs_country) in [
        (json!({"country": "CN", "rate_ppm": 100_000}), false),
        (json!({"country": "DE", "rate_ppm": 100_000}), true),
        (json!({"country": "CN", "region": "CN-33", "rate_ppm": 100_000}), true),
    ] {
        let tax = json!({"classes": [{"code": "standard", "rates": [rate]}]});
        bench.write(ask(Method::PUT, "/api/v2/config/tax").json(&tax).header("if-match", "*")).await.expect(200);
        let cart = guest.read().await;
        assert_eq!(json!([cart["needs_country"], cart["needs_address"]]), json!([needs_country, false]), "{tax}");
    }
    let mut body = as_guest();
    guest.check_out(body.clone()).await.problem(400, "VALIDATION_FAILED");
    body["address"] = json!({"country": "CN"});
    guest.check_out(body.clone()).await.problem(400, "VALIDATION_FAILED");
    body["address"]["region"] = json!("CN-33");
    assert_ne!(guest.check_out(body).await.expect(201)["totals"]["tax"], money(0));
}

#[tokio::test(flavor = "multi_thread")]
async fn goods_without_shipping_are_sold_only_to_the_listed_countries() {
    let (bench, _) = open_shop().await;
    let listed = change("/api/v2/config/checkout", json!({"countries": ["CN"]}));
    bench.write(listed.header("if-match", "*")).await.expect(200);
    let lesson = Offered::new(&bench, "lesson", json!({"counts_stock": false, "needs_shipping": false})).await;
    let guest = Shopper::guest(&bench).await;
    guest.put(&lesson.sku, 1).await;
    let mut body = as_guest();
    guest.check_out(body.clone()).await.problem(400, "VALIDATION_FAILED");
    body["address"] = json!({"country": "DE"});
    guest.check_out(body.clone()).await.problem(409, "NOT_DELIVERABLE");
    body["address"] = json!({"country": "CN"});
    guest.check_out(body).await.expect(201);
}

/// Returns a service in a shop that delivers only to China, for 500.
async fn lesson_in_china(bench: &Bench) -> Offered<'_> {
    let template = json!({"code": "POST", "by": "QUANTITY", "zones": [{"regions": ["CN"], "first_fee_minor": 500}]});
    let template = bench.write(post("/api/v2/shipping-templates", template)).await.expect(201);
    let method = json!({"code": "POST", "name": "Post", "template_id": template["id"]});
    bench.write(post("/api/v2/shipping-methods", method)).await.expect(201);
    Offered::new(bench, "lesson", json!({"counts_stock": false, "needs_shipping": false})).await
}

fn abroad() -> Value {
    json!({"name": "Ada", "country": "DE", "city": "Berlin", "line1": "Weg 1", "postal_code": "10115"})
}

#[tokio::test(flavor = "multi_thread")]
async fn a_gift_with_a_service_goes_only_where_the_shop_delivers() {
    let (bench, tea) = open_shop().await;
    let lesson = lesson_in_china(&bench).await;
    let promotion = json!({"code": "TEA", "type": "GIFT", "min_minor": 1_000, "gifts": items(&[(&tea, 1)])});
    bench.write(post("/api/v2/promotions", promotion)).await.expect(201);
    let delivered = |address: Value| json!({"payment_provider": "mock", "address": address});

    let (bob, _) = Shopper::customer(&bench, "bob@example.com").await;
    assert_eq!(bob.put(&lesson.sku, 1).await["has_goods_to_ship"], true);
    bob.check_out(delivered(json!({"country": "CN"}))).await.problem(409, "NOT_DELIVERABLE");
    let order = bob.check_out(delivered(address())).await.expect(201);
    assert_eq!(column(&order["lines"], "sku_id"), json!([lesson.sku, tea]));
    let path = format!("/api/v2/orders/{}/address", text(&order["order_no"]));
    let move_to = |address: Value| post(&path, json!({"address": address}));
    bob.send(move_to(abroad())).await.problem(409, "NOT_DELIVERABLE");
    let nearby = json!({"name": "Ada", "country": "CN", "region": "CN-31", "city": "上海", "line1": "南京路 1"});
    bob.send(move_to(nearby)).await.expect(200);

    let request = json!({"items": items(&[(&lesson.sku, 1)]), "address": abroad()});
    let quote = bench.send(post("/api/v2/quotes", request)).await.expect(200);
    assert_eq!(column(&quote["rejected"], "reason"), json!(["GIFT_NOT_DELIVERABLE"]));
    let (eve, _) = Shopper::customer(&bench, "eve@example.com").await;
    eve.put(&lesson.sku, 1).await;
    let order = eve.check_out(delivered(abroad())).await.expect(201);
    assert_eq!(column(&order["lines"], "sku_id"), json!([lesson.sku]));
}

#[tokio::test(flavor = "multi_thread")]
async fn buyers_move_the_replacement_of_a_service_only_where_the_shop_delivers() {
    let (bench, tea) = open_shop().await;
    let lesson = lesson_in_china(&bench).await;
    let (bob, account) = Shopper::customer(&bench, "bob@example.com").await;
    let credit = json!({"amount": money(1_000), "reason": "top up"});
    bench.write(post(&format!("/api/v2/wallets/{account}/adjust"), credit)).await.expect(200);
    let order = bench.place(&account, &[(&lesson.sku, 1)]).await.expect(201);
    walk(&bench, &order, "pay ship").await;
    let lines = json!([{"line_id": 1, "quantity": 1, "exchange_sku_id": tea}]);
    let case = json!({"order_no": order["order_no"], "type": "EXCHANGE", "lines": lines, "reason": "I prefer tea"});
    let case = bench.write(post("/api/v2/aftersales", case)).await.expect(201);
    let approval = post(&format!("/api/v2/aftersales/{}/approve", text(&case["id"])), json!({}));
    let case = bench.write(approval).await.expect(200);
    assert!(case["flags"].as_array().unwrap().contains(&json!("HIGHER_SHIPPING")), "{case}");
    let path = format!("/api/v2/orders/{}/address", text(&case["replacement_order_no"]));
    bob.send(post(&path, json!({"address": abroad()}))).await.problem(409, "NOT_DELIVERABLE");
    bob.send(post(&path, json!({"address": address()}))).await.expect(200);

    // Where staff have sent it, the buyer can still correct the street.
    let mut moved = json!({"address": abroad()});
    bench.write(post(&path, moved.clone())).await.expect(200);
    moved["address"]["line1"] = json!("Weg 2");
    bob.send(post(&path, moved)).await.expect(200);
}

#[tokio::test(flavor = "multi_thread")]
async fn a_bundle_needs_shipping_if_a_component_does() {
    let (bench, tea) = open_shop().await;
    let lesson = lesson_in_china(&bench).await;
    let policy = json!({"bundle": items(&[(&tea, 1)])});
    let policy = ask(Method::PUT, &format!("/api/v2/skus/{}/policy", lesson.sku)).json(&policy);
    bench.write(policy.header("if-match", "\"v0\"")).await.expect(200);
    let guest = Shopper::guest(&bench).await;
    assert_eq!(guest.put(&lesson.sku, 1).await["needs_shipping"], true);
    let mut body = as_guest();
    guest.check_out(body.clone()).await.problem(400, "VALIDATION_FAILED");
    let methods = bench.send(get("/api/v2/shipping-methods")).await.expect(200);
    (body["address"], body["shipping_method_id"]) = (address(), methods["data"][0]["id"].clone());
    assert_eq!(guest.check_out(body).await.expect(201)["totals"]["grand_total"], money(1_500));
}

#[tokio::test(flavor = "multi_thread")]
async fn a_hidden_product_is_sold_only_by_its_address() {
    let bench = Bench::start().await;
    Offered::new(&bench, "cup", json!({"on_hand": 9})).await;
    let secret = Offered::new(&bench, "secret", json!({"on_hand": 9})).await;
    secret.patch(json!({"hidden": true})).await;
    bench.until("/api/v2/search/products", |page| column(&page["data"], "slug") == json!(["cup"])).await;
    for path in ["/", "/search?q=", "/sitemap.xml"] {
        let html = page(&bench, path).await;
        assert!(html.contains("/p/cup") && !html.contains("/p/secret"), "{path}: {html}");
    }
    assert!(page(&bench, "/p/secret").await.contains("noindex"));
    let listed = bench.send(get("/api/v2/products?status=ACTIVE")).await.expect(200);
    assert_eq!(column(&listed["data"], "hidden"), json!([false, true]));
    secret.order(1).await.expect(201);
}
