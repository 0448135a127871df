//! An agent's released money in one currency. Pending and frozen commissions are only in the ledger.
//!
//! Invariants: no amount is negative, `available` and `owed` are never both above 0, and each amount
//! equals its ledger account.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use serde_json::json;

use super::agent::Agent;
use crate::{
    document::{
        AUDIT_LEVEL, CodedRefusal, DocumentBody, DocumentId, DocumentKind, ListKey, NoAction, RefusalCode, TERMS_LEVEL,
    },
    id::{PrefixedId, Uid},
    json_text::{currency_text, is_default, money_object},
    ledger::{LedgerAccount, Leg},
    money::{Currency, Money},
    people::{AuditTopic, Permission},
    time::Timestamp,
};

const BY_AGENT: u8 = 1;

/// Sums in minor units.
///
/// They cover all entries of a balance so far, and a statement takes those of its month from them.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct BalanceTotals {
    /// Commissions that have become available.
    pub released_minor: i64,
    /// Released commissions that were taken back.
    pub reversed_minor: i64,
    /// Paid withdrawals, including their fees.
    pub withdrawn_minor: i64,
    /// Corrections by staff, and debts that were set off; may be negative.
    pub adjusted_minor: i64,
}

/// An agent's money in one currency.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct AgentBalance {
    /// The agent whose money it is.
    pub agent_id: DocumentId<Agent>,
    #[serde(with = "currency_text")]
    #[schemars(with = "Currency")]
    pub currency: Currency,
    /// Released money that no withdrawal has taken.
    pub available_minor: i64,
    /// Sum of the withdrawals that are requested and not yet paid.
    pub withdrawing_minor: i64,
    /// Reversed commissions that `available` could not cover.
    pub owed_minor: i64,
    /// The sums of all entries so far.
    pub totals: BalanceTotals,
    /// The latest day of the shop with a withdrawal, such as `2026-11-20`.
    pub day: Option<String>,
    /// Sum of the withdrawals of `day`, without those that were returned.
    pub day_minor: i64,
    /// Time of the latest entry. The next one is never earlier.
    pub booked_at: Timestamp,
    /// Sum of the debts that were taken from the agent's wallet.
    #[serde(default, skip_serializing_if = "is_default")]
    pub from_wallet_minor: i64,
}

impl AgentBalance {
    pub fn empty(agent: Uid, currency: Currency) -> Self {
        Self {
            agent_id: agent.into(),
            currency,
            available_minor: 0,
            withdrawing_minor: 0,
            owed_minor: 0,
            totals: BalanceTotals::default(),
            day: None,
            day_minor: 0,
            booked_at: Timestamp::clamped(0),
            from_wallet_minor: 0,
        }
    }

    pub fn id_of(agent: Uid, currency: Currency) -> Uid {
        Uid::hash_of(format!("agent_balance:{agent}:{currency}").as_bytes())
    }

    pub fn id(&self) -> Uid {
        Self::id_of(self.agent_id.uid(), self.currency)
    }

    pub fn of_agent(agent: Uid) -> ListKey {
        ListKey { list: BY_AGENT, value: agent.0 }
    }

    pub fn money(&self, minor: i64) -> Money {
        Money::new(minor, self.currency)
    }

    /// Returns what the shop owes the agent; negative if the agent owes more.
    pub fn total_minor(&self) -> i64 {
        self.available_minor + self.withdrawing_minor - self.owed_minor
    }

    /// Adds money, which first settles `owed`. A negative amount comes from `available`, and the rest
    /// becomes owed.
    pub fn add(&mut self, minor: i64) {
        let net_minor = self.available_minor - self.owed_minor + minor;
        (self.available_minor, self.owed_minor) = (net_minor.max(0), (-net_minor).max(0));
    }

    /// Moves money to `withdrawing` or, if negative, back, for a withdrawal that was requested on `day`.
    pub fn lock(&mut self, minor: i64, day: &str) {
        self.add(-minor);
        self.withdrawing_minor += minor;
        if self.day.as_deref() < Some(day) {
            (self.day, self.day_minor) = (Some(day.to_owned()), 0);
        }
        if self.day.as_deref() == Some(day) {
            self.day_minor += minor;
        }
    }

    /// Returns the day to which a request of `day` counts. Around midnight, the nodes' clocks may
    /// disagree, but days never go back.
    pub fn counted_day<'a>(&'a self, day: &'a str) -> &'a str {
        self.day.as_deref().map_or(day, |latest| latest.max(day))
    }

    pub fn requested_minor(&self, day: &str) -> i64 {
        if self.day.as_deref() >= Some(day) { self.day_minor } else { 0 }
    }

    /// # Errors
    /// The agent owes money, so no withdrawal may be approved.
    pub fn check_no_debt(&self) -> Result<(), CodedRefusal> {
        if self.owed_minor == 0 {
            return Ok(());
        }
        let owed = self.money(self.owed_minor);
        let detail = format!("the agent owes {owed}: reject the withdrawal, or wait for further commissions");
        let details = json!({"reason": "OWED", "owed": money_object::value(owed)});
        Err(CodedRefusal::new(RefusalCode::WithdrawalLocked, detail, &details))
    }

    /// Returns the legs that bring the agent's ledger accounts from `before` to this balance.
    pub fn legs_since(&self, before: &Self) -> impl Iterator<Item = Leg> + use<> {
        let (agent, currency) = (self.agent_id.uid(), self.currency);
        let debits = [
            (LedgerAccount::CommissionAvailable(agent), before.available_minor - self.available_minor),
            (LedgerAccount::WithdrawalInProgress(agent), before.withdrawing_minor - self.withdrawing_minor),
            (LedgerAccount::AgentReceivable(agent), self.owed_minor - before.owed_minor),
        ];
        let moved = debits.into_iter().filter(|(_, minor)| *minor != 0);
        moved.map(move |(account, minor)| Leg { account, amount: Money::new(minor, currency) })
    }
}

impl DocumentBody for AgentBalance {
    const KIND: DocumentKind = DocumentKind {
        number: 64,
        name: "agent_balance",
        id_prefix: "abl_",
        event_prefix: "agent.balance",
        event_verbs: &["created", "changed"],
        read_permission: Permission::AgentsRead,
        audit_topic: AuditTopic::Money,
        level: AUDIT_LEVEL,
        additions: &[("from_wallet_minor", TERMS_LEVEL)],
        personal_data: None,
    };
    type Action = NoAction;

    fn list_keys(&self) -> Vec<ListKey> {
        vec![Self::of_agent(self.agent_id.uid())]
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn amounts(balance: &AgentBalance) -> [i64; 3] {
        [balance.available_minor, balance.withdrawing_minor, balance.owed_minor]
    }

    #[test]
    fn returned_money_first_settles_what_is_owed() {
        let mut balance = AgentBalance::empty(Uid(1), Currency::CNY);
        balance.add(100);
        balance.lock(80, "2026-11-20");
        balance.add(-50);
        assert_eq!(amounts(&balance), [0, 80, 30]);
        let before = balance.clone();
        balance.lock(-80, "2026-11-20");
        assert_eq!(amounts(&balance), [50, 0, 0]);
        assert_eq!(balance.legs_since(&before).map(|leg| leg.amount.minor).collect::<Vec<_>>(), [-50, 80, -30]);
    }

    #[test]
    fn a_returned_withdrawal_frees_only_its_own_day() {
        let mut balance = AgentBalance::empty(Uid(1), Currency::CNY);
        balance.add(100);
        balance.lock(30, "2026-11-20");
        assert_eq!([balance.requested_minor("2026-11-20"), balance.requested_minor("2026-11-21")], [30, 0]);
        balance.lock(20, "2026-11-21");
        balance.lock(-30, "2026-11-20");
        assert_eq!(balance.requested_minor("2026-11-21"), 20);
        assert_eq!((balance.counted_day("2026-11-20"), balance.requested_minor("2026-11-20")), ("2026-11-21", 20));
    }
}
