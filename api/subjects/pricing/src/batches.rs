//! `/coupons/batches`: who can get coupons for a promotion, and printed codes.

use agora_actors::ReadView;
use agora_api_base::{
    documents::{self, DocumentView},
    endpoint::{Call, Endpoint, Valid},
    forms::{Form, RuleReader, routes},
    request::{
        checked_body::{ValidFields, apply},
        inputs::Ranged,
    },
    response::{problem::ApiResult, typed::Json},
};
use agora_domain::{
    Command, Uid,
    check::CheckedRule,
    coupon_request::{CodeSeed, CouponRequest},
    document::DocumentId,
    id::PrefixedId,
    people::Permission,
    pricing::{CouponBatch, PRINTED_COUPONS_MAX, Promotion},
    quota::QuotaKey,
};
use http::Method;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::lists::{self, ListedUsage};

const PATH: &str = "/api/v2/coupons/batches";
const ONE: &str = "/api/v2/coupons/batches/{coupon_batch_id}";

pub fn endpoints() -> Vec<Endpoint> {
    let create = |call: &Call, content| Command::Coupon(CouponRequest::CreateBatch { content, seed: new_seed(call) });
    vec![
        routes::create_by(&FORM, PATH, "createCouponBatch", create)
            .needs(Permission::PromotionsWrite)
            .about("Creates a coupon batch and its printed codes, for a promotion with `needs_coupon`."),
        lists::list(PATH, "listCouponBatches", Some(usage))
            .reads(lists::WITHOUT_STATUS)
            .needs(Permission::PromotionsRead)
            .about("Lists coupon batches with their usage, oldest first."),
        documents::read::<CouponBatch>(ONE, "getCouponBatch")
            .needs(Permission::PromotionsRead)
            .about("Returns a coupon batch.")
            .returns_also::<ListedUsage<CouponBatchUsage>>(),
        routes::patch(&FORM, ONE, "changeCouponBatch")
            .needs(Permission::PromotionsWrite)
            .about("Changes a coupon batch, if `If-Match` names its version. `extended_until` extends its coupons."),
        documents::delete::<CouponBatch>(ONE, "deleteCouponBatch")
            .needs(Permission::PromotionsWrite)
            .about("Deletes a batch that has no coupons."),
        lists::usage("/api/v2/coupons/batches/{coupon_batch_id}/usage", "getCouponBatchUsage", usage)
            .needs(Permission::PromotionsRead)
            .about("Returns the number of coupons that were claimed or printed."),
        Endpoint::write(Method::POST, "/api/v2/coupons/batches/{coupon_batch_id}/print", "printCoupons", print)
            .needs(Permission::PromotionsWrite)
            .about("Adds coupons without an owner to a batch that is not public."),
    ]
}

#[derive(Serialize, JsonSchema)]
struct CouponBatchUsage {
    /// The coupons that count towards `total_max`, including printed and revoked ones.
    claimed: u64,
    /// The rest of `total_max`; null without one.
    left: Option<u64>,
}

static FORM: Form<CouponBatch> = Form::new(checked);

fn checked(batch: CouponBatch, reader: &mut RuleReader<'_>) -> ApiResult<CouponBatch> {
    reader.report(batch.faults());
    let promotion = reader.rows.content::<Promotion>(batch.promotion_id.uid())?;
    if promotion.is_some_and(|promotion| !promotion.needs_coupon) {
        reader.wrong("/promotion_id", "INVALID", "must be a promotion with needs_coupon");
    }
    Ok(batch)
}

fn usage(rows: &ReadView, id: Uid, batch: &CouponBatch) -> ApiResult<CouponBatchUsage> {
    let claimed = rows.quota_used(QuotaKey::Uses(id))?;
    Ok(CouponBatchUsage { claimed, left: batch.total_max.map(|limit| limit.saturating_sub(claimed)) })
}

fn new_seed(call: &Call) -> CodeSeed {
    CodeSeed(call.api.tokens.secret("coupon codes", call.api.new_trace()))
}

#[apply(ValidFields)]
#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
struct CouponPrint {
    /// The number of further codes.
    count: Ranged<u32, 1, { PRINTED_COUPONS_MAX as i64 }>,
}

async fn print(
    call: Call,
    id: DocumentId<CouponBatch>,
    Valid(given): Valid<CouponPrint>,
) -> ApiResult<Json<DocumentView<CouponBatch>>> {
    let command = |seed| Command::Coupon(CouponRequest::Print { batch: id.uid(), count: given.count, seed });
    // A retry has another seed, so the fingerprint has none.
    let written = call.write_under(call.key(&command(CodeSeed::default()))?, command(new_seed(&call))).await?;
    documents::shown(&written)
}
