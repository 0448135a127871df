//! The requests of one buyer in a rush: cart, queue, checkout and payment.

use std::{cell::RefCell, net::Ipv4Addr, time::Duration};

use agora_domain::Backoff;
use agora_raft::NetStream;
use serde_json::{Value, json};
use tokio::time::{Instant, sleep};

use super::{
    plan::RushPlan,
    tally::{Miss, RushTally, SHORTAGE, items, text},
};
use crate::{
    connection::{Connection, Dial, Tcp},
    ground::Cluster,
};

/// Maximum number of attempts of one request, and of checkouts while the total changes.
const ATTEMPTS_MAX: u32 = 5;
const PAUSES: Backoff<Duration> = Backoff { first: Duration::from_millis(100), max: Duration::from_millis(800) };
/// Interval at which a queued buyer checks whether all units are sold.
const QUEUE_POLL: Duration = Duration::from_millis(100);
/// Each buyer names an address of its own in `X-Forwarded-For`, from the range for benchmarks (RFC 2544).
const FIRST_ADDRESS: u32 = Ipv4Addr::new(198, 18, 0, 1).to_bits();

/// One connection, which buyers use one after the other.
pub struct RushBuyer<'a> {
    plan: &'a RushPlan,
    tally: &'a RefCell<RushTally>,
    shop_key: &'a str,
    node: Tcp,
    connection: Option<Connection<Box<dyn NetStream>>>,
    /// Prefix of the idempotency keys.
    keys: String,
    sequence: u64,
    number: u32,
    token: String,
}

impl<'a> RushBuyer<'a> {
    pub fn new(plan: &'a RushPlan, tally: &'a RefCell<RushTally>, cluster: &'a Cluster, at: usize) -> Self {
        let node = Tcp(vec![cluster.endpoints[at % cluster.endpoints.len()].clone()]);
        let (keys, shop_key, number) = (format!("{}-{at}", plan.sale_id), cluster.shop_key.as_str(), at as u32);
        Self { plan, tally, shop_key, node, connection: None, keys, sequence: 0, number, token: String::new() }
    }

    async fn exchange(&mut self, request: &str) -> Result<(u16, Value), String> {
        let mut connection = match self.connection.take() {
            Some(open) => open,
            None => Connection::new(self.node.dial(0).await?),
        };
        let head = connection.exchange(request.as_bytes()).await?;
        let body = serde_json::from_slice(connection.body(&head)).unwrap_or_default();
        connection.done(&head);
        self.connection = (!head.close).then_some(connection);
        Ok((head.status, body))
    }

    /// Sends a request, and repeats it with its key while the shop is overloaded.
    async fn request(&mut self, method: &str, path: &str, body: Value) -> Result<Value, Miss> {
        self.sequence += 1;
        let Self { keys, sequence, token, .. } = &*self;
        let bearer = if token.is_empty() { String::new() } else { format!("Authorization: Bearer {token}\r\n") };
        let body = if body.is_null() { String::new() } else { body.to_string() };
        let (host, address, length) = (self.node.name(0), Ipv4Addr::from(FIRST_ADDRESS + self.number), body.len());
        let request = format!(
            "{method} /api/v2{path} HTTP/1.1\r\nHost: {host}\r\n{bearer}X-Forwarded-For: {address}\r\n\
             Idempotency-Key: {keys}-{sequence}\r\nContent-Type: application/json\r\nContent-Length: {length}\r\n\r\n{body}"
        );
        let mut attempts = 0;
        loop {
            let miss = match self.exchange(&request).await {
                Ok((..300, body)) => return Ok(body),
                Ok((429 | 502.., problem)) => Miss::of(&problem),
                Ok((_, problem)) => return Err(Miss::of(&problem)),
                Err(error) => Miss::new("NO_RESPONSE", &error),
            };
            attempts += 1;
            if attempts == ATTEMPTS_MAX {
                return Err(miss);
            }
            self.tally.borrow_mut().retries += 1;
            sleep(PAUSES.nth(attempts - 1)).await;
        }
    }

    /// Records the time that the buyer waits, with connecting and retries, whatever the result is.
    async fn timed(&mut self, step: &'static str, method: &str, path: &str, body: Value) -> Result<Value, Miss> {
        let begun = Instant::now();
        let result = self.request(method, path, body).await;
        self.tally.borrow_mut().responded(step, begun.elapsed());
        result
    }

    pub async fn create_customer(&mut self) -> Result<Value, Miss> {
        self.shop_key.clone_into(&mut self.token);
        Ok(self.request("POST", "/accounts", json!({"kind": "customer", "name": "Virtual buyer"})).await?["id"].take())
    }

    /// Returns the path and the content of a new cart with one unit.
    pub async fn fill_cart(&mut self, customer: Option<&Value>) -> Result<(String, Value), Miss> {
        customer.map_or("", |_| self.shop_key).clone_into(&mut self.token);
        let cart =
            self.timed("cart", "POST", "/carts", customer.map_or(json!({}), |id| json!({"user_id": id}))).await?;
        self.use_token(&cart["token"]);
        let path = format!("/carts/{}", text(&cart["id"]));
        let cart =
            self.timed("cart", "PUT", &format!("{path}/lines/{}", self.plan.sku_id), json!({"quantity": 1})).await?;
        Ok((path, cart))
    }

    fn use_token(&mut self, token: &Value) {
        if let Some(token) = token.as_str() {
            token.clone_into(&mut self.token);
        }
    }

    /// Checks that a cart or an order has the price of the sale. No buyer wants the usual one.
    fn check_price(&self, bill: &Value) -> Result<(), Miss> {
        if items(&bill["promotions"]).any(|rule| rule["flash_sale_id"] == self.plan.sale_id) {
            return Ok(());
        }
        let rejected = items(&bill["rejected"]).find(|rule| rule["code"] == self.plan.sale_code);
        Err(match rejected.map_or("NO_EFFECT", |rule| text(&rule["reason"])) {
            "USES_EXHAUSTED" => Miss::sold_out(),
            reason => Miss::new("SALE_NOT_APPLIED", reason),
        })
    }

    fn check_cart(&self, cart: &Value) -> Result<(), Miss> {
        if cart["quote"].is_null() {
            return Err(Miss::of(&cart["warnings"][0]));
        }
        self.check_price(&cart["quote"])?;
        items(&cart["warnings"]).find(|one| one["code"] == SHORTAGE).map_or(Ok(()), |warning| Err(Miss::of(warning)))
    }

    /// Waits for the customer's turn, and returns the token.
    async fn queue(&mut self, customer: Option<&Value>) -> Result<Value, Miss> {
        let path = format!("/flash-sales/{}/queue-token", self.plan.sale_id);
        let mut place = self.timed("queue", "POST", &path, json!({"customer_id": customer})).await?;
        let turn = Instant::now() + Duration::from_millis(place["wait_ms"].as_u64().unwrap_or(0));
        while Instant::now() < turn {
            if self.tally.borrow().sold >= self.plan.units {
                return Err(Miss::sold_out());
            }
            sleep(QUEUE_POLL.min(turn - Instant::now())).await;
        }
        Ok(place["token"].take())
    }

    pub async fn buy(&mut self, number: u32, customer: Option<&Value>, begun: Instant) -> Result<(), Miss> {
        self.number = number;
        let (path, cart) = self.fill_cart(customer).await?;
        self.check_cart(&cart)?;
        let (address, method) = (&self.plan.delivery["address"], &self.plan.delivery["shipping_method_id"]);
        let mut checkout = json!({"address": address, "payment_provider": "mock"});
        let mut choices = json!({"destination": {"country": address["country"], "region": address["region"]}});
        if cart["needs_shipping"] == true {
            choices["shipping_method_id"] = method.clone();
        }
        if customer.is_none() {
            choices["email"] = format!("{}-{number}@example.com", self.plan.sale_id).into();
        }
        let mut cart = self.timed("cart", "PATCH", &path, choices).await?;
        if self.plan.has_queue {
            checkout["queue_tokens"] = json!([self.queue(customer).await?]);
        }
        let mut attempts = 1;
        let order = loop {
            self.check_cart(&cart)?;
            checkout["expected_total"] = cart["quote"]["totals"]["grand_total"].take();
            match self.timed("checkout", "POST", &format!("{path}/checkout"), checkout.clone()).await {
                // The sale or the budget of another promotion is used up.
                Err(miss) if miss.code == "PRICE_CHANGED" && attempts < ATTEMPTS_MAX => attempts += 1,
                result => break result?,
            }
            cart = self.timed("cart", "GET", &path, Value::Null).await?;
        };
        self.check_price(&order)?;
        self.tally.borrow_mut().ordered(&order, begun.elapsed());
        self.pay(&order).await
    }

    async fn pay(&mut self, order: &Value) -> Result<(), Miss> {
        if order["payment_status"] == "PAID" {
            return Ok(());
        }
        self.use_token(&order["order_token"]);
        let body = json!({"order_no": order["order_no"], "provider": "mock"});
        let mut payment = self.timed("payment", "POST", "/payments", body).await?;
        let path = format!("/payments/{}?wait=5s", text(&payment["pay_no"]));
        // The deadline of the rush bounds this loop.
        while matches!(text(&payment["status"]), "CREATED" | "PENDING") {
            payment = self.request("GET", &path, Value::Null).await?;
        }
        if payment["status"] == "CAPTURED" {
            Ok(())
        } else {
            Err(Miss::new("PAYMENT_FAILED", text(&payment["status"])))
        }
    }
}

#[cfg(test)]
mod tests {
    use tokio::io::{AsyncWriteExt, duplex};

    use super::*;
    use agora_client::address::Address;

    /// gatling/gatling#2077: response times omitted the wait before a request got through.
    #[tokio::test(start_paused = true)]
    async fn a_response_time_includes_retries_and_counts_also_for_a_rejection() {
        let (plan, tally) = (RushPlan::default(), RefCell::default());
        let endpoints = vec![Address::new("127.0.0.1", 1).unwrap().into()];
        let cluster = Cluster {
            endpoints,
            shop_key: String::new(),
            admin_key: None,
            pids: Vec::new(),
            book: None,
            mock_key: None,
        };
        let (mut buyer, (own, mut shop)) = (RushBuyer::new(&plan, &tally, &cluster, 0), duplex(4_096));
        buyer.connection = Some(Connection::new(Box::new(own)));
        for status in [503, 429, 409] {
            shop.write_all(format!("HTTP/1.1 {status} No\r\ncontent-length: 2\r\n\r\n{{}}").as_bytes()).await.unwrap();
        }
        assert!(buyer.fill_cart(None).await.is_err());
        let report = tally.borrow().report(1, "CNY", Duration::ZERO);
        assert!(report["retries"] == 2 && report["latency"][0]["p50_us"].as_u64() > Some(290_000), "{report}");
    }
}
