//! The amounts and flags that people see before a step are those that the step has.

use super::*;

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
