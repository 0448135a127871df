//! The short numbers by which people name orders, such as `TEA-1042`.
//!
//! The id of an order contains its [`OrderSerial`]: the count, and the place of the prefix in a list
//! that only grows. So a number never changes, and costs no row.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::{
    document::{AUDIT_LEVEL, CodedRefusal, DocumentBody, DocumentKind},
    form,
    id::{OrderId, OrderSerial},
    people::{AuditTopic, Permission},
    typed::plain_code,
};

pub const FIRST_ORDER_NUMBER: u64 = 1001;
/// Leaves seven billion numbers below [`OrderSerial::COUNT_MAX`].
pub const ORDER_NUMBER_START_MAX: u64 = 9_999_999_999;
pub const ORDER_PREFIX_CHARS_MAX: usize = 8;

/// How the short numbers of new orders are made. Existing orders keep theirs.
///
/// There is always exactly one such document.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(default, deny_unknown_fields)]
pub struct OrderNumbering {
    /// Up to 8 capital letters and digits, beginning with a letter. Empty for none.
    pub prefix: String,
    /// New orders have at least this number. Numbers never go back, so a lower one has no effect.
    pub start_at: u64,
    /// All prefixes that the shop has had, oldest first. There can be 31.
    pub prefixes: Vec<String>,
}

/// Changes the fields that it has.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(default, deny_unknown_fields)]
#[schemars(rename = "OrderNumbering")]
pub struct NumberingChange {
    #[schemars(transform = form::example("TEA"), pattern(prefix_pattern()))]
    pub prefix: Option<String>,
    #[schemars(range(min = FIRST_ORDER_NUMBER, max = ORDER_NUMBER_START_MAX))]
    pub start_at: Option<u64>,
}

fn prefix_pattern() -> String {
    format!("^([A-Z][A-Z0-9]{{0,{}}})?$", ORDER_PREFIX_CHARS_MAX - 1)
}

impl Default for OrderNumbering {
    fn default() -> Self {
        Self { prefix: String::new(), start_at: FIRST_ORDER_NUMBER, prefixes: Vec::new() }
    }
}

/// Returns a number without its separators, which people type in many ways.
pub fn bare_number(text: &str) -> String {
    let text = plain_code(text).to_lowercase();
    text.strip_prefix("ord_").unwrap_or(&text).chars().filter(|sign| sign.is_alphanumeric()).collect()
}

impl OrderNumbering {
    /// Whether a prefix is valid in the reference of a transfer, and cannot be taken for a count.
    pub fn is_prefix(text: &str) -> bool {
        text.len() <= ORDER_PREFIX_CHARS_MAX
            && text.bytes().all(|sign| sign.is_ascii_uppercase() || sign.is_ascii_digit())
            && !text.starts_with(|sign: char| sign.is_ascii_digit())
    }

    /// Returns [`OrderSerial::prefix`] for new orders.
    pub fn prefix_place(&self) -> usize {
        self.prefixes.iter().position(|known| *known == self.prefix).map_or(0, |at| at + 1)
    }

    pub fn text_of(&self, serial: OrderSerial) -> String {
        serial.text(serial.prefix.checked_sub(1).and_then(|at| self.prefixes.get(at)))
    }

    /// Returns the short number of any order.
    pub fn number_of(&self, order: OrderId) -> String {
        self.counted(order).unwrap_or_else(|| order.abbreviation())
    }

    /// Returns the short number of an order that has a serial.
    pub fn counted(&self, order: OrderId) -> Option<String> {
        order.serial().map(|serial| self.text_of(serial))
    }

    /// Returns what the buyer writes on a transfer. An abbreviation is neither unique nor valid there.
    pub fn reference_of(&self, order: OrderId) -> String {
        self.counted(order).unwrap_or_else(|| order.number())
    }

    /// Returns the counts that a typed text can mean, with any of the shop's prefixes or without one.
    pub fn counts_in(&self, text: &str) -> Vec<u64> {
        let text = bare_number(text).to_uppercase();
        let prefixes = self.prefixes.iter().map(String::as_str).chain([""]);
        let digits = prefixes.filter_map(|prefix| text.strip_prefix(prefix)).filter(|rest| !rest.starts_with('0'));
        digits.filter_map(|digits| digits.parse().ok()).collect()
    }

    /// Whether a typed text is the short number of an order, with or without a prefix.
    pub fn names(&self, text: &str, order: OrderId) -> bool {
        match order.serial() {
            Some(serial) => self.counts_in(text).contains(&serial.count),
            None => bare_number(text) == bare_number(&order.abbreviation()),
        }
    }
}

impl DocumentBody for OrderNumbering {
    const KIND: DocumentKind = DocumentKind {
        number: 83,
        name: "order_numbering",
        id_prefix: "onu_",
        event_prefix: "shop.order_numbering",
        event_verbs: &["changed"],
        read_permission: Permission::SettingsRead,
        audit_topic: AuditTopic::Settings,
        level: AUDIT_LEVEL,
        additions: &[],
        personal_data: None,
    };
    type Action = NumberingChange;

    fn initial() -> Option<Self> {
        Some(Self::default())
    }

    fn perform(mut self, change: NumberingChange) -> Result<(Self, &'static str), CodedRefusal> {
        self.prefix = change.prefix.unwrap_or(self.prefix);
        self.start_at = change.start_at.unwrap_or(self.start_at);
        if !self.prefix.is_empty() && self.prefix_place() == 0 {
            if self.prefixes.len() >= OrderSerial::PREFIXES_MAX {
                return Err(CodedRefusal::limit("different prefixes of order numbers", OrderSerial::PREFIXES_MAX));
            }
            self.prefixes.push(self.prefix.clone());
        }
        Ok((self, "changed"))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_order_from_before_keeps_its_numbers() {
        let (numbering, old) = (OrderNumbering::default(), OrderId("01maq7ftyx0000000100000075".parse().unwrap()));
        assert_eq!((numbering.number_of(old), numbering.reference_of(old)), ("7ftyx·75".to_owned(), old.number()));
        assert!(numbering.names("7FTYX-75", old) && !numbering.names("75", old));
    }

    #[test]
    fn ids_sort_by_count_whatever_their_prefix() {
        let serials = [(1001, OrderSerial::PREFIXES_MAX), (1002, 0), (OrderSerial::COUNT_MAX, 1)];
        let serials = serials.map(|(count, prefix)| OrderSerial { count, prefix });
        let ids = serials.map(|serial| serial.id(5, 6).unwrap());
        assert!(ids.is_sorted());
        assert_eq!((ids.map(OrderId::serial), ids[2].0.reign()), (serials.map(Some), 6));
        assert_eq!(OrderSerial { count: OrderSerial::COUNT_MAX + 1, prefix: 0 }.id(5, 6), None);
    }

    #[test]
    fn after_the_last_new_prefix_the_earlier_ones_remain() {
        let set = |numbering: OrderNumbering, at: usize| {
            numbering.perform(NumberingChange { prefix: Some(format!("P{at}")), start_at: None }).map(|done| done.0)
        };
        let full = (1..=OrderSerial::PREFIXES_MAX).try_fold(OrderNumbering::default(), set).unwrap();
        assert!(set(full.clone(), 99).is_err());
        assert_eq!(set(full, 2).unwrap().prefix_place(), 2);
    }
}
