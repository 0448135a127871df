//! `/config/levels`: the levels of customers, and the growth points that they need.

use agora_api_base::{
    documents::{FieldChanges, only_document},
    endpoint::Endpoint,
    request::{
        check::Check,
        fields::{Whole, present},
    },
    response::{
        problem::ApiResult,
        schema::{body, code, label, list_of, maybe_whole, object, of, whole},
    },
};
use agora_domain::{
    buyers::{CustomerLevel, CustomerLevels, LEVELS_MAX},
    command::{CODE_CHARS_MAX, NAME_CHARS_MAX},
    people::Permission,
};
use serde::Deserialize;
use serde_json::{Value, json};

const PATH: &str = "/api/v2/config/levels";
/// Maximum number of points for one unit of money.
const GROWTH_PER_UNIT_MAX: i64 = 1_000;
/// Maximum number of points that a level can require.
const LEVEL_GROWTH_MAX: i64 = 1_000_000_000_000;

pub fn endpoints() -> Vec<Endpoint> {
    vec![
        only_document::read::<CustomerLevels>(PATH, "getCustomerLevels")
            .needs(Permission::SettingsRead)
            .about("Returns the levels of customers.")
            .gives("CustomerLevels"),
        only_document::patch::<CustomerLevels, _>(PATH, "changeCustomerLevels", LevelsPatch::into_changes)
            .needs(Permission::SettingsWrite)
            .about("Replaces the levels or the rate of growth points, if `If-Match` names their version.")
            .takes("CustomerLevelsPatch")
            .gives("CustomerLevels"),
    ]
}

pub fn schemas() -> Value {
    let (all, rate) = (|| list_of(of("CustomerLevel"), 0, LEVELS_MAX), || whole(0, GROWTH_PER_UNIT_MAX));
    let level = object([
        ("code", code(CODE_CHARS_MAX)),
        ("name", label(NAME_CHARS_MAX)),
        ("min_growth?", maybe_whole(0, LEVEL_GROWTH_MAX)),
    ]);
    let levels = object([("levels", all()), ("growth_per_unit", rate())]);
    json!({
        "CustomerLevel": level,
        "CustomerLevels": only_document::schema(levels),
        "CustomerLevelsPatch": body([("levels?", all()), ("growth_per_unit?", rate())]),
    })
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct LevelsPatch {
    #[serde(default, deserialize_with = "present")]
    levels: Option<Vec<LevelBody>>,
    #[serde(default, deserialize_with = "present")]
    growth_per_unit: Option<Whole>,
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct LevelBody {
    code: String,
    name: String,
    min_growth: Option<Whole>,
}

impl LevelsPatch {
    fn into_changes(self) -> ApiResult<FieldChanges> {
        let (mut check, mut changes) = (Check::default(), FieldChanges::default());
        changes.set("levels", self.levels.map(|levels| read_levels(&mut check, levels)));
        let rate = |rate| check.whole(format_args!("/growth_per_unit"), rate, 0, GROWTH_PER_UNIT_MAX);
        changes.set("growth_per_unit", self.growth_per_unit.map(rate));
        changes.done(check)
    }
}

fn read_levels(check: &mut Check, given: Vec<LevelBody>) -> Vec<CustomerLevel> {
    let mut levels: Vec<CustomerLevel> = Vec::new();
    if given.len() > LEVELS_MAX {
        let message = format_args!("must have at most {LEVELS_MAX} levels, has {}", given.len());
        check.wrong(format_args!("/levels"), "TOO_MANY", message);
        return levels;
    }
    for (row, LevelBody { code, name, min_growth }) in given.into_iter().enumerate() {
        check.code(format_args!("/levels/{row}/code"), &code, CODE_CHARS_MAX);
        check.label(format_args!("/levels/{row}/name"), &name, NAME_CHARS_MAX);
        let points = |points| check.whole(format_args!("/levels/{row}/min_growth"), points, 0, LEVEL_GROWTH_MAX);
        let min_growth = min_growth.and_then(points).map(i64::unsigned_abs);
        for (field, is_repeated) in [
            ("code", levels.iter().any(|other| other.code == code)),
            ("min_growth", min_growth.is_some() && levels.iter().any(|other| other.min_growth == min_growth)),
        ] {
            if is_repeated {
                check.wrong(
                    format_args!("/levels/{row}/{field}"),
                    "INVALID",
                    format_args!("must differ from that of every other level"),
                );
            }
        }
        levels.push(CustomerLevel { code, name, min_growth });
    }
    levels
}
