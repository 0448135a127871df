//! The task of settling units that do not exist, and that the undo of an import could not take back.

use agora_actors::ReadView;
use agora_api_base::response::{problem::ApiResult, text::Text};
use agora_domain::{SkuId, sku::LocationId, stock::StockShortfall};
use schemars::JsonSchema;
use serde::Serialize;

/// Maximum number of SKUs that the tasks name.
const LISTED_MAX: usize = 50;

/// Units that are withheld from sale until they are free to be taken back, or the stock is counted.
#[derive(Serialize, JsonSchema)]
#[schemars(rename = "MissingStock")]
pub struct ShortfallView {
    sku_id: Text<SkuId>,
    location_id: LocationId,
    /// The units that do not exist.
    quantity: u64,
    /// The import that has booked them.
    import_id: String,
}

pub fn listed_shortfalls(rows: &ReadView) -> ApiResult<Vec<ShortfallView>> {
    let mut listed = Vec::new();
    for document in rows.documents::<StockShortfall>(StockShortfall::OPEN, None, LISTED_MAX)?.items {
        let StockShortfall { sku_id, missing } = document.read()?;
        listed.extend(missing.into_iter().map(|units| ShortfallView {
            sku_id: Text(sku_id),
            location_id: units.location_id,
            quantity: units.quantity,
            import_id: units.import_id,
        }));
    }
    Ok(listed)
}
