//! Documents as entities: one kind of entity for all kinds of documents.

use std::sync::Arc;

use serde::{Deserialize, Serialize};

use super::{
    decide::{DocumentRefusal, decide},
    due::Due,
    kinds::DocumentRules,
    lists::ListKey,
    refusal::CodedRefusal,
    request::DocumentRequest,
    state::{Document, version_before},
};
use crate::{
    entity::{At, Entity, Impossible, Kind},
    id::Uid,
};

#[derive(Clone, Debug, PartialEq)]
pub enum DocumentCommand {
    /// Returns the document, and prevents that it changes before the transaction is in the journal.
    Use {
        /// Number of the kind.
        kind: u16,
        id: Uid,
    },
    /// Creates, changes or removes the document.
    Request {
        id: Uid,
        /// Current log time in milliseconds since the Unix epoch.
        now_ms: i64,
        request: DocumentRequest,
    },
}

/// Stored in the log and in the change feed: append only.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum DocumentEvent {
    /// The document was created or changed. Contains the complete new content.
    Written {
        /// Number of the kind.
        kind: u16,
        id: Uid,
        /// Version of the document after the event.
        version: u64,
        /// Type of the event in the change feed, such as `catalog.category.created`.
        event_type: String,
        /// JSON.
        body: Arc<str>,
        /// In ascending order, without duplicates.
        keys: Vec<ListKey>,
        /// A time before that of the entry counts as the time of the entry.
        due: Option<Due>,
    },
    /// The document was removed. No other document receives its id.
    Removed {
        /// Number of the kind.
        kind: u16,
        /// Version of the document after the event.
        version: u64,
        /// Type of the event in the change feed, such as `catalog.category.deleted`.
        event_type: String,
    },
}

impl DocumentEvent {
    /// Returns the number of the document's kind.
    pub fn kind(&self) -> u16 {
        let (Self::Written { kind, .. } | Self::Removed { kind, .. }) = self;
        *kind
    }
}

impl Entity for Document {
    const KIND: Kind = Kind::Document;
    type Command = DocumentCommand;
    type Event = DocumentEvent;
    /// `None` if the document does not exist yet.
    type Terms = Option<Box<Self>>;
    type Refusal = DocumentRefusal;
    type Extension = ();

    fn commutes(command: &DocumentCommand) -> bool {
        matches!(command, DocumentCommand::Use { .. })
    }

    fn decide(state: Option<&Self>, command: &DocumentCommand) -> Result<Vec<DocumentEvent>, DocumentRefusal> {
        let (DocumentCommand::Use { kind, .. }
        | DocumentCommand::Request { request: DocumentRequest { kind, .. }, .. }) = command;
        let rules = DocumentRules::find(*kind)
            .ok_or_else(|| DocumentRefusal::Broken(format!("there are no documents of kind {kind}")))?;
        let (id, now_ms, request) = match command {
            DocumentCommand::Use { id, .. } => {
                let exists = state.is_some_and(|document| document.kind == *kind);
                return if exists {
                    Ok(Vec::new())
                } else {
                    Err(CodedRefusal::not_found(rules.kind.name, &rules.id_text(*id)).into())
                };
            }
            DocumentCommand::Request { id, now_ms, request } => (*id, *now_ms, request),
        };
        let Some(next) = decide(rules, state, id, now_ms, request)? else { return Ok(Vec::new()) };
        let (kind, version, event_type) = (*kind, version_before(state, *kind, id) + 1, next.event_type);
        Ok(vec![match next.content {
            None => DocumentEvent::Removed { kind, version, event_type },
            Some(next) => DocumentEvent::Written {
                kind,
                id,
                version,
                event_type,
                body: next.body,
                keys: next.keys,
                due: next.due,
            },
        }])
    }

    fn evolve(state: &mut Option<Self>, event: &DocumentEvent, at: At) -> Result<(), Impossible> {
        let (DocumentEvent::Written { kind, version, .. } | DocumentEvent::Removed { kind, version, .. }) = event;
        let id = match (event, state.as_ref()) {
            (DocumentEvent::Written { id, .. }, _) => *id,
            (DocumentEvent::Removed { .. }, Some(document)) => document.id,
            (DocumentEvent::Removed { .. }, None) => {
                return Err(Impossible::because("a document that does not exist is removed"));
            }
        };
        // The event replaces the whole content, so it must have been decided on the last version.
        let before = version_before(state.as_ref(), *kind, id);
        let is_same = state.as_ref().is_none_or(|document| (document.kind, document.id) == (*kind, id));
        if before.checked_add(1) != Some(*version) || !is_same {
            return Err(Impossible::because(format!("version {version} of {id} after version {before}")));
        }
        let DocumentEvent::Written { body, keys, due, .. } = event else {
            *state = None;
            return Ok(());
        };
        // An index row that is written twice would count twice in the digest.
        if !keys.is_sorted_by(|a, b| a < b) {
            return Err(Impossible::because(format!("the list keys of {id} are not in order")));
        }
        *state = Some(Self {
            kind: *kind,
            id,
            body: Arc::clone(body),
            keys: keys.clone(),
            due: due.map(|due| Due { at_ms: due.at_ms.max(at.time_ms), ..due }),
            version: *version,
            index: at.index,
            created_ms: state.as_ref().map_or(at.time_ms, |document| document.created_ms),
            updated_ms: at.time_ms,
        });
        Ok(())
    }

    fn take(&mut self, _event: &DocumentEvent) {}

    fn give(&mut self, _event: &DocumentEvent) {}

    fn terms(state: Option<&Self>) -> Option<Option<Box<Self>>> {
        Some(state.cloned().map(Box::new))
    }

    fn index(&self) -> u64 {
        self.index
    }
}
