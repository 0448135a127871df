//! Flows of reservations. The document and its units change in the same transaction.
//!
//! A transaction cannot reserve what it releases itself. So the owner's next reservation, or an
//! order, takes over the reserved units as they are, and reserves only those that it lacks.
//!
//! An owner's claim names the reservation to supersede. It also puts two first reservations of the
//! same owner into a sequence.

use agora_domain::{
    AccountId, OrderId, Rejection, SkuCommand, SkuId, Uid,
    document::{CodedRefusal, DocumentOperation, DocumentRequest},
    sku::{LocatedUnits, MoveKind, QUANTITY_UNITS_MAX, StockHolder},
    stock::{
        NewReservation, RESERVATION_OWNERS, Reservation, ReservationAction, ReservationRequest, UnitsDifference,
        units_of,
    },
    transaction::Outcome,
};

use crate::{
    checkout::{Checkout, Decided, FlowResult, Halt},
    flows::{
        basket::{Held, ask_skus},
        document_grants::failed,
        documents::{self, begin_with, pass_name, perform_on, release_name},
        rule_checks::refuse,
        units::{Demand, allocate, move_units},
    },
    read::HeldReservation,
    rules::ShopRules,
};

/// Maximum length of [`Reservation::units`]. It leaves room in the document, which grows when the
/// reservation ends.
const LOCATED_UNITS_MAX: usize = 400;

pub(super) async fn request(checkout: &Checkout<'_>, request: &ReservationRequest) -> FlowResult<Decided> {
    let now_ms = checkout.now_ms;
    match request {
        ReservationRequest::Create(new) => create(checkout, new).await,
        ReservationRequest::Extend { reservation, ttl_s } => {
            let extend = ReservationAction::Extend { ttl_s: *ttl_s, now_ms };
            Ok(begin_with::<Reservation>(checkout, *reservation, None, &extend).await?.1)
        }
        ReservationRequest::Commit { reservation, by } => {
            let commit = DocumentRequest::perform::<Reservation>(*reservation, &ReservationAction::Commit { now_ms });
            end(checkout, *reservation, &commit, MoveKind::Shipped, by).await
        }
        ReservationRequest::Release { reservation, by } => {
            let release = DocumentRequest::perform::<Reservation>(
                *reservation,
                &ReservationAction::Release { superseded_by: None },
            );
            end(checkout, *reservation, &release, MoveKind::Released, by).await
        }
    }
}

/// Decides the request of the timer.
pub(super) async fn expire(checkout: &Checkout<'_>, request: &DocumentRequest) -> FlowResult<Decided> {
    let (Some(id), DocumentOperation::ProcessDue { .. }) = (request.id, &request.operation) else {
        return Err(failed("a reservation cannot change without its units".into()));
    };
    end(checkout, id, request, MoveKind::Released, "").await
}

/// Returns the reservation that an order names.
pub(super) async fn named(checkout: &Checkout<'_>, id: Uid) -> FlowResult<HeldReservation> {
    let (reservation, version) = documents::read::<Reservation>(checkout, id).await?;
    reservation.check_held(Some(checkout.now_ms)).map_err(|refusal| refuse(checkout, refusal))?;
    Ok(HeldReservation { id, version, reservation })
}

/// Returns the buyer's own reservation for some items.
pub(super) fn of_buyer(
    checkout: &Checkout<'_>,
    rules: &ShopRules,
    buyer: AccountId,
    items: &[(SkuId, u32)],
) -> FlowResult<Option<HeldReservation>> {
    if !checkout.hosts.reservations.may_exist(checkout.reign, checkout.rows.as_ref())? {
        return Ok(None);
    }
    Ok(checkout.view()?.reservation_for(buyer, items, &rules.policies)?)
}

/// Commits a reservation and gives all its units to an order, which releases those it does not need.
pub(super) async fn hand_to_order(
    checkout: &Checkout<'_>,
    held: &HeldReservation,
    order: OrderId,
    decided: &mut Decided,
) -> FlowResult<()> {
    perform_on::<Reservation>(checkout, held.id, held.version, &ReservationAction::HandToOrder(order), decided).await?;
    release_owner(checkout, held.id, &held.reservation, decided).await?;
    let taken_over = MoveKind::TakenOver { from: StockHolder::Reservation(held.id) };
    let moves = held.reservation.units.iter().map(|units| units.moved(taken_over, StockHolder::Order(order)));
    move_units(checkout, moves.collect(), decided).await
}

async fn end(
    checkout: &Checkout<'_>,
    id: Uid,
    request: &DocumentRequest,
    kind: MoveKind,
    by: &str,
) -> FlowResult<Decided> {
    let (reservation, mut decided) = documents::begin::<Reservation>(checkout, request).await?;
    release_owner(checkout, id, &reservation, &mut decided).await?;
    let moves = reservation.reserved_at().iter().map(|units| units.moved(kind, StockHolder::Reservation(id)));
    move_units(checkout, moves.map(|(sku, movement)| (sku, movement.by(by, ""))).collect(), &mut decided).await?;
    Ok(decided)
}

async fn release_owner(checkout: &Checkout<'_>, id: Uid, ended: &Reservation, decided: &mut Decided) -> FlowResult<()> {
    if ended.supersede_own {
        release_name(checkout, RESERVATION_OWNERS, &ended.owner, id, decided).await
    } else {
        Ok(())
    }
}

async fn create(checkout: &Checkout<'_>, request: &NewReservation) -> FlowResult<Decided> {
    let rules = checkout.lock_rules().await?;
    let id = checkout.ids.next(checkout.now_ms, checkout.reign);
    let holder = StockHolder::Reservation(id);
    let mut decided = Decided::nothing(Outcome::Document(id), 0);
    let needed = needed_units(&rules, request).map_err(|rejection| Halt::Refuse(rejection, 0))?;
    let needed = checkout.counted(needed)?;
    let previous =
        if request.supersede_own { supersede(checkout, id, &request.owner, &mut decided).await? } else { None };
    check_sellable(checkout, request, &mut decided).await?;
    let had = previous.iter().flat_map(|previous| previous.reservation.units.iter().copied());
    let (usable, elsewhere): (Vec<_>, Vec<_>) =
        had.partition(|units| request.location.is_none_or(|location| location == units.location_id));
    let UnitsDifference { kept, surplus, missing } = UnitsDifference::of(&usable, &needed);
    let demand = Demand { near: &kept, only: request.location, ..Demand::new(holder, &missing) };
    let added = allocate(checkout, &rules, &demand, &mut decided).await.map_err(|halt| including(&kept, halt))?;
    if let Some(from) = previous.map(|previous| StockHolder::Reservation(previous.id)) {
        let taken = kept.iter().map(|units| units.moved(MoveKind::TakenOver { from }, holder));
        let released = surplus.iter().chain(&elsewhere).map(|units| units.moved(MoveKind::Released, from));
        move_units(checkout, taken.chain(released).collect(), &mut decided).await?;
    }
    let reservation = Reservation::held(request, [kept, added].concat(), checkout.now_ms);
    if reservation.units.len() > LOCATED_UNITS_MAX {
        let what = "the number of SKUs in the reservation, counted at each location,";
        return Err(refuse(checkout, CodedRefusal::limit(what, LOCATED_UNITS_MAX)));
    }
    documents::create(checkout, id, &reservation, &mut decided).await?;
    checkout.hosts.reservations.record_one();
    decided.grants.rules = Some(rules.into());
    Ok(decided)
}

fn needed_units(rules: &ShopRules, request: &NewReservation) -> Result<Vec<(SkuId, u32)>, Rejection> {
    let checked = |(sku, units)| match u32::try_from(units) {
        Ok(units) if units <= QUANTITY_UNITS_MAX => Ok((sku, units)),
        _ => Err(Rejection::too_many_units(sku)),
    };
    units_of(&rules.policies, request.lines.iter().copied()).into_iter().map(checked).collect()
}

/// Makes `id` the reservation of an owner. Ends and returns the previous one, but leaves its units.
async fn supersede(
    checkout: &Checkout<'_>,
    id: Uid,
    owner: &str,
    decided: &mut Decided,
) -> FlowResult<Option<HeldReservation>> {
    let previous = checkout.view()?.reservation_of(owner)?;
    if let Some(previous) = &previous {
        let release = ReservationAction::Release { superseded_by: Some(id.into()) };
        perform_on::<Reservation>(checkout, previous.id, previous.version, &release, decided).await?;
    }
    pass_name(checkout, RESERVATION_OWNERS, owner, previous.as_ref().map(|previous| previous.id), id, decided).await?;
    Ok(previous)
}

async fn check_sellable(checkout: &Checkout<'_>, request: &NewReservation, decided: &mut Decided) -> FlowResult<()> {
    let asks = request.lines.iter().map(|(sku, _)| (*sku, SkuCommand::Use)).collect();
    let mut answers = ask_skus(checkout, &asks, &Held::default(), false).await?;
    if let Some(rejection) = answers.refusal(Vec::new()) {
        return Err(Halt::Refuse(rejection, answers.decided_at));
    }
    decided.grants.skus.extend(answers.granted.into_values());
    Ok(())
}

/// Adds the units that the owner already has to a shortage, so that it matches the request.
fn including(kept: &[LocatedUnits], mut halt: Halt) -> Halt {
    if let Halt::Refuse(Rejection::Shortage { shortages, .. }, _) = &mut halt {
        for shortage in shortages {
            let own: u64 =
                kept.iter().filter(|units| units.sku_id == shortage.sku).map(|units| u64::from(units.quantity)).sum();
            shortage.requested += own;
            shortage.available += own;
        }
    }
    halt
}
