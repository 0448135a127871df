//! Requests that change the stock at one location.

use serde::{Deserialize, Serialize};

use crate::{
    document::FULFILMENT_LEVEL,
    id::SkuId,
    sku::{LocationId, MoveKind, StockCount},
};

/// Sent between nodes and part of idempotency fingerprints: append only.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub enum StockRequest {
    /// Moves units of all SKUs, or of none.
    Move {
        kind: MoveKind,
        location: LocationId,
        lines: Vec<(SkuId, i64)>,
        reason: String,
        actor: String,
    },
    Count {
        sku: SkuId,
        count: StockCount,
    },
}

impl StockRequest {
    pub(crate) fn required_level(&self) -> u32 {
        match self {
            Self::Move { .. } | Self::Count { .. } => FULFILMENT_LEVEL,
        }
    }
}
