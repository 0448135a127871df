//! Whether the shop works with agents, and on which terms.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use super::{WithdrawalChannel, WithdrawalRules};
use crate::{
    document::{AUDIT_LEVEL, DocumentBody, DocumentKind, NoAction, TERMS_LEVEL},
    form,
    json_text::is_default,
    order::Order,
    people::{AuditTopic, Permission},
};

#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(default, deny_unknown_fields)]
pub struct AgentSettings {
    /// Set with the first agent. While it is off, no invite code is valid, new orders earn nothing, and agents
    /// have no tier and cannot restock.
    pub enabled: bool,
    /// Whether customers may apply to become agents.
    pub applications_open: bool,
    /// The rules of withdrawals. Amounts are in minor units of the shop's currency.
    pub withdrawals: WithdrawalRules,
    /// Whether a commission stays frozen while its buyer can return goods.
    #[serde(skip_serializing_if = "is_default")]
    #[schemars(transform = form::preset(false))]
    pub release_after_returns: bool,
    /// Whether a debt is taken from the agent's own refunds, and from withdrawals that are in the wallet.
    #[serde(skip_serializing_if = "is_default")]
    #[schemars(transform = form::preset(false))]
    pub debts_set_off: bool,
    /// Whether an agent must confirm a new account that somebody else has entered for a withdrawal.
    #[serde(skip_serializing_if = "is_default")]
    #[schemars(transform = form::preset(false))]
    pub new_payees_confirmed: bool,
    /// The share of a SKU's stock that the unpaid restocks of all agents may hold. Null for no limit.
    #[serde(skip_serializing_if = "is_default")]
    #[schemars(range(min = 1, max = 10_000))]
    pub unpaid_restocks_max_bps: Option<u32>,
}

impl AgentSettings {
    /// Whether an order's money may raise an agent's balance. Test money must never become real.
    pub fn counts_money_of(&self, order: &Order) -> bool {
        !order.is_test() || self.withdrawals.channels == [WithdrawalChannel::Mock]
    }
}

impl DocumentBody for AgentSettings {
    const KIND: DocumentKind = DocumentKind {
        number: 61,
        name: "agent_settings",
        id_prefix: "ags_",
        event_prefix: "agent.settings",
        event_verbs: &["changed"],
        read_permission: Permission::AgentsRead,
        audit_topic: AuditTopic::Settings,
        level: AUDIT_LEVEL,
        additions: &[
            ("release_after_returns", TERMS_LEVEL),
            ("debts_set_off", TERMS_LEVEL),
            ("new_payees_confirmed", TERMS_LEVEL),
            ("unpaid_restocks_max_bps", TERMS_LEVEL),
        ],
        personal_data: None,
    };
    type Action = NoAction;

    fn initial() -> Option<Self> {
        Some(Self::default())
    }
}
