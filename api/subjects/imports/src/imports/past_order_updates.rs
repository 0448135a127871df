//! Compares a past order with another export of it, which can be older or have fewer columns.

use agora_domain::{
    address::Address,
    buyers::{PastLine, PastOrder, PastPaymentStatus as Payment, PastShippingStatus as Shipping},
};

/// Maximum difference between the times of one order in two exports, in milliseconds. Files without
/// an offset may have been read in different time zones.
const SAME_ORDER_MS_MAX: u64 = 2 * 24 * 3_600_000;

/// Returns what shows that two orders with one number are not the same.
pub fn difference(before: &PastOrder, after: &PastOrder) -> Option<String> {
    if before.placed_at.ms().abs_diff(after.placed_at.ms()) > SAME_ORDER_MS_MAX {
        return Some(format!("of {}", before.placed_at));
    }
    let has_both = !before.email.is_empty() && !after.email.is_empty();
    (has_both && !before.email.eq_ignore_ascii_case(&after.email)).then(|| "with another e-mail address".to_owned())
}

fn has_ended(order: &PastOrder) -> bool {
    order.cancelled || order.payment_status == Payment::Refunded
}

/// Returns how far the payment and the shipment have come.
fn stages(order: &PastOrder) -> [u8; 2] {
    let payment = match order.payment_status {
        Payment::Unknown | Payment::Unpaid => 0,
        Payment::PartiallyPaid => 1,
        Payment::Paid => 2,
        Payment::PartiallyRefunded => 3,
        Payment::Refunded => 4,
    };
    let shipping = match order.shipping_status {
        Shipping::Unknown | Shipping::Unshipped => 0,
        Shipping::PartiallyShipped => 1,
        Shipping::Shipped => 2,
    };
    [payment, shipping]
}

/// Of two exports, the later one never has less. Only a cancellation or a refund takes a stage back.
pub fn is_older(before: &PastOrder, after: &PastOrder) -> bool {
    let has_less = stages(after).into_iter().zip(stages(before)).any(|(new, known)| new < known);
    after.refunded_minor < before.refunded_minor
        || if has_ended(before) == has_ended(after) { has_less } else { has_ended(before) }
}

fn keep<T: Clone + Default + PartialEq>(known: &T, new: &mut T) {
    if *new == T::default() {
        new.clone_from(known);
    }
}

fn parts(address: &Address) -> [&str; 10] {
    let Address { name, phone, country, region, city, district, line1, line2, postal_code, company } = address;
    [region.as_deref().unwrap_or_default(), name, phone, country, city, district, line1, line2, postal_code, company]
}

/// The parts of two different addresses are never mixed.
fn keep_address(known: Option<&Address>, new: &mut Option<Address>) {
    let Some(known) = known else { return };
    let is_contained =
        |new: &Address| parts(new).into_iter().zip(parts(known)).all(|(new, known)| new.is_empty() || new == known);
    if new.as_ref().is_none_or(is_contained) {
        *new = Some(known.clone());
    }
}

fn keep_lines(known: &[PastLine], new: &mut Vec<PastLine>) {
    if new.is_empty() {
        new.extend_from_slice(known);
    }
    for (new, known) in new.iter_mut().zip(known).filter(|(new, known)| new.name == known.name) {
        keep(&known.sku_code, &mut new.sku_code);
        keep(&known.unit_price_minor, &mut new.unit_price_minor);
    }
}

/// Gives `after` the values of `before` that its file does not have.
pub fn keep_absent(before: &PastOrder, after: &mut PastOrder, is_status_assumed: bool) {
    keep(&before.email, &mut after.email);
    keep(&before.name, &mut after.name);
    keep(&before.phone, &mut after.phone);
    keep(&before.paid_at, &mut after.paid_at);
    keep(&before.shipped_at, &mut after.shipped_at);
    keep(&before.cancelled_at, &mut after.cancelled_at);
    keep(&before.coupon_codes, &mut after.coupon_codes);
    keep(&before.shipping_method, &mut after.shipping_method);
    keep(&before.payment_method, &mut after.payment_method);
    keep(&before.payment_reference, &mut after.payment_reference);
    keep(&before.note, &mut after.note);
    keep_lines(&before.lines, &mut after.lines);
    keep_address(before.shipping_address.as_ref(), &mut after.shipping_address);
    keep_address(before.billing_address.as_ref(), &mut after.billing_address);
    // With another total, a part may have become 0.
    if (before.total_minor, before.currency) == (after.total_minor, after.currency) {
        keep(&before.discount_minor, &mut after.discount_minor);
        keep(&before.shipping_minor, &mut after.shipping_minor);
        keep(&before.tax_minor, &mut after.tax_minor);
    }
    if is_status_assumed {
        keep(&before.cancelled, &mut after.cancelled);
        keep(&before.refunded_minor, &mut after.refunded_minor);
    }
    let is_payment_assumed =
        is_status_assumed && after.paid_at == before.paid_at && after.refunded_minor == before.refunded_minor;
    if is_payment_assumed || after.payment_status == Payment::Unknown {
        after.payment_status = before.payment_status;
    }
    if (is_status_assumed && after.shipped_at == before.shipped_at) || after.shipping_status == Shipping::Unknown {
        after.shipping_status = before.shipping_status;
    }
    for parcel in std::mem::replace(&mut after.parcels, before.parcels.clone()) {
        match after.parcels.iter().position(|known| known.tracking_no == parcel.tracking_no) {
            Some(_) if parcel.carrier.is_empty() => {}
            Some(at) => after.parcels[at] = parcel,
            None => after.parcels.push(parcel),
        }
    }
}
