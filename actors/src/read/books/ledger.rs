//! Compares the ledger with orders, wallets and gift cards.
//!
//! Sales are summed from the lines of orders, not by `Settlement`, whose postings are to be checked.

use agora_domain::{
    Account, Currency, Kind, Money, Order, OrderStatus, Uid,
    books::{BooksDifference, BooksRule},
    document::DocumentId,
    ledger::{LedgerAccount, LedgerRow},
    order::{Part, SaleBooking},
    payments::GiftCard,
};
use agora_storage::Result;

use super::tally::{BooksSum, BooksTally};
use crate::read::ReadView;

pub(super) fn add_order(view: &ReadView, order: &Order, tally: &mut BooksTally) -> Result<()> {
    if let Some(held) = order.held_amount() {
        tally.add_expected(BooksSum::Held(order.account), held);
    }
    check_sold_cards(view, order, tally)?;
    let Some(received_minor) = order.received_minor() else { return Ok(()) };
    let mut credit =
        |account, minor| tally.add_expected(BooksSum::Ledger(account), Money::new(minor, order.total.currency));
    if let Some(owed) = order.manual_refund().filter(|_| order.status() == OrderStatus::Refunding) {
        credit(LedgerAccount::RefundsPayable, owed.minor);
    }
    if !order.is_paid() && !order.status().is_cancelled() {
        credit(LedgerAccount::CustomerDeposits, received_minor - order.refunded_minor());
    }
    credit_sale(order, &view.chargebacks(order)?, &mut credit);
    Ok(())
}

fn check_sold_cards(view: &ReadView, order: &Order, tally: &mut BooksTally) -> Result<()> {
    let money = |minor: i64| Some(Money::new(minor, order.total.currency));
    for &line_id in order.gift_card_lines() {
        let cards = view.gift_cards_of(order.id)?.into_iter().filter(|stored| stored.card.line_id == Some(line_id));
        let found = money(cards.map(|stored| stored.card.paid_minor()).sum());
        tally.compare(
            BooksRule::GiftCardSale,
            (&order.id, order.id),
            found,
            money(order.gift_card_value_minor(line_id)),
        );
    }
    Ok(())
}

/// Passes on the revenue, shipping income and tax of each step of an order.
pub(super) fn credit_sale(order: &Order, chargebacks: &[Uid], credit: &mut dyn FnMut(LedgerAccount, i64)) {
    let mut after = order.clone();
    while after.version() > 1 && after.received_minor().is_some() {
        let before = after.clone().at_version(after.version() - 1);
        let refund = after.parts_of(after.steps.len()).find_map(Part::as_refund);
        let is_chargeback = refund.is_some_and(|refund| chargebacks.contains(&refund.id));
        let SaleBooking { sold, returned, withheld } = SaleBooking::of_step(&before, &after, is_chargeback);
        credit(LedgerAccount::SalesRevenue, withheld.amount_minor - withheld.tax_minor);
        credit(LedgerAccount::TaxPayable, withheld.tax_minor);
        for (sign, shares) in [(1, sold), (-1, returned)] {
            let Some(shares) = shares else { continue };
            let fee_minor = shares.shipping.amount_minor - shares.shipping.tax_minor;
            credit(LedgerAccount::SalesRevenue, sign * (shares.gross_minor() - shares.tax_minor() - fee_minor));
            credit(LedgerAccount::ShippingIncome, sign * fee_minor);
            credit(LedgerAccount::TaxPayable, sign * shares.tax_minor());
        }
        after = before;
    }
}

pub(super) fn check_account(view: &ReadView, account: &Account, tally: &mut BooksTally) -> Result<()> {
    for (&currency, wallet) in &account.wallets {
        tally.add_found(BooksSum::Held(account.id), currency, wallet.held_minor.into());
        let booked_minor = view.ledger_credit_minor(account.ledger_account(), currency)?;
        compare_wallet(account.ledger_account(), currency, booked_minor, wallet.balance_minor.into(), tally);
    }
    Ok(())
}

pub(super) fn check_row(view: &ReadView, row: &LedgerRow, tally: &mut BooksTally) -> Result<()> {
    tally.result.checked.ledger_accounts += 1;
    let minor = row.credit_minor - row.debit_minor;
    tally.add_found(BooksSum::Trial, row.currency, minor);
    let (LedgerAccount::Wallet(id) | LedgerAccount::GiftCard(id)) = row.account else {
        tally.add_found(BooksSum::Ledger(row.account), row.currency, minor);
        return Ok(());
    };
    let holder: Option<Account> = view.entity(Kind::Account, id.0.0)?;
    if !holder
        .is_some_and(|holder| holder.ledger_account() == row.account && holder.wallets.contains_key(&row.currency))
    {
        compare_wallet(row.account, row.currency, minor, 0, tally);
    }
    Ok(())
}

/// Wallets are compared at once, because there may be too many for the sums in memory.
fn compare_wallet(
    account: LedgerAccount,
    currency: Currency,
    booked_minor: i128,
    balance_minor: i128,
    tally: &mut BooksTally,
) {
    if booked_minor != balance_minor {
        let (rule, subject) = match account {
            LedgerAccount::GiftCard(id) => (BooksRule::GiftCardBalance, DocumentId::<GiftCard>::from(id.0).to_string()),
            LedgerAccount::Wallet(id) => (BooksRule::WalletBalance, id.to_string()),
            _ => return,
        };
        let difference = BooksDifference::new(rule, Some(subject), None);
        tally.result.add(difference.with_figures(booked_minor, balance_minor, Some(currency)));
    }
}
