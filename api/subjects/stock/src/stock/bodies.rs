//! The bodies of requests that change stock.
//!
//! An adjustment or receipt without `location_id` stays the command of the first release, which has
//! no actor.

use std::fmt;

use agora_api_base::{
    request::{
        check::{Check, check_not_zero},
        checked_body::{Checked, ValidFields, apply},
        fields::Whole,
        inputs::{FreeText, GivenId, Ranged, Unchecked},
    },
    response::problem::{ApiResult, Code, Problem},
    shared::items::GivenItems,
};
use agora_domain::{
    Command, SkuId,
    sku::{LocationId, MoveKind, ON_HAND_UNITS_MAX, QUANTITY_UNITS_MAX, StockCount},
    stock::StockRequest,
};
use schemars::JsonSchema;
use serde::Deserialize;

const UNITS_MAX: i64 = ON_HAND_UNITS_MAX.cast_signed();

#[apply(ValidFields)]
#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct StockAdjustment {
    sku_id: GivenId<SkuId>,
    /// Default: `default`.
    location_id: Option<GivenId<LocationId>>,
    /// Units to add or, if negative, unreserved units to remove. Must not be zero.
    #[schemars(range(min = -UNITS_MAX, max = UNITS_MAX))]
    delta: UnitsDelta,
    /// Is recorded in the movement.
    reason: Option<FreeText>,
}

#[apply(ValidFields)]
#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct StockReceipt {
    /// The received units.
    lines: GivenItems,
    /// Default: `default`.
    location_id: Option<GivenId<LocationId>>,
    /// Is recorded in the movement.
    reason: Option<FreeText>,
}

/// A count needs `expected_quantity` or `expected_version`.
#[apply(ValidFields)]
#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
#[schemars(rename = "StockCount")]
pub struct CountedUnits {
    sku_id: GivenId<SkuId>,
    /// Default: `default`.
    location_id: Option<GivenId<LocationId>>,
    /// The counted intact units, including reserved ones.
    quantity: Ranged<u64, 0, UNITS_MAX>,
    /// 412 unless it is `on_hand` at the location.
    expected_quantity: Option<Ranged<u64, 0, UNITS_MAX>>,
    /// 412 unless it is the `version` of the location's figures.
    expected_version: Option<Ranged<u64, 0, { i64::MAX }>>,
    /// Is recorded in the movement.
    reason: MovementReason,
}

#[apply(ValidFields)]
#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct DamagedUnits {
    sku_id: GivenId<SkuId>,
    /// Default: `default`.
    location_id: Option<GivenId<LocationId>>,
    quantity: Ranged<i64, 1, { QUANTITY_UNITS_MAX as i64 }>,
    /// Is recorded in the movement.
    reason: MovementReason,
}

pub fn adjust_command(given: Checked<StockAdjustment>, actor: String) -> Command {
    let reason = given.reason.unwrap_or_default();
    let Some(location) = given.location_id else {
        return Command::AdjustStock { sku: given.sku_id, delta: given.delta, reason };
    };
    let lines = vec![(given.sku_id, given.delta)];
    Command::Stock(Box::new(StockRequest::Move { kind: MoveKind::Adjusted, location, lines, reason, actor }))
}

pub fn receive_command(given: Checked<StockReceipt>, actor: String) -> Command {
    let reason = given.reason.unwrap_or_default();
    let Some(location) = given.location_id else { return Command::ReceiveStock { lines: given.lines, reason } };
    let lines = given.lines.into_iter().map(|(sku, quantity)| (sku, quantity.into())).collect();
    Command::Stock(Box::new(StockRequest::Move { kind: MoveKind::Received, location, lines, reason, actor }))
}

/// # Errors
/// 428 if the count expects nothing.
pub fn count_command(given: Checked<CountedUnits>, actor: String) -> ApiResult<Command> {
    if given.expected_quantity.is_none() && given.expected_version.is_none() {
        let detail = "send the on_hand that the location had before the count as expected_quantity";
        return Err(Problem::new(Code::PreconditionRequired, detail));
    }

    let count = StockCount {
        location: given.location_id.unwrap_or_default(),
        quantity: given.quantity,
        expected_quantity: given.expected_quantity,
        expected_version: given.expected_version,
        reason: given.reason,
        actor,
    };
    Ok(Command::Stock(Box::new(StockRequest::Count { sku: given.sku_id, count })))
}

pub fn damage_command(given: Checked<DamagedUnits>, kind: MoveKind, actor: String) -> Command {
    let location = given.location_id.unwrap_or_default();
    let lines = vec![(given.sku_id, given.quantity)];
    Command::Stock(Box::new(StockRequest::Move { kind, location, lines, reason: given.reason, actor }))
}

#[derive(Deserialize, JsonSchema)]
#[serde(transparent)]
#[schemars(inline)]
struct UnitsDelta(Whole);

impl Unchecked for UnitsDelta {
    type Valid = i64;

    fn check(self, check: &mut Check, at: fmt::Arguments<'_>) -> Option<i64> {
        check_not_zero(check, at, self.0, UNITS_MAX)
    }
}

#[derive(Deserialize, JsonSchema)]
#[serde(transparent)]
#[schemars(inline, extend("minLength" = 1))]
struct MovementReason(FreeText);

impl Unchecked for MovementReason {
    type Valid = String;

    fn check(self, check: &mut Check, at: fmt::Arguments<'_>) -> Option<String> {
        if self.0.0.trim().is_empty() {
            check.wrong(at, "REQUIRED", "must not be empty");
        }
        check.read(at, self.0)
    }
}
