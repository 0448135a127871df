//! Reads an automation from a request, and finds the permissions that it needs.

use std::collections::BTreeSet;

use agora_actors::conditions::{ConditionPlace, ConditionVariable, Expression, VariableGroup, stored_variables};
use agora_api_base::{
    endpoint::Call,
    forms::{Form, RuleReader},
    kinds::{FIELD_PREFIX, ORDER_VARIABLES, TemplateText},
    response::problem::{ApiResult, Code, Problem},
    shared::conditions::check_condition,
};
use agora_domain::{
    automations::{Automation, AutomationAction},
    check::CheckedRule,
    fields::{FieldOwner, OwnFields},
    people::Permission,
};

pub static FORM: Form<Automation> = Form::new(checked);

fn checked(automation: Automation, reader: &mut RuleReader<'_>) -> ApiResult<Automation> {
    let place = ConditionPlace::Automation;
    reader.report(automation.faults());
    check_condition(reader, "/condition", automation.condition.as_deref(), place, automation.status)?;
    for (at, step) in automation.steps.iter().enumerate() {
        let pointer = format!("/steps/{at}/condition");
        check_condition(reader, &pointer, step.condition.as_deref(), place, automation.status)?;
    }

    let fields = reader.rows.own_fields()?;
    // A removed field must not keep anybody from pausing it.
    if automation.is_active() {
        check_messages(reader, &automation, &fields);
    }

    let variables = variables_of(&automation, &fields);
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

/// A buyer would read an unknown variable with its braces.
fn check_messages(reader: &mut RuleReader<'_>, automation: &Automation, fields: &OwnFields) {
    for (at, step) in automation.steps.iter().enumerate() {
        let mut names = vec!["shop_name".to_owned()];
        if !automation.is_about_carts() {
            let is_to_staff = step.action == AutomationAction::MessageStaff;
            let readable = fields.of(FieldOwner::Order).into_iter().filter(|field| is_to_staff || field.is_public());
            names.extend(std::iter::once("name").chain(ORDER_VARIABLES).map(str::to_owned));
            names.extend(readable.map(|field| format!("{FIELD_PREFIX}{}", field.key)));
        }
        let known = Vec::from_iter(names.iter().map(String::as_str));

        let mut check_text = |place: &str, text: &str| {
            TemplateText::checked(reader.check, &format!("{}/steps/{at}/{place}", reader.root), text, &known, true);
        };
        check_text("title", step.title.as_deref().unwrap_or_default());
        check_text("text", step.text.as_deref().unwrap_or_default());
        for (language, own) in &step.translations {
            check_text(&format!("translations/{language}/title"), &own.title);
            check_text(&format!("translations/{language}/text"), &own.text);
        }
    }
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
