//! `/stock/transfers`: units that go from one location to another, or are expected from a supplier.

mod advice;
mod bodies;

use agora_actors::{Consistency, Written};
use agora_api_base::{
    access::auth::Access,
    documents::{self, DocumentView, path_id, sorted_page_of},
    endpoint::{Call, Endpoint, NoBody, OptionalValid, Valid, written_document},
    request::{headers::Reading, parameters},
    response::{
        page::PageView,
        problem::{ApiResult, Code},
        schema::one_of,
        typed::{Created, Json, TypedReply},
    },
};
use agora_domain::{
    Command, Document, SkuId,
    document::{DocumentId, ListKey},
    id::PrefixedId,
    people::Permission,
    stock::{Transfer, TransferCommand, TransferStatus, TransferStep, TransferredUnits},
};
use http::Method;
use schemars::JsonSchema;
use serde::Serialize;
use serde_json::Value;

use self::bodies::{TransferBody, TransferDispatch, TransferReceipt, new_transfer};

const PATH: &str = "/api/v2/stock/transfers";

pub fn endpoints() -> Vec<Endpoint> {
    vec![
        Endpoint::write(Method::POST, PATH, "createTransfer", create)
            .needs(Permission::StockWrite)
            .about("Reserves units for another location or, without a source, expects them from a supplier."),
        Endpoint::get(PATH, Access::Shop, "listTransfers", list)
            .needs(Permission::StockRead)
            .about("Lists transfers, newest first.")
            .reads(&["status_in", "location_id", "sku_id", "overdue", "limit", "cursor"])
            .describes(parameter),
        Endpoint::get("/api/v2/stock/transfers/{transfer_id}", Access::Shop, "getTransfer", one)
            .needs(Permission::StockRead)
            .about("Returns a transfer with its history."),
        Endpoint::write(Method::POST, "/api/v2/stock/transfers/{transfer_id}/ship", "shipTransfer", ship)
            .needs(Permission::StockWrite)
            .about("Records that the units have left the source. With `lines`, all other units are cancelled."),
        Endpoint::write(Method::POST, "/api/v2/stock/transfers/{transfer_id}/receive", "receiveTransfer", receive)
            .needs(Permission::StockWrite)
            .about("Records good, damaged and lost units. Without `lines`, all outstanding units are good.")
            .may_fail_with(&[Code::VersionMismatch]),
        Endpoint::write(Method::POST, "/api/v2/stock/transfers/{transfer_id}/cancel", "cancelTransfer", cancel)
            .needs(Permission::StockWrite)
            .about("Cancels a transfer that is not shipped, or the rest of a supplier's delivery."),
    ]
}

fn parameter(name: &str) -> Option<Value> {
    Some(match name {
        "status_in" => parameters::statuses(&TransferStatus::ALL.map(TransferStatus::as_str)),
        "overdue" => parameters::switch(
            "1 selects those in transit after `expected_at`, or for more than 14 days. For a supplier's delivery, \
             these count from the first receipt, and only without `expected_at`.",
        ),
        _ => return None,
    })
}

#[derive(Serialize, JsonSchema)]
#[schemars(rename = "StockTransfer")]
struct TransferView {
    /// The possible steps, regardless of the client's permissions.
    #[schemars(extend("items" = one_of(&["ship", "receive", "cancel"])))]
    allowed_actions: &'static [&'static str],
    #[serde(flatten)]
    document: DocumentView<Transfer>,
}

impl TransferView {
    fn new(transfer: Transfer, document: &Document) -> Self {
        Self {
            allowed_actions: transfer.allowed_actions(),
            document: DocumentView::with(transfer, document, document.index),
        }
    }
}

async fn create(call: Call, Valid(given): Valid<TransferBody>) -> ApiResult<Created<TransferView>> {
    let (new, advice) = new_transfer(given, call.principal().public_name());
    let command = Command::Transfer(TransferCommand::Create(Box::new(new)));
    let mut key = call.key(&command)?;
    if let Some(advice) = advice {
        let view = call.api.shop.read(Consistency::Linearizable, None, call.deadline).await?;
        if let Some(document) = advice.later_transfer(&view)? {
            let id = DocumentId::<Transfer>::from(document.id);
            return Ok(show(&document)?.written_at(document.index, true).at(format!("{PATH}/{id}")));
        }
        // An outcome without a transfer is a rejection, whose cause may have passed.
        if view.outcome(advice.shared_key().hash)?.is_none() {
            key = advice.shared_key();
        }
    }
    let written = call.write_under(key, command).await?;
    Ok(show_written(&written)?.at(documents::location::<Transfer>(&written, PATH)?))
}

async fn ship(call: Call, Valid(given): OptionalValid<TransferDispatch>) -> ApiResult<Json<TransferView>> {
    let units = given.lines.map(|lines| lines.into_iter().map(TransferredUnits::good).collect());
    take_step(&call, TransferStep::Ship(units), None).await
}

async fn receive(call: Call, Valid((step, version)): OptionalValid<TransferReceipt>) -> ApiResult<Json<TransferView>> {
    take_step(&call, step, version).await
}

async fn cancel(call: Call, _: NoBody) -> ApiResult<Json<TransferView>> {
    take_step(&call, TransferStep::Cancel, None).await
}

async fn take_step(call: &Call, step: TransferStep, if_version: Option<u64>) -> ApiResult<Json<TransferView>> {
    let (transfer, by) = (path_id::<Transfer>(call)?.uid(), call.principal().public_name());
    let written = call.write(Command::Transfer(TransferCommand::Step { transfer, if_version, step, by })).await?;
    show_written(&written)
}

async fn one(call: Call, id: DocumentId<Transfer>) -> ApiResult<Json<TransferView>> {
    let view = call.view(Reading::One).await?;
    Ok(show(&documents::find(&view, id)?)?.read(&view))
}

async fn list(call: Call) -> ApiResult<Json<PageView<TransferView>>> {
    let query = call.query()?;
    let statuses = query.read_choices("status_in", &TransferStatus::ALL, TransferStatus::as_str)?;
    let sku = query.read_given("sku_id", "the id of a SKU", |text| SkuId::parse_prefixed(text).ok())?;
    let of_location = query.location()?.map_or(ListKey::ALL, Transfer::of_location);
    let only_overdue = query.read_switch("overdue", "transfers that should have arrived")?;
    let are_open = only_overdue || (!statuses.is_empty() && statuses.iter().all(|status| status.is_open()));
    sorted_page_of::<Transfer, _>(&call, if are_open { Transfer::OPEN } else { of_location }, true, |_, document| {
        let transfer: Transfer = document.read()?;
        let is_selected = document.keys.contains(&of_location)
            && (statuses.is_empty() || statuses.contains(&transfer.status))
            && (!only_overdue || transfer.is_overdue(call.api.shop.now_ms()))
            && sku.is_none_or(|sku| transfer.lines.iter().any(|line| line.sku_id == sku));
        Ok(is_selected.then(|| TransferView::new(transfer, document)))
    })
    .await
}

fn show_written<const STATUS: u16>(written: &Written) -> ApiResult<TypedReply<TransferView, STATUS>> {
    Ok(show(written_document(written)?)?.written(written))
}

fn show<const STATUS: u16>(document: &Document) -> ApiResult<TypedReply<TransferView, STATUS>> {
    let view = TransferView::new(document.read()?, document);
    Ok(TypedReply::new(&view).version(document.version))
}
