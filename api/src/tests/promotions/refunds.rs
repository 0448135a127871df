//! The money that a refund withholds for gifts and free units, and the limits that it releases.

use super::*;

#[tokio::test]
async fn a_free_item_is_refunded_with_nothing_and_charged_when_it_is_kept_alone() {
    let shop = Merchant::start().await;
    let (a, b) = (shop.sku("A", 10_000).await, shop.sku("B", 4_000).await);
    shop.promotion(one_free(json!({"scope": only(&a), "get_scope": only(&b)}))).await;
    let order = shop.buy(&[(&a, 2), (&b, 2)], json!({})).await;
    assert_eq!(shop.refund(&order, 1, 1).await, (6_000, 4_000));
    assert_eq!(shop.refund(&order, 2, 1).await, (4_000, -4_000));
    assert_eq!(shop.refund(&order, 2, 1).await, (0, 0));
    assert_eq!(shop.refund(&order, 1, 1).await, (10_000, 0));
    assert_eq!(shop.bench.books().await.get("sales_revenue"), None);
}

#[tokio::test]
async fn the_kept_units_of_three_for_two_cost_what_they_would_have_cost_alone() {
    let shop = Merchant::start().await;
    let tea = shop.sku("TEA", 1_001).await;
    shop.promotion(one_free(json!({"buy_quantity": 2}))).await;
    let order = shop.buy(&[(&tea, 7)], json!({})).await;
    let mut paid = minor(&order["totals"]["grand_total"]);
    for kept in (0..7).rev() {
        paid -= shop.refund(&order, 1, 1).await.0;
        // A refund never pays more than the share of its units, so the buyer can be behind.
        assert!((1_001 * (kept - kept / 3)..=1_001 * kept).contains(&paid), "{paid} for {kept}");
        assert!(kept > 2 || paid == 1_001 * kept, "{paid} for {kept}");
    }
}

#[tokio::test]
async fn a_return_below_the_minimum_spend_charges_the_free_item() {
    let shop = Merchant::start().await;
    let (a, b) = (shop.sku("A", 5_000).await, shop.sku("B", 3_000).await);
    shop.promotion(one_free(json!({"get_scope": only(&b), "min_minor": 10_000}))).await;
    let order = shop.buy(&[(&a, 3), (&b, 1)], json!({})).await;
    assert_eq!(shop.refund(&order, 1, 1).await, (5_000, 0));
    assert_eq!(shop.refund(&order, 1, 1).await, (2_000, 3_000));
}

#[tokio::test]
async fn an_edit_that_loses_an_offer_leaves_nothing_to_withhold() {
    let shop = Merchant::start().await;
    let (a, b) = (shop.sku("A", 5_000).await, shop.sku("B", 3_000).await);
    shop.promotion(one_free(json!({"scope": only(&a), "get_scope": only(&b), "released_on_cancel": true}))).await;
    let order = shop.bench.place(&shop.buyer, &[(&a, 1), (&b, 1)]).await.expect(201);
    shop.step(&order, "lines:edit", json!({"items": items(&[(&b, 2)])})).await;
    shop.step(&order, "pay", json!({"provider": "balance"})).await;
    assert_eq!(shop.refund(&order, 1, 1).await, (3_000, 0));
}

#[tokio::test]
async fn a_gift_without_a_price_is_withheld_at_its_value() {
    let shop = Merchant::start().await;
    let (tea, cup) = (shop.sku("TEA", 10_000).await, shop.sku("CUP", 0).await);
    shop.promotion(json!({"type": "GIFT", "gifts": [{"sku_id": cup, "quantity": 2, "value_minor": 1_500}]})).await;
    let order = shop.buy(&[(&tea, 1)], json!({})).await;
    assert_eq!(shop.refund(&order, 1, 1).await, (7_000, 3_000));
    assert_eq!(shop.refund(&order, 2, 1).await, (1_500, -1_500));
}

#[tokio::test]
async fn paying_and_cancelling_does_not_use_up_a_flash_sale() {
    let shop = Merchant::start().await;
    let tea = shop.sku("TEA", 1_000).await;
    let sale = json!({"code": "NOON", "sku_id": tea, "price_minor": 100, "quota": 10, "released_on_cancel": true});
    let usage = create(&shop.bench, "/api/v2/flash-sales", sale).await.0 + "/usage";
    let order = shop.buy(&[(&tea, 10)], json!({})).await;
    shop.refund(&order, 1, 9).await;
    assert_eq!(shop.read(&usage).await, json!({"sold": 1, "left": 9}));
    shop.step(&order, "cancel", json!({})).await;
    assert_eq!(shop.read(&usage).await, json!({"sold": 0, "left": 10}));

    let shipped = shop.buy(&[(&tea, 2)], json!({})).await;
    shop.step(&shipped, "ship", json!({})).await;
    shop.refund(&shipped, 1, 2).await;
    assert_eq!(shop.read(&usage).await, json!({"sold": 2, "left": 8}));
}

#[tokio::test]
async fn paid_units_that_are_cancelled_before_the_shipment_leave_the_purchase_limit_once() {
    let shop = Merchant::start().await;
    let tea = shop.sku("TEA", 1_000).await;
    let set = shop.sku("SET", 1_500).await;
    let policies = [
        (&tea, json!({"purchase_cap_per_user": 7})),
        (&set, json!({"purchase_cap_per_user": 2, "bundle": items(&[(&tea, 2)])})),
    ];
    for (sku, policy) in policies {
        shop.change(Method::PUT, &format!("/api/v2/skus/{sku}/policy"), policy).await.expect(200);
    }
    let check_left = async |units: u64| {
        shop.bench.place(&shop.buyer, &[(&tea, units + 1)]).await.problem(409, "PURCHASE_CAP_EXCEEDED");
        let unpaid = shop.bench.place(&shop.buyer, &[(&tea, units)]).await.expect(201);
        shop.step(&unpaid, "cancel", json!({})).await;
    };

    let shipped = shop.buy(&[(&tea, 3)], json!({})).await;
    shop.refund(&shipped, 1, 1).await;
    shop.step(&shipped, "ship", json!({})).await;
    shop.refund(&shipped, 1, 2).await;
    check_left(5).await;

    for has_refund in [false, true, false] {
        let order = shop.buy(&[(&set, 2)], json!({})).await;
        if has_refund {
            shop.refund(&order, 1, 1).await;
            check_left(3).await;
        }
        shop.step(&order, "cancel", json!({})).await;
        shop.step(&order, "cancel", json!({})).await;
        check_left(5).await;
    }
}

#[tokio::test]
async fn a_cancellation_returns_use_and_budget_but_not_the_use_of_the_customer() {
    let shop = Merchant::start().await;
    let tea = shop.sku("TEA", 1_000).await;
    let limits = json!({"budget_minor": 500, "uses_per_customer_max": 1, "released_on_cancel": true});
    let path = shop.promotion(merge([json!({"type": "PERCENT", "off_bps": 1_000}), limits])).await;
    let usage = async || {
        let usage = shop.read(&format!("{path}/usage")).await;
        (usage["uses"].as_i64().unwrap(), minor(&usage["spent"]))
    };
    let order = shop.buy(&[(&tea, 3)], json!({})).await;
    // The order keeps the terms under which it was placed.
    shop.change(Method::PATCH, &path, json!({"released_on_cancel": false})).await.expect(200);
    shop.refund(&order, 1, 1).await;
    assert_eq!(usage().await, (1, 200));
    shop.step(&order, "cancel", json!({})).await;
    assert_eq!(usage().await, (0, 0));
    assert_eq!(shop.quote(&[(&tea, 1)], json!({})).await["rejected"][0]["reason"], "CUSTOMER_LIMIT");
}

#[tokio::test]
async fn a_returned_coupon_can_be_used_again_despite_the_limit_per_customer() {
    let shop = Merchant::start().await;
    let tea = shop.sku("TEA", 1_000).await;
    shop.coupon(json!({"type": "FIXED", "off_minor": 100, "uses_per_customer_max": 1})).await;
    let cancelled = shop.buy(&[(&tea, 1)], with_code()).await;
    shop.step(&cancelled, "cancel", json!({})).await;
    let returned = shop.buy(&[(&tea, 1)], with_code()).await;
    shop.step(&returned, "ship", json!({})).await;
    assert_eq!(shop.refund(&returned, 1, 1).await, (900, 0));
    assert_eq!(of_lines(&shop.buy(&[(&tea, 1)], with_code()).await, "payable"), [900]);
    assert_eq!(shop.quote(&[(&tea, 1)], with_code()).await["rejected"][0]["reason"], "CUSTOMER_LIMIT");
}

#[tokio::test]
async fn a_coupon_comes_back_with_the_last_goods_and_not_again_with_the_shipping_fee() {
    for is_shipped in [false, true] {
        let shop = Merchant::start().await;
        let by_post = shop.shipping(json!({"zones": [{"regions": ["*"], "first_fee_minor": 600}]})).await;
        let (tea, fields) = (shop.product("TEA", 1_000, 1, "standard").await, merge([by_post, with_code()]));
        shop.coupon(json!({"type": "FIXED", "off_minor": 100, "uses_per_customer_max": 1})).await;
        let first = shop.buy(&[(&tea, 1)], fields.clone()).await;
        if is_shipped {
            shop.step(&first, "ship", json!({})).await;
        }
        assert_eq!(shop.refund(&first, 1, 1).await, (900, 0));
        assert_eq!(of_lines(&shop.buy(&[(&tea, 1)], fields.clone()).await, "payable"), [900]);
        let rest = post("/api/v2/refunds", json!({"order_no": first["order_no"], "all": true}));
        let rest = shop.bench.write(rest).await.expect(201);
        assert_eq!((minor(&rest["amount"]), &rest["coupons_returned"]), (600, &json!([])));
        assert_eq!(shop.quote(&[(&tea, 1)], fields).await["rejected"][0]["reason"], "CUSTOMER_LIMIT");
    }
}
