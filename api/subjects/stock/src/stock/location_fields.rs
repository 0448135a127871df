//! The fields that the default location has in common with all others.

use std::fmt;

use agora_api_base::{
    request::{
        check::Check,
        inputs::{Ranged, Unchecked},
    },
    shared::postal_address::AddressBody,
};
use agora_domain::{
    ErrorText,
    command::NAME_CHARS_MAX,
    form,
    pricing::{country_of_region, is_country},
    stock::LocationPlace,
};
use schemars::JsonSchema;
use serde::Deserialize;

const PRIORITY_MAX: i64 = 1_000;
/// Maximum number of countries and regions that one location serves.
const SERVED_PLACES_MAX: usize = 300;

#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct NewLocationPlace {
    country: String,
    region: Option<String>,
    #[schemars(length(max = NAME_CHARS_MAX))]
    city: Option<String>,
    #[schemars(length(max = NAME_CHARS_MAX))]
    phone: Option<String>,
    #[serde(default)]
    #[schemars(length(max = SERVED_PLACES_MAX), transform = form::optional)]
    serves: Vec<String>,
}

impl Unchecked for NewLocationPlace {
    type Valid = LocationPlace;

    fn check(self, check: &mut Check, at: fmt::Arguments<'_>) -> Option<LocationPlace> {
        let Self { country, region, city, phone, mut serves } = self;
        if serves.len() > SERVED_PLACES_MAX {
            let message = ErrorText::new("must have at most {max} items").with("max", SERVED_PLACES_MAX);
            check.wrong(format_args!("{at}/serves"), "TOO_MANY", message);
        }
        for (number, code) in serves.iter_mut().enumerate() {
            *code = code.trim().to_ascii_uppercase();
            if !is_country(code) && country_of_region(code).is_none() {
                let message = "must be a country such as CN, or a region such as CN-ZJ";
                check.wrong(format_args!("{at}/serves/{number}"), "INVALID", message);
            }
        }
        let address = check.read(at, AddressBody::of_city(country, region, city, phone))?;
        Some(LocationPlace {
            country: address.country,
            region: address.region,
            city: address.city,
            phone: address.phone,
            serves,
        })
    }
}

/// Higher first.
#[derive(Deserialize, JsonSchema)]
pub struct LocationPriority(Ranged<u32, 0, PRIORITY_MAX>);

impl Unchecked for LocationPriority {
    type Valid = u32;

    fn check(self, check: &mut Check, at: fmt::Arguments<'_>) -> Option<u32> {
        check.read(at, self.0)
    }
}
