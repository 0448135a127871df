//! One check of the books, and its status.

use agora_domain::{
    books::BooksResult,
    document::{AUDIT_LEVEL, CodedRefusal, DocumentBody, DocumentKind, DocumentRequest, ListKey},
    people::{AuditTopic, Permission},
};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "SCREAMING_SNAKE_CASE")]
#[schemars(inline)]
pub enum BooksStatus {
    #[default]
    Running,
    Matched,
    Differences,
    /// Some rows could not be read.
    Failed,
}

#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct BooksCheck {
    /// `FAILED` means that some rows could not be read.
    pub status: BooksStatus,
    /// A member of staff or a key; null for the nightly check.
    pub started_by: Option<String>,
    /// Null while the check runs, and if it has failed.
    pub result: Option<BooksResult>,
    /// Why the check has failed.
    pub error: Option<String>,
}

#[derive(Clone, Debug, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum BooksOutcome {
    Finished(BooksResult),
    Failed(String),
}

impl BooksCheck {
    pub const RUNNING: ListKey = ListKey { list: 1, value: 0 };
    /// The checks that have a result.
    pub const FINISHED: ListKey = ListKey { list: 2, value: 0 };

    /// Returns the request that starts a check.
    pub fn creation(started_by: Option<String>) -> DocumentRequest {
        DocumentRequest::create(&Self { started_by, ..Self::default() })
    }
}

impl DocumentBody for BooksCheck {
    const KIND: DocumentKind = DocumentKind {
        number: 113,
        name: "books_check",
        id_prefix: "bkc_",
        event_prefix: "payment.books_check",
        event_verbs: &["created", "matched", "differed", "failed"],
        read_permission: Permission::PaymentsRead,
        audit_topic: AuditTopic::Money,
        level: AUDIT_LEVEL,
        additions: &[],
        personal_data: None,
    };
    type Action = BooksOutcome;

    fn perform(self, outcome: BooksOutcome) -> Result<(Self, &'static str), CodedRefusal> {
        Ok(match outcome {
            BooksOutcome::Finished(result) if result.difference_count == 0 => {
                (Self { status: BooksStatus::Matched, result: Some(result), ..self }, "matched")
            }
            BooksOutcome::Finished(result) => {
                (Self { status: BooksStatus::Differences, result: Some(result), ..self }, "differed")
            }
            BooksOutcome::Failed(error) => (Self { status: BooksStatus::Failed, error: Some(error), ..self }, "failed"),
        })
    }

    fn list_keys(&self) -> Vec<ListKey> {
        match self.status {
            BooksStatus::Running => vec![ListKey::ALL, Self::RUNNING],
            BooksStatus::Matched | BooksStatus::Differences => vec![ListKey::ALL, Self::FINISHED],
            BooksStatus::Failed => vec![ListKey::ALL],
        }
    }
}
