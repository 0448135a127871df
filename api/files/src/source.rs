//! Reads a file: bytes to text, text to rows, rows to the contents of a catalogue.
//!
//! The file is read from its beginning for each step, instead of being kept in memory: once for the
//! encoding, once for each possible delimiter up to the header row, once to see what its numbers
//! look like, and once for the contents.

use std::{
    collections::{BTreeMap, BTreeSet},
    io::{self, Read},
};

use agora_domain::Currency;

use crate::{
    OpenFile,
    amount::{DecimalMark, Evidence},
    assignment::{PlainTable, assign, unknown_header},
    catalogue::Catalogue,
    container::{Container, START_BYTES, refuse_other_texts},
    delimited::{Delimited, ROWS_MAX, Record},
    encoding::{Decoded, TextEncoding, detect},
    error::FileError,
    escape::shorten,
    fields::{ColumnField, TableMode},
    formats::{
        self, ImportKind, Properties, Recognise, RowReader, prestashop, prestashop_combinations, record_tables,
        woocommerce_languages,
    },
    further_columns::FurtherColumns,
    further_headers::FurtherHeaders,
    joined_sheets::JoinedSheets,
    json_lines::JsonLines,
    moments::DateEvidence,
    paired_tables::{PAIRED_COLUMNS_MAX, TablePlace},
    problem::{ProblemCode, Problems, Severity},
    question::{ImportAnswers, Question, about_compare_at, about_dates, about_encoding, about_markets, about_numbers},
    shelf::{Shelf, Terms},
    table::{CellPlace, Cells, ColumnIndex, Columns},
    workbook::{NO_RESULT, NUMBER_MARK, with_marks},
    xml::FeedEntries,
};

/// Maximum number of rows above the header.
pub const HEADER_ROWS_MAX: usize = 50;
/// Maximum number of rows, and of tracking numbers, in a file that is not about goods.
const RECORD_ROWS_MAX: u64 = 200_000;
/// Characters that separate cells, in order of preference.
pub const DELIMITERS: [u8; 4] = *b",;\t|";
/// Maximum number of characters of the file that an error repeats.
const START_CHARS_SHOWN: usize = 60;
/// What spreadsheets show for a formula that failed: in English, then in German, French and Spanish.
const CELL_ERRORS: [&str; 20] = [
    "#N/A",
    "#REF!",
    "#VALUE!",
    "#DIV/0!",
    "#NAME?",
    "#NUM!",
    "#NULL!",
    "#SPILL!",
    "#CALC!",
    "#ERROR!",
    "#NV",
    "#BEZUG!",
    "#WERT!",
    "#ZAHL!",
    "#VALEUR!",
    "#NOM?",
    "#N/D",
    "#¡REF!",
    "#¡VALOR!",
    NO_RESULT,
];

/// A file that was read completely.
#[derive(Debug)]
pub struct ReadFile {
    pub kind: ImportKind,
    /// Name of the format for programs, such as `shopify_products`.
    pub format: &'static str,
    /// Name of the format for people.
    pub format_title: &'static str,
    pub encoding: TextEncoding,
    /// `None` for XML, NDJSON and workbooks.
    pub delimiter: Option<char>,
    /// Row with the names of the columns. `None` for XML and NDJSON.
    pub header_row: Option<u64>,
    /// Number of rows with contents below the header.
    pub rows: u64,
    /// Columns that are not imported.
    pub ignored_columns: Vec<String>,
    /// `None` for the format of a program.
    pub table: Option<PlainTable>,
    pub terms: Terms,
    pub questions: Vec<Question>,
    pub catalogue: Catalogue,
    pub problems: Problems,
}

type Records<'a> = Box<dyn Iterator<Item = Result<Record, FileError>> + 'a>;

/// Where the rows of a file are.
enum Layout {
    /// `number` is 1 for the second text of an archive.
    Text {
        number: usize,
        delimiter: u8,
    },
    Feed,
    JsonLines,
    Sheets(JoinedSheets),
    /// Products and their combinations.
    Pair(Box<[Layout; 2]>, [TablePlace; 2]),
}

impl Layout {
    /// Returns the layout of the first table of a pair, or else itself.
    fn first(&self) -> &Self {
        if let Self::Pair(both, _) = self { &both[0] } else { self }
    }
}

/// A file whose type and encoding are known.
struct Input<'a> {
    file: Container<'a>,
    encoding: TextEncoding,
}

impl Input<'_> {
    fn text(&self) -> io::Result<Decoded<'_>> {
        Ok(Decoded::new(self.file.open()?, self.encoding))
    }

    /// Returns the layouts that can have a header row.
    fn layouts(&self) -> Vec<Layout> {
        match &self.file.workbook {
            Some(workbook) => (0..workbook.sheets.len()).map(JoinedSheets::single).map(Layout::Sheets).collect(),
            None => (0..=usize::from(self.file.pair().is_some()))
                .flat_map(|number| DELIMITERS.map(|delimiter| Layout::Text { number, delimiter }))
                .collect(),
        }
    }

    fn records<'a>(&'a self, layout: &'a Layout) -> Result<Records<'a>, FileError> {
        let records = self.marked_records(layout)?;
        if self.file.workbook.is_none() {
            return Ok(records);
        }
        Ok(Box::new(records.map(|record| record.map(|record| with_marks(record, |_| ".")))))
    }

    /// Returns the rows with [`NUMBER_MARK`] in the numbers of a workbook.
    fn marked_records<'a>(&'a self, layout: &'a Layout) -> Result<Records<'a>, FileError> {
        Ok(match layout {
            Layout::Text { number, delimiter } => {
                Box::new(Delimited::new(Decoded::new(self.file.open_text(*number)?, self.encoding), *delimiter))
            }
            Layout::Feed => Box::new(FeedEntries::new(self.text()?)),
            Layout::JsonLines => Box::new(JsonLines::new(self.text()?)),
            Layout::Sheets(sheets) => {
                Box::new(self.file.workbook.iter().flat_map(|workbook| sheets.records(workbook)).map(Ok))
            }
            Layout::Pair(both, places) => {
                let [first, second] = [0, 1].map(|at: usize| {
                    let moved = move |record: Result<Record, FileError>| {
                        record.map(|record| places[at].moved(record)).transpose()
                    };
                    self.marked_records(&both[at]).map(|records| records.filter_map(moved))
                });
                Box::new(first?.chain(second?))
            }
        })
    }

    /// Names the sheets and files that are left out, or whose rows are counted on.
    fn report(&self, layout: &Layout, columns: &Columns, problems: &mut Problems) {
        if let (Layout::Sheets(sheets), Some(workbook)) = (layout, &self.file.workbook) {
            sheets.report(workbook, columns, problems);
        }
        if let Layout::Pair(both, places) = layout {
            if let ([Layout::Sheets(first), Layout::Sheets(second)], Some(workbook)) = (&**both, &self.file.workbook) {
                JoinedSheets::pair([first, second], places).report(workbook, columns, problems);
            } else if let Some(names) = self.file.pair() {
                for (table, place) in both.iter().zip(places) {
                    let Layout::Text { number, .. } = table else { continue };
                    let (value, row) = (names[*number].as_str(), place.offset + 1);
                    let message = format!("the file \"{value}\" is imported: its first row counts as row {row}");
                    problems.keep(&CellPlace { row, line: 1, column: "", value }, ProblemCode::SheetJoined, message);
                }
            }
        }
        if let Some(value) = &self.file.other_files {
            let message = format!("only the table in the archive is imported, not {value}");
            problems.leave_out(&CellPlace { row: 1, line: 1, column: "", value }, ProblemCode::FileLeftOut, message);
        }
    }
}

/// A header row that belongs to a known format.
struct Header {
    layout: Layout,
    /// 0 if no row has the names.
    row: u64,
    names: Vec<String>,
    columns: Columns,
    reader: Box<dyn RowReader>,
}

/// Reads a whole file with the given answers. Questions without an answer get the most likely one,
/// so that the result is always a complete preview.
///
/// # Errors
/// When the file as a whole cannot be imported.
pub fn read<'a>(open: &'a OpenFile<'a>, answers: &ImportAnswers) -> Result<ReadFile, FileError> {
    let file = Container::new(open)?;
    let detected = match &file.workbook {
        Some(_) => detect(&|| Ok(Box::new(&b"-"[..])), None)?,
        None => detect(&|| file.open(), answers.encoding)?,
    };
    let mut questions: Vec<Question> = about_encoding(&detected).into_iter().collect();
    let input = Input { file, encoding: detected.encoding };
    let mut header = any_header(&input)?;
    recognise_values(&mut header, &input, answers)?;
    let Header { layout, row: header_row, mut columns, mut reader, .. } = header;
    if answers.currency.or(answers.shop_currency).is_some_and(is_of_taiwan) {
        columns.replace_in_keys("(元)", "(twd)");
    }

    // Counting is much faster than reading the cells, so a table that is too long is refused early.
    let rows = input.records(&layout)?.try_fold(0, |rows, record| {
        record.map(|record| rows + u64::from(record.row > header_row && !record.is_blank()))
    })?;
    FileError::check_count(rows, ROWS_MAX, "rows")?;
    let has_commas = matches!(layout.first(), Layout::Text { delimiter: b',', .. });
    let table = assign((header_row, &mut columns, &mut reader), input.records(&layout)?, has_commas, answers)?;
    questions.extend(table.iter().flat_map(|table| table.questions(answers)));
    let hints = table.as_ref().map(|table| table.hints.clone()).unwrap_or_default();
    let mut properties = reader.properties();
    // Numbers in JSON are stored with a point.
    properties.has_points |= matches!(layout.first(), Layout::JsonLines);
    let mut further = FurtherColumns::take(&mut columns, table.as_ref(), properties.kind.mode());
    if !properties.kind.mode().is_about_goods() {
        FileError::check_count(rows, RECORD_ROWS_MAX, "rows")?;
    }
    let (evidence, dates) = survey(input.marked_records(&layout)?, (header_row, &columns), &properties, &further)?;
    let (terms, about_numbers) = about_numbers(&properties, &evidence, &hints, answers);
    questions.extend(about_numbers);
    let (clock, about_dates) = about_dates(&dates, answers);

    let mut shelf = Shelf::new(terms, clock);
    shelf.markets.clone_from(&answers.markets);
    input.report(&layout, &columns, &mut shelf.problems);
    if let Some(table) = &table {
        table.report_columns(header_row, &columns, &mut shelf.problems);
    }
    let unused: BTreeSet<String> = columns.unused().into_iter().collect();
    let mut headers = FurtherHeaders::new(&columns, header_row, shelf.terms.currency);
    let mut has_nulls = false;
    let mut local_prices = [properties.prices.clone(), further.amounts()].concat();
    local_prices.retain(|_| terms.currency.is_some_and(is_of_taiwan));
    let marks = decimal_marks(&columns, table.as_ref(), terms.mark);
    for record in input.marked_records(&layout)? {
        let mut record = record?;
        if input.file.workbook.is_some() {
            record = with_marks(record, |at| marks.get(at).copied().unwrap_or("."));
        }
        if table.is_some() && record.row > header_row {
            clear_nulls(&mut record, &columns, &mut has_nulls, &mut shelf.problems);
        }
        if record.row > header_row && !record.is_blank() {
            remove_yuan(&mut record, &local_prices);
            let cells = Cells { columns: &columns, record: &record };
            let is_admitted = header_row == 0 || headers.admit(&cells, &mut shelf.problems);
            if !is_admitted || !has_room(&cells, &mut shelf.problems) {
                reader.note_rejected(&cells);
            } else if !columns.is_header(&record) && !columns.has_only_unused(&record) {
                further.keep(&cells, &mut shelf);
                match is_calculated(&cells, &unused, &mut shelf.problems) {
                    true => reader.read(&cells, &mut shelf),
                    false => reader.note_rejected(&cells),
                }
            }
            FileError::check_count(shelf.catalogue.parcels.len() as u64, RECORD_ROWS_MAX, "tracking numbers")?;
            shelf.copies.check()?;
        }
    }
    reader.finish(&mut shelf);
    shelf.copies.check()?;
    further.complete(&mut shelf);
    shelf.catalogue.remove_failed(&shelf.problems);
    shelf.limit_listed_prices();

    // A sale is left out until its days are clear.
    let lacks_sales = shelf.problems.count(ProblemCode::InvalidDate, Severity::Warning) > 0;
    questions.extend(
        about_dates.filter(|question| lacks_sales || !question.is_open || !properties.kind.mode().is_about_goods()),
    );
    questions.extend(about_markets(&shelf));
    questions.extend(about_compare_at(&mut shelf.catalogue, answers));
    shelf.catalogue.check_uncounted(&mut shelf.problems);
    shelf.problems.sort();
    Ok(ReadFile {
        kind: properties.kind,
        format: properties.name,
        format_title: properties.title,
        encoding: input.encoding,
        delimiter: if let Layout::Text { delimiter, .. } = layout.first() {
            Some(char::from(*delimiter))
        } else {
            None
        },
        header_row: (header_row > 0).then_some(header_row),
        rows,
        ignored_columns: columns.unused(),
        table,
        terms,
        questions,
        catalogue: shelf.catalogue,
        problems: shelf.problems,
    })
}

/// Replaces the reader if the first rows are those of WooCommerce's export, in whatever language. A table that
/// the user assigns, or uses in another mode, stays a plain one.
fn recognise_values(header: &mut Header, input: &Input<'_>, answers: &ImportAnswers) -> Result<(), FileError> {
    let is_unassigned = answers.map.is_none() && answers.mode.is_none_or(|mode| mode == TableMode::Products);
    let may_be_export = [formats::spreadsheet::NAME, "woocommerce_products"].contains(&header.reader.properties().name);
    if !is_unassigned || !may_be_export {
        return Ok(());
    }

    let rows = input.records(&header.layout)?.map_while(Result::ok);
    let rows = rows.filter(|record| record.row > header.row && !record.is_blank());
    let rows: Vec<Record> = rows.take(woocommerce_languages::SAMPLE_ROWS).map(shortened).collect();
    if let Some((columns, reader)) = woocommerce_languages::recognise(&header.columns, &rows) {
        header.columns = columns;
        header.reader = reader;
    }
    Ok(())
}

/// Keeps only the beginning of each cell, because a row can have megabytes.
fn shortened(record: Record) -> Record {
    Record { cells: record.cells.iter().map(|cell| shorten(cell, START_CHARS_SHOWN)).collect(), ..record }
}

/// In Taiwan, 元 is the local dollar. Elsewhere it is read as the yuan.
fn is_of_taiwan(currency: Currency) -> bool {
    currency.as_str() == "TWD"
}

fn remove_yuan(record: &mut Record, prices: &[ColumnIndex]) {
    for at in prices {
        let Some(cell) = record.cells.get_mut(*at) else { continue };
        let number = cell.trim_end().strip_suffix('元').map(str::trim_end);
        if let Some(length) = number.filter(|number| number.ends_with(char::is_numeric)).map(str::len) {
            cell.truncate(length);
        }
    }
}

/// Returns what the amounts and the dates below the header say about their notation. A cell of a
/// workbook that stores a number says nothing about those that store a text.
fn survey(
    records: Records<'_>,
    (header_row, columns): (u64, &Columns),
    properties: &Properties,
    further: &FurtherColumns,
) -> Result<(Evidence, DateEvidence), FileError> {
    let mut prices = Evidence::default();
    let mut costs = Evidence::default();
    let mut dates = DateEvidence::default();
    let cost_columns = further.amounts();
    for record in records {
        let record = record?;
        if record.row <= header_row || record.is_blank() {
            continue;
        }

        let cells = Cells { columns, record: &record };
        for (evidence, positions) in [(&mut prices, &properties.prices), (&mut costs, &cost_columns)] {
            for text in positions.iter().map(|at| cells.text(Some(*at))) {
                match text.split_once(NUMBER_MARK) {
                    Some((whole, rest)) => evidence.add(&[whole, rest.trim_start_matches(char::is_numeric)].concat()),
                    None => evidence.add(text),
                }
            }
        }
        properties.dates.iter().for_each(|column| dates.add(cells.text(Some(*column))));
    }

    if !prices.has_marks() {
        prices.adopt_marks(costs);
    }
    Ok((prices, dates))
}

/// Returns the mark with which the stored numbers of each column are read like its texts. Codes keep their point.
fn decimal_marks(columns: &Columns, table: Option<&PlainTable>, mark: DecimalMark) -> Vec<&'static str> {
    let is_code = |at: usize| match table {
        Some(table) => matches!(table.columns[at].field, ColumnField::Sku | ColumnField::OrderNo | ColumnField::Option),
        None => columns.key(at).contains("sku"),
    };
    (0..columns.len()).map(|at| if mark == DecimalMark::Comma && !is_code(at) { "," } else { "." }).collect()
}

/// Some rows of a file, unchanged.
#[derive(Debug, PartialEq, Eq)]
pub struct PickedRows {
    /// Names of the columns.
    pub header: Vec<String>,
    /// Cells by the number of the row.
    pub rows: BTreeMap<u64, Vec<String>>,
}

/// Returns some rows of a file that was read before, so that a user can correct them.
///
/// # Errors
/// When the file cannot be read.
pub fn pick_rows<'a>(
    open: &'a OpenFile<'a>,
    encoding: TextEncoding,
    wanted: &BTreeSet<u64>,
) -> Result<PickedRows, FileError> {
    let input = Input { file: Container::new(open)?, encoding };
    let Header { layout, names, .. } = any_header(&input)?;
    let mut picked = PickedRows { header: names, rows: BTreeMap::new() };
    for record in input.records(&layout)? {
        let record = record?;
        if wanted.contains(&record.row) {
            picked.rows.insert(record.row, record.cells);
        }
    }
    Ok(picked)
}

/// Whether the cells of the header or of any row match, in a file that was read before.
///
/// # Errors
/// When the file cannot be read.
pub fn any_row<'a>(
    open: &'a OpenFile<'a>,
    encoding: TextEncoding,
    matches: &dyn Fn(&[String]) -> bool,
) -> Result<bool, FileError> {
    let input = Input { file: Container::new(open)?, encoding };
    let Header { layout, names, .. } = any_header(&input)?;
    for record in input.records(&layout)? {
        if matches(&record?.cells) {
            return Ok(true);
        }
    }
    Ok(matches(&names))
}

impl ReadFile {
    /// Reports and removes the changes of SKUs that the shop does not have.
    pub fn skip_unknown_skus(&mut self, is_known: impl Fn(&str) -> bool) {
        let Self { catalogue, problems, .. } = self;
        let mut check = |row: u64, line: u64, sku_code: &str| {
            let is_known = is_known(sku_code);
            if !is_known {
                let place = CellPlace { row, line, column: "SKU", value: sku_code };
                problems.skip(&place, ProblemCode::UnknownSku, "the shop has no SKU with this code");
            }
            is_known
        };
        catalogue.stock.retain(|stock| check(stock.row, stock.line, &stock.sku_code));
        catalogue.prices.retain(|price| check(price.row, price.line, &price.sku_code));
        problems.sort();
    }
}

/// Empties the cells in which a database has written that there is no value, and reports the first.
fn clear_nulls(record: &mut Record, columns: &Columns, is_reported: &mut bool, problems: &mut Problems) {
    for (at, cell) in record.cells.iter_mut().enumerate().filter(|(_, cell)| matches!(cell.trim(), "NULL" | "\\N")) {
        if !std::mem::replace(is_reported, true) {
            let place = CellPlace { row: record.row, line: record.line, column: columns.name(at), value: cell };
            problems.change(&place, ProblemCode::NullCell, "here and below, such a cell counts as empty");
        }
        cell.clear();
    }
}

/// Reports a row with more cells than columns: its values are probably in the wrong ones.
fn has_room(cells: &Cells<'_>, problems: &mut Problems) -> bool {
    let extra = cells.record.cells.iter().skip(cells.columns.len()).find(|cell| !cell.trim().is_empty());
    let Some(value) = extra else { return true };
    let place = CellPlace { row: cells.record.row, line: cells.record.line, column: "", value };
    let message = "the row has more cells than the header: put texts that contain the delimiter in quotation marks";
    problems.skip(&place, ProblemCode::TooManyCells, message);
    false
}

/// Reports a row in which an imported column has the error of a formula instead of a value.
fn is_calculated(cells: &Cells<'_>, unused: &BTreeSet<String>, problems: &mut Problems) -> bool {
    let errors = (0..cells.record.cells.len()).filter(|at| CELL_ERRORS.contains(&cells.text(Some(*at))));
    let mut places = errors.map(|at| cells.place(Some(at)));
    let is_imported = |place: &CellPlace<'_>| !place.column.is_empty() && !unused.contains(place.column);
    let Some(place) = places.find(is_imported) else { return true };
    let message = "the formula has no result: correct it in a spreadsheet, and save the file there";
    problems.skip(&place, ProblemCode::CellError, message);
    false
}

/// Returns the layout and the columns of a text that has no header row: XML or NDJSON.
fn without_header(input: &Input<'_>, start: &str) -> Result<Option<(Layout, Vec<String>)>, FileError> {
    // The title of a table, and the names of its columns, can begin with these signs too.
    let has_tags =
        ["<?", "<!", "</", "/>", "<rss", "<feed", "<item", "<entry", "=\""].iter().any(|mark| start.contains(mark));
    let mut letters = start.chars().filter(|letter| !letter.is_whitespace());
    Ok(match (letters.next(), letters.next()) {
        (Some('<'), _) if has_tags => {
            let is_feed = start.contains("<rss") || start.contains("<feed");
            if !is_feed && FeedEntries::new(input.text()?).next().transpose()?.is_none() {
                let hint = "export the products as CSV, XLSX or a Google Merchant feed";
                return Err(FileError::OtherType { found: "XML, but no product feed", hint });
            }
            Some((Layout::Feed, FeedEntries::<io::Empty>::header()))
        }
        (Some('{'), None | Some('"' | '}')) => Some((Layout::JsonLines, JsonLines::new(input.text()?).header()?)),
        _ => None,
    })
}

/// Returns the first table of a pair or a workbook whose header is accepted, and that header.
fn find_table(input: &Input<'_>, accepts: fn(&Columns) -> bool) -> Option<(Layout, Record)> {
    input.layouts().into_iter().find_map(|layout| {
        let is_header =
            |record: &Record| record.cells.len() <= PAIRED_COLUMNS_MAX && accepts(&Columns::new(&record.cells));
        let header = input.records(&layout).ok()?.take(HEADER_ROWS_MAX).map_while(Result::ok).find(is_header)?;
        Some((layout, header))
    })
}

/// Returns one header for the products of `PrestaShop` and their combinations, if the file has both.
fn paired_header(input: &Input<'_>) -> Result<Option<Header>, FileError> {
    let both = find_table(input, prestashop_combinations::is_table)
        .and_then(|second| Some((find_table(input, prestashop::is_table)?, second)));
    let Some(((first, products), (second, combinations))) = both else { return Ok(None) };
    let last_row = input.records(&first)?.try_fold(0, |_, record| record.map(|record| record.row))?;
    let places = TablePlace::both([&products, &combinations], last_row);
    let mut names = products.cells;
    names.extend(combinations.cells.iter().map(|name| prestashop_combinations::paired_name(name)));
    let mut columns = Columns::new(&names);
    let layout = Layout::Pair(Box::new([first, second]), places);
    Ok(prestashop::recognise(&mut columns).map(|reader| Header { layout, row: products.row, names, columns, reader }))
}

/// Returns the header of a known format, or else that of the widest table, whose columns the user
/// assigns.
fn any_header(input: &Input<'_>) -> Result<Header, FileError> {
    let pair = input.file.pair();
    if (pair.is_some() || input.file.workbook.is_some())
        && let Some(header) = paired_header(input)?
    {
        return Ok(header);
    }
    if let Some(names) = pair {
        return Err(FileError::SeveralTables { names: names.join(", ") });
    }
    let error = match find_header(input, formats::recognise) {
        // Quotation marks seem to stay open with a wrong delimiter.
        Err(
            error @ (FileError::NoHeader { .. }
            | FileError::OneColumn { .. }
            | FileError::OneRow
            | FileError::OpenQuote { .. }
            | FileError::LongCell { .. }),
        ) => error,
        known => return known,
    };
    if let Ok(header) = find_header(input, record_tables::recognise_customers) {
        return Ok(header);
    }
    let headers = input.layouts().into_iter().rev().filter_map(|layout| {
        let records: Vec<Record> = input.records(&layout).ok()?.take(HEADER_ROWS_MAX).map_while(Result::ok).collect();
        let header = unknown_header(&records)?;
        let columns = Columns::new(&header.cells);
        let (names, reader) = (header.cells.clone(), formats::spreadsheet::unassigned(&columns));
        Some(Header { layout, row: header.row, names, columns, reader })
    });
    let mut header = headers.max_by_key(|header| header.columns.len()).ok_or(error)?;
    if let (Layout::Sheets(sheets), Some(workbook)) = (&mut header.layout, &input.file.workbook) {
        sheets.join(workbook, &header.names, HEADER_ROWS_MAX);
    }
    Ok(header)
}

/// Searches for the header row with each delimiter, or in each sheet.
fn find_header(input: &Input<'_>, recognise: Recognise) -> Result<Header, FileError> {
    let workbook = input.file.workbook.as_ref();
    let start = if let Some(workbook) = workbook {
        workbook.rows(0).next().unwrap_or_default().cells.join(", ")
    } else {
        let mut bytes = Vec::new();
        input.text()?.take(START_BYTES).read_to_end(&mut bytes)?;
        let start = String::from_utf8_lossy(&bytes).into_owned();
        refuse_other_texts(&start)?;
        if let Some((layout, names)) = without_header(input, &start)? {
            let mut columns = Columns::new(&names);
            let reader = formats::recognise(&mut columns).unwrap_or_else(|| formats::spreadsheet::unassigned(&columns));
            return Ok(Header { layout, row: 0, names, columns, reader });
        }
        start
    };
    let mut best: Option<Header> = None;
    // With a wrong delimiter, quotation marks seem to stay open. Only the error of the widest table counts.
    let (mut widest, mut widest_error) = (0, None);
    for layout in input.layouts() {
        let (mut found, mut width, mut error) = (None, 1, None);
        for record in input.records(&layout)?.take(HEADER_ROWS_MAX) {
            let record = match record {
                Ok(record) => record,
                Err(cause) => {
                    error = Some(cause);
                    break;
                }
            };
            width = width.max(record.cells.len());
            let mut columns = Columns::new(&record.cells);
            if let Some((found, hint)) = formats::other_content(&columns) {
                return Err(FileError::OtherContent { found, hint });
            }
            if let Some(reader) = recognise(&mut columns) {
                found = Some((record, columns, reader));
                break;
            }
        }
        if width > widest {
            (widest, widest_error) = (width, error);
        }
        if let Some((Record { row, cells: names, .. }, columns, reader)) = found {
            let mut header = Header { layout, row, names, columns, reader };
            // The first sheet with a known table decides the columns.
            if let (Layout::Sheets(sheets), Some(workbook)) = (&mut header.layout, workbook) {
                sheets.join(workbook, &header.names, HEADER_ROWS_MAX);
                return Ok(header);
            }
            if best.as_ref().is_none_or(|best| header.columns.len() > best.columns.len()) {
                best = Some(header);
            }
        }
    }
    best.ok_or_else(|| widest_error.unwrap_or_else(|| missing_header(input, &start, widest)))
}

/// Returns why a file has no header. `width` is the highest number of cells in its first rows.
fn missing_header(input: &Input<'_>, start: &str, width: usize) -> FileError {
    // The number of rows with contents, up to two.
    let filled = |layout: &Layout| {
        let records = input.records(layout).into_iter().flatten();
        records.filter(|record| !record.as_ref().is_ok_and(Record::is_blank)).take(2).count()
    };
    let counts: Vec<usize> = input.layouts().iter().map(filled).collect();
    // Every sheet can have the table, but only one delimiter is the right one.
    let rows = if input.file.workbook.is_some() { counts.iter().max() } else { counts.iter().min() };

    let start = shorten(start.trim(), START_CHARS_SHOWN).replace(['\r', '\n'], " ");
    match rows {
        Some(0) => FileError::Empty,
        _ if width < 2 => FileError::OneColumn { rows: HEADER_ROWS_MAX, start },
        Some(1) => FileError::OneRow,
        _ => FileError::NoHeader { rows: HEADER_ROWS_MAX, start },
    }
}
