//! The flow for documents of all kinds. A kind whose changes also move money or stock needs a flow
//! of its own.
//!
//! Everything that a document names is held with `Use` while the request is decided: it exists, and
//! it does not change or disappear before the transaction is in the journal. The opposite direction
//! cannot be held, because nobody knows which documents are about to name this one. So a removal
//! first takes the exclusive grant, which waits for all requests that use the document, then waits
//! until their transactions are applied, and then reads the lists of the documents that name it.

use std::sync::Arc;

use agora_domain::{
    Change, ClaimCommand, ClaimId, Document, DocumentCommand, DocumentEvent, Entity, Kind, Rejection, Uid,
    claim::ClaimRefusal,
    document::{
        CodedRefusal, DocumentBody, DocumentList, DocumentRequest, DocumentRules, ListKey, ListLimit,
        kinds::DocumentLinks, state::parse_body,
    },
    transaction::Outcome,
};

use crate::{
    checkout::{Checkout, Decided, FlowResult, Halt, granted},
    document_lists::documents_in,
    flows::{
        document_grants::{again_if_refused, ask_document, failed, journal_applied, links, refused, use_document},
        pictures::hold_new_pictures,
        tree::hold_ancestors,
    },
    grant::{Grant, numbers_of},
    ids::claim_id,
};

/// Decides a request for one document.
pub(super) async fn request(checkout: &Checkout<'_>, request: &DocumentRequest) -> FlowResult<Decided> {
    let id = request.id.unwrap_or_else(|| checkout.ids.next(checkout.now_ms, checkout.reign));
    let mut decided = Decided::nothing(Outcome::Document(id), 0);
    write(checkout, id, request, Vec::new(), &mut decided).await?;
    Ok(decided)
}

/// Decides requests for different documents as one transaction. Its outcome is that of the first.
pub(super) async fn together(checkout: &Checkout<'_>, requests: &[DocumentRequest]) -> FlowResult<Decided> {
    let (first, others) = requests.split_first().ok_or_else(|| failed("there is no document to write".to_owned()))?;
    let mut decided = request(checkout, first).await?;
    let outcome = decided.outcome.clone();
    for other in others {
        let id = other.id.unwrap_or_else(|| checkout.ids.next(checkout.now_ms, checkout.reign));
        write_also(checkout, id, other, &mut decided).await?;
    }
    decided.outcome = outcome;
    Ok(decided)
}

/// Adds the change of one document to a transaction. `own` contains the numbers of the grants of
/// this document that the transaction already holds. Without them, it must not hold any grants.
pub(super) async fn write(
    checkout: &Checkout<'_>,
    id: Uid,
    request: &DocumentRequest,
    own: Vec<u64>,
    decided: &mut Decided,
) -> FlowResult<()> {
    let may_wait = own.is_empty();
    change_document(checkout, id, request, own, may_wait, decided).await
}

/// Adds the change of one document to a transaction that holds grants, so it never waits. A
/// transaction can change each document only once.
pub(super) async fn write_also(
    checkout: &Checkout<'_>,
    id: Uid,
    request: &DocumentRequest,
    decided: &mut Decided,
) -> FlowResult<()> {
    let own = numbers_of(&decided.grants.documents, id.0);
    change_document(checkout, id, request, own, false, decided).await
}

/// Adds an action of a document to a transaction that holds grants.
pub(super) async fn perform<T: DocumentBody>(
    checkout: &Checkout<'_>,
    id: Uid,
    action: &T::Action,
    decided: &mut Decided,
) -> FlowResult<()> {
    write_also(checkout, id, &DocumentRequest::perform::<T>(id, action), decided).await
}

/// Returns a document without changes in flight, and its version. Keeps no grant.
pub(super) async fn read<T: DocumentBody>(checkout: &Checkout<'_>, id: Uid) -> FlowResult<(T, u64)> {
    content_of(&use_document(checkout, T::KIND.number, id).await?)
}

fn content_of<T: DocumentBody>(grant: &Grant<Document>) -> FlowResult<(T, u64)> {
    let missing = || failed(format!("{} {} has no content", T::KIND.name, Uid(grant.id)));
    let document = grant.terms.as_ref().ok_or_else(missing)?;
    Ok((document.read()?, document.version))
}

/// Adds an action that `version` of a document is known to accept. If the document has changed
/// since, the request begins again.
pub(super) async fn perform_on<T: DocumentBody>(
    checkout: &Checkout<'_>,
    id: Uid,
    version: u64,
    action: &T::Action,
    decided: &mut Decided,
) -> FlowResult<()> {
    let request = DocumentRequest::perform::<T>(id, action).if_version(version);
    write_also(checkout, id, &request, decided).await.map_err(|halt| again_if_refused(halt, id))
}

/// Begins a transaction with an action of an existing document. Also returns its previous content,
/// from which the caller derives the other changes.
pub(super) async fn begin_with<T: DocumentBody>(
    checkout: &Checkout<'_>,
    id: Uid,
    if_version: Option<u64>,
    action: &T::Action,
) -> FlowResult<(T, Decided)> {
    begin(checkout, &DocumentRequest::perform::<T>(id, action).if_version(if_version)).await
}

/// Begins a transaction like [`begin_with`], with any change of an existing document.
pub(super) async fn begin<T: DocumentBody>(
    checkout: &Checkout<'_>,
    change: &DocumentRequest,
) -> FlowResult<(T, Decided)> {
    let decided = request(checkout, change).await?;
    Ok((content_of(&decided.grants.documents[0])?.0, decided))
}

/// Adds a new document to a transaction. No other request may know `id`.
pub(super) async fn create<T: DocumentBody>(
    checkout: &Checkout<'_>,
    id: Uid,
    body: &T,
    decided: &mut Decided,
) -> FlowResult<()> {
    write_also(checkout, id, &DocumentRequest::create(body), decided).await
}

/// Returns id and new content, if the transaction ends by writing a document of kind `T`.
pub(super) fn written<T: DocumentBody>(decided: &Decided) -> FlowResult<Option<(Uid, T)>> {
    let Some(Change::Document(id, event)) = decided.changes.last() else { return Ok(None) };
    match event.as_ref() {
        DocumentEvent::Written { kind, body, .. } if *kind == T::KIND.number => Ok(Some((*id, parse_body(*id, body)?))),
        _ => Ok(None),
    }
}

/// Whether the transaction changes a document, and so cannot change it again.
pub(super) fn is_changed_in(decided: &Decided, id: Uid) -> bool {
    decided.changes.iter().any(|change| matches!(change, Change::Document(changed, _) if *changed == id))
}

/// Returns a document as the transaction has left it so far.
pub(super) fn present<T: DocumentBody>(checkout: &Checkout<'_>, id: Uid, decided: &Decided) -> FlowResult<Option<T>> {
    match all_written::<T>(decided)?.into_iter().find(|(written, _)| *written == id) {
        Some((_, content)) => Ok(Some(content)),
        None => Ok(checkout.view()?.content(id)?),
    }
}

/// Returns id and new content of all documents of kind `T` that the transaction writes.
pub(super) fn all_written<T: DocumentBody>(decided: &Decided) -> FlowResult<Vec<(Uid, T)>> {
    let mut found = Vec::new();
    for change in &decided.changes {
        if let Change::Document(id, event) = change
            && let DocumentEvent::Written { kind, body, .. } = event.as_ref()
            && *kind == T::KIND.number
        {
            found.push((*id, parse_body(*id, body)?));
        }
    }
    Ok(found)
}

async fn change_document(
    checkout: &Checkout<'_>,
    id: Uid,
    request: &DocumentRequest,
    own: Vec<u64>,
    may_wait: bool,
    decided: &mut Decided,
) -> FlowResult<()> {
    let rules = DocumentRules::find(request.kind)
        .ok_or_else(|| failed(format!("there are no documents of kind {}", request.kind)))?;
    let command = DocumentCommand::Request { id, now_ms: checkout.now_ms, request: request.clone() };
    let mut old_body = None;
    let (before, events) = if request.id.is_some() {
        let grant = ask_document(checkout, id, command, own, may_wait).await?;
        let before = grant.terms.as_ref().map_or(Ok(DocumentLinks::default()), |document| links(rules, document));
        let events = grant.events.clone();
        old_body = grant.terms.as_ref().map(|document| Arc::clone(&document.body));
        decided.grants.documents.push(grant);
        (before?, events)
    } else {
        // No other request can know the new id, so no grant is needed.
        (DocumentLinks::default(), Document::decide(None, &command).map_err(|refusal| refused(refusal, 0))?)
    };
    for event in events {
        let after = match &event {
            DocumentEvent::Written { body, .. } => {
                hold_new_pictures(checkout, &rules.kind, old_body.as_deref().unwrap_or_default(), body, decided)
                    .await?;
                rules.links(body).map_err(|error| failed(error.to_string()))?
            }
            DocumentEvent::Removed { .. } => {
                check_unused(checkout, rules, id).await?;
                decided.outcome = Outcome::DocumentRemoved(id);
                DocumentLinks::default()
            }
        };
        for reference in after.references.iter().filter(|reference| !before.references.contains(reference)) {
            if reference.kind == request.kind {
                let above = hold_ancestors(checkout, rules, id, request.id.is_none(), reference.id).await?;
                decided.grants.documents.extend(above);
            } else if !is_written_in(decided, reference.kind, reference.id) {
                decided.grants.documents.push(use_document(checkout, reference.kind, reference.id).await?);
            }
        }
        if before.code != after.code {
            let realm = rules.kind.code_realm();
            if let Some(code) = &before.code {
                release_name(checkout, &realm, code, id, decided).await?;
            }
            if let Some(code) = &after.code {
                let taken = |owner| CodedRefusal::code_taken(rules.kind.name, code, &rules.id_text(owner)).into();
                take_name(checkout, &realm, code, id, taken, decided).await?;
            }
        }
        if let (Some(limit), DocumentEvent::Written { version: 1, keys, .. }) = (rules.limit, &event) {
            Box::pin(hold_room(checkout, request.kind, keys, limit, decided)).await?;
        }
        decided.changes.push(Change::Document(id, Box::new(event)));
    }
    Ok(())
}

/// Checks that the lists of a new document have room for it, and keeps other requests from taking
/// that room before the transaction is in the journal.
async fn hold_room(
    checkout: &Checkout<'_>,
    kind: u16,
    keys: &[ListKey],
    limit: ListLimit,
    decided: &mut Decided,
) -> FlowResult<()> {
    const REALM: &str = "document_list";
    let Some(key) = keys.iter().copied().find(|key| key.list == limit.list) else { return Ok(()) };

    // The release of a name that has no owner writes nothing, but is granted to one request at a time.
    let name = format!("{kind}/{}", key.value);
    let is_held = !numbers_of(&decided.grants.claims, claim_id(REALM, &name).0.0).is_empty();
    if !is_held {
        release_name(checkout, REALM, &name, Uid(0), decided).await?;
        journal_applied(checkout).await?;
    }

    let view = checkout.rows.view()?;
    let mut count = decided.changes.iter().filter(|change| creates_in(change, DocumentList { kind, key })).count();
    for stored in documents_in(view.as_ref(), DocumentList { kind, key }).take(limit.count_max) {
        stored?;
        count += 1;
    }
    if count >= limit.count_max {
        return Err(Halt::Refuse(CodedRefusal::limit(limit.what, limit.count_max).into(), view.applied()));
    }
    Ok(())
}

fn creates_in(change: &Change, list: DocumentList) -> bool {
    let Change::Document(_, event) = change else { return false };
    matches!(event.as_ref(), DocumentEvent::Written { kind, version: 1, keys, .. }
        if *kind == list.kind && keys.contains(&list.key))
}

/// Whether a transaction writes a document. It then holds it already, or has created it.
fn is_written_in(decided: &Decided, kind: u16, id: Uid) -> bool {
    decided.changes.iter().any(|change| {
        matches!(change, Change::Document(written, event)
            if *written == id && event.kind() == kind && matches!(**event, DocumentEvent::Written { .. }))
    })
}

/// Takes a name in a realm. `taken` returns the rejection if it has another owner.
pub(super) async fn take_name(
    checkout: &Checkout<'_>,
    realm: &str,
    name: &str,
    owner: Uid,
    taken: impl FnOnce(Uid) -> Rejection,
    decided: &mut Decided,
) -> FlowResult<()> {
    let command = ClaimCommand::Take { name: format!("{realm}:{name}"), owner };
    change_claim(checkout, claim_id(realm, name), command, taken, decided).await
}

/// Releases a name in a realm, so that another owner can take it.
pub(super) async fn release_name(
    checkout: &Checkout<'_>,
    realm: &str,
    name: &str,
    owner: Uid,
    decided: &mut Decided,
) -> FlowResult<()> {
    let command = ClaimCommand::Release { name: format!("{realm}:{name}"), owner };
    // A claim never refuses to be released.
    let refused = |owner: Uid| CodedRefusal::code_taken(realm, name, &owner.to_string()).into();
    change_claim(checkout, claim_id(realm, name), command, refused, decided).await
}

/// Takes a name from the owner that it has in the rows. If it has another one by now, the request
/// begins again.
pub(super) async fn pass_name(
    checkout: &Checkout<'_>,
    realm: &str,
    name: &str,
    from: Option<Uid>,
    owner: Uid,
    decided: &mut Decided,
) -> FlowResult<()> {
    let (claim, command) = (claim_id(realm, name), ClaimCommand::Pass { name: format!("{realm}:{name}"), from, owner });
    let refused = |owner: Uid| CodedRefusal::code_taken(realm, name, &owner.to_string()).into();
    match change_claim(checkout, claim, command, refused, decided).await {
        Err(Halt::Refuse(..)) => Err(Halt::NotNow(Kind::Claim, claim.0.0)),
        other => other,
    }
}

async fn change_claim(
    checkout: &Checkout<'_>,
    claim: ClaimId,
    command: ClaimCommand,
    refused: impl FnOnce(Uid) -> Rejection,
    decided: &mut Decided,
) -> FlowResult<()> {
    let asked = checkout.hosts.claims.ask(checkout.asker(), claim.0.0, command, Vec::new(), false);
    let grant = granted(claim.0.0, asked, |ClaimRefusal::Taken { owner }| refused(owner)).await?;
    decided.changes.extend(grant.events.iter().map(|event| Change::Claim(claim, event.clone())));
    decided.grants.claims.push(grant);
    Ok(())
}

/// Checks that no document names the one that is removed. The caller must hold its exclusive grant.
async fn check_unused(checkout: &Checkout<'_>, rules: &DocumentRules, id: Uid) -> FlowResult<()> {
    let lists = rules.referrers(id);
    if lists.is_empty() {
        return Ok(());
    }
    // This is no wait for an entity: whatever is in the journal does not depend on any grant.
    journal_applied(checkout).await?;
    let view = checkout.rows.view()?;
    for list in lists {
        let Some(user) = documents_in(view.as_ref(), list).next() else { continue };
        let user = user.map_err(|error| failed(error.to_string()))?;
        let user = DocumentRules::find(list.kind).map_or_else(|| user.to_string(), |rules| rules.id_text(user));
        let refusal = CodedRefusal::in_use(rules.kind.name, &rules.id_text(id), &user);
        return Err(Halt::Refuse(refusal.into(), view.applied()));
    }
    Ok(())
}
