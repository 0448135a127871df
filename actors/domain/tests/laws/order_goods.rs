//! Orders with parcels, cases and refunds in any sequence: every unit is in exactly one place, and
//! the stock follows the lines.

use std::sync::Arc;

use agora_domain::{
    AccountId, Entity, Order, OrderCommand, OrderEvent, OrderStatus, SkuId, Uid,
    order::{
        CaseHold, CaseUnits, Holdings, Line, LineUnits, Overtimes, ParcelRequest, Part, PaymentMethod, RefundOrder,
        RefundScope, StaffOrderAction,
    },
    sku::{LocatedUnits, LocationId},
};
use proptest::{collection::vec, option, prelude::*, sample::select};

use super::{
    order::{correction, pay, ship},
    order_books::cny,
    subject::{Subject, at, order_id},
};

const TEA: SkuId = SkuId(Uid(1));
const SET: SkuId = SkuId(Uid(2));
const EAST: LocationId = LocationId(Uid(9));

/// Three teas and three sets of two teas. Four teas are in the east, and one is a backorder.
fn placed(payment: &OrderCommand) -> Order {
    let line =
        |sku| Line { sku, code: "T".into(), name: "Tea".into(), quantity: 3, unit_price: cny(10), total: cny(30) };
    let event = OrderEvent::PlacedWithParts {
        id: order_id(1),
        account: AccountId(Uid(7)),
        lines: [line(TEA), line(SET)].into(),
        total: cny(60),
        held: false,
        ttl_ms: 20_000,
        note: String::new(),
        parts: vec![
            Part::Holdings(Holdings { reserved: vec![(TEA, 8)], backordered: vec![(TEA, 1)], ..Holdings::default() }),
            Part::Bundles(vec![(SET, TEA, 2)]),
            Part::Allocation(vec![LocatedUnits { sku_id: TEA, location_id: EAST, quantity: 4 }]),
        ],
    };
    let mut state = None;
    Order::evolve(&mut state, &event, at(1)).unwrap();
    let mut order = state.unwrap();
    assert!(run(&mut order, payment, 1));
    order
}

/// Returns whether the command changed the order.
fn run(order: &mut Order, command: &OrderCommand, second: u64) -> bool {
    let command = OrderCommand::WithRefundId(Uid(1_000 + u128::from(order.version())), Box::new(command.clone()));
    let events = Order::decide(Some(order), &command).unwrap_or_default();
    events.iter().for_each(|event| order.advance(event, at(second)).unwrap());
    !events.is_empty()
}

fn lines(quantities: [u32; 2]) -> impl Iterator<Item = (u32, u32)> {
    (1..).zip(quantities).filter(|(_, quantity)| *quantity > 0)
}

fn parcel(id: u128, quantities: [u32; 2], location: Option<LocationId>) -> OrderCommand {
    OrderCommand::SendParcel(Box::new(ParcelRequest {
        shipment: Uid(id),
        lines: lines(quantities).map(|(line_id, quantity)| LineUnits { line_id, quantity }).collect(),
        location,
        case: None,
        overtimes: Overtimes { confirm_ms: 10_000, finish_ms: 5_000 },
        policies: Arc::default(),
    }))
}

/// Without units, the case is closed.
fn hold(id: u128, quantities: [u32; 2], is_shipped: bool) -> CaseHold {
    let lines = lines(quantities).map(|(line_id, quantity)| CaseUnits { line_id, quantity, carried_minor: 0 });
    CaseHold { case: Uid(id), is_open: quantities != [0, 0], is_shipped, lines: lines.collect() }
}

fn refund(id: u128, quantities: [u32; 2], hold: Option<CaseHold>) -> OrderCommand {
    let units = RefundScope::Units { lines: lines(quantities).collect(), shipping: false };
    let scope = if quantities == [0, 0] { RefundScope::Rest } else { units };
    let request = RefundOrder { id: Uid(id), scope, to: None, restock: true, reason: String::new(), hold };
    OrderCommand::Refund { request: Box::new(request), policies: Arc::default(), approval_above_minor: None }
}

fn command() -> impl Strategy<Value = OrderCommand> {
    let (id, quantities) = (|| 0..5_u128, || [0..3_u32, 0..3_u32]);
    let location = option::of(prop_oneof![Just(EAST), Just(LocationId::DEFAULT)]);
    let closed = option::of((id(), any::<bool>()).prop_map(|(case, is_shipped)| hold(case, [0, 0], is_shipped)));
    prop_oneof![
        Order::action(),
        correction(2),
        (id(), quantities(), location).prop_map(|(id, units, location)| parcel(id, units, location)),
        id().prop_map(|id| OrderCommand::DeliverParcel { shipment: Uid(id), deliveries_max: 1 }),
        (id(), quantities(), any::<bool>())
            .prop_map(|(id, units, shipped)| OrderCommand::SetCase(hold(id, units, shipped))),
        (id(), quantities(), closed).prop_map(|(id, units, hold)| refund(id, units, hold)),
    ]
}

fn check(before: &Order, order: &Order) {
    let progress = order.line_progress();
    for (line, line_id) in progress.iter().zip(1..) {
        let held = order.cases().into_iter().flat_map(CaseHold::units).filter(|units| units.line_id == line_id);
        let held: u32 = held.map(|units| units.quantity).sum();
        assert_eq!(line.free(false) + line.free(true) + held + order.unsold_quantity(line_id), 3);
        assert!(line.kept <= line.shipped);
    }
    let unshipped = progress[0].unshipped + 2 * progress[1].unshipped;
    let reserved: u32 = order.reserved_at().iter().map(|units| units.quantity).sum();
    let awaited: u32 = order.holdings().awaited().map(|(_, units)| units).sum();
    assert_eq!(reserved, if order.status().holds_stock() { unshipped - awaited } else { 0 });
    assert!(unshipped > 0 || order.status() != OrderStatus::PartiallyShipped);
    for now in order.reserved_at() {
        assert!(
            before.reserved_at().iter().any(|was| was.location_id == now.location_id && was.quantity >= now.quantity)
        );
    }
    assert_eq!(order.clone().at_version(before.version()), *before);
}

#[test]
fn every_unit_is_in_one_place_and_the_proposed_parcels_finish_the_order() {
    super::holds(&(prop::bool::weighted(0.5), vec(command(), 0..25)), |(is_paid, commands)| {
        let on_delivery = OrderCommand::PayOnDelivery { expected_total: None };
        let mut order = placed(&if is_paid { pay(PaymentMethod::Balance) } else { on_delivery });
        let closing = (0..5).map(|case| OrderCommand::SetCase(hold(case, [0, 0], true)));
        for command in commands.into_iter().chain(closing).chain([OrderCommand::Staff(StaffOrderAction::Release)]) {
            let before = order.clone();
            run(&mut order, &command, 2);
            check(&before, &order);
            // These have no id of their own, so only an idempotency key or the next deadline ends them.
            if !matches!(command, OrderCommand::Remove { .. } | OrderCommand::Postpone { .. }) {
                assert!(!run(&mut order, &command, 2), "{command:?} has a second effect");
            }
        }
        for ((location, lines), id) in order.proposed_parcels(&Default::default()).into_iter().zip(10..) {
            let quantity = |id| lines.iter().find(|line| line.line_id == id).map_or(0, |line| line.quantity);
            assert!(run(&mut order, &parcel(id, [1, 2].map(quantity), Some(location)), 3));
        }
        assert!(!order.status().holds_stock(), "{order:?}");
        Ok(())
    });
}

#[test]
fn apply_keeps_the_units_consistent_with_events_of_another_history() {
    super::holds(&(any::<bool>(), vec((command(), select(vec![0..1, 1..2, 0..2])), 0..15)), |(is_paid, commands)| {
        let on_delivery = OrderCommand::PayOnDelivery { expected_total: None };
        let mut orders =
            [(); 2].map(|()| placed(&if is_paid { pay(PaymentMethod::Balance) } else { on_delivery.clone() }));
        // The second line of the other order does not exist here.
        orders[1].lines = orders[1].lines[..1].into();
        for (command, receivers) in commands {
            for event in Order::decide(Some(&orders[0]), &command).unwrap_or_default() {
                for order in &mut orders[receivers.clone()] {
                    let before = order.clone();
                    assert!(order.advance(&event, at(2)).is_ok() || *order == before);
                    assert!(order.line_progress().iter().all(|line| line.free(true) + line.free(false) <= 3));
                    assert!(order.reserved_at().iter().all(|units| units.quantity <= 4));
                }
            }
        }
        Ok(())
    });
}

#[test]
fn open_cases_pause_the_timers_for_as_long_as_they_last() {
    let mut order = placed(&pay(PaymentMethod::Balance));
    let mut due_after = |command, second| {
        run(&mut order, &command, second);
        order.due().map(|due| due.at_ms)
    };
    let case = |id, units| OrderCommand::SetCase(hold(id, [units, 0], true));
    assert_eq!(due_after(parcel(1, [3, 3], Some(EAST)), 2), Some(at(12).time_ms));
    for (command, second) in [(case(1, 1), 4), (case(2, 1), 5), (case(1, 0), 6), (OrderCommand::ConfirmReceipt, 7)] {
        assert_eq!(due_after(command, second), None);
    }
    assert_eq!(due_after(case(2, 0), 24), Some(at(32).time_ms));
    assert_eq!(due_after(OrderCommand::ConfirmReceipt, 25), Some(at(30).time_ms));
}

#[test]
fn apply_refuses_a_step_that_takes_the_units_of_a_case() {
    let free = placed(&pay(PaymentMethod::Balance));
    let mut held = free.clone();
    assert!(run(&mut held, &OrderCommand::SetCase(hold(1, [2, 0], false)), 2));
    let (other_case, cancel) = (hold(2, [2, 0], false), OrderCommand::Cancel { reason: String::new() });
    for command in [parcel(1, [2, 0], None), refund(1, [2, 0], None), OrderCommand::SetCase(other_case), ship(), cancel]
    {
        let events = Order::decide(Some(&free), &command).unwrap();
        assert!(
            Order::decide(Some(&held), &command).is_err() && held.advance(&events[0], at(3)).is_err(),
            "{command:?}"
        );
    }
}
