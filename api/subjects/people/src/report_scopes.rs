//! The field `report_scope` of staff and keys.

use std::fmt;

use agora_api_base::request::{
    check::Check,
    inputs::{GivenId, Omittable, Unchecked},
};
use agora_domain::{
    ErrorText,
    agents::Agent,
    catalogue::Category,
    document::DocumentId,
    id::PrefixedId,
    people::{Permission, ReportScope, Role},
    pricing::{canonical_place, country_of_region, is_known_country},
};
use schemars::JsonSchema;
use serde::Deserialize;
use serde_json::{Value, json};

/// The sales that match every list that is present.
#[derive(Default, Deserialize, JsonSchema)]
#[serde(default, deny_unknown_fields)]
#[schemars(rename = "ReportScope", extend("minProperties" = 1))]
pub struct ReportScopeBody {
    category_ids: Omittable<ScopeList<GivenId<DocumentId<Category>>>>,
    regions: Omittable<ScopeList<ScopeRegion>>,
    agent_ids: Omittable<ScopeList<GivenId<DocumentId<Agent>>>>,
}

impl ReportScopeBody {
    /// The ids need not exist: an unknown one matches no sale, like that of a removed category.
    pub fn read(self, check: &mut Check) -> ReportScope {
        if self.category_ids.0.is_none() && self.regions.0.is_none() && self.agent_ids.0.is_none() {
            check.wrong("/report_scope", "REQUIRED", "must have at least one field");
        }
        ReportScope {
            category_ids: entries(check, "category_ids", self.category_ids, PrefixedId::uid),
            regions: entries(check, "regions", self.regions, |code| canonical_place(&code).to_owned()),
            agent_ids: entries(check, "agent_ids", self.agent_ids, PrefixedId::uid),
        }
    }
}

#[derive(Deserialize, JsonSchema)]
#[serde(transparent)]
#[schemars(inline, extend("minItems" = 1, "maxItems" = ReportScope::ENTRIES_MAX))]
struct ScopeList<U>(Vec<U>);

#[derive(Deserialize, JsonSchema)]
#[serde(transparent)]
#[schemars(inline, extend("pattern" = "^[A-Z]{2}(-[A-Z0-9]{1,3})?$", "examples" = ["CN-ZJ"]))]
struct ScopeRegion(String);

impl Unchecked for ScopeRegion {
    type Valid = String;

    fn check(self, check: &mut Check, at: fmt::Arguments<'_>) -> Option<String> {
        if is_known_country(country_of_region(&self.0).unwrap_or(&self.0)) {
            return Some(self.0);
        }
        check.wrong(at, "INVALID", "must be the code of a country or a region");
        None
    }
}

/// Reads one list. An empty one is rejected, because it could mean all or nothing.
fn entries<U: Unchecked, T: Ord>(
    check: &mut Check,
    name: &str,
    given: Omittable<ScopeList<U>>,
    stored: fn(U::Valid) -> T,
) -> Vec<T> {
    let Some(ScopeList(given)) = given.0 else { return Vec::new() };
    let max = ReportScope::ENTRIES_MAX;
    if !(1..=max).contains(&given.len()) {
        let message = ErrorText::new("must have 1 to {max} entries").with("max", max);
        check.wrong(format_args!("/report_scope/{name}"), "WRONG_LENGTH", message);
        return Vec::new();
    }

    let read = |(row, entry): (usize, U)| check.read(format_args!("/report_scope/{name}/{row}"), entry);
    let mut all: Vec<T> = given.into_iter().enumerate().filter_map(read).map(stored).collect();
    all.sort_unstable();
    all.dedup();
    all
}

/// Returns the merge patch that replaces a whole scope.
pub fn replacement(scope: &ReportScope) -> Value {
    let mut lists = json!(scope);
    for name in ["category_ids", "regions", "agent_ids"] {
        if lists.get(name).is_none() {
            lists[name] = json!([]);
        }
    }
    lists
}

/// Checks the role of a member of staff who has a scope.
pub fn check_scoped_role(check: &mut Check, role: Role) {
    if role != Role::Analyst {
        check.wrong(
            "/report_scope",
            "INVALID",
            "is only for the role ANALYST, because the others see more than reports",
        );
    }
}

/// Checks the permissions of a key that has a scope.
pub fn check_scoped_permissions(check: &mut Check, permissions: &[Permission]) {
    let is_within = permissions.iter().all(|permission| ReportScope::PERMISSIONS.has(*permission));
    if !is_within || !permissions.contains(&Permission::ReportsRead) {
        check.wrong(
            "/report_scope",
            "INVALID",
            "needs the permission reports:read, and allows only catalog:read and settings:read beside it",
        );
    }
}
