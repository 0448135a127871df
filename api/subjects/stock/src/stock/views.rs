//! The JSON views of a SKU's stock: its totals, and its units at one location.

use agora_api_base::response::text::Text;
use agora_domain::{
    Answer, SkuId, StockLevel,
    sku::{LocationId, LocationStock, SkuLocations},
};
use schemars::JsonSchema;
use serde::Serialize;

#[derive(Serialize, JsonSchema)]
#[schemars(rename = "LocationStock")]
pub struct LocationStockView {
    /// The location of these figures. A SKU's totals have none.
    location_id: LocationId,
    /// Intact units, including reserved ones.
    on_hand: u64,
    /// Units that orders, reservations and transfers hold.
    reserved: u64,
    /// Units that are withheld from sale.
    safety: u64,
    /// Units that are kept apart until they are restored or written off.
    damaged: u64,
    /// Units that are expected from another location or a supplier.
    incoming: u64,
    /// `on_hand` less `reserved` and the safety stock, and at least 0.
    available: u64,
    /// The number of movements.
    version: u64,
}

impl From<&LocationStock> for LocationStockView {
    fn from(stock: &LocationStock) -> Self {
        let LocationStock { location, on_hand, reserved, safety, damaged, incoming, version } = *stock;
        Self {
            location_id: location,
            on_hand,
            reserved,
            safety,
            damaged,
            incoming,
            available: stock.available(),
            version,
        }
    }
}

#[derive(Serialize, JsonSchema)]
pub struct SkuLocationsView {
    /// The figures by location, once a movement of the SKU has named one.
    locations: Vec<LocationStockView>,
    /// Units that have left one location and not reached the other.
    in_transit: u64,
}

impl From<&SkuLocations> for SkuLocationsView {
    fn from(locations: &SkuLocations) -> Self {
        Self { locations: locations.iter().map(LocationStockView::from).collect(), in_transit: locations.in_transit }
    }
}

#[derive(Serialize, JsonSchema)]
#[schemars(rename = "Stock")]
pub struct StockView {
    sku_id: Text<SkuId>,
    #[serde(flatten)]
    units: StockUnitsView,
    /// Index of the write's entry or, for a read, of the entry that last changed the SKU.
    log_index: u64,
}

#[derive(Serialize, JsonSchema)]
#[serde(untagged)]
enum StockUnitsView {
    Totals {
        /// Intact units, including reserved ones.
        on_hand: u64,
        /// Units that orders, reservations and transfers hold.
        reserved: u64,
        /// `on_hand` less `reserved` and the safety stock, and at least 0.
        available: u64,
        /// The number of movements.
        version: u64,
        #[serde(flatten)]
        by_location: Option<SkuLocationsView>,
    },
    AtLocation(LocationStockView),
}

impl StockView {
    pub fn of_totals(level: StockLevel, locations: Option<&SkuLocations>, log_index: u64) -> Self {
        let StockLevel { sku, on_hand, reserved, available, version } = level;
        let by_location = locations.map(SkuLocationsView::from);
        let units = StockUnitsView::Totals { on_hand, reserved, available, version, by_location };
        Self { sku_id: Text(sku), units, log_index }
    }

    /// Returns `None` for an answer without stock.
    pub fn of_answer(answer: &Answer, log_index: u64) -> Option<Vec<Self>> {
        let at_location = |(sku, stock): &(SkuId, LocationStock)| Self {
            sku_id: Text(*sku),
            units: StockUnitsView::AtLocation(stock.into()),
            log_index,
        };
        match answer {
            Answer::Stocks(levels) => {
                Some(levels.iter().map(|level| Self::of_totals(*level, None, log_index)).collect())
            }
            Answer::LocationStocks(stocks) => Some(stocks.iter().map(at_location).collect()),
            _ => None,
        }
    }
}

/// The stock after a receipt. If it has only one SKU, the figures of that line are repeated beside `lines`.
#[derive(Serialize, JsonSchema)]
#[serde(untagged)]
#[schemars(rename = "Receipt")]
pub enum ReceiptView<'a> {
    /// The fields of a single SKU are also at the top level.
    Single {
        #[serde(flatten)]
        stock: &'a StockView,
        /// The stock of each received SKU.
        lines: &'a [StockView],
    },
    Several {
        lines: &'a [StockView],
        log_index: u64,
    },
}
