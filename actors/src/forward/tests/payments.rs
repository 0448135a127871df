//! Examples of the commands that need feature level 6.

use agora_domain::{
    Command, Uid,
    order::{Instalment, PaymentMethod, RefundScope},
    payments::{
        AttemptChoices, Comparison, ManualPayout, NewPayment, NewRefund, Payer, PayerAction, PaymentCommand,
        PaymentReport, PaymentScene, ReconciledPeriod, ReconciliationRequest, RefundDestination, RefundReport,
        RefundRequest, ReversalReport, ReversalRequest, ReversalStatus, SignOff,
    },
    time::Timestamp,
};
use serde_json::json;

use super::{AT, DOCUMENT, ORDER, cny};

fn payments() -> impl Iterator<Item = PaymentCommand> {
    use PaymentScene::{App, Balance, Card, H5, Jsapi, Native, Offline, Page};
    let starts = [Jsapi, Native, H5, App, Page, Card, Balance, Offline].map(|scene| {
        Box::new(NewPayment {
            order: ORDER,
            provider: PaymentMethod::Wechat,
            scene,
            payer: Payer { openid: Some("o-1".into()), client_ip: Some("192.0.2.1".into()) },
            return_url: Some("https://shop.example/paid".into()),
            expected_total: Some(cny(900)),
            instalment: Some(Instalment::Deposit),
        })
    });
    let chosen = PaymentCommand::StartWith(
        starts[0].clone(),
        AttemptChoices { huabei_months: Some(3), renew: true, app_id: Some("wx1".into()) },
    );
    let starts = starts.map(PaymentCommand::Start).into_iter().chain([chosen]);
    let actions = [
        PayerAction::Qr { code_url: "weixin://wxpay/1".into() },
        PayerAction::Redirect { url: "https://pay.example/1".into() },
        PayerAction::JsapiParams([("appId".into(), "wx1".into())].into()),
        PayerAction::AppParams([("prepayid".into(), "wx2".into())].into()),
        PayerAction::ClientSecret { client_secret: "secret".into(), publishable_key: "public".into() },
    ];
    let opened = actions.map(|action| PaymentReport::Opened { action: Some(action), provider_ref: Some("P-1".into()) });
    let reports = opened.into_iter().chain([
        PaymentReport::StillOpen,
        PaymentReport::Paid { transaction_id: "T-1".into(), amount: cny(900), paid_ms: AT.time_ms },
        PaymentReport::Failed { reason: "declined".into() },
        PaymentReport::Closed,
        PaymentReport::NotClosed,
        PaymentReport::CallFailed { error: "timed out".into() },
    ]);
    let others = [PaymentCommand::CallNow { payment: DOCUMENT }, PaymentCommand::Close { payment: DOCUMENT }];
    reports.map(|report| PaymentCommand::Report { payment: DOCUMENT, report }).chain(starts).chain(others)
}

fn refunds() -> impl Iterator<Item = RefundRequest> {
    let create = |scope, to| {
        let (reason, expected_amount, by) = ("broken".into(), Some(cny(450)), "clerk".into());
        RefundRequest::Create(Box::new(NewRefund {
            order: ORDER,
            scope,
            to,
            restock: true,
            reason,
            expected_amount,
            by,
        }))
    };
    let reports = [
        RefundReport::Processing { provider_ref: Some("R-1".into()) },
        RefundReport::Succeeded { provider_ref: Some("R-1".into()), at_ms: AT.time_ms },
        RefundReport::Failed { reason: "no funds".into() },
        RefundReport::Abnormal { reason: "card closed".into() },
        RefundReport::CallFailed { error: "timed out".into() },
        RefundReport::Refused { reason: "no funds".into() },
        RefundReport::Unsettled { error: "stored error".into() },
    ];
    let payout = ManualPayout {
        refund_no: Some("N-1".into()),
        method: Some(PaymentMethod::BankTransfer),
        reference: "S-1".into(),
    };
    reports.into_iter().map(|report| RefundRequest::Report { refund_no: "N-1".into(), report }).chain([
        create(RefundScope::Units { lines: vec![(1, 2)], shipping: true }, RefundDestination::Original),
        create(RefundScope::Amount(cny(450)), RefundDestination::Original),
        create(RefundScope::Rest, RefundDestination::Wallet),
        create(RefundScope::Lines { lines: vec![(1, 2, 450)], shipping: true }, RefundDestination::Original),
        create(RefundScope::LinesAndFee { lines: vec![(1, 2, 450)], shipping_minor: 50 }, RefundDestination::GiftCard),
        RefundRequest::Approve { refund: DOCUMENT, by: "manager".into() },
        RefundRequest::Reject { refund: DOCUMENT, by: "manager".into(), reason: "used".into() },
        RefundRequest::Retry { refund: DOCUMENT },
        RefundRequest::Redeliver { refund: DOCUMENT },
        RefundRequest::Confirm { refund: DOCUMENT, payout: Box::new(payout) },
    ])
}

/// Returns a comparison with every class, kind and suggested action. Its parts have no public names,
/// so it is read from JSON.
fn comparison(source: &str) -> Box<Comparison> {
    let money = |amount: i64| json!({"amount": amount, "currency": "CNY"});
    let mismatches = [
        ("STATUS", "PAYMENT", "QUERY_PAYMENT"),
        ("STATUS", "REFUND", "CHECK_REFUND"),
        ("STATUS", "PAYMENT", "COMPARE_EARLIER_DAY"),
        ("MISSING_LOCAL", "PAYMENT", "FIND_ORIGIN"),
        ("MISSING_LOCAL", "REVERSAL", "REVIEW_REVERSAL"),
        ("MISSING_REMOTE", "PAYMENT", "ASK_PROVIDER"),
        ("AMOUNT", "PAYMENT", "SETTLE_AMOUNT"),
        ("DUPLICATE", "PAYMENT", "REFUND_DUPLICATE"),
    ]
    .map(|(class, kind, action)| {
        json!({
            "class": class, "kind": kind, "number": "N-1", "provider_ref": "T-1", "order_no": "O-1",
            "local": money(900), "remote": money(901), "line": 7, "suggested_action": action,
        })
    });
    let totals = |payments: u64| json!({"payments": payments, "paid_minor": 900, "refunds": 1, "refunded_minor": 450});
    let summary = json!({
        "source": source, "compared_at": Timestamp::from_ms(AT.time_ms), "matched": 4, "in_flight": 5,
        "of_other_days": ["N-2"], "deferred": ["N-3"],
        "totals": [{"currency": "CNY", "local": totals(2), "remote": totals(3), "fees_minor": 6}],
    });
    serde_json::from_value(json!({"summary": summary, "mismatches": mismatches, "unlisted": 8})).unwrap()
}

fn reconciliations() -> impl Iterator<Item = ReconciliationRequest> {
    let period = ReconciledPeriod {
        provider: PaymentMethod::Alipay,
        provider_account_id: Some(Uid(5).into()),
        date: Some("2025-11-20".into()),
        from: Timestamp::from_ms(AT.time_ms).unwrap(),
        to: Timestamp::from_ms(AT.time_ms + 1).unwrap(),
    };
    let resolution = SignOff { by: "manager".into(), note: "settled".into() };
    let record =
        |source| ReconciliationRequest::Record { id: DOCUMENT, if_version: Some(2), comparison: comparison(source) };
    ["DOWNLOAD", "UPLOAD", "QUERY"].into_iter().map(record).chain([
        ReconciliationRequest::Start(period),
        ReconciliationRequest::Resolve { id: DOCUMENT, difference: Uid(6), resolution },
    ])
}

pub fn commands() -> impl Iterator<Item = Command> {
    payments()
        .map(Command::Payment)
        .chain(refunds().map(Command::Refund))
        .chain(reconciliations().map(Command::Reconciliation))
}

/// Returns the commands for money that moves at the provider, which need feature level 8.
pub fn reversals() -> impl Iterator<Item = Command> {
    let at_ms = Some(AT.time_ms);
    let reports = ReversalStatus::ALL.map(|status| ReversalReport {
        reason: "fraudulent".into(),
        withdrawn_ms: at_ms,
        returned_ms: at_ms,
        respond_by_ms: at_ms,
        ..ReversalReport::new("D-1", status, Some(cny(450)))
    });
    let note = || SignOff { by: "manager".into(), note: "answered".into() };
    let others = [
        ReversalRequest::Queried { payment: DOCUMENT, scheduled: Timestamp::from_ms(AT.time_ms) },
        ReversalRequest::Review { reversal: DOCUMENT, review: note() },
        ReversalRequest::CheckPayout { refund: DOCUMENT },
    ];
    let requests =
        reports.into_iter().map(|report| ReversalRequest::Report { payment: DOCUMENT, report }).chain(others);
    let mut bookable = comparison("DOWNLOAD");
    let actions = ["BOOK_REFUND", "BOOK_FAILED_REFUND", "BOOK_DISPUTE", "BOOK_CHARGEBACK", "BOOK_WON_DISPUTE"];
    for (mismatch, action) in bookable.mismatches.iter_mut().zip(actions) {
        mismatch.suggested_action = serde_json::from_value(json!(action)).unwrap();
    }
    requests.map(|request| Command::Reversal(Box::new(request))).chain([
        Command::Payment(PaymentCommand::Report { payment: DOCUMENT, report: PaymentReport::Processing }),
        Command::Reconciliation(ReconciliationRequest::Record { id: DOCUMENT, if_version: None, comparison: bookable }),
        Command::Reconciliation(ReconciliationRequest::Book { id: DOCUMENT, difference: Uid(6), resolution: note() }),
    ])
}
