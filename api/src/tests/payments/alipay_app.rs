//! The mini program in Alipay: its settings, sign-in, payments and messages.

use agora_fake_providers::{Brand, Outage, Quirk};

use super::*;
use crate::tests::{provider_bench::ProviderBench, rules::check_invalid};

const MINI_PROGRAM: &str = "2021000000000002";
const USER_ID: &str = "2088000000000007";

fn app(shop: &ProviderBench, app_id: &str) -> Value {
    let keys = shop.fake.keys();
    json!({"app_id": app_id, "app_private_key": keys["app_private_key"], "alipay_public_key": keys["alipay_public_key"]})
}

async fn configure(shop: &Bench, app: Value) -> Got {
    let request = ask(Method::PATCH, "/api/v2/config/sign-in").json(&json!({"alipay_app": app}));
    shop.write(request.header("if-match", "*")).await
}

async fn open_shop() -> ProviderBench {
    let shop = ProviderBench::start(Brand::Alipay).await;
    configure(&shop, app(&shop, MINI_PROGRAM)).await.expect(200);
    shop
}

async fn enter(shop: &Bench, code: &str) -> Got {
    shop.send(post("/api/v2/auth/alipay", json!({"code": code})).without("authorization")).await
}

/// Orders and pays as the customer of a session.
async fn buy<'a>(shop: &'a ProviderBench, session: &Value, sku: &str) -> (Sale<'a>, String) {
    let order = shop.place(&text(&session["customer"]["id"]), &[(sku, 1)]).await.expect(201);
    let sale = Sale { bench: shop, sku: sku.to_owned(), order_no: text(&order["order_no"]) };
    let request = sale.request(json!({"provider": "alipay", "scene": "JSAPI"}));
    let attempt = shop.write(with(request, &text(&session["access_token"]))).await.expect(201);

    let pay_no = text(&attempt["pay_no"]);
    assert_eq!(attempt["action"]["params"]["tradeNO"], shop.fake.trade(&pay_no).unwrap().transaction_id);
    assert_eq!(shop.deliver(&shop.fake.pay(&pay_no)).await.status, 200);
    assert_eq!(sale.status().await, "PAID");
    (sale, pay_no)
}

#[tokio::test(flavor = "multi_thread")]
async fn the_private_key_is_checked_kept_hidden_and_removed_with_its_app() {
    let shop = open_shop().await;
    let public = json!({"app_id": MINI_PROGRAM, "alipay_public_key": shop.fake.keys()["alipay_public_key"]});
    let saved = configure(&shop, public.clone()).await.expect(200);
    assert_eq!((&saved["alipay_app"], saved.get("encrypted_keys")), (&public, None));
    assert_eq!(shop.send(get("/api/v2/auth/methods")).await.expect(200)["alipay_app_id"], MINI_PROGRAM);
    let own_key =
        json!({"app_id": MINI_PROGRAM, "alipay_public_key": shop.fake.mismatched_keys()["alipay_public_key"]});
    check_invalid(&configure(&shop, own_key).await, "/alipay_app/alipay_public_key");

    configure(&shop, Value::Null).await.expect(200);
    enter(&shop, "ada.1").await.problem(409, "SIGN_IN_UNAVAILABLE");
    check_invalid(&configure(&shop, public).await, "/alipay_app/app_private_key");
}

/// smartwalle/alipay #166: the `open_id` of a sign-in was not read.
#[tokio::test(flavor = "multi_thread")]
async fn a_code_works_once_and_a_user_keeps_the_account_when_the_app_moves_to_open_ids() {
    let shop = open_shop().await;
    let first = enter(&shop, &format!("{USER_ID}.1")).await.expect(200);
    for code in [format!("{USER_ID}.ada.2").as_str(), "ada.3"] {
        assert_eq!(enter(&shop, code).await.expect(200)["customer"]["id"], first["customer"]["id"]);
    }
    for code in ["ada.3", "", "wrong", "ada.4&method=other"] {
        enter(&shop, code).await.problem(409, "SIGN_IN_CODE_INVALID");
    }

    let bob = text(&enter(&shop, "bob.1").await.expect(200)["access_token"]);
    let link = post("/api/v2/me/identities/alipay", json!({"code": "ada.5"}));
    shop.write(with(link, &bob)).await.problem(409, "DUPLICATE_EXTERNAL_ID");

    for (outage, code) in [(Outage::ErrorPage, "PROVIDER_UNAVAILABLE"), (Outage::BadSignature, "PROVIDER_ERROR")] {
        shop.fake.set_outage(Some(outage));
        enter(&shop, "ada.6").await.problem(502, code);
    }
}

/// JustAuth #195, casdoor #5749: the `user_id` was no longer in the response.
#[tokio::test(flavor = "multi_thread")]
async fn an_unknown_open_id_is_converted_to_find_the_account_of_its_user_id() {
    let shop = open_shop().await;
    let account = async |code: &str| enter(&shop, code).await.expect(200)["customer"]["id"].take();
    let first = account(&format!("{USER_ID}.1")).await;
    assert_eq!(account(&format!("of-{USER_ID}.2")).await, first);
    assert_ne!(account("of-2088000000000008.1").await, first);
    enter(&shop, "busy.1").await.problem(502, "PROVIDER_UNAVAILABLE");

    shop.fake.add_quirk(Quirk::WithoutIdConversion);
    assert_eq!(account(&format!("of-{USER_ID}.3")).await, first);
    assert_ne!(account("bob.1").await, first);
}

/// fzlee/alipay #128, whats-alipay #5: requests did not name the certificates. pay-java-parent #66:
/// `alipay_cert_sn` in a response broke its verification.
#[tokio::test(flavor = "multi_thread")]
async fn payments_sign_ins_and_messages_follow_a_change_to_certificates() {
    let shop = open_shop().await;
    let channel = json!({"service": "ALIPAY", "name": "Alipay"});
    let channel = text(&shop.write(post("/api/v2/notification-channels", channel)).await.expect(201)["id"]);
    let message = json!({"recipient": "ada", "template_id": "T"});
    let test_message = || post(&format!("/api/v2/notification-channels/{channel}/check"), message.clone());
    shop.fake.add_quirk(Quirk::Certificates);
    enter(&shop, "ada.1").await.problem(502, "PROVIDER_ERROR");
    shop.write(test_message()).await.expect(502);

    let mut keys = shop.fake.certificate_keys();
    keys.remove("seller_id");
    for (field, value) in [
        ("app_certificate", keys["alipay_public_key"].as_str()),
        ("app_certificate", ""),
        ("alipay_public_key", keys["app_certificate"].as_str()),
        ("alipay_root_certificate", "tea"),
    ] {
        let mut wrong = json!(keys);
        wrong[field] = json!(value);
        check_invalid(&configure(&shop, wrong).await, &format!("/alipay_app/{field}"));
    }

    configure(&shop, json!(keys)).await.expect(200);
    let account = text(&shop.send(get("/api/v2/payment-providers")).await.expect(200)["data"][0]["id"]);
    let change = ask(Method::PATCH, &format!("/api/v2/payment-providers/{account}")).json(&json!({"keys": keys}));
    shop.write(change.header("if-match", "*")).await.expect(200);
    buy(&shop, &enter(&shop, "ada.2").await.expect(200), &shop.sku("TEA", 1_000, 1).await).await;
    shop.write(test_message()).await.expect(200);

    let metrics = String::from_utf8(shop.send(get("/metrics")).await.body.to_vec()).unwrap();
    for provider in ["alipay", "alipay_mini_program"] {
        let line = format!("agora_provider_keys_expiry_timestamp_seconds{{provider=\"{provider}\"}} 4070908800");
        assert!(metrics.contains(&line), "{line}");
    }

    shop.fake.remove_quirk(Quirk::Certificates);
    configure(&shop, app(&shop, MINI_PROGRAM)).await.expect(200);
    enter(&shop, "ada.3").await.expect(200);
}

#[tokio::test(flavor = "multi_thread")]
async fn unlinking_removes_only_the_consents_of_that_platform() {
    let shop = open_shop().await;
    let password = "a long password";
    let register =
        post("/api/v2/auth/register", json!({"email": "ada@example.com", "password": password, "name": "Ada"}));
    let session = shop.send(register.without("authorization")).await.expect(201);
    let write = async |session: &Value, path: &str, body: Value| {
        shop.write(with(post(&format!("/api/v2/me/{path}"), body), &text(&session["access_token"]))).await.expect(200)
    };
    let accept_both = async |session: &Value| {
        let wechat = write(session, "wechat-subscriptions", json!({"openid": "o1", "template_ids": ["T"]})).await;
        let alipay = write(session, "alipay-subscriptions", json!({"template_ids": ["T"]})).await;
        [wechat, alipay].map(|list| list["data"][0]["remaining"].clone())
    };
    let linked = write(&session, "identities/alipay", json!({"code": "ada.1", "current_password": password})).await;
    assert_eq!(accept_both(&session).await, [1, 1]);

    let unlink = format!("identities/{}/unlink", text(&linked["data"][0]["id"]));
    let session = write(&session, &unlink, json!({"current_password": password})).await;
    assert_eq!(accept_both(&session).await, [2, 1]);
}

/// jeequan/jeepay #123 and smartwalle/alipay #170: an `open_id` has another field than a `user_id`.
/// go-pay/gopay #493 and smartwalle/alipay #222: that of another app than the paying one has a third.
#[tokio::test(flavor = "multi_thread")]
async fn each_kind_of_user_pays_and_is_refunded() {
    let shop = open_shop().await;
    let sku = shop.sku("TEA", 1_000, 3).await;
    let own_app = shop.fake.keys()["app_id"].clone();
    for (app_id, user) in [(MINI_PROGRAM, USER_ID), (MINI_PROGRAM, "ada"), (own_app.as_str(), "bob")] {
        configure(&shop, app(&shop, app_id)).await.expect(200);
        let session = enter(&shop, &format!("{user}.1")).await.expect(200);
        let (sale, pay_no) = buy(&shop, &session, &sku).await;

        sale.step("cancel", json!({})).await;
        shop.until(&path(&pay_no), |_| shop.fake.refunded_minor(&pay_no) == 1_000).await;
    }
}

/// yansongda/pay #1202: a mini program that was not bound to the merchant was reported as a wrong signature.
#[tokio::test(flavor = "multi_thread")]
async fn a_guest_pays_with_a_proof_and_an_unbound_app_fails_with_its_reason() {
    let shop = open_shop().await;
    let guest = Guest::wanting(&shop, money(2_000)).await;
    let (sale, token) = guest.order("alipay").await;
    let mut body = json!({"provider": "alipay", "scene": "JSAPI"});
    check_invalid(&shop.write(with(sale.request(body.clone()), &token)).await, "/payer/openid");

    let unbound = json!({"provider": "alipay", "scene": "JSAPI", "app_id": "2021", "payer": {"openid": "ada"}});
    let failed = reaches(&shop, &text(&sale.start_with(unbound).await["pay_no"]), "FAILED").await;
    assert!(failed.to_string().contains("insufficient-isv-permissions"), "{failed}");

    let prove = post("/api/v2/auth/alipay/openid", json!({"code": "ada.1"})).without("authorization");
    body["openid_proof"] = shop.send(prove).await.expect(200)["openid_proof"].take();
    let attempt = shop.write(with(sale.request(body), &token)).await.expect(201);
    assert_eq!([&attempt["app_id"], &attempt["action"]["type"]], [MINI_PROGRAM, "JSAPI_PARAMS"]);
}

#[tokio::test(flavor = "multi_thread")]
async fn only_a_user_who_has_accepted_a_template_gets_its_message() {
    let shop = open_shop().await;
    let channel = json!({"service": "ALIPAY", "name": "Alipay"});
    shop.write(post("/api/v2/notification-channels", channel)).await.expect(201);
    let template = json!({
        "scene": "order.paid", "medium": "ALIPAY", "language": "en",
        "provider_template_id": "T", "parameters": {"keyword1": "{{amount}}", "keyword2": "茶".repeat(51)},
    });
    shop.write(post("/api/v2/notification-templates", template)).await.expect(201);
    let sku = shop.sku("TEA", 1_000, 3).await;
    buy(&shop, &enter(&shop, "bob.1").await.expect(200), &sku).await;

    for (sent, (field, user)) in [("to_open_id", "ada"), ("to_user_id", USER_ID)].into_iter().enumerate() {
        let session = enter(&shop, &format!("{user}.1")).await.expect(200);
        let token = text(&session["access_token"]);
        let offered = shop.send(with(get("/api/v2/me/subscription-templates"), &token)).await.expect(200);
        assert_eq!(offered["data"], json!([{"medium": "ALIPAY", "scene": "order.paid", "template_id": "T"}]));
        let consent = || with(post("/api/v2/me/alipay-subscriptions", json!({"template_ids": ["T"]})), &token);
        shop.write(consent()).await.expect(200);

        buy(&shop, &session, &sku).await;
        shop.until("/api/v2/notifications?medium=ALIPAY&status=SENT", |page| page["data"][sent].is_object()).await;
        assert_eq!(shop.fake.messages()[sent][field], user);
        assert_eq!(shop.write(consent()).await.expect(200)["data"][0]["remaining"], 1);
    }
}
