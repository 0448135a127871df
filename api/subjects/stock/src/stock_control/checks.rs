//! `/stock/checks`: whether the stock of all SKUs agrees with their movements and their holders.

use agora_actors::Consistency;
use agora_api_base::{
    access::auth::Access,
    documents::{self, DocumentView, json_text, path_id},
    endpoint::{Call, Endpoint, written_document},
    request::{
        body::{Nothing, parse, parse_or_empty},
        check::Check,
        inputs::FreeText,
    },
    response::{
        page::PageView,
        problem::{ApiResult, Success},
        reply::Reply,
    },
    shared::approvals::{approval_rules, own_approval},
};
use agora_domain::{
    Command,
    document::{DocumentBody, DocumentId, DocumentOperation, DocumentRequest, ListKey},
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
            .about("Starts to compare the stock with its movements, and with orders, reservations and transfers.")
            .optional_body::<Nothing>()
            .starts::<DocumentView<StockCheck>>(),
        Endpoint::get(PATH, Access::Shop, "listStockChecks", list)
            .needs(Permission::StockRead)
            .about("Lists stock checks, newest first.")
            .reads(&["limit", "cursor"])
            .returns::<PageView<DocumentView<StockCheck>>>(),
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
        .about("Requests the correction of the repairable differences. Another person must approve it.")
        .body::<NewStockRepair>()
        .returns::<DocumentView<StockCheck>>(),
        Endpoint::write(
            Method::POST,
            "/api/v2/stock/checks/{stock_check_id}/repair/approve",
            "approveStockRepair",
            approve_repair,
        )
        .needs(Permission::StockWrite)
        .about("Approves a repair that another person has requested, and corrects the stock.")
        .optional_body::<Nothing>()
        .returns::<DocumentView<StockCheck>>(),
    ]
}

async fn start(mut call: Call) -> ApiResult<Reply> {
    parse_or_empty::<Nothing>(&call.body().await?)?;
    let check = StockCheck { started_by: call.principal().public_name(), ..StockCheck::default() };
    let operation = DocumentOperation::Create(json_text(&check));
    let request = DocumentRequest { kind: StockCheck::KIND.number, id: None, if_version: None, operation };
    let written = call.write(Command::Document(request)).await?;
    let document = written_document(&written)?;
    let location = format!("{PATH}/{}", DocumentId::<StockCheck>::from(document.id));
    Ok(documents::show_written::<StockCheck>(&written, document, Success::Accepted)?.at(location))
}

async fn list(call: Call) -> ApiResult<Reply> {
    documents::sorted_page::<StockCheck, _>(&call, ListKey::ALL, true, |_, document| {
        DocumentView::<StockCheck>::new(document, document.index).map(Some)
    })
    .await
}

#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
struct NewStockRepair {
    /// Explains the difference.
    #[schemars(length(min = 1))]
    note: FreeText,
}

async fn request_repair(mut call: Call) -> ApiResult<Reply> {
    let NewStockRepair { note } = parse(&call.body().await?)?;
    let mut check = Check::default();
    if note.0.trim().is_empty() {
        check.wrong("/note", "REQUIRED", "must explain the difference");
    }
    let note = check.read("/note", note);
    perform(&call, CheckAction::RequestRepair { by: call.principal().public_name(), note: check.done(note)? }).await
}

async fn approve_repair(mut call: Call) -> ApiResult<Reply> {
    let (id, by) = (path_id::<StockCheck>(&call)?, call.principal().public_name());
    parse_or_empty::<Nothing>(&call.body().await?)?;
    let view = call.api.shop.read(Consistency::Linearizable, None, call.deadline).await?;
    let (check, may_approve_own) =
        (view.content::<StockCheck>(id.uid()), approval_rules(&call, &view)?.may_approve_own());
    drop(view);
    if check?.is_some_and(|check| check.is_requested_by(&by)) && !may_approve_own {
        return Err(own_approval("repair"));
    }
    // The fingerprint does not depend on the settings.
    let request = |may_approve_own| {
        let operation =
            DocumentOperation::Perform(json_text(&CheckAction::ApproveRepair { by: by.clone(), may_approve_own }));
        Command::Document(DocumentRequest {
            kind: StockCheck::KIND.number,
            id: Some(id.uid()),
            if_version: None,
            operation,
        })
    };
    let written = call.write_under(call.key(&request(false))?, request(may_approve_own)).await?;
    documents::show_written::<StockCheck>(&written, written_document(&written)?, Success::Ok)
}

async fn perform(call: &Call, action: CheckAction) -> ApiResult<Reply> {
    let operation = DocumentOperation::Perform(json_text(&action));
    let written = documents::change(call, path_id::<StockCheck>(call)?, None, operation).await?;
    documents::show_written::<StockCheck>(&written, written_document(&written)?, Success::Ok)
}
