//! A storefront on another host: its origins, and the pages to which links in messages lead.

use std::collections::BTreeMap;

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::document::{DocumentBody, DocumentKind, NoAction, TERMS_LEVEL};

#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(default, deny_unknown_fields)]
pub struct FrontEnd {
    /// The sites whose pages may call the API, such as `https://www.shop.example`.
    #[schemars(length(max = FrontEnd::ORIGINS_MAX))]
    pub origins: Vec<String>,
    /// The addresses that replace the built-in pages in links. `home`, `account` and `agent` have no placeholder.
    /// `product` and `page` have `{slug}`, and `order` has `{order_no}` and `{token}`. `password`, `verify_email`,
    /// `change_email`, `guest_orders`, `subscribe`, `unsubscribe`, `restore_cart`,
    /// `restock_confirm` and `restock_stop` have `{token}`, which must follow a `#`.
    pub links: BTreeMap<String, String>,
}

impl FrontEnd {
    pub const ORIGINS_MAX: usize = 20;
    /// The name of each link, and its built-in page. The first that fits counts.
    pub const LINKS: [(&str, &str); 15] = [
        ("home", "/"),
        ("product", "/p/{slug}"),
        ("page", "/pages/{slug}"),
        ("order", "/o/{order_no}#{token}"),
        ("password", "/account#password={token}"),
        ("verify_email", "/account#verify={token}"),
        ("change_email", "/account#change={token}"),
        ("guest_orders", "/account#guest={token}"),
        ("restock_confirm", "/account#notify={token}"),
        ("restock_stop", "/account#stop={token}"),
        ("subscribe", "/account#subscribe={token}"),
        ("unsubscribe", "/account#unsubscribe={token}"),
        ("restore_cart", "/account#cart={token}"),
        ("account", "/account"),
        ("agent", "/agent"),
    ];

    /// Returns the address that replaces a link to a built-in page. It keeps the link's query.
    pub fn address_of(&self, link: &str) -> Option<String> {
        let (page, fragment) = cut(link, '#');
        let (path, query) = cut(page, '?');
        let (name, subject, token) = Self::LINKS.into_iter().find_map(|(name, built_in)| {
            let (own_path, own_fragment) = cut(built_in, '#');
            let subject = path.strip_prefix(cut(own_path, '{').0)?;
            let token = fragment.strip_prefix(cut(own_fragment, '{').0)?;
            (subject.is_empty() || own_path.contains('{')).then_some((name, subject, token))
        })?;

        let filled = self.links.get(name)?.replace("{token}", token);
        let filled = filled.replace("{order_no}", subject).replace("{slug}", subject);
        let (page, fragment) = cut(&filled, '#');
        let mut address = page.to_owned();
        for (sign, part) in [(if page.contains('?') { '&' } else { '?' }, query), ('#', fragment)] {
            if !part.is_empty() {
                address.push(sign);
                address.push_str(part);
            }
        }
        Some(address)
    }
}

fn cut(text: &str, sign: char) -> (&str, &str) {
    text.split_once(sign).unwrap_or((text, ""))
}

impl DocumentBody for FrontEnd {
    const KIND: DocumentKind = DocumentKind::settings(211, "front_end", "fre_", "shop.front_end", TERMS_LEVEL);
    type Action = NoAction;

    fn initial() -> Option<Self> {
        Some(Self::default())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_link_keeps_its_query_and_its_token() {
        let links = [
            ("home", "https://a.example/"),
            ("order", "https://a.example/?no={order_no}#{token}"),
            ("password", "https://a.example/#/reset/{token}"),
            ("account", "https://a.example/me"),
        ];
        let links = links.map(|(name, pattern)| (name.to_owned(), pattern.to_owned())).into();
        let front_end = FrontEnd { origins: Vec::new(), links };

        for (link, expected) in [
            ("/?invite=A", Some("https://a.example/?invite=A")),
            ("/o/7?lang=de#T", Some("https://a.example/?no=7&lang=de#T")),
            ("/o/7", Some("https://a.example/?no=7")),
            ("/account#password=T", Some("https://a.example/#/reset/T")),
            ("/account#find", Some("https://a.example/me")),
            ("/account#verify=T", None),
            ("/console/#/password?token=T", None),
        ] {
            assert_eq!(front_end.address_of(link).as_deref(), expected, "{link}");
        }
    }
}
