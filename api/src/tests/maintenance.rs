//! What a shop under maintenance refuses, continues and shows.

use agora_fake_providers::Brand;

use super::{console::load, provider_bench::ProviderBench, sign_in::with, *};

const WINDOW: &str = "/api/v2/cluster/maintenance/disks";

fn window(fields: &Value) -> Ask {
    let mut body = json!({"reason": "New <b>disks</b>", "duration": "1h", "translations": {"zh": "更换磁盘"}});
    body.as_object_mut().unwrap().extend(fields.as_object().unwrap().clone());
    ask(Method::PUT, WINDOW).json(&body)
}

async fn page(bench: &Bench, path: &str) -> String {
    let got = load(bench, Method::GET, path, &[("accept-language", "en")]).await;
    assert_eq!(got.status, 200, "{path}");
    String::from_utf8_lossy(&got.body).into_owned()
}

/// btcpayserver/prestashop-plugin #181: callbacks were refused. department-of-veterans-affairs/va.gov-cms
/// #1025: the health check failed. Codeinwp/wp-maintenance-mode #39: 503 needs `Retry-After`.
#[tokio::test(flavor = "multi_thread")]
async fn maintenance_refuses_new_orders_but_no_payment_replay_or_staff() {
    let shop = ProviderBench::start(Brand::Stripe).await;
    let (sku, account) = (shop.sku("TEA", 1_000, 5).await, shop.account(0).await);
    let (_, password) = shop.staff("ada@example.com", "WAREHOUSE").await;
    let place = |key| post("/api/v2/orders", order(&account, &[(&sku, 1)])).key(key);
    let pay = async |order: &Value| {
        let request = post("/api/v2/payments?wait=30s", json!({"order_no": order["order_no"], "provider": "stripe"}));
        text(&shop.write(request).await.expect(201)["pay_no"])
    };
    let (paying, unpaid) = (shop.send(place("paying")).await.expect(201), shop.send(place("unpaid")).await.expect(201));
    let begun = pay(&paying).await;

    let plan = shop.send(window(&json!({}))).await.expect(200);
    let import = ask(Method::POST, "/api/v2/imports?currency=CNY").bytes("Type,SKU,Name\nsimple,B,Book\n");
    for refused in [place("late"), post("/api/v2/carts", json!({})).without("authorization"), import] {
        let got = shop.write(refused).await;
        let problem = got.problem(503, "MAINTENANCE");
        assert_eq!((&problem["applied"], got.header("retry-after")), (&json!(false), Some("60")));
        assert_eq!(problem["details"]["ends_at"], plan["windows"][0]["ends_at"]);
    }
    assert_eq!(shop.send(place("unpaid")).await.expect(201)["order_no"], unpaid["order_no"]);
    for (order, pay_no) in [(&paying, begun), (&unpaid, pay(&unpaid).await)] {
        assert_eq!(shop.deliver(&shop.fake.pay(&pay_no)).await.status, 200);
        shop.until(&format!("/api/v2/orders/{}", text(&order["order_no"])), |order| order["status"] == "PAID").await;
    }
    shop.send(get("/readyz")).await.expect(200);
    let (token, _) = shop.sign_in("ada@example.com", &password).await;
    let receive = post("/api/v2/stock/receive", json!({"lines": items(&[(&sku, 4)]), "reason": "count"}));
    shop.write(with(receive, &token)).await.expect(200);

    for _ in 0..2 {
        shop.send(ask(Method::DELETE, WINDOW)).await.expect(200);
    }
    shop.send(place("late")).await.expect(201);
    assert_eq!(shop.stock(&sku).await.2, 6);
}

/// Cotonti/Cotonti #1748: a cached home page had no notice. elementor/elementor #8922: robots.txt was
/// replaced. louislam/uptime-kuma #4856: times were shown in the wrong zone.
#[tokio::test(flavor = "multi_thread")]
async fn buyers_see_reason_and_times_in_their_language() {
    let bench = Bench::start().await;
    let robots = page(&bench, "/robots.txt").await;
    assert!(!page(&bench, "/").await.contains("aintenance"));
    let start = jiff::Timestamp::now() + jiff::SignedDuration::from_hours(2);
    bench.send(window(&json!({"starts_at": start.to_string()}))).await.expect(200);
    let local =
        (start + jiff::SignedDuration::from_hours(8)).strftime("from %Y-%m-%d %H:%M (Asia/Shanghai)").to_string();
    assert!(page(&bench, "/").await.contains(&local));
    bench.account(0).await;

    bench.send(window(&json!({}))).await.expect(200);
    let (english, chinese) = (page(&bench, "/").await, page(&bench, "/cart?lang=zh").await);
    assert!(english.contains("no new orders until about") && english.contains("New &lt;b&gt;disks"), "{english}");
    assert!(chinese.contains("维护中") && chinese.contains("更换磁盘"), "{chinese}");
    assert_eq!(page(&bench, "/robots.txt").await, robots);

    bench.send(window(&json!({"duration": "1s"}))).await.expect(200);
    bench.until("/api/v2/storefront/maintenance", |notices| notices["active"].is_null()).await;
    bench.account(0).await;
}

#[tokio::test(flavor = "multi_thread")]
async fn an_invalid_window_changes_nothing() {
    let bench = Bench::start().await;
    for (field, value) in [
        ("reason", json!(" ")),
        ("reason", json!("x".repeat(201))),
        ("duration", json!("0s")),
        ("duration", json!("8d")),
        ("starts_at", json!("2099-01-01T02:00:00")),
        ("translations", json!({"xx": "?"})),
    ] {
        let problem = bench.send(window(&json!({field: value}))).await.problem(400, "VALIDATION_FAILED");
        assert_eq!(problem["errors"][0]["pointer"], format!("/{field}"));
    }
    let over = bench.send(window(&json!({"starts_at": "2020-01-01T02:00:00Z"}))).await;
    assert_eq!(over.problem(400, "VALIDATION_FAILED")["errors"][0]["pointer"], "/duration");
    bench.send(ask(Method::DELETE, WINDOW)).await.problem(404, "NOT_FOUND");
    assert_eq!(bench.send(get("/api/v2/cluster/maintenance")).await.expect(200)["windows"], json!([]));
}
