//! Checks the conditions and surcharges in a request.

use agora_actors::conditions::{ConditionPlace, ConditionVariable, Expression, condition_variables, stored_variables};
use agora_domain::{
    ErrorText,
    check::Check,
    document::TERMS_LEVEL,
    fields::{FieldOwner, OwnField},
    money::AMOUNT_MINOR_MAX,
    pricing::{CONDITION_CHARS_MAX, RuleStatus},
};

use crate::{forms::RuleReader, request::body::pointer_step, response::problem::ApiResult};

/// Returns `None` only after noting an error.
pub fn read_expression(
    check: &mut Check,
    at: &str,
    source: &str,
    place: ConditionPlace,
    variables: &[ConditionVariable],
) -> Option<Expression> {
    check.long_text(format_args!("{at}"), source.to_owned(), CONDITION_CHARS_MAX)?;
    Expression::parse(source, place, variables).map_err(|fault| check.wrong(at, "INVALID", fault)).ok()
}

/// # Errors
/// 500 when rows cannot be read. Mistakes are reported to `reader`.
pub fn check_condition(
    reader: &mut RuleReader<'_>,
    at: &str,
    source: Option<&str>,
    place: ConditionPlace,
    status: RuleStatus,
) -> ApiResult<()> {
    if let Some(source) = source {
        let variables = known_variables(reader, status)?;
        read_expression(reader.check, &format!("{}{at}", reader.root), source, place, &variables);
    }
    Ok(())
}

/// A removed choice must not keep anybody from pausing a rule that names it.
fn known_variables(reader: &RuleReader<'_>, status: RuleStatus) -> ApiResult<Vec<ConditionVariable>> {
    let fields = reader.rows.own_fields()?;
    let mut known = if status == RuleStatus::Active { condition_variables(&fields) } else { stored_variables(&fields) };
    // Below the level of conditions, the write itself is refused.
    known.retain(|variable| variable.level <= reader.rows.state().feature_level.max(TERMS_LEVEL));
    Ok(known)
}

/// Checks the condition and the surcharges of an own field.
///
/// # Errors
/// 500 when rows cannot be read. Mistakes are reported to `reader`.
pub fn check_field(reader: &mut RuleReader<'_>, field: &OwnField) -> ApiResult<()> {
    let status = if field.archived { RuleStatus::Paused } else { RuleStatus::Active };
    let variables = known_variables(reader, status)?;
    check_expressions(reader.check, reader.root, field, variables);
    Ok(())
}

/// Checks the expressions of the field at `root`, which may use `variables`.
pub fn check_expressions(check: &mut Check, root: &str, field: &OwnField, mut variables: Vec<ConditionVariable>) {
    if let Some(source) = &field.condition {
        let place = if field.on == FieldOwner::Order { ConditionPlace::OrderField } else { ConditionPlace::LineField };
        read_expression(check, &format!("{root}/condition"), source, place, &variables);
    }

    variables.extend(ConditionVariable::own_value(field));
    for (currency, source) in &field.surcharge {
        let at = format!("{root}/surcharge{}", pointer_step(currency));
        read_expression(check, &at, source, ConditionPlace::Surcharge, &variables);

        if source.trim().parse::<i64>().is_ok_and(|minor| !(0..=AMOUNT_MINOR_MAX).contains(&minor)) {
            check.wrong(
                at.as_str(),
                "INVALID",
                ErrorText::new("must be from {min} to {max}").with("min", 0).with("max", AMOUNT_MINOR_MAX),
            );
        }
    }
}
