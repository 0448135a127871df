//! The rows of one past order. Its stated amounts are spread over its lines, so the totals are those
//! of the old shop even if the lines do not add up to them.

use agora_domain::{
    SkuId,
    buyers::{PastOrder, PastPaymentStatus, PastShippingStatus},
    money::AMOUNT_MINOR_MAX,
    order::PaymentMethod,
    pricing::spread,
    time::Timestamp,
};

use super::{
    order_keys::region_of,
    sale_rows::{finish, minutes_between},
};
use crate::row::{FactKind, FactRow, FactSums, LineKeys, OrderKeys, SalesChannel};

pub(super) fn is_sold(order: &PastOrder) -> bool {
    match order.payment_status {
        PastPaymentStatus::Paid | PastPaymentStatus::PartiallyRefunded | PastPaymentStatus::Refunded => true,
        PastPaymentStatus::Unknown => order.paid_at.is_some(),
        PastPaymentStatus::Unpaid | PastPaymentStatus::PartiallyPaid => false,
    }
}

pub(super) fn keys(order: &PastOrder) -> OrderKeys {
    let name = order.payment_method.trim().to_ascii_lowercase().replace(' ', "_");
    OrderKeys {
        currency: Some(order.currency),
        channel: SalesChannel::Imported,
        provider: PaymentMethod::ALL.iter().any(|method| method.as_str() == name).then(|| name.into()),
        region: order.addresses().find_map(region_of),
        ..OrderKeys::default()
    }
}

fn sale_ms(order: &PastOrder) -> i64 {
    order.paid_at.unwrap_or(order.placed_at).ms()
}

/// `base` has the index, the order, the account and the [`keys`].
pub(super) fn steps(order: &PastOrder, base: &FactRow) -> Vec<FactRow> {
    let (placed_ms, shipped_ms) = (order.placed_at.ms(), order.shipped_at.map(Timestamp::ms));
    let is_shipped = shipped_ms.is_some()
        || matches!(order.shipping_status, PastShippingStatus::Shipped | PastShippingStatus::PartiallyShipped);
    let sums = FactSums { count: 1, amount: order.total_minor, ..FactSums::default() };
    let stage = |kind, time_ms| FactRow { kind, time_ms, since_ms: Some(placed_ms), sums, ..base.clone() };
    let mut rows = vec![stage(FactKind::Placed, placed_ms)];
    rows.extend((is_sold(order) || is_shipped).then(|| stage(FactKind::BeganPayment, placed_ms)));
    rows.extend(is_sold(order).then(|| stage(FactKind::Paid, sale_ms(order).max(placed_ms))));
    rows.extend(is_shipped.then(|| stage(FactKind::Shipped, shipped_ms.unwrap_or(placed_ms).max(placed_ms))));
    if let Some(time_ms) = shipped_ms {
        // An order that was paid on delivery was ready when it was placed.
        let ready_ms = if sale_ms(order) <= time_ms { sale_ms(order) } else { placed_ms };
        let (minutes, sums) = (Some(minutes_between(ready_ms, time_ms)), FactSums { amount: 0, ..sums });
        rows.push(FactRow { kind: FactKind::Dispatched, time_ms, minutes, sums, ..base.clone() });
    }
    rows
}

/// `base` also has the line keys of the goods, and `skus` the SKU of each line.
pub(super) fn sales(order: &PastOrder, skus: &[Option<SkuId>], base: &FactRow) -> Vec<FactRow> {
    let amount = |minor: i64| minor.clamp(0, AMOUNT_MINOR_MAX);
    let total = amount(order.total_minor);
    let tax = amount(order.tax_minor).min(total);
    let shipping = amount(order.shipping_minor).min(total - tax);
    let parts = [total - tax - shipping, tax, shipping];
    let is_undone = order.cancelled && !order.payment_kept || order.payment_status == PastPaymentStatus::Refunded;
    let refunded = if is_undone && order.refunded_minor == 0 { total } else { amount(order.refunded_minor).min(total) };
    let returns_units = refunded == total && (is_undone || total > 0);

    let value = |price: Option<i64>, quantity: u32| amount(price.unwrap_or(0).saturating_mul(quantity.into()));
    let mut weights =
        Vec::from_iter(order.lines.iter().map(|line| i128::from(value(line.unit_price_minor, line.quantity))));
    if weights.iter().all(|weight| *weight == 0) {
        weights = order.lines.iter().map(|line| i128::from(line.quantity.max(1))).collect();
        weights.resize(weights.len().max(1), 1);
    }
    let rows = |kind: FactKind, time_ms: i64, parts: &[i64]| {
        let (is_sale, part) = (kind == FactKind::Sale, |at: usize| parts.get(at).copied().unwrap_or(0));
        let shares = spread(part(0), &weights).into_iter().zip(spread(part(1), &weights));
        let mut rows = Vec::new();
        for (at, ((net, tax), discounts)) in shares.zip(spread(amount(order.discount_minor), &weights)).enumerate() {
            let units = order.lines.get(at).map_or(0, |line| i64::from(line.quantity));
            let sums = if is_sale {
                let lines = i64::from(units > 0);
                let coupon_discounts = if base.line_keys.coupon_batches.is_empty() { 0 } else { discounts };
                let gross_sales = net + discounts;
                FactSums { lines, units, gross_sales, discounts, coupon_discounts, tax, ..FactSums::default() }
            } else {
                let returned_units = if returns_units { units } else { 0 };
                FactSums { returned_units, returns: net, tax: -tax, ..FactSums::default() }
            };
            let (line, sku) = (order.lines.get(at).map(|_| at as u32), skus.get(at).copied().flatten());
            rows.push(FactRow { kind, time_ms, line, sku, sums, ..base.clone() });
        }
        let sums = FactSums { shipping: if is_sale { part(2) } else { -part(2) }, ..FactSums::default() };
        let line_keys = LineKeys { is_shipping: true, promotions: Vec::new(), ..base.line_keys.clone() };
        rows.push(FactRow { kind, time_ms, line_keys, sums, ..base.clone() });
        finish(rows, is_sale)
    };
    let return_ms = order.cancelled_at.map_or(i64::MIN, Timestamp::ms).max(sale_ms(order));
    let sold = rows(FactKind::Sale, sale_ms(order), &parts);
    sold.chain(rows(FactKind::Return, return_ms, &spread(refunded, &parts.map(i128::from)))).collect()
}
