//! Writes the orders that another shop has taken. Each is one document, so nothing else changes.

use agora_actors::ReadView;
use agora_api_base::{documents::json_text, response::problem::ApiResult};
use agora_domain::{
    buyers::{Customer, MovedCustomer, PastLine, PastOrder, PastPaymentStatus},
    check::CheckedRule,
    document::{BODY_BYTES_MAX, DocumentRequest, TERMS_LEVEL},
};
use agora_files::{ImportedOrder, RowIssue};

use super::{
    addresses::address,
    customers,
    past_order_updates::{difference, is_older, keep_absent},
    writer::{Done, RowPlan, StepPlan},
};

/// Room in a document for the id of a customer, who may not exist during the preview.
const CUSTOMER_ID_BYTES: usize = 64;

/// The address of an order may be that of a present, so it is not added to the address book.
fn buyer(order: &ImportedOrder) -> MovedCustomer {
    let phone = order.phone.clone().unwrap_or_default();
    MovedCustomer { email: order.email.clone(), name: order.name.clone(), phone, ..MovedCustomer::default() }
}

/// Converts an order, without its customer.
fn past_order(source: &str, order: &ImportedOrder, feature_level: u32) -> PastOrder {
    let lines = order.lines.iter().map(|line| PastLine {
        name: line.title.clone(),
        sku_code: line.sku_code.clone(),
        quantity: line.quantity,
        unit_price_minor: line.has_price.then_some(line.unit_price.0.minor),
    });
    let source = order.source.as_deref().unwrap_or(source);
    PastOrder {
        email: order.email.clone().unwrap_or_default(),
        name: order.name.clone(),
        phone: order.phone.clone().unwrap_or_default(),
        paid_at: order.paid_at.map(|moment| moment.0),
        shipped_at: order.shipped_at.map(|moment| moment.0),
        cancelled_at: order.cancelled_at.map(|moment| moment.0),
        cancelled: order.is_cancelled,
        payment_status: order.payment_status,
        shipping_status: order.shipping_status,
        lines: lines.collect(),
        discount_minor: order.discount.0.minor,
        shipping_minor: order.shipping.0.minor,
        tax_minor: order.tax.0.minor,
        total_minor: order.total.0.minor,
        refunded_minor: order.refunded.0.minor,
        coupon_codes: order.coupons.clone(),
        shipping_address: order.shipping_address.as_ref().map(|given| address(given, "", feature_level)),
        billing_address: order.billing_address.as_ref().map(|given| address(given, "", feature_level)),
        shipping_method: order.shipping_method.clone().unwrap_or_default(),
        payment_method: order.payment_method.clone().unwrap_or_default(),
        payment_reference: order.payment_reference.clone().unwrap_or_default(),
        parcels: order.parcels.clone(),
        note: order.note.clone(),
        ..PastOrder::new(source, &order.number, order.created_at.0, order.total.0.currency)
    }
}

/// Returns why the shop would refuse the document.
fn fault(order: &PastOrder) -> Option<RowIssue> {
    let bytes = json_text(&PastOrder { customer_id: None, ..order.clone() }).len() + CUSTOMER_ID_BYTES;
    let cause = match order.faults().first() {
        Some(fault) => format!("{} {}", fault.pointer, fault.message),
        None if bytes > BODY_BYTES_MAX => format!("it has {bytes} bytes, and at most {BODY_BYTES_MAX} fit"),
        None => return None,
    };
    Some(RowIssue::of("INVALID_ORDER", format!("the shop cannot store this order: {cause}")))
}

/// An order moves to another customer only when it gets its first e-mail address.
fn keeps_customer(before: &PastOrder, order: &ImportedOrder) -> bool {
    before.customer_id.is_some() && (!before.email.is_empty() || order.email.is_none())
}

/// Plans the step before [`plan`]: a new order gets its customer, if the shop has none.
///
/// # Errors
/// 500 when the rows cannot be read.
pub fn plan_customer(view: &ReadView, source: &str, order: &ImportedOrder) -> ApiResult<StepPlan> {
    let buyer = buyer(order);
    let is_needed = Customer::code_of(&buyer).is_some()
        && customers::find(view, &buyer)?.is_none()
        && matches!(plan(view, source, order)?.0, Ok(StepPlan::Write(..)));
    if !is_needed {
        return Ok(StepPlan::Nothing);
    }
    let code = PastOrder::code_of(order.source.as_deref().unwrap_or(source), &order.number);
    if let Some(document) = view.document_by_code::<PastOrder>(&code)? {
        let before: PastOrder = document.read()?;
        if keeps_customer(&before, order) {
            return Ok(StepPlan::Nothing);
        }
    }
    Ok(customers::create(&buyer))
}

/// # Errors
/// 500 when the rows cannot be read.
pub fn plan(view: &ReadView, source: &str, order: &ImportedOrder) -> ApiResult<RowPlan> {
    let mut after = past_order(source, order, view.state().feature_level);
    let mut warnings = Vec::new();
    let is_paid_in_full = order.payment_status == PastPaymentStatus::Paid && order.refunded.0.minor == 0;
    after.payment_kept =
        order.is_cancelled && is_paid_in_full && order.is_refund_stated && view.state().feature_level >= TERMS_LEVEL;
    if let Some(issue) = fault(&after) {
        return Ok((Err(issue), warnings));
    }
    match customers::find(view, &buyer(order))? {
        Some(customer) if customer.is_known_to_shop() => {
            after.customer_id = Some(customer.account_id);
            warnings.extend(customers::only_reset(&customer));
        }
        Some(_) => warnings.push(customers::unverified()),
        None => {}
    }
    let Some(document) = view.document_by_code::<PastOrder>(&after.code)? else {
        return Ok((Ok(StepPlan::write(DocumentRequest::create(&after), Done::Created)), warnings));
    };
    let before: PastOrder = document.read()?;
    if let Some(other) = difference(&before, &after) {
        let message =
            format!("a past order {other} has the same number: if this is another order, give it a prefix in the file");
        return Ok((Err(RowIssue::of("ORDER_NUMBER_TAKEN", message)), Vec::new()));
    }
    keep_absent(&before, &mut after, order.is_status_assumed);
    after.payment_kept |= before.payment_kept && (order.is_status_assumed || !order.is_refund_stated);
    if is_older(&before, &after) {
        let message = "an earlier import has a later status of this order, which is kept";
        return Ok((Ok(StepPlan::Nothing), vec![RowIssue::warning("OLDER_STATUS", message)]));
    }
    if after.customer_id.is_none() || keeps_customer(&before, order) {
        after.customer_id = before.customer_id;
    }
    if after == before {
        return Ok((Ok(StepPlan::Nothing), warnings));
    }
    if let Some(issue) = fault(&after) {
        return Ok((Err(issue), Vec::new()));
    }
    let request = DocumentRequest::put(document.id, &after).if_version(document.version);
    Ok((Ok(StepPlan::write(request, Done::Changed)), warnings))
}
