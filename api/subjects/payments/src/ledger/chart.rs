//! The chart of accounts: the names and types that the API uses.

use agora_domain::{AccountId, Uid, ledger::LedgerAccount, order::PaymentMethod};

/// Returns the name and the type of an account.
pub fn describe(account: LedgerAccount) -> (String, &'static str) {
    let (name, kind) = match account {
        LedgerAccount::ProviderClearing(provider) => {
            return (format!("provider_clearing:{}", provider.as_str()), "ASSET");
        }
        LedgerAccount::Cash => ("cash", "ASSET"),
        LedgerAccount::Bank => ("bank", "ASSET"),
        LedgerAccount::MockPayments => ("mock_payments", "ASSET"),
        LedgerAccount::WalletFunding => ("wallet_funding", "ASSET"),
        LedgerAccount::Wallet(_) => ("customer_wallets", "LIABILITY"),
        LedgerAccount::GiftCard(_) => ("gift_cards", "LIABILITY"),
        LedgerAccount::GiftCardFunding => ("gift_card_funding", "EXPENSE"),
        LedgerAccount::TaxPayable => ("tax_payable", "LIABILITY"),
        LedgerAccount::CustomerDeposits => ("customer_deposits", "LIABILITY"),
        LedgerAccount::RefundsPayable => ("refunds_payable", "LIABILITY"),
        LedgerAccount::RefundClearing => ("refund_clearing", "LIABILITY"),
        LedgerAccount::SalesRevenue => ("sales_revenue", "INCOME"),
        LedgerAccount::ShippingIncome => ("shipping_income", "INCOME"),
        LedgerAccount::ForfeitedDeposits => ("forfeited_deposits", "INCOME"),
        LedgerAccount::ProviderFee => ("provider_fee", "EXPENSE"),
        LedgerAccount::DisputedFunds => ("disputed_funds", "ASSET"),
        LedgerAccount::Chargebacks => ("chargebacks", "EXPENSE"),
        LedgerAccount::RoundingDifferences => ("rounding_differences", "EXPENSE"),
        LedgerAccount::CommissionExpense => ("commission_expense", "EXPENSE"),
        LedgerAccount::WithdrawalFee => ("withdrawal_fee", "INCOME"),
        LedgerAccount::CommissionPending(_) => ("commission_pending", "LIABILITY"),
        LedgerAccount::CommissionFrozen(_) => ("commission_frozen", "LIABILITY"),
        LedgerAccount::CommissionAvailable(_) => ("commission_available", "LIABILITY"),
        LedgerAccount::WithdrawalInProgress(_) => ("withdrawal_in_progress", "LIABILITY"),
        LedgerAccount::AgentReceivable(_) => ("agent_receivable", "ASSET"),
    };
    (name.to_owned(), kind)
}

pub fn is_account(name: &str) -> bool {
    use LedgerAccount::*;
    let fixed = [
        Cash,
        Bank,
        MockPayments,
        WalletFunding,
        Wallet(AccountId::NOBODY),
        GiftCard(AccountId::NOBODY),
        GiftCardFunding,
        TaxPayable,
        CustomerDeposits,
        RefundsPayable,
        RefundClearing,
        SalesRevenue,
        ShippingIncome,
        ForfeitedDeposits,
        ProviderFee,
        DisputedFunds,
        Chargebacks,
        RoundingDifferences,
        CommissionExpense,
        WithdrawalFee,
        CommissionPending(Uid(0)),
        CommissionFrozen(Uid(0)),
        CommissionAvailable(Uid(0)),
        WithdrawalInProgress(Uid(0)),
        AgentReceivable(Uid(0)),
    ];
    fixed.into_iter().chain(PaymentMethod::every().map(ProviderClearing)).any(|account| describe(account).0 == name)
}
