//! The state of a SKU. Its figures are the totals of all locations.

use std::{borrow::Cow, sync::Arc};

use serde::{Deserialize, Serialize};

use super::locations::{LocationStock, SkuLocations};
use crate::{id::SkuId, money::Money};

/// Maximum number of units on hand of one SKU.
pub const ON_HAND_UNITS_MAX: u64 = 1_000_000_000_000;
/// Maximum number of units in one line of a request.
pub const QUANTITY_UNITS_MAX: u32 = 1_000_000;

/// The terms on which a SKU is sold. Shared by all copies of a SKU, because decisions read them but
/// rarely change them.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct SkuTerms {
    /// The merchant's own code, unique.
    pub code: String,
    pub name: String,
    /// Price per unit.
    pub price: Money,
    /// If false, new orders are rejected. The stock is not affected.
    pub sellable: bool,
}

impl SkuTerms {
    /// Whether the import that created the SKU was undone. Its row stays for its movements, but no list has it.
    pub fn is_discarded(&self) -> bool {
        self.code.is_empty()
    }
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Sku {
    pub id: SkuId,
    pub terms: Arc<SkuTerms>,
    /// Includes reserved units, but neither damaged ones nor those in transit.
    pub on_hand_units: u64,
    /// Units reserved for open orders, reservations and transfers.
    pub reserved_units: u64,
    /// Total number of units received.
    pub received_units: u64,
    /// Sum of all adjustments, counts, losses and write-offs; may be negative.
    pub adjusted_units: i64,
    /// Total number of units shipped.
    pub shipped_units: u64,
    /// Version of the terms, from 1. Compared with `If-Match`.
    pub version: u64,
    /// Number of changes to the stock. Every receipt, adjustment, reservation, release and shipment
    /// counts.
    pub stock_version: u64,
    /// Log index of the last entry that changed the SKU.
    pub index: u64,
    /// Log time of the creation, in milliseconds since the Unix epoch.
    pub created_ms: i64,
    /// Log time of the last change to the terms, in milliseconds since the Unix epoch.
    pub updated_ms: i64,
    /// The extension of the row. `None` until the first event that names a location.
    #[serde(skip)]
    pub(super) by_location: Option<Box<SkuLocations>>,
    #[serde(skip)]
    pub(super) pending: PendingUnits,
}

/// The effect of pending grants on the totals. Zero in every stored row.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(super) struct PendingUnits {
    /// Units that are taken from the unreserved ones.
    pub(super) taken: i64,
    /// Units that are taken from the room below [`ON_HAND_UNITS_MAX`].
    pub(super) coming: i64,
    pub(super) movements: u64,
}

impl Sku {
    /// Returns the units that can be sold from all locations together.
    pub fn available_units(&self) -> u64 {
        match &self.by_location {
            Some(locations) => locations.available(),
            None => {
                whole(i128::from(self.on_hand_units) - i128::from(self.reserved_units) - i128::from(self.pending.taken))
            }
        }
    }

    pub fn locations(&self) -> Cow<'_, SkuLocations> {
        if let Some(locations) = &self.by_location {
            return Cow::Borrowed(locations);
        }
        let (on_hand, version) = (self.would_hold_units(0), self.stock_version + self.pending.movements);
        Cow::Owned(SkuLocations::at_default(on_hand, on_hand.saturating_sub(self.available_units()), version))
    }

    /// Returns whether the SKU is or was at a location other than the default one.
    pub fn has_several_locations(&self) -> bool {
        self.by_location.as_ref().is_some_and(|locations| locations.iter().len() > 1)
    }

    /// Returns the units on hand after adding `more`, including units that pending grants will add.
    pub(super) fn would_hold_units(&self, more: i64) -> u64 {
        whole(i128::from(self.on_hand_units) + i128::from(self.pending.coming) + i128::from(more))
    }

    /// Checks that `received + adjusted = on_hand + shipped + damaged + in_transit`, that
    /// `reserved ≤ on_hand`, and that the locations add up to the totals.
    pub fn conserved(&self) -> bool {
        let came = i128::from(self.received_units) + i128::from(self.adjusted_units);
        let went = i128::from(self.on_hand_units) + i128::from(self.shipped_units);
        let Some(locations) = &self.by_location else {
            return came == went && self.reserved_units <= self.on_hand_units;
        };
        let sum = |units: fn(&LocationStock) -> u64| locations.iter().map(units).map(i128::from).sum::<i128>();
        came == went + sum(|stock| stock.damaged) + i128::from(locations.in_transit)
            && sum(|stock| stock.on_hand) == i128::from(self.on_hand_units)
            && sum(|stock| stock.reserved) == i128::from(self.reserved_units)
            && locations.iter().all(|stock| stock.reserved <= stock.on_hand)
    }
}

/// Clamps a sum to the range of `u64`.
fn whole(units: i128) -> u64 {
    u64::try_from(units.max(0)).unwrap_or(u64::MAX)
}
