//! Remembers the language in which a buyer uses the shop, for the messages that follow.

use agora_domain::{AUDIT_LEVEL, AccountId, buyers::Customer, document::DocumentRequest, shop::ShopLanguage};
use serde_json::json;

use crate::{endpoint::Call, request::language::accepted_tags, response::problem::ApiResult};

/// Stores the first offered language of `Accept-Language`, unless messages would have it anyway. A
/// failure must not cost an order or a registration, so it is only logged.
pub async fn remember_language(call: &Call, account: AccountId) {
    if let Err(problem) = store(call, account).await {
        tracing::debug!(%account, detail = %problem.detail, "cannot store the language of a buyer");
    }
}

/// Returns the first language of `Accept-Language` that the shop offers.
///
/// # Errors
/// The rules cannot be read.
pub fn accepted_language(call: &Call) -> ApiResult<Option<ShopLanguage>> {
    let rules = call.api.shop.rules()?;
    Ok(accepted_tags(&call.headers).find_map(|tag| rules.languages.named(tag)))
}

/// Returns the language in which a buyer reads the names of goods; `None` for staff and programs.
///
/// # Errors
/// The rules cannot be read.
pub fn buyer_language(call: &Call) -> ApiResult<Option<ShopLanguage>> {
    if !call.caller.is_buyer() {
        return Ok(None);
    }
    Ok(Some(accepted_language(call)?.unwrap_or(call.api.shop.rules()?.languages.own)))
}

async fn store(call: &Call, account: AccountId) -> ApiResult<()> {
    if !call.caller.is_buyer() || call.require_level(AUDIT_LEVEL).is_err() {
        return Ok(());
    }
    let rules = call.api.shop.rules()?;
    let Some(wanted) = accepted_language(call)? else { return Ok(()) };
    let stored = call.api.shop.read_local()?.content::<Customer>(account.0)?.and_then(|customer| customer.language);
    if stored.unwrap_or(rules.languages.own) != wanted {
        call.write_once(DocumentRequest::patch::<Customer>(account.0, &json!({"language": wanted}))).await?;
    }
    Ok(())
}
