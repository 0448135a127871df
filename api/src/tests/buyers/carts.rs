//! Filling and merging carts.

use agora_domain::time::{DAY_MS, Timestamp};

use super::*;
use crate::{LimitsConfig, tests::reconciliations::shiftable_world};

#[tokio::test(flavor = "multi_thread")]
async fn a_cart_warns_about_prices_and_stock_and_survives_a_withdrawn_sku() {
    let (bench, tea) = open_shop().await;
    let (pot, guest) = (bench.sku("POT", 500, 3).await, Shopper::guest(&bench).await);
    let two = guest.line(&tea, json!({"quantity": 2})).key("two");
    let first = guest.send(two.clone()).await.expect(200);
    let again = guest.put(&tea, 2).await;
    assert_eq!((&again["version"], &again["warnings"]), (&first["version"], &json!([])));
    assert_eq!(column(&guest.put(&pot, 4).await["warnings"], "code"), json!(["INVENTORY_SHORTAGE"]));
    assert_eq!(column(&guest.put(&pot, 3).await["warnings"], "code"), json!(["LOW_STOCK"]));

    bench.write(patch(&format!("/api/v2/skus/{tea}"), 1, json!({"price": money(1_200)}))).await.expect(200);
    bench.write(patch(&format!("/api/v2/skus/{pot}"), 1, json!({"sellable": false}))).await.expect(200);
    assert_eq!(guest.send(two).await.expect(200)["version"], first["version"], "a retry, despite the new price");
    let cart = guest.read().await;
    assert_eq!(column(&cart["warnings"], "code"), json!(["PRICE_CHANGED", "SKU_NOT_SELLABLE"]));
    assert_eq!(cart["warnings"][0]["previous"], money(1_000));
    assert_eq!(cart["quote"]["totals"]["grand_total"], money(2_400));
    guest.send(guest.line(&pot, json!({"quantity": 1}))).await.problem(409, "SKU_NOT_SELLABLE");
    guest.check_out(as_guest()).await.problem(409, "SKU_NOT_SELLABLE");
    guest.send(ask(Method::DELETE, &format!("{}/lines/{pot}", guest.cart))).await.expect(200);
    assert_eq!(guest.put(&tea, 2).await["warnings"], json!([]));

    let sale = json!({"code": "FLASH", "sku_id": tea, "price_minor": 700, "quota": 5});
    bench.write(post("/api/v2/flash-sales", sale)).await.expect(201);
    assert_eq!(guest.read().await["warnings"][0]["current"], money(700));
    for body in [json!({"quantity": -1}), json!({"quantity": 1_u64 << 32}), json!({"quantity": 1, "price": money(1)})] {
        guest.send(guest.line(&tea, body)).await.expect(400);
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn buyers_share_neither_carts_nor_idempotency_keys() {
    let (bench, tea) = open_shop().await;
    let (ada, account) = Shopper::customer(&bench, "ada@example.com").await;
    let all = [ada, Shopper::guest(&bench).await, Shopper::guest(&bench).await];
    for (at, one) in all.iter().enumerate() {
        let cart = one.send(one.line(&tea, json!({"quantity": 1})).key("same")).await.expect(200);
        assert!(one.cart.ends_with(&text(&cart["id"])));
        let other = &all[(at + 1) % all.len()];
        for ask in [get(&other.cart), other.line(&tea, json!({"quantity": 1})), other.checkout(as_guest())] {
            one.send(ask).await.problem(404, "NOT_FOUND");
        }
        assert_eq!(bench.send(get(&one.cart)).await.expect(200).get("token"), None);
    }
    let of_ada = post("/api/v2/carts", json!({"user_id": account}));
    bench.send(of_ada.clone().without("authorization")).await.problem(404, "NOT_FOUND");
    assert_eq!(bench.send(of_ada).await.expect(201)["id"], all[0].read().await["id"]);
}

#[tokio::test(flavor = "multi_thread")]
async fn merging_keeps_the_larger_quantity_and_closes_the_cart_of_the_guest() {
    let (bench, tea) = open_shop().await;
    let (pot, cup) = (bench.sku("POT", 500, 9).await, bench.sku("CUP", 100, 9).await);
    let ((ada, _), guest) = (Shopper::customer(&bench, "ada@example.com").await, Shopper::guest(&bench).await);
    for (sku, own, of_guest) in [(&tea, 3, 1), (&pot, 1, 2), (&cup, 0, 4)] {
        ada.put(sku, own).await;
        guest.put(sku, of_guest).await;
    }
    guest.send(change(&guest.cart, json!({"coupon_codes": [" new ", "NEW"]}))).await.expect(200);
    ada.merge(&text(&guest.read().await["id"])).await.expect(400);
    let merged = ada.merge(&guest.token).await.expect(200);
    assert_eq!((column(&merged["lines"], "quantity"), &merged["coupon_codes"]), (json!([3, 2, 4]), &json!(["NEW"])));
    ada.put(&cup, 0).await;
    assert_eq!(column(&ada.merge(&guest.token).await.expect(200)["lines"], "quantity"), json!([3, 2]));
    assert_eq!(guest.check_out(as_guest()).await.problem(409, "QUOTE_STALE")["details"]["reason"], "MERGED");
}

#[tokio::test(flavor = "multi_thread")]
async fn guessed_codes_and_new_carts_are_limited_by_address() {
    let limits = LimitsConfig { buyer_writes_per_minute: 4, coupon_guesses_per_minute: 2, ..LimitsConfig::default() };
    let bench = Bench::with(ApiConfig { limits, ..ApiConfig::default() }).await;
    let promotion = json!({"code": "TEN", "type": "THRESHOLD_OFF", "needs_coupon": true, "tiers": [{"min_minor": 100, "off_minor": 10}]});
    let promotion = bench.write(post("/api/v2/promotions", promotion)).await.expect(201);
    let batch = json!({"code": "TEN", "promotion_id": promotion["id"], "public": true});
    bench.write(post("/api/v2/coupons/batches", batch)).await.expect(201);
    let guest = Shopper::guest(&bench).await;
    let enter = |codes: Value, peer| change(&guest.cart, json!({"coupon_codes": codes})).from(peer);
    guest.send(enter(json!(["A", "B", "C"]), "203.0.113.1")).await.expect(200);
    // A right code is rejected too, or the status would reveal it. Removing codes is no guess.
    guest.send(enter(json!(["TEN"]), "203.0.113.1")).await.problem(429, "RATE_LIMITED");
    guest.send(enter(json!(["A"]), "203.0.113.1")).await.expect(200);
    bench.write(enter(json!(["D"]), "203.0.113.1")).await.expect(200);
    for code in ["E", "TEN", "F"] {
        guest.send(enter(json!([code]), "203.0.113.2")).await.expect(200);
    }
    let another = new_cart().without("authorization").from("203.0.113.1");
    bench.send(another.clone()).await.expect(201);
    bench.send(another).await.problem(429, "RATE_LIMITED");
}

#[tokio::test(flavor = "multi_thread")]
async fn new_accounts_and_quotes_are_limited() {
    let limits = LimitsConfig { buyer_writes_per_minute: 4, new_accounts_per_hour: 1, ..LimitsConfig::default() };
    let bench = Bench::with(ApiConfig { limits, ..ApiConfig::default() }).await;
    let (tea, guest) = (bench.sku("TEA", 100, 9).await, Shopper::guest(&bench).await);
    guest.put(&tea, 1).await;
    bench.send(registration("one@example.com").from("203.0.113.1")).await.expect(201);
    for ask in [registration("two@example.com"), guest.checkout(as_guest())] {
        let problem = guest.send(ask.from("203.0.113.1")).await.problem(429, "RATE_LIMITED");
        assert_eq!(problem["details"]["limit"], 1);
    }
    let (ada, account) = Shopper::customer(&bench, "ada@example.com").await;
    let quote = || post("/api/v2/quotes", order(&account, &[(&tea, 1)]));
    for (ask, status) in [(quote(), 200), (get(&ada.cart), 200), (quote(), 200), (get(&ada.cart), 429)] {
        ada.send(ask).await.expect(status);
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn staff_cannot_read_a_printed_code_from_a_cart() {
    let (bench, sku) = open_shop().await;
    let promotion =
        json!({"code": "CARD", "type": "FIXED", "off_minor": 500, "min_minor": 2_000, "needs_coupon": true});
    let promotion = bench.write(post("/api/v2/promotions", promotion)).await.expect(201);
    let batch = json!({"code": "CARD", "promotion_id": promotion["id"], "print": 1});
    bench.write(post("/api/v2/coupons/batches", batch)).await.expect(201);
    let code = text(&bench.send(get("/api/v2/coupons")).await.expect(200)["data"][0]["code"]);
    let secret = &code[code.len() - 8..];
    let (buyer, account) = Shopper::customer(&bench, "bo@example.com").await;
    let entered = json!({"coupon_codes": [code, code.replace('-', ""), "SPRING"]});
    buyer.send(change(&buyer.cart, entered)).await.expect(200);
    let (manager, owner) = (bench.signed_in_as("MANAGER").await, bench.signed_in_as("OWNER").await);
    // The code applies to two units, and is rejected for one.
    for quantity in [2, 1] {
        assert!(buyer.put(&sku, quantity).await["quote"].to_string().contains(secret));
        for request in [
            get(&buyer.cart),
            post("/api/v2/carts", json!({"user_id": account})),
            buyer.line(&sku, json!({"quantity": quantity})),
            get("/api/v2/changes?types=buyers.cart.changed"),
            buyer.checkout(json!({"payment_provider": "mock"})),
        ] {
            for (token, is_shown) in [(&manager, false), (&owner, true)] {
                let seen = bench.write(with(request.clone(), token)).await.json().to_string();
                assert_eq!(seen.contains(secret), is_shown, "{seen}");
            }
        }
    }
    let seen = bench.send(with(get(&buyer.cart), &manager)).await.expect(200);
    assert_eq!((&seen["coupon_codes"][0], &seen["coupon_codes"][2]), (&json!("CARD-…"), &json!("SPRING")));
}

/// Returns two printed codes of the batch `CARD`, for orders from 100,000. `public` become batches too.
async fn printed_codes(bench: &Bench, public: &[&str]) -> [String; 2] {
    let promotion =
        json!({"code": "CARD", "type": "FIXED", "off_minor": 500, "min_minor": 100_000, "needs_coupon": true});
    let id = bench.write(post("/api/v2/promotions", promotion)).await.expect(201)["id"].take();
    let public = public.iter().map(|code| json!({"code": code, "promotion_id": id, "public": true}));
    for batch in public.chain([json!({"code": "CARD", "promotion_id": id, "print": 2})]) {
        bench.write(post("/api/v2/coupons/batches", batch)).await.expect(201);
    }
    let page = bench.send(get("/api/v2/coupons")).await.expect(200);
    [0, 1].map(|at| text(&page["data"][at]["code"]))
}

#[tokio::test(flavor = "multi_thread")]
async fn a_rejected_checkout_keeps_its_details_but_shows_staff_no_printed_code() {
    let (bench, sku) = open_shop().await;
    let ([code, _], manager) = (printed_codes(&bench, &[]).await, bench.signed_in_as("MANAGER").await);
    let (buyer, _) = Shopper::customer(&bench, "bo@example.com").await;
    for (quantity, problem) in [(1, "COUPON_INVALID"), (11, "INVENTORY_SHORTAGE")] {
        buyer.put(&sku, quantity).await;
        let checkout = with(buyer.checkout(json!({"payment_provider": "mock"})).key(problem), &manager);
        // The second request gets the stored rejection.
        for codes in [json!([code]), json!([])] {
            buyer.send(change(&buyer.cart, json!({"coupon_codes": codes}))).await.expect(200);
            let seen = bench.send(checkout.clone()).await.json();
            assert!(seen["code"] == problem && !seen.to_string().contains(&code[5..]), "{seen}");
            assert_eq!(column(&seen["details"]["invalid_coupons"], "code"), json!(["CARD-…"]));
        }
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn only_printed_codes_are_masked_and_staff_can_send_the_masks_back() {
    let (bench, _) = open_shop().await;
    let public = ["BLACKFRIDAY2026", "CARD-NOVEMBER-DECEMBER"];
    let ([one, two], manager) = (printed_codes(&bench, &public).await, bench.signed_in_as("MANAGER").await);
    let (buyer, _) = Shopper::customer(&bench, "bo@example.com").await;
    for (entered, shown) in [
        (json!([public[0], public[1], "NOSUCH"]), None),
        (json!([one, public[0], two]), Some(json!(["CARD-…", public[0], "CARD-…"]))),
        (json!([one[..one.len() - 2], one, two[1..]]), Some(json!(["CARD-…", "CARD-…", "…"]))),
    ] {
        buyer.send(change(&buyer.cart, json!({"coupon_codes": entered}))).await.expect(200);
        let seen = bench.send(with(get(&buyer.cart), &manager)).await.expect(200)["coupon_codes"].take();
        assert_eq!(&seen, shown.as_ref().unwrap_or(&entered));
        bench.write(with(change(&buyer.cart, json!({"coupon_codes": seen})), &manager)).await.expect(200);
        assert_eq!(buyer.read().await["coupon_codes"], entered);
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn with_four_eyes_staff_get_no_token_of_a_guest() {
    let (bench, sku) = open_shop().await;
    let (manager, owner) = (bench.signed_in_as("MANAGER").await, bench.signed_in_as("OWNER").await);
    let four_eyes = change("/api/v2/config/refunds", json!({"four_eyes": true}));
    bench.write(four_eyes.header("if-match", "*")).await.expect(200);
    for (token, has_tokens) in [(manager, false), (owner, true)] {
        let cart = bench.send(with(new_cart(), &token)).await.expect(201);
        let clerk = Shopper::new(&bench, token, &cart);
        clerk.put(&sku, 1).await;
        let order = clerk.check_out(as_guest()).await.expect(201);
        assert_eq!((cart["token"].is_string(), order["order_token"].is_string()), (has_tokens, has_tokens));
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn a_cart_expires_by_the_clock_of_the_shop() {
    let (world, clock) = shiftable_world();
    clock.skip(40 * DAY_MS);
    let bench = Bench::in_world(ApiConfig::default(), world).await;
    let before_ms = bench.state.shop.wall_ms();
    let days_left = |cart: Value| {
        let expiry: Timestamp = serde_json::from_value(cart["expires_at"].clone()).unwrap();
        (expiry.ms() - before_ms) / DAY_MS
    };
    let (tea, guest) = (bench.sku("TEA", 500, 3).await, Shopper::guest(&bench).await);
    assert_eq!(days_left(guest.read().await), 1);
    assert_eq!(days_left(guest.put(&tea, 1).await), 30);
}
