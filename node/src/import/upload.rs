//! Sends a file to a running cluster, which imports it, and waits for the result.

use std::{
    collections::BTreeSet,
    fmt,
    time::{Duration, Instant},
};

use agora_api::responses::{ImportStatus, PageView};
use agora_client::{Answer, Client, http_port::HttpPort};
use agora_domain::catalogue::ImportCounts;
use agora_files::{AmountUnit, Effect, ReadFile, RowIssue, Severity};
use anyhow::{Context, anyhow, bail};
use bytes::Bytes;
use serde::Serialize;
use serde_json::Value;

use crate::{
    cli::ImportArgs,
    terminal::{
        output::{stored, text, typed},
        stderr,
    },
};

/// Time limit for sending the file, including retries.
const UPLOAD_TIMEOUT: Duration = Duration::from_secs(600);
/// Time limit of the other requests, including retries: an election takes about a second.
const REQUEST_TIMEOUT: Duration = Duration::from_secs(30);
/// Interval at which the progress is read.
const POLL_INTERVAL: Duration = Duration::from_millis(500);
/// Time between two messages about the progress.
const PROGRESS_INTERVAL: Duration = Duration::from_secs(2);
/// Number of problems in one response.
const PAGE: usize = 200;
/// Maximum number of pages of problems.
const PAGES_MAX: usize = 1_000;
/// Maximum number of failures in the text. All are in the output of `--json`.
const FAILURES_SHOWN: usize = 50;

/// The result of an import.
#[derive(Debug, Default, Serialize)]
pub struct Uploaded {
    pub import_id: String,
    pub products_created: u64,
    /// Products that got new variants or prices.
    pub products_changed: u64,
    pub products_unchanged: u64,
    pub stock_changed: u64,
    pub stock_unchanged: u64,
    pub price_lists_created: u64,
    /// SKUs with another price, and price lists with other prices.
    pub prices_changed: u64,
    pub prices_unchanged: u64,
    /// Customers, past orders or tracking numbers.
    pub records_created: u64,
    pub records_changed: u64,
    pub records_unchanged: u64,
    pub failures: Vec<String>,
    /// What the shop has noted about records that did not fail.
    pub warnings: Vec<String>,
}

impl fmt::Display for Uploaded {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let parts = [
            ("products", "created", self.products_created),
            ("products", "changed", self.products_changed),
            ("products", "unchanged", self.products_unchanged),
            ("stocks", "changed", self.stock_changed),
            ("stocks", "unchanged", self.stock_unchanged),
            ("price lists", "created", self.price_lists_created),
            ("prices", "changed", self.prices_changed),
            ("prices", "unchanged", self.prices_unchanged),
            ("records", "created", self.records_created),
            ("records", "changed", self.records_changed),
            ("records", "unchanged", self.records_unchanged),
        ];
        let shown: Vec<String> = parts
            .iter()
            .filter(|(.., count)| *count > 0)
            .map(|(what, done, count)| format!("{what} {done}: {count}"))
            .collect();
        writeln!(f, "{}", if shown.is_empty() { "nothing was imported".to_owned() } else { shown.join(", ") })?;
        self.warnings.iter().take(FAILURES_SHOWN).try_for_each(|warning| writeln!(f, "warning: {warning}"))?;
        self.failures.iter().take(FAILURES_SHOWN).try_for_each(|failure| writeln!(f, "failed: {failure}"))?;
        match self.failures.len().saturating_sub(FAILURES_SHOWN) {
            0 => Ok(()),
            more => writeln!(f, "failed: {more} more, see the page Import of the console"),
        }
    }
}

/// Imports a whole file. What the shop does not know is then reported in `file`.
pub async fn upload(
    args: &ImportArgs,
    endpoints: &[HttpPort],
    key: &str,
    file: &mut ReadFile,
) -> anyhow::Result<Uploaded> {
    let bytes = std::fs::read(&args.file).with_context(|| args.file.display().to_string())?;
    let id = start(args, endpoints, key, file, bytes).await?;
    let client = Client::new(endpoints.to_vec(), Some(key), REQUEST_TIMEOUT)?;
    let import = wait(&client, &id).await?;
    let (unknown, problems) = problems(&client, &id, &file.problems.listed()).await?;

    // `Import` needs its secrets, and `ImportResults` would reject a count that a later release adds.
    let counts = |part: &str| import["results"].get(part).map_or(Ok(ImportCounts::default()), stored);
    let products = counts("products")?;
    let stock = counts("stock")?;
    let prices = counts("prices")?;
    let records = counts("records")?;

    let has_records = records != ImportCounts::default();
    let (mut failures, mut warnings) = (Vec::new(), Vec::new());
    for problem in &problems {
        let is_note = problem.effect == Effect::Kept || has_records && problem.severity == Severity::Warning;
        let lines = if is_note { &mut warnings } else { &mut failures };
        lines.push(format!("row {}, {}: {}", problem.row, problem.value, problem.message));
    }
    file.skip_unknown_skus(|code| !unknown.contains(code));

    if [products, stock, prices, records].iter().any(|part| part.created + part.changed > 0) {
        stderr::say(&format!(
            "to take it back, choose Undo under Import in the console, or POST /api/v2/imports/{id}/undo"
        ));
    }

    let result = Uploaded {
        products_created: products.created,
        products_changed: products.changed,
        products_unchanged: products.unchanged,
        stock_changed: stock.changed,
        stock_unchanged: stock.unchanged,
        price_lists_created: prices.created,
        prices_changed: prices.changed,
        prices_unchanged: prices.unchanged,
        records_created: records.created,
        records_changed: records.changed,
        records_unchanged: records.unchanged,
        failures,
        warnings,
        import_id: id,
    };
    match import["error"].as_str() {
        Some(error) => bail!("{}the import has failed: {error}", result),
        None if import["status"] == ImportStatus::Cancelled.as_str() => bail!("{}the import was cancelled", result),
        None => Ok(result),
    }
}

/// Sends the file with the answers with which it was read here. Returns the id of the import.
async fn start(
    args: &ImportArgs,
    endpoints: &[HttpPort],
    key: &str,
    file: &ReadFile,
    bytes: Vec<u8>,
) -> anyhow::Result<String> {
    let name = args.file.file_name().map(|name| name.to_string_lossy().into_owned()).unwrap_or_default();
    let (prices, pictures) = (args.update_prices, args.pictures);
    let mut path = format!("/api/v2/imports?name={}&update_prices={prices}&pictures={pictures}", encode(&name));
    let answers = [
        ("encoding", Some(file.encoding.name())),
        ("decimal", Some(file.terms.mark.name().to_owned())),
        ("currency", file.terms.currency.map(|currency| currency.to_string())),
        ("unit", Some(if file.terms.unit == AmountUnit::Minor { "minor" } else { "major" }.to_owned())),
    ];
    path.push_str(&query(answers.into_iter().chain(table_answers(args))));
    send(endpoints, key, &path, bytes).await?.id()
}

/// Returns the shop's preview of the file, without its products.
pub async fn preview(args: &ImportArgs, endpoints: &[HttpPort], key: &str) -> anyhow::Result<Value> {
    let answers = [
        ("encoding", args.encoding.map(|encoding| encoding.name())),
        ("decimal", args.decimal.map(|mark| mark.name().to_owned())),
        ("currency", args.currency.map(|currency| currency.to_string())),
        ("unit", args.unit.map(|unit| if unit == AmountUnit::Minor { "minor" } else { "major" }.to_owned())),
    ];
    let answers = query(answers.into_iter().chain(table_answers(args)));
    // With this parameter, whatever its value, the shop does not ask for the mode.
    let prices = if args.update_prices { "&update_prices=true" } else { "" };
    let path = format!("/api/v2/imports/preview?products=0{prices}{answers}");
    Ok(send(endpoints, key, &path, std::fs::read(&args.file)?).await?.body)
}

fn table_answers(args: &ImportArgs) -> [(&'static str, Option<String>); 5] {
    [
        ("map", args.map.as_ref().map(ToString::to_string)),
        ("mode", args.mode.map(|mode| mode.name().to_owned())),
        ("compare_at", args.compare_at.clone()),
        ("markets", (!args.markets.is_empty()).then(|| args.markets.join(","))),
        ("dates", args.dates.map(|order| order.name().to_owned())),
    ]
}

/// Returns the given answers as further parameters of a query.
fn query(answers: impl Iterator<Item = (&'static str, Option<String>)>) -> String {
    answers.filter_map(|(name, answer)| Some(format!("&{name}={}", encode(&answer?)))).collect()
}

async fn send(endpoints: &[HttpPort], key: &str, path: &str, bytes: Vec<u8>) -> anyhow::Result<Answer> {
    let mut random = [0; 16];
    getrandom::fill(&mut random).map_err(|error| anyhow!("cannot create a random key: {error}"))?;
    let request = format!("import-{:032x}", u128::from_be_bytes(random));
    let client = Client::new(endpoints.to_vec(), Some(key), UPLOAD_TIMEOUT)?.patient();
    client.upload(path, &request, "application/octet-stream", Bytes::from(bytes)).await
}

/// Waits until an import has ended, and returns it.
async fn wait(client: &Client, id: &str) -> anyhow::Result<Value> {
    let mut reported = Instant::now();
    loop {
        let import = client.get(&format!("/api/v2/imports/{id}")).await;
        let import = import.with_context(|| format!("the import {id} continues in the cluster"))?.body;
        let status = text(&import, "status");
        let is_open = ImportStatus::ALL.iter().any(|open| open.is_open() && open.as_str() == status);
        if !is_open {
            return Ok(import);
        }
        if reported.elapsed() >= PROGRESS_INTERVAL {
            reported = Instant::now();
            stderr::say(&format!("{} of {} imported", import["done"], import["total"]));
        }
        tokio::time::sleep(POLL_INTERVAL).await;
    }
}

/// Returns the codes of SKUs that the shop does not have, and all other problems. `known` are
/// those that reading the file has shown already.
async fn problems(client: &Client, id: &str, known: &[RowIssue]) -> anyhow::Result<(BTreeSet<String>, Vec<RowIssue>)> {
    let mut unknown = BTreeSet::new();
    let mut others = Vec::new();
    let mut cursor = String::new();
    for _ in 0..PAGES_MAX {
        let path = format!("/api/v2/imports/{id}/problems?limit={PAGE}&cursor={}", encode(&cursor));
        let page: PageView<RowIssue> = typed(&client.get(&path).await?.body)?;
        for problem in page.data {
            if known.iter().any(|one| one.row == problem.row && one.code == problem.code) {
                continue;
            }
            if problem.code == "UNKNOWN_SKU" {
                unknown.insert(problem.value);
                continue;
            }
            others.push(problem);
        }
        match page.next_cursor {
            Some(next) => cursor = next,
            None => break,
        }
    }
    Ok((unknown, others))
}

/// Encodes a value in a query.
pub fn encode(text: &str) -> String {
    let mut encoded = String::with_capacity(text.len());
    for byte in text.bytes() {
        if byte.is_ascii_alphanumeric() || b"-_.~".contains(&byte) {
            encoded.push(char::from(byte));
        } else {
            encoded.push_str(&format!("%{byte:02X}"));
        }
    }
    encoded
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn names_are_encoded_for_a_query() {
        assert_eq!(encode("A/1 龙?"), "A%2F1%20%E9%BE%99%3F");
    }

    #[test]
    fn a_result_names_only_what_happened() {
        let result = Uploaded { products_created: 4, stock_unchanged: 2, ..Uploaded::default() };
        assert_eq!(result.to_string(), "products created: 4, stocks unchanged: 2\n");
        assert_eq!(Uploaded::default().to_string(), "nothing was imported\n");
    }
}
