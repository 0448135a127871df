//! `/config/invoices`, and `/invoices/counter`, which an owner resumes after a restore.

use agora_actors::{Consistency, ReadView};
use agora_api_base::{
    access::{auth::Access, identity},
    documents::json_text,
    endpoint::{Call, Endpoint, JsonBody, written_document},
    forms::{Form, RuleReader, replace, without_faults},
    paused::PausedWork,
    request::{check::Check, headers::Reading, inputs::List},
    response::{
        problem::{ApiResult, Code, Problem},
        typed::Json,
    },
};
use agora_domain::{
    document::DocumentBody,
    invoices::{InvoiceCounter, InvoiceSeries, InvoiceSettings, InvoiceType, invoice_refusal, issues_eu_vat_ids},
    people::{Actor, Permission},
    pricing::{TaxSettings, TradeSettings},
};
use http::Method;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::issuer::{DAY_PATTERN, counter_in, invoice_settings, lineage, refused, shop_zone};

const SETTINGS: &str = "/api/v2/config/invoices";
/// Maximum number of series whose last numbers an owner states.
const STATED_NUMBERS_MAX: usize = 20;

static FORM: Form<InvoiceSettings> = Form::new(checked);

/// An invoice in the EU names the seller's number: Directive 2006/112/EC, article 226. Shops without a tax
/// policy could always omit it.
fn checked(mut settings: InvoiceSettings, reader: &mut RuleReader<'_>) -> ApiResult<InvoiceSettings> {
    let tax: TaxSettings = reader.rows.content(TaxSettings::KIND.only_id())?.unwrap_or_default();
    let trade: TradeSettings = reader.rows.content(TradeSettings::KIND.only_id())?.unwrap_or_default();
    let mut stored = invoice_settings(reader.rows)?;
    settings.exchange_rates =
        settings.exchange_rates.or(stored.exchange_rates.take()).filter(|rates| !rates.is_empty());
    settings.align_address(stored, &trade.country);

    let needs_number = settings.enabled && tax.policy.is_some() && issues_eu_vat_ids(&trade.country);
    if needs_number && settings.vat_id.is_none() && settings.tax_no.is_none() {
        reader.check.wrong("/vat_id", "REQUIRED", "is required to issue invoices");
    }
    without_faults(settings, reader)
}

pub fn endpoints() -> Vec<Endpoint> {
    vec![
        replace::read::<InvoiceSettings>(SETTINGS, "getInvoiceSettings")
            .needs(Permission::SettingsRead)
            .about("Returns who issues invoices, when, and with which numbers."),
        replace::write(&FORM, SETTINGS, "replaceInvoiceSettings")
            .needs(Permission::SettingsWrite)
            .about("Replaces the settings of invoices. Documents that were issued stay as they are."),
        Endpoint::get("/api/v2/invoices/counter", Access::Shop, "getInvoiceCounter", read_counter)
            .needs(Permission::SettingsRead)
            .about("Returns the last and the next numbers, and whether a restore has paused invoices."),
        Endpoint::write(Method::POST, "/api/v2/invoices/counter/resume", "resumeInvoices", resume)
            .needs(Permission::SettingsWrite)
            .about("States the last numbers that were issued before a restore, and resumes invoices. Only for owners.")
            .may_fail_with(&[Code::InvalidTransition, Code::VersionMismatch]),
    ]
}

pub fn paused(view: &ReadView, lineage: u128) -> ApiResult<Vec<PausedWork>> {
    let advice = "an owner must enter the last invoice numbers that were issued, at /console/#/settings/invoices";
    let is_held = counter_in(view)?.is_held(lineage);
    Ok(Vec::from_iter(is_held.then(|| PausedWork::to_review::<InvoiceCounter>("Invoices", advice))))
}

#[derive(Serialize, JsonSchema)]
#[schemars(rename = "InvoiceCounter")]
struct InvoiceCounterView {
    /// Whether nothing is issued, because the shop was restored from a backup.
    is_held: bool,
    /// The last number of each series, as it is printed.
    last_numbers: Vec<String>,
    /// The number that a document would get now. Only when reading.
    #[serde(skip_serializing_if = "Option::is_none")]
    next_invoice_number: Option<String>,
    /// The number that a document would get now. Only when reading.
    #[serde(skip_serializing_if = "Option::is_none")]
    next_credit_note_number: Option<String>,
    #[serde(flatten)]
    counter: InvoiceCounter,
}

fn counter_view(counter: InvoiceCounter, lineage: u128) -> InvoiceCounterView {
    InvoiceCounterView {
        is_held: counter.is_held(lineage),
        last_numbers: counter.series.iter().map(InvoiceSeries::last_number).collect(),
        next_invoice_number: None,
        next_credit_note_number: None,
        counter,
    }
}

async fn read_counter(call: Call) -> ApiResult<Json<InvoiceCounterView>> {
    call.check_whole_shop("the numbers of invoices")?;
    let view = call.view(Reading::One).await?;
    let (counter, settings) = (counter_in(&view)?.content, invoice_settings(&view)?);
    let today = shop_zone(&call.api, &view)?.written(call.api.shop.now_ms(), DAY_PATTERN);
    let next = |kind| Some(counter.next(&settings, kind, &today).last_number());
    let body = InvoiceCounterView {
        next_invoice_number: next(InvoiceType::Invoice),
        next_credit_note_number: next(InvoiceType::CreditNote),
        ..counter_view(counter, lineage(&call.api)?)
    };
    Ok(Json::new(&body).read(&view))
}

#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
struct InvoiceResumption {
    /// The last number of each series that was used after the backup, such as `INV-2026-00057`. Empty if there
    /// was none.
    last_numbers: List<String, STATED_NUMBERS_MAX>,
}

async fn resume(
    call: Call,
    JsonBody(InvoiceResumption { last_numbers }): JsonBody<InvoiceResumption>,
) -> ApiResult<Json<InvoiceCounterView>> {
    let view = identity::read(&call.api, Consistency::Linearizable, None).await?;
    let stored = counter_in(&view)?;
    let settings = invoice_settings(&view)?;
    let mut counter = stored.content.clone();
    let mut check = Check::default();
    let last_numbers = last_numbers.limited(&mut check, "/last_numbers");
    for (row, number) in last_numbers.iter().enumerate() {
        // A mistyped prefix would begin a series of its own, and leave the real one behind.
        match InvoiceSeries::ending_with(number.trim()).filter(|series| counter.knows(series, &settings)) {
            Some(series) => counter.raise(series),
            None => check.wrong(
                format_args!("/last_numbers/{row}"),
                "INVALID",
                "must be a number of this shop as it is printed",
            ),
        }
    }
    let (mut counter, requester, lineage) = (check.done(Some(counter))?, call.requester(), lineage(&call.api)?);
    // The shop's key counts as an owner, because it can appoint owners.
    if !requester.is_owner() && requester.actor != Actor::Shop {
        return Err(Problem::new(Code::Forbidden, "only an owner can resume invoices after a restore"));
    }
    if !counter.is_held(lineage) && !call.is_retry(&view)? {
        return Err(refused(&invoice_refusal("NOT_HELD", "invoices are not paused, so no number may be skipped")));
    }
    drop(view);
    counter.continue_in(lineage);
    counter.resumed_by = Some(requester.actor.to_string());
    let key = call.key_of_content(json_text(&last_numbers).as_bytes())?;
    let written = call.write_under(key, stored.replace_with(&counter)).await?;
    let body = counter_view(written_document(&written)?.read()?, lineage);
    Ok(Json::new(&body).written(&written))
}
