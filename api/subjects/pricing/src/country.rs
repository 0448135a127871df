//! `/setup/country` applies the file of the shop's country, and `/config/consumer-rules` changes the duties
//! toward consumers that it has turned on.

use agora_actors::ReadView;
use agora_api_base::{
    access::auth::Access,
    documents::json_text,
    endpoint::{Call, Endpoint, Later, SentBody, written_document},
    forms::{Form, RuleReader, RuleWrite, replace, without_faults},
    request::{body::parse, headers::Reading},
    response::{
        problem::{ApiResult, Problem},
        typed::Json,
    },
    shared::settings::settings_in,
};
use agora_domain::{
    Command, Currency, ErrorText,
    document::{DocumentBody, TERMS_LEVEL},
    media::{MediaFile, PictureHash},
    people::Permission,
    pricing::place_codes,
    rule_request::RuleRequest,
    shop::{
        AppliedCountry, ConsumerRules, CountryDifference, CountryRequest, CountrySettings, CountrySource, ShopSetup,
    },
};
use http::Method;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use serde_json::{Map, Value};

use crate::country_file::CountryFile;

const PATH: &str = "/api/v2/setup/country";
const CONSUMER_PATH: &str = "/api/v2/config/consumer-rules";
/// Maximum size of an uploaded file without its blanks, in bytes.
const FILE_BYTES_MAX: usize = 32 * 1024;
/// Maximum number of characters of a file's fault that an error repeats.
const FAULT_CHARS_MAX: usize = 300;

static CONSUMER_FORM: Form<ConsumerRules> = Form::new(checked_consumer_rules);

pub fn endpoints() -> Vec<Endpoint> {
    vec![
        Endpoint::get(PATH, Access::Shop, "getAppliedCountry", read)
            .needs(Permission::SettingsRead)
            .about("Returns the sources and omissions of the applied country file, and whether there is a newer one."),
        Endpoint::write(Method::POST, PATH, "applyCountry", apply)
            .needs(Permission::SettingsWrite)
            .about("Copies tax rules and duties toward consumers from the country's file. Edited values stay.")
            .reads(&["dry_run"]),
        replace::read::<ConsumerRules>(CONSUMER_PATH, "getConsumerRules")
            .needs(Permission::SettingsRead)
            .about("Returns the duties toward consumers that are turned on."),
        replace::write(&CONSUMER_FORM, CONSUMER_PATH, "replaceConsumerRules")
            .needs(Permission::SettingsWrite)
            .about("Replaces the duties toward consumers, if `If-Match` names their version."),
    ]
}

#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
struct CountryChoice {
    /// The content of a file for the shop's country. Default: the built-in one.
    file: Option<Map<String, Value>>,
    /// The merchant's state or province, if the file has regions. The shop then collects its tax.
    #[schemars(example = &"US-NY")]
    region: Option<String>,
    /// The names of edited settings that get the file's value all the same.
    replace: Option<Vec<String>>,
    /// Whether the shop is exempt from its own country's tax. Default: as before.
    small_business: Option<bool>,
    /// Whether consumers in other member states pay the rates of their countries. Default: as before, or with
    /// the first file, if the shop charges one of them another rate than its own.
    destination_rates: Option<bool>,
}

/// The fields of `POST /setup` that concern the country's file.
#[derive(Deserialize, JsonSchema)]
pub(crate) struct SetupCountryFields {
    /// Whether to apply the country's file. Default: in a first setup with a tax rate above 0 and, where the
    /// country has regions, one of them; for a `small_business`, and when a shop with a file moves to another country.
    country_rules: Option<bool>,
    /// Whether the shop is exempt from its own country's tax. It needs the country's file.
    small_business: Option<bool>,
}

#[derive(Serialize, JsonSchema)]
#[schemars(rename = "AppliedCountry")]
struct AppliedCountryView {
    /// ISO 3166-1. Null until a file is applied.
    country: Option<String>,
    /// Whether the file came with the request, and not with the program.
    is_uploaded: bool,
    /// Where the values of the file come from.
    sources: Vec<CountrySource>,
    /// Duties that the file does not cover: codes such as `CUSTOMS`, or sentences. The list is not complete.
    omits: Vec<String>,
    /// Only when reading: whether the program has a file for the shop that is not applied yet.
    #[serde(skip_serializing_if = "Option::is_none")]
    has_update: Option<bool>,
    /// Only in a preview: the settings that differ from the file.
    #[serde(skip_serializing_if = "Option::is_none")]
    differences: Option<Vec<CountryDifferenceView>>,
}

#[derive(Serialize, JsonSchema)]
#[schemars(rename = "CountryDifference")]
struct CountryDifferenceView {
    /// A name such as `rates/standard/AT` or `consumer/withdrawal`.
    setting: String,
    /// The shop's value, or null.
    current: Value,
    /// The file's value, or null.
    proposed: Value,
    /// Whether the shop's value stays, because the merchant has edited it.
    is_kept: bool,
}

impl AppliedCountryView {
    fn of(AppliedCountry { country, is_uploaded, sources, omits, .. }: AppliedCountry) -> Self {
        Self { country, is_uploaded, sources, omits, has_update: None, differences: None }
    }
}

fn checked_consumer_rules(rules: ConsumerRules, reader: &mut RuleReader<'_>) -> ApiResult<ConsumerRules> {
    if let Some(hash) = &rules.guarantee_picture {
        let is_hash = PictureHash::parse(hash).is_some();
        let document = if is_hash { reader.rows.document_by_code::<MediaFile>(hash)? } else { None };
        let file = document.map(|document| document.read::<MediaFile>()).transpose()?;

        // The photos of after-sales cases are private.
        if file.is_none_or(|file| file.order_id.is_some()) {
            let message = "must be the hash of an uploaded picture, and this one does not exist";
            reader.wrong("/guarantee_picture", "NOT_FOUND", message);
        }
    }
    without_faults(rules, reader)
}

fn is_for(applied: &AppliedCountry, country: &str) -> bool {
    place_codes(country, None).any(|code| applied.country.as_deref() == Some(code))
}

/// Returns the built-in file of a country, and what a shop stores of it.
pub(crate) fn built_in(country: &str, currency: Currency) -> ApiResult<Option<(CountryFile, AppliedCountry)>> {
    let Some(file) = CountryFile::built_in(country).map_err(Problem::storage)? else { return Ok(None) };
    let resolved = file.resolve(currency).map_err(Problem::storage)?;
    Ok(Some((file, resolved)))
}

fn uploaded(text: &str, country: &str, currency: Currency) -> Result<(CountryFile, AppliedCountry), String> {
    if text.len() > FILE_BYTES_MAX {
        return Err(format!("it has more than {FILE_BYTES_MAX} bytes"));
    }

    let file = CountryFile::parse(text)?;
    let resolved = AppliedCountry { is_uploaded: true, ..file.resolve(currency)? };
    if !is_for(&resolved, country) {
        return Err(format!("its `country` is not {country}"));
    }
    Ok((file, resolved))
}

/// Whether the program has a file for the shop that the owner can apply, and has not.
///
/// # Errors
/// 500 when the rows cannot be read.
pub fn has_unapplied_file(rows: &ReadView, currency: Currency) -> ApiResult<bool> {
    let CountrySettings { applied, trade, .. } = rows.country_settings()?;
    let Some((_, file)) = built_in(&trade.country, currency)? else { return Ok(false) };

    let is_older_than_upload = applied.is_uploaded && file.as_of() <= applied.as_of();
    let differs = file.values != applied.values || file.invoices != applied.invoices;
    let is_new = file.country != applied.country || (differs && !is_older_than_upload);
    Ok(is_new && rows.state().feature_level >= TERMS_LEVEL)
}

async fn read(call: Call) -> ApiResult<Json<AppliedCountryView>> {
    let rows = call.view(Reading::One).await?;
    let currency = settings_in(&rows, &call.api.shop)?.currency.unwrap_or(Currency::CNY);
    let applied = rows.country_settings()?.applied;
    let has_update = has_unapplied_file(&rows, currency)?;

    let body = AppliedCountryView { has_update: Some(has_update), ..AppliedCountryView::of(applied) };
    Ok(Json::new(&body).read(&rows))
}

async fn apply(mut call: Call, sent: Later<SentBody<CountryChoice>>) -> ApiResult<Json<AppliedCountryView>> {
    let is_dry_run = call.query()?.read("dry_run", "true or false", |text| text.parse().ok())? == Some(true);
    let sent = sent.receive(&mut call).await?;
    let write = RuleWrite::new(&call, &sent).await?;
    let now_ms = call.api.shop.now_ms();

    if is_dry_run {
        let (request, differences) = preview(&write, now_ms)?;
        let shown = differences.into_iter().map(|CountryDifference { setting, current, proposed, is_kept }| {
            CountryDifferenceView { setting, current, proposed, is_kept }
        });
        let body = AppliedCountryView { differences: Some(shown.collect()), ..AppliedCountryView::of(request.file) };
        return Ok(Json::new(&body));
    }

    let command = |write: &RuleWrite| -> ApiResult<Command> {
        let (request, _) = preview(write, now_ms)?;
        Ok(Command::Rule(RuleRequest::ApplyCountry { request: json_text(&request), setup: None }))
    };
    let written = write.submit(&call, command).await?;
    let body = AppliedCountryView::of(written_document(&written)?.read()?);
    Ok(Json::new(&body).written(&written))
}

/// Checks a request, and returns what it would change. The leader merges again, under the lock of the rules.
fn preview(write: &RuleWrite, now_ms: i64) -> ApiResult<(CountryRequest, Vec<CountryDifference>)> {
    let choice: CountryChoice = parse(write.given.to_string().as_bytes())?;
    write.read(|reader| {
        let mut settings = reader.rows.country_settings()?;
        let country = settings.trade.country.clone();
        let currency = reader.settings.currency.unwrap_or(Currency::CNY);
        let found = match choice.file {
            Some(content) => uploaded(&Value::Object(content).to_string(), &country, currency),
            None => built_in(&country, currency)?.ok_or_else(|| format!("none is built in for {country}")),
        };
        let Ok((file, resolved)) = found.map_err(|fault| reject_file(reader, &fault)) else { return Ok(None) };

        let home = choice.region.as_deref().and_then(|region| file.registration(region));
        if choice.region.is_some() && home.is_none() {
            reader.wrong("/region", "INVALID", "must be the ISO 3166-2 code of a region in the country, such as US-NY");
        }

        let replace = choice.replace.unwrap_or_default();
        let earlier = settings.applied.values();
        let values = resolved.values();
        if let Some(row) = replace.iter().position(|name| !values.contains_key(name) && !earlier.contains_key(name)) {
            reader.wrong(format_args!("/replace/{row}"), "INVALID", "must be a setting of the country file");
        }

        let request = CountryRequest {
            file: resolved,
            home,
            small_business: choice.small_business,
            destination_rates: choice.destination_rates,
            replace,
        };
        let differences = settings.apply(&request, now_ms).map_err(|fault| reject_file(reader, &fault.to_string()));
        Ok(differences.ok().map(|differences| (request, differences)))
    })
}

fn reject_file(reader: &mut RuleReader<'_>, fault: &str) {
    let reason: String = fault.chars().take(FAULT_CHARS_MAX).collect();
    reader.wrong("/file", "INVALID", ErrorText::new("needs a valid country file: {reason}").with("reason", reason));
}

/// Returns the request of a setup, with the country's file if it applies.
pub(crate) fn with_file(write: &RuleWrite, setup: ShopSetup) -> ApiResult<RuleRequest> {
    let fields: SetupCountryFields = parse(write.given.to_string().as_bytes())?;
    write.read(|reader| {
        let applied: AppliedCountry = reader.rows.content(AppliedCountry::KIND.only_id())?.unwrap_or_default();
        let has_moved = applied.country.is_some() && !is_for(&applied, &setup.country);
        let found = built_in(&setup.country, setup.currency)?;
        let region = setup.tax.as_ref().and_then(|tax| tax.region.as_deref());

        // A program that sets a shop up without tax, or with one rate for all states, must get just that.
        let lacks_region = region.is_none() && found.as_ref().is_some_and(|(file, _)| !file.regions.is_empty());
        let charges_tax = setup.tax.as_ref().is_some_and(|tax| tax.rate_ppm > 0) && !lacks_region;
        let is_first = reader.settings.set_up_at.is_none() && reader.rows.state().feature_level >= TERMS_LEVEL;
        let is_small = fields.small_business == Some(true);
        let is_wanted = fields.country_rules.unwrap_or(has_moved || is_small || (is_first && charges_tax));

        let home = found.as_ref().zip(region).and_then(|((file, _), region)| file.registration(region));
        let file = match found {
            _ if is_wanted && applied.is_uploaded && !has_moved => applied,
            Some((_, resolved)) if is_wanted => resolved,
            // An empty file takes back the rules of the former country.
            None if is_wanted && has_moved => AppliedCountry::default(),
            _ => {
                reader.check.require(!is_small, "/small_business", "needs the file of the country");
                return Ok(Some(RuleRequest::SetUp(Box::new(setup))));
            }
        };

        let request = CountryRequest { file, home, small_business: fields.small_business, ..CountryRequest::default() };
        Ok(Some(RuleRequest::ApplyCountry { request: json_text(&request), setup: Some(Box::new(setup)) }))
    })
}
