//! The lists of the audit trail: index rows that lead from an actor, a subject or an object to
//! transactions in the feed. They exist for transactions with an origin, so from feature level 8.
//!
//! The feed has everything that happened, and these lists only make it quick to find. They omit
//! what is frequent and says nothing about the shop's own work: carts, places in queues, parts of
//! imported files, refreshed sessions, and the purchases that programs pass on, unless an API key
//! spends a wallet. So a plain order adds no row. An order needs no list, because its steps have their
//! log indexes.
//!
//! Staff who have reset a password can sign in as that customer. So the subjects also list what
//! such a customer does, except signing in and out. Anybody can order as a guest, so they also list
//! the use of a coupon that a guest already has.
//!
//! These rows are part of the digest: a change of what is listed needs a new feature level.

use std::sync::Arc;

use agora_domain::{
    AccountEvent, Change, DocumentEvent, OrderEvent, OrderStatus, SkuEvent, SkuTerms, Transaction, Uid,
    aftersales::Aftersale,
    buyers::{Cart, Customer},
    catalogue::{Category, ImportPart, Product},
    document::{DocumentBody, TERMS_LEVEL, kind_numbers},
    ledger::LedgerAccount,
    order::Part,
    people::Actor,
    pricing::{Coupon, CouponStatus},
    shop::QueuePlace,
    sku::StockHolder,
    transaction::Outcome,
};
use agora_storage::{Batch, Keyspace, Result, rows::Rows};
use serde::{Deserialize, Serialize};

use crate::{
    schema,
    tables::Tables,
    uncharged::{sells_unpriced_units, waives_shipping},
};

const UNLISTED_KINDS: [u16; 5] = [
    Cart::KIND.number,
    QueuePlace::KIND.number,
    ImportPart::KIND.number,
    kind_numbers::VISIT_COUNT,
    kind_numbers::LABEL_COPY,
];

/// Something that a transaction changes.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum AuditSubject {
    Orders,
    /// The transaction has postings.
    Ledger,
    /// Any of the terms of a SKU, or a change that may have the effect of a new price.
    Prices,
    /// Any of the terms of a SKU.
    Skus,
    /// Units that move neither for an order nor for a reservation.
    Stock,
    /// An account was created.
    Accounts,
    Passwords,
    /// The documents of the kind with this number.
    Documents(u16),
    /// The shop or a buyer may lose money or goods without a posting.
    Losses,
}

/// A list of transactions, in the order of the log.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum AuditList {
    Actor(Actor),
    /// Has only transactions of staff and programs, and of buyers as whom staff may have acted.
    Subject(AuditSubject),
    /// The changes of a SKU, an account or a document. Only these rows have a value: a [`Before`].
    Object(Uid),
}

impl AuditList {
    /// Returns the key of the row of a transaction whose first event is `sub` in the entry `index`.
    pub fn key(self, index: u64, sub: u32) -> schema::IndexKey {
        let (list, value) = match self {
            Self::Actor(Actor::Timer) => (1, 1),
            Self::Actor(Actor::Provider) => (1, 2),
            Self::Actor(Actor::Guest) => (1, 3),
            Self::Actor(Actor::Shop) => (1, 4),
            Self::Actor(Actor::Customer(id)) => (2, id.0.0),
            Self::Actor(Actor::Staff(id)) => (3, id.0),
            Self::Actor(Actor::Key(id)) => (4, id.0),
            Self::Subject(AuditSubject::Orders) => (5, 1),
            Self::Subject(AuditSubject::Ledger) => (5, 2),
            Self::Subject(AuditSubject::Prices) => (5, 3),
            Self::Subject(AuditSubject::Skus) => (5, 4),
            Self::Subject(AuditSubject::Stock) => (5, 5),
            Self::Subject(AuditSubject::Accounts) => (5, 6),
            Self::Subject(AuditSubject::Passwords) => (5, 7),
            Self::Subject(AuditSubject::Losses) => (5, 8),
            Self::Subject(AuditSubject::Documents(kind)) => (6, kind.into()),
            Self::Object(id) => (7, id.0),
        };
        schema::audit(list, value, index, sub)
    }
}

/// What the events of a transaction do not tell about the earlier state of an object. Stored in
/// rows: append only.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub enum Before {
    Nothing,
    /// The log index of the entry that wrote the previous version of a document.
    WrittenAt(u64),
    Terms(Arc<SkuTerms>),
    /// The balance of the wallet that changes, in minor units.
    Balance(i64),
}

/// The rows of the entry that is being applied. The next entry reuses the buffer.
#[derive(Default)]
pub(crate) struct AuditRows {
    /// Each with the sub of its transaction's first event.
    rows: Vec<(u32, AuditList, Before)>,
}

impl AuditRows {
    /// Adds the rows of a transaction. Must run before its events are evolved.
    ///
    /// # Errors
    /// Storage errors.
    pub(crate) fn add(
        &mut self,
        rows: &dyn Rows,
        tables: &mut Tables,
        transaction: &Transaction,
        actor: Actor,
        first_sub: u32,
        feature_level: u32,
    ) -> Result<()> {
        if transaction.changes.is_empty() || is_passed_on(actor, transaction) {
            return Ok(());
        }
        let mut subjects = Vec::new();
        if transaction.legs.iter().any(|leg| leg.amount.minor != 0) {
            subjects.push(AuditSubject::Ledger);
        }
        for change in &transaction.changes {
            if let Some((id, before)) = classify(rows, tables, change, &mut subjects)? {
                self.rows.push((first_sub, AuditList::Object(id), before));
            }
        }
        for change in transaction.changes.iter().filter(|_| actor.works_for_shop()) {
            if let Change::Order(id, event) = change
                && (sells_unpriced_units(rows, tables, event)?
                    || (matches!(actor, Actor::Staff(_)) && waives_shipping(rows, tables, *id, event)?))
            {
                subjects.push(AuditSubject::Losses);
            }
        }
        if matches!(actor, Actor::Staff(_)) && changes_address_book(rows, tables, transaction)? {
            subjects.push(AuditSubject::Losses);
        }
        if feature_level >= TERMS_LEVEL && actor.works_for_shop() && changes_referrer(rows, tables, transaction)? {
            subjects.push(AuditSubject::Losses);
        }
        if !subjects.is_empty() {
            self.rows.push((first_sub, AuditList::Actor(actor), Before::Nothing));
        }
        let may_be_staff = match actor {
            Actor::Customer(account) if transaction.changes.iter().any(may_be_worth_money) => {
                let document = tables.documents.get(rows, account.0.0)?;
                // Few customers have a reset, and parsing the others would slow down their orders.
                let document = document.filter(|document| document.body.contains("\"password_reset\""));
                let customer = document.and_then(|document| document.read::<Customer>().ok());
                customer.is_some_and(|customer| customer.password_reset.is_some())
            }
            Actor::Guest => spends_held_coupon(rows, tables, transaction)?,
            _ => false,
        };
        subjects.extend(may_be_staff.then_some(AuditSubject::Losses));
        if actor.works_for_shop() || may_be_staff {
            self.rows.extend(subjects.into_iter().map(|one| (first_sub, AuditList::Subject(one), Before::Nothing)));
        }
        Ok(())
    }

    /// Returns the length that [`Self::back_to`] restores.
    pub(crate) fn mark(&self) -> usize {
        self.rows.len()
    }

    pub(crate) fn back_to(&mut self, mark: usize) {
        self.rows.truncate(mark);
    }

    /// Writes the rows of the entry `index`.
    pub(crate) fn write(&mut self, index: u64, batch: &mut Batch) {
        // A row that is written twice would count twice in the digest. The sort is stable, so the
        // first row of an object that has a value remains.
        self.rows.sort_by_key(|(sub, list, before)| (*sub, *list, *before == Before::Nothing));
        self.rows.dedup_by_key(|(sub, list, _)| (*sub, *list));
        for (sub, list, before) in &self.rows {
            let value = if matches!(list, AuditList::Object(_)) { schema::encode(before) } else { Vec::new() };
            batch.insert(Keyspace::Index, &*list.key(index, *sub), value);
        }
    }
}

/// Whether a program only passes on a buyer's purchase. The shop's key is the owner's, so it may also
/// pay from the buyer's wallet. The list of a gift card is its statement, and lacks no payment.
fn is_passed_on(actor: Actor, transaction: &Transaction) -> bool {
    let places =
        |change: &Change| matches!(change, Change::Order(_, event) if event.is_placement() && !waives_price(event));
    let spends = |change: &Change| {
        matches!(change, Change::Account(_, AccountEvent::Paid { .. } | AccountEvent::Captured { .. }))
    };
    let changes = || transaction.changes.iter();
    let has_card = || transaction.legs.iter().any(|leg| matches!(leg.account, LedgerAccount::GiftCard(_)));
    actor.is_program()
        && matches!(transaction.outcome, Outcome::Order(_) | Outcome::Orders(_))
        && if changes().any(spends) { actor == Actor::Shop && !has_card() } else { changes().any(places) }
}

fn waives_price(event: &OrderEvent) -> bool {
    event.parts().iter().any(|part| matches!(part, Part::Manual { waived_minor, .. } if *waived_minor > 0))
}

/// Whether a customer's change is more than a step of signing in or out, or one that no list has.
fn may_be_worth_money(change: &Change) -> bool {
    match change {
        Change::Account(..) | Change::Order(..) => true,
        Change::Document(_, event) => {
            let (DocumentEvent::Written { kind, event_type, .. } | DocumentEvent::Removed { kind, event_type, .. }) =
                event.as_ref();
            let is_of_access =
                [".session.", ".password_changed", ".signed_out"].iter().any(|one| event_type.contains(one));
            !is_of_access && !UNLISTED_KINDS.contains(kind)
        }
        Change::Sku(..) | Change::Claim(..) | Change::Quota(..) => false,
    }
}

/// Whether a transaction uses a coupon that already has an owner. Hiding its code would not protect a
/// guest's coupon, because the code of its batch selects it too.
fn spends_held_coupon(rows: &dyn Rows, tables: &mut Tables, transaction: &Transaction) -> Result<bool> {
    for change in &transaction.changes {
        if let Change::Document(id, event) = change
            && event.kind() == Coupon::KIND.number
            && let Some(coupon) = tables.documents.get(rows, id.0)?.and_then(|document| document.read::<Coupon>().ok())
            && coupon.customer_id.is_some()
            && coupon.status == CouponStatus::Available
        {
            return Ok(true);
        }
    }
    Ok(false)
}

/// Whether a transaction changes the saved addresses of an existing customer, who may then order to them.
fn changes_address_book(rows: &dyn Rows, tables: &mut Tables, transaction: &Transaction) -> Result<bool> {
    let addresses = |body: &str| Customer::parse(body).ok().map(|customer| customer.addresses);
    for change in &transaction.changes {
        if let Change::Document(id, event) = change
            && let DocumentEvent::Written { kind, body, .. } = event.as_ref()
            && *kind == Customer::KIND.number
            && let Some(before) = tables.documents.get(rows, id.0)?
            && addresses(&before.body) != addresses(body)
        {
            return Ok(true);
        }
    }
    Ok(false)
}

/// Whether a transaction changes the agent who earns with a customer's orders.
fn changes_referrer(rows: &dyn Rows, tables: &mut Tables, transaction: &Transaction) -> Result<bool> {
    // Parsing the customers without one would slow down an import.
    let referrer =
        |body: &str| if body.contains("\"referrer_id\":\"") { Customer::parse(body).ok()?.referrer_id } else { None };
    for change in &transaction.changes {
        if let Change::Document(id, event) = change
            && let DocumentEvent::Written { kind, body, .. } = event.as_ref()
            && *kind == Customer::KIND.number
            && tables.documents.get(rows, id.0)?.and_then(|before| referrer(&before.body)) != referrer(body)
        {
            return Ok(true);
        }
    }
    Ok(false)
}

/// Whether a new content may change what somebody pays for the same goods. Discounts also depend on
/// the categories above a product's own, on their conditions, and on a customer's level.
fn acts_like_price(event: &DocumentEvent, before: Option<&str>) -> bool {
    let after = if let DocumentEvent::Written { body, .. } = event { Some(&**body) } else { None };
    if event.kind() == Product::KIND.number {
        let terms = |body: &str| Product::parse(body).ok().map(Product::without_presentation);
        return before.and_then(terms) != after.and_then(terms);
    }
    if event.kind() == Customer::KIND.number {
        // Few customers have a level, and parsing the others would slow down a guest's first order.
        let level =
            |body: Option<&str>| Customer::parse(body.filter(|body| body.contains("\"level\":\""))?).ok()?.level;
        return level(before) != level(after);
    }
    if event.kind() != Category::KIND.number {
        return false;
    }

    let [old, new] = [before, after].map(|body| Category::parse(body?).ok());
    let has_moved = old.as_ref().zip(new.as_ref()).is_some_and(|(old, new)| old.parent_id != new.parent_id);
    has_moved || old.and_then(|old| old.condition) != new.and_then(|new| new.condition)
}

/// Adds the subjects of a change, and returns its object if that has a list.
fn classify(
    rows: &dyn Rows,
    tables: &mut Tables,
    change: &Change,
    subjects: &mut Vec<AuditSubject>,
) -> Result<Option<(Uid, Before)>> {
    Ok(match change {
        Change::Order(id, event) => {
            subjects.push(AuditSubject::Orders);
            let is_reduced = event.parts().iter().any(|part| part.as_reduction().is_some());
            let ends_unpaid = event.status() == OrderStatus::Closed
                && tables.orders.get(rows, id.0.0)?.is_some_and(|order| order.amount_due().is_some());
            subjects.extend((is_reduced || ends_unpaid || waives_price(event)).then_some(AuditSubject::Losses));
            None
        }
        Change::Sku(id, SkuEvent::Created { .. } | SkuEvent::Changed { .. }) => {
            let before = tables.skus.get(rows, id.0.0)?.map(|sku| Arc::clone(&sku.terms));
            subjects.extend([AuditSubject::Skus, AuditSubject::Prices]);
            Some((id.0, before.map_or(Before::Nothing, Before::Terms)))
        }
        Change::Sku(id, event) => match event.movement().and_then(|movement| movement.holder) {
            Some(StockHolder::Order(_) | StockHolder::Reservation(_)) => None,
            _ => {
                subjects.push(AuditSubject::Stock);
                Some((id.0, Before::Nothing))
            }
        },
        Change::Account(id, AccountEvent::Created { .. }) => {
            subjects.push(AuditSubject::Accounts);
            Some((id.0, Before::Nothing))
        }
        Change::Account(id, event) => match event.balance_change() {
            Some(amount) => {
                let wallet = tables.accounts.get(rows, id.0.0)?.map(|account| account.wallet(amount.currency));
                Some((id.0, Before::Balance(wallet.unwrap_or_default().balance_minor)))
            }
            None => None,
        },
        Change::Document(id, event) => {
            let (DocumentEvent::Written { kind, event_type, .. } | DocumentEvent::Removed { kind, event_type, .. }) =
                event.as_ref();
            if UNLISTED_KINDS.contains(kind) || event_type.ends_with(".session.refreshed") {
                return Ok(None);
            }
            subjects.push(AuditSubject::Documents(*kind));
            subjects.extend(event_type.ends_with(".password_changed").then_some(AuditSubject::Passwords));
            let inspected = Aftersale::inspected_by(event);
            subjects.extend(inspected.filter(Aftersale::has_unsellable_units).map(|_| AuditSubject::Losses));
            subjects.extend(
                Aftersale::abandoned_by(event).or_else(|| Aftersale::replaced_by(event)).map(|_| AuditSubject::Losses),
            );
            let before = tables.documents.get(rows, id.0)?;
            let earlier = before.as_ref().map(|document| &*document.body);
            subjects.extend(acts_like_price(event, earlier).then_some(AuditSubject::Prices));
            Some((*id, before.map_or(Before::Nothing, |document| Before::WrittenAt(document.index))))
        }
        Change::Claim(..) | Change::Quota(..) => None,
    })
}
