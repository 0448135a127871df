//! The rules by which a SKU grants or refuses a command.

use std::sync::Arc;

use super::{
    command::{AllocateUnits, SkuCommand, SkuRefusal, StockCount},
    event::SkuEvent,
    locations::{LocationStock, SKU_LOCATIONS_MAX},
    movement::{MoveKind, StockMovement},
    state::{ON_HAND_UNITS_MAX, PendingUnits, Sku, SkuTerms},
};

type SkuDecision = Result<Vec<SkuEvent>, SkuRefusal>;

pub(super) fn decide(sku: &Sku, command: &SkuCommand) -> SkuDecision {
    match command {
        SkuCommand::Use | SkuCommand::Reserve { .. } if !sku.terms.sellable => Err(SkuRefusal::NotSellable),
        SkuCommand::Use => Ok(Vec::new()),
        SkuCommand::Reserve { .. } if sku.has_several_locations() => Err(SkuRefusal::NeedsAllocation),
        SkuCommand::Reserve { order, quantity } => {
            check_enough(u64::from(*quantity), sku.available_units())?;
            Ok(vec![SkuEvent::Reserved { order: *order, quantity: *quantity }])
        }
        SkuCommand::Allocate(request) => allocate(sku, request),
        SkuCommand::Move(event @ (SkuEvent::Released { .. } | SkuEvent::Shipped { .. })) => Ok(vec![event.clone()]),
        SkuCommand::Move(event) => {
            event.movement().iter().map(|movement| check_movement(sku, movement).map(|()| event.clone())).collect()
        }
        SkuCommand::Count(request) => count(sku, request),
        _ if sku.terms.is_discarded() => Err(SkuRefusal::NotFound),
        SkuCommand::Recode(code) if *code == sku.terms.code => Ok(Vec::new()),
        SkuCommand::Recode(code) => {
            let terms = SkuTerms { code: code.clone(), ..SkuTerms::clone(&sku.terms) };
            Ok(vec![SkuEvent::Changed { terms: Arc::new(terms) }])
        }
        SkuCommand::Discard => {
            let terms = SkuTerms { code: String::new(), sellable: false, ..SkuTerms::clone(&sku.terms) };
            Ok(vec![SkuEvent::Changed { terms: Arc::new(terms) }])
        }
        SkuCommand::Change { expected_version, price, name, sellable }
        | SkuCommand::Revise { expected_version, price, name, sellable } => {
            if *expected_version != sku.version {
                // A stored rejection has neither the locations nor the pending grants.
                let current = Box::new(Sku { by_location: None, pending: PendingUnits::default(), ..sku.clone() });
                return Err(SkuRefusal::VersionMismatch { expected: *expected_version, current });
            }
            if let Some(given) = price.filter(|price| price.currency != sku.terms.price.currency) {
                return Err(SkuRefusal::CurrencyMismatch { given, current: sku.terms.price });
            }
            let terms = SkuTerms {
                code: sku.terms.code.clone(),
                name: name.clone().unwrap_or_else(|| sku.terms.name.clone()),
                price: price.unwrap_or(sku.terms.price),
                sellable: sellable.unwrap_or(sku.terms.sellable),
            };
            if terms == *sku.terms && matches!(command, SkuCommand::Change { .. }) {
                return Ok(Vec::new());
            }
            Ok(vec![SkuEvent::Changed { terms: Arc::new(terms) }])
        }
    }
}

fn check_enough(requested: u64, available: u64) -> Result<(), SkuRefusal> {
    if requested > available { Err(SkuRefusal::Short { requested, available }) } else { Ok(()) }
}

fn check_movement(sku: &Sku, movement: &StockMovement) -> Result<(), SkuRefusal> {
    let (locations, effect) = (sku.locations(), movement.effect());
    let stock = locations.at(movement.location);
    check_enough(effect.unreserved().min(0).unsigned_abs(), stock.unreserved())?;
    let would_hold = sku.would_hold_units(effect.on_hand);
    if effect.on_hand > 0 && would_hold > ON_HAND_UNITS_MAX {
        return Err(SkuRefusal::TooMany { would_hold });
    }
    let requested = effect.damaged.min(0).unsigned_abs();
    if requested > stock.damaged {
        return Err(SkuRefusal::NotDamaged { requested, damaged: stock.damaged });
    }
    if locations.iter().len() >= SKU_LOCATIONS_MAX && !locations.contains(movement.location) {
        return Err(SkuRefusal::TooManyLocations);
    }
    Ok(())
}

/// Takes all units from the best location that has them. If none has, takes what each one has.
fn allocate(sku: &Sku, request: &AllocateUnits) -> SkuDecision {
    let locations = sku.locations();
    let units_at = if request.uses_safety_stock { LocationStock::unreserved } else { LocationStock::available };
    let mut sources: Vec<_> = locations.iter().map(|stock| (stock.location, units_at(stock))).collect();
    let spare = sources.iter().map(|(_, units)| units).sum::<u64>().saturating_sub(request.leaving);
    sources.retain(|(location, _)| request.only.is_none_or(|only| only == *location));
    let units = sources.iter().map(|(_, units)| *units);
    let reachable = if request.allow_split { units.sum() } else { units.max().unwrap_or(0) };
    let mut wanted = u64::from(request.quantity);
    check_enough(wanted, reachable.min(spare))?;
    sources.sort_by_cached_key(|(location, units)| {
        (*units < wanted, request.ranking.iter().position(|ranked| ranked == location).unwrap_or(usize::MAX))
    });
    let events = sources.into_iter().filter_map(|(location, units)| {
        let taken = units.min(wanted);
        wanted -= taken;
        (taken > 0)
            .then(|| StockMovement::new(MoveKind::Reserved, location, taken.cast_signed()).of(request.holder).into())
    });
    Ok(events.collect())
}

/// A count that finds no difference is an event, too: it shows who has counted, and when.
fn count(sku: &Sku, count: &StockCount) -> SkuDecision {
    let LocationStock { location, on_hand, reserved, version, .. } = sku.locations().at(count.location);
    if count.expected_quantity.is_some_and(|expected| expected != on_hand)
        || count.expected_version.is_some_and(|expected| expected != version)
    {
        return Err(SkuRefusal::CountOutdated { location, on_hand, version });
    }
    if count.quantity < reserved {
        return Err(SkuRefusal::CountBelowReserved { counted: count.quantity, reserved });
    }
    let difference = i64::try_from(count.quantity).unwrap_or(i64::MAX).saturating_sub_unsigned(on_hand);
    let movement = StockMovement::new(MoveKind::Counted, location, difference).by(&count.actor, &count.reason);
    check_movement(sku, &movement)?;
    Ok(vec![movement.into()])
}
