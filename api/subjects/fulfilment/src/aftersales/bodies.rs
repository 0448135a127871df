//! The body of a new case, and the checks that it shares with later steps.

use std::collections::BTreeMap;

use agora_api_base::{
    components::alias,
    request::{
        check::Check,
        inputs::{FreeText, GivenId, GivenOrder, Ranged},
    },
    response::{money::GivenMoney, problem::ApiResult},
    shared::items::ITEMS_MAX,
};
use agora_domain::{
    ErrorText, SkuId,
    aftersales::{CASE_LINES_MAX, CaseType, EVIDENCE_MAX, NewCase, NewCaseLine},
    media::PictureHash,
    sku::QUANTITY_UNITS_MAX,
};
use schemars::JsonSchema;
use serde::Deserialize;

pub(super) type GivenLineId = Ranged<u32, 1, { ITEMS_MAX as i64 }>;
pub(super) type GivenCaseUnits<const MIN: i64> = Ranged<u32, MIN, { QUANTITY_UNITS_MAX as i64 }>;

#[derive(Default, Deserialize, JsonSchema)]
#[serde(transparent)]
#[schemars(rename = "Evidence", with = "Vec<PictureHash>", extend("maxItems" = EVIDENCE_MAX))]
pub(super) struct GivenEvidence(Vec<String>);

#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
#[schemars(rename = "NewAftersale")]
pub struct CaseBody {
    order_no: GivenOrder,
    #[serde(rename = "type")]
    kind: CaseType,
    /// The units, with each line once.
    #[schemars(length(min = 1, max = CASE_LINES_MAX))]
    lines: Vec<CaseLineBody>,
    #[schemars(required, length(min = 1))]
    reason: Option<FreeText>,
    evidence: Option<GivenEvidence>,
    /// For `CLAIM`: the compensation. Default: the whole value of the units.
    amount: Option<GivenMoney<1>>,
    /// For `REFUND_ONLY`: whether shipped units are meant. Default: unshipped ones, if there are enough.
    shipped: Option<bool>,
    /// Opens the case after the time for requests. Needs `refunds:write`.
    ignore_window: Option<bool>,
}

#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
#[schemars(inline, transform = alias("qty", "quantity"))]
struct CaseLineBody {
    line_id: GivenLineId,
    /// Units of this line.
    #[serde(alias = "qty")]
    quantity: GivenCaseUnits<1>,
    /// For `EXCHANGE`: the SKU to send instead. Default: the same one.
    exchange_sku_id: Option<GivenId<SkuId>>,
}

impl CaseBody {
    /// A preview needs no reason, so that a form can show the amount before it is complete.
    pub fn into_request(self, is_preview: bool) -> ApiResult<NewCase> {
        let mut check = Check::default();
        let (kind, shipped, ignore_window) = (self.kind, self.shipped, self.ignore_window == Some(true));
        let order = check.read("/order_no", self.order_no);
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
            check.wrong("/amount", "INVALID", "is only for the type CLAIM");
        }
        if shipped == Some(false) && kind != CaseType::RefundOnly {
            check.wrong("/shipped", "INVALID", "can be false only for the type REFUND_ONLY");
        }
        let amount = check.value("/amount", self.amount);
        let evidence = check_evidence(&mut check, self.evidence);
        let reason = if is_preview {
            check.read("/reason", self.reason.unwrap_or_default())
        } else {
            check_case_reason(&mut check, self.reason)
        };
        let (order, reason) = check.done(order.zip(reason))?;
        Ok(NewCase { order, kind, lines, reason, evidence, amount, shipped, ignore_window })
    }
}

impl CaseLineBody {
    fn read(&self, check: &mut Check, row: usize, kind: CaseType) -> Option<(u32, Option<SkuId>)> {
        let sku = check.value(format_args!("/lines/{row}/exchange_sku_id"), self.exchange_sku_id.clone());
        if sku.is_some() && kind != CaseType::Exchange {
            check.wrong(format_args!("/lines/{row}/exchange_sku_id"), "INVALID", "is only for the type EXCHANGE");
        }
        Some((check.read(format_args!("/lines/{row}/quantity"), self.quantity)?, sku))
    }
}

/// Returns the valid lines with their ids, in ascending order.
pub(super) fn check_case_lines<L, T>(
    check: &mut Check,
    lines: &[L],
    id: fn(&L) -> GivenLineId,
    read: impl Fn(&mut Check, usize, &L) -> Option<T>,
) -> Vec<(u32, T)> {
    if !(1..=CASE_LINES_MAX).contains(&lines.len()) {
        let message = ErrorText::new("must have 1 to {max} lines, has {count}")
            .with("max", CASE_LINES_MAX)
            .with("count", lines.len());
        check.wrong("/lines", "WRONG_LENGTH", message);
    }
    let mut valid = BTreeMap::new();
    for (row, line) in lines.iter().enumerate().take(CASE_LINES_MAX) {
        let line_id = check.read(format_args!("/lines/{row}/line_id"), id(line));
        if let Some((line_id, line)) = line_id.zip(read(check, row, line))
            && valid.insert(line_id, line).is_some()
        {
            check.wrong(format_args!("/lines/{row}/line_id"), "DUPLICATE", "must not be in the list twice");
        }
    }
    valid.into_iter().collect()
}

pub(super) fn check_case_reason(check: &mut Check, reason: Option<FreeText>) -> Option<String> {
    let reason = check.read("/reason", reason.unwrap_or_default())?;
    if reason.trim().is_empty() {
        check.wrong("/reason", "REQUIRED", "must not be empty");
    }
    Some(reason)
}

pub(super) fn check_evidence(check: &mut Check, photos: Option<GivenEvidence>) -> Vec<String> {
    let photos = photos.unwrap_or_default().0;
    if photos.len() > EVIDENCE_MAX {
        let message = ErrorText::new("must have at most {max} photos, has {count}")
            .with("max", EVIDENCE_MAX)
            .with("count", photos.len());
        check.wrong("/evidence", "TOO_MANY", message);
    }
    for (row, _) in photos.iter().enumerate().filter(|(_, hash)| PictureHash::parse(hash).is_none()) {
        check.wrong(format_args!("/evidence/{row}"), "INVALID", "must be a hash from POST /aftersales/photos");
    }
    photos
}
