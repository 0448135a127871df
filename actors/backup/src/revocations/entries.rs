//! Applies revocations to restored rows as log entries. These depend on no clock and no host, so all
//! nodes get equal rows.

use std::collections::BTreeMap;

use agora_actors::ReadView;
use agora_apply::{Machine, TransactionResult};
use agora_domain::{
    AUDIT_LEVEL, Change, ClaimEvent, Document, DocumentCommand, DocumentEvent, Entity, Transaction,
    claim::claim_id,
    document::{DocumentRequest, DocumentRules, kinds::required_level},
    ledger::Leg,
    people::{Actor, Origin},
    transaction::Outcome,
};
use agora_storage::{
    LogPosition, Rows, StateHeader, codec,
    entry::{EntryBuilder, EntryHeader, EntryKind},
};
use bytes::Bytes;

use super::{
    Revocation, RevocationKind, Revocations,
    card_spending::{CardCorrection, CardSpending},
    new_cards::{opening, revived_card},
    rules::{RepeatedWrite, RevocationRules},
};
use crate::{
    error::{ArchiveError, Result},
    origin::InheritedTail,
};

pub struct RepeatedRevocations {
    pub state: StateHeader,
    pub tail: InheritedTail,
    /// Texts for the operator, by the id of their object.
    pub results: BTreeMap<String, String>,
}

impl Revocations {
    /// Applies exactly one entry for each revocation, also if it has no effect, because a restore must
    /// know its last index before it has any rows.
    pub fn repeat(&self, rows: &dyn Rows, term: u64) -> Result<RepeatedRevocations> {
        let mut machine = Machine::open(rows).map_err(ArchiveError::failed)?;
        let mut rules = RevocationRules::new(ReadView::of(rows)?);
        let mut spending = CardSpending::default();
        let mut tail = InheritedTail::default();

        for lost in &self.list {
            let view = ReadView::of(rows)?;
            let mut changes = changes_of(&view, rules.decide(&view, lost)?)?.unwrap_or_else(|| {
                let advice = "NOT REPEATED at this feature level: finish the upgrade, and repeat it by hand";
                rules.results.insert(lost.object_id.clone(), advice.to_owned());
                Vec::new()
            });

            let mut legs = Vec::new();
            if let Some(correction) = correct_card(&view, lost, !changes.is_empty(), &mut spending)? {
                changes.extend(correction.changes);
                legs = correction.legs;
            }

            let at = LogPosition { index: rows.applied() + 1, term };
            let entry = entry_of(changes, legs, machine.state(), term, lost.at.ms());
            let results = machine.apply_entry(rows, at, &entry).map_err(ArchiveError::failed)?.results;
            if !matches!(results[..], [TransactionResult::Applied(_)]) {
                return Err(ArchiveError::Failed(format!("{}: {results:?}", lost.object_id)));
            }
            tail.0.push_back((at.index, term, entry.to_vec()));
        }

        spending.report(&ReadView::of(rows)?, &mut rules.results)?;
        Ok(RepeatedRevocations { state: machine.state().clone(), tail, results: rules.results })
    }
}

/// Returns what happens to the money of a gift card. `is_written` is whether the entry writes a document.
fn correct_card(
    view: &ReadView,
    lost: &Revocation,
    is_written: bool,
    spending: &mut CardSpending,
) -> Result<Option<CardCorrection>> {
    if is_written
        && lost.kind == RevocationKind::CardCreated
        && let Some(card) = revived_card(view, &lost.body)?
    {
        spending.add_new(lost.document, card.amount);
        return Ok(Some(opening(lost.document, &card)));
    }

    let movement = lost.movement.filter(|_| !lost.is_skipped);
    movement.map_or(Ok(None), |movement| spending.follow(view, lost.document, movement))
}

/// Returns `None` if the feature level of the rows is too low for one of the writes.
fn changes_of(view: &ReadView, writes: Vec<RepeatedWrite>) -> Result<Option<Vec<Change>>> {
    let mut changes = Vec::new();
    for (kind, id, operation) in writes {
        let request = DocumentRequest::of_kind(kind, Some(id), operation);
        if required_level(&request) > view.state().feature_level {
            return Ok(None);
        }

        let document = view.document_of_any_kind(id)?;
        let command = DocumentCommand::Request { id, now_ms: view.state().log_time_ms, request };
        let events = Document::decide(document.as_ref(), &command);
        for event in events.map_err(|refusal| ArchiveError::Failed(format!("{refusal:?}")))? {
            if let Some(document) = &document {
                changes.extend(released_code(view, document, &event)?);
            }
            changes.push(Change::Document(id, Box::new(event)));
        }
    }
    Ok(Some(changes))
}

/// Frees the e-mail address or the number that a document loses. No revocation gives it another.
fn released_code(view: &ReadView, document: &Document, event: &DocumentEvent) -> Result<Option<Change>> {
    let Some(rules) = DocumentRules::find(document.kind) else { return Ok(None) };
    let code_in = |body: &str| rules.links(body).ok()?.code;
    let keeps_code = matches!(event, DocumentEvent::Written { body, .. } if code_in(body).is_some());
    let Some(code) = code_in(&document.body).filter(|_| !keeps_code) else { return Ok(None) };

    let id = claim_id(&rules.kind.code_realm(), &code);
    let claim = view.claim_by_id(id)?.filter(|claim| claim.owner == document.id);
    Ok(claim.map(|claim| Change::Claim(id, ClaimEvent::Released { name: claim.name, owner: claim.owner })))
}

fn entry_of(changes: Vec<Change>, legs: Vec<Leg>, state: &StateHeader, term: u64, time_ms: i64) -> Bytes {
    let is_audited = state.feature_level >= AUDIT_LEVEL && !changes.is_empty();
    let trace = u128::from(time_ms.unsigned_abs());
    let transaction = Transaction { key: None, trace, decided_at: 0, changes, legs, outcome: Outcome::None };
    let mut bytes = codec::encode(&transaction);
    if is_audited {
        bytes.extend(codec::encode(&Origin { actor: Actor::Shop, address: None }));
    }

    let mut entry = EntryBuilder::new();
    entry.push(&bytes);
    entry.finish(EntryHeader {
        kind: EntryKind::Transactions,
        reign: state.reign,
        term,
        node: 0,
        sequence: 0,
        log_time_ms: time_ms.max(state.log_time_ms),
        feature_level: state.feature_level,
        count: 1,
    })
}
