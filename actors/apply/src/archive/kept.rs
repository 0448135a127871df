//! The little that stays in the rows of an archived entry, so that no order, return, refund, sign-in
//! or nightly check needs the store. It has no personal data and no encrypted secret, so no rewrite
//! concerns it.

use std::{
    collections::{BTreeMap, BTreeSet},
    ops::Bound,
};

use agora_domain::{
    Account, Change, Document, DocumentEvent, Entity, OrderId, Sku, SkuId, Uid,
    aftersales::AftersaleSettings,
    agents::Agent,
    buyers::{Cart, Customer, CustomerLevels},
    catalogue::{BulkChange, Category, PriceList, Product},
    content::{Page, PageLink},
    document::{DocumentBody, kind_numbers},
    fact::{FactEvent, FactRow, FactSource},
    payments::Refund,
    people::{Actor, ApiKey, Staff},
    pricing::{FlashSale, Promotion, ShippingMethod, ShippingTemplate},
    shop::{CheckoutSettings, ConsumerRules, GeneralSettings},
    stock::{StockBooks, StockSums},
};
use agora_storage::{Error, Keyspace, Result, key, rows::RowView};
use serde::{Deserialize, Serialize, de::DeserializeOwned};

use super::change::ArchiveChange;
use crate::{
    audit::AuditList,
    schema::{self, ARCHIVE},
};

/// (log index) → the [`KeptStep`]s of an entry.
const STEPS: u8 = 3;
/// (document, log index) → the version and the content that the entry has written last.
const CONTENTS: u8 = 4;
/// (document) → the actor that has created it.
const CREATORS: u8 = 5;
/// (sku) → the sums of its archived movements.
const STOCK: u8 = 6;

/// The terms of a sale, and the names of removed keys. A version stays only if it is the last one, or if
/// an order was placed or changed under it.
const TERMS: [u16; 12] = [
    ConsumerRules::KIND.number,
    AftersaleSettings::KIND.number,
    FlashSale::KIND.number,
    Promotion::KIND.number,
    PriceList::KIND.number,
    ShippingMethod::KIND.number,
    ShippingTemplate::KIND.number,
    CheckoutSettings::KIND.number,
    CustomerLevels::KIND.number,
    Page::KIND.number,
    PageLink::KIND.number,
    ApiKey::KIND.number,
];
/// The kinds whose creator decides who may do something.
const OWNED: [u16; 4] = [Refund::KIND.number, Staff::KIND.number, kind_numbers::IMPORT, BulkChange::KIND.number];
/// The other kinds whose lists tell a decision what existed at the time of a sale.
const DATED: [u16; 4] = [GeneralSettings::KIND.number, Product::KIND.number, Category::KIND.number, Agent::KIND.number];

/// A step of an order. Stored in rows, so it must never change.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct KeptStep {
    pub order: OrderId,
    pub version: u64,
    pub actor: Actor,
    /// Whether its transaction has also written a cart.
    pub has_cart: bool,
}

impl KeptStep {
    /// Returns the steps among the events of one transaction.
    pub fn among<'a>(actor: Actor, events: impl Iterator<Item = &'a FactEvent> + Clone) -> impl Iterator<Item = Self> {
        let has_cart = events.clone().any(|one| {
            let Change::Document(_, event) = &one.change else { return false };
            matches!(**event, DocumentEvent::Written { kind, .. } if kind == Cart::KIND.number)
        });
        events.filter_map(move |one| {
            let Change::Order(order, _) = one.change else { return None };
            Some(Self { order, version: one.version, actor, has_cart })
        })
    }
}

fn steps_key(index: u64) -> Vec<u8> {
    key::index_entry(ARCHIVE, &[STEPS], &index.to_be_bytes())
}

fn id_key(table: u8, id: Uid) -> Vec<u8> {
    key::index_entry(ARCHIVE, &[table], &id.0.to_be_bytes())
}

fn content_key(id: Uid, index: u64) -> Vec<u8> {
    [id_key(CONTENTS, id).as_slice(), &index.to_be_bytes()].concat()
}

fn read<T: DeserializeOwned>(view: &dyn RowView, row_key: &[u8]) -> Result<Option<T>> {
    view.get(Keyspace::Index, row_key)?.map(|row| schema::decode(&row)).transpose()
}

pub fn steps(view: &dyn RowView, index: u64) -> Result<Vec<KeptStep>> {
    Ok(read(view, &steps_key(index))?.unwrap_or_default())
}

/// Returns the version and the content that an archived entry has written, if they are kept.
pub fn content(view: &dyn RowView, id: Uid, index: u64) -> Result<Option<(u64, String)>> {
    read(view, &content_key(id, index))
}

pub fn creator(view: &dyn RowView, id: Uid) -> Result<Option<Actor>> {
    read(view, &id_key(CREATORS, id))
}

/// Returns a page of the sums of archived movements.
pub fn stock_sums(view: &dyn RowView, after: Option<SkuId>, limit: usize) -> Result<Vec<(SkuId, StockSums)>> {
    let from = after.map_or_else(|| vec![ARCHIVE, STOCK], |sku| id_key(STOCK, sku.0));
    let rows = view.scan(Keyspace::Index, Bound::Excluded(&from), Bound::Excluded(&[ARCHIVE, STOCK + 1]), false);
    let sums = rows.take(limit).map(|row| {
        let (row_key, value) = row?;
        let id = schema::tail_id(&row_key).ok_or_else(|| Error::corrupt("sums of stock without a SKU"))?;
        Ok((SkuId(Uid(id)), schema::decode(&value)?))
    });
    sums.collect()
}

/// Whether the audit trail's lists of the documents of a kind stay on the nodes.
pub fn keeps_lists_of(kind: u16) -> bool {
    TERMS.contains(&kind) || OWNED.contains(&kind) || DATED.contains(&kind)
}

/// Whether the list whose keys begin with `list` stays on the nodes.
pub(super) fn keeps_list(view: &dyn RowView, list: &[u8]) -> Result<bool> {
    let id = Uid(schema::tail_id(list).ok_or_else(|| Error::corrupt("a list without an id"))?);
    let is = |known: AuditList| known.key(0, 0).starts_with(list);
    if is(AuditList::Actor(Actor::Staff(id))) {
        // Only this list tells that an unchanged first owner has used the printed password.
        let member = entity::<Document>(view, id)?;
        return Ok(member.is_some_and(|member| member.version == 1 && member.keys.contains(&Staff::FIRST_OWNERS)));
    }
    if !is(AuditList::Object(id)) {
        return Ok(false);
    }

    match entity::<Document>(view, id)? {
        // An account may have ordered before it became a customer.
        Some(customer) if customer.kind == Customer::KIND.number => {
            Ok(entity::<Account>(view, id)?.is_some_and(|account| account.created_ms < customer.created_ms))
        }
        Some(document) => Ok(keeps_lists_of(document.kind)),
        None => Ok(entity::<Sku>(view, id)?.is_some() || creator(view, id)?.is_some() || has_contents(view, id)?),
    }
}

fn entity<E: Entity>(view: &dyn RowView, id: Uid) -> Result<Option<E>> {
    let row = view.get(Keyspace::Entity, &schema::entity(E::KIND, id.0))?;
    row.map(|row| Ok(schema::decode_entity(&row)?.0)).transpose()
}

fn has_contents(view: &dyn RowView, id: Uid) -> Result<bool> {
    let from = content_key(id, 0);
    let to = content_key(id, u64::MAX);
    Ok(view.scan(Keyspace::Index, Bound::Included(&from), Bound::Included(&to), false).next().transpose()?.is_some())
}

/// Derives the kept rows of consecutive entries.
#[derive(Default)]
pub(crate) struct KeptRows {
    stock: StockBooks,
    skus: BTreeSet<SkuId>,
    /// The key of the latest content that this trim keeps of each document.
    contents: BTreeMap<Uid, Vec<u8>>,
    /// Approximate size of the rows.
    pub(crate) bytes: usize,
}

impl KeptRows {
    /// Approximate size of the sums of a SKU at one location, with their key.
    const SUMS_BYTES: usize = 64;

    pub(crate) fn add_entry(
        &mut self,
        change: &mut ArchiveChange<'_>,
        index: u64,
        facts: &[(FactRow, FactSource)],
    ) -> Result<()> {
        // Before feature level 8, no list leads to earlier versions, so older orders use the last one.
        let is_unlisted = facts.iter().any(|(_, source)| source.origin.is_none());
        if is_unlisted
            || facts.iter().flat_map(|(row, _)| &row.events).any(|one| matches!(one.change, Change::Order(..)))
        {
            change.state.last_order_index = index;
        }
        let mut steps = Vec::new();
        for transaction in facts.chunk_by(|_, next| next.1.is_continuation) {
            let actor = transaction[0].1.origin.map(|origin| origin.actor);
            let events = transaction.iter().flat_map(|(row, _)| &row.events);
            steps.extend(actor.into_iter().flat_map(|actor| KeptStep::among(actor, events.clone())));
            for one in events {
                self.add_event(change, index, actor, &one.change)?;
            }
        }
        if !steps.is_empty() {
            change.rows.insert(steps_key(index), Some(schema::encode(&steps)));
        }
        Ok(())
    }

    fn add_event(
        &mut self,
        change: &mut ArchiveChange<'_>,
        index: u64,
        actor: Option<Actor>,
        event: &Change,
    ) -> Result<()> {
        if let Change::Sku(sku, event) = event {
            if self.skus.insert(*sku) {
                let sums: Option<StockSums> = read(change.view, &id_key(STOCK, sku.0))?;
                self.bytes += Self::SUMS_BYTES * (1 + sums.as_ref().map_or(0, |sums| sums.len() / 3));
                self.stock.resume(sums.map(|sums| (*sku, sums)));
            }
            self.stock.add_event(*sku, event);
        }
        let Change::Document(id, event) = event else { return Ok(()) };
        let DocumentEvent::Written { kind, version, body, .. } = event.as_ref() else { return Ok(()) };
        if let Some(actor) = actor.filter(|_| *version == 1 && OWNED.contains(kind)) {
            change.rows.insert(id_key(CREATORS, *id), Some(schema::encode(&actor)));
        }
        if TERMS.contains(kind) {
            let (unsold, own) = (content_key(*id, change.state.last_order_index), content_key(*id, index));
            let previous = match self.contents.insert(*id, own.clone()) {
                Some(previous) => Some(previous),
                None => {
                    let mut rows =
                        change.view.scan(Keyspace::Index, Bound::Excluded(&unsold), Bound::Excluded(&own), true);
                    rows.next().transpose()?.map(|(row_key, _)| row_key)
                }
            };
            change.rows.extend(previous.filter(|previous| *previous > unsold).map(|previous| (previous, None)));
        }
        // The settings of tax are read with the general ones of their time.
        if TERMS.contains(kind) || *kind == GeneralSettings::KIND.number {
            self.bytes += body.len();
            change.rows.insert(content_key(*id, index), Some(schema::encode(&(version, &**body))));
        }
        Ok(())
    }

    pub(crate) fn finish(self, change: &mut ArchiveChange<'_>) {
        let sums = self.stock.into_sums();
        change.rows.extend(sums.map(|(sku, sums)| (id_key(STOCK, sku.0), Some(schema::encode(&sums)))));
    }
}
