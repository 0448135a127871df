//! Schemas of path and query parameters for the OpenAPI document: those that mean the same
//! everywhere, and building blocks for [`crate::endpoint::Endpoint::describes`].

use agora_domain::{AccountId, SkuId, document::all_kinds, id::PrefixedId, money::AMOUNT_MINOR_MAX};
use serde_json::{Value, json};

use super::query::{LIMIT_DEFAULT, LIMIT_MAX, SEARCH_CHARS_MAX};
use crate::response::schema::{about, boolean, id, location_id, one_of, text, whole};

/// The key of a schema with which [`required`] marks its parameter.
pub const REQUIRED: &str = "x-required";

pub fn required(mut schema: Value) -> Value {
    schema[REQUIRED] = true.into();
    schema
}

pub fn with_default(mut schema: Value, default: impl Into<Value>) -> Value {
    schema["default"] = default.into();
    schema
}

/// A text whose form an example shows.
pub fn like(example: &str, description: &str) -> Value {
    json!({"type": "string", "examples": [example], "description": description})
}

/// For [`super::query::Query::read_switch`].
pub fn switch(description: &str) -> Value {
    about(one_of(&["0", "1", "false", "true"]), description)
}

/// For [`super::query::Query::read_choices`]. It is no array, because some generated clients repeat
/// the parameter for each item.
pub fn choices(names: &[&str], description: &str) -> Value {
    let one = names.join("|");
    let description = format!("{description} Some of `{}`, separated by commas.", names.join("`, `"));
    json!({"type": "string", "pattern": format!("^(({one})(,({one}))*)?$"), "description": description})
}

/// `status_in`
pub fn statuses(names: &[&str]) -> Value {
    choices(names, "Selects by status.")
}

/// `sort`. The first name is the default.
pub fn sorting(names: &[&str]) -> Value {
    with_default(about(one_of(names), "The order of the list. `-` means descending."), names[0])
}

/// `q`
pub fn search(description: &str) -> Value {
    about(text(SEARCH_CHARS_MAX), description)
}

/// `wait`
pub fn wait(default: &str, description: &str) -> Value {
    let description = format!("{description} At most 30s.");
    json!({"type": "string", "pattern": "^[0-9]+(ms|s|m|h)?$", "default": default, "description": description})
}

pub fn amount(description: &str) -> Value {
    about(whole(0, AMOUNT_MINOR_MAX), description)
}

/// Returns the schema of a query parameter that means the same in all endpoints.
pub fn common_in_query(name: &str) -> Option<Value> {
    let period = |what: &str| like("2026-11-20", &format!("{what} A date is a day in the shop's time zone."));
    Some(match name {
        "limit" => with_default(about(whole(1, LIMIT_MAX as i64), "Maximum number of items."), LIMIT_DEFAULT),
        "cursor" => {
            let description = "`next_cursor` of the previous page, with the same filters. Valid for 24 hours.";
            json!({"type": "string", "description": description})
        }
        "count" => about(one_of(&["estimated"]), "Adds `count`, the number of items on all pages."),
        "dry_run" => about(boolean(), "Shows the result, changes nothing, and needs no idempotency key."),
        "as_of" => like("2026-11-20", "Shows the past: a log index, a time, or the end of a day of the shop."),
        "created_gte" => period("Selects from this time or date on."),
        "created_lt" => period("Selects up to this time or date, without it."),
        "created_lte" => period("Selects up to this time or date, including it."),
        "order_no" => about(any_order_no(), "Selects by the number or the id of an order."),
        "external_id" => like("SO-1042", "Selects by the exact external id. Allows no other filter."),
        "sku_id" => about(id(SkuId::PREFIX), "Selects by SKU."),
        "location_id" => about(location_id(), "Selects by location."),
        "format" => with_default(about(one_of(&["csv", "xlsx", "ndjson"]), "The format of the file."), "csv"),
        "bom" => with_default(switch("Whether CSV begins with a byte-order mark, which Excel needs."), "1"),
        _ => return None,
    })
}

/// The id, the long number or the short number of an order.
fn any_order_no() -> Value {
    json!({"type": "string", "pattern": "^((ord_)?[0-7][0-9a-hjkmnp-tv-z]{25}|([A-Za-z][A-Za-z0-9]*-)?[0-9]+)$"})
}

/// Returns the schema of a path parameter that is an id or a number.
pub fn common_in_path(name: &str) -> Option<Value> {
    Some(match name {
        "order_no" => about(any_order_no(), "The number or the id of the order."),
        "pay_no" => {
            let pattern = "^(pay_)?[0-7][0-9a-hjkmnp-tv-z]{25}$";
            json!({"type": "string", "pattern": pattern, "description": "The `pay_no` or the id of the attempt."})
        }
        "sku_id" => about(id(SkuId::PREFIX), "The id of the SKU."),
        "account_id" => about(id(AccountId::PREFIX), "The id of the account, which is also that of its customer."),
        _ => {
            let name = name.strip_suffix("_id")?;
            let rules = all_kinds().find(|rules| rules.kind.name == name)?;
            about(id(rules.kind.id_prefix), &format!("The id of the {}.", name.replace('_', " ")))
        }
    })
}

/// Returns the names of two lists of parameters, which are `N` together.
pub const fn joined<const N: usize>(first: &[&'static str], others: &[&'static str]) -> [&'static str; N] {
    let mut all = [""; N];
    let (start, rest) = all.split_at_mut(first.len());
    start.copy_from_slice(first);
    rest.copy_from_slice(others);
    all
}
