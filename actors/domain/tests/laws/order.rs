//! An order under test.

use agora_domain::{
    AccountId, At, Currency, Entity, Money, Order, OrderCommand, OrderEvent, OrderStatus, ShippingDetails, SkuId, Uid,
    media::PictureHash,
    order::{
        Cause, HoldReason, Line, LineUnits, OrderRefusal, Overtimes, Part, PaymentMethod, PaymentReceipt,
        PaymentRequest, Removal, StaffOrderAction,
    },
};
use proptest::{prelude::*, sample::select};

use super::subject::{Subject, at, evolve, opened, order_id};

const TTL_MS: u64 = 5_000;

pub fn pay(method: PaymentMethod) -> OrderCommand {
    OrderCommand::Pay { payment: method.into(), now_ms: 0, levels: Default::default() }
}

pub fn ship() -> OrderCommand {
    OrderCommand::Ship { closes_plain: true, details: ShippingDetails::default(), overtimes: None }
}

pub fn close() -> OrderCommand {
    OrderCommand::CloseAndReduce { policies: Default::default(), levels: Default::default() }
}

/// Returns removals, partial receipts, closings and postponements for an order with `lines` lines.
pub fn correction(lines: u32) -> impl Strategy<Value = OrderCommand> {
    let removal =
        (1..=lines, 0..3_u32, any::<bool>(), any::<bool>()).prop_map(|(line_id, quantity, is_shipped, shipping)| {
            let lines = Vec::from_iter((quantity > 0).then_some(LineUnits { line_id, quantity }));
            let removal = Box::new(Removal { lines, is_shipped, shipping, reason: String::new() });
            OrderCommand::Remove { removal, policies: Default::default(), levels: Default::default() }
        });
    let receipt = (select(vec![5, 20, 50, 75, 150, 240]), 0..4_u8).prop_map(|(minor, number)| OrderCommand::Receive {
        payment: PaymentRequest { reference: number.to_string(), ..PaymentMethod::BankTransfer.into() },
        amount: Money::new(minor, Currency::CNY),
        now_ms: 0,
        levels: Default::default(),
    });
    prop_oneof![
        4 => removal,
        4 => receipt,
        2 => Just(OrderCommand::PayOnDelivery { expected_total: None }),
        1 => Just(close()),
        1 => Just(OrderCommand::Postpone { now_ms: 30_000 }),
    ]
}

fn placed(line_minor: i64, total_minor: i64) -> OrderEvent {
    let money = |minor| Money::new(minor, Currency::CNY);
    OrderEvent::PlacedWithPictures {
        id: order_id(1),
        account: AccountId(Uid(7)),
        lines: [Line {
            sku: SkuId(Uid(1)),
            code: "T-1".into(),
            name: "Tea".into(),
            quantity: 1,
            unit_price: money(line_minor),
            total: money(line_minor),
        }]
        .into(),
        total: money(total_minor),
        held: false,
        ttl_ms: TTL_MS,
        note: String::new(),
        pictures: [PictureHash::parse(&"ab".repeat(32))].into(),
    }
}

fn shipping_details() -> impl Strategy<Value = ShippingDetails> {
    let text = |text: &'static str| select(vec![String::new(), text.to_owned()]);
    (text("SF"), text("123"), text("by cart")).prop_map(|(carrier, tracking_no, note)| ShippingDetails {
        carrier,
        tracking_no,
        note,
    })
}

impl Subject for Order {
    type Action = OrderCommand;
    type Book = ();

    fn action() -> BoxedStrategy<OrderCommand> {
        let expire_ms = at(1).time_ms + TTL_MS as i64;
        let overtimes = proptest::option::of(Just(Overtimes { confirm_ms: 2_000, finish_ms: 10_000 }));
        let staff = vec![
            StaffOrderAction::Hold(None),
            StaffOrderAction::Release,
            StaffOrderAction::Deliver,
            StaffOrderAction::Close,
            StaffOrderAction::CancelWithRefund { reason: String::new() },
            StaffOrderAction::ConfirmRefund { reference: String::new() },
            StaffOrderAction::Tag(vec!["gift".into()]),
        ];
        let reason = || select(vec![HoldReason::Staff, HoldReason::Automation(Uid(1)), HoldReason::Withdrawal]);
        prop_oneof![
            2 => reason().prop_map(|reason| OrderCommand::Hold { reason, note: None }),
            2 => reason().prop_map(OrderCommand::EndHold),
            4 => select(&PaymentMethod::ALL[..=4]).prop_map(pay),
            1 => Just(OrderCommand::PayOnDelivery { expected_total: None }),
            1 => Just(OrderCommand::Cancel { reason: "changed my mind".into() }),
            1 => (expire_ms - 1..=expire_ms).prop_map(|now_ms| OrderCommand::Expire { now_ms }),
            3 => (shipping_details(), overtimes).prop_map(|(details, overtimes)| OrderCommand::Ship { closes_plain: true, details, overtimes }),
            2 => Just(OrderCommand::ConfirmReceipt),
            3 => Just(OrderCommand::ProcessDue { now_ms: 9_000 }),
            5 => select(staff).prop_map(OrderCommand::Staff),
        ]
        .boxed()
    }

    fn event() -> BoxedStrategy<OrderEvent> {
        let minor = || prop_oneof![2 => Just(5i64), 1 => Just(i64::MAX), 1 => Just(i64::MIN)];
        let status = || select(&OrderStatus::ALL[..]);
        let stepped = |(from, to, paid): (_, _, Option<i64>)| {
            let receipt =
                |minor| PaymentReceipt { method: PaymentMethod::Mock, amount: Money::new(minor, Currency::CNY) };
            let parts = paid.map(receipt).map(Part::Receipt).into_iter().collect();
            OrderEvent::Stepped { from, to, cause: Cause::Request, note: String::new(), parts }
        };
        prop_oneof![
            9 => (status(), status(), proptest::option::of(minor())).prop_map(stepped),
            1 => (minor(), minor()).prop_map(|(line, total)| placed(line, total)),
            5 => (status(), select(vec![Cause::Request, Cause::Expired]))
                .prop_map(|(to, cause)| OrderEvent::Moved { to, cause, note: String::new() }),
            1 => shipping_details().prop_map(OrderEvent::Shipped),
        ]
        .boxed()
    }

    fn opening() -> Vec<OrderEvent> {
        vec![placed(500, 500)]
    }

    fn command(command: &OrderCommand, _book: &mut (), _state: Option<&Self>) -> Option<OrderCommand> {
        Some(command.clone())
    }

    fn sound(&self) -> bool {
        // Without refunds, a shipment is final. So is a cancellation, unless a late payment has
        // undone it. Nothing is paid twice.
        let paid = self.steps.iter().position(|step| step.status == OrderStatus::Paid).unwrap_or(0);
        let has_expired = self.step_to(OrderStatus::Cancelled).is_some_and(|step| step.cause == Cause::Expired);
        let steps = &self.steps[if has_expired { paid } else { 0 }..];
        let is_final = |is: fn(OrderStatus) -> bool| steps.is_sorted_by_key(|step| is(step.status));
        let legal =
            is_final(OrderStatus::is_shipped) && is_final(OrderStatus::is_cancelled) && self.receipts().count() <= 1;
        // The first release must be able to read the whole shipment.
        let texts = (1..).zip(&self.steps).all(|(number, step)| {
            let details = self.shipping(number);
            details.is_none_or(|details| step.status == OrderStatus::Shipped && step.note == details.text())
        });
        // The pictures belong to the first step, so every later version of the order has them.
        let pictures = self.parts.iter().filter(|(_, part)| matches!(part, Part::Pictures(_)));
        let has_pictures = pictures.map(|(step, _)| *step).all(|step| step == 1);
        legal && texts && has_pictures && self.steps.first().is_some_and(|step| step.status == OrderStatus::Created)
    }

    fn again(command: &OrderCommand, _after: &Self) -> Result<Vec<OrderEvent>, OrderRefusal> {
        match command {
            // The timer ignores the result, so an order that is already cancelled may be refused.
            OrderCommand::Expire { .. } => {
                let (from, to) = (OrderStatus::Cancelled, OrderStatus::Cancelled);
                Err(OrderRefusal::InvalidTransition { from, to })
            }
            OrderCommand::ProcessDue { .. } => Err(OrderRefusal::NotDue),
            _ => Ok(Vec::new()),
        }
    }
}

/// Checks that an order can be restored to each of its versions, which results under idempotency
/// keys refer to.
pub fn every_version_is_remembered(actions: &[OrderCommand]) -> Result<(), String> {
    let (mut state, mut index) = opened::<Order>();
    let mut seen = vec![state.clone().expect("placed")];
    for action in actions {
        let command = Order::command(action, &mut (), state.as_ref()).expect("every action gives a command");
        for event in Order::decide(state.as_ref(), &command).unwrap_or_default() {
            index += 1;
            let At { time_ms, .. } = at(index);
            evolve(&mut state, &event, index)?;
            let order = state.clone().expect("moved");
            if order.steps.last().is_none_or(|step| step.at_ms != time_ms) {
                return Err(format!("{order:?} has no change at {time_ms}"));
            }
            seen.push(order);
        }
    }
    let last = state.expect("placed");
    for (version, then) in (1..).zip(&seen) {
        if last.clone().at_version(version) != *then || then.version() != version {
            return Err(format!("version {version} was {then:?}"));
        }
    }
    Ok(())
}

/// Looks only between decisions, because a payment and the hold that it begins are two events.
pub fn is_held_while_a_reason_is_open(actions: &[OrderCommand]) -> Result<(), String> {
    let (mut state, mut index) = opened::<Order>();
    for command in actions {
        for event in Order::decide(state.as_ref(), command).unwrap_or_default() {
            index += 1;
            evolve(&mut state, &event, index)?;
        }

        let order = state.as_ref().expect("placed");
        let reasons = order.hold_reasons();
        if order.status().is_ready() && (order.status() == OrderStatus::OnHold) == reasons.is_empty() {
            return Err(format!("{command:?} left the reasons {reasons:?} on {order:?}"));
        }
    }
    Ok(())
}
