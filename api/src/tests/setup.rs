//! Setting up a shop.

use agora_api_base::response::schema::merge;

use super::{
    rules::{check_fields, check_invalid},
    sign_in::with,
    *,
};

const SETUP: &str = "/api/v2/setup";

impl Bench {
    /// Turns all protections on.
    pub async fn set_up(&self) {
        let china = json!({"country": "CN", "currency": "CNY", "time_zone": "Asia/Shanghai"});
        self.write(post(SETUP, china)).await.expect(200);
    }

    /// Returns the access token of a new member of staff, the only one with this role.
    pub async fn signed_in_as(&self, role: &str) -> String {
        let email = format!("{}@example.com", role.to_lowercase());
        let (_, password) = self.staff(&email, role).await;
        self.sign_in(&email, &password).await.0
    }
}

fn germany() -> Value {
    json!({"country": "DE", "currency": "EUR", "time_zone": "Europe/Berlin"})
}

async fn off(bench: &Bench) -> Vec<String> {
    let setup = bench.send(get(SETUP)).await.expect(200);
    let off = setup["protections"].as_array().unwrap().iter().filter(|one| one["is_on"] == false);
    off.map(|one| text(&one["name"])).collect()
}

#[tokio::test(flavor = "multi_thread")]
async fn setting_up_places_the_shop_turns_all_protections_on_and_keeps_other_settings() {
    let bench = Bench::start().await;
    let before = bench.send(get(SETUP)).await.expect(200);
    assert_eq!(
        (&before["set_up_at"], off(&bench).await.len()),
        (&Value::Null, before["protections"].as_array().unwrap().len())
    );
    bench.write(patch("/api/v2/config/trade", 1, json!({"prices_include_tax": false}))).await.expect(200);
    bench.write(patch("/api/v2/config/aftersales", 1, json!({"support_limit_minor": 100}))).await.expect(200);

    let request = post(SETUP, merge([germany(), json!({"name": "Teehaus"})])).key("first");
    let first = bench.write(request.clone()).await.expect(200);
    assert_eq!(bench.send(get(SETUP)).await.expect(200), first);
    assert!(first["set_up_at"].is_string() && off(&bench).await.is_empty(), "{first}");
    let trade = bench.send(get("/api/v2/config/trade")).await.expect(200);
    check_fields(&trade, merge([germany(), json!({"prices_include_tax": false, "version": 3})]));
    assert_eq!(bench.send(get("/api/v2/config/aftersales")).await.expect(200)["support_daily_limit_minor"], 400);

    let changes = json!({"private_photos": false, "support_daily_limit_minor": 7});
    check_fields(&bench.write(patch("/api/v2/config/aftersales", 3, changes.clone())).await.expect(200), changes);
    assert_eq!(bench.write(request).await.expect(200), first);
    assert_eq!(off(&bench).await, ["private_photos"]);
    assert_eq!(bench.write(post(SETUP, germany())).await.expect(200), first);
    let kept = json!({"private_photos": true, "support_daily_limit_minor": 7});
    check_fields(&bench.send(get("/api/v2/config/aftersales")).await.expect(200), kept);
}

#[tokio::test(flavor = "multi_thread")]
async fn a_wrong_place_or_a_missing_permission_sets_nothing_up() {
    let bench = Bench::start().await;
    for (field, value) in [
        ("country", json!("ZZ")),
        ("country", json!("Germany")),
        ("country", Value::Null),
        ("currency", json!("RMB")),
        ("time_zone", json!("Berlin")),
        ("name", json!(" ")),
    ] {
        check_invalid(&bench.write(post(SETUP, merge([germany(), json!({field: value})]))).await, &format!("/{field}"));
    }
    bench.write(with(post(SETUP, germany()), &bench.signed_in_as("MANAGER").await)).await.problem(403, "FORBIDDEN");
    assert_eq!(bench.send(get(SETUP)).await.expect(200)["set_up_at"], Value::Null);
}

#[tokio::test(flavor = "multi_thread")]
async fn a_shop_without_cash_on_delivery_still_takes_transfers() {
    let bench = Bench::start().await;
    bench.write(patch("/api/v2/config/checkout", 1, json!({"cash_on_delivery_max_minor": 0}))).await.expect(200);
    bench.set_up().await;
    assert_eq!(bench.send(get("/api/v2/config/checkout")).await.expect(200)["bank_transfer_max_minor"], 2_000_000);
}

#[tokio::test(flavor = "multi_thread")]
async fn nobody_pays_with_the_mock_after_a_setup() {
    let bench = Bench::start().await;
    let (sku, account) = (bench.sku("TEA", 1_000, 9).await, bench.account(0).await);
    for (before, after) in [(json!(["mock", "bank_transfer"]), "bank_transfer"), (json!(["mock"]), "balance")] {
        let offer = ask(Method::PATCH, "/api/v2/config/checkout").json(&json!({"payment_methods": before}));
        bench.write(offer.header("if-match", "*")).await.expect(200);
        let order_no = text(&bench.place(&account, &[(&sku, 1)]).await.expect(201)["order_no"]);
        bench.set_up().await;
        assert_eq!(bench.send(get("/api/v2/config/checkout")).await.expect(200)["payment_methods"], json!([after]));
        for payment in [
            post("/api/v2/payments", json!({"order_no": order_no, "provider": "mock"})),
            post(&format!("/api/v2/orders/{order_no}/pay"), json!({"provider": "mock"})),
        ] {
            bench.write(payment).await.problem(409, "PAYMENT_METHOD_UNAVAILABLE");
        }
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn a_setup_warns_until_a_shipping_method_has_the_new_currency() {
    let bench = Bench::start().await;
    let ship_in = async |currency: &str| {
        let zones = json!([{"regions": ["*"], "first_fee_minor": 500}]);
        let template = json!({"code": currency, "by": "QUANTITY", "currency": currency, "zones": zones});
        let id = bench.write(post("/api/v2/shipping-templates", template)).await.expect(201)["id"].take();
        bench.write(post("/api/v2/shipping-methods", json!({"code": currency, "template_id": id}))).await.expect(201);
    };
    let listed = async || bench.send(get("/api/v2/warnings")).await.expect(200)["data"].take();
    ship_in("CNY").await;
    let warning = json!({"code": "NO_SHIPPING_FEES", "value": "EUR"});
    check_fields(&bench.write(post(SETUP, germany())).await.expect(200)["warnings"][0], warning.clone());
    check_fields(&listed().await[0], warning);
    ship_in("EUR").await;
    assert_eq!(listed().await, json!([]));
}

#[tokio::test(flavor = "multi_thread")]
async fn default_limits_follow_the_currency_and_chosen_ones_stay() {
    let bench = Bench::start().await;
    bench.write(patch("/api/v2/config/aftersales", 1, json!({"support_limit_minor": 100}))).await.expect(200);
    for (currency, transfer_minor) in
        [("IDR", 20_000_000_000_i64), ("JPY", 2_000_000), ("KWD", 20_000_000), ("KWD", 20_000_000), ("EUR", 2_000_000)]
    {
        bench.write(post(SETUP, merge([germany(), json!({"currency": currency})]))).await.expect(200);
        let limits =
            json!({"bank_transfer_max_minor": transfer_minor, "cash_on_delivery_max_minor": transfer_minor / 10});
        check_fields(&bench.send(get("/api/v2/config/checkout")).await.expect(200), limits);
        let chosen = json!({"support_limit_minor": 100, "support_daily_limit_minor": 400});
        check_fields(&bench.send(get("/api/v2/config/aftersales")).await.expect(200), chosen);
    }
}
