//! Payments, refunds and the ledger as files, and their lists by date.

use super::*;

#[tokio::test(flavor = "multi_thread")]
async fn money_is_exported_and_filtered_by_date() {
    let bench = Bench::start().await;
    bench.offer_all_methods().await;
    let sale = Sale::of(&bench, 1_200).await;
    let pay_no = sale.start("mock").await;
    reaches(&bench, &pay_no, "CAPTURED").await;
    sale.step("ship", json!({"carrier": "dhl", "tracking_no": "00340434161094042557"})).await;
    let refund_path = refund(&sale, json!({"amount": money(300), "reason": "late"})).await;
    bench.until(&refund_path, |refund| refund["status"] == "SUCCEEDED").await;

    let paid = bench.exported_rows("payments", "").await.remove(0);
    assert_eq!(json!([paid["pay_no"], paid["amount"], paid["refunded"]]), json!([pay_no, 12.0, 3.0]));
    let back = bench.exported_rows("refunds", "").await.remove(0);
    assert_eq!(json!([back["order_no"], back["amount"], back["providers"]]), json!([sale.order_no, 3.0, "mock"]));
    let order = bench.exported_rows("orders", "&details=1").await.remove(0);
    assert!(order["tracking_numbers"] == "00340434161094042557" && order["paid_at"] != "", "{order}");
    let legs = bench.exported_rows("ledger", "").await;
    let sum = |side: &str| legs.iter().map(|leg| leg[side].as_f64().unwrap()).sum::<f64>();
    assert!(sum("debit") > 0.0 && (sum("debit") - sum("credit")).abs() < 0.001, "{legs:?}");

    for (table, list) in [("payments", "payments"), ("refunds", "refunds"), ("ledger", "ledger/entries")] {
        for (period, is_empty) in [
            ("created_gte=1970-01-01&created_lte=2999-12-31", false),
            ("created_lt=1970-01-02", true),
            ("created_gte=2999-01-01", true),
        ] {
            assert_eq!(bench.exported_rows(table, &format!("&{period}")).await.is_empty(), is_empty, "{table}");
            let page = bench.send(get(&format!("/api/v2/{list}?{period}"))).await.expect(200);
            assert_eq!(page["data"][0].is_null(), is_empty, "{list}?{period}");
        }
        bench.send(get(&format!("/api/v2/exports/{table}?created_gte=May"))).await.problem(400, "VALIDATION_FAILED");
    }
}
