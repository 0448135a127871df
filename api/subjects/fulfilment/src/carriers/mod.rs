//! Parcels at their carriers: `tracking`, `callbacks`, `printing` with the contents from `papers`, and
//! the list `/carriers`. Accounts are in [`agora_api_providers`], calls in `jobs`.

mod callbacks;
pub mod label_copy;
mod linked_labels;
mod own_labels;
mod packing;
pub mod papers;
mod printing;
pub mod tracking;

use agora_api_base::{
    access::auth::Access,
    endpoint::{Call, Endpoint},
    request::headers::Reading,
    response::{problem::ApiResult, typed::Json},
};
use agora_domain::{
    fulfilment::{CarrierService, KNOWN_CARRIERS},
    people::Permission,
};
use schemars::JsonSchema;
use serde::Serialize;

pub use callbacks::write_metrics;

pub fn endpoints() -> Vec<Endpoint> {
    let known = Endpoint::get("/api/v2/carriers", Access::Shop, "listCarriers", list_known)
        .needs(Permission::OrdersRead)
        .about("Lists the carriers that can be tracked automatically. A shipment may also name any other.");
    [vec![known, callbacks::endpoint()], tracking::endpoints(), printing::endpoints(), packing::endpoints()].concat()
}

#[derive(Serialize, JsonSchema)]
#[schemars(rename = "Carriers")]
struct CarriersView {
    data: Vec<CarrierView>,
}

#[derive(Serialize, JsonSchema)]
#[schemars(rename = "Carrier")]
struct CarrierView {
    /// For `carrier` of a shipment.
    code: &'static str,
    name: &'static str,
    chinese_name: &'static str,
    /// The connected service that reports its events; null for none.
    tracked_by: Option<CarrierService>,
    /// Whether the shop orders a waybill for a shipment without a tracking number.
    issues_waybills: bool,
}

async fn list_known(call: Call) -> ApiResult<Json<CarriersView>> {
    let view = call.view(Reading::Many).await?;
    let mut data = Vec::new();
    for carrier in KNOWN_CARRIERS {
        let code = carrier.code.parse().expect("it names a carrier");
        let connected = view.carrier_services(&code)?;
        let service = |has_number| CarrierService::choose(&connected, &code, has_number);
        data.push(CarrierView {
            code: carrier.code,
            name: carrier.name,
            chinese_name: carrier.chinese_name,
            tracked_by: service(true),
            issues_waybills: service(false).is_some(),
        });
    }
    Ok(Json::new(&CarriersView { data }).read(&view))
}
