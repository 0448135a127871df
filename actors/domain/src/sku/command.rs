//! The commands of a SKU, and the reasons for refusing them.

use serde::{Deserialize, Serialize};

use super::{
    event::SkuEvent,
    location_id::LocationId,
    movement::{StockHolder, StockMovement},
    state::Sku,
};
use crate::{id::OrderId, money::Money};

#[derive(Clone, Debug, PartialEq)]
pub enum SkuCommand {
    /// Uses the terms for an order that reserves no units. The SKU must be sellable.
    Use,
    /// Reserves units for an order. The SKU must be sellable and have only one location.
    Reserve {
        order: OrderId,
        quantity: u32,
    },
    /// Changes the terms. `None` leaves a field unchanged.
    Change {
        /// The version of the terms that the client read.
        expected_version: u64,
        /// Must be in the currency of the current price.
        price: Option<Money>,
        name: Option<String>,
        /// Whether the SKU can be ordered.
        sellable: Option<bool>,
    },
    /// Changes the terms like [`Self::Change`], but always to a new version. For a transaction that
    /// also changes whether the SKU is listed, which its version covers.
    Revise {
        expected_version: u64,
        price: Option<Money>,
        name: Option<String>,
        sellable: Option<bool>,
    },
    /// Reserves units at the best locations that have them, even if the SKU is not sellable, as the
    /// components of bundles often are.
    Allocate(Box<AllocateUnits>),
    /// Grants a movement if the stock allows it, regardless of the safety stock. The holder must
    /// have the reserved or expected units that it moves: the SKU knows only their sums.
    Move(SkuEvent),
    Count(Box<StockCount>),
    /// Takes the SKU off sale permanently, and removes its code.
    Discard,
    Recode(String),
}

impl From<StockMovement> for SkuCommand {
    fn from(movement: StockMovement) -> Self {
        Self::Move(movement.into())
    }
}

#[derive(Clone, Debug, PartialEq)]
pub struct AllocateUnits {
    pub holder: StockHolder,
    pub quantity: u32,
    /// The best location first. Those that are not listed come last.
    pub ranking: Vec<LocationId>,
    /// The location that all units must come from.
    pub only: Option<LocationId>,
    pub allow_split: bool,
    /// Units that must stay available, because earlier orders wait for them.
    pub leaving: u64,
    pub uses_safety_stock: bool,
}

/// Sets the units on hand at a location, if they are still as the client has read them. Sent between
/// nodes, so its fields must never change.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct StockCount {
    pub location: LocationId,
    pub quantity: u64,
    pub expected_quantity: Option<u64>,
    /// A version of the location's stock, not of the SKU's.
    pub expected_version: Option<u64>,
    pub reason: String,
    pub actor: String,
}

/// Reasons for refusing a command, in order of precedence.
#[derive(Clone, Debug, PartialEq)]
pub enum SkuRefusal {
    NotFound,
    NotSellable,
    /// The SKU has several locations, so it needs [`SkuCommand::Allocate`].
    NeedsAllocation,
    /// The stock has changed since the client of a count read it.
    CountOutdated {
        location: LocationId,
        on_hand: u64,
        version: u64,
    },
    CountBelowReserved {
        counted: u64,
        reserved: u64,
    },
    /// The terms have changed since the client read them.
    VersionMismatch {
        /// The version that the client sent.
        expected: u64,
        /// The SKU as it is now.
        current: Box<Sku>,
    },
    /// The new price is in another currency than the current one.
    CurrencyMismatch {
        given: Money,
        current: Money,
    },
    /// Fewer units are available than requested.
    Short {
        requested: u64,
        available: u64,
    },
    /// The units on hand would exceed [`super::ON_HAND_UNITS_MAX`].
    TooMany {
        /// Units that would be on hand.
        would_hold: u64,
    },
    /// Fewer units are damaged than are to be repaired or written off.
    NotDamaged {
        requested: u64,
        damaged: u64,
    },
    /// The locations would exceed [`super::SKU_LOCATIONS_MAX`].
    TooManyLocations,
}
