//! The record of the country file that a shop has applied, and the request to apply one.

use std::collections::BTreeMap;

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use serde_json::Value;

use super::invoice_terms::InvoiceTerms;
use crate::{
    document::{BODY_BYTES_MAX, DocumentBody, DocumentKind, NoAction, TERMS_LEVEL},
    json_reader::from_json,
    pricing::TaxRegistration,
};

/// The values of a country file, by names such as `rates/standard/DE` or `consumer/withdrawal`.
pub type CountryValues = BTreeMap<String, Value>;

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
#[schemars(inline)]
pub struct CountrySource {
    /// The subject of some values, and the law or list from which they are taken.
    pub source: String,
    /// The month in which the source was published or consulted, such as `2026-09`.
    pub as_of: String,
    /// Whether the values are general knowledge, and were not compared with the source.
    pub unchecked: bool,
}

#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(default, deny_unknown_fields)]
pub struct AppliedCountry {
    /// ISO 3166-1. Null until a file is applied.
    pub country: Option<String>,
    /// Whether the file came with the request, and not with the program.
    pub is_uploaded: bool,
    /// Where the values of the file come from.
    pub sources: Vec<CountrySource>,
    /// Duties that the file does not cover: codes such as `CUSTOMS`, or sentences. The list is not complete.
    pub omits: Vec<String>,
    /// [`CountryValues`] as JSON. A setting that differs from them was edited by the merchant.
    pub values: String,
    /// The national wording of new invoices.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub invoices: Option<InvoiceTerms>,
}

impl AppliedCountry {
    pub fn values(&self) -> CountryValues {
        from_json(&self.values).unwrap_or_default()
    }

    /// Returns the month of the newest source.
    pub fn as_of(&self) -> Option<&str> {
        self.sources.iter().map(|source| source.as_of.as_str()).max()
    }
}

impl DocumentBody for AppliedCountry {
    const KIND: DocumentKind = DocumentKind::settings(206, "applied_country", "cty_", "shop.country", TERMS_LEVEL);
    // No secret, but the events of the settings already show these values.
    const SECRETS: &'static [&'static str] = &["values"];
    const BYTES_MAX: usize = 2 * BODY_BYTES_MAX;
    type Action = NoAction;

    fn initial() -> Option<Self> {
        Some(Self::default())
    }
}

/// Sent between nodes as JSON. It has the values themselves, because the leader may have other files.
#[derive(Debug, Default, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub struct CountryRequest {
    pub file: AppliedCountry,
    /// The merchant's own state or province.
    pub home: Option<TaxRegistration>,
    pub small_business: Option<bool>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub destination_rates: Option<bool>,
    /// The settings that get the file's value although the merchant has edited them.
    pub replace: Vec<String>,
}

impl CountryRequest {
    /// # Errors
    /// The text is no such request.
    pub fn parse(text: &str) -> serde_json::Result<Self> {
        Ok(from_json(text)?)
    }
}
