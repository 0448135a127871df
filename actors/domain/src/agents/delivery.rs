//! A sale that an agent delivers from the agent's own stock. It moves no money.
//!
//! ```text
//! RESERVED ─▶ SHIPPED | CANCELLED
//! ```
//!
//! Invariant: a delivery leaves `RESERVED` once, in the transaction that moves its units.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use serde_json::json;

use super::{agent::Agent, stock_request::AgentDeliveryStep};
use crate::{
    address::Address,
    document::{AUDIT_LEVEL, CodedRefusal, DocumentBody, DocumentId, DocumentKind, ListKey, PersonalData, RefusalCode},
    id::{PrefixedId, SkuId, as_text},
    people::{AuditTopic, Permission},
};

const BY_AGENT: u8 = 1;
const OPEN: u8 = 2;
/// The first of the lists of one agent and one status.
const BY_AGENT_AND_STATUS: u8 = 3;

/// The numbers are stored in list keys: append only.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "SCREAMING_SNAKE_CASE")]
#[schemars(inline, description = "")]
pub enum AgentDeliveryStatus {
    Reserved,
    Shipped,
    Cancelled,
}

impl AgentDeliveryStatus {
    pub const ALL: [Self; 3] = [Self::Reserved, Self::Shipped, Self::Cancelled];

    /// Returns the name that the API uses.
    pub fn as_str(self) -> &'static str {
        match self {
            Self::Reserved => "RESERVED",
            Self::Shipped => "SHIPPED",
            Self::Cancelled => "CANCELLED",
        }
    }
}

/// Code and name are those at the time of the delivery.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct AgentDeliveryLine {
    #[serde(with = "as_text")]
    #[schemars(with = "SkuId")]
    pub sku_id: SkuId,
    pub sku_code: String,
    pub name: String,
    pub quantity: u32,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct AgentDeliveryUnits {
    #[serde(with = "as_text")]
    #[schemars(with = "SkuId")]
    pub sku_id: SkuId,
    pub quantity: u32,
}

/// A sale that an agent delivers from the agent's own stock. It moves no money.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct AgentDelivery {
    /// The agent who delivers.
    pub agent_id: DocumentId<Agent>,
    pub status: AgentDeliveryStatus,
    pub lines: Vec<AgentDeliveryLine>,
    /// The stock behind the lines: bundles as their components, and no uncounted goods.
    pub units: Vec<AgentDeliveryUnits>,
    pub recipient: Option<Address>,
    pub carrier: Option<String>,
    pub tracking_no: Option<String>,
    pub note: String,
}

impl AgentDelivery {
    /// The deliveries of all agents that hold units.
    pub const OPEN: ListKey = ListKey { list: OPEN, value: 0 };

    pub fn of_agent(agent: DocumentId<Agent>, status: Option<AgentDeliveryStatus>) -> ListKey {
        ListKey { list: status.map_or(BY_AGENT, |status| BY_AGENT_AND_STATUS + status as u8), value: agent.uid().0 }
    }
}

impl DocumentBody for AgentDelivery {
    const KIND: DocumentKind = DocumentKind {
        number: 69,
        name: "agent_delivery",
        id_prefix: "adl_",
        event_prefix: "agent.delivery",
        event_verbs: &["reserved", "shipped", "cancelled"],
        read_permission: Permission::AgentsRead,
        audit_topic: AuditTopic::Stock,
        level: AUDIT_LEVEL,
        additions: &[],
        personal_data: Some(&PersonalData {
            owners: "agent_id",
            texts: "note",
            addresses: "recipient",
            ..PersonalData::EMPTY
        }),
    };
    // The feed cannot mask an address for clients that may not see contact data.
    const SECRETS: &'static [&'static str] = &["recipient"];
    type Action = AgentDeliveryStep;

    fn creation_verb(&self) -> &'static str {
        "reserved"
    }

    fn perform(self, step: AgentDeliveryStep) -> Result<(Self, &'static str), CodedRefusal> {
        if self.status != AgentDeliveryStatus::Reserved {
            let detail = format!("the delivery has the status {} and holds no units", self.status.as_str());
            return Err(CodedRefusal::new(RefusalCode::InvalidTransition, detail, &json!({"from": self.status})));
        }
        Ok(match step {
            AgentDeliveryStep::Ship { carrier, tracking_no } => {
                let (carrier, tracking_no) = (carrier.or(self.carrier), tracking_no.or(self.tracking_no));
                (Self { status: AgentDeliveryStatus::Shipped, carrier, tracking_no, ..self }, "shipped")
            }
            AgentDeliveryStep::Cancel => (Self { status: AgentDeliveryStatus::Cancelled, ..self }, "cancelled"),
        })
    }

    fn list_keys(&self) -> Vec<ListKey> {
        let mut keys = vec![Self::of_agent(self.agent_id, None), Self::of_agent(self.agent_id, Some(self.status))];
        keys.extend((self.status == AgentDeliveryStatus::Reserved).then_some(Self::OPEN));
        keys
    }
}
