//! Double-entry bookkeeping: every movement of money is a set of legs whose sum is zero.
//!
//! A positive leg debits its account, a negative leg credits it. A ledger account accepts no
//! commands: it is the sum of the legs that refer to it, stored as a row so that the trial balance
//! is a short scan.

use serde::{Deserialize, Serialize};

use crate::{
    entity::Impossible,
    id::{AccountId, Uid},
    money::{Currency, Money},
    payment_method::PaymentMethod,
};

/// An account of the general ledger. Stored in rows and in the log: append only.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub enum LedgerAccount {
    /// The shop's debt to the holder of an account.
    Wallet(AccountId),
    /// Revenue from paid orders, after discounts and without tax and shipping.
    SalesRevenue,
    /// The contra account for money that is added to or withdrawn from wallets manually.
    WalletFunding,
    TaxPayable,
    /// Shipping fees without tax.
    ShippingIncome,
    /// Deposits of presales whose balance is not paid yet.
    CustomerDeposits,
    /// Deposits that the shop keeps, because the balance was never paid.
    ForfeitedDeposits,
    /// Cash and bank transfers of cancelled orders that staff have not paid back yet.
    RefundsPayable,
    /// Money that was collected on delivery.
    Cash,
    Bank,
    /// The contra account of payments that collected no money.
    MockPayments,
    /// Money that a provider has collected for the shop. Used from feature level 6, like all
    /// following accounts.
    ProviderClearing(PaymentMethod),
    /// Approved refunds and surplus payments that have not been paid out yet.
    RefundClearing,
    ProviderFee,
    /// Money that providers withhold until a dispute is decided. Used from feature level 8, like all
    /// following accounts.
    DisputedFunds,
    /// Lost disputes, and money that a provider has returned to a buyer beyond what the shop owed.
    Chargebacks,
    /// The last digits of payments that a provider cannot collect, less those of their refunds.
    RoundingDifferences,
    /// Commissions, less their reversals, and corrections of agents' balances.
    CommissionExpense,
    /// Fees that the shop keeps of agents' withdrawals.
    WithdrawalFee,
    /// An agent's commissions of orders that are paid and not completed.
    CommissionPending(Uid),
    /// An agent's commissions that wait for their release.
    CommissionFrozen(Uid),
    CommissionAvailable(Uid),
    /// An agent's withdrawals that are requested and not yet paid.
    WithdrawalInProgress(Uid),
    /// Reversed commissions that an agent owes.
    AgentReceivable(Uid),
    /// The shop's debt to the holder of a gift card. Used from feature level 9, like all following accounts.
    GiftCard(AccountId),
    /// The contra account for gift cards that are issued, imported or corrected.
    GiftCardFunding,
}

/// One debit or credit of a posting.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Leg {
    pub account: LedgerAccount,
    /// Debit if positive, credit if negative.
    pub amount: Money,
}

/// Total debits and credits of a ledger account in one currency, in minor units.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct LedgerRow {
    pub account: LedgerAccount,
    pub currency: Currency,
    /// Sum of all debits.
    pub debit_minor: i128,
    /// Sum of all credits, not negative.
    pub credit_minor: i128,
    /// Log index of the last entry that changed the row.
    pub index: u64,
}

impl LedgerAccount {
    /// Returns the 128-bit row id: a tag and the currency, for a wallet the account's id
    /// combined with the currency, and for an agent or a gift card a hash of tag, currency and id.
    pub fn row_id(self, currency: Currency) -> u128 {
        let letters = currency.as_str().bytes().fold(0u128, |sum, byte| sum << 8 | u128::from(byte));
        let hashed = |tag: u128, owner: Uid| {
            Uid::hash_of([(tag << 32 | letters).to_be_bytes(), owner.0.to_be_bytes()].as_flattened()).0
        };
        match self {
            Self::Wallet(account) => account.0.0 ^ letters << 104,
            Self::SalesRevenue => 1 << 32 | letters,
            Self::WalletFunding => 2 << 32 | letters,
            Self::TaxPayable => 3 << 32 | letters,
            Self::ShippingIncome => 4 << 32 | letters,
            Self::CustomerDeposits => 5 << 32 | letters,
            Self::ForfeitedDeposits => 6 << 32 | letters,
            Self::RefundsPayable => 7 << 32 | letters,
            Self::Cash => 8 << 32 | letters,
            Self::Bank => 9 << 32 | letters,
            Self::MockPayments => 10 << 32 | letters,
            Self::ProviderClearing(provider) => 11 << 32 | (provider.number() as u128) << 24 | letters,
            Self::RefundClearing => 12 << 32 | letters,
            Self::ProviderFee => 13 << 32 | letters,
            Self::DisputedFunds => 14 << 32 | letters,
            Self::Chargebacks => 15 << 32 | letters,
            Self::RoundingDifferences => 16 << 32 | letters,
            Self::CommissionExpense => 17 << 32 | letters,
            Self::WithdrawalFee => 18 << 32 | letters,
            Self::CommissionPending(agent) => hashed(19, agent),
            Self::CommissionFrozen(agent) => hashed(20, agent),
            Self::CommissionAvailable(agent) => hashed(21, agent),
            Self::WithdrawalInProgress(agent) => hashed(22, agent),
            Self::AgentReceivable(agent) => hashed(23, agent),
            Self::GiftCard(card) => hashed(24, card.0),
            Self::GiftCardFunding => 25 << 32 | letters,
        }
    }

    /// Returns the agent to whom the account belongs.
    pub fn agent(mut self) -> Option<Uid> {
        self.agent_mut().copied()
    }

    pub fn agent_mut(&mut self) -> Option<&mut Uid> {
        match self {
            Self::CommissionPending(agent)
            | Self::CommissionFrozen(agent)
            | Self::CommissionAvailable(agent)
            | Self::WithdrawalInProgress(agent)
            | Self::AgentReceivable(agent) => Some(agent),
            _ => None,
        }
    }
}

impl PaymentMethod {
    /// Returns the account that a buyer's payment debits, and that the payout of a refund credits.
    /// For a gift card, `buyer` is the account of the card.
    pub fn payout_account(self, buyer: AccountId) -> LedgerAccount {
        match self {
            Self::Balance => LedgerAccount::Wallet(buyer),
            Self::GiftCard => LedgerAccount::GiftCard(buyer),
            Self::CashOnDelivery => LedgerAccount::Cash,
            Self::BankTransfer => LedgerAccount::Bank,
            Self::Mock
            | Self::Wechat
            | Self::Alipay
            | Self::Stripe
            | Self::Paypal
            | Self::Unionpay
            | Self::App(_)
            | Self::Manual(_) => LedgerAccount::ProviderClearing(self),
        }
    }
}

impl Leg {
    /// Turns a debit into a credit, and a credit into a debit.
    pub fn reversed(self) -> Self {
        Self { amount: Money::new(-self.amount.minor, self.amount.currency), ..self }
    }
}

impl LedgerRow {
    /// Returns a row without postings.
    pub fn empty(account: LedgerAccount, currency: Currency) -> Self {
        Self { account, currency, debit_minor: 0, credit_minor: 0, index: 0 }
    }

    pub fn post(&mut self, leg: &Leg, index: u64) {
        let minor = i128::from(leg.amount.minor);
        if minor >= 0 {
            self.debit_minor += minor;
        } else {
            self.credit_minor -= minor;
        }
        self.index = index;
    }
}

/// Returns the two legs that debit one account and credit the other with `amount`.
pub fn transfer(debit: LedgerAccount, credit: LedgerAccount, amount: Money) -> [Leg; 2] {
    [Leg { account: debit, amount }, Leg { account: credit, amount }.reversed()]
}

/// Checks that the legs add up to zero in every currency.
///
/// # Errors
/// [`Impossible`] with the first currency that does not balance.
pub fn balanced(legs: &[Leg]) -> Result<(), Impossible> {
    for (at, leg) in legs.iter().enumerate() {
        let currency = leg.amount.currency;
        if legs[..at].iter().any(|earlier| earlier.amount.currency == currency) {
            continue;
        }
        let of_currency = legs.iter().filter(|leg| leg.amount.currency == currency);
        let sum: i128 = of_currency.map(|leg| i128::from(leg.amount.minor)).sum();
        if sum != 0 {
            return Err(Impossible::because(format!("postings in {currency} are off balance by {sum}")));
        }
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_transfer_balances_and_half_of_it_does_not() {
        let wallet = LedgerAccount::Wallet(AccountId(Uid(7)));
        let legs = transfer(wallet, LedgerAccount::SalesRevenue, Money::new(500, Currency::CNY));
        assert_eq!(balanced(&legs), Ok(()));
        assert!(balanced(&legs[..1]).is_err());
    }

    #[test]
    fn currencies_balance_each_for_itself() {
        let usd = "USD".parse().unwrap();
        let legs = [
            Leg { account: LedgerAccount::SalesRevenue, amount: Money::new(5, Currency::CNY) },
            Leg { account: LedgerAccount::SalesRevenue, amount: Money::new(-5, usd) },
        ];
        assert!(balanced(&legs).is_err());
    }
}
