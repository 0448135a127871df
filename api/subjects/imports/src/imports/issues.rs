//! What was wrong with the rows of an import: when the file was read, and when its contents were
//! written. Stored as lines of JSON, in the form in which the API returns them. Of an error that is not
//! listed, the line has only the number of its row.

use std::collections::BTreeMap;

use agora_actors::ReadView;
use agora_api_base::{
    documents::{
        json_text,
        own_writes::{accepted, write_once},
    },
    endpoint::Call,
    kinds::Import,
    request::{cursor::Cursor, headers::Reading},
    response::{
        page::PageView,
        problem::{ApiResult, Problem},
        typed::Json,
    },
};
use agora_domain::{
    Command, Uid,
    document::{DocumentBody, DocumentId},
    id::PrefixedId,
};
use agora_files::{EXAMPLES_MAX, Problems, RowIssue};
use serde_json::Value;

use super::{
    access::check_may_read,
    parts::{new_part, parts},
    writer::{ImportWriter, StoppedImport},
};

/// Maximum number of errors of one import that are listed, and of warnings.
const ISSUES_MAX: u64 = 20_000;
/// Maximum size of the issues in one document as JSON, in bytes.
const PART_BYTES: usize = 56_000;
/// Time for which they are kept, in milliseconds.
const KEPT_MS: i64 = 90 * 24 * 3_600_000;
/// The same for a file with personal data, which its issues quote.
const OF_RECORDS_KEPT_MS: i64 = 7 * 24 * 3_600_000;

/// Collects issues and stores them.
#[derive(Default)]
pub struct IssueLog {
    errors: u64,
    warnings: u64,
    pending: Vec<String>,
    examples: CodeExamples,
}

/// Keeps frequent issues from pushing rare ones out of a list.
#[derive(Default)]
pub struct CodeExamples(BTreeMap<String, u64>);

impl CodeExamples {
    /// Counts an issue, and returns whether it is among the first with its code.
    pub fn admit(&mut self, issue: &RowIssue) -> bool {
        let count = self.0.entry(issue.code.clone()).or_default();
        *count += 1;
        *count <= EXAMPLES_MAX
    }
}

impl IssueLog {
    /// Continues the list of an import of which `done` steps were reported. Removes what was stored
    /// after that report, because these steps are tried again.
    ///
    /// # Errors
    /// [`StoppedImport`]
    pub async fn resume(writer: &ImportWriter, done: u64) -> Result<Self, StoppedImport> {
        let (mut log, mut outdated) = (Self::default(), Vec::new());
        {
            let view = writer.api.shop.read_local()?;
            for part in parts(&view, writer.import) {
                let (id, part) = part?;
                if part.number < done {
                    for line in listed(&part.data) {
                        log.count(line);
                    }
                } else {
                    outdated.push(id);
                }
            }
        }
        writer.remove_parts(outdated).await?;
        Ok(log)
    }

    pub fn add_issue(&mut self, issue: &RowIssue) {
        let line = json_text(issue);
        let is_example = self.examples.admit(issue);
        if self.count(&line) <= ISSUES_MAX || is_example {
            self.pending.push(line);
        } else if issue.is_error() && issue.row > 0 {
            self.pending.push(issue.row.to_string());
        }
    }

    /// Counts an issue, and returns the number of those with its severity.
    fn count(&mut self, line: &str) -> u64 {
        let count = if is_error(line) { &mut self.errors } else { &mut self.warnings };
        *count += 1;
        *count
    }

    /// Stores all issues since the last time. `done` is the number of steps in the last report.
    ///
    /// # Errors
    /// [`StoppedImport`]
    pub async fn store(&mut self, writer: &ImportWriter, done: u64) -> Result<(), StoppedImport> {
        let kept_ms = if writer.has_records { OF_RECORDS_KEPT_MS } else { KEPT_MS };
        for data in chunks(std::mem::take(&mut self.pending), PART_BYTES) {
            let part = new_part(&writer.api, writer.import, done, data, kept_ms);
            let request = write_once(&writer.api, Command::Document(part));
            let written = writer.submit(request.key, request.command).await?;
            accepted(written?)?;
        }
        Ok(())
    }
}

fn is_error(line: &str) -> bool {
    // Quotation marks in values are escaped.
    line.contains(r#""severity":"error""#)
}

fn listed(data: &str) -> impl Iterator<Item = &str> {
    data.lines().filter(|line| line.starts_with('{'))
}

/// Joins lines to texts that have at most `bytes_max` bytes as JSON.
fn chunks(lines: Vec<String>, bytes_max: usize) -> Vec<String> {
    let (mut chunks, mut bytes) = (Vec::<String>::new(), 0);
    for line in lines {
        let line_bytes = json_text(&line).len();
        match chunks.last_mut().filter(|_| bytes + line_bytes <= bytes_max) {
            Some(chunk) => {
                chunk.push('\n');
                chunk.push_str(&line);
                bytes += line_bytes;
            }
            None => {
                chunks.push(line);
                bytes = line_bytes;
            }
        }
    }
    chunks
}

/// Returns up to `limit` issues of an import after the first `skip` ones, and whether there are more.
fn page(view: &ReadView, import: Uid, skip: usize, limit: usize) -> ApiResult<(Vec<Value>, bool)> {
    let (mut skip, mut found) = (skip, Vec::new());
    for part in parts(view, import) {
        let (_, part) = part?;
        let lines = listed(&part.data).count();
        if lines <= skip {
            skip -= lines;
            continue;
        }
        for line in listed(&part.data).skip(std::mem::take(&mut skip)) {
            if found.len() == limit {
                return Ok((found, true));
            }
            found.push(serde_json::from_str(line).map_err(Problem::storage)?);
        }
    }
    Ok((found, false))
}

/// The messages of the rows that have failed. Empty where none was kept.
#[derive(Default)]
pub struct RowErrors(pub BTreeMap<u64, String>);

impl RowErrors {
    /// Returns all stored errors of an import.
    ///
    /// # Errors
    /// 500 when the rows cannot be read.
    pub fn of(view: &ReadView, import: Uid) -> ApiResult<Self> {
        let mut errors = Self::default();
        for part in parts(view, import) {
            for line in part?.1.data.lines() {
                errors.add_stored(&serde_json::from_str(line).map_err(Problem::storage)?);
            }
        }
        Ok(errors)
    }

    fn add_stored(&mut self, issue: &Value) {
        if let Some(row) = issue.as_u64() {
            self.add(row, "");
        } else if issue["severity"] == "error" {
            self.add(issue["row"].as_u64().unwrap_or_default(), issue["message"].as_str().unwrap_or_default());
        }
    }

    /// Adds the errors of a file that an import does not store.
    pub fn add_unlisted(&mut self, problems: &Problems) {
        for row in &problems.unlisted_rows {
            self.add(*row, "");
        }
        for (row, message) in &problems.unlisted_messages {
            self.add(*row, message);
        }
    }

    fn add(&mut self, row: u64, message: &str) {
        if row > 0 {
            let text = self.0.entry(row).or_default();
            text.push_str(if text.is_empty() || message.is_empty() { "" } else { "; " });
            text.push_str(message);
        }
    }
}

/// `GET /imports/{import_id}/problems`
pub async fn list(call: Call, id: DocumentId<Import>) -> ApiResult<Json<PageView<RowIssue>>> {
    let query = call.query()?;
    let (limit, name) = (query.limit()?, format!("problems of {id}"));
    let cursor = call.cursor(&query, &name)?;
    let view = call.view_from(Reading::Many, cursor.map_or(0, |cursor| cursor.index)).await?;
    let missing = || Problem::not_found(Import::KIND.name, id.to_string());
    let import: Import = view.document(id)?.ok_or_else(missing)?.read()?;
    check_may_read(call.caller, &import)?;
    let skip = cursor.map_or(0, |cursor| cursor.after);
    let (data, has_more) = page(&view, id.uid(), usize::try_from(skip).unwrap_or(usize::MAX), limit)?;
    let after = skip + data.len() as u128;
    let next_cursor = has_more.then(|| call.api.cursors.seal(&name, Cursor { after, index: view.index() }));
    let body = PageView { data, has_more, next_cursor, as_of_index: view.index() };
    // The issues are passed on as JSON, whichever release has stored them.
    Ok(Json::unchecked(Json::new(&body).into()).read(&view))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn warnings_leave_room_for_errors() {
        let mut log = IssueLog::default();
        for _ in 0..=ISSUES_MAX {
            log.add_issue(&RowIssue::warning("X", r#""severity":"error""#));
        }
        log.add_issue(&RowIssue::of("LAST", ""));
        assert_eq!(log.pending.len() as u64, ISSUES_MAX + 1);
        assert!(log.pending.last().unwrap().contains("LAST"));
    }

    #[test]
    fn errors_that_are_not_listed_keep_their_rows() {
        let mut log = IssueLog::default();
        for row in 1..=ISSUES_MAX + 2 {
            log.add_issue(&RowIssue::of("X", "wrong").at(row, row));
        }
        assert_eq!(listed(&log.pending.join("\n")).count() as u64, ISSUES_MAX);
        let mut errors = RowErrors::default();
        for line in &log.pending {
            errors.add_stored(&serde_json::from_str(line).unwrap());
        }
        assert!(errors.0.into_keys().eq(1..=ISSUES_MAX + 2));
    }

    #[test]
    fn issues_are_divided_into_documents_that_are_not_too_large() {
        let lines: Vec<String> = (0..100).map(|row| json_text(&RowIssue::of("X", "\"茶\"").at(row + 1, 1))).collect();
        let chunks = chunks(lines.clone(), 1_000);
        assert!(chunks.len() > 10 && chunks.iter().all(|chunk| json_text(chunk).len() <= 1_000));
        assert_eq!(chunks.join("\n"), lines.join("\n"));
    }
}
