//! Encrypts the secret fields of one content again.

use agora_api_base::vault::KeyVault;
use agora_domain::document::DocumentRules;
use serde_json::Value;

use super::members::StoredSecrets;

/// Counts the secrets of a content, and returns it if any of them changes. All other bytes stay.
pub fn renewed_body(
    vault: &KeyVault,
    rules: &DocumentRules,
    body: &str,
    secrets: &mut StoredSecrets,
) -> agora_storage::Result<Option<String>> {
    let content: Value =
        serde_json::from_str(body).map_err(|error| agora_storage::Error::corrupt(error.to_string()))?;
    let mut new = body.to_owned();
    for field in rules.encrypted.iter().filter_map(|pointer| content.pointer(pointer)) {
        renew(vault, field, &mut new, secrets);
    }
    Ok((new != body).then_some(new))
}

fn renew(vault: &KeyVault, field: &Value, body: &mut String, secrets: &mut StoredSecrets) {
    match field {
        Value::Array(items) => items.iter().for_each(|item| renew(vault, item, body, secrets)),
        Value::Object(fields) => fields.values().for_each(|item| renew(vault, item, body, secrets)),
        Value::String(text) if !text.is_empty() => {
            secrets.stored += 1;
            if let Some(new) = vault.renewed(text) {
                secrets.pending += u64::from(new != *text);
                // JSON escapes no character of base64.
                *body = body.replace(text.as_str(), &new);
            } else {
                secrets.unreadable += 1;
            }
        }
        _ => {}
    }
}
