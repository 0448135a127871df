//! The JSON of PayPal's orders, captures, refunds and events, and its meaning for the shop.

use agora_domain::{
    Currency, Money,
    address::Address,
    payments::{PaymentReport, Refund, RefundReport, ReversalReport, ReversalStatus},
};
use jiff::Timestamp;
use rust_decimal::Decimal;
use serde_json::{Value, json};

use crate::{callback::ProviderNotice, provider::ProviderPayment};

pub fn text(value: &Value) -> &str {
    value.as_str().unwrap_or_default()
}

pub fn items(value: &Value) -> &[Value] {
    value.as_array().map(Vec::as_slice).unwrap_or_default()
}

pub fn time_ms(value: &Value) -> Option<i64> {
    text(value).parse().ok().map(Timestamp::as_millisecond)
}

pub fn link<'a>(object: &'a Value, relation: &str) -> Option<&'a str> {
    items(&object["links"]).iter().find(|link| link["rel"] == relation)?["href"].as_str()
}

/// Ignores the sign, which a reversal can have.
pub fn money(amount: &Value) -> Option<Money> {
    let currency: Currency = text(&amount["currency_code"]).parse().ok()?;
    let major = Decimal::from_str_exact(text(&amount["value"])).ok()?.abs();
    let minor = major.checked_mul(Decimal::from(10_i64.pow(currency.exponent())))?;
    i64::try_from(minor).ok().filter(|_| minor.is_integer()).map(|minor| Money::new(minor, currency))
}

/// A whole amount has no decimals, which PayPal refuses for forints and Taiwan dollars.
pub fn amount_json(amount: Money) -> Value {
    let major = amount.major();
    let value = if major.is_integer() { major.normalize() } else { major };
    json!({"currency_code": amount.currency.as_str(), "value": value.to_string()})
}

/// The order has no items, whose sum PayPal would compare with the amount. Its invoice id is that of the
/// attempt, because PayPal takes each only once.
pub fn new_order(payment: &ProviderPayment, address: Option<&Address>, return_url: &str) -> Value {
    let mut unit = json!({
        "amount": amount_json(payment.amount),
        "custom_id": payment.pay_no,
        "invoice_id": payment.pay_no,
        "description": format!("#{}", payment.shown_no),
    });
    if let Some(address) = address {
        let state = address.region.as_deref().and_then(|region| region.rsplit('-').next());
        // PayPal has no field for a company, and takes 300 characters in a line.
        let line2 = format!("{:.300}", format!("{} {}", address.line2, address.company).trim());
        let parts = [
            ("address_line_1", address.line1.as_str()),
            ("address_line_2", line2.as_str()),
            ("admin_area_2", address.city.as_str()),
            ("admin_area_1", state.unwrap_or_default()),
            ("postal_code", address.postal_code.as_str()),
            ("country_code", address.country.as_str()),
        ];
        let given: Value = parts.into_iter().filter(|(_, part)| !part.is_empty()).collect();
        unit["shipping"] = json!({"name": {"full_name": address.name}, "address": given});
    }

    let context = json!({
        "user_action": "PAY_NOW",
        "payment_method_preference": "IMMEDIATE_PAYMENT_REQUIRED",
        "shipping_preference": if address.is_some() { "SET_PROVIDED_ADDRESS" } else { "NO_SHIPPING" },
        "return_url": return_url,
        "cancel_url": return_url,
    });
    json!({"intent": "CAPTURE", "purchase_units": [unit], "payment_source": {"paypal": {"experience_context": context}}})
}

/// Returns an order's `captures` or `refunds`.
pub fn transfers<'a>(order: &'a Value, kind: &str) -> &'a [Value] {
    items(&order["purchase_units"][0]["payments"][kind])
}

/// An order is `COMPLETED` also if its capture is pending or declined. Null is one that PayPal has discarded.
pub fn order_report(order: &Value) -> Option<PaymentReport> {
    match transfers(order, "captures").last() {
        Some(capture) => capture_report(capture),
        None if order.is_null() || order["status"] == "VOIDED" => Some(PaymentReport::Closed),
        None => (order["status"] != "COMPLETED").then_some(PaymentReport::StillOpen),
    }
}

pub fn capture_report(capture: &Value) -> Option<PaymentReport> {
    Some(match text(&capture["status"]) {
        "PENDING" => PaymentReport::Processing,
        "DECLINED" | "DENIED" | "FAILED" => PaymentReport::Failed { reason: "PayPal has declined the payment".into() },
        "COMPLETED" | "PARTIALLY_REFUNDED" | "REFUNDED" | "REVERSED" => paid(capture)?,
        _ => return None,
    })
}

pub fn paid(capture: &Value) -> Option<PaymentReport> {
    Some(PaymentReport::Paid {
        transaction_id: capture["id"].as_str()?.to_owned(),
        amount: money(&capture["amount"])?,
        paid_ms: time_ms(&capture["create_time"])?,
    })
}

/// Returns the two fields in which the shop sends its number.
pub fn numbers(object: &Value) -> [&str; 2] {
    [text(&object["invoice_id"]), text(&object["custom_id"])]
}

/// A refund in the dashboard can have the number of its payment instead.
pub fn refund_no(refund: &Value) -> Option<String> {
    numbers(refund).into_iter().find(|number| Refund::id_of(number).is_some()).map(str::to_owned)
}

pub fn has_failed(refund: &Value) -> bool {
    matches!(text(&refund["status"]), "FAILED" | "CANCELLED")
}

pub fn refund_report(refund: &Value) -> Option<RefundReport> {
    let provider_ref = Some(refund["id"].as_str()?.to_owned());
    Some(match text(&refund["status"]) {
        "COMPLETED" => RefundReport::Succeeded { provider_ref, at_ms: time_ms(&refund["create_time"])? },
        status if has_failed(refund) => RefundReport::Failed { reason: format!("the refund is {status} at PayPal") },
        _ => RefundReport::Processing { provider_ref },
    })
}

/// The report of a reversal has only its id, because its meaning depends on the others of its payment.
pub fn notice(event: &Value) -> Option<ProviderNotice> {
    let resource = &event["resource"];
    let of_payment = |object: &Value, report| match numbers(object) {
        [pay_no, same] if pay_no == same && !pay_no.is_empty() => {
            ProviderNotice::Payment { pay_no: pay_no.to_owned(), report, app_id: None }
        }
        _ => ProviderNotice::Ignored,
    };
    let of_reversal = |capture: &str, id: &Value| ProviderNotice::Reversal {
        payment: capture.to_owned(),
        report: ReversalReport::new(text(id), ReversalStatus::Suspected, None),
    };
    let refunded = link(resource, "up").and_then(|url| url.rsplit('/').next());

    Some(match (text(&event["resource_type"]), refund_no(resource)) {
        ("checkout-order", _) => of_payment(&resource["purchase_units"][0], PaymentReport::StillOpen),
        ("capture", _) => of_payment(resource, capture_report(resource)?),
        ("refund", _) if event["event_type"] == "PAYMENT.CAPTURE.REVERSED" => {
            ProviderNotice::Refunded { transaction_id: refunded?.to_owned() }
        }
        ("refund", Some(refund_no)) => {
            ProviderNotice::Refund { refund_no, amount: money(&resource["amount"])?, report: refund_report(resource)? }
        }
        ("refund", None) => of_reversal(refunded?, &resource["id"]),
        ("dispute", _) => {
            let capture = resource["disputed_transactions"][0]["seller_transaction_id"].as_str()?;
            of_reversal(capture, &resource["dispute_id"])
        }
        _ => ProviderNotice::Ignored,
    })
}
