//! The shop's side of a reconciliation: the payments, refunds and reversals of one account in one
//! period.
//!
//! A busy day has many rows, so call these functions on a blocking thread.

mod reversals;
mod traces;

use std::collections::{BTreeMap, BTreeSet};

use agora_actors::ReadView;
use agora_api_base::response::problem::{ApiResult, Code, Problem};
use agora_domain::{
    Uid,
    document::{DocumentBody, ListKey},
    id::PrefixedId,
    payments::{
        Comparison, LocalBooks, LocalTransfer, Payment, Payout, PayoutStatus, ReconciledPeriod, Reconciliation, Refund,
        STATEMENT_ROWS_MAX, Statement, StatementSource, TOLERANCE_MS, TransferKind, TransferProgress,
    },
    time::Timestamp,
};

/// Maximum number of days between a refund's row in a statement and its success.
const REFUND_DAYS_MAX: i64 = 31;

pub struct PeriodBooks<'a> {
    pub view: &'a ReadView,
    pub period: &'a ReconciledPeriod,
    /// The time of the statement. It cannot contain later transfers.
    pub now: Timestamp,
    /// Whether the cluster has the feature level of reversals.
    pub has_reversals: bool,
}

/// The payout of a refund, with the payment that it returns.
pub struct BookedPayout {
    pub payout: Payout,
    pub payment_id: Uid,
    pub payment: Payment,
}

impl PeriodBooks<'_> {
    pub fn compare(&self, mut statement: Statement, source: StatementSource) -> ApiResult<Comparison> {
        let mut books = LocalBooks { period_ms: self.period.from.ms()..self.end_ms(), ..LocalBooks::default() };
        let payments = self.paid().map(|paid| paid.map(|(id, payment)| of_payment(id, &payment)));
        let payouts = self.payouts()?.into_iter().map(|booked| Ok(of_payout(&booked.payout.refund_no, &booked)));
        for transfer in payments.chain(payouts).chain(self.reversed()?.into_iter().map(Ok)) {
            let transfer = transfer?;
            books.expected.insert(transfer.number.clone());
            books.transfers.insert(transfer.number.clone(), transfer);
        }
        self.add_other_days(&mut books)?;
        self.add_missing_numbers(&mut statement, &books)?;
        self.follow_traces(&mut statement)?;
        for row in &mut statement.rows {
            self.number_reversal(row, &mut books)?;
        }
        self.add_unknown_disputes(&mut statement)?;
        for number in statement.rows.iter().map(|row| &row.number).chain(&books.expected) {
            if !books.transfers.contains_key(number)
                && let Some(transfer) = self.find(number)?
            {
                books.transfers.insert(number.clone(), transfer);
            }
        }
        Ok(Comparison::of(&statement, &books, source, self.now))
    }

    /// Returns the first instant that the comparison does not cover.
    pub fn end_ms(&self) -> i64 {
        self.period.to.ms().min(self.now.ms() + 1)
    }

    /// Returns the payments that were captured in the period.
    pub fn paid(&self) -> impl Iterator<Item = ApiResult<(Uid, Payment)>> + '_ {
        self.paid_between(self.period.from.ms(), self.end_ms())
    }

    fn paid_between(&self, from_ms: i64, to_ms: i64) -> impl Iterator<Item = ApiResult<(Uid, Payment)>> + '_ {
        let [from, to] = [from_ms, to_ms].map(|ms| Payment::paid_key(self.period.provider, ms));
        self.payments(self.view.document_ids_between::<Payment>(from, to).map(|id| id.map_err(Problem::storage)))
    }

    /// Returns the attempts that were created from a time until the end of the period.
    pub fn attempts(&self, from_ms: i64) -> impl Iterator<Item = ApiResult<(Uid, Payment)>> + '_ {
        let ids = self.view.document_ids::<Payment>(ListKey::ALL, Some(Uid::new(from_ms, 0, 0).into()), false);
        let ids = ids.map(|id| id.map(PrefixedId::uid).map_err(Problem::storage));
        let is_later = |id: &Uid| self.view.time_returns().is_ok_and(|returns| returns.id_ms(*id) >= self.end_ms());
        self.payments(ids.take_while(move |id| !id.as_ref().is_ok_and(is_later)))
    }

    /// Returns the payouts that the provider has completed in the period.
    pub fn payouts(&self) -> ApiResult<Vec<BookedPayout>> {
        let period_ms = self.period.from.ms()..self.end_ms();
        let [from, to] = [period_ms.start, period_ms.end].map(|ms| Refund::paid_out_key(self.period.provider, ms));
        let ids = self.view.document_ids_between::<Refund>(from, to).map(|id| id.map_err(Problem::storage));
        let mut payouts = Vec::new();
        // The list has a refund once for each of its payouts.
        for id in bounded(ids).collect::<ApiResult<BTreeSet<Uid>>>()? {
            for payout in self.content::<Refund>(Some(id))?.into_iter().flat_map(|refund| refund.payouts) {
                let has_moved = !payout.by_hand && payout.sent().minor > 0;
                if has_moved && payout.succeeded_at.is_some_and(|at| period_ms.contains(&at.ms())) {
                    payouts.extend(self.with_payment(payout)?);
                }
            }
        }
        Ok(payouts)
    }

    /// Adds the numbers that the previous day has deferred, and removes those that the statements of
    /// other days contain.
    fn add_other_days(&self, books: &mut LocalBooks) -> ApiResult<()> {
        if self.period.date.is_none() {
            return Ok(());
        }
        books.compared_from_ms = self.period.from.ms();
        books.defers_from_ms = Some(self.period.to.ms() - TOLERANCE_MS);
        for days in (-REFUND_DAYS_MAX..=1).rev().filter(|days| *days != 0) {
            let Some(other) = self.content::<Reconciliation>(self.period.day_id(days))? else { continue };
            if other.is_complete() && days == 1 {
                books.defers_from_ms = None;
            } else if other.is_complete() && other.period.to.ms() == books.compared_from_ms {
                books.compared_from_ms = other.period.from.ms();
            }
            let Some(result) = other.result else { continue };
            if days == -1 {
                books.expected.extend(result.deferred);
            }
            for number in &result.of_other_days {
                books.expected.remove(number);
            }
        }
        Ok(())
    }

    /// Finds the numbers of rows that have only the provider's id, as in Stripe's reports without
    /// metadata.
    fn add_missing_numbers(&self, statement: &mut Statement, books: &LocalBooks) -> ApiResult<()> {
        let refunds = books.transfers.values().filter(|transfer| Refund::id_of(&transfer.number).is_some());
        let refunds: BTreeMap<_, _> = refunds.map(|refund| (&refund.provider_ref, &refund.number)).collect();
        for row in statement.rows.iter_mut().filter(|row| row.number.is_empty() && !row.provider_ref.is_empty()) {
            if let Some(number) = refunds.get(&row.provider_ref) {
                row.number.clone_from(number);
            } else if let Some(payment) = self.view.document_by_code::<Payment>(&row.provider_ref)? {
                row.number = payment.id.to_string();
            }
        }
        Ok(())
    }

    /// Returns the account's transfer with a number, whatever its time and status.
    fn find(&self, number: &str) -> ApiResult<Option<LocalTransfer>> {
        if let Ok(id) = number.parse() {
            return Ok(self.payment(id)?.map(|payment| of_payment(id, &payment)));
        }
        let refund = self.content::<Refund>(Refund::id_of(number))?;
        let Some(payout) = refund.and_then(|refund| refund.payout(number).cloned()) else {
            return self.find_reversed(number);
        };
        Ok(self.with_payment(payout)?.map(|booked| of_payout(number, &booked)))
    }

    fn with_payment(&self, payout: Payout) -> ApiResult<Option<BookedPayout>> {
        let payment_id = payout.payment_id.filter(|_| payout.provider == self.period.provider);
        let Some(payment_id) = payment_id.map(PrefixedId::uid) else { return Ok(None) };
        Ok(self.payment(payment_id)?.map(|payment| BookedPayout { payout, payment_id, payment }))
    }

    fn payments<'a>(
        &'a self,
        ids: impl Iterator<Item = ApiResult<Uid>> + 'a,
    ) -> impl Iterator<Item = ApiResult<(Uid, Payment)>> + 'a {
        let read = move |id| Ok(self.payment(id)?.map(|payment| (id, payment)));
        bounded(ids).filter_map(move |id| id.and_then(read).transpose())
    }

    /// Returns a payment if it belongs to the account.
    fn payment(&self, id: Uid) -> ApiResult<Option<Payment>> {
        let own = (self.period.provider, self.period.provider_account_id);
        Ok(self.content::<Payment>(Some(id))?.filter(|payment| (payment.provider, payment.provider_account_id) == own))
    }

    pub fn content<T: DocumentBody>(&self, id: Option<Uid>) -> ApiResult<Option<T>> {
        id.map_or(Ok(None), |id| self.view.content(id).map_err(Problem::storage))
    }
}

fn bounded(ids: impl Iterator<Item = ApiResult<Uid>>) -> impl Iterator<Item = ApiResult<Uid>> {
    let too_many = || {
        Problem::new(Code::LimitExceeded, format!("the period has more than {STATEMENT_ROWS_MAX} payments or refunds"))
    };
    ids.enumerate().map(move |(count, id)| if count < STATEMENT_ROWS_MAX { id } else { Err(too_many()) })
}

fn of_payment(id: Uid, payment: &Payment) -> LocalTransfer {
    LocalTransfer {
        kind: TransferKind::Payment,
        number: id.to_string(),
        provider_ref: payment.transaction_id.clone().unwrap_or_default(),
        order: payment.order_id,
        amount: payment.collected(),
        created_ms: id.time_ms(),
        progress: match payment.paid_at {
            Some(at) => TransferProgress::Booked { at_ms: at.ms() },
            None if payment.status.is_open() => TransferProgress::InFlight,
            None => TransferProgress::Abandoned,
        },
    }
}

/// `number` may be one that the payout had before a retry.
fn of_payout(number: &str, BookedPayout { payout, payment, .. }: &BookedPayout) -> LocalTransfer {
    LocalTransfer {
        kind: TransferKind::Refund,
        number: number.to_owned(),
        provider_ref: payout.provider_ref.clone().unwrap_or_default(),
        order: payment.order_id,
        amount: payout.sent(),
        created_ms: Refund::id_of(number).map_or(0, Uid::time_ms),
        progress: match (payout.status, payout.succeeded_at) {
            _ if payout.by_hand || payout.refund_no != number => TransferProgress::Abandoned,
            (_, Some(at)) => TransferProgress::Booked { at_ms: at.ms() },
            (PayoutStatus::Pending | PayoutStatus::Processing, _) => TransferProgress::InFlight,
            _ => TransferProgress::Abandoned,
        },
    }
}
