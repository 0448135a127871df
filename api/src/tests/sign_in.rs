//! Signing in, sessions, staff and the keys of programs.

use agora_api_base::{
    access::{auth::Access, tickets, tokens::ACCESS_TOKEN_S},
    response::problem::Code,
};
use agora_domain::{
    document::DocumentBody,
    people::{Permission, Role, SESSION_MS, Session},
};

use super::*;
use crate::FirstOwner;

const LOGIN: &str = "/api/v2/auth/login";
const REFRESH: &str = "/api/v2/auth/refresh";

/// A request that identifies itself with this bearer key.
pub fn with(ask: Ask, bearer: &str) -> Ask {
    ask.without("authorization").header("authorization", &format!("Bearer {bearer}"))
}

fn credentials(email: &str, password: &str) -> Ask {
    post(LOGIN, json!({"email": email, "password": password})).without("authorization")
}

/// Returns the cookie that a response sets, as a browser sends it back.
#[track_caller]
pub fn cookie(got: &Got) -> String {
    let cookie = got.header("set-cookie").expect("a cookie");
    for part in ["Path=/api/v2/auth", "HttpOnly", "SameSite=Strict"] {
        assert!(cookie.contains(part), "{cookie}");
    }
    assert_eq!(got.header("cache-control"), Some("no-store"));
    cookie.split(';').next().unwrap().to_owned()
}

pub fn with_cookie(path: &str, cookie: &str) -> Ask {
    post(path, json!({})).without("authorization").header("cookie", &format!("theme=dark; {cookie}"))
}

impl Bench {
    /// Creates a member of staff, and returns the id and the password.
    pub async fn staff(&self, email: &str, role: &str) -> (String, String) {
        let body = json!({"email": email, "name": "Ada", "role": role});
        let created = self.write(post("/api/v2/staff", body)).await.expect(201);
        (text(&created["id"]), text(&created["password"]))
    }

    pub async fn sign_in(&self, email: &str, password: &str) -> (String, Got) {
        let got = self.send(credentials(email, password)).await;
        (text(&got.expect(200)["access_token"]), got)
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn staff_sign_in_refresh_and_sign_out() {
    let bench = Bench::start().await;
    let (id, password) = bench.staff("Ada@Example.com", "WAREHOUSE").await;
    for (email, password) in [("ada@example.com", "wrong"), ("bob@example.com", password.as_str()), ("", "")] {
        bench.send(credentials(email, password)).await.problem(401, "UNAUTHENTICATED");
    }
    let (token, got) = bench.sign_in(" ADA@example.com", &password).await;
    let body = got.json();
    assert_eq!(body["staff"], json!({"id": id, "email": "ada@example.com", "name": "Ada", "role": "WAREHOUSE"}));
    assert_eq!(body["shop"]["currency"], "CNY");
    assert_eq!(body["shop"]["country"], "CN");
    assert!(body["permissions"].as_array().unwrap().contains(&json!("stock:write")));
    let me = || with(get("/api/v2/me"), &token);
    assert_eq!(bench.send(me()).await.expect(200)["staff"], body["staff"]);
    bench.send(with(get("/api/v2/skus"), &token)).await.expect(200);
    let refused = bench.send(with(get("/api/v2/accounts"), &token)).await.problem(403, "FORBIDDEN");
    assert_eq!(refused["detail"], "this endpoint requires the permission customers:read");
    // Each refresh token is used once. The one before it is accepted for a minute, because its
    // response may have been lost.
    let first = cookie(&got);
    let refreshed = bench.send(with_cookie(REFRESH, &first)).await;
    refreshed.expect(200);
    let second = cookie(&refreshed);
    assert_ne!(first, second);
    bench.send(with_cookie(REFRESH, &first)).await.expect(200);
    let third = cookie(&bench.send(with_cookie(REFRESH, &second)).await);
    bench.send(with_cookie(REFRESH, &first)).await.problem(401, "UNAUTHENTICATED");
    bench.send(with_cookie(REFRESH, &third)).await.problem(401, "UNAUTHENTICATED");
    bench.send(me()).await.problem(401, "UNAUTHENTICATED");
    // Signing out ends one session, or all.
    let (one, got) = bench.sign_in("ada@example.com", &password).await;
    let (other, _) = bench.sign_in("ada@example.com", &password).await;
    let gone = bench.send(with_cookie("/api/v2/auth/logout", &cookie(&got))).await;
    gone.expect(200);
    assert!(gone.header("set-cookie").unwrap().contains("Max-Age=0"));
    bench.send(with_cookie("/api/v2/auth/logout", &cookie(&got))).await.expect(200);
    bench.send(with(get("/api/v2/me"), &one)).await.problem(401, "UNAUTHENTICATED");
    bench.send(with(get("/api/v2/me"), &other)).await.expect(200);
    let sessions = format!("/api/v2/sessions?staff_id={id}");
    let listed = bench.send(get(&sessions).header("consistency", "leader")).await.expect(200);
    let active: Vec<_> = listed["data"].as_array().unwrap().iter().filter(|one| one["status"] == "ACTIVE").collect();
    assert_eq!((active.len(), active[0].get("generation")), (1, None), "{listed}");
    let (_, got) = bench.sign_in("ada@example.com", &password).await;
    bench.send(with_cookie("/api/v2/auth/logout-all", &cookie(&got))).await.expect(200);
    bench.send(with(get("/api/v2/me"), &other)).await.problem(401, "UNAUTHENTICATED");
    // The list says how each session has ended.
    let ends = async || {
        let listed = bench.send(get(&sessions).header("consistency", "leader")).await.expect(200);
        let sessions = listed["data"].as_array().unwrap().iter();
        sessions.map(|one| format!("{} {}", text(&one["status"]), text(&one["ended_by"]))).collect::<Vec<_>>()
    };
    assert_eq!(ends().await, ["REVOKED COPY_USED", "REVOKED ALL_ENDED", "REVOKED ALL_ENDED"]);
    bench.write(patch(&format!("/api/v2/staff/{id}"), 2, json!({"status": "DISABLED"}))).await.expect(200);
    assert_eq!(ends().await, ["REVOKED COPY_USED", "REVOKED STAFF_DISABLED", "REVOKED STAFF_DISABLED"]);
    let listed = bench.send(get(&sessions)).await.expect(200);
    let one = bench.send(get(&format!("/api/v2/sessions/{}", text(&listed["data"][0]["id"])))).await.expect(200);
    assert_eq!(one, listed["data"][0]);
}

#[tokio::test(flavor = "multi_thread")]
async fn a_session_needs_json_and_a_cookie_of_this_cluster() {
    let bench = Bench::start().await;
    let form = ask(Method::POST, REFRESH).without("authorization").bytes("a=b");
    bench
        .send(form.header("content-type", "application/x-www-form-urlencoded"))
        .await
        .problem(415, "UNSUPPORTED_MEDIA");
    bench.send(ask(Method::POST, REFRESH).without("authorization")).await.problem(400, "MALFORMED_JSON");
    for wrong in ["agora_session=", "agora_session=AAAA", "agora_sessions=x", "other=1"] {
        bench.send(with_cookie(REFRESH, wrong)).await.problem(401, "UNAUTHENTICATED");
    }
    for path in ["/api/v2/auth/logout", "/api/v2/auth/logout-all"] {
        bench.send(with_cookie(path, "other=1")).await.problem(401, "UNAUTHENTICATED");
    }
    // A JSON Web Token that claims to need no signature, and a token that was cut.
    for wrong in
        ["eyJhbGciOiJub25lIn0.eyJzdWIiOiJvd25lciJ9.", "at_", "at_AAAA", "sk_", "sk_00000000000000000000000001_x"]
    {
        bench.send(with(get("/api/v2/me"), wrong)).await.problem(401, "UNAUTHENTICATED");
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn the_owner_in_the_configuration_signs_in_until_the_password_changes() {
    let owner = |email: &str, password: &str| FirstOwner {
        email: email.to_owned(),
        password_hash: crate::hash_password(password, &[7; 16]).unwrap(),
    };
    let config = ApiConfig { first_owner: Some(owner("Owner@example.com", "correct horse")), ..ApiConfig::default() };
    let bench = Bench::with(config).await;
    bench.send(credentials("owner@example.com", "wrong horse")).await.problem(401, "UNAUTHENTICATED");
    let (token, got) = bench.sign_in("owner@example.com", "correct horse").await;
    assert_eq!(got.json()["staff"]["role"], "OWNER");
    let change = |current: &str, new: &str, key: &str| {
        let body = json!({"current_password": current, "new_password": new});
        with(post("/api/v2/me/password", body), &token).key(key)
    };
    bench.send(change("correct horse", "short", "k1")).await.problem(400, "VALIDATION_FAILED");
    let wrong = bench.send(change("wrong", "battery staple", "k1")).await.problem(400, "VALIDATION_FAILED");
    assert_eq!(wrong["errors"][0]["pointer"], "/current_password");
    let changed = bench.send(change("correct horse", "battery staple", "k1")).await;
    let new_token = text(&changed.expect(200)["access_token"]);
    bench.send(with(get("/api/v2/me"), &token)).await.problem(401, "UNAUTHENTICATED");
    bench.send(with(get("/api/v2/me"), &new_token)).await.expect(200);
    bench.send(credentials("owner@example.com", "correct horse")).await.problem(401, "UNAUTHENTICATED");
    bench.sign_in("owner@example.com", "battery staple").await;
}

#[tokio::test(flavor = "multi_thread")]
async fn staff_are_created_changed_and_disabled() {
    let bench = Bench::start().await;
    let new = |email: &str, role: &str| post("/api/v2/staff", json!({"email": email, "name": "Ada", "role": role}));
    // A retry returns the same password.
    let first = bench.write(new("ada@example.com", "OWNER").key("k1")).await;
    let again = bench.write(new("ada@example.com", "OWNER").key("k1")).await;
    assert_eq!(first.expect(201), again.expect(201));
    assert!(first.json().get("password_hash").is_none() && first.json().get("sign_in_epoch").is_none());
    bench.write(new("ADA@example.com", "SUPPORT")).await.problem(409, "DUPLICATE_EXTERNAL_ID");
    for email in ["", "ada", "@", "a@", "a b@example.com", "a@b@c"] {
        bench.write(new(email, "SUPPORT")).await.problem(400, "VALIDATION_FAILED");
    }
    // The shop's key cannot make somebody more powerful than itself, but an owner can.
    bench.write(new("root@example.com", "CLUSTER_ADMIN")).await.problem(403, "FORBIDDEN");
    let (token, _) = bench.sign_in("ada@example.com", first.json()["password"].as_str().unwrap()).await;
    bench.write(with(new("root@example.com", "CLUSTER_ADMIN"), &token)).await.expect(201);
    let root = bench.send(get("/api/v2/staff")).await.expect(200)["data"][1].clone();
    let root = format!("/api/v2/staff/{}", text(&root["id"]));
    bench.write(post(&format!("{root}/reset-password"), json!({}))).await.problem(403, "FORBIDDEN");
    bench.write(patch(&root, 1, json!({"status": "DISABLED"}))).await.problem(403, "FORBIDDEN");
    let own = format!("/api/v2/staff/{}", text(&first.json()["id"]));
    bench.write(with(patch(&own, 1, json!({"role": "SUPPORT"})), &token)).await.problem(403, "FORBIDDEN");
    bench.write(with(patch(&own, 1, json!({"name": "Ada L."})), &token)).await.expect(200);
    let (id, password) = bench.staff("bob@example.com", "SUPPORT").await;
    let (bob, _) = bench.sign_in("bob@example.com", &password).await;
    let path = format!("/api/v2/staff/{id}");
    let mismatch = bench.write(patch(&path, 7, json!({"name": "Bob"}))).await.problem(412, "VERSION_MISMATCH");
    assert!(!mismatch.to_string().contains("argon2id"), "{mismatch}");
    bench.write(patch(&path, 1, json!({"status": "DISABLED"}))).await.expect(200);
    bench.send(with(get("/api/v2/me"), &bob)).await.problem(401, "UNAUTHENTICATED");
    bench.send(credentials("bob@example.com", &password)).await.problem(401, "UNAUTHENTICATED");
    bench.write(patch(&path, 2, json!({"status": "ACTIVE"}))).await.expect(200);
    bench.send(with(get("/api/v2/me"), &bob)).await.problem(401, "UNAUTHENTICATED");
    let reset = bench.write(post(&format!("{path}/reset-password"), json!({}))).await.expect(200);
    bench.send(credentials("bob@example.com", &password)).await.problem(401, "UNAUTHENTICATED");
    bench.sign_in("bob@example.com", reset["password"].as_str().unwrap()).await;
    let changes = bench.send(get("/api/v2/changes?limit=1000")).await.expect(200).to_string();
    assert!(changes.contains("people.staff.created") && !changes.contains("argon2id"));
    // The feed shows nobody more than the permissions do.
    let key = json!({"name": "sync", "permissions": ["changes:read"]});
    let key = text(&bench.write(post("/api/v2/api-keys", key)).await.expect(201)["secret"]);
    let changes = bench.send(with(get("/api/v2/changes?limit=1000"), &key)).await.expect(200).to_string();
    assert!(changes.contains("people.staff.created") && !changes.contains("example.com"), "{changes}");
    let listed = bench.send(get("/api/v2/staff")).await.expect(200);
    assert_eq!(listed["data"].as_array().unwrap().len(), 3);
    assert!(!listed.to_string().contains("argon2id"));
}

#[tokio::test(flavor = "multi_thread")]
async fn a_program_has_the_permissions_of_its_key_until_that_is_deleted() {
    let bench = Bench::start().await;
    let new = |body: Value| post("/api/v2/api-keys", body);
    let ask = json!({"name": "ERP", "permissions": ["stock:write", "stock:read", "stock:read"]});
    let created = bench.write(new(ask.clone()).key("k1")).await.expect(201);
    assert_eq!(created, bench.write(new(ask).key("k1")).await.expect(201));
    assert_eq!(created["permissions"], json!(["stock:read", "stock:write"]));
    let secret = text(&created["secret"]);
    assert!(secret.ends_with(created["hint"].as_str().unwrap()));
    bench.send(with(get("/api/v2/locations"), &secret)).await.expect(200);
    bench.send(with(get("/api/v2/orders"), &secret)).await.problem(403, "FORBIDDEN");
    bench.send(with(get("/api/v2/me"), &secret)).await.problem(403, "FORBIDDEN");
    bench.send(with(get("/api/v2/locations"), &format!("{secret}x"))).await.problem(401, "UNAUTHENTICATED");
    for bad in [
        json!({"name": "ERP", "permissions": []}),
        json!({"name": "ERP", "permissions": ["everything"]}),
        json!({"name": "", "permissions": ["stock:read"]}),
        json!({"name": "ERP", "permissions": ["stock:read"], "expires_at": "2020-01-01T00:00:00Z"}),
    ] {
        bench.write(new(bad)).await.problem(400, "VALIDATION_FAILED");
    }
    for forbidden in ["cluster:write", "staff:read", "api_keys:write"] {
        bench.write(new(json!({"name": "x", "permissions": [forbidden]}))).await.problem(403, "FORBIDDEN");
    }
    let path = format!("/api/v2/api-keys/{}", text(&created["id"]));
    let read = bench.send(get(&path)).await.expect(200);
    assert!(read.get("secret_hash").is_none() && read.get("secret").is_none());
    bench.write(super::ask(Method::DELETE, &path).header("if-match", "\"v1\"")).await.expect(200);
    bench.send(with(get("/api/v2/locations"), &secret)).await.problem(401, "UNAUTHENTICATED");
}

#[tokio::test(flavor = "multi_thread")]
async fn every_role_may_do_what_the_table_says_and_nothing_else() {
    let bench = Bench::start().await;
    let mut tokens = Vec::new();
    let (_, password) = bench.staff("owner@example.com", "OWNER").await;
    let (owner, _) = bench.sign_in("owner@example.com", &password).await;
    for role in Role::ALL {
        let email = format!("{}@example.com", role.as_str().to_lowercase());
        let body = json!({"email": format!("x-{email}"), "name": "Ada", "role": role.as_str()});
        let created = bench.write(with(post("/api/v2/staff", body), &owner)).await.expect(201);
        let (token, _) = bench.sign_in(&format!("x-{email}"), created["password"].as_str().unwrap()).await;
        tokens.push((role, token));
    }
    let mut refused = 0;
    for endpoint in bench.endpoints.iter().filter(|one| matches!(one.access, Access::Shop | Access::Admin)) {
        let required: Permission = endpoint.rules.permission.unwrap();
        let path = super::access::example(endpoint.path);
        for (role, token) in &tokens {
            // Without a body or an idempotency key, no write gets further than its permission.
            let got = bench.send(with(ask(endpoint.method.clone(), &path), token)).await;
            let may = role.permissions().has(required) || endpoint.rules.admits(role.permissions());
            // The addresses in a PDF or a mailing list cannot be masked.
            let sees_buyers = *role != Role::Support && role.permissions().has(Permission::CustomersRead);
            let is_unmasked = path.ends_with("/invoice-pdfs") || path.ends_with("/exports/subscribers");
            let may = may && (sees_buyers || !is_unmasked);
            assert_eq!(got.status != 403, may, "{} {path} as {}: {}", endpoint.method, role.as_str(), got.status);
            refused += u32::from(!may);
        }
    }
    assert!(refused > 100, "{refused}");
}

#[tokio::test(flavor = "multi_thread")]
async fn a_ticket_a_token_and_a_session_expire_by_the_clock_of_the_shop() {
    let (world, clock) = reconciliations::shiftable_world();
    let bench = Bench::in_world(ApiConfig::default(), world).await;
    let (_, password) = bench.staff("ada@example.com", "OWNER").await;
    let (token, signed_in) = bench.sign_in("ada@example.com", &password).await;
    let me = |token: &str| with(get("/api/v2/me"), token);
    let new_ticket =
        async || text(&bench.send(with(post("/api/v2/ws/ticket", json!({})), &token)).await.json()["ticket"]);

    let old_ticket = new_ticket().await;
    clock.leap(&bench, 61_000).await;
    assert_eq!(tickets::redeem(&bench.state, &old_ticket).await.unwrap_err().code, Code::TokenExpired);
    tickets::redeem(&bench.state, &new_ticket().await).await.unwrap();

    clock.leap(&bench, ACCESS_TOKEN_S as i64 * 1_000).await;
    bench.send(me(&token)).await.problem(401, "TOKEN_EXPIRED");
    let refreshed = bench.send(with_cookie(REFRESH, &cookie(&signed_in))).await;
    bench.send(me(&text(&refreshed.expect(200)["access_token"]))).await.expect(200);

    clock.leap(&bench, SESSION_MS + 61_000).await;
    bench.send(with_cookie(REFRESH, &cookie(&refreshed))).await.expect(401);
    let removals = format!("/api/v2/changes?types={}", Session::KIND.event_type("deleted"));
    bench.until(&removals, |page| page["data"][0].is_object()).await;
}
