//! Columns of a plain table that have the stock of one location, such as `Stock: North`.

use crate::{
    fields::ColumnField,
    table::{is_total, key},
};

/// Words after `Stock` that name a figure and no place.
#[rustfmt::skip]
const FIGURES: &[&str] = &[
    "min", "max", "minimum", "maximum", "value", "status", "unit", "total", "reserved", "available", "old", "new", "alt", "neu", "gesamt",
    "incoming", "committed", "unavailable", "on order", "reserviert", "verfügbar", "bestellt", "在途", "可用", "锁定",
    "minima", "massima", "disponibile", "impegnata", "引当",
];

/// Returns the location in the name of a column, and whether the name can mean nothing else.
pub fn stock_location(name: &str) -> Option<(&str, bool)> {
    if ColumnField::named(&key(name)).is_some() {
        return None;
    }
    // The longest usual name has two words.
    let marks = name.match_indices([' ', ':', '：', '@', '(', '（']).take(3);
    let is_stock = |at: &usize| matches!(ColumnField::named(&key(&name[..*at])), Some((ColumnField::Stock, _)));
    let rest = name[marks.map(|(at, _)| at).filter(is_stock).last()?..].trim();
    let certain = [":", "：", "@", "at "].iter().find_map(|mark| rest.strip_prefix(mark));
    let location = certain.unwrap_or_else(|| rest.trim_matches(['(', '（', ')', '）'])).trim();
    let is_figure = is_total(location) || FIGURES.contains(&key(location).trim_end_matches('.'));
    (!location.is_empty() && !is_figure).then_some((location, certain.is_some()))
}
