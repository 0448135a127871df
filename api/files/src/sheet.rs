//! The cells of a sheet, kept in about the memory that they would need as CSV.

use std::collections::BTreeMap;

use crate::{
    escape::shorten,
    problem::{ProblemCode, VALUE_CHARS_SHOWN},
};

/// Bytes that UTF-8 does not use: between cells, and before the number of a shared text.
const SEPARATOR: u8 = 0xff;
const SHARED: u8 = 0xfe;

/// Cells that the preview names. One remark stands for all of its kind in a column.
pub struct Remark {
    pub code: ProblemCode,
    /// `None` for whole rows.
    pub column: Option<usize>,
    /// The first row, and its value.
    pub row: u64,
    pub value: String,
    pub count: u64,
}

#[derive(Default)]
pub struct Sheet {
    pub name: String,
    /// Rows with contents, in ascending order.
    rows: Vec<(u64, Box<[u8]>)>,
    /// The last row of merged cells, by their first row and column.
    pub merged: BTreeMap<(u64, usize), u64>,
    pub remarks: BTreeMap<(ProblemCode, Option<usize>), Remark>,
}

/// What a cell contains.
pub enum CellValue {
    Text(String),
    /// The position of a text in the list of the workbook.
    Shared(usize),
}

impl Sheet {
    pub fn new(name: String) -> Self {
        Self { name, ..Self::default() }
    }

    /// Adds a row, and returns the memory that it takes.
    pub fn push(&mut self, row: u64, cells: &BTreeMap<usize, CellValue>) -> usize {
        let (mut bytes, mut last) = (Vec::new(), 0);
        for (column, cell) in cells {
            bytes.resize(bytes.len() + column - last, SEPARATOR);
            last = *column;
            match cell {
                CellValue::Text(text) => bytes.extend(text.as_bytes()),
                CellValue::Shared(at) => bytes.extend([SHARED].into_iter().chain(at.to_string().bytes())),
            }
        }
        let size = bytes.len() + size_of::<(u64, Box<[u8]>)>();
        self.rows.push((row, bytes.into()));
        size
    }

    pub fn remark(&mut self, code: ProblemCode, column: Option<usize>, row: u64, value: &str) {
        let first = || Remark { code, column, row, value: shorten(value, VALUE_CHARS_SHOWN), count: 0 };
        self.remarks.entry((code, column)).or_insert_with(first).count += 1;
    }

    /// Returns the number of the last row with contents, or 0.
    pub fn last_row(&self) -> u64 {
        self.rows.last().map_or(0, |(row, _)| *row)
    }

    /// Returns the rows with their numbers. A cell that is merged over several rows is in each of them.
    pub fn rows<'a>(&'a self, texts: &'a [Box<str>]) -> impl Iterator<Item = (u64, Vec<&'a str>)> {
        let mut above: BTreeMap<usize, (u64, &str)> = BTreeMap::new();
        self.rows.iter().map(move |(row, bytes)| {
            let mut cells: Vec<&str> = bytes.split(|byte| *byte == SEPARATOR).map(|cell| text(cell, texts)).collect();
            above.retain(|_, (last, _)| *last >= *row);
            for (column, (_, text)) in &above {
                cells.resize(cells.len().max(column + 1), "");
                cells[*column] = text;
            }
            for ((_, column), last) in self.merged.range((*row, 0)..(row + 1, 0)) {
                above.extend(cells.get(*column).map(|text| (*column, (*last, *text))));
            }
            (*row, cells)
        })
    }
}

fn text<'a>(cell: &'a [u8], texts: &'a [Box<str>]) -> &'a str {
    match cell {
        [] => "",
        [SHARED, digits @ ..] => {
            let at = str::from_utf8(digits).ok().and_then(|digits| digits.parse::<usize>().ok());
            at.and_then(|at| texts.get(at)).map_or("", |text| text)
        }
        _ => str::from_utf8(cell).unwrap_or_default(),
    }
}
