//! The parts in which a new or edited order records its agents.
//!
//! Agents are read from the rows without a grant, so a popular one delays no order. A change of an
//! agent counts for the orders that are decided after it was applied.

use std::sync::Arc;

use agora_domain::{
    AccountId, Order, Uid,
    agents::Agent,
    buyers::Customer,
    document::{CodedRefusal, DocumentBody, DocumentId},
    order::{AgentCredit, LevelAgent, OrderAgents, Part},
    purchase::NamedAgent,
};

use crate::{
    checkout::{Checkout, FlowResult, Halt},
    quote::Quote,
    read::ReadView,
    rules::ShopRules,
};

/// Whether an account is an agent or has one. Also true if its row cannot be read: the quote then
/// reports the error.
pub(super) fn has_agent(checkout: &Checkout<'_>, account: AccountId) -> bool {
    let customer = checkout.view().and_then(|view| view.content::<Customer>(account.0));
    customer.map_or(true, |customer| customer.is_some_and(|one| one.agent_id.is_some() || one.referrer_id.is_some()))
}

/// Returns the part of a new order, if it has any agent. `view` is that of the quote.
pub(super) fn placed_part(
    checkout: &Checkout<'_>,
    view: &ReadView,
    rules: &ShopRules,
    quote: &Quote,
    named: Option<NamedAgent>,
) -> FlowResult<Option<Part>> {
    let refuse = |refusal: CodedRefusal| Halt::Refuse(refusal.into(), view.index());
    let buyer = &quote.agents;
    let seller = match named {
        None => None,
        Some(NamedAgent::Restock(agent)) => return Ok(Some(Part::Restock(agent))),
        Some(NamedAgent::Seller(agent)) => {
            let id = DocumentId::<Agent>::from(agent);
            view.document(id)?.ok_or_else(|| refuse(CodedRefusal::not_found(Agent::KIND.name, &id.to_string())))?;
            Some(agent).filter(|agent| rules.agents.enabled && buyer.own != Some(*agent))
        }
    };
    let settings = &rules.commission;
    let chain = view.agents_from(buyer.above.or(seller), settings.levels.len())?;
    let rates = settings.rates(chain.iter().map(|(_, is_earning, tier)| (*is_earning, tier.as_deref())));
    let level = |(agent, rate_bps)| LevelAgent { agent, rate_bps, commission: new_id(checkout) };
    let levels: Vec<LevelAgent> = chain.iter().map(|(id, ..)| *id).zip(rates).map(level).collect();
    let credit = credit(checkout, quote);
    let has_any = !levels.is_empty() || credit.is_some();
    Ok(has_any.then(|| Part::Agents(Arc::new(OrderAgents { levels, credit, ..without_agents(rules) }))))
}

/// Returns the part of an edit, which keeps agents and rates. The credit follows the new quote,
/// because an agent must get either the tier's prices or the credit, and never both.
pub(super) fn edited_part(checkout: &Checkout<'_>, rules: &ShopRules, order: &Order, quote: &Quote) -> Option<Part> {
    let prices = &quote.priced.agent_prices;
    let earlier = order.agents().and_then(|agents| agents.credit.clone()).filter(|_| !prices.is_empty());
    let credit =
        earlier.map(|earlier| AgentCredit { prices: prices.clone(), ..earlier }).or_else(|| credit(checkout, quote));
    let before = order.agents().cloned().or_else(|| credit.is_some().then(|| without_agents(rules)))?;
    Some(Part::Agents(Arc::new(OrderAgents { credit, ..before })))
}

fn without_agents(rules: &ShopRules) -> OrderAgents {
    let (without_tax, freeze_days) = (rules.commission.without_tax, rules.commission.freeze_days);
    OrderAgents { levels: Vec::new(), credit: None, without_tax, freeze_days }
}

fn credit(checkout: &Checkout<'_>, quote: &Quote) -> Option<AgentCredit> {
    let prices = &quote.priced.agent_prices;
    let agent = quote.agents.own.filter(|_| !prices.is_empty())?;
    Some(AgentCredit { agent, commission: new_id(checkout), prices: prices.clone() })
}

fn new_id(checkout: &Checkout<'_>) -> Uid {
    checkout.ids.next(checkout.now_ms, checkout.reign)
}
