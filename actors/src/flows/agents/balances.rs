//! Changes of agents' balances, as parts of a larger transaction. Each writes the balance, an entry
//! and the legs.
//!
//! A transaction may change one balance any number of times, for example with two calls of
//! [`reverse`]. Each call sees the result of the earlier ones and has its own entry, and the balance
//! is written once: a later call replaces the earlier change of the document. So positions in
//! `Decided::changes` and in the grants of documents are not stable across a call.
//!
//! No function waits. If another transaction is changing the balance, the request begins again.

use agora_domain::{
    Change, Currency, DocumentEvent, Money, OrderId, Rejection, Uid,
    agents::{AgentBalance, BalanceCause, BalanceEntry, BalanceSource},
    document::{DocumentRequest, state::parse_body},
    ledger::{LedgerAccount, Leg},
    time::Timestamp,
};

use crate::{
    checkout::{Checkout, Decided, FlowResult, Halt},
    flows::{
        document_grants::{again_if_refused, failed},
        documents,
    },
};

/// Moves a commission from `CommissionFrozen` to the balance, where it first settles what is owed.
/// An amount of 0 does nothing.
pub(crate) async fn release(
    checkout: &Checkout<'_>,
    agent: Uid,
    amount: Money,
    commission: Uid,
    order: OrderId,
    decided: &mut Decided,
) -> FlowResult<()> {
    if amount.minor == 0 {
        return Ok(());
    }
    let mut booking = BalanceBooking::open(checkout, agent, amount.currency, decided)?;
    let source = BalanceSource::Commission(commission, order);
    booking.enter(BalanceCause::Released, amount, source, |balance| balance.add(amount.minor));
    decided.legs.push(Leg { account: LedgerAccount::CommissionFrozen(agent), amount });
    booking.write(checkout, decided).await
}

/// Takes a released commission back to `CommissionExpense`, and returns the part of the positive
/// `amount` that the agent now owes. It is never refused. An amount of 0 does nothing.
pub(crate) async fn reverse(
    checkout: &Checkout<'_>,
    agent: Uid,
    amount: Money,
    commission: Uid,
    order: OrderId,
    decided: &mut Decided,
) -> FlowResult<Money> {
    if amount.minor == 0 {
        return Ok(amount);
    }
    let mut booking = BalanceBooking::open(checkout, agent, amount.currency, decided)?;
    let owed = Money::new((amount.minor - booking.balance.available_minor).max(0), amount.currency);
    let source = BalanceSource::Commission(commission, order);
    booking.enter(BalanceCause::Reversed, amount, source, |balance| balance.add(-amount.minor));
    decided.legs.push(Leg { account: LedgerAccount::CommissionExpense, amount }.reversed());
    booking.write(checkout, decided).await?;
    Ok(owed)
}

/// A balance with changes that are not in the transaction yet.
pub(super) struct BalanceBooking {
    pub(super) balance: AgentBalance,
    /// The version in the rows, which the transaction must follow.
    version: u64,
    /// Log index of the rows that were read.
    index: u64,
    now: Timestamp,
    entries: Vec<BalanceEntry>,
    legs: Vec<Leg>,
}

impl BalanceBooking {
    /// Reads a balance as the transaction has left it so far.
    pub(super) fn open(checkout: &Checkout<'_>, agent: Uid, currency: Currency, decided: &Decided) -> FlowResult<Self> {
        let id = AgentBalance::id_of(agent, currency);
        let written = decided.changes.iter().find_map(|change| match change {
            Change::Document(changed, event) if *changed == id => Some(event.as_ref()),
            _ => None,
        });
        let view = checkout.view()?;
        let (balance, version, written_index) = if let Some(DocumentEvent::Written { body, version, .. }) = written {
            (parse_body(id, body), version - 1, u64::MAX)
        } else if let Some(stored) = view.document::<AgentBalance>(id.into())? {
            (stored.read(), stored.version, stored.index)
        } else {
            (Ok(AgentBalance::empty(agent, currency)), 0, u64::MAX)
        };
        let mut balance: AgentBalance = balance.map_err(|error| failed(error.to_string()))?;
        // New entries must not take the time of a postdated one.
        balance.booked_at = Timestamp::clamped(view.time_returns()?.entry_ms(written_index, balance.booked_at.ms()));
        let (index, now) = (view.index(), Timestamp::clamped(checkout.now_ms));
        Ok(Self { balance, version, index, now, entries: Vec::new(), legs: Vec::new() })
    }

    /// Refuses the request because of the balance as it was read.
    pub(super) fn refuse(&self, rejection: impl Into<Rejection>) -> Halt {
        Halt::Refuse(rejection.into(), self.index)
    }

    pub(super) fn check_available(&self, minor: i64) -> FlowResult<()> {
        let (requested, available) = (self.balance.money(minor), self.balance.money(self.balance.available_minor));
        if minor > available.minor {
            return Err(self.refuse(Rejection::InsufficientBalance { requested, available }));
        }
        Ok(())
    }

    /// Changes the balance. If its total changes, the caller must add the other side of the posting.
    pub(super) fn enter(
        &mut self,
        cause: BalanceCause,
        amount: Money,
        source: BalanceSource<'_>,
        change: impl FnOnce(&mut AgentBalance),
    ) {
        let before = self.balance.clone();
        change(&mut self.balance);
        cause.count(amount.minor, &mut self.balance.totals);
        // A request that has waited has an earlier time than those that were decided meanwhile.
        self.balance.booked_at = before.booked_at.max(self.now);
        self.entries.push(BalanceEntry::new((&before, &self.balance), cause, amount, source));
        self.legs.extend(self.balance.legs_since(&before));
    }

    pub(super) async fn write(self, checkout: &Checkout<'_>, decided: &mut Decided) -> FlowResult<()> {
        if self.entries.is_empty() {
            return Ok(());
        }
        let id = self.balance.id();
        // The host receives the return of an earlier grant before the new request. If another
        // transaction comes between them, the new request fails like any other.
        decided.changes.retain(|change| !matches!(change, Change::Document(changed, _) if *changed == id));
        decided.grants.documents.retain(|grant| grant.id != id.0 || grant.events.is_empty());
        let request = DocumentRequest::put(id, &self.balance).if_version(self.version);
        documents::write_also(checkout, id, &request, decided).await.map_err(|halt| again_if_refused(halt, id))?;
        for entry in &self.entries {
            let entry_id = checkout.ids.next(entry.booked_at.ms(), checkout.reign);
            documents::create(checkout, entry_id, entry, decided).await?;
        }
        decided.legs.extend(self.legs);
        Ok(())
    }
}
