//! The e-mail of `cart.reminder`, whose `about_id` is the cart. Anybody can enter a subscriber's address
//! in a cart, so the e-mail repeats nothing that was typed.

use agora_actors::ReadView;
use agora_api_base::{
    kinds::{CartReminder, Notification, NotificationStatus},
    response::problem::ApiResult,
    state::ApiState,
};
use agora_domain::{buyers::Cart, document::DocumentId, id::PrefixedId};
use agora_language::Language;

use super::abandoned::AbandonedCart;
use crate::templates::{Variables, default_text};

/// Maximum number of lines that the e-mail lists.
const LINES_MAX: usize = 10;

pub fn variables(
    api: &ApiState,
    view: &ReadView,
    message: &Notification,
    language: &Language,
) -> ApiResult<Option<Variables>> {
    let cart_id = message.about_id.as_deref().unwrap_or_default();
    let cart = DocumentId::<Cart>::parse_prefixed(cart_id).map_or(Ok(None), |id| view.document(id))?;
    let Some((cart, stored)) = cart.zip(view.document_by_code::<CartReminder>(cart_id)?) else { return Ok(None) };
    let reminder: CartReminder = stored.read()?;

    if message.status == NotificationStatus::Pending
        && AbandonedCart::of(api, view, &cart)?.is_none_or(|still| still.consent.email != reminder.email)
    {
        return Ok(None);
    }

    let token = api.tokens.link_token(CartReminder::LINK, stored.id);
    Ok(Some(Variables {
        link: Some(format!("/account?lang={}#cart={token}", language.id.code())),
        title: reminder.title,
        note: reminder.text,
        is_of_automation: true,
        remarks: goods(view, &cart.read::<Cart>()?, language)?,
        ..Variables::default()
    }))
}

/// Names no prices, because a cart promises none.
fn goods(view: &ReadView, cart: &Cart, language: &Language) -> ApiResult<Vec<String>> {
    let mut goods = Vec::new();
    for line in cart.lines.iter().take(LINES_MAX) {
        let Some(sku) = view.sku(line.sku_id)?.filter(|sku| sku.terms.sellable) else { continue };
        let mut name = sku.terms.name.clone();
        view.translate_name(sku.id, &mut name, language.id)?;
        goods.push(format!("{} × {name}", line.quantity));
    }

    if cart.lines.len() > LINES_MAX {
        goods.push(format!("{}: {}", default_text(language, "words", "more_lines"), cart.lines.len() - LINES_MAX));
    }
    Ok(goods)
}
