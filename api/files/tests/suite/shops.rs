//! Promise: the exports of other shops are read correctly, and every problem is reported with its
//! row. The files are invented, with the mistakes that real ones have.

use agora_files::{ImportAnswers, ReadFile, read_bytes};
use serde_json::{Value, json};

fn expected(name: &str) -> Value {
    let all: Value = serde_json::from_str(include_str!("../files/expected.json")).unwrap();
    all[name].clone()
}

fn read(bytes: &[u8], expected: &Value) -> ReadFile {
    let answer = |name: &str| expected["answers"][name].as_str();
    let answers = ImportAnswers {
        decimal: answer("decimal_separator").map(|mark| mark.parse().unwrap()),
        currency: answer("currency").map(|currency| currency.parse().unwrap()),
        ..ImportAnswers::default()
    };
    read_bytes(bytes, &answers).unwrap()
}

/// Checks that `found` has all fields of `expected`, with the same values.
#[track_caller]
fn check_fields(found: &Value, expected: &Value, of: &str) {
    for (name, value) in expected.as_object().unwrap() {
        assert_eq!(&found[name], value, "{name} of {of}");
    }
}

#[track_caller]
fn check_issues(report: &Value, expected: &Value) {
    let issues = report["issues"].as_array().unwrap();
    let expected = expected["issues"].as_array().unwrap();
    assert_eq!(issues.len(), expected.len(), "{issues:#?}");
    for (found, expected) in issues.iter().zip(expected) {
        check_fields(found, expected, &expected.to_string());
        assert!(!found["message"].as_str().unwrap().is_empty());
    }
}

/// Returns a product of a report in the form in which it is expected.
fn product(found: &Value) -> Value {
    let names = found["options"].as_array().unwrap();
    let variants = found["variants"].as_array().unwrap().iter().map(|variant| {
        let options = names.iter().zip(variant["options"].as_array().unwrap());
        let mut shown = variant.clone();
        shown["options"] = options.map(|(name, value)| (name.as_str().unwrap().to_owned(), value.clone())).collect();
        shown["track"] = if variant["is_tracked"] == true { "TRACK" } else { "NONE" }.into();
        shown["backorder"] = variant["can_backorder"].clone();
        if let Some(sale) = variant["sale"].as_object() {
            shown["sale_price"] = sale["price"].clone();
            if !sale["until"].is_null() {
                shown["sale_price"]["until"] = sale["until"].clone();
            }
        }
        shown
    });
    let mut shown = found.clone();
    shown["variants"] = variants.collect();
    shown
}

#[track_caller]
fn check_catalogue(name: &str, bytes: &[u8]) -> ReadFile {
    let expected = expected(name);
    let file = read(bytes, &expected);
    let report = serde_json::to_value(file.report(100)).unwrap();
    check_issues(&report, &expected);
    check_fields(&report["counts"], &expected["counts"], "the counts");
    let products = expected["products"].as_array().unwrap();
    assert_eq!(report["products"].as_array().unwrap().len(), products.len());
    for (found, expected) in report["products"].as_array().unwrap().iter().zip(products) {
        let found = product(found);
        let mut expected = expected.clone();
        for (found, expected) in
            found["variants"].as_array().unwrap().iter().zip(expected["variants"].as_array().unwrap())
        {
            check_fields(found, expected, &expected["sku_code"].to_string());
        }
        assert_eq!(found["variants"].as_array().map(Vec::len), expected["variants"].as_array().map(Vec::len));
        expected.as_object_mut().unwrap().remove("variants");
        check_fields(&found, &expected, &expected["title"].to_string());
    }
    file
}

#[test]
fn a_shopify_export_is_read() {
    let file = check_catalogue("shopify-products.csv", include_bytes!("../files/shopify-products.csv"));
    assert_eq!((file.format, file.delimiter, file.header_row), ("shopify_products", Some(','), Some(1)));
    assert!(!file.has_open_questions());
}

#[test]
fn a_german_woocommerce_export_is_read() {
    let bytes = include_bytes!("../files/woocommerce-products-german.csv");
    let file = check_catalogue("woocommerce-products-german.csv", bytes);
    assert_eq!((file.format, file.delimiter), ("woocommerce_products", Some(';')));
    // Without answers, the one price with a point makes the decimal mark a question.
    let file = read_bytes(bytes, &ImportAnswers::default()).unwrap();
    let questions: Vec<(&str, bool, &str)> = file
        .questions
        .iter()
        .map(|question| (question.id.name(), question.is_open, question.answer.as_str()))
        .collect();
    assert_eq!(questions, [("decimal", true, "comma"), ("currency", true, "CNY")]);
}

#[test]
fn a_google_feed_is_read() {
    let file = check_catalogue("google-merchant-feed.xml", include_bytes!("../files/google-merchant-feed.xml"));
    assert_eq!((file.format, file.header_row), ("merchant_feed", None));
}

#[test]
fn a_shopify_inventory_changes_known_skus_only() {
    let expected = expected("shopify-inventory.csv");
    let mut file = read(include_bytes!("../files/shopify-inventory.csv"), &expected);
    let known = expected["known_skus"].as_array().unwrap();
    file.skip_unknown_skus(|code| known.iter().any(|sku| sku == code));
    let report = serde_json::to_value(file.report(100)).unwrap();
    check_issues(&report, &expected);
    let counts = &report["counts"];
    assert_eq!(
        json!({"set": counts["stock"], "unchanged": counts["unchanged"], "errors": counts["errors"], "warnings": counts["warnings"]}),
        expected["counts"]
    );
    for (found, expected) in report["stock"].as_array().unwrap().iter().zip(expected["set"].as_array().unwrap()) {
        let mut found = found.clone();
        if found["is_code_generated"] == true {
            found["sku_code"] = Value::Null;
        }
        check_fields(&found, expected, &expected["row"].to_string());
    }
}
