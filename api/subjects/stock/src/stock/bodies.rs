//! The bodies of requests that change stock.
//!
//! An adjustment or receipt without `location_id` stays the command of the first release, which has
//! no actor.

use std::borrow::Cow;

use agora_api_base::{
    request::{check::Check, fields::Whole},
    response::{
        problem::{ApiResult, Code, Problem},
        schema::{body, count, filled_text, id, location_id, text},
    },
    shared::items::{self, Item},
};
use agora_domain::{
    Command, SkuId,
    command::TEXT_CHARS_MAX,
    sku::{LocationId, MoveKind, ON_HAND_UNITS_MAX, QUANTITY_UNITS_MAX, StockCount},
    stock::StockRequest,
};
use serde::Deserialize;
use serde_json::{Value, json};

const UNITS_MAX: i64 = ON_HAND_UNITS_MAX.cast_signed();

pub fn schemas() -> Value {
    let (sku, location) = (|| ("sku_id", id("sku_")), || ("location_id?", location_id()));
    let units = |min: i64, max: i64| json!({"type": "integer", "minimum": min, "maximum": max});
    let mut delta = units(-UNITS_MAX, UNITS_MAX);
    delta["description"] = "Must not be zero.".into();
    json!({
        "StockAdjustment": body([sku(), location(), ("delta", delta), ("reason?", text(TEXT_CHARS_MAX))]),
        "StockReceipt": body([("lines", items::lines_schema()), location(), ("reason?", text(TEXT_CHARS_MAX))]),
        "StockCount": body([
            sku(),
            location(),
            ("quantity", units(0, UNITS_MAX)),
            ("expected_quantity?", units(0, UNITS_MAX)),
            ("expected_version?", count()),
            ("reason", filled_text(TEXT_CHARS_MAX)),
        ]),
        "DamagedUnits": body([
            sku(),
            location(),
            ("quantity", units(1, QUANTITY_UNITS_MAX.into())),
            ("reason", filled_text(TEXT_CHARS_MAX)),
        ]),
    })
}

/// `POST /stock/adjust`
#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct StockAdjustment<'a> {
    #[serde(borrow)]
    sku_id: Cow<'a, str>,
    location_id: Option<String>,
    delta: Whole,
    reason: Option<String>,
}

/// `POST /stock/receive`
#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct StockReceipt<'a> {
    #[serde(borrow)]
    lines: Vec<Item<'a>>,
    location_id: Option<String>,
    reason: Option<String>,
}

/// `POST /stock/set`
#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct CountedUnits {
    sku_id: String,
    location_id: Option<String>,
    quantity: Whole,
    expected_quantity: Option<Whole>,
    expected_version: Option<Whole>,
    reason: String,
}

/// `POST /stock/damage`, `/stock/restore` and `/stock/write-off`
#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct DamagedUnits {
    sku_id: String,
    location_id: Option<String>,
    quantity: Whole,
    reason: String,
}

impl StockAdjustment<'_> {
    /// # Errors
    /// 400 with all errors of the body.
    pub fn into_command(self, actor: String) -> ApiResult<Command> {
        let mut check = Check::default();
        let sku = check.id::<SkuId>(format_args!("/sku_id"), &self.sku_id);
        let location = given_location(&mut check, self.location_id);
        let delta = check.not_zero(format_args!("/delta"), self.delta, UNITS_MAX);
        let reason = check.text(format_args!("/reason"), self.reason);
        let ((sku, delta), reason) = check.done(sku.zip(delta).zip(reason))?;
        let Some(location) = location else { return Ok(Command::AdjustStock { sku, delta, reason }) };
        let lines = vec![(sku, delta)];
        Ok(Command::Stock(Box::new(StockRequest::Move { kind: MoveKind::Adjusted, location, lines, reason, actor })))
    }
}

impl StockReceipt<'_> {
    /// # Errors
    /// 400 with all errors of the body.
    pub fn into_command(self, actor: String) -> ApiResult<Command> {
        let mut check = Check::default();
        let lines = check.items(format_args!("/lines"), &self.lines);
        let location = given_location(&mut check, self.location_id);
        let reason = check.text(format_args!("/reason"), self.reason);
        let (lines, reason) = check.done(lines.zip(reason))?;
        let Some(location) = location else { return Ok(Command::ReceiveStock { lines, reason }) };
        let lines = lines.into_iter().map(|(sku, quantity)| (sku, quantity.into())).collect();
        Ok(Command::Stock(Box::new(StockRequest::Move { kind: MoveKind::Received, location, lines, reason, actor })))
    }
}

impl CountedUnits {
    /// # Errors
    /// 400 with all errors of the body, 428 if it expects nothing.
    pub fn into_command(self, actor: String) -> ApiResult<Command> {
        let mut check = Check::default();
        let sku = check.id::<SkuId>(format_args!("/sku_id"), &self.sku_id);
        let location = given_location(&mut check, self.location_id).unwrap_or_default();
        let mut number = |name: &str, given: Option<Whole>, max| {
            check.whole(format_args!("/{name}"), given?, 0, max).map(i64::unsigned_abs)
        };
        let quantity = number("quantity", Some(self.quantity), UNITS_MAX);
        let expected_quantity = number("expected_quantity", self.expected_quantity, UNITS_MAX);
        let expected_version = number("expected_version", self.expected_version, i64::MAX);
        let reason = required_reason(&mut check, self.reason);
        let ((sku, quantity), reason) = check.done(sku.zip(quantity).zip(reason))?;
        if expected_quantity.is_none() && expected_version.is_none() {
            let detail = "send the on_hand that the location had before the count as expected_quantity";
            return Err(Problem::new(Code::PreconditionRequired, detail));
        }
        let count = StockCount { location, quantity, expected_quantity, expected_version, reason, actor };
        Ok(Command::Stock(Box::new(StockRequest::Count { sku, count })))
    }
}

impl DamagedUnits {
    /// # Errors
    /// 400 with all errors of the body.
    pub fn into_command(self, kind: MoveKind, actor: String) -> ApiResult<Command> {
        let mut check = Check::default();
        let sku = check.id::<SkuId>(format_args!("/sku_id"), &self.sku_id);
        let location = given_location(&mut check, self.location_id).unwrap_or_default();
        let quantity = check.whole(format_args!("/quantity"), self.quantity, 1, QUANTITY_UNITS_MAX.into());
        let reason = required_reason(&mut check, self.reason);
        let (line, reason) = check.done(sku.zip(quantity).zip(reason))?;
        Ok(Command::Stock(Box::new(StockRequest::Move { kind, location, lines: vec![line], reason, actor })))
    }
}

fn given_location(check: &mut Check, given: Option<String>) -> Option<LocationId> {
    check.location(format_args!("/location_id"), &given?)
}

fn required_reason(check: &mut Check, reason: String) -> Option<String> {
    if reason.trim().is_empty() {
        check.wrong(format_args!("/reason"), "REQUIRED", format_args!("must not be empty"));
    }
    check.text(format_args!("/reason"), Some(reason))
}
