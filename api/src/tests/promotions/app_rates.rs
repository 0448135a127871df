//! Shipping fees, tax rates and labels that come from an app.

use agora_fake_providers::FakeApp;

use super::{
    exchanges::exchange,
    tax_cases::{taxes, to},
    *,
};

const NEAR: &str = "US-NY 10001";
/// Has a higher fee and a lower tax than all other places.
const FAR: &str = "US-NY 14201";

/// A shop in New York with a lamp of 100.00 and 500 g. The app charges 0.01 a gram and 10 % tax, and the shop's
/// tables 9.00 and 4 %.
struct RatedShop {
    shop: Merchant,
    app: FakeApp,
    app_id: Value,
    lamp: String,
    method: Value,
}

fn fee(fee_minor: i64, currency: &str) -> Value {
    json!({"rates": [{"service": "GROUND", "fee_minor": fee_minor, "currency": currency}]})
}

/// Returns the sums of a bill with one rate, as `100000: 10500 + 1050`.
fn sums(bill: &Value) -> String {
    taxes(bill).replace("S DOMESTIC US-NY ", "")
}

impl RatedShop {
    async fn start() -> Self {
        let app = FakeApp::start();
        app.answer("shipping.rates", |data: &Value| {
            let grams: i64 =
                data["lines"].as_array().unwrap().iter().map(|line| line["weight_g"].as_i64().unwrap()).sum();
            (200, fee(if data["to"]["postal_code"] == "14201" { 2 * grams } else { grams }, "CNY"))
        });
        app.answer("tax.rates", |data: &Value| {
            let rate = json!({"rate_ppm": if data["to"]["postal_code"] == "14201" { 80_000 } else { 100_000 }});
            (200, json!({"lines": vec![&rate; data["lines"].as_array().unwrap().len()], "shipping": rate}))
        });

        let bench = Bench::with(ApiConfig { webhooks_reach_private_networks: true, ..ApiConfig::default() }).await;
        let shop = Merchant { buyer: bench.account(10_000_000).await, bench };
        shop.bench.set_up_in("US-NY").await;
        shop.bench.offer_all_methods().await;
        shop.change(Method::PUT, "/api/v2/config/trade", json!({"currency": "CNY"})).await.expect(200);

        let capabilities = ["SHIPPING_RATES", "TAX", "LABELS"];
        let new = json!({"name": "Rates", "url": app.url(), "capabilities": capabilities, "carriers": ["usps"]});
        let app_id = shop.bench.write(post("/api/v2/apps", new)).await.expect(201)["id"].take();
        let lamp = shop.product("LAMP", 10_000, 500, "standard").await;
        let method = shop.shipping(json!({"zones": [{"regions": ["*"], "first_fee_minor": 900}]})).await;
        let rated = Self { shop, app, app_id, lamp, method };
        rated.use_app(json!({})).await.expect(200);
        rated.shop.bench.change_tax_policy(json!({"app": {"app_id": rated.app_id}})).await;
        rated
    }

    async fn use_app(&self, fields: Value) -> Got {
        let path = format!("/api/v2/shipping-methods/{}", text(&self.method["shipping_method_id"]));
        let app = merge([json!({"app_id": self.app_id, "service": "GROUND"}), fields]);
        self.shop.change(Method::PATCH, &path, json!({"carrier": "usps", "app": app})).await
    }

    fn sent_to(&self, place: &str) -> Value {
        merge([self.method.clone(), to(place)])
    }

    fn order(&self, units: u64, place: &str) -> Value {
        merge([order(&self.shop.buyer, &[(&self.lamp, units)]), self.sent_to(place)])
    }

    async fn place(&self, units: u64, place: &str) -> Got {
        self.shop.bench.write(post("/api/v2/orders", self.order(units, place))).await
    }

    fn calls(&self) -> [usize; 2] {
        ["shipping.rates", "tax.rates"].map(|name| self.app.calls(name).len())
    }
}

/// Reports: frappe/erpnext#24236 (a paid call for each step), macder/medusa-fulfillment-shippo#80 (no address) and
/// #121 (other methods vanish), shipperhq/module-shipper#43 (the cache ignores the street).
#[tokio::test]
async fn a_cart_and_its_order_share_one_call_for_each_address() {
    let rated = RatedShop::start().await;
    let RatedShop { shop, lamp, .. } = &rated;
    shop.bench.write(post("/api/v2/shipping-methods/flat", json!({"name": "Van", "fee_minor": 700}))).await.expect(201);
    let new = json!({"lines": items(&[(lamp, 1)]), "destination": {"country": "US", "region": "US-NY"}});
    let cart = shop.bench.write(post("/api/v2/carts", new)).await.expect(201);
    assert_eq!(rated.calls(), [0, 0]);

    let path = format!("/api/v2/carts/{}", text(&cart["id"]));
    let choices = json!({"destination": to(NEAR)["address"], "cheapest_shipping": true});
    let cart = shop.change(Method::PATCH, &path, choices).await.expect(200);
    assert_eq!([0, 1].map(|at| minor(&cart["shipping_methods"][at]["fee"])), [500, 700]);
    assert_eq!(sums(&cart["quote"]), "100000: 10500 + 1050");

    let guest =
        json!({"email": "ada@example.com", "payment_provider": "cash_on_delivery", "expected_total": money(11_550)});
    let placed = shop.bench.write(post(&format!("{path}/checkout"), merge([guest, to(NEAR)]))).await.expect(201);
    assert_eq!(placed["rates_from"], json!({"shipping": "APP", "tax": "APP"}));
    assert_eq!(rated.calls(), [1, 1]);

    let mut next_door = rated.sent_to(NEAR);
    next_door["address"]["line1"] = json!("Street 2");
    shop.quote(&[(lamp, 1)], next_door).await;
    assert_eq!(rated.calls(), [2, 2]);
}

/// Reports: verbb/postie#83 (goods that are not shipped), classyllama/ClassyLlama_AvaTax#174 (discounts),
/// woocommerce/woocommerce-ios#4643 (the weight ignores the quantity).
#[tokio::test]
async fn the_app_learns_the_shipped_weight_and_the_discounted_amounts() {
    let rated = RatedShop::start().await;
    let RatedShop { shop, lamp, app, .. } = &rated;
    let variant = json!({"code": "FILE", "price": money(1_000), "on_hand": 9, "needs_shipping": false});
    let file = post("/api/v2/products", json!({"title": "File", "status": "ACTIVE", "variants": [variant]}));
    let file = text(&shop.bench.write(file).await.expect(201)["variants"][0]["sku_id"]);
    shop.coupon(json!({"type": "PERCENT", "off_bps": 5_000})).await;
    rated.use_app(json!({"app_id": "app_01mb9y8w5d00000001000002hx"})).await.expect(400);
    rated.use_app(json!({"markup_bps": 1_000})).await.expect(200);

    let placed = shop.buy(&[(lamp, 2), (&file, 1)], merge([rated.sent_to(NEAR), with_code()])).await;
    assert_eq!(placed["totals"]["grand_total"]["amount"], (10_000 + 500 + 1_100) * 11 / 10);
    assert_eq!(app.calls("shipping.rates")[0]["lines"].as_array().unwrap().len(), 1);
    assert_eq!(app.calls("tax.rates")[0]["lines"][0]["total_minor"], 10_000);
    assert_eq!(shop.refund(&placed, 1, 1).await, (5_500, 0));
    let correction = shop.read(&format!("/api/v2/orders/{}/tax-correction", text(&placed["order_no"]))).await;
    assert_eq!(correction["reasons"], json!([]));

    let unregistered = rated.place(1, "US-TX 73301").await.expect(201);
    assert_eq!(unregistered["rates_from"], json!({"shipping": "APP", "tax": null}));

    let orders = Vec::from_iter((3..9).map(|units| rated.order(units, NEAR)));
    let batch = shop.bench.write(post("/api/v2/orders/batch", json!({"orders": orders}))).await.expect(200);
    assert!(batch["results"].as_array().unwrap().iter().all(|one| one["status"] == 201), "{batch}");
    assert_eq!(rated.calls(), [8, 7]);
}

/// Reports: saleor/saleor#12685 (an error becomes a tax of 0), Jaal-Yantra-Textiles/v2#1434 (another currency),
/// macder/medusa-fulfillment-shippo#109 (no fallback), Automattic/woocommerce-services#2545 (errors are not cached).
#[tokio::test]
async fn a_wrong_answer_is_never_a_price() {
    let rated = RatedShop::start().await;
    let uneven = json!({"rate_ppm": 2, "components": [{"name": "State", "rate_ppm": 1}]});
    let wrong = [
        (200, fee(1, "USD"), json!({"lines": []})),
        (200, fee(-1, "CNY"), json!({"lines": [{"rate_ppm": 1_000_001}]})),
        (200, json!({}), json!({"lines": [uneven]})),
        (500, json!({}), json!({})),
    ];
    for (number, (status, fees, rates)) in wrong.into_iter().enumerate() {
        rated.app.answer("shipping.rates", move |_: &Value| (status, fees.clone()));
        rated.app.answer("tax.rates", move |_: &Value| (status, rates.clone()));
        let placed = rated.place(1, &format!("US-NY 1001{number}")).await.expect(201);
        assert_eq!(sums(&placed), "40000: 10900 + 436");
        assert_eq!(placed["rates_from"], json!({"shipping": "FALLBACK", "tax": "FALLBACK"}));
    }
    rated.place(1, "US-NY 10010").await.expect(201);
    assert_eq!(rated.calls(), [4, 4]);

    // The fifth outage in a row opens the breaker.
    for units in 2..9 {
        rated.place(units, NEAR).await.expect(201);
    }
    assert_eq!(rated.calls(), [8, 8]);

    rated.shop.bench.change_tax_policy(json!({"app": {"app_id": rated.app_id, "on_failure": "REFUSE"}})).await;
    rated.place(1, NEAR).await.problem(503, "RATES_UNAVAILABLE");
    rated.shop.bench.change_tax_policy(json!({"app": null})).await;
    rated.use_app(json!({"on_failure": "REFUSE"})).await.expect(200);
    rated.place(1, NEAR).await.problem(503, "RATES_UNAVAILABLE");
    rated.shop.bench.send(post("/api/v2/quotes", rated.order(1, NEAR))).await.problem(409, "NOT_DELIVERABLE");
}

#[tokio::test]
async fn an_order_keeps_its_rates_until_it_moves_or_grows() {
    let rated = RatedShop::start().await;
    let RatedShop { shop, lamp, app, .. } = &rated;
    let lamps = |units: u64| json!({"items": items(&[(lamp, units)])});

    let mut paid = shop.buy(&[(lamp, 1)], rated.sent_to(NEAR)).await;
    shop.try_step(&paid, "address", to(FAR)).await.problem(409, "PRICE_CHANGED");
    shop.step(&paid, "address", to("US-NY 10002")).await;
    let added = shop.try_step(&paid, "lines:add", lamps(2)).await.expect(201);
    assert_eq!(sums(&added), "100000: 21000 + 2100");

    let unpaid = rated.place(2, NEAR).await.expect(201);
    assert_eq!(sums(&shop.step(&unpaid, "lines:edit", lamps(3)).await), "100000: 31500 + 3150");
    assert_eq!(sums(&shop.step(&unpaid, "lines:edit", merge([lamps(3), to(FAR)])).await), "80000: 33000 + 2640");

    app.answer("shipping.rates", |_: &Value| (200, fee(9_000, "CNY")));
    app.answer("tax.rates", |_: &Value| (200, json!({"lines": [{"rate_ppm": 500_000}]})));
    assert_eq!(sums(&shop.step(&unpaid, "lines:edit", lamps(2)).await), "80000: 23000 + 1840");

    paid = shop.buy(&[(lamp, 1)], rated.sent_to(NEAR)).await;
    shop.step(&paid, "ship", json!({})).await;
    assert_eq!(exchange(shop, &mut paid, lamp).await, 0);

    app.answer("shipping.rates", |_: &Value| (200, json!({"rates": []})));
    rated.place(9, NEAR).await.problem(409, "NOT_DELIVERABLE");
}

#[tokio::test]
async fn restocks_get_rates_and_an_outage_only_postpones_additions() {
    let rated = RatedShop::start().await;
    let RatedShop { shop, lamp, app, .. } = &rated;
    let lamps = json!({"items": items(&[(lamp, 1)])});

    let agent = json!({"customer_id": shop.bench.account(0).await});
    let agent = text(&shop.bench.write(post("/api/v2/agents", agent)).await.expect(201)["id"]);
    let path = format!("/api/v2/agents/{agent}/restocks");
    let restock = merge([lamps.clone(), rated.sent_to(NEAR)]);
    let quote = shop.bench.send(post(&format!("{path}/quote"), restock.clone())).await.expect(200);
    let placed = shop.bench.write(post(&path, restock)).await.expect(201);
    assert_eq!([sums(&quote), sums(&placed)], ["100000: 10500 + 1050"; 2]);
    assert_eq!(rated.calls(), [1, 1]);

    let paid = shop.buy(&[(lamp, 2)], rated.sent_to(NEAR)).await;
    rated.use_app(json!({"on_failure": "REFUSE"})).await.expect(200);
    app.answer("shipping.rates", |_: &Value| (500, json!({})));
    shop.try_step(&paid, "lines:add", lamps).await.problem(503, "RATES_UNAVAILABLE");

    shop.bench.archive_feed().await;
    assert_eq!(shop.refund(&paid, 1, 1).await, (11_000, 0));
}

/// Reports: solidusio-contrib/solidus_easypost#42 (bought twice) and #117 (one label for two parcels).
#[tokio::test]
async fn an_app_issues_prints_tracks_and_cancels_the_labels_of_its_carriers() {
    let rated = RatedShop::start().await;
    let RatedShop { shop, lamp, app, .. } = &rated;
    let delivered = json!({"at": "2026-01-05T01:00:00Z", "status": "DELIVERED", "description": "At the door"});
    app.answer("waybill.create", |data: &Value| (200, json!({"tracking_no": &text(&data["reference"])[4..]})));
    app.answer("waybill.labels", |_: &Value| (200, json!({"pdf": "JVBERi0x"})));
    app.answer("waybill.track", move |_: &Value| (200, json!({"events": [delivered]})));
    app.answer("waybill.cancel", |_: &Value| (200, json!({})));

    let placed = shop.buy(&[(lamp, 6)], rated.sent_to(NEAR)).await;
    let mut paths = Vec::new();
    for carrier in ["dhl", "usps", "usps"] {
        let parcel = json!({"order_no": placed["order_no"], "lines": [{"line_id": 1, "qty": 2}], "carrier": carrier});
        let id = text(&shop.bench.write(post("/api/v2/shipments", parcel)).await.expect(201)["id"]);
        let path = format!("/api/v2/shipments/{id}");
        shop.bench.until(&path, |one| carrier == "dhl" || one["tracking_no"].is_string()).await;
        paths.push(path);
    }
    let created = app.calls("waybill.create");
    assert_eq!(created.len(), 2);
    assert!(created[0]["service"] == "GROUND" && created[0]["lines"][0]["weight_g"] == 1_000, "{created:?}");
    assert_eq!(&shop.bench.send(get(&format!("{}/label?layout=carrier", paths[1]))).await.body[..], b"%PDF-1");

    shop.bench.write(post(&format!("{}/void", paths[2]), json!({}))).await.expect(200);
    for (path, pointer, status) in
        [(&paths[1], "/status", "DELIVERED"), (&paths[2], "/replaced_waybill/status", "CANCELLED")]
    {
        let path = format!("{path}/tracking");
        shop.bench.write(post(&path, json!({}))).await.expect(200);
        shop.bench.until(&path, |tracking| tracking.pointer(pointer) == Some(&json!(status))).await;
    }
    assert_eq!(app.calls("waybill.cancel")[0]["carrier"], "usps");
}

#[tokio::test]
async fn a_slow_app_delays_one_order_and_not_its_retry() {
    let rated = RatedShop::start().await;
    rated.shop.bench.change_tax_policy(json!({"app": null})).await;
    rated.app.delay(std::time::Duration::from_millis(4_500));

    let request = post("/api/v2/orders", rated.order(1, NEAR)).key("slow");
    let placed = rated.shop.bench.write(request.clone()).await.expect(201);
    assert_eq!(placed["rates_from"]["shipping"], "FALLBACK");
    assert_eq!(rated.shop.bench.write(request).await.expect(201)["order_no"], placed["order_no"]);
    assert_eq!(rated.calls(), [1, 0]);
}

#[tokio::test]
async fn a_restored_copy_sends_no_address_to_an_app() {
    let mut rated = RatedShop::start().await;
    let bench = &rated.shop.bench;
    bench.change_tax_policy(json!({"app": null})).await;
    let new = json!({"lines": items(&[(&rated.lamp, 1)]), "destination": to(NEAR)["address"]});
    let cart = bench.write(post("/api/v2/carts", new)).await.expect(201);
    let path = format!("/api/v2/carts/{}", text(&cart["id"]));
    bench.change_tax_policy(json!({"app": {"app_id": rated.app_id}})).await;

    let state = bench.state.clone();
    for (is_copy, tax_calls) in [(true, 0), (false, 1)] {
        let mut config = ApiConfig::clone(&state.config);
        config.backups.is_copy = is_copy;
        rated.shop.bench.router = router(without_jobs(state.shop.clone(), config));
        rated.shop.read(&path).await;
        assert_eq!(rated.calls()[1], tax_calls);
    }
}

#[tokio::test]
async fn an_erasure_removes_the_street_from_a_cart() {
    let rated = RatedShop::start().await;
    let shop = &rated.shop;
    let customer = json!({"email": "ada@example.com", "name": "Ada"});
    let customer = text(&shop.bench.write(post("/api/v2/customers", customer)).await.expect(201)["id"]);
    let cart = shop.bench.write(post("/api/v2/carts", json!({"user_id": customer}))).await.expect(201);
    let path = format!("/api/v2/carts/{}", text(&cart["id"]));
    let cart = shop.change(Method::PATCH, &path, json!({"destination": to(NEAR)["address"]})).await.expect(200);
    assert_eq!(cart["destination"]["line1"], "Street 1");

    shop.bench.write(post(&format!("/api/v2/customers/{customer}/erase"), json!({}))).await.expect(202);
    shop.bench.until("/api/v2/erasures", |all| !all.to_string().contains("RUNNING")).await;
    assert!(!String::from_utf8_lossy(&shop.bench.send(get(&path)).await.body).contains("Street 1"));
}
