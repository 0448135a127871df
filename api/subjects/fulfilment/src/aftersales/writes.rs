//! Opening a case, its steps, and their previews.

use agora_actors::{CaseError, Consistency, ReadView, Written};
use agora_api_base::{
    access::identity,
    documents::location,
    endpoint::{Call, Endpoint, Later, SentBody, written_document},
    request::headers::Reading,
    response::{
        problem::{ApiResult, Code, Problem},
        typed::{Created, Json},
    },
    shared::approvals::{approval_rules, local_approval_rules, own_approval},
};
use agora_domain::{
    Command, FULFILMENT_LEVEL, Order, Uid,
    aftersales::{Aftersale, AftersaleRequest, BUYER, CaseCommand, CaseStep, NewCase},
    document::{CodedRefusal, DocumentId},
    id::PrefixedId,
    order::LineUnits,
    people::Permission,
    stock::SkuPolicies,
};
use http::Method;
use schemars::JsonSchema;
use serde::Serialize;

use super::{
    bodies::CaseBody,
    reads::{own_case, own_orders},
    step_bodies::NotedStep,
    views::{CaseView, PATH, visible},
};

/// A preview has `dry_run` and `at_index` instead of an id, a version and times.
#[derive(Serialize, JsonSchema)]
#[serde(untagged)]
pub enum AftersaleOrPreview<'a> {
    Stored(&'a CaseView),
    Preview(&'a CasePreview),
}

#[derive(Serialize, JsonSchema)]
pub struct CasePreview {
    #[serde(flatten)]
    case: Aftersale,
    order_no: String,
    dry_run: bool,
    at_index: u64,
}

fn asks_for_dry_run(call: &Call) -> ApiResult<bool> {
    Ok(call.query()?.read("dry_run", "true or false", |text| text.parse().ok())? == Some(true))
}

pub async fn open(mut call: Call, sent: Later<SentBody<CaseBody>>) -> ApiResult<Created<AftersaleOrPreview<'static>>> {
    let is_dry_run = asks_for_dry_run(&call)?;
    let request = sent.receive(&mut call).await?.parse()?.into_request(is_dry_run)?;
    if request.ignore_window && !is_manager(&call) {
        return Err(Problem::new(Code::Forbidden, "ignore_window needs the permission refunds:write"));
    }
    if is_dry_run {
        return preview(&call, &request).await;
    }
    call.check_order(request.order).await?;
    call.check_guest_enabled(request.order).await?;
    let (written, view) = write(&call, CaseCommand::Open(request)).await?;
    let reply = Created::new(&AftersaleOrPreview::Stored(&view)).version(written_document(&written)?.version);
    Ok(reply.written(&written).at(location::<Aftersale>(&written, PATH)?))
}

async fn preview(call: &Call, request: &NewCase) -> ApiResult<Created<AftersaleOrPreview<'static>>> {
    let view = call.view(Reading::One).await?;
    call.require_level(FULFILMENT_LEVEL)?;
    let (orders, rules) = (own_orders(call, &view, request.order)?, call.api.shop.rules()?);
    let context = view.case_context(&orders, &sender(call), call.api.shop.now_ms())?;
    let case = view.new_case(Uid(0), request, &orders, &rules, &context).map_err(|error| match error {
        CaseError::Refused(refusal) => Box::new(Problem::from(&refusal)),
        CaseError::Storage(error) => error.into(),
    })?;
    check_agent_stock(&view, &orders[0], &case)?;
    let preview = CasePreview {
        case: visible(call, case),
        order_no: request.order.number(),
        dry_run: true,
        at_index: view.index(),
    };
    Ok(Created::new(&AftersaleOrPreview::Preview(&preview)).read(&view))
}

/// Checks that an agent has the units that a case would take back from a restock.
fn check_agent_stock(view: &ReadView, order: &Order, case: &Aftersale) -> ApiResult<()> {
    if order.restock_of().is_none() || !case.kind.needs_goods() {
        return Ok(());
    }
    let refused = |refusal: CodedRefusal| Box::new(Problem::from(&refusal));
    let lines: Vec<_> =
        case.lines.iter().map(|line| LineUnits { line_id: line.line_id, quantity: line.quantity }).collect();
    let units = order.stock_of(&lines, &SkuPolicies::new()).map_err(refused)?;
    view.agent_shortage(order, &units)?.map_or(Ok(()), Err).map_err(refused)
}

/// Returns the endpoint of the step that `read` finds in a body.
pub fn step<B: JsonSchema + 'static, const IS_OPTIONAL: bool>(
    path: &'static str,
    operation: &'static str,
    read: fn(&SentBody<B, IS_OPTIONAL>) -> NotedStep,
) -> Endpoint {
    let handler = move |mut call: Call, id: DocumentId<Aftersale>, sent: Later<SentBody<B, IS_OPTIONAL>>| async move {
        let is_dry_run = asks_for_dry_run(&call)?;
        let (step, note, expected) = read(&sent.receive(&mut call).await?)?;
        check_caller(&call, id, &step).await?;
        if is_dry_run {
            return preview_step(&call, id, &step).await;
        }
        let command = match expected {
            Some(expected_amount) => CaseCommand::StepAtAmount { case: id.uid(), step, note, expected_amount },
            None => CaseCommand::Step { case: id.uid(), step, note },
        };
        let (written, view) = write(&call, command).await?;
        Ok(Json::new(&view).version(written_document(&written)?.version).written(&written))
    };
    Endpoint::write(Method::POST, path, operation, handler)
}

/// Responds with the case in its present status, but with the amounts and flags of a step.
async fn preview_step(call: &Call, id: DocumentId<Aftersale>, step: &CaseStep) -> ApiResult<Json<CaseView>> {
    let view = call.view(Reading::One).await?;
    let (mut case, document) = own_case(call, &view, id)?;
    let orders = own_orders(call, &view, case.order_id)?;
    case.prepare(id.uid(), step, &orders).map_err(|refusal| Box::new(Problem::from(&refusal)))?;
    if matches!(step, CaseStep::Appeal { .. }) {
        check_agent_stock(&view, &orders[0], &case)?;
    }
    let rules = call.api.shop.rules()?;
    view.add_present_flags(id.uid(), &mut case, &rules)?;
    let shown = CaseView::new(call, &view, &approval_rules(call, &view)?, case, &document, document.index)?;
    Ok(Json::new(&shown).read(&view))
}

/// Checks that the case is a buyer's own, not the approver's, and within the limit for support. The
/// leader checks the last two again, but a stored refusal cannot have the status 403.
async fn check_caller(call: &Call, id: DocumentId<Aftersale>, step: &CaseStep) -> ApiResult<()> {
    if is_manager(call) && !matches!(step, CaseStep::Approve(_)) {
        return Ok(());
    }
    let view = identity::read(&call.api, Consistency::Linearizable, None).await?;
    let rules = approval_rules(call, &view)?;
    if is_manager(call) && rules.may_approve_own_case() {
        return Ok(());
    }
    let (mut case, _) = own_case(call, &view, id)?;
    if case.is_own_approval(step, &sender(call)) && !rules.may_approve_own_case() {
        return Err(own_approval("case"));
    }
    let (orders, settings) = (own_orders(call, &view, case.order_id)?, view.aftersale_settings()?);
    // The leader refuses an impossible step, or repeats the response that it has stored for it.
    if is_manager(call) || case.prepare(id.uid(), step, &orders).is_err() {
        return Ok(());
    }
    let settings = settings.in_currency(case.amount.currency, &rules);
    let checked =
        case.check_limit(step, &settings, &orders, view.coupons_of_case_minor(&rules, id.uid(), &case, &orders)?);
    checked.map_err(|refusal| Problem::new(Code::Forbidden, refusal.detail))
}

fn is_manager(call: &Call) -> bool {
    call.may(Permission::RefundsWrite)
}

fn sender(call: &Call) -> String {
    if call.caller.is_buyer() { BUYER.to_owned() } else { call.principal().public_name() }
}

async fn write(call: &Call, command: CaseCommand) -> ApiResult<(Written, CaseView)> {
    let request = AftersaleRequest { by: sender(call), is_manager: is_manager(call), command };
    let rules = local_approval_rules(call).await?;
    let written = call.write(Command::Aftersale(Box::new(request))).await?;
    let document = written_document(&written)?;
    let view = CaseView::new(call, &call.api.shop.read_local()?, &rules, document.read()?, document, written.index)?;
    Ok((written, view))
}
