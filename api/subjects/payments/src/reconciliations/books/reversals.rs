//! The reversals in a reconciliation. Providers know them under their own ids, so each row gets the
//! number of the reversal that the shop has booked for it, or else that of the payment to book it on.

use std::{collections::BTreeSet, ops::Range};

use agora_api_base::response::problem::{ApiResult, Problem};
use agora_domain::{
    Money, Uid,
    document::DocumentId,
    id::PrefixedId,
    order::PaymentMethod,
    payments::{
        Comparison, LocalBooks, LocalTransfer, Payment, Payout, PayoutStatus, Refund, Reversal, ReversalKind,
        ReversalStatus, RowReversal, Statement, StatementRow, TransferKind, TransferProgress,
    },
};

use super::{PeriodBooks, bounded};

/// The end of the number under which the money of a reversal returns to the shop.
const RETURNED: &str = " returned";

impl PeriodBooks<'_> {
    /// Returns the steps of reversals that the statement of the period must contain. Providers list
    /// a failed refund in different ways, and the rest of a payment under ids that the shop lacks.
    pub fn reversed(&self) -> ApiResult<Vec<LocalTransfer>> {
        let period_ms = self.period.from.ms()..self.end_ms();
        let mut transfers = Vec::new();
        for id in self.reversals_moved(&period_ms)? {
            let listed = self.reversal(id)?.filter(|found| found.status != ReversalStatus::Failed && !found.is_rest());
            let listed = listed.filter(|found| !is_listed_as_refund(found));
            let steps = listed.iter().flat_map(|reversal| [false, true].map(|returns| step(id, reversal, returns)));
            transfers.extend(steps.flatten().filter(
                |step| matches!(step.progress, TransferProgress::Booked { at_ms } if period_ms.contains(&at_ms)),
            ));
        }
        Ok(transfers)
    }

    /// Returns the provider's reversals whose money has left or returned in a time.
    pub(super) fn reversals_moved(&self, time_ms: &Range<i64>) -> ApiResult<BTreeSet<Uid>> {
        let [from, to] = [time_ms.start, time_ms.end].map(|ms| Reversal::moved_key(self.period.provider, ms));
        bounded(self.view.document_ids_between::<Reversal>(from, to).map(|id| id.map_err(Problem::storage))).collect()
    }

    /// Returns the step of a reversal that has a number.
    pub(super) fn find_reversed(&self, number: &str) -> ApiResult<Option<LocalTransfer>> {
        let name = number.strip_suffix(RETURNED);
        let Ok(id) = DocumentId::<Reversal>::parse_prefixed(name.unwrap_or(number)) else { return Ok(None) };
        Ok(self.reversal(id.uid())?.and_then(|reversal| step(id.uid(), &reversal, name.is_some())))
    }

    /// Gives a row its number if it is a reversal of a captured payment. Otherwise the row loses its
    /// `reversal`, so that only rows which can be booked keep it.
    pub(super) fn number_reversal(&self, row: &mut StatementRow, books: &mut LocalBooks) -> ApiResult<()> {
        let Some(reported) = row.reversal.take().filter(|_| self.has_reversals) else { return Ok(()) };
        let is_own_refund = self.find(&row.number)?.is_some_and(|own| own.kind == TransferKind::Refund);
        // No later file would contradict a reversal on a day before its payment began.
        let is_possible = |(id, _): &(Uid, Payment)| id.time_ms() < self.period.settled_ms();
        let Some((id, payment)) = self.captured(&reported.payment)?.filter(is_possible) else { return Ok(()) };
        // A refund that is booked as a reversal can carry a number of the shop.
        if is_own_refund
            && self.reversals_of(&payment)?.iter().all(|(_, one)| one.provider_ref != reported.provider_ref)
        {
            return Ok(());
        }
        if let Some(number) = self.pending_payout(&payment, &reported.provider_ref)? {
            row.number = number;
            return Ok(());
        }
        match self.booked_step(&payment, &reported, row)? {
            Some(booked) => {
                row.number.clone_from(&booked.number);
                books.transfers.insert(booked.number.clone(), booked);
            }
            None => (row.number, row.reversal) = (id.to_string(), Some(reported)),
        }
        Ok(())
    }

    /// Makes a row of each hold on a payment without a dispute. It cannot be booked, because it does not
    /// name its dispute: a query of the payment finds that.
    pub(super) fn add_unknown_disputes(&self, statement: &mut Statement) -> ApiResult<()> {
        for hold in statement.holds.drain(..).filter(|_| self.has_reversals) {
            let Some((id, payment)) = self.captured(&hold.number)? else { continue };
            if self.reversals_of(&payment)?.iter().all(|(_, known)| known.kind != ReversalKind::Dispute) {
                statement.rows.push(StatementRow { number: id.to_string(), ..hold });
            }
        }
        Ok(())
    }

    /// Adds the refunds that a provider shows without an amount, of the payments of the period.
    pub fn add_suspicions(&self, comparison: &mut Comparison) -> ApiResult<()> {
        for paid in self.paid() {
            let (id, payment) = paid?;
            if self.reversals_of(&payment)?.iter().any(|(_, known)| known.status == ReversalStatus::Suspected) {
                comparison.report_suspicion(id.to_string(), payment.order_id);
            }
        }
        Ok(())
    }

    /// Returns the account's captured payment with a `pay_no` or transaction id.
    pub fn captured(&self, name: &str) -> ApiResult<Option<(Uid, Payment)>> {
        let by_code = self.view.document_by_code::<Payment>(name)?;
        let Some(id) = by_code.map(|document| document.id).or(name.parse().ok()) else { return Ok(None) };
        Ok(self.payment(id)?.filter(|payment| payment.status.is_captured()).map(|payment| (id, payment)))
    }

    /// Returns the number of the shop's own payout that the provider is still processing. A file
    /// without the shop's numbers shows it like a refund from the dashboard.
    fn pending_payout(&self, payment: &Payment, provider_ref: &str) -> ApiResult<Option<String>> {
        let is_meant = |payout: &Payout| {
            payout.status == PayoutStatus::Processing && payout.provider_ref.as_deref() == Some(provider_ref)
        };
        for id in self.view.document_ids::<Refund>(Refund::of_order(payment.order_id), None, false) {
            let refund = self.content::<Refund>(Some(id?.uid()))?;
            if let Some(payout) = refund.into_iter().flat_map(|refund| refund.payouts).find(is_meant) {
                return Ok(Some(payout.refund_no));
            }
        }
        Ok(None)
    }

    fn booked_step(
        &self,
        payment: &Payment,
        reported: &RowReversal,
        row: &StatementRow,
    ) -> ApiResult<Option<LocalTransfer>> {
        let reversals = self.reversals_of(payment)?;
        let named = reversals.iter().find(|(_, known)| known.provider_ref == reported.provider_ref);
        let named = named.and_then(|(id, known)| step(*id, known, reported.status.is_returned()));
        let named = named.or_else(|| {
            let is_owed = |known: &Reversal| matches!(known.status, ReversalStatus::Open | ReversalStatus::Lost);
            let (id, dispute) = reversals.iter().rfind(|(_, known)| is_listed_as_refund(known) && is_owed(known))?;
            let whole = step(*id, dispute, false).filter(|whole| whole.amount.minor > dispute.won_minor)?;
            Some(LocalTransfer {
                kind: row.kind,
                amount: Money::new(whole.amount.minor - dispute.won_minor, whole.amount.currency),
                progress: TransferProgress::Booked { at_ms: row.at_ms },
                ..whole
            })
        });
        let rest = reversals.iter().find(|(_, known)| known.is_rest() && reported.status == ReversalStatus::Refunded);
        Ok(named.or(rest.and_then(|(id, known)| step(*id, known, false)).map(|whole| LocalTransfer {
            number: format!("{} {}", whole.number, reported.provider_ref),
            amount: row.amount,
            progress: TransferProgress::Booked { at_ms: row.at_ms },
            ..whole
        })))
    }

    pub(super) fn reversals_of(&self, payment: &Payment) -> ApiResult<Vec<(Uid, Reversal)>> {
        let read = |id: Uid| Ok(self.content::<Reversal>(Some(id))?.map(|reversal| (id, reversal)));
        payment.reversal_ids.iter().filter_map(|id| read(id.uid()).transpose()).collect()
    }

    /// Returns a reversal if it belongs to the account.
    pub(super) fn reversal(&self, id: Uid) -> ApiResult<Option<Reversal>> {
        let Some(reversal) = self.content::<Reversal>(Some(id))? else { return Ok(None) };
        Ok(self.payment(reversal.payment_id.uid())?.map(|_| reversal))
    }
}

/// PayPal's transactions do not name their dispute. Only its loss is compared, as a refund of its payment on any day.
fn is_listed_as_refund(reversal: &Reversal) -> bool {
    reversal.provider == PaymentMethod::Paypal && reversal.kind == ReversalKind::Dispute
}

/// Returns the withdrawal of a reversal's money, or its return, if that has happened.
fn step(id: Uid, reversal: &Reversal, returns: bool) -> Option<LocalTransfer> {
    let (at, suffix) = if returns { (reversal.returned_at?, RETURNED) } else { (reversal.withdrawn_at?, "") };
    Some(LocalTransfer {
        kind: if reversal.kind == ReversalKind::Refund && !returns {
            TransferKind::Refund
        } else {
            TransferKind::Reversal
        },
        number: format!("{}{suffix}", DocumentId::<Reversal>::from(id)),
        provider_ref: reversal.provider_ref.clone(),
        order: reversal.order_id,
        amount: reversal.amount.map(|whole| {
            if returns && reversal.won_minor > 0 { Money::new(reversal.won_minor, whole.currency) } else { whole }
        })?,
        created_ms: at.ms(),
        progress: TransferProgress::Booked { at_ms: at.ms() },
    })
}
