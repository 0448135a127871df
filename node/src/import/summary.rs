//! What a file contains, and what is wrong with it, as text for people.

use std::collections::BTreeSet;

use agora_client::table::{self, Column, figures, grouped, words};
use agora_domain::catalogue::ImportCounts;
use agora_files::{
    ColumnField, Effect, ImportKind, PlainTable, PriceTag, Question, QuestionId, ReadFile, RowIssue, Severity,
    TableMode, Visibility,
};
use serde_json::Value;

use super::upload::Uploaded;
use crate::terminal::output::{stored, typed};

/// Maximum number of problems in the table. All are in the output of `--json`.
const PROBLEMS_SHOWN: usize = 50;
/// Maximum number of names of ignored columns, and of price lists.
const NAMES_SHOWN: usize = 12;
/// Maximum number of characters of a cell in the table.
const VALUE_CHARS_SHOWN: usize = 30;

/// Formats a number of things: `1 product`, `2 products`.
fn number(count: usize, one: &str) -> String {
    let many = match one.strip_suffix('y') {
        Some(stem) if count != 1 => format!("{stem}ies"),
        _ if count != 1 => format!("{one}s"),
        _ => one.to_owned(),
    };
    format!("{} {many}", grouped(count as u64))
}

/// Returns the options that answer the open questions, with the answer that was used.
pub fn flags(file: &ReadFile) -> String {
    let open = file.questions.iter().filter(|question| question.is_open);
    open.map(|question| format!("--{} {}", question.id.name().replace('_', "-"), question.answer))
        .collect::<Vec<_>>()
        .join(" ")
}

/// Formats the whole summary. `result` is what was imported, if anything was.
pub fn text(file: &ReadFile, name: &str, result: Option<&Uploaded>) -> String {
    let mut text = format!("{name}: {}, {}, {}", file.format_title, number_of_rows(file), file.encoding.name());
    if let Some(row) = file.header_row.filter(|row| *row > 1) {
        text.push_str(&format!(", column names in row {row}"));
    }
    text.push_str("\n\n");
    let is_asked = file.questions.iter().any(|question| question.id == QuestionId::Map);
    if let Some(table) = file.table.as_ref().filter(|table| is_asked || table.is_remembered) {
        columns(table, &mut text);
    }
    contents(file, &mut text);
    problems(file, &mut text);
    match result {
        Some(result) => text.push_str(&result.to_string()),
        None => {
            file.questions.iter().for_each(|question| about(question, &mut text));
            text.push_str("Nothing was imported. To import the file, add: ");
            let flags = flags(file);
            text.push_str(if flags.is_empty() { "--yes\n" } else { "" });
            if !flags.is_empty() {
                text.push_str(&format!("{flags} --yes\n"));
            }
        }
    }
    text
}

/// Formats what only the shop's preview says about a file.
pub fn plan(preview: &Value, file: &ReadFile) -> anyhow::Result<String> {
    let mut text = String::new();
    if let Some(plan) = preview.get("plan") {
        let ImportCounts { created, changed, unchanged, failed } = stored(plan)?;
        let rejected = failed + file.problems.failed_rows.len() as u64;
        text =
            format!("\nIn this shop: {created} new, {changed} changed, {unchanged} unchanged, {rejected} rejected\n");
    }

    // The problems of the file alone are in the table.
    let known = file.problems.listed();
    let issues: Option<Vec<RowIssue>> = typed(&preview["issues"])?;
    let is_new = |issue: &&RowIssue| known.iter().all(|one| one.row != issue.row || one.code != issue.code);
    for issue in issues.iter().flatten().filter(is_new).take(PROBLEMS_SHOWN) {
        text.push_str(&format!("row {}, {}: {}\n", issue.row, one_line(&issue.value), one_line(&issue.message)));
    }
    Ok(text)
}

fn number_of_rows(file: &ReadFile) -> String {
    number(usize::try_from(file.rows).unwrap_or(usize::MAX), "row")
}

fn columns(plain: &PlainTable, text: &mut String) {
    const COLUMNS: [Column; 4] = [figures("POSITION"), words("COLUMN"), words("FIELD"), words("VALUES")];
    let mut rows = Vec::new();
    for (column, at) in plain.columns.iter().zip(1_usize..) {
        let field = format!("{}{}", column.field.name(), if column.is_open { "?" } else { "" });
        rows.push(vec![at.to_string(), one_line(&column.name), field, one_line(&column.samples.join(" | "))]);
    }
    text.push_str(&table::render(&COLUMNS, &rows));
    if plain.is_remembered {
        text.push_str("The fields are those of an earlier import. ");
    }
    let fields = ColumnField::ALL.into_iter().filter(|field| {
        let is_of_goods =
            plain.mode.is_about_goods() && (TableMode::Products.imports(*field) || TableMode::Changes.imports(*field));
        is_of_goods || plain.mode.imports(*field) || *field == ColumnField::Ignore
    });
    let fields = fields.map(ColumnField::name).collect::<Vec<_>>().join(", ");
    text.push_str(&format!("--map COLUMN=FIELD,… assigns: {fields}\n\n"));
}

fn contents(file: &ReadFile, text: &mut String) {
    let catalogue = &file.catalogue;
    if file.kind == ImportKind::Products {
        let (products, variants) = (catalogue.products.len(), catalogue.variants().count());
        text.push_str(&format!("{} with {}\n", number(products, "product"), number(variants, "variant")));
    }
    if !catalogue.stock.is_empty() || file.kind == ImportKind::Stock {
        let unchanged = usize::try_from(catalogue.unchanged).unwrap_or(usize::MAX);
        let rows =
            if unchanged == 1 { "1 row changes".to_owned() } else { format!("{} change", number(unchanged, "row")) };
        text.push_str(&format!("{}, {rows} nothing\n", number(catalogue.stock.len(), "change") + " of stock"));
    }
    for (count, one) in [
        (catalogue.customers.len(), "customer"),
        (catalogue.parcels.len(), "tracking number"),
        (catalogue.gift_cards.len(), "gift card"),
        (catalogue.reviews.len(), "review"),
    ] {
        if count > 0 {
            text.push_str(&format!("{}\n", number(count, one)));
        }
    }
    for sums in catalogue.order_totals() {
        let (orders, total, refunded) = (number(sums.orders, "past order"), sums.total.0, sums.refunded.0);
        text.push_str(&format!("{orders}: {total}, of which {refunded} were refunded\n"));
    }
    let own = catalogue.prices.iter().filter(|price| price.list.is_none()).count();
    if own > 0 {
        text.push_str(&format!("{}\n", number(own, "new price")));
    }
    let lists = catalogue.price_lists();
    if !lists.is_empty() {
        let prices = lists.iter().map(|list| list.prices.len()).sum();
        let names = some_names(lists.iter().map(|list| one_line(&list.name())));
        text.push_str(&format!("{} with {}: {names}\n", number(lists.len(), "price list"), number(prices, "price")));
    }
    if let Some(prices) = catalogue.price_range() {
        let [lowest, median, highest] = prices.map(|PriceTag(price)| price);
        text.push_str(&format!("prices: lowest {lowest}, median {median}, highest {highest}\n"));
    }
    let pictures: usize = catalogue.products().map(|product| product.pictures.len()).sum();
    let untracked = catalogue.variants().filter(|variant| variant.is_tracked && variant.on_hand.is_none()).count();
    let drafts = catalogue.products().filter(|product| product.status == Visibility::Draft).count();
    for (count, one, note) in [
        (drafts, "draft", "that buyers will not see: publish them later, or write active in a column Status"),
        (pictures, "picture", "only imported with --pictures"),
        (untracked, "variant", "without a number of units: the stock begins at 0"),
    ] {
        if count > 0 {
            text.push_str(&format!("{} {note}\n", number(count, one)));
        }
    }
    let ignored = &file.ignored_columns;
    if !ignored.is_empty() {
        let names = some_names(ignored.iter().map(|name| one_line(name)));
        text.push_str(&format!("columns that are not imported: {names}\n"));
    }
    text.push('\n');
}

/// Lists the first names, and says how many more there are.
fn some_names(names: impl ExactSizeIterator<Item = String>) -> String {
    let more = names.len().saturating_sub(NAMES_SHOWN);
    let names = names.take(NAMES_SHOWN).collect::<Vec<_>>().join(", ");
    if more > 0 { format!("{names} and {more} more") } else { names }
}

/// Removes control characters, so that a file cannot write to the terminal.
fn one_line(text: &str) -> String {
    text.chars().map(|letter| if letter.is_control() { ' ' } else { letter }).collect()
}

fn problems(file: &ReadFile, text: &mut String) {
    const COLUMNS: [Column; 6] =
        [figures("ROW"), figures("LINE"), words("COLUMN"), words("VALUE"), words("THE ROW IS"), words("PROBLEM")];
    let problems = &file.problems;
    if problems.errors + problems.warnings == 0 {
        return;
    }
    let cell = |problem: &RowIssue| {
        let value = one_line(&problem.value);
        let value = match value.char_indices().nth(VALUE_CHARS_SHOWN) {
            Some((end, _)) => format!("{}…", &value[..end]),
            None => value,
        };
        let effect = match (problem.effect, problem.severity) {
            (Effect::Skipped, Severity::Error) => "rejected",
            (Effect::Skipped, Severity::Warning) => "left out",
            (Effect::Changed, _) => "changed",
            (Effect::Kept, _) => "imported",
        };
        vec![
            problem.row.to_string(),
            problem.line.to_string(),
            one_line(&problem.column),
            value,
            effect.to_owned(),
            one_line(&problem.message),
        ]
    };
    let rows: Vec<Vec<String>> = problems.listed().iter().take(PROBLEMS_SHOWN).map(cell).collect();
    text.push_str(&table::render(&COLUMNS, &rows));
    let sum = |count: u64, one: &str| number(usize::try_from(count).unwrap_or(usize::MAX), one);
    text.push_str(&format!("{}, {}", sum(problems.errors, "error"), sum(problems.warnings, "warning")));
    if problems.errors + problems.warnings > PROBLEMS_SHOWN as u64 {
        text.push_str(&format!("; the first {PROBLEMS_SHOWN} are shown, --json prints more"));
        let issues = problems.listed();
        let counts = BTreeSet::from_iter(issues.iter().map(|issue| (&issue.code, issue.count.unwrap_or(1))));
        for (code, count) in counts {
            text.push_str(&format!("\n{:>9} {code}", grouped(count)));
        }
    }
    text.push_str("\n\n");
}

fn about(question: &Question, text: &mut String) {
    let name = question.id.name().replace('_', "-");
    let state = if question.is_open { "used for this preview" } else { "chosen" };
    text.push_str(&format!("{} {} is {state}.\n", question.text, question.answer));
    for choice in question.options.iter().take(NAMES_SHOWN) {
        text.push_str(&format!("  --{name} {:<14} {}\n", choice.value, one_line(&choice.preview)));
    }
    text.push('\n');
}

#[cfg(test)]
mod tests {
    use agora_files::{ImportAnswers, read_bytes};

    use super::*;

    #[test]
    fn a_summary_names_problems_and_the_options_that_answer_questions() {
        let table = "SKU;Name;Preis;Bestand\nT-1;Grüner Tee;9,90;12\nT-2;Weißer Tee;19.90;5\nT-3;Kanne;1.299,00;-2\n";
        let file = read_bytes(table.as_bytes(), &ImportAnswers::default()).unwrap();
        let expected = "\
tee.csv: Spreadsheet, 3 rows, utf-8

2 products with 2 variants
prices: lowest 9.90 CNY, median 1299.00 CNY, highest 1299.00 CNY
2 drafts that buyers will not see: publish them later, or write active in a column Status

ROW  LINE  COLUMN   VALUE  THE ROW IS  PROBLEM
  3     3  Preis    19.90  rejected    not a number with a decimal comma
  4     4  Bestand  -2     changed     stock cannot be negative: it is set to 0
1 error, 1 warning

Which character separates the decimals? comma is used for this preview.
  --decimal comma          9,90 is 9.9
  --decimal point          9,90 is not a number

Which currency are the prices in? CNY is used for this preview.
  --currency CNY            9,90 is 9.90 CNY
  --currency EUR            9,90 is 9.90 EUR
  --currency USD            9,90 is 9.90 USD
  --currency GBP            9,90 is 9.90 GBP
  --currency JPY            9,90 is not an amount in JPY
  --currency HKD            9,90 is 9.90 HKD

Nothing was imported. To import the file, add: --decimal comma --currency CNY --yes
";
        assert_eq!(text(&file, "tee.csv", None), expected);
    }

    #[test]
    fn a_summary_proposes_fields_for_unknown_columns() {
        let table = "name,default_code,list_price\nFrame,M1000,85.25\n";
        let summary = text(&read_bytes(table.as_bytes(), &ImportAnswers::default()).unwrap(), "odd.csv", None);
        assert!(summary.contains("sku?") && summary.contains("M1000"), "{summary}");
        assert!(summary.ends_with("add: --map 1=title,2=sku,3=price --currency CNY --yes\n"), "{summary}");
    }

    #[test]
    fn a_summary_names_the_price_lists() {
        let table = "SKU,Price list,Price,Currency\nT-1,GOLD,8,EUR\nT-2,GOLD,9,EUR\nT-2,,9,EUR\n";
        let summary = text(&read_bytes(table.as_bytes(), &ImportAnswers::default()).unwrap(), "prices.csv", None);
        assert!(summary.contains("\n1 new price\n1 price list with 2 prices: GOLD\n"), "{summary}");
    }
}
