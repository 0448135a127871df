//! JSON Merge Patch (RFC 7396), from text to text, so that one function serves all kinds.

use std::collections::BTreeMap;

use serde_json::{
    Result, Value,
    value::{RawValue, to_raw_value},
};

/// Applies a patch: a value replaces that of its field, and `null` removes it. The values of all
/// other fields are copied byte for byte. The order of fields changes, so the result must be parsed
/// and written by its kind before it is stored.
pub(super) fn merge_patch(content: &str, patch: &str) -> Result<Box<str>> {
    // `RawValue` refuses a name of its own, which a merchant may choose too, so that is changed meanwhile.
    let escaped = |text: &str| text.replace("$serde_json::", "$$serde_json::");
    let merged = merge(&escaped(content), &serde_json::from_str(&escaped(patch))?)?;
    Ok(merged.get().replace("$$serde_json::", "$serde_json::").into())
}

/// The parser of the patch limits the depth of the recursion.
fn merge(target: &str, patch: &Value) -> Result<Box<RawValue>> {
    let Value::Object(changes) = patch else { return to_raw_value(patch) };
    let mut fields: BTreeMap<String, Box<RawValue>> =
        if target.starts_with('{') { serde_json::from_str(target)? } else { BTreeMap::new() };
    for (name, change) in changes {
        let old = fields.remove(name);
        if !change.is_null() {
            fields.insert(name.clone(), merge(old.as_deref().map_or("null", RawValue::get), change)?);
        }
    }
    to_raw_value(&fields)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[track_caller]
    fn check(content: &str, patch: &str, expected: &str) {
        assert_eq!(&*merge_patch(content, patch).unwrap(), expected);
    }

    #[test]
    fn a_patch_replaces_adds_and_removes_fields_at_any_depth() {
        check(r#"{"b":1,"a":2}"#, r#"{"b":3,"c":4}"#, r#"{"a":2,"b":3,"c":4}"#);
        check(r#"{"a":{"b":1,"c":2},"d":null}"#, r#"{"a":{"b":null},"e":null}"#, r#"{"a":{"c":2},"d":null}"#);
        check(r#"{"a":[{"b":1},2]}"#, r#"{"a":[{"c":null}]}"#, r#"{"a":[{"c":null}]}"#);
        check(r#"{"a":"{","b":null}"#, r#"{"a":{"c":1,"d":null},"b":{}}"#, r#"{"a":{"c":1},"b":{}}"#);
        check(r#"{"a":{"b":1}}"#, r#"{"a":"c"}"#, r#"{"a":"c"}"#);
    }

    #[test]
    fn numbers_and_texts_keep_their_values() {
        let content = r#"{"a\"\n":"茶\u0000\\😀","max":18446744073709551615,"min":-9223372036854775808}"#;
        check(content, "{}", content);
        check("{}", content, content);
        check(r#"{"茶":1}"#, r#"{"\u8336":"\ud83d\ude00"}"#, r#"{"茶":"😀"}"#);
    }

    #[test]
    fn a_name_that_serde_json_uses_itself_stays_a_name() {
        let content = r#"{"attributes":{"$serde_json::private::RawValue":"1"}}"#;
        check(content, "{}", content);
        check(content, r#"{"attributes":{}}"#, content);
        check("{}", content, content);
        check(r#"{"a":"$$serde_json::"}"#, "{}", r#"{"a":"$$serde_json::"}"#);
    }

    #[test]
    fn a_patch_that_is_broken_or_too_deep_is_an_error() {
        assert!(merge_patch("{}", "{").is_err());
        assert!(merge_patch("{}", &format!("{}1{}", r#"{"a":"#.repeat(10_000), "}".repeat(10_000))).is_err());
    }
}
