//! The debts of agents: those that exist, and those that a case would cause.

use std::sync::Arc;

use agora_domain::{
    Money, Order, Uid,
    aftersales::Aftersale,
    agents::{Agent, AgentBalance, AgentSettings, Commission, Withdrawal, WithdrawalChannel, WithdrawalStatus},
    buyers::Customer,
    document::DocumentBody,
    id::PrefixedId,
    order::OrderPayout,
    pricing::RuleSet,
};
use agora_storage::Result;

use super::ReadView;

/// Maximum number of balances that are searched for debts.
const BALANCES_MAX: usize = 50_000;
/// Maximum number of an agent's latest withdrawals that are searched for those to the wallet.
const WITHDRAWALS_MAX: usize = 1_000;

/// The commission that a case reverses, as far as it is no longer in its agents' balances.
#[derive(Clone, Copy, Debug)]
pub struct PaidOutCommission {
    pub amount: Money,
    /// The part that is not set off either, so that agents will owe it.
    pub unrecoverable: Money,
}

impl ReadView {
    /// Returns the balances that have a debt, of one agent or of all.
    ///
    /// # Errors
    /// Storage errors.
    pub fn agent_debts(&self, agent: Option<Uid>) -> Result<Vec<AgentBalance>> {
        let from = AgentBalance::of_agent(agent.unwrap_or(Uid(0)));
        let to = AgentBalance::of_agent(Uid(agent.map_or(u128::MAX, |agent| agent.0 + 1)));

        let mut debts = Vec::new();
        for id in self.document_ids_between::<AgentBalance>(from, to).take(BALANCES_MAX) {
            debts.extend(self.content::<AgentBalance>(id?)?.filter(|balance| balance.owed_minor > 0));
        }
        Ok(debts)
    }

    /// Returns `None` if the balances cover all that the case `id` reverses, or if it has done so.
    /// `orders` is [`Self::order_with_originals`].
    ///
    /// # Errors
    /// Storage errors.
    pub fn paid_out_commission(
        &self,
        id: Uid,
        case: &Aftersale,
        orders: &[Arc<Order>],
        rules: &RuleSet,
    ) -> Result<Option<PaidOutCommission>> {
        let Some(first) = orders.last().filter(|first| case.may_take_back() && first.agents().is_some()) else {
            return Ok(None);
        };
        let settings: AgentSettings = self.content(AgentSettings::KIND.only_id())?.unwrap_or_default();
        let refund = case.first_refund(id, orders);

        let nothing = Money::new(0, first.total.currency);
        let mut sums = PaidOutCommission { amount: nothing, unrecoverable: nothing };
        for level in first.commissions_after(refund.as_ref().map(|refund| &refund.shares)) {
            let released = self.content::<Commission>(level.id)?.filter(|one| one.released_at.is_some());
            let Some(mut commission) = released else { continue };
            if level.level == 0 && case.is_unsettled() {
                commission.forfeited.extend(self.forfeited_by_case(case, orders, rules)?);
            }
            let balance = self.agent_balance(level.agent, nothing.currency)?;
            let mut minor = commission.amount.minor - commission.amount_of(&level).minor - balance.available_minor;
            sums.amount.minor += minor.max(0);

            if settings.debts_set_off && minor > 0 {
                let is_buyer = self.buying_agent(first)? == Some(level.agent);
                let own_refund_minor = if is_buyer { set_off_max_minor(id, case, orders, &settings) } else { 0 };
                minor -= (own_refund_minor + self.withdrawn_in_wallet_minor(&balance)? - balance.owed_minor).max(0);
            }
            sums.unrecoverable.minor += minor.max(0);
        }
        Ok((sums.amount.minor > 0).then_some(sums))
    }

    /// Returns the agent whose own order this is. Anybody can order as a guest with an agent's address.
    pub(crate) fn buying_agent(&self, order: &Order) -> Result<Option<Uid>> {
        let buyer = self.content::<Customer>(order.account.0)?.filter(|buyer| !buyer.is_guest());
        Ok(buyer.and_then(|buyer| buyer.agent_id).map(PrefixedId::uid))
    }

    /// Returns the money in an agent's wallet, up to what was withdrawn to it and not taken back.
    pub(crate) fn withdrawn_in_wallet_minor(&self, balance: &AgentBalance) -> Result<i64> {
        let id = balance.agent_id.uid();
        let Some(agent) = self.content::<Agent>(id)? else { return Ok(0) };
        let account = self.account(agent.customer_id)?;
        let available_minor = account.map_or(0, |account| account.wallet(balance.currency).available_minor());

        let is_in_wallet = |one: &Withdrawal| {
            one.channel == WithdrawalChannel::Wallet
                && one.status == WithdrawalStatus::Paid
                && one.payout.currency == balance.currency
        };
        let mut withdrawn_minor = -balance.from_wallet_minor;
        for id in self.document_ids::<Withdrawal>(Withdrawal::of_agent(id), None, true).take(WITHDRAWALS_MAX) {
            if withdrawn_minor >= available_minor {
                break;
            }
            withdrawn_minor +=
                self.content::<Withdrawal>(id?.uid())?.filter(is_in_wallet).map_or(0, |one| one.payout.minor);
        }
        Ok(withdrawn_minor.clamp(0, available_minor))
    }
}

/// Returns the most that the refunds of the case `id` can keep for a debt of their buyer.
fn set_off_max_minor(id: Uid, case: &Aftersale, orders: &[Arc<Order>], settings: &AgentSettings) -> i64 {
    let paybacks = case.paybacks(id, orders).unwrap_or_default();
    let counted = paybacks.iter().filter(|payback| settings.counts_money_of(&payback.order));
    let payouts = counted.filter_map(|payback| payback.refund(id)).flat_map(|refund| refund.payouts);
    payouts.filter(OrderPayout::can_pay_debt).map(|payout| payout.amount.minor).sum()
}
