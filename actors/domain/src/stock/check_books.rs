//! The comparison of a stock check. It keeps a few sums per SKU, however many orders and movements
//! there are.

use std::collections::{BTreeMap, BTreeSet};

use super::{
    check::{CheckResult, FigureSource, StockDifference, StockFigure},
    reservation::Reservation,
    transfer::Transfer,
};
use crate::{
    id::SkuId,
    sku::{LocatedUnits, LocationId, MoveKind, Sku, SkuEvent},
};

/// Maximum number of differences that a check lists. They must fit into its document.
pub const DIFFERENCES_LISTED_MAX: usize = 100;

/// Figures of one SKU. Those that are absent are 0.
type Figures = BTreeMap<(Option<LocationId>, StockFigure), i64>;

/// The figures that some movements of a SKU add up to. Stored in rows: only append to [`StockFigure`].
pub type StockSums = Vec<((Option<LocationId>, StockFigure), i64)>;

/// Receives all events and holders first, and then the rows of the SKUs.
#[derive(Default)]
pub struct StockBooks {
    pub result: CheckResult,
    /// The sums of the movements of each SKU whose creation is in the feed.
    moved: BTreeMap<SkuId, Figures>,
    held: BTreeMap<SkuId, Figures>,
}

impl StockBooks {
    /// Adds the sums of earlier events, before any later event of their SKU.
    pub fn resume(&mut self, sums: impl IntoIterator<Item = (SkuId, StockSums)>) {
        self.moved.extend(sums.into_iter().map(|(sku, sums)| (sku, sums.into_iter().collect())));
    }

    pub fn into_sums(self) -> impl Iterator<Item = (SkuId, StockSums)> {
        self.moved.into_iter().map(|(sku, sums)| (sku, sums.into_iter().filter(|(_, units)| *units != 0).collect()))
    }

    /// Adds an event, in the order of the feed. It avoids `evolve`, whose results are to be checked.
    pub fn add_event(&mut self, sku: SkuId, event: &SkuEvent) {
        if matches!(event, SkuEvent::Created { .. }) {
            self.moved.insert(sku, Figures::new());
        }
        let (Some(movement), Some(figures)) = (event.movement(), self.moved.get_mut(&sku)) else { return };
        self.result.checked.movements += 1;
        let (at, effect) = (Some(movement.location), movement.effect());
        if movement.kind == MoveKind::SafetySet {
            figures.insert((at, StockFigure::Safety), movement.quantity);
        }
        let changes = [
            (at, StockFigure::OnHand, effect.on_hand),
            (at, StockFigure::Reserved, effect.reserved),
            (at, StockFigure::Damaged, effect.damaged),
            (at, StockFigure::Incoming, effect.incoming),
            (None, StockFigure::InTransit, effect.in_transit),
            (None, StockFigure::Received, effect.received),
            (None, StockFigure::Adjusted, effect.adjusted),
            (None, StockFigure::Shipped, effect.shipped),
            (None, StockFigure::Movements, 1),
        ];
        for (at, figure, units) in changes.into_iter().filter(|(.., units)| *units != 0) {
            let sum = figures.entry((at, figure)).or_default();
            *sum = sum.saturating_add(units);
        }
    }

    /// Adds units that are reserved, incoming or in transit according to their holder.
    pub fn add_held(&mut self, figure: StockFigure, held: impl IntoIterator<Item = LocatedUnits>) {
        for units in held {
            let at = (figure != StockFigure::InTransit).then_some(units.location_id);
            *self.held.entry(units.sku_id).or_default().entry((at, figure)).or_default() += i64::from(units.quantity);
        }
    }

    pub fn add_reservation(&mut self, reservation: Reservation) {
        self.add_held(StockFigure::Reserved, reservation.reserved_at().iter().copied());
    }

    pub fn add_transfer(&mut self, transfer: Transfer) {
        self.add_held(StockFigure::Reserved, transfer.reserved_at());
        self.add_held(StockFigure::Incoming, transfer.incoming());
        self.add_held(StockFigure::InTransit, transfer.in_transit());
    }

    pub fn add_row(&mut self, sku: &Sku) {
        self.result.checked.skus += 1;
        self.result.checked.skus_without_history += u64::from(!self.moved.contains_key(&sku.id));
        self.compare(sku.id, Some(sku));
    }

    pub fn finish(mut self) -> CheckResult {
        let without_row: BTreeSet<SkuId> = self.moved.keys().chain(self.held.keys()).copied().collect();
        without_row.into_iter().for_each(|sku| self.compare(sku, None));
        self.result
    }

    fn compare(&mut self, sku_id: SkuId, row: Option<&Sku>) {
        let mut live = row.map(figures_of).unwrap_or_default();
        let of_movements = self.moved.remove(&sku_id).map(|moved| unequal(&live, &moved)).unwrap_or_default();
        live.retain(|(_, figure), _| {
            matches!(figure, StockFigure::Reserved | StockFigure::Incoming | StockFigure::InTransit)
        });
        let of_holders = unequal(&live, &self.held.remove(&sku_id).unwrap_or_default());
        // A row that contradicts its movements may be wrong on this node only, and a repair would
        // change it on all.
        let is_row_sound = row.is_some() && of_movements.is_empty();
        for (source, found) in [(FigureSource::Movements, of_movements), (FigureSource::Holders, of_holders)] {
            self.result.diff_count += found.len() as u64;
            let room = DIFFERENCES_LISTED_MAX - self.result.diffs.len();
            for (location_id, figure, live, expected) in found.into_iter().take(room) {
                let sku_code = row.map(|sku| sku.terms.code.clone()).unwrap_or_default();
                let repairable = is_row_sound && matches!(figure, StockFigure::Reserved | StockFigure::Incoming);
                self.result.diffs.push(StockDifference {
                    sku_id,
                    sku_code,
                    location_id,
                    figure,
                    source,
                    live,
                    expected,
                    repairable,
                    agent_id: None,
                });
            }
        }
    }
}

fn figures_of(sku: &Sku) -> Figures {
    let locations = sku.locations();
    let totals = [
        (None, StockFigure::InTransit, locations.in_transit),
        (None, StockFigure::Received, sku.received_units),
        (None, StockFigure::Shipped, sku.shipped_units),
        (None, StockFigure::Movements, sku.stock_version),
    ];
    let located = locations.iter().flat_map(|stock| {
        let at = Some(stock.location);
        [
            (at, StockFigure::OnHand, stock.on_hand),
            (at, StockFigure::Reserved, stock.reserved),
            (at, StockFigure::Safety, stock.safety),
            (at, StockFigure::Damaged, stock.damaged),
            (at, StockFigure::Incoming, stock.incoming),
        ]
    });
    let figures =
        located.chain(totals).map(|(at, figure, units)| ((at, figure), i64::try_from(units).unwrap_or(i64::MAX)));
    figures.chain([((None, StockFigure::Adjusted), sku.adjusted_units)]).collect()
}

/// Returns the figures that differ, each with its live and its expected value.
fn unequal(live: &Figures, expected: &Figures) -> Vec<(Option<LocationId>, StockFigure, i64, i64)> {
    let keys: BTreeSet<_> = live.keys().chain(expected.keys()).collect();
    let pairs =
        keys.into_iter().map(|key| (key.0, key.1, *live.get(key).unwrap_or(&0), *expected.get(key).unwrap_or(&0)));
    pairs.filter(|(.., live, expected)| live != expected).collect()
}

#[cfg(test)]
mod tests {
    use super::{StockFigure::*, *};
    use crate::{At, Currency, Entity, Money, OrderId, SkuTerms, Uid};

    /// Compares a row that has all three events with a feed that has only some, and `held` units.
    #[track_caller]
    fn check(in_feed: &[usize], held: u32, has_row: bool, expected: &[(StockFigure, i64, i64, bool)]) {
        let (id, price) = (SkuId(Uid(1)), Money::new(1, Currency::CNY));
        let terms = SkuTerms { code: "TEA".into(), name: "Tea".into(), price, sellable: true }.into();
        let events = [
            SkuEvent::Created { terms, id },
            SkuEvent::Received { quantity: 9, reason: String::new() },
            SkuEvent::Reserved { order: OrderId(Uid(2)), quantity: 2 },
        ];
        let (mut books, mut row) = (StockBooks::default(), None);
        events.iter().for_each(|event| Sku::evolve(&mut row, event, At { index: 1, time_ms: 1 }).unwrap());
        in_feed.iter().for_each(|at| books.add_event(id, &events[*at]));
        books.add_held(Reserved, [LocatedUnits { sku_id: id, location_id: LocationId::DEFAULT, quantity: held }]);
        row.iter().filter(|_| has_row).for_each(|sku| books.add_row(sku));
        let found = books.finish().diffs.into_iter().map(|one| (one.figure, one.live, one.expected, one.repairable));
        assert_eq!(found.collect::<Vec<_>>(), expected);
    }

    #[test]
    fn a_row_is_compared_with_its_movements_and_with_its_holders() {
        check(&[0, 1, 2], 2, true, &[]);
        check(&[0, 1, 2], 3, true, &[(Reserved, 2, 3, true)]);
        check(&[0, 1], 0, true, &[(Movements, 2, 1, false), (Reserved, 2, 0, false), (Reserved, 2, 0, false)]);
        check(&[0, 1, 1, 2], 2, true, &[(Received, 9, 18, false), (Movements, 2, 3, false), (OnHand, 9, 18, false)]);
        check(&[], 2, false, &[(Reserved, 0, 2, false)]);
    }

    #[test]
    fn a_sku_that_is_older_than_the_feed_is_compared_with_its_holders_only() {
        check(&[2], 2, true, &[]);
        check(&[2], 0, true, &[(Reserved, 2, 0, true)]);
    }
}
