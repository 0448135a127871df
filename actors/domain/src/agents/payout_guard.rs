//! Stops payouts after a restore, which brings back balances that were paid out since the backup.
//!
//! There is always exactly one such document. It is apart from the settings of agents, so that no
//! change of those can resume payouts.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use serde_json::json;

use crate::{
    document::{AUDIT_LEVEL, CodedRefusal, DocumentBody, DocumentKind, NoAction, RefusalCode},
    people::{AuditTopic, Permission},
};

/// Stops payouts after a restore from a backup.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(default, deny_unknown_fields)]
pub struct PayoutGuard {
    /// The history of the cluster in which payouts are allowed; null in a shop without agents.
    ///
    /// It is first stored with the settings of agents, so before any agent has money.
    #[schemars(pattern("^[0-9a-f]{32}$"))]
    pub lineage: Option<String>,
    /// The owner who has last resumed payouts.
    pub resumed_by: Option<String>,
    /// Which payouts were compared, and what was corrected.
    pub note: Option<String>,
}

impl PayoutGuard {
    pub fn allowing(lineage: u128) -> Self {
        Self { lineage: Some(format!("{lineage:032x}")), ..Self::default() }
    }

    /// Whether no withdrawal may be approved or sent in a cluster with this lineage.
    pub fn holds(&self, lineage: u128) -> bool {
        self.lineage.is_some() && self.lineage != Self::allowing(lineage).lineage
    }

    pub fn refusal() -> CodedRefusal {
        let detail = "the shop was restored from a backup: an owner must compare the payouts and resume them";
        CodedRefusal::new(RefusalCode::WithdrawalLocked, detail, &json!({"reason": "RESTORED"}))
    }
}

impl DocumentBody for PayoutGuard {
    const KIND: DocumentKind = DocumentKind {
        number: 75,
        name: "payout_guard",
        id_prefix: "pog_",
        event_prefix: "agent.payout_guard",
        event_verbs: &["changed"],
        read_permission: Permission::AgentsRead,
        audit_topic: AuditTopic::Money,
        level: AUDIT_LEVEL,
        additions: &[],
        personal_data: None,
    };
    type Action = NoAction;

    fn initial() -> Option<Self> {
        Some(Self::default())
    }
}
