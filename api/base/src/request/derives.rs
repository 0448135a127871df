//! Derives the check of a body from the types of its fields.
//!
//! Each field is checked under its own name, in the order of declaration. Then come the body's
//! `CheckedRule`s, if it has any. A body whose fields serde renames or flattens implements
//! `Unchecked` by hand.
//!
//! The first error is the `detail` of the response. Where a release has reported them in another order,
//! `#[errors_first(…)]` directly below the derive keeps it.

/// `#[apply(ValidFields)]`: the checked body is a struct with the same fields, which hold valid values.
#[macro_export]
macro_rules! ValidFields {
    ($($item:tt)*) => { $crate::checked_struct! { ValidFields $($item)* } };
}

/// `#[apply(Patch)]`: the checked body is the [`FieldChanges`](crate::documents::FieldChanges) of the fields that
/// were sent. At least one must be.
#[macro_export]
macro_rules! Patch {
    ($($item:tt)*) => { $crate::checked_struct! { Patch $($item)* } };
}

#[doc(hidden)]
#[macro_export]
macro_rules! checked_struct {
    ($derive:ident $(#[doc = $doc:tt])* #[errors_first($($first:ident),+)] $($item:tt)*) => {
        $crate::checked_struct! { $derive [$($first),+] $(#[doc = $doc])* $($item)* }
    };
    ($derive:ident #[$($attribute:tt)*] $($item:tt)*) => {
        $crate::checked_struct! { $derive [] #[$($attribute)*] $($item)* }
    };
    (
        $derive:ident [$($first:ident),*]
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
            // A name in `errors_first` that is no field does not compile.
            $(let _ = std::mem::offset_of!($body, $first);)*
            $crate::checked_struct! {
                @$derive [$(stringify!($first)),*] $visibility $body { $($field_visibility $field: $given),* }
            }
        };
    };
    (@ValidFields $first:tt $visibility:vis $body:ident { $($field_visibility:vis $field:ident: $given:ty),* }) => {
        $visibility struct Fields {
            $($field_visibility $field: Checked<$given>,)*
        }

        impl Unchecked for $body {
            type Valid = Fields;

            fn check(self, check: &mut Check, at: std::fmt::Arguments<'_>) -> Option<Fields> {
                let broken_rules = (&self).faults();
                let mut own = Check::default();
                $(let $field = self.$field.check(&mut own, format_args!("/{}", stringify!($field)));)*
                check.report(at, in_order(own, broken_rules, &$first));
                Some(Fields { $($field: $field?),* })
            }
        }
    };
    (@Patch $first:tt $_visibility:vis $body:ident { $($_field_visibility:vis $field:ident: $_given:ty),* }) => {
        impl Unchecked for $body {
            type Valid = $crate::documents::FieldChanges;

            fn check(self, check: &mut Check, at: std::fmt::Arguments<'_>) -> Option<Self::Valid> {
                let broken_rules = (&self).faults();
                let mut own = Check::default();
                let mut changes = Self::Valid::default();
                $(changes.read(&mut own, "", stringify!($field), self.$field);)*
                check.report(at, in_order(own, broken_rules, &$first));
                changes.not_empty(check, at)
            }
        }
    };
}
