//! `agora rehearse`: starts a rehearsal in a running shop, waits for it, and prints its report.

use std::time::Duration;

use agora_api::{
    Rehearsal, RehearsalRequest, RehearsalStatus,
    responses::{MoneyView, PageView, RehearsalLatency, RehearsalReport},
};
use agora_client::{
    Client,
    table::{figures, grouped, render, words},
};
use agora_domain::Money;
use anyhow::{Context, bail};
use http::Method;
use serde_json::{Value, json};
use tokio::time::{Instant, sleep};

use crate::{
    cli::RehearseArgs,
    operation::access::{self, KeyOf, TIMEOUT},
    setup::init::random_hex,
    terminal::{
        output::{list, or_dash, print, text, typed},
        signals::Signals,
        stderr,
    },
};

const SALES: &str = "/api/v2/flash-sales";
const POLL_INTERVAL: Duration = Duration::from_millis(500);

pub async fn run(args: &RehearseArgs) -> anyhow::Result<()> {
    let env = |name: &str| std::env::var(name).ok();
    let (endpoints, key) = access::resolve(&args.access, args.shop_key.as_deref(), KeyOf::Shop, &env)?;
    let client = Client::new(endpoints, Some(&key), TIMEOUT)?;
    let sale = find(&client, &args.sale).await?;
    let given = [("buyers", args.buyers), ("at_once", args.at_once), ("units", args.units), ("seconds", args.seconds)];
    let body: Value = given.into_iter().filter_map(|(name, number)| Some((name, number?))).collect();
    let mut signals = Signals::receive()?;
    if !args.access.json {
        stderr::say("rehearsing in a copy of the shop …");
    }
    let (rehearsal, whole) = tokio::select! {
        rehearsal = complete(&client, &sale, &body) => rehearsal?,
        _ = signals.stop() => {
            client.post(&format!("{SALES}/{sale}/rehearsals/stop"), &random_hex(16)?, &json!({})).await?;
            bail!("interrupted; the rehearsal is stopped")
        }
    };
    print(&if args.access.json { format!("{whole}\n") } else { describe(&rehearsal)? }).map(drop)
}

/// Returns the id of the sale with a code or an id.
async fn find(client: &Client, name: &str) -> anyhow::Result<String> {
    let mut path = format!("{SALES}?limit=200");
    loop {
        let page: PageView<Value> = typed(&client.get(&path).await?.body)?;
        let is_named = |sale: &&Value| sale["id"] == name || text(sale, "code").eq_ignore_ascii_case(name);
        if let Some(sale) = page.data.iter().find(is_named) {
            return Ok(text(sale, "id"));
        }
        let cursor = page.next_cursor.filter(|_| page.has_more);
        let cursor =
            cursor.with_context(|| format!("no flash sale has the code or id {name:?}: the console lists them"))?;
        path = format!("{SALES}?limit=200&cursor={cursor}");
    }
}

/// Starts a rehearsal, and returns it with its JSON when it is finished. Its node limits the time.
pub async fn complete(client: &Client, sale: &str, body: &Value) -> anyhow::Result<(Rehearsal, Value)> {
    let answer =
        client.send(Method::POST, &format!("{SALES}/{sale}/rehearse"), Some(&random_hex(16)?), Some(body)).await?;
    if let Some(error) = list(&answer.body, "errors").first() {
        bail!("{} {}", text(error, "pointer").replace('/', "--").replace('_', "-"), text(error, "message"));
    }

    let started: Rehearsal = typed(&answer.success()?.body)?;
    let node = started.node;
    let mut seen = Instant::now();
    while seen.elapsed() < TIMEOUT {
        sleep(POLL_INTERVAL).await;
        let all = client.get(&format!("{SALES}/{sale}/rehearsals")).await?.body;
        let Some(whole) = list(&all, "data").iter().find(|one| one["id"] == started.id) else { continue };

        let own: Rehearsal = typed(whole)?;
        match own.status {
            RehearsalStatus::Running => seen = Instant::now(),
            RehearsalStatus::Finished => return Ok((own, whole.clone())),
            RehearsalStatus::Stopped => bail!("another client has stopped the rehearsal"),
            RehearsalStatus::ShopBusy => {
                bail!("the rehearsal was abandoned because real buyers had to wait: choose a quieter time")
            }
            RehearsalStatus::NoRoom => {
                bail!("node {node} lacks memory or disk space: free some, or give fewer --buyers")
            }
            RehearsalStatus::Failed => bail!("the rehearsal has failed: {}", or_dash(own.error)),
        }
    }
    bail!("node {node} has stopped, and its rehearsal with it: start another")
}

fn thousandths(number: u64) -> String {
    format!("{:.1}", number as f64 / 1e3)
}

fn money(money: MoneyView) -> String {
    let currency = money.currency.0;
    format!("{} {currency}", Money::new(money.amount, currency).major())
}

fn describe(rehearsal: &Rehearsal) -> anyhow::Result<String> {
    let report: RehearsalReport = typed(&rehearsal.report)?;
    let mut out = String::new();
    let mut line = |name: &str, value: String| out += &format!("{name:<15}{value}\n");

    let RehearsalReport { sold, units, paid, oversold, .. } = report;
    line("sold out", report.sold_out_ms.map_or("no".to_owned(), |after| format!("after {} s", thousandths(after))));
    line("units", format!("{sold} of {units} sold, {paid} paid, {oversold} oversold"));

    let RehearsalRequest { buyers, at_once, .. } = rehearsal.request;
    let took = thousandths(report.duration_ms);
    line("buyers", format!("{} of {buyers} finished in {took} s, {at_once} at once", report.buyers_finished));
    for failure in &report.failures {
        line("", format!("{} {}: {}", failure.buyers, failure.code, failure.detail));
    }

    line("revenue", money(report.revenue));
    line("discounts", money(report.discount));
    for rule in &report.discounts {
        line("", format!("{} by {} in {} orders", money(rule.amount), rule.code, rule.orders));
    }

    if let Some(actor) = &report.busiest_actor {
        let rate = actor.commands_per_minute;
        let wait = thousandths(actor.wait_p99_us);
        line("busiest actor", format!("{} {}: {rate} commands a minute, p99 {wait} ms", actor.kind, actor.name));
    }
    line("retries", grouped(report.retries));

    for assumption in &rehearsal.assumptions {
        let words = match assumption.as_str() {
            "STARTED" => "the sale starts now, with the prices and promotions of its start",
            "RESUMED" => "the sale is not paused",
            "PUBLISHED" => "the product is for sale",
            "OPEN" => "the shop is open",
            "RESTOCKED" => "there is more stock than the shop has",
            other => other,
        };
        line("assumed", words.to_owned());
    }
    if rehearsal.yielded {
        line("note", "real buyers had priority, so the times may be too long".to_owned());
    }

    let row = |step: &RehearsalLatency| {
        vec![step.step.clone(), grouped(step.requests), thousandths(step.p50_us), thousandths(step.p99_us)]
    };
    let rows: Vec<_> = report.latency.iter().map(row).collect();
    let columns = [words("step"), figures("requests"), figures("p50 ms"), figures("p99 ms")];
    Ok(format!("{out}\n{}", render(&columns, &rows)))
}
