//! `/reconciliations`: whether the shop's payments and refunds are those that the providers report.
//!
//! Reading order: [`periods`] (days and windows), [`books`] (the shop's side), [`comparer`], then
//! [`sources`] and [`upload`] (the provider's side). The leader's daily work is in `jobs`.

pub mod backlog;
pub mod books;
pub mod comparer;
pub mod periods;
pub mod sources;
mod upload;
mod views;

use agora_actors::Consistency;
use agora_api_base::{
    access::auth::Access,
    documents::{self, DocumentView, json_text, path_id},
    endpoint::{Call, Endpoint, JsonBody, OptionalValid, SentBody, Valid},
    request::{
        as_sent::SentRequest,
        body::parse_or_empty,
        checked_body::{Check, CheckedRule, ValidFields, apply, valid},
        headers::Reading,
        inputs::FreeText,
        parameters,
    },
    response::{
        page::PageView,
        problem::{ApiResult, Problem},
        schema::{about, one_of},
        typed::{Accepted, Json},
    },
};
use agora_domain::{
    Command, ErrorText,
    document::{DocumentBody, DocumentId, DocumentRequest, ListKey},
    form,
    id::PrefixedId,
    order::PaymentMethod,
    payments::{
        Difference, DifferenceStatus, Reconciliation, ReconciliationAction, ReconciliationRequest,
        ReconciliationStatus, SignOff,
    },
    people::Permission,
};
use http::Method;
use schemars::JsonSchema;
use serde::{Deserialize, de::DeserializeOwned};
use serde_json::Value;

use self::{
    periods::NewReconciliation,
    views::{ReconciliationView, STATUSES, find, show_written},
};

const PATH: &str = "/api/v2/reconciliations";

pub fn endpoints() -> Vec<Endpoint> {
    vec![
        Endpoint::write(Method::POST, PATH, "startReconciliation", start).needs(Permission::PaymentsWrite)
            .about("Compares a day with the provider's file, or the last hours by queries. A day that exists is compared again."),
        Endpoint::get(PATH, Access::Shop, "listReconciliations", list).needs(Permission::PaymentsRead)
            .about("Lists reconciliations, the latest day first.")
            .reads(&["provider", "status_in", "limit", "cursor"])
            .describes(parameter),
        Endpoint::get("/api/v2/reconciliations/{reconciliation_id}", Access::Shop, "getReconciliation", read).needs(Permission::PaymentsRead)
            .about("Returns a reconciliation with the totals of both sides."),
        Endpoint::write(Method::POST, "/api/v2/reconciliations/{reconciliation_id}/file", "uploadDailyFile", upload::upload).needs(Permission::PaymentsWrite)
            .about("Compares a day with the provider's file in the body, and posts its fees once.")
            .reads(&["time_zone"])
            .describes(parameter)
            .takes_file(),
        Endpoint::write(Method::POST, "/api/v2/reconciliations/{reconciliation_id}/close", "closeReconciliation", close).needs(Permission::PaymentsWrite)
            .about("Closes a day that has no open differences."),
        Endpoint::get("/api/v2/reconciliations/{reconciliation_id}/differences", Access::Shop, "listDifferences", differences).needs(Permission::PaymentsRead)
            .about("Lists the differences of a reconciliation, each with its class and a suggested action.")
            .reads(&["status", "limit", "cursor"])
            .describes(parameter),
        Endpoint::get("/api/v2/reconciliations/{reconciliation_id}/differences/{difference_id}", Access::Shop, "getDifference", read_difference).needs(Permission::PaymentsRead)
            .about("Returns a difference."),
        Endpoint::write(Method::POST, "/api/v2/reconciliations/{reconciliation_id}/differences/{difference_id}/resolve", "resolveDifference", resolve).needs(Permission::PaymentsWrite)
            .about("Accepts a difference with a note that explains it, or books it as a refund or dispute."),
    ]
}

fn parameter(name: &str) -> Option<Value> {
    Some(match name {
        "provider" => {
            let names = Vec::from_iter(PaymentMethod::providers_and_apps().map(PaymentMethod::as_str));
            about(one_of(&names), "Selects by provider.")
        }
        "status_in" => parameters::statuses(&STATUSES),
        "status" => about(one_of(&["OPEN", "RESOLVED"]), "Selects by status."),
        "time_zone" => parameters::like(
            "Europe/Berlin",
            "The zone of the times in a file of Stripe or PayPal that does not identify it.",
        ),
        _ => return None,
    })
}

async fn start(call: Call, JsonBody(body): JsonBody<NewReconciliation>) -> ApiResult<Accepted<ReconciliationView>> {
    let view = call.api.shop.read(Consistency::Linearizable, None, call.deadline).await?;
    // A window and `today` mean another period when the request is repeated.
    let sent = SentRequest::of_content(&call, &view, json_text(&body).as_bytes())?;
    let period = body.period(&call.api, &view);
    drop(view);
    let written = match sent.answer()? {
        Some(written) => written,
        None => call.write_under(sent.key, Command::Reconciliation(ReconciliationRequest::Start(period?))).await?,
    };
    Ok(show_written(&call, &written)?.at(documents::location::<Reconciliation>(&written, PATH)?))
}

async fn list(call: Call) -> ApiResult<Json<PageView<ReconciliationView>>> {
    let query = call.query()?;
    let provider = query.read_given("provider", periods::PROVIDERS, PaymentMethod::provider_named)?;
    let statuses: Vec<ReconciliationStatus> = query.read_list(
        "status_in",
        ErrorText::new("a list of {values}").with("values", STATUSES.join(", ")),
        named,
    )?;
    documents::sorted_page_of::<Reconciliation, _>(&call, ListKey::ALL, true, |_, document| {
        let Reconciliation { period, status, .. } = document.read()?;
        let is_selected = provider.is_none_or(|provider| provider == period.provider)
            && (statuses.is_empty() || statuses.contains(&status));
        is_selected.then(|| ReconciliationView::new(&call, document, document.index)).transpose()
    })
    .await
}

async fn read(call: Call) -> ApiResult<Json<ReconciliationView>> {
    let view = call.view(Reading::One).await?;
    let document = find(&call, &view)?;
    let reply = Json::new(&ReconciliationView::new(&call, &document, document.index)?);
    Ok(reply.version(document.version).read(&view))
}

async fn close(
    call: Call,
    id: DocumentId<Reconciliation>,
    Valid(given): OptionalValid<SignOffBody>,
) -> ApiResult<Json<ReconciliationView>> {
    let action = ReconciliationAction::Close(SignOff { by: call.principal().public_name(), note: given.note });
    show_written(&call, &call.write(DocumentRequest::perform::<Reconciliation>(id.uid(), &action)).await?)
}

async fn differences(call: Call) -> ApiResult<Json<PageView<DocumentView<Difference>>>> {
    let status: Option<DifferenceStatus> = call.query()?.read_given("status", "OPEN or RESOLVED", named)?;
    find(&call, &call.view(Reading::One).await?)?;
    let key = Difference::of(&path_id::<Reconciliation>(&call)?.to_string());
    documents::page_of::<Difference, _>(&call, key, |_, document| {
        let difference: Difference = document.read()?;
        let is_selected = status.is_none_or(|status| status == difference.status);
        Ok(is_selected.then(|| DocumentView::with(difference, document, document.index)))
    })
    .await
}

async fn read_difference(call: Call, id: DocumentId<Difference>) -> ApiResult<Json<DocumentView<Difference>>> {
    let list = Difference::of(call.param("reconciliation_id"));
    let view = call.view(Reading::One).await?;
    let document = view.document(id)?.filter(|document| document.keys.contains(&list));
    let document = document.ok_or_else(|| Problem::not_found(Difference::KIND.name, id.to_string()))?;
    let reply = Json::new(&DocumentView::<Difference>::new(&document, document.index)?);
    Ok(reply.version(document.version).read(&view))
}

async fn resolve(
    call: Call,
    id: DocumentId<Reconciliation>,
    difference: DocumentId<Difference>,
    sent: SentBody<ResolutionBody>,
) -> ApiResult<Json<DocumentView<Difference>>> {
    let id = id.uid();
    let difference = difference.uid();
    let given = valid::<ResolutionBody>(parse_or_empty(sent.bytes())?)?;
    let resolution = SignOff { by: call.principal().public_name(), note: given.note };
    let request = if given.book {
        ReconciliationRequest::Book { id, difference, resolution }
    } else {
        ReconciliationRequest::Resolve { id, difference, resolution }
    };
    let written = call.write(Command::Reconciliation(request)).await?;
    documents::shown(&written)
}

#[apply(ValidFields)]
#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
#[schemars(rename = "DayClosing")]
struct SignOffBody {
    /// Required if there are `unlisted_differences`.
    #[serde(default)]
    note: FreeText,
}

#[apply(ValidFields)]
#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
#[schemars(rename = "DifferenceResolution")]
struct ResolutionBody {
    /// Explains the difference. Required unless `book` is true.
    #[serde(default)]
    note: FreeText,
    /// Books it as a reversal. Otherwise nothing is posted.
    #[serde(default)]
    #[schemars(transform = form::optional)]
    book: bool,
}

impl CheckedRule for ResolutionBody {
    fn check_rules(&self, check: &mut Check) {
        if !self.book && self.note.0.trim().is_empty() {
            check.wrong("/note", "REQUIRED", "must explain the difference");
        }
    }
}

/// Returns the variant of an enum that has this name in JSON.
fn named<T: DeserializeOwned>(name: &str) -> Option<T> {
    serde_json::from_value(name.into()).ok()
}
