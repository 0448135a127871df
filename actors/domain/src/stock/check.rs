//! A stock check: its result, and the repair of the differences that it has found.
//!
//! Invariant: a repair is approved once, and not by the person who requested it.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use serde_json::json;

use crate::{
    document::{CodedRefusal, DocumentBody, DocumentKind, FULFILMENT_LEVEL, ListKey, RefusalCode},
    id::{SkuId, as_text},
    json_text::is_default,
    people::{AuditTopic, Permission},
    sku::LocationId,
};

/// The numbers are stored in list keys: append only.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "SCREAMING_SNAKE_CASE")]
#[schemars(inline, description = "")]
pub enum CheckStatus {
    #[default]
    Running,
    Matched,
    Differences,
    /// Some rows could not be read.
    Failed,
    RepairRequested,
    Repaired,
}

impl CheckStatus {
    pub fn list(self) -> ListKey {
        ListKey { list: 1, value: self as u128 }
    }
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "snake_case")]
#[schemars(inline)]
pub enum StockFigure {
    OnHand,
    Reserved,
    Safety,
    Damaged,
    Incoming,
    InTransit,
    Received,
    Adjusted,
    Shipped,
    /// The number of movements.
    Movements,
}

/// The records from which a figure was recalculated.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "SCREAMING_SNAKE_CASE")]
#[schemars(inline)]
pub enum FigureSource {
    Movements,
    /// Orders, reservations and transfers; for an agent, open deliveries.
    Holders,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct StockDifference {
    #[serde(with = "as_text")]
    #[schemars(with = "SkuId")]
    pub sku_id: SkuId,
    /// Empty if the SKU has no row.
    pub sku_code: String,
    /// Null for a figure of the whole SKU.
    pub location_id: Option<LocationId>,
    /// The figure that differs.
    pub figure: StockFigure,
    /// `HOLDERS` are orders, reservations and transfers, or an agent's open deliveries.
    pub source: FigureSource,
    /// The value that the shop uses.
    pub live: i64,
    /// The value that follows from `source`.
    pub expected: i64,
    /// Whether an approved repair corrects it.
    pub repairable: bool,
    /// Only for a difference in the stock of this agent.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(with = "Option<crate::document::DocumentId<crate::agents::Agent>>")]
    pub agent_id: Option<String>,
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
#[schemars(inline)]
pub struct CheckedCounts {
    /// The number that were read.
    pub skus: u64,
    /// The number that were read.
    pub movements: u64,
    /// The number that were read.
    pub orders: u64,
    /// The number that were read.
    pub reservations: u64,
    /// The number that were read.
    pub transfers: u64,
    /// SKUs that are older than the change feed, so that their movements cannot be added up.
    pub skus_without_history: u64,
    /// The number of agents' stocks that were read; absent if 0.
    #[serde(default, skip_serializing_if = "is_default")]
    pub agent_stocks: u64,
    /// The number of agents' movements that were read; absent if 0.
    #[serde(default, skip_serializing_if = "is_default")]
    pub agent_movements: u64,
    /// The number of agents' open deliveries that were read; absent if 0.
    #[serde(default, skip_serializing_if = "is_default")]
    pub agent_deliveries: u64,
}

#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[schemars(inline)]
pub struct CheckResult {
    /// The log index of the checked state; null while it runs.
    pub as_of_index: Option<u64>,
    /// The extent of the check.
    pub checked: CheckedCounts,
    /// The number of all differences.
    pub diff_count: u64,
    /// The first 100 differences.
    pub diffs: Vec<StockDifference>,
    /// The number of repairs in the checked state. A later one makes the result outdated.
    pub earlier_repairs: u64,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
#[schemars(inline)]
pub struct StockRepair {
    pub note: String,
    /// A member of staff or a key.
    pub requested_by: String,
    /// A member of staff or a key.
    pub approved_by: Option<String>,
}

#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct StockCheck {
    pub status: CheckStatus,
    /// A member of staff or a key.
    pub started_by: String,
    #[serde(flatten)]
    pub result: CheckResult,
    /// Null until one is requested.
    pub repair: Option<StockRepair>,
}

#[derive(Clone, Debug, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum CheckAction {
    Finish(CheckResult),
    Fail,
    RequestRepair {
        by: String,
        note: String,
    },
    ApproveRepair {
        by: String,
        #[serde(default, skip_serializing_if = "std::ops::Not::not")]
        may_approve_own: bool,
    },
}

impl StockCheck {
    /// The checks that have a result.
    pub const FINISHED: ListKey = ListKey { list: 2, value: 0 };

    pub fn repairable(&self) -> impl Iterator<Item = &StockDifference> {
        self.result.diffs.iter().filter(|difference| difference.repairable)
    }

    /// Returns whether a repair that this person has requested waits for approval.
    pub fn is_requested_by(&self, person: &str) -> bool {
        self.repair.as_ref().is_some_and(|repair| repair.approved_by.is_none() && repair.requested_by == person)
    }

    fn refusal(&self) -> CodedRefusal {
        let detail = match self.status {
            CheckStatus::Running => "the check is still running: wait for its result",
            CheckStatus::Failed => "the check has failed: start a new one",
            CheckStatus::Differences if self.repairable().next().is_some() => "request the repair first",
            CheckStatus::Matched | CheckStatus::Differences => "the check has found nothing that can be repaired",
            CheckStatus::RepairRequested => "the repair has been requested: another person must approve it",
            CheckStatus::Repaired => "the differences have already been repaired",
        };
        CodedRefusal::new(RefusalCode::InvalidTransition, detail, &json!({"status": self.status}))
    }
}

impl DocumentBody for StockCheck {
    const KIND: DocumentKind = DocumentKind {
        number: 40,
        name: "stock_check",
        id_prefix: "sck_",
        event_prefix: "inventory.check",
        event_verbs: &["created", "finished", "failed", "repair_requested", "repaired"],
        read_permission: Permission::StockRead,
        audit_topic: AuditTopic::Stock,
        level: FULFILMENT_LEVEL,
        additions: &[],
        personal_data: None,
    };
    type Action = CheckAction;

    fn perform(self, action: CheckAction) -> Result<(Self, &'static str), CodedRefusal> {
        use CheckStatus::{Differences, Failed, Matched, RepairRequested, Repaired, Running};
        Ok(match (self.status, action) {
            (Running, CheckAction::Finish(result)) => {
                let status = if result.diff_count == 0 { Matched } else { Differences };
                (Self { status, result, ..self }, "finished")
            }
            (Running, CheckAction::Fail) => (Self { status: Failed, ..self }, "failed"),
            (Differences, CheckAction::RequestRepair { by, note }) if self.repairable().next().is_some() => {
                let repair = Some(StockRepair { note, requested_by: by, approved_by: None });
                (Self { status: RepairRequested, repair, ..self }, "repair_requested")
            }
            (RepairRequested, CheckAction::ApproveRepair { by, may_approve_own })
                if may_approve_own || !self.is_requested_by(&by) =>
            {
                let repair = self.repair.map(|repair| StockRepair { approved_by: Some(by), ..repair });
                (Self { status: Repaired, repair, ..self }, "repaired")
            }
            (
                _,
                CheckAction::Finish(_)
                | CheckAction::Fail
                | CheckAction::RequestRepair { .. }
                | CheckAction::ApproveRepair { .. },
            ) => return Err(self.refusal()),
        })
    }

    fn list_keys(&self) -> Vec<ListKey> {
        let finished = self.result.as_of_index.map(|_| Self::FINISHED);
        [ListKey::ALL, self.status.list()].into_iter().chain(finished).collect()
    }
}
