//! The fields that the default location has in common with all others.

use agora_api_base::{
    request::{check::Check, fields::Whole},
    response::schema::{body, object, or_null, string, text},
    shared::postal_address::AddressBody,
};
use agora_domain::{
    command::NAME_CHARS_MAX,
    pricing::{country_of_region, is_country},
    stock::LocationPlace,
};
use serde::Deserialize;
use serde_json::{Value, json};

const PRIORITY_MAX: i64 = 1_000;
/// Maximum number of countries and regions that one location serves.
const SERVED_PLACES_MAX: usize = 300;

pub fn schemas() -> Value {
    let serves = json!({"type": "array", "items": string(), "maxItems": SERVED_PLACES_MAX});
    json!({
        "LocationPriority": {"type": "integer", "minimum": 0, "maximum": PRIORITY_MAX, "description": "Higher first."},
        "NewLocationPlace": body([
            ("country", string()),
            ("region?", or_null(string())),
            ("city?", text(NAME_CHARS_MAX)),
            ("phone?", text(NAME_CHARS_MAX)),
            ("serves?", serves.clone()),
        ]),
        "LocationPlace": object([
            ("country", string()),
            ("region", or_null(string())),
            ("city", string()),
            ("phone", string()),
            ("serves", serves),
        ]),
    })
}

#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct NewLocationPlace {
    country: String,
    region: Option<String>,
    city: Option<String>,
    phone: Option<String>,
    #[serde(default)]
    serves: Vec<String>,
}

/// `at` points to the location in the body.
pub fn check_priority(check: &mut Check, at: &str, given: Whole) -> Option<u32> {
    check.whole(format_args!("{at}/priority"), given, 0, PRIORITY_MAX)?.try_into().ok()
}

/// `at` points to the location in the body.
pub fn check_place(check: &mut Check, at: &str, given: Option<NewLocationPlace>) -> Option<LocationPlace> {
    let (at, NewLocationPlace { country, region, city, phone, mut serves }) = (format!("{at}/place"), given?);
    if serves.len() > SERVED_PLACES_MAX {
        check.wrong(
            format_args!("{at}/serves"),
            "TOO_MANY",
            format_args!("must have at most {SERVED_PLACES_MAX} items"),
        );
    }
    for (number, code) in serves.iter_mut().enumerate() {
        *code = code.trim().to_ascii_uppercase();
        if !is_country(code) && country_of_region(code).is_none() {
            let message = format_args!("must be a country such as CN, or a region such as CN-ZJ");
            check.wrong(format_args!("{at}/serves/{number}"), "INVALID", message);
        }
    }
    let address = check.address(&at, AddressBody::of_city(country, region, city, phone))?;
    Some(LocationPlace {
        country: address.country,
        region: address.region,
        city: address.city,
        phone: address.phone,
        serves,
    })
}
