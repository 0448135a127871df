//! `/coupons/batches`: who can get coupons for a promotion, and printed codes.

use agora_actors::ReadView;
use agora_api_base::{
    documents::{
        self,
        forms::{
            form::{FieldType, FormField, WhenMissing, flag, optional, preset, required},
            reader::{Form, RuleReader},
            routes,
        },
        path_id, show_written,
    },
    endpoint::{Call, Endpoint, written_document},
    request::{body::parse, check::Check, fields::Whole},
    response::{
        problem::{ApiResult, Success},
        reply::Reply,
        schema::{body, count, maybe_count, object},
    },
};
use agora_domain::{
    Command, Uid,
    coupon_request::{CodeSeed, CouponRequest},
    id::PrefixedId,
    people::Permission,
    pricing::{CheckedRule, CouponBatch, PRINTED_COUPONS_MAX, Promotion},
    quota::QuotaKey,
};
use http::Method;
use serde::Deserialize;
use serde_json::{Value, json};

const PATH: &str = "/api/v2/coupons/batches";
const ONE: &str = "/api/v2/coupons/batches/{coupon_batch_id}";

pub fn endpoints() -> Vec<Endpoint> {
    let create = |call: &Call, content| Command::Coupon(CouponRequest::CreateBatch { content, seed: new_seed(call) });
    vec![
        routes::create_by(&FORM, PATH, "createCouponBatch", create)
            .needs(Permission::PromotionsWrite)
            .about("Creates a coupon batch and its printed codes, for a promotion with `needs_coupon`.")
            .takes("NewCouponBatch")
            .makes("CouponBatch"),
        routes::list(&FORM, PATH, "listCouponBatches", Some(usage))
            .needs(Permission::PromotionsRead)
            .about("Lists coupon batches with their usage, oldest first.")
            .gives("CouponBatchPage"),
        documents::read::<CouponBatch>(ONE, "getCouponBatch")
            .needs(Permission::PromotionsRead)
            .about("Returns a coupon batch.")
            .gives("CouponBatch"),
        routes::patch(&FORM, ONE, "changeCouponBatch")
            .needs(Permission::PromotionsWrite)
            .about("Changes a coupon batch, if `If-Match` names its version. `extended_until` extends its coupons.")
            .takes("CouponBatchPatch")
            .gives("CouponBatch"),
        documents::delete::<CouponBatch>(ONE, "deleteCouponBatch")
            .needs(Permission::PromotionsWrite)
            .about("Deletes a batch that has no coupons."),
        routes::usage("/api/v2/coupons/batches/{coupon_batch_id}/usage", "getCouponBatchUsage", usage)
            .needs(Permission::PromotionsRead)
            .about("Returns the number of coupons that were claimed or printed.")
            .gives("CouponBatchUsage"),
        Endpoint::write(Method::POST, "/api/v2/coupons/batches/{coupon_batch_id}/print", "printCoupons", print)
            .needs(Permission::PromotionsWrite)
            .about("Adds coupons without an owner to a batch that is not public.")
            .takes("CouponPrint")
            .gives("CouponBatch"),
    ]
}

pub fn schemas() -> Value {
    let usage = object([("claimed", count()), ("left", maybe_count())]);
    let mut all = routes::schemas(&FORM, "CouponBatch", Some(usage));
    all["CouponPrint"] = body([("count", json!({"type": "integer", "minimum": 1, "maximum": PRINTED_COUPONS_MAX}))]);
    all
}

const FORM: Form<CouponBatch> = Form::new(fields, checked);

fn fields() -> Vec<FormField> {
    vec![
        required("code", FieldType::Code).fixed(),
        required("promotion_id", FieldType::document::<Promotion>()).fixed(),
        flag("public"),
        preset("print", FieldType::Whole(0..=PRINTED_COUPONS_MAX.into()), 0).fixed(),
        optional("total_max", FieldType::COUNT),
        FormField::new("per_customer_max", FieldType::COUNT, WhenMissing::Limit(1)),
        optional("claim_starts_at", FieldType::Start),
        optional("claim_ends_at", FieldType::End),
        optional("starts_at", FieldType::Start),
        optional("ends_at", FieldType::End),
        optional("valid_for", FieldType::Duration),
        flag("return_on_refund"),
        optional("extended_until", FieldType::End),
    ]
}

fn checked(batch: CouponBatch, reader: &mut RuleReader<'_>) -> ApiResult<CouponBatch> {
    reader.report(batch.faults());
    let promotion = reader.rows.content::<Promotion>(batch.promotion_id.uid())?;
    if promotion.is_some_and(|promotion| !promotion.needs_coupon) {
        reader.wrong("/promotion_id", "INVALID", "must be a promotion with needs_coupon");
    }
    Ok(batch)
}

fn usage(rows: &ReadView, id: Uid, batch: &CouponBatch) -> ApiResult<Value> {
    let claimed = rows.quota_used(QuotaKey::Uses(id))?;
    Ok(json!({"claimed": claimed, "left": batch.total_max.map(|limit| limit.saturating_sub(claimed))}))
}

fn new_seed(call: &Call) -> CodeSeed {
    CodeSeed(call.api.tokens.secret("coupon codes", call.api.new_trace()))
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct CouponPrintBody {
    count: Whole,
}

async fn print(mut call: Call) -> ApiResult<Reply> {
    let batch = path_id::<CouponBatch>(&call)?.uid();
    let given: CouponPrintBody = parse(&call.body().await?)?;
    let mut check = Check::default();
    let count = check.whole(format_args!("/count"), given.count, 1, PRINTED_COUPONS_MAX.into());
    let count = check.done(count.and_then(|count| u32::try_from(count).ok()))?;
    let command = |seed| Command::Coupon(CouponRequest::Print { batch, count, seed });
    // A retry has another seed, so the fingerprint has none.
    let written = call.write_under(call.key(&command(CodeSeed::default()))?, command(new_seed(&call))).await?;
    show_written::<CouponBatch>(&written, written_document(&written)?, Success::Ok)
}
