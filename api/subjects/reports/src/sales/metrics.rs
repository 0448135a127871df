//! The figures of a cell of sales, in JSON and in files.

use std::borrow::Cow;

use agora_api_base::{
    request::query::Query,
    response::{money::MoneyView, problem::ApiResult},
};
use agora_domain::{Currency, ErrorText, Money};
use agora_facts::FactSums;
use schemars::{JsonSchema, Schema, SchemaGenerator, json_schema};
use serde::{Serialize, Serializer, ser::SerializeMap};

use crate::reading::{RatioView, ReportColumn, amount_text, declare_field};

#[derive(Clone, Copy, PartialEq, Eq)]
enum MetricUnit {
    Units,
    /// Counted once for each order, so unknown where a group divides orders that were not read.
    Orders,
    Amount,
    AmountPerOrder,
}

pub struct SalesMetric {
    pub column: ReportColumn,
    unit: MetricUnit,
    value: fn(&FactSums) -> i64,
    about: &'static str,
}

const fn metric(
    [name, english]: [&'static str; 2],
    unit: MetricUnit,
    value: fn(&FactSums) -> i64,
    about: &'static str,
) -> SalesMetric {
    SalesMetric { column: ReportColumn::number(name, english), unit, value, about }
}

pub static METRICS: [SalesMetric; 14] = {
    use MetricUnit::{Amount, AmountPerOrder, Orders, Units};
    [
        metric(["orders", "Orders"], Orders, |it| it.count, "Paid orders, also if they were returned later."),
        metric(["units", "Units"], Units, |it| it.units, "Sold units, also if they were returned later."),
        metric(["returned_units", "Returned units"], Units, |it| it.returned_units, "Refunded units."),
        metric(["gross_sales", "Gross sales"], Amount, |it| it.gross_sales, "Before discounts, without tax."),
        metric(["discounts", "Discounts"], Amount, |it| it.discounts, "On goods, without tax."),
        metric(
            ["coupon_discounts", "Coupon discounts"],
            Amount,
            |it| it.coupon_discounts,
            "The part of the discounts that coupons gave.",
        ),
        metric(["returns", "Returns"], Amount, |it| it.returns, "Refunds for goods, without tax."),
        metric(["net_sales", "Net sales"], Amount, FactSums::net_sales, "Gross sales less discounts and returns."),
        metric(["shipping", "Shipping"], Amount, |it| it.shipping, "Fees less their refunds, without tax."),
        metric(
            ["taxable", "Sales before tax"],
            Amount,
            |it| it.net_sales().saturating_add(it.shipping),
            "Net sales and shipping. The dimension `tax_status` separates the taxed part from the untaxed one.",
        ),
        metric(["tax", "Tax"], Amount, |it| it.tax, "Charged less refunded."),
        metric(["total_sales", "Total sales"], Amount, FactSums::total_sales, "Net sales, shipping and tax."),
        metric(
            ["average_order", "Average order"],
            AmountPerOrder,
            |it| it.gross_sales.saturating_sub(it.discounts),
            "Gross sales less discounts, in minor units, per order.",
        ),
        metric(
            ["new_customers", "New customers (sales)"],
            Orders,
            |it| it.new_customers,
            "Buyers with their first sale.",
        ),
    ]
};

pub fn names() -> Vec<&'static str> {
    METRICS.iter().map(|metric| metric.column.name).collect()
}

pub fn position(name: &str) -> Option<usize> {
    METRICS.iter().position(|metric| metric.column.name == name)
}

impl SalesMetric {
    pub fn needs_orders(&self) -> bool {
        matches!(self.unit, MetricUnit::Orders | MetricUnit::AmountPerOrder)
    }

    pub fn is_zero(&self, sums: &FactSums) -> bool {
        (self.value)(sums) == 0
    }

    /// Returns the figure as a whole number. `None` if it is unknown.
    pub fn of(&self, sums: &FactSums, has_orders: bool) -> Option<i64> {
        let value = (has_orders || !self.needs_orders()).then(|| (self.value)(sums))?;
        if self.unit == MetricUnit::AmountPerOrder {
            value.saturating_add(sums.count / 2).checked_div(sums.count)
        } else {
            Some(value)
        }
    }
}

/// Some of [`METRICS`], with one bit for each.
#[derive(Clone, Copy)]
pub struct MetricSet(u16);

impl MetricSet {
    pub const ALL: Self = Self(u16::MAX);

    pub fn named(names: &[&str]) -> Self {
        Self::of(names.iter().filter_map(|name| position(name)))
    }

    fn of(positions: impl IntoIterator<Item = usize>) -> Self {
        Self(positions.into_iter().fold(0, |bits, at| bits | (1 << at)))
    }

    /// Reads the parameter `metrics`.
    pub fn read(query: &Query<'_>, default: Self) -> ApiResult<Self> {
        let given = query.read_list(
            "metrics",
            ErrorText::new("a list of {values}").with("values", names().join(", ")),
            position,
        )?;
        Ok(if given.is_empty() { default } else { Self::of(given) })
    }

    pub fn iter(self) -> impl Iterator<Item = &'static SalesMetric> {
        METRICS.iter().enumerate().filter(move |(at, _)| self.0 & (1 << *at) != 0).map(|(_, metric)| metric)
    }

    pub fn needs_orders(self) -> bool {
        self.iter().any(SalesMetric::needs_orders)
    }
}

#[derive(Clone, Copy)]
pub struct SalesMetricsView {
    pub sums: FactSums,
    pub currency: Currency,
    pub has_orders: bool,
    pub metrics: MetricSet,
}

impl SalesMetricsView {
    /// Returns the cells of a file.
    pub fn cells(self) -> impl Iterator<Item = String> {
        self.metrics.iter().map(move |metric| match (metric.of(&self.sums, self.has_orders), metric.unit) {
            (None, _) => String::new(),
            (Some(number), MetricUnit::Units | MetricUnit::Orders) => number.to_string(),
            (Some(minor), MetricUnit::Amount | MetricUnit::AmountPerOrder) => amount_text(minor, self.currency),
        })
    }
}

impl Serialize for SalesMetricsView {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        let mut map = serializer.serialize_map(None)?;
        for metric in self.metrics.iter() {
            let (name, value) = (metric.column.name, (metric.value)(&self.sums));
            match metric.unit {
                MetricUnit::Units => map.serialize_entry(name, &value)?,
                MetricUnit::Orders => map.serialize_entry(name, &self.has_orders.then_some(value))?,
                MetricUnit::Amount => map.serialize_entry(name, &MoneyView::from(Money::new(value, self.currency)))?,
                MetricUnit::AmountPerOrder => {
                    map.serialize_entry(name, &self.has_orders.then(|| RatioView::new(value, self.sums.count)))?;
                }
            }
        }
        map.end()
    }
}

impl JsonSchema for SalesMetricsView {
    fn schema_name() -> Cow<'static, str> {
        "SalesMetrics".into()
    }

    fn json_schema(generator: &mut SchemaGenerator) -> Schema {
        let text = "The requested figures. Those that count orders are null if the report has `orders_unknown`.";
        let mut schema = json_schema!({"type": "object", "description": text});
        for metric in &METRICS {
            let field = match metric.unit {
                MetricUnit::Units => generator.subschema_for::<i64>(),
                MetricUnit::Orders => generator.subschema_for::<Option<i64>>(),
                MetricUnit::Amount => generator.subschema_for::<MoneyView>(),
                MetricUnit::AmountPerOrder => generator.subschema_for::<Option<RatioView>>(),
            };
            declare_field(&mut schema, metric.column.name, field, metric.about);
        }
        schema
    }
}
