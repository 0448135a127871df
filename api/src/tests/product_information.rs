//! Promise: a crossed-out price is the lowest one of the 30 days before, and buyers get the facts about a
//! product that the merchant has entered or imported.

use agora_api_base::{
    kinds::{PriceCursor, PriceHistory},
    response::schema::merge,
    shared::prior_prices::PriorPrices,
};
use agora_domain::{
    SkuId, Uid,
    document::AUDIT_LEVEL,
    time::{DAY_MS, Timestamp},
};

use super::{console::load, imports::preview, reconciliations::shiftable_world, rules::create, *};

/// Creates a published product with one variant, and returns its SKU.
async fn product(bench: &Bench, title: &str, minor: i64, fields: Value) -> String {
    let variant = json!({"code": title, "price": money(minor), "on_hand": 50});
    let body = merge([json!({"title": title, "status": "ACTIVE", "variants": [variant]}), fields]);
    text(&bench.write(post("/api/v2/products", body)).await.expect(201)["variants"][0]["sku_id"])
}

async fn read(bench: &Bench, path: &str) -> Value {
    bench.send(get(&format!("/api/v2/{path}")).header("accept-language", "en")).await.expect(200)
}

async fn write(bench: &Bench, method: Method, path: &str, body: Value) -> Got {
    bench.write(ask(method, path).json(&body).header("if-match", "*")).await
}

async fn change_variant(bench: &Bench, slug: &str, fields: Value) -> Got {
    let stored = read(bench, &format!("products/{slug}")).await;
    let variant = merge([json!({"sku_id": stored["variants"][0]["sku_id"]}), fields]);
    let path = format!("/api/v2/products/{}", text(&stored["id"]));
    write(bench, Method::PATCH, &path, json!({"variants": [variant]})).await
}

async fn set_prices(bench: &Bench, slug: &str, own: i64, sale: Option<i64>) {
    let sale = sale.map(|minor| json!({"price": money(minor)}));
    change_variant(bench, slug, json!({"price": money(own), "sale": sale})).await.expect(200);
}

async fn page(bench: &Bench, path: &str) -> String {
    let got = load(bench, Method::GET, path, &[("accept-language", "en")]).await;
    assert_eq!(got.status, 200, "{path}");
    String::from_utf8(got.body.to_vec()).unwrap()
}

/// Waits until the history has everything that has happened.
async fn settle(bench: &Bench) {
    let rows = || bench.state.shop.read_local().unwrap();
    let index = rows().index();
    create(bench, "/api/v2/categories", json!({"name": format!("Mark {index}")})).await;

    let is_past =
        |_: &Value| rows().content::<PriceCursor>(PriceCursor::id()).unwrap().is_some_and(|one| one.after > index);
    bench.until("/api/v2/config/consumer-rules", is_past).await;
}

/// Each case is a slug, its price and the crossed-out one. Until the job has caught up, that may only be missing.
/// Report: kkarpieszuk/wc-price-history#125 (lists disagree with the product's page).
async fn check(bench: &Bench, cases: &[(&str, i64, Option<i64>)]) {
    for is_settled in [false, true] {
        if is_settled {
            settle(bench).await;
        }
        let list = read(bench, "storefront/products").await;
        for &(slug, price, crossed) in cases {
            let own = read(bench, &format!("storefront/products/{slug}")).await;
            let tile = list["data"].as_array().unwrap().iter().find(|tile| tile["slug"] == slug);
            for shown in [&own["variants"][0]].into_iter().chain(is_settled.then(|| tile.unwrap())) {
                let regular = shown["regular_price"]["amount"].as_i64();
                assert_eq!(shown["price"]["amount"], price, "{slug}");
                assert!(regular == crossed || (regular.is_none() && !is_settled), "{slug}: {shown}");
            }
        }
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn the_crossed_out_price_is_the_lowest_of_the_thirty_days_before_the_reduction() {
    let (world, clock) = shiftable_world();
    let bench = &Bench::in_world(ApiConfig::default(), world).await;
    bench.change_consumer_rules(json!({"prior_price_days": 30})).await;
    for slug in ["lamp", "cup", "pot", "vase", "tray", "fan", "jar"] {
        product(bench, slug, 6_999, json!({})).await;
    }
    let bowl = product(bench, "bowl", 6_999, json!({})).await;

    // iworks/omnibus#31: a product that had no price yet showed 0.00.
    product(bench, "mat", 0, json!({})).await;
    set_prices(bench, "mat", 900, None).await;
    set_prices(bench, "mat", 900, Some(800)).await;
    set_prices(bench, "lamp", 12_000, Some(7_999)).await;
    // iworks/omnibus#12 and kkarpieszuk/wc-price-history#193: the sale price itself was counted.
    set_prices(bench, "cup", 6_999, Some(5_000)).await;
    set_prices(bench, "tray", 9_000, None).await;
    set_prices(bench, "fan", 9_000, None).await;
    change_variant(bench, "fan", json!({"sellable": false})).await.expect(200);
    // iworks/omnibus#43: a sale that had not begun was counted.
    let in_days = |days: i64| Timestamp::from_ms(bench.state.shop.wall_ms() + days * DAY_MS);
    let planned = json!({"sale": {"price": money(4_000), "starts_at": in_days(10), "ends_at": in_days(11)}});
    change_variant(bench, "pot", planned).await.expect(200);
    let planned = json!({"sale": {"price": money(4_000), "starts_at": in_days(10)}});
    change_variant(bench, "vase", planned).await.expect(200);
    let flash = json!({"code": "FLASH", "sku_id": bowl, "price_minor": 900, "quota": 1});
    create(bench, "/api/v2/flash-sales", flash).await;
    check(
        bench,
        &[
            ("lamp", 7_999, None),
            ("cup", 5_000, Some(6_999)),
            ("pot", 6_999, None),
            ("mat", 800, Some(900)),
            ("bowl", 900, Some(6_999)),
        ],
    )
    .await;
    assert!(!page(bench, "/p/lamp").await.contains("120.00"));
    assert!(page(bench, "/p/cup").await.contains("Lowest price of the 30 days before: ¥69.99"));
    let lamp = text(&read(bench, "products/lamp").await["id"]);
    assert_eq!(read(bench, &format!("products/{lamp}/prior-prices")).await["variants"][0]["prior_price"], money(6_999));

    bench.place(&bench.account(1_000).await, &[(&bowl, 1)]).await.expect(201);
    check(bench, &[("bowl", 6_999, None)]).await;

    // The whole sale of the pot is in the leap, which also begins a new epoch.
    // iworks/omnibus#30 and #37: the period moved along with a running sale.
    clock.leap(bench, 31 * DAY_MS).await;
    set_prices(bench, "pot", 6_999, Some(3_000)).await;
    set_prices(bench, "tray", 9_000, Some(8_000)).await;
    set_prices(bench, "bowl", 6_999, Some(6_000)).await;
    check(
        bench,
        &[
            ("cup", 5_000, Some(6_999)),
            ("pot", 3_000, Some(4_000)),
            ("vase", 4_000, Some(6_999)),
            ("tray", 8_000, Some(9_000)),
            ("bowl", 6_000, Some(6_999)),
        ],
    )
    .await;

    // Unlike the tray, the fan was not offered at its higher price.
    change_variant(bench, "fan", json!({"sellable": true, "sale": {"price": money(8_000)}})).await.expect(200);
    change_variant(bench, "jar", json!({"compare_at_minor": 12_000, "compare_at_kind": "PRIOR"})).await.expect(200);
    check(bench, &[("fan", 8_000, None), ("jar", 6_999, None)]).await;

    // The history's last price is the present one, but a lower one came between.
    set_prices(bench, "cup", 6_999, Some(2_000)).await;
    set_prices(bench, "cup", 6_999, Some(5_000)).await;
    let of_other_list = read(bench, "storefront/products/vase").await;
    assert_eq!(of_other_list["variants"][0]["regular_price"], money(6_999));
    check(bench, &[("cup", 5_000, None)]).await;
    assert!(!is_stalled_in(bench, DAY_MS));
}

#[tokio::test(flavor = "multi_thread")]
async fn an_undone_price_is_no_reduction_and_a_low_one_still_counts() {
    let bench = &Bench::start().await;
    bench.change_consumer_rules(json!({"prior_price_days": 30})).await;
    product(bench, "cup", 1_000, json!({})).await;
    product(bench, "pot", 9_000, json!({})).await;
    bench.undo(&undo::change_all(bench, json!({"price": {"to_minor": 5_000}})).await).await;

    set_prices(bench, "pot", 9_000, Some(4_000)).await;
    check(bench, &[("cup", 1_000, None), ("pot", 4_000, Some(5_000))]).await;
}

#[tokio::test(flavor = "multi_thread")]
async fn prices_and_planned_sales_count_at_their_right_time_after_a_return() {
    let (world, clock) = shiftable_world();
    let bench = &Bench::in_world(ApiConfig::default(), world).await;
    bench.change_consumer_rules(json!({"prior_price_days": 30})).await;
    for slug in ["cup", "pot"] {
        product(bench, slug, 7_000, json!({})).await;
    }
    clock.leap(bench, 400 * DAY_MS).await;
    set_prices(bench, "cup", 9_000, None).await;
    settle(bench).await;
    bench.return_time(&clock, 400 * DAY_MS).await;

    let in_days = |days: i64| Timestamp::from_ms(bench.state.shop.wall_ms() + days * DAY_MS);
    let planned = json!({"sale": {"price": money(4_000), "starts_at": in_days(20), "ends_at": in_days(21)}});
    change_variant(bench, "pot", planned).await.expect(200);
    clock.leap(bench, 35 * DAY_MS).await;
    set_prices(bench, "cup", 9_000, Some(5_000)).await;
    set_prices(bench, "pot", 7_000, Some(3_000)).await;
    check(bench, &[("cup", 5_000, Some(9_000)), ("pot", 3_000, Some(4_000))]).await;
}

fn is_stalled_in(bench: &Bench, ms: i64) -> bool {
    let shop = &bench.state.shop;
    PriorPrices::are_stalled(&shop.read_local().unwrap(), shop.wall_ms() + ms).is_ok_and(|is_stalled| is_stalled)
}

#[tokio::test]
async fn a_history_that_nobody_records_is_reported_after_a_while() {
    let bench = &Bench::without_jobs().await;
    assert!(!is_stalled_in(bench, DAY_MS));

    bench.change_consumer_rules(json!({"prior_price_days": 30})).await;
    assert_eq!([0, DAY_MS].map(|ms| is_stalled_in(bench, ms)), [false, true]);
}

#[tokio::test(flavor = "multi_thread")]
async fn a_shop_that_turns_the_duty_on_gets_its_earlier_prices_and_promotions() {
    let (world, clock) = shiftable_world();
    let bench = &Bench::in_world(ApiConfig::default(), world).await;
    let (_, tea) = create(bench, "/api/v2/categories", json!({"name": "Tea"})).await;
    let (green_path, green) = create(bench, "/api/v2/categories", json!({"name": "Green", "parent_id": tea})).await;
    let sencha = product(bench, "sencha", 1_000, json!({"category_ids": [green]})).await;
    for slug in ["cup", "relic"] {
        product(bench, slug, 1_000, json!({})).await;
    }
    set_prices(bench, "relic", 1_000, Some(700)).await;
    clock.leap(bench, 70 * DAY_MS).await;

    let tenth = json!({"code": "TEA", "type": "PERCENT", "off_bps": 1_000, "scope": {"category_ids": [tea]}});
    let (promotion, _) = create(bench, "/api/v2/promotions", tenth).await;
    write(bench, Method::POST, &format!("{green_path}/move"), json!({"parent_id": null})).await.expect(200);
    bench.write(ask(Method::DELETE, &promotion).header("if-match", "*")).await.expect(200);
    let coupon = json!({"code": "FRIEND", "type": "PERCENT", "off_bps": 5_000, "needs_coupon": true});
    create(bench, "/api/v2/promotions", coupon).await;

    bench.change_consumer_rules(json!({"prior_price_days": 30})).await;
    check(bench, &[("relic", 700, None)]).await;
    let fifth = json!({"code": "ALL", "name": "20% off", "type": "PERCENT", "off_bps": 2_000});
    create(bench, "/api/v2/promotions", fifth).await;
    check(bench, &[("sencha", 800, Some(900)), ("cup", 800, Some(1_000)), ("relic", 560, Some(700))]).await;

    assert!(page(bench, "/p/cup").await.contains("20% off"));
    assert!(!page(bench, "/p/sencha").await.contains("20% off"));
    let cup = text(&read(bench, "products/cup").await["variants"][0]["sku_id"]);
    for (sku, hidden) in [(sencha, json!(["20% off"])), (cup, Value::Null)] {
        let lines = read(bench, &format!("storefront/variants?sku_ids={sku}")).await;
        assert_eq!(lines["data"][0]["unannounced_promotions"], hidden);
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn the_history_follows_mistakes_budgets_bundles_and_archives() {
    let (world, clock) = shiftable_world();
    let bench = &Bench::in_world(ApiConfig::default(), world).await;
    bench.change_consumer_rules(json!({"prior_price_days": 30})).await;
    let lamp = product(bench, "lamp", 1_000, json!({})).await;
    let cup = product(bench, "cup", 1_000, json!({})).await;
    let set = product(bench, "set", 0, json!({"variants": [{"code": "set", "price": money(2_000)}]})).await;
    let bundle = json!({"bundle": items(&[(&cup, 2)])});
    write(bench, Method::PUT, &format!("/api/v2/skus/{set}/policy"), bundle).await.expect(200);

    // The first mistake precedes the sale, and the second one interrupts it.
    for price_minor in [8, 80] {
        set_prices(bench, "lamp", 1_000, Some(price_minor)).await;
        set_prices(bench, "lamp", 1_000, Some(800)).await;
        check(bench, &[("lamp", 800, None)]).await;

        let dismissal = post(&format!("/api/v2/skus/{lamp}/dismiss-prior-price"), json!({"price_minor": price_minor}));
        bench.write(dismissal.clone()).await.expect(200);
        bench.write(dismissal).await.problem(404, "NOT_FOUND");
        check(bench, &[("lamp", 800, Some(1_000))]).await;
    }

    let scope = json!({"sku_ids": [cup, set]});
    let tenth = json!({"code": "TEN", "type": "PERCENT", "off_bps": 1_000, "scope": scope, "budget_minor": 200});
    create(bench, "/api/v2/promotions", tenth).await;
    check(bench, &[("cup", 900, Some(1_000)), ("set", 1_800, Some(2_000))]).await;
    bench.place(&bench.account(2_000).await, &[(&cup, 2)]).await.expect(201);
    check(bench, &[("cup", 1_000, None), ("set", 2_000, None)]).await;

    // The lower price of the archived product does not age. The next leader has only the stored history.
    let path = format!("/api/v2/products/{}", text(&read(bench, "products/set").await["id"]));
    bench.write(post(&format!("{path}/archive"), json!({}))).await.expect(200);
    settle(bench).await;
    bench.archive_feed().await;
    clock.leap(bench, 31 * DAY_MS).await;
    bench.write(post(&format!("{path}/publish"), json!({}))).await.expect(200);
    set_prices(bench, "set", 2_000, Some(1_500)).await;
    set_prices(bench, "cup", 1_000, Some(700)).await;
    check(bench, &[("lamp", 800, Some(1_000)), ("cup", 700, Some(1_000)), ("set", 1_500, Some(1_800))]).await;
}

#[tokio::test(flavor = "multi_thread")]
async fn an_import_during_an_upgrade_omits_what_older_nodes_cannot_store() {
    let bench = &Bench::at_level(AUDIT_LEVEL).await;
    let file = "Handle,Title,Status,Variant SKU,Variant Price,Variant Compare At Price\ntea,Tea,active,T,4.99,6.00\n";
    assert_eq!(bench.import("?currency=CNY", file).await["counts"]["created"], 1);
    assert_eq!(read(bench, "products/tea").await["variants"][0]["compare_at_minor"], Value::Null);
    change_variant(bench, "tea", json!({"content": "250 g"})).await.problem(503, "UPGRADING");
}

/// Report: iworks/omnibus#10 (a wrong minimum after many changes).
#[test]
fn a_history_is_small_and_never_overstates_the_prior_price() {
    let sku = SkuId(Uid(1));
    for is_rising in [false, true] {
        let price_at = |step: i64| if is_rising { 100 + step } else { 100 + step * step * 7_919 % 1_009 };
        let mut history = PriceHistory::default();
        for step in 0..400 {
            if !history.record(sku, Some(price_at(step)), step.unsigned_abs(), step * DAY_MS / 2) {
                continue;
            }
            let lowest = ((step - 60).max(0)..step).map(price_at).min();
            let prior = history.skus[&sku.to_string()].prior_minor(30);
            assert!(prior == lowest || (is_rising && prior.is_some() && prior < lowest), "{step}: {prior:?}");
        }

        assert!(!history.record(sku, Some(1), 398, 0), "a new leader repeats earlier prices");
        assert!(json!(history).to_string().len() < 4_000);
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn shopifys_compare_at_prices_and_measures_are_imported_and_exported() {
    let bench = &Bench::start().await;
    let file = |name: &str, grams: &str| {
        format!(
            "Handle,Title,Status,Variant SKU,Variant Price,Variant Compare At Price,Unit Price Total Measure,\
             Unit Price Total Measure Unit,Unit Price Base Measure,Unit Price Base Measure Unit\n\
             {name},{name},active,{name},4.99,6.00,{grams},g,100,g\n"
        )
    };
    let variant = async |slug: &str| read(bench, &format!("storefront/products/{slug}")).await["variants"][0].take();
    bench.import("?currency=CNY", file("plain", "250.0")).await;
    let shown = variant("plain").await;
    assert_eq!([&shown["regular_price"], &shown["price_per_unit"]], [&money(600), &money(200)]);

    bench.change_consumer_rules(json!({"prior_price_days": 30, "unit_prices": true})).await;
    let asked = bench.send(preview("?currency=CNY", file("odd", "some"))).await.expect(200);
    assert_eq!([&asked["questions"][1]["id"], &asked["issues"][0]["code"]], ["compare_at", "INVALID_NUMBER"]);
    for kind in ["prior", "recommended"] {
        bench.import(&format!("?currency=CNY&compare_at={kind}"), file(kind, "250")).await;
    }
    check(bench, &[("plain", 499, None), ("prior", 499, Some(600)), ("recommended", 499, None)]).await;
    assert_eq!(variant("recommended").await["recommended_price"], money(600));
    for path in ["/", "/p/plain"] {
        assert!(page(bench, path).await.contains("250\u{a0}g · ¥19.96/kg"), "{path}");
    }

    // A client that knows neither field keeps them.
    set_prices(bench, "prior", 499, Some(400)).await;
    check(bench, &[("prior", 400, Some(499))]).await;
    assert_eq!(variant("prior").await["price_per_unit"], money(1_600));

    for result in ["changed", "unchanged"] {
        let import = bench.import("?currency=CNY&update_prices=true", file("plain", "500")).await;
        assert_eq!(import["counts"][result], 1, "{import}");
    }
    let path = format!("/api/v2/products/{}", text(&read(bench, "products/prior").await["id"]));
    let facts =
        json!({"extra_delivery_days": 3, "withdrawal_exception": "SEALED", "safety_warnings": "Hot.\nFragile."});
    write(bench, Method::PATCH, &path, facts.clone()).await.expect(200);
    let exported = bench.send(get("/api/v2/exports/products?format=csv")).await;
    let again = bench.send(preview("", exported.body.to_vec())).await.expect(200);
    let body = &again["products"][1]["request"]["body"];
    let kept =
        json!({"compare_at_minor": 600, "compare_at_kind": "PRIOR", "content": "250 g", "content_base": "100 g"});
    assert_eq!(&merge([body.clone(), facts]), body);
    assert_eq!(merge([body["variants"][0].clone(), kept]), body["variants"][0]);

    for (name, kind, crossed) in [("unasked", "unknown", None), ("confirmed", "prior", Some(1_000))] {
        let woocommerce = format!(
            "ID,Type,SKU,Name,Published,Regular price,Sale price\n{},simple,{name},{name},1,10,8\n",
            name.len()
        );
        bench.import(&format!("?currency=CNY&compare_at={kind}"), woocommerce).await;
        check(bench, &[(name, 800, crossed)]).await;
    }

    change_variant(bench, "plain", json!({"content": "0 g"})).await.expect(400);
    change_variant(bench, "plain", json!({"content": null})).await.expect(200);
    assert!(variant("plain").await.get("price_per_unit").is_none());
}

#[tokio::test(flavor = "multi_thread")]
async fn a_product_names_its_manufacturer_warnings_and_delivery_time() {
    let bench = &Bench::start().await;
    let party =
        |name: &str| json!({"name": name, "postal_address": "1 Kiln Lane", "electronic_address": "a@example.com"});
    bench.write(post("/api/v2/manufacturers", party(" "))).await.expect(400);
    let maker = merge([party("<b>Kiln</b>"), json!({"country": "CN", "responsible_person": party("Import GmbH")})]);
    let (maker_path, maker) = create(bench, "/api/v2/manufacturers", maker).await;
    let zone = json!({"regions": ["*"], "first_fee_minor": 500, "delivery_days": {"min": 2, "max": 3}});
    let (_, fees) =
        create(bench, "/api/v2/shipping-templates", json!({"code": "ALL", "by": "QUANTITY", "zones": [zone]})).await;
    create(bench, "/api/v2/shipping-methods", json!({"code": "POST", "template_id": fees})).await;
    product(bench, "pot", 900, json!({"safety_warnings": "烫", "extra_delivery_days": 4})).await;

    assert_eq!(read(bench, "products?lacks=MANUFACTURER").await["data"][0]["slug"], "pot");
    let bulk = json!({"filter": {"lacks": "MANUFACTURER"}, "change": {"manufacturer_id": maker}});
    bench.write(post("/api/v2/bulk-changes", bulk)).await.expect(202);
    let stored = bench.until("/api/v2/products/pot", |pot| pot["manufacturer_id"] == maker).await;
    bench.write(ask(Method::DELETE, &maker_path).header("if-match", "*")).await.problem(409, "IN_USE");
    let id = text(&stored["id"]);
    let copy = bench.write(post(&format!("/api/v2/products/{id}/duplicate"), json!({}))).await.expect(201);
    assert_eq!(copy["manufacturer_id"], maker);
    assert_eq!(read(bench, "products?lacks=MANUFACTURER").await["data"], json!([]));

    // Both products of the file describe the manufacturer, and Shopify's file only names it.
    let other = &Bench::start().await;
    other.import("", bench.send(get("/api/v2/exports/products?format=csv")).await.body.to_vec()).await;
    other.import("?currency=CNY", "Handle,Title,Vendor,Variant SKU,Variant Price\ncup,Cup,<b>Kiln</b>,C,4.99\n").await;
    let makers = read(other, "manufacturers").await["data"].take();
    let products = read(other, "products").await["data"].take();
    assert_eq!([&makers[0]["country"], &makers[0]["responsible_person"]], [&json!("CN"), &party("Import GmbH")]);
    assert_eq!([0, 1, 2].map(|at| &products[at]["manufacturer_id"]), [&makers[0]["id"]; 3]);

    // The second request is that of a released client.
    let translation = format!("/api/v2/translations/{id}/en");
    for (version, texts) in [json!({"safety_warnings": "Gets hot (*)"}), json!({"name": "Pot"})].iter().enumerate() {
        bench
            .write(ask(Method::PUT, &translation).json(texts).header("if-match", &format!("\"v{version}\"")))
            .await
            .expect(200);
    }
    let shown = read(bench, "storefront/products/pot").await;
    assert_eq!(shown["safety_warnings"], "Gets hot (*)");
    assert_eq!(shown["responsible_person"], party("Import GmbH"));
    assert_eq!(shown["variants"][0]["deliveries"], json!([{"name": "POST", "delivery_days": {"min": 6, "max": 7}}]));
    let html = page(bench, "/p/pot").await;
    for part in ["&lt;b&gt;Kiln", "Import GmbH", "Gets hot (*)"] {
        assert!(html.contains(part), "{part}");
    }

    write(bench, Method::PATCH, &format!("/api/v2/products/{id}"), json!({"safety_warnings": "易碎"}))
        .await
        .expect(200);
    assert_eq!(read(bench, &format!("translations/{id}/en")).await["status"], "OUTDATED");

    for (texts, status, warnings) in [
        (json!({"name": "Teapot"}), "OUTDATED", "Gets hot (*)\n易碎"),
        (json!({"safety_warnings": "Fragile"}), "INCOMPLETE", "Fragile"),
    ] {
        bench.write(ask(Method::PUT, &translation).json(&texts).header("if-match", "*")).await.expect(200);
        assert_eq!(read(bench, &format!("translations/{id}/en")).await["status"], status);
        assert_eq!(read(bench, "storefront/products/pot").await["safety_warnings"], warnings);
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn a_british_shop_calls_its_tax_vat() {
    let bench = &Bench::start().await;
    bench.set_up_in("GB").await;
    let variant = json!({"code": "CUP", "price": {"amount": 900, "currency": "GBP"}});
    product(bench, "cup", 0, json!({"variants": [variant]})).await;
    assert!(page(bench, "/p/cup").await.contains(">incl. VAT"));
}

#[tokio::test]
async fn the_prices_of_a_small_business_claim_no_tax() {
    let bench = &Bench::start().await;
    bench.set_up_in("DE").await;
    assert_eq!(read(bench, "storefront/shop").await["price_note"]["includes_tax"], true);

    bench.change_tax_policy(json!({"small_business": true})).await;
    let note = read(bench, "storefront/shop").await["price_note"].take();
    assert_eq!([&note["includes_tax"], &note["is_small_business"]], [&Value::Null, &json!(true)]);
}
