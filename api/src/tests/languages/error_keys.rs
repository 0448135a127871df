//! The keys in `texts/en/errors.json` agree with the messages in the code.

use std::{fs, path::Path};

use agora_language::{error_key, placeholders};

use super::*;

/// The beginnings of messages that a shared function completes with its argument.
const COMPOSED: [&str; 4] = ["at character {position}: ", "invalid type: null, ", "expected ", " must be "];

/// Appends the product's code without its tests, with each literal in one line.
fn read_sources(path: &Path, code: &mut String) {
    if ["tests", "tests.rs", "node_modules"].iter().any(|name| path.ends_with(name)) {
        return;
    }
    if path.is_dir() {
        fs::read_dir(path).unwrap().for_each(|entry| read_sources(&entry.unwrap().path(), code));
    } else if path.extension() == Some("rs".as_ref()) {
        let source = fs::read_to_string(path).unwrap().replace("\\\"", "\"");
        code.extend(source.split("mod tests {").next().unwrap().split("\\\n").map(str::trim_start));
    }
}

fn keys() -> impl Iterator<Item = &'static String> {
    agora_texts::install().get(ShopLanguage::ENGLISH).merged(TextArea::Errors).into_keys()
}

#[test]
fn the_words_of_each_key_are_in_one_message_of_the_code() {
    let mut code = String::new();
    for folder in ["../api", "../actors"] {
        read_sources(&Path::new(env!("CARGO_MANIFEST_DIR")).join(folder), &mut code);
    }
    let lines: Vec<&str> = code.lines().filter(|line| line.contains('"') && !line.trim().starts_with("//")).collect();

    let is_written = |key: &str| {
        let pieces: Vec<&str> = key.split(['{', '}']).step_by(2).collect();
        lines.iter().any(|line| pieces.iter().all(|piece| line.contains(piece)))
    };
    let is_composed =
        |key: &str| COMPOSED.iter().any(|start| key.split_once(start).is_some_and(|(_, rest)| is_written(rest)));
    let lost: Vec<_> = keys().filter(|key| !is_written(key) && !is_composed(key)).collect();
    assert!(lost.is_empty(), "reword these keys like their messages, or delete them: {lost:#?}");
}

#[test]
fn each_key_is_found_with_its_values() {
    for key in keys() {
        // Each value is its own placeholder here.
        let (found, values) = error_key(key);
        assert_eq!(found, key);
        assert!(values.keys().copied().eq(placeholders(key)), "{key}");
        assert!(values.iter().all(|(name, value)| *value == format!("{{{name}}}")), "{key}");
    }
    assert_eq!(error_key("has no {key}"), ("has no {key}", [].into()));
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
        (get("/api/v2/reports/sales?from=x"), "from must be a date such as {example}", "from", Value::Null),
    ] {
        let problem = bench.write(request).await.expect(400);
        assert_eq!(problem["errors"][0]["key"], key);
        assert_eq!(problem["errors"][0]["values"][name], value);
    }
}
