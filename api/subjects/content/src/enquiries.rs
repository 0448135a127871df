//! `/enquiries`: visitors write to the shop, and staff close what they have answered.
//!
//! The sender gets no copy, because anybody can enter any address.

use agora_api_base::{
    access::auth::Access,
    documents::{self, DocumentView, find, sorted_page_of},
    endpoint::{Call, Endpoint, Later, NoBody, SentBody, written_document},
    kinds::{Enquiry, EnquiryAction, ShopLook},
    request::{
        body::Nothing,
        check::Check,
        checked_body::{Checked, CheckedRule, ValidFields, apply},
        headers::Reading,
        inputs::{BuyerEmail, FreeText, Label},
        parameters,
    },
    response::{
        page::PageView,
        problem::{ApiResult, Code, Problem},
        typed::{Accepted, Json},
    },
};
use agora_domain::{
    Document, Uid,
    document::{DocumentBody, DocumentId, DocumentRequest, ListKey},
    id::PrefixedId,
    people::Permission,
    time::{DAY_MS, Timestamp},
};
use http::Method;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

const PATH: &str = "/api/v2/enquiries";
const ONE: &str = "/api/v2/enquiries/{enquiry_id}";
/// Time after its arrival at which a closed enquiry is deleted, in milliseconds.
const KEPT_MS: i64 = 365 * DAY_MS;

pub fn endpoints() -> Vec<Endpoint> {
    let action = |path: &'static str, operation: &'static str, action: EnquiryAction| {
        let handler = move |call: Call, id: DocumentId<Enquiry>, _: NoBody| perform(call, id, action);
        Endpoint::write(Method::POST, path, operation, handler).needs(Permission::CustomersWrite)
    };
    vec![
        Endpoint::sign_in(PATH, "sendEnquiry", receive)
            .about("Stores a message from the contact form. Repeating an open one has no further effect.")
            .may_fail_with(&[Code::NotFound, Code::LimitExceeded]),
        Endpoint::get(PATH, Access::Shop, "listEnquiries", list)
            .needs(Permission::CustomersRead)
            .about("Lists the messages from the contact form, newest first.")
            .reads(&["open", "limit", "cursor"])
            .describes(|name| (name == "open").then(|| parameters::switch("1 selects those that wait for staff."))),
        Endpoint::get(ONE, Access::Shop, "getEnquiry", one)
            .needs(Permission::CustomersRead)
            .about("Returns a message from the contact form."),
        action("/api/v2/enquiries/{enquiry_id}/close", "closeEnquiry", EnquiryAction::Close)
            .about("Marks an enquiry as done."),
        action("/api/v2/enquiries/{enquiry_id}/reopen", "reopenEnquiry", EnquiryAction::Reopen)
            .about("Lets an enquiry wait for staff again."),
        documents::delete::<Enquiry>(ONE, "deleteEnquiry")
            .needs(Permission::CustomersWrite)
            .about("Deletes an enquiry."),
    ]
}

#[apply(ValidFields)]
#[errors_first(text)]
#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
struct NewEnquiry {
    /// The sender's name.
    name: Label<100>,
    /// The address for the reply.
    email: BuyerEmail,
    /// The message, as plain text.
    text: FreeText<5_000>,
}

impl CheckedRule for NewEnquiry {
    fn check_rules(&self, check: &mut Check) {
        check.require(!self.text.0.trim().is_empty(), "/text", "must not be empty");
    }
}

#[derive(Serialize, JsonSchema)]
#[schemars(rename = "Enquiry")]
struct EnquiryView {
    #[serde(flatten)]
    stored: DocumentView<Enquiry>,
    /// The sender's name.
    name: String,
    /// The address for the reply. Nobody has verified it.
    email: String,
    /// The message, as plain text.
    text: String,
}

impl EnquiryView {
    fn new(call: &Call, document: &Document) -> ApiResult<Self> {
        let enquiry: Enquiry = document.read()?;
        Ok(Self {
            name: enquiry.name.clone(),
            email: call.caller.shown_email(enquiry.email.clone()),
            text: enquiry.text.clone(),
            stored: DocumentView::with(enquiry, document, document.index),
        })
    }
}

async fn receive(mut call: Call, sent: Later<SentBody<NewEnquiry>>) -> ApiResult<Accepted<Nothing>> {
    call.count_write()?;
    let Checked::<NewEnquiry> { name, email, text } = sent.receive(&mut call).await?.valid()?;
    let text = text.trim().to_owned();

    let view = call.view(Reading::One).await?;
    let look = view.content::<ShopLook>(ShopLook::KIND.only_id())?;
    if !look.is_some_and(|look| look.contact.form) {
        return Err(Problem::new(Code::NotFound, "this shop has no contact form: set contact.form in its look"));
    }

    // The feed shows codes, so they must not reveal an address.
    let code = Uid::hash_of(&call.api.tokens.mark(&format!("enquiry:{email}\n{name}\n{text}"), 0)).to_string();
    let is_retry = view.document_by_code::<Enquiry>(&code)?.is_some();
    drop(view);

    if !is_retry {
        call.api.limits.count_enquiry(call.network)?;
        let expires_at = Timestamp::clamped(call.api.shop.now_ms() + KEPT_MS);
        let enquiry = Enquiry { is_open: true, name, email, text, expires_at, code: Some(code) };
        documents::create_once(&call, &enquiry).await?;
    }
    Ok(Accepted::new(&Nothing {}))
}

async fn list(call: Call) -> ApiResult<Json<PageView<EnquiryView>>> {
    let only_open = call.query()?.read_switch("open", "enquiries that wait for staff")?;
    let key = if only_open { Enquiry::OPEN } else { ListKey::ALL };
    sorted_page_of::<Enquiry, _>(&call, key, true, |_, document| EnquiryView::new(&call, document).map(Some)).await
}

async fn one(call: Call, id: DocumentId<Enquiry>) -> ApiResult<Json<EnquiryView>> {
    let view = call.view(Reading::One).await?;
    let document = find(&view, id)?;
    let reply = Json::new(&EnquiryView::new(&call, &document)?);
    Ok(reply.version(document.version).read(&view))
}

async fn perform(call: Call, id: DocumentId<Enquiry>, action: EnquiryAction) -> ApiResult<Json<EnquiryView>> {
    let written = call.write(DocumentRequest::perform::<Enquiry>(id.uid(), &action)).await?;
    let document = written_document(&written)?;
    let reply = Json::new(&EnquiryView::new(&call, document)?);
    Ok(reply.version(document.version).written(&written))
}
