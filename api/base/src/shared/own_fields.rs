//! Checks the values of own fields in a request, before they become part of its command.

use agora_actors::{Consistency, ReadView};
use agora_domain::fields::OwnFields;

use crate::{endpoint::Call, request::check::Check, response::problem::ApiResult};

type CheckValues<'a> = dyn Fn(&OwnFields, &ReadView, &mut Check) -> ApiResult<()> + Sync + 'a;

/// Runs `merge` with the latest definitions and rows. A retry is not checked, so that it gets its stored
/// response even if a definition has changed since.
///
/// # Errors
/// 400 with the faults that `merge` notes.
pub async fn check_values(call: &Call, merge: &CheckValues<'_>) -> ApiResult<()> {
    let rows = call.api.shop.read(Consistency::Linearizable, None, call.deadline).await?;
    let mut check = Check::default();
    if !call.is_retry(&rows)? {
        merge(&rows.own_fields()?, &rows, &mut check)?;
    }
    Ok(check.done(Some(()))?)
}
