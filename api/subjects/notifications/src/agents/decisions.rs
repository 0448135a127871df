//! `withdrawal.reviewed` and `agent.reviewed`. Their `detail` has the decision and its reason, because
//! a retry or a new application replaces both.

use agora_api_base::kinds::{Notification, NotificationStatus};
use agora_domain::agents::{Withdrawal, WithdrawalChannel, WithdrawalStatus};
use agora_language::Language;

use crate::templates::{AgentDecision, Variables, default_text};

pub(super) fn detail(decision: AgentDecision, reason: &str) -> String {
    format!("{} {reason}", decision.as_str())
}

/// The approval of a payout by WeChat is no news: the request to confirm it follows within seconds,
/// and a subscribe message would use up the agent's consent.
pub(super) fn of_withdrawal(withdrawal: &Withdrawal) -> Option<AgentDecision> {
    match withdrawal.status {
        WithdrawalStatus::Requested | WithdrawalStatus::Cancelled => None,
        WithdrawalStatus::Approved => Some(AgentDecision::Approved),
        WithdrawalStatus::Paying => (!withdrawal.action.is_empty()).then_some(AgentDecision::AwaitsConfirmation),
        WithdrawalStatus::Paid if withdrawal.channel == WithdrawalChannel::Wallet => Some(AgentDecision::PaidToWallet),
        WithdrawalStatus::Paid => Some(AgentDecision::Paid),
        WithdrawalStatus::Failed => Some(AgentDecision::Failed),
        WithdrawalStatus::Rejected => Some(AgentDecision::Rejected),
    }
}

pub fn facts(message: &Notification, facts: Variables) -> Option<Variables> {
    let (key, reason) = message.detail.as_deref()?.split_once(' ')?;
    let decision = AgentDecision::ALL.into_iter().find(|decision| decision.as_str() == key)?;
    Some(Variables { decision: Some(decision), note: reason.to_owned(), ..facts })
}

/// Returns `None` for a request to confirm that is no longer needed when its turn comes.
pub fn withdrawal_facts(
    message: &Notification,
    withdrawal: &Withdrawal,
    given: Variables,
    language: &Language,
) -> Option<Variables> {
    let mut given = facts(message, given)?;
    if given.note == Withdrawal::TRANSFER_FAILED {
        default_text(language, "words", "transfer_failed").clone_into(&mut given.note);
    }
    let is_unsent = message.status == NotificationStatus::Pending;
    if is_unsent && given.decision == Some(AgentDecision::AwaitsConfirmation) && withdrawal.action.is_empty() {
        return None;
    }
    let is_returned = matches!(given.decision, Some(AgentDecision::Rejected | AgentDecision::Failed));
    let payout = (withdrawal.fee.minor > 0 && !is_returned).then_some(withdrawal.payout);
    Some(Variables { amount: Some(withdrawal.amount), payout, ..given })
}
