//! Takes back the imported units that orders had taken before the undo, as soon as they are free.
//!
//! A [`StockShortfall`] withholds them from sale meanwhile, so this work may be late. Its quantities follow
//! from the movements of its SKU, so the next leader books no unit twice.

use agora_actors::{Consistency, ReadView, block_in_place, read::PAGE_MAX};
use agora_api_base::{
    access::identity::read,
    config::ApiConfig,
    documents::own_writes::write_once,
    kinds::Import,
    parts::Part,
    request::fingerprint::fingerprint,
    response::problem::{ApiResult, Problem},
    state::ApiState,
};
use agora_domain::{
    Change, Command, KeyRef, SkuId, Uid,
    document::DocumentId,
    id::PrefixedId,
    people::{Actor, Requester},
    sku::{LocationId, MoveKind, StockMovement},
    stock::{MissingUnits, StockRequest, StockShortfall},
};
use parking_lot::Mutex;

use super::{footprint::UNDO_REASON, job::undo_trace_of};
use crate::imports::{
    levels::REASON,
    pace::Pace,
    parts::step_key,
    writer::{ImportWriter, StoppedImport},
};

/// Maximum number of SKUs in one turn of the worker, so that imports do not wait.
const SKUS_PER_TURN: usize = 20;
/// Number of movements after which an unchanged shortfall is stored again, so that they are not read in every turn.
const UNSTORED_MOVEMENTS_MAX: usize = 50;

/// The shortfall after which the next turn continues.
struct ShortfallCursor(Mutex<Option<Uid>>);

impl Part for ShortfallCursor {
    fn new(_: &ApiConfig) -> Self {
        Self(Mutex::new(None))
    }
}

/// Returns the command that takes units of an import out of the stock. Negative ones are put back.
pub fn booking_back(sku: SkuId, location: LocationId, units: i64, actor: Actor) -> Command {
    Command::Stock(Box::new(StockRequest::Move {
        kind: MoveKind::Adjusted,
        location,
        lines: vec![(sku, -units)],
        reason: UNDO_REASON.to_owned(),
        actor: actor.to_string(),
    }))
}

pub fn import_of(units: &MissingUnits) -> ApiResult<Uid> {
    DocumentId::<Import>::parse_prefixed(&units.import_id).map(PrefixedId::uid).map_err(Problem::storage)
}

/// Returns a shortfall as of the view, and the number of movements that were read for it.
pub fn up_to_date(view: &ReadView, stored: &StockShortfall) -> ApiResult<(StockShortfall, usize)> {
    let mut shortfall = stored.clone();
    let mut movements = 0;
    for units in &mut shortfall.missing {
        let trace = undo_trace_of(import_of(units)?).0;
        let mut after = Some((units.as_of_index, u32::MAX));
        while after.is_some() {
            let (page, last) = view.movements(Some(stored.sku_id), after, PAGE_MAX)?;
            for item in &page.items {
                if let Change::Sku(_, event) = &item.fact.change
                    && let Some(movement) = event.movement().filter(|one| one.location == units.location_id)
                {
                    units.quantity = missing_after(units.quantity, &movement, item.fact.trace == trace);
                }
            }
            movements += page.items.len();
            after = last.filter(|_| page.more);
        }
        units.as_of_index = view.index();
    }

    shortfall.missing.retain(|units| units.quantity > 0);
    Ok((shortfall, movements))
}

fn missing_after(missing: u64, movement: &StockMovement, has_own_trace: bool) -> u64 {
    let is_adjustment = movement.kind == MoveKind::Adjusted;
    if is_adjustment && movement.reason == UNDO_REASON {
        return if has_own_trace { missing.saturating_add_signed(movement.quantity) } else { missing };
    }

    // No count may be below the reserved units, so one that only confirms them proves nothing.
    let is_recounted = movement.kind == MoveKind::Counted && movement.quantity != 0;
    let is_set = is_recounted || (is_adjustment && movement.reason == REASON);
    let is_adjusted_back = is_adjustment && movement.quantity == -missing.cast_signed();
    if is_set || is_adjusted_back { 0 } else { missing }
}

/// Works on the next few shortfalls.
pub async fn settle_some(api: &ApiState) -> Result<(), StoppedImport> {
    let cursor = &api.part::<ShortfallCursor>().0;
    let after = cursor.lock().take();
    let page = api.shop.read_local()?.documents::<StockShortfall>(StockShortfall::OPEN, after, SKUS_PER_TURN)?;
    *cursor.lock() = page.items.last().map(|document| document.id).filter(|_| page.more);

    if page.items.is_empty() {
        return Ok(());
    }
    let view = read(api, Consistency::Linearizable, None).await?;
    for document in &page.items {
        settle(api, &view, document.id).await?;
    }
    Ok(())
}

/// A write that is refused has met another change, and the next turn reads that.
async fn settle(api: &ApiState, view: &ReadView, id: Uid) -> Result<(), StoppedImport> {
    let Some(stored) = view.stored::<StockShortfall>(id)? else { return Ok(()) };
    let Some((first, sku)) = stored.missing.first().zip(view.sku(stored.sku_id)?) else { return Ok(()) };
    let (mut shortfall, movements) = block_in_place(|| up_to_date(view, &stored))?;

    let free_at = |location| sku.locations().at(location).unreserved();
    let bookable = shortfall.missing.iter().find(|units| free_at(units.location_id) > 0);
    let writer = writer_for(api, import_of(bookable.unwrap_or(first))?);
    if let Some(units) = bookable {
        let free = units.quantity.min(free_at(units.location_id));
        let command = booking_back(sku.id, units.location_id, free.cast_signed(), Actor::Shop);
        // Two leaders that read the same version use the same key.
        let hash = step_key(id, "shortfall", [stored.version, 0]);
        let _ = writer.submit(KeyRef { hash, fingerprint: fingerprint(&command) }, command).await?;

        let later = api.shop.read_local()?;
        shortfall = block_in_place(|| up_to_date(&later, &shortfall))?.0;
    } else if total(&shortfall) == total(&stored) && movements < UNSTORED_MOVEMENTS_MAX {
        return Ok(());
    }

    let request = write_once(api, stored.replace_with(&shortfall).into());
    let _ = writer.submit(request.key, request.command).await?;
    Ok(())
}

fn total(shortfall: &StockShortfall) -> u64 {
    shortfall.missing.iter().map(|units| units.quantity).sum()
}

/// Its writes have the trace of the undo, so that a later round knows them.
fn writer_for(api: &ApiState, import: Uid) -> ImportWriter {
    ImportWriter {
        api: api.clone(),
        import: undo_trace_of(import),
        requester: Requester::of(Actor::Shop),
        pace: Pace::default(),
        has_records: false,
        is_resumed: false,
    }
}
