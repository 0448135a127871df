//! The terms of applied promotions that a refund or a cancellation needs besides the bill.
//!
//! Orders store them from feature level 8, so these structs must never change.

use serde::{Deserialize, Serialize};

#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct PromotionTerms {
    /// Line id and value per unit of the gifts whose value is not their price.
    pub gift_values: Vec<(u32, i64)>,
    /// The offers whose discount is on the discounted lines alone, each with its position in
    /// [`super::Bill::promotions`].
    pub unit_offers: Vec<(u32, UnitOffer)>,
    /// Positions of the promotions whose quota and budget a cancellation returns.
    pub released_on_cancel: Vec<u32>,
}

impl PromotionTerms {
    /// Returns the value per unit of a gift, unless that is its price.
    pub fn gift_value_minor(&self, line_id: u32) -> Option<i64> {
        self.gift_values.iter().find_map(|&(id, value_minor)| (id == line_id).then_some(value_minor))
    }
}

/// "Buy X, get Y" for the lines of one order.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct UnitOffer {
    pub buy_quantity: u32,
    pub get_quantity: u32,
    pub times_max: Option<u32>,
    /// With `min_minor`, the least that the units without the discounted ones must reach.
    pub min_quantity: u32,
    pub min_minor: i64,
    /// One for each of [`super::AppliedPromotion::line_ids`].
    pub lines: Vec<UnitOfferLine>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct UnitOfferLine {
    pub quantity: u32,
    /// Whether its units can count as bought.
    pub can_buy: bool,
    /// Whether its units can be discounted.
    pub can_get: bool,
    /// The cost of the line before the offer.
    pub total_minor: i64,
    /// The amount with which the line counts towards minimums.
    pub counted_minor: i64,
}
