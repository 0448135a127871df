//! Customers, guests and their carts.

mod automations;
mod buyer_changes;
mod cart_reminders;
mod carts;
mod checkout;
mod companies;
mod conditions;
mod contact_data;
mod customers;
mod enquiries;
mod exports;
mod field_readers;
mod filled_carts;
mod gift_cards;
mod handling;
mod identities;
mod lagging_node;
mod limits;
mod line_fields;
mod mail_links;
mod mail_rate;
mod message_outages;
mod new_guests;
mod newsletter;
mod notifications;
mod notified_scenes;
mod overload;
mod pages;
mod past_orders;
mod paused_work;
mod printed_codes;
mod privacy;
mod promotion_limits;
mod restock;
mod reviews;
mod revocations;
mod shared_addresses;
mod translated_names;
mod vat_ids;

use super::{sign_in::with, *};

const PASSWORD: &str = "a long password";

/// A customer or a guest with a cart.
struct Shopper<'a> {
    bench: &'a Bench,
    token: String,
    /// Path of the cart.
    cart: String,
}

fn registration(email: &str) -> Ask {
    post("/api/v2/auth/register", json!({"email": email, "password": PASSWORD, "name": "Ada"})).without("authorization")
}

fn new_cart() -> Ask {
    post("/api/v2/carts", json!({}))
}

fn change(path: &str, body: Value) -> Ask {
    ask(Method::PATCH, path).json(&body)
}

fn address() -> Value {
    json!({"name": "Ada", "country": "CN", "region": "CN-33", "city": "杭州", "line1": "西湖路 1"})
}

fn as_guest() -> Value {
    json!({"email": "ada@example.com", "payment_provider": "mock"})
}

/// Returns one field of every item of a list.
fn column(list: &Value, field: &str) -> Value {
    list.as_array().unwrap().iter().map(|item| item[field].clone()).collect()
}

/// Returns a shop that accepts mock payments, and a SKU of which it has 10 units at 1000.
async fn open_shop() -> (Bench, String) {
    let bench = Bench::start().await;
    bench.write(patch("/api/v2/config/checkout", 1, json!({"payment_methods": ["balance", "mock"]}))).await.expect(200);
    let sku = bench.sku("TEA", 1_000, 10).await;
    (bench, sku)
}

impl<'a> Shopper<'a> {
    fn new(bench: &'a Bench, token: String, cart: &Value) -> Self {
        Self { bench, token, cart: format!("/api/v2/carts/{}", text(&cart["id"])) }
    }

    async fn guest(bench: &'a Bench) -> Self {
        let cart = bench.send(new_cart().without("authorization").key("same")).await.expect(201);
        Self::new(bench, text(&cart["token"]), &cart)
    }

    /// Also returns the id of the account.
    async fn customer(bench: &'a Bench, email: &str) -> (Self, String) {
        let token = text(&bench.send(registration(email)).await.expect(201)["access_token"]);
        let cart = bench.send(with(new_cart(), &token)).await.expect(201);
        (Self::new(bench, token, &cart), text(&cart["user_id"]))
    }

    async fn send(&self, ask: Ask) -> Got {
        self.bench.write(with(ask, &self.token)).await
    }

    fn line(&self, sku: &str, body: Value) -> Ask {
        ask(Method::PUT, &format!("{}/lines/{sku}", self.cart)).json(&body)
    }

    async fn put(&self, sku: &str, quantity: u32) -> Value {
        self.send(self.line(sku, json!({"quantity": quantity}))).await.expect(200)
    }

    async fn read(&self) -> Value {
        self.send(get(&self.cart)).await.expect(200)
    }

    fn checkout(&self, body: Value) -> Ask {
        post(&format!("{}/checkout", self.cart), body)
    }

    async fn check_out(&self, body: Value) -> Got {
        self.send(self.checkout(body)).await
    }

    async fn merge(&self, token: &str) -> Got {
        self.send(post(&format!("{}/merge", self.cart), json!({"cart_token": token}))).await
    }
}
