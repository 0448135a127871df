//! Problems of single rows: where they are, what they mean, and what happens to the row.

use std::collections::{BTreeMap, HashSet};

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::{escape::shorten, table::CellPlace};

/// Number of problems with one code that are listed, however many others there are.
pub const EXAMPLES_MAX: u64 = 20;
/// Number of errors, and of warnings, after which only such examples are listed.
pub const PROBLEMS_MAX: usize = 1_000;
/// Maximum number of further errors whose messages are kept.
const UNLISTED_MESSAGES_MAX: usize = 50_000;
/// Maximum number of characters that a problem repeats of a cell, and of the name of its column.
pub const VALUE_CHARS_SHOWN: usize = 80;

/// The kinds of problems, for programs. They are never renamed.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize)]
#[serde(rename_all = "SCREAMING_SNAKE_CASE")]
pub enum ProblemCode {
    AmountTooPrecise,
    AnyOption,
    BarcodeDamaged,
    CardCodeMissing,
    CardCodeReplaced,
    CardUnusable,
    CellDiffers,
    CellError,
    CodeChanged,
    CodeDamaged,
    ColumnMatters,
    ColumnSkipped,
    CustomerBlocked,
    DittoMark,
    DuplicateCard,
    DuplicateCustomer,
    DuplicateHandle,
    DuplicateOptions,
    DuplicateOrder,
    DuplicateParcel,
    DuplicateSku,
    FileLeftOut,
    GiftCard,
    HiddenCells,
    InvalidAmount,
    InvalidDate,
    InvalidEmail,
    InvalidNumber,
    InvalidPriceList,
    InvalidProduct,
    InvalidSalePrice,
    LeadingZeros,
    ListLeftOut,
    ListPaused,
    MergedNumber,
    MissingCurrency,
    MissingPrice,
    MissingSku,
    MissingStock,
    MissingTitle,
    MissingValue,
    MissingVariants,
    NegativeStock,
    NetPrices,
    NotSupported,
    NullCell,
    OrderContinued,
    OrphanRow,
    PriceCondition,
    ReviewComment,
    ReviewHidden,
    RoundedByFormat,
    SettingAdded,
    SettingMissing,
    SheetJoined,
    SheetLeftOut,
    ShopReviews,
    SkuOfOtherProduct,
    StoreViewPrice,
    TaxExempt,
    TextDamaged,
    TextTooLong,
    TierPrices,
    TooManyCells,
    TooManyPrices,
    TooManyValues,
    TotalDiffers,
    UncountedStock,
    UnknownCountry,
    TypeAsCategory,
    UnknownCurrency,
    UnknownOrder,
    UnknownParent,
    UnknownTaxClass,
    UnknownWord,
    UnknownSku,
    UnknownLocation,
    ValuesKept,
    WalletNotCredited,
    ZeroPrice,
}

/// What happens to the row.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "SCREAMING_SNAKE_CASE")]
#[schemars(inline)]
pub enum Effect {
    /// The row is not imported. All other rows are.
    Skipped,
    /// The row is imported with another value, or without this one.
    Changed,
    /// The row is imported as it is.
    Kept,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "lowercase")]
#[schemars(inline)]
pub enum Severity {
    Error,
    Warning,
}

/// One problem of one row.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct RowProblem {
    /// Number of the row as a spreadsheet shows it, from 1.
    pub row: u64,
    /// Line of the text file on which the row begins, from 1.
    pub line: u64,
    pub column: String,
    pub value: String,
    pub severity: Severity,
    pub effect: Effect,
    pub code: ProblemCode,
    pub message: String,
}

/// The problems of a file, in the order of its rows.
#[derive(Debug, Default)]
pub struct Problems {
    pub kept: Vec<RowProblem>,
    pub errors: u64,
    pub warnings: u64,
    /// The rows of all errors that are not in `kept`.
    pub unlisted_rows: Vec<u64>,
    /// The first of these errors, each with its row.
    pub unlisted_messages: Vec<(u64, String)>,
    /// The number of problems with each code: first the warnings, then the errors.
    counts: BTreeMap<ProblemCode, [u64; 2]>,
    /// All rows with an error.
    pub failed_rows: HashSet<u64>,
    /// Further rows without which those cannot be imported again.
    pub related_rows: Vec<u64>,
}

impl Problems {
    /// Records that a row is not imported.
    pub fn skip(&mut self, place: &CellPlace<'_>, code: ProblemCode, message: impl Into<String>) {
        self.add(place, Severity::Error, Effect::Skipped, code, message.into());
    }

    /// Records that a value is changed or left out.
    pub fn change(&mut self, place: &CellPlace<'_>, code: ProblemCode, message: impl Into<String>) {
        self.add(place, Severity::Warning, Effect::Changed, code, message.into());
    }

    /// Records something that the user should check.
    pub fn keep(&mut self, place: &CellPlace<'_>, code: ProblemCode, message: impl Into<String>) {
        self.add(place, Severity::Warning, Effect::Kept, code, message.into());
    }

    /// Records that a row is left out because Agora has no equivalent.
    pub fn leave_out(&mut self, place: &CellPlace<'_>, code: ProblemCode, message: impl Into<String>) {
        self.add(place, Severity::Warning, Effect::Skipped, code, message.into());
    }

    fn add(&mut self, place: &CellPlace<'_>, severity: Severity, effect: Effect, code: ProblemCode, message: String) {
        let count = match severity {
            Severity::Error => &mut self.errors,
            Severity::Warning => &mut self.warnings,
        };
        *count += 1;
        let is_error = severity == Severity::Error;
        let alike = &mut self.counts.entry(code).or_default()[usize::from(is_error)];
        *alike += 1;
        self.failed_rows.extend(is_error.then_some(place.row));

        if *count <= PROBLEMS_MAX as u64 || *alike <= EXAMPLES_MAX {
            let value = shorten(place.value, VALUE_CHARS_SHOWN);
            let column = shorten(place.column, VALUE_CHARS_SHOWN);
            self.kept.push(RowProblem {
                row: place.row,
                line: place.line,
                column,
                value,
                severity,
                effect,
                code,
                message,
            });
        } else if is_error {
            if self.unlisted_rows.last() != Some(&place.row) {
                self.unlisted_rows.push(place.row);
            }
            if self.unlisted_messages.len() < UNLISTED_MESSAGES_MAX {
                self.unlisted_messages.push((place.row, message));
            }
        }
    }

    /// Returns the number of problems with this code and severity, also of those that are not kept.
    pub fn count(&self, code: ProblemCode, severity: Severity) -> u64 {
        self.counts.get(&code).map_or(0, |counts| counts[usize::from(severity == Severity::Error)])
    }

    /// Sorts the problems by row: some are only found at the end of the file.
    pub fn sort(&mut self) {
        self.kept.sort_by_key(|problem| problem.row);
    }
}
