//! `/coupons`: claiming, listing and revoking individual coupons.

use std::fmt;

use agora_actors::{Consistency, ReadView};
use agora_api_base::{
    access::{auth::Access, permissions::OpenTo},
    documents::{self, DocumentView},
    endpoint::{Call, Endpoint, OptionalValid, Valid},
    request::{
        checked_body::{Check, Unchecked, ValidFields, apply},
        headers::Reading,
        inputs::{FreeText, GivenId, Label},
        parameters,
    },
    response::{
        page::PageView,
        problem::{ApiResult, Problem},
        schema::{about, id},
        typed::{Created, Json},
    },
};
use agora_domain::{
    AccountId, Command, Document, ErrorText, Uid,
    command::CODE_CHARS_MAX,
    coupon_request::CouponRequest,
    document::{DocumentBody, ListKey},
    id::PrefixedId,
    people::Permission,
    pricing::{Coupon, CouponBatch},
};
use http::Method;
use schemars::JsonSchema;
use serde::Deserialize;
use serde_json::{Value, json};

use crate::lists::{has_status, wanted_statuses};

const PATH: &str = "/api/v2/coupons";
const STATUSES: &[&str] = &["AVAILABLE", "LOCKED", "REDEEMED", "EXPIRED", "REVOKED", "RELEASED"];

pub fn endpoints() -> Vec<Endpoint> {
    vec![
        Endpoint::write(Method::POST, "/api/v2/coupons/claim", "claimCoupon", claim)
            .needs(Permission::PromotionsWrite)
            .open_to(OpenTo::Customers)
            .for_one_account()
            .about("Issues a coupon of a batch to a customer. Customers themselves can claim only public ones."),
        Endpoint::get(PATH, Access::Shop, "listCoupons", list)
            .needs(Permission::PromotionsRead)
            .for_one_account()
            .about("Lists coupons, oldest first. With `status_in`, a page may be short although more follow.")
            .reads(&["limit", "cursor", "customer_id", "batch", "status_in"])
            .describes(parameter),
        Endpoint::get("/api/v2/me/coupons", Access::Customer, "listMyCoupons", list)
            .about("Lists the customer's coupons.")
            .reads(&["status_in", "limit", "cursor"])
            .describes(parameter),
        Endpoint::get("/api/v2/coupons/{code}", Access::Shop, "getCoupon", read)
            .needs(Permission::PromotionsRead)
            .about("Returns a coupon.")
            .describes(parameter),
        Endpoint::write(Method::POST, "/api/v2/coupons/{code}/revoke", "revokeCoupon", revoke)
            .needs(Permission::PromotionsWrite)
            .about("Revokes a coupon that is available.")
            .describes(parameter),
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

#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
#[schemars(rename = "CouponClaim")]
struct CouponClaimBody {
    /// The code of the batch.
    code: Label<CODE_CHARS_MAX>,
    /// Required unless a customer sends the request.
    customer_id: Option<GivenId<AccountId>>,
}

impl Unchecked for CouponClaimBody {
    type Valid = (String, Option<GivenId<AccountId>>);

    /// Leaves the customer to [`customer_of`], which needs the caller.
    fn check(self, check: &mut Check, at: fmt::Arguments<'_>) -> Option<Self::Valid> {
        let code = check.label(format_args!("{at}/code"), &Coupon::normal_code(&self.code.0), CODE_CHARS_MAX)?;
        Some((code, self.customer_id))
    }
}

#[apply(ValidFields)]
#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
#[schemars(rename = "CouponRevocation")]
struct CouponRevocationBody {
    reason: Option<FreeText>,
}

/// Returns the account in the field `customer_id`. A client with an account of its own may omit it.
///
/// # Errors
/// 400 if it is missing or invalid, 404 if the client may not use it.
pub fn customer_of(call: &Call, given: Option<GivenId<AccountId>>) -> ApiResult<AccountId> {
    let mut check = Check::default();
    if given.is_none() && call.caller.account.is_none() {
        check.wrong("/customer_id", "REQUIRED", ErrorText::new("missing field `{name}`").with("name", "customer_id"));
    }
    let customer = given.map_or(call.caller.account, |id| check.read("/customer_id", id));
    let customer = check.done(customer)?;

    call.check_account(customer)?;
    Ok(customer)
}

/// Shows a coupon with its current status. The reason of a revocation is for staff only.
fn show(call: &Call, rows: &ReadView, document: &Document) -> ApiResult<DocumentView<Coupon>> {
    let mut coupon = call.api.shop.rules()?.extended(rows.revoked_if_unearned(document.read()?)?);
    coupon.status = coupon.status_at(call.api.shop.now_ms());
    coupon.revoke_reason.take_if(|_| call.caller.account.is_some());
    Ok(DocumentView::with(coupon, document, document.index))
}

/// Returns the coupon whose code is in the path.
fn find(call: &Call, rows: &ReadView) -> ApiResult<Document> {
    let code: String = Coupon::normal_code(call.param("code")).chars().take(CODE_CHARS_MAX).collect();
    let found = rows.document_by_code::<Coupon>(&code)?;
    found.ok_or_else(|| Problem::not_found(Coupon::KIND.name, code))
}

async fn claim(
    call: Call,
    Valid((batch_code, customer_id)): Valid<CouponClaimBody>,
) -> ApiResult<Created<DocumentView<Coupon>>> {
    let customer = customer_of(&call, customer_id)?;
    call.check_guesses(std::slice::from_ref(&batch_code)).await?;
    let request = CouponRequest::Claim { batch_code, customer, is_by_staff: call.caller.account.is_none() };
    documents::shown(&call.write(Command::Coupon(request)).await?)
}

/// The client's own account is the default of the parameter `customer_id`.
async fn list(call: Call) -> ApiResult<Json<PageView<DocumentView<Coupon>>>> {
    let (query, statuses) = (call.query()?, wanted_statuses(&call, STATUSES)?);
    let named = query.read_given("customer_id", "the id of an account", |text| AccountId::parse_prefixed(text).ok())?;
    // Somebody else's account and an unknown batch select empty lists.
    let customer = named.or(call.caller.account).map(|id| if call.caller.may_use(id) { id } else { AccountId::NOBODY });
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
    let page = documents::page_of::<Coupon, _>(&call, key, |rows, document| {
        Ok(Some(json!(show(&call, rows, document)?)).filter(|coupon| has_status(coupon, &statuses)))
    });
    Ok(Json::unchecked(page.await?.into()))
}

async fn read(call: Call) -> ApiResult<Json<DocumentView<Coupon>>> {
    let rows = call.view(Reading::One).await?;
    let body = show(&call, &rows, &find(&call, &rows)?)?;
    Ok(Json::sorted(&body).read(&rows))
}

async fn revoke(
    call: Call,
    Valid(given): OptionalValid<CouponRevocationBody>,
) -> ApiResult<Json<DocumentView<Coupon>>> {
    let reason = given.reason.unwrap_or_default();
    let coupon = find(&call, &call.api.shop.read(Consistency::Linearizable, None, call.deadline).await?)?.id;
    documents::shown(&call.write(Command::Coupon(CouponRequest::Revoke { coupon, reason })).await?)
}
