//! A place where stock is kept, such as a warehouse or a store.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use super::distance::distance_km;
use crate::{
    address::Address,
    document::{DOCUMENTS_LEVEL, DocumentBody, DocumentKind, FULFILMENT_LEVEL, NoAction},
    id::PrefixedId,
    people::{AuditTopic, Permission},
    pricing::{canonical_place, place_codes},
    sku::LocationId,
};

/// Maximum number of characters in the code of a location.
pub const LOCATION_CODE_CHARS_MAX: usize = 40;
/// No two places are further apart than half of it.
const EQUATOR_KM: u64 = 40_000;

#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct Location {
    /// The merchant's own code, unique among locations.
    pub code: String,
    pub name: String,
    /// Free text, printed on labels.
    pub address: String,
    /// Orders prefer the location with the higher number. Default: 0.
    #[serde(default, skip_serializing_if = "is_zero")]
    pub priority: u32,
    /// For the strategy `NEAREST` and for labels. A patch replaces all of it.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub place: Option<LocationPlace>,
}

fn is_zero(priority: &u32) -> bool {
    *priority == 0
}

/// Where a location is, and where it delivers to.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(default, deny_unknown_fields)]
pub struct LocationPlace {
    /// ISO 3166-1, such as CN.
    pub country: String,
    /// ISO 3166-2, such as CN-33.
    pub region: Option<String>,
    pub city: String,
    /// The sender's number on labels.
    pub phone: String,
    /// Countries and regions for which this location counts as the nearest.
    pub serves: Vec<String>,
}

impl LocationPlace {
    /// Returns a number that is the higher the nearer an address is. The distance decides among
    /// locations that meet the same criteria.
    pub(super) fn nearness(&self, address: &Address) -> u64 {
        let destination = || place_codes(&address.country, address.region.as_deref());
        let is_in = |place: &String| destination().any(|code| code == canonical_place(place));
        let is_in_region = self.region.as_ref().is_some_and(is_in);
        // Cities in different regions can have the same name.
        let is_in_city = !self.city.is_empty()
            && self.city.to_lowercase() == address.city.to_lowercase()
            && is_in(&self.country)
            && (is_in_region || self.region.is_none() || address.region.is_none());
        let serves_region = self.serves.iter().any(|place| *place != address.country && is_in(place));
        let criteria = [serves_region, self.serves.iter().any(is_in), is_in_city, is_in_region, is_in(&self.country)];
        let rank = criteria.into_iter().fold(0, |rank, is_met| 2 * rank + u64::from(is_met));
        let distance_km = distance_km(place_codes(&self.country, self.region.as_deref()), destination());
        rank * EQUATOR_KM + distance_km.map_or(0, |km| EQUATOR_KM / 2 - km)
    }
}

impl DocumentBody for Location {
    const KIND: DocumentKind = DocumentKind {
        number: 3,
        name: "location",
        id_prefix: LocationId::PREFIX,
        event_prefix: "inventory.location",
        event_verbs: &["created", "changed", "deleted"],
        read_permission: Permission::StockRead,
        audit_topic: AuditTopic::Stock,
        level: DOCUMENTS_LEVEL,
        additions: &[("priority", FULFILMENT_LEVEL), ("place", FULFILMENT_LEVEL)],
        personal_data: None,
    };
    type Action = NoAction;

    fn code(&self) -> Option<&str> {
        Some(&self.code)
    }
}
