//! One episode of unusually few orders, or of unusually many failed payments.

use agora_domain::{
    document::{AUDIT_LEVEL, CodedRefusal, DocumentBody, DocumentKind, ListKey},
    people::{AuditTopic, Permission},
    time::Timestamp,
};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "SCREAMING_SNAKE_CASE")]
#[schemars(inline)]
pub enum DropMetric {
    Orders,
    PaymentSuccess,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct SalesDrop {
    pub metric: DropMetric,
    /// `None` for orders.
    pub provider: Option<String>,
    /// The figures are those from this time to `detected_at`.
    pub since: Timestamp,
    pub detected_at: Timestamp,
    /// Placed orders, or captured payments.
    pub observed: u64,
    pub usual: u64,
    pub ended_at: Option<Timestamp>,
}

#[derive(Clone, Copy, Debug, Serialize, Deserialize)]
pub struct DropEnd {
    pub at: Timestamp,
}

impl SalesDrop {
    pub const OPEN: ListKey = ListKey { list: 1, value: 0 };
}

impl DocumentBody for SalesDrop {
    const KIND: DocumentKind = DocumentKind {
        number: 92,
        name: "sales_drop",
        id_prefix: "drp_",
        event_prefix: "shop.sales_drop",
        event_verbs: &["began", "ended"],
        read_permission: Permission::ReportsRead,
        audit_topic: AuditTopic::Orders,
        level: AUDIT_LEVEL,
        additions: &[],
        personal_data: None,
    };
    type Action = DropEnd;

    fn creation_verb(&self) -> &'static str {
        "began"
    }

    fn perform(self, DropEnd { at }: DropEnd) -> Result<(Self, &'static str), CodedRefusal> {
        Ok((Self { ended_at: self.ended_at.or(Some(at)), ..self }, "ended"))
    }

    fn list_keys(&self) -> Vec<ListKey> {
        [ListKey::ALL].into_iter().chain(self.ended_at.is_none().then_some(Self::OPEN)).collect()
    }
}
