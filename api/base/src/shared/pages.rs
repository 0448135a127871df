//! Which page of the storefront an address means, and whether the shop has it.

use std::collections::HashSet;

use agora_actors::ReadView;
use agora_domain::{
    Uid,
    catalogue::{Category, Product, slug_of},
    content::{LegalRole, Page},
    document::{DocumentId, ListKey},
    id::PrefixedId,
    shop::WebLink,
};
use agora_storage::Result;
use agora_views::text::plain_spellings;

use crate::kinds::{FIXED_PAGES, Redirect};

/// Maximum number of categories whose names are compared.
const CATEGORIES_MAX: usize = 1_000;

/// What an address of Shopify, WooCommerce, Magento or another shop with Agora leads to.
#[derive(Clone, Copy)]
pub enum FormerPage<'a> {
    Fixed(&'static str),
    Product(&'a str),
    /// The name of the category above it, and its own.
    Category(Option<&'a str>, &'a str),
    /// A product, or else a category.
    Either(Option<&'a str>, &'a str),
    /// The slug of a page that the merchant has written.
    Written(&'a str),
    Legal(LegalRole),
}

impl<'a> FormerPage<'a> {
    /// `parts` are those of a path, decoded and in lower case.
    pub fn of(parts: &[&'a str]) -> Option<Self> {
        let parts = match parts {
            [first, rest @ ..] if is_locale(first) => rest,
            _ => parts,
        };
        let parts = match parts {
            [list @ .., "page", _] => list,
            _ => parts,
        };
        let mut parts = parts.to_vec();
        if let Some(&base) = parts.first() {
            parts[0] = english_base(base);
        }
        Some(match parts[..] {
            ["cart"] => Self::Fixed("/cart"),
            ["checkout"] => Self::Fixed("/checkout"),
            ["collections" | "products" | "shop"] | ["collections", "all"] => Self::Fixed("/"),
            ["account" | "my-account", ..] => Self::Fixed("/account"),
            ["products" | "product", .., name] | ["collections", _, "products", name] => Self::Product(name),
            ["pages", slug] => Self::Written(slug),
            ["policies", "legal-notice" | "contact-information"] => Self::Legal(LegalRole::Imprint),
            ["policies", "terms-of-service" | "terms-of-sale"] => Self::Legal(LegalRole::Terms),
            ["policies", "privacy-policy"] => Self::Legal(LegalRole::Privacy),
            ["policies", "refund-policy"] => Self::Legal(LegalRole::Returns),
            ["policies", "shipping-policy"] => Self::Legal(LegalRole::Shipping),
            // A tag may follow.
            ["collections", name, ..] => Self::Category(None, name),
            ["product-category", ref above @ .., name] => Self::Category(above.last().copied(), name),
            ["shop", ref above @ .., name] => Self::Either(above.last().copied(), name),
            // An imported category has another id.
            ["c", page] => Self::Category(None, page.rsplit_once('-').filter(|(_, id)| id.parse::<Uid>().is_ok())?.0),
            [ref above @ .., file] => {
                Self::Either(above.last().copied(), file.strip_suffix(".html").filter(|name| !name.is_empty())?)
            }
            [] => return None,
        })
    }
}

/// Translates the first part of a path of WooCommerce in German, French or Spanish.
fn english_base(base: &str) -> &str {
    match base {
        "produkt" | "produit" | "producto" => "product",
        "produkt-kategorie" | "categorie-produit" | "categoria-producto" => "product-category",
        "boutique" | "tienda" => "shop",
        "warenkorb" | "panier" | "carrito" => "cart",
        "kasse" | "commander" | "finalizar-compra" => "checkout",
        "mein-konto" | "mon-compte" | "mi-cuenta" => "my-account",
        other => other,
    }
}

/// Whether a part of a path is like `de` or `en-gb`.
fn is_locale(part: &str) -> bool {
    part.len() <= 5 && part.split('-').all(|code| code.len() == 2 && code.bytes().all(|byte| byte.is_ascii_lowercase()))
}

/// Returns a name as it is compared: "Men's T-shirts" is `mens-t-shirts` or `mens-tshirts` in other shops.
pub fn name_letters(name: &str) -> String {
    slug_of(name).replace('-', "")
}

/// Checks the targets of redirects. Drafts and hidden categories count as pages, because a shop that
/// moves publishes them later.
pub struct ShopPages<'a> {
    rows: &'a ReadView,
    /// The [`name_letters`] of the categories, with and without accents, once they were needed.
    categories: Option<HashSet<String>>,
}

impl<'a> ShopPages<'a> {
    pub fn new(rows: &'a ReadView) -> Self {
        Self { rows, categories: None }
    }

    /// Returns whether an address is a path of the shop with neither a page nor a redirect.
    ///
    /// # Errors
    /// When the rows cannot be read.
    pub fn is_missing(&mut self, address: &str) -> Result<bool> {
        let Some(link) = WebLink::parse(address).filter(|link| link.origin.is_empty()) else { return Ok(false) };
        let key = link.key(0);
        let parts: Vec<&str> = key.split('/').skip(1).collect();
        let has_page = match parts[..] {
            ["p", name] => self.has_product(name)?,
            ["c", page] => {
                let id = page.rsplit(['-', '_']).next().and_then(|id| id.parse::<Uid>().ok());
                id.map_or(Ok(None), |id| self.rows.content::<Category>(id))?.is_some()
            }
            ["o" | "media" | "console" | "api" | "api-docs", ..] => true,
            _ => FIXED_PAGES.contains(&key.as_str()),
        };
        if has_page {
            return Ok(false);
        }
        for from in [&key, &link.key(usize::MAX)] {
            if self.rows.document_by_code::<Redirect>(from)?.is_some() {
                return Ok(false);
            }
        }
        Ok(!match FormerPage::of(&parts) {
            Some(FormerPage::Fixed(_)) => true,
            Some(FormerPage::Product(name)) => self.has_product(name)?,
            Some(FormerPage::Category(_, name)) => self.has_category(name)?,
            Some(FormerPage::Either(_, name)) => self.has_product(name)? || self.has_category(name)?,
            Some(FormerPage::Written(slug)) => {
                self.rows.document_by_code::<Page>(slug)?.is_some() || self.rows.page_at(slug)?.is_some()
            }
            Some(FormerPage::Legal(role)) => !self.rows.pages_with(&[role])?.is_empty(),
            None => false,
        })
    }

    fn has_product(&self, name: &str) -> Result<bool> {
        if let Ok(id) = DocumentId::<Product>::parse_prefixed(name) {
            return Ok(self.rows.document(id)?.is_some());
        }
        let slug = slug_of(name);
        Ok(self.rows.document_by_code::<Product>(&slug)?.is_some() || self.rows.product_by_old_slug(&slug)?.is_some())
    }

    fn has_category(&mut self, name: &str) -> Result<bool> {
        if self.categories.is_none() {
            let mut names = HashSet::new();
            for id in self.rows.document_ids::<Category>(ListKey::ALL, None, false).take(CATEGORIES_MAX) {
                let Some(category) = self.rows.content::<Category>(id?.uid())? else { continue };
                let letters = name_letters(&category.name);
                names.extend(plain_spellings(&letters));
                names.insert(letters);
            }
            self.categories = Some(names);
        }
        Ok(self.categories.as_ref().is_some_and(|names| names.contains(&name_letters(name))))
    }
}
