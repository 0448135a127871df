//! `/orders/{order_no}/billing` and `/fapiao-requests`: what buyers want on their invoices.

use agora_actors::{Consistency, ReadView};
use agora_api_base::{
    access::{auth::Access, identity, permissions::OpenTo},
    documents::{DocumentView, find, json_text, sorted_page_of},
    endpoint::{Call, Endpoint, Valid, written_document},
    request::{
        checked_body::{ValidFields, apply},
        fields::required,
        headers::{Reading, if_match},
        inputs::{GivenOrder, Label},
        parameters::switch,
    },
    response::{
        page::PageView,
        problem::{ApiResult, Code},
        schema::{about, one_of},
        text::Text,
        typed::Json,
    },
    shared::billing::{BillingBody, concealed, revealed, sees_buyers},
};
use agora_domain::{
    Currency, Document, Order, OrderId,
    buyers::VatCheck,
    command::CODE_CHARS_MAX,
    document::ListKey,
    invoices::{BillingDetails, InvoiceLine, OrderBilling, RateTotal, valid_invoice},
    people::Permission,
};
use http::{Method, header::IF_MATCH};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use serde_json::Value;

use crate::{
    access::own_order,
    issuer::{billing_of, contents, documents_of, refused},
};

const BILLING: &str = "/api/v2/orders/{order_no}/billing";
const FAPIAO_STATUSES: &[&str] = &["REQUESTED", "ISSUED"];

pub fn endpoints() -> Vec<Endpoint> {
    vec![
        Endpoint::get(BILLING, Access::Shop, "getOrderBilling", read)
            .needs(Permission::OrdersRead)
            .open_to(OpenTo::AlsoOrderToken)
            .about("Returns the billing data of an order."),
        Endpoint::write(Method::PUT, BILLING, "replaceOrderBilling", put)
            .needs(Permission::OrdersWrite)
            .or_needs(&[Permission::PaymentsWrite])
            .open_to(OpenTo::AlsoOrderToken)
            .about("Replaces the billing data of an order. What is on an issued invoice or fapiao must stay.")
            .may_fail_with(&[Code::InvalidTransition, Code::VersionMismatch]),
        Endpoint::get("/api/v2/fapiao-requests", Access::Shop, "listFapiaoRequests", list)
            .packed()
            .needs(Permission::OrdersRead)
            .about("Lists the orders whose buyers want a fapiao, the oldest order first.")
            .reads(&["limit", "cursor", "status", "due"])
            .describes(parameter),
        Endpoint::write(Method::POST, "/api/v2/fapiao-requests/{order_no}/number", "recordFapiao", record)
            .needs(Permission::OrdersWrite)
            .or_needs(&[Permission::PaymentsWrite])
            .about("Records the number that the tax system has given to the fapiao of an order, or removes it.")
            .may_fail_with(&[Code::InvalidTransition, Code::VersionMismatch]),
    ]
}

pub fn parameter(name: &str) -> Option<Value> {
    match name {
        "status" => Some(about(one_of(FAPIAO_STATUSES), "Whether a number is recorded. Default: `REQUESTED`.")),
        "due" => Some(switch("1 selects paid orders without a fapiao, or issued ones whose amount has changed.")),
        _ => None,
    }
}

pub fn only_due(call: &Call) -> ApiResult<bool> {
    call.query()?.read_switch("due", "those to issue or to reverse")
}

/// Whether staff have to issue or to reverse the fapiao of an order.
pub fn is_due(billing: &OrderBilling, order: &Order, charges: &[InvoiceLine]) -> bool {
    match billing.fapiao_gross_minor {
        Some(issued_minor) => issued_minor != gross_minor(charges),
        None => order.is_paid() && gross_minor(charges) > 0,
    }
}

pub fn fapiao_list(call: &Call) -> ApiResult<ListKey> {
    let status = call.query()?.read_choice("status", FAPIAO_STATUSES, |status| status)?;
    Ok(OrderBilling::fapiao_requests(status == Some("ISSUED")))
}

fn gross_minor(charges: &[InvoiceLine]) -> i64 {
    charges.iter().map(|line| line.gross_minor).sum()
}

#[derive(Serialize, JsonSchema)]
#[schemars(rename = "OrderBilling")]
struct OrderBillingView {
    order_id: Text<OrderId>,
    #[schemars(with = "GivenOrder")]
    order_no: String,
    /// Null for clients that do not see the addresses of orders, and not in events.
    details: Option<BillingDetails>,
    /// The number that the tax system has given to the fapiao; null while there is none.
    fapiao_no: Option<String>,
    /// What the order charged for when the number was recorded. If `order.gross_minor` differs, the fapiao must
    /// be corrected.
    fapiao_gross_minor: Option<i64>,
    /// The order as it is now. Only when reading.
    #[serde(skip_serializing_if = "Option::is_none")]
    order: Option<BilledOrderView>,
    /// The answer of VIES about the VAT id. Only when reading, and absent if it was not asked.
    #[serde(skip_serializing_if = "Option::is_none")]
    vat_check: Option<DocumentView<VatCheck>>,
    /// For the optional `If-Match` of an edit; 0 while nothing is stored. Only when reading one order.
    #[serde(skip_serializing_if = "Option::is_none")]
    version: Option<u64>,
    #[serde(skip_serializing_if = "Option::is_none")]
    log_index: Option<u64>,
}

#[derive(Serialize, JsonSchema)]
#[schemars(inline)]
struct BilledOrderView {
    /// Its short number.
    number: String,
    status: &'static str,
    /// Whether it was paid in full.
    is_paid: bool,
    /// Whether it has a valid invoice, so that address, company and VAT id are fixed.
    is_invoiced: bool,
    currency: Text<Currency>,
    /// What it charges for after refunds, in minor units.
    gross_minor: i64,
    /// That amount for each rate of tax.
    rates: Vec<RateTotal>,
}

/// Returns what is stored. The response to a write has no more, so that a retry gets the same.
fn stored_view(call: &Call, billing: &OrderBilling) -> OrderBillingView {
    OrderBillingView {
        order_id: Text(billing.order_id),
        order_no: billing.order_id.number(),
        details: sees_buyers(call).then(|| revealed(&call.api, billing.details.clone())),
        fapiao_no: billing.fapiao_no.clone(),
        fapiao_gross_minor: billing.fapiao_gross_minor,
        order: None,
        vat_check: None,
        version: None,
        log_index: None,
    }
}

fn full_view(call: &Call, view: &ReadView, billing: &OrderBilling) -> ApiResult<OrderBillingView> {
    let order = own_order(call, view, billing.order_id)?;
    let charges = view.charges(&order)?;
    let mut body = stored_view(call, billing);
    body.order = Some(BilledOrderView {
        number: view.short_number(order.id)?,
        status: order.status().as_str(),
        is_paid: order.is_paid(),
        is_invoiced: valid_invoice(&contents(&documents_of(view, order.id)?)?).is_some(),
        currency: Text(order.total.currency),
        gross_minor: gross_minor(&charges),
        rates: RateTotal::of(&charges),
    });

    if let Some(mut check) = view.order_vat_check(order.id)? {
        check.confirmed_by_hand.take_if(|_| call.caller.is_buyer());
        let stored = find::<VatCheck>(view, VatCheck::id_of(order.id).into())?;
        body.vat_check = Some(DocumentView::with(check, &stored, stored.index));
    }
    Ok(body)
}

async fn read(call: Call, id: OrderId) -> ApiResult<Json<OrderBillingView>> {
    let view = call.view(Reading::One).await?;
    let (billing, version) = billing_of(&call.api, &view, &own_order(&call, &view, id)?)?;
    let mut body = full_view(&call, &view, &billing)?;
    body.version = Some(version);
    Ok(Json::new(&body).read(&view))
}

async fn list(call: Call) -> ApiResult<Json<PageView<OrderBillingView>>> {
    let only_due = only_due(&call)?;
    let show = |view: &ReadView, document: &Document| -> ApiResult<Option<OrderBillingView>> {
        let billing: OrderBilling = document.read()?;
        let order = own_order(&call, view, billing.order_id)?;
        if only_due && !is_due(&billing, &order, &view.charges(&order)?) {
            return Ok(None);
        }
        full_view(&call, view, &billing).map(Some)
    };
    sorted_page_of::<OrderBilling, _>(&call, fapiao_list(&call)?, false, show).await
}

/// Stores the billing data as `edit` leaves it. `sent` is the content of the request.
async fn change(
    call: &Call,
    sent: String,
    edit: impl FnOnce(&ReadView, &Order, &mut OrderBilling) -> ApiResult<()>,
) -> ApiResult<Json<OrderBillingView>> {
    let id = call.order_in_path()?;
    let view = identity::read(&call.api, Consistency::Linearizable, None).await?;
    let order = own_order(call, &view, id)?;
    let (mut billing, version) = billing_of(&call.api, &view, &order)?;
    let version = if call.headers.contains_key(IF_MATCH) { if_match(&call.headers)?.choose(version) } else { version };
    if !call.is_retry(&view)? {
        edit(&view, &order, &mut billing)?;
    }
    drop(view);
    let key = call.key_of_content(format!("{id}{sent}").as_bytes())?;
    let written = call.write_under(key, billing.put(version)).await?;
    let mut body = stored_view(call, &written_document(&written)?.read()?);
    body.log_index = Some(written.index);
    Ok(Json::new(&body).written(&written))
}

async fn put(call: Call, Valid(details): Valid<BillingBody>) -> ApiResult<Json<OrderBillingView>> {
    let details = concealed(&call.api, details);
    change(&call, json_text(&details), move |view, order, billing| {
        let is_invoiced = valid_invoice(&contents(&documents_of(view, order.id)?)?).is_some();
        billing.check_keeps_vat_id(order, &details).map_err(|why| refused(&why))?;
        billing.set_details(details, is_invoiced).map_err(|why| refused(&why))
    })
    .await
}

#[apply(ValidFields)]
#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
#[schemars(extend("required" = ["fapiao_no"]))]
struct FapiaoNumber {
    #[serde(deserialize_with = "required")]
    fapiao_no: Option<Label<CODE_CHARS_MAX>>,
}

async fn record(call: Call, Valid(given): Valid<FapiaoNumber>) -> ApiResult<Json<OrderBillingView>> {
    let number = given.fapiao_no;
    change(&call, json_text(&number), move |view, order, billing| {
        billing.record_fapiao(number, gross_minor(&view.charges(order)?)).map_err(|why| refused(&why))
    })
    .await
}
