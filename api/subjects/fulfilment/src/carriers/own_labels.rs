//! The labels that a carrier prints itself for the waybills that it has issued.
//!
//! Its file is passed on unchanged, so it cannot also contain labels in the shop's layout.

use std::time::Duration;

use agora_api_base::{
    endpoint::Call,
    response::problem::{ApiResult, Code, Details, Problem},
};
use agora_api_providers::registry::ProviderRegistry;
use agora_connectors::{CARRIER_LABELS_MAX, CarrierClient, ProviderError};
use agora_domain::{
    document::DocumentId,
    fulfilment::{CarrierService, Shipment, Tracking, TrackingNo},
};
use agora_papers::ParcelPapers;
use serde_json::json;
use tokio::time::{sleep, timeout};

/// Maximum time for the labels, with all attempts.
const PRINT_TIMEOUT: Duration = Duration::from_secs(15);
/// Pauses before further attempts. The print service learns of a new waybill a moment late.
const PAUSES: [Duration; 2] = [Duration::from_secs(1), Duration::from_secs(2)];

/// Returns the carrier's file, or `None` if the parcels get the shop's layout. With `is_required`,
/// a parcel with a waybill never gets that.
///
/// # Errors
/// With `is_required`: 502 if the carrier fails or the account may not print, and 409 if the parcels
/// need several files.
pub(super) async fn own_labels(
    call: &Call,
    parcels: &[(DocumentId<Shipment>, ParcelPapers)],
    is_required: bool,
) -> ApiResult<Option<Vec<u8>>> {
    let waybills: Vec<TrackingNo> =
        parcels.iter().filter_map(|(_, parcel)| parcel.tracking.waybill().cloned()).collect();
    if waybills.is_empty() {
        return Ok(None);
    }
    if waybills.len() < parcels.len() || waybills.len() > CARRIER_LABELS_MAX {
        return if is_required { Err(several_files(parcels)) } else { Ok(None) };
    }
    let client = call.api.part::<ProviderRegistry>().carrier(&call.api.shop.read_local()?, CarrierService::Sf)?;
    let late = || ProviderError::Unavailable(format!("no labels within {PRINT_TIMEOUT:?}"));
    let printed = match client {
        Some(client) => timeout(PRINT_TIMEOUT, print(call, &*client, &waybills)).await.unwrap_or_else(|_| Err(late())),
        None => Ok(None),
    };
    let (code, detail) = match printed {
        Ok(None) if is_required => (
            Code::ProviderError,
            "the shop has no account at SF Express that may call COM_RECE_CLOUD_PRINT_WAYBILLS".into(),
        ),
        Ok(file) => return Ok(file),
        Err(error) if !is_required => {
            tracing::warn!(%error, "the carrier has not printed its labels; using the shop's layout");
            return Ok(None);
        }
        Err(error @ ProviderError::Unavailable(_)) => (Code::ProviderUnavailable, error.to_string()),
        Err(error) => (Code::ProviderError, error.to_string()),
    };
    Err(Problem::new(code, format!("{detail}; layout=shop prints without the carrier"))
        .with(Details::Coded(json!({"layout": "carrier"}))))
}

/// Whether staff must learn that a parcel has got the shop's label. With an account at SF Express, they
/// also expect its label for a number that they have typed.
pub(super) fn expects_own_label(tracking: &Tracking) -> bool {
    tracking.waybill().is_some() || tracking.service == Some(CarrierService::Sf)
}

async fn print(
    call: &Call,
    client: &dyn CarrierClient,
    waybills: &[TrackingNo],
) -> Result<Option<Vec<u8>>, ProviderError> {
    for pause in PAUSES {
        match client.labels(waybills, call.api.shop.wall_ms()).await {
            Err(ProviderError::Refused(_)) => sleep(pause).await,
            result => return result,
        }
    }
    client.labels(waybills, call.api.shop.wall_ms()).await
}

/// Returns the problem that names the groups of parcels which fit into one file each.
fn several_files(parcels: &[(DocumentId<Shipment>, ParcelPapers)]) -> Box<Problem> {
    let ids = |has_waybill: bool| -> Vec<_> {
        parcels
            .iter()
            .filter(|(_, parcel)| parcel.tracking.waybill().is_some() == has_waybill)
            .map(|(id, _)| *id)
            .collect()
    };
    let (with, without) = (ids(true), ids(false));
    let groups: Vec<_> = with.chunks(CARRIER_LABELS_MAX).chain([&without[..]]).filter(|ids| !ids.is_empty()).collect();
    let detail =
        format!("a file of SF Express has at most {CARRIER_LABELS_MAX} labels and no others: print each of the groups");
    Problem::new(Code::LimitExceeded, detail).with(Details::Coded(json!({"groups": groups})))
}
