//! Reads the files of other shop systems and of spreadsheets: products, stock, prices, customers, past
//! orders and tracking numbers.
//!
//! [`read`] converts bytes to a [`ReadFile`]: the contents, the problems by row and column, and
//! questions for everything that the file leaves open. It writes nothing, and does no I/O besides
//! reading the file. [`export`] writes files that can be read again without a change.
//! [`read_statement`] reads the daily files of payment providers, by rules of its own.
//!
//! Reading order: [`container`] (the type of a file), [`source`] (bytes to rows, the format, what numbers
//! mean), [`formats`] (one module for each format), [`shelf`] and [`contacts`] (cells to values).
//! The page `README.md` lists formats and limits.
//!
//! **Invariants.** A value is read exactly, or reported with its row and column: never silently
//! rounded, guessed or moved by a factor. Other rows are read all the same. Texts are streamed, so memory
//! depends on the contents and not on the size of the file, and everything has a limit.

mod amount;
mod assignment;
mod catalogue;
mod caveats;
mod column_additions;
mod contacts;
mod container;
mod copies;
mod dates;
mod delimited;
mod encoding;
mod error;
pub mod export;
mod feed_attributes;
mod field_cells;
mod fields;
mod formats;
mod further_columns;
mod further_headers;
mod further_names;
mod html;
mod joined_sheets;
mod json_lines;
mod markets;
mod moments;
mod needed_fields;
mod number_format;
mod paired_tables;
mod postcode_rates;
mod price_lists;
mod problem;
mod product_limits;
mod question;
mod record_columns;
mod records;
mod redirects;
mod report;
mod request;
mod row_issue;
mod sale_columns;
mod sheet;
mod shelf;
mod source;
mod statements;
mod stock_columns;
mod table;
mod workbook;
mod xml;
mod zip;

use std::io::{self, Read};

use agora_tables::escape;
pub use amount::{BadDecimalMark, DecimalMark};
pub use assignment::{AssignedColumn, PlainTable};
pub use catalogue::{
    Catalogue, CompactProduct, ExportedPriceList, ImportedCategory, ImportedPolicy, ImportedPrice, ImportedProduct,
    ImportedSafety, ImportedStock, ImportedTranslation, ImportedVariant, ListedPrice, PriceAudience, PriceTag,
    PriceTerms, SalePrice, StockTarget, UNTAXED_CLASS, Visibility,
};
pub use dates::{BadDateOrder, DateOrder};
pub use encoding::{BadEncoding, TextEncoding};
pub use error::FileError;
pub use escape::{category_levels, category_path, join_list};
pub use field_cells::{field_cell, field_cells, values_in_cells};
pub use fields::{AddressPart, BadColumnMap, BadTableMode, ColumnField, ColumnMap, TableMode};
pub use formats::ImportKind;
pub use html::plain_text;
pub use markets::{BadMarkets, MarketCurrencies};
pub use postcode_rates::{RateFileError, RateTable, read_postcode_rates};
pub use price_lists::{ImportedPriceList, PriceListChange};
pub use problem::{EXAMPLES_MAX, Effect, ProblemCode, Problems, RowProblem, Severity};
pub use question::{AnswerChoice, ImportAnswers, Question, QuestionId};
pub use records::{
    ImportedAddress, ImportedCustomer, ImportedGiftCard, ImportedLine, ImportedOrder, ImportedParcel, ImportedReview,
    ImportedStatus, Moment,
};
pub use redirects::{RedirectFileError, RedirectRow, RedirectTable, read_redirects};
pub use report::{FileReport, OrderTotals, RecordOutcome};
pub use request::{ProductRequest, pictures_in_cells, request_key};
pub use row_issue::RowIssue;
pub use shelf::{AmountUnit, BadAmountUnit, CODE_OPTION, with_ending};
pub use source::{PickedRows, ReadFile, any_row, pick_rows, read};
pub use statements::{ExpectedStatement, StatementError, read_statement};
pub use table::CellPlace;

/// Opens a file from its beginning. It is read several times: to recognise its encoding and format,
/// to understand its numbers, and for its contents.
pub type OpenFile<'a> = dyn Fn() -> io::Result<Box<dyn Read + 'a>> + 'a;

/// Reads a file that is in memory.
///
/// # Errors
/// When the file as a whole cannot be imported.
pub fn read_bytes(bytes: &[u8], answers: &ImportAnswers) -> Result<ReadFile, FileError> {
    read(&|| Ok(Box::new(bytes)), answers)
}
