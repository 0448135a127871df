//! Reads an automation from a request, and finds the permissions that it needs.

use std::collections::BTreeSet;

use agora_actors::conditions::{ConditionPlace, ConditionVariable, Expression, VariableGroup, stored_variables};
use agora_api_base::{
    endpoint::Call,
    forms::{Form, RuleReader},
    response::problem::{ApiResult, Code, Problem},
    shared::conditions::check_condition,
};
use agora_domain::{automations::Automation, check::CheckedRule, fields::OwnFields, people::Permission};

pub static FORM: Form<Automation> = Form::new(checked);

fn checked(automation: Automation, reader: &mut RuleReader<'_>) -> ApiResult<Automation> {
    let place = ConditionPlace::Automation;
    reader.report(automation.faults());
    check_condition(reader, "/condition", automation.condition.as_deref(), place, automation.status)?;
    for (at, step) in automation.steps.iter().enumerate() {
        let pointer = format!("/steps/{at}/condition");
        check_condition(reader, &pointer, step.condition.as_deref(), place, automation.status)?;
    }

    let variables = variables_of(&automation, &reader.rows.own_fields()?);
    let lacks_order = automation.is_about_carts() && variables.iter().any(|one| one.group == VariableGroup::Order);
    reader.check.require(!lacks_order, "/condition", "must not name `order`, because a cart has none");

    let mut permissions = BTreeSet::from([Permission::OrdersRead, Permission::OrdersWrite]);
    permissions.extend(automation.steps.iter().map(|step| step.action.permission()));
    // A tag would show the result of the condition.
    if variables.iter().any(ConditionVariable::is_personal) {
        permissions.insert(Permission::CustomersRead);
    }
    Ok(Automation { permissions: permissions.into_iter().collect(), ..automation })
}

/// Returns the variables that its conditions name, each once.
pub fn variables_of(automation: &Automation, fields: &OwnFields) -> Vec<ConditionVariable> {
    let mut all = stored_variables(fields);
    let parse = |source: &String| Expression::parse(source, ConditionPlace::Automation, &all).ok();
    let named = Vec::from_iter(automation.conditions().filter_map(parse).flat_map(|condition| condition.variables));

    all.retain(|variable| named.iter().any(|one| one.name == variable.name));
    all
}

/// # Errors
/// 403 unless the client may do all that the automation does.
pub fn check_within(call: &Call, automation: &Automation) -> ApiResult<()> {
    let Some(missing) = automation.permissions.iter().find(|permission| !call.may(**permission)) else { return Ok(()) };
    let detail = format!("this automation needs the permission {}, and you do not have it", missing.as_str());
    Err(Problem::new(Code::Forbidden, detail))
}
