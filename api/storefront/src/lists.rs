//! Pages with lists of products: category, search, and what is shown instead of a page that does
//! not exist.

use agora_domain::{fields::FieldOwner, markdown::render};
use maud::{Html, html};
use minijinja::{Value, context};

use crate::{
    filters,
    layout::{PageHead, ShopFrame, category_links, icon},
    list_choice::ListChoice,
    rows::CategoryLink,
    themes::values::{link, part, picture},
    tiles::{TilePage, picture_path, shelf},
    visit::Visit,
};

/// `path` is the category with those above it, `below` are those directly below it.
pub fn category(
    visit: &Visit,
    shop: &ShopFrame,
    path: &[CategoryLink],
    below: &[CategoryLink],
    choice: &ListChoice<'_>,
    page: &TilePage,
) -> (PageHead, Html) {
    let Some((category, above)) = path.split_last() else { return missing(visit, shop, None, page) };
    let text = render(&category.description, "");
    let counted = page.count.map(|count| counted(visit, count));
    let shown = context! {
        name => &category.name,
        description => Value::from_safe_string(text.html),
        picture => category.picture.as_ref().map(|one| picture(&one.hash, &one.alt)),
        fields => shop.fields(visit, FieldOwner::Category, &category.fields),
    };
    let variables = context! {
        category => shown,
        list => list(visit, page, &category.path(), choice),
        tiles => shelf(visit, shop, &page.tiles),
        breadcrumbs => category_links(visit, above, None),
        categories => category_links(visit, below, None),
        found => counted.as_ref().filter(|_| choice.narrows()),
    };
    let main = shop.render(visit, "list.html", variables);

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

/// The content of this page is the list below the search field.
pub fn suggestions(visit: &Visit, shop: &ShopFrame, text: &str, page: &TilePage) -> (PageHead, Html) {
    let wanted = text.to_lowercase();
    let matching = shop.categories.iter().filter(|category| category.name.to_lowercase().contains(&wanted));
    let counted = counted(visit, page.count.unwrap_or(0));
    let variables = context! {
        categories => category_links(visit, &Vec::from_iter(matching.cloned()), None),
        tiles => shelf(visit, shop, &page.tiles),
        found => &counted,
        results_url => visit.link("/search", &[("q", text)]),
    };

    let head = PageHead { is_listed: false, news: counted, ..PageHead::new("/search", text) };
    (head, shop.render(visit, "suggestions.html", variables))
}

pub fn search(
    visit: &Visit,
    shop: &ShopFrame,
    choice: &ListChoice<'_>,
    is_exact: bool,
    page: &TilePage,
) -> (PageHead, Html) {
    let text = choice.text;
    let counted = counted(visit, page.count.unwrap_or(0));
    let heading = if text.is_empty() {
        visit.say("All products").to_owned()
    } else {
        visit.fill("“{text}”", &[("text", &text)])
    };
    let variables = context! {
        list => list(visit, page, "/search", choice),
        tiles => shelf(visit, shop, &page.tiles),
        title => &heading,
        found => &counted,
        is_exact,
    };
    let main = shop.render(visit, "search.html", variables);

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
pub fn missing(visit: &Visit, shop: &ShopFrame, text: Option<&str>, page: &TilePage) -> (PageHead, Html) {
    let title = visit.say("This page does not exist");
    let suggestion = text.map(|text| {
        let label = visit.fill("Search for “{text}”", &[("text", &text)]);
        link(&label, Some(visit.link("/search", &[("q", text)])), false, Vec::new())
    });
    let main =
        shop.render(visit, "missing.html", context! { title, suggestion, tiles => shelf(visit, shop, &page.tiles) });
    (PageHead { title: Some(title.to_owned()), is_listed: false, ..PageHead::new("/", title) }, main)
}

/// Shown when a page cannot be made: `title` says why, `advice` what to do.
pub fn failure(title: &str, advice: &str) -> (PageHead, Html) {
    let main = html! {
        div.empty {
            (icon("package"))
            h1 { (title) }
            p { (advice) }
        }
    };
    (PageHead { title: Some(title.to_owned()), is_listed: false, ..PageHead::new("/", advice) }, main)
}

/// Returns the controls of the list at `path`. Those of the home page lead to the search.
pub fn list(visit: &Visit, page: &TilePage, path: &str, choice: &ListChoice<'_>) -> Value {
    let [filters, choices] = filters::controls(visit, if path == "/" { "/search" } else { path }, choice, page);
    // Without the index, which also counts, the previous page is not known.
    let has_previous = page.is_continued && page.count.is_some();
    let has_first = page.is_continued && (page.previous.is_some() || !has_previous);
    context! {
        filters => part(filters),
        choices => part(choices),
        is_filtered => choice.only_available || choice.narrows(),
        is_continued => page.is_continued,
        first_url => has_first.then(|| choice.link(visit, path, None)),
        previous_url => has_previous.then(|| choice.link(visit, path, page.previous)),
        next_url => page.next.map(|last| choice.link(visit, path, Some(last))),
    }
}

/// The parameter of a later part of a list.
pub fn after(visit: &Visit) -> Vec<(&'static str, String)> {
    visit.parameter("after").map(|after| ("after", after)).into_iter().collect()
}
