//! The field `report_scope` of staff and keys.

use agora_api_base::{
    request::{check::Check, fields::present},
    response::schema::{body, id},
};
use agora_domain::{
    agents::Agent,
    catalogue::Category,
    document::{DocumentBody, DocumentId},
    id::PrefixedId,
    people::{Permission, ReportScope, Role},
    pricing::{canonical_place, country_of_region, is_known_country},
};
use serde::Deserialize;
use serde_json::{Value, json};

pub fn schemas() -> Value {
    let some =
        |items: Value| json!({"type": "array", "items": items, "minItems": 1, "maxItems": ReportScope::ENTRIES_MAX});
    let mut scope = body([
        ("category_ids?", some(id(Category::KIND.id_prefix))),
        ("regions?", some(json!({"type": "string", "pattern": "^[A-Z]{2}(-[A-Z0-9]{1,3})?$", "examples": ["CN-ZJ"]}))),
        ("agent_ids?", some(id(Agent::KIND.id_prefix))),
    ]);
    scope["minProperties"] = 1.into();
    json!({"ReportScope": scope})
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
pub struct ReportScopeBody {
    #[serde(default, deserialize_with = "present")]
    category_ids: Option<Vec<String>>,
    #[serde(default, deserialize_with = "present")]
    regions: Option<Vec<String>>,
    #[serde(default, deserialize_with = "present")]
    agent_ids: Option<Vec<String>>,
}

impl ReportScopeBody {
    /// The ids need not exist: an unknown one matches no sale, like that of a removed category.
    pub fn read(self, check: &mut Check) -> ReportScope {
        if self.category_ids.is_none() && self.regions.is_none() && self.agent_ids.is_none() {
            check.wrong(format_args!("/report_scope"), "REQUIRED", format_args!("must have at least one field"));
        }
        ReportScope {
            category_ids: entries(check, "category_ids", self.category_ids, |check, at, text| {
                check.id::<DocumentId<Category>>(format_args!("{at}"), text).map(PrefixedId::uid)
            }),
            regions: entries(check, "regions", self.regions, |check, at, text| {
                if is_known_country(country_of_region(text).unwrap_or(text)) {
                    return Some(canonical_place(text).to_owned());
                }
                check.wrong(format_args!("{at}"), "INVALID", format_args!("must be the code of a country or a region"));
                None
            }),
            agent_ids: entries(check, "agent_ids", self.agent_ids, |check, at, text| {
                check.id::<DocumentId<Agent>>(format_args!("{at}"), text).map(PrefixedId::uid)
            }),
        }
    }
}

/// Reads one list. An empty one is rejected, because it could mean all or nothing.
fn entries<T: Ord>(
    check: &mut Check,
    name: &str,
    given: Option<Vec<String>>,
    read: fn(&mut Check, &str, &str) -> Option<T>,
) -> Vec<T> {
    let Some(given) = given else { return Vec::new() };
    let max = ReportScope::ENTRIES_MAX;
    if !(1..=max).contains(&given.len()) {
        check.wrong(format_args!("/report_scope/{name}"), "WRONG_LENGTH", format_args!("must have 1 to {max} entries"));
        return Vec::new();
    }
    let read = |(row, text): (usize, &String)| read(check, &format!("/report_scope/{name}/{row}"), text);
    let mut all: Vec<T> = given.iter().enumerate().filter_map(read).collect();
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
            format_args!("/report_scope"),
            "INVALID",
            format_args!("is only for the role ANALYST, because the others see more than reports"),
        );
    }
}

/// Checks the permissions of a key that has a scope.
pub fn check_scoped_permissions(check: &mut Check, permissions: &[Permission]) {
    let is_within = permissions.iter().all(|permission| ReportScope::PERMISSIONS.has(*permission));
    if !is_within || !permissions.contains(&Permission::ReportsRead) {
        check.wrong(
            format_args!("/report_scope"),
            "INVALID",
            format_args!("needs the permission reports:read, and allows only catalog:read and settings:read beside it"),
        );
    }
}
