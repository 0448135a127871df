//! The limits, deadlines and review rules of cases. There is always exactly one such document.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use super::case::{CaseFlag, CaseType};
use crate::{
    document::{AUDIT_LEVEL, DocumentBody, DocumentKind, FULFILMENT_LEVEL, GUARDS_LEVEL, NoAction},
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
    /// Shown to the buyer after the approval. If it is empty, that of the seller on invoices or of
    /// the shop's contact is shown.
    pub return_address: String,
    /// The sum of a case and its order's refunds above which staff need `refunds:write`, in minor units.
    pub support_limit_minor: i64,
    /// The first case of a purchase is approved by itself if it has one of these types and no flags.
    pub auto_approve_types: Vec<CaseType>,
    /// The limit of automatic approvals, in minor units.
    pub auto_approve_max_minor: i64,
    /// The `deadline` of a request, which only guides staff. Default: 2d.
    pub decide_within: TimeSpan,
    /// The time that a buyer has to send the goods. Default: 7d.
    pub return_within: TimeSpan,
    /// The time after which a finished case closes, and cannot be appealed. Default: 7d.
    pub close_after: TimeSpan,
    /// A buyer with this many cases in 30 days is flagged `FREQUENT`. Default: 5.
    pub flag_cases_per_month: u32,
    /// A buyer with cases in more than this share of recent orders is flagged `HIGH_RATE`, in basis points.
    pub flag_rate_bps: u32,
    /// Whether rules also approve a refund for shipped units that the buyer keeps. Default: true.
    #[serde(skip_serializing_if = "Clone::clone")]
    pub auto_approve_shipped: bool,
    /// The minimum time for requests after the delivery. Null means until the order closes.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(extend("nullable" = true))]
    pub return_window: Option<TimeSpan>,
    /// What one person or key without `refunds:write` can approve in a day (UTC), in minor units;
    /// null for no limit.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(extend("nullable" = true))]
    pub support_daily_limit_minor: Option<i64>,
    /// Whether buyers' photos need the token in their link. Default: false.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub private_photos: bool,
    /// Whether a benefit that a withdrawal, a cancellation or a dispute leaves unearned becomes a task, and holds
    /// the unshipped goods. Default: false.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub shortfalls_held: bool,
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
            shortfalls_held: false,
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
            ("shortfalls_held", GUARDS_LEVEL),
        ],
        personal_data: None,
    };
    type Action = NoAction;

    fn initial() -> Option<Self> {
        Some(Self::default())
    }
}
