//! The rules of a look, and the targets of its links.

use agora_domain::{
    ErrorText,
    catalogue::{Category, Product},
    check::{Check, CheckedRule},
    content::{LookText, Page},
    document::DocumentId,
    id::PrefixedId,
    shop::{ShopLanguage, WebLink},
};

use super::look::{HomeSection, MenuEntry, SectionKind, ShopLook};

/// Maximum number of characters in a label, a heading or a number.
const LINE_CHARS_MAX: usize = 200;
/// Maximum number of characters in a text of several lines, and in an address on the web.
const TEXT_CHARS_MAX: usize = 2_000;
/// Maximum number of links. Each may cost every page a read.
const LINKS_MAX: usize = 100;
/// Maximum number of products and categories on the home page. Each is read for every visit.
const HOME_TILES_MAX: usize = 48;
/// Number of digits in a registration with China's public security.
const SECURITY_DIGITS: usize = 14;

#[derive(Clone, Debug, PartialEq, Eq)]
pub enum LinkTarget {
    Page(DocumentId<Page>),
    Category(DocumentId<Category>),
    Product(DocumentId<Product>),
    /// A path of the shop, or an HTTPS address.
    Web(WebLink),
}

impl LinkTarget {
    pub fn parse(text: &str) -> Option<Self> {
        let is_safe = |link: &WebLink| link.origin.is_empty() || link.origin.starts_with("https://");
        let web = WebLink::parse(text).filter(|link| is_safe(link) && text.len() <= TEXT_CHARS_MAX);
        web.map(Self::Web)
            .or_else(|| DocumentId::<Page>::parse_prefixed(text).ok().map(Self::Page))
            .or_else(|| DocumentId::<Category>::parse_prefixed(text).ok().map(Self::Category))
            .or_else(|| DocumentId::<Product>::parse_prefixed(text).ok().map(Self::Product))
    }
}

fn check_text(check: &mut Check, at: &str, text: Option<&LookText>, is_line: bool) {
    let Some(LookText(versions)) = text else { return };
    if versions.len() > LookText::VERSIONS_MAX {
        let (max, count) = (LookText::VERSIONS_MAX, versions.len());
        return check.wrong(
            at,
            "TOO_MANY",
            ErrorText::new("must have at most {max}, has {count}").with("max", max).with("count", count),
        );
    }
    if !versions.contains_key(LookText::DEFAULT) {
        check.wrong(
            format_args!("{at}/default"),
            "REQUIRED",
            ErrorText::new("missing field `{name}`").with("name", "default"),
        );
    }
    for (key, version) in versions {
        let at = format!("{at}/{}", key.replace('~', "~0").replace('/', "~1"));
        let count = version.trim().chars().count();
        if key != LookText::DEFAULT && ShopLanguage::parse(key).is_none() {
            check.wrong(at, "INVALID", ShopLanguage::INVALID);
        } else if is_line {
            check.line(at, version, LINE_CHARS_MAX);
        } else if !(1..=TEXT_CHARS_MAX).contains(&count) {
            check.wrong(
                at,
                "INVALID",
                ErrorText::new("must have {min} to {max} characters, has {count}")
                    .with("min", 1)
                    .with("max", TEXT_CHARS_MAX)
                    .with("count", count),
            );
        }
    }
}

fn check_entry(check: &mut Check, at: &str, entry: &MenuEntry) {
    check_text(check, &format!("{at}/label"), entry.label.as_ref(), true);
    check.list(format_args!("{at}/children"), &entry.children, ShopLook::ENTRIES_MAX);
    let target = entry.link.as_deref().map(LinkTarget::parse);
    let message = "must be a path such as /search, an https address, or the id of a page, category or product";
    check.require(target != Some(None), format_args!("{at}/link"), message);
    if entry.label.is_none() && matches!(target, None | Some(Some(LinkTarget::Web(_)))) {
        check.wrong(
            format_args!("{at}/label"),
            "REQUIRED",
            ErrorText::new("missing field `{name}`").with("name", "label"),
        );
    }
    if target.is_none() && entry.children.is_empty() && at != "/announcement" {
        check.wrong(
            format_args!("{at}/link"),
            "REQUIRED",
            ErrorText::new("missing field `{name}`").with("name", "link"),
        );
    }
}

fn check_section(check: &mut Check, at: &str, section: &HomeSection) {
    check_text(check, &format!("{at}/heading"), section.heading.as_ref(), true);
    check_text(check, &format!("{at}/alt"), section.alt.as_ref(), true);
    check_text(check, &format!("{at}/text"), section.text.as_ref(), false);
    check.list(format_args!("{at}/category_ids"), &section.category_ids, HomeSection::TILES_MAX);
    check.list(format_args!("{at}/product_ids"), &section.product_ids, HomeSection::TILES_MAX);
    if section.kind == SectionKind::Text && section.text.is_none() && section.heading.is_none() {
        check.wrong(
            format_args!("{at}/text"),
            "REQUIRED",
            ErrorText::new("missing field `{name}`").with("name", "text"),
        );
    }
}

impl CheckedRule for ShopLook {
    fn check_rules(&self, check: &mut Check) {
        let contact = &self.contact;
        self.colours.check(check);
        for (at, text, is_line) in [
            ("/description", &self.description, true),
            ("/tax_note", &self.tax_note, true),
            ("/footer_text", &self.footer_text, false),
            ("/contact/address", &contact.address, false),
            ("/contact/hours", &contact.hours, false),
        ] {
            check_text(check, at, text.as_ref(), is_line);
        }
        for (at, line) in [
            ("/contact/phone", &contact.phone),
            ("/icp_number", &self.icp_number),
            ("/public_security_number", &self.public_security_number),
        ] {
            if let Some(line) = line {
                check.line(at, line, LINE_CHARS_MAX);
            }
        }
        let digits = self.public_security_number.as_ref().map(|text| text.chars().filter(char::is_ascii_digit).count());
        let message = "must contain the 14 digits of the registration, such as 京公网安备11010502030000号";
        check.require(digits.is_none_or(|digits| digits == SECURITY_DIGITS), "/public_security_number", message);
        for (row, link) in check.list("/contact/social_links", &contact.social_links, Self::SOCIAL_LINKS_MAX) {
            let is_outside = matches!(LinkTarget::parse(link), Some(LinkTarget::Web(web)) if !web.origin.is_empty());
            let message = "give a complete address that begins with https://";
            check.require(is_outside, format_args!("/contact/social_links/{row}"), message);
        }
        for (row, section) in check.list("/sections", &self.sections, Self::SECTIONS_MAX) {
            check_section(check, &format!("/sections/{row}"), section);
        }
        let tiles: usize = self.sections.iter().map(HomeSection::tile_count).sum();
        let message = ErrorText::new("must have at most {max} products and categories in all, has {count}")
            .with("max", HOME_TILES_MAX)
            .with("count", tiles);
        check.require(tiles <= HOME_TILES_MAX, "/sections", message);
        check.list("/header_menu", &self.header_menu, Self::ENTRIES_MAX);
        check.list("/footer_menu", &self.footer_menu, Self::ENTRIES_MAX);
        let entries = self.entries();
        let message = ErrorText::new("must have at most {max} links with the other menu, has {count}")
            .with("max", LINKS_MAX)
            .with("count", entries.len());
        check.require(entries.len() <= LINKS_MAX, "/header_menu", message);
        for (at, entry) in entries.iter().take(LINKS_MAX) {
            check_entry(check, at, entry);
        }
    }
}
