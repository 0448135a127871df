//! The money that one step of an order moves.
//!
//! A deposit or a partial receipt is a debt of the shop until the rest is paid; only then is the
//! sale booked, less its reductions. A refund reverses its part of the sale at once, and is a debt
//! of the shop until it is paid out.

use super::{
    parts::Part,
    payment::{OrderPayout, OrderRefund, PaymentMethod, PaymentReceipt},
    refund_shares::RefundShares,
    sale_booking::corrected_tax,
    state::Order,
    status::OrderStatus,
};
use crate::{
    account::AccountCommand,
    id::Uid,
    ledger::{self, LedgerAccount, Leg},
    money::Money,
};

#[derive(Debug, Default, PartialEq)]
pub struct Settlement {
    /// Commands for the buyer's account.
    pub wallet: Vec<AccountCommand>,
    pub legs: Vec<Leg>,
    /// Payments of which an amount has reached the buyer again.
    pub refunded: Vec<(Uid, Money)>,
    /// Money that gift cards receive or, if negative, pay. `None` is a new card. `legs` lacks their legs.
    pub cards: Vec<(Option<Uid>, Money)>,
}

impl Settlement {
    /// Returns the settlement of the step from `before` to `after`, which must not be an edit.
    pub fn of_step(before: &Order, after: &Order) -> Self {
        let mut settlement = Self::default();
        let position = before.receipts().count();
        let receipt = after.receipts().nth(position).map(|(_, receipt)| receipt);
        let from_wallet =
            receipt.filter(|receipt| receipt.method == PaymentMethod::Balance).map(|receipt| receipt.amount);
        let ended_hold = before.held_amount().filter(|_| after.held_amount().is_none());
        let order = before.id;
        settlement.wallet.extend(match (from_wallet, ended_hold) {
            (Some(amount), Some(_)) => Some(AccountCommand::Capture { order, amount }),
            (Some(amount), None) => Some(AccountCommand::Pay { order, amount }),
            (None, Some(amount)) => Some(AccountCommand::ReleaseHold { order, amount }),
            (None, None) => None,
        });
        let part = after.parts_of(before.steps.len() + 1).next();
        if let Some(PaymentReceipt { method, amount }) = receipt {
            let payment = after.source_of(position as u32).map(|source| source.payment);
            if method == PaymentMethod::GiftCard {
                settlement.cards.push((after.card_of(position), Money::new(-amount.minor, amount.currency)));
            } else {
                settlement.legs.push(Leg { account: account_of(after, method, payment), amount });
            }
            settlement.legs.extend(credits(before).into_iter().map(Leg::reversed).chain(credits(after)));
        } else if let Some(Part::Reduction(_)) = part {
            if after.is_paid() {
                settlement.legs.extend(credits(before).into_iter().map(Leg::reversed).chain(credits(after)));
            }
        } else if let Some(Part::TaxCorrection(_)) = part {
            settlement.reverse_sale(after, &corrected_tax(before, after));
        } else if let Some(Part::KeptDeposit(shares)) = part {
            settlement.reverse_sale(after, shares);
            settlement.credit(
                after,
                LedgerAccount::ForfeitedDeposits,
                Money::new(shares.amount_minor(), after.total.currency),
            );
        } else if let Some(Part::Unsold(_, shares)) = part {
            let amount = Money::new(shares.amount_minor(), after.total.currency);
            settlement.reverse_sale(after, shares);
            settlement.credit(after, LedgerAccount::Chargebacks, amount);
        } else if let Some(Part::Refund(refund)) = part {
            settlement.refund(after, refund);
        } else if let Some(Part::PaidOut(paid)) = part
            && let Some(payout) = before.open_payout(*paid)
        {
            settlement.legs.push(Leg { account: LedgerAccount::RefundClearing, amount: payout.amount });
            settlement.pay_out(after, OrderPayout { method: paid.by, ..payout });
        } else if after.status().is_cancelled() && !before.status().is_cancelled() {
            settlement.cancel(after);
        } else if (before.status(), after.status()) == (OrderStatus::Refunding, OrderStatus::Cancelled) {
            for (_, paid) in after.receipts().filter(|(_, receipt)| receipt.method.is_manual()) {
                let source = account_of(after, paid.method, None);
                settlement.legs.extend(ledger::transfer(LedgerAccount::RefundsPayable, source, paid.amount));
            }
        }
        // The legs above leave all withheld money in the revenue.
        let tax = Money::new(after.withheld_tax_minor() - before.withheld_tax_minor(), after.total.currency);
        if tax.minor != 0 {
            settlement.legs.extend(ledger::transfer(LedgerAccount::SalesRevenue, LedgerAccount::TaxPayable, tax));
        }
        settlement
    }

    fn cancel(&mut self, order: &Order) {
        self.legs.extend(credits(order).into_iter().map(Leg::reversed));
        for (position, (_, PaymentReceipt { method, amount })) in order.receipts().enumerate() {
            let account = match method {
                _ if order.is_deposit_forfeited() && position < order.deposit_receipts() => {
                    LedgerAccount::ForfeitedDeposits
                }
                PaymentMethod::GiftCard => {
                    self.cards.push((order.card_of(position), amount));
                    continue;
                }
                _ if method.is_manual() => LedgerAccount::RefundsPayable,
                _ => account_of(order, method, None),
            };
            self.credit(order, account, amount);
        }
    }

    fn reverse_sale(&mut self, order: &Order, shares: &RefundShares) {
        let shipping = shares.shipping.amount_minor - shares.shipping.tax_minor;
        let sale = sale(order, shares.amount_minor(), shares.tax_minor(), shipping);
        self.legs.extend(sale.into_iter().filter(|leg| leg.amount.minor != 0).map(Leg::reversed));
    }

    fn refund(&mut self, order: &Order, OrderRefund { shares, payouts, .. }: &OrderRefund) {
        self.reverse_sale(order, shares);
        for payout in payouts {
            if payout.is_immediate() {
                self.pay_out(order, *payout);
            } else {
                self.credit(order, LedgerAccount::RefundClearing, payout.amount);
            }
        }
    }

    fn pay_out(&mut self, order: &Order, OrderPayout { receipt, payment, method, amount }: OrderPayout) {
        if method == PaymentMethod::GiftCard {
            self.cards.push((order.card_of(receipt as usize), amount));
        } else {
            self.credit(order, account_of(order, method, payment), amount);
        }
        self.refunded.extend(payment.map(|payment| (payment, amount)));
    }

    fn credit(&mut self, order: &Order, account: LedgerAccount, amount: Money) {
        if let LedgerAccount::Wallet(_) = account {
            self.wallet.push(AccountCommand::Refund { order: order.id, amount });
        }
        self.legs.push(Leg { account, amount }.reversed());
    }
}

/// Returns the account through which money moves. The mock provider's statements list only payments,
/// so other mock receipts stay out of its account.
fn account_of(order: &Order, method: PaymentMethod, payment: Option<Uid>) -> LedgerAccount {
    match (method, payment) {
        (PaymentMethod::Mock, None) => LedgerAccount::MockPayments,
        _ => method.payout_account(order.account),
    }
}

/// Returns the credits that stand against the payments of an order.
fn credits(order: &Order) -> Vec<Leg> {
    let (mut tax, mut shipping) = order.bill().map_or((0, 0), |bill| {
        (bill.tax_minor(), bill.shipping.as_ref().map_or(0, |shipping| shipping.payable_minor - shipping.tax_minor))
    });
    for shares in order.uncharged_shares() {
        tax -= shares.tax_minor();
        shipping -= shares.shipping.amount_minor - shares.shipping.tax_minor;
    }
    order.received_minor().map_or_else(Vec::new, |received| sale(order, received, tax, shipping))
}

/// Returns the credits for an amount that includes tax and a shipping fee.
fn sale(order: &Order, amount_minor: i64, tax_minor: i64, shipping_minor: i64) -> Vec<Leg> {
    let credit = |account, minor: i64| Leg { account, amount: Money::new(-minor, order.total.currency) };
    if !order.is_paid() {
        return vec![credit(LedgerAccount::CustomerDeposits, amount_minor)];
    }
    let others = [credit(LedgerAccount::TaxPayable, tax_minor), credit(LedgerAccount::ShippingIncome, shipping_minor)];
    let mut legs = vec![credit(LedgerAccount::SalesRevenue, amount_minor - tax_minor - shipping_minor)];
    legs.extend(others.into_iter().filter(|leg| leg.amount.minor != 0));
    legs
}
