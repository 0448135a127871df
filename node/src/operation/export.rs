//! `agora export`: writes a table of the shop to a file.
//!
//! A node makes the file, and it is written while it is received. It gets its name when it is complete,
//! so an interrupted export never looks like a whole one.

use std::{
    fs::{self, File},
    io::{self, BufWriter, IsTerminal, Write},
    path::Path,
    time::{Duration, Instant},
};

use agora_client::Client;
use anyhow::{Context, ensure};

use crate::{
    cli::{ExportArgs, ExportedFormat, ExportedTable},
    operation::access::{self, KeyOf},
    terminal::{output::Output, stderr},
};

/// Maximum time until a node begins to respond.
const TIMEOUT: Duration = Duration::from_secs(30);
/// Time between two messages about the progress.
const PROGRESS_INTERVAL: Duration = Duration::from_secs(2);

/// Runs `agora export`.
pub async fn run(args: &ExportArgs) -> anyhow::Result<()> {
    let format = format(args);
    let path = path(args, format)?;
    let env = |name: &str| std::env::var(name).ok();
    let (endpoints, key) = access::resolve(&args.access, args.shop_key.as_deref(), KeyOf::Shop, &env)?;
    let client = Client::new(endpoints, Some(&key), TIMEOUT)?;
    let Some(target) = &args.output else {
        let is_binary = format == ExportedFormat::Xlsx;
        ensure!(!is_binary || !io::stdout().is_terminal(), "a workbook cannot be shown: give --output FILE.xlsx");
        let mut output = Output::default();
        client.download(&path, &mut output, |_| ()).await?;
        return output.flush().context("cannot write to standard output");
    };
    let bytes = save(&client, &path, target).await?;
    let bytes = agora_client::table::grouped(bytes);
    stderr::say(&format!("{} written, {bytes} bytes", target.display()));
    Ok(())
}

fn format(args: &ExportArgs) -> ExportedFormat {
    let extension = args.output.as_deref().and_then(Path::extension);
    args.format.unwrap_or(match extension {
        Some(ending) if ending.eq_ignore_ascii_case("xlsx") => ExportedFormat::Xlsx,
        Some(ending) if ending.eq_ignore_ascii_case("ndjson") => ExportedFormat::Ndjson,
        _ => ExportedFormat::Csv,
    })
}

/// Returns the path of the request, with its parameters.
fn path(args: &ExportArgs, format: ExportedFormat) -> anyhow::Result<String> {
    let (table, has_dates) = match args.table {
        ExportedTable::Products => ("products", false),
        ExportedTable::Stock => ("stock", false),
        ExportedTable::Prices => ("prices", false),
        ExportedTable::Redirects => ("redirects", false),
        ExportedTable::Reviews => ("reviews", false),
        ExportedTable::Orders => ("orders", true),
        ExportedTable::PastOrders => ("past-orders", false),
        ExportedTable::Customers => ("customers", false),
        ExportedTable::GiftCards => ("gift-cards", false),
        ExportedTable::Payments => ("payments", true),
        ExportedTable::Refunds => ("refunds", true),
        ExportedTable::Ledger => ("ledger", true),
    };
    let format = match format {
        ExportedFormat::Csv => "csv",
        ExportedFormat::Xlsx => "xlsx",
        ExportedFormat::Ndjson => "ndjson",
        ExportedFormat::Shopify => {
            ensure!(args.table == ExportedTable::Products, "--format shopify is for products only");
            "shopify"
        }
    };
    let mut path = format!("/api/v2/exports/{table}?format={format}");
    if args.table == ExportedTable::Orders {
        // It implies all other optional columns.
        path.push_str("&reductions=1");
    }
    if args.complete {
        let has_more = [ExportedTable::Products, ExportedTable::Prices].contains(&args.table);
        ensure!(has_more, "--complete is only for products and prices");
        path.push_str("&complete=1");
    }
    if args.no_bom {
        path.push_str("&bom=0");
    }
    for (option, name, date) in [("--from", "created_gte", &args.from), ("--until", "created_lte", &args.until)] {
        let Some(date) = date else { continue };
        ensure!(has_dates, "{option} is only for orders, payments, refunds and ledger");
        let is_plain = date.bytes().all(|byte| byte.is_ascii_alphanumeric() || b"-:.+".contains(&byte));
        ensure!(is_plain, "{option} {date}: give a date such as 2026-11-01");
        path.push_str(&format!("&{name}={}", date.replace('+', "%2B")));
    }
    Ok(path)
}

/// Downloads a file under another name, and renames it when it is complete.
pub async fn save(client: &Client, path: &str, target: &Path) -> anyhow::Result<u64> {
    let mut name = target.file_name().with_context(|| format!("{}: not a file name", target.display()))?.to_owned();
    name.push(".part");
    let part = target.with_file_name(name);
    let file = File::create(&part).with_context(|| format!("cannot create {}", part.display()))?;
    let saved = receive(client, path, file).await.and_then(|bytes| {
        fs::rename(&part, target).with_context(|| format!("cannot rename {}", part.display()))?;
        Ok(bytes)
    });
    if saved.is_err() {
        // The error says what happened; a part of a table is of no use.
        let _ = fs::remove_file(&part);
    }
    saved
}

async fn receive(client: &Client, path: &str, file: File) -> anyhow::Result<u64> {
    let (mut output, mut reported) = (BufWriter::new(file), Instant::now());
    let progress = |bytes: u64| {
        if reported.elapsed() >= PROGRESS_INTERVAL {
            reported = Instant::now();
            stderr::say(&format!("{} MiB", bytes >> 20));
        }
    };
    let bytes = client.download(path, &mut output, progress).await?;
    output.flush().context("cannot write the file")?;
    Ok(bytes)
}

#[cfg(test)]
mod tests {
    use clap::Parser;

    use super::*;
    use crate::cli::{Cli, CliCommand};

    #[test]
    fn options_become_parameters() {
        let request = |line: &str| {
            let words = format!("agora export {line}");
            let CliCommand::Export(args) = Cli::try_parse_from(words.split(' ')).unwrap().command else {
                panic!("{line} is no export");
            };
            path(&args, format(&args)).map_err(|error| error.to_string())
        };
        for (line, expected) in [
            ("products", "products?format=csv"),
            ("products --format shopify", "products?format=shopify"),
            ("prices --complete", "prices?format=csv&complete=1"),
            ("stock -o s.XLSX", "stock?format=xlsx"),
            ("customers --no-bom", "customers?format=csv&bom=0"),
            ("gift-cards", "gift-cards?format=csv"),
            ("orders --from 2026-11-01", "orders?format=csv&reductions=1&created_gte=2026-11-01"),
            ("ledger -o l.ndjson --until 2026-11-30", "ledger?format=ndjson&created_lte=2026-11-30"),
        ] {
            assert_eq!(request(line), Ok(format!("/api/v2/exports/{expected}")));
        }
        assert_eq!(
            request("stock --from 2026-11-01"),
            Err("--from is only for orders, payments, refunds and ledger".to_owned())
        );
        assert!(request("orders --until x&y").unwrap_err().contains("give a date"));
    }
}
