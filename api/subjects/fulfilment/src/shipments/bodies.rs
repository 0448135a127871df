//! Bodies of the requests for shipments.

use agora_api_base::{
    request::{
        check::Check,
        inputs::{FreeText, GivenId, GivenOrder, List},
    },
    response::problem::ApiResult,
    shared::{
        items::ITEMS_MAX,
        order_lines::{LineUnitsBody, check_line_units, merged_lines},
    },
};
use agora_domain::{
    ErrorText, Uid,
    fulfilment::{NewShipment, ShipmentRequest},
    sku::LocationId,
};
use schemars::JsonSchema;
use serde::Deserialize;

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
    carrier: String,
    /// Up to 40 Latin letters and digits. It is stored in capitals, without spaces and hyphens.
    tracking_no: Option<String>,
    note: Option<FreeText>,
}

impl ParcelBody {
    /// `at` is the JSON pointer of this object.
    pub fn read(self, check: &mut Check, at: &str, by: &str) -> Option<ShipmentRequest> {
        let order = check.read(format_args!("{at}/order_no"), self.order_no);
        if self.lines.as_ref().is_some_and(Vec::is_empty) {
            let message = "must have a line, or be left out to ship everything";
            check.wrong(format_args!("{at}/lines"), "WRONG_LENGTH", message);
        }
        let lines = merged_lines(check_line_units(check, format_args!("{at}/lines"), &self.lines.unwrap_or_default()));
        let location = check.value(format_args!("{at}/location_id"), self.location_id);
        let carrier = check.parsed(format_args!("{at}/carrier"), &self.carrier);
        let tracking_no = self.tracking_no.and_then(|text| check.parsed(format_args!("{at}/tracking_no"), &text));

        let named = self.additions.unwrap_or_default();
        if named.0.len() > ITEMS_MAX {
            let message = ErrorText::new("must have at most {max} numbers").with("max", ITEMS_MAX);
            check.wrong(format_args!("{at}/additions"), "WRONG_LENGTH", message);
            return None;
        }
        let additions = check.value(format_args!("{at}/additions"), named);

        let note = check.read(format_args!("{at}/note"), self.note.unwrap_or_default())?;
        let by = by.to_owned();
        let shipment = NewShipment { order: order?, lines, location, carrier: carrier?, tracking_no, note, by };
        if additions.is_empty() {
            return Some(ShipmentRequest::Create(shipment));
        }
        Some(ShipmentRequest::CreateWith { shipment, additions })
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

impl ParcelBatchBody {
    pub fn into_requests(self, by: &str) -> ApiResult<Vec<ShipmentRequest>> {
        let (mut check, count) = (Check::default(), self.shipments.len());
        if !(1..=BATCH_SHIPMENTS_MAX).contains(&count) {
            let message = ErrorText::new("must have 1 to {max} shipments, has {count}")
                .with("max", BATCH_SHIPMENTS_MAX)
                .with("count", count);
            check.wrong("/shipments", "WRONG_LENGTH", message);
            return Ok(check.done(None)?);
        }
        let rows = self.shipments.into_iter().enumerate();
        let requests = rows.filter_map(|(row, one)| one.read(&mut check, &format!("/shipments/{row}"), by));
        let requests = requests.collect();
        Ok(check.done(Some(requests))?)
    }
}

#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct ShipmentCorrection {
    /// A code from `GET /carriers`, or any other name of up to 40 characters.
    carrier: String,
    /// Up to 40 Latin letters and digits. It is stored in capitals, without spaces and hyphens.
    tracking_no: String,
}

impl ShipmentCorrection {
    pub fn into_request(self, shipment: Uid) -> ApiResult<ShipmentRequest> {
        let mut check = Check::default();
        let carrier = check.parsed(format_args!("/carrier"), &self.carrier);
        let tracking_no = check.parsed(format_args!("/tracking_no"), &self.tracking_no);
        let (carrier, tracking_no) = check.done(carrier.zip(tracking_no))?;
        Ok(ShipmentRequest::Correct { shipment, carrier, tracking_no })
    }
}
