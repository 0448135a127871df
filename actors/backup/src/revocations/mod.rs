//! Revocations and erasures that the archive has after a restored point.
//!
//! A restore repeats them as log entries of its own, before any node starts. These entries are the
//! [`crate::InheritedTail`] of the new lineage, so a later restore replays them too.
//!
//! This file finds them, `rules` decides what each means for the restored rows, and `entries` writes it.

mod card_spending;
mod entries;
mod new_cards;
mod rules;

use std::{
    collections::{BTreeMap, BTreeSet},
    sync::Arc,
    time::Duration,
};

use agora_domain::{
    AccountEvent, AccountId, AccountKind, Change, DocumentEvent, Uid,
    buyers::{Customer, CustomerIdentity, CustomerSession, CustomerStatus, Subscriber, SubscriberStatus},
    document::{DocumentBody, DocumentKind, DocumentRules},
    ledger::LedgerAccount,
    payments::{GiftCard, GiftCardSource},
    people::{Actor, ApiKey, AuditTopic, Session, Staff, StaffStatus},
    privacy::Erasure,
    time::Timestamp,
};
use agora_storage::{codec, snapshot::SnapshotHeader};
use schemars::JsonSchema;
use serde::Serialize;

use self::card_spending::CardMovement;
pub use self::entries::RepeatedRevocations;
use crate::{error::Result, repository::Repository, segment::ArchivedWrite};

/// Maximum number of revocations for each kind of documents, so that sessions cannot displace keys.
const PER_KIND_MAX: usize = 50_000;
/// Maximum number of remembered new objects. Revocations of further ones are listed, and have no effect.
const NEW_OBJECTS_MAX: usize = 2_000_000;

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, JsonSchema)]
#[serde(rename_all = "SCREAMING_SNAKE_CASE")]
#[schemars(inline)]
pub enum RevocationKind {
    KeyDeleted,
    Disabled,
    PasswordChanged,
    AccessChanged,
    SignedOut,
    IdentityRemoved,
    Erased,
    ConnectionDeleted,
    BalanceChanged,
    CardCreated,
}

/// A change that may have taken access, personal data or a gift card's money away, or that has created a gift card.
#[derive(Clone, Serialize, JsonSchema)]
#[schemars(inline)]
pub struct Revocation {
    /// `ACCESS_CHANGED` is any other change of a person. It is repeated only as far as it takes access away.
    pub kind: RevocationKind,
    /// The id of the key, member of staff, account, session, identity, gift card, subscriber,
    /// webhook, sink or identity provider.
    pub object_id: String,
    /// The actor, as in the audit trail.
    pub by: String,
    /// The name of the key or the person, if the caller may know it.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub object_name: Option<String>,
    /// The name of the actor, if the caller may know it.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub by_name: Option<String>,
    /// The time of the change.
    pub at: Timestamp,
    /// Set by the operator. It stays in the list, because later contents include its change.
    #[serde(skip)]
    pub is_skipped: bool,
    #[serde(skip)]
    actor: Actor,
    /// 0 for a movement, so that it cannot displace a disabled card.
    #[serde(skip)]
    document_kind: u16,
    #[serde(skip)]
    document: Uid,
    /// The content after the change. Empty if the document was removed.
    #[serde(skip)]
    body: Arc<str>,
    #[serde(skip)]
    movement: Option<CardMovement>,
}

impl Revocation {
    fn new(write: &ArchivedWrite, kind: RevocationKind, object_id: String, document: Uid) -> Self {
        Self {
            kind,
            object_id,
            by: write.actor.to_string(),
            object_name: None,
            by_name: None,
            at: Timestamp::clamped(write.time_ms),
            is_skipped: false,
            actor: write.actor,
            document_kind: 0,
            document,
            body: Arc::default(),
            movement: None,
        }
    }

    fn of_card(write: &ArchivedWrite, kind: RevocationKind, card: Uid) -> Self {
        let document_kind = if kind == RevocationKind::Disabled { GiftCard::KIND.number } else { 0 };
        Self { document_kind, ..Self::new(write, kind, format!("{}{card}", GiftCard::KIND.id_prefix), card) }
    }

    /// Returns the member of staff after the change, if it concerns one.
    pub fn staff(&self) -> Option<Staff> {
        Staff::parse(&self.body).ok()
    }
}

/// The revocations after a point, oldest first.
#[derive(Default)]
pub struct Revocations {
    pub list: Vec<Revocation>,
    /// Whether there may be more.
    pub is_partial: bool,
    counts: BTreeMap<u16, usize>,
    /// Objects that the restored shop does not have.
    new_objects: BTreeSet<Uid>,
    disabled_customers: BTreeSet<Uid>,
    /// The later gift cards. The creation of an imported one waits here until the card is used, because importing
    /// the file again is the better remedy.
    new_cards: BTreeMap<Uid, Option<Revocation>>,
}

impl Revocations {
    /// Reads the whole archive after a point. `progress` receives the time that it has reached.
    pub fn after(repository: &Repository, point: &SnapshotHeader, progress: &mut dyn FnMut(i64)) -> Result<Self> {
        // A store that is lost must not prevent the restore of a file.
        let mut found = Self { is_partial: repository.head().is_err(), ..Self::default() };
        if found.is_partial {
            return Ok(found);
        }

        let is_complete = repository.visit_after(point, Duration::MAX, &mut |write| {
            progress(write.time_ms);
            found.add(write);
        })?;
        found.is_partial |= !is_complete;
        Ok(found)
    }

    pub fn repeated(&self) -> impl Iterator<Item = &Revocation> {
        self.list.iter().filter(|one| !one.is_skipped)
    }

    /// Returns a hash of each beginning of the list, from the empty one, which has 0, to the whole.
    pub fn marks(&self) -> impl Iterator<Item = u128> + '_ {
        let marks = self.list.iter().scan(0_u128, |mark, one| {
            *mark = Uid::hash_of(&codec::encode(&(*mark, one.is_skipped, one.document, one.at.ms(), &*one.body))).0;
            Some(*mark)
        });
        std::iter::once(0).chain(marks)
    }

    pub(crate) fn add(&mut self, write: &ArchivedWrite) {
        let mut opened = None;
        for change in &write.changes {
            match change {
                Change::Account(id, AccountEvent::Created { kind: AccountKind::GiftCard, .. }) => opened = Some(*id),
                Change::Account(id, AccountEvent::Created { .. }) => self.note_new(id.0),
                Change::Account(id, event) if opened != Some(*id) => self.add_movement(write, *id, event),
                Change::Document(id, event) if event.kind() == GiftCard::KIND.number => {
                    self.add_card(write, *id, event)
                }
                // The restored shop ends old sessions and erases old guests itself, by its restored settings.
                Change::Document(id, event) if write.actor != Actor::Timer => self.add_event(write, *id, event),
                _ => {}
            }
        }
    }

    fn note_new(&mut self, id: Uid) {
        if self.new_objects.len() < NEW_OBJECTS_MAX {
            self.new_objects.insert(id);
        }
    }

    fn add_event(&mut self, write: &ArchivedWrite, document: Uid, event: &DocumentEvent) {
        let (event_type, body) = match event {
            DocumentEvent::Written { event_type, body, .. } => (event_type, Arc::clone(body)),
            DocumentEvent::Removed { event_type, .. } => (event_type, Arc::default()),
        };
        let document_kind = event.kind();
        let verb = event_type.rsplit('.').next().unwrap_or_default();
        let Some((kind, object_id)) = self.classify(document_kind, document, verb, &body) else { return };
        self.push(Revocation { document_kind, body, ..Revocation::new(write, kind, object_id, document) });
    }

    fn add_card(&mut self, write: &ArchivedWrite, id: Uid, event: &DocumentEvent) {
        let found = |kind| Revocation::of_card(write, kind, id);
        let DocumentEvent::Written { event_type, body, version, .. } = event else {
            if self.new_cards.remove(&id).flatten().is_some() {
                self.note_new(id);
            }
            self.push(found(RevocationKind::Disabled));
            return;
        };
        let Ok(card) = GiftCard::parse(body) else { return };

        let is_created = *version == 1;
        if is_created && self.new_cards.len() >= PER_KIND_MAX {
            self.is_partial = true;
        } else if is_created {
            self.new_cards.insert(id, None);
        }

        let gets_code = card.code_hash.is_some() && (is_created || event_type.ends_with(".activated"));
        if gets_code && self.new_cards.contains_key(&id) {
            let creation = Revocation { body: Arc::clone(body), ..found(RevocationKind::CardCreated) };
            if card.source == GiftCardSource::Imported {
                self.new_cards.insert(id, Some(creation));
            } else {
                self.push(creation);
            }
        }
        if card.disabled {
            self.push(found(RevocationKind::Disabled));
        }
    }

    fn add_movement(&mut self, write: &ArchivedWrite, card: AccountId, event: &AccountEvent) {
        let posts_to = |wanted: LedgerAccount| write.legs.iter().any(|leg| leg.account == wanted);
        let Some(amount) = event.balance_change().filter(|_| posts_to(LedgerAccount::GiftCard(card))) else { return };
        let found = |kind| Revocation::of_card(write, kind, card.0);
        let order = if let AccountEvent::Paid { order, .. } | AccountEvent::Refunded { order, .. } = event {
            Some(*order)
        } else {
            None
        };

        if order.is_some() || posts_to(LedgerAccount::GiftCardFunding) || self.new_cards.contains_key(&card.0) {
            let movement = Some(CardMovement { minor: amount.minor, order });
            self.push(Revocation { movement, ..found(RevocationKind::BalanceChanged) });
        } else if amount.minor < 0 {
            // Its sale was refunded. That takes the money when staff record it again.
            self.push(found(RevocationKind::Disabled));
        }
    }

    fn push(&mut self, found: Revocation) {
        if self.new_objects.contains(&found.document) {
            return;
        }
        if let Some(creation) = self.new_cards.get_mut(&found.document).and_then(Option::take) {
            self.push(creation);
        }

        // `new_cards` limits the creations, so that they displace no payment of an older card.
        let is_counted = found.kind != RevocationKind::CardCreated;
        let count = self.counts.entry(found.document_kind).or_default();
        *count += usize::from(is_counted);
        if is_counted && *count > PER_KIND_MAX {
            self.is_partial = true;
            return;
        }

        self.list.push(found);
    }

    /// Returns the meaning of an event and the id of its object, if it may be a revocation.
    fn classify(&mut self, kind: u16, id: Uid, verb: &str, body: &str) -> Option<(RevocationKind, String)> {
        const CREDENTIALS: [(&DocumentKind, RevocationKind); 5] = [
            (&ApiKey::KIND, RevocationKind::KeyDeleted),
            (&Session::KIND, RevocationKind::SignedOut),
            (&CustomerSession::KIND, RevocationKind::SignedOut),
            (&CustomerIdentity::KIND, RevocationKind::IdentityRemoved),
            (&Staff::KIND, RevocationKind::AccessChanged),
        ];
        if kind == Erasure::KIND.number && verb == "created" {
            return Some((RevocationKind::Erased, Erasure::parse(body).ok()?.customer_id.to_string()));
        }
        if kind == Subscriber::KIND.number {
            let has_left = Subscriber::parse(body).ok()?.status == SubscriberStatus::Unsubscribed;
            return has_left.then(|| (RevocationKind::Disabled, format!("{}{id}", Subscriber::KIND.id_prefix)));
        }
        if kind == Customer::KIND.number {
            return Some((self.classify_customer(id, verb, body)?, AccountId(id).to_string()));
        }

        let connection = || {
            let rules = DocumentRules::find(kind).filter(|rules| rules.kind.audit_topic == AuditTopic::Access)?;
            Some((&rules.kind, RevocationKind::ConnectionDeleted))
        };
        let listed = CREDENTIALS.into_iter().find(|(credential, _)| credential.number == kind);
        let (credential, usual) = listed.or_else(connection)?;
        let meaning = match verb {
            "created" => {
                self.note_new(id);
                return None;
            }
            "deleted" | "revoked" => usual,
            _ if kind != Staff::KIND.number => return None,
            "password_changed" => RevocationKind::PasswordChanged,
            "signed_out" => RevocationKind::SignedOut,
            "changed" if Staff::parse(body).ok()?.status == StaffStatus::Disabled => RevocationKind::Disabled,
            _ => usual,
        };
        Some((meaning, format!("{}{id}", credential.id_prefix)))
    }

    fn classify_customer(&mut self, id: Uid, verb: &str, body: &str) -> Option<RevocationKind> {
        let customer = Customer::parse(body).ok().filter(|customer| customer.erased_at.is_none())?;
        match (verb, customer.status) {
            ("password_changed", _) => Some(RevocationKind::PasswordChanged),
            ("signed_out", _) => Some(RevocationKind::SignedOut),
            (_, CustomerStatus::Active) => self.disabled_customers.remove(&id).then_some(RevocationKind::AccessChanged),
            (_, CustomerStatus::Disabled) => {
                if self.disabled_customers.len() < PER_KIND_MAX {
                    self.disabled_customers.insert(id);
                }
                Some(RevocationKind::Disabled)
            }
        }
    }
}
