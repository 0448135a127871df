//! Promise: an undo takes back what an import or a bulk change did, once, and nothing that happened later.

use std::time::Duration;

use agora_domain::{AccountId, Sku, buyers::Customer, document::TERMS_LEVEL, sku::LocationId, time::DAY_MS};
use tokio::time::{sleep, timeout};

use super::{
    imports::{counts, path},
    reconciliations::shiftable_world,
    sign_in::with,
    *,
};

const GOODS: &str = "Handle,Title,Type,Option1 Name,Option1 Value,Variant SKU,Variant Price,\
                     Variant Inventory Tracker,Variant Inventory Qty,Status";
const PEOPLE: &str = "First Name,Last Name,Email,Accepts Email Marketing,Total Spent,Total Orders,Note";

impl Bench {
    /// Undoes the job at a path, and checks the preview against it. Returns name and reason of each conflict.
    pub(super) async fn undo(&self, job: &str) -> Value {
        let preview = self.send(post(&format!("{job}/undo/preview"), json!({}))).await.expect(200);
        self.write(post(&format!("{job}/undo"), json!({}))).await.expect(202);
        let ended = self.until(job, |job| job["undo"]["status"] != "RUNNING").await;
        assert_eq!(ended["undo"]["status"], "COMPLETED", "{ended}");

        let listed = self.send(get(&format!("{job}/undo/conflicts"))).await.expect(200);
        assert_eq!(listed["data"], preview["conflicts"]);
        let conflicts = listed["data"].as_array().unwrap();
        assert_eq!(ended["undo"]["conflicts"], conflicts.len());
        conflicts.iter().map(|conflict| (text(&conflict["name"]), conflict["reason"].clone())).collect()
    }
}

/// Returns the path of an import without errors.
async fn import(bench: &Bench, query: &str, file: &str) -> String {
    let import = bench.import(query, file).await;
    assert_eq!(import["errors"], 0, "{:?}", bench.problems(&import).await);
    path(&import)
}

/// Imports a variant with 10 units for each code, such as `tea-S`.
async fn import_goods(bench: &Bench, codes: &[&str], price: &str) -> String {
    let mut file = GOODS.to_owned();
    for code in codes {
        let (slug, size) = code.split_once('-').unwrap();
        file += &format!("\n{slug},{slug},Kitchen,Size,{size},{code},{price},shopify,10,active");
    }
    import(bench, "?currency=CNY&update_prices=true", &file).await
}

async fn import_stock(bench: &Bench, rows: &str) -> String {
    import(bench, "?mode=changes", &format!("SKU,Stock\n{rows}\n")).await
}

pub(super) async fn change_all(bench: &Bench, change: Value) -> String {
    let bulk = bench.write(post("/api/v2/bulk-changes", json!({"filter": {}, "change": change}))).await.expect(202);
    let job = format!("/api/v2/bulk-changes/{}", text(&bulk["id"]));
    bench.until(&job, |bulk| bulk["status"] == "COMPLETED").await;
    job
}

async fn read(bench: &Bench, path: &str) -> Value {
    bench.send(get(&format!("/api/v2/{path}"))).await.expect(200)
}

async fn edit(bench: &Bench, slug: &str, body: Value) {
    let id = text(&read(bench, &format!("products/{slug}")).await["id"]);
    let request = ask(Method::PATCH, &format!("/api/v2/products/{id}")).json(&body).header("if-match", "*");
    bench.write(request).await.expect(200);
}

fn sku(bench: &Bench, code: &str) -> Sku {
    bench.state.shop.read_local().unwrap().sku_by_code(code).unwrap().unwrap()
}

fn id(bench: &Bench, code: &str) -> String {
    sku(bench, code).id.to_string()
}

async fn buy(bench: &Bench, code: &str, units: u64) -> String {
    let buyer = bench.account(10_000_000).await;
    text(&bench.place(&buyer, &[(&id(bench, code), units)]).await.expect(201)["order_no"])
}

/// Reports: firefly-iii/firefly-iii#2164 and ajency/Coopstore#90 (the corrected file is refused as a duplicate),
/// woocommerce/woocommerce#11898 and #62616 (a deleted product keeps its codes), #10807 (it returns with a taken one).
#[tokio::test(flavor = "multi_thread")]
async fn new_goods_disappear_and_the_corrected_file_gets_their_codes() {
    let bench = &Bench::start().await;
    let file = "Type,SKU,Name,Published,Categories,Regular price,Sale price,Stock\n\
                simple,TEA,Tea,-1,Food > Drinks,1.29,1.00,10\n";
    let job = import(bench, "?currency=CNY", file).await;
    edit(bench, "tea", json!({"status": "ACTIVE"})).await;
    let wrong = id(bench, "TEA");
    let preview = bench.send(post(&format!("{job}/undo/preview"), json!({}))).await.expect(200);
    let effects = preview["effects"].as_array().unwrap().iter();
    let removed: Value = effects.map(|effect| (text(&effect["kind"]), effect["removed"].clone())).collect();
    assert_eq!(removed, json!({"category": 2, "price_list": 1, "product": 1, "sku": 1}));

    assert_eq!(bench.undo(&job).await, json!({}));
    for list in ["products", "products?q=tea", "skus", "stock", "categories", "price-lists", "storefront/products"] {
        bench.until(&format!("/api/v2/{list}"), |page| page["data"] == json!([])).await;
    }
    assert_eq!(bench.stock(&wrong).await, (0, 0, 0));
    bench.write(patch(&format!("/api/v2/skus/{wrong}"), 2, json!({"sellable": true}))).await.expect(404);
    bench.write(post(&format!("{job}/undo"), json!({}))).await.problem(409, "INVALID_TRANSITION");

    import(bench, "?currency=CNY", &file.replace("1.29", "1290.00")).await;
    assert_eq!(read(bench, "products/tea").await["variants"][0]["sku_id"], id(bench, "TEA"));
    assert_eq!(sku(bench, "TEA").terms.price.minor, 129_000);
    assert_eq!(sku(bench, "TEA").on_hand_units, 10);

    let check = bench.write(post("/api/v2/stock/checks", json!({}))).await.expect(202);
    let check = format!("/api/v2/stock/checks/{}", text(&check["id"]));
    assert_eq!(bench.until(&check, |check| check["status"] != "RUNNING").await["diff_count"], 0);
}

/// Reports: hardlyneutral/rpglabs#46 (later objects name imported ones), margince/margince#1231 (edited rows are named).
#[tokio::test(flavor = "multi_thread")]
async fn new_goods_that_were_ordered_edited_or_named_stay() {
    let bench = &Bench::start().await;
    let job =
        import_goods(bench, &["tea-S", "tea-L", "cup-S", "pot-S", "jar-S", "fan-S", "mug-S", "mug-L"], "1.29").await;
    let order = format!("orders/{}", buy(bench, "tea-S", 2).await);
    let placed = read(bench, &order).await;
    edit(bench, "cup", json!({"description": "Thin"})).await;
    let corrected = patch(
        &format!("/api/v2/skus/{}", id(bench, "mug-S")),
        sku(bench, "mug-S").version,
        json!({"price": money(1_290)}),
    );
    bench.write(corrected).await.expect(200);
    edit(bench, "fan", json!({"status": "DRAFT"})).await;
    bench.receive(&[(&id(bench, "pot-S"), 5)]).await;
    edit(bench, "jar", json!({"variants": [{"sku_id": id(bench, "jar-S"), "sale": {"price": money(100)}}]})).await;

    let expected = json!({
        "tea": "ORDERED", "cup": "CHANGED", "pot": "CHANGED", "mug": "CHANGED", "jar": "IN_USE", "Kitchen": "IN_USE",
    });
    assert_eq!(bench.undo(&job).await, expected);
    assert_eq!(read(bench, &order).await, placed);
    assert_eq!(read(bench, "products/tea").await["status"], "ARCHIVED");
    assert_eq!(
        ["cup-S", "pot-S", "jar-S", "mug-L", "mug-S"].map(|code| sku(bench, code).terms.sellable),
        [false, false, false, false, true]
    );
    assert_eq!(["tea-S", "pot-S"].map(|code| sku(bench, code).on_hand_units), [10, 15]);
    bench.send(get("/api/v2/products/fan")).await.expect(404);

    // A second round does not repeat the first.
    edit(bench, "tea", json!({"status": "ACTIVE"})).await;
    bench.undo(&job).await;
    assert!(sku(bench, "tea-S").terms.sellable);
}

/// Reports: Aam-Digital/ndb-core#4154 and margince/margince#723 (updated rows need their earlier values).
#[tokio::test(flavor = "multi_thread")]
async fn older_goods_get_their_prices_back_and_lose_only_the_new_variants() {
    let bench = &Bench::start().await;
    import_goods(bench, &["tea-S", "cup-S"], "9.00").await;
    bench.sku("pin-S", 900, 3).await;
    let job = import_goods(bench, &["tea-S", "tea-M", "tea-L", "cup-S", "pin-S"], "1.00").await;
    buy(bench, "tea-L", 1).await;
    edit(bench, "tea", json!({"description": "Green"})).await;
    edit(bench, "cup", json!({"variants": [{"sku_id": id(bench, "cup-S"), "price": money(700)}]})).await;

    assert_eq!(bench.undo(&job).await, json!({"cup-S": "CHANGED", "tea-L": "ORDERED"}));
    assert_eq!(["tea-S", "cup-S", "pin-S"].map(|code| sku(bench, code).terms.price.minor), [900, 700, 900]);
    assert_eq!(["tea-S", "tea-L", "pin-S"].map(|code| sku(bench, code).terms.sellable), [true, false, true]);
    let tea = read(bench, "products/tea").await;
    assert_eq!((&tea["description"], tea["variants"].as_array().unwrap().len()), (&json!("Green"), 2));

    import_goods(bench, &["tea-S", "tea-M"], "9.00").await;
    assert_eq!(read(bench, "products/tea").await["variants"][2]["sku_id"], id(bench, "tea-M"));
}

#[tokio::test(flavor = "multi_thread")]
async fn stock_loses_the_difference_and_keeps_later_sales_receipts_and_counts() {
    let bench = &Bench::start().await;
    let codes = ["A", "B", "C", "D", "E"];
    for code in codes {
        bench.sku(code, 100, 10).await;
    }
    let job = import_stock(bench, "A,100\nB,100\nC,100\nD,1\nE,100").await;
    buy(bench, "A", 3).await;
    bench.receive(&[(&id(bench, "A"), 5)]).await;
    buy(bench, "B", 30).await;
    let count = json!({"sku_id": id(bench, "C"), "quantity": 95, "expected_quantity": 100, "reason": "count"});
    bench.write(post("/api/v2/stock/set", count)).await.expect(200);
    let later = import_stock(bench, "E,200").await;

    let (_, password) = bench.staff("editor@example.com", "CATALOG").await;
    let (editor, _) = bench.sign_in("editor@example.com", &password).await;
    bench.write(with(post(&format!("{job}/undo"), json!({})), &editor)).await.problem(403, "FORBIDDEN");

    assert_eq!(bench.undo(&job).await, json!({"B": "SOLD", "C": "COUNTED", "E": "COUNTED"}));
    assert_eq!(codes.map(|code| sku(bench, code).available_units()), [12, 0, 95, 10, 200]);

    bench.undo(&later).await;
    bench.undo(&job).await;
    assert_eq!(codes.map(|code| sku(bench, code).available_units()), [12, 0, 95, 10, 10]);
}

async fn cancel(bench: &Bench, order_no: &str) {
    bench.write(post(&format!("/api/v2/orders/{order_no}/cancel"), json!({}))).await.expect(200);
}

/// Waits until the tasks name these quantities of missing units.
async fn await_shortfalls(bench: &Bench, expected: &[u64]) -> Value {
    let is_reached = |tasks: &Value| {
        let listed = tasks["stock_shortfalls"].as_array().into_iter().flatten();
        listed.filter_map(|one| one["quantity"].as_u64()).eq(expected.iter().copied())
    };
    bench.until("/api/v2/reports/tasks", is_reached).await
}

/// Imports 10 units as 100, orders 20 and 3 of them, and undoes the import. Returns it and the larger order.
async fn oversell(bench: &Bench, code: &str) -> (String, String) {
    bench.sku(code, 100, 10).await;
    let job = import_stock(bench, &format!("{code},100")).await;
    let order_no = buy(bench, code, 20).await;
    buy(bench, code, 3).await;

    assert_eq!(bench.undo(&job).await, json!({code: "SOLD"}));
    (job, order_no)
}

/// Report: thelia/thelia#1405 (a cancellation adds units that were never there).
#[tokio::test(flavor = "multi_thread")]
async fn a_cancelled_order_frees_only_the_units_that_exist() {
    let bench = &Bench::start().await;
    let (job, order_no) = oversell(bench, "A").await;
    let tasks = await_shortfalls(bench, &[13]).await;
    assert_eq!(tasks["short_stock"], 1);
    assert_eq!(tasks["stock_shortfalls"][0]["sku_id"], id(bench, "A"));
    assert!(job.ends_with(&text(&tasks["stock_shortfalls"][0]["import_id"])));

    // Neither a second round nor a new safety stock changes what is missing.
    assert_eq!(bench.undo(&job).await, json!({"A": "SOLD"}));
    let policy = ask(Method::PUT, &format!("/api/v2/stock/safety-policies/{}", id(bench, "A")));
    bench.write(policy.json(&json!({"mode": "MANUAL", "quantity": 2})).header("if-match", "\"v0\"")).await.expect(200);
    assert_eq!(sku(bench, "A").locations().at(LocationId::DEFAULT).safety, 15);

    cancel(bench, &order_no).await;
    assert!(sku(bench, "A").available_units() <= 5);
    assert_eq!(await_shortfalls(bench, &[]).await.get("short_stock"), None);
    assert_eq!(bench.stock(&id(bench, "A")).await, (10, 3, 5));

    assert_eq!(bench.undo(&job).await, json!({}));
    assert_eq!(sku(bench, "A").on_hand_units, 10);
}

#[tokio::test(flavor = "multi_thread")]
async fn a_receipt_first_replaces_missing_units_and_a_count_or_an_import_settles_them() {
    let bench = &Bench::start().await;
    oversell(bench, "A").await;
    bench.receive(&[(&id(bench, "A"), 5)]).await;
    assert_eq!(sku(bench, "A").available_units(), 0);
    await_shortfalls(bench, &[8]).await;
    bench.receive(&[(&id(bench, "A"), 10)]).await;
    await_shortfalls(bench, &[]).await;

    oversell(bench, "B").await;
    let lowest = json!({"sku_id": id(bench, "B"), "quantity": 23, "expected_quantity": 23, "reason": "count"});
    bench.write(post("/api/v2/stock/set", lowest)).await.expect(200);
    bench.receive(&[(&id(bench, "B"), 1)]).await;
    await_shortfalls(bench, &[12]).await;
    let count = json!({"sku_id": id(bench, "B"), "quantity": 30, "expected_quantity": 23, "reason": "count"});
    bench.write(post("/api/v2/stock/set", count)).await.expect(200);
    await_shortfalls(bench, &[]).await;

    oversell(bench, "C").await;
    import_stock(bench, "C,40").await;
    await_shortfalls(bench, &[]).await;
    assert_eq!(["A", "B", "C"].map(|code| sku(bench, code).available_units()), [2, 7, 17]);
}

#[tokio::test(flavor = "multi_thread")]
async fn the_missing_units_of_two_imports_add_up() {
    let bench = &Bench::start().await;
    bench.sku("A", 100, 10).await;
    let older = import_stock(bench, "A,100").await;
    let newer = import_stock(bench, "A,200").await;
    let order_no = buy(bench, "A", 150).await;

    assert_eq!(bench.undo(&newer).await, json!({"A": "SOLD"}));
    assert_eq!(bench.undo(&older).await, json!({"A": "SOLD"}));
    await_shortfalls(bench, &[50, 90]).await;

    cancel(bench, &order_no).await;
    await_shortfalls(bench, &[]).await;
    assert_eq!(bench.stock(&id(bench, "A")).await, (10, 0, 10));
}

#[tokio::test(flavor = "multi_thread")]
async fn until_the_upgrade_is_finished_an_undo_only_reports_missing_units() {
    let bench = &Bench::at_level(TERMS_LEVEL).await;
    oversell(bench, "A").await;
    assert_eq!(read(bench, "reports/tasks").await.get("short_stock"), None);
}

#[tokio::test(flavor = "multi_thread")]
async fn no_unit_is_booked_twice_when_the_epoch_ends_in_the_middle() {
    let bench = &Bench::start().await;
    let codes: Vec<String> = (0..250).map(|at| format!("p{}-{at}", at / 50)).collect();
    import_goods(bench, &Vec::from_iter(codes.iter().map(String::as_str)), "1.00").await;
    let job = import_stock(bench, &format!("{},3", codes.join(",3\n"))).await;
    let restored = || codes.iter().filter(|code| sku(bench, code).on_hand_units == 10).count();

    let request = post(&format!("{job}/undo"), json!({})).key("once");
    let started = bench.write(request.clone()).await.expect(202);
    let interrupted = async {
        while restored() == 0 {
            sleep(Duration::from_millis(1)).await;
        }
        bench.state.shop.cluster().journal().end_reign("a test");
        while bench.send(get(&job)).await.json()["undo"]["status"] != "COMPLETED" {
            sleep(Duration::from_millis(20)).await;
        }
    };
    timeout(Duration::from_secs(120), interrupted).await.unwrap();

    assert_eq!(bench.write_through(request).await.expect(202), started);
    assert_eq!(restored(), codes.len());
}

/// Report: pixano/pixano#692 (an edit after the job must survive).
#[tokio::test(flavor = "multi_thread")]
async fn a_bulk_change_is_undone_field_by_field() {
    let bench = &Bench::start().await;
    let goods = import_goods(bench, &["tea-S", "cup-S"], "10.00").await;
    let job = change_all(bench, json!({"status": "DRAFT", "add_tags": ["wrong"], "price": {"by_bps": 3_333}})).await;
    edit(bench, "cup", json!({"status": "ARCHIVED", "tags": ["wrong", "later"]})).await;

    assert_eq!(bench.undo(&job).await, json!({"cup": "CHANGED"}));
    assert_eq!(read(bench, "products/cup").await["tags"], json!(["later"]));
    let terms = ["tea-S", "cup-S"].map(|code| sku(bench, code).terms).map(|terms| (terms.price.minor, terms.sellable));
    assert_eq!(terms, [(1_000, true), (1_000, false)]);

    // What was undone is no edit.
    assert_eq!(bench.undo(&goods).await, json!({"cup": "CHANGED", "Kitchen": "IN_USE"}));
}

#[tokio::test(flavor = "multi_thread")]
async fn a_replaced_sale_returns_unless_a_later_one_has_its_place() {
    let bench = &Bench::start().await;
    import_goods(bench, &["tea-S", "cup-S", "pot-S"], "10.00").await;
    let sale = async |slug: &str| {
        let id = text(&read(bench, &format!("products/{slug}")).await["id"]);
        read(bench, &format!("products/{id}")).await["variants"][0]["sale"].clone()
    };
    change_all(bench, json!({"sale": {"price": {"to_minor": 800}, "ends_at": "2999-01-01T00:00:00Z"}})).await;
    let earlier = sale("tea").await;
    assert_eq!(earlier["price"], money(800));

    let job = change_all(bench, json!({"sale": {"price": {"to_minor": 8}}})).await;
    let later = json!({"price": money(900), "ends_at": "2998-01-01T00:00:00Z"});
    edit(bench, "cup", json!({"variants": [{"sku_id": id(bench, "cup-S"), "sale": later}]})).await;
    edit(bench, "pot", json!({"variants": [{"sku_id": id(bench, "pot-S"), "sale": {"price": money(950)}}]})).await;
    let kept = [sale("cup").await, sale("pot").await];

    assert_eq!(bench.undo(&job).await, json!({"Sale prices": "CHANGED"}));
    assert_eq!(sale("tea").await, earlier);
    assert_eq!([sale("cup").await, sale("pot").await], kept);
}

#[tokio::test(flavor = "multi_thread")]
async fn a_product_is_restored_although_the_end_of_its_sale_has_changed_its_categories() {
    let bench = &Bench::start().await;
    let reduced = json!({"name": "Sale", "condition": "line.variant.is_reduced"});
    let reduced = bench.write(post("/api/v2/categories", reduced)).await.expect(201);
    import_goods(bench, &["tea-S"], "10.00").await;
    let job = change_all(bench, json!({"sale": {"price": {"to_minor": 800}}, "add_tags": ["sale"]})).await;
    assert_eq!(read(bench, "products/tea").await["matched_category_ids"], json!([reduced["id"]]));

    assert_eq!(bench.undo(&job).await, json!({}));
    let tea = read(bench, "products/tea").await;
    assert_eq!(json!([tea["tags"], tea["matched_category_ids"]]), json!([[], null]));
}

fn customer(bench: &Bench, name: &str) -> Option<Customer> {
    let view = bench.state.shop.read_local().unwrap();
    view.document_by_code::<Customer>(&format!("registered:{name}@example.com"))
        .unwrap()
        .map(|found| found.read().unwrap())
}

async fn import_people(bench: &Bench, names: &[&str], note: &str) -> String {
    let rows: Vec<String> = names.iter().map(|name| format!("{name},Li,{name}@example.com,yes,0,0,{note}")).collect();
    import(bench, "", &format!("{PEOPLE}\n{}\n", rows.join("\n"))).await
}

async fn await_erasure(bench: &Bench, account: AccountId) {
    bench
        .until(&format!("/api/v2/erasures?customer_id={account}"), |page| page["data"][0]["status"] == "COMPLETED")
        .await;
}

/// Report: ChurchCRM/CRM#8291 (people of a wrong file had to be deleted one by one).
#[tokio::test(flavor = "multi_thread")]
async fn new_customers_are_erased_and_an_erased_one_does_not_return() {
    let bench = &Bench::start().await;
    import_people(bench, &["old", "erased"], "").await;
    let old = customer(bench, "old");
    let job = import_people(bench, &["old", "erased", "new", "buyer"], "Wrong").await;
    let [erased, new, buyer] = ["erased", "new", "buyer"].map(|name| customer(bench, name).unwrap().account_id);
    let purchase = order(&buyer.to_string(), &[(&bench.sku("TEA", 100, 5).await, 1)]);
    bench.write(post("/api/v2/orders", purchase)).await.expect(201);
    bench.write(post(&format!("/api/v2/customers/{erased}/erase"), json!({}))).await.expect(202);

    assert_eq!(bench.undo(&job).await, json!({"buyer Li": "ORDERED"}));
    assert_eq!(["old", "erased", "new"].map(|name| customer(bench, name)), [old, None, None]);
    bench.until("/api/v2/customers", |page| !page.to_string().contains(&new.to_string())).await;

    import_people(bench, &["new"], "Right").await;
    await_erasure(bench, new).await;
    assert_eq!(customer(bench, "new").unwrap().note, "Right");
    assert_eq!(read(bench, &format!("customers/{erased}")).await["name"], "(erased)");
}

#[tokio::test(flavor = "multi_thread")]
async fn a_withdrawn_consent_does_not_return() {
    let bench = &Bench::start().await;
    import_people(bench, &["ana"], "").await;
    let job = import(bench, "", &format!("{PEOPLE}\nana,Li,ana@example.com,no,0,0,Wrong\n")).await;

    assert_eq!(bench.undo(&job).await, json!({"ana Li": "OPTED_OUT"}));
    let ana = customer(bench, "ana").unwrap();
    assert_eq!((ana.accepts_marketing, ana.note.as_str()), (Some(false), ""));
}

/// Reports: InvoicePlane/InvoicePlane-v2#677 (dependent records go first), buckets/application#365 (wrong totals stay).
#[tokio::test(flavor = "multi_thread")]
async fn past_orders_leave_the_reports_with_their_customers() {
    let bench = &Bench::start().await;
    let file = "Name,Email,Financial Status,Fulfillment Status,Currency,Total,Created at,Lineitem quantity,\
                Lineitem name,Lineitem price\n#1,ana@example.com,paid,fulfilled,CNY,18.00,2020-02-20 12:00:00 +0000,2,Bag,9.00\n";
    let report = "/api/v2/reports/sales?metrics=units&from=2020-02-01&to=2020-02-28";
    let job = import(bench, "", file).await;
    bench.until(report, |sales| sales["totals"][0]["figures"]["units"] == 2).await;

    assert_eq!(bench.undo(&job).await, json!({}));
    bench.until(report, |sales| sales["totals"][0]["figures"]["units"] == 0).await;
    assert_eq!(customer(bench, "ana"), None);
    assert_eq!(counts(&bench.import("", file).await), [1, 0, 0, 0]);
}

#[tokio::test(flavor = "multi_thread")]
async fn a_shipped_order_loses_its_wrong_number_and_gets_the_corrected_one() {
    let bench = &Bench::start().await;
    bench.offer_all_methods().await;
    let mut body = order(&bench.account(0).await, &[(&bench.sku("TEA", 100, 5).await, 1)]);
    body["payment_provider"] = json!("cash_on_delivery");
    body["address"] = json!({"country": "CN", "region": "CN-33", "city": "杭州", "line1": "1", "name": "Buyer"});
    let order_no = text(&bench.write(post("/api/v2/orders", body)).await.expect(201)["order_no"]);
    let query = "?mode=tracking&map=1=order_no,2=carrier,3=tracking_no";
    let file = |number: &str| format!("Order,Carrier,Number\n{order_no},SF,{number}\n");

    let job = import(bench, query, &file("SF1001")).await;
    assert_eq!(bench.undo(&job).await[bench.short_no(&order_no).await], "SHIPPED");
    import(bench, query, &file("SF2002")).await;
    assert_eq!(read(bench, &format!("shipments?order_no={order_no}")).await["data"][0]["tracking_no"], "SF2002");
}

#[tokio::test(flavor = "multi_thread")]
async fn a_running_or_old_job_is_refused() {
    let reason = async |bench: &Bench, job: &str| {
        let got = bench.write(post(&format!("{job}/undo"), json!({}))).await;
        got.problem(409, "INVALID_TRANSITION")["details"]["reason"].clone()
    };
    let idle = Bench::without_jobs().await;
    let waiting = idle.write(imports::start("?currency=CNY", "SKU,Name,Price\nT,Tea,5.00\n")).await.expect(202);
    assert_eq!(reason(&idle, &path(&waiting)).await, "RUNNING");

    let (world, clock) = shiftable_world();
    let bench = &Bench::in_world(ApiConfig::default(), world).await;
    let job = import_goods(bench, &["tea-S"], "1.00").await;
    clock.leap(bench, 31 * DAY_MS).await;
    assert_eq!(reason(bench, &job).await, "TOO_OLD");
}

#[tokio::test(flavor = "multi_thread")]
async fn an_older_past_order_keeps_its_data_when_its_new_customer_is_erased() {
    let bench = &Bench::start().await;
    let file = |email: &str| {
        format!(
            "Name,Email,Financial Status,Currency,Total,Created at,Lineitem name,Lineitem price,Notes\n\
             #1,{email},paid,CNY,9.00,2020-02-20 12:00:00 +0000,Bag,9.00,Engraved\n"
        )
    };
    import(bench, "", &file("")).await;
    let job = import(bench, "", &file("ana@example.com")).await;
    let ana = customer(bench, "ana").unwrap().account_id;

    assert_eq!(bench.undo(&job).await, json!({}));
    await_erasure(bench, ana).await;
    let order = read(bench, "past-orders").await["data"][0].take();
    assert_eq!(json!([order["customer_id"], order["email"], order["note"]]), json!([null, "", "Engraved"]));
}
