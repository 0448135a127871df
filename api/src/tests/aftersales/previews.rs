//! The amounts and flags that people see before a step are those that the step has.

use super::{super::provider_bench::pass_minutes, *};

/// Gives a cup at 300 with orders of 2,000.
async fn offer_gift(bench: &Bench) {
    let gifts = items(&[(&bench.sku("CUP", 300, 9).await, 1)]);
    let promotion = json!({"code": "CUP", "type": "GIFT", "min_minor": 2_000, "gifts": gifts});
    bench.write(post("/api/v2/promotions", promotion)).await.expect(201);
}

async fn preview(case: &Case<'_>, step: &str, body: Value) -> Got {
    case.bench.send(post(&format!("{}/{step}?dry_run=true", case.path), body)).await
}

#[tokio::test(flavor = "multi_thread")]
async fn a_refund_instead_of_an_exchange_is_previewed_with_its_amount_and_flags() {
    let bench = Bench::start().await;
    offer_gift(&bench).await;
    let discount = json!({"code": "BIG", "type": "FIXED", "off_minor": 200, "min_minor": 4_000});
    bench.write(post("/api/v2/promotions", discount)).await.expect(201);
    for (unit_price, minor, flags) in [(1_000, 700, json!([])), (3_000, 2_900, json!(["THRESHOLD_LOST"]))] {
        let bought = Bought::unpaid(&bench, unit_price, json!({})).await;
        bought.pay().await;
        bought.ship().await;
        let case = bought.open("EXCHANGE", json!({})).await;
        preview(&case, "refund", json!({})).await.problem(409, "INVALID_TRANSITION");
        let before = case.walk("approve receive inspect").await;
        check_fields(&before, json!({"amount": money(0), "flags": []}));
        assert_eq!(
            preview(&case, "ship-replacement", json!({"carrier": "manual"})).await.expect(200)["amount"],
            money(0)
        );
        let expected = json!({"amount": money(minor), "flags": flags});
        check_fields(&preview(&case, "refund", json!({})).await.expect(200), expected.clone());
        assert_eq!(case.read().await, before);
        check_fields(&case.step("refund", json!({"expected_amount": money(minor)})).await.expect(200), expected);
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn an_open_case_shows_its_present_amount_and_is_not_approved_at_an_earlier_one() {
    let bench = Bench::start().await;
    offer_gift(&bench).await;
    let bought = Bought::shipped(&bench).await;
    let (first, second) = (bought.open("REFUND_ONLY", json!({})).await, bought.open("REFUND_ONLY", json!({})).await);
    let seen = json!({"expected_amount": money(700)});
    assert_eq!(second.read().await["amount"], money(700));
    first.step("approve", seen.clone()).await.expect(200);
    // The first refund has withheld the gift.
    assert_eq!(second.read().await["amount"], money(1_000));
    assert_eq!(second.step("approve", seen).await.problem(409, "PRICE_CHANGED")["details"]["amount"], money(1_000));
    assert_eq!(preview(&second, "approve", json!({"amount": money(400)})).await.expect(200)["amount"], money(400));
    assert_eq!(second.read().await["status"], "REQUESTED");
}

#[tokio::test(start_paused = true)]
async fn a_buyer_sees_what_was_withheld_for_a_gift_and_has_time_to_return_it() {
    let bench = Bench::with_paused_clock().await;
    configure(&bench, "aftersales", json!({"return_within": "1m"})).await;
    offer_gift(&bench).await;
    let gift = json!({"lines": [{"line_id": 2, "quantity": 1}]});
    for is_late in [false, true] {
        let bought = Bought::shipped(&bench).await;
        for step in ["confirm-receipt", "close"] {
            bought.step(step, json!({})).await.expect(200);
        }
        let closed = bought.returnable().await;
        assert_eq!((&closed["obstacle"], closed.get("withheld")), (&json!("WINDOW_CLOSED"), None));
        let case = bought.open("RETURN_REFUND", json!({"ignore_window": true})).await;
        assert_eq!(case.walk("approve receive inspect refund").await["amount"], money(700));
        check_fields(&bought.returnable().await, json!({"obstacle": null, "withheld": money(300)}));
        if is_late {
            pass_minutes(2).await;
            bought.try_open("RETURN_REFUND", gift.clone()).await.problem(409, "REFUND_WINDOW_CLOSED");
        } else {
            let case = bought.open("RETURN_REFUND", gift.clone()).await;
            assert_eq!(case.walk("approve receive inspect refund").await["amount"], money(300));
            assert_eq!(bought.returnable().await.get("withheld"), None);
        }
    }
}
