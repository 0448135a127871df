//! Export and erasure by a customer or by staff, `/erasures` and `/config/privacy`.

use agora_actors::{Consistency, OrderFilter, ReadView};
use agora_api_base::{
    access::{auth::Access, identity::read},
    documents::{self, DocumentView, sorted_page_of},
    endpoint::{Call, Endpoint, Later, NoBody, OptionalBody, SentBody},
    forms::{
        Form, NewBody,
        replace::{self, ReplacedView},
    },
    request::headers::{Expected, Reading},
    response::{
        page::PageView,
        problem::{ApiResult, Code, Problem},
        schema::{about, id},
        typed::{Accepted, Json},
    },
    shared::approvals::approval_rules,
};
use agora_domain::{
    AUDIT_LEVEL, AccountId, AccountKind, Command,
    buyers::{Customer, CustomerAction, Registration},
    document::{DocumentBody, DocumentRequest, ListKey},
    id::PrefixedId,
    people::Permission,
    privacy::Erasure,
    time::Timestamp,
};
use http::Method;
use schemars::JsonSchema;
use serde::Deserialize;

use super::{
    export::{self, PersonalDataFile},
    holdings::OwnAccount,
    obstacles::first_obstacle,
    settings::PrivacySettings,
};
use crate::{customer_actions::ensure_customer, session_steps::confirm_customer};

const SETTINGS: &str = "/api/v2/config/privacy";
const ERASURES: &str = "/api/v2/erasures";

static FORM: Form<PrivacySettings> = Form::plain();

pub fn endpoints() -> Vec<Endpoint> {
    vec![
        Endpoint::get("/api/v2/customers/{account_id}/export", Access::Shop, "exportPersonalData", export_customer)
            .needs(Permission::CustomersRead)
            .about("Returns a file with a customer's data and the notes of staff. Also needs `orders:read` and `payments:read`."),
        Endpoint::get("/api/v2/me/export", Access::Customer, "exportOwnData", export_own)
            .about("Returns a file with the data of the customer who has signed in."),
        Endpoint::write(Method::POST, "/api/v2/customers/{account_id}/erase", "eraseCustomer", erase_customer)
            .needs(Permission::CustomersWrite)
            .about("Closes an account and erases its personal data for good, also from orders and the history.")
            .may_fail_with(&[Code::InUse]),
        Endpoint::write(Method::POST, "/api/v2/me/erase", "eraseOwnAccount", erase_own)
            .requires(Access::Customer)
            .about("Closes the customer's own account and erases its personal data for good. All sessions end.")
            .may_fail_with(&[Code::InUse]),
        Endpoint::get(ERASURES, Access::Shop, "listErasures", list)
            .needs(Permission::CustomersRead)
            .about("Lists erasures, the newest first.")
            .reads(&["customer_id", "limit", "cursor"])
            .describes(|name| (name == "customer_id").then(|| about(id("acc_"), "Selects those of one account."))),
        documents::read::<Erasure>("/api/v2/erasures/{erasure_id}", "getErasure")
            .needs(Permission::CustomersRead)
            .about("Returns the progress of an erasure."),
        replace::read::<PrivacySettings>(SETTINGS, "getPrivacySettings")
            .needs(Permission::SettingsRead)
            .about("Returns how long guests, invoices and carts keep personal data."),
        Endpoint::write(Method::PUT, SETTINGS, "replacePrivacySettings", put_settings)
            .needs(Permission::SettingsWrite)
            .about("Sets how long guests, invoices and carts keep personal data. Shorter times also apply to earlier erasures."),
    ]
}

/// Returns an account, followed by those with which its customer has ordered as a guest. The present
/// address counts if it is verified, or with `trusts_email`.
fn own_accounts(view: &ReadView, id: AccountId, trusts_email: bool) -> ApiResult<Vec<OwnAccount>> {
    let account = view.account(id)?.ok_or_else(|| Problem::not_found(AccountId::KIND, id.to_string()))?;
    if account.kind == AccountKind::House {
        return Err(Problem::new(Code::InvalidTransition, "this is the shop's own account: choose that of a customer"));
    }
    let customer = view.content::<Customer>(id.0)?.unwrap_or_else(|| Customer::of_account(id));
    let mut accounts = vec![(id, None)];
    if let Some(email) = customer.email.as_ref().filter(|_| customer.email_verified || trusts_email) {
        let guest = view.document_by_code::<Customer>(&Registration::Guest.code(email))?;
        accounts.extend(guest.filter(|guest| guest.id != id.0).map(|guest| (AccountId(guest.id), None)));
    }
    for former in customer.former_guests {
        let (newest, _) = view.orders(OrderFilter { account: Some(former.account_id), status: None }, None, true, 1)?;
        let is_shared = newest.items.iter().any(|order| order.id.0.time_ms() > former.last_order_at.ms());
        if accounts.iter().all(|own| own.0 != former.account_id) {
            accounts.push((former.account_id, is_shared.then_some(former.last_order_at)));
        }
    }
    Ok(accounts)
}

async fn export_customer(call: Call) -> ApiResult<Json<PersonalDataFile>> {
    let id = call.account_id()?;
    if !(call.caller.sees_contacts && call.may(Permission::OrdersRead) && call.may(Permission::PaymentsRead)) {
        let detail = "the export needs orders:read, payments:read and unmasked contact data: ask an owner";
        return Err(Problem::new(Code::Forbidden, detail));
    }
    export_account(&call, id).await
}

async fn export_own(call: Call) -> ApiResult<Json<PersonalDataFile>> {
    export_account(&call, AccountId(call.caller.person()?)).await
}

async fn export_account(call: &Call, id: AccountId) -> ApiResult<Json<PersonalDataFile>> {
    let view = call.view(Reading::One).await?;
    let accounts = own_accounts(&view, id, false)?;
    export::send(call, view, accounts).await.map(Json::unchecked)
}

#[derive(Default, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
struct OwnErasure {
    /// Required if the customer has one. Otherwise the sign-in must be recent.
    current_password: Option<String>,
}

async fn erase_own(
    call: Call,
    OptionalBody(given): OptionalBody<OwnErasure>,
) -> ApiResult<Accepted<DocumentView<Erasure>>> {
    confirm_customer(&call, given.current_password).await?;
    erase(&call, AccountId(call.caller.person()?)).await
}

async fn erase_customer(mut call: Call, body: Later<NoBody>) -> ApiResult<Accepted<DocumentView<Erasure>>> {
    let id = call.account_id()?;
    body.receive(&mut call).await?;
    let view = read(&call.api, Consistency::Linearizable, None).await?;
    // An erasure also removes the address to which goods were sent.
    if approval_rules(&call, &view)?.needs_second_person() {
        return Err(Problem::new(Code::Forbidden, "only an owner can erase a customer: ask one"));
    }
    erase(&call, id).await
}

/// The job checks for open business again, so an order that is placed at the same time keeps its address.
async fn erase(call: &Call, id: AccountId) -> ApiResult<Accepted<DocumentView<Erasure>>> {
    let key = call.key_of_content(id.to_string().as_bytes())?;
    let view = read(&call.api, Consistency::Linearizable, None).await?;
    call.require_level(AUDIT_LEVEL)?;
    if !call.is_retry(&view)? {
        let accounts = own_accounts(&view, id, !call.caller.is_buyer())?;
        let find = move || accounts.into_iter().find_map(|own| first_obstacle(&view, own).transpose()).transpose();
        if let Some(obstacle) = call.api.shop.run_blocking(find).await.map_err(Problem::storage)?? {
            return Err(obstacle.into_problem(|order| call.api.shop.short_no(order)));
        }
        ensure_customer(call, id).await?;
    }
    let view = read(&call.api, Consistency::Linearizable, None).await?;
    let action = CustomerAction::Erase { at: Timestamp::clamped(call.api.shop.now_ms()) };
    let mut requests = Vec::new();
    for (customer_id, last_order_at) in own_accounts(&view, id, !call.caller.is_buyer())? {
        let erasure = Erasure::new(customer_id, last_order_at, call.requester().actor.to_string());
        requests.push(DocumentRequest::create(&erasure));
        if last_order_at.is_none() {
            requests.push(DocumentRequest::perform::<Customer>(customer_id.0, &action));
        }
    }
    let written = call.write_under(key, Command::Documents(requests)).await?;
    Ok(documents::shown(&written)?.at(documents::location::<Erasure>(&written, ERASURES)?))
}

async fn list(call: Call) -> ApiResult<Json<PageView<DocumentView<Erasure>>>> {
    let customer =
        call.query()?.read_given("customer_id", "the id of an account", |text| AccountId::parse_prefixed(text).ok())?;
    sorted_page_of::<Erasure, _>(&call, customer.map_or(ListKey::ALL, Erasure::of_customer), true, |_, document| {
        DocumentView::<Erasure>::new(document, document.index).map(Some)
    })
    .await
}

async fn put_settings(
    mut call: Call,
    expected: ApiResult<Expected>,
    sent: Later<SentBody<NewBody<PrivacySettings>>>,
) -> ApiResult<Json<ReplacedView<PrivacySettings>>> {
    let id = PrivacySettings::KIND.only_id();
    let view = read(&call.api, Consistency::Linearizable, None).await?;
    let may_erase = call.may(Permission::CustomersWrite) && !approval_rules(&call, &view)?.needs_second_person();
    let present_days = view.content::<PrivacySettings>(id)?.and_then(|settings| settings.guest_days);
    drop(view);

    let accept = move |new: &PrivacySettings| {
        let erases_sooner = new.guest_days.unwrap_or(u32::MAX) < present_days.unwrap_or(u32::MAX);
        if erases_sooner && !may_erase {
            return Err(Problem::new(
                Code::Forbidden,
                "a shorter guest_days erases customers, which you may not: ask an owner",
            ));
        }
        Ok(())
    };
    let expected = expected?;
    let sent = sent.receive(&mut call).await?;
    let write = replace::begin(&call, id, expected, &sent).await?;
    replace::finish(&FORM, &call, write, accept).await
}
