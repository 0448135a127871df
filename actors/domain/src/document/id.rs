//! Ids of documents, with a type for each kind.

use std::{fmt, marker::PhantomData};

use schemars::JsonSchema;
use serde::{Deserialize, Deserializer, Serialize, Serializer};

use super::body::DocumentBody;
use crate::{
    id::{PrefixedId, Uid},
    text_parser::parse_text,
};

/// Id of a document of kind `T`. Serialized as text, such as `cat_01m7…`, because documents are
/// stored as JSON.
#[derive(JsonSchema)]
#[schemars(inline, description = "", with = "String", bound = "T: DocumentBody")]
#[schemars(extend("pattern" = crate::id::id_pattern(T::KIND.id_prefix)))]
pub struct DocumentId<T>(Uid, PhantomData<fn() -> T>);

impl<T> Clone for DocumentId<T> {
    fn clone(&self) -> Self {
        *self
    }
}

impl<T> Copy for DocumentId<T> {}

impl<T> PartialEq for DocumentId<T> {
    fn eq(&self, other: &Self) -> bool {
        self.0 == other.0
    }
}

impl<T> Eq for DocumentId<T> {}

impl<T> From<Uid> for DocumentId<T> {
    fn from(uid: Uid) -> Self {
        Self(uid, PhantomData)
    }
}

impl<T: DocumentBody> PrefixedId for DocumentId<T> {
    const PREFIX: &'static str = T::KIND.id_prefix;
    const KIND: &'static str = T::KIND.name;

    fn uid(self) -> Uid {
        self.0
    }
}

impl<T: DocumentBody> fmt::Display for DocumentId<T> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}{}", T::KIND.id_prefix, self.0)
    }
}

impl<T: DocumentBody> fmt::Debug for DocumentId<T> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        fmt::Display::fmt(self, f)
    }
}

impl<T: DocumentBody> Serialize for DocumentId<T> {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.collect_str(self)
    }
}

impl<'de, T: DocumentBody> Deserialize<'de> for DocumentId<T> {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        parse_text(deserializer, Self::parse_prefixed)
    }
}
