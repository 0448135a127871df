//! Reads a file: bytes to text, text to rows, rows to the contents of a catalogue.
//!
//! The file is read from its beginning for each step, instead of being kept in memory: once for the
//! encoding, once for each possible delimiter up to the header row, once to see what its numbers
//! look like, and once for the contents.

use std::{
    collections::{BTreeMap, BTreeSet},
    io::{self, Read},
};

use crate::{
    OpenFile,
    amount::Evidence,
    assignment::{PlainTable, assign, unknown_header},
    catalogue::Catalogue,
    delimited::{Delimited, Record},
    encoding::{Decoded, TextEncoding, detect},
    error::FileError,
    formats::{self, ImportKind, RowReader},
    problem::{ProblemCode, Problems, shorten},
    question::{ImportAnswers, Question, about_encoding, about_numbers},
    shelf::{Shelf, Terms},
    table::{CellPlace, Cells, Columns},
    workbook::Workbook,
    xml::FeedEntries,
};

/// Maximum number of rows above the header.
pub const HEADER_ROWS_MAX: usize = 50;
/// Maximum number of rows of a file.
const ROWS_MAX: u64 = 2_000_000;
/// Characters that separate cells, in order of preference.
pub const DELIMITERS: [u8; 4] = [b',', b';', b'\t', b'|'];
/// Maximum number of characters of the file that an error repeats.
const START_CHARS_SHOWN: usize = 60;

/// A file that was read completely.
#[derive(Debug)]
pub struct ReadFile {
    pub kind: ImportKind,
    /// Name of the format for programs, such as `shopify_products`.
    pub format: &'static str,
    /// Name of the format for people.
    pub format_title: &'static str,
    pub encoding: TextEncoding,
    /// `None` for XML and workbooks.
    pub delimiter: Option<char>,
    /// Row with the names of the columns. `None` for XML.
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
    Text { delimiter: u8 },
    Feed,
    Sheet { number: usize },
}

/// A file whose type and encoding are known.
struct Input<'a> {
    open: &'a OpenFile<'a>,
    encoding: TextEncoding,
    workbook: Option<Workbook>,
}

impl Input<'_> {
    fn records(&self, layout: &Layout) -> Result<Records<'_>, FileError> {
        Ok(match (layout, &self.workbook) {
            (Layout::Sheet { number }, Some(workbook)) => Box::new(workbook.rows(*number)),
            (Layout::Text { delimiter }, _) => {
                Box::new(Delimited::new(Decoded::new((self.open)()?, self.encoding), *delimiter))
            }
            (Layout::Feed | Layout::Sheet { .. }, _) => {
                Box::new(FeedEntries::new(Decoded::new((self.open)()?, self.encoding)))
            }
        })
    }
}

/// A header row that belongs to a known format.
struct Header {
    layout: Layout,
    row: u64,
    columns: Columns,
    reader: Box<dyn RowReader>,
}

/// Reads a whole file with the given answers. Questions without an answer get the most likely one,
/// so that the result is always a complete preview.
///
/// # Errors
/// When the file as a whole cannot be imported.
pub fn read<'a>(open: &'a OpenFile<'a>, answers: &ImportAnswers) -> Result<ReadFile, FileError> {
    let mut start = Vec::new();
    open()?.take(512).read_to_end(&mut start)?;
    refuse_other_types(&start)?;
    let workbook = if start.starts_with(b"PK\x03\x04") { Some(Workbook::open(open()?)?) } else { None };
    let detected = match &workbook {
        Some(_) => detect(&|| Ok(Box::new(&b"-"[..])), None)?,
        None => detect(open, answers.encoding)?,
    };
    let mut questions: Vec<Question> = about_encoding(&detected).into_iter().collect();
    let input = Input { open, encoding: detected.encoding, workbook };
    let Header { layout, row: header_row, mut columns, mut reader } = any_header(&input)?;
    let has_commas = matches!(layout, Layout::Text { delimiter: b',' });
    let table = assign((header_row, &mut columns, &mut reader), input.records(&layout)?, has_commas, answers)?;
    questions.extend(table.iter().flat_map(|table| table.questions(answers)));
    let hints = table.as_ref().map(|table| table.hints.clone()).unwrap_or_default();
    let mut properties = reader.properties();
    // Numbers in a workbook are stored with a point, whatever it shows.
    properties.has_points |= input.workbook.is_some();

    let mut evidence = Evidence::default();
    let mut rows = 0;
    for record in input.records(&layout)? {
        let record = record?;
        if record.row <= header_row || record.is_blank() {
            continue;
        }
        rows += 1;
        if rows > ROWS_MAX {
            return Err(FileError::TooManyRows { max: ROWS_MAX });
        }
        let cells = Cells { columns: &columns, record: &record };
        properties.prices.iter().for_each(|column| evidence.add(cells.text(Some(*column))));
    }
    let (terms, about_numbers) = about_numbers(&properties, &evidence, &hints, answers);
    questions.extend(about_numbers);

    let mut shelf = Shelf::new(terms);
    for record in input.records(&layout)? {
        let record = record?;
        if record.row > header_row && !record.is_blank() && !columns.is_header(&record) {
            let cells = Cells { columns: &columns, record: &record };
            if has_room(&cells, &mut shelf.problems) && !columns.has_only_unused(&record) {
                reader.read(&cells, &mut shelf);
            }
        }
    }
    reader.finish(&mut shelf);
    shelf.limit_listed_prices();
    shelf.problems.sort();
    Ok(ReadFile {
        kind: properties.kind,
        format: properties.name,
        format_title: properties.title,
        encoding: input.encoding,
        delimiter: if let Layout::Text { delimiter } = layout { Some(char::from(delimiter)) } else { None },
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
    let mut start = Vec::new();
    open()?.take(512).read_to_end(&mut start)?;
    let workbook = if start.starts_with(b"PK\x03\x04") { Some(Workbook::open(open()?)?) } else { None };
    let input = Input { open, encoding, workbook };
    let Header { layout, row: header_row, .. } = any_header(&input)?;
    let header = if header_row == 0 { FeedEntries::<io::Empty>::header() } else { Vec::new() };
    let mut picked = PickedRows { header, rows: BTreeMap::new() };
    for record in input.records(&layout)? {
        let record = record?;
        if header_row > 0 && record.row == header_row {
            picked.header = record.cells;
        } else if wanted.contains(&record.row) {
            picked.rows.insert(record.row, record.cells);
        }
    }
    Ok(picked)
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

/// Reports a row with more cells than columns: its values are probably in the wrong ones.
fn has_room(cells: &Cells<'_>, problems: &mut Problems) -> bool {
    let extra = cells.record.cells.iter().skip(cells.columns.len()).find(|cell| !cell.trim().is_empty());
    let Some(value) = extra else { return true };
    let place = CellPlace { row: cells.record.row, line: cells.record.line, column: "", value };
    let message = "the row has more cells than the header: put texts that contain the delimiter in quotation marks";
    problems.skip(&place, ProblemCode::TooManyCells, message);
    false
}

/// Recognises files that are no tables.
fn refuse_other_types(start: &[u8]) -> Result<(), FileError> {
    let text = String::from_utf8_lossy(start).trim_start_matches('\u{feff}').trim_start().to_lowercase();
    let (found, hint) = match start {
        [0xd0, 0xcf, 0x11, 0xe0, ..] => ("an old Excel file", "open it and save it as XLSX or CSV"),
        [b'%', b'P', b'D', b'F', ..] => ("a PDF", "export the products as CSV or XLSX"),
        [0x1f, 0x8b, ..] => ("compressed with gzip", "unpack it first"),
        _ if text.starts_with("<!doctype html") || text.starts_with("<html") || text.starts_with("<table") => {
            ("a web page", "open it in a spreadsheet and save it as XLSX or CSV")
        }
        _ if text.starts_with('{') || text.starts_with('[') => ("JSON", "export the products as CSV or XLSX"),
        _ => return Ok(()),
    };
    Err(FileError::OtherType { found, hint })
}

/// Returns the header of a known format, or else that of the widest table, whose columns the user
/// assigns.
fn any_header(input: &Input<'_>) -> Result<Header, FileError> {
    let error = match find_header(input) {
        // Quotation marks seem to stay open with a wrong delimiter.
        Err(error @ (FileError::NoHeader { .. } | FileError::OpenQuote { .. } | FileError::LongCell { .. })) => error,
        known => return known,
    };
    let layouts: Vec<Layout> = match &input.workbook {
        Some(workbook) => (0..workbook.sheet_count()).map(|number| Layout::Sheet { number }).collect(),
        None => DELIMITERS.map(|delimiter| Layout::Text { delimiter }).into(),
    };
    let headers = layouts.into_iter().rev().filter_map(|layout| {
        let records: Vec<Record> = input.records(&layout).ok()?.take(HEADER_ROWS_MAX).map_while(Result::ok).collect();
        let header = unknown_header(&records)?;
        let columns = Columns::new(&header.cells);
        Some(Header { layout, row: header.row, reader: formats::spreadsheet::unassigned(&columns), columns })
    });
    headers.max_by_key(|header| header.columns.len()).ok_or(error)
}

/// Searches for the header row with each delimiter, or in each sheet.
fn find_header(input: &Input<'_>) -> Result<Header, FileError> {
    let mut layouts: Vec<Layout> = match &input.workbook {
        Some(workbook) => (0..workbook.sheet_count()).map(|number| Layout::Sheet { number }).collect(),
        None => DELIMITERS.map(|delimiter| Layout::Text { delimiter }).into(),
    };
    let mut start = String::new();
    if input.workbook.is_none() {
        let mut bytes = Vec::new();
        Decoded::new((input.open)()?, input.encoding).take(300).read_to_end(&mut bytes)?;
        start = String::from_utf8_lossy(&bytes).into_owned();
        if start.trim_start().starts_with('<') {
            let mut columns = Columns::new(&FeedEntries::<io::Empty>::header());
            if let Some(reader) = formats::recognise(&mut columns) {
                return Ok(Header { layout: Layout::Feed, row: 0, columns, reader });
            }
        }
    }
    let mut best: Option<Header> = None;
    let mut first_error = None;
    for layout in layouts.drain(..) {
        let mut found = None;
        for record in input.records(&layout)?.take(HEADER_ROWS_MAX) {
            let record = match record {
                Ok(record) => record,
                Err(error) => {
                    first_error.get_or_insert(error);
                    break;
                }
            };
            let mut columns = Columns::new(&record.cells);
            if let Some((found, hint)) = formats::other_content(&columns) {
                return Err(FileError::OtherContent { found, hint });
            }
            if let Some(reader) = formats::recognise(&mut columns) {
                found = Some((record.row, columns, reader));
                break;
            }
        }
        if let Some((row, columns, reader)) = found {
            if best.as_ref().is_none_or(|best| columns.len() > best.columns.len()) {
                best = Some(Header { layout, row, columns, reader });
            }
            // The first sheet with a known table is read, whatever the others contain.
            if input.workbook.is_some() {
                break;
            }
        }
    }
    let no_header = || {
        let start = shorten(start.trim(), START_CHARS_SHOWN).replace(['\r', '\n'], " ");
        FileError::NoHeader { rows: HEADER_ROWS_MAX, start }
    };
    best.ok_or_else(|| first_error.unwrap_or_else(no_header))
}
