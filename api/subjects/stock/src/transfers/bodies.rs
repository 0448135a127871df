//! Bodies of the requests for transfers, and their schemas.

use agora_api_base::{
    request::{check::Check, fields::Whole},
    response::{
        problem::ApiResult,
        schema::{body, id, label, location_id, of, or_null, text, time},
    },
    shared::items::{Item, lines_schema},
};
use agora_domain::{
    command::{CODE_CHARS_MAX, TEXT_CHARS_MAX},
    order::LINES_MAX,
    sku::QUANTITY_UNITS_MAX,
    stock::{NewTransfer, TransferStep, TransferredUnits},
};
use serde::Deserialize;
use serde_json::{Value, json};

use super::advice::AdvisedTransfer;

pub fn schemas() -> Value {
    let units = || json!({"type": "integer", "minimum": 0, "maximum": QUANTITY_UNITS_MAX});
    json!({
        "NewTransfer": body([
            ("from_location_id?", or_null(location_id())),
            ("to_location_id", location_id()),
            ("lines", lines_schema()),
            ("reference?", label(CODE_CHARS_MAX)),
            ("note?", text(TEXT_CHARS_MAX)),
            ("expected_at?", or_null(time())),
            ("advised_at_index?", json!({"type": "integer", "minimum": 1})),
        ]),
        "TransferDispatch": body([("lines?", lines_schema())]),
        "TransferReceipt": body([
            ("lines?", json!({"type": "array", "items": of("ArrivedLine"), "minItems": 1, "maxItems": LINES_MAX})),
            ("expected_version?", json!({"type": "integer", "minimum": 1})),
        ]),
        "ArrivedLine": body([("sku_id", id("sku_")), ("quantity?", units()), ("damaged?", units()), ("lost?", units())]),
    })
}

/// `POST /stock/transfers`
#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct TransferBody<'a> {
    from_location_id: Option<String>,
    to_location_id: String,
    #[serde(borrow)]
    lines: Vec<Item<'a>>,
    reference: Option<String>,
    note: Option<String>,
    expected_at: Option<String>,
    advised_at_index: Option<Whole>,
}

impl TransferBody<'_> {
    pub fn into_request(self, by: String) -> ApiResult<(NewTransfer, Option<AdvisedTransfer>)> {
        let mut check = Check::default();
        let from = self.from_location_id.and_then(|text| check.location(format_args!("/from_location_id"), &text));
        let to = check.location(format_args!("/to_location_id"), &self.to_location_id);
        if to.is_some() && to == from {
            check.wrong(
                format_args!("/to_location_id"),
                "INVALID",
                format_args!("must be another location than the source"),
            );
        }
        let lines = check.items(format_args!("/lines"), &self.lines);
        let reference = self.reference.and_then(|text| check.label(format_args!("/reference"), &text, CODE_CHARS_MAX));
        let note = check.text(format_args!("/note"), self.note);
        let expected_at = self.expected_at.and_then(|text| check.timestamp(format_args!("/expected_at"), &text));
        let index =
            self.advised_at_index.and_then(|given| check.whole(format_args!("/advised_at_index"), given, 1, i64::MAX));
        if index.is_some() && self.lines.len() > 1 {
            check.wrong(format_args!("/lines"), "INVALID", format_args!("must have one line with advised_at_index"));
        }
        let ((to, lines), note) = check.done(to.zip(lines).zip(note))?;
        let new = NewTransfer { from, to, lines, reference: reference.unwrap_or_default(), note, expected_at, by };
        let advice = index.map(i64::unsigned_abs).zip(new.lines.first().copied());
        Ok((new, advice.map(|(index, (sku, _))| AdvisedTransfer { sku, from, to, index })))
    }
}

/// `POST /stock/transfers/{id}/ship`
#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct TransferDispatch<'a> {
    #[serde(borrow)]
    lines: Option<Vec<Item<'a>>>,
}

impl TransferDispatch<'_> {
    pub fn into_step(self) -> ApiResult<TransferStep> {
        let mut check = Check::default();
        let lines = self.lines.and_then(|lines| check.items(format_args!("/lines"), &lines));
        check.done(Some(TransferStep::Ship(lines.map(|lines| lines.into_iter().map(TransferredUnits::good).collect()))))
    }
}

/// `POST /stock/transfers/{id}/receive`
#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct TransferReceipt {
    lines: Option<Vec<ArrivedLine>>,
    expected_version: Option<Whole>,
}

#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields)]
struct ArrivedLine {
    sku_id: String,
    quantity: Option<Whole>,
    damaged: Option<Whole>,
    lost: Option<Whole>,
}

impl TransferReceipt {
    /// Returns the step, and the version of the transfer that the client has seen.
    pub fn into_step(self) -> ApiResult<(TransferStep, Option<u64>)> {
        let mut check = Check::default();
        let version =
            self.expected_version.and_then(|given| check.whole(format_args!("/expected_version"), given, 1, i64::MAX));
        let lines = self.lines.map(|lines| arrived_units(&mut check, &lines));
        check.done(Some((TransferStep::Receive(lines), version.map(i64::unsigned_abs))))
    }
}

/// Returns the valid lines.
fn arrived_units(check: &mut Check, lines: &[ArrivedLine]) -> Vec<TransferredUnits> {
    let count = lines.len();
    if count > LINES_MAX {
        check.wrong(
            format_args!("/lines"),
            "TOO_MANY",
            format_args!("must have at most {LINES_MAX} lines, has {count}"),
        );
        return Vec::new();
    }
    let read = |(row, line): (usize, &ArrivedLine)| {
        let sku = check.id(format_args!("/lines/{row}/sku_id"), &line.sku_id);
        let mut units = |name: &str, given: Option<Whole>| {
            let max = QUANTITY_UNITS_MAX.into();
            given.and_then(|given| check.whole(format_args!("/lines/{row}/{name}"), given, 0, max)).unwrap_or(0) as u32
        };
        Some(TransferredUnits {
            good: units("quantity", line.quantity),
            damaged: units("damaged", line.damaged),
            lost: units("lost", line.lost),
            sku: sku?,
        })
    };
    let units: Vec<TransferredUnits> = lines.iter().enumerate().filter_map(read).collect();
    if !check.has_errors() && units.iter().all(|units| units.total() == 0) {
        check.wrong(format_args!("/lines"), "REQUIRED", format_args!("must have at least one unit"));
    }
    units
}
