//! The record that someone has looked at a matter of money.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

/// The principal who has accepted a difference, closed a day or reviewed a reversal, and the reason.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[schemars(description = "")]
pub struct SignOff {
    /// The member of staff or the key.
    pub by: String,
    pub note: String,
}
