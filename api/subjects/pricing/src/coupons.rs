//! `/coupons`: claiming, listing and revoking individual coupons.

use agora_actors::{Consistency, ReadView, Written};
use agora_api_base::{
    access::{auth::Access, permissions::OpenTo},
    documents::{
        self, DocumentView,
        forms::{
            routes::{has_status, wanted_statuses},
            write::customer_of,
        },
    },
    endpoint::{Call, Endpoint, written_document},
    request::{
        body::{parse, parse_or_empty},
        check::Check,
        headers::Reading,
        parameters,
    },
    response::{
        page,
        problem::{ApiResult, Problem, Success},
        reply::Reply,
        schema::{about, body, boolean, id, label, object, one_of, or_null, string, text, time},
    },
};
use agora_domain::{
    AccountId, Command, Document, Uid,
    command::{CODE_CHARS_MAX, TEXT_CHARS_MAX},
    coupon_request::CouponRequest,
    document::{DocumentBody, ListKey},
    id::PrefixedId,
    people::Permission,
    pricing::{Coupon, CouponBatch},
};
use http::Method;
use serde::Deserialize;
use serde_json::{Value, json};

const PATH: &str = "/api/v2/coupons";
const STATUSES: &[&str] = &["AVAILABLE", "LOCKED", "REDEEMED", "EXPIRED", "REVOKED", "RELEASED"];

pub fn endpoints() -> Vec<Endpoint> {
    vec![
        Endpoint::write(Method::POST, "/api/v2/coupons/claim", "claimCoupon", claim)
            .needs(Permission::PromotionsWrite)
            .open_to(OpenTo::Customers)
            .for_one_account()
            .about("Issues a coupon of a batch to a customer. Customers themselves can claim only public ones.")
            .takes("CouponClaim")
            .makes("Coupon"),
        Endpoint::get(PATH, Access::Shop, "listCoupons", |call: Call| async move {
            list_coupons(&call, call.caller.account).await
        })
        .needs(Permission::PromotionsRead)
        .for_one_account()
        .about("Lists coupons, oldest first. With `status_in`, a page may be short although more follow.")
        .reads(&["limit", "cursor", "customer_id", "batch", "status_in"])
        .describes(parameter)
        .gives("CouponPage"),
        Endpoint::get("/api/v2/me/coupons", Access::Customer, "listMyCoupons", async |call: Call| {
            list_coupons(&call, call.caller.account).await
        })
        .about("Lists the customer's coupons.")
        .reads(&["status_in", "limit", "cursor"])
        .describes(parameter)
        .gives("CouponPage"),
        Endpoint::get("/api/v2/coupons/{code}", Access::Shop, "getCoupon", read)
            .needs(Permission::PromotionsRead)
            .about("Returns a coupon.")
            .describes(parameter)
            .gives("Coupon"),
        Endpoint::write(Method::POST, "/api/v2/coupons/{code}/revoke", "revokeCoupon", revoke)
            .needs(Permission::PromotionsWrite)
            .about("Revokes a coupon that is available.")
            .describes(parameter)
            .may_take("CouponRevocation")
            .gives("Coupon"),
    ]
}

fn parameter(name: &str) -> Option<Value> {
    Some(match name {
        "code" => parameters::like("NEW50-7K3F9Q2M", "The code of the coupon, in any case."),
        "customer_id" => about(id(AccountId::PREFIX), "Selects the coupons of one customer."),
        "batch" => parameters::like("NEW50", "Selects by the code of the batch, in any case."),
        "status_in" => parameters::statuses(STATUSES),
        _ => return None,
    })
}

pub fn schemas() -> Value {
    json!({
        "CouponClaim": body([("code", label(CODE_CHARS_MAX)), ("customer_id?", id(AccountId::PREFIX))]),
        "CouponRevocation": body([("reason?", text(TEXT_CHARS_MAX))]),
        "Coupon": documents::schema::<Coupon>(object([
            ("code", string()),
            ("batch_id", id(CouponBatch::KIND.id_prefix)),
            ("batch", string()),
            ("promotion", string()),
            ("customer_id", or_null(id(AccountId::PREFIX))),
            ("status", one_of(STATUSES)),
            ("starts_at", or_null(time())),
            ("ends_at", or_null(time())),
            ("order_no", or_null(string())),
            ("return_on_refund", boolean()),
            ("revoke_reason?", string()),
            ("provisional?", boolean()),
            ("deferred?", boolean()),
            ("printed_by?", string()),
        ])),
        "CouponPage": page::schema("Coupon"),
    })
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct CouponClaimBody {
    code: String,
    customer_id: Option<String>,
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct CouponRevocationBody {
    reason: Option<String>,
}

/// Shows a coupon with its current status. The reason of a revocation is for staff only.
fn show(call: &Call, document: &Document) -> ApiResult<Value> {
    let mut coupon = call.api.shop.rules()?.extended(document.read()?);
    coupon.status = coupon.status_at(call.api.shop.wall_ms());
    coupon.revoke_reason.take_if(|_| call.caller.account.is_some());
    Ok(json!(DocumentView::with(coupon, document, document.index)))
}

fn show_written(written: &Written, success: Success) -> ApiResult<Reply> {
    documents::show_written::<Coupon>(written, written_document(written)?, success)
}

/// Returns the coupon whose code is in the path.
fn find(call: &Call, rows: &ReadView) -> ApiResult<Document> {
    let code: String = Coupon::normal_code(call.param("code")).chars().take(CODE_CHARS_MAX).collect();
    let found = rows.document_by_code::<Coupon>(&code)?;
    found.ok_or_else(|| Problem::not_found(Coupon::KIND.name, code))
}

async fn claim(mut call: Call) -> ApiResult<Reply> {
    let given: CouponClaimBody = parse(&call.body().await?)?;
    let mut check = Check::default();
    let code = check.label(format_args!("/code"), &Coupon::normal_code(&given.code), CODE_CHARS_MAX);
    let batch_code = check.done(code)?;
    let customer = customer_of(&call, given.customer_id.as_deref())?;
    call.check_guesses(std::slice::from_ref(&batch_code)).await?;
    let request = CouponRequest::Claim { batch_code, customer, is_by_staff: call.caller.account.is_none() };
    show_written(&call.write(Command::Coupon(request)).await?, Success::Created)
}

/// Responds with a page of coupons. `owner` is the default of the parameter `customer_id`.
///
/// # Errors
/// 400 for an invalid parameter.
async fn list_coupons(call: &Call, owner: Option<AccountId>) -> ApiResult<Reply> {
    let (query, statuses) = (call.query()?, wanted_statuses(call, STATUSES)?);
    let named = query.read_given("customer_id", "the id of an account", |text| AccountId::parse_prefixed(text).ok())?;
    // Somebody else's account and an unknown batch select empty lists.
    let customer = named.or(owner).map(|id| if call.caller.may_use(id) { id } else { AccountId::NOBODY });
    let batch = match query.given("batch") {
        Some(code) => {
            let batch = call.view(Reading::Many).await?.document_by_code::<CouponBatch>(&Coupon::normal_code(code));
            Some(batch?.map_or(Uid(0), |batch| batch.id))
        }
        None => None,
    };
    let key = match (customer, batch) {
        (Some(customer), Some(batch)) => Coupon::of_customer_in_batch(customer, batch),
        (Some(customer), None) => Coupon::of_customer(customer),
        (None, Some(batch)) => Coupon::of_batch(batch),
        (None, None) => ListKey::ALL,
    };
    documents::page::<Coupon, _>(call, key, |_, document| {
        Ok(Some(show(call, document)?).filter(|coupon| has_status(coupon, &statuses)))
    })
    .await
}

async fn read(call: Call) -> ApiResult<Reply> {
    let rows = call.view(Reading::One).await?;
    let body = show(&call, &find(&call, &rows)?)?;
    Ok(Reply::json(Success::Ok, &body).read(rows.index(), rows.staleness()))
}

async fn revoke(mut call: Call) -> ApiResult<Reply> {
    let given: CouponRevocationBody = parse_or_empty(&call.body().await?)?;
    let mut check = Check::default();
    let reason = check.text(format_args!("/reason"), given.reason);
    let reason = check.done(reason)?;
    let coupon = find(&call, &call.api.shop.read(Consistency::Linearizable, None, call.deadline).await?)?.id;
    show_written(&call.write(Command::Coupon(CouponRequest::Revoke { coupon, reason })).await?, Success::Ok)
}
