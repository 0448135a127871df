//! The language of conditions and surcharges: a typed subset of Jinja's expressions.
//!
//! An expression has no loops and no calls, so its length bounds its work. Names and types are checked
//! after parsing, so only arithmetic can fail later. `minijinja` parses, but does not evaluate:
//! it compares a text with a number without complaint, and has no value for "not known yet".
//!
//! Reading order: `variables`, `expression`, `parser`, `compiled`. `quote/judge.rs` gives the variables
//! their values, and `quote/verdicts.rs` has the consequences.

mod categories;
mod compiled;
mod expression;
mod goods;
mod parsed_categories;
mod parser;
mod spelling;
#[cfg(test)]
mod tests;
mod variables;

pub use self::{
    categories::{CategoryConditions, VariantPrices},
    compiled::ShopConditions,
    expression::Expression,
    goods::GoodsFacts,
    parsed_categories::ParsedCategories,
    parser::ExpressionFault,
    spelling::{closest, edit_distance},
    variables::{ConditionPlace, ConditionVariable, DatumType, VariableGroup, condition_variables, stored_variables},
};
pub(crate) use self::{
    expression::{Datum, Doubt, Evaluated},
    variables::VariableSource,
};
