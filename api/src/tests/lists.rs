//! Lists of orders, customers and stock with filters, the export, and search.

use super::*;

/// A shop with four orders of two customers.
struct Trade {
    bench: Bench,
    /// Order numbers, oldest first: CREATED, PAID, CANCELLED, CREATED.
    orders: Vec<String>,
    li: String,
    skus: [String; 2],
}

impl Trade {
    async fn start() -> Self {
        let bench = Bench::start().await;
        let skus = [bench.sku("TEA-1", 4_900, 100).await, bench.sku("CUP-1", 1_000, 8).await];
        let li = bench.customer("李蕾 Li Lei").await;
        let other = bench.customer("Anna").await;
        let mut orders = Vec::new();
        for (account, lines) in [
            (&li, vec![(skus[0].as_str(), 1)]),
            (&li, vec![(skus[0].as_str(), 2), (skus[1].as_str(), 1)]),
            (&other, vec![(skus[1].as_str(), 1)]),
            (&other, vec![(skus[1].as_str(), 2)]),
        ] {
            orders.push(text(&bench.place(account, &lines).await.expect(201)["order_no"]));
        }
        let pay = format!("/api/v2/orders/{}/pay", orders[1]);
        bench.write(post(&pay, json!({"provider": "balance"}))).await.expect(200);
        bench.write(post(&format!("/api/v2/orders/{}/cancel", orders[2]), json!({}))).await.expect(200);
        Self { bench, orders, li, skus }
    }

    /// Reads what all earlier writes have led to.
    async fn get(&self, path: &str) -> Value {
        let written = self.bench.state.shop.cluster().applied_index().to_string();
        self.bench.send(get(path).header("min-index", &written)).await.expect(200)
    }

    /// Checks which orders a query returns, newest first, in pages of two and with their number.
    async fn check(&self, query: &str, expected: &[usize]) {
        let path = format!("/api/v2/orders?limit=2&count=estimated&{query}");
        let (mut seen, mut next) = (Vec::new(), path.clone());
        loop {
            let page = self.get(&next).await;
            assert_eq!(page["count"], json!({"value": expected.len(), "exact": true}), "{query}");
            seen.extend(page["data"].as_array().unwrap().iter().map(|order| text(&order["order_no"])));
            if page["has_more"] == false {
                break;
            }
            next = format!("{path}&cursor={}", text(&page["next_cursor"]));
        }
        let expected: Vec<&String> = expected.iter().map(|number| &self.orders[*number]).collect();
        assert_eq!(seen.iter().collect::<Vec<_>>(), expected, "{query}");
    }
}

impl Bench {
    async fn customer(&self, name: &str) -> String {
        let id = text(
            &self.write(post("/api/v2/accounts", json!({"name": name, "kind": "customer"}))).await.expect(201)["id"],
        );
        let body = json!({"amount": money(100_000), "reason": "top up"});
        self.write(post(&format!("/api/v2/wallets/{id}/adjust"), body)).await.expect(200);
        id
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn orders_are_selected_by_every_filter_and_by_all_together() {
    let trade = Trade::start().await;
    let (orders, li, skus) = (&trade.orders, &trade.li, &trade.skus);
    trade.check("", &[3, 2, 1, 0]).await;
    trade.check("status_in=&q=&total_gte=", &[3, 2, 1, 0]).await;
    trade.check("status_in=CREATED", &[3, 0]).await;
    trade.check("status_in=PAID,CREATED", &[3, 1, 0]).await;
    trade.check("status_in=PAID,CREATED&sort=created_at", &[0, 1, 3]).await;
    trade.check(&format!("status_in=PAID,CREATED&user_id={li}"), &[1, 0]).await;
    trade.check("total_gte=2000", &[3, 1, 0]).await;
    trade.check("total_gte=2000&total_lte=4900", &[3, 0]).await;
    trade.check(&format!("sku_id={}", skus[1]), &[3, 2, 1]).await;
    trade.check("q=li%20lei", &[1, 0]).await;
    trade.check("q=%E6%9D%8E", &[1, 0]).await;
    trade.check(&format!("q={li}"), &[1, 0]).await;
    trade.check("q=cup-1&status_in=CREATED,PAID", &[3, 1]).await;
    trade.check("q=goods%20tea", &[1, 0]).await;
    trade.check(&format!("q={}", orders[2]), &[2]).await;
    trade.check(&format!("q={}", &orders[2][20..]), &[2]).await;
    trade.check(&format!("q={}", &orders[2][..5]), &[3, 2, 1, 0]).await;
    trade.check("q=nothing", &[]).await;
    // The first of May has passed, and the year 2100 has not begun.
    trade.check("created_gte=2026-05-01&created_lt=2100-01-01", &[3, 2, 1, 0]).await;
    trade.check("created_lte=2026-05-01", &[]).await;
    trade.check("created_gte=2100-01-01T00:00:00Z", &[]).await;
    for bad in [
        "status_in=EATEN",
        "status_in=PAID,EATEN",
        "status=PAID&status_in=CREATED",
        "user_id=",
        "status=",
        "created_gte=yesterday",
        "created_lt=2026-02-30",
        "total_gte=-1",
        "total_lte=4.90",
        "sku_id=TEA-1",
        "count=exact",
        "expand=lines",
        &format!("q={}", "x".repeat(201)),
    ] {
        trade.bench.send(get(&format!("/api/v2/orders?{bad}"))).await.problem(400, "VALIDATION_FAILED");
    }
    let cursor = text(&trade.get("/api/v2/orders?limit=1&status_in=PAID,CREATED").await["next_cursor"]);
    let other_list = format!("/api/v2/orders?status_in=PAID,SHIPPED&cursor={cursor}");
    trade.bench.send(get(&other_list)).await.problem(400, "VALIDATION_FAILED");
}

#[tokio::test(flavor = "multi_thread")]
async fn an_order_names_its_customer_only_if_asked() {
    let trade = Trade::start().await;
    let path = format!("/api/v2/orders/{}", trade.orders[0]);
    let customer = json!({"id": trade.li, "name": "李蕾 Li Lei"});
    assert_eq!(trade.get(&format!("{path}?expand=customer")).await["customer"], customer);
    assert_eq!(trade.get(&path).await.get("customer"), None);
    let list = trade.get("/api/v2/orders?sort=created_at&expand=customer").await;
    assert_eq!((&list["data"][0]["customer"], list.get("count")), (&customer, None));
    assert_eq!(trade.get("/api/v2/orders").await["data"][0].get("customer"), None);
}

#[tokio::test(flavor = "multi_thread")]
async fn orders_are_exported_with_one_row_per_line_item() {
    let trade = Trade::start().await;
    trade.bench.customer("=1+1").await;
    let got = trade.bench.send(get("/api/v2/orders/export?status_in=PAID,CANCELLED&sort=created_at")).await;
    assert_eq!(got.status, 200, "{}", String::from_utf8_lossy(&got.body));
    assert_eq!(got.header("content-type"), Some("text/csv; charset=utf-8"));
    assert_eq!(got.header("content-disposition"), Some("attachment; filename=\"orders.csv\""));
    let csv = String::from_utf8(got.body.to_vec()).unwrap();
    let rows: Vec<Vec<&str>> = csv.lines().map(|line| line.split(',').collect()).collect();
    assert_eq!(rows.len(), 4, "{csv}");
    assert_eq!(rows[0][0], "\u{feff}order_no");
    let expected =
        ["PAID", trade.li.as_str(), "李蕾 Li Lei", "TEA-1", "goods TEA-1", "2", "49.00", "98.00", "108.00", "CNY"];
    assert_eq!(rows[1][2..12], expected);
    assert_eq!((rows[1][0], rows[2][0], rows[3][0]), (&*trade.orders[1], &*trade.orders[1], &*trade.orders[2]));
    trade.bench.send(get("/api/v2/orders/export?limit=1")).await.problem(400, "UNKNOWN_PARAMETER");
}

#[tokio::test(flavor = "multi_thread")]
async fn customers_have_the_figures_of_their_orders() {
    let trade = Trade::start().await;
    let page = trade.get("/api/v2/customers?q=LEI&count=estimated").await;
    let li = &page["data"][0];
    assert_eq!(page["count"], json!({"value": 1, "exact": true}));
    assert_eq!((&li["id"], &li["orders"], &li["spent"]), (&json!(trade.li), &json!(2), &money(10_800)));
    assert_eq!(li["last_order_at"], trade.get(&format!("/api/v2/orders/{}", trade.orders[1])).await["created_at"]);
    assert_eq!(trade.get(&format!("/api/v2/customers/{}", trade.li)).await, *li);
    let names = |page: &Value| -> Vec<String> {
        page["data"].as_array().unwrap().iter().map(|customer| text(&customer["name"])).collect()
    };
    assert_eq!(names(&trade.get("/api/v2/customers").await), ["Anna", "李蕾 Li Lei"]);
    assert_eq!(names(&trade.get("/api/v2/customers?sort=-spent").await), ["李蕾 Li Lei", "Anna"]);
    assert_eq!(names(&trade.get("/api/v2/customers?sort=-last_order_at").await), ["Anna", "李蕾 Li Lei"]);
    let first = trade.get("/api/v2/customers?sort=-spent&limit=1").await;
    let next = format!("/api/v2/customers?sort=-spent&limit=1&cursor={}", text(&first["next_cursor"]));
    assert_eq!(names(&trade.get(&next).await), ["Anna"]);

    trade.bench.write(post("/api/v2/accounts", json!({"name": "Shop", "kind": "house"}))).await.expect(201);
    assert_eq!(names(&trade.get("/api/v2/accounts?kind=house").await), ["Shop"]);
    assert_eq!(names(&trade.get("/api/v2/accounts?q=a&kind=customer").await), ["Anna"]);
    assert_eq!(names(&trade.get(&format!("/api/v2/accounts?q={}", trade.li)).await), ["李蕾 Li Lei"]);
    for bad in ["customers?sort=name", "customers?kind=bank", "accounts?kind=bank", "accounts?q=a&cursor=x"] {
        trade.bench.send(get(&format!("/api/v2/{bad}"))).await.problem(400, "VALIDATION_FAILED");
    }
    trade.bench.send(get("/api/v2/customers/acc_00000000000000000000000001")).await.problem(404, "NOT_FOUND");
}

#[tokio::test(flavor = "multi_thread")]
async fn stock_is_listed_with_names_and_by_what_is_left() {
    let trade = Trade::start().await;
    let codes = |page: &Value| -> Vec<String> {
        page["data"].as_array().unwrap().iter().map(|sku| text(&sku["sku_code"])).collect()
    };
    let all = trade.get("/api/v2/stock?count=estimated").await;
    assert_eq!((codes(&all), &all["count"]["value"]), (vec!["CUP-1".to_owned(), "TEA-1".to_owned()], &json!(2)));
    let cup = &all["data"][0];
    assert_eq!((&cup["on_hand"], &cup["reserved"], &cup["available"]), (&json!(8), &json!(3), &json!(5)));
    assert_eq!((&cup["price"], &cup["version"], &cup["sellable"]), (&money(1_000), &json!(1), &json!(true)));
    assert_eq!(codes(&trade.get("/api/v2/stock?sort=-available").await), ["TEA-1", "CUP-1"]);
    assert_eq!(codes(&trade.get("/api/v2/stock?low=1").await), ["CUP-1"]);
    assert_eq!(codes(&trade.get("/api/v2/stock?q=tea").await), ["TEA-1"]);
    assert_eq!(codes(&trade.get(&format!("/api/v2/stock?sku_id_in={}", trade.skus[0])).await), ["TEA-1"]);
    let first = trade.get("/api/v2/stock?limit=1").await;
    let next = format!("/api/v2/stock?limit=1&cursor={}", text(&first["next_cursor"]));
    assert_eq!(codes(&trade.get(&next).await), ["TEA-1"]);
    let path = format!("/api/v2/skus/{}", trade.skus[0]);
    trade.bench.write(patch(&path, 1, json!({"name": "Longjing"}))).await.expect(200);
    assert_eq!(codes(&trade.get("/api/v2/stock?q=longjing").await), ["TEA-1"]);
    for bad in ["low=few", "sort=price", "sku_id_in=TEA-1", "count=1"] {
        trade.bench.send(get(&format!("/api/v2/stock?{bad}"))).await.problem(400, "VALIDATION_FAILED");
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn tasks_count_what_the_lists_return() {
    let trade = Trade::start().await;
    let tasks = trade.get("/api/v2/reports/tasks").await;
    assert_eq!((&tasks["to_ship"], &tasks["unpaid"], &tasks["low_stock"]), (&json!(1), &json!(2), &json!(1)));
    let order = trade.get(&format!("/api/v2/orders/{}", trade.orders[1])).await;
    assert_eq!(tasks["to_ship_since"], order["history"][1]["time"]);
    trade.check("status_in=PAID", &[1]).await;
    trade.check("status_in=CREATED", &[3, 0]).await;
    let ship = format!("/api/v2/orders/{}/ship", trade.orders[1]);
    trade.bench.write(post(&ship, json!({}))).await.expect(200);
    let tasks = trade.get("/api/v2/reports/tasks").await;
    assert_eq!((&tasks["to_ship"], tasks.get("to_ship_since")), (&json!(0), None));
}

#[tokio::test(flavor = "multi_thread")]
async fn live_sales_count_the_paid_orders() {
    let trade = Trade::start().await;
    trade.bench.until("/api/v2/reports/live", |live| live["complete"] == true).await;
    for (span, steps) in [("hour", 60), ("day", 72), ("week", 56), ("month", 30)] {
        let report = trade.get(&format!("/api/v2/reports/live?span={span}")).await;
        let figures = &report["figures"];
        assert_eq!((&figures["orders"], &figures["customers"], &figures["units"]), (&json!(1), &json!(1), &json!(3)));
        assert_eq!((&figures["revenue"], &figures["average"]), (&money(10_800), &money(10_800)));
        assert_eq!(report["funnel"], json!({"placed": 4, "paid": 1, "shipped": 0}));
        assert_eq!(report["earlier"]["orders"], 0);
        let now = report["now"].as_array().unwrap();
        assert_eq!((now.len(), now.iter().filter_map(Value::as_u64).sum::<u64>()), (steps, 1), "{span}");
        assert_eq!(
            (report["at"].as_array().unwrap().len(), report["before"].as_array().unwrap().len()),
            (steps, steps)
        );
        let best = &report["best"];
        assert_eq!((&best[0]["sku_code"], &best[0]["units"]), (&json!("TEA-1"), &json!(2)));
        assert_eq!((&best[1]["name"], &best[1]["revenue"]), (&json!("goods CUP-1"), &money(1_000)));
    }
    assert_eq!(trade.get("/api/v2/reports/live").await["span"], "day");
    trade.bench.send(get("/api/v2/reports/live?span=year")).await.problem(400, "VALIDATION_FAILED");
}

/// woocommerce/woocommerce-blocks#3470 (a refunded product stays a best seller), woocommerce/woocommerce#22581 (it
/// is listed with negative units).
#[tokio::test(flavor = "multi_thread")]
async fn best_sellers_are_ranked_by_the_units_that_were_not_refunded() {
    let trade = Trade::start().await;
    let bench = &trade.bench;
    let sell = async |code: &str, units: u64| {
        let sku = bench.sku(code, 100, units).await;
        let order_no = text(&bench.place(&trade.li, &[(&sku, units)]).await.expect(201)["order_no"]);
        bench.write(post(&format!("/api/v2/orders/{order_no}/pay"), json!({"provider": "balance"}))).await.expect(200);
        order_no
    };
    let whole = json!({"order_no": sell("POT", 9).await, "all": true});
    let part = json!({"order_no": sell("JAR", 8).await, "lines": [{"line_id": 1, "qty": 7}]});
    for refund in [whole, part] {
        bench.write(post("/api/v2/refunds", refund)).await.expect(201);
    }

    let is_refunded = |live: &Value| live["figures"]["units"] == 20 && live["figures"]["revenue"] == money(10_900);
    let live = bench.until("/api/v2/reports/live?span=week", is_refunded).await;
    let best: Value =
        live["best"].as_array().unwrap().iter().map(|one| json!([one["sku_code"], one["units"]])).collect();
    assert_eq!(best, json!([["TEA-1", 2], ["CUP-1", 1], ["JAR", 1]]));
}

#[tokio::test(flavor = "multi_thread")]
async fn the_palette_finds_orders_skus_and_customers() {
    let trade = Trade::start().await;
    let found = async |text: &str| {
        let results = trade.get(&format!("/api/v2/search?limit=8&q={text}")).await["data"].clone();
        results
            .as_array()
            .unwrap()
            .iter()
            .map(|one| [&one["kind"], &one["title"], &one["note"]].map(text_or_none))
            .collect::<Vec<_>>()
    };
    let order = &trade.orders[2];
    assert_eq!(found(&order[18..]).await, [["order", order.as_str(), "Anna"]]);
    assert_eq!(found("tea").await, [["sku", "goods TEA-1", "TEA-1"]]);
    assert_eq!(found("%E6%9D%8E%E8%95%BE").await, [["customer", "李蕾 Li Lei", ""]]);
    assert!(found("").await.is_empty() && found("zzz").await.is_empty());
    let kinds = found("e").await.into_iter().map(|[kind, ..]| kind).collect::<Vec<_>>();
    assert_eq!(kinds, ["sku", "customer"]);
    trade.bench.send(get("/api/v2/search?q=a&limit=0")).await.problem(400, "VALIDATION_FAILED");
}

fn text_or_none(value: &Value) -> String {
    value.as_str().unwrap_or_default().to_owned()
}

#[tokio::test(flavor = "multi_thread")]
async fn movements_are_listed_in_both_directions_and_by_type() {
    let trade = Trade::start().await;
    let all = async |path: String| {
        let (mut seen, mut next) = (Vec::new(), path.clone());
        loop {
            let page = trade.get(&next).await;
            seen.extend(page["data"].as_array().unwrap().clone());
            if page["has_more"] == false {
                return seen;
            }
            next = format!("{path}&cursor={}", text(&page["next_cursor"]));
        }
    };
    for filter in [String::new(), format!("&sku_id={}", trade.skus[1]), "&type_in=RESERVED,RELEASED".to_owned()] {
        let oldest = all(format!("/api/v2/stock/movements?limit=200{filter}")).await;
        for limit in [1, 2, 200] {
            let mut latest = all(format!("/api/v2/stock/movements?limit={limit}&sort=-time{filter}")).await;
            latest.reverse();
            assert_eq!(latest, oldest, "{limit}{filter}");
        }
        assert!(oldest.len() >= 4, "{filter}");
    }
    let released = all("/api/v2/stock/movements?type_in=RELEASED".to_owned()).await;
    assert_eq!((released.len(), &released[0]["order_no"]), (1, &json!(trade.orders[2])));
    for bad in ["sort=type", "type_in=SOLD"] {
        trade.bench.send(get(&format!("/api/v2/stock/movements?{bad}"))).await.problem(400, "VALIDATION_FAILED");
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn a_program_finds_only_what_it_may_read() {
    let trade = Trade::start().await;
    let body = json!({"name": "warehouse", "permissions": ["orders:read", "settings:read"]});
    let secret = text(&trade.bench.write(post("/api/v2/api-keys", body)).await.expect(201)["secret"]);
    let read = async |path: &str| {
        let written = trade.bench.state.shop.cluster().applied_index().to_string();
        let ask = get(path).without("authorization").header("authorization", &format!("Bearer {secret}"));
        trade.bench.send(ask.header("min-index", &written)).await
    };
    let tasks = read("/api/v2/reports/tasks").await.expect(200);
    assert_eq!((&tasks["to_ship"], tasks.get("low_stock")), (&json!(1), None));
    let found = read(&format!("/api/v2/search?q={}", &trade.orders[2][18..])).await.expect(200);
    assert_eq!((&found["data"][0]["kind"], found["data"][0].get("note")), (&json!("order"), None));
    // No name of a customer, neither directly nor by trying which orders match it.
    for path in ["search?q=anna", "orders?q=anna"] {
        assert_eq!(read(&format!("/api/v2/{path}")).await.expect(200)["data"], json!([]), "{path}");
    }
    let orders = read("/api/v2/orders?expand=customer").await.expect(200);
    assert!(orders["data"].as_array().unwrap().iter().all(|order| order.get("customer").is_none()), "{orders}");
    let csv = read("/api/v2/orders/export").await;
    assert!(csv.status == 200 && !String::from_utf8_lossy(&csv.body).contains("Anna"));
    read("/api/v2/customers").await.problem(403, "FORBIDDEN");
    read("/api/v2/search/products").await.problem(403, "FORBIDDEN");
}

#[tokio::test(flavor = "multi_thread")]
async fn customers_search_active_products_and_staff_find_their_skus_too() {
    let trade = Trade::start().await;
    let (bench, [tea, cup]) = (&trade.bench, &trade.skus);
    let category = json!({"name": "Tea"});
    let category = text(&bench.write(post("/api/v2/categories", category)).await.expect(201)["id"]);
    let product = |title: &str, sku: &str, categories: Value| {
        json!({
            "title": title, "status": "ACTIVE", "tags": ["gift"], "category_ids": categories, "options": [],
            "variants": [{"sku_id": sku}], "media": [{"hash": "ab".repeat(32), "alt": ""}],
        })
    };
    let create = async |body: Value| bench.write(post("/api/v2/products", body)).await.expect(201);
    let longjing = create(product("西湖龙井 Longjing", tea, json!([category]))).await;
    let mug = create(product("Travel mug", cup, json!([]))).await;
    let found = async |query: &str| {
        let page = trade.get(&format!("/api/v2/search/products?{query}")).await;
        page["data"].as_array().unwrap().iter().map(|one| text(&one["title"])).collect::<Vec<_>>()
    };
    let both = ["Travel mug", "西湖龙井 Longjing"];
    assert_eq!(found("").await, both);
    assert_eq!(found("q=long").await, both[1..]);
    assert_eq!(found("q=%E9%BE%99%E4%BA%95").await, both[1..]);
    assert_eq!(found(&format!("category={category}")).await, both[1..]);
    assert_eq!(found("price_lte=1000&available=1").await, both[..1]);
    assert_eq!(found("sort=-price").await, [both[1], both[0]]);
    let page = trade.get("/api/v2/search/products?limit=1&count=estimated&facets=category_id,tag").await;
    assert_eq!((&page["count"]["value"], &page["has_more"]), (&json!(2), &json!(true)));
    assert_eq!(page["facets"][0]["values"], json!([{"value": category, "count": 1}]));
    assert_eq!(page["facets"][1]["values"], json!([{"value": "gift", "count": 2}]));
    assert_eq!(page["data"][0]["price"], money(1_000));
    assert_eq!(found(&format!("limit=1&cursor={}", text(&page["next_cursor"]))).await, both[1..]);

    let stock = trade.get(&format!("/api/v2/stock?product_id={}", text(&longjing["id"]))).await;
    assert_eq!((&stock["data"][0]["sku_id"], &stock["data"][0]["product_id"]), (&json!(tea), &longjing["id"]));
    trade.check("q=travel", &[3, 2, 1]).await;
    let palette = trade.get("/api/v2/search?q=travel").await;
    assert_eq!((&palette["data"][0]["kind"], &palette["data"][0]["id"]), (&json!("product"), &mug["id"]));

    let archive = format!("/api/v2/products/{}/archive", text(&mug["id"]));
    bench.write(post(&archive, json!({}))).await.expect(200);
    assert_eq!(found("").await, both[1..]);
    for bad in ["category=tea", "price_gte=x", "available=yes", "facets=price", "sort=name", "cursor=x"] {
        bench.send(get(&format!("/api/v2/search/products?{bad}"))).await.problem(400, "VALIDATION_FAILED");
    }
}
