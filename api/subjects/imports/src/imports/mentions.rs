//! Finds what imports have stored about a person who is being erased.

use agora_actors::ReadView;
use agora_api_base::{
    kinds::Import,
    response::problem::{ApiResult, Problem},
};
use agora_domain::Uid;
use agora_files::any_row;

use super::{
    access::{has_records, kind_of},
    parts::{file_in, part_ids, parts},
};

/// Whether the file of an import can name buyers.
pub fn can_name_buyers(import: &Import) -> bool {
    kind_of(import).is_ok_and(has_records)
}

/// Returns the parts of an import's file and then those of its problems, if a row or a problem
/// `matches`. A file that is incomplete or unreadable counts as a match.
///
/// # Errors
/// 500 when the rows cannot be read.
pub fn matching_parts(view: &ReadView, id: Uid, matches: &dyn Fn(&[String]) -> bool) -> ApiResult<Vec<Uid>> {
    let Some(import) = view.content::<Import>(id)? else { return Ok(Vec::new()) };
    let owner: Uid = import.parts.parse().map_err(Problem::storage)?;
    let mut ids = part_ids(view, owner)?;
    let mut is_match = !ids.is_empty();
    if is_match
        && let Some(file) = file_in(view, owner, import.bytes)?
        && let Ok(encoding) = import.answers.encoding.parse()
    {
        is_match = any_row(&|| Ok(file.open()), encoding, matches).unwrap_or(true);
    }
    for part in parts(view, id) {
        let (id, part) = part?;
        is_match = is_match || matches(&[part.data]);
        ids.push(id);
    }
    Ok(if is_match { ids } else { Vec::new() })
}
