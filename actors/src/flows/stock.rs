//! Flows for SKUs: creating and changing them, and adjusting and counting their stock.

use std::{collections::BTreeMap, sync::Arc};

use agora_domain::{
    Change, ClaimCommand, Money, Rejection, Sku, SkuCommand, SkuEvent, SkuId, SkuTerms,
    claim::{ClaimRefusal, SKU_CODES},
    sku::StockMovement,
    stock::StockRequest,
    transaction::Outcome,
};

use crate::{
    checkout::{Checkout, Decided, FlowResult, Grants, Halt, Round, granted},
    flows::{
        basket::{Held, ask_skus, sku_changes, sum_quantities, told_together},
        units::{move_units, use_locations},
    },
    grant::Grant,
    ids::claim_id,
    refusals,
};

/// Creates a SKU. Its code must not be in use.
pub(super) async fn create_sku(
    checkout: &Checkout<'_>,
    code: &str,
    name: &str,
    price: Money,
    sellable: bool,
) -> FlowResult<Decided> {
    let id = SkuId(checkout.ids.next(checkout.now_ms, checkout.reign));
    let claim = claim_id(SKU_CODES, code);
    let command = ClaimCommand::Take { name: format!("{SKU_CODES}:{code}"), owner: id.0 };
    let asked = checkout.hosts.claims.ask(checkout.asker(), claim.0.0, command, Vec::new(), true);
    let taken = |ClaimRefusal::Taken { owner }| Rejection::CodeTaken { code: code.to_owned(), owner: SkuId(owner) };
    let grant = granted(claim.0.0, asked, taken).await?;
    let terms = SkuTerms { code: code.to_owned(), name: name.to_owned(), price, sellable };
    let mut changes: Vec<Change> = grant.events.iter().map(|event| Change::Claim(claim, event.clone())).collect();
    changes.push(Change::Sku(id, SkuEvent::Created { terms: Arc::new(terms), id }));
    Ok(Decided {
        decided_at: 0,
        changes,
        legs: Vec::new(),
        outcome: Outcome::Sku(id),
        grants: Grants { claims: vec![grant], ..Grants::default() },
    })
}

/// Decides a command for one SKU.
pub(super) async fn one_sku(
    checkout: &Checkout<'_>,
    sku: SkuId,
    command: SkuCommand,
    outcome: Outcome,
) -> FlowResult<Decided> {
    let asked = checkout.hosts.skus.ask(checkout.asker(), sku.0.0, command, Vec::new(), true);
    let grant = granted(sku.0.0, asked, |refusal| refusals::sku(sku, refusal)).await?;
    Ok(Decided {
        decided_at: 0,
        changes: sku_changes(&grant).collect(),
        legs: Vec::new(),
        outcome,
        grants: Grants { skus: vec![grant], ..Grants::default() },
    })
}

pub(super) async fn request(checkout: &Checkout<'_>, request: &StockRequest) -> FlowResult<Decided> {
    match request {
        StockRequest::Move { kind, location, lines, reason, actor } => {
            let skus = lines.iter().map(|(sku, _)| *sku).collect();
            let mut decided = Decided::nothing(Outcome::LocationStocks(*location, skus), 0);
            let movement = |quantity| StockMovement::new(*kind, *location, quantity).by(actor, reason);
            let moves = lines.iter().map(|&(sku, quantity)| (sku, movement(quantity))).collect();
            move_units(checkout, moves, &mut decided).await?;
            Ok(decided)
        }
        StockRequest::Count { sku, count } => {
            // The SKU is asked first, because only a request without grants may wait in its queue,
            // where orders cannot overtake it. An unknown location takes precedence over its refusal.
            let outcome = Outcome::LocationStocks(count.location, vec![*sku]);
            let counted = one_sku(checkout, *sku, SkuCommand::Count(Box::new(count.clone())), outcome).await;
            let locations = use_locations(checkout, count.location.document()).await?;
            let mut decided = counted?;
            decided.grants.documents = locations;
            Ok(decided)
        }
    }
}

/// Adds units to several SKUs: to all of them or, if one refuses, to none.
pub(super) async fn receive(
    checkout: &Checkout<'_>,
    lines: &[(SkuId, u32)],
    reason: &str,
    round: Round,
) -> FlowResult<Decided> {
    let summed = match sum_quantities(lines) {
        Ok(summed) => summed,
        Err(rejection) => return Err(Halt::Refuse(rejection, 0)),
    };
    let ids: Vec<SkuId> = summed.keys().copied().collect();
    let command = |quantity| SkuCommand::Move(SkuEvent::Received { quantity, reason: reason.to_owned() });
    let asks: BTreeMap<_, _> = summed.into_iter().map(|(id, quantity)| (id, command(quantity))).collect();
    let held = Held::default();
    let mut answers = ask_skus(checkout, &asks, &held, round.one_by_one).await?;
    answers = told_together(checkout, answers, &asks, &held, round)?;
    if let Some(rejection) = answers.refusal(Vec::new()) {
        return Err(Halt::Refuse(rejection, answers.decided_at));
    }
    let skus: Vec<Grant<Sku>> = answers.granted.into_values().collect();
    Ok(Decided {
        decided_at: 0,
        changes: skus.iter().flat_map(sku_changes).collect(),
        legs: Vec::new(),
        outcome: Outcome::Stocks(ids),
        grants: Grants { skus, ..Grants::default() },
    })
}
