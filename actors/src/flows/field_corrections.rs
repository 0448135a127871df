//! A correction of the values of own fields. It changes no price, so a higher surcharge is money that
//! staff waive: they must say so, and have the limits of manual orders.

use agora_domain::{
    Money, OrderCommand, OrderId,
    document::{CodedRefusal, RefusalCode},
    fields::{FieldCorrection, FieldOwner, values_of},
    json_text::money_object,
    money::AMOUNT_MINOR_MAX,
    order::StaffOrderAction,
    transaction::Outcome,
};
use serde_json::json;

use crate::{
    checkout::{Checkout, Decided, FlowResult},
    flows::{
        approvals,
        order_steps::{OrderStep, add_step},
        purchase_manual::take_waived,
        rule_checks::refuse,
    },
    quote::ValueFault,
};

pub(super) async fn correct_values(
    checkout: &Checkout<'_>,
    id: OrderId,
    mut correction: Box<FieldCorrection>,
) -> FlowResult<Decided> {
    // A value that is added after the shipment takes no right of withdrawal away.
    let is_shipped = checkout.view()?.order(id)?.is_some_and(|order| order.was_shipped());
    for entry in &mut correction.set {
        entry.personalises &= !is_shipped;
    }

    let FieldCorrection { line_id, waives_surcharge, .. } = *correction;
    let command = OrderCommand::Staff(StaffOrderAction::CorrectFields(correction));
    let mut decided = Decided::nothing(Outcome::Order(id), 0);
    let step = Box::pin(add_step(checkout, id, command, &mut decided)).await?;
    let Some(line_id) = line_id else { return Ok(decided) };

    let unpaid = unpaid_surcharge(checkout, &step, line_id as usize - 1)?;
    if unpaid.minor == 0 {
        return Ok(decided);
    }
    if !waives_surcharge {
        let is_unpaid = step.before.status().awaits_payment();
        let advice = if is_unpaid { "edit the order" } else { "replace the line by a new order" };
        let detail = format!("these values cost {unpaid} more: {advice}, or send waive_surcharge");
        let details = json!({"reason": "UNPAID", "surcharge": money_object::value(unpaid)});
        return Err(refuse(checkout, CodedRefusal::new(RefusalCode::FieldInvalid, detail, &details)));
    }

    approvals::rules(checkout)?.check_waived(unpaid).map_err(|refusal| refuse(checkout, refusal))?;
    take_waived(checkout, id, unpaid, &mut decided).await?;
    Ok(decided)
}

/// Returns what a correction adds to the surcharges and fees of all units of a line. Old and new values both
/// have today's price, so a price that was raised since does not make a typing error cost money.
fn unpaid_surcharge(checkout: &Checkout<'_>, step: &OrderStep, position: usize) -> FlowResult<Money> {
    let rules = checkout.applied_rules()?;
    let line = &step.after.lines[position];
    let currency = step.after.total.currency;
    let goods = checkout.view()?.goods_facts(line.sku)?;
    let reject = |fault: ValueFault| refuse(checkout, fault.refusal(Some((position, line.sku))));

    let old_values = values_of(step.before.line_fields(position));
    let new_values = values_of(step.after.line_fields(position));
    let mut more_minor = 0_i64;
    // A surcharge can depend on the value of another field, so the unchanged ones count too.
    for entry in step.after.line_fields(position) {
        let Some(field) = rules.fields.find(FieldOwner::Line, &entry.key) else { continue };
        let is_added = !old_values.contains_key(&entry.key);
        if is_added && !rules.conditions.asks(field, &goods) {
            return Err(reject(ValueFault::not_offered(&entry.key)));
        }
        if let Some(fee) = field.fee_sku_id.filter(|_| is_added) {
            let price = checkout.view()?.sku(fee)?.map(|sku| sku.terms.price);
            let price = price.filter(|price| price.currency == currency);
            let price = price.ok_or_else(|| reject(ValueFault::no_price(&entry.key, currency)))?;
            more_minor = more_minor.saturating_add(price.minor);
        }

        let old_minor =
            if is_added { Some(0) } else { rules.conditions.surcharge(field, currency, &goods, &old_values) };
        let new_minor = rules.conditions.surcharge(field, currency, &goods, &new_values);
        if new_minor == old_minor {
            continue;
        }

        let new_minor = new_minor.ok_or_else(|| reject(ValueFault::no_price(&entry.key, currency)))?;
        let covered_minor = old_minor.unwrap_or(0).max(entry.surcharge_minor);
        more_minor = more_minor.saturating_add((new_minor - covered_minor).max(0));
    }
    Ok(Money::new(more_minor.saturating_mul(line.quantity.into()).min(AMOUNT_MINOR_MAX), currency))
}
