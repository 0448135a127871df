//! Compares commissions with their orders, and agents' balances with what has changed them.

use agora_domain::{
    Order, Uid,
    agents::{AgentBalance, BalanceEntry, Commission, Withdrawal},
    books::BooksRule::{AgentEarnings, AgentEntries, AgentWithdrawals, CommissionAmount},
    document::DocumentId,
    id::PrefixedId,
};
use agora_storage::Result;

use super::tally::{BooksSum, BooksTally};
use crate::read::ReadView;

pub(super) fn check_order(view: &ReadView, order: &Order, tally: &mut BooksTally) -> Result<()> {
    for level in order.commissions() {
        let commission = view.content::<Commission>(level.id)?.filter(|one| one.agent_id.uid() == level.agent);
        // Test money earns a commission only in a shop that pays out no real money.
        let is_void = commission.as_ref().map_or(order.is_test(), |commission| commission.voided);
        let due = commission.as_ref().map_or(level.amount, |commission| commission.amount_of(&level));
        let found = commission.map(|one| one.amount);
        let expected = (!is_void).then_some(due);
        tally.compare(CommissionAmount, (&DocumentId::<Commission>::from(level.id), order.id), found, expected);
    }
    Ok(())
}

pub(super) fn check_commission(
    view: &ReadView,
    id: Uid,
    commission: &Commission,
    tally: &mut BooksTally,
) -> Result<()> {
    tally.result.checked.commissions += 1;
    if !view.order(commission.order_id)?.is_some_and(|order| order.commissions().iter().any(|level| level.id == id)) {
        let name = DocumentId::<Commission>::from(id);
        tally.compare(CommissionAmount, (&name, commission.order_id), Some(commission.amount), None);
    }
    let released = BooksSum::Agent(AgentEarnings, commission.agent_id.uid());
    tally.add_expected(commission.holding_account().map_or(released, BooksSum::Ledger), commission.amount);
    Ok(())
}

pub(super) fn add_balance(balance: &AgentBalance, tally: &mut BooksTally) {
    let (agent, totals) = (balance.agent_id.uid(), balance.totals);
    for (rule, minor) in [
        (AgentEarnings, totals.released_minor - totals.reversed_minor),
        (AgentEntries, balance.total_minor()),
        (AgentWithdrawals, balance.withdrawing_minor + totals.withdrawn_minor),
    ] {
        tally.add_found(BooksSum::Agent(rule, agent), balance.currency, minor.into());
    }
    for leg in balance.legs_since(&AgentBalance::empty(agent, balance.currency)) {
        tally.add_expected(BooksSum::Ledger(leg.account), leg.reversed().amount);
    }
}

pub(super) fn add_entry(entry: &BalanceEntry, tally: &mut BooksTally) {
    tally.add_expected(BooksSum::Agent(AgentEntries, entry.agent_id.uid()), entry.change);
}

pub(super) fn add_withdrawal(withdrawal: &Withdrawal, tally: &mut BooksTally) {
    if !withdrawal.status.is_returned() {
        tally.add_expected(BooksSum::Agent(AgentWithdrawals, withdrawal.agent_id.uid()), withdrawal.amount);
    }
}
