//! Buy X, get Y: which units are discounted.
//!
//! Units of equal cost are counted in groups, so the work does not grow with the quantities.

use super::{
    arithmetic::{percentage, unit_shares},
    eligibility::Obstacle,
    worksheet::Worksheet,
};
use crate::pricing::{
    reason::RejectionReason,
    rules::promotion::{Promotion, WHOLE_BPS},
};

/// Units that can be discounted. Groups sort by cost.
#[derive(PartialEq, Eq, PartialOrd, Ord)]
struct UnitGroup {
    cost_minor: i64,
    /// Whether they can count as bought instead.
    is_in_both_scopes: bool,
    units: i64,
}

impl<'a> Worksheet<'a> {
    /// Returns the discount on the cheapest units that leave enough bought ones.
    pub fn buy_x_get_y(&self, promotion: &Promotion, lines: &[usize]) -> Result<i64, Obstacle<'a>> {
        let scopes = [&promotion.scope, promotion.get_scope.as_ref().unwrap_or(&promotion.scope)];
        let (mut only_buy, mut only_get, mut both) = (0, 0, 0);
        let mut groups = Vec::new();
        for line in lines {
            let (article, quantity) = &self.basket.lines[*line];
            let [can_buy, can_get] = scopes.map(|scope| scope.covers(Some(article.sku), &article.facts.categories));
            let count: &mut i64 = match (can_buy, can_get) {
                (true, true) => &mut both,
                (true, false) => &mut only_buy,
                (false, _) => &mut only_get,
            };
            *count += i64::from(*quantity);
            if can_get {
                let group = |(cost_minor, units)| UnitGroup { cost_minor, is_in_both_scopes: can_buy, units };
                groups.extend(unit_shares(self.totals[*line], *quantity).map(group));
            }
        }
        let [x, y] = [promotion.buy_quantity, promotion.get_quantity].map(|units| i64::from(units.unwrap_or(1).max(1)));
        let times = promotion
            .times_max
            .map_or(i64::MAX, i64::from)
            .min((only_buy + both) / x)
            .min((only_get + both) / y)
            .min((only_buy + only_get + both) / (x + y));
        if times == 0 {
            let have = (only_buy.min(x) + only_get.min(y) + both).min(x + y);
            return Err(Obstacle::Minimum { reason: RejectionReason::MinQuantity, needed: x + y, have });
        }
        let cost = cost_of_cheapest(groups, times * y, only_buy + both - times * x);
        Ok(percentage(cost, promotion.get_off_bps.unwrap_or(WHOLE_BPS), self.bill.settings.rounding))
    }
}

/// Returns the cost of the `wanted` cheapest units, of which at most `spare` are in both scopes.
fn cost_of_cheapest(mut groups: Vec<UnitGroup>, mut wanted: i64, mut spare: i64) -> i64 {
    groups.sort_unstable();
    let mut cost = 0;
    for group in groups {
        let mut taken = group.units.min(wanted);
        if group.is_in_both_scopes {
            taken = taken.min(spare);
            spare -= taken;
        }
        wanted -= taken;
        cost += taken * group.cost_minor;
    }
    cost
}
