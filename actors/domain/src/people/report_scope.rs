//! The part of the shop's sales that a member of staff or a key sees in reports.

use schemars::JsonSchema;
use serde::{Deserialize, Deserializer, Serialize, Serializer, de::Error};

use super::permission::{Permission, Permissions};
use crate::id::Uid;

/// A row is in the scope if it matches every list that has entries. At least one list has some.
///
/// The ids are no references: that of a removed category stays here, and matches nothing.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct ReportScope {
    /// Each includes the categories below it.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[serde(serialize_with = "write_categories", deserialize_with = "read_ids")]
    pub category_ids: Vec<Uid>,
    /// Codes of countries, which include their regions, and ISO 3166-2 codes.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub regions: Vec<String>,
    /// Agents of level 1.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[serde(serialize_with = "write_agents", deserialize_with = "read_ids")]
    pub agent_ids: Vec<Uid>,
}

impl ReportScope {
    /// Maximum number of entries in each list.
    pub const ENTRIES_MAX: usize = 100;
    /// All that a client with a scope may do. Other permissions show sales outside the scope, such as
    /// `stock:read` by its movements, or change something.
    pub const PERMISSIONS: Permissions =
        Permissions::of(&[Permission::ReportsRead, Permission::CatalogRead, Permission::SettingsRead]);
}

/// Returns what a role or a key with these permissions may do.
pub(super) fn effective(given: Permissions, scope: Option<&ReportScope>) -> Permissions {
    scope.map_or(given, |_| given.intersection(ReportScope::PERMISSIONS))
}

// The prefixes are written out, because the kinds that define them depend on this module.
fn write_categories<S: Serializer>(ids: &[Uid], serializer: S) -> Result<S::Ok, S::Error> {
    serializer.collect_seq(ids.iter().map(|id| format!("cat_{id}")))
}

fn write_agents<S: Serializer>(ids: &[Uid], serializer: S) -> Result<S::Ok, S::Error> {
    serializer.collect_seq(ids.iter().map(|id| format!("agt_{id}")))
}

fn read_ids<'de, D: Deserializer<'de>>(deserializer: D) -> Result<Vec<Uid>, D::Error> {
    let read = |text: &String| text.split_once('_').and_then(|(_, bare)| bare.parse::<Uid>().ok());
    let ids: Option<Vec<Uid>> = Vec::<String>::deserialize(deserializer)?.iter().map(read).collect();
    ids.ok_or_else(|| D::Error::custom("a report scope has an invalid id"))
}
