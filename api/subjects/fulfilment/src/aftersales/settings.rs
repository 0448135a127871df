//! `/config/aftersales`: the limits, deadlines and review rules of cases.

use agora_api_base::{
    documents::{FieldChanges, only_document},
    endpoint::Endpoint,
    request::{
        check::Check,
        fields::{Whole, nullable},
    },
    response::{
        problem::ApiResult,
        schema::{body, boolean, list, object, or_null, text, whole},
    },
};
use agora_domain::{
    aftersales::{AftersaleSettings, CaseType},
    command::TEXT_CHARS_MAX,
    money::AMOUNT_MINOR_MAX,
    people::Permission,
    time::TimeSpan,
};
use serde::Deserialize;
use serde_json::{Value, json};

const PATH: &str = "/api/v2/config/aftersales";
const SPAN_MIN: TimeSpan = TimeSpan { ms: 1_000 };
const SPAN_MAX: TimeSpan = TimeSpan { ms: 365 * 24 * 60 * 60 * 1_000 };
/// Maximum of `flag_cases_per_month`. Each request reads as many index rows.
const FLAG_CASES_MAX: i64 = 1_000;

pub fn endpoints() -> Vec<Endpoint> {
    vec![
        only_document::read::<AftersaleSettings>(PATH, "getAftersaleSettings")
            .needs(Permission::SettingsRead)
            .about("Returns the limits, deadlines and review rules of after-sales cases.")
            .gives("AftersaleSettings"),
        only_document::patch::<AftersaleSettings, _>(PATH, "changeAftersaleSettings", AftersalePatch::into_changes)
            .needs(Permission::SettingsWrite)
            .about("Changes some after-sales settings. `null` restores a default. Running deadlines stay.")
            .takes("AftersalePatch")
            .gives("AftersaleSettings"),
    ]
}

pub fn schemas() -> Value {
    let span = || json!({"type": "string", "description": format!("From {SPAN_MIN} to {SPAN_MAX}.")});
    let fields = [
        ("return_address", text(TEXT_CHARS_MAX)),
        ("support_limit_minor", whole(0, AMOUNT_MINOR_MAX)),
        ("auto_approve_types", list("CaseType")),
        ("auto_approve_max_minor", whole(0, AMOUNT_MINOR_MAX)),
        ("decide_within", span()),
        ("return_within", span()),
        ("close_after", span()),
        ("flag_cases_per_month", whole(1, FLAG_CASES_MAX)),
        ("flag_rate_bps", whole(0, 10_000)),
        ("auto_approve_shipped?", boolean()),
        ("return_window?", or_null(span())),
        ("support_daily_limit_minor?", or_null(whole(0, AMOUNT_MINOR_MAX))),
        ("private_photos?", boolean()),
    ];
    let mut patch = body([]);
    for (name, schema) in &fields {
        patch["properties"][name.trim_end_matches('?')] = or_null(schema.clone());
    }
    patch["minProperties"] = 1.into();
    json!({"AftersaleSettings": only_document::schema(object(fields)), "AftersalePatch": patch})
}

/// `Some(None)` restores the default.
#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields)]
struct AftersalePatch {
    #[serde(default, deserialize_with = "nullable")]
    return_address: Option<Option<String>>,
    #[serde(default, deserialize_with = "nullable")]
    support_limit_minor: Option<Option<Whole>>,
    #[serde(default, deserialize_with = "nullable")]
    auto_approve_types: Option<Option<Vec<CaseType>>>,
    #[serde(default, deserialize_with = "nullable")]
    auto_approve_max_minor: Option<Option<Whole>>,
    #[serde(default, deserialize_with = "nullable")]
    decide_within: Option<Option<String>>,
    #[serde(default, deserialize_with = "nullable")]
    return_within: Option<Option<String>>,
    #[serde(default, deserialize_with = "nullable")]
    close_after: Option<Option<String>>,
    #[serde(default, deserialize_with = "nullable")]
    flag_cases_per_month: Option<Option<Whole>>,
    #[serde(default, deserialize_with = "nullable")]
    flag_rate_bps: Option<Option<Whole>>,
    #[serde(default, deserialize_with = "nullable")]
    auto_approve_shipped: Option<Option<bool>>,
    #[serde(default, deserialize_with = "nullable")]
    return_window: Option<Option<String>>,
    #[serde(default, deserialize_with = "nullable")]
    support_daily_limit_minor: Option<Option<Whole>>,
    #[serde(default, deserialize_with = "nullable")]
    private_photos: Option<Option<bool>>,
}

impl AftersalePatch {
    fn into_changes(self) -> ApiResult<FieldChanges> {
        let (mut check, mut changes) = (Check::default(), FieldChanges::default());
        changes
            .set("return_address", self.return_address.map(|text| check.text(format_args!("/return_address"), text)));
        changes.set("private_photos", self.private_photos);
        let each_once =
            |given: Vec<CaseType>| Vec::from_iter(CaseType::ALL.into_iter().filter(|kind| given.contains(kind)));
        changes.set("auto_approve_types", self.auto_approve_types.map(|given| given.map(each_once)));
        changes.set("auto_approve_shipped", self.auto_approve_shipped);
        for (name, given, min, max) in [
            ("support_limit_minor", self.support_limit_minor, 0, AMOUNT_MINOR_MAX),
            ("support_daily_limit_minor", self.support_daily_limit_minor, 0, AMOUNT_MINOR_MAX),
            ("auto_approve_max_minor", self.auto_approve_max_minor, 0, AMOUNT_MINOR_MAX),
            ("flag_cases_per_month", self.flag_cases_per_month, 1, FLAG_CASES_MAX),
            ("flag_rate_bps", self.flag_rate_bps, 0, 10_000),
        ] {
            changes.set(name, given.map(|number| check.whole(format_args!("/{name}"), number?, min, max)));
        }
        for (name, given) in [
            ("decide_within", self.decide_within),
            ("return_within", self.return_within),
            ("close_after", self.close_after),
            ("return_window", self.return_window),
        ] {
            changes.set(name, given.map(|text| check.time_span(format_args!("/{name}"), &text?, SPAN_MIN, SPAN_MAX)));
        }
        changes.done(check)
    }
}
