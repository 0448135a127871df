//! Checks a whole body, and exports all that a body needs in order to derive its check.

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

/// Returns the faults of a body: those of the fields named `first`, those of its other fields, and its broken rules.
#[doc(hidden)]
pub fn in_order(fields: Check, broken_rules: Vec<FieldFault>, first: &[&str]) -> Vec<FieldFault> {
    let mut faults = fields.faults;
    faults.extend(broken_rules);
    faults.sort_by_key(|fault| {
        let field = fault.pointer.split('/').nth(1);
        first.iter().position(|name| Some(*name) == field).unwrap_or(first.len())
    });
    faults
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
