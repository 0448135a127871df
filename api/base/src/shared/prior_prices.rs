//! The lowest price before a reduction: Directive 98/6, article 6a.
//!
//! Invariant: a prior price is returned only if the history has everything that could have changed the
//! price. Until the job has recorded a change, the SKUs that it can affect have none.

use std::sync::{Arc, Mutex, PoisonError};

use agora_actors::ReadView;
use agora_domain::{
    Change, DocumentEvent, Money, SkuId,
    catalogue::{Category, CompareAtKind, PriceList, Product, ProductVariant},
    document::DocumentBody,
    pricing::{FlashSale, Promotion, TradeSettings},
    shop::ConsumerRules,
    time::DAY_MS,
};

use crate::{
    kinds::{PriceCursor, PriceHistory, SkuHistory},
    response::problem::ApiResult,
};

/// The kinds of documents of which one can change the prices of many products.
pub const PRICE_RULE_KINDS: [u16; 5] = [
    PriceList::KIND.number,
    Promotion::KIND.number,
    FlashSale::KIND.number,
    Category::KIND.number,
    TradeSettings::KIND.number,
];

/// Maximum number of unrecorded changes of rules that a reader examines.
const PENDING_MAX: usize = 32;
/// Time after which staff are told of an unrecorded change, in milliseconds.
const STALLED_MS: i64 = 600_000;

/// The present price of a variant for a guest.
#[derive(Clone, Copy, Debug)]
pub struct OfferedPrice {
    sku: SkuId,
    pub price: Money,
    product_index: u64,
    pub compare_at_minor: Option<i64>,
    pub compare_at_kind: Option<CompareAtKind>,
}

impl OfferedPrice {
    /// `product_index` is the log index of the last change of the variant's product.
    pub fn new(variant: &ProductVariant, price: Money, product_index: u64) -> Self {
        let ProductVariant { sku_id: sku, compare_at_minor, compare_at_kind, .. } = *variant;
        Self { sku, price, product_index, compare_at_minor, compare_at_kind }
    }
}

pub struct PriorPrices {
    pub days: u16,
    now_ms: i64,
    /// `None` if any price may have changed since.
    cursor: Option<PriceCursor>,
    /// The contents of the price lists and flash sales that were written after the cursor.
    pending: Vec<Arc<str>>,
    /// The document that was read last. The variants of a product usually share it.
    group: Mutex<PriceHistory>,
}

impl PriorPrices {
    /// # Errors
    /// 500 when the rows cannot be read.
    pub fn new(rows: &ReadView, days: u16, now_ms: i64) -> ApiResult<Self> {
        let stored = rows.content::<PriceCursor>(PriceCursor::id())?;
        let cursor = stored.filter(|cursor| cursor.boundary_ms.is_none_or(|boundary_ms| boundary_ms > now_ms));
        let pending = cursor.as_ref().map(|cursor| pending_rules(rows, cursor.after)).transpose()?.flatten();
        let cursor = cursor.filter(|_| pending.is_some());
        Ok(Self { days, now_ms, cursor, pending: pending.unwrap_or_default(), group: Mutex::default() })
    }

    fn history(&self, rows: &ReadView, sku: SkuId) -> ApiResult<Option<SkuHistory>> {
        let key = sku.to_string();
        let mut group = self.group.lock().unwrap_or_else(PoisonError::into_inner);
        if !group.skus.contains_key(&key) {
            *group = rows.content::<PriceHistory>(PriceHistory::id_of(sku))?.unwrap_or_default();
        }
        Ok(group.skus.remove(&key))
    }

    /// Returns the lowest price of the days before the buyer's price began, even if that is no reduction.
    /// A member's price is not recorded, so it counts as beginning now.
    ///
    /// # Errors
    /// 500 when the rows cannot be read.
    pub fn of(&self, rows: &ReadView, offered: OfferedPrice, buyers_minor: i64) -> ApiResult<Option<Money>> {
        let Some(cursor) = &self.cursor else { return Ok(None) };
        let Some(sku) = rows.sku(offered.sku)? else { return Ok(None) };
        let key = sku.id.to_string();
        let Some(mut history) = self.history(rows, sku.id)? else { return Ok(None) };

        let is_postdated = sku.updated_ms > self.now_ms && rows.time_returns()?.repeats(sku.updated_ms);
        // Leaving a list either changes the price or has no effect, so only new contents matter.
        let is_current = offered.product_index <= cursor.after
            && (sku.updated_ms <= cursor.time_ms || is_postdated)
            && history.price_minor == offered.price.minor
            && !self.pending.iter().any(|rule| rule.contains(key.as_str()));
        if !is_current {
            return Ok(None);
        }

        history.offer(buyers_minor, self.now_ms);
        let start_ms = history.period_start_ms(self.days);
        let has_whole_life = sku.created_ms > cursor.began_ms;
        let is_confirmed = offered.compare_at_kind == Some(CompareAtKind::Prior);
        // After a whole period at one price, this shop's history outweighs that of a former shop.
        let first_ms = if has_whole_life { history.since_ms } else { sku.created_ms };
        let is_new = (has_whole_life || sku.version == 1) && self.now_ms < first_ms + i64::from(self.days) * DAY_MS;
        let minor = match history.prior_minor(self.days) {
            // An import publishes the former shop's regular price just before its sale price.
            Some(minor) if offered.compare_at_minor == Some(minor) && !is_confirmed && start_ms < sku.created_ms => {
                None
            }
            Some(minor) => (has_whole_life || start_ms >= cursor.began_ms).then_some(minor),
            None => offered.compare_at_minor.filter(|_| is_confirmed && is_new),
        };
        Ok(minor.map(|minor| Money::new(minor, offered.price.currency)))
    }

    /// Whether the shop must name prior prices, and a change has waited too long to be recorded.
    ///
    /// # Errors
    /// 500 when the rows cannot be read.
    pub fn are_stalled(rows: &ReadView, now_ms: i64) -> ApiResult<bool> {
        let is_old = |time_ms: i64| time_ms < now_ms - STALLED_MS;
        let kind = ConsumerRules::KIND;
        let Some(duties) = rows.document_of_kind(kind.number, kind.only_id())? else { return Ok(false) };
        if !is_old(duties.updated_ms) || duties.read::<ConsumerRules>()?.prior_price_days.is_none() {
            return Ok(false);
        }

        let Some(cursor) = rows.content::<PriceCursor>(PriceCursor::id())? else { return Ok(true) };
        let mut waiting_ms = Vec::from_iter(cursor.boundary_ms);
        for kind in PRICE_RULE_KINDS.into_iter().chain([Product::KIND.number]) {
            for index in rows.changes_of_kind(kind, cursor.after, 1)? {
                waiting_ms.extend(rows.time_at(index)?);
            }
        }
        Ok(waiting_ms.into_iter().any(is_old))
    }
}

/// Returns [`PriorPrices::pending`], or `None` if a later change can affect SKUs without naming them.
fn pending_rules(rows: &ReadView, after: u64) -> ApiResult<Option<Vec<Arc<str>>>> {
    let mut entries = Vec::new();
    for kind in PRICE_RULE_KINDS {
        entries.extend(rows.changes_of_kind(kind, after, PENDING_MAX + 1)?);
    }
    if entries.len() > PENDING_MAX {
        return Ok(None);
    }
    entries.sort_unstable();
    entries.dedup();

    let mut contents = Vec::new();
    for index in entries {
        for item in rows.feed_between(index - 1, index)? {
            let Change::Document(_, event) = &item.fact.change else { continue };
            let names_skus = [PriceList::KIND.number, FlashSale::KIND.number].contains(&event.kind());
            let is_new_category = event.kind() == Category::KIND.number && item.fact.version == 1;
            if names_skus && let DocumentEvent::Written { body, .. } = event.as_ref() {
                contents.push(Arc::clone(body));
            } else if PRICE_RULE_KINDS.contains(&event.kind()) && !is_new_category {
                return Ok(None);
            }
        }
    }
    Ok(Some(contents))
}
