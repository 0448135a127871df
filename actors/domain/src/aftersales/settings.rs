//! The limits, deadlines and review rules of cases. There is always exactly one such document.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use super::case::{CaseFlag, CaseType};
use crate::{
    document::{AUDIT_LEVEL, DocumentBody, DocumentKind, FULFILMENT_LEVEL, NoAction},
    id::OrderId,
    money::Currency,
    order::Order,
    payments::ApprovalRules,
    people::{AuditTopic, Permission},
    time::TimeSpan,
};

const DAY_MS: u64 = 24 * 60 * 60 * 1_000;
const MONTH_MS: i64 = 30 * DAY_MS as i64;
/// Minimum number of orders with cases for [`CaseFlag::HighRate`]. Fewer are no pattern.
const RATE_ORDERS_MIN: usize = 3;

/// Amounts are in minor units of the order's currency.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(default, deny_unknown_fields)]
pub struct AftersaleSettings {
    /// Free text that tells buyers where to send goods.
    pub return_address: String,
    /// Maximum sum of a case and its order's refunds that staff grant without `refunds:write`.
    pub support_limit_minor: i64,
    pub auto_approve_types: Vec<CaseType>,
    /// Maximum sum of a case and its order's refunds that is approved automatically.
    pub auto_approve_max_minor: i64,
    pub decide_within: TimeSpan,
    /// Time that a buyer has to send the goods.
    pub return_within: TimeSpan,
    /// Time after which a finished case is closed. Until then, a rejection can be appealed.
    pub close_after: TimeSpan,
    /// Number of a buyer's cases within 30 days from which they are flagged.
    pub flag_cases_per_month: u32,
    /// Share of a buyer's recent orders with cases above which they are flagged, in basis points.
    pub flag_rate_bps: u32,
    /// Whether rules also approve a refund for shipped units that the buyer keeps.
    #[serde(skip_serializing_if = "Clone::clone")]
    pub auto_approve_shipped: bool,
    /// Minimum time for requests after the delivery. `None` means the order's time to close.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub return_window: Option<TimeSpan>,
    /// Maximum sum that one person or key without `refunds:write` grants in a day of UTC.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub support_daily_limit_minor: Option<i64>,
    /// Whether buyers' photos can only be loaded with the token in their link.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub private_photos: bool,
}

impl Default for AftersaleSettings {
    fn default() -> Self {
        Self {
            return_address: String::new(),
            support_limit_minor: 50_000,
            auto_approve_types: Vec::new(),
            auto_approve_max_minor: 10_000,
            decide_within: TimeSpan { ms: 2 * DAY_MS },
            return_within: TimeSpan { ms: 7 * DAY_MS },
            close_after: TimeSpan { ms: 7 * DAY_MS },
            flag_cases_per_month: 5,
            flag_rate_bps: 5_000,
            auto_approve_shipped: true,
            return_window: None,
            support_daily_limit_minor: None,
            private_photos: false,
        }
    }
}

impl AftersaleSettings {
    /// Returns the settings with the limits that apply to an order in a currency.
    pub fn in_currency(self, currency: Currency, rules: &ApprovalRules) -> Self {
        Self {
            support_limit_minor: rules.limit_in(self.support_limit_minor, currency),
            auto_approve_max_minor: rules.limit_in(self.auto_approve_max_minor, currency),
            ..self
        }
    }

    /// Returns the patterns that a new case of `order` completes. `cases_ms` has the times of the
    /// buyer's earlier cases, newest first.
    pub fn flags(&self, order: OrderId, recent: &[Order], cases_ms: &[i64], now_ms: i64) -> Vec<CaseFlag> {
        let in_month = 1 + cases_ms.iter().take_while(|at_ms| now_ms - **at_ms < MONTH_MS).count();
        // Orders that cost the buyer nothing must not lower the rate.
        let others =
            recent.iter().filter(|other| other.id != order && other.was_shipped() && other.replaces().is_none());
        let (sales, with_cases) =
            (1 + others.clone().count(), 1 + others.filter(|other| !other.cases().is_empty()).count());
        let is_frequent = in_month >= self.flag_cases_per_month as usize;
        let is_high = with_cases >= RATE_ORDERS_MIN && with_cases * 10_000 > sales * self.flag_rate_bps as usize;
        is_frequent.then_some(CaseFlag::Frequent).into_iter().chain(is_high.then_some(CaseFlag::HighRate)).collect()
    }
}

impl DocumentBody for AftersaleSettings {
    const KIND: DocumentKind = DocumentKind {
        number: 45,
        name: "aftersale_settings",
        id_prefix: "afc_",
        event_prefix: "shop.aftersales",
        event_verbs: &["changed"],
        read_permission: Permission::SettingsRead,
        audit_topic: AuditTopic::Settings,
        level: FULFILMENT_LEVEL,
        additions: &[
            ("auto_approve_shipped", AUDIT_LEVEL),
            ("return_window", AUDIT_LEVEL),
            ("support_daily_limit_minor", AUDIT_LEVEL),
            ("private_photos", AUDIT_LEVEL),
        ],
        personal_data: None,
    };
    type Action = NoAction;

    fn initial() -> Option<Self> {
        Some(Self::default())
    }
}
