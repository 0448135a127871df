//! Promise: a change of `variants` loses nothing that it does not name, buyers can tell all variants
//! apart, and a removed one is no longer listed.

use super::*;

const PRODUCTS: &str = "/api/v2/products";

/// Creates a product with two variants, and returns its path and its SKUs.
async fn rice(bench: &Bench) -> (String, [String; 2]) {
    let variant = |kg: u32, colour: &str| {
        json!({
            "code": format!("R-{kg}"), "price": money(900), "on_hand": 9, "options": [format!("{kg} kg"), colour],
            "weight_g": kg * 1_000, "barcode": format!("690{kg}"), "picture": "ab".repeat(32),
        })
    };
    let variants = [variant(1, "white"), variant(20, "white")];
    let body = json!({"title": "Rice", "status": "ACTIVE", "options": ["Size", "Colour"], "variants": variants});
    let product = bench.write(post(PRODUCTS, body)).await.expect(201);
    (format!("{PRODUCTS}/{}", text(&product["id"])), [0, 1].map(|at| text(&product["variants"][at]["sku_id"])))
}

fn sku_path(sku: &str) -> String {
    format!("/api/v2/skus/{sku}")
}

#[tokio::test(flavor = "multi_thread")]
async fn a_variant_keeps_the_fields_that_a_request_omits_and_null_clears_them() {
    let bench = Bench::start().await;
    let (path, [small, large]) = rice(&bench).await;
    let mut before = bench.send(get(&path)).await.expect(200);
    // Only reads show the switches that have their defaults.
    for variant in before["variants"].as_array_mut().unwrap() {
        variant.as_object_mut().unwrap().retain(|_, value| !value.is_boolean());
    }
    let prices = json!({"variants": [{"sku_id": small}, {"sku_id": large, "price": money(15_000)}]});
    let prices = patch(&path, 1, prices).key("prices");
    let first = bench.write(prices.clone()).await;
    assert_eq!(first.expect(200)["variants"], before["variants"]);
    let sack = bench.send(get(&sku_path(&large))).await.expect(200);
    assert_eq!((&sack["name"], &sack["price"]), (&json!("Rice, 20 kg, white"), &money(15_000)));

    let variants = json!([{"sku_id": large, "weight_g": 20_500, "barcode": null, "picture": null}, {"sku_id": small}]);
    let any = ask(Method::PATCH, &path).json(&json!({"variants": variants})).header("if-match", "*").key("any");
    let second = bench.write(any.clone()).await;
    let sack =
        json!({"sku_id": large, "options": ["20 kg", "white"], "weight_g": 20_500, "barcode": null, "picture": null});
    assert_eq!(second.expect(200)["variants"], json!([sack, before["variants"][0]]));
    bench.write(patch(&path, 99, json!({"variants": [{"sku_id": small}]}))).await.problem(412, "VERSION_MISMATCH");

    // Retries would now be merged with other values.
    let lighter = json!({"variants": [{"sku_id": small, "weight_g": 1}, {"sku_id": large}]});
    bench.write(patch(&path, second.json()["version"].as_u64().unwrap(), lighter)).await.expect(200);
    for (request, first) in [(prices, first), (any, second)] {
        assert_eq!(bench.write(request).await.body, first.body);
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn simultaneous_changes_of_any_version_all_succeed_and_lose_nothing() {
    let bench = Bench::start().await;
    let (path, [small, large]) = rice(&bench).await;
    let change = |fields: Value| {
        let variants =
            json!([agora_api_base::response::schema::merge([json!({"sku_id": small}), fields]), {"sku_id": large}]);
        bench.write(ask(Method::PATCH, &path).json(&json!({"variants": variants})).header("if-match", "*"))
    };
    for round in 1..=10 {
        let (weight, barcode) = (json!({"weight_g": round}), json!({"barcode": round.to_string()}));
        let answers = tokio::join!(change(weight), change(barcode));
        assert_eq!((answers.0.status, answers.1.status), (200, 200));
        let variant = &bench.send(get(&path)).await.expect(200)["variants"][0];
        assert!(variant["weight_g"] == round && variant["barcode"] == round.to_string().as_str(), "{variant}");
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn values_stay_with_their_option_when_the_options_change() {
    let bench = Bench::start().await;
    let (path, [small, large]) = rice(&bench).await;
    let swapped = bench.write(patch(&path, 1, json!({"options": ["Colour", "Size"]}))).await.expect(200);
    assert_eq!(swapped["variants"][1]["options"], json!(["white", "20 kg"]));
    let only_size = json!({"options": ["Size"], "variants": [{"sku_id": small}, {"sku_id": large}]});
    assert_eq!(bench.write(patch(&path, 2, only_size)).await.expect(200)["variants"][1]["options"], json!(["20 kg"]));
    let too_many = json!({"variants": [{"sku_id": small, "options": ["1 kg", "brown"]}]});
    bench.write(patch(&path, 3, too_many)).await.problem(409, "LIMIT_EXCEEDED");
}

#[tokio::test(flavor = "multi_thread")]
async fn two_variants_cannot_have_the_same_options() {
    let bench = Bench::start().await;
    let new = |code: &str, options: &[&str]| json!({"code": code, "price": money(100), "options": options});
    let sizes = json!({"title": "Shirt", "options": ["Size"], "variants": [new("A", &["S"]), new("B", &["M"]), new("C", &["M"])]});
    let refused = bench.write(post(PRODUCTS, sizes)).await.problem(409, "DUPLICATE_OPTIONS");
    assert_eq!(refused["details"], json!({"variants": [1, 2], "options": ["M"]}));
    bench.send(get("/api/v2/skus/by-code/A")).await.problem(404, "NOT_FOUND");
    let plain = json!({"title": "Cup", "variants": [new("A", &[]), new("B", &[])]});
    bench.write(post(PRODUCTS, plain)).await.problem(409, "DUPLICATE_OPTIONS");

    let (path, [small, large]) = rice(&bench).await;
    for change in [
        json!({"options": ["Colour"]}),
        json!({"options": []}),
        json!({"variants": [{"sku_id": small}, {"sku_id": large, "options": ["1 kg", "white"]}]}),
        json!({"variants": [{"sku_id": small}, new("A", &["1 kg", "white"])]}),
    ] {
        bench.write(patch(&path, 1, change)).await.problem(409, "DUPLICATE_OPTIONS");
    }
    // A new SKU can take the place of one that is removed.
    bench.write(patch(&path, 1, json!({"variants": [new("A", &["1 kg", "white"])]}))).await.expect(200);
}

#[tokio::test(flavor = "multi_thread")]
async fn a_removed_variant_is_not_listed_until_it_joins_a_product_or_is_listed_again() {
    let bench = Bench::start().await;
    let (path, [small, large]) = rice(&bench).await;
    let sack = sku_path(&large);
    let state = async || {
        let sku = bench.send(get(&sack)).await.expect(200);
        (sku["listed"] == true, sku["sellable"] == true, sku["version"].as_u64().unwrap())
    };
    assert_eq!(state().await, (true, true, 1));
    bench.write(patch(&sack, 1, json!({"listed": false}))).await.problem(409, "IN_USE");
    bench.write(patch(&path, 1, json!({"variants": [{"sku_id": small}]}))).await.expect(200);
    assert_eq!(state().await, (false, true, 2));
    bench.place(&bench.account(0).await, &[(&large, 1)]).await.expect(201);

    bench.write(patch(&sack, 1, json!({"listed": true}))).await.problem(412, "VERSION_MISMATCH");
    assert_eq!(bench.write(patch(&sack, 2, json!({"listed": true}))).await.expect(200)["listed"], true);
    assert_eq!(state().await, (true, true, 3));
    for version in [3, 4] {
        bench.write(patch(&sack, version, json!({"listed": false, "name": "Sack"}))).await.expect(200);
    }
    assert_eq!(state().await, (false, true, 5));
    let other = json!({"title": "Sack", "status": "ACTIVE", "variants": [{"sku_id": large}]});
    bench.write(post(PRODUCTS, other)).await.expect(201);
    assert_eq!(state().await, (true, true, 6));
}
