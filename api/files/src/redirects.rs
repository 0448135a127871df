//! Reads a table of redirects: Shopify's file, or any two columns with or without a header, as CSV,
//! XLSX or NDJSON.

use agora_domain::ErrorText;

use crate::{
    container::Container,
    delimited::{Delimited, Record},
    encoding::{Decoded, TextEncoding, detect},
    error::FileError,
    escape::trim_cell,
    json_lines::JsonLines,
    table::key,
};

/// Maximum number of rows of a file.
const ROWS_MAX: usize = 10_000;
const FROM_NAMES: [&str; 8] = ["redirect from", "from", "source", "source url", "old", "old url", "path", "旧地址"];
const TO_NAMES: [&str; 8] = ["redirect to", "to", "target", "target url", "new", "new url", "destination", "新地址"];

#[derive(Debug, thiserror::Error)]
pub enum RedirectFileError {
    #[error(transparent)]
    File(#[from] FileError),
    #[error("the file is not a text in a known encoding: save it as CSV in UTF-8")]
    NotText,
    #[error("the file does not say its encoding: name it, such as {name} if the file contains {preview:?}")]
    OpenEncoding { name: String, preview: String },
    #[error("the workbook must have one sheet: save the one with the redirects as CSV")]
    SeveralSheets,
    #[error("the file has more than {} rows: divide it into several files", ROWS_MAX)]
    TooManyRows,
}

/// These messages have no translations, so each is its own key.
impl From<RedirectFileError> for ErrorText {
    fn from(error: RedirectFileError) -> Self {
        Self::verbatim(error)
    }
}

#[derive(Debug)]
pub struct RedirectRow {
    /// As a spreadsheet shows it, from 1.
    pub row: u64,
    pub from: String,
    pub to: String,
    /// Whether there are cells beyond the last column, as when an address contains the delimiter.
    pub has_extra_cells: bool,
}

#[derive(Debug, Default)]
pub struct RedirectTable {
    pub rows: Vec<RedirectRow>,
    pub ignored_columns: Vec<String>,
}

/// Returns all rows that are not blank. A first row with unknown names counts as a redirect, so that
/// it is reported and not dropped.
///
/// # Errors
/// When the file as a whole cannot be read, or `encoding` is needed and missing.
pub fn read_redirects(bytes: &[u8], encoding: Option<TextEncoding>) -> Result<RedirectTable, RedirectFileError> {
    if bytes.starts_with(b"PK\x03\x04") {
        let workbook = Container::new(&|| Ok(Box::new(bytes)))?.workbook.ok_or(RedirectFileError::NotText)?;
        if workbook.sheets.len() != 1 {
            return Err(RedirectFileError::SeveralSheets);
        }

        return table_of(workbook.rows(0).map(Ok));
    }
    if bytes.starts_with(b"{") {
        let header = Record { row: 0, line: 0, cells: JsonLines::new(bytes).header()? };
        return table_of(std::iter::once(Ok(header)).chain(JsonLines::new(bytes)));
    }
    // Old workbooks, PDF and gzip.
    let starts: [&[u8]; 3] = [b"\xd0\xcf\x11\xe0", b"%PDF", b"\x1f\x8b"];
    if starts.iter().any(|start| bytes.starts_with(start)) {
        return Err(RedirectFileError::NotText);
    }
    let detected = detect(&|| Ok(Box::new(bytes)), encoding)?;
    if detected.is_open {
        let preview = detected.choices.into_iter().next().map(|(_, preview)| preview).unwrap_or_default();
        return Err(RedirectFileError::OpenEncoding { name: detected.encoding.name(), preview });
    }
    let records = |delimiter: u8| {
        let all = Delimited::new(Decoded::new(Box::new(bytes), detected.encoding), delimiter);
        all.filter(|record| !record.as_ref().is_ok_and(Record::is_blank))
    };
    // Addresses contain commas more often than the other delimiters.
    let divides =
        |delimiter: &u8| records(*delimiter).next().and_then(Result::ok).is_some_and(|first| first.cells.len() > 1);
    let delimiter = (*b"\t;|").into_iter().find(divides).unwrap_or(b',');
    table_of(records(delimiter))
}

fn table_of(records: impl Iterator<Item = Result<Record, FileError>>) -> Result<RedirectTable, RedirectFileError> {
    let mut table = RedirectTable::default();
    let (mut from, mut to, mut width) = (0, 1, 2);
    for (number, record) in records.filter(|record| !record.as_ref().is_ok_and(Record::is_blank)).enumerate() {
        let Record { row, cells, .. } = record?;
        let column = |names: &[&str]| cells.iter().position(|name| names.contains(&key(name).as_str()));
        if number == 0
            && let Some(found) = column(&FROM_NAMES).zip(column(&TO_NAMES))
        {
            (from, to, width) = (found.0, found.1, cells.len());
            let others = cells.iter().enumerate().filter(|(at, name)| ![from, to].contains(at) && !name.is_empty());
            table.ignored_columns = others.map(|(_, name)| name.clone()).collect();
            continue;
        }
        if table.rows.len() == ROWS_MAX {
            return Err(RedirectFileError::TooManyRows);
        }
        let cell = |at: usize| cells.get(at).map_or("", |cell| trim_cell(cell)).to_owned();
        let has_extra_cells = cells.iter().skip(width).any(|cell| !trim_cell(cell).is_empty());
        table.rows.push(RedirectRow { row, from: cell(from), to: cell(to), has_extra_cells });
    }
    Ok(table)
}
