//! Pairs of promotions whose order only their codes determine, which is rarely intended.

use schemars::JsonSchema;
use serde::Serialize;

use super::{reason::RejectionReason, rule_set::PricingRules, rules::promotion::Promotion};
use crate::id::{PrefixedId, SkuId, Uid};

/// Maximum number of pairs that are reported.
const CONFLICTS_MAX: usize = 1_000;

pub trait CatalogueTree {
    /// Returns the categories of a SKU's product and all their ancestors.
    fn categories_of(&self, sku: SkuId) -> Vec<Uid>;

    /// Returns a category and all its ancestors.
    fn path_of(&self, category: Uid) -> Vec<Uid>;
}

/// Two promotions for the same item whose order only their codes decide.
///
/// The codes are in byte order.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, JsonSchema)]
pub struct PromotionConflict {
    /// One of the two promotions.
    pub a: String,
    /// One of the two promotions.
    pub b: String,
    /// Resolve it with different priorities or the same `stack_group`.
    #[schemars(extend("enum" = ["SAME_PRIORITY"]))]
    pub why: &'static str,
}

/// Returns the conflicts between active promotions that have not ended, sorted by their codes.
/// Two categories overlap only if one is within the other.
pub fn conflicts(rules: &PricingRules, tree: &dyn CatalogueTree, now_ms: i64) -> Vec<PromotionConflict> {
    let mut offers: Vec<_> = rules
        .offers
        .iter()
        .filter(|offer| {
            !offer.is_flash_sale
                && !offer.promotion.exclusive
                && offer.promotion.window().check(now_ms) != Err(RejectionReason::Ended)
        })
        .map(|offer| (offer.turn, &*offer.promotion, samples(&offer.promotion, tree)))
        .collect();
    offers.sort_by_key(|&(_, promotion, _)| &promotion.code);
    let pairs = offers.iter().enumerate().flat_map(|(at, a)| offers[at + 1..].iter().map(move |b| (a, b)));
    let found = pairs.filter_map(|((turn_a, a, of_a), (turn_b, b, of_b))| {
        let is_conflict = (turn_a, a.priority) == (turn_b, b.priority)
            && (a.stack_group.is_none() || a.stack_group != b.stack_group)
            && (a.currency == b.currency || !a.has_amounts() || !b.has_amounts())
            && a.window().overlaps(b.window())
            && (of_a.iter().any(|(sku, path)| b.covers(*sku, path))
                || of_b.iter().any(|(sku, path)| a.covers(*sku, path)));
        is_conflict.then(|| PromotionConflict { a: a.code.clone(), b: b.code.clone(), why: "SAME_PRIORITY" })
    });
    found.take(CONFLICTS_MAX).collect()
}

/// Returns items that stand for all that a promotion covers: each SKU that it names, any SKU of each
/// category that it names, and any SKU without a category.
fn samples(promotion: &Promotion, tree: &dyn CatalogueTree) -> Vec<(Option<SkuId>, Vec<Uid>)> {
    let skus = promotion.named_skus().into_iter().map(|(_, sku)| (Some(sku), tree.categories_of(sku)));
    let categories = promotion.named_categories().into_iter().map(|(_, id)| (None, tree.path_of(id.uid())));
    skus.chain(categories).chain([(None, Vec::new())]).filter(|(sku, path)| promotion.covers(*sku, path)).collect()
}
