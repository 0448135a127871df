//! The order and the filter that a buyer has chosen for a list, and the links that change them.

use agora_api_base::shared::product_search::ProductSearch;
use agora_domain::id::PrefixedId;
use agora_views::products::{ProductQuery, ProductSorting};
use maud::{Markup, html};

use crate::{
    rows::{ProductId, TILES_MAX},
    visit::Visit,
};

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum ListOrder {
    Relevance,
    Newest,
    Cheapest,
    Dearest,
}

impl ListOrder {
    /// Returns the orders of a list with this search text. The first is the default.
    fn offered(text: &str) -> &'static [Self] {
        if text.is_empty() {
            &[Self::Newest, Self::Cheapest, Self::Dearest]
        } else {
            &[Self::Relevance, Self::Newest, Self::Cheapest, Self::Dearest]
        }
    }

    /// Returns the value of `sort`, as in the API.
    fn name(self) -> &'static str {
        match self {
            Self::Relevance => "relevance",
            Self::Newest => "-created_at",
            Self::Cheapest => "price",
            Self::Dearest => "-price",
        }
    }

    fn sorting(self) -> (ProductSorting, bool) {
        match self {
            Self::Relevance => (ProductSorting::Relevance, true),
            Self::Newest => (ProductSorting::Created, true),
            Self::Cheapest => (ProductSorting::Price, false),
            Self::Dearest => (ProductSorting::Price, true),
        }
    }

    fn label(self, visit: &Visit) -> &'static str {
        match self {
            Self::Relevance => visit.say("Best match", "最相关"),
            Self::Newest => visit.say("Newest", "最新"),
            Self::Cheapest => visit.say("Lowest price", "价格从低到高"),
            Self::Dearest => visit.say("Highest price", "价格从高到低"),
        }
    }
}

#[derive(Clone, Copy, Debug)]
pub struct ListChoice<'a> {
    /// The search text; empty outside the search.
    pub text: &'a str,
    order: ListOrder,
    pub only_available: bool,
}

impl<'a> ListChoice<'a> {
    /// All products, the newest first.
    pub const PLAIN: Self = Self { text: "", order: ListOrder::Newest, only_available: false };

    /// Ignores invalid values.
    pub fn of(visit: &Visit, text: &'a str) -> Self {
        let (offered, name) = (ListOrder::offered(text), visit.parameter("sort"));
        let order = offered.iter().copied().find(|order| name.as_deref() == Some(order.name()));
        let only_available = visit.parameter("available").as_deref() == Some("1");
        Self { text, order: order.unwrap_or(offered[0]), only_available }
    }

    pub fn is_plain(self) -> bool {
        self.parameters().is_empty()
    }

    /// Returns the parameters of the list's first page, without defaults.
    pub fn parameters(self) -> Vec<(&'static str, &'a str)> {
        let text = (!self.text.is_empty()).then_some(("q", self.text));
        let order = (self.order != ListOrder::offered(self.text)[0]).then_some(("sort", self.order.name()));
        [text, order, self.only_available.then_some(("available", "1"))].into_iter().flatten().collect()
    }

    /// Returns the search for the page after the product `after`.
    pub fn search(self, visit: &Visit, after: Option<ProductId>) -> ProductSearch {
        let sorting = self.order.sorting();
        let price = visit.parameter("after_price").filter(|_| sorting.0 == ProductSorting::Price);
        let price = price.and_then(|minor| minor.parse::<i64>().ok());
        let selection = ProductQuery {
            text: self.text.to_owned(),
            category: None,
            price_minor: i64::MIN..=i64::MAX,
            is_available: self.only_available,
        };
        let after = after.map(|id| (id.uid(), price));
        ProductSearch { selection, within: None, sorting, after, limit: TILES_MAX, facets: Vec::new() }
    }

    /// Returns links to the first page of the list at `path`, in each order and with the other filter.
    pub fn links(self, visit: &Visit, path: &str) -> Markup {
        let toggled = Self { only_available: !self.only_available, ..self };
        let sorted = |order: ListOrder| visit.link(path, &Self { order, ..self }.parameters());
        html! {
            nav.list-choice aria-label=(visit.say("Sort and filter", "排序与筛选")) {
                @for order in ListOrder::offered(self.text) {
                    a rel="nofollow" href=(sorted(*order)) aria-current=[(*order == self.order).then_some("true")] {
                        (order.label(visit))
                    }
                }
                a.only rel="nofollow" href=(visit.link(path, &toggled.parameters()))
                    aria-current=[self.only_available.then_some("true")] { (visit.say("Only available", "仅看有货")) }
            }
        }
    }
}
