//! Transforms for the schemas of fields that the API reads as a form: `#[schemars(transform = form::code)]`.
//!
//! On a list or a map, those that describe a value apply to its items.

use schemars::Schema;
use serde_json::{Value, json};

use crate::{
    catalogue::PRICE_CODE_CHARS_MAX, lengths::NAME_CHARS_MAX, money::AMOUNT_MINOR_MAX, shop::ShopLanguage,
    sku::QUANTITY_UNITS_MAX,
};

/// Maximum of a limit on uses, coupons or units.
pub const COUNT_MAX: i64 = 1_000_000_000;

/// The keyword that lists the marks of a schema. It is not published.
pub const MARKS_KEYWORD: &str = "x-form";

/// An instruction for the reader of a form, for which JSON Schema has no keyword.
#[derive(Clone, Copy)]
pub enum FormMark {
    Fixed,
    Mandatory,
    CodeByDefault,
    ShopCurrencyByDefault,
    ByLanguage,
    TimeOrDate,
    End,
    Duration,
    TimeZone,
    Language,
    AnyId,
}

impl FormMark {
    pub fn is_on(self, schema: &Value) -> bool {
        schema[MARKS_KEYWORD].as_array().is_some_and(|marks| marks.contains(&json!(self as u8)))
    }

    pub fn put_on(self, schema: &mut Schema) {
        if let Value::Array(marks) = schema.ensure_object().entry(MARKS_KEYWORD).or_insert(json!([])) {
            marks.push(json!(self as u8));
        }
    }
}

/// The field keeps the value with which its document was created.
pub fn fixed(schema: &mut Schema) {
    FormMark::Fixed.put_on(schema);
}

/// A request must have the field, although stored content may lack it.
pub fn mandatory(schema: &mut Schema) {
    schema.remove("default");
    FormMark::Mandatory.put_on(schema);
}

/// A request may send null, and the default of stored content is not published.
pub fn optional(schema: &mut Schema) {
    schema.remove("default");
}

/// Sets the default for requests, in place of that for stored content.
pub fn preset(default: impl Into<Value>) -> impl FnMut(&mut Schema) {
    let default = default.into();
    move |schema| drop(schema.insert("default".to_owned(), default.clone()))
}

/// A name whose default is the field `code`, which must precede it.
pub fn name_or_code(schema: &mut Schema) {
    name(schema);
    describe(schema, "Default: the code.");
    FormMark::CodeByDefault.put_on(schema);
}

pub fn shop_currency(schema: &mut Schema) {
    describe(schema, "The currency of its amounts. Default: that of the shop.");
    FormMark::ShopCurrencyByDefault.put_on(schema);
}

/// A map with an object under the tag of each language. A patch merges them.
pub fn by_language(schema: &mut Schema) {
    FormMark::ByLanguage.put_on(schema);
}

/// Generated clients have a field for each language of release 0.8.
pub fn name_released_languages(map: &mut Schema) {
    let texts = &map.as_value()["additionalProperties"];
    let released = ShopLanguage::RELEASED.iter().map(|language| (language.tag(), texts.clone())).collect();
    map.insert("properties".to_owned(), released);
    map.insert("required".to_owned(), json!([]));
}

/// The end of a window: a time, or its last day. In any other time, a date means the first day.
pub fn end(schema: &mut Schema) {
    FormMark::End.put_on(schema);
}

pub fn duration(schema: &mut Schema) {
    set(schema, json!({"x-rule": "A duration, such as 7d."}));
    FormMark::Duration.put_on(item(schema));
}

pub fn time_zone(schema: &mut Schema) {
    set(schema, json!({"x-rule": "IANA name, such as Asia/Shanghai."}));
    FormMark::TimeZone.put_on(item(schema));
}

/// The tag of one of the shop's languages.
pub fn language(schema: &mut Schema) {
    FormMark::Language.put_on(item(schema));
}

/// An id that need not exist.
pub fn any_id(schema: &mut Schema) {
    FormMark::AnyId.put_on(item(schema));
}

pub fn code(schema: &mut Schema) {
    set(schema, json!({"pattern": "^[A-Z0-9_-]+$", "minLength": 1, "maxLength": PRICE_CODE_CHARS_MAX}));
}

pub fn name(schema: &mut Schema) {
    let rule = "Without control characters, and without leading or trailing spaces.";
    set(schema, json!({"minLength": 1, "maxLength": NAME_CHARS_MAX, "x-rule": rule}));
}

/// One line of the length of a code.
pub fn line(example: &str) -> impl FnMut(&mut Schema) {
    move |schema| set(schema, json!({"minLength": 1, "maxLength": PRICE_CODE_CHARS_MAX, "examples": [example]}))
}

pub fn example(text: &str) -> impl FnMut(&mut Schema) {
    move |schema| set(schema, json!({"examples": [text]}))
}

/// Replaces the values that the type of the field has.
pub fn choice(names: &[&str]) -> impl FnMut(&mut Schema) + use<> {
    let names = json!(names);
    move |schema| {
        let keywords = item(schema).ensure_object();
        let types = if keywords.contains_key("anyOf") { json!(["string", "null"]) } else { json!("string") };
        keywords.retain(|keyword, _| !["anyOf", "oneOf", "$ref"].contains(&keyword.as_str()));
        keywords.entry("type").or_insert(types);
        keywords.insert("enum".to_owned(), names.clone());
    }
}

pub fn whole(min: i64, max: i64) -> impl FnMut(&mut Schema) {
    move |schema| set(schema, json!({"minimum": min, "maximum": max}))
}

pub fn price(schema: &mut Schema) {
    whole(0, AMOUNT_MINOR_MAX)(schema);
}

pub fn positive_amount(schema: &mut Schema) {
    whole(1, AMOUNT_MINOR_MAX)(schema);
}

pub fn quantity(schema: &mut Schema) {
    whole(1, QUANTITY_UNITS_MAX.into())(schema);
}

pub fn count(schema: &mut Schema) {
    whole(0, COUNT_MAX)(schema);
}

fn describe(schema: &mut Schema, text: &str) {
    schema.ensure_object().entry("description").or_insert(text.into());
}

fn set(schema: &mut Schema, keywords: Value) {
    if let Value::Object(keywords) = keywords {
        item(schema).ensure_object().extend(keywords);
    }
}

/// Returns the schema of the items of a list or a map, and any other schema itself.
fn item(schema: &mut Schema) -> &mut Schema {
    let has_items = |keyword: &&str| schema.get(*keyword).is_some_and(Value::is_object);
    let Some(keyword) = ["items", "additionalProperties"].into_iter().find(has_items) else { return schema };
    (&mut schema.ensure_object()[keyword]).try_into().expect("an object is a schema")
}
