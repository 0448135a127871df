//! Products in lists, their pictures, and their stock in words.

use agora_api_base::response::price::price_text;
use agora_domain::{Uid, fields::FieldOwner, id::PrefixedId};
use agora_views::products::PropertyCount;
use maud::{Html, html};
use minijinja::{Value, context};

use crate::{
    layout::ShopFrame,
    product_facts::comparisons,
    rows::{ProductId, ProductTile},
    stars,
    terms::{offer_label, regular_price},
    themes::values::{part, picture},
    visit::Visit,
};

/// Maximum number of available units that buyers see as a number.
const FEW_UNITS_MAX: u64 = 10;
/// Number of colours that stand in for missing pictures.
const TONES: u128 = 6;

/// A part of a list of products.
#[derive(Default)]
pub struct TilePage {
    pub tiles: Vec<ProductTile>,
    /// The last product if more follow, and its key in a list by price or relevance.
    pub next: Option<(ProductId, Option<i64>)>,
    /// Whether the list began on another page.
    pub is_continued: bool,
    /// The product after which the previous page begins. `None` for the first page, or if it is not known.
    pub previous: Option<(ProductId, Option<i64>)>,
    /// Number of products on all pages, if it is known.
    pub count: Option<usize>,
    pub properties: Vec<Vec<PropertyCount>>,
}

impl TilePage {
    /// Takes the result of [`crate::rows::StoreRows::newest`].
    pub fn of_newest((tiles, has_more): (Vec<ProductTile>, bool), after: Option<ProductId>) -> Self {
        let next = tiles.last().filter(|_| has_more).map(|last| (last.id, None));
        Self { tiles, next, is_continued: after.is_some(), ..Self::default() }
    }
}

/// Returns a list of products for a template.
pub fn shelf(visit: &Visit, shop: &ShopFrame, tiles: &[ProductTile]) -> Vec<Value> {
    let (before, after) = visit.say("from {price}").split_once("{price}").unwrap_or_default();
    let tax = shop.own.price_note.as_ref().and_then(|note| note.tax(visit));
    let value = |tile: &ProductTile| {
        let price = html! {
            @if let Some(price) = tile.price {
                span.price {
                    @if tile.has_several_prices && !before.is_empty() { small { (before) } }
                    (price_text(price, shop.currency, visit.formats))
                    @if tile.has_several_prices && !after.is_empty() { small { (after) } }
                    (regular_price(visit, shop, &tile.offer))
                    @if let Some(tax) = tax.filter(|_| !tile.is_gift_card) { " " small { (tax) } }
                    (comparisons(visit, shop, price, &tile.offer, tile.basis))
                }
            }
        };
        let is_available = tile.available_units > 0;
        context! {
            picture => tile.picture.as_ref().map(|one| picture(&one.hash, &one.alt)),
            title => &tile.title,
            url => visit.link(&tile.path, &[]),
            price => part(price),
            stars => tile.rating.as_ref().map(|rating| part(stars::summary(visit, rating))),
            stock => (tile.available_units <= FEW_UNITS_MAX).then(|| few_units(visit, tile.available_units)),
            offer => offer_label(visit, &tile.offer).filter(|_| is_available),
            blank => tile.picture.is_none().then(|| part(blank_picture(&tile.title, tile.id.uid()))),
            is_available,
            fields => shop.fields(visit, FieldOwner::Product, &tile.fields),
        }
    };
    tiles.iter().map(value).collect()
}

/// Returns the path of a picture with at most this width, in pixels: 160, 480 or 1200.
pub fn picture_path(hash: &str, width: u32) -> String {
    format!("/media/{hash}/{width}")
}

/// Returns what is shown instead of a missing picture: the first letter of the title on a colour that
/// always belongs to the product.
pub fn blank_picture(title: &str, id: Uid) -> Html {
    let letter = title.chars().find(|letter| letter.is_alphanumeric()).unwrap_or('·');
    // Ids of neighbours are similar, so the letter has an influence too.
    let tone = id.0.wrapping_add(u32::from(letter).into()) % TONES;
    html! {
        span.blank data-tone=(tone) aria-hidden="true" { span { (letter.to_uppercase()) } }
    }
}

/// Returns the available units, such as `2 left`, or that there are none.
fn few_units(visit: &Visit, units: u64) -> String {
    if units == 0 { visit.say("Sold out").to_owned() } else { visit.fill("{n} left", &[("n", &units)]) }
}

/// Returns the availability of a variant in words.
pub fn stock_text(visit: &Visit, units: u64) -> String {
    if units > FEW_UNITS_MAX { visit.say("In stock").to_owned() } else { few_units(visit, units) }
}

/// Whether buyers should hurry.
pub fn is_scarce(units: u64) -> bool {
    (1..=FEW_UNITS_MAX).contains(&units)
}
