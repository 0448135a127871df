//! Signing in by SMS and through WeChat, and the accounts that have no e-mail address.

use std::{sync::Arc, time::Duration};

use agora_api_base::{
    documents::own_writes::{accepted, write_once},
    shared::wechat_apps::proven_openid,
};
use agora_domain::{
    AccountId, Command,
    buyers::{BuyerRequest, Customer, MovedCustomer},
    id::PrefixedId,
};
use agora_fake_providers::{FakeMessageServices, FakeWechatUser};
use futures_util::future::join_all;

use super::{
    super::{
        mailbox::Mailbox,
        reconciliations::{ShiftedClock, shiftable_world},
    },
    *,
};

const SETTINGS: &str = "/api/v2/config/sign-in";
const CHANNELS: &str = "/api/v2/notification-channels";
const TEMPLATES: &str = "/api/v2/notification-templates";
const PROFILE: &str = "/api/v2/me/profile";
const IDENTITIES: &str = "/api/v2/me/identities";
const ADA: &str = "+8613800138000";
const BOB: &str = "+8613900139000";
const INVALID: &str = "SIGN_IN_CODE_INVALID";
const MINI: &str = "wxfake";
const PAGES: &str = "wxpages";

fn auth(path: &str, body: Value) -> Ask {
    post(&format!("/api/v2/auth/{path}"), body).without("authorization")
}

fn code_request(phone: &str) -> Ask {
    auth("sms-code", json!({"phone": phone}))
}

fn sms_login(phone: &str, code: &str) -> Ask {
    auth("sms-login", json!({"phone": phone, "code": code}))
}

fn user(app_id: &str, openid: &str, unionid: Option<&str>) -> FakeWechatUser {
    let (unionid, is_in_browser) = (unionid.map(str::to_owned), app_id == PAGES);
    FakeWechatUser { app_id: app_id.into(), openid: openid.into(), unionid, is_in_browser, ..FakeWechatUser::default() }
}

fn unlink(identity: &Value) -> Ask {
    post(&format!("{IDENTITIES}/{}/unlink", text(&identity["id"])), json!({}))
}

/// Adds `current_password` to the body.
fn confirmed(ask: Ask, password: &str) -> Ask {
    let mut body: Value = serde_json::from_slice(&ask.body).unwrap();
    body["current_password"] = json!(password);
    ask.bytes(body.to_string())
}

/// A shop with a gateway for SMS, a mini program and an official account.
struct WechatShop {
    bench: Bench,
    fake: FakeMessageServices,
    clock: Arc<ShiftedClock>,
}

impl WechatShop {
    async fn start() -> Self {
        let (fake, mut config) = (FakeMessageServices::start(), Mailbox::config());
        (config.services.wechat_messages, config.services.aliyun_sms) = (fake.url(), fake.url());
        let (world, clock) = shiftable_world();
        let shop = Self { bench: Bench::in_world(config, world).await, fake, clock };
        let general = change("/api/v2/settings", json!({"public_url": "https://shop.example"}));
        shop.bench.write(general.header("if-match", "*")).await.expect(200);
        let channel =
            json!({"service": "WEBHOOK", "name": "SMS", "scenes": [], "settings": shop.fake.settings("WEBHOOK")});
        shop.bench.write(post(CHANNELS, channel)).await.expect(201);
        let secret = shop.fake.settings("WECHAT")["app_secret"].clone();
        let apps = [(MINI, "MINI_PROGRAM"), (PAGES, "OFFICIAL_ACCOUNT")]
            .map(|(app_id, kind)| json!({"app_id": app_id, "kind": kind, "app_secret": secret}));
        shop.configure(json!({"sms_countries": ["CN"], "wechat_apps": apps})).await.expect(200);
        shop
    }

    async fn configure(&self, body: Value) -> Got {
        self.bench.write(change(SETTINGS, body).header("if-match", "*")).await
    }

    /// Chooses a zone in which it is about noon, so that the day does not end during the test.
    async fn move_to_noon(&self) {
        let hours_west = self.bench.state.shop.wall_ms() / 3_600_000 % 24 - 12;
        let zone = change("/api/v2/settings", json!({"time_zone": format!("Etc/GMT{hours_west:+}")}));
        self.bench.write(zone.header("if-match", "*")).await.expect(200);
    }

    /// Requests the first code of a number, and waits for its SMS.
    async fn code(&self, phone: &str) -> String {
        self.bench.send(code_request(phone)).await.expect(202);
        self.arrived_code(phone).await
    }

    async fn arrived_code(&self, phone: &str) -> String {
        let arrived = || self.fake.deliveries().accepted.iter().find(|sms| sms["to"] == phone).cloned();
        self.bench.until("/api/v2/notifications?scene=auth.code", |_| arrived().is_some()).await;
        let sms = text(&arrived().unwrap()["text"]);
        sms.split(|sign: char| !sign.is_ascii_digit()).find(|digits| digits.len() == 6).unwrap().to_owned()
    }

    async fn by_sms(&self, phone: &str) -> Value {
        self.bench.send(sms_login(phone, &self.code(phone).await)).await.expect(200)
    }

    /// Returns the request with which a mini program or a page passes on a code for this user.
    async fn wechat(&self, path: &str, user: FakeWechatUser) -> Ask {
        let is_in_browser = user.is_in_browser;
        let code = self.fake.deliveries().users.code_for(user);
        let request = |body| post(&format!("/api/v2/{path}"), body).without("authorization");
        if !is_in_browser {
            return request(json!({"code": code}));
        }
        let page = self.bench.send(auth("wechat/authorize", json!({"return_to": "/account"}))).await;
        let url = text(&page.expect(200)["url"]);
        let state = url.split_once("&state=").unwrap().1.trim_end_matches("#wechat_redirect");
        let cookie = page.header("set-cookie").unwrap().split(';').next().unwrap();
        request(json!({"code": code, "state": state})).header("cookie", cookie)
    }

    async fn by_wechat(&self, user: FakeWechatUser) -> Got {
        self.bench.send(self.wechat("auth/wechat", user).await).await
    }

    async fn as_customer(&self, session: &Value, ask: Ask) -> Got {
        self.bench.write(with(ask, &text(&session["access_token"]))).await
    }

    async fn link_phone(&self, session: &Value, phone: &str) -> Got {
        let body = json!({"phone": phone, "code": self.code(phone).await});
        self.as_customer(session, post(&format!("{IDENTITIES}/phone"), body)).await
    }

    /// Changes the gateway, which must still be the only channel for SMS.
    async fn change_gateway(&self, body: Value) {
        let page = self.bench.send(get(CHANNELS)).await.expect(200);
        let gateway = page["data"].as_array().unwrap().iter().find(|channel| channel["medium"] == "SMS").unwrap();
        let path = format!("{CHANNELS}/{}", text(&gateway["id"]));
        self.bench.write(change(&path, body).header("if-match", "*")).await.expect(200);
    }

    async fn read(&self, path: &str) -> String {
        self.bench.send(get(path)).await.expect(200).to_string()
    }
}

/// misstt123/oasys #7 and siyuan #13147: a code worked again. convex-auth #224: a sign-up that was begun
/// twice made two accounts.
#[tokio::test(flavor = "multi_thread")]
async fn a_code_signs_in_once_and_its_customer_orders_without_an_address() {
    let shop = WechatShop::start().await;
    let (bench, code) = (&shop.bench, shop.code(ADA).await);
    let log = bench.until("/api/v2/notifications?scene=auth.code", |page| page["data"][0]["status"] == "SENT").await;
    let message = format!("/api/v2/notifications/{}", text(&log["data"][0]["id"]));
    let shown = text(&bench.send(get(&message)).await.expect(200)["content"]["text"]);
    assert!(shown.contains("***") && !shown.contains(&code), "{shown}");
    bench.write(post(&format!("{message}/resend"), json!({}))).await.problem(409, "INVALID_TRANSITION");
    assert_eq!(bench.send(get("/api/v2/customers")).await.expect(200)["data"], json!([]));

    let mut answers = join_all([ADA, "138 0013 8000"].map(|phone| bench.send(sms_login(phone, &code)))).await;
    answers.sort_by_key(|got| got.status);
    answers[1].problem(409, INVALID);
    let session = answers[0].expect(200);
    let profile = shop.as_customer(&session, get(PROFILE)).await.expect(200);
    assert_eq!([&profile["email"], &profile["phone"], &profile["name"]], ["", ADA, "***8000"]);

    bench.write(patch("/api/v2/config/checkout", 1, json!({"payment_methods": ["mock"]}))).await.expect(200);
    let cart = shop.as_customer(&session, new_cart()).await.expect(201);
    let ada = Shopper::new(bench, text(&session["access_token"]), &cart);
    ada.put(&bench.sku("TEA", 1_000, 10).await, 1).await;
    ada.check_out(json!({"payment_provider": "mock"})).await.expect(201);
    let customer = format!("/api/v2/customers/{}", text(&profile["id"]));
    assert!(shop.read(&format!("{customer}/identities")).await.contains(ADA));
    assert!(!shop.read(&customer).await.contains("needs_password"));
    bench.write(post(&format!("{customer}/reset-password"), json!({}))).await.problem(409, "INVALID_TRANSITION");
}

#[tokio::test(flavor = "multi_thread")]
async fn messages_reach_the_number_and_the_openid_with_which_a_customer_signs_in() {
    let shop = WechatShop::start().await;
    let bench = &shop.bench;
    shop.change_gateway(json!({"scenes": ["order.paid"]})).await;
    let settings = shop.fake.settings("WECHAT");
    let channel = json!({"service": "WECHAT", "name": "WeChat", "scenes": ["order.paid"], "settings": settings});
    bench.write(post(CHANNELS, channel)).await.expect(201);
    let template = json!({
        "scene": "order.paid", "medium": "WECHAT", "language": "en",
        "provider_template_id": "T", "parameters": {"amount1": "{{amount}}"},
    });
    bench.write(post(TEMPLATES, template)).await.expect(201);

    let consent = || post("/api/v2/me/wechat-subscriptions", json!({"template_ids": ["T"]}));
    let of_other_app = shop.by_wechat(user(PAGES, "oBob", None)).await.expect(200);
    shop.as_customer(&of_other_app, consent()).await.expect(400);
    let session = shop.by_wechat(user(MINI, "oAda", None)).await.expect(200);
    shop.as_customer(&session, consent()).await.expect(200);
    shop.link_phone(&session, BOB).await.expect(200);
    shop.as_customer(&session, change(PROFILE, json!({"phone": ""}))).await.expect(200);

    bench.write(patch("/api/v2/config/checkout", 1, json!({"payment_methods": ["mock"]}))).await.expect(200);
    let cart = shop.as_customer(&session, new_cart()).await.expect(201);
    let ada = Shopper::new(bench, text(&session["access_token"]), &cart);
    ada.put(&bench.sku("TEA", 1_000, 10).await, 1).await;
    // The recipient of the parcel is somebody else.
    let mut address = address();
    address["phone"] = json!(ADA);
    let order = ada.check_out(json!({"payment_provider": "mock", "address": address})).await.expect(201);
    bench.write(post("/api/v2/payments", json!({"order_no": order["order_no"], "provider": "mock"}))).await.expect(201);
    for (medium, field, recipient) in [("SMS", "to", BOB), ("WECHAT", "touser", "oAda")] {
        let sent = format!("/api/v2/notifications?status=SENT&scene=order.paid&medium={medium}");
        bench.until(&sent, |page| page["data"] != json!([])).await;
        let newest = shop.fake.deliveries().accepted.iter().rev().find_map(|message| message.get(field).cloned());
        assert_eq!(newest.unwrap(), recipient);
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn a_rejection_that_quotes_the_code_is_stored_without_it() {
    let shop = WechatShop::start().await;
    shop.change_gateway(json!({"status": "DISABLED"})).await;
    let channel =
        json!({"service": "ALIYUN", "name": "Aliyun", "scenes": [], "settings": shop.fake.settings("ALIYUN")});
    shop.bench.write(post(CHANNELS, channel)).await.expect(201);
    shop.bench.send(code_request(ADA)).await.problem(409, "SIGN_IN_UNAVAILABLE");
    let template = json!({
        "scene": "auth.code", "medium": "SMS", "language": "en", "body": "{{code}}",
        "provider_template_id": "SMS_1", "parameters": {"code": "{{code}}"},
    });
    shop.bench.write(post(TEMPLATES, template)).await.expect(201);

    let rejection = json!({"Code": "isv.INVALID_JSON_PARAM", "Message": "$PARAMETERS"});
    shop.fake.deliveries().next_refusal = Some((200, rejection.to_string()));
    shop.bench.send(code_request(ADA)).await.expect(202);
    let log =
        shop.bench.until("/api/v2/notifications?scene=auth.code", |page| page["data"][0]["result"].is_string()).await;
    let result = text(&log["data"][0]["result"]);
    assert!(result.ends_with("isv.INVALID_JSON_PARAM: {'code':'***'}"), "{result}");
}

/// episphere/connect #1263: a known number got a second account.
#[tokio::test(flavor = "multi_thread")]
async fn a_customer_who_was_imported_with_only_a_number_gets_that_account() {
    let shop = WechatShop::start().await;
    let moved = MovedCustomer { name: "Ada".into(), phone: "+86 138 0013 8000".into(), ..MovedCustomer::default() };
    let request = write_once(&shop.bench.state, Command::Buyer(BuyerRequest::MoveIn(Box::new(moved))));
    let deadline = tokio::time::Instant::now() + Duration::from_secs(60);
    accepted(shop.bench.state.shop.submit(request, deadline).await.unwrap()).unwrap();
    let session = shop.by_sms(ADA).await;
    assert_eq!(shop.as_customer(&session, get(PROFILE)).await.expect(200)["name"], "Ada");
}

/// ruoklive/lottery_bug #201: codes could be guessed without a limit.
#[tokio::test(flavor = "multi_thread")]
async fn five_wrong_tries_end_a_code() {
    let shop = WechatShop::start().await;
    for (phone, wrong_tries, status) in [(ADA, 4, 200), (BOB, 5, 409)] {
        let code = shop.code(phone).await;
        for got in join_all((0..wrong_tries).map(|_| shop.bench.send(sms_login(phone, "wrong")))).await {
            got.problem(409, INVALID);
        }
        shop.bench.send(sms_login(phone, &code)).await.expect(status);
    }
    shop.bench.send(sms_login("13700137000", "123456")).await.problem(409, INVALID);
}

/// AI0TSec/Blog #35 and xiaodongxier/iWebs #78: strangers used up a company's credit for SMS.
#[tokio::test(flavor = "multi_thread")]
async fn codes_are_limited_by_country_number_network_and_shop() {
    let shop = WechatShop::start().await;
    shop.move_to_noon().await;
    shop.configure(json!({"sms_per_network_per_hour": 1, "sms_per_day": 2})).await.expect(200);
    let request = |phone: &str, peer: &str| shop.bench.send(code_request(phone).from(peer));
    for wrong in ["+491711234567", "1380013", "13800138000,13900139000"] {
        request(wrong, "203.0.113.1").await.problem(400, "VALIDATION_FAILED");
    }
    request(ADA, "203.0.113.1").await.expect(202);
    let scope = |got: Got| got.problem(429, "RATE_LIMITED")["details"]["scope"].clone();
    assert_eq!(scope(request("13800138000", "203.0.113.2").await), "number");
    assert_eq!(scope(request(BOB, "203.0.113.1").await), "ip");
    request(BOB, "203.0.113.2").await.expect(202);
    assert_eq!(scope(request("13700137000", "203.0.113.3").await), "shop");
    shop.configure(json!({"sms_countries": []})).await.expect(200);
    request(ADA, "203.0.113.4").await.problem(409, "SIGN_IN_UNAVAILABLE");
}

#[tokio::test(flavor = "multi_thread")]
async fn strangers_cannot_use_up_the_tries_of_the_client_that_has_requested_a_code() {
    let shop = WechatShop::start().await;
    let login = |phone: &str, code: &str, challenge: &Value| {
        shop.bench.send(auth("sms-login", json!({"phone": phone, "code": code, "challenge": challenge})))
    };
    let mut foreign = json!("unknown");
    for (phone, own_wrong_tries, status) in [(ADA, 1, 200), (BOB, 2, 409)] {
        let own = shop.bench.send(code_request(phone)).await.expect(202)["challenge"].clone();
        let code = shop.arrived_code(phone).await;
        for _ in 0..7 {
            login(phone, "wrong", &foreign).await.problem(409, INVALID);
        }
        login(phone, &code, &foreign).await.problem(409, INVALID);
        for _ in 0..own_wrong_tries {
            login(phone, "wrong", &own).await.problem(409, INVALID);
        }
        login(phone, &code, &own).await.expect(status);
        foreign = own;
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn the_last_codes_of_a_day_are_for_customers_and_staff_are_alerted() {
    let shop = WechatShop::start().await;
    shop.move_to_noon().await;
    shop.configure(json!({"sms_per_day": 5})).await.expect(200);
    shop.by_sms(ADA).await;
    for phone in ["13700137001", "13700137002", "13700137003"] {
        shop.bench.send(code_request(phone)).await.expect(202);
    }
    let has_alerts = |count: usize| move |page: &Value| page["data"].as_array().unwrap().len() == count;
    let alerts = "/api/v2/notifications?scene=ops.alert&medium=INBOX";
    shop.bench.until(alerts, has_alerts(1)).await;
    assert_eq!(shop.bench.send(code_request(BOB)).await.problem(429, "RATE_LIMITED")["details"]["scope"], "shop");
    shop.clock.leap(&shop.bench, 61_000).await;
    shop.bench.send(code_request(ADA)).await.expect(202);
    shop.bench.until(alerts, has_alerts(2)).await;
    shop.clock.leap(&shop.bench, 61_000).await;
    assert_eq!(shop.bench.send(code_request(ADA)).await.problem(429, "RATE_LIMITED")["details"]["scope"], "shop");
}

#[tokio::test(flavor = "multi_thread")]
async fn a_stranger_leaves_codes_for_another_network_and_for_the_owners_browser() {
    let shop = WechatShop::start().await;
    shop.configure(json!({"sms_per_number_per_day": 5, "sms_abuse_limited": true})).await.expect(200);
    let browser_of = async |phone: &str| {
        let got = shop.bench.send(sms_login(phone, &shop.code(phone).await)).await;
        let mut cookies = got.headers.get_all("set-cookie").iter().map(|value| value.to_str().unwrap());
        let cookie = cookies.find(|cookie| cookie.starts_with("agora_sms_browser=")).unwrap();
        cookie.split(';').next().unwrap().to_owned()
    };
    let owner = browser_of(ADA).await;
    let stranger = browser_of(BOB).await;

    shop.clock.leap(&shop.bench, 61_000).await;
    for (peer, cookie, status) in [
        ("203.0.113.1", &stranger, 202),
        ("203.0.113.1", &stranger, 202),
        ("203.0.113.1", &stranger, 429),
        ("198.51.100.1", &stranger, 202),
        ("192.0.2.9", &stranger, 429),
        ("203.0.113.1", &owner, 202),
        ("203.0.113.1", &owner, 429),
    ] {
        shop.bench.send(code_request(ADA).from(peer).header("cookie", cookie)).await.expect(status);
        if status == 202 {
            shop.clock.leap(&shop.bench, 61_000).await;
        }
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn a_customer_with_a_password_needs_it_to_link_and_to_unlink() {
    let shop = WechatShop::start().await;
    let ada = shop.bench.send(registration("ada@example.com")).await.expect(201);
    let phone = post(&format!("{IDENTITIES}/phone"), json!({"phone": ADA, "code": shop.code(ADA).await}));
    let wechat = shop.wechat("me/identities/wechat", user(MINI, "o1", None)).await;
    shop.as_customer(&ada, confirmed(phone.clone(), "a wrong password")).await.problem(400, "VALIDATION_FAILED");
    for link in [phone, wechat] {
        assert_eq!(shop.as_customer(&ada, link.clone()).await.expect(400)["errors"][0]["pointer"], "/current_password");
        shop.as_customer(&ada, confirmed(link, PASSWORD)).await.expect(200);
    }
    let linked = shop.as_customer(&ada, get(IDENTITIES)).await.expect(200)["data"][0].clone();
    shop.as_customer(&ada, unlink(&linked)).await.problem(400, "VALIDATION_FAILED");
    shop.as_customer(&ada, confirmed(unlink(&linked), PASSWORD)).await.expect(200);
}

#[tokio::test(flavor = "multi_thread")]
async fn an_old_session_without_a_password_changes_no_way_to_sign_in_but_proves_an_openid() {
    let shop = WechatShop::start().await;
    let mail = json!({"service": "PREVIEW", "medium": "EMAIL", "name": "Mail"});
    shop.bench.write(post(CHANNELS, mail)).await.expect(201);
    let ada = shop.by_sms(ADA).await;
    shop.as_customer(&ada, auth("customer/email", json!({"email": "ada@example.com"}))).await.expect(202);
    let token = mailed_token(&shop.bench, "auth.change_email").await;
    let ada = shop.as_customer(&ada, auth("customer/email/confirm", json!({"token": token}))).await.expect(200);
    let linked = shop.as_customer(&ada, get(IDENTITIES)).await.expect(200)["data"][0].clone();

    shop.clock.leap(&shop.bench, 11 * 60_000).await;
    for request in [
        post(&format!("{IDENTITIES}/phone"), json!({"phone": BOB, "code": "123456"})),
        shop.wechat("me/identities/wechat", user(MINI, "o1", None)).await,
        unlink(&linked),
        auth("customer/email", json!({"email": "eve@example.com"})),
        auth("customer/first-password", json!({"new_password": PASSWORD})),
    ] {
        let problem = shop.as_customer(&ada, request).await.problem(403, "FORBIDDEN");
        assert_eq!(problem["details"]["reason"], "SIGN_IN_AGAIN");
    }
    let proof = shop.wechat("auth/wechat/openid", user(PAGES, "o2", None)).await;
    shop.as_customer(&ada, proof).await.expect(200);
}

#[tokio::test(flavor = "multi_thread")]
async fn an_official_account_is_not_offered_without_a_public_url() {
    let shop = WechatShop::start().await;
    let methods = || shop.bench.send(get("/api/v2/auth/methods").without("authorization"));
    assert_eq!(column(&methods().await.expect(200)["wechat_apps"], "app_id"), json!([MINI, PAGES]));
    shop.bench.write(change("/api/v2/settings", json!({"public_url": null})).header("if-match", "*")).await.expect(200);
    assert_eq!(column(&methods().await.expect(200)["wechat_apps"], "app_id"), json!([MINI]));
}

/// openora #2: a number in a profile was taken for a proven one. better-auth #7883: a number could not be
/// unlinked. identityserver #575: one verified number had two accounts.
#[tokio::test(flavor = "multi_thread")]
async fn an_identity_has_one_owner_who_cannot_remove_the_last_way_in() {
    let shop = WechatShop::start().await;
    let eve = json!({"email": "eve@example.com", "password": PASSWORD, "name": "Eve", "phone": ADA});
    let eve = shop.bench.send(auth("register", eve)).await.expect(201);
    let ada = shop.by_sms(ADA).await;
    assert_ne!(ada["customer"]["id"], eve["customer"]["id"]);
    let phone = shop.link_phone(&ada, BOB).await.expect(200)["data"].clone();
    assert_eq!(column(&phone, "phone"), json!([BOB]));
    shop.as_customer(&ada, unlink(&phone[0])).await.problem(409, "IN_USE");
    shop.as_customer(&eve, confirmed(unlink(&phone[0]), PASSWORD)).await.problem(404, "NOT_FOUND");

    let link = |openid: &str| shop.wechat("me/identities/wechat", user(MINI, openid, Some("u1")));
    shop.as_customer(&ada, link("o1").await).await.expect(200);
    let taken =
        shop.as_customer(&eve, confirmed(link("o1").await, PASSWORD)).await.problem(409, "DUPLICATE_EXTERNAL_ID");
    assert!(!taken.to_string().contains("idn_"), "{taken}");
    shop.as_customer(&ada, link("o2").await).await.problem(409, "INVALID_TRANSITION");
    let next = shop.as_customer(&ada, unlink(&phone[0])).await.expect(200);
    shop.as_customer(&ada, get(PROFILE)).await.expect(401);
    let left = shop.as_customer(&next, get(IDENTITIES)).await.expect(200)["data"].clone();
    assert_eq!(column(&left, "app_id"), json!([MINI]));
    shop.as_customer(&next, unlink(&left[0])).await.problem(409, "IN_USE");
}

/// WxJava #1323 and WeChatManagement #16: a code was sent twice.
#[tokio::test(flavor = "multi_thread")]
async fn a_unionid_joins_the_apps_and_no_secret_is_shown() {
    let shop = WechatShop::start().await;
    let users = [user(MINI, "o1", Some("u1")), user(PAGES, "o2", Some("u1"))];
    let sessions: Vec<_> =
        join_all(users.map(|one| shop.by_wechat(one))).await.iter().map(|got| got.expect(200)).collect();
    let id = &sessions[0]["customer"]["id"];
    assert_eq!(id, &sessions[1]["customer"]["id"]);
    let account = AccountId::parse_prefixed(&text(id)).unwrap();
    assert_eq!(shop.bench.state.shop.read_local().unwrap().wechat_openid(account, PAGES).unwrap().unwrap(), "o2");
    assert_ne!(id, &shop.by_wechat(user(MINI, "o3", None)).await.expect(200)["customer"]["id"]);

    shop.configure(json!({"wechat_apps": [{"app_id": MINI, "kind": "MINI_PROGRAM"}]})).await.expect(200);
    shop.configure(json!({"wechat_apps": [{"app_id": "wxnew", "kind": "MINI_PROGRAM"}]})).await.expect(400);
    let again = shop.wechat("auth/wechat", user(MINI, "o1", None)).await;
    assert_eq!(id, &shop.bench.send(again.clone()).await.expect(200)["customer"]["id"]);
    shop.bench.send(again).await.problem(409, INVALID);
    let methods = shop.bench.send(get("/api/v2/auth/methods").without("authorization")).await.expect(200);
    assert_eq!(methods, json!({"sms_countries": ["CN"], "wechat_apps": [{"app_id": MINI, "kind": "MINI_PROGRAM"}]}));
    for shown in [shop.read(SETTINGS).await, shop.read("/api/v2/changes").await, json!(sessions).to_string()] {
        assert!(
            ["FakeUserKey", "FakeSecret", "encrypted_keys"].iter().all(|secret| !shown.contains(secret)),
            "{shown}"
        );
    }

    let disable = change(&format!("/api/v2/customers/{account}"), json!({"status": "DISABLED"}));
    shop.bench.write(disable.header("if-match", "*")).await.expect(200);
    shop.as_customer(&sessions[0], get(PROFILE)).await.expect(401);
    shop.by_wechat(user(MINI, "o1", None)).await.problem(403, "FORBIDDEN");
}

/// easywechat #2604: visitors of a preview got accounts of placeholders. WxJava #458: an invalid code.
#[tokio::test(flavor = "multi_thread")]
async fn the_failures_of_wechat_create_no_account() {
    let shop = WechatShop::start().await;
    for (errcode, status, code) in
        [(-1, 502, "PROVIDER_UNAVAILABLE"), (40_226, 403, "FORBIDDEN"), (45_011, 429, "RATE_LIMITED")]
    {
        shop.by_wechat(FakeWechatUser { errcode: Some(errcode), ..user(MINI, "o1", None) }).await.problem(status, code);
    }
    let preview = shop.by_wechat(FakeWechatUser { is_snapshot: true, ..user(PAGES, "o1", None) }).await;
    assert_eq!(preview.problem(409, INVALID)["details"]["reason"], "SNAPSHOT");
    shop.by_wechat(user("wxother", "o1", None)).await.problem(409, INVALID);
    let wrong = json!({"wechat_apps": [{"app_id": MINI, "kind": "MINI_PROGRAM", "app_secret": "wrong"}]});
    shop.configure(wrong).await.expect(200);
    shop.by_wechat(user(MINI, "o1", None)).await.problem(502, "PROVIDER_ERROR");
    assert_eq!(shop.bench.send(get("/api/v2/customers")).await.expect(200)["data"], json!([]));
}

/// easywechat #189: the state was not checked.
#[tokio::test(flavor = "multi_thread")]
async fn a_code_works_only_in_its_browser_and_proves_the_openid_of_a_guest() {
    let shop = WechatShop::start().await;
    let visit = |path: &str| shop.bench.send(auth("wechat/authorize", json!({"return_to": path, "silent": true})));
    for outside in ["https://other.example/", "//other.example", ".other.example/", "/\\other.example", "/a#b", ""] {
        visit(outside).await.problem(400, "VALIDATION_FAILED");
    }
    let url = text(&visit("/o/1?lang=de").await.expect(200)["url"]);
    let query = "appid=wxpages&redirect_uri=https%3A%2F%2Fshop.example%2Fo%2F1%3Flang%3Dde&response_type=code&scope=snsapi_base";
    assert!(url.contains(query), "{url}");
    let own = shop.wechat("auth/wechat/openid", user(PAGES, "o1", None)).await;
    for other in [own.clone().without("cookie"), own.clone().without("cookie").header("cookie", "agora_wechat=1")] {
        assert_eq!(shop.bench.send(other).await.problem(409, INVALID)["details"]["reason"], "STATE");
    }
    let proof = text(&shop.bench.send(own).await.expect(200)["openid_proof"]);
    assert_eq!(proven_openid(&shop.bench.state, &proof), Some((PAGES.into(), "o1".into())));
    assert_eq!(proven_openid(&shop.bench.state, &proof[1..]), None);
    assert_eq!(shop.bench.send(get("/api/v2/customers")).await.expect(200)["data"], json!([]));
}

#[tokio::test(flavor = "multi_thread")]
async fn an_invite_code_binds_and_a_wrong_one_prevents_no_sign_in() {
    let shop = WechatShop::start().await;
    let eve = shop.bench.send(registration("eve@example.com")).await.expect(201);
    let agent =
        shop.bench.write(post("/api/v2/agents", json!({"customer_id": eve["customer"]["id"]}))).await.expect(201);
    for (invite_code, referrer) in
        [(json!("NOSUCHCODE"), None), (agent["invite_code"].clone(), Some(text(&agent["id"])))]
    {
        let code = shop.fake.deliveries().users.code_for(user(MINI, "o1", None));
        let session =
            shop.bench.send(auth("wechat", json!({"code": code, "invite_code": invite_code}))).await.expect(200);
        let account = AccountId::parse_prefixed(&text(&session["customer"]["id"])).unwrap();
        let customer = shop.bench.state.shop.read_local().unwrap().content::<Customer>(account.0).unwrap().unwrap();
        assert_eq!(session["invitation"], if referrer.is_some() { "ACCEPTED" } else { "REFUSED" });
        assert_eq!(customer.referrer_id.map(|id| id.to_string()), referrer);
    }
    assert!(shop.by_wechat(user(MINI, "o1", None)).await.expect(200).get("invitation").is_none());

    let code = shop.fake.deliveries().users.code_for(user(MINI, "o2", None));
    let guess = |n: u32| get(&format!("/api/v2/agents/invitation?invite_code=GUESS{n}")).without("authorization");
    join_all((0..30).map(|n| shop.bench.send(guess(n).from("203.0.113.9")))).await;
    let invitation = json!({"invite_code": agent["invite_code"]});
    let sign_in = auth("wechat", json!({"code": code, "invite_code": agent["invite_code"]}));
    let session = shop.bench.send(sign_in.from("203.0.113.9")).await.expect(200);
    assert_eq!(session["invitation"], "TRY_LATER");
    shop.as_customer(&session, post("/api/v2/me/referrer", invitation).from("203.0.113.10")).await.expect(200);
}

/// Waits for the e-mail of a scene, and returns the token of its link.
async fn mailed_token(bench: &Bench, scene: &str) -> String {
    let page =
        bench.until(&format!("/api/v2/notifications?scene={scene}"), |page| page["data"][0]["status"] == "SENT").await;
    let mail = bench.send(get(&format!("/api/v2/notifications/{}", text(&page["data"][0]["id"])))).await.expect(200);
    let content = text(&mail["content"]["text"]);
    let fragment = content.split_once("/account#").unwrap().1.split_whitespace().next().unwrap();
    fragment.split_once('=').unwrap().1.to_owned()
}

/// lawgimenez #21: a lost telephone was the only way in.
#[tokio::test(flavor = "multi_thread")]
async fn an_address_and_a_password_are_added_later_and_a_reset_removes_the_identities_of_a_stranger() {
    let shop = WechatShop::start().await;
    let mail = json!({"service": "PREVIEW", "medium": "EMAIL", "name": "Mail"});
    shop.bench.write(post("/api/v2/notification-channels", mail)).await.expect(201);
    let ada = shop.by_wechat(user(MINI, "o1", None)).await.expect(200);
    let first_password = || auth("customer/first-password", json!({"new_password": PASSWORD}));
    shop.as_customer(&ada, first_password()).await.problem(409, "INVALID_TRANSITION");
    shop.as_customer(&ada, auth("customer/email", json!({"email": "ada@example.com"}))).await.expect(202);
    let token = mailed_token(&shop.bench, "auth.change_email").await;
    let ada = shop.as_customer(&ada, auth("customer/email/confirm", json!({"token": token}))).await.expect(200);
    let ada = shop.as_customer(&ada, first_password()).await.expect(200);
    shop.as_customer(&ada, first_password()).await.problem(409, "INVALID_TRANSITION");
    shop.as_customer(&ada, auth("customer/email", json!({"email": "ada@example.org"}))).await.expect(400);
    shop.bench
        .send(auth("customer/login", json!({"email": "ada@example.com", "password": PASSWORD})))
        .await
        .expect(200);

    let stranger = shop.bench.send(registration("bob@example.com")).await.expect(201);
    let link = shop.wechat("me/identities/wechat", user(MINI, "o2", None)).await;
    shop.as_customer(&stranger, confirmed(link, PASSWORD)).await.expect(200);
    shop.bench.send(auth("customer/password-reset", json!({"email": "bob@example.com"}))).await.expect(202);
    let chosen = json!({"token": mailed_token(&shop.bench, "auth.password_reset").await, "password": PASSWORD});
    let bob = shop.bench.send(auth("customer/password-reset/confirm", chosen)).await.expect(200);
    assert_ne!(shop.by_wechat(user(MINI, "o2", None)).await.expect(200)["customer"]["id"], bob["customer"]["id"]);
}

#[tokio::test(flavor = "multi_thread")]
async fn a_reset_by_staff_removes_the_identities_of_a_stranger_once() {
    let shop = WechatShop::start().await;
    let stranger = shop.bench.send(registration("bob@example.com")).await.expect(201);
    let link = |openid: &str| shop.wechat("me/identities/wechat", user(MINI, openid, None));
    shop.as_customer(&stranger, confirmed(link("o1").await, PASSWORD)).await.expect(200);
    let id = &stranger["customer"]["id"];
    let reset = post(&format!("/api/v2/customers/{}/reset-password", text(id)), json!({})).key("reset");
    let password = shop.bench.send(reset.clone()).await.expect(200)["password"].clone();
    assert_ne!(&shop.by_wechat(user(MINI, "o1", None)).await.expect(200)["customer"]["id"], id);

    let login = auth("customer/login", json!({"email": "bob@example.com", "password": password}));
    let bob = shop.bench.send(login).await.expect(200);
    shop.as_customer(&bob, confirmed(link("o2").await, &text(&password))).await.expect(200);
    shop.bench.send(reset).await.expect(200);
    assert_eq!(&shop.by_wechat(user(MINI, "o2", None)).await.expect(200)["customer"]["id"], id);
}
