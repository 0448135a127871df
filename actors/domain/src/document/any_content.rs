//! The content of a document of any kind, so that the rules for all kinds are compiled once.

use super::{
    body::{DocumentBody, to_json},
    due::Due,
    lists::{DocumentReference, ListKey},
    refusal::CodedRefusal,
};
use crate::json_reader::from_json;

/// A new content, and the last part of the type of its event.
pub(super) type ChangedContent = (Box<dyn AnyContent>, &'static str);

/// The methods of [`DocumentBody`] that need a content.
pub(super) trait AnyContent {
    fn json(&self) -> serde_json::Result<String>;
    fn creation_verb(&self) -> &'static str;
    fn perform(self: Box<Self>, action: &str) -> serde_json::Result<Result<ChangedContent, CodedRefusal>>;
    fn due(&self) -> Option<Due>;
    fn process_due(self: Box<Self>, now_ms: i64) -> ChangedContent;
    fn list_keys(&self) -> Vec<ListKey>;
    fn code(&self) -> Option<&str>;
    fn references(&self) -> Vec<DocumentReference>;
}

impl dyn AnyContent {
    /// Returns the list keys in ascending order, without duplicates.
    pub(super) fn sorted_keys(&self) -> Vec<ListKey> {
        let mut keys = self.list_keys();
        keys.sort_unstable();
        keys.dedup();
        keys
    }
}

impl<T: DocumentBody> AnyContent for T {
    fn json(&self) -> serde_json::Result<String> {
        to_json(self)
    }

    fn creation_verb(&self) -> &'static str {
        DocumentBody::creation_verb(self)
    }

    fn perform(self: Box<Self>, action: &str) -> serde_json::Result<Result<ChangedContent, CodedRefusal>> {
        let action = from_json(action)?;
        Ok(match DocumentBody::perform(*self, action) {
            Ok((next, verb)) => Ok((Box::new(next), verb)),
            Err(refusal) => Err(refusal),
        })
    }

    fn due(&self) -> Option<Due> {
        DocumentBody::due(self)
    }

    fn process_due(self: Box<Self>, now_ms: i64) -> ChangedContent {
        let (next, verb) = DocumentBody::process_due(*self, now_ms);
        (Box::new(next), verb)
    }

    fn list_keys(&self) -> Vec<ListKey> {
        DocumentBody::list_keys(self)
    }

    fn code(&self) -> Option<&str> {
        DocumentBody::code(self)
    }

    fn references(&self) -> Vec<DocumentReference> {
        DocumentBody::references(self)
    }
}
