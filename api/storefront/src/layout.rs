//! What all pages have in common: head, header with menu, search and cart, and footer.

use std::sync::{Arc, OnceLock};

use agora_actors::ShopRules;
use agora_api_base::{
    kinds::{StatusUpdate, Typeface, logo_path},
    response::{price::currency_symbol, problem::ApiResult},
    shared::settings::settings_in,
    state::ApiState,
};
use agora_domain::{
    Currency,
    document::ListKey,
    fields::{FieldOwner, FieldValues, ShownField},
    shop::ShopLanguage,
};
use maud::{Html, html};
use minijinja::{Value as Variable, context, value::merge_maps};
use serde_json::Value;

use crate::{
    assets,
    maintenance::MaintenanceNotice,
    own_frame::OwnFrame,
    rows::{CategoryId, CategoryLink, StoreRows},
    scripts::css_address,
    template_calls,
    themes::values::{self, part},
    visit::Visit,
};

/// Maximum number of characters in the description of a page for search engines.
const DESCRIPTION_CHARS_MAX: usize = 160;

pub const STATUS_PATH: &str = "/-/status";

/// What every page shows of the shop.
pub struct ShopFrame {
    pub name: String,
    pub currency: Option<Currency>,
    pub time_zone: Option<String>,
    pub takes_orders: bool,
    /// Whether the visitor has entered a closed shop, with the password or a preview link.
    pub is_behind_gate: bool,
    pub maintenance: Option<MaintenanceNotice>,
    /// The newest update of the status page, if its problem continues.
    pub disruption: Option<StatusUpdate>,
    /// The visible categories at the top.
    pub categories: Vec<CategoryLink>,
    pub own: OwnFrame,
    pub rules: Option<Arc<ShopRules>>,
    /// The variables that all templates of the page have.
    pub common: OnceLock<Variable>,
}

impl ShopFrame {
    /// Returns a frame that does without the rows if they cannot be read.
    pub fn plain(api: &ApiState) -> Self {
        let stored = api.shop.read_local().ok().and_then(|rows| settings_in(&rows, &api.shop).ok());
        let settings = stored.unwrap_or_else(|| api.shop.default_settings());
        Self {
            name: settings.name.unwrap_or_default(),
            currency: settings.currency,
            time_zone: settings.time_zone,
            takes_orders: false,
            is_behind_gate: false,
            maintenance: MaintenanceNotice::current(api),
            disruption: None,
            categories: Vec::new(),
            own: OwnFrame::default(),
            rules: None,
            common: OnceLock::new(),
        }
    }

    pub fn read(rows: &StoreRows) -> ApiResult<Self> {
        // The shop must sell even if an update cannot be read.
        let newest_update = rows.view().latest::<StatusUpdate>(ListKey::ALL).ok().flatten();
        Ok(Self {
            name: rows.settings.name.clone().unwrap_or_default(),
            currency: rows.settings.currency,
            time_zone: rows.settings.time_zone.clone(),
            takes_orders: rows.takes_orders,
            is_behind_gate: false,
            maintenance: MaintenanceNotice::current(&rows.api),
            disruption: newest_update.map(|(_, update)| update).filter(|update| update.is_ongoing),
            categories: rows.categories_below(None)?,
            own: OwnFrame::read(rows)?,
            rules: Some(Arc::clone(&rows.offers.rules)),
            common: OnceLock::new(),
        })
    }

    /// Fills a template of the visit's theme. `theme/variables.txt` must list all variables.
    pub fn render(&self, visit: &Visit, template: &str, variables: Variable) -> Html {
        let common = self.common.get_or_init(|| {
            let shop =
                context! { name => &self.name, has_look => self.own.look.is_some(), takes_orders => self.takes_orders };
            context! {
                t => template_calls::translate(visit),
                url => template_calls::url(visit),
                icon => Variable::from_function(|name: Variable| part(icon(name.as_str().unwrap_or_default()))),
                asset => template_calls::asset(visit),
                shop,
                language => visit.language.tag(),
                settings => visit.theme.own().map(|own| own.settings.clone()),
            }
        });
        Html::from_already_escaped(visit.theme.render(template, merge_maps([common.clone(), variables])))
    }

    /// Returns the own fields that buyers may see.
    pub fn shown_fields(&self, visit: &Visit, on: FieldOwner, stored: &FieldValues) -> Vec<ShownField> {
        let rules = self.rules.as_ref().filter(|_| !stored.is_empty());
        rules.map(|rules| rules.fields.shown(on, stored, visit.language.tag())).unwrap_or_default()
    }

    /// Returns the public values by their keys. The default theme reads none.
    pub fn fields(&self, visit: &Visit, on: FieldOwner, stored: &FieldValues) -> Option<Variable> {
        let shown = visit.theme.own().map(|_| self.shown_fields(visit, on, stored))?;
        Some(Variable::from_pairs(shown.iter().map(|one| (&one.key, values::field(one.kind, &one.value)))))
    }
}

pub fn category_links(visit: &Visit, categories: &[CategoryLink], current: Option<CategoryId>) -> Variable {
    let url = |category: &CategoryLink| Some(visit.link(&category.path(), &[]));
    categories.iter().map(|one| values::link(&one.name, url(one), current == Some(one.id), Vec::new())).collect()
}

/// What search engines, browsers and other sites show of a page.
pub struct PageHead {
    /// Without the name of the shop.
    pub title: Option<String>,
    pub description: String,
    /// Path and parameters of the page's only address, whatever address was requested.
    pub path: String,
    pub parameters: Vec<(&'static str, String)>,
    /// Path of a picture of the page's subject.
    pub picture: Option<String>,
    /// The subject for search engines, as JSON-LD.
    pub subject: Option<Value>,
    /// Whether search engines may list the page.
    pub is_listed: bool,
    /// The category that is marked in the menu.
    pub category: Option<CategoryId>,
    pub search_text: String,
    /// What a screen reader says when the page replaces another one without being loaded.
    pub news: String,
    /// A style sheet that only some pages need.
    pub style_sheet: Option<&'static str>,
    /// Whether `shop.js` requests the page again with the token of a customer.
    pub has_member_prices: bool,
    /// Loads the merchant's scripts.
    pub scripts: Option<Html>,
}

impl PageHead {
    pub fn new(path: impl Into<String>, description: impl Into<String>) -> Self {
        Self {
            title: None,
            description: description.into(),
            path: path.into(),
            parameters: Vec::new(),
            picture: None,
            subject: None,
            is_listed: true,
            category: None,
            search_text: String::new(),
            news: String::new(),
            style_sheet: None,
            has_member_prices: false,
            scripts: None,
        }
    }
}

/// Returns a complete page.
pub fn page(visit: &Visit, shop: &ShopFrame, head: &PageHead, main: &Html) -> String {
    let notices = html! {
        @if shop.is_behind_gate {
            p.gate-notice role="status" { (visit.say("This shop is not open to the public. Orders are real.")) }
        }
        @if let Some(notice) = &shop.maintenance {
            (notice.markup(visit, shop.time_zone.as_deref(), shop.takes_orders))
        }
        @if let Some(update) = &shop.disruption {
            p.gate-notice role="status" {
                strong dir="auto" { (update.words_in(visit.language.tag()).0) } " "
                a href=(visit.link(STATUS_PATH, &[])) { (visit.say("Shop status")) }
            }
        }
    };
    let main = html! {
        @if visit.theme.is_preview {
            p.gate-notice role="status" {
                (visit.say("This is the preview of a theme. Orders are real.")) " "
                a href="/?theme_preview=end" { (visit.say("End the preview")) }
                @if let Some(fault) = visit.theme.fault.get() { br; code lang="en" { (fault.to_string()) } }
            }
        }
        main #main.wrap tabindex="-1" data-news=(head.news)
            data-member-prices=[head.has_member_prices.then(|| assets::module_address("api"))] { (main) }
        p #news.unseen role="status" {}
    };

    let own = &shop.own;
    let logo = own.look.as_ref().and_then(|look| look.logo.as_ref());
    let path = head.is_listed.then_some(head.path.as_str());
    let may_show_categories = own.header_menu.is_empty() || visit.theme.own().is_some();
    let variables = context! {
        head => part(meta(visit, shop, head)),
        body_attributes => body_attributes(visit, shop),
        notices => part(notices),
        announcement => own.announcement.as_ref().map(|link| link.value(visit, None, None)),
        logo => logo.map(|file| context! { url => logo_path(file), width => file.width, height => file.height }),
        header_menu => Variable::from_iter(own.header_menu.iter().map(|link| link.value(visit, path, head.category))),
        categories => may_show_categories.then(|| category_links(visit, &shop.categories, head.category)),
        search_form => part(search_form(visit, head)),
        language_menu => part(language_choice(visit)),
        main => part(main),
        footer => own.footer(visit),
        small_print => part(own.small_print(visit)),
    };
    shop.render(visit, "layout.html", variables).into_string()
}

fn body_attributes(visit: &Visit, shop: &ShopFrame) -> Variable {
    let look = shop.own.content();
    let locale = visit.texts.facts.region(&visit.offered.country).map(|region| &region.locale);
    let tag = html! {
        body data-currency=[shop.currency] data-locale=[locale] data-texts={ "v=" (visit.languages.version) }
            data-imports=(assets::MODULES_VERSION.as_str()) data-symbol=[shop.currency.and_then(currency_symbol)]
            data-typeface=[look.map(|look| look.typeface.as_str())]
            data-corners=[look.map(|look| look.corners.as_str())] data-tiles=[look.map(|look| look.tiles.as_str())]
            data-header=[look.map(|look| look.header_layout.as_str())];
    };
    Variable::from_safe_string(tag.into_string().trim_start_matches("<body ").trim_end_matches('>').to_owned())
}

fn meta(visit: &Visit, shop: &ShopFrame, head: &PageHead) -> Html {
    let title = match &head.title {
        Some(title) if title.ends_with(&format!(" {}", shop.name)) && head.subject.is_some() => title.clone(),
        Some(title) => format!("{title} · {}", shop.name),
        None => shop.name.clone(),
    };
    let description = one_line(&head.description);
    let parameters: Vec<_> = head.parameters.iter().map(|(name, value)| (*name, value.as_str())).collect();
    let canonical = visit.canonical(&head.path, &parameters);
    let kind = if head.subject.is_some() { "product" } else { "website" };
    let look = shop.own.look.as_deref();
    let picture = head.picture.clone().or_else(|| Some(format!("/media/{}/1200", look?.share_picture()?)));
    let [day, night] = look.map(|look| &look.content.colours).map_or_else(
        || ["#faf8f4", "#141311"].map(str::to_owned),
        |colours| [colours.background(), colours.night()].map(|page| colours.header().unwrap_or(page).to_string()),
    );
    html! {
        meta charset="utf-8";
        meta name="viewport" content="width=device-width, initial-scale=1, viewport-fit=cover";
        meta name="theme-color" content=(day) media="(prefers-color-scheme: light)";
        meta name="theme-color" content=(night) media="(prefers-color-scheme: dark)";
        title { (title) }
        meta name="description" content=(description);
        @if head.is_listed {
            link rel="canonical" href=(canonical);
            @if visit.offered.are_several() {
                @for version in visit.versions() {
                    link rel="alternate" hreflang=(version.as_ref().map_or("x-default", ShopLanguage::tag))
                        href=(visit.complete(&head.path, &parameters, version));
                }
            }
        } @else {
            meta name="robots" content="noindex";
        }
        meta property="og:type" content=(kind);
        meta property="og:site_name" content=(shop.name);
        meta property="og:title" content=(head.title.as_ref().unwrap_or(&shop.name));
        meta property="og:description" content=(description);
        meta property="og:url" content=(canonical);
        @if let Some(picture) = &picture {
            meta property="og:image" content=(visit.complete(picture, &[], None));
        }
        @if let Some(file) = look.and_then(|look| look.icon.as_ref()) {
            link rel="icon" href=(logo_path(file));
            // Without transparency, which a home screen would fill with black.
            link rel="apple-touch-icon" href={ "/media/" (file.hash) "/480" };
        } @else {
            link rel="icon" type="image/svg+xml" href=(assets::address("shop.svg"));
        }
        @if look.is_none_or(|look| matches!(look.content.typeface, Typeface::Figtree | Typeface::Rounded)) {
            link rel="preload" href="/assets/vendor/figtree.woff2" as="font" type="font/woff2" crossorigin;
        }
        link rel="stylesheet" href=(assets::address("style/agora.css"));
        link rel="stylesheet" href=(assets::address("shop.css"));
        @if head.path != "/" { link rel="stylesheet" href=(assets::address("catalogue.css")); }
        @if let Some(sheet) = head.style_sheet {
            link rel="stylesheet" href=(assets::address("style/widgets.css"));
            link rel="stylesheet" href=(assets::address(sheet));
        }
        @if let Some(look) = look {
            link rel="stylesheet" href=(assets::address("look.css"));
            link rel="stylesheet" href=(look.theme);
        }
        @if let Some(sheet) = visit.theme.asset("theme.css") { link rel="stylesheet" href=(sheet); }
        script type="module" src=(assets::address("shop.js")) {}
        @if let Some(script) = visit.theme.asset("theme.js").filter(|_| head.style_sheet.is_none()) {
            script type="module" src=(script) {}
        }
        @if let Some(sheet) = shop.rules.as_deref().and_then(css_address) { link rel="stylesheet" href=(sheet); }
        @if let Some(loader) = &head.scripts { (loader) }
        @if let Some(subject) = &head.subject {
            script type="application/ld+json" { (Html::from_already_escaped(json_in_html(subject))) }
        }
    }
}

fn search_form(visit: &Visit, head: &PageHead) -> Html {
    let search = visit.say("Search");
    html! {
        form role="search" action="/search" {
            @if let Some(language) = visit.given_language() { input type="hidden" name="lang" value=(language); }
            div.joined {
                (icon("search"))
                input.input type="search" name="q" value=(head.search_text) maxlength="200" dir="auto"
                    autocomplete="off" aria-label=(search) placeholder=(search);
            }
        }
    }
}

/// A menu of the other languages, under the name of the current one.
fn language_choice(visit: &Visit) -> Html {
    let own_name = |language| {
        let facts = &visit.languages.get(language).facts;
        facts.short_name.as_ref().unwrap_or(&facts.name)
    };
    let others: Vec<ShopLanguage> = visit.offered.all().filter(|other| *other != visit.language).collect();
    let links = html! {
        @for other in &others {
            a.btn data-kind="quiet" href=(visit.translated(*other)) hreflang=(other.tag()) lang=(other.tag())
                rel="alternate" { (own_name(*other)) }
        }
    };
    html! {
        @if !others.is_empty() {
            details.language {
                summary.btn data-kind="quiet" {
                    span.unseen { (visit.say("Language")) " " }
                    (own_name(visit.language))
                }
                div { (links) }
            }
        }
    }
}

/// Returns one of the icons of Lucide, which are under the ISC licence.
pub fn icon(name: &str) -> Html {
    let path = match name {
        "chevron-right" => r#"<path d="m9 18 6-6-6-6"/>"#,
        "package" => {
            r#"<path d="M11 21.73a2 2 0 0 0 2 0l7-4A2 2 0 0 0 21 16V8a2 2 0 0 0-1-1.73l-7-4a2 2 0 0 0-2 0l-7 4A2 2 0 0 0 3 8v8a2 2 0 0 0 1 1.73z"/><path d="M12 22V12"/><path d="M3.29 7 12 12l8.71-5"/><path d="m7.5 4.27 9 5.15"/>"#
        }
        "search" => r#"<path d="m21 21-4.34-4.34"/><circle cx="11" cy="11" r="8"/>"#,
        "shopping-bag" => {
            r#"<path d="M16 10a4 4 0 0 1-8 0"/><path d="M3.103 6.034h17.794"/><path d="M3.4 5.467a2 2 0 0 0-.4 1.2V20a2 2 0 0 0 2 2h14a2 2 0 0 0 2-2V6.667a2 2 0 0 0-.4-1.2l-2-2.667A2 2 0 0 0 17 2H7a2 2 0 0 0-1.6.8z"/>"#
        }
        "shopping-cart" => {
            r#"<path d="m2.05 2.05 1.099-.028a1 1 0 0 1 1.008.815l2.69 14.347A1 1 0 0 0 7.83 18H18"/><path d="M4.563 5h16.435a1 1 0 0 1 .981 1.204l-1.026 6.226A2 2 0 0 1 18.962 14H6.25"/><circle cx="18" cy="20" r="2"/><circle cx="8" cy="20" r="2"/>"#
        }
        "tag" => {
            r#"<path d="M12.586 2.586A2 2 0 0 0 11.172 2H4a2 2 0 0 0-2 2v7.172a2 2 0 0 0 .586 1.414l8.704 8.704a2.426 2.426 0 0 0 3.42 0l6.58-6.58a2.426 2.426 0 0 0 0-3.42z"/><circle cx="7.5" cy="7.5" r=".5" fill="currentColor"/>"#
        }
        "truck" => {
            r#"<path d="M14 18V6a2 2 0 0 0-2-2H4a2 2 0 0 0-2 2v11a1 1 0 0 0 1 1h2"/><path d="M15 18H9"/><path d="M19 18h2a1 1 0 0 0 1-1v-3.65a1 1 0 0 0-.22-.624l-3.48-4.35A1 1 0 0 0 17.52 8H14"/><circle cx="17" cy="18" r="2"/><circle cx="7" cy="18" r="2"/>"#
        }
        "user" => r#"<path d="M19 21v-2a4 4 0 0 0-4-4H9a4 4 0 0 0-4 4v2"/><circle cx="12" cy="7" r="4"/>"#,
        "zap" => {
            r#"<path d="M15.914 4a1.5 1.5 0 0 0-2.474-1.561l-9 9A1.5 1.5 0 0 0 5.5 14h4.002a.5.5 0 0 1 .471.666L8.086 20a1.5 1.5 0 0 0 2.475 1.56l9-9A1.5 1.5 0 0 0 18.5 10h-3.997a.5.5 0 0 1-.472-.667z"/>"#
        }
        _ => "",
    };
    html! {
        svg.icon viewBox="0 0 24 24" aria-hidden="true" { (Html::from_already_escaped_const(path)) }
    }
}

/// Returns the beginning of a text on one line.
fn one_line(text: &str) -> String {
    let mut words = text.split_whitespace().collect::<Vec<_>>().join(" ");
    if let Some((end, _)) = words.char_indices().nth(DESCRIPTION_CHARS_MAX) {
        words.truncate(end);
        words.push('…');
    }
    words
}

/// Returns JSON that no text in it can end early, inside a `script` element.
fn json_in_html(value: &Value) -> String {
    value.to_string().replace('<', "\\u003c").replace('>', "\\u003e").replace('&', "\\u0026")
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn no_text_ends_the_script_element_around_it() {
        let value = json!({"name": "</script><!--<script>&amp;"});
        let text = json_in_html(&value);
        assert!(!text.contains(['<', '>', '&']), "{text}");
        assert_eq!(serde_json::from_str::<Value>(&text).unwrap(), value);
    }

    #[test]
    fn descriptions_are_short_and_on_one_line() {
        assert_eq!(one_line("Green\n\n tea "), "Green tea");
        assert_eq!(one_line(&"茶".repeat(500)).chars().count(), DESCRIPTION_CHARS_MAX + 1);
    }
}
