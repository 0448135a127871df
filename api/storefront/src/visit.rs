//! A request for a page: its address, its parameters and the language of the buyer.
//!
//! The language is the one that the address names, as in `?lang=en`, or else the visitor's earlier
//! choice, or else the browser's. Links keep a language that the address names, so it also lasts
//! without cookies, and search engines find all languages.

use std::{
    fmt::Write,
    sync::{Arc, OnceLock},
};

use agora_api_base::{
    request::query::Query,
    response::time::ShopZone,
    web::{secured, shop_address},
};
use agora_domain::{
    Uid,
    shop::{OfferedLanguages, ShopLanguage, ShopScript, WebLink},
};
use agora_language::{AmountFormat, Language, Languages, TextArea, TextValues};
use http::{HeaderMap, Uri, request::Parts};

use crate::{language, shop_words::ShopWords, themes::compiled::PageTheme};

/// Parameters that pages know. Others, which advertisers add to links, are ignored.
const PARAMETERS: &[&str] = &[
    "lang",
    "q",
    "sort",
    "available",
    "filter",
    "range",
    "price_min",
    "price_max",
    "after",
    "after_price",
    "after_score",
    "sku",
    "picture",
    "next",
    "reviews",
    "reviews_from",
    "suggest",
];

pub struct Visit {
    pub language: ShopLanguage,
    pub offered: OfferedLanguages,
    pub languages: Arc<Languages>,
    pub texts: Arc<Language>,
    pub formats: AmountFormat,
    /// The merchant's replacements for texts, once they are loaded.
    pub words: OnceLock<Arc<ShopWords>>,
    /// `None` in a preview, because the console's policy allows no other host.
    pub cdn: Option<Arc<str>>,
    /// The merchant's scripts, if this page may have them. A preview in the console has none.
    pub scripts: Vec<(Uid, Arc<ShopScript>)>,
    pub theme: PageTheme,
    /// Whether the address names the language.
    is_language_given: bool,
    /// Scheme and host, such as `https://shop.example`. Empty if the client did not send a valid
    /// host; addresses are then relative.
    origin: String,
    uri: Uri,
    pub headers: HeaderMap,
}

impl Visit {
    pub fn new(parts: Parts, offered: OfferedLanguages, languages: Arc<Languages>) -> Self {
        let query = Query::of_probe(parts.uri.query(), PARAMETERS);
        let given = query.get("lang").and_then(|tag| offered.named(tag)).filter(|_| offered.are_several());
        let chosen = given.or_else(|| language::remembered(&parts.headers, &offered));
        let language = chosen.unwrap_or_else(|| language::accepted(&parts.headers, &offered));
        let texts = Arc::clone(languages.get(language));
        Self {
            language,
            formats: texts.facts.amounts(&offered.country),
            texts,
            languages,
            words: OnceLock::new(),
            cdn: None,
            scripts: Vec::new(),
            theme: PageTheme::default(),
            offered,
            is_language_given: given.is_some(),
            origin: shop_address(&parts.headers).unwrap_or_default(),
            uri: parts.uri,
            headers: parts.headers,
        }
    }

    /// Returns the text in the language of the page.
    pub fn say(&self, key: &'static str) -> &str {
        self.own_words(key).unwrap_or_else(|| self.texts.text(TextArea::Storefront, key))
    }

    /// Returns a text with placeholders in the language of the page.
    pub fn fill(&self, key: &'static str, values: TextValues<'_>) -> String {
        self.texts.fill_replaced(TextArea::Storefront, key, self.own_words(key), values)
    }

    fn own_words(&self, key: &str) -> Option<&str> {
        self.words.get()?.texts.get(key).map(String::as_str)
    }

    /// Returns the value of `Set-Cookie`, if the address names another language than the cookie.
    pub fn new_cookie(&self) -> Option<String> {
        let is_new =
            self.is_language_given && language::remembered(&self.headers, &self.offered) != Some(self.language);
        is_new.then(|| {
            self.cookie(&format!("{}{}", language::COOKIE_START, self.language.code()), language::COOKIE_AGE_S)
        })
    }

    /// Returns the value of `Set-Cookie` for a pair `name=value`.
    pub fn cookie(&self, pair: &str, age_s: u64) -> String {
        secured(&self.headers, format!("{pair}; Path=/; Max-Age={age_s}; HttpOnly; SameSite=Lax"))
    }

    /// Returns the language in the form of the parameter `lang`, if the address names it.
    pub fn given_language(&self) -> Option<&str> {
        self.is_language_given.then(|| self.language.code())
    }

    /// Returns the value of a parameter, unless it is empty. The values of `filter` are joined by `|`,
    /// and include those of `range`.
    pub fn parameter(&self, name: &str) -> Option<String> {
        let query = Query::of_probe(self.uri.query(), PARAMETERS);
        let value = match name {
            "filter" => Some(joined_filters(&query)),
            "range" => None,
            _ => query.get(name).map(str::to_owned),
        };
        value.filter(|value| !value.is_empty())
    }

    /// Returns the token of a preview link. It is none of [`PARAMETERS`], which links keep.
    pub fn preview_token(&self) -> Option<String> {
        Query::of_probe(self.uri.query(), &["preview_token"]).get("preview_token").map(str::to_owned)
    }

    /// Returns the token of a link to the preview of a theme.
    pub fn theme_preview(&self) -> Option<String> {
        Query::of_probe(self.uri.query(), &["theme_preview"]).get("theme_preview").map(str::to_owned)
    }

    /// Returns a time in the shop's time zone. The zone is named, because buyers may be in another one.
    pub fn time(&self, zone: Option<&str>, time_ms: i64) -> String {
        format!(
            "{} ({})",
            ShopZone::named(zone).written(time_ms, &self.texts.facts.formats.time),
            zone.unwrap_or("UTC")
        )
    }

    pub fn path(&self) -> &str {
        self.uri.path()
    }

    /// Returns the address of this request, with all its parameters.
    pub fn requested(&self) -> WebLink {
        WebLink::local(self.uri.path(), self.uri.query().unwrap_or_default())
    }

    /// Returns the length of path and query, in bytes.
    pub fn address_bytes(&self) -> usize {
        self.uri.path().len() + self.uri.query().map_or(0, str::len)
    }

    /// Returns the address of another page for a link. `path` must be [`encoded`].
    pub fn link(&self, path: &str, parameters: &[(&str, &str)]) -> String {
        address(path, parameters, self.is_language_given.then_some(self.language))
    }

    /// Returns the address of this page in another language.
    pub fn translated(&self, language: ShopLanguage) -> String {
        let kept: Vec<_> = PARAMETERS[1..].iter().filter_map(|name| Some((*name, self.parameter(name)?))).collect();
        let kept: Vec<_> = kept.iter().map(|(name, value)| (*name, value.as_str())).collect();
        address(&WebLink::local(self.uri.path(), "").encoded(), &kept, Some(language))
    }

    /// Returns the complete address of a page, for search engines and other sites. `None` leaves the
    /// choice of the language to the browser.
    pub fn complete(&self, path: &str, parameters: &[(&str, &str)], language: Option<ShopLanguage>) -> String {
        format!("{}{}", self.origin, address(path, parameters, language))
    }

    /// Returns the address under which search engines list this version of a page. It is one of the
    /// [`Self::versions`], and does not depend on the browser.
    pub fn canonical(&self, path: &str, parameters: &[(&str, &str)]) -> String {
        self.complete(path, parameters, self.is_language_given.then_some(self.language))
    }

    /// Returns the versions of each page: one that follows the browser and, if the shop has several
    /// languages, one for each.
    pub fn versions(&self) -> impl Iterator<Item = Option<ShopLanguage>> {
        std::iter::once(None).chain(self.offered.all().filter(|_| self.offered.are_several()).map(Some))
    }
}

/// A form sends `range` three times for an integer field: with its name, its minimum and its maximum.
fn joined_filters(query: &Query<'_>) -> String {
    let mut filters: Vec<String> = query.all("filter").into_iter().map(str::to_owned).collect();
    for range in query.all("range").chunks(3) {
        if let [name, low, high] = range
            && !(low.is_empty() && high.is_empty())
        {
            filters.push(format!("{name}:{low}..{high}"));
        }
    }
    filters.join("|")
}

fn address(path: &str, parameters: &[(&str, &str)], language: Option<ShopLanguage>) -> String {
    let mut address = path.to_owned();
    let language = language.as_ref().map(|language| ("lang", language.code()));
    for (number, (name, value)) in parameters.iter().copied().chain(language).enumerate() {
        let separator = if number == 0 { '?' } else { '&' };
        // Writing to a string cannot fail.
        let _ = write!(address, "{separator}{name}={}", encoded(value));
    }
    address
}

/// Returns a text as a part of a path or as the value of a parameter (RFC 3986).
pub fn encoded(text: &str) -> String {
    let mut encoded = String::with_capacity(text.len());
    for byte in text.bytes() {
        if byte.is_ascii_alphanumeric() || b"-._~".contains(&byte) {
            encoded.push(char::from(byte));
        } else {
            let _ = write!(encoded, "%{byte:02X}");
        }
    }
    encoded
}

#[cfg(test)]
mod tests {
    use http::Request;

    use super::*;

    fn visit(address: &str, headers: &[(&str, &str)]) -> Visit {
        let mut request = Request::builder().uri(address);
        for (name, value) in headers {
            request = request.header(*name, value.as_bytes());
        }
        Visit::new(
            request.body(()).unwrap().into_parts().0,
            OfferedLanguages::new(None, None, "CN"),
            agora_texts::install().clone(),
        )
    }

    #[test]
    fn links_keep_a_language_that_the_address_names() {
        let by_browser = visit("/", &[("accept-language", "en")]);
        assert_eq!(by_browser.say("Cart"), "Cart");
        assert_eq!(by_browser.link("/search", &[("q", "龙 &?")]), "/search?q=%E9%BE%99%20%26%3F");
        let by_address = visit("/p/x?utm_source=mail&sku=1&lang=zh", &[("accept-language", "en")]);
        assert_eq!(by_address.say("Cart"), "购物车");
        assert_eq!(by_address.link("/", &[]), "/?lang=zh");
        assert_eq!(by_address.translated(ShopLanguage::ENGLISH), "/p/x?sku=1&lang=en");
        assert_eq!(visit("/?lang=fr", &[("accept-language", "en")]).link("/", &[]), "/");
    }

    #[test]
    fn the_cookie_of_the_language_is_secure_on_https() {
        for (scheme, end) in [("http", "SameSite=Lax"), ("https", "; Secure")] {
            let page = visit("/?lang=zh", &[("host", "shop.example"), ("x-forwarded-proto", scheme)]);
            assert!(page.new_cookie().unwrap().ends_with(end), "{scheme}");
        }
    }

    #[test]
    fn a_link_to_another_language_stays_in_the_shop() {
        for path in ["//other.example/x", "///other.example/x"] {
            let page = visit(&format!("https://shop.example{path}"), &[]);
            assert_eq!(page.translated(ShopLanguage::ENGLISH), "/other.example/x?lang=en");
        }
        assert_eq!(visit("/p/%E8%8C%B6", &[]).translated(ShopLanguage::ENGLISH), "/p/%E8%8C%B6?lang=en");
    }

    #[test]
    fn complete_addresses_begin_with_the_host_that_the_client_sent() {
        let home = |headers: &[(&str, &str)]| visit("/", headers).complete("/", &[], Some(ShopLanguage::ENGLISH));
        assert_eq!(home(&[("host", "shop.example:8081")]), "http://shop.example:8081/?lang=en");
        assert_eq!(home(&[("host", "shop.example"), ("x-forwarded-proto", "https")]), "https://shop.example/?lang=en");
        for host in ["", "a b", "x/<script>", "\u{e9}"] {
            assert_eq!(home(&[("host", host)]), "/?lang=en", "{host}");
        }
    }
}
