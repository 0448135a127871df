//! The customers of the demo shop, and their orders.

use agora_client::Client;
use anyhow::anyhow;
use serde_json::{Value, json};
use tokio::task::JoinSet;

use super::{CURRENCY, DEADLINE, goods};
use crate::config::Address;

/// Placeholder names, as documentation uses them.
pub const CUSTOMERS: &[&str] = &[
    "Li Wei",
    "Zhang San",
    "李四",
    "Wang Wu",
    "赵六",
    "Han Meimei",
    "李雷",
    "Xiao Ming",
    "Jane Doe",
    "Demo Teahouse at the Old Harbour, purchasing department",
    "Example Family",
    "Taro Yamada",
];
/// Money that each customer has in the wallet beyond the cost of the planned orders.
pub const WALLET_MINOR: i64 = 300_000;
/// Number of orders that are placed at the same time.
pub const CLIENTS: usize = 12;

/// Creates the customers, with the money for their share of `orders`. Returns their ids.
pub async fn create_customers(client: &Client, orders: usize) -> anyhow::Result<Vec<String>> {
    let (mut ids, offers) = (Vec::new(), goods::offers());
    for (at, name) in CUSTOMERS.iter().enumerate() {
        let body = json!({"name": name, "email": format!("customer{}@example.com", at + 1)});
        let id = client.post("/api/v2/customers", &format!("demo-customer-{at}"), &body).await?.id()?;
        let own = (0..orders).filter(|order| customer_of(*order) == at);
        let cost: i64 =
            own.flat_map(|order| lines(order, offers.len())).map(|(sku, units)| offers[sku].price * units).sum();
        // A seventh covers the tax.
        let body =
            json!({"amount": {"amount": WALLET_MINOR + cost + cost / 7, "currency": CURRENCY}, "reason": "demo"});
        client.post(&format!("/api/v2/wallets/{id}/adjust"), &format!("demo-wallet-{at}"), &body).await?;
        ids.push(id);
    }
    Ok(ids)
}

/// Returns the address of a customer, by the position in [`CUSTOMERS`].
pub fn address(customer: usize) -> Value {
    address_of(CUSTOMERS[customer], customer + 1)
}

pub fn address_of(name: &str, house_number: usize) -> Value {
    json!({
        "name": name, "phone": "13800000000", "country": "CN", "region": "CN-31", "city": "Shanghai",
        "line1": format!("{house_number} Example Street"),
    })
}

/// Returns clients that begin with different nodes.
pub fn clients(endpoints: &[Address], shop_key: &str, count: usize) -> anyhow::Result<Vec<Client>> {
    let client = |at: usize| {
        let mut endpoints = endpoints.to_vec();
        let first = at % endpoints.len();
        endpoints.rotate_left(first);
        Client::new(endpoints, Some(shop_key), DEADLINE)
    };
    (0..count).map(client).collect()
}

/// Places orders, and brings them into all statuses.
pub async fn sell(
    clients: Vec<Client>,
    customers: &[String],
    skus: &[(String, String)],
    orders: usize,
) -> anyhow::Result<()> {
    let count = clients.len();
    let mut tasks = JoinSet::new();
    for (first, client) in clients.into_iter().enumerate() {
        let orders: Vec<Plan> = (first..orders).step_by(count).map(|at| Plan::new(at, customers, skus)).collect();
        tasks.spawn(async move {
            for plan in orders {
                plan.carry_out(&client).await?;
            }
            anyhow::Ok(())
        });
    }
    while let Some(done) = tasks.join_next().await {
        done.map_err(|error| anyhow!("placing orders failed: {error}"))??;
    }
    Ok(())
}

/// Returns the position of an order's customer. A step without a common divisor spreads the orders.
fn customer_of(order: usize) -> usize {
    order * 5 % CUSTOMERS.len()
}

/// Returns the position among `skus` SKUs and the units of each line of an order.
fn lines(order: usize, skus: usize) -> impl Iterator<Item = (usize, i64)> {
    (0..=order % 3).map(move |line| ((order * 7 + line * 11) % skus, [1, 2, 3][(order + line) % 3]))
}

/// One order, and the steps that follow it.
struct Plan {
    at: usize,
    body: Value,
    steps: &'static [&'static str],
}

impl Plan {
    /// Orders differ by their number alone, so that every demo shop has the same ones.
    fn new(at: usize, customers: &[String], skus: &[(String, String)]) -> Self {
        let items = lines(at, skus.len()).map(|(sku, units)| json!({"sku_id": skus[sku].1, "quantity": units}));
        let (items, customer) = (items.collect::<Value>(), customer_of(at));
        let body = json!({"user_id": customers[customer], "items": items, "address": address(customer)});
        Self { at, body, steps: steps(at) }
    }

    async fn carry_out(self, client: &Client) -> anyhow::Result<()> {
        let key = format!("demo-order-{}", self.at);
        let placed = client.send(http::Method::POST, "/api/v2/orders", Some(&key), Some(&self.body)).await?;
        // Some products are sold out on purpose.
        if placed.status == 409 {
            return Ok(());
        }
        take_steps(client, &key, &placed.success()?.id()?, self.at, self.steps).await
    }
}

/// Returns the steps that follow an order, by its number: a tenth stays unpaid, and a third is completed.
pub fn steps(at: usize) -> &'static [&'static str] {
    match at % 20 {
        0 | 1 => &[],
        2 => &["cancel"],
        3..=7 => &["pay"],
        8..=12 => &["pay", "ship"],
        _ => &["pay", "ship", "confirm-receipt"],
    }
}

/// Brings an order into its final status. `key` is the beginning of the idempotency keys.
pub async fn take_steps(client: &Client, key: &str, id: &str, at: usize, steps: &[&str]) -> anyhow::Result<()> {
    for step in steps {
        let body = match *step {
            "pay" => json!({"provider": "balance"}),
            "ship" => json!({"carrier": "SF Express", "tracking_no": format!("SF{:012}", at * 7_919)}),
            "cancel" => json!({"reason": "changed my mind"}),
            _ => json!({}),
        };
        client.post(&format!("/api/v2/orders/{id}/{step}"), &format!("{key}-{step}"), &body).await?;
    }
    Ok(())
}
