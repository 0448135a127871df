//! `/wallet-credits`: credits to wallets that need approval. `POST /wallets/{id}/adjust` creates them.

use agora_actors::Consistency;
use agora_api_base::{
    access::{auth::Access, identity},
    documents::{self, DocumentView, json_text, path_id},
    endpoint::{Call, Endpoint, written_document},
    request::{
        body::{Nothing, parse_or_empty},
        check::Check,
        inputs::FreeText,
        parameters,
    },
    response::{
        page::PageView,
        problem::{ApiResult, Success},
        reply::Reply,
    },
    shared::approvals::{approval_rules, own_approval},
};
use agora_domain::{
    document::{DocumentOperation, ListKey},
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
    let step = |path, operation, read: fn(&[u8], String) -> ApiResult<CreditReview>| {
        Endpoint::write(Method::POST, path, operation, move |call| review(call, read)).returns::<WalletCreditView>()
    };
    vec![
        Endpoint::get(PATH, Access::Shop, "listWalletCredits", list)
            .needs(Permission::CustomersRead)
            .about("Lists the credits to wallets that have needed approval, newest first.")
            .reads(&["status_in", "limit", "cursor"])
            .describes(parameter)
            .returns::<PageView<WalletCreditView>>(),
        documents::read::<WalletCredit>("/api/v2/wallet-credits/{wallet_credit_id}", "getWalletCredit")
            .needs(Permission::CustomersRead)
            .about("Returns a credit to a wallet that has needed approval.")
            .returns::<WalletCreditView>(),
        step("/api/v2/wallet-credits/{wallet_credit_id}/approve", "approveWalletCredit", approval)
            .needs(Permission::RefundsApprove)
            .about("Approves a credit that another person has requested, and adds it to the wallet.")
            .optional_body::<Nothing>(),
        step("/api/v2/wallet-credits/{wallet_credit_id}/reject", "rejectWalletCredit", rejection)
            .needs(Permission::RefundsApprove)
            .about("Rejects a credit that waits for approval.")
            .optional_body::<CreditRejection>(),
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

async fn list(call: Call) -> ApiResult<Reply> {
    let statuses = call.query()?.read_choices("status_in", &CreditStatus::ALL, CreditStatus::as_str)?;
    let keys = if statuses.is_empty() { vec![ListKey::ALL] } else { statuses.iter().map(|one| one.list()).collect() };
    documents::merged_page::<WalletCredit, _>(&call, &keys, true, |view, document| {
        let credit: WalletCredit = document.read()?;
        let account_name = view.customer_name(credit.account_id)?;
        let credit = DocumentView::with(credit, document, document.index);
        Ok(Some(WalletCreditView { credit, account_name: Some(account_name.unwrap_or_default()) }))
    })
    .await
}

fn approval(body: &[u8], by: String) -> ApiResult<CreditReview> {
    parse_or_empty::<Nothing>(body).map(|_| CreditReview::Approve { by })
}

#[derive(Default, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
struct CreditRejection {
    reason: Option<FreeText>,
}

fn rejection(body: &[u8], by: String) -> ApiResult<CreditReview> {
    let mut check = Check::default();
    let reason = check.read("/reason", parse_or_empty::<CreditRejection>(body)?.reason.unwrap_or_default());
    Ok(check.done(reason.map(|reason| CreditReview::Reject { by, reason }))?)
}

async fn review(mut call: Call, read: fn(&[u8], String) -> ApiResult<CreditReview>) -> ApiResult<Reply> {
    let id = path_id::<WalletCredit>(&call)?;
    let review = read(&call.body().await?, call.principal().public_name())?;
    if let CreditReview::Approve { by } = &review {
        let view = identity::read(&call.api, Consistency::Linearizable, None).await?;
        let credit = view.content::<WalletCredit>(id.uid())?;
        if credit.is_some_and(|credit| credit.is_requested_by(by)) && !approval_rules(&call, &view)?.may_approve_own() {
            return Err(own_approval("credit"));
        }
    }
    let written = documents::change(&call, id, None, DocumentOperation::Perform(json_text(&review))).await?;

    let document = written_document(&written)?;
    let credit = DocumentView::with(document.read()?, document, written.index);
    let reply = Reply::json(Success::Ok, &WalletCreditView { credit, account_name: None });
    Ok(reply.version(document.version).written(written.index, written.replayed))
}
