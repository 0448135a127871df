//! Settings that change after an order was placed apply only to later orders.

use agora_domain::time::Timestamp;

use super::{edits::address_in, *};

const DAY_MS: i64 = 24 * 60 * 60 * 1_000;

/// Returns the days from the placement of an order to a time.
fn days_until(order: &Value, time: &Value) -> i64 {
    let [from, to] = [&order["created_at"], time].map(|time| text(time).parse::<Timestamp>().unwrap().ms());
    (to - from) / DAY_MS
}

#[tokio::test]
async fn an_order_keeps_its_deadlines_and_its_time_for_returns() {
    let shop = Merchant::start().await;
    let tea = shop.sku("TEA", 1_000).await;
    let mut orders = Vec::new();
    for days in [30, 8] {
        let span = format!("{days}d");
        shop.change(Method::PATCH, "/api/v2/config/aftersales", json!({"return_window": span})).await.expect(200);
        shop.change(Method::PATCH, "/api/v2/config/checkout", json!({"confirm_overtime": span})).await.expect(200);
        orders.push((shop.buy(&[(&tea, 1)], json!({"address": address_in("DE")})).await, days));
    }

    for (order, days) in orders.clone() {
        let shipped = shop.step(&order, "ship", json!({})).await;
        assert_eq!(days_until(&order, &shipped["deadlines"]["confirm_at"]), days);
        shop.step(&order, "deliver", json!({})).await;
        shop.step(&order, "confirm-receipt", json!({})).await;
        let returnable = shop.read(&format!("/api/v2/orders/{}/returnable", text(&order["order_no"]))).await;
        assert_eq!(days_until(&order, &returnable["until"]), days);
    }

    shop.change(Method::PATCH, "/api/v2/config/aftersales", json!({"return_window": "40d"})).await.expect(200);
    let (order, _) = &orders[1];
    let returnable = shop.read(&format!("/api/v2/orders/{}/returnable", text(&order["order_no"]))).await;
    assert_eq!(days_until(order, &returnable["until"]), 40);
}

#[tokio::test]
async fn another_address_is_compared_by_the_agreed_shipping_fees() {
    let shop = Merchant::start().await;
    let tea = shop.sku("TEA", 1_000).await;
    let zones = |dear: &str| json!({"zones": [{"regions": [dear], "first_fee_minor": 900}, {"regions": ["*"], "first_fee_minor": 500}]});
    let to = |country: &str| json!({"address": address_in(country)});
    let order = shop.buy(&[(&tea, 1)], merge([shop.shipping(zones("FR")).await, to("DE")])).await;
    shop.amend(&shop.path_in("shipping-templates").await, zones("FI")).await;

    shop.try_step(&order, "address", to("FR")).await.problem(409, "PRICE_CHANGED");
    shop.step(&order, "address", to("FI")).await;
}

#[tokio::test]
async fn a_case_has_the_longer_of_the_agreed_and_the_present_times() {
    let shop = Merchant::start().await;
    let tea = shop.sku("TEA", 1_000).await;
    let set_times = async |span: &str| {
        let times = json!({"return_within": span, "close_after": span});
        shop.change(Method::PATCH, "/api/v2/config/aftersales", times).await.expect(200);
    };

    for (present, step, days) in [("1d", "approve", 14), ("1d", "reject", 14), ("20d", "approve", 20)] {
        set_times("14d").await;
        let order = shop.buy(&[(&tea, 1)], json!({})).await;
        shop.step(&order, "ship", json!({})).await;
        set_times(present).await;

        let lines = json!([{"line_id": 1, "quantity": 1}]);
        let case = json!({"order_no": order["order_no"], "type": "RETURN_REFUND", "reason": "Dent", "lines": lines});
        let id = text(&shop.bench.write(post("/api/v2/aftersales", case)).await.expect(201)["id"]);
        let body = if step == "reject" { json!({"reason": "Used"}) } else { json!({}) };
        let case = shop.bench.write(post(&format!("/api/v2/aftersales/{id}/{step}"), body)).await.expect(200);
        assert_eq!(days_until(&order, &case["deadline"]), days);
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn an_order_earns_growth_at_the_rate_of_its_placement_without_the_archive() {
    let shop = Merchant::start().await;
    let tea = shop.sku("TEA", 1_000).await;
    let mut orders = Vec::new();
    for rate in [3, 1] {
        let levels = json!({"growth_per_unit": rate, "levels": [{"code": "GOLD", "name": "Gold", "min_growth": 500}]});
        shop.change(Method::PATCH, "/api/v2/config/levels", levels).await.expect(200);
        orders.push(shop.place(&[(&tea, 1)], json!({})).await);
    }
    shop.bench.archive_feed().await.fail();

    for (order, points) in orders.iter().zip([30, 40]) {
        shop.step(order, "pay", json!({"provider": "balance"})).await;
        assert_eq!(shop.read(&format!("/api/v2/customers/{}", shop.buyer)).await["growth"], points);
    }
}
