//! Items that staff add to a paid or confirmed order.

use super::{
    edits::{address_in, by_units, total},
    *,
};

fn path_of(order: &Value) -> String {
    format!("/api/v2/orders/{}", text(&order["order_no"]))
}

// medusajs/medusa#13068, medusajs/medusa#4386
#[tokio::test]
async fn a_buyer_pays_only_for_the_added_items_and_the_larger_parcel() {
    let shop = Merchant::start().await;
    let tea = shop.sku("TEA", 1_000).await;
    let sale = shop.sale(&[(&tea, 1, 600)]).await;
    let buyer = json!({"address": address_in("DE"), "billing": {"company": "Teehaus"}});
    let first = shop.buy(&[(&tea, 1)], merge([shop.shipping(by_units(500)).await, buyer])).await;
    shop.pause(&sale).await;
    shop.pause(&shop.path_in("shipping-methods").await).await;

    let more = |minor| json!({"items": items(&[(&tea, 2)]), "expected_total": money(minor)});
    shop.try_step(&first, "lines:add", more(2_000)).await.problem(409, "PRICE_CHANGED");
    let added = shop.try_step(&first, "lines:add", more(2_200)).await.expect(201);
    assert_eq!((&added["adds_to"], &added["address"]), (&first["order_no"], &first["address"]));
    assert!(shop.read(&format!("{}/payment-link", path_of(&added))).await["url"].is_string());
    assert!(shop.read(&format!("{}/billing", path_of(&added))).await.to_string().contains("Teehaus"));
    let after = shop.read(&path_of(&first)).await;
    assert_eq!((&after["status"], total(&after), &after["additions"][0]), (&json!("PAID"), 1_100, &added["order_no"]));

    shop.step(&added, "pay", json!({"provider": "balance"})).await;
    assert_eq!(shop.bench.books().await, json!({"sales_revenue": -2_600, "shipping_income": -700}));
    for order in [&first, &added] {
        shop.step(order, "ship", json!({"carrier": "manual", "tracking_no": "ONE-PARCEL"})).await;
    }
    assert_eq!(shop.bench.stock(&tea).await, (97, 0, 97));
}

#[tokio::test]
async fn only_an_order_that_waits_for_its_shipment_gets_an_addition() {
    let shop = Merchant::start().await;
    shop.bench.offer_all_methods().await;
    let tea = shop.sku("TEA", 1_000).await;
    let more = || json!({"items": items(&[(&tea, 1)])});
    let first = shop.place(&[(&tea, 1)], json!({})).await;
    shop.try_step(&first, "lines:add", more()).await.problem(409, "INVALID_TRANSITION");

    shop.step(&first, "pay", json!({"provider": "cash_on_delivery"})).await;
    let added = shop.try_step(&first, "lines:add", more()).await.expect(201);
    assert_eq!(added["status"], "CONFIRMED");
    for step in ["lines:add", "lines:edit"] {
        shop.try_step(&added, step, more()).await.problem(409, "INVALID_TRANSITION");
    }

    shop.step(&added, "cancel", json!({})).await;
    shop.step(&first, "ship", json!({})).await;
    shop.try_step(&first, "lines:add", more()).await.problem(409, "INVALID_TRANSITION");
    assert_eq!(shop.bench.stock(&tea).await, (99, 0, 99));
}

#[tokio::test]
async fn additions_follow_the_first_order_and_do_not_repeat_its_discount() {
    let shop = Merchant::start().await;
    let tea = shop.sku("TEA", 1_000).await;
    shop.promotion(json!({"type": "FIXED", "off_minor": 300})).await;
    shop.promotion(json!({"code": "ALL", "type": "PERCENT", "off_bps": 1_000, "released_on_cancel": true})).await;
    let first = shop.buy(&[(&tea, 1)], json!({"address": address_in("DE")})).await;
    let add = async || shop.try_step(&first, "lines:add", json!({"items": items(&[(&tea, 1)])})).await.expect(201);
    let added = [add().await, add().await, add().await];
    shop.step(&added[0], "pay", json!({"provider": "balance"})).await;

    shop.step(&first, "address", json!({"address": address_in("FR")})).await;
    shop.step(&first, "cancel", json!({})).await;
    for (order, status) in added.iter().zip(["PAID", "CANCELLED", "CANCELLED"]) {
        let order = shop.read(&path_of(order)).await;
        assert_eq!(json!([order["status"], order["address"]["country"], total(&order)]), json!([status, "FR", 900]));
    }
    assert_eq!(shop.bench.stock(&tea).await, (100, 1, 99));
}
