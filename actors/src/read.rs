//! Queries on a consistent view of a node's rows.
//!
//! A view is opened after the requested consistency is reached. Everything read through it is the
//! state at one log index. The length of each scan is limited by the page size.

use std::{ops::Bound, sync::OnceLock, time::Duration};

use agora_apply::{
    answer,
    archive::TieredView,
    schema::{self, Moves},
};
use agora_domain::{
    Account, AccountId, AccountKind, Answer, Change, Claim, Entity, Kind, Order, OrderId, OrderStatus, Sku, SkuId, Uid,
    buyers::Customer,
    claim::SKU_CODES,
    fact::{EntryFact, Fact},
    ledger::LedgerRow,
    quota::{Quota, QuotaKey},
    time_returns::TimeReturns,
    transaction::OutcomeRow,
};
use agora_storage::{
    Error, Keyspace, LogPosition, Result, StateHeader, codec, key, meta,
    rows::{RowView, Rows},
};
use serde::de::DeserializeOwned;

use crate::ids::claim_id;

mod additions;
mod aftersales;
mod agent_credit;
mod agent_debts;
mod agent_money;
mod agents;
mod archive;
mod at_sale;
mod audit;
mod automations;
mod books;
mod buyer_at_sale;
mod carriers;
mod carts;
mod case_review;
mod charges;
mod condition_facts;
mod country;
mod documents;
mod entities;
mod events;
mod gift_cards;
mod identities;
mod inherited;
mod latest_movements;
mod ledger;
mod managers;
mod order_movements;
mod order_numbers;
mod other_account;
mod own_fields;
mod own_methods;
mod pages;
mod past;
mod postcode_rates;
mod products;
mod protections;
mod reservations;
mod restocks;
mod return_address;
mod reviews;
mod revocations;
mod rewrites;
mod shared;
mod shipping_manifest;
mod tax_facts;
mod tax_plans;
mod time_returns;
mod translations;
mod unbilled_parcels;
mod vat_checks;
mod wechat_allowance;
mod worth;

pub use aftersales::CaseError;
pub use agent_debts::PaidOutCommission;
pub use agora_apply::audit::AuditSubject;
pub use agora_apply::chain_check::ChainReport;
pub use agora_apply::{
    archive::{ListSweep, is_unavailable as is_archive_unavailable},
    trim_plan::TrimLimits,
};
pub use audit::{AuditEvent, AuditFilter, AuditRecord, EarlierState};
pub use books::BooksScan;
pub use carts::CartPosition;
pub use entities::StoredEntity;
pub use events::{EventLookup, FoundEvents};
pub use gift_cards::StoredGiftCard;
pub use ledger::PlacedPosting;
pub(crate) use other_account::OtherAccount;
pub use past::{PastError, PastStock, ShopPast};
pub(crate) use reservations::{HeldReservation, ReservationsInUse};
pub(crate) use unbilled_parcels::ParcelMove;
pub use worth::{CurrencySums, SaleWorth, UnvaluedGoods};

/// Maximum page size.
pub const PAGE_MAX: usize = 200;
/// Maximum number of rows or events scanned for one page, if the filter skips most of them.
const SCAN_MAX: usize = 20_000;
/// Stored size of events from which a page of the feed is full.
const FEED_PAGE_BYTES: usize = 4 << 20;

/// A page of a list.
#[derive(Clone, Debug, PartialEq)]
pub struct RowPage<T> {
    pub items: Vec<T>,
    /// True if more items follow or, in a filtered list, may follow.
    pub more: bool,
}

/// Selects orders by account and status. `None` matches all.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct OrderFilter {
    pub account: Option<AccountId>,
    pub status: Option<OrderStatus>,
}

/// An event that changed the stock of a SKU.
#[derive(Clone, Debug, PartialEq)]
pub struct Movement {
    /// Log index of the entry that contains the event.
    pub index: u64,
    /// Position in the entry, from 1.
    pub sub: u32,
    /// Log time of the entry.
    pub time_ms: i64,
    /// The event, with the stock before and after it.
    pub fact: Fact,
}

/// One event of the feed.
#[derive(Clone, Debug, PartialEq)]
pub struct FeedItem {
    /// Log index of the entry that contains the event.
    pub index: u64,
    /// Position in the entry, from 1.
    pub sub: u32,
    /// Log time of the entry.
    pub time_ms: i64,
    /// Head of the audit chain before the entry.
    pub prev_head: [u8; 32],
    pub fact: Fact,
}

/// A page of the feed.
pub struct FeedSlice {
    pub items: Vec<FeedItem>,
    /// True if the page is full, so that more may follow.
    pub more: bool,
    /// Stored size of the events.
    pub bytes: usize,
}

/// One consistent view of this node's rows.
pub struct ReadView {
    view: TieredView,
    state: StateHeader,
    position: LogPosition,
    node: u64,
    leader: Option<u64>,
    staleness: Option<Duration>,
    kept: products::KeptProducts,
    returns: OnceLock<TimeReturns>,
}

fn decode_meta<T: DeserializeOwned + Default>(view: &dyn RowView, name: &[u8]) -> Result<T> {
    view.get(Keyspace::Meta, name)?.map_or_else(|| Ok(T::default()), |bytes| codec::decode(&bytes))
}

impl ReadView {
    pub(crate) fn open(rows: &dyn Rows, node: u64, leader: Option<u64>, staleness: Option<Duration>) -> Result<Self> {
        let view = rows.view()?;
        let state = decode_meta(view.as_ref(), meta::STATE)?;
        let position = decode_meta(view.as_ref(), meta::APPLIED)?;
        let view = TieredView::new(view, None);
        Ok(Self { view, state, position, node, leader, staleness, kept: Default::default(), returns: OnceLock::new() })
    }

    /// Opens a view that does not report where it was read, as for a decision.
    ///
    /// # Errors
    /// Storage errors.
    pub fn of(rows: &dyn Rows) -> Result<Self> {
        Self::open(rows, 0, None, None)
    }

    /// Returns the log index of this view.
    pub fn index(&self) -> u64 {
        self.position.index
    }

    /// Returns the header of the state: digest, head of the audit chain, log time, reign.
    pub fn state(&self) -> &StateHeader {
        &self.state
    }

    /// Returns the maximum age of the view when it was opened, or `None` if it is not known.
    pub fn staleness(&self) -> Option<Duration> {
        self.staleness
    }

    /// Returns the id of the leader when the view was opened, if it was known.
    pub fn leader(&self) -> Option<u64> {
        self.leader
    }

    /// Returns the id of the node that the rows belong to.
    pub fn node(&self) -> u64 {
        self.node
    }

    fn entity<T: Entity>(&self, kind: Kind, id: u128) -> Result<Option<T>> {
        Ok(self.row(kind, id)?.map(|(state, _)| state))
    }

    fn row<T: Entity>(&self, kind: Kind, id: u128) -> Result<Option<(T, Moves)>> {
        let row = self.view.get(Keyspace::Entity, &schema::entity(kind, id))?;
        row.map(|bytes| schema::decode_entity(&bytes)).transpose()
    }

    /// Returns the used amount of a quota.
    ///
    /// # Errors
    /// Storage errors.
    pub fn quota_used(&self, quota: QuotaKey) -> Result<u64> {
        Ok(self.entity::<Quota>(Kind::Quota, quota.id().0)?.map_or(0, |quota| quota.used))
    }

    fn entities<T: Entity>(
        &self,
        kind: Kind,
        after: Option<u128>,
        limit: usize,
        is_listed: &dyn Fn(&T) -> Result<bool>,
    ) -> Result<RowPage<T>> {
        let limit = limit.clamp(1, PAGE_MAX);
        let last = key::prefix_end(&[kind as u8]).unwrap_or_default();
        let first = after.map_or_else(|| vec![kind as u8], |id| schema::entity(kind, id).to_vec());
        let from = if after.is_some() { Bound::Excluded(first.as_slice()) } else { Bound::Included(first.as_slice()) };
        let mut items = Vec::new();
        for row in self.view.scan(Keyspace::Entity, from, Bound::Excluded(&last), false) {
            let entity: T = schema::decode_entity(&row?.1)?.0;
            if !is_listed(&entity)? {
                continue;
            }
            if items.len() == limit {
                return Ok(RowPage { items, more: true });
            }
            items.push(entity);
        }
        Ok(RowPage { items, more: false })
    }

    /// Returns a SKU by its id.
    ///
    /// # Errors
    /// Storage errors.
    pub fn sku(&self, id: SkuId) -> Result<Option<Sku>> {
        self.entity(Kind::Sku, id.0.0)
    }

    /// Returns a SKU by its code.
    ///
    /// # Errors
    /// Storage errors.
    pub fn sku_by_code(&self, code: &str) -> Result<Option<Sku>> {
        let claim: Option<Claim> = self.entity(Kind::Claim, claim_id(SKU_CODES, code).0.0)?;
        claim.map_or(Ok(None), |claim| self.sku(SkuId(claim.owner)))
    }

    /// Returns a page of SKUs, oldest first.
    ///
    /// # Errors
    /// Storage errors.
    pub fn skus(&self, after: Option<SkuId>, limit: usize) -> Result<RowPage<Sku>> {
        self.entities(Kind::Sku, after.map(|id| id.0.0), limit, &|sku: &Sku| Ok(!sku.terms.is_discarded()))
    }

    /// Like [`Self::skus`], with the discarded ones.
    pub(crate) fn sku_rows(&self, after: Option<SkuId>, limit: usize) -> Result<RowPage<Sku>> {
        self.entities(Kind::Sku, after.map(|id| id.0.0), limit, &|_: &Sku| Ok(true))
    }

    /// Returns an account by its id, unless it is that of a gift card.
    ///
    /// # Errors
    /// Storage errors.
    pub fn account(&self, id: AccountId) -> Result<Option<Account>> {
        let account: Option<Account> = self.entity(Kind::Account, id.0.0)?;
        Ok(account.filter(|account| account.kind != AccountKind::GiftCard))
    }

    /// Returns a page of accounts, oldest first, without those of gift cards.
    ///
    /// # Errors
    /// Storage errors.
    pub fn accounts(&self, after: Option<AccountId>, limit: usize) -> Result<RowPage<Account>> {
        let is_listed = |account: &Account| -> Result<bool> {
            Ok(account.kind != AccountKind::GiftCard
                && self.content::<Customer>(account.id.0)?.is_none_or(|customer| !customer.discarded))
        };
        self.entities(Kind::Account, after.map(|id| id.0.0), limit, &is_listed)
    }

    /// Returns an order by its id.
    ///
    /// # Errors
    /// Storage errors.
    pub fn order(&self, id: OrderId) -> Result<Option<Order>> {
        self.entity(Kind::Order, id.0.0)
    }

    /// Returns a page of matching orders, sorted by the time they were placed, and the cursor for
    /// the next page: the last order scanned. If the list is filtered by account *and* status, a
    /// page may have fewer items than requested although `more` is set.
    ///
    /// # Errors
    /// Storage errors.
    pub fn orders(
        &self,
        filter: OrderFilter,
        after: Option<OrderId>,
        newest_first: bool,
        limit: usize,
    ) -> Result<(RowPage<Order>, Option<OrderId>)> {
        self.orders_where(filter, after, newest_first, limit, &|_| true)
    }

    /// Like [`Self::orders`], with a further condition.
    pub(crate) fn orders_where(
        &self,
        filter: OrderFilter,
        after: Option<OrderId>,
        newest_first: bool,
        limit: usize,
        matches: &dyn Fn(&Order) -> bool,
    ) -> Result<(RowPage<Order>, Option<OrderId>)> {
        let limit = limit.clamp(1, PAGE_MAX);
        let (keyspace, prefix) = match filter {
            OrderFilter { account: Some(account), .. } => {
                (Keyspace::Index, key::index_entry(schema::ORDERS_BY_ACCOUNT, &account.0.0.to_be_bytes(), &[]))
            }
            OrderFilter { status: Some(OrderStatus::Created | OrderStatus::Paying), .. } => {
                (Keyspace::Index, vec![schema::TIMERS])
            }
            OrderFilter { status: Some(status), .. } => {
                (Keyspace::Index, key::index_entry(schema::ORDERS_BY_STATUS, &[status as u8], &[]))
            }
            OrderFilter { account: None, status: None } => (Keyspace::Entity, vec![Kind::Order as u8]),
        };
        let end = key::prefix_end(&prefix).unwrap_or_default();
        let mut edge = prefix.clone();
        if let Some(after) = after {
            if prefix == [schema::TIMERS] {
                // Timer rows are sorted by expiry time, which an order keeps when its status
                // changes.
                let due_ms = self.order(after)?.map_or(0, |order| order.expires_ms());
                edge = schema::timer(due_ms, after).to_vec();
            } else {
                edge.extend_from_slice(&after.0.0.to_be_bytes());
            }
        }
        let (from, to) = match (after.is_some(), newest_first) {
            (false, _) => (Bound::Included(prefix.as_slice()), Bound::Excluded(end.as_slice())),
            (true, false) => (Bound::Excluded(edge.as_slice()), Bound::Excluded(end.as_slice())),
            (true, true) => (Bound::Included(prefix.as_slice()), Bound::Excluded(edge.as_slice())),
        };
        let mut items = Vec::new();
        let mut last = None;
        for (seen, row) in self.view.scan(keyspace, from, to, newest_first).enumerate() {
            if items.len() == limit || seen == SCAN_MAX {
                return Ok((RowPage { items, more: true }, last));
            }
            let (row_key, value) = row?;
            let id = schema::tail_id(&row_key).map(|id| OrderId(Uid(id)));
            let id = id.ok_or_else(|| Error::corrupt("an order index row without an order"))?;
            last = Some(id);
            let order: Order = match keyspace {
                Keyspace::Entity => schema::decode_entity(&value)?.0,
                _ => self.order(id)?.ok_or_else(|| Error::corrupt(format!("an index names {id}, which has no row")))?,
            };
            if filter.status.is_none_or(|status| order.status() == status) && matches(&order) {
                items.push(order);
            }
        }
        Ok((RowPage { items, more: false }, last))
    }

    fn entry_fact(&self, index: u64) -> Result<EntryFact> {
        self.require_entries(index..=index)?;
        let row = self.view.get(Keyspace::Feed, &key::feed(index, 0))?;
        let row = row.ok_or_else(|| Error::corrupt(format!("the feed has no row for entry {index}")))?;
        schema::decode(&row)
    }

    /// Returns one event. It is in the last row of its entry that begins at or before `sub`.
    fn fact(&self, index: u64, sub: u32) -> Result<Fact> {
        self.require_entries(index..=index)?;
        let missing = || Error::corrupt(format!("the feed has no event {index}.{sub}"));
        let (from, to) = (key::feed(index, 0), key::feed(index, sub));
        let mut rows = self.view.scan(Keyspace::Feed, Bound::Excluded(&from), Bound::Included(&to), true);
        let (row_key, value) = rows.next().ok_or_else(missing)??;
        let mut facts = schema::decode_facts(&value, place(&row_key)?.1)?.into_iter();
        facts.find(|(at, _)| *at == sub).map(|(_, fact)| fact).ok_or_else(missing)
    }

    /// Returns a page of stock movements of one SKU or of all, oldest first, and the cursor for the
    /// next page: the position of the last event scanned. If the list includes all SKUs, a page may
    /// have fewer items than requested although `more` is set.
    ///
    /// # Errors
    /// Storage errors.
    #[allow(clippy::type_complexity)]
    pub fn movements(
        &self,
        sku: Option<SkuId>,
        after: Option<(u64, u32)>,
        limit: usize,
    ) -> Result<(RowPage<Movement>, Option<(u64, u32)>)> {
        let limit = limit.clamp(1, PAGE_MAX);
        let Some(sku) = sku else { return self.all_movements(after, limit) };
        let cursor = after.unwrap_or_default();
        let oldest = cursor.0.saturating_add((cursor.1 == u32::MAX).into());
        // A row contains several movements, and its key is the position of the first. So the cursor
        // lies in the last row whose key is not greater.
        let row = self.movement_rows(sku, oldest, (0, 0)..=cursor, true)?.next().transpose()?;
        let first = row.map_or(Ok(cursor), |(row_key, _)| audit::listed_place(&row_key))?;
        let rows = self.movement_rows(sku, oldest, first..=(u64::MAX, u32::MAX), false)?;
        let latest = self.row::<Sku>(Kind::Sku, sku.0.0)?.map(|(_, moves)| Ok(moves));
        let (mut items, mut last) = (Vec::new(), None);
        for moves in rows.map(|row| schema::decode::<Moves>(&row?.1)).chain(latest) {
            for (index, sub) in moves?.places() {
                if after.is_some_and(|after| (index, sub) <= after) || self.has_lost(index..=index)? {
                    continue;
                }
                if items.len() == limit {
                    return Ok((RowPage { items, more: true }, last));
                }
                last = Some((index, sub));
                let time_ms = self.entry_fact(index)?.time_ms;
                items.push(Movement { index, sub, time_ms, fact: self.fact(index, sub)? });
            }
        }
        Ok((RowPage { items, more: false }, last))
    }

    #[allow(clippy::type_complexity)]
    fn all_movements(
        &self,
        after: Option<(u64, u32)>,
        limit: usize,
    ) -> Result<(RowPage<Movement>, Option<(u64, u32)>)> {
        let mut items = Vec::new();
        let mut last = None;
        let after = after.unwrap_or((0, 0));
        // A client may send a cursor that was never in the feed. In this case, the next row begins
        // an entry and sets the time.
        let began = self.view.get(Keyspace::Feed, &key::feed(after.0, 0))?;
        let began: Option<EntryFact> = began.map(|row| schema::decode(&row)).transpose()?;
        let mut time_ms = began.map_or(0, |entry| entry.time_ms);
        // The cursor may lie inside a row, so the scan starts with the first row of its entry.
        let edge = key::feed(after.0, 0);
        let scan = self.view.scan(Keyspace::Feed, Bound::Excluded(&edge), Bound::Unbounded, false);
        let mut seen = 0;
        for row in scan {
            let (row_key, value) = row?;
            let (index, sub) = place(&row_key)?;
            if sub == 0 {
                time_ms = schema::decode::<EntryFact>(&value)?.time_ms;
                continue;
            }
            for (sub, fact) in schema::decode_facts(&value, sub)? {
                if (index, sub) <= after {
                    continue;
                }
                seen += 1;
                if items.len() == limit || seen > SCAN_MAX {
                    return Ok((RowPage { items, more: true }, last));
                }
                last = Some((index, sub));
                if matches!(fact.change, Change::Sku(..)) && fact.stock.is_some() {
                    items.push(Movement { index, sub, time_ms, fact });
                }
            }
        }
        Ok((RowPage { items, more: false }, last))
    }

    /// Returns the events after the log index `after`. Stops at the end of the entry that reaches
    /// `limit`, so entries are always complete and there may be more than `limit` events. Large events
    /// end a page earlier, so only an empty page marks the end.
    ///
    /// # Errors
    /// Storage errors.
    pub fn feed(&self, after: u64, limit: usize) -> Result<Vec<FeedItem>> {
        Ok(self.feed_page(after, limit)?.items)
    }

    /// Like [`Self::feed`], and also returns whether the page is full, so that more may follow.
    ///
    /// # Errors
    /// Storage errors.
    pub fn feed_page(&self, after: u64, limit: usize) -> Result<FeedSlice> {
        self.feed_slice(after, u64::MAX, limit, FEED_PAGE_BYTES)
    }

    /// Returns all items after one entry, up to and including another. Only this range bounds them.
    ///
    /// # Errors
    /// Storage errors.
    pub fn feed_between(&self, after: u64, last: u64) -> Result<Vec<FeedItem>> {
        Ok(self.feed_slice(after, last, usize::MAX, usize::MAX)?.items)
    }

    fn feed_slice(&self, after: u64, last: u64, limit: usize, bytes_max: usize) -> Result<FeedSlice> {
        let mut bytes = 0;
        let mut is_full = false;
        let from = key::feed(after, u32::MAX);
        let to = key::feed(last, u32::MAX);
        let mut items: Vec<FeedItem> = Vec::new();
        let mut entry: Option<EntryFact> = None;
        for row in self.view.scan(Keyspace::Feed, Bound::Excluded(&from), Bound::Included(&to), false) {
            let (row_key, value) = row?;
            let (index, sub) = place(&row_key)?;
            if sub == 0 {
                if is_full {
                    break;
                }
                entry = Some(schema::decode(&value)?);
                continue;
            }
            let of = entry.as_ref().ok_or_else(|| Error::corrupt(format!("the feed begins inside entry {index}")))?;
            let (time_ms, prev_head) = (of.time_ms, of.prev_head);
            let facts = schema::decode_facts(&value, sub)?.into_iter();
            items.extend(facts.map(|(sub, fact)| FeedItem { index, sub, time_ms, prev_head, fact }));
            bytes += value.len();
            is_full = !items.is_empty() && (items.len() >= limit || bytes >= bytes_max);
        }
        Ok(FeedSlice { items, more: is_full, bytes })
    }

    /// Returns the log index of the oldest entry in the feed or its archive, or 0 if there is none.
    ///
    /// # Errors
    /// Storage errors.
    pub fn feed_oldest(&self) -> Result<u64> {
        if let first @ 1.. = self.archive()?.first {
            return Ok(first);
        }
        match self.view.scan(Keyspace::Feed, Bound::Unbounded, Bound::Unbounded, false).next() {
            Some(row) => Ok(place(&row?.0)?.0),
            None => Ok(0),
        }
    }

    /// Returns the outcome and the answer stored under a key's hash, if any.
    ///
    /// # Errors
    /// Storage errors.
    pub fn outcome(&self, key_hash: u128) -> Result<Option<(OutcomeRow, Answer)>> {
        let newest_first = self.state.outcome_buckets.iter().rev().map(|(bucket, _)| *bucket);
        let found = answer::find_outcome(newest_first, key_hash, |keyspace, key| self.view.get(keyspace, key))?;
        let Some(row) = found else { return Ok(None) };
        let answer = answer::restore(row.answer.clone(), |id| self.order(id))?;
        Ok(Some((row, answer)))
    }

    /// Returns the totals of all ledger accounts, one row per account and currency.
    ///
    /// # Errors
    /// Storage errors.
    pub fn ledger(&self) -> Result<Vec<LedgerRow>> {
        let (first, last) = ([Kind::Ledger as u8], [Kind::Ledger as u8 + 1]);
        let rows = self.view.scan(Keyspace::Entity, Bound::Included(&first), Bound::Excluded(&last), false);
        rows.map(|row| schema::decode(&row?.1)).collect()
    }
}

fn place(feed_key: &[u8]) -> Result<(u64, u32)> {
    key::parse_feed(feed_key).ok_or_else(|| Error::corrupt("a feed row without a place"))
}
