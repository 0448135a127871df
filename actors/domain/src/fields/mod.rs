//! Own fields: values that a merchant adds to products, variants, categories, customers, orders and lines.
//!
//! The values are stored in their object. The key and the type of a definition never change, and it is
//! never removed, so no value needs migrating.
//!
//! Invariant: nothing that is sent to a buyer depends on the value of a `STAFF` field, or on its existence,
//! unless a condition reads it.

mod definition;
mod entries;
mod set;
mod value;

pub use self::{
    definition::{
        DEFINITIONS_MAX, FIELD_CHARS_MAX, FIELDS_MAX, FieldAccess, FieldOwner, LONG_FIELD_CHARS_MAX, OwnField,
        OwnFieldTexts,
    },
    entries::{FieldCorrection, FieldEntry, OrderFields, check_entered_size, printed, surcharge_of, values_of},
    set::{OwnFields, ShownField},
    value::{FIELD_PREFIX, FieldType, FieldValue, FieldValues, GivenValues, ValueRule},
};
