//! `POST /customers/{id}/email`: staff correct the e-mail address of a customer.

use agora_actors::Consistency;
use agora_api_base::{
    access::{
        auth::Principal, contact_data::masked_email, guest_accounts::GuestMove, identity::read, mail_links::sends_mail,
    },
    documents::json_text,
    endpoint::{Call, Endpoint, Later, Valid},
    kinds::{Addressee, Notification, Scene},
    request::{
        checked_body::{ValidFields, apply},
        inputs::BuyerEmail,
    },
    response::{
        problem::{ApiResult, Code, FieldError, Problem},
        typed::Json,
    },
    shared::{approvals::approval_rules, buyers::cart_access::check_not_disabled},
};
use agora_domain::{
    AccountId, Command,
    buyers::{Customer, CustomerAction, PasswordReset},
    id::PrefixedId,
    people::Permission,
    time::Timestamp,
};
use http::Method;
use schemars::JsonSchema;
use serde::Deserialize;

use crate::{
    buyers::link_to_orders,
    customer_actions::ensure_customer,
    customers::{CustomerView, show_changed},
    mails::{Mails, busy_account},
    new_customers::with_account_id,
};

pub fn endpoints() -> Vec<Endpoint> {
    vec![
        Endpoint::write(Method::POST, "/api/v2/customers/{account_id}/email", "changeCustomerEmail", change)
            .needs(Permission::CustomersWrite)
            .about("Replaces a customer's e-mail address. Password, sessions and links end, and both addresses get an e-mail."),
    ]
}

#[apply(ValidFields)]
#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
struct NewCustomerEmail {
    /// The new address.
    email: BuyerEmail,
}

async fn change(mut call: Call, body: Later<Valid<NewCustomerEmail>>) -> ApiResult<Json<CustomerView>> {
    let id = call.account_id()?;
    let email = body.receive(&mut call).await?.0.email;
    let key = call.key_of_content(json_text(&(id.to_string(), &email)).as_bytes())?;
    ensure_customer(&call, id).await?;
    let view = read(&call.api, Consistency::Linearizable, None).await?;
    let customer = view.stored::<Customer>(id.0)?;
    let customer = customer.ok_or_else(|| Problem::not_found(AccountId::KIND, id.to_string()))?;
    if !call.is_retry(&view)? {
        if customer.email.as_ref() == Some(&email) {
            return Err(Problem::invalid(FieldError::body("/email", "INVALID", "is the current address")));
        }
        // The new mailbox gets the tokens of the orders, which hide who acts.
        if customer.is_guest() && approval_rules(&call, &view)?.needs_second_person() {
            return Err(Problem::new(Code::Forbidden, "only an owner can change the address of a guest: ask one"));
        }
        check_not_disabled(&view, &email)?;
    }
    let by = call.principal().public_name();
    let at = Timestamp::clamped(call.api.shop.now_ms());
    let by_staff = matches!(call.principal(), Principal::Staff(_)).then_some(PasswordReset { by, at });
    let guests = GuestMove::of(&view, &customer, &email, call.is_staff_below_owner())?;
    let mails = Mails::available(&call.api, &view)?;
    // Without e-mail, a guest could get no other token.
    let can_mail = sends_mail(&call.api, &view)?;
    let revoked_index = guests.revoked_index.filter(|_| can_mail || !customer.is_guest());
    let GuestMove { kept, staff_email_index, .. } = guests;
    let action = CustomerAction::SetEmail { email: email.clone(), kept, by_staff, revoked_index, staff_email_index };
    let mut requests = vec![customer.request(&action)];
    requests.extend(guests.requests);
    if let Some(mails) = mails.as_ref().filter(|_| customer.is_guest()) {
        // All who have typed the old address share the account. Its owner may have orders in it, or be
        // a stranger who must not learn the new address.
        if customer.email.is_some() {
            let notice = mails.to_customer(Scene::EmailChanged, &customer);
            requests.push(Notification { detail: Some(masked_email(&email)), ..notice }.create());
        }

        let link = link_to_orders(mails, &view, &customer, "")?;
        requests.extend(link.map(|link| Notification { address: Some(email), ..link }.create()));
    } else if let Some(mails) = mails {
        requests.push(mails.to(Scene::Invitation, Addressee::Customer(id), &email).create());
        // An address that nobody has used may be mistyped, and its owner must not learn the new one.
        if customer.password_hash.is_some() || customer.email_verified {
            let notice = mails.to_customer(Scene::EmailChanged, &customer);
            requests.push(Notification { detail: Some(email), ..notice }.create());
        }
    }
    drop(view);
    let written = call.write_under(key, Command::Documents(requests)).await;
    show_changed(&call, id, &written.map_err(with_account_id).map_err(busy_account)?).await
}
