//! Writes tables for people and spreadsheets, one row after the other, so that the size of a file does
//! not matter.

mod archive;
pub mod escape;
mod workbook;

use std::io::{self, Write};

use agora_domain::{address::Address, fields::FIELD_PREFIX};

pub use self::archive::ArchiveWriter;
use self::workbook::WorkbookWriter;
use crate::escape::{escape_escaped, escape_formula};

/// What the cells of a column contain.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ColumnKind {
    Text,
    /// Short texts that can look like numbers, such as SKUs and barcodes.
    Code,
    /// Numbers with a decimal point.
    Number,
    /// Numbers that a workbook shows with their two to four decimals, such as `144.90`.
    Decimal,
    /// Local days, or times such as `2026-11-20 10:30:00`. A workbook has them as dates.
    Time,
}

impl ColumnKind {
    fn is_numeric(self) -> bool {
        matches!(self, Self::Number | Self::Decimal)
    }
}

#[derive(Clone, Copy, Debug)]
pub struct TableColumn {
    pub name: &'static str,
    pub kind: ColumnKind,
}

impl TableColumn {
    pub const fn text(name: &'static str) -> Self {
        Self { name, kind: ColumnKind::Text }
    }

    pub const fn code(name: &'static str) -> Self {
        Self { name, kind: ColumnKind::Code }
    }

    pub const fn number(name: &'static str) -> Self {
        Self { name, kind: ColumnKind::Number }
    }

    pub const fn time(name: &'static str) -> Self {
        Self { name, kind: ColumnKind::Time }
    }
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum TableFormat {
    /// UTF-8, with commas and CRLF.
    Csv {
        /// Whether the file begins with a byte-order mark. Excel does not recognise UTF-8 without it.
        has_mark: bool,
    },
    Xlsx,
    /// One flat JSON object per row, whose names are the columns.
    Ndjson,
}

impl TableFormat {
    /// Returns the ending of a file's name.
    pub fn ending(self) -> &'static str {
        match self {
            Self::Csv { .. } => "csv",
            Self::Xlsx => "xlsx",
            Self::Ndjson => "ndjson",
        }
    }

    pub fn content_type(self) -> &'static str {
        match self {
            Self::Csv { .. } => "text/csv; charset=utf-8",
            Self::Xlsx => "application/vnd.openxmlformats-officedocument.spreadsheetml.sheet",
            Self::Ndjson => "application/x-ndjson",
        }
    }
}

/// The columns of the address to which an order is shipped.
pub const ADDRESS_COLUMNS: &[TableColumn] = &[
    TableColumn::text("recipient"),
    TableColumn::text("phone"),
    TableColumn::text("country"),
    TableColumn::text("region"),
    TableColumn::text("city"),
    TableColumn::text("district"),
    TableColumn::text("line1"),
    TableColumn::text("line2"),
    TableColumn::text("postal_code"),
];

/// Returns the cells of an address, in the order of [`ADDRESS_COLUMNS`]. Files have the company at
/// their end, because programs read the older columns by position.
pub fn address_cells(address: Address) -> [String; 9] {
    let Address { name, phone, country, region, city, district, line1, line2, postal_code, company: _ } = address;
    [name, phone, country, region.unwrap_or_default(), city, district, line1, line2, postal_code]
}

/// Writes a table in one of the formats.
pub struct TableWriter<W: Write> {
    columns: Vec<(String, ColumnKind)>,
    sink: TableSink<W>,
    line: String,
}

enum TableSink<W: Write> {
    Text(W),
    JsonLines(W),
    Workbook(Box<WorkbookWriter<W>>),
}

impl<W: Write> TableWriter<W> {
    /// Begins a table with the names of its columns. `title` is the name of the sheet in a workbook.
    ///
    /// # Errors
    /// When the output cannot be written.
    pub fn begin(output: W, format: TableFormat, title: &'static str, columns: &[TableColumn]) -> io::Result<Self> {
        let names: Vec<&str> = columns.iter().map(|column| column.name).collect();
        Self::with_headings(output, format, title, columns, &names)
    }

    /// Begins a table that has a further column for each of the own fields with these `keys`.
    ///
    /// # Errors
    /// When the output cannot be written.
    pub fn with_fields(
        output: W,
        format: TableFormat,
        title: &'static str,
        columns: &[TableColumn],
        keys: &[String],
    ) -> io::Result<Self> {
        let own: Vec<String> = keys.iter().map(|key| format!("{FIELD_PREFIX}{key}")).collect();
        let mut names: Vec<&str> = columns.iter().map(|column| column.name).collect();
        names.extend(own.iter().map(String::as_str));
        let mut all = columns.to_vec();
        all.resize(names.len(), TableColumn::text(FIELD_PREFIX));

        let mut table = Self::with_headings(output, format, title, &all, &names)?;
        table.columns.truncate(columns.len());
        table.columns.extend(own.into_iter().map(|name| (name, ColumnKind::Text)));
        Ok(table)
    }

    /// Begins a table whose first row is for people. NDJSON still has the names of the columns.
    ///
    /// # Errors
    /// When the output cannot be written.
    pub fn with_headings(
        mut output: W,
        format: TableFormat,
        title: &'static str,
        columns: &[TableColumn],
        headings: &[&str],
    ) -> io::Result<Self> {
        let sink = match format {
            TableFormat::Xlsx => {
                TableSink::Workbook(Box::new(WorkbookWriter::begin(output, title, columns, headings)?))
            }
            TableFormat::Ndjson => TableSink::JsonLines(output),
            TableFormat::Csv { has_mark } => {
                let mut line = String::from(if has_mark { "\u{feff}" } else { "" });
                for (at, heading) in headings.iter().enumerate() {
                    if at > 0 {
                        line.push(',');
                    }
                    push_cell(&mut line, heading, ColumnKind::Text);
                }
                write!(output, "{line}\r\n")?;
                TableSink::Text(output)
            }
        };
        let columns = columns.iter().map(|column| (column.name.to_owned(), column.kind)).collect();
        Ok(Self { columns, sink, line: String::new() })
    }

    /// Writes a row with one cell for each column.
    ///
    /// # Errors
    /// When the output cannot be written.
    pub fn row<T: AsRef<str>>(&mut self, cells: &[T]) -> io::Result<()> {
        assert_eq!(cells.len(), self.columns.len(), "a row has one cell for each column");
        match &mut self.sink {
            TableSink::Workbook(workbook) => workbook.row(cells),
            TableSink::JsonLines(output) => {
                output.write_all(b"{")?;
                for (at, (cell, column)) in cells.iter().zip(&self.columns).enumerate() {
                    if at > 0 {
                        output.write_all(b",")?;
                    }
                    write_member(output, column, cell.as_ref())?;
                }
                output.write_all(b"}\n")
            }
            TableSink::Text(output) => {
                self.line.clear();
                for (at, (cell, column)) in cells.iter().zip(&self.columns).enumerate() {
                    if at > 0 {
                        self.line.push(',');
                    }
                    push_cell(&mut self.line, cell.as_ref(), column.1);
                }
                self.line.push_str("\r\n");
                output.write_all(self.line.as_bytes())
            }
        }
    }

    /// Completes the file.
    ///
    /// # Errors
    /// When the output cannot be written.
    pub fn finish(self) -> io::Result<()> {
        match self.sink {
            TableSink::Workbook(workbook) => workbook.finish(),
            TableSink::Text(mut output) | TableSink::JsonLines(mut output) => output.flush(),
        }
    }
}

fn write_member(output: &mut impl Write, (name, kind): &(String, ColumnKind), cell: &str) -> io::Result<()> {
    serde_json::to_writer(&mut *output, name)?;
    output.write_all(b":")?;
    match kind {
        ColumnKind::Number | ColumnKind::Decimal if cell.is_empty() => output.write_all(b"null"),
        ColumnKind::Number | ColumnKind::Decimal => output.write_all(cell.as_bytes()),
        ColumnKind::Text | ColumnKind::Code | ColumnKind::Time => {
            Ok(serde_json::to_writer(output, &*escape_escaped(cell))?)
        }
    }
}

fn push_cell(line: &mut String, cell: &str, kind: ColumnKind) {
    if kind.is_numeric() {
        line.push_str(cell);
        return;
    }
    let text = escape_formula(cell);
    // Some programs separate cells at semicolons or tabs too.
    let is_plain = !text.contains([',', ';', '\t', '"', '\r', '\n']) && text.trim() == text;
    if is_plain {
        line.push_str(&text);
        return;
    }
    line.push('"');
    for (at, part) in text.split('"').enumerate() {
        if at > 0 {
            line.push_str("\"\"");
        }
        line.push_str(part);
    }
    line.push('"');
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn ndjson_has_one_object_per_row() {
        let columns = [TableColumn::code("a"), TableColumn::number("b")];
        let mut bytes = Vec::new();
        let mut table = TableWriter::begin(&mut bytes, TableFormat::Ndjson, "A", &columns).unwrap();
        table.row(&["007", "-4.50"]).unwrap();
        table.row(&["=\"茶\"\n", ""]).unwrap();
        table.finish().unwrap();
        let lines = [r#"{"a":"007","b":-4.50}"#, r#"{"a":"=\"茶\"\n","b":null}"#, ""];
        assert_eq!(String::from_utf8(bytes).unwrap(), lines.join("\n"));
    }

    #[test]
    fn text_stays_text_whatever_it_contains() {
        const COLUMNS: &[TableColumn] = &[TableColumn::text("a"), TableColumn::number("b")];
        for (cell, written) in [
            ("Green tea", "Green tea"),
            ("茶, 100 g", "\"茶, 100 g\""),
            ("12\" plate\nblue", "\"12\"\" plate\nblue\""),
            ("=HYPERLINK(\"x\")", "\"'=HYPERLINK(\"\"x\"\")\""),
            ("+1+1", "'+1+1"),
            ("@name", "'@name"),
            ("\t=1", "\"'\t=1\""),
            ("", ""),
        ] {
            for has_mark in [false, true] {
                let mut bytes = Vec::new();
                let mut table = TableWriter::begin(&mut bytes, TableFormat::Csv { has_mark }, "A", COLUMNS).unwrap();
                table.row(&[cell, "-4.50"]).unwrap();
                table.finish().unwrap();
                let mark = if has_mark { "\u{feff}" } else { "" };
                assert_eq!(String::from_utf8(bytes).unwrap(), format!("{mark}a,b\r\n{written},-4.50\r\n"));
            }
        }
    }
}
