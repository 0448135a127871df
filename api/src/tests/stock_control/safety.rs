//! Fixed and calculated safety stock.

use super::*;

#[tokio::test(flavor = "multi_thread")]
async fn fixed_safety_stock_is_not_sold_until_it_is_removed() {
    let shop = Watched::with(10).await;
    shop.post("/stock/adjust", json!({"sku_id": shop.sku, "location_id": shop.east, "delta": 2})).await.expect(200);
    assert_eq!(shop.get(&shop.policy_path()).await.expect(200)["version"], 0);
    let policy = json!({"mode": "MANUAL", "quantity": 4, "locations": [{"location_id": shop.east, "quantity": 5}]});
    let (first, second) = tokio::join!(shop.put_policy("\"v0\"", policy.clone()), shop.put_policy("\"v0\"", policy));
    assert_eq!([first.status.min(second.status), first.status.max(second.status)], [200, 412]);
    assert_eq!(shop.bench.stock(&shop.sku).await, (12, 0, 6));
    shop.order(7).await.problem(409, "INVENTORY_SHORTAGE");
    shop.put_policy("\"v1\"", json!({"mode": "MANUAL"})).await.expect(200);
    shop.order(12).await.expect(201);
}

#[tokio::test(flavor = "multi_thread")]
async fn dynamic_safety_stock_follows_from_shipped_units_and_shows_its_inputs() {
    let shop = Watched::with(100).await;
    shop.sell(14).await;
    shop.order(6).await.expect(201);
    for (quantity_max, expected) in [(None, 18), (Some(10), 10)] {
        let policy =
            json!({"mode": "DYNAMIC", "service_level": 0.95, "lead_time_days": 4, "quantity_max": quantity_max});
        assert_eq!(shop.put_policy("*", policy).await.expect(200)["computed"], Value::Null);
        let policy = shop.until(&shop.policy_path(), |policy| policy["computed"] == expected).await;
        let names = ["days", "units_sold", "daily_mean", "daily_deviation", "service_factor", "lead_time_demand"];
        assert_eq!(rows_of(&policy["inputs"], &names), json!([[7, 14, 2.0, 5.291, 1.645, 8]]));
        assert_eq!(shop.bench.stock(&shop.sku).await, (86, 6, 80 - expected));
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn an_invalid_policy_changes_nothing() {
    let shop = Watched::with(10).await;
    let at = |location: &str| json!({"mode": "MANUAL", "quantity": 1, "locations": [{"location_id": location, "quantity": 1}]});
    for (policy, pointer) in [
        (json!({"mode": "AUTO"}), "/mode"),
        (json!({"mode": "MANUAL", "quantity": -1}), "/quantity"),
        (json!({"mode": "MANUAL", "lead_time_days": 3}), "/lead_time_days"),
        (json!({"mode": "DYNAMIC", "service_level": 95, "lead_time_days": 3}), "/service_level"),
        (json!({"mode": "DYNAMIC", "service_level": 0.9}), "/lead_time_days"),
        (at("default"), "/locations/0/location_id"),
    ] {
        assert_eq!(shop.put_policy("*", policy).await.expect(400)["errors"][0]["pointer"], pointer);
    }
    shop.put_policy("*", at("loc_00000000000000000000000099")).await.problem(404, "NOT_FOUND");
    assert_eq!(shop.bench.stock(&shop.sku).await, (10, 0, 10));
    let unknown = Watched { sku: "sku_00000000000000000000000099".into(), ..shop };
    unknown.put_policy("*", json!({"mode": "MANUAL"})).await.problem(404, "NOT_FOUND");
}

#[tokio::test(flavor = "multi_thread")]
async fn one_large_order_leaves_half_of_the_rest_for_sale() {
    let shop = Watched::with(25).await;
    shop.sell(14).await;
    shop.order(2).await.expect(201);
    for (quantity_max, withheld, available) in [(None, 4, 5), (Some(50), 18, 0)] {
        let policy =
            json!({"mode": "DYNAMIC", "service_level": 0.95, "lead_time_days": 4, "quantity_max": quantity_max});
        shop.put_policy("*", policy).await.expect(200);
        shop.until(&shop.policy_path(), |policy| policy["computed"] == withheld).await;
        assert_eq!(shop.bench.stock(&shop.sku).await, (11, 2, available));
    }
}
