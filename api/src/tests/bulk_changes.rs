//! Promise: copies, sales and bulk changes do to products exactly what was requested, and once.

use std::time::Duration;

use agora_api_base::documents::own_writes::write_once;
use agora_domain::{
    Command,
    catalogue::{BulkAction, BulkChange, BulkResults},
    document::{DocumentBody, DocumentId, DocumentOperation, DocumentRequest},
    id::PrefixedId,
};
use futures_util::future::join_all;
use tokio::time::{Instant, timeout};

use super::*;

const PRODUCTS: &str = "/api/v2/products";
const BULK: &str = "/api/v2/bulk-changes";

/// Creates an active product with one variant for each price.
async fn product(bench: &Bench, code: &str, prices: &[i64]) -> Value {
    let variant = |(at, price): (usize, &i64)| json!({"code": format!("{code}-{at}"), "price": money(*price), "options": [at.to_string()], "on_hand": 5, "barcode": "690"});
    let variants: Vec<Value> = prices.iter().enumerate().map(variant).collect();
    let body = json!({"title": code, "status": "ACTIVE", "tags": ["old"], "options": ["Size"], "variants": variants});
    bench.write(post(PRODUCTS, body)).await.expect(201)
}

fn path(product: &Value) -> String {
    format!("{PRODUCTS}/{}", text(&product["id"]))
}

async fn read(bench: &Bench, product: &Value) -> Value {
    bench.send(get(&path(product))).await.expect(200)
}

fn price_of(bench: &Bench, code: &str) -> i64 {
    bench.state.shop.read_local().unwrap().sku_by_code(code).unwrap().unwrap().terms.price.minor
}

/// Waits until a bulk change has ended.
async fn ended(bench: &Bench, bulk: &Value) -> Value {
    let mut applied = bench.state.shop.feed_wake();
    loop {
        applied.mark_unchanged();
        let got = bench.send(get(&format!("{BULK}/{}", text(&bulk["id"])))).await;
        if got.status == 200 && got.json()["status"] != "RUNNING" {
            return got.json();
        }
        timeout(Duration::from_secs(60), applied.changed()).await.unwrap().unwrap();
    }
}

async fn run(bench: &Bench, body: Value) -> Value {
    ended(bench, &bench.write(post(BULK, body)).await.expect(202)).await["results"].clone()
}

/// Requests a step as the leader's job does.
async fn step(bench: &Bench, bulk: &Value) {
    let id = DocumentId::<BulkChange>::parse_prefixed(&text(&bulk["id"])).unwrap().uid();
    let operation = DocumentOperation::Perform(json!(BulkAction::Advance(BulkResults::default())).to_string());
    let request = DocumentRequest { kind: BulkChange::KIND.number, id: Some(id), if_version: None, operation };
    let request = write_once(&bench.state, Command::Document(request));
    bench.state.shop.submit(request, Instant::now() + Duration::from_secs(60)).await.unwrap();
}

/// Reports: woocommerce/woocommerce#65378 (a number in the code is raised), #13335 and #23071 (codes twice).
#[tokio::test(flavor = "multi_thread")]
async fn a_copy_is_a_draft_with_free_codes_and_without_stock_or_barcodes() {
    let bench = Bench::start().await;
    let tea = product(&bench, "TEA", &[900, 1_500]).await;
    let request = post(&format!("{}/duplicate", path(&tea)), json!({})).key("copy");
    let first = bench.write(request.clone()).await;
    assert_eq!(bench.write(request).await.body, first.body);
    let copy = read(&bench, &first.expect(201)).await;
    assert_eq!((&copy["status"], &copy["slug"], &copy["tags"]), (&json!("DRAFT"), &json!("tea-2"), &json!(["old"])));
    assert_eq!((&copy["available"], &copy["variants"][1]["barcode"]), (&json!(0), &Value::Null));
    assert_eq!(copy["paused_variants"], json!([0, 1]));
    let named = post(&format!("{}/duplicate", path(&tea)), json!({"title": "Oolong"}));
    assert_eq!(bench.write(named).await.expect(201)["slug"], "oolong");
    assert_eq!(["TEA-0-2", "TEA-1-2", "TEA-1-3"].map(|code| price_of(&bench, code)), [900, 1_500, 1_500]);
}

#[tokio::test(flavor = "multi_thread")]
async fn a_variant_has_a_sale_that_orders_pay_and_the_product_explains() {
    let bench = Bench::start().await;
    let sale = json!({"price": money(5_500), "ends_at": "2999-01-01T00:00:00Z"});
    let body = json!({"title": "Belt", "status": "ACTIVE", "variants": [{"code": "B", "price": money(6_500), "on_hand": 5, "sale": sale}]});
    let belt = bench.write(post(PRODUCTS, body)).await.expect(201);
    let (sku, shown) = (text(&belt["variants"][0]["sku_id"]), read(&bench, &belt).await);
    assert_eq!(shown["variants"][0]["sale"]["ends_at"], "2999-01-01T00:00:00.000Z");
    assert_eq!(
        (&shown["current_price"], &shown["sale_prices"][0]["price_list_name"]),
        (&money(5_500), &json!("Sale prices"))
    );
    let buyer = bench.account(5_500).await;
    bench.place(&buyer, &[(&sku, 1)]).await.expect(201);

    let change = |body: Value| bench.write(ask(Method::PATCH, &path(&belt)).json(&body).header("if-match", "*"));
    let with = |sale: Value| json!({"variants": [{"sku_id": sku, "sale": sale}]});
    change(json!({"variants": shown["variants"]})).await.expect(200);
    change(with(json!({"price": money(6_500)}))).await.problem(409, "INVALID_TRANSITION");
    change(with(json!({"price": money(1), "ends_at": "2001-01-01"}))).await.problem(409, "INVALID_TRANSITION");
    let backwards = json!({"price": money(1), "starts_at": "2999-02-01", "ends_at": "2999-01-01"});
    change(with(backwards)).await.problem(400, "VALIDATION_FAILED");
    assert_eq!(read(&bench, &belt).await["variants"], shown["variants"]);

    change(with(json!({"price": money(4_000), "starts_at": "2999-01-01"}))).await.expect(200);
    let planned = read(&bench, &belt).await;
    assert_eq!((&planned["variants"][0]["sale"]["price"], &planned["current_price"]), (&money(4_000), &Value::Null));
    change(with(Value::Null)).await.expect(200);
    let lists = bench.send(get("/api/v2/price-lists")).await.expect(200)["data"].clone();
    assert_eq!((lists.as_array().unwrap().len(), &lists[0]["prices"]), (1, &json!([])), "the list is used again");
}

#[tokio::test(flavor = "multi_thread")]
async fn a_matrix_of_250_variants_is_created_and_changed_in_one_request() {
    let bench = Bench::start().await;
    let variant = |at: usize| {
        let options = [
            format!("Midnight blue, washed {}", at / 25),
            format!("加大码 XXL {}", at / 5 % 5),
            format!("Organic cotton {}", at % 5),
        ];
        json!({
            "code": format!("SHIRT-OXFORD-{at:04}"), "price": money(5_990), "options": options, "on_hand": 3, "weight_g": 250,
            "barcode": format!("4006381{at:06}"), "picture": format!("{:064x}", at / 5), "sale": {"price": money(4_990)},
        })
    };
    let body = json!({
        "title": "Oxford shirt", "description": "棉".repeat(10_000), "options": ["Colour", "Size", "Fabric"],
        "media": Vec::from_iter((0..50).map(|at| json!({"hash": format!("{at:064x}"), "alt": "The shirt from the front"}))),
        "variants": Vec::from_iter((0..250).map(variant)),
    });
    let shirt = bench.write(post(PRODUCTS, body)).await.expect(201);
    let dearer = |variant: &Value| json!({"sku_id": variant["sku_id"], "price": money(6_990), "sale": null});
    let variants: Vec<Value> = shirt["variants"].as_array().unwrap().iter().map(dearer).collect();
    let changed = bench.write(patch(&path(&shirt), 1, json!({"status": "ACTIVE", "variants": variants}))).await;
    assert_eq!(changed.expect(200)["variants"], shirt["variants"]);
    assert_eq!(price_of(&bench, "SHIRT-OXFORD-0249"), 6_990);
}

/// Reports: woocommerce/woocommerce#39611 and #36802 (variants are left out), #52334 (a sale cannot be removed).
#[tokio::test(flavor = "multi_thread")]
async fn a_bulk_change_does_what_its_preview_shows_and_names_what_fails() {
    let bench = Bench::start().await;
    let (tea, pin) = (product(&bench, "TEA", &[1_000, 2_000]).await, product(&bench, "PIN", &[900, 100]).await);
    let edit = json!({"price": {"by_minor": -100}, "sale": {"price": {"by_bps": -5_000}}, "add_tags": ["new"], "remove_tags": ["old"]});
    let body = json!({"product_ids": [tea["id"], pin["id"], tea["id"]], "change": edit});
    let preview = bench.send(post(&format!("{BULK}/preview"), body.clone())).await.expect(200);
    let after = &preview["examples"][0]["after"]["variants"][1];
    assert_eq!((&preview["total"], &after["price"], &after["sale"]["price"]), (&json!(2), &money(1_900), &money(950)));
    assert_eq!(price_of(&bench, "TEA-1"), 2_000);

    let results = run(&bench, body).await;
    assert_eq!(results, preview["results"]);
    assert_eq!(
        (&results["failures"][0]["title"], &results["failures"][0]["code"]),
        (&json!("PIN"), &json!("PRICE_OUT_OF_RANGE"))
    );
    assert_eq!(["TEA-0", "TEA-1", "PIN-0"].map(|code| price_of(&bench, code)), [900, 1_900, 900]);
    let shown = read(&bench, &tea).await;
    assert_eq!((&shown["tags"], &shown["current_price"]), (&json!(["new"]), &money(450)));
    let dearer = json!({"filter": {}, "change": {"price": {"by_bps": 1_000}}});
    let warned = bench.send(post(&format!("{BULK}/preview"), dearer)).await.expect(200);
    assert_eq!((&warned["results"]["changed"], &warned["on_sale"]), (&json!(2), &json!(1)));

    let results = run(&bench, json!({"filter": {}, "change": {"remove_sale": true}})).await;
    assert_eq!((&results["changed"], &results["unchanged"]), (&json!(1), &json!(1)));
    assert_eq!(read(&bench, &tea).await["current_price"], Value::Null);
    assert_eq!(
        run(&bench, json!({"filter": {"status_in": ["DRAFT"]}, "change": {"status": "ACTIVE"}})).await["changed"],
        0
    );
    for wrong in [
        json!({"change": {"status": "ARCHIVED"}}),
        json!({"filter": {}, "change": {}}),
        json!({"filter": {}, "change": {"price": {"by_bps": 1, "to_minor": 1}}}),
        json!({"filter": {}, "change": {"price": {"by_bps": 1, "ending_minor": 99}}}),
        json!({"filter": {}, "change": {"tax_class": "unknown"}}),
    ] {
        bench.write(post(BULK, wrong)).await.problem(400, "VALIDATION_FAILED");
    }
}

/// Report: woocommerce/woocommerce#20675 (more than 20 products). With `AGORA_LONG=1`, there are 10,000.
#[tokio::test(flavor = "multi_thread")]
async fn an_interrupted_change_changes_each_product_once() {
    let count = if std::env::var("AGORA_LONG").is_ok_and(|value| value == "1") { 10_000 } else { 65 };
    let bench = Bench::without_jobs().await;
    let codes: Vec<String> = (0..count).map(|at| format!("P{at}")).collect();
    for some in codes.chunks(16) {
        join_all(some.iter().map(|code| product(&bench, code, &[1_000]))).await;
    }
    let request = post(BULK, json!({"filter": {}, "change": {"price": {"by_bps": 1_000}}}));
    let with_price = |price: i64| codes.iter().filter(|code| price_of(&bench, &format!("{code}-0")) == price).count();
    let bulk = bench.write(request.clone().key("once")).await.expect(202);
    assert_eq!(bench.write(request.clone().key("once")).await.expect(202), bulk);
    // The job of a former leader may still request steps.
    tokio::join!(step(&bench, &bulk), step(&bench, &bulk));
    assert!((2..=40).contains(&with_price(1_100)));
    bench.state.shop.cluster().journal().end_reign("a test");
    (agora_api_catalogue::SUBJECT.start)(&bench.state);
    step(&bench, &bulk).await;
    assert_eq!(ended(&bench, &bulk).await["results"]["changed"], count);
    step(&bench, &bulk).await;
    assert_eq!(with_price(1_100), count);
}

#[tokio::test(flavor = "multi_thread")]
async fn a_step_ends_while_another_request_waits_for_its_first_sku() {
    let bench = Bench::without_jobs().await;
    let codes: Vec<String> = (0..20).map(|at| format!("P{at}")).collect();
    join_all(codes.iter().map(|code| product(&bench, code, &[1_000]))).await;
    let request = post(BULK, json!({"filter": {}, "change": {"price": {"by_bps": 1_000}}}));
    let bulk = bench.write(request).await.expect(202);
    let (bench, bulk) = (&bench, &bulk);
    // Those that begin later find the first one among its products.
    join_all((0..20).map(|ms| async move {
        tokio::time::sleep(Duration::from_millis(ms)).await;
        step(bench, bulk).await;
    }))
    .await;
    assert!(codes.iter().all(|code| price_of(bench, &format!("{code}-0")) == 1_100));
}

#[tokio::test(flavor = "multi_thread")]
async fn a_cancelled_change_makes_no_further_step() {
    let bench = Bench::without_jobs().await;
    let tea = product(&bench, "TEA", &[1_000]).await;
    let body = json!({"product_ids": [tea["id"]], "change": {"price": {"to_minor": 1}}});
    let bulk = bench.write(post(BULK, body)).await.expect(202);
    bench.write(post(&format!("{BULK}/{}/cancel", text(&bulk["id"])), json!({}))).await.expect(200);
    step(&bench, &bulk).await;
    assert_eq!(bench.send(get(BULK)).await.expect(200)["data"][0]["status"], "CANCELLED");
    assert_eq!(price_of(&bench, "TEA-0"), 1_000);
}

#[tokio::test(flavor = "multi_thread")]
async fn all_failures_are_listed_and_can_be_changed_alone() {
    let bench = Bench::start().await;
    product(&bench, "TEA", &[1_000]).await;
    // Long titles fill the results with few products.
    for at in 0..80 {
        let variants = json!([{"code": format!("PIN-{at}"), "price": money(100)}]);
        bench
            .write(post(PRODUCTS, json!({"title": format!("{at} {}", "针".repeat(150)), "variants": variants})))
            .await
            .expect(201);
    }
    let cheaper = post(BULK, json!({"filter": {}, "change": {"price": {"by_minor": -100}}}));
    let bulk = ended(&bench, &bench.write(cheaper).await.expect(202)).await;
    assert!(bulk["results"]["failures"].as_array().unwrap().len() < 80);

    let listed = bench.send(get(&format!("{BULK}/{}/failures?limit=200", text(&bulk["id"])))).await.expect(200);
    assert_eq!(listed["data"][0], bulk["results"]["failures"][0]);
    assert_eq!(listed["data"][79]["code"], "PRICE_OUT_OF_RANGE");

    let mut again = json!({"failed_in": bulk["id"], "change": {"price": {"by_minor": -10}}});
    assert_eq!(run(&bench, again.clone()).await["changed"], 80);
    assert_eq!(["TEA-0", "PIN-79"].map(|code| price_of(&bench, code)), [900, 90]);
    again["filter"] = json!({});
    bench.write(post(BULK, again)).await.problem(400, "VALIDATION_FAILED");
}
