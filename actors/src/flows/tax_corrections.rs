//! Corrects the tax of a paid order, and refunds removed tax in the same transaction.

use agora_domain::{
    Money, OrderCommand, OrderId,
    document::{CodedRefusal, RefusalCode},
    order::TaxObstacle,
    payments::{NewRefund, RefundDestination},
    transaction::Outcome,
};
use serde_json::json;

use crate::{
    checkout::{Checkout, Decided, FlowResult},
    flows::{order_steps::add_step, refund_creation, refunds::limit_of, rule_checks::refuse},
};

pub(super) async fn correct_tax(
    checkout: &Checkout<'_>,
    id: OrderId,
    expected_minor: Option<i64>,
    refund_by: Option<String>,
) -> FlowResult<Decided> {
    let mut decided = Decided::nothing(Outcome::Order(id), 0);
    let order = Box::pin(add_step(checkout, id, OrderCommand::Use, &mut decided)).await?.before;
    let rules = checkout.applied_rules()?;
    let plan = checkout.view()?.tax_plan(&order, &rules)?;

    let has_net_prices = order.bill().is_some_and(|bill| !bill.settings.prices_include_tax);
    let keeps_tax = plan.refund.is_some() && refund_by.is_none();
    let keeps_added_tax = has_net_prices && keeps_tax;
    let is_accepted = plan.obstacle.is_some_and(TaxObstacle::is_doubt) && expected_minor.is_some();
    if let Some(obstacle) = plan.obstacle.filter(|_| !is_accepted).or(keeps_added_tax.then_some(TaxObstacle::NetPrices))
    {
        return Err(refuse(checkout, obstacle.refusal()));
    }
    if keeps_tax && expected_minor.is_none() {
        return Err(refuse(checkout, TaxObstacle::RefundDue.refusal()));
    }
    if plan.parts.is_empty() {
        return Ok(decided);
    }
    if let Some(minor) = expected_minor.filter(|minor| *minor != plan.difference_minor) {
        let expected = Money::new(minor, order.total.currency);
        let found = Money::new(plan.difference_minor, order.total.currency);
        let detail = format!("the correction has changed: expected {expected}, now {found}; check it again");
        let details = json!({"difference_minor": found.minor});
        return Err(refuse(checkout, CodedRefusal::new(RefusalCode::PriceChanged, detail, &details)));
    }
    Box::pin(add_step(checkout, id, OrderCommand::CorrectTax(plan.parts), &mut decided)).await?;

    if let Some(((scope, _), by)) = plan.refund.zip(refund_by) {
        let to = RefundDestination::Original;
        let request =
            NewRefund { order: id, scope, to, restock: false, reason: String::new(), expected_amount: None, by };
        let refund = checkout.ids.next(checkout.now_ms, checkout.reign);
        let limit = Box::pin(limit_of(checkout, refund, &request, &mut decided)).await?;
        Box::pin(refund_creation::add(checkout, refund, &request, None, limit, &mut decided)).await?;
    }
    Ok(decided)
}
