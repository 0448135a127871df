//! The production profile and the CDN.

use super::{
    sign_in::with,
    storefront::{open, page, product},
    *,
};

fn change(path: &str, body: Value) -> Ask {
    ask(Method::PATCH, path).json(&body).header("if-match", "*")
}

async fn failed_checks(bench: &Bench) -> Vec<String> {
    let shown = bench.send(get("/api/v2/cluster/config")).await.expect(200);
    shown["findings"]
        .as_array()
        .unwrap()
        .iter()
        .map(|one| format!("{} {}", text(&one["level"]), text(&one["check"])))
        .collect()
}

#[tokio::test(flavor = "multi_thread")]
async fn production_refuses_the_mock_even_if_it_was_turned_on_before() {
    let mut bench = Bench::start().await;
    bench.offer_all_methods().await;
    let (sku, buyer) = (bench.sku("TEA", 100, 9).await, bench.account(100).await);
    let earlier = text(&bench.place(&buyer, &[(&sku, 1)]).await.expect(201)["order_no"]);
    let unpaid = text(&bench.place(&buyer, &[(&sku, 1)]).await.expect(201)["order_no"]);
    let pay = |order: &str, by: &str| post(&format!("/api/v2/orders/{order}/pay"), json!({"provider": by})).key(order);
    bench.send(pay(&earlier, "mock")).await.expect(200);
    assert_eq!(failed_checks(&bench).await, ["warning mock", "warning public_url"]);

    let production = ApiConfig { is_production: true, ..bench.state.config.clone() };
    bench.router = router(without_jobs(bench.state.shop.clone(), production));
    assert_eq!(failed_checks(&bench).await, ["error mock", "error public_url"]);
    let purchase = json!({"user_id": buyer, "items": items(&[(&sku, 1)]), "payment_provider": "mock"});
    for request in [
        pay(&unpaid, "mock"),
        post("/api/v2/payments", json!({"order_no": unpaid, "provider": "mock"})),
        post("/api/v2/orders/batch", json!({"orders": [purchase]})),
        post("/api/v2/orders", purchase),
        change("/api/v2/config/checkout", json!({"payment_methods": ["balance", "mock"]})),
        change("/api/v2/config/agents", json!({"withdrawals": {"channels": ["mock"]}})),
    ] {
        bench.write(request).await.problem(409, "PAYMENT_METHOD_UNAVAILABLE");
    }
    let cart = bench.write(post("/api/v2/carts", json!({})).without("authorization")).await.expect(201);
    assert_eq!(cart["payment_methods"], json!(["cash_on_delivery", "bank_transfer"]));
    assert_eq!(bench.send(pay(&earlier, "mock")).await.header("idempotent-replayed"), Some("true"));
    bench.send(pay(&unpaid, "balance")).await.expect(200);

    bench.write(change("/api/v2/config/checkout", json!({"payment_methods": ["balance"]}))).await.expect(200);
    bench.write(change("/api/v2/settings", json!({"public_url": "https://shop.example"}))).await.expect(200);
    assert_eq!(failed_checks(&bench).await, [""; 0]);
}

#[tokio::test(flavor = "multi_thread")]
async fn the_printed_password_is_reported_until_it_is_changed() {
    let (email, password) = ("owner@example.com", "printed-at-the-start");
    let owner =
        crate::FirstOwner { email: email.to_owned(), password_hash: crate::hash_password(password, &[7; 16]).unwrap() };
    let bench = Bench::with(ApiConfig { first_owner: Some(owner), ..ApiConfig::default() }).await;
    let before = ["warning public_url", "warning first_password"];
    assert_eq!(failed_checks(&bench).await, before);
    let login = post("/api/v2/auth/login", json!({"email": email, "password": password})).without("authorization");
    let token = text(&bench.send(login).await.expect(200)["access_token"]);
    assert_eq!(failed_checks(&bench).await, before);
    let body = json!({"current_password": password, "new_password": "chosen by the owner"});
    bench.write(with(post("/api/v2/me/password", body), &token)).await.expect(200);
    assert_eq!(failed_checks(&bench).await, ["warning public_url"]);
}

/// mozilla/fxa-content-server#3462, usenotra/notra#365: the policy of the pages blocked their CDN.
#[tokio::test(flavor = "multi_thread")]
async fn pictures_come_from_the_cdn_and_the_policy_allows_only_them() {
    let (bench, hash) = (Bench::start().await, "ab".repeat(32));
    product(&bench, "Cup", &[(990, 5)], json!({"media": [{"hash": hash, "alt": "/media/a src=\"/media/b"}]})).await;
    let before = page(&open(&bench, "/p/cup").await, 200);
    crate::set_cdn(&bench.state, Some("https://cdn.example"));
    let got = open(&bench, "/p/cup").await;
    let (html, picture) = (page(&got, 200), format!("https://cdn.example/media/{hash}"));
    assert!(html.contains(&format!("srcset=\"{picture}/480 480w, {picture}/1200 1200w\"")), "{html}");
    assert!(!html.contains("src=\"/media/") && html.contains("alt=\"/media/a src=&quot;/media/b\""), "{html}");
    let policy = got.header("content-security-policy").unwrap();
    assert!(policy.contains("img-src 'self' https://cdn.example;") && policy.matches("cdn.").count() == 1, "{policy}");
    assert!(bench.send(get("/api/v2/storefront/products/cup")).await.expect(200).to_string().contains(&picture));
    crate::set_cdn(&bench.state, None);
    assert_eq!(page(&open(&bench, "/p/cup").await, 200), before);
}
