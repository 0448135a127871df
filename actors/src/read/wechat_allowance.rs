//! What an agent can still withdraw by WeChat, within the limits of the merchant's account.
//!
//! WeChat counts a transfer on the day on which it is sent, and staff may approve the requests of several
//! days at once. So a withdrawal counts as long as it is open, and then on the day of its payment.

use agora_domain::{
    Uid,
    agents::{Withdrawal, WithdrawalChannel, WithdrawalRules},
    document::DocumentBody,
    id::PrefixedId,
    payments::{ProviderAccount, RefundSettings, TransferLimits},
    time::DAY_MS,
};
use agora_storage::{Error, Result};

use super::ReadView;

/// Maximum number of an agent's latest withdrawals that are counted.
const COUNTED_MAX: usize = 200;
const CHINA_OFFSET_MS: i64 = 8 * 60 * 60 * 1_000;

impl ReadView {
    /// Returns `rules` with WeChat's limits in place of the shop's, as amounts that include the fee. The
    /// daily limit is the part that the agent has left.
    ///
    /// # Errors
    /// Storage errors.
    pub fn wechat_allowance(&self, agent: Uid, rules: &WithdrawalRules, now_ms: i64) -> Result<WithdrawalRules> {
        let mut allowance =
            WithdrawalRules { min_minor: None, max_minor: None, daily_limit_minor: None, ..rules.clone() };
        let Some(limits) = self.transfer_limits()? else { return Ok(allowance) };

        let day_of = |time_ms: i64| (time_ms + CHINA_OFFSET_MS).div_euclid(DAY_MS);
        let mut left_minor = limits.daily_limit_minor;
        for id in self.document_ids::<Withdrawal>(Withdrawal::of_agent(agent), None, true).take(COUNTED_MAX) {
            let Some(earlier) = self.content::<Withdrawal>(id?.uid())? else { continue };
            let is_past = earlier.paid_at.is_some_and(|at| day_of(at.ms()) < day_of(now_ms));
            if earlier.channel == WithdrawalChannel::Wechat && !earlier.status.is_returned() && !is_past {
                left_minor = (left_minor - earlier.payout.minor).max(0);
            }
        }

        let largest_amount = |payout_minor: i64| rules.amount_minor_for(payout_minor + 1) - 1;
        allowance.max_minor = Some(largest_amount(limits.max_minor));
        allowance.daily_limit_minor = Some(largest_amount(left_minor));
        Ok(allowance)
    }

    fn transfer_limits(&self) -> Result<Option<TransferLimits>> {
        let active = self.document_by_code::<ProviderAccount>(WithdrawalChannel::Wechat.as_str())?;
        let Some(document) = active else { return Ok(None) };
        let account: ProviderAccount = document.read().map_err(|error| Error::corrupt(error.to_string()))?;
        let settings: RefundSettings = self.content(RefundSettings::KIND.only_id())?.unwrap_or_default();
        Ok(account.options.transfer_limits.or(settings.wechat_payouts_limited.then(TransferLimits::default)))
    }
}
