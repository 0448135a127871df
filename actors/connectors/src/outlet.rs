//! Why a broker or a bucket has not accepted data.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

/// The kind of a failure. Clients translate it.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "SCREAMING_SNAKE_CASE")]
#[schemars(inline)]
pub enum OutletFault {
    /// The name has no address, or one that the node may not use.
    BadAddress,
    Unreachable,
    Untrusted,
    /// The credentials are wrong, or lack a permission.
    Denied,
    /// The stream, topic or bucket does not exist.
    Missing,
    Rejected,
    /// The shop does not send until a person acts.
    Stopped,
    Internal,
}

#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct OutletError {
    pub code: OutletFault,
    /// Says what to do, and ends with the target's own words if there are any.
    pub message: String,
}

impl OutletFault {
    pub fn error(self, message: impl Into<String>) -> OutletError {
        OutletError { code: self, message: message.into() }
    }
}
