//! Sets an agent's debt off against money that the shop would pay to the same person: first the refunds
//! of own orders, then withdrawals that are still in the wallet.
//!
//! The debt is known only after the commissions have followed their orders. So this lowers payouts that
//! the transaction already contains. Order, payment and credit note still record the whole refund.

use std::sync::Arc;

use agora_domain::{
    AccountCommand, AccountEvent, Change, Money, Order, Uid,
    agents::{Agent, AgentBalance, BalanceCause, BalanceSource},
    id::PrefixedId,
    ledger::{LedgerAccount, Leg},
    order::{OrderRefund, PaymentMethod},
    payments::{Refund, RefundAction, RefundCause},
};

use super::balances::BalanceBooking;
use crate::{
    checkout::{Checkout, Decided, FlowResult, Halt},
    flows::{document_grants::failed, documents, wallets::change_account},
};

/// `orders` has the changed orders before and after the transaction.
pub(super) async fn set_off(
    checkout: &Checkout<'_>,
    orders: &[(Arc<Order>, Arc<Order>)],
    decided: &mut Decided,
) -> FlowResult<()> {
    if !checkout.applied_rules()?.agents.debts_set_off {
        return Ok(());
    }

    for (before, after) in orders {
        let granted: Vec<&OrderRefund> = after.refunds().skip(before.refunds().count()).collect();
        for refund in granted {
            from_refund(checkout, after, refund, decided).await?;
        }
    }

    for (_, balance) in documents::all_written::<AgentBalance>(decided)? {
        if balance.owed_minor > 0 {
            from_wallet(checkout, &balance, decided).await?;
        }
    }
    Ok(())
}

async fn from_refund(
    checkout: &Checkout<'_>,
    order: &Order,
    granted: &OrderRefund,
    decided: &mut Decided,
) -> FlowResult<()> {
    let Some(agent) = checkout.view()?.buying_agent(order)? else { return Ok(()) };
    let written = documents::all_written::<Refund>(decided)?.into_iter().find(|(written, _)| *written == granted.id);
    let Some((id, mut refund)) = written else { return Ok(()) };
    let is_paid_by_shop = matches!(refund.cause, RefundCause::Request | RefundCause::Cancellation);
    let mut booking = BalanceBooking::open(checkout, agent, order.total.currency, decided)?;
    if booking.balance.owed_minor == 0 || !is_paid_by_shop || !checkout.applied_rules()?.agents.counts_money_of(order) {
        return Ok(());
    }

    for (payout, _) in refund.payouts.iter_mut().zip(&granted.payouts).filter(|(_, one)| one.can_pay_debt()) {
        let account = match payout.provider {
            PaymentMethod::Balance => LedgerAccount::Wallet(order.account),
            _ => LedgerAccount::RefundClearing,
        };
        let amount = payout.set_off_debt(booking.balance.owed_minor);
        if amount.minor == 0 {
            continue;
        }

        if payout.provider == PaymentMethod::Balance {
            lower_wallet_refund(checkout, order, payout.amount, payout.sent(), decided).await?;
        }
        decided.legs.push(Leg { account, amount });
        booking
            .enter(BalanceCause::SetOff, amount, BalanceSource::Refund(order.id), |balance| balance.add(amount.minor));
    }

    rewrite(checkout, id, refund, decided).await?;
    booking.write(checkout, decided).await
}

/// Replaces the refund to a wallet. Nothing can be taken from it, because it arrives only with the commit.
async fn lower_wallet_refund(
    checkout: &Checkout<'_>,
    order: &Order,
    whole: Money,
    rest: Money,
    decided: &mut Decided,
) -> FlowResult<()> {
    let refunded = AccountEvent::Refunded { order: order.id, amount: whole };
    let grant = decided.grants.accounts.iter().position(|grant| grant.events.contains(&refunded));
    let change =
        decided.changes.iter().position(|change| matches!(change, Change::Account(_, event) if *event == refunded));
    let (grant, change) =
        grant.zip(change).ok_or_else(|| failed(format!("{} refunds no {whole} to a wallet", order.id)))?;

    drop(decided.grants.accounts.remove(grant));
    decided.changes.remove(change);
    change_account(checkout, order.account, AccountCommand::Refund { order: order.id, amount: rest }, decided).await
}

/// Replaces the content with which the transaction creates or approves a refund. Its event keeps its place.
async fn rewrite(checkout: &Checkout<'_>, id: Uid, refund: Refund, decided: &mut Decided) -> FlowResult<()> {
    let position = decided.changes.iter().position(|change| matches!(change, Change::Document(one, _) if *one == id));
    let position = position.ok_or_else(|| failed(format!("the refund {id} is not written")))?;
    let held = decided.grants.documents.iter().find(|grant| grant.id == id.0);
    let version = held.and_then(|grant| grant.terms.as_ref()).map(|requested| requested.version);

    decided.grants.documents.retain(|grant| grant.id != id.0);
    match version {
        Some(version) => {
            documents::perform_on::<Refund>(checkout, id, version, &RefundAction::ApproveAs(Box::new(refund)), decided)
                .await?;
        }
        None => documents::create(checkout, id, &refund, decided).await?,
    }
    decided.changes.swap_remove(position);
    Ok(())
}

async fn from_wallet(checkout: &Checkout<'_>, balance: &AgentBalance, decided: &mut Decided) -> FlowResult<()> {
    let id = balance.agent_id.uid();
    let agent = checkout.view()?.content::<Agent>(id)?;
    let minor = checkout.view()?.withdrawn_in_wallet_minor(balance)?.min(balance.owed_minor);
    let Some(agent) = agent.filter(|_| minor > 0) else { return Ok(()) };

    let deduction = AccountCommand::Adjust { amount: balance.money(-minor), reason: balance.agent_id.to_string() };
    match change_account(checkout, agent.customer_id, deduction, decided).await {
        // The agent has just spent the money, which must not fail a buyer's refund.
        Err(Halt::Refuse(..)) => return Ok(()),
        other => other?,
    }

    let amount = balance.money(minor);
    let mut booking = BalanceBooking::open(checkout, id, balance.currency, decided)?;
    booking.enter(BalanceCause::SetOff, amount, BalanceSource::Wallet, |balance| {
        balance.add(minor);
        balance.from_wallet_minor += minor;
    });
    decided.legs.push(Leg { account: LedgerAccount::Wallet(agent.customer_id), amount });
    booking.write(checkout, decided).await
}
