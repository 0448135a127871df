//! The console's own host, scripts and CSS, and a storefront on another host.

use super::*;
use crate::tests::sign_in::{cookie, with_cookie};

const SHOP: &str = "shop.example";
const ADMIN: &str = "admin.shop.example";
const SCRIPTS: &str = "/api/v2/scripts";

fn put(name: &str, body: Value) -> Ask {
    ask(Method::PUT, &format!("/api/v2/config/{name}")).json(&body).header("if-match", "*")
}

fn move_console(host: &str) -> Ask {
    put("console", json!({"console_url": format!("https://{host}")}))
}

fn at(host: &str, request: Ask) -> Ask {
    request.header("host", host).header("x-forwarded-proto", "https")
}

fn auth(route: &str, body: Value) -> Ask {
    post(&format!("/api/v2/auth/{route}"), body).without("authorization")
}

async fn shop() -> Bench {
    let bench = Bench::with(ApiConfig { request_timeout_ms: 120_000, ..ApiConfig::default() }).await;
    change(&bench, Method::PATCH, "/api/v2/settings", json!({"public_url": "https://shop.example"})).await;
    bench
}

async fn open(bench: &Bench, host: &str, path: &str) -> (Got, String) {
    let got = load(bench, Method::GET, path, &[("host", host)]).await;
    let body = String::from_utf8_lossy(&got.body).into_owned();
    (got, body)
}

async fn check_refused(bench: &Bench, request: Ask, pointer: &str) {
    let problem = bench.write(request).await.expect(400);
    assert_eq!(problem["errors"][0]["pointer"], pointer, "{problem}");
}

#[tokio::test(flavor = "multi_thread")]
async fn staff_sign_in_only_at_the_host_to_which_the_console_has_moved() {
    let bench = shop().await;
    let (_, password) = bench.staff("ada@example.com", "OWNER").await;
    let (token, before) = bench.sign_in("ada@example.com", &password).await;
    let login = || auth("login", json!({"email": "ada@example.com", "password": password}));

    for wrong in
        [move_console("shop.example:8443"), move_console("a.example/x"), at(SHOP, with(move_console(ADMIN), &token))]
    {
        check_refused(&bench, wrong, "/console_url").await;
    }
    tokio::time::sleep(std::time::Duration::from_millis(2)).await;
    bench.write(at(ADMIN, with(move_console(ADMIN), &token))).await.expect(200);
    bench.send(with(get("/api/v2/me"), &token)).await.expect(401);
    bench.send(at(SHOP, login())).await.expect(401);

    let after = bench.send(at(ADMIN, login())).await;
    let (session, attributes) = after.header("set-cookie").unwrap().split_once(';').unwrap();
    assert!(session.starts_with("__Host-") && attributes.starts_with(" Path=/;") && attributes.ends_with("Secure"));
    // Saving the same address ends no session.
    bench.write(move_console(ADMIN)).await.expect(200);
    let former = format!("__Host-{}", cookie(&before));
    for (host, page, sent, status) in [
        (SHOP, SHOP, session, 401),
        (ADMIN, SHOP, session, 401),
        (ADMIN, ADMIN, session.trim_start_matches("__Host-"), 401),
        (ADMIN, ADMIN, former.as_str(), 401),
        (ADMIN, ADMIN, session, 200),
    ] {
        let refresh = with_cookie("/api/v2/auth/refresh", sent).header("origin", &format!("https://{page}"));
        assert_eq!(bench.send(at(host, refresh)).await.status, status, "{host} {page} {sent}");
    }

    for (host, path, target) in [(SHOP, "/console/", ADMIN), (SHOP, "/api-docs", ADMIN), (ADMIN, "/search?q=a", SHOP)] {
        let location = format!("https://{target}{path}");
        assert_eq!(open(&bench, host, path).await.0.header("location"), Some(location.as_str()));
        assert_eq!(open(&bench, target, path).await.0.status, 200);
    }

    bench.write(put("console", json!({"console_url": null}))).await.expect(200);
    bench.send(at(SHOP, login())).await.expect(200);
}

#[tokio::test(flavor = "multi_thread")]
async fn scripts_reach_only_the_catalogue_and_only_while_the_console_is_elsewhere() {
    let bench = shop().await;
    let chat = json!({"name": "</script>", "source": "run()", "hosts": ["wss://*.chat.example"]});
    check_refused(&bench, post(SCRIPTS, chat.clone()), "/paused").await;
    bench.write(move_console(ADMIN)).await.expect(200);
    for (wrong, pointer) in [
        (json!({"service": "GOOGLE_ANALYTICS", "site_id": "UA-1234-1"}), "/site_id"),
        (json!({"name": "A", "source": "<script>run()</script>"}), "/source"),
        (json!({"name": "A", "url": "http://chat.example/a.js"}), "/url"),
        (json!({"name": "A", "source": "run()", "hosts": ["https://a.example; script-src *"]}), "/hosts/0"),
    ] {
        check_refused(&bench, post(SCRIPTS, wrong), pointer).await;
    }

    let id = text(&bench.write(post(SCRIPTS, chat)).await.expect(201)["id"]);
    let file = format!("/assets/scripts/{}.js", &id[4..]);
    assert_eq!(open(&bench, SHOP, &file).await.1, "run()");
    assert_ne!(open(&bench, ADMIN, &file).await.0.status, 200);
    for path in ["/", "/cart", "/checkout/thanks", "/checkout", "/account", "/agent", "/o/1"] {
        let has_scripts = matches!(path, "/" | "/cart" | "/checkout/thanks");
        let (got, html) = open(&bench, SHOP, path).await;
        let policy = got.header("content-security-policy").unwrap();
        assert_eq!([html.contains(&file), policy.contains("wss://*.chat.example")], [has_scripts; 2], "{path}");
        assert_eq!(html.contains("&lt;/script&gt;"), has_scripts, "{path}");
        assert_eq!(html.contains("wss://*.chat.example"), has_scripts, "a consent names the hosts: {path}");
    }
    let preview = bench.send(post("/api/v2/config/look/preview", json!({}))).await.expect(200);
    assert!(!text(&preview["html"]).contains("data-scripts"));

    assert!(open(&bench, SHOP, "/o/1").await.1.contains(r#"<meta name="referrer" content="strict-origin">"#));

    let together = ask(Method::PATCH, "/api/v2/settings").json(&json!({"public_url": format!("https://{ADMIN}")}));
    check_refused(&bench, together.header("if-match", "*"), "/public_url").await;
    bench.write(put("console", json!({"console_url": null}))).await.expect(200);
    let (got, html) = open(&bench, SHOP, "/").await;
    assert_eq!((got.status, html.contains("data-scripts")), (200, false));
    assert_eq!(open(&bench, SHOP, &file).await.0.status, 404);
}

#[tokio::test(flavor = "multi_thread")]
async fn only_marketing_may_report_to_googles_advertising_and_loads_no_script_from_it() {
    let bench = shop().await;
    bench.write(move_console(ADMIN)).await.expect(200);
    for (purpose, count) in [("ANALYTICS", 0), ("MARKETING", 1)] {
        let script = json!({"service": "GOOGLE_ANALYTICS", "site_id": "G-AB12CD34EF", "purpose": purpose});
        bench.write(post(SCRIPTS, script)).await.expect(201);

        let (got, _) = open(&bench, SHOP, "/").await;
        let (default, others) = got.header("content-security-policy").unwrap().split_once(';').unwrap();
        for host in ["https://*.g.doubleclick.net", "https://*.google.com"] {
            assert_eq!([default, others].map(|part| part.matches(host).count()), [count, 0], "{purpose} {host}");
        }
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn a_style_sheet_is_cached_only_under_the_address_of_its_version() {
    let bench = shop().await;
    assert!(!open(&bench, SHOP, "/checkout").await.1.contains("own.css"));
    bench.write(put("css", json!({"css": "a > b { color: red }"}))).await.expect(200);

    let (_, html) = open(&bench, SHOP, "/checkout").await;
    let address = html.split('"').find(|part| part.starts_with("/assets/own.css")).unwrap();
    let (got, css) = open(&bench, SHOP, address).await;
    assert!(css == "a > b { color: red }" && got.header("cache-control").unwrap().contains("immutable"));

    bench.write(put("css", json!({"css": ""}))).await.expect(200);
    assert_eq!(open(&bench, SHOP, address).await.0.header("cache-control"), Some("no-cache"));
}

#[tokio::test(flavor = "multi_thread")]
async fn a_session_lasts_without_cookies_and_no_cookie_becomes_a_token() {
    let bench = shop().await;
    let ada = json!({"email": "ada@example.com", "password": "a long password"});
    let by_token = |route: &str, session: &Value| auth(route, json!({"refresh_token": session["refresh_token"]}));
    let registered =
        bench.send(auth("register", merge([ada.clone(), json!({"name": "Ada", "session": "token"})]))).await;
    assert!(!format!("{:?}", registered.headers).contains("agora_customer="));

    let first = registered.expect(201);
    let second = bench.send(by_token("customer/refresh", &first)).await.expect(200);
    // The response to a refresh was lost: nhost/hasura-backend-plus#220.
    bench.send(by_token("customer/refresh", &first)).await.expect(200);
    let third = bench.send(by_token("customer/refresh", &second)).await.expect(200);
    bench.send(by_token("customer/logout", &third)).await.expect(200);
    bench.send(by_token("customer/refresh", &third)).await.expect(401);

    let session = cookie(&bench.send(auth("customer/login", ada)).await);
    let refresh = |body: Value| auth("customer/refresh", body).header("cookie", &session);
    bench.send(refresh(json!({"session": "token"}))).await.expect(400);
    bench.send(refresh(json!({"refresh_token": ""}))).await.expect(401);
    assert_eq!(bench.send(refresh(json!({}))).await.expect(200).get("refresh_token"), None);
}

#[tokio::test(flavor = "multi_thread")]
async fn a_front_end_is_admitted_without_a_restart_and_keeps_tokens_out_of_logs() {
    let bench = shop().await;
    for (name, pattern) in [
        ("password", "https://www.example/reset?t={token}"),
        ("password", "https://www.example/reset"),
        ("product", "https://{slug}.example/"),
        ("basket", "https://www.example/"),
    ] {
        check_refused(&bench, put("front-end", json!({"links": {name: pattern}})), &format!("/links/{name}")).await;
    }

    bench.write(put("front-end", json!({"origins": ["https://WWW.example/"]}))).await.expect(200);
    for (origin, is_allowed) in [("https://www.example", true), ("https://other.example", false)] {
        for method in [Method::OPTIONS, Method::GET] {
            let got = load(&bench, method, "/api/v2/storefront/shop", &[("origin", origin)]).await;
            assert_eq!((got.status, got.header("access-control-allow-origin")), (200, is_allowed.then_some(origin)));
        }
    }
    assert!(bench.send(public("shop")).await.headers.get_all("vary").iter().any(|name| name == "origin"));

    let document = bench.send(get("/api/v2/openapi.json?audience=buyers")).await.expect(200);
    assert!(document["paths"]["/api/v2/carts"].is_object() && document["paths"]["/api/v2/staff"].is_null());
    assert!(
        document["components"]["schemas"]["Cart"].is_object()
            && document["components"]["schemas"]["NewStaff"].is_null()
    );
}
