//! `/storefront/home`: the sections of the look, and the products of running flash sales.

use agora_api_base::{
    kinds::{HomeSection, SectionKind},
    response::problem::ApiResult,
};
use agora_domain::{content::LookText, id::PrefixedId, markdown::render, pricing::RuleStatus};
use schemars::JsonSchema;
use serde::Serialize;

use super::{
    bodies::{StorefrontPicture, StorefrontTile},
    views::CatalogueJson,
};
use crate::{
    home::{category_picture, section_categories},
    look::text_in,
    look_json::{self, StorefrontMenuEntry},
    menus::ShownLink,
    rows::{CategoryId, ProductTile, StoreRows, TILES_MAX},
};

#[derive(Serialize, JsonSchema)]
pub struct StorefrontHome<'a> {
    /// In the order in which they are shown. Empty if the look has none.
    sections: Vec<StorefrontSection<'a>>,
    /// Products at the price of a flash sale, out of the 24 newest sales that run.
    flash_sales: Vec<StorefrontTile<'a>>,
}

#[derive(Serialize, JsonSchema)]
struct StorefrontSection<'a> {
    /// Decides which other fields are filled.
    kind: SectionKind,
    /// Null if the merchant has entered none.
    heading: Option<&'a str>,
    /// The formatted text, without scripts.
    text_html: Option<String>,
    /// Null without one.
    picture: Option<StorefrontPicture>,
    /// Null without one.
    button: Option<StorefrontMenuEntry>,
    /// The category whose newest products it shows.
    category_id: Option<CategoryId>,
    /// For `CATEGORIES`: those that buyers see.
    categories: Vec<CategoryTile>,
    /// For `PRODUCTS`: those that buyers see.
    products: Vec<StorefrontTile<'a>>,
}

#[derive(Serialize, JsonSchema)]
#[schemars(inline)]
struct CategoryTile {
    id: CategoryId,
    name: String,
    /// Its own picture, or else that of its newest product.
    picture: Option<StorefrontPicture>,
}

/// The products that a response borrows.
pub struct HomeShelves<'a> {
    sections: Vec<(&'a HomeSection, Vec<ProductTile>)>,
    flash_sales: Vec<ProductTile>,
}

impl<'a> HomeShelves<'a> {
    pub fn read(rows: &'a StoreRows) -> ApiResult<Self> {
        let mut sections = Vec::new();
        for section in rows.look.iter().flat_map(|look| &look.content.sections) {
            let is_hidden = match section.category_id {
                Some(id) if section.product_ids.is_empty() => rows.category_path(id)?.is_none(),
                _ => false,
            };
            let tiles = match section.kind {
                SectionKind::Products if is_hidden => continue,
                SectionKind::Products if section.product_ids.is_empty() => {
                    rows.newest(section.category_id, None, section.tile_count())?.0
                }
                SectionKind::Products => rows.tiles(section.product_ids.iter().map(|id| id.uid()))?,
                _ => Vec::new(),
            };
            sections.push((section, tiles));
        }
        Ok(Self { sections, flash_sales: in_flash_sales(rows)? })
    }

    pub fn show(&self, shown: &CatalogueJson<'_>) -> ApiResult<StorefrontHome<'_>> {
        let sections = self.sections.iter().map(|(one, tiles)| section(shown, one, tiles));
        let flash_sales = self.flash_sales.iter().map(|tile| shown.tile(tile)).filter(|tile| tile.is_in_flash_sale);
        Ok(StorefrontHome { sections: sections.collect::<ApiResult<_>>()?, flash_sales: flash_sales.collect() })
    }
}

fn in_flash_sales(rows: &StoreRows) -> ApiResult<Vec<ProductTile>> {
    let now_ms = rows.api.shop.now_ms();
    let running = rows.offers.rules.pricing.set().flash_sales.values().rev().filter(|sale| {
        sale.status == RuleStatus::Active
            && sale.starts_at.is_none_or(|start| start.ms() <= now_ms)
            && sale.ends_at.is_none_or(|end| now_ms < end.ms())
    });

    let mut ids = Vec::new();
    for sale in running.take(TILES_MAX) {
        let new = rows.view().product_of(sale.sku_id)?.map(|id| id.uid()).filter(|id| !ids.contains(id));
        ids.extend(new);
    }
    rows.tiles(ids.into_iter())
}

fn section<'a>(
    shown: &CatalogueJson<'_>,
    section: &'a HomeSection,
    tiles: &'a [ProductTile],
) -> ApiResult<StorefrontSection<'a>> {
    let rows = shown.rows;
    let text = |text: &'a Option<LookText>| text_in(text.as_ref(), rows.language);
    let button = section.button.as_ref().map(|entry| ShownLink::of_entry(rows, entry)).transpose()?.flatten();

    let mut categories = Vec::new();
    if section.kind == SectionKind::Categories {
        for link in section_categories(rows, section, &rows.categories_below(None)?)? {
            let picture = category_picture(rows, &link)?.map(|hash| shown.picture_of(&hash, ""));
            categories.push(CategoryTile { id: link.id, name: link.name, picture });
        }
    }

    Ok(StorefrontSection {
        kind: section.kind,
        heading: text(&section.heading),
        text_html: text(&section.text).map(|text| render(text, &shown.origin).html),
        picture: section.picture.as_ref().map(|hash| shown.picture_of(hash, text(&section.alt).unwrap_or_default())),
        button: button.map(|link| look_json::link(&shown.origin, &link)),
        category_id: section.category_id,
        categories,
        products: tiles.iter().map(|tile| shown.tile(tile)).collect(),
    })
}
