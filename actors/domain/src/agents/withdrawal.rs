//! The payout of a part of an agent's balance, from its request to its result.
//!
//! The provider knows a payout by [`Withdrawal::payout_no`]. The number changes only after the
//! provider has reported a definite failure, so no repeated call can pay twice.

use std::collections::BTreeMap;

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use serde_json::json;

use super::{
    agent::Agent,
    withdrawal_request::{NewWithdrawal, PayeeAccount, PayoutReport, WithdrawalStep},
    withdrawal_rules::{WithdrawalChannel, WithdrawalRules},
};
use crate::{
    calls::{CallAttempts, DEAD_LETTERS},
    document::{
        AUDIT_LEVEL, CodedRefusal, DocumentBody, DocumentId, DocumentKind, DocumentOperation, DocumentRequest, Due,
        ListKey, PersonalData, RefusalCode, TERMS_LEVEL,
    },
    id::{PrefixedId, Uid},
    json_text::{is_default, money_object},
    lengths::TEXT_CHARS_MAX,
    money::{Currency, Money},
    payments::{PayoutCall, ProviderAccount},
    people::{AuditTopic, Permission},
    time::Timestamp,
};

const BY_STATUS: u8 = 1;
const BY_AGENT: u8 = 2;
const PAID_PAYEES: u8 = 3;
/// Interval between queries of a transfer that the provider processes, in milliseconds.
const PROCESSING_INTERVAL_MS: i64 = 30_000;
/// Interval between queries of a transfer that the payee must confirm, and between the checks of a
/// postponed call, in milliseconds.
const WAITING_INTERVAL_MS: i64 = 5 * 60 * 1_000;

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "SCREAMING_SNAKE_CASE")]
#[schemars(inline)]
pub enum WithdrawalStatus {
    Requested = 0,
    /// Staff must send the money.
    Approved = 1,
    /// The provider is being called, or the payee must confirm.
    Paying = 2,
    Paid = 3,
    Failed = 4,
    Rejected = 5,
    Cancelled = 6,
}

impl WithdrawalStatus {
    pub const ALL: [Self; 7] =
        [Self::Requested, Self::Approved, Self::Paying, Self::Paid, Self::Failed, Self::Rejected, Self::Cancelled];

    /// Returns the name that the API uses.
    pub fn as_str(self) -> &'static str {
        match self {
            Self::Requested => "REQUESTED",
            Self::Approved => "APPROVED",
            Self::Paying => "PAYING",
            Self::Paid => "PAID",
            Self::Failed => "FAILED",
            Self::Rejected => "REJECTED",
            Self::Cancelled => "CANCELLED",
        }
    }

    /// Whether the amount is back in the agent's balance.
    pub fn is_returned(self) -> bool {
        matches!(self, Self::Failed | Self::Rejected | Self::Cancelled)
    }

    pub fn list(self) -> ListKey {
        ListKey { list: BY_STATUS, value: self as u128 }
    }
}

/// How the payee compares with that of the agent's latest paid withdrawal that had one.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "SCREAMING_SNAKE_CASE")]
#[schemars(inline)]
pub enum PayeeCheck {
    First,
    Same,
    Changed,
}

/// The payout of a part of an agent's balance.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct Withdrawal {
    /// The agent whose money it is.
    pub agent_id: DocumentId<Agent>,
    /// The amount that leaves the balance, including the fee.
    #[serde(with = "money_object")]
    #[schemars(with = "Money")]
    pub amount: Money,
    /// The part of the amount that the shop keeps.
    #[serde(with = "money_object")]
    #[schemars(with = "Money")]
    pub fee: Money,
    /// The money that the payee receives.
    #[serde(with = "money_object")]
    #[schemars(with = "Money")]
    pub payout: Money,
    /// The way in which the money is paid out.
    pub channel: WithdrawalChannel,
    /// The payee, masked unless `is_account_whole`. Null for `wallet` and `mock`.
    pub account: Option<PayeeAccount>,
    /// [`PayeeAccount::into_fields`], encrypted by `KeyVault`. The account of the last payout
    /// has the same text as there.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub encrypted_account: Option<String>,
    /// The payee compared with that of the agent's latest paid withdrawal. Null for `wallet` and `mock`.
    pub payee_check: Option<PayeeCheck>,
    /// The masked account from which the payee has changed.
    pub previous_account: Option<PayeeAccount>,
    /// The shop's account at WeChat Pay that sends the money.
    pub provider_account_id: Option<DocumentId<ProviderAccount>>,
    /// `APPROVED` waits for staff to pay, and `PAYING` for the provider or the payee.
    pub status: WithdrawalStatus,
    /// The day of the shop to whose limit it counts.
    pub day: String,
    /// The id of the account, member of staff or key that requested it, or `shop`.
    pub requested_by: String,
    /// The number of different reviewers that it needs.
    pub approvals_required: u8,
    /// The reviewers who have approved it.
    pub approved_by: Vec<String>,
    /// The person who rejected or cancelled it, or marked it as paid or failed.
    pub closed_by: Option<String>,
    /// Why it was rejected or has failed. Only staff see a provider's own text.
    pub reason: Option<String>,
    /// The number of the transfer at the bank or the provider.
    pub reference: Option<String>,
    /// When the payout was recorded.
    pub paid_at: Option<Timestamp>,
    /// The shop's number of the transfer. It changes only after the provider has reported a failure.
    ///
    /// Letters and digits, at most 32: the id without its prefix, and from the second `attempt` its number.
    pub payout_no: String,
    /// 1, and one more with each new `payout_no`.
    pub attempt: u16,
    /// Whether the provider has accepted the transfer with this number.
    pub is_accepted: bool,
    /// The parameters with which the payee confirms the transfer in WeChat.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub action: BTreeMap<String, String>,
    /// The state of the shop's calls to the provider.
    #[serde(default, skip_serializing_if = "CallAttempts::is_idle")]
    pub calls: CallAttempts,
    /// True if somebody else has entered a new account. Nobody can approve until the agent or an owner confirms
    /// it.
    #[serde(default, skip_serializing_if = "is_default")]
    pub is_account_unconfirmed: bool,
}

/// A step with its circumstances. Only the flow of withdrawals may perform it, because it also moves
/// the money.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct WithdrawalAction {
    pub id: DocumentId<Withdrawal>,
    pub step: WithdrawalStep,
    pub by: String,
    /// Whether `by` may approve their own request.
    pub may_approve_own: bool,
    /// See [`crate::payments::ApprovalRules::works_alone`].
    pub works_alone: bool,
    pub now_ms: i64,
}

impl Withdrawal {
    pub const TRANSFER_FAILED: &str =
        "WeChat did not complete the transfer, or it was not confirmed in time. Try again, or contact the shop.";

    /// `previous` is the latest withdrawal in [`Self::paid_payees_of`].
    pub fn new(
        id: Uid,
        new: NewWithdrawal,
        requested_by: String,
        (rules, shop_currency): (&WithdrawalRules, Currency),
        previous: Option<Self>,
    ) -> Self {
        let NewWithdrawal { agent_id, amount, channel, account, encrypted_account, provider_account_id, day } = new;
        let fee = rules.fee(amount);
        let (payee_check, previous_account) = match previous {
            _ if !channel.has_payee() => (None, None),
            None => (Some(PayeeCheck::First), None),
            Some(previous) if (previous.channel, &previous.encrypted_account) == (channel, &encrypted_account) => {
                (Some(PayeeCheck::Same), None)
            }
            Some(previous) => (Some(PayeeCheck::Changed), previous.account),
        };
        Self {
            agent_id,
            amount,
            fee,
            payout: Money::new(amount.minor - fee.minor, amount.currency),
            channel,
            account,
            encrypted_account,
            payee_check,
            previous_account,
            provider_account_id,
            status: WithdrawalStatus::Requested,
            day,
            requested_by,
            approvals_required: rules.approvals_required(amount, shop_currency),
            approved_by: Vec::new(),
            closed_by: None,
            reason: None,
            reference: None,
            paid_at: None,
            payout_no: id.to_string(),
            attempt: 1,
            is_accepted: false,
            action: BTreeMap::new(),
            calls: CallAttempts::default(),
            is_account_unconfirmed: false,
        }
    }

    pub fn of_agent(agent: Uid) -> ListKey {
        ListKey { list: BY_AGENT, value: agent.0 }
    }

    /// Returns the list of an agent's paid withdrawals that have a payee.
    pub fn paid_payees_of(agent: Uid) -> ListKey {
        ListKey { list: PAID_PAYEES, value: agent.0 }
    }

    /// Returns the id of the withdrawal to which a number belongs.
    pub fn id_in(payout_no: &str) -> Option<Uid> {
        payout_no.split('N').next()?.parse().ok()
    }

    /// Returns the request for a step, to be sent as [`crate::Command::Document`].
    pub fn request(id: Uid, step: &WithdrawalStep) -> DocumentRequest {
        let operation = DocumentOperation::Perform(json!(step).to_string());
        DocumentRequest::of_kind(Self::KIND.number, Some(id), operation)
    }

    /// Returns the request by which the lane or a callback reports about a number.
    pub fn report(id: Uid, payout_no: &str, report: PayoutReport) -> DocumentRequest {
        Self::request(id, &WithdrawalStep::Report { payout_no: payout_no.to_owned(), report })
    }

    /// Returns the call that the lane makes when the withdrawal is due.
    pub fn next_call(&self) -> Option<PayoutCall> {
        let call = if self.is_accepted { PayoutCall::Query } else { PayoutCall::Create };
        (self.status == WithdrawalStatus::Paying).then_some(call)
    }

    /// Whether a person records the result: of a payout by hand, or of one whose calls are no longer
    /// repeated.
    pub fn awaits_marking(&self) -> bool {
        self.status == WithdrawalStatus::Approved || self.calls.is_dead()
    }

    /// Whether somebody has typed an account other than that of the latest payout.
    pub fn has_new_account(&self) -> bool {
        self.channel.is_manual() && self.payee_check != Some(PayeeCheck::Same)
    }

    pub fn awaits_agent(&self) -> bool {
        self.is_account_unconfirmed && self.status == WithdrawalStatus::Requested
    }

    /// Returns the reason as the agent sees it. The provider's own text is only for staff.
    pub fn reason_for_agent(&self) -> Option<&str> {
        let is_of_provider = self.status == WithdrawalStatus::Failed && self.closed_by.is_none();
        if is_of_provider { Some(Self::TRANSFER_FAILED) } else { self.reason.as_deref() }
    }

    /// Returns the reason why a person may not approve, if there is one.
    pub fn reviewer_fault(&self, by: &str, may_approve_own: bool, works_alone: bool) -> Option<&'static str> {
        if self.status != WithdrawalStatus::Requested || works_alone {
            None
        } else if self.approved_by.iter().any(|reviewer| reviewer == by) {
            Some("you have approved this withdrawal already: it needs a second reviewer")
        } else if self.requested_by == by && !may_approve_own {
            Some("you requested this withdrawal: another person must approve it")
        } else {
            None
        }
    }

    fn paying(self, now_ms: i64) -> (Self, &'static str) {
        let next = Self { closed_by: None, reason: None, ..self };
        match next.channel {
            WithdrawalChannel::Wallet | WithdrawalChannel::Mock => next.paid(None, now_ms),
            WithdrawalChannel::BankTransfer | WithdrawalChannel::Alipay => {
                (Self { status: WithdrawalStatus::Approved, ..next }, "approved")
            }
            WithdrawalChannel::Wechat => {
                (Self { status: WithdrawalStatus::Paying, calls: CallAttempts::at(now_ms), ..next }, "approved")
            }
        }
    }

    fn paid(self, reference: Option<String>, now_ms: i64) -> (Self, &'static str) {
        let closed = self.closed(WithdrawalStatus::Paid, None);
        let reference = reference.or_else(|| closed.reference.clone());
        (Self { reference, paid_at: Some(Timestamp::clamped(now_ms)), ..closed }, "paid")
    }

    fn closed(self, status: WithdrawalStatus, reason: Option<String>) -> Self {
        Self { status, reason, action: BTreeMap::new(), calls: CallAttempts::default(), ..self }
    }

    fn retried(mut self, id: Uid, now_ms: i64) -> (Self, &'static str) {
        // A person who marks a failure may be wrong, so the provider gets the same number again.
        if self.closed_by.is_none() {
            self.attempt = self.attempt.saturating_add(1);
            self.payout_no = format!("{id}N{}", self.attempt);
            self.reference = None;
        }
        Self { is_accepted: false, ..self }.paying(now_ms)
    }

    fn reported(mut self, report: PayoutReport, id: Uid, now_ms: i64) -> (Self, &'static str) {
        let is_paying = self.status == WithdrawalStatus::Paying;
        let (provider_ref, interval_ms) = match report {
            // The money has left the shop, even if a person has marked the payout as failed.
            PayoutReport::Paid { provider_ref } if is_paying || self.status == WithdrawalStatus::Failed => {
                return Self { closed_by: None, ..self }.paid(provider_ref, now_ms);
            }
            PayoutReport::Paid { .. } => return (self, "changed"),
            _ if !is_paying => return (self, "changed"),
            PayoutReport::Failed { reason } => {
                let reason = reason.chars().take(TEXT_CHARS_MAX).collect();
                return (self.closed(WithdrawalStatus::Failed, Some(reason)), "failed");
            }
            PayoutReport::CallFailed { error } => {
                return (Self { calls: self.calls.failed(&error, now_ms, id), ..self }, "changed");
            }
            PayoutReport::Postponed => {
                return (Self { calls: CallAttempts::at(now_ms + WAITING_INTERVAL_MS), ..self }, "changed");
            }
            PayoutReport::Processing { provider_ref } => (provider_ref, PROCESSING_INTERVAL_MS),
            PayoutReport::AwaitsConfirmation { provider_ref, action } => {
                if !action.is_empty() {
                    self.action = action;
                }
                (provider_ref, WAITING_INTERVAL_MS)
            }
        };
        self.reference = provider_ref.or(self.reference);
        (Self { is_accepted: true, calls: CallAttempts::at(now_ms + interval_ms), ..self }, "changed")
    }
}

impl DocumentBody for Withdrawal {
    const KIND: DocumentKind = DocumentKind {
        number: 66,
        name: "withdrawal",
        id_prefix: "wdr_",
        event_prefix: "agent.withdrawal",
        event_verbs: &["requested", "confirmed", "approved", "paid", "failed", "rejected", "cancelled", "changed"],
        read_permission: Permission::AgentsRead,
        audit_topic: AuditTopic::Money,
        level: AUDIT_LEVEL,
        additions: &[("is_account_unconfirmed", TERMS_LEVEL), ("confirm_account", TERMS_LEVEL)],
        personal_data: Some(&PersonalData {
            owners: "agent_id",
            texts: "reason reference calls/last_error",
            emptied: "action",
            nulls: "account previous_account encrypted_account",
            ..PersonalData::EMPTY
        }),
    };
    const SECRETS: &'static [&'static str] = &["encrypted_account", "action"];
    const ENCRYPTED: &'static [&'static str] = &["/encrypted_account"];
    type Action = WithdrawalAction;

    fn creation_verb(&self) -> &'static str {
        "requested"
    }

    fn perform(mut self, action: WithdrawalAction) -> Result<(Self, &'static str), CodedRefusal> {
        use WithdrawalStatus::{Approved, Cancelled, Failed, Paying, Rejected, Requested};
        let WithdrawalAction { id, step, by, may_approve_own, works_alone, now_ms } = action;
        Ok(match (self.status, step) {
            (Requested, WithdrawalStep::ConfirmAccount) => {
                let verb = if self.is_account_unconfirmed { "confirmed" } else { "changed" };
                (Self { is_account_unconfirmed: false, ..self }, verb)
            }
            (Requested, WithdrawalStep::Approve) if self.is_account_unconfirmed => {
                let detail = "somebody else has entered this account: the agent or an owner must confirm it first";
                let details = json!({"reason": "UNCONFIRMED_ACCOUNT"});
                return Err(CodedRefusal::new(RefusalCode::WithdrawalLocked, detail, &details));
            }
            (Requested, WithdrawalStep::Approve) => {
                if let Some(detail) = self.reviewer_fault(&by, may_approve_own, works_alone) {
                    return Err(CodedRefusal::new(RefusalCode::InvalidTransition, detail, &json!({})));
                }
                if works_alone {
                    self.approved_by.retain(|reviewer| *reviewer != by);
                    self.approvals_required = 1;
                }
                self.approved_by.push(by);
                if self.approved_by.len() < usize::from(self.approvals_required) {
                    (self, "changed")
                } else {
                    self.paying(now_ms)
                }
            }
            (Requested | Approved, WithdrawalStep::Reject { reason }) => {
                (Self { closed_by: Some(by), ..self.closed(Rejected, Some(reason)) }, "rejected")
            }
            (Requested, WithdrawalStep::Cancel) => {
                (Self { closed_by: Some(by), ..self.closed(Cancelled, None) }, "cancelled")
            }
            (_, WithdrawalStep::MarkPaid { reference }) if self.awaits_marking() => {
                Self { closed_by: Some(by), ..self }.paid(Some(reference), now_ms)
            }
            (_, WithdrawalStep::MarkFailed { reason }) if self.awaits_marking() => {
                (Self { closed_by: Some(by), ..self.closed(Failed, Some(reason)) }, "failed")
            }
            (Failed, WithdrawalStep::Retry) => self.retried(id.uid(), now_ms),
            (Paying, WithdrawalStep::Retry) => (Self { calls: CallAttempts::at(now_ms), ..self }, "changed"),
            (_, WithdrawalStep::Report { payout_no, report }) => {
                let is_meant = payout_no == self.payout_no && self.channel.lane().is_some();
                if is_meant { self.reported(report, id.uid(), now_ms) } else { (self, "changed") }
            }
            (
                status,
                WithdrawalStep::Approve
                | WithdrawalStep::ConfirmAccount
                | WithdrawalStep::Reject { .. }
                | WithdrawalStep::Cancel
                | WithdrawalStep::MarkPaid { .. }
                | WithdrawalStep::MarkFailed { .. }
                | WithdrawalStep::Retry,
            ) => {
                let detail = format!("the withdrawal has the status {}, which does not allow this", status.as_str());
                return Err(CodedRefusal::new(RefusalCode::InvalidTransition, detail, &json!({"from": status})));
            }
        })
    }

    fn due(&self) -> Option<Due> {
        self.calls.due(self.channel.lane()?)
    }

    fn list_keys(&self) -> Vec<ListKey> {
        let agent = self.agent_id.uid();
        let has_paid_payee = self.status == WithdrawalStatus::Paid && self.channel.has_payee();
        let mut keys = vec![ListKey::ALL, self.status.list(), Self::of_agent(agent)];
        keys.extend(has_paid_payee.then(|| Self::paid_payees_of(agent)));
        keys.extend(self.calls.is_dead().then_some(DEAD_LETTERS));
        keys
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::calls::FAILURES_MAX;

    const ID: Uid = Uid(9);

    fn step(withdrawal: Withdrawal, step: WithdrawalStep) -> Result<Withdrawal, CodedRefusal> {
        let action = WithdrawalAction {
            id: ID.into(),
            step,
            by: "shop".into(),
            may_approve_own: false,
            works_alone: false,
            now_ms: 0,
        };
        withdrawal.perform(action).map(|(next, _)| next)
    }

    fn report(withdrawal: Withdrawal, report: PayoutReport) -> Withdrawal {
        step(withdrawal, WithdrawalStep::Report { payout_no: ID.to_string(), report }).unwrap()
    }

    fn paying() -> Withdrawal {
        let new = NewWithdrawal {
            agent_id: Uid(1).into(),
            amount: Money::new(100, Currency::CNY),
            channel: WithdrawalChannel::Wechat,
            account: None,
            encrypted_account: None,
            provider_account_id: None,
            day: "2026-11-20".into(),
        };
        let requested = Withdrawal::new(ID, new, "agent".into(), (&WithdrawalRules::default(), Currency::CNY), None);
        step(requested, WithdrawalStep::Approve).unwrap()
    }

    fn mark_failed(withdrawal: Withdrawal) -> Result<Withdrawal, CodedRefusal> {
        step(withdrawal, WithdrawalStep::MarkFailed { reason: "not in the bill".into() })
    }

    #[test]
    fn an_unknown_result_keeps_the_money_and_the_number() {
        let mut withdrawal = paying();
        for _ in 0..FAILURES_MAX {
            assert!(mark_failed(withdrawal.clone()).is_err());
            withdrawal = report(withdrawal, PayoutReport::CallFailed { error: "timeout".into() });
        }
        assert_eq!((withdrawal.status, withdrawal.due()), (WithdrawalStatus::Paying, None));
        assert_eq!(step(withdrawal.clone(), WithdrawalStep::Retry), Ok(paying()));
        let marked = mark_failed(withdrawal).unwrap();
        assert_eq!(step(marked.clone(), WithdrawalStep::Retry), Ok(paying()));
        assert_eq!(report(marked, PayoutReport::Paid { provider_ref: None }).status, WithdrawalStatus::Paid);
    }

    #[test]
    fn only_a_definite_failure_leads_to_a_new_number() {
        let failure = PayoutReport::Failed { reason: "not confirmed".into() };
        let again = step(report(paying(), failure.clone()), WithdrawalStep::Retry).unwrap();
        assert_eq!((again.payout_no.clone(), Withdrawal::id_in(&again.payout_no)), (format!("{ID}N2"), Some(ID)));
        assert_eq!(report(again.clone(), failure), again);
    }

    #[test]
    fn a_query_keeps_the_action_until_the_payee_has_confirmed() {
        let awaits = |action| PayoutReport::AwaitsConfirmation { provider_ref: None, action };
        let action = BTreeMap::from([("package".to_owned(), "p".to_owned())]);
        let waiting = report(report(paying(), awaits(action.clone())), awaits(BTreeMap::new()));
        assert_eq!((&waiting.action, waiting.next_call()), (&action, Some(PayoutCall::Query)));
        let paid = report(waiting, PayoutReport::Paid { provider_ref: None });
        assert!(paid.action.is_empty() && paid.due().is_none());
        assert_eq!(report(paid.clone(), PayoutReport::Failed { reason: String::new() }), paid);
    }
}
