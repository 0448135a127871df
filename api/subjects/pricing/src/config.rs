//! `/config/trade` and `/config/tax`: how orders are calculated.
//!
//! Currency, time zone and rounding belong to the general settings. `/config/trade` shows them and
//! writes them together with its own.

use agora_actors::{Consistency, WriteError};
use agora_api_base::{
    access::auth::Access,
    documents::json_text,
    endpoint::{Call, Endpoint, SentBody},
    forms::{
        Form, NewBody, PatchBody, RuleWrite,
        replace::{self, ReplacedView},
        without_faults,
    },
    request::headers::{Expected, Reading},
    response::{problem::ApiResult, typed::Json},
    shared::settings::settings_in,
};
use agora_domain::{
    Command, Currency,
    app::AppCapability,
    check::CheckedRule,
    document::{DocumentBody, DocumentOperation, DocumentRequest},
    form,
    people::Permission,
    pricing::{TaxSettings, TradeSettings},
    rule_request::RuleRequest,
    shop::{GeneralSettings, Rounding},
};
use http::Method;
use schemars::{JsonSchema, transform::RecursiveTransform};
use serde::{Deserialize, Serialize};
use serde_json::{Map, Value};

const TRADE: &str = "/api/v2/config/trade";
const TAX: &str = "/api/v2/config/tax";

pub fn endpoints() -> Vec<Endpoint> {
    let change_trade = |endpoint: Endpoint| {
        endpoint
            .needs(Permission::SettingsWrite)
            .about("Changes the given trade settings, if `If-Match` names their version. `null` restores a default.")
    };
    vec![
        Endpoint::get(TRADE, Access::Shop, "getTradeSettings", read_trade)
            .needs(Permission::SettingsRead)
            .about("Returns the settings by which orders are calculated."),
        change_trade(Endpoint::write(Method::PUT, TRADE, "replaceTradeSettings", write_trade::<NewBody<TradeChange>>)),
        change_trade(Endpoint::write(
            Method::PATCH,
            TRADE,
            "changeTradeSettings",
            write_trade::<PatchBody<TradeChange>>,
        )),
        replace::read::<TaxSettings>(TAX, "getTaxSettings")
            .needs(Permission::SettingsRead)
            .about("Returns the tax classes and their rates."),
        Endpoint::write(Method::PUT, TAX, "replaceTaxSettings", write_tax)
            .needs(Permission::SettingsWrite)
            .about("Replaces all tax classes and rates, if `If-Match` names their version."),
    ]
}

static GENERAL_FORM: Form<GeneralPart> = Form::plain();
static TRADE_FORM: Form<TradeSettings> = Form::new(without_faults);
static TAX_FORM: Form<TaxSettings> = Form::new(|tax: TaxSettings, reader| {
    if let Some(app) = tax.policy.as_ref().and_then(|policy| policy.app.as_ref()) {
        crate::shipping::check_app(reader, "/policy/app/app_id", app.app_id, AppCapability::Tax)?;
    }
    without_faults(tax, reader)
});

#[derive(Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
struct GeneralPart {
    /// The same value as in `/settings`.
    #[schemars(with = "Option<Currency>")]
    currency: Option<String>,
    /// The same value as in `/settings`.
    #[schemars(transform = form::time_zone)]
    time_zone: Option<String>,
    /// The same value as in `/settings`.
    rounding: Option<Rounding>,
}

impl GeneralPart {
    fn of(GeneralSettings { currency, time_zone, rounding, .. }: GeneralSettings) -> Self {
        Self { currency: currency.map(|currency| currency.to_string()), time_zone, rounding }
    }
}

/// The patch of the general settings that a request contains, and the trade settings after it.
#[derive(JsonSchema)]
#[schemars(rename = "TradeSettings", description = "")]
// No defaults: a generated client would send them, and so reset what its user did not name.
#[schemars(transform = RecursiveTransform(form::optional))]
struct TradeChange {
    #[schemars(flatten, with = "GeneralPart")]
    general: Value,
    #[schemars(flatten)]
    trade: TradeSettings,
}

async fn write_tax(
    call: Call,
    expected: Expected,
    sent: SentBody<NewBody<TaxSettings>>,
) -> ApiResult<Json<ReplacedView<TaxSettings>>> {
    let command = |write: &RuleWrite| -> ApiResult<Command> {
        let mut tax = write.content(&TAX_FORM)?;
        if write.given.get("policy").is_none() {
            let stored: TaxSettings =
                serde_json::from_value(write.stored_content::<TaxSettings>()?).unwrap_or_default();
            tax.keep_policy_of(&stored);
            write.read(|reader| {
                for fault in tax.faults() {
                    reader.wrong(fault.pointer.as_str(), fault.code, fault.message);
                }
                Ok(Some(()))
            })?;
        }
        write.replace_with(&tax)
    };
    let write = replace::begin(&call, TaxSettings::KIND.only_id(), expected, &sent).await?;
    replace::written(&write.submit(&call, command).await?, ())
}

async fn read_trade(call: Call) -> ApiResult<Json<ReplacedView<TradeSettings, GeneralPart>>> {
    let rows = call.view(Reading::One).await?;
    let general = GeneralPart::of(settings_in(&rows, &call.api.shop)?);
    replace::stored(&rows, TradeSettings::KIND.only_id(), general)
}

fn given_settings(write: &RuleWrite) -> ApiResult<TradeChange> {
    let given = write.given.as_object().cloned().unwrap_or_default().into_iter();
    let (general, trade): (Map<_, _>, Map<_, _>) = given.partition(|(name, _)| GENERAL_FORM.has_field(name));
    let stored = write.stored_content::<TradeSettings>()?;
    write.read(|reader| {
        let checked = reader.content(&GENERAL_FORM, &general.clone().into(), &Value::Null)?;
        let patch = general.keys().map(|name| (name.clone(), checked[name].clone())).collect();
        Ok(reader.rule(&TRADE_FORM, &trade.into(), &stored)?.map(|trade| TradeChange { general: patch, trade }))
    })
}

async fn write_trade<B>(
    call: Call,
    expected: Expected,
    sent: SentBody<B>,
) -> ApiResult<Json<ReplacedView<TradeSettings, GeneralPart>>> {
    let write = replace::begin(&call, TradeSettings::KIND.only_id(), expected, &sent).await?;
    let TradeChange { general, trade } = given_settings(&write)?;
    let request = RuleRequest::ChangeTrade {
        trade: write.request::<TradeSettings>(DocumentOperation::Put(json_text(&trade)))?,
        general: DocumentRequest::patch::<GeneralSettings>(GeneralSettings::KIND.only_id(), &general),
    };
    let written = write.submit(&call, |_| Ok(Command::Rule(request))).await?;
    // A retry gets the values of the first response, also those that the request has not named.
    let rows = call.api.shop.read(Consistency::Local, Some(written.index), call.deadline).await;
    let rows = rows.map_err(|_| WriteError::Unknown)?;
    let general = rows.content_as_of::<GeneralSettings>(GeneralSettings::KIND.only_id(), written.index);
    let general = general?.unwrap_or_default().or(&call.api.shop.default_settings());
    replace::written(&written, GeneralPart::of(general))
}
