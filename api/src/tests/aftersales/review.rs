//! What a person must see before money leaves: kept goods and gifts, lost thresholds, earlier claims.

use super::*;

async fn approve_refunds(bench: &Bench) {
    configure(bench, "aftersales", json!({"auto_approve_types": ["REFUND_ONLY"], "auto_approve_max_minor": 50_000}))
        .await;
}

#[tokio::test(flavor = "multi_thread")]
async fn rules_pay_for_shipped_goods_only_if_the_shop_allows_it() {
    let bench = Bench::start().await;
    approve_refunds(&bench).await;
    assert_eq!(Bought::shipped(&bench).await.open("REFUND_ONLY", json!({})).await.read().await["status"], "REFUNDED");
    configure(&bench, "aftersales", json!({"auto_approve_shipped": false})).await;
    assert_eq!(Bought::shipped(&bench).await.open("REFUND_ONLY", json!({})).await.read().await["status"], "REQUESTED");
    let unshipped = Bought::unpaid(&bench, 1_000, json!({})).await;
    unshipped.pay().await;
    assert_eq!(unshipped.open("REFUND_ONLY", json!({})).await.read().await["status"], "REFUNDED");
}

#[tokio::test(flavor = "multi_thread")]
async fn cancelling_the_filler_for_a_threshold_needs_a_person() {
    let bench = Bench::start().await;
    approve_refunds(&bench).await;
    let tiers = json!([{"min_minor": 30_000, "off_minor": 10_000}]);
    bench
        .write(post("/api/v2/promotions", json!({"code": "T", "type": "THRESHOLD_OFF", "tiers": tiers})))
        .await
        .expect(201);
    for (unit_price, returned, status, flags) in [
        (15_000, 1, "REQUESTED", json!(["THRESHOLD_LOST"])),
        (15_000, 2, "REFUNDED", json!([])),
        (30_000, 1, "REFUNDED", json!([])),
    ] {
        let bought = Bought::unpaid(&bench, unit_price, json!({})).await;
        bought.pay().await;
        let case = bought.open("REFUND_ONLY", json!({"lines": units(returned)})).await.read().await;
        check_fields(&case, json!({"status": status, "flags": flags}));
        assert_eq!(case["kept_benefit"], if status == "REQUESTED" { money(5_000) } else { Value::Null });
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn a_claim_of_one_cent_less_is_flagged_if_the_buyer_keeps_a_gift() {
    let bench = Bench::start().await;
    let gifts = items(&[(&bench.sku("MUG", 1_500, 9).await, 1)]);
    let gift = json!({"code": "MUG", "type": "GIFT", "min_minor": 2_000, "gifts": gifts});
    bench.write(post("/api/v2/promotions", gift)).await.expect(201);
    for (claimed, minor, flags) in
        [(2, 1_999, json!(["THRESHOLD_LOST"])), (1, 999, json!(["THRESHOLD_LOST"])), (2, 300, json!([]))]
    {
        let bought = Bought::shipped(&bench).await;
        let case = bought.open("CLAIM", json!({"lines": units(claimed), "amount": money(minor)})).await;
        assert_eq!(case.read().await["flags"], flags, "{minor}");
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn an_exchange_shows_what_a_claim_has_paid_for_its_line() {
    let bench = Bench::start().await;
    let bought = Bought::shipped(&bench).await;
    assert!(bought.open("CLAIM", json!({"amount": money(990)})).await.walk("approve").await["compensated"].is_null());
    let exchange = bought.open("EXCHANGE", json!({})).await.read().await;
    check_fields(&exchange, json!({"flags": ["COMPENSATED"], "compensated": money(990)}));
}

#[tokio::test(flavor = "multi_thread")]
async fn an_appeal_shows_what_a_claim_has_paid_since_the_rejection() {
    let bench = Bench::start().await;
    let bought = Bought::shipped(&bench).await;
    let rejected = bought.open("RETURN_REFUND", json!({})).await;
    rejected.walk("reject").await;
    bought.open("CLAIM", json!({"amount": money(900)})).await.walk("approve").await;
    for step in ["appeal", "approve"] {
        check_fields(&rejected.walk(step).await, json!({"flags": ["COMPENSATED"], "compensated": money(900)}));
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn a_refund_of_all_money_lists_the_gifts_that_the_buyer_keeps() {
    let bench = Bench::start().await;
    let cup = bench.sku("CUP", 300, 9).await;
    let promotion = json!({"code": "CUP", "type": "GIFT", "min_minor": 2_000, "gifts": items(&[(&cup, 1)])});
    bench.write(post("/api/v2/promotions", promotion)).await.expect(201);
    let gift = json!([{"line_id": 2, "quantity": 1}]);
    for (mut request, kept) in [
        (json!({"all": true}), &gift),
        (json!({"amount": money(2_000)}), &gift),
        (json!({"all": true, "restock": true}), &Value::Null),
        (json!({"amount": money(100)}), &Value::Null),
        (json!({"lines": units(2)}), &Value::Null),
    ] {
        let bought = Bought::shipped(&bench).await;
        request["order_no"] = json!(bought.order_no);
        let preview = bench.send(post("/api/v2/refunds?dry_run=true", request.clone())).await.expect(201);
        assert_eq!((&preview["gifts_kept"], &bought.refund(request).await.expect(201)["gifts_kept"]), (kept, kept));
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn a_parcel_that_does_not_arrive_becomes_a_task_and_its_case_stays_open() {
    let bench = Bench::start().await;
    let read = async |path: &str| bench.send(get(&format!("/api/v2/{path}"))).await.expect(200);
    let mut cases = Vec::new();
    for _ in 0..2 {
        let bought = Bought::shipped(&bench).await;
        let case = bought.open("EXCHANGE", json!({})).await;
        assert!(case.walk("approve buyer-ship").await["expected_by"].is_string());
        cases.push((bought, case));
    }
    assert_eq!(read("aftersales?overdue=1").await["data"], json!([]));
    assert_eq!(read("reports/tasks").await.get("aftersales_overdue"), None);
    configure(&bench, "aftersales", json!({"return_within": "1s"})).await;
    bench.until("/api/v2/reports/tasks", |tasks| tasks["aftersales_overdue"] == 2).await;
    assert_eq!(words(&read("aftersales?overdue=1").await["data"], "status"), "IN_TRANSIT IN_TRANSIT");

    assert_eq!(cases[0].1.walk("receive inspect ship-replacement").await["status"], "REPLACEMENT_SHIPPED");
    let (never_sent, case) = &cases[1];
    assert_eq!(bench.stock(&never_sent.sku).await, (8, 1, 7));
    assert_eq!(case.walk("close").await.get("expected_by"), None);
    assert_eq!(bench.stock(&never_sent.sku).await, (8, 0, 8));
    assert_eq!(read("reports/tasks").await.get("aftersales_overdue"), None);
}

fn exchange_for(sku: &str, quantity: u32) -> Value {
    json!({"lines": [{"line_id": 1, "quantity": quantity, "exchange_sku_id": sku}]})
}

#[tokio::test(flavor = "multi_thread")]
async fn an_exchange_for_a_cheaper_item_is_flagged_if_it_loses_an_offer() {
    let (lost, none) = (json!(["THRESHOLD_LOST"]), json!([]));
    for kind in ["BUY_X_GET_Y", "THRESHOLD_OFF", "GIFT"] {
        let bench = Bench::start().await;
        let (rule, slightly_cheaper) = match kind {
            "BUY_X_GET_Y" => (json!({"buy_quantity": 1, "get_quantity": 1, "allocation": "GET_LINES"}), &lost),
            "THRESHOLD_OFF" => (json!({"tiers": [{"min_minor": 1_800, "off_minor": 500}]}), &none),
            _ => (json!({"min_minor": 1_800, "gifts": items(&[(&bench.sku("CUP", 300, 9).await, 1)])}), &none),
        };
        bench
            .write(post("/api/v2/promotions", merge([json!({"code": "OFFER", "type": kind}), rule])))
            .await
            .expect(201);
        for (price, flags) in [(100, &lost), (900, slightly_cheaper), (1_000, &none), (1_200, &none)] {
            let other = bench.sku(&format!("AT{price}"), price, 9).await;
            let case = Bought::shipped(&bench).await.open("EXCHANGE", exchange_for(&other, 1)).await;
            assert_eq!(&case.read().await["flags"], flags, "{kind} {price}");
        }
        // A replacement stands for the units that have earned the offer.
        let bought = Bought::shipped(&bench).await;
        let same = bought.open("EXCHANGE", json!({})).await.walk("approve receive inspect ship-replacement").await;
        let second = bought.replacement(&same).open("EXCHANGE", exchange_for(&bench.sku("PIN", 100, 9).await, 1)).await;
        assert_eq!((&same["flags"], &second.read().await["flags"]), (&none, &lost), "{kind}");
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn an_exchange_of_the_item_that_earned_a_free_one_is_flagged_even_if_another_earns_it() {
    let bench = Bench::start().await;
    let (pot, cup) = (bench.sku("POT", 10_000, 9).await, bench.sku("CUP", 4_000, 9).await);
    let (pin, buyer) = (bench.sku("PIN", 100, 9).await, bench.account(100_000).await);
    let offer = json!({
        "code": "CUP", "type": "BUY_X_GET_Y", "buy_quantity": 1, "get_quantity": 1, "allocation": "GET_LINES",
        "scope": {"sku_ids": [pot]}, "get_scope": {"sku_ids": [cup]},
    });
    bench.write(post("/api/v2/promotions", offer)).await.expect(201);
    for (pots, cups) in [(1, 2), (2, 1)] {
        let order_no = text(&bench.place(&buyer, &[(&pot, pots), (&cup, cups)]).await.expect(201)["order_no"]);
        let bought = Bought { bench: &bench, sku: pot.clone(), buyer: buyer.clone(), order_no };
        bought.pay().await;
        bought.ship().await;
        assert_eq!(
            bought.open("EXCHANGE", exchange_for(&pin, 1)).await.read().await["flags"],
            json!(["THRESHOLD_LOST"])
        );
    }
}

/// Returns an order that has earned the level GOLD, which has a discount.
async fn earn_gold(bench: &Bench, off_bps: u32) -> Bought<'_> {
    let level = |code: &str, min_growth: u32| json!({"code": code, "name": code, "min_growth": min_growth});
    configure(bench, "levels", json!({"levels": [level("GOLD", 15), level("PLATINUM", 30)]})).await;
    let offer = json!({"code": "GOLD", "type": "PERCENT", "off_bps": off_bps, "customer_levels": ["GOLD"]});
    bench.write(post("/api/v2/promotions", offer)).await.expect(201);
    Bought::shipped(bench).await
}

async fn order_again<'a>(first: &Bought<'a>) -> Bought<'a> {
    let order_no = text(&first.bench.place(&first.buyer, &[(&first.sku, 4)]).await.expect(201)["order_no"]);
    Bought { order_no, ..first.clone() }
}

#[tokio::test(flavor = "multi_thread")]
async fn a_refund_that_lowers_growth_is_flagged_once_a_later_order_has_used_a_level() {
    for later_is in ["shipped", "cancelled", "free"] {
        let bench = Bench::start().await;
        configure(&bench, "trade", json!({"allow_free_orders": true})).await;
        let first = earn_gold(&bench, if later_is == "free" { 10_000 } else { 1_000 }).await;
        let case = first.open("RETURN_REFUND", json!({})).await;
        assert_eq!(case.read().await["flags"], json!([]));
        let later = order_again(&first).await;
        if later_is == "shipped" {
            later.pay().await;
            later.ship().await;
            assert_eq!(later.open("RETURN_REFUND", json!({})).await.read().await["flags"], json!([]));
        } else if later_is == "cancelled" {
            later.step("cancel", json!({})).await.expect(200);
        }
        assert_eq!(case.read().await["flags"], json!(["LEVEL_LOST"]), "{later_is}");
        assert_eq!(first.open("EXCHANGE", json!({})).await.read().await["flags"], json!([]), "{later_is}");
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn a_surcharge_that_earns_a_higher_level_hides_no_lost_one() {
    let bench = Bench::start().await;
    let first = earn_gold(&bench, 1_000).await;
    let exchange = first.open("EXCHANGE", exchange_for(&bench.sku("DEAR", 3_000, 9).await, 1)).await;
    let replacement = first.replacement(&exchange.walk("approve receive inspect").await);
    order_again(&first).await;
    replacement.pay().await;
    exchange.walk("ship-replacement").await;
    assert_eq!(replacement.open("RETURN_REFUND", json!({})).await.read().await["flags"], json!(["LEVEL_LOST"]));
}

#[tokio::test(flavor = "multi_thread")]
async fn a_level_that_is_used_while_the_refund_waits_for_approval_is_flagged() {
    let bench = Bench::start().await;
    let finance = key_with(&bench, &["refunds:approve"]).await;
    configure(&bench, "refunds", json!({"approval_above_minor": 0})).await;
    let first = earn_gold(&bench, 1_000).await;
    let case = first.open("RETURN_REFUND", json!({})).await;
    let waiting = case.walk("approve receive inspect refund").await;
    check_fields(&waiting, json!({"status": "REFUNDING", "flags": []}));
    order_again(&first).await;
    change_only_rule(&bench, "promotions", json!({"customer_levels": []})).await;
    assert_eq!(case.read().await["flags"], json!(["LEVEL_LOST"]));
    bench.write(with(refund_step(&waiting, "approve"), &finance)).await.expect(200);
    assert_eq!(case.reaches("REFUNDED").await["flags"], json!(["LEVEL_LOST"]));
}
