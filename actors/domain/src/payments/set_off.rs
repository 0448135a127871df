//! Keeps a payout from returning money that the buyer has, or may get, through a reversal.
//!
//! Before a payout is sent, it waits for a dispute of its payment, and is then lowered by the
//! payment's excess. The order still records the whole refund.

use serde_json::json;

use super::{
    payment::Payment,
    refund::Refund,
    refund_payout::{Payout, PayoutCall},
    refund_steps::RefundAction,
    reversal::Reversal,
};
use crate::{
    document::{CodedRefusal, RefusalCode},
    json_text::money_object,
    ledger::{self, LedgerAccount, Leg},
    money::Money,
};

/// The change that a payout needs before it can be sent.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum PayoutCheck {
    Defer,
    /// Lowers it by an amount in minor units, which can be 0, and ends its deferral.
    SetOff(i64),
}

impl Refund {
    /// Returns what the buyer has yet to get after all set-offs; `None` if no payout is open.
    pub fn to_pay(&self) -> Option<Money> {
        let open = self.payouts.iter().filter(|payout| self.status.is_granted() && !payout.has_succeeded());
        let minor = open.map(|payout| payout.to_pay().minor).reduce(i64::saturating_add)?;
        Some(Money::new(minor, self.amount.currency))
    }

    /// Checks the amount that was paid by hand. A client that knows no debts would pay the whole, so a
    /// payout with one needs the amount.
    ///
    /// # Errors
    /// The amount is missing or wrong.
    pub fn check_paid_by_hand(&self, refund_no: Option<&str>, paid: Option<Money>) -> Result<(), CodedRefusal> {
        let is_meant = |payout: &&Payout| refund_no.map_or(payout.awaits_staff(), |number| number == payout.refund_no);
        let open = Vec::from_iter(self.payouts.iter().filter(is_meant).filter(|payout| !payout.has_succeeded()));
        let [payout] = open[..] else { return Ok(()) };

        let due = payout.to_pay();
        if paid.map_or(payout.debt_minor == 0, |paid| paid == due) {
            return Ok(());
        }
        let detail = format!("the buyer gets {due} of {}: pay that, and send it as amount", payout.amount);
        Err(CodedRefusal::new(RefusalCode::PriceChanged, detail, &json!({"to_pay": money_object::value(due)})))
    }

    /// Returns the payout of the next call, unless its provider may have received it already.
    pub fn unsent_payout(&self) -> Option<&Payout> {
        let (call, payout) = self.next_call()?;
        (call == PayoutCall::Create && !payout.pinned).then_some(payout)
    }

    /// Returns what the news about a reversal changes in a payout that it neither pays nor bounces.
    /// `set_off_minor` is the part of a failed one that it pays.
    pub fn follow_reversal(
        &self,
        reversal: &Reversal,
        set_off_minor: Option<i64>,
        now_ms: i64,
    ) -> Option<RefundAction> {
        let payout = self.payouts.iter().find(|payout| payout.payment_id == Some(reversal.payment_id))?;
        let refund_no = payout.refund_no.clone();
        if set_off_minor.is_some() || (payout.deferred && !reversal.blocks_refunds()) {
            return Some(RefundAction::SetOff { refund_no, amount_minor: set_off_minor.unwrap_or(0), now_ms });
        }
        let is_next = self.unsent_payout().is_some_and(|next| next.refund_no == refund_no && !next.deferred);
        is_next.then_some(RefundAction::Pin { refund_no })
    }
}

impl Payout {
    /// Returns the amount that staff pay by hand.
    pub fn to_pay(&self) -> Money {
        Money::new(self.amount.minor - self.set_off_minor, self.amount.currency)
    }

    /// Returns `None` if an unsent payout can be sent as it is.
    pub fn check(&self, payment: &Payment, is_disputed: bool) -> Option<PayoutCheck> {
        if is_disputed {
            return Some(PayoutCheck::Defer);
        }
        let minor = payment.excess_minor.min(self.sent().minor);
        (minor > 0 || self.deferred).then_some(PayoutCheck::SetOff(minor))
    }

    /// Returns the legs to add to those of a payout from an account. They undo the loss that the
    /// excess was posted as, and leave out a debt, which has been cleared since the approval.
    pub fn set_off_legs(&self, from: LedgerAccount) -> impl Iterator<Item = Leg> + use<> {
        let money = |minor| Money::new(minor, self.amount.currency);
        let excess = ledger::transfer(from, LedgerAccount::Chargebacks, money(self.set_off_minor - self.debt_minor));
        let debt = ledger::transfer(from, LedgerAccount::RefundClearing, money(self.debt_minor));
        excess.into_iter().chain(debt).filter(|leg| leg.amount.minor != 0)
    }

    /// Keeps back as much of a debt as leaves an amount that the provider can send. Returns that part.
    pub fn set_off_debt(&mut self, owed_minor: i64) -> Money {
        let mut kept = Money::new(owed_minor.min(self.sent().minor), self.amount.currency);
        kept.minor -= self.provider.remainder_minor(kept);
        self.debt_minor += kept.minor;
        self.set_off_minor += kept.minor;
        kept
    }
}

impl Payment {
    /// Checks that its money may be refunded to a wallet or by hand, which pays the whole amount.
    ///
    /// # Errors
    /// It has an excess.
    pub fn check_no_excess(&self) -> Result<(), CodedRefusal> {
        if self.excess_minor == 0 {
            return Ok(());
        }
        let excess = Money::new(self.excess_minor, self.currency);
        let detail =
            format!("the provider has already returned {excess} of this money: send the refund through the provider");
        let details = json!({"payment_methods": [self.provider]});
        Err(CodedRefusal::new(RefusalCode::PaymentMethodUnavailable, detail, &details))
    }
}
