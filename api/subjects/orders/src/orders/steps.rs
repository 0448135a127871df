//! `POST /orders/{no}/…`: the steps of an order that has been placed.

use agora_actors::Consistency;
use agora_api_base::{
    access::{auth::Principal, identity, permissions::OpenTo},
    endpoint::{Call, Endpoint, JsonBody, OptionalBody, SentBody},
    request::body::{Nothing, parse_or_empty},
    response::{
        problem::{ApiResult, Code, Problem},
        typed::Json,
    },
};
use agora_domain::{
    Command, OrderId,
    order::{OrderAction, OrderCorrection, PaymentMethod, StaffOrderAction},
    people::{Permission, Staff},
    purchase::Destination,
};
use http::Method;
use schemars::JsonSchema;
use serde::de::DeserializeOwned;

use super::{
    bodies::{AddressChange, Cancellation, Payment, Shipment},
    hidden_codes::check_destination,
    replies::shown,
    staff_bodies::{HoldReason, NewStaffNote, OrderTags, PaymentConfirmation, RefundConfirmation, staff_command},
    views::OrderView,
};

pub fn endpoints() -> Vec<Endpoint> {
    vec![
        step("/api/v2/orders/{order_no}/cancel", "cancelOrder", Cancellation::into_command).needs(Permission::OrdersWrite).open_to(OpenTo::AlsoOrderToken).for_one_account()
            .about("Cancels an order and releases its stock and money. Repeating this has no further effect."),
        strict_step("/api/v2/orders/{order_no}/pay", "payOrder", Payment::into_command).needs(Permission::OrdersWrite).open_to(OpenTo::AlsoOrderToken).for_one_account()
            .about("Pays the amount that is due, or chooses cash on delivery."),
        strict_step("/api/v2/orders/{order_no}/confirm-payment", "confirmPayment", PaymentConfirmation::into_command).needs(Permission::PaymentsConfirm)
            .about("Confirms that the amount that is due, or a part of it, has arrived in cash, by transfer or by a manual method."),
        step("/api/v2/orders/{order_no}/confirm-refund", "confirmRefund", RefundConfirmation::into_command).needs(Permission::WalletsWrite)
            .about("Confirms that the cash or bank transfer of a cancelled order has been paid back."),
        step("/api/v2/orders/{order_no}/ship", "shipOrder", Shipment::into_command).needs(Permission::ShipmentsWrite)
            .about("Marks an order as shipped. It must be paid, or to be paid on delivery."),
        staff_step("/api/v2/orders/{order_no}/deliver", "deliverOrder", StaffOrderAction::Deliver).needs(Permission::ShipmentsWrite)
            .about("Records that the carrier has delivered an order."),
        step("/api/v2/orders/{order_no}/confirm-receipt", "confirmReceipt", |Nothing {}, order| {
            Ok(Command::ConfirmReceipt { order })
        }).needs(Permission::OrdersWrite).open_to(OpenTo::AlsoOrderToken).for_one_account()
        .about("Confirms that a shipped order has arrived, and completes it."),
        staff_step("/api/v2/orders/{order_no}/close", "closeOrder", StaffOrderAction::Close).needs(Permission::OrdersWrite)
            .about("Closes a completed order, or a shipped one whose cash on delivery will not arrive."),
        step("/api/v2/orders/{order_no}/hold", "holdOrder", HoldReason::into_command).needs(Permission::OrdersWrite)
            .about("Blocks the shipment of an order. The reason becomes a staff note."),
        staff_step("/api/v2/orders/{order_no}/release", "releaseOrder", StaffOrderAction::Release).needs(Permission::OrdersWrite)
            .about("Allows the shipment of an order that is on hold."),
        lenient_step("/api/v2/orders/{order_no}/address", "changeOrderAddress", AddressChange::into_command).needs(Permission::OrdersWrite).open_to(OpenTo::AlsoOrderToken)
            .about("Replaces the address of an order before its shipment, if fee and tax stay the same or staff keep the price."),
        lenient_step("/api/v2/orders/{order_no}/notes", "addOrderNote", NewStaffNote::into_command).needs(Permission::OrdersWrite)
            .about("Adds a note that the buyer does not see."),
        lenient_step("/api/v2/orders/{order_no}/tags", "setOrderTags", OrderTags::into_command).needs(Permission::OrdersWrite)
            .about("Replaces the tags of an order. The buyer does not see them."),
    ]
}

/// An action of staff that has no parameters.
fn staff_step(path: &'static str, operation: &'static str, action: StaffOrderAction) -> Endpoint {
    step(path, operation, move |Nothing {}, order| Ok(staff_command(order, action.clone())))
}

/// A step whose body may be omitted.
fn step<B: DeserializeOwned + JsonSchema + 'static>(
    path: &'static str,
    operation: &'static str,
    read: impl Fn(B, OrderId) -> ApiResult<Command> + Send + Sync + 'static,
) -> Endpoint {
    let handler = move |call: Call, order: OrderId, given: OptionalBody<B>| submit(call, order, read(given.0, order));
    Endpoint::write(Method::POST, path, operation, handler)
}

/// A step for which a missing body is malformed JSON.
fn strict_step<B: DeserializeOwned + JsonSchema + 'static>(
    path: &'static str,
    operation: &'static str,
    read: fn(B, OrderId) -> ApiResult<Command>,
) -> Endpoint {
    let handler = move |call: Call, order: OrderId, given: JsonBody<B>| submit(call, order, read(given.0, order));
    Endpoint::write(Method::POST, path, operation, handler)
}

/// A step that requires a body. A missing one counts as `{}`, so that the error names a field.
fn lenient_step<B: DeserializeOwned + JsonSchema + 'static>(
    path: &'static str,
    operation: &'static str,
    read: fn(B, OrderId) -> ApiResult<Command>,
) -> Endpoint {
    Endpoint::write(Method::POST, path, operation, move |call: Call, order: OrderId, sent: SentBody<B>| {
        submit(call, order, parse_or_empty(sent.bytes()).and_then(|given| read(given, order)))
    })
}

/// Not generic, so that all steps share its code.
async fn submit(call: Call, order: OrderId, command: ApiResult<Command>) -> ApiResult<Json<OrderView<'static>>> {
    let mut command = command?;
    call.check_order(order).await?;
    // The author is not part of the fingerprint, because a name can change before a retry.
    let key = call.key(&command)?;
    if matches!(command, Command::PayOrder { .. }) {
        call.check_order_payment(order, PaymentMethod::Balance)?;
    }
    if matches!(command, Command::CancelOrder { .. }) && call.caller.is_buyer() {
        check_not_excepted(&call, order).await?;
    }
    if let Command::OrderAction { action, .. } = &mut command {
        match action {
            OrderAction::Pay(payment) => call.check_order_payment(order, payment.method)?,
            OrderAction::PayOnDelivery { .. } => call.check_guest_enabled(order).await?,
            OrderAction::ChangeAddress(address) if call.caller.is_buyer() => call.check_address(address).await?,
            OrderAction::Staff(_) | OrderAction::Correct(_) if call.caller.account.is_some() => {
                return Err(Problem::new(Code::Forbidden, "only the shop's staff can do this: ask the shop"));
            }
            OrderAction::Staff(StaffOrderAction::Note(note) | StaffOrderAction::Hold(Some(note))) => {
                note.author = author(&call)?
            }
            OrderAction::ChangeAddress(to) | OrderAction::Correct(OrderCorrection::ChangeAddressAtSamePrice(to)) => {
                check_destination(&call, order, &Destination::Address(to.clone()), None).await?;
            }
            OrderAction::ProcessDue | OrderAction::PayByCard(_) | OrderAction::Staff(_) | OrderAction::Correct(_) => {}
        }
    }
    shown(&call, &call.write_under(key, command).await?)
}

/// The shop may already be making goods that are personalised, or were sold without the right of withdrawal.
async fn check_not_excepted(call: &Call, id: OrderId) -> ApiResult<()> {
    let rules = call.api.shop.rules()?;
    let has_right = rules.consumer.withdrawal.is_some();
    if !has_right && rules.fields.is_empty() {
        return Ok(());
    }

    let view = identity::read(&call.api, Consistency::Linearizable, None).await?;
    let orders = view.order_with_originals(id)?;
    let binding = orders.first().filter(|order| !order.status().awaits_payment() && !order.status().is_cancelled());
    for (line, line_id) in binding.into_iter().flat_map(|order| order.line_progress()).zip(1..) {
        let needs_staff =
            orders[0].is_personalised(line_id) || (has_right && view.has_excepted_goods(&orders, line_id)?);
        if line.unshipped > 0 && needs_staff {
            let detail =
                format!("line {line_id} is made to order, or has no right of withdrawal: ask the shop to cancel");
            return Err(Problem::new(Code::InvalidTransition, detail));
        }
    }
    Ok(())
}

/// Returns the name of the member of staff who sends the request; empty for a program.
fn author(call: &Call) -> ApiResult<String> {
    let Principal::Staff(id) = call.caller.principal else { return Ok(String::new()) };
    let staff = call.api.shop.read_local()?.content::<Staff>(id)?;
    Ok(staff.map(|staff| staff.name).unwrap_or_default())
}
