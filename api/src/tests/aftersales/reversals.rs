//! Cases of orders whose money is taken back at the provider.

use super::*;

/// Returns a shipped order that was paid through the mock, and the path of its payment's reversals.
pub(super) async fn paid_online(bench: &Bench) -> (Bought<'_>, String) {
    let (bought, reversals) = unshipped_online(bench).await;
    bought.ship().await;
    (bought, reversals)
}

pub(super) async fn unshipped_online(bench: &Bench) -> (Bought<'_>, String) {
    bench.offer_all_methods().await;
    let bought = Bought::unpaid(bench, 1_000, json!({})).await;
    let reversals = bought.pay_online().await;
    (bought, reversals)
}

pub(super) fn dispute(path: &str, status: &str) -> Ask {
    post(path, json!({"provider_ref": "dispute", "status": status}))
}

fn dispute_of(path: &str, status: &str, minor: i64) -> Ask {
    post(path, json!({"provider_ref": "dispute", "status": status, "amount": money(minor)}))
}

#[tokio::test(flavor = "multi_thread")]
async fn no_replacement_is_shipped_for_goods_whose_payment_is_disputed_or_lost() {
    let bench = Bench::start().await;
    let (bought, reversals) = paid_online(&bench).await;
    let case = bought.open("EXCHANGE", json!({"lines": units(2)})).await;
    case.walk("approve receive inspect").await;
    for status in ["OPEN", "LOST"] {
        bench.write(dispute(&reversals, status)).await.expect(200);
        bench.write(case.request("ship-replacement")).await.problem(409, "PAYMENT_DISPUTED");
    }
    assert_eq!(case.walk("reject").await["status"], "REJECTED");
}

#[tokio::test(flavor = "multi_thread")]
async fn staff_find_an_order_by_the_numbers_of_its_payment_case_and_dispute() {
    let bench = Bench::start().await;
    let (bought, reversals) = paid_online(&bench).await;
    let case = bought.open("EXCHANGE", json!({"lines": units(2)})).await.read().await;
    bench.write(post(&reversals, json!({"provider_ref": "dp_1Abc", "status": "OPEN"}))).await.expect(200);
    let (pay_no, case_id) = (reversals.rsplit('/').nth(1).unwrap(), text(&case["id"]));
    for typed in [pay_no, case_id.as_str(), "dp_1Abc"] {
        let orders = crate::tests::search::found(&bench, "orders", typed, "order_no").await;
        assert_eq!(orders, [text(&case["order_no"])], "{typed}");
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn a_case_of_a_replacement_is_flagged_after_a_chargeback_of_the_original() {
    let bench = Bench::start().await;
    configure(&bench, "aftersales", json!({"auto_approve_types": ["CLAIM"]})).await;
    let (bought, reversals) = paid_online(&bench).await;
    let exchange = bought.open("EXCHANGE", json!({"lines": units(2)})).await;
    let replacement = bought.replacement(&exchange.walk("approve receive inspect ship-replacement").await);
    bench.write(dispute(&reversals, "LOST")).await.expect(200);
    let claim = replacement.open("CLAIM", json!({})).await.read().await;
    check_fields(&claim, json!({"status": "REQUESTED", "flags": ["PAYMENT_REVERSED"]}));
}

#[tokio::test(flavor = "multi_thread")]
async fn a_case_that_was_opened_before_a_chargeback_is_flagged_too() {
    let bench = Bench::start().await;
    let (bought, reversals) = paid_online(&bench).await;
    let case = bought.open("EXCHANGE", json!({"lines": units(2)})).await;
    let lost = json!({"provider_ref": "dispute", "status": "LOST", "amount": money(1_999)});
    bench.write(post(&reversals, lost)).await.expect(200);
    let flagged = bench.send(get(&format!("{CASES}?flagged=1"))).await.expect(200);
    let known = format!("\"{}\"", flagged["data"][0]["version"].as_u64().unwrap());
    let again = bench.send(get(&case.path).header("if-none-match", &known)).await.expect(200);
    for shown in [&flagged["data"][0], &again, &case.read().await, &case.walk("approve").await] {
        assert!(shown["flags"].as_array().unwrap().contains(&json!("PAYMENT_REVERSED")), "{shown}");
        assert_eq!(shown["compensated"], money(1_999));
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn a_claim_does_not_pay_again_what_a_chargeback_has_returned_after_an_exchange() {
    let bench = Bench::start().await;
    let (bought, reversals) = paid_online(&bench).await;
    let exchange = bought.open("EXCHANGE", json!({"lines": units(2)})).await;
    let replacement = bought.replacement(&exchange.walk("approve receive inspect ship-replacement").await);
    bench.write(dispute(&reversals, "LOST")).await.expect(200);
    assert_eq!(replacement.return_one().await, money(1_000));
    bench.until(&format!("/api/v2/refunds?order_no={}", bought.order_no), is_paid).await;
    assert_eq!(bench.books().await, json!({"sales_revenue": -1_000, "chargebacks": 1_000}));
}

#[tokio::test(flavor = "multi_thread")]
async fn a_chargeback_of_the_refunded_surcharge_of_a_cancelled_replacement_is_a_loss() {
    let bench = Bench::start().await;
    bench.offer_all_methods().await;
    let (bought, dearer) = (Bought::shipped(&bench).await, bench.sku("DEARER", 1_400, 1).await);
    let case =
        bought.open("EXCHANGE", json!({"lines": [{"line_id": 1, "quantity": 1, "exchange_sku_id": dearer}]})).await;
    let replacement = bought.replacement(&case.walk("approve receive inspect").await);
    let path = replacement.pay_online().await;
    case.walk("reject").await;
    bench.until(&format!("/api/v2/refunds?order_no={}", replacement.order_no), is_paid).await;
    assert_eq!(super::losses::listed(&bought).await, None);
    bench.write(dispute(&path, "LOST")).await.expect(200);
    assert_eq!(super::losses::listed(&bought).await, Some([2_000, 0, 1_600, 400]));
}

#[tokio::test(flavor = "multi_thread")]
async fn a_surcharge_that_was_refunded_at_the_provider_is_not_refunded_again() {
    let bench = Bench::start().await;
    bench.offer_all_methods().await;
    let (bought, dearer) = (Bought::shipped(&bench).await, bench.sku("DEARER", 1_400, 1).await);
    let case =
        bought.open("EXCHANGE", json!({"lines": [{"line_id": 1, "quantity": 1, "exchange_sku_id": dearer}]})).await;
    let replacement = bought.replacement(&case.walk("approve receive inspect").await);
    let payment = post("/api/v2/payments", json!({"order_no": replacement.order_no, "provider": "mock"}));
    let pay_no = text(&bench.write(payment).await.expect(201)["pay_no"]);
    bench.until(&replacement.path(), |order| order["status"] == "PAID").await;
    bench.write(dispute(&format!("/api/v2/payments/{pay_no}/reversals"), "REFUNDED")).await.expect(200);
    case.walk("reject").await;
    bench.until(&format!("/api/v2/refunds?order_no={}", replacement.order_no), is_paid).await;
    assert_eq!(bench.books().await, json!({"sales_revenue": -2_000}));
}

#[tokio::test(flavor = "multi_thread")]
async fn a_case_is_flagged_after_a_chargeback_of_another_order_of_its_buyer() {
    let bench = Bench::start().await;
    let (first, reversals) = paid_online(&bench).await;
    bench.write(dispute(&reversals, "LOST")).await.expect(200);
    let order_no = text(&bench.place(&first.buyer, &[(&first.sku, 1)]).await.expect(201)["order_no"]);
    let second = Bought { order_no, ..first };
    second.pay().await;
    assert_eq!(second.open("REFUND_ONLY", json!({})).await.read().await["flags"], json!(["EARLIER_REVERSAL"]));
}

#[tokio::test(flavor = "multi_thread")]
async fn cancelled_orders_hide_no_pattern_of_their_buyer() {
    let bench = Bench::start().await;
    let (first, reversals) = paid_online(&bench).await;
    bench.write(dispute(&reversals, "LOST")).await.expect(200);
    let flags_of_next_claim = async || {
        let order_no = text(&bench.place(&first.buyer, &[(&first.sku, 1)]).await.expect(201)["order_no"]);
        let bought = Bought { order_no, ..first.clone() };
        bought.pay().await;
        bought.ship().await;
        bought.try_open("CLAIM", json!({})).await.expect(201)["flags"].clone()
    };
    for (hundreds, flags) in [
        (0, json!(["EARLIER_REVERSAL"])),
        (0, json!(["EARLIER_REVERSAL"])),
        (1, json!(["HIGH_RATE", "EARLIER_REVERSAL"])),
        (10, json!(["MANY_UNSHIPPED"])),
    ] {
        for _ in 0..hundreds {
            bench.place_and_cancel_hundred(&first.buyer, &first.sku).await;
        }
        assert_eq!(flags_of_next_claim().await, flags);
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn goods_are_returned_for_money_after_a_lost_dispute_is_won() {
    let bench = Bench::start().await;
    let (bought, reversals) = paid_online(&bench).await;
    for status in ["LOST", "WON"] {
        bench.write(dispute(&reversals, status)).await.expect(200);
    }
    assert_eq!(bought.return_one().await, money(1_000));
}

#[tokio::test(flavor = "multi_thread")]
async fn a_won_dispute_pays_for_the_units_that_its_loss_has_cancelled() {
    let bench = Bench::start().await;
    let (bought, reversals) = unshipped_online(&bench).await;
    bought.ship_one().await;
    for status in ["LOST", "WON"] {
        bench.write(dispute(&reversals, status)).await.expect(200);
    }
    assert_eq!(bought.held_minor().await, 1_000);
    assert_eq!(bought.status().await, "SHIPPED");
    assert_eq!(bench.stock(&bought.sku).await, (9, 0, 9));
    bought.refund(json!({"all": true, "restock": true})).await.expect(201);
    assert_eq!(bought.held_minor().await, 0);
    assert_eq!(bench.stock(&bought.sku).await, (10, 0, 10));
}

#[tokio::test(flavor = "multi_thread")]
async fn a_return_that_waits_while_a_dispute_between_two_parcels_is_lost_and_won_is_paid() {
    let bench = Bench::start().await;
    let (bought, reversals) = unshipped_online(&bench).await;
    bought.ship_one().await;
    let case = bought.open("RETURN_REFUND", json!({})).await;
    case.walk("approve receive inspect").await;
    for status in ["LOST", "WON"] {
        bench.write(dispute(&reversals, status)).await.expect(200);
    }
    assert_eq!(case.walk("refund").await["amount"], money(1_000));
    assert_eq!(bought.held_minor().await, 0);
}

#[tokio::test(flavor = "multi_thread")]
async fn an_exchange_for_a_cheaper_sku_pays_its_difference_after_a_lost_dispute_is_won() {
    for lost_minor in [2_000, 1_997] {
        let bench = Bench::start().await;
        let ((bought, reversals), cheaper) = (paid_online(&bench).await, bench.sku("CHEAPER", 100, 2).await);
        let lines = json!([{"line_id": 1, "quantity": 2, "exchange_sku_id": cheaper}]);
        let case = bought.open("EXCHANGE", json!({"lines": lines})).await;
        case.walk("approve").await;
        bench.write(dispute_of(&reversals, "LOST", lost_minor)).await.expect(200);
        case.walk("receive inspect").await;
        bench.write(dispute_of(&reversals, "WON", lost_minor)).await.expect(200);
        assert_eq!(case.read().await["amount"], money(1_800));
        let replacement = bought.replacement(&case.walk("ship-replacement").await);
        assert_eq!(bought.held_minor().await, 200);
        assert_eq!(replacement.return_one().await, money(100));
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn a_won_dispute_restores_the_value_of_a_replacement_that_was_shipped_since_its_loss() {
    for (exchanged, wins) in [(2, &[800][..]), (1, &[800][..]), (2, &[200, 600, 800][..])] {
        let bench = Bench::start().await;
        let (bought, reversals) = paid_online(&bench).await;
        bench.write(dispute_of(&reversals, "LOST", 800)).await.expect(200);
        let case = bought.open("EXCHANGE", json!({"lines": units(exchanged)})).await;
        let replacement = bought.replacement(&case.walk("approve receive inspect ship-replacement").await);
        for &won_minor in wins {
            bench.write(dispute_of(&reversals, "WON", won_minor)).await.expect(200);
        }
        assert_eq!(bought.held_minor().await, 2_000);
        for order in [&replacement, if exchanged == 2 { &replacement } else { &bought }] {
            assert_eq!(order.return_one().await, money(1_000));
        }
        assert_eq!(bought.held_minor().await, 0);
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn a_won_dispute_pays_the_rest_of_the_difference_of_an_exchange_for_a_cheaper_sku() {
    for wins in [&[(3_750, 3_000)][..], &[(750, 1_800), (2_250, 2_400), (3_750, 3_000)]] {
        let bench = Bench::start().await;
        bench.offer_all_methods().await;
        let (map, cheaper) = (bench.sku("MAP", 2_500, 9).await, bench.sku("CHEAPER", 500, 9).await);
        let buyer = bench.account(100_000).await;
        let order_no = text(&bench.place(&buyer, &[(&map, 3)]).await.expect(201)["order_no"]);
        let bought = Bought { bench: &bench, sku: map, buyer, order_no };
        let reversals = bought.pay_online().await;
        bought.ship().await;
        bench.write(dispute_of(&reversals, "LOST", 3_750)).await.expect(200);
        let lines = json!([{"line_id": 1, "quantity": 1, "exchange_sku_id": cheaper}]);
        let case = bought.open("EXCHANGE", json!({"lines": lines})).await;
        let replacement = bought.replacement(&case.walk("approve receive inspect ship-replacement").await);
        assert_eq!(bought.return_one().await, money(1_250));
        assert_eq!(bought.held_minor().await, 1_500);
        for &(won_minor, held_minor) in wins {
            for _ in 0..2 {
                bench.write(dispute_of(&reversals, "WON", won_minor)).await.expect(200);
                assert_eq!(bought.held_minor().await, held_minor, "{won_minor}");
            }
        }
        assert_eq!(replacement.return_one().await, money(500));
        assert_eq!(bought.return_one().await, money(2_500));
        assert_eq!(bought.held_minor().await, 0);
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn a_won_dispute_does_not_raise_the_compensation_for_a_replacement() {
    let bench = Bench::start().await;
    let (bought, reversals) = paid_online(&bench).await;
    bench.write(dispute_of(&reversals, "LOST", 800)).await.expect(200);
    let case = bought.open("EXCHANGE", json!({})).await;
    let replacement = bought.replacement(&case.walk("approve receive inspect ship-replacement").await);
    let claim = replacement.open("CLAIM", json!({"amount": money(300)})).await;
    assert_eq!(claim.walk("approve").await["amount"], money(300));
    assert_eq!(bought.held_minor().await, 900);
    bench.write(dispute_of(&reversals, "WON", 800)).await.expect(200);
    assert_eq!(bought.held_minor().await, 1_700);
}

#[tokio::test(flavor = "multi_thread")]
async fn each_part_of_a_won_dispute_pays_its_share_of_the_units_that_were_returned_since() {
    for wins in [&[(800, 400)][..], &[(200, 100), (600, 200), (800, 100)]] {
        let bench = Bench::start().await;
        let (bought, reversals) = paid_online(&bench).await;
        let refunds = format!("/api/v2/refunds?order_no={}", bought.order_no);
        bench.write(dispute_of(&reversals, "LOST", 800)).await.expect(200);
        assert_eq!(bought.return_one().await, money(600));
        let mut paid_minor = 600;
        for &(won_minor, owed_minor) in wins {
            bench.write(dispute_of(&reversals, "WON", won_minor)).await.expect(200);
            bench.until(&refunds, are_settled).await;
            paid_minor += owed_minor;
            let books = bench.books().await;
            assert_eq!(books["sales_revenue"], paid_minor - 2_000);
            assert_eq!(books["provider_clearing:mock"], 1_200 + won_minor - paid_minor);
        }
        assert_eq!(bench.books().await, json!({"provider_clearing:mock": 1_000, "sales_revenue": -1_000}));
        assert_eq!(bought.return_one().await, money(1_000));
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn a_won_dispute_pays_for_a_return_that_has_ended_without_money() {
    for (returned, last_step, wins) in
        [(2, "refund", &[2_000][..]), (1, "refund", &[800, 2_000][..]), (1, "close", &[2_000][..])]
    {
        let bench = Bench::start().await;
        let (bought, reversals) = paid_online(&bench).await;
        let case = bought.open("RETURN_REFUND", json!({"lines": units(returned)})).await;
        case.walk("approve receive inspect").await;
        bench.write(dispute(&reversals, "LOST")).await.expect(200);
        assert_eq!(case.walk(last_step).await["amount"], money(0));
        for &won_minor in wins {
            bench.write(dispute_of(&reversals, "WON", won_minor)).await.expect(200);
            bench.until(&format!("/api/v2/refunds?order_no={}", bought.order_no), are_settled).await;
        }
        if returned == 1 {
            assert_eq!(bench.books().await, json!({"provider_clearing:mock": 1_000, "sales_revenue": -1_000}));
            assert_eq!(bought.return_one().await, money(1_000));
        } else {
            assert_eq!(bench.books().await, json!({}));
        }
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn a_won_dispute_withholds_a_kept_gift_that_the_refund_was_too_small_for() {
    let bench = Bench::start().await;
    let gifts = items(&[(&bench.sku("CUP", 300, 5).await, 1)]);
    let promotion = json!({"code": "CUP", "type": "GIFT", "min_minor": 2_000, "gifts": gifts});
    bench.write(post("/api/v2/promotions", promotion)).await.expect(201);
    let (bought, reversals) = paid_online(&bench).await;
    bench.write(dispute_of(&reversals, "LOST", 1_800)).await.expect(200);
    assert_eq!(bought.return_one().await, money(0));
    bench.write(dispute_of(&reversals, "WON", 1_800)).await.expect(200);
    bench.until(&format!("/api/v2/refunds?order_no={}", bought.order_no), are_settled).await;
    assert_eq!(bench.books().await, json!({"provider_clearing:mock": 1_300, "sales_revenue": -1_300}));
}

#[tokio::test(flavor = "multi_thread")]
async fn a_buyer_who_returns_one_line_before_a_dispute_is_won_and_one_after_gets_all_the_money() {
    let bench = Bench::start().await;
    bench.offer_all_methods().await;
    let (pot, tea) = (bench.sku("POT", 10_000, 9).await, bench.sku("TEA", 2_000, 9).await);
    let buyer = bench.account(100_000).await;
    let order_no = text(&bench.place(&buyer, &[(&pot, 1), (&tea, 1)]).await.expect(201)["order_no"]);
    let bought = Bought { bench: &bench, sku: pot, buyer, order_no };
    let reversals = bought.pay_online().await;
    bought.ship().await;
    bench.write(dispute_of(&reversals, "LOST", 6_000)).await.expect(200);
    assert_eq!(bought.return_one().await, money(5_000));
    bench.write(dispute_of(&reversals, "WON", 6_000)).await.expect(200);
    let case = bought.open("RETURN_REFUND", json!({"lines": [{"line_id": 2, "quantity": 1}]})).await;
    assert_eq!(case.walk("approve receive inspect refund").await["amount"], money(2_000));
    bench.until(&format!("/api/v2/refunds?order_no={}", bought.order_no), are_settled).await;
    assert_eq!(bench.books().await, json!({}));
}

#[tokio::test(flavor = "multi_thread")]
async fn each_part_of_a_dispute_that_is_won_between_two_parcels_pays_its_share_of_the_unshipped_units() {
    let bench = Bench::start().await;
    let (bought, reversals) = unshipped_online(&bench).await;
    bought.ship_one().await;
    bench.write(dispute(&reversals, "LOST")).await.expect(200);
    for (won_minor, kept_minor) in [(400, 200), (1_600, 800), (1_800, 900), (2_000, 1_000)] {
        bench.write(dispute_of(&reversals, "WON", won_minor)).await.expect(200);
        bench.until(&format!("/api/v2/refunds?order_no={}", bought.order_no), are_settled).await;
        assert_eq!(bench.books().await["provider_clearing:mock"], kept_minor, "{won_minor}");
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn an_ended_order_restocks_its_shipped_units_first_and_the_others_not_again() {
    for shipped in 0..=2 {
        let bench = Bench::start().await;
        let bought = Bought::unpaid(&bench, 1_000, json!({})).await;
        bought.pay().await;
        match shipped {
            0 => {}
            1 => bought.ship_one().await,
            _ => bought.ship().await,
        }
        bought.refund(json!({"amount": money(2_000)})).await.expect(201);
        let restock = json!({"lines": units(1), "restock": true});
        for left in (0..shipped).rev() {
            bought.refund(restock.clone()).await.expect(201);
            assert_eq!(bench.stock(&bought.sku).await.0, 10 - left);
        }
        bought.refund(json!({"all": true, "restock": true})).await.expect(if shipped < 2 { 201 } else { 409 });
        assert_eq!(bench.stock(&bought.sku).await, (10, 0, 10));
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn a_win_after_a_case_for_unshipped_units_is_a_task_until_staff_have_paid_and_reviewed() {
    let bench = Bench::start().await;
    let (bought, reversals) = unshipped_online(&bench).await;
    bought.ship_one().await;
    bought.open("REFUND_ONLY", json!({})).await;
    for status in ["LOST", "WON"] {
        bench.write(dispute(&reversals, status)).await.expect(200);
    }
    assert_eq!(bought.task().await["unsettled_minor"], 2_000);
    let credit = json!({"amount": money(1_000), "reason": "won dispute"});
    bench.write(post(&format!("/api/v2/wallets/{}/adjust", bought.buyer), credit)).await.expect(200);
    bought.review().await;
    assert_eq!(bought.task().await, Value::Null);
}

#[tokio::test(flavor = "multi_thread")]
async fn wins_while_a_refund_awaits_approval_add_up_until_their_review() {
    let bench = Bench::start().await;
    configure(&bench, "refunds", json!({"approval_above_minor": 0})).await;
    let (bought, reversals) = paid_online(&bench).await;
    assert_eq!(bought.refund(json!({"lines": units(1)})).await.expect(201)["status"], "REQUESTED");
    bench.write(dispute_of(&reversals, "LOST", 800)).await.expect(200);
    assert_eq!(bought.task().await["unsettled_minor"], Value::Null);
    for won_minor in [200, 500, 500] {
        bench.write(dispute_of(&reversals, "WON", won_minor)).await.expect(200);
        assert_eq!(bought.task().await["unsettled_minor"], won_minor);
    }
    bought.review().await;
    bench.write(dispute_of(&reversals, "WON", 800)).await.expect(200);
    assert_eq!(bought.task().await["unsettled_minor"], 300);
}

#[tokio::test(flavor = "multi_thread")]
async fn a_win_after_a_replacement_was_exchanged_or_returned_is_a_task_with_its_amount() {
    for is_returned in [false, true] {
        let bench = Bench::start().await;
        let (bought, reversals) = paid_online(&bench).await;
        bench.write(dispute_of(&reversals, "LOST", 800)).await.expect(200);
        let case = bought.open("EXCHANGE", json!({})).await;
        let replacement = bought.replacement(&case.walk("approve receive inspect ship-replacement").await);
        if is_returned {
            replacement.return_one().await;
        } else {
            replacement.open("EXCHANGE", json!({})).await.walk("approve receive inspect ship-replacement").await;
        }
        bench.write(dispute_of(&reversals, "WON", 800)).await.expect(200);
        assert_eq!(bought.task().await["unsettled_minor"], 800);
        bought.refund(json!({"amount": money(400)})).await.expect(201);
        bought.review().await;
        assert_eq!(bought.task().await, Value::Null);
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn an_ordinary_win_leaves_nothing_to_settle_by_hand() {
    for is_returned in [false, true] {
        let bench = Bench::start().await;
        let (bought, reversals) = paid_online(&bench).await;
        bench.write(dispute_of(&reversals, "LOST", 800)).await.expect(200);
        if is_returned {
            bought.return_one().await;
        }
        bench.write(dispute_of(&reversals, "WON", 800)).await.expect(200);
        let task = bought.task().await;
        assert!(task["status"] == "WON" && task["unsettled_minor"].is_null(), "{task}");
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn a_win_pays_for_units_that_were_refunded_without_money_only_up_to_the_limit() {
    for (is_case, limit_minor, held_minor, unsettled) in
        [(false, 1_000, 1_000, Value::Null), (false, 999, 2_000, json!(1_000)), (true, 999, 2_000, json!(2_000))]
    {
        let bench = Bench::start().await;
        configure(&bench, "refunds", json!({"approval_above_minor": limit_minor})).await;
        let (bought, reversals) = paid_online(&bench).await;
        if is_case {
            let case = bought.open("RETURN_REFUND", json!({"lines": units(1)})).await;
            case.walk("approve receive inspect").await;
            bench.write(dispute(&reversals, "LOST")).await.expect(200);
            case.walk("refund").await;
        } else {
            bench.write(dispute(&reversals, "LOST")).await.expect(200);
            bought.refund(json!({"lines": units(1)})).await.expect(201);
        }
        for _ in 0..2 {
            bench.write(dispute(&reversals, "WON")).await.expect(200);
            assert_eq!(bought.held_minor().await, held_minor);
            assert_eq!(bought.task().await["unsettled_minor"], unsettled);
        }
        assert_eq!(bought.refund(json!({"amount": money(1_000)})).await.expect(201)["status"], "REQUESTED");
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn staff_who_have_refunded_all_units_without_money_do_not_pay_out_the_win() {
    let bench = Bench::start().await;
    let ((bought, reversals), manager) = (paid_online(&bench).await, bench.signed_in_as("MANAGER").await);
    configure(&bench, "refunds", json!({"approval_above_minor": 600, "four_eyes": true})).await;
    let by_manager = |ask: Ask| crate::tests::sign_in::with(ask, &manager);
    bench.write(dispute(&reversals, "LOST")).await.expect(200);
    let refund = post("/api/v2/refunds", json!({"order_no": bought.order_no, "lines": units(2)}));
    bench.write(by_manager(refund)).await.expect(201);
    bench.write(dispute_of(&reversals, "WON", 800)).await.expect(200);
    assert_eq!(bench.books().await["provider_clearing:mock"], 800);
    assert_eq!(bought.task().await["unsettled_minor"], Value::Null);

    // The chargeback is lowered by the part that was paid before.
    for cause in ["SURPLUS", "CHARGEBACK"] {
        let refunds = bench.send(get(&format!("/api/v2/refunds?order_no={}", bought.order_no))).await.expect(200);
        let failed = refunds["data"].as_array().unwrap().iter().find(|one| one["status"] == "FAILED").unwrap();
        assert!(failed["cause"] == cause && failed["unsent"] == true, "{failed}");
        let retry = || post(&format!("/api/v2/refunds/{}/retry", text(&failed["id"])), json!({}));
        bench.write(by_manager(retry())).await.problem(409, "INVALID_TRANSITION");
        bench.write(retry()).await.expect(200);
        assert_eq!(bought.held_minor().await, 0);
        bench.write(dispute_of(&reversals, "WON", 2_000)).await.expect(200);
    }
}

impl Bought<'_> {
    /// Returns the order's reversal that waits for a review, or null.
    async fn task(&self) -> Value {
        let path = format!("/api/v2/reversals?order_no={}&flagged=1", self.order_no);
        self.bench.send(get(&path)).await.expect(200)["data"][0].clone()
    }

    async fn review(&self) {
        let path = format!("/api/v2/reversals/{}/review", text(&self.task().await["id"]));
        self.bench.write(post(&path, json!({}))).await.expect(200);
    }

    /// Returns the path of the payment's reversals.
    async fn pay_online(&self) -> String {
        let payment = post("/api/v2/payments", json!({"order_no": self.order_no, "provider": "mock"}));
        let pay_no = text(&self.bench.write(payment).await.expect(201)["pay_no"]);
        self.bench.until(&self.path(), |order| order["status"] == "PAID").await;
        format!("/api/v2/payments/{pay_no}/reversals")
    }

    /// Returns the money that the provider has for the shop once the order's refunds are paid.
    async fn held_minor(&self) -> i64 {
        self.bench.until(&format!("/api/v2/refunds?order_no={}", self.order_no), are_settled).await;
        self.bench.books().await["provider_clearing:mock"].as_i64().unwrap_or(0)
    }

    async fn ship_one(&self) {
        let parcel = json!({"order_no": self.order_no, "carrier": "sf", "tracking_no": "SF1234", "lines": units(1)});
        self.bench.write(post("/api/v2/shipments", parcel)).await.expect(201);
    }
}

fn is_paid(refunds: &Value) -> bool {
    refunds["data"][0]["status"] == "SUCCEEDED"
}

fn are_settled(refunds: &Value) -> bool {
    refunds["data"].as_array().unwrap().iter().all(|one| one["status"] == "SUCCEEDED" || one["status"] == "REJECTED")
}
