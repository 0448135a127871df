//! Sentences that relate a buyer's e-mail to earlier ones.

use agora_api_base::kinds::{Notification, Scene};
use agora_domain::{Order, order::Part, shop::OrderNumbering};
use agora_language::Language;

use crate::{demands::can_demand, templates::default_text};

/// The detail of a message that announces a parcel again.
pub const NEW_NUMBER: &str = "NEW_NUMBER";

pub fn remarks(message: &Notification, order: &Order, numbers: &OrderNumbering, language: &Language) -> Vec<String> {
    let text = |key| default_text(language, "words", key);
    let naming = |key, other| text(key).replace("{{order_no}}", &numbers.number_of(other));

    let has_new_total =
        order.parts.iter().any(|(_, part)| matches!(part, Part::Replaced { total, .. } if *total != order.total));
    let has_new_number = message.scene == Scene::OrderShipped && message.detail.as_deref() == Some(NEW_NUMBER);

    let all = [
        order.adds_to().map(|first| naming("addition", first)),
        order.replaces().map(|exchange| naming("replacement", exchange.order)),
        (has_new_total && can_demand(message.scene)).then(|| text("edited").to_owned()),
        has_new_number.then(|| text("new_number").to_owned()),
    ];
    all.into_iter().flatten().collect()
}
