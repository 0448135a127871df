//! The limits that orders of visitors use: by e-mail address, and not after they end unpaid.

use agora_api_base::response::schema::merge;

use super::*;
use crate::tests::rules::create;

const EMAIL: &str = "ada@example.com";

/// Creates the public code `TEN`, worth 100. Returns the path of the usage of its batch.
async fn public_code(bench: &Bench, promotion: Value, batch: Value) -> String {
    let own = json!({"code": "TEN", "type": "FIXED", "off_minor": 100, "needs_coupon": true});
    let (_, id) = create(bench, "/api/v2/promotions", merge([own, promotion])).await;
    let batch = merge([json!({"code": "TEN", "promotion_id": id, "public": true}), batch]);
    create(bench, "/api/v2/coupons/batches", batch).await.0 + "/usage"
}

async fn release_claimed_coupons(bench: &Bench) {
    let put = ask(Method::PUT, "/api/v2/config/trade").json(&json!({"release_claimed_coupons": true}));
    bench.write(put.header("if-match", "*")).await.expect(200);
}

async fn step(bench: &Bench, order: &Value, name: &str, body: Value) -> Value {
    bench.write(post(&format!("/api/v2/orders/{}/{name}", text(&order["order_no"])), body)).await.expect(200)
}

async fn pay(bench: &Bench, order: &Value) {
    step(bench, order, "pay", json!({"provider": "mock"})).await;
}

async fn coupon_of(bench: &Bench, order: &Value) -> Value {
    let code = text(&order["promotions"][0]["coupon_code"]);
    bench.send(get(&format!("/api/v2/coupons/{code}"))).await.expect(200)
}

#[track_caller]
fn check_refused(got: &Got, reason: &str) {
    assert_eq!(got.problem(409, "COUPON_INVALID")["details"]["invalid_coupons"][0]["reason"], reason);
}

impl Shopper<'_> {
    /// Orders one unit. `email` is that of a guest.
    async fn order(&self, sku: &str, codes: &[&str], email: Option<&str>) -> Got {
        self.put(sku, 1).await;
        self.send(change(&self.cart, json!({"coupon_codes": codes}))).await.expect(200);
        self.check_out(json!({"email": email, "payment_provider": "mock"})).await
    }
}

async fn order_as_guest(bench: &Bench, sku: &str, codes: &[&str], email: &str) -> Got {
    Shopper::guest(bench).await.order(sku, codes, Some(email)).await
}

async fn order_as_customer(bench: &Bench, sku: &str, codes: &[&str]) -> Got {
    Shopper::customer(bench, EMAIL).await.0.order(sku, codes, None).await
}

/// The fields of promotion and batch for each way to allow one use per customer.
fn limits_of_one() -> [(Value, Value); 2] {
    [(json!({}), json!({})), (json!({"uses_per_customer_max": 1}), json!({"per_customer_max": null}))]
}

#[tokio::test]
async fn a_guest_and_a_customer_with_one_address_share_one_use_in_either_order() {
    for (promotion, batch) in limits_of_one() {
        let (bench, sku) = open_shop().await;
        public_code(&bench, promotion.clone(), batch.clone()).await;
        pay(&bench, &order_as_guest(&bench, &sku, &["TEN"], "Ada@Example.com").await.expect(201)).await;
        check_refused(&order_as_customer(&bench, &sku, &["TEN"]).await, "CUSTOMER_LIMIT");

        let (bench, sku) = open_shop().await;
        public_code(&bench, promotion, batch).await;
        order_as_customer(&bench, &sku, &["TEN"]).await.expect(201);
        check_refused(&order_as_guest(&bench, &sku, &["TEN"], EMAIL).await, "CUSTOMER_LIMIT");
        order_as_guest(&bench, &sku, &["TEN"], "bob@example.com").await.expect(201);
    }
}

#[tokio::test]
async fn addresses_that_differ_in_a_tag_share_one_use_once_the_shop_is_set_up() {
    for (promotion, batch) in limits_of_one() {
        let (bench, sku) = open_shop().await;
        public_code(&bench, promotion, batch).await;
        for email in ["eve+1@example.com", "eve+2@example.com", EMAIL] {
            pay(&bench, &order_as_guest(&bench, &sku, &["TEN"], email).await.expect(201)).await;
        }
        let mut requests = Vec::new();
        for email in ["Eve+3@example.com", "eve@example.com", "ada+1@example.com", "eve+1@example.org"] {
            let (_, id) = Shopper::customer(&bench, email).await;
            let credit = json!({"amount": money(1_000), "reason": "top up"});
            bench.write(post(&format!("/api/v2/wallets/{id}/adjust"), credit)).await.expect(200);
            requests.push(post(
                "/api/v2/orders",
                json!({"user_id": id, "items": items(&[(&sku, 1)]), "coupon_codes": ["TEN"]}),
            ));
        }
        bench.set_up().await;
        bench.write(requests.pop().unwrap()).await.expect(201);
        for request in requests {
            check_refused(&bench.write(request).await, "CUSTOMER_LIMIT");
        }
    }
}

#[tokio::test]
async fn dots_make_another_buyer_except_at_gmail() {
    for (promotion, batch) in limits_of_one() {
        let (bench, _) = open_shop().await;
        let sku = bench.sku("CUP", 1_000, 30).await;
        public_code(&bench, promotion, batch).await;
        for email in ["l.ea@gmail.com", "l.ea@example.com"] {
            pay(&bench, &order_as_guest(&bench, &sku, &["TEN"], email).await.expect(201)).await;
        }
        let mut requests = Vec::new();
        for email in ["lea@gmail.com", "Le.a+1@GoogleMail.com", "lea@example.com"] {
            let (_, id) = Shopper::customer(&bench, email).await;
            let credit = json!({"amount": money(1_000), "reason": "top up"});
            bench.write(post(&format!("/api/v2/wallets/{id}/adjust"), credit)).await.expect(200);
            let order = json!({"user_id": id, "items": items(&[(&sku, 1)]), "coupon_codes": ["TEN"]});
            requests.push(post("/api/v2/orders", order));
        }
        bench.set_up().await;
        bench.write(requests.pop().unwrap()).await.expect(201);
        for request in requests {
            check_refused(&bench.write(request).await, "CUSTOMER_LIMIT");
        }
    }
}

#[tokio::test]
async fn tagged_accounts_that_have_used_nothing_neither_use_up_a_limit_nor_hide_its_use() {
    for (promotion, batch) in limits_of_one() {
        let (bench, _) = open_shop().await;
        let sku = bench.sku("CUP", 1_000, 30).await;
        public_code(&bench, promotion, batch).await;
        for tag in 1..=21 {
            order_as_guest(&bench, &sku, &[], &format!("eve+{tag}@example.com")).await.expect(201);
        }
        let mut requests = Vec::new();
        for email in ["eve+shop@example.com", "eve+again@example.com"] {
            let (_, id) = Shopper::customer(&bench, email).await;
            let credit = json!({"amount": money(1_000), "reason": "top up"});
            bench.write(post(&format!("/api/v2/wallets/{id}/adjust"), credit)).await.expect(200);
            let order = json!({"user_id": id, "items": items(&[(&sku, 1)]), "coupon_codes": ["TEN"]});
            requests.push(post("/api/v2/orders", order));
        }
        bench.set_up().await;
        bench.write(requests.remove(0)).await.expect(201);
        check_refused(&bench.write(requests.remove(0)).await, "CUSTOMER_LIMIT");
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn cancelled_orders_do_not_hide_the_use_of_a_shared_limit() {
    for (promotion, batch) in limits_of_one() {
        let (bench, sku) = open_shop().await;
        public_code(&bench, promotion, batch).await;
        let first = order_as_guest(&bench, &sku, &["TEN"], EMAIL).await.expect(201);
        pay(&bench, &first).await;
        bench.place_and_cancel_hundred(&text(&first["user_id"]), &sku).await;
        check_refused(&order_as_customer(&bench, &sku, &["TEN"]).await, "CUSTOMER_LIMIT");
    }
}

#[tokio::test]
async fn the_order_of_a_guest_holds_the_limit_of_the_customer_only_until_it_ends() {
    for (promotion, batch) in limits_of_one() {
        for is_refunded in [false, true] {
            let (bench, sku) = open_shop().await;
            public_code(&bench, promotion.clone(), batch.clone()).await;
            let order = order_as_guest(&bench, &sku, &["TEN"], EMAIL).await.expect(201);
            let (customer, _) = Shopper::customer(&bench, EMAIL).await;
            check_refused(&customer.order(&sku, &["TEN"], None).await, "CUSTOMER_LIMIT");
            if is_refunded {
                pay(&bench, &order).await;
            }
            step(&bench, &order, "cancel", json!({})).await;
            customer.order(&sku, &["TEN"], None).await.expect(201);
        }
    }
}

#[tokio::test]
async fn a_stranger_who_does_not_pay_holds_the_limit_of_a_customer_for_an_hour() {
    check_hour_of_stranger(false).await;
}

#[tokio::test]
async fn cancelled_orders_do_not_extend_the_hour_of_a_stranger() {
    check_hour_of_stranger(true).await;
}

async fn check_hour_of_stranger(has_cancelled_orders: bool) {
    let bench = Bench::with_paused_clock().await;
    bench.offer_all_methods().await;
    public_code(&bench, json!({"uses_per_customer_max": 1}), json!({})).await;
    let (sku, guest) = (bench.sku("TEA", 1_000, 5).await, Shopper::guest(&bench).await);
    guest.put(&sku, 1).await;
    guest.send(change(&guest.cart, json!({"coupon_codes": ["TEN"]}))).await.expect(200);
    let unpaid = guest.check_out(json!({"email": EMAIL, "payment_provider": "bank_transfer"})).await.expect(201);
    if has_cancelled_orders {
        bench.place_and_cancel_hundred(&text(&unpaid["user_id"]), &sku).await;
    }
    // A paused clock would outrun the thread that hashes the password.
    let (_, customer) = Shopper::customer(&bench, EMAIL).await;
    tokio::time::pause();
    let order =
        post("/api/v2/orders", json!({"user_id": customer, "items": items(&[(&sku, 1)]), "coupon_codes": ["TEN"]}));
    for (minutes, status) in [(0, 409), (61, 201)] {
        crate::tests::provider_bench::pass_minutes(minutes).await;
        bench.account(1).await;
        bench.write(order.clone()).await.expect(status);
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn simultaneous_orders_of_a_guest_and_a_customer_get_one_use() {
    for (promotion, batch) in limits_of_one() {
        let (bench, sku) = open_shop().await;
        public_code(&bench, promotion, batch).await;
        for email in (0..5).map(|number| format!("ada{number}@example.com")) {
            let both = [Shopper::guest(&bench).await, Shopper::customer(&bench, &email).await.0];
            for shopper in &both {
                shopper.put(&sku, 1).await;
                shopper.send(change(&shopper.cart, json!({"coupon_codes": ["TEN"]}))).await.expect(200);
            }
            let body = |email: Option<&str>| json!({"email": email, "payment_provider": "mock"});
            let (guest, customer) = tokio::join!(both[0].check_out(body(Some(&email))), both[1].check_out(body(None)));
            check_refused(if guest.status == 201 { &customer } else { &guest }, "CUSTOMER_LIMIT");
            assert!(guest.status == 201 || customer.status == 201);
        }
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn a_late_transfer_of_a_guest_does_not_double_a_shared_limit() {
    for (promotion, batch) in limits_of_one() {
        let bench = Bench::start().await;
        let settings = json!({"payment_methods": ["mock", "bank_transfer"], "bank_transfer_overtime": "1s"});
        bench.write(patch("/api/v2/config/checkout", 1, settings)).await.expect(200);
        public_code(&bench, promotion, batch).await;
        let (sku, guest) = (bench.sku("TEA", 1_000, 5).await, Shopper::guest(&bench).await);
        guest.put(&sku, 1).await;
        guest.send(change(&guest.cart, json!({"coupon_codes": ["TEN"]}))).await.expect(200);
        let late = guest.check_out(json!({"email": EMAIL, "payment_provider": "bank_transfer"})).await.expect(201);
        let path = format!("/api/v2/orders/{}", text(&late["order_no"]));
        bench.until(&path, |order| order["status"] == "CANCELLED").await;
        let second = order_as_customer(&bench, &sku, &["TEN"]).await.expect(201);
        let confirm = post(&format!("{path}/confirm-payment"), json!({"provider": "bank_transfer"}));
        bench.write(confirm.clone()).await.expect(409);
        step(&bench, &second, "cancel", json!({})).await;
        assert_eq!(bench.write(confirm).await.expect(200)["status"], "PAID");
    }
}

#[tokio::test]
async fn a_coupon_that_was_claimed_earlier_does_not_double_a_shared_limit() {
    let (bench, sku) = open_shop().await;
    public_code(&bench, json!({}), json!({})).await;
    let (customer, _) = Shopper::customer(&bench, EMAIL).await;
    let own = text(&customer.send(post("/api/v2/coupons/claim", json!({"code": "TEN"}))).await.expect(201)["code"]);
    pay(&bench, &order_as_guest(&bench, &sku, &["TEN"], EMAIL).await.expect(201)).await;
    for code in ["TEN", &own] {
        check_refused(&customer.order(&sku, &[code], None).await, "CUSTOMER_LIMIT");
    }
}

#[tokio::test]
async fn a_guest_and_a_customer_with_one_address_share_a_purchase_limit() {
    let (bench, sku) = open_shop().await;
    let policy = ask(Method::PUT, &format!("/api/v2/skus/{sku}/policy")).json(&json!({"purchase_cap_per_user": 1}));
    bench.write(policy.header("if-match", "*")).await.expect(200);
    order_as_guest(&bench, &sku, &[], EMAIL).await.expect(201);
    order_as_customer(&bench, &sku, &[]).await.problem(409, "PURCHASE_CAP_EXCEEDED");
}

#[tokio::test]
async fn a_unit_that_is_refunded_before_its_shipment_leaves_a_shared_purchase_limit() {
    let (bench, sku) = open_shop().await;
    let policy = ask(Method::PUT, &format!("/api/v2/skus/{sku}/policy")).json(&json!({"purchase_cap_per_user": 2}));
    bench.write(policy.header("if-match", "*")).await.expect(200);
    let guest = Shopper::guest(&bench).await;
    guest.put(&sku, 2).await;
    let order = guest.check_out(json!({"email": EMAIL, "payment_provider": "mock"})).await.expect(201);
    pay(&bench, &order).await;

    let one_unit = json!({"order_no": order["order_no"], "lines": [{"line_id": 1, "quantity": 1}]});
    bench.write(post("/api/v2/refunds", one_unit)).await.expect(201);
    order_as_customer(&bench, &sku, &[]).await.expect(201);
    order_as_guest(&bench, &sku, &[], EMAIL).await.problem(409, "PURCHASE_CAP_EXCEEDED");
}

#[tokio::test]
async fn guests_who_never_pay_do_not_use_up_a_public_code() {
    let (bench, sku) = open_shop().await;
    release_claimed_coupons(&bench).await;
    let usage = public_code(&bench, json!({}), json!({"total_max": 1, "return_on_refund": true})).await;
    for email in [EMAIL, "bob@example.com", EMAIL] {
        let order = order_as_guest(&bench, &sku, &["TEN"], email).await.expect(201);
        check_refused(&order_as_guest(&bench, &sku, &["TEN"], "eve@example.com").await, "USES_EXHAUSTED");
        step(&bench, &order, "cancel", json!({})).await;
        let coupon = coupon_of(&bench, &order).await;
        assert_eq!(coupon["status"], "RELEASED");
        check_refused(&order_as_guest(&bench, &sku, &[&text(&coupon["code"])], email).await, "UNKNOWN");
    }
    // A shipment makes the claim final.
    let paid = order_as_guest(&bench, &sku, &["TEN"], "eve@example.com").await.expect(201);
    pay(&bench, &paid).await;
    step(&bench, &paid, "ship", json!({})).await;
    let all_units = json!({"order_no": paid["order_no"], "lines": [{"line_id": 1, "quantity": 1}]});
    bench.write(post("/api/v2/refunds", all_units)).await.expect(201);
    assert_eq!(coupon_of(&bench, &paid).await["status"], "AVAILABLE");
    assert_eq!(bench.send(get(&usage)).await.expect(200), json!({"claimed": 1, "left": 0}));
}

#[tokio::test]
async fn paying_and_cancelling_does_not_use_up_a_public_code() {
    for return_on_refund in [false, true] {
        let (bench, sku) = open_shop().await;
        release_claimed_coupons(&bench).await;
        let usage = public_code(&bench, json!({}), json!({"total_max": 1, "return_on_refund": return_on_refund})).await;
        for email in [EMAIL, "bob@example.com"] {
            let order = order_as_guest(&bench, &sku, &["TEN"], email).await.expect(201);
            pay(&bench, &order).await;
            step(&bench, &order, "cancel", json!({})).await;
            assert_eq!(coupon_of(&bench, &order).await["status"], "RELEASED");
            assert_eq!(bench.send(get(&usage)).await.expect(200), json!({"claimed": 0, "left": 1}));
        }
        let again = order_as_guest(&bench, &sku, &["TEN"], EMAIL).await;
        assert_eq!(again.status, if return_on_refund { 201 } else { 409 });
    }
}

#[tokio::test]
async fn claims_use_up_a_public_code_only_through_their_orders() {
    let (bench, sku) = open_shop().await;
    release_claimed_coupons(&bench).await;
    let usage = public_code(&bench, json!({}), json!({"total_max": 1, "return_on_refund": true})).await;
    let claimed = async || bench.send(get(&usage)).await.expect(200)["claimed"].clone();
    let claim = || post("/api/v2/coupons/claim", json!({"code": "TEN"}));
    let (ada, bob) = (Shopper::customer(&bench, EMAIL).await.0, Shopper::customer(&bench, "bob@example.com").await.0);
    let own = text(&bob.send(claim()).await.expect(201)["code"]);
    ada.send(claim()).await.expect(201);
    ada.send(claim()).await.problem(409, "COUPON_EXHAUSTED");
    assert_eq!(claimed().await, 0);

    let order = ada.order(&sku, &["TEN"], None).await.expect(201);
    step(&bench, &order, "lines:edit", json!({"items": items(&[(&sku, 2)])})).await;
    for code in ["TEN", &own] {
        check_refused(&bob.order(&sku, &[code], None).await, "USES_EXHAUSTED");
    }
    Shopper::customer(&bench, "eve@example.com").await.0.send(claim()).await.problem(409, "COUPON_EXHAUSTED");
    step(&bench, &order, "cancel", json!({})).await;
    let paid = bob.order(&sku, &[&own], None).await.expect(201);
    pay(&bench, &paid).await;
    assert_eq!(claimed().await, 1);
    step(&bench, &paid, "cancel", json!({})).await;
    assert_eq!((claimed().await, &coupon_of(&bench, &paid).await["status"]), (json!(0), &json!("AVAILABLE")));
    order_as_guest(&bench, &sku, &["TEN"], "guest@example.com").await.expect(201);
}

#[tokio::test]
async fn a_program_and_a_shop_without_the_setting_keep_the_coupon_of_an_unpaid_order() {
    let (bench, sku) = open_shop().await;
    public_code(&bench, json!({}), json!({})).await;
    let of_guest = order_as_guest(&bench, &sku, &["TEN"], EMAIL).await.expect(201);
    release_claimed_coupons(&bench).await;
    let body = merge([order(&bench.account(0).await, &[(&sku, 1)]), json!({"coupon_codes": ["TEN"]})]);
    for order in [of_guest, bench.write(post("/api/v2/orders", body)).await.expect(201)] {
        step(&bench, &order, "cancel", json!({})).await;
        assert_eq!(coupon_of(&bench, &order).await["status"], "AVAILABLE");
    }
}

#[tokio::test]
async fn a_won_dispute_does_not_release_the_use_of_a_claimed_coupon_again() {
    let (bench, sku) = open_shop().await;
    release_claimed_coupons(&bench).await;
    let usage = public_code(&bench, json!({}), json!({"total_max": 2, "return_on_refund": true})).await;
    let claimed = async || bench.send(get(&usage)).await.expect(200)["claimed"].clone();
    pay(&bench, &order_as_guest(&bench, &sku, &["TEN"], "bob@example.com").await.expect(201)).await;
    let (ada, id) = Shopper::customer(&bench, EMAIL).await;
    let own = text(&ada.send(post("/api/v2/coupons/claim", json!({"code": "TEN"}))).await.expect(201)["code"]);
    let template = json!({"code": "POST", "by": "WEIGHT", "zones": [{"regions": ["*"], "first_fee_minor": 600}]});
    let (_, template) = create(&bench, "/api/v2/shipping-templates", template).await;
    let (_, method) =
        create(&bench, "/api/v2/shipping-methods", json!({"code": "POST", "template_id": template})).await;
    let credit = json!({"amount": money(2_500), "reason": "top up"});
    bench.write(post(&format!("/api/v2/wallets/{id}/adjust"), credit)).await.expect(200);
    let order =
        json!({"user_id": id, "items": items(&[(&sku, 2)]), "coupon_codes": [own], "shipping_method_id": method});
    let order = bench.write(post("/api/v2/orders", order)).await.expect(201);
    let payment = post("/api/v2/payments", json!({"order_no": order["order_no"], "provider": "mock"}));
    let reversals = format!("/api/v2/payments/{}/reversals", text(&bench.write(payment).await.expect(201)["pay_no"]));
    bench.until(&format!("/api/v2/orders/{}", text(&order["order_no"])), |order| order["status"] == "PAID").await;
    let dispute =
        |status: &str| post(&reversals, json!({"provider_ref": "dispute", "status": status, "amount": money(500)}));
    bench.write(dispute("LOST")).await.expect(200);
    assert_eq!(claimed().await, 2);
    let all_units = json!({"order_no": order["order_no"], "lines": [{"line_id": 1, "quantity": 2}]});
    bench.write(post("/api/v2/refunds", all_units)).await.expect(201);
    assert_eq!(claimed().await, 1);
    bench.write(dispute("WON")).await.expect(200);
    let refunds = bench.send(get(&format!("/api/v2/refunds?order_no={}", text(&order["order_no"])))).await.expect(200);
    assert_eq!(refunds["data"][0]["amount"], money(380));
    step(&bench, &order, "cancel", json!({})).await;
    assert_eq!(claimed().await, 1);
}

#[tokio::test]
async fn an_edit_keeps_the_claim_of_an_order_or_releases_it_with_the_coupon() {
    let (bench, sku) = open_shop().await;
    release_claimed_coupons(&bench).await;
    let usage = public_code(&bench, json!({}), json!({})).await;
    let order = order_as_guest(&bench, &sku, &["TEN"], EMAIL).await.expect(201);
    for (fields, status, claimed) in [(json!({}), "LOCKED", 1), (json!({"coupon_codes": []}), "RELEASED", 0)] {
        step(&bench, &order, "lines:edit", merge([json!({"items": items(&[(&sku, 2)])}), fields])).await;
        assert_eq!(coupon_of(&bench, &order).await["status"], status);
        assert_eq!(bench.send(get(&usage)).await.expect(200)["claimed"], claimed);
    }
}

#[tokio::test(start_paused = true)]
async fn a_late_payment_claims_its_released_coupon_again_if_one_is_left() {
    for (is_taken, order_status, coupon_status) in [(false, "PAID", "REDEEMED"), (true, "CANCELLED", "RELEASED")] {
        let bench = Bench::with_paused_clock().await;
        bench.offer_all_methods().await;
        bench.write(patch("/api/v2/settings", 1, json!({"normal_order_overtime": "10s"}))).await.expect(200);
        release_claimed_coupons(&bench).await;
        let usage = public_code(&bench, json!({}), json!({"total_max": 1})).await;
        // The mock provider reports a total that ends in 03 after the order has expired.
        let sku = bench.sku("TEA", 1_103, 5).await;
        let order = order_as_guest(&bench, &sku, &["TEN"], EMAIL).await.expect(201);
        let start = post("/api/v2/payments?wait=30s", json!({"order_no": order["order_no"], "provider": "mock"}));
        let payment = format!("/api/v2/payments/{}", text(&bench.write(start).await.expect(201)["pay_no"]));
        bench.until(&usage, |usage| usage["claimed"] == 0).await;
        if is_taken {
            let claim = json!({"code": "TEN", "customer_id": bench.account(0).await});
            bench.write(post("/api/v2/coupons/claim", claim)).await.expect(201);
        }
        bench.until(&payment, |payment| payment["late"] == true || payment["surplus"] == true).await;
        let now = bench.send(get(&format!("/api/v2/orders/{}", text(&order["order_no"])))).await.expect(200);
        assert_eq!(now["status"], order_status);
        assert_eq!(coupon_of(&bench, &order).await["status"], coupon_status);
        assert_eq!(bench.send(get(&usage)).await.expect(200)["claimed"], 1);
    }
}

#[tokio::test]
async fn a_network_cannot_hold_a_quota_a_budget_or_a_code_again_and_again() {
    for limit in ["quota", "uses_max", "budget_minor", "total_max"] {
        let (bench, sku) = open_shop().await;
        let protection = change("/api/v2/config/checkout", json!({"abandoned_holds_max": 2}));
        bench.write(protection.header("if-match", "*")).await.expect(200);
        release_claimed_coupons(&bench).await;
        // Each order holds half of the limit.
        match limit {
            "quota" => {
                let sale = json!({"code": "NOON", "sku_id": sku, "price_minor": 100, "quota": 2});
                create(&bench, "/api/v2/flash-sales", sale).await.0
            }
            "uses_max" => public_code(&bench, json!({"uses_max": 2}), json!({})).await,
            "budget_minor" => public_code(&bench, json!({"budget_minor": 200}), json!({})).await,
            _ => public_code(&bench, json!({}), json!({"total_max": 2})).await,
        };
        // The orders hold too little of the stock to count for that.
        let stock = json!({"lines": items(&[(&sku, 500)])});
        bench.write(post("/api/v2/stock/receive", stock)).await.expect(200);
        let place = async |number: u32, peer: &str| {
            let guest = Shopper::guest(&bench).await;
            guest.put(&sku, 1).await;
            let codes = if limit == "quota" { json!([]) } else { json!(["TEN"]) };
            guest.send(change(&guest.cart, json!({"coupon_codes": codes}))).await.expect(200);
            let fields = json!({"email": format!("guest{number}@example.com"), "payment_provider": "mock"});
            guest.send(guest.checkout(fields).from(peer)).await
        };
        for number in 0..4 {
            let order = place(number, "203.0.113.1").await.expect(201);
            let cancel = post(&format!("/api/v2/orders/{}/cancel", text(&order["order_no"])), json!({}));
            bench.write(with(cancel, &text(&order["order_token"]))).await.expect(200);
        }
        let refused = place(4, "203.0.113.1").await.problem(409, "LIMIT_EXCEEDED");
        assert_eq!(refused["details"], json!({"reason": "ABANDONED", "limit": 2}), "{limit}");
        assert!(place(5, "198.51.100.1").await.expect(201)["promotions"][0].is_object(), "{limit}");
    }
}

#[tokio::test]
async fn a_chargeback_of_shipped_goods_gives_the_other_account_no_further_use() {
    for (promotion, batch) in limits_of_one() {
        let (bench, sku) = open_shop().await;
        public_code(&bench, promotion, batch).await;
        let order = order_as_guest(&bench, &sku, &["TEN"], EMAIL).await.expect(201);
        let payment = post("/api/v2/payments", json!({"order_no": order["order_no"], "provider": "mock"}));
        let pay_no = text(&bench.write(payment).await.expect(201)["pay_no"]);
        bench.until(&format!("/api/v2/orders/{}", text(&order["order_no"])), |order| order["status"] == "PAID").await;
        step(&bench, &order, "ship", json!({})).await;
        let lost = json!({"provider_ref": "dispute", "status": "LOST"});
        bench.write(post(&format!("/api/v2/payments/{pay_no}/reversals"), lost)).await.expect(200);
        check_refused(&order_as_customer(&bench, &sku, &["TEN"]).await, "CUSTOMER_LIMIT");
    }
}
