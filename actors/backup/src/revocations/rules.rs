//! Decides what a revocation changes in the restored rows.
//!
//! An intruder may have written the lost history. So nobody gets rights beyond those at the restored
//! point, no password holds that somebody else has set, and one owner always remains.

use std::collections::{BTreeMap, BTreeSet};

use agora_actors::ReadView;
use agora_domain::{
    AccountId, Uid,
    buyers::{Customer, CustomerAction, CustomerIdentity, CustomerStatus, Registration, Subscriber},
    document::{DocumentBody, DocumentOperation, ListKey, to_json},
    id::PrefixedId,
    payments::GiftCard,
    people::{Actor, ApiKey, Role, Staff, StaffStatus},
    privacy::Erasure,
};
use serde_json::{Map, Value};

use super::{Revocation, RevocationKind, new_cards::revived_card};
use crate::error::{ArchiveError, Result};

/// The kind and the id of a document, and its change.
pub type RepeatedWrite = (u16, Uid, DocumentOperation);

type Fields = Map<String, Value>;

pub struct RevocationRules {
    point: ReadView,
    /// The last lost content of each person, and the same without the skipped changes.
    histories: BTreeMap<Uid, (Fields, Fields)>,
    /// People whose account somebody else may have taken over.
    doubtful: BTreeSet<Uid>,
    /// Owners who have kept access that the lost history took away.
    spared: BTreeSet<Uid>,
    /// Texts for the operator, by the id of their object.
    pub results: BTreeMap<String, String>,
}

impl RevocationRules {
    pub fn new(point: ReadView) -> Self {
        Self {
            point,
            histories: BTreeMap::new(),
            doubtful: BTreeSet::new(),
            spared: BTreeSet::new(),
            results: BTreeMap::new(),
        }
    }

    /// Returns the writes for `view`, which has all earlier revocations.
    pub fn decide(&mut self, view: &ReadView, lost: &Revocation) -> Result<Vec<RepeatedWrite>> {
        match lost.document_kind {
            kind if kind == Staff::KIND.number => self.restrict_staff(view, lost),
            kind if kind == Customer::KIND.number => self.restrict_customer(view, lost),
            _ if lost.is_skipped || lost.movement.is_some() => Ok(Vec::new()),
            _ if lost.kind == RevocationKind::CardCreated => {
                revived_card(view, &lost.body)?.iter().map(|card| put(lost.document, card)).collect()
            }
            kind if kind == Erasure::KIND.number => self.erase(view, lost),
            kind if kind == GiftCard::KIND.number => self.disable_card(view, lost),
            kind if kind == Subscriber::KIND.number => self.unsubscribe(view, lost),
            _ => self.remove(view, lost),
        }
    }

    fn disable_card(&mut self, view: &ReadView, lost: &Revocation) -> Result<Vec<RepeatedWrite>> {
        let Some(card) = view.content::<GiftCard>(lost.document)? else { return Ok(Vec::new()) };
        self.report(lost, "gift card", &[(true, "disabled")]);
        Ok(vec![put(lost.document, &GiftCard { disabled: true, ..card })?])
    }

    /// An address that the restored shop does not know is not added, because no erasure would find it.
    fn unsubscribe(&mut self, view: &ReadView, lost: &Revocation) -> Result<Vec<RepeatedWrite>> {
        let later = Subscriber::parse(&lost.body).map_err(ArchiveError::failed)?;
        let stored = view.latest::<Subscriber>(Subscriber::with_email(&later.email))?.map(|(id, _)| id);
        let has_account = view.document_by_code::<Customer>(&Registration::Registered.code(&later.email))?.is_some()
            || view.guest_with(&later.email)?.is_some();
        let Some(id) = stored.or(has_account.then_some(lost.document)) else { return Ok(Vec::new()) };

        self.report(lost, "subscriber", &[(true, "unsubscribed")]);
        Ok(vec![put(id, &later)?])
    }

    fn remove(&mut self, view: &ReadView, lost: &Revocation) -> Result<Vec<RepeatedWrite>> {
        let Some(document) = view.document_of_kind(lost.document_kind, lost.document)? else { return Ok(Vec::new()) };
        let mut writes = vec![(document.kind, document.id, DocumentOperation::Remove)];

        if let Ok(key) = document.read::<ApiKey>() {
            self.report(lost, &key.name, &[(true, "deleted")]);
        }
        if lost.kind == RevocationKind::ConnectionDeleted {
            self.report(lost, "connection", &[(true, "deleted; add its successor again, if it had one")]);
        }
        if let Ok(CustomerIdentity { customer_id, .. }) = document.read()
            && open_customer(view, customer_id)?.is_some()
        {
            let own = view.document_ids::<CustomerIdentity>(CustomerIdentity::of_customer(customer_id), None, false);
            writes.push(perform(customer_id, &CustomerAction::Unlink { count: own.count().saturating_sub(1) })?);
        }
        Ok(writes)
    }

    /// Closes the account. The leader's job erases the rest, and waits while there is open business.
    fn erase(&mut self, view: &ReadView, lost: &Revocation) -> Result<Vec<RepeatedWrite>> {
        let erasure = Erasure::parse(&lost.body).map_err(ArchiveError::failed)?;
        let account = erasure.customer_id;
        if view.account(account)?.is_none() || view.content::<Erasure>(lost.document)?.is_some() {
            return Ok(Vec::new());
        }

        self.report(lost, "customer", &[(true, "erased, as soon as no order or balance is open")]);
        let request = put(lost.document, &erasure)?;
        let is_shared_guest = erasure.last_order_at.is_some();
        if is_shared_guest {
            return Ok(vec![request]);
        }

        let action = CustomerAction::Erase { at: lost.at };
        if view.content::<Customer>(account.0)?.is_some() {
            return Ok(vec![request, perform(account, &action)?]);
        }
        let erased = Customer::of_account(account).perform(action);
        let (erased, _) = erased.map_err(|refusal| ArchiveError::Failed(format!("{refusal:?}")))?;
        Ok(vec![request, put(account.0, &erased)?])
    }

    /// Returns a person after a lost change, as if the skipped ones had not happened. Returns `None` if
    /// this one is skipped.
    fn follow<T: DocumentBody>(&mut self, original: &T, lost: &Revocation) -> Result<Option<T>> {
        let fields = |body: &str| serde_json::from_str::<Fields>(body).map_err(ArchiveError::failed);
        let original = fields(&to_json(original).map_err(ArchiveError::failed)?)?;
        let later = fields(&lost.body)?;

        let id = lost.document;
        let is_by_self = [Actor::Staff(id), Actor::Customer(AccountId(id))].contains(&lost.actor);
        let is_trusted = is_by_self && later.get("email") == original.get("email");
        if lost.kind == RevocationKind::PasswordChanged && !is_trusted {
            self.doubtful.insert(id);
        }

        let (last, wanted) = self.histories.entry(id).or_insert_with(|| (original.clone(), original));
        let before = std::mem::replace(last, later.clone());
        if lost.is_skipped {
            return Ok(None);
        }

        wanted.retain(|name, _| later.contains_key(name) || !before.contains_key(name));
        wanted.extend(later.into_iter().filter(|(name, value)| before.get(name) != Some(value)));
        T::parse(&Value::Object(wanted.clone()).to_string()).map(Some).map_err(ArchiveError::failed)
    }

    fn restrict_customer(&mut self, view: &ReadView, lost: &Revocation) -> Result<Vec<RepeatedWrite>> {
        let id = lost.document;
        let both = open_customer(&self.point, AccountId(id))?.zip(open_customer(view, AccountId(id))?);
        let Some((original, mut next)) = both else { return Ok(Vec::new()) };
        let Some(later) = self.follow(&original, lost)? else { return Ok(Vec::new()) };

        next.sign_in_epoch = original.sign_in_epoch.wrapping_add(1);
        if lost.kind == RevocationKind::PasswordChanged {
            next.password_hash = later.password_hash.filter(|_| !self.doubtful.contains(&id));
            next.new_email = None;
        } else if original.status == CustomerStatus::Active {
            next.status = later.status;
        }

        let has_lost_password = original.password_hash.is_some() && next.password_hash.is_none();
        let facts = [(next.status != original.status, "disabled"), (has_lost_password, "needs a new password")];
        self.report(lost, "customer", &facts);
        Ok(vec![put(id, &next)?])
    }

    fn restrict_staff(&mut self, view: &ReadView, lost: &Revocation) -> Result<Vec<RepeatedWrite>> {
        let id = lost.document;
        let both = self.point.content::<Staff>(id)?.zip(view.content::<Staff>(id)?);
        let Some((original, present)) = both else { return Ok(Vec::new()) };
        let Some(later) = self.follow(&original, lost)? else { return Ok(Vec::new()) };

        let mut next = present.clone();
        next.identities.retain(|identity| later.identities.contains(identity));
        if later.sign_in_epoch != original.sign_in_epoch {
            next.sign_in_epoch = original.sign_in_epoch.wrapping_add(1);
        }
        if lost.kind == RevocationKind::PasswordChanged {
            next.needs_password = self.doubtful.contains(&id);
            next.password_hash = if next.needs_password { String::new() } else { later.password_hash.clone() };
        } else {
            next = with_lesser_rights(next, &original, &later);
        }

        if is_usable_owner(&present) && !is_usable_owner(&next) && !has_other_owner(view, id)? {
            self.spared.insert(id);
            next = Staff { sign_in_epoch: original.sign_in_epoch.wrapping_add(1), ..present.clone() };
        }

        let has_other_password = next.password_hash != original.password_hash;
        let facts = [
            (self.spared.contains(&id), "KEEPS ACCESS as the last owner: run `agora owner reset-password`"),
            (next.status != original.status, "disabled"),
            (!covers(&next, &original), "has fewer rights"),
            (has_other_password && next.needs_password, "needs a new password"),
            (has_other_password && !next.needs_password, "has the password that this account chose last"),
            (later.has_second_factor && !next.has_second_factor, "must add the second factor again"),
            (!later.has_second_factor && next.has_second_factor, "has the removed second factor again"),
            (later.email != next.email, "signs in with this earlier address"),
            (next.sign_in_epoch != original.sign_in_epoch, "signed out"),
        ];
        self.report(lost, &original.email, &facts);
        if next == present { Ok(Vec::new()) } else { Ok(vec![put(id, &next)?]) }
    }

    /// Replaces the result for an object by those facts that hold.
    fn report(&mut self, lost: &Revocation, name: &str, facts: &[(bool, &str)]) {
        let texts: Vec<&str> = facts.iter().filter(|(holds, _)| *holds).map(|(_, text)| *text).collect();
        if texts.is_empty() {
            self.results.remove(&lost.object_id);
        } else {
            self.results.insert(lost.object_id.clone(), format!("{name}: {}", texts.join("; ")));
        }
    }
}

/// Returns the customer of an account that exists and is not erased.
fn open_customer(view: &ReadView, id: AccountId) -> Result<Option<Customer>> {
    let plain = view.account(id)?.map(|_| Customer::of_account(id));
    Ok(view.content::<Customer>(id.0)?.or(plain).filter(|customer| customer.erased_at.is_none()))
}

/// Whether `wide` may do everything that `narrow` may.
fn covers(wide: &Staff, narrow: &Staff) -> bool {
    wide.granted().include(narrow.granted())
        && (wide.account_id.is_none() || wide.account_id == narrow.account_id)
        && (wide.report_scope.is_none() || wide.report_scope == narrow.report_scope)
}

/// If neither state has the lesser rights, the member is disabled until an owner decides.
fn with_lesser_rights(member: Staff, original: &Staff, later: &Staff) -> Staff {
    let lesser = if covers(original, later) { later } else { original };
    let were_active = original.status == StaffStatus::Active && later.status == StaffStatus::Active;
    Staff {
        status: if were_active && covers(later, lesser) { StaffStatus::Active } else { StaffStatus::Disabled },
        role: lesser.role,
        account_id: lesser.account_id,
        report_scope: lesser.report_scope.clone(),
        ..member
    }
}

fn is_usable_owner(member: &Staff) -> bool {
    let can_sign_in = member.status == StaffStatus::Active && !member.is_invited();
    can_sign_in && member.role == Role::Owner && member.account_id.is_none()
}

fn has_other_owner(view: &ReadView, id: Uid) -> Result<bool> {
    for other in view.document_ids::<Staff>(ListKey::ALL, None, false) {
        let other = other?.uid();
        if other != id && view.content::<Staff>(other)?.as_ref().is_some_and(is_usable_owner) {
            return Ok(true);
        }
    }
    Ok(false)
}

fn put<T: DocumentBody>(id: Uid, content: &T) -> Result<RepeatedWrite> {
    Ok((T::KIND.number, id, DocumentOperation::Put(to_json(content).map_err(ArchiveError::failed)?)))
}

fn perform(account: AccountId, action: &CustomerAction) -> Result<RepeatedWrite> {
    Ok((Customer::KIND.number, account.0, DocumentOperation::Perform(to_json(action).map_err(ArchiveError::failed)?)))
}
