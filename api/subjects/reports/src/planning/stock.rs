//! `GET /reports/stock`: the value of the stock at the end of a range, and how fast it has turned.

use std::{cmp::Reverse, collections::BTreeMap, ops::ControlFlow};

use agora_actors::{
    ShopRules,
    read::{CurrencySums, PAGE_MAX},
};
use agora_api_base::{
    access::auth::Access,
    endpoint::{Call, Endpoint},
    kinds::SkuCost,
    request::{as_of, headers::Reading, parameters::with_default},
    response::{
        money::MoneyView,
        problem::ApiResult,
        schema::{about, one_of},
        typed::Json,
    },
};
use agora_domain::{
    ErrorText, Money, Sku, SkuId, Uid,
    catalogue::{Category, Product},
    document::DocumentId,
    people::Permission,
    sku::LocationId,
};
use agora_facts::{FactDetail, FactRow, FactSeries};
use agora_views::id_hash::IdMap;
use schemars::JsonSchema;
use serde::Serialize;
use serde_json::Value;

use super::{
    demand::{self, WantedGoods, require_stock_in_scope},
    shelves::{MOVEMENT_READS_MAX, ShelfReader, location_name},
};
use crate::{
    range::{DAY_MS, ReportRange, invalid},
    reading::{
        DrillCell, FactReading, GroupKey, RatioView, ReportColumn, ReportDimension, ReportHead, ReportTable,
        RowSelection, amount_text, read_facts,
    },
};

/// Maximum number of SKUs that one report reads.
const SKUS_MAX: usize = 2_000_000;

#[derive(Clone, Copy, PartialEq, Eq)]
enum StockGrouping {
    Category,
    Product,
    Sku,
    Location,
}

impl StockGrouping {
    const ALL: [Self; 4] = [Self::Category, Self::Product, Self::Sku, Self::Location];

    fn name(self) -> &'static str {
        match self {
            Self::Category => "category",
            Self::Product => "product",
            Self::Sku => "sku",
            Self::Location => "location",
        }
    }
}

pub fn endpoint() -> Endpoint {
    Endpoint::get("/api/v2/reports/stock", Access::Shop, "getStockReport", report)
        .needs(Permission::ReportsRead)
        .about("Returns the value, the turnover and the days of stock, the most valuable group first.")
        .reads(&[
            "from",
            "to",
            "dim",
            "location_id",
            "category_id",
            "product_id",
            "sku_id",
            "as_of",
            "limit",
            "format",
            "bom",
        ])
        .describes(parameter)
}

fn parameter(name: &str) -> Option<Value> {
    let groupings = one_of(&StockGrouping::ALL.map(StockGrouping::name));
    match name {
        "dim" => Some(with_default(about(groupings, "The groups into which the stock is divided."), "category")),
        _ => demand::parameter(name),
    }
}

#[derive(Serialize, JsonSchema)]
struct StockReport {
    #[serde(flatten)]
    head: ReportHead,
    data: Vec<StockReportRow>,
    /// The number of rows, also those beyond `limit`. A file has them all.
    row_count: usize,
    totals: StockFiguresView,
}

#[derive(Serialize, JsonSchema)]
struct StockReportRow {
    /// The id of the group; null for goods without a category or product.
    key: Option<String>,
    name: Option<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    sku_code: Option<String>,
    #[serde(flatten)]
    figures: StockFiguresView,
}

#[derive(Serialize, JsonSchema)]
#[schemars(rename = "StockReportTotal")]
struct StockFiguresView {
    /// Units on hand at this end of the range, including reserved ones.
    opening_units: i64,
    /// Units on hand at this end of the range, including reserved ones.
    closing_units: i64,
    /// With bundles as their components, and without imported past orders. By location, a SKU with
    /// several locations counts its shipments.
    units_sold: i64,
    /// The closing units at the SKUs' present costs, per currency. Only with `stock:read` or
    /// `payments:read`.
    #[serde(skip_serializing_if = "Option::is_none")]
    cost_value: Option<Vec<MoneyView>>,
    /// The SKUs with closing units that have no cost, and so are not in `cost_value`.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(range(min = 0))]
    skus_without_cost: Option<i64>,
    /// The closing units at the SKUs' present prices, per currency.
    retail_value: Vec<MoneyView>,
    /// The closing units that are priced 0, and so have no value here.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(range(min = 0))]
    unpriced_units: Option<i64>,
    /// The units sold, divided by the mean of opening and closing units. A SKU that was created in
    /// the range opens with its first stock.
    turnover: RatioView,
    /// The days for which the closing units last at the pace of this range, since the group's first
    /// SKU was created.
    days_of_stock: RatioView,
    /// The token for `GET /reports/drill`, which shows the group's sales. There, a bundle keeps its
    /// amounts, and its units are its components'.
    #[serde(skip_serializing_if = "Option::is_none")]
    cell: Option<String>,
}

#[derive(Clone, Copy, Default, PartialEq, Eq)]
struct TurnedUnits {
    opening: i64,
    /// The first stock of a SKU that was created in the range. Turnover takes it for the opening stock.
    first: i64,
    closing: i64,
    sold: i64,
}

/// What the locations of a SKU have in common.
#[derive(Clone, Copy)]
struct ValuedSku {
    id: SkuId,
    price: Money,
    cost: Option<Money>,
    /// The days of the range on which the shop has had it.
    days: i64,
}

#[derive(Default)]
struct StockSums {
    units: TurnedUnits,
    value: CurrencySums,
    unpriced_units: i64,
    cost: CurrencySums,
    skus_without_cost: i64,
    /// A SKU at several locations counts once.
    last_without_cost: Option<SkuId>,
    /// Those of the oldest SKU.
    days: i64,
}

impl StockSums {
    fn add(&mut self, more: TurnedUnits, ValuedSku { id, price, cost, days }: ValuedSku) {
        self.days = self.days.max(days);
        if more.closing > 0 {
            if let Some(cost) = cost {
                self.cost.add(Money::new(cost.minor.saturating_mul(more.closing), cost.currency), 1);
            } else if self.last_without_cost.replace(id) != Some(id) {
                self.skus_without_cost += 1;
            }
        }
        let TurnedUnits { opening, first, closing, sold } = &mut self.units;
        let unpriced = if price.minor == 0 { more.closing } else { 0 };
        for (sum, more) in [
            (opening, more.opening),
            (first, more.first),
            (closing, more.closing),
            (sold, more.sold),
            (&mut self.unpriced_units, unpriced),
        ] {
            *sum = sum.saturating_add(more);
        }
        if price.minor > 0 && more.closing > 0 {
            self.value.add(Money::new(price.minor.saturating_mul(more.closing), price.currency), 1);
        }
    }

    /// Returns the turnover, and the days of stock.
    fn ratios(&self) -> [RatioView; 2] {
        let TurnedUnits { opening, first, closing, sold } = self.units;
        [
            RatioView::new(sold.saturating_mul(2), opening.saturating_add(first).saturating_add(closing)),
            RatioView::new(closing.saturating_mul(self.days), sold),
        ]
    }
}

/// Returns the figures of each location, from the movements after the log index `from`.
fn by_location(
    past: &mut ShelfReader<'_>,
    sku: &Sku,
    [from, to]: [u64; 2],
) -> ApiResult<BTreeMap<LocationId, TurnedUnits>> {
    let now = |on_hand: u64| TurnedUnits { opening: on_hand as i64, first: 0, closing: on_hand as i64, sold: 0 };
    let mut places: BTreeMap<_, _> = sku.locations().iter().map(|stock| (stock.location, now(stock.on_hand))).collect();
    if sku.index > from {
        past.walk(sku.id, &mut |item, movement| {
            if item.index <= from {
                return ControlFlow::Break(());
            }
            let (units, effect) = (places.entry(movement.location).or_default(), movement.effect());
            units.opening -= effect.on_hand;
            if item.index > to {
                units.closing -= effect.on_hand;
            } else {
                units.sold += effect.shipped;
            }
            ControlFlow::Continue(())
        })?;
    }
    Ok(places)
}

/// The key is `None` for goods without a product or a category.
type StockGroup = (Option<Uid>, StockSums);

#[derive(Clone, Copy)]
struct StockQuestion {
    grouping: StockGrouping,
    goods: WantedGoods,
    location: Option<LocationId>,
    from_ms: i64,
    to_ms: i64,
    /// The end of the last day that has begun.
    begun_ms: i64,
    shows_costs: bool,
    names_drafts: bool,
}

impl StockQuestion {
    fn is_by_location(self) -> bool {
        self.grouping == StockGrouping::Location || self.location.is_some()
    }

    /// Returns the selection of the units sold, for the figure and for its drill.
    fn sales(self) -> RowSelection {
        RowSelection { is_from_stock: true, ..self.goods.selection() }
    }

    fn valued(self, reading: &FactReading, sku: &Sku) -> ApiResult<ValuedSku> {
        let stored = if self.shows_costs { reading.rows.content::<SkuCost>(SkuCost::id_of(sku.id))? } else { None };
        let cost = stored.and_then(|cost| cost.unit_cost);
        let since_ms = self.from_ms.max(reading.zone.day_start(sku.created_ms, 0));
        let days = ((self.to_ms.min(self.begun_ms) - since_ms + DAY_MS / 2) / DAY_MS).max(1);
        Ok(ValuedSku { id: sku.id, price: sku.terms.price, cost, days })
    }

    /// Returns the groups, the most valuable first, and their total.
    fn sum(self, reading: &FactReading, rules: &ShopRules) -> ApiResult<(Vec<StockGroup>, StockSums)> {
        let rows = &reading.rows;
        let (mut sold, edges) = (IdMap::<Option<SkuId>, i64>::default(), [self.from_ms, self.to_ms]);
        reading.scan(FactSeries::Sales, &edges, FactDetail::Skus, &self.sales(), &mut |_, row| {
            let units = sold.entry(row.sku).or_default();
            *units = units.saturating_add(row.sums.units);
            Ok(())
        })?;
        let indexes =
            [rows.index_at(self.from_ms - 1)?, rows.index_at(self.to_ms - 1)?].map(|at| at.min(reading.as_of));
        let (mut past, mut filter) = (ShelfReader::new(rows, rules), reading.filter(&self.goods.selection()));
        let (mut groups, mut total) = (BTreeMap::<Option<Uid>, StockSums>::new(), StockSums::default());
        let mut after = None;
        for _ in 0..SKUS_MAX / PAGE_MAX {
            let page = rows.skus(after, PAGE_MAX)?;
            for sku in &page.items {
                if !filter.accepts(&FactRow { sku: Some(sku.id), ..FactRow::default() })?
                    || past.handling(sku.id)?.is_uncounted
                    || rules.policies.get(&sku.id).is_some_and(|policy| !policy.bundle.is_empty())
                {
                    continue;
                }
                let is_new = sku.created_ms >= self.from_ms;
                let first = if is_new { past.first_stock(sku.id, indexes[1])? } else { Vec::new() };
                let places = if self.is_by_location() && sku.has_several_locations() {
                    let mut places = by_location(&mut past, sku, indexes)?;
                    for (location, units) in first {
                        places.entry(location).or_default().first += units;
                    }
                    places
                } else {
                    let units = TurnedUnits {
                        opening: past.on_hand_at(sku, indexes[0])? as i64,
                        closing: past.on_hand_at(sku, indexes[1])? as i64,
                        first: first.iter().map(|(_, units)| units).sum(),
                        sold: sold.get(&Some(sku.id)).copied().unwrap_or(0),
                    };
                    BTreeMap::from([(LocationId::DEFAULT, units)])
                };
                let valued = self.valued(reading, sku)?;
                for (location, units) in places {
                    if units == TurnedUnits::default() || self.location.is_some_and(|wanted| wanted != location) {
                        continue;
                    }
                    let key = match self.grouping {
                        StockGrouping::Category => filter.places.category(sku.id)?,
                        StockGrouping::Product => filter.places.place(sku.id)?.product,
                        StockGrouping::Sku => Some(sku.id.0),
                        StockGrouping::Location => Some(location.0),
                    };
                    groups.entry(key).or_default().add(units, valued);
                    total.add(units, valued);
                }
            }
            if past.is_exhausted() {
                break;
            }
            if !page.more {
                let mut groups: Vec<_> = groups.into_iter().collect();
                groups
                    .sort_by_key(|(_, sums)| Reverse((sums.value.minor_in(reading.shop_currency), sums.units.closing)));
                return Ok((groups, total));
            }
            after = page.items.last().map(|sku| sku.id);
        }
        let message = ErrorText::new("this report would read more than {max} rows: choose a shorter range");
        Err(invalid("from", message.with("max", MOVEMENT_READS_MAX)))
    }

    /// Returns the id, the name and the SKU code of a group.
    fn labels(self, reading: &FactReading, rules: &ShopRules, key: Option<Uid>) -> ApiResult<[Option<String>; 3]> {
        let (rows, Some(id)) = (&reading.rows, key) else { return Ok([None, None, None]) };
        let (text, name, code) = match self.grouping {
            StockGrouping::Category => {
                (DocumentId::<Category>::from(id).to_string(), rows.content::<Category>(id)?.map(|it| it.name), None)
            }
            StockGrouping::Product => {
                (DocumentId::<Product>::from(id).to_string(), rows.content::<Product>(id)?.map(|it| it.title), None)
            }
            StockGrouping::Sku => {
                let (name, code) =
                    rows.sku(SkuId(id))?.map(|it| (it.terms.name.clone(), it.terms.code.clone())).unzip();
                (SkuId(id).to_string(), name, code)
            }
            StockGrouping::Location => {
                (LocationId(id).to_string(), location_name(rules, LocationId(id)).map(str::to_owned), None)
            }
        };
        let goods = WantedGoods {
            category: (self.grouping == StockGrouping::Category).then_some(DocumentId::from(id)),
            product: (self.grouping == StockGrouping::Product).then_some(DocumentId::from(id)),
            sku: (self.grouping == StockGrouping::Sku).then_some(SkuId(id)),
        };
        let stand_in = if self.names_drafts { None } else { goods.unpublished_id(rows)? };
        Ok(if stand_in.is_some() { [Some(text), stand_in, None] } else { [Some(text), name, code] })
    }

    /// `key` is `None` for the total.
    fn figures(self, reading: &FactReading, sums: &StockSums, key: Option<GroupKey>) -> StockFiguresView {
        // Sales have no location.
        let cell = (sums.units.sold > 0 && !self.is_by_location()).then(|| {
            let dimension = match self.grouping {
                StockGrouping::Category => ReportDimension::Category,
                StockGrouping::Product => ReportDimension::Product,
                StockGrouping::Sku | StockGrouping::Location => ReportDimension::Sku,
            };
            let mut selection = self.sales();
            selection.exactly.extend(key.map(|key| (dimension, key)));
            let Self { from_ms, to_ms, .. } = self;
            reading.seal(&DrillCell { from_ms, to_ms, as_of: reading.as_of, selection, steps: None })
        });

        let [turnover, days_of_stock] = sums.ratios();
        let amounts = |sums: &CurrencySums| sums.amounts().into_iter().map(MoneyView::from).collect();
        StockFiguresView {
            opening_units: sums.units.opening,
            closing_units: sums.units.closing,
            units_sold: sums.units.sold,
            cost_value: self.shows_costs.then(|| amounts(&sums.cost)),
            skus_without_cost: self.shows_costs.then_some(sums.skus_without_cost),
            retail_value: amounts(&sums.value),
            unpriced_units: Some(sums.unpriced_units).filter(|units| *units > 0),
            turnover,
            days_of_stock,
            cell,
        }
    }

    /// A group has a further line for each further currency, with only its values.
    fn table(self, reading: &FactReading, rules: &ShopRules, groups: &[StockGroup]) -> ApiResult<ReportTable> {
        let mut lines = Vec::new();
        for (key, sums) in groups {
            let labels = self.labels(reading, rules, *key)?.map(Option::unwrap_or_default);
            let mut values = BTreeMap::new();
            for (column, sums) in [(1, &sums.cost), (2, &sums.value)] {
                for Money { minor, currency } in sums.amounts() {
                    let cells =
                        values.entry(currency).or_insert_with(|| [currency.to_string(), String::new(), String::new()]);
                    cells[column] = amount_text(minor, currency);
                }
            }
            for at in 0..values.len().max(1) {
                let value = values.pop_first().map(|(_, cells)| cells);
                let mut line: Vec<String> = labels.iter().cloned().chain(value.unwrap_or_default()).collect();
                if at == 0 {
                    let TurnedUnits { opening, closing, sold, .. } = sums.units;
                    line.push(if self.shows_costs { sums.skus_without_cost.to_string() } else { String::new() });
                    line.extend([sums.unpriced_units, opening, closing, sold].map(|units| units.to_string()));
                    line.extend(sums.ratios().map(RatioView::text));
                }
                lines.push(line);
            }
        }
        let columns = vec![
            ReportColumn::text("key", "Id"),
            ReportColumn::text("name", "Name"),
            ReportColumn::text("sku_code", "SKU code"),
            ReportColumn::CURRENCY,
            ReportColumn::number("cost_value", "Value at cost"),
            ReportColumn::number("retail_value", "Value at selling prices"),
            ReportColumn::number("skus_without_cost", "SKUs without a cost"),
            ReportColumn::number("unpriced_units", "Units without a price"),
            ReportColumn::number("opening_units", "Opening stock"),
            ReportColumn::number("closing_units", "Closing stock"),
            ReportColumn::number("units_sold", "Units sold"),
            ReportColumn::number("turnover", "Turnover"),
            ReportColumn::number("days_of_stock", "Days of stock"),
        ];
        Ok(ReportTable::new("stock", columns, lines))
    }
}

async fn report(call: Call) -> ApiResult<Json<StockReport>> {
    require_stock_in_scope(&call)?;
    let rows = call.view(Reading::Many).await?;
    let query = call.query()?;
    let (range, limit) = (ReportRange::read(&call, &query, &rows)?, query.limit()?);
    let grouping =
        query.read_choice("dim", &StockGrouping::ALL, StockGrouping::name)?.unwrap_or(StockGrouping::Category);
    let (goods, location, (from_ms, to_ms)) = (WantedGoods::read(&query)?, query.location()?, range.bounds());
    let now_ms = as_of::requested(&call, &rows)?.map_or_else(|| call.api.shop.now_ms(), |at| at.time_ms);
    let (rules, as_of) = (call.api.shop.rules()?, range.as_of);
    // Every key that reads orders also reads reports, such as that of a carrier.
    let shows_costs = call.may(Permission::StockRead) || call.may(Permission::PaymentsRead);
    let names_drafts = call.may(Permission::CatalogRead);
    let question = move |reading: &FactReading| {
        let begun_ms = reading.zone.day_start(now_ms, 1);
        StockQuestion { grouping, goods, location, from_ms, to_ms, begun_ms, shows_costs, names_drafts }
    };
    if let Some(format) = range.format {
        let calculate = move |reading: &FactReading| -> ApiResult<ReportTable> {
            let question = question(reading);
            question.table(reading, &rules, &question.sum(reading, &rules)?.0)
        };
        let (table, reading) = read_facts(&call, rows, as_of, calculate).await?;
        return reading.file(&call, format, table).await;
    }
    let calculate = move |reading: &FactReading| -> ApiResult<StockReport> {
        let question = question(reading);
        let ((groups, total), mut data) = (question.sum(reading, &rules)?, Vec::new());
        for (key, sums) in groups.iter().take(limit) {
            let figures = question.figures(reading, sums, Some(key.map_or(GroupKey::Missing, GroupKey::Id)));
            let [key, name, sku_code] = question.labels(reading, &rules, *key)?;
            data.push(StockReportRow { key, name, sku_code, figures });
        }

        // A change of a price or a cost changes the value.
        let mut head = reading.head(from_ms, to_ms);
        head.is_final = false;
        Ok(StockReport { head, data, row_count: groups.len(), totals: question.figures(reading, &total, None) })
    };
    let (body, reading) = read_facts(&call, rows, as_of, calculate).await?;
    Ok(reading.json(&body))
}
