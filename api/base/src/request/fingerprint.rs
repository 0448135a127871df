//! The fingerprint of a write: a hash that detects whether an idempotency key is used for a
//! different request.
//!
//! Fingerprints are stored for a day and compared by nodes of two releases, so the fingerprint of a
//! request never changes. It is a hash of the JSON that release 0.1 made of its commands. The JSON
//! is written from an explicit list of fields, so that a command can change without changing the
//! JSON.
//!
//! A new field is omitted while it has its default. A new command that an older release would have
//! received as another one gets the fingerprint of that one.

use std::{borrow::Cow, sync::Arc};

use agora_domain::{
    AccountId, AccountKind, Command, Money, OrderId, PlaceOrder, SkuId, Uid,
    aftersales::AftersaleRequest,
    agents::AgentStockRequest,
    agents::TeamRequest,
    annotation::AnnotationChange,
    buyers::BuyerRequest,
    coupon_request::CouponRequest,
    document::{DocumentOperation, DocumentRequest},
    fulfilment::ShipmentRequest,
    invoices::BillingDetails,
    order::{OrderAction, Provider},
    payments::{PaymentCommand, ReconciliationRequest, RefundRequest, ReversalRequest},
    purchase::{PurchaseExtras, PurchaseRequest},
    rule_request::RuleRequest,
    stock::{ReservationRequest, StockRequest, TransferCommand},
};
use serde::Serialize;

/// Returns the fingerprint of a request. `command` contains path parameters and `If-Match` as well
/// as the body.
pub fn fingerprint(command: &Command) -> u128 {
    let mut hasher = blake3::Hasher::new_derive_key("agora-api 2026 request fingerprint");
    let bytes = serde_json::to_vec(&Request::from(command)).expect("a request has no map whose keys are not text");
    hasher.update(&bytes);
    truncated(&hasher)
}

/// Returns the fingerprint of a request that consists of several commands.
pub fn fingerprint_of_all(commands: &[Command]) -> u128 {
    let mut hasher = blake3::Hasher::new_derive_key("agora-api 2026 batch fingerprint");
    for command in commands {
        hasher.update(&fingerprint(command).to_le_bytes());
    }
    truncated(&hasher)
}

/// Returns the fingerprint of a request that also has an external id or metadata. Without them, it is `plain`.
pub fn with_annotation(plain: u128, change: Option<&AnnotationChange>) -> u128 {
    let Some(change) = change.filter(|change| change.is_stored()) else { return plain };
    let mut hasher = blake3::Hasher::new_derive_key("agora-api 2026 annotated fingerprint");
    hasher.update(&plain.to_le_bytes());
    hasher.update(&serde_json::to_vec(change).expect("the keys of metadata are text"));
    truncated(&hasher)
}

/// The part of a command that is hashed. Never rename or reorder anything here.
#[derive(Serialize)]
enum Request<'a> {
    CreateSku { code: &'a str, name: &'a str, price: Money, sellable: bool },
    ChangeSku { sku: SkuId, expected_version: u64, price: Option<Money>, name: Option<&'a str>, sellable: Option<bool> },
    AdjustStock { sku: SkuId, delta: i64, reason: &'a str },
    ReceiveStock { lines: &'a [(SkuId, u32)], reason: &'a str },
    CreateAccount { name: &'a str, kind: AccountKind },
    AdjustWallet { account: AccountId, amount: Money, reason: &'a str },
    PlaceOrder(OrderFields<'a>),
    PlaceOrders(Vec<OrderFields<'a>>),
    CancelOrder { order: OrderId, reason: &'a str },
    PayOrder { order: OrderId, provider: Provider },
    ShipOrder { order: OrderId, note: Cow<'a, str> },
    ConfirmReceipt { order: OrderId },
    ExpireOrder { order: OrderId },
    Document { kind: u16, id: Option<Uid>, if_version: Option<u64>, operation: DocumentChange<'a> },
    Coupon(&'a CouponRequest),
    Rule(&'a RuleRequest),
    Purchase(&'a PurchaseRequest),
    Buyer(&'a BuyerRequest),
    Payment(&'a PaymentCommand),
    Refund(&'a RefundRequest),
    Aftersale(&'a AftersaleRequest),
    Shipment(&'a ShipmentRequest),
    Reconciliation(&'a ReconciliationRequest),
    OrderAction { order: OrderId, action: &'a OrderAction },
    Stock(&'a StockRequest),
    Reservation(&'a ReservationRequest),
    Transfer(&'a TransferCommand),
    ListSku { sku: SkuId, expected_version: u64, terms: (Option<Money>, Option<&'a str>, Option<bool>), listed: bool },
    Reversal(&'a ReversalRequest),
    Documents(&'a [DocumentRequest]),
    Annotate { object: Uid, change: &'a AnnotationChange },
    Annotated { command: Box<Self>, change: &'a AnnotationChange },
    Team(&'a TeamRequest),
    AgentStock(&'a AgentStockRequest),
    Billed { command: Box<Self>, details: &'a BillingDetails },
    Extended { command: Box<Self>, extras: &'a [Arc<PurchaseExtras>] },
    DiscardSku(SkuId),
    RecodeSku(SkuId, &'a str),
}

/// Contents are JSON text, as the API has written it.
#[derive(Serialize)]
enum DocumentChange<'a> {
    Create(&'a str),
    Patch(&'a str),
    Perform(&'a str),
    Remove,
    ProcessDue { at_ms: i64 },
    Put(&'a str),
}

impl<'a> From<&'a DocumentOperation> for DocumentChange<'a> {
    fn from(operation: &'a DocumentOperation) -> Self {
        match operation {
            DocumentOperation::Create(body) => Self::Create(body),
            DocumentOperation::Patch(patch) => Self::Patch(patch),
            DocumentOperation::Perform(action) => Self::Perform(action),
            DocumentOperation::Put(body) => Self::Put(body),
            DocumentOperation::Remove => Self::Remove,
            DocumentOperation::ProcessDue { at_ms } => Self::ProcessDue { at_ms: *at_ms },
        }
    }
}

#[derive(Serialize)]
struct OrderFields<'a> {
    account: AccountId,
    items: &'a [(SkuId, u32)],
    coupon_codes: &'a [String],
    hold_balance: bool,
    note: &'a str,
}

impl<'a> From<&'a PlaceOrder> for OrderFields<'a> {
    fn from(order: &'a PlaceOrder) -> Self {
        let PlaceOrder { account, items, coupon_codes, hold_balance, note } = order;
        Self { account: *account, items, coupon_codes, hold_balance: *hold_balance, note }
    }
}

impl<'a> From<&'a Command> for Request<'a> {
    fn from(command: &'a Command) -> Self {
        // No `..` here: a new field must cause a compile error until it is decided whether the
        // fingerprint includes it.
        match command {
            Command::CreateSku { code, name, price, sellable } => {
                Self::CreateSku { code, name, price: *price, sellable: *sellable }
            }
            Command::ChangeSku { sku, expected_version, price, name, sellable } => Self::ChangeSku {
                sku: *sku,
                expected_version: *expected_version,
                price: *price,
                name: name.as_deref(),
                sellable: *sellable,
            },
            Command::ListSku { sku, expected_version, price, name, sellable, listed } => Self::ListSku {
                sku: *sku,
                expected_version: *expected_version,
                terms: (*price, name.as_deref(), *sellable),
                listed: *listed,
            },
            Command::AdjustStock { sku, delta, reason } => Self::AdjustStock { sku: *sku, delta: *delta, reason },
            Command::ReceiveStock { lines, reason } => Self::ReceiveStock { lines, reason },
            Command::CreateAccount { name, kind } => Self::CreateAccount { name, kind: *kind },
            Command::AdjustWallet { account, amount, reason } => {
                Self::AdjustWallet { account: *account, amount: *amount, reason }
            }
            Command::PlaceOrder(order) => Self::PlaceOrder(order.into()),
            Command::PlaceOrders(orders) => Self::PlaceOrders(orders.iter().map(OrderFields::from).collect()),
            Command::CancelOrder { order, reason } => Self::CancelOrder { order: *order, reason },
            Command::PayOrder { order, provider } => Self::PayOrder { order: *order, provider: *provider },
            Command::ShipOrder { order, note } => Self::ShipOrder { order: *order, note: note.into() },
            Command::ConfirmReceipt { order } => Self::ConfirmReceipt { order: *order },
            Command::OrderAction { order, action } => Self::OrderAction { order: *order, action },
            Command::ExpireOrder { order } => Self::ExpireOrder { order: *order },
            Command::Document(DocumentRequest { kind, id, if_version, operation }) => {
                Self::Document { kind: *kind, id: *id, if_version: *if_version, operation: operation.into() }
            }
            Command::Aftersale(request) => Self::Aftersale(request),
            Command::Shipment(request) => Self::Shipment(request),
            Command::Reservation(request) => Self::Reservation(request),
            Command::Transfer(command) => Self::Transfer(command),
            Command::AgentStock(request) => Self::AgentStock(request),
            Command::Coupon(request) => Self::Coupon(request),
            Command::Rule(request) => Self::Rule(request),
            Command::Purchase(request) => Self::Purchase(request),
            Command::Buyer(request) => Self::Buyer(request),
            Command::Payment(request) => Self::Payment(request),
            Command::Stock(request) => Self::Stock(request),
            Command::Reversal(request) => Self::Reversal(request),
            Command::Documents(requests) => Self::Documents(requests),
            Command::Annotate { object, change } => Self::Annotate { object: *object, change },
            Command::Annotated { command, change } => {
                Self::Annotated { command: Box::new(Self::from(&**command)), change }
            }
            Command::Billed { command, details } => Self::Billed { command: Box::new(Self::from(&**command)), details },
            Command::Rated { command, .. } => Self::from(&**command),
            Command::Extended { command, extras } => {
                Self::Extended { command: Box::new(Self::from(&**command)), extras }
            }
            Command::DiscardSku(sku) => Self::DiscardSku(*sku),
            Command::RecodeSku { sku, code } => Self::RecodeSku(*sku, code),
            Command::Team(request) => Self::Team(request),
            Command::Refund(request) => Self::Refund(request),
            Command::Reconciliation(request) => Self::Reconciliation(request),
            // A retry may arrive at a node that only supports the text, or after the details were
            // stored as text.
            Command::ShipOrderWith { order, details } => Self::ShipOrder { order: *order, note: details.text().into() },
        }
    }
}

/// Returns the first 128 bits of a hash.
pub fn truncated(hasher: &blake3::Hasher) -> u128 {
    let hash = hasher.finalize();
    let mut bytes = [0u8; 16];
    bytes.copy_from_slice(&hash.as_bytes()[..16]);
    u128::from_be_bytes(bytes)
}

#[cfg(test)]
mod tests {
    use agora_domain::{Currency, ShippingDetails, Uid};

    use super::*;

    /// Release 0.1 has stored these fingerprints, release 0.3 those of documents.
    #[test]
    fn a_request_keeps_the_fingerprint_that_an_older_release_has_stored() {
        let text = |text: &str| text.to_owned();
        let (sku, account, order) = (SkuId(Uid(1 << 100)), AccountId(Uid(2)), OrderId(Uid(3)));
        let price = Money::new(500, Currency::CNY);
        let place = |note: &str| PlaceOrder {
            account,
            items: vec![(sku, 2)],
            coupon_codes: vec![text("SPRING")],
            hold_balance: true,
            note: text(note),
        };
        let (name, kind) = (text("Ada"), AccountKind::Customer);
        let document =
            |id, if_version, operation| Command::Document(DocumentRequest { kind: 1, id, if_version, operation });
        for (command, expected) in [
            (
                Command::CreateSku { code: text("T-1"), name: text("绿茶"), price, sellable: true },
                "e2f61f58b833562237319a8a614f2642",
            ),
            (
                Command::ChangeSku { sku, expected_version: 7, price: Some(price), name: None, sellable: Some(false) },
                "94b824ebe2ff5e97723ea1a71de6ef37",
            ),
            (Command::AdjustStock { sku, delta: -3, reason: text("broken") }, "8862b0863d092e078bab871fc6767755"),
            (
                Command::ReceiveStock { lines: vec![(sku, 70_000)], reason: text("\"new\"\n") },
                "8951fb15b695adbe140e7e161d010a87",
            ),
            (Command::CreateAccount { name, kind }, "d844a1faadaa99a2a392b167be69bf0d"),
            (
                Command::AdjustWallet { account, amount: price, reason: text("top up") },
                "298240f07f045548c64208b638c8d555",
            ),
            (Command::PlaceOrder(place("")), "887970bdde0906c504f6bbb9d86e4238"),
            (Command::PlaceOrders(vec![place("first"), place("second")]), "7ffa3fb63f75c6c9aa662862920d312c"),
            (Command::CancelOrder { order, reason: text("changed my mind") }, "a3fe02e18ffbe37bd94a153f48f5e75f"),
            (Command::PayOrder { order, provider: Provider::Balance }, "62f80a253c9b9ead85885277b650631a"),
            (Command::ShipOrder { order, note: text("SF 123 fragile") }, "c6fad3b39e4121c3e234b4a08e761e3b"),
            (Command::ConfirmReceipt { order }, "83fcfa0cb0e965b939d8305dcd25f1bd"),
            (Command::ExpireOrder { order }, "cbbb34c419baa6dc31f5575738442511"),
            (document(None, None, DocumentOperation::Create(text("{}"))), "d5428b0728458668159b80737bdc31c9"),
            (document(Some(Uid(4)), Some(7), DocumentOperation::Patch(text("{}"))), "9a22c2732c7868271d554343141ffe43"),
            (document(Some(Uid(4)), None, DocumentOperation::Perform(text("{}"))), "7d595525853df00e721edb8c74f7f959"),
            (document(Some(Uid(4)), Some(7), DocumentOperation::Remove), "7ffdba33bd3273c8aed30e606e35d0af"),
            (
                document(Some(Uid(4)), None, DocumentOperation::ProcessDue { at_ms: 5 }),
                "cf992f8455f5b015e74eb6f6b998d453",
            ),
        ] {
            assert_eq!(format!("{:032x}", fingerprint(&command)), expected, "{command:?}");
        }
        let details = ShippingDetails { carrier: text("SF"), tracking_no: text("123"), note: text("fragile") };
        assert_eq!(
            fingerprint(&Command::ship(order, details)),
            fingerprint(&Command::ShipOrder { order, note: text("SF 123 fragile") }),
        );
    }
}
