//! The look of the shop: its brand, home page, menus and footer.
//!
//! It has no [`DocumentBody::references`], so a page or a product can be deleted while a menu names it.

use std::collections::BTreeMap;

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use super::look_colours::LookColours;
use crate::{
    catalogue::{Category, Product},
    document::{AUDIT_LEVEL, DocumentBody, DocumentId, DocumentKind, NoAction},
    media::{MediaFile, MediaType},
    people::{AuditTopic, Permission},
    shop::ShopLanguage,
};

/// Defines an enum with the names that the API and the style sheet use. The first is the default.
macro_rules! choices {
    ($name:ident { $first:ident = $default:literal, $($variant:ident = $text:literal),+ }) => {
        #[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
        #[schemars(inline)]
        pub enum $name {
            #[default]
            #[serde(rename = $default)]
            $first,
            $(#[serde(rename = $text)] $variant),+
        }

        impl $name {
            pub const NAMES: &'static [&'static str] = &[$default, $($text),+];

            pub fn as_str(self) -> &'static str {
                Self::NAMES[self as usize]
            }
        }
    };
}

choices!(Typeface {
    Figtree = "FIGTREE",
    Neutral = "NEUTRAL",
    Book = "BOOK",
    Elegant = "ELEGANT",
    Rounded = "ROUNDED",
    Industrial = "INDUSTRIAL"
});
choices!(CornerStyle { Soft = "SOFT", Sharp = "SHARP", Round = "ROUND" });
choices!(TileShape { Square = "SQUARE", Portrait = "PORTRAIT", Landscape = "LANDSCAPE" });
choices!(HeaderLayout { Row = "ROW", Centred = "CENTRED" });
choices!(SectionKind { Picture = "PICTURE", Text = "TEXT", Categories = "CATEGORIES", Products = "PRODUCTS" });
choices!(PictureLayout { Right = "RIGHT", Left = "LEFT", Cover = "COVER", Below = "BELOW" });

/// A text under the key `default`, and its translations under the tags of their languages.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[schemars(inline)]
pub struct LookText(pub BTreeMap<String, String>);

impl LookText {
    pub const DEFAULT: &'static str = "default";
    /// Room for the default, and for all built-in and uploaded languages.
    pub const VERSIONS_MAX: usize = 50;

    pub fn in_language(&self, language: ShopLanguage) -> &str {
        self.0.get(language.tag()).or_else(|| self.0.get(Self::DEFAULT)).map_or("", String::as_str)
    }
}

#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(default, deny_unknown_fields)]
#[schemars(inline)]
pub struct MenuEntry {
    /// Without it, the entry has the name of its target.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub label: Option<LookText>,
    /// See [`super::LinkTarget`].
    #[serde(skip_serializing_if = "Option::is_none")]
    pub link: Option<String>,
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub children: Vec<MenuEntry>,
}

/// A part of the home page. It keeps the fields that its kind does not show, so that trying another
/// kind loses nothing.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(default, deny_unknown_fields)]
#[schemars(inline)]
pub struct HomeSection {
    pub kind: SectionKind,
    pub layout: PictureLayout,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub heading: Option<LookText>,
    /// Markdown.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub text: Option<LookText>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub picture: Option<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub alt: Option<LookText>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub button: Option<MenuEntry>,
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub category_ids: Vec<DocumentId<Category>>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub category_id: Option<DocumentId<Category>>,
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub product_ids: Vec<DocumentId<Product>>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub limit: Option<usize>,
}

impl HomeSection {
    /// Maximum number of products or categories in one section.
    pub const TILES_MAX: usize = 24;
    const TILES_DEFAULT: usize = 8;

    /// Returns the maximum number of products or categories that the section shows.
    pub fn tile_count(&self) -> usize {
        let chosen = match self.kind {
            SectionKind::Picture | SectionKind::Text => return 0,
            SectionKind::Categories => self.category_ids.len(),
            SectionKind::Products => self.product_ids.len(),
        };
        if chosen > 0 { chosen } else { self.limit.unwrap_or(Self::TILES_DEFAULT) }
    }
}

#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(default, deny_unknown_fields)]
#[schemars(inline)]
pub struct LookContact {
    #[serde(skip_serializing_if = "Option::is_none")]
    pub email: Option<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub phone: Option<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub address: Option<LookText>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub hours: Option<LookText>,
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub social_links: Vec<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub wechat_picture: Option<String>,
}

/// Pictures are named by their hashes.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(default, deny_unknown_fields)]
pub struct ShopLook {
    #[serde(skip_serializing_if = "Option::is_none")]
    pub logo: Option<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub icon: Option<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub share_picture: Option<String>,
    pub colours: LookColours,
    pub typeface: Typeface,
    pub corners: CornerStyle,
    pub tiles: TileShape,
    pub header_layout: HeaderLayout,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub description: Option<LookText>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub announcement: Option<MenuEntry>,
    pub sections: Vec<HomeSection>,
    pub header_menu: Vec<MenuEntry>,
    pub footer_menu: Vec<MenuEntry>,
    /// Markdown.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub footer_text: Option<LookText>,
    pub contact: LookContact,
    /// `None` leaves it to the shop's country.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub price_note: Option<bool>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub tax_note: Option<LookText>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub icp_number: Option<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub public_security_number: Option<String>,
}

impl ShopLook {
    pub const SECTIONS_MAX: usize = 12;
    /// Maximum number of entries at the top of a menu, and below one of them.
    pub const ENTRIES_MAX: usize = 12;
    pub const SOCIAL_LINKS_MAX: usize = 10;

    /// Returns the announcement, the buttons and the entries of the menus, with their JSON Pointers.
    pub fn entries(&self) -> Vec<(String, &MenuEntry)> {
        let mut all = Vec::from_iter(self.announcement.iter().map(|entry| ("/announcement".to_owned(), entry)));
        for (row, section) in self.sections.iter().enumerate() {
            all.extend(section.button.iter().map(|entry| (format!("/sections/{row}/button"), entry)));
        }
        for (name, menu) in [("header_menu", &self.header_menu), ("footer_menu", &self.footer_menu)] {
            for (row, entry) in menu.iter().enumerate() {
                all.push((format!("/{name}/{row}"), entry));
                let children = entry.children.iter().enumerate();
                all.extend(children.map(|(at, child)| (format!("/{name}/{row}/children/{at}"), child)));
            }
        }
        all
    }

    /// Returns the registrations of a Chinese website, each with the address at which it is verified.
    pub fn registrations(&self) -> Vec<(&str, String)> {
        let icp = self.icp_number.as_deref().map(|number| (number, "https://beian.miit.gov.cn/".to_owned()));
        let security = self.public_security_number.as_deref().map(|number| {
            let digits: String = number.chars().filter(char::is_ascii_digit).collect();
            (number, format!("https://beian.mps.gov.cn/#/query/webSearch?code={digits}"))
        });
        icp.into_iter().chain(security).collect()
    }
}

/// Returns the path of a logo or an icon. Thumbnails have no transparency, so only a JPEG file, which
/// may contain the camera's data, is replaced by one.
pub fn logo_path(file: &MediaFile) -> String {
    format!("/media/{}{}", file.hash, if file.media_type == MediaType::Jpeg { "/480" } else { "" })
}

impl DocumentBody for ShopLook {
    const KIND: DocumentKind = DocumentKind {
        number: 77,
        name: "shop_look",
        id_prefix: "lok_",
        event_prefix: "shop.look",
        event_verbs: &["changed"],
        read_permission: Permission::CatalogRead,
        audit_topic: AuditTopic::Catalog,
        level: AUDIT_LEVEL,
        additions: &[],
        personal_data: None,
    };
    type Action = NoAction;

    fn initial() -> Option<Self> {
        Some(Self::default())
    }
}
