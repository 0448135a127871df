//! Starts and continues the runs of automations.
//!
//! A run starts in the transaction of its event, so no state exists in which an order that it holds could be
//! shipped. After a wait, a timer continues it. Each transaction has the effects of its steps together with
//! the run's next version, so a change of leader neither repeats nor loses a step.

use std::sync::Arc;

use agora_domain::{
    Change, Order, OrderCommand, Uid,
    automations::{Automation, AutomationRun, AutomationRunAction, AutomationRunReason},
    buyers::Customer,
    document::{CodedRefusal, DocumentBody, DocumentOperation, DocumentRequest},
    id::PrefixedId,
    transaction::Outcome,
};

use crate::{
    checkout::{Checkout, Decided, FlowResult, Halt},
    conditions::VariableGroup,
    flows::{
        automation_steps::{AutomationRunner, RunFailure, verdict},
        documents, gift_card_sales,
        order_steps::{add_step, changed_order, orders_changed_in, placed_order},
    },
    quote::ConditionVerdict,
    rulebook::RulesGrant,
};

/// Whether the shop has automations, and the transaction may have an event for them. Reads no rows.
pub(super) fn may_start(checkout: &Checkout<'_>, decided: &Decided) -> FlowResult<bool> {
    if let Some(RulesGrant::Use(rules)) = &decided.grants.rules {
        return Ok(!rules.automations.is_empty());
    }
    let changes_order = decided.changes.iter().any(|change| matches!(change, Change::Order(..)));
    Ok(changes_order && !checkout.applied_rules()?.automations.is_empty())
}

/// Starts runs for those orders of a transaction that are `chosen`.
pub(super) async fn start(
    checkout: &Checkout<'_>,
    chosen: fn(&Order) -> bool,
    decided: &mut Decided,
) -> FlowResult<()> {
    let mut orders = Vec::new();
    for before in orders_changed_in(decided) {
        orders.extend(changed_order(before.id, decided)?.map(|(after, _)| (Some(Arc::clone(before)), after)));
    }
    for change in &decided.changes {
        if let Change::Order(id, event) = change
            && event.is_placement()
        {
            orders.extend(placed_order(checkout, *id, decided)?.map(|order| (None, order)));
        }
    }
    orders.retain(|(_, after)| chosen(after));

    for (before, mut order) in orders {
        // The tag of one run can be the event of the next.
        let mut started = Vec::new();
        if order.sells_only_gift_cards() {
            // Its shipment starts runs a second time in this transaction.
            let runs = documents::all_written::<AutomationRun>(decided)?.into_iter();
            started.extend(runs.filter(|(_, run)| run.order_id == order.id).map(|(_, run)| run.automation_id.uid()));
        }
        while let Some(mut runner) = next_runner(checkout, before.as_deref(), &order, &started, decided)? {
            match runner.advance(decided).await {
                // The first steps of a run add nothing to the transaction before they are refused.
                Err(Halt::Refuse(rejection, _)) => runner.fail(runner.refusal(&rejection)),
                other => other?,
            }

            let id = checkout.ids.next(checkout.now_ms, checkout.reign);
            runner.run.order_version = runner.order.version();
            documents::create(checkout, id, &runner.run, decided).await?;
            started.push(runner.run.automation_id.uid());
            order = runner.order;
        }
    }
    Ok(())
}

/// The transaction holds the order, so the rows have all its runs except those that are `started`.
fn next_runner<'a>(
    checkout: &'a Checkout<'a>,
    before: Option<&Order>,
    order: &Arc<Order>,
    started: &[Uid],
    decided: &Decided,
) -> FlowResult<Option<AutomationRunner<'a>>> {
    let rules = checkout.applied_rules()?;
    for (id, automation) in &rules.automations {
        if !automation.is_active() || started.contains(id) || !automation.is_triggered(before, order) {
            continue;
        }
        let failure = match verdict(checkout, automation, automation.condition.as_deref(), order, decided)? {
            ConditionVerdict::False => continue,
            ConditionVerdict::True => None,
            // In doubt, the order is held.
            ConditionVerdict::Failed => {
                let position = usize::from(automation.holds_at_once());
                Some(RunFailure { position, reason: AutomationRunReason::ConditionFailed, error: None })
            }
        };

        let view = checkout.view()?;
        if before.is_none() || view.automation_runs(order.id)?.iter().all(|(_, run)| run.automation_id.uid() != *id) {
            return Ok(Some(AutomationRunner {
                checkout,
                automation: Arc::clone(automation),
                run: AutomationRun::new(*id, automation, order.id),
                order: Arc::clone(order),
                is_at_event: true,
                failure,
            }));
        }
    }
    Ok(None)
}

pub(super) async fn request(checkout: &Checkout<'_>, request: &DocumentRequest) -> FlowResult<Decided> {
    let (Some(id), &DocumentOperation::ProcessDue { at_ms }) = (request.id, &request.operation) else {
        return documents::request(checkout, request).await;
    };
    let stored = checkout.view()?.document::<AutomationRun>(id.into())?;
    let Some(stored) = stored.filter(|stored| stored.due.is_some_and(|due| due.at_ms == at_ms)) else {
        return Err(Halt::Refuse(CodedRefusal::not_found(AutomationRun::KIND.name, &id.to_string()).into(), 0));
    };
    let waiting = stored.read::<AutomationRun>()?;

    // A refused step may have added a part of its effects, so a second attempt ends before it.
    let mut failure = None;
    let (run, mut decided) = match attempt(checkout, &waiting, &mut failure).await {
        Err(Halt::Refuse(..)) => attempt(checkout, &waiting, &mut failure).await?,
        other => other?,
    };

    let action = AutomationRunAction::Advance(Box::new(run));
    documents::perform_on::<AutomationRun>(checkout, id, stored.version, &action, &mut decided).await?;
    // `follow` sees only an order that the run has changed.
    if let Some(grant) = decided.grants.orders.first()
        && changed_order(waiting.order_id, &decided)?.is_none()
    {
        let order = Arc::clone(&grant.terms);
        Box::pin(gift_card_sales::ship_if_ready(checkout, &order, &mut decided)).await?;
    }
    decided.outcome = Outcome::Document(id);
    Ok(decided)
}

/// Takes all steps up to the next wait, so that the order cannot change between a check and its consequence.
/// Notes a refused step in `failure`.
async fn attempt(
    checkout: &Checkout<'_>,
    waiting: &AutomationRun,
    failure: &mut Option<RunFailure>,
) -> FlowResult<(AutomationRun, Decided)> {
    let mut run = waiting.clone().continued();
    let mut decided = Decided::nothing(Outcome::None, 0);
    decided.grants.rules = Some(checkout.lock_rules().await?.into());
    let order = Box::pin(add_step(checkout, run.order_id, OrderCommand::Use, &mut decided)).await?.before;

    let automation = match automation_to_continue(checkout, &run, &order, &decided)? {
        Ok(automation) => automation,
        Err(reason) => {
            run.end(reason);
            return Ok((run, decided));
        }
    };

    let mut runner = AutomationRunner { checkout, automation, run, order, is_at_event: false, failure: failure.take() };
    let advanced = Box::pin(runner.advance(&mut decided)).await;
    if let Err(Halt::Refuse(rejection, _)) = &advanced {
        *failure = Some(runner.refusal(rejection));
    }
    runner.run.order_version = runner.order.version();
    advanced.map(|()| (runner.run, decided))
}

fn automation_to_continue(
    checkout: &Checkout<'_>,
    run: &AutomationRun,
    order: &Order,
    decided: &Decided,
) -> FlowResult<Result<Arc<Automation>, AutomationRunReason>> {
    let buyer = checkout.view()?.content::<Customer>(order.account.0)?;
    if buyer.is_some_and(|buyer| buyer.erased_at.is_some()) {
        return Ok(Err(AutomationRunReason::BuyerErased));
    }
    match (order.status().is_cancelled(), run.expects_cancellation()) {
        (true, false) => return Ok(Err(AutomationRunReason::OrderCancelled)),
        // A late payment has revived it.
        (false, true) => return Ok(Err(AutomationRunReason::ConditionFalse)),
        _ => {}
    }

    let rules = checkout.applied_rules()?;
    let present = rules.automations.get(&run.automation_id.uid()).filter(|one| one.is_active() && run.fits(one));
    let Some(automation) = present else { return Ok(Err(AutomationRunReason::AutomationChanged)) };

    // A payment may have arrived before a retry. What the run's own steps have made false does not count.
    let left = order.clone().at_version(run.order_version);
    for premise in run.premises(automation) {
        let is_own_doing = !run.steps.is_empty()
            && rules.conditions.get(premise).reads(&[VariableGroup::Order])
            && verdict(checkout, automation, Some(premise), &left, decided)? == ConditionVerdict::False;
        match verdict(checkout, automation, Some(premise), order, decided)? {
            ConditionVerdict::Failed => return Ok(Err(AutomationRunReason::ConditionFailed)),
            ConditionVerdict::False if !is_own_doing => return Ok(Err(AutomationRunReason::ConditionFalse)),
            ConditionVerdict::False | ConditionVerdict::True => {}
        }
    }
    Ok(Ok(Arc::clone(automation)))
}
