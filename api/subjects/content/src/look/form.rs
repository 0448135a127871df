//! The fields of a look, and the checks that need rows or the Markdown parser.

use agora_api_base::{
    documents::forms::{
        form::{FieldType, FormField, flag, optional, preset, required, several},
        reader::{Form, RuleReader},
    },
    response::problem::ApiResult,
    shared::markdown,
};
use agora_domain::{
    catalogue::{Category, Product},
    content::{
        CornerStyle, HeaderLayout, HomeSection, LookText, PictureLayout, SectionKind, ShopLook, TileShape, Typeface,
    },
    document::{DocumentBody, DocumentId},
    id::PrefixedId,
    media::{MediaFile, MediaType, PictureHash},
    pricing::CheckedRule,
    shop::ShopLanguage,
};
use serde_json::{Value, json};

/// Maximum size of a logo or an icon that pages load unchanged, in KiB.
const LOGO_KIB_MAX: u64 = 500;

pub static LOOK_FORM: Form<ShopLook> = Form::new(fields, checked);

/// A text with its translations.
fn text(name: &'static str, about: &'static str) -> FormField {
    optional(name, FieldType::ByCode(Box::new(FieldType::Text("Fresh from the hills")), LookText::VERSIONS_MAX))
        .about(about)
}

fn plain(name: &'static str, example: &'static str, about: &'static str) -> FormField {
    optional(name, FieldType::Text(example)).about(about)
}

fn picture(name: &'static str, about: &'static str) -> FormField {
    plain(name, "af1349b9f5f9a1a6a0404dea36dcc9499bcb25c9adc112b7cc9a93cae41f3262", about)
}

fn choice(name: &'static str, names: &'static [&'static str], about: &'static str) -> FormField {
    preset(name, FieldType::Choice(names), names[0]).about(about)
}

/// An id that need not exist, so that a look can be saved after something in it was deleted.
fn any_id<T: DocumentBody>() -> FieldType {
    FieldType::Id {
        prefix: T::KIND.id_prefix,
        kind: T::KIND.name,
        exists: |_, text| DocumentId::<T>::parse_prefixed(text).ok().map(|_| Ok(true)),
    }
}

fn link_fields() -> Vec<FormField> {
    vec![
        text(
            "label",
            "The text under `default`, and translations under tags such as `de`. Default: the target's name.",
        ),
        plain("link", "/search", "The id of a page, category or product, a path of the shop, or an HTTPS address."),
    ]
}

fn menu(name: &'static str, about: &'static str) -> FormField {
    let children = optional("children", FieldType::Object(link_fields()).list()).about("The entries below this one.");
    let mut entry = link_fields();
    entry.push(children.items(0..=ShopLook::ENTRIES_MAX));
    several(name, FieldType::Object(entry)).items(0..=ShopLook::ENTRIES_MAX).about(about)
}

fn section_fields() -> Vec<FormField> {
    let chosen = |name, id: FieldType, about| optional(name, id.list()).items(0..=HomeSection::TILES_MAX).about(about);
    vec![
        required("kind", FieldType::Choice(SectionKind::NAMES)),
        choice("layout", PictureLayout::NAMES, "For `PICTURE`: the place of the picture beside the text."),
        text("heading", "One line. Default: the name of the shop, or one that suits the kind."),
        text("text", "Markdown, by language."),
        picture("picture", "For `PICTURE`: the hash of a picture. Default: those of the newest products."),
        text("alt", "Describes the picture to people who cannot see it."),
        optional("button", FieldType::Object(link_fields())).about("A link below the text, or beside the heading."),
        chosen("category_ids", any_id::<Category>(), "For `CATEGORIES`, in their order. Default: those at the top."),
        optional("category_id", any_id::<Category>()).about("For `PRODUCTS`: shows the newest of this category."),
        chosen("product_ids", any_id::<Product>(), "For `PRODUCTS`, in their order. Default: the newest."),
        optional("limit", FieldType::Whole(1..=HomeSection::TILES_MAX as i64))
            .about("The number of products or categories, unless they are chosen. Default: 8."),
    ]
}

fn fields() -> Vec<FormField> {
    let colours = vec![
        plain("accent", "#9a3f1c", "Of buttons and links. It needs a contrast of 3:1 with the background."),
        plain("background", "#f7f0e3", "Of all pages. Black or white text needs a contrast of 7:1 on it."),
        plain("header", "#23392c", "Of header and footer, also in dark mode. Default: the background."),
        flag("light_only").about("Whether the shop keeps its colours in a browser's dark mode."),
    ];
    let contact = vec![
        optional("email", FieldType::Text("shop@example.com")),
        optional("phone", FieldType::Text("+49 30 123456")),
        text("address", "Plain text of several lines, by language."),
        text("hours", "Opening hours as plain text of several lines, by language."),
        optional("social_links", FieldType::Text("https://www.instagram.com/example").list())
            .items(0..=ShopLook::SOCIAL_LINKS_MAX)
            .about("HTTPS addresses of the shop's profiles."),
        picture("wechat_picture", "The hash of a picture of the shop's QR code in WeChat."),
    ];
    vec![
        picture("logo", "The hash of the picture that replaces the name in the header and in e-mails."),
        picture("icon", "The hash of a square picture for tabs and home screens."),
        picture("share_picture", "The hash of the picture that previews of links show for pages without their own."),
        preset("colours", FieldType::Object(colours), json!({})).about("As `#rrggbb`. All others are derived."),
        choice("typeface", Typeface::NAMES, "The type of headings and text."),
        choice("corners", CornerStyle::NAMES, "The corners of buttons, fields and pictures."),
        choice("tiles", TileShape::NAMES, "The shape of products' pictures."),
        choice("header_layout", HeaderLayout::NAMES, "Whether the menu is beside the logo, or centred below it."),
        text("description", "One line about the shop for search engines, by language."),
        optional("announcement", FieldType::Object(link_fields())).about("A bar above the header. It needs no link."),
        several("sections", FieldType::Object(section_fields()))
            .items(0..=ShopLook::SECTIONS_MAX)
            .about("The parts of the home page, from the top. Without any, it lists all products."),
        menu("header_menu", "Without entries, the header shows the first categories."),
        menu("footer_menu", "An entry with children is a column. Legal pages are always linked."),
        text("footer_text", "Markdown, by language."),
        preset("contact", FieldType::Object(contact), json!({})).about("Shown in the footer."),
        optional("price_note", FieldType::Flag)
            .about("Whether prices have a note on tax and shipping. Default: only in a German shop."),
        text("tax_note", "Replaces the words about tax in that note, such as for a small business."),
        plain("icp_number", "京ICP备12345678号-1", "The website's registration with China's MIIT."),
        plain("public_security_number", "京公网安备11010502030000号", "Its registration with China's public security."),
    ]
}

fn checked(look: ShopLook, reader: &mut RuleReader<'_>) -> ApiResult<ShopLook> {
    reader.report(look.faults());
    check_languages(&look, reader)?;
    if let Some(email) = &look.contact.email {
        reader.check.email(format_args!("/contact/email"), email);
    }
    let mut texts = vec![("/footer_text".to_owned(), &look.footer_text)];
    let mut pictures = vec![
        ("/logo".to_owned(), &look.logo),
        ("/icon".to_owned(), &look.icon),
        ("/share_picture".to_owned(), &look.share_picture),
        ("/contact/wechat_picture".to_owned(), &look.contact.wechat_picture),
    ];
    for (row, section) in look.sections.iter().enumerate().take(ShopLook::SECTIONS_MAX) {
        texts.push((format!("/sections/{row}/text"), &section.text));
        pictures.push((format!("/sections/{row}/picture"), &section.picture));
    }
    for (at, text) in texts {
        for (key, version) in text.iter().flat_map(|text| &text.0).take(LookText::VERSIONS_MAX) {
            if let Err(advice) = markdown::check(version) {
                reader.wrong(format_args!("{at}/{key}"), "INVALID", advice);
            }
        }
    }
    for (at, hash) in pictures {
        if let Some(hash) = hash {
            check_picture(reader, &at, hash)?;
        }
    }
    Ok(look)
}

/// A look is saved as a whole, so it may keep its texts in a language that was removed.
fn check_languages(look: &ShopLook, reader: &mut RuleReader<'_>) -> ApiResult<()> {
    let stored: Option<ShopLook> = reader.rows.content(ShopLook::KIND.only_id())?;
    let kept = languages_in("", &json!(stored));
    for (at, language) in languages_in("", &json!(look)) {
        if kept.iter().all(|(_, earlier)| *earlier != language) {
            reader.check.language(format_args!("{at}"), "INVALID", language.tag(), reader.languages);
        }
    }
    Ok(())
}

/// Returns the pointer and the language of each translation in a part of a look.
fn languages_in(at: &str, part: &Value) -> Vec<(String, ShopLanguage)> {
    match part {
        Value::Object(text) if text.contains_key(LookText::DEFAULT) => {
            text.keys().filter_map(|tag| Some((format!("{at}/{tag}"), ShopLanguage::parse(tag)?))).collect()
        }
        Value::Object(fields) => {
            fields.iter().flat_map(|(name, field)| languages_in(&format!("{at}/{name}"), field)).collect()
        }
        Value::Array(items) => {
            items.iter().enumerate().flat_map(|(row, item)| languages_in(&format!("{at}/{row}"), item)).collect()
        }
        _ => Vec::new(),
    }
}

fn check_picture(reader: &mut RuleReader<'_>, at: &str, hash: &str) -> ApiResult<()> {
    let is_hash = PictureHash::parse(hash).is_some();
    let document = if is_hash { reader.rows.document_by_code::<MediaFile>(hash)? } else { None };
    let file = document.map(|document| document.read::<MediaFile>()).transpose()?;
    // The photos of after-sales cases are private.
    let Some(file) = file.filter(|file| file.order_id.is_none()) else {
        reader.wrong(at, "NOT_FOUND", "must be the hash of an uploaded picture, and this one does not exist");
        return Ok(());
    };
    let kib = file.bytes.div_ceil(1_024);
    if matches!(at, "/logo" | "/icon") && file.media_type != MediaType::Jpeg && kib > LOGO_KIB_MAX {
        let message = format!("has {kib} KiB, and every page loads it: export it with at most {LOGO_KIB_MAX} KiB");
        reader.wrong(at, "INVALID", message);
    }
    Ok(())
}
