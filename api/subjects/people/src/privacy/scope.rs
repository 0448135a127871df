//! What belongs to the people who are being erased, and what is left of it afterwards.
//!
//! The scope is learned from the feed, because no list leads to removed documents or to the history of
//! earlier releases. It is never stored: it has the e-mail addresses that are to disappear.

use std::{
    collections::{BTreeMap, BTreeSet},
    sync::Arc,
};

use agora_actors::ReadView;
use agora_api_base::kinds::MessageRecipient;
use agora_domain::{
    AccountEvent, AccountId, Change, ClaimEvent, ClaimId, Document, DocumentEvent, Order, OrderId, Rejection, Uid,
    buyers::{Cart, Customer, CustomerIdentity, PastOrder},
    catalogue::ImportPart,
    claim::{self, ORDER_RECEIPTS},
    document::{CodedRefusal, DocumentBody, DocumentRules, ListKey, PersonalData, RefusalCode},
    fact::Fact,
    invoices::{Invoice, OrderBilling},
    media::MediaFile,
    order::Part,
    people::{Actor, email_key},
    privacy::Erasure,
    reviews::Review,
    rewrite::RewrittenEntity,
    time::{DAY_MS, Timestamp},
    transaction::StoredAnswer,
};
use agora_storage::{Error, Result};
use serde_json::{Value, json};

use super::{
    kinds::{personal_data, redact},
    marks::PersonMarks,
    orders::{erase_text, redact_event, redact_order},
};

/// The realms of the claims whose names describe a person. An erasure releases them.
const PERSONAL_REALMS: [&str; 6] =
    ["customer_code", "customer_external", "identity_code", "notification_code", "restock_request_code", "review_code"];

#[derive(Default)]
pub struct ErasureScope {
    /// Accounts, orders, documents, and the claims on references of receipts.
    pub ids: BTreeSet<Uid>,
    /// Whether something was found that has earlier events, so that the feed must be read again.
    pub has_late_finds: bool,
    /// See [`super::settings::PrivacySettings::first_kept_year`].
    first_kept_year: u32,
    /// Every address that the accounts have had, and whether it was verified.
    emails: BTreeMap<String, bool>,
    /// The last address of each account whose erasure somebody else has vouched for.
    vouched: BTreeMap<Uid, String>,
    /// The accounts whose erasure somebody has requested. Only the time of the others has passed.
    requested: BTreeSet<Uid>,
    pub marks: PersonMarks,
    /// Whether more is known of somebody than what any visitor could have entered.
    pub has_proven_person: bool,
}

pub fn year_at(time_ms: i64) -> u32 {
    year_in(&Timestamp::clamped(time_ms).to_string())
}

fn year_in(date: &str) -> u32 {
    date.get(..4).and_then(|year| year.parse().ok()).unwrap_or_default()
}

/// Returns the year of an invoice, or of billing data for which a 发票 was issued.
pub fn invoice_year(document: &Document) -> Option<u32> {
    // A change of keys also writes billing data, and must not renew its time again and again.
    let recorded_ms = document.updated_ms.min(document.created_ms + 365 * DAY_MS);
    match document.read::<Invoice>() {
        Ok(invoice) => Some(year_in(&invoice.issued_on)),
        Err(_) => document.read::<OrderBilling>().ok()?.fapiao_no.map(|_| year_at(recorded_ms)),
    }
}

fn parse(body: &str) -> Result<Value> {
    serde_json::from_str(body).map_err(|error| Error::corrupt(error.to_string()))
}

/// Reads an id with or without its prefix.
fn id_in(text: &str) -> Option<Uid> {
    text.rsplit('_').next()?.parse().ok()
}

/// Removes the personal data from a content. Its list keys follow, because some are hashes of that data.
pub fn redact_content(kind: u16, body: &mut Arc<str>, keys: &mut Vec<ListKey>) -> Result<()> {
    let Some(rules) = DocumentRules::find(kind).filter(|rules| rules.kind.personal_data.is_some()) else {
        return Ok(());
    };
    let before = parse(body)?;
    let mut content = before.clone();
    redact(kind, &mut content);
    if content != before {
        let stored = rules.stored_form(&content.to_string()).map_err(|error| Error::corrupt(error.to_string()))?;
        (*body, *keys) = (stored.0.into(), stored.1);
    }
    Ok(())
}

impl ErasureScope {
    pub fn new(first_kept_year: u32) -> Self {
        Self { first_kept_year, ..Self::default() }
    }

    pub fn add(&mut self, erasure: &Erasure, orders: &[OrderId]) {
        self.ids.extend(orders.iter().map(|order| order.0));
        let account = erasure.customer_id;
        self.requested.extend((!erasure.is_automatic()).then_some(account.0));
        if erasure.last_order_at.is_none() {
            self.ids.extend([account.0, MessageRecipient::id_of(account.0)]);
            if erasure.requested_by != account.to_string() && !erasure.is_automatic() {
                self.vouched.insert(account.0, String::new());
                self.has_proven_person = true;
            }
        }
    }

    pub fn learn_recipients(&mut self, order: &Order) {
        self.has_proven_person |= order.is_paid() || order.was_shipped();
        for (_, part) in &order.parts {
            if let Part::Address(address) = part {
                self.marks.add(&json!(address));
            }
        }
    }

    pub fn learn_contacts(&mut self, change: &Change) -> Result<()> {
        if let Change::Account(id, AccountEvent::Created { name, .. }) = change
            && self.ids.contains(&id.0)
        {
            self.marks.add_text(name);
        }
        // If the customer's earlier events are lost, only the release of the address has it.
        if let Change::Claim(_, ClaimEvent::Released { name, owner }) = change
            && let ("customer_code", code) = claim::parts(name)
            && let Some((_, email)) = code.split_once(':')
            && let Some(last) = self.vouched.get_mut(owner).filter(|last| last.is_empty() && email.contains('@'))
        {
            email.clone_into(last);
            self.emails.entry(email.to_owned()).or_default();
            self.marks.add_text(email);
        }
        let Change::Document(id, event) = change else { return Ok(()) };
        let DocumentEvent::Written { kind, body, .. } = event.as_ref() else { return Ok(()) };
        if [CustomerIdentity::KIND.number, PastOrder::KIND.number].contains(kind) {
            let content = parse(body)?;
            if content["customer_id"].as_str().and_then(id_in).is_some_and(|owner| self.ids.contains(&owner)) {
                self.marks.add(&content);
                self.has_proven_person = true;
            }
        } else if self.ids.contains(id)
            && let Ok(Customer { email, email_verified, imported, .. }) = Customer::parse(body)
        {
            self.marks.add(&parse(body)?);
            self.has_proven_person |= email_verified || imported.is_some();
            let Some(email) = email else { return Ok(()) };
            self.vouched.entry(*id).and_modify(|last| last.clone_from(&email));
            *self.emails.entry(email).or_default() |= email_verified;
        }
        Ok(())
    }

    /// Adds the object of an event, if it belongs to something in the scope.
    pub fn learn(&mut self, view: &ReadView, fact: &Fact) -> Result<()> {
        if let Change::Claim(id, ClaimEvent::Taken { name, owner }) = &fact.change
            && self.ids.contains(owner)
            && claim::parts(name).0 == ORDER_RECEIPTS
        {
            self.ids.insert(id.0);
        }
        let Change::Document(id, event) = &fact.change else { return Ok(()) };
        let DocumentEvent::Written { kind: number, body, version, .. } = event.as_ref() else { return Ok(()) };
        let Some(kind) = personal_data(*number) else { return Ok(()) };
        let content = parse(body)?;
        let is_own_cart = *number == Cart::KIND.number && self.is_own(fact.origin.map(|origin| origin.actor));
        if !is_own_cart && !self.claims(kind, &content) {
            return Ok(());
        }
        // Staff can give a past order to another customer, and an undo can leave it without one.
        let present = view.document_of_any_kind(*id)?.map(|document| parse(&document.body)).transpose()?;
        let was_owned = *number == PastOrder::KIND.number && self.is_owner(kind, &content).is_some();
        if present.is_none_or(|present| self.is_owner(kind, &present).unwrap_or(!was_owned)) {
            self.has_late_finds |= self.ids.insert(*id) && *version > 1;
        }
        // The pictures of an imported review have no order.
        if *number == Review::KIND.number {
            for hash in content["pictures"].as_array().into_iter().flatten().filter_map(Value::as_str) {
                if let Some(file) = view.document_by_code::<MediaFile>(hash)? {
                    self.has_late_finds |= self.ids.insert(file.id);
                }
            }
        }
        let order = content["order_id"].as_str().and_then(id_in);
        for hash in content["evidence"].as_array().into_iter().flatten().filter_map(Value::as_str) {
            // A picture that is older than the order is not a photo of its goods.
            if let Some(file) = view.document_by_code::<MediaFile>(hash)?
                && order.is_some_and(|order| order.time_ms() <= file.created_ms)
            {
                self.has_late_finds |= self.ids.insert(file.id);
            }
        }
        Ok(())
    }

    fn is_own(&self, actor: Option<Actor>) -> bool {
        matches!(actor, Some(Actor::Customer(account)) if self.ids.contains(&account.0))
    }

    /// Returns `None` for a content that names no owner.
    fn is_owner(&self, kind: &PersonalData, content: &Value) -> Option<bool> {
        let owners = kind.owners.split_whitespace().filter_map(|field| id_in(content[field].as_str()?));
        owners.map(|owner| self.ids.contains(&owner)).max()
    }

    fn claims(&self, kind: &PersonalData, content: &Value) -> bool {
        self.is_owner(kind, content).unwrap_or_else(|| {
            let Some(email) = kind.email.and_then(|field| content[field].as_str()).map(email_key) else { return false };
            // Anybody can register with any address, and must not erase its owner's data by that.
            self.emails
                .get(&email)
                .is_some_and(|is_verified| *is_verified || self.vouched.values().any(|last| *last == email))
        })
    }

    /// Returns the part of a review that stays, because nobody has asked to forget its buyer.
    pub fn kept_part(&self, review: &Review) -> Option<Review> {
        let is_automatic = review.customer_id.is_some_and(|buyer| !self.requested.contains(&buyer.0));
        review.without_author().filter(|_| is_automatic)
    }

    /// Whether this version of a document is to lose its personal data.
    fn covers(&self, view: &ReadView, number: u16, id: Uid, body: &str) -> Result<bool> {
        if number == ImportPart::KIND.number {
            return Ok(view.document_of_any_kind(id)?.is_none());
        }
        if self.ids.contains(&id) {
            let is_kept = |review: Review| self.kept_part(&review).is_some_and(|part| part == review);
            if number == Review::KIND.number && Review::parse(body).is_ok_and(is_kept) {
                return Ok(false);
            }

            let year = view.document_of_any_kind(id)?.as_ref().and_then(invoice_year);
            return Ok(year.is_none_or(|year| year < self.first_kept_year));
        }
        // Only these kinds can have had another owner.
        let kind = personal_data(number).filter(|kind| kind.email.is_some());
        kind.map_or(Ok(false), |kind| Ok(self.claims(kind, &parse(body)?)))
    }

    /// Returns whether the event's transaction came from the network address of one of the people.
    pub fn redact_change(&self, view: &ReadView, change: &mut Change, actor: Option<Actor>) -> Result<bool> {
        let is_in_scope = match change {
            Change::Order(id, event) if self.ids.contains(&id.0) => {
                redact_event(event);
                true
            }
            Change::Account(id, event) if self.ids.contains(&id.0) => {
                if let AccountEvent::Created { name: text, .. } | AccountEvent::Adjusted { reason: text, .. } = event {
                    erase_text(text);
                }
                true
            }
            Change::Claim(id, ClaimEvent::Taken { name, owner } | ClaimEvent::Released { name, owner })
                if self.ids.contains(owner) =>
            {
                let realm = claim::parts(name).0.to_owned();
                if PERSONAL_REALMS.contains(&realm.as_str()) || realm == ORDER_RECEIPTS {
                    // The id is a hash of the name.
                    *id = claim::claim_id(&realm, &owner.to_string());
                    *name = erased_claim(&realm);
                }
                true
            }
            Change::Document(id, event) => {
                if let DocumentEvent::Written { kind, body, keys, .. } = event.as_mut()
                    && self.covers(view, *kind, *id, body)?
                {
                    redact_content(*kind, body, keys)?;
                }
                self.ids.contains(id)
            }
            Change::Order(..) | Change::Account(..) | Change::Claim(..) | Change::Sku(..) | Change::Quota(..) => false,
        };
        Ok(self.is_own(actor) || (is_in_scope && actor == Some(Actor::Guest)))
    }

    fn redact_document(&self, view: &ReadView, document: &mut Document) -> Result<()> {
        if self.covers(view, document.kind, document.id, &document.body)? {
            redact_content(document.kind, &mut document.body, &mut document.keys)?;
        }
        Ok(())
    }

    pub fn redact_answer(&self, view: &ReadView, answer: &mut StoredAnswer) -> Result<()> {
        match answer {
            StoredAnswer::Document(document) => self.redact_document(view, document)?,
            StoredAnswer::Account(account) if self.ids.contains(&account.id.0) => erase_text(&mut account.name),
            StoredAnswer::Refused(Rejection::Coded(refusal)) => self.redact_refusal(refusal)?,
            // Orders are rebuilt from their rows.
            StoredAnswer::Order { .. }
            | StoredAnswer::Orders(_)
            | StoredAnswer::Account(_)
            | StoredAnswer::Refused(_)
            | StoredAnswer::Sku(_)
            | StoredAnswer::Stocks(_)
            | StoredAnswer::LocationStocks(_)
            | StoredAnswer::DocumentRemoved(_) => {}
        }
        Ok(())
    }

    /// Two refusals quote what is stored: the current content, or a code that is taken.
    fn redact_refusal(&self, refusal: &mut CodedRefusal) -> Result<()> {
        let is_taken = refusal.code == RefusalCode::DuplicateExternalId.as_str();
        let is_own = |text: &str| {
            self.emails.contains_key(&email_key(text)) || id_in(text).is_some_and(|id| self.ids.contains(&id))
        };
        if (is_taken || refusal.code == RefusalCode::VersionMismatch.as_str()) && refusal.details.split('"').any(is_own)
        {
            let mut details = parse(&refusal.details)?;
            if let Value::Object(fields) = &mut details {
                fields
                    .retain(|name, _| ["expected_version", "current_version", "existing_id"].contains(&name.as_str()));
            }
            refusal.details = details.to_string();
            if is_taken {
                "the code was used by a customer who has been erased since".clone_into(&mut refusal.detail);
            }
        }
        Ok(())
    }

    /// Returns the new states of the entities with an id, if they still have personal data.
    pub fn redacted_entities(&self, view: &ReadView, id: Uid) -> Result<Vec<RewrittenEntity>> {
        let order = changed(view.order(OrderId(id))?, redact_order).map(RewrittenEntity::from);
        let account = changed(view.account(AccountId(id))?, |account| erase_text(&mut account.name));
        let claim = changed(view.claim_by_id(ClaimId(id))?, |claim| claim.name = erased_claim(ORDER_RECEIPTS));
        let mut entities = Vec::from_iter(order);
        entities.extend(account.map(RewrittenEntity::Account));
        entities.extend(claim.map(|claim| RewrittenEntity::Claim(ClaimId(id), claim)));
        // A document that is to be removed needs its code until then, to release it.
        if let Some(before) = view.document_of_any_kind(id)?
            && personal_data(before.kind).is_some_and(|kind| !kind.is_removed)
        {
            let mut document = before.clone();
            self.redact_document(view, &mut document)?;
            entities.extend((document != before).then_some(RewrittenEntity::Document(document)));
        }
        Ok(entities)
    }
}

fn erased_claim(realm: &str) -> String {
    format!("{realm}:{}", Customer::ERASED_NAME)
}

fn changed<T: Clone + PartialEq>(before: Option<T>, change: impl FnOnce(&mut T)) -> Option<T> {
    let mut after = before.clone()?;
    change(&mut after);
    (before.as_ref() != Some(&after)).then_some(after)
}
