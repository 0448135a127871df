//! Turns shipments that are due into calls to their tracking service.

use std::{future::pending, time::Duration};

use agora_actors::{
    JobResult, ReadView,
    external::{CallFailure, CallRefusal, CallResult, Connector, LaneConfig},
};
use agora_api_base::{
    response::problem::{ApiResult, Code},
    state::ApiState,
};
use agora_api_providers::registry::ProviderRegistry;
use agora_connectors::{CarrierClient, ProviderError, TrackedParcel, WaybillRequest};
use agora_domain::{
    Command, Document,
    app::{App, AppCapability},
    document::{AUDIT_LEVEL, DocumentId, ListKey},
    fulfilment::{
        CarrierAccount, CarrierCall, CarrierResult, CarrierService, ReplacedWaybill, Shipment, TrackingReport,
    },
};
use agora_papers::ParcelPapers;
use futures_util::future::BoxFuture;

use super::label_apps;
use crate::carriers::{papers::papers_of, tracking::track};

/// Maximum number of concurrent calls to a service. At 300 ms per call, these are under 30 a second.
const CALLS_MAX: usize = 8;
/// Maximum time for a call, which can consist of two requests.
const CALL_TIMEOUT: Duration = Duration::from_secs(15);
/// Maximum number of apps or accounts that are searched for one of a service.
const SEARCHED_MAX: usize = 1_000;
/// Interval between checks for the first account.
const ACCOUNT_CHECK_PAUSE: Duration = Duration::from_secs(1);

/// Starts the lanes once the shop has an account, so that other shops neither see nor run them.
pub fn start(api: &ApiState) {
    let state = api.clone();
    api.shop.start_node_job("carrier lanes", move || start_when_used(state.clone()));
}

async fn start_when_used(api: ApiState) -> JobResult {
    let mut waiting = [&CarrierService::ALL[..], &[CarrierService::App]].concat();
    while !waiting.is_empty() {
        for service in waiting.extract_if(.., |service| is_used(&api, *service).unwrap_or(false)) {
            let name = service.as_str();
            let config = LaneConfig { number: service.lane(), name, calls_max: CALLS_MAX, timeout: CALL_TIMEOUT };
            api.shop.start_lane(config, CarrierConnector { api: api.clone(), service });
        }
        api.shop.cluster().pause(ACCOUNT_CHECK_PAUSE).await;
    }
    // A job that returns is started again.
    pending().await
}

fn is_used(api: &ApiState, service: CarrierService) -> ApiResult<bool> {
    let view = api.shop.read_local()?;
    if service.issues_through_kuaidi100() {
        let accounts = view.documents::<CarrierAccount>(ListKey::ALL, None, SEARCHED_MAX)?.items;
        return Ok(accounts.iter().any(|one| one.read::<CarrierAccount>().is_ok_and(|one| one.provider == service)));
    }
    if service != CarrierService::App {
        return Ok(view.document_ids::<CarrierAccount>(ListKey::ALL, None, false).next().is_some());
    }

    let apps = view.documents::<App>(ListKey::ALL, None, SEARCHED_MAX)?.items;
    Ok(apps.iter().any(|app| app.read::<App>().is_ok_and(|app| app.capabilities.contains(&AppCapability::Labels))))
}

struct CarrierConnector {
    api: ApiState,
    service: CarrierService,
}

impl Connector for CarrierConnector {
    fn run<'a>(&'a self, document: &'a Document, now_ms: i64) -> BoxFuture<'a, Result<CallResult, CallFailure>> {
        Box::pin(async move {
            let read = || -> ApiResult<_> {
                let view = self.api.shop.read_local()?;
                Ok((
                    self.api.part::<ProviderRegistry>().carrier(&view, self.service)?,
                    papers_of(&self.api.shop, &view, document)?,
                    is_waybill_reused(&view, document)?,
                ))
            };
            let (client, parcel, is_reused) = read().map_err(|problem| CallFailure {
                is_outage: problem.code == Code::ProviderUnavailable,
                ..CallFailure::single(problem.detail)
            })?;
            let cancels = parcel.tracking.canceller() == Some(self.service) && parcel.tracking.cancellation().is_some();
            if cancels && is_reused {
                return Ok(CallResult::Skipped(track(document.id, TrackingReport::WaybillReused)));
            }
            if self.service == CarrierService::App {
                return label_apps::run(&self.api, document, &parcel, now_ms).await;
            }
            if let Some(waybill) = parcel.tracking.replaced_waybill.as_deref().filter(|_| cancels) {
                return cancel_waybill(client.as_deref(), document, waybill, now_ms).await;
            }

            let result = match client {
                None => CarrierResult::Disconnected,
                Some(client) => match call(&self.api, &*client, document, &parcel, now_ms).await {
                    Ok(CarrierResult::Queried(events))
                        if parcel.tracking.has_missed(&events, now_ms)
                            && self.api.shop.cluster().journal().feature_level() >= AUDIT_LEVEL =>
                    {
                        tracing::warn!(
                            event = "carrier_callbacks_missing",
                            shipment = %DocumentId::<Shipment>::from(document.id),
                            "a query has found events that no callback has brought; tracking is up to a day late"
                        );
                        CarrierResult::Missed(events)
                    }
                    Ok(result) => result,
                    Err(ProviderError::Refused(reason)) => CarrierResult::Refused(reason),
                    // Bad keys count as an outage, so that all calls resume when they are corrected.
                    Err(error) => return Err(CallFailure::outage(error)),
                },
            };
            Ok(judged(document, &parcel, result))
        })
    }

    fn failed(&self, document: &Document, failure: CallFailure, now_ms: i64) -> Option<Command> {
        let Shipment { tracking, .. } = document.read().ok()?;
        if let Some(calls) = tracking.cancellation().filter(|_| tracking.canceller() == Some(self.service)) {
            let counts = !failure.is_outage || calls.counts_outage(now_ms);
            let report = TrackingReport::Cancellation { error: Some(failure.message), is_final: false };
            return counts.then(|| track(document.id, report));
        }

        let counts = !failure.is_outage || tracking.calls.counts_outage(now_ms);
        counts.then(|| track(document.id, tracking.report(CarrierResult::CallFailed(failure.message))))
    }
}

/// Whether any parcel has the number of a shipment's replaced waybill, as after two labels were swapped.
fn is_waybill_reused(view: &ReadView, document: &Document) -> ApiResult<bool> {
    let Shipment { tracking, .. } = document.read()?;
    let Some(waybill) = tracking.replaced_waybill else { return Ok(false) };
    let first = view.document_ids::<Shipment>(Shipment::with_number(&waybill.tracking_no), None, false).next();
    Ok(first.transpose()?.is_some())
}

async fn cancel_waybill(
    client: Option<&dyn CarrierClient>,
    document: &Document,
    waybill: &ReplacedWaybill,
    now_ms: i64,
) -> Result<CallResult, CallFailure> {
    let ended = |error| track(document.id, TrackingReport::Cancellation { error, is_final: true });
    let Some(client) = client else {
        return Ok(CallResult::Skipped(ended(Some("its service is no longer connected".to_owned()))));
    };

    let id = DocumentId::<Shipment>::from(document.id).to_string();
    match client.cancel_waybill(&id, waybill, now_ms).await {
        Ok(()) => Ok(CallResult::Answered(ended(None))),
        // An application that lacks this service still issues waybills, so that is no outage.
        Err(ProviderError::Refused(reason) | ProviderError::Keys(reason)) => {
            Ok(CallResult::Skipped(ended(Some(reason))))
        }
        Err(error) => Err(CallFailure::outage(error)),
    }
}

fn judged(document: &Document, parcel: &ParcelPapers, result: CarrierResult) -> CallResult {
    let command = track(document.id, parcel.tracking.report(result.clone()));
    let is_waybill = matches!(parcel.tracking.next_call(), CarrierCall::Waybill);
    let is_typed_number = !is_waybill && parcel.tracking.waybill().is_none();
    match result {
        CarrierResult::Disconnected => CallResult::Skipped(command),
        CarrierResult::Refused(_) if is_waybill && check_addresses(parcel).is_err() => CallResult::Skipped(command),
        // Mistyped numbers must not make waybills wait as in an outage.
        CarrierResult::Refused(reason)
            if is_typed_number && parcel.tracking.service != Some(CarrierService::Kuaidi100) =>
        {
            CallResult::Mistyped { reason, command }
        }
        // Refused queries are not repeated, because tracking services limit those of a number.
        CarrierResult::Refused(reason) => CallResult::Refused(CallRefusal {
            reason,
            cause: None,
            party: document.id,
            command: Some(command),
            can_wait: is_waybill,
        }),
        _ => CallResult::Answered(command),
    }
}

async fn call(
    api: &ApiState,
    client: &dyn CarrierClient,
    document: &Document,
    parcel: &ParcelPapers,
    now_ms: i64,
) -> Result<CarrierResult, ProviderError> {
    let ParcelPapers { tracking, sender, recipient, .. } = parcel;
    let phone = if recipient.phone.is_empty() { &sender.phone } else { &recipient.phone };
    let tracked = |tracking_no| TrackedParcel { carrier: &tracking.carrier, tracking_no, phone };
    match tracking.next_call() {
        CarrierCall::Waybill if tracking.risks_second_waybill(document.id, now_ms) => {
            let advice = "Kuaidi100 may have issued a waybill over two days ago: check there, then enter or order it";
            Err(ProviderError::Refused(advice.into()))
        }
        CarrierCall::Waybill => {
            check_addresses(parcel)?;
            let weight_g = weight_g(api, document, parcel)
                .map_err(|problem| ProviderError::Unavailable(problem.detail.into_owned()))?;
            client.order_waybill(&waybill_request(document.id.into(), parcel, weight_g), now_ms).await
        }
        CarrierCall::Subscribe(number) => client.subscribe(tracked(number)).await.map(|()| CarrierResult::Subscribed),
        CarrierCall::Query(number) => client.query(tracked(number), now_ms).await.map(CarrierResult::Queried),
    }
}

fn weight_g(api: &ApiState, document: &Document, papers: &ParcelPapers) -> ApiResult<u64> {
    let parcel = label_apps::parcel_of(api, &api.shop.read_local()?, None, document, papers)?;
    Ok(parcel.lines.iter().map(|line| line.weight_g).sum())
}

fn check_addresses(parcel: &ParcelPapers) -> Result<(), ProviderError> {
    for (address, advice) in [
        (&parcel.sender, "the location lacks an address or a phone number: add them and order the label again"),
        (
            &parcel.recipient,
            "the order lacks an address or a phone number: book the parcel by hand and enter its number",
        ),
    ] {
        if address.line1.is_empty() || address.phone.is_empty() {
            return Err(ProviderError::Refused(advice.into()));
        }
    }
    Ok(())
}

fn waybill_request(id: DocumentId<Shipment>, parcel: &ParcelPapers, weight_g: u64) -> WaybillRequest {
    WaybillRequest {
        shipment_id: id.to_string(),
        carrier: parcel.tracking.carrier.clone(),
        weight_g,
        sender: parcel.sender.clone(),
        recipient: parcel.recipient.clone(),
        goods: parcel.lines.iter().map(|line| (line.name.clone(), line.quantity)).collect(),
        cash_on_delivery: parcel.cash_on_delivery,
    }
}
