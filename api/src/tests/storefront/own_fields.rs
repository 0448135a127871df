//! Own fields of the catalogue and of customers. Promise: a value stays until it is changed, and buyers
//! learn nothing of a `STAFF` field.

use agora_api_base::response::schema::merge;
use agora_domain::fields::{FIELDS_MAX, FieldValues};
use agora_storage::codec;
use http::Method;
use serde_json::{Value, json};

use super::{contains, listed_titles, open, page, product, wait_for_search};
use crate::tests::{Ask, Bench, Got, ask, get, imports::counts, post, rules::create, sign_in::with, text};

const FIELDS: &str = "/api/v2/fields";

/// `words` are the object, the key, the type and the access.
fn definition(words: &str, more: Value) -> Value {
    let [on, key, kind, access] = words.split(' ').collect::<Vec<_>>()[..] else { panic!("{words}") };
    let mut body = json!({"on": on, "key": key, "type": kind, "access": access, "label": format!("The {key}")});
    for (name, value) in more.as_object().unwrap() {
        body[name] = value.clone();
    }
    body
}

async fn shop() -> Bench {
    let bench = Bench::start().await;
    let chinese = json!({"zh-CN": {"label": "口味", "choices": {"Sweet": "甜"}}});
    for (words, more) in [
        ("product taste choices PUBLIC", json!({"choices": ["Sweet", "Nutty, dry"], "translations": chinese})),
        ("product motto text PUBLIC", json!({"max": 5})),
        ("product degrees integer PUBLIC", json!({"min": -5, "max": 100})),
        ("product organic boolean PUBLIC", json!({})),
        ("product picked date PUBLIC", json!({})),
        ("product chart picture PUBLIC", json!({})),
        ("product hush_source choice STAFF", json!({"choices": ["hush1", "hush2"]})),
        ("variant grade choice PUBLIC", json!({"choices": ["A", "B"]})),
        ("variant hush_bin text STAFF", json!({})),
        ("category aisle integer PUBLIC", json!({})),
        ("category hush_buyer text STAFF", json!({})),
        ("customer trade text BUYER", json!({"required": true})),
        ("customer card integer PUBLIC", json!({})),
        ("customer hush_risk text STAFF", json!({})),
    ] {
        create(&bench, FIELDS, definition(words, more)).await;
    }
    bench
}

fn changing(collection: &str, object: &Value, body: Value) -> Ask {
    let request = ask(Method::PATCH, &format!("/api/v2/{collection}/{}", text(&object["id"]))).json(&body);
    if collection == "customers" { request } else { request.header("if-match", "*") }
}

async fn read(bench: &Bench, path: &str) -> Value {
    bench.send(get(&format!("/api/v2/{path}"))).await.expect(200)
}

async fn redefine(bench: &Bench, key: &str, body: Value) -> Got {
    let all = read(bench, "fields?limit=100").await;
    let field = all["data"].as_array().unwrap().iter().find(|field| field["key"] == key).unwrap();
    bench.write(changing("fields", field, body)).await
}

/// Returns pointer and code of the first error.
#[track_caller]
fn fault(got: &Got) -> String {
    let error = got.expect(400)["errors"][0].take();
    format!("{} {}", text(&error["pointer"]), text(&error["code"]))
}

/// Creates a product with two variants in a category, all with public and hidden values.
async fn sencha(bench: &Bench) -> Value {
    let category = json!({"name": "Green", "fields": {"aisle": 7, "hush_buyer": "hush"}});
    let (_, category) = create(bench, "/api/v2/categories", category).await;
    let fields = json!({"taste": ["Sweet", "Nutty, dry"], "motto": "=<b>", "degrees": -5, "organic": true, "hush_source": "hush1"});
    let made =
        product(bench, "Sencha", &[(900, 1), (950, 0)], json!({"category_ids": [category], "fields": fields})).await;

    let variants = [(0, "A"), (1, "B")].map(|(at, grade): (usize, &str)| {
        json!({"sku_id": made["variants"][at]["sku_id"], "fields": {"grade": grade, "hush_bin": "hush"}})
    });
    bench.write(changing("products", &made, json!({"variants": variants}))).await.expect(200)
}

/// A second transaction could fail, so the event of the creation must have everything.
async fn check_created_with(bench: &Bench, parts: &[&str]) {
    contains(&read(bench, "events?types=buyers.customer.created").await.to_string(), parts);
}

fn all_values(product: &Value) -> Value {
    json!([product["fields"], product["variants"][0]["fields"], product["variants"][1]["fields"]])
}

#[test]
fn values_are_the_same_after_the_binary_format() {
    let values: FieldValues = serde_json::from_value(json!({"a": true, "b": -1, "c": "1", "d": ["x"]})).unwrap();
    assert_eq!(codec::decode::<FieldValues>(&codec::encode(&values)).unwrap(), values);
}

#[tokio::test(flavor = "multi_thread")]
async fn a_definition_that_cannot_work_is_rejected() {
    let bench = &shop().await;
    for (words, more, expected) in [
        // shopware/shopware#12679: templates could not name the field.
        ("product blade-cm integer STAFF", json!({}), "/key INVALID"),
        // polarsource/polar#7966: wrong limits broke the checkout.
        ("order a integer BUYER", json!({"min": 5, "max": 4}), "/min INVALID"),
        ("order a text BUYER", json!({"max": 2_001}), "/max INVALID"),
        ("order a date BUYER", json!({"min": 3, "max": 2}), "/min INVALID"),
        ("product a date STAFF", json!({"min": 0}), "/min INVALID"),
        ("order a picture BUYER", json!({}), "/type INVALID"),
        ("order a text STAFF", json!({"required": true}), "/required INVALID"),
        ("order a text BUYER", json!({"surcharge": {"CNY": "1"}}), "/surcharge INVALID"),
        ("line a text BUYER", json!({"surcharge": {"yuan": "1"}}), "/surcharge INVALID"),
        ("line a text BUYER", json!({"surcharge": {"CNY": "-500"}}), "/surcharge/CNY INVALID"),
        ("product a text BUYER", json!({}), "/access INVALID"),
        ("product a choice STAFF", json!({}), "/choices INVALID"),
        ("product a choice STAFF", json!({"choices": ["Oak", "oak"]}), "/choices/1 DUPLICATE"),
    ] {
        assert_eq!(fault(&bench.write(post(FIELDS, definition(words, more))).await), expected, "{words}");
    }
    bench.write(post(FIELDS, definition("order motto text STAFF", json!({})))).await.expect(409);
    for (name, value) in [("on", "variant"), ("key", "other"), ("type", "integer")] {
        assert_eq!(fault(&redefine(bench, "motto", json!({name: value})).await), format!("/{name} INVALID"));
    }

    let numbered = |number: usize| post(FIELDS, definition(&format!("product f{number} date STAFF"), json!({})));
    for number in 7..FIELDS_MAX {
        bench.write(numbered(number)).await.expect(201);
    }
    assert_eq!(fault(&bench.write(numbered(0)).await), "/on TOO_MANY");
    redefine(bench, "motto", json!({"archived": true})).await.expect(200);
    bench.write(numbered(0)).await.expect(201);
    assert_eq!(fault(&redefine(bench, "motto", json!({"archived": false})).await), "/on TOO_MANY");
}

#[tokio::test(flavor = "multi_thread")]
async fn a_value_is_checked_by_its_type_and_stored_in_one_form() {
    let bench = &shop().await;
    let tea = sencha(bench).await;
    for (key, given, expected) in [
        // vendurehq/vendure#1241: a list was compared with the options as one text.
        ("taste", json!(["Sweet", "Nutty, dry", "Sweet"]), Ok(json!(["Nutty, dry", "Sweet"]))),
        ("taste", json!(["Sweet", "Sour"]), Err("INVALID")),
        ("taste", json!("Sweet"), Err("WRONG_TYPE")),
        ("motto", json!(" 西湖龙井茶 "), Ok(json!("西湖龙井茶"))),
        // shopware/shopware#1926: a long text caused an internal error.
        ("motto", json!("123456"), Err("WRONG_LENGTH")),
        ("motto", json!("a\nb"), Err("INVALID")),
        ("motto", json!({"a": 1}), Err("WRONG_TYPE")),
        ("degrees", json!(0), Ok(json!(0))),
        ("degrees", json!(101), Err("OUT_OF_RANGE")),
        ("degrees", json!(1.5), Err("WRONG_TYPE")),
        // vendurehq/vendure#2362: a form sent an empty text for false, and could not be saved.
        ("organic", json!(""), Ok(Value::Null)),
        ("organic", json!("yes"), Err("WRONG_TYPE")),
        ("picked", json!("1964-02-29"), Ok(json!("1964-02-29"))),
        ("picked", json!("1900-02-29"), Err("INVALID")),
        ("picked", json!("茶茶"), Err("INVALID")),
        // pods-framework/pods#5488: a date could not be removed.
        ("picked", Value::Null, Ok(Value::Null)),
        ("chart", json!("ab".repeat(32)), Ok(json!("ab".repeat(32)))),
        ("chart", json!("javascript:1"), Err("INVALID")),
        // vendurehq/vendure#3515: a misspelt key was ignored.
        ("moto", json!("a"), Err("UNKNOWN_FIELD")),
        ("grade", json!("A"), Err("UNKNOWN_FIELD")),
    ] {
        let got = bench.write(changing("products", &tea, json!({"fields": {key: given}}))).await;
        match expected {
            Ok(stored) => assert_eq!(got.expect(200)["fields"][key], stored, "{given}"),
            Err(code) => assert_eq!(fault(&got), format!("/fields/{key} {code}"), "{given}"),
        }
    }

    let variants = json!({"variants": [{"sku_id": tea["variants"][0]["sku_id"], "fields": {"grade": "C"}}]});
    assert_eq!(fault(&bench.write(changing("products", &tea, variants)).await), "/variants/0/fields/grade INVALID");

    let category = json!({"id": tea["category_ids"][0]});
    let aisle = |value: &str| changing("categories", &category, json!({"fields": {"aisle": value}}));
    assert_eq!(fault(&bench.write(aisle("8")).await), "/fields/aisle WRONG_TYPE");
    assert_eq!(bench.write(aisle("")).await.expect(200)["fields"], json!({"hush_buyer": "hush"}));
}

#[tokio::test(flavor = "multi_thread")]
async fn values_outlast_other_changes_copies_and_changes_of_their_definition() {
    let bench = &shop().await;
    let tea = sencha(bench).await;

    // vendurehq/vendure#3991: a change of one field emptied the others.
    let variants = [0_usize, 1].map(|at| json!({"sku_id": tea["variants"][at]["sku_id"], "weight_g": 50}));
    let changed = bench.write(changing("products", &tea, json!({"title": "Tea", "variants": variants}))).await;
    assert_eq!(all_values(&changed.expect(200)), all_values(&tea));

    // vendurehq/vendure#3202: a copy lacked the values of the variants.
    let copy = bench.write(post(&format!("/api/v2/products/{}/duplicate", text(&tea["id"])), json!({}))).await;
    assert_eq!(all_values(&copy.expect(201)), all_values(&tea));

    let first = post("/api/v2/products", json!({"title": "Cup", "fields": {"motto": "Sip"}})).key("cup");
    let cup = bench.write(first.clone()).await.expect(201);
    redefine(bench, "motto", json!({"archived": true})).await.expect(200);
    let taste = redefine(bench, "taste", json!({"choices": ["Sour"]})).await.expect(200);
    assert_eq!(taste["translations"]["zh-CN"]["choices"], json!({}));
    assert_eq!(bench.write(first).await.expect(201)["id"], cup["id"]);

    let set = |fields: Value| changing("products", &tea, json!({"fields": fields}));
    assert_eq!(bench.write(set(tea["fields"].clone())).await.expect(200)["fields"], tea["fields"]);
    assert_eq!(read(bench, "storefront/products/sencha").await["fields"].get("motto"), None);
    assert_eq!(fault(&bench.write(set(json!({"motto": "New"}))).await), "/fields/motto UNKNOWN_FIELD");
    assert_eq!(bench.write(set(json!({"motto": null}))).await.expect(200)["fields"].get("motto"), None);

    let events = read(bench, "events?types=catalog.product.created").await.to_string();
    contains(&events, &[r#""fields":{"motto":"Sip"}"#]);
}

/// Reports: vendurehq/vendure#3049, shopware/shopware#5981 (the buyers' API returned private fields).
#[tokio::test(flavor = "multi_thread")]
async fn buyers_see_and_filter_by_public_values_only() {
    let bench = &shop().await;
    sencha(bench).await;
    create(bench, FIELDS, definition("product hush_cost integer STAFF", json!({}))).await;
    let fields = json!({"fields": {"hush_cost": 3, "taste": ["Sweet"], "degrees": 100, "picked": "2026-04-01", "hush_source": "hush2"}});
    wait_for_search(bench, &product(bench, "Mate", &[(500, 1)], fields).await).await;

    for (path, expected) in [
        ("/api/v2/storefront/fields", r#""key":"trade""#),
        ("/api/v2/storefront/categories", r#""fields":{"aisle":7}"#),
        ("/api/v2/storefront/products/sencha", r#""fields":{"grade":"B"}"#),
        ("/api/v2/storefront/products?properties=1", r#""filter":"fields.taste:Sweet","count":2"#),
        ("/p/sencha", "=&lt;b&gt;"),
        ("/p/mate?lang=zh", "2026年04月01日"),
        ("/search", "The grade"),
        ("/search", r#"name="range" value="fields.degrees""#),
        ("/search?filter=fields.degrees:..0", r#"name="range" value="0""#),
        ("/search?q=mate&range=fields.degrees&range=9&range=", "The degrees: ≥ 9"),
    ] {
        let body = String::from_utf8(open(bench, path).await.body.to_vec()).unwrap();
        assert!(body.contains(expected) && !body.contains("hush"), "{path}: {body}");
    }

    for (query, expected) in [
        ("filter=fields.taste:Sweet", "Mate, Sencha"),
        ("filter=fields.taste:Sweet&filter=fields.grade:B", "Sencha"),
        ("filter=fields.grade:B&available=1", ""),
        ("filter=fields.hush_source:hush1", ""),
        ("q=hush1", ""),
        ("filter=fields.hush_cost:0..", ""),
        ("filter=fields.degrees:-5", "Sencha"),
        ("filter=fields.degrees:100..-5", "Mate, Sencha"),
        ("filter=fields.degrees:1..&filter=fields.grade:B", ""),
        // shopware/shopware#13594: numbers were compared as texts.
        ("filter=fields.degrees:9..", "Mate"),
        // coreshop/CoreShop#1602, saleor/saleor-dashboard#6679: a limit of 0 was ignored.
        ("range=fields.degrees&range=&range=0", "Sencha"),
        ("range=fields.degrees&range=&range=&range=odd", "Mate, Sencha"),
    ] {
        assert_eq!(
            listed_titles(bench, &format!("/search?sort=price&{query}")).await.0.join(", "),
            expected,
            "{query}"
        );
    }

    for (filter, status) in [
        ("taste:1", 200),
        ("degrees:1..", 200),
        ("degrees:hot", 400),
        ("motto:1", 400),
        ("hush_source:1", 400),
        ("hush_cost:1", 400),
        ("unknown:1", 400),
    ] {
        bench.send(get(&format!("/api/v2/storefront/products?filter=fields.{filter}"))).await.expect(status);
    }

    for path in ["fields?on=product", "products?properties=1"] {
        let request = get(&format!("/api/v2/storefront/{path}")).header("accept-language", "zh-CN");
        contains(&bench.send(request).await.expect(200).to_string(), &["口味", "甜"]);
    }

    redefine(bench, "taste", json!({"access": "STAFF"})).await.expect(200);
    for path in ["/p/sencha", "/search"] {
        assert!(!page(&open(bench, path).await, 200).contains("Nutty"), "{path}");
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn a_customer_enters_only_own_values_and_cannot_guess_hidden_ones() {
    let bench = &shop().await;
    let person = json!({"email": "ada@example.com", "password": "a long password", "name": "Ada"});
    let register = |more: Value| post("/api/v2/auth/register", merge([person.clone(), more])).without("authorization");
    assert_eq!(fault(&bench.send(register(json!({}))).await), "/fields/trade REQUIRED");
    // vendurehq/vendure#5180: a registration skipped the check.
    assert_eq!(fault(&bench.send(register(json!({"fields": {"trade": 1}}))).await), "/fields/trade WRONG_TYPE");

    let agent = json!({"customer_id": bench.account(0).await});
    let agent = bench.write(post("/api/v2/agents", agent)).await.expect(201);
    let invited = json!({"fields": {"trade": "Cook"}, "invite_code": agent["invite_code"]});
    let ada = bench.send(register(invited)).await.expect(201);
    assert_eq!(ada["customer"]["fields"], json!({"trade": "Cook"}));
    check_created_with(bench, &[r#""trade":"Cook""#, &format!(r#""referrer_id":{}"#, agent["id"])]).await;

    let of_staff = json!({"fields": {"card": 7, "hush_risk": "hush"}});
    bench.write(changing("customers", &ada["customer"], of_staff)).await.expect(200);

    let token = text(&ada["access_token"]);
    let set = |fields: Value| with(ask(Method::PATCH, "/api/v2/me/profile").json(&json!({"fields": fields})), &token);
    for (key, value, code) in [
        ("hush_risk", json!("hush"), "UNKNOWN_FIELD"),
        ("hush_risk", Value::Null, "UNKNOWN_FIELD"),
        ("card", json!(8), "UNKNOWN_FIELD"),
        ("trade", json!(" "), "REQUIRED"),
    ] {
        assert_eq!(fault(&bench.write(set(json!({key: value}))).await), format!("/fields/{key} {code}"));
    }

    // GeoDirectory/geodirectory#369: a user's change emptied a field of the staff.
    let own = json!({"trade": "Baker", "card": 7});
    assert_eq!(bench.write(set(own.clone())).await.expect(200)["fields"], own);
    let stored = read(bench, &format!("customers/{}", text(&ada["customer"]["id"]))).await;
    assert_eq!(stored["fields"], json!({"trade": "Baker", "card": 7, "hush_risk": "hush"}));
}

/// Report: vendurehq/vendure#1907 (an import ignored booleans).
#[tokio::test(flavor = "multi_thread")]
async fn values_move_to_another_shop_in_files() {
    let bench = &shop().await;
    let tea = sencha(bench).await;
    let (_, ada) = create(bench, "/api/v2/customers", json!({"email": "ada@example.com", "name": "Ada"})).await;
    bench.write(changing("customers", &json!({"id": ada}), json!({"fields": {"card": 7}}))).await.expect(200);

    let other = &shop().await;
    for export in ["products?complete=1&format=csv", "customers?format=xlsx"] {
        let file = bench.send(get(&format!("/api/v2/exports/{export}"))).await.body.to_vec();
        assert_eq!(counts(&other.import("", file).await), [1, 0, 0, 0], "{export}");
    }
    assert_eq!(all_values(&read(other, "products/sencha").await), all_values(&tea));
    assert_eq!(read(other, "categories").await["data"][0]["fields"]["aisle"], 7);
    other.until("/api/v2/customers", |page| page["data"][0]["fields"] == json!({"card": 7})).await;

    let lines = bench.send(get("/api/v2/exports/products?format=ndjson")).await.body.to_vec();
    contains(&String::from_utf8(lines).unwrap(), &[r#""fields.grade":"B""#]);

    for (query, key, cell, expected) in [
        ("?update_prices=false", "picked", "2026-04-01", [0, 1, 0, 0]),
        ("?update_prices=false", "degrees", "80", [0, 0, 1, 0]),
        ("?update_prices=true", "degrees", "80", [0, 1, 0, 0]),
        ("?update_prices=true", "degrees", "hot", [0, 0, 1, 0]),
        ("?update_prices=true", "unknown", "1", [0, 0, 1, 0]),
    ] {
        let header = "Product id,Title,Option 1 name,Option 1 value,SKU,Price,Currency";
        let file = format!("{header},fields.{key}\n1,Sencha,Weight,50 g,Sencha-0,9.00,CNY,{cell}\n");
        let import = other.import(query, file).await;
        let is_reported = other.problems(&import).await.iter().any(|one| one["column"] == format!("fields.{key}"));
        assert_eq!(counts(&import), expected, "{query} {cell}");
        assert_eq!(is_reported, cell == "hot" || key == "unknown", "{cell}");
    }
    let fields = read(other, "products/sencha").await["fields"].take();
    assert_eq!([&fields["picked"], &fields["degrees"]], [&json!("2026-04-01"), &json!(80)]);
}

#[tokio::test(flavor = "multi_thread")]
async fn a_program_creates_a_customer_with_values_once_and_support_sees_no_texts() {
    let bench = &shop().await;
    let new = |card: Value| {
        let body = json!({"email": "ada@example.com", "name": "Ada", "external_id": "7", "fields": {"card": card, "trade": "Cook"}});
        post("/api/v2/customers", body).key("ada")
    };
    assert_eq!(fault(&bench.write(new(json!("x"))).await), "/fields/card WRONG_TYPE");
    let ada = bench.write(new(json!(7))).await.expect(201);
    assert_eq!(ada["fields"], json!({"card": 7, "trade": "Cook"}));
    check_created_with(bench, &[r#""trade":"Cook""#]).await;

    bench.write(changing("customers", &ada, json!({"fields": {"card": 8}}))).await.expect(200);
    assert_eq!(bench.write(new(json!(7))).await.expect(201)["fields"]["card"], 8);
    assert_eq!(bench.write(new(json!("x"))).await.json()["code"], "IDEMPOTENCY_KEY_REUSED");

    let (_, password) = bench.staff("sam@example.com", "SUPPORT").await;
    let (token, _) = bench.sign_in("sam@example.com", &password).await;
    let shown = bench.send(with(get(&format!("/api/v2/customers/{}", text(&ada["id"]))), &token)).await;
    assert_eq!(shown.expect(200)["fields"], json!({"card": 8, "trade": "***"}));
    let file = bench.send(with(get("/api/v2/exports/customers?format=csv"), &token)).await;
    contains(&String::from_utf8_lossy(&file.body), &[",***,8,"]);
}
