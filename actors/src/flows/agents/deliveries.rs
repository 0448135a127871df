//! Flows of an agent's deliveries. Each step moves its units in the same transaction.

use agora_domain::{
    Rejection, Uid,
    agents::{
        Agent, AgentDelivery, AgentDeliveryLine, AgentDeliveryStatus, AgentDeliveryStep, AgentDeliveryUnits,
        AgentMoveCause, AgentMoveKind, AgentStockRequest, NewAgentDelivery,
    },
    document::{CodedRefusal, DocumentBody, DocumentId},
    stock::units_of,
    transaction::Outcome,
};

use super::stock::{cause_of, check_active, count, known_sku, move_agent_units};
use crate::{
    checkout::{Checkout, Decided, FlowResult},
    flows::{
        documents::{begin_with, create},
        rule_checks::refuse,
    },
};

pub(in crate::flows) async fn request(checkout: &Checkout<'_>, request: &AgentStockRequest) -> FlowResult<Decided> {
    match request {
        AgentStockRequest::Count(counted) => count(checkout, counted).await,
        AgentStockRequest::Deliver(new) => reserve(checkout, new).await,
        AgentStockRequest::Step { agent, delivery, step } => finish(checkout, (*agent).into(), *delivery, step).await,
    }
}

async fn reserve(checkout: &Checkout<'_>, new: &NewAgentDelivery) -> FlowResult<Decided> {
    check_active(checkout, new.agent).await?;
    let agent_id = DocumentId::<Agent>::from(new.agent);
    let (mut lines, mut units) = (Vec::new(), Vec::new());
    for &(sku_id, quantity) in &new.items {
        let sku = known_sku(checkout, agent_id, sku_id)?;
        lines.push(AgentDeliveryLine {
            sku_id,
            sku_code: sku.terms.code.clone(),
            name: sku.terms.name.clone(),
            quantity,
        });
    }
    for (sku, quantity) in units_of(&checkout.applied_rules()?.policies, new.items.iter().copied()) {
        units.push((sku, u32::try_from(quantity).map_err(|_| refuse(checkout, Rejection::too_many_units(sku)))?));
    }
    let units = checkout.counted(units)?;
    let delivery = AgentDelivery {
        agent_id,
        status: AgentDeliveryStatus::Reserved,
        lines,
        units: units.into_iter().map(|(sku_id, quantity)| AgentDeliveryUnits { sku_id, quantity }).collect(),
        recipient: new.recipient.clone(),
        carrier: new.carrier.clone(),
        tracking_no: new.tracking_no.clone(),
        note: new.note.clone(),
    };
    let id = checkout.ids.next(checkout.now_ms, checkout.reign);
    let mut decided = Decided::nothing(Outcome::Document(id), 0);
    create(checkout, id, &delivery, &mut decided).await?;
    move_all(checkout, id, &delivery, AgentMoveKind::Reserved, &mut decided).await?;
    Ok(decided)
}

/// An agent who is no longer active can still finish a delivery.
async fn finish(
    checkout: &Checkout<'_>,
    agent: DocumentId<Agent>,
    id: Uid,
    step: &AgentDeliveryStep,
) -> FlowResult<Decided> {
    // The owner never changes. It is checked first, so that no refusal reveals the status.
    let owner = checkout.view()?.content::<AgentDelivery>(id)?.map(|delivery| delivery.agent_id);
    if owner != Some(agent) {
        let id = DocumentId::<AgentDelivery>::from(id).to_string();
        return Err(refuse(checkout, CodedRefusal::not_found(AgentDelivery::KIND.name, &id)));
    }
    let (delivery, mut decided) = begin_with::<AgentDelivery>(checkout, id, None, step).await?;
    let kind = match step {
        AgentDeliveryStep::Ship { .. } => AgentMoveKind::Shipped,
        AgentDeliveryStep::Cancel => AgentMoveKind::Released,
    };
    move_all(checkout, id, &delivery, kind, &mut decided).await?;
    Ok(decided)
}

async fn move_all(
    checkout: &Checkout<'_>,
    id: Uid,
    delivery: &AgentDelivery,
    kind: AgentMoveKind,
    decided: &mut Decided,
) -> FlowResult<()> {
    let id = DocumentId::<AgentDelivery>::from(id).to_string();
    let cause = AgentMoveCause { delivery: Some(id), ..cause_of(checkout, kind) };
    for units in &delivery.units {
        move_agent_units(checkout, delivery.agent_id, (units.sku_id, units.quantity), &cause, decided).await?;
    }
    Ok(())
}
