//! `/payments`: starting, reading, querying and closing attempts.

use std::time::Duration;

use agora_actors::{ReadView, Written};
use agora_api_base::{
    access::{
        auth::{Access, Principal},
        permissions::OpenTo,
    },
    endpoint::{Call, Endpoint, Later, NoBody, SentBody, written_document},
    request::{
        headers::{self, Reading},
        parameters,
    },
    response::{
        problem::{ApiResult, Problem},
        schema::{about, of, one_of},
        typed::{Created, Json, TypedReply},
    },
};
use agora_domain::{
    Command, Uid,
    document::DocumentBody,
    order::PaymentMethod,
    payments::{AttemptChoices, AttemptStatus, NewPayment, Payment, PaymentCommand},
    people::Permission,
};
use http::Method;
use serde_json::Value;

use super::{
    body::{NewPaymentBody, complete},
    export::export,
    list::list,
    payer_openid::find_openid,
    view::{AttemptView, StoredPayment, parse_pay_no},
    waiting::wait_for,
};

const PAYMENTS: &str = "/api/v2/payments";
/// Default time that a write waits for the provider's response.
const PROVIDER_WAIT: Duration = Duration::from_secs(3);
/// Minimum time from the last change of a payment to a query by its buyer, in milliseconds.
const BUYER_QUERY_PAUSE_MS: i64 = 5_000;

pub fn endpoints() -> Vec<Endpoint> {
    let starting = |path, operation, provider| {
        let handler = move |call: Call, sent: Later<SentBody<NewPaymentBody>>| start(call, sent, provider);
        Endpoint::write(Method::POST, path, operation, handler).reads(&["wait"])
    };
    vec![
        starting(PAYMENTS, "createPayment", None)
            .needs(Permission::OrdersWrite)
            .open_to(OpenTo::AlsoPayToken)
            .for_one_account()
            .about("Starts an attempt to pay an order, and returns the action with which the buyer completes it.")
            .describes(parameter),
        starting("/api/payment/create", "createPaymentByAlias", Some(PaymentMethod::Wechat))
            .needs(Permission::OrdersWrite)
            .open_to(OpenTo::AlsoOrderToken)
            .for_one_account()
            .about("Another name of `POST /payments`. Without `provider`, it uses WeChat Pay.")
            .replaced_by("POST /api/v2/payments")
            .describes(parameter),
        Endpoint::get(PAYMENTS, Access::Shop, "listPayments", list)
            .needs(Permission::PaymentsRead)
            .open_to(OpenTo::AlsoPayToken)
            .for_one_account()
            .about("Lists attempts to pay, the newest first.")
            .reads(&[
                "order_no",
                "status_in",
                "provider",
                "q",
                "created_gte",
                "created_lt",
                "created_lte",
                "limit",
                "cursor",
            ])
            .describes(parameter),
        Endpoint::get("/api/v2/exports/payments", Access::Shop, "exportPayments", export)
            .needs(Permission::PaymentsRead)
            .about("Returns the attempts to pay of a list as a file, the oldest first.")
            .reads(&[
                "order_no",
                "status_in",
                "provider",
                "q",
                "created_gte",
                "created_lt",
                "created_lte",
                "format",
                "bom",
            ])
            .describes(parameter),
        Endpoint::get("/api/v2/payments/{pay_no}", Access::Shop, "getPayment", read)
            .needs(Permission::OrdersRead)
            .open_to(OpenTo::AlsoPayToken)
            .for_one_account()
            .about("Returns an attempt. With `wait`, the response is delayed until the attempt is no longer open.")
            .reads(&["wait", "until"])
            .describes(read_parameter),
        Endpoint::write(Method::POST, "/api/v2/payments/{pay_no}/query", "queryPayment", query)
            .needs(Permission::PaymentsWrite)
            .open_to(OpenTo::AlsoPayToken)
            .for_one_account()
            .about("Requests the state of an attempt from its provider now, with its refunds and disputes there.")
            .reads(&["wait"])
            .describes(parameter),
        Endpoint::write(Method::POST, "/api/v2/payments/{pay_no}/close", "closePayment", close)
            .needs(Permission::PaymentsWrite)
            .about("Closes an open attempt. The order can still be paid with another one."),
    ]
}

fn read_parameter(name: &str) -> Option<Value> {
    Some(match name {
        "wait" => parameters::wait("0s", "Time to wait while the attempt is `CREATED` or `PENDING`."),
        "until" => about(one_of(&["action"]), "Waits only until the attempt has its `action`."),
        _ => return None,
    })
}

fn parameter(name: &str) -> Option<Value> {
    Some(match name {
        "status_in" => parameters::statuses(&AttemptStatus::ALL.map(AttemptStatus::as_str)),
        "provider" => about(of("PaymentMethod"), "Selects by payment method."),
        "q" => parameters::search("A whole payment number, order number or transaction id."),
        "wait" => parameters::wait("3s", "Time to wait for the response of the provider."),
        _ => return None,
    })
}

async fn start(
    mut call: Call,
    sent: Later<SentBody<NewPaymentBody>>,
    default_provider: Option<PaymentMethod>,
) -> ApiResult<Created<AttemptView>> {
    let wait = call.query()?.wait()?.unwrap_or(PROVIDER_WAIT);
    let (mut request, mut choices, proof) = sent.receive(&mut call).await?.parse()?.read(default_provider)?;
    let command = |request: NewPayment, choices: AttemptChoices| {
        let (request, is_plain) = (Box::new(request), choices == AttemptChoices::default());
        Command::Payment(if is_plain {
            PaymentCommand::Start(request)
        } else {
            PaymentCommand::StartWith(request, choices)
        })
    };
    // The buyer's address and a found openid are not part of the fingerprint, because they can change
    // before a retry.
    let key = call.key(&command(request.clone(), choices.clone()))?;
    let found = find_openid(&call, &request, choices.app_id.as_deref(), proof.as_deref()).await?;
    if let Some((app_id, openid)) = found {
        (choices.app_id, request.payer.openid) = (Some(app_id), Some(openid));
    }
    let request = complete(request, call.address, &call.headers)?;
    // The token proves the order, which this node may not have applied yet.
    if call.principal() != Principal::GuestOrder(request.order) {
        call.check_order(request.order).await?;
    }
    call.check_order_payment(request.order, request.provider)?;
    if request.provider == PaymentMethod::CashOnDelivery {
        call.check_guest_enabled(request.order).await?;
    }
    let written = call.write_under(key, command(request, choices)).await?;
    let stored = wait_for(&call.api, written_payment(&written)?, wait, is_opened).await;
    let location = format!("{PAYMENTS}/{}", stored.document.id);
    Ok(show(&call, stored).written(&written).at(location))
}

async fn read(call: Call) -> ApiResult<Json<AttemptView>> {
    let query = call.query()?;
    let wait = query.wait()?.unwrap_or_default();
    let until_action = query.read("until", "action", |text| (text == "action").then_some(()))?.is_some();
    let view = call.view(Reading::One).await?;
    let (stored, index, staleness) = (own_payment(&call, &view)?, view.index(), view.staleness());
    drop(view);
    let stored = wait_for(&call.api, stored, wait, if until_action { is_opened } else { has_ended }).await;
    let (version, index) = (stored.document.version, index.max(stored.document.index));
    let is_known = headers::has_already(&call.headers, version);
    let reply = if is_known { Json::not_modified(version) } else { show(&call, stored) };
    // The age of the rows was measured before the wait.
    Ok(reply.read_at(index, staleness.filter(|_| wait.is_zero())))
}

async fn query(mut call: Call, body: Later<NoBody>) -> ApiResult<Json<AttemptView>> {
    let (payment, wait) = (pay_no(&call)?, call.query()?.wait()?.unwrap_or(PROVIDER_WAIT));
    body.receive(&mut call).await?;
    if call.caller.account.is_some() {
        let view = call.view(Reading::One).await?;
        let stored = own_payment(&call, &view)?;
        if !buyer_may_query(&stored, call.api.shop.now_ms()) {
            return Ok(show(&call, stored).read(&view));
        }
    }
    let written = call.write(Command::Payment(PaymentCommand::CallNow { payment })).await?;
    let stored = written_payment(&written)?;
    let version = stored.document.version;
    // A query that finds reversals changes the payment several times, and stays due until the last.
    let calls = stored.payment.calls.clone();
    let is_answered = |now: &StoredPayment| {
        now.document.due.is_none() || (now.document.version > version && now.payment.calls != calls)
    };
    let stored = wait_for(&call.api, stored, wait, is_answered).await;
    Ok(show(&call, stored).written(&written))
}

/// Buyers must not exhaust the merchant's rate limit at the provider, or restart failing calls.
fn buyer_may_query(StoredPayment { document, payment }: &StoredPayment, now_ms: i64) -> bool {
    payment.status == AttemptStatus::Pending
        && payment.calls.count == 0
        && now_ms - document.updated_ms >= BUYER_QUERY_PAUSE_MS
}

async fn close(mut call: Call, body: Later<NoBody>) -> ApiResult<Json<AttemptView>> {
    let payment = pay_no(&call)?;
    body.receive(&mut call).await?;
    let written = call.write(Command::Payment(PaymentCommand::Close { payment })).await?;
    Ok(show(&call, written_payment(&written)?).written(&written))
}

fn is_opened(stored: &StoredPayment) -> bool {
    stored.payment.status != AttemptStatus::Created
}

fn has_ended(stored: &StoredPayment) -> bool {
    !stored.payment.status.is_open()
}

fn pay_no(call: &Call) -> ApiResult<Uid> {
    call.parsed("pay_no", Payment::KIND.name, parse_pay_no)
}

fn own_payment(call: &Call, view: &ReadView) -> ApiResult<StoredPayment> {
    let id = pay_no(call)?;
    let is_own = |stored: &StoredPayment| call.may_use_order(stored.payment.order_id, stored.payment.customer_id);
    StoredPayment::find(view, id)?.filter(is_own).ok_or_else(|| Problem::not_found(Payment::KIND.name, id.to_string()))
}

fn written_payment(written: &Written) -> ApiResult<StoredPayment> {
    StoredPayment::of(written_document(written)?.clone())
}

fn show<const STATUS: u16>(call: &Call, stored: StoredPayment) -> TypedReply<AttemptView, STATUS> {
    let version = stored.document.version;
    TypedReply::new(&stored.seen_by(call.caller)).version(version)
}
