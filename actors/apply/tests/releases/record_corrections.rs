//! The part of the recorded history in which orders are corrected, which needs feature level 8.

use std::sync::Arc;

use agora_domain::{
    AccountEvent, AccountId, AccountKind, Change, OrderStatus, Uid,
    fields::{FieldAccess, FieldEntry, FieldOwner, FieldType, FieldValue, OwnField},
    ledger::{LedgerAccount, Leg, transfer},
    order::{
        HoldReason, LineShare, OrderPayout, OrderRefund, Part, PaymentMethod, PaymentReceipt, Reduction, RefundShares,
        Share, ShortfallMark, ShortfallSource, TermsDate, TermsDates,
    },
    pricing::{
        DeliveryDays, FeePart, MissedBalance, OrderTax, RateOrigin, RateOrigins, TaxBasis, TaxBuyer, TaxComponent,
        TaxDeduction, TaxFlag, TaxReason,
    },
    shop::Rounding,
    transaction::Outcome,
};

use super::{
    record::{Recorder, TEA, cny, transaction},
    record_selling::{DEPOSIT_MINOR, TOTAL_MINOR, bill, place, receipt, step, stepping},
};

fn shares(quantity: u32, amount_minor: i64, tax_minor: i64) -> RefundShares {
    let line = LineShare { line_id: 1, quantity, share: Share { amount_minor, tax_minor } };
    RefundShares { lines: vec![line], ..RefundShares::default() }
}

fn tax() -> Part {
    let components = vec![TaxComponent { name: "GST".into(), rate_ppm: 70_000, tax_minor: 14 }];
    let basis = TaxBasis { components, ..TaxBasis::new(TaxReason::Destination, "CA-QC", 70_000) };
    let deduction = Some(TaxDeduction { rate_ppm: 190_000, list_price_minor: 238, price_minor: 119 });
    let billed_in = Some(("CA".into(), Some("CA-ON".into())));
    // Together, the reasons have every category.
    let of_reasons = TaxReason::ALL.map(|reason| (0, TaxBasis::new(reason, "CA", 0)));
    Part::Tax(Arc::new(OrderTax {
        lines: vec![basis.clone()],
        fee: [(70_000, basis)].into_iter().chain(of_reasons).collect(),
        flags: vec![
            TaxFlag::CountriesDiffer,
            TaxFlag::StandardRateUsed,
            TaxFlag::UnknownPostcode,
            TaxFlag::UnknownPlace,
            TaxFlag::AboveMaximum,
            TaxFlag::Territory,
            TaxFlag::Collected,
        ],
        deductions: vec![deduction],
        fee_deduction: deduction,
        buyer: TaxBuyer { vat_country: Some("FR".into()), exempt_in: vec!["US-NY".into()], billed_in },
    }))
}

pub fn record(shop: &mut Recorder) {
    use OrderStatus::{AwaitingBalance, Confirmed, Paid, Shipped};
    let method = PaymentMethod::CashOnDelivery;
    let id = place(shop, 80, vec![bill(Rounding::HalfEven, None)]);
    step(shop, id, Confirmed, &[Part::PaymentMethod(method)]);
    step(shop, id, Confirmed, &[Part::PartialReceipt(PaymentReceipt { method, amount: cny(TOTAL_MINOR - 465) })]);
    let reduction =
        Reduction { shares: shares(1, 465, 54), is_shipped: false, units: vec![(TEA, 1)], completes_payment: true };
    step(shop, id, Paid, &[Part::Reduction(Arc::new(reduction))]);
    step(shop, id, Shipped, &[]);
    step(shop, id, Shipped, &[Part::Postponed(86_400_000)]);

    let id = place(shop, 81, vec![bill(Rounding::HalfEven, Some(MissedBalance::ForfeitAlways))]);
    step(shop, id, AwaitingBalance, &[receipt(PaymentMethod::BankTransfer, DEPOSIT_MINOR)]);
    step(shop, id, Paid, &[receipt(PaymentMethod::BankTransfer, TOTAL_MINOR - DEPOSIT_MINOR)]);
    step(shop, id, Paid, &[Part::KeptDeposit(Arc::new(shares(0, DEPOSIT_MINOR, 23)))]);

    // These need feature level 9.
    let date = TermsDate { index: 7, time_ms: 7_000 };
    let dates = TermsDates { order: date, lines: vec![date], promotions: vec![(Uid(9), date)], shipping: date };
    let fee = Part::FeeParts(vec![FeePart { tax_rate_ppm: 70_000, tax_minor: 14, payable_minor: 214 }]);
    let days = Part::DeliveryDays(DeliveryDays { min: 2, max: 4 });
    let rates = Part::Rates(RateOrigins { shipping: Some(RateOrigin::App), tax: Some(RateOrigin::Fallback) });
    let addition = place(
        shop,
        89,
        vec![
            bill(Rounding::HalfEven, None),
            fee,
            Part::KeptTerms(Arc::new(dates)),
            Part::AddsTo(id),
            tax(),
            days,
            rates,
        ],
    );
    step(shop, addition, Confirmed, &[Part::Reconfirmed]);
    step(shop, id, Paid, &[Part::Addition(addition)]);

    let payout = OrderPayout { receipt: 1, payment: None, method: PaymentMethod::BankTransfer, amount: cny(7) };
    let refund = OrderRefund { id: Uid(88), shares: shares(0, 7, 0), payouts: vec![payout], units: Vec::new() };
    step(shop, id, Paid, &[Part::Refund(Arc::new(refund)), Part::Unsold(Uid(88), Arc::new(shares(0, 7, 0)))]);
    step(shop, id, Paid, &[Part::TaxCorrection(Arc::new(shares(0, 0, 3))), bill(Rounding::HalfEven, None), tax()]);

    let field = |kind| OwnField::new(FieldOwner::Line, "engraving", kind, FieldAccess::Buyer);
    let values = [
        (FieldType::Boolean, FieldValue::Boolean(true)),
        (FieldType::Integer, FieldValue::Integer(-7)),
        (FieldType::Text, FieldValue::Text("Ada".into())),
        (FieldType::Date, FieldValue::Text("2027-01-31".into())),
        (FieldType::Choice, FieldValue::Text("red".into())),
        (FieldType::Choices, FieldValue::List(vec!["red".into()])),
        (FieldType::Picture, FieldValue::Text("ab".repeat(32))),
    ];
    let entries = Vec::from(values.map(|(kind, value)| FieldEntry::new(&field(kind), value)));
    step(shop, id, Paid, Part::fields(entries.clone(), vec![entries]).as_slice());

    let card = AccountId(Uid(90));
    let opened = [
        AccountEvent::Created { id: card, kind: AccountKind::GiftCard, name: String::new() },
        AccountEvent::Adjusted { amount: cny(7), reason: String::new() },
    ];
    let legs = transfer(LedgerAccount::GiftCardFunding, LedgerAccount::GiftCard(card), cny(7));
    shop.commit([transaction(opened.map(|event| Change::Account(card, event)).into(), legs.into(), Outcome::None)]);
    step(shop, addition, Confirmed, &[Part::GiftCardLines(vec![1])]);
    let paid = PaymentReceipt { method: PaymentMethod::GiftCard, amount: cny(7) };
    let mut payment = stepping(shop, addition, Confirmed, &[Part::PartialReceipt(paid), Part::PaidByCard(card.0)]);
    payment.changes.push(Change::Account(card, AccountEvent::Paid { order: addition, amount: cny(7) }));
    payment.legs.push(Leg { account: LedgerAccount::GiftCard(card), amount: cny(7) });
    shop.commit([payment]);

    let reasons = [
        HoldReason::Unrecorded,
        HoldReason::Staff,
        HoldReason::Automation(Uid(91)),
        HoldReason::Dispute,
        HoldReason::Withdrawal,
        HoldReason::FirstOrder,
        HoldReason::Shortfall(Uid(92)),
    ];
    step(shop, id, Paid, &reasons.map(|reason| Part::Hold { reason, is_open: false }));
    for source in [
        ShortfallSource::Price,
        ShortfallSource::Reward(Uid(93)),
        ShortfallSource::GiftCard(card.0),
        ShortfallSource::NotNew,
    ] {
        let mark = ShortfallMark { id: Uid(92), source, is_open: false };
        step(shop, id, Paid, &[Part::Shortfall(mark), Part::Accepted { source, minor: 7 }]);
    }
}
