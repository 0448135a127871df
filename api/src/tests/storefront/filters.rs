//! Filters, paging, the pictures and names of variants, and parts of pages that a node keeps.

use serde_json::{Value, json};

use super::{category, change_settings, contains, listed_titles, open, page, product, wait_for_search};
use crate::tests::{Bench, get, money, patch, post, text};

/// Each variant is its colour, its size and its stock.
async fn garment(bench: &Bench, title: &str, price: i64, variants: &[(&str, &str, u64)], mut more: Value) -> Value {
    let variant = |(colour, size, on_hand): &(&str, &str, u64)| json!({"code": format!("{title}-{colour}-{size}"), "price": money(price), "on_hand": on_hand, "options": [colour, size]});
    more["options"] = json!(["Colour", "Size"]);
    more["variants"] = variants.iter().map(variant).collect();
    let made = product(bench, title, &[], more).await;
    wait_for_search(bench, &made).await;
    made
}

fn link(html: &str, rel: &str) -> String {
    let (_, rest) = html.split_once(&format!("rel=\"{rel}\" href=\"")).unwrap();
    rest.split_once('"').unwrap().0.replace("&amp;", "&")
}

#[tokio::test(flavor = "multi_thread")]
async fn filters_select_products_by_one_variant_and_count_them() {
    let bench = Bench::start().await;
    let id = category(&bench, "Clothes", None, "ACTIVE").await;
    let of = |fabric: &str| json!({"category_ids": [id], "attributes": {"Fabric": fabric}});
    garment(&bench, "Coat", 9_000, &[("Red", "S", 1), ("Blue", "L", 1)], of("Wool")).await;
    garment(&bench, "Shirt", 1_990, &[("Red", "L", 0), ("Red", "M", 5)], of("Silk | <b>: 5%")).await;
    garment(&bench, "Vest", 3_000, &[("Red", "L", 2)], of("wool")).await;
    garment(&bench, "Draft", 1, &[("Pink", "L", 2)], json!({"category_ids": [id], "status": "DRAFT"})).await;
    let address = format!("/c/clothes-{}", id.trim_start_matches("cat_"));
    for (query, expected) in [
        // titan-cebu/Alice-Clothing#108: the coat is red, and it is in L, but not both.
        ("filter=Colour:Red&filter=Size:L", "Shirt, Vest"),
        // PrestaShop/PrestaShop#15117, woocommerce/woocommerce#19825
        ("filter=Colour:Red&filter=Size:L&available=1", "Vest"),
        ("filter=Size:S%7CSize:M", "Shirt, Coat"),
        ("filter=fabric:WOOL", "Vest, Coat"),
        ("filter=Fabric:Silk%20%20%20%3Cb%3E:%205%25", "Shirt"),
        // bigcommerce/cornerstone#1367
        ("filter=Size:L&price_min=30&price_max=19,90", "Shirt, Vest"),
        ("filter=Colour:Gold", ""),
        ("filter=x&price_min=cheap&price_max=", "Shirt, Vest, Coat"),
    ] {
        for list in [address.as_str(), "/search"] {
            let titles = listed_titles(&bench, &format!("{list}?sort=price&{query}")).await.0;
            assert_eq!(titles.join(", "), expected, "{list}?{query}");
        }
    }

    // woocommerce/woocommerce#10351: sold-out variants are not counted.
    let path = "/api/v2/storefront/products?properties=1&available=1&filter=Size:L&price_lte=9000";
    let found = bench.send(get(path)).await.expect(200);
    let counts = |at: usize| {
        let values = found["properties"][at]["values"].as_array().unwrap().iter();
        Vec::from_iter(values.map(|one| format!("{} {}", text(&one["filter"]), one["count"])))
    };
    assert_eq!(counts(0), ["Colour:Blue 1", "Colour:Red 1"]);
    assert_eq!(counts(1), ["Size:S 1", "Size:M 1", "Size:L 2"]);
    for bad in ["filter=Red", "price_gte=-1", "price_lte=1.5", "properties=yes"] {
        bench.send(get(&format!("/api/v2/storefront/products?{bad}"))).await.expect(400);
    }

    // vuestorefront/shopware-pwa#1071, Oksydan/falcon#95: the form has the choice of the address, with its order.
    let html = page(&open(&bench, &format!("{address}?sort=price&filter=Size:L&price_max=95.5")).await, 200);
    contains(
        &html,
        &[
            "value=\"Size:L\" checked>",
            "<input type=\"hidden\" name=\"sort\" value=\"price\">",
            "value=\"95.50\"",
            "?sort=price&amp;price_max=95.50\" aria-label=\"Remove Size: L\"",
            "Silk | &lt;b&gt;: 5%",
            &format!("<link rel=\"canonical\" href=\"http://shop.example{address}\">"),
        ],
    );
    assert!(!html.contains("Pink"), "{html}");
    // PrestaShop/PrestaShop#6444
    let robots = String::from_utf8(open(&bench, "/robots.txt").await.body.to_vec()).unwrap();
    contains(&robots, &["Disallow: /*?*filter=\n", "Disallow: /*?*price_min=\n", "Disallow: /*?*sort=\n"]);
}

#[tokio::test(flavor = "multi_thread")]
async fn imported_attributes_are_named_in_the_buyers_language_and_keep_their_keys() {
    let bench = Bench::start().await;
    change_settings(&bench, "/api/v2/settings", json!({"language": "de", "further_languages": []})).await.expect(200);
    for (title, vendor) in [("Coat", "Acme"), ("Vest", "Bolt")] {
        garment(&bench, title, 9_000, &[("Red", "S", 1)], json!({"attributes": {"Vendor": vendor}})).await;
    }

    contains(&page(&open(&bench, "/p/coat").await, 200), &[">Anbieter<"]);
    let list = page(&open(&bench, "/search?filter=Vendor:Acme&filter=Type:Hat").await, 200);
    contains(&list, &[">Anbieter: Acme ×<", ">Art: Hat ×<"]);
    let list = page(&open(&bench, "/search?filter=Vendor:Acme").await, 200);
    contains(&list, &[">Anbieter</summary>", "value=\"Vendor:Acme\" checked>", ">Anbieter: Acme ×<"]);

    let coat = bench.send(get("/api/v2/storefront/products/coat")).await.expect(200);
    assert_eq!(coat["attributes"], json!([{"name": "Vendor", "label": "Anbieter", "value": "Acme"}]));
    let found = bench.send(get("/api/v2/storefront/products?properties=1")).await.expect(200);
    let vendor = found["properties"].as_array().unwrap().iter().find(|one| one["name"] == "Vendor").unwrap();
    assert_eq!([&vendor["label"], &vendor["values"][0]["filter"]], ["Anbieter", "Vendor:Acme"]);
}

// caciobanu/improved-magento-layered-navigation#103, PrestaShop/PrestaShop#15608
#[tokio::test(flavor = "multi_thread")]
async fn paging_keeps_the_filters_in_both_directions() {
    let bench = Bench::start().await;
    let mut last = Value::Null;
    for number in 0..50 {
        let more = json!({"attributes": {"Kind": if number == 7 { "Black" } else { "Green" }}});
        last = product(&bench, &format!("Tea {number}"), &[(1_000 + number, 5)], more).await;
    }
    wait_for_search(&bench, &last).await;
    let mut addresses = vec!["/search?sort=price&filter=Kind%3AGreen".to_owned()];
    for number in 0..2 {
        let next = link(&page(&open(&bench, &addresses[number]).await, 200), "next");
        let html = page(&open(&bench, &next).await, 200);
        assert_eq!(link(&html, "prev"), addresses[number]);
        assert!(!html.contains("name=\"after"), "another filter begins on the first page");
        addresses.push(next);
    }
    assert_eq!(listed_titles(&bench, &addresses[2]).await, (vec!["Tea 49".to_owned()], None));
}

// Sylius/Sylius#2332, mailchimp/mc-magento2#43
#[tokio::test(flavor = "multi_thread")]
async fn a_variant_has_its_picture_and_its_named_options() {
    let bench = Bench::start().await;
    let (first, second) = ("ab".repeat(32), "cd".repeat(32));
    let variants =
        json!([{"code": "G", "price": money(5_900), "on_hand": 5, "options": ["Set of 2"], "picture": second}]);
    let more = json!({"options": ["Pack"], "variants": variants, "media": [{"hash": first}, {"hash": second}]});
    let sku = text(&product(&bench, "Glass", &[], more).await["variants"][0]["sku_id"]);
    let picture = format!("<img src=\"/media/{second}/1200\"");
    contains(&page(&open(&bench, "/p/glass").await, 200), &["Pack: <b>Set of 2</b>", &picture]);

    let draft = product(&bench, "Secret", &[(1, 1)], json!({"status": "DRAFT"})).await;
    let path = format!("/api/v2/storefront/variants?sku_ids={sku},{}", text(&draft["variants"][0]["sku_id"]));
    let options = json!([{"name": "Pack", "value": "Set of 2"}]);
    let named = json!([{"sku_id": sku, "name": "Glass, Set of 2", "title": "Glass", "options": options}]);
    assert_eq!(bench.send(get(&path)).await.expect(200)["data"], named);
}

#[tokio::test(flavor = "multi_thread")]
async fn kept_parts_of_pages_follow_every_change() {
    let bench = Bench::start().await;
    let id = category(&bench, "Clothes", None, "ACTIVE").await;
    let coat = garment(&bench, "Coat", 9_000, &[("Red", "S", 3)], json!({"category_ids": [id]})).await;
    contains(&page(&open(&bench, "/").await, 200), &["¥90.00", ">3 left<", ">Clothes<"]);
    let half = json!({"code": "HALF", "type": "PERCENT", "off_bps": 5_000, "scope": {"category_ids": [id]}});
    for (write, status, expected) in [
        (post("/api/v2/promotions", half), 201, "¥45.00"),
        (patch(&format!("/api/v2/products/{}", text(&coat["id"])), 1, json!({"title": "Cape"})), 200, ">Cape<"),
        (patch(&format!("/api/v2/categories/{id}"), 1, json!({"name": "Fashion"})), 200, ">Fashion<"),
    ] {
        bench.write(write).await.expect(status);
        // Before and after the index has the change.
        for _ in 0..2 {
            contains(&page(&open(&bench, "/").await, 200), &[expected]);
            bench.send(get("/api/v2/search/products")).await.expect(200);
        }
    }
}
