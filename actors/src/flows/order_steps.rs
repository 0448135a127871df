//! Flows that change the status of an order, together with the stock and money involved.

use agora_domain::{
    AccountCommand, Change, Order, OrderCommand, OrderId, OrderStatus, SkuCommand,
    ledger::{self, LedgerAccount},
    order::{Line, Provider},
    transaction::Outcome,
};

use crate::{
    checkout::{Checkout, Decided, FlowResult, Grants, Halt, granted},
    flows::{
        basket::{Held, ask_skus, sku_changes},
        wallets::{account_changes, ask_account},
    },
    refusals,
};

/// Changes the status of an order, together with the stock and money involved.
pub(super) async fn move_order(checkout: &Checkout<'_>, order: OrderId, command: OrderCommand) -> FlowResult<Decided> {
    let asked = checkout.hosts.orders.ask(checkout.reign, order.0.0, command.clone(), Vec::new(), true);
    let moving = granted(order.0.0, asked, |refusal| refusals::order(order, refusal)).await?;
    let was = moving.terms.clone();
    let mut decided = Decided {
        decided_at: 0,
        changes: moving.events.iter().map(|event| Change::Order(order, event.clone())).collect(),
        legs: Vec::new(),
        outcome: Outcome::Order(order),
        grants: Grants { orders: vec![moving], ..Grants::default() },
    };
    if decided.changes.is_empty() {
        return Ok(decided);
    }
    let wallet = LedgerAccount::Wallet(was.account);
    match command {
        OrderCommand::Pay { provider: Provider::Balance } => {
            let amount = was.total;
            let pay = if was.held {
                AccountCommand::Capture { order, amount }
            } else {
                AccountCommand::Pay { order, amount }
            };
            let grant = ask_account(checkout, was.account, pay, Vec::new()).await?;
            decided.changes.extend(account_changes(&grant));
            decided.grants.accounts.push(grant);
            decided.legs = ledger::transfer(wallet, LedgerAccount::SalesRevenue, amount).into();
        }
        OrderCommand::Cancel { .. } | OrderCommand::Expire { .. } => {
            let release = |line: &Line| SkuCommand::Release { order, quantity: line.quantity };
            move_stock(checkout, &was, release, &mut decided).await?;
            let amount = was.total;
            let back = match was.status() {
                OrderStatus::Paid => {
                    decided.legs = ledger::transfer(LedgerAccount::SalesRevenue, wallet, amount).into();
                    Some(AccountCommand::Refund { order, amount })
                }
                _ if was.held => Some(AccountCommand::ReleaseHold { order, amount }),
                _ => None,
            };
            if let Some(back) = back {
                let grant = ask_account(checkout, was.account, back, Vec::new()).await?;
                decided.changes.extend(account_changes(&grant));
                decided.grants.accounts.push(grant);
            }
        }
        OrderCommand::Ship { .. } => {
            let ship = |line: &Line| SkuCommand::Ship { order, quantity: line.quantity };
            move_stock(checkout, &was, ship, &mut decided).await?;
        }
        OrderCommand::ConfirmReceipt => {}
    }
    Ok(decided)
}

async fn move_stock(
    checkout: &Checkout<'_>,
    order: &Order,
    command: impl Fn(&Line) -> SkuCommand,
    decided: &mut Decided,
) -> FlowResult<()> {
    let asks = order.lines.iter().map(|line| (line.sku, command(line))).collect();
    // The request holds a grant from the order, so it must not wait here. If a SKU replies
    // *not now*, the request drops that grant and retries.
    let mut answers = ask_skus(checkout, &asks, &Held::default(), false).await?;
    if let Some(rejection) = answers.refusal(Vec::new()) {
        return Err(Halt::Refuse(rejection, answers.decided_at));
    }
    decided.grants.skus = answers.granted.into_values().collect();
    decided.changes.extend(decided.grants.skus.iter().flat_map(sku_changes));
    Ok(())
}
