//! Bodies of the requests for shipments, and their schemas.

use agora_api_base::{
    request::check::Check,
    response::{
        problem::ApiResult,
        schema::{body, location_id, of, order_no, string, text, whole},
    },
    shared::{
        items::ITEMS_MAX,
        order_lines::{LineUnitsBody, merged_lines},
    },
};
use agora_domain::{
    Uid,
    command::TEXT_CHARS_MAX,
    fulfilment::{NewShipment, ShipmentRequest},
    sku::QUANTITY_UNITS_MAX,
};
use serde::Deserialize;
use serde_json::{Value, json};

const BATCH_SHIPMENTS_MAX: usize = 100;

pub fn schemas() -> Value {
    let up_to = |max: usize, items: Value| json!({"type": "array", "items": items, "minItems": 1, "maxItems": max});
    let line = |name| body([("line_id", whole(1, ITEMS_MAX as i64)), (name, whole(1, QUANTITY_UNITS_MAX.into()))]);
    let line = json!({"oneOf": [line("quantity"), line("qty")]});
    json!({
        "NewShipment": body([
            ("order_no", order_no()),
            ("lines?", up_to(ITEMS_MAX, line)),
            ("additions?", json!({"type": "array", "items": order_no(), "maxItems": ITEMS_MAX})),
            ("location_id?", location_id()),
            ("carrier", string()),
            ("tracking_no?", string()),
            ("note?", text(TEXT_CHARS_MAX)),
        ]),
        "NewShipments": body([("shipments", up_to(BATCH_SHIPMENTS_MAX, of("NewShipment")))]),
        "ShipmentCorrection": body([("carrier", string()), ("tracking_no", string())]),
    })
}

/// `POST /shipments`
#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct ParcelBody {
    order_no: String,
    lines: Option<Vec<LineUnitsBody>>,
    additions: Option<Vec<String>>,
    location_id: Option<String>,
    carrier: String,
    tracking_no: Option<String>,
    note: Option<String>,
}

impl ParcelBody {
    /// `at` is the JSON pointer of this object.
    pub fn read(self, check: &mut Check, at: &str, by: &str) -> Option<ShipmentRequest> {
        let order = check.order_no(format_args!("{at}/order_no"), &self.order_no);
        if self.lines.as_ref().is_some_and(Vec::is_empty) {
            let message = format_args!("must have a line, or be left out to ship everything");
            check.wrong(format_args!("{at}/lines"), "WRONG_LENGTH", message);
        }
        let lines = merged_lines(check.line_units(format_args!("{at}/lines"), &self.lines.unwrap_or_default()));
        let location = self.location_id.and_then(|text| check.location(format_args!("{at}/location_id"), &text));
        let carrier = check.parsed(format_args!("{at}/carrier"), &self.carrier);
        let tracking_no = self.tracking_no.and_then(|text| check.parsed(format_args!("{at}/tracking_no"), &text));

        let named = self.additions.unwrap_or_default();
        if named.len() > ITEMS_MAX {
            check.wrong(
                format_args!("{at}/additions"),
                "WRONG_LENGTH",
                format_args!("must have at most {ITEMS_MAX} numbers"),
            );
            return None;
        }
        let mut additions = Vec::new();
        for (row, number) in named.iter().enumerate() {
            additions.extend(check.order_no(format_args!("{at}/additions/{row}"), number));
        }

        let (note, by) = (check.text(format_args!("{at}/note"), self.note)?, by.to_owned());
        let shipment = NewShipment { order: order?, lines, location, carrier: carrier?, tracking_no, note, by };
        if additions.is_empty() {
            return Some(ShipmentRequest::Create(shipment));
        }
        Some(ShipmentRequest::CreateWith { shipment, additions })
    }
}

/// `POST /shipments/batch`
#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct ParcelBatchBody {
    shipments: Vec<ParcelBody>,
}

impl ParcelBatchBody {
    pub fn into_requests(self, by: &str) -> ApiResult<Vec<ShipmentRequest>> {
        let (mut check, count) = (Check::default(), self.shipments.len());
        if !(1..=BATCH_SHIPMENTS_MAX).contains(&count) {
            let message = format_args!("must have 1 to {BATCH_SHIPMENTS_MAX} shipments, has {count}");
            check.wrong(format_args!("/shipments"), "WRONG_LENGTH", message);
            return check.done(None);
        }
        let rows = self.shipments.into_iter().enumerate();
        let requests = rows.filter_map(|(row, one)| one.read(&mut check, &format!("/shipments/{row}"), by));
        let requests = requests.collect();
        check.done(Some(requests))
    }
}

/// `POST /shipments/{id}/correct`
#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct ShipmentCorrection {
    carrier: String,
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
