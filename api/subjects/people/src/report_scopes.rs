//! The field `report_scope` of staff and keys.

use agora_api_base::{
    request::{
        check::Check,
        fields::{nullable, present},
    },
    response::schema::{body, id, or_null},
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

const LISTS: [&str; 3] = ["category_ids", "regions", "agent_ids"];

pub fn schemas() -> Value {
    let some =
        |items: Value| json!({"type": "array", "items": items, "minItems": 1, "maxItems": ReportScope::ENTRIES_MAX});
    let mut scope = body([
        ("category_ids?", some(id(Category::KIND.id_prefix))),
        ("regions?", some(json!({"type": "string", "pattern": "^[A-Z]{2}(-[A-Z0-9]{1,3})?$", "examples": ["CN-ZJ"]}))),
        ("agent_ids?", some(id(Agent::KIND.id_prefix))),
    ]);
    scope["minProperties"] = 1.into();

    let mut patch = scope.clone();
    for name in LISTS {
        patch["properties"][name] = or_null(scope["properties"][name].clone());
    }
    json!({"ReportScope": scope, "ReportScopePatch": patch})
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
    pub fn read(self, check: &mut Check) -> ReportScope {
        if self.category_ids.is_none() && self.regions.is_none() && self.agent_ids.is_none() {
            check.wrong(format_args!("/report_scope"), "REQUIRED", format_args!("must have at least one field"));
        }
        self.read_lists(check)
    }

    /// The ids need not exist: an unknown one matches no sale, like that of a removed category.
    fn read_lists(self, check: &mut Check) -> ReportScope {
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

/// A missing list is kept, and `null` removes one.
#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
pub struct ReportScopePatch {
    #[serde(default, deserialize_with = "nullable")]
    category_ids: Option<Option<Vec<String>>>,
    #[serde(default, deserialize_with = "nullable")]
    regions: Option<Option<Vec<String>>>,
    #[serde(default, deserialize_with = "nullable")]
    agent_ids: Option<Option<Vec<String>>>,
}

impl ReportScopePatch {
    /// In the order of [`LISTS`].
    fn lists(&self) -> [Option<&Option<Vec<String>>>; 3] {
        [self.category_ids.as_ref(), self.regions.as_ref(), self.agent_ids.as_ref()]
    }

    /// Rejects the removal of the last list, because a scope without lists matches all sales.
    pub fn check_leaves_a_list(&self, check: &mut Check, stored: Option<&ReportScope>) {
        let stored = json!(stored);
        let remains = |(name, given): (&str, Option<&Option<Vec<String>>>)| {
            given.map_or_else(|| stored.get(name).is_some(), Option::is_some)
        };
        if !LISTS.into_iter().zip(self.lists()).any(remains) {
            check.wrong(
                format_args!("/report_scope"),
                "REQUIRED",
                format_args!("must have at least one list, or be null"),
            );
        }
    }

    /// Returns the merge patch for the stored scope.
    pub fn read(self, check: &mut Check) -> Value {
        let are_given = self.lists().map(|list| list.is_some());
        if !are_given.contains(&true) {
            check.wrong(format_args!("/report_scope"), "REQUIRED", format_args!("must have at least one field"));
        }

        let body = ReportScopeBody {
            category_ids: self.category_ids.flatten(),
            regions: self.regions.flatten(),
            agent_ids: self.agent_ids.flatten(),
        };
        let scope = json!(body.read_lists(check));
        let given = LISTS.into_iter().zip(are_given).filter(|(_, is_given)| *is_given);
        given.map(|(name, _)| (name, scope[name].clone())).collect()
    }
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
