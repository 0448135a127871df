//! The bodies of a case's steps.

use agora_api_base::{
    endpoint::{OptionalSentBody, SentBody},
    request::{
        body::parse_or_empty,
        check::Check,
        inputs::{FreeText, GivenId},
    },
    response::{money::GivenMoney, problem::ApiResult},
};
use agora_domain::{
    Money,
    aftersales::{CASE_LINES_MAX, CaseStep, Disposition, Findings, InspectedUnits, RefundTerms, ReturnParcel},
    sku::LocationId,
};
use schemars::JsonSchema;
use serde::Deserialize;

use super::bodies::{GivenCaseUnits, GivenEvidence, GivenLineId, check_case_lines, check_case_reason, check_evidence};

/// A step with its note or reason, and the amount that its sender expects.
pub type NotedStep = ApiResult<(CaseStep, String, Option<Money>)>;

fn noted(mut check: Check, step: Option<CaseStep>, note: Option<FreeText>, expected: Option<GivenMoney>) -> NotedStep {
    let note = check.read("/note", note.unwrap_or_default());
    let expected = check.value("/expected_amount", expected);
    let (step, note) = check.done(step.zip(note))?;
    Ok((step, note, expected))
}

#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct CaseNote {
    /// The buyer sees it.
    note: Option<FreeText>,
}

impl CaseNote {
    pub fn read(body: &OptionalSentBody<Self>, step: CaseStep) -> NotedStep {
        noted(Check::default(), Some(step), body.parse()?.note, None)
    }
}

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
        let (mut check, Self { amount, shipping, expected_amount, note }) = (Check::default(), body.parse()?);
        let amount = check.value("/amount", amount);
        noted(check, Some(step(RefundTerms { amount, shipping })), note, expected_amount)
    }
}

#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct CaseRejection {
    /// The buyer sees it.
    #[schemars(required, length(min = 1))]
    reason: Option<FreeText>,
}

impl CaseRejection {
    pub fn read(body: &SentBody<Self>) -> NotedStep {
        let mut check = Check::default();
        let reason = check_case_reason(&mut check, parse_or_empty::<Self>(body.bytes())?.reason);
        Ok((CaseStep::Reject, check.done(reason)?, None))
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

impl AppealBody {
    pub fn read(body: &SentBody<Self>) -> NotedStep {
        let (mut check, Self { reason, evidence }) = (Check::default(), parse_or_empty(body.bytes())?);
        let (reason, evidence) = (check_case_reason(&mut check, reason), check_evidence(&mut check, evidence));
        Ok((CaseStep::Appeal { evidence }, check.done(reason)?, None))
    }
}

#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
#[schemars(rename = "ReturnParcel")]
pub struct ReturnParcelBody {
    /// A code from `GET /carriers`, or any other name of up to 40 characters.
    carrier: String,
    /// Up to 40 Latin letters and digits. It is stored in capitals, without spaces and hyphens.
    tracking_no: String,
}

impl ReturnParcelBody {
    pub fn read(body: &SentBody<Self>) -> NotedStep {
        let (mut check, Self { carrier, tracking_no }) = (Check::default(), parse_or_empty(body.bytes())?);
        let carrier = check.parsed(format_args!("/carrier"), &carrier);
        let tracking_no = check.parsed(format_args!("/tracking_no"), &tracking_no);
        let (carrier, tracking_no) = check.done(carrier.zip(tracking_no))?;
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

impl InspectionBody {
    pub fn read(body: &SentBody<Self>) -> NotedStep {
        let (mut check, Self { disposition, lines, location_id, note }) =
            (Check::default(), parse_or_empty(body.bytes())?);
        let findings = match (disposition, lines) {
            (Some(all), None) => Some(Findings::All(all)),
            (None, Some(lines)) => {
                Some(Findings::Lines(check_case_lines(&mut check, &lines, |line| line.line_id, inspected_units)))
            }
            _ => {
                check.wrong("", "INVALID", "must have exactly one of: disposition, lines");
                None
            }
        };
        let location = check.value("/location_id", location_id);
        noted(check, findings.map(|findings| CaseStep::Inspect { findings, location }), note, None)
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

#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct ReplacementParcel {
    /// A code from `GET /carriers`, or any other name of up to 40 characters.
    carrier: String,
    /// Up to 40 Latin letters and digits. It is stored in capitals, without spaces and hyphens.
    tracking_no: Option<String>,
    /// Default: where the units are reserved.
    location_id: Option<GivenId<LocationId>>,
    /// The `amount` of the case in a read or a preview. Any other is rejected with 409 `PRICE_CHANGED`.
    expected_amount: Option<GivenMoney>,
    /// The buyer sees it.
    note: Option<FreeText>,
}

impl ReplacementParcel {
    pub fn read(body: &SentBody<Self>) -> NotedStep {
        let (mut check, ReplacementParcel { carrier, tracking_no, location_id, expected_amount, note }) =
            (Check::default(), parse_or_empty(body.bytes())?);
        let carrier = check.parsed(format_args!("/carrier"), &carrier);
        let tracking_no = tracking_no.and_then(|text| check.parsed(format_args!("/tracking_no"), &text));
        let location = check.value("/location_id", location_id);
        let step = carrier.map(|carrier| CaseStep::ShipReplacement { carrier, tracking_no, location });
        noted(check, step, note, expected_amount)
    }
}
