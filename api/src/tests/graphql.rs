//! GraphQL shows what REST shows, within its limits, over HTTP and on a socket.

use std::time::Duration;

use agora_api_base::access::limits::LimitsConfig;
use agora_domain::people::Role;
use futures_util::{SinkExt, StreamExt};
use tokio::{net::TcpStream, time::timeout};
use tokio_tungstenite::{
    MaybeTlsStream, WebSocketStream, connect_async,
    tungstenite::{Message, client::IntoClientRequest},
};

use super::{
    sign_in::{cookie, with},
    sockets::{Served, serve},
    *,
};

const PATH: &str = "/api/v2/graphql";
/// Does not fit into an `Int` (vendure #696).
const PRICE: i64 = 3_000_000_000;

fn query(document: &str) -> Ask {
    post(PATH, json!({"query": document}))
}

async fn data(bench: &Bench, document: &str) -> Value {
    let response = bench.send(query(document)).await.expect(200);
    assert!(response["errors"].is_null(), "{response}");
    response["data"].clone()
}

/// A customer who has ordered one of five units of a product.
struct Sale {
    product: String,
    sku: String,
    account: String,
    token: String,
    order_no: String,
}

async fn sale(bench: &Bench) -> Sale {
    let variants = json!([{"code": "TEA", "price": money(PRICE), "on_hand": 5}]);
    let product = post("/api/v2/products", json!({"title": "Tea", "status": "ACTIVE", "variants": variants}));
    let product = bench.write(product).await.expect(201);
    let customer = json!({"email": "ada@example.com", "password": "a long password", "name": "Ada"});
    let session = bench.send(post("/api/v2/auth/register", customer).without("authorization")).await.expect(201);
    let account = text(&data(bench, "{ customers { data { id } } }").await["customers"]["data"][0]["id"]);
    let sku = text(&product["variants"][0]["sku_id"]);
    let order_no = text(&bench.place(&account, &[(&sku, 1)]).await.expect(201)["order_no"]);
    Sale { product: text(&product["id"]), sku, account, token: text(&session["access_token"]), order_no }
}

/// Selects all fields of a schema, each under its REST name.
fn everything(document: &Value, schema: &Value, owner: &str) -> String {
    if let Some(reference) = schema["$ref"].as_str() {
        return everything(document, document.pointer(&reference[1..]).unwrap(), reference.rsplit('/').next().unwrap());
    }
    if let Some(inner) = schema["oneOf"].get(0).or(schema.get("items")) {
        return everything(document, inner, "");
    }
    let fields = schema["properties"].as_object().into_iter().flatten().filter_map(|(key, field)| {
        let mut words = key.split('_');
        let first = words.next()?.to_owned();
        let name = match (owner, key.as_str()) {
            ("Order", "customer") => return None,
            ("Customer", "orders") => "orderCount".to_owned(),
            _ => words.fold(first, |name, word| name + &word[..1].to_uppercase() + &word[1..]),
        };
        Some(format!("{key}: {name} {}", everything(document, field, "")))
    });
    let fields: Vec<String> = fields.collect();
    if fields.is_empty() { String::new() } else { format!("{{ {} }}", fields.join(" ")) }
}

/// REST omits what GraphQL returns as `null`.
fn comparable(value: &Value) -> Value {
    match value {
        Value::Array(items) => items.iter().map(comparable).collect(),
        Value::Object(fields) => {
            let kept = fields.iter().filter(|(name, field)| !field.is_null() && *name != "as_of_index");
            kept.map(|(name, field)| (name.clone(), comparable(field))).collect()
        }
        other => other.clone(),
    }
}

/// wp-graphql-woocommerce #210, saleor #3768: GraphQL showed what REST or the dashboard protected.
#[tokio::test(flavor = "multi_thread")]
async fn for_every_client_each_field_equals_rest_or_is_refused_like_it() {
    let bench = Bench::without_jobs().await;
    let Sale { product, sku, account, token, order_no } = sale(&bench).await;
    let (_, password) = bench.staff("first@example.com", "OWNER").await;
    let (owner, _) = bench.sign_in("first@example.com", &password).await;
    let permissions = ["orders:read", "customers:read", "stock:read"];
    let of_other = json!({"name": "app", "permissions": permissions, "account_id": bench.account(0).await});
    let of_other = text(&bench.write(with(post("/api/v2/api-keys", of_other), &owner)).await.expect(201)["secret"]);
    let mut clients = vec![("key", SHOP_KEY.to_owned()), ("customer", token), ("key of another account", of_other)];
    for role in Role::ALL {
        let email = format!("{}@example.com", role.as_str().to_lowercase());
        let body = json!({"email": email, "name": "Ada", "role": role.as_str()});
        let created = bench.write(with(post("/api/v2/staff", body), &owner)).await.expect(201);
        clients.push((role.as_str(), bench.sign_in(&email, &text(&created["password"])).await.0));
    }
    let reads = [
        (format!("order(orderNo: {order_no:?})"), format!("orders/{order_no}"), "Order"),
        ("orders".to_owned(), "orders".to_owned(), "OrderPage"),
        (format!("customer(accountId: {account:?})"), format!("customers/{account}"), "Customer"),
        ("customers".to_owned(), "customers".to_owned(), "CustomerPage"),
        (format!("product(productId: {product:?})"), format!("products/{product}"), "Product"),
        ("products".to_owned(), "products".to_owned(), "ProductPage"),
        ("categories".to_owned(), "categories".to_owned(), "CategoryPage"),
        ("skuByCode(code: \"TEA\")".to_owned(), "skus/by-code/TEA".to_owned(), "Sku"),
        (format!("stock(skuId: {sku:?})"), format!("skus/{sku}/stock"), "Stock"),
        ("stockLevels".to_owned(), "stock".to_owned(), "StockLevelPage"),
        (format!("movements(skuId: {sku:?})"), format!("stock/movements?sku_id={sku}"), "MovementPage"),
        (format!("events(object: {account:?})"), format!("events?object={account}"), "EventPage"),
    ];
    let fields = reads.iter().enumerate().map(|(place, (field, _, schema))| {
        format!(
            "f{place}: {field} {}",
            everything(bench.document, &bench.document["components"]["schemas"][schema], schema)
        )
    });
    let document = format!("{{ {} }}", fields.collect::<Vec<_>>().join(" "));
    let (mut shown, mut refused) = (0, 0);
    for (client, token) in &clients {
        let got = bench.send(with(query(&document), token)).await;
        let response = got.json();
        for (place, (_, path, _)) in reads.iter().enumerate() {
            let (rest, key) = (bench.send(with(get(&format!("/api/v2/{path}")), token)).await, format!("f{place}"));
            if got.status != 200 {
                assert_eq!((got.status, rest.status), (403, 403), "{client} {path}");
            } else if rest.status == 200 {
                assert_eq!(comparable(&response["data"][&key]), comparable(&rest.json()), "{client} {path} {response}");
                shown += 1;
            } else {
                let error = response["errors"].as_array().unwrap().iter().find(|error| error["path"] == json!([key]));
                assert_eq!(error.unwrap()["extensions"]["code"], rest.json()["code"], "{client} {path}");
                assert_eq!(response["data"].get(&key), Some(&Value::Null));
                refused += 1;
            }
        }
    }
    assert!(shown > 50 && refused > 15, "{shown} {refused}");
}

#[tokio::test(flavor = "multi_thread")]
async fn relations_lead_in_both_directions_and_lists_have_pages() {
    let bench = Bench::without_jobs().await;
    let Sale { sku, account, order_no, .. } = sale(&bench).await;
    let document = format!(
        "{{ order(orderNo: {order_no:?}) {{
            totals {{ items {{ amount }} }}
            customer {{ orders {{ data {{ orderNo }} }} }}
            lines {{ sku {{ stock {{ available }} product {{ variants {{ sku {{ id }} }} }} }} }}
            movements {{ data {{ order {{ orderNo }} }} }}
            events {{ data {{ order {{ orderNo }} sku {{ id }} }} }}
        }} }}"
    );
    let (order, number) = (&data(&bench, &document).await["order"], json!({"orderNo": order_no}));
    assert_eq!(order["totals"]["items"]["amount"], PRICE);
    assert_eq!(order["customer"]["orders"]["data"], json!([number]));
    let of_line = json!({"stock": {"available": 4}, "product": {"variants": [{"sku": {"id": sku}}]}});
    assert_eq!(order["lines"], json!([{"sku": of_line}]));
    assert_eq!(order["movements"]["data"][0]["order"], number);
    assert_eq!(order["events"]["data"][0], json!({"order": number, "sku": null}));

    bench.place(&account, &[(&sku, 1)]).await.expect(201);
    let paged =
        "query ($at: String) { orders(limit: 1, cursor: $at, status: CREATED) { nextCursor data { orderNo } } }";
    let first = data(&bench, paged).await["orders"].clone();
    let second = post(PATH, json!({"query": paged, "variables": {"at": first["nextCursor"]}}));
    let second = bench.send(second).await.expect(200)["data"]["orders"].clone();
    assert!(second["data"][0]["orderNo"].is_string() && second["data"] != first["data"], "{second}");
    assert_eq!(data(&bench, "{ orders(status: PAID) { data { id } } }").await["orders"]["data"], json!([]));
}

#[tokio::test(flavor = "multi_thread")]
async fn as_of_reaches_the_fields_below() {
    let bench = Bench::without_jobs().await;
    let Sale { sku, account, order_no, .. } = sale(&bench).await;
    let index = bench.state.shop.read_local().unwrap().index();
    bench.place(&account, &[(&sku, 2)]).await.expect(201);
    let lines = "{ lines { sku { stock { available } } } }";
    let both = format!(
        "{{ then: order(orderNo: {order_no:?}, asOf: {index}) {lines} now: order(orderNo: {order_no:?}) {lines} }}"
    );
    let both = data(&bench, &both).await;
    assert_eq!(
        ["then", "now"].map(|key| both[key]["lines"][0]["sku"]["stock"]["available"].as_u64()),
        [Some(4), Some(2)]
    );
}

/// vendure #730, pinelab-vendure-plugins #316: only the root field was checked. evershop #1062: not even that.
#[tokio::test(flavor = "multi_thread")]
async fn a_relation_needs_its_own_permission_and_a_cookie_opens_nothing() {
    let bench = Bench::without_jobs().await;
    let Sale { token, .. } = sale(&bench).await;
    let key = post("/api/v2/api-keys", json!({"name": "site", "permissions": ["catalog:read"]}));
    let key = text(&bench.write(key).await.expect(201)["secret"]);
    let response =
        bench.send(with(query("{ skus { data { skuCode orders { data { email } } } } }"), &key)).await.json();
    assert_eq!(response["data"]["skus"]["data"], json!([{"skuCode": "TEA", "orders": null}]));
    assert_eq!(response["errors"][0]["path"], json!(["skus", "data", 0, "orders"]));
    assert_eq!(response["errors"][0]["extensions"]["code"], "FORBIDDEN");
    let response = bench.send(with(query("{ orders { data { lines { sku { id } } } } }"), &token)).await.json();
    assert_eq!(response["data"]["orders"]["data"], json!([{"lines": [{"sku": null}]}]));

    let (_, password) = bench.staff("owner@example.com", "OWNER").await;
    let cookie = cookie(&bench.sign_in("owner@example.com", &password).await.1);
    for ask in [query("{ orders { hasMore } }"), get(&format!("{PATH}?query=%7Borders%7BhasMore%7D%7D"))] {
        let response = bench.send(ask.without("authorization").header("cookie", &cookie)).await.expect(200);
        assert_eq!(response["errors"][0]["extensions"]["code"], "UNAUTHENTICATED");
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn a_guest_reads_the_public_catalogue_as_with_rest_and_at_its_price() {
    let limits = LimitsConfig { address_per_minute: 20, ..LimitsConfig::default() };
    let bench = Bench::with(ApiConfig { limits, ..ApiConfig::default() }).await;
    sale(&bench).await;
    let draft = json!({"title": "Secret", "status": "DRAFT", "variants": [{"code": "NEW", "price": money(1)}]});
    bench.write(post("/api/v2/products", draft)).await.expect(201);
    super::front_ends::settle(&bench).await;
    let as_guest = async |ask: Ask| {
        let ask = ask.without("authorization").header("host", "shop.example").header("consistency", "linearizable");
        bench.send(ask).await.expect(200)
    };
    let catalogue = "{ storefrontProducts { data { url product { title } } } products { hasMore } }";
    let (response, rest) = (as_guest(query(catalogue)).await, as_guest(get("/api/v2/storefront/products")).await);
    let tiles = json!([{"url": rest["data"][0]["url"], "product": {"title": "Tea"}}]);
    assert_eq!(response["data"], json!({"storefrontProducts": {"data": tiles}, "products": null}));
    assert_eq!(response["errors"][0]["extensions"]["code"], "UNAUTHENTICATED");

    let reads: Vec<String> = (0..500).map(|n| format!("p{n}: storefrontProduct(slug: \"p{n}\") {{ id }}")).collect();
    let response = as_guest(query(&format!("{{ {} }}", reads.join(" "))).from("203.0.113.9")).await;
    assert_eq!(response["errors"][0]["extensions"]["code"], "RATE_LIMITED");

    let closed =
        ask(Method::PATCH, "/api/v2/config/opening").json(&json!({"mode": "COMING_SOON"})).header("if-match", "*");
    bench.write(closed).await.expect(200);
    assert_eq!(as_guest(query(catalogue)).await["errors"][0]["extensions"]["code"], "FORBIDDEN");
}

#[tokio::test(flavor = "multi_thread")]
async fn a_buyer_cannot_multiply_a_long_text_into_a_large_response() {
    let bench = Bench::without_jobs().await;
    let variants = json!([{"code": "TEA", "price": money(1)}]);
    let mut product = json!({"title": "Tea", "slug": "tea", "status": "ACTIVE", "variants": variants});
    product["description"] = "a".repeat(4_000).into();
    bench.write(post("/api/v2/products", product)).await.expect(201);
    let copies: Vec<String> = (0..600).map(|n| format!("d{n}: description")).collect();
    let large = query(&format!("{{ storefrontProduct(slug: \"tea\") {{ {} }} }}", copies.join(" ")));
    assert!(bench.send(large.clone()).await.expect(200)["errors"].is_null());
    let response = bench.send(large.without("authorization")).await.expect(200);
    assert_eq!(response["errors"][0]["extensions"]["details"]["what"], "bytes in a response");
}

#[tokio::test(flavor = "multi_thread")]
async fn a_response_has_the_order_of_the_query_and_the_consistency_of_its_headers() {
    let bench = Bench::without_jobs().await;
    bench.sku("A-1", 100, 0).await;
    let document = r#"query ($all: Boolean = false) {
        z: skuByCode(code: "A-1") { name ...Code id @include(if: $all) } __typename
        z: skuByCode(code: "A-1") { price { currency } } # {{{{
        __type(name: "Long") { kind }
    } fragment Code on Sku { skuCode name }"#;
    let got = bench.send(query(document)).await;
    let sku = r#"{"name":"goods A-1","skuCode":"A-1","price":{"currency":"CNY"}}"#;
    let expected = format!(r#"{{"data":{{"z":{sku},"__typename":"Query","__type":{{"kind":"SCALAR"}}}}}}"#);
    assert_eq!(String::from_utf8_lossy(&got.body), expected);
    let index = got.header("x-log-index").unwrap();
    bench.send(query("{ __typename }").header("consistency", "local").header("min-index", index)).await.expect(200);
    bench.send(query("{ __typename }").header("consistency", "soon")).await.problem(400, "VALIDATION_FAILED");
    let response = bench.send(query("{ skus(limit: 0) { hasMore } }")).await.expect(200);
    assert_eq!(response["errors"][0]["extensions"]["errors"][0]["parameter"], "limit");
    for body in [json!({}), json!([{"query": "{ __typename }"}]), json!({"query": "{ __typename }", "variables": 1})] {
        bench.send(post(PATH, body)).await.expect(400);
    }
    let schema = bench.send(get(&format!("{PATH}/schema")).without("authorization")).await;
    assert!(String::from_utf8_lossy(&schema.body).contains("amount: Long!"));
}

/// vendure #381: nested lists took 15 s. shopsys #4664: nothing limited the depth. metagraphed #1402: fragments
/// were not counted. magento2 #32427: the limit refused an ordinary page.
#[tokio::test(flavor = "multi_thread")]
async fn a_query_beyond_a_limit_is_refused_with_advice() {
    let bench = Bench::without_jobs().await;
    let nested =
        |open: &str, inner: &str, close: &str, times| format!("{}{inner}{}", open.repeat(times), close.repeat(times));
    let each = |count, part: &dyn Fn(usize) -> String| (0..count).map(part).collect::<Vec<_>>().join(" ");
    let parents = |times| format!("{{ category(categoryId: \"\") {} }}", nested("{ parent ", "{ id }", "}", times));
    let bomb = each(25, &|n| format!("fragment F{n} on Query {{ ...F{0} ...F{0} }}", n + 1));
    let chain = each(500, &|n| format!("fragment F{n} on Query {{ ...F{} }}", n + 1));
    let customers = "customers(limit: $n) { data { orders(limit: $n) { data { id } } } }";
    let aliases = each(25, &|n| format!("a{n}: orders(limit: 200) {{ data {{ id }} }}"));
    let brackets = nested("[", "", "]", 5_000);
    for (document, advice) in [
        (parents(8), "read parent with a second query"),
        (format!("query ($n: Int = 100) {{ {customers} }}"), "5000 nodes: lower the `limit`"),
        (format!("query ($n: Int = 100) {{ ...All }} fragment All on Query {{ {customers} }}"), "5000 nodes"),
        (format!("{{ {aliases} }}"), "5000 nodes"),
        (format!("{{ ...F0 }} {bomb}"), "repeat fragments less often"),
        (format!("{{ __typename }} {bomb}"), "repeat fragments less often"),
        (format!("{{ __typename }} {chain}"), "nest less"),
        ("{ ...A } fragment A on Query { ...B } fragment B on Query { ...A }".to_owned(), "contains itself"),
        (format!("{{ __typename {} }}", "@a".repeat(11_000)), "arguments and directives"),
        (nested("{a", "", "}", 10_000), "nest less"),
        (format!("{{ a(b: \"\\\\\", c: \"\"\" \\\"\"\" # \"\"\", d: {brackets}) }}"), "nest less"),
        (format!("{{ a(b: \"\"\" \", c: {brackets}) }}"), "closing quotes"),
        (format!("{{ __typename }} #{}", " ".repeat(40_000)), "32768 bytes"),
        (format!("{{ {}: __typename }}", "a".repeat(101)), "shorter alias"),
        (
            format!("{{ __schema {{ types {} }} }}", nested("{ fields { type ", "{ name }", "} }", 4)),
            "standard introspection",
        ),
        ("query ($a: [Nothing] = [1]) { __typename }".to_owned(), "is unknown"),
        ("query ($a: ID!) { __typename }".to_owned(), "needs a value"),
        ("{ a: skus { hasMore } ... on Query { a: orders { hasMore } } }".to_owned(), "give one an alias"),
        ("{ orders { nothing } }".to_owned(), "Unknown field"),
        ("subscription { __typename }".to_owned(), "cannot introspect"),
        ("mutation { __typename }".to_owned(), "use the REST endpoints"),
        ("subscription { events { kind } }".to_owned(), "needs a socket"),
    ] {
        for (accept, status) in [("application/graphql-response+json", 400), ("*/*", 200)] {
            let response = bench.send(query(&document).header("accept", accept)).await.expect(status);
            let error = &response["errors"][0];
            assert!(text(&error["message"]).contains(advice), "{document:.200}: {response}");
            assert!(response.get("data").is_none() && error["extensions"]["code"].is_string(), "{response}");
        }
    }
    let by_variable = json!({"query": format!("query ($n: Int = 1) {{ {customers} }}"), "variables": {"n": 100}});
    assert_eq!(bench.send(post(PATH, by_variable)).await.json()["errors"][0]["extensions"]["code"], "LIMIT_EXCEEDED");
    assert!(bench.send(query(&parents(7))).await.expect(200)["data"].is_object());
    data(&bench, &format!("{{ __typename ... @skip(if: true) {{ {aliases} }} }}")).await;
    let line = "lines { total { amount } sku { stock { available } product { title } } }";
    data(&bench, &format!("{{ orders(limit: 200) {{ data {{ customer {{ name }} {line} }} }} }}")).await;
}

/// fxa #6876: aliases and fragments multiplied the work. graphene-django #1478: repeated fields and directives.
/// graph-node #5404: aliases had no limit. graphql-php #1673: thousands of directives on one field.
#[tokio::test(flavor = "multi_thread")]
async fn a_short_document_that_multiplies_its_work_is_refused_before_the_validation() {
    let bench = Bench::without_jobs().await;
    let aliases = |count, field: &str| (0..count).map(|n| format!("a{n}: {field}")).collect::<Vec<_>>().join(" ");
    let spread = |field: String| format!("{{ {} }} fragment f on Query {{ {field} }}", "...f ".repeat(3_000));
    let arguments = format!("fragment f on __Type {{ fields {{ args {{ {} }} }} }}", aliases(75, "type { name }"));
    let operations = (0..100).map(|n| format!("query q{n} {{ ...f }}")).collect::<Vec<_>>().join(" ");
    let variables = (0..200).map(|n| format!("$v{n}")).collect::<Vec<_>>().join(" ");

    for (document, advice) in [
        (spread(format!("__typename @skip(if: [{}])", "1 ".repeat(8_500))), "true, false or a variable"),
        (spread(format!("__typename @include({} if: true)", "a:1 ".repeat(100))), "takes one argument"),
        (format!("{{ {} }} {arguments}", aliases(60, "__type(name: \"Query\") { ...f }")), "standard introspection"),
        (format!("{{ __schema {{ {} }} }} {arguments}", aliases(60, "queryType { ...f }")), "standard introspection"),
        (format!("{{ order(orderNo: \"1\") {{ {} }} }}", "a ".repeat(9_900)), "such as Order.a"),
        (format!("{{ {} }}", aliases(51, "nothing")), "such as Query.nothing"),
        // What does not run is validated too.
        (format!("{{ order(orderNo: \"1\") @skip(if: true) {{ {} }} }}", "a ".repeat(9_900)), "such as Order.a"),
        (format!("{{ __typename }} fragment f on Order {{ {} }}", "a ".repeat(9_900)), "such as Order.a"),
        (format!("{{ order({}) {} }}", "b:null ".repeat(100), "order ".repeat(100)), "such as b of order"),
        (format!("{{ order({}) {{ id }} }}", "orderNo:null ".repeat(100)), "such as orderNo of order"),
        (format!("{{ ... @skip(if: true) {{ orders(limit: 1) {} }} }}", "orders ".repeat(100)), "need an alias"),
        (format!("{operations} fragment f on Query {{ orders(limit: [{variables}]) }}"), "each use counts"),
        (format!("{operations} fragment f on Query @a(b: [{variables}]) {{ __typename }}"), "each use counts"),
        (format!("query {} {{ orders(limit: [{variables}]) }}", "q".repeat(101)), "use a shorter"),
    ] {
        let response = bench.send(query(&document).without("authorization")).await.expect(200);
        assert!(text(&response["errors"][0]["message"]).contains(advice), "{document:.200}: {response}");
    }
    let directives = query(&format!("{{ __typename {} }}", "@a".repeat(5_000))).without("authorization");
    assert_eq!(bench.send(directives).await.expect(200)["data"]["__typename"], "Query");

    // graphql-cop #43: fragments that overlap are no abuse.
    data(&bench, "{ __typename ...f ...f } fragment f on Query { __typename }").await;
    data(&bench, "{ __type(name: \"Query\") { fields { name args { name type { name ofType { name } } } } } }").await;
}

#[tokio::test(flavor = "multi_thread")]
async fn long_lists_inside_objects_count_while_the_query_runs() {
    let bench = Bench::without_jobs().await;
    let variant = |n: u32| json!({"code": format!("V{n}"), "options": [n.to_string()], "price": money(100)});
    let product = json!({"title": "Tea", "options": ["Size"], "variants": (0..20).map(variant).collect::<Vec<_>>()});
    let id = text(&bench.write(post("/api/v2/products", product)).await.expect(201)["id"]);
    // The estimate is 1 + 5 × (2 + 5 × 20), and the real number 1 + 20 × (2 + 20 × 20).
    let skus: Vec<String> = (0..20).map(|n| format!("s{n}: sku {{ id }}")).collect();
    let fields = format!("{{ variants {{ sku {{ product {{ variants {{ {} }} }} }} }} }}", skus.join(" "));
    let response = bench.send(query(&format!("{{ product(productId: {id:?}) {fields} }}"))).await.expect(200);
    assert_eq!(response["errors"][0]["extensions"]["details"], json!({"what": "nodes", "limit": 5_000}));
    assert_eq!(response.get("data"), Some(&Value::Null));
}

struct GraphClient(WebSocketStream<MaybeTlsStream<TcpStream>>);

impl GraphClient {
    async fn connect(served: &Served, key: &str) -> Self {
        let ticket = served.bench.send(with(post("/api/v2/ws/ticket", json!({})), key)).await.expect(200);
        let url = format!("ws://{}/api/v2/ws/graphql?ticket={}", served.address, text(&ticket["ticket"]));
        let mut request = url.into_client_request().unwrap();
        request.headers_mut().insert("sec-websocket-protocol", "graphql-transport-ws".parse().unwrap());
        Self(connect_async(request).await.unwrap().0)
    }

    async fn ready(served: &Served, key: &str) -> Self {
        let mut client = Self::connect(served, key).await;
        assert_eq!(client.ask(json!({"type": "connection_init"})).await.unwrap()["type"], "connection_ack");
        client
    }

    /// Returns the next message, or the close code as the error.
    async fn receive(&mut self) -> Result<Value, u16> {
        loop {
            match timeout(Duration::from_secs(30), self.0.next()).await.unwrap().unwrap().unwrap() {
                Message::Text(text) => return Ok(serde_json::from_str(&text).unwrap()),
                Message::Close(frame) => return Err(frame.unwrap().code.into()),
                _ => {}
            }
        }
    }

    async fn ask(&mut self, message: Value) -> Result<Value, u16> {
        self.0.send(Message::Text(message.to_string().into())).await.unwrap();
        self.receive().await
    }

    async fn subscribe(&mut self, id: &str, document: &str) -> Result<Value, u16> {
        self.ask(json!({"id": id, "type": "subscribe", "payload": {"query": document}})).await
    }
}

const EVENTS: &str = "subscription { events { kind } }";

#[tokio::test(flavor = "multi_thread")]
async fn a_customer_follows_only_own_orders_and_resumes() {
    let served = serve(ApiConfig::default()).await;
    let (bench, Sale { sku, account, token, .. }) = (&served.bench, sale(&served.bench).await);
    let mut client = GraphClient::ready(&served, &token).await;
    let refused = client.subscribe("1", EVENTS).await.unwrap();
    assert!(refused["type"] == "error" && refused["payload"][0]["extensions"]["code"].is_string(), "{refused}");
    let updates = |arguments: &str| {
        format!("subscription {{ u: orderUpdates{arguments} {{ kind resumeAfter order {{ orderNo }} }} }}")
    };
    let ready = client.subscribe("1", &updates("")).await.unwrap()["payload"]["data"]["u"].clone();
    assert_eq!(ready["kind"], "ready");
    bench.place(&bench.account(0).await, &[(&sku, 1)]).await.expect(201);
    let placed = bench.place(&account, &[(&sku, 1)]).await.expect(201);
    let update = client.receive().await.unwrap();
    assert_eq!(update["payload"]["data"]["u"]["order"], json!({"orderNo": placed["order_no"]}));

    let mut second = GraphClient::ready(&served, &token).await;
    second.subscribe("1", &updates(&format!("(resumeAfter: {})", ready["resumeAfter"]))).await.unwrap();
    assert_eq!(second.receive().await.unwrap(), update);
    assert_eq!(second.subscribe("1", &updates("")).await, Err(4_409));
    served.stop.send(()).unwrap();
    assert_eq!(client.receive().await, Err(1_013));
}

#[tokio::test(flavor = "multi_thread")]
async fn a_socket_keeps_to_its_protocol_and_limit_and_ends_with_its_key() {
    let limits = LimitsConfig { sockets_per_client: 2, ..LimitsConfig::default() };
    let served = serve(ApiConfig { limits, ..ApiConfig::default() }).await;
    assert_eq!(GraphClient::connect(&served, SHOP_KEY).await.subscribe("1", EVENTS).await, Err(4_401));
    for (message, code) in [("connection_init", 4_429), ("start", 4_400)] {
        assert_eq!(GraphClient::ready(&served, SHOP_KEY).await.ask(json!({"type": message})).await, Err(code));
    }
    assert_eq!(GraphClient::ready(&served, SHOP_KEY).await.subscribe(&"1".repeat(201), EVENTS).await, Err(4_400));
    let bench = &served.bench;
    let key = post("/api/v2/api-keys", json!({"name": "feed", "permissions": ["changes:read", "catalog:read"]}));
    let key = bench.write(key).await.expect(201);
    let mut client = GraphClient::ready(&served, &text(&key["secret"])).await;
    let skus = "subscription { events(types: \"catalog.sku.created\") { event { sku { skuCode } } } }";
    client.subscribe("1", skus).await.unwrap();
    assert_eq!(client.subscribe("2", skus).await.unwrap()["payload"][0]["extensions"]["code"], "RATE_LIMITED");
    client.0.send(Message::Text(json!({"id": "1", "type": "complete"}).to_string().into())).await.unwrap();
    assert_eq!(client.subscribe("2", skus).await.unwrap()["type"], "next");
    bench.sku("TEA", 100, 0).await;
    let update = client.receive().await.unwrap();
    assert_eq!(update["id"], "2");
    assert_eq!(update["payload"]["data"]["events"]["event"]["sku"]["skuCode"], "TEA");

    let delete = ask(Method::DELETE, &format!("/api/v2/api-keys/{}", text(&key["id"]))).header("if-match", "*");
    bench.write(delete).await.expect(200);
    bench.sku("COFFEE", 100, 0).await;
    assert_eq!(client.receive().await, Err(4_401));
}

#[tokio::test(flavor = "multi_thread")]
async fn the_reads_of_small_updates_add_up_until_the_rate_limit_closes_the_socket() {
    let limits = LimitsConfig { key_per_minute: 3, ..LimitsConfig::default() };
    let served = serve(ApiConfig { limits, ..ApiConfig::default() }).await;
    let key = post("/api/v2/api-keys", json!({"name": "feed", "permissions": ["changes:read", "catalog:read"]}));
    let key = text(&served.bench.write(key).await.expect(201)["secret"]);
    let mut client = GraphClient::ready(&served, &key).await;
    let reads: Vec<String> = (1..=60).map(|n| format!("e{n}: events(limit: {n}) {{ hasMore }}")).collect();
    let fields = format!("{{ event {{ sku {{ {} }} }} }}", reads.join(" "));
    let document = format!("subscription {{ events(types: \"catalog.sku.created\") {fields} }}");
    assert_eq!(client.subscribe("1", &document).await.unwrap()["type"], "next");
    for number in 0..100 {
        served.bench.sku(&format!("S{number}"), 100, 0).await;
        match client.receive().await {
            Ok(update) => assert!(update["payload"]["data"].is_object(), "{update}"),
            Err(code) => return assert_eq!(code, 1_013),
        }
    }
    panic!("6,000 reads were not counted");
}
