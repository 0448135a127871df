//! The newest orders, with the fields that lists are filtered by and reports are made of.
//!
//! An order needs about 200 bytes, and a pass over a million of them takes a fraction of a second. So
//! every combination of filters, every count and every report is one pass, and no index has to be
//! kept for any of them. Orders that are too old for the table are read from the rows.

use std::{
    collections::BTreeMap,
    ops::{Range, RangeInclusive},
};

use agora_domain::{
    AccountId, Currency, Money, Order, OrderEvent, OrderId, OrderStatus, SkuId, Uid,
    order::{Line, Part, RefundShares, Savings, changes_sale, unpriced_units},
    pricing::Bill,
};
use serde::{Deserialize, Serialize};

use crate::{
    contacts::{ContactEntry, ContactQuery},
    order_numbers::NumberHash,
    paged::{ALL_IDS, FieldPacker, MARKS, PackedEntry, PagedTable, TableShape},
    text::{compact, folded},
};

/// About 80,000 orders stay in memory.
const SHAPE: TableShape = TableShape { name: "orders", memory_bytes_max: 16 << 20, is_personal: true };
/// Position in [`PackedEntry::marks`].
const MAY_HAVE_LOSS: usize = 0;
/// Maximum number of orders in the table, which limits the time of a pass.
const ORDERS_MAX: usize = 1_000_000;
/// Maximum number of lines of all orders in the table together.
const LINES_MAX: usize = 4_000_000;
/// Minimum length of a part of an order number. Shorter texts are part of too many numbers.
const NUMBER_PART_CHARS_MIN: usize = 4;
/// Length of an order number.
const NUMBER_CHARS: usize = 26;
/// Number of characters for the time at the beginning of an order number.
const TIME_CHARS: usize = 10;
/// Number of characters for the sequence number at the end of an order number.
const SEQUENCE_CHARS: usize = 8;

/// One line of an order, less its reductions and refunds.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct OrderedUnits {
    pub sku: SkuId,
    pub quantity: u32,
    /// After discounts and with tax.
    pub total_minor: i64,
}

/// An order with the few texts by which it is found.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct OrderEntry {
    pub id: OrderId,
    pub account: AccountId,
    pub total_minor: i64,
    /// The total less reductions and refunds.
    pub net_minor: i64,
    /// See [`Savings`]. Bundles count at their own prices.
    pub saved_minor: i64,
    pub currency: Currency,
    pub status: OrderStatus,
    /// True also if the order was cancelled after the payment.
    pub was_paid: bool,
    /// True also if the order was refunded after the shipment.
    pub was_shipped: bool,
    /// The replacement of an exchange is no second sale. Only its surcharge counts.
    pub is_replacement: bool,
    pub has_reversal: bool,
    /// Whether it has a bundle, [`unpriced_units`], or [`Bill::may_lack_prices`].
    pub needs_valuation: bool,
    /// See [`Order::changed_ms`].
    pub changed_ms: i64,
    /// The log time of the last step of any kind.
    pub updated_ms: i64,
    pub lines: Vec<OrderedUnits>,
    pub tags: Vec<String>,
    pub recipient: ContactEntry,
    /// The tracking number of the last step that has one.
    pub tracking_no: Option<NumberHash>,
}

impl OrderEntry {
    pub(crate) fn placed(id: OrderId, account: AccountId, total: Money, lines: &[Line], bill: Option<&Bill>) -> Self {
        let needs_valuation = unpriced_units(lines, bill) > 0 || bill.is_some_and(Bill::may_lack_prices);
        let lines = lines.iter().enumerate().map(|(at, line)| OrderedUnits {
            sku: line.sku,
            quantity: line.quantity,
            total_minor: bill
                .and_then(|bill| bill.lines.get(at))
                .map_or(line.total.minor, |billed| billed.payable_minor),
        });
        Self {
            id,
            account,
            total_minor: total.minor,
            net_minor: total.minor,
            saved_minor: 0,
            currency: total.currency,
            status: OrderStatus::Created,
            was_paid: false,
            is_replacement: false,
            has_reversal: false,
            needs_valuation,
            was_shipped: false,
            changed_ms: 0,
            updated_ms: 0,
            lines: lines.collect(),
            tags: Vec::new(),
            recipient: ContactEntry::default(),
            tracking_no: None,
        }
    }

    /// `parts` are those of the placement or of an edit.
    pub(crate) fn with_savings(self, parts: &[Part]) -> Self {
        let needs_valuation = self.needs_valuation || parts.iter().any(|part| matches!(part, Part::Bundles(_)));
        Self { saved_minor: Savings::in_parts(parts).saved_minor, needs_valuation, ..self }
    }

    /// Takes the recipient or the tracking number from a part.
    pub(crate) fn with_delivery(mut self, part: &Part) -> Self {
        if let Part::Address(address) = part {
            self.recipient = ContactEntry::from(&**address);
        } else if let Part::ShippingDetails(details) = part {
            self.tracking_no = NumberHash::of(&details.tracking_no).or(self.tracking_no);
        }
        self
    }

    /// Returns the order after an event that follows its placement.
    fn after(&self, event: &OrderEvent, at_ms: i64) -> Self {
        if let OrderEvent::Edited { lines, total, parts } = event {
            let edited = Self {
                recipient: self.recipient.clone(),
                tracking_no: self.tracking_no,
                tags: self.tags.clone(),
                changed_ms: self.changed_ms,
                updated_ms: at_ms,
                has_reversal: self.has_reversal,
                ..Self::placed(self.id, self.account, *total, lines, Part::bill_in(parts)).with_savings(parts)
            };
            return parts.iter().fold(edited, Self::with_delivery);
        }
        let mut after = Self {
            status: event.status(),
            was_paid: self.was_paid || event.completes_payment(),
            updated_ms: at_ms,
            ..self.clone()
        };
        if let [Part::Tags(tags)] = event.parts() {
            after.tags = tags.to_vec();
        }
        if let OrderEvent::Shipped(details) = event {
            after.tracking_no = NumberHash::of(&details.tracking_no).or(after.tracking_no);
        }
        after.was_shipped |= matches!(after.status, OrderStatus::Shipped | OrderStatus::PartiallyShipped);
        if changes_sale((self.status, after.status), event.parts(), after.was_paid, self.changed_ms > 0) {
            after.changed_ms = at_ms;
        }
        event.parts().iter().fold(after, Self::with_part)
    }

    fn with_part(mut self, part: &Part) -> Self {
        self = self.with_delivery(part);
        self.has_reversal |= matches!(part, Part::Reversal(_));
        if let Part::RefundUndone(refund) = part {
            return self.less(&refund.shares, -1);
        }
        let shares = part.as_refund().map(|refund| &refund.shares).or(part.as_reduction().map(|less| &less.shares));
        shares.into_iter().fold(self, |entry, shares| entry.less(shares, 1))
    }

    /// `sign` is -1 for a refund that is undone, which has no units.
    fn less(mut self, shares: &RefundShares, sign: i64) -> Self {
        self.net_minor = self.net_minor.saturating_sub(shares.amount_minor().saturating_mul(sign));
        for refunded in &shares.lines {
            if let Some(line) = self.lines.get_mut((refunded.line_id as usize).wrapping_sub(1)) {
                line.quantity = line.quantity.saturating_sub(refunded.quantity);
                line.total_minor = line.total_minor.saturating_sub(refunded.share.amount_minor.saturating_mul(sign));
            }
        }
        self
    }

    pub fn total(&self) -> Money {
        Money::new(self.total_minor, self.currency)
    }

    pub fn is_cancelled(&self) -> bool {
        self.status.is_cancelled()
    }

    /// Whether goods have left and the shop still waits for their cash.
    fn is_uncollected(&self) -> bool {
        self.was_shipped && !self.was_paid && self.net_minor > 0 && self.status != OrderStatus::Closed
    }
}

impl PackedEntry for OrderEntry {
    fn blank() -> Self {
        Self::placed(OrderId(Uid(0)), AccountId::NOBODY, Money::new(0, Currency::CNY), &[], None)
    }

    fn fields(&mut self, packer: &mut impl FieldPacker) {
        let Self {
            id,
            account,
            total_minor,
            net_minor,
            saved_minor,
            currency,
            status,
            was_paid,
            was_shipped,
            is_replacement,
            has_reversal,
            needs_valuation,
            changed_ms,
            updated_ms,
            lines,
            tags,
            recipient,
            tracking_no,
        } = self;
        packer.id(&mut id.0);
        packer.id(&mut account.0);
        for number in [total_minor, net_minor, saved_minor, changed_ms, updated_ms] {
            packer.signed(number);
        }
        packer.coded(currency);
        packer.coded(status);
        for flag in [was_paid, was_shipped, is_replacement, has_reversal, needs_valuation] {
            packer.flag(flag);
        }
        let blank_line = || OrderedUnits { sku: SkuId(Uid(0)), quantity: 0, total_minor: 0 };
        packer.list(lines, blank_line, |packer, OrderedUnits { sku, quantity, total_minor }| {
            packer.id(&mut sku.0);
            *quantity = packer.small(*quantity);
            packer.signed(total_minor);
        });
        packer.list(tags, String::new, FieldPacker::text);
        packer.text(&mut recipient.0);
        packer.optional(tracking_no, |packer, number| packer.unsigned(&mut number.0));
    }

    fn marks(&self) -> [bool; MARKS] {
        [(self.was_shipped || self.has_reversal) && self.changed_ms > 0, false]
    }

    fn updated_ms(&self) -> i64 {
        self.updated_ms
    }
}

impl From<&Order> for OrderEntry {
    fn from(order: &Order) -> Self {
        let placed = Self::placed(order.id, order.account, order.total, &order.lines, order.bill());
        Self {
            status: order.status(),
            was_paid: order.is_paid(),
            was_shipped: order.was_shipped(),
            is_replacement: order.replaces().is_some(),
            saved_minor: order.savings(&BTreeMap::new()).saved_minor,
            needs_valuation: placed.needs_valuation || !order.bundles().is_empty(),
            changed_ms: order.changed_ms(),
            updated_ms: order.steps.last().map_or(0, |step| step.at_ms),
            tags: order.tags().into(),
            ..order.parts.iter().map(|(_, part)| part).fold(placed, Self::with_part)
        }
    }
}

/// Returns the smallest id that an order placed at this time can have. Ids begin with the time.
pub fn first_id_at(time_ms: i64) -> u128 {
    Uid::new(time_ms.clamp(0, (1 << 48) - 1), 0, 0).0
}

/// The beginning or the end of an order number, or the short form that pages show.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct NumberPart {
    /// All ids that begin with the text.
    start: RangeInclusive<u128>,
    /// The last bits of all ids that end with the text, and a mask for them.
    end: (u128, u128),
    /// The bits and masks of the short forms `7ftyx·75` and `01maq 7ftyx·75`.
    short: [Option<(u128, u128)>; 2],
    /// Whether the text reads as a short number. It must not find the long number that ends alike.
    is_count: bool,
}

impl NumberPart {
    /// Parses at least four characters of an order number or id. Returns `None` for a text that is
    /// no part of any.
    pub fn parse(text: &str) -> Option<Self> {
        let text = folded(text);
        let text = compact(text.strip_prefix("ord_").unwrap_or(&text));
        // Numbers lack the letters that look like digits. A text without digits is more likely a name.
        let has_digit = text.bytes().any(|sign| sign.is_ascii_digit());
        let text = if has_digit { text.replace('o', "0").replace(['i', 'l'], "1") } else { text };
        if !text.is_ascii() || !(NUMBER_PART_CHARS_MIN..=NUMBER_CHARS).contains(&text.len()) {
            return None;
        }
        let id = |text: String| text.parse::<Uid>().ok().map(|uid| uid.0);
        // An end may start with any character, but a whole number only with 0 to 7.
        let value = id(format!("{text:0>NUMBER_CHARS$}"))?;
        // Each character stands for 5 bits.
        let mask = (1_u128 << (5 * text.len()).min(127)) - 1;
        let mask = if text.len() == NUMBER_CHARS { u128::MAX } else { mask };
        let start = id(format!("{text:0<NUMBER_CHARS$}")).zip(id(format!("{text:z<NUMBER_CHARS$}")));
        let start = start.map_or(RangeInclusive::new(1, 0), |(first, last)| first..=last);
        // A short form has the time or its second half, then the sequence number without zeros.
        let short = [TIME_CHARS / 2, TIME_CHARS].map(|time_chars| {
            let (time, sequence) =
                text.split_at_checked(time_chars).filter(|(_, rest)| rest.len() <= SEQUENCE_CHARS)?;
            let rest_chars = NUMBER_CHARS - TIME_CHARS;
            let bits = id(format!("{time:0>TIME_CHARS$}{sequence:0>rest_chars$}"))?;
            let of_time = ((1_u128 << (5 * time_chars)) - 1) << (5 * rest_chars);
            let of_sequence = if sequence.is_empty() { 0 } else { (1_u128 << (5 * SEQUENCE_CHARS)) - 1 };
            Some((bits, of_time | of_sequence))
        });
        let is_count = !text.starts_with('0') && text.bytes().all(|sign| sign.is_ascii_digit());
        Some(Self { start, end: (value, mask), short, is_count })
    }

    fn matches(&self, id: OrderId) -> bool {
        self.start.contains(&id.0.0)
            || (id.0.0 & self.end.1 == self.end.0 && !(self.is_count && id.serial().is_some()))
            || self.short.iter().flatten().any(|(bits, mask)| id.0.0 & mask == *bits)
    }
}

/// What a search text stands for. An order matches if one of the fields does.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct OrderText {
    pub number: Option<NumberPart>,
    /// Those of short numbers.
    pub counts: Vec<u64>,
    pub recipient: Option<ContactQuery>,
    pub tracking_no: Option<NumberHash>,
    /// In ascending order.
    pub orders: Vec<OrderId>,
    /// In ascending order.
    pub accounts: Vec<AccountId>,
    /// In ascending order.
    pub skus: Vec<SkuId>,
}

impl OrderText {
    pub(crate) fn matches(&self, order: &OrderEntry) -> bool {
        order.id.serial().is_some_and(|serial| self.counts.contains(&serial.count))
            || self.number.as_ref().is_some_and(|number| number.matches(order.id))
            || self.recipient.as_ref().is_some_and(|query| query.matches(&order.recipient))
            || (self.tracking_no.is_some() && self.tracking_no == order.tracking_no)
            || self.orders.binary_search(&order.id).is_ok()
            || (!self.accounts.is_empty() && self.accounts.binary_search(&order.account).is_ok())
            || (!self.skus.is_empty() && order.lines.iter().any(|line| self.skus.binary_search(&line.sku).is_ok()))
    }
}

/// Selects orders. All conditions must be met.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct OrderQuery {
    pub ids: Range<u128>,
    /// Empty for all statuses.
    pub statuses: Vec<OrderStatus>,
    pub account: Option<AccountId>,
    pub sku: Option<SkuId>,
    pub total_minor: RangeInclusive<i64>,
    pub text: Option<OrderText>,
    pub tag: Option<String>,
    pub is_uncollected: bool,
    pub updated_from_ms: Option<i64>,
}

impl Default for OrderQuery {
    fn default() -> Self {
        Self {
            ids: 0..u128::MAX,
            statuses: Vec::new(),
            account: None,
            sku: None,
            total_minor: i64::MIN..=i64::MAX,
            text: None,
            tag: None,
            is_uncollected: false,
            updated_from_ms: None,
        }
    }
}

impl OrderQuery {
    pub fn matches(&self, order: &OrderEntry) -> bool {
        self.ids.contains(&order.id.0.0)
            && (self.statuses.is_empty() || self.statuses.contains(&order.status))
            && self.account.is_none_or(|account| account == order.account)
            && self.total_minor.contains(&order.total_minor)
            && self.sku.is_none_or(|sku| order.lines.iter().any(|line| line.sku == sku))
            && self.text.as_ref().is_none_or(|text| text.matches(order))
            && self.tag.as_ref().is_none_or(|tag| order.tags.contains(tag))
            && (!self.is_uncollected || order.is_uncollected())
            && self.updated_from_ms.is_none_or(|from_ms| order.updated_ms >= from_ms)
    }

    /// Returns the query for the orders after `after` in the given direction.
    pub fn after(mut self, after: Option<OrderId>, newest_first: bool) -> Self {
        match after {
            Some(after) if newest_first => self.ids.end = self.ids.end.min(after.0.0),
            Some(after) => self.ids.start = self.ids.start.max(after.0.0.saturating_add(1)),
            None => {}
        }
        self
    }

    /// Returns the status that all orders must have, if there is only one.
    pub fn single_status(&self) -> Option<OrderStatus> {
        if let [status] = self.statuses.as_slice() { Some(*status) } else { None }
    }

    /// Whether nothing else is required than an account, a single status, or both.
    pub fn is_by_account_and_status(&self) -> bool {
        let statuses = self.single_status().into_iter().collect();
        *self == Self { account: self.account, statuses, ..Self::default() }
    }

    /// Whether only the status decides.
    fn is_status_only(&self) -> bool {
        *self == Self { statuses: self.statuses.clone(), ..Self::default() }
    }
}

/// A number of rows.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct RowCount {
    pub value: u64,
    /// False if the number is an estimate.
    pub is_exact: bool,
}

/// The newest orders by id, and so by age, and the number of all orders.
#[derive(Debug, PartialEq, Eq)]
pub struct OrderTable {
    pub(crate) orders: PagedTable<OrderEntry>,
    pub(crate) tally: OrderTableTally,
}

impl Default for OrderTable {
    fn default() -> Self {
        Self { orders: PagedTable::new(SHAPE), tally: OrderTableTally::default() }
    }
}

#[derive(Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct OrderTableTally {
    /// Number of lines in the table.
    lines: usize,
    /// Number of all orders with each status, including those that are not in the table. The first
    /// place is unused.
    by_status: [u64; OrderStatus::ALL.len() + 1],
    /// Number of all orders that wait for a shipment, without those that an exchange ships.
    to_ship: u64,
    /// Number of all orders that are shipped and wait for their cash.
    uncollected: u64,
    /// Whether there are orders that are too old for the table.
    is_cut: bool,
}

impl OrderTable {
    pub(crate) fn insert(&mut self, entry: OrderEntry) {
        self.count(&entry, 1);
        self.tally.lines = self.tally.lines.saturating_add(entry.lines.len());
        self.orders.insert(entry.id.0.0, entry);
        while self.orders.count() > ORDERS_MAX || self.tally.lines > LINES_MAX {
            let Some(oldest) = self.orders.pop_first() else { return };
            self.tally.lines = self.tally.lines.saturating_sub(oldest.lines.len());
            self.tally.is_cut = true;
        }
    }

    fn count(&mut self, order: &OrderEntry, change: i64) {
        if OrderStatus::TO_SHIP.contains(&order.status) && !order.is_replacement {
            self.tally.to_ship = self.tally.to_ship.saturating_add_signed(change);
        }
        if order.is_uncollected() {
            self.tally.uncollected = self.tally.uncollected.saturating_add_signed(change);
        }
        if let Some(count) = self.tally.by_status.get_mut(order.status as usize) {
            *count = count.saturating_add_signed(change);
        }
    }

    /// Applies an event that follows the placement, and returns the order before and after it. For
    /// an order that is not in the table, `read` returns its state before the event.
    pub(crate) fn change<E>(
        &mut self,
        id: OrderId,
        event: &OrderEvent,
        at_ms: i64,
        read: impl FnOnce() -> Result<Option<Order>, E>,
    ) -> Result<Option<[OrderEntry; 2]>, E> {
        let changed = self.orders.change(id.0.0, |entry| {
            let after = entry.after(event, at_ms);
            [std::mem::replace(entry, after.clone()), after]
        });
        let [before, after] = if let Some([before, after]) = changed {
            self.tally.lines = self.tally.lines.saturating_sub(before.lines.len()).saturating_add(after.lines.len());
            [before, after]
        } else {
            let Some(before) = read()?.as_ref().map(OrderEntry::from) else { return Ok(None) };
            let after = before.after(event, at_ms);
            [before, after]
        };
        self.count(&before, -1);
        self.count(&after, 1);
        Ok(Some([before, after]))
    }

    /// Takes the recipient and the tags from an order that has lost personal data.
    pub(crate) fn replace_texts(&mut self, redacted: OrderEntry) {
        self.orders
            .change(redacted.id.0.0, |entry| (entry.recipient, entry.tags) = (redacted.recipient, redacted.tags));
    }

    /// Returns an order, unless it is too old for the table.
    pub fn get(&self, id: OrderId) -> Option<OrderEntry> {
        self.orders.get(id.0.0)
    }

    /// Returns the number of all orders with a status.
    pub fn count_of(&self, status: OrderStatus) -> u64 {
        self.tally.by_status.get(status as usize).copied().unwrap_or(0)
    }

    pub fn count_to_ship(&self) -> u64 {
        self.tally.to_ship
    }

    pub fn count_uncollected(&self) -> u64 {
        self.tally.uncollected
    }

    /// Returns the id from which on the table contains all orders.
    pub fn complete_from(&self) -> u128 {
        if self.tally.is_cut { self.orders.first().map_or(u128::MAX, |(oldest, _)| oldest) } else { 0 }
    }

    /// Returns the results of `select` that are not `None` for the orders with these ids, newest first.
    pub fn select<R>(
        &self,
        ids: Range<u128>,
        mut select: impl FnMut(&OrderEntry) -> Option<R>,
    ) -> impl Iterator<Item = R> {
        self.orders.pass(ids).backwards(true).select(move |_, order| select(order))
    }

    /// Returns up to `limit` orders with a shipment or a reversal whose last change was in a period, the
    /// latest change first.
    pub fn changed_in(&self, period_ms: &Range<i64>, limit: usize) -> Vec<OrderId> {
        let changed =
            self.orders.pass(ALL_IDS).marked(MAY_HAVE_LOSS).select(|_, order| Some((order.changed_ms, order.id)));
        let mut found: Vec<_> = changed.filter(|(at_ms, _)| period_ms.contains(at_ms)).collect();
        found.sort_unstable();
        found.into_iter().rev().take(limit).map(|(_, id)| id).collect()
    }

    /// Returns up to `limit` orders that match.
    pub fn find(&self, query: &OrderQuery, newest_first: bool, limit: usize) -> Vec<OrderId> {
        self.matching(query, newest_first).take(limit).collect()
    }

    fn matching(&self, query: &OrderQuery, newest_first: bool) -> impl Iterator<Item = OrderId> {
        let pass =
            self.orders.pass(query.ids.clone()).without_pages_before(query.updated_from_ms).backwards(newest_first);
        pass.select(|_, order| query.matches(order).then_some(order.id))
    }

    /// Returns the number of orders that match. It is an estimate if some of them are too old for
    /// the table.
    pub fn count_matches(&self, query: &OrderQuery) -> RowCount {
        let total = |statuses: &[OrderStatus]| statuses.iter().map(|status| self.count_of(*status)).sum::<u64>();
        if query.is_status_only() {
            let statuses = if query.statuses.is_empty() { &OrderStatus::ALL } else { query.statuses.as_slice() };
            return RowCount { value: total(statuses), is_exact: true };
        }
        let found = self.matching(query, true).count() as u64;
        if query.ids.start >= self.complete_from() {
            return RowCount { value: found, is_exact: true };
        }
        // As many of the older orders match as of those in the table.
        let (all, known) = (u128::from(total(&OrderStatus::ALL)), self.orders.count().max(1) as u128);
        let value = u128::from(found).saturating_mul(all) / known;
        RowCount { value: u64::try_from(value).unwrap_or(u64::MAX), is_exact: false }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn entry(id: u128, account: u128, total_minor: i64, sku: u128) -> OrderEntry {
        let line = OrderedUnits { sku: SkuId(Uid(sku)), quantity: 1, total_minor };
        OrderEntry {
            id: OrderId(Uid(id)),
            account: AccountId(Uid(account)),
            total_minor,
            net_minor: total_minor,
            saved_minor: 0,
            has_reversal: false,
            needs_valuation: false,
            currency: Currency::CNY,
            status: OrderStatus::Created,
            was_paid: false,
            is_replacement: false,
            was_shipped: false,
            changed_ms: 0,
            updated_ms: 0,
            lines: vec![line],
            recipient: ContactEntry::default(),
            tracking_no: None,
            tags: Vec::new(),
        }
    }

    fn table() -> OrderTable {
        let mut table = OrderTable::default();
        // In the order of the log, which is not quite that of the ids.
        for (id, account, total, sku) in [(10, 1, 100, 7), (30, 2, 300, 8), (20, 1, 200, 8), (40, 3, 400, 9)] {
            table.insert(entry(id, account, total, sku));
        }
        table
    }

    #[track_caller]
    fn check(query: &OrderQuery, expected: &[u128]) {
        let table = table();
        let found: Vec<u128> = table.find(query, false, 10).iter().map(|id| id.0.0).collect();
        assert_eq!(found, expected, "{query:?}");
        let mut backwards: Vec<u128> = table.find(query, true, 10).iter().map(|id| id.0.0).collect();
        backwards.reverse();
        assert_eq!(backwards, expected, "{query:?}");
        assert_eq!(table.count_matches(query), RowCount { value: expected.len() as u64, is_exact: true });
    }

    #[test]
    fn conditions_are_combined() {
        let all = OrderQuery::default();
        check(&all, &[10, 20, 30, 40]);
        check(&OrderQuery { ids: 20..40, ..all.clone() }, &[20, 30]);
        check(&OrderQuery { total_minor: 200..=300, ..all.clone() }, &[20, 30]);
        check(&OrderQuery { account: Some(AccountId(Uid(1))), ..all.clone() }, &[10, 20]);
        check(&OrderQuery { sku: Some(SkuId(Uid(8))), account: Some(AccountId(Uid(1))), ..all.clone() }, &[20]);
        check(&OrderQuery { statuses: vec![OrderStatus::Paid], ..all.clone() }, &[]);
        let text = OrderText { accounts: vec![AccountId(Uid(3))], skus: vec![SkuId(Uid(7))], ..OrderText::default() };
        check(&OrderQuery { text: Some(text), ..all }, &[10, 40]);
    }

    #[test]
    fn a_poll_skips_old_pages_and_misses_no_update_after_splits() {
        let mut table = OrderTable::default();
        table.insert(OrderEntry { updated_ms: 7, ..entry(2_000, 1, 100, 7) });
        (1..2_000).for_each(|id| table.insert(entry(id, 1, 100, 7)));

        let query = OrderQuery { updated_from_ms: Some(7), ..OrderQuery::default() };
        assert_eq!(table.find(&query, false, 10), [OrderId(Uid(2_000))]);
        assert!(table.orders.pass(ALL_IDS).without_pages_before(Some(8)).advance().is_none());
    }

    #[test]
    fn pages_begin_after_the_cursor_in_both_directions() {
        let after = Some(OrderId(Uid(20)));
        check(&OrderQuery::default().after(after, true), &[10]);
        check(&OrderQuery::default().after(after, false), &[30, 40]);
    }

    #[test]
    fn an_order_is_found_by_the_beginning_and_the_end_of_its_number() {
        let id = OrderId(Uid::new(1_763_600_000_000, 7, 42));
        let number = id.number();
        let matches = |text: &str| NumberPart::parse(text).is_some_and(|part| part.matches(id));
        for text in
            [number.as_str(), &id.to_string(), &number[..4], &number[22..], &number[13..], &number.to_uppercase()]
        {
            assert!(matches(text), "{text}");
        }
        for text in
            ["", "ord_", &number[23..], "zzzz", "Li Lei", "龙井茶龙", &number[1..5], "00000000000000000000000000"]
        {
            assert!(!matches(text), "{text}");
        }
    }

    #[test]
    fn an_order_is_found_by_the_short_number_that_the_console_shows() {
        let id = OrderId("01maq7ftyx0000000100000075".parse().unwrap());
        let matches = |text: &str| NumberPart::parse(text).is_some_and(|part| part.matches(id));
        for text in ["7ftyx·75", "7ftyx75", "7FTYX 75", "7ftyx", "01maq 7ftyx·75", "#0075", "７ｆｔｙｘ・７５"]
        {
            assert!(matches(text), "{text}");
        }
        for text in ["7ftyx.75", "7ftyx-75", "Olmaq 7ftyx 75", "oo75"] {
            assert!(matches(text), "{text}");
        }
        for text in ["7ftyx·76", "7ftyx·175", "7ftyy·75", "01mar 7ftyx·75"] {
            assert!(!matches(text), "{text}");
        }
    }

    #[test]
    fn a_short_number_is_not_taken_for_the_end_of_a_long_one() {
        let id = agora_domain::id::OrderSerial { count: 1024, prefix: 1 }.id(1_763_600_000_000, 7).unwrap();
        assert!(id.number().ends_with("1001") && !NumberPart::parse("1001").unwrap().matches(id));
    }

    #[test]
    fn an_order_that_changes_its_status_is_counted_once() {
        let mut table = table();
        let none = || Ok::<_, ()>(None);
        let moved = |to| OrderEvent::Moved { to, cause: agora_domain::order::Cause::Request, note: String::new() };
        let [before, _] = table.change(OrderId(Uid(20)), &moved(OrderStatus::Paid), 1, none).unwrap().unwrap();
        assert_eq!((before.status, before.was_paid), (OrderStatus::Created, false));
        let [before, _] = table.change(OrderId(Uid(20)), &moved(OrderStatus::Cancelled), 1, none).unwrap().unwrap();
        assert_eq!((before.status, before.was_paid), (OrderStatus::Paid, true));
        assert_eq!(
            [OrderStatus::Created, OrderStatus::Paid, OrderStatus::Cancelled].map(|status| table.count_of(status)),
            [3, 0, 1]
        );
        assert_eq!(table.change(OrderId(Uid(99)), &moved(OrderStatus::Paid), 1, none), Ok(None));
    }
}
