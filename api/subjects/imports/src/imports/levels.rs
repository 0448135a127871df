//! Changes of the stock and the prices of SKUs that the shop has, and the opening stock at locations.

use std::collections::{BTreeMap, HashMap, HashSet};

use agora_actors::{ReadView, Shop};
use agora_api_base::response::problem::ApiResult;
use agora_domain::{
    Command, Sku, SkuId,
    sku::{LocationId, MoveKind, ON_HAND_UNITS_MAX},
    stock::StockRequest,
};
use agora_files::{ImportedPrice, ImportedProduct, ImportedStock, RowIssue, StockTarget};

use super::writer::{Done, ImportWriter, StepPlan, StoppedImport};

/// Reason of the stock movements.
pub const REASON: &str = "import";
const NO_LOCATION: &str = "not the code or the name of exactly one location of the shop: its stock is left out. Add the \
                           location, and import the file again";

/// Reports a code that the shop lacks. The format of a cell can have added zeros to it.
///
/// # Errors
/// 500 when the rows cannot be read.
pub fn unknown(view: &ReadView, code: &str) -> ApiResult<RowIssue> {
    let bare = code.trim_start_matches('0');
    let has_bare = bare != code && !bare.is_empty() && view.sku_by_code(bare)?.is_some();
    let hint = if has_bare { format!(", but it has {bare}, without the leading zeros") } else { String::new() };
    let issue = RowIssue::of("UNKNOWN_SKU", format!("the shop has no SKU with this code{hint}"));
    Ok(if has_bare { issue.because("LEADING_ZEROS") } else { issue })
}

fn changed(expected: u64, on_hand: u64) -> RowIssue {
    let message = format!("the stock was {expected} when the file was exported and is {on_hand} now: count again");
    RowIssue::of("STOCK_CHANGED", message)
}

/// The locations of the shop, by the names that a file can use.
pub struct ShopLocations {
    /// By code or name in lower case. `None` for a name that several have.
    ids: HashMap<String, Option<LocationId>>,
    has_several: bool,
}

impl ShopLocations {
    /// # Errors
    /// 500 when the rows cannot be read.
    pub fn of(shop: &Shop) -> ApiResult<Self> {
        let rules = shop.rules()?;
        let default = (rules.stock.default_location.name.to_lowercase(), Some(LocationId::DEFAULT));
        let mut ids = HashMap::from([default]);
        for (id, location) in rules.locations.iter() {
            ids.entry(location.name.to_lowercase()).and_modify(|known| *known = None).or_insert(Some(*id));
        }
        ids.insert(LocationId::DEFAULT.to_string(), Some(LocationId::DEFAULT));
        ids.extend(rules.locations.iter().map(|(id, location)| (location.code.to_lowercase(), Some(*id))));
        Ok(Self { ids, has_several: !rules.locations.is_empty() })
    }

    fn find(&self, name: &str) -> Option<LocationId> {
        self.ids.get(&name.to_lowercase()).copied().flatten()
    }

    /// Returns the location that gets the units of a name. The only location of a shop gets all.
    pub fn receiver(&self, name: &str) -> Option<LocationId> {
        self.find(name).or((!self.has_several).then_some(LocationId::DEFAULT))
    }

    /// Returns whether the rows of a SKU are written one by one. A shop with one location gets their sum.
    pub fn are_named_by(&self, target: &StockTarget<'_>) -> bool {
        self.has_several && target.rows.iter().any(|row| row.location.is_some())
    }

    pub fn is_one_of_several(&self, name: &str) -> bool {
        self.has_several && self.ids.contains_key(&name.to_lowercase())
    }

    /// Returns whether the default location would get the units of a location that the shop does not have.
    pub fn adds_up(&self, name: &str) -> bool {
        !self.has_several && self.find(name).is_none()
    }

    /// Returns what happens to the rows with a location that the shop does not have.
    pub fn problem(&self, name: &str) -> Option<&'static str> {
        let message = if self.has_several {
            NO_LOCATION
        } else {
            "the shop has only its default location, which gets the units of all rows"
        };
        self.find(name).is_none().then_some(message)
    }
}

/// Sets the stock of a SKU at each location that its rows name. `number` is that of the step.
///
/// # Errors
/// [`StoppedImport`]. The problems of rows are in the result: the first one, and the others.
pub async fn write_by_location(
    writer: &ImportWriter,
    number: u64,
    target: &StockTarget<'_>,
    locations: &ShopLocations,
) -> Result<(Result<Done, RowIssue>, Vec<RowIssue>), StoppedImport> {
    let (mut done, mut issues, mut seen) = (Done::Unchanged, Vec::new(), HashSet::new());
    let actor = writer.requester.actor.to_string();
    let named: Vec<_> = target.rows.iter().filter_map(|row| locations.find(row.location.as_deref()?)).collect();
    let opening_at = target.is_opening.then_some(named.as_slice());
    let sku = writer.api.shop.read_local()?.sku_by_code(&target.first.sku_code)?;
    let will_fail = |row: &ImportedStock| {
        let location = row.location.as_deref().map_or(Some(LocationId::DEFAULT), |name| locations.find(name));
        location.is_none_or(|at| {
            !target.is_opening && sku.as_ref().is_some_and(|sku| sku.locations().at(at).reserved > row.quantity)
        })
    };
    let failing: HashSet<u64> = target.rows.iter().filter(|row| will_fail(row)).map(|row| row.row).collect();

    for (at, &row) in target.rows.iter().enumerate() {
        // A row can have several locations, and is applied whole or not at all.
        if failing.contains(&row.row) && !will_fail(row) {
            continue;
        }

        let name = row.location.as_deref();
        let result = match name.map_or(Some(LocationId::DEFAULT), |name| locations.find(name)) {
            None => Err(RowIssue::of("UNKNOWN_LOCATION", NO_LOCATION).for_value("Location", name.unwrap_or_default())),
            Some(location) if !seen.insert(location) => {
                Err(RowIssue::of("DUPLICATE_SKU", "an earlier row has the same SKU and location, and is used"))
            }
            Some(location) => {
                let plan = |view: &ReadView| stock_at(view, row, location, opening_at, &actor);
                writer.write("stock at a location", (number << 32) | at as u64, plan).await?
            }
        };
        match result {
            Ok(Done::Unchanged) => {}
            Ok(Done::Created | Done::Changed) => done = Done::Changed,
            Err(issue) => issues.push(issue.at(row.row, row.line).for_value("SKU", &row.sku_code)),
        }
    }
    let result = if issues.is_empty() { Ok(done) } else { Err(issues.remove(0)) };
    Ok((result, issues))
}

/// Brings the units of a product's new SKUs to their locations, and those that its other SKUs lack.
/// `number` is that of its step.
///
/// # Errors
/// [`StoppedImport`]. The result says whether units were booked, and has the problems of rows.
pub async fn write_opening_stock(
    writer: &ImportWriter,
    number: u64,
    product: &ImportedProduct,
    locations: &ShopLocations,
) -> Result<(bool, Vec<RowIssue>), StoppedImport> {
    let (mut has_booked, mut issues, mut write) = (false, Vec::new(), number << 32);
    // The request that creates a product has the units without a location.
    for variant in &product.variants {
        if !variant.is_tracked || !product.is_bare_sku && variant.located.is_empty() {
            continue;
        }
        let place = |issue: RowIssue| issue.at(variant.row, variant.line).for_value("SKU", &variant.sku_code);
        let mut targets = BTreeMap::from([(LocationId::DEFAULT, variant.unlocated_units())]);
        for (name, units) in &variant.located {
            match locations.receiver(name) {
                Some(location) => *targets.entry(location).or_default() += units,
                None => issues.push(place(RowIssue::of("UNKNOWN_LOCATION", NO_LOCATION).for_value("Location", name))),
            }
        }
        let actor = writer.requester.actor.to_string();
        for (location, units) in targets {
            let plan = |view: &ReadView| -> ApiResult<Result<StepPlan, RowIssue>> {
                let Some(sku) = view.sku_by_code(&variant.sku_code)? else { return Ok(Ok(StepPlan::Nothing)) };
                if sku.id.0 < writer.import {
                    return Ok(late_opening(&sku, location, [units, variant.on_hand.unwrap_or(0)], &actor)
                        .map_err(|issue| *issue));
                }
                let on_hand = sku.locations().at(location).on_hand;
                Ok(Ok(if on_hand < units {
                    adjusted(sku.id, location, [on_hand, units], &actor)
                } else {
                    StepPlan::Nothing
                }))
            };
            let done = writer.write("opening stock", write, plan).await?;
            has_booked |= done == Ok(Done::Changed);
            issues.extend(done.err().map(place));
            write += 1;
        }
    }
    Ok((has_booked, issues))
}

/// Books `units` of an older SKU at a location that has never had any, unless the SKU would then have
/// received more than the `total` of the file: an earlier import may have booked them elsewhere.
fn late_opening(
    sku: &Sku,
    location: LocationId,
    [units, total]: [u64; 2],
    actor: &str,
) -> Result<StepPlan, Box<RowIssue>> {
    if units == 0 || sku.locations().at(location).version > 0 {
        return Ok(StepPlan::Nothing);
    }
    if i128::from(sku.received_units) + i128::from(sku.adjusted_units) + i128::from(units) <= i128::from(total) {
        return Ok(adjusted(sku.id, location, [0, units], actor));
    }
    let message = format!(
        "{units} units are not booked at their location, because the SKU has received them or others elsewhere: transfer \
         them, or import a table with SKU, Location and Stock"
    );
    Err(Box::new(RowIssue::warning("STOCK_ELSEWHERE", message)))
}

/// Changes the units at a location. Both numbers are at most [`ON_HAND_UNITS_MAX`].
fn adjusted(sku: SkuId, location: LocationId, [from, to]: [u64; 2], actor: &str) -> StepPlan {
    let lines = vec![(sku, to.cast_signed() - from.cast_signed())];
    let (reason, actor) = (REASON.to_owned(), actor.to_owned());
    let request = StockRequest::Move { kind: MoveKind::Adjusted, location, lines, reason, actor };
    StepPlan::Write(Box::new(Command::Stock(Box::new(request))), Done::Changed)
}

/// `opening_at` has the locations of all rows of the SKU, if they are opening stock.
fn stock_at(
    view: &ReadView,
    row: &ImportedStock,
    location: LocationId,
    opening_at: Option<&[LocationId]>,
    actor: &str,
) -> ApiResult<Result<StepPlan, RowIssue>> {
    let Some(sku) = view.sku_by_code(&row.sku_code)? else { return Ok(Err(unknown(view, &row.sku_code)?)) };
    let on_hand = sku.locations().at(location).on_hand;
    let had_stock = opening_at.is_some_and(|named| {
        sku.locations().iter().any(|at| at.version > 0 && (at.location == location || !named.contains(&at.location)))
    });
    if on_hand == row.quantity || had_stock {
        return Ok(Ok(StepPlan::Nothing));
    }
    if let Some(expected) = row.expected_quantity.filter(|expected| *expected != on_hand) {
        return Ok(Err(changed(expected, on_hand)));
    }
    Ok(Ok(adjusted(sku.id, location, [on_hand, row.quantity], actor)))
}

/// Sets the stock of a SKU. If it was exported with another stock than the shop has now, units were
/// sold since then, and nothing is changed.
pub fn stock(view: &ReadView, target: &StockTarget<'_>) -> ApiResult<Result<StepPlan, RowIssue>> {
    let code = &target.first.sku_code;
    let Some(sku) = view.sku_by_code(code)? else { return Ok(Err(unknown(view, code)?)) };
    let on_hand = sku.on_hand_units;
    if on_hand == target.quantity || target.is_opening && sku.stock_version > 0 {
        return Ok(Ok(StepPlan::Nothing));
    }
    if let Some(expected) = target.expected_quantity.filter(|expected| *expected != on_hand) {
        return Ok(Err(changed(expected, on_hand)));
    }
    // A total does not say which location has gained or lost units.
    if sku.locations().at(LocationId::DEFAULT).on_hand != on_hand {
        let message = "the SKU has units outside the default location: add a column with the location";
        return Ok(Err(RowIssue::of("SEVERAL_LOCATIONS", message)));
    }
    if target.quantity > ON_HAND_UNITS_MAX {
        let message = format!("a SKU can have at most {ON_HAND_UNITS_MAX} units");
        return Ok(Err(RowIssue::of("LIMIT_EXCEEDED", message)));
    }
    // Both are at most `ON_HAND_UNITS_MAX`.
    let delta = target.quantity.cast_signed() - on_hand.cast_signed();
    let command = Command::AdjustStock { sku: sku.id, delta, reason: REASON.to_owned() };
    Ok(Ok(StepPlan::Write(Box::new(command), Done::Changed)))
}

/// Sets the price of a SKU.
pub fn price(view: &ReadView, price: &ImportedPrice) -> ApiResult<Result<StepPlan, RowIssue>> {
    let Some(sku) = view.sku_by_code(&price.sku_code)? else { return Ok(Err(unknown(view, &price.sku_code)?)) };
    if sku.terms.price == price.price.0 {
        return Ok(Ok(StepPlan::Nothing));
    }
    let command = Command::ChangeSku {
        sku: sku.id,
        expected_version: sku.version,
        price: Some(price.price.0),
        name: None,
        sellable: None,
    };
    Ok(Ok(StepPlan::Write(Box::new(command), Done::Changed)))
}

/// Returns the problem of a price that the SKU would refuse, so that the stock of its row stays too.
///
/// # Errors
/// 500 when the rows cannot be read.
pub fn refused_price(view: &ReadView, price: &ImportedPrice) -> ApiResult<Option<RowIssue>> {
    let own = view.sku_by_code(&price.sku_code)?.map(|sku| sku.terms.price.currency);
    let other = own.filter(|own| *own != price.price.0.currency);
    Ok(other
        .map(|own| RowIssue::of("CURRENCY_MISMATCH", format!("the SKU has its price in {own}: its stock stays too"))))
}
