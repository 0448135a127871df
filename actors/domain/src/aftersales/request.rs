//! Requests for after-sales cases.
//!
//! These types are sent between nodes and are part of idempotency fingerprints: append only.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use super::case::{CaseType, InspectedUnits, ReturnParcel};
use crate::{
    document::{AUDIT_LEVEL, FULFILMENT_LEVEL},
    fulfilment::{CarrierCode, TrackingNo},
    id::{OrderId, SkuId, Uid},
    money::Money,
    sku::LocationId,
};

/// Maximum number of lines in one case.
pub const CASE_LINES_MAX: usize = 20;
/// Maximum number of photos in a request, and again in its appeal.
pub const EVIDENCE_MAX: usize = 9;
/// The name of the customer or guest in the history of a case.
pub const BUYER: &str = "buyer";
/// The name of rules, timers and providers in the history of a case.
pub const SYSTEM: &str = "system";

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct AftersaleRequest {
    /// The member of staff or the key that sends the request, or [`BUYER`].
    pub by: String,
    /// Whether the sender may exceed [`super::AftersaleSettings::support_limit_minor`].
    pub is_manager: bool,
    pub command: CaseCommand,
}

impl AftersaleRequest {
    pub(crate) fn required_level(&self) -> u32 {
        match &self.command {
            CaseCommand::Open(_) => FULFILMENT_LEVEL,
            CaseCommand::Step { step, .. } => step.required_level(),
            CaseCommand::StepAtAmount { .. } => AUDIT_LEVEL,
        }
    }
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub enum CaseCommand {
    Open(NewCase),
    Step {
        case: Uid,
        step: CaseStep,
        note: String,
    },
    /// A step that is refused if it gives the case another amount than its sender has seen.
    StepAtAmount {
        case: Uid,
        step: CaseStep,
        note: String,
        expected_amount: Money,
    },
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct NewCase {
    pub order: OrderId,
    pub kind: CaseType,
    /// In ascending order of their ids, each once.
    pub lines: Vec<NewCaseLine>,
    pub reason: String,
    /// Hashes of uploaded photos.
    pub evidence: Vec<String>,
    /// The compensation that a claim asks for; `None` for the whole value.
    pub amount: Option<Money>,
    /// `None` selects unshipped units if the type allows them and there are enough.
    pub shipped: Option<bool>,
    pub ignore_window: bool,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct NewCaseLine {
    pub line_id: u32,
    pub quantity: u32,
    /// In an exchange, `None` means the same SKU.
    pub exchange_sku: Option<SkuId>,
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub enum CaseStep {
    Approve(RefundTerms),
    Reject,
    Appeal {
        evidence: Vec<String>,
    },
    Cancel,
    BuyerShip(ReturnParcel),
    Receive,
    Inspect {
        findings: Findings,
        /// `None` for the location that shipped the units.
        location: Option<LocationId>,
    },
    /// Accepts inspected goods, or retries a failed refund.
    Refund(RefundTerms),
    ShipReplacement {
        carrier: CarrierCode,
        tracking_no: Option<TrackingNo>,
        location: Option<LocationId>,
    },
    Close,
}

impl CaseStep {
    /// Returns the name that the API uses.
    pub fn as_str(&self) -> &'static str {
        match self {
            Self::Approve(_) => "approve",
            Self::Reject => "reject",
            Self::Appeal { .. } => "appeal",
            Self::Cancel => "cancel",
            Self::BuyerShip(_) => "buyer-ship",
            Self::Receive => "receive",
            Self::Inspect { .. } => "inspect",
            Self::Refund(_) => "refund",
            Self::ShipReplacement { .. } => "ship-replacement",
            Self::Close => "close",
        }
    }

    pub(crate) fn required_level(&self) -> u32 {
        match self {
            Self::Approve(_)
            | Self::Reject
            | Self::Appeal { .. }
            | Self::Cancel
            | Self::BuyerShip(_)
            | Self::Receive
            | Self::Inspect { .. }
            | Self::Refund(_)
            | Self::ShipReplacement { .. }
            | Self::Close => FULFILMENT_LEVEL,
        }
    }
}

/// Changes to the money that a case returns. `None` keeps what the case has.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct RefundTerms {
    pub amount: Option<Money>,
    pub shipping: Option<bool>,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Findings {
    All(Disposition),
    /// Each line's id, once, with its units.
    Lines(Vec<(u32, InspectedUnits)>),
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "SCREAMING_SNAKE_CASE")]
#[schemars(inline)]
pub enum Disposition {
    Good,
    Damaged,
    Lost,
}
