//! `/invoices`: lists, reads and prints invoices and credit notes, and issues and corrects by hand.

use std::time::Duration;

use agora_actors::{Consistency, ReadView};
use agora_api_base::{
    access::{auth::Access, identity, permissions::OpenTo},
    documents::{DocumentView, find, sorted_page_of},
    endpoint::{Call, Endpoint, JsonBody, OptionalValid, Valid},
    long_work::WorkTurn,
    request::{
        checked_body::{Check, ValidFields, apply},
        headers::Reading,
        inputs::GivenOrder,
        parameters::{like, switch},
    },
    response::{
        page::PageView,
        problem::{ApiResult, Code, FieldError, Problem, WasApplied},
        reply::Reply,
        schema::{about, one_of},
        time::ShopZone,
        typed::Json,
    },
    shared::billing::{BillingBody, concealed, sees_buyers},
};
use agora_domain::{
    Command, Document, OrderId,
    document::{DocumentBody, DocumentId, DocumentRequest, ListKey},
    invoices::{BillingDetails, Invoice, InvoiceParty, InvoiceType, invoice_refusal, valid_invoice},
    people::Permission,
};
use agora_papers::xml_obstacle;
use http::Method;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use serde_json::Value;

use crate::{
    access::{check_sees_buyers, own_order},
    files::{InvoiceFile, logo, logo_hash, pdf_file, xml_file},
    issuer::{InvoiceIssuer, billing_of, contents, documents_of, expects_xml, readable, refused},
};

const INVOICES: &str = "/api/v2/invoices";
/// Maximum number of times that a request decides, because others issue documents at the same time.
const ATTEMPTS_MAX: usize = 50;

pub fn endpoints() -> Vec<Endpoint> {
    let reading = |endpoint: Endpoint| endpoint.needs(Permission::PaymentsRead).open_to(OpenTo::AlsoOrderToken);
    let writing = |endpoint: Endpoint| {
        endpoint.needs(Permission::OrdersWrite).or_needs(&[Permission::PaymentsWrite]).may_fail_with(&[
            Code::NotFound,
            Code::InvalidTransition,
            Code::LimitExceeded,
        ])
    };
    vec![
        reading(Endpoint::get(INVOICES, Access::Shop, "listInvoices", list))
            .about("Lists invoices and credit notes, the newest first. A buyer must name an order.")
            .reads(&["limit", "cursor", "type", "number", "order_no", "issued_gte", "issued_lte", "lacks_xml"])
            .describes(parameter)
            .may_fail_with(&[Code::NotFound]),
        writing(Endpoint::write(Method::POST, INVOICES, "issueInvoice", issue))
            .about("Returns the valid invoice of an order, and issues it if there is none."),
        reading(Endpoint::get("/api/v2/invoices/{invoice_id}", Access::Shop, "getInvoice", read))
            .about("Returns an invoice or a credit note."),
        reading(Endpoint::get("/api/v2/invoices/{invoice_id}/pdf", Access::Shop, "printInvoice", print))
            .about("Returns an invoice or a credit note as PDF.")
            .may_fail_with(&[Code::NotFound])
            .gives_pdf(),
        reading(Endpoint::get("/api/v2/invoices/{invoice_id}/xml", Access::Shop, "getInvoiceXml", read_xml))
            .about("Returns an invoice or a credit note as an electronic invoice by EN 16931, in the syntax CII.")
            .may_fail_with(&[Code::NotFound, Code::InvalidTransition])
            .gives_file("application/xml"),
        writing(Endpoint::write(Method::POST, "/api/v2/invoices/{invoice_id}/correct", "correctInvoice", correct))
            .about("Cancels an invoice by a credit note, and returns a new one with the present buyer and seller."),
    ]
}

pub fn parameter(name: &str) -> Option<Value> {
    Some(match name {
        "type" => about(one_of(&InvoiceType::ALL.map(InvoiceType::as_str)), "Only invoices, or only credit notes."),
        "number" => like("INV-2026-00042", "Only the document with this number."),
        "issued_gte" => like("2026-11-01", "The first date of issue."),
        "issued_lte" => like("2026-11-30", "The last date of issue."),
        "lacks_xml" => switch("1 selects the valid invoices whose buyers expect the XML, and get only the PDF."),
        "xml" => switch("1 adds the XML of each document that has one."),
        _ => return None,
    })
}

/// The filters of the list and the export.
pub struct InvoiceSelection {
    pub key: ListKey,
    kind: Option<InvoiceType>,
    order: Option<OrderId>,
    first_day: Option<String>,
    last_day: Option<String>,
}

impl InvoiceSelection {
    pub fn read(call: &Call) -> ApiResult<Self> {
        let query = call.query()?;
        let day = |name: &'static str| {
            let is_day = |text: &str| text.len() == "2026-11-20".len() && ShopZone::named(None).period(text).is_some();
            query.read_given(name, "a date such as 2026-11-20", |text| is_day(text).then(|| text.to_owned()))
        };
        let (kind, order) =
            (query.read_choice("type", &InvoiceType::ALL, InvoiceType::as_str)?, call.order_in_query()?);
        let key = query.given("number").map(|number| Invoice::with_number(number.trim()));
        let key = key.or(order.map(Invoice::of_order)).or(kind.map(InvoiceType::list)).unwrap_or(ListKey::ALL);
        Ok(Self { key, kind, order, first_day: day("issued_gte")?, last_day: day("issued_lte")? })
    }

    pub fn has(&self, invoice: &Invoice) -> bool {
        self.kind.is_none_or(|kind| kind == invoice.kind)
            && self.order.is_none_or(|order| order == invoice.order_id)
            && self.first_day.as_ref().is_none_or(|day| *day <= invoice.issued_on)
            && self.last_day.as_ref().is_none_or(|day| *day >= invoice.issued_on)
    }
}

#[derive(Serialize, JsonSchema)]
#[schemars(rename = "Invoice")]
struct InvoiceView {
    #[schemars(with = "GivenOrder")]
    order_no: String,
    /// The number of the credit note that has cancelled this invoice.
    cancelled_by: Option<String>,
    /// Only for clients that see the addresses of orders, and not in events.
    #[serde(skip_serializing_if = "Option::is_none")]
    buyer: Option<InvoiceParty>,
    /// Whether the buyer is a business and the seller in the EU, so that its e-mail also has the XML.
    expects_xml: bool,
    /// Why it has no XML, such as `SELLER_INCOMPLETE`; null if it has one.
    xml_obstacle: Option<&'static str>,
    #[serde(flatten)]
    invoice: DocumentView<Invoice>,
}

fn shown(call: &Call, view: &ReadView, document: &Document, invoice: Invoice) -> ApiResult<InvoiceView> {
    let cancellation = view.latest::<Invoice>(Invoice::cancelling(&invoice.number))?;
    let invoice = readable(&call.api, invoice);
    Ok(InvoiceView {
        order_no: invoice.order_id.number(),
        cancelled_by: cancellation.map(|(_, note)| note.number),
        buyer: sees_buyers(call).then(|| invoice.buyer.clone()),
        expects_xml: expects_xml(&invoice),
        xml_obstacle: xml_obstacle(&invoice).map(|(reason, _)| reason),
        invoice: DocumentView::with(invoice, document, document.index),
    })
}

async fn list(call: Call) -> ApiResult<Json<PageView<InvoiceView>>> {
    let selection = InvoiceSelection::read(&call)?;
    if call.caller.is_buyer() {
        let message = "a buyer must name the order";
        let missing = || Problem::invalid(FieldError::parameter("order_no", "REQUIRED", message));
        call.check_order(selection.order.ok_or_else(missing)?).await?;
    }
    let lacks_xml = call.query()?.read_switch("lacks_xml", "those without the expected XML")?;
    let key = if lacks_xml && selection.key == ListKey::ALL { Invoice::WITHOUT_XML } else { selection.key };

    let show = |view: &ReadView, document: &Document| -> ApiResult<Option<InvoiceView>> {
        let invoice: Invoice = document.read()?;
        let is_shown = selection.has(&invoice) && call.may_use_order(invoice.order_id, invoice.customer_id);
        if !is_shown || (lacks_xml && !invoice.lacks_xml()) {
            return Ok(None);
        }
        let body = shown(&call, view, document, invoice)?;
        Ok((!lacks_xml || body.cancelled_by.is_none()).then_some(body))
    };
    sorted_page_of::<Invoice, _>(&call, key, true, show).await
}

fn own_invoice(call: &Call, view: &ReadView, id: DocumentId<Invoice>) -> ApiResult<(Document, Invoice)> {
    let document = find(view, id)?;
    let invoice: Invoice = document.read()?;
    if !call.may_use_order(invoice.order_id, invoice.customer_id) {
        return Err(Problem::not_found(Invoice::KIND.name, id.to_string()));
    }
    Ok((document, invoice))
}

async fn read(call: Call, id: DocumentId<Invoice>) -> ApiResult<Json<InvoiceView>> {
    let view = call.view(Reading::One).await?;
    let (document, invoice) = own_invoice(&call, &view, id)?;
    Ok(Json::new(&shown(&call, &view, &document, invoice)?).read(&view))
}

async fn print(call: Call, id: DocumentId<Invoice>) -> ApiResult<Reply> {
    check_sees_buyers(&call)?;
    let view = call.view(Reading::One).await?;
    let (_, invoice) = own_invoice(&call, &view, id)?;

    let api = call.api.clone();
    let logo = logo(&api, logo_hash(&invoice)).await;
    let render = move || pdf_file(&api, &invoice, &logo);
    let file = WorkTurn::wait(&call.api, call.network).await?.run(render).await?;
    Ok(file_reply(file, &view))
}

async fn read_xml(call: Call, id: DocumentId<Invoice>) -> ApiResult<Reply> {
    check_sees_buyers(&call)?;
    let view = call.view(Reading::One).await?;
    let (_, invoice) = own_invoice(&call, &view, id)?;
    Ok(file_reply(xml_file(&call.api, &invoice)?, &view))
}

fn file_reply(file: InvoiceFile, view: &ReadView) -> Reply {
    Reply::stream(file.bytes.into(), file.media_type).saved_as(file.name).read(view.index(), view.staleness())
}

#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
struct NewInvoice {
    order_no: GivenOrder,
}

async fn issue(call: Call, JsonBody(NewInvoice { order_no }): JsonBody<NewInvoice>) -> ApiResult<Json<InvoiceView>> {
    let mut check = Check::default();
    let order = call.order_named(&order_no.0)?.or_else(|| check.read("/order_no", order_no));
    write(&call, check.done(order)?, None, None).await
}

#[apply(ValidFields)]
#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
struct InvoiceCorrection {
    /// Replaces the order's billing address, company and VAT id. Its fapiao title stays unless `fapiao` is an
    /// object; that of an issued fapiao cannot change.
    billing: Option<BillingBody>,
}

async fn correct(
    call: Call,
    id: DocumentId<Invoice>,
    Valid(correction): OptionalValid<InvoiceCorrection>,
) -> ApiResult<Json<InvoiceView>> {
    let details = correction.billing.map(|given| concealed(&call.api, given));
    let (_, invoice) = own_invoice(&call, &identity::read(&call.api, Consistency::Linearizable, None).await?, id)?;
    write(&call, invoice.order_id, Some(&invoice.number), details.as_ref()).await
}

/// Decides until the order needs no further document, and responds with its valid invoice. A request
/// that is repeated finds its work done. So the idempotency key is not used, under which a lost race
/// for the counter would be stored for good.
async fn write(
    call: &Call,
    order: OrderId,
    corrected: Option<&str>,
    details: Option<&BillingDetails>,
) -> ApiResult<Json<InvoiceView>> {
    let mut has_written = false;
    for _ in 0..ATTEMPTS_MAX {
        let view = identity::read(&call.api, Consistency::Linearizable, None).await.map_err(|mut problem| {
            if has_written {
                problem.applied = WasApplied::Unknown;
            }
            problem
        })?;
        let requests = if has_written { Vec::new() } else { decide(call, &view, order, corrected, details)? };
        if requests.is_empty() {
            let documents = documents_of(&view, order)?;
            let mut papers = contents(&documents)?;
            // The order can have been cancelled since the write.
            let at = papers.iter().rposition(|paper| paper.kind == InvoiceType::Invoice);
            let at = at.ok_or_else(|| Problem::storage(format!("the invoice of {order} is missing")))?;
            let body = shown(call, &view, &documents[at], papers.swap_remove(at))?;
            return Ok(Json::new(&body).written_at(documents[at].index, !has_written));
        }
        drop(view);
        match call.write_once(Command::Documents(requests)).await {
            Ok(_) => has_written = true,
            Err(problem) if problem.code == Code::VersionMismatch => {}
            Err(problem) => return Err(problem),
        }
    }
    let mut problem = Problem::new(Code::Overloaded, "many invoices are being issued: repeat the request");
    if has_written {
        problem.applied = WasApplied::Unknown;
    }
    Err(problem.after(Duration::from_secs(1)))
}

fn decide(
    call: &Call,
    view: &ReadView,
    id: OrderId,
    corrected: Option<&str>,
    given: Option<&BillingDetails>,
) -> ApiResult<Vec<DocumentRequest>> {
    let (order, papers) = (own_order(call, view, id)?, contents(&documents_of(view, id)?)?);
    let mut issuer = InvoiceIssuer::new(&call.api, view)?;
    if !issuer.settings.enabled && valid_invoice(&papers).is_none() {
        return Err(refused(&invoice_refusal("DISABLED", "invoices are turned off: enable them in /config/invoices")));
    }
    let (mut billing, version) = billing_of(&call.api, view, &order)?;
    let mut has_new_title = false;
    if let Some(given) = given {
        let fapiao = given.fapiao.clone().or_else(|| billing.details.fapiao.clone());
        let details = BillingDetails { fapiao, ..given.clone() };
        has_new_title = details.fapiao != billing.details.fapiao;
        billing.check_keeps_vat_id(&order, &details).map_err(|why| refused(&why))?;
        billing.set_details(details, false).map_err(|why| refused(&why))?;
    }
    issuer.add(&order, papers, (billing, version), |invoicing| match corrected {
        Some(number) => invoicing.correct(number, has_new_title),
        None => invoicing.issue(),
    })?;
    Ok(issuer.finish())
}
