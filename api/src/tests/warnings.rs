//! Promise: a misspelt level, tax class, currency or country is stored, with a warning in the
//! response and in the list of the shop.

use super::{rules::promotion, *};

/// Returns code, pointer and value of each warning.
fn brief(warnings: &Value) -> Vec<String> {
    let brief = |one: &Value| ["code", "pointer", "value"].map(|field| text(&one[field])).join(" ");
    warnings.as_array().into_iter().flatten().map(brief).collect()
}

fn replace(path: &str, body: Value) -> Ask {
    ask(Method::PUT, path).json(&body).header("if-match", "*")
}

async fn listed(bench: &Bench) -> Value {
    bench.wait_for_tables();
    bench.send(get("/api/v2/warnings").header("consistency", "leader")).await.expect(200)["data"].clone()
}

#[tokio::test(flavor = "multi_thread")]
async fn misspelt_names_are_stored_with_a_warning_and_listed() {
    let bench = Bench::start().await;
    let levels = json!({"levels": [{"code": "GOLD", "name": "Gold"}]});
    bench.write(patch("/api/v2/config/levels", 1, levels)).await.expect(200);
    assert_eq!(listed(&bench).await, json!([]));
    let customer = format!("/api/v2/customers/{}", bench.account(0).await);
    let yuan = json!({"amount": 100, "currency": "RMB"});
    let rates = json!([{"country": "DE", "rate_ppm": 70_000}, {"country": "GE", "rate_ppm": 1}, {"country": "ZZ", "rate_ppm": 1}]);
    let zones = json!([{"regions": ["*"], "first_fee_minor": 1}, {"regions": ["CN-ZJ", "SW"], "first_fee_minor": 1}]);
    let cases = [
        (
            replace("/api/v2/config/tax", json!({"classes": [{"code": "reduced", "rates": rates}]})),
            "UNKNOWN_COUNTRY /classes/0/rates/2/country ZZ",
        ),
        (
            post("/api/v2/shipping-templates", json!({"code": "POST", "by": "WEIGHT", "zones": zones})),
            "UNKNOWN_COUNTRY /zones/1/regions/1 SW",
        ),
        (
            post("/api/v2/locations", json!({"code": "EAST", "name": "East", "place": {"country": "ZH"}})),
            "UNKNOWN_COUNTRY /place/country ZH",
        ),
        (
            post("/api/v2/promotions", promotion(json!({"customer_levels": ["GOLD", "GLOD"]}))),
            "UNKNOWN_LEVEL /customer_levels/1 GLOD",
        ),
        (
            post(
                "/api/v2/price-lists",
                json!({"code": "VIP", "name": "VIP", "currency": "CNY", "customer_levels": ["GLOD"]}),
            ),
            "UNKNOWN_LEVEL /customer_levels/0 GLOD",
        ),
        (
            post("/api/v2/products", json!({"title": "Rice", "tax_class": "redcued"})),
            "UNKNOWN_TAX_CLASS /tax_class redcued",
        ),
        (
            post("/api/v2/skus", json!({"sku_code": "A", "name": "A", "price": yuan})),
            "UNKNOWN_CURRENCY /price/currency RMB",
        ),
        (ask(Method::PATCH, &customer).json(&json!({"level": "GLOD"})), "UNKNOWN_LEVEL /assigned_level GLOD"),
    ];
    for (request, warning) in cases.clone() {
        let got = bench.write(request).await;
        assert_eq!(brief(&got.json()["warnings"]), [warning], "{}", got.json());
    }
    assert_eq!(brief(&listed(&bench).await), cases.map(|(_, warning)| warning));

    let tea = post("/api/v2/products", json!({"title": "Tea", "variants": [{"code": "T", "price": yuan}]})).key("tea");
    let first = bench.write(tea.clone()).await;
    assert_eq!(brief(&first.expect(201)["warnings"]), ["UNKNOWN_CURRENCY /variants/0/sku_id RMB"]);
    assert_eq!(bench.write(tea).await.body, first.body);
    for class in ["standard", "reduced"] {
        let right = bench.write(post("/api/v2/products", json!({"title": "Tea", "tax_class": class}))).await;
        assert_eq!(right.expect(201).get("warnings"), None);
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn a_warning_is_listed_exactly_as_long_as_its_cause_exists() {
    let bench = Bench::start().await;
    let created = bench.write(post("/api/v2/promotions", promotion(json!({"customer_levels": ["GOLD"]})))).await;
    let one = &listed(&bench).await[0];
    assert_eq!(
        [&one["resource"], &one["id"], &one["name"]],
        [&json!("Promotion"), &created.json()["id"], &json!("TEN")]
    );
    for (version, levels, count) in [(1, json!([{"code": "GOLD", "name": "Gold"}]), 0), (2, json!([]), 1)] {
        bench.write(patch("/api/v2/config/levels", version, json!({"levels": levels}))).await.expect(200);
        assert_eq!(brief(&listed(&bench).await).len(), count);
    }
    let key = json!({"name": "till", "permissions": ["settings:read"]});
    let key = text(&bench.write(post("/api/v2/api-keys", key)).await.expect(201)["secret"]);
    assert_eq!(bench.send(sign_in::with(get("/api/v2/warnings"), &key)).await.expect(200)["data"], json!([]));
    bench.write(patch(created.header("location").unwrap(), 1, json!({"status": "PAUSED"}))).await.expect(200);
    assert_eq!(listed(&bench).await, json!([]));
}

#[tokio::test(flavor = "multi_thread")]
async fn settings_with_a_warning_can_be_sent_back_as_they_were_returned() {
    let bench = Bench::start().await;
    let trade = replace("/api/v2/config/trade", json!({"country": "ZZ", "currency": "RMB"}));
    let mut trade = bench.write(trade).await.expect(200);
    assert_eq!(brief(&trade["warnings"]), ["UNKNOWN_COUNTRY /country ZZ", "UNKNOWN_CURRENCY /currency RMB"]);
    (trade["country"], trade["currency"]) = (json!("CN"), json!("CNY"));
    assert_eq!(bench.write(replace("/api/v2/config/trade", trade)).await.expect(200).get("warnings"), None);
}

#[tokio::test(flavor = "multi_thread")]
async fn a_promotion_for_a_hidden_category_gets_a_warning_but_is_no_task() {
    let bench = Bench::start().await;
    let hidden = post("/api/v2/categories", json!({"name": "Singles Day", "status": "HIDDEN"}));
    let scope = json!({"category_ids": [bench.write(hidden).await.expect(201)["id"]]});
    let created = bench.write(post("/api/v2/promotions", promotion(json!({"scope": scope})))).await.expect(201);
    assert_eq!(brief(&created["warnings"]), ["HIDDEN_CATEGORY /scope/category_ids/0 Singles Day"]);
    assert_eq!(listed(&bench).await, json!([]));
}

#[tokio::test(flavor = "multi_thread")]
async fn a_product_without_a_weight_has_a_warning_while_a_method_charges_by_weight() {
    let bench = Bench::start().await;
    let create = async |code: &str, status: &str, mut variant: Value| {
        variant["code"] = code.into();
        variant["price"] = json!({"amount": 100, "currency": "CNY"});
        let product = json!({"title": code, "status": status, "variants": [variant]});
        bench.write(post("/api/v2/products", product)).await.expect(201)
    };
    let set = create("SET", "ACTIVE", json!({})).await;
    assert_eq!(set["warnings"], Value::Null);

    let zones = json!([{"regions": ["*"], "first": 1_000, "first_fee_minor": 8, "step": 500, "step_fee_minor": 2}]);
    let template = post("/api/v2/shipping-templates", json!({"code": "POST", "by": "WEIGHT", "zones": zones}));
    let template = bench.write(template).await.expect(201);
    assert_eq!(listed(&bench).await, json!([]));
    let method = post("/api/v2/shipping-methods", json!({"code": "POST", "template_id": template["id"]}));
    bench.write(method).await.expect(201);
    assert_eq!(brief(&listed(&bench).await), ["NO_WEIGHT /variants/0/weight_g SET"]);

    let cup = create("CUP", "ACTIVE", json!({"weight_g": 200})).await;
    let draft = create("DRAFT", "DRAFT", json!({})).await;
    let course = create("COURSE", "ACTIVE", json!({"needs_shipping": false})).await;
    let withdrawn = create("OLD", "ACTIVE", json!({"sellable": false})).await;
    for product in [&cup, &draft, &course, &withdrawn] {
        assert_eq!(product["warnings"], Value::Null, "{product}");
    }

    let bundle = json!({"bundle": [{"sku_id": cup["variants"][0]["sku_id"], "quantity": 2}]});
    let policy = format!("/api/v2/skus/{}/policy", text(&set["variants"][0]["sku_id"]));
    bench.write(replace(&policy, bundle)).await.expect(200);
    let anvil = create("ANVIL", "ACTIVE", json!({"weight_g": 0})).await;
    for warnings in [&anvil["warnings"], &listed(&bench).await] {
        assert_eq!(brief(warnings), ["NO_WEIGHT /variants/0/weight_g ANVIL"]);
    }
}
