//! The sale price of a variant. It is an entry in a price list, so orders have no second mechanism.
//!
//! Variants whose sales have the same currency and period share a list. The codes of such lists
//! begin with [`OWN_PREFIX`], or with [`IMPORTED_PREFIX`] if an import has created them.

use std::{collections::BTreeMap, sync::Arc};

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use serde_json::json;

use super::price_list::{ListPrice, PriceList, PriceListStatus, is_for_customer};
use crate::{
    document::{CodedRefusal, RefusalCode},
    id::{SkuId, Uid},
    json_text::money_object,
    money::Money,
    time::Timestamp,
};

const OWN_PREFIX: &str = "PRODUCT-SALE-";
const IMPORTED_PREFIX: &str = "IMPORT-SALE-";
/// Maximum number of prices up to which a list gets more. They fit into a document with any amounts.
const SHARED_PRICES_MAX: usize = 600;

type Lists = BTreeMap<Uid, Arc<PriceList>>;

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct VariantSale {
    #[serde(with = "money_object")]
    #[schemars(with = "Money")]
    pub price: Money,
    /// Inclusive; null for no start.
    pub starts_at: Option<Timestamp>,
    /// Exclusive; null for no end.
    pub ends_at: Option<Timestamp>,
}

impl VariantSale {
    /// Returns the lowest sale of a SKU that is running or has not begun.
    pub fn of(lists: &Lists, sku: SkuId, now_ms: i64) -> Option<Self> {
        Self::all_of(lists, sku, now_ms).min_by_key(|sale| sale.price.minor)
    }

    /// Returns the sales of a SKU that are running or have not begun.
    pub fn all_of(lists: &Lists, sku: SkuId, now_ms: i64) -> impl Iterator<Item = Self> {
        let open = lists.values().filter(move |list| has_sales(list) && !has_ended(list.ends_at, now_ms));
        open.filter_map(move |list| {
            let price = Money::new(list.prices[position(list, sku).ok()?].price_minor, list.currency);
            Some(Self { price, starts_at: list.starts_at, ends_at: list.ends_at })
        })
    }

    /// Whether the price list with this code stores sales of variants.
    pub fn is_stored_in(list_code: &str) -> bool {
        list_code.starts_with(OWN_PREFIX) || list_code.starts_with(IMPORTED_PREFIX)
    }

    /// # Errors
    /// The sale would have no effect on the SKU with this code and price.
    pub fn check(&self, code: &str, own_price: Money, now_ms: i64) -> Result<(), CodedRefusal> {
        let price = self.price;
        let (reason, detail) = if price.currency != own_price.currency || price.minor >= own_price.minor {
            ("SALE_NOT_LOWER", format!("the sale price {price} of {code} must be below its price {own_price}"))
        } else if has_ended(self.ends_at, now_ms) {
            ("SALE_ENDED", format!("the sale of {code} would have ended already: choose a later end"))
        } else {
            return Ok(());
        };
        Err(CodedRefusal::new(RefusalCode::InvalidTransition, detail, &json!({"reason": reason, "sku_code": code})))
    }
}

fn has_sales(list: &PriceList) -> bool {
    VariantSale::is_stored_in(&list.code)
        && list.status == PriceListStatus::Active
        && is_for_customer(&list.customer_levels, &list.agent_tiers, None, None)
}

fn has_ended(ends_at: Option<Timestamp>, now_ms: i64) -> bool {
    ends_at.is_some_and(|end| end.ms() <= now_ms)
}

fn position(list: &PriceList, sku: SkuId) -> Result<usize, usize> {
    list.prices.binary_search_by_key(&(sku, 1), |entry| (entry.sku_id, entry.min_quantity))
}

/// Returns the lists that change if SKUs get these sales, or none. New lists have no id.
pub fn lists_with_sales(
    stored: &Lists,
    sales: &[(SkuId, Option<VariantSale>)],
    now_ms: i64,
) -> Vec<(Option<Uid>, PriceList)> {
    let with_sales = stored.iter().filter(|(_, list)| has_sales(list));
    let mut lists: Vec<_> = with_sales.map(|(id, list)| (Some(*id), Arc::clone(list))).collect();
    for (_, list) in &mut lists {
        for (sku, _) in sales {
            if let Ok(at) = position(list, *sku) {
                Arc::make_mut(list).prices.remove(at);
            }
        }
    }
    for (sku_id, sale) in sales.iter().filter_map(|(sku, sale)| Some((*sku, (*sale)?))) {
        let at = list_for(&mut lists, stored, &sale, now_ms);
        let list = Arc::make_mut(&mut lists[at].1);
        if let Err(at) = position(list, sku_id) {
            list.prices.insert(at, ListPrice { sku_id, min_quantity: 1, price_minor: sale.price.minor });
        }
    }
    lists.retain(|(id, list)| id.and_then(|id| stored.get(&id)) != Some(list));
    lists.into_iter().map(|(id, list)| (id, Arc::unwrap_or_clone(list))).collect()
}

/// Returns the position of a list with room for a sale. Price lists cannot be deleted and every
/// order checks all of them, so one that is empty or has ended is used again.
fn list_for(lists: &mut Vec<(Option<Uid>, Arc<PriceList>)>, stored: &Lists, sale: &VariantSale, now_ms: i64) -> usize {
    let VariantSale { price: Money { currency, .. }, starts_at, ends_at } = *sale;
    let find = |fits: &dyn Fn(&PriceList) -> bool| {
        lists.iter().position(|(_, list)| list.code.starts_with(OWN_PREFIX) && fits(list))
    };
    let terms = (currency, starts_at, ends_at);
    let same =
        find(&|list| (list.currency, list.starts_at, list.ends_at) == terms && list.prices.len() < SHARED_PRICES_MAX);
    if let Some(at) = same {
        return at;
    }
    let unused = find(&|list| list.prices.is_empty() || has_ended(list.ends_at, now_ms));
    let empty = |code: String| {
        Arc::new(PriceList {
            code,
            name: "Sale prices".to_owned(),
            currency,
            customer_levels: Vec::new(),
            agent_tiers: Vec::new(),
            starts_at,
            ends_at,
            status: PriceListStatus::Active,
            prices: Vec::new(),
        })
    };
    if let Some(at) = unused {
        lists[at].1 = empty(lists[at].1.code.clone());
        return at;
    }
    let all = stored.values().chain(lists.iter().map(|(_, list)| list));
    let last = all.filter_map(|list| list.code.strip_prefix(OWN_PREFIX)?.parse::<u32>().ok()).max();
    lists.push((None, empty(format!("{OWN_PREFIX}{}", last.map_or(1, |last| u64::from(last) + 1)))));
    lists.len() - 1
}
