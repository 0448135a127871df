//! Requests for shipments. They are sent between nodes and are part of idempotency fingerprints:
//! append only.

use serde::{Deserialize, Serialize};

use super::{
    carrier::{CarrierCode, TrackingNo},
    tracking::TrackingReport,
};
use crate::{
    document::{FULFILMENT_LEVEL, TERMS_LEVEL},
    id::{OrderId, Uid},
    order::LineUnits,
    sku::LocationId,
};

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub enum ShipmentRequest {
    Create(NewShipment),
    Correct { shipment: Uid, carrier: CarrierCode, tracking_no: TrackingNo },
    Track { shipment: Uid, report: TrackingReport },
    CreateWith { shipment: NewShipment, additions: Vec<OrderId> },
    RemoveNumber { shipment: Uid, carrier: CarrierCode },
}

impl ShipmentRequest {
    pub fn required_level(&self) -> u32 {
        match self {
            Self::Create(_) | Self::Correct { .. } => FULFILMENT_LEVEL,
            Self::Track { report, .. } => report.required_level(),
            Self::CreateWith { .. } | Self::RemoveNumber { .. } => TERMS_LEVEL,
        }
    }
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct NewShipment {
    pub order: OrderId,
    /// See [`crate::order::ParcelRequest`], also for the location.
    pub lines: Vec<LineUnits>,
    pub location: Option<LocationId>,
    pub carrier: CarrierCode,
    pub tracking_no: Option<TrackingNo>,
    pub note: String,
    /// The member of staff or the key that sends the request.
    pub by: String,
}
