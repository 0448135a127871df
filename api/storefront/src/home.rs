//! The home page: the sections of the look, or else all products.

use agora_api_base::{response::problem::ApiResult, state::ApiState};
use agora_domain::{
    content::{HomeSection, PictureLayout, SectionKind},
    id::PrefixedId,
    markdown::to_html,
};
use maud::{Markup, PreEscaped, html};

use crate::{
    finding,
    layout::{PageHead, ShopFrame},
    list_choice::ListChoice,
    lists,
    look::text_in,
    menus::ShownLink,
    rows::{CategoryLink, ProductId, StoreRows, TILES_MAX},
    tiles::{TilePage, blank_picture, picture_path, shelf},
    visit::Visit,
};

/// Number of products whose pictures stand in for that of a section.
const STAND_INS: usize = 3;

pub fn page(
    api: &ApiState,
    visit: &Visit,
    shop: &ShopFrame,
    rows: &StoreRows,
    after: Option<ProductId>,
) -> ApiResult<(PageHead, Markup)> {
    let look = shop.own.content();
    let sections = look.map(|look| look.sections.as_slice()).filter(|all| !all.is_empty() && after.is_none());
    let tiles = match after {
        _ if sections.is_some() => TilePage::default(),
        None => TilePage::of_newest(rows.newest(None, None, TILES_MAX)?, None),
        Some(_) => finding::newest(api, rows, None, ListChoice::PLAIN.search(visit, after))?,
    };
    let (mut head, mut main) = lists::home(visit, shop, &tiles);
    if let Some(description) = look.and_then(|look| text_in(look.description.as_ref(), visit.language)) {
        description.clone_into(&mut head.description);
    }
    if let Some(sections) = sections {
        let mut parts = Vec::new();
        for (row, section) in sections.iter().enumerate() {
            parts.push(SectionView { visit, shop, rows, section, is_first: row == 0 }.markup()?);
        }
        main = html! {
            @if sections[0].kind != SectionKind::Picture { h1.unseen { (shop.name) } }
            div.home { @for part in &parts { (part) } }
        };
    }
    Ok((head, main))
}

struct SectionView<'a> {
    visit: &'a Visit,
    shop: &'a ShopFrame,
    rows: &'a StoreRows,
    section: &'a HomeSection,
    is_first: bool,
}

impl SectionView<'_> {
    fn markup(&self) -> ApiResult<Markup> {
        match self.section.kind {
            SectionKind::Picture => self.picture(),
            SectionKind::Categories => self.categories(),
            SectionKind::Products => self.products(),
            SectionKind::Text => {
                let button = self.button(None)?;
                Ok(html! {
                    section.statement {
                        @if let Some(heading) = self.heading() { h2 dir="auto" { (heading) } }
                        (self.text()) (button)
                    }
                })
            }
        }
    }

    fn heading(&self) -> Option<&str> {
        text_in(self.section.heading.as_ref(), self.visit.language)
    }

    fn text(&self) -> Markup {
        let text = text_in(self.section.text.as_ref(), self.visit.language);
        html! { @if let Some(text) = text { div.prose dir="auto" { (PreEscaped(to_html(text))) } } }
    }

    /// Returns the merchant's button or, if there is none, one to the products at the path `list`.
    fn button(&self, list: Option<String>) -> ApiResult<Markup> {
        let link = match &self.section.button {
            Some(entry) => ShownLink::of_entry(self.rows, entry)?,
            None => list.map(|path| ShownLink::new(self.visit.say("See all products"), path)),
        };
        let is_main = matches!(self.section.kind, SectionKind::Picture | SectionKind::Text);
        Ok(html! {
            @if let Some(link) = &link {
                a.btn data-size=[is_main.then_some("l")] data-kind=[is_main.then_some("main")] dir="auto"
                    href=[link.href(self.visit)] { (link.label.in_language(self.visit.language)) }
            }
        })
    }

    fn picture(&self) -> ApiResult<Markup> {
        let section = self.section;
        let pictures: Vec<String> = if let Some(hash) = &section.picture {
            vec![hash.clone()]
        } else {
            let (tiles, _) = self.rows.newest(None, None, STAND_INS)?;
            tiles.into_iter().filter_map(|tile| Some(tile.picture?.hash)).collect()
        };
        let alt = text_in(section.alt.as_ref().filter(|_| section.picture.is_some()), self.visit.language);
        let heading = self.heading().unwrap_or(&self.shop.name);
        let button = self.button(self.is_first.then(|| "/search".to_owned()))?;
        let is_wide = pictures.len() == 1 && matches!(section.layout, PictureLayout::Cover | PictureLayout::Below);
        Ok(html! {
            section.feature data-layout=(section.layout.as_str()) data-pictures=(pictures.len()) {
                div.feature-words {
                    @if self.is_first { h1 dir="auto" { (heading) } } @else { h2 dir="auto" { (heading) } }
                    (self.text()) (button)
                }
                @if !pictures.is_empty() {
                    div.feature-pictures {
                        @for hash in &pictures {
                            @let large = picture_path(hash, 1_200);
                            img src=(large) srcset={ (picture_path(hash, 480)) " 480w, " (large) " 1200w" }
                                sizes=(if is_wide { "100vw" } else { "(max-width: 52rem) 70vw, 40vw" })
                                width="1200" height="800" alt=(alt.unwrap_or_default())
                                loading=[(!self.is_first).then_some("lazy")];
                        }
                    }
                }
            }
        })
    }

    fn with_heading(&self, usual: &str, list: Option<String>, tiles: &Markup) -> ApiResult<Markup> {
        let button = self.button(list)?;
        Ok(html! {
            section {
                div.shelf-head { h2 dir="auto" { (self.heading().unwrap_or(usual)) } (button) }
                (self.text()) (tiles)
            }
        })
    }

    fn products(&self) -> ApiResult<Markup> {
        let (visit, rows, section) = (self.visit, self.rows, self.section);
        let mut usual = visit.say("New in the shop").to_owned();
        let mut list = "/search".to_owned();
        let tiles = if section.product_ids.is_empty() {
            if let Some(id) = section.category_id {
                let Some(category) = rows.category_path(id)?.and_then(|mut path| path.pop()) else {
                    return Ok(html! {});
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
            return Ok(html! {});
        }
        self.with_heading(&usual, Some(list), &shelf(visit, self.shop, &tiles))
    }

    fn categories(&self) -> ApiResult<Markup> {
        let (visit, section) = (self.visit, self.section);
        let mut links: Vec<CategoryLink> = Vec::new();
        for id in &section.category_ids {
            links.extend(self.rows.category_path(*id)?.and_then(|mut path| path.pop()));
        }
        if section.category_ids.is_empty() {
            links.extend(self.shop.categories.iter().take(section.tile_count()).cloned());
        }
        if links.is_empty() {
            return Ok(html! {});
        }
        let pictures = links.iter().map(|link| self.category_picture(link)).collect::<ApiResult<Vec<_>>>()?;
        let tiles = html! {
            ul.category-tiles {
                @for (link, picture) in links.iter().zip(&pictures) {
                    li { a.tile href=(visit.link(&link.path(), &[])) {
                        span.picture {
                            @if let Some(hash) = picture {
                                img src=(picture_path(hash, 480)) alt="" width="480" height="480" loading="lazy";
                            } @else { (blank_picture(&link.name, link.id.uid())) }
                        }
                        b dir="auto" { (link.name) }
                    } }
                }
            }
        };
        self.with_heading(visit.say("Categories"), None, &tiles)
    }

    /// Returns the hash of the category's own picture, or else that of its newest product.
    fn category_picture(&self, link: &CategoryLink) -> ApiResult<Option<String>> {
        if let Some(picture) = &link.picture {
            return Ok(Some(picture.hash.clone()));
        }
        let (tiles, _) = self.rows.newest(Some(link.id), None, 1)?;
        Ok(tiles.into_iter().find_map(|tile| Some(tile.picture?.hash)))
    }
}
