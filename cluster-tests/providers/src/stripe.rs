//! Stripe's API for PaymentIntents, Checkout Sessions, refunds, disputes and balance transactions.

use jiff::tz::Offset;
use ring::hmac;
use serde_json::{Value, json};

use crate::{
    faults::{Forgery, Outage, Quirk, RefundMode, claimed_time_s},
    keys::hex,
    protocol::{Callback, Form, Protocol, Request, Response, header, response},
    records::{DASHBOARD, Movement, Records, Trade, TradeDispute, TradeRefund, TradeStatus, local_time, major},
};

/// A restricted key that may only read.
const READING_KEY: &str = "rk_test_reading";
const SECRET_KEY: &str = "sk_test_fake";
const WEBHOOK_SECRET: &str = "whsec_fake";
/// Maximum page size. It is tiny, so that small tests need several pages.
const PAGE_MAX: usize = 2;
const AMOUNT_MINOR_MIN: i64 = 50;
const CHECKOUT: &str = "checkout";
const MISSING: (u16, &str) = (404, "resource_missing");

/// A body, or the status and code of an error.
type Outcome = Result<Value, (u16, &'static str)>;

pub struct Stripe;

impl Protocol for Stripe {
    fn keys(&self) -> Vec<(&'static str, String)> {
        vec![
            ("publishable_key", "pk_test_fake".into()),
            ("secret_key", SECRET_KEY.into()),
            ("webhook_secret", WEBHOOK_SECRET.into()),
        ]
    }

    fn respond(&self, records: &mut Records, request: &Request) -> Response {
        let error = |(status, code): (u16, &str)| {
            (
                status,
                json!({"error": {"type": "invalid_request_error", "code": code, "message": code.replace('_', " ")}}),
            )
        };
        let key = header(request, "authorization").trim_start_matches("Bearer ");
        // Idempotency keys are forgotten after a day.
        let day = records.clock_offset_ms / 86_400_000;
        let idempotency_key = request.headers().get("idempotency-key").map(|key| format!("{day} {key:?}"));
        let mut is_replayed = false;
        let (status, body) = match idempotency_key.as_ref().and_then(|key| records.responses.get(key)) {
            _ if key == READING_KEY && request.method() != "GET" => error((403, "more_permissions_required")),
            // Stripe repeats a part of a wrong key in its message.
            _ if key != SECRET_KEY && key != READING_KEY => {
                (401, json!({"error": {"message": format!("invalid key {key}")}}))
            }
            _ if records.outage == Some(Outage::ExpiredCertificate) => error((401, "api_key_expired")),
            _ if records.outage == Some(Outage::Busy) => error((429, "rate_limit")),
            Some((earlier, status, body)) if earlier == request.body() => {
                is_replayed = true;
                (*status, body.clone())
            }
            Some(_) => (400, json!({"error": {"type": "idempotency_error", "message": "other parameters"}})),
            None => {
                let (status, body) = match records.outage.filter(|_| idempotency_key.is_some()) {
                    Some(outage @ (Outage::StoredError | Outage::StoredErrorAfterEffect)) => {
                        if outage == Outage::StoredErrorAfterEffect {
                            route(records, request).expect("a valid request");
                        }
                        (500, json!({"error": {"type": "api_error", "message": "An unknown error occurred"}}))
                    }
                    _ => route(records, request).map_or_else(error, |body| (200, body)),
                };
                records
                    .responses
                    .extend(idempotency_key.map(|key| (key, (request.body().clone(), status, body.clone()))));
                (status, body)
            }
        };
        let mut response = response(status, "application/json", body.to_string());
        response.headers_mut().insert("request-id", format!("req_{}", records.requests).parse().expect("ASCII"));
        if is_replayed {
            response.headers_mut().insert("idempotent-replayed", "true".parse().expect("ASCII"));
        }
        response
    }

    fn payment_callback(&self, records: &Records, trade: &Trade, forgery: Option<Forgery>) -> Callback {
        let (kind, at_s) = match trade.status {
            TradeStatus::Paid => ("payment_intent.succeeded", trade.paid_s),
            _ if trade.is_debiting => ("payment_intent.processing", records.now_s()),
            _ => ("payment_intent.payment_failed", records.now_s()),
        };
        event(records, kind, at_s, &intent(trade), forgery)
    }

    fn refund_callback(&self, records: &Records, refund: &TradeRefund) -> Option<Callback> {
        Some(event(records, "refund.updated", records.now_s(), &refund_json(records, refund), None))
    }

    fn day_file(&self, records: &Records, date: &str) -> Vec<u8> {
        let mut file = "balance_transaction_id,created_utc,currency,gross,fee,net,reporting_category,source_id,\
            payment_intent_id,payment_metadata[pay_no],refund_metadata[refund_no],\
            customer_facing_amount,customer_facing_currency\n"
            .to_owned();
        for row in records.day(date, Offset::UTC) {
            let [gross, fee, net] = [row.amount_minor, row.fee_minor(), row.amount_minor - row.fee_minor()].map(major);
            let category = category(&row);
            let pay_no = if category == "charge" { row.trade.pay_no.as_str() } else { "" };
            let refund_no = row.refund.and_then(metadata_number).unwrap_or_default();
            let (source, time, currency) =
                (source_id(&row), local_time(row.at_s, Offset::UTC), row.trade.currency.to_lowercase());
            file += &format!(
                "{},{time},{currency},{gross},{fee},{net},{category},{source},{},{pay_no},{refund_no},\
                 {gross},{currency}\n",
                transaction_id(&row),
                row.trade.transaction_id
            );
        }
        file.into()
    }
}

fn route(records: &mut Records, request: &Request) -> Outcome {
    let form = Form::of(request);
    let expands = |field| form.0.iter().any(|(name, value)| name.starts_with("expand[") && value == field);
    let is_listed = |item: &Value| {
        form.0.get("payment_intent").is_none_or(|id| item["payment_intent"] == *id)
            && item["created"].as_i64() >= form.get("created[gte]").parse().ok()
    };
    let path: Vec<&str> = request.uri().path().split('/').skip(2).collect();
    match (request.method().as_str(), path.as_slice()) {
        ("POST", ["payment_intents"]) => {
            let fields = ["metadata[pay_no]", "amount", "currency"];
            Ok(intent(&create(records, "", fields.map(|name| form.get(name)))?))
        }
        ("GET", ["payment_intents", id]) => {
            let trade = find(records, id)?;
            let mut found = intent(&trade);
            if trade.status == TradeStatus::Paid && expands("latest_charge") {
                found["latest_charge"] = charge(&trade);
                found["latest_charge"]["amount_refunded"] = json!(records.refunded_minor(&trade.pay_no));
                found["latest_charge"]["disputed"] = json!(records.dispute(&trade.pay_no).is_some());
            }
            Ok(found)
        }
        ("POST", ["payment_intents", id, "cancel"]) => Ok(intent(&close(records, id, "")?)),
        ("POST", ["checkout", "sessions"]) => {
            let required =
                ["mode", "success_url", "line_items[0][quantity]", "line_items[0][price_data][product_data][name]"];
            if required.iter().any(|name| form.get(name).is_empty()) {
                return Err((400, "parameter_missing"));
            }
            let fields = [
                "payment_intent_data[metadata][pay_no]",
                "line_items[0][price_data][unit_amount]",
                "line_items[0][price_data][currency]",
            ];
            let trade = create(records, CHECKOUT, fields.map(|name| form.get(name)))?;
            Ok(session(records, &trade))
        }
        ("GET", ["checkout", "sessions", id]) => Ok(session(records, &find(records, id)?)),
        ("POST", ["checkout", "sessions", id, "expire"]) => {
            let trade = close(records, id, CHECKOUT)?;
            Ok(session(records, &trade))
        }
        ("POST", ["refunds"]) => {
            let (trade, amount_minor) =
                (find(records, form.get("payment_intent"))?, form.get("amount").parse().unwrap_or(0));
            check_digits(amount_minor, &trade.currency)?;
            let refund = records.add_refund("re_", &trade.pay_no, form.get("metadata[refund_no]"), amount_minor);
            Ok(refund_json(records, &refund.ok_or((400, "balance_insufficient"))?))
        }
        ("GET", ["refunds"]) => {
            let all = records.refunds.iter().rev().map(|refund| refund_json(records, refund));
            Ok(page(request, all.filter(is_listed)))
        }
        ("GET", ["disputes"]) => Ok(page(
            request,
            records.disputes.iter().rev().map(|dispute| dispute_json(records, dispute)).filter(is_listed),
        )),
        ("GET", ["webhook_endpoints"]) => {
            let url = records.webhook_url.as_ref().ok_or((403, "more_permissions_required"))?;
            let status = if records.quirks.contains(&Quirk::DisabledWebhook) { "disabled" } else { "enabled" };
            let endpoint =
                json!({"id": "we_1", "url": url, "status": status, "enabled_events": records.webhook_events});
            Ok(page(request, [endpoint].into_iter()))
        }
        ("GET", ["balance_transactions"]) => {
            let period =
                form.get("created[gte]").parse().unwrap_or(0)..form.get("created[lt]").parse().unwrap_or(i64::MAX);
            let rows = records.movements().filter(|row| period.contains(&row.at_s));
            Ok(page(request, rows.map(|row| balance_transaction(records, &row, expands("data.source")))))
        }
        _ => Err(MISSING),
    }
}

fn create(
    records: &mut Records,
    scene: &str,
    [pay_no, amount, currency]: [&str; 3],
) -> Result<Trade, (u16, &'static str)> {
    let amount_minor =
        amount.parse().ok().filter(|minor| *minor >= AMOUNT_MINOR_MIN).ok_or((400, "amount_too_small"))?;
    check_digits(amount_minor, &currency.to_uppercase())?;
    // Stripe would create a second payment. Here the missing idempotency key becomes visible.
    if records.trades.contains_key(pay_no) {
        return Err((500, "payment_created_twice"));
    }
    let trade = Trade {
        pay_no: pay_no.into(),
        amount_minor,
        currency: currency.to_uppercase(),
        scene: scene.into(),
        ..Trade::default()
    };
    Ok(records.open("pi_", trade))
}

fn has_three_decimals(currency: &str) -> bool {
    ["BHD", "JOD", "KWD", "OMR", "TND"].contains(&currency)
}

/// The third decimal of an amount must be 0.
fn check_digits(amount_minor: i64, currency: &str) -> Result<(), (u16, &'static str)> {
    if has_three_decimals(currency) && amount_minor % 10 != 0 {
        Err((400, "parameter_invalid_integer"))
    } else {
        Ok(())
    }
}

/// Finds a trade by the id of its intent or session, which differ in their prefix.
fn find(records: &Records, id: &str) -> Result<Trade, (u16, &'static str)> {
    let id = id.replace("cs_", "pi_");
    records.trades.values().find(|trade| trade.transaction_id == id).cloned().ok_or(MISSING)
}

fn close(records: &mut Records, id: &str, scene: &str) -> Result<Trade, (u16, &'static str)> {
    let trade = find(records, id)?;
    if trade.scene != scene || trade.is_debiting || records.close(&trade.pay_no) != Some(TradeStatus::Open) {
        return Err((400, "payment_intent_unexpected_state"));
    }
    find(records, id)
}

fn page(request: &Request, mut items: impl Iterator<Item = Value>) -> Value {
    if let Some(after) = Form::of(request).0.get("starting_after") {
        items.find(|item| item["id"] == *after);
    }
    let data: Vec<Value> = items.by_ref().take(PAGE_MAX).collect();
    json!({"object": "list", "url": request.uri().path(), "data": data, "has_more": items.next().is_some()})
}

fn intent(trade: &Trade) -> Value {
    let (status, charge) = match trade.status {
        TradeStatus::Open if trade.is_debiting => ("processing", None),
        TradeStatus::Open => ("requires_payment_method", None),
        TradeStatus::Paid => ("succeeded", Some(charge_id(trade))),
        TradeStatus::Closed => ("canceled", None),
    };
    json!({
        "id": trade.transaction_id,
        "object": "payment_intent",
        "status": status,
        "amount": trade.amount_minor,
        "amount_received": if charge.is_some() { trade.amount_minor } else { 0 },
        "currency": trade.currency.to_lowercase(),
        "client_secret": format!("{}_secret_fake", trade.transaction_id),
        "latest_charge": charge,
        "metadata": {"pay_no": trade.pay_no},
    })
}

fn session(records: &Records, trade: &Trade) -> Value {
    let (status, intent) = match trade.status {
        TradeStatus::Open if trade.is_debiting => ("complete", Some(&trade.transaction_id)),
        TradeStatus::Open => ("open", None),
        TradeStatus::Paid => ("complete", Some(&trade.transaction_id)),
        TradeStatus::Closed => ("expired", None),
    };
    json!({
        "id": trade.transaction_id.replace("pi_", "cs_"),
        "object": "checkout.session",
        "status": status,
        "payment_intent": intent,
        "url": format!("{}/fake/cashier?{}", records.url, trade.pay_no),
    })
}

fn charge_id(trade: &Trade) -> String {
    trade.transaction_id.replace("pi_", "ch_")
}

fn source_id(row: &Movement) -> String {
    let id = row.refund.map(|refund| &refund.id).or(row.dispute.map(|dispute| &dispute.id));
    id.cloned().unwrap_or_else(|| charge_id(row.trade))
}

fn transaction_id(row: &Movement) -> String {
    format!("txn_{}_{}", category(row), source_id(row))
}

fn category(row: &Movement) -> &'static str {
    match (row.refund, row.dispute) {
        (Some(_), _) => "refund",
        (_, Some(_)) if row.amount_minor < 0 => "dispute",
        (_, Some(_)) => "dispute_reversal",
        _ => "charge",
    }
}

fn metadata_number(refund: &TradeRefund) -> Option<&str> {
    Some(refund.refund_no.as_str()).filter(|number| !number.starts_with(DASHBOARD))
}

fn dispute_json(records: &Records, dispute: &TradeDispute) -> Value {
    let trade = &records.trades[&dispute.pay_no];
    let moved = dispute.moved.iter().map(|&(at_s, amount_minor)| {
        let fee = Movement { trade, refund: None, dispute: Some(dispute), at_s, amount_minor }.fee_minor();
        json!({"amount": amount_minor, "fee": fee, "currency": trade.currency.to_lowercase(), "created": at_s})
    });
    json!({
        "id": dispute.id,
        "object": "dispute",
        "status": dispute.status,
        "reason": "fraudulent",
        "amount": dispute.amount_minor,
        "currency": trade.currency.to_lowercase(),
        "created": dispute.at_s,
        "charge": charge_id(trade),
        "payment_intent": trade.transaction_id,
        "evidence_details": {"due_by": dispute.at_s + 7 * 86_400},
        "balance_transactions": moved.collect::<Vec<_>>(),
        "metadata": {},
    })
}

/// The charge has the sum of its refunds, but no list of them.
pub fn charge_refunded_event(records: &Records, trade: &Trade) -> Callback {
    let mut refunded = charge(trade);
    refunded["amount_refunded"] = json!(records.refunded_minor(&trade.pay_no));
    event(records, "charge.refunded", records.now_s(), &refunded, None)
}

pub fn dispute_event(records: &Records, dispute: &TradeDispute, is_new: bool) -> Callback {
    let kind = match dispute.status.as_str() {
        _ if is_new => "charge.dispute.created",
        "won" | "lost" | "warning_closed" => "charge.dispute.closed",
        _ => "charge.dispute.updated",
    };
    event(records, kind, records.now_s(), &dispute_json(records, dispute), None)
}

fn charge(trade: &Trade) -> Value {
    json!({
        "id": charge_id(trade),
        "object": "charge",
        "amount": trade.amount_minor,
        "currency": trade.currency.to_lowercase(),
        "created": trade.paid_s,
        "payment_intent": trade.transaction_id,
        "metadata": {"pay_no": trade.pay_no},
    })
}

fn refund_json(records: &Records, refund: &TradeRefund) -> Value {
    let trade = &records.trades[&refund.pay_no];
    let (status, failure_reason) = match refund.result {
        RefundMode::Succeed => ("succeeded", None),
        RefundMode::Pend | RefundMode::Abnormal => ("pending", None),
        RefundMode::Refuse => ("failed", Some("expired_or_canceled_card")),
    };
    json!({
        "id": refund.id,
        "object": "refund",
        "status": status,
        "failure_reason": failure_reason,
        "amount": refund.amount_minor,
        "currency": trade.currency.to_lowercase(),
        "created": refund.at_s,
        "payment_intent": trade.transaction_id,
        "metadata": metadata_number(refund).map_or(json!({}), |number| json!({"refund_no": number})),
    })
}

fn balance_transaction(records: &Records, row: &Movement, expands_source: bool) -> Value {
    let source = row.refund.map(|refund| refund_json(records, refund));
    let source =
        source.or(row.dispute.map(|dispute| dispute_json(records, dispute))).unwrap_or_else(|| charge(row.trade));
    json!({
        "id": transaction_id(row),
        "object": "balance_transaction",
        "created": row.at_s,
        "currency": row.trade.currency.to_lowercase(),
        "amount": row.amount_minor,
        "fee": row.fee_minor(),
        "net": row.amount_minor - row.fee_minor(),
        "reporting_category": category(row),
        "source": if expands_source { &source } else { &source["id"] },
    })
}

fn event(records: &Records, kind: &str, at_s: i64, object: &Value, forgery: Option<Forgery>) -> Callback {
    let mut event = json!({
        "id": format!("evt_{:08x}", crc32fast::hash(object.to_string().as_bytes())),
        "object": "event",
        "type": kind,
        "created": at_s,
        "livemode": false,
        "data": {"object": object},
    });
    if forgery == Some(Forgery::OtherMerchant) {
        event["account"] = json!("acct_other");
    }
    let (body, t) = (format!("{event:#}"), claimed_time_s(records.now_s(), 300, forgery));
    let [signature, other] = [WEBHOOK_SECRET, "whsec_other"].map(|secret| {
        hex(hmac::sign(&hmac::Key::new(hmac::HMAC_SHA256, secret.as_bytes()), format!("{t}.{body}").as_bytes())
            .as_ref())
    });
    let signatures = match forgery {
        _ if records.outage == Some(Outage::BadSignature) => Some(format!("v1={other}")),
        Some(Forgery::MissingSignature) => None,
        Some(Forgery::UnknownKey) => Some(format!("v1={other}")),
        Some(Forgery::Probe) => Some(format!("v1=WECHATPAY/SIGNTEST/{signature}")),
        Some(Forgery::BadTag) => Some(format!("v1={}", &signature[..32])),
        Some(Forgery::BadAssociatedData) => Some(format!("v0={signature}")),
        // While a secret is being replaced, there is a signature for each.
        _ => Some(format!("v1={other},v1={signature}")),
    };
    let headers = signatures.iter().map(|signatures| ("stripe-signature", format!("t={t},{signatures}"))).collect();
    Callback::new(
        "application/json",
        headers,
        if forgery == Some(Forgery::Reserialised) { event.to_string() } else { body },
    )
}
