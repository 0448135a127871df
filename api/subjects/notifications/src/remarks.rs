//! Sentences that relate a buyer's e-mail to earlier ones.

use agora_api_base::kinds::{Notification, Scene};
use agora_domain::{Order, OrderStatus, order::Part, shop::OrderNumbering};
use agora_language::{Language, TextArea::Storefront};

use crate::{demands::can_demand, templates::default_text};

/// The detail of a message that announces a parcel again.
pub const NEW_NUMBER: &str = "NEW_NUMBER";

pub fn remarks(message: &Notification, order: &Order, numbers: &OrderNumbering, language: &Language) -> Vec<String> {
    let text = |key| default_text(language, "words", key);
    let naming = |key, other| text(key).replace("{{order_no}}", &numbers.number_of(other));

    let has_new_total = order.parts.iter().any(|(_, part)| replaces_total(order, part));
    let has_new_number = message.scene == Scene::OrderShipped && message.detail.as_deref() == Some(NEW_NUMBER);
    let awaits_refund = matches!(message.scene, Scene::OrderCancelled | Scene::AftersaleUpdated)
        && (order.status() == OrderStatus::Refunding || !order.open_payouts().is_empty());

    let all = [
        order.adds_to().map(|first| naming("addition", first)),
        order.replaces().map(|exchange| naming("replacement", exchange.order)),
        (has_new_total && can_demand(message.scene)).then(|| text("edited").to_owned()),
        has_new_number.then(|| text("new_number").to_owned()),
        account_request(order, language).filter(|_| awaits_refund),
    ];
    all.into_iter().flatten().collect()
}

/// Whether a part records an edit before which the order had another total.
pub fn replaces_total(order: &Order, part: &Part) -> bool {
    matches!(part, Part::Replaced { total, .. } if *total != order.total)
}

/// Not every bank shows the account from which a transfer came, and cash has none.
pub fn account_request(order: &Order, language: &Language) -> Option<String> {
    let is_by_hand = order.receipts().any(|(_, receipt)| receipt.method.is_manual() && !receipt.method.is_own());
    let request = "For your refund, please send us your bank account and the name of its holder.";
    is_by_hand.then(|| language.text(Storefront, request).to_owned())
}
