//! The money of claims and returns: deductions, gifts, shipping fees and cash on delivery.

use super::*;

#[tokio::test(flavor = "multi_thread")]
async fn a_compensation_lowers_the_value_of_the_goods_and_a_deduction_does_not_raise_it() {
    let bench = Bench::start().await;
    let bought = Bought::shipped(&bench).await;
    let claim = bought.open("CLAIM", json!({"lines": units(2), "amount": money(500)})).await;
    assert_eq!(claim.step("approve", json!({"amount": money(200)})).await.expect(200)["amount"], money(200));
    check_fields(&bought.returnable().await["lines"][0], json!({"shipped": 2, "unit_value": money(900)}));
    let worn = bought.open("RETURN_REFUND", json!({})).await;
    assert_eq!(worn.walk("approve receive inspect").await["flags"], json!(["COMPENSATED"]));
    worn.step("refund", json!({"amount": money(901)})).await.problem(409, "REFUND_EXCEEDS_CAPTURED");
    worn.step("refund", json!({"amount": money(600)})).await.expect(200);
    assert_eq!(bought.return_one().await, money(900));
    assert_eq!(bought.refund(json!({"all": true})).await.expect(201)["amount"], money(300));
    assert_eq!(bench.books().await, json!({}));
}

#[tokio::test(flavor = "multi_thread")]
async fn a_gift_comes_back_with_its_goods_or_is_charged_even_after_an_exchange() {
    let bench = Bench::start().await;
    let cup = bench.sku("CUP", 300, 5).await;
    let promotion = json!({"code": "CUP", "type": "GIFT", "min_minor": 2_000, "gifts": items(&[(&cup, 1)])});
    bench.write(post("/api/v2/promotions", promotion)).await.expect(201);
    let (bought, gift) = (Bought::shipped(&bench).await, json!({"line_id": 2, "quantity": 1}));
    for kind in ["REFUND_ONLY", "RETURN_REFUND", "CLAIM"] {
        bought.try_open(kind, json!({"lines": [gift]})).await.problem(409, "NOT_RETURNABLE");
    }
    let both = bought.open("RETURN_REFUND", json!({"lines": [gift, units(1)[0]]})).await;
    assert_eq!(both.walk("cancel").await["amount"], money(1_000));
    let exchange = bought.open("EXCHANGE", json!({})).await.walk("approve receive inspect ship-replacement").await;
    assert_eq!(bought.replacement(&exchange).return_one().await, money(700));
    let late = bought.open("RETURN_REFUND", json!({"lines": [gift]})).await;
    assert_eq!(late.walk("approve receive inspect refund").await["amount"], money(300));
    assert_eq!((bench.stock(&cup).await, bench.books().await), ((5, 0, 5), json!({"sales_revenue": -1_000})));
}

#[tokio::test(flavor = "multi_thread")]
async fn a_lost_parcel_with_a_gift_is_refunded_in_full_by_a_person() {
    let bench = Bench::start().await;
    let gifts = items(&[(&bench.sku("CUP", 300, 5).await, 1)]);
    let promotion = json!({"code": "CUP", "type": "GIFT", "min_minor": 2_000, "gifts": gifts});
    bench.write(post("/api/v2/promotions", promotion)).await.expect(201);
    configure(
        &bench,
        "aftersales",
        json!({"auto_approve_types": ["CLAIM", "REFUND_ONLY"], "support_limit_minor": 2_299}),
    )
    .await;
    let support = key_with(&bench, &["aftersales:write"]).await;
    let lines = json!([units(2)[0], {"line_id": 2, "quantity": 1}]);
    for kind in ["CLAIM", "REFUND_ONLY"] {
        let case = Bought::shipped(&bench).await.open(kind, json!({"lines": lines})).await;
        bench.write(with(case.request("approve"), &support)).await.problem(403, "FORBIDDEN");
        assert_eq!((case.walk("approve").await["amount"].take(), bench.books().await), (money(2_000), json!({})));
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn a_broken_gift_is_exchanged_for_the_same_sku_and_stays_a_gift() {
    let bench = Bench::start().await;
    let cup = bench.sku("CUP", 300, 5).await;
    let promotion = json!({"code": "CUP", "type": "GIFT", "min_minor": 2_000, "gifts": items(&[(&cup, 1)])});
    bench.write(post("/api/v2/promotions", promotion)).await.expect(201);
    let bought = Bought::shipped(&bench).await;
    let gift_for = |sku: &str| json!({"lines": [{"line_id": 2, "quantity": 1, "exchange_sku_id": sku}]});
    bought.try_open("EXCHANGE", gift_for(&bought.sku)).await.problem(409, "NOT_RETURNABLE");
    assert_eq!(words(&bought.returnable().await["lines"][1]["exchanges"], "sku_id"), cup);
    let exchange = bought.open("EXCHANGE", gift_for(&cup)).await.walk("approve receive inspect ship-replacement").await;
    check_fields(&exchange, json!({"amount": money(0), "surcharge": money(0), "flags": []}));
    let replacement = bought.replacement(&exchange);
    for kind in ["REFUND_ONLY", "RETURN_REFUND", "CLAIM"] {
        replacement.try_open(kind, json!({})).await.problem(409, "NOT_RETURNABLE");
    }
    assert_eq!([bought.return_one().await, replacement.return_one().await], [money(700), money(300)]);
    assert_eq!((bench.stock(&cup).await, bench.books().await), ((5, 0, 5), json!({"sales_revenue": -1_000})));
}

#[tokio::test(flavor = "multi_thread")]
async fn a_free_unit_comes_back_for_nothing_and_is_charged_while_it_is_kept_alone() {
    for (returns, amounts) in [([2, 1], [0, 1_000]), ([1, 2], [700, 300])] {
        let bench = Bench::start().await;
        let (tea, cup) = (bench.sku("TEA", 1_000, 5).await, bench.sku("CUP", 300, 5).await);
        let offer = json!({"code": "CUP", "type": "BUY_X_GET_Y", "buy_quantity": 1, "get_quantity": 1, "allocation": "GET_LINES"});
        bench.write(post("/api/v2/promotions", offer)).await.expect(201);
        let buyer = bench.account(1_000).await;
        let order_no = text(&bench.place(&buyer, &[(&tea, 1), (&cup, 1)]).await.expect(201)["order_no"]);
        let bought = Bought { bench: &bench, sku: tea, buyer, order_no };
        bought.pay().await;
        bought.ship().await;
        for (line_id, minor) in returns.into_iter().zip(amounts) {
            let case = bought.open("RETURN_REFUND", json!({"lines": [{"line_id": line_id, "quantity": 1}]})).await;
            assert_eq!(case.walk("approve receive inspect refund").await["amount"], money(minor));
        }
        assert_eq!((bench.stock(&cup).await, bench.books().await), ((5, 0, 5), json!({})));
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn the_shipping_fee_is_refunded_if_staff_say_so_or_nothing_is_shipped() {
    let bench = Bench::start().await;
    let zone = json!({"regions": ["*"], "first": 9, "first_fee_minor": 50});
    let template = json!({"code": "FLAT", "by": "QUANTITY", "zones": [zone]});
    let template = bench.write(post("/api/v2/shipping-templates", template)).await.expect(201);
    let method = json!({"code": "POST", "template_id": template["id"]});
    let method = bench.write(post("/api/v2/shipping-methods", method)).await.expect(201);
    let address = json!({"name": "Ada", "country": "CN", "region": "CN-33", "line1": "西湖路 1"});
    for (is_shipped, shipping, minor) in [(false, None, 2_050), (true, None, 2_000), (true, Some(true), 2_050)] {
        let bought =
            Bought::unpaid(&bench, 1_000, json!({"address": address, "shipping_method_id": method["id"]})).await;
        bought.pay().await;
        if is_shipped {
            bought.ship().await;
        }
        let case = bought.open("REFUND_ONLY", json!({"lines": units(2)})).await;
        assert_eq!(case.step("approve", json!({"shipping": shipping})).await.expect(200)["amount"], money(minor));
    }
    assert_eq!(bench.books().await, json!({"shipping_income": -50}));
}

#[tokio::test(flavor = "multi_thread")]
async fn goods_for_cash_on_delivery_come_back_with_money_only_if_they_were_paid() {
    let bench = Bench::start().await;
    bench.offer_all_methods().await;
    for is_paid in [false, true] {
        let bought = Bought::unpaid(&bench, 1_000, json!({"payment_provider": "cash_on_delivery"})).await;
        bought.ship().await;
        bought.step("deliver", json!({})).await.expect(200);
        bought.try_open("EXCHANGE", json!({})).await.problem(409, "NOT_RETURNABLE");
        let case = bought.open("RETURN_REFUND", json!({"lines": units(2)})).await;
        case.walk("approve receive inspect").await;
        case.step("refund", json!({})).await.problem(409, "INVALID_TRANSITION");
        if is_paid {
            bought.step("confirm-payment", json!({"provider": "cash_on_delivery"})).await.expect(200);
            case.step("close", json!({})).await.problem(409, "INVALID_TRANSITION");
            bench.write(refund_step(&case.walk("refund").await, "confirm")).await.expect(200);
        }
        case.walk("close").await;
        bought.try_open("RETURN_REFUND", json!({})).await.expect(409);
        assert_eq!((bench.stock(&bought.sku).await, bench.books().await), ((10, 0, 10), json!({})));
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn a_buyer_who_has_paid_the_carrier_of_an_untracked_parcel_is_refunded() {
    let bench = Bench::start().await;
    bench.offer_all_methods().await;
    for (returned, steps) in [(1, "approve receive inspect"), (2, "approve buyer-ship receive inspect")] {
        let bought = Bought::unpaid(&bench, 1_000, json!({"payment_provider": "cash_on_delivery"})).await;
        bought.ship().await;
        let case = bought.open("RETURN_REFUND", json!({"lines": units(returned)})).await;
        assert_eq!(case.walk(steps).await.get("waived"), None);
        let cash = json!({"provider": "cash_on_delivery", "amount": money(2_000)});
        bought.step("confirm-payment", cash).await.expect(200);
        assert_eq!(case.walk("refund").await["refunds"][0]["amount"], money(1_000 * returned));
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn money_that_one_unit_does_not_get_never_goes_to_another() {
    let bench = Bench::start().await;
    bench.offer_all_methods().await;
    let on_delivery = Bought::unpaid(&bench, 1_000, json!({"payment_provider": "cash_on_delivery"})).await;
    on_delivery.ship().await;
    on_delivery.open("RETURN_REFUND", json!({})).await.walk("approve receive inspect close").await;
    on_delivery.step("confirm-payment", json!({"provider": "cash_on_delivery"})).await.expect(200);
    assert_eq!(on_delivery.return_one().await, money(1_000));
    on_delivery.refund(json!({"all": true})).await.problem(409, "REFUND_EXCEEDS_CAPTURED");

    let bought = Bought::shipped(&bench).await;
    let exchange = bought.open("EXCHANGE", json!({"lines": units(2)})).await;
    let replacement = bought.replacement(&exchange.walk("approve receive inspect ship-replacement").await);
    let worn = replacement.open("RETURN_REFUND", json!({})).await;
    worn.step("approve", json!({"amount": money(600)})).await.expect(200);
    assert_eq!(words(&worn.walk("receive inspect refund").await["refunds"], "status"), "SUCCEEDED");
    assert_eq!(replacement.return_one().await, money(1_000));
}
