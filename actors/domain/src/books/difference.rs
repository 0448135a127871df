//! The rules that a check of the books applies, and one violation of them.

use std::fmt;

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::{
    money::Currency,
    stock::{FigureSource, StockDifference},
};

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "SCREAMING_SNAKE_CASE")]
#[schemars(inline)]
pub enum BooksArea {
    AuditChain,
    Stock,
    Payments,
    Coupons,
    Commissions,
    Ledger,
    /// Stored from feature level 9, like the following areas.
    Invoices,
    Reports,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "SCREAMING_SNAKE_CASE")]
#[schemars(inline)]
pub enum BooksRule {
    AuditChain,
    StockMovements,
    StockHolders,
    PaymentAmount,
    PaymentRefunds,
    RefundAmount,
    WalletHolds,
    CouponUse,
    CouponCount,
    PromotionBudget,
    CommissionAmount,
    AgentEarnings,
    AgentEntries,
    AgentWithdrawals,
    TrialBalance,
    Revenue,
    Shipping,
    Tax,
    Deposits,
    RefundsOwed,
    WalletBalance,
    AgentLedger,
    InvoiceTotal,
    InvoiceTax,
    ReportedSales,
    InvoiceUnpaid,
    InvoiceMissing,
    GiftCardBalance,
    GiftCardSale,
}

impl BooksRule {
    pub const ALL: [Self; 29] = [
        Self::AuditChain,
        Self::StockMovements,
        Self::StockHolders,
        Self::PaymentAmount,
        Self::PaymentRefunds,
        Self::RefundAmount,
        Self::WalletHolds,
        Self::CouponUse,
        Self::CouponCount,
        Self::PromotionBudget,
        Self::CommissionAmount,
        Self::AgentEarnings,
        Self::AgentEntries,
        Self::AgentWithdrawals,
        Self::TrialBalance,
        Self::Revenue,
        Self::Shipping,
        Self::Tax,
        Self::Deposits,
        Self::RefundsOwed,
        Self::WalletBalance,
        Self::AgentLedger,
        Self::InvoiceTotal,
        Self::InvoiceTax,
        Self::ReportedSales,
        Self::InvoiceUnpaid,
        Self::InvoiceMissing,
        Self::GiftCardBalance,
        Self::GiftCardSale,
    ];

    /// Returns its area, and the text of a violation.
    fn describe(self) -> (BooksArea, &'static str) {
        use BooksArea::{AuditChain, Commissions, Coupons, Invoices, Ledger, Payments, Reports, Stock};
        match self {
            Self::AuditChain => {
                (AuditChain, "this entry of the audit chain was changed, or entries next to it are missing")
            }
            Self::StockMovements => (Stock, "the stock differs from its movements"),
            Self::StockHolders => (Stock, "the stock differs from what orders, reservations and transfers hold"),
            Self::PaymentAmount => (Payments, "the payment differs from what its order has received"),
            Self::PaymentRefunds => (Payments, "the refunded part of the payment differs from its refunds"),
            Self::RefundAmount => (Payments, "the refund differs from what its order has returned"),
            Self::WalletHolds => (Payments, "the money held in the wallet differs from its unpaid orders"),
            Self::CouponUse => (Coupons, "the coupon and the order disagree about its use"),
            Self::CouponCount => (Coupons, "the count of the batch differs from its coupons"),
            Self::PromotionBudget => (Coupons, "the spent budget of the promotion differs from its orders"),
            Self::CommissionAmount => (Commissions, "the commission differs from what its order earns"),
            Self::AgentEarnings => (Commissions, "the agent's earnings differ from the released commissions"),
            Self::AgentEntries => (Commissions, "the agent's balance differs from its entries"),
            Self::AgentWithdrawals => (Commissions, "the agent's withdrawn money differs from the withdrawals"),
            Self::TrialBalance => (Ledger, "credits and debits are not equal"),
            Self::Revenue => (Ledger, "the revenue in the ledger differs from the orders"),
            Self::Shipping => (Ledger, "the shipping income in the ledger differs from the orders"),
            Self::Tax => (Ledger, "the tax in the ledger differs from the orders"),
            Self::Deposits => (Ledger, "the deposits in the ledger differ from the orders"),
            Self::RefundsOwed => (Ledger, "the money owed to buyers in the ledger differs from the open refunds"),
            Self::WalletBalance => (Ledger, "the ledger differs from the balance of the wallet"),
            Self::GiftCardBalance => (Ledger, "the ledger differs from the balance of the gift card"),
            Self::GiftCardSale => (Payments, "the sold gift cards differ from what their order has paid for them"),
            Self::AgentLedger => (Ledger, "the ledger differs from the agent's commissions and balance"),
            Self::InvoiceTotal => (Invoices, "the invoices less their credit notes differ from the sale"),
            Self::InvoiceTax => (Invoices, "the invoiced tax differs from the tax in the ledger"),
            Self::ReportedSales => (Reports, "the reports differ from this account of the ledger"),
            Self::InvoiceUnpaid => (Invoices, "the order is invoiced and not paid"),
            Self::InvoiceMissing => (Invoices, "the order is paid and not invoiced"),
        }
    }
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct BooksDifference {
    /// The group of the rule.
    pub area: BooksArea,
    /// The comparison that has failed.
    pub rule: BooksRule,
    /// The id of the object, or the log index of a changed entry; null for a sum of the whole shop.
    pub subject: Option<String>,
    /// The id of its order, or of the location or the agent that has the stock.
    pub related: Option<String>,
    /// With a currency, the figures are its minor units.
    #[schemars(with = "Option<Currency>")]
    pub currency: Option<String>,
    /// The stored figure; null if the rule compares none.
    pub found: Option<i64>,
    /// The figure that follows from the other records.
    pub expected: Option<i64>,
}

impl BooksDifference {
    pub fn new(rule: BooksRule, subject: Option<String>, related: Option<String>) -> Self {
        Self { area: rule.describe().0, rule, subject, related, currency: None, found: None, expected: None }
    }

    pub fn with_figures(self, found: i128, expected: i128, currency: Option<Currency>) -> Self {
        let [found, expected] = [found, expected].map(|figure| i64::try_from(figure).ok());
        Self { found, expected, currency: currency.map(|currency| currency.to_string()), ..self }
    }
}

impl From<StockDifference> for BooksDifference {
    fn from(stock: StockDifference) -> Self {
        let rule = match stock.source {
            FigureSource::Movements => BooksRule::StockMovements,
            FigureSource::Holders => BooksRule::StockHolders,
        };
        let place = stock.agent_id.or(stock.location_id.map(|id| id.to_string()));
        Self::new(rule, Some(stock.sku_id.to_string()), place).with_figures(
            stock.live.into(),
            stock.expected.into(),
            None,
        )
    }
}

impl fmt::Display for BooksDifference {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match (&self.subject, &self.related) {
            (Some(subject), Some(related)) => write!(f, "{subject} ({related}): ")?,
            (Some(subject), None) => write!(f, "{subject}: ")?,
            (None, _) => {}
        }
        f.write_str(self.rule.describe().1)?;
        if let Some((found, expected)) = self.found.zip(self.expected) {
            write!(f, ": found {found}, expected {expected}")?;
        }
        self.currency.as_ref().map_or(Ok(()), |currency| write!(f, " (minor units of {currency})"))
    }
}
