//! `/orders/{order_no}/billing` and `/fapiao-requests`: what buyers want on their invoices.

use agora_actors::{Consistency, ReadView};
use agora_api_base::{
    access::{auth::Access, identity, permissions::OpenTo},
    documents::{json_text, sorted_page},
    endpoint::{Call, Endpoint, written_document},
    request::{
        body::parse,
        check::Check,
        fields::required,
        headers::{Reading, if_match},
        parameters::switch,
    },
    response::{
        problem::{ApiResult, Code, Success},
        reply::Reply,
        schema::{about, one_of},
    },
    shared::billing::{BillingBody, concealed, revealed},
};
use agora_domain::{
    Command, Document, Order,
    command::CODE_CHARS_MAX,
    document::ListKey,
    invoices::{BillingDetails, InvoiceLine, OrderBilling, RateTotal, invoice_refusal, valid_invoice},
    people::Permission,
};
use http::{Method, header::IF_MATCH};
use serde::Deserialize;
use serde_json::{Value, json};

use crate::{
    access::{own_order, sees_buyers},
    issuer::{billing_of, check_fapiao_title, contents, documents_of, refused},
};

const BILLING: &str = "/api/v2/orders/{order_no}/billing";
const FAPIAO_STATUSES: &[&str] = &["REQUESTED", "ISSUED"];

pub fn endpoints() -> Vec<Endpoint> {
    vec![
        Endpoint::get(BILLING, Access::Shop, "getOrderBilling", read)
            .needs(Permission::OrdersRead)
            .open_to(OpenTo::AlsoOrderToken)
            .about("Returns the billing data of an order.")
            .gives("OrderBilling"),
        Endpoint::write(Method::PUT, BILLING, "replaceOrderBilling", put)
            .needs(Permission::OrdersWrite)
            .or_needs(&[Permission::PaymentsWrite])
            .open_to(OpenTo::AlsoOrderToken)
            .about("Replaces the billing data of an order. What is on an issued invoice or fapiao must stay.")
            .takes("NewBillingDetails")
            .may_fail_with(&[Code::InvalidTransition, Code::VersionMismatch])
            .gives("OrderBilling"),
        Endpoint::get("/api/v2/fapiao-requests", Access::Shop, "listFapiaoRequests", list)
            .needs(Permission::OrdersRead)
            .about("Lists the orders whose buyers want a fapiao, the oldest order first.")
            .reads(&["limit", "cursor", "status", "due"])
            .describes(parameter)
            .gives("OrderBillingPage"),
        Endpoint::write(Method::POST, "/api/v2/fapiao-requests/{order_no}/number", "recordFapiao", record)
            .needs(Permission::OrdersWrite)
            .or_needs(&[Permission::PaymentsWrite])
            .about("Records the number that the tax system has given to the fapiao of an order, or removes it.")
            .takes("FapiaoNumber")
            .may_fail_with(&[Code::InvalidTransition, Code::VersionMismatch])
            .gives("OrderBilling"),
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

/// Returns what is stored. The response to a write has no more, so that a retry gets the same.
fn stored_view(call: &Call, billing: &OrderBilling) -> Value {
    let mut body = json!(billing);
    body["order_no"] = billing.order_id.number().into();
    body["details"] = json!(sees_buyers(call).then(|| revealed(&call.api, billing.details.clone())));
    body
}

fn full_view(call: &Call, view: &ReadView, billing: &OrderBilling) -> ApiResult<Value> {
    let order = own_order(call, view, billing.order_id)?;
    let charges = view.charges(&order)?;
    let mut body = stored_view(call, billing);
    body["order"] = json!({
        "number": view.short_number(order.id)?,
        "status": order.status().as_str(),
        "is_paid": order.is_paid(),
        "is_invoiced": valid_invoice(&contents(&documents_of(view, order.id)?)?).is_some(),
        "currency": order.total.currency.as_str(),
        "gross_minor": gross_minor(&charges),
        "rates": RateTotal::of(&charges),
    });
    Ok(body)
}

async fn read(call: Call) -> ApiResult<Reply> {
    let id = call.order_in_path()?;
    let view = call.view(Reading::One).await?;
    let (billing, version) = billing_of(&call.api, &view, &own_order(&call, &view, id)?)?;
    let mut body = full_view(&call, &view, &billing)?;
    body["version"] = version.into();
    Ok(Reply::json(Success::Ok, &body).read(view.index(), view.staleness()))
}

async fn list(call: Call) -> ApiResult<Reply> {
    let only_due = only_due(&call)?;
    let show = |view: &ReadView, document: &Document| -> ApiResult<Option<Value>> {
        let billing: OrderBilling = document.read()?;
        let order = own_order(&call, view, billing.order_id)?;
        if only_due && !is_due(&billing, &order, &view.charges(&order)?) {
            return Ok(None);
        }
        full_view(&call, view, &billing).map(Some)
    };
    sorted_page::<OrderBilling, Value>(&call, fapiao_list(&call)?, false, show).await
}

/// Stores the billing data as `edit` leaves it. `sent` is the content of the request.
async fn change(
    call: &Call,
    sent: String,
    edit: impl FnOnce(&ReadView, &Order, &mut OrderBilling) -> ApiResult<()>,
) -> ApiResult<Reply> {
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
    let written = call.write_under(key, Command::Document(billing.put(version))).await?;
    let mut body = stored_view(call, &written_document(&written)?.read()?);
    body["log_index"] = written.index.into();
    Ok(Reply::json(Success::Ok, &body).written(written.index, written.replayed))
}

async fn put(mut call: Call) -> ApiResult<Reply> {
    let details = parse::<BillingBody>(&call.body().await?)?.checked("")?;
    let details = concealed(&call.api, details);
    change(&call, json_text(&details), move |view, order, billing| {
        let printed = |details: &BillingDetails| BillingDetails { fapiao: None, ..details.clone() };
        if printed(&details) != printed(&billing.details)
            && valid_invoice(&contents(&documents_of(view, order.id)?)?).is_some()
        {
            return Err(refused(&invoice_refusal("INVOICED", "the invoice is issued: the shop must correct it")));
        }
        check_fapiao_title(billing, &details)?;
        billing.details = details;
        Ok(())
    })
    .await
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct FapiaoNumber {
    #[serde(deserialize_with = "required")]
    fapiao_no: Option<String>,
}

async fn record(mut call: Call) -> ApiResult<Reply> {
    let FapiaoNumber { fapiao_no } = parse(&call.body().await?)?;
    let mut check = Check::default();
    let number = fapiao_no.and_then(|text| check.label(format_args!("/fapiao_no"), &text, CODE_CHARS_MAX));
    let number = check.done(Some(number))?;
    change(&call, json_text(&number), move |view, order, billing| {
        if billing.details.fapiao.is_none() {
            return Err(refused(&invoice_refusal(
                "NO_FAPIAO",
                "the order has no fapiao title: add it to its billing data",
            )));
        }
        billing.fapiao_gross_minor = number.is_some().then_some(gross_minor(&view.charges(order)?));
        billing.fapiao_no = number;
        Ok(())
    })
    .await
}
