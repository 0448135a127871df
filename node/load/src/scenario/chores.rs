//! The refunds, imports, reports and backups of a soak, and its checks of orders and books.

use std::{fmt::Write, time::Duration};

use agora_client::Client;
use anyhow::{Context, ensure};
use hyper::Method;
use jiff::{SignedDuration, Timestamp};
use serde_json::{Value, json};
use tokio::time::{Instant, sleep};

use super::storefront::BenchShop;
use crate::ground::Ground;

/// Time limit of a request with its retries, which outlasts a fault.
const REQUEST_TIMEOUT: Duration = Duration::from_mins(2);
/// Time limit of an import, or of the payout of a refund.
const JOB_TIMEOUT: Duration = Duration::from_mins(10);
/// Time limit of work that reads the whole shop.
const SCAN_TIMEOUT: Duration = Duration::from_hours(12);
const POLL_INTERVAL: Duration = Duration::from_millis(250);
const REPORTED: SignedDuration = SignedDuration::from_hours(7 * 24);

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Chore {
    Refund,
    Import,
    Report,
    Backup,
}

impl Chore {
    pub const ALL: [Self; 4] = [Self::Refund, Self::Import, Self::Report, Self::Backup];

    pub fn plural(self) -> &'static str {
        match self {
            Self::Refund => "refunds",
            Self::Import => "imports",
            Self::Report => "reports",
            Self::Backup => "backups",
        }
    }

    /// Returns the pause between two runs of this chore, for a rate of checkouts.
    pub fn interval(self, rate: f64) -> Duration {
        match self {
            // At most one order in fifty.
            Self::Refund => Duration::try_from_secs_f64(50.0 / rate).unwrap_or(Duration::MAX),
            // 70 does not divide the default fault interval, so faults hit every phase of an
            // import.
            Self::Import => Duration::from_secs(70),
            Self::Report => Duration::from_secs(10),
            // A backup copies the whole shop, so only the length of the run sets this interval.
            Self::Backup => Duration::MAX,
        }
    }

    /// Returns false if there was nothing to do.
    pub async fn run(self, round: u64, shop: &BenchShop, ground: &Ground) -> anyhow::Result<bool> {
        let key = format!("{}-{round}", self.plural());
        let client = staff(ground)?;
        match self {
            Self::Refund => return refund(&client, &key, shop).await,
            Self::Import => import(&client, &key, shop.skus.len(), round).await?,
            Self::Report => report(&client).await?,
            Self::Backup => {
                let admin = ground.admin(SCAN_TIMEOUT)?.patient();
                let made = admin.send(Method::POST, "/api/v2/cluster/backups", Some(&key), Some(&json!({}))).await?;
                // The scheduled backup is being written.
                if made.body["code"] == "LIMIT_EXCEEDED" {
                    return Ok(false);
                }
                made.success()?;
            }
        }
        Ok(true)
    }
}

fn staff(ground: &Ground) -> anyhow::Result<Client> {
    Client::new(ground.cluster.endpoints.clone(), Some(&ground.cluster.shop_key), REQUEST_TIMEOUT)
}

async fn refund(client: &Client, key: &str, shop: &BenchShop) -> anyhow::Result<bool> {
    let Some((order_no, products)) = shop.recently_paid.borrow_mut().pop_front() else { return Ok(false) };
    let body = json!({"order_no": order_no, "all": true, "reason": "Ordered twice"});
    // Until the response, the order may or may not count.
    shop.paid.borrow_mut().add(products, -1);
    let id = client.post("/api/v2/refunds", key, &body).await?.id()?;
    shop.ordered.borrow_mut().add(products, -1);

    await_status(client, &format!("/api/v2/refunds/{id}"), "SUCCEEDED", JOB_TIMEOUT).await?;
    Ok(true)
}

/// Changes the prices of drafts, which no guest buys.
async fn import(client: &Client, key: &str, products: usize, round: u64) -> anyhow::Result<()> {
    let mut file = "Handle,Title,Status,Variant SKU,Variant Price\n".to_owned();
    for number in 0..products {
        writeln!(file, "cup-{number},Cup {number},draft,CUP-{number},{}.00", 10 + round % 10)?;
    }

    let path = "/api/v2/imports?name=cups.csv&currency=CNY&update_prices=true";
    let id = client.upload(path, key, "text/csv", file.into()).await?.id()?;
    let import = await_status(client, &format!("/api/v2/imports/{id}"), "COMPLETED", JOB_TIMEOUT).await?;
    ensure!(import["errors"] == 0 && import["counts"]["failed"] == 0, "rows were rejected: {import}");
    Ok(())
}

async fn report(client: &Client) -> anyhow::Result<()> {
    let from = (Timestamp::now() - REPORTED).strftime("%F");
    client.get(&format!("/api/v2/reports/sales?from={from}&dim=category")).await?;
    client.get("/api/v2/reports/live").await.map(drop)
}

/// Returns an error unless all these orders are paid. The final check could miss a lost order,
/// because it tolerates orders with an unknown outcome.
pub async fn check_still_paid(orders: impl Iterator<Item = String>, ground: &Ground) -> anyhow::Result<()> {
    let client = staff(ground)?;
    for order_no in orders {
        let order = client.get(&format!("/api/v2/orders/{order_no}")).await.with_context(|| order_no.clone())?.body;
        ensure!(order["status"] == "PAID", "{order_no} is {}", order["status"]);
    }
    Ok(())
}

/// Lets the shop compare all its orders, payments and stock with its ledger. Returns the number of
/// orders.
pub async fn check_books(ground: &Ground) -> anyhow::Result<u64> {
    let client = staff(ground)?;
    let id = client.post("/api/v2/ledger/checks", "books", &json!({})).await?.id()?;
    let check = await_status(&client, &format!("/api/v2/ledger/checks/{id}"), "MATCHED", SCAN_TIMEOUT).await?;
    check["result"]["checked"]["orders"].as_u64().context("the check of the books has no result")
}

async fn await_status(client: &Client, path: &str, wanted: &str, timeout: Duration) -> anyhow::Result<Value> {
    let deadline = Instant::now() + timeout;
    loop {
        let body = client.get(path).await?.body;
        if body["status"] == wanted {
            return Ok(body);
        }
        let has_failed = body["status"] == "FAILED" || body["status"] == "DIFFERENCES";
        ensure!(!has_failed && Instant::now() < deadline, "{path} is not {wanted}: {body}");
        sleep(POLL_INTERVAL).await;
    }
}
