//! The units of a SKU that an agent has, and the movements that have led to them.
//!
//! Invariant: `reserved ≤ on_hand`, and each change is written together with one movement.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use serde_json::json;

use super::agent::Agent;
use crate::{
    document::{
        AUDIT_LEVEL, CodedRefusal, DocumentBody, DocumentId, DocumentKind, ListKey, NoAction, PersonalData, RefusalCode,
    },
    id::{OrderId, PrefixedId, SkuId, Uid, as_text},
    json_text::optional_id,
    people::{AuditTopic, Permission},
};

const BY_AGENT: u8 = 1;
const BY_STOCK: u8 = 2;

/// The units of one SKU that an agent has.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct AgentStock {
    /// The agent who owns the units.
    pub agent_id: DocumentId<Agent>,
    #[serde(with = "as_text")]
    #[schemars(with = "SkuId")]
    pub sku_id: SkuId,
    /// Includes reserved units.
    pub on_hand: i64,
    /// Units in deliveries that are neither shipped nor cancelled.
    pub reserved: i64,
    /// The number of its movements.
    pub movement_count: i64,
    /// The movement that has led to these figures.
    ///
    /// `None` only before the document is stored.
    #[schemars(with = "DocumentId<AgentMovement>")]
    pub last_movement_id: Option<DocumentId<AgentMovement>>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "SCREAMING_SNAKE_CASE")]
#[schemars(inline)]
pub enum AgentMoveKind {
    Restocked,
    /// The units go back to the shop.
    Returned,
    /// The case of a return has ended, and the agent keeps the units.
    ReturnCancelled,
    /// The units were refunded without a return, such as broken ones.
    Refunded,
    Reserved,
    Released,
    Shipped,
    Counted,
}

impl AgentMoveKind {
    pub const ALL: [Self; 8] = [
        Self::Restocked,
        Self::Returned,
        Self::ReturnCancelled,
        Self::Refunded,
        Self::Reserved,
        Self::Released,
        Self::Shipped,
        Self::Counted,
    ];

    /// Returns the name that the API uses.
    pub fn as_str(self) -> &'static str {
        match self {
            Self::Restocked => "RESTOCKED",
            Self::Returned => "RETURNED",
            Self::ReturnCancelled => "RETURN_CANCELLED",
            Self::Refunded => "REFUNDED",
            Self::Reserved => "RESERVED",
            Self::Released => "RELEASED",
            Self::Shipped => "SHIPPED",
            Self::Counted => "COUNTED",
        }
    }
}

/// The kind and the origin of the movements of one request.
#[derive(Clone, Debug)]
pub struct AgentMoveCause {
    pub kind: AgentMoveKind,
    pub order: Option<OrderId>,
    /// The id of a delivery, as text.
    pub delivery: Option<String>,
    pub reason: String,
    pub by: String,
}

/// One change of an agent's stock. It is never changed or removed.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct AgentMovement {
    /// The agent who owns the units.
    pub agent_id: DocumentId<Agent>,
    #[serde(with = "as_text")]
    #[schemars(with = "SkuId")]
    pub sku_id: SkuId,
    #[serde(rename = "type")]
    pub kind: AgentMoveKind,
    /// The change, in units.
    pub on_hand_delta: i64,
    /// The change, in units.
    pub reserved_delta: i64,
    /// The units after the change.
    pub on_hand_after: i64,
    /// The units after the change.
    pub reserved_after: i64,
    /// The restock, or the order that replaces its goods; otherwise null.
    #[serde(with = "optional_id")]
    #[schemars(with = "Option<OrderId>")]
    pub order_id: Option<OrderId>,
    /// The agent's delivery; otherwise null.
    #[schemars(with = "Option<DocumentId<super::AgentDelivery>>")]
    pub delivery_id: Option<String>,
    pub reason: String,
    /// The id of a member of staff, a key or an account, or `shop`, `provider` or `timer`.
    pub created_by: String,
}

impl AgentStock {
    pub fn empty(agent_id: DocumentId<Agent>, sku_id: SkuId) -> Self {
        Self { agent_id, sku_id, on_hand: 0, reserved: 0, movement_count: 0, last_movement_id: None }
    }

    /// Returns the id of the document. The ids of one agent sort like those of their SKUs.
    pub fn id_of(agent: DocumentId<Agent>, sku: SkuId) -> Uid {
        Uid(Uid::hash_of(format!("agent_stock:{agent}").as_bytes()).0.wrapping_add(sku.0.0))
    }

    /// Returns the key that lists the stock of an agent, and also its movements: all, or of one SKU.
    pub fn list(agent: DocumentId<Agent>, sku: Option<SkuId>) -> ListKey {
        match sku {
            None => ListKey { list: BY_AGENT, value: agent.uid().0 },
            Some(sku) => ListKey { list: BY_STOCK, value: Self::id_of(agent, sku).0 },
        }
    }

    pub fn available(&self) -> i64 {
        self.on_hand - self.reserved
    }

    /// Changes the stock, and returns the movement that is to be stored under `id`. `units` is not
    /// negative, and for a count it is the result.
    ///
    /// # Errors
    /// `AGENT_STOCK_SHORTAGE`. A refund without a return takes only the units that are available.
    pub fn record(&mut self, id: Uid, units: i64, cause: &AgentMoveCause) -> Result<AgentMovement, CodedRefusal> {
        let (on_hand_delta, reserved_delta) = match cause.kind {
            AgentMoveKind::Restocked | AgentMoveKind::ReturnCancelled => (units, 0),
            AgentMoveKind::Returned => (-units, 0),
            AgentMoveKind::Refunded => (-units.min(self.available()), 0),
            AgentMoveKind::Reserved => (0, units),
            AgentMoveKind::Released => (0, -units),
            AgentMoveKind::Shipped => (-units, -units),
            AgentMoveKind::Counted => (units - self.on_hand, 0),
        };
        if reserved_delta - on_hand_delta > self.available() {
            return Err(self.shortage(units, cause.kind));
        }
        self.on_hand += on_hand_delta;
        self.reserved += reserved_delta;
        self.movement_count += 1;
        self.last_movement_id = Some(id.into());
        Ok(AgentMovement {
            agent_id: self.agent_id,
            sku_id: self.sku_id,
            kind: cause.kind,
            on_hand_delta,
            reserved_delta,
            on_hand_after: self.on_hand,
            reserved_after: self.reserved,
            order_id: cause.order,
            delivery_id: cause.delivery.clone(),
            reason: cause.reason.clone(),
            created_by: cause.by.clone(),
        })
    }

    /// Returns the refusal that a return of some units would get.
    pub fn return_shortage(&self, units: i64) -> Option<CodedRefusal> {
        (units > self.available()).then(|| self.shortage(units, AgentMoveKind::Returned))
    }

    fn shortage(&self, units: i64, kind: AgentMoveKind) -> CodedRefusal {
        let (sku, reserved, available) = (self.sku_id.to_string(), self.reserved, self.available());
        let (detail, details) = if kind == AgentMoveKind::Counted {
            (
                format!("counted {units} of {sku}, but open deliveries have {reserved}: ship or cancel them first"),
                json!({"sku_id": sku, "counted": units, "reserved": reserved}),
            )
        } else {
            (
                format!("the agent has too few units of {sku}: requested {units}, available {available}"),
                json!({"sku_id": sku, "requested": units, "available": available}),
            )
        };
        CodedRefusal::new(RefusalCode::AgentStockShortage, detail, &details)
    }
}

/// Returns the refusal of a request that only an active agent can make.
pub fn inactive_agent(agent: &Agent) -> CodedRefusal {
    let detail = "the agent is not active: ask the shop to activate it";
    CodedRefusal::new(RefusalCode::InvalidTransition, detail, &json!({"status": agent.status}))
}

impl DocumentBody for AgentStock {
    const KIND: DocumentKind = DocumentKind {
        number: 67,
        name: "agent_stock",
        id_prefix: "ast_",
        event_prefix: "agent.stock",
        event_verbs: &["created", "changed"],
        read_permission: Permission::AgentsRead,
        audit_topic: AuditTopic::Stock,
        level: AUDIT_LEVEL,
        additions: &[],
        personal_data: None,
    };
    type Action = NoAction;

    fn list_keys(&self) -> Vec<ListKey> {
        vec![ListKey::ALL, Self::list(self.agent_id, None), Self::list(self.agent_id, Some(self.sku_id))]
    }
}

impl DocumentBody for AgentMovement {
    const KIND: DocumentKind = DocumentKind {
        number: 68,
        name: "agent_movement",
        id_prefix: "amv_",
        event_prefix: "agent.movement",
        event_verbs: &["created"],
        read_permission: Permission::AgentsRead,
        audit_topic: AuditTopic::Stock,
        level: AUDIT_LEVEL,
        additions: &[],
        personal_data: Some(&PersonalData { owners: "agent_id", texts: "reason", ..PersonalData::EMPTY }),
    };
    type Action = NoAction;

    fn list_keys(&self) -> Vec<ListKey> {
        vec![ListKey::ALL, AgentStock::list(self.agent_id, None), AgentStock::list(self.agent_id, Some(self.sku_id))]
    }
}
