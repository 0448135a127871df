//! The checks of a look that need rows or the Markdown parser.

use agora_api_base::{
    forms::{Form, RuleReader},
    kinds::ShopLook,
    request::inputs::GivenEmail,
    response::problem::ApiResult,
};
use agora_domain::{
    ErrorText,
    check::CheckedRule,
    content::LookText,
    document::DocumentBody,
    markdown,
    media::{MediaFile, MediaType, PictureHash},
    shop::ShopLanguage,
};
use serde_json::{Value, json};

/// Maximum size of a logo or an icon that pages load unchanged, in KiB.
const LOGO_KIB_MAX: u64 = 500;

pub static LOOK_FORM: Form<ShopLook> = Form::new(checked);

fn checked(look: ShopLook, reader: &mut RuleReader<'_>) -> ApiResult<ShopLook> {
    reader.report(look.faults());
    check_languages(&look, reader)?;
    if let Some(email) = &look.contact.email {
        reader.check.read("/contact/email", GivenEmail(email.to_owned()));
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
        let message = ErrorText::new("has {kib} KiB, and every page loads it: export it with at most {max} KiB");
        reader.wrong(at, "INVALID", message.with("kib", kib).with("max", LOGO_KIB_MAX));
    }
    Ok(())
}
