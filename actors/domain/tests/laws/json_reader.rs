//! The reader of JSON gives the same results as `serde_json`.

use std::{collections::BTreeMap, fmt::Debug};

use agora_domain::{
    Uid,
    json_error::JsonFault,
    json_reader::{JsonReader, from_json},
};
use proptest::prelude::*;
use serde::{Deserialize, de::DeserializeOwned};
use serde_json::Value;

#[derive(Debug, PartialEq, Deserialize)]
enum Shape {
    Plain,
    One(u8),
    Pair(i16, bool),
    Named { text: String },
}

#[derive(Debug, PartialEq, Deserialize)]
struct Sample {
    id: Uid,
    shapes: Vec<Shape>,
    by_number: BTreeMap<i32, Option<char>>,
    pair: (u32, [i64; 2]),
    any: Value,
}

const SAMPLE: &str = r#" {"id": 340282366920938463463374607431768211455, "ignored": [{"a": 1e3}],
    "shapes": ["Plain", {"Plain": null}, {"One": 255}, {"Pair": [-1, true]}, {"Named": {"t\u0065xt": "茶\n\ud83c\udf75"}}],
    "by_number": {"-7": null, "8": "é"}, "pair": [0, [-9223372036854775808, 1]], "any": {"": [false, -0.5, {}, []]}} "#;

#[track_caller]
fn check<T: DeserializeOwned + PartialEq + Debug>(text: &str) {
    assert_eq!(from_json::<T>(text).ok(), serde_json::from_str::<T>(text).ok(), "{text}");
}

#[test]
fn every_text_with_one_mistake_is_read_or_rejected_alike() {
    from_json::<Sample>(SAMPLE).unwrap();

    for (at, letter) in SAMPLE.char_indices() {
        let before = &SAMPLE[..at];
        check::<Sample>(before);
        for mistake in ["", ",", ":", "\"", "\\", "{", "}", "[", "]", "1", "-", ".", "e", "null", "\n", "\0", "茶"] {
            for after in [&SAMPLE[at..], &SAMPLE[at + letter.len_utf8()..]] {
                let text = format!("{before}{mistake}{after}");
                check::<Sample>(&text);
                check::<Value>(&text);
            }
        }
    }
}

#[test]
fn nesting_has_the_same_limit() {
    for depth in [127, 128, 100_000] {
        check::<Value>(&("[".repeat(depth) + &"]".repeat(depth)));
    }
    check::<Vec<Shape>>(&format!("[{}\"Plain\"]", r#"{"Pair":[1,true]},"#.repeat(300)));
}

#[test]
fn json_within_texts_does_not_overflow_the_stack() {
    let mut text = "0".to_owned();
    for _ in 0..250 {
        let inner = text.replace('\\', r"\u005c").replace('"', r"\u0022");
        text = format!(r#"{}{{"\u0024serde_json::private::RawValue":"{inner}"}}{}"#, "[".repeat(120), "]".repeat(120));
    }

    assert!(from_json::<Value>(&text).unwrap_err().to_string().contains("is reserved"));
    assert_eq!(from_json::<Sample>(&format!(r#"{{"ignored":{text},}}"#)).unwrap_err().fault(), JsonFault::Syntax);
    // The attributes of a product may have any name.
    from_json::<BTreeMap<String, u8>>(r#"{"$serde_json::private::RawValue":1}"#).unwrap();
}

#[test]
fn an_error_has_its_path() {
    for (right, wrong, path, message) in [
        ("255}", "256}", "shapes 2", "invalid value: integer `256`, expected u8"),
        ("\"Plain\",", "1,", "shapes 0", "expected a string"),
        ("[0,", "[null,", "pair 0", "invalid type: null, expected u32"),
        ("\"茶", "5,\"", "shapes 4 text", "invalid type: integer `5`, expected a string"),
        ("\"id\"", "\"di\"", "", "missing field `id`"),
        (SAMPLE, "[]", "", "invalid type: sequence, expected an object"),
    ] {
        let text = SAMPLE.replace(right, wrong);
        let mut reader = JsonReader::new(&text);
        assert_eq!(reader.read::<Sample>().unwrap_err().to_string(), message);
        assert_eq!(reader.error_path().collect::<Vec<_>>().join(" "), path);
    }
}

#[test]
fn an_error_has_its_fault() {
    for (right, wrong, fault) in [
        ("\"id\"", "\"di\"", JsonFault::MissingField("id")),
        ("\"ignored\"", "\"id\"", JsonFault::DuplicateField("id")),
        ("255}", "256}", JsonFault::WrongValue),
        ("255}", "1e999}", JsonFault::NumberOutOfRange),
        ("-0.5", "-1e99999999999", JsonFault::NumberOutOfRange),
        ("255}", "1e}", JsonFault::Syntax),
        ("255}", "255x}", JsonFault::Syntax),
    ] {
        assert_eq!(from_json::<Sample>(&SAMPLE.replace(right, wrong)).unwrap_err().fault(), fault, "{wrong}");
    }
}

proptest! {
    #[test]
    fn any_sequence_of_tokens_has_the_same_value_or_error(text in r#"([\[\]{},: ]|"a"|"a":|"\\n"|-?[01]|null|true){0,8}"#) {
        let shown = |result: serde_json::Result<Value>| result.map_err(|error| error.to_string());
        prop_assert_eq!(shown(from_json(&text).map_err(Into::into)), shown(serde_json::from_str(&text)));
    }
}
