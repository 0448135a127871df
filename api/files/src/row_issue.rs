//! The reason why a row of a file was not imported.

use std::collections::HashMap;

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use serde_json::json;

use crate::problem::{Effect, Problems, RowProblem, Severity};

/// Maximum number of characters of a value or a message. A cell can contain a whole picture, and each
/// issue must fit into a document.
const TEXT_CHARS_MAX: usize = 500;
/// Maximum length of a list that stays in the order of its rows: one page.
const SHORT_LIST_MAX: usize = 50;
/// Number of issues of each code with which a longer list begins.
const LEADING_MAX: usize = 3;

fn shortened(text: &str) -> String {
    match text.char_indices().nth(TEXT_CHARS_MAX) {
        Some((end, _)) => format!("{}…", &text[..end]),
        None => text.to_owned(),
    }
}

/// A problem of a row, found when the file was read or when its contents were written.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[schemars(rename = "ImportIssue")]
pub struct RowIssue {
    /// The row as a spreadsheet shows it, from 1.
    pub row: u64,
    /// The line of the text file on which the row begins, from 1.
    pub line: u64,
    /// The name of the column in the file.
    pub column: String,
    /// The content of the cell.
    pub value: String,
    pub severity: Severity,
    /// What the import does with the value or the row.
    pub effect: Effect,
    /// For programs.
    pub code: String,
    /// Tells apart the causes of `UNKNOWN_SKU` and of `IN_USE`.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(extend("enum" = ["LEADING_ZEROS", "SKU_OF_OTHER_PRODUCT"]))]
    cause: Option<String>,
    pub message: String,
    /// The number of problems with this code and severity in the file, also of those that are not listed.
    /// Absent for a problem that is found by writing its row.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub count: Option<u64>,
}

impl Problems {
    /// Returns the kept problems in the order in which they are listed.
    pub fn listed(&self) -> Vec<RowIssue> {
        let counted = |problem: &RowProblem| RowIssue {
            count: Some(self.count(problem.code, problem.severity)),
            ..RowIssue::from(problem.clone())
        };
        ranked(self.kept.iter().map(counted).collect())
    }
}

/// Sorts issues by row. A long list begins with some of each code: errors first, made SKUs last.
pub fn ranked(mut issues: Vec<RowIssue>) -> Vec<RowIssue> {
    issues.sort_by_key(|issue| issue.row);
    if issues.len() <= SHORT_LIST_MAX {
        return issues;
    }

    let mut counts: HashMap<(String, bool), usize> = HashMap::new();
    let mut ranks = Vec::new();
    for issue in issues {
        let count = counts.entry((issue.code.clone(), issue.is_error())).or_default();
        *count += 1;
        ranks.push(([*count > LEADING_MAX, !issue.is_error(), issue.code == "MISSING_SKU"], issue));
    }
    ranks.sort_by_key(|(rank, _)| *rank);
    ranks.into_iter().map(|(_, issue)| issue).collect()
}

impl From<RowProblem> for RowIssue {
    fn from(problem: RowProblem) -> Self {
        let RowProblem { row, line, column, value, severity, effect, code, message } = problem;
        let code = json!(code).as_str().unwrap_or_default().to_owned();
        Self { row, line, column, value, severity, effect, code, cause: None, count: None, message }
    }
}

impl RowIssue {
    pub fn of(code: &str, message: impl Into<String>) -> Self {
        Self {
            row: 0,
            line: 0,
            column: String::new(),
            value: String::new(),
            severity: Severity::Error,
            effect: Effect::Skipped,
            code: code.to_owned(),
            cause: None,
            count: None,
            message: shortened(&message.into()),
        }
    }

    /// Something that is missing, although its row was imported.
    pub fn warning(code: &str, message: impl Into<String>) -> Self {
        Self::of(code, message).into_warning()
    }

    /// Returns the issue for a row that was imported without this value.
    pub fn into_warning(self) -> Self {
        Self { severity: Severity::Warning, effect: Effect::Changed, ..self }
    }

    /// Whether something is not imported because of it.
    pub fn is_error(&self) -> bool {
        self.severity == Severity::Error
    }

    /// Returns the message after the name of its column.
    pub fn describe(&self) -> String {
        if self.column.is_empty() { self.message.clone() } else { format!("{}: {}", self.column, self.message) }
    }

    pub fn because(self, cause: &'static str) -> Self {
        Self { cause: Some(cause.to_owned()), ..self }
    }

    pub fn in_column(self, column: &str) -> Self {
        Self { column: column.to_owned(), ..self }
    }

    /// Sets the place, unless it is known already.
    pub fn at(self, row: u64, line: u64) -> Self {
        if self.row > 0 { self } else { Self { row, line, ..self } }
    }

    /// Sets the cell that the user recognises the row by, unless it is known already.
    pub fn for_value(self, column: &str, value: &str) -> Self {
        if self.column.is_empty() { Self { column: column.to_owned(), value: shortened(value), ..self } } else { self }
    }
}
