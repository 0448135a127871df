//! Writes shortfalls, each together with the step of its order that holds or releases the goods.

use std::collections::BTreeMap;

use agora_domain::{
    Money, Order, OrderCommand, OrderId,
    aftersales::{Shortfall, ShortfallStatus},
    document::{CodedRefusal, DocumentOperation, DocumentRequest, RefusalCode},
    json_reader::from_json,
    order::{Part, ShortfallMark, ShortfallSource},
    payments::SignOff,
    transaction::Outcome,
};
use serde_json::json;

use crate::{
    checkout::{Checkout, Decided, FlowResult},
    flows::{
        approvals, document_grants::failed, documents, order_steps::add_step, purchase_manual::take_waived,
        rule_checks::refuse,
    },
};

/// What an order lacks for one source.
pub(super) struct Finding {
    /// `None` if the amount is unknown.
    pub minor: Option<i64>,
    pub broken_rule: Option<String>,
    pub origin: Option<OrderId>,
    /// See [`Shortfall::unfollowed`].
    pub unfollowed: Vec<OrderId>,
}

impl Finding {
    pub const NONE: Self = Self { minor: Some(0), broken_rule: None, origin: None, unfollowed: Vec::new() };

    pub fn is_like(&self, other: &Self) -> bool {
        (self.minor, &self.broken_rule) == (other.minor, &other.broken_rule)
    }
}

fn open_mark(order: &Order, source: ShortfallSource) -> Option<ShortfallMark> {
    order.open_shortfalls().into_iter().find(|mark| mark.source == source)
}

/// Returns the finding of an order's open shortfall, as the rows have it.
pub(super) fn open_finding(checkout: &Checkout<'_>, order: &Order, source: ShortfallSource) -> FlowResult<Finding> {
    let Some(mark) = open_mark(order, source) else { return Ok(Finding::NONE) };
    Ok(checkout.view()?.content::<Shortfall>(mark.id)?.map_or(Finding::NONE, |open| Finding {
        minor: open.amount.map(|amount| amount.minor),
        broken_rule: open.broken_rule,
        ..Finding::NONE
    }))
}

/// Opens, changes or ends the shortfall of an order for one source. Returns whether it has done so.
pub(super) async fn set(
    checkout: &Checkout<'_>,
    id: OrderId,
    source: ShortfallSource,
    finding: Finding,
    decided: &mut Decided,
) -> FlowResult<bool> {
    let order = Box::pin(add_step(checkout, id, OrderCommand::Use, decided)).await?.after;
    let known = open_mark(&order, source).map(|mark| mark.id);
    let is_settled = known.is_some_and(|known| documents::is_changed_in(decided, known));
    if is_settled || finding.is_like(&open_finding(checkout, &order, source)?) {
        return Ok(false);
    }

    let is_open = !finding.is_like(&Finding::NONE);
    let amount = finding.minor.map(|minor| Money::new(minor, order.total.currency));
    let Finding { broken_rule, origin, unfollowed, .. } = finding;
    let id = match known {
        Some(known) => {
            let (mut next, version) = documents::read::<Shortfall>(checkout, known).await?;
            if is_open {
                next = Shortfall { amount, broken_rule, ..next };
            } else {
                next.status = ShortfallStatus::Ended;
            }
            next.unfollowed.extend(unfollowed);
            documents::perform_on::<Shortfall>(checkout, known, version, &next, decided).await?;
            known
        }
        None if checkout.view()?.holds_shortfalls()? => {
            let new = Shortfall {
                order_id: order.id,
                cause: source.into(),
                status: ShortfallStatus::Open,
                amount,
                broken_rule,
                origin_order_id: origin,
                review: None,
                unfollowed,
            };
            let id = checkout.ids.next(checkout.now_ms, checkout.reign);
            documents::create(checkout, id, &new, decided).await?;
            id
        }
        None => return Ok(false),
    };

    let mark = Part::Shortfall(ShortfallMark { id, source, is_open });
    Box::pin(add_step(checkout, order.id, OrderCommand::MarkShortfall(vec![mark]), decided)).await?;
    Ok(true)
}

/// Decides the [`SignOff`] of staff. It gives money away, so it has the limits of a manual order.
pub(super) async fn accept(checkout: &Checkout<'_>, request: &DocumentRequest) -> FlowResult<Decided> {
    let (Some(id), DocumentOperation::Perform(review)) = (request.id, &request.operation) else {
        return Err(failed("a shortfall changes only with its order, or is accepted".to_owned()));
    };
    let review: SignOff = from_json(review).map_err(|error| failed(error.to_string()))?;

    let mut decided = Decided::nothing(Outcome::Document(id), 0);
    let order = documents::read::<Shortfall>(checkout, id).await?.0.order_id;
    let order = Box::pin(add_step(checkout, order, OrderCommand::Use, &mut decided)).await?.after;
    let (shortfall, _) = documents::read::<Shortfall>(checkout, id).await?;
    let Some(mark) = order.open_shortfalls().into_iter().find(|mark| mark.id == id) else {
        let status = shortfall.status.as_str();
        let detail = format!("the shortfall is {status} already");
        return Err(refuse(
            checkout,
            CodedRefusal::new(RefusalCode::InvalidTransition, detail, &json!({"from": status})),
        ));
    };

    // An unknown amount is at most what the order has saved.
    let saved = || Money::new(order.savings(&BTreeMap::new()).saved_minor, order.total.currency);
    let amount = shortfall.amount.unwrap_or_else(saved);
    approvals::rules(checkout)?.check_waived(amount).map_err(|why| {
        let detail = format!("accepting {amount} exceeds your limit: ask an owner");
        refuse(checkout, CodedRefusal { detail, ..why })
    })?;
    if amount.minor > 0 {
        take_waived(checkout, order.id, amount, &mut decided).await?;
    }

    let next = Shortfall { status: ShortfallStatus::Accepted, review: Some(review), ..shortfall };
    let change = DocumentRequest::perform::<Shortfall>(id, &next).if_version(request.if_version);
    documents::write_also(checkout, id, &change, &mut decided).await?;

    let accepted = Part::Accepted { source: mark.source, minor: amount.minor };
    let parts = vec![Part::Shortfall(ShortfallMark { is_open: false, ..mark }), accepted];
    Box::pin(add_step(checkout, order.id, OrderCommand::MarkShortfall(parts), &mut decided)).await?;
    Ok(decided)
}
