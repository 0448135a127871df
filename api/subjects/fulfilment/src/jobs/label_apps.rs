//! The calls to an app about a shipment.

use agora_actors::{
    ReadView,
    external::{CallFailure, CallResult},
};
use agora_api_base::{response::problem::ApiResult, shared::app_clients::app_client, state::ApiState};
use agora_connectors::{AppClient, AppParcel, AppParcelLine, AppParcelNumber, ProviderError};
use agora_domain::{
    Document, Uid,
    document::DocumentId,
    fulfilment::{CarrierResult, Shipment, Tracking, TrackingReport},
    id::PrefixedId,
};
use agora_papers::ParcelPapers;

use crate::carriers::tracking::track;

enum LabelCall {
    Create(Box<AppParcel>),
    Track(AppParcelNumber),
    Cancel(AppParcelNumber),
}

pub(super) async fn run(
    api: &ApiState,
    document: &Document,
    papers: &ParcelPapers,
    now_ms: i64,
) -> Result<CallResult, CallFailure> {
    let next = next_call(api, document, papers);
    let next = next.map_err(|problem| CallFailure::outage(problem.detail))?;
    let tracking = &papers.tracking;
    let cancelled = |error| TrackingReport::Cancellation { error, is_final: true };
    let is_cancellation = tracking.cancellation().is_some();

    let result = match next {
        None if is_cancellation => Ok(cancelled(Some("no active app serves the carrier".to_owned()))),
        None => Ok(tracking.report(CarrierResult::Disconnected)),
        Some((app, LabelCall::Cancel(waybill))) => app.cancel_waybill(&waybill, now_ms).await.map(|()| cancelled(None)),
        Some((app, LabelCall::Track(parcel))) => app.track(&parcel, now_ms).await.map(|found| tracking.report(found)),
        Some((app, LabelCall::Create(parcel))) => {
            app.create_waybill(&parcel, now_ms).await.map(|issued| tracking.report(issued))
        }
    };
    let report = match result {
        Ok(report) => report,
        Err(ProviderError::Refused(reason)) if is_cancellation => cancelled(Some(reason)),
        Err(ProviderError::Refused(reason)) => tracking.report(CarrierResult::Refused(reason)),
        Err(error) => return Err(CallFailure::outage(error)),
    };
    Ok(CallResult::Answered(track(document.id, report)))
}

fn next_call(api: &ApiState, document: &Document, papers: &ParcelPapers) -> ApiResult<Option<(AppClient, LabelCall)>> {
    let view = api.shop.read_local()?;
    let Tracking { carrier, tracking_no, replaced_waybill, .. } = &papers.tracking;
    let replaced = replaced_waybill.as_ref().filter(|_| papers.tracking.cancellation().is_some());
    let carrier = replaced.and_then(|waybill| waybill.app_carrier.as_ref()).unwrap_or(carrier);
    let Some(app) = view.label_app(carrier)? else { return Ok(None) };

    let number = |tracking_no: String| AppParcelNumber { carrier: carrier.to_string(), tracking_no };
    let call = match (replaced, tracking_no) {
        (Some(waybill), _) => LabelCall::Cancel(number(waybill.tracking_no.to_string())),
        (None, Some(known)) => LabelCall::Track(number(known.to_string())),
        (None, None) => LabelCall::Create(Box::new(parcel_of(api, &view, Some(app), document, papers)?)),
    };
    Ok(Some((app_client(api, &view, app)?.1, call)))
}

pub(super) fn parcel_of(
    api: &ApiState,
    view: &ReadView,
    app: Option<Uid>,
    document: &Document,
    papers: &ParcelPapers,
) -> ApiResult<AppParcel> {
    let Tracking { carrier, replaced_waybill, .. } = &papers.tracking;
    // The reference of a replaced waybill would return that one again.
    let attempt = replaced_waybill.as_ref().map(|old| format!("-{}", old.tracking_no)).unwrap_or_default();
    let mut parcel = AppParcel {
        reference: format!("{}{attempt}", DocumentId::<Shipment>::from(document.id)),
        order_no: papers.short_no.clone(),
        carrier: carrier.to_string(),
        service: None,
        from: papers.sender.clone(),
        to: papers.recipient.clone(),
        currency: String::new(),
        cash_on_delivery_minor: papers.cash_on_delivery.map(|cash| cash.minor),
        lines: Vec::new(),
    };

    let rules = api.shop.rules()?;
    for id in [document.id].into_iter().chain(view.shipments_inside(document.id)?) {
        let Some(shipment) = view.content::<Shipment>(id)? else { continue };
        let Some(order) = view.order(shipment.order_id)? else { continue };
        let chosen = order.bill().and_then(|bill| bill.shipping.as_ref());
        let method = chosen.and_then(|chosen| rules.pricing.set().shipping_methods.get(&chosen.method));
        let source = method.filter(|method| carrier.has_name(&method.carrier)).and_then(|method| method.app.as_ref());
        let service = source.filter(|source| Some(source.app_id.uid()) == app).map(|source| source.service.clone());
        parcel.service = parcel.service.take().or(service);
        parcel.currency = order.total.currency.to_string();

        for units in &shipment.lines {
            let Some(line) = order.lines.get((units.line_id as usize).wrapping_sub(1)) else { continue };
            let Some(article) = view.stored_article(line.sku)?.filter(|one| one.needs_shipping()) else { continue };
            parcel.lines.push(AppParcelLine {
                sku_code: line.code.clone(),
                name: line.name.clone(),
                quantity: units.quantity,
                weight_g: u64::from(units.quantity) * u64::from(article.facts.weight_g),
                total_minor: line.unit_price.minor * i64::from(units.quantity),
            });
        }
    }
    Ok(parcel)
}
