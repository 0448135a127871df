//! `/config/levels`: the levels of customers, and the growth points that they need.

use std::fmt;

use agora_api_base::{
    documents::only_document,
    endpoint::Endpoint,
    request::{
        check::Check,
        checked_body::{Patch, apply},
        inputs::{Label, List, Omittable, Ranged, Unchecked, UpperCode},
    },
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
        only_document::patch::<CustomerLevels, LevelsPatch>(PATH, "changeCustomerLevels")
            .needs(Permission::SettingsWrite)
            .about("Replaces the levels or the rate of growth points, if `If-Match` names their version."),
    ]
}

#[apply(Patch)]
#[derive(Default, Deserialize, JsonSchema)]
#[serde(default, deny_unknown_fields)]
#[schemars(rename = "CustomerLevelsPatch")]
struct LevelsPatch {
    levels: Omittable<GivenLevels>,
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

#[derive(Deserialize, JsonSchema)]
#[serde(transparent)]
#[schemars(inline)]
struct GivenLevels(List<LevelBody, LEVELS_MAX>);

impl Unchecked for GivenLevels {
    type Valid = Vec<CustomerLevel>;

    fn check(self, check: &mut Check, at: fmt::Arguments<'_>) -> Option<Vec<CustomerLevel>> {
        let List(given) = self.0;
        if given.len() > LEVELS_MAX {
            let message = ErrorText::new("must have at most {max} levels, has {count}");
            check.wrong(at, "TOO_MANY", message.with("max", LEVELS_MAX).with("count", given.len()));
            return None;
        }

        let mut levels: Vec<CustomerLevel> = Vec::new();
        for (row, LevelBody { code, name, min_growth }) in given.into_iter().enumerate() {
            check.read(format_args!("{at}/{row}/code"), code.clone());
            let name = check.value(format_args!("{at}/{row}/name"), name);
            let min_growth = check.value(format_args!("{at}/{row}/min_growth"), min_growth);

            let message = "must differ from that of every other level";
            let is_new_code = levels.iter().all(|other| other.code != code.0);
            check.require(is_new_code, format_args!("{at}/{row}/code"), message);
            let is_new_growth = min_growth.is_none() || levels.iter().all(|other| other.min_growth != min_growth);
            check.require(is_new_growth, format_args!("{at}/{row}/min_growth"), message);
            levels.push(CustomerLevel { code: code.0, name, min_growth });
        }
        Some(levels)
    }
}
