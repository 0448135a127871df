//! Makes one table of two that have different columns. The second is below the first and to its right,
//! so that each row keeps a number of its own and each column its meaning.

use std::ops::Range;

use crate::delimited::Record;

/// Maximum number of columns of each table. Rows get empty cells for those of the other.
pub const PAIRED_COLUMNS_MAX: usize = 200;

/// Where one of the two tables is in the whole.
pub struct TablePlace {
    /// Rows up to this one are left out.
    pub header_row: u64,
    /// Added to the numbers of its rows.
    pub offset: u64,
    pub columns: Range<usize>,
    /// Number of columns of both tables.
    width: usize,
}

impl TablePlace {
    /// Returns the places of the tables with these headers. The first ends in `last_row`.
    pub fn both([first, second]: [&Record; 2], last_row: u64) -> [Self; 2] {
        let (middle, width) = (first.cells.len(), first.cells.len() + second.cells.len());
        [
            Self { header_row: first.row, offset: 0, columns: 0..middle, width },
            Self { header_row: second.row, offset: last_row, columns: middle..width, width },
        ]
    }

    /// Returns a row of this table as a row of the whole. Cells without a column stay without one.
    pub fn moved(&self, mut record: Record) -> Option<Record> {
        if record.row <= self.header_row {
            return None;
        }
        let extra = record.cells.split_off(self.columns.len().min(record.cells.len()));
        let mut cells = vec![String::new(); self.columns.start];
        cells.append(&mut record.cells);
        if extra.iter().any(|cell| !cell.trim().is_empty()) {
            cells.resize(self.width, String::new());
            cells.extend(extra);
        }
        Some(Record { row: record.row + self.offset, line: record.line, cells })
    }
}
