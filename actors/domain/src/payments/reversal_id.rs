//! The id by which a payment names its reversals, which themselves depend on the payment.

use schemars::JsonSchema;
use serde::{Deserialize, Deserializer, Serialize, Serializer};

use crate::id::{PrefixedId, Uid, as_text};

/// Serialized as text, like the id of every document.
#[derive(Clone, Copy, Debug, PartialEq, Eq, JsonSchema)]
#[schemars(inline, description = "", with = "String", extend("pattern" = crate::id::id_pattern("rev_")))]
pub struct ReversalId(Uid);

impl From<Uid> for ReversalId {
    fn from(uid: Uid) -> Self {
        Self(uid)
    }
}

impl PrefixedId for ReversalId {
    const PREFIX: &'static str = "rev_";
    const KIND: &'static str = "reversal";

    fn uid(self) -> Uid {
        self.0
    }
}

impl Serialize for ReversalId {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.collect_str(&format_args!("{}{}", Self::PREFIX, self.0))
    }
}

impl<'de> Deserialize<'de> for ReversalId {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        as_text::deserialize(deserializer)
    }
}
