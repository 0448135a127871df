//! Categories, locations and settings.

use std::time::Duration;

use agora_domain::{
    catalogue::ImportPart,
    document::{DocumentBody, all_kinds},
};

use super::*;

const CATEGORIES: &str = "/api/v2/categories";
const LOCATIONS: &str = "/api/v2/locations";
const SETTINGS: &str = "/api/v2/settings";

fn delete(path: &str, version: u64) -> Ask {
    ask(Method::DELETE, path).header("if-match", &format!("\"v{version}\""))
}

impl Bench {
    async fn category(&self, name: &str, parent: Option<&str>) -> String {
        let body = json!({"name": name, "parent_id": parent});
        text(&self.write(post(CATEGORIES, body)).await.expect(201)["id"])
    }

    /// Returns all items of a list that is read in pages of two.
    async fn pages(&self, path: &str) -> Vec<Value> {
        let separator = if path.contains('?') { '&' } else { '?' };
        let first = format!("{path}{separator}limit=2");
        let mut items = Vec::new();
        let mut next = first.clone();
        loop {
            let page = self.send(get(&next).header("consistency", "leader")).await.expect(200);
            items.extend(page["data"].as_array().unwrap().clone());
            if page["has_more"] == false {
                return items;
            }
            next = format!("{first}&cursor={}", text(&page["next_cursor"]));
        }
    }
}

fn names(items: &[Value]) -> Vec<&str> {
    items.iter().map(|item| item["name"].as_str().unwrap()).collect()
}

#[test]
fn every_kind_has_a_resource_and_every_resource_a_kind() {
    let (endpoints, document) = (endpoints(), document());
    let schemas = document["components"]["schemas"].as_object().unwrap();
    // The parts of imports are only read through their import, exports through the audit trail, and the
    // others through tokens.
    let indirect =
        [ImportPart::KIND.name, "export", "message_recipient", "queue_place", "customer_session", "feed_cursor"];
    let kinds = all_kinds().map(|rules| rules.kind).filter(|kind| !indirect.contains(&kind.name));
    // Identities and agents' stock are only listed, and codes are never read. Visits are only summed.
    let unread = ["identity", "agent_stock", "agent_movement", "sms_challenge", "sms_count", "visit_count"];
    let kinds = kinds.filter(|kind| !unread.contains(&kind.name));
    // The check of a VAT id is shown with the billing data.
    let kinds = kinds.filter(|kind| kind.name != "vat_check");
    // A consent is shown in the confirmation of its order, and in the audit trail.
    let kinds = kinds.filter(|kind| kind.name != "exception_consent");
    // These have only secrets.
    let kinds = kinds.filter(|kind| !["second_factor", "shared_settings"].contains(&kind.name));
    // Only the audit trail and the verifier of its chain read these.
    let kinds = kinds.filter(|kind| !["backup_change", "node_invitation", "redaction"].contains(&kind.name));
    // Rates of ZIP codes are shown by state.
    let kinds = kinds.filter(|kind| kind.name != "postcode_rates");
    // These are read as the prior prices of a product.
    let kinds = kinds.filter(|kind| !["price_history", "price_cursor"].contains(&kind.name));
    // The copy of a label is only printed.
    let kinds = kinds.filter(|kind| kind.name != "label_copy");
    // A rating is shown with its product.
    let kinds = kinds.filter(|kind| kind.name != "product_rating");
    // A shortfall is shown in the tasks.
    let kinds = kinds.filter(|kind| kind.name != "stock_shortfall");
    // The roster is shown with the members.
    let kinds = kinds.filter(|kind| kind.name != "roster");
    // Leaps are shown with the shop's time.
    let kinds = kinds.filter(|kind| kind.name != "time_leaps");
    // Staff only count the requests of buyers, and see reports to WeChat as dead letters. Links follow pages.
    for kind in kinds.filter(|kind| !["restock_request", "shipping_report", "page_link"].contains(&kind.name)) {
        let schema: String = kind.name.split('_').map(|word| word[..1].to_uppercase() + &word[1..]).collect();
        // These names belong to older request bodies, and generated clients depend on them.
        let schema = match schema.as_str() {
            "Payment" => "PaymentAttempt".to_owned(),
            "Shipment" => "Parcel".to_owned(),
            "Transfer" => "StockTransfer".to_owned(),
            // It is read with the balance of its wallet.
            "GiftCard" => "GiftCardDetails".to_owned(),
            _ => schema,
        };
        assert!(schemas.get(&schema).is_some(), "there is no schema {schema}: add it to the lib.rs of its subject");
        let is_read = endpoints.iter().any(|one| one.method == Method::GET && one.response_name() == Some(&schema));
        assert!(is_read, "no endpoint returns a {schema}: add it to the lib.rs of its subject");
        let aggregates = schemas["Event"]["properties"]["aggregate"]["enum"].as_array().unwrap();
        assert!(aggregates.contains(&json!(kind.name)), "{aggregates:?}");
    }
    // A rehearsal is only in the memory of its node.
    let mut prefixes = vec!["sku_", "ord_", "acc_", "(default|loc_", "rhs_"];
    prefixes.extend(all_kinds().map(|rules| rules.kind.id_prefix));
    for (name, schema) in schemas {
        let Some(pattern) = schema["properties"]["id"]["pattern"].as_str() else { continue };
        let is_known = prefixes.iter().any(|prefix| pattern.starts_with(&format!("^{prefix}")));
        assert!(is_known, "{name} has ids that match {pattern}, but no kind has them: add it to KINDS");
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn a_category_is_created_read_changed_and_deleted() {
    let bench = Bench::start().await;
    let body = json!({"name": "茶", "schedule": [{"at": "2100-01-01T08:00:00+08:00", "status": "HIDDEN"}]});
    let created = bench.write(post(CATEGORIES, body.clone()).key("create")).await;
    let category = created.expect(201);
    let path = format!("{CATEGORIES}/{}", text(&category["id"]));
    assert_eq!(created.header("location"), Some(path.as_str()));
    assert_eq!(created.header("etag"), Some("\"v1\""));
    assert_eq!((&category["status"], &category["parent_id"]), (&json!("ACTIVE"), &Value::Null));
    assert_eq!(category["schedule"], json!([{"at": "2100-01-01T00:00:00.000Z", "status": "HIDDEN"}]));
    let again = bench.write(post(CATEGORIES, body).key("create")).await;
    assert_eq!((again.status, &again.body), (201, &created.body));
    assert_eq!(again.header("idempotent-replayed"), Some("true"));
    bench.write(post(CATEGORIES, json!({"name": "tea"})).key("create")).await.problem(422, "IDEMPOTENCY_KEY_REUSED");

    assert_eq!(bench.send(get(&path)).await.expect(200), category);
    let cached = bench.send(get(&path).header("if-none-match", "\"v1\"")).await;
    assert_eq!((cached.status, cached.body.len()), (304, 0));
    for unknown in ["cat_00000000000000000000000009", "sku_00000000000000000000000009", "tea"] {
        bench.send(get(&format!("{CATEGORIES}/{unknown}"))).await.problem(404, "NOT_FOUND");
    }

    let hide = || json!({"status": "HIDDEN", "schedule": []});
    bench.write(patch(&path, 1, hide()).without("if-match")).await.problem(428, "PRECONDITION_REQUIRED");
    let stale = bench.write(patch(&path, 7, hide())).await;
    let problem = stale.problem(412, "VERSION_MISMATCH");
    assert_eq!(problem["details"]["current"]["name"], "茶");
    assert_eq!(stale.header("etag"), Some("\"v1\""));
    let changed = bench.write(patch(&path, 1, hide())).await;
    assert_eq!(changed.header("etag"), Some("\"v2\""));
    let changed = changed.expect(200);
    assert_eq!(
        (&changed["name"], &changed["status"], &changed["schedule"]),
        (&json!("茶"), &json!("HIDDEN"), &json!([]))
    );
    let list = patch(&path, 1, json!({"name": "Tea"})).without("if-match").header("if-match", "\"v1\", \"v2\"");
    assert_eq!(bench.write(list).await.expect(200)["version"], 3);
    for (body, code, pointer) in [
        (json!({}), "VALIDATION_FAILED", ""),
        (json!({"name": null}), "VALIDATION_FAILED", "/name"),
        (json!({"name": " x"}), "VALIDATION_FAILED", "/name"),
        (json!({"parent_id": null}), "UNKNOWN_FIELD", "/parent_id"),
    ] {
        let problem = bench.write(patch(&path, 3, body.clone())).await.problem(400, code);
        assert_eq!(problem["errors"][0]["pointer"], pointer, "{body}: {problem}");
    }

    bench.write(delete(&path, 3).without("if-match")).await.problem(428, "PRECONDITION_REQUIRED");
    bench.write(delete(&path, 2)).await.problem(412, "VERSION_MISMATCH");
    let deleted = bench.write(delete(&path, 3).key("delete")).await;
    assert_eq!((&deleted.expect(200)["id"], &deleted.json()["deleted"]), (&category["id"], &json!(true)));
    let again = bench.write(delete(&path, 3).key("delete")).await;
    assert_eq!((again.status, &again.body), (200, &deleted.body));
    assert_eq!(again.header("idempotent-replayed"), Some("true"));
    bench.write(delete(&path, 3)).await.problem(404, "NOT_FOUND");
    bench.write(patch(&path, 3, hide())).await.problem(404, "NOT_FOUND");
    bench.send(get(&path).header("consistency", "leader")).await.problem(404, "NOT_FOUND");
}

#[tokio::test(flavor = "multi_thread")]
async fn categories_form_a_tree_in_which_one_can_be_moved() {
    let bench = Bench::start().await;
    let food = bench.category("food", None).await;
    let toys = bench.category("toys", None).await;
    let tea = bench.category("tea", Some(&food)).await;
    let green = bench.category("green", Some(&tea)).await;
    bench.category("rice", Some(&food)).await;
    let path = |id: &str| format!("{CATEGORIES}/{id}");

    assert_eq!(names(&bench.pages(CATEGORIES).await), ["food", "toys", "tea", "green", "rice"]);
    assert_eq!(names(&bench.pages("/api/v2/categories?parent_id=null").await), ["food", "toys"]);
    assert_eq!(names(&bench.pages(&format!("{CATEGORIES}?parent_id={food}")).await), ["tea", "rice"]);
    let tree = bench.pages("/api/v2/categories/tree").await;
    assert_eq!(names(&tree), ["food", "tea", "green", "rice", "toys"]);
    let depths: Vec<u64> = tree.iter().map(|item| item["depth"].as_u64().unwrap()).collect();
    assert_eq!(depths, [1, 2, 3, 2, 1]);
    assert_eq!(names(&bench.pages(&format!("{CATEGORIES}/tree?root_id={food}")).await), ["tea", "green", "rice"]);
    for bad in ["?parent_id=food", "/tree?root_id=null"] {
        bench.send(get(&format!("{CATEGORIES}{bad}"))).await.problem(400, "VALIDATION_FAILED");
    }
    // The page ends within a part of the tree that does not exist any more when the next one begins.
    let first = bench.send(get("/api/v2/categories/tree?limit=3").header("consistency", "leader")).await.expect(200);

    let to = |id: &str, parent: Value| post(&format!("{}/move", path(id)), json!({"parent_id": parent}));
    let cycle = bench.write(to(&food, json!(green))).await.problem(409, "PARENT_CYCLE");
    assert_eq!(cycle["details"], json!({"id": food, "parent_id": green}));
    bench.write(to(&food, json!(food))).await.problem(409, "PARENT_CYCLE");
    bench.write(to(&food, json!("cat_00000000000000000000000009"))).await.problem(404, "NOT_FOUND");
    let missing = bench.write(post(&format!("{}/move", path(&food)), json!({}))).await;
    assert_eq!(missing.problem(400, "VALIDATION_FAILED")["errors"][0]["pointer"], "/parent_id");
    let moved = bench.write(to(&tea, json!(toys))).await.expect(200);
    assert_eq!((&moved["parent_id"], &moved["version"]), (&json!(toys), &json!(2)));
    let tree = bench.pages("/api/v2/categories/tree").await;
    assert_eq!(names(&tree), ["food", "rice", "toys", "tea", "green"]);

    let used = bench.write(delete(&path(&tea), 2)).await.problem(409, "IN_USE");
    assert_eq!(used["details"], json!({"kind": "category", "id": tea, "used_by": green}));
    bench.write(delete(&path(&green), 1)).await.expect(200);
    bench.write(delete(&path(&tea), 2)).await.expect(200);
    let next = format!("/api/v2/categories/tree?limit=3&cursor={}", text(&first["next_cursor"]));
    bench.send(get(&next)).await.problem(410, "CURSOR_EXPIRED");
}

#[tokio::test(flavor = "multi_thread")]
async fn a_category_is_hidden_when_its_time_has_come() {
    let bench = Bench::start().await;
    let soon = jiff::Timestamp::now() + Duration::from_millis(300);
    let body = json!({"name": "sale", "schedule": [{"at": soon.to_string(), "status": "HIDDEN"}]});
    let created = bench.write(post(CATEGORIES, body)).await.expect(201);
    let types = "catalog.category.created,catalog.category.changed";
    let path = format!("/api/v2/changes?types={types}&wait=20s&after={}", created["log_index"]);
    let changed = bench.send(get(&path)).await.expect(200);
    let event = &changed["data"][0];
    assert_eq!((&event["type"], &event["aggregate"]), (&json!("catalog.category.changed"), &json!("category")));
    assert_eq!((&event["aggregate_id"], &event["aggregate_version"]), (&created["id"], &json!(2)));
    assert_eq!(event["data"], json!({"name": "sale", "parent_id": null, "status": "HIDDEN", "schedule": []}));
}

#[tokio::test(flavor = "multi_thread")]
async fn the_feed_tells_what_happens_to_documents() {
    let bench = Bench::start().await;
    let body = json!({"code": "WH-1", "name": "warehouse"});
    let location = bench.write(post(LOCATIONS, body)).await.expect(201);
    bench.category("food", None).await;
    bench.write(delete(&format!("{LOCATIONS}/{}", text(&location["id"])), 1)).await.expect(200);
    let feed = async |query: &str| {
        let path = format!("/api/v2/changes{query}");
        let events = bench.send(get(&path).header("consistency", "leader")).await.expect(200);
        events["data"].as_array().unwrap().iter().map(|event| (text(&event["type"]), event["data"].clone())).collect()
    };
    let all: Vec<(String, Value)> = feed("").await;
    let types: Vec<&str> = all.iter().map(|(kind, _)| kind.as_str()).collect();
    for kind in ["shop.code.taken", "inventory.location.created", "shop.code.released", "inventory.location.deleted"] {
        assert!(types.contains(&kind), "{kind} is not in {types:?}");
    }
    let created: Vec<(String, Value)> = feed("?types=inventory.location.created,inventory.location.deleted").await;
    let stored = json!({"code": "WH-1", "name": "warehouse", "address": ""});
    assert_eq!(
        created,
        [("inventory.location.created".to_owned(), stored), ("inventory.location.deleted".to_owned(), json!({})),]
    );
    bench.send(get("/api/v2/changes?types=catalog.category.eaten")).await.problem(400, "VALIDATION_FAILED");
}

#[tokio::test(flavor = "multi_thread")]
async fn a_location_has_a_code_of_its_own() {
    let bench = Bench::start().await;
    let new = |code: &str| post(LOCATIONS, json!({"code": code, "name": "warehouse", "address": "1 Main St\nHamburg"}));
    let first = bench.write(new("WH-1")).await.expect(201);
    let second = bench.write(new("WH-2")).await.expect(201);
    let taken = bench.write(new("WH-1")).await.problem(409, "DUPLICATE_EXTERNAL_ID");
    assert_eq!(taken["details"], json!({"code": "WH-1", "existing_id": first["id"]}));
    let path = |location: &Value| format!("{LOCATIONS}/{}", text(&location["id"]));
    assert_eq!(bench.send(get(&path(&first))).await.expect(200), first);
    bench.write(patch(&path(&second), 1, json!({"code": "WH-1"}))).await.problem(409, "DUPLICATE_EXTERNAL_ID");
    for (body, pointer) in [(json!({"code": ""}), "/code"), (json!({"address": "\u{7}"}), "/address"), (json!({}), "")]
    {
        let problem = bench.write(patch(&path(&second), 1, body)).await.problem(400, "VALIDATION_FAILED");
        assert_eq!(problem["errors"][0]["pointer"], pointer, "{problem}");
    }
    let changed = bench.write(patch(&path(&first), 1, json!({"code": "WH-3", "address": ""}))).await.expect(200);
    assert_eq!((&changed["code"], &changed["address"], &changed["name"]), (&json!("WH-3"), &json!(""), &first["name"]));
    bench.write(patch(&path(&second), 1, json!({"code": "WH-1"}))).await.expect(200);
    assert_eq!(bench.pages(LOCATIONS).await.len(), 2);
    bench.write(delete(&path(&second), 2)).await.expect(200);
    bench.write(new("WH-1")).await.expect(201);
    assert_eq!(bench.pages(LOCATIONS).await.len(), 2);
}

#[tokio::test(flavor = "multi_thread")]
async fn settings_have_defaults_and_decide_when_an_order_expires() {
    let bench = Bench::start().await;
    let read = async || bench.send(get(SETTINGS).header("consistency", "leader")).await;
    let before = read().await;
    assert_eq!(before.header("etag"), Some("\"v1\""));
    assert_eq!(
        before.expect(200),
        json!({
            "name": "Agora", "currency": "CNY", "time_zone": "Asia/Shanghai", "rounding": "HALF_EVEN",
            "normal_order_overtime": "15m", "version": 1, "log_index": 0, "updated_at": null,
        })
    );
    assert_eq!(bench.send(get(SETTINGS).header("if-none-match", "\"v1\"")).await.status, 304);

    let body = json!({"name": "Tee & Co", "time_zone": "europe/berlin", "normal_order_overtime": "PT1S"});
    bench.write(patch(SETTINGS, 1, body.clone()).without("if-match")).await.problem(428, "PRECONDITION_REQUIRED");
    bench.write(patch(SETTINGS, 2, body.clone())).await.problem(412, "VERSION_MISMATCH");
    let changed = bench.write(patch(SETTINGS, 1, body)).await.expect(200);
    assert_eq!((&changed["time_zone"], &changed["currency"]), (&json!("Europe/Berlin"), &json!("CNY")));
    assert_eq!((&changed["normal_order_overtime"], &changed["version"]), (&json!("1s"), &json!(2)));
    assert_eq!(read().await.expect(200), changed);

    let (sku, account) = (bench.sku("A", 300, 5).await, bench.account(0).await);
    let placed = bench.place(&account, &[(&sku, 1)]).await.expect(201);
    let path = format!("/api/v2/changes?types=order.order.cancelled&wait=20s&after={}", placed["log_index"]);
    let expired = bench.send(get(&path)).await.expect(200);
    assert_eq!(expired["data"][0]["data"]["cause"], "EXPIRED");

    let reset = json!({"name": null, "normal_order_overtime": null});
    let reset = bench.write(patch(SETTINGS, 2, reset)).await.expect(200);
    assert_eq!((&reset["name"], &reset["normal_order_overtime"]), (&json!("Agora"), &json!("15m")));
    for (body, code, pointer) in [
        (json!({}), "VALIDATION_FAILED", ""),
        (json!({"name": ""}), "VALIDATION_FAILED", "/name"),
        (json!({"currency": "yuan"}), "VALIDATION_FAILED", "/currency"),
        (json!({"time_zone": "Asia/Atlantis"}), "VALIDATION_FAILED", "/time_zone"),
        (json!({"rounding": "UP"}), "VALIDATION_FAILED", "/rounding"),
        (json!({"normal_order_overtime": "0s"}), "VALIDATION_FAILED", "/normal_order_overtime"),
        (json!({"normal_order_overtime": "31d"}), "VALIDATION_FAILED", "/normal_order_overtime"),
        (json!({"normal_order_overtime": 900}), "VALIDATION_FAILED", "/normal_order_overtime"),
        (json!({"order_ttl": "15m"}), "UNKNOWN_FIELD", "/order_ttl"),
    ] {
        let problem = bench.write(patch(SETTINGS, 3, body.clone())).await.problem(400, code);
        assert_eq!(problem["errors"][0]["pointer"], pointer, "{body}: {problem}");
    }
    bench.write(post(SETTINGS, json!({}))).await.problem(405, "METHOD_NOT_ALLOWED");
    assert_eq!(read().await.expect(200)["version"], 3);
}
