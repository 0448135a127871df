//! A document with the type of its content, and the requests that change exactly this version of it.

use std::ops::Deref;

use super::{
    DocumentBody, DocumentId, DocumentRequest,
    state::{Document, UnreadableBody, version_before},
};
use crate::id::{PrefixedId, Uid};

/// Its requests are refused if the document has changed since it was read.
#[derive(Clone, Debug, PartialEq)]
pub struct Stored<T: DocumentBody> {
    pub id: DocumentId<T>,
    pub version: u64,
    pub content: T,
}

impl<T: DocumentBody> Stored<T> {
    pub fn of(document: &Document) -> Result<Self, UnreadableBody> {
        Ok(Self { id: document.id.into(), version: document.version, content: document.read()? })
    }

    /// Stands for a document that was never written, so that [`Self::replace_with`] creates it.
    pub fn unwritten(id: Uid, content: T) -> Self {
        Self { id: id.into(), version: version_before(None, T::KIND.number, id), content }
    }

    pub fn replace_with(&self, content: &T) -> DocumentRequest {
        DocumentRequest::put(self.id.uid(), content).if_version(self.version)
    }

    pub fn request(&self, action: &T::Action) -> DocumentRequest {
        DocumentRequest::perform::<T>(self.id.uid(), action).if_version(self.version)
    }
}

impl<T: DocumentBody> Deref for Stored<T> {
    type Target = T;

    fn deref(&self) -> &T {
        &self.content
    }
}
