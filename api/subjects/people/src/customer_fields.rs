//! The own fields of customers.

use agora_actors::Written;
use agora_api_base::{
    documents::write_unkeyed,
    endpoint::{Call, written_document},
    request::check::Check,
    response::problem::{ApiResult, Code},
    shared::own_fields::check_values,
};
use agora_domain::{
    Uid,
    buyers::Customer,
    document::DocumentOperation,
    fields::{FieldOwner, FieldValues, GivenValues, OwnFields},
    people::Actor,
};
use serde_json::json;

/// Checks a change by staff, a program or the customer. A customer cannot empty a required field, but
/// need not fill a new one in order to change something else.
pub async fn check_change(call: &Call, id: Option<Uid>, given: &GivenValues) -> ApiResult<()> {
    if given.is_empty() {
        return Ok(());
    }

    let is_buyer = call.caller.is_buyer();
    check_values(call, &|all, rows, check| {
        let customer = id.map_or(Ok(None), |id| rows.content::<Customer>(id))?;
        let stored = customer.map(|customer| customer.fields).unwrap_or_default();
        all.merge(check, "/fields", FieldOwner::Customer, is_buyer, given, &stored);
        check_required(all, check, given, &|key| is_buyer && given.0.contains_key(key));
        Ok(())
    })
    .await
}

/// Returns the values of somebody who registers.
pub fn check_new(all: &OwnFields, check: &mut Check, given: &GivenValues) -> FieldValues {
    let values = all.merge(check, "/fields", FieldOwner::Customer, true, given, &FieldValues::new());
    check_required(all, check, given, &|_| true);
    values
}

fn check_required(all: &OwnFields, check: &mut Check, given: &GivenValues, is_asked: &dyn Fn(&str) -> bool) {
    let filled = given.applied_to(FieldValues::new());
    for field in all.of(FieldOwner::Customer) {
        let key = field.key.as_str();
        if field.required && is_asked(key) && !filled.contains_key(key) {
            check.wrong(format_args!("/fields/{key}"), "REQUIRED", format_args!("missing field `{key}`"));
        }
    }
}

/// Adds the values to a customer who has just registered. A failure must not prevent the sign-in, because
/// the account exists: the response then lacks the values, and the profile asks for them.
pub async fn add_to_new(call: &mut Call, customer: Customer, values: FieldValues) -> ApiResult<Customer> {
    if values.is_empty() {
        return Ok(customer);
    }

    call.act_as(Actor::Customer(customer.account_id));
    let operation = DocumentOperation::Patch(json!({"fields": values}).to_string());
    let written = write_unkeyed::<Customer>(call, Some(customer.account_id.0), None, operation).await;
    let Ok(written) = written else {
        tracing::warn!(account = %customer.account_id, "own fields of a registration may be lost; signing in anyway");
        return Ok(customer);
    };
    Ok(written_document(&written)?.read()?)
}

/// Adds the values to a customer whom the shop has just `created`. A retry adds them unless the customer has
/// changed since. Returns the log index of the last write.
pub async fn add_to_created(call: &Call, created: &Written, given: &GivenValues) -> ApiResult<u64> {
    let Some(values) = given.patch() else { return Ok(created.index) };
    let document = written_document(created)?;
    let version = created.replayed.then_some(document.version);

    let operation = DocumentOperation::Patch(json!({"fields": values}).to_string());
    match write_unkeyed::<Customer>(call, Some(document.id), version, operation).await {
        Err(problem) if problem.code == Code::VersionMismatch => Ok(created.index),
        written => Ok(written?.index),
    }
}
