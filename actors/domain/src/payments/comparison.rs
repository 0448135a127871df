//! Compares a provider's statement with the shop's payments and refunds, by number and never by
//! amount.
//!
//! The two sides may put a transfer on different days: around midnight, and because providers list
//! a refund when they accept it, days before it succeeds. So each day remembers the rows that the
//! shop books on another day, and hands what is missing just before midnight to the next day.
//!
//! Invariant: a booked transfer is in the statement of some day, or a difference of some day.

use std::{
    collections::{BTreeMap, BTreeSet},
    ops::Range,
};

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use super::{
    difference::{DIFFERENCES_MAX, DifferenceClass, Mismatch, SuggestedAction},
    statement::{Statement, StatementRow, TransferKind},
};
use crate::{
    id::OrderId,
    json_text::currency_text,
    money::{Currency, Money},
    time::Timestamp,
};

/// Time by which the two sides may differ, in milliseconds. It covers the query that replaces a
/// missing callback.
pub const TOLERANCE_MS: i64 = 10 * 60 * 1_000;
/// Maximum length of each list of numbers that a day keeps for other days. Further numbers become
/// differences.
const CARRIED_MAX: usize = 700;

/// A payment, the payout of a refund or a step of a reversal, as the shop knows it.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct LocalTransfer {
    pub kind: TransferKind,
    pub number: String,
    pub provider_ref: String,
    pub order: OrderId,
    pub amount: Money,
    pub created_ms: i64,
    pub progress: TransferProgress,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum TransferProgress {
    InFlight,
    Booked {
        at_ms: i64,
    },
    /// The shop assumes that the provider has moved no money.
    Abandoned,
}

/// The shop's side of a comparison.
#[derive(Debug, Default)]
pub struct LocalBooks {
    pub period_ms: Range<i64>,
    /// By number: the expected transfers, and all others that the statement names.
    pub transfers: BTreeMap<String, LocalTransfer>,
    /// The numbers that the statement must contain.
    pub expected: BTreeSet<String>,
    /// Transfers that were booked from this time on may be in the next statement instead.
    pub defers_from_ms: Option<i64>,
    /// Transfers that were created before this time may be in a statement that was never compared.
    pub compared_from_ms: i64,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "UPPERCASE")]
#[schemars(inline)]
pub enum StatementSource {
    Download,
    Upload,
    Query,
}

/// Sent between nodes, like all types in it.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Comparison {
    pub summary: ComparisonSummary,
    /// At most [`DIFFERENCES_MAX`]: the largest first, and rows that the shop does not know last.
    pub mismatches: Vec<Mismatch>,
    /// Number of further mismatches.
    pub unlisted: u64,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct ComparisonSummary {
    /// How the provider's side has arrived.
    pub source: StatementSource,
    /// When the provider's side was requested or received.
    pub compared_at: Timestamp,
    /// The number of transfers that both sides have.
    pub matched: u64,
    /// The number of payments of the last ten minutes that the shop has not booked yet.
    pub in_flight: u64,
    /// The numbers in the file that the shop books on another day.
    pub of_other_days: Vec<String>,
    /// The numbers that the next day's file must contain.
    pub deferred: Vec<String>,
    /// One for each currency.
    pub totals: Vec<ComparedTotals>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct ComparedTotals {
    #[serde(with = "currency_text")]
    #[schemars(with = "Currency")]
    pub currency: Currency,
    /// The shop's side.
    pub local: TransferTotals,
    /// The provider's side.
    pub remote: TransferTotals,
    /// The provider's fees, in minor units.
    pub fees_minor: i64,
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct TransferTotals {
    /// Their number.
    pub payments: u64,
    /// Their sum, in minor units.
    pub paid_minor: i64,
    /// Their number.
    pub refunds: u64,
    /// Their sum, in minor units.
    pub refunded_minor: i64,
}

impl LocalBooks {
    /// Whether a row is a second transaction of a payment that was booked on another day. Stripe's
    /// ids are comparable only if they have the same prefix.
    fn is_paid_again(&self, local: &LocalTransfer, row: &StatementRow) -> bool {
        let [ours, theirs] = [&local.provider_ref, &row.provider_ref].map(|id| id.split_once('_').unwrap_or(("", id)));
        let is_of_other_day =
            matches!(local.progress, TransferProgress::Booked { at_ms } if !self.period_ms.contains(&at_ms));
        row.kind == TransferKind::Payment && is_of_other_day && ours.0 == theirs.0 && ours.1 != theirs.1
    }
}

impl TransferTotals {
    fn add(&mut self, kind: TransferKind, amount: Money) {
        let (count, sum) = match kind {
            TransferKind::Payment => (&mut self.payments, &mut self.paid_minor),
            TransferKind::Refund => (&mut self.refunds, &mut self.refunded_minor),
            TransferKind::Reversal => return,
        };
        *count += 1;
        *sum = sum.saturating_add(amount.minor);
    }
}

impl Comparison {
    pub fn of(statement: &Statement, books: &LocalBooks, source: StatementSource, compared_at: Timestamp) -> Self {
        let (of_other_days, deferred, totals) = Default::default();
        let summary =
            ComparisonSummary { source, compared_at, matched: 0, in_flight: 0, of_other_days, deferred, totals };
        let mut comparison = Self { summary, mismatches: Vec::new(), unlisted: 0 };
        let (mut listed, mut unknown) = (BTreeSet::new(), Vec::new());
        for row in &statement.rows {
            comparison.totals(row.amount.currency).remote.add(row.kind, row.amount);
            let local = books.transfers.get(&row.number);
            match local.filter(|local| local.kind == row.kind) {
                Some(local) if !books.is_paid_again(local, row) && listed.insert(&row.number) => {
                    comparison.compare_row(row, local, books)
                }
                Some(local) => comparison.report_row(DifferenceClass::Duplicate, row, Some(local)),
                None if row.kind == TransferKind::Reversal || row.reversal.is_some() => {
                    comparison.report_row(DifferenceClass::MissingLocal, row, local);
                }
                None => unknown.push(row),
            }
        }
        let missing = books.expected.iter().filter(|number| !listed.contains(number));
        for local in missing.filter_map(|number| books.transfers.get(number)) {
            comparison.defer_or_report(local, books);
        }
        for row in unknown {
            comparison.report_row(DifferenceClass::MissingLocal, row, None);
        }
        for fee in &statement.fees {
            comparison.totals(fee.currency).fees_minor = fee.minor;
        }
        comparison
    }

    fn compare_row(&mut self, row: &StatementRow, local: &LocalTransfer, books: &LocalBooks) {
        let is_in_flight = local.progress == TransferProgress::InFlight;
        // A statement lists a refund as soon as the provider has accepted it.
        let has_moved = matches!(local.progress, TransferProgress::Booked { .. })
            || is_in_flight && row.kind == TransferKind::Refund;
        if has_moved {
            self.totals(local.amount.currency).local.add(local.kind, local.amount);
        }
        let is_of_period =
            matches!(local.progress, TransferProgress::Booked { at_ms } if books.period_ms.contains(&at_ms));
        if !is_of_period && self.summary.of_other_days.len() < CARRIED_MAX {
            self.summary.of_other_days.push(row.number.clone());
        }
        if local.amount != row.amount {
            self.report_row(DifferenceClass::Amount, row, Some(local));
        } else if has_moved {
            self.summary.matched += 1;
        } else if is_in_flight && self.summary.compared_at.ms() < row.at_ms + TOLERANCE_MS {
            self.summary.in_flight += 1;
        } else {
            self.report_row(DifferenceClass::Status, row, Some(local));
        }
    }

    fn defer_or_report(&mut self, local: &LocalTransfer, books: &LocalBooks) {
        let TransferProgress::Booked { at_ms } = local.progress else { return };
        if books.defers_from_ms.is_some_and(|from_ms| at_ms >= from_ms) && self.summary.deferred.len() < CARRIED_MAX {
            self.summary.deferred.push(local.number.clone());
            return;
        }
        self.totals(local.amount.currency).local.add(local.kind, local.amount);
        let is_older = local.created_ms < books.compared_from_ms;
        self.report(Mismatch {
            class: DifferenceClass::MissingRemote,
            kind: local.kind,
            number: local.number.clone(),
            provider_ref: local.provider_ref.clone(),
            order_no: Some(local.order.number()),
            local: Some(local.amount),
            remote: None,
            line: None,
            suggested_action: if is_older { SuggestedAction::CompareEarlierDay } else { SuggestedAction::AskProvider },
        });
    }

    fn report_row(&mut self, class: DifferenceClass, row: &StatementRow, local: Option<&LocalTransfer>) {
        let suggested_action = match (class, row.kind) {
            (_, TransferKind::Reversal) => SuggestedAction::ReviewReversal,
            (DifferenceClass::MissingLocal, _) => SuggestedAction::FindOrigin,
            (DifferenceClass::Amount, _) => SuggestedAction::SettleAmount,
            (DifferenceClass::Status, TransferKind::Payment) => SuggestedAction::QueryPayment,
            (DifferenceClass::Status, TransferKind::Refund) => SuggestedAction::CheckRefund,
            (DifferenceClass::Duplicate, TransferKind::Payment) => SuggestedAction::RefundDuplicate,
            (DifferenceClass::Duplicate | DifferenceClass::MissingRemote, _) => SuggestedAction::AskProvider,
        };
        let booking = row.reversal.as_ref().and_then(|reversal| SuggestedAction::booking(reversal.status));
        self.report(Mismatch {
            class,
            kind: row.kind,
            number: row.number.clone(),
            provider_ref: row.reversal.as_ref().map_or(&row.provider_ref, |reversal| &reversal.provider_ref).clone(),
            order_no: local.map(|local| local.order.number()),
            local: local.filter(|local| local.kind == row.kind).map(|local| local.amount),
            remote: Some(row.amount),
            line: row.line,
            suggested_action: booking.unwrap_or(suggested_action),
        });
    }

    /// Adds a refund of the payment `pay_no` whose amount the provider has not reported.
    pub fn report_suspicion(&mut self, pay_no: String, order: OrderId) {
        self.report(Mismatch {
            class: DifferenceClass::MissingLocal,
            kind: TransferKind::Refund,
            number: pay_no,
            provider_ref: String::new(),
            order_no: Some(order.number()),
            local: None,
            remote: None,
            line: None,
            suggested_action: SuggestedAction::FindOrigin,
        });
    }

    fn report(&mut self, mismatch: Mismatch) {
        let at = self.mismatches.partition_point(|listed| listed.rank() <= mismatch.rank());
        self.mismatches.insert(at, mismatch);
        if self.mismatches.len() > DIFFERENCES_MAX {
            self.mismatches.pop();
            self.unlisted += 1;
        }
    }

    fn totals(&mut self, currency: Currency) -> &mut ComparedTotals {
        let all = &mut self.summary.totals;
        let at = all.binary_search_by_key(&currency, |totals| totals.currency).unwrap_or_else(|at| {
            let none = TransferTotals::default();
            all.insert(at, ComparedTotals { currency, local: none, remote: none, fees_minor: 0 });
            at
        });
        &mut all[at]
    }
}

#[cfg(test)]
mod tests {
    use TransferKind::{Payment, Refund, Reversal};
    use TransferProgress::{Abandoned, Booked, InFlight};

    use super::*;
    use crate::id::Uid;

    const MIDNIGHT_MS: i64 = 86_400_000;
    const BOOKED: TransferProgress = Booked { at_ms: 5 };

    /// Compares the first day of 1970. All local amounts are 100.
    fn compare(
        local: &[(TransferKind, &str, TransferProgress)],
        remote: &[(TransferKind, &str, i64)],
        now_ms: i64,
    ) -> Comparison {
        let cny = |minor| Money::new(minor, Currency::CNY);
        let mut books = LocalBooks {
            period_ms: 0..MIDNIGHT_MS,
            defers_from_ms: Some(MIDNIGHT_MS - TOLERANCE_MS),
            ..LocalBooks::default()
        };
        for &(kind, number, progress) in local {
            let (number, provider_ref, order) = (number.to_owned(), String::new(), OrderId(Uid(1)));
            if matches!(progress, Booked { at_ms } if at_ms < MIDNIGHT_MS) {
                books.expected.insert(number.clone());
            }
            books.transfers.insert(
                number.clone(),
                LocalTransfer { kind, number, provider_ref, order, amount: cny(100), created_ms: 0, progress },
            );
        }
        let rows = remote.iter().map(|&(kind, number, minor)| StatementRow {
            kind,
            number: number.into(),
            provider_ref: String::new(),
            amount: cny(minor),
            at_ms: 5,
            line: None,
            reversal: None,
        });
        let statement = Statement { rows: rows.collect(), ..Statement::default() };
        Comparison::of(&statement, &books, StatementSource::Upload, Timestamp::from_ms(now_ms).unwrap())
    }

    #[track_caller]
    fn check(
        local: &[(TransferKind, &str, TransferProgress)],
        remote: &[(TransferKind, &str, i64)],
        expected: &[&str],
    ) {
        let found = compare(local, remote, 2 * MIDNIGHT_MS).mismatches;
        let found: Vec<_> = found.iter().map(|one| format!("{:?} {:?}", one.class, one.suggested_action)).collect();
        assert_eq!(found, expected);
    }

    #[test]
    fn each_difference_has_a_class_and_an_action() {
        let (paid, row) = ([(Payment, "a", BOOKED)], (Payment, "a", 100));
        check(&paid, &[row], &[]);
        check(&paid, &[(Payment, "a", 101)], &["Amount SettleAmount"]);
        check(&paid, &[row, row], &["Duplicate RefundDuplicate"]);
        check(&paid, &[row, (Reversal, "a", 100)], &["MissingLocal ReviewReversal"]);
        check(&paid, &[(Payment, "b", 100)], &["MissingRemote AskProvider", "MissingLocal FindOrigin"]);
        check(&paid, &[row, (Refund, "a", 100)], &["MissingLocal FindOrigin"]);
        check(&[(Payment, "a", Abandoned)], &[row], &["Status QueryPayment"]);
        check(&[(Payment, "a", InFlight)], &[row], &["Status QueryPayment"]);
        check(&[(Refund, "r", Abandoned)], &[(Refund, "r", 100)], &["Status CheckRefund"]);
    }

    #[test]
    fn transfers_that_cross_midnight_are_kept_for_the_other_day() {
        let (before, after) = (Booked { at_ms: MIDNIGHT_MS - 1 }, Booked { at_ms: MIDNIGHT_MS });
        let local = [(Payment, "before", before), (Payment, "after", after), (Refund, "slow", InFlight)];
        let Comparison { summary, mismatches, .. } =
            compare(&local, &[(Payment, "after", 100), (Refund, "slow", 100)], 2 * MIDNIGHT_MS);
        assert_eq!(mismatches, []);
        assert_eq!(summary.deferred, ["before"]);
        assert_eq!(summary.of_other_days, ["after", "slow"]);
        assert_eq!(summary.totals[0].local, summary.totals[0].remote);
    }

    #[test]
    fn a_payment_whose_callback_may_still_come_is_no_difference() {
        let comparison = compare(&[(Payment, "a", InFlight)], &[(Payment, "a", 100)], 1_000);
        assert_eq!((comparison.summary.in_flight, comparison.mismatches.len()), (1, 0));
    }

    #[test]
    fn rows_of_other_systems_do_not_hide_the_differences_of_the_shop() {
        let comparison = compare(&[(Payment, "a", BOOKED)], &[(Payment, "till", 1); 1_000], MIDNIGHT_MS);
        assert_eq!((comparison.mismatches[0].number.as_str(), comparison.unlisted), ("a", 601));
    }

    #[test]
    fn small_differences_do_not_hide_a_large_one() {
        let rows = [vec![(Reversal, "small", 1); 1_000], vec![(Reversal, "large", 500)]].concat();
        assert_eq!(compare(&[], &rows, MIDNIGHT_MS).mismatches[0].number, "large");
    }
}
