//! Staff, customers and programs: their accounts, wallets, passwords, sessions and keys.

mod account_search;
mod accounts;
mod api_keys;
mod buyers;
mod customers;
pub mod passwords;
mod session_steps;
mod sessions;
mod sign_in;
mod staff;
mod wallet_credits;
mod wallets;
mod wrong_passwords;

use agora_api_base::{
    endpoint::Endpoint, prometheus::MetricsPage, response::schema::union, state::ApiState, subject::Subject,
};
use serde_json::Value;

pub const SUBJECT: Subject = Subject { write_metrics, ..Subject::new(endpoints, schemas) };

fn endpoints() -> Vec<Endpoint> {
    [
        accounts::endpoints(),
        customers::endpoints(),
        buyers::endpoints(),
        wallets::endpoints(),
        wallet_credits::endpoints(),
        sign_in::endpoints(),
        staff::endpoints(),
        sessions::endpoints(),
        api_keys::endpoints(),
    ]
    .concat()
}

fn schemas() -> Value {
    union([
        accounts::schemas(),
        customers::schemas(),
        buyers::schemas(),
        wallets::schemas(),
        wallet_credits::schemas(),
        sign_in::schemas(),
        staff::schemas(),
        sessions::schemas(),
        api_keys::schemas(),
    ])
}

fn write_metrics(api: &ApiState, page: &mut MetricsPage) {
    let (wrong, paused) = api.part::<wrong_passwords::WrongPasswords>().totals();
    api.limits.write(page, paused);
    page.counter("agora_wrong_passwords_total", "Wrong passwords of staff and customers.", wrong);
}
