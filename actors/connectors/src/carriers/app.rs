//! An app as a service that issues waybills, prints their labels and tracks parcels.

use agora_domain::{
    address::Address,
    fulfilment::{CarrierResult, TrackingEvent, TrackingNo, TrackingStatus},
    time::Timestamp,
};
use base64::{Engine, engine::general_purpose::STANDARD};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};

use crate::{AppClient, provider::ProviderError, read_answer};

/// Maximum number of events that are read from an answer.
const EVENTS_MAX: usize = 200;

#[derive(Serialize, JsonSchema)]
pub struct AppParcel {
    /// A repeated call has the same one, and must return the same waybill.
    pub reference: String,
    /// The number that the buyer knows.
    pub order_no: String,
    /// The code of the shipment's carrier, such as usps.
    pub carrier: String,
    /// That of the order's shipping method, if it has this app and this carrier.
    pub service: Option<String>,
    /// The location that sends it. Its address may be one free text in `line1`.
    pub from: Address,
    /// The recipient.
    pub to: Address,
    /// That of the order, in ISO 4217.
    pub currency: String,
    /// The amount that the carrier must collect, in minor units.
    pub cash_on_delivery_minor: Option<i64>,
    /// Its contents, including gifts.
    pub lines: Vec<AppParcelLine>,
}

#[derive(Serialize, JsonSchema)]
pub struct AppParcelLine {
    /// The merchant's code of the SKU.
    pub sku_code: String,
    /// As in the order.
    pub name: String,
    /// The number of units.
    pub quantity: u32,
    /// The weight of all units, in grams.
    pub weight_g: u64,
    /// The price of all units before discounts, in minor units.
    pub total_minor: i64,
}

#[derive(Deserialize, JsonSchema)]
pub struct AppWaybill {
    /// Up to 40 letters and digits.
    tracking_no: String,
}

#[derive(Serialize, JsonSchema)]
pub struct AppParcelNumber {
    /// The code of the shipment's carrier, such as usps.
    pub carrier: String,
    /// In capital letters, without spaces and hyphens.
    pub tracking_no: String,
}

#[derive(Serialize, JsonSchema)]
pub struct AppLabelRequest {
    /// Up to 20 that the app has issued.
    pub waybills: Vec<AppParcelNumber>,
}

#[derive(Deserialize, JsonSchema)]
pub struct AppLabels {
    /// One PDF with all labels, in Base64.
    pdf: String,
}

#[derive(Deserialize, JsonSchema)]
pub struct AppScans {
    /// All events so far, oldest first.
    events: Vec<AppScan>,
}

#[derive(Deserialize, JsonSchema)]
struct AppScan {
    /// In RFC 3339, with any offset.
    #[schemars(with = "Timestamp")]
    at: String,
    /// That of the parcel afterwards.
    status: TrackingStatus,
    /// Buyers read it.
    description: String,
    /// As free text.
    place: Option<String>,
}

impl AppWaybill {
    pub fn read(answer: &Value) -> Result<TrackingNo, ProviderError> {
        let number = read_answer::<Self>(answer)?.tracking_no.parse::<TrackingNo>();
        number.map_err(|error| ProviderError::Refused(format!("tracking_no {error}")))
    }
}

impl AppLabels {
    pub fn read(answer: &Value) -> Result<Vec<u8>, ProviderError> {
        let file = STANDARD.decode(read_answer::<Self>(answer)?.pdf).ok().filter(|file| file.starts_with(b"%PDF-"));
        file.ok_or_else(|| ProviderError::Refused("pdf is no PDF file in Base64".into()))
    }
}

impl AppScans {
    pub fn read(answer: &Value) -> Result<Vec<TrackingEvent>, ProviderError> {
        let event = |one: AppScan| {
            let at = one.at.parse::<jiff::Timestamp>().ok().and_then(|at| Timestamp::from_ms(at.as_millisecond()));
            let at = at.ok_or_else(|| ProviderError::Refused("at is no time such as 2027-01-15T10:30:00Z".into()))?;
            Ok(TrackingEvent::new(at, one.status, "app", &one.description, &one.place.unwrap_or_default()))
        };
        read_answer::<Self>(answer)?.events.into_iter().rev().take(EVENTS_MAX).map(event).collect()
    }
}

impl AppClient {
    pub async fn create_waybill(&self, parcel: &AppParcel, now_ms: i64) -> Result<CarrierResult, ProviderError> {
        let tracking_no = AppWaybill::read(&self.call("waybill.create", json!(parcel), now_ms).await?)?;
        Ok(CarrierResult::Waybill { tracking_no, routing_code: String::new() })
    }

    pub async fn cancel_waybill(&self, waybill: &AppParcelNumber, now_ms: i64) -> Result<(), ProviderError> {
        self.call("waybill.cancel", json!(waybill), now_ms).await.map(drop)
    }

    pub async fn labels(&self, request: &AppLabelRequest, now_ms: i64) -> Result<Vec<u8>, ProviderError> {
        AppLabels::read(&self.call("waybill.labels", json!(request), now_ms).await?)
    }

    pub async fn track(&self, parcel: &AppParcelNumber, now_ms: i64) -> Result<CarrierResult, ProviderError> {
        AppScans::read(&self.call("waybill.track", json!(parcel), now_ms).await?).map(CarrierResult::Queried)
    }
}
