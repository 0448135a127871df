//! Changes of an agent's stock, each with its movement, and the flow of a count.

use agora_domain::{
    Rejection, Sku, SkuId, Uid,
    agents::{Agent, AgentCount, AgentMoveCause, AgentMoveKind, AgentStock, inactive_agent},
    document::{CodedRefusal, DocumentId, DocumentRequest, RefusalCode},
    transaction::Outcome,
};
use serde_json::json;

use crate::{
    checkout::{Checkout, Decided, FlowResult, Halt},
    flows::{
        document_grants::again_if_refused,
        documents::{self},
        rule_checks::refuse,
    },
};

pub(super) fn cause_of(checkout: &Checkout<'_>, kind: AgentMoveKind) -> AgentMoveCause {
    let by = checkout.requester.actor.to_string();
    AgentMoveCause { kind, order: None, delivery: None, reason: String::new(), by }
}

/// Adds a movement to a transaction that has not changed this stock yet.
pub(super) async fn move_agent_units(
    checkout: &Checkout<'_>,
    agent: DocumentId<Agent>,
    (sku, units): (SkuId, u32),
    cause: &AgentMoveCause,
    decided: &mut Decided,
) -> FlowResult<()> {
    let stock = read_stock(checkout, agent, sku).await?;
    write_stock(checkout, stock, units.into(), cause, decided).await
}

/// Returns a stock without changes in flight, and its version, which is 0 if it has no document.
async fn read_stock(checkout: &Checkout<'_>, agent: DocumentId<Agent>, sku: SkuId) -> FlowResult<(AgentStock, u64)> {
    match documents::read(checkout, AgentStock::id_of(agent, sku)).await {
        Err(Halt::Refuse(..)) => Ok((AgentStock::empty(agent, sku), 0)),
        found => found,
    }
}

/// If the stock has changed since it was read, the request begins again.
async fn write_stock(
    checkout: &Checkout<'_>,
    (mut stock, version): (AgentStock, u64),
    units: i64,
    cause: &AgentMoveCause,
    decided: &mut Decided,
) -> FlowResult<()> {
    let (id, movement_id) =
        (AgentStock::id_of(stock.agent_id, stock.sku_id), checkout.ids.next(checkout.now_ms, checkout.reign));
    let movement = stock.record(movement_id, units, cause).map_err(|why| refuse(checkout, why))?;
    let request = DocumentRequest::put(id, &stock).if_version(version);
    documents::write_also(checkout, id, &request, decided).await.map_err(|halt| again_if_refused(halt, id))?;
    documents::create(checkout, movement_id, &movement, decided).await
}

pub(super) async fn check_active(checkout: &Checkout<'_>, id: Uid) -> FlowResult<()> {
    let (agent, _) = documents::read::<Agent>(checkout, id).await?;
    if agent.is_active() { Ok(()) } else { Err(refuse(checkout, inactive_agent(&agent))) }
}

/// Returns a SKU that a request names. To an agent, one that is not on sale exists only if the agent
/// has had it in stock, because responses show its name.
pub(super) fn known_sku(checkout: &Checkout<'_>, agent: DocumentId<Agent>, id: SkuId) -> FlowResult<Sku> {
    let view = checkout.view()?;
    let missing = || Halt::Refuse(Rejection::SkusNotFound(vec![id]), view.index());
    let sku = view.sku(id)?.ok_or_else(missing)?;
    let is_known = !checkout.requester.actor.is_buyer()
        || (sku.terms.sellable && view.is_listed(id)?)
        || view.document::<AgentStock>(AgentStock::id_of(agent, id).into())?.is_some();
    if is_known { Ok(sku) } else { Err(missing()) }
}

/// Staff can also count the stock of an agent who is not active.
pub(super) async fn count(checkout: &Checkout<'_>, count: &AgentCount) -> FlowResult<Decided> {
    let (agent, sku) = (DocumentId::<Agent>::from(count.agent), count.sku);
    if checkout.requester.actor.is_buyer() {
        check_active(checkout, count.agent).await?;
    }
    known_sku(checkout, agent, sku)?;
    let (stock, version) = read_stock(checkout, agent, sku).await?;
    let is_bundle = checkout.applied_rules()?.policies.get(&sku).is_some_and(|policy| !policy.bundle.is_empty());
    // Units from before the SKU has changed must remain countable.
    if version == 0 && (is_bundle || checkout.handling_of(sku)?.is_uncounted) {
        let detail = format!("{sku} has no stock of its own, because it is a bundle or is not counted");
        let details = json!({"sku_id": sku.to_string()});
        return Err(refuse(checkout, CodedRefusal::new(RefusalCode::InvalidTransition, detail, &details)));
    }
    if let Some(expected) = count.expected_quantity.filter(|expected| *expected != stock.on_hand) {
        let detail = format!("expected {expected} units on hand, now {}: count again", stock.on_hand);
        let details = json!({"sku_id": sku.to_string(), "current_quantity": stock.on_hand});
        return Err(refuse(checkout, CodedRefusal::new(RefusalCode::VersionMismatch, detail, &details)));
    }
    let cause = AgentMoveCause { reason: count.reason.clone(), ..cause_of(checkout, AgentMoveKind::Counted) };
    let mut decided = Decided::nothing(Outcome::Document(AgentStock::id_of(agent, sku)), 0);
    write_stock(checkout, (stock, version), count.quantity, &cause, &mut decided).await?;
    Ok(decided)
}
