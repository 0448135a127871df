//! The commands that this node's configuration refuses: the mock provider in production, and too
//! many orders for one SKU. During an upgrade, also a document beyond the maximum count of its kind.
//!
//! Nodes may differ in their configuration, so a refusal is not stored and its key stays unused.

use std::{collections::BTreeSet, slice};

use agora_domain::{
    Command, SkuId,
    agents::AgentSettings,
    buyers::BuyerRequest,
    document::{CodedRefusal, DocumentBody, DocumentOperation, DocumentRequest, DocumentRules, ListKey, TERMS_LEVEL},
    order::{OrderAction, PaymentMethod},
    payments::PaymentCommand,
    purchase::{Purchase, PurchaseRequest},
    shop::CheckoutSettings,
    stock::ReservationRequest,
};
use serde_json::{Value, json};

use crate::{
    response::problem::{ApiResult, Code, Details, Problem},
    state::ApiState,
};

pub(super) fn check(api: &ApiState, mut command: &Command) -> ApiResult<()> {
    while let Command::Annotated { command: inner, .. }
    | Command::Billed { command: inner, .. }
    | Command::Extended { command: inner, .. } = command
    {
        command = &**inner;
    }
    if api.config.is_production && uses_mock(command) {
        return Err(mock_refusal());
    }
    if let Command::Document(request) = command {
        check_room(api, request)?;
    }
    if api.limits.has_optional_limits() { api.limits.count_skus(ordered_skus(command)) } else { Ok(()) }
}

/// A leader of release 0.8 leaves the count to the node that receives the request. Endpoints count
/// the lists of one order or mailbox themselves.
fn check_room(api: &ApiState, request: &DocumentRequest) -> ApiResult<()> {
    let is_new = matches!(request.operation, DocumentOperation::Create(_));
    if !is_new || api.shop.cluster().journal().feature_level() >= TERMS_LEVEL {
        return Ok(());
    }
    let Some(rules) = DocumentRules::find(request.kind) else { return Ok(()) };
    let Some(limit) = rules.limit.filter(|limit| limit.list == ListKey::ALL.list) else { return Ok(()) };

    let stored = api.shop.read_local()?.page_of_kind(&rules.kind, None, limit.count_max)?;
    if stored.items.len() < limit.count_max {
        return Ok(());
    }
    Err(Box::new(Problem::from(&CodedRefusal::limit(limit.what, limit.count_max))))
}

pub fn mock_refusal() -> Box<Problem> {
    let detail = "mock moves no money, and this shop runs with the production profile: use only real methods";
    Problem::new(Code::PaymentMethodUnavailable, detail)
        .with(Details::Coded(json!({"provider": "mock", "reason": "NOT_OFFERED"})))
}

fn uses_mock(command: &Command) -> bool {
    match command {
        Command::OrderAction { action: OrderAction::Pay(payment), .. } => payment.method == PaymentMethod::Mock,
        Command::Payment(PaymentCommand::Start(payment) | PaymentCommand::StartWith(payment, _)) => {
            payment.provider == PaymentMethod::Mock
        }
        Command::Document(request) => offers_mock(request),
        _ => purchases(command).iter().any(|purchase| purchase.payment_method == Some(PaymentMethod::Mock)),
    }
}

fn offers_mock(request: &DocumentRequest) -> bool {
    let lists =
        [(CheckoutSettings::KIND.number, "/payment_methods"), (AgentSettings::KIND.number, "/withdrawals/channels")];
    let Some((_, pointer)) = lists.into_iter().find(|(kind, _)| *kind == request.kind) else { return false };
    let (DocumentOperation::Patch(text) | DocumentOperation::Put(text)) = &request.operation else { return false };
    let content: Value = serde_json::from_str(text).unwrap_or_default();
    content.pointer(pointer).and_then(Value::as_array).is_some_and(|methods| methods.contains(&json!("mock")))
}

fn purchases(command: &Command) -> &[Purchase] {
    match command {
        Command::Buyer(BuyerRequest::CheckOut { purchase, .. } | BuyerRequest::CheckOutAsNewGuest { purchase, .. }) => {
            slice::from_ref(&**purchase)
        }
        Command::Purchase(request) => match request {
            PurchaseRequest::Place(purchase)
            | PurchaseRequest::PlaceReserved { purchase, .. }
            | PurchaseRequest::PlaceWithAgent { purchase, .. }
            | PurchaseRequest::PlaceManual { purchase, .. } => slice::from_ref(&**purchase),
            PurchaseRequest::PlaceMany(purchases)
            | PurchaseRequest::PlaceAnnotated { purchases, .. }
            | PurchaseRequest::PlaceManyWithAgents { purchases, .. } => purchases.as_slice(),
            PurchaseRequest::Edit(_) | PurchaseRequest::Reprice(_) | PurchaseRequest::Add(_) => &[],
        },
        _ => &[],
    }
}

/// Returns the SKUs of all orders, each once for an order.
fn ordered_skus(command: &Command) -> Vec<SkuId> {
    let baskets: Vec<&Vec<(SkuId, u32)>> = match command {
        Command::PlaceOrder(order) => vec![&order.items],
        Command::PlaceOrders(orders) => orders.iter().map(|order| &order.items).collect(),
        Command::Reservation(ReservationRequest::Create(reservation)) => vec![&reservation.lines],
        // The reservation was counted, and could expire while its order waits.
        Command::Purchase(
            PurchaseRequest::PlaceReserved { .. } | PurchaseRequest::PlaceWithAgent { reservation: Some(_), .. },
        ) => Vec::new(),
        _ => purchases(command).iter().map(|purchase| &purchase.items).collect(),
    };
    baskets.into_iter().flat_map(|lines| BTreeSet::from_iter(lines.iter().map(|(sku, _)| *sku))).collect()
}
