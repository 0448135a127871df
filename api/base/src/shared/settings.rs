//! `/settings`: the general settings of the shop.
//!
//! A setting that was never set, or was set to `null`, has the default from the configuration of the
//! node that responds.

use std::collections::BTreeSet;

use agora_actors::{ReadView, Shop};
use agora_domain::{
    command::NAME_CHARS_MAX,
    document::DocumentBody,
    people::Permission,
    shop::{GeneralSettings, ORDER_OVERTIME_MAX, ORDER_OVERTIME_MIN, Rounding, ShopLanguage},
};
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};

use crate::{
    documents::{FieldChanges, only_document},
    endpoint::{Call, Endpoint},
    request::{
        check::{Check, PUBLIC_URL_CHARS_MAX},
        fields::nullable,
    },
    response::{
        problem::{ApiResult, Code, Problem},
        schema::{body, boolean, count, label, language, object, one_of, or_null, string, text, time},
    },
};

const PATH: &str = "/api/v2/settings";

pub fn endpoints() -> Vec<Endpoint> {
    let complete = |call: &Call, stored: GeneralSettings| stored.or(&call.api.shop.default_settings());
    let read = |call: &Call, given: SettingsPatch| {
        if given.public_url.is_some() {
            check_may_set_public_url(call)?;
        }
        given.into_changes(&call.api.storable_languages())
    };
    vec![
        only_document::read_completed(PATH, "getSettings", complete)
            .needs(Permission::SettingsRead)
            .for_one_account()
            .about("Returns the general settings of the shop.")
            .gives("Settings"),
        only_document::patch_completed(PATH, "changeSettings", read, complete)
            .needs(Permission::SettingsWrite)
            .about("Changes some settings, if `If-Match` names their version. `null` restores a default.")
            .takes("SettingsPatch")
            .gives("Settings"),
    ]
}

/// The host of `public_url` receives the links that reset passwords, also those of owners.
pub fn check_may_set_public_url(call: &Call) -> ApiResult<()> {
    if call.may(Permission::StaffWrite) {
        return Ok(());
    }
    let detail = "password resets lead to public_url, so it needs the permission staff:write: ask an owner";
    Err(Problem::new(Code::Forbidden, detail))
}

pub fn schemas() -> Value {
    let rounding = || one_of(&Rounding::ALL.map(Rounding::as_str));
    let currency = || json!({"type": "string", "pattern": "^[A-Z]{3}$"});
    let time_zone = || json!({"type": "string", "examples": ["Asia/Shanghai"], "description": "IANA name."});
    let languages = || json!({"type": "array", "items": language()});
    let overtime = || {
        json!({
            "type": "string",
            "examples": ["15m"],
            "description": format!(
                "Time after which an unpaid order expires, from {ORDER_OVERTIME_MIN} to {ORDER_OVERTIME_MAX}. Applies \
                 to new orders."
            ),
        })
    };
    let mut patch = body([
        ("name?", or_null(label(NAME_CHARS_MAX))),
        ("currency?", or_null(currency())),
        ("time_zone?", or_null(time_zone())),
        ("rounding?", or_null(rounding())),
        ("normal_order_overtime?", or_null(overtime())),
        ("language?", or_null(language())),
        ("further_languages?", or_null(languages())),
        ("public_url?", or_null(text(PUBLIC_URL_CHARS_MAX))),
        ("drop_alerts?", or_null(boolean())),
        ("files_in_own_language?", or_null(boolean())),
    ]);
    patch["minProperties"] = 1.into();
    json!({
        "Settings": object([
            ("name", string()),
            ("currency", currency()),
            ("time_zone", time_zone()),
            ("rounding", rounding()),
            ("normal_order_overtime", overtime()),
            ("language?", language()),
            ("further_languages?", languages()),
            ("public_url?", string()),
            ("set_up_at?", time()),
            ("defaults_level?", count()),
            ("drop_alerts?", boolean()),
            ("files_in_own_language?", boolean()),
            ("version", count()),
            ("log_index", count()),
            ("updated_at", or_null(time())),
        ]),
        "SettingsPatch": patch,
    })
}

/// Returns the general settings, with the defaults of this node for those that were not set.
///
/// # Errors
/// 500 when the settings cannot be read.
pub fn settings_in(rows: &ReadView, shop: &Shop) -> ApiResult<GeneralSettings> {
    let document = rows.document::<GeneralSettings>(GeneralSettings::KIND.only_id().into());
    let document = document?;
    let stored = document.map_or(Ok(GeneralSettings::default()), |document| document.read());
    Ok(stored?.or(&shop.default_settings()))
}

/// `PATCH /settings`. `Some(None)` restores the default.
#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields)]
struct SettingsPatch {
    #[serde(default, deserialize_with = "nullable")]
    name: Option<Option<String>>,
    #[serde(default, deserialize_with = "nullable")]
    currency: Option<Option<String>>,
    #[serde(default, deserialize_with = "nullable")]
    time_zone: Option<Option<String>>,
    #[serde(default, deserialize_with = "nullable")]
    rounding: Option<Option<Rounding>>,
    #[serde(default, deserialize_with = "nullable")]
    normal_order_overtime: Option<Option<String>>,
    #[serde(default, deserialize_with = "nullable")]
    language: Option<Option<ShopLanguage>>,
    #[serde(default, deserialize_with = "nullable")]
    further_languages: Option<Option<Vec<ShopLanguage>>>,
    #[serde(default, deserialize_with = "nullable")]
    public_url: Option<Option<String>>,
    #[serde(default, deserialize_with = "nullable")]
    drop_alerts: Option<Option<bool>>,
    #[serde(default, deserialize_with = "nullable")]
    files_in_own_language: Option<Option<bool>>,
}

impl SettingsPatch {
    /// # Errors
    /// 400 with all errors of the body.
    fn into_changes(self, known: &[ShopLanguage]) -> ApiResult<FieldChanges> {
        fn set<T, V: Serialize>(
            changes: &mut FieldChanges,
            name: &str,
            given: Option<Option<T>>,
            read: impl FnOnce(T) -> V,
        ) {
            match given {
                None => {}
                Some(None) => changes.reset(name),
                Some(Some(value)) => changes.set(name, Some(read(value))),
            }
        }
        let (mut check, mut changes) = (Check::default(), FieldChanges::default());
        set(&mut changes, "name", self.name, |name| check.label(format_args!("/name"), &name, NAME_CHARS_MAX));
        set(&mut changes, "currency", self.currency, |currency| {
            check.currency(format_args!("/currency"), &currency).map(|currency| currency.to_string())
        });
        set(&mut changes, "time_zone", self.time_zone, |zone| check.time_zone(format_args!("/time_zone"), &zone));
        set(&mut changes, "rounding", self.rounding, |rounding| rounding);
        set(&mut changes, "normal_order_overtime", self.normal_order_overtime, |overtime| {
            let at = format_args!("/normal_order_overtime");
            check.time_span(at, &overtime, ORDER_OVERTIME_MIN, ORDER_OVERTIME_MAX)
        });
        set(&mut changes, "language", self.language, |language| {
            check.language(format_args!("/language"), "WRONG_TYPE", language.tag(), known);
            language
        });
        set(&mut changes, "further_languages", self.further_languages, |given| {
            for (row, language) in given.iter().enumerate() {
                check.language(format_args!("/further_languages/{row}"), "WRONG_TYPE", language.tag(), known);
            }
            BTreeSet::from_iter(given)
        });
        set(&mut changes, "public_url", self.public_url, |url| check.public_url(&url));
        set(&mut changes, "drop_alerts", self.drop_alerts, |is_on| is_on);
        set(&mut changes, "files_in_own_language", self.files_in_own_language, |is_on| is_on);
        changes.done(check)
    }
}
