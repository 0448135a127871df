//! The items that reach a promotion, and those that receive it.

use super::*;

#[track_caller]
fn check_missed(quote: &Value, reason: &str, have: i64) {
    let rejected = &quote["rejected"][0];
    assert_eq!((&rejected["reason"], &rejected["have"]), (&json!(reason), &json!(have)), "{quote}");
}

#[tokio::test]
async fn a_later_coupon_finds_no_price_on_a_free_item() {
    let shop = Merchant::start().await;
    let (a, b) = (shop.sku("A", 10_000).await, shop.sku("B", 10_000).await);
    let path = shop.promotion(one_free(json!({"scope": only(&a), "get_scope": only(&b)}))).await;
    shop.coupon(json!({"type": "PERCENT", "off_bps": 5_000, "scope": only(&b)})).await;
    let quote = shop.quote(&[(&a, 1), (&b, 1)], with_code()).await;
    assert_eq!((of_lines(&quote, "payable"), &quote["rejected"][0]["reason"]), (vec![10_000, 0], &json!("NO_EFFECT")));

    shop.change(Method::PATCH, &path, json!({"allocation": null})).await.expect(200);
    assert_eq!(of_lines(&shop.quote(&[(&a, 1), (&b, 1)], with_code()).await, "payable"), [5_000, 2_500]);
}

#[tokio::test]
async fn free_units_do_not_count_towards_the_minimum_that_earns_them() {
    let shop = Merchant::start().await;
    let (pin, b) = (shop.sku("PIN", 100).await, shop.sku("B", 10_000).await);
    shop.promotion(one_free(json!({"get_scope": only(&b), "min_minor": 10_000}))).await;
    check_missed(&shop.quote(&[(&pin, 1), (&b, 1)], json!({})).await, "MIN_SPEND", 100);
    assert_eq!(of_lines(&shop.quote(&[(&pin, 100), (&b, 1)], json!({})).await, "payable"), [10_000, 0]);
    // A third free unit would leave less than the minimum, so two are free instead of none.
    assert_eq!(of_lines(&shop.quote(&[(&pin, 5), (&b, 3)], json!({})).await, "payable"), [500, 10_000]);
}

#[tokio::test]
async fn free_shipping_for_some_items_leaves_the_fee_of_the_others() {
    let shop = Merchant::start().await;
    let (pin, rice) =
        (shop.product("PIN", 100, 10, "standard").await, shop.product("RICE", 900, 30_000, "standard").await);
    let zone =
        json!({"regions": ["*"], "first": 1_000, "first_fee_minor": 1_000, "step": 1_000, "step_fee_minor": 500});
    let by_post = shop.shipping(json!({"zones": [zone]})).await;
    let fee = async |lines: Items<'_>| minor(&shop.quote(lines, by_post.clone()).await["shipping"]["payable"]);
    let free =
        |code: &str, scope| json!({"code": code, "type": "FREE_SHIPPING", "covers": "ITS_LINES", "scope": scope});
    shop.promotion(free("LIGHT", json!({"except_sku_ids": [rice]}))).await;
    assert_eq!(
        [fee(&[(&pin, 1)]).await, fee(&[(&rice, 1)]).await, fee(&[(&pin, 1), (&rice, 1)]).await],
        [0, 15_500, 15_500]
    );
    // Two promotions that cover all lines together also remove the first fee.
    shop.promotion(free("RICE", only(&rice))).await;
    assert_eq!(fee(&[(&pin, 1), (&rice, 1)]).await, 0);
}

#[tokio::test]
async fn a_gift_can_require_its_minimum_after_coupons() {
    let shop = Merchant::start().await;
    let (tea, cup) = (shop.sku("TEA", 10_000).await, shop.sku("CUP", 5_000).await);
    let gift = json!({"type": "GIFT", "min_minor": 10_000, "gifts": [{"sku_id": cup}], "minimum_after_coupons": true});
    shop.promotion(gift).await;
    shop.coupon(json!({"type": "PERCENT", "off_bps": 9_000})).await;
    for thresholds in ["SEQUENTIAL", "PARALLEL"] {
        shop.change(Method::PUT, "/api/v2/config/trade", json!({"thresholds": thresholds})).await.expect(200);
        assert_eq!(of_lines(&shop.quote(&[(&tea, 1)], json!({})).await, "payable"), [10_000, 0]);
        check_missed(&shop.quote(&[(&tea, 1)], with_code()).await, "MIN_SPEND", 1_000);
        assert_eq!(of_lines(&shop.quote(&[(&tea, 10)], with_code()).await, "payable"), [10_000, 0]);
    }
}

#[tokio::test]
async fn cheap_items_do_not_fill_a_minimum_quantity() {
    let shop = Merchant::start().await;
    let (coat, pin) = (shop.sku("COAT", 20_000).await, shop.sku("PIN", 1).await);
    shop.promotion(json!({"type": "PERCENT", "off_bps": 3_000, "min_quantity": 3, "unit_min_minor": 100})).await;
    check_missed(&shop.quote(&[(&coat, 1), (&pin, 2)], json!({})).await, "MIN_QUANTITY", 1);
    assert_eq!(of_lines(&shop.quote(&[(&coat, 3), (&pin, 2)], json!({})).await, "payable"), [42_000, 2]);
}

#[tokio::test]
async fn a_cheap_item_earns_no_free_unit_but_can_be_one() {
    let shop = Merchant::start().await;
    let (coat, pin) = (shop.sku("COAT", 20_000).await, shop.sku("PIN", 1).await);
    let path = shop.promotion(one_free(json!({"get_scope": only(&coat), "unit_min_minor": 100}))).await;
    check_missed(&shop.quote(&[(&coat, 1), (&pin, 1)], json!({})).await, "MIN_QUANTITY", 1);
    shop.change(Method::PATCH, &path, json!({"get_scope": null})).await.expect(200);
    assert_eq!(of_lines(&shop.quote(&[(&coat, 1), (&pin, 1)], json!({})).await, "payable"), [20_000, 0]);
}

#[tokio::test]
async fn an_exception_can_extend_to_the_bundles_that_contain_it() {
    let shop = Merchant::start().await;
    let (phone, set) = (shop.sku("PHONE", 10_000).await, shop.bench.sku("SET", 10_000, 0).await);
    let bundle = json!({"bundle": [{"sku_id": phone, "quantity": 1}]});
    shop.change(Method::PUT, &format!("/api/v2/skus/{set}/policy"), bundle).await.expect(200);
    let path = shop.promotion(json!({"type": "PERCENT", "off_bps": 5_000, "scope": {"except_sku_ids": [phone]}})).await;
    assert_eq!(of_lines(&shop.quote(&[(&set, 1)], json!({})).await, "payable"), [5_000]);
    shop.change(Method::PATCH, &path, json!({"except_components": true})).await.expect(200);
    assert_eq!(of_lines(&shop.quote(&[(&set, 1)], json!({})).await, "payable"), [10_000]);
}

#[tokio::test]
async fn removing_the_last_item_of_a_scope_does_not_put_the_shop_on_sale() {
    let shop = Merchant::start().await;
    let (a, b) = (shop.sku("A", 100).await, shop.sku("B", 100).await);
    let path = shop.promotion(one_free(json!({"scope": only(&a), "get_scope": only(&b)}))).await;
    let change = async |body| shop.change(Method::PATCH, &path, body).await;
    check_invalid(&change(json!({"scope": {"sku_ids": []}})).await, "/scope");
    check_invalid(&change(json!({"scope": {"sku_ids": null}})).await, "/scope");
    check_invalid(&change(json!({"get_scope": {"sku_ids": [], "except_sku_ids": [a]}})).await, "/get_scope");
    check_invalid(&change(json!({"scope": {"all": true}})).await, "/scope/all");

    assert_eq!(change(json!({"scope": null})).await.expect(200)["scope"]["sku_ids"], json!([]));
    let all_but_one = json!({"sku_ids": [], "category_ids": [], "except_sku_ids": [a], "except_category_ids": []});
    let confirmed = change(json!({"get_scope": merge([all_but_one.clone(), json!({"all": true})])})).await;
    assert_eq!(confirmed.expect(200)["get_scope"], all_but_one);

    change(json!({"scope": only(&a), "get_scope": null})).await.expect(200);
    check_invalid(&change(json!({"get_scope": {"sku_ids": []}})).await, "/get_scope");
}

#[tokio::test]
async fn a_way_of_pricing_is_refused_for_a_type_that_does_not_have_it() {
    let shop = Merchant::start().await;
    for (field, value) in [
        ("allocation", json!("GET_LINES")),
        ("covers", json!("ITS_LINES")),
        ("minimum_after_coupons", json!(true)),
        ("unit_min_minor", json!(0)),
    ] {
        let body = json!({"code": "TEN", "type": "PERCENT", "off_bps": 1_000, field: value});
        check_invalid(&shop.bench.write(post("/api/v2/promotions", body)).await, &format!("/{field}"));
    }
}

#[tokio::test]
async fn a_flash_sale_leaves_the_time_to_pay_that_staff_give_and_that_of_an_addition() {
    let shop = Merchant::start().await;
    let tea = shop.sku("TEA", 1_000).await;
    let first = shop.buy(&[(&tea, 1)], json!({})).await;
    create(&shop.bench, "/api/v2/flash-sales", json!({"code": "TEA", "sku_id": tea, "price_minor": 100, "quota": 5}))
        .await;
    let minutes_to_pay = |placed: Value| {
        let ms = |field: &str| text(&placed[field]).parse::<agora_domain::time::Timestamp>().unwrap().ms();
        assert_eq!(super::edits::total(&placed), 100);
        (ms("expire_time") - ms("created_at") + 30_000) / 60_000
    };

    for (terms, minutes) in [(json!({"time_to_pay": "2h"}), 120), (json!({}), 5)] {
        let manual = merge([json!({"order": order(&shop.buyer, &[(&tea, 1)])}), terms]);
        assert_eq!(minutes_to_pay(shop.bench.write(post("/api/v2/orders/manual", manual)).await.expect(201)), minutes);
    }
    let added = shop.try_step(&first, "lines:add", json!({"items": items(&[(&tea, 1)])})).await.expect(201);
    assert_eq!(minutes_to_pay(added), 3 * 24 * 60);
}

#[tokio::test(flavor = "multi_thread")]
async fn an_order_at_a_token_sale_price_is_a_task_and_one_of_a_clearance_is_not() {
    let shop = Merchant::start().await;
    let pot = shop.product("POT", 10_000, 1, "standard").await;
    let product = shop.path_in("products").await;
    let set_sale = async |sale: Value| {
        shop.change(Method::PATCH, &product, json!({"variants": [{"sku_id": pot, "sale": sale}]})).await.expect(200);
    };
    for minor in [500, 1] {
        set_sale(json!({"price": money(minor)})).await;
        shop.buy(&[(&pot, 1)], json!({})).await;
    }
    set_sale(Value::Null).await;

    let tasks = shop.bench.send(get("/api/v2/reports/tasks").header("consistency", "leader")).await.expect(200);
    let listed = &tasks["underpriced_orders"][0];
    assert_eq!(
        json!([tasks["underpriced"], listed["price"], listed["usual_price"]]),
        json!([1, money(1), money(10_000)])
    );
}
