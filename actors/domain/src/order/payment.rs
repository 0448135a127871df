//! How orders are paid.

use serde::{Deserialize, Serialize};

use crate::{id::AccountId, ledger::LedgerAccount, money::Money};

/// The payment methods of the first release, as its commands name them.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Provider {
    /// The buyer's wallet.
    Balance,
}

/// Stored in rows: append only.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum PaymentMethod {
    /// The buyer's wallet.
    Balance,
    CashOnDelivery,
    BankTransfer,
    /// Succeeds immediately and collects no money. For demonstrations and tests.
    Mock,
}

impl PaymentMethod {
    pub const ALL: [Self; 4] = [Self::Balance, Self::CashOnDelivery, Self::BankTransfer, Self::Mock];

    /// Returns the name that the API uses.
    pub fn as_str(self) -> &'static str {
        match self {
            Self::Balance => "balance",
            Self::CashOnDelivery => "cash_on_delivery",
            Self::BankTransfer => "bank_transfer",
            Self::Mock => "mock",
        }
    }

    /// Whether the money moves outside the system, so that staff confirm payments and refunds.
    pub fn is_manual(self) -> bool {
        matches!(self, Self::CashOnDelivery | Self::BankTransfer)
    }

    /// Returns the account that a payment of this buyer debits.
    pub(super) fn ledger_account(self, buyer: AccountId) -> LedgerAccount {
        match self {
            Self::Balance => LedgerAccount::Wallet(buyer),
            Self::CashOnDelivery => LedgerAccount::Cash,
            Self::BankTransfer => LedgerAccount::Bank,
            Self::Mock => LedgerAccount::MockPayments,
        }
    }
}

/// One of the two payments of a presale.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "SCREAMING_SNAKE_CASE")]
pub enum Instalment {
    Deposit,
    Balance,
}

/// A request to pay the amount that is due. With a manual method, it confirms that the money has
/// arrived, so only staff may send it.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct PaymentRequest {
    pub method: PaymentMethod,
    /// The order's total as the client has seen it. An edit may have changed it since.
    pub expected_total: Option<Money>,
    /// Prevents a repeated request for the deposit from paying the balance.
    pub instalment: Option<Instalment>,
    /// Free text, such as the number of a bank statement.
    pub reference: String,
}

impl From<PaymentMethod> for PaymentRequest {
    fn from(method: PaymentMethod) -> Self {
        Self { method, expected_total: None, instalment: None, reference: String::new() }
    }
}

/// Money that an order has received.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct PaymentReceipt {
    pub method: PaymentMethod,
    pub amount: Money,
}
