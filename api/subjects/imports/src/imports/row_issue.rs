//! The reason why a row of a file was not imported.

use agora_api_base::response::problem::Problem;
use agora_domain::Rejection;
use serde::Serialize;

/// Maximum number of characters of a value or a message. A cell can contain a whole picture, and each
/// issue must fit into a document.
const TEXT_CHARS_MAX: usize = 500;

fn shortened(text: &str) -> String {
    match text.char_indices().nth(TEXT_CHARS_MAX) {
        Some((end, _)) => format!("{}…", &text[..end]),
        None => text.to_owned(),
    }
}

/// The reason why something in the file was not written. Has the fields of [`agora_files::RowProblem`].
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct RowIssue {
    row: u64,
    line: u64,
    column: String,
    value: String,
    severity: &'static str,
    effect: &'static str,
    code: String,
    /// Tells apart the causes that one code has.
    #[serde(skip_serializing_if = "Option::is_none")]
    cause: Option<&'static str>,
    message: String,
}

impl RowIssue {
    pub fn of(code: &str, message: impl Into<String>) -> Self {
        Self {
            row: 0,
            line: 0,
            column: String::new(),
            value: String::new(),
            severity: "error",
            effect: "SKIPPED",
            code: code.to_owned(),
            cause: None,
            message: shortened(&message.into()),
        }
    }

    /// Something that is missing, although its row was imported.
    pub fn warning(code: &str, message: impl Into<String>) -> Self {
        Self { severity: "warning", effect: "CHANGED", ..Self::of(code, message) }
    }

    pub fn rejected(rejection: &Rejection) -> Self {
        let problem = Problem::rejected(rejection, 0, 0, false);
        Self::of(problem.code.as_str(), problem.detail.into_owned())
    }

    /// Whether something is not imported because of it.
    pub fn is_error(&self) -> bool {
        self.severity == "error"
    }

    /// Returns the message after the name of its column.
    pub fn describe(&self) -> String {
        if self.column.is_empty() { self.message.clone() } else { format!("{}: {}", self.column, self.message) }
    }

    pub fn because(self, cause: &'static str) -> Self {
        Self { cause: Some(cause), ..self }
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
