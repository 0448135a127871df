//! The reasons why a message is not sent, for programs.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

// Notifications store it, so a new variant needs a feature level.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "SCREAMING_SNAKE_CASE")]
#[schemars(inline)]
pub enum MessageFault {
    Outdated,
    CreatedBeforeRestore,
    Late,
    AddressUnconfirmed,
    NoChannel,
    NoAddress,
    NoTemplate,
    NoConsent,
    NoPublicUrl,
    ValueRefused,
    PasswordRefused,
    AccountRefused,
    AppRefused,
    SenderRefused,
    RecipientRefused,
    NotDelivered,
    NotEncrypted,
    Unreachable,
    SecretUnreadable,
    Restored,
}
