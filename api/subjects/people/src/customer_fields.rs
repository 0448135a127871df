//! The own fields of customers.

use agora_api_base::{
    endpoint::Call, request::check::Check, response::problem::ApiResult, shared::own_fields::check_values,
};
use agora_domain::{
    ErrorText, Uid,
    buyers::Customer,
    fields::{FieldOwner, FieldValues, GivenValues, OwnFields},
};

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
            let message = ErrorText::new("missing field `{name}`").with("name", key);
            check.wrong(format_args!("/fields/{key}"), "REQUIRED", message);
        }
    }
}
