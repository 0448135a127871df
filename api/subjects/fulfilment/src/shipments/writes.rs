//! Creating and correcting shipments.

use agora_actors::Written;
use agora_api_base::{
    documents::location,
    endpoint::{Call, Valid, written_document},
    request::fingerprint::fingerprint_of_all,
    response::{
        problem::{ApiResult, ProblemView, WasApplied},
        typed::{Created, Json, TypedReply},
    },
};
use agora_domain::{
    Command, KeyRef,
    document::DocumentId,
    fulfilment::{Shipment, ShipmentRequest},
    id::PrefixedId,
};
use http::StatusCode;
use schemars::JsonSchema;
use serde::Serialize;

use super::{
    bodies::{ParcelBatchBody, ParcelBody, ShipmentCorrection},
    views::ParcelView,
};

pub const PATH: &str = "/api/v2/shipments";

#[derive(Serialize, JsonSchema)]
pub struct ShipmentResults<'a> {
    /// One for each parcel, in the order of the request.
    results: Vec<ShipmentResult<'a>>,
    log_index: u64,
}

#[derive(Serialize, JsonSchema)]
struct ShipmentResult<'a> {
    /// The HTTP status that it would have had as a single request.
    status: u16,
    /// Present if it was sent.
    #[serde(skip_serializing_if = "Option::is_none")]
    shipment: Option<&'a ParcelView>,
    /// Present if it was rejected.
    #[serde(skip_serializing_if = "Option::is_none")]
    problem: Option<ProblemView<'a>>,
}

pub async fn create(call: Call, Valid(given): Valid<ParcelBody>) -> ApiResult<Created<ParcelView>> {
    let request = given.sent_by(call.principal().public_name());
    let written = call.write(Command::Shipment(Box::new(request))).await?;
    Ok(show(&call, &written)?.at(location::<Shipment>(&written, PATH)?))
}

pub async fn correct(
    call: Call,
    id: DocumentId<Shipment>,
    Valid(given): Valid<ShipmentCorrection>,
) -> ApiResult<Json<ParcelView>> {
    let request =
        ShipmentRequest::Correct { shipment: id.uid(), carrier: given.carrier, tracking_no: given.tracking_no };
    show(&call, &call.write(Command::Shipment(Box::new(request))).await?)
}

/// Each parcel is a transaction with a key of its own, so a retry continues where the batch stopped.
pub async fn create_many(
    call: Call,
    Valid(given): Valid<ParcelBatchBody>,
) -> ApiResult<Json<ShipmentResults<'static>>> {
    let requests = given.into_iter().map(|parcel| parcel.sent_by(call.principal().public_name()));
    let commands: Vec<Command> = requests.map(Box::new).map(Command::Shipment).collect();
    let (hash, fingerprint) = (call.key(&commands[0])?.hash, fingerprint_of_all(&commands));
    let (mut results, mut index, mut replayed) = (Vec::new(), 0, false);
    for (command, row) in commands.into_iter().zip(0..) {
        results.push(match call.write_under(KeyRef { hash: hash.wrapping_add(row), fingerprint }, command).await {
            Ok(written) => {
                (index, replayed) = (written.index, written.replayed);
                Ok(view(&call, &written)?)
            }
            Err(mut problem) => {
                let Some(rejected_at) = problem.log_index else {
                    if row > 0 {
                        problem.applied = WasApplied::Unknown;
                    }
                    return Err(problem);
                };
                (index, replayed) = (rejected_at, problem.replayed);
                Err(problem)
            }
        });
    }

    let results = results.iter().map(|result| ShipmentResult {
        status: result.as_ref().err().map_or(StatusCode::CREATED, |problem| problem.code.status()).as_u16(),
        shipment: result.as_ref().ok(),
        problem: result.as_ref().err().map(|problem| problem.view(PATH, call.trace, &call.language)),
    });
    let body = ShipmentResults { results: results.collect(), log_index: index };
    Ok(Json::new(&body).written_at(index, replayed))
}

fn view(call: &Call, written: &Written) -> ApiResult<ParcelView> {
    let document = written_document(written)?;
    Ok(ParcelView::new(call, document.read()?, document, written.index))
}

fn show<const STATUS: u16>(call: &Call, written: &Written) -> ApiResult<TypedReply<ParcelView, STATUS>> {
    let reply = TypedReply::new(&view(call, written)?).version(written_document(written)?.version);
    Ok(reply.written(written))
}
