//! Promise: exported files contain everything, and importing one again changes nothing.

use agora_files::{ImportAnswers, ProblemCode, ReadFile, read_bytes};

use super::*;

/// A shop with a product in a subcategory, a SKU without a product, and a price list.
async fn shop() -> Bench {
    let bench = Bench::start().await;
    let category = async |name: &str, parent: Value| {
        text(
            &bench.write(post("/api/v2/categories", json!({"name": name, "parent_id": parent}))).await.expect(201)["id"],
        )
    };
    let tea = category("Tea", Value::Null).await;
    let green = category("Green, fresh", json!(tea)).await;
    let product = json!({
        "title": "=Longjing", "description": "a &amp; b\n<b>c</b>", "status": "ACTIVE", "category_ids": [green],
        "tags": ["new, hot"], "attributes": {"Origin": "杭州"}, "options": ["Size"],
        "media": [{"hash": "ab".repeat(32), "alt": ""}],
        "variants": [
            {"code": "0017", "price": money(4_900), "on_hand": 12, "options": ["100 g"], "barcode": "0690", "weight_g": 120},
            {"code": "-5", "price": money(2_950), "options": ["50 g"]},
        ],
    });
    let product = bench.write(post("/api/v2/products", product)).await.expect(201);
    let draft = json!({"title": "Nothing yet", "options": [], "variants": []});
    bench.write(post("/api/v2/products", draft)).await.expect(201);
    bench.sku("CUP-1", 1_000, 3).await;
    let list = json!({"code": "GOLD", "name": "Gold members", "customer_levels": ["GOLD"]});
    let list = bench.write(post("/api/v2/price-lists", list)).await.expect(201);
    let prices =
        json!({"prices": [{"sku_id": product["variants"][0]["sku_id"], "min_quantity": 10, "price_minor": 4_000}]});
    let path = format!("/api/v2/price-lists/{}/prices", text(&list["id"]));
    bench.write(ask(Method::PUT, &path).json(&prices).header("if-match", "\"v1\"")).await.expect(200);
    bench
}

impl Bench {
    async fn export(&self, what: &str) -> Got {
        let got = self.send(get(&format!("/api/v2/exports/{what}")).header("host", "shop.example")).await;
        assert_eq!(got.status, 200, "{what}: {}", String::from_utf8_lossy(&got.body));
        assert!(got.header("x-log-index").is_some(), "{what}");
        got
    }

    /// Returns the rows of an export. `query` is empty, or begins with `&`.
    pub(super) async fn exported_rows(&self, table: &str, query: &str) -> Vec<Value> {
        let got = self.export(&format!("{table}?format=ndjson{query}")).await;
        String::from_utf8_lossy(&got.body).lines().map(|line| serde_json::from_str(line).unwrap()).collect()
    }
}

fn read(file: &Got) -> ReadFile {
    let answers = ImportAnswers { currency: Some("CNY".parse().unwrap()), ..ImportAnswers::default() };
    let file = read_bytes(&file.body, &answers).unwrap();
    let problems = &file.problems.kept;
    assert!(problems.iter().all(|problem| problem.code == ProblemCode::TypeAsCategory), "{problems:?}");
    assert!(!file.has_open_questions(), "{:?}", file.questions);
    file
}

#[tokio::test(flavor = "multi_thread")]
async fn exported_products_are_the_requests_that_made_them() {
    let bench = shop().await;
    for format in ["csv", "csv&bom=0", "xlsx", "ndjson", "shopify"] {
        let got = bench.export(&format!("products?format={format}&complete=1")).await;
        let ending = if matches!(format, "xlsx" | "ndjson") { format } else { "csv" };
        assert_eq!(got.header("content-disposition"), Some(&*format!("attachment; filename=\"products.{ending}\"")));
        assert_eq!(got.body.starts_with("\u{feff}".as_bytes()), format == "csv");
        let file = read(&got);
        // Shopify has neither products without variants nor SKUs without a product.
        assert_eq!(file.catalogue.products.len(), if format == "shopify" { 1 } else { 3 });
        let product = file.catalogue.products().find(|product| product.variants.len() == 2).unwrap();
        let body = product.request(&[]).body;
        let first = json!({
            "code": "0017", "price": money(4_900), "on_hand": 12, "options": ["100 g"], "barcode": "0690", "weight_g": 120,
        });
        assert_eq!(
            (&body["title"], &body["variants"][0], &body["status"]),
            (&json!("=Longjing"), &first, &json!("ACTIVE"))
        );
        assert_eq!((&body["description"], &body["variants"][1]["code"]), (&json!("a &amp; b\n<b>c</b>"), &json!("-5")));
        assert_eq!(product.pictures, [format!("http://shop.example/media/{}", "ab".repeat(32))]);
        if format != "shopify" {
            assert_eq!(
                (&*product.categories, &*product.tags),
                (&["Tea > Green, fresh".to_owned()][..], &["new, hot".to_owned()][..])
            );
            assert_eq!(body["attributes"], json!({"Origin": "杭州"}));
        }
    }
    for bad in ["products?format=pdf", "stock?format=shopify", "stock?bom=maybe"] {
        bench.send(get(&format!("/api/v2/exports/{bad}"))).await.problem(400, "VALIDATION_FAILED");
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn exported_stock_and_prices_change_nothing() {
    let bench = shop().await;
    for (what, rows) in [("stock", 3), ("prices", 4)] {
        for format in ["csv", "xlsx", "ndjson"] {
            let file = read(&bench.export(&format!("{what}?format={format}")).await);
            assert_eq!((file.format, file.catalogue.unchanged), (&*format!("agora_{what}"), rows));
            assert!(file.catalogue.stock.is_empty() && file.catalogue.prices.is_empty());
        }
    }
    let prices = String::from_utf8(bench.export("prices").await.body.to_vec()).unwrap();
    assert!(
        prices.contains("0017,\"'=Longjing, 100 g\",GOLD,10,40.00,40.00,CNY,Gold members,GOLD,,,,ACTIVE,sku_"),
        "{prices}"
    );
}

#[tokio::test(flavor = "multi_thread")]
async fn customers_are_exported_only_for_those_who_may_read_them() {
    let bench = shop().await;
    let ada = bench.account(5_000).await;
    bench.write(post("/api/v2/accounts", json!({"name": "Till", "kind": "house"}))).await.expect(201);
    let sku = text(&bench.send(get("/api/v2/skus/by-code/CUP-1")).await.expect(200)["id"]);
    let order = bench.place(&ada, &[(&sku, 2)]).await.expect(201);
    let pay = format!("/api/v2/orders/{}/pay", text(&order["order_no"]));
    let paid = bench.write(post(&pay, json!({"provider": "balance"}))).await.expect(200);
    let index = paid["log_index"].to_string();
    let customers = bench.send(get("/api/v2/exports/customers?bom=0").header("min-index", &index)).await;
    let text_of = |got: &Got| String::from_utf8(got.body.to_vec()).unwrap();
    let lines = text_of(&customers);
    let lines: Vec<Vec<&str>> = lines.lines().map(|line| line.split(',').collect()).collect();
    assert_eq!((lines.len(), lines[1][0], lines[1][1]), (2, &*ada, "Ada"));
    assert_eq!(lines[1][3..7], ["1", "20.00", "30.00", "CNY"]);

    let body = json!({"name": "warehouse", "permissions": ["orders:read", "catalog:read"]});
    let secret = text(&bench.write(post("/api/v2/api-keys", body)).await.expect(201)["secret"]);
    let read = async |path: &str| {
        let ask = get(&format!("/api/v2/exports/{path}")).header("min-index", &index).without("authorization");
        bench.send(ask.header("authorization", &format!("Bearer {secret}"))).await
    };
    let orders = read("orders").await;
    assert!(orders.status == 200 && text_of(&orders).contains("CUP-1") && !text_of(&orders).contains("Ada"));
    assert!(text_of(&bench.export("orders").await).contains("Ada"));
    read("customers").await.problem(403, "FORBIDDEN");
    for table in ["stock", "payments", "refunds", "ledger"] {
        read(table).await.problem(403, "FORBIDDEN");
    }
    // The stock of products is part of what the key may not read.
    let products = read_bytes(&read("products").await.body, &ImportAnswers::default()).unwrap();
    assert_eq!(products.catalogue.products[0].unpack().variants[0].on_hand, None);
}

#[tokio::test(flavor = "multi_thread")]
async fn every_export_is_in_the_audit_trail() {
    let bench = shop().await;
    let latest = async || bench.send(get("/api/v2/audit?topic_in=exports")).await.expect(200)["data"][0].take();
    for table in ["products", "stock", "prices", "orders", "customers", "coupons", "payments", "refunds", "ledger"] {
        bench.export(table).await;
        let record = latest().await;
        assert_eq!((&record["actor"], &record["changes"][0]["name"]), (&json!("shop"), &json!(format!("{table}.csv"))));
    }
    let manager = bench.signed_in_as("MANAGER").await;
    bench.set_up().await;
    let request = sign_in::with(get("/api/v2/orders/export?%71=ada&format=xlsx"), &manager);
    assert_eq!(bench.send(request).await.status, 200);
    let record = latest().await;
    assert!(text(&record["actor"]).starts_with("stf_"), "{record}");
    assert_eq!(record["changes"][0]["after"], json!({"file_name": "orders.xlsx", "filters": "q=…&format=xlsx"}));
}
