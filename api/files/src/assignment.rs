//! Decides what the columns of a plain table mean: by the user's answer, by their names, and by
//! their cells. What remains uncertain is a proposal, and the import waits for the user.

use std::collections::HashMap;

use serde::Serialize;
use xxhash_rust::xxh3::{xxh3_64, xxh3_128};

use crate::{
    amount::Evidence,
    delimited::Record,
    error::FileError,
    fields::{ColumnField, ColumnMap, MODELS, TableMode, currency_in, is_in_cents, is_purchase, title_stem},
    formats::{ImportKind, RowReader, spreadsheet},
    problem::shorten,
    question::{ImportAnswers, NumberHints, Question, about_map, about_mode},
    table::{Cells, ColumnIndex, Columns, key},
};

/// Number of sample values of a column.
const SAMPLES: usize = 3;
/// Maximum number of characters of a sample, and of the name of a column in a message.
const SAMPLE_CHARS_MAX: usize = 60;
/// Number of rows in which samples are searched.
const SAMPLE_ROWS: usize = 1_000;
/// Maximum number of rows that are compared. A file with more is refused later.
const ROWS_MAX: usize = 2_000_000;
/// Beginnings of the names of columns that replace another one, such as `New stock`.
const NEW: [&str; 5] = ["new ", "neuer ", "nouveau ", "nuevo ", "新"];

/// How a plain table is read.
#[derive(Clone, Debug, Serialize)]
pub struct PlainTable {
    pub mode: TableMode,
    /// Whether the fields are those of an earlier import with the same header.
    pub is_remembered: bool,
    pub columns: Vec<AssignedColumn>,
    /// Hash of the names of all columns, in their order.
    #[serde(skip)]
    pub header: u128,
    #[serde(skip)]
    pub(crate) hints: NumberHints,
    /// Whether a proposal is a guess, or probably wrong.
    #[serde(skip)]
    pub(crate) is_doubtful: bool,
}

#[derive(Clone, Debug, Serialize)]
pub struct AssignedColumn {
    pub name: String,
    pub field: ColumnField,
    /// Whether the field is only a proposal.
    pub is_open: bool,
    pub is_imported: bool,
    pub samples: Vec<String>,
}

impl PlainTable {
    /// Returns the answer that assigns every column as it is now.
    pub fn map(&self) -> ColumnMap {
        ColumnMap(self.columns.iter().zip(1_usize..).map(|(column, at)| (at.to_string(), column.field)).collect())
    }

    pub fn allows(&self, mode: TableMode) -> bool {
        mode.is_possible(|field| self.columns.iter().any(|column| column.field == field))
    }

    pub(crate) fn questions(&self, answers: &ImportAnswers) -> impl Iterator<Item = Question> + use<> {
        let text = match self.mode {
            _ if self.allows(self.mode) => "What do the columns mean?",
            TableMode::Products => "What do the columns mean? Products need a title and a price.",
            TableMode::Changes => "What do the columns mean? Changes need a SKU, and a stock or a price.",
        };
        let is_open = !self.allows(self.mode) || self.columns.iter().any(|column| column.is_open);
        let map = is_open.then(|| about_map(text, &self.map()));
        map.into_iter().chain(answers.mode.map(|mode| about_mode(mode, false)))
    }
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
    if format.name != spreadsheet::NAME && answers.map.is_none() {
        let mode = if format.kind == ImportKind::Products { TableMode::Products } else { TableMode::Changes };
        if answers.mode.is_some_and(|wanted| wanted != mode) {
            let message = format!("a file of the format {} has the mode {}", format.title, mode.name());
            return Err(FileError::BadAssignment(message));
        }
        return Ok(None);
    }
    let mut plan = Assignment::given(columns, answers.map.as_ref())?;
    plan.add_named(columns);
    if plan.mode(answers).is_none() {
        plan.add_suggested(columns);
    }
    let mut survey = Survey { samples: vec![Vec::new(); columns.len()], ..Survey::default() };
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

    let possible = plan.mode(answers);
    let mode = possible.or(answers.mode).unwrap_or(TableMode::Products);
    let fields: Vec<ColumnField> = plan.fields.iter().map(|field| field.unwrap_or(ColumnField::Ignore)).collect();
    let is_imported = |at: ColumnIndex| possible.is_some() && mode.imports(fields[at]);
    columns.take_only(is_imported);
    let columns = &*columns;
    *reader = spreadsheet::reader(columns, &fields, mode, survey.has_bare_stock);
    let keys: Vec<&str> = (0..columns.len()).map(|at| columns.key(at)).collect();
    let column = |(at, samples): (ColumnIndex, Vec<String>)| AssignedColumn {
        name: shorten(columns.name(at), SAMPLE_CHARS_MAX),
        field: fields[at],
        is_open: plan.is_open[at],
        is_imported: is_imported(at),
        samples,
    };
    let has_cents = plan.find(ColumnField::Price).is_some_and(|at| is_in_cents(keys[at]));
    Ok(Some(PlainTable {
        mode,
        is_remembered: false,
        columns: survey.samples.into_iter().enumerate().map(column).collect(),
        header: xxh3_128(keys.join("\n").as_bytes()),
        hints: NumberHints { stock: survey.stock, has_cents },
        is_doubtful: plan.is_doubtful,
    }))
}

/// The fields of the columns so far.
struct Assignment {
    fields: Vec<Option<ColumnField>>,
    is_open: Vec<bool>,
    /// Columns that could have the field of another one, each with that other column.
    rivals: Vec<(ColumnIndex, ColumnIndex)>,
    /// A column that is the key of products only if its rows have the same name.
    model: Option<ColumnIndex>,
    is_doubtful: bool,
}

impl Assignment {
    fn given(columns: &Columns, map: Option<&ColumnMap>) -> Result<Self, FileError> {
        let count = columns.len();
        let mut plan = Self {
            fields: vec![None; count],
            is_open: vec![false; count],
            rivals: Vec::new(),
            model: None,
            is_doubtful: false,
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
            if plan.find(*field).is_some() {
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

    /// Returns the wanted mode, or the more likely one. `None` if it lacks a field.
    fn mode(&self, answers: &ImportAnswers) -> Option<TableMode> {
        let mut modes = [TableMode::Products, TableMode::Changes].into_iter();
        modes.find(|mode| {
            answers.mode.is_none_or(|wanted| wanted == *mode) && mode.is_possible(|field| self.find(field).is_some())
        })
    }

    fn add_named(&mut self, columns: &Columns) {
        let is_given: Vec<bool> = self.fields.iter().map(Option::is_some).collect();
        let named = |at: ColumnIndex| ColumnField::named(columns.key(at)).map(|(field, rank)| (field, rank, at));
        let mut candidates: Vec<_> = (0..columns.len()).filter(|at| !is_given[*at]).filter_map(named).collect();
        candidates.sort_by_key(|&(_, rank, at)| (is_purchase(columns.key(at)), rank, at));
        for (mut field, _, at) in candidates {
            let name = columns.key(at);
            // The German word means both.
            if name == "lager" && self.find(ColumnField::Stock).is_some() {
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
    }

    fn add_suggested(&mut self, columns: &Columns) {
        for at in 0..columns.len() {
            let is_free = self.fields[at].is_none() && ColumnField::named(columns.key(at)).is_none();
            if let Some(field) = ColumnField::suggested(columns.key(at))
                && is_free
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
}

impl Survey {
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
        let stock = cells.text(plan.find(ColumnField::Stock));
        self.stock.add(stock);
        self.has_bare_stock |= !stock.is_empty() && stock.bytes().all(|byte| byte.is_ascii_digit());
        self.has_stock_with_point |= stock.contains('.');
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
