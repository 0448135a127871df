//! The reasons for the price of one unit, from a quote.
//!
//! Discounts on the order as a whole are named but not deducted, because a second unit would not get
//! them again.

use std::sync::Arc;

use agora_actors::{GuestPricing, QuoteOptions, ReadView, Shop, ShopRules};
use agora_api_base::{request::cursor::now_ms, response::problem::ApiResult};
use agora_domain::{
    Money, SkuId,
    pricing::{AppliedPromotion, BillPresale, FlashSale, Priced, PromotionStage, RejectionReason},
    purchase::Purchase,
    quota::QuotaKey,
};

/// The effect of the pricing rules on one SKU.
#[derive(Clone, Debug, Default)]
pub struct GuestOffer {
    /// The SKU's own price, if guests pay less.
    pub regular_price: Option<Money>,
    /// Names of the promotions that the price includes.
    pub included: Vec<String>,
    /// Names of promotions that apply in the cart, or with more items.
    pub further: Vec<String>,
    /// A running sale, and its remaining units.
    pub flash_sale: Option<(Arc<FlashSale>, u64)>,
    pub presale: Option<BillPresale>,
    pub is_before_tax: bool,
}

/// The rules at the time at which a page is made.
pub struct GuestOffers {
    pub rules: Arc<ShopRules>,
    pub pricing: GuestPricing,
    shop: Shop,
    options: QuoteOptions,
}

impl GuestOffers {
    pub fn new(shop: &Shop, rows: &ReadView) -> ApiResult<Self> {
        let rules = shop.rules()?;
        let options = QuoteOptions { now_ms: now_ms(), simulation: None, for_visitor: false };
        let pricing = GuestPricing::new(Arc::clone(&rules), rows, options.now_ms)?;
        Ok(Self { rules, pricing, shop: shop.clone(), options })
    }

    /// Returns the reasons for the `price` of a SKU. `None` if there are no rules, or it cannot be priced.
    pub fn explain(&self, rows: &ReadView, sku: SkuId, price: Money) -> ApiResult<Option<GuestOffer>> {
        if self.rules.pricing.have_no_effect_at(self.options.now_ms) {
            return Ok(None);
        }
        let purchase = Purchase { items: vec![(sku, 1)], ..Purchase::default() };
        let quote = self.shop.quote(rows, &purchase, &self.options)?;
        let Ok(Priced { bill, rejected, .. }) = quote.map(|quote| quote.priced) else { return Ok(None) };
        let Some(line) = bill.lines.first() else { return Ok(None) };
        let (included, further): (Vec<_>, Vec<_>) = bill.promotions.iter().partition(|one| self.is_on_items(one));
        let within_reach = rejected
            .into_iter()
            .filter(|rule| matches!(rule.reason, RejectionReason::MinSpend | RejectionReason::MinQuantity))
            .filter_map(|rule| rule.name);

        let left = |limit: u64, quota| rows.quota_used(quota).map(|used| limit.saturating_sub(used));
        let sale = included.iter().find_map(|one| self.rules.pricing.set().flash_sales.get_key_value(&one.id));
        let sale = sale.map(|(id, sale)| left(sale.quota, QuotaKey::Uses(*id)).map(|units| (Arc::clone(sale), units)));
        let offer = GuestOffer {
            regular_price: (price.minor < line.list_price_minor)
                .then(|| Money::new(line.list_price_minor, bill.currency)),
            included: included.iter().map(|one| one.name.clone()).collect(),
            further: further.iter().map(|one| one.name.clone()).chain(within_reach).collect(),
            flash_sale: sale.transpose()?,
            presale: bill.presale,
            is_before_tax: !bill.settings.prices_include_tax,
        };
        Ok(Some(offer))
    }

    fn is_on_items(&self, applied: &AppliedPromotion) -> bool {
        let promotion = self.rules.pricing.set().promotions.get(&applied.id);
        applied.is_flash_sale || promotion.is_some_and(|promotion| promotion.stage() <= PromotionStage::Item)
    }
}
