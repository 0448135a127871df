//! Reasons why a whole file cannot be read. Problems of single rows are in [`crate::problem`].

use std::io;

use agora_domain::ErrorText;

/// A file that cannot be imported. The message says what the user can do.
#[derive(Debug, thiserror::Error)]
pub enum FileError {
    #[error("cannot read the file: {0}")]
    Io(#[source] io::Error),
    #[error("the assignment does not fit the file: {0}")]
    BadAssignment(String),
    #[error("the file is empty")]
    Empty,
    #[error("the file is larger than {max_mib} MiB: divide it into several files, each with the header row")]
    TooLarge { max_mib: u64 },
    #[error("row {row} contains more than {max_mib} MiB of text: shorten its cells")]
    LongRow { row: u64, max_mib: usize },
    #[error(
        "the cells contain more than {max_mib} MiB of text: divide the file into several, each with the header row"
    )]
    TooMuchText { max_mib: usize },
    #[error(
        "locations, options and attributes of all rows take more than {max_mib} MiB: shorten their names, or divide the \
         file into several"
    )]
    TooManyCopies { max_mib: usize },
    #[error("the file is {found}: {hint}")]
    OtherType { found: &'static str, hint: &'static str },
    #[error("this is {found}: {hint}")]
    OtherContent { found: &'static str, hint: &'static str },
    #[error(
        "no header row found in the first {rows} rows: the file needs one row with column names such as SKU, Name, \
         Price and Stock, and begins with: {start}"
    )]
    NoHeader { rows: usize, start: String },
    #[error(
        "no header row found, because the first {rows} rows have one cell each: separate the cells with commas, \
         semicolons or tabs, and put no whole row in quotation marks. The file begins with: {start}"
    )]
    OneColumn { rows: usize, start: String },
    #[error("the file has only one row: it needs a row with the names of the columns, and rows with values below it")]
    OneRow,
    #[error(
        "line {line}: a quotation mark opens a cell that is never closed: add the closing one, or write \"\" for a quotation mark inside a text"
    )]
    OpenQuote { line: u64 },
    #[error("line {line}: a cell has more than {max_kib} KiB: a quotation mark before it is probably not closed")]
    LongCell { line: u64, max_kib: usize },
    #[error("line {line}: the XML is damaged: {cause}")]
    BadXml { line: u64, cause: String },
    #[error("the XLSX file is damaged: {0}")]
    BadWorkbook(&'static str),
    #[error("the XLSX file or archive is incomplete or damaged: save or download it again")]
    BadArchive,
    #[error("the file is a ZIP archive with several tables ({names}): unpack it and import each of them")]
    SeveralTables { names: String },
    #[error("the file is JSON: export the products as CSV or XLSX, or as NDJSON with one flat object on each line")]
    Json,
    #[error("line {line} is not one JSON object with only texts, numbers, true, false and null: correct or remove it")]
    BadJsonLine { line: u64 },
    #[error("the file contains more than {max} {what}: remove some, or divide it into several files")]
    TooMany { max: u64, what: &'static str },
}

impl FileError {
    pub(crate) fn check_count(count: u64, max: u64, what: &'static str) -> Result<(), Self> {
        if count > max { Err(Self::TooMany { max, what }) } else { Ok(()) }
    }
}

/// These messages have no translations, so each is its own key.
impl From<FileError> for ErrorText {
    fn from(error: FileError) -> Self {
        Self::verbatim(error)
    }
}

impl From<io::Error> for FileError {
    /// Takes out the error of the file that a reader has put into an I/O error.
    fn from(error: io::Error) -> Self {
        error.downcast().unwrap_or_else(Self::Io)
    }
}
