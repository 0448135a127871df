//! The order and the filters that a buyer has chosen for a list, and the links that change them.

use std::collections::BTreeSet;

use agora_api_base::{request::query::Query, response::problem::ApiResult, shared::product_search::ProductSearch};
use agora_domain::{Currency, ErrorText, Money, Uid, id::PrefixedId};
use agora_views::{
    products::{FILTERS_MAX, ListScope, ProductQuery, ProductSorting},
    text::folded,
};
use maud::{Html, html};

use crate::{
    rows::{ProductId, TILES_MAX},
    visit::Visit,
};

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum ListOrder {
    Featured,
    Relevance,
    Newest,
    Cheapest,
    Dearest,
}

impl ListOrder {
    const ALL: [Self; 5] = [Self::Relevance, Self::Newest, Self::Cheapest, Self::Dearest, Self::Featured];

    /// Returns the orders of a list with this search text. The first is the default.
    fn offered(text: &str, has_own_order: bool) -> &'static [Self] {
        match text {
            "" if has_own_order => &[Self::Featured, Self::Newest, Self::Cheapest, Self::Dearest],
            "" => &[Self::Newest, Self::Cheapest, Self::Dearest],
            _ => &[Self::Relevance, Self::Newest, Self::Cheapest, Self::Dearest],
        }
    }

    /// Returns the value of `sort`, as in the API.
    fn name(self) -> &'static str {
        match self {
            Self::Featured => "featured",
            Self::Relevance => "relevance",
            Self::Newest => "-created_at",
            Self::Cheapest => "price",
            Self::Dearest => "-price",
        }
    }

    fn sorting(self) -> (ProductSorting, bool) {
        match self {
            Self::Featured | Self::Relevance => (ProductSorting::Relevance, true),
            Self::Newest => (ProductSorting::Created, true),
            Self::Cheapest => (ProductSorting::Price, false),
            Self::Dearest => (ProductSorting::Price, true),
        }
    }

    fn label(self, visit: &Visit) -> &str {
        match self {
            Self::Featured => visit.say("Featured"),
            Self::Relevance => visit.say("Best match"),
            Self::Newest => visit.say("Newest"),
            Self::Cheapest => visit.say("Lowest price"),
            Self::Dearest => visit.say("Highest price"),
        }
    }
}

#[derive(Clone, Debug)]
pub struct ListChoice<'a> {
    /// The search text; empty outside the search.
    pub text: &'a str,
    order: ListOrder,
    /// Whether the list is that of a category with a `product_order`.
    has_own_order: bool,
    pub only_available: bool,
    /// See [`ListScope::filters`]. Sorted, so that a selection has one address.
    pub filters: Vec<String>,
    /// The lowest and the highest price.
    pub prices_minor: [Option<i64>; 2],
    pub currency: Currency,
}

impl<'a> ListChoice<'a> {
    /// All products, the newest first.
    pub const PLAIN: Self = Self {
        text: "",
        order: ListOrder::Newest,
        has_own_order: false,
        only_available: false,
        filters: Vec::new(),
        prices_minor: [None; 2],
        currency: Currency::CNY,
    };

    /// Ignores invalid values.
    pub fn of(visit: &Visit, text: &'a str, has_own_order: bool, currency: Currency) -> Self {
        let offered = ListOrder::offered(text, has_own_order);
        let name = visit.parameter("sort");
        let order = offered.iter().copied().find(|order| name.as_deref() == Some(order.name()));
        let only_available = visit.parameter("available").as_deref() == Some("1");
        let mut filters = filters_in(&visit.parameter("filter").unwrap_or_default());
        filters.retain(|filter| filter.contains(':'));
        filters.truncate(FILTERS_MAX);
        let prices_minor = match ["price_min", "price_max"].map(|name| minor_in(&visit.parameter(name)?, currency)) {
            [Some(low), Some(high)] if low > high => [Some(high), Some(low)],
            given => given,
        };
        Self {
            text,
            order: order.unwrap_or(offered[0]),
            has_own_order,
            only_available,
            filters,
            prices_minor,
            currency,
        }
    }

    /// Reads the parameters of the API. Without a text, `relevance` means the default.
    ///
    /// # Errors
    /// 400 for an invalid value.
    pub fn of_query(query: &Query<'_>, text: &'a str, has_own_order: bool) -> ApiResult<Self> {
        let offered = ListOrder::offered(text, has_own_order);
        let order = query.read_choice("sort", &ListOrder::ALL, ListOrder::name)?.filter(|one| offered.contains(one));
        let only_available = query.read_switch("available", "available products")?;
        let must_be =
            ErrorText::new("at most {max} values such as Colour:Red, separated by |").with("max", FILTERS_MAX);
        let filters = query.read_given("filter", must_be, |given| {
            Some(filters_in(given)).filter(|all| all.len() <= FILTERS_MAX && all.iter().all(|one| one.contains(':')))
        })?;
        let price = |name: &'static str| {
            query.read_given(name, "an amount in minor units", |given| given.parse::<i64>().ok().filter(|n| *n >= 0))
        };
        let (filters, prices_minor) = (filters.unwrap_or_default(), [price("price_gte")?, price("price_lte")?]);
        let order = order.unwrap_or(offered[0]);
        Ok(Self { text, order, has_own_order, only_available, filters, prices_minor, currency: Self::PLAIN.currency })
    }

    /// Returns the values of `sort`.
    pub fn order_names() -> [&'static str; 5] {
        ListOrder::ALL.map(ListOrder::name)
    }

    fn offered(&self) -> &'static [ListOrder] {
        ListOrder::offered(self.text, self.has_own_order)
    }

    pub fn is_plain(&self) -> bool {
        self.parameters().is_empty()
    }

    /// Whether a property or a price is chosen.
    pub fn narrows(&self) -> bool {
        !self.filters.is_empty() || self.prices_minor != [None; 2]
    }

    /// Returns the same list without properties and prices.
    pub fn widened(&self) -> Self {
        Self { filters: Vec::new(), prices_minor: [None; 2], ..*self }
    }

    /// Returns a price as addresses have it, without a fraction of zero.
    pub fn amount(&self, minor: i64) -> String {
        let major = Money::new(minor, self.currency).major().to_string();
        let whole = major.split_once('.').filter(|(_, fraction)| fraction.bytes().all(|digit| digit == b'0'));
        whole.map_or(major.as_str(), |(whole, _)| whole).to_owned()
    }

    /// Returns the parameters of the list's first page, without defaults.
    pub fn parameters(&self) -> Vec<(&'static str, String)> {
        let all = [
            ("q", (!self.text.is_empty()).then(|| self.text.to_owned())),
            ("sort", (self.order != self.offered()[0]).then(|| self.order.name().to_owned())),
            ("available", self.only_available.then(|| "1".to_owned())),
            ("filter", (!self.filters.is_empty()).then(|| self.filters.join("|"))),
            ("price_min", self.prices_minor[0].map(|minor| self.amount(minor))),
            ("price_max", self.prices_minor[1].map(|minor| self.amount(minor))),
        ];
        all.into_iter().filter_map(|(name, value)| Some((name, value?))).collect()
    }

    /// Returns the address of the first page of the list at `path`, or of the page after a product with its key.
    pub fn link(&self, visit: &Visit, path: &str, after: Option<(ProductId, Option<i64>)>) -> String {
        let mut parameters = self.parameters();
        if let Some((last, key)) = after {
            parameters.push(("after", last.to_string()));
            parameters.extend(self.key_parameter().zip(key.map(|key| key.to_string())));
        }
        visit.link(path, &Vec::from_iter(parameters.iter().map(|(name, value)| (*name, value.as_str()))))
    }

    /// Returns the parameter with the key of the previous page's last product, if the order has one.
    fn key_parameter(&self) -> Option<&'static str> {
        match self.order {
            ListOrder::Featured | ListOrder::Relevance => Some("after_score"),
            ListOrder::Cheapest | ListOrder::Dearest => Some("after_price"),
            ListOrder::Newest => None,
        }
    }

    /// Returns the search for the page after the product `after`.
    pub fn search(&self, visit: &Visit, after: Option<ProductId>) -> ProductSearch {
        let key = self.key_parameter().and_then(|name| visit.parameter(name)?.parse::<i64>().ok());
        let mut search = self.search_after(after.map(|id| (id.uid(), key)), TILES_MAX);
        search.within.get_or_insert_default().is_browsed = true;
        search
    }

    /// Returns the search for the page after a product with its key.
    pub fn search_after(&self, after: Option<(Uid, Option<i64>)>, limit: usize) -> ProductSearch {
        let selection = ProductQuery {
            text: self.text.to_owned(),
            category: None,
            price_minor: self.prices_minor[0].unwrap_or(i64::MIN)..=self.prices_minor[1].unwrap_or(i64::MAX),
            is_available: self.only_available,
        };
        let within = Some(ListScope { filters: self.filters.clone(), ..ListScope::default() });
        ProductSearch { selection, within, sorting: self.order.sorting(), after, limit, facets: Vec::new() }
    }

    /// Returns links to the first page of the list at `path`, in each order and with the other filter.
    pub fn links(&self, visit: &Visit, path: &str) -> Html {
        let toggled = Self { only_available: !self.only_available, ..self.clone() };
        let sorted = |order: ListOrder| Self { order, ..self.clone() }.link(visit, path, None);
        html! {
            nav.list-choice aria-label=(visit.say("Sort and filter")) {
                @for order in self.offered() {
                    a rel="nofollow" href=(sorted(*order)) aria-current=[(*order == self.order).then_some("true")] {
                        (order.label(visit))
                    }
                }
                a.only rel="nofollow" href=(toggled.link(visit, path, None))
                    aria-current=[self.only_available.then_some("true")] { (visit.say("Only available")) }
            }
        }
    }
}

fn filters_in(text: &str) -> Vec<String> {
    let all: BTreeSet<&str> = text.split('|').map(str::trim).filter(|filter| !filter.is_empty()).collect();
    all.into_iter().map(str::to_owned).collect()
}

/// Reads an amount as people type it. A last point or comma begins the fraction, unless it groups thousands.
fn minor_in(text: &str, currency: Currency) -> Option<i64> {
    let (text, places) = (folded(text), currency.exponent() as usize);
    let parts = text.rsplit_once(['.', ',', '。']).filter(|(_, fraction)| fraction.len() != 3 || places == 3);
    let (whole, fraction) = parts.unwrap_or((text.as_str(), ""));
    let whole = whole.replace(['.', ',', ' ', '\''], "");
    let digits = format!("0{whole}{fraction:0<places$.places$}");
    digits.parse().ok().filter(|_| text.contains(|sign: char| sign.is_ascii_digit()))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_amount_is_read_as_people_type_it() {
        for (text, minor) in
            [("19", 1_900), ("19,9", 1_990), ("19.90", 1_990), ("1.234,50", 123_450), ("1,000", 100_000)]
        {
            assert_eq!(minor_in(text, Currency::CNY), Some(minor), "{text}");
        }
        assert_eq!(minor_in("１２００", "JPY".parse().unwrap()), Some(1_200));
        for bad in [" ", ".", "-5", "1e3", "NaN", "99999999999999999999"] {
            assert_eq!(minor_in(bad, Currency::CNY), None, "{bad}");
        }
    }
}
