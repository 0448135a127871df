//! Whether a rule is in force: its status and its validity window.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::{pricing::reason::RejectionReason, time::Timestamp};

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "UPPERCASE")]
#[schemars(inline)]
pub enum RuleStatus {
    #[default]
    Active,
    Paused,
}

/// The first instant at which a rule applies, and the first at which it no longer does.
#[derive(Clone, Copy, Debug)]
pub struct RuleWindow(pub Option<Timestamp>, pub Option<Timestamp>);

impl RuleWindow {
    pub fn check(self, now_ms: i64) -> Result<(), RejectionReason> {
        match self {
            Self(Some(start), _) if now_ms < start.ms() => Err(RejectionReason::NotStarted),
            Self(_, Some(end)) if now_ms >= end.ms() => Err(RejectionReason::Ended),
            _ => Ok(()),
        }
    }

    pub fn is_empty(self) -> bool {
        matches!(self, Self(Some(start), Some(end)) if start >= end)
    }

    pub fn overlaps(self, other: Self) -> bool {
        !Self(self.0, other.1).is_empty() && !Self(other.0, self.1).is_empty()
    }
}
