//! The look, the menus and the contact in the public catalogue. Texts have all their translations.

use agora_api_base::kinds::logo_path;
use schemars::JsonSchema;
use serde::Serialize;
use serde_json::{Map, Value};

use crate::{menus::ShownLink, own_frame::OwnFrame, tiles::picture_path, translated_text::TranslatedText};

#[derive(Serialize, JsonSchema)]
#[schemars(inline)]
struct MenuLink<Child> {
    /// The text of the link.
    label: TranslatedText,
    /// Null for a heading, and for an announcement without a link.
    url: Option<String>,
    /// The entries below this one, which have none of their own.
    children: Vec<Child>,
}

#[derive(Serialize, JsonSchema)]
pub struct StorefrontMenuEntry(
    #[schemars(with = "MenuLink<MenuLink<Map<String, Value>>>")] MenuLink<StorefrontMenuEntry>,
);

#[derive(Serialize, JsonSchema)]
pub struct StorefrontLook<'a> {
    /// The logo, which may be transparent.
    logo_url: Option<String>,
    /// A square picture.
    icon_url: Option<String>,
    /// Of buttons and links, as `#rrggbb`.
    accent_colour: Option<&'a str>,
    /// Of all pages, as `#rrggbb`.
    background_colour: Option<&'a str>,
    /// Behind the logo, as `#rrggbb`.
    header_colour: Option<&'a str>,
    /// The bar above the header.
    announcement: Option<StorefrontMenuEntry>,
    /// Without the links that buyers cannot open.
    header_menu: Vec<StorefrontMenuEntry>,
    /// Without the links that buyers cannot open.
    footer_menu: Vec<StorefrontMenuEntry>,
    /// The numbers of a Chinese website, with their official links.
    registrations: Vec<StorefrontMenuEntry>,
}

#[derive(Serialize, JsonSchema)]
pub struct StorefrontContact<'a> {
    email: Option<&'a str>,
    phone: Option<&'a str>,
    /// The postal address.
    address: Option<TranslatedText>,
    /// The opening hours.
    hours: Option<TranslatedText>,
    /// Addresses of the shop's profiles.
    social_links: &'a [String],
    /// The shop's QR code in WeChat.
    wechat_picture_url: Option<String>,
}

pub fn link(origin: &str, shown: &ShownLink) -> StorefrontMenuEntry {
    let complete = |to: &str| format!("{}{to}", if to.starts_with('/') { origin } else { "" });
    StorefrontMenuEntry(MenuLink {
        label: TranslatedText(shown.label.clone()),
        url: shown.address.as_deref().map(complete),
        children: links(origin, &shown.children),
    })
}

fn links(origin: &str, shown: &[ShownLink]) -> Vec<StorefrontMenuEntry> {
    shown.iter().map(|one| link(origin, one)).collect()
}

pub fn look<'a>(own: &'a OwnFrame, origin: &str) -> Option<StorefrontLook<'a>> {
    let shown = own.look.as_ref()?;
    let colours = &shown.content.colours;
    let url = |file| format!("{origin}{}", logo_path(file));
    let registrations = shown.content.registrations().into_iter().map(|(number, url)| ShownLink::new(number, url));

    Some(StorefrontLook {
        logo_url: shown.logo.as_ref().map(url),
        icon_url: shown.icon.as_ref().map(url),
        accent_colour: colours.accent.as_deref(),
        background_colour: colours.background.as_deref(),
        header_colour: colours.header.as_deref(),
        announcement: own.announcement.as_ref().map(|one| link(origin, one)),
        header_menu: links(origin, &own.header_menu),
        footer_menu: links(origin, &own.footer_menu),
        registrations: links(origin, &Vec::from_iter(registrations)),
    })
}

pub fn contact<'a>(own: &'a OwnFrame, origin: &str) -> Option<StorefrontContact<'a>> {
    let contact = &own.look.as_ref()?.content.contact;
    Some(StorefrontContact {
        email: contact.email.as_deref(),
        phone: contact.phone.as_deref(),
        address: contact.address.clone().map(TranslatedText),
        hours: contact.hours.clone().map(TranslatedText),
        social_links: &contact.social_links,
        wechat_picture_url: contact.wechat_picture.as_ref().map(|hash| format!("{origin}{}", picture_path(hash, 480))),
    })
}
