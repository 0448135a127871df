//! One stock-keeping unit: the units on hand, and those reserved for orders.
//!
//! Invariant: reserved units never exceed units on hand, so every accepted order can be shipped.

use std::sync::Arc;

use serde::{Deserialize, Serialize};

use crate::{
    entity::{At, Entity, Impossible, Kind},
    id::{OrderId, SkuId},
    money::Money,
};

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

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Sku {
    pub id: SkuId,
    pub terms: Arc<SkuTerms>,
    /// Units in the warehouse, including reserved ones.
    pub on_hand_units: u64,
    /// Units reserved for open orders.
    pub reserved_units: u64,
    /// Total number of units received.
    pub received_units: u64,
    /// Sum of all adjustments; may be negative.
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
    /// Units that pending grants take from the available ones. Zero in every stored row.
    #[serde(skip)]
    taken_units: i64,
    /// Units that pending grants take from the room below [`ON_HAND_UNITS_MAX`]. Zero in every
    /// stored row.
    #[serde(skip)]
    coming_units: i64,
}

impl Sku {
    /// Returns the units that can still be reserved.
    pub fn available_units(&self) -> u64 {
        let held = i128::from(self.on_hand_units) - i128::from(self.reserved_units);
        whole(held - i128::from(self.taken_units))
    }

    /// Returns the units on hand after adding `more`, including units that pending grants will add.
    fn would_hold_units(&self, more: i64) -> u64 {
        whole(i128::from(self.on_hand_units) + i128::from(self.coming_units) + i128::from(more))
    }

    /// Checks that `received + adjusted = on_hand + shipped` and `reserved ≤ on_hand`.
    pub fn conserved(&self) -> bool {
        let came = i128::from(self.received_units) + i128::from(self.adjusted_units);
        let went = i128::from(self.on_hand_units) + i128::from(self.shipped_units);
        came == went && self.reserved_units <= self.on_hand_units
    }
}

/// Clamps a sum to the range of `u64`.
fn whole(units: i128) -> u64 {
    u64::try_from(units.max(0)).unwrap_or(u64::MAX)
}

#[derive(Clone, Debug, PartialEq)]
pub enum SkuCommand {
    /// Uses the terms for an order that reserves no units. The SKU must be sellable.
    Use,
    /// Reserves units for an order. The SKU must be sellable.
    Reserve { order: OrderId, quantity: u32 },
    /// Reserves units even if the SKU is not sellable: components of bundles, and units that were
    /// sold before they were in stock.
    ReserveAny {
        order: OrderId,
        quantity: u32,
        /// Units that must stay available, because earlier orders wait for them.
        leaving: u64,
    },
    /// Releases units that were reserved for an order.
    Release { order: OrderId, quantity: u32 },
    /// Removes reserved units from the warehouse.
    Ship { order: OrderId, quantity: u32 },
    /// Adds delivered units.
    Receive { quantity: u32, reason: String },
    /// Corrects the number of units on hand.
    Adjust {
        /// Units to add or, if negative, to subtract; not zero.
        delta: i64,
        reason: String,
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
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub enum SkuEvent {
    Created {
        terms: Arc<SkuTerms>,
        id: SkuId,
    },
    /// The terms changed.
    Changed {
        terms: Arc<SkuTerms>,
    },
    /// Units were delivered.
    Received {
        quantity: u32,
        reason: String,
    },
    /// The number of units on hand was corrected.
    Adjusted {
        /// Units that were added or, if negative, subtracted.
        delta: i64,
        reason: String,
    },
    /// Units were reserved for an order.
    Reserved {
        order: OrderId,
        quantity: u32,
    },
    /// Reserved units became available again.
    Released {
        order: OrderId,
        quantity: u32,
    },
    /// Reserved units left the warehouse.
    Shipped {
        order: OrderId,
        quantity: u32,
    },
}

/// Reasons for refusing a command, in order of precedence.
#[derive(Clone, Debug, PartialEq)]
pub enum SkuRefusal {
    NotFound,
    NotSellable,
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
    /// The units on hand would exceed [`ON_HAND_UNITS_MAX`].
    TooMany {
        /// Units that would be on hand.
        would_hold: u64,
    },
}

impl Entity for Sku {
    const KIND: Kind = Kind::Sku;
    type Command = SkuCommand;
    type Event = SkuEvent;
    type Terms = Arc<SkuTerms>;
    type Refusal = SkuRefusal;
    type Extension = ();

    fn commutes(command: &SkuCommand) -> bool {
        !matches!(command, SkuCommand::Change { .. })
    }

    fn decide(state: Option<&Self>, command: &SkuCommand) -> Result<Vec<SkuEvent>, SkuRefusal> {
        let sku = state.ok_or(SkuRefusal::NotFound)?;
        match command {
            SkuCommand::Use | SkuCommand::Reserve { .. } if !sku.terms.sellable => Err(SkuRefusal::NotSellable),
            SkuCommand::Use => Ok(Vec::new()),
            SkuCommand::Reserve { order, quantity } | SkuCommand::ReserveAny { order, quantity, .. } => {
                let leaving = if let SkuCommand::ReserveAny { leaving, .. } = command { *leaving } else { 0 };
                let (requested, available) = (u64::from(*quantity), sku.available_units().saturating_sub(leaving));
                if requested > available {
                    return Err(SkuRefusal::Short { requested, available });
                }
                Ok(vec![SkuEvent::Reserved { order: *order, quantity: *quantity }])
            }
            SkuCommand::Release { order, quantity } => {
                Ok(vec![SkuEvent::Released { order: *order, quantity: *quantity }])
            }
            SkuCommand::Ship { order, quantity } => Ok(vec![SkuEvent::Shipped { order: *order, quantity: *quantity }]),
            SkuCommand::Receive { quantity, reason } => {
                let would_hold = sku.would_hold_units(i64::from(*quantity));
                if would_hold > ON_HAND_UNITS_MAX {
                    return Err(SkuRefusal::TooMany { would_hold });
                }
                Ok(vec![SkuEvent::Received { quantity: *quantity, reason: reason.clone() }])
            }
            SkuCommand::Adjust { delta, reason } => {
                let available = sku.available_units();
                if *delta < 0 && delta.unsigned_abs() > available {
                    return Err(SkuRefusal::Short { requested: delta.unsigned_abs(), available });
                }
                let would_hold = sku.would_hold_units(*delta);
                if *delta > 0 && would_hold > ON_HAND_UNITS_MAX {
                    return Err(SkuRefusal::TooMany { would_hold });
                }
                Ok(vec![SkuEvent::Adjusted { delta: *delta, reason: reason.clone() }])
            }
            SkuCommand::Change { expected_version, price, name, sellable } => {
                if *expected_version != sku.version {
                    // The client must see the stored state, without the quantities of pending
                    // grants.
                    let current = Box::new(Self { taken_units: 0, coming_units: 0, ..sku.clone() });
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
                if terms == *sku.terms {
                    return Ok(Vec::new());
                }
                Ok(vec![SkuEvent::Changed { terms: Arc::new(terms) }])
            }
        }
    }

    fn evolve(state: &mut Option<Self>, event: &SkuEvent, at: At) -> Result<(), Impossible> {
        if let SkuEvent::Created { terms, id } = event {
            if state.is_some() {
                return Err(Impossible::because(format!("{id} created twice")));
            }
            *state = Some(Self {
                id: *id,
                terms: Arc::clone(terms),
                on_hand_units: 0,
                reserved_units: 0,
                received_units: 0,
                adjusted_units: 0,
                shipped_units: 0,
                version: 1,
                stock_version: 0,
                index: at.index,
                created_ms: at.time_ms,
                updated_ms: at.time_ms,
                taken_units: 0,
                coming_units: 0,
            });
            return Ok(());
        }
        let sku = state.as_mut().ok_or_else(|| Impossible::because("an event for a SKU that was never created"))?;
        let mut next = sku.clone();
        let impossible = || {
            Impossible::because(format!(
                "{event:?} with on_hand {}, reserved {}",
                sku.on_hand_units, sku.reserved_units
            ))
        };
        // Every operation is checked: an event that overflows must be refused by every node, not
        // abort every node.
        match event {
            SkuEvent::Created { .. } => return Err(impossible()),
            SkuEvent::Changed { terms } => {
                next.terms = Arc::clone(terms);
                next.version += 1;
                next.updated_ms = at.time_ms;
            }
            SkuEvent::Received { quantity, .. } => {
                let quantity = u64::from(*quantity);
                next.on_hand_units = sku.on_hand_units.checked_add(quantity).ok_or_else(impossible)?;
                next.received_units = sku.received_units.checked_add(quantity).ok_or_else(impossible)?;
            }
            SkuEvent::Adjusted { delta, .. } => {
                next.on_hand_units = sku.on_hand_units.checked_add_signed(*delta).ok_or_else(impossible)?;
                next.adjusted_units = sku.adjusted_units.checked_add(*delta).ok_or_else(impossible)?;
            }
            SkuEvent::Reserved { quantity, .. } => {
                next.reserved_units = sku.reserved_units.checked_add(u64::from(*quantity)).ok_or_else(impossible)?;
            }
            SkuEvent::Released { quantity, .. } => {
                next.reserved_units = sku.reserved_units.checked_sub(u64::from(*quantity)).ok_or_else(impossible)?;
            }
            SkuEvent::Shipped { quantity, .. } => {
                let quantity = u64::from(*quantity);
                next.reserved_units = sku.reserved_units.checked_sub(quantity).ok_or_else(impossible)?;
                next.on_hand_units = sku.on_hand_units.checked_sub(quantity).ok_or_else(impossible)?;
                next.shipped_units = sku.shipped_units.checked_add(quantity).ok_or_else(impossible)?;
            }
        }
        if next.reserved_units > next.on_hand_units {
            return Err(impossible());
        }
        if !matches!(event, SkuEvent::Changed { .. }) {
            next.stock_version += 1;
        }
        next.index = at.index;
        *sku = next;
        Ok(())
    }

    fn take(&mut self, event: &SkuEvent) {
        match event {
            SkuEvent::Reserved { quantity, .. } => self.taken_units += i64::from(*quantity),
            SkuEvent::Adjusted { delta, .. } if *delta < 0 => self.taken_units -= delta,
            SkuEvent::Received { quantity, .. } => self.coming_units += i64::from(*quantity),
            SkuEvent::Adjusted { delta, .. } => self.coming_units += delta,
            _ => {}
        }
    }

    fn give(&mut self, event: &SkuEvent) {
        match event {
            SkuEvent::Received { quantity, .. } | SkuEvent::Released { quantity, .. } => {
                self.taken_units -= i64::from(*quantity);
            }
            SkuEvent::Adjusted { delta, .. } if *delta > 0 => self.taken_units -= delta,
            SkuEvent::Adjusted { delta, .. } => self.coming_units += delta,
            SkuEvent::Shipped { quantity, .. } => self.coming_units -= i64::from(*quantity),
            _ => {}
        }
    }

    fn terms(state: Option<&Self>) -> Option<Arc<SkuTerms>> {
        state.map(|sku| Arc::clone(&sku.terms))
    }

    fn index(&self) -> u64 {
        self.index
    }
}
