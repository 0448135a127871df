//! Shipments, their carriers and their tracking.

mod address_lines;
mod carrier;
mod carrier_account;
mod shipment;
mod shipment_request;
mod shipping_report;
mod tracking;
mod tracking_event;

pub use carrier::{CarrierCode, KNOWN_CARRIERS, TrackingNo};
pub use carrier_account::{CarrierAccount, CarrierService, WaybillContract};
pub use shipment::{Shipment, ShipmentAction};
pub use shipment_request::{NewShipment, ShipmentRequest};
pub use shipping_report::{
    Handover, ManifestParcel, ShippingManifest, ShippingReport, ShippingReportAction, ShippingResult,
};
pub use tracking::{CarrierCall, CarrierResult, ReplacedWaybill, Tracking, TrackingReport, WaybillIssuer};
pub use tracking_event::{TrackingEvent, TrackingStatus};
