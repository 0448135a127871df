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
use http::Method;
use schemars::{JsonSchema, Schema};
use serde::{Deserialize, Serialize};

use crate::{
    components,
    documents::{
        FieldChanges,
        only_document::{self, OnlyDocumentView},
    },
    endpoint::{Call, Endpoint, JsonBody},
    request::{
        check::{Check, PUBLIC_URL_CHARS_MAX, check_public_url},
        headers::Expected,
        inputs::{GivenCurrency, GivenSpan, GivenZone, Label, Omittable},
    },
    response::{
        problem::{ApiResult, Code, FieldError, Problem},
        text::Text,
        typed::Json,
    },
};

const PATH: &str = "/api/v2/settings";

pub fn endpoints() -> Vec<Endpoint> {
    let complete = |call: &Call, stored: GeneralSettings| stored.or(&call.api.shop.default_settings());
    let patch = move |call: Call, expected: Expected, JsonBody(given): JsonBody<SettingsPatch>| async move {
        if given.public_url.0.is_some() {
            check_may_set_public_url(&call)?;
        }
        if let Some(Some(url)) = &given.public_url.0
            && call.api.shop.rules()?.web.console.is_at(url.trim_end_matches('/'))
        {
            return Err(Problem::invalid(FieldError::body(
                "/public_url",
                "INVALID",
                "must not be the host of console_url",
            )));
        }
        let mut named = given.further_languages.0.clone().flatten().unwrap_or_default();
        named.extend(given.language.0.flatten());
        let changes = given.into_changes(&call.storable_languages(&named).await?)?;
        only_document::write_changes(&call, &expected, changes, complete).await.map(Json::<SettingsView>::unchecked)
    };
    vec![
        only_document::read_completed(PATH, "getSettings", complete)
            .needs(Permission::SettingsRead)
            .for_one_account()
            .about("Returns the general settings of the shop.")
            .returns::<SettingsView>(),
        Endpoint::write(Method::PATCH, PATH, "changeSettings", patch)
            .needs(Permission::SettingsWrite)
            .about("Changes some settings, if `If-Match` names their version. `null` restores a default."),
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

#[derive(Serialize, JsonSchema)]
#[schemars(rename = "Settings", transform = require_defaults)]
pub struct SettingsView {
    #[serde(flatten)]
    pub settings: OnlyDocumentView<GeneralSettings>,
}

/// The node's configuration fills in these fields if they are not stored.
fn require_defaults(schema: &mut Schema) {
    for name in ["name", "currency", "time_zone", "rounding", "normal_order_overtime"] {
        components::require(schema, name);
    }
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

/// Null restores the default of the node's configuration.
#[derive(Default, Deserialize, JsonSchema)]
#[serde(default, deny_unknown_fields)]
#[schemars(extend("minProperties" = 1))]
struct SettingsPatch {
    name: Omittable<Option<Label<NAME_CHARS_MAX>>>,
    currency: Omittable<Option<GivenCurrency>>,
    #[schemars(extend("examples" = ["Asia/Shanghai"]))]
    time_zone: Omittable<Option<GivenZone>>,
    rounding: Omittable<Option<Rounding>>,
    #[schemars(extend("examples" = ["15m"]))]
    normal_order_overtime: Omittable<Option<GivenSpan<{ ORDER_OVERTIME_MIN.ms }, { ORDER_OVERTIME_MAX.ms }>>>,
    language: Omittable<Option<ShopLanguage>>,
    further_languages: Omittable<Option<Vec<ShopLanguage>>>,
    #[schemars(length(max = PUBLIC_URL_CHARS_MAX))]
    public_url: Omittable<Option<String>>,
    drop_alerts: Omittable<Option<bool>>,
    files_in_own_language: Omittable<Option<bool>>,
}

impl SettingsPatch {
    /// # Errors
    /// 400 with all errors of the body.
    fn into_changes(self, known: &[ShopLanguage]) -> ApiResult<FieldChanges> {
        let mut check = Check::default();
        let mut changes = FieldChanges::default();
        changes.read(&mut check, "", "name", self.name);
        changes.set("currency", self.currency.0.map(|currency| check.value("/currency", currency).map(Text)));
        changes.read(&mut check, "", "time_zone", self.time_zone);
        changes.set("rounding", self.rounding.0);
        changes.read(&mut check, "", "normal_order_overtime", self.normal_order_overtime);

        if let Some(Some(language)) = &self.language.0 {
            check.language(format_args!("/language"), "WRONG_TYPE", language.tag(), known);
        }
        for (row, language) in self.further_languages.0.iter().flatten().flatten().enumerate() {
            check.language(format_args!("/further_languages/{row}"), "WRONG_TYPE", language.tag(), known);
        }
        changes.set("language", self.language.0);
        changes.set("further_languages", self.further_languages.0.map(|given| given.map(BTreeSet::from_iter)));

        changes.set("public_url", self.public_url.0.map(|given| given.map(|url| check_public_url(&mut check, &url))));
        changes.set("drop_alerts", self.drop_alerts.0);
        changes.set("files_in_own_language", self.files_in_own_language.0);
        let changes = changes.not_empty(&mut check, "");
        Ok(check.done(changes)?)
    }
}
