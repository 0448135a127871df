//! Goods that a coupon has paid for count with their price, and a coupon that comes back counts like money.

use super::*;
use crate::tests::audit::amount;

/// Creates the public code `VOUCHER`, by default worth 1,900 and given back after a full refund.
async fn voucher(bench: &Bench, promotion: Value, batch: Value) -> Value {
    let rule = json!({"code": "VOUCHER", "type": "FIXED", "off_minor": 1_900, "needs_coupon": true});
    let id = bench.write(post("/api/v2/promotions", merge([rule, promotion]))).await.expect(201)["id"].take();
    let public = json!({"code": "VOUCHER", "promotion_id": id, "public": true, "return_on_refund": true});
    bench.write(post("/api/v2/coupons/batches", merge([public, batch]))).await.expect(201);
    id
}

async fn shipped_with_voucher(bench: &Bench) -> Bought<'_> {
    let bought = Bought::unpaid(bench, 1_000, json!({"coupon_codes": ["VOUCHER"]})).await;
    bought.pay().await;
    bought.ship().await;
    bought
}

#[tokio::test(flavor = "multi_thread")]
async fn a_coupon_that_a_claim_gives_back_counts_towards_limits_and_is_in_the_audit_trail() {
    let bench = Bench::start().await;
    voucher(&bench, json!({}), json!({})).await;
    let (support, manager) = (bench.signed_in_as("SUPPORT").await, bench.signed_in_as("MANAGER").await);
    bench.set_up().await;
    let limits =
        json!({"auto_approve_types": ["CLAIM"], "auto_approve_max_minor": 1_999, "support_limit_minor": 1_999});
    configure(&bench, "aftersales", limits).await;
    let bought = shipped_with_voucher(&bench).await;
    let case = bought.open("CLAIM", json!({"lines": units(2)})).await;
    check_fields(&case.read().await, json!({"status": "REQUESTED", "amount": money(100)}));
    bench.write(with(case.request("approve"), &support)).await.problem(403, "FORBIDDEN");
    bench.write(with(case.request("approve"), &manager)).await.expect(200);
    assert_eq!(bench.latest_amounts("money").await, [amount("COUPONS_RETURNED", 1_900)]);
    assert_eq!(losses::listed(&bought).await, Some([2_000, 0, 0, 2_000]));

    for (limit, status) in [(2_000, "SUCCEEDED"), (1_999, "REQUESTED")] {
        configure(&bench, "refunds", json!({"approval_above_minor": limit})).await;
        let refund = shipped_with_voucher(&bench).await.refund(json!({"all": true})).await.expect(201);
        assert_eq!(refund["status"], status);
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn the_audit_trail_shows_discounted_goods_with_their_price() {
    let bench = Bench::start().await;
    voucher(&bench, json!({}), json!({})).await;
    let case = shipped_with_voucher(&bench).await.open("RETURN_REFUND", json!({})).await;
    case.walk("approve receive").await;
    case.step("inspect", json!({"disposition": "LOST"})).await.expect(200);
    assert_eq!(bench.latest_amounts("money").await, [amount("LOST", 1_000)]);
    case.walk("reject").await;
    assert_eq!(bench.latest_amounts("money").await, [amount("NOT_REFUNDED", 1_000)]);

    let bought = Bought::unpaid(&bench, 1_000, json!({"coupon_codes": ["VOUCHER"]})).await;
    let address = json!({"country": "CN", "name": "Bo", "phone": "1", "city": "Town", "line1": "Hill Road"});
    bought.step("address", json!({"address": address})).await.expect(200);
    assert_eq!(bench.latest_amounts("orders").await, [amount("REDIRECTED", 2_000)]);
}

#[tokio::test(flavor = "multi_thread")]
async fn unpaid_goods_that_the_buyer_has_had_keep_their_coupon_unless_they_come_back() {
    for (steps, disposition, due, uses) in [
        ("approve buyer-ship receive", "LOST", 100, 1),
        ("approve buyer-ship receive", "GOOD", 0, 0),
        ("approve receive", "LOST", 0, 0),
    ] {
        let bench = Bench::start().await;
        bench.offer_all_methods().await;
        let promotion = voucher(&bench, json!({"uses_max": 1}), json!({"return_on_refund": false})).await;
        let fields = json!({"coupon_codes": ["VOUCHER"], "payment_provider": "cash_on_delivery"});
        let bought = Bought::unpaid(&bench, 1_000, fields).await;
        bought.ship().await;
        let case = bought.open("RETURN_REFUND", json!({"lines": units(2)})).await;
        case.walk(steps).await;
        case.step("inspect", json!({"disposition": disposition})).await.expect(200);
        case.walk("close").await;
        let usage = bench.send(get(&format!("/api/v2/promotions/{}/usage", text(&promotion)))).await.expect(200);
        let order = bench.send(get(&bought.path())).await.expect(200);
        assert_eq!((&order["amount_due"], &usage["uses"]), (&money(due), &json!(uses)), "{steps} {disposition}");
        if (steps, disposition) == ("approve receive", "LOST") {
            assert_eq!(losses::listed(&bought).await, Some([2_000, 0, 0, 2_000]));
        }
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn a_coupon_comes_back_if_its_free_line_is_cancelled_with_the_paid_one() {
    let bench = Bench::start().await;
    let (tea, cup, buyer) =
        (bench.sku("TEA", 1_000, 9).await, bench.sku("CUP", 300, 9).await, bench.account(9_000).await);
    voucher(
        &bench,
        json!({"scope": {"sku_ids": [cup]}, "uses_per_customer_max": 1}),
        json!({"return_on_refund": false}),
    )
    .await;
    let request = merge([order(&buyer, &[(&tea, 1), (&cup, 1)]), json!({"coupon_codes": ["VOUCHER"]})]);
    for (refund, coupons) in [(json!({"lines": units(1)}), 1), (json!({"all": true}), 0)] {
        let placed = bench.write(post("/api/v2/orders", request.clone())).await.expect(201);
        assert_eq!(placed["amount_due"], money(1_000));
        let bought =
            Bought { bench: &bench, sku: tea.clone(), buyer: buyer.clone(), order_no: text(&placed["order_no"]) };
        bought.pay().await;
        let returned = bought.refund(refund).await.expect(201)["coupons_returned"].take();
        assert_eq!((returned.as_array().unwrap().len(), bought.status().await), (coupons, json!("CANCELLED")));
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn only_the_refund_that_gives_a_coupon_back_waits_for_approval_even_if_it_pays_nothing() {
    let bench = Bench::start().await;
    voucher(&bench, json!({"off_minor": 2_000}), json!({})).await;
    bench.set_up().await;
    configure(&bench, "refunds", json!({"approval_above_minor": 1_000})).await;
    let shipped = async || {
        let bought = Bought::unpaid(&bench, 1_000, json!({"coupon_codes": ["VOUCHER"]})).await;
        bought.ship().await;
        bought
    };
    let bought = shipped().await;
    let refunds = join_all([0, 1].map(|_| bought.refund(json!({"lines": units(1)})))).await;
    let mut outcomes: Vec<_> = refunds
        .iter()
        .map(|got| got.expect(201))
        .map(|one| (text(&one["status"]), one["coupons_returned"].as_array().unwrap().len()))
        .collect();
    outcomes.sort();
    assert_eq!(outcomes, [("REQUESTED".to_owned(), 1), ("SUCCEEDED".to_owned(), 0)]);
    let bought = shipped().await;
    let exchange = bought.open("EXCHANGE", json!({"lines": units(2)})).await;
    let replacement = bought.replacement(&exchange.walk("approve receive inspect ship-replacement").await);
    let case = replacement.open("REFUND_ONLY", json!({"lines": units(2)})).await;
    let waiting = case.walk("approve").await;
    assert_eq!(words(&waiting["refunds"], "status"), "REQUESTED");
    bench.write(refund_step(&waiting, "approve")).await.expect(200);
    assert_eq!((case.read().await["status"].take(), bought.status().await), (json!("REFUNDED"), json!("REFUNDED")));
}

#[tokio::test(flavor = "multi_thread")]
async fn an_item_that_a_coupon_has_paid_for_is_exchanged_after_all_money_was_refunded() {
    let bench = Bench::start().await;
    let (tea, cup, buyer) =
        (bench.sku("TEA", 1_000, 9).await, bench.sku("CUP", 300, 9).await, bench.account(9_000).await);
    voucher(&bench, json!({"scope": {"sku_ids": [cup]}}), json!({})).await;
    let request = merge([order(&buyer, &[(&tea, 1), (&cup, 1)]), json!({"coupon_codes": ["VOUCHER"]})]);
    let order_no = text(&bench.write(post("/api/v2/orders", request)).await.expect(201)["order_no"]);
    let bought = Bought { bench: &bench, sku: tea, buyer, order_no };
    bought.pay().await;
    bought.ship().await;
    assert_eq!((bought.return_one().await, bought.status().await), (money(1_000), json!("REFUNDED")));
    let free = json!({"lines": [{"line_id": 2, "quantity": 1}]});
    bought.try_open("RETURN_REFUND", free.clone()).await.problem(409, "NOT_RETURNABLE");
    let exchange = bought.open("EXCHANGE", free).await;
    let replacement = bought.replacement(&exchange.walk("approve receive inspect ship-replacement").await);
    assert_eq!((replacement.status().await, bench.books().await), (json!("SHIPPED"), json!({})));
}

#[tokio::test(flavor = "multi_thread")]
async fn a_coupon_comes_back_if_its_free_line_is_dropped_after_a_first_parcel_but_not_if_it_was_in_that_parcel() {
    for (shipped_line, coupons, status) in [(1, 1, "AVAILABLE"), (2, 0, "REDEEMED")] {
        let bench = Bench::start().await;
        let (tea, cup, buyer) =
            (bench.sku("TEA", 1_000, 9).await, bench.sku("CUP", 300, 9).await, bench.account(9_000).await);
        voucher(&bench, json!({"scope": {"sku_ids": [cup]}}), json!({"return_on_refund": false})).await;
        let request = merge([order(&buyer, &[(&tea, 1), (&cup, 1)]), json!({"coupon_codes": ["VOUCHER"]})]);
        let order_no = text(&bench.write(post("/api/v2/orders", request)).await.expect(201)["order_no"]);
        let parcel =
            json!({"order_no": order_no, "carrier": "manual", "lines": [{"line_id": shipped_line, "quantity": 1}]});
        let bought = Bought { bench: &bench, sku: tea, buyer, order_no };
        bought.pay().await;
        bench.write(post("/api/v2/shipments", parcel)).await.expect(201);
        let refund = bought.refund(json!({"lines": units(1)})).await.expect(201);
        assert_eq!(refund["coupons_returned"].as_array().unwrap().len(), coupons);
        assert_eq!(words(&bench.send(get("/api/v2/coupons")).await.expect(200)["data"], "status"), status);
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn a_return_with_a_deduction_keeps_its_coupon() {
    let bench = Bench::start().await;
    voucher(&bench, json!({}), json!({})).await;
    let case = shipped_with_voucher(&bench).await.open("RETURN_REFUND", json!({"lines": units(2)})).await;
    case.walk("approve receive inspect").await;
    case.step("refund", json!({"amount": money(10)})).await.expect(200);
    assert_eq!(words(&bench.send(get("/api/v2/coupons")).await.expect(200)["data"], "status"), "REDEEMED");
}
