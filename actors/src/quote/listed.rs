//! What lists and pages show of a variant: the price of one unit for a guest, and the units that can
//! be ordered. Both come from the code that prices and checks an order.

use std::{collections::BTreeMap, sync::Arc};

use agora_domain::{
    Currency, Money, SELLING_LEVEL, Sku, SkuId, Uid,
    catalogue::{Handling, Product, ProductVariant, UNLIMITED_UNITS, VariantSale},
    money::comparable_prices,
    pricing::{Article, ArticleFacts, Availability, UnitPrice, UnitPrices},
    quota::QuotaKey,
    stock::units_of,
};
use agora_storage::Result;

use super::stock::{OrderableUnits, orderable_by_guest};
use crate::{read::ReadView, rules::ShopRules};

/// A variant as the rows or a view have it.
#[derive(Clone, Copy, Debug)]
pub struct ListedVariant {
    pub sku: SkuId,
    pub own_price: Money,
    pub is_for_sale: bool,
    pub handling: Handling,
    /// Available units at all locations.
    pub stock_units: u64,
    /// Whether the units may be at more than one location.
    pub has_locations: bool,
}

impl ListedVariant {
    pub fn new(variant: &ProductVariant, sku: &Sku) -> Self {
        Self {
            sku: sku.id,
            own_price: sku.terms.price,
            is_for_sale: sku.terms.sellable,
            handling: variant.handling(),
            stock_units: sku.available_units(),
            has_locations: sku.locations().iter().len() > 1,
        }
    }
}

/// What a guest can order of a variant.
#[derive(Clone, Copy, Debug)]
pub struct VariantOffer {
    pub unit: UnitPrice,
    /// False also for a SKU that is only given as a gift.
    pub is_for_sale: bool,
    /// [`UNLIMITED_UNITS`] if there is no limit, and 0 if the variant is not for sale.
    pub units: u64,
    /// Whether an order would have to wait for stock.
    pub is_awaited: bool,
}

/// Returns the prices that stand for a product, the lowest first: those of the variants that can be
/// ordered or, without any, of all that are for sale. Each variant is its price and its units.
pub fn shown_prices(for_sale: &[(Money, u64)], of_shop: Option<Currency>) -> Vec<Money> {
    let is_sold_out = for_sale.iter().all(|(_, units)| *units == 0);
    let shown = for_sale.iter().filter(|(_, units)| is_sold_out || *units > 0);
    comparable_prices(shown.map(|(price, _)| *price), of_shop)
}

/// The rules and the use of their limits at one time.
pub struct GuestPricing {
    rules: Arc<ShopRules>,
    now_ms: i64,
    /// Until the upgrade is finished, orders ignore the price lists of earlier releases.
    has_rules: bool,
    /// The used amount and the limit of each quota that can end a promotion.
    limits: BTreeMap<QuotaKey, (u64, u64)>,
}

impl GuestPricing {
    /// # Errors
    /// Storage errors.
    pub fn new(rules: Arc<ShopRules>, rows: &ReadView, now_ms: i64) -> Result<Self> {
        let mut limits = BTreeMap::new();
        for (quota, limit) in rules.unit_prices().limits(now_ms) {
            limits.insert(quota, (rows.quota_used(quota)?, limit));
        }
        Ok(Self { rules, now_ms, has_rules: rows.state().feature_level >= SELLING_LEVEL, limits })
    }

    fn prices(&self) -> &UnitPrices {
        self.rules.unit_prices()
    }

    pub fn price_list_name(&self, id: Uid) -> Option<&str> {
        self.rules.pricing.set().price_lists.get(&id).map(|list| list.name.as_str())
    }

    /// See [`VariantSale::of`].
    pub fn sale_of(&self, sku: SkuId) -> Option<VariantSale> {
        VariantSale::of(&self.rules.pricing.set().price_lists, sku, self.now_ms)
    }

    /// Returns the currency of the shop.
    pub fn currency(&self) -> Currency {
        self.rules.pricing.set().currency
    }

    /// Whether both give the same prices, if no SKU that [depends on a budget](UnitPrice::depends_on_budget)
    /// costs more than `dearest_minor` before promotions.
    pub fn agrees_with(&self, other: &Self, dearest_minor: i64) -> bool {
        let is_alike = |(quota, &(used, limit)): (&QuotaKey, &(u64, u64))| {
            let needed = if matches!(quota, QuotaKey::Budget(_)) { dearest_minor.unsigned_abs() } else { 1 };
            let of_other = Availability::used(other, *quota);
            used == of_other || limit.saturating_sub(used.max(of_other)) >= needed
        };
        Arc::ptr_eq(&self.rules, &other.rules)
            && self.has_rules == other.has_rules
            && self.prices().period(self.now_ms) == self.prices().period(other.now_ms)
            && self.limits.iter().all(is_alike)
    }

    /// Returns the argument `categories` of [`Self::offer`] for the variants of a product.
    ///
    /// # Errors
    /// Storage errors.
    pub fn categories(&self, rows: &ReadView, product: &Product) -> Result<Vec<Uid>> {
        if self.prices().has_promotions() {
            rows.with_ancestors(&product.categories_at(self.now_ms))
        } else {
            Ok(Vec::new())
        }
    }

    /// `categories` are those of the product, with all above them. Most variants need no row.
    ///
    /// # Errors
    /// Storage errors.
    pub fn offer(&self, rows: &ReadView, variant: &ListedVariant, categories: &[Uid]) -> Result<VariantOffer> {
        let ListedVariant { sku, own_price, is_for_sale, handling, .. } = *variant;
        let is_bundle = self.rules.policies.get(&sku).is_some_and(|policy| !policy.bundle.is_empty());
        let bundle = if is_bundle && self.prices().has_promotions() { rows.stored_article(sku)? } else { None };
        let facts = || match bundle {
            Some(bundle) => bundle.facts,
            None => Arc::new(ArticleFacts { categories: categories.to_vec(), handling, ..ArticleFacts::default() }),
        };
        let unit = if self.has_rules {
            self.prices().price((sku, own_price), categories, facts, self, self.now_ms)
        } else {
            own_price.into()
        };
        if self.rules.checkout.is_only_gift(self.rules.pricing.set(), unit.before_promotions_minor) {
            return Ok(VariantOffer { unit, is_for_sale: false, units: 0, is_awaited: false });
        }
        let OrderableUnits { units, is_awaited } = match self.plain_units(variant) {
            Some(plain) => plain,
            None => orderable_by_guest(rows, &self.rules, sku, handling, unit.is_presale)?,
        };
        Ok(VariantOffer { unit, is_for_sale, units, is_awaited })
    }

    /// Returns the units of a variant if they depend on nothing but the variant itself.
    fn plain_units(&self, variant: &ListedVariant) -> Option<OrderableUnits> {
        let (units, is_awaited) = if !variant.is_for_sale {
            (0, false)
        } else if self.rules.policies.contains_key(&variant.sku) {
            return None;
        } else if variant.handling.is_always_available() {
            (UNLIMITED_UNITS, !variant.handling.is_uncounted && variant.stock_units == 0)
        } else if variant.handling.can_backorder.is_some() || (variant.has_locations && !self.rules.stock.allow_split) {
            return None;
        } else {
            (variant.stock_units, false)
        };
        Some(OrderableUnits { units, is_awaited })
    }

    /// Returns the ids of the SKUs and quotas whose rows [`Self::offer`] reads for a variant. It also
    /// reads the products of these SKUs.
    pub fn sources(&self, variant: &ListedVariant) -> Vec<Uid> {
        if self.plain_units(variant).is_some() {
            return Vec::new();
        }
        let of_sku = |sku: SkuId| {
            [sku.0, QuotaKey::Awaited(sku).id(), QuotaKey::Backordered(sku).id(), QuotaKey::Presold(sku).id()]
        };
        units_of(&self.rules.policies, [(variant.sku, 1)]).into_keys().flat_map(of_sku).collect()
    }
}

impl Availability for GuestPricing {
    fn used(&self, quota: QuotaKey) -> u64 {
        self.limits.get(&quota).map_or(0, |(used, _)| *used)
    }

    /// Gifts are decided after the price of a unit.
    fn gift(&self, _: SkuId, _: &[(SkuId, u32)]) -> Option<(Article, u64)> {
        None
    }
}
