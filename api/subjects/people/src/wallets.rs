//! `/wallets`: the money of accounts.

use agora_api_base::{
    access::{auth::Access, permissions::OpenTo},
    documents,
    endpoint::{Call, Endpoint, Later, Valid, odd_answer},
    request::{
        checked_body::{ValidFields, apply},
        headers::{self, Reading},
        inputs::FreeText,
    },
    response::{
        money::{GivenMoney, MoneyView},
        problem::{ApiResult, Problem},
        schema::{about, currency},
        text::Text,
        typed::{Json, OrPending},
    },
};
use agora_domain::{
    Account, AccountId, Answer, Command, Currency, Money, account::Wallet, id::PrefixedId, money::AMOUNT_MINOR_MAX,
    payments::WalletCredit, people::Permission,
};
use http::Method;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use serde_json::Value;

use crate::wallet_credits::{self, WalletCreditView};

pub fn endpoints() -> Vec<Endpoint> {
    vec![
        Endpoint::get("/api/v2/wallets/{account_id}", Access::Shop, "getWallet", read)
            .needs(Permission::CustomersRead)
            .open_to(OpenTo::Customers)
            .for_one_account()
            .about("Returns the wallets of an account. `currency` selects the amounts at the top level.")
            .reads(&["currency"])
            .describes(parameter),
        Endpoint::write(Method::POST, "/api/v2/wallets/{account_id}/adjust", "adjustWallet", adjust)
            .needs(Permission::WalletsWrite)
            .about("Adds an amount to a wallet, or withdraws it if it is negative."),
    ]
}

fn parameter(name: &str) -> Option<Value> {
    (name == "currency").then(|| {
        about(currency(), "The wallet that `balance`, `held` and `available` describe. Default: the only one.")
    })
}

#[apply(ValidFields)]
#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
struct WalletAdjustment {
    /// Positive for a credit, negative for a withdrawal. Must not be zero.
    amount: GivenMoney<{ -AMOUNT_MINOR_MAX }>,
    reason: Option<FreeText>,
}

/// Money of an account in one currency.
#[derive(Clone, Copy, Serialize, JsonSchema)]
#[schemars(rename = "CurrencyWallet")]
pub struct WalletView {
    currency: Text<Currency>,
    /// Includes held money.
    balance: MoneyView,
    /// The part of the balance that unpaid orders hold.
    held: MoneyView,
    /// `balance` less `held`.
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
#[derive(Serialize, JsonSchema)]
#[schemars(rename = "Wallet")]
pub struct AccountWalletView {
    account_id: Text<AccountId>,
    /// That of the requested or adjusted currency, or of the only wallet; otherwise null.
    balance: Option<MoneyView>,
    /// That of the requested or adjusted currency, or of the only wallet; otherwise null.
    held: Option<MoneyView>,
    /// That of the requested or adjusted currency, or of the only wallet; otherwise null.
    available: Option<MoneyView>,
    /// One for each currency.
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

async fn read(call: Call) -> ApiResult<Json<AccountWalletView>> {
    let id = call.account_id()?;
    let query = call.query()?;
    let currency = query.read("currency", "three capital letters such as CNY", |text| text.parse::<Currency>().ok())?;
    let view = call.view(Reading::One).await?;
    let account = view.account(id)?;
    let account = account.ok_or_else(|| Problem::not_found(AccountId::KIND, id.to_string()))?;
    let reply = if headers::has_already(&call.headers, account.version) {
        Json::not_modified(account.version)
    } else {
        let body = AccountWalletView::new(&account, currency, account.index);
        Json::new(&body).version(account.version)
    };
    Ok(reply.read(&view))
}

async fn adjust(
    mut call: Call,
    body: Later<Valid<WalletAdjustment>>,
) -> ApiResult<OrPending<Json<AccountWalletView>, WalletCreditView>> {
    let account = call.account_id()?;
    let Valid(given) = body.receive(&mut call).await?;
    let command = Command::AdjustWallet { account, amount: given.amount, reason: given.reason.unwrap_or_default() };
    let written = call.write(command).await?;
    if let Answer::Document(_) = &written.answer {
        let location = documents::location::<WalletCredit>(&written, wallet_credits::PATH)?;
        return Ok(OrPending::Pending(wallet_credits::show_written(&written)?.at(location)));
    }
    let Answer::Account(account) = &written.answer else { return Err(odd_answer(&written)) };
    let reply = Json::new(&AccountWalletView::new(account, Some(given.amount.currency), written.index));
    Ok(OrPending::Done(reply.version(account.version).written(&written)))
}
