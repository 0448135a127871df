//! Promise: a shop that imports the exports of another one equals it, and stock arrives at its location.

use std::collections::HashMap;

use agora_media::download::DownloadRules;
use axum::extract::Path;
use image::ImageFormat;

use super::{
    imports::{counts, preview, start},
    *,
};
use crate::tests::samples::{encoded, two_colours};

const SLUGS: [&str; 4] = ["tea", "set", "song", "soon"];

async fn create(bench: &Bench, what: &str, body: Value) -> Value {
    bench.write(post(&format!("/api/v2/{what}"), body)).await.expect(201)
}

async fn read(bench: &Bench, what: &str) -> Value {
    bench.send(get(&format!("/api/v2/{what}"))).await.expect(200)
}

async fn put(bench: &Bench, what: &str, version: u64, body: Value) {
    let request = ask(Method::PUT, &format!("/api/v2/{what}")).json(&body);
    bench.write(request.header("if-match", &format!("\"v{version}\""))).await.expect(200);
}

async fn add_north(bench: &Bench) -> Value {
    create(bench, "locations", json!({"code": "N1", "name": "North"})).await["id"].take()
}

async fn import_redirects(bench: &Bench, file: impl Into<Vec<u8>>) -> Value {
    bench.send(ask(Method::POST, "/api/v2/redirects/import").bytes(file)).await.expect(200)
}

/// Its values are from magento-engcom/import-export-improvements#61, medusajs/medusa#13397,
/// MukurtuCMS/Mukurtu-CMS#2029 and woocommerce/woocommerce#17479 (lists), YetiForceCompany/YetiForceCRM#47 and
/// OpenSlides/OpenSlides#3067 (markup), woocommerce/woocommerce#63730 (`90.750`), openfoodfacts/openfoodfacts-server#6782
/// and bowenliang123/markdown-exporter#73 (barcodes), and cgwire/kitsu#863 (`001`).
async fn fill(bench: &Bench, hashes: &[String]) {
    let north = add_north(bench).await;
    let top = create(bench, "categories", json!({"name": "Tea, > 5 years", "status": "HIDDEN"})).await;
    for (on, key) in [("variant", "swatch"), ("category", "banner")] {
        create(bench, "fields", json!({"on": on, "key": key, "type": "picture", "label": key})).await;
    }
    let green = json!({"name": "绿茶", "parent_id": top["id"], "fields": {"banner": hashes[2]}});
    let green = create(bench, "categories", green).await;
    let schedule = json!([{"at": "2090-11-10T16:00:00Z", "status": "ACTIVE"}]);
    create(bench, "categories", json!({"name": "Empty", "status": "HIDDEN", "schedule": schedule})).await;
    let tea = json!({
        "title": "=Grüner \"Tee\"", "slug": "tea", "description": "<p>a &amp; b</p>\n\n_x000D_; \"c\"", "status": "ACTIVE",
        "category_ids": [green["id"], top["id"]], "tags": ["a\\", "new, hot", "-10%"], "hidden": true,
        "attributes": {"a=b": "c = d, e", "Origin": "杭州"}, "external_id": "007", "tax_class": "food",
        "options": ["Size", "B", "C", "D", "E"],
        "media": [{"hash": hashes[0], "alt": ""}, {"hash": hashes[1], "alt": "Tin, open"}],
        "variants": [
            {
                "code": "90.750", "price": money(123_450), "on_hand": 12, "options": ["001", "1/2", "1E5", "TRUE", "+1"],
                "barcode": "06932169358293", "weight_g": 120, "picture": hashes[1], "can_backorder": true,
            },
            {"code": "0017", "price": money(0), "options": ["002", "", "x", "y", "z"], "weight_g": 0, "sellable": false},
        ],
    });
    let tea = create(bench, "products", tea).await["variants"][0]["sku_id"].take();
    let set = json!({"code": "SET", "price": money(900), "fields": {"swatch": hashes[3]}});
    let set = json!({"title": "Set", "status": "ACTIVE", "variants": [set]});
    let set = create(bench, "products", set).await["variants"][0]["sku_id"].take();
    let song = json!({"code": "SONG", "price": {"amount": 500, "currency": "JPY"}, "counts_stock": false, "needs_shipping": false});
    create(bench, "products", json!({"title": "Song", "variants": [song]})).await;
    create(bench, "products", json!({"title": "Soon", "options": ["Size"], "variants": []})).await;
    let cup = json!(bench.sku("CUP=1", 1_000, 3).await);
    let gone = bench.sku("GONE", 100, 0).await;
    bench.write(patch(&format!("/api/v2/skus/{gone}"), 1, json!({"listed": false}))).await.expect(200);
    for (sku, delta) in [(&tea, 7), (&cup, 2)] {
        let found = json!({"sku_id": sku, "location_id": north, "delta": delta});
        bench.write(post("/api/v2/stock/adjust", found)).await.expect(200);
    }
    let limits = json!({"purchase_cap_per_user": 5, "backorder_cap": 0, "presale_quota": 30});
    put(bench, &format!("skus/{}/policy", text(&tea)), 0, limits).await;
    let bundle = json!({"bundle": [{"sku_id": cup, "quantity": 2}, {"sku_id": tea, "quantity": 1}]});
    put(bench, &format!("skus/{}/policy", text(&set)), 0, bundle).await;
    let levels = json!([{"location_id": north, "quantity": 5}]);
    let fixed = json!({"mode": "MANUAL", "quantity": 4, "locations": levels, "low_threshold": 0});
    put(bench, &format!("stock/safety-policies/{}", text(&tea)), 0, fixed).await;
    put(bench, &format!("stock/safety-policies/{gone}"), 0, json!({"mode": "MANUAL", "low_threshold": 9})).await;
    let path = format!("skus/{}", text(&set));
    let version = read(bench, &path).await["version"].as_u64().unwrap();
    bench.write(patch(&format!("/api/v2/{path}"), version, json!({"name": "=Gift, boxed"}))).await.expect(200);
    let gold = json!({
        "code": "GOLD", "name": "Gold, members", "customer_levels": ["GOLD", "VIP"], "agent_tiers": ["A1"],
        "starts_at": "2020-01-01T08:30:00Z", "ends_at": "2090-01-01T00:00:00Z",
    });
    let gold = create(bench, "price-lists", gold).await;
    let prices = json!({"prices": [
        {"sku_id": tea, "min_quantity": 10, "price_minor": 4_000}, {"sku_id": cup, "min_quantity": 1, "price_minor": 900},
    ]});
    put(bench, &format!("price-lists/{}/prices", text(&gold["id"])), 1, prices).await;
    create(bench, "price-lists", json!({"code": "NEXT", "name": "Next", "currency": "EUR", "status": "PAUSED"})).await;
    create(bench, "redirects", json!({"from": "/old,茶", "to": "/p/tea?a=1;b"})).await;
}

/// Removes times and versions, and sorts the lists that are in the order of ids.
fn strip(value: &mut Value) {
    match value {
        Value::Array(items) => items.iter_mut().for_each(strip),
        Value::Object(fields) => {
            fields.retain(|name, _| {
                !["created_at", "updated_at", "version", "index"].iter().any(|end| name.ends_with(end))
            });
            for (name, field) in fields {
                strip(field);
                if let Some(items) = field.as_array_mut().filter(|_| name == "data" || name == "prices") {
                    items.sort_by_key(Value::to_string);
                }
            }
        }
        _ => {}
    }
}

/// Returns the responses about the catalogue, with names in place of ids.
async fn contents(bench: &Bench) -> Value {
    let (mut all, mut names) = (json!({}), Vec::new());
    for (what, name) in [
        ("skus", "sku_code"),
        ("categories", "name"),
        ("price-lists", "code"),
        ("locations", "code"),
        ("redirects", "from"),
    ] {
        all[what] = read(bench, what).await;
        names.extend(all[what]["data"].as_array().unwrap().iter().map(|one| (text(&one["id"]), text(&one[name]))));
    }
    for (id, code) in names.iter().filter(|(id, _)| id.starts_with("sku_")) {
        let safety = read(bench, &format!("stock/safety-policies/{id}")).await;
        all[code] = json!([
            read(bench, &format!("skus/{id}/policy")).await,
            read(bench, &format!("skus/{id}/stock")).await,
            safety
        ]);
    }
    for slug in SLUGS {
        all[slug] = read(bench, &format!("products/{slug}")).await;
        names.push((text(&all[slug]["id"]), slug.to_owned()));
    }
    let mut shown = all.to_string();
    for (id, name) in &names {
        if let Some((_, bare)) = id.split_once('_') {
            shown = shown.replace(bare, name);
        }
    }
    let mut all: Value = serde_json::from_str(&shown).unwrap();
    strip(&mut all);
    all
}

#[tokio::test(flavor = "multi_thread")]
async fn a_shop_that_imports_the_exports_equals_the_one_that_wrote_them() {
    let old = Bench::start().await;
    let (mut hashes, mut pictures) = (Vec::new(), HashMap::new());
    for width in [30, 40, 50, 60] {
        let picture = encoded(two_colours(width, 20), ImageFormat::Png);
        let upload = ask(Method::POST, "/api/v2/files?name=a.png").bytes(picture.clone());
        let hash = text(&old.write(upload).await.expect(201)["hash"]);
        pictures.insert(hash.clone(), picture);
        hashes.push(hash);
    }
    let shown = axum::routing::get(move |Path(hash): Path<String>| std::future::ready(pictures[&hash].clone()));
    let listener = tokio::net::TcpListener::bind("127.0.0.1:0").await.unwrap();
    let port = listener.local_addr().unwrap().port();
    tokio::spawn(async move { axum::serve(listener, Router::new().route("/media/{hash}", shown)).await });
    fill(&old, &hashes).await;
    let expected = contents(&old).await;

    for format in ["csv", "xlsx", "ndjson"] {
        let export = async |what: &str| {
            let complete = if what == "redirects" { "" } else { "&complete=1" };
            let request = get(&format!("/api/v2/exports/{what}?format={format}{complete}"));
            old.send(request.header("host", &format!("127.0.0.1:{port}"))).await.body.to_vec()
        };
        let downloads = DownloadRules { ports: vec![port], private_networks: true };
        let media = crate::MediaConfig { downloads, ..crate::MediaConfig::default() };
        let new = Bench::with(ApiConfig { media, ..ApiConfig::default() }).await;
        add_north(&new).await;
        // odoo/odoo#29213: the second time makes no copies.
        for _ in 0..2 {
            for what in ["products", "prices"] {
                let import = new.import("?pictures=true", export(what).await).await;
                let problems = new.problems(&import).await;
                assert_eq!(import["status"], "COMPLETED", "{format}: {import}");
                let is_about_settings =
                    |one: &Value| one["code"] == "UNKNOWN_TAX_CLASS" || one["code"] == "SETTING_ADDED";
                assert!(problems.iter().all(is_about_settings), "{format}: {problems:?}");
            }
            let redirects = import_redirects(&new, export("redirects").await).await;
            assert_eq!((&redirects["problems"], &redirects["missing_pages"]), (&json!([]), &json!([])), "{format}");
            assert_eq!(contents(&new).await, expected, "{format}");
            assert_eq!(read(&new, "files").await["data"].as_array().unwrap().len(), hashes.len(), "{format}");
        }
    }
}

async fn exported(bench: &Bench, what: &str) -> Vec<u8> {
    bench.send(get(&format!("/api/v2/exports/{what}"))).await.body.to_vec()
}

/// magento/magento2#20282
#[tokio::test(flavor = "multi_thread")]
async fn former_addresses_of_products_and_categories_move_with_the_redirects() {
    let (old, new) = (Bench::start().await, Bench::start().await);
    let mugs = text(&create(&old, "categories", json!({"name": "Mugs"})).await["id"]);
    old.write(patch(&format!("/api/v2/categories/{mugs}"), 1, json!({"name": "Cups"}))).await.expect(200);
    let variant = json!({"code": "T", "price": money(1)});
    let tea = json!({"title": "Tea", "status": "ACTIVE", "category_ids": [mugs], "variants": [variant]});
    let path = format!("/api/v2/products/{}", text(&create(&old, "products", tea).await["id"]));
    for (version, slug) in [(1, "green"), (2, "longjing"), (3, "green")] {
        old.write(patch(&path, version, json!({"slug": slug}))).await.expect(200);
    }
    new.import("", exported(&old, "products?complete=1").await).await;
    for (bench, created) in [(&new, 3), (&new, 0), (&old, 0)] {
        let result = import_redirects(bench, exported(&old, "redirects").await).await;
        assert_eq!(json!([result["created"], result["problems"], result["missing_pages"]]), json!([created, [], []]));
    }
    for bench in [&old, &new] {
        let cups = text(&read(bench, "categories").await["data"][0]["id"]).replace("cat_", "/c/cups-");
        let former = mugs.replace("cat_", "/c/mugs-");
        for (from, to) in [("/p/tea", "/p/green"), ("/products/longjing", "/p/green"), (former.as_str(), cups.as_str())]
        {
            let moved = super::console::load(bench, Method::GET, from, &[("accept", "text/html")]).await;
            assert_eq!(moved.header("location"), Some(to), "{from}");
        }
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn a_calculated_safety_stock_moves_as_its_terms() {
    let (old, new) = (Bench::start().await, Bench::start().await);
    let terms = json!({
        "mode": "DYNAMIC", "service_level": 0.975, "lead_time_days": 4, "window_days": 14, "quantity_max": 10,
        "low_threshold": 2,
    });
    put(&old, &format!("stock/safety-policies/{}", old.sku("A", 500, 9).await), 0, terms.clone()).await;
    for bench in [&new, &new, &old] {
        let import = bench.import("", exported(&old, "products?complete=1").await).await;
        assert_eq!(codes(bench, &import).await, [""; 0]);
    }
    let sku = text(&read(&new, "skus/by-code/A").await["id"]);
    let policy = read(&new, &format!("stock/safety-policies/{sku}")).await;
    for (name, value) in terms.as_object().unwrap() {
        assert_eq!(&policy[name], value, "{name}");
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn safety_stock_needs_valid_cells_a_new_sku_and_the_permission_for_stock() {
    let bench = Bench::start().await;
    add_north(&bench).await;
    bench.sku("OLD", 500, 0).await;
    let file = |code: &str, end: &str| {
        format!("{OWN},Safety stock,Service level,Lead time (days)\n{code},{code},,{code},5.00,CNY,{end}\n")
    };
    for (code, end, problem) in [
        ("A", "many,,", "INVALID_NUMBER"),
        ("B", ",0.5,4", "INVALID_NUMBER"),
        ("C", ",0.95,", "INVALID_NUMBER"),
        ("D", "N1=2,0.95,4", "INVALID_NUMBER"),
        ("E", "South=2,,", "UNKNOWN_LOCATION"),
        ("OLD", "N1=2,,", "POLICY_DIFFERS"),
    ] {
        assert_eq!(codes(&bench, &bench.import("", file(code, end)).await).await, [problem], "{end}");
    }
    let token = bench.signed_in_as("CATALOG").await;
    bench.write(sign_in::with(start("", file("F", "N1=2,,")), &token)).await.problem(403, "FORBIDDEN");
}

async fn add_gold(bench: &Bench) {
    let levels = json!({"levels": [{"code": "GOLD", "name": "Gold", "min_growth": 20}]});
    bench.write(patch("/api/v2/config/levels", 1, levels)).await.expect(200);
}

/// Returns the response about each customer, without what belongs to one shop.
async fn customers(bench: &Bench) -> Value {
    let mut all = json!({});
    for row in bench.exported_rows("customers", "").await {
        let mut customer = read(bench, &format!("customers/{}", text(&row["customer_id"]))).await;
        strip(&mut customer);
        customer["customer_since"] = customer["imported"]["customer_since"].take();
        customer.as_object_mut().unwrap().retain(|name, _| !["id", "imported", "wallets"].contains(&name.as_str()));
        all[text(&row["email"])] = customer;
    }
    all
}

/// magento/magento2#21914 (a second address), magento/magento2#36409 (a column without effect) and
/// PrestaShop/PrestaShop#27677 (the group).
#[tokio::test(flavor = "multi_thread")]
async fn customers_move_with_all_but_their_money() {
    let old = Bench::start().await;
    add_gold(&old).await;
    let file = "Email,Name,Created at,Country,City,Address,Zip,Billing name,Billing address,Billing country\n\
                ada@example.com,Ada,2020-01-02T03:04:05Z,DE,Dresden,Am Markt 1,01067,\"Bo, \"\"B\"\"\",Ring 2,AT\n\
                cy@example.com,Cy,2021-01-02T03:04:05Z,,,,,,,\n";
    old.import("?mode=customers", file).await;
    for row in old.exported_rows("customers", "").await {
        let (id, is_ada) = (text(&row["customer_id"]), row["name"] == "Ada");
        let change = if is_ada {
            json!({"level": "GOLD", "tags": ["a, b", "c; d"], "note": "=Calls\nfirst", "accepts_marketing": true})
        } else {
            json!({"status": "DISABLED", "tags": ["Gold"], "accepts_sms_marketing": false})
        };
        old.write(ask(Method::PATCH, &format!("/api/v2/customers/{id}")).json(&change)).await.expect(200);
        for amount in [money(1_250), json!({"amount": 300, "currency": "JPY"})] {
            let credit = json!({"amount": amount, "reason": "top up"});
            old.write(post(&format!("/api/v2/wallets/{id}/adjust"), credit)).await.expect(200);
        }
    }
    let expected = customers(&old).await;
    assert_eq!(expected["ada@example.com"]["addresses"].as_array().unwrap().len(), 2);

    for format in ["csv", "xlsx", "ndjson"] {
        let (new, file) = (Bench::start().await, exported(&old, &format!("customers?format={format}")).await);
        let issues = new.send(preview("", file.clone())).await.expect(200)["issues"].take();
        let issue = |code: &str| issues.as_array().unwrap().iter().find(|issue| issue["code"] == code).unwrap();
        assert_eq!(issue("UNKNOWN_LEVEL")["value"], "GOLD", "{format}");
        assert_eq!(issue("WALLET_NOT_CREDITED")["value"], "25.00 CNY, 600 JPY", "{format}");
        add_gold(&new).await;
        for outcome in [[2, 0, 0, 0], [0, 0, 2, 0]] {
            let import = new.import("", file.clone()).await;
            assert_eq!(counts(&import), outcome, "{format}");
            assert_eq!(codes(&new, &import).await, ["WALLET_NOT_CREDITED"], "{format}");
            assert_eq!(customers(&new).await, expected, "{format}");
        }
        for row in new.exported_rows("customers", "").await {
            assert_eq!((row["wallet"].as_f64(), &row["other_wallets"]), (Some(0.0), &json!("")), "{format}");
        }
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn a_registered_customer_is_preferred_to_the_guest_with_the_same_address() {
    let (guest, registered) = ("a,Guest,0,0,,ada@example.com,GUEST,no", "b,Ada,0,0,,ada@example.com,REGISTERED,yes");
    let bench = Bench::start().await;
    for [first, second] in [[guest, registered], [registered, guest]] {
        let file = format!(
            "customer_id,name,spent,wallet,last_order_at,email,registration,accepts_marketing\n{first}\n{second}\n"
        );
        let shown = bench.send(preview("", file)).await.expect(200);
        let (customer, issue) = (&shown["customers"][0], &shown["issues"][0]);
        let found = json!([customer["name"], customer["accepts_marketing"], issue["code"]]);
        assert_eq!(found, json!(["Ada", false, "DUPLICATE_CUSTOMER"]));
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn only_another_shop_creates_an_exported_price_list() {
    let bench = Bench::start().await;
    let sku = bench.sku("A", 500, 0).await;
    for (id, lists) in [(&*sku, 0), ("sku_00000000000000000000000001", 1)] {
        let file = format!(
            "SKU,Price list,Price,Exported price,Currency,List name,List status,SKU id\nA,GOLD,4.00,4.00,CNY,Gold,ACTIVE,{id}\n"
        );
        assert_eq!(bench.send(preview("", file.clone())).await.expect(200)["counts"]["price_lists"], lists);
        bench.import("", file).await;
        assert_eq!(json!(read(&bench, "price-lists").await["data"].as_array().unwrap().len()), lists);
    }
}

/// Returns the units of a SKU at the default location and at `N1`.
async fn units(bench: &Bench, code: &str) -> [u64; 2] {
    let rows = bench.exported_rows("products", "&complete=1").await;
    let row = rows.iter().find(|row| row["SKU"] == code).unwrap();
    let north = text(&row["Stock by location"]).strip_prefix("N1=").map_or(0, |units| units.parse::<u64>().unwrap());
    [row["Stock"].as_u64().unwrap() - north, north]
}

#[tokio::test(flavor = "multi_thread")]
async fn new_products_get_their_stock_at_each_location() {
    let bench = Bench::start().await;
    bench.import("?currency=CNY", "SKU,Name,Price,Warehouse,Stock\nA,A,5,North,7\nA,A,5,South,3\n").await;
    assert_eq!(units(&bench, "A").await, [10, 0], "the only location gets all units");
    add_north(&bench).await;
    for (code, file) in [
        ("B", "SKU,Name,Price,Warehouse,Stock\nB,B,5,North,7\nB,,,default,3\n"),
        ("C", "SKU,Name,Price,Stock: default,Stock at North\nC,C,5,3,7\n"),
        ("D", "Artikelnummer;Bezeichnung;Preis;Bestand (default);Bestand (N1)\nD;D;5;3;7\n"),
    ] {
        for expected in [[1, 0, 0, 0], [0, 0, 1, 0]] {
            assert_eq!(counts(&bench.import("?currency=CNY", file).await), expected, "{file}");
            assert_eq!(units(&bench, code).await, [3, 7], "{file}");
        }
    }
    bench.import("", "SKU,Stock: default,Stock: North\nC,,9\n").await;
    assert_eq!(units(&bench, "C").await, [3, 9]);

    let unknown = "SKU,Name,Price,Stock: South,Stock: North\nE,E,5,3,7\n";
    let shown = bench.send(preview("?currency=CNY", unknown)).await.expect(200);
    let import = bench.import("?currency=CNY", unknown).await;
    for problem in [&shown["issues"][0], &bench.problems(&import).await[0]] {
        assert_eq!((&problem["code"], &problem["value"]), (&json!("UNKNOWN_LOCATION"), &json!("South")));
    }
    assert_eq!(units(&bench, "E").await, [0, 7]);
}

async fn codes(bench: &Bench, import: &Value) -> Vec<String> {
    bench.problems(import).await.iter().map(|problem| text(&problem["code"])).collect()
}

#[tokio::test(flavor = "multi_thread")]
async fn a_location_that_is_added_later_gets_the_units_that_are_missing() {
    let bench = Bench::start().await;
    let file = |code: &str| format!("SKU,Name,Price,Warehouse,Stock\n{code},Cup,5,default,3\n{code},Cup,5,North,7\n");
    bench.import("?currency=CNY", file("SUMMED")).await;
    create(&bench, "locations", json!({"code": "S1", "name": "South"})).await;
    assert_eq!(codes(&bench, &bench.import("?currency=CNY", file("LATE")).await).await, ["UNKNOWN_LOCATION"]);
    add_north(&bench).await;
    for expected in [[0, 1, 0, 0], [0, 0, 1, 0]] {
        assert_eq!(counts(&bench.import("?currency=CNY", file("LATE")).await), expected);
        assert_eq!(units(&bench, "LATE").await, [3, 7]);
    }
    assert_eq!(codes(&bench, &bench.import("?currency=CNY", file("SUMMED")).await).await, ["STOCK_ELSEWHERE"]);
    assert_eq!(units(&bench, "SUMMED").await, [10, 0]);
}

#[tokio::test(flavor = "multi_thread")]
async fn a_column_that_names_no_location_is_not_added_to_the_stock_without_an_answer() {
    let bench = Bench::start().await;
    let file = "SKU,Name,Price,Stock: default,Stock: Last year\nA,Cup,5,3,7\n";
    let shown = bench.send(preview("?currency=CNY", file)).await.expect(200);
    assert_eq!([3_usize, 4].map(|at| shown["table"]["columns"][at]["is_open"] == true), [false, true]);
    bench.write(start("?currency=CNY", file)).await.problem(400, "VALIDATION_FAILED");
    bench.import("?currency=CNY&map=5%3Dignore", file).await;
    assert_eq!(units(&bench, "A").await, [3, 0]);
}

const OWN: &str = "Product id,Title,Option 1 value,SKU,Price,Currency";

#[tokio::test(flavor = "multi_thread")]
async fn stock_at_locations_and_of_bare_skus_needs_the_permission_for_stock_after_the_setup() {
    let bench = Bench::start().await;
    let setup = json!({"country": "CN", "currency": "CNY", "time_zone": "Asia/Shanghai"});
    bench.write(post("/api/v2/setup", setup)).await.expect(200);
    let token = bench.signed_in_as("CATALOG").await;
    for (end, status) in [("3,N1=2,", 403), ("3,,sku", 403), (",,", 202)] {
        let file = format!("{OWN},Stock,Stock by location,Row type\na,Cup,,A,5.00,CNY,{end}\n");
        bench.write(sign_in::with(start("", file), &token)).await.expect(status);
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn limits_are_written_before_pictures_are_downloaded() {
    let (arrivals, mut arrived) = tokio::sync::mpsc::unbounded_channel();
    let stalled = axum::routing::get(move || {
        let _ = arrivals.send(());
        std::future::pending::<()>()
    });
    let listener = tokio::net::TcpListener::bind("127.0.0.1:0").await.unwrap();
    let port = listener.local_addr().unwrap().port();
    tokio::spawn(async move { axum::serve(listener, Router::new().route("/a.png", stalled)).await });
    let downloads = DownloadRules { ports: vec![port], private_networks: true };
    let media = crate::MediaConfig { downloads, ..crate::MediaConfig::default() };
    let bench = Bench::with(ApiConfig { media, ..ApiConfig::default() }).await;
    let file = format!("{OWN},Limit per customer,Pictures\na,Cup,,A,5.00,CNY,2,http://127.0.0.1:{port}/a.png\n");
    bench.write(start("?pictures=true", file)).await.expect(202);
    tokio::time::timeout(std::time::Duration::from_secs(60), arrived.recv()).await.unwrap();
    assert_eq!(bench.exported_rows("products", "").await[0]["Limit per customer"], 2);
}

#[tokio::test(flavor = "multi_thread")]
async fn an_existing_sku_without_the_limits_of_the_file_has_a_warning() {
    let bench = Bench::start().await;
    bench.sku("A", 500, 0).await;
    let import = bench.import("", format!("{OWN},Limit per customer\na,Cup,,A,5.00,CNY,2\n")).await;
    assert_eq!(codes(&bench, &import).await, ["POLICY_DIFFERS"]);
}

#[tokio::test(flavor = "multi_thread")]
async fn only_a_complete_export_has_rows_that_are_no_products_or_prices() {
    let bench = Bench::start().await;
    bench.sku("A", 500, 0).await;
    create(&bench, "categories", json!({"name": "Cups"})).await;
    create(&bench, "price-lists", json!({"code": "NEXT", "name": "Next"})).await;
    for (table, query, rows) in
        [("products", "", 0), ("products", "&complete=1", 2), ("prices", "", 1), ("prices", "&complete=1", 2)]
    {
        assert_eq!(bench.exported_rows(table, query).await.len(), rows, "{table}{query}");
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn a_price_list_without_prices_does_not_come_back_under_its_former_code() {
    let bench = Bench::start().await;
    bench.sku("A", 500, 0).await;
    let list = create(&bench, "price-lists", json!({"code": "NEXT", "name": "Next"})).await;
    let file = bench.send(get("/api/v2/exports/prices?complete=1")).await.body.to_vec();
    let path = format!("/api/v2/price-lists/{}", text(&list["id"]));
    bench.write(patch(&path, 1, json!({"code": "LATER"}))).await.expect(200);
    let import = bench.import("", file).await;
    assert_eq!(bench.problems(&import).await[0]["code"], "LIST_LEFT_OUT");
    assert_eq!(read(&bench, "price-lists").await["data"].as_array().unwrap().len(), 1);
}

#[tokio::test(flavor = "multi_thread")]
async fn a_price_list_is_paused_if_a_column_of_its_terms_is_missing() {
    let bench = Bench::start().await;
    bench.sku("A", 500, 0).await;
    let file = "SKU,Price list,Minimum quantity,Price,Exported price,Currency,List name,Agent tiers,Starts at,Ends at,\
                List status\nA,GOLD,1,4.00,4.00,CNY,Gold,,,,ACTIVE\n";
    assert_eq!(codes(&bench, &bench.import("", file).await).await, ["LIST_PAUSED"]);
    assert_eq!(read(&bench, "price-lists").await["data"][0]["status"], "PAUSED");
}

#[tokio::test(flavor = "multi_thread")]
async fn a_preview_checks_the_terms_of_price_lists() {
    let bench = Bench::start().await;
    let file = "SKU,Price list,Price,Exported price,Currency,Ends at,List status\nA,GOLD,4.00,4.00,CNY,soon,PAUSED\n";
    let problem = bench.send(preview("", file)).await.expect(200)["issues"][0].take();
    assert_eq!((&problem["code"], &problem["row"]), (&json!("INVALID_PRICE_LIST"), &json!(2)));
}

#[tokio::test(flavor = "multi_thread")]
async fn an_unedited_shopify_inventory_is_the_stock_of_skus_that_never_had_any() {
    let bench = Bench::start().await;
    add_north(&bench).await;
    bench.sku("NEW", 500, 0).await;
    bench.sku("OLD", 500, 1).await;
    let file = "Handle,Option1 Value,SKU,Location,On hand (current),On hand (new)\n\
                a,,NEW,North,7,\na,,NEW,default,3,\nb,,OLD,default,9,\n";
    assert_eq!(counts(&bench.import("", file).await), [0, 1, 1, 0]);
    assert_eq!((units(&bench, "NEW").await, units(&bench, "OLD").await), ([3, 7], [1, 0]));
}

/// dweeves/magmi-git#529
#[tokio::test(flavor = "multi_thread")]
async fn a_workbook_that_was_imported_without_its_zeros_makes_no_copies() {
    let bench = Bench::start().await;
    let workbook: &[u8] = include_bytes!("../../files/tests/files/zeros-by-format.xlsx");
    let first = bench.send(preview("?currency=CNY", workbook)).await.expect(200)["products"][0].take();
    assert_eq!(first["variants"][0]["sku_code"], "000458");
    create(&bench, "products", json!({"title": first["title"], "variants": [{"code": "458", "price": money(1)}]}))
        .await;
    let shown = bench.send(preview("?currency=CNY", workbook)).await.expect(200);
    let import = bench.import("?currency=CNY", workbook).await;
    for problems in [shown["issues"].as_array().unwrap(), &bench.problems(&import).await] {
        assert!(
            problems.iter().any(|one| one["code"] == "LEADING_ZEROS" && one["effect"] == "SKIPPED"),
            "{problems:?}"
        );
    }
    assert_eq!(bench.send(get("/api/v2/skus/by-code/000458")).await.status, 404);

    let other = "SKU,Name,Price\n0458,Another,5\n";
    assert_eq!(bench.send(preview("?currency=CNY", other)).await.expect(200)["issues"][0]["effect"], "KEPT");
    assert_eq!(counts(&bench.import("?currency=CNY", other).await), [1, 0, 0, 0]);
}

#[tokio::test(flavor = "multi_thread")]
async fn a_redirect_to_a_missing_page_has_a_warning() {
    let bench = Bench::start().await;
    create(&bench, "products", json!({"title": "Tea", "variants": [{"code": "T", "price": money(1)}]})).await;
    let category = text(&create(&bench, "categories", json!({"name": "Cups"})).await["id"]);
    let (page, of_old_shop) = (category.replace("cat_", "/c/cups-"), "/c/cups-00000000000000000000000001");
    let pages =
        ["/", "/p/tea", "/products/tea", "/collections/cups", &page, of_old_shop, "/old/0", "https://a.example/x"];
    for (number, to) in pages.into_iter().chain(["/p/coffee", "/pages/tea", "/collections/pots"]).enumerate() {
        let redirect = create(&bench, "redirects", json!({"from": format!("/old/{number}"), "to": to})).await;
        assert_eq!(redirect["warnings"][0]["code"] == "MISSING_PAGE", number >= pages.len(), "{to}");
    }
    let moved = super::console::load(&bench, Method::GET, of_old_shop, &[("accept", "text/html")]).await;
    assert_eq!(moved.header("location"), Some(&*page));
    let result = import_redirects(&bench, "/a,/b\n/b,/p/tea\n/c,/p/coffee\n").await;
    let missing = result["missing_pages"].as_array().unwrap();
    assert_eq!((&result["created"], missing.len(), &missing[0]["row"]), (&json!(3), 1, &json!(3)));
}
