//! The record that someone has looked at a matter of money.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

/// The principal who has accepted a difference, closed a day or reviewed a reversal, and the reason.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct SignOff {
    pub by: String,
    pub note: String,
}
