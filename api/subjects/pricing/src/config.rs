//! `/config/trade` and `/config/tax`: how orders are calculated.
//!
//! Currency, time zone and rounding belong to the general settings. `/config/trade` shows them and
//! writes them together with its own.

use agora_actors::{Consistency, WriteError};
use agora_api_base::{
    access::auth::Access,
    documents::{
        forms::{
            form::{FieldType, FormField, SchemaPurpose, form_schema, optional, preset, required, several},
            reader::{Form, without_faults},
            replace,
            write::RuleWrite,
        },
        json_text,
    },
    endpoint::{Call, Endpoint},
    request::headers::Reading,
    response::{problem::ApiResult, reply::Reply, schema::merge},
    shared::settings::settings_in,
};
use agora_domain::{
    Command,
    document::{DocumentBody, DocumentOperation, DocumentRequest},
    people::Permission,
    pricing::{STANDARD_TAX_CLASS, TaxSettings, TradeSettings},
    rule_request::RuleRequest,
    shop::GeneralSettings,
};
use http::Method;
use serde_json::{Map, Value, json};

const TRADE: &str = "/api/v2/config/trade";
const TAX: &str = "/api/v2/config/tax";

pub fn endpoints() -> Vec<Endpoint> {
    let put_tax = |call| replace::put(&TAX_FORM, call, TaxSettings::KIND.only_id(), |_| Ok(()));
    let change_trade = |method, operation| {
        Endpoint::write(method, TRADE, operation, write_trade)
            .about("Changes the given trade settings, if `If-Match` names their version. `null` restores a default.")
            .versioned()
            .gives("TradeSettings")
    };
    vec![
        Endpoint::get(TRADE, Access::Shop, "getTradeSettings", read_trade)
            .needs(Permission::SettingsRead)
            .about("Returns the settings by which orders are calculated.")
            .gives("TradeSettings"),
        change_trade(Method::PUT, "replaceTradeSettings").needs(Permission::SettingsWrite).takes("NewTradeSettings"),
        change_trade(Method::PATCH, "changeTradeSettings").needs(Permission::SettingsWrite).takes("TradeSettingsPatch"),
        Endpoint::get(TAX, Access::Shop, "getTaxSettings", read_tax)
            .needs(Permission::SettingsRead)
            .about("Returns the tax classes and their rates.")
            .gives("TaxSettings"),
        Endpoint::write(Method::PUT, TAX, "replaceTaxSettings", put_tax)
            .needs(Permission::SettingsWrite)
            .about("Replaces all tax classes and rates, if `If-Match` names their version.")
            .versioned()
            .takes("NewTaxSettings")
            .gives("TaxSettings"),
    ]
}

pub fn schemas() -> Value {
    let trade = [general_fields(), trade_fields()].concat();
    // No defaults: a generated client would send them, and so reset what its user did not name.
    let changes = Vec::from_iter(trade.iter().map(|field| optional(field.name, field.accepts.clone())));
    let changes = form_schema(&changes, SchemaPurpose::Patch);
    merge([
        replace::schemas::<TradeSettings>("TradeSettings", &trade),
        json!({"NewTradeSettings": changes, "TradeSettingsPatch": changes}),
        replace::schemas::<TaxSettings>("TaxSettings", &tax_fields()),
    ])
}

fn general_fields() -> Vec<FormField> {
    vec![
        optional("currency", FieldType::Currency),
        optional("time_zone", FieldType::TimeZone),
        optional("rounding", FieldType::Choice(&["HALF_EVEN", "HALF_UP", "HALF_DOWN"])),
    ]
}

/// Returns the values of [`general_fields`], with `null` for those that are not set.
fn general_values(settings: &GeneralSettings) -> Value {
    let all = json!(settings);
    general_fields().iter().map(|field| (field.name, all[field.name].clone())).collect()
}

const TRADE_FORM: Form<TradeSettings> = Form::new(trade_fields, without_faults);

fn trade_fields() -> Vec<FormField> {
    let defaults = json!(TradeSettings::default());
    let fields = [
        ("country", FieldType::Text("CN")),
        ("prices_include_tax", FieldType::Flag),
        ("tax_calculation", FieldType::Choice(&["LINE_ITEM_LEVEL", "UNIT_PRICE_LEVEL", "RATE_LEVEL"])),
        ("thresholds", FieldType::Choice(&["SEQUENTIAL", "PARALLEL"])),
        ("max_total_discount_bps", FieldType::Whole(0..=10_000)),
        ("allow_free_orders", FieldType::Flag),
    ];
    let presets = fields.map(|(name, accepts)| preset(name, accepts, defaults[name].clone()));
    let protections = ["release_claimed_coupons", "full_discounts"].map(|name| optional(name, FieldType::Flag));
    presets.into_iter().chain(protections).collect()
}

const TAX_FORM: Form<TaxSettings> = Form::new(tax_fields, without_faults);

fn tax_fields() -> Vec<FormField> {
    let rate = FieldType::Object(vec![
        optional("country", FieldType::Text("US")),
        optional("region", FieldType::Text("US-NY")),
        required("rate_ppm", FieldType::Whole(0..=1_000_000)),
        optional("starts_at", FieldType::Start),
        optional("ends_at", FieldType::End),
    ]);
    let class = vec![required("code", FieldType::Line(STANDARD_TAX_CLASS)), several("rates", rate).items(0..=500)];
    vec![required("classes", FieldType::Object(class).list()).items(0..=50)]
}

async fn read_tax(call: Call) -> ApiResult<Reply> {
    replace::show_stored::<TaxSettings>(&call.view(Reading::One).await?, TaxSettings::KIND.only_id(), json!({}))
}

async fn read_trade(call: Call) -> ApiResult<Reply> {
    let rows = call.view(Reading::One).await?;
    let general = general_values(&settings_in(&rows, &call.api.shop)?);
    replace::show_stored::<TradeSettings>(&rows, TradeSettings::KIND.only_id(), general)
}

/// Returns the patch of the general settings that a request contains, and the trade settings after it.
fn given_settings(write: &RuleWrite) -> ApiResult<(Value, TradeSettings)> {
    let fields = general_fields();
    let given = write.given.as_object().cloned().unwrap_or_default().into_iter();
    let (general, trade): (Map<_, _>, Map<_, _>) =
        given.partition(|(name, _)| fields.iter().any(|field| field.name == name));
    let stored = write.stored_content::<TradeSettings>()?;
    write.read(|reader| {
        let checked = reader.object("", &fields, &general.clone().into(), &Value::Null)?;
        let patch = general.keys().map(|name| (name.clone(), checked[name].clone())).collect();
        Ok(reader.rule(&TRADE_FORM, &trade.into(), &stored)?.map(|trade| (patch, trade)))
    })
}

async fn write_trade(mut call: Call) -> ApiResult<Reply> {
    let write = replace::receive(&mut call, TradeSettings::KIND.only_id()).await?;
    let (general, trade) = given_settings(&write)?;
    let request = RuleRequest::ChangeTrade {
        trade: write.request::<TradeSettings>(DocumentOperation::Put(json_text(&trade)))?,
        general: DocumentRequest {
            kind: GeneralSettings::KIND.number,
            id: Some(GeneralSettings::KIND.only_id()),
            if_version: None,
            operation: DocumentOperation::Patch(general.to_string()),
        },
    };
    let written = write.submit(&call, |_| Ok(Command::Rule(request))).await?;
    // A retry gets the values of the first response, also those that the request has not named.
    let rows = call.api.shop.read(Consistency::Local, Some(written.index), call.deadline).await;
    let rows = rows.map_err(|_| WriteError::Unknown)?;
    let general = rows.content_as_of::<GeneralSettings>(GeneralSettings::KIND.only_id(), written.index);
    let general = general?.unwrap_or_default().or(&call.api.shop.default_settings());
    replace::show_written::<TradeSettings>(&written, general_values(&general))
}
