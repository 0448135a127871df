//! Records of a text file whose cells are separated by a character.
//!
//! The files come from many programs, so the reader accepts more than RFC 4180: line breaks of all
//! systems, quotation marks that are not doubled inside a text, and blanks around quoted cells. It
//! counts records as a spreadsheet does, including empty ones, and also the lines of the text.

use std::io::BufRead;

use crate::error::FileError;

/// Maximum size of one cell, in bytes. Without this limit, one missing quotation mark would put the
/// rest of the file into memory as a single cell.
pub const CELL_BYTES_MAX: usize = 1024 * 1024;
/// Maximum number of cells of one record.
pub const CELLS_MAX: usize = 4_096;
/// Maximum size of the text in one row, in bytes. A spreadsheet's cell has at most 32,767 characters.
pub const ROW_BYTES_MAX: usize = 4 * 1024 * 1024;
/// Maximum number of rows of a file.
pub const ROWS_MAX: u64 = 2_000_000;
/// Maximum number of records of a text, including empty ones: some programs write one after each row.
pub const LINES_MAX: u64 = 2 * ROWS_MAX;
/// Maximum number of cells of a file, including empty ones.
pub const FILE_CELLS_MAX: u64 = 50_000_000;

/// One record of a table.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Record {
    /// Number of the record, from 1. Every record counts.
    pub row: u64,
    /// Line of the text on which the record begins, from 1.
    pub line: u64,
    pub cells: Vec<String>,
}

#[derive(Clone, Copy, PartialEq, Eq)]
enum CellState {
    /// Before a cell, or after blanks at its beginning.
    Start,
    Plain,
    Quoted,
    /// After a quotation mark inside a quoted cell, and the given number of blanks.
    Closed(usize),
}

/// Reads records one after the other.
pub struct Delimited<R> {
    input: R,
    delimiter: u8,
    row: u64,
    line: u64,
    /// Line on which the current quotation mark was opened.
    opened: u64,
    /// True after a carriage return, whose line feed belongs to the same line break.
    after_return: bool,
    cell: Vec<u8>,
    /// Number of cells so far.
    cells: u64,
}

impl<R: BufRead> Delimited<R> {
    pub fn new(input: R, delimiter: u8) -> Self {
        Self { input, delimiter, row: 0, line: 1, opened: 1, after_return: false, cell: Vec::new(), cells: 0 }
    }

    fn read(&mut self) -> Result<Option<Record>, FileError> {
        let mut record = Record { row: self.row + 1, line: self.line, cells: Vec::new() };
        let mut state = CellState::Start;
        let (mut is_empty, mut row_bytes) = (true, 0);
        loop {
            let bytes = self.input.fill_buf()?;
            if bytes.is_empty() {
                if state == CellState::Quoted {
                    return Err(FileError::OpenQuote { line: self.opened });
                }
                if is_empty {
                    return Ok(None);
                }
                return self.finish(record);
            }
            let mut used = 0;
            let mut is_complete = false;
            for &byte in bytes {
                used += 1;
                if std::mem::take(&mut self.after_return) && byte == b'\n' {
                    continue;
                }
                is_empty = false;
                let is_break = matches!(byte, b'\n' | b'\r');
                if is_break {
                    self.line += 1;
                    self.after_return = byte == b'\r';
                }
                state = match state {
                    CellState::Quoted if byte == b'"' => CellState::Closed(0),
                    CellState::Quoted => {
                        self.cell.push(if is_break { b'\n' } else { byte });
                        CellState::Quoted
                    }
                    CellState::Closed(0) if byte == b'"' => {
                        self.cell.push(b'"');
                        CellState::Quoted
                    }
                    _ if byte == self.delimiter => {
                        finish_cell(&mut self.cell, &mut record)?;
                        CellState::Start
                    }
                    _ if is_break => {
                        is_complete = true;
                        break;
                    }
                    CellState::Closed(blanks) if byte == b' ' => CellState::Closed(blanks + 1),
                    // The quotation mark did not close the cell: it is part of the text.
                    CellState::Closed(blanks) => {
                        self.cell.push(b'"');
                        self.cell.extend(std::iter::repeat_n(b' ', blanks));
                        self.cell.push(byte);
                        CellState::Quoted
                    }
                    CellState::Start if byte == b'"' => {
                        self.cell.clear();
                        self.opened = self.line;
                        CellState::Quoted
                    }
                    CellState::Start if byte == b' ' => {
                        self.cell.push(byte);
                        CellState::Start
                    }
                    CellState::Start | CellState::Plain => {
                        self.cell.push(byte);
                        CellState::Plain
                    }
                };
                if self.cell.len() > CELL_BYTES_MAX {
                    let line = if state == CellState::Plain { record.line } else { self.opened };
                    return Err(FileError::LongCell { line, max_kib: CELL_BYTES_MAX / 1024 });
                }
            }
            self.input.consume(used);
            row_bytes += used;
            if row_bytes > ROW_BYTES_MAX {
                return Err(FileError::LongRow { row: record.row, max_mib: ROW_BYTES_MAX >> 20 });
            }
            if is_complete {
                return self.finish(record);
            }
        }
    }

    fn finish(&mut self, mut record: Record) -> Result<Option<Record>, FileError> {
        finish_cell(&mut self.cell, &mut record)?;
        self.row += 1;
        self.cells += record.cells.len() as u64;
        FileError::check_count(self.row, LINES_MAX, "lines")?;
        FileError::check_count(self.cells, FILE_CELLS_MAX, "cells")?;
        Ok(Some(record))
    }
}

impl<R: BufRead> Iterator for Delimited<R> {
    type Item = Result<Record, FileError>;

    fn next(&mut self) -> Option<Self::Item> {
        self.read().transpose()
    }
}

fn finish_cell(cell: &mut Vec<u8>, record: &mut Record) -> Result<(), FileError> {
    if cell.is_empty() {
        // A spreadsheet writes thousands of empty cells if whole rows have a colour.
        if record.cells.len() < CELLS_MAX {
            record.cells.push(String::new());
        }
        return Ok(());
    }
    // Only ASCII characters divide the text, so a cell is always valid UTF-8.
    record.cells.push(String::from_utf8_lossy(cell).into_owned());
    cell.clear();
    FileError::check_count(record.cells.len() as u64, CELLS_MAX as u64, "columns")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[track_caller]
    fn check(text: &str, expected: &[(u64, u64, &[&str])]) {
        // Small buffers put every boundary into the middle of something.
        for size in [1, 2, 3, 7, 1_000] {
            let input = std::io::BufReader::with_capacity(size, text.as_bytes());
            let records: Vec<Record> = Delimited::new(input, b',').map(Result::unwrap).collect();
            let expected: Vec<Record> = expected
                .iter()
                .map(|(row, line, cells)| Record {
                    row: *row,
                    line: *line,
                    cells: cells.iter().map(|cell| (*cell).to_owned()).collect(),
                })
                .collect();
            assert_eq!(records, expected, "{text:?} with a buffer of {size}");
        }
    }

    #[test]
    fn records_are_counted_as_in_a_spreadsheet() {
        check("a,b\n1,2", &[(1, 1, &["a", "b"]), (2, 2, &["1", "2"])]);
        check(
            "a\r\n\r\n\"x\r\ny\",z\r\nlast\r\n",
            &[(1, 1, &["a"]), (2, 2, &[""]), (3, 3, &["x\ny", "z"]), (4, 5, &["last"])],
        );
        check("a\rb\r", &[(1, 1, &["a"]), (2, 2, &["b"])]);
        check("a\n\nb\n", &[(1, 1, &["a"]), (2, 2, &[""]), (3, 3, &["b"])]);
        check("", &[]);
        check(",\n", &[(1, 1, &["", ""])]);
    }

    #[test]
    fn quotation_marks_may_be_written_carelessly() {
        check(r#""a ""b"" c",d"#, &[(1, 1, &[r#"a "b" c"#, "d"])]);
        check(r#""12" plate",5"#, &[(1, 1, &[r#"12" plate"#, "5"])]);
        check(r#"a, "b, c" ,12" plate"#, &[(1, 1, &["a", "b, c", r#"12" plate"#])]);
        check(r#""a" "b",c"#, &[(1, 1, &[r#"a" "b"#, "c"])]);
        check("\"\",x", &[(1, 1, &["", "x"])]);
    }

    #[test]
    fn a_missing_quotation_mark_is_reported_with_its_line() {
        let read = |text: String| Delimited::new(text.as_bytes(), b',').collect::<Result<Vec<_>, _>>().unwrap_err();
        assert!(matches!(read("a\nb,\"c\nd\ne".to_owned()), FileError::OpenQuote { line: 2 }));
        let long = format!("a\n\"{}", "x\n".repeat(CELL_BYTES_MAX));
        assert!(matches!(read(long), FileError::LongCell { line: 2, .. }));
    }
}
