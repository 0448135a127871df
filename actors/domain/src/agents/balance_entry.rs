//! One change of an agent's balance, with its cause and its result. It never changes.
//!
//! The ids of a balance's entries ascend in the order of the changes and contain `booked_at`, so a
//! month is a range of ids.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use super::{
    agent::Agent,
    balance::{AgentBalance, BalanceTotals},
    balance_adjustment::BalanceAdjustment,
    commission::Commission,
    withdrawal::Withdrawal,
};
use crate::{
    document::{AUDIT_LEVEL, DocumentBody, DocumentId, DocumentKind, ListKey, NoAction, PersonalData, TERMS_LEVEL},
    id::{OrderId, PrefixedId, Uid},
    json_text::{money_object, optional_id},
    money::{Currency, Money},
    people::{AuditTopic, Permission},
    time::Timestamp,
};

const BY_AGENT: u8 = 1;
const BY_BALANCE: u8 = 2;

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "SCREAMING_SNAKE_CASE")]
#[schemars(inline)]
pub enum BalanceCause {
    Released,
    Reversed,
    WithdrawalRequested,
    WithdrawalReturned,
    Withdrawn,
    Adjusted,
    /// A debt was taken from a refund of the entry's order or, without one, from the wallet.
    SetOff,
}

impl BalanceCause {
    pub const ALL: [Self; 7] = [
        Self::Released,
        Self::Reversed,
        Self::WithdrawalRequested,
        Self::WithdrawalReturned,
        Self::Withdrawn,
        Self::Adjusted,
        Self::SetOff,
    ];

    /// Adds the amount of an entry with this cause to its sum.
    pub fn count(self, minor: i64, totals: &mut BalanceTotals) {
        let sum = match self {
            Self::Released => &mut totals.released_minor,
            Self::Reversed => &mut totals.reversed_minor,
            Self::Withdrawn => &mut totals.withdrawn_minor,
            Self::Adjusted | Self::SetOff => &mut totals.adjusted_minor,
            Self::WithdrawalRequested | Self::WithdrawalReturned => return,
        };
        *sum = sum.saturating_add(minor);
    }

    /// Returns the name that the API uses.
    pub fn as_str(self) -> &'static str {
        match self {
            Self::Released => "RELEASED",
            Self::Reversed => "REVERSED",
            Self::WithdrawalRequested => "WITHDRAWAL_REQUESTED",
            Self::WithdrawalReturned => "WITHDRAWAL_RETURNED",
            Self::Withdrawn => "WITHDRAWN",
            Self::Adjusted => "ADJUSTED",
            Self::SetOff => "SET_OFF",
        }
    }
}

/// The document that causes an entry.
#[derive(Clone, Copy, Debug)]
pub enum BalanceSource<'a> {
    Commission(Uid, OrderId),
    Withdrawal(Uid),
    /// With its reason.
    Adjustment(Uid, &'a str),
    Refund(OrderId),
    Wallet,
}

/// One change of an agent's balance, with the amounts after it.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct BalanceEntry {
    /// The agent whose money it is.
    pub agent_id: DocumentId<Agent>,
    /// `WITHDRAWAL_REQUESTED` and `WITHDRAWAL_RETURNED` only move money to and from `withdrawing`. `SET_OFF`
    /// pays a debt with a refund of the order or, without one, from the wallet.
    pub cause: BalanceCause,
    /// The money that moved. Only that of an adjustment can be negative.
    #[serde(with = "money_object")]
    #[schemars(with = "Money")]
    pub amount: Money,
    /// The change of `balance`: 0 if the money only moved to or from `withdrawing`.
    #[serde(with = "money_object")]
    #[schemars(with = "Money")]
    pub change: Money,
    /// `available + withdrawing − owed`.
    #[serde(with = "money_object")]
    #[schemars(with = "Money")]
    pub balance: Money,
    /// Released money that no withdrawal has taken.
    #[serde(with = "money_object")]
    #[schemars(with = "Money")]
    pub available: Money,
    /// Withdrawals that are requested and not yet paid.
    #[serde(with = "money_object")]
    #[schemars(with = "Money")]
    pub withdrawing: Money,
    /// Reversed commissions that `available` could not cover. New money settles this first.
    #[serde(with = "money_object")]
    #[schemars(with = "Money")]
    pub owed: Money,
    /// The sums of all entries so far.
    pub totals: BalanceTotals,
    /// The time that decides its month.
    pub booked_at: Timestamp,
    /// The commission that was released or reversed.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub commission_id: Option<DocumentId<Commission>>,
    #[serde(default, with = "optional_id", skip_serializing_if = "Option::is_none")]
    #[schemars(with = "Option<OrderId>")]
    pub order_id: Option<OrderId>,
    /// The withdrawal that caused it.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub withdrawal_id: Option<DocumentId<Withdrawal>>,
    /// The correction that caused it.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub adjustment_id: Option<DocumentId<BalanceAdjustment>>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub reason: Option<String>,
}

impl BalanceEntry {
    pub fn new(
        (before, after): (&AgentBalance, &AgentBalance),
        cause: BalanceCause,
        amount: Money,
        source: BalanceSource<'_>,
    ) -> Self {
        let entry = Self {
            agent_id: after.agent_id,
            cause,
            amount,
            change: after.money(after.total_minor() - before.total_minor()),
            balance: after.money(after.total_minor()),
            available: after.money(after.available_minor),
            withdrawing: after.money(after.withdrawing_minor),
            owed: after.money(after.owed_minor),
            totals: after.totals,
            booked_at: after.booked_at,
            commission_id: None,
            order_id: None,
            withdrawal_id: None,
            adjustment_id: None,
            reason: None,
        };
        match source {
            BalanceSource::Commission(id, order) => {
                Self { commission_id: Some(id.into()), order_id: Some(order), ..entry }
            }
            BalanceSource::Refund(order) => Self { order_id: Some(order), ..entry },
            BalanceSource::Wallet => entry,
            BalanceSource::Withdrawal(id) => Self { withdrawal_id: Some(id.into()), ..entry },
            BalanceSource::Adjustment(id, reason) => {
                Self { adjustment_id: Some(id.into()), reason: Some(reason.to_owned()), ..entry }
            }
        }
    }

    pub fn of_agent(agent: Uid) -> ListKey {
        ListKey { list: BY_AGENT, value: agent.0 }
    }

    pub fn of_balance(agent: Uid, currency: Currency) -> ListKey {
        ListKey { list: BY_BALANCE, value: AgentBalance::id_of(agent, currency).0 }
    }
}

impl DocumentBody for BalanceEntry {
    const KIND: DocumentKind = DocumentKind {
        number: 65,
        name: "balance_entry",
        id_prefix: "ben_",
        event_prefix: "agent.balance_entry",
        event_verbs: &["created"],
        read_permission: Permission::AgentsRead,
        audit_topic: AuditTopic::Money,
        level: AUDIT_LEVEL,
        additions: &[("cause=SET_OFF", TERMS_LEVEL)],
        personal_data: Some(&PersonalData { owners: "agent_id", texts: "reason", ..PersonalData::EMPTY }),
    };
    type Action = NoAction;

    fn list_keys(&self) -> Vec<ListKey> {
        let agent = self.agent_id.uid();
        vec![Self::of_agent(agent), Self::of_balance(agent, self.amount.currency)]
    }
}
