//! Requests for transfers.
//!
//! These types are sent between nodes and are part of idempotency fingerprints: append only.

use serde::{Deserialize, Serialize};

use crate::{
    document::FULFILMENT_LEVEL,
    id::{SkuId, Uid, as_text},
    sku::LocationId,
    time::Timestamp,
};

/// `by` identifies the member of staff or the key that sends the request.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub enum TransferCommand {
    Create(Box<NewTransfer>),
    Step { transfer: Uid, if_version: Option<u64>, step: TransferStep, by: String },
}

impl TransferCommand {
    pub(crate) fn required_level(&self) -> u32 {
        match self {
            Self::Create(_)
            | Self::Step { step: TransferStep::Ship(_) | TransferStep::Receive(_) | TransferStep::Cancel, .. } => {
                FULFILMENT_LEVEL
            }
        }
    }
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct NewTransfer {
    /// `None` for a delivery from a supplier. Never the same as `to`.
    pub from: Option<LocationId>,
    pub to: LocationId,
    /// Each SKU once.
    pub lines: Vec<(SkuId, u32)>,
    pub reference: String,
    pub note: String,
    pub expected_at: Option<Timestamp>,
    pub by: String,
}

/// Without lines, a step applies to all outstanding units.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub enum TransferStep {
    /// Units that are not listed stay at the source, and are cancelled.
    Ship(Option<Vec<TransferredUnits>>),
    Receive(Option<Vec<TransferredUnits>>),
    Cancel,
}

/// One line of a step. Only receipts have damaged and lost units.
#[derive(Clone, Copy, Debug, PartialEq, Serialize, Deserialize)]
pub struct TransferredUnits {
    #[serde(with = "as_text")]
    pub sku: SkuId,
    pub good: u32,
    pub damaged: u32,
    pub lost: u32,
}

impl TransferredUnits {
    pub fn good((sku, good): (SkuId, u32)) -> Self {
        Self { sku, good, damaged: 0, lost: 0 }
    }

    pub fn total(&self) -> u64 {
        u64::from(self.good) + u64::from(self.damaged) + u64::from(self.lost)
    }
}
