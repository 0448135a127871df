//! The flow of withdrawals: each step, and the money that it moves, in one transaction.

use agora_domain::{
    AccountCommand, Uid,
    agents::{
        Agent, AgentBalance, AgentSettings, BalanceCause, BalanceSource, NewWithdrawal, PayoutGuard, Withdrawal,
        WithdrawalAction, WithdrawalChannel, WithdrawalStatus, WithdrawalStep,
    },
    buyers::Customer,
    document::{CodedRefusal, DocumentBody, DocumentId, DocumentOperation, DocumentRequest, RefusalCode},
    id::PrefixedId,
    json_error::JsonError,
    json_reader::from_json,
    ledger::{LedgerAccount, Leg},
    people::Actor,
    transaction::Outcome,
};
use serde_json::json;

use super::balances::BalanceBooking;
use crate::{
    checkout::{Checkout, Decided, FlowResult},
    flows::{
        approvals,
        document_grants::{failed, use_document},
        documents,
        rule_checks::refuse,
        wallets,
    },
};

pub(crate) async fn request(checkout: &Checkout<'_>, request: &DocumentRequest) -> FlowResult<Decided> {
    let unreadable = |error: JsonError| failed(error.to_string());
    match (request.id, &request.operation) {
        (None, DocumentOperation::Create(new)) => create(checkout, from_json(new).map_err(unreadable)?).await,
        (Some(id), DocumentOperation::Perform(step)) => {
            take_step(checkout, id, from_json(step).map_err(unreadable)?).await
        }
        _ => Err(failed("a withdrawal is changed only by its steps".into())),
    }
}

async fn create(checkout: &Checkout<'_>, mut new: NewWithdrawal) -> FlowResult<Decided> {
    let (agent, amount) = (new.agent_id.uid(), new.amount);
    let id = checkout.ids.next(checkout.now_ms, checkout.reign);
    let mut decided = Decided::nothing(Outcome::Document(id), 0);
    let shop = checkout.applied_rules()?;
    let (rules, shop_currency) = (&shop.agents.withdrawals, shop.pricing.set().currency);
    rules.check_channel(new.channel).map_err(|refusal| refuse(checkout, refusal))?;
    let mut booking = BalanceBooking::open(checkout, agent, amount.currency, &decided)?;
    if new.channel == WithdrawalChannel::Wechat {
        // These rows are no older than the balance, whose version makes the agent's requests take turns.
        let allowance = checkout.view()?.wechat_allowance(agent, rules, checkout.now_ms)?;
        allowance.check_amount(amount, 0).map_err(|refusal| refuse(checkout, refusal))?;
    }
    if amount.currency == shop_currency {
        let today_minor = booking.balance.requested_minor(&new.day);
        rules.check_amount(amount, today_minor).map_err(|refusal| booking.refuse(refusal))?;
    }
    booking.check_available(amount.minor)?;
    new.day = booking.balance.counted_day(&new.day).to_owned();
    let previous = checkout.view()?.latest::<Withdrawal>(Withdrawal::paid_payees_of(agent))?;
    let (by, previous) = (checkout.requester.actor.to_string(), previous.map(|(_, previous)| previous));
    let mut withdrawal = Withdrawal::new(id, new, by, (rules, shop_currency), previous);
    withdrawal.is_account_unconfirmed =
        shop.agents.new_payees_confirmed && withdrawal.has_new_account() && !speaks_for(checkout, agent)?;
    documents::create(checkout, id, &withdrawal, &mut decided).await?;
    let lock = |balance: &mut AgentBalance| balance.lock(amount.minor, &withdrawal.day);
    booking.enter(BalanceCause::WithdrawalRequested, amount, BalanceSource::Withdrawal(id), lock);
    booking.write(checkout, &mut decided).await?;
    Ok(decided)
}

/// Whether the requester is the agent, or an owner. Staff who have set the agent's password could sign in
/// with it.
fn speaks_for(checkout: &Checkout<'_>, agent: Uid) -> FlowResult<bool> {
    let Actor::Customer(account) = checkout.requester.actor else { return Ok(approvals::rules(checkout)?.is_owner()) };
    let customer = checkout.view()?.content::<Customer>(account.0)?;
    Ok(customer.is_some_and(|own| own.agent_id.map(PrefixedId::uid) == Some(agent) && own.password_reset.is_none()))
}

async fn take_step(checkout: &Checkout<'_>, id: Uid, step: WithdrawalStep) -> FlowResult<Decided> {
    let (is_approval, is_retry) = (step == WithdrawalStep::Approve, step == WithdrawalStep::Retry);
    if (is_approval || is_retry) && checkout.view()?.are_payouts_held(checkout.journal.lineage())? {
        return Err(refuse(checkout, PayoutGuard::refusal()));
    }
    let is_confirmation = step == WithdrawalStep::ConfirmAccount;
    let rules = approvals::rules(checkout)?;
    let action = WithdrawalAction {
        id: id.into(),
        step,
        by: checkout.requester.actor.to_string(),
        may_approve_own: rules.may_approve_own(),
        works_alone: rules.works_alone,
        now_ms: checkout.now_ms,
    };
    let (before, mut decided) = documents::begin_with::<Withdrawal>(checkout, id, None, &action).await?;
    if is_confirmation && !speaks_for(checkout, before.agent_id.uid())? {
        let detail = "only an owner confirms an account, or its agent with a password that staff have not set";
        let details = json!({"reason": "UNCONFIRMED_ACCOUNT"});
        return Err(refuse(checkout, CodedRefusal::new(RefusalCode::WithdrawalLocked, detail, &details)));
    }
    let Some((_, after)) = documents::written::<Withdrawal>(&decided)? else { return Ok(decided) };
    if after.status == before.status && !is_approval {
        return Ok(decided);
    }
    let (agent, amount, source) = (after.agent_id.uid(), after.amount, BalanceSource::Withdrawal(id));
    // An approval may leave the balance unchanged, but must not pass a refund that makes the agent owe.
    let balance_id = AgentBalance::id_of(agent, amount.currency);
    decided.grants.documents.push(use_document(checkout, AgentBalance::KIND.number, balance_id).await?);
    let mut booking = BalanceBooking::open(checkout, agent, amount.currency, &decided)?;
    if is_approval {
        booking.balance.check_no_debt().map_err(|refusal| booking.refuse(refusal))?;
    }
    if is_retry {
        booking.check_available(amount.minor)?;
    }
    if before.status.is_returned() != after.status.is_returned() {
        let (cause, minor) = if after.status.is_returned() {
            (BalanceCause::WithdrawalReturned, -amount.minor)
        } else {
            (BalanceCause::WithdrawalRequested, amount.minor)
        };
        booking.enter(cause, amount, source, |balance| balance.lock(minor, &after.day));
    }
    if after.status == WithdrawalStatus::Paid {
        booking.enter(BalanceCause::Withdrawn, amount, source, |balance| balance.withdrawing_minor -= amount.minor);
        pay_out(checkout, id, &after, &mut decided).await?;
    }
    booking.write(checkout, &mut decided).await?;
    Ok(decided)
}

/// Books the payout and the fee.
async fn pay_out(checkout: &Checkout<'_>, id: Uid, paid: &Withdrawal, decided: &mut Decided) -> FlowResult<()> {
    let agent = checkout.view()?.content::<Agent>(paid.agent_id.uid())?;
    let customer = agent.ok_or_else(|| failed(format!("{} does not exist", paid.agent_id)))?.customer_id;
    if paid.channel == WithdrawalChannel::Wallet {
        let reason = DocumentId::<Withdrawal>::from(id).to_string();
        wallets::change_account(checkout, customer, AccountCommand::Adjust { amount: paid.payout, reason }, decided)
            .await?;
    }
    let credits = [(paid.channel.payout_account(customer), paid.payout), (LedgerAccount::WithdrawalFee, paid.fee)];
    let credits = credits.into_iter().filter(|(_, amount)| amount.minor != 0);
    decided.legs.extend(credits.map(|(account, amount)| Leg { account, amount }.reversed()));
    Ok(())
}

/// Stores the lineage in which payouts are allowed, if the transaction is the first that enables
/// agents, as the first agent does. A shop without agents has no payouts to compare after a restore.
pub(crate) async fn guard_payouts(checkout: &Checkout<'_>, decided: &mut Decided) -> FlowResult<()> {
    let id = PayoutGuard::KIND.only_id();
    let is_enabled = documents::all_written::<AgentSettings>(decided)?.iter().any(|(_, settings)| settings.enabled);
    if !is_enabled || checkout.view()?.content::<PayoutGuard>(id)?.is_some() {
        return Ok(());
    }
    let request = DocumentRequest::patch::<PayoutGuard>(id, &PayoutGuard::allowing(checkout.journal.lineage()));
    documents::write_also(checkout, id, &request, decided).await
}
