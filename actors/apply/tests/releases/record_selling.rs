//! The part of the recorded history that needs feature level 5: orders with all its parts and
//! statuses, and postings to its ledger accounts.
//!
//! Neighbouring fields have different values, so that swapping two of them changes the bytes.

use std::sync::Arc;

use agora_apply::schema;
use agora_domain::{
    At, Change, Currency, Order, OrderEvent, OrderId, OrderStatus, Transaction, Uid,
    address::Address,
    order::{Cause, Holdings, Line, Overtimes, Part, PaymentMethod, PaymentReceipt, Settlement, StaffNote},
    pricing::{
        AppliedPromotion, Bill, BillLine, BillPresale, BillSettings, BillShipping, GiftCondition, LineDiscount,
        MissedBalance, PromotionType, TaxCalculation, ThresholdMode,
    },
    shop::Rounding,
    transaction::Outcome,
};

use super::record::{ADA, CUP, Recorder, START_MS, TEA, cny, order, transaction};

pub const TOTAL_MINOR: i64 = 1_200;
pub const DEPOSIT_MINOR: i64 = 200;

fn lines() -> Arc<[Line]> {
    let (code, name) = ("T-1".into(), "绿茶".into());
    [Line { sku: TEA, code, name, quantity: 2, unit_price: cny(500), total: cny(1_000) }].into()
}

/// Returns a promotion of every type, each worth 0.10. The last one is on shipping.
fn promotions() -> Vec<AppliedPromotion> {
    use PromotionType::{BuyXGetY, Fixed, FreeShipping, Gift, MemberPrice, Percent, Presale, ThresholdOff};
    let applied = |(kind, number)| AppliedPromotion {
        id: Uid(number),
        code: format!("P{number}"),
        name: "满减".into(),
        kind,
        is_flash_sale: kind == MemberPrice,
        coupon_code: (kind == Fixed).then(|| "NEW-7K3F9Q2M".into()),
        line_ids: vec![1],
        amount_minor: 10,
        capped: kind == Percent,
        gift_line_ids: if kind == Gift { vec![1] } else { Vec::new() },
        keep: (kind == Gift).then(|| GiftCondition { min_quantity: 2, min_minor: Some(900), amounts: vec![940] }),
    };
    [Presale, MemberPrice, Percent, Fixed, BuyXGetY, ThresholdOff, Gift, FreeShipping]
        .into_iter()
        .zip(1..)
        .map(applied)
        .collect()
}

/// With `missed`, the bill is that of a presale.
pub fn bill(rounding: Rounding, missed: Option<MissedBalance>) -> Part {
    let (tax_calculation, thresholds) = match missed {
        None => (TaxCalculation::LineItemLevel, ThresholdMode::Parallel),
        Some(_) => (TaxCalculation::UnitPriceLevel, ThresholdMode::Sequential),
    };
    Part::Bill(Arc::new(Bill {
        currency: Currency::CNY,
        lines: vec![BillLine {
            sku: TEA,
            quantity: 2,
            list_price_minor: 600,
            unit_price_minor: 500,
            price_list: Some("GOLD".into()),
            total_minor: 1_000,
            discounts: (0..7).map(|promotion| LineDiscount { promotion, amount_minor: 10 }).collect(),
            tax_rate_ppm: 130_000,
            tax_minor: 107,
            payable_minor: 930,
            gift: false,
        }],
        shipping: Some(BillShipping {
            method: Uid(9),
            name: "Standard".into(),
            fee_minor: 280,
            discount_minor: 10,
            tax_rate_ppm: 60_000,
            tax_minor: 15,
            payable_minor: 270,
        }),
        promotions: promotions(),
        presale: missed.map(|missed| BillPresale {
            deposit_minor: DEPOSIT_MINOR,
            balance_minor: TOTAL_MINOR - DEPOSIT_MINOR,
            balance_from_ms: START_MS + 3_600_000,
            balance_until_ms: START_MS + 7_200_000,
            missed,
        }),
        country: "CN".into(),
        region: Some("CN-33".into()),
        settings: BillSettings {
            prices_include_tax: true,
            rounding,
            tax_calculation,
            thresholds,
            max_total_discount_bps: 9_000,
            allow_free_orders: false,
        },
    }))
}

fn address() -> Part {
    Part::Address(Box::new(Address {
        name: "Ada".into(),
        phone: "0571 0000".into(),
        country: "CN".into(),
        region: Some("CN-33".into()),
        city: "杭州".into(),
        district: "西湖".into(),
        line1: "Street 1".into(),
        line2: "Floor 2".into(),
        company: String::new(),
        postal_code: "310000".into(),
    }))
}

pub fn receipt(method: PaymentMethod, minor: i64) -> Part {
    Part::Receipt(PaymentReceipt { method, amount: cny(minor) })
}

pub fn place(shop: &mut Recorder, number: u128, parts: Vec<Part>) -> OrderId {
    let (id, total, note) = (order(number), cny(TOTAL_MINOR), "ring twice".into());
    let placed = OrderEvent::PlacedWithParts {
        id,
        account: ADA,
        lines: lines(),
        total,
        held: false,
        ttl_ms: 900_000,
        note,
        parts,
    };
    shop.commit([transaction(vec![Change::Order(id, placed)], Vec::new(), Outcome::Order(id))]);
    id
}

/// Commits one step with its postings.
pub fn step(shop: &mut Recorder, id: OrderId, to: OrderStatus, parts: &[Part]) {
    shop.commit([stepping(shop, id, to, parts)]);
}

pub fn stepping(shop: &Recorder, id: OrderId, to: OrderStatus, parts: &[Part]) -> Transaction {
    let before: Order = schema::load(&shop.rows, id.0.0).unwrap().unwrap();
    let event = OrderEvent::Stepped {
        from: before.status(),
        to,
        cause: Cause::Request,
        note: "noted".into(),
        parts: parts.to_vec(),
    };
    let mut after = before.clone();
    after.advance(&event, At { index: shop.index, time_ms: START_MS }).unwrap();
    let legs = Settlement::of_step(&before, &after).legs;
    transaction(vec![Change::Order(id, event)], legs, Outcome::Order(id))
}

pub fn record(shop: &mut Recorder) {
    let id =
        place(shop, 11, vec![bill(Rounding::HalfEven, None), address(), Part::PaymentMethod(PaymentMethod::Balance)]);
    let holdings = Part::Holdings(Holdings {
        reserved: vec![(TEA, 1)],
        backordered: vec![(TEA, 2)],
        presold: vec![(CUP, 3)],
        quotas: vec![(Uid(4), 5)],
        coupons: vec![Uid(6)],
    });
    let edited = OrderEvent::Edited {
        lines: lines(),
        total: cny(TOTAL_MINOR),
        parts: vec![bill(Rounding::HalfUp, None), holdings],
    };
    shop.commit([transaction(vec![Change::Order(id, edited)], Vec::new(), Outcome::Order(id))]);
    let note = StaffNote { text: "check the address".into(), author: "Clerk".into() };
    step(shop, id, OrderStatus::Confirmed, &[Part::PaymentMethod(PaymentMethod::CashOnDelivery)]);
    step(shop, id, OrderStatus::OnHold, &[Part::StaffNote(note), Part::Tags(["vip".to_owned()].into())]);
    step(shop, id, OrderStatus::Confirmed, &[]);
    step(
        shop,
        id,
        OrderStatus::Shipped,
        &[Part::Overtimes(Overtimes { confirm_ms: 864_000_000, finish_ms: 604_800_000 })],
    );
    step(shop, id, OrderStatus::Delivered, &[receipt(PaymentMethod::CashOnDelivery, TOTAL_MINOR), Part::Growth(12)]);
    step(shop, id, OrderStatus::Completed, &[]);
    step(shop, id, OrderStatus::Closed, &[]);

    let mut presale = |number, missed, method| {
        let id = place(shop, number, vec![bill(Rounding::HalfDown, Some(missed))]);
        step(shop, id, OrderStatus::DepositPaid, &[receipt(method, DEPOSIT_MINOR)]);
        step(shop, id, OrderStatus::AwaitingBalance, &[]);
        id
    };
    let forfeited = presale(12, MissedBalance::Forfeit, PaymentMethod::Mock);
    let refunded = presale(13, MissedBalance::Refund, PaymentMethod::BankTransfer);
    // This one leaves a row in the index of due times.
    presale(14, MissedBalance::Refund, PaymentMethod::Mock);
    step(shop, forfeited, OrderStatus::Cancelled, &[Part::DepositForfeited]);
    step(shop, refunded, OrderStatus::Refunding, &[]);
}
