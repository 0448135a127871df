//! The money that one step of an order moves.
//!
//! A deposit is a debt of the shop until the balance is paid; only then is the sale booked. A
//! refund takes the way that the payment took, so a mock payment never becomes money in a wallet.

use super::{
    payment::{PaymentMethod, PaymentReceipt},
    state::Order,
    status::OrderStatus,
};
use crate::{
    account::AccountCommand,
    ledger::{self, LedgerAccount, Leg},
    money::Money,
};

#[derive(Debug, Default, PartialEq)]
pub struct Settlement {
    /// Commands for the buyer's account.
    pub wallet: Vec<AccountCommand>,
    pub legs: Vec<Leg>,
}

impl Settlement {
    /// Returns the settlement of the step from `before` to `after`, which must not be an edit.
    pub fn of_step(before: &Order, after: &Order) -> Self {
        let mut settlement = Self::default();
        let receipt = after.receipts().nth(before.receipts().count()).map(|(_, receipt)| receipt);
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
        if let Some(PaymentReceipt { method, amount }) = receipt {
            settlement.legs.push(Leg { account: method.ledger_account(before.account), amount });
            settlement.legs.extend(credits(before).into_iter().map(Leg::reversed).chain(credits(after)));
        } else if after.status().is_cancelled() && !before.status().is_cancelled() {
            settlement.cancel(after);
        } else if (before.status(), after.status()) == (OrderStatus::Refunding, OrderStatus::Cancelled) {
            for (_, paid) in after.receipts().filter(|(_, receipt)| receipt.method.is_manual()) {
                let source = paid.method.ledger_account(after.account);
                settlement.legs.extend(ledger::transfer(LedgerAccount::RefundsPayable, source, paid.amount));
            }
        }
        settlement
    }

    fn cancel(&mut self, order: &Order) {
        self.legs.extend(credits(order).into_iter().map(Leg::reversed));
        for (_, PaymentReceipt { method, amount }) in order.receipts() {
            let account = match method {
                _ if order.is_deposit_forfeited() => LedgerAccount::ForfeitedDeposits,
                _ if method.is_manual() => LedgerAccount::RefundsPayable,
                _ => method.ledger_account(order.account),
            };
            if let LedgerAccount::Wallet(_) = account {
                self.wallet.push(AccountCommand::Refund { order: order.id, amount });
            }
            self.legs.push(Leg { account, amount }.reversed());
        }
    }
}

/// Returns the credits that stand against the payments of an order.
fn credits(order: &Order) -> Vec<Leg> {
    let credit = |account, minor: i64| Leg { account, amount: Money::new(-minor, order.total.currency) };
    if !order.is_paid() {
        return order
            .received_minor()
            .map(|minor| credit(LedgerAccount::CustomerDeposits, minor))
            .into_iter()
            .collect();
    }
    let (tax, shipping) = order.bill().map_or((0, 0), |bill| {
        (bill.tax_minor(), bill.shipping.as_ref().map_or(0, |shipping| shipping.payable_minor - shipping.tax_minor))
    });
    let others = [credit(LedgerAccount::TaxPayable, tax), credit(LedgerAccount::ShippingIncome, shipping)];
    let mut legs = vec![credit(LedgerAccount::SalesRevenue, order.total.minor - tax - shipping)];
    legs.extend(others.into_iter().filter(|leg| leg.amount.minor != 0));
    legs
}
