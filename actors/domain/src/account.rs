//! An account of a customer, of the shop or of a gift card, with one wallet per currency.
//!
//! Invariant: held money never exceeds the balance, so a granted payment can always be booked.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};

use crate::{
    entity::{At, Entity, Impossible, Kind},
    id::{AccountId, OrderId},
    ledger::LedgerAccount,
    money::{AMOUNT_MINOR_MAX, Currency, Money},
};

/// Maximum number of currencies in which one account may hold money.
pub const CURRENCIES_MAX: usize = 16;

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum AccountKind {
    Customer,
    House,
    /// Has the money of the gift card with the same id. Used from feature level 9.
    GiftCard,
}

/// The money of an account in one currency, in minor units.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Wallet {
    /// Includes held money. Manual deposits are limited to [`AMOUNT_MINOR_MAX`]; a refund is never
    /// refused and may exceed it.
    pub balance_minor: i64,
    /// The part of the balance that is held for orders.
    pub held_minor: i64,
    /// Amount that pending grants take from the available money. Zero in every stored row.
    #[serde(skip)]
    taken_minor: i64,
    /// Amount that pending grants take from the room below [`AMOUNT_MINOR_MAX`]. Zero in every
    /// stored row.
    #[serde(skip)]
    coming_minor: i64,
}

impl Wallet {
    /// Returns the money that can be held or spent, never negative.
    pub fn available_minor(&self) -> i64 {
        self.balance_minor.saturating_sub(self.held_minor).saturating_sub(self.taken_minor).max(0)
    }

    /// Returns the balance after adding `more`, including money that pending grants will add.
    fn would_hold_minor(&self, more: i64) -> i64 {
        self.balance_minor.saturating_add(self.coming_minor).saturating_add(more)
    }
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Account {
    pub id: AccountId,
    pub kind: AccountKind,
    pub name: String,
    pub wallets: BTreeMap<Currency, Wallet>,
    /// Number of changes, including the creation.
    pub version: u64,
    /// Log index of the last entry that changed the account.
    pub index: u64,
    /// Log time of the creation, in milliseconds since the Unix epoch.
    pub created_ms: i64,
}

impl Account {
    /// Returns the wallet of a currency, or an empty one if the account has none.
    pub fn wallet(&self, currency: Currency) -> Wallet {
        self.wallets.get(&currency).copied().unwrap_or_default()
    }

    pub fn ledger_account(&self) -> LedgerAccount {
        match self.kind {
            AccountKind::Customer | AccountKind::House => LedgerAccount::Wallet(self.id),
            AccountKind::GiftCard => LedgerAccount::GiftCard(self.id),
        }
    }

    /// Changes the pending amounts of a wallet: `taken` and `coming` are the factors by which
    /// `amount` counts towards each.
    fn fly(&mut self, amount: &Money, taken: i64, coming: i64) {
        // An amount of zero must not create a wallet, as in `evolve`.
        if amount.minor != 0 {
            let wallet = self.wallets.entry(amount.currency).or_default();
            wallet.taken_minor += taken * amount.minor;
            wallet.coming_minor += coming * amount.minor;
        }
    }
}

#[derive(Clone, Debug, PartialEq)]
pub enum AccountCommand {
    /// Checks that the account exists, for an order that is placed in its name.
    Use,
    /// Adds money or, if negative, withdraws it.
    Adjust {
        /// Must not be zero.
        amount: Money,
        reason: String,
    },
    /// Reserves money for an order.
    Hold { order: OrderId, amount: Money },
    /// Releases money that was held for an order.
    ReleaseHold { order: OrderId, amount: Money },
    /// Spends money that was held for the order.
    Capture { order: OrderId, amount: Money },
    /// Spends available money without a hold.
    Pay { order: OrderId, amount: Money },
    /// Refunds money that was spent on an order.
    Refund { order: OrderId, amount: Money },
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub enum AccountEvent {
    Created {
        id: AccountId,
        kind: AccountKind,
        name: String,
    },
    /// Money was added or withdrawn manually.
    Adjusted {
        /// Negative for a withdrawal.
        amount: Money,
        reason: String,
    },
    /// Money was reserved for an order.
    Held {
        order: OrderId,
        amount: Money,
    },
    /// Held money became available again.
    HoldReleased {
        order: OrderId,
        amount: Money,
    },
    /// Held money was spent.
    Captured {
        order: OrderId,
        amount: Money,
    },
    /// Available money was spent.
    Paid {
        order: OrderId,
        amount: Money,
    },
    /// Spent money was refunded.
    Refunded {
        order: OrderId,
        amount: Money,
    },
}

/// Reasons for refusing a command, in order of precedence.
#[derive(Clone, Debug, PartialEq)]
pub enum AccountRefusal {
    NotFound,
    /// The available money is less than the requested amount.
    Insufficient {
        requested: Money,
        available: Money,
    },
    /// The balance would exceed [`AMOUNT_MINOR_MAX`].
    TooMuch {
        /// The amount that was to be added.
        amount: Money,
    },
    /// The account already has wallets in [`CURRENCIES_MAX`] currencies.
    TooManyCurrencies {
        limit: u64,
    },
}

fn spendable(account: &Account, amount: Money) -> Result<(), AccountRefusal> {
    let available = Money::new(account.wallet(amount.currency).available_minor(), amount.currency);
    if amount.minor > available.minor {
        return Err(AccountRefusal::Insufficient { requested: amount, available });
    }
    Ok(())
}

impl AccountEvent {
    /// Returns the amount that the event adds to a wallet's balance; it may be negative.
    pub fn balance_change(&self) -> Option<Money> {
        match self {
            Self::Created { .. } | Self::Held { .. } | Self::HoldReleased { .. } => None,
            Self::Adjusted { amount, .. } | Self::Refunded { amount, .. } => Some(*amount),
            Self::Captured { amount, .. } | Self::Paid { amount, .. } => {
                Some(Money::new(amount.minor.saturating_neg(), amount.currency))
            }
        }
    }
}

impl Entity for Account {
    const KIND: Kind = Kind::Account;
    type Command = AccountCommand;
    type Event = AccountEvent;
    type Terms = ();
    type Refusal = AccountRefusal;
    type Extension = ();

    fn commutes(_command: &AccountCommand) -> bool {
        true
    }

    fn decide(state: Option<&Self>, command: &AccountCommand) -> Result<Vec<AccountEvent>, AccountRefusal> {
        let account = state.ok_or(AccountRefusal::NotFound)?;
        let event = match command {
            // An id can be guessed, so it must not be enough to spend a card.
            AccountCommand::Use | AccountCommand::Hold { .. } if account.kind == AccountKind::GiftCard => {
                return Err(AccountRefusal::NotFound);
            }
            AccountCommand::Use => return Ok(Vec::new()),
            AccountCommand::Adjust { amount, reason } => {
                if amount.minor < 0 {
                    spendable(account, Money::new(amount.minor.saturating_neg(), amount.currency))?;
                } else if account.wallet(amount.currency).would_hold_minor(amount.minor) > AMOUNT_MINOR_MAX {
                    return Err(AccountRefusal::TooMuch { amount: *amount });
                }
                if !account.wallets.contains_key(&amount.currency) && account.wallets.len() >= CURRENCIES_MAX {
                    return Err(AccountRefusal::TooManyCurrencies { limit: CURRENCIES_MAX as u64 });
                }
                AccountEvent::Adjusted { amount: *amount, reason: reason.clone() }
            }
            AccountCommand::Hold { order, amount } => {
                spendable(account, *amount)?;
                AccountEvent::Held { order: *order, amount: *amount }
            }
            AccountCommand::ReleaseHold { order, amount } => {
                AccountEvent::HoldReleased { order: *order, amount: *amount }
            }
            AccountCommand::Capture { order, amount } => AccountEvent::Captured { order: *order, amount: *amount },
            AccountCommand::Pay { order, amount } => {
                spendable(account, *amount)?;
                AccountEvent::Paid { order: *order, amount: *amount }
            }
            AccountCommand::Refund { order, amount } => AccountEvent::Refunded { order: *order, amount: *amount },
        };
        Ok(vec![event])
    }

    fn evolve(state: &mut Option<Self>, event: &AccountEvent, at: At) -> Result<(), Impossible> {
        if let AccountEvent::Created { id, kind, name } = event {
            if state.is_some() {
                return Err(Impossible::because(format!("{id} created twice")));
            }
            *state = Some(Self {
                id: *id,
                kind: *kind,
                name: name.clone(),
                wallets: BTreeMap::new(),
                version: 1,
                index: at.index,
                created_ms: at.time_ms,
            });
            return Ok(());
        }
        let account =
            state.as_mut().ok_or_else(|| Impossible::because("an event for an account that was never created"))?;
        // The amount, and the factors by which it changes the balance and the held money.
        let (amount, balance, held) = match event {
            AccountEvent::Created { .. } => return Err(Impossible::because("created twice")),
            AccountEvent::Adjusted { amount, .. } | AccountEvent::Refunded { amount, .. } => (amount, 1, 0),
            AccountEvent::Held { amount, .. } => (amount, 0, 1),
            AccountEvent::HoldReleased { amount, .. } => (amount, 0, -1),
            AccountEvent::Captured { amount, .. } => (amount, -1, -1),
            AccountEvent::Paid { amount, .. } => (amount, -1, 0),
        };
        let mut wallet = account.wallet(amount.currency);
        let balance = i128::from(wallet.balance_minor) + balance * i128::from(amount.minor);
        let held = i128::from(wallet.held_minor) + held * i128::from(amount.minor);
        let (Ok(balance_minor), Ok(held_minor)) = (i64::try_from(balance), i64::try_from(held)) else {
            return Err(Impossible::because(format!("{event:?} leaves balance {balance} and held {held}")));
        };
        if held_minor < 0 || held_minor > balance_minor {
            return Err(Impossible::because(format!("{event:?} leaves balance {balance} and held {held}")));
        }
        (wallet.balance_minor, wallet.held_minor) = (balance_minor, held_minor);
        // An amount of zero, held for a free order, must not create a wallet: [`CURRENCIES_MAX`] is
        // only checked for manual changes.
        if amount.minor != 0 {
            account.wallets.insert(amount.currency, wallet);
        }
        account.version += 1;
        account.index = at.index;
        Ok(())
    }

    fn take(&mut self, event: &AccountEvent) {
        match event {
            AccountEvent::Adjusted { amount, .. } if amount.minor < 0 => self.fly(amount, -1, 0),
            AccountEvent::Held { amount, .. } | AccountEvent::Paid { amount, .. } => self.fly(amount, 1, 0),
            // Takes room below the limit and, if the currency is new to the account, one of its
            // wallets.
            AccountEvent::Adjusted { amount, .. } | AccountEvent::Refunded { amount, .. } => self.fly(amount, 0, 1),
            AccountEvent::Created { .. } | AccountEvent::HoldReleased { .. } | AccountEvent::Captured { .. } => {}
        }
    }

    fn give(&mut self, event: &AccountEvent) {
        match event {
            AccountEvent::Adjusted { amount, .. } if amount.minor < 0 => self.fly(amount, 0, 1),
            AccountEvent::Captured { amount, .. } | AccountEvent::Paid { amount, .. } => self.fly(amount, 0, -1),
            AccountEvent::Adjusted { amount, .. }
            | AccountEvent::HoldReleased { amount, .. }
            | AccountEvent::Refunded { amount, .. } => self.fly(amount, -1, 0),
            AccountEvent::Created { .. } | AccountEvent::Held { .. } => {}
        }
    }

    fn terms(state: Option<&Self>) -> Option<()> {
        state.map(|_| ())
    }

    fn index(&self) -> u64 {
        self.index
    }
}
