//! `GET /imports/{import_id}/failed-rows`: the rows of a file that were not imported, as a new file that
//! can be corrected and imported.

use std::collections::BTreeSet;

use agora_actors::spawn_blocking;
use agora_api_base::{
    access::auth::Principal,
    documents::path_id,
    endpoint::Call,
    kinds::Import,
    request::headers::Reading,
    response::{
        problem::{ApiResult, Code, Problem},
        reply::Reply,
    },
};
use agora_domain::{document::DocumentBody, id::PrefixedId, people::Permission};
use agora_files::{FileError, ImportKind, PickedRows, ReadFile, pick_rows};

use super::{
    access::{check_may_read, kind_of},
    issues::RowErrors,
    packed::{self, PackedFile},
    parts::stored_file,
};
use crate::{csv::Sheet, jobs::worker::answers_of};

/// Name of the additional column. It is ignored when the file is imported.
const COLUMN: &str = "Problem";
/// In place of a message that was not kept.
const UNLISTED: &str = "not imported: import this file to see why";

pub async fn failed_rows(call: Call) -> ApiResult<Reply> {
    let id = path_id::<Import>(&call)?;
    let view = call.view(Reading::One).await?;
    let missing = || Problem::not_found(Import::KIND.name, id.to_string());
    let import: Import = view.document(id)?.ok_or_else(missing)?.read()?;
    check_may_read(call.caller, &import)?;
    // A file of reviews has the addresses of their authors.
    let is_sender = matches!(call.principal(), Principal::Staff(id) if import.created_by == Some(id.into()));
    if kind_of(&import)? == ImportKind::Reviews && !is_sender && !call.may(Permission::CustomersRead) {
        return Err(Problem::new(Code::Forbidden, "the rows of reviews require the permission customers:read"));
    }

    // There can be thousands.
    let errors = spawn_blocking(move || RowErrors::of(&view, id.uid())).await.map_err(Problem::storage)??;
    if errors.0.is_empty() {
        return Err(Problem::new(Code::NotFound, "no row of this import has failed"));
    }
    let _permit = packed::permit(&call.api)?;
    let file = stored_file(&call.api, &import).await?;
    let gone = || Problem::new(Code::NotFound, "the file of this import was deleted: its problems are still listed");
    let (file, answers) = file.zip(answers_of(&import)).ok_or_else(gone)?;
    let (_, table) = file.read(&call.api, answers, move |packed, file| table(packed, &file, errors)).await?;
    let table = table.map_err(|error| Problem::new(Code::Internal, error.to_string()))?;
    Ok(Reply::text(table, "text/csv; charset=utf-8").saved_as("failed-rows.csv"))
}

fn table(packed: &PackedFile, file: &ReadFile, mut errors: RowErrors) -> Result<String, FileError> {
    errors.add_unlisted(&file.problems);
    let RowErrors(errors) = errors;
    let mut wanted: BTreeSet<u64> = errors.keys().chain(&file.problems.related_rows).copied().collect();
    for product in file.catalogue.products() {
        // The rows of a product only make sense together.
        let rows = || product.variants.iter().map(|variant| variant.row).chain([product.row]);
        if rows().any(|row| errors.contains_key(&row)) {
            wanted.extend(rows());
        }
    }
    for order in file.catalogue.orders.iter().filter(|order| errors.contains_key(&order.row)) {
        wanted.extend(&order.rows);
    }
    let PickedRows { header, rows } = pick_rows(&|| Ok(packed.open()), file.encoding, &wanted)?;
    let names: Vec<&str> = header.iter().map(String::as_str).chain([COLUMN]).collect();
    let mut sheet = Sheet::new(&names);
    for (row, mut cells) in rows {
        cells.resize(header.len(), String::new());
        cells.push(
            errors.get(&row).map_or("", |text| if text.is_empty() { UNLISTED } else { text.as_str() }).to_owned(),
        );
        sheet.row(cells);
    }
    Ok(sheet.into_text())
}
