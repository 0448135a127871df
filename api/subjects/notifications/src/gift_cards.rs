//! The e-mail with the code of a gift card. It shows nothing of the order, so that the buyer can forward it.

use agora_actors::ReadView;
use agora_api_base::{
    kinds::{Notification, Scene},
    response::problem::ApiResult,
    shared::gift_codes::{revealed_code, unconfirmed_buyer},
    state::ApiState,
};
use agora_domain::{
    Uid,
    document::{DocumentId, DocumentRequest},
    id::PrefixedId,
    payments::{GiftCard, GiftCardAction, GiftCardSource},
    time::Timestamp,
};
use agora_language::Language;

use crate::templates::{Variables, default_text};

pub fn announcement(view: &ReadView, card: &GiftCard, draft: Notification) -> ApiResult<Option<Notification>> {
    let order = card.order_id.map_or(Ok(None), |id| view.order(id))?;
    let customer_id = order.map(|order| order.account);
    // An import also brings cards that have expired.
    let is_useless = card.resends == 0 && card.is_expired(draft.send_at.ms());
    let message = Notification { customer_id, order_id: card.order_id, address: card.email.clone(), ..draft };
    Ok((card.can_be_sent() && !is_useless).then_some(message))
}

/// Whether a message has a code that must not go to the buyer's present address.
pub fn is_withheld(view: &ReadView, message: &Notification) -> ApiResult<bool> {
    Ok(message.scene == Scene::GiftCardIssued && unconfirmed_buyer(view, message.order_id)?.is_some())
}

fn card_id(message: &Notification) -> Option<Uid> {
    Some(DocumentId::<GiftCard>::parse_prefixed(message.about_id.as_deref()?).ok()?.uid())
}

/// Returns the request that sets [`GiftCard::withheld`] of a message's card, if that changes it. Unlike
/// the message, the card does not expire.
pub fn mark(view: &ReadView, message: &Notification, withheld: bool) -> ApiResult<Option<DocumentRequest>> {
    let Some(id) = card_id(message) else { return Ok(None) };
    let differs = view.content::<GiftCard>(id)?.is_some_and(|card| card.withheld != withheld);
    Ok(differs.then(|| DocumentRequest::perform::<GiftCard>(id, &GiftCardAction::SetWithheld(withheld))))
}

pub fn variables(
    api: &ApiState,
    view: &ReadView,
    message: &Notification,
    language: &Language,
) -> ApiResult<Option<Variables>> {
    let Some(stored) = card_id(message).map_or(Ok(None), |id| view.gift_card(id))? else { return Ok(None) };
    let is_imported = stored.card.source == GiftCardSource::Imported;
    let remark = is_imported.then(|| default_text(language, "words", "card_replaces").to_owned());

    Ok(revealed_code(api, &stored.card).map(|code| Variables {
        link: Some(format!("/gift-card?lang={}#{code}", language.id.code())),
        code,
        amount: Some(stored.balance),
        deadline_ms: stored.card.expires_at.map(Timestamp::ms),
        names_last_day: true,
        remarks: Vec::from_iter(remark),
        ..Variables::default()
    }))
}
