//! Gifts: lines of their own, priced like any other and discounted in full.

use super::{eligibility::Obstacle, tax_sheet::TaxedLine, worksheet::Worksheet};
use crate::pricing::{
    bill::{BillLine, GiftCondition},
    reason::RejectionReason,
    rules::promotion::{Gift, Promotion},
};

impl<'a> Worksheet<'a> {
    /// Returns the lines of all gifts of a promotion, or the reason why one of them cannot be given.
    pub fn gifts(&self, promotion: &Promotion) -> Result<Vec<TaxedLine>, Obstacle<'a>> {
        let mut lines: Vec<TaxedLine> = Vec::with_capacity(promotion.gifts.len());
        for &Gift { sku_id, quantity, .. } in &promotion.gifts {
            let earlier = self.bill.lines.iter().chain(lines.iter().map(|one| &one.line)).filter(|line| line.gift);
            let earlier: Vec<_> = earlier.map(|line| (line.sku, line.quantity)).collect();
            let in_stock = self.availability.gift(sku_id, &earlier).filter(|(_, left)| *left >= u64::from(quantity));
            let (article, _) =
                in_stock.filter(|(article, _)| !article.is_gift_card()).ok_or(Obstacle::MissingGift(sku_id))?;
            let has_no_carrier = article.needs_shipping() && !self.can_send_gifts();
            if has_no_carrier || self.availability.bars_gift(sku_id, self.basket, &self.bill) {
                return Err(RejectionReason::GiftNotDeliverable.into());
            }
            let mut agreed = self.basket.agreed.iter().flat_map(|agreed| &agreed.gifts);
            let agreed = agreed.find(|gift| gift.sku == sku_id && gift.quantity == quantity).cloned();
            let line = agreed.or_else(|| self.line_of(&article, quantity)).ok_or(RejectionReason::WrongCurrency)?;
            lines.push(self.taxed(BillLine { gift: true, ..line }, &article, None));
        }
        Ok(lines)
    }

    /// Gifts travel with purchased goods, whose shipping method decides where they can go.
    fn can_send_gifts(&self) -> bool {
        let place = self.basket.country.is_some().then(|| self.place());
        self.has_parcel() || self.rules.set().delivers_to(place)
    }

    pub fn gift_condition(&self, promotion: &Promotion, lines: &[usize]) -> Option<GiftCondition> {
        (promotion.gift_is_kept != Some(true)).then(|| GiftCondition {
            min_quantity: promotion.min_quantity.unwrap_or(1),
            min_minor: promotion.min_minor,
            amounts: lines.iter().map(|line| self.counted_for(promotion)[*line]).collect(),
        })
    }
}
