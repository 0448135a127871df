//! Categories that a condition fills, and those with their own order.

use agora_api_base::config::ApiConfig;
use agora_domain::{
    catalogue::Product,
    document::DocumentId,
    id::PrefixedId,
    time::{DAY_MS, Timestamp},
};
use http::Method;
use serde_json::{Value, json};

use super::{category, listed_titles, product, wait_for_search};
use crate::tests::{
    Bench, ask, get, items, money, patch, post,
    reconciliations::shiftable_world,
    rules::{check_invalid, create},
    text,
};

const CATEGORIES: &str = "/api/v2/categories";
const IS_GIFT: &str = "'gift' in line.product.tags";

async fn filled_by(bench: &Bench, condition: &str) -> String {
    create(bench, CATEGORIES, json!({"name": "Picks", "condition": condition})).await.1
}

async fn change(bench: &Bench, path: &str, fields: Value) -> Value {
    let path = format!("/api/v2/{path}");
    let version = bench.send(get(&path)).await.expect(200)["version"].as_u64().unwrap();
    bench.write(patch(&path, version, fields)).await.expect(200)
}

fn titles(page: &Value) -> Vec<String> {
    page["data"].as_array().unwrap().iter().map(|one| text(&one["title"])).collect()
}

/// Waits until the lists of staff, the search and the storefront have these products, newest first.
async fn lists_agree(bench: &Bench, id: &str, expected: &[&str]) {
    for list in ["products?category_id", "search/products?category", "storefront/products?category"] {
        bench.until(&format!("/api/v2/{list}={id}&sort=-created_at"), |page| titles(page) == expected).await;
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn lists_promotions_and_reports_agree_on_the_products_that_match() {
    let bench = Bench::start().await;
    let ware = category(&bench, "Ware", None, "ACTIVE").await;
    let cup = product(&bench, "Cup", &[(1_000, 5)], json!({"tags": ["Gift"], "category_ids": [ware]})).await;
    let pot = product(&bench, "Pot", &[(3_000, 5)], json!({"category_ids": [ware]})).await;
    let skus = [&cup, &pot].map(|one| text(&one["variants"][0]["sku_id"]));
    let lines = [(skus[0].as_str(), 1), (skus[1].as_str(), 1)];

    // vendurehq/vendure#3548: the first save fills it. shopware/shopware#1169: its parent has its products.
    let top = category(&bench, "Top", None, "ACTIVE").await;
    let (_, id) = create(&bench, CATEGORIES, json!({"name": "Gifts", "parent_id": top, "condition": IS_GIFT})).await;
    lists_agree(&bench, &id, &["Cup"]).await;
    lists_agree(&bench, &top, &["Cup"]).await;

    // Smile-SA/elasticsuite#3332, Smile-SA/elasticsuite#3025: carts and listed prices get its promotion.
    let half = json!({"code": "HALF", "type": "PERCENT", "off_bps": 5_000, "scope": {"category_ids": [id]}});
    create(&bench, "/api/v2/promotions", half).await;
    bench.until("/api/v2/search/products?price_lte=500", |page| titles(page) == ["Cup"]).await;
    let order = bench.place(&bench.account(10_000).await, &lines).await.expect(201);
    assert_eq!(order["totals"]["grand_total"]["amount"], 3_500);

    let pay = format!("/api/v2/orders/{}/pay", text(&order["order_no"]));
    bench.write(post(&pay, json!({"provider": "balance"}))).await.expect(200);
    bench
        .until(&format!("/api/v2/reports/sales?category={id}"), |report| report["totals"][0]["figures"]["units"] == 1)
        .await;

    change(&bench, &format!("products/{}", text(&cup["id"])), json!({"tags": []})).await;
    let quote = bench.send(post("/api/v2/quotes", json!({"items": items(&lines)}))).await.expect(200);
    assert_eq!(quote["totals"]["grand_total"]["amount"], 4_000);
    lists_agree(&bench, &id, &[]).await;
}

#[tokio::test(flavor = "multi_thread")]
async fn a_saved_product_has_its_matches_at_once_and_loses_them_with_the_condition() {
    let bench = Bench::start().await;
    // vendurehq/vendure#3064: an empty condition does not select everything.
    for bad in ["", "cart.quantity > 1", "'Red' in line.variant.properties"] {
        check_invalid(&bench.write(post(CATEGORIES, json!({"name": "Bad", "condition": bad}))).await, "/condition");
    }

    filled_by(&bench, "'Weight:100 g' in line.variant.properties and line.variant.price_minor < 1500").await;
    let mut ids = Vec::new();
    let matching = ["'GRÜN' in line.product.title", "'vendor: ÖKO' in line.variant.properties", IS_GIFT];
    for condition in matching.repeat(6) {
        ids.push(filled_by(&bench, condition).await);
    }
    let more = json!({"tags": ["gift"], "attributes": {"Vendor": "Öko"}, "category_ids": [ids.pop()]});
    let tea = product(&bench, "Grüner Tee", &[(1_000, 1), (2_000, 1)], more).await;
    assert_eq!(tea["matched_category_ids"], json!(ids));

    change(&bench, &format!("categories/{}", ids[0]), json!({"condition": null})).await;
    let removal = ask(Method::DELETE, &format!("{CATEGORIES}/{}", ids[1])).header("if-match", "\"v1\"");
    bench.write(removal).await.expect(200);
    let path = format!("/api/v2/products/{}", text(&tea["id"]));
    bench.until(&path, |now| now["matched_category_ids"] == json!(ids[2..])).await;
}

#[tokio::test(flavor = "multi_thread")]
async fn matches_follow_prices_sales_and_age() {
    let (world, clock) = shiftable_world();
    let bench = Bench::in_world(ApiConfig::default(), world).await;
    let reduced = filled_by(&bench, "line.variant.is_reduced").await;
    let cheap = filled_by(&bench, "line.variant.price_minor < 500").await;
    let new = filled_by(&bench, "line.product.age_days < 2").await;

    let in_days = |days: i64| Timestamp::from_ms(bench.state.shop.wall_ms() + days * DAY_MS);
    let sale = json!({"price": money(800), "starts_at": in_days(1), "ends_at": in_days(3)});
    let cup =
        product(&bench, "Cup", &[], json!({"variants": [{"code": "CUP", "price": money(900), "sale": sale}]})).await;
    assert_eq!(cup["matched_category_ids"], json!([new]));

    // Smile-SA/elasticsuite#3430, shopware/shopware#4888: a sale counts from its start to its end.
    clock.leap(&bench, 2 * DAY_MS).await;
    lists_agree(&bench, &reduced, &["Cup"]).await;
    lists_agree(&bench, &new, &[]).await;
    clock.leap(&bench, 2 * DAY_MS).await;
    lists_agree(&bench, &reduced, &[]).await;

    change(&bench, &format!("skus/{}", text(&cup["variants"][0]["sku_id"])), json!({"price": money(490)})).await;
    lists_agree(&bench, &cheap, &["Cup"]).await;
}

#[tokio::test(flavor = "multi_thread")]
async fn a_promotion_excludes_a_reduced_product_from_the_first_to_the_last_moment_of_its_sale() {
    let (world, clock) = shiftable_world();
    let bench = Bench::in_world(ApiConfig::default(), world).await;
    let reduced = filled_by(&bench, "line.variant.is_reduced").await;
    let tenth =
        json!({"code": "TENTH", "type": "PERCENT", "off_bps": 1_000, "scope": {"except_category_ids": [reduced]}});
    create(&bench, "/api/v2/promotions", tenth).await;

    let start_ms = bench.state.shop.wall_ms() + DAY_MS;
    let end_ms = start_ms + 2 * DAY_MS;
    let sale =
        json!({"price": money(600), "starts_at": Timestamp::from_ms(start_ms), "ends_at": Timestamp::from_ms(end_ms)});
    let variants = json!({"variants": [{"code": "CUP", "price": money(1_000), "sale": sale}]});
    let sku = text(&product(&bench, "Cup", &[], variants).await["variants"][0]["sku_id"]);

    // A simulation prices a later time, for which the job has not saved the product.
    let total_at = async |time_ms: i64| {
        let cart = json!({"items": items(&[(sku.as_str(), 1)]), "at": Timestamp::from_ms(time_ms)});
        let quote = bench.send(post("/api/v2/promotions/simulate", cart)).await.expect(200);
        quote["totals"]["grand_total"]["amount"].clone()
    };
    assert_eq!(total_at(start_ms - 1).await, 900);
    assert_eq!(total_at(start_ms).await, 600);

    clock.leap(&bench, 2 * DAY_MS).await;
    lists_agree(&bench, &reduced, &["Cup"]).await;
    assert_eq!(total_at(end_ms - 1).await, 600);
    assert_eq!(total_at(end_ms).await, 900);
}

#[tokio::test(flavor = "multi_thread")]
async fn a_price_list_and_a_sku_change_the_matches_in_their_own_transaction() {
    let bench = Bench::start().await;
    let reduced = filled_by(&bench, "line.variant.is_reduced").await;
    let cheap = filled_by(&bench, "line.variant.price_minor < 500").await;
    let tomorrow = Timestamp::from_ms(bench.state.shop.wall_ms() + DAY_MS);
    // A lower sale that has not begun must not hide the running one.
    let variant = json!({"code": "CUP", "price": money(1_000), "sale": {"price": money(300), "starts_at": tomorrow}});
    let cup = product(&bench, "Cup", &[], json!({"variants": [variant]})).await;
    let sku = text(&cup["variants"][0]["sku_id"]);

    let matches_after = |written: Value| {
        let rows = bench.state.shop.read_local().unwrap();
        let id = DocumentId::<Product>::parse_prefixed(&text(&cup["id"])).unwrap();
        let then = rows.content_as_of::<Product>(id.uid(), written["log_index"].as_u64().unwrap());
        json!(then.unwrap().unwrap().matched_category_ids)
    };
    let list = json!({"code": "IMPORT-SALE-1", "name": "Sale", "currency": "CNY"});
    let (path, id) = create(&bench, "/api/v2/price-lists", list).await;
    let prices = json!({"prices": [{"sku_id": sku, "min_quantity": 1, "price_minor": 600}]});
    let put = ask(Method::PUT, &format!("{path}/prices")).json(&prices).header("if-match", "*");
    assert_eq!(matches_after(bench.write(put).await.expect(200)), json!([reduced]));

    let paused = change(&bench, &format!("price-lists/{id}"), json!({"status": "PAUSED"})).await;
    assert_eq!(matches_after(paused), json!([]));
    let lowered = change(&bench, &format!("skus/{sku}"), json!({"price": money(490)})).await;
    assert_eq!(matches_after(lowered), json!([cheap]));
}

#[tokio::test(flavor = "multi_thread")]
async fn each_category_has_its_own_order_on_all_pages() {
    let bench = Bench::start().await;
    let tea = category(&bench, "Tea", None, "ACTIVE").await;
    let green = category(&bench, "Green", Some(&tea), "ACTIVE").await;
    let mut ids = Vec::new();
    for title in ["A", "B", "C", "D", "E"] {
        ids.push(text(&product(&bench, title, &[(100, 1)], json!({"category_ids": [tea, green]})).await["id"]));
    }
    let outside = product(&bench, "Outside", &[(100, 1)], json!({})).await;
    let draft = product(&bench, "Draft", &[(100, 1)], json!({"category_ids": [tea], "status": "DRAFT"})).await;
    let order = json!([ids[1], outside["id"], ids[3], draft["id"], ids[0], ids[1]]);
    change(&bench, &format!("categories/{tea}"), json!({"product_order": order})).await;
    change(&bench, &format!("categories/{green}"), json!({"product_order": [ids[2]]})).await;
    // Smile-SA/elasticsuite#1750: the order survives other changes.
    wait_for_search(&bench, &change(&bench, &format!("categories/{tea}"), json!({"description": "Fresh"})).await).await;

    // thelia/thelia#1941, solidusio/solidus#2551, OpenMage/magento-lts#4749: no product is on two pages.
    for (id, query, expected) in [
        (&tea, "limit=2", "BDAEC"),
        (&tea, "limit=1&available=1", "BDAEC"),
        (&tea, "limit=3&properties=1", "BDAEC"),
        (&tea, "limit=2&sort=-created_at", "EDCBA"),
        (&green, "limit=1", "CEDBA"),
    ] {
        let first = format!("/api/v2/storefront/products?category={id}&{query}");
        let mut next = Some(first.clone());
        let mut seen = String::new();
        while let Some(path) = next.filter(|_| seen.len() <= expected.len()) {
            let page = bench.send(get(&path)).await.expect(200);
            seen.extend(titles(&page));
            next = page["next_cursor"].as_str().map(|cursor| format!("{first}&cursor={cursor}"));
        }
        assert_eq!(seen, expected, "{query}");
    }

    let address = format!("/c/tea-{}", tea.trim_start_matches("cat_"));
    assert_eq!(listed_titles(&bench, &address).await.0.concat(), "BDAEC");
    assert_eq!(listed_titles(&bench, &format!("{address}?sort=-created_at")).await.0.concat(), "EDCBA");
}
