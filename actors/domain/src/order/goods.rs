//! The records of an order's parcels and after-sales cases. Rows contain them, so the structs must
//! never change. Lists of lines are in ascending order of their ids, each once.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::{
    id::{OrderId, SkuId, Uid},
    sku::LocationId,
};

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct LineUnits {
    /// Position of the line in its order, from 1.
    pub line_id: u32,
    pub quantity: u32,
}

impl LineUnits {
    /// Numbers the quantities of all lines, and leaves out those that are 0.
    pub(super) fn list(quantities: impl IntoIterator<Item = u32>) -> Vec<Self> {
        let lines = quantities.into_iter().zip(1..).map(|(quantity, line_id)| Self { line_id, quantity });
        lines.filter(|line| line.quantity > 0).collect()
    }
}

/// Goods that have left one location together.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Parcel {
    pub shipment: Uid,
    pub location: LocationId,
    pub lines: Vec<LineUnits>,
    /// The stock behind the lines, with bundles as their components.
    pub units: Vec<(SkuId, u32)>,
}

/// The unshipped units in a refund of a partly shipped order.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Withdrawn {
    pub lines: Vec<LineUnits>,
    /// Stock that is released. Empty if the refund ends the sale, which releases everything.
    pub units: Vec<(SkuId, u32)>,
}

/// The units that an after-sales case has. Nothing else can ship, refund or cancel them.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct CaseHold {
    /// The id of the case, or a [`Self::split_key`].
    pub case: Uid,
    /// An open case pauses the order's timers. A closed one keeps only units that were exchanged.
    pub is_open: bool,
    /// Whether all of the units have been shipped. Otherwise none has.
    pub is_shipped: bool,
    /// In a closed case, further entries without units follow, for money that belongs to no unit.
    pub lines: Vec<CaseUnits>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct CaseUnits {
    pub line_id: u32,
    pub quantity: u32,
    /// The money of exchanged units that has paid for their replacement.
    pub carried_minor: i64,
}

impl CaseHold {
    /// Returns the key of a hold that is split off that of an exchange, for the units that a later
    /// `replacement` has taken over. No id has its highest bit set.
    pub fn split_key(replacement: OrderId) -> Uid {
        Uid(!replacement.0.0)
    }

    pub fn is_split(&self) -> bool {
        self.case.0.leading_zeros() == 0
    }

    pub fn units(&self) -> Vec<LineUnits> {
        self.lines.iter().map(|&CaseUnits { line_id, quantity, .. }| LineUnits { line_id, quantity }).collect()
    }
}

/// The exchange for which an order is the replacement.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Replaces {
    pub case: Uid,
    pub order: OrderId,
}
