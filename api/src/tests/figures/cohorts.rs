//! The reports on coupons, payments, fulfilment, visitors and customers, and the counting of visits.

use agora_api_base::{
    access::{auth::Principal, limits::LimitsConfig},
    config::ApiConfig,
    response::schema::merge,
};
use agora_domain::time::HOUR_MS;
use http::Method;
use serde_json::{Value, json};

use super::forecast::LeapingShop;
use crate::tests::{
    Ask, Bench, ask, get, money, order, post,
    rules::{check_fields, create, promotion},
    sign_in::with,
    text,
};

/// Whole days that contain the test, also at midnight.
const RANGE: &str = "from=2025-01-01&to=2050-12-31";
const FIREFOX: &str = "Mozilla/5.0 (X11; Linux x86_64; rv:140.0) Gecko/20100101 Firefox/140.0";

fn path(name: &str, query: &str) -> String {
    format!("/api/v2/reports/{name}?{RANGE}{query}")
}

/// Reads a report as soon as the facts have every write.
async fn report(bench: &Bench, name: &str, query: &str) -> Value {
    let index = bench.state.shop.read_local().unwrap().index();
    bench
        .until(&path(name, query), |body| body["building"] == false && body["as_of_index"].as_u64() >= Some(index))
        .await
}

/// Moves the shop to a time zone in which it is about noon.
async fn avoid_midnight(bench: &Bench) {
    let zone = format!("Etc/GMT{:+}", bench.state.shop.wall_ms() / HOUR_MS % 24 - 12);
    let change = ask(Method::PATCH, "/api/v2/settings").json(&json!({"time_zone": zone}));
    bench.write(change.header("if-match", "*")).await.expect(200);
}

fn ratio(numerator: i32, denominator: i32) -> Value {
    let value = (denominator != 0).then(|| f64::from(numerator) / f64::from(denominator));
    json!({"numerator": numerator, "denominator": denominator, "value": value})
}

fn visit(peer: &str, agent: &str) -> Ask {
    ask(Method::POST, "/api/v2/visits").without("authorization").header("user-agent", agent).from(peer)
}

async fn is_counted(bench: &Bench, visit: Ask) -> bool {
    let got = bench.send(visit).await;
    assert_eq!(got.header("set-cookie"), None);
    got.expect(200)["counted"] == true
}

async fn step(bench: &Bench, order: &Value, name: &str) {
    let body = if name == "pay" { json!({"provider": "balance"}) } else { json!({}) };
    bench.write(post(&format!("/api/v2/orders/{}/{name}", text(&order["order_no"])), body)).await.expect(200);
}

async fn buy(bench: &Bench, account: &str, sku: &str, more: Value) -> Value {
    let placed = bench.write(post("/api/v2/orders", merge([order(account, &[(sku, 1)]), more]))).await.expect(201);
    step(bench, &placed, "pay").await;
    placed
}

async fn refund(bench: &Bench, order: &Value) {
    bench.write(post("/api/v2/refunds", json!({"order_no": order["order_no"], "all": true}))).await.expect(201);
}

async fn drilled(bench: &Bench, token: &Value) -> String {
    bench.send(get(&format!("/api/v2/reports/drill?cell={}", text(token)))).await.expect(200).to_string()
}

/// Returns the path and the token of a guest's cart, with one unit if there is a SKU.
async fn guest_cart(bench: &Bench, sku: Option<&str>) -> (String, String) {
    let cart = bench.write(post("/api/v2/carts", json!({})).without("authorization")).await.expect(201);
    let (path, token) = (format!("/api/v2/carts/{}", text(&cart["id"])), text(&cart["token"]));
    if let Some(sku) = sku {
        let line = ask(Method::PUT, &format!("{path}/lines/{sku}")).json(&json!({"quantity": 1}));
        bench.write(with(line, &token)).await.expect(200);
    }
    (path, token)
}

/// usefathom/fathom#129: page views without a visitor. matomo-org/matomo#25021: one browser as several visitors.
/// PrestaShop/PrestaShop#17322: crawlers as visitors.
#[tokio::test(flavor = "multi_thread")]
async fn people_are_counted_once_and_only_while_the_shop_is_open_and_counts() {
    let limits = LimitsConfig {
        proxies: vec!["10.0.0.1".parse().unwrap()],
        buyer_writes_per_minute: 2,
        ..LimitsConfig::default()
    };
    let bench = Bench::with(ApiConfig { limits, ..ApiConfig::default() }).await;
    avoid_midnight(&bench).await;
    for visit in [
        visit("203.0.113.1", FIREFOX),
        visit("10.0.0.1", FIREFOX).header("x-forwarded-for", "203.0.113.1"),
        visit("203.0.113.2", FIREFOX).header("x-forwarded-for", "203.0.113.8"),
        visit("203.0.113.2", FIREFOX).header("x-forwarded-for", "203.0.113.9"),
        visit("203.0.113.3", "Mozilla/5.0 (Linux; Android 13; CUBOT P80) Chrome/140.0.0.0 Mobile"),
    ] {
        assert!(is_counted(&bench, visit).await);
    }
    for agent in ["", "Mozilla/5.0 (compatible; Googlebot/2.1)", "Mozilla/5.0 HeadlessChrome/140.0", "curl/8.5.0"] {
        assert!(!is_counted(&bench, visit("203.0.113.4", agent)).await, "{agent}");
    }
    let settings = |method, name: &str, body: Value| {
        bench.write(ask(method, &format!("/api/v2/config/{name}")).json(&body).header("if-match", "*"))
    };
    settings(Method::PUT, "visits", json!({"enabled": "no"})).await.problem(400, "VALIDATION_FAILED");
    settings(Method::PUT, "visits", json!({"enabled": false})).await.expect(200);
    assert!(!is_counted(&bench, visit("203.0.113.4", FIREFOX)).await);
    assert_eq!(settings(Method::PUT, "visits", json!({})).await.expect(200)["enabled"], true);
    settings(Method::PATCH, "opening", json!({"mode": "COMING_SOON"})).await.expect(200);
    assert!(!is_counted(&bench, visit("203.0.113.4", FIREFOX)).await);
    check_fields(&report(&bench, "visitors", "").await["totals"], json!({"visitors": 3, "page_views": 5}));
}

#[tokio::test(flavor = "multi_thread")]
async fn page_views_have_a_limit_that_does_not_keep_anybody_from_buying() {
    let limits = LimitsConfig { buyer_writes_per_minute: 1, ..LimitsConfig::default() };
    let bench = Bench::with(ApiConfig { limits, ..ApiConfig::default() }).await;
    assert!(is_counted(&bench, visit("203.0.113.1", FIREFOX)).await);
    bench.send(visit("203.0.113.1", FIREFOX)).await.problem(429, "RATE_LIMITED");
    let network = Some("203.0.113.1".parse().unwrap());
    assert!(bench.state.limits.count_write(Principal::Anyone, network).is_ok());
}

/// matomo-org/matomo#16293: visitors counted twice where two periods meet.
#[tokio::test(flavor = "multi_thread")]
async fn written_visits_count_once_and_are_in_neither_all_events_nor_the_audit_trail() {
    let bench = Bench::start().await;
    bench.account(0).await;
    let before = report(&bench, "visitors", "").await["as_of_index"].take();
    assert!(is_counted(&bench, visit("203.0.113.1", FIREFOX)).await);
    bench.state.stop.send_replace(true);
    let events =
        bench.until("/api/v2/changes?types=shop.visit_count.created", |page| page["data"][0].is_object()).await;
    check_fields(&events["data"][0]["data"], json!({"page_views": 1}));
    assert_eq!(text(&events["data"][0]["data"]["sketch"]).len(), 3);
    assert!(!events.to_string().contains("203.0.113"), "{events}");
    for list in ["changes?types=*", "audit", "audit?actor=timer"] {
        let page = bench.send(get(&format!("/api/v2/{list}"))).await.expect(200);
        assert!(!page.to_string().contains("visit_count"), "{list}: {page}");
    }
    let expected = json!({"visitors": 1, "page_views": 1});
    check_fields(&report(&bench, "visitors", "").await["totals"], expected);
    let past = bench.send(get(&path("visitors", &format!("&as_of={before}")))).await.expect(200);
    check_fields(&past["totals"], json!({"visitors": 0, "conversion": ratio(0, 0)}));
}

/// PrestaShop/PrestaShop#36296: empty carts as abandoned ones. PrestaShop/PrestaShop#30445 and #35918: a conversion
/// that does not follow the buyers. woocommerce/woocommerce-admin#1476: a guest is new with every order.
#[tokio::test(flavor = "multi_thread")]
async fn conversion_counts_each_buyer_from_a_cart_once_and_open_carts_only_those_with_a_line() {
    let bench = Bench::start().await;
    bench.offer_all_methods().await;
    let sku = bench.sku("TEA", 1_000, 9).await;
    avoid_midnight(&bench).await;
    for peer in ["203.0.113.1", "203.0.113.2"] {
        assert!(is_counted(&bench, visit(peer, FIREFOX)).await);
    }
    guest_cart(&bench, None).await;
    guest_cart(&bench, Some(&sku)).await;
    for _ in 0..2 {
        let (cart, token) = guest_cart(&bench, Some(&sku)).await;
        // The live figures are continued from each request.
        bench.until("/api/v2/reports/live", |live| live["buyers_today"].is_object()).await;
        let body = json!({"email": "ada@example.com", "payment_provider": "mock"});
        let placed = bench.write(with(post(&format!("{cart}/checkout"), body), &token)).await.expect(201);
        let payment = json!({"order_no": placed["order_no"], "provider": "mock"});
        bench.write(post("/api/v2/payments", payment)).await.expect(201);
        bench.until(&format!("/api/v2/orders/{}", text(&placed["order_no"])), |order| order["status"] == "PAID").await;
    }
    buy(&bench, &bench.account(1_000).await, &sku, json!({})).await;
    let expected = json!({"buyers": 1, "conversion": ratio(1, 2), "carts": 3, "open_carts": 1, "abandonment": ratio(0, 0), "final": false});
    check_fields(&report(&bench, "visitors", "").await["totals"], expected);
    let live = bench.until("/api/v2/reports/live", |live| live["buyers_today"].is_object()).await;
    assert_eq!(live["buyers_today"].as_object().unwrap().len(), 5, "{live}");
    let expected = json!({"conversion": ratio(1, 2), "open_carts": 1, "payment_success": ratio(2, 2)});
    check_fields(&live["buyers_today"], expected);
    let expected = json!({"new_customers": 2, "returning_customers": 1, "registrations": 0});
    check_fields(&report(&bench, "customers", "").await["totals"], expected);
}

#[tokio::test(flavor = "multi_thread")]
async fn a_cart_is_open_for_24_hours_and_only_then_counts_in_the_rate() {
    let shop = LeapingShop::open().await;
    let (bench, sku) = (&shop.bench, shop.bench.sku("CUP", 1_000, 9).await);
    guest_cart(bench, Some(&sku)).await;
    shop.leap(2 * HOUR_MS).await;
    guest_cart(bench, Some(&sku)).await;
    for (hours, open, abandoned) in [(21, 2, 0), (2, 1, 1), (2, 0, 2)] {
        shop.leap(hours * HOUR_MS).await;
        let rate = ratio(abandoned, abandoned);
        let expected = json!({"carts": 2, "open_carts": open, "abandoned_carts": abandoned, "abandonment": rate});
        check_fields(&report(bench, "visitors", "").await["totals"], expected);
    }
}

/// woocommerce/woocommerce-admin#4410: no returning customers among the new ones of the range.
/// woocommerce/woocommerce#33410: a refund makes a customer a returning one.
#[tokio::test(flavor = "multi_thread")]
async fn a_second_sale_makes_a_returning_customer_and_a_refund_does_not() {
    let bench = Bench::start().await;
    let (sku, loyal, once) = (bench.sku("TEA", 1_000, 9).await, bench.account(3_000).await, bench.account(1_000).await);
    for _ in 0..3 {
        buy(&bench, &loyal, &sku, json!({})).await;
    }
    refund(&bench, &buy(&bench, &once, &sku, json!({})).await).await;
    let new = json!({"email": "bo@example.com", "password": "a long password", "name": "Bo"});
    bench.send(post("/api/v2/auth/register", new).without("authorization")).await.expect(201);
    let expected = json!({
        "new_customers": 2, "returning_customers": 1, "returning_orders": 2, "returning_share": ratio(2, 4),
        "new_net_sales": [money(1_000)], "returning_net_sales": [money(2_000)], "registrations": 1,
    });
    check_fields(&report(&bench, "customers", "").await["totals"], expected);

    let deadline = tokio::time::Instant::now() + std::time::Duration::from_secs(60);
    let page = loop {
        let page = String::from_utf8(bench.send(get("/metrics")).await.body.to_vec()).unwrap();
        if page.contains("agora_gmv_minor_total") || tokio::time::Instant::now() > deadline {
            break page;
        }
        tokio::time::sleep(std::time::Duration::from_millis(10)).await;
    };
    for line in ["gmv_minor_total{currency=\"CNY\"} 4000", "registrations_total 1", "cart_abandoned_total 0"] {
        assert!(page.contains(&format!("\nagora_{line}\n")), "{line} is not in\n{page}");
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn a_drill_names_buyers_only_to_those_who_may_read_them() {
    let bench = Bench::start().await;
    let (sku, buyer) = (bench.sku("TEA", 1_000, 9).await, bench.account(1_000).await);
    let past = json!({
        "source": "old", "number": "1", "placed_at": "2025-03-01T10:00:00Z", "name": "Cy", "email": "cy@example.com",
        "currency": "CNY", "payment_status": "PAID", "total_minor": 100,
    });
    bench.write(post("/api/v2/past-orders", past)).await.expect(201);
    buy(&bench, &buyer, &sku, json!({})).await;
    let cell = text(&report(&bench, "sales", "").await["totals"][0]["cell"]);
    let buyers = async |permissions: &[&str]| {
        let key = post("/api/v2/api-keys", json!({"name": "BI", "permissions": permissions}));
        let key = text(&bench.write(key).await.expect(201)["secret"]);
        let drill = with(get(&format!("/api/v2/reports/drill?level=orders&cell={cell}")), &key);
        let orders = bench.send(drill).await.expect(200)["orders"].take();
        assert_eq!(orders.as_array().unwrap().len(), 2);
        let sale = |field: &str| orders.as_array().unwrap().iter().find(|one| one[field].is_string()).unwrap().clone();
        let has_name = sale("order_no")["customer"]["name"].as_str().is_some_and(|name| !name.is_empty());
        assert_eq!(has_name, permissions.contains(&"orders:read") && permissions.contains(&"customers:read"));
        [sale("order_no")["customer"]["id"].clone(), sale("past_order_id")["customer"].clone()]
    };
    assert_eq!(buyers(&["reports:read", "customers:read"]).await, [Value::Null, Value::Null]);
    assert_eq!(buyers(&["reports:read", "orders:read"]).await, [json!(buyer), Value::Null]);
    let all = buyers(&["reports:read", "orders:read", "customers:read"]).await;
    assert_eq!(all, [json!(buyer), json!({"name": "Cy", "email": "cy@example.com"})]);
}

/// woocommerce/woocommerce-android#6469: a refund leaves a coupon's sales as they were.
/// woocommerce/woocommerce-admin#1695: a coupon's amount without its currency.
#[tokio::test(flavor = "multi_thread")]
async fn a_batch_has_its_redeemed_coupons_and_their_sales_less_refunds() {
    let bench = Bench::start().await;
    let (sku, account) = (bench.sku("TEA", 1_000, 9).await, bench.account(9_000).await);
    let fields = json!({"name": "=1+1", "needs_coupon": true});
    let (_, promotion_id) = create(&bench, "/api/v2/promotions", promotion(fields)).await;
    let batch = json!({"code": "CARD", "promotion_id": promotion_id, "print": 4, "per_customer_max": null});
    let (_, id) = create(&bench, "/api/v2/coupons/batches", batch).await;
    let coupons = bench.send(get("/api/v2/coupons")).await.expect(200)["data"].take();
    let kept = buy(&bench, &account, &sku, json!({"coupon_codes": [coupons[0]["code"]]})).await;
    refund(&bench, &buy(&bench, &account, &sku, json!({"coupon_codes": [coupons[1]["code"]]})).await).await;
    let plain = buy(&bench, &account, &sku, json!({})).await;

    let totals = report(&bench, "coupons", "").await["totals"].take();
    let expected = json!({
        "issued": 4, "coupon_redemption": ratio(2, 4), "redemptions": 2,
        "discounts": [money(200)], "net_sales": [money(900)],
    });
    check_fields(&totals, expected.clone());
    check_fields(&totals["batches"][0], merge([expected, json!({"id": id, "name": "=1+1", "code": "CARD"})]));
    let orders = drilled(&bench, &totals["batches"][0]["drill"]["redeemed"]).await;
    assert!(orders.contains(&text(&kept["order_no"])) && !orders.contains(&text(&plain["order_no"])), "{orders}");

    let key = json!({"name": "BI", "permissions": ["reports:read"]});
    let secret = text(&bench.write(post("/api/v2/api-keys", key)).await.expect(201)["secret"]);
    let file = bench.send(with(get(&path("coupons", "&format=csv")), &secret).header("accept-language", "en")).await;
    let file = String::from_utf8(file.body.to_vec()).unwrap();
    assert!(file.contains("Redemption rate") && file.contains(",CNY,4,2,0.5000,2,2.00,9.00"), "{file}");
    assert!(!file.contains("CARD") && !file.contains(",=1+1"), "{file}");
}

#[tokio::test(flavor = "multi_thread")]
async fn the_discounts_of_a_batch_leave_out_automatic_promotions() {
    let bench = Bench::start().await;
    let (sku, account) = (bench.sku("TEA", 1_000, 9).await, bench.account(9_000).await);
    create(&bench, "/api/v2/promotions", promotion(json!({"code": "ALL", "priority": 1}))).await;
    let (_, id) = create(&bench, "/api/v2/promotions", promotion(json!({"needs_coupon": true, "priority": 2}))).await;
    create(&bench, "/api/v2/coupons/batches", json!({"code": "CARD", "promotion_id": id, "print": 1})).await;
    let coupons = bench.send(get("/api/v2/coupons")).await.expect(200)["data"].take();
    buy(&bench, &account, &sku, json!({"coupon_codes": [coupons[0]["code"]]})).await;

    let totals = report(&bench, "coupons", "").await["totals"].take();
    check_fields(&totals["batches"][0], json!({"discounts": [money(90)], "net_sales": [money(810)]}));
    let sales = report(&bench, "sales", "").await["totals"].take();
    check_fields(&sales[0]["figures"], json!({"discounts": money(190), "coupon_discounts": money(90)}));
}

#[tokio::test(flavor = "multi_thread")]
async fn the_payment_report_lists_a_paid_transfer() {
    let bench = Bench::start().await;
    bench.offer_all_methods().await;
    let tea = bench.sku("TEA", 1_000, 9).await;
    let order = bench.place(&bench.account(0).await, &[(&tea, 1)]).await.expect(201);
    let path = format!("/api/v2/orders/{}/confirm-payment", text(&order["order_no"]));
    bench.write(post(&path, json!({"provider": "bank_transfer"}))).await.expect(200);

    let totals = report(&bench, "payments", "").await["totals"].take();
    check_fields(&totals["providers"][0], json!({"id": "bank_transfer", "paid_orders": 1}));
}

/// matomo-org/matomo#22011: the comparison of a figure shows another figure of the earlier period.
#[tokio::test(flavor = "multi_thread")]
async fn payments_and_fulfilment_follow_each_order_as_far_as_it_has_come() {
    let bench = Bench::start().await;
    bench.offer_all_methods().await;
    let (tea, account) = (bench.sku("TEA", 1_000, 9).await, bench.account(9_000).await);
    // The mock declines this amount.
    let declined = bench.place(&account, &[(&bench.sku("CUP", 1_001, 1).await, 1)]).await.expect(201);
    let payment = json!({"order_no": declined["order_no"], "provider": "mock"});
    let pay_no = text(&bench.write(post("/api/v2/payments", payment)).await.expect(201)["pay_no"]);
    bench.until(&format!("/api/v2/payments/{pay_no}"), |payment| payment["status"] == "FAILED").await;
    bench.place(&account, &[(&tea, 1)]).await.expect(201);
    let (waiting, sent) = (buy(&bench, &account, &tea, json!({})).await, buy(&bench, &account, &tea, json!({})).await);
    for name in ["ship", "deliver"] {
        step(&bench, &sent, name).await;
    }

    let past = json!({
        "source": "old", "number": "1", "placed_at": "2025-02-01", "payment_status": "PAID", "currency": "CNY",
        "total_minor": 7, "lines": [{"name": "Tea", "quantity": 1, "unit_price_minor": 7}],
    });
    bench.write(post("/api/v2/past-orders", past)).await.expect(201);
    check_fields(&report(&bench, "payments", "&past_orders=include").await["totals"], json!({"placed": 5, "paid": 3}));

    let totals = report(&bench, "payments", "").await["totals"].take();
    let funnel =
        json!({"placed": 4, "gmv": [money(4_001)], "began_payment": 3, "paid": 2, "shipped": 1, "completed": 0});
    check_fields(&totals, funnel);
    let mock = totals["providers"].as_array().unwrap().iter().find(|one| one["id"] == "mock").unwrap();
    check_fields(mock, json!({"failed": 1, "closed": 0, "payment_success": ratio(0, 1)}));
    let wallet = totals["providers"].as_array().unwrap().iter().find(|one| one["id"] == "balance").unwrap();
    check_fields(wallet, json!({"paid_orders": 2, "captured": 0}));
    assert!(drilled(&bench, &mock["drill"]["failed"]).await.contains(&text(&declined["order_no"])));
    let shipped = drilled(&bench, &totals["drill"]["shipped"]).await;
    assert!(shipped.contains(&text(&sent["order_no"])) && !shipped.contains(&text(&waiting["order_no"])), "{shipped}");
    assert!(totals["drill"]["completed"].is_null());
    assert_eq!(report(&bench, "payments", "&currency=EUR").await["totals"]["placed"], 0);

    let fulfilment = report(&bench, "fulfilment", "&interval=month&compare=previous_period").await;
    check_fields(&fulfilment["totals"], json!({"dispatched": 1, "delivered": 1}));
    assert!(fulfilment["totals"]["delivery_p95_minutes"].is_u64());
    check_fields(&fulfilment["waiting"], json!({"orders": 1, "exact": true}));
    let periods = fulfilment["periods"].as_array().unwrap();
    assert_eq!(periods.iter().map(|period| period["dispatched"].as_i64().unwrap()).sum::<i64>(), 1);
    check_fields(
        &fulfilment["compared"]["totals"],
        json!({"dispatched": 0, "dispatch_median_minutes": null, "final": true}),
    );

    let hours =
        bench.send(get("/api/v2/reports/payments?from=2025-01-01&to=2025-01-01&interval=hour")).await.expect(200);
    assert!(
        hours["totals"]["paid"] == 0 && hours["periods"][0]["placed"] == 0 && hours["periods"][0]["paid"].is_null()
    );

    let key = json!({"name": "Japan", "permissions": ["reports:read"], "report_scope": {"regions": ["JP"]}});
    let secret = text(&bench.write(post("/api/v2/api-keys", key)).await.expect(201)["secret"]);
    let scoped = async |name: &str| bench.send(with(get(&path(name, "")), &secret)).await.expect(200);
    check_fields(&scoped("payments").await["totals"], json!({"placed": 0, "gmv": [], "providers": []}));
    assert!(scoped("fulfilment").await["waiting"].is_null());
    for (name, figure) in
        [("visitors", "visitors"), ("visitors", "carts"), ("coupons", "issued"), ("customers", "registrations")]
    {
        assert_eq!(scoped(name).await["totals"].get(figure), None, "{figure}");
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn the_live_figures_are_compressed_for_a_client_that_accepts_it() {
    let bench = Bench::start().await;
    let plain = bench.send(get("/api/v2/reports/live")).await;
    let packed = bench.send(get("/api/v2/reports/live").header("accept-encoding", "gzip")).await;
    assert_eq!((plain.header("content-encoding"), packed.header("content-encoding")), (None, Some("gzip")));
    assert_eq!(packed.json()["span"], "day");
    for endpoint in bench.endpoints.iter().filter(|endpoint| endpoint.method == Method::GET) {
        let is_promised = endpoint.path.starts_with("/api/v2/reports/") || endpoint.path == "/api/v2/orders";
        assert!(endpoint.is_packed || !is_promised, "{}", endpoint.path);
    }
}
