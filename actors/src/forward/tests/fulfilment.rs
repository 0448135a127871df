//! Examples of the commands that need feature level 7.

use agora_domain::{
    Command, Uid,
    aftersales::{
        AftersaleRequest, CaseCommand, CaseStep, CaseType, Disposition, Findings, InspectedUnits, NewCase, NewCaseLine,
        RefundTerms, ReturnParcel,
    },
    fulfilment::{
        CarrierCode, CarrierResult, CarrierService, NewShipment, ShipmentRequest, TrackingEvent, TrackingNo,
        TrackingReport, TrackingStatus,
    },
    order::LineUnits,
    purchase::PurchaseRequest,
    sku::{LocationId, MoveKind, StockCount},
    stock::{
        NewReservation, NewTransfer, ReservationRequest, StockRequest, TransferCommand, TransferStep, TransferredUnits,
    },
    time::Timestamp,
};

use super::{AT, DOCUMENT, ORDER, SKU, cny, selling::purchase};

const NORTH: LocationId = LocationId(Uid(5));

fn clerk() -> String {
    "clerk".into()
}

fn note() -> String {
    "fragile".into()
}

fn carrier() -> CarrierCode {
    "sf".parse().unwrap()
}

fn tracking_no() -> TrackingNo {
    "SF000000000001".parse().unwrap()
}

fn stock() -> [StockRequest; 2] {
    let (expected_quantity, expected_version) = (Some(8), Some(9));
    let count = StockCount {
        location: NORTH,
        quantity: 7,
        expected_quantity,
        expected_version,
        reason: note(),
        actor: clerk(),
    };
    let (kind, lines) = (MoveKind::Adjusted, vec![(SKU, -3)]);
    [
        StockRequest::Move { kind, location: NORTH, lines, reason: note(), actor: clerk() },
        StockRequest::Count { sku: SKU, count },
    ]
}

fn reservations() -> [ReservationRequest; 4] {
    let (lines, location) = (vec![(SKU, 2)], Some(NORTH));
    let new = NewReservation { owner: "till".into(), supersede_own: true, lines, location, ttl_s: 900 };
    [
        ReservationRequest::Create(Box::new(new)),
        ReservationRequest::Extend { reservation: DOCUMENT, ttl_s: 60 },
        ReservationRequest::Commit { reservation: DOCUMENT, by: clerk() },
        ReservationRequest::Release { reservation: DOCUMENT, by: clerk() },
    ]
}

fn transfers() -> impl Iterator<Item = TransferCommand> {
    let new = NewTransfer {
        from: Some(LocationId::DEFAULT),
        to: NORTH,
        lines: vec![(SKU, 6)],
        reference: "T-1".into(),
        note: note(),
        expected_at: Timestamp::from_ms(AT.time_ms),
        by: clerk(),
    };
    let units = || Some(vec![TransferredUnits { sku: SKU, good: 3, damaged: 2, lost: 1 }]);
    [TransferStep::Ship(units()), TransferStep::Receive(units()), TransferStep::Cancel]
        .into_iter()
        .map(|step| TransferCommand::Step { transfer: DOCUMENT, if_version: Some(4), step, by: clerk() })
        .chain([TransferCommand::Create(Box::new(new))])
}

fn tracking_reports() -> impl Iterator<Item = TrackingReport> {
    use TrackingStatus::{
        Created, Customs, Delivered, Exception, InTransit, Lost, OutForDelivery, PickedUp, Returned, Returning,
    };
    let at = Timestamp::from_ms(AT.time_ms).unwrap();
    let event = |status| TrackingEvent { at, status, code: "50".into(), description: note(), place: "杭州".into() };
    let results = [
        CarrierResult::Waybill { tracking_no: tracking_no(), routing_code: "571".into() },
        CarrierResult::Subscribed,
        CarrierResult::Queried([Created, PickedUp, InTransit, Customs, OutForDelivery].map(event).into()),
        CarrierResult::Pushed([Exception, Returning, Returned, Lost].map(event).into()),
        CarrierResult::CallFailed("timed out".into()),
        CarrierResult::Refused("unknown number".into()),
        CarrierResult::Disconnected,
        CarrierResult::Aborted(Vec::new()),
        CarrierResult::Missed(Vec::new()),
    ];
    let report = |result| TrackingReport::FromService { carrier: carrier(), tracking_no: Some(tracking_no()), result };
    results.into_iter().map(report).chain([
        TrackingReport::Entered { at: Some(at), status: Delivered, description: note(), place: "杭州".into() },
        TrackingReport::CallNow(CarrierService::Sf),
        TrackingReport::CallNow(CarrierService::Kuaidi100),
        TrackingReport::Cancellation { error: Some("busy".into()), is_final: false },
        TrackingReport::WaybillReused,
        TrackingReport::Voided { description: "Not sent yet".into() },
    ])
}

fn shipments() -> impl Iterator<Item = ShipmentRequest> {
    let shipment = NewShipment {
        order: ORDER,
        lines: vec![LineUnits { line_id: 1, quantity: 2 }],
        location: Some(NORTH),
        carrier: carrier(),
        tracking_no: Some(tracking_no()),
        note: note(),
        by: clerk(),
    };
    tracking_reports().map(|report| ShipmentRequest::Track { shipment: DOCUMENT, report }).chain([
        ShipmentRequest::Correct { shipment: DOCUMENT, carrier: carrier(), tracking_no: tracking_no() },
        ShipmentRequest::Create(shipment.clone()),
        ShipmentRequest::CreateWith { shipment, additions: vec![ORDER] },
        ShipmentRequest::RemoveNumber { shipment: DOCUMENT, carrier: carrier() },
    ])
}

fn cases() -> impl Iterator<Item = CaseCommand> {
    let evidence = || vec!["0123456789abcdef".repeat(4)];
    let opened = [CaseType::RefundOnly, CaseType::ReturnRefund, CaseType::Exchange, CaseType::Claim].map(|kind| {
        CaseCommand::Open(NewCase {
            order: ORDER,
            kind,
            lines: vec![NewCaseLine { line_id: 1, quantity: 2, exchange_sku: Some(SKU) }],
            reason: "too small".into(),
            evidence: evidence(),
            amount: Some(cny(450)),
            shipped: Some(true),
            ignore_window: false,
        })
    });
    let terms = || RefundTerms { amount: Some(cny(400)), shipping: Some(true) };
    let inspect = |findings| CaseStep::Inspect { findings, location: Some(NORTH) };
    let steps = [
        CaseStep::Approve(terms()),
        CaseStep::Reject,
        CaseStep::Appeal { evidence: evidence() },
        CaseStep::Cancel,
        CaseStep::BuyerShip(ReturnParcel { carrier: carrier(), tracking_no: tracking_no() }),
        CaseStep::Receive,
        inspect(Findings::All(Disposition::Good)),
        inspect(Findings::All(Disposition::Damaged)),
        inspect(Findings::All(Disposition::Lost)),
        inspect(Findings::Lines(vec![(1, InspectedUnits { good: 4, damaged: 3, lost: 2 })])),
        CaseStep::Refund(terms()),
        CaseStep::ShipReplacement { carrier: carrier(), tracking_no: Some(tracking_no()), location: Some(NORTH) },
        CaseStep::Close,
    ];
    steps.into_iter().map(|step| CaseCommand::Step { case: DOCUMENT, step, note: note() }).chain(opened)
}

pub fn commands() -> impl Iterator<Item = Command> {
    let reserved = PurchaseRequest::PlaceReserved { reservation: DOCUMENT, purchase: Box::new(purchase()) };
    cases()
        .map(|command| Command::Aftersale(Box::new(AftersaleRequest { by: clerk(), is_manager: true, command })))
        .chain(stock().map(Box::new).map(Command::Stock))
        .chain(reservations().map(Command::Reservation))
        .chain(transfers().map(Command::Transfer))
        .chain(shipments().map(Box::new).map(Command::Shipment))
        .chain([Command::Purchase(reserved)])
}
