//! Decides what the columns of a plain table mean: by the user's answer, by their names, and by
//! their cells. What remains uncertain is a proposal, and the import waits for the user.

use std::collections::HashMap;

use agora_domain::payments::GiftCard;
use schemars::JsonSchema;
use serde::Serialize;
use xxhash_rust::xxh3::xxh3_64;

use crate::{
    amount::{Evidence, PIECES, without_pieces},
    caveats::Caveat,
    column_additions::{is_scaled, is_weight_unit, split_addition},
    contacts::FieldColumns,
    delimited::Record,
    error::FileError,
    escape::shorten,
    feed_attributes::feed_attribute,
    fields::{
        AddressPart, ColumnField, ColumnMap, MODELS, TableMode, UNITS, WEIGHT_UNITS, WEIGHTS, currency_in,
        has_later_name, is_in_cents, is_purchase, title_stem,
    },
    formats::{RowReader, record_tables, spreadsheet},
    problem::{ProblemCode, Problems},
    question::{ImportAnswers, NumberHints, Question, about_map, about_mode},
    record_columns,
    sale_columns::{is_about_sale, is_regular_price, is_sale_price, is_usual_price, sale_day},
    stock_columns::stock_location,
    table::{CellPlace, Cells, ColumnIndex, Columns, key},
};

/// Number of sample values of a column.
const SAMPLES: usize = 3;
/// Maximum number of characters of a sample, and of the name of a column in a message.
const SAMPLE_CHARS_MAX: usize = 60;
/// Number of rows in which samples are searched.
const SAMPLE_ROWS: usize = 1_000;
/// Maximum number of rows that are compared. A file with more is refused later.
const ROWS_MAX: usize = 2_000_000;
/// Fields that orders often have, and catalogues do not.
const OF_ORDERS: [ColumnField; 3] = [ColumnField::Total, ColumnField::Email, ColumnField::LineTotal];
/// Fields that only describe products.
const OF_CATALOGUES: [ColumnField; 7] = [
    ColumnField::Categories,
    ColumnField::Description,
    ColumnField::Pictures,
    ColumnField::SalePrice,
    ColumnField::CompareAt,
    ColumnField::Cost,
    ColumnField::CountsStock,
];
/// Fields that describe a person, who may have a member's card and a balance.
const OF_PEOPLE: [ColumnField; 5] = [
    ColumnField::Phone,
    ColumnField::Marketing,
    ColumnField::Level,
    ColumnField::Shipping(AddressPart::Line1),
    ColumnField::Billing(AddressPart::Line1),
];
/// Beginnings of the names of columns that replace another one, such as `New stock`.
const NEW: [&str; 7] = ["new ", "nuovo ", "nuova ", "neuer ", "nouveau ", "nuevo ", "新"];

/// How a plain table is read.
#[derive(Clone, Debug, Serialize, JsonSchema)]
#[schemars(rename = "ImportedTable")]
pub struct PlainTable {
    /// What it has. `changes` are those of the stock and the prices of existing SKUs.
    pub mode: TableMode,
    /// Whether the fields are those of an earlier import with the same header.
    pub is_remembered: bool,
    /// All columns, in the order of the file.
    pub columns: Vec<AssignedColumn>,
    /// Hash of the names of all columns, in their order.
    #[serde(skip)]
    pub header: u128,
    #[serde(skip)]
    pub(crate) hints: NumberHints,
    /// Whether these products are a list of changes for an earlier release, which lacks some of their names.
    #[serde(skip)]
    pub was_list_of_changes: bool,
    /// The position of the price, from 1, if these are products for release 0.9.
    #[serde(skip)]
    pub former_price: Option<usize>,
    /// Whether it can be a table of customers, which release 0.9 imports without a question.
    #[serde(skip)]
    pub was_customers: bool,
    /// Whether a proposal is a guess, or probably wrong.
    #[serde(skip)]
    pub(crate) is_doubtful: bool,
    /// Whether the columns fit another mode as well.
    #[serde(skip)]
    is_mode_open: bool,
    #[serde(skip)]
    caveats: Vec<(ColumnIndex, Caveat)>,
    /// Columns with values that are left out because of the mode, or because a program's export is assigned.
    #[serde(skip)]
    skipped: Vec<ColumnIndex>,
    /// A column of weights whose unit is not in its name, but in each cell.
    #[serde(skip)]
    bare_weight: Option<ColumnIndex>,
}

#[derive(Clone, Debug, Serialize, JsonSchema)]
#[schemars(rename = "ImportedColumn")]
pub struct AssignedColumn {
    /// As in the header; may be empty.
    pub name: String,
    /// What the column means. The parameter `map` changes it.
    pub field: ColumnField,
    /// Whether the field is only a proposal, which `map` must confirm or change.
    pub is_open: bool,
    /// False if it has no field, or one that the mode does not use.
    pub is_imported: bool,
    /// Its first different values.
    pub samples: Vec<String>,
}

impl PlainTable {
    /// Returns the answer that assigns every column as it is now. It omits weights with units of
    /// their own, because the bare numbers of a later table would otherwise count as grams.
    pub fn map(&self) -> ColumnMap {
        let columns = self.columns.iter().enumerate().filter(|(at, _)| Some(*at) != self.bare_weight);
        ColumnMap(columns.map(|(at, column)| ((at + 1).to_string(), column.field)).collect())
    }

    /// Returns [`Self::map`] without the columns whose field is only a proposal. It also omits attributes with
    /// usual names, so that release 0.9 can read it.
    pub fn settled_map(&self) -> ColumnMap {
        let is_stored = |column: &AssignedColumn| {
            let is_usual = column.field == ColumnField::Attribute && feed_attribute(&key(&column.name)).is_some();
            !column.is_open && !is_usual
        };
        let mut map = self.map();
        map.0.retain(|(position, _)| position.parse::<usize>().is_ok_and(|at| is_stored(&self.columns[at - 1])));
        map
    }

    pub fn allows(&self, mode: TableMode) -> bool {
        mode.is_possible(|field| self.columns.iter().any(|column| column.field == field))
    }

    /// Names the caveats and the imported columns whose unit is not known, also after
    /// the user has assigned them.
    pub(crate) fn report_columns(&self, row: u64, columns: &Columns, problems: &mut Problems) {
        for (at, caveat) in &self.caveats {
            let place = CellPlace { row: row.max(1), line: row.max(1), column: columns.name(*at), value: "" };
            let (code, message) = caveat.problem();
            problems.change(&place, code, message);
        }
        for at in &self.skipped {
            let place = CellPlace { row: row.max(1), line: row.max(1), column: columns.name(*at), value: "" };
            problems.keep(
                &place,
                ProblemCode::ColumnSkipped,
                "the column is not imported with this mode and assignment",
            );
        }
        let stocks = self.columns.iter().filter(|column| column.field == ColumnField::Stock).count();
        for (at, column) in self.columns.iter().enumerate().filter(|(_, column)| column.is_imported) {
            if let Some(value) = unknown_unit(columns, at, column.field, stocks) {
                let place = CellPlace { row: row.max(1), line: row.max(1), column: &column.name, value };
                let message = "the addition to the name is not known: the numbers are not converted";
                problems.keep(&place, ProblemCode::UnknownWord, message);
            }
        }
    }

    pub(crate) fn questions(&self, answers: &ImportAnswers) -> impl Iterator<Item = Question> + use<> {
        let text = match self.mode {
            _ if self.allows(self.mode) => "What do the columns mean?",
            TableMode::Products => "What do the columns mean? Products need a title and a price.",
            TableMode::Changes => "What do the columns mean? Changes need a SKU, and a stock or a price.",
            TableMode::Customers => "What do the columns mean? Customers need an e-mail address or a telephone number.",
            TableMode::Orders => {
                "What do the columns mean? Orders need a number, a date, and a total or items with prices."
            }
            TableMode::Tracking => "What do the columns mean? Parcels need an order number and a tracking number.",
            TableMode::Reviews => "What do the columns mean? Reviews need a product, a rating and a date.",
            TableMode::GiftCards => "What do the columns mean? Gift cards need a code and a balance.",
        };
        let is_open = !self.allows(self.mode) || self.columns.iter().any(|column| column.is_open);
        let map = is_open.then(|| about_map(text, &self.map()));
        let mode = (answers.mode.is_some() || self.is_mode_open).then(|| about_mode(self.mode, self.is_mode_open));
        map.into_iter().chain(mode)
    }
}

/// Returns the unknown addition to the name of a column, unless it is the location of one of `stocks`
/// columns of stock.
fn unknown_unit(columns: &Columns, at: ColumnIndex, field: ColumnField, stocks: usize) -> Option<&str> {
    let is_location = || stock_location(columns.name(at)).is_some_and(|(_, is_certain)| is_certain || stocks > 1);
    field.unknown_addition(columns.key(at)).filter(|_| field != ColumnField::Stock || !is_location())
}

/// Returns the header among the first rows of a table without usual names: the first row that is
/// about as wide as the widest, has no number, and is not the last.
pub fn unknown_header(records: &[Record]) -> Option<&Record> {
    let width = |record: &Record| record.cells.iter().filter(|cell| !cell.trim().is_empty()).count();
    let widest = records.iter().map(width).max()?;
    let last = records.iter().rposition(|record| !record.is_blank())?;
    let is_wide = |record: &Record| width(record) >= 2 && 3 * width(record) >= 2 * widest;
    records[..last].iter().find(|record| is_wide(record) && !record.cells.iter().any(|cell| is_number(cell)))
}

fn is_number(text: &str) -> bool {
    let mut evidence = Evidence::default();
    evidence.add(text.trim());
    evidence.example.is_some()
}

/// Assigns the columns, and replaces `reader` by one for them. Returns `None` for the format of a
/// program, unless the user has assigned columns. `records` are all rows of the file.
///
/// # Errors
/// When the answers do not fit the table, or its rows cannot be read.
pub fn assign(
    (header_row, columns, reader): (u64, &mut Columns, &mut Box<dyn RowReader>),
    records: impl Iterator<Item = Result<Record, FileError>>,
    is_comma_separated: bool,
    answers: &ImportAnswers,
) -> Result<Option<PlainTable>, FileError> {
    let format = reader.properties();
    let mode = format.kind.mode();
    // An export of orders is also a list of their parcels.
    let is_other_use = mode == TableMode::Orders && answers.mode == Some(TableMode::Tracking);
    if format.name != spreadsheet::NAME && answers.map.is_none() && !is_other_use {
        // For release 0.9, these formats have the mode `customers`.
        let former =
            if matches!(mode, TableMode::Reviews | TableMode::GiftCards) { TableMode::Customers } else { mode };
        if answers.mode.is_some_and(|wanted| wanted != mode && wanted != former) {
            let message = format!("a file of the format {} has the mode {}", format.title, mode.name());
            return Err(FileError::BadAssignment(message));
        }
        return Ok(None);
    }
    let given = Assignment::given(columns, answers.map.as_ref())?;
    let (mut plan, mode) = given.complete(columns, answers);
    let has_sale = plan.has(ColumnField::SalePrice);
    let is_new = |at: ColumnIndex| has_later_name(columns, at) || is_regular_price(columns.key(at)) && !has_sale;
    let was_list_of_changes = mode == TableMode::Products && plan.without(&given, is_new).has_only_changes();
    let was_products = plan.without(&given, |at| has_later_name(columns, at)).allows(TableMode::Products);
    let former_price = plan.find(ColumnField::Price).filter(|_| was_products).map(|at| at + 1);
    let of_other_kinds = if mode == TableMode::Customers { given.columns_of_other_kinds(columns) } else { Vec::new() };

    let mut survey = Survey::new(columns, &plan, mode);
    for record in records.take(ROWS_MAX) {
        let record = record?;
        if record.row > header_row && !record.is_blank() && !columns.is_header(&record) {
            survey.add(&Cells { columns: &*columns, record: &record }, &mut plan);
        }
    }
    // Where commas separate cells, or other numbers have no decimals, `2,000` is two thousand.
    if (is_comma_separated || survey.has_bare_stock) && !survey.has_stock_with_point {
        survey.stock = Evidence::default();
    }

    if let Some(unit) = plan.bare_unit.filter(|_| survey.has_sales_unit) {
        (plan.fields[unit - 1], plan.fields[unit]) = (None, None);
    }
    let bare_weight = survey.bare_weight.and_then(|(at, has_any)| has_any.then_some(at));
    if let Some(at) = bare_weight {
        plan.fields[at] = Some(ColumnField::WeightG);
    }
    let caveats: Vec<_> = survey.caveats.iter().filter(|(_, applies)| *applies).map(|(found, _)| *found).collect();
    for (at, _) in &caveats {
        plan.is_open[*at] |= plan.fields[*at].is_none();
    }

    let is_possible = plan.allows(mode);
    if is_possible && mode == TableMode::Tracking {
        plan.add_carrier(&survey.samples);
    }
    let fields: Vec<ColumnField> = plan.fields.iter().map(|field| field.unwrap_or(ColumnField::Ignore)).collect();
    let is_imported = |at: ColumnIndex| is_possible && mode.imports(fields[at]);
    let is_skipped = |at: &ColumnIndex| {
        let is_of_format = format.name != spreadsheet::NAME && !is_other_use && columns.is_used(*at);
        let is_of_products = OF_CATALOGUES.contains(&fields[*at])
            || fields[*at] == ColumnField::Status
            || is_sale_price(columns.key(*at))
            || is_regular_price(columns.key(*at))
            || plan.postponed.contains(at);
        !is_imported(*at)
            && !survey.samples[*at].is_empty()
            && (is_of_format || mode == TableMode::Changes && is_of_products || of_other_kinds.contains(at))
    };
    let skipped = (0..columns.len()).filter(is_skipped).collect();
    columns.take_only(is_imported);
    let columns = &*columns;
    *reader = if mode.is_about_goods() {
        spreadsheet::reader(columns, &fields, mode, survey.has_bare_stock)
    } else {
        let imported = fields.iter().copied().enumerate().filter(|(at, _)| is_imported(*at));
        record_tables::reader(columns, FieldColumns(imported.collect()), mode, None)
    };
    // A whole code is money, and a preview may be logged.
    if let Some(at) = plan.find(ColumnField::CardCode) {
        survey.samples[at].iter_mut().for_each(|code| *code = format!("…{}", GiftCard::ending_of(code)));
    }
    let column = |(at, samples): (ColumnIndex, Vec<String>)| AssignedColumn {
        name: shorten(columns.name(at), SAMPLE_CHARS_MAX),
        field: fields[at],
        is_open: plan.is_open[at],
        is_imported: is_imported(at),
        samples,
    };
    let has_cents = [ColumnField::Price, ColumnField::Total, ColumnField::Balance]
        .into_iter()
        .filter_map(|field| plan.find(field))
        .any(|at| is_in_cents(columns.key(at)));
    Ok(Some(PlainTable {
        mode,
        is_remembered: false,
        columns: survey.samples.into_iter().enumerate().map(column).collect(),
        header: columns.hash,
        was_list_of_changes,
        former_price,
        was_customers: plan.was_customers,
        hints: NumberHints { stock: survey.stock, has_cents },
        is_doubtful: plan.is_doubtful,
        is_mode_open: plan.is_mode_open,
        caveats,
        bare_weight,
        skipped,
    }))
}

/// The fields of the columns so far.
#[derive(Clone)]
struct Assignment {
    fields: Vec<Option<ColumnField>>,
    is_open: Vec<bool>,
    /// Columns that could have the field of another one, each with that other column.
    rivals: Vec<(ColumnIndex, ColumnIndex)>,
    /// A column that is the key of products only if its rows have the same name.
    model: Option<ColumnIndex>,
    /// A column that has the unit of the weight before it, unless it has that in which goods are sold.
    bare_unit: Option<ColumnIndex>,
    /// Prices and stock that a list of changes reads only if they are assigned.
    postponed: Vec<ColumnIndex>,
    is_doubtful: bool,
    is_mode_open: bool,
    was_customers: bool,
}

impl Assignment {
    fn given(columns: &Columns, map: Option<&ColumnMap>) -> Result<Self, FileError> {
        let count = columns.len();
        let mut plan = Self {
            fields: vec![None; count],
            is_open: vec![false; count],
            rivals: Vec::new(),
            model: None,
            bare_unit: None,
            postponed: Vec::new(),
            is_doubtful: false,
            is_mode_open: false,
            was_customers: false,
        };
        for (name, field) in map.into_iter().flat_map(|map| &map.0) {
            let wrong = |cause: &str| FileError::BadAssignment(format!("{} {cause}", shorten(name, SAMPLE_CHARS_MAX)));
            let (position, wanted) = (name.parse::<usize>().ok().filter(|at| (1..=count).contains(at)), key(name));
            let mut named = (0..count).filter(|at| columns.key(*at) == wanted);
            let at = match (position, named.next(), named.next()) {
                (Some(position), ..) => position - 1,
                (None, Some(at), None) => at,
                (None, Some(_), Some(_)) => {
                    return Err(wrong("is the name of several columns: use a position, from 1"));
                }
                (None, None, _) => return Err(wrong("is not a column of the table")),
            };
            if plan.fields[at].is_some() {
                return Err(wrong("is assigned twice"));
            }
            let has_location = |at: ColumnIndex| stock_location(columns.name(at)).is_some();
            let is_further_stock = |other| *field == ColumnField::Stock && has_location(at) && has_location(other);
            if plan.find(*field).is_some_and(|other| !is_further_stock(other)) {
                return Err(wrong("has the same field as another column"));
            }
            plan.fields[at] = Some(*field);
        }
        Ok(plan)
    }

    /// Returns the column because of which no other one can have this field.
    fn find(&self, wanted: ColumnField) -> Option<ColumnIndex> {
        self.fields.iter().position(|field| field.is_some_and(|field| field.excludes(wanted)))
    }

    fn has(&self, field: ColumnField) -> bool {
        self.find(field).is_some()
    }

    fn allows(&self, mode: TableMode) -> bool {
        mode.is_possible(|field| self.has(field))
    }

    fn has_only_changes(&self) -> bool {
        self.allows(TableMode::Changes) && !self.allows(TableMode::Products)
    }

    /// Returns the assignment without the columns that `is_dropped` accepts, unless they are `given`.
    fn without(&self, given: &Self, is_dropped: impl Fn(ColumnIndex) -> bool) -> Self {
        let kept = |at: ColumnIndex| given.fields[at].or(self.fields[at].filter(|_| !is_dropped(at)));
        Self { fields: (0..self.fields.len()).map(kept).collect(), ..self.clone() }
    }

    /// Returns the assignment with the other columns, and the wanted mode or the most likely one.
    fn complete(&self, columns: &Columns, answers: &ImportAnswers) -> (Self, TableMode) {
        let own_fields = [(ColumnField::Rating, TableMode::Reviews), (ColumnField::Balance, TableMode::GiftCards)];
        let implied = own_fields.into_iter().find(|(field, _)| self.has(*field)).map(|(_, mode)| mode);
        if let Some(mode) = answers.mode.or(implied) {
            return (self.proposed(columns, mode), mode);
        }

        let (plan, mode) = self.most_likely(columns, answers);
        if answers.map.is_some() {
            // A program that assigns the columns of its list of changes does not expect that others are read.
            let former = plan.without(self, |at| has_later_name(columns, at));
            let is_list = mode == TableMode::Products && former.has_only_changes();
            return if is_list { (self.named(columns, TableMode::Changes), TableMode::Changes) } else { (plan, mode) };
        }

        let is_certain = mode != TableMode::Customers && plan.allows(mode);
        let Some(other) = self.other_contents(columns).filter(|_| !is_certain) else { return (plan, mode) };

        // A customer can have a code and a balance too.
        let proposed = self.proposed(columns, other);
        let code = proposed.find(ColumnField::CardCode);
        let was_customers = plan.was_customers && code.is_some_and(|at| !record_columns::is_card_code(columns.key(at)));
        (Self { is_mode_open: true, was_customers, ..proposed }, other)
    }

    /// Returns the columns by which a table of customers could be one of gift cards, orders or parcels.
    fn columns_of_other_kinds(&self, columns: &Columns) -> Vec<ColumnIndex> {
        let may_have_cards = self.other_contents(columns) == Some(TableMode::GiftCards);
        let balance = self.named(columns, TableMode::GiftCards).find(ColumnField::Balance).filter(|_| may_have_cards);

        let orders = self.proposed(columns, TableMode::Orders);
        let item = orders.find(ColumnField::Title).or(orders.find(ColumnField::Sku));
        let item = item.filter(|_| orders.has(ColumnField::Quantity));
        [balance, item, orders.find(ColumnField::TrackingNo)].into_iter().flatten().collect()
    }

    /// Returns the mode for reviews or for gift cards, if some columns are theirs. Both have e-mail addresses too.
    fn other_contents(&self, columns: &Columns) -> Option<TableMode> {
        let reviews = self.named(columns, TableMode::Reviews);
        let has_product =
            [ColumnField::Product, ColumnField::Sku, ColumnField::Title].into_iter().any(|field| reviews.has(field));
        let has_text = reviews.has(ColumnField::Review) && reviews.has(ColumnField::Date);
        if reviews.has(ColumnField::Rating) && (has_product || has_text) {
            return Some(TableMode::Reviews);
        }

        let cards = self.named(columns, TableMode::GiftCards);
        let customers = self.named(columns, TableMode::Customers);
        let code = cards.find(ColumnField::CardCode)?;
        let is_card = cards.has(ColumnField::Balance) || record_columns::is_card_code(columns.key(code));
        let is_person = OF_PEOPLE.into_iter().any(|field| customers.has(field));
        (is_card && !is_person).then_some(TableMode::GiftCards)
    }

    fn most_likely(&self, columns: &Columns, answers: &ImportAnswers) -> (Self, TableMode) {
        let modes =
            [TableMode::Orders, TableMode::Tracking, TableMode::Products, TableMode::Changes, TableMode::Customers];
        let mut named = modes.map(|mode| (self.named(columns, mode), mode));
        let [(orders, _), (parcels, _), (products, _), _, (customers, _)] = &mut named;
        // `Order` can be a position in a list, and `Date` the day on which a product was added.
        let fits_both = orders
            .find(ColumnField::OrderNo)
            .is_some_and(|at| self.fields[at].is_none() && record_columns::is_uncertain_number(columns.key(at)))
            && products.allows(TableMode::Products)
            && orders.has(ColumnField::Date)
            && !OF_ORDERS.into_iter().any(|field| orders.has(field));
        let has_stock = products.has(ColumnField::Stock) && !orders.has(ColumnField::Quantity);
        if fits_both && (has_stock || OF_CATALOGUES.into_iter().any(|field| products.has(field))) {
            return (Self { is_mode_open: answers.map.is_none(), ..products.clone() }, TableMode::Products);
        }

        // A catalogue with unusual names can have the addresses of suppliers.
        customers.is_mode_open =
            answers.map.is_none() && self.proposed(columns, TableMode::Products).has(ColumnField::Price);
        customers.is_mode_open |=
            answers.map.is_none() && orders.has(ColumnField::Total) && orders.has(ColumnField::PaymentMethod);
        customers.was_customers = !customers.is_mode_open;
        // Orders and parcels whose number has an unusual name have the addresses of their buyers.
        let has_items =
            (orders.has(ColumnField::Title) || orders.has(ColumnField::Sku)) && orders.has(ColumnField::Quantity);
        customers.is_mode_open |= answers.map.is_none() && (has_items || orders.has(ColumnField::TrackingNo));
        // The files of carriers have dates and amounts too.
        orders.is_mode_open = answers.map.is_none()
            && parcels.allows(TableMode::Tracking)
            && !orders.has(ColumnField::Title)
            && !orders.has(ColumnField::Sku);
        // Orders that lack a column must not become products, stock or customers.
        let is_about_orders = orders.find(ColumnField::OrderNo).is_some_and(|at| {
            let signs = [
                ColumnField::Date,
                ColumnField::Email,
                ColumnField::Total,
                ColumnField::Carrier,
                ColumnField::TrackingNo,
            ];
            !record_columns::is_uncertain_number(columns.key(at)) || signs.into_iter().any(|field| orders.has(field))
        });
        let count = if is_about_orders { 2 } else { modes.len() };
        let proposed = modes.into_iter().take(count).map(|mode| (self.proposed(columns, mode), mode));
        let found = named.into_iter().take(count).chain(proposed).find(|(plan, mode)| plan.allows(*mode));
        let mode = if is_about_orders { TableMode::Orders } else { TableMode::Products };
        found.unwrap_or_else(|| (self.proposed(columns, mode), mode))
    }

    /// Returns the assignment with the columns that have a usual name in this mode.
    fn named(&self, columns: &Columns, mode: TableMode) -> Self {
        let mut plan = self.clone();
        if mode.is_about_goods() {
            plan.add_named(columns);
            if mode == TableMode::Changes {
                plan.postpone_later_names(columns, self);
            }
            plan.add_regular_price(columns, self.has(ColumnField::Price), mode);
            if mode == TableMode::Products {
                plan.add_sale(columns);
                plan.add_weight_with_unit(columns);
            }
            return plan;
        }
        for (at, field) in record_columns::named(columns, mode).into_iter().filter(|(at, _)| self.fields[*at].is_none())
        {
            match plan.find(field) {
                None => plan.fields[at] = Some(field),
                Some(chosen) if self.fields[chosen].is_some() => {}
                Some(chosen) if field == ColumnField::Total || columns.key(at) == columns.key(chosen) => {
                    (plan.is_open[at], plan.is_open[chosen], plan.is_doubtful) = (true, true, true);
                }
                Some(_) => {}
            }
        }
        // Beside items without a price, a total is more likely that of the row.
        let has_bare_items = (plan.has(ColumnField::Title) || plan.has(ColumnField::Sku))
            && !plan.has(ColumnField::Price)
            && !plan.has(ColumnField::LineTotal);
        if let Some(at) = plan.find(ColumnField::Total).filter(|at| has_bare_items && self.fields[*at].is_none()) {
            (plan.fields[at], plan.is_open[at], plan.is_doubtful) = (Some(ColumnField::LineTotal), true, true);
        }
        plan
    }

    /// Returns the assignment with the usual names and, if they are not enough, with proposals.
    fn proposed(&self, columns: &Columns, mode: TableMode) -> Self {
        let mut plan = self.named(columns, mode);
        if !plan.allows(mode) {
            plan.add_suggested(columns, mode);
            if mode == TableMode::Products {
                plan.add_sale(columns);
            }
        }
        plan
    }

    fn add_named(&mut self, columns: &Columns) {
        let is_given: Vec<bool> = self.fields.iter().map(Option::is_some).collect();
        let named = |at: ColumnIndex| ColumnField::named(columns.key(at)).map(|(field, rank)| (field, rank, at));
        let mut candidates: Vec<_> = (0..columns.len()).filter(|at| !is_given[*at]).filter_map(named).collect();
        candidates.sort_by_key(|&(_, rank, at)| (is_purchase(columns.key(at)), rank, at));
        for (mut field, _, at) in candidates {
            let name = columns.key(at);
            // The German and the Italian word mean both.
            if matches!(name, "lager" | "magazzino") && self.find(ColumnField::Stock).is_some() {
                field = ColumnField::Location;
            }
            let is_for_buyers = field != ColumnField::Price || !is_purchase(name);
            match self.find(field) {
                None if is_for_buyers => {
                    self.fields[at] = Some(field);
                    if MODELS.contains(&name) {
                        self.model = Some(at);
                    }
                }
                None => (self.is_open[at], self.is_doubtful) = (true, true),
                Some(chosen) if is_given[chosen] || !is_for_buyers => {}
                Some(chosen) => {
                    let other = columns.key(chosen);
                    let differ = currency_in(name).zip(currency_in(other)).is_some_and(|(one, other)| one != other);
                    if matches!(field, ColumnField::Price | ColumnField::Stock) && !differ {
                        self.rivals.push((at, chosen));
                    } else if matches!(field, ColumnField::Sku | ColumnField::Title) && name == other {
                        (self.is_open[at], self.is_open[chosen]) = (true, true);
                    }
                }
            }
        }
        self.add_locations(columns);
        self.doubt_additions(columns, &is_given);
    }

    /// Leaves out the prices and the stock that release 0.9 does not read, if the list has others. A program
    /// that sends it must not begin to change them.
    fn postpone_later_names(&mut self, columns: &Columns, given: &Self) {
        let former = self.without(given, |at| has_later_name(columns, at));
        if !former.allows(TableMode::Changes) {
            return;
        }

        for at in 0..columns.len() {
            if former.fields[at].is_none() && matches!(self.fields[at], Some(ColumnField::Price | ColumnField::Stock)) {
                self.fields[at] = None;
                self.postponed.push(at);
            }
        }
    }

    /// Returns the first column without a field whose name `is_wanted` accepts.
    fn free(&self, columns: &Columns, is_wanted: impl Fn(&str) -> bool) -> Option<ColumnIndex> {
        (0..columns.len()).find(|at| self.fields[*at].is_none() && is_wanted(columns.key(*at)))
    }

    /// Assigns a column such as `Regular price`. A `Price` beside it is what buyers pay today.
    fn add_regular_price(&mut self, columns: &Columns, is_price_given: bool, mode: TableMode) {
        let Some(regular) = self.free(columns, is_regular_price).filter(|_| !is_price_given) else { return };
        // Programs send such lists for their other columns, and must not begin to change prices by this one.
        if mode == TableMode::Changes && self.allows(mode) {
            return;
        }

        let has_sale = self.has(ColumnField::SalePrice) || self.free(columns, is_sale_price).is_some();
        match self.find(ColumnField::Price) {
            None => self.fields[regular] = Some(ColumnField::Price),
            Some(present) if has_sale && mode == TableMode::Products => self.fields.swap(regular, present),
            Some(present) => self.rivals.push((regular, present)),
        }
    }

    /// Assigns a sale price and its days. Without another price, its name can mean the usual one.
    fn add_sale(&mut self, columns: &Columns) {
        let given = self.find(ColumnField::SalePrice);
        let Some(sale) = given.or_else(|| self.free(columns, is_sale_price)) else { return };
        let Some(price) = self.find(ColumnField::Price).or_else(|| self.free(columns, is_usual_price)) else { return };
        self.fields[price] = Some(ColumnField::Price);
        let is_limit = |at: ColumnIndex| at != sale && self.fields[at].is_none() && is_about_sale(columns.key(at));
        // A column such as `Sale period` may say that the price does not apply now.
        let has_unread_limit = (0..columns.len()).any(|at| is_limit(at) && sale_day(columns.key(at)).is_none());
        if given.is_none() && (has_unread_limit || is_in_cents(columns.key(price))) {
            self.is_open[sale] = true;
            return;
        }
        self.fields[sale] = Some(ColumnField::SalePrice);
        for field in [ColumnField::SaleFrom, ColumnField::SaleUntil] {
            let is_day = |key: &str| sale_day(key) == Some(field);
            let certain = self.free(columns, |key| is_day(key) && is_about_sale(key));
            if let Some(at) = certain.or_else(|| self.free(columns, is_day)).filter(|_| !self.has(field)) {
                (self.fields[at], self.is_open[at]) = (Some(field), certain.is_none());
            }
        }
    }

    /// Assigns a column of weights whose unit is in another column.
    fn add_weight_with_unit(&mut self, columns: &Columns) {
        let bare = self.free(columns, |key| WEIGHTS.contains(&key));
        let Some(weight) = bare.filter(|_| !self.has(ColumnField::WeightG)) else { return };
        let next = Some(weight + 1).filter(|at| UNITS.contains(&columns.key(*at)) && self.fields[*at].is_none());
        let named =
            self.find(ColumnField::WeightUnit).or_else(|| self.free(columns, |key| WEIGHT_UNITS.contains(&key)));
        self.bare_unit = next.filter(|_| named.is_none());
        if let Some(unit) = named.or(next) {
            (self.fields[weight], self.fields[unit]) = (Some(ColumnField::WeightG), Some(ColumnField::WeightUnit));
        }
    }

    /// Asks about prices, stock and weights that have an unknown unit, or are left out because of an addition.
    fn doubt_additions(&mut self, columns: &Columns, is_given: &[bool]) {
        let stocks = self.fields.iter().filter(|field| **field == Some(ColumnField::Stock)).count();
        for at in (0..columns.len()).filter(|at| !is_given[*at]) {
            let is_open = match self.fields[at] {
                Some(field) => unknown_unit(columns, at, field, stocks).is_some(),
                None => ColumnField::before_addition(columns.key(at)).is_some_and(|field| !self.has(field)),
            };
            self.is_open[at] |= is_open;
            // Most additions are remarks, with which release 0.7 read the table rightly.
            self.is_doubtful |=
                is_open && split_addition(columns.key(at)).is_some_and(|(_, addition)| is_scaled(addition));
        }
    }

    /// Assigns the columns with the stock of one location, unless another one has the stock.
    fn add_locations(&mut self, columns: &Columns) {
        let free = (0..columns.len()).filter(|at| self.fields[*at].is_none());
        let found: Vec<_> = free.filter_map(|at| Some((at, stock_location(columns.name(at))?.1))).collect();
        let is_likely = found.len() > 1 || found.iter().any(|(_, is_certain)| *is_certain);
        if is_likely && self.find(ColumnField::Stock).is_none() {
            for (at, is_certain) in found {
                (self.fields[at], self.is_open[at]) = (Some(ColumnField::Stock), !is_certain);
            }
        }
    }

    /// Proposes a column whose cells name carriers, unless another one has the carrier.
    fn add_carrier(&mut self, samples: &[Vec<String>]) {
        let carriers = |at: &ColumnIndex| samples[*at].iter().filter(|cell| record_columns::is_carrier(cell)).count();
        let free = (0..samples.len()).rev().filter(|at| self.fields[*at].is_none() && carriers(at) > 0);
        if let Some(at) = free.max_by_key(carriers).filter(|_| !self.has(ColumnField::Carrier)) {
            (self.fields[at], self.is_open[at], self.is_doubtful) = (Some(ColumnField::Carrier), true, true);
        }
    }

    fn add_suggested(&mut self, columns: &Columns, mode: TableMode) {
        for at in 0..columns.len() {
            let key = columns.key(at);
            let suggested = match mode.is_about_goods() {
                true => ColumnField::suggested(key).filter(|_| ColumnField::named(key).is_none()),
                false => record_columns::suggested(key, mode),
            };
            if let Some(field) = suggested
                && self.fields[at].is_none()
                && self.find(field).is_none()
            {
                (self.fields[at], self.is_open[at]) = (Some(field), true);
                self.is_doubtful = true;
            }
        }
    }
}

/// What the cells say about their columns.
#[derive(Default)]
struct Survey {
    rows: usize,
    samples: Vec<Vec<String>>,
    stock: Evidence,
    has_bare_stock: bool,
    has_stock_with_point: bool,
    /// Hash of the name of each model, by the hash of the model.
    titles: HashMap<u64, u64>,
    /// A column of weights without a unit in its name, and whether it has any. `None` once a cell
    /// has no unit either.
    bare_weight: Option<(ColumnIndex, bool)>,
    /// Whether a cell of [`Assignment::bare_unit`] counts pieces, or is a quantity.
    has_sales_unit: bool,
    /// Columns that can be a caveat, each with whether a cell makes it one.
    caveats: Vec<((ColumnIndex, Caveat), bool)>,
}

impl Survey {
    fn new(columns: &Columns, plan: &Assignment, mode: TableMode) -> Self {
        let mut survey = Self { samples: vec![Vec::new(); columns.len()], ..Self::default() };
        if mode == TableMode::Products {
            let is_bare = |key: &str| WEIGHTS.contains(&key);
            let weight = plan.find(ColumnField::WeightG).or_else(|| plan.free(columns, is_bare));
            let is_in_grams = |at: ColumnIndex| matches!(plan.fields[at], None | Some(ColumnField::WeightG));
            survey.bare_weight =
                weight.filter(|at| is_bare(columns.key(*at)) && is_in_grams(*at)).map(|at| (at, false));
        }
        let ignored = (0..columns.len())
            .filter(|at| plan.fields[*at].is_none_or(|field| !mode.imports(field)) || plan.bare_unit == Some(*at));
        let caveat = |at| Some(((at, Caveat::of(columns.key(at), mode, |field| plan.has(field))?), false));
        survey.caveats = ignored.clone().filter_map(caveat).collect();
        if mode == TableMode::Products && !plan.has(ColumnField::Product) {
            // WooCommerce has the type in one of its first columns.
            survey.caveats.extend(ignored.take(2).map(|at| ((at, Caveat::Variation), false)));
        }
        survey
    }

    fn add(&mut self, cells: &Cells<'_>, plan: &mut Assignment) {
        self.rows += 1;
        if self.rows <= SAMPLE_ROWS {
            for (at, samples) in self.samples.iter_mut().enumerate().filter(|(_, samples)| samples.len() < SAMPLES) {
                let sample = shorten(cells.text(Some(at)), SAMPLE_CHARS_MAX);
                if !sample.is_empty() && !samples.contains(&sample) {
                    samples.push(sample);
                }
            }
        }
        for at in (0..plan.fields.len()).filter(|at| plan.fields[*at] == Some(ColumnField::Stock)) {
            let stock = without_pieces(cells.text(Some(at)));
            self.stock.add(stock);
            self.has_bare_stock |= !stock.is_empty() && stock.bytes().all(|byte| byte.is_ascii_digit());
            self.has_stock_with_point |= stock.contains('.');
        }
        if let Some((at, _)) = self.bare_weight.filter(|(at, _)| !cells.text(Some(*at)).is_empty()) {
            let unit = cells.text(Some(at)).trim_matches(|letter: char| !letter.is_alphabetic());
            self.bare_weight = is_weight_unit(&unit.to_lowercase()).then_some((at, true));
        }
        let unit = cells.text(plan.bare_unit).trim_end_matches('.').to_lowercase();
        self.has_sales_unit |= PIECES.contains(&unit.as_str()) || unit.starts_with(|sign: char| sign.is_ascii_digit());
        for ((at, caveat), applies) in &mut self.caveats {
            *applies |= caveat.applies(cells.text(Some(*at)));
        }
        // A second column is no alternative if it has the same numbers, or only words.
        for &(rival, chosen) in &plan.rivals {
            let text = cells.text(Some(rival));
            if !plan.is_open[rival] && text != cells.text(Some(chosen)) && is_number(text) {
                (plan.is_open[rival], plan.is_open[chosen]) = (true, true);
                plan.is_doubtful |= NEW.iter().any(|word| cells.columns.key(rival).starts_with(word));
            }
        }
        let (model, title) = (cells.text(plan.model), cells.text(plan.find(ColumnField::Title)));
        if let Some(at) = plan.model.filter(|_| !model.is_empty() && !title.is_empty()) {
            let options = (0..plan.fields.len()).filter(|at| plan.fields[*at] == Some(ColumnField::Option));
            let stem = xxh3_64(title_stem(title, options.map(|at| cells.text(Some(at)))).as_bytes());
            if *self.titles.entry(xxh3_64(model.as_bytes())).or_insert(stem) != stem {
                (plan.fields[at], plan.model) = (None, None);
            }
        }
    }
}
