//! Cases in responses, as their caller may see them, and their schemas.

use std::collections::BTreeSet;

use agora_actors::ReadView;
use agora_api_base::{
    access::{auth::Principal, order_tokens::order_token},
    documents::{self, DocumentView},
    endpoint::Call,
    response::{
        money::MoneyView,
        page,
        problem::ApiResult,
        schema::{boolean, count, hex, id, list, location_id, object, of, one_of, or_null, string, time},
    },
};
use agora_api_pictures::photo_links::PhotoLinks;
use agora_domain::{
    Document, OrderId,
    aftersales::{Aftersale, BUYER, CaseStatus, CaseType, SYSTEM, StepObstacle},
    payments::{ApprovalRules, RefundStatus},
    time::Timestamp,
};
use http::Method;
use serde::Serialize;
use serde_json::{Value, json};

pub const PATH: &str = "/api/v2/aftersales";

pub fn schemas() -> Value {
    let (money, many) = (|| of("Money"), |items: Value| json!({"type": "array", "items": items}));
    let refund_status = one_of(&RefundStatus::ALL.map(RefundStatus::as_str));
    let restocked = [("sku_id", id("sku_")), ("location_id", location_id()), ("good", count()), ("damaged", count())];
    let content = object([
        ("order_no", string()),
        ("short_no?", string()),
        ("order_id", id("ord_")),
        ("customer_id", id("acc_")),
        ("customer_name?", string()),
        ("type", of("CaseType")),
        ("status", of("CaseStatus")),
        ("shipped", boolean()),
        ("reason", string()),
        ("evidence", many(hex(64))),
        ("evidence_urls?", many(string())),
        ("lines", list("CaseLine")),
        ("amount", money()),
        ("surcharge", money()),
        ("agreed_amount", or_null(money())),
        ("shipping", boolean()),
        (
            "flags",
            many(one_of(&[
                "FREQUENT",
                "HIGH_RATE",
                "REUSED_PHOTO",
                "LOST_GOODS",
                "COMPENSATED",
                "THRESHOLD_LOST",
                "PAYMENT_REVERSED",
                "DEPOSIT_RETURNED",
                "EARLIER_REVERSAL",
                "MANY_UNSHIPPED",
                "HIGHER_SHIPPING",
                "LEVEL_LOST",
                "COMMISSION_PAID_OUT",
            ])),
        ),
        ("appealed", boolean()),
        ("deadline", or_null(time())),
        ("expected_by?", time()),
        ("return_address", string()),
        ("return_parcel", or_null(object([("carrier", string()), ("tracking_no", string())]))),
        ("restocked", many(object(restocked))),
        ("replacement_order_id", or_null(id("ord_"))),
        ("replacement_order_no?", or_null(string())),
        ("replacement_order_token?", string()),
        ("refunds", many(object([("id", id("ref_")), ("status", refund_status), ("amount", money())]))),
        ("history", many(object([("status", of("CaseStatus")), ("at", time()), ("by", string()), ("note", string())]))),
        ("compensated?", money()),
        ("waived?", money()),
        ("commission_paid_out?", money()),
        ("commission_unrecoverable?", money()),
        ("allowed_actions?", many(string())),
        (
            "obstacles?",
            many(one_of(&["OWN_REQUEST", "OWN_APPROVAL", "OWN_REJECTION_OR_APPEAL", "APPEAL_POSSIBLE", "APPEALED"])),
        ),
    ]);
    json!({
        "Aftersale": documents::schema::<Aftersale>(content.clone()),
        "AftersaleOrPreview": documents::preview_schema::<Aftersale>(&content),
        "AftersalePage": page::schema("Aftersale"),
        "CaseType": one_of(&CaseType::ALL.map(CaseType::as_str)),
        "CaseStatus": one_of(&CaseStatus::ALL.map(CaseStatus::as_str)),
        "CaseLine": object(sku_fields().into_iter().chain([
            ("line_id", count()),
            ("picture", or_null(hex(64))),
            ("quantity", count()),
            ("value", money()),
            ("exchange", or_null(object(sku_fields().into_iter().chain([("difference", money())])))),
            ("inspection", or_null(object([("good", count()), ("damaged", count()), ("lost", count())]))),
        ])),
    })
}

pub fn sku_fields() -> [(&'static str, Value); 3] {
    [("sku_id", id("sku_")), ("sku_code", string()), ("name", string())]
}

#[derive(Serialize)]
pub struct CaseView {
    #[serde(flatten)]
    document: DocumentView<Aftersale>,
    order_no: String,
    #[serde(skip_serializing_if = "Option::is_none")]
    short_no: Option<String>,
    /// Only in reads, because a repeated write must return the same response.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub customer_name: Option<String>,
    /// Only in reads, because it follows the present settings.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub expected_by: Option<Timestamp>,
    /// Only in reads by staff, like the next field, because it follows the agents' balances.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub commission_paid_out: Option<MoneyView>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub commission_unrecoverable: Option<MoneyView>,
    evidence_urls: Vec<String>,
    replacement_order_no: Option<String>,
    /// Lets a guest pay and follow the replacement.
    #[serde(skip_serializing_if = "Option::is_none")]
    replacement_order_token: Option<String>,
    allowed_actions: Vec<&'static str>,
    #[serde(skip_serializing_if = "BTreeSet::is_empty")]
    obstacles: BTreeSet<StepObstacle>,
}

impl CaseView {
    pub fn new(
        call: &Call,
        view: &ReadView,
        rules: &ApprovalRules,
        case: Aftersale,
        document: &Document,
        log_index: u64,
    ) -> ApiResult<Self> {
        let exchanged_minor = view.exchanged_minor(&case)?;
        let of_guest = case.replacement_order_id.filter(|_| matches!(call.principal(), Principal::GuestOrder(_)));
        let (links, buyer) = (PhotoLinks::of(&call.api), call.caller.account.map(|_| case.customer_id));
        let needs_other = !rules.may_approve_own_case() && case.is_requested_by(&call.principal().public_name());
        let (mut allowed_actions, mut obstacles) = (Vec::new(), BTreeSet::new());
        for step in case.allowed_steps().iter().copied().filter(|step| may_take(call, step)) {
            let own_request = (needs_other && step == "approve").then_some(StepObstacle::OwnRequest);
            let obstacle = own_request.or_else(|| case.obstacle_to_step(step, rules, exchanged_minor));
            allowed_actions.extend(obstacle.is_none().then_some(step));
            obstacles.extend(obstacle);
        }
        Ok(Self {
            evidence_urls: case.evidence.iter().map(|hash| links.link(hash.as_ref(), buyer)).collect(),
            order_no: case.order_id.number(),
            short_no: call.api.shop.short_no(case.order_id),
            customer_name: None,
            expected_by: None,
            commission_paid_out: None,
            commission_unrecoverable: None,
            replacement_order_no: case.replacement_order_id.map(OrderId::number),
            replacement_order_token: of_guest.map(|order| order_token(&call.api, view, order)).transpose()?,
            allowed_actions,
            obstacles,
            document: DocumentView::with(visible(call, case), document, log_index),
        })
    }
}

fn may_take(call: &Call, step: &str) -> bool {
    let rules = call.api.access_rules(&Method::POST, &format!("{PATH}/{{aftersale_id}}/{step}"));
    if call.caller.account.is_some() {
        return rules.is_open_to(call.principal());
    }
    rules.permission.is_some_and(|permission| call.may(permission))
}

/// Returns as much of a case as the caller may see.
pub fn visible(call: &Call, mut case: Aftersale) -> Aftersale {
    if call.caller.account.is_some() {
        case.flags.clear();
        case.restocked.clear();
        case.refunds.retain(|refund| refund.status.is_granted());
        for entry in case.history.iter_mut().filter(|entry| entry.by != BUYER && entry.by != SYSTEM) {
            entry.by = Principal::Shop.public_name();
        }
    }
    case
}
