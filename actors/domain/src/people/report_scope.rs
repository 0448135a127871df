//! The part of the shop's sales that a member of staff or a key sees in reports.

use schemars::JsonSchema;
use serde::{Deserialize, Deserializer, Serialize, Serializer, de::Error};

use super::permission::{Permission, Permissions};
use crate::{agents::Agent, catalogue::Category, document::DocumentId, id::Uid};

/// The sales that match every list that is present.
///
/// At least one list has entries. The ids are no references: that of a removed category stays here,
/// and matches nothing.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct ReportScope {
    /// Products that are in one of these categories, or below one.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[serde(serialize_with = "write_categories", deserialize_with = "read_ids")]
    #[schemars(with = "Vec<DocumentId<Category>>")]
    pub category_ids: Vec<Uid>,
    /// Shipping addresses in these countries, or regions of ISO 3166-2.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub regions: Vec<String>,
    /// Orders whose agent of level 1 is one of these.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[serde(serialize_with = "write_agents", deserialize_with = "read_ids")]
    #[schemars(with = "Vec<DocumentId<Agent>>")]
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
