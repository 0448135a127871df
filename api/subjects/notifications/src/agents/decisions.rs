//! `withdrawal.reviewed` and `agent.reviewed`. Their `detail` has the decision and its reason, because
//! a retry or a new application replaces both.

use agora_api_base::kinds::{Notification, NotificationStatus};
use agora_domain::{
    agents::{Withdrawal, WithdrawalChannel, WithdrawalStatus},
    shop::ShopLanguage,
};

use crate::templates::{AgentDecision, Variables};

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
    language: ShopLanguage,
) -> Option<Variables> {
    let mut given = facts(message, given)?;
    if given.note == Withdrawal::TRANSFER_FAILED {
        transfer_failed(language).clone_into(&mut given.note);
    }
    let is_unsent = message.status == NotificationStatus::Pending;
    if is_unsent && given.decision == Some(AgentDecision::AwaitsConfirmation) && withdrawal.action.is_empty() {
        return None;
    }
    let is_returned = matches!(given.decision, Some(AgentDecision::Rejected | AgentDecision::Failed));
    let payout = (withdrawal.fee.minor > 0 && !is_returned).then_some(withdrawal.payout);
    Some(Variables { amount: Some(withdrawal.amount), payout, ..given })
}

fn transfer_failed(language: ShopLanguage) -> &'static str {
    match language {
        ShopLanguage::English => Withdrawal::TRANSFER_FAILED,
        ShopLanguage::Chinese => "微信转账未完成，或未及时确认收款。请重新申请，或联系商家。",
        ShopLanguage::German => {
            "WeChat hat die Überweisung nicht ausgeführt, oder sie wurde nicht rechtzeitig bestätigt. \
             Versuchen Sie es erneut oder wenden Sie sich an den Shop."
        }
        ShopLanguage::French => {
            "WeChat n’a pas effectué le virement, ou il n’a pas été confirmé à temps. Réessayez ou \
             contactez la boutique."
        }
        ShopLanguage::Spanish => {
            "WeChat no completó la transferencia, o no se confirmó a tiempo. Es posible volver a \
             solicitarla o contactar con la tienda."
        }
        ShopLanguage::Japanese => {
            "WeChatでの送金が完了しなかったか、期限内に確認されませんでした。\
             もう一度申請するか、ショップにお問い合わせください。"
        }
    }
}
