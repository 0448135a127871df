//! The agents of the demo shop, with their buyers, commissions, withdrawals, stock and a debt.
//!
//! They have customers of their own, so the other customers keep their prices and earn nobody a
//! commission. The rates end as the defaults.

use std::time::Duration;

use agora_client::Client;
use anyhow::Context;
use http::Method;
use serde_json::{Value, json};
use tokio::time::{Instant, sleep};

use super::{
    CURRENCY, DEADLINE, DemoSignIn,
    sales::{WALLET_MINOR, address_of, take_steps},
};
use crate::config::Address;

/// Name, tier and the position of the parent. The second one can sign in.
const AGENTS: [(&str, &str, Option<usize>); 4] = [
    ("Example Tea Trading", "DISTRIBUTOR", None),
    ("Chen Jing", "RESELLER", Some(0)),
    ("孙七", "RESELLER", Some(1)),
    ("John Doe", "RESELLER", Some(0)),
];
const SHOWN_AGENT: usize = 1;
/// The agent whose buyer returns goods after their commission was paid out.
const OWING_AGENT: usize = 2;
/// Name, and the position of the agent.
const BUYERS: [(&str, usize); 3] = [("Zhou Ba", 1), ("吴九", 2), ("Hanako Suzuki", 1)];
/// Code, name, and the tier's price of each of the goods, in minor units.
const TIERS: [(&str, &str, [i64; 3]); 2] = [
    ("DISTRIBUTOR", "Prices for distributors", [6_500, 5_900, 4_100]),
    ("RESELLER", "Prices for resellers", [7_600, 6_900, 4_800]),
];
const COMPLETED: &[&str] = &["pay", "ship", "confirm-receipt"];
/// Position of the buyer, units and steps of each order that is placed without a freeze.
const UNFROZEN_ORDERS: [(usize, u32, &[&str]); 3] = [(0, 8, COMPLETED), (1, 6, COMPLETED), (2, 4, &["pay", "ship"])];
/// The orders whose commissions stay frozen, pending and reversed.
const LATER_ORDERS: [(usize, u32, &[&str]); 3] = [(0, 3, COMPLETED), (1, 2, &["pay"]), (2, 1, &["pay", "cancel"])];
/// The paid and the waiting withdrawal, in minor units. The first unfrozen order earns more than both.
const WITHDRAWALS_MINOR: [i64; 2] = [4_000, 2_500];
/// The withdrawal of the owing agent, in minor units. It is most of what the second unfrozen order earns.
const OWING_WITHDRAWAL_MINOR: i64 = 4_000;
const POLL_INTERVAL: Duration = Duration::from_millis(20);

/// A team whose last steps are yet to come, so that they cause messages.
pub struct DemoTeam {
    agent_id: String,
    sign_in: DemoSignIn,
    /// Clients with the tokens of the agent and of a customer who is going to apply.
    agent: Client,
    applicant: Client,
    /// A shipped order whose commissions are released with its receipt.
    shipped_order: String,
}

/// `goods` has the ids of the SKUs of [`super::PLENTIFUL`], in that order.
pub async fn create(client: &Client, endpoints: &[Address], goods: &[&str]) -> anyhow::Result<DemoTeam> {
    create_price_lists(client, goods).await?;
    let (mut agents, mut accounts) = (Vec::<String>::new(), Vec::new());
    for (at, (name, tier, parent)) in AGENTS.into_iter().enumerate() {
        let account = create_customer(client, &format!("agent{}", at + 1), name).await?;
        let body = json!({"customer_id": account, "tier": tier, "parent_id": parent.map(|parent| &agents[parent])});
        agents.push(client.post("/api/v2/agents", &format!("demo-agent-{at}"), &body).await?.id()?);
        accounts.push(account);
    }
    let mut buyers = Vec::new();
    for (at, (name, agent)) in BUYERS.into_iter().enumerate() {
        let account = create_customer(client, &format!("invited{}", at + 1), name).await?;
        let (path, referrer) = (format!("/api/v2/customers/{account}/referrer"), json!({"referrer_id": agents[agent]}));
        client.put(&path, &format!("demo-referrer-{at}"), &referrer).await?;
        fill_wallet(client, &account).await?;
        buyers.push(account);
    }
    let mut orders = Vec::new();
    for (freeze_days, plans) in [(0, UNFROZEN_ORDERS), (7, LATER_ORDERS)] {
        set_freeze(client, freeze_days).await?;
        for (buyer, quantity, steps) in plans {
            let key = format!("demo-agent-order-{}", orders.len());
            let items = [json!({"sku_id": goods[buyer], "quantity": quantity})];
            let body =
                json!({"user_id": buyers[buyer], "items": items, "address": address_of(BUYERS[buyer].0, 21 + buyer)});
            let id = client.post("/api/v2/orders", &key, &body).await?.id()?;
            take_steps(client, &key, &id, 1_000 + orders.len(), steps).await?;
            orders.push(id);
        }
    }

    let mailbox = format!("agent{}", OWING_AGENT + 1);
    let (_, owing) = sign_in_as(client, endpoints, &accounts[OWING_AGENT], &mailbox).await?;
    await_release(client, &agents[OWING_AGENT], 1).await?;
    create_debt(client, &owing, &orders[1]).await?;

    let (agent_id, account) = (agents.swap_remove(SHOWN_AGENT), &accounts[SHOWN_AGENT]);
    fill_wallet(client, account).await?;
    restock_and_deliver(client, &agent_id, goods).await?;
    let (sign_in, agent) = sign_in_as(client, endpoints, account, &format!("agent{}", SHOWN_AGENT + 1)).await?;
    let (_, applicant) = sign_in_as(client, endpoints, &buyers[0], "invited1").await?;
    Ok(DemoTeam { agent_id, sign_in, agent, applicant, shipped_order: orders.swap_remove(UNFROZEN_ORDERS.len() - 1) })
}

impl DemoTeam {
    /// Adds an application, a released commission and the withdrawals. Returns the agent's sign-in.
    pub async fn finish(self, client: &Client) -> anyhow::Result<DemoSignIn> {
        let settings = json!({"applications_open": true});
        client.patch("/api/v2/config/agents", "demo-applications", "*", &settings).await?.success()?;
        let application = json!({"application": "I run a tea club with 80 members, and hold a tasting every month."});
        self.applicant.post("/api/v2/me/agent", "demo-application", &application).await?;
        take_steps(client, "demo-agent-receipt", &self.shipped_order, 0, &["confirm-receipt"]).await?;
        await_release(client, &self.agent_id, 2).await?;

        let [paid_minor, waiting_minor] = WITHDRAWALS_MINOR;
        let paid = withdraw(&self.agent, "demo-withdrawal-0", SHOWN_AGENT, paid_minor).await?;
        pay_out(client, "demo-withdrawal", &paid, "Statement 12, line 3").await?;
        withdraw(&self.agent, "demo-withdrawal-1", SHOWN_AGENT, waiting_minor).await?;
        Ok(self.sign_in)
    }
}

/// Waits for `count` released commissions. A timer releases them, and has almost always done so by now.
async fn await_release(client: &Client, agent_id: &str, count: usize) -> anyhow::Result<()> {
    let path = format!("/api/v2/commissions?agent_id={agent_id}&status=AVAILABLE");
    let deadline = Instant::now() + DEADLINE;
    while client.get(&path).await?.body["data"][count - 1].is_null() {
        anyhow::ensure!(Instant::now() < deadline, "the commissions were not released in time");
        sleep(POLL_INTERVAL).await;
    }
    Ok(())
}

/// Requests a withdrawal as the agent at `position`, and returns its id.
async fn withdraw(agent: &Client, key: &str, position: usize, minor: i64) -> anyhow::Result<String> {
    let account = json!({"number": format!("{position:016}"), "name": AGENTS[position].0, "bank": "Example Bank"});
    let amount = json!({"amount": minor, "currency": CURRENCY});
    let body = json!({"amount": amount, "channel": "bank_transfer", "account": account});
    agent.post("/api/v2/withdrawals", key, &body).await?.id()
}

async fn pay_out(client: &Client, key: &str, id: &str, reference: &str) -> anyhow::Result<()> {
    for (step, body) in [("approve", json!({})), ("mark-paid", json!({"reference": reference}))] {
        client.post(&format!("/api/v2/withdrawals/{id}/{step}"), &format!("{key}-{step}"), &body).await?;
    }
    Ok(())
}

/// Pays out most of an order's commission, and then refunds most of the order.
async fn create_debt(client: &Client, agent: &Client, order: &str) -> anyhow::Result<()> {
    let withdrawal = withdraw(agent, "demo-debt", OWING_AGENT, OWING_WITHDRAWAL_MINOR).await?;
    pay_out(client, "demo-debt", &withdrawal, "Statement 12, line 2").await?;

    let lines = [json!({"line_id": 1, "quantity": 4})];
    let refund = json!({"order_no": order, "lines": lines, "restock": true, "reason": "Returned unopened"});
    client.post("/api/v2/refunds", "demo-debt-refund", &refund).await?;
    Ok(())
}

async fn create_price_lists(client: &Client, goods: &[&str]) -> anyhow::Result<()> {
    for (tier, name, prices) in TIERS {
        let (key, list) = (format!("demo-tier-{tier}"), json!({"code": tier, "name": name, "agent_tiers": [tier]}));
        let id = client.post("/api/v2/price-lists", &key, &list).await?.id()?;
        let prices: Value =
            goods.iter().zip(prices).map(|(sku, minor)| json!({"sku_id": sku, "price_minor": minor})).collect();
        client
            .put(&format!("/api/v2/price-lists/{id}/prices"), &format!("{key}-prices"), &json!({"prices": prices}))
            .await?;
    }
    Ok(())
}

/// Returns the id of `{mailbox}@example.com`.
async fn create_customer(client: &Client, mailbox: &str, name: &str) -> anyhow::Result<String> {
    let body = json!({"name": name, "email": format!("{mailbox}@example.com")});
    client.post("/api/v2/customers", &format!("demo-customer-{mailbox}"), &body).await?.id()
}

async fn fill_wallet(client: &Client, account: &str) -> anyhow::Result<()> {
    let body = json!({"amount": {"amount": WALLET_MINOR, "currency": CURRENCY}, "reason": "demo"});
    client.post(&format!("/api/v2/wallets/{account}/adjust"), &format!("demo-wallet-{account}"), &body).await?;
    Ok(())
}

async fn set_freeze(client: &Client, days: u32) -> anyhow::Result<()> {
    let levels = [
        json!({"level": 1, "name": "direct", "rate_bps": 1_000}),
        json!({"level": 2, "name": "indirect", "rate_bps": 500}),
    ];
    let rates = json!({"levels": levels, "freeze_days": days});
    client.put("/api/v2/config/commission", &format!("demo-freeze-{days}"), &rates).await?;
    Ok(())
}

async fn restock_and_deliver(client: &Client, agent_id: &str, goods: &[&str]) -> anyhow::Result<()> {
    let items = |quantity: u32| goods.iter().map(|sku| json!({"sku_id": sku, "quantity": quantity})).collect::<Value>();
    let path = format!("/api/v2/agents/{agent_id}");
    let restock = json!({"items": items(6), "address": address_of(AGENTS[SHOWN_AGENT].0, 30)});
    let id = client.post(&format!("{path}/restocks"), "demo-restock", &restock).await?.id()?;
    take_steps(client, "demo-restock", &id, 1_100, COMPLETED).await?;
    let delivery = json!({"items": items(1), "recipient": address_of("Zheng Shi", 31), "note": "Paid in cash"});
    let id = client.post(&format!("{path}/deliveries"), "demo-agent-delivery", &delivery).await?.id()?;
    let parcel = json!({"carrier": "SF Express", "tracking_no": "SF300000000001"});
    client.post(&format!("{path}/deliveries/{id}/ship"), "demo-agent-delivery-ship", &parcel).await?;
    Ok(())
}

/// Gives a customer a password. Returns it, and a client with that customer's token.
async fn sign_in_as(
    client: &Client,
    endpoints: &[Address],
    account: &str,
    mailbox: &str,
) -> anyhow::Result<(DemoSignIn, Client)> {
    let path = format!("/api/v2/customers/{account}/reset-password");
    let reset = client.post(&path, &format!("demo-password-{mailbox}"), &json!({})).await?;
    let password = reset.body["password"].as_str().context("the response contains no password")?;
    let sign_in = DemoSignIn { email: format!("{mailbox}@example.com"), password: password.to_owned() };
    let visitor = Client::new(endpoints.to_vec(), None, DEADLINE)?;
    let session =
        visitor.send(Method::POST, "/api/v2/auth/customer/login", None, Some(&json!(sign_in))).await?.success()?;
    let token = session.body["access_token"].as_str().context("the response contains no token")?;
    Ok((sign_in, Client::new(endpoints.to_vec(), Some(token), DEADLINE)?))
}
