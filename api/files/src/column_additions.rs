//! Additions in brackets to the names of columns. One that is not known, as in `Price (thousands)`,
//! may change what every number below it means.

use crate::{
    amount::{PIECES, separate_currency},
    shelf::WeightUnit,
};

const BRACKETS: [char; 6] = ['(', ')', '[', ']', '【', '】'];
const TAXES: &[&str] = &["vat", "tax", "taxes", "gst", "mwst", "ust", "steuer", "tva", "iva", "impuestos", "btw"];
#[rustfmt::skip]
const REMARKS: &[&str] = &[
    "incl", "including", "included", "inc", "excl", "excluding", "excluded", "ex", "exc", "with", "without", "net", "gross", "retail",
    "regular", "selling", "sale", "new", "required", "optional", "inkl", "exkl", "zzgl", "mit", "ohne", "netto", "brutto", "vk", "verkauf",
    "neu", "ttc", "ht", "hors", "avec", "sans", "incluse", "brut", "vente", "con", "sin", "incluido", "neto", "bruto", "pvp", "venta",
    "含税", "不含税", "未税", "含税价", "零售", "零售价", "净重", "毛重", "必填", "选填", "税込", "税抜",
    "per", "pro", "je", "par", "por", "in", "en",
    "inclusa", "esclusa", "ivato", "lordo", "vendita", "税込み", "税抜き", "税別", "必須",
    "com", "sem", "met", "zonder", "z", "bez", "필수",
];
#[rustfmt::skip]
const AVAILABLE: &[&str] = &[
    "available", "verfügbar", "disponible", "可用",
    "disponibile",
];
#[rustfmt::skip]
const MULTIPLES: &[&str] = &[
    "p", "c", "¢", "k", "hundred", "hundreds", "thousand", "thousands", "million", "millions", "tausend", "tsd", "teur", "mio", "mille",
    "milliers", "mil", "miles", "dozen", "dozens", "cases", "boxes", "cartons", "packs", "pallets", "dutzend", "kartons", "kisten",
    "paletten", "vpe", "caisses", "palettes", "cajas", "stone", "t",
    "migliaia", "cartoni", "confezioni", "ケース", "ダース", "tys", "천원", "만원", "박스",
];
const CHINESE_MULTIPLES: [char; 8] = ['角', '百', '千', '万', '萬', '箱', '打', '吨'];

/// Divides the name of a column, as it is compared, before its first bracket.
pub fn split_addition(key: &str) -> Option<(&str, &str)> {
    let (base, addition) = key.split_at(key.find(BRACKETS)?);
    Some((base.trim(), addition))
}

pub fn addition_words(addition: &str) -> impl Iterator<Item = &str> {
    let is_gap = |letter: char| letter.is_whitespace() || BRACKETS.contains(&letter) || ".,，、;:/-".contains(letter);
    addition.split(is_gap).filter(|word| !word.is_empty())
}

pub fn counts_pieces(addition: &str) -> bool {
    addition_words(addition).all(|word| PIECES.contains(&word))
}

pub fn is_available(addition: &str) -> bool {
    addition_words(addition).all(|word| AVAILABLE.contains(&word))
}

/// Returns whether an addition names a multiple or a fraction of the usual unit. Years and rates do not.
pub fn is_scaled(addition: &str) -> bool {
    let is_factor = |word: &str| {
        let digits = word.trim_matches(|letter: char| !letter.is_ascii_digit());
        digits.contains("00") || !addition.contains('%') && (1..4).contains(&digits.len()) && !word.starts_with("b2")
    };
    addition.contains(CHINESE_MULTIPLES)
        || addition_words(addition).any(|word| MULTIPLES.contains(&word) || is_factor(word))
}

/// Returns whether each word is a remark that leaves numbers as they are, or a unit that `is_unit`
/// accepts.
pub fn is_harmless(addition: &str, is_unit: impl Fn(&str) -> bool) -> bool {
    let has_rate = addition.contains('%') && addition_words(addition).any(|word| TAXES.contains(&word));
    let is_rate = |word: &str| has_rate && word.bytes().all(|byte| byte == b'%' || byte.is_ascii_digit());
    let is_remark = |word: &str| [PIECES, TAXES, REMARKS].iter().any(|known| known.contains(&word));
    addition_words(addition).all(|word| is_remark(word) || is_rate(word) || is_unit(word))
}

pub fn is_currency(word: &str) -> bool {
    !word.is_empty() && separate_currency(word).number.is_empty()
}

pub fn is_weight_unit(word: &str) -> bool {
    word.chars().all(char::is_alphabetic) && WeightUnit::of(word).is_some()
}
