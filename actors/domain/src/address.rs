//! A postal address, to which an order is shipped.

use std::borrow::Cow;

use schemars::JsonSchema;
use serde::{Deserialize, Deserializer, Serialize, Serializer};

/// Precedes the company in the binary form of `line2`. Release 0.8 prints and accepts this
/// mathematical space. In a request it becomes a plain one.
pub const COMPANY_MARK: char = '\u{205f}';

/// Stored in the rows of orders, so its binary form must never change. Optional fields are empty.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(remote = "Self")]
#[schemars(rename = "Address", description = "")]
pub struct Address {
    /// The recipient.
    pub name: String,
    pub phone: String,
    /// ISO 3166-1, such as CN or US.
    pub country: String,
    /// ISO 3166-2, such as CN-33 or US-NY. With the country, it determines tax and shipping fee.
    pub region: Option<String>,
    pub city: String,
    pub district: String,
    /// Street, number and the like.
    pub line1: String,
    /// Building, floor, room and the like.
    pub line2: String,
    pub postal_code: String,
    /// The company at which the recipient gets the parcel. Absent without one.
    #[serde(default, skip_serializing_if = "String::is_empty")]
    pub company: String,
}

/// A country, optionally one of its regions, and a postcode as it was typed, which may be empty.
pub type PricedPlace<'a> = (&'a str, Option<&'a str>, &'a str);

impl Address {
    pub fn place(&self) -> PricedPlace<'_> {
        (&self.country, self.region.as_deref(), &self.postal_code)
    }
}

impl Serialize for Address {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        if serializer.is_human_readable() {
            return Self::serialize(self, serializer);
        }

        let Self { name, phone, country, region, city, district, line1, line2, postal_code, company } = self;
        let line2: Cow<'_, str> =
            if company.is_empty() { line2.into() } else { format!("{line2}{COMPANY_MARK}{company}").into() };
        (name, phone, country, region, city, district, line1, line2, postal_code).serialize(serializer)
    }
}

impl<'de> Deserialize<'de> for Address {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        let mut address = if deserializer.is_human_readable() {
            Self::deserialize(deserializer)?
        } else {
            let (name, phone, country, region, city, district, line1, line2, postal_code) =
                Deserialize::deserialize(deserializer)?;
            Self { name, phone, country, region, city, district, line1, line2, postal_code, company: String::new() }
        };

        // A leader of release 0.8 also copies the mark into JSON.
        if address.company.is_empty()
            && let Some(at) = address.line2.trim_end().rfind(COMPANY_MARK)
        {
            address.company = address.line2.split_off(at + COMPANY_MARK.len_utf8());
            address.line2.pop();
        }
        Ok(address)
    }
}
