//! The id of an event: its place in the feed.

use std::fmt;

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

/// Written as `evt_{index}_{sub}`, and in no other way.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(into = "String", try_from = "String")]
#[schemars(inline, description = "")]
pub struct EventId {
    pub index: u64,
    pub sub: u32,
}

impl EventId {
    /// Stands for a webhook's message that the history has changed, which is not in the feed.
    pub const RESTORE: Self = Self { index: 0, sub: 0 };

    pub fn parse(text: &str) -> Option<Self> {
        let (index, sub) = text.strip_prefix("evt_")?.split_once('_')?;
        let id = Self { index: index.parse().ok()?, sub: sub.parse().ok()? };
        // Numbers are also parsed with a sign or with leading zeros.
        (String::from(id) == text).then_some(id)
    }
}

impl fmt::Display for EventId {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "evt_{}_{}", self.index, self.sub)
    }
}

impl From<EventId> for String {
    fn from(id: EventId) -> Self {
        id.to_string()
    }
}

impl TryFrom<String> for EventId {
    type Error = &'static str;

    fn try_from(text: String) -> Result<Self, Self::Error> {
        Self::parse(&text).ok_or("expected the id of an event")
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_event_has_exactly_one_id() {
        let id = EventId { index: u64::MAX, sub: 7 };
        assert_eq!(EventId::parse(&id.to_string()), Some(id));
        for other in ["", "evt_", "evt_12", "12_1", "evt_012_1", "evt_+12_1", "evt_12_1_", "evt_12_4294967296"] {
            assert_eq!(EventId::parse(other), None, "{other}");
        }
    }
}
