//! Postal addresses in request bodies and responses.

use std::fmt;

use agora_domain::{
    ErrorText,
    address::{Address, COMPANY_MARK},
    command::NAME_CHARS_MAX,
    country::{Country, is_possible_phone},
    pricing::{country_of_region, is_country},
    typed::plain_code,
};
use schemars::JsonSchema;
use serde::Deserialize;

use crate::request::{
    check::Check,
    inputs::{FreeText, Unchecked},
};

type AddressLine = Option<FreeText<NAME_CHARS_MAX>>;

/// Only the country is required, because a quote needs no more.
#[derive(Debug, Default, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
#[schemars(rename = "NewAddress", description = "")]
pub struct AddressBody {
    /// The recipient.
    name: AddressLine,
    phone: AddressLine,
    /// ISO 3166-1, such as CN or US.
    country: String,
    /// ISO 3166-2, such as CN-33 or US-NY.
    region: Option<String>,
    city: AddressLine,
    district: AddressLine,
    /// Street, number and the like.
    line1: AddressLine,
    /// Building, floor, room and the like.
    line2: AddressLine,
    postal_code: AddressLine,
    /// The company at which the recipient gets the parcel. It changes neither tax nor a consumer's rights.
    company: AddressLine,
}

impl AddressBody {
    pub fn of_city(country: String, region: Option<String>, city: Option<String>, phone: Option<String>) -> Self {
        Self { country, region, city: city.map(FreeText), phone: phone.map(FreeText), ..Self::default() }
    }
}

impl Unchecked for AddressBody {
    type Valid = Address;

    /// Checks an address. People type it, so blanks at the ends and the case of codes are corrected.
    fn check(self, check: &mut Check, at: fmt::Arguments<'_>) -> Option<Address> {
        let country = plain_code(&self.country).to_ascii_uppercase();
        if !is_country(&country) {
            check.wrong(format_args!("{at}/country"), "INVALID", "must be a country code such as CN");
            return None;
        }
        let region =
            self.region.map(|region| plain_code(&region).to_ascii_uppercase()).filter(|region| !region.is_empty());
        // A foreign or invented region would select another tax and shipping fee.
        if region.as_deref().is_some_and(|region| country_of_region(region) != Some(country.as_str())) {
            let message = "must be the code of a region of the country, such as CN-33 or US-NY";
            check.wrong(format_args!("{at}/region"), "INVALID", message);
        }
        let mut line = |name: &str, text: AddressLine| {
            let text = text.as_ref().map(|text| text.0.trim()).filter(|text| !text.is_empty());
            text.and_then(|text| check.label(format_args!("{at}/{name}"), text, NAME_CHARS_MAX)).unwrap_or_default()
        };
        let plain = |code: AddressLine| code.map(|code| FreeText(plain_code(&code.0)));
        Some(Address {
            name: line("name", self.name),
            phone: line("phone", plain(self.phone)),
            country,
            region,
            city: line("city", self.city),
            district: line("district", self.district),
            line1: line("line1", self.line1),
            line2: line("line2", self.line2).replace(COMPANY_MARK, " "),
            postal_code: line("postal_code", plain(self.postal_code)),
            company: line("company", self.company).replace(COMPANY_MARK, " "),
        })
    }
}

/// Checks that the field `address` has all that the post of its country needs, besides the street.
pub fn check_postal_rules(check: &mut Check, address: &Address) {
    let Address { country: code, city, postal_code, .. } = address;
    if let Some(country) = Country::of(code) {
        for (letter, field, is_missing) in [
            ('S', "region", address.region.is_none()),
            ('C', "city", !city.chars().any(char::is_alphanumeric)),
            ('Z', "postal_code", postal_code.is_empty()),
        ] {
            if is_missing && country.required.contains(letter) {
                let message = ErrorText::new("is required for an address in {code}").with("code", code);
                check.wrong(format_args!("/address/{field}"), "REQUIRED", message);
            }
        }
        if !postal_code.is_empty() && !country.allows_postal_code(postal_code) {
            let example = &country.postal_example;
            let or_none = if country.required.contains('Z') { "" } else { ", or be left out" };
            let message = ErrorText::new("must be a postal code of {code} such as {example}")
                .with("code", code)
                .with("example", format_args!("{example}{or_none}"));
            check.wrong(format_args!("/address/postal_code"), "INVALID", message);
        }
    }
    check_possible_phone(check, "/address/phone", &address.phone, code);
}

/// Checks a telephone number, which may be empty. Without a calling code, it belongs to `country`.
pub fn check_possible_phone(check: &mut Check, at: &str, number: &str, country: &str) {
    if !number.is_empty() && !is_possible_phone(number, country) {
        let message = ErrorText::new(
            "must be a whole telephone number: add the area code, and outside {country} + and the calling code",
        )
        .with("country", country);
        check.wrong(format_args!("{at}"), "INVALID", message);
    }
}
