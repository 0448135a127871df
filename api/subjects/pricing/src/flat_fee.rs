//! The checks of a flat shipping fee, for a setup and for a new shipping method.

use agora_api_base::forms::RuleReader;
use agora_domain::{check::Check, command::NAME_CHARS_MAX, shop::FlatFee};
use serde_json::Value;

/// Returns the fee in `content`, which the form has read at the pointer `at`. `None` if it is missing,
/// or if the form has reported one of its fields.
pub fn read(reader: &mut RuleReader<'_>, at: &str, content: &Value) -> Option<FlatFee> {
    let fee: FlatFee = serde_json::from_value(content.clone()).ok()?;
    let mut check = Check::default();
    check.line(format_args!("{at}/name"), &fee.name, NAME_CHARS_MAX);
    if let Some(carrier) = &fee.carrier {
        check.short_line(format_args!("{at}/carrier"), carrier);
    }
    reader.report(check.faults);
    Some(fee)
}
