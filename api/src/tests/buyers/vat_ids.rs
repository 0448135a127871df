//! Buyers who pay no tax: businesses whose VAT id an imitation of VIES or HMRC confirms, and exempt customers.

use std::time::Duration;

use parking_lot::Mutex;

use super::*;
use crate::tests::agents::commissions::reviewer;

const CHECKS: &str = "/api/v2/vat-checks";
const GROSS: i64 = 11_900;
const NET: i64 = 10_000;

/// The last two digits of a number choose the response.
#[derive(Default)]
struct FakeVies {
    requests: Vec<Value>,
    has_recovered: bool,
}

impl FakeVies {
    /// Returns `None` for no response at all.
    fn respond(&mut self, request: &Value) -> Option<(u16, String)> {
        self.requests.push(request.clone());
        let number = text(&request["vatNumber"]);
        let error = |code: &str| json!({"actionSucceed": false, "errorWrappers": [{"error": code}]});
        let mut body = json!({"countryCode": request["countryCode"], "vatNumber": number, "valid": true,
            "name": "Lampes SARL", "address": "---"});
        let has_requester = request["requesterMemberStateCode"] == "DE" && request["requesterNumber"] == "811111111";
        body["requestIdentifier"] = json!(if has_requester { "WAPI7" } else { "" });

        match &number[number.len() - 2..] {
            "01" => body["valid"] = json!(false),
            "02" => body = error("INVALID_INPUT"),
            "03" if has_requester => body = error("INVALID_REQUESTER_INFO"),
            _ if self.has_recovered => {}
            "10" => body = error("MS_MAX_CONCURRENT_REQ"),
            "11" => body = json!({"valid": false, "userError": "MS_UNAVAILABLE"}),
            "12" => body["valid"] = json!("true"),
            "13" => body["vatNumber"] = json!("1"),
            "14" => return Some((200, "<html>Maintenance</html>".to_owned())),
            "15" => return Some((503, body.to_string())),
            "16" => return None,
            _ => {}
        }
        Some((200, body.to_string()))
    }
}

/// The last two digits of a number choose the response. Only the latest token is valid.
#[derive(Default)]
struct FakeHmrc {
    token: u32,
    has_recovered: bool,
}

impl FakeHmrc {
    fn respond(&mut self, path: &str, headers: &http::HeaderMap, form: &str) -> (u16, Value) {
        if path == "/oauth/token" {
            assert_eq!(form, "grant_type=client_credentials&scope=read%3Avat&client_id=shop&client_secret=a%26b");
            self.token += 1;
            return (200, json!({"access_token": self.token.to_string(), "expires_in": 14_400}));
        }

        assert_eq!(headers["accept"], "application/vnd.hmrc.2.0+json");
        if headers["authorization"] != format!("Bearer {}", self.token).as_str() {
            return (401, json!({"code": "INVALID_CREDENTIALS"}));
        }

        let numbers = path.strip_prefix("/organisations/vat/check-vat-number/lookup/").unwrap();
        let number = numbers.trim_end_matches("/999999973");
        let has_requester = number != numbers;
        let target = json!({"name": "The Lamps PLC", "vatNumber": number, "address": {"line1": "Road 1"}});
        let body = json!({"target": target, "consultationNumber": has_requester.then_some("ypA7")});
        match &number[number.len() - 2..] {
            "01" => (404, json!({"code": "NOT_FOUND"})),
            "03" if has_requester => (403, json!({"code": "INVALID_REQUEST"})),
            _ if self.has_recovered => (200, body),
            "10" => (404, json!({"code": "MATCHING_RESOURCE_NOT_FOUND"})),
            "11" => (500, body),
            "12" => (200, json!({"target": {"vatNumber": "222222222"}})),
            "13" => (401, json!({"code": "INVALID_CREDENTIALS"})),
            _ => (200, body),
        }
    }
}

/// A German shop with a lamp at 119.00.
struct LampShop {
    bench: Bench,
    vies: Arc<Mutex<FakeVies>>,
    hmrc: Arc<Mutex<FakeHmrc>>,
    lamp: String,
    account: String,
}

fn put(path: &str, body: Value) -> Ask {
    ask(Method::PUT, path).json(&body).header("if-match", "*")
}

fn address_in(country: &str) -> Value {
    let postcode = if country == "GB" { "N1 9GU" } else { "75001" };
    json!({"name": "Ada", "country": country, "city": "Town", "line1": "Road 1", "postal_code": postcode})
}

fn total(order: &Value) -> &Value {
    &order["totals"]["grand_total"]["amount"]
}

fn below(order: &Value, path: &str) -> String {
    format!("/api/v2/orders/{}/{path}", text(&order["order_no"]))
}

impl LampShop {
    async fn start() -> Self {
        let vies = Arc::new(Mutex::new(FakeVies::default()));
        let shared = Arc::clone(&vies);
        let handler = axum::routing::post(move |body: String| {
            let response = shared.lock().respond(&serde_json::from_str(&body).unwrap());
            async move {
                if response.is_none() {
                    std::future::pending::<()>().await;
                }
                let (status, body) = response.unwrap();
                (http::StatusCode::from_u16(status).unwrap(), body)
            }
        });
        let router = axum::Router::new().route("/taxation_customs/vies/rest-api/check-vat-number", handler);

        let hmrc = Arc::new(Mutex::new(FakeHmrc::default()));
        let shared = Arc::clone(&hmrc);
        let router = router.fallback(move |uri: http::Uri, headers: http::HeaderMap, form: String| {
            let (status, body) = shared.lock().respond(uri.path(), &headers, &form);
            std::future::ready((http::StatusCode::from_u16(status).unwrap(), body.to_string()))
        });

        let listener = tokio::net::TcpListener::bind("127.0.0.1:0").await.unwrap();
        let mut config = ApiConfig::default();
        config.notifications.preview = true;
        config.services.vies = format!("http://{}", listener.local_addr().unwrap());
        config.services.hmrc = crate::HmrcAccess {
            origin: config.services.vies.clone(),
            client_id: "shop".to_owned(),
            client_secret: "a&b".to_owned(),
            own_number: "999999973".to_owned(),
        };
        tokio::spawn(async move { axum::serve(listener, router).await });

        let bench = Bench::with(config).await;
        let rates = json!([{"country": "DE", "rate_ppm": 190_000}, {"country": "GB", "rate_ppm": 200_000}]);
        let classes = json!([{"code": "standard", "rates": rates}]);
        let policy = json!({"members": ["DE", "FR", "ES", "GR", "XI"], "deduct_tax": true});
        for setting in [
            put("/api/v2/config/trade", json!({"country": "DE"})),
            patch("/api/v2/config/checkout", 1, json!({"payment_methods": ["balance", "mock"]})),
            put("/api/v2/config/tax", json!({"classes": classes, "policy": policy})),
            put("/api/v2/config/invoices", json!({"vat_id": "DE811111111"})),
        ] {
            bench.write(setting).await.expect(200);
        }
        let lamp = bench.sku("LAMP", GROSS, 100).await;
        let account = bench.account(1_000_000).await;
        Self { bench, vies, hmrc, lamp, account }
    }

    async fn sell(&self, country: &str, vat_id: &str) -> Value {
        self.sell_to(country, json!({"vat_id": vat_id})).await
    }

    async fn sell_to(&self, country: &str, billing: Value) -> Value {
        let mut body = order(&self.account, &[(&self.lamp, 1)]);
        body["address"] = address_in(country);
        body["billing"] = billing;
        self.bench.write(post("/api/v2/orders", body)).await.expect(201)
    }

    async fn check_of(&self, order: &Value) -> Value {
        self.bench.send(get(&below(order, "billing"))).await.expect(200)["vat_check"].clone()
    }

    async fn until_follow_up(&self, order: &Value, expected: Value) {
        for _ in 0..1_200 {
            if self.check_of(order).await["follow_up"] == expected {
                return;
            }
            tokio::time::sleep(Duration::from_millis(50)).await;
        }
        panic!("expected {expected}: {}", self.check_of(order).await);
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn only_a_confirmed_id_removes_the_tax_and_no_answer_of_vies_prevents_an_order() {
    let shop = LampShop::start().await;
    let first = shop.sell("FR", "FR11111111100").await;
    assert_eq!(shop.check_of(&first).await["consultation_number"], "WAPI7");

    for (country, vat_id, result, expected) in [
        ("FR", "fr 11.111-111100", "VALID", NET),  // chargebee/chargebee-js-wrappers#154
        ("ES", "FR11111111100", "VALID", NET),     // NKoonen/vatchecker#40
        ("DE", "FR11111111100", "VALID", GROSS),   // NKoonen/vatchecker#29
        ("FR", "", "", GROSS),                     // NKoonen/vatchecker#2
        ("FR", "DE111111100", "", GROSS),          // NKoonen/vatchecker#27
        ("FR", "GB111111100", "", GROSS),          // craftcms/commerce#3808
        ("GR", "EL111111100", "VALID", NET),       // magento/magento2#6960
        ("GR", "GR111111100", "VALID", NET),       // arthurdejong/python-stdnum#256
        ("FR", "XI111111100", "VALID", NET),       // valeriansaliou/node-sales-tax#51
        ("FR", "FR11111111101", "INVALID", GROSS), // nopSolutions/nopCommerce#1962
        ("FR", "FR11111111102", "INVALID", GROSS),
        ("FR", "FR11111111103", "VALID", NET),
        ("FR", "FR11111111110", "UNAVAILABLE", GROSS),
        ("FR", "FR11111111111", "UNAVAILABLE", GROSS),
        ("FR", "FR11111111112", "UNAVAILABLE", GROSS),
        ("FR", "FR11111111113", "UNAVAILABLE", GROSS),
        ("FR", "FR11111111114", "UNAVAILABLE", GROSS),
        ("FR", "FR11111111115", "UNAVAILABLE", GROSS),
        ("FR", "FR11111111116", "UNAVAILABLE", GROSS), // magento/magento2#1251
    ] {
        let placed = shop.sell(country, vat_id).await;
        assert_eq!(*total(&placed), expected, "{vat_id} to {country}");
        assert_eq!(shop.check_of(&placed).await["result"].as_str().unwrap_or_default(), result, "{vat_id}");
    }

    let requests = Value::from(shop.vies.lock().requests[..4].to_vec());
    assert_eq!(
        column(&requests, "countryCode"),
        json!(["FR", "EL", "EL", "XI"]),
        "each spelling of a prefix is asked for once"
    );
    let metrics = shop.bench.state.metrics_page();
    assert!(metrics.contains("agora_vies_answers_total{register=\"vies\"} 7\n"));
    assert!(!metrics.contains("agora_vies_failures_total{register=\"vies\"} 0"));
}

#[tokio::test(flavor = "multi_thread")]
async fn hmrc_confirms_a_british_business_at_the_checkout_or_after_an_outage() {
    let shop = LampShop::start().await;
    let bench = &shop.bench;
    bench.change_tax_policy(json!({"collects_in": [{"place": "GB"}]})).await;
    let sell =
        async |country: &str, vat_id: &str| shop.sell_to(country, json!({"company": "Lamps", "vat_id": vat_id})).await;

    let stranger = shop.sell_to("GB", json!({"company": "The Bikes PLC", "vat_id": "GB111111100"})).await;
    let check = shop.check_of(&stranger).await;
    assert_eq!(json!([check["consultation_number"], check["follow_up"]]), json!(["ypA7", "NAME"]));
    let answer = bench.send(post(&below(&stranger, "vat-check"), json!({}))).await.expect(200);
    assert_eq!(answer["holder"], "The Lamps PLC, Road 1");
    assert_eq!(shop.hmrc.lock().token, 1, "one token serves until it expires");
    shop.hmrc.lock().token += 1;

    for (country, vat_id, expected) in [
        ("GB", "gb 340 8043 29", NET), // koblas/stdnum-js#37
        ("GB", "GB111111100200", NET), // govuk-pay/pay-selfservice#1374
        ("GB", "GB111111103", NET),
        ("GB", "GB111111101", GROSS),
        ("FR", "GB111111100", GROSS),
    ] {
        assert_eq!(*total(&sell(country, vat_id).await), expected, "{vat_id} to {country}");
    }
    for (vat_id, result) in [
        ("GB111111101", "INVALID"),
        ("GB1111100", "INVALID"),       // strangerstudios/pmpro-vat-tax#45
        ("GBGD001", "UNAVAILABLE"),     // govuk-pay/pay-selfservice#1374
        ("GB111111110", "UNAVAILABLE"), // hmrc/vat-api#1027
        ("GB111111111", "UNAVAILABLE"),
        ("GB111111112", "UNAVAILABLE"),
        ("GB111111113", "UNAVAILABLE"), // hmrc/income-tax-mtd-changelog#476
        ("XI111111100", "VALID"),       // taxjar/vat_check#6
    ] {
        assert_eq!(bench.send(post(CHECKS, json!({"vat_id": vat_id}))).await.expect(200)["result"], result, "{vat_id}");
    }
    // ibericode/vat#49 and #71, yolk/valvat#99: British numbers were sent to VIES.
    assert_eq!(shop.vies.lock().requests.len(), 1);
    assert!(bench.state.metrics_page().contains("agora_vies_failures_total{register=\"hmrc\"} 4\n"));

    let late = sell("GB", "GB111111110").await;
    assert_eq!(json!([total(&late), shop.check_of(&late).await["follow_up"]]), json!([GROSS, "RETRY"]));

    shop.hmrc.lock().has_recovered = true;
    shop.until_follow_up(&late, json!("REVIEW")).await;
    assert_eq!(shop.check_of(&late).await["result"], "VALID");
}

#[tokio::test(flavor = "multi_thread")]
async fn a_tax_free_order_under_another_name_than_the_registered_one_is_a_task() {
    let shop = LampShop::start().await;
    let bench = &shop.bench;
    let sell = async |country: &str, company: &str| {
        shop.sell_to(country, json!({"company": company, "vat_id": "FR11111111100"})).await
    };
    sell("FR", "S.A.R.L. LAMPÉS").await;
    sell("DE", "Vélos SARL").await;
    let accepted = sell("FR", "Vélos SARL").await;
    let cancelled = sell("FR", "Vélos").await;
    assert_eq!(*total(&accepted), NET);
    assert_eq!(column(&bench.send(get(CHECKS)).await.expect(200)["data"], "follow_up"), json!(["NAME", "NAME"]));

    bench.write(post(&below(&accepted, "vat-check/dismiss"), json!({}))).await.expect(200);
    bench.write(post(&below(&cancelled, "cancel"), json!({}))).await.expect(200);
    bench.until(CHECKS, |page| page["data"] == json!([])).await;
    let mailed = bench.send(get("/api/v2/changes?types=billing.vat_check.dismissed")).await.expect(200);
    assert_eq!(mailed["data"], json!([]));
}

#[tokio::test(flavor = "multi_thread")]
async fn a_late_confirmation_is_a_task_until_staff_refund_or_keep_the_tax() {
    let shop = LampShop::start().await;
    let bench = &shop.bench;
    let refunded = shop.sell("FR", "FR11111111110").await;
    let kept = shop.sell("FR", "FR11111111110").await;
    let domestic = shop.sell("DE", "FR11111111110").await;
    assert_eq!(shop.check_of(&kept).await["follow_up"], "RETRY");

    shop.vies.lock().has_recovered = true;
    for (placed, expected) in [(&refunded, json!("REVIEW")), (&kept, json!("REVIEW")), (&domestic, Value::Null)] {
        shop.until_follow_up(placed, expected).await;
    }
    assert_eq!(column(&bench.send(get(CHECKS)).await.expect(200)["data"], "result"), json!(["VALID", "VALID"]));
    assert_eq!(bench.send(get("/api/v2/reports/tasks")).await.expect(200)["vat_checks_to_review"], 2);

    bench.write(post(&below(&kept, "vat-check/dismiss"), json!({}))).await.expect(200);
    bench.write(post(&below(&refunded, "pay"), json!({"provider": "balance"}))).await.expect(200);
    let unrefunded = bench.write(post(&below(&refunded, "correct-tax"), json!({}))).await;
    assert_eq!(unrefunded.problem(409, "INVALID_TRANSITION")["details"]["reason"], "REFUND_DUE");
    bench.write(post(&below(&refunded, "correct-tax"), json!({"refund": true}))).await.expect(200);
    shop.until_follow_up(&refunded, Value::Null).await;
    assert_eq!(bench.send(get(&below(&refunded, "billing"))).await.expect(200)["order"]["gross_minor"], NET);
    assert_eq!(bench.send(get(CHECKS)).await.expect(200)["data"], json!([]));

    let addition = post(&below(&refunded, "lines:add"), json!({"items": items(&[(&shop.lamp, 1)])}));
    let added = bench.write(addition).await.expect(201);
    assert_eq!(json!([total(&added), shop.check_of(&added).await["result"]]), json!([NET, "VALID"]));

    // The result for one id does not count for another, and staff can have the new one checked.
    bench.write(put(&below(&kept, "billing"), json!({"vat_id": "FR22222222200"}))).await.expect(200);
    assert_eq!(shop.check_of(&kept).await, Value::Null);
    let answer = bench.send(post(&below(&kept, "vat-check"), json!({}))).await.expect(200);
    assert_eq!(answer, json!({"result": "VALID", "holder": "Lampes SARL"}));
    assert_eq!(shop.check_of(&kept).await["follow_up"], "REVIEW");
}

// nopSolutions/nopCommerce#372: a guest could not give a VAT id.
#[tokio::test(flavor = "multi_thread")]
async fn a_guest_with_too_many_checks_still_orders_and_is_checked_later() {
    let shop = LampShop::start().await;
    let guest = Shopper::guest(&shop.bench).await;
    guest.put(&shop.lamp, 1).await;
    let question = |vat_id: &str| post(CHECKS, json!({"vat_id": vat_id})).from("192.0.2.7");

    // shopware/shopware#4444: an id without its country was accepted.
    assert_eq!(guest.send(question("111111100")).await.expect(400)["errors"][0]["pointer"], "/vat_id");
    for number in 0..30 {
        let answer = guest.send(question(&format!("FR{number:09}00"))).await.expect(200);
        assert_eq!(answer, json!({"result": "VALID", "holder": null}));
    }
    guest.send(question("FR11111111100")).await.problem(429, "RATE_LIMITED");

    let mut details = as_guest();
    details["address"] = address_in("FR");
    details["billing"] = json!({"vat_id": "FR11111111100"});
    let placed = guest.send(guest.checkout(details).from("192.0.2.7")).await.expect(201);
    assert_eq!(*total(&placed), GROSS);
    shop.until_follow_up(&placed, json!("REVIEW")).await;

    shop.bench.write(post(&below(&placed, "vat-check/dismiss"), json!({}))).await.expect(200);
    shop.bench.write(put(&below(&placed, "billing"), json!({"vat_id": "FR11111111101"}))).await.expect(200);
    shop.bench.send(post(&below(&placed, "vat-check"), json!({"confirmed_by_hand": "Letter 7"}))).await.expect(200);
    let own = shop.bench.send(with(get(&below(&placed, "billing")), &text(&placed["order_token"]))).await.expect(200);
    assert_eq!(json!([own["vat_check"]["result"], own["vat_check"]["confirmed_by_hand"]]), json!(["VALID", null]));

    let exemption = json!({"tax_exemptions": [{"place": "DE", "certificate": "4711"}]});
    let of_guest = change(&format!("/api/v2/customers/{}", text(&placed["user_id"])), exemption);
    shop.bench.write(of_guest).await.problem(409, "INVALID_TRANSITION");

    let agent = post("/api/v2/agents", json!({"customer_id": placed["user_id"], "tier": "GOLD"}));
    assert_eq!(shop.bench.write(agent).await.problem(409, "INVALID_TRANSITION")["details"]["reason"], "GUEST");
}

#[tokio::test(flavor = "multi_thread")]
async fn an_exemption_applies_in_its_place_until_it_ends() {
    let shop = LampShop::start().await;
    let path = format!("/api/v2/customers/{}", shop.account);
    let exempt = |place: &str, ends_at: Option<&str>| {
        change(&path, json!({"tax_exemptions": [{"place": place, "certificate": "4711", "ends_at": ends_at}]}))
    };
    assert_eq!(
        shop.bench.write(exempt("US-XX", None)).await.expect(400)["errors"][0]["pointer"],
        "/tax_exemptions/0/place"
    );

    for (place, ends_at, expected) in [
        ("DE", None, NET),
        ("DE", Some("2020-01-01T00:00:00Z"), GROSS),
        ("DE", Some("2999-01-01T00:00:00Z"), NET),
        ("US-NY", None, GROSS),
    ] {
        shop.bench.write(exempt(place, ends_at)).await.expect(200);
        let customer = shop.bench.write(change(&path, json!({"note": "Embassy"}))).await.expect(200);
        assert_eq!(customer["tax_exemptions"][0]["place"], place);
        assert_eq!(*total(&shop.sell("DE", "").await), expected, "{place} until {ends_at:?}");
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn staff_confirm_an_id_by_hand_or_tell_the_buyer_that_the_tax_stays() {
    let shop = LampShop::start().await;
    let bench = &shop.bench;
    let channel = json!({"service": "PREVIEW", "medium": "EMAIL", "name": "Mail", "scenes": ["order.paid"]});
    bench.write(post("/api/v2/notification-channels", channel)).await.expect(201);
    let email = post("/api/v2/customers", json!({"name": "Ada", "email": "ada@example.com"}));
    let account = text(&bench.write(email).await.expect(201)["id"]);
    let mut body = order(&account, &[(&shop.lamp, 1)]);
    body["address"] = address_in("FR");
    body["billing"] = json!({"vat_id": "FR11111111110"});
    body["payment_provider"] = json!("mock");
    let denied = bench.write(post("/api/v2/orders", body)).await.expect(201);

    bench.write(put(&below(&denied, "billing"), json!({"vat_id": "FR11111111101"}))).await.expect(200);
    shop.until_follow_up(&denied, json!("REVIEW")).await;
    bench.write(post(&below(&denied, "vat-check/dismiss"), json!({}))).await.expect(200);
    bench.until("/api/v2/notifications?scene=order.vat_kept", |page| page["data"][0]["status"] == "SENT").await;

    let by_hand = || post(&below(&denied, "vat-check"), json!({"confirmed_by_hand": "Letter 7"}));
    bench.send(with(by_hand(), &reviewer(bench, "orders:write").await)).await.problem(403, "FORBIDDEN");
    bench.send(by_hand()).await.expect(200);
    let check = shop.check_of(&denied).await;
    assert_eq!(
        json!([check["result"], check["follow_up"], check["confirmed_by_hand"]]),
        json!(["VALID", "REVIEW", "Letter 7"])
    );
    assert_eq!(*total(&shop.sell("FR", "FR11111111101").await), GROSS, "it counts for one order");
}
