//! Writes the gift cards of another shop.

use agora_actors::ReadView;
use agora_api_base::{
    response::problem::ApiResult,
    shared::gift_codes::{code_hash, new_code},
    state::ApiState,
};
use agora_domain::{
    document::{DocumentId, DocumentRequest},
    id::PrefixedId,
    payments::{GiftCard, GiftCardSource},
};
use agora_files::ImportedGiftCard;
use agora_language::TextArea;

use super::writer::{Done, StepPlan};

/// A card that the shop has already keeps its balance, so that a second import cannot refill it.
pub fn plan(api: &ApiState, view: &ReadView, row: &ImportedGiftCard) -> ApiResult<StepPlan> {
    let hash = code_hash(api, &row.identity);
    // An exported card is the same with and without its code.
    let id_hash = row.exported_id.as_deref().map(|id| code_hash(api, id));
    let exported = row.exported_id.as_deref().and_then(|id| DocumentId::<GiftCard>::parse_prefixed(id).ok());
    let is_from_here = exported.map_or(Ok(None), |id| view.gift_card(id.uid()))?.is_some();
    let is_known = is_from_here
        || view.document_by_code::<GiftCard>(&hash)?.is_some()
        || view.latest::<GiftCard>(GiftCard::imported_as(id_hash.as_ref().unwrap_or(&hash)))?.is_some();
    if is_known {
        return Ok(StepPlan::Nothing);
    }

    let mut card = GiftCard::new(GiftCardSource::Imported, row.balance.0);
    card.expires_at = row.expires_at.map(|at| at.0);
    card.note.clone_from(&row.note);
    if row.email.is_some() {
        card.email.clone_from(&row.email);
        if !row.last_characters.trim_matches('X').is_empty() {
            card.former_characters = Some(row.last_characters.clone());
            card.note = note_with_ending(api, row)?;
        }
        card.import_hash = Some(hash);
        card = card.with_code(new_code(api)?);
    } else {
        card.last_characters.clone_from(&row.last_characters);
        card.code_hash = Some(hash);
        card.import_hash = id_hash;
    }

    Ok(StepPlan::write(DocumentRequest::create(&card), Done::Created))
}

/// Lists and exports show the note. The old ending comes first, so that it is never cut off.
fn note_with_ending(api: &ApiState, row: &ImportedGiftCard) -> ApiResult<String> {
    let languages = api.languages();
    let language = languages.get(api.shop.rules()?.languages.own);
    let former = language.named(TextArea::Messages, "words", "former_code").replace("{{ending}}", &row.last_characters);
    let note = if row.note.is_empty() { former } else { format!("{former} · {}", row.note) };
    Ok(note.chars().take(GiftCard::NOTE_CHARS_MAX).collect())
}
