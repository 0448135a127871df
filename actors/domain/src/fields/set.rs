//! All own fields of a shop: who may write which values, and which of them buyers see.

use std::{collections::BTreeMap, sync::Arc};

use serde::Serialize;
use serde_json::{Value, json};

use super::{
    definition::{FieldAccess, FieldOwner, OwnField, pointer},
    value::{FieldType, FieldValue, FieldValues, GivenValues},
};
use crate::{
    check::{Check, FIELD_ERRORS_MAX},
    error_text::ErrorText,
    id::Uid,
};

/// Maximum size of the values of one object as JSON, in bytes.
const VALUES_BYTES_MAX: usize = 16 * 1024;
/// Maximum size of the values of a product, which has room for the longest text in any script.
const PRODUCT_VALUES_BYTES_MAX: usize = 96 * 1024;

#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct OwnFields(pub BTreeMap<Uid, Arc<OwnField>>);

/// A public value in the language of a buyer.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct ShownField {
    pub key: String,
    pub label: String,
    pub kind: FieldType,
    pub value: FieldValue,
    pub text: String,
}

impl OwnFields {
    pub fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    /// Returns the fields that are not archived, in the order in which they are shown.
    pub fn of(&self, on: FieldOwner) -> Vec<&OwnField> {
        let all = self.0.values().map(Arc::as_ref);
        let mut active: Vec<&OwnField> = all.filter(|field| field.on == on && !field.archived).collect();
        active.sort_by_key(|field| field.position);
        active
    }

    /// Returns the keys of [`Self::of`] for each of `owners`.
    pub fn keys(&self, owners: &[FieldOwner]) -> Vec<String> {
        owners.iter().flat_map(|on| self.of(*on)).map(|field| field.key.clone()).collect()
    }

    /// Also finds an archived field.
    pub fn find(&self, on: FieldOwner, key: &str) -> Option<&OwnField> {
        self.0.values().map(Arc::as_ref).find(|field| field.on == on && field.key == key)
    }

    /// Returns the fields by which buyers filter lists of products.
    pub fn filters(&self) -> impl Iterator<Item = &OwnField> {
        let all = self.of(FieldOwner::Product).into_iter().chain(self.of(FieldOwner::Variant));
        all.filter(|field| field.is_public() && (field.kind.has_choices() || field.kind == FieldType::Integer))
    }

    /// Checks the `given` values, and returns the `stored` ones with them. An unchanged value is not
    /// checked again, so a client can send back what it has read after a definition has changed.
    pub fn merge(
        &self,
        check: &mut Check,
        at: &str,
        on: FieldOwner,
        is_buyer: bool,
        given: &GivenValues,
        stored: &FieldValues,
    ) -> FieldValues {
        let mut values = stored.clone();
        for (key, value) in &given.0 {
            if check.faults.len() >= FIELD_ERRORS_MAX {
                break;
            }

            // Before the comparison, which would confirm a buyer's guess of a hidden value.
            let field = self.find(on, key).filter(|field| field.is_public() || !is_buyer);
            let before: Value = json!(stored.get(key));
            if field.is_some() && before == *value {
                continue;
            }

            let at = pointer(at, key);
            let field = field.filter(|field| field.access == FieldAccess::Buyer || !is_buyer);
            let Some(field) = field.filter(|field| !field.archived || value.is_null()) else {
                check.wrong(at, "UNKNOWN_FIELD", "is not an own field that can be set here");
                continue;
            };
            values.remove(key);
            values.extend(field.rule().read(check, &at, value).map(|value| (key.clone(), value)));
        }

        let bytes_max = if on == FieldOwner::Product { PRODUCT_VALUES_BYTES_MAX } else { VALUES_BYTES_MAX };
        if values != *stored && json!(values).to_string().len() > bytes_max {
            check.wrong(at, "TOO_LONG", ErrorText::new("must have at most {max} bytes").with("max", bytes_max));
        }
        values
    }

    /// Returns the values that buyers may see.
    pub fn public(&self, on: FieldOwner, values: &FieldValues) -> FieldValues {
        let mut values = values.clone();
        values.retain(|key, _| self.find(on, key).is_some_and(|field| field.is_public() && !field.archived));
        values
    }

    /// Returns the values that buyers may see, with their texts in the language with this tag.
    pub fn shown(&self, on: FieldOwner, values: &FieldValues, tag: &str) -> Vec<ShownField> {
        let public = self.of(on).into_iter().filter(|field| field.is_public());
        let shown = public.filter_map(|field| {
            let value = values.get(&field.key)?;
            Some(ShownField {
                key: field.key.clone(),
                label: field.label_in(tag).to_owned(),
                kind: field.kind,
                value: value.clone(),
                text: field.text_in(value, tag),
            })
        });
        shown.collect()
    }
}
