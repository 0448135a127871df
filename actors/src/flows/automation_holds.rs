//! Who answers for the hold of an order that automations review. The order itself knows only that it is on hold.

use agora_domain::{
    Order, OrderCommand, OrderId, OrderStatus, Uid,
    automations::{AutomationAction, AutomationRun, AutomationRunAction},
    document::{CodedRefusal, DocumentBody, RefusalCode},
    order::{StaffNote, StaffOrderAction},
    transaction::Outcome,
};
use serde_json::json;

use crate::{
    checkout::{Checkout, Decided, FlowResult},
    flows::{document_grants::use_document, documents::perform, order_steps::add_step, rule_checks::refuse},
};

pub(super) enum HoldClaim {
    /// The run may release the order.
    Sole,
    /// Another run still holds it.
    Shared,
    /// Staff, a dispute or a withdrawal hold it.
    Foreign,
}

/// A run that has held the order ends only that hold. Any other ends those of all automations.
pub(super) async fn claim_of(
    checkout: &Checkout<'_>,
    run: &AutomationRun,
    order: &Order,
    decided: &mut Decided,
) -> FlowResult<HoldClaim> {
    // Without these grants, two runs could each leave the release to the other.
    for (id, other) in runs_of(checkout, order)? {
        if other.automation_id != run.automation_id && other.held_version.is_some() {
            decided.grants.documents.push(use_document(checkout, AutomationRun::KIND.number, id).await?);
        }
    }
    let mut others = Vec::from_iter(runs_of(checkout, order)?.into_iter().map(|(_, other)| other));
    others.retain(|other| other.automation_id != run.automation_id);

    let since = Some(held_since(order));
    let is_automated = others.iter().chain([run]).any(|one| one.held_version == since);
    let has_held = run.has_taken(AutomationAction::Hold);
    let has_lost_hold = has_held && run.held_version < since;
    if !is_automated || has_lost_hold || is_hold_needed(checkout, order)? {
        return Ok(HoldClaim::Foreign);
    }

    let is_shared = has_held && others.iter().any(|other| other.held_version >= since && !other.has_released());
    Ok(if is_shared { HoldClaim::Shared } else { HoldClaim::Sole })
}

/// Holds an order for staff. They take a hold over from automations, so that none releases it.
pub(super) async fn hold_for_staff(
    checkout: &Checkout<'_>,
    id: OrderId,
    reason: Option<StaffNote>,
) -> FlowResult<Decided> {
    let mut decided = Decided::nothing(Outcome::Order(id), 0);
    let hold = OrderCommand::Staff(StaffOrderAction::Hold(reason.clone()));
    let order = Box::pin(add_step(checkout, id, hold, &mut decided)).await?.before;
    if order.status() != OrderStatus::OnHold {
        return Ok(decided);
    }

    let since = Some(held_since(&order));
    let runs = runs_of(checkout, &order)?;
    let Some(&(holder, _)) = runs.iter().find(|(_, run)| run.held_version == since) else { return Ok(decided) };
    perform::<AutomationRun>(checkout, holder, &AutomationRunAction::HandOverHold, &mut decided).await?;
    if let Some(reason) = reason {
        Box::pin(add_step(checkout, id, OrderCommand::Staff(StaffOrderAction::Note(reason)), &mut decided)).await?;
    }
    Ok(decided)
}

/// Rejects a buyer's new address for an order that was reviewed with its present one.
pub(super) fn check_not_reviewed(checkout: &Checkout<'_>, order: &Order) -> FlowResult<()> {
    if !runs_of(checkout, order)?.iter().any(|(_, run)| run.has_taken(AutomationAction::Hold)) {
        return Ok(());
    }

    let detail = format!("order {} gets another address only from the shop: contact the shop", order.id.number());
    let details = json!({"order_no": order.id.number(), "status": order.status().as_str()});
    Err(refuse(checkout, CodedRefusal::new(RefusalCode::InvalidTransition, detail, &details)))
}

/// Returns the version with which the present hold began.
fn held_since(order: &Order) -> u64 {
    let steps_on_hold = order.steps.iter().rev().take_while(|step| step.status == OrderStatus::OnHold).count();
    order.version() + 1 - steps_on_hold as u64
}

fn is_hold_needed(checkout: &Checkout<'_>, order: &Order) -> FlowResult<bool> {
    let view = checkout.view()?;
    let first = order.adds_to().map_or(Ok(None), |id| view.order(id))?;
    Ok(!order.reversals().is_empty()
        || !view.stopping_revocations(order.id)?.is_empty()
        || first.is_some_and(|first| first.stops_additions()))
}

fn runs_of(checkout: &Checkout<'_>, order: &Order) -> FlowResult<Vec<(Uid, AutomationRun)>> {
    Ok(checkout.view()?.automation_runs(order.id)?)
}
