//! The formats of files, recognised by the names of their columns, or by their values.
//!
//! Each format has a reader, which receives one row after the other and puts products, stock and
//! prices on the [`Shelf`]. Rows that belong together can be far apart, so readers keep what is
//! incomplete until the end of the file.

mod bigcommerce;
mod customers;
mod etsy;
mod exported_lists;
mod gift_cards;
mod grouped;
mod inventory;
mod listing;
mod magento;
mod medusa;
mod merchant_feed;
mod order_cells;
mod order_status;
mod orders;
mod own_columns;
mod own_customers;
mod packed_items;
pub mod prestashop;
pub mod prestashop_combinations;
mod prestashop_discounts;
pub mod record_tables;
mod reviews;
pub mod spreadsheet;
mod squarespace;
mod taobao;
mod tracking;
mod wix;
mod woocommerce;
pub mod woocommerce_languages;

use agora_domain::Currency;
use schemars::JsonSchema;
use serde::Serialize;

use crate::{
    fields::TableMode,
    shelf::Shelf,
    table::{Cells, ColumnIndex, Columns},
};

pub use merchant_feed::FIELDS as FEED_FIELDS;

/// What a file changes in the shop.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, JsonSchema)]
#[serde(rename_all = "UPPERCASE")]
#[schemars(inline)]
pub enum ImportKind {
    Products,
    Stock,
    Prices,
    Customers,
    Orders,
    Tracking,
    Reviews,
    #[serde(rename = "GIFT_CARDS")]
    GiftCards,
}

impl ImportKind {
    pub(crate) fn mode(self) -> TableMode {
        match self {
            Self::Products => TableMode::Products,
            Self::Stock | Self::Prices => TableMode::Changes,
            Self::Customers => TableMode::Customers,
            Self::Reviews => TableMode::Reviews,
            Self::GiftCards => TableMode::GiftCards,
            Self::Orders => TableMode::Orders,
            Self::Tracking => TableMode::Tracking,
        }
    }
}

/// Where the currency of the prices comes from.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum CurrencyRule {
    /// The file does not say.
    Asked,
    /// Every price has its own.
    InFile,
    Fixed(Currency),
    /// The file has prices in all of these currencies.
    OneOf(Vec<Currency>),
}

/// What the columns say about the numbers of a format.
#[derive(Clone, Debug)]
pub struct Properties {
    pub name: &'static str,
    pub title: &'static str,
    pub kind: ImportKind,
    /// Columns that contain prices.
    pub prices: Vec<ColumnIndex>,
    /// Columns with the times of customers and orders.
    pub dates: Vec<ColumnIndex>,
    /// Whether programs always write this format with a decimal point.
    pub has_points: bool,
    pub currency: CurrencyRule,
    /// Whether some versions of the program wrote cents instead of euros.
    pub may_have_cents: bool,
    /// Number of decimals up to which prices are rounded to the currency instead of being refused.
    pub rounded_decimals: u32,
}

impl Properties {
    fn new(name: &'static str, title: &'static str, kind: ImportKind) -> Self {
        Self {
            name,
            title,
            kind,
            prices: Vec::new(),
            dates: Vec::new(),
            has_points: true,
            currency: CurrencyRule::Asked,
            may_have_cents: false,
            rounded_decimals: 0,
        }
    }
}

/// Reads the rows of one format.
pub trait RowReader {
    fn properties(&self) -> Properties;

    /// Reads one row, which has at least one cell that is not empty.
    fn read(&mut self, cells: &Cells<'_>, shelf: &mut Shelf);

    /// Learns of a row that is not read, and whose problem is recorded.
    fn note_rejected(&mut self, _cells: &Cells<'_>) {}

    /// Puts everything on the shelf that was incomplete until the end of the file.
    fn finish(&mut self, shelf: &mut Shelf);
}

pub type Recognise = fn(&mut Columns) -> Option<Box<dyn RowReader>>;

/// All formats. The first one that accepts a header row reads the file, so a format that needs more
/// columns comes before one that needs fewer.
const FORMATS: [Recognise; 18] = [
    reviews::recognise,
    gift_cards::recognise,
    record_tables::recognise,
    exported_lists::recognise,
    inventory::recognise,
    wix::recognise,
    squarespace::recognise,
    etsy::recognise,
    bigcommerce::recognise,
    prestashop::recognise,
    grouped::recognise,
    medusa::recognise,
    magento::recognise,
    taobao::recognise,
    merchant_feed::recognise,
    woocommerce::recognise,
    grouped::recognise_own,
    spreadsheet::recognise,
];

/// Returns the reader for a table with these columns, and marks the columns that it uses.
pub fn recognise(columns: &mut Columns) -> Option<Box<dyn RowReader>> {
    FORMATS.iter().find_map(|recognise| recognise(columns))
}

const IMPORTED: &str = "choose a file with products, stock, prices, customers, orders or tracking numbers";
/// Reports that are often uploaded by mistake, recognised by a column or by text above the table.
const OTHER_CONTENTS: [(&[&str], &str, &str); 6] = [
    (
        &["order #", "product(s)", "items sold"],
        "WooCommerce's report of orders, which has no SKUs, prices of items or addresses",
        "export the orders with a plugin that writes one row for each item, such as Advanced Order Export",
    ),
    (&["商户订单号", "交易状态"], "a payment report", IMPORTED),
    (&["交易单号", "商户单号"], "a WeChat payment statement", IMPORTED),
    (&["交易对方", "收/支"], "a payment statement", IMPORTED),
    (&["balance_transaction_id", "gross"], "a Stripe report", IMPORTED),
    (&["created (utc)", "fee", "net"], "a Stripe report", IMPORTED),
];

/// Recognises files with other contents. Returns what they are and what the user can do.
pub fn other_content(columns: &Columns) -> Option<(&'static str, &'static str)> {
    if prestashop_combinations::is_table(columns) {
        let hint = "put it into one ZIP file with the CSV file of the products, and import that";
        return Some(("PrestaShop's table of combinations, which has no names or full prices", hint));
    }
    OTHER_CONTENTS.iter().find(|(names, ..)| columns.has_all(names)).map(|(_, found, hint)| (*found, *hint))
}
