//! External ids, metadata, customers that programs create, and `customer_id`.

use agora_api_base::access::auth::Caller;
use agora_api_feed::events::pushed_event;
use agora_domain::people::{Permission, Permissions};

use super::{sign_in::with, *};

const ORDERS: &str = "/api/v2/orders";
const CUSTOMERS: &str = "/api/v2/customers";
const PRODUCTS: &str = "/api/v2/products";

fn annotate(path: &str, body: Value) -> Ask {
    ask(Method::PATCH, &format!("{path}/annotation")).json(&body)
}

fn order_with(account: &str, sku: &str, mut fields: Value) -> Ask {
    fields["customer_id"] = json!(account);
    fields["items"] = items(&[(sku, 2)]);
    post(ORDERS, fields)
}

fn product(code: &str, external_id: &str) -> Ask {
    let variants = json!([{"code": code, "price": money(100)}]);
    post(PRODUCTS, json!({"title": code, "variants": variants, "external_id": external_id}))
}

async fn found(bench: &Bench, list: &str, external_id: &str) -> Vec<Value> {
    let page = bench.send(get(&format!("{list}?external_id={external_id}"))).await.expect(200);
    page["data"].as_array().unwrap().clone()
}

/// Returns the path of a new SKU.
async fn sku_path(bench: &Bench, code: &str) -> String {
    format!("/api/v2/skus/{}", bench.sku(code, 100, 1).await)
}

/// saleor/saleor#11410: records cannot be addressed by the ids of another system.
#[tokio::test(flavor = "multi_thread")]
async fn all_six_resources_are_created_with_an_external_id_and_found_by_it() {
    let bench = Bench::start().await;
    let (sku, account) = (bench.sku("TEA", 100, 10).await, bench.account(1_000).await);
    let create = async |list: &str, mut body: Value| {
        body["external_id"] = json!("X-1");
        body["metadata"] = json!({"list": list});
        let created = bench.write(post(list, body)).await.expect(201);
        let listed = found(&bench, list, "X-1").await;
        assert_eq!((listed.len(), &listed[0]["id"]), (1, &created["id"]), "{list}");
        for shown in [&created, &listed[0]] {
            assert_eq!((&shown["external_id"], &shown["metadata"]), (&json!("X-1"), &json!({"list": list})));
        }
        if [ORDERS, "/api/v2/shipments", "/api/v2/refunds"].contains(&list) {
            let path = format!("{list}/{}", text(&created["id"]));
            let stale = bench.write(patch(&path, 99, json!({"metadata": {"b": "2"}}))).await;
            let version = stale.problem(412, "VERSION_MISMATCH")["details"]["current_version"].as_u64().unwrap();
            bench.write(patch(&path, version, json!({"metadata": {"a": "0"}}))).await.expect(200);
            let changed = bench.write(ask(Method::PATCH, &path).json(&json!({"metadata": {"a": "1"}}))).await;
            assert_eq!(changed.expect(200)["metadata"], json!({"a": "1", "list": list}));
            assert_eq!(changed.json()["id"], created["id"]);
        }
        assert!(found(&bench, list, "X").await.is_empty() && found(&bench, list, "").await.is_empty());
        created
    };
    create(CUSTOMERS, json!({"email": "ada@example.com", "name": "Ada"})).await;
    create("/api/v2/skus", json!({"sku_code": "TIN", "name": "Tin", "price": money(100)})).await;
    create(PRODUCTS, json!({"title": "Cup", "variants": [{"code": "CUP", "price": money(100)}]})).await;
    let number = text(&create(ORDERS, order(&account, &[(&sku, 2)])).await["order_no"]);
    bench.write(post(&format!("{ORDERS}/{number}/pay"), json!({"provider": "balance"}))).await.expect(200);
    create("/api/v2/shipments", json!({"order_no": number, "carrier": "manual"})).await;
    create("/api/v2/refunds", json!({"order_no": number, "amount": money(10)})).await;

    let results = bench.send(get("/api/v2/search?q=X-1")).await.expect(200);
    let kinds: Vec<String> = results["data"].as_array().unwrap().iter().map(|one| text(&one["kind"])).collect();
    assert_eq!(kinds, ["order", "customer", "product", "sku"]);
    // medusajs/medusa#5831: filters by own data return something else than was asked for.
    bench.send(get("/api/v2/products?external_id=X-1&q=Cup")).await.problem(400, "VALIDATION_FAILED");
}

#[tokio::test(flavor = "multi_thread")]
async fn the_annotation_of_a_sku_rejects_a_version_that_it_would_not_compare() {
    let bench = Bench::start().await;
    let path = format!("{}/annotation", sku_path(&bench, "TEA").await);
    bench.write(patch(&path, 99, json!({"external_id": "X"}))).await.problem(400, "VALIDATION_FAILED");
}

/// epam/cloud-pipeline#1613: a duplicate external id shows an error of the database.
#[tokio::test(flavor = "multi_thread")]
async fn a_duplicate_names_the_owner_and_reserves_nothing_but_a_retry_is_replayed() {
    let bench = Bench::start().await;
    let (sku, account) = (bench.sku("TEA", 100, 10).await, bench.account(0).await);
    let new = |id: &str| order_with(&account, &sku, json!({"external_id": id}));
    let first = bench.write(new("SO-1").key("one")).await.expect(201);
    assert_eq!(bench.write(new("SO-1").key("one")).await.expect(201), first);
    assert!(bench.write(new("SO-2").key("one")).await.status >= 400);
    let stock = bench.stock(&sku).await;
    let refused = bench.write(new("SO-1")).await.problem(409, "DUPLICATE_EXTERNAL_ID");
    assert_eq!(refused["details"]["existing_id"], first["id"]);
    assert_eq!(bench.stock(&sku).await, stock);

    // bigcommerce/api-specs#610: an order's external id cannot be corrected.
    let path = format!("{ORDERS}/{}", text(&first["order_no"]));
    bench.write(annotate(&path, json!({"external_id": "SO-9"}))).await.expect(200);
    bench.write(new("SO-1")).await.expect(201);
    bench.write(annotate(&path, json!({"external_id": "SO-1"}))).await.problem(409, "DUPLICATE_EXTERNAL_ID");
}

#[tokio::test(flavor = "multi_thread")]
async fn each_order_of_a_batch_takes_the_two_fields_and_is_rejected_alone() {
    let bench = Bench::start().await;
    let (sku, account) = (bench.sku("TEA", 100, 10).await, bench.account(0).await);
    let old = bench.write(order_with(&account, &sku, json!({"external_id": "OLD"}))).await.expect(201);
    let one = |id: Option<&str>, units: u64, metadata: Value| json!({"customer_id": account, "items": items(&[(&sku, units)]), "external_id": id, "metadata": metadata});
    let batch = |orders: Value| post("/api/v2/orders/batch", json!({"orders": orders}));
    let too_large: Value = (0..50).map(|key| (format!("k{key}"), "茶".repeat(500))).collect();
    let orders = json!([
        one(Some("A"), 99, Value::Null),
        one(Some("A"), 1, json!({"a": "1"})),
        one(Some("A"), 1, Value::Null),
        one(Some("OLD"), 1, Value::Null),
        one(Some("B"), 1, too_large),
        one(None, 1, Value::Null),
    ]);
    let placed = bench.write(batch(orders.clone()).key("batch")).await.expect(200);
    let results = placed["results"].as_array().unwrap();
    let accepted: Vec<bool> = results.iter().map(|result| result["status"] == 201).collect();
    assert_eq!(accepted, [false, true, false, false, false, true]);
    let new = &results[1]["order"];
    assert_eq!(json!([new["external_id"], new["metadata"]]), json!(["A", {"a": "1"}]));
    assert_eq!(results[2]["problem"]["details"]["existing_id"], new["id"]);
    assert_eq!(results[3]["problem"]["details"]["existing_id"], old["id"]);
    assert_eq!(found(&bench, ORDERS, "A").await[0]["id"], new["id"]);
    assert_eq!(bench.write(batch(orders).key("batch")).await.expect(200), placed);
    assert_eq!(bench.stock(&sku).await, (10, 4, 6));

    let invalid = bench.write(batch(json!([one(None, 1, Value::Null), one(None, 1, json!({"a": 1}))]))).await;
    assert_eq!(invalid.problem(400, "VALIDATION_FAILED")["errors"][0]["pointer"], "/orders/1/metadata/a");
    let racing = (0..4).map(|_| bench.write(batch(json!([one(Some("C"), 1, Value::Null)]))));
    let racing = futures_util::future::join_all(racing).await;
    assert_eq!(racing.iter().filter(|got| got.expect(200)["results"][0]["status"] == 201).count(), 1);
}

#[tokio::test(flavor = "multi_thread")]
async fn a_conditional_read_notices_exactly_the_changes_of_its_own_annotation() {
    let bench = Bench::start().await;
    let (sku, account) = (bench.sku("TEA", 100, 10).await, bench.account(0).await);
    let placed = bench.write(order_with(&account, &sku, json!({})).key("one")).await.expect(201);
    let (order, sku) = (format!("{ORDERS}/{}", text(&placed["order_no"])), format!("/api/v2/skus/{sku}"));
    let (by_key, other) = (format!("{ORDERS}/by-idempotency-key/one"), sku_path(&bench, "TIN").await);
    let tag = async |path: &str| bench.send(get(path)).await.header("etag").unwrap().to_owned();
    for (round, (read, object)) in [(&order, &order), (&by_key, &order), (&sku, &sku)].into_iter().enumerate() {
        let change = json!({"metadata": {"round": round.to_string()}});
        let known = tag(read).await;
        bench.write(annotate(&other, change.clone())).await.expect(200);
        assert_eq!(bench.send(get(read).header("if-none-match", &known)).await.status, 304, "{read}");
        bench.write(annotate(object, change.clone())).await.expect(200);
        let changed = bench.send(get(read).header("if-none-match", &known)).await;
        assert_eq!(changed.expect(200)["metadata"], change["metadata"]);
        let cached = bench.send(get(read).header("if-none-match", changed.header("etag").unwrap())).await;
        assert_eq!((cached.status, cached.header("etag")), (304, changed.header("etag")), "{read}");
    }
    let rename = ask(Method::PATCH, &sku).json(&json!({"name": "New"})).header("if-match", &tag(&sku).await);
    bench.write(rename).await.expect(200);
}

/// Like a product of release 0.7, the second one has no claim on its external id.
#[tokio::test(flavor = "multi_thread")]
async fn a_product_without_a_claim_on_its_external_id_is_found() {
    let bench = Bench::start().await;
    let first = bench.write(product("A", "X-17")).await.expect(201);
    let second = bench.write(product("B", "X-17")).await.expect(201);
    let path = format!("{PRODUCTS}/{}", text(&first["id"]));
    let removed = bench.write(annotate(&path, json!({"external_id": null}))).await;
    let index = removed.header("x-log-index").unwrap();
    for list in [format!("{PRODUCTS}?external_id=X-17"), "/api/v2/search?q=X-17".to_owned()] {
        let page = bench.send(get(&list).header("min-index", index)).await.expect(200);
        assert_eq!(page["data"][0]["id"], second["id"], "{list}");
    }
}

/// brave-intl/bat-go#2179, saleor/saleor-dashboard#3558: a change erases other keys.
/// medusajs/medusa#16163: one of several keys cannot be removed.
#[tokio::test(flavor = "multi_thread")]
async fn metadata_is_merged_by_key_and_bounded() {
    let bench = Bench::start().await;
    let path = sku_path(&bench, "TEA").await;
    let change = async |metadata: Value| bench.write(annotate(&path, json!({"metadata": metadata}))).await;
    change(json!({"a": "1", "b": "2", "c": "3"})).await.expect(200);
    assert_eq!(
        change(json!({"a": null, "b": "", "d": "4"})).await.expect(200)["metadata"],
        json!({"c": "3", "d": "4"})
    );
    assert_eq!(bench.send(get(&path)).await.expect(200)["metadata"], json!({"c": "3", "d": "4"}));
    for bad in [json!([]), json!({"a": 1}), json!({"": "1"}), json!({"$a": "1"}), json!({"a": "x".repeat(501)})] {
        change(bad).await.problem(400, "VALIDATION_FAILED");
    }
    let many: Value = (0..49).map(|key| (format!("k{key}"), "1")).collect();
    assert!((400..500).contains(&change(many).await.status));
    assert_eq!(change(Value::Null).await.expect(200)["metadata"], json!({}));
    // saleor/saleor#13364: a malformed id is an internal error.
    for unknown in ["/api/v2/skus/x", "/api/v2/skus/sku_00000000000000000000000001"] {
        bench.write(annotate(unknown, json!({"external_id": "A"}))).await.problem(404, "NOT_FOUND");
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn the_patch_of_a_resource_changes_the_two_fields_with_its_others_or_nothing() {
    let bench = Bench::start().await;
    let cup = bench.write(product("CUP", "17")).await.expect(201);
    for (path, field) in [
        (format!("{CUSTOMERS}/{}", bench.account(0).await), "note"),
        (format!("{PRODUCTS}/{}", text(&cup["id"])), "title"),
        (sku_path(&bench, "TEA").await, "name"),
    ] {
        let change = |body: Value| ask(Method::PATCH, &path).json(&body).header("if-match", "*");
        let first = || change(json!({"metadata": {"a": "1", "b": "2"}})).key("first");
        let alone = bench.write(first()).await.expect(200);
        assert_eq!(alone["metadata"], json!({"a": "1", "b": "2"}), "{path}");
        let both = json!({field: "New", "external_id": "X-1", "metadata": {"a": null}});
        let both = bench.write(change(both)).await.expect(200);
        assert_eq!(json!([both[field], both["external_id"], both["metadata"]]), json!(["New", "X-1", {"b": "2"}]));
        assert_eq!(bench.write(change(json!({field: "Newer"}))).await.expect(200)["metadata"], both["metadata"]);
        assert_eq!(bench.write(first()).await.expect(200)["metadata"], alone["metadata"]);
        bench.write(change(json!({}))).await.problem(400, "VALIDATION_FAILED");
    }
    let path = sku_path(&bench, "TIN").await;
    let taken = patch(&path, 1, json!({"name": "New", "external_id": "X-1"}));
    bench.write(taken).await.problem(409, "DUPLICATE_EXTERNAL_ID");
    assert_eq!(bench.write(patch(&path, 9, json!({"external_id": "X-2"}))).await.status, 412);
    let kept = bench.send(get(&path)).await.expect(200);
    assert!(kept["name"] != "New" && kept["external_id"].is_null(), "{kept}");
}

#[tokio::test(flavor = "multi_thread")]
async fn pushed_events_have_the_external_id_of_their_time_and_exports_the_present_one() {
    let bench = Bench::start().await;
    let (sku, account) = (bench.sku("TEA", 100, 10).await, bench.account(0).await);
    let placed = bench.write(order_with(&account, &sku, json!({"external_id": "SO-1"}))).await.expect(201);
    let path = format!("{ORDERS}/{}", text(&placed["order_no"]));
    bench.write(annotate(&path, json!({"external_id": "SO-2"}))).await.expect(200);
    bench.write(post(&format!("{path}/cancel"), json!({}))).await.expect(200);
    assert_eq!(bench.exported_rows("orders", "&details=1").await[0]["external_id"], "SO-2");

    let rows = bench.state.shop.read_local().unwrap();
    let items = rows.feed(0, 1_000).unwrap();
    let ids = |permission| -> Value {
        let caller = Caller { permissions: Permissions::of(&[permission]), account: None, ..Caller::ANYONE };
        let events = items.iter().map(|item| pushed_event(&rows, item, caller, 0).unwrap());
        events.filter(|event| event["aggregate"] == "order").map(|event| event["external_id"].clone()).collect()
    };
    assert_eq!(ids(Permission::OrdersRead), json!(["SO-1", "SO-2"]));
    assert_eq!(ids(Permission::CatalogRead), json!([null, null]));
}

/// saleor/saleor#14986, woocommerce/woocommerce#34174: concurrent changes lose or repeat keys.
#[tokio::test(flavor = "multi_thread")]
async fn concurrent_changes_keep_all_keys_and_one_owner() {
    let bench = Bench::start().await;
    let paths = [sku_path(&bench, "A").await, sku_path(&bench, "B").await];
    let writes = (0..10).map(|key| bench.write(annotate(&paths[0], json!({"metadata": {(format!("k{key}")): "1"}}))));
    for got in futures_util::future::join_all(writes).await {
        got.expect(200);
    }
    assert_eq!(bench.send(get(&paths[0])).await.expect(200)["metadata"].as_object().unwrap().len(), 10);
    let claims = paths.iter().map(|path| bench.write(annotate(path, json!({"external_id": "M-1"}))));
    let claims = futures_util::future::join_all(claims).await;
    assert_eq!(claims.iter().filter(|got| got.status == 200).count(), 1);
}

/// saleor/saleor#9179: whoever knows the id of an order can change its metadata.
#[tokio::test(flavor = "multi_thread")]
async fn a_created_customer_signs_in_and_neither_sees_nor_sets_annotations() {
    let bench = Bench::start().await;
    let (sku, password) = (bench.sku("TEA", 100, 10).await, "a long password");
    let new = json!({"email": "Ada@example.com", "name": "Ada", "password": password, "tags": ["trade"]});
    let customer = bench.write(post(CUSTOMERS, new.clone())).await.expect(201);
    assert_eq!((&customer["tags"], &customer["imported"]), (&json!(["trade"]), &Value::Null));
    let refused = bench.write(post(CUSTOMERS, new)).await.problem(409, "DUPLICATE_EXTERNAL_ID");
    assert_eq!(refused["details"], json!({"existing_id": customer["id"], "reason": "EMAIL_TAKEN"}));
    assert!(!refused.to_string().contains("registered:"), "{refused}");
    let (account, own) = (text(&customer["id"]), json!({"external_id": "SO-1", "metadata": {"risk": "high"}}));
    let placed = bench.write(order_with(&account, &sku, own.clone())).await.expect(201);
    let path = format!("{ORDERS}/{}", text(&placed["order_no"]));
    assert_eq!(bench.send(get(&path)).await.expect(200)["email"], "ada@example.com");
    let support = bench.signed_in_as("SUPPORT").await;
    assert_eq!(bench.send(with(get(&path), &support)).await.expect(200)["email"], "a***@example.com");

    let login = post("/api/v2/auth/customer/login", json!({"email": "ada@example.com", "password": password}));
    let token = text(&bench.send(login.without("authorization")).await.expect(200)["access_token"]);
    let seen = bench.send(with(get(&path), &token)).await.expect(200);
    assert!(seen["external_id"].is_null() && seen["metadata"].is_null(), "{seen}");
    for request in
        [order_with(&account, &sku, own.clone()), annotate(&path, own), get("/api/v2/orders?external_id=SO-1")]
    {
        bench.write(with(request, &token)).await.problem(403, "FORBIDDEN");
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn products_share_an_external_id_only_until_the_shop_is_set_up() {
    let bench = Bench::start().await;
    let first = bench.write(product("A", "17")).await.expect(201);
    let second = bench.write(product("B", "17")).await.expect(201);
    let page = get(&format!("{PRODUCTS}?external_id=17&limit=1")).header("min-index", &second["log_index"].to_string());
    let page = bench.send(page).await.expect(200);
    let rest = found(&bench, PRODUCTS, &format!("17&cursor={}", text(&page["next_cursor"]))).await;
    assert_eq!(rest.len(), 1);
    let both = [&page["data"][0]["id"], &rest[0]["id"]];
    assert!(both.contains(&&first["id"]) && both.contains(&&second["id"]), "{both:?}");
    bench.set_up().await;
    let refused = bench.write(product("C", "17")).await.problem(409, "DUPLICATE_EXTERNAL_ID");
    assert_eq!(refused["details"]["existing_id"], first["id"]);
    let path = format!("{PRODUCTS}/{}", text(&second["id"]));
    assert_eq!(bench.write(annotate(&path, json!({"external_id": "18"}))).await.expect(200)["external_id"], "18");
    assert_eq!(found(&bench, PRODUCTS, "17").await[0]["id"], first["id"]);
    assert_eq!(found(&bench, PRODUCTS, "18").await[0]["id"], second["id"]);
}

#[tokio::test(flavor = "multi_thread")]
async fn customer_id_is_another_name_for_the_buyer() {
    let bench = Bench::start().await;
    let (sku, account, other) = (bench.sku("TEA", 100, 10).await, bench.account(0).await, bench.account(0).await);
    let placed = bench.write(order_with(&account, &sku, json!({})).key("one")).await.expect(201);
    assert_eq!(placed["user_id"], json!(account));
    assert_eq!(bench.write(post(ORDERS, order(&account, &[(&sku, 2)])).key("one")).await.expect(201), placed);
    let both = bench.write(order_with(&account, &sku, json!({"user_id": other}))).await;
    assert_eq!(both.problem(400, "VALIDATION_FAILED")["errors"][0]["pointer"], "/customer_id");
    let listed = bench.send(get(&format!("{ORDERS}?customer_id={other}"))).await.expect(200);
    assert_eq!(listed["data"], json!([]));
    bench.send(get(&format!("{ORDERS}?customer_id={other}&user_id={account}"))).await.problem(400, "VALIDATION_FAILED");
}

#[tokio::test(flavor = "multi_thread")]
async fn a_batch_takes_annotations_but_no_billing_and_no_reservation() {
    let bench = Bench::start().await;
    let sku = bench.sku("TEA", 100, 10).await;
    let account = bench.account(1_000).await;

    for (name, value, status) in [
        ("customer_id", json!(account), 200),
        ("external_id", json!("A"), 200),
        ("metadata", json!({"a": "1"}), 200),
        ("billing", json!({"company": "Tea Ltd"}), 400),
        ("reservation_id", json!("any"), 400),
    ] {
        let mut one = order(&account, &[(&sku, 1)]);
        one[name] = value;
        bench.write(post("/api/v2/orders/batch", json!({"orders": [one]}))).await.expect(status);
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn an_order_returns_its_buyer_under_both_names() {
    let bench = Bench::start().await;
    let sku = bench.sku("TEA", 100, 10).await;
    let account = bench.account(1_000).await;

    let placed = bench.write(order_with(&account, &sku, json!({"external_id": "A"}))).await.expect(201);
    for order in [&placed, &found(&bench, ORDERS, "A").await[0]] {
        assert_eq!(order["customer_id"], account);
        assert_eq!(order["user_id"], account);
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn an_external_id_of_an_order_is_combined_with_other_filters() {
    let bench = Bench::start().await;
    let sku = bench.sku("TEA", 100, 10).await;
    let account = bench.account(1_000).await;
    for id in ["A", "B"] {
        bench.write(order_with(&account, &sku, json!({"external_id": id}))).await.expect(201);
    }

    for filter in ["status=CREATED&limit=1", "q=TEA", "total_gte=200", &format!("customer_id={account}")] {
        let orders = found(&bench, ORDERS, &format!("A&{filter}")).await;
        assert_eq!(Vec::from_iter(orders.iter().map(|order| &order["external_id"])), ["A"], "{filter}");
    }
    for query in
        ["A&status=PAID", "A&q=COFFEE", "A&created_lt=2020-01-01", "C&q=TEA&count=estimated", "&status=CREATED"]
    {
        assert!(found(&bench, ORDERS, query).await.is_empty(), "{query}");
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn a_poll_misses_no_order_that_changes_between_its_pages() {
    let bench = Bench::start().await;
    let sku = bench.sku("TEA", 100, 10).await;
    let account = bench.account(1_000).await;
    let write = async |ask: Ask, status: u16| {
        // Each write gets a time of its own.
        tokio::time::sleep(std::time::Duration::from_millis(5)).await;
        bench.write(ask).await.expect(status)
    };
    let note =
        |order: &Value| post(&format!("{ORDERS}/{}/notes", text(&order["order_no"])), json!({"text": "Fragile"}));
    let poll = async |query: &str, after: &Value| {
        let ask = get(&format!("{ORDERS}?sort=created_at&limit=2&updated_gte={query}"));
        bench.send(ask.header("min-index", &after["log_index"].to_string())).await.expect(200)
    };
    let ids = |page: &Value| Value::from_iter(page["data"].as_array().unwrap().iter().map(|order| order["id"].clone()));

    let first = write(order_with(&account, &sku, json!({})), 201).await;
    let second = write(order_with(&account, &sku, json!({})), 201).await;
    let third = write(order_with(&account, &sku, json!({})), 201).await;
    let start = text(&first["updated_at"]);
    let page = poll(&start, &third).await;
    assert_eq!(ids(&page), json!([first["id"], second["id"]]));

    write(note(&first), 200).await;
    let third = write(note(&third), 200).await;
    let page = poll(&format!("{start}&cursor={}", text(&page["next_cursor"])), &third).await;
    assert_eq!(ids(&page), json!([third["id"]]));

    let page = poll(&text(&page["next_updated_gte"]), &third).await;
    assert_eq!(ids(&page), json!([first["id"], third["id"]]));
    assert!(text(&page["next_updated_gte"]) >= text(&third["updated_at"]));
    bench.send(get(&format!("{ORDERS}?updated_gte=soon"))).await.problem(400, "VALIDATION_FAILED");
}
