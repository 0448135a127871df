//! Derives the check of a body from the types of its fields.
//!
//! Each field is checked under its own name, in the order of declaration. Then come the body's
//! [`CheckedRule`]s, if it has any. A body whose fields serde renames or flattens implements
//! [`Unchecked`] by hand.

pub use agora_domain::check::{Check, CheckedRule, FieldFault, Unchecked};
pub use macro_rules_attribute::apply;

use crate::response::problem::ApiResult;
pub use crate::{Patch, ValidFields};

/// What remains of a body or a field after its check.
pub type Checked<U> = <U as Unchecked>::Valid;

/// Checks a whole body.
///
/// # Errors
/// 400 with all its invalid fields.
pub fn valid<U: Unchecked>(given: U) -> ApiResult<U::Valid> {
    let mut check = Check::default();
    let value = given.check(&mut check, format_args!(""));
    Ok(check.done(value)?)
}

/// Stands in for [`CheckedRule`] in the derives. A call of `(&body).faults()` prefers that trait, because
/// this one needs a second reference.
#[doc(hidden)]
pub trait WithoutRules {
    fn faults(&self) -> Vec<FieldFault> {
        Vec::new()
    }
}

impl<T> WithoutRules for &T {}

/// `#[apply(ValidFields)]`: the checked body is a struct with the same fields, which hold valid values.
#[macro_export]
macro_rules! ValidFields {
    (
        $(#[$($attribute:tt)*])*
        $visibility:vis struct $body:ident {
            $($(#[$($field_attribute:tt)*])* $field_visibility:vis $field:ident: $given:ty),* $(,)?
        }
    ) => {
        $(#[$($attribute)*])*
        $visibility struct $body {
            $($(#[$($field_attribute)*])* $field_visibility $field: $given,)*
        }

        const _: () = {
            use $crate::request::checked_body::*;

            $visibility struct Fields {
                $($field_visibility $field: Checked<$given>,)*
            }

            impl Unchecked for $body {
                type Valid = Fields;

                fn check(self, check: &mut Check, at: std::fmt::Arguments<'_>) -> Option<Fields> {
                    let faults = (&self).faults();
                    $(let $field = self.$field.check(check, format_args!("{at}/{}", stringify!($field)));)*
                    check.report(at, faults);
                    Some(Fields { $($field: $field?),* })
                }
            }
        };
    };
}

/// `#[apply(Patch)]`: the checked body is the [`FieldChanges`](crate::documents::FieldChanges) of the
/// fields that were sent. At least one must be.
#[macro_export]
macro_rules! Patch {
    (
        $(#[$($attribute:tt)*])*
        $visibility:vis struct $body:ident {
            $($(#[$($field_attribute:tt)*])* $field_visibility:vis $field:ident: $given:ty),* $(,)?
        }
    ) => {
        $(#[$($attribute)*])*
        $visibility struct $body {
            $($(#[$($field_attribute)*])* $field_visibility $field: $given,)*
        }

        const _: () = {
            use $crate::{documents::FieldChanges, request::checked_body::*};

            impl Unchecked for $body {
                type Valid = FieldChanges;

                fn check(self, check: &mut Check, at: std::fmt::Arguments<'_>) -> Option<FieldChanges> {
                    let faults = (&self).faults();
                    let mut changes = FieldChanges::default();
                    $(changes.read(check, at, stringify!($field), self.$field);)*
                    check.report(at, faults);
                    changes.not_empty(check, at)
                }
            }
        };
    };
}
