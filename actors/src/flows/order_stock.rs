//! The stock that the steps of an order move, at the locations where the order has reserved it.

use std::collections::BTreeMap;

use agora_domain::{
    Change, Order, OrderEvent, OrderStatus, SkuId,
    order::{Parcel, Part},
    sku::{LocatedUnits, MoveKind, StockHolder, StockMovement},
};

use crate::{
    checkout::{Checkout, Decided, FlowResult},
    flows::units::{Demand, allocate, move_units},
};

/// Adds the movements of the step from `before` to `after`.
pub(super) async fn move_stock(
    checkout: &Checkout<'_>,
    (before, after): (&Order, &Order),
    event: &OrderEvent,
    decided: &mut Decided,
) -> FlowResult<()> {
    let holder = StockHolder::Order(before.id);
    let mut freed = no_longer_reserved(before, after);
    let moves = if let Some(parcel) = event.parts().first().and_then(Part::as_parcel) {
        parcel_moves(parcel, &freed, holder)
    } else if before.status().holds_stock() && after.status() == OrderStatus::Shipped {
        let awaited: Vec<(SkuId, u32)> = before.holdings().awaited().collect();
        if !awaited.is_empty() {
            let rules = checkout.applied_rules()?;
            let demand =
                Demand { address: before.address(), near: &freed, is_awaited: true, ..Demand::new(holder, &awaited) };
            let arrived = Box::pin(allocate(checkout, &rules, &demand, decided)).await?;
            freed = LocatedUnits::merged([freed, arrived].concat());
        }
        freed.iter().map(|units| units.moved(MoveKind::Shipped, holder)).collect()
    } else {
        let released = freed.iter().map(|units| units.moved(MoveKind::Released, holder)).collect();
        let mut moves = divert(released, before.personalised_cancelled(after), MoveKind::SetAside);
        moves.extend(restocked(checkout, before, event)?);
        moves
    };
    move_units(checkout, moves, decided).await
}

/// Reserves the stock of an order that a late payment revives, where it was if that is possible.
pub(super) async fn reserve_again(checkout: &Checkout<'_>, order: &Order, decided: &mut Decided) -> FlowResult<()> {
    let (rules, units, earlier) = (checkout.applied_rules()?, order.holdings().reserved, order.reserved_at());
    let demand =
        Demand { address: order.address(), near: &earlier, ..Demand::new(StockHolder::Order(order.id), &units) };
    let reserved = LocatedUnits::merged(allocate(checkout, &rules, &demand, decided).await?);
    if reserved != earlier {
        decided.changes.push(Change::Order(order.id, OrderEvent::reallocation(order.status(), reserved)));
    }
    Ok(())
}

fn no_longer_reserved(before: &Order, after: &Order) -> Vec<LocatedUnits> {
    let (mut freed, kept) = (before.reserved_at(), after.reserved_at());
    for units in &mut freed {
        units.quantity -= quantity_at(&kept, units);
    }
    freed
}

/// Returns the quantity that a list has for the SKU and the location of `place`.
fn quantity_at(list: &[LocatedUnits], place: &LocatedUnits) -> u32 {
    let found = list.iter().find(|units| (units.sku_id, units.location_id) == (place.sku_id, place.location_id));
    found.map_or(0, |units| units.quantity)
}

/// Reserves what the parcel's location lacks, ships all from there, and releases what that has made
/// unnecessary elsewhere.
fn parcel_moves(parcel: &Parcel, freed: &[LocatedUnits], holder: StockHolder) -> Vec<(SkuId, StockMovement)> {
    let shipped = parcel.units.iter().flat_map(|&(sku_id, quantity)| {
        let all = LocatedUnits { sku_id, location_id: parcel.location, quantity };
        let missing = LocatedUnits { quantity: quantity - quantity_at(freed, &all), ..all };
        [missing.moved(MoveKind::Reserved, holder), all.moved(MoveKind::Shipped, holder)]
    });
    let elsewhere = freed.iter().filter(|units| units.location_id != parcel.location);
    shipped.chain(elsewhere.map(|units| units.moved(MoveKind::Released, holder))).collect()
}

/// Returns the movements of a refund's shipped units, to the locations that they came from.
fn restocked(checkout: &Checkout<'_>, order: &Order, event: &OrderEvent) -> FlowResult<Vec<(SkuId, StockMovement)>> {
    let refund = Part::refund_in(event.parts()).filter(|refund| order.was_shipped() && !refund.units.is_empty());
    let Some(refund) = refund else { return Ok(Vec::new()) };
    let (lines, earlier) = (refund.lines(), checkout.view()?.restocked_by_cases(order)?);
    let reason = format!("returned from order {}", order.id.number());
    let mut moves = Vec::new();
    for &(sku, units) in &refund.units {
        moves.extend(order.origins((sku, units), &lines, &earlier).into_iter().map(|(location, quantity)| {
            (
                sku,
                StockMovement { reason: reason.clone(), ..StockMovement::new(MoveKind::Received, location, quantity) },
            )
        }));
    }
    Ok(divert(moves, order.personalised_refunded(event), MoveKind::ReceivedDamaged))
}

/// Gives some units of the movements another kind.
fn divert(
    mut moves: Vec<(SkuId, StockMovement)>,
    mut units: BTreeMap<SkuId, u32>,
    kind: MoveKind,
) -> Vec<(SkuId, StockMovement)> {
    let mut diverted = Vec::new();
    for (sku, movement) in &mut moves {
        let Some(left) = units.get_mut(sku) else { continue };
        let quantity = u32::try_from(movement.quantity).unwrap_or(u32::MAX).min(*left);
        *left -= quantity;
        movement.quantity -= i64::from(quantity);
        diverted.push((*sku, StockMovement { kind, quantity: quantity.into(), ..movement.clone() }));
    }

    moves.extend(diverted);
    moves
}
