//! Writes the orders that another shop has taken. Each is one document, so nothing else changes.

use agora_actors::ReadView;
use agora_api_base::{documents::json_text, response::problem::ApiResult};
use agora_domain::{
    Command,
    buyers::{Customer, MovedCustomer, PastLine, PastOrder, PastParcel, PastPaymentStatus, PastShippingStatus},
    document::{DocumentBody, DocumentOperation, DocumentRequest},
    pricing::CheckedRule,
};
use agora_files::{ImportedOrder, ImportedStatus};

use super::{
    addresses::address,
    customers,
    row_issue::RowIssue,
    writer::{Done, RowPlan, StepPlan},
};

/// Maximum difference between the times of one order in two exports, in milliseconds. Files without
/// an offset may have been read in different time zones.
const SAME_ORDER_MS_MAX: u64 = 2 * 24 * 3_600_000;

/// The address of an order may be that of a present, so it is not added to the address book.
fn buyer(order: &ImportedOrder) -> MovedCustomer {
    let phone = order.phone.clone().unwrap_or_default();
    MovedCustomer { email: order.email.clone(), name: order.name.clone(), phone, ..MovedCustomer::default() }
}

fn payment_status(order: &ImportedOrder) -> PastPaymentStatus {
    let refunded_minor = order.refunded.0.minor;
    match order.status {
        _ if refunded_minor > 0 && refunded_minor < order.total.0.minor => PastPaymentStatus::PartiallyRefunded,
        _ if refunded_minor > 0 => PastPaymentStatus::Refunded,
        ImportedStatus::Refunded => PastPaymentStatus::Refunded,
        ImportedStatus::Paid | ImportedStatus::Completed => PastPaymentStatus::Paid,
        _ if order.paid_at.is_some() => PastPaymentStatus::Paid,
        ImportedStatus::Created => PastPaymentStatus::Unpaid,
        ImportedStatus::Shipped | ImportedStatus::Cancelled => PastPaymentStatus::Unknown,
    }
}

fn shipping_status(order: &ImportedOrder) -> PastShippingStatus {
    match order.status {
        _ if order.shipped_at.is_some() => PastShippingStatus::Shipped,
        ImportedStatus::Shipped | ImportedStatus::Completed => PastShippingStatus::Shipped,
        ImportedStatus::Created | ImportedStatus::Paid => PastShippingStatus::Unshipped,
        ImportedStatus::Cancelled | ImportedStatus::Refunded => PastShippingStatus::Unknown,
    }
}

/// Converts an order, without its customer.
fn past_order(source: &str, order: &ImportedOrder) -> PastOrder {
    let has_prices = order.subtotal.0.minor == 0 || order.lines.iter().any(|line| line.total.0.minor > 0);
    let lines = order.lines.iter().map(|line| PastLine {
        name: line.title.clone(),
        sku_code: line.sku_code.clone(),
        quantity: line.quantity,
        unit_price_minor: has_prices.then_some(line.unit_price.0.minor),
    });
    let all_carriers = order.carrier.as_deref().unwrap_or_default();
    let carriers: Vec<&str> = all_carriers.split("; ").collect();
    let has_one_each = carriers.len() == order.tracking_numbers.len();
    let parcels = order.tracking_numbers.iter().enumerate().map(|(at, number)| {
        let carrier = if has_one_each { carriers[at] } else { all_carriers };
        PastParcel { carrier: carrier.to_owned(), tracking_no: number.clone() }
    });
    PastOrder {
        email: order.email.clone().unwrap_or_default(),
        paid_at: order.paid_at.map(|moment| moment.0),
        shipped_at: order.shipped_at.map(|moment| moment.0),
        cancelled_at: order.cancelled_at.map(|moment| moment.0),
        cancelled: order.status == ImportedStatus::Cancelled || order.cancelled_at.is_some(),
        payment_status: payment_status(order),
        shipping_status: shipping_status(order),
        lines: lines.collect(),
        discount_minor: order.discount.0.minor,
        shipping_minor: order.shipping.0.minor,
        tax_minor: order.tax.0.minor,
        total_minor: order.total.0.minor,
        refunded_minor: order.refunded.0.minor,
        coupon_codes: order.coupons.clone(),
        shipping_address: order.shipping_address.as_ref().map(|given| address(given, "")),
        billing_address: order.billing_address.as_ref().map(|given| address(given, "")),
        shipping_method: order.shipping_method.clone().unwrap_or_default(),
        payment_method: order.payment_method.clone().unwrap_or_default(),
        payment_reference: order.payment_reference.clone().unwrap_or_default(),
        parcels: parcels.collect(),
        note: order.note.clone(),
        ..PastOrder::new(source, &order.number, order.created_at.0, order.total.0.currency)
    }
}

/// Returns how far an order has come. Of two exports, the later one never has less.
fn progress(order: &PastOrder) -> (u8, i64) {
    let stages = [
        matches!(order.payment_status, PastPaymentStatus::Paid | PastPaymentStatus::PartiallyRefunded),
        order.shipping_status == PastShippingStatus::Shipped,
        order.cancelled || order.payment_status == PastPaymentStatus::Refunded,
    ];
    let reached = stages.into_iter().zip(1..=3).filter_map(|(is_reached, stage)| is_reached.then_some(stage));
    (reached.max().unwrap_or(0), order.refunded_minor)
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
    Ok(if is_needed { customers::create(&buyer) } else { StepPlan::Nothing })
}

/// # Errors
/// 500 when the rows cannot be read.
pub fn plan(view: &ReadView, source: &str, order: &ImportedOrder) -> ApiResult<RowPlan> {
    let (mut after, mut warnings) = (past_order(source, order), Vec::new());
    if let Some(fault) = after.faults().first() {
        let message = format!("the shop cannot store this order: {} {}", fault.pointer, fault.message);
        return Ok((Err(RowIssue::of("INVALID_ORDER", message)), warnings));
    }
    match customers::find(view, &buyer(order))? {
        Some(customer) if customer.is_known_to_shop() => {
            after.customer_id = Some(customer.account_id);
            warnings.extend(customers::only_reset(&customer));
        }
        Some(_) => warnings.push(customers::unverified()),
        None => {}
    }
    let write = |id, if_version, operation, done| {
        let request = DocumentRequest { kind: PastOrder::KIND.number, id, if_version, operation };
        StepPlan::Write(Box::new(Command::Document(request)), done)
    };
    let Some(document) = view.document_by_code::<PastOrder>(&after.code)? else {
        return Ok((Ok(write(None, None, DocumentOperation::Create(json_text(&after)), Done::Created)), warnings));
    };
    let before: PastOrder = document.read()?;
    if before.placed_at.ms().abs_diff(after.placed_at.ms()) > SAME_ORDER_MS_MAX {
        let message = format!(
            "a past order of {} has the same number: if this is another order, give it a prefix in the file",
            before.placed_at
        );
        return Ok((Err(RowIssue::of("ORDER_NUMBER_TAKEN", message)), Vec::new()));
    }
    let ((stage, refunded_minor), (known_stage, known_minor)) = (progress(&after), progress(&before));
    if stage < known_stage || refunded_minor < known_minor {
        let message = "an earlier import has a later status of this order, which is kept";
        return Ok((Ok(StepPlan::Nothing), vec![RowIssue::warning("OLDER_STATUS", message)]));
    }
    after.customer_id = after.customer_id.or(before.customer_id);
    if after == before {
        return Ok((Ok(StepPlan::Nothing), warnings));
    }
    let put = DocumentOperation::Put(json_text(&after));
    Ok((Ok(write(Some(document.id), Some(document.version), put, Done::Changed)), warnings))
}
