//! Exchanges: the stock of the replacement, and the money across several orders.

use super::*;

async fn exchange<'a>(bought: &Bought<'a>, sku: &str) -> Case<'a> {
    bought.open("EXCHANGE", json!({"lines": [{"line_id": 1, "quantity": 1, "exchange_sku_id": sku}]})).await
}

/// Exchanges one unit for a new SKU. Returns the replacement and the difference.
async fn replace<'a>(bought: &Bought<'a>, price: i64) -> (Bought<'a>, Value) {
    let case = exchange(bought, &bought.bench.sku(&bought.order_no, price, 1).await).await;
    let inspected = case.walk("approve receive inspect").await;
    let replacement = bought.replacement(&inspected);
    if inspected["surcharge"] != money(0) {
        bought.bench.write(case.request("ship-replacement")).await.problem(409, "INVALID_TRANSITION");
        replacement.pay().await;
    }
    (replacement, case.walk("ship-replacement").await["lines"][0]["exchange"]["difference"].clone())
}

#[tokio::test(flavor = "multi_thread")]
async fn the_last_unit_goes_to_one_exchange_and_is_free_again_when_that_is_cancelled() {
    let bench = Bench::start().await;
    let (last, bought) =
        (bench.sku("LAST", 1_200, 1).await, [Bought::shipped(&bench).await, Bought::shipped(&bench).await]);
    let cases = join_all(bought.iter().map(|bought| exchange(bought, &last))).await;
    let answers = join_all(cases.iter().map(|case| case.step("approve", json!({})))).await;
    let (won, lost) = if answers[0].status == 200 { (0, 1) } else { (1, 0) };
    answers[lost].problem(409, "INVENTORY_SHORTAGE");
    let replacement = bought[won].replacement(&answers[won].expect(200));
    replacement.pay().await;
    for step in ["ship", "cancel"] {
        replacement.step(step, json!({})).await.problem(409, "INVALID_TRANSITION");
    }
    replacement.try_open("REFUND_ONLY", json!({})).await.problem(409, "NOT_RETURNABLE");
    cases[won].walk("cancel").await;
    cases[lost].walk("approve").await;
    assert_eq!((bench.stock(&last).await, bench.books().await), ((1, 1, 0), json!({"sales_revenue": -4_000})));
}

#[tokio::test(flavor = "multi_thread")]
async fn any_chain_of_exchanges_returns_exactly_what_was_paid() {
    let bench = Bench::start().await;
    let half = json!({"code": "HALF", "type": "PERCENT", "off_bps": 5_000});
    bench.write(post("/api/v2/promotions", half)).await.expect(201);
    let tax = json!({"classes": [{"code": "standard", "rates": [{"country": "CN", "rate_ppm": 130_000}]}]});
    bench.write(ask(Method::PUT, "/api/v2/config/tax").json(&tax).header("if-match", "*")).await.expect(200);
    for chain in [&[(1_000, 0)][..], &[(1_300, 300)], &[(600, -200)], &[(1_500, 500), (300, -800), (301, 1)]] {
        let bought = Bought::shipped(&bench).await;
        let (mut latest, mut paid) = (bought.clone(), 500);
        for &(price, expected) in chain {
            let (replacement, difference) = replace(&latest, price).await;
            assert_eq!(difference, money(expected), "{chain:?}");
            (latest, paid) = (replacement, paid + expected);
        }
        bought.try_open("CLAIM", json!({"lines": units(2)})).await.problem(409, "QUANTITY_EXCEEDED");
        bought.refund(json!({"amount": money(501)})).await.problem(409, "REFUND_EXCEEDS_CAPTURED");
        assert_eq!(bought.refund(json!({"all": true})).await.expect(201)["amount"], money(500));
        latest.open("CLAIM", json!({"amount": money(7)})).await.walk("approve").await;
        assert_eq!(latest.return_one().await, money(paid - 7), "{chain:?}");
        latest.try_open("RETURN_REFUND", json!({})).await.expect(409);
        assert_eq!(bench.books().await, json!({}), "{chain:?}");
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn one_approval_covers_the_refunds_of_all_orders_of_a_case() {
    let bench = Bench::start().await;
    let finance = key_with(&bench, &["refunds:approve"]).await;
    configure(&bench, "refunds", json!({"approval_above_minor": 1_200})).await;
    let (replacement, _) = replace(&Bought::shipped(&bench).await, 1_300).await;
    let case = replacement.open("REFUND_ONLY", json!({})).await;
    for (review, refunds, revenue) in [("reject", "", -2_300), ("approve", "SUCCEEDED SUCCEEDED", -1_000)] {
        bench.write(with(refund_step(&case.walk("approve").await, review), &finance)).await.expect(200);
        assert_eq!(words(&case.read().await["refunds"], "status"), refunds);
        assert_eq!(bench.books().await, json!({"sales_revenue": revenue}));
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn a_lower_price_that_a_reviewer_does_not_refund_stays_with_the_replacement() {
    let bench = Bench::start().await;
    let (finance, cheap) = (key_with(&bench, &["refunds:approve"]).await, bench.sku("CHEAP", 600, 2).await);
    configure(&bench, "refunds", json!({"approval_above_minor": 0})).await;
    for (review, minor) in [("reject", 0), ("approve", 400)] {
        let bought = Bought::shipped(&bench).await;
        let case = exchange(&bought, &cheap).await;
        let shipped = case.walk("approve receive inspect ship-replacement").await;
        bench.write(with(refund_step(&shipped, review), &finance)).await.expect(200);
        check_fields(&case.read().await, json!({"status": "REPLACEMENT_SHIPPED", "amount": money(minor)}));
        assert_eq!(bought.replacement(&shipped).returnable().await["lines"][0]["unit_value"], money(1_000 - minor));
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn the_free_line_of_a_replacement_can_be_returned_after_the_whole_surcharge() {
    let bench = Bench::start().await;
    let (cup, set, pot) =
        (bench.sku("CUP", 100, 10).await, bench.sku("SET", 333, 0).await, bench.sku("POT", 150, 1).await);
    let policy = ask(Method::PUT, &format!("/api/v2/skus/{set}/policy")).json(&json!({"bundle": items(&[(&cup, 3)])}));
    bench.write(policy.header("if-match", "*")).await.expect(200);
    let bought = Bought::unpaid(&bench, 1_000, json!({})).await;
    bought.step("lines:edit", json!({"items": items(&[(&bought.sku, 1), (&cup, 1), (&set, 1)])})).await.expect(200);
    bought.pay().await;
    bought.ship().await;
    let lines = json!([{"line_id": 3, "quantity": 1}, {"line_id": 2, "quantity": 1, "exchange_sku_id": pot}]);
    let case = bought.open("EXCHANGE", json!({"lines": lines})).await;
    let replacement = bought.replacement(&case.walk("approve receive inspect").await);
    assert_eq!(bench.stock(&cup).await, (10, 3, 7));
    replacement.pay().await;
    case.walk("ship-replacement").await;
    replacement.refund(json!({"all": true})).await.problem(409, "NOT_RETURNABLE");
    assert_eq!((replacement.return_one().await, replacement.status().await), (money(150), json!("REFUNDED")));
    let second = json!({"lines": [{"line_id": 2, "quantity": 1}]});
    replacement.open("RETURN_REFUND", second.clone()).await.walk("approve receive inspect refund").await;
    replacement.try_open("RETURN_REFUND", second).await.problem(409, "QUANTITY_EXCEEDED");
    assert_eq!((bench.stock(&cup).await, bench.books().await), ((10, 0, 10), json!({"sales_revenue": -1_000})));
}

#[tokio::test(flavor = "multi_thread")]
async fn a_replacement_from_two_locations_leaves_in_two_parcels() {
    let bench = Bench::start().await;
    let (bought, sku) = (Bought::shipped(&bench).await, bench.sku("RARE", 1_000, 1).await);
    let depot = bench.write(post("/api/v2/locations", json!({"code": "EAST", "name": "East"}))).await.expect(201);
    let delivery = json!({"lines": items(&[(&sku, 1)]), "location_id": depot["id"]});
    bench.write(post("/api/v2/stock/receive", delivery)).await.expect(200);
    let case = bought.open("EXCHANGE", json!({"lines": [{"line_id": 1, "quantity": 2, "exchange_sku_id": sku}]})).await;
    case.walk("approve receive inspect").await;
    let shipped = case.step("ship-replacement", json!({"carrier": "dhl", "tracking_no": "1"})).await.expect(200);
    assert_eq!((bench.stock(&sku).await, bought.replacement(&shipped).status().await), ((0, 0, 0), json!("SHIPPED")));
    let parcels = bench.send(get("/api/v2/shipments?status_in=CREATED,CREATED")).await.expect(200);
    assert_eq!(words(&parcels["data"], "carrier"), "dhl dhl");
}

#[tokio::test(flavor = "multi_thread")]
async fn a_requested_refund_cannot_take_the_money_of_a_later_exchange() {
    let bench = Bench::start().await;
    configure(&bench, "refunds", json!({"approval_above_minor": 0})).await;
    let (bought, finance) = (Bought::shipped(&bench).await, key_with(&bench, &["refunds:approve"]).await);
    let refund = bought.refund(json!({"all": true})).await.expect(201);
    replace(&bought, 1_000).await;
    let approval = post(&format!("/api/v2/refunds/{}/approve", text(&refund["id"])), json!({}));
    bench.write(with(approval, &finance)).await.problem(409, "PRICE_CHANGED");
}

#[tokio::test(flavor = "multi_thread")]
async fn a_replacement_of_the_same_sku_contains_what_was_bought() {
    let bench = Bench::start().await;
    let (gold, cup) = (bench.sku("GOLD", 20_000, 10).await, bench.sku("CUP", 100, 10).await);
    let bundle = async |sku: &str, component: &str, quantity| {
        let policy = json!({"bundle": items(&[(component, quantity)])});
        let request = ask(Method::PUT, &format!("/api/v2/skus/{sku}/policy")).json(&policy);
        bench.write(request.header("if-match", "*")).await.expect(200);
    };
    let (plain, mut set) = (Bought::shipped(&bench).await, Bought::unpaid(&bench, 1_000, json!({})).await);
    set.sku = bench.sku("SET", 300, 0).await;
    bundle(&set.sku, &cup, 3).await;
    set.step("lines:edit", json!({"items": items(&[(&set.sku, 2)])})).await.expect(200);
    set.pay().await;
    set.ship().await;
    for (bought, content, reserved) in [(&plain, &plain.sku, 1), (&set, &cup, 3)] {
        bundle(&bought.sku, &gold, 5).await;
        let case = exchange(bought, &bought.sku).await;
        case.walk("approve").await;
        assert_eq!(bench.stock(content).await.1, reserved);
        case.walk("receive").await;
        let audit = get(&format!("/api/v2/audit?object={}", text(&case.read().await["id"])));
        assert_eq!(bench.send(audit).await.expect(200)["data"][0]["changes"][0]["name"], bought.order_no);
        case.walk("inspect ship-replacement").await;
        assert_eq!((bench.stock(content).await.1, bench.stock(&gold).await), (0, (10, 0, 10)));
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn a_gift_is_withheld_after_an_exchange_for_a_higher_price_and_back() {
    let bench = Bench::start().await;
    let gifts = items(&[(&bench.sku("CUP", 300, 5).await, 1)]);
    let promotion = json!({"code": "CUP", "type": "GIFT", "min_minor": 2_000, "gifts": gifts});
    bench.write(post("/api/v2/promotions", promotion)).await.expect(201);
    let (dear, _) = replace(&Bought::shipped(&bench).await, 5_000).await;
    let (back, difference) = replace(&dear, 1_000).await;
    let last = back.open("RETURN_REFUND", json!({})).await.walk("approve receive inspect refund").await;
    assert_eq!((difference, &last["amount"], &last["compensated"]), (money(-4_000), &money(700), &Value::Null));
}

#[tokio::test(flavor = "multi_thread")]
async fn a_price_rise_after_an_exchange_earns_the_buyer_nothing() {
    let bench = Bench::start().await;
    for (code, price, surcharge) in [("", 1_000, 500), ("TWIN", 1_000, 500), ("CHEAP", 400, 1_100)] {
        let bought = Bought::shipped(&bench).await;
        let sku = if code.is_empty() { bought.sku.clone() } else { bench.sku(code, price, 1).await };
        let shipped = exchange(&bought, &sku).await.walk("approve receive inspect ship-replacement").await;
        let rise = ask(Method::PATCH, &format!("/api/v2/skus/{sku}")).json(&json!({"price": money(2_000)}));
        bench.write(rise.header("if-match", "*")).await.expect(200);
        let other = bench.sku(&bought.order_no, 1_500, 1).await;
        assert_eq!(exchange(&bought.replacement(&shipped), &other).await.read().await["surcharge"], money(surcharge));
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn a_case_of_a_replacement_shows_what_claims_have_paid_for_its_goods() {
    let bench = Bench::start().await;
    let (replacement, _) = replace(&Bought::shipped(&bench).await, 1_000).await;
    replacement.open("CLAIM", json!({"amount": money(400)})).await.walk("approve").await;
    let again = replacement.open("EXCHANGE", json!({})).await.read().await;
    check_fields(&again, json!({"flags": ["COMPENSATED"], "compensated": money(400)}));
}

#[tokio::test(flavor = "multi_thread")]
async fn an_unpaid_surcharge_is_a_task_until_it_is_paid_or_the_goods_are_refunded() {
    let bench = Bench::start().await;
    let dearer = bench.sku("DEARER", 1_400, 2).await;
    let unpaid = async || {
        let list = bench.send(get(&format!("{CASES}?unpaid=1"))).await.expect(200);
        let tasks = bench.send(get("/api/v2/reports/tasks")).await.expect(200);
        json!([list["data"].as_array().unwrap().len(), tasks["aftersales_unpaid"]])
    };
    let (paying, silent) = (Bought::shipped(&bench).await, Bought::shipped(&bench).await);
    let (paid, abandoned) = (exchange(&paying, &dearer).await, exchange(&silent, &dearer).await);
    abandoned.walk("approve receive").await;
    assert_eq!(unpaid().await, json!([0, null]));
    abandoned.walk("inspect").await;
    let replacement = paying.replacement(&paid.walk("approve receive inspect").await);
    assert_eq!(unpaid().await, json!([2, 2]));
    replacement.pay().await;
    assert_eq!(unpaid().await, json!([1, 1]));
    check_fields(&abandoned.walk("refund").await, json!({"status": "REFUNDED", "amount": money(1_000)}));
    assert_eq!((unpaid().await, bench.stock(&dearer).await), (json!([0, null]), (2, 1, 1)));
}

#[tokio::test(flavor = "multi_thread")]
async fn a_lower_price_for_a_part_of_a_replacement_changes_the_value_of_those_units_alone() {
    let bench = Bench::start().await;
    for (exchanges, is_cheap_first) in [(1, true), (1, false), (2, true), (2, false)] {
        let bought = Bought::shipped(&bench).await;
        let mut both = bought.clone();
        for _ in 0..exchanges {
            let case = both.open("EXCHANGE", json!({"lines": units(2)})).await;
            both = both.replacement(&case.walk("approve receive inspect ship-replacement").await);
        }
        let (cheap, _) = replace(&both, 400).await;
        let (cheaper, difference) = replace(&cheap, 100).await;
        assert_eq!(difference, money(-300));
        let mut returns = [(&both, 1_000), (&cheaper, 100)];
        returns.rotate_left(is_cheap_first.into());
        for (order, minor) in returns {
            assert_eq!(order.return_one().await, money(minor), "{exchanges} {is_cheap_first}");
        }
        let first = bench.send(get(&bought.path())).await.expect(200);
        assert_eq!((first["aftersales"].as_array().unwrap().len(), &first["status"]), (1, &json!("REFUNDED")));
        assert_eq!((bench.books().await, losses::listed(&bought).await), (json!({}), None));
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn a_lower_price_that_waits_for_approval_is_not_refunded_again_by_the_next_exchange() {
    let bench = Bench::start().await;
    let finance = key_with(&bench, &["refunds:approve"]).await;
    configure(&bench, "refunds", json!({"approval_above_minor": 0})).await;
    let bought = Bought::shipped(&bench).await;
    let first = exchange(&bought, &bench.sku("CHEAP", 400, 1).await).await;
    let shipped = first.walk("approve receive inspect ship-replacement").await;
    let second = exchange(&bought.replacement(&shipped), &bench.sku("CHEAPER", 200, 1).await).await;
    bench.write(with(refund_step(&shipped, "approve"), &finance)).await.expect(200);
    assert_eq!(second.walk("approve receive inspect ship-replacement").await["amount"], money(200));
}

#[tokio::test(flavor = "multi_thread")]
async fn a_price_rise_before_the_approval_of_an_exchange_earns_the_buyer_nothing() {
    let bench = Bench::start().await;
    let (bought, cheap) = (Bought::shipped(&bench).await, bench.sku("CHEAP", 400, 1).await);
    let case = exchange(&bought, &cheap).await;
    let rise = ask(Method::PATCH, &format!("/api/v2/skus/{cheap}")).json(&json!({"price": money(2_000)}));
    bench.write(rise.header("if-match", "*")).await.expect(200);
    let replacement = bought.replacement(&case.walk("approve receive inspect ship-replacement").await);
    let next = exchange(&replacement, &bench.sku("DEAR", 1_900, 1).await).await.read().await;
    assert_eq!(next["surcharge"], money(1_500));
}

#[tokio::test(flavor = "multi_thread")]
async fn a_free_unit_whose_price_is_withheld_is_returned_instead_of_exchanged_for_a_cheaper_one() {
    let bench = Bench::start().await;
    let (pot, cup) = (bench.sku("POT", 10_000, 9).await, bench.sku("CUP", 4_000, 9).await);
    let offer = json!({
        "code": "CUP", "type": "BUY_X_GET_Y", "buy_quantity": 1, "get_quantity": 1, "allocation": "GET_LINES",
        "scope": {"sku_ids": [pot]}, "get_scope": {"sku_ids": [cup]},
    });
    bench.write(post("/api/v2/promotions", offer)).await.expect(201);
    let buyer = bench.account(100_000).await;
    let order_no = text(&bench.place(&buyer, &[(&pot, 1), (&cup, 1)]).await.expect(201)["order_no"]);
    let bought = Bought { bench: &bench, sku: pot, buyer, order_no };
    bought.pay().await;
    bought.ship().await;
    let (pin, mug) = (bench.sku("PIN", 1_000, 9).await, bench.sku("MUG", 4_000, 9).await);
    let cup_for = |sku: &str| json!({"lines": [{"line_id": 2, "quantity": 1, "exchange_sku_id": sku}]});
    bought.open("EXCHANGE", cup_for(&pin)).await.walk("cancel").await;
    assert_eq!(bought.return_one().await, money(6_000));
    bought.try_open("EXCHANGE", cup_for(&pin)).await.problem(409, "SKU_NOT_SELLABLE");
    bought.open("EXCHANGE", cup_for(&mug)).await.walk("cancel").await;
    let returned = bought.open("RETURN_REFUND", json!({"lines": [{"line_id": 2, "quantity": 1}]})).await;
    assert_eq!(returned.walk("approve receive inspect refund").await["amount"], money(4_000));
}
