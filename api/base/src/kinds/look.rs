//! The look of the shop: its brand, home page, menus and footer.
//!
//! It has no [`DocumentBody::references`], so a page or a product can be deleted while a menu names it.
//! `ReadView::return_address` reads `contact.address` by that name.

use agora_domain::{
    catalogue::{Category, Product},
    content::LookText,
    document::{AUDIT_LEVEL, DocumentBody, DocumentId, DocumentKind, NoAction, TERMS_LEVEL, kind_numbers},
    form,
    media::{MediaFile, MediaType},
    people::{AuditTopic, Permission},
};
use schemars::{JsonSchema, Schema};
use serde::{Deserialize, Serialize};

use super::look_colours::LookColours;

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

#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(default, deny_unknown_fields)]
#[schemars(inline)]
pub struct MenuEntry {
    /// The text under `default`, and translations under tags such as `de`. Default: the target's
    /// name.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub label: Option<LookText>,
    /// The id of a page, category or product, a path of the shop, or an HTTPS address.
    ///
    /// See [`super::LinkTarget`].
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(transform = form::example("/search"))]
    pub link: Option<String>,
    #[serde(skip_serializing_if = "Vec::is_empty")]
    #[schemars(skip)]
    pub children: Vec<MenuEntry>,
}

/// The schema of a [`MenuEntry`] at the top of a menu. No other entry may have children.
#[derive(JsonSchema)]
#[schemars(inline, description = "")]
pub struct TopMenuEntry {
    #[schemars(flatten)]
    pub entry: MenuEntry,
    /// The entries below this one.
    #[schemars(default, skip_serializing_if = "Vec::is_empty", length(max = ShopLook::ENTRIES_MAX))]
    pub children: Vec<MenuEntry>,
}

fn picture_example(schema: &mut Schema) {
    form::example("af1349b9f5f9a1a6a0404dea36dcc9499bcb25c9adc112b7cc9a93cae41f3262")(schema);
}

/// A part of the home page. It keeps the fields that its kind does not show, so that trying another
/// kind loses nothing.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(default, deny_unknown_fields)]
#[schemars(inline)]
pub struct HomeSection {
    #[schemars(transform = form::mandatory)]
    pub kind: SectionKind,
    /// For `PICTURE`: the place of the picture beside the text.
    pub layout: PictureLayout,
    /// One line. Default: the name of the shop, or one that suits the kind.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub heading: Option<LookText>,
    /// Markdown, by language.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub text: Option<LookText>,
    /// For `PICTURE`: the hash of a picture. Default: those of the newest products.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(transform = picture_example)]
    pub picture: Option<String>,
    /// Describes the picture to people who cannot see it.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub alt: Option<LookText>,
    /// A link below the text, or beside the heading.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub button: Option<MenuEntry>,
    /// For `CATEGORIES`, in their order. Default: those at the top.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    #[schemars(length(max = Self::TILES_MAX), transform = form::any_id)]
    pub category_ids: Vec<DocumentId<Category>>,
    /// For `PRODUCTS`: shows the newest of this category.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(transform = form::any_id)]
    pub category_id: Option<DocumentId<Category>>,
    /// For `PRODUCTS`, in their order. Default: the newest.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    #[schemars(length(max = Self::TILES_MAX), transform = form::any_id)]
    pub product_ids: Vec<DocumentId<Product>>,
    /// The number of products or categories, unless they are chosen. Default: 8.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(range(min = 1, max = Self::TILES_MAX))]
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
    #[schemars(transform = form::example("shop@example.com"))]
    pub email: Option<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(transform = form::example("+49 30 123456"))]
    pub phone: Option<String>,
    /// Plain text of several lines, by language.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub address: Option<LookText>,
    /// Opening hours as plain text of several lines, by language.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub hours: Option<LookText>,
    /// HTTPS addresses of the shop's profiles.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    #[schemars(length(max = ShopLook::SOCIAL_LINKS_MAX))]
    #[schemars(transform = form::example("https://www.instagram.com/example"))]
    pub social_links: Vec<String>,
    /// The hash of a picture of the shop's QR code in WeChat.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(transform = picture_example)]
    pub wechat_picture: Option<String>,
    /// Whether the shop has a contact form at `/contact`, and takes enquiries.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub form: bool,
}

/// Pictures are named by their hashes.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(default, deny_unknown_fields)]
pub struct ShopLook {
    /// The hash of the picture that replaces the name in the header and in e-mails.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(transform = picture_example)]
    pub logo: Option<String>,
    /// The hash of a square picture for tabs and home screens.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(transform = picture_example)]
    pub icon: Option<String>,
    /// The hash of the picture that previews of links show for pages without their own.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(transform = picture_example)]
    pub share_picture: Option<String>,
    /// As `#rrggbb`. All others are derived.
    #[schemars(extend("default" = {}))]
    pub colours: LookColours,
    /// The type of headings and text.
    pub typeface: Typeface,
    /// The corners of buttons, fields and pictures.
    pub corners: CornerStyle,
    /// The shape of products' pictures.
    pub tiles: TileShape,
    /// Whether the menu is beside the logo, or centred below it.
    pub header_layout: HeaderLayout,
    /// One line about the shop for search engines, by language.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub description: Option<LookText>,
    /// A bar above the header. It needs no link.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub announcement: Option<MenuEntry>,
    /// The parts of the home page, from the top. Without any, it lists all products.
    #[schemars(length(max = Self::SECTIONS_MAX))]
    pub sections: Vec<HomeSection>,
    /// Without entries, the header shows the first categories.
    #[schemars(with = "Vec<TopMenuEntry>", length(max = Self::ENTRIES_MAX))]
    pub header_menu: Vec<MenuEntry>,
    /// An entry with children is a column. Legal pages are always linked.
    #[schemars(with = "Vec<TopMenuEntry>", length(max = Self::ENTRIES_MAX))]
    pub footer_menu: Vec<MenuEntry>,
    /// Markdown, by language.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub footer_text: Option<LookText>,
    /// Shown in the footer.
    pub contact: LookContact,
    /// Whether prices have a note on tax and shipping. Default: in a German shop, and with that consumer rule.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub price_note: Option<bool>,
    /// Replaces the words about tax in that note, such as for a small business.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub tax_note: Option<LookText>,
    /// The website's registration with China's MIIT.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(transform = form::example("京ICP备12345678号-1"))]
    pub icp_number: Option<String>,
    /// Its registration with China's public security.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(transform = form::example("京公网安备11010502030000号"))]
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
        number: kind_numbers::SHOP_LOOK,
        name: "shop_look",
        id_prefix: "lok_",
        event_prefix: "shop.look",
        event_verbs: &["changed"],
        read_permission: Permission::CatalogRead,
        audit_topic: AuditTopic::Catalog,
        level: AUDIT_LEVEL,
        additions: &[("contact/form", TERMS_LEVEL)],
        personal_data: None,
    };
    type Action = NoAction;

    fn initial() -> Option<Self> {
        Some(Self::default())
    }
}
