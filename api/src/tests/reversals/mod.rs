//! Money that moves at the provider: refunds in its dashboard, disputes, and money that arrives late.

mod dashboard;
mod disputes;
mod files;
mod late_money;
mod lost_callbacks;
mod paypal;
mod rounding;
mod set_off;
mod unionpay;
pub mod upgrading;
mod uploads;
mod won_after_lost;

use agora_api_base::response::time::Time;
use agora_fake_providers::{Brand, Callback};

use super::{provider_bench::ProviderBench, *};

/// An order of one unit at 50.00, from a stock of 1, with an attempt to pay it.
struct Sale<'a> {
    shop: &'a ProviderBench,
    sku: String,
    buyer: String,
    order_no: String,
    pay_no: String,
}

impl<'a> Sale<'a> {
    async fn begin(shop: &'a ProviderBench, provider: &str) -> Self {
        let buyer = shop.account(1).await;
        let sku = shop.sku(&buyer, 5_000, 1).await;
        Self::of(shop, buyer, sku, provider).await
    }

    async fn of(shop: &'a ProviderBench, buyer: String, sku: String, provider: &str) -> Self {
        let order_no = text(&shop.place(&buyer, &[(&sku, 1)]).await.expect(201)["order_no"]);
        let mut sale = Self { shop, sku, buyer, order_no, pay_no: String::new() };
        sale.pay_no = sale.attempt(provider).await;
        sale
    }

    async fn paid(shop: &'a ProviderBench, brand: Brand) -> Self {
        let sale = Self::begin(shop, brand.name()).await;
        sale.deliver(&shop.fake.pay(&sale.pay_no)).await;
        sale
    }

    async fn attempt(&self, provider: &str) -> String {
        let scene = provider_bench::direct_scene(provider);
        let body = json!({"order_no": self.order_no, "provider": provider, "scene": scene});
        text(&self.shop.write(post("/api/v2/payments?wait=30s", body)).await.expect(201)["pay_no"])
    }

    async fn deliver(&self, callback: &Callback) {
        let got = self.shop.deliver(callback).await;
        assert!(self.shop.fake.is_accepted(got.status, &got.body), "{:?}", got.body);
    }

    fn path(&self) -> String {
        format!("/api/v2/orders/{}", self.order_no)
    }

    async fn order(&self) -> Value {
        self.shop.send(get(&self.path())).await.expect(200)
    }

    /// Returns the status of the order and the sum of its refunds.
    async fn state(&self) -> String {
        let order = self.order().await;
        format!("{} {}", text(&order["status"]), order["refunded"]["amount"].as_i64().unwrap_or(0))
    }

    async fn step(&self, name: &str, body: Value) -> Got {
        self.shop.write(post(&format!("{}/{name}", self.path()), body)).await
    }

    async fn ship(&self) -> Got {
        self.shop
            .write(post(
                "/api/v2/shipments",
                json!({"order_no": self.order_no, "carrier": "sf", "tracking_no": "SF1234"}),
            ))
            .await
    }

    async fn refund(&self, mut body: Value) -> Got {
        body["order_no"] = json!(self.order_no);
        self.shop.write(post("/api/v2/refunds", body)).await
    }

    async fn query(&self) -> Value {
        self.shop.write(post(&format!("/api/v2/payments/{}/query?wait=30s", self.pay_no), json!({}))).await.expect(200)
    }

    /// Returns the order's documents of a resource, the newest first.
    async fn listed(&self, resource: &str) -> Vec<Value> {
        let page = self.shop.send(get(&format!("/api/v2/{resource}?order_no={}", self.order_no))).await.expect(200);
        page["data"].as_array().unwrap().clone()
    }

    /// Waits until the order's newest refund has a status.
    async fn refund_reaches(&self, status: &str) -> Value {
        let path = format!("/api/v2/refunds?order_no={}", self.order_no);
        self.shop.until(&path, |page| page["data"][0]["status"] == status).await["data"][0].clone()
    }
}

/// Sells every SKU for a deposit of 10.00 and the balance.
async fn start_presale(shop: &Bench) {
    let now_ms = shop.state.shop.wall_ms();
    let presale = json!({
        "code": "PRE", "type": "PRESALE", "deposit_minor": 1_000, "worth_minor": 1_000, "missed": "FORFEIT",
        "balance_starts_at": Time(now_ms), "balance_ends_at": Time(now_ms + 3_600_000),
    });
    shop.write(post("/api/v2/promotions", presale)).await.expect(201);
}

async fn tasks(shop: &Bench) -> u64 {
    shop.send(get("/api/v2/reports/tasks")).await.expect(200)["reversals_to_review"].as_u64().unwrap_or(0)
}

/// Checks that the provider's account has what the provider has, and returns all other accounts.
async fn other_books(shop: &ProviderBench) -> Value {
    let mut books = shop.books().await;
    let accounts = books.as_object_mut().unwrap();
    let is_provider = |name: &str| name.starts_with("provider_");
    let ours: i64 = accounts.iter().filter(|(name, _)| is_provider(name)).map(|(_, net)| net.as_i64().unwrap()).sum();
    assert_eq!(ours, shop.fake.balance_minor(), "{accounts:?}");
    accounts.retain(|name, _| !is_provider(name));
    books
}

#[tokio::test(flavor = "multi_thread")]
async fn a_buyer_cannot_erase_the_proof_of_a_delivery_that_can_still_be_disputed() {
    let shop = ProviderBench::start(Brand::Stripe).await;
    let person = json!({"email": "ada@example.com", "password": "a long password", "name": "Ada"});
    let session = shop.send(post("/api/v2/auth/register", person).without("authorization")).await.expect(201);
    let own = |request: Ask| super::sign_in::with(request, &text(&session["access_token"]));
    let buyer = text(&shop.send(own(get("/api/v2/me/profile"))).await.expect(200)["id"]);
    let sale = Sale::of(&shop, buyer.clone(), shop.sku("TEA", 5_000, 1).await, "stripe").await;
    sale.deliver(&shop.fake.pay(&sale.pay_no)).await;
    for (step, body) in [("ship", json!({"note": "Signed by Ada"})), ("confirm-receipt", json!({}))] {
        shop.write(post(&format!("{}/{step}", sale.path()), body)).await.expect(200);
    }
    let by_buyer = own(post("/api/v2/me/erase", json!({"current_password": "a long password"})));
    let by_staff = post(&format!("/api/v2/customers/{buyer}/erase"), json!({}));
    for (request, waits_for) in [(by_buyer, json!("DISPUTE_PERIOD")), (by_staff, Value::Null)] {
        let path = format!("/api/v2/erasures/{}", text(&shop.write(request).await.expect(202)["id"]));
        assert_eq!(shop.until(&path, |erasure| erasure["status"] != "RUNNING").await["waits_for"], waits_for);
        let feed = shop.send(get("/api/v2/changes?after=0&limit=1000")).await.expect(200).to_string();
        assert!(!feed.contains("ada@example.com"));
        assert_eq!(feed.contains("Signed by Ada"), !waits_for.is_null());
    }
}
