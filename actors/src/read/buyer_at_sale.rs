//! The level and the tier that a buyer had when an order was priced. The order stores neither.

use agora_domain::{
    AccountId, Order,
    agents::Agent,
    buyers::{Customer, CustomerLevels},
    document::DocumentBody,
    id::PrefixedId,
    pricing::Buyer,
    quota::QuotaKey,
};
use agora_storage::Result;

use super::{OrderFilter, ReadView};
use crate::rules::ShopRules;

/// Maximum number of a buyer's orders, the newest first, whose later growth points are undone.
const GROWTH_ORDERS_MAX: usize = 100;

impl ReadView {
    pub(crate) fn buyer_as_of(&self, rules: &ShopRules, account: AccountId, index: u64) -> Result<Buyer> {
        let mut buyer = Buyer { account: Some(account), ..Buyer::default() };
        let customer = self.known_as_of::<Customer>(account.0, index)?;
        // A guest may be as new as the order.
        if customer.as_ref().or(self.content::<Customer>(account.0)?.as_ref()).is_some_and(Customer::is_guest) {
            return Ok(buyer);
        }

        let levels = self.known_as_of::<CustomerLevels>(CustomerLevels::KIND.only_id(), index)?.unwrap_or_default();
        let growth = if levels.is_empty() { 0 } else { self.growth_as_of(account, index)? };
        buyer.level = levels.level_of(customer.as_ref().and_then(|one| one.level.as_deref()), growth);

        let agent = customer.and_then(|one| one.agent_id).filter(|_| rules.agents.enabled);
        let agent = agent.map_or(Ok(None), |id| self.known_as_of::<Agent>(id.uid(), index))?;
        buyer.agent_tier = agent.filter(Agent::is_active).and_then(|agent| agent.tier);
        Ok(buyer)
    }

    /// Returns the points of shipped orders, which alone count for a level.
    fn growth_as_of(&self, account: AccountId, index: u64) -> Result<u64> {
        let earned = |order: &Order| if order.status().is_shipped() { order.growth() } else { 0 };
        let pending = self.quota_used(QuotaKey::PendingGrowth(account))?;
        let mut points = self.quota_used(QuotaKey::Growth(account))?.saturating_sub(pending);

        let filter = OrderFilter { account: Some(account), status: None };
        for order in self.orders(filter, None, true, GROWTH_ORDERS_MAX)?.0.items {
            points = points.saturating_sub(earned(&order));
            let steps = order.steps.iter().take_while(|step| step.index <= index).count();
            if steps > 0 {
                points = points.saturating_add(earned(&order.at_version(steps as u64)));
            }
        }
        Ok(points)
    }
}
