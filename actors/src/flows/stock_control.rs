//! Flows of stock alerts, safety policies, shortfalls and stock checks. Each changes its document first, and
//! adds what follows from the new content to the same transaction.

use std::collections::BTreeMap;

use agora_domain::{
    Uid,
    document::{CodedRefusal, DocumentBody, DocumentId, DocumentRequest, RefusalCode},
    sku::{MoveKind, StockHolder, StockMovement},
    stock::{AlertAction, SafetyPolicy, StockAlert, StockCheck, StockFigure, StockRepair, StockShortfall},
};
use serde_json::json;

use crate::{
    checkout::{Checkout, Decided, FlowResult, Halt},
    flows::{
        document_grants::{failed, use_document},
        documents::{self, written},
        units::move_units,
    },
};

/// Realm of the claims that number the repairs. Two checks that have seen the same difference need
/// the same number, so only one of them can repair it.
const REPAIRS: &str = "stock_check_repair";

pub(super) fn decides(kind: u16) -> bool {
    [StockAlert::KIND.number, SafetyPolicy::KIND.number, StockShortfall::KIND.number, StockCheck::KIND.number]
        .contains(&kind)
}

pub(super) async fn request(checkout: &Checkout<'_>, request: &DocumentRequest) -> FlowResult<Decided> {
    let mut decided = documents::request(checkout, request).await?;
    if let Some((_, policy)) = written::<SafetyPolicy>(&decided)? {
        // A dynamic policy keeps the previous safety stock until its first calculation.
        if policy.computed.is_some() {
            let shortfall = applied::<StockShortfall>(checkout, StockShortfall::id_of(policy.sku_id)).await?;
            let shortfall = shortfall.unwrap_or_else(|| StockShortfall::none(policy.sku_id));
            withhold(checkout, &policy, &shortfall, &mut decided).await?;
        }
    } else if let Some((_, shortfall)) = written::<StockShortfall>(&decided)? {
        let policy = applied::<SafetyPolicy>(checkout, SafetyPolicy::id_of(shortfall.sku_id)).await?;
        let policy = policy.unwrap_or_else(|| SafetyPolicy::none(shortfall.sku_id));
        withhold(checkout, &policy, &shortfall, &mut decided).await?;
    } else if let Some((id, check)) = written(&decided)? {
        repair(checkout, id, &check, &mut decided).await?;
    } else if let (Some((_, alert)), None) = (written::<StockAlert>(&decided)?, request.id) {
        let previous = checkout.view()?.latest::<StockAlert>(StockAlert::of(alert.sku_id))?;
        if let Some((previous, _)) = previous {
            documents::perform::<StockAlert>(checkout, previous, &AlertAction::Close, &mut decided).await?;
        }
    }
    Ok(decided)
}

/// Returns a document that has no change in flight. A policy and a shortfall each read the other while they
/// hold their own grant, so they are never changed at once.
async fn applied<T: DocumentBody>(checkout: &Checkout<'_>, id: Uid) -> FlowResult<Option<T>> {
    match use_document(checkout, T::KIND.number, id).await {
        Ok(_) | Err(Halt::Refuse(..)) => {}
        Err(halt) => return Err(halt),
    }
    Ok(checkout.view()?.content::<T>(id)?)
}

/// Sets the safety stock of each location to that of the policy plus the missing units.
async fn withhold(
    checkout: &Checkout<'_>,
    policy: &SafetyPolicy,
    shortfall: &StockShortfall,
    decided: &mut Decided,
) -> FlowResult<()> {
    // The previous changes of both documents have been applied, so the row is up to date.
    let sku = checkout.view()?.sku(policy.sku_id)?;
    let sku = sku.ok_or_else(|| failed(format!("{} has a safety policy but no row", policy.sku_id)))?;

    let mut levels: BTreeMap<_, (u64, u64)> =
        sku.locations().iter().map(|stock| (stock.location, (stock.safety, 0))).collect();
    for level in &policy.locations {
        levels.entry(level.location_id).or_default().1 = u64::from(level.quantity);
    }
    for units in &shortfall.missing {
        levels.entry(units.location_id).or_default().1 += units.quantity;
    }

    let changed = levels.into_iter().filter(|(_, (before, after))| before != after);
    let moves =
        changed.map(|(at, (_, after))| (sku.id, StockMovement::new(MoveKind::SafetySet, at, after.cast_signed())));
    move_units(checkout, moves.collect(), decided).await
}

/// Corrects each figure by its difference. Later orders have changed both sides alike, so the
/// difference is still the same.
async fn repair(checkout: &Checkout<'_>, id: Uid, check: &StockCheck, decided: &mut Decided) -> FlowResult<()> {
    let Some(StockRepair { approved_by: Some(actor), note, .. }) = &check.repair else { return Ok(()) };
    let outdated = |other: Uid| {
        let other = DocumentId::<StockCheck>::from(other);
        let detail = format!("the repair of {other} has changed the stock since this check: start a new one");
        CodedRefusal::new(RefusalCode::InvalidTransition, detail, &json!({"repaired_check_id": other})).into()
    };
    documents::take_name(checkout, REPAIRS, &check.result.earlier_repairs.to_string(), id, outdated, decided).await?;
    let mut moves = Vec::new();
    for difference in check.repairable() {
        let missing = difference.expected - difference.live;
        let kind = match (difference.figure, missing > 0) {
            (StockFigure::Reserved, true) => MoveKind::Reserved,
            (StockFigure::Reserved, false) => MoveKind::Released,
            (_, true) => MoveKind::Expected,
            (_, false) => MoveKind::NoLongerExpected,
        };
        let movement = StockMovement::new(kind, difference.location_id.unwrap_or_default(), missing.abs());
        moves.push((difference.sku_id, movement.of(StockHolder::Check(id)).by(actor, note)));
    }
    move_units(checkout, moves, decided).await
}
