//! The units sold of the goods that a request selects, with bundles as their components.

use std::collections::BTreeMap;

use agora_actors::ReadView;
use agora_api_base::{
    endpoint::Call,
    request::query::Query,
    response::{
        problem::{ApiResult, Code, Problem},
        schema::{about, id},
    },
};
use agora_domain::{
    Currency, Sku, SkuId,
    catalogue::{Category, CategoryStatus, Product, ProductStatus},
    document::{DocumentBody, DocumentId},
    id::PrefixedId,
    stock::SkuPolicies,
};
use agora_facts::{FactDetail, FactRow, FactSeries, forecast::WINDOW_DAYS};
use agora_views::id_hash::IdMap;
use serde_json::Value;

use crate::{
    range,
    reading::{FactReading, GroupKey, ReportDimension, RowSelection, is_too_many_rows},
};

/// The days that are read if even [`WINDOW_DAYS`] have too many rows.
const SHORTEST_DAYS: usize = 21;

/// Describes the filters of [`WantedGoods`], and the parameters of all reports.
pub fn parameter(name: &str) -> Option<Value> {
    Some(match name {
        "category_id" => about(id(Category::KIND.id_prefix), "Selects the products in this category or below it."),
        "product_id" => about(id(Product::KIND.id_prefix), "Selects by product."),
        _ => return range::parameter(name),
    })
}

/// Stock belongs to no region and no agent.
pub fn is_stock_in_scope(call: &Call) -> bool {
    call.report_scope().is_none_or(|scope| scope.regions.is_empty() && scope.agent_ids.is_empty())
}

pub fn require_stock_in_scope(call: &Call) -> ApiResult<()> {
    if !is_stock_in_scope(call) {
        return Err(Problem::new(Code::Forbidden, "a report scope by regions or agents includes no stock"));
    }
    Ok(())
}

#[derive(Clone, Copy)]
pub struct WantedGoods {
    pub category: Option<DocumentId<Category>>,
    pub product: Option<DocumentId<Product>>,
    pub sku: Option<SkuId>,
}

impl WantedGoods {
    pub fn read(query: &Query<'_>) -> ApiResult<Self> {
        fn parse<I: PrefixedId>(text: &str) -> Option<I> {
            I::parse_prefixed(text).ok()
        }
        Ok(Self {
            category: query.read_given("category_id", "a category id such as cat_01…", parse)?,
            product: query.read_given("product_id", "a product id such as prd_01…", parse)?,
            sku: query.read_given("sku_id", "a SKU id such as sku_01…", parse)?,
        })
    }

    /// Returns the id of the narrowest of these goods if buyers cannot see them yet. Without
    /// `catalog:read`, it takes the place of their name.
    pub fn unpublished_id(self, rows: &ReadView) -> ApiResult<Option<String>> {
        let (id, product) = match (self.sku, self.product, self.category) {
            (Some(sku), ..) => (sku.to_string(), rows.product_of(sku)?),
            (None, Some(product), _) => (product.to_string(), Some(product)),
            (None, None, Some(id)) => {
                let category = rows.content::<Category>(id.uid())?;
                return Ok(category.filter(|it| it.status == CategoryStatus::Hidden).map(|_| id.to_string()));
            }
            (None, None, None) => return Ok(None),
        };
        let product = product.map_or(Ok(None), |id| rows.content::<Product>(id.uid()))?;
        Ok(product.filter(|it| it.status == ProductStatus::Draft).map(|_| id))
    }

    pub fn selection(self) -> RowSelection {
        let ids = [
            (ReportDimension::Sku, self.sku.map(PrefixedId::uid)),
            (ReportDimension::Product, self.product.map(PrefixedId::uid)),
            (ReportDimension::Category, self.category.map(PrefixedId::uid)),
        ];
        let within = ids.into_iter().filter_map(|(dimension, id)| Some((dimension, vec![GroupKey::Id(id?)])));
        RowSelection { within: within.collect(), ..RowSelection::default() }
    }
}

/// The sales in the caller's scope, by period.
pub struct SoldUnits {
    pub edges: Vec<i64>,
    /// Also those of goods that are not wanted, or outside a scope by category. They give only the first
    /// day and the weekday factors, so that a SKU has one forecast for all who may see it.
    all: Vec<i64>,
    pub net_sales: BTreeMap<Currency, Vec<i64>>,
    /// The wanted goods, with periods and units in any order. `None` has lines of past orders without a SKU.
    pub by_sku: IdMap<Option<SkuId>, Vec<(usize, i64)>>,
}

impl SoldUnits {
    fn read(reading: &FactReading, policies: &SkuPolicies, goods: WantedGoods, edges: Vec<i64>) -> ApiResult<Self> {
        let periods = edges.len().saturating_sub(1);
        let (mut all, mut net_sales) = (vec![0_i64; periods], BTreeMap::<Currency, Vec<i64>>::new());
        let mut by_sku = IdMap::<Option<SkuId>, Vec<(usize, i64)>>::default();
        let (mut scope, mut wanted) = (reading.filter(&RowSelection::default()), reading.filter(&goods.selection()));
        let add = |sum: Option<&mut i64>, more: i64| sum.into_iter().for_each(|sum| *sum = sum.saturating_add(more));
        let is_of_shop = reading.scope.dimensions().all(|dimension| dimension == ReportDimension::Category);
        let detail = scope.detail(FactDetail::Skus);
        reading.scan_about(FactSeries::Sales, &edges, detail, &RowSelection::default(), &mut |period, row| {
            if let Some(currency) = row.order_keys.currency
                && scope.accepts(row)?
            {
                let of_currency = net_sales.entry(currency).or_insert_with(|| vec![0; periods]);
                add(of_currency.get_mut(period), row.sums.net_sales());
            }
            let mut count = |row: &FactRow, each: u32| -> ApiResult<()> {
                let units = row.sums.units.saturating_mul(each.into());
                if units == 0 || !(is_of_shop || scope.accepts(row)?) {
                    return Ok(());
                }
                add(all.get_mut(period), units);
                // Every filter includes the caller's scope.
                if wanted.accepts(row)? {
                    let sold = by_sku.entry(row.sku).or_default();
                    match sold.last_mut().filter(|last| last.0 == period) {
                        Some(last) => add(Some(&mut last.1), units),
                        None => sold.push((period, units)),
                    }
                }
                Ok(())
            };
            match row.sku.and_then(|sku| policies.get(&sku)).filter(|policy| !policy.bundle.is_empty()) {
                None => count(row, 1),
                Some(policy) => policy
                    .bundle
                    .iter()
                    .try_for_each(|part| count(&FactRow { sku: Some(part.sku_id), ..row.clone() }, part.quantity)),
            }
        })?;
        Ok(Self { edges, all, net_sales, by_sku })
    }

    /// Reads the days before that of `now_ms`, or fewer if they have too many rows.
    pub fn read_days(
        reading: &FactReading,
        policies: &SkuPolicies,
        goods: WantedGoods,
        now_ms: i64,
        days: usize,
    ) -> ApiResult<Self> {
        let read = |days: usize| {
            let edges = (-(days as i32)..=0).map(|day| reading.zone.day_start(now_ms, day));
            Self::read(reading, policies, goods, edges.collect())
        };
        [WINDOW_DAYS, SHORTEST_DAYS].into_iter().fold(read(days), |result, fewer| match result {
            Err(problem) if is_too_many_rows(&problem) => read(fewer),
            result => result,
        })
    }

    /// Returns values as a series that begins with the shop's first sale.
    pub fn series(&self, values: &[i64]) -> Vec<Option<f64>> {
        let first = self.all.iter().position(|units| *units > 0).unwrap_or(usize::MAX);
        values.iter().enumerate().map(|(day, value)| (day >= first).then_some(*value as f64)).collect()
    }

    pub fn shop_series(&self) -> Vec<Option<f64>> {
        self.series(&self.all)
    }

    /// Returns the series of some entries of `by_sku`.
    pub fn sum<'a>(&self, sales: impl IntoIterator<Item = &'a (usize, i64)>) -> Vec<Option<f64>> {
        let mut units = vec![0_i64; self.all.len()];
        for (day, more) in sales {
            if let Some(sum) = units.get_mut(*day) {
                *sum = sum.saturating_add(*more);
            }
        }
        self.series(&units)
    }

    /// Returns the series of a SKU. It begins with its creation, unless past orders have sold it earlier.
    pub fn sku_series(&self, sku: &Sku) -> Vec<Option<f64>> {
        let mut series = self.sum(self.by_sku.get(&Some(sku.id)).into_iter().flatten());
        let days_before = self.edges.iter().skip(1).take_while(|end| **end <= sku.created_ms).count();
        if series.iter().take(days_before).flatten().all(|units| *units <= 0.0) {
            series.iter_mut().take(days_before).for_each(|day| *day = None);
        }
        series
    }
}
