//! Flows for agents: their tree, commissions, money and stock.

pub(super) mod adjustments;
pub(super) mod balances;
pub(super) mod commissions;
mod debts;
pub(super) mod deliveries;
pub(super) mod order_changes;
pub(super) mod restocks;
mod stock;
pub(super) mod tree;
pub(super) mod withdrawals;
