//! `/config/aftersales`: the limits, deadlines and review rules of cases.

use std::fmt;

use agora_api_base::{
    documents::only_document,
    endpoint::Endpoint,
    request::{
        check::Check,
        checked_body::{Patch, apply},
        inputs::{FreeText, GivenSpan, Omittable, Ranged, Unchecked},
    },
};
use agora_domain::{
    aftersales::{AftersaleSettings, CaseType},
    money::AMOUNT_MINOR_MAX,
    people::Permission,
};
use schemars::JsonSchema;
use serde::Deserialize;

const PATH: &str = "/api/v2/config/aftersales";
/// Maximum of `flag_cases_per_month`. Each request reads as many index rows.
const FLAG_CASES_MAX: i64 = 1_000;

type CaseSpan = GivenSpan<1_000, { 365 * 24 * 60 * 60 * 1_000 }>;

pub fn endpoints() -> Vec<Endpoint> {
    vec![
        only_document::read::<AftersaleSettings>(PATH, "getAftersaleSettings")
            .needs(Permission::SettingsRead)
            .about("Returns the limits, deadlines and review rules of after-sales cases."),
        only_document::patch::<AftersaleSettings, AftersalePatch>(PATH, "changeAftersaleSettings")
            .needs(Permission::SettingsWrite)
            .about("Changes some after-sales settings. `null` restores a default. Running deadlines stay."),
    ]
}

#[apply(Patch)]
#[errors_first(
    return_address,
    support_limit_minor,
    support_daily_limit_minor,
    auto_approve_max_minor,
    flag_cases_per_month,
    flag_rate_bps
)]
#[derive(Default, Deserialize, JsonSchema)]
#[serde(default, deny_unknown_fields)]
#[schemars(extend("minProperties" = 1))]
struct AftersalePatch {
    return_address: Omittable<GivenReturnAddress>,
    support_limit_minor: Omittable<Option<Ranged<i64, 0, AMOUNT_MINOR_MAX>>>,
    auto_approve_types: Omittable<Option<GivenCaseTypes>>,
    auto_approve_max_minor: Omittable<Option<Ranged<i64, 0, AMOUNT_MINOR_MAX>>>,
    decide_within: Omittable<Option<CaseSpan>>,
    return_within: Omittable<Option<CaseSpan>>,
    close_after: Omittable<Option<CaseSpan>>,
    flag_cases_per_month: Omittable<Option<Ranged<u32, 1, FLAG_CASES_MAX>>>,
    flag_rate_bps: Omittable<Option<Ranged<u32, 0, 10_000>>>,
    auto_approve_shipped: Omittable<Option<bool>>,
    return_window: Omittable<Option<CaseSpan>>,
    support_daily_limit_minor: Omittable<Option<Ranged<i64, 0, AMOUNT_MINOR_MAX>>>,
    private_photos: Omittable<Option<bool>>,
    shortfalls_held: Omittable<Option<bool>>,
}

#[derive(Deserialize, JsonSchema)]
#[serde(transparent)]
#[schemars(inline)]
struct GivenReturnAddress(Option<FreeText>);

impl Unchecked for GivenReturnAddress {
    type Valid = String;

    fn check(self, check: &mut Check, at: fmt::Arguments<'_>) -> Option<String> {
        check.read(at, self.0.unwrap_or_default())
    }
}

#[derive(Deserialize, JsonSchema)]
#[serde(transparent)]
#[schemars(inline)]
struct GivenCaseTypes(Vec<CaseType>);

impl Unchecked for GivenCaseTypes {
    type Valid = Vec<CaseType>;

    /// Returns each type once.
    fn check(self, _: &mut Check, _: fmt::Arguments<'_>) -> Option<Vec<CaseType>> {
        Some(CaseType::ALL.into_iter().filter(|kind| self.0.contains(kind)).collect())
    }
}
