//! `/refunds`: requesting, reviewing and following refunds.

mod bodies;
mod export;
mod preview;
mod reads;
mod settings;
mod views;

use agora_actors::{Consistency, Written};
use agora_api_base::{
    access::{auth::Access, identity, permissions::OpenTo},
    documents::location,
    endpoint::{Call, Endpoint, Later, NoBody, OptionalValid, Valid, written_document},
    request::parameters,
    response::{
        problem::{ApiResult, Problem},
        schema::{about, of},
        typed::{Created, Json},
    },
    shared::approvals::{approval_rules, local_approval_rules, own_approval},
};
use agora_domain::{
    Command,
    document::DocumentId,
    id::PrefixedId,
    payments::{ManualPayout, NewRefund, Refund, RefundRequest, RefundStatus},
    people::Permission,
};
use http::Method;
use serde_json::Value;

use self::{
    bodies::{PayoutConfirmation, RefundBody, RefundRejection},
    preview::RefundOrPreview,
    views::RefundView,
};

const PATH: &str = "/api/v2/refunds";
const FILTERS: &[&str] = &["order_no", "status_in", "provider", "to_pay", "created_gte", "created_lt", "created_lte"];
const LIST_PARAMETERS: &[&str] = &parameters::joined::<10>(FILTERS, &["external_id", "limit", "cursor"]);
const EXPORT_PARAMETERS: &[&str] = &parameters::joined::<9>(FILTERS, &["format", "bom"]);

pub fn endpoints() -> Vec<Endpoint> {
    let mut all = vec![
        Endpoint::write(Method::POST, PATH, "createRefund", create)
            .needs(Permission::RefundsWrite)
            .about("Refunds units, shipping or an amount of a paid order, or previews the refund.")
            .reads(&["dry_run"]),
        Endpoint::get(PATH, Access::Shop, "listRefunds", reads::list)
            .needs(Permission::PaymentsRead)
            .open_to(OpenTo::AlsoPayToken)
            .for_one_account()
            .about("Lists refunds, newest first. Buyers must name one of their orders.")
            .reads(LIST_PARAMETERS)
            .describes(parameter),
        Endpoint::get("/api/v2/exports/refunds", Access::Shop, "exportRefunds", export::export)
            .needs(Permission::PaymentsRead)
            .about("Returns the refunds of a list as a file, the oldest first.")
            .reads(EXPORT_PARAMETERS)
            .describes(parameter),
        Endpoint::get("/api/v2/refunds/{refund_id}", Access::Shop, "getRefund", reads::one)
            .needs(Permission::PaymentsRead)
            .open_to(OpenTo::AlsoOrderToken)
            .for_one_account()
            .about("Returns a refund with the status of its payouts."),
        Endpoint::write(Method::POST, "/api/v2/refunds/{refund_id}/approve", "approveRefund", approve)
            .needs(Permission::RefundsApprove)
            .about("Approves a refund that another person has requested, and starts to pay it."),
        Endpoint::write(Method::POST, "/api/v2/refunds/{refund_id}/reject", "rejectRefund", reject)
            .needs(Permission::RefundsApprove)
            .about("Rejects a refund that waits for approval."),
        Endpoint::write(Method::POST, "/api/v2/refunds/{refund_id}/retry", "retryRefund", retry)
            .needs(Permission::RefundsWrite)
            .about("Sends a failed refund to the provider again, or queries one that is in progress."),
        Endpoint::write(Method::POST, "/api/v2/refunds/{refund_id}/confirm", "confirmPayout", confirm)
            .needs(Permission::WalletsWrite)
            .about("Records that staff have paid a refund outside the shop, such as in cash."),
    ];
    all.extend(settings::endpoints());
    all
}

fn parameter(name: &str) -> Option<Value> {
    Some(match name {
        "status_in" => parameters::statuses(&RefundStatus::ALL.map(RefundStatus::as_str)),
        "provider" => about(of("PaymentMethod"), "Selects by payment method."),
        "to_pay" => parameters::switch("1 selects `APPROVED` refunds that wait until staff pay cash or a transfer."),
        _ => return None,
    })
}

async fn create(mut call: Call, given: Later<Valid<RefundBody>>) -> ApiResult<Created<RefundOrPreview<'static>>> {
    let is_dry_run = call.query()?.read("dry_run", "true or false", |text| text.parse().ok())? == Some(true);
    let Valid(given) = given.receive(&mut call).await?;
    let request = NewRefund { by: call.principal().public_name(), ..given };
    if is_dry_run {
        return preview::respond(&call, &request).await;
    }
    let (written, view) = write(&call, RefundRequest::Create(Box::new(request))).await?;
    let reply = Created::new(&RefundOrPreview::Stored(&view)).version(written_document(&written)?.version);
    Ok(reply.written(&written).at(location::<Refund>(&written, PATH)?))
}

async fn approve(call: Call, id: DocumentId<Refund>, _: NoBody) -> ApiResult<Json<RefundView>> {
    let refund = id.uid();
    let by = call.principal().public_name();
    let view = identity::read(&call.api, Consistency::Linearizable, None).await?;
    let is_own = |refund: Refund| refund.status == RefundStatus::Requested && refund.requested_by.as_ref() == Some(&by);
    if view.content(refund)?.is_some_and(is_own) && !approval_rules(&call, &view)?.may_approve_own() {
        return Err(own_approval("refund"));
    }
    drop(view);
    step(&call, RefundRequest::Approve { refund, by }).await
}

async fn reject(
    call: Call,
    id: DocumentId<Refund>,
    Valid(given): OptionalValid<RefundRejection>,
) -> ApiResult<Json<RefundView>> {
    let refund = id.uid();
    let reason = given.reason.unwrap_or_default();
    step(&call, RefundRequest::Reject { refund, by: call.principal().public_name(), reason }).await
}

async fn retry(call: Call, id: DocumentId<Refund>, _: NoBody) -> ApiResult<Json<RefundView>> {
    step(&call, RefundRequest::Retry { refund: id.uid() }).await
}

async fn confirm(
    call: Call,
    id: DocumentId<Refund>,
    Valid(given): OptionalValid<PayoutConfirmation>,
) -> ApiResult<Json<RefundView>> {
    let refund = id.uid();
    let payout = ManualPayout {
        refund_no: given.refund_no,
        method: given.provider,
        reference: given.reference.unwrap_or_default(),
    };

    // A debt is set off when the refund is granted, so it cannot change before the write.
    let stored = identity::read(&call.api, Consistency::Linearizable, None).await?.content::<Refund>(refund)?;
    let checked = stored.map_or(Ok(()), |stored| stored.check_paid_by_hand(payout.refund_no.as_deref(), given.amount));
    checked.map_err(|refusal| Box::new(Problem::from(&refusal)))?;

    step(&call, RefundRequest::Confirm { refund, payout: Box::new(payout) }).await
}

async fn step(call: &Call, request: RefundRequest) -> ApiResult<Json<RefundView>> {
    let (written, view) = write(call, request).await?;
    Ok(Json::new(&view).version(written_document(&written)?.version).written(&written))
}

async fn write(call: &Call, request: RefundRequest) -> ApiResult<(Written, RefundView)> {
    let rules = local_approval_rules(call).await?;
    let written = call.write(Command::Refund(request)).await?;
    let document = written_document(&written)?;
    let view = RefundView::new(call, &call.api.shop.read_local()?, &rules, document.read()?, document, written.index)?;
    Ok((written, view))
}
