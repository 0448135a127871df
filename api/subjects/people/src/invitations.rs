//! `/customers/…/invite`: links with which imported customers choose their first password.

use agora_actors::{Consistency, ReadView};
use agora_api_base::{
    access::{
        auth::Access,
        identity::{read, read_session},
    },
    endpoint::{Call, Endpoint, Later, NoBody},
    kinds::Scene,
    request::{body::Nothing, headers::Reading},
    response::{
        problem::{ApiResult, Code, Problem},
        typed::{Accepted, Json},
    },
};
use agora_domain::{
    AccountId, Command,
    buyers::{Customer, CustomerAction, CustomerStatus},
    document::{DocumentRequest, Stored},
    id::PrefixedId,
    people::Permission,
    time::Timestamp,
};
use http::Method;
use schemars::JsonSchema;
use serde::Serialize;

use crate::mails::{Mails, accepted_mail, cannot_invite};

/// Maximum number of customers that one request invites.
const BATCH_MAX: usize = 100;
/// Interval between the invitations of all customers. Relays block a sender who bursts, and the
/// confirmations of orders must not wait behind them.
const INTERVAL_MS: i64 = 1_000;

pub fn endpoints() -> Vec<Endpoint> {
    let endpoints = [
        Endpoint::write(Method::POST, "/api/v2/customers/{account_id}/invite", "inviteCustomer", invite_one)
            .about("Sends a customer without a password the link with which to choose one."),
        Endpoint::write(Method::POST, "/api/v2/customers/invite", "inviteCustomers", invite_next)
            .about("Invites the next 100 imported customers who were not invited yet, with one e-mail a second."),
    ];
    let errors: &'static [Code] = &[Code::MailUnavailable, Code::VersionMismatch];
    let writes = endpoints.map(|one| one.needs(Permission::CustomersWrite).may_fail_with(errors));
    let read = Endpoint::get("/api/v2/customers/invite", Access::Shop, "getCustomerInvitations", read_progress)
        .needs(Permission::CustomersRead)
        .about("Returns whether imported customers still need an invitation.");
    writes.into_iter().chain([read]).collect()
}

fn invitation(mails: &Mails, customer: &Stored<Customer>) -> [DocumentRequest; 2] {
    let action = CustomerAction::Invite { at: Timestamp::clamped(mails.now_ms) };
    [customer.request(&action), mails.to_customer(Scene::Invitation, customer).create()]
}

/// Returns the time of the latest invitation that was not accepted yet.
fn last_invitation(view: &ReadView) -> ApiResult<Option<Timestamp>> {
    // After a return, the times that are nearer to the wrong one are postdated.
    let now_ms = view.state().log_time_ms;
    let wrong_ms = view.time_returns()?.0.iter().map(|one| one.from_ms).filter(|from_ms| *from_ms > now_ms).min();
    let until_ms = wrong_ms.map_or(i64::MAX, |wrong_ms| now_ms.midpoint(wrong_ms));

    let latest = view.document_ids_between::<Customer>(Customer::invited(until_ms), Customer::invited(0)).next();
    let Some(id) = latest.transpose()? else { return Ok(None) };
    Ok(view.content::<Customer>(id)?.and_then(|customer| customer.invited_at))
}

#[derive(Serialize, JsonSchema)]
struct CustomerInvitations {
    /// Whether customers remain. Repeat the `POST` with a new key until it is false.
    has_more: bool,
    /// When the latest open invitation was or will be sent; null if there is none.
    last_at: Option<Timestamp>,
}

fn progress(view: &ReadView) -> ApiResult<CustomerInvitations> {
    let has_more = !view.documents::<Customer>(Customer::UNINVITED, None, 1)?.items.is_empty();
    Ok(CustomerInvitations { has_more, last_at: last_invitation(view)? })
}

async fn read_progress(call: Call) -> ApiResult<Json<CustomerInvitations>> {
    let view = call.view(Reading::One).await?;
    Ok(Json::new(&progress(&view)?).read(&view))
}

async fn invite_one(mut call: Call, body: Later<NoBody>) -> ApiResult<Accepted<Nothing>> {
    let id = call.account_id()?;
    body.receive(&mut call).await?;
    let view = read(&call.api, Consistency::Linearizable, None).await?;
    view.account(id)?.ok_or_else(|| Problem::not_found(AccountId::KIND, id.to_string()))?;
    let customer = view.stored::<Customer>(id.0)?.ok_or_else(cannot_invite)?;
    let is_retry = call.is_retry(&view)?;
    let is_invitable = customer.needs_password() && customer.status == CustomerStatus::Active;
    if !is_invitable && !is_retry {
        return Err(cannot_invite());
    }
    let requests = invitation(&Mails::for_write(&call.api, &view, is_retry)?, &customer);
    let key = call.key_of_content(id.to_string().as_bytes())?;
    let written = call.write_under(key, Command::Documents(requests.into())).await?;
    Ok(accepted_mail().written(&written))
}

async fn invite_next(call: Call, _: NoBody) -> ApiResult<Accepted<CustomerInvitations>> {
    let mut view = read(&call.api, Consistency::Linearizable, None).await?;
    let (mut mails, mut requests) = (Mails::new(&call.api, &view)?, Vec::new());
    if let Some(last) = last_invitation(&view)? {
        mails.now_ms = mails.now_ms.max(last.ms() + INTERVAL_MS);
    }
    for document in view.documents::<Customer>(Customer::UNINVITED, None, BATCH_MAX)?.items {
        requests.extend(invitation(&mails, &Stored::of(&document)?));
        mails.now_ms += INTERVAL_MS;
    }
    let (mut index, mut replayed) = (view.index(), false);
    if !requests.is_empty() {
        let written = call.write_under(call.key_of_content(b"")?, Command::Documents(requests)).await?;
        (index, replayed) = (written.index, written.replayed);
        view = read_session(&call.api, index).await?;
    }
    Ok(Accepted::new(&progress(&view)?).written_at(index, replayed))
}
