//! An agent: an account that invites buyers and other agents.
//!
//! Agents form a tree of any depth. They are never removed, because orders and the ledger name them.
//! An applicant has no team, and remains a buyer of the parent until staff approve the application.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use serde_json::json;

use crate::{
    document::{AUDIT_LEVEL, CodedRefusal, DocumentBody, DocumentId, DocumentKind, ListKey, PersonalData, RefusalCode},
    id::{AccountId, PrefixedId, Uid, as_text},
    people::{AuditTopic, Permission},
};

/// Maximum number of agents above one that is moved. The move holds them all.
pub const ANCESTORS_MAX: usize = 1_000;

/// Crockford's Base32, which has no letters that look like digits.
const CODE_ALPHABET: &[u8; 32] = b"0123456789ABCDEFGHJKMNPQRSTVWXYZ";
const INVITE_CODE_CHARS: usize = 10;

const BY_PARENT: u8 = 1;
const BY_TEAM: u8 = 2;
const BY_STATUS: u8 = 3;
const BY_TIER: u8 = 4;

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "UPPERCASE")]
#[schemars(inline)]
pub enum AgentStatus {
    Applied,
    /// The customer may apply again.
    Rejected,
    Active,
    /// Earns nothing, invites nobody and buys without a tier, but keeps team, buyers and money.
    Inactive,
}

impl AgentStatus {
    pub fn as_str(self) -> &'static str {
        match self {
            Self::Applied => "APPLIED",
            Self::Rejected => "REJECTED",
            Self::Active => "ACTIVE",
            Self::Inactive => "INACTIVE",
        }
    }
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct Agent {
    /// The agent's account.
    #[serde(with = "as_text")]
    #[schemars(with = "AccountId")]
    pub customer_id: AccountId,
    pub name: String,
    /// Any code. Price lists, promotions and commission rates can name it.
    pub tier: Option<String>,
    /// The agent directly above; null at the top.
    pub parent_id: Option<DocumentId<Agent>>,
    /// `APPLIED` and `REJECTED` are applications. An `INACTIVE` agent earns nothing on new orders.
    pub status: AgentStatus,
    /// Valid while the agent is active.
    pub invite_code: String,
    /// The applicant's message to the shop.
    pub application: String,
    /// Who has last changed or moved the agent. Empty for the agent itself.
    pub changed_by: String,
    /// The reason of the last change. The agent itself sees only that of a rejection.
    pub reason: String,
}

/// A change by staff. `None` leaves a field unchanged, and an empty tier removes it.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct AgentEdit {
    pub name: Option<String>,
    pub tier: Option<String>,
    pub status: Option<AgentStatus>,
    pub by: String,
    pub reason: String,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum AgentAction {
    Edit(AgentEdit),
    /// Moves the agent with the whole team.
    Move {
        parent_id: Option<DocumentId<Agent>>,
        by: String,
        reason: String,
    },
    RotateCode {
        invite_code: String,
    },
    ApplyAgain {
        name: String,
        application: String,
        by: String,
        parent_id: Option<DocumentId<Agent>>,
    },
}

impl Agent {
    /// The first and the last key of the lists of tiers.
    pub const TIERS: [ListKey; 2] = [ListKey { list: BY_TIER, value: 0 }, ListKey { list: BY_TIER, value: u128::MAX }];

    /// Whether the agent earns commissions, buys at the tier's prices and can invite.
    pub fn is_active(&self) -> bool {
        self.status == AgentStatus::Active
    }

    /// Whether staff have accepted the agent, who may have been deactivated since.
    pub fn is_approved(&self) -> bool {
        matches!(self.status, AgentStatus::Active | AgentStatus::Inactive)
    }

    /// Returns the `referrer_id` of the agent's customer.
    pub fn referrer(&self) -> Option<DocumentId<Self>> {
        self.parent_id.filter(|_| !self.is_approved())
    }

    /// Returns the list of the agents and applicants directly below `parent_id`.
    pub fn below(parent_id: Option<DocumentId<Self>>) -> ListKey {
        ListKey { list: BY_PARENT, value: parent_id.map_or(0, |parent| parent.uid().0) }
    }

    /// Returns the list of the approved agents directly below `parent_id`.
    pub fn team_of(parent_id: DocumentId<Self>) -> ListKey {
        ListKey { list: BY_TEAM, value: parent_id.uid().0 }
    }

    pub fn with_status(status: AgentStatus) -> ListKey {
        ListKey { list: BY_STATUS, value: Uid::hash_of(status.as_str().as_bytes()).0 }
    }

    pub fn in_tier(tier: &str) -> ListKey {
        ListKey { list: BY_TIER, value: Uid::hash_of(tier.as_bytes()).0 }
    }

    /// Returns an invite code with 50 random bits.
    pub fn new_code(random: &[u8; 32]) -> String {
        random[..INVITE_CODE_CHARS].iter().map(|byte| char::from(CODE_ALPHABET[usize::from(byte % 32)])).collect()
    }

    /// Returns the stored form of a code that somebody has typed.
    pub fn normal_code(typed: &str) -> String {
        let meant = |typed: char| match typed.to_ascii_uppercase() {
            'O' => '0',
            'I' | 'L' => '1',
            other => other,
        };
        typed.chars().filter(|typed| !typed.is_whitespace() && *typed != '-').map(meant).collect()
    }

    fn edit(mut self, edit: AgentEdit) -> Result<(Self, &'static str), CodedRefusal> {
        use AgentStatus::{Active, Applied, Inactive, Rejected};
        let status = edit.status.unwrap_or(self.status);
        let verb = match (self.status, status) {
            (from, to) if from == to => "changed",
            (Applied | Rejected, Active) => "approved",
            (Applied, Rejected) => "rejected",
            (Inactive, Active) => "activated",
            (Active, Inactive) => "deactivated",
            _ => return Err(self.cannot_become(status)),
        };
        // The applicant must still see why the application was rejected.
        if status != self.status || status != Rejected || !edit.reason.is_empty() {
            self.reason = edit.reason;
        }
        let tier = edit.tier.or(self.tier).filter(|tier| !tier.is_empty());
        Ok((Self { name: edit.name.unwrap_or(self.name), tier, status, changed_by: edit.by, ..self }, verb))
    }

    fn cannot_become(&self, status: AgentStatus) -> CodedRefusal {
        let (from, to) = (self.status.as_str(), status.as_str());
        let detail = match (self.status, status) {
            (AgentStatus::Applied, AgentStatus::Applied) => {
                "the customer has applied already: wait for the shop's decision, which GET /me/agent shows".to_owned()
            }
            (AgentStatus::Active, AgentStatus::Applied) => {
                "the customer is an agent already, and needs no application".to_owned()
            }
            (AgentStatus::Inactive, AgentStatus::Applied) => {
                "the customer is an inactive agent: ask the shop to activate the agent".to_owned()
            }
            _ => format!("the agent is {from}, and cannot become {to}"),
        };
        CodedRefusal::new(RefusalCode::InvalidTransition, detail, &json!({"from": from, "to": to}))
    }
}

impl DocumentBody for Agent {
    const KIND: DocumentKind = DocumentKind {
        number: 60,
        name: "agent",
        id_prefix: "agt_",
        event_prefix: "agent.agent",
        event_verbs: &[
            "created",
            "applied",
            "approved",
            "rejected",
            "activated",
            "deactivated",
            "changed",
            "moved",
            "code_rotated",
        ],
        read_permission: Permission::AgentsRead,
        audit_topic: AuditTopic::Customers,
        level: AUDIT_LEVEL,
        additions: &[],
        personal_data: Some(&PersonalData {
            owners: "customer_id",
            texts: "name application reason",
            ..PersonalData::EMPTY
        }),
    };
    type Action = AgentAction;

    fn creation_verb(&self) -> &'static str {
        if self.status == AgentStatus::Applied { "applied" } else { "created" }
    }

    fn perform(self, action: AgentAction) -> Result<(Self, &'static str), CodedRefusal> {
        match action {
            AgentAction::Edit(edit) => self.edit(edit),
            AgentAction::Move { parent_id, by, reason } => {
                let reason = if self.status == AgentStatus::Rejected { self.reason } else { reason };
                Ok((Self { parent_id, changed_by: by, reason, ..self }, "moved"))
            }
            AgentAction::RotateCode { invite_code } => Ok((Self { invite_code, ..self }, "code_rotated")),
            AgentAction::ApplyAgain { .. } if self.status != AgentStatus::Rejected => {
                Err(self.cannot_become(AgentStatus::Applied))
            }
            AgentAction::ApplyAgain { name, application, by, parent_id } => {
                let (status, reason) = (AgentStatus::Applied, String::new());
                Ok((Self { name, parent_id, status, application, changed_by: by, reason, ..self }, "applied"))
            }
        }
    }

    fn list_keys(&self) -> Vec<ListKey> {
        let team = self.parent_id.filter(|_| self.is_approved()).map(Self::team_of);
        let keys = [ListKey::ALL, Self::below(self.parent_id), Self::with_status(self.status)];
        keys.into_iter().chain(team).chain(self.tier.as_deref().map(Self::in_tier)).collect()
    }

    fn code(&self) -> Option<&str> {
        Some(&self.invite_code)
    }

    // The parent is not among the `references`, which would limit the tree to ten levels.
}

#[cfg(test)]
mod tests {
    use super::*;

    // OriginProtocol/origin#4277: some codes were one character short.
    #[test]
    fn every_code_has_ten_characters_and_is_its_own_normal_form() {
        for byte in 0..=u8::MAX {
            let code = Agent::new_code(&[byte; 32]);
            assert_eq!((code.len(), Agent::normal_code(&code.to_lowercase())), (10, code.clone()));
        }
        assert_eq!(Agent::normal_code(" oil7k-9zq2m\n"), "0117K9ZQ2M");
    }
}
