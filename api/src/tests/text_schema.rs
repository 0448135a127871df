//! Compares a text in a response with the pattern and the length that its schema publishes.

use std::{collections::BTreeMap, sync::Mutex};

use regex::Regex;
use serde_json::Value;

static PATTERNS: Mutex<BTreeMap<String, Regex>> = Mutex::new(BTreeMap::new());

#[track_caller]
pub fn check(schema: &Value, text: &str, what: &str) {
    let lengths = schema["minLength"].as_u64().unwrap_or(0)..=schema["maxLength"].as_u64().unwrap_or(u64::MAX);
    assert!(lengths.contains(&(text.chars().count() as u64)), "{text:?} has a length outside {schema} in {what}");

    if let Some(pattern) = schema["pattern"].as_str() {
        assert!(matches(pattern, text), "{text:?} does not match {pattern} in {what}");
    }
}

fn matches(pattern: &str, text: &str) -> bool {
    let mut patterns = PATTERNS.lock().unwrap();
    patterns.entry(pattern.to_owned()).or_insert_with(|| Regex::new(pattern).unwrap()).is_match(text)
}
