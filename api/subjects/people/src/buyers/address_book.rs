//! A customer's saved addresses, which staff can change too. Every response contains all of them,
//! because a new default also changes the previous one.

use agora_api_base::{
    access::auth::Access,
    endpoint::{Call, Endpoint, Valid, written_document},
    request::{
        checked_body::{ValidFields, apply},
        headers::Reading,
    },
    response::{
        problem::ApiResult,
        schema::{about, string},
        typed::{Json, TypedReply},
    },
    shared::postal_address::AddressBody,
};
use agora_domain::{
    address::Address,
    buyers::{Customer, CustomerAction, SavedAddress},
    command::CODE_CHARS_MAX,
    document::DocumentRequest,
    people::Permission,
};
use http::Method;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use serde_json::Value;

use super::profile::own_customer;
use crate::customer_actions::perform;

const PATH: &str = "/api/v2/me/addresses";
const ONE: &str = "/api/v2/me/addresses/{address_id}";
const ONE_FOR_STAFF: &str = "/api/v2/customers/{account_id}/addresses/{address_id}";

pub fn endpoints() -> Vec<Endpoint> {
    vec![
        Endpoint::get(PATH, Access::Customer, "listMyAddresses", read)
            .about("Lists the customer's addresses, the default first."),
        Endpoint::write(Method::POST, PATH, "addMyAddress", save::<201>)
            .requires(Access::Customer)
            .about("Adds an address. The first one becomes the default."),
        Endpoint::write(Method::PUT, ONE, "replaceMyAddress", save::<200>)
            .requires(Access::Customer)
            .about("Replaces an address. Orders keep the address with which they were placed.")
            .describes(parameter),
        Endpoint::write(Method::DELETE, ONE, "deleteMyAddress", remove)
            .requires(Access::Customer)
            .about("Removes an address.")
            .describes(parameter),
        Endpoint::write(Method::POST, "/api/v2/customers/{account_id}/addresses", "addCustomerAddress", save::<201>)
            .needs(Permission::CustomersWrite)
            .about("Adds an address to those of a customer. The first one becomes the default."),
        Endpoint::write(Method::PUT, ONE_FOR_STAFF, "replaceCustomerAddress", save::<200>)
            .needs(Permission::CustomersWrite)
            .about("Replaces an address of a customer. Orders keep the address with which they were placed.")
            .describes(parameter),
        Endpoint::write(Method::DELETE, ONE_FOR_STAFF, "deleteCustomerAddress", remove)
            .needs(Permission::CustomersWrite)
            .about("Removes an address of a customer.")
            .describes(parameter),
    ]
}

fn parameter(name: &str) -> Option<Value> {
    (name == "address_id").then(|| about(string(), "The `id` of a saved address."))
}

#[apply(ValidFields)]
#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
struct AddressToSave {
    address: AddressBody,
    /// Makes it the first address. Default: false.
    is_default: Option<bool>,
}

#[derive(Serialize, JsonSchema)]
#[schemars(rename = "SavedAddress")]
pub struct SavedAddressView {
    id: String,
    is_default: bool,
    address: Address,
}

impl SavedAddressView {
    pub fn all(call: &Call, addresses: Vec<SavedAddress>) -> Vec<Self> {
        let show = |(at, SavedAddress { id, address })| Self {
            id,
            is_default: at == 0,
            address: call.caller.shown_address(address),
        };
        addresses.into_iter().enumerate().map(show).collect()
    }
}

#[derive(Serialize, JsonSchema)]
#[schemars(rename = "AddressBook")]
struct AddressBookView {
    /// The address that the request has added.
    #[serde(skip_serializing_if = "Option::is_none")]
    id: Option<String>,
    data: Vec<SavedAddressView>,
}

async fn read(call: Call) -> ApiResult<Json<AddressBookView>> {
    let view = call.view(Reading::One).await?;
    let body = AddressBookView { id: None, data: SavedAddressView::all(&call, own_customer(&call, &view)?.addresses) };
    Ok(Json::new(&body).read(&view))
}

async fn save<const STATUS: u16>(
    call: Call,
    Valid(given): Valid<AddressToSave>,
) -> ApiResult<TypedReply<AddressBookView, STATUS>> {
    let address = Box::new(given.address);
    let id = [ONE, ONE_FOR_STAFF].contains(&call.route()).then(|| address_id(&call));
    if call.caller.is_buyer() {
        call.check_address(&address).await?;
    }
    write(&call, CustomerAction::SaveAddress { id, address, is_default: given.is_default.unwrap_or(false) }).await
}

async fn remove(call: Call) -> ApiResult<Json<AddressBookView>> {
    write(&call, CustomerAction::RemoveAddress { id: address_id(&call) }).await
}

/// The id is shortened, because the rejection of an unknown one is stored.
fn address_id(call: &Call) -> String {
    call.param("address_id").chars().take(CODE_CHARS_MAX).collect()
}

async fn write<const STATUS: u16>(
    call: &Call,
    action: CustomerAction,
) -> ApiResult<TypedReply<AddressBookView, STATUS>> {
    let written = if call.caller.is_buyer() {
        call.write(DocumentRequest::perform::<Customer>(call.caller.person()?, &action)).await?
    } else {
        perform(call, call.account_id()?, &action, &action).await?
    };
    let customer: Customer = written_document(&written)?.read()?;
    let id = matches!(action, CustomerAction::SaveAddress { id: None, .. }).then(|| customer.newest_address_id());
    let body = AddressBookView { id, data: SavedAddressView::all(call, customer.addresses) };
    Ok(TypedReply::new(&body).written(&written))
}
