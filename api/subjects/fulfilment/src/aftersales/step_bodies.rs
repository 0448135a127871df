//! The bodies of a case's steps, and their schemas.

use agora_api_base::{
    request::{body::parse_or_empty, check::Check, fields::Whole},
    response::{
        money::Amount,
        problem::ApiResult,
        schema::{body, boolean, filled_text, list_of, location_id, money, of, one_of, string, text, whole},
    },
    shared::items::ITEMS_MAX,
};
use agora_domain::{
    Money,
    aftersales::{CASE_LINES_MAX, CaseStep, Disposition, Findings, InspectedUnits, RefundTerms, ReturnParcel},
    command::TEXT_CHARS_MAX,
    sku::QUANTITY_UNITS_MAX,
};
use serde::Deserialize;
use serde_json::{Value, json};

use super::bodies::{check_case_lines, check_case_reason, check_evidence};

/// A step with its note or reason, and the amount that its sender expects.
pub type NotedStep = ApiResult<(CaseStep, String, Option<Money>)>;

pub fn schemas() -> Value {
    let units = || whole(0, QUANTITY_UNITS_MAX.into());
    let (note, reason) = (|| ("note?", text(TEXT_CHARS_MAX)), || ("reason", filled_text(TEXT_CHARS_MAX)));
    let expected_amount = || ("expected_amount?", money(0));
    json!({
        "CaseNote": body([note()]),
        "CaseDecision": body([("amount?", money(1)), ("shipping?", boolean()), expected_amount(), note()]),
        "CaseRejection": body([reason()]),
        "CaseAppeal": body([reason(), ("evidence?", of("Evidence"))]),
        "ReturnParcel": body([("carrier", string()), ("tracking_no", string())]),
        "Inspection": body([
            ("disposition?", one_of(&["GOOD", "DAMAGED", "LOST"])),
            ("lines?", list_of(of("InspectedLine"), 1, CASE_LINES_MAX)),
            ("location_id?", location_id()),
            note(),
        ]),
        "InspectedLine": body([("line_id", whole(1, ITEMS_MAX as i64)), ("good?", units()), ("damaged?", units()), ("lost?", units())]),
        "ReplacementParcel": body([
            ("carrier", string()),
            ("tracking_no?", string()),
            ("location_id?", location_id()),
            expected_amount(),
            note(),
        ]),
    })
}

fn noted(mut check: Check, step: Option<CaseStep>, note: Option<String>, expected: Option<Amount<'_>>) -> NotedStep {
    let note = check.text(format_args!("/note"), note);
    let expected = expected.and_then(|given| check.money(format_args!("/expected_amount"), &given, false));
    let (step, note) = check.done(step.zip(note))?;
    Ok((step, note, expected))
}

#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct CaseNote {
    note: Option<String>,
}

impl CaseNote {
    pub fn read(body: &[u8], step: CaseStep) -> NotedStep {
        noted(Check::default(), Some(step), parse_or_empty::<Self>(body)?.note, None)
    }
}

#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct CaseDecision<'a> {
    #[serde(borrow)]
    amount: Option<Amount<'a>>,
    shipping: Option<bool>,
    #[serde(borrow)]
    expected_amount: Option<Amount<'a>>,
    note: Option<String>,
}

impl<'a> CaseDecision<'a> {
    pub fn read(body: &'a [u8], step: fn(RefundTerms) -> CaseStep) -> NotedStep {
        let (mut check, Self { amount, shipping, expected_amount, note }) = (Check::default(), parse_or_empty(body)?);
        let amount = amount.and_then(|given| check.refund_amount(&given));
        noted(check, Some(step(RefundTerms { amount, shipping })), note, expected_amount)
    }
}

#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct CaseRejection {
    reason: Option<String>,
}

impl CaseRejection {
    pub fn read(body: &[u8]) -> NotedStep {
        let mut check = Check::default();
        let reason = check_case_reason(&mut check, parse_or_empty::<Self>(body)?.reason);
        Ok((CaseStep::Reject, check.done(reason)?, None))
    }
}

#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct AppealBody {
    reason: Option<String>,
    evidence: Option<Vec<String>>,
}

impl AppealBody {
    pub fn read(body: &[u8]) -> NotedStep {
        let (mut check, Self { reason, evidence }) = (Check::default(), parse_or_empty(body)?);
        let (reason, evidence) = (check_case_reason(&mut check, reason), check_evidence(&mut check, evidence));
        Ok((CaseStep::Appeal { evidence }, check.done(reason)?, None))
    }
}

#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct ReturnParcelBody {
    carrier: String,
    tracking_no: String,
}

impl ReturnParcelBody {
    pub fn read(body: &[u8]) -> NotedStep {
        let (mut check, Self { carrier, tracking_no }) = (Check::default(), parse_or_empty(body)?);
        let carrier = check.parsed(format_args!("/carrier"), &carrier);
        let tracking_no = check.parsed(format_args!("/tracking_no"), &tracking_no);
        let (carrier, tracking_no) = check.done(carrier.zip(tracking_no))?;
        Ok((CaseStep::BuyerShip(ReturnParcel { carrier, tracking_no }), String::new(), None))
    }
}

#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct InspectionBody {
    disposition: Option<Disposition>,
    lines: Option<Vec<InspectedLine>>,
    location_id: Option<String>,
    note: Option<String>,
}

#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields)]
struct InspectedLine {
    line_id: Whole,
    good: Option<Whole>,
    damaged: Option<Whole>,
    lost: Option<Whole>,
}

impl InspectionBody {
    pub fn read(body: &[u8]) -> NotedStep {
        let (mut check, Self { disposition, lines, location_id, note }) = (Check::default(), parse_or_empty(body)?);
        let findings = match (disposition, lines) {
            (Some(all), None) => Some(Findings::All(all)),
            (None, Some(lines)) => {
                Some(Findings::Lines(check_case_lines(&mut check, &lines, |line| line.line_id, inspected_units)))
            }
            _ => {
                check.wrong(format_args!(""), "INVALID", format_args!("must have exactly one of: disposition, lines"));
                None
            }
        };
        let location = location_id.and_then(|text| check.location(format_args!("/location_id"), &text));
        noted(check, findings.map(|findings| CaseStep::Inspect { findings, location }), note, None)
    }
}

fn inspected_units(check: &mut Check, row: usize, line: &InspectedLine) -> Option<InspectedUnits> {
    let [good, damaged, lost] =
        [("good", line.good), ("damaged", line.damaged), ("lost", line.lost)].map(|(name, units)| {
            units.map_or(Some(0), |units| {
                check.whole(format_args!("/lines/{row}/{name}"), units, 0, QUANTITY_UNITS_MAX.into())
            })
        });
    Some(InspectedUnits { good: good? as u32, damaged: damaged? as u32, lost: lost? as u32 })
}

#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct ReplacementParcel<'a> {
    carrier: String,
    tracking_no: Option<String>,
    location_id: Option<String>,
    #[serde(borrow)]
    expected_amount: Option<Amount<'a>>,
    note: Option<String>,
}

impl ReplacementParcel<'_> {
    pub fn read(body: &[u8]) -> NotedStep {
        let (mut check, ReplacementParcel { carrier, tracking_no, location_id, expected_amount, note }) =
            (Check::default(), parse_or_empty(body)?);
        let carrier = check.parsed(format_args!("/carrier"), &carrier);
        let tracking_no = tracking_no.and_then(|text| check.parsed(format_args!("/tracking_no"), &text));
        let location = location_id.and_then(|text| check.location(format_args!("/location_id"), &text));
        let step = carrier.map(|carrier| CaseStep::ShipReplacement { carrier, tracking_no, location });
        noted(check, step, note, expected_amount)
    }
}
