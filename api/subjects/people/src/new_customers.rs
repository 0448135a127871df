//! `POST /customers`: staff and programs create a customer with an e-mail address.

use agora_actors::Consistency;
use agora_api_base::{
    access::{auth::Principal, identity},
    endpoint::{Call, Endpoint, JsonBody, written_document},
    request::{
        check::Check,
        inputs::{BuyerEmail, GivenPassword, List},
    },
    response::{
        problem::{ApiResult, Code, Details, Problem},
        typed::Created,
    },
    shared::postal_address::AddressBody,
};
use agora_domain::{
    AccountId, Command,
    buyers::{ADDRESSES_MAX, BuyerRequest, Customer, ImportedDetails, MovedCustomer, PasswordReset},
    document::DocumentBody,
    fields::{FieldValues, GivenValues},
    id::PrefixedId,
    people::Permission,
    time::Timestamp,
};
use http::Method;
use schemars::JsonSchema;
use serde::Deserialize;
use serde_json::json;

use crate::{
    customer_fields,
    customers::{CustomerView, describe},
    inputs::{CustomerTags, TypedLabel, TypedPhone, check_length, check_phone, check_tags},
    session_steps::salted_hash,
};

pub fn endpoints() -> Vec<Endpoint> {
    vec![
        Endpoint::write(Method::POST, "/api/v2/customers", "createCustomer", create)
            .needs(Permission::CustomersWrite)
            .about("Creates a customer with an e-mail address that no other registered customer has."),
    ]
}

#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
struct CustomerToCreate {
    /// For signing in. Unique, regardless of case.
    email: String,
    name: TypedLabel,
    /// May be empty.
    phone: Option<TypedPhone>,
    addresses: Option<List<AddressBody, ADDRESSES_MAX>>,
    /// Only staff see them.
    tags: Option<CustomerTags>,
    /// Without one, the customer cannot sign in yet.
    password: Option<GivenPassword>,
    /// The values of own fields, by their keys.
    fields: Option<GivenValues>,
}

/// Returns the customer and the password.
fn read(call: &Call, given: CustomerToCreate) -> ApiResult<(MovedCustomer, Option<String>)> {
    let (mut check, rules) = (Check::default(), call.api.shop.rules()?);
    let addresses = check_length(&mut check, "/addresses", given.addresses.unwrap_or_default());
    let addresses = check.value("/addresses", addresses);
    let tags = check_tags(&mut check, given.tags.unwrap_or_default());
    let customer = MovedCustomer {
        email: check.read("/email", BuyerEmail(given.email)),
        name: check.value("/name", given.name),
        phone: check_phone(&mut check, &rules, &given.phone.unwrap_or_default()),
        level: None,
        addresses,
        details: ImportedDetails { tags, ..ImportedDetails::default() },
    };
    let password = check.value("/password", given.password);
    Ok(check.done(Some((customer, password)))?)
}

/// Names the owner of a taken e-mail address by the id that the endpoints of customers accept, and omits
/// the internal code of the address.
pub fn with_account_id(mut problem: Box<Problem>) -> Box<Problem> {
    if problem.code == Code::DuplicateExternalId
        && let Some(Details::Coded(details)) = problem.details.as_deref_mut()
        && let Some(owner) = details["existing_id"].as_str().and_then(|id| id.strip_prefix(Customer::KIND.id_prefix))
    {
        let owner = format!("{}{owner}", AccountId::PREFIX);
        problem.detail = format!("this e-mail address is already registered, by {owner}").into();
        *details = json!({"existing_id": owner, "reason": "EMAIL_TAKEN"});
    }
    problem
}

async fn create(call: Call, JsonBody(given): JsonBody<CustomerToCreate>) -> ApiResult<Created<CustomerView>> {
    let fields = given.fields.clone().unwrap_or_default();
    let (customer, password) = read(&call, given)?;
    customer_fields::check_change(&call, None, &fields).await?;
    let password_hash = match password {
        Some(password) => Some(salted_hash(&call, password).await?),
        None => None,
    };
    let command = |by_staff: Option<PasswordReset>| {
        let customer = Box::new(customer.clone());
        let password_hash = password_hash.clone();
        let fields = fields.applied_to(FieldValues::new());
        Command::Buyer(if fields.is_empty() {
            BuyerRequest::Create { customer, password_hash, by_staff }
        } else {
            BuyerRequest::CreateWithFields { customer, password_hash, by_staff, fields }
        })
    };
    let by = call.principal().public_name();
    let at = Timestamp::clamped(call.api.shop.now_ms());
    let by_staff = matches!(call.principal(), Principal::Staff(_)).then_some(PasswordReset { by, at });
    // The fingerprint lacks the time, which a retry would change.
    let written = call.write_under(call.key(&command(None))?, command(by_staff)).await.map_err(with_account_id)?;
    let id = AccountId(written_document(&written)?.id);
    let shown =
        async { describe(&call, &identity::read(&call.api, Consistency::Local, Some(written.index)).await?, id).await };
    let (body, _) = shown.await.map_err(Problem::after_write)?;
    let reply = Created::new(&body).at(format!("/api/v2/customers/{id}"));
    Ok(reply.written(&written))
}
