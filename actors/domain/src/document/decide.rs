//! The rules that all kinds of documents share.

use std::sync::Arc;

use serde_json::{Value, json};

use super::{
    any_content::AnyContent,
    body::hide_secrets,
    due::Due,
    kinds::DocumentRules,
    lists::ListKey,
    merge_patch::merge_patch,
    refusal::{CodedRefusal, RefusalCode},
    request::{DocumentOperation, DocumentRequest},
    state::{Document, UnreadableBody, version_before},
};
use crate::id::Uid;

/// The reason why a document does not accept a request.
#[derive(Clone, Debug, PartialEq)]
pub enum DocumentRefusal {
    Refused(CodedRefusal),
    /// The request or the stored document is invalid. This is a bug or a damaged row, so the client
    /// gets an internal error, which is not stored.
    Broken(String),
}

impl From<CodedRefusal> for DocumentRefusal {
    fn from(refusal: CodedRefusal) -> Self {
        Self::Refused(refusal)
    }
}

impl From<UnreadableBody> for DocumentRefusal {
    fn from(error: UnreadableBody) -> Self {
        Self::Broken(error.to_string())
    }
}

impl From<serde_json::Error> for DocumentRefusal {
    fn from(error: serde_json::Error) -> Self {
        Self::Broken(error.to_string())
    }
}

/// The result of a request: the new content, or the removal of the document.
#[derive(Debug)]
pub struct NextBody {
    pub event_type: String,
    /// `None` if the document is removed.
    pub content: Option<Content>,
}

#[derive(Debug)]
pub struct Content {
    pub body: Arc<str>,
    pub keys: Vec<ListKey>,
    pub due: Option<Due>,
}

/// Decides a request for a document. Returns `None` if nothing has to change.
pub fn decide(
    rules: &DocumentRules,
    document: Option<&Document>,
    id: Uid,
    now_ms: i64,
    request: &DocumentRequest,
) -> Result<Option<NextBody>, DocumentRefusal> {
    let kind = &rules.kind;
    let missing = || Err(CodedRefusal::not_found(kind.name, &rules.id_text(id)).into());
    let broken = |what: &str| Err(DocumentRefusal::Broken(format!("{} {}: {what}", kind.name, rules.id_text(id))));
    let removed = || Ok(Some(NextBody { event_type: kind.event_type("deleted"), content: None }));
    let unreadable = |error| UnreadableBody::new(kind.name, id, error);

    let previous = match document {
        Some(document) if document.kind != kind.number => return missing(),
        Some(document) => Some((rules.parse)(&document.body).map_err(unreadable)?),
        None => (rules.initial)(),
    };
    if previous.is_some() || matches!(request.operation, DocumentOperation::Put(_)) {
        check_version(rules, previous.as_deref(), version_before(document, kind.number, id), request)?;
    }

    // It stays `None` for operations that write a new version in any case.
    let mut before = None;
    let (next, verb) = match (&request.operation, previous) {
        (DocumentOperation::Create(body), None) => {
            let content = (rules.parse)(body)?;
            let verb = content.creation_verb();
            (content, verb)
        }
        (DocumentOperation::Create(_), Some(_)) => return broken("created twice"),
        (DocumentOperation::Put(body), None) => ((rules.parse)(body)?, "created"),
        (DocumentOperation::Put(body), Some(_)) => ((rules.parse)(body)?, "changed"),
        (_, None) => return missing(),
        (DocumentOperation::Patch(patch), Some(previous)) => {
            let before = before.insert(previous.json()?);
            ((rules.parse)(&merge_patch(before, patch)?)?, "changed")
        }
        (DocumentOperation::Perform(action), Some(previous)) => {
            before = Some(previous.json()?);
            previous.perform(action)??
        }
        (DocumentOperation::Remove, Some(_)) if (rules.initial)().is_some() => return broken("cannot be removed"),
        (DocumentOperation::Remove, Some(_)) => return removed(),
        (DocumentOperation::ProcessDue { at_ms }, Some(previous)) => {
            if document.and_then(|document| document.due).is_none_or(|due| due.at_ms != *at_ms) {
                // No client receives this refusal. The timer only learns that there is nothing to
                // do.
                return missing();
            }
            if rules.is_removed_when_due {
                return removed();
            }

            before = Some(previous.json()?);
            let (next, verb) = previous.process_due(now_ms);
            if next.due().is_some_and(|due| due.at_ms <= now_ms) {
                return broken("still due after it was processed");
            }
            (next, verb)
        }
    };

    let body = next.json()?;
    // An initial content is stored even if it is unchanged, because the answer is read from the row.
    if document.is_some() && before.as_ref() == Some(&body) {
        return Ok(None);
    }

    let content = Content { body: body.into(), keys: next.sorted_keys(), due: next.due() };
    check_limits(rules, &content)?;
    Ok(Some(NextBody { event_type: kind.event_type(verb), content: Some(content) }))
}

fn check_version(
    rules: &DocumentRules,
    current: Option<&dyn AnyContent>,
    current_version: u64,
    request: &DocumentRequest,
) -> Result<(), DocumentRefusal> {
    let Some(expected) = request.if_version.filter(|expected| *expected != current_version) else { return Ok(()) };
    let current: Option<Value> = current.and_then(|content| content.json().ok()?.parse().ok());
    let mut details = json!({"expected_version": expected, "current_version": current_version, "current": current});
    hide_secrets(&mut details["current"], rules.secrets);
    let detail = format!("expected version {expected}, current version {current_version}: read the resource again");
    Err(CodedRefusal::new(RefusalCode::VersionMismatch, detail, &details).into())
}

fn check_limits(rules: &DocumentRules, content: &Content) -> Result<(), CodedRefusal> {
    let name = rules.kind.name;
    if content.keys.len() > rules.lists_max {
        return Err(CodedRefusal::limit(format!("the number of lists that contain the {name}"), rules.lists_max));
    }
    if content.body.len() > rules.bytes_max {
        return Err(CodedRefusal::limit(format!("the size of the {name} in bytes"), rules.bytes_max));
    }
    Ok(())
}
