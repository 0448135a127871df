//! Nodes of different releases can communicate: messages are encoded and decoded as recorded.
//!
//! `actors/apply/tests/releases/mod.rs` describes the recordings.

mod agent_stock;
mod billing;
mod carts;
mod corrections;
#[path = "../../apply/tests/releases/files.rs"]
mod files;
mod fulfilment;
mod integrators;
mod order_terms;
mod payments;
mod rates;
#[path = "../../apply/tests/releases/reader.rs"]
mod reader;
mod selling;
mod team;

use std::path::{Path, PathBuf};

use agora_domain::{
    Account, AccountEvent, AccountId, AccountKind, At, Currency, DocumentEvent, Entity, Money, OrderEvent, OrderId,
    OrderStatus, PlaceOrder, Rejection, ShippingDetails, Sku, SkuEvent, SkuId, SkuTerms, StockLevel, Transaction, Uid,
    document::{DocumentOperation, DocumentRequest, Due, ListKey},
    fulfilment::CarrierService,
    media::PictureHash,
    order::{Cause, Line, Provider},
    people::{Credential, Role},
};
use agora_storage::entry::{EntryKind, EntryReader};
use files::{hex, unhex};
use reader::Variants;

use super::*;

const SKU: SkuId = SkuId(Uid(1 << 100));
const ACCOUNT: AccountId = AccountId(Uid(2 << 100));
const ORDER: OrderId = OrderId(Uid(3 << 100));
const DOCUMENT: Uid = Uid(4 << 100);
const AT: At = At { index: 300, time_ms: 1_763_600_000_000 };

fn folder() -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR")).join("apply/tests/releases")
}

fn cny(minor: i64) -> Money {
    Money::new(minor, Currency::CNY)
}

/// Returns at least one command of every kind.
fn commands() -> Vec<Command> {
    let place = |note: &str| PlaceOrder {
        account: ACCOUNT,
        items: vec![(SKU, 2)],
        coupon_codes: vec!["SPRING".into()],
        hold_balance: true,
        note: note.into(),
    };
    let text = String::from;
    vec![
        Command::CreateSku { code: text("T-1"), name: text("绿茶"), price: cny(500), sellable: true },
        Command::ChangeSku { sku: SKU, expected_version: 7, price: Some(cny(600)), name: None, sellable: Some(false) },
        Command::AdjustStock { sku: SKU, delta: -3, reason: text("broken") },
        Command::ReceiveStock { lines: vec![(SKU, 70_000)], reason: text("delivery") },
        Command::CreateAccount { name: text("Ada"), kind: AccountKind::Customer },
        Command::CreateAccount { name: text("House"), kind: AccountKind::House },
        Command::AdjustWallet { account: ACCOUNT, amount: cny(-100), reason: text("correction") },
        Command::PlaceOrder(place("")),
        Command::PlaceOrders(vec![place("first"), place("second")]),
        Command::CancelOrder { order: ORDER, reason: text("changed my mind") },
        Command::PayOrder { order: ORDER, provider: Provider::Balance },
        Command::ShipOrder { order: ORDER, note: text("SF 123") },
        Command::ConfirmReceipt { order: ORDER },
        Command::ExpireOrder { order: ORDER },
        Command::ShipOrderWith { order: ORDER, details: shipping_details() },
        document(None, None, DocumentOperation::Create(text("{\"name\":\"茶\"}"))),
        document(Some(DOCUMENT), Some(7), DocumentOperation::Patch(text("{\"name\":null}"))),
        document(Some(DOCUMENT), None, DocumentOperation::Perform(text("{\"move\":{\"parent_id\":null}}"))),
        document(Some(DOCUMENT), Some(300), DocumentOperation::Remove),
        document(Some(DOCUMENT), None, DocumentOperation::ProcessDue { at_ms: AT.time_ms }),
        Command::ListSku { sku: SKU, expected_version: 2, price: None, name: None, sellable: None, listed: true },
        Command::DiscardSku(SKU),
        Command::RecodeSku { sku: SKU, code: "TEA".to_owned() },
    ]
}

fn document(id: Option<Uid>, if_version: Option<u64>, operation: DocumentOperation) -> Command {
    Command::Document(DocumentRequest { kind: 1, id, if_version, operation })
}

fn shipping_details() -> ShippingDetails {
    ShippingDetails { carrier: "SF".into(), tracking_no: "123".into(), note: "fragile".into() }
}

fn evolved<E: Entity>(events: &[E::Event]) -> E {
    let mut state = None;
    events.iter().for_each(|event| E::evolve(&mut state, event, AT).unwrap());
    state.unwrap()
}

fn placed() -> OrderEvent {
    let (code, name) = ("T-1".into(), "绿茶".into());
    let line = Line { sku: SKU, code, name, quantity: 2, unit_price: cny(500), total: cny(1_000) };
    let (lines, total, note) = ([line].into(), cny(1_000), "leave it at the door".into());
    OrderEvent::Placed { id: ORDER, account: ACCOUNT, lines, total, held: true, ttl_ms: 900_000, note }
}

fn placed_with_pictures() -> Order {
    let OrderEvent::Placed { id, account, lines, total, held, ttl_ms, note } = placed() else { panic!("an order") };
    let pictures = [PictureHash::parse(&"0123456789abcdef".repeat(4))].into();
    evolved(&[OrderEvent::PlacedWithPictures { id, account, lines, total, held, ttl_ms, note, pictures }])
}

fn shipped() -> Order {
    let paid = OrderEvent::Moved { to: OrderStatus::Paid, cause: Cause::Request, note: String::new() };
    evolved(&[placed(), paid, OrderEvent::Shipped(shipping_details())])
}

/// Returns an order with the only part that no event contains.
fn edited() -> Order {
    let Order { lines, total, .. } = evolved(&[placed()]);
    evolved(&[placed(), OrderEvent::Edited { lines, total, parts: Vec::new() }])
}

/// Returns an answer of every kind.
fn answers() -> Vec<Answer> {
    let terms = SkuTerms { code: "T-1".into(), name: "绿茶".into(), price: cny(500), sellable: true };
    let sku: Sku = evolved(&[SkuEvent::Created { terms: Arc::new(terms), id: SKU }]);
    let account: Account = evolved(&[
        AccountEvent::Created { id: ACCOUNT, kind: AccountKind::Customer, name: "Ada".into() },
        AccountEvent::Adjusted { amount: cny(100_000), reason: "top up".into() },
    ]);
    let rejection = Rejection::OrderNotFound(ORDER);
    vec![
        Answer::Stocks(vec![StockLevel::from(&sku)]),
        Answer::LocationStocks(sku.locations().iter().map(|stock| (SKU, *stock)).collect()),
        Answer::Sku(Box::new(sku)),
        Answer::Account(Box::new(account)),
        Answer::Order { order: Box::new(evolved(&[placed()])), no_change: true },
        Answer::Orders(vec![Ok(evolved(&[placed()])), Err(rejection.clone())]),
        Answer::Refused(rejection),
        Answer::None,
        Answer::Document(Box::new(evolved(&[DocumentEvent::Written {
            kind: 1,
            id: DOCUMENT,
            version: 1,
            event_type: "catalog.category.created".into(),
            body: "{\"name\":\"茶\"}".into(),
            keys: vec![ListKey::ALL, ListKey { list: 1, value: ORDER.0.0 }],
            due: Some(Due::timer(AT.time_ms + 1)),
        }]))),
        Answer::DocumentRemoved(DOCUMENT),
    ]
}

/// Returns an error of every kind.
fn errors() -> Vec<WriteError> {
    vec![
        WriteError::NoLeader,
        WriteError::NoQuorum,
        WriteError::Overloaded { retry_after_ms: 250 },
        WriteError::ShuttingDown,
        WriteError::KeyReused,
        WriteError::KeyInFlight,
        WriteError::Unknown,
        WriteError::Internal("rows cannot be read".into()),
        WriteError::Upgrading { required: 3, current: 2 },
        WriteError::QueueRequired { flash_sale_id: "fls_1".into() },
        WriteError::Revoked,
        WriteError::TooManyUnpaid(agora_domain::shop::too_many_unpaid(10, 10, true)),
    ]
}

fn requests() -> impl Iterator<Item = Forwarded> {
    let key = KeyRef { hash: 0xabc << 100, fingerprint: 0xdef << 100 };
    let later = selling::commands()
        .chain(payments::commands())
        .chain(fulfilment::commands())
        .chain(corrections::commands())
        .chain(payments::reversals())
        .chain(integrators::commands())
        .chain(team::commands())
        .chain(agent_stock::commands())
        .chain(billing::commands())
        .chain(order_terms::commands())
        .chain(carts::commands())
        .chain([order_terms::tax_correction(), order_terms::payment_by_card()])
        .chain([rates::command(), rates::linked_waybill()])
        .chain([CarrierService::App, CarrierService::Jd].map(rates::label_call))
        .chain(order_terms::own_fields());
    commands().into_iter().chain(later).map(move |command| Forwarded {
        key,
        trace: 0xfeed,
        command,
        left_ms: 9_970,
        retry: true,
    })
}

/// Returns a requester with every kind of actor and credential.
fn requesters() -> impl Iterator<Item = Requester> {
    let (v4, v6) = (Some([203, 0, 113, 7].into()), Some([0x2001, 0xdb8, 0, 0, 0, 0, 0, 7].into()));
    let staff = Role::ALL.map(|role| Requester {
        actor: Actor::Staff(DOCUMENT),
        address: v4,
        credential: Credential::StaffSession { id: Uid(7), role, account: Some(ACCOUNT) },
    });
    let others = [
        Requester { actor: Actor::Key(DOCUMENT), address: v6, credential: Credential::Key(DOCUMENT) },
        Requester { actor: Actor::Customer(ACCOUNT), address: v4, credential: Credential::CustomerSession(Uid(7)) },
    ];
    let credential = Credential::ScopedSession { id: Uid(7), role: Role::Analyst, limits: Uid(9) };
    let staff = staff.into_iter().chain([Requester { actor: Actor::Staff(DOCUMENT), address: v4, credential }]);
    [Actor::Timer, Actor::Provider, Actor::Guest, Actor::Shop].map(Requester::of).into_iter().chain(others).chain(staff)
}

fn written(answer: Answer) -> Written {
    Written { answer, index: 300, replayed: true, trace: 0xfeed }
}

fn replies() -> Vec<ForwardReply> {
    let reply = |answer| ForwardReply::from(Attempt::Done(Box::new(Ok(written(answer)))));
    let mut replies: Vec<ForwardReply> = answers().into_iter().map(reply).collect();
    replies.extend(errors().into_iter().map(ForwardReply::No));
    replies.extend([ForwardReply::Done(Err(WriteError::KeyReused)), ForwardReply::Unknown]);
    replies.push(reply(Answer::Order { order: Box::new(shipped()), no_change: false }));
    replies.push(reply(Answer::Order { order: Box::new(placed_with_pictures()), no_change: false }));
    replies.push(reply(Answer::Order { order: Box::new(edited()), no_change: false }));
    replies.extend(rates::errors().map(ForwardReply::No));
    replies
}

#[test]
fn this_release_sends_what_is_recorded() {
    let first = requests().next().unwrap();
    let named = requesters().map(|requester| first.encode(Some(&requester), None));
    // An earlier release receives no requester, and so no span either.
    let requests = requests().map(|request| request.encode(None, Some(7))).chain(named);
    let requests = requests.map(|bytes| format!("request {}", hex(&bytes)));
    let replies = replies().into_iter().map(|reply| format!("reply {}", hex(&codec::encode(&reply))));
    files::compare(&folder(), "peers", &requests.chain(replies).collect::<Vec<_>>());
}

#[test]
fn a_forwarded_write_keeps_its_requester() {
    let write = requests().next().unwrap();
    for requester in requesters().map(Some).chain([None]) {
        let (read, named, span) = Forwarded::decode(&write.encode(requester.as_ref(), Some(7))).unwrap();
        assert_eq!((&read.command, named, span), (&write.command, requester, requester.and(Some(7))));
    }
}

#[test]
fn a_forwarded_answer_keeps_the_parts_of_its_orders() {
    let order = Answer::Order { order: Box::new(shipped()), no_change: false };
    let batch = Answer::Orders(vec![Err(Rejection::OrderNotFound(ORDER)), Ok(placed_with_pictures()), Ok(shipped())]);
    for answer in [order, batch].into_iter().chain(answers()) {
        let result = Ok(written(answer));
        let reply = ForwardReply::from(Attempt::Done(Box::new(result.clone())));
        let Attempt::Done(received) = read_reply(&codec::encode(&reply)) else { panic!("{reply:?}") };
        assert_eq!(*received, result);
    }
}

#[test]
fn recorded_messages_are_understood_and_every_variant_is_recorded() {
    let mut variants = Variants::default();
    for release in files::releases(&folder()) {
        for line in files::read(&release, "peers") {
            match line.split_once(' ').unwrap() {
                ("request", bytes) => match variants.take::<Forwarded>(&unhex(bytes)).1 {
                    [] => {}
                    requester => _ = variants.read::<Requester>(requester),
                },
                (_, bytes) => drop(variants.read::<ForwardReply>(&unhex(bytes))),
            }
        }
        // The recorded log contains every kind of rejection and status.
        for line in files::read(&release, "log") {
            let entry = unhex(line.split_once(' ').unwrap().1);
            let entry = EntryReader::parse(&entry).unwrap();
            if entry.header().kind == EntryKind::Transactions {
                entry.transactions().for_each(|bytes| drop(variants.take::<Transaction>(bytes)));
            }
        }
    }
    assert_eq!(variants.missing(), Vec::<String>::new(), "add them to this file and record them");
}
