//! `agora import`: shows what a file of another shop contains, and imports it through the API.
//!
//! The crate `agora-files` reads the file, to show it. With `--yes`, [`upload`] sends it to the
//! cluster, which imports it in the background.

mod summary;
pub mod upload;

use std::{fs::File, io, path::Path, time::Duration};

use agora_client::{Client, http_port::HttpPort};
use agora_domain::shop::GeneralSettings;
use agora_files::{FileReport, ImportAnswers, ImportKind, QuestionId, ReadFile, TableMode};
use anyhow::{Context, bail};
use serde::Serialize;
use serde_json::Value;

use crate::{
    cli::ImportArgs,
    operation::access::{self, KeyOf},
    terminal::output::{list, print, stored, text},
};

/// Time limit of the request for the shop's settings. Without a response, the file is shown all the
/// same.
const SETTINGS_TIMEOUT: Duration = Duration::from_secs(3);
/// Maximum number of products that `--json` prints.
const LISTED_MAX: usize = 100_000;

/// Runs `agora import`.
pub async fn run(args: &ImportArgs) -> anyhow::Result<()> {
    let env = |name: &str| std::env::var(name).ok();
    let cluster = access::resolve(&args.access, args.shop_key.as_deref(), KeyOf::Shop, &env);
    let cluster = match cluster {
        Ok(cluster) => Some(cluster),
        // Only an import needs a cluster, but a wrong option is always an error.
        Err(error) if args.yes || !args.access.endpoints.is_empty() || args.access.config.is_some() => {
            return Err(error);
        }
        Err(_) => None,
    };
    let settings = match &cluster {
        Some((endpoints, key)) => settings(endpoints, key).await.unwrap_or_default(),
        None => GeneralSettings::default(),
    };
    let mut answers = ImportAnswers {
        encoding: args.encoding,
        decimal: args.decimal,
        currency: args.currency,
        unit: args.unit,
        map: args.map.clone(),
        mode: args.mode,
        dates: args.dates,
        compare_at: args.compare_at.as_deref().and_then(agora_domain::catalogue::CompareAtKind::named),
        has_prior_prices: false,
        is_compare_at_unknown: args.compare_at.as_deref() == Some("unknown"),
        markets: args.markets.join(",").parse().context("--markets")?,
        shop_currency: settings.currency,
        time_zone: settings.time_zone,
    };
    let mut file = read(&args.file, &answers)?;
    let mut planned = Value::Null;
    let has_crossed_prices =
        file.catalogue.variants().any(|variant| variant.compare_at.is_some() || variant.sale.is_some());
    // Only the shop knows earlier assignments, and what it has already. Without its currency, it is
    // probably not running.
    if let Some((endpoints, key)) = &cluster
        && (file.table.is_some()
            || has_crossed_prices
            || file.has_open_questions()
            || (!args.yes && has_records(&file)))
        && (args.yes || answers.shop_currency.is_some())
        && let Ok(preview) = upload::preview(args, endpoints, key).await
    {
        let questions = list(&preview, "questions");
        answers.has_prior_prices = questions.iter().any(|question| question["id"] == "compare_at");
        let is_remembered = preview["table"]["is_remembered"] == true;
        if is_remembered {
            let columns = list(&preview["table"], "columns").iter().zip(1_usize..);
            let pairs: Vec<String> = columns.map(|(column, at)| format!("{at}={}", text(column, "field"))).collect();
            answers.map = Some(pairs.join(",").parse()?);
            let mode = text(&preview["table"], "mode").parse::<TableMode>().ok();
            answers.mode = answers.mode.or(mode.filter(|mode| !mode.is_about_goods()));
        }
        // Only the shop knows whether it has all SKUs of a table, and then takes it for a list of changes.
        let is_list = file.kind == ImportKind::Products && preview["table"]["mode"] == TableMode::Changes.name();
        answers.mode = answers.mode.or(is_list.then_some(TableMode::Changes));
        if is_remembered || is_list || answers.has_prior_prices {
            file = read(&args.file, &answers)?;
            file.table.iter_mut().for_each(|table| table.is_remembered = is_remembered);
        }

        follow_shop(&mut file, questions, args.yes);
        planned = preview;
    }
    let name = args.file.file_name().map(|name| name.to_string_lossy().into_owned()).unwrap_or_default();
    if !args.yes {
        show(args, &file, &name, None)?;
        if !args.access.json {
            print(&summary::plan(&planned, &file)?)?;
        }
        return Ok(());
    }
    let (Some((endpoints, key)), false) = (cluster, file.has_open_questions()) else {
        show(args, &file, &name, None)?;
        bail!("nothing was imported: answer the questions first, with {}", summary::flags(&file));
    };
    let result = upload::upload(args, &endpoints, &key, &mut file).await?;
    show(args, &file, &name, Some(&result))?;
    match result.failures.first() {
        Some(first) => bail!("{} of the file could not be imported: {first}", count(result.failures.len())),
        None => Ok(()),
    }
}

/// Asks only the `questions` of the shop's preview, because older scripts cannot answer new ones.
fn follow_shop(file: &mut ReadFile, questions: &[Value], is_importing: bool) {
    let asks = |id: &str| questions.iter().any(|question| question["id"] == id && question["is_open"] == true);
    if !asks("map") {
        file.accept_usual_columns();
    }
    // Of a supplier's list of stock, the shop may have only a few rows.
    if asks("mode") && (!is_importing || file.kind == ImportKind::Products) {
        file.ask_for_mode(true);
    }
    if !asks("currency") {
        file.accept(QuestionId::Currency);
    }

    for own in file.questions.iter_mut().filter(|own| own.id == QuestionId::Markets) {
        let is_settled =
            questions.iter().any(|question| question["answer"] == own.answer && question["is_open"] == false);
        own.is_open &= !is_settled;
    }
    if is_importing {
        file.accept_optional_questions();
    }
}

fn has_records(file: &ReadFile) -> bool {
    matches!(
        file.kind,
        ImportKind::Customers | ImportKind::Orders | ImportKind::Tracking | ImportKind::Reviews | ImportKind::GiftCards
    )
}

fn count(parts: usize) -> String {
    if parts == 1 { "1 part".to_owned() } else { format!("{parts} parts") }
}

fn read(path: &Path, answers: &ImportAnswers) -> anyhow::Result<ReadFile> {
    let open = || -> io::Result<Box<dyn io::Read>> { Ok(Box::new(File::open(path)?)) };
    agora_files::read(&open, answers).with_context(|| path.display().to_string())
}

async fn settings(endpoints: &[HttpPort], key: &str) -> Option<GeneralSettings> {
    let client = Client::new(endpoints.to_vec(), Some(key), SETTINGS_TIMEOUT).ok()?;
    stored(&client.get("/api/v2/settings").await.ok()?.body).ok()
}

/// The output of `--json`.
#[derive(Serialize)]
struct Printed<'a> {
    #[serde(flatten)]
    report: FileReport<'a>,
    #[serde(skip_serializing_if = "Option::is_none")]
    imported: Option<&'a upload::Uploaded>,
}

fn show(args: &ImportArgs, file: &ReadFile, name: &str, result: Option<&upload::Uploaded>) -> anyhow::Result<()> {
    if args.access.json {
        let printed = Printed { report: file.report(LISTED_MAX), imported: result };
        print(&(serde_json::to_string(&printed)? + "\n"))?;
    } else {
        print(&summary::text(file, name, result))?;
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_script_is_not_stopped_by_what_only_a_preview_asks() {
        let followed = |table: &str, question: &Value, is_importing: bool| {
            let answers = ImportAnswers { currency: "EUR".parse().ok(), ..ImportAnswers::default() };
            let mut file = agora_files::read_bytes(table.as_bytes(), &answers).unwrap();
            follow_shop(&mut file, std::slice::from_ref(question), is_importing);
            file
        };

        let doubt = serde_json::json!({"id": "mode", "is_open": true});
        assert!(followed("SKU,Name,Stock\nA,Cup,5\n", &doubt, false).has_open_questions());
        assert!(!followed("SKU,Name,Stock\nA,Cup,5\n", &doubt, true).has_open_questions());

        let settled = serde_json::json!({"id": "markets", "is_open": false, "answer": "spain=EUR"});
        let table = "Handle,Title,Variant SKU,Variant Price,Price / Spain,Price / Sweden\na,A,A,5,4,50\n";
        assert!(followed(table, &settled, true).catalogue.prices.iter().map(|row| row.price.0.minor).eq([400]));
    }

    #[test]
    fn a_file_that_is_missing_is_named() {
        let error = read(Path::new("/nowhere/tea.csv"), &ImportAnswers::default()).unwrap_err();
        assert!(format!("{error:#}").starts_with("/nowhere/tea.csv: cannot read the file: No such file"), "{error:#}");
    }
}
