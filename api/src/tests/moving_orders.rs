//! Promise: importing past orders again loses nothing, and the preview knows what will fail.

use super::{
    imports::{counts, path, preview},
    *,
};

const SHOPIFY: &str = include_str!("files/shopify-orders.csv");
const EUROS: &str = "?currency=EUR";

/// Returns the past orders without what each shop makes up.
async fn past_orders(bench: &Bench, query: &str) -> Vec<Value> {
    let page = bench.send(get(&format!("/api/v2/past-orders{query}"))).await.expect(200);
    let mut orders = page["data"].as_array().unwrap().clone();
    let own = ["id", "customer_id", "version", "created_at", "updated_at"];
    for order in &mut orders {
        order.as_object_mut().unwrap().retain(|name, _| !own.contains(&name.as_str()) && !name.ends_with("index"));
    }
    orders
}

#[tokio::test(flavor = "multi_thread")]
async fn the_export_of_past_orders_is_imported_unchanged() {
    let bench = Bench::start().await;
    bench.import("", SHOPIFY).await;
    let same_number = json!({
        "source": "etsy", "number": "#1001", "name": "Ada King", "phone": "030 1234567", "placed_at": "2021-03-01",
        "cancelled": true, "payment_status": "REFUNDED", "currency": "EUR", "discount_minor": 100, "total_minor": 900,
        "lines": [{"name": "Tea", "quantity": 2, "unit_price_minor": 450}, {"name": "Tip", "quantity": 1}],
        "parcels": [{"tracking_no": "A1"}, {"carrier": "UPS", "tracking_no": "B2"}],
    });
    bench.write(post("/api/v2/past-orders", same_number)).await.expect(201);
    for is_kept in [false, true] {
        let cancelled = json!({
            "source": "etsy", "number": format!("kept-{is_kept}"), "placed_at": "2021-03-02", "cancelled": true,
            "payment_status": "PAID", "payment_kept": is_kept, "currency": "EUR", "total_minor": 500,
        });
        bench.write(post("/api/v2/past-orders", cancelled)).await.expect(201);
    }
    let before = past_orders(&bench, "").await;
    let file = bench.send(get("/api/v2/exports/past-orders")).await.body.to_vec();
    let rows = bench.send(get("/api/v2/exports/past-orders?format=ndjson")).await.body;
    assert!(!String::from_utf8_lossy(&rows).contains(r#""order_refunded":null"#));

    let other = Bench::start().await;
    assert_eq!(counts(&other.import("", file.clone()).await), [7, 0, 0, 0]);
    assert_eq!(past_orders(&other, "").await, before);
    assert_eq!(counts(&bench.import("", file).await), [0, 0, 7, 0]);
    assert_eq!(past_orders(&bench, "").await, before);
}

#[tokio::test(flavor = "multi_thread")]
async fn a_poorer_export_erases_nothing_and_another_buyer_is_refused() {
    let bench = Bench::start().await;
    let rich = "Order,Date,Item,Price,Shipping,Total,Status,Email,City,Street,Tracking Number\n\
                1,2026-01-01,Cup,5,2,7,pending,a@example.com,Bonn,Weg 1,A1\n";
    assert_eq!(counts(&bench.import(EUROS, rich).await), [1, 0, 0, 0]);
    assert_eq!(counts(&bench.import(EUROS, "Order,Date,Total,City\n1,2026-01-01,7,Bonn\n").await), [0, 0, 1, 0]);
    let mut expected = past_orders(&bench, "").await;
    expected[0]["payment_status"] = json!("PAID");
    assert_eq!(counts(&bench.import(EUROS, "Order,Date,Total,Status\n1,2026-01-01,7,paid\n").await), [0, 1, 0, 0]);

    let refused = bench.import(EUROS, rich.replace("a@", "b@")).await;
    assert_eq!(bench.problems(&refused).await[0]["code"], "ORDER_NUMBER_TAKEN");
    assert_eq!(past_orders(&bench, "").await, expected);
}

#[tokio::test(flavor = "multi_thread")]
async fn an_order_without_an_address_is_found_by_its_buyer() {
    let bench = Bench::start().await;
    bench.import(EUROS, "Order,Date,Total,Customer,Phone\n1,2026-01-01,7,Ada King,+49 30 1234567\n").await;
    for query in ["?q=king", "?q=030%201234567"] {
        assert_eq!(past_orders(&bench, query).await[0]["name"], "Ada King", "{query}");
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn the_failed_rows_of_an_order_need_not_be_adjacent() {
    let bench = Bench::start().await;
    bench.import(EUROS, "Order,Date,Total\n1,2020-01-01,7\n").await;
    let file = "Order,Date,Item,Price\n1,2026-01-01,Cup,5\n2,2026-01-01,Pot,5\n1,2026-01-01,Lid,1\n";
    let import = bench.import(EUROS, file).await;
    let got = bench.send(get(&format!("{}/failed-rows", path(&import)))).await;
    let rows = String::from_utf8_lossy(&got.body);
    assert_eq!(["Cup", "Pot", "Lid"].map(|item| rows.contains(item)), [true, false, true], "{rows}");
}

#[tokio::test(flavor = "multi_thread")]
async fn the_preview_knows_that_an_order_is_too_large() {
    let bench = Bench::start().await;
    let file = format!("Order,Date,Item,Price\n{}", format!("1,2026-01-01,{},5\n", "x".repeat(100)).repeat(500));
    let shown = bench.send(preview(EUROS, file.clone())).await.expect(200);
    assert_eq!(
        (&shown["orders"][0]["outcome"], &shown["issues"][0]["code"]),
        (&json!("FAILED"), &json!("INVALID_ORDER"))
    );
    assert_eq!(bench.import(EUROS, file).await["counts"], shown["plan"]);
}
