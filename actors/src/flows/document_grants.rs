//! What the flows of documents have in common: grants of documents, and their errors.

use agora_domain::{
    Document, DocumentCommand, Kind, Uid,
    document::{DocumentRefusal, DocumentRules, kinds::DocumentLinks},
};

use crate::{
    checkout::{Checkout, FlowResult, Halt, Undecided, answer, undecided},
    grant::{Grant, HostReply},
};

/// Waits until everything that is in the journal now has been applied on this node.
pub(super) async fn journal_applied(checkout: &Checkout<'_>) -> FlowResult<()> {
    if checkout.journal.all_applied(checkout.reign).await { Ok(()) } else { Err(Halt::Undecided(Undecided::Stale)) }
}

/// Prevents that a document changes before the transaction is in the journal.
pub(super) async fn use_document(checkout: &Checkout<'_>, kind: u16, id: Uid) -> FlowResult<Grant<Document>> {
    ask_document(checkout, id, DocumentCommand::Use { kind, id }, Vec::new(), false).await
}

pub(super) async fn ask_document(
    checkout: &Checkout<'_>,
    id: Uid,
    command: DocumentCommand,
    own: Vec<u64>,
    may_wait: bool,
) -> FlowResult<Grant<Document>> {
    match answer(checkout.hosts.documents.ask(checkout.asker(), id.0, command, own, may_wait)).await {
        HostReply::Granted(grant) => Ok(grant),
        HostReply::Refused { refusal, decided_at } => Err(refused(refusal, decided_at)),
        HostReply::NotNow => Err(Halt::NotNow(Kind::Document, id.0)),
        other => Err(undecided(other)),
    }
}

pub(super) fn links(rules: &DocumentRules, document: &Document) -> FlowResult<DocumentLinks> {
    rules.links(&document.body).map_err(|error| failed(format!("cannot read document {}: {error}", document.id)))
}

pub(super) fn refused(refusal: DocumentRefusal, decided_at: u64) -> Halt {
    match refusal {
        DocumentRefusal::Refused(refusal) => Halt::Refuse(refusal.into(), decided_at),
        DocumentRefusal::Broken(reason) => failed(reason),
    }
}

/// Turns a refusal into another round, which begins when the document has no pending changes.
pub(super) fn again_if_refused(halt: Halt, document: Uid) -> Halt {
    match halt {
        Halt::Refuse(..) => Halt::NotNow(Kind::Document, document.0),
        other => other,
    }
}

pub(super) fn failed(reason: String) -> Halt {
    Halt::Undecided(Undecided::Failed(reason))
}
