//! Columns of a plain table that have a sale price, its days, or the usual price beside it.

use crate::{
    column_additions::{is_currency, is_harmless, split_addition},
    fields::ColumnField,
};

const SALE_PRICES: &str = "sale price|special price|offer price|promo price|promotional price|discount price|discounted price|\
    aktionspreis|angebotspreis|sonderpreis|prix promo|prix promotionnel|prix soldé|tarif promo|precio de oferta|precio oferta|\
    precio rebajado|prezzo in offerta|prezzo offerta|prezzo scontato|prezzo promo|促销价|促销价格|活动价|特价|折扣价|优惠价|\
    セール価格|特価|特別価格|preço promocional|actieprijs|aanbiedingsprijs|cena promocyjna|할인가|할인 가격|할인판매가";
/// Names of the price that buyers pay unless there is a sale.
const REGULAR_PRICES: &str = "regular price|normal price|normalpreis|regulärer preis|prix normal|tarif régulier|precio normal|\
    precio regular|prezzo pieno|常规售价|通常価格|preço normal|preço regular|reguliere prijs|normale prijs|cena regularna|정상가|정상 가격";
/// Names that mean that price only beside a sale price.
const LIST_PRICES: &str =
    "list price|original price|listenpreis|prezzo di listino|原价|定価|定价|adviesprijs|cena katalogowa|정가";
const SALES: &str = "sale|special|offer|promo|promotion|discount|aktion|angebot|aktionspreis|angebotspreis|sonderpreis|\
    aktionsbeginn|aktionsende|aktionszeitraum|soldes|oferta|offerta|促销|活动|特价|セール|特価|promoção|promocional|actie|actieprijs|promocji|promocja|할인";
const STARTS: &str = "from|start|starts|ab|von|beginn|aktionsbeginn|startdatum|début|desde|inicio|dal|inizio|开始|開始|início|vanaf|od|rozpoczęcia|시작";
const ENDS: &str = "until|to|end|ends|expires|bis|ende|aktionsende|enddatum|fin|hasta|fino|fine|结束|截止|終了|fim|término|até|tot|einddatum|zakończenia|종료";
const VALIDITY: &str = "valid|date|gültig|válido|valido|日期|时间|適用";

/// Chinese and Japanese have no blanks between their words.
fn has_any(key: &str, words: &str) -> bool {
    let is_word = |word: &str| key.split(|letter: char| !letter.is_alphanumeric()).any(|part| part == word);
    words.split('|').any(|word| if word.starts_with(char::is_lowercase) { is_word(word) } else { key.contains(word) })
}

fn is_named(key: &str, names: &str) -> bool {
    let (base, addition) = split_addition(key).unwrap_or((key, ""));
    let base = base.replace(['_', '-'], " ");
    let bare = base.rsplit_once(' ').filter(|(_, last)| is_currency(last)).map_or(&*base, |(bare, _)| bare);
    is_harmless(addition, is_currency) && names.split('|').any(|name| name == bare.trim_end_matches(" in"))
}

pub fn is_sale_price(key: &str) -> bool {
    is_named(key, SALE_PRICES)
}

pub fn is_usual_price(key: &str) -> bool {
    is_regular_price(key) || is_named(key, LIST_PRICES)
}

pub fn is_regular_price(key: &str) -> bool {
    is_named(key, REGULAR_PRICES)
}

pub fn is_about_sale(key: &str) -> bool {
    has_any(key, SALES)
}

/// Returns the field of a column that may have the first or the last day of a sale.
pub fn sale_day(key: &str) -> Option<ColumnField> {
    let field = match (has_any(key, STARTS), has_any(key, ENDS)) {
        (true, false) => ColumnField::SaleFrom,
        (false, true) => ColumnField::SaleUntil,
        (true, true) | (false, false) => return None,
    };
    let is_bare = STARTS.split('|').chain(ENDS.split('|')).any(|word| word == key);
    (is_bare || is_about_sale(key) || has_any(key, VALIDITY)).then_some(field)
}
