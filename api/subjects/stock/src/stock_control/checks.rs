//! `/stock/checks`: whether the stock of all SKUs agrees with their movements and their holders.

use agora_actors::Consistency;
use agora_api_base::{
    access::auth::Access,
    documents::{self, DocumentView, path_id},
    endpoint::{Call, Endpoint, NoBody, Valid},
    request::{
        check::Check,
        checked_body::{CheckedRule, ValidFields, apply},
        inputs::FreeText,
    },
    response::{
        page::PageView,
        problem::ApiResult,
        typed::{Accepted, Json},
    },
    shared::approvals::{approval_rules, own_approval},
};
use agora_domain::{
    Command,
    document::{DocumentId, DocumentRequest, ListKey},
    id::PrefixedId,
    people::Permission,
    stock::{CheckAction, StockCheck},
};
use http::Method;
use schemars::JsonSchema;
use serde::Deserialize;

const PATH: &str = "/api/v2/stock/checks";

pub fn endpoints() -> Vec<Endpoint> {
    vec![
        Endpoint::write(Method::POST, PATH, "startStockCheck", start)
            .needs(Permission::StockWrite)
            .about("Starts to compare the stock with its movements, and with orders, reservations and transfers."),
        Endpoint::get(PATH, Access::Shop, "listStockChecks", list)
            .needs(Permission::StockRead)
            .about("Lists stock checks, newest first.")
            .reads(&["limit", "cursor"]),
        documents::read::<StockCheck>("/api/v2/stock/checks/{stock_check_id}", "getStockCheck")
            .needs(Permission::StockRead)
            .about("Returns a stock check with its differences."),
        Endpoint::write(
            Method::POST,
            "/api/v2/stock/checks/{stock_check_id}/repair",
            "requestStockRepair",
            request_repair,
        )
        .needs(Permission::StockWrite)
        .about("Requests the correction of the repairable differences. Another person must approve it."),
        Endpoint::write(
            Method::POST,
            "/api/v2/stock/checks/{stock_check_id}/repair/approve",
            "approveStockRepair",
            approve_repair,
        )
        .needs(Permission::StockWrite)
        .about("Approves a repair that another person has requested, and corrects the stock."),
    ]
}

async fn start(call: Call, _: NoBody) -> ApiResult<Accepted<DocumentView<StockCheck>>> {
    let check = StockCheck { started_by: call.principal().public_name(), ..StockCheck::default() };
    let written = call.write(DocumentRequest::create(&check)).await?;
    Ok(documents::shown(&written)?.at(documents::location::<StockCheck>(&written, PATH)?))
}

async fn list(call: Call) -> ApiResult<Json<PageView<DocumentView<StockCheck>>>> {
    documents::sorted_page_of::<StockCheck, _>(&call, ListKey::ALL, true, |_, document| {
        DocumentView::<StockCheck>::new(document, document.index).map(Some)
    })
    .await
}

#[apply(ValidFields)]
#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
struct NewStockRepair {
    /// Explains the difference.
    #[schemars(length(min = 1))]
    note: FreeText,
}

impl CheckedRule for NewStockRepair {
    fn check_rules(&self, check: &mut Check) {
        if self.note.0.trim().is_empty() {
            check.wrong("/note", "REQUIRED", "must explain the difference");
        }
    }
}

async fn request_repair(call: Call, Valid(given): Valid<NewStockRepair>) -> ApiResult<Json<DocumentView<StockCheck>>> {
    let action = CheckAction::RequestRepair { by: call.principal().public_name(), note: given.note };
    let id = path_id::<StockCheck>(&call)?;
    documents::shown(&call.write(DocumentRequest::perform::<StockCheck>(id.uid(), &action)).await?)
}

async fn approve_repair(
    call: Call,
    id: DocumentId<StockCheck>,
    _: NoBody,
) -> ApiResult<Json<DocumentView<StockCheck>>> {
    let by = call.principal().public_name();
    let view = call.api.shop.read(Consistency::Linearizable, None, call.deadline).await?;
    let (check, may_approve_own) =
        (view.content::<StockCheck>(id.uid()), approval_rules(&call, &view)?.may_approve_own());
    drop(view);
    if check?.is_some_and(|check| check.is_requested_by(&by)) && !may_approve_own {
        return Err(own_approval("repair"));
    }
    // The fingerprint does not depend on the settings.
    let request = |may_approve_own| {
        let action = CheckAction::ApproveRepair { by: by.clone(), may_approve_own };
        Command::Document(DocumentRequest::perform::<StockCheck>(id.uid(), &action))
    };
    let written = call.write_under(call.key(&request(false))?, request(may_approve_own)).await?;
    documents::shown(&written)
}
