//! A credit to a wallet that waits for approval. It moves no money until then.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use serde_json::json;

use crate::{
    document::{AUDIT_LEVEL, CodedRefusal, DocumentBody, DocumentKind, ListKey, PersonalData, RefusalCode},
    id::{AccountId, as_text},
    json_text::money_object,
    money::Money,
    people::{AuditTopic, Permission},
};

const BY_STATUS: u8 = 1;

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "SCREAMING_SNAKE_CASE")]
#[schemars(inline)]
pub enum CreditStatus {
    Requested = 0,
    Approved = 1,
    Rejected = 2,
}

impl CreditStatus {
    pub const ALL: [Self; 3] = [Self::Requested, Self::Approved, Self::Rejected];

    /// Returns the name that the API uses.
    pub fn as_str(self) -> &'static str {
        match self {
            Self::Requested => "REQUESTED",
            Self::Approved => "APPROVED",
            Self::Rejected => "REJECTED",
        }
    }

    pub fn list(self) -> ListKey {
        ListKey { list: BY_STATUS, value: self as u128 }
    }
}

/// A credit to a wallet that needs the approval of a second person.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct WalletCredit {
    #[serde(with = "as_text")]
    #[schemars(with = "AccountId")]
    pub account_id: AccountId,
    #[serde(with = "money_object")]
    #[schemars(with = "Money")]
    pub amount: Money,
    pub reason: String,
    pub status: CreditStatus,
    /// The member of staff or the key.
    pub requested_by: String,
    /// Who has approved or rejected it; null until then.
    pub reviewed_by: Option<String>,
    /// The reason for the rejection.
    pub rejection: Option<String>,
}

/// Only the flow of credits may perform these actions, because it also moves the money.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum CreditReview {
    Approve { by: String },
    Reject { by: String, reason: String },
}

impl WalletCredit {
    /// Whether the credit waits for approval, and this person has requested it.
    pub fn is_requested_by(&self, person: &str) -> bool {
        self.status == CreditStatus::Requested && self.requested_by == person
    }
}

impl DocumentBody for WalletCredit {
    const KIND: DocumentKind = DocumentKind {
        number: 46,
        name: "wallet_credit",
        id_prefix: "wcr_",
        event_prefix: "wallet.credit",
        event_verbs: &["requested", "approved", "rejected"],
        read_permission: Permission::CustomersRead,
        audit_topic: AuditTopic::Money,
        level: AUDIT_LEVEL,
        additions: &[],
        personal_data: Some(&PersonalData { owners: "account_id", texts: "reason rejection", ..PersonalData::EMPTY }),
    };
    type Action = CreditReview;

    fn creation_verb(&self) -> &'static str {
        "requested"
    }

    fn perform(self, review: CreditReview) -> Result<(Self, &'static str), CodedRefusal> {
        use CreditStatus::{Approved, Rejected, Requested};
        Ok(match (self.status, review) {
            (Requested, CreditReview::Approve { by }) => {
                (Self { status: Approved, reviewed_by: Some(by), ..self }, "approved")
            }
            (Requested, CreditReview::Reject { by, reason }) => {
                (Self { status: Rejected, reviewed_by: Some(by), rejection: Some(reason), ..self }, "rejected")
            }
            (status, CreditReview::Approve { .. } | CreditReview::Reject { .. }) => {
                let detail = format!("the credit has the status {} already", status.as_str());
                return Err(CodedRefusal::new(RefusalCode::InvalidTransition, detail, &json!({"from": status})));
            }
        })
    }

    fn list_keys(&self) -> Vec<ListKey> {
        vec![ListKey::ALL, self.status.list()]
    }
}
