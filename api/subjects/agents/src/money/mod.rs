//! Agents' balances, withdrawals and statements.

mod adjustments;
mod balances;
mod guard;
mod origins;
mod requests;
mod statements;
mod steps;
mod withdrawals;

use agora_api_base::endpoint::Endpoint;

pub(crate) use self::guard::paused;

pub(crate) fn endpoints() -> Vec<Endpoint> {
    let of_balances = [balances::endpoints(), adjustments::endpoints(), statements::endpoints()];
    let of_withdrawals = [requests::endpoints(), withdrawals::endpoints(), steps::endpoints(), guard::endpoints()];
    [of_balances.concat(), of_withdrawals.concat()].concat()
}
