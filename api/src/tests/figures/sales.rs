//! The reports of sales and tax, their drills and their files.

use agora_api_base::response::time::ShopZone;
use http::Method;
use serde_json::{Value, json};

use crate::tests::{
    Ask, Bench, ask, get, items, money, post,
    rules::{check_fields, create, delete, promotion},
    sign_in::with,
    text,
};

/// Contains the orders of a test, whatever the date is.
const ALWAYS: &str = "from=2025-01-01&to=2054-01-01";
const ADDITIVE: [&str; 6] = ["gross_sales", "discounts", "returns", "shipping", "tax", "total_sales"];

fn put(path: &str, body: &Value) -> Ask {
    ask(Method::PUT, path).json(body).header("if-match", "*")
}

fn english(path: &str) -> Ask {
    get(&format!("/api/v2/reports/{path}")).header("accept-language", "en")
}

/// Reads a report when the facts contain all earlier writes.
pub(super) async fn report(bench: &Bench, path: &str) -> Value {
    let index = bench.state.shop.read_local().unwrap().index();
    let has_all = |report: &Value| report["building"] == false && report["as_of_index"].as_u64() >= Some(index);
    bench.until("/api/v2/reports/sales?metrics=units", has_all).await;
    bench.send(english(path)).await.expect(200)
}

pub(super) async fn drill(bench: &Bench, cell: &Value, query: &str) -> Value {
    bench.send(english(&format!("drill?cell={}{query}", text(&cell["cell"])))).await.expect(200)
}

pub(super) fn each(list: &Value) -> &[Value] {
    list.as_array().unwrap()
}

pub(super) fn figure(cell: &Value, name: &str) -> i64 {
    let value = &cell["figures"][name];
    value.get("amount").unwrap_or(value).as_i64().unwrap_or_else(|| panic!("no {name} in {cell}"))
}

/// Returns the first key's name and one figure of each row.
fn listed(report: &Value, name: &str) -> Value {
    each(&report["rows"]).iter().map(|row| json!([row["keys"][0]["name"], figure(row, name)])).collect()
}

#[track_caller]
fn check_sum(parts: &[Value], cell: &Value) {
    for name in ADDITIVE {
        assert_eq!(parts.iter().map(|part| figure(part, name)).sum::<i64>(), figure(cell, name), "{name} of {cell}");
    }
}

async fn past_order(bench: &Bench, at: &str, currency: &str, minor: i64) -> String {
    let order = json!({
        "source": "old", "number": at, "placed_at": at, "payment_status": "PAID", "currency": currency,
        "total_minor": minor, "lines": [{"name": "Tea", "quantity": 1, "unit_price_minor": minor}],
    });
    text(&bench.write(post("/api/v2/past-orders", order)).await.expect(201)["id"])
}

/// Green tea at 11.00 and a cup at 22.00, both with 10 % tax, a SKU without a product at 5.50, and
/// shipping at 3.30. One order has tea, a cup and shipping; the other has two teas and the SKU.
struct TeaShop {
    bench: Bench,
    tea_category: String,
    first_order: String,
}

impl TeaShop {
    async fn start() -> Self {
        let bench = Bench::start().await;
        let classes = json!({"classes": [{"code": "standard", "rates": [{"rate_ppm": 100_000}]}]});
        bench.write(put("/api/v2/config/tax", &classes)).await.expect(200);
        let (_, tea) = create(&bench, "/api/v2/categories", json!({"name": "Tea"})).await;
        let (_, green) = create(&bench, "/api/v2/categories", json!({"name": "Green", "parent_id": tea})).await;
        let (_, cups) = create(&bench, "/api/v2/categories", json!({"name": "=1+1"})).await;
        let mut skus = Vec::new();
        for (code, price, categories) in [("LEAF", 1_100, json!([green, tea])), ("CUP", 2_200, json!([cups]))] {
            let variant = json!({"code": code, "price": money(price), "on_hand": 100, "weight_g": 1});
            let product = json!({"title": code, "status": "ACTIVE", "category_ids": categories, "variants": [variant]});
            skus.push(text(&bench.write(post("/api/v2/products", product)).await.expect(201)["variants"][0]["sku_id"]));
        }
        let loose = bench.sku("LOOSE", 550, 9).await;
        let buyer = bench.account(100_000).await;
        let second = bench.place(&buyer, &[(&skus[0], 2), (&loose, 1)]).await.expect(201);
        let zones = json!([{"regions": ["*"], "first_fee_minor": 330}]);
        let template = json!({"code": "POST", "by": "WEIGHT", "tax_like_goods": true, "zones": zones});
        let (_, id) = create(&bench, "/api/v2/shipping-templates", template).await;
        let (_, method) = create(&bench, "/api/v2/shipping-methods", json!({"code": "POST", "template_id": id})).await;
        let first = json!({
            "user_id": buyer, "items": items(&[(&skus[0], 1), (&skus[1], 1)]), "shipping_method_id": method,
            "address": {"name": "Ada", "country": "CN", "region": "CN-ZJ", "city": "杭州", "line1": "西湖路 1"},
        });
        let first = bench.write(post("/api/v2/orders", first)).await.expect(201);
        for order in [&first, &second] {
            pay(&bench, order).await;
        }
        Self { bench, tea_category: tea, first_order: text(&first["order_no"]) }
    }

    async fn sales(&self, query: &str) -> Value {
        report(&self.bench, &format!("sales?{ALWAYS}&{query}")).await
    }

    async fn refund_cup(&self) {
        let refund = json!({"order_no": self.first_order, "lines": [{"line_id": 2, "quantity": 1}]});
        self.bench.write(post("/api/v2/refunds", refund)).await.expect(201);
    }

    async fn key(&self, scope: Value) -> String {
        let key = json!({"name": "BI", "permissions": ["reports:read"], "report_scope": scope});
        text(&self.bench.write(post("/api/v2/api-keys", key)).await.expect(201)["secret"])
    }
}

async fn pay(bench: &Bench, order: &Value) {
    let path = format!("/api/v2/orders/{}/pay", text(&order["order_no"]));
    bench.write(post(&path, json!({"provider": "balance"}))).await.expect(200);
}

/// Reports: woocommerce/woocommerce-admin#7710 and nopSolutions/nopCommerce#4956 (a product in two
/// categories counts twice), woocommerce-admin#2855 and #1147 (totals differ between reports),
/// woocommerce/woocommerce#26449 (the report of tax lacks shipping).
#[tokio::test(flavor = "multi_thread")]
async fn every_dimension_adds_up_to_the_total_and_that_equals_the_ledger() {
    let shop = TeaShop::start().await;
    let before = shop.sales("dim=category").await;
    assert_eq!(
        listed(&before, "net_sales"),
        json!([["Green", 3_000], ["=1+1", 2_000], ["No category", 500], ["Shipping", 0]])
    );
    assert_eq!(listed(&before, "orders"), json!([["Green", 2], ["=1+1", 1], ["No category", 1], ["Shipping", 1]]));
    shop.refund_cup().await;
    let (total, books) = (shop.sales("").await["totals"][0].clone(), shop.bench.books().await);
    for (name, account) in [("net_sales", "sales_revenue"), ("shipping", "shipping_income"), ("tax", "tax_payable")] {
        let booked = books.as_object().unwrap().iter().find(|(name, _)| name.contains(account)).unwrap().1;
        assert_eq!(figure(&total, name), -booked.as_i64().unwrap(), "{name}");
    }
    assert_eq!(total["figures"]["average_order"], json!({"numerator": 5_500, "denominator": 2, "value": 2_750.0}));
    for dim in
        ["category", "product,region", "sku", "promotion", "coupon_batch", "agent,provider", "channel,customer_type"]
    {
        let grouped = shop.sales(&format!("dim={dim}")).await;
        assert_eq!(grouped["totals"][0]["figures"], total["figures"], "{dim}");
        check_sum(each(&grouped["rows"]), &total);
    }
    let tax = report(&shop.bench, &format!("tax?{ALWAYS}&region=cn")).await;
    assert_eq!((listed(&tax, "taxable"), listed(&tax, "tax")), (json!([["10 %", 1_300]]), json!([["10 %", 130]])));
    let earlier = shop.sales(&format!("dim=category&as_of={}", before["as_of_index"])).await;
    assert_eq!(earlier["rows"], before["rows"]);
}

#[tokio::test(flavor = "multi_thread")]
async fn taxed_sales_are_apart_from_untaxed_ones_and_from_past_orders() {
    let bench = Bench::start().await;
    let (sku, buyer) = (bench.sku("TEA", 1_100, 9).await, bench.account(9_000).await);
    pay(&bench, &bench.place(&buyer, &[(&sku, 1)]).await.expect(201)).await;
    let classes = json!({"classes": [{"code": "standard", "rates": [{"rate_ppm": 100_000}]}]});
    bench.write(put("/api/v2/config/tax", &classes)).await.expect(200);
    pay(&bench, &bench.place(&buyer, &[(&sku, 2)]).await.expect(201)).await;
    past_order(&bench, "2025-02-01", "CNY", 7).await;
    let shown = report(&bench, &format!("tax?{ALWAYS}&dim=tax_status")).await;
    assert_eq!(listed(&shown, "taxable"), json!([["Taxed", 2_000], ["Untaxed", 1_100], ["Unknown", 7]]));
    let others = report(&bench, &format!("tax?{ALWAYS}&tax_status=untaxed,none")).await;
    assert_eq!(figure(&others["totals"][0], "taxable"), 1_107);
}

#[tokio::test(flavor = "multi_thread")]
async fn a_past_order_without_a_customer_is_neither_a_first_nor_a_repeat_order() {
    let shop = TeaShop::start().await;
    past_order(&shop.bench, "2025-02-01", "CNY", 7).await;
    let types = json!([["Returning customers", 2_500], ["Unknown", 7]]);
    assert_eq!(listed(&shop.sales("dim=customer_type&customer_type=returning,none").await, "net_sales"), types);
    let totals = report(&shop.bench, &format!("customers?{ALWAYS}")).await["totals"].take();
    assert_eq!(totals["new_net_sales"], json!([money(3_000)]));
    assert_eq!(totals["returning_share"]["denominator"], 2);
}

#[tokio::test(flavor = "multi_thread")]
async fn a_fee_that_is_taxed_like_the_goods_counts_at_each_of_their_rates() {
    let bench = Bench::start().await;
    let class = |code: &str, ppm: u32| json!({"code": code, "rates": [{"rate_ppm": ppm}]});
    let classes = json!({"classes": [class("standard", 190_000), class("reduced", 70_000)]});
    bench.write(put("/api/v2/config/tax", &classes)).await.expect(200);
    let mut lines = Vec::new();
    for (code, price, class) in [("BOOK", 1_070, "reduced"), ("BEANS", 2_380, "standard")] {
        let variant = json!({"code": code, "price": money(price), "on_hand": 9});
        let product = json!({"title": code, "status": "ACTIVE", "tax_class": class, "variants": [variant]});
        let product = bench.write(post("/api/v2/products", product)).await.expect(201);
        lines.push(json!({"sku_id": product["variants"][0]["sku_id"], "quantity": 1}));
    }
    let zones = json!([{"regions": ["*"], "first_fee_minor": 690}]);
    let template = json!({"code": "POST", "by": "QUANTITY", "tax_like_goods": true, "zones": zones});
    let (_, id) = create(&bench, "/api/v2/shipping-templates", template).await;
    let (_, id) = create(&bench, "/api/v2/shipping-methods", json!({"code": "POST", "template_id": id})).await;
    let order = json!({"user_id": bench.account(9_000).await, "items": lines, "shipping_method_id": id});
    let order = bench.write(post("/api/v2/orders", order)).await.expect(201);
    pay(&bench, &order).await;
    let by_rate = async || {
        let tax = report(&bench, &format!("tax?{ALWAYS}")).await;
        (listed(&tax, "shipping"), listed(&tax, "tax"))
    };
    assert_eq!(by_rate().await, (json!([["19 %", 400], ["7 %", 200]]), json!([["19 %", 456], ["7 %", 84]])));
    let refund = json!({"order_no": order["order_no"], "amount": money(2_070)});
    bench.write(post("/api/v2/refunds", refund)).await.expect(201);
    assert_eq!(by_rate().await, (json!([["19 %", 200], ["7 %", 100]]), json!([["19 %", 228], ["7 %", 42]])));
}

/// Report: woocommerce/woocommerce-admin#4220 (reports of some products only).
#[tokio::test(flavor = "multi_thread")]
async fn filters_and_scopes_find_a_place_under_each_of_its_codes() {
    let shop = TeaShop::start().await;
    let bench = &shop.bench;
    let (sku, buyer) = (bench.sku("MINT", 110, 9).await, bench.account(9_000).await);
    for (quantity, country, region) in [(1, "CN", Some("CN-33")), (2, "CN", Some("CN-91")), (4, "UK", None)] {
        let mut address = json!({"name": "Ada", "country": country, "line1": "Road 1"});
        if let Some(region) = region {
            address["region"] = json!(region);
        }
        let order = json!({"user_id": buyer, "items": items(&[(&sku, quantity)]), "address": address});
        pay(bench, &bench.write(post("/api/v2/orders", order)).await.expect(201)).await;
    }
    assert_eq!(listed(&shop.sales("dim=region&region=cn-zj").await, "units"), json!([["CN-ZJ", 3]]));
    let units = async |scope: Value| {
        let ask = with(english(&format!("sales?{ALWAYS}")), &shop.key(scope).await);
        figure(&bench.send(ask).await.expect(200)["totals"][0], "units")
    };
    for (place, sold) in [("CN-33", 3), ("CN", 5), ("HK", 2), ("GB", 4), ("CN-SH", 0)] {
        let filtered = figure(&shop.sales(&format!("region={place}")).await["totals"][0], "units");
        assert_eq!([filtered, units(json!({"regions": [place]})).await], [sold; 2], "{place}");
    }
    assert_eq!(units(json!({"regions": ["CN"], "category_ids": [shop.tea_category]})).await, 1);
}

/// Reports: woocommerce/woocommerce-admin#3167 (a category differs from its products),
/// woocommerce/woocommerce#60097 (the other lines of an order count for a product).
#[tokio::test(flavor = "multi_thread")]
async fn each_level_of_a_drill_adds_up_to_its_cell_also_after_later_steps() {
    let shop = TeaShop::start().await;
    let (bench, total) = (&shop.bench, shop.sales("").await["totals"][0].clone());
    shop.refund_cup().await;
    let mut cell = total.clone();
    for level in ["category", "product", "sku", "orders"] {
        let page = drill(bench, &cell, "").await;
        assert_eq!((&page["level"], &page["totals"][0]["figures"]), (&json!(level), &cell["figures"]));
        let parts = each(&page[if level == "orders" { "orders" } else { "rows" }]);
        check_sum(parts, &cell);
        cell = parts[0].clone();
    }
    for (level, list, count) in [("sku", "rows", 4), ("orders", "orders", 3)] {
        let now = shop.sales("").await["totals"][0].clone();
        let (mut parts, mut cursor) = (Vec::new(), String::new());
        for at in 1..=count {
            let page = drill(bench, &now, &format!("&level={level}&limit=1&cursor={cursor}")).await;
            assert_eq!(page["has_more"], at < count, "{page}");
            parts.extend_from_slice(each(&page[list]));
            cursor = page["next_cursor"].as_str().unwrap_or_default().to_owned();
        }
        check_sum(&parts, &now);
    }
    let limited = shop.sales("dim=sku&limit=1&sort=-units").await;
    let rest = &limited["rows"][1];
    assert_eq!(
        (&limited["rows"][0]["keys"][0]["code"], &rest["rest"], figure(rest, "orders")),
        (&json!("LEAF"), &json!(true), 2)
    );
    check_sum(each(&limited["rows"]), &limited["totals"][0]);
    check_sum(each(&drill(bench, rest, "&level=orders").await["orders"]), rest);
}

#[tokio::test(flavor = "multi_thread")]
async fn a_product_takes_its_sales_to_its_new_category_at_once() {
    let shop = TeaShop::start().await;
    let before = shop.sales("dim=category").await;
    let cup = text(&shop.sales("dim=product").await["rows"][1]["keys"][0]["id"]);
    let moved = ask(Method::PATCH, &format!("/api/v2/products/{cup}")).header("if-match", "*");
    shop.bench.write(moved.json(&json!({"category_ids": [shop.tea_category]}))).await.expect(200);
    let expected = json!([["Green", 3_000], ["Tea", 2_000], ["No category", 500], ["Shipping", 0]]);
    assert_eq!(listed(&drill(&shop.bench, &before["totals"][0], "").await, "net_sales"), expected);
    assert_eq!(listed(&shop.sales("dim=category").await, "net_sales"), expected);
}

#[tokio::test(flavor = "multi_thread")]
async fn a_drill_of_one_figure_lists_only_the_rows_that_have_it() {
    let shop = TeaShop::start().await;
    shop.refund_cup().await;
    let (bench, total) = (&shop.bench, shop.sales("").await["totals"][0].clone());
    let categories = drill(bench, &total, "&nonzero=returns").await;
    assert_eq!(listed(&categories, "returns"), json!([["=1+1", 2_000]]));
    assert_eq!(categories["totals"][0]["figures"], total["figures"]);
    // The fee is the last row of its order, whose figures are still complete.
    for (name, step, net_sales) in [("returns", "RETURN", -2_000), ("shipping", "SALE", 3_000)] {
        let page = drill(bench, &total, &format!("&level=orders&limit=1&nonzero={name}")).await;
        let order = &page["orders"][0];
        check_fields(order, json!({"order_no": shop.first_order, "step": step}));
        assert_eq!([figure(order, name), figure(order, "net_sales")], [figure(&total, name), net_sales]);
        assert_eq!(page["has_more"], false, "{page}");
    }
    let wrong = bench.send(english(&format!("drill?cell={}&nonzero=refunds", text(&total["cell"])))).await;
    assert_eq!(wrong.problem(400, "VALIDATION_FAILED")["errors"][0]["parameter"], "nonzero");
}

#[tokio::test(flavor = "multi_thread")]
async fn a_line_with_two_promotions_counts_for_both_and_once_in_the_total() {
    let bench = Bench::start().await;
    let (sku, buyer) = (bench.sku("TEA", 1_000, 9).await, bench.account(9_000).await);
    for (code, priority) in [("A", 1), ("B", 2)] {
        create(&bench, "/api/v2/promotions", promotion(json!({"code": code, "name": code, "priority": priority})))
            .await;
    }
    pay(&bench, &bench.place(&buyer, &[(&sku, 1)]).await.expect(201)).await;
    let shown = report(&bench, &format!("sales?{ALWAYS}&dim=promotion")).await;
    assert_eq!((&shown["rows_overlap"], each(&shown["rows"]).len()), (&json!(true), 2));
    assert!(each(&shown["rows"]).iter().all(|row| row["figures"] == shown["totals"][0]["figures"]), "{shown}");
}

#[tokio::test(flavor = "multi_thread")]
async fn a_fee_without_a_promotion_has_a_row_of_its_own() {
    let shop = TeaShop::start().await;
    for query in ["dim=promotion", "dim=promotion&metrics=net_sales,shipping"] {
        assert_eq!(listed(&shop.sales(query).await, "shipping"), json!([["None", 0], ["Shipping", 300]]));
    }
    let fees = shop.sales("dim=promotion&promotion=shipping").await;
    assert_eq!(listed(&fees, "orders"), json!([["Shipping", 1]]));
    check_sum(each(&drill(&shop.bench, &fees["rows"][0], "").await["orders"]), &fees["rows"][0]);
}

#[tokio::test(flavor = "multi_thread")]
async fn a_discount_by_staff_is_the_promotion_manual() {
    let bench = Bench::start().await;
    let (sku, buyer) = (bench.sku("TEA", 1_000, 9).await, bench.account(9_000).await);
    let order = json!({"user_id": buyer, "items": items(&[(&sku, 1)])});
    let body = json!({"order": order, "discount": {"off_minor": 250, "reason": "Dent"}});
    pay(&bench, &bench.write(post("/api/v2/orders/manual", body)).await.expect(201)).await;
    let shown = report(&bench, &format!("sales?{ALWAYS}&dim=promotion&promotion=manual")).await;
    assert_eq!(listed(&shown, "discounts"), json!([["Discount by staff", 250]]));
    assert_eq!(shown["rows"][0]["keys"][0]["id"], "manual");
}

#[tokio::test(flavor = "multi_thread")]
async fn no_filter_and_no_token_widens_a_scope() {
    let shop = TeaShop::start().await;
    let (bench, all) = (&shop.bench, shop.sales("dim=category").await);
    let token = text(&all["totals"][0]["cell"]);
    for (scope, net_sales, orders) in
        [(json!({"category_ids": [shop.tea_category]}), 3_000, 2), (json!({"regions": ["CN-33"]}), 3_000, 1)]
    {
        let key = shop.key(scope).await;
        for path in
            [format!("sales?{ALWAYS}"), format!("drill?cell={token}"), format!("drill?cell={token}&level=orders")]
        {
            let shown = bench.send(with(english(&path), &key)).await.expect(200);
            let total = &shown["totals"][0];
            assert_eq!((figure(total, "net_sales"), figure(total, "orders")), (net_sales, orders), "{path}");
            assert!(shown["scoped"] == true && !shown.to_string().contains("\"Ada\""), "{shown}");
            if path.ends_with("orders") {
                check_sum(each(&shown["orders"]), total);
            }
        }
        let outside = bench.send(with(english(&format!("sales?{ALWAYS}&dim=sku&category=none")), &key)).await;
        assert_eq!(outside.expect(200)["rows"], json!([]));
        bench.send(with(english("live"), &key)).await.problem(403, "FORBIDDEN");
    }
    let changed = format!("{}{}", if token.starts_with('A') { 'B' } else { 'A' }, &token[1..]);
    for wrong in ["", "x", &token[1..], &changed] {
        let problem = bench.send(english(&format!("drill?cell={wrong}"))).await.problem(400, "VALIDATION_FAILED");
        assert_eq!(problem["errors"][0]["parameter"], "cell");
    }
}

/// Report: woocommerce/woocommerce-admin#5503 (the file ignores the filter).
#[tokio::test(flavor = "multi_thread")]
async fn a_file_has_all_selected_rows_with_headers_in_the_language_of_the_client() {
    let shop = TeaShop::start().await;
    let cups = shop.sales("dim=category").await["rows"][1].clone();
    let (id, path) =
        (text(&cups["keys"][0]["id"]), format!("sales?{ALWAYS}&dim=category&metrics=net_sales&limit=1&bom=0"));
    let lines = async |ask: Ask| -> Vec<String> {
        String::from_utf8_lossy(&shop.bench.send(ask).await.body).lines().map(str::to_owned).collect()
    };
    let all = lines(english(&format!("{path}&format=csv"))).await;
    assert_eq!((all.len(), all[0].as_str()), (5, "From,To,Category,Category id,Currency,Net sales"));
    let one = lines(get(&format!("/api/v2/reports/{path}&format=csv&category={id}"))).await;
    assert_eq!(one, ["开始时间,结束时间,分类,分类 ID,币种,净销售额", all[2].as_str()]);
    assert!(one[1].ends_with(&format!(",'=1+1,{id},CNY,20.00")), "{one:?}");
    let orders =
        lines(english(&format!("drill?cell={}&level=orders&metrics=tax&format=csv", text(&cups["cell"])))).await;
    assert!(orders.len() == 2 && orders[1].ends_with(&format!("{},SALE,CNY,2.00", shop.first_order)), "{orders:?}");
    assert!(shop.bench.send(english(&format!("tax?{ALWAYS}&format=xlsx"))).await.body.starts_with(b"PK"));
}

#[tokio::test(flavor = "multi_thread")]
async fn a_file_names_the_last_day_of_a_period_and_the_offset_of_an_hour() {
    let bench = Bench::start().await;
    bench.write(put("/api/v2/config/trade", &json!({"time_zone": "America/New_York"}))).await.expect(200);
    report(&bench, "sales").await;
    for (path, line) in [
        ("sales?from=2024-11-01&to=2024-11-30", "\n2024-11-01,2024-11-30,CNY,"),
        ("hourly?from=2024-11-03&to=2024-11-03", "\n2024-11-03 01:00:00,2024-11-03 01:59:59,UTC-04:00,CNY,"),
        (
            "visitors?from=2024-11-03&to=2024-11-03&interval=hour",
            "\n2024-11-03 01:00:00,2024-11-03 01:59:59,UTC-05:00,",
        ),
    ] {
        let file = bench.send(english(&format!("{path}&format=csv"))).await;
        let file = String::from_utf8_lossy(&file.body);
        assert!(file.contains(line), "{line} is not in {file}");
    }
}

/// Reports: woocommerce/woocommerce#47497 and #47503 (29 February shifts the compared days),
/// woocommerce/woocommerce-admin#6471 (it is missing in the compared month).
#[tokio::test(flavor = "multi_thread")]
async fn days_are_compared_by_their_dates_and_currencies_stay_apart() {
    let bench = Bench::start().await;
    for (day, minor) in [("2023-03-01", 1), ("2024-02-29", 20), ("2024-03-01", 300), ("2024-01-31", 4_000)] {
        past_order(&bench, day, "CNY", minor).await;
    }
    let dollars = past_order(&bench, "2024-02-28", "USD", 7).await;
    let compared = async |query: &str| -> Value {
        let total = report(&bench, &format!("sales?{query}")).await["totals"][0].clone();
        let cells = [&total].into_iter().chain(total["periods"].as_array().into_iter().flatten());
        cells
            .map(|cell| json!([figure(cell, "net_sales"), cell["compared"]["figures"]["net_sales"]["amount"]]))
            .collect()
    };
    let year = "interval=day&compare=previous_year";
    assert_eq!(
        compared(&format!("from=2024-02-28&to=2024-03-01&{year}")).await,
        json!([[320, 1], [0, 0], [20, null], [300, 1]])
    );
    assert_eq!(compared(&format!("from=2025-02-28&to=2025-03-01&{year}")).await, json!([[0, 320], [0, 0], [0, 300]]));
    assert_eq!(compared("from=2025-02-01&to=2025-02-28&compare=previous_year").await, json!([[0, 20]]));
    assert_eq!(compared("from=2024-03-01&to=2024-03-31&compare=previous_period").await, json!([[300, 20]]));
    assert_eq!(compared("from=2024-03-01&to=2024-03-01&compare=previous_period").await, json!([[300, 20]]));
    let idle = report(&bench, "sales?from=2024-04-01&to=2024-04-30&compare=previous_period&dim=channel").await;
    assert_eq!(
        (listed(&idle, "net_sales"), figure(&idle["rows"][0]["compared"], "net_sales")),
        (json!([["Past orders", 0]]), 300)
    );

    let february = report(&bench, "sales?from=2024-02-01&to=2024-02-29").await;
    assert_eq!(february["totals"][1]["figures"]["net_sales"], json!({"amount": 7, "currency": "USD"}));
    let orders = drill(&bench, &february["totals"][1], "&level=orders").await;
    check_fields(&orders["orders"][0], json!({"past_order_id": dollars, "number": "2024-02-28", "step": "SALE"}));
    assert!(bench.write(delete(&format!("/api/v2/past-orders/{dollars}"))).await.status < 300);
    let emptied = report(&bench, "sales?from=2024-02-01&to=2024-02-29&currency=USD").await;
    assert_eq!(drill(&bench, &emptied["totals"][0], "&level=orders").await["orders"], json!([]));
}

/// Reports: woocommerce/woocommerce-admin#3333 and nopSolutions/nopCommerce#2351 (days that do not have 24 hours).
#[tokio::test(flavor = "multi_thread")]
async fn periods_follow_the_clocks_of_the_shop() {
    let bench = Bench::start().await;
    for (zone, query, count, at, from) in [
        ("Europe/Berlin", "hourly?from=2024-10-27&to=2024-10-27", 25, 3, "2024-10-27T02:00:00+01:00"),
        ("America/Santiago", "hourly?from=2024-09-08&to=2024-09-08", 23, 0, "2024-09-08T01:00:00-03:00"),
        ("Australia/Lord_Howe", "hourly?from=2024-10-06&to=2024-10-06", 23, 2, "2024-10-06T03:00:00+11:00"),
        ("Asia/Kathmandu", "hourly?from=2024-01-01&to=2024-01-01", 24, 1, "2024-01-01T01:00:00+05:45"),
        ("Europe/Berlin", "sales?from=2024-03-27&to=2024-04-08&interval=week", 3, 1, "2024-04-01T00:00:00+02:00"),
        ("Asia/Shanghai", "sales?from=2024-01-31&to=2024-03-01&interval=month", 3, 1, "2024-02-01T00:00:00+08:00"),
    ] {
        bench.write(put("/api/v2/config/trade", &json!({"time_zone": zone}))).await.expect(200);
        let shown = report(&bench, &format!("{query}&compare=previous_period")).await;
        check_fields(&shown, json!({"time_zone": zone, "final": true, "rows": []}));
        let periods = each(&shown["totals"][0]["periods"]);
        assert_eq!((periods.len(), &periods[at]["from"]), (count, &json!(from)), "{zone}");
    }
    for (query, parameter) in [
        ("from=1971-01-01&to=2070-01-01", "from"),
        ("from=2024-02-01&to=2024-01-01", "to"),
        ("from=2020-01-01&to=2024-01-01&interval=hour", "interval"),
        ("dim=sku,region,agent", "dim"),
        ("sort=name", "sort"),
        ("category=sku_00000000000000000000000001", "category"),
        ("as_of=99999999", "as_of"),
    ] {
        let problem = bench.send(english(&format!("sales?{query}"))).await.problem(400, "VALIDATION_FAILED");
        assert_eq!(problem["errors"][0]["parameter"], parameter, "{query}");
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn a_range_a_place_or_a_currency_that_cannot_be_meant_is_rejected_with_its_reason() {
    let bench = Bench::start().await;
    past_order(&bench, "2024-02-28", "USD", 7).await;
    let dollars = report(&bench, "sales?from=2024-02-01&to=2024-02-29&currency=usd").await;
    assert_eq!(figure(&dollars["totals"][0], "net_sales"), 7);
    for (path, reason) in [
        ("sales?from=1926-01-01&to=2026-12-27", "at most 30 years"),
        ("customers?from=2999-05-01", "send to as well"),
        ("tax?region=NY", "US-NY"),
        ("sales?currency=XXX", "XXX is no currency"),
        ("payments?currency=XXX", "XXX is no currency"),
    ] {
        let problem = bench.send(english(path)).await.problem(400, "VALIDATION_FAILED");
        assert!(text(&problem["errors"][0]["message"]).contains(reason), "{problem}");
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn today_has_the_figures_of_the_report_of_sales() {
    let shop = TeaShop::start().await;
    let utc = ShopZone::named(None);
    let ago = |minutes: i64| utc.written(shop.bench.state.shop.wall_ms() - minutes * 60_000, "%Y-%m-%dT%H:%M:%SZ");
    past_order(&shop.bench, &ago(30), "CNY", 7).await;
    past_order(&shop.bench, &ago(61), "CNY", 80).await;
    let today = report(&shop.bench, "live").await["today"].clone();
    let total = &today["totals"][0];
    assert_eq!(
        (figure(&json!({"figures": total["last_hour"]}), "net_sales"), &today["estimated"]),
        (5_507, &json!(false))
    );
    assert_eq!(drill(&shop.bench, total, "").await["totals"][0]["figures"], total["figures"]);
    let of_hours = |name: &str| each(&total[name]).iter().map(|hour| figure(hour, "net_sales")).sum::<i64>();
    assert_eq!(
        (of_hours("hours"), of_hours("hours") + of_hours("hours_yesterday")),
        (figure(total, "net_sales"), 5_587)
    );
}

/// Reports: woocommerce/woocommerce-admin#6376 (a product with two categories is missing) and #5503 (a filter
/// has other products of the same orders), woocommerce/woocommerce#26221 and #32837 (refunds by category).
#[tokio::test(flavor = "multi_thread")]
async fn a_filter_or_a_scope_has_the_products_whose_second_category_it_is() {
    let shop = TeaShop::start().await;
    let (_, gifts) = create(&shop.bench, "/api/v2/categories", json!({"name": "Gifts"})).await;
    let cup = text(&shop.sales("dim=product").await["rows"][1]["keys"][0]["id"]);
    let change = ask(Method::PATCH, &format!("/api/v2/products/{cup}")).header("if-match", "*");
    shop.bench.write(change.json(&json!({"category_ids": [shop.tea_category, gifts]}))).await.expect(200);

    let query = format!("dim=category&category={gifts}");
    let narrowed = shop.sales(&query).await;
    assert_eq!(listed(&narrowed, "net_sales"), json!([["Gifts", 2_000]]));
    assert_eq!(listed(&drill(&shop.bench, &narrowed["rows"][0], "").await, "net_sales"), json!([["CUP", 2_000]]));
    let both = shop.sales(&format!("{query},{}", shop.tea_category)).await;
    assert_eq!(listed(&both, "net_sales"), json!([["Green", 3_000], ["Tea", 2_000]]));

    let key = shop.key(json!({"category_ids": [gifts]})).await;
    let scoped = shop.bench.send(with(english(&format!("sales?{ALWAYS}&dim=category")), &key)).await.expect(200);
    assert_eq!(listed(&scoped, "net_sales"), json!([["Gifts", 2_000]]));

    shop.refund_cup().await;
    assert_eq!(listed(&shop.sales(&query).await, "net_sales"), json!([["Gifts", 0]]));
}

#[tokio::test(flavor = "multi_thread")]
async fn the_sales_of_a_removed_variant_stay_with_its_product_until_it_joins_another() {
    let shop = TeaShop::start().await;
    let leaf = shop.sales("dim=product,sku").await["rows"][0]["keys"].take();
    let change = ask(Method::PATCH, &format!("/api/v2/products/{}", text(&leaf[0]["id"]))).header("if-match", "*");
    shop.bench.write(change.json(&json!({"variants": [{"code": "NEW", "price": money(900)}]}))).await.expect(200);
    let query = format!("dim=product&category={}", shop.tea_category);
    assert_eq!(listed(&shop.sales(&query).await, "net_sales"), json!([["LEAF", 3_000]]));

    let other = json!({"title": "Rest", "variants": [{"sku_id": leaf[1]["id"]}]});
    shop.bench.write(post("/api/v2/products", other)).await.expect(201);
    assert_eq!(listed(&shop.sales(&query).await, "net_sales"), json!([]));
}
