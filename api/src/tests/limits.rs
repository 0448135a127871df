//! How many requests a client may send.

use super::*;
use crate::LimitsConfig;

async fn bench(limits: LimitsConfig) -> Bench {
    Bench::with(ApiConfig { limits, ..ApiConfig::default() }).await
}

#[tokio::test(flavor = "multi_thread")]
async fn a_program_that_sends_too_many_requests_has_to_wait_and_no_other_one() {
    let bench = bench(LimitsConfig { key_per_minute: 3, ..LimitsConfig::default() }).await;
    let mut keys = Vec::new();
    for name in ["one", "two"] {
        let body = json!({"name": name, "permissions": ["catalog:read"]});
        keys.push(text(&bench.write(post("/api/v2/api-keys", body)).await.expect(201)["secret"]));
    }
    let skus =
        |key: &str| get("/api/v2/skus").without("authorization").header("authorization", &format!("Bearer {key}"));
    for remaining in ["2", "1", "0"] {
        let got = bench.send(skus(&keys[0])).await;
        got.expect(200);
        assert_eq!((got.header("ratelimit-limit"), got.header("ratelimit-remaining")), (Some("3"), Some(remaining)));
    }
    let got = bench.send(skus(&keys[0])).await;
    let problem = got.problem(429, "RATE_LIMITED");
    assert_eq!((&problem["details"]["scope"], &problem["applied"]), (&json!("key"), &json!(false)));
    let wait_s: u64 = got.header("retry-after").unwrap().parse().unwrap();
    assert!((1..=20).contains(&wait_s), "{wait_s}");
    // apache/apisix#8381, #9978: a refusal had no such headers, and then a reset of 0.
    assert_eq!((got.header("ratelimit-limit"), got.header("ratelimit-remaining")), (Some("3"), Some("0")));
    assert_eq!(got.header("ratelimit-reset"), got.header("retry-after"));
    bench.send(skus(&keys[1])).await.expect(200);
    for _ in 0..10 {
        let got = bench.send(get("/api/v2/skus")).await;
        got.expect(200);
        assert_eq!(got.header("ratelimit-limit"), None, "the shop's key has no limit");
    }
    let metrics = bench.send(get("/metrics")).await;
    let metrics = String::from_utf8_lossy(&metrics.body).into_owned();
    assert!(metrics.contains("agora_requests_limited_total{scope=\"key\"} 1"), "{metrics}");
}

#[tokio::test(flavor = "multi_thread")]
async fn requests_without_a_valid_key_are_counted_by_address() {
    let proxies = vec!["10.0.0.0/8".parse().unwrap()];
    let bench = bench(LimitsConfig { address_per_minute: 2, proxies, ..LimitsConfig::default() }).await;
    let login = |peer: &str| {
        post("/api/v2/auth/login", json!({"email": "a@example.com", "password": "x"}))
            .without("authorization")
            .from(peer)
    };
    let wrong_key =
        |peer: &str| get("/api/v2/skus").without("authorization").header("authorization", "Bearer x").from(peer);
    bench.send(login("203.0.113.1")).await.problem(401, "UNAUTHENTICATED");
    bench.send(wrong_key("203.0.113.1")).await.problem(401, "UNAUTHENTICATED");
    bench.send(login("203.0.113.1")).await.problem(429, "RATE_LIMITED");
    assert_eq!(bench.send(wrong_key("203.0.113.1")).await.problem(429, "RATE_LIMITED")["details"]["scope"], "ip");
    let nowhere = get("/api/v2/nothing/here").without("authorization").header("authorization", "Bearer x");
    bench.send(nowhere.from("203.0.113.1")).await.problem(429, "RATE_LIMITED");
    bench.send(get("/api/v2/skus").from("203.0.113.1")).await.expect(200);
    bench.send(get("/readyz").without("authorization").from("203.0.113.1")).await.expect(200);

    // Only a proxy that is listed can name the client.
    for forwarded in ["198.51.100.1", "198.51.100.2", "198.51.100.3"] {
        bench.send(login("10.0.0.1").header("x-forwarded-for", forwarded)).await.problem(401, "UNAUTHENTICATED");
    }
    let invented = login("203.0.113.1").header("x-forwarded-for", "198.51.100.4");
    bench.send(invented).await.problem(429, "RATE_LIMITED");
}

#[tokio::test(flavor = "multi_thread")]
async fn a_visitor_who_loads_too_many_pages_has_to_wait() {
    let bench = bench(LimitsConfig { address_per_minute: 1, ..LimitsConfig::default() }).await;
    let visit = async |path: &str| {
        let request = Request::builder().uri(path).extension(PeerAddress("203.0.113.1".parse().unwrap()));
        bench.router.clone().oneshot(request.body(Body::empty()).unwrap()).await.unwrap()
    };
    let rename = ask(Method::PATCH, "/api/v2/settings").json(&json!({"name": "Tea House"})).header("if-match", "*");
    bench.write(rename).await.expect(200);
    assert_eq!(visit("/").await.status(), 200);
    let refused = visit("/").await;
    assert_eq!((refused.status().as_u16(), refused.headers()["retry-after"].to_str().unwrap()), (429, "60"));
    assert_eq!(refused.headers()["ratelimit-limit"], "1");
    let page = axum::body::to_bytes(refused.into_body(), usize::MAX).await.unwrap();
    assert!(String::from_utf8_lossy(&page).contains("Tea House"));
    assert_eq!(visit("/robots.txt").await.status(), 200);
}

/// cyberfabric/cyberfabric-core#1479: of two limits, the headers must show the nearer one.
#[tokio::test(flavor = "multi_thread")]
async fn an_endpoint_has_its_own_limit_for_each_client_which_a_reload_does_not_reset() {
    let limits = LimitsConfig { endpoints: vec![("listSkus", 1)], shop_key_per_minute: 500, ..LimitsConfig::default() };
    let bench = bench(limits.clone()).await;
    for status in [200, 429] {
        let got = bench.send(get("/api/v2/skus")).await;
        assert_eq!(
            (got.status, got.header("ratelimit-limit"), got.header("ratelimit-remaining")),
            (status, Some("1"), Some("0"))
        );
        bench.state.limits.reconfigure(limits.clone());
    }
    assert_eq!(bench.send(get("/api/v2/skus")).await.problem(429, "RATE_LIMITED")["details"]["scope"], "endpoint");
    let key = bench.write(post("/api/v2/api-keys", json!({"name": "other", "permissions": ["catalog:read"]}))).await;
    bench.send(sign_in::with(get("/api/v2/skus"), &text(&key.expect(201)["secret"]))).await.expect(200);
    bench.state.limits.reconfigure(LimitsConfig::default());
    bench.send(get("/api/v2/skus")).await.expect(200);
}

#[tokio::test(flavor = "multi_thread")]
async fn a_rush_on_one_sku_leaves_other_skus_and_retries_alone() {
    let bench =
        bench(LimitsConfig { sku_orders_per_minute: 1, shop_key_per_minute: 500, ..LimitsConfig::default() }).await;
    let (calm, hot, buyer) = (bench.sku("CALM", 1, 9).await, bench.sku("HOT", 1, 9).await, bench.account(0).await);
    let rush = |key: &str| post("/api/v2/orders", order(&buyer, &[(&hot, 1)])).key(key);
    let first = bench.send(rush("first")).await.expect(201);
    let refused = bench.send(rush("second")).await;
    assert_eq!(refused.problem(429, "RATE_LIMITED")["details"], json!({"scope": "sku", "limit": 1, "sku_id": hot}));
    assert_eq!(refused.header("ratelimit-limit"), Some("1"));
    assert_eq!(bench.send(rush("first")).await.expect(201)["order_no"], first["order_no"]);
    let batch = json!({"orders": [order(&buyer, &[(&calm, 1), (&hot, 1)])]});
    bench.write(post("/api/v2/orders/batch", batch)).await.problem(429, "RATE_LIMITED");
    bench.place(&buyer, &[(&calm, 1)]).await.expect(201);
    bench.state.limits.reconfigure(LimitsConfig::default());
    bench.send(rush("second")).await.expect(201);
    assert_eq!(bench.stock(&hot).await, (9, 2, 7));
}
