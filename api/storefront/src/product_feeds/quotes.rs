//! Finds the regular price, the tax and the presale of variants with few quotes. One for each variant would
//! take more than a third of a feed's time.

use agora_api_base::response::problem::ApiResult;
use agora_domain::catalogue::Handling;

use crate::{
    offers::ShownOffer,
    rows::{ShownProduct, StoreRows},
};

/// A product's tax class and a variant's handling, which decide the rate.
type TaxedAs = (Option<String>, Handling);

/// The first quote of each rate within one part of a feed.
#[derive(Default)]
pub struct FeedQuotes(Vec<(TaxedAs, ShownOffer)>);

impl FeedQuotes {
    pub fn explain(&mut self, rows: &StoreRows, product: &mut ShownProduct) -> ApiResult<()> {
        for variant in &mut product.variants {
            let Some(basis) = variant.basis else { continue };
            let taxed_as = (product.content.tax_class.clone(), variant.handling);
            let is_plain = !variant.is_presale && !rows.offers.rules.policies.contains_key(&variant.sku_id);

            if is_plain && let Some((_, first)) = self.0.iter().find(|(known, _)| *known == taxed_as) {
                variant.offer.is_before_tax = first.is_before_tax;
                variant.offer.tax = first.tax;
                variant.offer.regular_price = (variant.price.minor < basis.own_price.minor).then_some(basis.own_price);
            } else if let Some(offer) = rows.offers.explain(rows.view(), variant.sku_id, variant.price)? {
                self.0.extend(is_plain.then(|| (taxed_as, offer.clone())));
                variant.offer = offer;
            }
            rows.offers.compare(rows.view(), &basis, variant.price, &mut variant.offer)?;
        }
        Ok(())
    }
}
