//! Agents' balances, withdrawals and statements.

mod adjustments;
mod balances;
mod guard;
mod origins;
mod requests;
mod statements;
mod steps;
mod withdrawals;

use agora_api_base::{
    endpoint::Endpoint,
    response::{descriptions::described, schema::union},
};
use serde_json::Value;

pub(crate) fn endpoints() -> Vec<Endpoint> {
    let of_balances = [balances::endpoints(), adjustments::endpoints(), statements::endpoints()];
    let of_withdrawals = [requests::endpoints(), withdrawals::endpoints(), steps::endpoints(), guard::endpoints()];
    [of_balances.concat(), of_withdrawals.concat()].concat()
}

pub(crate) fn schemas() -> Value {
    let of_balances = [balances::schemas(), adjustments::schemas(), statements::schemas()];
    let of_withdrawals = [requests::schemas(), withdrawals::schemas(), steps::schemas(), guard::schemas()];
    described(union(of_balances.into_iter().chain(of_withdrawals)), include_str!("descriptions.txt"))
}
