//! Flows of payments. An attempt starts, ends and is captured in one transaction with the step of
//! its order, whose grant is always requested first.
//!
//! The payment in the rows only selects the path: an attempt never opens again, and a captured one
//! stays captured. The grant of the document decides whether a report counts.

use agora_apply::schema;
use agora_domain::{
    Document, Kind, Order, OrderCommand, OrderStatus, Uid,
    document::{AUDIT_LEVEL, CodedRefusal, DocumentBody, DocumentId, RefusalCode},
    id::PrefixedId,
    order::{CapturedPayment, PaymentMethod, PaymentRequest},
    payments::{
        AttemptChoices, NewPayment, Payer, Payment, PaymentAction, PaymentCommand, PaymentReport, PaymentScene,
        ProviderAccount, Refund,
    },
    time::Timestamp,
    transaction::Outcome,
};
use serde_json::json;

use crate::{
    checkout::{Checkout, Decided, FlowResult, Halt},
    flows::{
        document_grants::failed,
        documents::{create, perform},
        order_payments::{self, Captured},
        order_steps::{add_step, agreed_settings},
        rule_checks::check_own_method,
        unpaid::would_exceed_share,
    },
};

/// Maximum age of an open attempt that is returned instead of an equal new one, in milliseconds.
/// WeChat's links for mobile browsers are valid for five minutes.
const REUSED_AGE_MS_MAX: i64 = 4 * 60 * 1_000;

pub(super) async fn request(checkout: &Checkout<'_>, command: &PaymentCommand) -> FlowResult<Decided> {
    match command {
        PaymentCommand::Start(request) => start(checkout, request, &AttemptChoices::default()).await,
        PaymentCommand::StartWith(request, choices) => start(checkout, request, choices).await,
        PaymentCommand::Report { payment, report } => record(checkout, *payment, report).await,
        PaymentCommand::Close { payment } => close(checkout, *payment).await,
        PaymentCommand::CallNow { payment } => {
            let mut decided = unchanged(*payment);
            let has_reversals = checkout.journal.feature_level() >= AUDIT_LEVEL;
            let action = if has_reversals && stored(checkout, *payment)?.status.is_captured() {
                PaymentAction::Follow { query_at_ms: Some(checkout.now_ms) }
            } else {
                PaymentAction::CallNow { now_ms: checkout.now_ms }
            };
            perform::<Payment>(checkout, *payment, &action, &mut decided).await?;
            Ok(decided)
        }
    }
}

async fn start(checkout: &Checkout<'_>, request: &NewPayment, choices: &AttemptChoices) -> FlowResult<Decided> {
    let found: Option<Order> = schema::load(checkout.rows.as_ref(), request.order.0.0)?;
    let is_free = found.as_ref().and_then(Order::amount_due).is_some_and(|due| due.minor == 0);
    let (request, choices) =
        if is_free { (&without_provider(request), &AttemptChoices::default()) } else { (request, choices) };
    let NewPayment { order, provider, scene, expected_total, instalment, .. } = *request;
    check_own_method(checkout, provider)?;
    let (account, content) = active_account(checkout, provider)?.unzip();
    let app = content.as_ref().zip(choices.app_id.as_deref());
    let app_id = app.map_or(Ok(None), |(content, app_id)| content.other_app(app_id)).map_err(refused)?;
    let options = content.map(|content| content.options).unwrap_or_default();
    options.check_scene(provider, scene).map_err(refused)?;
    if let Some(open) = equal_attempt(checkout, found, request, choices, app_id.as_deref())? {
        return Ok(unchanged(open));
    }
    let id = checkout.ids.next(checkout.now_ms, checkout.reign);
    let mut decided = unchanged(id);
    let wanted = PaymentRequest { expected_total, instalment, ..provider.into() };
    let order = order_payments::open_attempt(checkout, order, id, wanted, &mut decided).await?.before;
    let amount =
        order.amount_due().ok_or_else(|| failed(format!("{} has an attempt, but nothing is due", order.id)))?;
    if is_free && amount.minor != 0 {
        // The order was edited since it was read, and the buyer has not chosen the wallet.
        return Err(Halt::NotNow(Kind::Order, order.id.0.0));
    }
    let may_wait = order.status() == OrderStatus::AwaitingBalance && checkout.journal.feature_level() >= AUDIT_LEVEL;
    let has_flash_sale = order.bill().is_some_and(|bill| bill.promotions.iter().any(|applied| applied.is_flash_sale));
    let follows_card = order.status().awaits_payment() && order.paying_cards().next().is_some() && !has_flash_sale;
    let mut until_ms = order.pay_until_ms();
    if (may_wait || follows_card) && provider.is_like_transfer() {
        let grace_ms = agreed_settings(checkout, order.id)?.bank_transfer_overtime.ms;
        let step =
            Box::pin(add_step(checkout, order.id, OrderCommand::AwaitTransfer { grace_ms }, &mut decided)).await?;
        until_ms = step.after.pay_until_ms();
    }
    let huabei =
        choices.huabei_months.map(|months| options.huabei_plan(months, amount)).transpose().map_err(refused)?;
    let may_round = checkout.journal.feature_level() >= AUDIT_LEVEL;
    let rounding_minor = if may_round { provider.remainder_minor(amount) } else { 0 };
    let expires_at = timestamp(until_ms.unwrap_or(checkout.now_ms.saturating_add_unsigned(checkout.order_ttl_ms)))?;
    let request = NewPayment { instalment: order.instalment_due(), ..request.clone() };
    let payment = Payment::new(request, order.account, account, amount, expires_at, checkout.now_ms);
    let payment = Payment { huabei, rounding_minor, app_id, test: has_test_keys(checkout, account)?, ..payment };
    create(checkout, id, &payment, &mut decided).await?;
    Ok(decided)
}

/// No provider collects 0, so the wallet pays it, also for a guest.
fn without_provider(request: &NewPayment) -> NewPayment {
    let (provider, scene) = (PaymentMethod::Balance, PaymentScene::Balance);
    NewPayment { provider, scene, payer: Payer::default(), ..request.clone() }
}

fn active_account(
    checkout: &Checkout<'_>,
    provider: PaymentMethod,
) -> FlowResult<Option<(DocumentId<ProviderAccount>, ProviderAccount)>> {
    if !provider.needs_account() {
        return Ok(None);
    }
    let account = checkout.view()?.document_by_code::<ProviderAccount>(provider.as_str())?;
    let document = account.ok_or_else(|| {
        let detail = format!("{} has no active account: choose another payment method", provider.as_str());
        refused(CodedRefusal::new(RefusalCode::PaymentMethodUnavailable, detail, &json!({"provider": provider})))
    })?;
    let account: ProviderAccount = document.read()?;
    Ok(Some((document.id.into(), account)))
}

fn has_test_keys(checkout: &Checkout<'_>, account: Option<DocumentId<ProviderAccount>>) -> FlowResult<bool> {
    let Some(id) = account.filter(|_| checkout.journal.feature_level() >= AUDIT_LEVEL) else { return Ok(false) };
    let account = checkout.view()?.content::<ProviderAccount>(id.uid())?;
    Ok(account.is_some_and(|account| account.has_test_keys()))
}

fn refused(refusal: CodedRefusal) -> Halt {
    Halt::Refuse(refusal.into(), 0)
}

/// Returns an open attempt of the same request, so that a buyer who reloads a page cannot pay twice.
fn equal_attempt(
    checkout: &Checkout<'_>,
    order: Option<Order>,
    request: &NewPayment,
    choices: &AttemptChoices,
    app_id: Option<&str>,
) -> FlowResult<Option<Uid>> {
    let is_equal = |open: Payment| {
        open.serves(request)
            && open.app_id.as_deref() == app_id
            && open.huabei.map(|plan| plan.months) == choices.huabei_months
    };
    let order = order.filter(|order| order.check_total(request.expected_total).is_ok());
    for open in order.iter().flat_map(Order::open_attempts).rev() {
        let is_fresh = !choices.renew && checkout.now_ms - open.payment.time_ms() <= REUSED_AGE_MS_MAX;
        if (is_fresh || open.method.is_manual()) && is_equal(stored(checkout, open.payment)?) {
            return Ok(Some(open.payment));
        }
    }
    Ok(None)
}

async fn record(checkout: &Checkout<'_>, id: Uid, report: &PaymentReport) -> FlowResult<Decided> {
    let payment = stored(checkout, id)?;
    let mut decided = unchanged(id);
    match report {
        PaymentReport::CallFailed { .. } => {}
        _ if payment.status.is_captured() => return Ok(decided),
        PaymentReport::Paid { transaction_id, amount, paid_ms } if *amount == payment.collected() => {
            if let Some(decided) = capture(checkout, id, &payment, transaction_id, *paid_ms).await? {
                return Ok(decided);
            }
        }
        PaymentReport::Failed { .. } | PaymentReport::Closed if payment.status.is_open() => {
            order_payments::end_attempt(checkout, payment.order_id, id, &mut decided).await?;
        }
        PaymentReport::Processing if payment.status.is_open() => {
            // Beyond the unpaid share, the order expires as usual, and the money revives it.
            let order = checkout.view()?.order(payment.order_id)?;
            if !order.map_or(Ok(false), |order| would_exceed_share(checkout, &order))? {
                let command = OrderCommand::AwaitTransit { payment: id };
                Box::pin(add_step(checkout, payment.order_id, command, &mut decided)).await?;
            }
        }
        // An order with cash on delivery never expires, so it does not close its attempts.
        PaymentReport::StillOpen if payment.status.is_open() && checkout.now_ms > payment.expires_at.ms() => {
            return close(checkout, id).await;
        }
        PaymentReport::Opened { .. }
        | PaymentReport::StillOpen
        | PaymentReport::Paid { .. }
        | PaymentReport::Failed { .. }
        | PaymentReport::Closed
        | PaymentReport::NotClosed
        | PaymentReport::Processing => {}
    }
    let action = PaymentAction::Report { id: id.into(), report: report.clone(), now_ms: checkout.now_ms };
    perform::<Payment>(checkout, id, &action, &mut decided).await?;
    Ok(decided)
}

/// Gives the money to the order, or refunds it. Returns `None` if another payment has the same
/// transaction id.
async fn capture(
    checkout: &Checkout<'_>,
    id: Uid,
    payment: &Payment,
    transaction_id: &str,
    paid_ms: i64,
) -> FlowResult<Option<Decided>> {
    let mut decided = unchanged(id);
    let money = CapturedPayment {
        payment: id,
        method: payment.provider,
        amount: payment.amount(),
        instalment: payment.instalment,
        is_test: payment.test,
    };
    let captured = order_payments::capture(checkout, payment.order_id, money, &mut decided).await?;
    let (late, surplus) = (matches!(captured, Captured::Late), matches!(captured, Captured::Surplus));
    let paid_at = timestamp(paid_ms).or_else(|_| timestamp(checkout.now_ms))?;
    let action = PaymentAction::Capture { transaction_id: transaction_id.to_owned(), paid_at, late, surplus };
    let changes_before = decided.changes.len();
    match perform::<Payment>(checkout, id, &action, &mut decided).await {
        Err(Halt::Refuse(..)) => return Ok(None),
        result => result?,
    }
    if decided.changes.len() == changes_before {
        // Another report has captured the payment since it was read.
        return Ok(Some(unchanged(id)));
    }
    decided.legs.extend(payment.rounding_legs());
    if surplus {
        let refund = checkout.ids.next(checkout.now_ms, checkout.reign);
        create(checkout, refund, &Refund::surplus(refund, id, payment, checkout.now_ms), &mut decided).await?;
    }
    Ok(Some(decided))
}

async fn close(checkout: &Checkout<'_>, id: Uid) -> FlowResult<Decided> {
    let mut decided = unchanged(id);
    order_payments::end_attempt(checkout, stored(checkout, id)?.order_id, id, &mut decided).await?;
    perform::<Payment>(checkout, id, &PaymentAction::Close { now_ms: checkout.now_ms }, &mut decided).await?;
    // The row is current now, because no change is in flight while the grant is held.
    let status = stored(checkout, id)?.status;
    if status.is_captured() {
        let detail = format!("the payment is {} and cannot be closed: refund it instead", status.as_str());
        let refusal = CodedRefusal::new(RefusalCode::InvalidTransition, detail, &json!({"status": status}));
        return Err(Halt::Refuse(refusal.into(), 0));
    }
    Ok(decided)
}

fn unchanged(payment: Uid) -> Decided {
    Decided::nothing(Outcome::Document(payment), 0)
}

fn stored(checkout: &Checkout<'_>, id: Uid) -> FlowResult<Payment> {
    let document: Option<Document> = schema::load(checkout.rows.as_ref(), id.0)?;
    let missing = || Halt::Refuse(CodedRefusal::not_found(Payment::KIND.name, &id.to_string()).into(), 0);
    let document = document.filter(|document| document.kind == Payment::KIND.number).ok_or_else(missing)?;
    document.read().map_err(|error| failed(error.to_string()))
}

fn timestamp(time_ms: i64) -> FlowResult<Timestamp> {
    Timestamp::from_ms(time_ms).ok_or_else(|| failed(format!("the time {time_ms} is out of range")))
}
