//! Promise: goods are sold here as in the former shop, and no fact of a file is lost without a word.

use agora_domain::catalogue::PriceList;

use super::{
    console::load,
    imports::{counts, preview, start},
    *,
};

const CNY: &str = "?currency=CNY";
const SIGN: &str = "handleId,fieldType,name,sku,price,visible,inventory,cost,customTextField1,customTextCharLimit1,customTextMandatory1\n\
                    a,Product,Sign,SIGN,25.0,true,InStock,4.0,Name on the sign,40,true\n\
                    b,Product,Nail,NAIL,1.0,true,InStock,,,,\n";

async fn read(bench: &Bench, path: &str) -> Value {
    bench.send(get(&format!("/api/v2/{path}"))).await.expect(200)
}

async fn sku(bench: &Bench, code: &str) -> String {
    text(&read(bench, &format!("skus/by-code/{code}")).await["id"])
}

async fn codes(bench: &Bench, import: &Value) -> Vec<String> {
    bench.problems(import).await.iter().map(|problem| text(&problem["code"])).collect()
}

/// Imports an export of one shop into another.
async fn copy(from: &Bench, to: &Bench, export: &str) {
    let file = from.send(get(&format!("/api/v2/exports/{export}"))).await.body.to_vec();
    let import = to.import(CNY, file).await;
    assert_eq!(import["errors"], 0, "{:?}", to.problems(&import).await);
}

#[tokio::test(flavor = "multi_thread")]
async fn rare_warnings_come_before_frequent_ones_and_tax_free_goods_stay_so() {
    let bench = &Bench::start().await;
    let mut file = "Handle,Title,Option1 Value,Variant SKU,Variant Price,Variant Taxable,Gift Card,Status\n".to_owned();
    file.extend((0..1_010).map(|number| format!("b{},Bead,{number},,1,true,false,active\n", number / 250)));
    file.push_str("bread,Bread,,BREAD,10,false,false,active\ncard,Card,,CARD,25,true,true,active\n");

    let shown = bench.send(preview("?currency=CNY&products=0", file.as_str())).await.expect(200);
    let import = bench.import(CNY, file).await;
    assert_eq!(counts(&import), [7, 0, 0, 0], "{import}");
    for issues in [shown["issues"].clone(), json!(bench.problems(&import).await)] {
        let first = [0, 1, 2].map(|at: usize| format!("{} {}", text(&issues[at]["code"]), issues[at]["count"]));
        assert_eq!(first, ["SETTING_ADDED 1", "GIFT_CARD 1", "MISSING_SKU 1010"]);
    }

    let class = &read(bench, "config/tax").await["classes"][0];
    assert_eq!(class["code"], read(bench, "products/bread").await["tax_class"]);
    assert_eq!(class["rates"][0]["rate_ppm"], 0);
}

#[tokio::test(flavor = "multi_thread")]
async fn a_preview_of_prices_shows_those_that_they_replace() {
    let bench = &Bench::start().await;
    bench.import(CNY, SIGN).await;

    let file = "SKU,Price\nSIGN,250\nOTHER,3\n";
    let shown = bench.send(preview("?currency=CNY&mode=changes", file)).await.expect(200);
    assert_eq!(shown["price_rows"][0]["current_price"]["amount"], 2_500, "{shown}");
    assert_eq!(shown["price_rows"][1]["current_price"], Value::Null);
}

#[tokio::test(flavor = "multi_thread")]
async fn products_that_share_a_sku_arrive_and_get_their_own_stock() {
    let bench = &Bench::start().await;
    let products = "Handle,Title,Variant SKU,Variant Inventory Tracker,Variant Price\nash,Ash,R,shopify,99\noak,Oak,R,shopify,119\n";
    assert_eq!(codes(bench, &bench.import(CNY, products).await).await, ["MISSING_STOCK", "DUPLICATE_SKU"]);
    assert_eq!(counts(&bench.import(CNY, products).await), [0, 0, 2, 0]);

    bench.import("", "Handle,Option1 Value,SKU,COO,Shop\noak,Default Title,R,,2\nash,Default Title,R,,5\n").await;
    for (slug, units) in [("ash", 5), ("oak", 2)] {
        let product = read(bench, &format!("products/{slug}")).await;
        assert_eq!(bench.stock(&text(&product["variants"][0]["sku_id"])).await.0, units);
    }
}

/// VirtoCommerce/vc-platform#1228, magento/magento2#11323
#[tokio::test(flavor = "multi_thread")]
async fn costs_texts_metafields_and_inputs_arrive_and_move_on() {
    let old = &Bench::start().await;
    let new = &Bench::start().await;
    let care = "用清水冲洗。".repeat(2_000);
    let head = "Handle,Title,Status,Variant SKU,Variant Price,Cost per item,SEO Title,SEO Description,Care (product.metafields.a.care)";
    old.import(CNY, format!("{head}\ncup,Cup,active,CUP,9,3.10,Blue <cup>,Holds tea,{care}\n")).await;
    old.import(CNY, SIGN).await;
    copy(old, new, "products?complete=1&format=xlsx").await;

    for bench in [old, new] {
        assert_eq!(read(bench, &format!("stock/costs/{}", sku(bench, "CUP").await)).await["unit_cost"], money(310));
        let page = load(bench, Method::GET, "/p/cup", &[]).await;
        let page = String::from_utf8_lossy(&page.body);
        for part in ["<title>Blue &lt;cup&gt;", "content=\"Holds tea\"", care.as_str()] {
            assert!(page.contains(part), "{part} in {page}");
        }

        for (code, asked) in [("SIGN", 1), ("NAIL", 0)] {
            let line = json!({"sku_id": sku(bench, code).await});
            let quote = bench.send(post("/api/v2/quotes/line", line)).await.expect(200);
            assert_eq!(quote["asked_fields"].as_array().map_or(0, Vec::len), asked, "{quote}");
        }
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn an_import_writes_no_settings_or_costs_that_its_sender_may_not() {
    let bench = &Bench::start().await;
    let token = bench.signed_in_as("CATALOG").await;
    let import = bench.write(sign_in::with(start(CNY, SIGN), &token)).await.expect(202);
    assert_eq!(
        codes(bench, &bench.ended(&import).await).await,
        ["COLUMN_SKIPPED", "SETTING_MISSING", "SETTING_MISSING"]
    );

    assert_eq!(read(bench, "products/sign").await["status"], "DRAFT");
    assert_eq!(read(bench, "fields").await["data"], json!([]));
    assert_eq!(read(bench, &format!("stock/costs/{}", sku(bench, "SIGN").await)).await["unit_cost"], Value::Null);
}

#[tokio::test(flavor = "multi_thread")]
async fn a_row_that_the_shop_refuses_changes_neither_stock_nor_price() {
    let bench = &Bench::start().await;
    let id = bench.sku("A", 500, 3).await;
    bench.write(post("/api/v2/locations", json!({"code": "N1", "name": "North"}))).await.expect(201);
    for (file, code) in [
        ("SKU,Stock,Price\nA,9,6 EUR\n", "CURRENCY_MISMATCH"),
        ("SKU,Stock: North,Stock: South,Price\nA,9,1,6\n", "UNKNOWN_LOCATION"),
        ("SKU,Name,Stock,Price\nA,A,9,6\n", "VALUES_KEPT"),
    ] {
        assert_eq!(codes(bench, &bench.import(CNY, file).await).await[0], code);
        assert_eq!(bench.stock(&id).await.0, 3, "{file}");
        assert_eq!(read(bench, "skus/by-code/A").await["price"], money(500), "{file}");
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn a_preview_asks_what_the_shop_cannot_know_and_an_import_without_the_answer_reports_it() {
    let bench = &Bench::start().await;
    bench.set_up().await;
    bench.change_consumer_rules(json!({"prior_price_days": 30})).await;
    let shopify =
        |column: &str| format!("Handle,Title,Variant SKU,Variant Price,{column}\n{0},A,{0},39,59\n", column.len());
    bench.import("?markets=sweden%3DSEK", shopify("Price / Sweden")).await;
    assert_eq!(read(bench, "price-lists").await["data"][0]["currency"], "SEK");

    for (file, question, code) in [
        (shopify("Price / Japan"), "markets", "MISSING_CURRENCY"),
        (shopify("Variant Compare At Price"), "compare_at", "COLUMN_SKIPPED"),
        (format!("SKU,Name,Price\n{}", "A,Cup,none\n".repeat(5)), "mode", "INVALID_AMOUNT"),
        ("SKU,Name,Price,Sale price,Sale from\nM,Mug,9,8,04/03/2090\n".to_owned(), "dates", "INVALID_DATE"),
    ] {
        let shown = bench.send(preview("", file.as_str())).await.expect(200);
        let open = shown["questions"].as_array().unwrap().iter().filter(|one| one["is_open"] == true);
        assert_eq!(Vec::from_iter(open.map(|one| text(&one["id"]))), [question]);

        let reported = codes(bench, &bench.import("", file).await).await;
        assert!(reported.iter().any(|one| one == code), "{question}: {reported:?}");
    }
    assert_eq!(read(bench, "price-lists").await["data"].as_array().unwrap().len(), 1);
}

/// pentacent/keila#253
#[tokio::test(flavor = "multi_thread")]
async fn customers_keep_status_group_exemption_and_consent() {
    let old = &Bench::start().await;
    let new = &Bench::start().await;
    for bench in [old, new] {
        let levels = json!({"levels": [{"code": "TRADE", "name": "Trade", "min_growth": 20}]});
        bench.write(patch("/api/v2/config/levels", 1, levels)).await.expect(200);
    }
    let file = "Active (0/1);Email *;Newsletter (0/1);Groups (x,y,z...);Tax exempt;Country\n0;ada@example.com;0;Customer,Trade;yes;CN\n";
    assert_eq!(codes(old, &old.import("", file).await).await, ["TAX_EXEMPT"]);
    copy(old, new, "customers").await;

    for bench in [old, new] {
        let list = bench.until("/api/v2/customers", |page: &Value| page["data"][0].is_object()).await;
        let customer = read(bench, &format!("customers/{}", text(&list["data"][0]["id"]))).await;
        let facts =
            ["/status", "/level", "/accepts_marketing", "/tax_exemptions/0/place"].map(|at| customer.pointer(at));
        assert_eq!(json!(facts), json!(["DISABLED", "TRADE", false, "CN"]), "{customer}");
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn a_cancelled_order_with_a_stated_refund_of_nothing_stays_a_sale() {
    let old = &Bench::start().await;
    let new = &Bench::start().await;
    let file = "Name,Financial Status,Currency,Total,Created at,Lineitem name,Lineitem price,Cancelled at,Refunded Amount\n\
                #1,paid,CNY,60.00,2024-03-14,Teapot,60.00,2024-03-15,0.00\n\
                #2,paid,CNY,7.00,2024-03-14,Cup,7.00,2024-03-15,\n";
    old.import("", file).await;
    copy(old, new, "past-orders").await;

    for bench in [old, new] {
        let path = "/api/v2/reports/sales?from=2024-03-01&to=2024-03-31&metrics=gross_sales,net_sales";
        let report =
            bench.until(path, |report: &Value| report["totals"][0]["figures"]["gross_sales"] == money(6_700)).await;
        assert_eq!(report["totals"][0]["figures"]["net_sales"], money(6_000));
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn translations_and_the_rules_of_categories_move_with_the_products() {
    let old = &Bench::start().await;
    let new = &Bench::start().await;
    old.import(CNY, SIGN).await;
    let nail = read(old, "products/nail").await["id"].clone();
    let body = json!({"name": "Iron, steel", "description": "**Hard**", "condition": "'iron' in line.product.tags", "product_order": [nail]});
    let category = old.write(post("/api/v2/categories", body.clone())).await.expect(201);
    for id in [&nail, &category["id"]] {
        let path = format!("/api/v2/translations/{}/de", text(id));
        old.write(ask(Method::PUT, &path).json(&json!({"name": "Eisen"})).header("if-match", "*")).await.expect(200);
    }
    let outside = async |bench: &Bench, category: &Value| {
        let sign = sku(bench, "SIGN").await;
        format!("'{}' not in line.product.category_ids and line.sku_id != '{sign}'", text(&category["id"]))
    };
    let tea = old.write(post("/api/v2/categories", json!({"name": "Tea"}))).await.expect(201);
    let condition = outside(old, &tea).await;
    old.write(post("/api/v2/categories", json!({"name": "Rest", "condition": condition}))).await.expect(201);
    copy(old, new, "products?complete=1").await;

    let all = read(new, "categories").await;
    let named = |name: &str| all["data"].as_array().unwrap().iter().find(|one| one["name"] == name).unwrap();
    assert_eq!(named("Rest")["condition"], outside(new, named("Tea")).await);
    let moved = named("Iron, steel");
    assert_eq!([&moved["description"], &moved["condition"]], [&body["description"], &body["condition"]]);
    assert_eq!(moved["product_order"][0], read(new, "products/nail").await["id"]);
    for id in [&moved["id"], &moved["product_order"][0]] {
        assert_eq!(read(new, &format!("translations/{}/de", text(id))).await["name"], "Eisen");
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn a_made_code_can_be_replaced_and_the_file_still_finds_its_sku() {
    let bench = &Bench::start().await;
    let file = "Name,Price\nFloor lamp,90\nBulb,2\n";
    bench.import(CNY, file).await;
    let path = format!("/api/v2/skus/{}/change-code", sku(bench, "floor-lamp").await);

    for (code, status) in [("L-1", 200), ("floor-lamp", 200), ("L-1", 200), ("L-1", 200), ("bulb", 409), ("", 400)] {
        bench.write(post(&path, json!({"sku_code": code}))).await.expect(status);
    }
    assert_eq!(read(bench, "skus/by-code/floor-lamp").await["sku_code"], "L-1");
    assert_eq!(counts(&bench.import(CNY, file).await), [0, 0, 2, 0]);
}

#[tokio::test(flavor = "multi_thread")]
async fn an_existing_category_gets_a_missing_order_and_names_what_it_keeps() {
    let old = &Bench::start().await;
    let new = &Bench::start().await;
    let mut ids = Vec::new();
    for (bench, slug) in [(old, "nail"), (new, "sign")] {
        bench.import(CNY, SIGN).await;
        let order = vec![read(bench, &format!("products/{slug}")).await["id"].take()];
        for name in ["nail", "sign"] {
            let is_sorted = slug == "nail" || name == "sign";
            let body = json!({"name": name, "product_order": if is_sorted { order.clone() } else { Vec::new() }});
            ids.push(text(&bench.write(post("/api/v2/categories", body)).await.expect(201)["id"]));
        }
    }

    let file = old.send(get("/api/v2/exports/products?complete=1")).await.body.to_vec();
    assert_eq!(codes(new, &new.import(CNY, file).await).await, ["VALUES_KEPT"]);
    for (id, slug) in ids[2..].iter().zip(["nail", "sign"]) {
        let product = read(new, &format!("products/{slug}")).await;
        assert_eq!(read(new, &format!("categories/{id}")).await["product_order"], json!([product["id"]]));
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn texts_for_search_engines_are_translated_and_outlast_a_request_without_them() {
    let bench = &Bench::start().await;
    let languages = ask(Method::PATCH, "/api/v2/settings").json(&json!({"further_languages": ["de"]}));
    bench.write(languages.header("if-match", "*")).await.expect(200);
    bench
        .import(CNY, "Handle,Title,Status,Variant Price,SEO Title,SEO Description\ncup,Cup,active,9,Blue,For tea\n")
        .await;
    let path = format!("/api/v2/translations/{}/de", text(&read(bench, "products/cup").await["id"]));

    for (body, expected) in [
        (json!({"seo_title": "Blau", "seo_description": "Für Tee"}), json!(["Blau", "Für Tee"])),
        (json!({"name": "Tasse"}), json!(["Blau", "Für Tee"])),
        (json!({"name": "Tasse", "seo_title": null, "seo_description": null}), json!([null, "For tea"])),
    ] {
        bench.write(ask(Method::PUT, &path).json(&body).header("if-match", "*")).await.expect(200);
        let shown =
            bench.send(get("/api/v2/storefront/products/cup").header("accept-language", "de")).await.expect(200);
        assert_eq!(json!([shown["seo_title"], shown["seo_description"]]), expected);
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn products_that_share_a_sku_keep_their_own_prices_in_later_files() {
    let bench = &Bench::start().await;
    let file = |rows: &str| format!("Handle,Title,Variant SKU,Variant Price\n{rows}\n");
    for (rows, created, prices) in [
        ("ash,Ash,R,99\noak,Oak,R,119", 2, [9_900, 11_900]),
        ("oak,Oak,R,12", 0, [9_900, 1_200]),
        ("oak,Oak,R,120\nash,Ash,R,98", 0, [9_800, 12_000]),
        ("elm,Elm,R,5\nash,Ash,R,97", 1, [9_700, 12_000]),
    ] {
        let import = bench.import("?currency=CNY&update_prices=true", file(rows)).await;
        assert_eq!(counts(&import)[0], created, "{rows}");
        for (slug, minor) in ["ash", "oak"].into_iter().zip(prices) {
            let id = text(&read(bench, &format!("products/{slug}")).await["variants"][0]["sku_id"]);
            assert_eq!(read(bench, &format!("skus/{id}")).await["price"], money(minor), "{slug} after {rows}");
        }
    }

    assert_eq!(codes(bench, &bench.import(CNY, file("yew,Yew,R,97")).await).await, ["SKU_OF_OTHER_PRODUCT"]);
}

#[tokio::test(flavor = "multi_thread")]
async fn a_market_with_a_list_in_the_currency_of_the_file_needs_no_answer() {
    let bench = &Bench::start().await;
    let file = |price: u8| {
        format!("Handle,Title,Variant SKU,Variant Price,Price / North,Price / Sweden\na,A,A,9,{price},{price}\n")
    };
    bench.import("?currency=CNY&markets=north%3DCNY,sweden%3DSEK", file(7)).await;

    let import = bench.import("?currency=CNY&update_prices=true", file(8)).await;
    assert_eq!(codes(bench, &import).await, ["MISSING_CURRENCY"]);

    let view = bench.state.shop.read_local().unwrap();
    let prices = ["IMPORT-NORTH-CNY", "IMPORT-SWEDEN-SEK", "IMPORT-SWEDEN-CNY"].map(|code| {
        let list: PriceList = view.document_by_code::<PriceList>(code).unwrap()?.read().unwrap();
        Some(list.prices[0].price_minor)
    });
    assert_eq!(prices, [Some(800), Some(700), None]);
}

#[tokio::test(flavor = "multi_thread")]
async fn a_product_that_the_shop_refuses_gets_no_sale() {
    let bench = &Bench::start().await;
    bench.import(CNY, "SKU,Name,Price\nA,Cup,5\n").await;

    let file = "Type,SKU,Name,Regular price,Sale price\nsimple,A,Cup,9 EUR,1 EUR\n";
    assert_eq!(
        codes(bench, &bench.import("?currency=CNY&update_prices=true", file).await).await,
        ["CURRENCY_MISMATCH"]
    );
    assert_eq!(read(bench, "price-lists").await["data"], json!([]));
}
