//! Reading shipments. Buyers see only those of their own orders.

use agora_actors::ReadView;
use agora_api_base::{
    documents::{find, merged_page_of, path_id},
    endpoint::Call,
    request::headers::{self, Reading},
    response::{
        page::PageView,
        problem::{ApiResult, FieldError, Problem},
        typed::Json,
    },
};
use agora_domain::{
    Document,
    document::{DocumentBody, ListKey},
    fulfilment::{CarrierCode, Shipment, TrackingNo, TrackingStatus},
};

use super::views::ParcelView;

/// Returns the shipment in the path.
///
/// # Errors
/// 404, also for a shipment of another buyer.
pub fn own_shipment(call: &Call, rows: &ReadView) -> ApiResult<(Document, Shipment)> {
    let id = path_id::<Shipment>(call)?;
    let document = find(rows, id)?;
    let shipment: Shipment = document.read()?;
    if !call.may_use_order(shipment.order_id, shipment.customer_id) {
        return Err(Problem::not_found(Shipment::KIND.name, id.to_string()));
    }
    Ok((document, shipment))
}

pub async fn one(call: Call) -> ApiResult<Json<ParcelView>> {
    let rows = call.view(Reading::One).await?;
    let (document, shipment) = own_shipment(&call, &rows)?;
    let reply = if headers::has_already(&call.headers, document.version) {
        Json::not_modified(document.version)
    } else {
        Json::new(&ParcelView::read(&call, &rows, shipment, &document)?).version(document.version)
    };
    Ok(reply.read(&rows))
}

pub async fn list(call: Call) -> ApiResult<Json<PageView<ParcelView>>> {
    let query = call.query()?;
    let statuses = query.read_choices("status_in", &TrackingStatus::ALL, TrackingStatus::as_str)?;
    let number = query.read_given("tracking_no", "a tracking number", |text| text.parse::<TrackingNo>().ok())?;
    let carrier = query.read_given("carrier", "a carrier such as sf", |text| text.parse::<CarrierCode>().ok())?;
    let keys = match (call.order_in_query()?, &number, statuses.as_slice()) {
        (Some(order), ..) => vec![Shipment::of_order(order)],
        _ if call.caller.account.is_some() => {
            let message = "order_no must be the number of one of your orders";
            return Err(Problem::invalid(FieldError::parameter("order_no", "REQUIRED", message)));
        }
        (_, Some(number), _) => vec![Shipment::with_number(number)],
        (.., []) => vec![ListKey::ALL],
        _ => statuses.iter().copied().map(Shipment::with_status).collect(),
    };
    merged_page_of::<Shipment, _>(&call, &keys, true, |rows, document| {
        let shipment: Shipment = document.read()?;
        let is_selected = call.may_use_order(shipment.order_id, shipment.customer_id)
            && (statuses.is_empty() || statuses.contains(&shipment.tracking.status))
            && (number.is_none() || number == shipment.tracking.tracking_no)
            && carrier.as_ref().is_none_or(|carrier| *carrier == shipment.tracking.carrier);
        is_selected.then(|| ParcelView::read(&call, rows, shipment, document)).transpose()
    })
    .await
}
