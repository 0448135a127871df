//! A shop that is not open: what visitors see, and how they get in.

use super::{console::load, rules::check_invalid, sign_in::with, *};

const OPENING: &str = "/api/v2/config/opening";
const CATALOGUE: &str = "/api/v2/storefront/products";

fn change(body: Value) -> Ask {
    ask(Method::PATCH, OPENING).json(&body).header("if-match", "*")
}

/// Returns a shop with one product in one category, and the id of its SKU.
async fn tea_shop() -> (Bench, String) {
    let bench = Bench::start().await;
    bench.write(post("/api/v2/categories", json!({"name": "Oolong teas"}))).await.expect(201);
    let variants = json!([{"code": "TEA", "price": money(1_000), "on_hand": 5}]);
    let product = json!({"title": "Oolong", "status": "ACTIVE", "variants": variants});
    let sku = text(&bench.write(post("/api/v2/products", product)).await.expect(201)["variants"][0]["sku_id"]);
    super::front_ends::settle(&bench).await;
    (bench, sku)
}

async fn visit(bench: &Bench, path: &str, cookie: &str) -> (Got, String) {
    let got = load(bench, Method::GET, path, &[("accept-language", "en"), ("cookie", cookie)]).await;
    let html = String::from_utf8_lossy(&got.body).into_owned();
    (got, html)
}

async fn enter(bench: &Bench, path: &str, form: &'static str, address: &str) -> Got {
    let request = Request::post(path).header("accept", "text/html").extension(PeerAddress(address.parse().unwrap()));
    let response = bench.router.clone().oneshot(request.body(Body::from(form)).unwrap()).await.unwrap();
    let (parts, body) = response.into_parts();
    Got { status: parts.status.as_u16(), headers: parts.headers, body: body.collect().await.unwrap().to_bytes() }
}

fn cookie_of(got: &Got) -> String {
    got.header("set-cookie").unwrap().split(';').next().unwrap().to_owned()
}

fn new_cart() -> Ask {
    post("/api/v2/carts", json!({})).without("authorization")
}

/// Pages that stayed visible: woocommerce/woocommerce#48197 and #48286. Indexing: #60924. Services
/// verify a site by its home page: #47140.
#[tokio::test(flavor = "multi_thread")]
async fn a_closed_shop_shows_visitors_only_its_message() {
    let (bench, sku) = tea_shop().await;
    let cart = bench.write(new_cart()).await.expect(201);
    let (path, token) = (format!("/api/v2/carts/{}", text(&cart["id"])), text(&cart["token"]));
    let line = ask(Method::PUT, &format!("{path}/lines/{sku}")).json(&json!({"quantity": 1}));
    bench.write(with(line.clone(), &token)).await.expect(200);
    bench.write(change(json!({"mode": "COMING_SOON", "message": "<b>March</b>"}))).await.expect(200);

    for path in ["/", "/p/oolong", "/search?q=tea", "/cart", "/checkout", "/sitemap.xml", "/x", "/x/y", "/pages/x"] {
        let (got, html) = visit(&bench, path, "").await;
        assert_eq!(got.status, if path == "/" { 200 } else { 403 }, "{path}");
        assert_eq!(got.header("cache-control"), Some("private, no-store"));
        assert!(html.contains("&lt;b&gt;March") && html.contains("noindex") && !html.contains("Oolong"), "{html}");
    }
    assert_eq!(visit(&bench, "/robots.txt", "").await.1, "User-agent: *\nDisallow: /\n");
    let checkout =
        post(&format!("{path}/checkout"), json!({"email": "ada@example.com", "payment_provider": "balance"}));
    for request in [get(CATALOGUE).without("authorization"), new_cart(), with(line, &token), with(checkout, &token)] {
        bench.write(request).await.problem(403, "FORBIDDEN");
    }
    bench.send(get(CATALOGUE)).await.expect(200);
    bench.place(&bench.account(0).await, &[(&sku, 1)]).await.expect(201);

    bench.write(change(json!({"mode": "OPEN"}))).await.expect(200);
    assert!(visit(&bench, "/", "").await.1.contains("Oolong"));
}

/// Legal pages: woocommerce/woocommerce#50161, elementor/elementor#17003. Lost passwords:
/// woocommerce/woocommerce#50195.
#[tokio::test(flavor = "multi_thread")]
async fn buyers_of_a_closed_shop_reach_their_orders_and_the_legal_pages() {
    let (bench, sku) = tea_shop().await;
    let customer = json!({"email": "ada@example.com", "password": "a long password", "name": "Ada"});
    let customer = bench.send(post("/api/v2/auth/register", customer).without("authorization")).await.expect(201);
    let token = text(&customer["access_token"]);
    let account = text(&bench.write(with(post("/api/v2/carts", json!({})), &token)).await.expect(201)["user_id"]);
    bench.write(patch("/api/v2/config/checkout", 1, json!({"payment_methods": ["mock"]}))).await.expect(200);
    let order_no = text(&bench.place(&account, &[(&sku, 1)]).await.expect(201)["order_no"]);
    for (title, role) in [("Privacy", Some("PRIVACY")), ("Story", None)] {
        let page = json!({"title": title, "body": "Text", "status": "PUBLISHED", "role": role});
        bench.write(post("/api/v2/pages", page)).await.expect(201);
    }
    bench.write(change(json!({"mode": "COMING_SOON"}))).await.expect(200);

    for path in ["/pages/privacy", "/account", "/checkout/thanks", &format!("/o/{order_no}")] {
        let (got, html) = visit(&bench, path, "").await;
        assert!(got.status == 200 && !html.contains("Opening soon") && !html.contains("Oolong"), "{html}");
    }
    assert_eq!(visit(&bench, "/pages/story", "").await.0.status, 403);
    bench.send(with(get(&format!("/api/v2/orders/{order_no}")), &token)).await.expect(200);
    let payment = post("/api/v2/payments", json!({"order_no": order_no, "provider": "mock"}));
    assert!(bench.write(with(payment, &token)).await.status < 300);
    bench.write(with(post("/api/v2/orders", order(&account, &[(&sku, 1)])), &token)).await.problem(403, "FORBIDDEN");
    let restock = post("/api/v2/agents/agt_01m7vzb9ad0000000100000005/restocks/quote", json!({}));
    let refusal = bench.send(with(restock, &token)).await.problem(403, "FORBIDDEN");
    assert_eq!(refusal["details"]["reason"], "SHOP_CLOSED");
}

#[tokio::test(flavor = "multi_thread")]
async fn legal_pages_of_a_closed_shop_stay_in_json_and_at_former_addresses() {
    let bench = Bench::start().await;
    for (title, role) in [("Privacy", Some("PRIVACY")), ("Story", None)] {
        let page = json!({"title": title, "slug": format!("old-{title}"), "body": "Text", "status": "PUBLISHED", "role": role});
        let id = text(&bench.write(post("/api/v2/pages", page)).await.expect(201)["id"]);
        bench.write(patch(&format!("/api/v2/pages/{id}"), 1, json!({"slug": title.to_lowercase()}))).await.expect(200);
    }
    bench.write(change(json!({"mode": "COMING_SOON"}))).await.expect(200);

    assert_eq!(visit(&bench, "/pages/old-privacy", "").await.0.header("location"), Some("/pages/privacy"));
    assert_eq!(visit(&bench, "/pages/old-story", "").await.0.status, 403);
    let as_visitor = |end: &str| get(&format!("/api/v2/storefront/pages{end}")).without("authorization");
    let listed = bench.send(as_visitor("")).await.expect(200);
    assert_eq!((listed["data"].as_array().unwrap().len(), &listed["data"][0]["slug"]), (1, &json!("privacy")));
    assert_eq!(bench.send(as_visitor("/privacy")).await.expect(200)["body"], "Text");
    for end in ["/story", "/none"] {
        bench.send(as_visitor(end)).await.problem(403, "FORBIDDEN");
    }
}

/// The password led to the home page: Shopify/checkout-sheet-kit-swift#151. Cached pages avoided it:
/// tlovett1/simple-cache#79.
#[tokio::test(flavor = "multi_thread")]
async fn the_password_opens_the_requested_page_until_it_changes() {
    let (bench, _) = tea_shop().await;
    check_invalid(&bench.write(change(json!({"mode": "PASSWORD"}))).await, "/password");
    let set = change(json!({"mode": "PASSWORD", "password": "grüner Tee"})).key("first");
    let opening = bench.write(set.clone()).await.expect(200);
    assert_eq!((&opening["has_password"], &bench.write(set).await.expect(200)), (&json!(true), &opening));

    let right = "password=gr%C3%BCner+Tee";
    let got = enter(&bench, "/p/oolong", right, "192.0.2.1").await;
    assert_eq!((got.status, got.header("location")), (303, Some("/p/oolong")));
    let cookie = cookie_of(&got);
    bench.write(change(json!({"message": "March"}))).await.expect(200);
    let (page, _) = visit(&bench, "/p/oolong", &cookie).await;
    assert_eq!((page.status, page.header("cache-control")), (200, Some("private, no-store")));
    let catalogue = bench.send(get(CATALOGUE).without("authorization").header("cookie", &cookie)).await;
    assert!(catalogue.status == 200 && !catalogue.header("cache-control").unwrap().contains("public"));
    assert_eq!(visit(&bench, "/p/oolong", &format!("{cookie}A")).await.0.status, 403);

    bench.write(change(json!({"password": "another"}))).await.expect(200);
    assert_eq!(visit(&bench, "/p/oolong", &cookie).await.0.status, 403);
    assert_eq!(enter(&bench, "/p/oolong", right, "192.0.2.1").await.status, 403);
}

#[tokio::test(flavor = "multi_thread")]
async fn wrong_passwords_are_limited_for_each_address() {
    let limits = crate::LimitsConfig { coupon_guesses_per_minute: 1, ..crate::LimitsConfig::default() };
    let bench = Bench::with(ApiConfig { limits, ..ApiConfig::default() }).await;
    bench.write(change(json!({"mode": "PASSWORD", "password": "tea"}))).await.expect(200);
    for (form, address, status) in [
        ("password=tea", "192.0.2.1", 303),
        ("password=coffee", "192.0.2.1", 403),
        ("password=tea", "192.0.2.1", 429),
        ("password=tea", "192.0.2.2", 303),
    ] {
        assert_eq!(enter(&bench, "/", form, address).await.status, status, "{form} from {address}");
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn the_preview_link_lets_staff_see_and_buy() {
    let (bench, _) = tea_shop().await;
    bench.write(change(json!({"mode": "COMING_SOON"}))).await.expect(200);
    let link = text(&bench.send(get("/api/v2/setup/preview")).await.expect(200)["path"]);
    let (got, _) = visit(&bench, &link, "").await;
    assert_eq!((got.status, got.header("location")), (303, Some("/")));
    let (in_english, _) = visit(&bench, &format!("{link}&lang=en"), "").await;
    assert_eq!(in_english.header("location"), Some("/?lang=en"));
    let (_, inside) = visit(&bench, "/", &cookie_of(&got)).await;
    assert!(inside.contains("Oolong") && inside.contains("not open to the public"), "{inside}");
    bench.write(new_cart().header("cookie", &cookie_of(&got))).await.expect(201);
    let (_, outside) = visit(&bench, &format!("{link}A"), "").await;
    assert!(outside.contains("Opening soon") && !outside.contains("not open to the public"), "{outside}");
}

fn put_root_files(files: Value) -> Ask {
    ask(Method::PUT, "/api/v2/config/root-files").json(&json!({"files": files})).header("if-match", "*")
}

/// eggjs/egg#2316, WildDogTeam/wilddog-doc2#29, fex-team/yog2#194: there was no place for WeChat's file.
/// chaitin/PandaWiki#324: nor for Baidu's, which ends in `.html`.
#[tokio::test(flavor = "multi_thread")]
async fn a_closed_shop_serves_the_files_that_verify_its_domain_as_plain_text() {
    let bench = Bench::start().await;
    bench.write(change(json!({"mode": "COMING_SOON"}))).await.expect(200);
    let files = [("MP_verify_aB1.txt", "aB1"), ("site-1.html", "<b>code</b>\n")];
    let listed = files.map(|(name, content)| json!({"name": name, "text": content}));
    bench.write(put_root_files(json!(listed))).await.expect(200);

    for (name, content) in files {
        let (got, served) = visit(&bench, &format!("/{name}"), "").await;
        assert_eq!((got.status, served.as_str()), (200, content));
        assert_eq!(got.header("content-type"), Some("text/plain; charset=utf-8"));
        assert_eq!(got.header("x-content-type-options"), Some("nosniff"));
    }

    bench.write(put_root_files(json!([]))).await.expect(200);
    assert_eq!(visit(&bench, "/MP_verify_aB1.txt", "").await.0.status, 403);
}

#[tokio::test(flavor = "multi_thread")]
async fn a_root_file_is_small_and_replaces_no_page() {
    let bench = Bench::start().await;
    let file = |name: &str| json!({"name": name, "text": "a"});
    for name in ["robots.txt", "sitemap.xml", "cart", "a.js", "a/b.txt", ".txt"] {
        check_invalid(&bench.write(put_root_files(json!([file(name)]))).await, "/files/0/name");
    }
    check_invalid(&bench.write(put_root_files(json!([file("a.txt"), file("a.txt")]))).await, "/files/1/name");
    let large = json!([{"name": "a.txt", "text": "a".repeat(2_001)}]);
    check_invalid(&bench.write(put_root_files(large)).await, "/files/0/text");
}

#[tokio::test(flavor = "multi_thread")]
async fn root_files_wait_for_the_end_of_the_upgrade() {
    let bench = Bench::at_level(agora_domain::AUDIT_LEVEL).await;
    bench.write(put_root_files(json!([{"name": "a.txt", "text": "a"}]))).await.problem(503, "UPGRADING");
    assert_eq!(visit(&bench, "/a.txt", "").await.0.status, 404);
}
