//! `/ledger`: the accounts of the books, their postings, and the trial balance.

mod chart;
pub mod checks;
mod entries;
mod export;
pub mod receipts;
mod sums;

use agora_api_base::{access::auth::Access, endpoint::Endpoint, request::parameters};
use agora_domain::people::Permission;
use serde_json::Value;

pub fn endpoints() -> Vec<Endpoint> {
    vec![
        Endpoint::get("/api/v2/ledger/trial-balance", Access::Shop, "getTrialBalance", sums::trial_balance)
            .needs(Permission::CustomersRead)
            .about("Returns the totals of the ledger at one log index. Debits equal credits in every currency.")
            .reads(&["as_of"])
            .describes(parameter),
        Endpoint::get("/api/v2/ledger/accounts", Access::Shop, "listLedgerAccounts", sums::accounts)
            .needs(Permission::PaymentsRead)
            .about("Lists the accounts of the ledger with their types and balances. Wallets and agents are summed up.")
            .reads(&["as_of"])
            .describes(parameter),
        Endpoint::get("/api/v2/ledger/entries", Access::Shop, "listLedgerEntries", entries::list)
            .needs(Permission::PaymentsRead)
            .about("Lists postings, newest first. The legs of each are balanced.")
            .reads(&["order_no", "account", "created_gte", "created_lt", "created_lte", "limit", "cursor"])
            .describes(parameter),
        Endpoint::get("/api/v2/exports/ledger", Access::Shop, "exportLedger", export::export)
            .needs(Permission::PaymentsRead)
            .about("Returns the postings of a list as a file with one row per leg, the newest first.")
            .reads(&["order_no", "account", "created_gte", "created_lt", "created_lte", "format", "bom"])
            .describes(parameter),
    ]
}

fn parameter(name: &str) -> Option<Value> {
    Some(match name {
        "as_of" => parameters::like(
            "2026-11-20",
            "A log index, a time, or the end of a day in the shop's time zone. Default: now.",
        ),
        "account" => parameters::like("sales_revenue", "Selects postings with a leg in this ledger account."),
        _ => return None,
    })
}
