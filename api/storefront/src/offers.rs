//! The price of one unit for a guest. It comes from a quote, so pages and carts agree.
//!
//! Discounts on the order as a whole are named but not deducted, because a second unit would not get
//! them again.

use std::{collections::BTreeSet, sync::Arc};

use agora_actors::{QuoteOptions, ReadView, Shop, ShopRules};
use agora_api_base::{
    request::cursor::now_ms,
    response::problem::{ApiResult, Problem},
};
use agora_domain::{
    Money, Sku, SkuId,
    catalogue::{Handling, ProductVariant},
    pricing::{AppliedPromotion, BillPresale, FlashSale, Priced, PromotionStage, RejectionReason, RuleStatus},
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
    /// Remaining units of a presale that sells without stock.
    pub presale_units: Option<u64>,
    pub is_before_tax: bool,
}

/// The rules at the time at which a page is made.
pub struct GuestOffers {
    pub rules: Arc<ShopRules>,
    shop: Shop,
    options: QuoteOptions,
    flash_skus: BTreeSet<SkuId>,
}

impl GuestOffers {
    pub fn new(shop: &Shop) -> ApiResult<Self> {
        let rules = shop.rules()?;
        let sales = rules.pricing.set().flash_sales.values().filter(|sale| sale.status == RuleStatus::Active);
        let flash_skus = sales.map(|sale| sale.sku_id).collect();
        let options = QuoteOptions { now_ms: now_ms(), simulation: None, for_visitor: false };
        Ok(Self { rules, shop: shop.clone(), options, flash_skus })
    }

    pub fn has_flash_sale(&self, sku: SkuId) -> bool {
        self.flash_skus.contains(&sku)
    }

    pub fn is_bundle(&self, sku: SkuId) -> bool {
        self.rules.policies.get(&sku).is_some_and(|policy| !policy.bundle.is_empty())
    }

    pub fn orderable_units(&self, rows: &ReadView, sku: &Sku, variant: &ProductVariant) -> ApiResult<u64> {
        if !sku.terms.sellable {
            Ok(0)
        } else if self.rules.policies.contains_key(&sku.id)
            || !self.rules.stock.allow_split
            || variant.handling() != Handling::default()
        {
            rows.orderable_units_of(&self.rules, variant).map_err(Problem::storage)
        } else {
            Ok(sku.available_units())
        }
    }

    /// Returns the price and its reasons. `None` if there are no rules, or the SKU cannot be priced.
    pub fn quote(&self, rows: &ReadView, sku: SkuId) -> ApiResult<Option<(Money, GuestOffer)>> {
        if self.rules.pricing.have_no_effect_at(self.options.now_ms) {
            return Ok(None);
        }
        let purchase = Purchase { items: vec![(sku, 1)], ..Purchase::default() };
        let quote = self.shop.quote(rows, &purchase, &self.options)?;
        let Ok(Priced { bill, rejected, .. }) = quote.map(|quote| quote.priced) else { return Ok(None) };
        let Some(line) = bill.lines.first() else { return Ok(None) };
        let (included, further): (Vec<_>, Vec<_>) = bill.promotions.iter().partition(|one| self.is_on_items(one));
        let price_minor = line.unit_price_minor - included.iter().map(|one| one.amount_minor).sum::<i64>();
        let within_reach = rejected
            .into_iter()
            .filter(|rule| matches!(rule.reason, RejectionReason::MinSpend | RejectionReason::MinQuantity))
            .filter_map(|rule| rule.name);

        let left = |limit: u64, quota| rows.quota_used(quota).map(|used| limit.saturating_sub(used));
        let sale = included.iter().find_map(|one| self.rules.pricing.set().flash_sales.get_key_value(&one.id));
        let sale = sale.map(|(id, sale)| left(sale.quota, QuotaKey::Uses(*id)).map(|units| (Arc::clone(sale), units)));
        let presale_quota = bill.presale.and(self.rules.policies.get(&sku)).and_then(|policy| policy.presale_quota);
        let presale_units = presale_quota.map(|limit| left(limit, QuotaKey::Presold(sku)));
        let money = |minor| Money::new(minor, bill.currency);
        let offer = GuestOffer {
            regular_price: (price_minor < line.list_price_minor).then(|| money(line.list_price_minor)),
            included: included.iter().map(|one| one.name.clone()).collect(),
            further: further.iter().map(|one| one.name.clone()).chain(within_reach).collect(),
            flash_sale: sale.transpose()?,
            presale: bill.presale,
            presale_units: presale_units.transpose()?,
            is_before_tax: !bill.settings.prices_include_tax,
        };
        Ok(Some((money(price_minor), offer)))
    }

    fn is_on_items(&self, applied: &AppliedPromotion) -> bool {
        let promotion = self.rules.pricing.set().promotions.get(&applied.id);
        applied.is_flash_sale || promotion.is_some_and(|promotion| promotion.stage() <= PromotionStage::Item)
    }
}
