//! The id of a place where stock is kept.

use std::{fmt, str::FromStr};

use schemars::JsonSchema;
use serde::{Deserialize, Deserializer, Serialize, Serializer};

use crate::{
    id::{BadId, PrefixedId, Uid},
    text_parser::parse_text,
};

/// Id of a location's document, or [`Self::DEFAULT`].
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, JsonSchema)]
#[schemars(inline, description = "", with = "String", extend("pattern" = format!("^(default|loc_{})$", crate::id::ID_PATTERN)))]
pub struct LocationId(pub Uid);

impl LocationId {
    /// The location that every shop has. Requests and events without a location mean this one.
    pub const DEFAULT: Self = Self(Uid(0));
    const DEFAULT_TEXT: &str = "default";

    /// Returns the id of the location's document. The default location has none.
    pub fn document(self) -> Option<Uid> {
        (self != Self::DEFAULT).then_some(self.0)
    }
}

impl Default for LocationId {
    fn default() -> Self {
        Self::DEFAULT
    }
}

impl From<Uid> for LocationId {
    fn from(uid: Uid) -> Self {
        Self(uid)
    }
}

impl PrefixedId for LocationId {
    const PREFIX: &'static str = "loc_";
    const KIND: &'static str = "location";

    fn uid(self) -> Uid {
        self.0
    }

    fn parse_prefixed(text: &str) -> Result<Self, BadId> {
        if text == Self::DEFAULT_TEXT {
            return Ok(Self::DEFAULT);
        }
        let id = text.strip_prefix(Self::PREFIX).and_then(|bare| bare.parse().ok()).map(Self);
        id.filter(|id| *id != Self::DEFAULT).ok_or(BadId { kind: Self::KIND, prefix: "default, or loc_" })
    }
}

impl FromStr for LocationId {
    type Err = BadId;

    fn from_str(text: &str) -> Result<Self, BadId> {
        Self::parse_prefixed(text)
    }
}

impl fmt::Display for LocationId {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self.document() {
            Some(id) => write!(f, "{}{id}", Self::PREFIX),
            None => f.write_str(Self::DEFAULT_TEXT),
        }
    }
}

impl fmt::Debug for LocationId {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        fmt::Display::fmt(self, f)
    }
}

impl Serialize for LocationId {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        write_id(self, serializer)
    }
}

impl<'de> Deserialize<'de> for LocationId {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        read_id(deserializer)
    }
}

/// Writes an id as text in JSON, and as a number in rows and in the log.
pub(super) fn write_id<I: PrefixedId + fmt::Display, S: Serializer>(id: &I, serializer: S) -> Result<S::Ok, S::Error> {
    if serializer.is_human_readable() { serializer.collect_str(id) } else { id.uid().serialize(serializer) }
}

pub(super) fn read_id<'de, I: PrefixedId, D: Deserializer<'de>>(deserializer: D) -> Result<I, D::Error> {
    if deserializer.is_human_readable() {
        parse_text(deserializer, I::parse_prefixed)
    } else {
        Uid::deserialize(deserializer).map(I::from)
    }
}
