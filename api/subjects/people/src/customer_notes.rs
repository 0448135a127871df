//! `/customers/{id}/notes`: what staff write down about a customer.

pub mod kind;

use agora_actors::Consistency;
use agora_api_base::{
    access::{
        auth::{Access, Principal},
        identity,
    },
    documents::{self, DocumentView, json_text, sorted_page_of},
    endpoint::{Call, Endpoint, Later, Valid},
    request::{
        check::Check,
        checked_body::{CheckedRule, ValidFields, apply},
        inputs::FreeText,
    },
    response::{
        page::PageView,
        problem::{ApiResult, Problem},
        typed::{Created, Json},
    },
};
use agora_domain::{
    AccountId,
    document::DocumentRequest,
    id::PrefixedId,
    people::{Permission, Staff},
};
use http::Method;
use schemars::JsonSchema;
use serde::Deserialize;

use self::kind::CustomerNote;

const OF_CUSTOMER: &str = "/api/v2/customers/{account_id}/notes";
const ONE: &str = "/api/v2/customers/notes/{customer_note_id}";

pub fn endpoints() -> Vec<Endpoint> {
    vec![
        Endpoint::write(Method::POST, OF_CUSTOMER, "addCustomerNote", add)
            .needs(Permission::CustomersWrite)
            .or_needs(&[Permission::AftersalesWrite])
            .about("Adds a note that the customer does not see."),
        Endpoint::get(OF_CUSTOMER, Access::Shop, "listCustomerNotes", list)
            .needs(Permission::CustomersRead)
            .about("Lists the notes of staff about a customer, the newest first.")
            .reads(&["limit", "cursor"]),
        documents::read::<CustomerNote>(ONE, "getCustomerNote")
            .needs(Permission::CustomersRead)
            .about("Returns a note about a customer."),
        documents::delete::<CustomerNote>(ONE, "deleteCustomerNote")
            .needs(Permission::CustomersWrite)
            .about("Deletes a note about a customer. The audit trail keeps it."),
    ]
}

#[apply(ValidFields)]
#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
struct NewCustomerNote {
    #[schemars(length(min = 1))]
    text: FreeText,
}

impl CheckedRule for NewCustomerNote {
    fn check_rules(&self, check: &mut Check) {
        if self.text.0.trim().is_empty() {
            check.wrong("/text", "WRONG_LENGTH", "must not be blank");
        }
    }
}

async fn add(mut call: Call, body: Later<Valid<NewCustomerNote>>) -> ApiResult<Created<DocumentView<CustomerNote>>> {
    let customer_id = call.account_id()?;
    let text = body.receive(&mut call).await?.0.text;
    // The author is not part of the fingerprint, because a name can change before a retry.
    let key = call.key_of_content(json_text(&(customer_id.to_string(), &text)).as_bytes())?;
    let view = identity::read(&call.api, Consistency::Linearizable, None).await?;
    view.account(customer_id)?.ok_or_else(|| Problem::not_found(AccountId::KIND, customer_id.to_string()))?;
    let staff = if let Principal::Staff(id) = call.principal() { view.content::<Staff>(id)? } else { None };
    let note = CustomerNote { customer_id, text, author: staff.map(|staff| staff.name).unwrap_or_default() };
    let written = call.write_under(key, DocumentRequest::create(&note)).await?;
    documents::created(&written, "/api/v2/customers/notes")
}

async fn list(call: Call) -> ApiResult<Json<PageView<DocumentView<CustomerNote>>>> {
    sorted_page_of::<CustomerNote, _>(&call, CustomerNote::of_customer(call.account_id()?), true, |_, document| {
        DocumentView::<CustomerNote>::new(document, document.index).map(Some)
    })
    .await
}
