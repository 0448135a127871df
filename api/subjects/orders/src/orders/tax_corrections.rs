//! Corrections of the tax of paid orders: the preview, one order, and several.

use agora_api_base::{
    access::auth::Access,
    endpoint::{Call, Endpoint, Later, OptionalBody, Valid},
    request::{
        checked_body::{ValidFields, apply},
        headers::Reading,
        inputs::{GivenOrder, List},
    },
    response::{
        money::MoneyView,
        problem::{ApiResult, Code, Problem},
        typed::Json,
    },
};
use agora_domain::{
    Command, Money, OrderId,
    id::PrefixedId,
    order::{OrderAction, OrderCorrection, Part, TaxObstacle},
    people::Permission,
    pricing::TaxReason,
};
use http::Method;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use super::{replies::shown, views::OrderView};

/// Maximum number of orders in one request. Each is a transaction of its own.
const CORRECTED_ORDERS_MAX: usize = 50;

pub fn endpoints() -> Vec<Endpoint> {
    vec![
        Endpoint::get("/api/v2/orders/{order_no}/tax-correction", Access::Shop, "previewTaxCorrection", preview)
            .needs(Permission::PaymentsRead)
            .about("Returns how the shop's present tax policy would change the tax of an order."),
        Endpoint::write(Method::POST, "/api/v2/orders/{order_no}/correct-tax", "correctOrderTax", correct)
            .needs(Permission::PaymentsWrite)
            .about("Corrects the tax of a paid order as of today, keeps its total, and replaces its invoice."),
        Endpoint::write(Method::POST, "/api/v2/orders/correct-tax", "correctTaxOfOrders", correct_all)
            .needs(Permission::PaymentsWrite)
            .about("Corrects the tax of several orders, each by itself and without a refund."),
    ]
}

/// The amounts are those of the part of the order that is not refunded.
#[derive(Serialize, JsonSchema)]
#[schemars(rename = "TaxCorrection")]
struct TaxCorrectionView {
    /// The reasons of the corrected lines. Empty if a correction would change nothing.
    reasons: Vec<TaxReason>,
    /// Absent if the order can be corrected.
    #[serde(skip_serializing_if = "Option::is_none")]
    obstacle: Option<TaxObstacle>,
    /// With tax.
    total: MoneyView,
    /// The tax that is booked now.
    tax: MoneyView,
    /// The change of the tax. Positive if tax is missing.
    difference: MoneyView,
    /// The amount that `refund` would pay back.
    refundable: MoneyView,
}

#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
#[schemars(rename = "NewTaxCorrection")]
struct TaxCorrectionBody {
    /// Pays back the tax of all that becomes tax-free. Needs `refunds:write`.
    refund: Option<bool>,
    /// The `difference` of a preview, in minor units. Any other is rejected with 409 `PRICE_CHANGED`.
    expected_difference_minor: Option<i64>,
}

#[apply(ValidFields)]
#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
struct TaxCorrectionBatch {
    /// The `order_no` of each order.
    order_nos: List<GivenOrder, CORRECTED_ORDERS_MAX>,
}

#[derive(Default, Serialize, JsonSchema)]
struct TaxCorrectionResults {
    /// The orders whose tax is right now, also if it was before.
    corrected: Vec<String>,
    /// The orders that do not exist, or whose preview has an `obstacle` or needs a refund.
    rejected: Vec<String>,
}

async fn preview(call: Call, id: OrderId) -> ApiResult<Json<TaxCorrectionView>> {
    let view = call.view(Reading::One).await?;
    let order = view.order(id)?.ok_or_else(|| Problem::not_found(OrderId::KIND, id.number()))?;
    let rules = call.api.shop.rules()?;
    let plan = view.tax_plan(&order, &rules)?;

    let mut reasons = Vec::new();
    if let Some(Part::Tax(tax)) = plan.parts.last() {
        reasons.extend(tax.lines.iter().map(|basis| basis.reason));
    }
    reasons.sort_unstable();
    reasons.dedup();

    let money = |minor: i64| MoneyView::from(Money::new(minor, order.total.currency));
    let body = TaxCorrectionView {
        reasons,
        obstacle: plan.obstacle,
        total: money(plan.gross_minor),
        tax: money(plan.tax_minor),
        difference: money(plan.difference_minor),
        refundable: money(plan.refund.map_or(0, |(_, minor)| minor)),
    };
    Ok(Json::new(&body).read(&view))
}

fn command(order: OrderId, expected_minor: Option<i64>, refund_by: Option<Box<str>>) -> Command {
    Command::OrderAction { order, action: OrderAction::Correct(OrderCorrection::Tax { expected_minor, refund_by }) }
}

async fn correct(
    call: Call,
    order: OrderId,
    OptionalBody(given): OptionalBody<TaxCorrectionBody>,
) -> ApiResult<Json<OrderView<'static>>> {
    let refunds = given.refund == Some(true);
    if refunds && !call.may(Permission::RefundsWrite) {
        return Err(Problem::new(Code::Forbidden, "a refund of tax needs the permission refunds:write"));
    }

    let refund_by = refunds.then(|| call.principal().public_name().into_boxed_str());
    shown(&call, &call.write(command(order, given.expected_difference_minor, refund_by)).await?)
}

/// A second correction changes nothing, so a repeated request needs no stored response.
async fn correct_all(mut call: Call, given: Later<Valid<TaxCorrectionBatch>>) -> ApiResult<Json<TaxCorrectionResults>> {
    call.key_hash()?;
    let Valid(batch) = given.receive(&mut call).await?;

    let mut results = TaxCorrectionResults::default();
    let mut index = 0;
    for order in batch.order_nos {
        match call.write_once(command(order, None, None)).await {
            Ok(written) => {
                index = written.index;
                results.corrected.push(order.number());
            }
            Err(problem) if problem.log_index.is_some() => results.rejected.push(order.number()),
            Err(problem) => return Err(problem),
        }
    }
    Ok(Json::new(&results).written_at(index, false))
}
