//! Adds movements of stock to a transaction, and chooses the locations for a sale.
//!
//! The transaction may hold grants, so nothing here waits for a SKU. After an error, the transaction
//! is unchanged.

use std::collections::{BTreeMap, BTreeSet, btree_map::Entry};

use agora_apply::schema;
use agora_domain::{
    Change, Document, Sku, SkuCommand, SkuId, Uid,
    address::Address,
    document::DocumentBody,
    quota::QuotaKey,
    sku::{AllocateUnits, LocatedUnits, LocationId, MoveKind, StockHolder, StockMovement},
    stock::{Location, LocationRanking},
};

use crate::{
    checkout::{Checkout, Decided, FlowResult, Halt},
    flows::{
        basket::{Held, ask_skus, sku_changes},
        document_grants::use_document,
    },
    grant::Grant,
    rules::ShopRules,
};

/// Units that are to be reserved for a sale.
pub(super) struct Demand<'a> {
    pub(super) holder: StockHolder,
    pub(super) units: &'a [(SkuId, u32)],
    pub(super) address: Option<&'a Address>,
    /// The units that the holder has already. Their locations are preferred.
    pub(super) near: &'a [LocatedUnits],
    /// The location that all units must come from.
    pub(super) only: Option<LocationId>,
    /// Whether the units were sold before they were in stock, so that any unreserved ones will do.
    pub(super) is_awaited: bool,
}

impl<'a> Demand<'a> {
    pub(super) fn new(holder: StockHolder, units: &'a [(SkuId, u32)]) -> Self {
        Self { holder, units, address: None, near: &[], only: None, is_awaited: false }
    }

    /// `awaited` has the units that other orders wait for.
    pub(super) fn commands(
        &self,
        checkout: &Checkout<'_>,
        rules: &ShopRules,
        awaited: &BTreeMap<SkuId, u64>,
    ) -> FlowResult<Vec<(SkuId, SkuCommand)>> {
        let units = self.units.iter().copied().filter(|(_, quantity)| *quantity > 0);
        let mut lines = Vec::new();
        if !rules.locations.is_empty() && self.only.is_none() {
            for (id, quantity) in units.clone() {
                let sku = schema::load::<Sku>(checkout.rows.as_ref(), id.0.0)?;
                lines.extend(sku.map(|sku| (sku.locations().into_owned(), quantity)));
            }
        }
        let Self { holder, address, near, only, is_awaited, .. } = *self;
        let ranking =
            LocationRanking { settings: &rules.stock, locations: &rules.locations, address, near }.rank(&lines);
        let command = |(sku, quantity)| {
            let request = AllocateUnits {
                holder,
                quantity,
                ranking: ranking.clone(),
                only,
                allow_split: rules.stock.allow_split || is_awaited,
                leaving: awaited.get(&sku).copied().unwrap_or(0),
                uses_safety_stock: is_awaited,
            };
            (sku, SkuCommand::Allocate(Box::new(request)))
        };
        Ok(units.map(command).collect())
    }
}

/// Reserves units, and returns where. Leaves the safety stock and the units that orders wait for.
pub(super) async fn allocate(
    checkout: &Checkout<'_>,
    rules: &ShopRules,
    demand: &Demand<'_>,
    decided: &mut Decided,
) -> FlowResult<Vec<LocatedUnits>> {
    let mut awaited = BTreeMap::new();
    for &(sku, _) in demand.units.iter().filter(|_| !demand.is_awaited) {
        if rules.policies.contains_key(&sku) || checkout.handling_of(sku)?.can_backorder.is_some() {
            awaited.insert(sku, checkout.view()?.quota_used(QuotaKey::Awaited(sku))?);
        }
    }
    let locations = use_locations(checkout, demand.only.and_then(LocationId::document)).await?;
    let first = decided.changes.len();
    ask_in_order(checkout, demand.commands(checkout, rules, &awaited)?, decided).await?;
    decided.grants.documents.extend(locations);
    Ok(reserved_in(&decided.changes[first..]).collect())
}

/// Moves units. A movement that can be refused must not need what the same transaction gives, see
/// [`agora_domain::Live::ask_after`].
pub(super) async fn move_units(
    checkout: &Checkout<'_>,
    mut moves: Vec<(SkuId, StockMovement)>,
    decided: &mut Decided,
) -> FlowResult<()> {
    moves.retain(|(_, movement)| movement.quantity != 0 || movement.kind == MoveKind::SafetySet);
    // A location with reserved units cannot be removed anyway.
    let named = moves.iter().filter(|(_, movement)| movement.effect().reserved >= 0);
    let named: BTreeSet<Uid> = named.filter_map(|(_, movement)| movement.location.document()).collect();
    let locations = if named.is_empty() { Vec::new() } else { Box::pin(use_locations(checkout, named)).await? };
    ask_in_order(checkout, moves.into_iter().map(|(sku, movement)| (sku, movement.into())).collect(), decided).await?;
    decided.grants.documents.extend(locations);
    Ok(())
}

/// Checks that locations exist, and prevents their removal before the transaction is in the journal.
pub(super) async fn use_locations(
    checkout: &Checkout<'_>,
    ids: impl IntoIterator<Item = Uid>,
) -> FlowResult<Vec<Grant<Document>>> {
    let mut grants = Vec::new();
    for id in ids {
        grants.push(use_document(checkout, Location::KIND.number, id).await?);
    }
    Ok(grants)
}

/// Asks different SKUs at once, and each SKU for one command after the other.
async fn ask_in_order(
    checkout: &Checkout<'_>,
    mut commands: Vec<(SkuId, SkuCommand)>,
    decided: &mut Decided,
) -> FlowResult<()> {
    let mut grants = Vec::new();
    while !commands.is_empty() {
        let mut asks = BTreeMap::new();
        for (sku, command) in std::mem::take(&mut commands) {
            match asks.entry(sku) {
                Entry::Vacant(first) => _ = first.insert(command),
                Entry::Occupied(_) => commands.push((sku, command)),
            }
        }
        let held = Held::of_skus(decided.grants.skus.iter().chain(&grants));
        let mut answers = ask_skus(checkout, &asks, &held, false).await?;
        if let Some(rejection) = answers.refusal(Vec::new()) {
            return Err(Halt::Refuse(rejection, answers.decided_at));
        }
        grants.extend(answers.granted.into_values());
    }
    decided.changes.extend(grants.iter().flat_map(sku_changes));
    decided.grants.skus.append(&mut grants);
    Ok(())
}

/// Returns the units that some changes reserve.
pub(super) fn reserved_in(changes: &[Change]) -> impl Iterator<Item = LocatedUnits> {
    changes.iter().filter_map(|change| {
        let Change::Sku(sku_id, event) = change else { return None };
        let movement = event.movement().filter(|movement| movement.kind == MoveKind::Reserved)?;
        Some(LocatedUnits {
            sku_id: *sku_id,
            location_id: movement.location,
            quantity: movement.quantity.try_into().ok()?,
        })
    })
}
