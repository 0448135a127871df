//! Promotions, settings, shipping and the policies of SKUs: what is stored, and what is refused.

use agora_api_base::response::schema::merge;
use http::Method;
use serde_json::{Value, json};

use super::{Ask, Bench, Got, ask, get, money, patch, post, text};

const PROMOTIONS: &str = "/api/v2/promotions";
const TRADE: &str = "/api/v2/config/trade";
const NO_SKU: &str = "sku_00000000000000000000000000";

fn put(path: &str, version: u64, body: Value) -> Ask {
    Ask { method: Method::PUT, ..patch(path, version, body) }
}

pub fn delete(path: &str) -> Ask {
    ask(Method::DELETE, path).header("if-match", "*")
}

/// Returns 10 % off everything, with some fields replaced.
pub fn promotion(fields: Value) -> Value {
    merge([json!({"code": "TEN", "type": "PERCENT", "off_bps": 1000}), fields])
}

/// Creates a resource, and returns its path and its id.
pub async fn create(bench: &Bench, path: &str, body: Value) -> (String, String) {
    let got = bench.write(post(path, body)).await;
    let id = text(&got.expect(201)["id"]);
    (got.header("location").unwrap().to_owned(), id)
}

#[track_caller]
pub fn check_invalid(got: &Got, pointer: &str) {
    let problem = got.problem(400, "VALIDATION_FAILED");
    assert_eq!(problem["errors"][0]["pointer"], pointer, "{problem}");
}

#[track_caller]
pub fn check_fields(value: &Value, expected: Value) {
    assert_eq!(merge([value.clone(), expected]), *value);
}

#[tokio::test]
async fn every_type_of_promotion_is_returned_as_it_was_sent_with_its_defaults() {
    let bench = Bench::start().await;
    let sku = bench.sku("TEA", 1000, 0).await;
    let (from, until) = ("2099-11-11T00:00:00.000Z", "2099-11-13T00:00:00.000Z");
    for (kind, stage, fields) in [
        ("PERCENT", "ITEM", json!({"off_bps": 1000, "off_max_minor": 500, "min_quantity": 2, "priority": -1})),
        ("FIXED", "ITEM", json!({"off_minor": 100, "each": true, "stack_group": "tea", "uses_max": 0})),
        ("MEMBER_PRICE", "PRICE", json!({"prices": [{"sku_id": sku, "price_minor": 0}], "agent_tiers": ["A"]})),
        ("BUY_X_GET_Y", "ITEM", json!({"buy_quantity": 2, "get_quantity": 1, "times_max": 3})),
        ("THRESHOLD_OFF", "ORDER", json!({"tiers": [{"min_minor": 300, "off_minor": 50}], "repeat": true})),
        ("GIFT", "GIFT", json!({"gifts": [{"sku_id": sku, "quantity": 1}], "gift_is_kept": true})),
        ("FREE_SHIPPING", "SHIPPING", json!({"min_minor": 9900})),
        (
            "PRESALE",
            "PRESALE",
            json!({"deposit_minor": 5, "worth_minor": 9, "balance_starts_at": from, "balance_ends_at": until}),
        ),
    ] {
        let body = merge([json!({"code": kind, "type": kind}), fields]);
        let (path, _) = create(&bench, PROMOTIONS, body.clone()).await;
        let paused = bench.write(patch(&path, 1, json!({"status": "PAUSED"}))).await.expect(200);
        check_fields(&paused, merge([body, json!({"name": kind, "currency": "CNY", "stage": stage, "version": 2})]));
        assert_eq!(bench.send(get(&path)).await.expect(200), paused);
    }
    create(&bench, PROMOTIONS, promotion(json!({"off_bps": 1000.0}))).await;
    bench.write(post(PROMOTIONS, promotion(json!({})))).await.problem(409, "DUPLICATE_EXTERNAL_ID");
    let active = bench.send(get("/api/v2/promotions?status_in=ACTIVE&limit=2")).await.expect(200);
    assert_eq!((&active["data"][0]["code"], &active["has_more"]), (&json!("TEN"), &json!(false)));
}

#[tokio::test]
async fn a_patch_cannot_make_a_promotion_that_could_not_be_created() {
    let bench = Bench::start().await;
    let valid = promotion(json!({"starts_at": "2026-09-01"}));
    let (path, _) = create(&bench, PROMOTIONS, valid.clone()).await;
    for (fields, pointer) in [
        (json!({"code": "ten"}), "/code"),
        (json!({"code": null}), "/code"),
        (json!({"type": "HALF"}), "/type"),
        (json!({"off_bps": 10_001}), "/off_bps"),
        (json!({"off_bps": "10"}), "/off_bps"),
        (json!({"off_bps": null}), "/off_bps"),
        (json!({"off_minor": 5}), "/off_minor"),
        (json!({"budget_minor": u64::MAX}), "/budget_minor"),
        (json!({"ends_at": "2026-08-31"}), "/ends_at"),
        (json!({"ends_at": "2027-02-29"}), "/ends_at"),
        (json!({"goes_first": true}), "/goes_first"),
        (json!({"stage": "GIFT"}), "/stage"),
        (json!({"scope": []}), "/scope"),
        (json!({"scope": {"sku_ids": [NO_SKU]}}), "/scope/sku_ids/0"),
        (json!({"scope": {"sku_ids": vec![""; 1001]}}), "/scope/sku_ids"),
        (json!({"scope": {"category_ids": [NO_SKU]}}), "/scope/category_ids/0"),
        (json!({"customer_levels": [null]}), "/customer_levels/0"),
    ] {
        check_invalid(&bench.write(post(PROMOTIONS, merge([valid.clone(), fields.clone()]))).await, pointer);
        check_invalid(&bench.write(patch(&path, 1, fields)).await, pointer);
    }
    check_invalid(&bench.write(patch(&path, 1, json!({"currency": "EUR"}))).await, "/currency");
    check_invalid(&bench.write(patch(&path, 1, json!({}))).await, "");
    bench.write(patch(&path, 1, json!({"scope": {"skus": []}}))).await.problem(400, "UNKNOWN_FIELD");
    bench.write(patch(&path, 2, json!({"priority": 1}))).await.problem(412, "VERSION_MISMATCH");
    assert_eq!(bench.write(patch(&path, 1, valid)).await.expect(200)["version"], 1);
    assert!(bench.write(patch(&path, 1, json!({"starts_at": null}))).await.expect(200)["starts_at"].is_null());
}

#[tokio::test]
async fn a_retry_gets_the_first_answer_after_the_settings_and_the_rule_have_changed() {
    let bench = Bench::start().await;
    let (category, category_id) = create(&bench, "/api/v2/categories", json!({"name": "Tea"})).await;
    let body = promotion(json!({"starts_at": "2026-03-08", "scope": {"category_ids": [category_id]}}));
    let zone = put(TRADE, 1, json!({"time_zone": "America/New_York"})).key("zone");
    let new = post(PROMOTIONS, body).key("new");
    let (zoned, created) = (bench.write(zone.clone()).await, bench.write(new.clone()).await);
    let path = created.header("location").unwrap().to_owned();
    let end = patch(&path, 1, json!({"ends_at": "2026-03-08"})).key("end");
    let ended = bench.write(end.clone()).await;
    let window = json!({"starts_at": "2026-03-08T05:00:00.000Z", "ends_at": "2026-03-09T04:00:00.000Z"});
    check_fields(&ended.expect(200), window);

    bench.write(put(TRADE, 2, json!({"time_zone": "Europe/Berlin", "currency": "EUR"}))).await.expect(200);
    bench.write(delete(&path)).await.expect(200);
    bench.write(delete(&category)).await.expect(200);
    for (request, first) in [(zone, zoned), (new, created), (end, ended)] {
        assert_eq!(bench.write(request).await.expect(first.status), first.json());
    }
    bench.write(post(PROMOTIONS, promotion(json!({}))).key("new")).await.expect(422);
    bench.write(patch(&path, 2, json!({"priority": 1}))).await.problem(404, "NOT_FOUND");
}

#[tokio::test]
async fn a_promotion_that_was_ever_used_cannot_be_deleted() {
    let bench = Bench::start().await;
    let (sku, account) = (bench.sku("TEA", 1000, 5).await, bench.account(0).await);
    let (path, _) = create(&bench, PROMOTIONS, promotion(json!({"budget_minor": 500}))).await;
    let order = bench.place(&account, &[(&sku, 2)]).await.expect(201);
    let listed = bench.send(get(PROMOTIONS)).await.expect(200);
    assert_eq!(listed["data"][0]["usage"], json!({"uses": 1, "spent": money(200), "left": money(300)}));
    let cancel = format!("/api/v2/orders/{}/cancel", text(&order["order_no"]));
    bench.write(post(&cancel, json!({"reason": "mistake"}))).await.expect(200);
    assert_eq!(bench.send(get(&format!("{path}/usage"))).await.expect(200)["uses"], 0);
    bench.write(delete(&path)).await.problem(409, "IN_USE");
}

#[tokio::test]
async fn promotions_for_a_category_and_one_below_it_conflict() {
    let bench = Bench::start().await;
    let (_, tea) = create(&bench, "/api/v2/categories", json!({"name": "Tea"})).await;
    let (_, green) = create(&bench, "/api/v2/categories", json!({"name": "Green", "parent_id": tea})).await;
    let (_, cups) = create(&bench, "/api/v2/categories", json!({"name": "Cups"})).await;
    for (code, id) in [("TEA", tea), ("GREEN", green), ("CUPS", cups)] {
        create(&bench, PROMOTIONS, promotion(json!({"code": code, "scope": {"category_ids": [id]}}))).await;
    }
    let conflicts = bench.send(get("/api/v2/promotions/conflicts")).await.expect(200);
    assert_eq!(conflicts, json!({"data": [{"a": "GREEN", "b": "TEA", "why": "SAME_PRIORITY"}]}));
}

#[tokio::test]
async fn trade_settings_share_their_currency_with_the_general_settings() {
    let bench = Bench::start().await;
    let defaults = bench.send(get(TRADE)).await.expect(200);
    check_fields(&defaults, json!({"currency": "CNY", "country": "CN", "rounding": "HALF_EVEN", "version": 1}));
    check_invalid(&bench.write(put(TRADE, 1, json!({"country": "China"}))).await, "/country");
    check_invalid(&bench.write(put(TRADE, 1, json!({"time_zone": "Asia"}))).await, "/time_zone");
    let changed = merge([defaults, json!({"currency": "EUR", "thresholds": "PARALLEL"})]);
    let written = bench.write(put(TRADE, 1, changed)).await.expect(200);
    assert_eq!(bench.send(get(TRADE)).await.expect(200), written);
    assert_eq!(bench.send(get("/api/v2/settings")).await.expect(200)["currency"], "EUR");

    bench.write(patch("/api/v2/settings", 2, json!({"currency": "USD"}))).await.expect(200);
    bench.write(put(TRADE, 2, written)).await.problem(412, "VERSION_MISMATCH");
    check_fields(&bench.send(get(TRADE)).await.expect(200), json!({"currency": "USD", "thresholds": "PARALLEL"}));
}

#[tokio::test]
async fn settings_that_were_never_changed_can_be_set_to_their_defaults() {
    let bench = Bench::start().await;
    bench.write(patch("/api/v2/settings", 1, json!({"name": null}))).await.expect(200);
    bench.write(put(TRADE, 1, json!({}))).await.expect(200);
}

#[tokio::test]
async fn a_place_has_one_tax_rate_at_a_time_and_one_shipping_zone() {
    let bench = Bench::start().await;
    let tax = |starts_at: &str| {
        let old = json!({"country": "CN", "rate_ppm": 160_000, "ends_at": "2019-03-31"});
        let new = json!({"country": "CN", "rate_ppm": 130_000, "starts_at": starts_at});
        put("/api/v2/config/tax", 1, json!({"classes": [{"code": "standard", "rates": [old, new]}]}))
    };
    check_invalid(&bench.write(tax("2019-03-31")).await, "/classes/0/rates/1");
    let written = bench.write(tax("2019-04-01")).await.expect(200);
    assert_eq!(bench.send(get("/api/v2/config/tax")).await.expect(200), written);

    let zone = json!({"regions": ["CN-54"], "first_fee_minor": 1000});
    let template = json!({"code": "PARCEL", "by": "WEIGHT", "zones": [zone]});
    let (path, id) = create(&bench, "/api/v2/shipping-templates", template).await;
    check_invalid(&bench.write(patch(&path, 1, json!({"zones": [zone, zone]}))).await, "/zones/1/regions/0");
    create(&bench, "/api/v2/shipping-methods", json!({"code": "STANDARD", "template_id": id})).await;
    assert_eq!(bench.send(get("/api/v2/shipping-methods")).await.expect(200)["data"][0]["carrier"], "manual");
    bench.write(delete(&path)).await.problem(409, "IN_USE");
}

#[tokio::test]
async fn a_bundle_contains_neither_itself_nor_another_bundle() {
    let bench = Bench::start().await;
    let (a, b, c) = (bench.sku("A", 1, 0).await, bench.sku("B", 1, 0).await, bench.sku("C", 1, 0).await);
    let path = |sku: &str| format!("/api/v2/skus/{sku}/policy");
    let bundle =
        |sku: &str, part: &str| bench.write(put(&path(sku), 0, json!({"bundle": [{"sku_id": part, "quantity": 2}]})));
    check_fields(&bench.send(get(&path(&a))).await.expect(200), json!({"bundle": [], "version": 0}));
    check_invalid(&bundle(&a, &a).await, "/bundle/0/sku_id");
    check_invalid(&bundle(&a, NO_SKU).await, "/bundle/0/sku_id");
    bundle(NO_SKU, &a).await.expect(404);

    let (first, second) = tokio::join!(bundle(&a, &b), bundle(&b, &a));
    let (outer, inner, refused) = if first.status == 200 { (&a, &b, second) } else { (&b, &a, first) };
    refused.problem(409, "IN_USE");
    bundle(&c, outer).await.problem(409, "IN_USE");
    bundle(inner, &c).await.problem(409, "IN_USE");
    bundle(outer, &c).await.problem(412, "VERSION_MISMATCH");
    bench.write(put(&path(outer), 1, json!({"purchase_cap_per_user": 2}))).await.expect(200);
    bundle(&c, outer).await.expect(200);
}

#[tokio::test]
async fn a_change_of_trade_settings_keeps_what_it_does_not_name() {
    let bench = Bench::start().await;
    let german = json!({
        "currency": "EUR", "country": "DE", "time_zone": "Europe/Berlin", "prices_include_tax": false,
        "max_total_discount_bps": 3_000,
    });
    bench.write(patch(TRADE, 1, german.clone())).await.expect(200);
    let rounding = json!({"rounding": "HALF_UP"});
    check_fields(&bench.write(put(TRADE, 2, rounding.clone())).await.expect(200), merge([german.clone(), rounding]));
    let reset =
        bench.write(patch(TRADE, 3, json!({"currency": null, "max_total_discount_bps": null}))).await.expect(200);
    check_fields(&reset, merge([german, json!({"currency": "CNY", "max_total_discount_bps": 10_000})]));
    assert_eq!(bench.send(get(TRADE)).await.expect(200), reset);
}
