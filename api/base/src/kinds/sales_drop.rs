//! The drops of sales that the shop has detected.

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

/// One episode of unusually few orders, or of unusually many failed payments.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct SalesDrop {
    /// The figure that has dropped.
    pub metric: DropMetric,
    /// The provider whose payments fail; null for orders.
    pub provider: Option<String>,
    /// The beginning of the period that was compared, of one hour to 14 days. It ends at
    /// `detected_at`.
    pub since: Timestamp,
    /// The time of the check that found it.
    pub detected_at: Timestamp,
    /// The orders placed, or the payments captured, in that period.
    pub observed: u64,
    /// The number that earlier weeks suggest for that period.
    pub usual: u64,
    /// The time of the check that found it over; null while it lasts.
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
