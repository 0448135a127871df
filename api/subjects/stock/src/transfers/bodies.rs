//! Bodies of the requests for transfers.

use std::fmt;

use agora_api_base::{
    request::{
        check::Check,
        checked_body::{Checked, CheckedRule, ValidFields, apply, valid},
        inputs::{FreeText, GivenId, GivenTime, Label, Ranged, Unchecked},
    },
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

#[apply(ValidFields)]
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

impl CheckedRule for TransferBody {
    fn check_rules(&self, check: &mut Check) {
        let from = valid(self.from_location_id.clone()).ok().flatten();
        let is_same_place = valid(self.to_location_id.clone()).is_ok_and(|to| Some(to) == from);
        check.require(!is_same_place, "/to_location_id", "must be another location than the source");

        let is_advised = self.advised_at_index.is_some_and(|index| valid(index).is_ok());
        check.require(!is_advised || self.lines.0.len() <= 1, "/lines", "must have one line with advised_at_index");
    }
}

pub fn new_transfer(given: Checked<TransferBody>, by: String) -> (NewTransfer, Option<AdvisedTransfer>) {
    let new = NewTransfer {
        from: given.from_location_id,
        to: given.to_location_id,
        lines: given.lines,
        reference: given.reference.unwrap_or_default(),
        note: given.note.unwrap_or_default(),
        expected_at: given.expected_at,
        by,
    };
    let advised = given.advised_at_index.zip(new.lines.first().copied());
    let advice = advised.map(|(index, (sku, _))| AdvisedTransfer { sku, from: new.from, to: new.to, index });
    (new, advice)
}

#[apply(ValidFields)]
#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct TransferDispatch {
    /// Only these units leave, and the rest is cancelled. Default: all.
    pub lines: Option<GivenItems>,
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

#[apply(ValidFields)]
#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
struct ArrivedLine {
    sku_id: GivenId<SkuId>,
    /// Units that have arrived intact.
    quantity: Option<GivenUnits>,
    damaged: Option<GivenUnits>,
    lost: Option<GivenUnits>,
}

impl Unchecked for TransferReceipt {
    /// The step, and the version of the transfer that the client has seen.
    type Valid = (TransferStep, Option<u64>);

    fn check(self, check: &mut Check, at: fmt::Arguments<'_>) -> Option<Self::Valid> {
        let version = check.value(format_args!("{at}/expected_version"), self.expected_version);
        let lines = self.lines.map(|lines| arrived_units(check, format_args!("{at}/lines"), lines));
        Some((TransferStep::Receive(lines), version))
    }
}

/// Returns the valid lines.
fn arrived_units(check: &mut Check, at: fmt::Arguments<'_>, lines: Vec<ArrivedLine>) -> Vec<TransferredUnits> {
    let count = lines.len();
    if count > LINES_MAX {
        let message = ErrorText::new("must have at most {max} lines, has {count}");
        check.wrong(at, "TOO_MANY", message.with("max", LINES_MAX).with("count", count));
        return Vec::new();
    }
    let read = |(row, line): (usize, ArrivedLine)| {
        let line = check.read(format_args!("{at}/{row}"), line)?;
        Some(TransferredUnits {
            sku: line.sku_id,
            good: line.quantity.unwrap_or(0),
            damaged: line.damaged.unwrap_or(0),
            lost: line.lost.unwrap_or(0),
        })
    };
    let units: Vec<TransferredUnits> = lines.into_iter().enumerate().filter_map(read).collect();
    if !check.has_errors() && units.iter().all(|units| units.total() == 0) {
        check.wrong(at, "REQUIRED", "must have at least one unit");
    }
    units
}
