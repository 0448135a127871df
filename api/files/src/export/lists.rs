//! Files with the stock and the prices of SKUs.
//!
//! Each row also has the exported value. The import changes only rows in which somebody has edited
//! the other one, so a file that has become old does not bring back old stock or old prices.

use std::io::{self, Write};

use agora_domain::{
    Money, SkuId,
    catalogue::{PriceList, PriceListStatus},
};
use agora_tables::{TableColumn, TableFormat, TableWriter};

use crate::escape::join_list;

const STOCK_COLUMNS: &[TableColumn] = &[
    TableColumn::code("SKU"),
    TableColumn::text("Name"),
    TableColumn::number("Stock"),
    TableColumn::number("Exported stock"),
    TableColumn::number("Reserved"),
    TableColumn::number("Available"),
];

const PRICE_COLUMNS: &[TableColumn] = &[
    TableColumn::code("SKU"),
    TableColumn::text("Name"),
    TableColumn::code("Price list"),
    TableColumn::number("Minimum quantity"),
    TableColumn::number("Price"),
    TableColumn::number("Exported price"),
    TableColumn::code("Currency"),
    TableColumn::text("List name"),
    TableColumn::text("Customer levels"),
    TableColumn::text("Agent tiers"),
    TableColumn::code("Starts at"),
    TableColumn::code("Ends at"),
    TableColumn::code("List status"),
    TableColumn::code("SKU id"),
];

/// Writes the stock of SKUs, one after the other.
pub struct StockFile<W: Write>(TableWriter<W>);

/// The stock of one SKU.
#[derive(Clone, Copy, Debug)]
pub struct StockRow<'a> {
    pub sku_code: &'a str,
    pub name: &'a str,
    pub on_hand: u64,
    pub reserved: u64,
}

impl<W: Write> StockFile<W> {
    /// Begins a file with the names of its columns.
    ///
    /// # Errors
    /// When the output cannot be written.
    pub fn begin(output: W, format: TableFormat) -> io::Result<Self> {
        TableWriter::begin(output, format, "Stock", STOCK_COLUMNS).map(Self)
    }

    /// # Errors
    /// When the output cannot be written.
    pub fn write(&mut self, row: &StockRow<'_>) -> io::Result<()> {
        let available = row.on_hand.saturating_sub(row.reserved);
        let [on_hand, reserved, available] = [row.on_hand, row.reserved, available].map(|units| units.to_string());
        self.0.row(&[row.sku_code, row.name, &on_hand, &on_hand, &reserved, &available])
    }

    /// Completes the file.
    ///
    /// # Errors
    /// When the output cannot be written.
    pub fn finish(self) -> io::Result<()> {
        self.0.finish()
    }
}

/// Writes prices of SKUs, one after the other.
pub struct PriceFile<W: Write>(TableWriter<W>);

/// One price of a SKU.
#[derive(Clone, Copy, Debug)]
pub struct PriceRow<'a> {
    pub sku_code: &'a str,
    pub name: &'a str,
    /// Code of the price list, and the units that an order must have at least. `None` for the SKU's own
    /// price.
    pub list: Option<(&'a str, u32)>,
    pub price: Money,
}

impl PriceRow<'_> {
    fn cells(&self) -> [String; 7] {
        let (list, quantity) = self.list.map_or(("", String::new()), |(code, quantity)| (code, quantity.to_string()));
        let (price, currency) = (self.price.major().to_string(), self.price.currency.to_string());
        [self.sku_code.to_owned(), self.name.to_owned(), list.to_owned(), quantity, price.clone(), price, currency]
    }
}

impl<W: Write> PriceFile<W> {
    /// Begins a file with the names of its columns.
    ///
    /// # Errors
    /// When the output cannot be written.
    pub fn begin(output: W, format: TableFormat) -> io::Result<Self> {
        TableWriter::begin(output, format, "Prices", PRICE_COLUMNS).map(Self)
    }

    /// # Errors
    /// When the output cannot be written.
    pub fn write(&mut self, row: &PriceRow<'_>) -> io::Result<()> {
        let mut cells = row.cells().to_vec();
        cells.resize(PRICE_COLUMNS.len(), String::new());
        self.0.row(&cells)
    }

    /// Writes a price with the terms of its list, or these terms alone. `sku` is that of the price, or any
    /// other of the shop.
    ///
    /// # Errors
    /// When the output cannot be written.
    pub fn write_listed(
        &mut self,
        list: &PriceList,
        price: Option<&PriceRow<'_>>,
        sku: Option<SkuId>,
    ) -> io::Result<()> {
        let alone = || ["", "", list.code.as_str(), "", "", "", list.currency.as_str()].map(str::to_owned);
        let mut cells = price.map_or_else(alone, PriceRow::cells).to_vec();
        let status = match list.status {
            PriceListStatus::Active => "ACTIVE",
            PriceListStatus::Paused => "PAUSED",
        };
        cells.extend([
            list.name.clone(),
            join_list(&list.customer_levels),
            join_list(&list.agent_tiers),
            list.starts_at.map(|at| at.to_string()).unwrap_or_default(),
            list.ends_at.map(|at| at.to_string()).unwrap_or_default(),
            status.to_owned(),
            sku.map(|id| id.to_string()).unwrap_or_default(),
        ]);
        self.0.row(&cells)
    }

    /// Completes the file.
    ///
    /// # Errors
    /// When the output cannot be written.
    pub fn finish(self) -> io::Result<()> {
        self.0.finish()
    }
}
