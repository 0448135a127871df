//! Bodies of the requests for refunds.

use agora_api_base::{
    request::{
        check::Check,
        inputs::{FreeText, GivenOrder, GivenPaymentMethod, Label},
    },
    response::{money::GivenMoney, problem::ApiResult},
    shared::{
        items::ITEMS_MAX,
        order_lines::{LineUnitsBody, check_line_units},
    },
};
use agora_domain::{
    Money,
    command::CODE_CHARS_MAX,
    order::RefundScope,
    payments::{ManualPayout, NewRefund, RefundDestination},
};
use schemars::JsonSchema;
use serde::Deserialize;

/// Has `lines`, `shipping` or both; or `amount`; or `all` for everything that is left.
#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
#[schemars(rename = "NewRefund")]
pub struct RefundBody {
    order_no: GivenOrder,
    /// The units to refund. Unshipped ones are taken first.
    #[schemars(length(max = ITEMS_MAX))]
    lines: Option<Vec<LineUnitsBody>>,
    /// Refunds all that is left of the shipping fee.
    shipping: Option<bool>,
    /// Money without goods.
    amount: Option<GivenMoney<1>>,
    /// Refunds all units and money that are left.
    all: Option<bool>,
    to: Option<RefundDestination>,
    restock: Option<bool>,
    reason: Option<FreeText>,
    /// The amount of a preview. Any other is rejected with 409 `PRICE_CHANGED`.
    expected_amount: Option<GivenMoney>,
}

impl RefundBody {
    pub fn into_request(self, by: String) -> ApiResult<NewRefund> {
        let mut check = Check::default();
        let order = check.read("/order_no", self.order_no.clone());
        let (scope, restock) = (self.scope(&mut check), self.restock == Some(true));
        if restock && self.amount.is_some() {
            check.wrong("/restock", "INVALID", "needs lines: an amount returns no units");
        }
        let expected_amount = check.value("/expected_amount", self.expected_amount);
        let reason = check.read("/reason", self.reason.unwrap_or_default());
        let ((order, scope), reason) = check.done(order.zip(scope).zip(reason))?;
        Ok(NewRefund { order, scope, to: self.to.unwrap_or_default(), restock, reason, expected_amount, by })
    }

    fn scope(&self, check: &mut Check) -> Option<RefundScope> {
        let (lines, shipping) = (self.lines.as_deref().unwrap_or_default(), self.shipping == Some(true));
        let code = match (shipping || !lines.is_empty(), &self.amount, self.all == Some(true)) {
            (true, None, false) => {
                return Some(RefundScope::Units {
                    lines: check_line_units(check, format_args!("/lines"), lines),
                    shipping,
                });
            }
            (false, Some(given), false) => return check.read("/amount", given.clone()).map(RefundScope::Amount),
            (false, None, true) => return Some(RefundScope::Rest),
            (false, None, false) => "REQUIRED",
            _ => "INVALID",
        };
        check.wrong("", code, "must have exactly one of: lines or shipping, amount, all");
        None
    }
}

#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct RefundRejection {
    reason: Option<FreeText>,
}

impl RefundRejection {
    pub fn into_reason(self) -> ApiResult<String> {
        let mut check = Check::default();
        let reason = check.read("/reason", self.reason.unwrap_or_default());
        Ok(check.done(reason)?)
    }
}

#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct PayoutConfirmation {
    /// Required if several payouts wait for staff, and for a dead letter.
    refund_no: Option<Label<CODE_CHARS_MAX>>,
    /// How it was paid. Default: cash for cash, otherwise `bank_transfer`.
    provider: Option<GivenPaymentMethod>,
    /// Such as the number of a bank statement.
    reference: Option<FreeText>,
    /// What was paid: the payout's `amount` less `set_off_minor`. Required if it has `debt_minor`.
    amount: Option<GivenMoney>,
}

impl PayoutConfirmation {
    /// Returns the payout, and the amount that was paid.
    pub fn into_payout(self) -> ApiResult<(ManualPayout, Option<Money>)> {
        let mut check = Check::default();
        let refund_no = check.value("/refund_no", self.refund_no);
        let method = check.value("/provider", self.provider);
        let reference = check.read("/reference", self.reference.unwrap_or_default());
        let paid = check.value("/amount", self.amount);
        Ok((ManualPayout { refund_no, method, reference: check.done(reference)? }, paid))
    }
}
