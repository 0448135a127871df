//! Flows of commissions: they follow their order, are released when due, and are reviewed by staff.
//!
//! Commissions are read from the rows and written at the version that was read, so a request begins
//! again if it meets another change. Until the release, their money is only in the ledger: the orders
//! of one agent have no grant in common.

use std::sync::Arc;

use agora_domain::{
    Money, Order, OrderCommand, OrderId, OrderStatus, Uid,
    aftersales::{Aftersale, CaseObstacle},
    agents::{Agent, Commission, CommissionFlag, CommissionVerdict},
    buyers::Customer,
    document::{CodedRefusal, DocumentBody, DocumentId, DocumentOperation, DocumentRequest, TERMS_LEVEL},
    id::PrefixedId,
    json_reader::from_json,
    ledger::{self, LedgerAccount},
    order::ShortfallSource,
    payments::Payment,
    time::{DAY_MS, MINUTE_MS, Timestamp},
    transaction::Outcome,
};

use super::{balances, debts};
use crate::{
    checkout::{Checkout, Decided, FlowResult},
    flows::{
        document_grants::failed,
        documents::{create, perform_on, read},
        order_steps::add_step,
        rule_checks::refuse,
    },
    read::OrderFilter,
};

/// Time by which an open case, refund, dispute or shortfall postpones a release, in milliseconds.
const POSTPONEMENT_MS: i64 = 60 * 60 * 1_000;
/// Days by which a period of withdrawal can be longer: the rest of its last day, a weekend and holidays.
const WITHDRAWAL_MARGIN_DAYS: i64 = 6;
/// Maximum number of orders that a release checks: its own, and their replacements.
const CHECKED_ORDERS_MAX: usize = 1_000;
/// Number of an agent's latest orders whose addresses count as the agent's own.
const OWN_ORDERS: usize = 20;

/// Brings the commissions of an order up to date with all its steps in a transaction. `moved` has the
/// orders in which that has changed a case or shipped a replacement.
pub(super) async fn follow_order(
    checkout: &Checkout<'_>,
    before: &Order,
    after: &Arc<Order>,
    moved: &[Arc<Order>],
    decided: &mut Decided,
) -> FlowResult<()> {
    let is_payment = !before.is_paid();
    if is_payment && !checkout.applied_rules()?.agents.counts_money_of(after) {
        return Ok(());
    }
    for level in after.commissions() {
        let (old, version) = if is_payment {
            (Commission::empty(after.id, &level), None)
        } else {
            // It is missing if test money has paid the order.
            let Some((old, version)) = stored(checkout, level.id)? else { continue };
            (old, Some(version))
        };
        let mut new = old.clone();
        let may_be_exchanged = (is_payment || !moved.is_empty()) && !after.cases().is_empty();
        if level.level == 0 && may_be_exchanged && checkout.journal.feature_level() >= TERMS_LEVEL {
            let rules = checkout.applied_rules()?;
            new.forfeited = checkout.view()?.forfeited_credit(after, moved, rules.pricing.set())?;
        }

        new = new.follow(after, &level, checkout.now_ms);
        if let Some(release_at) = new.release_at.filter(|_| old.release_at.is_none()) {
            // The new steps get their time with the log entry.
            let mut completed = Order::clone(after);
            completed.steps[before.steps.len()..].iter_mut().for_each(|step| step.at_ms = checkout.now_ms);
            let end_ms = returns_end_ms(checkout, &[Arc::new(completed)], release_at.ms())?;
            new.release_at = Some(end_ms.map_or(release_at, Timestamp::clamped));
        }
        if level.level > 0 && (is_payment || before.address() != after.address()) {
            new.flag(flags(checkout, after, level.agent)?);
        }
        if new == old {
            continue;
        }
        let new = move_money(checkout, level.id, &old, new, decided).await?;
        match version {
            Some(version) => perform_on::<Commission>(checkout, level.id, version, &new, decided).await?,
            None => create(checkout, level.id, &new, decided).await?,
        }
    }
    Ok(())
}

/// Decides the timer's request for releases, or a [`CommissionVerdict`].
pub(in crate::flows) async fn request(checkout: &Checkout<'_>, request: &DocumentRequest) -> FlowResult<Decided> {
    let unknown = || failed("a commission changes only with its order, its release and its review".to_owned());
    if let (None, DocumentOperation::Perform(due)) = (request.id, &request.operation) {
        return release_all(checkout, from_json(due).map_err(|_| unknown())?).await;
    }
    let id = request.id.ok_or_else(unknown)?;
    let mut decided = Decided::nothing(Outcome::Document(id), 0);
    let (old, version) = read::<Commission>(checkout, id).await?;
    let new = match &request.operation {
        DocumentOperation::ProcessDue { at_ms } => process_due(checkout, old.clone(), *at_ms, &mut decided).await?,
        DocumentOperation::Perform(verdict) => {
            let verdict: CommissionVerdict = from_json(verdict).map_err(|_| unknown())?;
            old.clone().reviewed(verdict).map_err(|why| refuse(checkout, why))?
        }
        DocumentOperation::Create(_)
        | DocumentOperation::Patch(_)
        | DocumentOperation::Put(_)
        | DocumentOperation::Remove => return Err(unknown()),
    };
    let new = move_money(checkout, id, &old, new.settled(), &mut decided).await?;
    perform_on::<Commission>(checkout, id, version, &new, &mut decided).await?;
    Box::pin(debts::set_off(checkout, &[], &mut decided)).await?;
    Ok(decided)
}

/// Processes several commissions, each with its due time. One that is no longer due refuses them all.
async fn release_all(checkout: &Checkout<'_>, due: Vec<(i64, u128)>) -> FlowResult<Decided> {
    let mut decided = Decided::nothing(Outcome::None, 0);
    for (at_ms, id) in due {
        let id = Uid(id);
        let (old, version) = read::<Commission>(checkout, id).await?;
        let new = process_due(checkout, old.clone(), at_ms, &mut decided).await?;
        let new = move_money(checkout, id, &old, new.settled(), &mut decided).await?;
        perform_on::<Commission>(checkout, id, version, &new, &mut decided).await?;
    }
    Ok(decided)
}

/// Releases a commission, or postpones that. The transaction must not have changed its order.
async fn process_due(
    checkout: &Checkout<'_>,
    mut commission: Commission,
    at_ms: i64,
    decided: &mut Decided,
) -> FlowResult<Commission> {
    // The timer's time is later if the release time had passed when the commission was written.
    if commission.due().is_none_or(|due| due.at_ms > at_ms) {
        return Err(refuse(checkout, CodedRefusal::not_found("deadline", &at_ms.to_string())));
    }
    let order = Box::pin(add_step(checkout, commission.order_id, OrderCommand::Use, decided)).await?.before;
    if !checkout.applied_rules()?.agents.counts_money_of(&order) {
        commission.voided = true;
    } else if let Some(later_ms) = postponed_ms(checkout, &order, checkout.now_ms.max(at_ms), decided).await? {
        commission.release_at = Some(Timestamp::clamped(later_ms));
    } else if order.has_accepted_card() && !commission.flags.contains(&CommissionFlag::DisputedCard) {
        commission.flag(vec![CommissionFlag::DisputedCard]);
    } else {
        commission.released_at = Some(Timestamp::clamped(checkout.now_ms));
    }
    Ok(commission)
}

/// Returns the next release time if the buyer may still get money back. Holds the replacements of the
/// order, because their refunds reach it. So no case or refund begins before the transaction is in
/// the journal.
async fn postponed_ms(
    checkout: &Checkout<'_>,
    order: &Arc<Order>,
    now_ms: i64,
    decided: &mut Decided,
) -> FlowResult<Option<i64>> {
    let has_claim = |order: &Order| {
        order.cases().iter().any(|hold| hold.is_open)
            || order.requested_refund().is_some()
            || order.blocking_reversal().is_some()
            || order.open_shortfalls().iter().any(|mark| mark.source != ShortfallSource::Price)
    };
    if has_claim(order) {
        return Ok(Some(now_ms + POSTPONEMENT_MS));
    }

    let mut end_ms = returns_end_ms(checkout, std::slice::from_ref(order), now_ms)?;
    let mut unchecked = replacements(checkout, order)?;
    for _ in 1..CHECKED_ORDERS_MAX {
        let Some(id) = unchecked.pop() else { break };
        let replacement = Box::pin(add_step(checkout, id, OrderCommand::Use, decided)).await?.before;
        if has_claim(&replacement) {
            return Ok(Some(now_ms + POSTPONEMENT_MS));
        }
        unchecked.extend(replacements(checkout, &replacement)?);
        end_ms = end_ms.max(returns_end_ms(checkout, &[replacement, Arc::clone(order)], now_ms)?);
    }
    Ok(end_ms)
}

/// Returns the time for which a release waits, if goods of `orders[0]` can still be returned at `at_ms`.
/// The last of `orders` is the first order of the purchase.
fn returns_end_ms(checkout: &Checkout<'_>, orders: &[Arc<Order>], at_ms: i64) -> FlowResult<Option<i64>> {
    let rules = checkout.applied_rules()?;
    if !rules.agents.release_after_returns {
        return Ok(None);
    }

    let window = checkout.view()?.return_window(orders, &rules.checkout, at_ms)?;
    // A request of the last moment is decided before the release.
    let end_ms = window.until.map_or(at_ms + POSTPONEMENT_MS, |until| until.ms() + MINUTE_MS);

    let has_goods = matches!(window.obstacle, None | Some(CaseObstacle::WindowClosed));
    let period_ms = rules.consumer.withdrawal.map(|right| (i64::from(right.days) + WITHDRAWAL_MARGIN_DAYS) * DAY_MS);
    let received_ms = orders[0].last_delivery_ms().or_else(|| Some(orders[0].step_to(OrderStatus::Completed)?.at_ms));
    let withdrawal_end_ms = received_ms.zip(period_ms).map(|(received_ms, period_ms)| received_ms + period_ms);
    let open_end_ms = withdrawal_end_ms.filter(|end_ms| has_goods && *end_ms > at_ms);
    Ok(window.obstacle.is_none().then_some(end_ms).max(open_end_ms))
}

fn replacements(checkout: &Checkout<'_>, order: &Order) -> FlowResult<Vec<OrderId>> {
    let (view, mut ids) = (checkout.view()?, Vec::new());
    for hold in order.cases() {
        let case = view.content::<Aftersale>(hold.case)?.filter(|case| case.order_id == order.id);
        ids.extend(case.and_then(|case| case.replacement_order_id));
    }
    Ok(ids)
}

fn stored(checkout: &Checkout<'_>, id: Uid) -> FlowResult<Option<(Commission, u64)>> {
    let document = checkout.view()?.document(DocumentId::<Commission>::from(id))?;
    let Some(document) = document else { return Ok(None) };
    Ok(Some((document.read()?, document.version)))
}

fn flags(checkout: &Checkout<'_>, order: &Order, agent: Uid) -> FlowResult<Vec<CommissionFlag>> {
    let view = checkout.view()?;
    let Some(agent) = view.content::<Agent>(agent)? else { return Ok(Vec::new()) };
    let Some(own) = view.content::<Customer>(agent.customer_id.0)? else { return Ok(Vec::new()) };
    let identities: Vec<_> = view.identities(agent.customer_id)?.into_iter().map(|(_, one)| one).collect();
    // A payment forgets its payer when it ends. The rows still have the one that this transaction captures.
    let mut openids = Vec::new();
    for source in order.receipt_sources() {
        openids.extend(view.content::<Payment>(source.payment)?.and_then(|payment| payment.payer.openid));
    }
    let buyer = view.content::<Customer>(order.account.0)?;

    let of_agent = OrderFilter { account: Some(agent.customer_id), status: None };
    let own_orders =
        if order.address().is_some() { view.orders(of_agent, None, true, OWN_ORDERS)?.0.items } else { Vec::new() };
    let ordered_to: Vec<_> = own_orders.iter().filter_map(Order::address).collect();
    Ok(CommissionFlag::find((&own, &identities), &ordered_to, buyer.as_ref(), order.address(), &openids))
}

/// Books the difference between two contents where the money is, and then moves the rest to its new
/// place. Returns the new content with its clawback.
async fn move_money(
    checkout: &Checkout<'_>,
    id: Uid,
    old: &Commission,
    mut new: Commission,
    decided: &mut Decided,
) -> FlowResult<Commission> {
    let (agent, order) = (new.agent_id.uid(), new.order_id);
    let more = Money::new(new.amount.minor - old.amount.minor, new.amount.currency);
    match (old.holding_account(), new.holding_account()) {
        // A release changes no amount.
        (Some(_), None) => balances::release(checkout, agent, new.amount, id, order, decided).await?,
        (Some(from), Some(to)) if from != to => {
            post(from, to, old.amount, decided);
            post(LedgerAccount::CommissionExpense, to, more, decided);
        }
        (Some(account), Some(_)) => post(LedgerAccount::CommissionExpense, account, more, decided),
        (None, _) if more.minor < 0 => {
            let less = Money::new(-more.minor, more.currency);
            new.clawback.minor += balances::reverse(checkout, agent, less, id, order, decided).await?.minor;
        }
        (None, _) if more.minor > 0 => {
            post(LedgerAccount::CommissionExpense, LedgerAccount::CommissionFrozen(agent), more, decided);
            balances::release(checkout, agent, more, id, order, decided).await?;
            new.clawback.minor = (new.clawback.minor - more.minor).max(0);
        }
        (None, _) => {}
    }
    Ok(new)
}

/// A negative amount moves in the other direction.
fn post(debit: LedgerAccount, credit: LedgerAccount, amount: Money, decided: &mut Decided) {
    if amount.minor != 0 {
        decided.legs.extend(ledger::transfer(debit, credit, amount));
    }
}
