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
    automations::{Automation, AutomationAction, AutomationStep},
    check::CheckedRule,
    fields::{FieldOwner, OwnFields},
    people::Permission,
};

pub static FORM: Form<Automation> = Form::new(|automation, reader| {
    check_messages(reader, &automation, None)?;
    checked(automation, reader)
});

/// A stored text, whose field may have been removed since, prevents no other change.
pub static PATCH_FORM: Form<Automation> = Form::new(checked).checking_changes(|after, before, _, reader| {
    // `checked` has read the same rows, and returned their error.
    let _ = check_messages(reader, after, Some(before));
});

fn checked(automation: Automation, reader: &mut RuleReader<'_>) -> ApiResult<Automation> {
    let place = ConditionPlace::Automation;
    reader.report(automation.faults());
    check_condition(reader, "/condition", automation.condition.as_deref(), place, automation.status)?;
    for (at, step) in automation.steps.iter().enumerate() {
        let pointer = format!("/steps/{at}/condition");
        check_condition(reader, &pointer, step.condition.as_deref(), place, automation.status)?;
    }

    let fields = reader.rows.own_fields()?;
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

/// Returns the texts of a step, each with its place.
fn texts_of(step: &AutomationStep) -> Vec<(String, &str)> {
    let mut texts = Vec::new();
    texts.extend(step.title.as_deref().map(|title| ("title".to_owned(), title)));
    texts.extend(step.text.as_deref().map(|text| ("text".to_owned(), text)));
    for (language, own) in &step.translations {
        texts.push((format!("translations/{language}/title"), &own.title));
        texts.push((format!("translations/{language}/text"), &own.text));
    }
    texts
}

/// Checks the texts that `stored` lacks, because a buyer would read an unknown variable with its braces.
fn check_messages(reader: &mut RuleReader<'_>, automation: &Automation, stored: Option<&Automation>) -> ApiResult<()> {
    let fields = reader.rows.own_fields()?;
    let stored = stored.filter(|stored| stored.is_about_carts() == automation.is_about_carts());
    for (at, step) in automation.steps.iter().enumerate() {
        let mut names = vec!["shop_name".to_owned()];
        if !automation.is_about_carts() {
            let is_to_staff = step.action == AutomationAction::MessageStaff;
            let readable = fields.of(FieldOwner::Order).into_iter().filter(|field| is_to_staff || field.is_public());
            names.extend(std::iter::once("name").chain(ORDER_VARIABLES).map(str::to_owned));
            names.extend(readable.map(|field| format!("{FIELD_PREFIX}{}", field.key)));
        }
        let known = Vec::from_iter(names.iter().map(String::as_str));

        let alike = stored.iter().flat_map(|stored| &stored.steps).filter(|other| other.action == step.action);
        let stored_texts = Vec::from_iter(alike.flat_map(texts_of));
        for (place, text) in texts_of(step).into_iter().filter(|one| !stored_texts.contains(one)) {
            TemplateText::checked(reader.check, &format!("{}/steps/{at}/{place}", reader.root), text, &known, true);
        }
    }
    Ok(())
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
