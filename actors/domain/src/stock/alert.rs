//! An alert: the available units of a SKU have crossed a threshold.
//!
//! Invariant: consecutive alerts of a SKU have different types, and all but its latest are closed.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::{
    document::{CodedRefusal, DocumentBody, DocumentKind, FULFILMENT_LEVEL, ListKey},
    id::{SkuId, as_text},
    people::{AuditTopic, Permission},
};

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "SCREAMING_SNAKE_CASE")]
#[schemars(inline)]
pub enum AlertType {
    Low,
    Out,
    /// Also the state of a SKU that never had an alert.
    Back,
}

impl AlertType {
    /// Returns the alert that follows this one, if the available units cause one.
    pub fn next(self, available: u64, threshold: u64, hysteresis: u64) -> Option<Self> {
        let next = match self {
            _ if available == 0 => Self::Out,
            Self::Out if available <= hysteresis => Self::Out,
            _ if available <= threshold => Self::Low,
            Self::Low if available - threshold <= hysteresis => Self::Low,
            _ => Self::Back,
        };
        (next != self).then_some(next)
    }

    const fn event_type(self) -> &'static str {
        match self {
            Self::Low => "inventory.stock.low",
            Self::Out => "inventory.stock.out",
            Self::Back => "inventory.stock.back",
        }
    }
}

/// The numbers are stored in list keys: append only.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "SCREAMING_SNAKE_CASE")]
#[schemars(rename = "StockAlertStatus", description = "")]
pub enum AlertStatus {
    Open,
    Acknowledged,
    /// A later alert has replaced it, or it reports that the stock is back.
    Closed,
}

impl AlertStatus {
    pub const fn list(self) -> ListKey {
        ListKey { list: 1, value: self as u128 }
    }
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct StockAlert {
    #[serde(with = "as_text")]
    #[schemars(with = "SkuId")]
    pub sku_id: SkuId,
    pub sku_code: String,
    pub name: String,
    #[serde(rename = "type")]
    pub alert_type: AlertType,
    pub status: AlertStatus,
    /// The available units at `stock_index`.
    pub available: u64,
    /// The `low_threshold` that applied.
    pub threshold: u64,
    /// The log index of the stock that has raised it.
    pub stock_index: u64,
    /// The member of staff or the key; null until it is acknowledged.
    pub acknowledged_by: Option<String>,
}

impl StockAlert {
    pub const OPEN: ListKey = AlertStatus::Open.list();

    /// Returns the list of a SKU's alerts.
    pub fn of(sku: SkuId) -> ListKey {
        ListKey { list: 2, value: sku.0.0 }
    }
}

#[derive(Clone, Debug, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum AlertAction {
    /// Has no effect unless the alert is open.
    Acknowledge {
        by: String,
    },
    Close,
}

impl DocumentBody for StockAlert {
    const KIND: DocumentKind = DocumentKind {
        number: 38,
        name: "stock_alert",
        id_prefix: "alr_",
        event_prefix: "inventory.alert",
        event_verbs: &[
            AlertType::Low.event_type(),
            AlertType::Out.event_type(),
            AlertType::Back.event_type(),
            "acknowledged",
            "closed",
        ],
        read_permission: Permission::StockRead,
        audit_topic: AuditTopic::Stock,
        level: FULFILMENT_LEVEL,
        additions: &[],
        personal_data: None,
    };
    type Action = AlertAction;

    fn creation_verb(&self) -> &'static str {
        self.alert_type.event_type()
    }

    fn perform(mut self, action: AlertAction) -> Result<(Self, &'static str), CodedRefusal> {
        let AlertAction::Acknowledge { by } = action else {
            return Ok((Self { status: AlertStatus::Closed, ..self }, "closed"));
        };
        if self.status == AlertStatus::Open {
            (self.status, self.acknowledged_by) = (AlertStatus::Acknowledged, Some(by));
        }
        Ok((self, "acknowledged"))
    }

    fn list_keys(&self) -> Vec<ListKey> {
        vec![ListKey::ALL, self.status.list(), Self::of(self.sku_id)]
    }
}

#[cfg(test)]
mod tests {
    use super::AlertType::{self, Back, Low, Out};

    #[track_caller]
    fn check(threshold: u64, hysteresis: u64, levels: &[u64], expected: &[(u64, AlertType)]) {
        let mut last = Back;
        let alerts = levels.iter().filter_map(|available| {
            last = last.next(*available, threshold, hysteresis)?;
            assert_eq!(last.next(*available, threshold, hysteresis), None);
            Some((*available, last))
        });
        assert_eq!(alerts.collect::<Vec<_>>(), expected);
    }

    #[test]
    fn stock_that_moves_around_a_threshold_raises_one_alert() {
        check(5, 2, &[6, 5, 6, 4, 7, 5, 8, 6, 5], &[(5, Low), (8, Back), (5, Low)]);
        check(5, 2, &[0, 1, 0, 2, 3, 1, 0, 6], &[(0, Out), (3, Low), (0, Out), (6, Back)]);
        check(0, 0, &[1, 0, 1], &[(0, Out), (1, Back)]);
    }
}
