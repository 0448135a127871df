//! `POST /redirects/import`. A row sets the target of its address, so sending a file again is harmless.

use std::{collections::BTreeMap, time::Duration};

use agora_actors::{Consistency, ReadView, spawn_blocking};
use agora_api_base::{
    access::auth::Access,
    endpoint::{Call, Endpoint},
    kinds::Redirect,
    request::parameters,
    response::{
        problem::{ApiResult, FieldError, Problem},
        typed::Json,
    },
    shared::{pages::ShopPages, redirects::redirect_target},
};
use agora_domain::{AUDIT_LEVEL, ErrorText, Uid, document::DocumentRequest, people::Permission};
use agora_files::{RedirectFileError, RedirectRow, TextEncoding, read_redirects};
use futures_util::future::join_all;
use http::Method;
use schemars::JsonSchema;
use serde::Serialize;
use serde_json::Value;
use tokio::time::Instant;

use crate::former_addresses::former_addresses;

const FILE_BYTES_MAX: usize = 4 * 1_024 * 1_024;
/// Maximum time for receiving a file.
const FILE_TIMEOUT: Duration = Duration::from_secs(60);
/// Number of redirects that are written at the same time.
const WRITES_AT_ONCE: usize = 32;
const PROBLEM_CODES: [&str; 6] =
    ["INVALID", "DUPLICATE", "TOO_MANY_CELLS", "TEXT_DAMAGED", "NOT_SAVED", "MISSING_PAGE"];

pub fn endpoints() -> Vec<Endpoint> {
    vec![
        Endpoint::act(Method::POST, "/api/v2/redirects/import", "importRedirects", import)
            .requires(Access::Shop)
            .needs(Permission::SettingsWrite)
            .about("Creates and changes redirects from a table with old and new addresses. Can be repeated.")
            .reads(&["encoding"])
            .describes(parameter)
            .takes_file(),
    ]
}

fn parameter(name: &str) -> Option<Value> {
    (name == "encoding").then(|| parameters::like("gb18030", "The encoding of a text file, if an error asks for it."))
}

#[derive(Default, Serialize, JsonSchema)]
struct RedirectImport {
    /// The number of new redirects.
    created: u64,
    /// The number of redirects that have got another target.
    changed: u64,
    /// The number that the shop had already.
    unchanged: u64,
    /// The columns that are not imported.
    ignored_columns: Vec<String>,
    /// The rows that are not imported.
    problems: Vec<RedirectProblem>,
    /// The imported rows whose new address has no page.
    missing_pages: Vec<RedirectProblem>,
}

#[derive(Serialize, JsonSchema)]
struct RedirectProblem {
    /// The row as a spreadsheet shows it, from 1.
    row: u64,
    /// For programs.
    #[schemars(extend("enum" = PROBLEM_CODES))]
    code: &'static str,
    /// The address that has the problem.
    value: String,
    #[serde(flatten, serialize_with = "agora_language::write_with_key")]
    #[schemars(with = "agora_language::KeyedMessage<'static>")]
    message: ErrorText,
}

impl RedirectImport {
    fn skip(&mut self, row: u64, code: &'static str, value: &str, message: impl Into<ErrorText>) {
        self.problems.push(RedirectProblem { row, code, value: value.to_owned(), message: message.into() });
    }
}

struct RedirectWrite {
    row: u64,
    redirect: Redirect,
    /// The id and version of the redirect that is changed.
    stored: Option<(Uid, u64)>,
}

async fn import(mut call: Call) -> ApiResult<Json<RedirectImport>> {
    call.require_level(AUDIT_LEVEL)?;
    let must_be = "the name of an encoding, such as utf-8, gb18030 or windows-1252";
    let encoding = call.query()?.read_given("encoding", must_be, |name| name.parse::<TextEncoding>().ok())?;
    let (api, write_timeout) = (call.api.clone(), call.deadline - call.started);
    let file = call.file(FILE_BYTES_MAX, FILE_TIMEOUT, &api.bodies).await?;
    let rows = api.shop.read(Consistency::Linearizable, None, Instant::now() + write_timeout).await?;
    let (mut result, writes) =
        spawn_blocking(move || plan(&file, encoding, &rows)).await.map_err(Problem::storage)??;

    let (mut log_index, mut has_failed) = (None::<u64>, false);
    for batch in writes.chunks(WRITES_AT_ONCE) {
        call.deadline = Instant::now() + write_timeout;
        // Without a leader, each further batch would wait for its whole timeout.
        let indexes = if has_failed {
            vec![None; batch.len()]
        } else {
            join_all(batch.iter().map(|write| save(&call, write))).await
        };
        for (write, index) in batch.iter().zip(indexes) {
            has_failed |= index.is_none();
            log_index = log_index.max(index);
            match (index, write.stored) {
                (Some(_), None) => result.created += 1,
                (Some(_), Some(_)) => result.changed += 1,
                (None, _) => {
                    result.skip(write.row, "NOT_SAVED", &write.redirect.from, "may not be saved: send the file again");
                }
            }
        }
    }
    result.problems.sort_by_key(|problem| problem.row);
    let reply = Json::new(&result);
    Ok(match log_index {
        Some(index) => reply.written_at(index, false),
        None => reply,
    })
}

/// Returns the log index of the write, if it has succeeded.
async fn save(call: &Call, write: &RedirectWrite) -> Option<u64> {
    let request = match write.stored {
        Some((id, version)) => DocumentRequest::patch::<Redirect>(id, &write.redirect).if_version(version),
        None => DocumentRequest::create(&write.redirect),
    };
    call.write_once(request).await.ok().map(|written| written.index)
}

/// Checks each row against the stored redirects and the rows above it.
fn plan(
    file: &[u8],
    encoding: Option<TextEncoding>,
    rows: &ReadView,
) -> ApiResult<(RedirectImport, Vec<RedirectWrite>)> {
    let table = read_redirects(file, encoding).map_err(|error| {
        Problem::invalid(if matches!(error, RedirectFileError::OpenEncoding { .. }) {
            FieldError::parameter("encoding", "REQUIRED", error)
        } else {
            FieldError::body("", "INVALID_FILE", error)
        })
    })?;
    let mut result = RedirectImport { ignored_columns: table.ignored_columns, ..RedirectImport::default() };
    let (mut targets, mut writes) = (BTreeMap::<String, String>::new(), Vec::new());
    let (mut accepted, former) = (Vec::new(), former_addresses(rows)?);
    for RedirectRow { row, from, to, has_extra_cells } in table.rows {
        let redirect = Redirect::new(&from, &to);
        let target_of = |from: &str| match targets.get(from) {
            Some(to) => Ok(Some(to.clone())),
            None => redirect_target(rows, from),
        };
        let faults = redirect.faults_among(&target_of)?;
        if has_extra_cells {
            let message = "has more cells than columns: put addresses that contain the delimiter in quotation marks";
            result.skip(row, "TOO_MANY_CELLS", &from, message);
        } else if let Some(damaged) = [&from, &to].into_iter().find(|text| text.contains(char::REPLACEMENT_CHARACTER)) {
            result.skip(row, "TEXT_DAMAGED", damaged, "has characters that cannot be read: choose another encoding");
        } else if let Some(fault) = faults.first() {
            result.skip(row, "INVALID", if fault.pointer == "/to" { &to } else { &from }, fault.message.clone());
        } else if let Some(earlier) = targets.get(&redirect.from) {
            if *earlier == redirect.to {
                result.unchanged += 1;
            } else {
                result.skip(row, "DUPLICATE", &from, "is listed twice with different targets: the first is used");
            }
        } else {
            targets.insert(redirect.from.clone(), redirect.to.clone());
            accepted.push((row, redirect.to.clone()));
            let stored = rows.document_by_code::<Redirect>(&redirect.from)?;
            match stored {
                Some(stored) if stored.read::<Redirect>()? == redirect => result.unchanged += 1,
                None if former.get(&redirect.from) == Some(&redirect.to) => result.unchanged += 1,
                stored => writes.push(RedirectWrite { row, redirect, stored: stored.map(|one| (one.id, one.version)) }),
            }
        }
    }
    let mut pages = ShopPages::new(rows);
    for (row, to) in accepted {
        // The end of a chain is checked in its own row.
        if !targets.contains_key(&Redirect::new(&to, "").from) && pages.is_missing(&to)? {
            let message = "is no page of the shop, so visitors get an error".into();
            result.missing_pages.push(RedirectProblem { row, code: "MISSING_PAGE", value: to, message });
        }
    }
    Ok((result, writes))
}
