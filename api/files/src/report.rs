//! What a file contains, as JSON for the API and for `agora import --json`.
//!
//! The report is serialized from the contents directly: a tree of JSON values would take several
//! times their memory.

use std::collections::{BTreeMap, HashSet};

use agora_domain::{
    Money,
    catalogue::{ImportCounts, ImportReading},
};
use schemars::JsonSchema;
use serde::{Serialize, Serializer};

use crate::{
    assignment::PlainTable,
    catalogue::{Catalogue, CompactProduct, ImportedPrice, ImportedProduct, ImportedStock, PriceTag},
    fields::ColumnField,
    formats::ImportKind,
    markets::market_key,
    price_lists::ImportedPriceList,
    problem::ProblemCode,
    question::{ImportAnswers, Question, QuestionId, about_mode},
    records::{ImportedCustomer, ImportedGiftCard, ImportedOrder, ImportedParcel, ImportedReview},
    request::ProductRequest,
    row_issue::{RowIssue, ranked},
    shelf::AmountUnit,
    source::ReadFile,
    stock_columns::stock_location,
    table::CellPlace,
};

/// The contents of a file, its problems and questions.
#[derive(Serialize, JsonSchema)]
#[schemars(rename = "ImportPreview")]
pub struct FileReport<'a> {
    kind: ImportKind,
    /// The name of the recognised format, for programs, such as `shopify_products`.
    format: &'static str,
    /// The name of the recognised format, for people.
    format_name: &'static str,
    /// The structure of the file.
    file: FileFacts<'a>,
    /// How a plain table is read; null for the format of a program.
    table: Option<&'a PlainTable>,
    /// How the file was read: as the parameters of the same names say, or as it was recognised.
    answers: ImportReading,
    /// What the file leaves open.
    questions: &'a [Question],
    /// What the whole file contains.
    counts: Counts,
    /// Shows whether the amounts are read correctly; null without any.
    prices: Option<PriceRange>,
    /// The first of them, as they would be imported.
    #[schemars(with = "Vec<ListedProduct>")]
    products: ListedProducts<'a>,
    /// The first of them, as they would be imported.
    stock: &'a [ImportedStock],
    /// The first of them, as they would be imported.
    price_rows: &'a [ImportedPrice],
    /// The price lists that it would write.
    price_lists: Vec<PriceListSummary>,
    /// The first of them, as the file has them.
    customers: Vec<ListedRecord<'a, ImportedCustomer>>,
    /// The first of them, as the file has them.
    orders: Vec<ListedRecord<'a, ImportedOrder>>,
    /// The first of them, as the file has them.
    parcels: Vec<ListedRecord<'a, ImportedParcel>>,
    /// The first of them, as the file has them.
    reviews: Vec<ListedRecord<'a, ImportedReview>>,
    /// The first of them, without their codes.
    gift_cards: Vec<ListedRecord<'a, ImportedGiftCard>>,
    /// The sums of all orders, for each currency.
    totals: Vec<OrderTotals>,
    /// What the import would do now. Only for customers, past orders and tracking numbers.
    #[serde(skip_serializing_if = "Option::is_none")]
    plan: Option<ImportCounts>,
    /// The first problems.
    issues: Vec<RowIssue>,
    /// The number of further problems.
    issues_left_out: u64,
}

#[derive(Serialize, JsonSchema)]
#[schemars(inline)]
struct FileFacts<'a> {
    /// The encoding of a text file.
    encoding: String,
    /// Null for XML and workbooks.
    delimiter: Option<char>,
    /// The row with the names of the columns; null for XML.
    header_row: Option<u64>,
    /// The number of rows with contents below the header.
    rows: u64,
    /// The columns that are not imported.
    ignored_columns: &'a [String],
}

#[derive(Serialize, JsonSchema)]
#[schemars(inline)]
struct Counts {
    /// Their number in the whole file.
    products: usize,
    /// Their number in the whole file.
    variants: usize,
    /// Their number in the whole file.
    images: usize,
    /// Their number in the whole file.
    stock: usize,
    /// Their number in the whole file.
    prices: usize,
    /// Their number in the whole file.
    price_lists: usize,
    /// Their number in the whole file.
    customers: usize,
    /// The number of customers who accept marketing by e-mail.
    subscribers: usize,
    /// Their number in the whole file.
    orders: usize,
    /// Their number in the whole file.
    order_lines: usize,
    /// Their number in the whole file.
    parcels: usize,
    /// Their number in the whole file.
    reviews: usize,
    /// Their number in the whole file.
    gift_cards: usize,
    /// The number of rows that change nothing.
    unchanged: u64,
    /// Their number in the whole file.
    errors: u64,
    /// Their number in the whole file.
    warnings: u64,
}

/// The sums of the orders of a file in one currency.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, JsonSchema)]
#[schemars(rename = "ImportedTotal")]
pub struct OrderTotals {
    /// The number of orders in this currency.
    pub orders: usize,
    /// The sum for these orders.
    pub total: PriceTag,
    /// The sum for these orders.
    pub refunded: PriceTag,
}

impl Catalogue {
    pub fn order_totals(&self) -> Vec<OrderTotals> {
        let mut sums = BTreeMap::new();
        for order in &self.orders {
            let zero = PriceTag(Money::new(0, order.total.0.currency));
            let sum = sums.entry(zero.0.currency).or_insert(OrderTotals { orders: 0, total: zero, refunded: zero });
            sum.orders += 1;
            sum.total.0.minor = sum.total.0.minor.saturating_add(order.total.0.minor);
            sum.refunded.0.minor = sum.refunded.0.minor.saturating_add(order.refunded.0.minor);
        }
        sums.into_values().collect()
    }
}

/// A price list that the import creates or changes.
#[derive(Serialize, JsonSchema)]
#[schemars(inline)]
struct PriceListSummary {
    name: String,
    /// The number of prices.
    prices: usize,
}

#[derive(Serialize, JsonSchema)]
#[schemars(inline)]
struct PriceRange {
    /// Of the prices in the file.
    lowest: PriceTag,
    /// Of the prices in the file.
    median: PriceTag,
    /// Of the prices in the file.
    highest: PriceTag,
}

struct ListedProducts<'a>(&'a [CompactProduct]);

/// A product, and the request that creates it.
#[derive(Serialize, JsonSchema)]
#[schemars(rename = "ImportedProduct")]
struct ListedProduct {
    #[serde(flatten)]
    product: ImportedProduct,
    /// The `POST /products` that creates it.
    request: ProductRequest,
}

impl Serialize for ListedProducts<'_> {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        let products = self.0.iter().map(CompactProduct::unpack);
        serializer.collect_seq(products.map(|product| ListedProduct { request: product.request(&[]), product }))
    }
}

#[derive(Serialize, JsonSchema)]
#[schemars(rename = "{T}")]
struct ListedRecord<'a, T> {
    #[serde(flatten)]
    record: &'a T,
    /// What the import would do. A parcel is `CREATED` if it ships its order, and `CHANGED` if a
    /// shipment gets its number.
    ///
    /// Only a report that was made without a shop lacks it.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(!skip_serializing_if, with = "RecordOutcome")]
    outcome: Option<RecordOutcome>,
}

#[derive(Clone, Copy, Serialize, JsonSchema)]
#[serde(rename_all = "UPPERCASE")]
#[schemars(inline)]
pub enum RecordOutcome {
    Created,
    Changed,
    Unchanged,
    Failed,
}

impl FileReport<'_> {
    /// Sets the outcome of a customer, a past order or a parcel, if it is listed.
    pub fn set_outcome(&mut self, at: usize, outcome: RecordOutcome) {
        if let Some(customer) = self.customers.get_mut(at) {
            customer.outcome = Some(outcome);
        } else if let Some(order) = self.orders.get_mut(at) {
            order.outcome = Some(outcome);
        } else if let Some(parcel) = self.parcels.get_mut(at) {
            parcel.outcome = Some(outcome);
        } else if let Some(review) = self.reviews.get_mut(at) {
            review.outcome = Some(outcome);
        } else if let Some(card) = self.gift_cards.get_mut(at) {
            card.outcome = Some(outcome);
        }
    }

    /// Adds what an import of records would do. `warnings` also counts those of the file itself.
    pub fn add_plan(&mut self, plan: ImportCounts, warnings: u64, issues: Vec<RowIssue>) {
        self.plan = Some(plan);
        self.counts.errors += plan.failed;
        self.counts.warnings = warnings;

        self.issues.extend(issues);
        self.issues = ranked(std::mem::take(&mut self.issues));
        self.issues_left_out = (self.counts.errors + warnings).saturating_sub(self.issues.len() as u64);
    }
}

impl ReadFile {
    /// Returns the answers with which the file was read, without those about times.
    pub fn reading(&self) -> ImportReading {
        ImportReading {
            encoding: self.encoding.name(),
            decimal: self.terms.mark.name().to_owned(),
            currency: self.terms.currency.map(|currency| currency.to_string()),
            unit: if self.terms.unit == AmountUnit::Minor { "minor" } else { "major" }.to_owned(),
            dates: None,
            time_zone: None,
            compare_at: None,
            markets: None,
            adds_settings: false,
            adds_costs: false,
        }
    }

    /// Returns the whole result, with at most `listed_max` items in each list of contents.
    pub fn report(&self, listed_max: usize) -> FileReport<'_> {
        let Self { catalogue, problems, .. } = self;
        let (prices, lists) = (catalogue.price_range(), catalogue.price_lists());
        let summary = |list: &ImportedPriceList| PriceListSummary {
            name: list.name(),
            prices: list.prices.len() + list.exported.as_ref().map_or(0, |exported| exported.prices.len()),
        };
        FileReport {
            kind: self.kind,
            format: self.format,
            format_name: self.format_title,
            file: FileFacts {
                encoding: self.encoding.name(),
                delimiter: self.delimiter,
                header_row: self.header_row,
                rows: self.rows,
                ignored_columns: &self.ignored_columns,
            },
            table: self.table.as_ref(),
            answers: self.reading(),
            questions: &self.questions,
            counts: Counts {
                products: catalogue.products.len(),
                variants: catalogue.variants().count(),
                images: catalogue
                    .products()
                    .map(|product| product.pictures.len() + product.further_pictures().len())
                    .chain(catalogue.reviews.iter().map(|review| review.pictures.len()))
                    .sum(),
                stock: catalogue.stock.len(),
                prices: catalogue.prices.len(),
                price_lists: lists.len(),
                customers: catalogue.customers.len(),
                subscribers: catalogue.customers.iter().filter(|buyer| buyer.accepts_marketing == Some(true)).count(),
                orders: catalogue.orders.len(),
                order_lines: catalogue.orders.iter().map(|order| order.lines.len()).sum(),
                parcels: catalogue.parcels.len(),
                reviews: catalogue.reviews.len(),
                gift_cards: catalogue.gift_cards.len(),
                unchanged: catalogue.unchanged,
                errors: problems.errors,
                warnings: problems.warnings,
            },
            prices: prices.map(|[lowest, median, highest]| PriceRange { lowest, median, highest }),
            products: ListedProducts(first(&catalogue.products, listed_max)),
            stock: first(&catalogue.stock, listed_max),
            price_rows: first(&catalogue.prices, listed_max),
            price_lists: first(&lists, listed_max).iter().map(summary).collect(),
            customers: first_records(&catalogue.customers, listed_max),
            orders: first_records(&catalogue.orders, listed_max),
            parcels: first_records(&catalogue.parcels, listed_max),
            reviews: first_records(&catalogue.reviews, listed_max),
            gift_cards: first_records(&catalogue.gift_cards, listed_max),
            totals: catalogue.order_totals(),
            plan: None,
            issues: problems.listed(),
            issues_left_out: (problems.errors + problems.warnings).saturating_sub(problems.kept.len() as u64),
        }
    }

    /// Asks what a plain table does, unless that question is open already.
    pub fn ask_for_mode(&mut self, is_open: bool) {
        if self.questions.iter().all(|question| question.id != QuestionId::Mode) {
            self.questions.push(about_mode(self.kind.mode(), is_open));
        }
    }

    /// Closes the questions that only a preview asks, because release 0.8 has imported such files without them.
    /// Each leaves a warning.
    pub fn accept_optional_questions(&mut self) {
        if self.kind.mode().is_about_goods() {
            for id in [QuestionId::Markets, QuestionId::CompareAt, QuestionId::Dates] {
                self.accept(id);
            }
        }
    }

    /// Answers the questions with this id with their proposals. The currency of a market is never guessed.
    pub fn accept(&mut self, id: QuestionId) {
        let row = self.header_row.unwrap_or(1);
        for question in self.questions.iter_mut().filter(|question| question.id == id && question.is_open) {
            question.is_open = false;
            if id == QuestionId::Markets {
                let market = question.answer.split('=').next().unwrap_or_default();
                self.catalogue
                    .prices
                    .retain(|price| price.list.as_deref().is_none_or(|name| market_key(name) != market));

                let place = CellPlace { row, line: row, column: "Price", value: market };
                let message =
                    "no currency was chosen for this market: its prices are left out. Import the file again with one";
                self.problems.change(&place, ProblemCode::MissingCurrency, message);
            } else if id == QuestionId::CompareAt {
                let place = CellPlace { row, line: row, column: "Compare-at price", value: "" };
                let message =
                    "these prices are hidden from buyers, because they are neither prior nor recommended ones";
                self.problems.keep(&place, ProblemCode::ColumnSkipped, message);
            }
        }
    }

    /// Makes the import wait for the meaning of each column of stock whose location `is_doubtful`.
    pub fn ask_for_locations(&mut self, is_doubtful: impl Fn(&str) -> bool) {
        let Some(table) = &mut self.table else { return };
        let mut has_doubts = false;
        for column in table.columns.iter_mut().filter(|column| column.field == ColumnField::Stock) {
            if stock_location(&column.name).is_some_and(|(location, _)| is_doubtful(location)) {
                (column.is_open, has_doubts) = (true, true);
            }
        }
        if has_doubts {
            self.ask_for_map();
        }
    }

    /// Proposes an ignored column as that of the locations, if the stock has none and a cell `is_location`.
    pub fn ask_for_location_column(&mut self, is_location: impl Fn(&str) -> bool) {
        let Some(table) = &mut self.table else { return };
        let count = |field| table.columns.iter().filter(|column| column.field == field && column.is_imported).count();
        if count(ColumnField::Stock) != 1 || count(ColumnField::Location) > 0 {
            return;
        }
        let is_named = |cell: &String| cell.contains(char::is_alphabetic) && is_location(cell);
        let mut ignored = table.columns.iter_mut().filter(|column| column.field == ColumnField::Ignore);
        if let Some(column) = ignored.find(|column| column.samples.iter().any(is_named)) {
            (column.field, column.is_open, column.is_imported) = (ColumnField::Location, true, true);
            self.ignored_columns.retain(|name| *name != column.name);
            self.ask_for_map();
        }
    }

    fn ask_for_map(&mut self) {
        let Some(table) = &mut self.table else { return };
        table.is_doubtful = true;
        self.questions.retain(|question| question.id != QuestionId::Map);
        let questions = table.questions(&ImportAnswers::default());
        self.questions.extend(questions.filter(|question| question.id == QuestionId::Map));
    }

    /// Answers the question about the columns with its proposal, if it only chooses among usual names.
    pub fn accept_usual_columns(&mut self) {
        let Some(table) = self.table.as_mut().filter(|table| !table.is_doubtful && table.allows(table.mode)) else {
            return;
        };
        let row = self.header_row.unwrap_or(1);
        for column in &mut table.columns {
            let is_skipped = std::mem::take(&mut column.is_open) && !column.is_imported;
            if is_skipped && self.problems.kept.iter().all(|problem| problem.column != column.name) {
                let place = CellPlace { row, line: row, column: &column.name, value: "" };
                self.problems.keep(
                    &place,
                    ProblemCode::ColumnSkipped,
                    "the column is not imported unless you assign it",
                );
            }
        }
        self.accept(QuestionId::Map);
    }

    /// Warns once of each location in the file for which `problem` returns a message.
    pub fn check_locations(&mut self, problem: impl Fn(&str) -> Option<&'static str>) {
        let mut seen = HashSet::new();
        let changes = self.catalogue.stock.iter().filter_map(|row| Some((row.row, row.line, row.location.clone()?)));
        let opening = self.catalogue.variants().flat_map(|variant| {
            variant.located.into_iter().map(move |(location, _)| (variant.row, variant.line, location))
        });
        for (row, line, value) in changes.chain(opening) {
            if seen.insert(value.clone())
                && let Some(message) = problem(&value)
            {
                let place = CellPlace { row, line, column: "Location", value: &value };
                self.problems.change(&place, ProblemCode::UnknownLocation, message);
            }
        }
        self.problems.sort();
    }

    /// Returns whether the kind of the file is only a proposal.
    pub fn has_open_mode(&self) -> bool {
        self.questions.iter().any(|question| question.id == QuestionId::Mode && question.is_open)
    }

    /// Returns whether the import has to wait for an answer.
    pub fn has_open_questions(&self) -> bool {
        self.questions.iter().any(|question| question.is_open)
    }
}

fn first_records<T>(records: &[T], count_max: usize) -> Vec<ListedRecord<'_, T>> {
    records.iter().take(count_max).map(|record| ListedRecord { record, outcome: None }).collect()
}

fn first<T>(items: &[T], count_max: usize) -> &[T] {
    &items[..items.len().min(count_max)]
}
