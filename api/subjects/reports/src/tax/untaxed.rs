//! `GET /reports/untaxed-sales`: paid orders that have no tax only because their place had no rate, or that
//! lack the rate of their destination although `destination_from` had passed.

use std::collections::{BTreeMap, BTreeSet};

use agora_actors::ShopRules;
use agora_api_base::{
    endpoint::Call,
    request::headers::Reading,
    response::{money::MoneyView, problem::ApiResult, typed::Json, warnings::lacks_tax_rate},
};
use agora_domain::{
    Currency, Money, Order, OrderId,
    order::{Part, TaxObstacle},
    pricing::TaxReason,
};
use agora_facts::{FactDetail, FactKind, FactRow, FactSeries};
use schemars::JsonSchema;
use serde::Serialize;

use crate::{
    range::{ReportInterval, ReportRange},
    reading::{FactReading, ReportColumn, ReportHead, ReportTable, amount_text, read_facts, too_many_groups},
};

/// Staff give an order this tag to take it off the list without a correction.
const CHECKED_TAG: &str = "tax-checked";
/// Maximum number of orders that one search reads.
pub const SUSPECTS_MAX: usize = 50_000;
/// Maximum number of orders in a JSON response.
const UNTAXED_LISTED_MAX: usize = 200;

#[derive(Serialize, JsonSchema)]
pub struct UntaxedSalesReport {
    #[serde(flatten)]
    head: ReportHead,
    /// False if the range has more than 50,000 orders to check. The later ones are then missing.
    complete: bool,
    /// The sums of each month and currency, oldest first.
    months: Vec<UntaxedMonth>,
    /// Up to 200, first those that can be corrected.
    orders: Vec<UntaxedOrder>,
}

#[derive(Serialize, JsonSchema)]
struct UntaxedMonth {
    /// The month of the payments, such as `2026-11`.
    month: String,
    /// The number of orders.
    count: usize,
    /// Payments less refunds.
    total: MoneyView,
    /// 0 while the shop has no tax policy.
    missing_tax: MoneyView,
}

#[derive(Serialize, JsonSchema)]
struct UntaxedOrder {
    order_no: String,
    /// The short number.
    number: String,
    /// The month of the payment.
    month: String,
    /// The country of the order.
    place: String,
    /// Payments less refunds.
    total: MoneyView,
    /// 0 while the shop has no tax policy.
    missing_tax: MoneyView,
    /// Absent if the order can be corrected.
    #[serde(skip_serializing_if = "Option::is_none")]
    obstacle: Option<TaxObstacle>,
}

pub struct UntaxedSale {
    id: OrderId,
    pub paid_ms: i64,
    number: String,
    month: String,
    place: String,
    total: Money,
    missing_minor: i64,
    obstacle: Option<TaxObstacle>,
}

pub fn is_checked(order: &Order) -> bool {
    order.tags().iter().any(|tag| tag == CHECKED_TAG)
}

/// Returns the sales, oldest first, and the times of all sales that were read.
pub fn find(
    reading: &FactReading,
    rules: &ShopRules,
    from_ms: i64,
    to_ms: i64,
) -> ApiResult<(Vec<UntaxedSale>, Vec<i64>)> {
    let suspects = suspects(reading, rules, from_ms, to_ms)?;
    let mut sales = Vec::new();
    for &(paid_ms, id) in &suspects {
        let Some(order) = reading.rows.order(id)? else { continue };
        let plan = reading.rows.tax_plan(&order, rules)?;
        let lacks_tax = plan.difference_minor > 0 || plan.obstacle == Some(TaxObstacle::NoPolicy);
        let right = if let Some(Part::Tax(tax)) = plan.parts.last() { tax.lines.as_slice() } else { &[] };
        let is_owed_abroad = right.iter().enumerate().any(|(at, basis)| {
            let known = order.line_tax(at).reason;
            let has_other_rate = known == TaxReason::Unrecorded && plan.difference_minor != 0;
            basis.reason == TaxReason::Destination && (known == TaxReason::HomeRate || has_other_rate)
        });
        // The EC sales list lacks such a sale until it has its reason.
        let is_to_business = plan.difference_minor == 0
            && right.iter().any(|basis| matches!(basis.reason, TaxReason::IntraCommunity | TaxReason::ReverseCharge));

        if (lacks_tax || is_owed_abroad || is_to_business) && !is_checked(&order) {
            sales.push(UntaxedSale {
                id,
                paid_ms,
                number: reading.rows.short_number(id)?,
                month: reading.zone.written(paid_ms, "%Y-%m"),
                place: order.bill().map(|bill| bill.country.clone()).unwrap_or_default(),
                total: Money::new(plan.gross_minor, order.total.currency),
                missing_minor: plan.difference_minor,
                obstacle: plan.obstacle,
            });
        }
    }
    Ok((sales, suspects.into_iter().map(|(paid_ms, _)| paid_ms).collect()))
}

/// Returns orders with the times of their sales. Roll-ups tell which months need a scan of single rows.
fn suspects(reading: &FactReading, rules: &ShopRules, from_ms: i64, to_ms: i64) -> ApiResult<BTreeSet<(i64, OrderId)>> {
    let set = rules.pricing.set();
    let destination_from = set.tax.policy.as_ref().and_then(|policy| policy.destination_from);
    let has_regions = set.tax.regions().any(|region| region.starts_with(&set.trade.country));
    let is_other_member = |place: &str| {
        place != set.trade.country && set.tax.policy.iter().flat_map(|policy| &policy.members).any(|one| one == place)
    };
    // The row of a roll-up has only the beginning of its span.
    let is_suspect = |row: &FactRow, latest_ms: i64| {
        let keys = &row.line_keys;
        let is_sale = row.kind == FactKind::Sale && !row.order_keys.is_test;
        let is_distance_sale = match keys.tax_reason {
            Some(TaxReason::SmallBusiness | TaxReason::Unrecorded) => {
                keys.tax_place.as_deref().is_some_and(is_other_member)
            }
            reason => reason == Some(TaxReason::HomeRate),
        };
        if is_distance_sale && destination_from.is_some_and(|from| from.ms() <= latest_ms) {
            return is_sale;
        }

        let is_untaxed = is_sale && keys.tax_ppm == Some(0);
        let Some(place) = keys.tax_place.as_deref().filter(|_| is_untaxed) else { return false };

        // No tax at home was the merchant's own choice, unless each region needs a rate.
        let is_elsewhere =
            keys.tax_reason == Some(TaxReason::Unrecorded) && (place != set.trade.country || has_regions);
        let may_lack_tax = is_elsewhere && (set.tax.policy.is_some() || lacks_tax_rate(set, place, reading.now_ms));
        may_lack_tax || keys.tax_reason == Some(TaxReason::NoRate)
    };

    let edges = ReportInterval::Month.edges(&reading.zone, from_ms, to_ms);
    let mut months = BTreeSet::<usize>::new();
    reading.scan_all(FactSeries::Sales, &edges, FactDetail::Keys, &mut |month, row| {
        months.extend(is_suspect(row, edges[month + 1]).then_some(month));
        Ok(())
    })?;

    let mut orders = BTreeSet::new();
    for month in months {
        reading.scan_all(FactSeries::Sales, &edges[month..month + 2], FactDetail::Rows, &mut |_, row| {
            if orders.len() <= SUSPECTS_MAX && is_suspect(row, row.time_ms) {
                orders.extend(row.order.map(|id| (row.time_ms, OrderId(id))));
            }
            Ok(())
        })?;
        if orders.len() > SUSPECTS_MAX {
            break;
        }
    }
    Ok(orders)
}

pub async fn report(call: Call) -> ApiResult<Json<UntaxedSalesReport>> {
    let rows = call.view(Reading::Many).await?;
    let range = ReportRange::read_by(&call, &call.query()?, &rows, None)?;
    let (first_ms, to_ms) = range.bounds();
    let from_ms = if call.query()?.given("from").is_some() { first_ms } else { 0 };
    let rules = call.api.shop.rules()?;
    let read = move |reading: &FactReading| find(reading, &rules, from_ms, to_ms);
    let ((mut sales, checked), reading) = read_facts(&call, rows, None, read).await?;

    let complete = checked.len() <= SUSPECTS_MAX;
    match range.format {
        Some(format) if complete => return reading.file(&call, format, table(sales)).await,
        Some(_) => return Err(too_many_groups(SUSPECTS_MAX)),
        None => {}
    }

    let months = months(&sales);
    sales.sort_by_key(|sale| sale.obstacle.is_some());
    let orders = sales.into_iter().take(UNTAXED_LISTED_MAX).map(|sale| UntaxedOrder {
        order_no: sale.id.number(),
        number: sale.number,
        month: sale.month,
        place: sale.place,
        total: sale.total.into(),
        missing_tax: Money::new(sale.missing_minor, sale.total.currency).into(),
        obstacle: sale.obstacle,
    });
    let mut head = reading.head(from_ms, to_ms);
    head.is_final = false;
    Ok(reading.json(&UntaxedSalesReport { head, complete, months, orders: orders.collect() }))
}

fn months(sales: &[UntaxedSale]) -> Vec<UntaxedMonth> {
    let mut sums = BTreeMap::<(&str, Currency), (usize, i64, i64)>::new();
    for sale in sales {
        let (count, total_minor, missing_minor) = sums.entry((sale.month.as_str(), sale.total.currency)).or_default();
        *count += 1;
        *total_minor = total_minor.saturating_add(sale.total.minor);
        *missing_minor = missing_minor.saturating_add(sale.missing_minor);
    }

    let months = sums.into_iter().map(|((month, currency), (count, total_minor, missing_minor))| UntaxedMonth {
        month: month.to_owned(),
        count,
        total: Money::new(total_minor, currency).into(),
        missing_tax: Money::new(missing_minor, currency).into(),
    });
    months.collect()
}

fn table(sales: Vec<UntaxedSale>) -> ReportTable {
    let columns = vec![
        ReportColumn::text("month", "Month"),
        ReportColumn::text("number", "Order"),
        ReportColumn::text("place", "Region"),
        ReportColumn::CURRENCY,
        ReportColumn::number("total", "Total sales"),
        ReportColumn::number("missing_tax", "Missing tax"),
    ];
    let rows = sales.into_iter().map(|sale| {
        let currency = sale.total.currency;
        let total = amount_text(sale.total.minor, currency);
        vec![
            sale.month,
            sale.number,
            sale.place,
            currency.to_string(),
            total,
            amount_text(sale.missing_minor, currency),
        ]
    });
    ReportTable::new("untaxed-sales", columns, rows)
}
