//! Bodies of the requests for refunds.

use std::fmt;

use agora_api_base::{
    request::{
        checked_body::{Check, Unchecked, ValidFields, apply},
        inputs::{FreeText, GivenOrder, GivenPaymentMethod, Label},
    },
    response::money::GivenMoney,
    shared::{
        items::ITEMS_MAX,
        order_lines::{LineUnitsBody, check_line_units},
    },
};
use agora_domain::{
    command::CODE_CHARS_MAX,
    order::RefundScope,
    payments::{NewRefund, RefundDestination},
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

impl Unchecked for RefundBody {
    type Valid = NewRefund;

    /// Returns the request without its author.
    fn check(self, check: &mut Check, at: fmt::Arguments<'_>) -> Option<NewRefund> {
        let order = check.read(format_args!("{at}/order_no"), self.order_no.clone());
        let (scope, restock) = (self.scope(check, at), self.restock == Some(true));
        if restock && self.amount.is_some() {
            check.wrong(format_args!("{at}/restock"), "INVALID", "needs lines: an amount returns no units");
        }
        let expected_amount = check.value(format_args!("{at}/expected_amount"), self.expected_amount);
        let reason = check.read(format_args!("{at}/reason"), self.reason.unwrap_or_default())?;
        let to = self.to.unwrap_or_default();
        Some(NewRefund { order: order?, scope: scope?, to, restock, reason, expected_amount, by: String::new() })
    }
}

impl RefundBody {
    fn scope(&self, check: &mut Check, at: fmt::Arguments<'_>) -> Option<RefundScope> {
        let (lines, shipping) = (self.lines.as_deref().unwrap_or_default(), self.shipping == Some(true));
        let code = match (shipping || !lines.is_empty(), &self.amount, self.all == Some(true)) {
            (true, None, false) => {
                return Some(RefundScope::Units {
                    lines: check_line_units(check, format_args!("{at}/lines"), lines),
                    shipping,
                });
            }
            (false, Some(given), false) => {
                return check.read(format_args!("{at}/amount"), given.clone()).map(RefundScope::Amount);
            }
            (false, None, true) => return Some(RefundScope::Rest),
            (false, None, false) => "REQUIRED",
            _ => "INVALID",
        };
        check.wrong(at, code, "must have exactly one of: lines or shipping, amount, all");
        None
    }
}

#[apply(ValidFields)]
#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct RefundRejection {
    pub reason: Option<FreeText>,
}

#[apply(ValidFields)]
#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct PayoutConfirmation {
    /// Required if several payouts wait for staff, and for a dead letter.
    pub refund_no: Option<Label<CODE_CHARS_MAX>>,
    /// How it was paid. Default: cash for cash, otherwise `bank_transfer`.
    pub provider: Option<GivenPaymentMethod>,
    /// Such as the number of a bank statement.
    pub reference: Option<FreeText>,
    /// What was paid: the payout's `amount` less `set_off_minor`. Required if it has `debt_minor`.
    pub amount: Option<GivenMoney>,
}
