//! One check of the books, and its result.

use serde::{Deserialize, Serialize};

use super::difference::BooksDifference;
use crate::{
    document::{
        AUDIT_LEVEL, CodedRefusal, DocumentBody, DocumentKind, DocumentOperation, DocumentRequest, ListKey, to_json,
    },
    people::{AuditTopic, Permission},
};

/// Maximum number of listed differences of one area, so that one fault does not hide the others.
const LISTED_PER_AREA_MAX: usize = 20;

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "SCREAMING_SNAKE_CASE")]
pub enum BooksStatus {
    #[default]
    Running,
    Matched,
    Differences,
    /// Some rows could not be read.
    Failed,
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct BooksCounts {
    pub orders: u64,
    pub skus: u64,
    pub payments: u64,
    pub refunds: u64,
    pub coupons: u64,
    pub commissions: u64,
    pub ledger_accounts: u64,
    pub audit_entries: u64,
    pub rewritten_entries: u64,
}

#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct BooksResult {
    /// Log index of the state that was checked.
    pub as_of_index: u64,
    pub checked: BooksCounts,
    /// Includes the differences that are not listed.
    pub difference_count: u64,
    pub differences: Vec<BooksDifference>,
    /// Stored from feature level 9, like the following field.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub open_invoices: Option<OpenInvoices>,
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub reports_compared: bool,
}

/// The orders that are invoiced and not paid, or paid and not invoiced. They are no differences.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct OpenInvoices {
    /// Includes the orders that are not listed.
    pub count: u64,
    pub orders: Vec<BooksDifference>,
}

impl BooksResult {
    pub fn add(&mut self, difference: BooksDifference) {
        self.difference_count += 1;
        if self.differences.iter().filter(|listed| listed.area == difference.area).count() < LISTED_PER_AREA_MAX {
            self.differences.push(difference);
        }
    }

    pub fn add_open_invoice(&mut self, order: BooksDifference) {
        let open = self.open_invoices.get_or_insert_default();
        open.count += 1;
        if open.orders.iter().filter(|listed| listed.rule == order.rule).count() < LISTED_PER_AREA_MAX {
            open.orders.push(order);
        }
    }
}

#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct BooksCheck {
    pub status: BooksStatus,
    /// `None` for the nightly check.
    pub started_by: Option<String>,
    pub result: Option<BooksResult>,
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
        let body = to_json(&Self { started_by, ..Self::default() }).expect("a check has no map");
        let operation = DocumentOperation::Create(body);
        DocumentRequest { kind: Self::KIND.number, id: None, if_version: None, operation }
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
