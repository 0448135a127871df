//! `/config/aftersales`: the limits, deadlines and review rules of cases.

use agora_api_base::{
    documents::{FieldChanges, only_document},
    endpoint::Endpoint,
    request::{
        check::Check,
        inputs::{FreeText, GivenSpan, Omittable, Ranged},
    },
    response::problem::ApiResult,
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
        only_document::patch::<AftersaleSettings, _>(PATH, "changeAftersaleSettings", AftersalePatch::into_changes)
            .needs(Permission::SettingsWrite)
            .about("Changes some after-sales settings. `null` restores a default. Running deadlines stay."),
    ]
}

#[derive(Default, Deserialize, JsonSchema)]
#[serde(default, deny_unknown_fields)]
#[schemars(extend("minProperties" = 1))]
struct AftersalePatch {
    return_address: Omittable<Option<FreeText>>,
    support_limit_minor: Omittable<Option<Ranged<i64, 0, AMOUNT_MINOR_MAX>>>,
    auto_approve_types: Omittable<Option<Vec<CaseType>>>,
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
}

impl AftersalePatch {
    fn into_changes(self) -> ApiResult<FieldChanges> {
        let mut check = Check::default();
        let mut changes = FieldChanges::default();

        changes.set(
            "return_address",
            self.return_address.0.map(|text| check.read("/return_address", text.unwrap_or_default())),
        );
        changes.set("private_photos", self.private_photos.0);
        let each_once =
            |given: Vec<CaseType>| Vec::from_iter(CaseType::ALL.into_iter().filter(|kind| given.contains(kind)));
        changes.set("auto_approve_types", self.auto_approve_types.0.map(|given| given.map(each_once)));
        changes.set("auto_approve_shipped", self.auto_approve_shipped.0);
        changes.read(&mut check, "support_limit_minor", self.support_limit_minor);
        changes.read(&mut check, "support_daily_limit_minor", self.support_daily_limit_minor);
        changes.read(&mut check, "auto_approve_max_minor", self.auto_approve_max_minor);
        changes.read(&mut check, "flag_cases_per_month", self.flag_cases_per_month);
        changes.read(&mut check, "flag_rate_bps", self.flag_rate_bps);
        changes.read(&mut check, "decide_within", self.decide_within);
        changes.read(&mut check, "return_within", self.return_within);
        changes.read(&mut check, "close_after", self.close_after);
        changes.read(&mut check, "return_window", self.return_window);
        changes.done(check)
    }
}
