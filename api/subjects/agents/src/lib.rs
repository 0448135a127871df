//! Agents, who invite buyers and other agents, earn commissions, restock, and withdraw money.

mod access;
mod commissions;
mod inputs;
mod money;
mod rates;
mod stock;
mod team;

use agora_api_base::{
    endpoint::Endpoint,
    subject::{Chapter, Subject},
};

pub const SUBJECT: Subject = Subject { chapter: CHAPTER, paused: money::paused, ..Subject::of(endpoints) };

const CHAPTER: Chapter = Chapter {
    title: "Agents",
    tags: &[
        ("agents", "Agents", "Agents with their teams, balances, statements and stock."),
        ("commissions", "Commissions", "What agents have earned with each order."),
        ("balance-entries", "Balance entries", "The changes of agents' balances."),
        ("balance-adjustments", "Balance adjustments", "Corrections of agents' balances, and their approval."),
        ("withdrawals", "Withdrawals", "Payouts of agents' balances, and their review."),
    ],
};

fn endpoints() -> Vec<Endpoint> {
    [team::endpoints(), rates::endpoints(), commissions::endpoints(), money::endpoints(), stock::endpoints()].concat()
}
