//! The bodies of requests that change stock.
//!
//! An adjustment or receipt without `location_id` stays the command of the first release, which has
//! no actor.

use std::fmt;

use agora_api_base::{
    request::{
        check::{Check, check_not_zero},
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

#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct StockAdjustment {
    sku_id: GivenId<SkuId>,
    /// Default: `default`.
    location_id: Option<GivenId<LocationId>>,
    /// Units to add or, if negative, unreserved units to remove. Must not be zero.
    #[schemars(range(min = -UNITS_MAX, max = UNITS_MAX))]
    delta: Whole,
    /// Is recorded in the movement.
    reason: Option<FreeText>,
}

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

impl StockAdjustment {
    /// # Errors
    /// 400 with all errors of the body.
    pub fn into_command(self, actor: String) -> ApiResult<Command> {
        let mut check = Check::default();
        let sku = check.read("/sku_id", self.sku_id);
        let location = check.value("/location_id", self.location_id);
        let delta = check_not_zero(&mut check, format_args!("/delta"), self.delta, UNITS_MAX);
        let reason = check.value("/reason", self.reason.unwrap_or_default());
        let (sku, delta) = check.done(sku.zip(delta))?;
        let Some(location) = location else { return Ok(Command::AdjustStock { sku, delta, reason }) };
        let lines = vec![(sku, delta)];
        Ok(Command::Stock(Box::new(StockRequest::Move { kind: MoveKind::Adjusted, location, lines, reason, actor })))
    }
}

impl StockReceipt {
    /// # Errors
    /// 400 with all errors of the body.
    pub fn into_command(self, actor: String) -> ApiResult<Command> {
        let mut check = Check::default();
        let lines = check.read("/lines", self.lines);
        let location = check.value("/location_id", self.location_id);
        let reason = check.value("/reason", self.reason.unwrap_or_default());
        let lines = check.done(lines)?;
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
        let sku = check.read("/sku_id", self.sku_id);
        let location = check.value("/location_id", self.location_id).unwrap_or_default();
        let quantity = check.read("/quantity", self.quantity);
        let expected_quantity = check.value("/expected_quantity", self.expected_quantity);
        let expected_version = check.value("/expected_version", self.expected_version);
        let reason = check.value("/reason", self.reason);
        let (sku, quantity) = check.done(sku.zip(quantity))?;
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
        let sku = check.read("/sku_id", self.sku_id);
        let location = check.value("/location_id", self.location_id).unwrap_or_default();
        let quantity = check.read("/quantity", self.quantity);
        let reason = check.value("/reason", self.reason);
        let line = check.done(sku.zip(quantity))?;
        Ok(Command::Stock(Box::new(StockRequest::Move { kind, location, lines: vec![line], reason, actor })))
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
