//! The picking list and the packing slips of orders that are not shipped yet. Printing changes nothing.

use std::collections::{BTreeMap, btree_map::Entry};

use agora_actors::{ReadView, Shop, spawn_blocking};
use agora_api_base::{
    access::auth::Access,
    endpoint::{Call, Endpoint},
    request::{headers::Reading, parameters},
    response::{
        problem::{ApiResult, Code, FieldError, Problem},
        reply::Reply,
        schema::{about, string},
        time::ShopZone,
    },
    shared::settings::settings_in,
};
use agora_domain::{
    ErrorText, Order, OrderId, SkuId, catalogue::Product, fields::FieldEntry, fulfilment::Tracking, id::PrefixedId,
    order::LineUnits, people::Permission, sku::LocationId, stock::units_of,
};
use agora_papers::{ParcelPapers, PickedLine, PickingList, packing_slips, picking_list};
use serde_json::Value;

use super::{
    papers::{PackedParcel, add_return_address, added_lines, papers_for},
    printing::{self, SLIPS_FILE, language_of, pdf},
};

/// Maximum number of orders in one file.
const ORDERS_MAX: usize = 100;

pub fn endpoints() -> Vec<Endpoint> {
    let endpoints = [
        Endpoint::get("/api/v2/shipments/pending/picking-list", Access::Shop, "printPickingList", print_picking_list)
            .needs(Permission::ShipmentsWrite)
            .about("Returns as PDF what up to 100 orders still need, summed by location and SKU."),
        Endpoint::get("/api/v2/shipments/pending/packing-slips", Access::Shop, "printPendingSlips", print_slips)
            .needs(Permission::ShipmentsWrite)
            .about("Returns as PDF a packing slip for each parcel that up to 100 orders wait for."),
    ];
    let errors: &'static [Code] = &[Code::NotFound, Code::InvalidTransition];
    let complete = |endpoint: Endpoint| {
        endpoint.reads(&["order_nos", "location_id", "language"]).describes(parameter).gives_pdf().may_fail_with(errors)
    };
    endpoints.map(complete).into()
}

fn parameter(name: &str) -> Option<Value> {
    let description = format!("Whole numbers or ids of 1 to {ORDERS_MAX} orders, separated by commas.");
    if name == "order_nos" {
        Some(parameters::required(about(string(), &description)))
    } else {
        printing::parameter(name)
    }
}

type LocatedLines = (LocationId, Vec<LineUnits>);

/// The selected orders, each with the parcels that it waits for.
struct Packing {
    shop: Shop,
    view: ReadView,
    orders: Vec<(Order, Vec<LocatedLines>)>,
    /// The first order of each addition that leaves with it.
    packed_with: BTreeMap<OrderId, OrderId>,
    /// The options of each SKU that was read; `None` if it needs no shipping.
    options: BTreeMap<SkuId, Option<String>>,
}

impl Packing {
    /// Adds an order, followed by the additions that leave with it.
    fn add(&mut self, id: OrderId, location: Option<LocationId>) -> ApiResult<()> {
        if self.orders.iter().any(|(known, _)| known.id == id) {
            return Ok(());
        }
        let order = self.view.order(id)?.ok_or_else(|| Problem::not_found(OrderId::KIND, id.number()))?;
        let (rules, mut parcels) = (self.shop.rules()?, Vec::new());
        for (from, all) in order.proposed_parcels(&rules.policies) {
            let mut lines = Vec::new();
            for units in all {
                lines.extend(self.options_of(order.lines[units.line_id as usize - 1].sku)?.map(|_| units));
            }
            if !lines.is_empty() && location.is_none_or(|location| location == from) {
                parcels.push((from, lines));
            }
        }
        let additions = self.view.additions_to_pack(&order, &rules.policies)?;
        self.orders.push((order, parcels));

        for (_, addition) in additions {
            self.orders.retain(|(known, _)| known.id != addition.id);
            self.packed_with.insert(addition.id, id);
            self.add(addition.id, location)?;
        }
        Ok(())
    }

    fn options_of(&mut self, sku: SkuId) -> ApiResult<Option<String>> {
        let unread = match self.options.entry(sku) {
            Entry::Occupied(known) => return Ok(known.get().clone()),
            Entry::Vacant(unread) => unread,
        };
        let product = self.view.product_of(sku)?.map_or(Ok(None), |id| self.view.content::<Product>(id.uid()))?;
        let variant = product.as_ref().and_then(|product| product.variants.iter().find(|one| one.sku_id == sku));
        let pairs =
            product.iter().flat_map(|product| &product.options).zip(variant.iter().flat_map(|one| &one.options));
        let text = Vec::from_iter(pairs.map(|(name, value)| format!("{name}: {value}"))).join(", ");
        Ok(unread.insert(variant.is_none_or(|one| !one.handling().needs_no_shipping).then_some(text)).clone())
    }

    fn slips(self) -> ApiResult<Vec<ParcelPapers>> {
        let rules = self.shop.rules()?;
        let time_ms = self.shop.now_ms();
        let mut slips: Vec<((OrderId, LocationId), ParcelPapers)> = Vec::new();
        for (order, parcels) in self.orders {
            let carrier = rules.carrier_of(&order).unwrap_or_else(|| "manual".parse().expect("it names a carrier"));
            for ((location_id, lines), position) in parcels.into_iter().zip(1 + order.parcels().count()..) {
                let outer = self.packed_with.get(&order.id).map(|first| (*first, location_id));
                if let Some((_, slip)) = slips.iter_mut().find(|(parcel, _)| Some(*parcel) == outer) {
                    slip.lines.extend(added_lines(&self.view, &order, &lines)?);
                    continue;
                }

                let tracking = Tracking::new(carrier.clone(), None, &[], time_ms);
                let parcel = PackedParcel { location_id, lines, position, time_ms, tracking };
                let mut slip = papers_for(&self.shop, &self.view, &order, parcel)?;
                add_return_address(&mut slip.sender, &self.view, &rules)?;
                slips.push(((order.id, location_id), slip));
            }
        }
        Ok(slips.into_iter().map(|(_, slip)| slip).collect())
    }

    /// A bundle is picked as its components.
    fn picking_list(mut self) -> ApiResult<PickingList> {
        let mut picked: BTreeMap<LocationId, BTreeMap<SkuId, Vec<(String, u64)>>> = BTreeMap::new();
        let mut awaited: BTreeMap<(LocationId, SkuId), Vec<(String, u64)>> = BTreeMap::new();
        let mut values: BTreeMap<(LocationId, SkuId), Vec<FieldEntry>> = BTreeMap::new();
        let mut omitted = Vec::new();
        for (order, parcels) in &self.orders {
            let number = self.view.short_number(order.id)?;
            omitted.extend(parcels.is_empty().then(|| number.clone()));
            let (holdings, mut reserved) = (order.holdings(), BTreeMap::new());
            for held in order.reserved_at() {
                reserved.insert((held.location_id, held.sku_id), u64::from(held.quantity));
            }
            for (from, lines) in parcels {
                for &LineUnits { line_id, quantity } in lines {
                    let at = line_id as usize - 1;
                    let mut entries = order.line_fields(at).to_vec();
                    for entry in &mut entries {
                        entry.label = format!("{number}/{line_id} ({quantity}) {}", entry.label);
                    }
                    for sku in units_of(&order.bundles(), [(order.lines[at].sku, 1)]).into_keys() {
                        values.entry((*from, sku)).or_default().extend_from_slice(&entries);
                    }
                }

                let sold = lines.iter().map(|units| (order.lines[units.line_id as usize - 1].sku, units.quantity));
                for (sku, units) in units_of(&order.bundles(), sold) {
                    picked.entry(*from).or_default().entry(sku).or_default().push((number.clone(), units));
                    let left: &mut u64 = reserved.entry((*from, sku)).or_default();
                    if units > *left && holdings.awaited().any(|(lacking, _)| lacking == sku) {
                        awaited.entry((*from, sku)).or_default().push((number.clone(), units - *left));
                    }
                    *left = left.saturating_sub(units);
                }
            }
        }
        let (rules, mut locations) = (self.shop.rules()?, Vec::new());
        for (from, skus) in picked {
            let mut lines = Vec::new();
            for (sku, orders) in skus {
                let Some((options, stored)) = self.options_of(sku)?.zip(self.view.sku(sku)?) else { continue };
                lines.push(PickedLine {
                    code: stored.terms.code.clone(),
                    name: stored.terms.name.clone(),
                    options,
                    fields: values.remove(&(from, sku)).unwrap_or_default(),
                    orders,
                    awaited: awaited.remove(&(from, sku)).unwrap_or_default(),
                });
            }
            lines.sort_unstable_by(|one, other| one.code.cmp(&other.code));
            locations.push((rules.location(from).map(|location| location.name).unwrap_or_default(), lines));
        }
        let zone = ShopZone::named(settings_in(&self.view, &self.shop)?.time_zone.as_deref());
        let date = format!("{:.10}", zone.local_text(self.shop.now_ms()));
        Ok(PickingList { date, country: rules.pricing.set().trade.country.clone(), locations, omitted })
    }
}

/// Reads the selected orders from `view`, and returns what `finish` makes of them.
async fn collect<T: Send + 'static>(call: &Call, view: ReadView, finish: fn(Packing) -> ApiResult<T>) -> ApiResult<T> {
    let query = call.query()?;
    let must_be = ErrorText::new("1 to {max} numbers of orders, separated by commas").with("max", ORDERS_MAX);
    let ids = query.read_list("order_nos", must_be.clone(), |text| OrderId::parse_number_or_id(text).ok())?;
    if !(1..=ORDERS_MAX).contains(&ids.len()) {
        let message = ErrorText::new("order_nos must be ").followed_by(must_be);
        return Err(Problem::invalid(FieldError::parameter("order_nos", "INVALID", message)));
    }
    let location = query.location()?;
    let mut packing = Packing {
        shop: call.api.shop.clone(),
        view,
        orders: Vec::new(),
        packed_with: BTreeMap::new(),
        options: BTreeMap::new(),
    };
    let read = move || {
        for id in ids {
            packing.add(id, location)?;
        }
        if packing.orders.iter().all(|(_, parcels)| parcels.is_empty()) {
            let detail = "none of the orders waits for a parcel: select paid or confirmed ones that are not on hold";
            return Err(Problem::new(Code::InvalidTransition, detail).because("NOTHING_TO_SHIP"));
        }
        finish(packing)
    };
    spawn_blocking(read).await.map_err(Problem::storage)?
}

async fn print_picking_list(call: Call) -> ApiResult<Reply> {
    let (language, view) = (language_of(&call)?, call.view(Reading::One).await?);
    let (index, staleness) = (view.index(), view.staleness());
    let list = collect(&call, view, Packing::picking_list).await?;
    Ok(pdf(&call, "picking-list.pdf", move |fonts| picking_list(&list, &language, fonts)).await?.read(index, staleness))
}

async fn print_slips(call: Call) -> ApiResult<Reply> {
    let (language, view) = (language_of(&call)?, call.view(Reading::One).await?);
    let (index, staleness) = (view.index(), view.staleness());
    let slips = collect(&call, view, Packing::slips).await?;
    Ok(pdf(&call, SLIPS_FILE, move |fonts| packing_slips(&slips, &language, fonts)).await?.read(index, staleness))
}
