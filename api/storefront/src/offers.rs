//! The reasons for the price of one unit, and a customer's own price, from a quote.
//!
//! Discounts on the order as a whole are named but not deducted, because a second unit would not get
//! them again.

use std::sync::Arc;

use agora_actors::{GuestPricing, QuoteOptions, ReadView, Shop, ShopRules};
use agora_api_base::{
    response::problem::ApiResult,
    shared::prior_prices::{OfferedPrice, PriorPrices},
};
use agora_domain::{
    AccountId, Money, SkuId, Uid,
    catalogue::{CompareAtKind, ContentMeasure, ProductVariant},
    pricing::{AppliedPromotion, BillPresale, BillSettings, FlashSale, Priced, PromotionStage, RejectionReason},
    purchase::Purchase,
    quota::QuotaKey,
};

/// The effect of the pricing rules on one SKU.
#[derive(Clone, Debug, Default)]
pub struct ShownOffer {
    /// The price that is crossed out.
    pub regular_price: Option<Money>,
    /// Present if `regular_price` is the lowest price of this number of days.
    pub prior_price_days: Option<u16>,
    pub recommended_price: Option<Money>,
    /// Whether the law forbids to present the price as a reduction.
    pub is_unannounced: bool,
    /// Names of the promotions that the price includes.
    pub included: Vec<String>,
    /// Names of further ones in the price, which must not be shown.
    pub unannounced: Vec<String>,
    /// Names of promotions that apply in the cart, or with more items.
    pub further: Vec<String>,
    /// A running sale with its id, and its remaining units.
    pub flash_sale: Option<(Uid, Arc<FlashSale>, u64)>,
    pub presale: Option<BillPresale>,
    pub is_before_tax: bool,
    /// The rate in the shop's country in parts per million, and how it is applied.
    pub tax: Option<(u32, BillSettings)>,
}

/// What the price of a variant is compared with.
#[derive(Clone, Copy, Debug)]
pub struct PriceBasis {
    of_guest: OfferedPrice,
    /// The price of the SKU, before lists and promotions.
    pub own_price: Money,
    /// The content, and the quantity whose price is shown.
    pub measures: Option<(ContentMeasure, ContentMeasure)>,
}

/// The rules at the time at which a page is made.
pub struct ShownOffers {
    pub rules: Arc<ShopRules>,
    pub pricing: GuestPricing,
    /// `None` for a guest.
    pub customer: Option<AccountId>,
    /// Whether the shop has prices for levels or tiers. False for a customer who has neither.
    pub has_member_prices: bool,
    prior: Option<PriorPrices>,
    shop: Shop,
    options: QuoteOptions,
}

impl ShownOffers {
    pub fn new(shop: &Shop, rows: &ReadView, customer: Option<AccountId>) -> ApiResult<Self> {
        let rules = shop.rules()?;
        let options = QuoteOptions { now_ms: shop.now_ms(), simulation: None, for_visitor: false };
        let pricing = GuestPricing::new(Arc::clone(&rules), rows, options.now_ms)?;
        let mut has_member_prices = rules.pricing.have_member_prices();
        if has_member_prices && let Some(account) = customer {
            has_member_prices =
                rows.customer_level(&rules, account)?.is_some() || rows.agent_tier(&rules, account)?.is_some();
        }
        let prior =
            rules.consumer.prior_price_days.map(|days| PriorPrices::new(rows, days, options.now_ms)).transpose()?;
        Ok(Self { rules, pricing, customer, has_member_prices, prior, shop: shop.clone(), options })
    }

    /// `price` is that for a guest, and `product_index` the log index of the product's last change.
    pub fn basis(&self, variant: &ProductVariant, own_price: Money, price: Money, product_index: u64) -> PriceBasis {
        PriceBasis {
            of_guest: OfferedPrice::new(variant, price, product_index),
            own_price,
            measures: variant.measures(self.rules.consumer.unit_prices),
        }
    }

    /// Decides what an [explained](Self::explain) `price` is compared with. The result depends on the
    /// history of prices, so it must not be kept.
    pub fn compare(&self, rows: &ReadView, basis: &PriceBasis, price: Money, offer: &mut ShownOffer) -> ApiResult<()> {
        let is_higher = |other: &Money| other.currency == price.currency && other.minor > price.minor;
        let OfferedPrice { price: of_guest, compare_at_minor, compare_at_kind, .. } = basis.of_guest;
        let compare_at = compare_at_minor.map(|minor| Money::new(minor, of_guest.currency)).filter(is_higher);
        let is_recommended = compare_at_kind == Some(CompareAtKind::Recommended);
        offer.recommended_price = compare_at.filter(|_| is_recommended);

        let own_price = offer.regular_price;
        let Some(prior) = &self.prior else {
            let former = compare_at.filter(|_| !is_recommended);
            offer.regular_price = own_price.into_iter().chain(former).max_by_key(|one| one.minor);
            return Ok(());
        };

        let has_former_price = compare_at.is_some() && compare_at_kind == Some(CompareAtKind::Prior);
        if own_price.is_some() || has_former_price {
            offer.regular_price = prior.of(rows, basis.of_guest, price.minor)?.filter(is_higher);
            // A member may have paid less in these days.
            offer.prior_price_days = (offer.regular_price.is_some() && price == of_guest).then_some(prior.days);
        }

        // A name such as "20% off" is true only of the SKU's own price: judgment C-330/23.
        if offer.regular_price != own_price {
            offer.unannounced = std::mem::take(&mut offer.included);
        }
        offer.is_unannounced = offer.regular_price.is_none();
        Ok(())
    }

    /// Prices one unit. `None` if there are no rules, or it cannot be priced.
    fn quote(&self, rows: &ReadView, sku: SkuId) -> ApiResult<Option<Priced>> {
        if self.rules.pricing.have_no_effect_at(self.options.now_ms) {
            return Ok(None);
        }
        let purchase = Purchase { account: self.customer, items: vec![(sku, 1)], ..Purchase::default() };
        Ok(self.shop.quote(rows, &purchase, &self.options)?.ok().map(|quote| quote.priced))
    }

    /// Returns the customer's price, and whether it is that of a presale. `None` if that of guests applies.
    pub fn own_price(&self, rows: &ReadView, sku: SkuId) -> ApiResult<Option<(Money, bool)>> {
        if self.customer.is_none() {
            return Ok(None);
        }
        let Some(Priced { bill, .. }) = self.quote(rows, sku)? else { return Ok(None) };
        Ok(self.rules.pricing.unit_price_in(&bill).map(|price| (price, bill.presale.is_some())))
    }

    /// Returns the reasons for the `price` of a SKU. `None` if there are no rules, or it cannot be priced.
    pub fn explain(&self, rows: &ReadView, sku: SkuId, price: Money) -> ApiResult<Option<ShownOffer>> {
        let Some(Priced { bill, rejected, .. }) = self.quote(rows, sku)? else { return Ok(None) };
        let Some(line) = bill.lines.first() else { return Ok(None) };
        let (included, further): (Vec<_>, Vec<_>) = bill.promotions.iter().partition(|one| self.is_on_items(one));
        let within_reach = rejected
            .into_iter()
            .filter(|rule| matches!(rule.reason, RejectionReason::MinSpend | RejectionReason::MinQuantity))
            .filter_map(|rule| rule.name);

        let left = |limit: u64, quota| rows.quota_used(quota).map(|used| limit.saturating_sub(used));
        let sale = included.iter().find_map(|one| self.rules.pricing.set().flash_sales.get_key_value(&one.id));
        let sale =
            sale.map(|(id, sale)| left(sale.quota, QuotaKey::Uses(*id)).map(|units| (*id, Arc::clone(sale), units)));
        let offer = ShownOffer {
            regular_price: (price.minor < line.list_price_minor)
                .then(|| Money::new(line.list_price_minor, bill.currency)),
            included: included.iter().map(|one| one.name.clone()).collect(),
            further: further.iter().map(|one| one.name.clone()).chain(within_reach).collect(),
            flash_sale: sale.transpose()?,
            presale: bill.presale,
            is_before_tax: !bill.settings.prices_include_tax,
            tax: Some((line.tax_rate_ppm, bill.settings)),
            ..ShownOffer::default()
        };
        Ok(Some(offer))
    }

    fn is_on_items(&self, applied: &AppliedPromotion) -> bool {
        let promotion = self.rules.pricing.set().promotions.get(&applied.id).filter(|one| one.condition.is_none());
        applied.is_flash_sale || promotion.is_some_and(|promotion| promotion.stage() <= PromotionStage::Item)
    }
}
