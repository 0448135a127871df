//! Cases in responses, as their caller may see them.

use std::collections::BTreeSet;

use agora_actors::ReadView;
use agora_api_base::{
    access::{auth::Principal, order_tokens::passed_token},
    documents::DocumentView,
    endpoint::Call,
    response::{money::MoneyView, problem::ApiResult},
};
use agora_api_pictures::photo_links::PhotoLinks;
use agora_domain::{
    Document, OrderId,
    aftersales::{Aftersale, BUYER, SYSTEM, StepObstacle},
    payments::ApprovalRules,
    time::Timestamp,
};
use http::Method;
use schemars::JsonSchema;
use serde::Serialize;

pub const PATH: &str = "/api/v2/aftersales";

#[derive(Serialize, JsonSchema)]
#[schemars(rename = "Aftersale")]
pub struct CaseView {
    #[serde(flatten)]
    document: DocumentView<Aftersale>,
    order_no: String,
    #[serde(skip_serializing_if = "Option::is_none")]
    short_no: Option<String>,
    /// Only in reads, because a repeated write must return the same response.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub customer_name: Option<String>,
    /// When the buyer's parcel counts as late. Only in reads.
    ///
    /// It follows the present settings.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub expected_by: Option<Timestamp>,
    /// The commission that an open case reverses, as far as agents have withdrawn it. Only in reads by staff.
    ///
    /// It follows the agents' balances.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub commission_paid_out: Option<MoneyView>,
    /// The part of `commission_paid_out` that is not set off, so that agents will owe it.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub commission_unrecoverable: Option<MoneyView>,
    /// With `THRESHOLD_LOST`, how much more the kept goods would have cost alone. Only in reads of an undecided case by staff.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub kept_benefit: Option<MoneyView>,
    /// The lines that were made for the buyer. The order has their values. Only in reads, and absent without any.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub personalised_line_ids: Vec<u32>,
    /// The links to the photos, with their tokens.
    evidence_urls: Vec<String>,
    /// The order that the approval of an exchange has placed.
    replacement_order_no: Option<String>,
    /// Lets a guest pay and follow the replacement.
    #[serde(skip_serializing_if = "Option::is_none")]
    replacement_order_token: Option<String>,
    /// The steps that this client can take next.
    allowed_actions: Vec<&'static str>,
    /// Why further steps need another person, if the status and this client's permissions allow them.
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
            personalised_line_ids: Vec::new(),
            commission_paid_out: None,
            kept_benefit: None,
            commission_unrecoverable: None,
            replacement_order_no: case.replacement_order_id.map(OrderId::number),
            replacement_order_token: of_guest
                .map(|order| passed_token(&call.api, view, order, call.caller.hides_gift_codes))
                .transpose()?,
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
