//! What an order records of its [shortfalls](crate::aftersales::Shortfall).
//!
//! Every change of a shortfall adds a step to its order. So a flow that holds the order finds all of them in the rows.

use super::{
    hold_reason::{ShortfallMark, ShortfallSource},
    parts::Part,
    state::Order,
};
use crate::id::Uid;

impl Order {
    pub fn open_shortfalls(&self) -> Vec<ShortfallMark> {
        let mut open: Vec<ShortfallMark> = Vec::new();
        for (_, part) in &self.parts {
            if let Part::Shortfall(mark) = part {
                open.retain(|earlier| earlier.source != mark.source);
                open.extend(mark.is_open.then_some(*mark));
            }
        }
        open
    }

    /// Returns the shortfalls that staff have accepted or caused, oldest first.
    pub fn accepted(&self) -> impl Iterator<Item = (ShortfallSource, i64)> {
        self.parts.iter().filter_map(|(_, part)| match *part {
            Part::Accepted { source, minor } => Some((source, minor)),
            _ => None,
        })
    }

    pub fn accepted_minor(&self) -> i64 {
        self.accepted().map(|(_, minor)| minor).fold(0, i64::saturating_add)
    }

    pub fn accepted_minor_of(&self, source: ShortfallSource) -> i64 {
        self.accepted().filter(|(own, _)| *own == source).map(|(_, minor)| minor).fold(0, i64::saturating_add)
    }

    /// Whether staff have accepted that a gift card with disputed money pays the order.
    pub fn has_accepted_card(&self) -> bool {
        self.accepted().any(|(source, _)| matches!(source, ShortfallSource::GiftCard(_)))
    }

    /// Whether the money for a card that the order has sold, or was refunded to, may be taken back.
    pub fn puts_in_doubt(&self, card: Uid) -> bool {
        let is_of_other_card =
            |mark: &ShortfallMark| matches!(mark.source, ShortfallSource::GiftCard(id) if id != card);
        self.blocking_reversal().is_some() || self.open_shortfalls().iter().any(is_of_other_card)
    }

    /// Whether one of its payments has ever had a reversal, or the purchase of a gift card that has paid it.
    pub fn has_reversed_money(&self) -> bool {
        self.parts.iter().any(|(_, part)| {
            matches!(
                part,
                Part::Reversal(_) | Part::Shortfall(ShortfallMark { source: ShortfallSource::GiftCard(_), .. })
            )
        })
    }
}
