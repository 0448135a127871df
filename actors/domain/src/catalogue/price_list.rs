//! A price list: prices for certain customers, quantities and times.
//!
//! The lowest price that applies to a customer counts, so no list can raise a price.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::{
    document::{DOCUMENTS_LEVEL, DocumentBody, DocumentKind, ListKey, NoAction},
    id::{SkuId, as_text},
    json_text::currency_text,
    money::{Currency, Money},
    people::{AuditTopic, Permission},
    time::Timestamp,
};

/// Maximum number of characters in the code of a price list, a customer level or an agent tier.
pub const PRICE_CODE_CHARS_MAX: usize = 40;
/// Maximum number of prices in one list. With long numbers, the size of the document limits them to
/// fewer.
pub const LIST_PRICES_MAX: usize = 800;
/// Maximum number of customer levels, and of agent tiers, that one list names.
pub const LIST_CUSTOMERS_MAX: usize = 50;

/// The list of the price lists that are in force or will be. The value is always 0.
const ACTIVE: u8 = 1;

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "UPPERCASE")]
pub enum PriceListStatus {
    Active,
    Paused,
}

/// The price of a SKU in a list.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct ListPrice {
    #[serde(with = "as_text")]
    #[schemars(with = "SkuId")]
    pub sku_id: SkuId,
    /// Units of the SKU that an order must have at least.
    pub min_quantity: u32,
    /// For one unit, in minor units of the list's currency.
    pub price_minor: i64,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct PriceList {
    /// The merchant's own code, unique. It decides between equal prices.
    pub code: String,
    pub name: String,
    /// It applies to orders in this currency.
    #[serde(with = "currency_text")]
    #[schemars(with = "Currency")]
    pub currency: Currency,
    /// Codes of the buyers to whom it applies. If both lists are empty, it applies to all.
    pub customer_levels: Vec<String>,
    /// Codes of the buyers to whom it applies. If both lists are empty, it applies to all.
    pub agent_tiers: Vec<String>,
    /// Inclusive; null for no start.
    pub starts_at: Option<Timestamp>,
    /// Exclusive; null for no end.
    pub ends_at: Option<Timestamp>,
    pub status: PriceListStatus,
    /// Sorted by SKU and quantity, without duplicates.
    pub prices: Vec<ListPrice>,
}

impl PriceList {
    /// The key of the list of all active price lists.
    pub const ACTIVE: ListKey = ListKey { list: ACTIVE, value: 0 };
}

impl DocumentBody for PriceList {
    const KIND: DocumentKind = DocumentKind {
        number: 5,
        name: "price_list",
        id_prefix: "prl_",
        event_prefix: "catalog.price_list",
        event_verbs: &["created", "changed", "deleted"],
        read_permission: Permission::CatalogRead,
        audit_topic: AuditTopic::Prices,
        level: DOCUMENTS_LEVEL,
        additions: &[],
        personal_data: None,
    };
    type Action = NoAction;

    fn list_keys(&self) -> Vec<ListKey> {
        let active = (self.status == PriceListStatus::Active).then_some(Self::ACTIVE);
        [ListKey::ALL].into_iter().chain(active).collect()
    }

    fn code(&self) -> Option<&str> {
        Some(&self.code)
    }
}

/// What the price of a SKU depends on.
#[derive(Clone, Copy, Debug)]
pub struct PriceQuery<'a> {
    pub sku: SkuId,
    /// The SKU's own price.
    pub own_price: Money,
    /// Currency of the order.
    pub currency: Currency,
    /// Units of the SKU in the whole order.
    pub quantity: u32,
    pub customer_level: Option<&'a str>,
    pub agent_tier: Option<&'a str>,
    /// Milliseconds since the Unix epoch.
    pub at_ms: i64,
}

/// The reason why a price applies or does not. The reasons against it are in order of precedence.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, JsonSchema)]
#[serde(rename_all = "SCREAMING_SNAKE_CASE")]
#[schemars(inline)]
pub enum PriceReason {
    Chosen,
    NotLowest,
    WrongCurrency,
    NotStarted,
    Ended,
    WrongCustomer,
    /// The order has fewer units than the price requires.
    MinQuantity,
}

/// A price that a SKU has for some customers, quantities or times.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct PriceCandidate {
    /// Code of the list; `None` for the SKU's own price.
    pub price_list: Option<String>,
    pub min_quantity: u32,
    pub price: Money,
    pub why: PriceReason,
}

/// Returns all prices of a SKU. If one applies, it is the first, and its reason is
/// [`PriceReason::Chosen`]. Paused lists are ignored.
pub fn price_candidates<'a>(
    query: &PriceQuery<'_>,
    lists: impl IntoIterator<Item = &'a PriceList>,
) -> Vec<PriceCandidate> {
    let is_wrong = (query.own_price.currency != query.currency).then_some(PriceReason::WrongCurrency);
    let own = PriceCandidate {
        price_list: None,
        min_quantity: 1,
        price: query.own_price,
        why: is_wrong.unwrap_or(PriceReason::NotLowest),
    };
    let mut candidates = vec![own];
    for list in lists.into_iter().filter(|list| list.status == PriceListStatus::Active) {
        let refusal = refusal(query, list);
        let first = list.prices.partition_point(|entry| entry.sku_id < query.sku);
        for entry in list.prices[first..].iter().take_while(|entry| entry.sku_id == query.sku) {
            let too_few = (query.quantity < entry.min_quantity).then_some(PriceReason::MinQuantity);
            candidates.push(PriceCandidate {
                price_list: Some(list.code.clone()),
                min_quantity: entry.min_quantity,
                price: Money::new(entry.price_minor, list.currency),
                why: refusal.or(too_few).unwrap_or(PriceReason::NotLowest),
            });
        }
    }
    candidates.sort_by(|left, right| {
        let key = |one: &PriceCandidate| {
            let applies = one.why == PriceReason::NotLowest;
            (!applies, if applies { one.price.minor } else { 0 })
        };
        // `None`, the SKU's own price, comes before all codes.
        key(left)
            .cmp(&key(right))
            .then_with(|| (&left.price_list, left.min_quantity).cmp(&(&right.price_list, right.min_quantity)))
    });
    if let Some(first) = candidates.first_mut().filter(|first| first.why == PriceReason::NotLowest) {
        first.why = PriceReason::Chosen;
    }
    candidates
}

/// Returns the reason why no price of a list applies.
fn refusal(query: &PriceQuery<'_>, list: &PriceList) -> Option<PriceReason> {
    if list.currency != query.currency {
        Some(PriceReason::WrongCurrency)
    } else if list.starts_at.is_some_and(|start| query.at_ms < start.ms()) {
        Some(PriceReason::NotStarted)
    } else if list.ends_at.is_some_and(|end| query.at_ms >= end.ms()) {
        Some(PriceReason::Ended)
    } else if !is_for_customer(&list.customer_levels, &list.agent_tiers, query.customer_level, query.agent_tier) {
        Some(PriceReason::WrongCustomer)
    } else {
        None
    }
}

/// Returns whether a rule that names these levels and tiers applies to a customer. A rule that names
/// none applies to all.
pub(crate) fn is_for_customer(levels: &[String], tiers: &[String], level: Option<&str>, tier: Option<&str>) -> bool {
    let names = |names: &[String], own: Option<&str>| own.is_some_and(|own| names.iter().any(|name| name == own));
    (levels.is_empty() && tiers.is_empty()) || names(levels, level) || names(tiers, tier)
}

#[cfg(test)]
mod tests {
    use proptest::{collection::vec, option, prelude::*, sample::select};

    use super::*;
    use crate::id::Uid;

    const TEA: SkuId = SkuId(Uid(1));
    const NOW: &str = "2026-03-15T04:00:00.000Z";

    fn at(text: &str) -> Option<Timestamp> {
        Some(text.parse().unwrap())
    }

    fn usd() -> Currency {
        "USD".parse().unwrap()
    }

    /// A list for all customers, with one price.
    fn list(code: &str, price_minor: i64) -> PriceList {
        PriceList {
            code: code.into(),
            name: code.into(),
            currency: Currency::CNY,
            customer_levels: Vec::new(),
            agent_tiers: Vec::new(),
            starts_at: None,
            ends_at: None,
            status: PriceListStatus::Active,
            prices: vec![ListPrice { sku_id: TEA, min_quantity: 1, price_minor }],
        }
    }

    fn query(price_minor: i64, quantity: u32) -> PriceQuery<'static> {
        PriceQuery {
            sku: TEA,
            own_price: Money::new(price_minor, Currency::CNY),
            currency: Currency::CNY,
            quantity,
            customer_level: None,
            agent_tier: None,
            at_ms: at(NOW).unwrap().ms(),
        }
    }

    /// Compares candidates with lines such as `GOLD 90 from 1: CHOSEN`; `-` is the SKU's own price.
    #[track_caller]
    fn check(query: &PriceQuery<'_>, lists: &[PriceList], expected: &[&str]) {
        let lines: Vec<String> = price_candidates(query, lists)
            .iter()
            .map(|one| {
                let list = one.price_list.as_deref().unwrap_or("-");
                let why = serde_json::to_value(one.why).unwrap();
                format!("{list} {} from {}: {}", one.price.minor / 100, one.min_quantity, why.as_str().unwrap())
            })
            .collect();
        assert_eq!(lines, expected);
    }

    #[test]
    fn the_lowest_price_applies() {
        let gold = PriceList { customer_levels: vec!["GOLD".into()], ..list("GOLD", 9_000) };
        let week = PriceList {
            starts_at: at("2026-03-08T16:00:00.000Z"),
            ends_at: at("2026-03-15T16:00:00.000Z"),
            ..list("WEEK", 8_000)
        };
        let member = PriceQuery { customer_level: Some("GOLD"), ..query(10_000, 1) };
        let expected = ["WEEK 80 from 1: CHOSEN", "GOLD 90 from 1: NOT_LOWEST", "- 100 from 1: NOT_LOWEST"];
        check(&member, &[gold, week], &expected);
    }

    #[test]
    fn a_list_cannot_raise_a_price() {
        let silver = PriceList { customer_levels: vec!["SILVER".into()], ..list("SILVER", 8_500) };
        let member = PriceQuery { customer_level: Some("SILVER"), ..query(8_000, 1) };
        check(&member, &[silver], &["- 80 from 1: CHOSEN", "SILVER 85 from 1: NOT_LOWEST"]);
    }

    #[test]
    fn equal_prices_are_decided_by_code() {
        let lists = [list("ZETA", 8_500), list("ALFA", 8_500)];
        let expected = ["ALFA 85 from 1: CHOSEN", "ZETA 85 from 1: NOT_LOWEST", "- 100 from 1: NOT_LOWEST"];
        check(&query(10_000, 1), &lists, &expected);
        let expected = ["- 85 from 1: CHOSEN", "ALFA 85 from 1: NOT_LOWEST", "ZETA 85 from 1: NOT_LOWEST"];
        check(&query(8_500, 1), &lists, &expected);
    }

    #[test]
    fn each_price_that_does_not_apply_has_a_reason() {
        let mut ten = list("TEN", 7_000);
        ten.prices[0].min_quantity = 10;
        let lists = [
            ten,
            PriceList { agent_tiers: vec!["A".into()], ..list("AGENTS", 6_000) },
            PriceList { ends_at: at("2026-03-14T16:00:00.000Z"), ..list("WINTER", 5_000) },
            PriceList { currency: usd(), ..list("USD", 1_500) },
            PriceList { starts_at: at("2026-03-15T04:00:00.001Z"), ..list("SOON", 4_000) },
            PriceList { status: PriceListStatus::Paused, ..list("PAUSED", 100) },
        ];
        let agent = PriceQuery { agent_tier: Some("B"), ..query(10_000, 9) };
        let expected = [
            "- 100 from 1: CHOSEN",
            "AGENTS 60 from 1: WRONG_CUSTOMER",
            "SOON 40 from 1: NOT_STARTED",
            "TEN 70 from 10: MIN_QUANTITY",
            "USD 15 from 1: WRONG_CURRENCY",
            "WINTER 50 from 1: ENDED",
        ];
        check(&agent, &lists, &expected);
        let in_usd = PriceQuery { currency: "EUR".parse().unwrap(), ..query(10_000, 1) };
        check(&in_usd, &[], &["- 100 from 1: WRONG_CURRENCY"]);
    }

    fn any_list() -> impl Strategy<Value = PriceList> {
        let names = || vec(select(vec!["A", "B"]).prop_map(str::to_owned), 0..2);
        let time = || option::of((0..10i64).prop_map(|ms| Timestamp::from_ms(ms).unwrap()));
        let price = (0..2u128, 1..4u32, 0..5i64).prop_map(|(sku, min_quantity, price_minor)| ListPrice {
            sku_id: SkuId(Uid(sku)),
            min_quantity,
            price_minor,
        });
        let currency = prop::bool::weighted(0.8).prop_map(|is_cny| if is_cny { Currency::CNY } else { usd() });
        let prices = vec(price, 0..4).prop_map(|mut prices| {
            prices.sort_by_key(|price| (price.sku_id, price.min_quantity));
            prices
        });
        ("[A-C]{2}", names(), names(), time(), time(), currency, prices).prop_map(
            |(code, customer_levels, agent_tiers, starts_at, ends_at, currency, prices)| PriceList {
                currency,
                customer_levels,
                agent_tiers,
                starts_at,
                ends_at,
                prices,
                ..list(&code, 0)
            },
        )
    }

    proptest! {
        #[test]
        fn more_lists_never_raise_a_price_and_their_order_does_not_matter(
            lists in vec(any_list(), 0..5),
            more in any_list(),
            own_minor in 0..5i64,
            quantity in 1..4u32,
            at_ms in 0..10i64,
            level in option::of(select(vec!["A", "B"])),
        ) {
            let coded = |(number, list): (usize, PriceList)| PriceList { code: format!("{}{number}", list.code), ..list };
            let lists: Vec<PriceList> = lists.into_iter().enumerate().map(coded).collect();
            let query = PriceQuery { customer_level: level, at_ms, ..query(own_minor, quantity) };
            let chosen = |lists: &[PriceList]| price_candidates(&query, lists).swap_remove(0);
            let before = chosen(&lists);
            prop_assert_eq!(before.why, PriceReason::Chosen, "the SKU's own price always applies");
            prop_assert!(before.price.minor <= own_minor);
            let reversed: Vec<PriceList> = lists.iter().rev().cloned().collect();
            prop_assert_eq!(price_candidates(&query, &lists), price_candidates(&query, &reversed));
            let all: Vec<PriceList> = lists.into_iter().chain([more]).collect();
            prop_assert!(chosen(&all).price.minor <= before.price.minor);
            let chosen_count =
                price_candidates(&query, &all).iter().filter(|one| one.why == PriceReason::Chosen).count();
            prop_assert_eq!(chosen_count, 1);
        }
    }
}
