//! Promise: a file of another shop is shown without changing anything, and a file that cannot be read is refused with a
//! reason for people.

use std::time::Duration;

use agora_api_base::{
    documents::{json_text, own_writes::write_once},
    kinds::{Import, ImportStatus},
};
use agora_domain::{
    catalogue::ImportPart,
    document::{DocumentBody, DocumentOperation, DocumentRequest, ListKey},
};
use agora_media::download::DownloadRules;
use image::ImageFormat;
use tokio::time::Instant;

use super::{media::two_nodes, *};
use crate::tests::samples::{encoded, two_colours};

const TABLE: &str = "SKU;Name;Preis;Bestand\nT-1;Grüner Tee;9,90;12\nT-2;Weißer Tee;19.90;5\n";

pub(super) fn preview(query: &str, file: impl Into<Vec<u8>>) -> Ask {
    ask(Method::POST, &format!("/api/v2/imports/preview{query}"))
        .bytes(file)
        .header("content-type", "application/octet-stream")
}

#[tokio::test]
async fn a_preview_has_products_problems_and_questions() {
    let bench = Bench::start().await;
    let shown = bench.send(preview("", TABLE)).await.expect(200);
    assert_eq!((&shown["kind"], &shown["format"]), (&json!("PRODUCTS"), &json!("spreadsheet")));
    assert_eq!(shown["issues"][0]["code"], "INVALID_AMOUNT");
    let open: Vec<&Value> = shown["questions"].as_array().unwrap().iter().map(|question| &question["id"]).collect();
    assert_eq!(open, ["decimal", "currency"]);
    // The currency of the shop is suggested.
    assert_eq!(shown["products"][0]["variants"][0]["price"], json!({"amount": 1_990, "currency": "CNY"}));
    let request = &shown["products"][0]["request"];
    assert_eq!(request["body"]["variants"][0]["code"], "T-2");

    let answered = bench.send(preview("?decimal=%2C&currency=EUR&products=0&encoding=", TABLE)).await.expect(200);
    assert_eq!((&answered["products"], &answered["counts"]["products"]), (&json!([]), &json!(1)));
    assert!(answered["questions"].as_array().unwrap().iter().all(|question| question["is_open"] == false));
}

#[tokio::test]
async fn files_and_parameters_that_cannot_be_used_are_refused_with_a_reason() {
    let bench = Bench::start().await;
    let problem = bench.send(preview("", "%PDF-1.7")).await.problem(400, "VALIDATION_FAILED");
    assert_eq!(problem["detail"], "the file is a PDF: export the products as CSV or XLSX");
    bench.send(preview("", "")).await.problem(400, "VALIDATION_FAILED");
    bench.send(preview("?currency=euro", TABLE)).await.problem(400, "VALIDATION_FAILED");
    bench.send(preview("?currencies=EUR", TABLE)).await.problem(400, "UNKNOWN_PARAMETER");
    bench.send(preview("", TABLE).without("authorization")).await.problem(401, "UNAUTHENTICATED");
}

#[tokio::test]
async fn a_preview_has_the_problems_that_the_shop_would_find() {
    let bench = Bench::start().await;
    let twice = "Handle,Title,Option1 Name,Option1 Value,Option2 Name,Option2 Value,Variant SKU,Variant Price\n\
                 a,A,Size,S,Size,M,A,5\n";
    let shown = bench.send(preview("?currency=EUR", twice)).await.expect(200);
    assert_eq!((&shown["issues"][0]["code"], &shown["products"]), (&json!("INVALID_PRODUCT"), &json!([])));
    let book = "Type,SKU,Name,Tax class,Regular price\nsimple,B,Book,reduced-rate,5\n";
    let shown = bench.send(preview("?currency=EUR", book)).await.expect(200);
    assert_eq!(shown["issues"][0]["code"], "UNKNOWN_TAX_CLASS");
}

#[tokio::test(flavor = "multi_thread")]
async fn an_imported_export_is_exported_with_the_same_switches() {
    let bench = Bench::start().await;
    let head = "Product id,Title,Status,Categories,Option 1 value,SKU,Price,Currency,Counts stock,Can backorder,\
                Needs shipping,Sellable,Hidden,Tax class,Hidden categories";
    let rows = "a,Song,ACTIVE,Staff > Music,,A,5.00,EUR,FALSE,FALSE,FALSE,TRUE,TRUE,books,Staff\n\
                b,Stool,DRAFT,,,B,5.00,EUR,TRUE,TRUE,TRUE,FALSE,FALSE,,\n\
                c,Cup,DRAFT,,,C,5.00,EUR,TRUE,FALSE,TRUE,TRUE,FALSE,,\n";
    let import = bench.import("", format!("{head}\n{rows}")).await;
    assert_eq!(
        (counts(&import), &bench.problems(&import).await[0]["code"]),
        ([3, 0, 0, 0], &json!("UNKNOWN_TAX_CLASS"))
    );
    let got = bench.send(get("/api/v2/exports/products")).await;
    let exported = String::from_utf8_lossy(&got.body);
    for end in [
        "A,,,5.00,,EUR,,FALSE,FALSE,FALSE,TRUE,,TRUE,books,Staff",
        "B,,,5.00,,EUR,0,TRUE,TRUE,TRUE,FALSE,,FALSE,,",
        "C,,,5.00,,EUR,0,TRUE,FALSE,TRUE,TRUE,,FALSE,,",
    ] {
        assert!(exported.lines().any(|line| line.contains(end)), "{end} in {exported}");
    }
}

const SHOPIFY: &[u8] = include_bytes!("../../files/tests/files/shopify-products.csv");

pub(super) fn start(query: &str, file: impl Into<Vec<u8>>) -> Ask {
    ask(Method::POST, &format!("/api/v2/imports{query}")).bytes(file)
}

pub(super) fn path(import: &Value) -> String {
    format!("/api/v2/imports/{}", text(&import["id"]))
}

impl Bench {
    /// Returns an import after it has ended.
    pub(super) async fn ended(&self, import: &Value) -> Value {
        let begun = Instant::now();
        loop {
            let import = self.write_through(get(&path(import))).await.expect(200);
            if import["status"] != "WAITING" && import["status"] != "RUNNING" {
                return import;
            }
            assert!(begun.elapsed() < Duration::from_secs(60), "{import}");
            tokio::time::sleep(Duration::from_millis(50)).await;
        }
    }

    pub(super) async fn import(&self, query: &str, file: impl Into<Vec<u8>>) -> Value {
        let import = self.write(start(query, file)).await.expect(202);
        self.ended(&import).await
    }

    pub(super) async fn problems(&self, import: &Value) -> Vec<Value> {
        let page = self.send(get(&format!("{}/problems", path(import)))).await.expect(200);
        page["data"].as_array().unwrap().clone()
    }
}

pub(super) fn counts(import: &Value) -> [u64; 4] {
    ["created", "changed", "unchanged", "failed"].map(|name| import["counts"][name].as_u64().unwrap())
}

#[tokio::test(flavor = "multi_thread")]
async fn products_are_imported_in_the_background_and_only_once() {
    let bench = Bench::start().await;
    let ask = start("?currency=EUR&name=shop.csv", SHOPIFY).key("first");
    let started = bench.write(ask.clone()).await;
    let import = started.expect(202);
    assert_eq!((&import["status"], &import["file_name"]), (&json!("WAITING"), &json!("shop.csv")));
    assert_eq!(started.header("location"), Some(path(&import).as_str()));
    let again = bench.write(ask).await;
    assert_eq!((again.status, again.json()["id"] == import["id"]), (202, true), "the same request");

    let import = bench.ended(&import).await;
    assert_eq!((&import["status"], counts(&import)), (&json!("COMPLETED"), [4, 0, 0, 0]), "{import}");
    assert_eq!((&import["done"], &import["total"], &import["errors"]), (&json!(4), &json!(4), &json!(3)));
    let problems = bench.problems(&import).await;
    assert_eq!(problems.len(), 7);
    assert!(problems.iter().all(|problem| problem["row"].as_u64() > Some(0)), "{problems:?}");

    let second = bench.import("?currency=EUR", SHOPIFY).await;
    assert_eq!((&second["status"], counts(&second)), (&json!("COMPLETED"), [0, 0, 4, 0]), "{second}");
    let listed = bench.send(get("/api/v2/imports?limit=1")).await.expect(200);
    assert_eq!((&listed["data"][0]["id"], &listed["has_more"]), (&second["id"], &json!(true)));
    let next = format!("/api/v2/imports?limit=1&cursor={}", text(&listed["next_cursor"]));
    assert_eq!(bench.send(get(&next)).await.expect(200)["data"][0]["id"], import["id"]);

    let failed = bench.send(get(&format!("{}/failed-rows", path(&import)))).await;
    let failed = String::from_utf8(failed.body.to_vec()).unwrap();
    assert!(failed.lines().next().unwrap().ends_with(",Problem"), "{failed}");
    assert!(failed.lines().count() > 4, "{failed}");
}

#[tokio::test(flavor = "multi_thread")]
async fn the_failed_rows_include_those_that_are_not_listed() {
    let bench = Bench::start().await;
    let wrong: Vec<String> = (0..1_200).map(|number| format!("W-{number},Cup {number},ask")).collect();
    let file = format!("SKU,Name,Price\nT-1,Tea,9.90\n{}\n", wrong.join("\n"));
    let import = bench.import("?currency=CNY&decimal=point", file.as_str()).await;
    assert_eq!((counts(&import), &import["errors"]), ([1, 0, 0, 0], &json!(1_200)), "{import}");
    let failed = bench.send(get(&format!("{}/failed-rows", path(&import)))).await;
    let failed = String::from_utf8_lossy(&failed.body);
    let rows: Vec<&str> = failed.lines().skip(1).collect();
    assert_eq!(rows.len(), wrong.len());
    let message = rows[0].strip_prefix(wrong[0].as_str()).unwrap();
    assert_eq!(rows[1_199], format!("{}{message}", wrong[1_199]));
}

#[tokio::test(flavor = "multi_thread")]
async fn stock_and_prices_are_imported_for_the_skus_of_the_shop() {
    let bench = Bench::start().await;
    let (first, _) = (bench.sku("T-1", 500, 3).await, bench.sku("T-2", 500, 0).await);
    for (file, changed) in [("SKU,Stock\nT-1,12\nT-2,7\nT-9,1\n", 2), ("SKU,Price\nT-1,9.90\nT-2,5.00\nT-9,1.00\n", 1)]
    {
        let import = bench.import("?currency=CNY", file).await;
        assert_eq!(counts(&import), [0, changed, 2 - changed, 1], "{import}");
        let problems = bench.problems(&import).await;
        assert_eq!((&problems[0]["code"], &problems[0]["value"]), (&json!("UNKNOWN_SKU"), &json!("T-9")));
        assert_eq!(counts(&bench.import("?currency=CNY", file).await), [0, 0, 2, 1]);
    }
    assert_eq!(bench.stock(&first).await, (12, 0, 12));
    assert_eq!(bench.send(get(&format!("/api/v2/skus/{first}"))).await.expect(200)["price"], money(990));
}

#[tokio::test(flavor = "multi_thread")]
async fn a_code_without_its_zeros_is_suggested_and_not_changed() {
    let bench = Bench::start().await;
    let sku = bench.sku("6791", 500, 3).await;
    let import = bench.import("", "SKU,Stock\n06791,12\n").await;
    let problem = &bench.problems(&import).await[0];
    assert!(text(&problem["message"]).contains("it has 6791"), "{problem}");
    assert_eq!(bench.stock(&sku).await.0, 3);
}

#[tokio::test(flavor = "multi_thread")]
async fn a_total_is_not_imported_for_a_sku_at_several_locations() {
    let bench = Bench::start().await;
    let sku = bench.sku("T-1", 500, 3).await;
    let location = bench.write(post("/api/v2/locations", json!({"code": "HZ", "name": "Hangzhou"}))).await.expect(201);
    let found = json!({"sku_id": sku, "location_id": location["id"], "delta": 2});
    bench.write(post("/api/v2/stock/adjust", found)).await.expect(200);
    let import = bench.import("?currency=CNY", "SKU,Stock\nT-1,4\n").await;
    assert_eq!(bench.problems(&import).await[0]["code"], "SEVERAL_LOCATIONS");
    assert_eq!(bench.stock(&sku).await, (5, 0, 5));
}

#[tokio::test(flavor = "multi_thread")]
async fn stock_is_imported_at_the_location_of_its_row() {
    let bench = Bench::start().await;
    let sku = bench.sku("T-1", 500, 3).await;
    let shopify = "Handle,Title,Option1 Name,Option1 Value,SKU,COO,Default,N1\ntea,Tea,,,T-1,CN,2,4\n";
    assert_eq!(bench.send(preview("", shopify)).await.expect(200)["issues"][0]["code"], "UNKNOWN_LOCATION");
    bench.write(post("/api/v2/locations", json!({"code": "N1", "name": "North"}))).await.expect(201);
    for (file, expected, units) in [
        ("SKU,Warehouse,Stock\nT-1,North,7\n", [0, 1, 0, 0], 10),
        ("SKU,Warehouse,Stock\nT-1,n1,7\nT-1,default,3\n", [0, 0, 1, 0], 10),
        ("SKU,Warehouse,Stock\nT-1,South,1\n", [0, 0, 0, 1], 10),
        (shopify, [0, 1, 0, 0], 6),
    ] {
        assert_eq!(counts(&bench.import("", file).await), expected, "{file}");
        assert_eq!(bench.stock(&sku).await.0, units, "{file}");
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn the_merchant_chooses_whether_a_table_with_known_skus_changes_them() {
    let bench = Bench::start().await;
    let first = "SKU,Name,Stock,Price\nCUP-1,Cup,3,9.00\n";
    bench.import("?currency=CNY", first).await;
    let second = "SKU,Name,Stock,Price\nCUP-1,Cup,40,8.50\nCUP-9,Jug,1,1.00\n";
    let answers = async |query: &str| {
        let shown = bench.send(preview(query, second)).await.expect(200);
        let mode = shown["questions"].as_array().unwrap().iter().find(|question| question["id"] == "mode").unwrap();
        assert_eq!((&mode["answer"], &mode["is_open"]), (&json!("products"), &json!(false)), "{query}");
    };
    answers("?currency=CNY").await;
    let rivals = "SKU,Name,Price,Retail price\nPOT-1,Pot,5.00,6.00\n";
    assert_eq!(counts(&bench.import("?currency=CNY", rivals).await), [1, 0, 0, 0]);
    bench.set_up().await;
    bench.write(start("?currency=CNY", rivals)).await.problem(400, "VALIDATION_FAILED");
    answers("?currency=CNY&update_prices=true").await;
    answers("?currency=CNY&update_prices=false").await;
    let problem = bench.write(start("?currency=CNY", second)).await.problem(400, "VALIDATION_FAILED");
    assert!(problem.to_string().contains("mode=products"), "{problem}");
    assert_eq!(counts(&bench.import("?currency=CNY&mode=changes", second).await), [0, 2, 0, 2]);
    assert_eq!(counts(&bench.import("?currency=CNY", first).await), [0, 0, 1, 0], "a repeated file needs no answer");
    let sku = bench.send(get("/api/v2/skus/by-code/CUP-1")).await.expect(200);
    assert_eq!((&sku["price"], bench.stock(&text(&sku["id"])).await.0), (&money(850), 40));
}

async fn price_and_stock(bench: &Bench, code: &str) -> (Value, u64) {
    let sku = bench.send(get(&format!("/api/v2/skus/by-code/{code}"))).await.expect(200);
    (sku["price"].clone(), bench.stock(&text(&sku["id"])).await.0)
}

#[tokio::test(flavor = "multi_thread")]
async fn a_list_of_stock_with_a_column_that_earlier_releases_ignore_still_sets_stock() {
    let bench = Bench::start().await;
    bench.set_up().await;
    let first = "SKU,Name,Regular price,Stock\nT-1,Tea,10.00,5\n";
    assert_eq!(bench.import("", first).await["kind"], "PRODUCTS");

    for (query, header, units) in [
        ("", "SKU,Name,Regular price,Stock", 9),
        ("?update_prices=true", "SKU,Nazwa,Regular price,Stock", 8),
        ("?update_prices=true", "SKU,Nazwa,Cena,Stock", 7),
    ] {
        let import = bench.import(query, format!("{header}\nT-1,Tea,12.00,{units}\n")).await;
        assert_eq!(price_and_stock(&bench, "T-1").await, (money(1_000), units));
        assert_eq!(bench.problems(&import).await[0]["code"], "COLUMN_SKIPPED");
    }

    bench.import("", first).await;
    assert_eq!(price_and_stock(&bench, "T-1").await.1, 7, "a repeated import of products changes nothing");
}

#[tokio::test(flavor = "multi_thread")]
async fn a_list_of_stock_sets_its_regular_prices_only_with_update_prices() {
    let bench = Bench::start().await;
    bench.set_up().await;
    let file = |price: &str, units: u32| format!("SKU,Name,Regular price,Stock\nT-1,Tea,{price},{units}\n");
    bench.import("", file("10.00", 5)).await;

    bench.import("?update_prices=true", file("12.00", 6)).await;
    assert_eq!(price_and_stock(&bench, "T-1").await, (money(1_200), 6));
    bench.import("", file("13.00", 7)).await;
    assert_eq!(price_and_stock(&bench, "T-1").await, (money(1_200), 7));

    let key = json!({"name": "Prices", "permissions": ["catalog:read", "catalog:write"]});
    let key = text(&bench.write(post("/api/v2/api-keys", key)).await.expect(201)["secret"]);
    let sent = super::sign_in::with(start("?update_prices=true", file("14.00", 0)), &key);
    bench.ended(&bench.write(sent).await.expect(202)).await;
    assert_eq!(price_and_stock(&bench, "T-1").await, (money(1_400), 7));
}

#[tokio::test(flavor = "multi_thread")]
async fn a_table_that_can_have_customers_needs_no_answer_in_a_shop_that_this_release_has_not_set_up() {
    let bench = Bench::start().await;
    bench.write(post("/api/v2/setup/defaults", json!({"take": []}))).await.expect(200);

    let import = bench.import("", "Code,Balance,Email\nC-1001,20.00,ada@example.com\n").await;
    assert_eq!((&import["kind"], counts(&import)), (&json!("CUSTOMERS"), [1, 0, 0, 0]));
    assert_eq!(bench.problems(&import).await[0]["code"], "COLUMN_SKIPPED");
    let import = bench.import("", "Email,Product,Menge\nbo@example.com,Mug,2\n").await;
    assert_eq!([&import["kind"], &bench.problems(&import).await[0]["column"]], ["CUSTOMERS", "Product"]);

    let cards = "Gift card,Amount,Email\nABCD1234EFGH,20,cy@example.com\n";
    bench.write(start("?currency=CNY", cards)).await.problem(400, "VALIDATION_FAILED");
}

#[tokio::test(flavor = "multi_thread")]
async fn a_problem_names_no_effect_that_an_existing_sku_does_not_have() {
    let bench = Bench::start().await;
    bench.import("?currency=CNY", "SKU,Name,Price,Stock\nT-1,Tea,10.00,5\n").await;

    let file = "SKU,Name,Price,Stock\nT-1,Tea,12.00,-1\nT-2,Pot,12.00,-1\n";
    let problems = bench.problems(&bench.import("?currency=CNY&update_prices=true", file).await).await;
    let negative = problems.iter().filter(|problem| problem["code"] == "NEGATIVE_STOCK");
    assert_eq!(
        Vec::from_iter(negative.map(|problem| text(&problem["message"]))),
        [
            "stock cannot be negative: the shop has this SKU already, and keeps its own value",
            "stock cannot be negative: it is set to 0"
        ]
    );
    assert_eq!(price_and_stock(&bench, "T-1").await.1, 5);
}

#[tokio::test(flavor = "multi_thread")]
async fn reviews_and_gift_cards_in_a_plain_table_wait_for_their_mode() {
    let bench = Bench::start().await;
    bench.set_up().await;
    bench.import("?currency=CNY", "SKU,Name,Price\nM-1,Mug,10.00\n").await;
    let reviews = "Name,Email,Stars,Review,Date,Product\nReader,reader@example.com,5,Warm,2024-01-02,Mug\n";
    let cards = "Code,Balance,Email\nABCD1234EFGH,20.00,reader@example.com\n";

    for (file, mode, kind) in [(reviews, "reviews", "REVIEWS"), (cards, "gift_cards", "GIFT_CARDS")] {
        let problem = bench.write(start("?currency=CNY", file)).await.problem(400, "VALIDATION_FAILED");
        assert!(problem.to_string().contains(&format!("mode={mode}")), "{problem}");

        let import = bench.import(&format!("?currency=CNY&mode={mode}"), file).await;
        assert_eq!((&import["kind"], counts(&import)), (&json!(kind), [1, 0, 0, 0]));
    }
    assert_eq!(counts(&bench.import("?mode=customers", reviews).await), [1, 0, 0, 0], "nobody was a customer before");
}

#[tokio::test(flavor = "multi_thread")]
async fn staff_who_may_import_only_customers_get_the_question_and_no_preview_of_gift_cards() {
    let bench = Bench::start().await;
    let key = json!({"name": "People", "permissions": ["customers:write"]});
    let key = bench.write(post("/api/v2/api-keys", key)).await.expect(201);
    let sent = |query: &str| {
        let file = "Code,Balance,Email\nABCD1234EFGH,20.00,reader@example.com\n";
        super::sign_in::with(preview(query, file), &text(&key["secret"]))
    };

    let shown = bench.send(sent("")).await.expect(200);
    let question = &shown["questions"][0];
    assert_eq!(json!([shown["kind"], question["id"], question["is_open"]]), json!(["CUSTOMERS", "mode", true]));
    bench.send(sent("?mode=gift_cards")).await.problem(403, "FORBIDDEN");
}

/// woocommerce/woocommerce#16119
#[tokio::test(flavor = "multi_thread")]
async fn the_shops_own_exports_bring_sale_prices_back_after_an_undo() {
    // An earlier sale keeps the list in the shop.
    for earlier in [None, Some("HAT-1,Hat,active,7,9.00,8.00")] {
        let bench = Bench::start().await;
        let import = async |row: &str| {
            bench.import("?currency=CNY", format!("SKU,Name,Status,Stock,Regular price,Sale price\n{row}\n")).await
        };
        if let Some(row) = earlier {
            import(row).await;
        }
        let caps = import("CAP-1,Cap,active,7,15.00,12.00").await;
        let products = bench.send(get("/api/v2/exports/products")).await.body.to_vec();
        let prices = bench.send(get("/api/v2/exports/prices")).await.body.to_vec();

        bench.undo(&path(&caps)).await;
        bench.import("", products).await;
        let again = bench.import("", prices).await;
        assert_eq!(bench.problems(&again).await, [Value::Null; 0]);

        let exported = bench.send(get("/api/v2/exports/prices")).await;
        let exported = String::from_utf8_lossy(&exported.body);
        assert!(exported.lines().any(|line| line.contains("CAP-1") && line.contains("12.00")), "{exported}");
    }
}

/// andersmelander/better-translation-manager#73
#[tokio::test(flavor = "multi_thread")]
async fn the_shop_remembers_the_assignment_of_a_header() {
    let bench = Bench::start().await;
    let file = |row: &str| format!("Nimi,Tunnus,Hinta\n{row}\n");
    bench.write(start("?currency=CNY", file("Kubek,K-1,9.90"))).await.problem(400, "VALIDATION_FAILED");
    bench.send(preview("?map=Hinta%3Dworth", file("Kubek,K-1,9.90"))).await.problem(400, "VALIDATION_FAILED");
    let query = "?currency=CNY&map=Nimi%3Dtitle,Tunnus%3Dsku,Hinta%3Dprice";
    assert_eq!(counts(&bench.import(query, file("Kubek,K-1,9.90")).await), [1, 0, 0, 0]);
    let table = &bench.send(preview("", file("Dzban,D-1,19.90"))).await.expect(200)["table"];
    assert_eq!((&table["is_remembered"], &table["columns"][1]["field"]), (&json!(true), &json!("sku")));
    let import = bench.import("?currency=CNY", file("Dzban,D-1,19.90\nTaca,T-1,drogo")).await;
    assert_eq!(counts(&import), [1, 0, 0, 0]);
    let failed = bench.send(get(&format!("{}/failed-rows", path(&import)))).await;
    assert!(String::from_utf8_lossy(&failed.body).contains("Taca"));
}

#[tokio::test(flavor = "multi_thread")]
async fn prices_of_price_lists_are_imported_for_the_skus_of_the_shop() {
    let bench = Bench::start().await;
    bench.sku("T-1", 500, 3).await;
    let file = "SKU,Price list,Price,Currency\nT-9,GOLD,7.00,CNY\nT-1,GOLD,4.00,CNY\nT-1,,5.00,CNY\n";
    for expected in [[1, 0, 1, 0], [0, 0, 2, 0]] {
        let import = bench.import("", file).await;
        assert_eq!((counts(&import), &import["errors"]), (expected, &json!(1)), "{import}");
        let problem = &bench.problems(&import).await[0];
        assert_eq!(
            (&problem["code"], &problem["value"], &problem["row"]),
            (&json!("UNKNOWN_SKU"), &json!("T-9"), &json!(2))
        );
    }
    let list = &bench.send(get("/api/v2/price-lists")).await.expect(200)["data"][0];
    assert_eq!((&list["code"], &list["status"]), (&json!("GOLD"), &json!("PAUSED")), "nobody knows whom it was for");
    assert_eq!(list["prices"].as_array().map(Vec::len), Some(1));

    let mut long = "SKU,Price list,Minimum quantity,Price,Currency\n".to_owned();
    (1..=801).for_each(|quantity| long.push_str(&format!("T-1,GOLD,{quantity},3.00,CNY\n")));
    for (file, code) in
        [(file.replace("T-1,,5.00,CNY\n", "").replace("CNY", "EUR"), "CURRENCY_MISMATCH"), (long, "LIMIT_EXCEEDED")]
    {
        let import = bench.import("", file).await;
        assert_eq!(
            (&import["status"], &import["results"]["prices"]["failed"]),
            (&json!("COMPLETED"), &json!(1)),
            "{import}"
        );
        assert!(bench.problems(&import).await.iter().any(|problem| problem["code"] == code), "{code}");
    }
    assert_eq!(bench.send(get("/api/v2/price-lists")).await.expect(200)["data"][0], *list);
}

#[tokio::test(flavor = "multi_thread")]
async fn sale_prices_of_new_products_become_a_price_list() {
    let bench = Bench::start().await;
    let file = include_str!("../../files/tests/files/woocommerce-products-german.csv");
    let until = |year: &str| file.replace("2026-12-31", &format!("{year}-12-31"));
    let lists = async || bench.send(get("/api/v2/price-lists")).await.expect(200)["data"].clone();
    let prices = async |query: &str, file: String| {
        let import = bench.import(&format!("?currency=EUR&decimal=comma{query}"), file).await;
        assert_eq!((&import["status"], &import["done"]), (&json!("COMPLETED"), &import["total"]), "{import}");
        ["created", "changed", "unchanged"].map(|name| import["results"]["prices"][name].as_u64().unwrap())
    };
    let shown = bench.send(preview("?currency=EUR&decimal=comma", until("2099"))).await.expect(200);
    assert_eq!(shown["price_lists"], json!([{"name": "Sale prices in EUR until 2099-12-31", "prices": 1}]));
    assert_eq!(prices("", until("2099")).await, [1, 0, 0]);
    let first = lists().await;
    assert_eq!(first[0]["code"], "IMPORT-SALE-EUR-TO20991231");
    assert_eq!(first[0]["prices"][0]["price_minor"], 990);
    let path = format!("/api/v2/prices/resolve?currency=EUR&sku_id={}", text(&first[0]["prices"][0]["sku_id"]));
    assert_eq!(bench.send(get(&path)).await.expect(200)["price"]["amount"], 990);

    // The products are no longer new.
    let cheaper = until("2099").replace(";9,90;12,90;", ";8,90;12,90;");
    for file in [until("2099"), cheaper.clone(), until("2020")] {
        assert_eq!(prices("", file).await, [0, 0, 1]);
        assert_eq!(lists().await, first);
    }
    assert_eq!(prices("&update_prices=true", until("2020")).await, [0, 0, 1], "that sale has ended");
    assert_eq!(prices("&update_prices=true", cheaper).await, [0, 1, 0]);
    let changed = lists().await;
    assert_eq!((changed.as_array().map(Vec::len), &changed[0]["prices"][0]["price_minor"]), (Some(1), &json!(890)));
}

#[tokio::test(flavor = "multi_thread")]
async fn products_of_the_shop_get_new_variants_and_keep_the_rest() {
    let bench = Bench::start().await;
    let file = |rows: &str| {
        let header = "Handle,Title,Option1 Name,Option1 Value,Variant SKU,Variant Price,Variant Inventory Qty";
        format!("{header}\nmug,Mug,Size,small,M-S,9.90,5\n{rows}")
    };
    bench.import("?currency=CNY", file("")).await;
    let product = bench.send(get("/api/v2/products/mug")).await.expect(200);
    let change = json!({"title": "Blue mug"});
    bench.write(patch(&format!("/api/v2/products/{}", text(&product["id"])), 1, change)).await.expect(200);

    let larger = file("mug,,,large,M-L,12.90,4\n").replace("9.90", "8.00");
    assert_eq!(counts(&bench.import("?currency=CNY", larger.clone()).await), [0, 1, 0, 0]);
    let product = bench.send(get("/api/v2/products/mug")).await.expect(200);
    assert_eq!((&product["title"], &product["skus"], &product["price"]), (&json!("Blue mug"), &json!(2), &money(990)));
    assert_eq!(counts(&bench.import("?currency=CNY&update_prices=true", larger).await), [0, 1, 0, 0]);
    assert_eq!(bench.send(get("/api/v2/products/mug")).await.expect(200)["price"], money(800));
}

#[tokio::test(flavor = "multi_thread")]
async fn a_variant_that_was_removed_from_its_product_stays_removed() {
    const FILE: &str = "Handle,Title,Option1 Name,Option1 Value,Variant SKU,Variant Price\n\
                        mug,Mug,Size,small,M-S,9.90\nmug,,,large,M-L,12.90\n";
    let bench = Bench::start().await;
    assert_eq!(counts(&bench.import("?currency=CNY", FILE).await), [1, 0, 0, 0]);
    let product = bench.send(get("/api/v2/products/mug")).await.expect(200);
    let change = json!({"variants": [product["variants"][1]]});
    bench.write(patch(&format!("/api/v2/products/{}", text(&product["id"])), 1, change)).await.expect(200);
    assert_eq!(counts(&bench.import("?currency=CNY", FILE).await), [0, 0, 1, 0]);
    let product = bench.send(get("/api/v2/products/mug")).await.expect(200);
    assert_eq!(product["variants"].as_array().map(Vec::len), Some(1), "{product}");
}

#[tokio::test(flavor = "multi_thread")]
async fn an_import_never_makes_variants_that_buyers_cannot_tell_apart() {
    const HEAD: &str = "Handle,Title,Option1 Name,Option1 Value,Variant SKU,Variant Price\n";
    let bench = Bench::start().await;
    let file = format!("{HEAD}tee,Tee,Size,M,T-1,9.90\ntee,,,M,T-2,9.90\n");
    let import = bench.import("?currency=CNY", file.clone()).await;
    let problem = &bench.problems(&import).await[0];
    assert_eq!((&problem["code"], &problem["row"]), (&json!("DUPLICATE_OPTIONS"), &json!(3)));
    let product = bench.send(get("/api/v2/products/tee")).await.expect(200);
    assert_eq!([0, 1].map(|at| text(&product["variants"][at]["options"][0])), ["M", "M (T-2)"]);
    assert_eq!(counts(&bench.import("?currency=CNY", file).await), [0, 0, 1, 0]);

    // The new variant has the options of one that only the shop has.
    let import = bench.import("?currency=CNY", format!("{HEAD}tee,Tee,Size,L,T-2,9.90\ntee,,,M,T-3,9.90\n")).await;
    assert_eq!(
        (counts(&import), &bench.problems(&import).await[0]["code"]),
        ([0, 0, 0, 1], &json!("DUPLICATE_OPTIONS"))
    );
}

#[tokio::test(flavor = "multi_thread")]
async fn a_product_without_options_gets_a_second_variant_from_a_later_file() {
    const FILE: &str = "Handle,Title,Variant SKU,Variant Price\ntea,Tea,T-1,9.90\n";
    let bench = Bench::start().await;
    bench.import("?currency=CNY", FILE).await;
    assert_eq!(counts(&bench.import("?currency=CNY", format!("{FILE}tea,,T-2,12.90\n")).await), [0, 1, 0, 0]);
    let product = bench.send(get("/api/v2/products/tea")).await.expect(200);
    assert_eq!([0, 1].map(|at| text(&product["variants"][at]["options"][0])), ["T-1", "T-2"]);
}

#[tokio::test(flavor = "multi_thread")]
async fn a_picture_inside_a_cell_does_not_stop_an_import() {
    let bench = Bench::start().await;
    let picture = "A".repeat(100_000);
    let file = format!("Handle,Title,Variant SKU,Variant Price,Image Src\ntea,Tea,T-1,9.90,data:{picture}\n");
    let import = bench.import("?currency=CNY&pictures=true", file).await;
    assert_eq!((&import["status"], &import["warnings"]), (&json!("COMPLETED"), &json!(1)), "{import}");
    assert_eq!(bench.problems(&import).await[0]["code"], "PICTURE_MISSING");
}

#[tokio::test(flavor = "multi_thread")]
async fn a_file_is_deleted_after_all_its_rows_were_imported() {
    let bench = Bench::without_jobs().await;
    let import = bench.write(start("?currency=CNY&decimal=point", "SKU,Name,Price\nT-1,Tea,9.90\n")).await.expect(202);
    let parts = || {
        let view = bench.state.shop.read_local().unwrap();
        let id = view.document_ids::<Import>(ListKey::ALL, None, true).next().unwrap().unwrap();
        let import: Import = view.document(id).unwrap().unwrap().read().unwrap();
        let owner = ImportPart::of(import.parts.parse().unwrap());
        view.document_ids::<ImportPart>(owner, None, false).count()
    };
    assert_eq!(parts(), 1);
    (agora_api_imports::SUBJECT.start)(&bench.state);
    assert_eq!(bench.ended(&import).await["errors"], 0);
    let begun = Instant::now();
    while parts() > 0 {
        assert!(begun.elapsed() < Duration::from_secs(20), "the file is still stored");
        tokio::time::sleep(Duration::from_millis(20)).await;
    }
    bench.send(get(&format!("{}/failed-rows", path(&import)))).await.problem(404, "NOT_FOUND");
}

#[tokio::test(flavor = "multi_thread")]
async fn an_import_needs_answers_and_can_be_cancelled() {
    let bench = Bench::without_jobs().await;
    let problem = bench.write(start("?decimal=point", TABLE)).await.problem(400, "VALIDATION_FAILED");
    assert_eq!(problem["errors"][0]["parameter"], "currency");
    bench.write(start("", "%PDF-1.7")).await.problem(400, "VALIDATION_FAILED");
    let import = bench.write(start("?decimal=point&currency=CNY", TABLE)).await.expect(202);
    let cancel = || post(&format!("{}/cancel", path(&import)), json!({}));
    assert_eq!(bench.write(cancel()).await.expect(200)["status"], "CANCELLED");
    bench.write(cancel()).await.problem(409, "INVALID_TRANSITION");
    (agora_api_imports::SUBJECT.start)(&bench.state);
    assert_eq!(bench.import("?currency=CNY&decimal=point", TABLE).await["status"], "COMPLETED");
    assert_eq!(bench.send(get(&path(&import))).await.expect(200)["done"], 0);
    bench.send(get("/api/v2/imports/imp_00000000000000000000000009/problems")).await.problem(404, "NOT_FOUND");
}

#[tokio::test(flavor = "multi_thread")]
async fn an_import_that_was_begun_with_other_steps_fails() {
    let bench = Bench::without_jobs().await;
    let first = bench.write(start("?currency=CNY&decimal=point", TABLE)).await.expect(202);
    let stored: Import = {
        let view = bench.state.shop.read_local().unwrap();
        let id = view.document_ids::<Import>(ListKey::ALL, None, true).next().unwrap().unwrap();
        view.document(id).unwrap().unwrap().read().unwrap()
    };
    bench.write(post(&format!("{}/cancel", path(&first)), json!({}))).await.expect(200);
    let begun = Import { status: ImportStatus::Running, total: stored.total + 1, ..stored };
    let operation = DocumentOperation::Create(json_text(&begun));
    let create = DocumentRequest { kind: Import::KIND.number, id: None, if_version: None, operation };
    let request = write_once(&bench.state, agora_domain::Command::Document(create));
    bench.state.shop.submit(request, Instant::now() + Duration::from_secs(10)).await.unwrap();
    (agora_api_imports::SUBJECT.start)(&bench.state);
    let listed = bench.send(get("/api/v2/imports?limit=1")).await.expect(200);
    let import = bench.ended(&listed["data"][0]).await;
    assert_eq!((&import["status"], counts(&import)), (&json!("FAILED"), [0; 4]), "{import}");
    assert!(text(&import["error"]).contains("reads the file differently"), "{import}");
}

#[tokio::test(flavor = "multi_thread")]
async fn an_import_continues_after_a_change_of_leader() {
    const PRODUCTS: usize = 1_500;
    let home = tempfile::tempdir().unwrap();
    let nodes = two_nodes(home.path()).await;
    let mut file = "SKU,Name,Price,Stock\n".to_owned();
    (0..PRODUCTS).for_each(|number| file.push_str(&format!("T-{number},Tea {number},9.90,5\n")));
    let begun = Instant::now();
    let import = loop {
        let got = nodes[0].write_through(start("?currency=CNY&decimal=point", file.clone()).key("import")).await;
        if got.status < 500 || begun.elapsed() > Duration::from_secs(30) {
            break got.expect(202);
        }
        tokio::time::sleep(Duration::from_millis(100)).await;
    };
    // The first report comes before the first product, so the leader changes while the import runs.
    while nodes[0].write_through(get(&path(&import))).await.json()["status"] != "RUNNING" {
        assert!(begun.elapsed() < Duration::from_secs(60), "the import does not begin");
        tokio::time::sleep(Duration::from_millis(20)).await;
    }
    for _ in 0..2 {
        let leader = nodes.iter().find(|node| node.state.leader() == Some(node.state.node));
        if let Some(leader) = leader {
            let _ = leader.state.shop.cluster().transfer_leader(Some(3 - leader.state.node)).await;
        }
        tokio::time::sleep(Duration::from_millis(500)).await;
    }
    let (first, second) = (nodes[0].state.leader(), nodes[1].state.leader());
    assert!(first.is_some() && first == second, "{first:?} {second:?}");
    let import = nodes[1].ended(&import).await;
    assert_eq!((&import["status"], counts(&import)), (&json!("COMPLETED"), [PRODUCTS as u64, 0, 0, 0]), "{import}");
    let view = nodes[1].state.shop.read_local().unwrap();
    let products = view.document_ids::<agora_domain::catalogue::Product>(ListKey::ALL, None, false);
    assert_eq!(products.count(), PRODUCTS, "none was created twice");
}

#[tokio::test(flavor = "multi_thread")]
async fn new_products_get_the_pictures_that_can_be_downloaded() {
    let picture = encoded(two_colours(30, 20), ImageFormat::Png);
    let shown = axum::routing::get(move || std::future::ready(picture.clone()));
    let listener = tokio::net::TcpListener::bind("127.0.0.1:0").await.unwrap();
    let port = listener.local_addr().unwrap().port();
    tokio::spawn(async move { axum::serve(listener, Router::new().route("/tea.png", shown)).await });
    let downloads = DownloadRules { ports: vec![port], private_networks: true };
    let media = crate::MediaConfig { downloads, ..crate::MediaConfig::default() };
    let bench = Bench::with(ApiConfig { media, ..ApiConfig::default() }).await;

    let row = |name: &str, picture: &str| format!("{name},{name},{name}-1,9.90,http://127.0.0.1:{port}/{picture}\n");
    let file = "Handle,Title,Variant SKU,Variant Price,Image Src\n".to_owned()
        + &row("tea", "tea.png")
        + &row("cup", "cup.png");
    let import = bench.import("?currency=CNY&pictures=true", file.clone()).await;
    assert_eq!((&import["status"], &import["done"], &import["warnings"]), (&json!("COMPLETED"), &json!(4), &json!(1)));
    assert_eq!(import["results"]["pictures"]["changed"], 1, "{import}");
    let media =
        async |slug: &str| bench.send(get(&format!("/api/v2/products/{slug}"))).await.expect(200)["media"].clone();
    assert_eq!((media("tea").await.as_array().map(Vec::len), media("cup").await), (Some(1), json!([])));
    let problem = &bench.problems(&import).await[0];
    assert_eq!((&problem["code"], &problem["severity"]), (&json!("PICTURE_MISSING"), &json!("warning")));

    let again = bench.import("?currency=CNY&pictures=true", file).await;
    assert_eq!(
        (counts(&again), &again["warnings"]),
        ([0, 0, 4, 0], &json!(0)),
        "products of the shop stay as they are"
    );
}
