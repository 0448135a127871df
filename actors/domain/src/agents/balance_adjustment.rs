//! A correction of an agent's balance by staff. A credit above the requester's allowance for wallets
//! moves no money until another person approves it.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use serde_json::json;

use super::agent::Agent;
use crate::{
    document::{AUDIT_LEVEL, CodedRefusal, DocumentBody, DocumentId, DocumentKind, ListKey, PersonalData, RefusalCode},
    json_text::money_object,
    money::Money,
    payments::{CreditReview, CreditStatus},
    people::{AuditTopic, Permission},
};

/// A correction of an agent's balance. It moves money when it is `APPROVED`.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct BalanceAdjustment {
    /// The agent whose money it is.
    pub agent_id: DocumentId<Agent>,
    /// Negative for a deduction, which cannot exceed `available`.
    #[serde(with = "money_object")]
    #[schemars(with = "Money")]
    pub amount: Money,
    /// The agent sees it in the statement.
    pub reason: String,
    pub status: CreditStatus,
    /// The id of the account, member of staff or key that requested it, or `shop`.
    pub requested_by: String,
    /// The person who approved or rejected it; null if it needed no approval.
    pub reviewed_by: Option<String>,
    /// The reason for the rejection.
    pub rejection: Option<String>,
}

impl DocumentBody for BalanceAdjustment {
    const KIND: DocumentKind = DocumentKind {
        number: 76,
        name: "balance_adjustment",
        id_prefix: "adj_",
        event_prefix: "agent.balance_adjustment",
        event_verbs: &["requested", "approved", "rejected"],
        read_permission: Permission::AgentsRead,
        audit_topic: AuditTopic::Money,
        level: AUDIT_LEVEL,
        additions: &[],
        personal_data: Some(&PersonalData { owners: "agent_id", texts: "reason rejection", ..PersonalData::EMPTY }),
    };
    type Action = CreditReview;

    fn creation_verb(&self) -> &'static str {
        if self.status == CreditStatus::Approved { "approved" } else { "requested" }
    }

    fn perform(self, review: CreditReview) -> Result<(Self, &'static str), CodedRefusal> {
        if self.status != CreditStatus::Requested {
            let detail = format!("the credit has the status {} already", self.status.as_str());
            return Err(CodedRefusal::new(RefusalCode::InvalidTransition, detail, &json!({"from": self.status})));
        }
        Ok(match review {
            CreditReview::Approve { by } => {
                (Self { status: CreditStatus::Approved, reviewed_by: Some(by), ..self }, "approved")
            }
            CreditReview::Reject { by, reason } => {
                let (reviewed_by, rejection) = (Some(by), Some(reason));
                (Self { status: CreditStatus::Rejected, reviewed_by, rejection, ..self }, "rejected")
            }
        })
    }

    fn list_keys(&self) -> Vec<ListKey> {
        vec![ListKey::ALL, self.status.list()]
    }
}
