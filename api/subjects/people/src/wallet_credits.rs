//! `/wallet-credits`: credits to wallets that need approval. `POST /wallets/{id}/adjust` creates them.

use agora_actors::{Consistency, Written};
use agora_api_base::{
    access::{auth::Access, identity},
    documents::{self, DocumentView},
    endpoint::{Call, Endpoint, NoBody, OptionalValid, Valid, written_document},
    request::{
        checked_body::{ValidFields, apply},
        headers::{self, Reading},
        inputs::FreeText,
        parameters,
    },
    response::{
        page::PageView,
        problem::ApiResult,
        typed::{Json, TypedReply},
    },
    shared::approvals::{approval_rules, own_approval},
};
use agora_domain::{
    document::{DocumentId, DocumentRequest, ListKey},
    id::PrefixedId,
    payments::{CreditReview, CreditStatus, WalletCredit},
    people::Permission,
};
use http::Method;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use serde_json::Value;

pub const PATH: &str = "/api/v2/wallet-credits";

pub fn endpoints() -> Vec<Endpoint> {
    vec![
        Endpoint::get(PATH, Access::Shop, "listWalletCredits", list)
            .needs(Permission::CustomersRead)
            .about("Lists the credits to wallets that have needed approval, newest first.")
            .reads(&["status_in", "limit", "cursor"])
            .describes(parameter),
        Endpoint::get("/api/v2/wallet-credits/{wallet_credit_id}", Access::Shop, "getWalletCredit", read)
            .needs(Permission::CustomersRead)
            .about("Returns a credit to a wallet that has needed approval."),
        Endpoint::write(
            Method::POST,
            "/api/v2/wallet-credits/{wallet_credit_id}/approve",
            "approveWalletCredit",
            approve,
        )
        .needs(Permission::RefundsApprove)
        .about("Approves a credit that another person has requested, and adds it to the wallet."),
        Endpoint::write(Method::POST, "/api/v2/wallet-credits/{wallet_credit_id}/reject", "rejectWalletCredit", reject)
            .needs(Permission::RefundsApprove)
            .about("Rejects a credit that waits for approval."),
    ]
}

fn parameter(name: &str) -> Option<Value> {
    (name == "status_in").then(|| parameters::statuses(&CreditStatus::ALL.map(CreditStatus::as_str)))
}

/// A credit to a wallet that needs the approval of a second person.
#[derive(Serialize, JsonSchema)]
#[schemars(rename = "WalletCredit")]
pub struct WalletCreditView {
    #[serde(flatten)]
    credit: DocumentView<WalletCredit>,
    /// Only in lists.
    #[serde(skip_serializing_if = "Option::is_none")]
    account_name: Option<String>,
}

async fn list(call: Call) -> ApiResult<Json<PageView<WalletCreditView>>> {
    let statuses = call.query()?.read_choices("status_in", &CreditStatus::ALL, CreditStatus::as_str)?;
    let keys = if statuses.is_empty() { vec![ListKey::ALL] } else { statuses.iter().map(|one| one.list()).collect() };
    documents::merged_page_of::<WalletCredit, _>(&call, &keys, true, |view, document| {
        let credit: WalletCredit = document.read()?;
        let account_name = view.customer_name(credit.account_id)?;
        let credit = DocumentView::with(credit, document, document.index);
        Ok(Some(WalletCreditView { credit, account_name: Some(account_name.unwrap_or_default()) }))
    })
    .await
}

async fn read(call: Call, id: DocumentId<WalletCredit>) -> ApiResult<Json<WalletCreditView>> {
    let view = call.view(Reading::One).await?;
    let document = documents::find(&view, id)?;
    if headers::has_already(&call.headers, document.version) {
        return Ok(Json::not_modified(document.version).read(&view));
    }

    let credit = DocumentView::new(&document, document.index)?;
    Ok(Json::new(&WalletCreditView { credit, account_name: None }).version(document.version).read(&view))
}

async fn approve(call: Call, id: DocumentId<WalletCredit>, _: NoBody) -> ApiResult<Json<WalletCreditView>> {
    let by = call.principal().public_name();
    let view = identity::read(&call.api, Consistency::Linearizable, None).await?;
    let credit = view.content::<WalletCredit>(id.uid())?;
    if credit.is_some_and(|credit| credit.is_requested_by(&by)) && !approval_rules(&call, &view)?.may_approve_own() {
        return Err(own_approval("credit"));
    }
    drop(view);

    show_written(&call.write(DocumentRequest::perform::<WalletCredit>(id.uid(), &CreditReview::Approve { by })).await?)
}

#[apply(ValidFields)]
#[derive(Default, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
struct CreditRejection {
    reason: Option<FreeText>,
}

async fn reject(
    call: Call,
    id: DocumentId<WalletCredit>,
    Valid(given): OptionalValid<CreditRejection>,
) -> ApiResult<Json<WalletCreditView>> {
    let review = CreditReview::Reject { by: call.principal().public_name(), reason: given.reason.unwrap_or_default() };
    show_written(&call.write(DocumentRequest::perform::<WalletCredit>(id.uid(), &review)).await?)
}

pub fn show_written<const STATUS: u16>(written: &Written) -> ApiResult<TypedReply<WalletCreditView, STATUS>> {
    let document = written_document(written)?;
    let credit = DocumentView::new(document, written.index)?;
    Ok(TypedReply::new(&WalletCreditView { credit, account_name: None }).version(document.version).written(written))
}
