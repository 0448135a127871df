//! The differences that a check has found so far, and the sums that it compares at its end.

use std::{collections::BTreeMap, fmt::Display};

use agora_domain::{
    AccountId, Currency, Money, OrderId, Uid,
    agents::Agent,
    books::{BooksDifference, BooksResult, BooksRule},
    document::DocumentId,
    ledger::LedgerAccount,
};

#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum BooksSum {
    /// Credits less debits of all accounts.
    Trial,
    /// Credits less debits of one account.
    Ledger(LedgerAccount),
    Held(AccountId),
    Agent(BooksRule, Uid),
}

impl BooksSum {
    /// Returns the rule and the subject of a difference, or `None` if nothing predicts this sum.
    fn describe(self) -> Option<(BooksRule, Option<String>)> {
        use LedgerAccount::{
            CustomerDeposits, RefundClearing, RefundsPayable, SalesRevenue, ShippingIncome, TaxPayable,
        };
        let agent = |id: Uid| Some(DocumentId::<Agent>::from(id).to_string());
        Some(match self {
            Self::Trial => (BooksRule::TrialBalance, None),
            Self::Held(account) => (BooksRule::WalletHolds, Some(account.to_string())),
            Self::Agent(rule, id) => (rule, agent(id)),
            Self::Ledger(SalesRevenue) => (BooksRule::Revenue, None),
            Self::Ledger(ShippingIncome) => (BooksRule::Shipping, None),
            Self::Ledger(TaxPayable) => (BooksRule::Tax, None),
            Self::Ledger(CustomerDeposits) => (BooksRule::Deposits, None),
            Self::Ledger(RefundClearing | RefundsPayable) => (BooksRule::RefundsOwed, None),
            Self::Ledger(account) => (BooksRule::AgentLedger, agent(account.agent()?)),
        })
    }
}

#[derive(Default)]
pub(super) struct BooksTally {
    pub(super) result: BooksResult,
    /// Found and expected minor units.
    sums: BTreeMap<(BooksSum, Currency), (i128, i128)>,
}

impl BooksTally {
    pub(super) fn add_found(&mut self, sum: BooksSum, currency: Currency, minor: i128) {
        if minor != 0 {
            self.sums.entry((sum, currency)).or_default().0 += minor;
        }
    }

    pub(super) fn add_expected(&mut self, sum: BooksSum, amount: Money) {
        if amount.minor != 0 {
            self.sums.entry((sum, amount.currency)).or_default().1 += i128::from(amount.minor);
        }
    }

    /// Compares the amount of a document with that of its order. A missing one counts as 0.
    pub(super) fn compare(
        &mut self,
        rule: BooksRule,
        (subject, order): (&dyn Display, OrderId),
        found: Option<Money>,
        expected: Option<Money>,
    ) {
        let [found, expected] = [found, expected].map(|amount| amount.filter(|amount| amount.minor != 0));
        if found != expected {
            let minor = |amount: Option<Money>| amount.map_or(0, |amount| i128::from(amount.minor));
            let difference = BooksDifference::new(rule, Some(subject.to_string()), Some(order.to_string()));
            let currency = expected.or(found).map(|amount| amount.currency);
            self.result.add(difference.with_figures(minor(found), minor(expected), currency));
        }
    }

    pub(super) fn finish(mut self) -> BooksResult {
        for ((sum, currency), (found, expected)) in self.sums {
            if found != expected
                && let Some((rule, subject)) = sum.describe()
            {
                self.result.add(BooksDifference::new(rule, subject, None).with_figures(
                    found,
                    expected,
                    Some(currency),
                ));
            }
        }
        self.result
    }
}
