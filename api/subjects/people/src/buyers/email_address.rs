//! `/auth/verify-email` and `/auth/customer/email`: customers prove and change their addresses.
//!
//! These links work only in a session of their account. A stranger can register with any address, or
//! ask to change to it. If its owner's click were enough, the stranger would get the orders that the
//! owner has placed as a guest. The owner takes such an account over with a reset of the password.

use agora_actors::{Consistency, ReadView};
use agora_api_base::{
    access::{
        auth::Access,
        guest_accounts::GuestMove,
        identity::read,
        mail_links::{LinkPurpose, holder_of},
        person::session_ended,
    },
    endpoint::{Call, Endpoint, JsonBody, NoBody, Valid, written_document},
    kinds::{Addressee, Notification, Scene},
    request::{
        body::Nothing,
        checked_body::{ValidFields, apply},
        inputs::{BuyerEmail, Plain},
    },
    response::{
        problem::{ApiResult, Code, Details, FieldError, Problem},
        typed::{Accepted, Json},
    },
    shared::buyers::cart_access::check_not_disabled,
};
use agora_domain::{
    Command,
    buyers::{Customer, CustomerAction},
    document::{DocumentRequest, Stored},
    id::PrefixedId,
};
use http::Method;
use schemars::JsonSchema;
use serde::Deserialize;
use serde_json::json;

use super::profile::{ProfileView, own_customer};
use crate::{
    buyers::registration::SignedInCustomerView,
    mails::{Mails, accepted_mail, busy_account},
    session_steps::{begin, confirm_customer},
};

pub fn endpoints() -> Vec<Endpoint> {
    let endpoints = [
        Endpoint::write(Method::POST, "/api/v2/auth/verify-email", "requestEmailVerification", request_verification)
            .about("Sends the customer another link that verifies the address.")
            .may_fail_with(&[Code::MailUnavailable]),
        Endpoint::write(Method::POST, "/api/v2/auth/verify-email/confirm", "confirmEmailVerification", verify)
            .about("Verifies the address of the customer who has signed in, with the link that it was sent.")
            .may_fail_with(&[Code::LinkExpired]),
        Endpoint::write(Method::POST, "/api/v2/auth/customer/email", "requestEmailChange", request_change)
            .about("Sends a link to a new address. The old one remains until the link is used.")
            .may_fail_with(&[Code::MailUnavailable]),
        Endpoint::write(Method::POST, "/api/v2/auth/customer/email/confirm", "confirmEmailChange", change)
            .about("Changes the address with its link, notifies the old one, ends all sessions and begins a new one.")
            .may_fail_with(&[Code::LinkExpired]),
    ];
    endpoints.map(|endpoint| endpoint.requires(Access::Customer)).into()
}

#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct MailLink {
    /// The value in the fragment of the link.
    pub token: String,
}

#[apply(ValidFields)]
#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
struct EmailChange {
    /// The new address, which gets the link.
    email: BuyerEmail,
    /// Required if the customer has a password. Other customers must have signed in within ten
    /// minutes.
    current_password: Option<Plain<String>>,
}

/// Stores an e-mail within the limit of its mailbox, together with a change of the customer.
async fn send(
    call: &Call,
    view: &ReadView,
    mails: &Mails,
    mail: Notification,
    change: Option<DocumentRequest>,
) -> ApiResult<Accepted<Nothing>> {
    let mail = mails.limited_by_mailbox(view, mail)?.ok_or_else(|| mails.too_many())?;
    match call.write_once(Command::Documents(change.into_iter().chain([mail.create()]).collect())).await {
        Ok(written) => Ok(accepted_mail().written_at(written.index, false)),
        Err(problem) if problem.code == Code::DuplicateExternalId => Err(mails.too_many()),
        Err(problem) => {
            mails.release(&mail);
            Err(busy_account(problem))
        }
    }
}

/// Returns the customer of a link.
///
/// # Errors
/// 403 unless that is the one who has signed in.
async fn own_link(call: &Call, purpose: LinkPurpose, token: &str) -> ApiResult<(ReadView, Stored<Customer>)> {
    let view = read(&call.api, Consistency::Linearizable, None).await?;
    let (document, _) = holder_of::<Customer>(&call.api, &view, purpose, token)?;
    if document.id != call.caller.person()? {
        let problem = Problem::new(Code::Forbidden, "the link belongs to another account: sign in to that one");
        return Err(problem.with(Details::Coded(json!({"reason": "OTHER_ACCOUNT"}))));
    }
    Ok((view, Stored::of(&document)?))
}

async fn request_verification(call: Call, _: NoBody) -> ApiResult<Accepted<Nothing>> {
    let view = read(&call.api, Consistency::Linearizable, None).await?;
    let (mails, customer) = (Mails::new(&call.api, &view)?, own_customer(&call, &view)?);
    if customer.email_verified {
        return Err(Problem::new(Code::InvalidTransition, "the address is already verified"));
    }
    if customer.email.is_none() {
        return Err(Problem::new(Code::InvalidTransition, "the account has no e-mail address: add one"));
    }
    send(&call, &view, &mails, mails.to_customer(Scene::VerifyEmail, &customer), None).await
}

async fn verify(call: Call, JsonBody(link): JsonBody<MailLink>) -> ApiResult<Json<ProfileView>> {
    let (view, customer) = own_link(&call, LinkPurpose::Verification, &link.token).await?;
    let written = call.write_once(customer.request(&CustomerAction::VerifyEmail)).await.map_err(busy_account)?;
    let body = ProfileView::new(&call, &view, written_document(&written)?.read()?)?;
    Ok(Json::new(&body).written_at(written.index, false))
}

/// Whether the new address is taken or blocked is told only to somebody who has its link.
async fn request_change(call: Call, Valid(given): Valid<EmailChange>) -> ApiResult<Accepted<Nothing>> {
    let email = given.email;
    let id = call.caller.person()?;
    let view = read(&call.api, Consistency::Linearizable, None).await?;
    let mails = Mails::new(&call.api, &view)?;
    let customer = view.stored::<Customer>(id)?.ok_or_else(session_ended)?;
    if customer.email.as_ref() == Some(&email) {
        return Err(Problem::invalid(FieldError::body("/email", "INVALID", "is the current address")));
    }
    confirm_customer(&call, given.current_password).await?;
    // Like a registration, this sends mail to any address.
    call.api.limits.count_new_account(call.network)?;
    let mail = mails.to(Scene::ChangeEmail, Addressee::Customer(customer.account_id), &email);
    let request = customer.request(&CustomerAction::RequestEmail { email });
    send(&call, &view, &mails, mail, Some(request)).await
}

async fn change(mut call: Call, JsonBody(link): JsonBody<MailLink>) -> ApiResult<Json<SignedInCustomerView>> {
    let (view, customer) = own_link(&call, LinkPurpose::NewAddress, &link.token).await?;
    let new_email = customer.new_email.as_deref().unwrap_or_default();
    check_not_disabled(&view, new_email)?;
    let guests = GuestMove::of(&view, &customer, new_email, call.caller.may_be_staff)?;
    let GuestMove { kept, revoked_index, staff_email_index, .. } = guests;
    let action = CustomerAction::ChangeEmail { kept, revoked_index, staff_email_index };
    let mut requests = vec![customer.request(&action)];
    requests.extend(guests.requests);
    if let Some(mails) = Mails::available(&call.api, &view)?.filter(|_| customer.email.is_some()) {
        let notice = mails.to_customer(Scene::EmailChanged, &customer);
        // The new address is typed text, and an unverified old one may be anybody's.
        let shown = if customer.is_known_to_shop() { customer.new_email.clone() } else { Some(String::new()) };
        requests.push(Notification { detail: shown, ..notice }.create());
    }
    drop(view);
    let written = call.write_once(Command::Documents(requests)).await.map_err(|problem| match problem.code {
        // The original problem contains the id of the other customer.
        code @ Code::DuplicateExternalId => {
            Problem::new(code, "another account has this e-mail address: sign in to it")
        }
        _ => busy_account(problem),
    })?;
    begin::<Customer>(&mut call, customer.id.uid(), written_document(&written)?.read()?).await
}
