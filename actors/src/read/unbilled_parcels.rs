//! Parcels of a sale that has no shipping method because nothing in it needed shipping: its gifts,
//! and the goods for which it is exchanged.

use std::sync::Arc;

use agora_domain::{
    Money, Order,
    address::Address,
    aftersales::Aftersale,
    pricing::{Article, RuleSet},
};
use agora_storage::Result;

use super::ReadView;

/// The result of sending such a parcel to another address.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum ParcelMove {
    Harmless,
    HigherFee,
    NotDeliverable,
}

impl ReadView {
    /// Whether an exchange leads to a parcel that costs a fee, or that no method delivers. `orders` are
    /// the order of the case and its originals.
    pub(super) fn adds_unbilled_parcel(
        &self,
        case: &Aftersale,
        orders: &[Arc<Order>],
        rules: &RuleSet,
    ) -> Result<bool> {
        let mut goods = Vec::new();
        for line in &case.lines {
            let Some(new) = line.exchange.as_ref().filter(|new| new.sku_id != line.sku_id) else { continue };
            goods.extend(self.stored_article(new.sku_id)?.map(|article| (article, line.quantity)));
        }
        let Some(sale) = orders.last().filter(|_| has_parcel(&goods)) else { return Ok(false) };
        Ok(self.is_sold_without_parcel(sale)? && fee_minor(rules, &goods, sale, orders[0].address()) != Some(0))
    }

    /// Returns the fee for sending the gifts of such a sale, or 0 if no method charges for it.
    pub fn gift_parcel_minor(&self, sale: &Order, rules: &RuleSet) -> Result<Option<i64>> {
        let mut gifts = Vec::new();
        for line in sale.bill().into_iter().flat_map(|bill| &bill.lines).filter(|line| line.gift) {
            gifts.extend(self.stored_article(line.sku)?.map(|article| (article, line.quantity)));
        }
        let is_unbilled = has_parcel(&gifts) && self.is_sold_without_parcel(sale)?;
        Ok(is_unbilled.then(|| fee_minor(rules, &gifts, sale, sale.address()).unwrap_or(0)))
    }

    /// Judges only the parcels of this module. Moving any other order is harmless here.
    pub(crate) fn unbilled_parcel_move(&self, order: &Order, to: &Address, rules: &RuleSet) -> Result<ParcelMove> {
        let originals = order.replaces().map_or(Ok(Vec::new()), |case| self.order_with_originals(case.order))?;
        let sale = originals.last().map_or(order, Arc::as_ref);
        // Staff may have accepted a place that no method serves, and the buyer can still correct the street.
        let stays = order.address().is_some_and(|old| {
            old.country == to.country && old.region == to.region && rules.has_same_zones(old.place(), to.place())
        });
        if stays || !self.is_sold_without_parcel(sale)? {
            return Ok(ParcelMove::Harmless);
        }
        let mut goods = Vec::new();
        for line in order.lines.iter() {
            goods.extend(self.stored_article(line.sku)?.map(|article| (article, line.quantity)));
        }
        if !has_parcel(&goods) {
            return Ok(ParcelMove::Harmless);
        }
        let [old, new] = [order.address(), Some(to)].map(|address| fee_minor(rules, &goods, sale, address));
        Ok(match (old, new) {
            (_, None) => ParcelMove::NotDeliverable,
            // A gift costs no fee anywhere, whereas staff have approved an exchange for its address.
            (Some(old), Some(new)) if new > old && order.replaces().is_some() => ParcelMove::HigherFee,
            (_, Some(_)) => ParcelMove::Harmless,
        })
    }

    fn is_sold_without_parcel(&self, sale: &Order) -> Result<bool> {
        Ok(sale.bill().is_none_or(|bill| bill.shipping.is_none())
            && !has_parcel(&self.purchased_articles(sale, false, |_| 0)?))
    }

    /// With `weighs_contents`, a bundle weighs at least as much as its components. `omitted` returns the
    /// units of a line that do not count.
    ///
    /// # Errors
    /// Storage errors.
    pub fn purchased_articles(
        &self,
        order: &Order,
        weighs_contents: bool,
        omitted: impl Fn(u32) -> u32,
    ) -> Result<Vec<(Article, u32)>> {
        let bundles = order.bundles();
        let mut lines = Vec::new();
        for (line_id, line) in (1_u32..).zip(order.lines.iter()) {
            let is_gift = order.bill().is_some_and(|bill| bill.lines[line_id as usize - 1].gift);
            let Some(mut article) = self.stored_article(line.sku)?.filter(|_| !is_gift) else { continue };
            if let Some(policy) = bundles.get(&line.sku).filter(|_| weighs_contents) {
                let mut contents_g = 0_u32;
                for component in &policy.bundle {
                    let unit_g = self.stored_article(component.sku_id)?.map_or(0, |one| one.facts.weight_g);
                    contents_g = contents_g.saturating_add(unit_g.saturating_mul(component.quantity));
                }
                let facts = Arc::make_mut(&mut article.facts);
                facts.weight_g = facts.weight_g.max(contents_g);
            }
            lines.push((article, line.quantity.saturating_sub(omitted(line_id))));
        }
        Ok(lines)
    }
}

fn has_parcel(goods: &[(Article, u32)]) -> bool {
    goods.iter().any(|(article, _)| article.needs_shipping())
}

/// Returns the lowest fee, or `None` if no method serves the address. Nothing counts towards free
/// shipping, because no refund of such a sale notices a lost threshold.
fn fee_minor(rules: &RuleSet, goods: &[(Article, u32)], sale: &Order, to: Option<&Address>) -> Option<i64> {
    let place = to.map_or((rules.trade.country.as_str(), None, ""), Address::place);
    let counted = Money::new(0, sale.total.currency);
    rules.delivers_to(Some(place)).then(|| rules.delivery_fee_minor(None, goods, counted, place).unwrap_or(0))
}
