//! PayPal's APIs for orders, captures, refunds, disputes, webhooks and the search of transactions.

use base64::{Engine, engine::general_purpose::STANDARD};
use jiff::{Timestamp, tz::Offset};
use ring::digest;
use serde_json::{Value, json};

use crate::{
    faults::{Forgery, Outage, Quirk, RefundMode, claimed_time_s},
    protocol::{Callback, Form, Protocol, Request, Response, header, response, text},
    records::{DASHBOARD, Movement, Records, Trade, TradeDispute, TradeRefund, TradeStatus, major},
};

pub const CLIENT_ID: &str = "AFakeClientId";
const CLIENT_SECRET: &str = "EFakeClientSecret";
const WEBHOOK_ID: &str = "8FAKEWEBHOOK";
const HOUR_S: i64 = 3_600;
/// Maximum page size. It is tiny, so that small tests need several pages.
const PAGE_MAX: usize = 2;
const MISSING: Issue = (404, "INVALID_RESOURCE_ID");

/// The status and the code of an error.
type Issue = (u16, &'static str);

pub struct Paypal;

impl Protocol for Paypal {
    fn keys(&self) -> Vec<(&'static str, String)> {
        vec![("client_id", CLIENT_ID.into()), ("client_secret", CLIENT_SECRET.into())]
    }

    fn respond(&self, records: &mut Records, request: &Request) -> Response {
        let token = format!("A21-{}", records.now_s() / (9 * HOUR_S));
        let wants_token = request.uri().path() == "/v1/oauth2/token";
        let authorization = if wants_token {
            format!("Basic {}", STANDARD.encode(format!("{CLIENT_ID}:{CLIENT_SECRET}")))
        } else {
            format!("Bearer {token}")
        };

        let request_id = header(request, "paypal-request-id");
        let earlier = records.responses.get(request_id).map(|(_, _, body)| body.clone());
        let outcome = match records.outage {
            Some(Outage::Busy) => Err((429, "RATE_LIMIT_REACHED")),
            Some(Outage::ExpiredCertificate) => Err((401, "AUTHENTICATION_FAILURE")),
            _ if header(request, "authorization") != authorization => Err((401, "AUTHENTICATION_FAILURE")),
            _ if wants_token => Ok(json!({"access_token": token, "token_type": "Bearer", "expires_in": 9 * HOUR_S})),
            _ => earlier.map_or_else(|| route(records, request), Ok),
        };

        let (status, body) = match outcome {
            Ok(body) => (200, body),
            Err((status, issue)) => {
                (status, json!({"name": issue, "message": "Refused", "debug_id": "f1", "details": [{"issue": issue}]}))
            }
        };
        if status == 200 && !request_id.is_empty() {
            records.responses.insert(request_id.into(), (String::new(), status, body.clone()));
            if records.quirks.contains(&Quirk::LosesResponsesToWrites) {
                return response(504, "text/html", "<h1>Gateway Timeout</h1>");
            }
        }
        response(status, "application/json", body.to_string())
    }

    fn payment_callback(&self, records: &Records, trade: &Trade, forgery: Option<Forgery>) -> Callback {
        match capture(trade) {
            Some(capture) => {
                let name = format!("PAYMENT.CAPTURE.{}", text(&capture["status"]));
                event(records, &name, "capture", &capture, forgery)
            }
            None => event(records, "CHECKOUT.ORDER.APPROVED", "checkout-order", &order(records, trade), forgery),
        }
    }

    fn refund_callback(&self, records: &Records, refund: &TradeRefund) -> Option<Callback> {
        Some(event(records, "PAYMENT.CAPTURE.REFUNDED", "refund", &refund_json(records, refund), None))
    }

    fn day_file(&self, records: &Records, date: &str) -> Vec<u8> {
        let rows: Vec<Value> = records.day(date, Offset::UTC).iter().flat_map(transactions).collect();
        json!({"transaction_details": rows}).to_string().into()
    }
}

fn route(records: &mut Records, request: &Request) -> Result<Value, Issue> {
    let form = Form::of(request);
    let body: Value = request.body().parse().unwrap_or_default();
    let path: Vec<&str> = request.uri().path().split('/').skip(1).collect();
    match (request.method().as_str(), path.as_slice()) {
        ("POST", ["v2", "checkout", "orders"]) => create(records, &body),
        ("GET", ["v2", "checkout", "orders", id]) => Ok(order(records, &find(records, id)?)),
        ("POST", ["v2", "checkout", "orders", id, "capture"]) => take_money(records, id),
        ("GET", ["v2", "payments", "captures", id]) => capture(&find(records, id)?).ok_or(MISSING),
        ("POST", ["v2", "payments", "captures", id, "refund"]) => {
            let pay_no = find(records, id)?.pay_no;
            let refund = records.add_refund("REF", &pay_no, text(&body["invoice_id"]), minor(&body["amount"])?);
            Ok(refund_json(records, &refund.ok_or((422, "REFUND_FAILED_INSUFFICIENT_FUNDS"))?))
        }
        (_, ["v1", "customer" | "reporting", ..]) if records.quirks.contains(&Quirk::OnlyPayments) => {
            Err((403, "NOT_AUTHORIZED"))
        }
        ("GET", ["v1", "customer", "disputes"]) => list_disputes(records, &form),
        ("GET", ["v1", "customer", "disputes", id]) => {
            Ok(dispute_json(records, records.disputes.iter().find(|dispute| id.ends_with(&dispute.id)).ok_or(MISSING)?))
        }
        ("GET", ["v1", "reporting", "transactions"]) => search(records, &form).ok_or((400, "INVALID_REQUEST")),
        ("GET", ["v1", "notifications", "webhooks"]) => {
            let listed = records.webhook_url.iter().map(|url| json!({"id": WEBHOOK_ID, "url": url}));
            Ok(json!({"webhooks": Vec::from_iter(listed)}))
        }
        ("POST", ["v1", "notifications", "webhooks"]) if records.quirks.contains(&Quirk::TooManyWebhooks) => {
            Err((400, "WEBHOOK_NUMBER_LIMIT_EXCEEDED"))
        }
        ("POST", ["v1", "notifications", "webhooks"]) if records.quirks.contains(&Quirk::WebhookCreatedMeanwhile) => {
            records.webhook_url = Some(text(&body["url"]).into());
            subscribe(records, &body["event_types"]).and(Err((400, "WEBHOOK_URL_ALREADY_EXISTS")))
        }
        ("POST", ["v1", "notifications", "webhooks"]) => match records.webhook_url.replace(text(&body["url"]).into()) {
            Some(earlier) if body["url"] == earlier => Err((400, "WEBHOOK_URL_ALREADY_EXISTS")),
            _ => subscribe(records, &body["event_types"]),
        },
        ("GET", ["v1", "notifications", "webhooks", WEBHOOK_ID]) => Ok(webhook(records)),
        ("PATCH", ["v1", "notifications", "webhooks", WEBHOOK_ID]) if body[0]["path"] == "/event_types" => {
            subscribe(records, &body[0]["value"])
        }
        ("POST", ["v1", "notifications", "verify-webhook-signature"]) => {
            let sent = request.body().split_once("\"webhook_event\":").and_then(|(_, rest)| rest.strip_suffix('}'));
            let expected = sign(text(&body["transmission_time"]), text(&body["webhook_id"]), sent.unwrap_or_default());
            Ok(json!({"verification_status": if body["transmission_sig"] == expected { "SUCCESS" } else { "FAILURE" }}))
        }
        _ => Err(MISSING),
    }
}

fn subscribe(records: &mut Records, events: &Value) -> Result<Value, Issue> {
    let events = events.as_array().ok_or((400, "VALIDATION_ERROR"))?;
    records.webhook_events = events.iter().map(|event| text(&event["name"]).to_owned()).collect();
    Ok(webhook(records))
}

fn webhook(records: &Records) -> Value {
    let events = Value::from_iter(records.webhook_events.iter().map(|name| json!({"name": name})));
    json!({"id": WEBHOOK_ID, "url": records.webhook_url, "event_types": events})
}

fn list_disputes(records: &Records, form: &Form) -> Result<Value, Issue> {
    let after = form.get("update_time_after");
    let oldest_s = records.now_s() - 180 * 24 * HOUR_S;
    let after_s = after.parse().map_or(oldest_s, Timestamp::as_second);
    if after_s < oldest_s {
        return Err((400, "INVALID_DATE_RANGE"));
    }

    let capture = form.0.get("disputed_transaction_id");
    let is_listed = |one: &&TradeDispute| capture.map_or(changed_s(one) >= after_s, |id| one.id == *id);
    let listed = records.disputes.iter().filter(is_listed);
    let listed = Vec::from_iter(listed.map(|one| json!({"dispute_id": format!("PP-D-{}", one.id)})));

    let page: usize = form.get("next_page_token").parse().unwrap_or(0);
    let next = format!("{}/v1/customer/disputes?update_time_after={after}&next_page_token={}", records.url, page + 1);
    let links = (listed.len() > (page + 1) * PAGE_MAX).then(|| [json!({"rel": "next", "href": next})]);
    Ok(json!({"items": listed.chunks(PAGE_MAX).nth(page).unwrap_or_default(), "links": links}))
}

fn changed_s(dispute: &TradeDispute) -> i64 {
    dispute.moved.last().map_or(dispute.at_s, |(at_s, _)| *at_s)
}

fn create(records: &mut Records, body: &Value) -> Result<Value, Issue> {
    let unit = &body["purchase_units"][0];
    let address = unit["shipping"].get("address");
    if address.is_some_and(|address| address["postal_code"].is_null()) {
        return Err((422, "POSTAL_CODE_REQUIRED"));
    }
    if records.trades.contains_key(text(&unit["invoice_id"])) {
        return Err((422, "DUPLICATE_INVOICE_ID"));
    }

    let trade = Trade {
        pay_no: text(&unit["invoice_id"]).into(),
        amount_minor: minor(&unit["amount"])?,
        currency: text(&unit["amount"]["currency_code"]).into(),
        address: address.cloned(),
        notify_url: records.webhook_url.clone(),
        ..Trade::default()
    };
    let trade = records.open("CAP", trade);
    Ok(order(records, &trade))
}

fn take_money(records: &mut Records, id: &str) -> Result<Value, Issue> {
    let mut trade = find(records, id)?;
    if capture(&trade).is_some() {
        return Err((422, "ORDER_ALREADY_CAPTURED"));
    }
    if !trade.is_approved {
        return Err((422, "ORDER_NOT_APPROVED"));
    }
    if records.quirks.contains(&Quirk::DeclinesCaptures) {
        return Err((422, "INSTRUMENT_DECLINED"));
    }

    trade.paid_s = records.now_s();
    trade.is_debiting = records.quirks.contains(&Quirk::ReviewsCaptures);
    if !trade.is_debiting {
        trade.status = TradeStatus::Paid;
    }
    records.trades.insert(trade.pay_no.clone(), trade.clone());
    Ok(order(records, &trade))
}

/// Finds a trade by the id of its order or capture. An order without a capture is discarded after some hours.
fn find(records: &Records, id: &str) -> Result<Trade, Issue> {
    let id = id.replace("ORD", "CAP");
    let trade = records.trades.values().find(|trade| trade.transaction_id == id);
    trade.filter(|one| records.now_s() < one.opened_s + 3 * HOUR_S || capture(one).is_some()).cloned().ok_or(MISSING)
}

/// Returns hundredths, whatever the currency.
fn minor(amount: &Value) -> Result<i64, Issue> {
    let value = text(&amount["value"]);
    let (whole, fraction) = value.split_once('.').unwrap_or((value, ""));
    if !fraction.is_empty() && ["HUF", "JPY", "TWD"].contains(&text(&amount["currency_code"])) {
        return Err((422, "DECIMALS_NOT_SUPPORTED"));
    }
    format!("{whole}{fraction:0<2}").parse().ok().filter(|minor| *minor > 0).ok_or((422, "CANNOT_BE_ZERO_OR_NEGATIVE"))
}

fn amount(trade: &Trade, minor: i64) -> Value {
    json!({"currency_code": trade.currency, "value": major(minor)})
}

fn time(at_s: i64) -> String {
    Timestamp::from_second(at_s).expect("a time").to_string()
}

fn order(records: &Records, trade: &Trade) -> Value {
    let mut status = if trade.is_approved { "APPROVED" } else { "PAYER_ACTION_REQUIRED" };
    let mut unit =
        json!({"amount": amount(trade, trade.amount_minor), "custom_id": trade.pay_no, "invoice_id": trade.pay_no});
    if let Some(capture) = capture(trade) {
        let refunds = records.refunds.iter().filter(|refund| refund.pay_no == trade.pay_no);
        let refunds = Vec::from_iter(refunds.map(|refund| refund_json(records, refund)));
        unit["payments"] = json!({"captures": [capture], "refunds": refunds});
        status = "COMPLETED";
    }

    json!({
        "id": trade.transaction_id.replace("CAP", "ORD"),
        "status": status,
        "purchase_units": [unit],
        "links": [{"rel": "payer-action", "href": format!("{}/fake/cashier?{}", records.url, trade.pay_no)}],
    })
}

fn capture(trade: &Trade) -> Option<Value> {
    let status = match trade.status {
        TradeStatus::Paid => "COMPLETED",
        _ if trade.is_debiting => "PENDING",
        _ if trade.is_approved && trade.paid_s > 0 => "DECLINED",
        _ => return None,
    };
    Some(json!({
        "id": trade.transaction_id,
        "status": status,
        "amount": amount(trade, trade.amount_minor),
        "custom_id": trade.pay_no,
        "invoice_id": trade.pay_no,
        "create_time": time(trade.paid_s),
    }))
}

fn invoice_id(refund: &TradeRefund) -> &str {
    if refund.refund_no.starts_with(DASHBOARD) { &refund.pay_no } else { &refund.refund_no }
}

fn refund_json(records: &Records, refund: &TradeRefund) -> Value {
    let trade = &records.trades[&refund.pay_no];
    let status = match refund.result {
        RefundMode::Succeed => "COMPLETED",
        RefundMode::Pend | RefundMode::Abnormal => "PENDING",
        RefundMode::Refuse => "FAILED",
    };
    json!({
        "id": refund.id,
        "status": status,
        "amount": amount(trade, refund.amount_minor),
        "invoice_id": invoice_id(refund),
        "custom_id": trade.pay_no,
        "create_time": time(refund.at_s),
        "links": [{"rel": "up", "href": format!("{}/v2/payments/captures/{}", records.url, trade.transaction_id)}],
    })
}

/// Tests name the status as at Stripe. With `charge_refunded`, a refund pays the buyer.
fn dispute_json(records: &Records, dispute: &TradeDispute) -> Value {
    let trade = &records.trades[&dispute.pay_no];
    let mut json = json!({
        "dispute_id": format!("PP-D-{}", dispute.id),
        "status": "WAITING_FOR_SELLER_RESPONSE",
        "reason": "MERCHANDISE_OR_SERVICE_NOT_RECEIVED",
        "dispute_amount": amount(trade, dispute.amount_minor),
        "dispute_life_cycle_stage": if dispute.moved.is_empty() { "INQUIRY" } else { "CHARGEBACK" },
        "disputed_transactions": [{"seller_transaction_id": trade.transaction_id}],
        "create_time": time(dispute.at_s),
        "update_time": time(changed_s(dispute)),
        "seller_response_due_date": time(dispute.at_s + 240 * HOUR_S),
    });

    let code = match dispute.status.as_str() {
        "won" => "RESOLVED_WITH_PAYOUT",
        "warning_closed" => "CANCELED_BY_BUYER",
        "lost" | "charge_refunded" => "RESOLVED_BUYER_FAVOUR",
        _ => return json,
    };
    json["status"] = json!("RESOLVED");
    json["dispute_outcome"] = json!({"outcome_code": code, "amount_refunded": amount(trade, dispute.amount_minor)});
    json
}

pub fn dispute_event(records: &Records, dispute: &TradeDispute) -> Callback {
    event(records, "CUSTOMER.DISPUTE.UPDATED", "dispute", &dispute_json(records, dispute), None)
}

fn search(records: &Records, form: &Form) -> Option<Value> {
    let second = |name: &str| form.get(name).parse().ok().map(Timestamp::as_second);
    let listed_s = records.now_s() - if records.quirks.contains(&Quirk::SlowReports) { 3 * HOUR_S } else { 0 };
    let period = second("start_date")?..=second("end_date")?.min(listed_s);
    let rows = records.movements().filter(|row| period.contains(&row.at_s));
    let rows: Vec<Value> = rows.flat_map(|row| transactions(&row)).collect();

    let page: usize = form.get("page").parse().ok()?;
    Some(json!({
        "transaction_details": rows.chunks(PAGE_MAX).nth(page.checked_sub(1)?).unwrap_or_default(),
        "total_pages": rows.len().div_ceil(PAGE_MAX),
        "last_refreshed_datetime": time(listed_s).replace('Z', "+0000"),
    }))
}

fn transactions(row: &Movement<'_>) -> Vec<Value> {
    let Movement { trade, amount_minor, .. } = *row;
    let entry = |code: &str, id: &str, gross_minor: i64, fee_minor: i64| {
        json!({"transaction_info": {
            "transaction_id": id,
            "paypal_reference_id": trade.transaction_id,
            "transaction_event_code": code,
            "transaction_status": "S",
            "transaction_initiation_date": time(row.at_s).replace('Z', "+0000"),
            "transaction_amount": amount(trade, gross_minor),
            "fee_amount": amount(trade, -fee_minor),
            "custom_field": trade.pay_no,
            "invoice_id": row.refund.map_or(trade.pay_no.as_str(), invoice_id),
        }})
    };

    match (row.refund, row.dispute) {
        (Some(refund), _) => vec![entry("T1107", &refund.id, amount_minor, row.fee_minor())],
        (_, Some(_)) if amount_minor > 0 => vec![entry("T1111", "HOLD", amount_minor, 0)],
        (_, Some(dispute)) => {
            let lost_minor = dispute.moved.iter().map(|(_, minor)| minor).sum();
            let mut all = vec![entry("T1110", "HOLD", amount_minor, 0), entry("T0106", "FEE", -row.fee_minor(), 0)];
            all.extend((dispute.status == "lost").then(|| entry("T1201", &format!("CB{}", dispute.id), lost_minor, 0)));
            all
        }
        _ => vec![entry("T0006", &trade.transaction_id, amount_minor, row.fee_minor())],
    }
}

/// A hash stands for the signature, which only this server checks.
fn sign(sent_at: &str, webhook_id: &str, body: &str) -> String {
    STANDARD.encode(digest::digest(&digest::SHA256, format!("{sent_at}|{webhook_id}|{body}").as_bytes()))
}

fn event(records: &Records, name: &str, kind: &str, resource: &Value, forgery: Option<Forgery>) -> Callback {
    let event = json!({"event_type": name, "resource_type": kind, "resource": resource});
    let body = format!("{event:#}");
    let sent_at = time(claimed_time_s(records.now_s(), 72 * HOUR_S, forgery));
    let signature = sign(&sent_at, WEBHOOK_ID, &body);
    let signature = match forgery {
        Some(Forgery::MissingSignature) => None,
        Some(Forgery::UnknownKey | Forgery::OtherMerchant) => Some(sign(&sent_at, "OTHER", &body)),
        Some(Forgery::Probe | Forgery::BadTag | Forgery::BadAssociatedData) => Some(signature[..20].to_owned()),
        _ => Some(signature),
    };

    let mut headers = vec![
        ("paypal-auth-algo", "SHA256withRSA".to_owned()),
        ("paypal-cert-url", format!("{}/v1/notifications/certs/CERT-1", records.url)),
        ("paypal-transmission-id", format!("tx-{}", records.requests)),
        ("paypal-transmission-time", sent_at),
    ];
    headers.extend(signature.map(|signature| ("paypal-transmission-sig", signature)));
    let sent = if forgery == Some(Forgery::Reserialised) { event.to_string() } else { body };
    Callback::new("application/json", headers, sent)
}
