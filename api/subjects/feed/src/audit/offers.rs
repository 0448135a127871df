//! The size of the offers that a change concerns. The fields that differ do not tell it: a batch only
//! names its promotion, and a resumed sale only has another status.

use std::collections::{BTreeMap, BTreeSet};

use agora_actors::{
    ReadView,
    read::{AuditEvent, EarlierState},
};
use agora_api_base::{
    endpoint::Call,
    response::{
        money::MoneyView,
        problem::{ApiResult, Problem},
    },
};
use agora_domain::{
    Change, Currency, DocumentEvent, Money, SkuId, Uid,
    buyers::Customer,
    catalogue::{Category, PriceList, Product},
    document::{DocumentBody, DocumentId},
    id::PrefixedId,
    people::Permission,
    pricing::{CouponBatch, FlashSale, Promotion},
    quota::QuotaKey,
    stock::SkuPolicy,
};
use schemars::JsonSchema;
use serde::Serialize;
use serde_json::{Map, Value};

use super::coupons::worth_minor;

/// Maximum number of price lists, and of promotions, that are shown for a level or for categories.
const NAMING_OFFERS_MAX: usize = 10;

#[derive(Default, Serialize, JsonSchema)]
#[schemars(rename = "AuditOffer")]
pub struct AuditOfferView {
    /// The name of the promotion, flash sale or price list.
    name: String,
    /// The most that one order saves, or one unit if the offer sets prices. Absent if that has no maximum.
    #[serde(skip_serializing_if = "Option::is_none")]
    worth: Option<MoneyView>,
    /// The units priced 0 among a promotion's gifts, also in bundles. `worth` omits them. Absent without any.
    #[serde(skip_serializing_if = "Option::is_none")]
    unpriced_units: Option<u64>,
    /// The limit of a promotion's orders, or of a flash sale's units.
    #[serde(skip_serializing_if = "Option::is_none")]
    uses_max: Option<u64>,
    /// The discount that a promotion has given in its own currency until now, also to unpaid orders.
    #[serde(skip_serializing_if = "Option::is_none")]
    given: Option<MoneyView>,
    /// The fields of a promotion.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(with = "Map<String, Value>")]
    promotion: Option<Promotion>,
    /// For each other currency in which its SKUs are priced, the unit that it sells at the lowest rate.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    foreign_prices: Vec<ForeignPriceView>,
}

#[derive(Serialize, JsonSchema)]
#[schemars(rename = "ForeignPrice")]
struct ForeignPriceView {
    /// The price of one unit in the offer; 0 for a gift.
    price: MoneyView,
    /// The present price of the SKU, or of a bundle's components if that is more.
    usual: MoneyView,
}

/// Returns the offers that an event of the entry `index` changes or opens to somebody.
///
/// # Errors
/// 500 when a row cannot be read.
pub fn offers_of(call: &Call, rows: &ReadView, index: u64, one: &AuditEvent) -> ApiResult<Vec<AuditOfferView>> {
    let Change::Document(id, event) = &one.event.change else { return Ok(Vec::new()) };
    let DocumentEvent::Written { kind, body, .. } = event.as_ref() else { return Ok(Vec::new()) };
    let mut offers = Vec::new();
    if *kind == Promotion::KIND.number {
        offers.push(of_promotion(rows, *id, parse(body)?)?);
    } else if *kind == CouponBatch::KIND.number {
        let id = parse::<CouponBatch>(body)?.promotion_id.uid();
        if let Some(promotion) = rows.content_as_of::<Promotion>(id, index)? {
            offers.push(of_promotion(rows, id, promotion)?);
        }
    } else if *kind == FlashSale::KIND.number {
        let sale: FlashSale = parse(body)?;
        let offer = of_prices(rows, sale.currency, [(sale.sku_id, sale.price_minor)])?;
        offers.push(AuditOfferView { name: sale.name, uses_max: Some(sale.quota), ..offer });
    } else if *kind == PriceList::KIND.number {
        offers.push(of_price_list(rows, &parse(body)?)?);
    } else if *kind == Customer::KIND.number
        && let Some(level) = parse::<Customer>(body)?.level
        && earlier_level(&one.before)?.as_ref() != Some(&level)
    {
        return of_level(call, rows, &level);
    } else if *kind == Category::KIND.number && earlier_condition(&one.before)? != parse::<Category>(body)?.condition {
        return of_categories(call, rows, &[], &[(*id).into()]);
    } else if let EarlierState::Content(earlier) = &one.before {
        return of_categories(call, rows, &categories_of(*kind, earlier)?, &categories_of(*kind, body)?);
    }
    Ok(offers)
}

fn parse<T: DocumentBody>(body: &str) -> ApiResult<T> {
    T::parse(body).map_err(Problem::storage)
}

fn earlier_condition(before: &EarlierState) -> ApiResult<Option<String>> {
    let EarlierState::Content(earlier) = before else { return Ok(None) };
    Ok(parse::<Category>(earlier)?.condition)
}

fn earlier_level(before: &EarlierState) -> ApiResult<Option<String>> {
    let EarlierState::Content(earlier) = before else { return Ok(None) };
    Ok(parse::<Customer>(earlier)?.level)
}

/// Returns the present offers that name a level.
fn of_level(call: &Call, rows: &ReadView, level: &str) -> ApiResult<Vec<AuditOfferView>> {
    let rules = call.api.shop.rules()?;
    let set = rules.pricing.set();
    let is_shown = |levels: &[String], permission| call.may(permission) && levels.iter().any(|one| one == level);
    let lists = set.price_lists.values().filter(|list| is_shown(&list.customer_levels, Permission::CatalogRead));
    let lists = lists.take(NAMING_OFFERS_MAX).map(|list| of_price_list(rows, list));
    let promotions =
        set.promotions.iter().filter(|(_, one)| is_shown(&one.customer_levels, Permission::PromotionsRead));
    let promotions = promotions.take(NAMING_OFFERS_MAX).map(|(id, one)| of_promotion(rows, *id, Promotion::clone(one)));
    lists.chain(promotions).collect()
}

/// Returns the categories that a document is directly in.
fn categories_of(kind: u16, body: &str) -> ApiResult<Vec<DocumentId<Category>>> {
    Ok(if kind == Product::KIND.number {
        parse::<Product>(body)?.all_categories()
    } else if kind == Category::KIND.number {
        parse::<Category>(body)?.parent_id.into_iter().collect()
    } else {
        Vec::new()
    })
}

/// Returns the present promotions that name a category which goods have entered or left.
fn of_categories(
    call: &Call,
    rows: &ReadView,
    old: &[DocumentId<Category>],
    new: &[DocumentId<Category>],
) -> ApiResult<Vec<AuditOfferView>> {
    if old == new || !call.may(Permission::PromotionsRead) {
        return Ok(Vec::new());
    }
    let old: BTreeSet<Uid> = rows.with_ancestors(old)?.into_iter().collect();
    let new: BTreeSet<Uid> = rows.with_ancestors(new)?.into_iter().collect();
    let is_concerned = |promotion: &Promotion| {
        let scopes = [&promotion.scope].into_iter().chain(&promotion.get_scope);
        let mut named = scopes.flat_map(|scope| scope.category_ids.iter().chain(&scope.except_category_ids));
        named.any(|id| old.contains(&id.uid()) != new.contains(&id.uid()))
    };
    let rules = call.api.shop.rules()?;
    let promotions = rules.pricing.set().promotions.iter().filter(|(_, one)| is_concerned(one));
    promotions.take(NAMING_OFFERS_MAX).map(|(id, one)| of_promotion(rows, *id, Promotion::clone(one))).collect()
}

fn of_promotion(rows: &ReadView, id: Uid, promotion: Promotion) -> ApiResult<AuditOfferView> {
    let currency = promotion.currency;
    let money = |minor| MoneyView::from(Money::new(minor, currency));
    let given_minor = i64::try_from(rows.quota_used(QuotaKey::Budget(id))?).unwrap_or(i64::MAX);
    let prices = promotion.prices.iter().map(|price| (price.sku_id, price.price_minor));
    let gifts = of_prices(rows, currency, promotion.gifts.iter().map(|gift| (gift.sku_id, 0)))?;
    let offer = of_prices(rows, currency, prices)?;
    Ok(AuditOfferView {
        name: promotion.name.clone(),
        worth: worth_minor(rows, &promotion)?.map(money).or(offer.worth),
        unpriced_units: Some(unpriced_gifts(rows, &promotion)?).filter(|units| *units > 0),
        uses_max: promotion.uses_max,
        given: Some(money(given_minor)),
        promotion: Some(promotion),
        foreign_prices: offer.foreign_prices.into_iter().chain(gifts.foreign_prices).collect(),
    })
}

fn unpriced_gifts(rows: &ReadView, promotion: &Promotion) -> ApiResult<u64> {
    let mut units = 0_u64;
    for gift in &promotion.gifts {
        let policy = rows.content::<SkuPolicy>(gift.sku_id.0)?;
        let components = policy.map_or(Ok(0), |policy| rows.unpriced_components(&policy))?;
        let in_one = components.max(rows.is_unpriced(gift.sku_id)?.into());
        units = units.saturating_add(in_one.saturating_mul(gift.quantity.into()));
    }
    Ok(units)
}

fn of_price_list(rows: &ReadView, list: &PriceList) -> ApiResult<AuditOfferView> {
    let offer = of_prices(rows, list.currency, list.prices.iter().map(|price| (price.sku_id, price.price_minor)))?;
    Ok(AuditOfferView { name: list.name.clone(), ..offer })
}

/// Compares some prices with the present prices of their SKUs.
fn of_prices(
    rows: &ReadView,
    currency: Currency,
    prices: impl IntoIterator<Item = (SkuId, i64)>,
) -> ApiResult<AuditOfferView> {
    let (mut largest_minor, mut lowest) = (None, BTreeMap::new());
    for (sku, price_minor) in prices {
        let Some(usual) = rows.sku(sku)?.map(|sku| sku.terms.price) else { continue };
        if usual.currency == currency {
            largest_minor = largest_minor.max(Some(usual.minor.saturating_sub(price_minor).max(0)));
        }
        let contents = rows.content::<SkuPolicy>(sku.0)?.map(|policy| rows.bundle_contents(&policy)).transpose()?;
        for worth in rows.foreign_worth(sku, contents.unwrap_or_default(), currency)? {
            let known = lowest.entry(worth.currency).or_insert((worth, price_minor));
            if is_cheaper((worth, price_minor), *known) {
                *known = (worth, price_minor);
            }
        }
    }
    let money = |minor| MoneyView::from(Money::new(minor, currency));
    let foreign =
        lowest.into_values().map(|(usual, minor)| ForeignPriceView { price: money(minor), usual: usual.into() });
    Ok(AuditOfferView {
        worth: largest_minor.map(money),
        foreign_prices: foreign.collect(),
        ..AuditOfferView::default()
    })
}

/// Whether the first pair of a worth and a price has the lower rate. Each price counts one minor unit
/// more, so that a free trifle does not hide a dear item for almost nothing.
fn is_cheaper((worth, price_minor): (Money, i64), (other, other_price_minor): (Money, i64)) -> bool {
    i128::from(worth.minor) * (i128::from(other_price_minor) + 1)
        > i128::from(other.minor) * (i128::from(price_minor) + 1)
}
