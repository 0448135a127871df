//! Changes of the stock and the prices of SKUs that the shop has.

use agora_actors::ReadView;
use agora_api_base::response::problem::ApiResult;
use agora_domain::{
    Command,
    sku::{LocationId, ON_HAND_UNITS_MAX},
};
use agora_files::{ImportedPrice, StockTarget};

use super::{
    row_issue::RowIssue,
    writer::{Done, StepPlan},
};

/// Reason of the stock movements.
const REASON: &str = "import";

pub fn unknown() -> RowIssue {
    RowIssue::of("UNKNOWN_SKU", "the shop has no SKU with this code")
}

/// Sets the stock of a SKU. If it was exported with another stock than the shop has now, units were
/// sold since then, and nothing is changed.
pub fn stock(view: &ReadView, target: &StockTarget<'_>) -> ApiResult<Result<StepPlan, RowIssue>> {
    let code = &target.first.sku_code;
    let Some(sku) = view.sku_by_code(code)? else { return Ok(Err(unknown())) };
    let on_hand = sku.on_hand_units;
    if on_hand == target.quantity {
        return Ok(Ok(StepPlan::Nothing));
    }
    if let Some(expected) = target.expected_quantity.filter(|expected| *expected != on_hand) {
        let message = format!("the stock was {expected} when the file was exported and is {on_hand} now: count again");
        return Ok(Err(RowIssue::of("STOCK_CHANGED", message)));
    }
    // A total does not say which location has gained or lost units.
    if sku.locations().at(LocationId::DEFAULT).on_hand != on_hand {
        let message = "the SKU has units outside the default location: count each location instead";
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
    let Some(sku) = view.sku_by_code(&price.sku_code)? else { return Ok(Err(unknown())) };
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
