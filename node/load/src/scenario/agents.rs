//! `agora bench agents`: places and pays orders for one agent, who has a parent. Both earn with each.

use std::{cell::Cell, rc::Rc, time::Duration};

use agora_client::Client;
use anyhow::{Context, ensure};
use serde_json::{Value, json};
use tokio::{
    task::{JoinHandle, spawn_local},
    time::{Instant, sleep},
};

use super::{Prepared, basket::Basket, micros_since, orders::placed, pay, text_after};
use crate::{
    args::AgentsArgs,
    engine::{Script, Verdict},
    ground::Ground,
    histogram::Histogram,
    recorder::Count,
    request::Request,
};

/// The rates of the two levels. All prices are multiples of 100, so no commission is rounded.
const RATES_BPS: [i64; 2] = [1_000, 500];
/// The requests of a completed order. One that is only paid has the first two.
const OPS: &[&str] = &["order", "payment", "shipment", "receipt"];
const WRITES: &[usize] = &[0, 1, 2, 3];
const POLL: Duration = Duration::from_millis(250);
/// Maximum time to wait for an expiry, and for the last releases.
const TIMER_TIMEOUT: Duration = Duration::from_secs(600);
/// Maximum number of pages of commissions whose delay is read, beginning with the newest.
const PAGES_MAX: usize = 2_000;

/// What a run checks after its load.
pub struct AgentBooks {
    /// Ids of the agents, by level.
    agents: [String; 2],
    is_over: Rc<Cell<bool>>,
    /// Only with `--complete`.
    expiries: Option<JoinHandle<anyhow::Result<Histogram>>>,
}

/// Creates goods, customers, agents and scripts.
pub async fn prepare(args: &AgentsArgs, ground: &Ground) -> anyhow::Result<(Prepared, AgentBooks)> {
    ensure!(
        !ground.cluster.pids.is_empty() && ground.cluster.book.is_none(),
        "this scenario changes the rates of commissions and needs an empty ledger: run it without --endpoints and --data"
    );
    let (shop, run) = (ground.shop()?, &ground.run);
    let levels = json!([{"level": 1, "rate_bps": RATES_BPS[0]}, {"level": 2, "rate_bps": RATES_BPS[1]}]);
    shop.put("/api/v2/config/commission", run, &json!({"levels": levels, "freeze_days": 0})).await?;
    let parent = appoint(&shop, &format!("{run}-parent"), None).await?;
    let seller = appoint(&shop, &format!("{run}-seller"), Some(&parent)).await?;
    let baskets = ground.with_wallets(true).baskets(&args.pay.goods, &args.pay.load, 0).await?;
    let is_over = Rc::new(Cell::new(false));
    let unpaid = json!({"user_id": baskets[0].account(0), "items": [{"sku_id": baskets[0].id(0), "quantity": 1}]});
    let expiries = args.complete.then(|| spawn_local(let_expire(shop, run.clone(), unpaid, Rc::clone(&is_over))));
    let (steps, ending) = (if args.complete { OPS.len() } else { 2 }, format!(r#","agent_id":"{seller}"}}"#));
    let script = |basket| {
        Box::new(AgentSale { basket, ending: ending.clone(), steps, step: 0, order: String::new() }) as Box<dyn Script>
    };
    let prepared = Prepared {
        unit: "order",
        ops: &OPS[..steps],
        writes: &WRITES[..steps],
        scripts: baskets.into_iter().map(script).collect(),
        rate: args.pay.load.rate,
        ends: false,
    };
    Ok((prepared, AgentBooks { agents: [seller, parent], is_over, expiries }))
}

async fn appoint(shop: &Client, name: &str, parent: Option<&str>) -> anyhow::Result<String> {
    let account = shop.post("/api/v2/accounts", name, &json!({"name": name, "kind": "customer"})).await?.id()?;
    let agent = json!({"customer_id": account, "parent_id": parent});
    shop.post("/api/v2/agents", &format!("{name}-agent"), &agent).await?.id()
}

/// Lets one order after the other expire, and returns the times from their deadlines to their ends.
async fn let_expire(shop: Client, run: String, order: Value, is_over: Rc<Cell<bool>>) -> anyhow::Result<Histogram> {
    let (mut delays, mut number) = (Histogram::default(), 0);
    while !is_over.get() {
        number += 1;
        let placed = shop.post("/api/v2/orders", &format!("{run}-unpaid-{number}"), &order).await?;
        let path = format!("/api/v2/orders/{}", placed.id()?);
        let ended = wait_for(&shop, &path, |order| order["status"] == "CANCELLED").await?;
        delays.record(micros_between(&placed.body["expire_time"], &ended["updated_at"])?);
    }
    Ok(delays)
}

async fn wait_for(shop: &Client, path: &str, is_reached: fn(&Value) -> bool) -> anyhow::Result<Value> {
    let deadline = Instant::now() + TIMER_TIMEOUT;
    loop {
        let body = shop.get(path).await?.body;
        if is_reached(&body) {
            return Ok(body);
        }
        ensure!(Instant::now() < deadline, "a timer has not run within {TIMER_TIMEOUT:?}: {path} is {body}");
        sleep(POLL).await;
    }
}

fn micros_between(from: &Value, until: &Value) -> anyhow::Result<u64> {
    let micros = || micros_since(from.as_str()?, until.as_str()?.parse().ok()?);
    micros().with_context(|| format!("expected two times, got {from} and {until}"))
}

/// Returns debit less credit of an account in a trial balance.
pub fn booked(ledger: &Value, account: &str) -> i64 {
    let rows = ledger["accounts"].as_array().into_iter().flatten().filter(|row| row["account"] == account);
    rows.filter_map(|row| row["balance"].as_i64()).sum()
}

impl AgentBooks {
    /// Checks that each agent has its share of the revenue, and returns the lines for the report.
    pub async fn verify(self, ground: &Ground) -> anyhow::Result<Vec<(String, String)>> {
        self.is_over.set(true);
        let (shop, mut remarks) = (ground.shop()?, Vec::new());
        if let Some(expiries) = self.expiries {
            remarks.push(("delay of expiry".to_owned(), expiries.await??.summary()));
            wait_for(&shop, "/api/v2/ledger/trial-balance", |ledger| booked(ledger, "commission_frozen") == 0).await?;
            remarks.push(("delay of releases".to_owned(), release_delays(&shop).await?.summary()));
        }
        let ledger = shop.get("/api/v2/ledger/trial-balance").await?.body;
        let (revenue, expense) = (-booked(&ledger, "sales_revenue"), booked(&ledger, "commission_expense"));
        let shares = RATES_BPS.map(|rate_bps| revenue * rate_bps / 10_000);
        let is_right = ledger["balanced"] == true && expense == shares.iter().sum::<i64>();
        ensure!(is_right, "the commissions are not {shares:?}, or the ledger is not balanced: {ledger}");
        for (agent, share) in self.agents.iter().zip(shares) {
            let balance = shop.get(&format!("/api/v2/agents/{agent}/balance")).await?.body;
            let parts = ["pending", "frozen", "available"].map(|part| balance[part]["amount"].as_i64().unwrap_or(0));
            ensure!(parts.iter().sum::<i64>() == share, "{agent} has earned {share}, but has {balance}");
        }
        remarks.push(("commissions".to_owned(), format!("{expense} of {revenue}; ledger and balances agree")));
        Ok(remarks)
    }
}

async fn release_delays(shop: &Client) -> anyhow::Result<Histogram> {
    let (mut delays, mut cursor) = (Histogram::default(), String::new());
    for _ in 0..PAGES_MAX {
        let page = shop.get(&format!("/api/v2/commissions?status=AVAILABLE&limit=200{cursor}")).await?.body;
        for commission in page["data"].as_array().into_iter().flatten() {
            delays.record(micros_between(&commission["release_at"], &commission["released_at"])?);
        }
        let Some(next) = page["next_cursor"].as_str().filter(|_| page["has_more"] == true) else { break };
        cursor = format!("&cursor={next}");
    }
    Ok(delays)
}

/// An order counts after the last of its `steps`.
struct AgentSale {
    basket: Basket,
    /// Replaces the closing brace of an order.
    ending: String,
    steps: usize,
    /// Position of the next request in [`OPS`].
    step: usize,
    order: String,
}

impl Script for AgentSale {
    fn next(&mut self, request: &mut Request) -> Option<usize> {
        match self.step {
            0 => {
                let body = request.write("POST", &["/api/v2/orders"]).body();
                self.basket.order(body);
                body.pop();
                body.extend_from_slice(self.ending.as_bytes());
            }
            1 => pay::pay(request, &self.order),
            step => {
                let action = if step == 2 { "/ship" } else { "/confirm-receipt" };
                request.write("POST", &["/api/v2/orders/", &self.order, action]).body().extend_from_slice(b"{}");
            }
        }
        Some(self.step)
    }

    fn answered(&mut self, status: u16, body: &[u8]) -> Verdict {
        let count = if self.step == 0 { placed(status, body) } else { pay::paid(status) };
        if self.step == 0 {
            text_after(body, b"\"order_no\":\"").unwrap_or_default().clone_into(&mut self.order);
        }
        self.step = if count == Count::DONE { (self.step + 1) % self.steps } else { 0 };
        if self.step == 0 { Verdict::end(count) } else { Verdict::then(Count::NOTHING) }
    }

    fn broken(&mut self) {
        self.step = 0;
    }
}
