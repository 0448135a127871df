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
        reply::Reply,
        schema::{about, boolean, count, id, list, location_id, object, of, or_null, string, whole},
    },
};
use agora_domain::{
    Sku, SkuId,
    people::Permission,
    quota::QuotaKey,
    sku::{LocationId, LocationStock, QUANTITY_UNITS_MAX, SkuTerms},
    stock::{SAFETY_DAYS_MAX, SafetyPolicy},
};
use agora_facts::forecast::{DemandModel, WEEK_DAYS, WINDOW_DAYS, WeekdayFactors};
use serde_json::{Value, json};

use super::{
    demand::{self, SoldUnits, WantedGoods, require_stock_in_scope, with_head},
    shelves::{ShelfReader, location_name},
};
use crate::{
    range::{bounds, file_format},
    reading::{FactReading, ReportColumn, ReportTable, read_facts, report_schema},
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
        .gives("RestockReport")
}

fn parameter(name: &str) -> Option<Value> {
    let description = "Days from an order to its delivery, for SKUs whose safety policy has none.";
    match name {
        "lead_time_days" => Some(with_default(about(whole(1, SAFETY_DAYS_MAX.into()), description), LEAD_DAYS_DEFAULT)),
        _ => demand::parameter(name),
    }
}

pub fn schemas() -> Value {
    let maybe_number = || json!({"type": ["number", "null"]});
    let place = || [("location_id", location_id()), ("location_name", or_null(string()))];
    let goods = [("sku_id", id("sku_")), ("sku_code", string()), ("name", string())];
    let units = ["lead_time_days", "demand", "awaited", "safety", "unreserved", "incoming", "in_transit", "reorder"];
    let advice = [
        ("daily_units", maybe_number()),
        ("days_of_cover", maybe_number()),
        ("moves", list("RestockMove")),
        ("delivery?", of("NewTransfer")),
    ];
    json!({
        "RestockReport": report_schema([
            ("data", list("RestockAdvice")),
            ("row_count", count()),
            ("reorder_units", count()),
            ("move_units", count()),
            ("skus_without_forecast", count()),
            ("complete", boolean()),
        ]),
        "RestockAdvice": object(goods.into_iter().chain(place()).chain(units.map(|name| (name, count()))).chain(advice)),
        "RestockMove": object(place().into_iter().chain([("quantity", count()), ("transfer", of("NewTransfer"))])),
    })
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

    fn transfer(&self, from: Option<LocationId>, units: u64) -> Value {
        let line = json!({"sku_id": self.sku.to_string(), "quantity": units.min(QUANTITY_UNITS_MAX.into())});
        json!({"from_location_id": from, "to_location_id": self.stock.location, "lines": [line], "advised_at_index": self.index})
    }

    fn view(&self, rules: &ShopRules) -> Value {
        let moves = self.moves.iter().map(|(from, units)| {
            let (name, transfer) = (location_name(rules, *from), self.transfer(Some(*from), *units));
            json!({"location_id": from, "location_name": name, "quantity": units, "transfer": transfer})
        });
        let mut view = json!({
            "sku_id": self.sku.to_string(),
            "sku_code": self.terms.code,
            "name": self.terms.name,
            "location_id": self.stock.location,
            "location_name": location_name(rules, self.stock.location),
            "lead_time_days": self.lead_days,
            "daily_units": self.daily_units.map(|units| (units * 100.0).round() / 100.0),
            "days_of_cover": self.days_of_cover(),
            "demand": self.demand,
            "awaited": self.awaited,
            "safety": self.stock.safety,
            "unreserved": self.stock.unreserved(),
            "incoming": self.stock.incoming,
            "in_transit": self.in_transit,
            "moves": Value::from_iter(moves),
            "reorder": self.reorder,
        });
        if self.reorder > 0 {
            view["delivery"] = self.transfer(None, self.reorder);
        }
        view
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

async fn report(call: Call) -> ApiResult<Reply> {
    require_stock_in_scope(&call)?;
    let query = call.query()?;
    let (goods, location) = (WantedGoods::read(&query)?, query.location()?);
    let (limit, format) = (query.limit()?, file_format(&query)?);
    let lead_days = query.read_given("lead_time_days", &format!("a number from 1 to {SAFETY_DAYS_MAX}"), |text| {
        text.parse::<u32>().ok().filter(|days| (1..=SAFETY_DAYS_MAX).contains(days))
    })?;
    let rows = call.view(Reading::Many).await?;
    let (rules, now_ms) = (call.api.shop.rules()?, call.api.shop.wall_ms());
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
    let fields = json!({
        "data": Value::from_iter(plan.advice.iter().take(limit).map(|place| place.view(&rules))),
        "row_count": plan.advice.len(),
        "reorder_units": plan.advice.iter().map(|place| place.reorder).fold(0, u64::saturating_add),
        "move_units": plan.advice.iter().map(LocationAdvice::moved).fold(0, u64::saturating_add),
        "skus_without_forecast": plan.skus_without_forecast,
        "complete": plan.is_complete,
    });
    Ok(reading.json(&with_head(&head, fields)))
}
