//! The result of PayPal's transaction search. Unlike the downloads of its dashboard, it has codes for the
//! types of transactions, and one format in every country.

use std::collections::BTreeMap;

use agora_domain::{
    Currency, Money,
    json_reader::from_json,
    payments::{Refund, ReversalStatus, RowReversal, Statement, StatementRow, TransferKind},
};
use serde_json::{Value, value::RawValue};

use super::{
    error::StatementError,
    rows::{self, ExpectedStatement},
};
use crate::{
    amount::{DecimalMark, parse_decimal},
    escape::shorten,
};

pub const NEEDED: &str = "the result of PayPal's transaction search for the day, as JSON";
/// Maximum size of one transaction, in bytes.
const ROW_BYTES_MAX: usize = 65_536;
/// Maximum number of characters of an id that a difference repeats.
const ID_CHARS_MAX: usize = 64;

/// Returns `None` for another kind of file.
pub fn read(text: &str, expected: &ExpectedStatement<'_>) -> Result<Option<Statement>, StatementError> {
    let file: BTreeMap<&str, &RawValue> = serde_json::from_str(text).unwrap_or_default();
    let field = |name: &str| file.get(name).map_or("", |value| value.get());
    let Ok(details) = serde_json::from_str::<Vec<&RawValue>>(field("transaction_details")) else { return Ok(None) };
    if field("total_items").parse().is_ok_and(|total: usize| total > details.len()) {
        return Err(StatementError::Incomplete("it is one of several pages".into()));
    }

    let mut statement = Statement::default();
    for (detail, position) in details.into_iter().zip(1_u64..) {
        let damaged = || StatementError::Damaged(format!("transaction {position} has no valid amount or time"));
        let json = Some(detail.get()).filter(|json| json.len() <= ROW_BYTES_MAX);
        let detail: Value = json.and_then(|json| from_json(json).ok()).ok_or_else(damaged)?;
        let info = &detail["transaction_info"];
        let gross = money(&info["transaction_amount"]).ok_or_else(damaged)?;
        let fee = info.get("fee_amount").map_or(Some(Money::new(0, gross.currency)), money).ok_or_else(damaged)?;
        let time = info["transaction_initiation_date"].as_str().and_then(|time| time.parse::<jiff::Timestamp>().ok());
        let at_ms = time.ok_or_else(damaged)?.as_millisecond();

        expected.check_day(&rows::day_of(at_ms))?;
        add(&mut statement, info, gross, fee, at_ms)?;
    }
    Ok(Some(statement))
}

fn add(statement: &mut Statement, info: &Value, gross: Money, fee: Money, at_ms: i64) -> Result<(), StatementError> {
    let text = |name: &str| shorten(info[name].as_str().unwrap_or_default(), ID_CHARS_MAX);
    let charged = |debit: Money| Money::new(-debit.minor, debit.currency);
    let is_denied = info["transaction_status"] == "D";
    let is_received = gross.minor > 0 && info["transaction_status"] != "P";

    let kind = match text("transaction_event_code").as_str() {
        _ if is_denied => return Ok(()),
        code if code.starts_with("T00") && is_received => TransferKind::Payment,
        code if code.starts_with("T01") || matches!(code, "T1108" | "T1109") => {
            return rows::add_fee(statement, charged(gross));
        }
        // A reversal by PayPal, a refund and a chargeback.
        "T1106" | "T1107" | "T1201" if gross.minor < 0 => TransferKind::Refund,
        // The later steps of a chargeback.
        "T1202" | "T1205" | "T1207" | "T1208" => TransferKind::Reversal,
        // Holds, conversions, payouts to the bank and the merchant's own purchases.
        _ => return Ok(()),
    };

    let provider_ref = text("transaction_id");
    let mut number = text("custom_field");
    let mut reversal = None;
    if kind == TransferKind::Refund {
        number = [text("invoice_id"), number].into_iter().find(|one| Refund::id_of(one).is_some()).unwrap_or_default();
        let payment = text("paypal_reference_id");
        reversal = Some(RowReversal { payment, provider_ref: provider_ref.clone(), status: ReversalStatus::Refunded });
    }

    let amount = Money::new(gross.minor.abs(), gross.currency);
    rows::add_fee(statement, charged(fee))?;
    rows::add_row(statement, StatementRow { kind, number, provider_ref, amount, at_ms, line: None, reversal })
}

fn money(amount: &Value) -> Option<Money> {
    let currency: Currency = amount["currency_code"].as_str()?.parse().ok()?;
    let minor = parse_decimal(amount["value"].as_str()?, DecimalMark::Point, currency.exponent()).ok()?;
    Some(Money::new(minor, currency))
}
