//! Several apps of one merchant at WeChat Pay: their payments, openids and reports of shipments.

use agora_api_base::shared::wechat_apps::{openid_proof, wechat_apps};
use agora_domain::{
    document::ListKey,
    fulfilment::ShippingReport,
    time::{DAY_MS, Timestamp},
};
use agora_fake_providers::{Brand, FakeMessageServices, FakeOrderShipping, FakeWechatUser, Forgery, MINI_PROGRAM_ID};

use super::{options::set_options, *};
use crate::tests::{console::load, provider_bench::ProviderBench, rules::check_invalid};

const DEAD_LETTERS: &str = "/api/v2/lanes/dead-letters";

async fn add_mini_program(shop: &Bench, secret: Value) {
    let apps = json!({"wechat_apps": [{"app_id": MINI_PROGRAM_ID, "kind": "MINI_PROGRAM", "app_secret": secret}]});
    shop.write(ask(Method::PATCH, "/api/v2/config/sign-in").json(&apps).header("if-match", "*")).await.expect(200);
}

/// Links a mini program to the merchant, and signs in its user `oMEMBER`.
pub(super) async fn sign_in_member(shop: &ProviderBench, wechat: &FakeMessageServices) -> Value {
    set_options(shop, json!({"app_ids": [MINI_PROGRAM_ID]})).await.expect(200);
    add_mini_program(shop, wechat.settings("WECHAT")["app_secret"].clone()).await;
    let user = FakeWechatUser { app_id: MINI_PROGRAM_ID.into(), openid: "oMEMBER".into(), ..FakeWechatUser::default() };
    let code = wechat.deliveries().users.code_for(user);
    shop.send(post("/api/v2/auth/wechat", json!({"code": code})).without("authorization")).await.expect(200)
}

/// github.com/JeffreySu/WeiXinMPSDK/issues/2809 and go-pay/gopay/issues/306: the second app got the AppID of the
/// first. github.com/binarywang/weixin-java-pay-demo/issues/127: its callbacks found no account.
#[tokio::test(flavor = "multi_thread")]
async fn a_payment_is_signed_and_confirmed_for_the_app_that_it_names() {
    let shop = ProviderBench::start(Brand::Wechat).await;
    let sale = Sale::of(&shop, 1_000).await;
    let request = |app_id: Value| json!({"provider": "wechat", "payer": {"openid": "oBUYER"}, "app_id": app_id});
    let refused = shop.write(sale.request(request(json!(MINI_PROGRAM_ID)))).await;
    assert_eq!(refused.problem(409, "PAYMENT_METHOD_UNAVAILABLE")["details"]["reason"], "APP");
    check_invalid(&set_options(&shop, json!({"app_ids": ["1900000001"]})).await, "/options/app_ids/0");
    let unlinked = json!({"shipping_app_ids": [MINI_PROGRAM_ID]});
    check_invalid(&set_options(&shop, unlinked).await, "/options/shipping_app_ids/0");
    set_options(&shop, json!({"app_ids": [MINI_PROGRAM_ID]})).await.expect(200);

    let own_app = json!(shop.fake.keys()["app_id"]);
    let first = sale.start_with(request(Value::Null)).await;
    assert_eq!((first.get("app_id"), &first["action"]["params"]["appId"]), (None, &own_app));
    assert_eq!(sale.start_with(request(own_app)).await["id"], first["id"]);
    let second = sale.start_with(request(json!(MINI_PROGRAM_ID))).await;
    assert_eq!([&second["app_id"], &second["action"]["params"]["appId"]], [MINI_PROGRAM_ID; 2]);
    let pay_no = text(&second["pay_no"]);
    assert_eq!(shop.fake.trade(&pay_no).unwrap().app_id, MINI_PROGRAM_ID);
    assert_eq!(shop.deliver(&shop.fake.forged(&pay_no, Forgery::OtherApp)).await.status, 400);
    assert_eq!(shop.deliver(&shop.fake.pay(&pay_no)).await.status, 200);
    assert_eq!(sale.status().await, "PAID");
}

/// github.com/Pay-Group/best-pay-sdk/issues/30 and helei112g/payment/issues/123: an openid was sent with another AppID.
#[tokio::test(flavor = "multi_thread")]
async fn the_openid_comes_with_its_app_from_the_sign_in_or_from_a_proof() {
    let wechat = FakeMessageServices::start();
    let shop = ProviderBench::with_wechat_apps(wechat.url()).await;
    let payer_of = |attempt: Value| {
        let trade = shop.fake.trade(&text(&attempt["pay_no"])).unwrap();
        [trade.app_id, trade.openid.unwrap()]
    };
    let jsapi = || json!({"provider": "wechat", "scene": "JSAPI"});

    let member = sign_in_member(&shop, &wechat).await;
    let sku = shop.sku("TEA", 1_000, 1).await;
    let order = shop.place(&text(&member["customer"]["id"]), &[(&sku, 1)]).await.expect(201);
    let sale = Sale { bench: &shop, sku, order_no: text(&order["order_no"]) };
    let attempt = shop.write(with(sale.request(jsapi()), &text(&member["access_token"]))).await.expect(201);
    assert_eq!(payer_of(attempt), [MINI_PROGRAM_ID, "oMEMBER"]);
    let elsewhere = json!({"provider": "wechat", "scene": "JSAPI", "app_id": shop.fake.keys()["app_id"]});
    check_invalid(&shop.write(sale.request(elsewhere)).await, "/payer/openid");

    let guest = Guest::wanting(&shop, money(2_000)).await;
    let (sale, token) = guest.order("wechat").await;
    let pay = |body: Value| shop.write(with(sale.request(body), &token));
    let refused = pay(jsapi()).await;
    check_invalid(&refused, "/payer/openid");
    assert!(text(&refused.json()["errors"][0]["message"]).contains("openid_proof"));
    check_invalid(&pay(json!({"provider": "wechat", "openid_proof": "guessed"})).await, "/openid_proof");
    let proof = openid_proof(&shop.state, MINI_PROGRAM_ID, "oGUEST");
    let attempt = pay(json!({"provider": "wechat", "openid_proof": proof})).await.expect(201);
    assert_eq!(payer_of(attempt), [MINI_PROGRAM_ID, "oGUEST"]);
}

#[tokio::test(flavor = "multi_thread")]
async fn a_guest_who_pays_with_the_openid_of_the_agent_flags_the_commission() {
    let wechat = FakeMessageServices::start();
    let shop = ProviderBench::with_wechat_apps(wechat.url()).await;
    let member = sign_in_member(&shop, &wechat).await;
    let agent = shop.write(post("/api/v2/agents", json!({"customer_id": member["customer"]["id"]}))).await.expect(201);
    for (price, openid, flags) in [(1_000, "oMEMBER", json!(["OWN_PAYER"])), (2_000, "oGUEST", Value::Null)] {
        let guest = Guest::wanting(&shop, money(price)).await;
        let cart = ask(Method::PATCH, &format!("/api/v2/carts/{}", text(&guest.cart["id"])));
        shop.write(with(cart.json(&json!({"invite_code": agent["invite_code"]})), &guest.token)).await.expect(200);
        let (sale, token) = guest.order("wechat").await;
        let proof = openid_proof(&shop.state, MINI_PROGRAM_ID, openid);
        let request = sale.request(json!({"provider": "wechat", "openid_proof": proof}));
        let attempt = shop.write(with(request, &token)).await.expect(201);
        assert_eq!(shop.deliver(&shop.fake.pay(&text(&attempt["pay_no"]))).await.status, 200);
        let path = format!("/api/v2/commissions?order_no={}", sale.order_no);
        assert_eq!(shop.until(&path, |page| page["data"][0].is_object()).await["data"][0]["flags"], flags);
    }
}

/// github.com/guchengwuyue/yshop-crm/issues/28: shipments did not reach WeChat.
#[tokio::test(flavor = "multi_thread")]
async fn shipments_of_a_mini_program_reach_wechat_or_the_dead_letters() {
    let wechat = FakeOrderShipping::start();
    let shop = ProviderBench::with_wechat_apps(wechat.url()).await;
    set_options(&shop, json!({"app_ids": [MINI_PROGRAM_ID], "shipping_app_ids": [MINI_PROGRAM_ID]})).await.expect(200);
    add_mini_program(&shop, json!(FakeOrderShipping::APP_SECRET)).await;
    let (sku, mut sales) = (shop.sku("TEA", 1_000, 6).await, Vec::new());
    for app_id in [None, Some(MINI_PROGRAM_ID), Some(MINI_PROGRAM_ID)] {
        let order = shop.place(&shop.account(0).await, &[(&sku, 2)]).await.expect(201);
        let sale = Sale { bench: &shop, sku: sku.clone(), order_no: text(&order["order_no"]) };
        let attempt =
            sale.start_with(json!({"provider": "wechat", "payer": {"openid": "oBUYER"}, "app_id": app_id})).await;
        let pay_no = text(&attempt["pay_no"]);
        assert_eq!(shop.deliver(&shop.fake.pay(&pay_no)).await.status, 200);
        let transaction = shop.fake.trade(&pay_no).unwrap().transaction_id;
        wechat.books().trades.insert(transaction.clone(), Vec::new());
        sales.push((sale, transaction));
    }
    let reports = |at: usize| wechat.books().trades[&sales[at].1].clone();
    let send = |carrier: &str, number: &str| {
        let lines = json!([{"line_id": 1, "qty": 1}]);
        let parcel =
            json!({"order_no": sales[1].0.order_no, "lines": lines, "carrier": carrier, "tracking_no": number});
        shop.write(post("/api/v2/shipments", parcel))
    };
    let has_letter = |page: &Value| page["data"][0]["lane"] == "wechat_shipping";

    sales[0].0.step("ship", json!({})).await;
    send("中通", "1").await.expect(201);
    shop.until(DEAD_LETTERS, |_| reports(1).len() == 1).await;
    check_fields(&reports(1)[0], json!({"delivery_mode": 2, "is_all_delivered": false}));
    let second = text(&send("pigeon", "2").await.expect(201)["id"]);
    let letters = shop.until(DEAD_LETTERS, has_letter).await;
    assert!(text(&letters["data"][0]["last_error"]).contains("pigeon"), "{letters}");
    let corrected = json!({"carrier": "yto", "tracking_no": "2"});
    shop.write(post(&format!("/api/v2/shipments/{second}/correct"), corrected)).await.expect(200);
    shop.until(DEAD_LETTERS, |_| reports(1).len() == 2).await;
    check_fields(&reports(1)[1], json!({"delivery_mode": 2, "is_all_delivered": true}));
    assert_eq!(reports(1)[1]["shipping_list"][1]["express_company"], "YTO");

    wechat.books().next_error = Some(10_060_004);
    sales[2].0.step("ship", json!({})).await;
    let letter = text(&shop.until(DEAD_LETTERS, has_letter).await["data"][0]["id"]);
    shop.write(post(&format!("{DEAD_LETTERS}/{letter}/redeliver"), json!({}))).await.expect(200);
    shop.until(DEAD_LETTERS, |_| reports(2).len() == 1).await;
    assert_eq!((&reports(2)[0]["logistics_type"], reports(0).len()), (&json!(4), 0));

    // Without the option, a parcel no longer leads to the reports of its order.
    set_options(&shop, json!({"app_ids": [MINI_PROGRAM_ID], "shipping_app_ids": []})).await.expect(200);
    let revisions = || {
        let view = shop.state.shop.read_local().unwrap();
        let ids: Vec<_> = view.document_ids::<ShippingReport>(ListKey::ALL, None, false).collect();
        let revision =
            |id| view.document::<ShippingReport>(id).unwrap().unwrap().read::<ShippingReport>().unwrap().revision;
        ids.into_iter().map(|id| revision(id.unwrap())).sum::<u32>()
    };
    let (before, corrected) = (revisions(), json!({"carrier": "yto", "tracking_no": "3"}));
    shop.write(post(&format!("/api/v2/shipments/{second}/correct"), corrected)).await.expect(200);
    assert_eq!(revisions(), before);
}

/// easywechat #1002: the signed scheme came from the request. codcodog/Blog #37: one signature served all pages.
#[tokio::test(flavor = "multi_thread")]
async fn pages_of_the_shop_are_signed_as_in_wechats_example() {
    let wechat = FakeOrderShipping::start();
    let shop = ProviderBench::with_wechat_apps(wechat.url()).await;
    let app =
        json!({"app_id": MINI_PROGRAM_ID, "kind": "OFFICIAL_ACCOUNT", "app_secret": FakeOrderShipping::APP_SECRET});
    for (path, body) in [
        ("/api/v2/settings", json!({"public_url": "https://shop.example"})),
        ("/api/v2/config/sign-in", json!({"wechat_apps": [app]})),
    ] {
        shop.write(ask(Method::PATCH, path).json(&body).header("if-match", "*")).await.expect(200);
    }
    let sign = |path: &str| post("/api/v2/auth/wechat/js-config", json!({"path": path})).without("authorization");
    shop.send(sign("/agent")).await.expect(200);
    let config = shop.send(sign("/agent?lang=en").header("x-forwarded-proto", "http")).await.expect(200);
    check_invalid(&shop.send(sign(".other.example/")).await, "/path");

    let client = wechat_apps(&shop.state, &shop.state.shop.read_local().unwrap()).unwrap().remove(0).client;
    let example = client.page_config("http://mp.weixin.qq.com?params=value", "Wm3WZYTPz0wzccnW", 1_414_587_457_000);
    assert_eq!(json!(example.await.unwrap())["signature"], "0f9de62fce790f9a083d5c99e95740ceb90c27ed");

    let nonce = text(&config["nonceStr"]);
    let signed_ms = config["timestamp"].as_i64().unwrap() * 1_000;
    let expected = client.page_config("https://shop.example/agent?lang=en", &nonce, signed_ms).await.unwrap();
    assert_eq!(json!(expected), config);
    assert_eq!(wechat.books().issued_tickets, 1);
}

/// wechatpay-java #330: a web page could not open the confirmation of a transfer.
#[tokio::test(flavor = "multi_thread")]
async fn only_the_agents_portal_may_load_wechats_script() {
    let bench = Bench::start().await;
    for (path, may_load) in [("/agent", true), ("/checkout", false), ("/", false)] {
        let got = load(&bench, Method::GET, path, &[]).await;
        assert_eq!(got.header("content-security-policy").unwrap().contains("jweixin"), may_load, "{path}");
    }
}

async fn reporting_shop(wechat: &FakeOrderShipping) -> ProviderBench {
    let shop = ProviderBench::with_wechat_apps(wechat.url()).await;
    set_options(&shop, json!({"app_ids": [MINI_PROGRAM_ID], "shipping_app_ids": [MINI_PROGRAM_ID]})).await.expect(200);
    add_mini_program(&shop, json!(FakeOrderShipping::APP_SECRET)).await;
    shop
}

/// Pays what is due in the mini program. Returns the transaction id.
async fn pay_in_mini_program(shop: &ProviderBench, wechat: &FakeOrderShipping, sale: &Sale<'_>) -> String {
    let request = json!({"provider": "wechat", "payer": {"openid": "oBUYER"}, "app_id": MINI_PROGRAM_ID});
    let pay_no = text(&sale.start_with(request).await["pay_no"]);
    let callback = shop.fake.pay(&pay_no);
    let transaction = shop.fake.trade(&pay_no).unwrap().transaction_id;
    wechat.books().trades.insert(transaction.clone(), Vec::new());
    assert_eq!(shop.deliver(&callback).await.status, 200);
    transaction
}

/// Waits until there are reports, and none is due or a dead letter.
async fn reports_settled(shop: &ProviderBench) {
    let are_idle = |_: &Value| {
        let view = shop.state.shop.read_local().unwrap();
        let reports = view.documents::<ShippingReport>(ListKey::ALL, None, 10).unwrap().items;
        !reports.is_empty() && reports.iter().all(|report| report.read::<ShippingReport>().unwrap().calls.is_idle())
    };
    shop.until(DEAD_LETTERS, are_idle).await;
}

#[tokio::test(flavor = "multi_thread")]
async fn a_presale_is_declared_if_it_ships_more_than_fifteen_days_after_its_payment() {
    for (balance_days, declared_days) in [(5, None), (30, Some(37)), (340, Some(329))] {
        let wechat = FakeOrderShipping::start();
        let shop = reporting_shop(&wechat).await;
        let start_ms = shop.state.shop.wall_ms();
        let presale = json!({
            "code": "PRE", "type": "PRESALE", "deposit_minor": 1_000, "worth_minor": 1_000, "missed": "FORFEIT",
            "balance_starts_at": Timestamp::clamped(start_ms + DAY_MS),
            "balance_ends_at": Timestamp::clamped(start_ms + balance_days * DAY_MS),
        });
        shop.write(post("/api/v2/promotions", presale)).await.expect(201);

        let transaction = pay_in_mini_program(&shop, &wechat, &Sale::of(&shop, 5_000).await).await;
        reports_settled(&shop).await;

        let declared = wechat.books().presales.clone();
        let days = |one: &Value| (one["delay_to"].as_i64().unwrap() * 1_000 - start_ms + DAY_MS / 2) / DAY_MS;
        assert_eq!(declared.iter().map(days).collect::<Vec<i64>>(), Vec::from_iter(declared_days));
        assert!(declared.iter().all(|one| one["order_id"] == transaction && one["type"] == 1), "{declared:?}");
        assert!(wechat.books().trades[&transaction].is_empty(), "nothing is shipped yet");
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn a_delivery_lets_wechat_remind_the_buyer_and_a_used_reminder_is_no_dead_letter() {
    let wechat = FakeOrderShipping::start();
    let shop = reporting_shop(&wechat).await;
    for (price, is_used) in [(1_000, false), (2_000, true)] {
        let sale = Sale::of(&shop, price).await;
        let transaction = pay_in_mini_program(&shop, &wechat, &sale).await;
        let parcel = json!({"order_no": sale.order_no, "carrier": "zto", "tracking_no": price.to_string()});
        let id = text(&shop.write(post("/api/v2/shipments", parcel)).await.expect(201)["id"]);
        reports_settled(&shop).await;
        assert!(wechat.books().reminders.is_empty());

        wechat.books().reminders.extend(is_used.then(|| json!({"transaction_id": transaction})));
        shop.write(post(&format!("/api/v2/shipments/{id}/events"), json!({"status": "DELIVERED"}))).await.expect(200);
        reports_settled(&shop).await;

        let reminder = wechat.books().reminders.pop().unwrap();
        let age_s = shop.state.shop.wall_ms() / 1_000 - reminder["received_time"].as_i64().unwrap();
        assert!(reminder["transaction_id"] == transaction && age_s.abs() < 3_600, "{reminder}");
        assert_eq!(wechat.books().trades[&transaction].len(), 1, "the one correction is left");
    }
}
