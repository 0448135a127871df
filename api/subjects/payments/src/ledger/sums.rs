//! The sums of the ledger's accounts, now or at an earlier time.

use std::collections::BTreeMap;

use agora_actors::{ReadView, spawn_blocking};
use agora_api_base::{
    endpoint::Call,
    request::headers::Reading,
    response::{
        problem::{ApiResult, Code, Details, Problem},
        text::Text,
        time::ShopZone,
        typed::Json,
    },
    shared::settings::settings_in,
};
use agora_domain::{Currency, ErrorText, ledger::LedgerRow};
use schemars::JsonSchema;
use serde::Serialize;
use serde_json::json;

use super::chart;

#[derive(Serialize, JsonSchema)]
#[schemars(rename = "TrialBalance")]
pub struct TrialBalanceView {
    /// Whether debits equal credits in every currency.
    balanced: bool,
    /// One for each ledger account and currency.
    accounts: Vec<SumView>,
    /// One for each currency.
    totals: Vec<TotalView>,
    as_of_index: u64,
}

#[derive(Serialize, JsonSchema)]
#[schemars(rename = "LedgerAccounts")]
pub struct LedgerAccountsView {
    data: Vec<LedgerAccountView>,
    as_of_index: u64,
}

#[derive(Serialize, JsonSchema)]
#[schemars(rename = "LedgerAccount")]
struct LedgerAccountView {
    #[serde(flatten)]
    sum: SumView,
    #[serde(rename = "type")]
    #[schemars(extend("enum" = ["ASSET", "LIABILITY", "INCOME", "EXPENSE"]))]
    kind: &'static str,
}

#[derive(Serialize, JsonSchema)]
#[schemars(rename = "LedgerSum")]
struct SumView {
    /// The name of the ledger account, such as `sales_revenue`.
    account: String,
    currency: Text<Currency>,
    /// In minor units.
    debit: i128,
    /// In minor units.
    credit: i128,
    /// `debit` less `credit`, in minor units.
    balance: i128,
}

#[derive(Serialize, JsonSchema)]
#[schemars(rename = "CurrencySum")]
struct TotalView {
    currency: Text<Currency>,
    /// In minor units.
    debit: i128,
    /// In minor units.
    credit: i128,
    /// `debit` less `credit`, in minor units.
    difference: i128,
}

pub async fn trial_balance(call: Call) -> ApiResult<Json<TrialBalanceView>> {
    respond(&call, balance).await
}

pub async fn accounts(call: Call) -> ApiResult<Json<LedgerAccountsView>> {
    respond(&call, |rows, as_of_index| LedgerAccountsView { data: sums(rows), as_of_index }).await
}

async fn respond<V: Serialize>(call: &Call, show: fn(&[LedgerRow], u64) -> V) -> ApiResult<Json<V>> {
    let query = call.query()?;
    let is_past = query.given("as_of").is_some();
    // Every node must return the same sums for the same `as_of`.
    let view = call.view(if is_past { Reading::One } else { Reading::Many }).await?;
    let zone = ShopZone::named(settings_in(&view, &call.api.shop)?.time_zone.as_deref());
    let must_be = ErrorText::new("a log index up to {max}, a day such as 2026-11-20, or a time in RFC 3339")
        .with("max", view.index());
    let index = query.read_given("as_of", must_be, |text| match text.parse::<u64>() {
        Ok(index) => (index <= view.index()).then_some(Ok(index)),
        Err(_) => zone.period(text).map(|(_, after_ms)| view.index_at(after_ms - 1)),
    })?;
    let index = index.unwrap_or(Ok(view.index()))?;
    let (read_index, staleness) = (view.index(), view.staleness());
    let rows = if is_past {
        spawn_blocking(move || rows_at(&view, index)).await.map_err(Problem::storage)??
    } else {
        rows_at(&view, index)?
    };
    Ok(Json::new(&show(&rows, index)).read_at(read_index, staleness))
}

fn rows_at(view: &ReadView, index: u64) -> ApiResult<Vec<LedgerRow>> {
    if let Some(rows) = view.ledger_at(index)? {
        return Ok(rows);
    }
    let oldest_index = view.first_posting_index()?.map_or(view.index(), |first| first - 1);
    let detail = format!("postings are stored since release 0.6: requested index {index}, oldest {oldest_index}");
    Err(Problem::new(Code::AsOfOutOfRange, detail).with(Details::Coded(json!({"oldest_index": oldest_index}))))
}

/// Returns one line per row, sorted by name and currency.
fn sums(rows: &[LedgerRow]) -> Vec<LedgerAccountView> {
    let line = |row: &LedgerRow| {
        let ((account, kind), debit, credit) = (chart::describe(row.account), row.debit_minor, row.credit_minor);
        let sum = SumView { account, currency: Text(row.currency), debit, credit, balance: debit - credit };
        LedgerAccountView { sum, kind }
    };
    let mut sums: Vec<_> = rows.iter().map(line).collect();
    sums.sort_by_cached_key(|line| (line.sum.account.clone(), line.sum.currency.0));
    sums
}

fn balance(rows: &[LedgerRow], as_of_index: u64) -> TrialBalanceView {
    let mut totals: BTreeMap<Currency, (i128, i128)> = BTreeMap::new();
    for row in rows {
        let (debit, credit) = totals.entry(row.currency).or_default();
        *debit += row.debit_minor;
        *credit += row.credit_minor;
    }
    let total =
        |(currency, (debit, credit))| TotalView { currency: Text(currency), debit, credit, difference: debit - credit };
    TrialBalanceView {
        balanced: totals.values().all(|(debit, credit)| debit == credit),
        accounts: sums(rows).into_iter().map(|line| line.sum).collect(),
        totals: totals.into_iter().map(total).collect(),
        as_of_index,
    }
}

#[cfg(test)]
mod tests {
    use agora_domain::{
        AccountId, Money,
        ledger::{LedgerAccount, transfer},
    };

    use super::*;

    #[test]
    fn sums_beyond_64_bits_are_exact() {
        let usd: Currency = "USD".parse().unwrap();
        let mut rows = Vec::new();
        for (minor, currency) in [(140, Currency::CNY), (70, usd)] {
            let wallet = LedgerAccount::Wallet(AccountId::NOBODY);
            for leg in transfer(LedgerAccount::WalletFunding, wallet, Money::new(minor, currency)) {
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
