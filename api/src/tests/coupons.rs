//! Claiming, printing and revoking coupons.

use std::collections::BTreeSet;

use agora_api_base::response::schema::merge;
use futures_util::future::join_all;
use serde_json::{Value, json};

use super::{
    Ask, Bench, get, money, order, patch, post,
    rules::{check_fields, check_invalid, create, delete, promotion},
    sign_in::with,
    text,
};

const BATCHES: &str = "/api/v2/coupons/batches";

/// Creates a batch and its promotion, and returns the paths of both.
async fn batch(bench: &Bench, code: &str, fields: Value) -> (String, String) {
    let (path, id) = create(bench, "/api/v2/promotions", promotion(json!({"code": code, "needs_coupon": true}))).await;
    (create(bench, BATCHES, merge([json!({"code": code, "promotion_id": id}), fields])).await.0, path)
}

fn claim(code: &str, customer: &str) -> Ask {
    post("/api/v2/coupons/claim", json!({"code": code, "customer_id": customer}))
}

fn revoke(code: &str) -> Ask {
    post(&format!("/api/v2/coupons/{code}/revoke"), json!({"reason": "leaked"}))
}

async fn codes(bench: &Bench, query: &str) -> Vec<String> {
    let page = bench.send(get(&format!("/api/v2/coupons?{query}"))).await.expect(200);
    page["data"].as_array().unwrap().iter().map(|coupon| text(&coupon["code"])).collect()
}

#[tokio::test]
async fn simultaneous_claims_reach_both_limits_exactly() {
    let bench = Bench::start().await;
    let (path, _) = batch(&bench, "NEW", json!({"public": true, "total_max": 7})).await;
    let customers = join_all((0..12).map(|_| bench.account(0))).await;
    let claims = customers.iter().flat_map(|customer| [" new ", "NEW"].map(|code| bench.write(claim(code, customer))));
    let mut owners = BTreeSet::new();
    for got in join_all(claims).await {
        if got.status == 201 {
            assert!(owners.insert(text(&got.json()["customer_id"])), "a customer has two");
        } else {
            got.problem(409, "COUPON_EXHAUSTED");
        }
    }
    assert_eq!((owners.len(), codes(&bench, "batch=new").await.len()), (7, 7));
    assert_eq!(bench.send(get(BATCHES)).await.expect(200)["data"][0]["usage"], json!({"claimed": 7, "left": 0}));

    let owner = owners.first().unwrap();
    bench.write(patch(&path, 1, json!({"total_max": null}))).await.expect(200);
    assert_eq!(bench.write(claim("NEW", owner)).await.expect(409)["details"]["reason"], "CUSTOMER_LIMIT");
    bench.write(patch(&path, 2, json!({"per_customer_max": null}))).await.expect(200);
    bench.write(claim("NEW", owner)).await.expect(201);
    assert_eq!(codes(&bench, &format!("customer_id={owner}&batch=NEW")).await.len(), 2);
    assert!(codes(&bench, "batch=OTHER").await.is_empty());
    bench.write(delete(&path)).await.problem(409, "IN_USE");
}

#[tokio::test]
async fn a_refused_claim_has_a_reason() {
    let bench = Bench::start().await;
    let customer = bench.account(0).await;
    batch(&bench, "LATER", json!({"claim_starts_at": "2099-01-01"})).await;
    batch(&bench, "PAST", json!({"ends_at": "2020-01-01"})).await;
    let (_, paused) = batch(&bench, "PAUSED", json!({})).await;
    bench.write(patch(&paused, 1, json!({"status": "PAUSED"}))).await.expect(200);
    for (code, reason) in [("LATER", "NOT_STARTED"), ("PAST", "ENDED"), ("PAUSED", "INACTIVE"), ("NO", "UNKNOWN")] {
        let problem = bench.write(claim(code, &customer)).await.problem(409, "COUPON_INVALID");
        assert_eq!(problem["details"]["invalid_coupons"], json!([{"code": code, "reason": reason}]));
    }
    bench.write(claim("LATER", "acc_00000000000000000000000000")).await.expect(404);
    check_invalid(&bench.write(post("/api/v2/coupons/claim", json!({"code": "NO"}))).await, "/customer_id");
}

#[tokio::test]
async fn a_promotion_with_a_batch_always_needs_a_coupon() {
    let bench = Bench::start().await;
    let (_, automatic) = create(&bench, "/api/v2/promotions", promotion(json!({}))).await;
    check_invalid(&bench.write(post(BATCHES, json!({"code": "A", "promotion_id": automatic}))).await, "/promotion_id");
    let (path, promotion) = batch(&bench, "NEW", json!({})).await;
    bench.write(patch(&promotion, 1, json!({"needs_coupon": false}))).await.problem(409, "IN_USE");
    bench.write(delete(&promotion)).await.problem(409, "IN_USE");
    bench.write(delete(&path)).await.expect(200);
    bench.write(delete(&promotion)).await.expect(200);
}

#[tokio::test]
async fn the_largest_print_fits_into_one_request_and_a_retry_prints_nothing() {
    let (bench, code) = (Bench::start().await, "P".repeat(40));
    let fields = json!({"print": 1000, "total_max": 1005, "starts_at": "2020-01-01", "ends_at": "2099-01-01"});
    let (path, _) = batch(&bench, &code, fields).await;
    let print = |count: u32| post(&format!("{path}/print"), json!({"count": count}));
    let first = bench.write(print(2).key("more")).await.expect(200);
    assert_eq!(bench.write(print(2).key("more")).await.expect(200), first);
    bench.write(print(4)).await.problem(409, "COUPON_EXHAUSTED");
    check_invalid(&bench.write(print(1001)).await, "/count");
    assert_eq!(bench.send(get(&format!("{path}/usage"))).await.expect(200), json!({"claimed": 1002, "left": 3}));
    let printed = codes(&bench, "limit=1").await.remove(0);
    assert_eq!(printed.split('-').map(str::len).collect::<Vec<_>>(), [40, 8, 8]);
}

#[tokio::test]
async fn only_an_available_coupon_can_be_revoked() {
    let bench = Bench::start().await;
    let (sku, customer) = (bench.sku("TEA", 1000, 5).await, bench.account(0).await);
    batch(&bench, "CARD", json!({"print": 2})).await;
    batch(&bench, "PAST", json!({"print": 1, "ends_at": "2020-01-01"})).await;
    let [used, leaked, expired]: [String; 3] = codes(&bench, "").await.try_into().unwrap();
    let buy =
        |code: &str| post("/api/v2/orders", merge([order(&customer, &[(&sku, 1)]), json!({"coupon_codes": [code]})]));
    let placed = bench.write(buy(&used)).await.expect(201);
    let locked = bench.send(get(&format!("/api/v2/coupons/{}", used.to_lowercase()))).await.expect(200);
    check_fields(&locked, json!({"status": "LOCKED", "customer_id": customer, "order_no": placed["order_no"]}));

    bench.write(revoke(&used)).await.problem(409, "COUPON_LOCKED");
    bench.write(revoke(&expired)).await.problem(409, "COUPON_INVALID");
    bench.write(revoke("CARD")).await.expect(404);
    bench.write(revoke(&leaked)).await.expect(200);
    bench.write(buy(&leaked)).await.problem(409, "COUPON_INVALID");
    assert_eq!(codes(&bench, "status_in=REVOKED,EXPIRED").await, [leaked, expired]);
}

#[tokio::test]
async fn a_client_of_one_account_claims_only_public_coupons_and_sees_only_its_own() {
    let bench = Bench::start().await;
    let (own, other) = (bench.account(0).await, bench.account(0).await);
    batch(&bench, "OPEN", json!({"public": true})).await;
    batch(&bench, "STAFF", json!({"print": 1})).await;
    bench.write(claim("STAFF", &other)).await.expect(201);
    let key = json!({"name": "app", "account_id": own, "permissions": ["promotions:read", "promotions:write"]});
    let key = bench.write(post("/api/v2/api-keys", key)).await.expect(201);
    let bearer = format!("Bearer {}", text(&key["secret"]));
    let send = |ask: Ask| bench.write(ask.without("authorization").header("authorization", &bearer));

    send(claim("STAFF", &own)).await.problem(409, "COUPON_INVALID");
    send(claim("OPEN", &other)).await.expect(404);
    let coupon = send(post("/api/v2/coupons/claim", json!({"code": "OPEN"}))).await.expect(201);
    assert_eq!(send(get("/api/v2/coupons")).await.expect(200)["data"], json!([coupon]));
    for query in ["batch=STAFF".to_owned(), format!("customer_id={other}")] {
        assert_eq!(send(get(&format!("/api/v2/coupons?{query}"))).await.expect(200)["data"], json!([]));
    }
    send(get(BATCHES)).await.expect(403);
}

#[tokio::test]
async fn the_feed_shows_printed_codes_only_to_clients_that_may_read_promotions() {
    let bench = Bench::start().await;
    batch(&bench, "CARD", json!({"print": 1})).await;
    let code = codes(&bench, "").await.remove(0);
    for (permission, is_shown) in [("catalog:read", false), ("promotions:read", true)] {
        let key = json!({"name": "feed", "permissions": ["changes:read", permission]});
        let secret = text(&bench.write(post("/api/v2/api-keys", key)).await.expect(201)["secret"]);
        let feed = get("/api/v2/changes").without("authorization").header("authorization", &format!("Bearer {secret}"));
        assert_eq!(bench.send(feed).await.expect(200).to_string().contains(&code), is_shown, "{permission}");
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn staff_read_unused_printed_codes_only_if_they_can_print_them() {
    let bench = Bench::start().await;
    batch(&bench, "CARD", json!({"print": 1})).await;
    let printed = codes(&bench, "").await.remove(0);
    let issued = text(&bench.write(claim("CARD", &bench.account(0).await)).await.expect(201)["code"]);
    for (role, paths, is_shown) in [
        ("SUPPORT", &["coupons"][..], false),
        ("MANAGER", &["coupons", "changes"], false),
        ("AUDITOR", &["coupons", "changes", "audit"], false),
        ("MARKETING", &["coupons"], true),
        ("OWNER", &["coupons", "changes", "audit"], true),
    ] {
        let token = bench.signed_in_as(role).await;
        for path in paths {
            let page = bench.send(with(get(&format!("/api/v2/{path}")), &token)).await.expect(200).to_string();
            assert_eq!((page.contains(&printed), page.contains(&issued)), (is_shown, true), "{role} {path}");
        }
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn with_four_eyes_staff_read_only_the_codes_that_they_have_printed() {
    let bench = Bench::start().await;
    let (marketing, owner) = (bench.signed_in_as("MARKETING").await, bench.signed_in_as("OWNER").await);
    bench.set_up().await;
    let (path, _) = batch(&bench, "CARD", json!({"print": 1})).await;
    bench.write(with(post(&format!("{path}/print"), json!({"count": 1})), &marketing)).await.expect(200);
    let printed = codes(&bench, "").await;
    for (token, shown) in [(&marketing, [false, true]), (&owner, [true, true])] {
        let page = bench.send(with(get("/api/v2/coupons"), token)).await.expect(200).to_string();
        assert_eq!([0, 1].map(|at| page.contains(&printed[at])), shown);
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn a_file_of_codes_says_which_ones_it_hides() {
    let bench = Bench::start().await;
    let marketing = bench.signed_in_as("MARKETING").await;
    bench.set_up().await;
    batch(&bench, "OTHER", json!({"print": 1})).await;
    let (path, _) = batch(&bench, "CARD", json!({"print": 2})).await;
    bench.write(with(post(&format!("{path}/print"), json!({"count": 1})), &marketing)).await.expect(200);
    let [revoked, foreign, own]: [String; 3] = codes(&bench, "batch=CARD").await.try_into().unwrap();
    bench.write(revoke(&revoked)).await.expect(200);
    let file = get("/api/v2/exports/coupons?batch=card&bom=0");
    assert_eq!(bench.send(file.clone()).await.body, format!("code,note\r\n{foreign},\r\n{own},\r\n"));
    let masked = format!("code,note\r\nCARD-…,hidden: ask an owner for this code\r\n{own},\r\n");
    assert_eq!(bench.send(with(file, &marketing)).await.body, masked);
}

#[tokio::test(flavor = "multi_thread")]
async fn the_audit_trail_shows_the_number_and_the_worth_of_new_coupons() {
    let bench = Bench::start().await;
    let (customer, auditor) = (bench.account(0).await, bench.signed_in_as("AUDITOR").await);
    let latest = async || {
        let page = bench.send(with(get("/api/v2/audit?topic_in=prices"), &auditor)).await.expect(200);
        let coupons = &page["data"][0]["coupons"];
        json!([coupons["count"], coupons["worth"], coupons["promotion"]["code"]])
    };
    for (offer, each_minor) in [
        (json!({"code": "FIXED", "type": "FIXED", "off_minor": 500}), Some(500)),
        (json!({"code": "CAPPED", "type": "PERCENT", "off_bps": 9_000, "off_max_minor": 700}), Some(700)),
        (json!({"code": "OPEN", "type": "PERCENT", "off_bps": 9_000}), None),
    ] {
        let code = text(&offer["code"]);
        let expected = |count: i64| json!([count, each_minor.map(|minor: i64| money(minor * count)), code]);
        let (_, id) = create(&bench, "/api/v2/promotions", merge([offer, json!({"needs_coupon": true})])).await;
        let (path, _) = create(&bench, BATCHES, json!({"code": code, "promotion_id": id, "print": 3})).await;
        assert_eq!(latest().await, expected(3));
        bench.write(post(&format!("{path}/print"), json!({"count": 2}))).await.expect(200);
        assert_eq!(latest().await, expected(2));
        bench.write(claim(&code, &customer)).await.expect(201);
        assert_eq!(latest().await, expected(1));
    }
}

#[tokio::test]
async fn a_batch_extends_its_expired_coupons() {
    let bench = Bench::start().await;
    let sku = bench.sku("TEA", 1000, 5).await;
    let customer = bench.account(0).await;
    let (path, _) = batch(&bench, "PAST", json!({"print": 3, "ends_at": "2020-01-01"})).await;
    let [used, leaked, unused]: [String; 3] = codes(&bench, "status_in=EXPIRED").await.try_into().unwrap();
    let buy =
        |code: &str| post("/api/v2/orders", merge([order(&customer, &[(&sku, 1)]), json!({"coupon_codes": [code]})]));

    bench.write(patch(&path, 1, json!({"extended_until": "2099-01-01"}))).await.problem(400, "VALIDATION_FAILED");
    bench.write(patch(&path, 1, json!({"ends_at": "2099-01-01", "extended_until": "2099-01-01"}))).await.expect(200);
    bench.write(buy(&used)).await.expect(201);
    bench.write(revoke(&leaked)).await.expect(200);
    assert_eq!(codes(&bench, "status_in=AVAILABLE").await, [unused.as_str()]);
    let file = bench.send(get("/api/v2/exports/coupons")).await;
    assert!(String::from_utf8_lossy(&file.body).contains(&unused));

    bench.write(patch(&path, 2, json!({"extended_until": null}))).await.expect(200);
    bench.write(buy(&unused)).await.problem(409, "COUPON_INVALID");
}
