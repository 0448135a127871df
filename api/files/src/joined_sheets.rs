//! Makes one table of the sheets that have the same columns, and names everything else.

use std::collections::BTreeSet;

use crate::{
    delimited::Record,
    paired_tables::TablePlace,
    problem::{ProblemCode, Problems},
    table::{CellPlace, Columns, key},
    workbook::Workbook,
};

/// A sheet that belongs to the table.
struct JoinedSheet {
    number: usize,
    /// Rows up to this one are left out.
    header_row: u64,
    /// Added to the numbers of its rows, so that each row of the table has its own.
    offset: u64,
    /// The column of the table for each of its columns.
    columns: Vec<usize>,
}

/// The sheets of a table. The `line` of a record is its row in its own sheet.
pub struct JoinedSheets(Vec<JoinedSheet>);

/// Returns the compared names of columns in alphabetical order, and their positions.
fn sorted(header: &[String]) -> (Vec<String>, Vec<usize>) {
    let mut keys: Vec<_> = header.iter().map(|name| key(name)).zip(0..).collect();
    keys.sort();
    keys.into_iter().unzip()
}

impl JoinedSheets {
    pub fn single(number: usize) -> Self {
        Self(vec![JoinedSheet { number, header_row: 0, offset: 0, columns: Vec::new() }])
    }

    /// Returns two sheets with different columns, for [`Self::report`].
    pub fn pair(sheets: [&Self; 2], places: &[TablePlace; 2]) -> Self {
        let both = sheets.into_iter().zip(places).map(|(sheet, place)| JoinedSheet {
            number: sheet.0[0].number,
            header_row: place.header_row,
            offset: place.offset,
            columns: place.columns.clone().collect(),
        });
        Self(both.collect())
    }

    /// Adds the later sheets that have this header, in any order, in one of their first rows.
    pub fn join(&mut self, workbook: &Workbook, header: &[String], header_rows_max: usize) {
        let (keys, targets) = sorted(header);
        let first = self.0[0].number;
        let mut offset = workbook.sheets[first].last_row();
        for number in first + 1..workbook.sheets.len() {
            let found = workbook.rows(number).take(header_rows_max).find_map(|record| {
                let (own, positions) = (record.cells.len() == keys.len()).then(|| sorted(&record.cells))?;
                (own == keys).then_some((record.row, positions))
            });
            let Some((header_row, positions)) = found else { continue };
            let mut columns = vec![0; keys.len()];
            positions.iter().zip(&targets).for_each(|(own, target)| columns[*own] = *target);
            self.0.push(JoinedSheet { number, header_row, offset, columns });
            offset += workbook.sheets[number].last_row();
        }
    }

    pub fn records<'a>(&'a self, workbook: &'a Workbook) -> impl Iterator<Item = Record> {
        self.0.iter().flat_map(|sheet| {
            workbook.marked_rows(sheet.number).filter(|record| record.row > sheet.header_row).map(|record| {
                let mut cells = vec![String::new(); record.cells.len().max(sheet.columns.len())];
                for (at, cell) in record.cells.into_iter().enumerate() {
                    cells[sheet.column(at)] = cell;
                }
                Record { row: record.row + sheet.offset, line: record.line, cells }
            })
        })
    }

    /// Names further sheets, and the cells of imported columns that are not what they seem.
    pub fn report(&self, workbook: &Workbook, columns: &Columns, problems: &mut Problems) {
        let whole = |value, row| CellPlace { row, line: 1, column: "", value };
        for name in &workbook.hidden_sheets {
            let message = format!("the sheet \"{name}\" is hidden and is not imported");
            problems.leave_out(&whole(name.as_str(), 1), ProblemCode::SheetLeftOut, message);
        }
        let unused: BTreeSet<String> = columns.unused().into_iter().collect();
        for (number, sheet) in workbook.sheets.iter().enumerate().filter(|(_, sheet)| sheet.last_row() > 0) {
            let name = sheet.name.as_str();
            let Some(joined) = self.0.iter().find(|joined| joined.number == number) else {
                let message =
                    format!("the sheet \"{name}\" has other columns and is not imported: save it as a file of its own");
                problems.leave_out(&whole(name, 1), ProblemCode::SheetLeftOut, message);
                continue;
            };
            if joined.offset > 0 {
                let row = joined.offset + 1;
                let message = format!("the sheet \"{name}\" is imported too: its first row counts as row {row}");
                problems.keep(&whole(name, row), ProblemCode::SheetJoined, message);
            }
            for remark in sheet.remarks.values() {
                let column = remark.column.map_or("", |at| columns.name(joined.column(at)));
                if remark.column.is_some() && (column.is_empty() || unused.contains(column)) {
                    continue;
                }
                let what = match (remark.code, remark.column) {
                    (ProblemCode::RoundedByFormat, _) => {
                        "the cell shows a rounded number: it is imported so only if it has more than two decimals"
                    }
                    (ProblemCode::MergedNumber, _) => {
                        "the number in merged cells counts in full for each of their rows"
                    }
                    (_, Some(_)) => "the column is hidden, and is imported",
                    (_, None) => "the row is hidden, and is imported",
                };
                let place =
                    CellPlace { row: remark.row + joined.offset, line: remark.row, column, value: &remark.value };
                problems.keep(&place, remark.code, format!("{what} (cases in the sheet \"{name}\": {})", remark.count));
            }
        }
    }
}

impl JoinedSheet {
    fn column(&self, own: usize) -> usize {
        self.columns.get(own).copied().unwrap_or(own)
    }
}
