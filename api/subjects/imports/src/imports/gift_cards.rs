//! Writes the gift cards of another shop.

use agora_actors::{ReadView, read::StoredGiftCard};
use agora_api_base::{
    access::mail_links::accepts_mail,
    response::problem::ApiResult,
    shared::gift_codes::{code_hash, new_code},
    state::ApiState,
};
use agora_domain::{
    Money,
    document::{DocumentId, DocumentRequest},
    id::PrefixedId,
    payments::{GiftCard, GiftCardSource},
};
use agora_files::{ImportedGiftCard, RowIssue};
use agora_language::TextArea;

use super::writer::{Done, RowPlan, StepPlan};

/// A card that the shop has already keeps its balance, so that a second import cannot refill it.
pub fn plan(api: &ApiState, view: &ReadView, row: &ImportedGiftCard) -> ApiResult<RowPlan> {
    let hash = code_hash(api, &row.identity);
    // An exported card is the same with and without its code.
    let id_hash = row.exported_id.as_deref().map(|id| code_hash(api, id));
    if let Some(known) = known_card(view, row, &hash, id_hash.as_deref())? {
        return Ok((Ok(StepPlan::Nothing), differences(&known, row)));
    }

    let mut card = GiftCard::new(GiftCardSource::Imported, row.balance.0);
    card.expires_at = row.expires_at.map(|at| at.0);
    card.note.clone_from(&row.note);
    let mut warnings = Vec::new();
    if row.email.is_some() {
        if !accepts_mail(api, view)? {
            let message = "the card gets a new code by e-mail: first connect an e-mail channel, and set public_url";
            warnings.push(RowIssue::warning("MAIL_UNAVAILABLE", message));
        }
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

    Ok((Ok(StepPlan::write(DocumentRequest::create(&card), Done::Created)), warnings))
}

fn known_card(
    view: &ReadView,
    row: &ImportedGiftCard,
    hash: &str,
    id_hash: Option<&str>,
) -> ApiResult<Option<StoredGiftCard>> {
    let exported = row.exported_id.as_deref().and_then(|id| DocumentId::<GiftCard>::parse_prefixed(id).ok());
    let with_code = view.document_by_code::<GiftCard>(hash)?.map(|document| document.id);
    let imported = view.latest::<GiftCard>(GiftCard::imported_as(id_hash.unwrap_or(hash)))?.map(|(id, _)| id);

    for id in [exported.map(PrefixedId::uid), with_code, imported].into_iter().flatten() {
        if let Some(card) = view.gift_card(id)? {
            return Ok(Some(card));
        }
    }
    Ok(None)
}

/// Returns a warning for each thing in which a card is not as its row says. Spending is no difference.
fn differences(known: &StoredGiftCard, row: &ImportedGiftCard) -> Vec<RowIssue> {
    let StoredGiftCard { card, balance, .. } = known;
    let given = row.balance.0;
    let corrected = Money::new(card.amount.minor.saturating_add(card.adjusted_minor), card.amount.currency);

    let mut warnings = Vec::new();
    if ![card.amount, corrected, *balance].contains(&given) {
        let first = card.amount;
        let message = format!(
            "the file has {given}, but the shop's card began with {first} and keeps {balance}: adjust it if the file \
             is right"
        );
        warnings.push(RowIssue::warning("CARD_BALANCE_DIFFERS", message));
    }
    if card.disabled {
        let message = "the shop has this card, and it stays disabled: check its balance, and enable it";
        warnings.push(RowIssue::warning("CARD_DISABLED", message));
    }
    warnings
}

/// Lists and exports show the note. The old ending comes first, so that it is never cut off.
fn note_with_ending(api: &ApiState, row: &ImportedGiftCard) -> ApiResult<String> {
    let languages = api.languages();
    let language = languages.get(api.shop.rules()?.languages.own);
    let former = language.named(TextArea::Messages, "words", "former_code").replace("{{ending}}", &row.last_characters);
    let note = if row.note.is_empty() { former } else { format!("{former} · {}", row.note) };
    Ok(note.chars().take(GiftCard::NOTE_CHARS_MAX).collect())
}
