//! Reads the redirects that the merchant has entered.

use agora_actors::ReadView;

use crate::{kinds::Redirect, response::problem::ApiResult};

/// Returns the `to` of the redirect with this `from`.
///
/// # Errors
/// 500 when the rows cannot be read.
pub fn redirect_target(rows: &ReadView, from: &str) -> ApiResult<Option<String>> {
    let Some(document) = rows.document_by_code::<Redirect>(from)? else { return Ok(None) };
    Ok(Some(document.read::<Redirect>()?.to))
}
