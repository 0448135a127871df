//! The values of own fields as an order keeps them, with the labels and surcharges of its time.
//!
//! Rows contain these structs, so they must never change.

use serde::{Deserialize, Serialize};

use super::{
    definition::{FieldOwner, OwnField},
    set::OwnFields,
    value::{FieldType, FieldValue, FieldValues, GivenValues, is_day},
};
use crate::{check::Check, document::CodedRefusal, id::SkuId};

/// Maximum size of all values of a cart or an order, in bytes.
const ENTERED_BYTES_MAX: usize = 16 * 1024;
/// Bytes that count for each value and choice beside its text, so that their number is limited too.
const ENTRY_BYTES: usize = 16;

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct FieldEntry {
    pub key: String,
    pub label: String,
    pub kind: FieldType,
    pub value: FieldValue,
    /// Whether the buyer sees it.
    pub is_public: bool,
    /// See [`OwnField::personalises`].
    pub personalises: bool,
    /// Its part of the unit price, before a deduction of the home tax.
    pub surcharge_minor: i64,
    /// The value in the reader's language.
    #[serde(skip)]
    translated: Option<String>,
}

impl FieldEntry {
    pub fn new(field: &OwnField, value: FieldValue) -> Self {
        let key = field.key.clone();
        Self {
            key,
            label: field.label.clone(),
            kind: field.kind,
            value,
            is_public: field.is_public(),
            personalises: field.personalises,
            surcharge_minor: 0,
            translated: None,
        }
    }

    pub fn text(&self) -> String {
        match (&self.translated, &self.value) {
            (Some(text), _) => text.clone(),
            (None, FieldValue::Boolean(_)) => "✓".to_owned(),
            (None, value) => value.to_string(),
        }
    }

    /// Hides a value that may be any text from readers.
    pub fn hide_text(&mut self) {
        if self.kind == FieldType::Text {
            self.translated = Some("…".to_owned());
        }
    }

    /// Shows another text in place of the value.
    pub fn mask(&mut self, mask: &str) {
        self.value = FieldValue::Text(mask.to_owned());
        self.translated = None;
    }

    /// Gives a date its reader's form. A text that looks like a date stays, and so does an erased value.
    pub fn write_day(&mut self, local_day: &dyn Fn(&str) -> String) {
        if let (FieldType::Date, FieldValue::Text(day)) = (self.kind, &self.value)
            && is_day(day)
        {
            self.translated = Some(local_day(day));
        }
    }

    /// A field that was renamed since keeps the label with which it was sold.
    pub fn translate(&mut self, fields: &OwnFields, tag: &str) {
        if let Some(field) = fields.0.values().find(|field| field.key == self.key && field.label == self.label) {
            field.label_in(tag).clone_into(&mut self.label);
            self.translated = Some(field.text_in(&self.value, tag));
        }
    }
}

#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct OrderFields {
    pub order: Vec<FieldEntry>,
    /// In the order of the lines. Lines beyond its end have no values.
    pub lines: Vec<Vec<FieldEntry>>,
}

impl OrderFields {
    pub fn all(&self) -> impl Iterator<Item = &FieldEntry> {
        self.order.iter().chain(self.lines.iter().flatten())
    }

    pub fn all_mut(&mut self) -> impl Iterator<Item = &mut FieldEntry> {
        self.order.iter_mut().chain(self.lines.iter_mut().flatten())
    }

    pub fn of_line(&self, position: usize) -> &[FieldEntry] {
        self.lines.get(position).map(Vec::as_slice).unwrap_or_default()
    }
}

/// A correction by staff, which changes no price.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct FieldCorrection {
    /// `None` for the values of the order itself.
    pub line_id: Option<u32>,
    pub set: Vec<FieldEntry>,
    pub removed_keys: Vec<String>,
    /// Whether the new values may have a higher surcharge than the buyer pays.
    pub waives_surcharge: bool,
}

pub fn values_of(entries: &[FieldEntry]) -> FieldValues {
    entries.iter().map(|entry| (entry.key.clone(), entry.value.clone())).collect()
}

pub fn surcharge_of(entries: &[FieldEntry]) -> i64 {
    entries.iter().map(|entry| entry.surcharge_minor).fold(0, i64::saturating_add)
}

/// Returns a text for each value that the buyer sees. The standard fonts of PDF have no tick.
pub fn printed(entries: &[FieldEntry]) -> Vec<String> {
    let print = |entry: &FieldEntry| match entry.value {
        FieldValue::Boolean(_) => entry.label.clone(),
        _ => format!("{}: {}", entry.label, Vec::from_iter(entry.text().lines()).join(" / ")),
    };
    entries.iter().filter(|entry| entry.is_public).map(print).collect()
}

/// # Errors
/// The values of a cart or an order are too large together.
pub fn check_entered_size(values: &mut dyn Iterator<Item = &FieldValue>) -> Result<(), CodedRefusal> {
    let bytes = |value: &FieldValue| match value {
        FieldValue::Boolean(_) | FieldValue::Integer(_) => ENTRY_BYTES,
        FieldValue::Text(text) => ENTRY_BYTES + text.len(),
        FieldValue::List(choices) => choices.iter().map(|choice| ENTRY_BYTES + choice.len()).sum(),
    };
    if values.map(bytes).sum::<usize>() > ENTERED_BYTES_MAX {
        return Err(CodedRefusal::limit("the bytes of all own fields", ENTERED_BYTES_MAX));
    }
    Ok(())
}

impl GivenValues {
    /// Returns the values that are not empty, whatever their fields. The quote checks those, so a retry
    /// gets its stored answer even if a field has changed.
    pub fn untyped(&self, check: &mut Check, at: &str) -> FieldValues {
        let are_values = self.0.values().all(|given| given.is_null() || FieldValue::deserialize(given).is_ok());
        check.require(are_values, at, "must have only texts, whole numbers, booleans and lists of texts");
        self.applied_to(FieldValues::new())
    }
}

impl OwnFields {
    /// Returns the SKU that each of a line's values adds to the order, for those that have a fee.
    pub fn fees<'a>(&'a self, entries: &'a [FieldEntry]) -> impl Iterator<Item = SkuId> + 'a {
        entries.iter().filter_map(|entry| self.find(FieldOwner::Line, &entry.key)?.fee_sku_id)
    }
}
