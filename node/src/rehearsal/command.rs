//! `agora rehearse`: starts a rehearsal in a running shop, waits for it, and prints its report.

use std::time::Duration;

use agora_client::{
    Client,
    table::{figures, render, words},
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
        output::{list, print, text},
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
    let rehearsal = tokio::select! {
        rehearsal = complete(&client, &sale, &body) => rehearsal?,
        _ = signals.stop() => {
            client.post(&format!("{SALES}/{sale}/rehearsals/stop"), &random_hex(16)?, &json!({})).await?;
            bail!("interrupted; the rehearsal is stopped")
        }
    };
    print(&if args.access.json { format!("{rehearsal}\n") } else { describe(&rehearsal) }).map(drop)
}

/// Returns the id of the sale with a code or an id.
async fn find(client: &Client, name: &str) -> anyhow::Result<String> {
    let mut path = format!("{SALES}?limit=200");
    loop {
        let page = client.get(&path).await?.body;
        let is_named = |sale: &&Value| sale["id"] == name || text(sale, "code").eq_ignore_ascii_case(name);
        if let Some(sale) = list(&page, "data").iter().find(is_named) {
            return Ok(text(sale, "id"));
        }
        let cursor = page["next_cursor"].as_str().filter(|_| page["has_more"] == true);
        let cursor =
            cursor.with_context(|| format!("no flash sale has the code or id {name:?}: the console lists them"))?;
        path = format!("{SALES}?limit=200&cursor={cursor}");
    }
}

/// Starts a rehearsal, and returns it when it is finished. Its node limits the time.
pub async fn complete(client: &Client, sale: &str, body: &Value) -> anyhow::Result<Value> {
    let answer =
        client.send(Method::POST, &format!("{SALES}/{sale}/rehearse"), Some(&random_hex(16)?), Some(body)).await?;
    if let Some(error) = list(&answer.body, "errors").first() {
        bail!("{} {}", text(error, "pointer").replace('/', "--").replace('_', "-"), text(error, "message"));
    }
    let started = answer.success()?.body;
    let (node, mut seen) = (&started["node"], Instant::now());
    while seen.elapsed() < TIMEOUT {
        sleep(POLL_INTERVAL).await;
        let all = client.get(&format!("{SALES}/{sale}/rehearsals")).await?.body;
        let Some(own) = list(&all, "data").iter().find(|one| one["id"] == started["id"]) else { continue };
        match text(own, "status").as_str() {
            "RUNNING" => seen = Instant::now(),
            "FINISHED" => return Ok(own.clone()),
            "STOPPED" => bail!("another client has stopped the rehearsal"),
            "SHOP_BUSY" => bail!("the rehearsal was abandoned because real buyers had to wait: choose a quieter time"),
            "NO_ROOM" => bail!("node {node} lacks memory or disk space: free some, or give fewer --buyers"),
            _ => bail!("the rehearsal has failed: {}", text(own, "error")),
        }
    }
    bail!("node {node} has stopped, and its rehearsal with it: start another")
}

fn thousandths(number: &Value) -> String {
    format!("{:.1}", number.as_f64().unwrap_or(0.0) / 1e3)
}

fn money(money: &Value) -> String {
    let known = money["amount"].as_i64().zip(text(money, "currency").parse().ok());
    known.map(|(minor, currency)| format!("{} {currency}", Money::new(minor, currency).major())).unwrap_or_default()
}

fn describe(rehearsal: &Value) -> String {
    let (report, mut out) = (&rehearsal["report"], String::new());
    let mut line = |name: &str, value: String| out += &format!("{name:<15}{value}\n");
    let (after, actor) = (&report["sold_out_ms"], &report["busiest_actor"]);
    line("sold out", if after.is_null() { "no".to_owned() } else { format!("after {} s", thousandths(after)) });
    let [sold, units, paid, oversold] = ["sold", "units", "paid", "oversold"].map(|name| &report[name]);
    line("units", format!("{sold} of {units} sold, {paid} paid, {oversold} oversold"));
    let (finished, took) = (&report["buyers_finished"], thousandths(&report["duration_ms"]));
    line(
        "buyers",
        format!("{finished} of {} finished in {took} s, {} at once", rehearsal["buyers"], rehearsal["at_once"]),
    );
    for failure in list(report, "failures") {
        line("", format!("{} {}: {}", failure["buyers"], text(failure, "code"), text(failure, "detail")));
    }
    line("revenue", money(&report["revenue"]));
    line("discounts", money(&report["discount"]));
    for rule in list(report, "discounts") {
        line("", format!("{} by {} in {} orders", money(&rule["amount"]), text(rule, "code"), rule["orders"]));
    }
    if !actor.is_null() {
        let (kind, name, wait) = (text(actor, "kind"), text(actor, "name"), thousandths(&actor["wait_p99_us"]));
        line(
            "busiest actor",
            format!("{kind} {name}: {} commands a minute, p99 {wait} ms", actor["commands_per_minute"]),
        );
    }
    line("retries", text(report, "retries"));
    for assumption in list(rehearsal, "assumptions").iter().filter_map(Value::as_str) {
        let words = match assumption {
            "STARTED" => "the sale starts now, with the prices and promotions of its start",
            "RESUMED" => "the sale is not paused",
            "PUBLISHED" => "the product is for sale",
            "OPEN" => "the shop is open",
            "RESTOCKED" => "there is more stock than the shop has",
            other => other,
        };
        line("assumed", words.to_owned());
    }
    if rehearsal["yielded"] == true {
        line("note", "real buyers had priority, so the times may be too long".to_owned());
    }
    let row = |step: &Value| {
        vec![text(step, "step"), text(step, "requests"), thousandths(&step["p50_us"]), thousandths(&step["p99_us"])]
    };
    let rows: Vec<_> = list(report, "latency").iter().map(row).collect();
    format!("{out}\n{}", render(&[words("step"), figures("requests"), figures("p50 ms"), figures("p99 ms")], &rows))
}
