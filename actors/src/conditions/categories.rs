//! The categories that a product is in by their conditions.
//!
//! A product stores the result, so lists, promotions and reports agree without evaluating anything.
//! A condition sees only the categories that a product names, so none depends on another.

use std::{collections::BTreeMap, sync::Arc};

use agora_domain::{
    Currency, Money, SkuId, Uid,
    catalogue::{Category, CompareAtKind, PriceList, Product, ProductVariant, ScheduledMatches, VariantSale},
    document::DocumentId,
    time::DAY_MS,
};
use agora_storage::Result;

use super::{
    expression::{Datum, Doubt, Evaluated, Expression},
    goods::GoodsFacts,
    parsed_categories::ConditionList,
    variables::{ConditionVariable, VariableSource},
};
use crate::{ReadView, ShopRules};

/// The conditions of all categories at one time.
pub struct CategoryConditions<'a> {
    rows: &'a ReadView,
    rules: &'a ShopRules,
    now_ms: i64,
    all: ConditionList,
}

/// The prices and sales of a transaction that the rows do not have yet.
#[derive(Default)]
pub struct VariantPrices<'a> {
    pub(crate) own: Vec<(SkuId, Money)>,
    pub(crate) sales: &'a [(SkuId, Option<VariantSale>)],
    /// Replaces all price lists.
    pub(crate) lists: Option<&'a BTreeMap<Uid, Arc<PriceList>>>,
}

/// Texts are in lower case, like those with which the parser compares them.
struct MatchedVariant<'a> {
    goods: &'a GoodsFacts,
    title: &'a str,
    age_days: i64,
    properties: Vec<String>,
    price: Option<Money>,
    is_reduced: bool,
}

impl<'a> CategoryConditions<'a> {
    /// # Errors
    /// Storage errors.
    pub fn read(rows: &'a ReadView, rules: &'a ShopRules, now_ms: i64) -> Result<Self> {
        Ok(Self { rows, rules, now_ms, all: rules.categories.get(rows)? })
    }

    fn names(&self, source: VariableSource) -> bool {
        self.all.iter().any(|(_, condition)| condition.names(source))
    }

    pub fn reads_prices(&self) -> bool {
        self.names(VariableSource::OwnPrice) || self.names(VariableSource::IsReduced)
    }

    /// Returns the time at which all products become a day older, if that matters.
    pub fn next_ageing_ms(&self) -> Option<i64> {
        self.names(VariableSource::Age).then(|| (self.now_ms / DAY_MS + 1) * DAY_MS)
    }

    /// Sets the present and the next matches of a product, and returns whether it had others.
    ///
    /// # Errors
    /// Storage errors.
    pub fn update(&self, id: Uid, product: &mut Product, new: &VariantPrices<'_>) -> Result<bool> {
        let present = self.matched(id, product, new)?;
        let next = self.next_matches(id, product, new)?.filter(|next| next.category_ids != present);
        let was_outdated = product.matched_category_ids != present || product.next_matches != next;

        product.matched_category_ids = present;
        product.next_matches = next;
        Ok(was_outdated)
    }

    fn next_matches(&self, id: Uid, product: &Product, new: &VariantPrices<'_>) -> Result<Option<ScheduledMatches>> {
        if !self.reads_prices() {
            return Ok(None);
        }

        let sales = product.variants.iter().flat_map(|variant| self.sales(variant.sku_id, new));
        let times = sales.flat_map(|sale| [sale.starts_at, sale.ends_at]).flatten();
        let Some(at) = times.filter(|time| time.ms() > self.now_ms).min() else { return Ok(None) };

        let then = Self { now_ms: at.ms(), all: Arc::clone(&self.all), ..*self };
        Ok(Some(ScheduledMatches { at, category_ids: then.matched(id, product, new)? }))
    }

    /// Returns the sales that are running or have not begun.
    fn sales(&self, sku: SkuId, new: &VariantPrices<'_>) -> Vec<VariantSale> {
        let lists = new.lists.unwrap_or(&self.rules.pricing.set().price_lists);
        match new.sales.iter().find(|(id, _)| *id == sku) {
            Some((_, sale)) => {
                Vec::from_iter(sale.filter(|sale| sale.ends_at.is_none_or(|end| end.ms() > self.now_ms)))
            }
            None => VariantSale::all_of(lists, sku, self.now_ms).collect(),
        }
    }

    /// One variant must match the whole condition.
    fn matched(&self, id: Uid, product: &Product, new: &VariantPrices<'_>) -> Result<Vec<DocumentId<Category>>> {
        if self.all.is_empty() {
            return Ok(Vec::new());
        }

        let title = product.title.to_lowercase();
        let age_days = self.now_ms / DAY_MS - id.time_ms() / DAY_MS;
        let goods = Vec::from_iter(GoodsFacts::of_variants(product, self.rows.with_ancestors(&product.category_ids)?));
        let reads_prices = self.reads_prices();
        let mut variants = Vec::new();
        for (variant, goods) in product.variants.iter().zip(&goods) {
            let pairs = product.attributes.iter().chain(product.options.iter().zip(&variant.options));
            let properties = pairs.map(|(name, value)| format!("{name}:{value}").to_lowercase()).collect();
            let (price, is_reduced) = if reads_prices { self.offer(variant, new)? } else { (None, false) };
            variants.push(MatchedVariant { goods, title: &title, age_days, properties, price, is_reduced });
        }

        let currency = self.rules.pricing.set().currency;
        let further = self.all.iter().filter(|(id, _)| !product.category_ids.contains(id));
        let matching = further.filter(|(_, condition)| variants.iter().any(|one| one.matches(condition, currency)));
        Ok(matching.map(|(id, _)| *id).collect())
    }

    /// Returns the price before promotions, which may depend on the category, and whether it is reduced.
    fn offer(&self, variant: &ProductVariant, new: &VariantPrices<'_>) -> Result<(Option<Money>, bool)> {
        let sku = variant.sku_id;
        let own = match new.own.iter().find(|(id, _)| *id == sku) {
            Some((_, price)) => Some(*price),
            None => self.rows.sku(sku)?.map(|stored| stored.terms.price),
        };
        let Some(own) = own else { return Ok((None, false)) };

        let applies = |sale: &VariantSale| {
            sale.price.currency == own.currency && sale.starts_at.is_none_or(|start| start.ms() <= self.now_ms)
        };
        let running = self.sales(sku, new).into_iter().filter(applies);
        let price = Money::new(running.map(|sale| sale.price.minor).fold(own.minor, i64::min), own.currency);
        let prior_minor =
            variant.compare_at_minor.filter(|_| variant.compare_at_kind != Some(CompareAtKind::Recommended));
        Ok((Some(price), price.minor < own.minor.max(prior_minor.unwrap_or(0))))
    }
}

impl MatchedVariant<'_> {
    fn matches(&self, condition: &Expression, currency: Currency) -> bool {
        condition.evaluate(&|variable| self.read(variable, currency)).is_ok_and(|value| value.is_true())
    }

    fn read(&self, variable: &ConditionVariable, currency: Currency) -> Evaluated<'_> {
        Ok(match variable.source {
            VariableSource::Title => Datum::text(self.title),
            VariableSource::Age => Datum::Integer(self.age_days),
            VariableSource::Properties => Datum::List(&self.properties),
            VariableSource::IsReduced => Datum::Boolean(self.is_reduced),
            // A price in another currency than the shop's is neither high nor low.
            VariableSource::OwnPrice => {
                Datum::Integer(self.price.filter(|price| price.currency == currency).ok_or(Doubt::Waiting)?.minor)
            }
            _ => self.goods.read(variable),
        })
    }
}
