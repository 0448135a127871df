//! An import of a file of goods, customers, past orders or tracking numbers. One node works on it and reports its
//! progress; after a change of leader, the next one continues where the last report ends.

use agora_domain::{
    catalogue::{IMPORTS_LEVEL, ImportCounts, ImportReading, JobUndo},
    document::{
        AUDIT_LEVEL, CodedRefusal, DocumentBody, DocumentId, DocumentKind, ListKey, ListLimit, RefusalCode,
        TERMS_LEVEL, kind_numbers,
    },
    people::{AuditTopic, Permission, Staff},
};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use serde_json::json;

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "UPPERCASE")]
#[schemars(inline)]
pub enum ImportStatus {
    /// Waits until the imports before it have ended.
    Waiting,
    Running,
    /// Everything was tried. Single rows may have failed.
    Completed,
    /// The import could not continue; see [`Import::error`].
    Failed,
    Cancelled,
}

impl ImportStatus {
    pub const ALL: [Self; 5] = [Self::Waiting, Self::Running, Self::Completed, Self::Failed, Self::Cancelled];

    pub fn as_str(self) -> &'static str {
        match self {
            Self::Waiting => "WAITING",
            Self::Running => "RUNNING",
            Self::Completed => "COMPLETED",
            Self::Failed => "FAILED",
            Self::Cancelled => "CANCELLED",
        }
    }

    /// Whether the import still has to be worked on.
    pub fn is_open(self) -> bool {
        matches!(self, Self::Waiting | Self::Running)
    }
}

/// How the columns of a plain table are read. The next import of such a table finds it by `header`.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
#[schemars(inline)]
pub struct ImportTable {
    /// Hash of the names of the columns, in hexadecimal. Empty if later imports must not use its `map`.
    pub header: String,
    /// Hash of the whole file.
    pub file: String,
    /// The field of each column. `None` if the merchant has assigned none.
    pub map: Option<String>,
    /// What the table does, such as `products` or `changes`.
    pub mode: String,
}

/// The counts of an import, by subject.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
#[schemars(inline)]
pub struct ImportResults {
    /// The results of this part.
    pub products: ImportCounts,
    /// The results of this part.
    pub stock: ImportCounts,
    /// The results of this part.
    pub prices: ImportCounts,
    /// New products, by whether they have got pictures.
    pub pictures: ImportCounts,
    /// Customers, past orders or tracking numbers; absent without any.
    #[serde(default, skip_serializing_if = "ImportCounts::is_empty")]
    pub records: ImportCounts,
}

impl ImportResults {
    pub fn all(&self) -> ImportCounts {
        self.products.plus(self.stock).plus(self.prices).plus(self.pictures).plus(self.records)
    }
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct Import {
    /// Name of the file on the computer from which it was sent. May be empty.
    pub file_name: String,
    /// Size of the file in bytes.
    pub bytes: u64,
    #[schemars(extend("enum" = ["PRODUCTS", "STOCK", "PRICES", "CUSTOMERS", "ORDERS", "TRACKING", "REVIEWS", "GIFT_CARDS"]))]
    pub kind: String,
    /// The name of the recognised format, for people.
    pub format_name: String,
    /// How the file was read: as the parameters of the same names say, or as it was recognised.
    pub answers: ImportReading,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub table: Option<ImportTable>,
    /// Whether the prices of existing SKUs change too.
    pub update_prices: bool,
    /// Whether the pictures of new products are downloaded.
    pub pictures: bool,
    /// The member of staff; null for a program.
    pub created_by: Option<DocumentId<Staff>>,
    /// The owner of the [`agora_domain::catalogue::ImportPart`]s that contain the file.
    pub parts: String,
    pub status: ImportStatus,
    /// The number of products, changes or records that were tried.
    pub done: u64,
    /// The number of all products, changes or records.
    pub total: u64,
    /// The results of all parts together.
    pub counts: ImportCounts,
    /// The results by part.
    pub results: ImportResults,
    /// The number of values or rows that are not imported.
    pub errors: u64,
    /// The number of its problems that are only warnings.
    pub warnings: u64,
    /// The time for which nodes have worked on it, in milliseconds.
    pub took_ms: u64,
    /// Why it has failed as a whole; otherwise null.
    pub error: Option<String>,
    /// The progress of taking it back. Absent unless that was requested.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub undo: Option<JobUndo>,
}

/// How far an import is.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct ImportReport {
    pub done: u64,
    pub results: ImportResults,
    pub errors: u64,
    pub warnings: u64,
    pub took_ms: u64,
    /// Whether the work has ended.
    pub is_last: bool,
    /// Why it has ended early.
    pub error: Option<String>,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum ImportAction {
    Report(Box<ImportReport>),
    /// Stops the import. What was imported stays.
    Cancel,
    Undo(JobUndo),
}

impl Import {
    /// The list of all imports that have not ended.
    pub const OPEN: ListKey = ListKey { list: 1, value: 0 };
    /// Maximum number of imports that have not ended. Their files are on every node.
    pub const OPEN_MAX: usize = 50;

    /// Returns the list of the imports of plain tables with this [`ImportTable::header`].
    pub fn with_header(header: u128) -> ListKey {
        ListKey { list: 2, value: header }
    }
}

impl DocumentBody for Import {
    const KIND: DocumentKind = DocumentKind {
        number: kind_numbers::IMPORT,
        name: "import",
        id_prefix: "imp_",
        event_prefix: "catalog.import",
        event_verbs: &["created", "progressed", "completed", "failed", "cancelled", "undone"],
        read_permission: Permission::CatalogRead,
        audit_topic: AuditTopic::Catalog,
        level: IMPORTS_LEVEL,
        additions: &[
            ("table", AUDIT_LEVEL),
            ("kind=CUSTOMERS", AUDIT_LEVEL),
            ("kind=ORDERS", AUDIT_LEVEL),
            ("kind=TRACKING", AUDIT_LEVEL),
            ("undo", TERMS_LEVEL),
            ("answers/compare_at", TERMS_LEVEL),
            ("answers/markets", TERMS_LEVEL),
            ("answers/adds_settings", TERMS_LEVEL),
            ("answers/adds_costs", TERMS_LEVEL),
        ],
        personal_data: None,
    };
    const SECRETS: &'static [&'static str] = &["parts", "table"];
    const LIMIT: Option<ListLimit> =
        Some(ListLimit { list: Self::OPEN.list, count_max: Self::OPEN_MAX, what: "the number of open imports" });
    type Action = ImportAction;

    fn perform(self, action: ImportAction) -> Result<(Self, &'static str), CodedRefusal> {
        let report = match action {
            ImportAction::Cancel if self.status.is_open() => {
                return Ok((Self { status: ImportStatus::Cancelled, ..self }, "cancelled"));
            }
            ImportAction::Cancel => {
                let status = self.status.as_str();
                let details = json!({"from": status, "to": ImportStatus::Cancelled.as_str()});
                let detail = format!("the import is {status} and cannot be cancelled any more");
                return Err(CodedRefusal::new(RefusalCode::InvalidTransition, detail, &details));
            }
            ImportAction::Undo(undo) => {
                return Ok((Self { undo: Some(undo.or_further(self.undo)), ..self }, undo.verb()));
            }
            ImportAction::Report(report) => report,
        };
        // Two nodes can work on the same import for a moment, when the leader changes. They do the
        // same, so the one that is further is right.
        if report.done < self.done || matches!(self.status, ImportStatus::Completed | ImportStatus::Failed) {
            return Ok((self, "progressed"));
        }
        let ImportReport { done, results, errors, warnings, took_ms, is_last, error } = *report;
        let (status, verb) = match (self.status, is_last, &error) {
            // The last report after a cancellation counts what was still in progress.
            (ImportStatus::Cancelled, ..) => (ImportStatus::Cancelled, "progressed"),
            (_, _, Some(_)) => (ImportStatus::Failed, "failed"),
            (_, true, None) => (ImportStatus::Completed, "completed"),
            (_, false, None) => (ImportStatus::Running, "progressed"),
        };
        let counts = results.all();
        Ok((Self { status, done, counts, results, errors, warnings, took_ms, error, ..self }, verb))
    }

    fn list_keys(&self) -> Vec<ListKey> {
        let open = self.status.is_open().then_some(Self::OPEN);
        let undoing = self.undo.as_ref().and_then(JobUndo::list_key);
        // The assignment of the columns may have been the mistake.
        let table = self.table.as_ref().filter(|_| self.undo.is_none());
        let header = table.and_then(|table| u128::from_str_radix(&table.header, 16).ok());
        [ListKey::ALL].into_iter().chain(open).chain(undoing).chain(header.map(Self::with_header)).collect()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn import(status: ImportStatus, done: u64) -> Import {
        Import {
            file_name: String::new(),
            bytes: 0,
            kind: "PRODUCTS".into(),
            format_name: String::new(),
            answers: ImportReading {
                encoding: "utf-8".into(),
                decimal: "point".into(),
                currency: None,
                unit: "major".into(),
                dates: None,
                time_zone: None,
                compare_at: None,
                markets: None,
                adds_settings: false,
                adds_costs: false,
            },
            table: None,
            update_prices: false,
            pictures: false,
            created_by: None,
            parts: String::new(),
            status,
            done,
            total: 9,
            counts: ImportCounts::default(),
            results: ImportResults::default(),
            errors: 0,
            warnings: 0,
            took_ms: 0,
            error: None,
            undo: None,
        }
    }

    fn reported(import: &Import, created: u64, is_last: bool, error: Option<&str>) -> (ImportStatus, u64, u64) {
        let products = ImportCounts { created, ..ImportCounts::default() };
        let results = ImportResults { products, ..ImportResults::default() };
        let error = error.map(str::to_owned);
        let report = ImportReport { done: created, results, errors: 0, warnings: 0, took_ms: 5, is_last, error };
        let (import, _) = import.clone().perform(ImportAction::Report(Box::new(report))).unwrap();
        (import.status, import.done, import.counts.created)
    }

    #[test]
    fn reports_only_lead_forward() {
        use ImportStatus::{Cancelled, Completed, Failed, Running, Waiting};
        for (status, done, created, is_last, error, expected) in [
            (Waiting, 0, 0, false, None, (Running, 0, 0)),
            (Running, 3, 5, false, None, (Running, 5, 5)),
            (Running, 3, 2, true, None, (Running, 3, 0)),
            (Running, 3, 9, true, None, (Completed, 9, 9)),
            (Running, 3, 3, false, Some("no file"), (Failed, 3, 3)),
            (Cancelled, 3, 5, false, None, (Cancelled, 5, 5)),
            (Completed, 3, 5, false, None, (Completed, 3, 0)),
        ] {
            assert_eq!(reported(&import(status, done), created, is_last, error), expected, "{status:?}");
        }
    }

    #[test]
    fn only_an_import_that_has_not_ended_can_be_cancelled() {
        for status in ImportStatus::ALL {
            let result = import(status, 1).perform(ImportAction::Cancel).map(|(import, _)| import.status);
            assert_eq!(result.ok(), status.is_open().then_some(ImportStatus::Cancelled), "{status:?}");
        }
    }
}
