//! Checks that every language which the shop names exists.

use agora_domain::{
    Uid,
    document::{CodedRefusal, RefusalCode},
    shop::{LanguageFile, ShopLanguage},
};
use serde_json::json;

use crate::{
    checkout::{Checkout, FlowResult},
    flows::rule_checks::refuse,
};

/// A language can be removed after the API has checked it. Those that are offered already pass.
pub(super) fn check_languages_exist<'a>(
    checkout: &Checkout<'_>,
    named: impl IntoIterator<Item = &'a ShopLanguage>,
) -> FlowResult<()> {
    for &language in named {
        let id = LanguageFile::id_of(language).into();
        if LanguageFile::is_needed_for(language)
            && !checkout.applied_rules()?.languages.all().any(|offered| offered == language)
            && checkout.view()?.document::<LanguageFile>(id)?.is_none()
        {
            return Err(refuse(checkout, CodedRefusal::not_found("language", language.tag())));
        }
    }
    Ok(())
}

pub(super) fn check_language_unused(checkout: &Checkout<'_>, id: Uid) -> FlowResult<()> {
    let rows = checkout.view()?;
    let Some(LanguageFile { tag, name: Some(_), .. }) = rows.content(id)? else { return Ok(()) };
    // The language may have become a built-in one since its upload.
    if !LanguageFile::is_needed_for(tag) {
        return Ok(());
    }

    let is_offered = checkout.applied_rules()?.languages.all().any(|offered| offered == tag);
    let child = rows.document_ids::<LanguageFile>(LanguageFile::children_of(tag), None, false).next().transpose()?;
    let detail = match child {
        _ if is_offered => format!("the shop offers {}: remove it from the settings first", tag.tag()),
        Some(_) => format!("{} is the parent of another language: change that one first", tag.tag()),
        None => return Ok(()),
    };
    Err(refuse(checkout, CodedRefusal::new(RefusalCode::InUse, detail, &json!({"reason": "LANGUAGE"}))))
}
