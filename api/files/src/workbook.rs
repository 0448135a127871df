//! Reads an XLSX workbook, a ZIP archive with XML files, as its cells show.
//!
//! The sheets are kept in memory, because a sheet lists its merged cells after its last row.

use std::collections::BTreeMap;

use crate::{
    delimited::{CELLS_MAX, FILE_CELLS_MAX, ROW_BYTES_MAX, ROWS_MAX, Record},
    error::FileError,
    escape::{decode_characters, shorten},
    number_format::NumberFormat,
    problem::{ProblemCode, VALUE_CHARS_SHOWN},
    sheet::{CellValue, Sheet},
    xml::{XmlPart, XmlReader},
    zip::{Archive, Unpacked},
};

/// Stands for a formula that a program wrote without its result.
pub const NO_RESULT: &str = "#NOT_CALCULATED!";
/// The decimal mark of cells that store a number, which tells them from texts. Unicode reserves it for such use.
pub const NUMBER_MARK: &str = "\u{fdd0}";
/// Maximum size of all XML that is read, in bytes.
const XML_BYTES_MAX: u64 = 512 * 1024 * 1024;
/// Maximum size of what is kept of a workbook, and of the text that its cells show, in bytes. A shared
/// or merged text is kept once, and shown by each of its cells.
const TEXTS_BYTES_MAX: usize = 128 * 1024 * 1024;
/// Memory that is counted for an entry of a list, besides its text, and for a number format.
const ENTRY_BYTES: usize = 48;
const FORMAT_BYTES: usize = 8 * 1024;
/// Maximum number of sheets and other parts that a workbook may list.
const LISTED_MAX: usize = 1_024;

/// A workbook in memory.
#[derive(Default)]
pub struct Workbook {
    texts: Vec<Box<str>>,
    /// The visible sheets, in their order.
    pub sheets: Vec<Sheet>,
    /// Names of the other sheets.
    pub hidden_sheets: Vec<String>,
}

impl Workbook {
    /// # Errors
    /// When the archive is no workbook, or is too large.
    pub fn read(archive: &Archive) -> Result<Self, FileError> {
        let mut parts = WorkbookParts {
            archive,
            xml_bytes: 0,
            kept_bytes: 0,
            is_1904: false,
            is_uncalculated: false,
            formats: BTreeMap::new(),
            styles: Vec::new(),
        };
        let mut workbook = Self::default();
        let listed = parts.list(&mut workbook.hidden_sheets)?;
        parts.read_styles()?;
        workbook.texts = parts.shared_texts()?;
        for (name, path) in listed {
            workbook.sheets.push(parts.sheet(name, &path, &workbook.texts)?);
        }
        if workbook.sheets.is_empty() {
            return Err(FileError::BadWorkbook("it contains no visible sheet: save it as XLSX or CSV"));
        }
        workbook.check_shown()?;
        Ok(workbook)
    }

    /// Checks the size of the cells before any text is copied, and notes numbers that several rows share.
    fn check_shown(&mut self) -> Result<(), FileError> {
        let (mut bytes, mut count) = (0, 0);
        for sheet in &mut self.sheets {
            let mut numbers = Vec::new();
            for (row, cells) in sheet.rows(&self.texts) {
                let row_bytes = cells.iter().map(|cell| cell.len()).sum();
                check_row(row, row_bytes)?;
                (bytes, count) = (bytes + row_bytes, count + cells.len() as u64);
                check_text(bytes)?;
                FileError::check_count(count, FILE_CELLS_MAX, "cells")?;
                let merged = sheet.merged.range((row, 0)..(row + 1, 0));
                let values =
                    merged.filter_map(|((_, column), _)| Some((row, *column, cells.get(*column)?.parse().ok()?)));
                numbers.extend(values);
            }
            for (row, column, number) in numbers {
                sheet.remark(ProblemCode::MergedNumber, Some(column), row, &u32::to_string(&number));
            }
        }
        Ok(())
    }

    /// Returns the rows of a sheet. Rows without cells are left out, but counted.
    pub fn rows(&self, sheet: usize) -> impl Iterator<Item = Record> {
        self.marked_rows(sheet).map(|record| with_marks(record, |_| "."))
    }

    /// Returns [`Self::rows`] with [`NUMBER_MARK`] in their numbers.
    pub fn marked_rows(&self, sheet: usize) -> impl Iterator<Item = Record> {
        let rows = self.sheets[sheet].rows(&self.texts);
        rows.map(|(row, cells)| Record { row, line: row, cells: cells.into_iter().map(str::to_owned).collect() })
    }
}

/// Replaces [`NUMBER_MARK`] by the decimal mark of each column.
pub fn with_marks(mut record: Record, mark: impl Fn(usize) -> &'static str) -> Record {
    for (at, cell) in record.cells.iter_mut().enumerate().filter(|(_, cell)| cell.contains(NUMBER_MARK)) {
        *cell = cell.replace(NUMBER_MARK, mark(at));
    }
    record
}

fn check_text(bytes: usize) -> Result<(), FileError> {
    if bytes > TEXTS_BYTES_MAX { Err(FileError::TooMuchText { max_mib: TEXTS_BYTES_MAX >> 20 }) } else { Ok(()) }
}

fn check_row(row: u64, bytes: usize) -> Result<(), FileError> {
    if bytes > ROW_BYTES_MAX { Err(FileError::LongRow { row, max_mib: ROW_BYTES_MAX >> 20 }) } else { Ok(()) }
}

/// Returns the value of an attribute with any prefix.
fn attribute<'a>(attributes: &'a [(String, String)], name: &str) -> &'a str {
    attributes.iter().find(|(key, _)| key.rsplit(':').next() == Some(name)).map_or("", |(_, value)| value)
}

fn is_set(attributes: &[(String, String)], name: &str) -> bool {
    matches!(attribute(attributes, name), "1" | "true")
}

/// Collects the text of a cell or of a shared text, without the pronunciation of Japanese words.
#[derive(Default)]
struct CellText {
    text: String,
    is_inside: bool,
    is_phonetic: bool,
}

impl CellText {
    fn add(&mut self, part: &XmlPart) {
        match part {
            XmlPart::Start(name, _) => {
                self.is_inside = name == "t" || name == "v";
                self.is_phonetic |= name == "rPh";
            }
            XmlPart::Text(more) if self.is_inside && !self.is_phonetic => self.text.push_str(more),
            XmlPart::Text(_) => {}
            XmlPart::End(name) => {
                self.is_inside = false;
                self.is_phonetic &= name != "rPh";
            }
        }
    }
}

/// The start tag of a cell, and whether it has a formula.
#[derive(Default)]
struct OpenCell {
    column: usize,
    attributes: Vec<(String, String)>,
    has_formula: bool,
}

/// The files of a workbook, and what they have used of the limits.
struct WorkbookParts<'a> {
    archive: &'a Archive,
    xml_bytes: u64,
    kept_bytes: usize,
    is_1904: bool,
    /// Whether the program that wrote the file leaves its formulas to the reader. `XlsxWriter` and others
    /// then store 0 as each result.
    is_uncalculated: bool,
    formats: BTreeMap<u32, NumberFormat>,
    /// The number format of each style of cells.
    styles: Vec<u32>,
}

impl<'a> WorkbookParts<'a> {
    fn open(&mut self, name: &str) -> Result<Option<XmlReader<Unpacked<'a>>>, FileError> {
        let Some(part) = self.archive.find(name) else { return Ok(None) };
        self.xml_bytes = self.xml_bytes.saturating_add(part.size);
        if self.xml_bytes > XML_BYTES_MAX {
            return Err(FileError::TooLarge { max_mib: XML_BYTES_MAX >> 20 });
        }
        Ok(Some(XmlReader::new(part.content(&self.archive.bytes))))
    }

    fn keep(&mut self, bytes: usize) -> Result<(), FileError> {
        self.kept_bytes += bytes;
        check_text(self.kept_bytes)
    }

    /// Returns the names and files of the visible sheets.
    fn list(&mut self, hidden: &mut Vec<String>) -> Result<Vec<(String, String)>, FileError> {
        let (mut targets, mut sheets) = (BTreeMap::new(), Vec::new());
        for file in ["xl/_rels/workbook.xml.rels", "xl/workbook.xml"] {
            let mut reader = self.open(file)?.ok_or(FileError::BadArchive)?;
            while let Some(part) = reader.next_part()? {
                let XmlPart::Start(tag, attributes) = part else { continue };
                let value = |name| attribute(&attributes, name);
                match tag.as_str() {
                    "Relationship" => {
                        let target = value("Target");
                        self.keep(value("Id").len() + target.len())?;
                        let path = target.strip_prefix('/').map_or_else(|| format!("xl/{target}"), str::to_owned);
                        targets.insert(value("Id").to_owned(), path);
                    }
                    "workbookPr" => self.is_1904 |= is_set(&attributes, "date1904"),
                    "calcPr" => {
                        let is_left =
                            is_set(&attributes, "fullCalcOnLoad") || matches!(value("calcOnSave"), "0" | "false");
                        // Excel lists the formulas that it has calculated.
                        self.is_uncalculated = is_left && self.archive.find("xl/calcChain.xml").is_none();
                    }
                    "sheet" => {
                        let name = shorten(value("name"), VALUE_CHARS_SHOWN);
                        // A module of macros has no file.
                        match targets.remove(value("id")) {
                            Some(_) if value("state").to_lowercase().contains("hidden") => hidden.push(name),
                            Some(path) => sheets.push((name, path)),
                            None => {}
                        }
                    }
                    _ => {}
                }
                let count = targets.len() + sheets.len() + hidden.len();
                FileError::check_count(count as u64, LISTED_MAX as u64, "sheets")?;
            }
        }
        Ok(sheets)
    }

    fn read_styles(&mut self) -> Result<(), FileError> {
        let Some(mut reader) = self.open("xl/styles.xml")? else { return Ok(()) };
        let mut is_of_cells = false;
        while let Some(part) = reader.next_part()? {
            match part {
                XmlPart::Start(tag, attributes) => {
                    let id = attribute(&attributes, "numFmtId").parse().unwrap_or(0);
                    is_of_cells |= tag == "cellXfs";
                    if tag == "numFmt" {
                        self.keep(FORMAT_BYTES)?;
                        self.formats.insert(id, NumberFormat::parse(attribute(&attributes, "formatCode")));
                    } else if tag == "xf" && is_of_cells {
                        self.keep(FORMAT_BYTES / 16)?;
                        self.formats.entry(id).or_insert_with(|| NumberFormat::built_in(id));
                        self.styles.push(id);
                    }
                }
                // The formats that follow are conditional.
                XmlPart::End(tag) if tag == "cellXfs" => break,
                XmlPart::End(_) | XmlPart::Text(_) => {}
            }
        }
        Ok(())
    }

    fn shared_texts(&mut self) -> Result<Vec<Box<str>>, FileError> {
        let (mut texts, mut cell) = (Vec::new(), CellText::default());
        let Some(mut reader) = self.open("xl/sharedStrings.xml")? else { return Ok(texts) };
        while let Some(part) = reader.next_part()? {
            cell.add(&part);
            if cell.text.len() > ROW_BYTES_MAX {
                return Err(FileError::TooMany { max: ROW_BYTES_MAX as u64, what: "bytes in one cell" });
            }
            if matches!(&part, XmlPart::End(tag) if tag == "si") {
                self.keep(cell.text.len() + ENTRY_BYTES)?;
                texts.push(decode_characters(std::mem::take(&mut cell.text)).into());
            }
        }
        Ok(texts)
    }

    fn sheet(&mut self, name: String, path: &str, texts: &[Box<str>]) -> Result<Sheet, FileError> {
        let mut reader = self.open(path)?.ok_or(FileError::BadArchive)?;
        let mut sheet = Sheet::new(name);
        let (mut row, mut row_bytes, mut is_hidden, mut next_column) = (0, 0, false, 0);
        let (mut cells, mut cell, mut text) = (BTreeMap::new(), OpenCell::default(), CellText::default());
        let mut hidden_columns = vec![false; CELLS_MAX];
        // The last row of an array formula in each column. Only its first cell has the formula.
        let mut array_ends = vec![0_u64; CELLS_MAX];
        while let Some(part) = reader.next_part()? {
            text.add(&part);
            check_row(row, row_bytes + text.text.len())?;
            match part {
                XmlPart::Start(tag, attributes) => match tag.as_str() {
                    "row" => {
                        row = attribute(&attributes, "r").parse::<u32>().map_or(0, u64::from).max(row + 1);
                        FileError::check_count(row, ROWS_MAX, "rows")?;
                        (is_hidden, next_column) = (is_set(&attributes, "hidden"), 0);
                    }
                    "c" => {
                        let column = column_of(attribute(&attributes, "r")).unwrap_or(next_column);
                        let has_formula = array_ends.get(column).is_some_and(|last| row <= *last);
                        (cell, next_column) = (OpenCell { column, attributes, has_formula }, column + 1);
                        text.text.clear();
                    }
                    "f" => {
                        cell.has_formula = true;
                        if self.is_uncalculated
                            && let Some((column, last)) = array_end(&attributes)
                        {
                            let ends = array_ends.get_mut(cell.column..=column.min(CELLS_MAX - 1)).unwrap_or_default();
                            self.keep(ends.len())?;
                            ends.fill(last);
                        }
                    }
                    "col" if is_set(&attributes, "hidden") => {
                        let [first, last] =
                            ["min", "max"].map(|name| attribute(&attributes, name).parse().unwrap_or(0));
                        let columns = usize::saturating_sub(first, 1)..last.min(CELLS_MAX);
                        hidden_columns.get_mut(columns).unwrap_or_default().fill(true);
                    }
                    "mergeCell" => {
                        self.keep(2 * ENTRY_BYTES)?;
                        sheet.merged.extend(merged_rows(attribute(&attributes, "ref")));
                    }
                    _ => {}
                },
                XmlPart::End(tag) if tag == "c" => {
                    let stored = std::mem::take(&mut text.text);
                    let Some((value, is_rounded)) = self.value(&cell, &stored, texts)? else { continue };
                    FileError::check_count(cell.column as u64 + 1, CELLS_MAX as u64, "columns")?;
                    let remarks = sheet.remarks.len();
                    if is_rounded {
                        sheet.remark(ProblemCode::RoundedByFormat, Some(cell.column), row, &stored);
                    }
                    if hidden_columns[cell.column] {
                        sheet.remark(ProblemCode::HiddenCells, Some(cell.column), row, "");
                    }
                    self.keep((sheet.remarks.len() - remarks) * 8 * ENTRY_BYTES)?;
                    row_bytes += stored.len();
                    cells.insert(cell.column, value);
                }
                XmlPart::End(tag) if tag == "row" && !cells.is_empty() => {
                    self.keep(sheet.push(row, &std::mem::take(&mut cells)) + ENTRY_BYTES)?;
                    row_bytes = 0;
                    if is_hidden {
                        sheet.remark(ProblemCode::HiddenCells, None, row, "");
                    }
                }
                XmlPart::End(_) | XmlPart::Text(_) => {}
            }
        }
        Ok(sheet)
    }

    /// Returns what a cell shows, and whether that is rounded. `None` for an empty cell.
    fn value(&self, cell: &OpenCell, stored: &str, texts: &[Box<str>]) -> Result<Option<(CellValue, bool)>, FileError> {
        let text = match attribute(&cell.attributes, "t") {
            kind if stored.is_empty() && (kind == "str" || !cell.has_formula) => return Ok(None),
            _ if stored.is_empty() || self.is_uncalculated && cell.has_formula && stored == "0" => NO_RESULT.to_owned(),
            "s" => {
                let at = stored.trim().parse().ok().filter(|at: &usize| *at < texts.len());
                let at = at.ok_or(FileError::BadWorkbook("the text of a cell is missing: save it again"))?;
                return Ok((!texts[at].is_empty()).then_some((CellValue::Shared(at), false)));
            }
            "" | "n" => {
                let style = self.styles.get(attribute(&cell.attributes, "s").parse().unwrap_or(0));
                let format = style.and_then(|id| self.formats.get(id)).unwrap_or(&NumberFormat::General);
                let shown = format.show(stored, self.is_1904);
                let mut text = shown.text;
                let mut points = text.rmatch_indices('.').map(|(at, _)| at);
                if let Some(at) = points.find(|at| text[at + 1..].starts_with(|next: char| next.is_ascii_digit())) {
                    text.replace_range(at..=at, NUMBER_MARK);
                }
                return Ok(Some((CellValue::Text(text), shown.is_rounded)));
            }
            "b" => if matches!(stored, "1" | "true") { "TRUE" } else { "FALSE" }.to_owned(),
            _ => decode_characters(stored.to_owned()),
        };
        Ok(Some((CellValue::Text(text), false)))
    }
}

/// Returns the position of a cell such as `AB12`, from 0.
fn column_of(cell: &str) -> Option<usize> {
    let letters = cell.bytes().take_while(u8::is_ascii_uppercase).take(4);
    letters.fold(None, |column, letter| {
        Some((column.map_or(0, |column: usize| column + 1)) * 26 + usize::from(letter - b'A'))
    })
}

fn row_of(cell: &str) -> Option<u64> {
    cell.trim_start_matches(char::is_alphabetic).parse().ok()
}

/// Returns the last column and the last row that a formula fills, if it is one of an array.
fn array_end(attributes: &[(String, String)]) -> Option<(usize, u64)> {
    let (_, last) = attribute(attributes, "ref").split_once(':').filter(|_| attribute(attributes, "t") == "array")?;
    column_of(last).zip(row_of(last))
}

/// Returns the first row, the first column and the last row of a range such as `A2:B4`, if it has
/// several rows.
fn merged_rows(range: &str) -> Option<((u64, usize), u64)> {
    let (first, last) = range.split_once(':')?;
    let (first_row, last_row) = (row_of(first)?, row_of(last)?);
    (last_row > first_row).then_some(((first_row, column_of(first)?), last_row))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn columns_are_counted_from_their_letters() {
        assert_eq!(["A1", "Z9", "AB12", "12"].map(column_of), [Some(0), Some(25), Some(27), None]);
    }
}
