//! The checks of the fields of a sink that a client sets.

use agora_api_base::{
    forms::{Form, RuleReader},
    kinds::{Sink, TYPES_MAX, WebhookStatus},
    response::problem::ApiResult,
};
use agora_api_feed::events::TypeFilter;
use agora_domain::{ErrorText, check::CheckedRule};
use serde_json::Value;

pub static FORM: Form<Sink> = Form::new(checked).checking_changes(check_change);

#[allow(clippy::unnecessary_wraps, reason = "the signature is that of a form")]
fn checked(sink: Sink, reader: &mut RuleReader<'_>) -> ApiResult<Sink> {
    reader.report(sink.faults());
    if !(1..=TYPES_MAX).contains(&sink.types.len()) {
        reader.wrong("/types", "WRONG_LENGTH", ErrorText::new("must have 1 to {max} items").with("max", TYPES_MAX));
    } else if let Err(message) = TypeFilter::parse(&sink.types) {
        reader.wrong("/types", "INVALID", message);
    }
    Ok(sink)
}

fn check_change(after: &Sink, before: &Sink, given: &Value, reader: &mut RuleReader<'_>) {
    if before.status == WebhookStatus::Disabled && after.status != before.status {
        reader.wrong("/status", "INVALID", "is DISABLED: resume the sink");
    }
    // Otherwise a client could have the secret sent to its own server.
    if after.secret.is_some() && given.get("secret").is_none() && !after.has_servers_of(before) {
        reader.wrong("/secret", "REQUIRED", "is required again for other servers");
    }
}
