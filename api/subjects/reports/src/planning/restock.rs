//! `GET /reports/restock`: what each location should get from other locations, and from suppliers.
//!
//! Invariant: the advice counts open transfers at both ends, so following it removes it.

use std::{cmp::Reverse, collections::BTreeSet, ops::ControlFlow, sync::Arc};

use agora_actors::ShopRules;
use agora_api_base::{
    access::auth::Access,
    endpoint::{Call, Endpoint},
    request::{headers::Reading, parameters::with_default},
    response::{
        problem::ApiResult,
        schema::{about, whole},
        text::Text,
        typed::Json,
    },
};
use agora_domain::{
    ErrorText, Sku, SkuId,
    people::Permission,
    quota::QuotaKey,
    sku::{LocationId, LocationStock, QUANTITY_UNITS_MAX, SkuTerms},
    stock::{SAFETY_DAYS_MAX, SafetyPolicy},
};
use agora_facts::forecast::{DemandModel, WEEK_DAYS, WINDOW_DAYS, WeekdayFactors};
use schemars::JsonSchema;
use serde::Serialize;
use serde_json::Value;

use super::{
    demand::{self, SoldUnits, WantedGoods, require_stock_in_scope},
    shelves::{ShelfReader, location_name},
};
use crate::{
    range::{bounds, file_format},
    reading::{FactReading, ReportColumn, ReportHead, ReportTable, read_facts},
};

const LEAD_DAYS_DEFAULT: u32 = 7;
/// Longer than the window, so that goods which have been sold out for weeks keep their forecast.
const HISTORY_DAYS: usize = WINDOW_DAYS + 4 * WEEK_DAYS;
/// Maximum number of shipments from which the shares of a SKU's locations are taken.
const SHIPMENTS_MAX: usize = 40;

pub fn endpoint() -> Endpoint {
    Endpoint::get("/api/v2/reports/restock", Access::Shop, "getRestockAdvice", report)
        .needs(Permission::ReportsRead)
        .about("Lists what each location should get from others or reorder, the most urgent first.")
        .reads(&["lead_time_days", "location_id", "category_id", "product_id", "sku_id", "limit", "format", "bom"])
        .describes(parameter)
}

fn parameter(name: &str) -> Option<Value> {
    let description = "Days from an order to its delivery, for SKUs whose safety policy has none.";
    match name {
        "lead_time_days" => Some(with_default(about(whole(1, SAFETY_DAYS_MAX.into()), description), LEAD_DAYS_DEFAULT)),
        _ => demand::parameter(name),
    }
}

/// `from` and `to` are those of the days whose sales were read.
#[derive(Serialize, JsonSchema)]
struct RestockReport {
    #[serde(flatten)]
    head: ReportHead,
    data: Vec<RestockAdvice>,
    /// The number of rows, also those beyond `limit`. A file has them all.
    row_count: usize,
    /// The sum over all rows, also those beyond `limit`.
    reorder_units: u64,
    /// The sum over all rows, also those beyond `limit`.
    move_units: u64,
    /// SKUs that have sold, but are known for fewer than 14 days.
    skus_without_forecast: u64,
    /// False if there were too many movements. Slower goods then count as never sold out, and get
    /// no moves.
    complete: bool,
}

/// One SKU at one location.
#[derive(Serialize, JsonSchema)]
struct RestockAdvice {
    sku_id: Text<SkuId>,
    sku_code: String,
    name: String,
    location_id: LocationId,
    /// Null for the default location until it has a name.
    location_name: Option<String>,
    /// That of the SKU's safety policy, or else that of the request.
    lead_time_days: u32,
    /// The location's share of the forecast for an average day; null without a forecast.
    daily_units: Option<f64>,
    /// Whole days for which the available units last; null if no sales are expected.
    days_of_cover: Option<f64>,
    /// The units expected to be sold from here in the lead time and seven more days.
    demand: u64,
    /// Units that backorders and presales wait for.
    awaited: u64,
    /// The safety stock of the location.
    safety: u64,
    /// Units on hand that nothing has reserved.
    unreserved: u64,
    /// Units expected here from suppliers and other locations, including those in transit.
    incoming: u64,
    /// Units of the SKU that are between any two locations.
    in_transit: u64,
    /// The surpluses of other locations that should come here.
    moves: Vec<RestockMove>,
    /// The units that are still missing after the moves.
    reorder: u64,
    /// The body of `POST /stock/transfers` that announces the reordered units.
    #[serde(skip_serializing_if = "Option::is_none")]
    delivery: Option<AdvisedTransferView>,
}

#[derive(Serialize, JsonSchema)]
struct RestockMove {
    /// The source.
    location_id: LocationId,
    /// Null for the default location until it has a name.
    location_name: Option<String>,
    quantity: u64,
    /// The body of `POST /stock/transfers` that makes this move.
    transfer: AdvisedTransferView,
}

/// It has the name of the request, whose schema is the published one.
#[derive(Serialize, JsonSchema)]
#[schemars(rename = "NewTransfer")]
struct AdvisedTransferView {
    from_location_id: Option<LocationId>,
    to_location_id: LocationId,
    lines: Vec<AdvisedLineView>,
    advised_at_index: u64,
}

#[derive(Serialize, JsonSchema)]
#[schemars(inline)]
struct AdvisedLineView {
    sku_id: Text<SkuId>,
    quantity: u64,
}

/// One SKU at one location.
struct LocationAdvice {
    sku: SkuId,
    /// The log index of the SKU's last change.
    index: u64,
    terms: Arc<SkuTerms>,
    stock: LocationStock,
    in_transit: u64,
    lead_days: u32,
    daily_units: Option<f64>,
    demand: u64,
    awaited: u64,
    moves: Vec<(LocationId, u64)>,
    reorder: u64,
}

impl LocationAdvice {
    fn needed(&self) -> u64 {
        self.demand.saturating_add(self.awaited).saturating_add(self.stock.safety)
    }

    fn supply(&self) -> u64 {
        self.stock.unreserved().saturating_add(self.stock.incoming)
    }

    fn moved(&self) -> u64 {
        self.moves.iter().map(|(_, units)| units).sum()
    }

    fn days_of_cover(&self) -> Option<f64> {
        self.daily_units.filter(|units| *units > 0.0).map(|units| (self.stock.available() as f64 / units).floor())
    }

    fn transfer(&self, from: Option<LocationId>, units: u64) -> AdvisedTransferView {
        AdvisedTransferView {
            from_location_id: from,
            to_location_id: self.stock.location,
            lines: vec![AdvisedLineView { sku_id: Text(self.sku), quantity: units.min(QUANTITY_UNITS_MAX.into()) }],
            advised_at_index: self.index,
        }
    }

    fn view(&self, rules: &ShopRules) -> RestockAdvice {
        let moves = self.moves.iter().map(|&(from, quantity)| RestockMove {
            location_id: from,
            location_name: location_name(rules, from).map(str::to_owned),
            quantity,
            transfer: self.transfer(Some(from), quantity),
        });
        RestockAdvice {
            sku_id: Text(self.sku),
            sku_code: self.terms.code.clone(),
            name: self.terms.name.clone(),
            location_id: self.stock.location,
            location_name: location_name(rules, self.stock.location).map(str::to_owned),
            lead_time_days: self.lead_days,
            daily_units: self.daily_units.map(|units| (units * 100.0).round() / 100.0),
            days_of_cover: self.days_of_cover(),
            demand: self.demand,
            awaited: self.awaited,
            safety: self.stock.safety,
            unreserved: self.stock.unreserved(),
            incoming: self.stock.incoming,
            in_transit: self.in_transit,
            moves: moves.collect(),
            reorder: self.reorder,
            delivery: (self.reorder > 0).then(|| self.transfer(None, self.reorder)),
        }
    }

    fn line(&self, rules: &ShopRules) -> Vec<String> {
        let place = |id: LocationId| location_name(rules, id).map_or_else(|| id.to_string(), str::to_owned);
        let sources: Vec<_> = self.moves.iter().map(|(from, units)| format!("{}: {units}", place(*from))).collect();
        let mut line = vec![self.terms.code.clone(), self.terms.name.clone(), place(self.stock.location)];
        line.extend([self.reorder.to_string(), self.moved().to_string(), sources.join("; ")]);
        line.push(self.days_of_cover().map(|days| days.to_string()).unwrap_or_default());
        let (stock, lead_days) = (self.stock, u64::from(self.lead_days));
        let figures = [lead_days, self.demand, self.awaited, stock.safety, stock.unreserved(), stock.incoming];
        line.extend(figures.map(|figure| figure.to_string()));
        line
    }
}

const COLUMNS: [ReportColumn; 13] = [
    ReportColumn::text("sku_code", "SKU code"),
    ReportColumn::text("name", "Name"),
    ReportColumn::text("location", "Location"),
    ReportColumn::number("reorder", "Reorder"),
    ReportColumn::number("move", "Move here"),
    ReportColumn::text("move_from", "Move from"),
    ReportColumn::number("days_of_cover", "Days of cover"),
    ReportColumn::number("lead_time_days", "Lead time in days"),
    ReportColumn::number("demand", "Expected sales"),
    ReportColumn::number("awaited", "Awaited by orders"),
    ReportColumn::number("safety", "Safety stock"),
    ReportColumn::number("unreserved", "Unreserved"),
    ReportColumn::number("incoming", "Incoming"),
];

/// Returns the units of the latest shipments, in the order of the SKU's locations.
fn shipped_units(past: &mut ShelfReader<'_>, sku: &Sku, since_ms: i64) -> ApiResult<Vec<u64>> {
    let locations = sku.locations();
    let (mut units, mut shipments) = (vec![0_u64; locations.iter().len()], 0);
    if sku.has_several_locations() {
        past.walk(sku.id, &mut |item, movement| {
            if item.time_ms < since_ms || shipments == SHIPMENTS_MAX {
                return ControlFlow::Break(());
            }
            if let shipped @ 1.. = movement.effect().shipped
                && let Some(at) = locations.iter().position(|stock| stock.location == movement.location)
            {
                units[at] += shipped.unsigned_abs();
                shipments += 1;
            }
            ControlFlow::Continue(())
        })?;
    }
    Ok(units)
}

/// Covers what each location lacks from the largest surpluses of the others, and reorders the rest.
/// Without `may_move`, a surplus counts where it is.
fn balance(places: &mut [LocationAdvice], may_move: bool) {
    let spare = |place: &LocationAdvice| {
        let surplus = place.supply().saturating_sub(place.needed());
        (place.stock.location, if may_move { surplus.min(place.stock.available()) } else { surplus })
    };
    let mut spares: Vec<_> = places.iter().map(spare).collect();
    spares.sort_by_key(|(_, units)| Reverse(*units));
    places.sort_by_key(|place| Reverse(place.demand));
    for place in places {
        place.reorder = place.needed().saturating_sub(place.supply());
        for (from, spare) in &mut spares {
            let units = place.reorder.min(*spare).min(QUANTITY_UNITS_MAX.into());
            (place.reorder, *spare) = (place.reorder - units, *spare - units);
            place.moves.extend((may_move && units > 0).then_some((*from, units)));
        }
    }
}

#[derive(Default)]
struct RestockPlan {
    advice: Vec<LocationAdvice>,
    skus_without_forecast: u64,
    is_complete: bool,
}

fn plan(reading: &FactReading, rules: &ShopRules, sold: &SoldUnits, default_lead_days: u32) -> ApiResult<RestockPlan> {
    let (rows, factors) = (&reading.rows, WeekdayFactors::of(&sold.shop_series()));
    let (mut past, mut plan) = (ShelfReader::new(rows, rules), RestockPlan::default());
    let parts = rules.policies.values().flat_map(|policy| &policy.bundle);
    let parts: BTreeSet<SkuId> = parts.map(|part| part.sku_id).collect();
    // The goods that sell on the most days come first, in case the movements are too many.
    let mut skus: Vec<_> = sold.by_sku.iter().filter_map(|(id, sales)| Some((Reverse(sales.len()), (*id)?))).collect();
    skus.sort_unstable();
    for (_, id) in skus {
        let Some(sku) = rows.sku(id)?.filter(|sku| sku.terms.sellable || parts.contains(&id)) else { continue };
        if past.handling(id)?.is_uncounted {
            continue;
        }
        let mut series = sold.sku_series(&sku);
        past.leave_out_empty_days(&sku, &sold.edges, &mut series)?;
        let level = DemandModel::CHOSEN.level(&series, &factors);
        plan.skus_without_forecast += u64::from(level.is_none());
        let policy = rows.content::<SafetyPolicy>(SafetyPolicy::id_of(id))?;
        let lead_days = policy.and_then(|policy| policy.lead_time_days).unwrap_or(default_lead_days);
        let days: f64 = (0..lead_days as usize + WEEK_DAYS).map(|ahead| factors.on(series.len() + ahead)).sum();

        let (locations, shipped) = (sku.locations(), shipped_units(&mut past, &sku, bounds(&sold.edges).0)?);
        let (all_shipped, awaited) = (shipped.iter().sum::<u64>(), rows.quota_used(QuotaKey::Awaited(id))?);
        let busiest = locations.iter().zip(&shipped).max_by_key(|(stock, units)| (**units, stock.version));
        let busiest = busiest.map(|(stock, _)| stock.location);
        let places = locations.iter().zip(&shipped).map(|(stock, units)| {
            let is_busiest = busiest == Some(stock.location);
            let share = if all_shipped == 0 { f64::from(is_busiest) } else { *units as f64 / all_shipped as f64 };
            let daily_units = level.map(|level| level * share);
            LocationAdvice {
                sku: id,
                index: sku.index,
                terms: Arc::clone(&sku.terms),
                stock: *stock,
                in_transit: locations.in_transit,
                lead_days,
                daily_units,
                demand: (daily_units.unwrap_or(0.0) * days).round() as u64,
                awaited: if is_busiest { awaited } else { 0 },
                moves: Vec::new(),
                reorder: 0,
            }
        });
        let mut places: Vec<_> = places.collect();
        balance(&mut places, all_shipped > 0);
        plan.advice.extend(places.into_iter().filter(|place| place.reorder > 0 || !place.moves.is_empty()));
    }
    plan.advice.sort_by_cached_key(|place| {
        let cover = if place.awaited > 0 { 0 } else { place.days_of_cover().map_or(u64::MAX, |days| days as u64) };
        (cover, Reverse(place.demand), place.sku, place.stock.location)
    });
    Ok(RestockPlan { is_complete: !past.is_exhausted(), ..plan })
}

async fn report(call: Call) -> ApiResult<Json<RestockReport>> {
    require_stock_in_scope(&call)?;
    let query = call.query()?;
    let (goods, location) = (WantedGoods::read(&query)?, query.location()?);
    let (limit, format) = (query.limit()?, file_format(&query)?);
    let lead_days = query.read_given(
        "lead_time_days",
        ErrorText::new("a number from 1 to {max}").with("max", SAFETY_DAYS_MAX),
        |text| text.parse::<u32>().ok().filter(|days| (1..=SAFETY_DAYS_MAX).contains(days)),
    )?;
    let rows = call.view(Reading::Many).await?;
    let rules = call.api.shop.rules()?;
    let now_ms = call.api.shop.now_ms();
    let of_plan = Arc::clone(&rules);
    let calculate = move |reading: &FactReading| -> ApiResult<_> {
        let sold = SoldUnits::read_days(reading, &of_plan.policies, goods, now_ms, HISTORY_DAYS)?;
        let mut plan = plan(reading, &of_plan, &sold, lead_days.unwrap_or(LEAD_DAYS_DEFAULT))?;
        plan.advice.retain(|place| location.is_none_or(|id| id == place.stock.location));
        Ok((plan, bounds(&sold.edges)))
    };
    let ((plan, (from_ms, to_ms)), reading) = read_facts(&call, rows, None, calculate).await?;
    if let Some(format) = format {
        let lines = plan.advice.into_iter().map(move |place| place.line(&rules));
        return reading.file(&call, format, ReportTable::new("restock", COLUMNS.to_vec(), lines)).await;
    }
    let mut head = reading.head(from_ms, to_ms);
    head.is_final = false;
    Ok(reading.json(&RestockReport {
        head,
        data: plan.advice.iter().take(limit).map(|place| place.view(&rules)).collect(),
        row_count: plan.advice.len(),
        reorder_units: plan.advice.iter().map(|place| place.reorder).fold(0, u64::saturating_add),
        move_units: plan.advice.iter().map(LocationAdvice::moved).fold(0, u64::saturating_add),
        skus_without_forecast: plan.skus_without_forecast,
        complete: plan.is_complete,
    }))
}
