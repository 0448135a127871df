//! Pages with lists of products: home, category, search, and what is shown instead of a page that does
//! not exist.

use agora_domain::markdown::render;
use maud::{Markup, PreEscaped, html};

use crate::{
    filters,
    layout::{MENU_MAX, PageHead, ShopFrame, icon},
    list_choice::ListChoice,
    rows::{CategoryLink, ProductTile},
    tiles::{TilePage, picture_path, shelf},
    visit::Visit,
};

/// Number of pictures at the top of the home page.
const HERO_PICTURES: usize = 3;

pub fn home(visit: &Visit, shop: &ShopFrame, page: &TilePage) -> (PageHead, Markup) {
    let main = html! {
        @if !page.is_continued { (hero(visit, shop, &page.tiles)) }
        @if shop.categories.len() > MENU_MAX || page.is_continued { (chips(visit, &shop.categories)) }
        section {
            div.shelf-head {
                @if page.is_continued { h1 { (visit.say("All products")) } }
                @else { h2 { (visit.say("New in the shop")) } }
            }
            @if !page.tiles.is_empty() { (ListChoice::PLAIN.links(visit, "/search")) }
            (tile_page(visit, shop, page, "/", &ListChoice::PLAIN))
        }
    };
    let description = visit.fill("{shop}: all products with prices and stock.", &[("shop", &shop.name)]);
    let title = page.is_continued.then(|| visit.say("All products").to_owned());
    (PageHead { title, parameters: after(visit), ..PageHead::new("/", description) }, main)
}

/// The name of the shop beside pictures of new products.
fn hero(visit: &Visit, shop: &ShopFrame, tiles: &[ProductTile]) -> Markup {
    let pictures = tiles.iter().filter_map(|tile| Some((tile, tile.picture.as_ref()?)));
    let pictures: Vec<_> = pictures.take(HERO_PICTURES).collect();
    html! {
        section.hero data-bare[pictures.len() < HERO_PICTURES] {
            div {
                h1 dir="auto" { (shop.name) }
                p {
                    (visit.say("Have a look at what is new. Prices and stock are always up to date."))
                }
                @if !shop.categories.is_empty() {
                    div.btn-row {
                        @for (number, category) in shop.categories.iter().take(3).enumerate() {
                            a.btn data-size="l" data-kind=[(number == 0).then_some("main")] dir="auto"
                                href=(visit.link(&category.path(), &[])) { (category.name) }
                        }
                    }
                }
            }
            @if pictures.len() == HERO_PICTURES {
                div.pictures {
                    @for (number, (tile, picture)) in pictures.iter().enumerate() {
                        a href=(visit.link(&tile.path, &[])) aria-label=(tile.title) {
                            @let width = if number == 0 { 1_200 } else { 480 };
                            img src=(picture_path(&picture.hash, width)) alt=(picture.alt) width="800" height="800";
                        }
                    }
                }
            }
        }
    }
}

/// `path` is the category with those above it, `below` are those directly below it.
pub fn category(
    visit: &Visit,
    shop: &ShopFrame,
    path: &[CategoryLink],
    below: &[CategoryLink],
    choice: &ListChoice<'_>,
    page: &TilePage,
) -> (PageHead, Markup) {
    let Some((category, above)) = path.split_last() else { return missing(visit, shop, None, page) };
    let text = render(&category.description, "");
    let counted = page.count.map(|count| counted(visit, count));
    let list = tile_page(visit, shop, page, &category.path(), choice);
    let main = html! {
        nav.crumbs.small aria-label=(visit.say("Breadcrumbs")) {
            a href=(visit.link("/", &[])) { (visit.say("Shop")) }
            @for category in above {
                (icon("chevron-right"))
                a href=(visit.link(&category.path(), &[])) dir="auto" { (category.name) }
            }
        }
        h1.big dir="auto" { (category.name) }
        @if !page.is_continued && (category.picture.is_some() || !text.html.is_empty()) {
            div.category-intro {
                @if let Some(picture) = &category.picture {
                    img src=(picture_path(&picture.hash, 1_200)) alt=(picture.alt) width="1200" height="800";
                }
                @if !text.html.is_empty() { div.prose dir="auto" { (PreEscaped(&text.html)) } }
            }
        }
        (chips(visit, below))
        section {
            @if let Some(counted) = counted.as_ref().filter(|_| choice.narrows()) { p.found.dim { (counted) } }
            (filters::around(visit, &category.path(), choice, page, &list))
        }
    };
    let description = visit.fill(
        "{category} at {shop}: products with prices and stock.",
        &[("category", &category.name), ("shop", &shop.name)],
    );
    let head = PageHead {
        title: Some(category.name.clone()),
        // A position in another order or selection is no page of the plain list.
        parameters: if choice.is_plain() { after(visit) } else { Vec::new() },
        news: counted.unwrap_or_default(),
        category: path.first().map(|topmost| topmost.id),
        picture: category.picture.as_ref().map(|picture| picture_path(&picture.hash, 1_200)),
        ..PageHead::new(category.path(), if text.plain.is_empty() { description } else { text.plain })
    };
    (head, main)
}

fn counted(visit: &Visit, count: usize) -> String {
    visit.fill("{n} product|{n} products", &[("n", &count)])
}

pub fn search(
    visit: &Visit,
    shop: &ShopFrame,
    choice: &ListChoice<'_>,
    is_exact: bool,
    page: &TilePage,
) -> (PageHead, Markup) {
    let text = choice.text;
    let counted = counted(visit, page.count.unwrap_or(0));
    let heading = if text.is_empty() {
        visit.say("All products").to_owned()
    } else {
        visit.fill("“{text}”", &[("text", &text)])
    };
    let main = html! {
        section {
            div.shelf-head {
                h1 dir="auto" { (heading) }
                span.faint { (counted) }
            }
            @if !is_exact {
                p { (visit.say("Nothing matches exactly. These products come closest.")) }
            }
            @if page.tiles.is_empty() && !choice.narrows() && !choice.only_available {
                div.empty {
                    (icon("search"))
                    h2 { (visit.say("No products found")) }
                    p { (visit.say("Try fewer letters, or another word.")) }
                    a.btn href=(visit.link("/", &[])) { (visit.say("See all products")) }
                }
            } @else {
                (filters::around(visit, "/search", choice, page, &tile_page(visit, shop, page, "/search", choice)))
            }
        }
    };
    let head = PageHead {
        title: Some(heading.clone()),
        parameters: Vec::from([("q", text.to_owned())]),
        // Search engines prefer the pages that are found to lists of them.
        is_listed: false,
        search_text: text.to_owned(),
        news: counted,
        ..PageHead::new("/search", heading)
    };
    (head, main)
}

/// Shown instead of a page that does not exist. `text` is what its address seems to be about.
pub fn missing(visit: &Visit, shop: &ShopFrame, text: Option<&str>, page: &TilePage) -> (PageHead, Markup) {
    let title = visit.say("This page does not exist");
    let main = html! {
        div.empty {
            (icon("package"))
            h1 { (title) }
            p {
                (visit.say("The product may have sold out for good, or the address has changed."))
            }
            div.btn-row {
                @if let Some(text) = text {
                    a.btn data-kind="main" href=(visit.link("/search", &[("q", text)])) dir="auto" {
                        (visit.fill("Search for “{text}”", &[("text", &text)]))
                    }
                }
                a.btn href=(visit.link("/", &[])) { (visit.say("See all products")) }
            }
        }
        @if !page.tiles.is_empty() {
            section {
                div.shelf-head { h2 { (visit.say("New in the shop")) } }
                (shelf(visit, shop, &page.tiles))
            }
        }
    };
    (PageHead { title: Some(title.to_owned()), is_listed: false, ..PageHead::new("/", title) }, main)
}

/// Shown when a page cannot be made: `title` says why, `advice` what to do.
pub fn failure(title: &str, advice: &str) -> (PageHead, Markup) {
    let main = html! {
        div.empty {
            (icon("package"))
            h1 { (title) }
            p { (advice) }
        }
    };
    (PageHead { title: Some(title.to_owned()), is_listed: false, ..PageHead::new("/", advice) }, main)
}

fn chips(visit: &Visit, categories: &[CategoryLink]) -> Markup {
    html! {
        @if !categories.is_empty() {
            ul.chips aria-label=(visit.say("Categories")) {
                @for category in categories {
                    li { a.btn href=(visit.link(&category.path(), &[])) dir="auto" { (category.name) } }
                }
            }
        }
    }
}

/// A list with links to its previous and its next part.
fn tile_page(visit: &Visit, shop: &ShopFrame, page: &TilePage, path: &str, choice: &ListChoice<'_>) -> Markup {
    let next = page.next.map(|last| choice.link(visit, path, Some(last)));
    // Without the index, which also counts, the previous page is not known.
    let has_previous = page.is_continued && page.count.is_some();
    html! {
        @if page.tiles.is_empty() {
            div.empty {
                (icon("package"))
                @if choice.only_available || choice.narrows() { h2 { (visit.say("No products found")) } }
                @else { h2 { (visit.say("There are no products here yet")) } }
            }
        }
        (shelf(visit, shop, &page.tiles))
        @if page.is_continued || next.is_some() {
            p.more {
                @if page.is_continued && (page.previous.is_some() || !has_previous) {
                    a.btn data-size="l" data-kind="quiet" href=(choice.link(visit, path, None)) {
                        (visit.say("First page"))
                    }
                }
                @if has_previous {
                    a.btn data-size="l" rel="prev" href=(choice.link(visit, path, page.previous)) {
                        (visit.say("Previous page"))
                    }
                }
                @if let Some(next) = next {
                    a.btn data-size="l" rel="next" href=(next) {
                        (visit.say("Next page"))
                    }
                }
            }
        }
    }
}

/// The parameter of a later part of a list.
fn after(visit: &Visit) -> Vec<(&'static str, String)> {
    visit.parameter("after").map(|after| ("after", after)).into_iter().collect()
}
