//! The history that every release records: a small shop whose log has every event, outcome and rejection.

use std::sync::Arc;

use agora_apply::{Machine, TransactionResult, schema};
use agora_domain::{
    AccountEvent, AccountId, AccountKind, Change, ClaimEvent, ClaimId, Currency, DocumentEvent, KeyRef, Money,
    OrderEvent, OrderId, OrderStatus, QuotaEvent, Rejection, ShippingDetails, Sku, SkuEvent, SkuId, SkuTerms,
    Transaction, Uid,
    document::{CodedRefusal, Due, ListKey},
    ledger::{self, LedgerAccount, Leg},
    media::PictureHash,
    order::{Cause, Line},
    rejection::{InvalidCoupon, Shortage},
    transaction::Outcome,
};
use agora_storage::{
    LogPosition, MemRows, codec,
    entry::{CheckpointBody, EntryBuilder, EntryHeader, EntryKind},
};

use super::{
    Recording, all_rows, files::hex, record_audit, record_corrections, record_fulfilment, record_payments,
    record_promotions, record_reversals, record_selling, record_visitors,
};

/// Log time of the first entry, in milliseconds since the Unix epoch.
pub const START_MS: i64 = 1_763_600_000_000;

pub const TEA: SkuId = SkuId(Uid(0x19a9_ef0b_2000_0000_0001_0000_0000_0001));
pub const CUP: SkuId = SkuId(Uid(0x19a9_ef0b_2000_0000_0001_0000_0000_0002));
pub const ADA: AccountId = AccountId(Uid(0x19a9_ef0b_2000_0000_0001_0000_0000_0003));
const HOUSE: AccountId = AccountId(Uid(0x19a9_ef0b_2000_0000_0001_0000_0000_0004));
const CATEGORIES: [Uid; 2] =
    [Uid(0x19a9_ef0b_2000_0000_0001_0000_0000_0005), Uid(0x19a9_ef0b_2000_0000_0001_0000_0000_0006)];
/// An order that is unpaid when the recording ends.
pub const OPEN: OrderId = order(9);

pub const fn order(number: u128) -> OrderId {
    OrderId(Uid(0x19a9_ef0b_2000_0000_0001_0000_0001_0000 + number))
}

pub fn cny(minor: i64) -> Money {
    Money::new(minor, Currency::CNY)
}

/// A state machine that keeps what it applies.
pub struct Recorder {
    pub rows: MemRows,
    pub machine: Machine,
    pub index: u64,
    keys: u128,
    recording: Recording,
}

impl Recorder {
    /// Continues on these rows.
    pub fn open(rows: MemRows, index: u64) -> Self {
        let machine = Machine::open(&rows).unwrap();
        Self { rows, machine, index, keys: 0, recording: Recording::default() }
    }

    /// Applies one entry and returns what became of its transactions.
    pub fn apply(&mut self, kind: EntryKind, payloads: &[Vec<u8>]) -> Vec<TransactionResult> {
        self.index += 1;
        let mut builder = EntryBuilder::new();
        payloads.iter().for_each(|payload| builder.push(payload));
        let entry = builder.finish(EntryHeader {
            kind,
            reign: if kind == EntryKind::Fence { 0 } else { self.machine.state().reign },
            term: 1,
            node: 1,
            sequence: self.index,
            log_time_ms: if kind == EntryKind::Return { START_MS } else { START_MS + 1_000 * self.index as i64 },
            feature_level: agora_apply::FEATURE_LEVEL,
            count: 0,
        });
        let position = LogPosition { index: self.index, term: 1 };
        let result = self.machine.apply_entry(&self.rows, position, &entry).unwrap();
        let (index, state) = (self.index, &result.state);
        self.recording.log.push(format!("{index} {}", hex(&entry)));
        self.recording.digests.push(format!("{index} {:032x} {}", state.digest, hex(&state.chain_head)));
        result.results
    }

    /// Applies transactions that must take effect, each under a key of its own.
    pub fn commit(&mut self, transactions: impl IntoIterator<Item = Transaction>) {
        let mut keyed: Vec<Transaction> = transactions.into_iter().collect();
        // A timer's transaction has no key.
        for transaction in keyed.iter_mut().filter(|transaction| transaction.outcome != Outcome::None) {
            self.keys += 1;
            transaction.key = Some(KeyRef { hash: self.keys << 120 | self.keys, fingerprint: self.keys + 1_000 });
        }
        let payloads: Vec<Vec<u8>> = keyed.iter().map(codec::encode).collect();
        let results = self.apply(EntryKind::Transactions, &payloads);
        for (transaction, result) in keyed.iter().zip(results) {
            let TransactionResult::Applied(answer) = result else { panic!("{transaction:?}: {result:?}") };
            if let Some(KeyRef { hash, fingerprint }) = transaction.key {
                let answer = hex(&codec::encode(&answer));
                self.recording.answers.push(format!("{hash:032x} {fingerprint:032x} {} {answer}", self.index));
            }
        }
    }
}

pub fn transaction(changes: Vec<Change>, legs: Vec<Leg>, outcome: Outcome) -> Transaction {
    Transaction { key: None, trace: 0xfeed, decided_at: 0, changes, legs, outcome }
}

fn create(sku: SkuId, code: &str, price: i64) -> Transaction {
    let name = format!("sku_code:{code}");
    let terms = SkuTerms { code: code.into(), name: "绿茶".into(), price: cny(price), sellable: true };
    let claimed = Change::Claim(ClaimId(Uid(sku.0.0.reverse_bits())), ClaimEvent::Taken { name, owner: sku.0 });
    let created = Change::Sku(sku, SkuEvent::Created { terms: Arc::new(terms), id: sku });
    transaction(vec![claimed, created], Vec::new(), Outcome::Sku(sku))
}

/// One line of two units, worth 10.00.
fn place(id: OrderId, held: bool) -> Transaction {
    let line = Line {
        sku: TEA,
        code: "T-1".into(),
        name: "绿茶".into(),
        quantity: 2,
        unit_price: cny(500),
        total: cny(1_000),
    };
    let placed = OrderEvent::Placed {
        id,
        account: ADA,
        lines: [line].into(),
        total: cny(1_000),
        held,
        ttl_ms: 900_000,
        note: "leave it at the door".into(),
    };
    let hold = Change::Account(ADA, AccountEvent::Held { order: id, amount: cny(1_000) });
    let mut changes = vec![Change::Sku(TEA, SkuEvent::Reserved { order: id, quantity: 2 }), Change::Order(id, placed)];
    changes.extend(held.then_some(hold));
    transaction(changes, Vec::new(), Outcome::Order(id))
}

/// Two lines, one of them with a picture.
fn place_with_pictures(id: OrderId) -> Transaction {
    let line = |sku, code: &str| Line {
        sku,
        code: code.into(),
        name: "绿茶".into(),
        quantity: 1,
        unit_price: cny(500),
        total: cny(500),
    };
    let placed = OrderEvent::PlacedWithPictures {
        id,
        account: ADA,
        lines: [line(TEA, "T-1"), line(CUP, "C-1")].into(),
        total: cny(1_000),
        held: false,
        ttl_ms: 900_000,
        note: String::new(),
        pictures: [PictureHash::parse(&"0123456789abcdef".repeat(4)), None].into(),
    };
    let received = SkuEvent::Received { quantity: 1, reason: "delivery".into() };
    let reserved = |sku| Change::Sku(sku, SkuEvent::Reserved { order: id, quantity: 1 });
    let changes = vec![Change::Sku(CUP, received), reserved(TEA), reserved(CUP), Change::Order(id, placed)];
    transaction(changes, Vec::new(), Outcome::Order(id))
}

/// The order changes its status, and with it either stock or money.
fn move_on(id: OrderId, to: OrderStatus, with: Vec<Change>, legs: Vec<Leg>) -> Transaction {
    let note = if to == OrderStatus::Shipped { "SF 123" } else { "" };
    let moved = OrderEvent::Moved { to, cause: Cause::Request, note: note.into() };
    let changes = [vec![Change::Order(id, moved)], with].concat();
    transaction(changes, legs, Outcome::Order(id))
}

/// The order is paid from the wallet, without a hold.
pub fn pay(order: OrderId) -> Transaction {
    let amount = cny(1_000);
    let paid = Change::Account(ADA, AccountEvent::Paid { order, amount });
    let earned = ledger::transfer(LedgerAccount::Wallet(ADA), LedgerAccount::SalesRevenue, amount);
    move_on(order, OrderStatus::Paid, vec![paid], earned.into())
}

/// The order is sent, with a carrier and a tracking number.
pub fn ship(order: OrderId) -> Transaction {
    let details = ShippingDetails { carrier: "SF".into(), tracking_no: "123".into(), note: "fragile".into() };
    let sent = Change::Sku(TEA, SkuEvent::Shipped { order, quantity: 2 });
    transaction(vec![Change::Order(order, OrderEvent::Shipped(details)), sent], Vec::new(), Outcome::Order(order))
}

fn release(order: OrderId) -> Change {
    Change::Sku(TEA, SkuEvent::Released { order, quantity: 2 })
}

fn rejections(current: Sku) -> Vec<Rejection> {
    let invalid_coupons = vec![InvalidCoupon { code: "SPRING".into(), reason: "UNKNOWN".into() }];
    let shortages = vec![Shortage { sku: CUP, requested: 300, available: 0 }];
    vec![
        Rejection::AccountNotFound(ADA),
        Rejection::OrderNotFound(OPEN),
        Rejection::SkusNotFound(vec![CUP]),
        Rejection::NotSellable(vec![CUP]),
        Rejection::Shortage { shortages, invalid_coupons: invalid_coupons.clone() },
        Rejection::CouponsInvalid(invalid_coupons),
        Rejection::CurrencyMismatch { left: cny(1), right: Money::new(-1, "JPY".parse().unwrap()) },
        Rejection::LimitExceeded { what: "units on hand".into(), limit: 1_000_000_000_000 },
        Rejection::InsufficientBalance { requested: cny(70_000), available: cny(300) },
        Rejection::InvalidTransition { order: OPEN, from: OrderStatus::Created, to: OrderStatus::Shipped },
        Rejection::VersionMismatch { expected: 1, current: Box::new(current) },
        Rejection::CodeTaken { code: "T-1".into(), owner: TEA },
        Rejection::Coded(CodedRefusal::limit("the size of the category in bytes", 65_536)),
    ]
}

/// A document is created or changed. All figures are as a leader would choose them, but no kind of documents is needed.
fn write(id: Uid, version: u64, body: &str, keys: &[ListKey], due: Option<Due>) -> Transaction {
    let written = DocumentEvent::Written {
        kind: 1,
        id,
        version,
        event_type: "catalog.category.changed".into(),
        body: body.into(),
        keys: keys.to_vec(),
        due,
    };
    transaction(vec![Change::Document(id, Box::new(written))], Vec::new(), Outcome::Document(id))
}

/// Documents, one of them removed, with a name that becomes free; and a quota.
fn documents(shop: &mut Recorder) {
    let (kept, removed, quota) = (CATEGORIES[0], CATEGORIES[1], Uid(0xabcd << 64));
    let below = |parent: u128| [ListKey::ALL, ListKey { list: 1, value: parent }];
    let (claim, name) = (ClaimId(Uid(0xfedc << 64)), "category_code:茶".to_owned());
    let taken = Change::Claim(claim, ClaimEvent::Taken { name: name.clone(), owner: removed });
    let mut with_name = write(removed, 1, r#"{"name":"杯"}"#, &below(kept.0), None);
    with_name.changes.insert(0, taken);
    shop.commit([write(kept, 1, r#"{"name":"茶"}"#, &below(0), Some(Due::timer(START_MS))), with_name]);
    shop.commit([write(kept, 2, r#"{"name":"绿茶"}"#, &below(0), Some(Due::timer(START_MS + 3_600_000)))]);
    let released = Change::Claim(claim, ClaimEvent::Released { name, owner: removed });
    let event_type = "catalog.category.deleted".into();
    let gone = Change::Document(removed, Box::new(DocumentEvent::Removed { kind: 1, version: 2, event_type }));
    let (by, used) = (OPEN.0, |event| Change::Quota(quota, event));
    shop.commit([
        transaction(vec![released, gone], Vec::new(), Outcome::DocumentRemoved(removed)),
        transaction(vec![used(QuotaEvent::Used { by, amount: 3, limit: 5 })], Vec::new(), Outcome::None),
        transaction(vec![used(QuotaEvent::Released { by, amount: 1 })], Vec::new(), Outcome::None),
    ]);
}

/// Applies the history and returns all that it leaves behind.
pub fn record() -> Recording {
    let mut shop = Recorder::open(MemRows::new(), 0);
    shop.apply(EntryKind::Fence, &[]);

    shop.commit([create(TEA, "T-1", 400), create(CUP, "C-1", 250)]);
    let terms = SkuTerms { code: "T-1".into(), name: "绿茶".into(), price: cny(500), sellable: true };
    let changed = vec![Change::Sku(TEA, SkuEvent::Changed { terms: Arc::new(terms) })];
    let received = |quantity| Change::Sku(TEA, SkuEvent::Received { quantity, reason: "delivery".into() });
    let counted = vec![received(40), Change::Sku(TEA, SkuEvent::Adjusted { delta: -3, reason: "broken".into() })];
    shop.commit([
        transaction(changed, Vec::new(), Outcome::Sku(TEA)),
        transaction(counted, Vec::new(), Outcome::Stocks(vec![TEA, CUP])),
    ]);
    // Enough movements for an index row of their own.
    let deliveries = (0..schema::MOVES_MAX).map(|_| received(1)).collect();
    shop.commit([transaction(deliveries, Vec::new(), Outcome::Stocks(vec![TEA]))]);

    let open = |id, kind, name: &str| {
        let created = AccountEvent::Created { id, kind, name: name.into() };
        transaction(vec![Change::Account(id, created)], Vec::new(), Outcome::Account(id))
    };
    shop.commit([open(ADA, AccountKind::Customer, "Ada"), open(HOUSE, AccountKind::House, "House")]);
    let wallet = LedgerAccount::Wallet(ADA);
    let funded = AccountEvent::Adjusted { amount: cny(100_000), reason: "top up".into() };
    let legs = ledger::transfer(LedgerAccount::WalletFunding, wallet, cny(100_000)).into();
    shop.commit([transaction(vec![Change::Account(ADA, funded)], legs, Outcome::Account(ADA))]);

    let (held, paid, dropped, expired, batched) = (order(1), order(2), order(3), order(4), order(5));
    let parcel = order(6);
    shop.commit([
        place(held, true),
        place(paid, false),
        place(dropped, true),
        place(expired, false),
        place(OPEN, false),
        place(parcel, false),
    ]);
    let short = Rejection::Shortage {
        shortages: vec![Shortage { sku: CUP, requested: 1, available: 0 }],
        invalid_coupons: Vec::new(),
    };
    shop.commit([Transaction { outcome: Outcome::Orders(vec![Ok(batched), Err(short)]), ..place(batched, false) }]);

    let amount = cny(1_000);
    let money = |event| vec![Change::Account(ADA, event)];
    let earned = ledger::transfer(wallet, LedgerAccount::SalesRevenue, amount).into();
    shop.commit([
        move_on(held, OrderStatus::Paid, money(AccountEvent::Captured { order: held, amount }), earned),
        pay(paid),
        pay(parcel),
    ]);
    let refunded = vec![Change::Account(ADA, AccountEvent::Refunded { order: paid, amount }), release(paid)];
    let returned = ledger::transfer(LedgerAccount::SalesRevenue, wallet, amount).into();
    let unheld = vec![Change::Account(ADA, AccountEvent::HoldReleased { order: dropped, amount }), release(dropped)];
    let expiry = OrderEvent::Moved { to: OrderStatus::Cancelled, cause: Cause::Expired, note: String::new() };
    shop.commit([
        move_on(paid, OrderStatus::Cancelled, refunded, returned),
        move_on(dropped, OrderStatus::Cancelled, unheld, Vec::new()),
        transaction(vec![Change::Order(expired, expiry), release(expired)], Vec::new(), Outcome::None),
    ]);
    let sent = vec![Change::Sku(TEA, SkuEvent::Shipped { order: held, quantity: 2 })];
    shop.commit([move_on(held, OrderStatus::Shipped, sent, Vec::new()), ship(parcel)]);
    shop.commit([
        move_on(held, OrderStatus::Completed, Vec::new(), Vec::new()),
        // A repeated request changes nothing.
        transaction(Vec::new(), Vec::new(), Outcome::Order(held)),
    ]);

    documents(&mut shop);
    shop.commit([place_with_pictures(order(10))]);
    record_selling::record(&mut shop);
    record_payments::record(&mut shop);
    record_fulfilment::record(&mut shop);
    record_audit::record(&mut shop);
    record_promotions::record(&mut shop);
    record_visitors::record(&mut shop);
    record_corrections::record(&mut shop);
    record_reversals::record(&mut shop);
    super::rewrites::record(&mut shop);

    let current = schema::load(&shop.rows, TEA.0.0).unwrap().unwrap();
    let refused = |rejection| transaction(Vec::new(), Vec::new(), Outcome::Refused(rejection));
    let decided_at = shop.index;
    shop.commit(rejections(current).into_iter().map(|rejection| Transaction { decided_at, ..refused(rejection) }));
    let state = shop.machine.state();
    let checkpoint = CheckpointBody { index: shop.index, chain_head: state.chain_head, digest: state.digest };
    shop.apply(EntryKind::Checkpoint, &[codec::encode(&checkpoint)]);
    shop.apply(EntryKind::Return, &[]);

    let rows = all_rows(&shop.rows).into_iter().map(|(keyspace, key, value)| {
        format!("{} {} {} {}", keyspace.tag(), keyspace.bucket().unwrap_or(0), hex(&key), hex(&value))
    });
    Recording { rows: rows.collect(), ..shop.recording }
}
