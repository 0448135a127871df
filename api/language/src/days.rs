//! Days as papers, messages and pages write them.

use std::sync::Arc;

use agora_domain::{
    Order,
    fields::{FieldEntry, printed},
    order::Part,
};

use crate::language::{Language, TextArea::Papers};

impl Language {
    /// Takes a day such as `2026-11-20`. English keeps that form, because its countries differ in the order.
    pub fn local_day(&self, text: &str) -> String {
        let parts: Vec<&str> = text.split('-').collect();
        let [year, month, day] = parts[..] else { return text.to_owned() };
        self.fill(Papers, "{year}-{month}-{day}", &[("year", &year), ("month", &month), ("day", &day)])
    }

    /// Returns [`printed`] with the dates in this language.
    pub fn printed_fields(&self, entries: &[FieldEntry]) -> Vec<String> {
        let mut entries = entries.to_vec();
        for entry in &mut entries {
            entry.write_day(&|day| self.local_day(day));
        }
        printed(&entries)
    }

    /// Returns an order whose own fields print their dates in this language, in each of its versions.
    pub fn with_local_days(&self, mut order: Order) -> Order {
        for (_, part) in &mut order.parts {
            if let Part::Fields(values) = part {
                Arc::make_mut(values).all_mut().for_each(|entry| entry.write_day(&|day| self.local_day(day)));
            }
        }
        order
    }
}
