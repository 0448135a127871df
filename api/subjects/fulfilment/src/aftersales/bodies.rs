//! The body of a new case, and the checks that it shares with later steps.

use std::collections::BTreeMap;

use agora_api_base::{
    request::{check::Check, fields::Whole},
    response::{
        money::Amount,
        problem::ApiResult,
        schema::{body, boolean, filled_text, hex, id, money, of, order_no, whole},
    },
    shared::items::ITEMS_MAX,
};
use agora_domain::{
    SkuId,
    aftersales::{CASE_LINES_MAX, CaseType, EVIDENCE_MAX, NewCase, NewCaseLine},
    command::TEXT_CHARS_MAX,
    media::PictureHash,
    sku::QUANTITY_UNITS_MAX,
};
use serde::Deserialize;
use serde_json::{Value, json};

pub fn schemas() -> Value {
    let line = body([
        ("line_id", whole(1, ITEMS_MAX as i64)),
        ("quantity", whole(1, QUANTITY_UNITS_MAX.into())),
        ("exchange_sku_id?", id("sku_")),
    ]);
    json!({
        "NewAftersale": body([
            ("order_no", order_no()),
            ("type", of("CaseType")),
            ("lines", json!({"type": "array", "items": line, "minItems": 1, "maxItems": CASE_LINES_MAX})),
            ("reason", filled_text(TEXT_CHARS_MAX)),
            ("evidence?", of("Evidence")),
            ("amount?", money(1)),
            ("shipped?", boolean()),
            ("ignore_window?", boolean()),
        ]),
        "Evidence": {"type": "array", "items": hex(64), "maxItems": EVIDENCE_MAX},
    })
}

/// `POST /aftersales`
#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct CaseBody<'a> {
    order_no: String,
    #[serde(rename = "type")]
    kind: CaseType,
    lines: Vec<CaseLineBody>,
    reason: Option<String>,
    evidence: Option<Vec<String>>,
    #[serde(borrow)]
    amount: Option<Amount<'a>>,
    shipped: Option<bool>,
    ignore_window: Option<bool>,
}

#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields)]
struct CaseLineBody {
    line_id: Whole,
    #[serde(alias = "qty")]
    quantity: Whole,
    exchange_sku_id: Option<String>,
}

impl CaseBody<'_> {
    /// A preview needs no reason, so that a form can show the amount before it is complete.
    pub fn into_request(self, is_preview: bool) -> ApiResult<NewCase> {
        let mut check = Check::default();
        let (kind, shipped, ignore_window) = (self.kind, self.shipped, self.ignore_window == Some(true));
        let order = check.order_no(format_args!("/order_no"), &self.order_no);
        let lines = check_case_lines(
            &mut check,
            &self.lines,
            |line| line.line_id,
            |check, row, line| line.read(check, row, kind),
        );
        let lines = lines
            .into_iter()
            .map(|(line_id, (quantity, exchange_sku))| NewCaseLine { line_id, quantity, exchange_sku })
            .collect();
        if self.amount.is_some() && kind != CaseType::Claim {
            check.wrong(format_args!("/amount"), "INVALID", format_args!("is only for the type CLAIM"));
        }
        if shipped == Some(false) && kind != CaseType::RefundOnly {
            check.wrong(
                format_args!("/shipped"),
                "INVALID",
                format_args!("can be false only for the type REFUND_ONLY"),
            );
        }
        let amount = self.amount.and_then(|given| check.refund_amount(&given));
        let evidence = check_evidence(&mut check, self.evidence);
        let reason = if is_preview {
            check.text(format_args!("/reason"), self.reason)
        } else {
            check_case_reason(&mut check, self.reason)
        };
        let (order, reason) = check.done(order.zip(reason))?;
        Ok(NewCase { order, kind, lines, reason, evidence, amount, shipped, ignore_window })
    }
}

impl CaseLineBody {
    fn read(&self, check: &mut Check, row: usize, kind: CaseType) -> Option<(u32, Option<SkuId>)> {
        let sku =
            self.exchange_sku_id.as_ref().and_then(|text| check.id(format_args!("/lines/{row}/exchange_sku_id"), text));
        if sku.is_some() && kind != CaseType::Exchange {
            check.wrong(
                format_args!("/lines/{row}/exchange_sku_id"),
                "INVALID",
                format_args!("is only for the type EXCHANGE"),
            );
        }
        Some((
            check.whole(format_args!("/lines/{row}/quantity"), self.quantity, 1, QUANTITY_UNITS_MAX.into())? as u32,
            sku,
        ))
    }
}

/// Returns the valid lines with their ids, in ascending order.
pub(super) fn check_case_lines<L, T>(
    check: &mut Check,
    lines: &[L],
    id: fn(&L) -> Whole,
    read: impl Fn(&mut Check, usize, &L) -> Option<T>,
) -> Vec<(u32, T)> {
    if !(1..=CASE_LINES_MAX).contains(&lines.len()) {
        check.wrong(
            format_args!("/lines"),
            "WRONG_LENGTH",
            format_args!("must have 1 to {CASE_LINES_MAX} lines, has {}", lines.len()),
        );
    }
    let mut valid = BTreeMap::new();
    for (row, line) in lines.iter().enumerate().take(CASE_LINES_MAX) {
        let line_id = check.whole(format_args!("/lines/{row}/line_id"), id(line), 1, ITEMS_MAX as i64);
        if let Some((line_id, line)) = line_id.zip(read(check, row, line))
            && valid.insert(line_id as u32, line).is_some()
        {
            check.wrong(
                format_args!("/lines/{row}/line_id"),
                "DUPLICATE",
                format_args!("must not be in the list twice"),
            );
        }
    }
    valid.into_iter().collect()
}

pub(super) fn check_case_reason(check: &mut Check, reason: Option<String>) -> Option<String> {
    let reason = check.text(format_args!("/reason"), reason)?;
    if reason.trim().is_empty() {
        check.wrong(format_args!("/reason"), "REQUIRED", format_args!("must not be empty"));
    }
    Some(reason)
}

pub(super) fn check_evidence(check: &mut Check, photos: Option<Vec<String>>) -> Vec<String> {
    let photos = photos.unwrap_or_default();
    if photos.len() > EVIDENCE_MAX {
        check.wrong(
            format_args!("/evidence"),
            "TOO_MANY",
            format_args!("must have at most {EVIDENCE_MAX} photos, has {}", photos.len()),
        );
    }
    for (row, _) in photos.iter().enumerate().filter(|(_, hash)| PictureHash::parse(hash).is_none()) {
        check.wrong(
            format_args!("/evidence/{row}"),
            "INVALID",
            format_args!("must be a hash from POST /aftersales/photos"),
        );
    }
    photos
}
