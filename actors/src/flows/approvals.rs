//! Credits to wallets, payouts by hand, and the daily allowances of those who give money away alone.

use agora_apply::schema;
use agora_domain::{
    Account, AccountCommand, AccountId, AccountKind, Money, OrderId, OrderStatus, QuotaCommand, Rejection, Uid,
    buyers::Customer,
    document::{CodedRefusal, DocumentRequest, RefusalCode},
    ledger::{self, LedgerAccount},
    payments::{ApprovalRules, CreditStatus, Refund, RefundCause, RefundDestination, WalletCredit, own_request},
    quota::{QuotaRefusal, QuotaUse},
    transaction::Outcome,
};
use serde_json::json;

use crate::{
    checkout::{Checkout, Decided, FlowResult},
    flows::{
        document_grants::failed,
        documents::{self, written},
        quotas::change_quota,
        rule_checks::refuse,
        wallets,
    },
};

pub(super) fn rules(checkout: &Checkout<'_>) -> FlowResult<ApprovalRules> {
    Ok(checkout.view()?.approval_rules(checkout.applied_rules()?.as_ref(), *checkout.requester)?)
}

/// Refuses that staff confirm the refund of a cancelled order whose receipt they have recorded.
pub(super) fn check_order_payout(checkout: &Checkout<'_>, order: OrderId) -> FlowResult<()> {
    if !rules(checkout)?.needs_second_person() {
        return Ok(());
    }
    let view = checkout.view()?;
    // While the cancellation is in flight, the requester's receipt may be in flight too.
    match view.order(order)?.filter(|order| order.status() == OrderStatus::Refunding) {
        Some(order) if !view.has_recorded_receipt(checkout.requester.actor, &order)? => Ok(()),
        _ => Err(refuse(checkout, own_receipt())),
    }
}

/// Refuses that staff confirm a refund of cash or of a transfer that they have recorded.
pub(super) fn check_refund_payout(checkout: &Checkout<'_>, id: Uid, refund: &Refund) -> FlowResult<()> {
    let is_own = checkout.view()?.is_own_receipt(&rules(checkout)?, id, refund)?;
    if is_own { Err(refuse(checkout, own_receipt())) } else { Ok(()) }
}

/// Refuses that staff pay out a won dispute above the limit after they have refunded the order's units.
/// While the dispute was lost, their refund had no money and needed no approval.
pub(super) fn check_won_payout(checkout: &Checkout<'_>, id: Uid) -> FlowResult<()> {
    let (view, rules) = (checkout.view()?, rules(checkout)?);
    let Some(name) = rules.supervised_name() else { return Ok(()) };
    let is_won = |refund: &Refund| {
        matches!(refund.cause, RefundCause::Chargeback | RefundCause::Surplus)
            && refund.payouts.iter().any(|payout| payout.bounced)
    };
    let Some(won) = view.content::<Refund>(id)?.filter(is_won) else { return Ok(()) };
    let Some(order) = view.order(won.order_id)? else { return Ok(()) };
    let limit = rules.refund_limit(order.total.currency, RefundDestination::Original);
    if !order.was_shipped() || limit.is_none_or(|limit| order.refunded_minor() <= limit) {
        return Ok(());
    }
    let mut is_lost = false;
    for recorded in order.refunds() {
        let Some(refund) = view.content::<Refund>(recorded.id)? else { continue };
        is_lost |= refund.cause == RefundCause::Chargeback;
        if is_lost && refund.requested_by.as_ref() == Some(&name) {
            let detail = "you refunded these goods during the dispute: another person must pay its money out";
            return Err(refuse(checkout, CodedRefusal::new(RefusalCode::InvalidTransition, detail, &json!({}))));
        }
    }
    Ok(())
}

fn own_receipt() -> CodedRefusal {
    let detail = "you recorded this payment: another person must confirm that it was paid back";
    CodedRefusal::new(RefusalCode::InvalidTransition, detail, &json!({}))
}

/// Takes from a daily allowance.
pub(super) async fn take(
    checkout: &Checkout<'_>,
    by: Uid,
    QuotaUse { quota, amount, limit }: QuotaUse,
    decided: &mut Decided,
) -> FlowResult<Result<(), QuotaRefusal>> {
    change_quota(checkout, quota.id(), QuotaCommand::Use { by, amount, limit }, decided).await
}

/// Takes a refund from the requester's daily allowance. Returns false if it needs approval instead.
pub(super) async fn take_refund(
    checkout: &Checkout<'_>,
    by: Uid,
    amount: Money,
    decided: &mut Decided,
) -> FlowResult<bool> {
    let Some(allowance) = rules(checkout)?.refund_use(amount, checkout.now_ms) else { return Ok(true) };
    Ok(take(checkout, by, allowance, decided).await?.is_ok())
}

/// Changes a wallet, or requests approval if the credit exceeds the requester's allowance.
pub(super) async fn adjust_wallet(
    checkout: &Checkout<'_>,
    account: AccountId,
    amount: Money,
    reason: &str,
) -> FlowResult<Decided> {
    let holder: Option<Account> = schema::load(checkout.rows.as_ref(), account.0.0)?;
    if holder.is_some_and(|holder| holder.kind == AccountKind::GiftCard) {
        return Err(refuse(checkout, Rejection::AccountNotFound(account)));
    }
    if amount.minor > 0 {
        let view = checkout.view()?;
        if let Some(customer) = view.content::<Customer>(account.0)? {
            customer.check_wallet_credit(view.is_set_up()?).map_err(|why| refuse(checkout, why))?;
        }
    }

    // The account refuses here what it would also refuse after the approval.
    let mut decided = wallets::adjust_wallet(checkout, account, amount, reason).await?;
    let Some(allowance) = rules(checkout)?.credit_use(amount, checkout.now_ms) else { return Ok(decided) };
    if take(checkout, account.0, allowance, &mut decided).await?.is_ok() {
        return Ok(decided);
    }
    let credit = WalletCredit {
        account_id: account,
        amount,
        reason: reason.to_owned(),
        status: CreditStatus::Requested,
        requested_by: checkout.requester.actor.to_string(),
        reviewed_by: None,
        rejection: None,
    };
    let id = checkout.ids.next(checkout.now_ms, checkout.reign);
    decided = Decided::nothing(Outcome::Document(id), 0);
    documents::create(checkout, id, &credit, &mut decided).await?;
    Ok(decided)
}

/// Approves or rejects a credit.
pub(super) async fn review_credit(checkout: &Checkout<'_>, request: &DocumentRequest) -> FlowResult<Decided> {
    let mut decided = documents::request(checkout, request).await?;
    let (_, credit): (_, WalletCredit) = written(&decided)?.ok_or_else(|| failed("a review changed nothing".into()))?;
    if credit.status != CreditStatus::Approved {
        return Ok(decided);
    }
    if credit.reviewed_by.as_ref() == Some(&credit.requested_by) && !rules(checkout)?.may_approve_own() {
        return Err(refuse(checkout, own_request("credit")));
    }
    let WalletCredit { account_id, amount, reason, .. } = credit;
    wallets::change_account(checkout, account_id, AccountCommand::Adjust { amount, reason }, &mut decided).await?;
    decided.legs.extend(ledger::transfer(LedgerAccount::WalletFunding, LedgerAccount::Wallet(account_id), amount));
    Ok(decided)
}
