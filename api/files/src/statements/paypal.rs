//! The result of PayPal's transaction search, and the meaning of its event codes.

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

pub const NEEDED: &str =
    "PayPal's activity download in English or German with the field Transaction Event Code, as CSV";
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
        let text = |name: &str| shorten(info[name].as_str().unwrap_or_default(), ID_CHARS_MAX);
        let transaction = PaypalTransaction {
            code: text("transaction_event_code"),
            id: text("transaction_id"),
            related_id: text("paypal_reference_id"),
            invoice: text("invoice_id"),
            custom: text("custom_field"),
            is_denied: info["transaction_status"] == "D",
            is_pending: info["transaction_status"] == "P",
            gross,
            fee,
            at_ms,
            line: None,
        };
        add(&mut statement, transaction)?;
    }
    Ok(Some(statement))
}

pub struct PaypalTransaction {
    pub code: String,
    pub id: String,
    /// The payment of a refund or chargeback.
    pub related_id: String,
    pub invoice: String,
    pub custom: String,
    pub is_denied: bool,
    pub is_pending: bool,
    pub gross: Money,
    /// Negative if PayPal has charged it.
    pub fee: Money,
    pub at_ms: i64,
    pub line: Option<u64>,
}

pub fn add(statement: &mut Statement, transaction: PaypalTransaction) -> Result<(), StatementError> {
    let PaypalTransaction { code, is_denied, is_pending, gross, fee, at_ms, line, .. } = transaction;
    let charged = |debit: Money| Money::new(-debit.minor, debit.currency);
    let is_received = gross.minor > 0 && !is_pending;

    let kind = match code.as_str() {
        _ if is_denied => return Ok(()),
        code if code.starts_with("T00") && is_received => TransferKind::Payment,
        code if code.starts_with("T01") || matches!(code, "T1108" | "T1109") => {
            return rows::add_fee(statement, charged(gross));
        }
        // A reversal by PayPal, a refund and a chargeback.
        "T1106" | "T1107" | "T1201" if gross.minor < 0 => TransferKind::Refund,
        // The later steps of a chargeback.
        "T1202" | "T1205" | "T1207" | "T1208" => TransferKind::Reversal,
        "T1110" if gross.minor < 0 => {
            let PaypalTransaction { related_id: number, id: provider_ref, .. } = transaction;
            let kind = TransferKind::Reversal;
            let hold = StatementRow { kind, number, provider_ref, amount: charged(gross), at_ms, line, reversal: None };
            return rows::add_hold(statement, hold);
        }
        // Other holds, conversions, payouts to the bank and the merchant's own purchases.
        _ => return Ok(()),
    };

    let provider_ref = transaction.id;
    let mut number = transaction.custom;
    let mut reversal = None;
    if kind == TransferKind::Refund {
        number = [transaction.invoice, number].into_iter().find(|one| Refund::id_of(one).is_some()).unwrap_or_default();
        let payment = transaction.related_id;
        reversal = Some(RowReversal {
            payment,
            provider_ref: provider_ref.clone(),
            status: ReversalStatus::Refunded,
            traced_day_ms: None,
        });
    }

    let amount = Money::new(gross.minor.abs(), gross.currency);
    rows::add_fee(statement, charged(fee))?;
    rows::add_row(statement, StatementRow { kind, number, provider_ref, amount, at_ms, line, reversal })
}

fn money(amount: &Value) -> Option<Money> {
    let currency: Currency = amount["currency_code"].as_str()?.parse().ok()?;
    let minor = parse_decimal(amount["value"].as_str()?, DecimalMark::Point, currency.exponent()).ok()?;
    Some(Money::new(minor, currency))
}
