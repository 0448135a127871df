//! Typed events: their schemas, filters, ids and lookup.

use std::{collections::BTreeMap, sync::Mutex};

use agora_api_base::{
    access::{auth::Caller, readers::may_read},
    parts::Part,
};
use agora_api_feed::{
    event_schemas::{data_schemas, samples::sample_event},
    events::{TypeFilter, event_at, pushed_event},
};
use agora_domain::people::{Permission, Permissions};

use super::{
    rules::{create, promotion},
    sign_in::with,
    *,
};

/// Number of events of one shop after which no more are checked. Large tests repeat theirs.
const EVENTS_CHECKED_MAX: usize = 2_000;

static SCHEMAS: LazyLock<BTreeMap<String, Value>> = LazyLock::new(|| {
    crate::set_kinds();
    data_schemas()
});

/// The log index up to which the feed of a shop was checked, and the number of its events.
struct CheckedFeed(Mutex<(u64, usize)>);

impl Part for CheckedFeed {
    fn new(_: &ApiConfig) -> Self {
        Self(Mutex::default())
    }
}

fn reader() -> Caller {
    Caller { permissions: Permissions::of(&Permission::ALL), ..Caller::ANYONE }
}

impl Bench {
    /// Holds the events since the last call against their schemas: saleor/saleor#8054 and
    /// Universal-Commerce-Protocol/samples#135.
    pub(super) fn check_new_events(&self) {
        // Another request of the test may be checking, and some tests break the storage.
        let Ok(mut checked) = self.state.part::<CheckedFeed>().0.try_lock() else { return };
        if checked.1 >= EVENTS_CHECKED_MAX {
            return;
        }
        let Ok(rows) = self.state.shop.read_local() else { return };
        for item in rows.feed(checked.0, EVENTS_CHECKED_MAX).unwrap_or_default().iter().take(EVENTS_CHECKED_MAX) {
            *checked = (item.index, checked.1 + 1);
            let Ok(event) = pushed_event(&rows, item, reader(), 0) else { return };
            let what = format!("the event {event}; see \"Add a kind\" in actors/docs/recipes.md");
            let schema = SCHEMAS.get(&text(&event["type"])).unwrap_or_else(|| panic!("unlisted type of {what}"));
            if may_read(reader(), &item.fact.change) {
                self.conforms(schema, &event["data"], &what);
            }
        }
    }
}

async fn read(bench: &Bench, path: &str) -> Value {
    bench.send(get(&format!("/api/v2/{path}")).header("consistency", "leader")).await.expect(200)
}

fn items_of(page: &Value) -> Vec<Value> {
    page["data"].as_array().unwrap().clone()
}

async fn feed(bench: &Bench, query: &str) -> Vec<Value> {
    items_of(&read(bench, &format!("changes?limit=1000&{query}")).await)
}

/// Returns the events of all pages of a lookup, oldest first.
async fn found(bench: &Bench, query: &str) -> Vec<Value> {
    let (mut events, mut cursor) = (Vec::new(), String::new());
    loop {
        let page = read(bench, &format!("events?limit=2&{query}&cursor={cursor}")).await;
        events.extend(items_of(&page));
        if page["has_more"] == false {
            events.reverse();
            return events;
        }
        cursor = text(&page["next_cursor"]);
    }
}

fn types_of(events: &[Value]) -> Vec<String> {
    events.iter().map(|event| text(&event["type"])).collect()
}

fn step(order: &Value, step: &str, body: Value) -> Ask {
    post(&format!("/api/v2/orders/{}/{step}", text(&order["order_no"])), body)
}

/// Returns a shop with a cancelled and a shipped order, and the second one.
async fn shop_with_sales() -> (Bench, Value) {
    let bench = Bench::without_jobs().await;
    let (sku, account) = (bench.sku("A", 300, 9).await, bench.account(5_000).await);
    let mut held = order(&account, &[(&sku, 1)]);
    held["payment_provider"] = json!("balance");
    let cancelled = bench.write(post("/api/v2/orders", held)).await.expect(201);
    let placed = bench.place(&account, &[(&sku, 2)]).await.expect(201);
    bench.write(step(&cancelled, "cancel", json!({}))).await.expect(200);
    bench.write(step(&placed, "pay", json!({"provider": "balance"}))).await.expect(200);
    bench.write(step(&placed, "ship", json!({}))).await.expect(200);
    bench.write(post("/api/v2/carts", json!({}))).await.expect(201);
    bench.write(post("/api/v2/categories", json!({"name": "Tea"}))).await.expect(201);
    (bench, placed)
}

/// woocommerce/woocommerce-rest-api-docs#241
#[tokio::test(flavor = "multi_thread")]
async fn every_type_has_a_public_schema_that_needs_no_other_document() {
    let bench = Bench::without_jobs().await;
    let open = |path: &str| get(path).without("authorization");
    let types = items_of(&bench.send(open("/api/v2/schemas/events")).await.expect(200));
    assert_eq!(types_of(&types), Vec::from_iter(SCHEMAS.keys().cloned()), "each type belongs to one kind");
    for one in &types {
        let schema = bench.send(open(&text(&one["schema_url"]))).await.expect(200);
        assert_eq!(schema["title"], one["type"]);
        for rest in schema.to_string().split(r##""$ref":"#"##).skip(1) {
            let pointer = rest.split('"').next().unwrap();
            assert!(schema.pointer(pointer).is_some_and(Value::is_object), "{pointer} of {one}");
        }
    }
    let aliased = bench.send(open("/api/v2/schemas/events/order.created/1")).await.expect(200);
    assert_eq!(aliased["title"], "order.order.created");
    for path in ["order.order.eaten/1", "order.order.paid/2", "order.order.paid/v1", "order.*/1"] {
        bench.send(open(&format!("/api/v2/schemas/events/{path}"))).await.problem(404, "NOT_FOUND");
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn the_sample_of_every_type_fits_its_schema() {
    let bench = Bench::with(ApiConfig::default()).await;
    for (name, schema) in &*SCHEMAS {
        let event = sample_event(name, 0).unwrap();
        bench.conforms(schema, &event["data"], name);
    }
}

#[test]
fn every_field_of_an_event_has_a_schema() {
    let mut bare = Vec::new();
    for (event_type, schema) in SCHEMAS.iter() {
        agora_api_base::components::descriptions::visit_fields(&mut schema.clone(), "", &mut |path, field| {
            if ["type", "$ref", "oneOf", "anyOf"].iter().all(|keyword| field.get(keyword).is_none()) {
                bare.push(format!("{path} of {event_type}"));
            }
        });
    }
    assert!(bare.is_empty(), "give these a type, or add them to SECRETS: {bare:?}");
}

#[test]
fn the_message_of_a_webhook_is_a_union_with_one_variant_for_each_form_of_data() {
    let message = &OPENAPI["webhooks"]["event"]["post"]["requestBody"]["content"]["application/json"]["schema"];
    let mut unlisted = SCHEMAS.clone();
    let mut forms = Vec::new();
    for variant in message.pointer("/allOf/1/oneOf/0/allOf/1/oneOf").unwrap().as_array().unwrap() {
        let data = &variant["properties"]["data"];
        for name in variant["properties"]["type"]["enum"].as_array().unwrap() {
            assert_eq!(unlisted.remove(&text(name)).as_ref(), Some(data), "{name}");
        }
        assert!(!forms.contains(&data), "{data}");
        forms.push(data);
    }

    assert!(unlisted.keys().all(|name| name.starts_with("shop.feed_cursor.")), "{:?}", unlisted.keys());
    assert!(SCHEMAS["order.order.paid"]["required"].as_array().unwrap().contains(&json!("order_no")));
}

#[test]
fn the_schema_of_a_document_has_its_stored_fields_without_secrets() {
    let has = |event_type: &str, field: &str| SCHEMAS[event_type]["properties"].get(field).is_some();
    assert!(has("people.staff.created", "email") && !has("people.staff.created", "password_hash"));
    assert!(has("catalog.product.changed", "title") && !has("catalog.product.changed", "available"));
    assert!(has("payment.reconciliation.closed", "date") && !has("payment.reconciliation.closed", "can_close"));
    assert!(!has("catalog.category.deleted", "name"));
}

#[tokio::test(flavor = "multi_thread")]
async fn filters_take_aliases_and_prefixes_and_reject_names_that_select_nothing() {
    let (bench, _) = shop_with_sales().await;
    let aliased = types_of(&feed(&bench, "types=order.created,inventory.deducted").await);
    assert_eq!(aliased, ["order.order.created", "order.order.created", "inventory.stock.deducted"]);

    let short = feed(&bench, "type=order.paid,order.cancelled").await;
    assert_eq!(types_of(&short), ["order.order.cancelled", "order.order.paid"]);
    assert_eq!(found(&bench, "types=order.paid,order.cancelled").await, short);
    bench.send(get("/api/v2/events?type=order.paid&types=order.*")).await.problem(400, "VALIDATION_FAILED");

    // xmidt-org/tr1d1um#230: overlapping patterns must not repeat an event.
    let mut of_orders = feed(&bench, "").await;
    of_orders.retain(|event| event["aggregate"] == "order");
    assert_eq!(feed(&bench, "types=order.*,order.order.*,order.created").await, of_orders);

    // namuh-eng/opensend#126: a filter that can never match must not be accepted.
    for bad in ["order", "order.", "ord*", "*.created", "orders.*", "**", &["*"; 51].join(",")] {
        for path in ["changes?types", "events?type"] {
            bench.send(get(&format!("/api/v2/{path}={bad}"))).await.problem(400, "VALIDATION_FAILED");
        }
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn payment_confirmed_selects_one_event_for_each_payment_of_any_method() {
    let bench = Bench::without_jobs().await;
    let (sku, account) = (bench.sku("A", 300, 9).await, bench.account(5_000).await);
    let methods = json!({"payment_methods": ["balance", "bank_transfer", "cash_on_delivery"]});
    bench.write(patch("/api/v2/config/checkout", 1, methods)).await.expect(200);
    let mut orders = Vec::new();
    for provider in ["balance", "balance", "bank_transfer", "cash_on_delivery"] {
        let mut request = order(&account, &[(&sku, 1)]);
        request["payment_provider"] = json!(provider);
        orders.push(bench.write(post("/api/v2/orders", request)).await.expect(201));
    }
    let part = json!({"provider": "bank_transfer", "amount": money(100), "reference": "first"});
    for (request, status) in [
        (step(&orders[0], "pay", json!({"provider": "balance"})), 200),
        (post("/api/v2/payments", json!({"order_no": orders[1]["order_no"], "provider": "balance"})), 201),
        (step(&orders[2], "confirm-payment", part), 200),
        (step(&orders[2], "confirm-payment", json!({"provider": "bank_transfer", "reference": "rest"})), 200),
        (step(&orders[3], "ship", json!({})), 200),
        (step(&orders[3], "confirm-payment", json!({"provider": "cash_on_delivery"})), 200),
    ] {
        bench.write(request).await.expect(status);
    }
    let payments = feed(&bench, "types=payment.confirmed").await;
    let paid: Vec<_> = payments.iter().map(|event| &event["aggregate_id"]).collect();
    assert_eq!(paid, [0, 1, 2, 2, 3].map(|place: usize| &orders[place]["id"]));
    assert_eq!(found(&bench, "type=payment.confirmed,order.order.paid").await, payments);
}

/// saleor/saleor#13542: one purchase caused events that only made noise.
#[test]
fn patterns_omit_bookkeeping_and_no_filter_matches_a_cursor() {
    let matches = |name: &str, event_type: &str| TypeFilter::parse([name]).unwrap().matches(event_type);
    for omitted in [
        "people.session.created",
        "buyers.session.refreshed",
        "buyers.cart.changed",
        "catalog.sku_code.taken",
        "shop.quota.used",
        "marketing.queue_place.created",
        "catalog.import_part.created",
    ] {
        let (subject, kind) = (omitted.split_once('.').unwrap().0, omitted.rsplit_once('.').unwrap().0);
        assert!(!matches("*", omitted) && !matches(&format!("{subject}.*"), omitted), "{omitted}");
        assert!(matches(omitted, omitted) && matches(&format!("{kind}.*"), omitted), "{omitted}");
    }
    assert!(matches("*", "order.order.paid") && matches("buyers.*", "buyers.customer.created"));
    assert!(!matches("*", "shop.feed_cursor.changed") && !matches("shop.*", "shop.feed_cursor.changed"));
    for name in ["shop.feed_cursor.changed", "shop.feed_cursor.*"] {
        assert!(TypeFilter::parse([name]).unwrap_err().key().starts_with("filters never select"), "{name}");
    }
}

/// saleor/saleor-docs#321: the payload of an order had no number.
#[tokio::test(flavor = "multi_thread")]
async fn a_pushed_event_has_the_order_as_it_was_then() {
    let bench = Bench::without_jobs().await;
    let (sku, account) = (bench.sku("A", 300, 9).await, bench.account(5_000).await);
    let placed = bench.place(&account, &[(&sku, 1)]).await.expect(201);
    let push = |event: &Value, caller: Caller| {
        let rows = bench.state.shop.read_local().unwrap();
        let sub = u32::try_from(event["sub"].as_u64().unwrap()).unwrap();
        let item = event_at(&rows, event["index"].as_u64().unwrap(), sub).unwrap().unwrap();
        pushed_event(&rows, &item, caller, 7).unwrap()
    };
    let first = push(&feed(&bench, "types=order.*").await[0], reader());
    bench.write(step(&placed, "lines:edit", json!({"items": items(&[(&sku, 3)])}))).await.expect(200);
    bench.write(step(&placed, "pay", json!({"provider": "balance"}))).await.expect(200);

    let events = feed(&bench, "types=order.created,order.order.paid").await;
    assert_eq!((&first["data"]["grand_total"], &first), (&money(300), &push(&events[0], reader())));
    let mut paid = events[1].clone();
    paid["lineage"] = json!(format!("{:032x}", 7));
    paid["timestamp"] = events[1]["time"].clone();
    paid["data"]["order_no"] = placed["order_no"].clone();
    paid["data"]["short_no"] = placed["short_no"].clone();
    paid["data"]["user_id"] = json!(account);
    paid["data"]["grand_total"] = money(900);
    assert_eq!(push(&events[1], reader()), paid);
    assert_eq!(push(&events[1], Caller::ANYONE)["data"], json!({}));
}

/// allegro/allegro-api#13298: the newest events could only be reached through all older ones.
#[tokio::test(flavor = "multi_thread")]
async fn events_are_listed_newest_first_and_read_by_their_ids() {
    let (bench, _) = shop_with_sales().await;
    let all = feed(&bench, "").await;
    assert_eq!(found(&bench, "").await[..all.len()], all);
    assert_eq!(found(&bench, "type=wallet.*").await, feed(&bench, "types=wallet.*").await);
    assert!(found(&bench, "actor=guest").await.is_empty());
    for event in &all {
        assert_eq!(&read(&bench, &format!("events/{}", text(&event["id"]))).await, event);
    }
    let index = &all[0]["index"];
    for id in [format!("evt_{index}_0"), format!("evt_{index}_99"), format!("evt_{}_1", u64::MAX), "1".to_owned()] {
        bench.send(get(&format!("/api/v2/events/{id}"))).await.problem(404, "NOT_FOUND");
    }
    let cursor = text(&read(&bench, "events?limit=1").await["next_cursor"]);
    for bad in ["object=tea", "trace_id=12", "created_gte=soon", "limit=0", &format!("type=order.*&cursor={cursor}")] {
        bench.send(get(&format!("/api/v2/events?{bad}"))).await.expect(400);
    }
}

/// allegro/allegro-api#8202: the events of one order could not be found.
#[tokio::test(flavor = "multi_thread")]
async fn all_events_of_an_object_are_found_also_those_without_a_row_in_the_audit_trail() {
    let (bench, placed) = shop_with_sales().await;
    let all = feed(&bench, "").await;
    let bare = |event: &Value| text(&event["aggregate_id"]).rsplit('_').next().unwrap().to_owned();
    for aggregate in ["order", "sku", "account", "cart", "category"] {
        let one = all.iter().find(|event| event["aggregate"] == aggregate).unwrap();
        let own: Vec<_> = all.iter().filter(|event| bare(event) == bare(one)).cloned().collect();
        assert_eq!(found(&bench, &format!("object={}", text(&one["aggregate_id"]))).await, own, "{aggregate}");
    }
    let query = format!("object={}&type=order.order.paid", text(&placed["order_no"]));
    assert_eq!(types_of(&found(&bench, &query).await), ["order.order.paid"]);
    assert!(found(&bench, "object=ord_01m7vzb9ad0000000100000006").await.is_empty());
}

#[tokio::test(flavor = "multi_thread")]
async fn the_events_of_an_order_include_those_of_its_annotation() {
    let bench = Bench::without_jobs().await;
    let (sku, account) = (bench.sku("A", 300, 9).await, bench.account(0).await);
    let mut request = order(&account, &[(&sku, 1)]);
    request["external_id"] = json!("SO-1");
    let number = text(&bench.write(post("/api/v2/orders", request)).await.expect(201)["order_no"]);
    let path = format!("/api/v2/orders/{number}");
    bench.write(ask(Method::PATCH, &path).json(&json!({"external_id": "SO-2"}))).await.expect(200);
    let events = found(&bench, &format!("object={number}")).await;
    assert_eq!((events.len(), &events), (3, &feed(&bench, "types=order.*,shop.annotation.*").await));
}

/// allegro/allegro-api#5576 and coinbase/coinbase-commerce-python#12: events could not be selected by time.
#[tokio::test(flavor = "multi_thread")]
async fn events_are_found_by_time_and_by_the_trace_id_of_their_request() {
    let (bench, _) = shop_with_sales().await;
    let all = feed(&bench, "types=*").await;
    let paid = all.iter().find(|event| event["type"] == "order.order.paid").unwrap();
    let select = |keep: &dyn Fn(&Value) -> bool| all.iter().filter(|event| keep(event)).cloned().collect::<Vec<_>>();
    let (time, trace) = (text(&paid["time"]), text(&paid["trace_id"]));
    for (query, expected) in [
        (format!("trace_id={trace}"), select(&|event| event["trace_id"] == paid["trace_id"])),
        (format!("created_gte={time}"), select(&|event| text(&event["time"]) >= time)),
        (format!("created_lt={time}"), select(&|event| text(&event["time"]) < time)),
        (format!("created_gte={time}&created_lte={time}"), select(&|event| event["time"] == paid["time"])),
        (format!("created_gte={time}&created_lt={time}"), Vec::new()),
    ] {
        assert_eq!(found(&bench, &format!("type=*&{query}")).await, expected, "{query}");
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn a_lookup_shows_no_more_than_the_feed() {
    let (bench, placed) = shop_with_sales().await;
    let (_, promotion_id) = create(&bench, "/api/v2/promotions", promotion(json!({"needs_coupon": true}))).await;
    let batch = json!({"code": "TEN", "promotion_id": promotion_id, "public": true});
    create(&bench, "/api/v2/coupons/batches", batch).await;
    let claim = json!({"code": "TEN", "customer_id": placed["user_id"]});
    bench.write(post("/api/v2/coupons/claim", claim)).await.expect(201);
    let coupon = text(&feed(&bench, "types=marketing.coupon.created").await[0]["aggregate_id"]);
    assert_eq!(found(&bench, &format!("object={coupon}")).await.len(), 1);

    let key = json!({"name": "feed", "permissions": ["changes:read"]});
    let key = text(&bench.write(post("/api/v2/api-keys", key)).await.expect(201)["secret"]);
    let ask = |path: String| with(get(&format!("/api/v2/{path}")).header("consistency", "leader"), &key);
    assert_eq!(bench.send(ask(format!("events?object={coupon}"))).await.expect(200)["data"], json!([]));
    let event = &bench.send(ask(format!("events?object={}", text(&placed["id"])))).await.expect(200)["data"][0];
    assert_eq!(event["data"], json!({}));
    assert_eq!(&bench.send(ask(format!("events/{}", text(&event["id"])))).await.expect(200), event);
}
