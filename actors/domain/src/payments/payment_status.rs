//! The statuses of an attempt to pay.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

/// The numbers are stored in list keys: append only.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "SCREAMING_SNAKE_CASE")]
#[schemars(description = "")]
pub enum AttemptStatus {
    /// The provider has not confirmed the attempt yet.
    Created,
    Pending,
    Captured,
    Failed,
    Closed,
    PartiallyRefunded,
    Refunded,
}

impl AttemptStatus {
    pub const ALL: [Self; 7] = [
        Self::Created,
        Self::Pending,
        Self::Captured,
        Self::Failed,
        Self::Closed,
        Self::PartiallyRefunded,
        Self::Refunded,
    ];

    /// Returns the name that the API uses.
    pub fn as_str(self) -> &'static str {
        match self {
            Self::Created => "CREATED",
            Self::Pending => "PENDING",
            Self::Captured => "CAPTURED",
            Self::Failed => "FAILED",
            Self::Closed => "CLOSED",
            Self::PartiallyRefunded => "PARTIALLY_REFUNDED",
            Self::Refunded => "REFUNDED",
        }
    }

    pub fn is_open(self) -> bool {
        matches!(self, Self::Created | Self::Pending)
    }

    /// Whether the buyer has paid, even if the money was refunded since.
    pub fn is_captured(self) -> bool {
        matches!(self, Self::Captured | Self::PartiallyRefunded | Self::Refunded)
    }
}
