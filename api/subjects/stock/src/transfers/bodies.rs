//! Bodies of the requests for transfers.

use agora_api_base::{
    request::{
        check::Check,
        inputs::{FreeText, GivenId, GivenTime, Label, Ranged},
    },
    response::problem::ApiResult,
    shared::items::GivenItems,
};
use agora_domain::{
    ErrorText, SkuId,
    command::CODE_CHARS_MAX,
    order::LINES_MAX,
    sku::LocationId,
    stock::{NewTransfer, TransferStep, TransferredUnits},
};
use schemars::JsonSchema;
use serde::Deserialize;

use super::advice::AdvisedTransfer;
use crate::GivenUnits;

#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
#[schemars(rename = "NewTransfer")]
pub struct TransferBody {
    from_location_id: Option<GivenId<LocationId>>,
    to_location_id: GivenId<LocationId>,
    lines: GivenItems,
    reference: Option<Label<CODE_CHARS_MAX>>,
    note: Option<FreeText>,
    expected_at: Option<GivenTime>,
    /// From restock advice. If the SKU has got a transfer between these places since then, that one is returned
    /// instead of a new one.
    advised_at_index: Option<Ranged<u64, 1, { i64::MAX }>>,
}

impl TransferBody {
    pub fn into_request(self, by: String) -> ApiResult<(NewTransfer, Option<AdvisedTransfer>)> {
        let mut check = Check::default();
        let from = check.value("/from_location_id", self.from_location_id);
        let to = check.read("/to_location_id", self.to_location_id);
        if to.is_some() && to == from {
            check.wrong("/to_location_id", "INVALID", "must be another location than the source");
        }
        let has_several_lines = self.lines.0.len() > 1;
        let lines = check.read("/lines", self.lines);
        let reference = check.value("/reference", self.reference);
        let note = check.value("/note", self.note.unwrap_or_default());
        let expected_at = check.value("/expected_at", self.expected_at);
        let index = check.value("/advised_at_index", self.advised_at_index);
        if index.is_some() && has_several_lines {
            check.wrong("/lines", "INVALID", "must have one line with advised_at_index");
        }
        let (to, lines) = check.done(to.zip(lines))?;
        let new = NewTransfer { from, to, lines, reference: reference.unwrap_or_default(), note, expected_at, by };
        let advice = index.zip(new.lines.first().copied());
        Ok((new, advice.map(|(index, (sku, _))| AdvisedTransfer { sku, from, to, index })))
    }
}

#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct TransferDispatch {
    /// Only these units leave, and the rest is cancelled. Default: all.
    lines: Option<GivenItems>,
}

impl TransferDispatch {
    pub fn into_step(self) -> ApiResult<TransferStep> {
        let mut check = Check::default();
        let lines = check.value("/lines", self.lines);
        Ok(check.done(Some(TransferStep::Ship(
            lines.map(|lines| lines.into_iter().map(TransferredUnits::good).collect()),
        )))?)
    }
}

#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct TransferReceipt {
    /// Default: all outstanding units have arrived intact.
    #[schemars(length(min = 1, max = LINES_MAX))]
    lines: Option<Vec<ArrivedLine>>,
    /// 412 if the transfer has another `version`.
    expected_version: Option<Ranged<u64, 1, { i64::MAX }>>,
}

#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
struct ArrivedLine {
    sku_id: GivenId<SkuId>,
    /// Units that have arrived intact.
    quantity: Option<GivenUnits>,
    damaged: Option<GivenUnits>,
    lost: Option<GivenUnits>,
}

impl TransferReceipt {
    /// Returns the step, and the version of the transfer that the client has seen.
    pub fn into_step(self) -> ApiResult<(TransferStep, Option<u64>)> {
        let mut check = Check::default();
        let version = check.value("/expected_version", self.expected_version);
        let lines = self.lines.map(|lines| arrived_units(&mut check, lines));
        Ok(check.done(Some((TransferStep::Receive(lines), version)))?)
    }
}

/// Returns the valid lines.
fn arrived_units(check: &mut Check, lines: Vec<ArrivedLine>) -> Vec<TransferredUnits> {
    let count = lines.len();
    if count > LINES_MAX {
        let message = ErrorText::new("must have at most {max} lines, has {count}");
        check.wrong("/lines", "TOO_MANY", message.with("max", LINES_MAX).with("count", count));
        return Vec::new();
    }
    let read = |(row, line): (usize, ArrivedLine)| {
        let sku = check.read(format_args!("/lines/{row}/sku_id"), line.sku_id);
        let mut units = |name: &str, given: Option<GivenUnits>| {
            check.value(format_args!("/lines/{row}/{name}"), given).unwrap_or(0)
        };
        Some(TransferredUnits {
            good: units("quantity", line.quantity),
            damaged: units("damaged", line.damaged),
            lost: units("lost", line.lost),
            sku: sku?,
        })
    };
    let units: Vec<TransferredUnits> = lines.into_iter().enumerate().filter_map(read).collect();
    if !check.has_errors() && units.iter().all(|units| units.total() == 0) {
        check.wrong("/lines", "REQUIRED", "must have at least one unit");
    }
    units
}
