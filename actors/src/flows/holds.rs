//! Opens and ends the reasons for which orders are held.
//!
//! Below feature level 10, an order knows only that it is on hold. Such a hold ends by the automation or the
//! withdrawal that has begun it, or else by staff.

use std::sync::Arc;

use agora_domain::{
    Order, OrderCommand, OrderId, OrderStatus,
    automations::{AutomationAction, AutomationRun, AutomationRunAction},
    document::{CodedRefusal, DocumentBody, GUARDS_LEVEL, RefusalCode},
    id::PrefixedId,
    order::{HoldReason, StaffNote, StaffOrderAction},
    transaction::Outcome,
};
use serde_json::json;

use crate::{
    checkout::{Checkout, Decided, FlowResult, Halt},
    flows::{
        document_grants::use_document,
        documents::{is_changed_in, perform},
        order_steps::{OrderStep, add_step},
        rule_checks::refuse,
    },
};

/// Only staff and automations can get a refusal.
pub(super) async fn open(
    checkout: &Checkout<'_>,
    id: OrderId,
    reason: HoldReason,
    note: Option<StaffNote>,
    decided: &mut Decided,
) -> FlowResult<OrderStep> {
    if checkout.journal.feature_level() >= GUARDS_LEVEL {
        return Box::pin(add_step(checkout, id, OrderCommand::Hold { reason, note }, decided)).await;
    }

    let unchanged = Box::pin(add_step(checkout, id, OrderCommand::Use, decided)).await?;
    let action = match note {
        Some(note) if unchanged.after.status() == OrderStatus::OnHold => StaffOrderAction::Note(note),
        note => StaffOrderAction::Hold(note),
    };
    match Box::pin(add_step(checkout, id, OrderCommand::Staff(action), decided)).await {
        Err(Halt::Refuse(..)) if !reason.is_chosen() => Ok(unchanged),
        step => step,
    }
}

async fn end(
    checkout: &Checkout<'_>,
    id: OrderId,
    reason: HoldReason,
    decided: &mut Decided,
) -> FlowResult<Arc<Order>> {
    Ok(Box::pin(add_step(checkout, id, OrderCommand::EndHold(reason), decided)).await?.after)
}

/// Ends the hold of the last statement that has stopped an order.
pub(super) async fn end_for_statement(
    checkout: &Checkout<'_>,
    order: &Order,
    held_version: Option<u64>,
    decided: &mut Decided,
) -> FlowResult<()> {
    if held_version == Some(order.held_since()) && order.reversals().is_empty() {
        end(checkout, order.id, HoldReason::Unrecorded, decided).await?;
    }
    end(checkout, order.id, HoldReason::Withdrawal, decided).await.map(drop)
}

/// A run that has held the order ends only that hold. Any other ends those of all automations. Returns the order, and
/// whether something else than automations holds it.
pub(super) async fn end_for_run(
    checkout: &Checkout<'_>,
    run: &AutomationRun,
    order: &Arc<Order>,
    decided: &mut Decided,
) -> FlowResult<(Arc<Order>, bool)> {
    let is_unrecorded = order.hold_reasons().contains(&HoldReason::Unrecorded);
    let is_of_runs = is_unrecorded && end_unrecorded(checkout, run, order, decided).await?;

    let own = HoldReason::Automation(run.automation_id.uid());
    let mut order = end(checkout, order.id, own, decided).await?;
    if !run.has_taken(AutomationAction::Hold) {
        for reason in order.hold_reasons().into_iter().filter(|reason| matches!(reason, HoldReason::Automation(_))) {
            order = end(checkout, order.id, reason, decided).await?;
        }
    }

    let is_foreign = |reason: &HoldReason| match reason {
        HoldReason::Automation(_) => false,
        HoldReason::Unrecorded => !is_of_runs,
        _ => true,
    };
    let has_other_hold = order.status().holds_stock() && order.hold_reasons().iter().any(is_foreign);
    Ok((order, has_other_hold))
}

/// Returns whether a hold without reasons is that of automations alone. The last of them ends it.
async fn end_unrecorded(
    checkout: &Checkout<'_>,
    run: &AutomationRun,
    order: &Order,
    decided: &mut Decided,
) -> FlowResult<bool> {
    // Without these grants, two runs could each leave the release to the other.
    let mut others = Vec::new();
    let runs = checkout.view()?.automation_runs(order.id)?;
    for (id, _) in runs.into_iter().filter(|(_, other)| other.automation_id != run.automation_id) {
        decided.grants.documents.push(use_document(checkout, AutomationRun::KIND.number, id).await?);
        others.extend(checkout.view()?.content::<AutomationRun>(id)?);
    }

    let since = Some(order.held_since());
    let has_held = run.has_taken(AutomationAction::Hold);
    let is_automated = others.iter().chain([run]).any(|one| one.held_version == since);
    if !is_automated || (has_held && run.held_version < since) || is_hold_needed(checkout, order)? {
        return Ok(false);
    }

    if !(has_held && others.iter().any(|other| other.held_version >= since && !other.has_released())) {
        end(checkout, order.id, HoldReason::Unrecorded, decided).await?;
    }
    Ok(true)
}

fn is_hold_needed(checkout: &Checkout<'_>, order: &Order) -> FlowResult<bool> {
    let view = checkout.view()?;
    let first = order.adds_to().map_or(Ok(None), |id| view.order(id))?;
    Ok(!order.reversals().is_empty()
        || !view.stopping_revocations(order.id)?.is_empty()
        || first.is_some_and(|first| first.stops_additions()))
}

/// Holds an order for staff. They take a hold over from automations, so that none releases it.
pub(super) async fn hold_for_staff(
    checkout: &Checkout<'_>,
    id: OrderId,
    note: Option<StaffNote>,
) -> FlowResult<Decided> {
    let mut decided = Decided::nothing(Outcome::Order(id), 0);
    let order = open(checkout, id, HoldReason::Staff, note, &mut decided).await?.before;

    let runs = checkout.view()?.automation_runs(id)?;
    if let Some((holder, _)) = runs.iter().find(|(_, run)| run.held_version == Some(order.held_since())) {
        perform::<AutomationRun>(checkout, *holder, &AutomationRunAction::HandOverHold, &mut decided).await?;
    }
    Ok(decided)
}

/// Holds an order that has just become ready, for statements that arrived while it could not record them.
pub(super) async fn hold_withdrawn(checkout: &Checkout<'_>, id: OrderId, decided: &mut Decided) -> FlowResult<()> {
    let open_statements = checkout.view()?.stopping_revocations(id)?;
    if open_statements.iter().any(|(statement, _)| !is_changed_in(decided, *statement)) {
        open(checkout, id, HoldReason::Withdrawal, None, decided).await?;
    }
    Ok(())
}

/// Rejects a buyer's new address for an order that was reviewed with its present one.
pub(super) fn check_not_reviewed(checkout: &Checkout<'_>, order: &Order) -> FlowResult<()> {
    let runs = checkout.view()?.automation_runs(order.id)?;
    if !runs.iter().any(|(_, run)| run.has_taken(AutomationAction::Hold)) {
        return Ok(());
    }

    let detail = format!("order {} gets another address only from the shop: contact the shop", order.id.number());
    let details = json!({"order_no": order.id.number(), "status": order.status().as_str()});
    Err(refuse(checkout, CodedRefusal::new(RefusalCode::InvalidTransition, detail, &details)))
}
