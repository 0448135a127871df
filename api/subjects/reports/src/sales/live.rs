//! The sales of a span in `/reports/live`. They sum the same facts as every other report.
//!
//! Customers and steps of minutes need single rows, so the figures of a busy span are kept for a while.

use std::{cmp::Reverse, collections::HashSet};

use agora_api_base::response::{money::MoneyView, problem::ApiResult, text::Text};
use agora_domain::{AccountId, Currency, Money, SkuId, catalogue::Product, document::DocumentId};
use agora_facts::{FactDetail, FactError, FactKind, FactRow, FactSeries, FactSums};
use agora_views::{ShopTables, id_hash::IdMap, products::ProductEntry};
use schemars::JsonSchema;
use serde::Serialize;

use crate::{
    range::bounds,
    reading::{FactReading, fact_problem, is_too_many_rows},
};

/// Number of best sellers in a report.
const BEST_SELLERS: usize = 5;
/// Maximum number of single rows in one scan.
const ROWS_MAX: u64 = 4_000_000;

/// The sales of one span, in the shop's currency.
#[derive(Default)]
pub struct SpanSales {
    sums: FactSums,
    test: FactSums,
    customers: usize,
    best: Vec<(SkuId, FactSums)>,
    /// The orders of each step.
    pub orders: Vec<i64>,
    pub is_complete: bool,
}

/// Those of `GET /reports/sales`, in the shop's currency.
#[derive(Serialize, JsonSchema)]
#[schemars(rename = "SalesFigures")]
pub struct SalesFiguresView {
    /// The number of orders that were paid in the period.
    #[schemars(range(min = 0))]
    orders: i64,
    /// The number of customers who have placed them.
    customers: usize,
    /// The units that were sold.
    #[schemars(range(min = 0))]
    units: i64,
    /// `total_sales`: with shipping and tax, less the refunds of the period.
    revenue: MoneyView,
    /// The revenue per paid order.
    average: MoneyView,
}

#[derive(Serialize, JsonSchema)]
#[schemars(inline)]
pub struct TestSalesView {
    /// As in `figures`.
    #[schemars(range(min = 0))]
    orders: i64,
    /// As in `figures`.
    revenue: MoneyView,
}

#[derive(Serialize, JsonSchema)]
#[schemars(rename = "BestSeller")]
pub struct BestSellerView {
    sku_id: Text<SkuId>,
    sku_code: String,
    name: String,
    /// The units that were sold, less those that were refunded in the period.
    #[schemars(range(min = 0))]
    units: i64,
    /// After discounts, including tax.
    revenue: MoneyView,
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(with = "DocumentId<Product>")]
    product_id: Option<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    picture: Option<String>,
}

#[derive(Default, Serialize, JsonSchema)]
#[schemars(inline)]
pub struct FunnelView {
    /// The orders that have reached this step, also if they were cancelled afterwards.
    #[schemars(range(min = 0))]
    pub placed: i64,
    /// The orders that have reached this step, also if they were cancelled afterwards.
    #[schemars(range(min = 0))]
    paid: i64,
    /// The orders that have reached this step, also if they were cancelled afterwards.
    #[schemars(range(min = 0))]
    shipped: i64,
}

fn kept_units(sums: &FactSums) -> i64 {
    sums.units.saturating_sub(sums.returned_units)
}

/// Returns false if there were too many rows to visit them all.
fn scan_rows(
    reading: &FactReading,
    series: FactSeries,
    edges: &[i64],
    visit: &mut dyn FnMut(usize, &FactRow),
) -> ApiResult<bool> {
    let mut rows = 0;
    let scanned = reading.scan_all(series, edges, FactDetail::Rows, &mut |step, row| {
        visit(step, row);
        rows += 1;
        if rows > ROWS_MAX { Err(fact_problem(FactError::TooManyRows { limit: ROWS_MAX })) } else { Ok(()) }
    });
    match scanned {
        Err(problem) if is_too_many_rows(&problem) => Ok(false),
        other => other.map(|()| true),
    }
}

impl FunnelView {
    /// Also returns whether it is complete.
    pub fn read(reading: &FactReading, edges: &[i64]) -> ApiResult<(Self, bool)> {
        let (from_ms, to_ms) = bounds(edges);
        let mut funnel = Self::default();
        let is_complete = scan_rows(reading, FactSeries::Steps, &[from_ms, to_ms], &mut |_, row| match row.kind {
            _ if row.since_ms < Some(from_ms) => {}
            FactKind::Placed => funnel.placed += row.sums.count,
            FactKind::Paid => funnel.paid += row.sums.count,
            FactKind::Shipped => funnel.shipped += row.sums.count,
            _ => {}
        })?;
        Ok((funnel, is_complete))
    }
}

impl SpanSales {
    pub fn unknown(edges: &[i64]) -> Self {
        Self { orders: vec![0; edges.len().saturating_sub(1)], ..Self::default() }
    }

    /// Counts the orders of all steps, and everything else before `until_ms`.
    pub fn read(reading: &FactReading, edges: &[i64], until_ms: i64) -> ApiResult<Self> {
        let mut sales = Self::unknown(edges);
        let mut customers = HashSet::<AccountId>::new();
        let mut skus = IdMap::<SkuId, FactSums>::default();
        let has_all = scan_rows(reading, FactSeries::Sales, edges, &mut |step, row| {
            if row.order_keys.currency != Some(reading.shop_currency) {
                return;
            }
            sales.orders[step] += row.sums.count;
            if row.time_ms >= until_ms {
                return;
            }

            sales.sums.add(&row.sums);
            if row.order_keys.is_test {
                sales.test.add(&row.sums);
            }
            customers.extend(row.account.filter(|_| row.sums.count > 0));
            if let Some(sku) = row.sku {
                skus.entry(sku).or_default().add(&row.sums);
            }
        })?;

        let mut best = Vec::from_iter(skus.into_iter().filter(|(_, sums)| kept_units(sums) > 0));
        best.sort_unstable_by_key(|(sku, sums)| Reverse((kept_units(sums), sums.total_sales(), *sku)));
        best.truncate(BEST_SELLERS);
        Ok(Self { best, customers: customers.len(), is_complete: has_all && reading.progress.is_built, ..sales })
    }

    pub fn figures(&self, currency: Currency) -> SalesFiguresView {
        let revenue_minor = self.sums.total_sales();
        SalesFiguresView {
            orders: self.sums.count,
            customers: self.customers,
            units: self.sums.units,
            revenue: Money::new(revenue_minor, currency).into(),
            average: Money::new(revenue_minor.checked_div(self.sums.count).unwrap_or(0), currency).into(),
        }
    }

    pub fn test(&self, currency: Currency) -> Option<TestSalesView> {
        let revenue = Money::new(self.test.total_sales(), currency).into();
        (self.test != FactSums::default()).then_some(TestSalesView { orders: self.test.count, revenue })
    }

    pub fn best_sellers(&self, tables: &ShopTables, currency: Currency) -> Vec<BestSellerView> {
        let view = |&(id, sums): &(SkuId, FactSums)| {
            let product = tables.products.of_sku(id).map(|(product, _)| product);
            let sku = tables.skus.get(id);
            let terms = sku.as_ref().map(|sku| &sku.terms);
            BestSellerView {
                sku_id: Text(id),
                sku_code: terms.map(|terms| terms.code.clone()).unwrap_or_default(),
                name: terms.map(|terms| terms.name.clone()).unwrap_or_default(),
                units: kept_units(&sums),
                revenue: Money::new(sums.total_sales(), currency).into(),
                product_id: product.map(ProductEntry::id_text),
                picture: product.and_then(|product| product.picture.clone()),
            }
        };
        self.best.iter().map(view).collect()
    }
}
