//! Stores the billing data of a new order, and the check of its VAT id.

use agora_domain::{
    Change, OrderId,
    buyers::{VatCheck, VatFollowUp, VatResult},
    invoices::{BillingDetails, OrderBilling},
    order::Part,
    pricing::TaxReason,
};

use crate::{
    checkout::{Checkout, Decided, FlowResult},
    flows::documents::write_also,
};

/// An addition is taxed like the order that it `adds_to`, so it has the same evidence.
pub(super) async fn store(
    checkout: &Checkout<'_>,
    order: OrderId,
    adds_to: Option<OrderId>,
    details: &BillingDetails,
    decided: &mut Decided,
) -> FlowResult<()> {
    write_also(checkout, order.0, &OrderBilling::new(order, details.clone()).put(0), decided).await?;

    let Some(vat_id) = &details.vat_id else { return Ok(()) };
    let latest = match adds_to {
        Some(first) => checkout.view()?.order_vat_check(first)?,
        None => checkout.view()?.latest_vat_check(vat_id)?,
    };
    let Some(mut check) = latest else { return Ok(()) };

    let is_doubtful = parts(decided).any(is_untaxed_by_id) && check.has_other_holder(&buyer_names(details, decided));
    check.vat_id = Some(vat_id.clone());
    check.follow_up = match check.result {
        VatResult::Unavailable => Some(VatFollowUp::Retry),
        // The result has arrived after the order was priced.
        VatResult::Valid if !parts(decided).any(uses_vat_id) => Some(VatFollowUp::Review),
        VatResult::Valid if is_doubtful => Some(VatFollowUp::Name),
        VatResult::Valid | VatResult::Invalid => None,
    };
    write_also(checkout, VatCheck::id_of(order), &check.put_for(order, 0), decided).await
}

fn parts(decided: &Decided) -> impl Iterator<Item = &Part> {
    let events = decided.changes.iter().filter_map(|change| match change {
        Change::Order(_, event) => Some(event),
        _ => None,
    });
    events.flat_map(|event| event.parts())
}

fn uses_vat_id(part: &Part) -> bool {
    matches!(part, Part::Tax(tax) if tax.buyer.vat_country.is_some())
}

fn is_untaxed_by_id(part: &Part) -> bool {
    let Part::Tax(tax) = part else { return false };
    tax.lines.iter().any(|basis| matches!(basis.reason, TaxReason::IntraCommunity | TaxReason::ReverseCharge))
}

/// A sole trader is registered under the name of the person.
fn buyer_names(details: &BillingDetails, decided: &Decided) -> String {
    let mut names = Vec::from_iter(details.company.as_deref());
    names.extend(details.address.as_ref().map(|to| to.name.as_str()));
    names.extend(
        parts(decided).find_map(|part| if let Part::Address(to) = part { Some(to.name.as_str()) } else { None }),
    );
    names.join(" ")
}
