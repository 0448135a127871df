//! The bodies of a case's steps.

use std::fmt;

use agora_api_base::{
    endpoint::{OptionalSentBody, SentBody, ValidBody},
    request::{
        body::parse_or_empty,
        check::Check,
        checked_body::{Checked, ValidFields, apply, valid},
        inputs::{FreeText, GivenId, Unchecked},
    },
    response::{money::GivenMoney, problem::ApiResult},
};
use agora_domain::{
    Money,
    aftersales::{CASE_LINES_MAX, CaseStep, Disposition, Findings, InspectedUnits, RefundTerms, ReturnParcel},
    fulfilment::{CarrierCode, TrackingNo},
    sku::LocationId,
};
use schemars::JsonSchema;
use serde::Deserialize;

use super::bodies::{GivenCaseUnits, GivenEvidence, GivenLineId, check_case_lines, check_case_reason, check_evidence};
use crate::parsed::ParsedText;

/// A step with its note or reason, and the amount that its sender expects.
pub type NotedStep = ApiResult<(CaseStep, String, Option<Money>)>;

/// Checks a required body. An empty one counts as `{}`, so that the response names the missing fields.
fn checked<B: ValidBody>(body: &SentBody<B>) -> ApiResult<Checked<B>> {
    valid(parse_or_empty::<B>(body.bytes())?)
}

#[apply(ValidFields)]
#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct CaseNote {
    /// The buyer sees it.
    note: Option<FreeText>,
}

impl CaseNote {
    pub fn read(body: &OptionalSentBody<Self>, step: CaseStep) -> NotedStep {
        Ok((step, body.valid()?.note.unwrap_or_default(), None))
    }
}

#[apply(ValidFields)]
#[errors_first(amount, note)]
#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct CaseDecision {
    /// The money for the units, if it is less than their value.
    amount: Option<GivenMoney<1>>,
    /// Refunds the shipping fee too.
    shipping: Option<bool>,
    /// The `amount` of the case in a read or a preview. Any other is rejected with 409 `PRICE_CHANGED`.
    expected_amount: Option<GivenMoney>,
    /// The buyer sees it.
    note: Option<FreeText>,
}

impl CaseDecision {
    pub fn read(body: &OptionalSentBody<Self>, step: fn(RefundTerms) -> CaseStep) -> NotedStep {
        let given = body.valid()?;
        let terms = RefundTerms { amount: given.amount, shipping: given.shipping };
        Ok((step(terms), given.note.unwrap_or_default(), given.expected_amount))
    }
}

#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct CaseRejection {
    /// The buyer sees it.
    #[schemars(required, length(min = 1))]
    reason: Option<FreeText>,
}

impl Unchecked for CaseRejection {
    type Valid = String;

    fn check(self, check: &mut Check, _: fmt::Arguments<'_>) -> Option<String> {
        check_case_reason(check, self.reason)
    }
}

impl CaseRejection {
    pub fn read(body: &SentBody<Self>) -> NotedStep {
        Ok((CaseStep::Reject, checked(body)?, None))
    }
}

#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
#[schemars(rename = "CaseAppeal")]
pub struct AppealBody {
    #[schemars(required, length(min = 1))]
    reason: Option<FreeText>,
    evidence: Option<GivenEvidence>,
}

impl Unchecked for AppealBody {
    type Valid = (CaseStep, String);

    fn check(self, check: &mut Check, _: fmt::Arguments<'_>) -> Option<(CaseStep, String)> {
        let reason = check_case_reason(check, self.reason);
        let evidence = check_evidence(check, self.evidence);
        Some((CaseStep::Appeal { evidence }, reason?))
    }
}

impl AppealBody {
    pub fn read(body: &SentBody<Self>) -> NotedStep {
        let (step, reason) = checked(body)?;
        Ok((step, reason, None))
    }
}

#[apply(ValidFields)]
#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
#[schemars(rename = "ReturnParcel")]
pub struct ReturnParcelBody {
    /// A code from `GET /carriers`, or any other name of up to 40 characters.
    carrier: ParsedText<CarrierCode>,
    /// Up to 40 Latin letters and digits. It is stored in capitals, without spaces and hyphens.
    tracking_no: ParsedText<TrackingNo>,
}

impl ReturnParcelBody {
    pub fn read(body: &SentBody<Self>) -> NotedStep {
        let Checked::<Self> { carrier, tracking_no } = checked(body)?;
        Ok((CaseStep::BuyerShip(ReturnParcel { carrier, tracking_no }), String::new(), None))
    }
}

#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
#[schemars(rename = "Inspection")]
pub struct InspectionBody {
    /// The finding for all units, instead of `lines`.
    disposition: Option<Disposition>,
    /// Must account for each unit of the case.
    #[schemars(length(min = 1, max = CASE_LINES_MAX))]
    lines: Option<Vec<InspectedLine>>,
    /// Where the units are restocked. Default: where they came from.
    location_id: Option<GivenId<LocationId>>,
    /// The buyer sees it.
    note: Option<FreeText>,
}

#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
struct InspectedLine {
    line_id: GivenLineId,
    /// Units that are on hand again.
    good: Option<GivenCaseUnits<0>>,
    /// Units that become damaged stock.
    damaged: Option<GivenCaseUnits<0>>,
    /// Units that have not arrived.
    lost: Option<GivenCaseUnits<0>>,
}

impl Unchecked for InspectionBody {
    type Valid = (CaseStep, String);

    fn check(self, check: &mut Check, _: fmt::Arguments<'_>) -> Option<(CaseStep, String)> {
        let findings = match (self.disposition, self.lines) {
            (Some(all), None) => Some(Findings::All(all)),
            (None, Some(lines)) => {
                Some(Findings::Lines(check_case_lines(check, &lines, |line| line.line_id, inspected_units)))
            }
            _ => {
                check.wrong("", "INVALID", "must have exactly one of: disposition, lines");
                None
            }
        };
        let location = check.value("/location_id", self.location_id);
        let note = check.value("/note", self.note).unwrap_or_default();
        Some((CaseStep::Inspect { findings: findings?, location }, note))
    }
}

impl InspectionBody {
    pub fn read(body: &SentBody<Self>) -> NotedStep {
        let (step, note) = checked(body)?;
        Ok((step, note, None))
    }
}

fn inspected_units(check: &mut Check, row: usize, line: &InspectedLine) -> Option<InspectedUnits> {
    let mut units = |name, given: Option<GivenCaseUnits<0>>| {
        check.read(format_args!("/lines/{row}/{name}"), given).map(Option::unwrap_or_default)
    };
    let good = units("good", line.good);
    let damaged = units("damaged", line.damaged);
    let lost = units("lost", line.lost);
    Some(InspectedUnits { good: good?, damaged: damaged?, lost: lost? })
}

#[apply(ValidFields)]
#[errors_first(carrier, tracking_no, location_id, note)]
#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct ReplacementParcel {
    /// A code from `GET /carriers`, or any other name of up to 40 characters.
    carrier: ParsedText<CarrierCode>,
    /// Up to 40 Latin letters and digits. It is stored in capitals, without spaces and hyphens.
    tracking_no: Option<ParsedText<TrackingNo>>,
    /// Default: where the units are reserved.
    location_id: Option<GivenId<LocationId>>,
    /// The `amount` of the case in a read or a preview. Any other is rejected with 409 `PRICE_CHANGED`.
    expected_amount: Option<GivenMoney>,
    /// The buyer sees it.
    note: Option<FreeText>,
}

impl ReplacementParcel {
    pub fn read(body: &SentBody<Self>) -> NotedStep {
        let Checked::<Self> { carrier, tracking_no, location_id, expected_amount, note } = checked(body)?;
        let step = CaseStep::ShipReplacement { carrier, tracking_no, location: location_id };
        Ok((step, note.unwrap_or_default(), expected_amount))
    }
}
