//! `POST /orders/{no}/…`: the steps of an order that has been placed.

use agora_actors::Consistency;
use agora_api_base::{
    access::{auth::Principal, identity, permissions::OpenTo},
    endpoint::{Call, Endpoint, NoBody, OptionalValid, SentBody, Valid, ValidBody},
    request::{body::parse_or_empty, checked_body::valid},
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

use super::{
    bodies::{AddressChange, Cancellation, Payment, Shipment, cancel, change_address, pay},
    hidden_codes::check_destination,
    replies::shown,
    staff_bodies::{
        HoldReason, NewStaffNote, OrderTags, PaymentConfirmation, RefundConfirmation, confirm_payment, confirm_refund,
        hold, staff_command,
    },
    views::OrderView,
};

pub fn endpoints() -> Vec<Endpoint> {
    vec![
        step::<Cancellation>("/api/v2/orders/{order_no}/cancel", "cancelOrder", cancel).needs(Permission::OrdersWrite).open_to(OpenTo::AlsoOrderToken).for_one_account()
            .about("Cancels an order and releases its stock and money. Repeating this has no further effect."),
        strict_step::<Payment>("/api/v2/orders/{order_no}/pay", "payOrder", pay).needs(Permission::OrdersWrite).open_to(OpenTo::AlsoOrderToken).for_one_account()
            .about("Pays the amount that is due, or chooses cash on delivery."),
        strict_step::<PaymentConfirmation>("/api/v2/orders/{order_no}/confirm-payment", "confirmPayment", confirm_payment).needs(Permission::PaymentsConfirm)
            .about("Confirms that the amount that is due, or a part of it, has arrived in cash, by transfer or by a manual method."),
        step::<RefundConfirmation>("/api/v2/orders/{order_no}/confirm-refund", "confirmRefund", confirm_refund).needs(Permission::WalletsWrite)
            .about("Confirms that the cash or bank transfer of a cancelled order has been paid back."),
        step::<Shipment>("/api/v2/orders/{order_no}/ship", "shipOrder", Command::ship).needs(Permission::ShipmentsWrite)
            .about("Marks an order as shipped. It must be paid, or to be paid on delivery."),
        staff_step("/api/v2/orders/{order_no}/deliver", "deliverOrder", StaffOrderAction::Deliver).needs(Permission::ShipmentsWrite)
            .about("Records that the carrier has delivered an order."),
        plain_step("/api/v2/orders/{order_no}/confirm-receipt", "confirmReceipt", |order| Command::ConfirmReceipt { order }).needs(Permission::OrdersWrite).open_to(OpenTo::AlsoOrderToken).for_one_account()
            .about("Confirms that a shipped order has arrived, and completes it."),
        staff_step("/api/v2/orders/{order_no}/close", "closeOrder", StaffOrderAction::Close).needs(Permission::OrdersWrite)
            .about("Closes a completed order, or a shipped one whose cash on delivery will not arrive."),
        step::<HoldReason>("/api/v2/orders/{order_no}/hold", "holdOrder", hold).needs(Permission::OrdersWrite)
            .about("Blocks the shipment of an order. The reason becomes a staff note."),
        staff_step("/api/v2/orders/{order_no}/release", "releaseOrder", StaffOrderAction::Release).needs(Permission::OrdersWrite)
            .about("Allows the shipment of an order that is on hold."),
        lenient_step::<AddressChange>("/api/v2/orders/{order_no}/address", "changeOrderAddress", change_address).needs(Permission::OrdersWrite).open_to(OpenTo::AlsoOrderToken)
            .about("Replaces the address of an order before its shipment, if fee and tax stay the same or staff keep the price."),
        lenient_step::<NewStaffNote>("/api/v2/orders/{order_no}/notes", "addOrderNote", staff_command).needs(Permission::OrdersWrite)
            .about("Adds a note that the buyer does not see."),
        lenient_step::<OrderTags>("/api/v2/orders/{order_no}/tags", "setOrderTags", staff_command).needs(Permission::OrdersWrite)
            .about("Replaces the tags of an order. The buyer does not see them."),
    ]
}

/// An action of staff that has no parameters.
fn staff_step(path: &'static str, operation: &'static str, action: StaffOrderAction) -> Endpoint {
    plain_step(path, operation, move |order| staff_command(order, action.clone()))
}

/// A step that has no parameters.
fn plain_step(
    path: &'static str,
    operation: &'static str,
    command: impl Fn(OrderId) -> Command + Send + Sync + 'static,
) -> Endpoint {
    let handler = move |call: Call, order: OrderId, _: NoBody| submit(call, order, Ok(command(order)));
    Endpoint::write(Method::POST, path, operation, handler)
}

/// A step whose body may be omitted.
fn step<B: ValidBody>(
    path: &'static str,
    operation: &'static str,
    command: fn(OrderId, B::Valid) -> Command,
) -> Endpoint {
    let handler =
        move |call: Call, order: OrderId, given: OptionalValid<B>| submit(call, order, Ok(command(order, given.0)));
    Endpoint::write(Method::POST, path, operation, handler)
}

/// A step for which a missing body is malformed JSON.
fn strict_step<B: ValidBody>(
    path: &'static str,
    operation: &'static str,
    command: fn(OrderId, B::Valid) -> Command,
) -> Endpoint {
    let handler = move |call: Call, order: OrderId, given: Valid<B>| submit(call, order, Ok(command(order, given.0)));
    Endpoint::write(Method::POST, path, operation, handler)
}

/// A step that requires a body. A missing one counts as `{}`, so that the error names a field.
fn lenient_step<B: ValidBody>(
    path: &'static str,
    operation: &'static str,
    command: fn(OrderId, B::Valid) -> Command,
) -> Endpoint {
    Endpoint::write(Method::POST, path, operation, move |call: Call, order: OrderId, sent: SentBody<B>| {
        submit(call, order, parse_or_empty(sent.bytes()).and_then(valid::<B>).map(|given| command(order, given)))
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
