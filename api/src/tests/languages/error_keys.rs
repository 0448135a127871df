//! The keys in `texts/en/errors.json` agree with the messages in the code.

use std::{collections::BTreeSet, fs, path::Path};

use agora_language::placeholders;

use super::*;

/// A condition, a query string and the JSON reader put a literal after one of these.
const JOINTS: [&str; 3] = ["at character {position}: ", " must be ", "invalid type: null, "];

/// Returns the product's files without their tests. Each literal is in one line, and has `'` for its quotes.
fn sources() -> Vec<String> {
    let root = Path::new(env!("CARGO_MANIFEST_DIR"));
    let mut paths = vec![root.join("../api"), root.join("../actors")];
    let mut sources = Vec::new();
    while let Some(path) = paths.pop() {
        if ["tests", "tests.rs", "node_modules"].iter().any(|name| path.ends_with(name)) {
            continue;
        }
        if path.is_dir() {
            paths.extend(fs::read_dir(path).unwrap().map(|entry| entry.unwrap().path()));
        } else if path.extension() == Some("rs".as_ref()) {
            let source = fs::read_to_string(path).unwrap().replace("\\\"", "'");
            sources.push(source.split("mod tests {").next().unwrap().split("\\\n").map(str::trim_start).collect());
        }
    }
    sources
}

fn leading_literal(code: &str) -> Option<&str> {
    Some(code.trim_start().strip_prefix('"')?.split_once('"')?.0)
}

/// Returns the key of each `ErrorText::new`, with the names that get a value before the next one.
fn error_texts(sources: &[String]) -> impl Iterator<Item = (&str, BTreeSet<&str>)> {
    sources.iter().flat_map(|source| source.split("ErrorText::new(").skip(1)).filter_map(|code| {
        let names = code.split(".with(").skip(1).filter_map(leading_literal);
        Some((leading_literal(code)?, names.collect()))
    })
}

#[test]
fn each_key_is_a_literal_of_the_code() {
    let sources = sources();
    let with_values: BTreeSet<&str> = error_texts(&sources).map(|(key, _)| key).collect();
    let literals: BTreeSet<&str> = sources.iter().flat_map(|source| source.split('"')).collect();

    let is_literal = |key: &str| if key.contains('{') { with_values.contains(key) } else { literals.contains(key) };
    let is_joined =
        |key: &str| JOINTS.iter().any(|joint| key.split_once(joint).is_some_and(|(_, rest)| is_literal(rest)));
    let keys = agora_texts::install().get(ShopLanguage::ENGLISH).merged(TextArea::Errors).into_keys();
    let lost: Vec<_> =
        keys.map(|key| key.replace('"', "'")).filter(|key| !is_literal(key) && !is_joined(key)).collect();
    assert!(lost.is_empty(), "reword these keys like their messages, or delete them: {lost:#?}");
}

#[test]
fn each_error_text_has_a_value_for_exactly_its_placeholders() {
    let sources = sources();
    let wrong: Vec<_> = error_texts(&sources).filter(|(key, names)| placeholders(key) != *names).collect();
    assert!(wrong.is_empty(), "{wrong:#?}");
}

#[tokio::test(flavor = "multi_thread")]
async fn the_errors_of_parser_checks_and_domain_have_keys() {
    let bench = Bench::start().await;
    let sku = |price: Value| post("/api/v2/skus", json!({"sku_code": "A", "name": "A", "price": price}));
    for (request, key, name, value) in [
        (post("/api/v2/categories", json!({})), "missing field `{name}`", "name", json!("name")),
        (
            change("/settings", json!({"name": ""})),
            "must have {min} to {max} characters, has {count}",
            "min",
            json!("1"),
        ),
        (sku(money(-1)), "must be a whole number from {min} to {max}", "min", json!("0")),
        (post("/api/v2/pages", json!({"title": ""})), "must be one line of 1 to {max} characters", "max", json!("200")),
        (sku(json!({"amount": null})), "invalid type: null, expected a whole number", "min", Value::Null),
        (get("/api/v2/reports/sales?region=x"), "region must be a list of {what}", "region", Value::Null),
        (get("/api/v2/reports/sales?from=x"), "from must be a date such as {example}", "from", Value::Null),
    ] {
        let problem = bench.write(request).await.expect(400);
        assert_eq!(problem["errors"][0]["key"], key);
        assert_eq!(problem["errors"][0]["values"][name], value);
    }
}
