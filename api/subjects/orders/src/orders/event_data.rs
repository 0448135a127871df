//! The data of the events of orders.

use agora_api_base::{
    access::auth::Caller,
    response::{money::MoneyView, text::Text},
    shared::bill_views::BillView,
};
use agora_domain::{
    AccountId, OrderEvent, OrderId, OrderStatus, SkuId, Uid,
    address::Address,
    document::DocumentId,
    fields::{FieldEntry, FieldValues},
    fulfilment::Shipment,
    order::{Line, LineUnits, Part, PaymentMethod, StaffNote},
    payments::{Payment, Refund, Reversal},
    pricing::{OrderTax, TaxBasis},
    sku::{LocatedUnits, LocationId},
};
use schemars::{JsonSchema, Schema, SchemaGenerator};
use serde::Serialize;
use serde_json::{Value, json};

use super::{
    goods_views::{OrderCaseView, ReplacedOrderView, SkuUnitsView, describe_exchange, describe_hold},
    history::{ShipmentView, StepCause, cause},
    views::{ManualView, sees_staff_fields},
};

/// The order as it was placed.
#[derive(Serialize, JsonSchema)]
pub struct OrderPlacedData<'a> {
    order_id: Text<OrderId>,
    /// The id without its prefix.
    order_no: Text<Uid>,
    user_id: Text<AccountId>,
    lines: Vec<OrderLineData<'a>>,
    grand_total: MoneyView,
    /// Whether the buyer's wallet holds the first payment.
    held: bool,
    /// The time to pay, in milliseconds.
    ttl_ms: u64,
    /// The buyer's note.
    note: &'a str,
}

/// The new lines and total of an order.
#[derive(Serialize, JsonSchema)]
pub struct OrderEditedData<'a> {
    lines: Vec<OrderLineData<'a>>,
    grand_total: MoneyView,
}

/// A step of an order: its status afterwards, and what the step has added.
#[derive(Serialize, JsonSchema)]
pub struct OrderStepData<'a> {
    #[schemars(with = "OrderStatus")]
    status: &'static str,
    /// `EXPIRED` for a step of a timer.
    cause: StepCause,
    /// Such as the reason for a cancellation.
    note: &'a str,
}

#[derive(Serialize, JsonSchema)]
#[schemars(inline)]
struct OrderLineData<'a> {
    sku_id: Text<SkuId>,
    sku_code: &'a str,
    quantity: u32,
    unit_price: MoneyView,
    total: MoneyView,
    /// Why the line has its tax. Absent without a tax policy.
    #[serde(skip_serializing_if = "Option::is_none")]
    tax_basis: Option<&'a TaxBasis>,
    /// The values of own fields.
    #[serde(skip_serializing_if = "Option::is_none")]
    fields: Option<FieldValues>,
}

/// The field that a part adds to the data of its event. The comment of a variant describes it.
#[derive(Serialize, JsonSchema)]
#[serde(rename_all = "snake_case")]
enum PartField<'a> {
    Shipment(ShipmentView<'a>),
    /// Absent if the total is the sum of the lines, unless the shop has a tax policy.
    Bill(BillView<'a>),
    /// Without `customers:read`, `shipments:write` or `orders:write`, staff see only country and
    /// region.
    Address(Address),
    PaymentProvider(PaymentMethod),
    /// Money that was received. `partial` if it is less than what was due.
    Payment {
        provider: PaymentMethod,
        amount: MoneyView,
        #[serde(skip_serializing_if = "std::ops::Not::not")]
        partial: bool,
    },
    /// What the order no longer charges for.
    Reduction {
        amount_minor: i64,
        lines: Vec<LineUnits>,
        shipped: bool,
        completes_payment: bool,
    },
    /// The part of the deposit that the shop keeps.
    KeptDepositMinor(i64),
    DepositForfeited(bool),
    StaffNote(&'a StaffNote),
    /// The values of the order's own fields.
    Fields(FieldValues),
    /// After a correction, the values of each purchased line.
    LineFields(Vec<FieldValues>),
    /// Hidden from buyers, and from keys for one account.
    Tags(&'a [String]),
    /// Present if it was placed with `POST /orders/manual`. Its buyer chooses the payment method.
    Manual(ManualView),
    OpenedPaymentId(DocumentId<Payment>),
    EndedPaymentId(DocumentId<Payment>),
    /// The attempt whose money was received, or is in transit.
    PaymentId(DocumentId<Payment>),
    RequestedRefundId(DocumentId<Refund>),
    RejectedRefundId(DocumentId<Refund>),
    Refund {
        id: DocumentId<Refund>,
        amount_minor: i64,
        lines: Vec<LineUnits>,
    },
    UndoneRefundId(DocumentId<Refund>),
    PaidOutRefundId(DocumentId<Refund>),
    /// The locations at which the units are reserved.
    Allocation(&'a [LocatedUnits]),
    Parcel {
        shipment_id: DocumentId<Shipment>,
        location_id: LocationId,
        lines: &'a [LineUnits],
        units: Vec<SkuUnitsView>,
    },
    DeliveredShipmentId(DocumentId<Shipment>),
    ReversalId(DocumentId<Reversal>),
    /// How long a transfer may take beyond the deadline.
    TransferGraceMs(u64),
    /// True if it was paid with test keys or the mock.
    Test(bool),
    /// Units that will no longer be shipped.
    UnshippedLines(&'a [LineUnits]),
    Aftersale(OrderCaseView),
    /// The number of the order to which this one adds items.
    AddsTo(Text<Uid>),
    /// The number of the new order that adds items to this one.
    Additions(Vec<Text<Uid>>),
    /// If it is the replacement of an exchange: the case and the original order.
    Replaces(ReplacedOrderView),
}

/// Returns the schema of `T` with each [`PartField`] as an optional field.
pub fn with_parts<T: JsonSchema>(generator: &mut SchemaGenerator) -> Schema {
    let mut schema = T::json_schema(generator);
    let parts = PartField::json_schema(generator).to_value();

    for part in parts["oneOf"].as_array().into_iter().flatten() {
        let name = part["required"][0].as_str().unwrap_or_default();
        let mut field = part["properties"][name].clone();
        if let Some(text) = part.get("description") {
            field["description"] = text.clone();
        }
        schema.ensure_object()["properties"][name] = field;
    }
    schema
}

/// Returns the data of an event.
pub fn describe_order(event: &OrderEvent, caller: Caller) -> Value {
    let status = event.status().as_str();
    let parts = event.parts();
    let mut fields = Vec::from_iter(parts.iter().filter_map(|part| describe_part(part, parts, caller)));
    if let [Part::Fields(values)] = parts {
        fields.push(PartField::LineFields(values.lines.iter().map(|line| shown_values(line, caller)).collect()));
    }
    let mut data = match event {
        OrderEvent::Placed { id, account, lines, total, held, ttl_ms, note }
        | OrderEvent::PlacedWithPictures { id, account, lines, total, held, ttl_ms, note, .. }
        | OrderEvent::PlacedWithParts { id, account, lines, total, held, ttl_ms, note, .. } => json!(OrderPlacedData {
            order_id: Text(*id),
            order_no: Text(id.0),
            user_id: Text(*account),
            lines: describe_lines(lines, parts, caller),
            grand_total: (*total).into(),
            held: *held,
            ttl_ms: *ttl_ms,
            note,
        }),
        OrderEvent::Edited { lines, total, .. } => {
            json!(OrderEditedData { lines: describe_lines(lines, parts, caller), grand_total: (*total).into() })
        }
        OrderEvent::Moved { cause: why, note, .. } | OrderEvent::Stepped { cause: why, note, .. } => {
            json!(OrderStepData { status, cause: cause(*why), note })
        }
        OrderEvent::Shipped(details) => {
            fields.push(PartField::Shipment(details.into()));
            json!(OrderStepData { status, cause: StepCause::Request, note: &details.text() })
        }
    };

    for field in fields {
        if let (Value::Object(data), Value::Object(field)) = (&mut data, json!(field)) {
            data.extend(field);
        }
    }
    data
}

fn describe_lines<'a>(lines: &'a [Line], parts: &'a [Part], caller: Caller) -> Vec<OrderLineData<'a>> {
    let values = parts.iter().find_map(Part::as_fields);
    let described = lines.iter().enumerate().map(|(at, line)| OrderLineData {
        sku_id: Text(line.sku),
        sku_code: &line.code,
        quantity: line.quantity,
        unit_price: line.unit_price.into(),
        total: line.total.into(),
        fields: values.map(|values| shown_values(values.of_line(at), caller)),
        tax_basis: tax_in(parts).and_then(|tax| tax.lines.get(at)),
    });
    described.collect()
}

fn shown_values(entries: &[FieldEntry], caller: Caller) -> FieldValues {
    let shown = caller.shown_entries(entries).into_iter().filter(|entry| entry.is_public || sees_staff_fields(caller));
    shown.map(|entry| (entry.key, entry.value)).collect()
}

fn tax_in(parts: &[Part]) -> Option<&OrderTax> {
    parts.iter().find_map(|part| if let Part::Tax(tax) = part { Some(tax.as_ref()) } else { None })
}

/// `parts` are all those of the event.
fn describe_part<'a>(part: &'a Part, parts: &'a [Part], caller: Caller) -> Option<PartField<'a>> {
    Some(match part {
        Part::ShippingDetails(details) => PartField::Shipment(details.into()),
        Part::Bill(bill) if !bill.is_plain() || tax_in(parts).is_some() => {
            let fee = parts.iter().find_map(|one| if let Part::FeeParts(fee) = one { Some(&fee[..]) } else { None });
            PartField::Bill(BillView::with_taxes(bill, fee.unwrap_or_default(), tax_in(parts)))
        }
        Part::Address(address) => PartField::Address(caller.shown_order_address(address.as_ref().clone())),
        Part::PaymentMethod(method) => PartField::PaymentProvider(*method),
        Part::Receipt(paid) => PartField::Payment { provider: paid.method, amount: paid.amount.into(), partial: false },
        Part::PartialReceipt(paid) => {
            PartField::Payment { provider: paid.method, amount: paid.amount.into(), partial: true }
        }
        Part::Reduction(reduction) => PartField::Reduction {
            amount_minor: reduction.shares.amount_minor(),
            lines: reduction.lines(),
            shipped: reduction.is_shipped,
            completes_payment: reduction.completes_payment,
        },
        Part::KeptDeposit(shares) => PartField::KeptDepositMinor(shares.amount_minor()),
        Part::DepositForfeited => PartField::DepositForfeited(true),
        Part::StaffNote(note) => PartField::StaffNote(note),
        Part::Fields(values) => PartField::Fields(shown_values(&values.order, caller)),
        Part::Tags(tags) => PartField::Tags(tags),
        Part::Manual { waived_minor, .. } => PartField::Manual(ManualView { waived_minor: *waived_minor }),
        Part::AttemptOpened(attempt) => PartField::OpenedPaymentId(attempt.payment.into()),
        Part::AttemptEnded(payment) => PartField::EndedPaymentId((*payment).into()),
        Part::ReceiptSource(source) => PartField::PaymentId(source.payment.into()),
        Part::RefundRequested(refund) => PartField::RequestedRefundId((*refund).into()),
        Part::RefundRejected(refund) => PartField::RejectedRefundId((*refund).into()),
        Part::Refund(refund) => {
            PartField::Refund { id: refund.id.into(), amount_minor: refund.amount_minor(), lines: refund.lines() }
        }
        Part::RefundUndone(refund) => PartField::UndoneRefundId(refund.id.into()),
        Part::PaidOut(paid) => PartField::PaidOutRefundId(paid.refund.into()),
        Part::Allocation(reserved) => PartField::Allocation(reserved),
        Part::Parcel(parcel) => PartField::Parcel {
            shipment_id: parcel.shipment.into(),
            location_id: parcel.location,
            lines: &parcel.lines,
            units: parcel.units.iter().map(|&(sku, quantity)| SkuUnitsView { sku_id: Text(sku), quantity }).collect(),
        },
        Part::ParcelDelivered(id) => PartField::DeliveredShipmentId((*id).into()),
        Part::Reversal(mark) => PartField::ReversalId(mark.reversal.into()),
        Part::InTransit(payment) => PartField::PaymentId((*payment).into()),
        Part::TransferGrace(ms) => PartField::TransferGraceMs(*ms),
        Part::TestPayment(_) => PartField::Test(true),
        Part::Withdrawn(withdrawn) => PartField::UnshippedLines(&withdrawn.lines),
        Part::Case(hold) if !hold.is_split() => PartField::Aftersale(describe_hold(hold)),
        Part::AddsTo(first) => PartField::AddsTo(Text(first.0)),
        Part::Addition(id) => PartField::Additions(vec![Text(id.0)]),
        Part::Replaces(exchange) => PartField::Replaces(describe_exchange(*exchange)),
        _ => return None,
    })
}
