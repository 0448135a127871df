//! Quotes and the simulator, with rules that were created through the API.

#[path = "../../../actors/domain/tests/pricing/cases/mod.rs"]
mod cases;

use std::collections::BTreeMap;

use http::Method;
use serde_json::{Value, json};

use self::cases::{each, rewrite, short, take};
use super::{Bench, ask, get, items, money, order, patch, post, text};

const QUOTES: &str = "/api/v2/quotes";
const SIMULATE: &str = "/api/v2/promotions/simulate";

/// A shop with the rules of a worked example.
struct ExampleShop {
    bench: Bench,
    /// Ids by their kind, such as `sku`, and their name in the example.
    ids: BTreeMap<(String, String), String>,
}

impl ExampleShop {
    async fn with(rules: &Value) -> Self {
        let mut shop = Self { bench: Bench::start().await, ids: BTreeMap::new() };
        let settings = shop.put("config/trade", rules.get("settings").unwrap_or(&json!({}))).await;
        shop.put("config/tax", &json!({"classes": each(&rules["tax_classes"])})).await;
        for category in each(&rules["categories"]) {
            let parent = category["parent_id"].as_str().map(|name| shop.id("category", name));
            let created = shop.create("categories", &json!({"name": category["id"], "parent_id": parent})).await;
            shop.remember("category", &category["id"], &created["id"]);
        }
        for sku in each(&rules["skus"]) {
            let own = json!({"amount": sku["price"], "currency": settings["currency"]});
            let product = json!({
                "title": sku["id"], "status": "ACTIVE", "tax_class": sku["tax_class"],
                "category_ids": each(&sku["category_ids"]),
                "variants": [{
                    "code": sku["id"], "price": if sku["price"].is_object() { &sku["price"] } else { &own },
                    "on_hand": sku["available"].as_u64().unwrap_or(100), "weight_g": sku["weight_g"],
                }],
            });
            let created = shop.create("products", &product).await;
            shop.remember("sku", &sku["id"], &created["variants"][0]["sku_id"]);
        }
        for mut list in each(&rules["price_lists"]).iter().cloned() {
            let prices = json!({"prices": take(&mut list, "prices")});
            list["name"] = list["code"].clone();
            let id = text(&shop.create("price-lists", &list).await["id"]);
            shop.put(&format!("price-lists/{id}/prices"), &prices).await;
        }
        for promotion in each(&rules["promotions"]) {
            let created = shop.create("promotions", promotion).await;
            shop.remember("promotion", &promotion["code"], &created["id"]);
        }
        for batch in each(&rules["coupon_batches"]) {
            shop.create("coupons/batches", batch).await;
        }
        for method in each(&rules["shipping_methods"]) {
            let (code, mut template) = (text(&method["id"]).to_uppercase(), method["template"].clone());
            template["code"] = json!(code);
            let template = shop.create("shipping-templates", &template).await;
            let created = shop.create("shipping-methods", &json!({"code": code, "template_id": template["id"]})).await;
            shop.remember("shipping_method", &method["id"], &created["id"]);
        }
        shop
    }

    fn remember(&mut self, kind: &str, name: &Value, id: &Value) {
        self.ids.insert((kind.to_owned(), text(name)), text(id));
    }

    fn id(&self, kind: &str, name: &str) -> Option<String> {
        self.ids.get(&(kind.to_owned(), name.to_owned())).cloned()
    }

    fn resolve(&self, value: &Value) -> Value {
        rewrite(value, "", &|field, name| self.id(field.split_once("_id")?.0, name))
    }

    async fn create(&self, path: &str, body: &Value) -> Value {
        self.bench.write(post(&format!("/api/v2/{path}"), self.resolve(body))).await.expect(201)
    }

    async fn put(&self, path: &str, body: &Value) -> Value {
        let request = ask(Method::PUT, &format!("/api/v2/{path}")).header("if-match", "\"v1\"");
        self.bench.write(request.json(&self.resolve(body))).await.expect(200)
    }
}

/// Removes the fields of a quote that are no result of the calculation.
fn calculated(mut quote: Value) -> Value {
    for field in ["prices_include_tax", "promotion_names", "shipping_method", "quote_index"] {
        take(&mut quote, field);
    }
    for line in quote["lines"].as_array_mut().unwrap() {
        take(line, "name");
        take(line, "sku_code");
    }
    quote
}

#[tokio::test]
async fn the_simulator_returns_the_results_of_the_worked_examples() {
    // Each example starts a shop, so the short version takes a sample. The domain's tests run all.
    let step = if std::env::var("AGORA_LONG").is_ok_and(|value| value == "1") { 1 } else { 9 };
    for case in cases::of_kind("quote").into_iter().step_by(step) {
        let Value::Object(input) = &case["input"] else { panic!("{case}") };
        // Only the domain's tests can set the codes of coupons and the spent part of a budget.
        let rules = &input["rules"];
        if rules.get("coupons").or(rules.pointer("/promotions/0/spent_minor")).is_some() {
            continue;
        }
        let shop = ExampleShop::with(rules).await;
        let mut body = shop.resolve(&input["basket"]);
        body["at"] = input["now"].clone();
        body["customer"] = json!(input.get("customer"));
        take(&mut body["customer"], "id");
        let got = shop.bench.send(post(SIMULATE, body)).await.json();
        let result = match got.get("code") {
            Some(code) => {
                json!({"error": code, "sku_id": got["details"]["sku_id"], "reason": got["details"]["reason"]})
            }
            None => calculated(got.clone()),
        };
        assert_eq!(short(&result), shop.resolve(&case["expect"]), "{}: {got}", case["name"]);
    }
}

async fn tea_with_ten_off() -> (ExampleShop, String) {
    let method = |name, region, fee| json!({"id": name, "template": {"by": "QUANTITY", "zones": [{"regions": [region], "first_fee_minor": fee}]}});
    let rules = json!({
        "skus": [{"id": "tea", "price": 100, "available": 3}],
        "promotions": [{"code": "TEN", "name": "Ten off", "type": "FIXED", "off_minor": 10}],
        "price_lists": [{"code": "GOLD", "customer_levels": ["GOLD"], "prices": [{"sku_id": "tea", "price_minor": 80}]}],
        "tax_classes": [{"code": "reduced", "rates": [{"rate_ppm": 90_000}]}],
        "shipping_methods": [method("air", "*", 30), method("post", "CN", 8), method("abroad", "US", 5)],
    });
    let shop = ExampleShop::with(&rules).await;
    let tea = shop.id("sku", "tea").unwrap();
    (shop, tea)
}

#[tokio::test]
async fn a_quote_reserves_nothing_and_agrees_with_the_order() {
    let (ExampleShop { bench, .. }, tea) = tea_with_ten_off().await;
    let body = order(&bench.account(1_000).await, &[(&tea, 2)]);
    let quote = bench.send(post(QUOTES, body.clone())).await.expect(200);
    assert_eq!((&quote["totals"]["grand_total"], &quote["promotion_names"]["TEN"]), (&money(190), &json!("Ten off")));
    assert_eq!(bench.stock(&tea).await, (3, 0, 3));
    let placed = bench.write(post("/api/v2/orders", body.clone())).await.expect(201);
    for field in ["lines", "totals", "promotions"] {
        assert_eq!(placed[field], quote[field]);
    }
    assert_eq!(bench.send(post(QUOTES, body)).await.expect(200)["shortages"][0]["available"], 1);
}

#[tokio::test]
async fn a_bundle_has_the_stock_and_the_weight_of_its_components() {
    let gift = |code, sku| json!({"code": code, "type": "GIFT", "gifts": [{"sku_id": sku, "quantity": 1}]});
    let sku = |name, weight_g: Option<u32>| json!({"id": name, "price": 100, "available": 2, "weight_g": weight_g});
    let per_gram = json!({"regions": ["*"], "first": 1, "first_fee_minor": 1, "step": 1, "step_fee_minor": 1});
    let rules = json!({
        "skus": [sku("tea", None), sku("cup", Some(70)), sku("set", None)],
        "promotions": [gift("A", "cup"), gift("B", "set")],
        "shipping_methods": [{"id": "post", "template": {"by": "WEIGHT", "zones": [per_gram]}}],
    });
    let shop = ExampleShop::with(&rules).await;
    let [tea, cup, set] = ["tea", "cup", "set"].map(|name| shop.id("sku", name).unwrap());
    let policy = ask(Method::PUT, &format!("/api/v2/skus/{set}/policy")).header("if-match", "*");
    shop.bench.write(policy.json(&json!({"bundle": items(&[(&cup, 2)])}))).await.expect(200);
    let quote = shop.bench.send(post(QUOTES, json!({"items": items(&[(&tea, 1)])}))).await.expect(200);
    assert_eq!((&quote["rejected"][0]["sku_id"], &quote["shortages"]), (&json!(set), &json!([])));
    let fees = shop.bench.send(post("/api/v2/shipping/quote", json!({"items": items(&[(&set, 1)])}))).await.expect(200);
    assert_eq!(fees["data"][0]["fee"], money(140));
}

#[tokio::test]
async fn a_shipping_quote_lists_the_methods_that_deliver_the_cheapest_first() {
    let (shop, tea) = tea_with_ten_off().await;
    let got = shop.bench.send(post("/api/v2/shipping/quote", json!({"items": items(&[(&tea, 1)])}))).await.expect(200);
    let fees: Value = each(&got["data"]).iter().map(|one| json!([one["code"], one["payable"]["amount"]])).collect();
    assert_eq!(fees, json!([["POST", 8], ["AIR", 30]]));
}

#[tokio::test]
async fn prices_follow_the_level_of_the_customer_and_the_tax_class_of_the_product() {
    let (ExampleShop { bench, .. }, tea) = tea_with_ten_off().await;
    let account = bench.account(1_000).await;
    bench.write(patch(&format!("/api/v2/customers/{account}"), 1, json!({"level": "GOLD"}))).await.expect(200);
    let resolved = bench.send(get(&format!("/api/v2/prices/resolve?sku_id={tea}&customer_id={account}"))).await;
    assert_eq!(resolved.expect(200)["price"], money(80));
    let product = text(&bench.send(get("/api/v2/products/tea")).await.expect(200)["id"]);
    for (version, class, rate_ppm) in [(1, Some("reduced"), 90_000), (2, None, 0)] {
        bench
            .write(patch(&format!("/api/v2/products/{product}"), version, json!({"tax_class": class})))
            .await
            .expect(200);
        let line = &bench.send(post(QUOTES, order(&account, &[(&tea, 1)]))).await.expect(200)["lines"][0];
        assert_eq!((&line["unit_price"], &line["tax_rate_ppm"]), (&money(80), &json!(rate_ppm)));
    }
}

#[tokio::test]
async fn the_simulator_tries_promotions_that_are_not_stored_and_checks_them() {
    let (shop, tea) = tea_with_ten_off().await;
    let send = |path, mut body: Value| {
        body["items"] = items(&[(&tea, 1)]);
        shop.bench.send(post(path, body))
    };
    let half = json!({"code": "HALF", "type": "PERCENT", "off_bps": 5_000});
    let coupon = json!({"code": "TEN", "type": "FIXED", "off_minor": 30, "needs_coupon": true});
    for (body, total) in [
        (json!({"promotions": []}), 100),
        (json!({"promotions": [half]}), 50),
        (json!({"draft": half}), 40),
        (json!({"draft": half, "draft_id": shop.id("promotion", "TEN")}), 50),
        (json!({"draft": coupon, "coupon_codes": [" ten "]}), 70),
        (json!({}), 90),
    ] {
        assert_eq!(send(SIMULATE, body.clone()).await.expect(200)["totals"]["grand_total"], money(total), "{body}");
    }
    let swapped = json!([{"min_minor": 50, "off_minor": 300}]);
    let free = json!({"code": "FREE", "type": "THRESHOLD_OFF", "tiers": swapped, "repeat": true});
    for (path, body, pointer) in [
        (SIMULATE, json!({"draft": free}), "/draft/tiers/0/off_minor"),
        (SIMULATE, json!({"promotions": [half, half]}), "/promotions/1/code"),
        (SIMULATE, json!({"draft": {"code": "ALL", "type": "PERCENT", "off_bps": 10_001}}), "/draft/off_bps"),
        (SIMULATE, json!({"customer": {"uses": {"NONE": 1}}}), "/customer/uses"),
        (SIMULATE, json!({"at": "2027-02-29T00:00:00Z"}), "/at"),
        (SIMULATE, json!({"total": 1}), "/total"),
        (QUOTES, json!({"address": {"country": "CN", "region": "CN-ZZ"}}), "/address/region"),
        (QUOTES, json!({"customer": {"level": "GOLD"}}), "/customer"),
    ] {
        assert_eq!(send(path, body).await.expect(400)["errors"][0]["pointer"], pointer);
    }
}
