//! `/lanes/dead-letters`: documents whose call is not repeated until a person requests it.

use std::collections::BTreeMap;

use agora_actors::ReadView;
use agora_api_base::{
    access::auth::Access,
    endpoint::{Call, Endpoint},
    request::{cursor::Cursor, headers::Reading},
    response::{
        page::PageView,
        problem::{ApiResult, Problem},
        schema::{about, id, one_of},
        time::Time,
        typed::Json,
    },
};
use agora_api_fulfilment::carriers::tracking::call_now;
use agora_domain::{
    Command, OrderId, Uid,
    agents::{Withdrawal, WithdrawalStatus, WithdrawalStep},
    calls::{CallAttempts, DEAD_LETTERS},
    document::{DocumentBody, DocumentId},
    fulfilment::{CarrierService, Shipment, ShippingReport, ShippingReportAction},
    id::PrefixedId,
    order::PaymentMethod,
    payments::{Payment, PaymentCommand, Refund, RefundRequest},
    people::Permission,
};
use http::Method;
use schemars::JsonSchema;
use serde::Serialize;
use serde_json::Value;

/// Maximum number of dead letters of one kind that are read for a page or a count.
const READS_MAX: usize = 1_000;
const KIND_NAMES: [&str; 5] =
    [Payment::KIND.name, Refund::KIND.name, Shipment::KIND.name, ShippingReport::KIND.name, Withdrawal::KIND.name];

pub fn endpoints() -> Vec<Endpoint> {
    vec![
        Endpoint::get("/api/v2/lanes/dead-letters", Access::Shop, "listDeadLetters", list)
            .needs(Permission::PaymentsRead)
            .about(
                "Lists the payments, refunds, payouts and shipments whose calls are no longer repeated, newest first.",
            )
            .reads(&["lane", "limit", "cursor"])
            .describes(parameter),
        Endpoint::write(
            Method::POST,
            "/api/v2/lanes/dead-letters/{dead_letter_id}/redeliver",
            "redeliverDeadLetter",
            redeliver,
        )
        .needs(Permission::PaymentsWrite)
        .about("Repeats the call of a dead letter under the same number, so it cannot move money twice.")
        .describes(parameter),
    ]
}

fn parameter(name: &str) -> Option<Value> {
    Some(match name {
        "lane" => about(one_of(&lane_names()), "Selects by provider or carrier service."),
        "dead_letter_id" => about(id("(pay_|ref_|shp_|srp_|wdr_)"), "The `id` of the dead letter."),
        _ => return None,
    })
}

/// A call that is no longer repeated until somebody redelivers it.
#[derive(Serialize, JsonSchema)]
#[schemars(rename = "DeadLetter")]
pub struct DeadLetterView {
    /// The id of the payment, the refund or the shipment.
    id: String,
    #[schemars(extend("enum" = KIND_NAMES))]
    kind: &'static str,
    /// The provider or carrier service.
    pub lane: &'static str,
    /// Empty for a withdrawal.
    order_no: String,
    /// The number of consecutive failures.
    failures: u32,
    /// Why the last call has failed.
    last_error: String,
    updated_at: Time,
}

/// The lane, the order and the calls of a document.
type LetterParts = (&'static str, Option<OrderId>, CallAttempts);

/// Returns the newest dead letters of each kind that are older than `before`.
pub fn newest(view: &ReadView, before: Option<Uid>) -> ApiResult<BTreeMap<Uid, DeadLetterView>> {
    let mut letters =
        of_kind(view, before, |payment: Payment| (payment.provider.as_str(), Some(payment.order_id), payment.calls))?;
    letters.extend(of_kind(view, before, |refund: Refund| {
        // A refund whose provider has contradicted itself is a dead letter without a next call.
        let next = refund.next_call().map(|(_, payout)| payout);
        let payout = next.or_else(|| refund.payouts.iter().find(|payout| payout.provider.lane().is_some()));
        (payout.map_or("", |payout| payout.provider.as_str()), Some(refund.order_id), refund.calls)
    })?);
    letters.extend(of_kind(view, before, |Shipment { tracking, order_id, .. }| {
        (tracking.service.map_or("", CarrierService::as_str), Some(order_id), tracking.calls)
    })?);
    letters.extend(of_kind(view, before, |ShippingReport { order_id, calls, .. }| {
        (ShippingReport::LANE_NAME, Some(order_id), calls)
    })?);
    letters.extend(of_kind(view, before, |Withdrawal { channel, calls, .. }| (channel.as_str(), None, calls))?);
    Ok(letters)
}

fn of_kind<T: DocumentBody>(
    view: &ReadView,
    before: Option<Uid>,
    parts: fn(T) -> LetterParts,
) -> ApiResult<BTreeMap<Uid, DeadLetterView>> {
    let mut letters = BTreeMap::new();
    for id in view.document_ids::<T>(DEAD_LETTERS, before.map(Into::into), true).take(READS_MAX) {
        let id = id?;
        let Some(document) = view.document(id)? else { continue };
        let (lane, order, calls) = parts(document.read()?);
        let letter = DeadLetterView {
            id: id.to_string(),
            kind: T::KIND.name,
            lane,
            order_no: order.map(OrderId::number).unwrap_or_default(),
            failures: calls.count,
            last_error: calls.last_error.unwrap_or_default(),
            updated_at: Time(document.updated_ms),
        };
        letters.insert(document.id, letter);
    }
    Ok(letters)
}

async fn list(call: Call) -> ApiResult<Json<PageView<DeadLetterView>>> {
    let query = call.query()?;
    let lane = query.read_choice("lane", &lane_names(), |name| name)?;
    let (limit, cursor) = (query.limit()?, call.cursor(&query, call.route())?);
    let view = call.view_from(Reading::Many, cursor.map_or(0, |cursor| cursor.index)).await?;
    let mut letters = Vec::from_iter(newest(&view, cursor.map(|cursor| Uid(cursor.after)))?);
    let returns = view.time_returns()?;
    letters.sort_by_cached_key(|(id, _)| returns.rank(*id));
    let (mut data, mut last) = (Vec::new(), None);
    // The page ends before the last one read of any kind, because unread ones may follow that.
    for _ in 1..READS_MAX {
        let Some((id, letter)) = letters.pop() else { break };
        last = Some(id);
        data.extend(lane.is_none_or(|lane| lane == letter.lane).then_some(letter));
        if data.len() == limit {
            break;
        }
    }
    let next = last.filter(|_| !letters.is_empty()).map(|last| Cursor { after: last.0, index: view.index() });
    let next_cursor = next.map(|next| call.api.cursors.seal(call.route(), next));
    let body = PageView { data, has_more: next_cursor.is_some(), next_cursor, as_of_index: view.index() };
    Ok(Json::new(&body).read(&view))
}

fn lane_names() -> Vec<&'static str> {
    PaymentMethod::providers_and_apps()
        .map(PaymentMethod::as_str)
        .chain(CarrierService::ALL.map(CarrierService::as_str))
        .chain([ShippingReport::LANE_NAME, CarrierService::App.as_str()])
        .collect()
}

#[derive(Serialize, JsonSchema)]
#[schemars(rename = "Redelivery")]
struct RedeliveryView {
    id: String,
    log_index: u64,
}

async fn redeliver(call: Call) -> ApiResult<Json<RedeliveryView>> {
    let id = call.param("dead_letter_id");
    let command = if let Ok(shipment) = DocumentId::parse_prefixed(id) {
        call_now(&call, shipment).await?
    } else if let Ok(report) = DocumentId::parse_prefixed(id) {
        Command::Document(ShippingReportAction::Redeliver.request(report))
    } else if let Ok(withdrawal) = DocumentId::<Withdrawal>::parse_prefixed(id) {
        // Paying a failed one again takes the agent's money, which needs the permission for withdrawals.
        let found = call.view(Reading::One).await?.content::<Withdrawal>(withdrawal.uid())?;
        if found.is_none_or(|found| found.status == WithdrawalStatus::Failed) {
            return Err(Problem::not_found("dead_letter", id));
        }
        Command::Document(Withdrawal::request(withdrawal.uid(), &WithdrawalStep::Retry))
    } else if let Ok(refund) = DocumentId::<Refund>::parse_prefixed(id) {
        Command::Refund(RefundRequest::Redeliver { refund: refund.uid() })
    } else {
        let payment = call.parsed("dead_letter_id", "dead_letter", DocumentId::<Payment>::parse_prefixed)?;
        Command::Payment(PaymentCommand::CallNow { payment: payment.uid() })
    };
    let written = call.write(command).await?;
    let body = RedeliveryView { id: id.to_owned(), log_index: written.index };
    Ok(Json::new(&body).written(&written))
}
