//! A change of many products, which the leader makes in steps.
//!
//! The products are selected once, and their ids are stored in [`ImportPart`]s. A step changes the next
//! ones and records them here in the same transaction, so none is changed twice or left out.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};

use super::{import_part::ImportPart, job_undo::JobUndo, product::Product, product_edit::ProductEdit};
use crate::{
    document::{AUDIT_LEVEL, CodedRefusal, DocumentBody, DocumentId, DocumentKind, ListKey, TERMS_LEVEL},
    id::Uid,
    people::{AuditTopic, Permission},
    time::{DAY_MS, Timestamp},
};

/// Maximum number of selected products. One log entry has the ids of all.
pub const BULK_PRODUCTS_MAX: usize = 50_000;
/// Number of ids in each part.
const PART_IDS: usize = 2_000;
/// Time after which the parts are removed.
const PARTS_LIFETIME_MS: i64 = 30 * DAY_MS;
/// Size of the failures as JSON from which further ones are only in their parts.
const FAILURES_BYTES_MAX: usize = 36 * 1_024;

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "UPPERCASE")]
#[schemars(inline)]
pub enum BulkStatus {
    Running,
    Completed,
    Cancelled,
    Failed,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct BulkFailure {
    pub product_id: DocumentId<Product>,
    pub title: String,
    /// `SALE_NOT_LOWER`, `SALE_ENDED`, `OTHER_CURRENCY`, `PRICE_OUT_OF_RANGE`, or the code of an
    /// error.
    pub code: String,
    pub message: String,
}

impl BulkFailure {
    /// Its code is the reason of the refusal, if that has one.
    pub fn new(product: Uid, title: String, refusal: CodedRefusal) -> Self {
        let details: Value = serde_json::from_str(&refusal.details).unwrap_or_default();
        let code = details["reason"].as_str().map_or(refusal.code, str::to_owned);
        Self { product_id: product.into(), title, code, message: refusal.detail }
    }

    /// Returns the part that keeps the failure at a position. Its owner is the id of the bulk change.
    pub fn part(&self, bulk: Uid, position: usize, now_ms: i64) -> ImportPart {
        ImportPart {
            owner: bulk.to_string(),
            number: position as u64,
            data: json!(self).to_string(),
            expires_at: Timestamp::clamped(now_ms.saturating_add(PARTS_LIFETIME_MS)),
        }
    }
}

#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct BulkResults {
    /// The number of products that were changed.
    pub changed: usize,
    /// The number of products that were as requested already.
    pub unchanged: usize,
    /// The number of products that cannot be changed. Nothing of them was changed.
    pub failed: usize,
    /// The first of those, usually about 150.
    pub failures: Vec<BulkFailure>,
}

impl BulkResults {
    pub fn done(&self) -> usize {
        self.changed + self.unchanged + self.failed
    }

    pub fn add_failure(&mut self, failure: BulkFailure) {
        // Once a failure is left out, all later ones are.
        if self.failures.len() == self.failed && json!(self.failures).to_string().len() < FAILURES_BYTES_MAX {
            self.failures.push(failure);
        }
        self.failed += 1;
    }
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct BulkChange {
    /// What happens to each product.
    pub change: ProductEdit,
    pub status: BulkStatus,
    /// The number of selected products.
    pub total: usize,
    /// Their sum is the number of products that are done.
    pub results: BulkResults,
    /// Why it has `FAILED` as a whole.
    pub error: Option<String>,
    /// [`ImportPart::owner`] of the selection.
    pub parts: String,
    /// The progress of taking it back. Absent unless that was requested.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub undo: Option<JobUndo>,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum BulkAction {
    /// Has the results after the next step. A request has empty ones: the leader makes the step.
    Advance(BulkResults),
    Cancel,
    Fail(String),
    Undo(JobUndo),
}

impl BulkChange {
    /// The list of those that are running.
    pub const RUNNING: ListKey = ListKey { list: 1, value: 0 };

    /// Returns a new change, and the parts with its products. No other parts may have this `owner`.
    pub fn new(change: ProductEdit, products: &[Uid], owner: Uid, now_ms: i64) -> (Self, Vec<ImportPart>) {
        let part = |(number, ids): (u64, &[Uid])| ImportPart {
            owner: owner.to_string(),
            number,
            data: ids.iter().map(Uid::to_string).collect::<Vec<_>>().join(" "),
            expires_at: Timestamp::clamped(now_ms.saturating_add(PARTS_LIFETIME_MS)),
        };
        let (status, total, results) = (BulkStatus::Running, products.len(), BulkResults::default());
        let bulk = Self { change, status, total, results, error: None, parts: owner.to_string(), undo: None };
        (bulk, (0..).zip(products.chunks(PART_IDS)).map(part).collect())
    }

    /// Returns the number of the part with the next product.
    pub fn next_part(&self) -> u64 {
        (self.results.done() / PART_IDS) as u64
    }

    /// Returns the products in that part which are not done.
    pub fn remaining<'a>(&self, part: &'a ImportPart) -> impl Iterator<Item = Uid> + use<'a> {
        part.data.split(' ').skip(self.results.done() % PART_IDS).map_while(|id| id.parse().ok())
    }
}

impl DocumentBody for BulkChange {
    const KIND: DocumentKind = DocumentKind {
        number: 88,
        name: "bulk_change",
        id_prefix: "blk_",
        event_prefix: "catalog.bulk_change",
        event_verbs: &["created", "progressed", "completed", "cancelled", "failed", "undone"],
        read_permission: Permission::CatalogRead,
        audit_topic: AuditTopic::Catalog,
        level: AUDIT_LEVEL,
        additions: &[("change/manufacturer_id", TERMS_LEVEL), ("undo", TERMS_LEVEL)],
        personal_data: None,
    };
    const SECRETS: &'static [&'static str] = &["parts"];
    type Action = BulkAction;

    fn perform(self, action: BulkAction) -> Result<(Self, &'static str), CodedRefusal> {
        Ok(match action {
            BulkAction::Undo(undo) => (Self { undo: Some(undo.or_further(self.undo)), ..self }, undo.verb()),
            _ if self.status != BulkStatus::Running => (self, "progressed"),
            BulkAction::Advance(results) if results.done() < self.total => (Self { results, ..self }, "progressed"),
            BulkAction::Advance(results) => (Self { results, status: BulkStatus::Completed, ..self }, "completed"),
            BulkAction::Cancel => (Self { status: BulkStatus::Cancelled, ..self }, "cancelled"),
            BulkAction::Fail(error) => (Self { status: BulkStatus::Failed, error: Some(error), ..self }, "failed"),
        })
    }

    fn list_keys(&self) -> Vec<ListKey> {
        let running = (self.status == BulkStatus::Running).then_some(Self::RUNNING);
        [ListKey::ALL].into_iter().chain(running).chain(self.undo.as_ref().and_then(JobUndo::list_key)).collect()
    }
}
