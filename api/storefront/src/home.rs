//! The home page: the sections of the look, or else all products.

use agora_api_base::{
    kinds::{HomeSection, SectionKind},
    response::problem::ApiResult,
    state::ApiState,
};
use agora_domain::{id::PrefixedId, markdown::to_html};
use maud::Html;
use minijinja::{Value, context};

use crate::{
    finding,
    layout::{PageHead, ShopFrame, category_links},
    list_choice::ListChoice,
    lists,
    look::text_in,
    menus::ShownLink,
    rows::{CategoryLink, ProductId, StoreRows, TILES_MAX},
    themes::values::{part, picture},
    tiles::{TilePage, blank_picture, shelf},
    visit::Visit,
};

/// Number of products whose pictures stand in for that of a section.
const STAND_INS: usize = 3;
/// Number of products that the own sections of a theme can show.
const OWN_SECTION_TILES: usize = 12;

pub fn page(
    api: &ApiState,
    visit: &Visit,
    shop: &ShopFrame,
    rows: &StoreRows,
    after: Option<ProductId>,
) -> ApiResult<(PageHead, Html)> {
    let look = shop.own.content();
    let sections = look.filter(|_| after.is_none()).map(|look| look.sections.as_slice()).unwrap_or_default();
    let page = match after {
        _ if !sections.is_empty() => TilePage::default(),
        None => TilePage::of_newest(rows.newest(None, None, TILES_MAX)?, None),
        Some(_) => finding::newest(api, rows, None, ListChoice::PLAIN.search(visit, after))?,
    };
    let categories = category_links(visit, &shop.categories, None);

    let mut parts = if after.is_none() { own_sections(visit, shop, rows, &categories)? } else { Vec::new() };
    for (row, section) in sections.iter().enumerate() {
        parts.push((row, SectionView { visit, shop, rows, section, is_first: row == 0 }.markup()?));
    }
    parts.sort_by_key(|(position, _)| *position);

    let tiles = shelf(visit, shop, &page.tiles);
    let with_picture = tiles.iter().zip(&page.tiles).filter(|(_, tile)| tile.picture.is_some());
    let featured = Value::from_iter(with_picture.map(|(value, _)| value).take(STAND_INS));
    let variables = context! {
        list => sections.is_empty().then(|| lists::list(visit, &page, "/", &ListChoice::PLAIN)),
        sections => Value::from_safe_string(parts.into_iter().map(|(_, markup)| markup.into_string()).collect()),
        has_heading => sections.first().is_some_and(|section| section.kind == SectionKind::Picture),
        tiles,
        featured,
        categories,
    };

    let description = match look.and_then(|look| text_in(look.description.as_ref(), visit.language)) {
        Some(own) => own.to_owned(),
        None => visit.fill("{shop}: all products with prices and stock.", &[("shop", &shop.name)]),
    };
    let title = page.is_continued.then(|| visit.say("All products").to_owned());
    let head = PageHead { title, parameters: lists::after(visit), ..PageHead::new("/", description) };
    Ok((head, shop.render(visit, "home.html", variables)))
}

/// Returns the sections of the theme, after their positions.
fn own_sections(
    visit: &Visit,
    shop: &ShopFrame,
    rows: &StoreRows,
    categories: &Value,
) -> ApiResult<Vec<(usize, Html)>> {
    let Some(theme) = visit.theme.own().filter(|theme| !theme.sections.is_empty()) else { return Ok(Vec::new()) };
    let tiles = Value::from(shelf(visit, shop, &rows.newest(None, None, OWN_SECTION_TILES)?.0));
    let made = theme.sections.iter().map(|(position, template, settings)| {
        let section = context! { settings };
        (*position, shop.render(visit, template, context! { section, tiles => &tiles, categories }))
    });
    Ok(made.collect())
}

struct SectionView<'a> {
    visit: &'a Visit,
    shop: &'a ShopFrame,
    rows: &'a StoreRows,
    section: &'a HomeSection,
    is_first: bool,
}

impl SectionView<'_> {
    fn markup(&self) -> ApiResult<Html> {
        match self.section.kind {
            SectionKind::Picture => self.picture(),
            SectionKind::Categories => self.categories(),
            SectionKind::Products => self.products(),
            SectionKind::Text => {
                let section = self.value("", None)?;
                Ok(self.shop.render(self.visit, "sections/text.html", context! { section }))
            }
        }
    }

    /// Without the merchant's heading and button, it has the `usual` one and a link to the path `list`.
    fn value(&self, usual: &str, list: Option<String>) -> ApiResult<Value> {
        let Self { visit, section, is_first, .. } = *self;
        let button = match &section.button {
            Some(entry) => ShownLink::of_entry(self.rows, entry)?,
            None => list.map(|path| ShownLink::new(visit.say("See all products"), path)),
        };
        Ok(context! {
            heading => text_in(section.heading.as_ref(), visit.language).unwrap_or(usual),
            text => text_in(section.text.as_ref(), visit.language).map(|text| Value::from_safe_string(to_html(text))),
            button => button.map(|link| link.value(visit, None, None)),
            layout => section.layout.as_str(),
            is_first,
        })
    }

    fn picture(&self) -> ApiResult<Html> {
        let pictures: Vec<Value> = if let Some(hash) = &self.section.picture {
            vec![picture(hash, text_in(self.section.alt.as_ref(), self.visit.language).unwrap_or_default())]
        } else {
            let (tiles, _) = self.rows.newest(None, None, STAND_INS)?;
            tiles.into_iter().filter_map(|tile| Some(picture(&tile.picture?.hash, ""))).collect()
        };

        let section = self.value(&self.shop.name, self.is_first.then(|| "/search".to_owned()))?;
        Ok(self.shop.render(self.visit, "sections/picture.html", context! { section, pictures }))
    }

    fn products(&self) -> ApiResult<Html> {
        let (visit, rows, section) = (self.visit, self.rows, self.section);
        let mut usual = visit.say("New in the shop").to_owned();
        let mut list = "/search".to_owned();
        let tiles = if section.product_ids.is_empty() {
            if let Some(id) = section.category_id {
                let Some(category) = rows.category_path(id)?.and_then(|mut path| path.pop()) else {
                    return Ok(Html::default());
                };
                list = category.path();
                usual = category.name;
            }
            rows.newest(section.category_id, None, section.tile_count())?.0
        } else {
            visit.say("Our picks").clone_into(&mut usual);
            rows.tiles(section.product_ids.iter().map(|id| id.uid()))?
        };
        if tiles.is_empty() {
            return Ok(Html::default());
        }

        let variables =
            context! { section => self.value(&usual, Some(list))?, tiles => shelf(visit, self.shop, &tiles) };
        Ok(self.shop.render(visit, "sections/products.html", variables))
    }

    fn categories(&self) -> ApiResult<Html> {
        let (visit, section) = (self.visit, self.section);
        let links = section_categories(self.rows, section, &self.shop.categories)?;
        if links.is_empty() {
            return Ok(Html::default());
        }

        let mut tiles = Vec::new();
        for link in &links {
            tiles.push(context! {
                title => &link.name,
                url => visit.link(&link.path(), &[]),
                picture => category_picture(self.rows, link)?.map(|hash| picture(&hash, "")),
                blank => part(blank_picture(&link.name, link.id.uid())),
            });
        }
        let section = self.value(visit.say("Categories"), None)?;
        Ok(self.shop.render(visit, "sections/categories.html", context! { section, tiles }))
    }
}

/// Returns the visible categories of a section, or else the first of those at the `top`.
pub fn section_categories(
    rows: &StoreRows,
    section: &HomeSection,
    top: &[CategoryLink],
) -> ApiResult<Vec<CategoryLink>> {
    let mut links: Vec<CategoryLink> = Vec::new();
    for id in &section.category_ids {
        links.extend(rows.category_path(*id)?.and_then(|mut path| path.pop()));
    }
    if section.category_ids.is_empty() {
        links.extend(top.iter().take(section.tile_count()).cloned());
    }
    Ok(links)
}

/// Returns the hash of the category's own picture, or else that of its newest product.
pub fn category_picture(rows: &StoreRows, link: &CategoryLink) -> ApiResult<Option<String>> {
    if let Some(picture) = &link.picture {
        return Ok(Some(picture.hash.clone()));
    }
    let (tiles, _) = rows.newest(Some(link.id), None, 1)?;
    Ok(tiles.into_iter().find_map(|tile| Some(tile.picture?.hash)))
}
