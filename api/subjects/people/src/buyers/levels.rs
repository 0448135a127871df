//! `/config/levels`: the levels of customers, and the growth points that they need.

use agora_api_base::{
    documents::{FieldChanges, only_document},
    endpoint::Endpoint,
    request::{
        check::Check,
        inputs::{Label, List, Omittable, Ranged, UpperCode},
    },
    response::problem::ApiResult,
};
use agora_domain::{
    ErrorText,
    buyers::{CustomerLevel, CustomerLevels, LEVELS_MAX},
    command::{CODE_CHARS_MAX, NAME_CHARS_MAX},
    people::Permission,
};
use schemars::JsonSchema;
use serde::Deserialize;

const PATH: &str = "/api/v2/config/levels";
/// Maximum number of points for one unit of money.
const GROWTH_PER_UNIT_MAX: i64 = 1_000;
/// Maximum number of points that a level can require.
const LEVEL_GROWTH_MAX: i64 = 1_000_000_000_000;

pub fn endpoints() -> Vec<Endpoint> {
    vec![
        only_document::read::<CustomerLevels>(PATH, "getCustomerLevels")
            .needs(Permission::SettingsRead)
            .about("Returns the levels of customers."),
        only_document::patch::<CustomerLevels, _>(PATH, "changeCustomerLevels", LevelsPatch::into_changes)
            .needs(Permission::SettingsWrite)
            .about("Replaces the levels or the rate of growth points, if `If-Match` names their version."),
    ]
}

#[derive(Default, Deserialize, JsonSchema)]
#[serde(default, deny_unknown_fields)]
#[schemars(rename = "CustomerLevelsPatch")]
struct LevelsPatch {
    levels: Omittable<List<LevelBody, LEVELS_MAX>>,
    growth_per_unit: Omittable<Ranged<u32, 0, GROWTH_PER_UNIT_MAX>>,
}

#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
// Responses share this schema, and a later release may add fields to them.
#[schemars(rename = "CustomerLevel", !deny_unknown_fields)]
struct LevelBody {
    code: UpperCode<CODE_CHARS_MAX>,
    name: Label<NAME_CHARS_MAX>,
    min_growth: Option<Ranged<u64, 0, LEVEL_GROWTH_MAX>>,
}

impl LevelsPatch {
    fn into_changes(self) -> ApiResult<FieldChanges> {
        let (mut check, mut changes) = (Check::default(), FieldChanges::default());
        changes.set("levels", self.levels.0.map(|levels| read_levels(&mut check, levels.0)));
        changes.read(&mut check, "growth_per_unit", self.growth_per_unit);
        changes.done(check)
    }
}

fn read_levels(check: &mut Check, given: Vec<LevelBody>) -> Vec<CustomerLevel> {
    let mut levels: Vec<CustomerLevel> = Vec::new();
    if given.len() > LEVELS_MAX {
        let message = ErrorText::new("must have at most {max} levels, has {count}");
        check.wrong("/levels", "TOO_MANY", message.with("max", LEVELS_MAX).with("count", given.len()));
        return levels;
    }
    for (row, LevelBody { code, name, min_growth }) in given.into_iter().enumerate() {
        check.read(format_args!("/levels/{row}/code"), code.clone());
        let name = check.value(format_args!("/levels/{row}/name"), name);
        let min_growth = check.value(format_args!("/levels/{row}/min_growth"), min_growth);
        for (field, is_repeated) in [
            ("code", levels.iter().any(|other| other.code == code.0)),
            ("min_growth", min_growth.is_some() && levels.iter().any(|other| other.min_growth == min_growth)),
        ] {
            if is_repeated {
                check.wrong(
                    format_args!("/levels/{row}/{field}"),
                    "INVALID",
                    "must differ from that of every other level",
                );
            }
        }
        levels.push(CustomerLevel { code: code.0, name, min_growth });
    }
    levels
}
