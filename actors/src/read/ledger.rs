//! Queries for the history of the ledger: its postings, and its sums at an earlier log index.

use std::{
    collections::{BTreeMap, BTreeSet},
    ops::{Bound, RangeInclusive},
};

use agora_apply::{
    Posting, decode_postings,
    schema::{self, IndexKey, PERIOD_ENTRIES},
    summary_account,
};
use agora_domain::{
    Currency, Kind, Order,
    id::PrefixedId,
    ledger::{LedgerAccount, LedgerRow},
    payments::{Payment, Refund},
};
use agora_storage::{Error, Keyspace, Result, key};

use super::{ReadView, place};

/// A posting with its log index and its position among the postings of that entry.
pub type PlacedPosting = ((u64, u32), Posting);

impl ReadView {
    /// Returns the postings of some log entries, newest first. The caller must limit how many it
    /// reads.
    pub fn postings(&self, indexes: RangeInclusive<u64>) -> impl Iterator<Item = Result<PlacedPosting>> + '_ {
        let decode = |(row_key, value): (Vec<u8>, Vec<u8>)| {
            let (index, first) = place(&row_key[1..])?;
            let postings = decode_postings(&value)?;
            Ok(postings.into_iter().zip(first..).map(|(posting, at)| Ok(((index, at), posting))).collect())
        };
        let rows = self.index_rows(schema::postings(*indexes.start(), 0), schema::postings(*indexes.end(), u32::MAX));
        rows.flat_map(move |row| row.and_then(decode).unwrap_or_else(|error| vec![Err(error)]).into_iter().rev())
    }

    /// Returns the postings of an order, its surplus payments and its commissions, newest first.
    ///
    /// # Errors
    /// Storage errors.
    pub fn postings_of(&self, order: &Order) -> Result<Vec<PlacedPosting>> {
        let payments = self.document_ids::<Payment>(Payment::of_order(order.id), None, false).map(|id| Ok(id?.uid()));
        let refunds = self.document_ids::<Refund>(Refund::of_order(order.id), None, false).map(|id| Ok(id?.uid()));
        let commissions = order.commissions().into_iter().map(|level| Ok(level.id));
        let documents = payments.chain(refunds).chain(commissions).collect::<Result<BTreeSet<_>>>()?;
        let mut indexes: BTreeSet<u64> = order.steps.iter().map(|step| step.index).collect();
        for id in &documents {
            for row in self.index_rows(schema::posted_document(*id, 0), schema::posted_document(*id, u64::MAX)) {
                let index =
                    row?.0.last_chunk().copied().ok_or_else(|| Error::corrupt("an index row without an entry"))?;
                indexes.insert(u64::from_be_bytes(index));
            }
        }
        let is_own = |(_, posting): &PlacedPosting| {
            posting.order == Some(order.id) || posting.documents.iter().any(|(_, id)| documents.contains(id))
        };
        let postings = indexes.into_iter().rev().flat_map(|index| self.postings(index..=index));
        postings.filter(|posting| posting.as_ref().map_or(true, is_own)).collect()
    }

    /// Returns the account of sales revenue in each currency, without reading the wallets.
    ///
    /// # Errors
    /// Storage errors.
    pub fn revenue(&self) -> Result<Vec<LedgerRow>> {
        // The last three bytes of the row's id are the currency.
        let any = LedgerAccount::SalesRevenue.row_id(Currency::CNY);
        let [first, last] = [any & !0xff_ffff, any | 0xff_ffff].map(|id| schema::entity(Kind::Ledger, id));
        let rows = self.view.scan(Keyspace::Entity, Bound::Included(&first), Bound::Included(&last), false);
        rows.map(|row| schema::decode(&row?.1)).collect()
    }

    /// Returns the sums of the ledger after the entry `index`, with all wallets as one account: the
    /// present sums without the later postings. `None` if some of those were not stored.
    ///
    /// # Errors
    /// Storage errors.
    pub fn ledger_at(&self, index: u64) -> Result<Option<Vec<LedgerRow>>> {
        let (present, mut sums) = (self.ledger()?, BTreeMap::new());
        let mut add = |row: &LedgerRow, sign: i128| {
            let account = summary_account(row.account);
            let sum = sums.entry((account, row.currency)).or_insert(LedgerRow::empty(account, row.currency));
            sum.debit_minor += sign * row.debit_minor;
            sum.credit_minor += sign * row.credit_minor;
        };
        present.iter().for_each(|row| add(row, 1));
        if present.iter().all(|row| row.index <= index) {
            return Ok(Some(sums.into_values().collect()));
        }
        let next_period = (index + 1).next_multiple_of(PERIOD_ENTRIES);
        for row in self.index_rows(schema::period_sum(next_period, 0), schema::period_sum(u64::MAX, u128::MAX)) {
            add(&schema::decode(&row?.1)?, -1);
        }
        for posting in self.postings(index..=next_period - 1) {
            let ((at, _), posting) = posting?;
            for leg in posting.legs.iter().filter(|_| at > index) {
                let mut row = LedgerRow::empty(leg.account, leg.amount.currency);
                row.post(leg, at);
                add(&row, -1);
            }
        }
        sums.retain(|_, sum| sum.debit_minor != 0 || sum.credit_minor != 0);
        let is_known = sums.is_empty() || self.first_posting_index()?.is_some_and(|first| first <= index + 1);
        Ok(is_known.then(|| sums.into_values().collect()))
    }

    /// Returns the log index from which postings are stored, if there are any.
    ///
    /// # Errors
    /// Storage errors.
    pub fn first_posting_index(&self) -> Result<Option<u64>> {
        let (first, end) = ([schema::POSTINGS], [schema::POSTINGS + 1]);
        let row = self.view.scan(Keyspace::Index, Bound::Included(&first), Bound::Excluded(&end), false).next();
        row.map(|row| Ok(place(&row?.0[1..])?.0)).transpose()
    }

    /// Returns the last log index before which no event is later than a log time. Postdated events
    /// count at the time of their return.
    ///
    /// # Errors
    /// Storage errors.
    pub fn index_at(&self, time_ms: i64) -> Result<u64> {
        let (mut low, mut high) = self.indexes_around(time_ms)?;
        while low < high {
            let middle = low.midpoint(high + 1);
            let is_earlier = self.counted_time_at(middle)?.is_none_or(|entry_ms| entry_ms <= time_ms);
            (low, high) = if is_earlier { (middle, high) } else { (low, middle - 1) };
        }
        Ok(low)
    }

    /// Returns the log time of the last entry in the feed up to `index`.
    ///
    /// # Errors
    /// Storage errors.
    pub fn time_at(&self, index: u64) -> Result<Option<i64>> {
        Ok(self.last_entry_up_to(index)?.map(|(_, time_ms)| time_ms))
    }

    /// Like [`Self::time_at`], but a postdated entry has the time of its return.
    ///
    /// # Errors
    /// Storage errors.
    pub fn counted_time_at(&self, index: u64) -> Result<Option<i64>> {
        let returns = self.time_returns()?;
        Ok(self.last_entry_up_to(index)?.map(|(index, time_ms)| returns.entry_ms(index, time_ms)))
    }

    /// Returns an index and its log time.
    pub(super) fn last_entry_up_to(&self, index: u64) -> Result<Option<(u64, i64)>> {
        let archive = self.archive()?;
        if archive.last > 0 && index == archive.first {
            return Ok(Some((index, archive.first_ms)));
        }
        let is_recent = archive.last > 0 && index >= archive.last;
        let (from, until) = (key::feed(if is_recent { archive.last + 1 } else { 0 }, 0), key::feed(index, 0));
        let row = self.view.scan(Keyspace::Feed, Bound::Included(&from), Bound::Included(&until), true).next();
        let Some(row) = row else { return Ok(is_recent.then_some((archive.last, archive.last_ms))) };
        let (found, _) = place(&row?.0)?;
        Ok(Some((found, self.entry_fact(found)?.time_ms)))
    }

    /// Returns the index rows from `last` back to `first`.
    fn index_rows(&self, first: IndexKey, last: IndexKey) -> impl Iterator<Item = Result<(Vec<u8>, Vec<u8>)>> + '_ {
        self.view.scan(Keyspace::Index, Bound::Included(&first), Bound::Included(&last), true)
    }
}

#[cfg(test)]
mod tests {
    use agora_apply::Machine;
    use agora_domain::{Money, PAYMENTS_LEVEL, Transaction, ledger::transfer, transaction::Outcome};
    use agora_storage::{
        LogPosition, MemRows, codec,
        entry::{EntryBuilder, EntryHeader, EntryKind},
    };

    use super::*;

    #[test]
    fn sums_are_known_for_every_index_since_the_upgrade() {
        const UPGRADE: u64 = 5;
        const COUNT: u32 = 20;
        let posted = [2, UPGRADE, PERIOD_ENTRIES - 1, PERIOD_ENTRIES, PERIOD_ENTRIES + 2];
        let legs = transfer(LedgerAccount::Cash, LedgerAccount::SalesRevenue, Money::new(1, Currency::CNY)).into();
        let sale =
            Transaction { key: None, trace: 0, decided_at: 0, changes: Vec::new(), legs, outcome: Outcome::None };
        let rows = MemRows::new();
        let mut machine = Machine::open(&rows).unwrap();
        for index in 1..=PERIOD_ENTRIES + 3 {
            let (mut entry, count) = (EntryBuilder::new(), if posted.contains(&index) { COUNT } else { 0 });
            for _ in 0..count {
                entry.push(&codec::encode(&sale));
            }
            let (kind, feature_level) = (EntryKind::Transactions, PAYMENTS_LEVEL - u32::from(index < UPGRADE));
            let header =
                EntryHeader { kind, reign: 0, term: 1, node: 1, sequence: index, log_time_ms: 0, feature_level, count };
            machine.apply_entry(&rows, LogPosition { index, term: 1 }, &entry.finish(header)).unwrap();
        }
        let view = ReadView::of(&rows).unwrap();
        for index in (0..8).chain(PERIOD_ENTRIES - 3..=PERIOD_ENTRIES + 3) {
            let debits = view.ledger_at(index).unwrap().map(|sums| sums.iter().map(|sum| sum.debit_minor).sum());
            let expected = posted.iter().filter(|at| **at <= index).count() as i128 * i128::from(COUNT);
            assert_eq!(debits, (index >= UPGRADE - 1).then_some(expected), "at {index}");
        }
        let places = view.postings(0..=UPGRADE).map(|posting| posting.unwrap().0);
        assert!(places.eq((0..COUNT).rev().map(|at| (UPGRADE, at))));
    }
}
