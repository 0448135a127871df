//! One-time passwords and recovery codes.

use futures_util::future::join_all;

use super::*;
use crate::tests::{keys::change_key, mailbox::Mailbox, reconciliations::shiftable_world};

/// An owner with a second factor.
struct Enrolled {
    id: String,
    password: String,
    token: String,
    setup: Value,
    recovery: Vec<String>,
}

impl Enrolled {
    /// dune-awakening-selfhost-docker #201: earlier sessions outlived the setup.
    async fn new(bench: &Bench) -> Self {
        let (id, password) = bench.staff(ADA, "OWNER").await;
        let (earlier, got) = bench.sign_in(ADA, &password).await;
        let setup = bench.send(with(post("/api/v2/me/mfa/setup", json!({})), &earlier)).await.expect(200);
        bench.send(verify(&setup, "")).await.expect(400);
        let done = bench.send(verify(&setup, &app_code(bench, &setup, 0))).await.expect(200);
        bench.send(verify(&setup, &app_code(bench, &setup, 1))).await.expect(410);
        bench.send(with(get("/api/v2/me"), &earlier)).await.expect(401);
        bench.send(with_cookie("/api/v2/auth/refresh", &cookie(&got))).await.expect(401);
        let recovery = done["recovery_codes"].as_array().unwrap().iter().map(text).collect();
        Self { id, password, token: text(&done["access_token"]), setup, recovery }
    }

    fn own(&self, action: &str, code: &str) -> Ask {
        with(post(&format!("/api/v2/me/mfa/{action}"), json!({"code": code})), &self.token)
    }
}

async fn at_once(bench: &Bench, request: Ask, times: usize) -> Vec<u16> {
    let all = join_all((0..times).map(|_| bench.send(request.clone()))).await;
    let mut statuses: Vec<u16> = all.iter().map(|got| got.status).collect();
    statuses.sort_unstable();
    statuses
}

/// wporg-two-factor #3: used codes. authboss #351: any text passed as a recovery code.
#[tokio::test(flavor = "multi_thread")]
async fn a_code_works_once_and_no_record_shows_a_secret() {
    let bench = Bench::start().await;
    let ada = Enrolled::new(&bench).await;
    let step = second_step(&bench, login(ADA, &ada.password)).await;
    assert_eq!(step.get("secret"), None);
    bench.send(with(get("/api/v2/me"), &text(&step["challenge"]))).await.expect(401);
    bench.send(verify(&step, "aaaa-aaaa-aaaa-aaaa")).await.expect(400);
    for code in [app_code(&bench, &ada.setup, 1), ada.recovery[0].to_uppercase().replace('-', " ")] {
        assert_eq!(at_once(&bench, verify(&step, &code), 3).await, [200, 400, 400]);
    }
    assert_eq!(bench.send(with(get("/api/v2/me/sign-in"), &ada.token)).await.expect(200)["recovery_codes_left"], 9);
    for record in history(&bench).await {
        for event in ["second_factor_added", "second_factor.rejected", "recovery_code_used"] {
            assert!(record.contains(event), "{event}: {record}");
        }
        // The audit trail lists the names of changed secrets, without values.
        for secret in ["encrypted_seed\":", "recovery_hashes\":", &text(&ada.setup["secret"]), &ada.recovery[0]] {
            assert!(!record.contains(secret), "{secret}: {record}");
        }
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn five_wrong_codes_pause_the_app_but_not_the_recovery_codes() {
    let (world, clock) = shiftable_world();
    let bench = Bench::in_world(ApiConfig::default(), world).await;
    let ada = Enrolled::new(&bench).await;
    let first = second_step(&bench, login(ADA, &ada.password)).await;
    assert_eq!(at_once(&bench, verify(&first, "1"), 7).await, [400, 400, 400, 400, 400, 429, 429]);
    let step = second_step(&bench, login(ADA, &ada.password)).await;
    bench.send(verify(&step, &app_code(&bench, &ada.setup, 1))).await.expect(429);
    clock.leap(&bench, 16 * 60_000).await;
    bench.send(verify(&step, &ada.recovery[0])).await.expect(410);
    let step = second_step(&bench, login(ADA, &ada.password)).await;
    bench.send(verify(&step, "1")).await.expect(400);
    let wait_s: u32 = bench.send(verify(&step, "1")).await.header("retry-after").unwrap().parse().unwrap();
    assert!((61..=120).contains(&wait_s), "{wait_s}");
    bench.send(verify(&step, &ada.recovery[0])).await.expect(200);
    bench.send(verify(&step, &app_code(&bench, &ada.setup, 0))).await.expect(200);
}

/// greasyfork #1446: an abandoned setup replaced the app. ovumcy-web #571: the password removed the factor.
#[tokio::test(flavor = "multi_thread")]
async fn changes_need_a_code_and_a_new_app_counts_once_it_is_proven() {
    let bench = Bench::start().await;
    let mut ada = Enrolled::new(&bench).await;
    for action in ["setup", "recovery-codes", "remove"] {
        let body = json!({"current_password": ada.password});
        bench.send(with(post(&format!("/api/v2/me/mfa/{action}"), body), &ada.token)).await.expect(400);
    }
    let setup = bench.send(ada.own("setup", &ada.recovery[0])).await.expect(200);
    assert_ne!(setup["secret"], ada.setup["secret"]);
    let replaced = bench.send(ada.own("recovery-codes", &app_code(&bench, &ada.setup, 1))).await.expect(200);
    bench.send(ada.own("remove", &ada.recovery[1])).await.expect(400);
    bench.send(ada.own("setup", &text(&replaced["recovery_codes"][1]))).await.expect(200);
    ada.token = text(&bench.send(verify(&setup, &app_code(&bench, &setup, 0))).await.expect(200)["access_token"]);
    bench.send(ada.own("remove", &text(&replaced["recovery_codes"][0]))).await.expect(400);
    bench.send(ada.own("remove", &app_code(&bench, &setup, 1))).await.expect(200);
    bench.sign_in(ADA, &ada.password).await;
}

#[tokio::test(flavor = "multi_thread")]
async fn the_requirement_stops_earlier_sessions_and_locks_nobody_out() {
    let bench = Bench::start().await;
    let ada = Enrolled::new(&bench).await;
    let (_, password) = bench.staff("bob@example.com", "OWNER").await;
    let (bob, got) = bench.sign_in("bob@example.com", &password).await;
    let headers = HeaderMap::from_iter([(http::header::AUTHORIZATION, format!("Bearer {bob}").parse().unwrap())]);
    let admitted = agora_api_base::access::identity::identify(&bench.state, &headers).await.unwrap();
    bench.write(with(require(true), &bob)).await.problem(409, "INVALID_TRANSITION");
    bench.write(with(require(true), &ada.token)).await.expect(200);
    // The leader and long polls check this.
    assert!(!bench.state.shop.read_local().unwrap().accepts(admitted.credential).unwrap());
    for request in [get("/api/v2/me"), post("/api/v2/ws/ticket", json!({})), require(false)] {
        bench.write(with(request, &bob)).await.expect(401);
    }
    bench.send(with_cookie("/api/v2/auth/refresh", &cookie(&got))).await.expect(401);
    bench.send(ada.own("remove", &ada.recovery[0])).await.expect(409);
    let setup = second_step(&bench, login("bob@example.com", &password)).await;
    let done = bench.send(verify(&setup, &app_code(&bench, &setup, 0))).await.expect(200);
    bench.send(with(get("/api/v2/me"), &text(&done["access_token"]))).await.expect(200);
    bench.send(with(get("/api/v2/me"), &bob)).await.expect(401);
}

/// flask-security #258: a reset signed in. `EyeDP` #274: it changed the password. Rocket.Chat #10183: it failed.
#[tokio::test(flavor = "multi_thread")]
async fn a_link_sets_a_password_only_together_with_a_code() {
    let (bench, mut mailbox) = (Bench::with(Mailbox::config()).await, Mailbox::start());
    let ada = Enrolled::new(&bench).await;
    bench.write(patch("/api/v2/settings", 1, json!({"public_url": "https://shop.example"}))).await.expect(200);
    mailbox.connect(&bench).await;
    bench.write(require(true)).await.expect(200);
    let invitation = json!({"email": "bob@example.com", "name": "Bob", "role": "SUPPORT", "invite": true});
    for (email, request, status) in [
        (ADA, auth("password-reset", json!({"email": ADA})), 202),
        ("bob@example.com", post("/api/v2/staff", invitation), 201),
    ] {
        bench.write(request).await.expect(status);
        let mail = mailbox.next_mail().await.text;
        let token = mail.split("?token=").nth(1).unwrap().split_whitespace().next().unwrap();
        let choose = auth("password-reset/confirm", json!({"token": token, "password": "a new password"}));
        let step = second_step(&bench, choose.clone()).await;
        bench.send(login(email, "a new password")).await.expect(401);
        let code = app_code(&bench, if email == ADA { &ada.setup } else { &step }, 1);
        let done = bench.send(verify(&step, &code)).await.expect(200);
        bench.send(with(get("/api/v2/me"), &text(&done["access_token"]))).await.expect(200);
        bench.send(choose).await.expect(410);
        assert_eq!(second_step(&bench, login(email, "a new password")).await.get("secret"), None);
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn only_somebody_else_with_all_permissions_of_a_member_resets_the_factor() {
    let bench = Bench::start().await;
    let (ada, eve) = (Enrolled::new(&bench).await, auditor(&bench).await);
    let (admin, _) = bench.staff("bob@example.com", "SUPPORT").await;
    bench.write(with(change_member(&admin, &json!({"role": "CLUSTER_ADMIN"})), &ada.token)).await.expect(200);
    bench.write(post(&format!("/api/v2/staff/{admin}/reset-mfa"), json!({}))).await.problem(403, "FORBIDDEN");
    let reset = |what: &str| post(&format!("/api/v2/staff/{}/reset-{what}", ada.id), json!({}));
    for (request, bearer) in [(reset("mfa"), &eve), (require(false), &eve), (reset("mfa"), &ada.token)] {
        bench.write(with(request, bearer)).await.problem(403, "FORBIDDEN");
    }
    let step = second_step(&bench, login(ADA, &ada.password)).await;
    let password = text(&bench.write(reset("password")).await.expect(200)["password"]);
    bench.send(verify(&step, &ada.recovery[0])).await.expect(410);
    let step = second_step(&bench, login(ADA, &password)).await;
    let token = text(&bench.send(verify(&step, &ada.recovery[0])).await.expect(200)["access_token"]);
    let done = bench.write(reset("mfa").key("once")).await.expect(200);
    assert_eq!(bench.write(reset("mfa").key("once")).await.expect(200), done);
    bench.send(with(get("/api/v2/me"), &token)).await.expect(401);
    bench.sign_in(ADA, &password).await;
}

/// devise-two-factor #162: a new key made everybody set up the app again.
#[tokio::test(flavor = "multi_thread")]
async fn the_app_and_the_recovery_codes_outlive_a_key() {
    let bench = Bench::start().await;
    let ada = Enrolled::new(&bench).await;
    change_key(&bench).await;
    let step = second_step(&bench, login(ADA, &ada.password)).await;
    for code in [&app_code(&bench, &ada.setup, 1), &ada.recovery[0]] {
        bench.send(verify(&step, code)).await.expect(200);
    }
}
