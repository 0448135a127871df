//! Bodies of the requests for shipments.

use std::fmt;

use agora_api_base::{
    request::{
        check::Check,
        checked_body::{ValidFields, apply},
        inputs::{FreeText, GivenId, GivenOrder, List, Unchecked},
    },
    shared::{
        items::ITEMS_MAX,
        order_lines::{LineUnitsBody, check_line_units, merged_lines},
    },
};
use agora_domain::{
    ErrorText, OrderId,
    fulfilment::{CarrierCode, NewShipment, ShipmentRequest, TrackingNo},
    sku::LocationId,
};
use schemars::JsonSchema;
use serde::Deserialize;

use crate::parsed::ParsedText;

const BATCH_SHIPMENTS_MAX: usize = 100;

#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
#[schemars(rename = "NewShipment")]
pub struct ParcelBody {
    order_no: GivenOrder,
    /// Default: all units that are not shipped, refunded or in a case.
    #[schemars(length(min = 1, max = ITEMS_MAX))]
    lines: Option<Vec<LineUnitsBody>>,
    /// The paid additions that are in this parcel too, from `added` of `GET /shipments/pending`.
    additions: Option<List<GivenOrder, ITEMS_MAX>>,
    /// Default: where the units are reserved.
    location_id: Option<GivenId<LocationId>>,
    /// A code from `GET /carriers`, or any other name of up to 40 characters.
    carrier: ParsedText<CarrierCode>,
    /// Up to 40 Latin letters and digits. It is stored in capitals, without spaces and hyphens.
    tracking_no: Option<ParsedText<TrackingNo>>,
    note: Option<FreeText>,
}

/// A valid parcel, whose sender is not filled in yet.
pub struct CheckedParcel {
    shipment: NewShipment,
    additions: Vec<OrderId>,
}

impl CheckedParcel {
    pub fn sent_by(self, by: String) -> ShipmentRequest {
        let shipment = NewShipment { by, ..self.shipment };
        if self.additions.is_empty() {
            return ShipmentRequest::Create(shipment);
        }
        ShipmentRequest::CreateWith { shipment, additions: self.additions }
    }
}

impl Unchecked for ParcelBody {
    type Valid = CheckedParcel;

    fn check(self, check: &mut Check, at: fmt::Arguments<'_>) -> Option<CheckedParcel> {
        let order = check.read(format_args!("{at}/order_no"), self.order_no);
        if self.lines.as_ref().is_some_and(Vec::is_empty) {
            let message = "must have a line, or be left out to ship everything";
            check.wrong(format_args!("{at}/lines"), "WRONG_LENGTH", message);
        }
        let lines = merged_lines(check_line_units(check, format_args!("{at}/lines"), &self.lines.unwrap_or_default()));
        let location = check.value(format_args!("{at}/location_id"), self.location_id);
        let carrier = check.read(format_args!("{at}/carrier"), self.carrier);
        let tracking_no = check.value(format_args!("{at}/tracking_no"), self.tracking_no);

        let named = self.additions.unwrap_or_default();
        if named.0.len() > ITEMS_MAX {
            let message = ErrorText::new("must have at most {max} numbers").with("max", ITEMS_MAX);
            check.wrong(format_args!("{at}/additions"), "WRONG_LENGTH", message);
            return None;
        }
        let additions = check.value(format_args!("{at}/additions"), named);

        let note = check.read(format_args!("{at}/note"), self.note.unwrap_or_default())?;
        let by = String::new();
        let shipment = NewShipment { order: order?, lines, location, carrier: carrier?, tracking_no, note, by };
        Some(CheckedParcel { shipment, additions })
    }
}

#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
#[schemars(rename = "NewShipments")]
pub struct ParcelBatchBody {
    /// Each is sent or rejected by itself.
    #[schemars(length(min = 1, max = BATCH_SHIPMENTS_MAX))]
    shipments: Vec<ParcelBody>,
}

impl Unchecked for ParcelBatchBody {
    type Valid = Vec<CheckedParcel>;

    fn check(self, check: &mut Check, at: fmt::Arguments<'_>) -> Option<Vec<CheckedParcel>> {
        let count = self.shipments.len();
        if !(1..=BATCH_SHIPMENTS_MAX).contains(&count) {
            let message = ErrorText::new("must have 1 to {max} shipments, has {count}")
                .with("max", BATCH_SHIPMENTS_MAX)
                .with("count", count);
            check.wrong(format_args!("{at}/shipments"), "WRONG_LENGTH", message);
            return None;
        }
        check.read(format_args!("{at}/shipments"), List::<_, BATCH_SHIPMENTS_MAX>(self.shipments))
    }
}

#[apply(ValidFields)]
#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct ShipmentCorrection {
    /// A code from `GET /carriers`, or any other name of up to 40 characters.
    pub carrier: ParsedText<CarrierCode>,
    /// Up to 40 Latin letters and digits. It is stored in capitals, without spaces and hyphens.
    pub tracking_no: ParsedText<TrackingNo>,
}
