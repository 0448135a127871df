//! `/wallets` and `/ledger`: money of accounts, and the trial balance of the whole ledger.

use std::collections::BTreeMap;

use agora_domain::{
    Account, AccountId, Answer, Command, Currency, Money,
    account::Wallet,
    command::TEXT_CHARS_MAX,
    id::PrefixedId,
    ledger::{LedgerAccount, LedgerRow},
};
use http::Method;
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};

use crate::{
    auth::Access,
    body::parse,
    check::Check,
    endpoint::{Call, Endpoint, odd_answer},
    fields::Object,
    headers::{self, Reading},
    money::{Amount, MoneyView},
    problem::{ApiResult, FieldError, Problem, Success},
    reply::Reply,
    schema::{body, boolean, count, id, integer, list, object, of, string, text},
    text::Text,
};

pub fn endpoints() -> Vec<Endpoint> {
    vec![
        Endpoint::get("/api/v2/wallets/{account_id}", Access::Shop, "getWallet", read)
            .about("Returns the wallets of an account. `currency` selects the amounts at the top level.")
            .reads(&["currency"])
            .gives("Wallet"),
        Endpoint::write(Method::POST, "/api/v2/wallets/{account_id}/adjust", "adjustWallet", adjust)
            .about("Adds an amount to a wallet, or withdraws it if it is negative.")
            .takes("WalletAdjustment")
            .gives("Wallet"),
        Endpoint::get("/api/v2/ledger/trial-balance", Access::Shop, "getTrialBalance", trial_balance)
            .about("Returns the totals of the ledger at one log index. Debits equal credits in every currency.")
            .gives("TrialBalance"),
    ]
}

pub fn schemas() -> Value {
    let maybe_money = json!({"oneOf": [of("Money"), {"type": "null"}]});
    json!({
        "WalletAdjustment": body([("amount", of("Money")), ("reason?", text(TEXT_CHARS_MAX))]),
        "CurrencyWallet": object([
            ("currency", string()),
            ("balance", of("Money")),
            ("held", of("Money")),
            ("available", of("Money")),
        ]),
        "Wallet": object([
            ("account_id", id("acc_")),
            ("balance", maybe_money.clone()),
            ("held", maybe_money.clone()),
            ("available", maybe_money),
            ("wallets", list("CurrencyWallet")),
            ("version", count()),
            ("log_index", count()),
        ]),
        "LedgerSum": object([
            ("account", string()),
            ("currency", string()),
            ("debit", count()),
            ("credit", count()),
            ("balance", integer()),
        ]),
        "CurrencySum": object([
            ("currency", string()),
            ("debit", count()),
            ("credit", count()),
            ("difference", integer()),
        ]),
        "TrialBalance": object([
            ("balanced", boolean()),
            ("accounts", list("LedgerSum")),
            ("totals", list("CurrencySum")),
            ("as_of_index", count()),
        ]),
    })
}

/// `POST /wallets/{id}/adjust`
#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct WalletAdjustment<'a> {
    #[serde(borrow)]
    amount: Object<Amount<'a>>,
    reason: Option<String>,
}

impl WalletAdjustment<'_> {
    /// # Errors
    /// 400 with all errors of the body.
    pub fn into_command(self, account: AccountId) -> ApiResult<Command> {
        let mut check = Check::default();
        let amount = check.money(format_args!("/amount"), &self.amount.0, true);
        let reason = check.text(format_args!("/reason"), self.reason);
        check.done(amount.zip(reason).map(|(amount, reason)| Command::AdjustWallet { account, amount, reason }))
    }
}

/// Money of an account in one currency.
#[derive(Clone, Copy, Debug, Serialize)]
pub struct WalletView {
    currency: Text<Currency>,
    balance: MoneyView,
    held: MoneyView,
    available: MoneyView,
}

impl WalletView {
    fn new(currency: Currency, wallet: &Wallet) -> Self {
        let money = |minor| MoneyView::from(Money::new(minor, currency));
        Self {
            currency: Text(currency),
            balance: money(wallet.balance_minor),
            held: money(wallet.held_minor),
            available: money(wallet.available_minor()),
        }
    }
}

pub fn wallets(account: &Account) -> Vec<WalletView> {
    account.wallets.iter().map(|(currency, wallet)| WalletView::new(*currency, wallet)).collect()
}

/// All wallets of an account.
#[derive(Debug, Serialize)]
pub struct AccountWalletView {
    account_id: Text<AccountId>,
    /// `balance`, `held` and `available` are those of the requested or adjusted currency, or of the
    /// only wallet.
    balance: Option<MoneyView>,
    held: Option<MoneyView>,
    available: Option<MoneyView>,
    wallets: Vec<WalletView>,
    version: u64,
    log_index: u64,
}

impl AccountWalletView {
    /// `currency` selects the wallet whose amounts are at the top level. Without it they are those
    /// of the only wallet, and `null` if there are none or several.
    pub fn new(account: &Account, currency: Option<Currency>, log_index: u64) -> Self {
        let wallets = wallets(account);
        let top = match (currency, wallets.as_slice()) {
            (Some(currency), _) => Some(WalletView::new(currency, &account.wallet(currency))),
            (None, [only]) => Some(*only),
            (None, _) => None,
        };
        Self {
            account_id: Text(account.id),
            balance: top.map(|wallet| wallet.balance),
            held: top.map(|wallet| wallet.held),
            available: top.map(|wallet| wallet.available),
            wallets,
            version: account.version,
            log_index,
        }
    }
}

async fn read(call: Call) -> ApiResult<Reply> {
    let id = call.account_id()?;
    let query = call.query()?;
    let currency = query.read("currency", "three capital letters such as CNY", |text| text.parse::<Currency>().ok())?;
    let view = call.view(Reading::One).await?;
    let account = view.account(id).map_err(Problem::storage)?;
    let account = account.ok_or_else(|| Problem::not_found(AccountId::KIND, id.to_string()))?;
    let reply = if headers::has_already(&call.headers, account.version) {
        Reply::not_modified(account.version)
    } else {
        let body = AccountWalletView::new(&account, currency, account.index);
        Reply::json(Success::Ok, &body).version(account.version)
    };
    Ok(reply.read(view.index(), view.staleness()))
}

async fn adjust(mut call: Call) -> ApiResult<Reply> {
    let id = call.account_id()?;
    let body = call.body().await?;
    let command = parse::<WalletAdjustment>(&body)?.into_command(id)?;
    let Command::AdjustWallet { amount, .. } = &command else {
        return Err(Problem::invalid(FieldError::body("", "INVALID", "not an adjustment of a wallet")));
    };
    let currency = amount.currency;
    let written = call.write(command).await?;
    let Answer::Account(account) = &written.answer else { return Err(odd_answer(&written)) };
    let reply = Reply::json(Success::Ok, &AccountWalletView::new(account, Some(currency), written.index));
    Ok(reply.version(account.version).written(written.index, written.replayed))
}

#[derive(Serialize)]
struct TrialBalanceView {
    /// True when debits equal credits in every currency.
    balanced: bool,
    accounts: Vec<SumView>,
    totals: Vec<TotalView>,
    as_of_index: u64,
}

#[derive(Serialize)]
struct SumView {
    account: &'static str,
    currency: Text<Currency>,
    debit: i128,
    credit: i128,
    balance: i128,
}

#[derive(Serialize)]
struct TotalView {
    currency: Text<Currency>,
    debit: i128,
    credit: i128,
    difference: i128,
}

async fn trial_balance(call: Call) -> ApiResult<Reply> {
    let view = call.view(Reading::Many).await?;
    let rows = view.ledger().map_err(Problem::storage)?;
    let body = balance(&rows, view.index());
    Ok(Reply::json(Success::Ok, &body).read(view.index(), view.staleness()))
}

/// Sums up the ledger. All wallets become one line, because there may be millions of them; each can
/// be read with its account.
fn balance(rows: &[LedgerRow], as_of_index: u64) -> TrialBalanceView {
    let mut sums: BTreeMap<(&'static str, Currency), (i128, i128)> = BTreeMap::new();
    let mut totals: BTreeMap<Currency, (i128, i128)> = BTreeMap::new();
    for row in rows {
        let account = match row.account {
            LedgerAccount::Wallet(_) => "customer_wallets",
            LedgerAccount::SalesRevenue => "sales_revenue",
            LedgerAccount::WalletFunding => "wallet_funding",
            LedgerAccount::TaxPayable => "tax_payable",
            LedgerAccount::ShippingIncome => "shipping_income",
            LedgerAccount::CustomerDeposits => "customer_deposits",
            LedgerAccount::ForfeitedDeposits => "forfeited_deposits",
            LedgerAccount::RefundsPayable => "refunds_payable",
            LedgerAccount::Cash => "cash",
            LedgerAccount::Bank => "bank",
            LedgerAccount::MockPayments => "mock_payments",
        };
        let sum = sums.entry((account, row.currency)).or_default();
        let total = totals.entry(row.currency).or_default();
        for (debit, credit) in [sum, total] {
            *debit += row.debit_minor;
            *credit += row.credit_minor;
        }
    }
    TrialBalanceView {
        balanced: totals.values().all(|(debit, credit)| debit == credit),
        accounts: sums
            .into_iter()
            .map(|((account, currency), (debit, credit))| SumView {
                account,
                currency: Text(currency),
                debit,
                credit,
                balance: debit - credit,
            })
            .collect(),
        totals: totals
            .into_iter()
            .map(|(currency, (debit, credit))| TotalView {
                currency: Text(currency),
                debit,
                credit,
                difference: debit - credit,
            })
            .collect(),
        as_of_index,
    }
}

#[cfg(test)]
mod tests {
    use agora_domain::{Money, Uid, ledger::transfer};

    use super::*;

    #[test]
    fn wallets_are_one_line_and_sums_beyond_64_bits_are_exact() {
        let usd: Currency = "USD".parse().unwrap();
        let mut rows = Vec::new();
        for (account, currency) in [(1, Currency::CNY), (2, Currency::CNY), (1, usd)] {
            let wallet = LedgerAccount::Wallet(AccountId(Uid(account)));
            for leg in transfer(LedgerAccount::WalletFunding, wallet, Money::new(70, currency)) {
                let mut row = LedgerRow::empty(leg.account, currency);
                row.post(&leg, 1);
                rows.push(row);
            }
        }
        rows[0].debit_minor += i128::from(i64::MAX);
        rows[1].credit_minor += i128::from(i64::MAX);
        let body = balance(&rows, 9);
        assert_eq!(
            serde_json::to_string(&body).unwrap(),
            concat!(
                r#"{"balanced":true,"accounts":["#,
                r#"{"account":"customer_wallets","currency":"CNY","debit":0,"credit":9223372036854775947,"balance":-9223372036854775947},"#,
                r#"{"account":"customer_wallets","currency":"USD","debit":0,"credit":70,"balance":-70},"#,
                r#"{"account":"wallet_funding","currency":"CNY","debit":9223372036854775947,"credit":0,"balance":9223372036854775947},"#,
                r#"{"account":"wallet_funding","currency":"USD","debit":70,"credit":0,"balance":70}],"#,
                r#""totals":[{"currency":"CNY","debit":9223372036854775947,"credit":9223372036854775947,"difference":0},"#,
                r#"{"currency":"USD","debit":70,"credit":70,"difference":0}],"as_of_index":9}"#
            )
        );
    }
}
