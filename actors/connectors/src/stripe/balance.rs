//! Writes balance transactions with the columns of Stripe's itemised report, so that one reader
//! serves downloads and uploads. The report itself takes hours to include a day.

use jiff::Timestamp;
use rust_decimal::Decimal;
use serde_json::{Value, json};

use super::{amounts::stripe_exponent, reversals::won_part};

pub const BALANCE_HEADER: &str = "balance_transaction_id,created_utc,currency,gross,fee,net,reporting_category,\
    source_id,payment_intent_id,payment_metadata[pay_no],refund_metadata[refund_no],\
    customer_facing_amount,customer_facing_currency\n";

/// Returns the line of a balance transaction whose source is expanded.
pub fn balance_line(transaction: &Value) -> Option<String> {
    let text = |value: &Value| value.as_str().unwrap_or_default().to_owned();
    let (source, gross) = (&transaction["source"], major(transaction, "amount")?);
    // The source's amount is in the buyer's currency, and positive also for a refund.
    let facing = match source["status"].as_str() {
        _ if gross.is_sign_negative() => major(source, "amount").map(|amount| -amount.abs()),
        Some("lost") => {
            let won = won_part(source["amount"].as_i64()?, source["balance_transactions"].as_array()?);
            major(&json!({"amount": won, "currency": source["currency"]}), "amount")
        }
        _ => major(source, "amount"),
    };
    let cells = [
        text(&transaction["id"]),
        Timestamp::from_second(transaction["created"].as_i64()?).ok()?.strftime("%F %T").to_string(),
        text(&transaction["currency"]),
        gross.to_string(),
        major(transaction, "fee")?.to_string(),
        major(transaction, "net")?.to_string(),
        text(&transaction["reporting_category"]),
        text(&source["id"]),
        text(&source["payment_intent"]),
        text(&source["metadata"]["pay_no"]),
        text(&source["metadata"]["refund_no"]),
        facing.map(|amount| amount.to_string()).unwrap_or_default(),
        text(&source["currency"]),
    ];
    Some(cells.map(|cell| format!("\"{}\"", cell.replace('"', "\"\""))).join(",") + "\n")
}

/// Returns an amount of an object in major units of that object's currency.
fn major(object: &Value, field: &str) -> Option<Decimal> {
    let currency = object["currency"].as_str()?.to_uppercase().parse().ok()?;
    Some(Decimal::new(object[field].as_i64()?, stripe_exponent(currency)))
}
