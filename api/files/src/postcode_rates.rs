//! Reads a table of US sales tax rates by ZIP code, such as those of Avalara and `WooCommerce`.
//!
//! Columns are found by name. An unreadable value rejects the whole file, because a table replaces the
//! earlier one. Rows that are no standard rate of a ZIP code are only reported.

use std::{collections::BTreeMap, ops::RangeInclusive};

use agora_domain::{ErrorText, country::Country, pricing::PostcodeRate, typed::plain_code};

use crate::{
    container::Container,
    delimited::{Delimited, Record},
    encoding::{Decoded, detect},
    error::FileError,
    escape::shorten,
    problem::{ProblemCode, VALUE_CHARS_SHOWN},
    source::{DELIMITERS, HEADER_ROWS_MAX},
    table::{Cells, ColumnIndex, Columns, is_total},
};

/// Maximum number of ZIP codes in all rows, with each one of a range.
const POSTCODES_MAX: u64 = 300_000;
/// Maximum number of priorities, whose rates are added.
const PRIORITY_MAX: u8 = 99;
/// No place has a higher sales tax, so that 0.08 and 8 can only mean the same.
const RATE_PPM_MAX: u32 = 200_000;
/// Only here is a short ZIP code one whose zeros a spreadsheet has dropped. New York has three more.
const STATES_WITH_ZEROS: [&str; 10] = ["AE", "CT", "MA", "ME", "NH", "NJ", "PR", "RI", "VI", "VT"];
const NEW_YORK_WITH_ZEROS: [u32; 3] = [501, 544, 6390];

#[derive(Debug, thiserror::Error)]
#[error("{}", self.text())]
pub enum RateFileError {
    #[error(transparent)]
    File(#[from] FileError),
    NoRates,
    State(u64, String),
    Postcode(u64, String),
    Rate(u64, String),
    Priority(u64, String),
    ExtraCells(u64),
    Compound(u64),
    Rounded(u64),
}

impl RateFileError {
    pub fn text(&self) -> ErrorText {
        match self {
            Self::File(error) => ErrorText::verbatim(error),
            Self::NoRates => ErrorText::new(
                "the file has no rates of US ZIP codes: it needs columns such as State, ZipCode and Rate",
            ),
            Self::State(row, value) => {
                ErrorText::new("row {row}: \"{value}\" is no US state such as NY").with("row", row).with("value", value)
            }
            Self::Postcode(row, value) => ErrorText::new("row {row}: \"{value}\" is no ZIP code of five digits")
                .with("row", row)
                .with("value", value),
            Self::Rate(row, value) => {
                ErrorText::new("row {row}: \"{value}\" is no rate up to 20%, such as 0.08875 or 8.875%")
                    .with("row", row)
                    .with("value", value)
            }
            Self::Priority(row, value) => ErrorText::new("row {row}: \"{value}\" is no priority from 0 to 99")
                .with("row", row)
                .with("value", value),
            Self::ExtraCells(row) => {
                ErrorText::new("row {row} has more cells than columns: put values with a comma in quotation marks")
                    .with("row", row)
            }
            Self::Compound(row) => {
                ErrorText::new("row {row}: a tax on another tax is not supported: set Compound to 0").with("row", row)
            }
            Self::Rounded(row) => {
                ErrorText::new("row {row}: the workbook hides decimals of a number: show them all, and save it again")
                    .with("row", row)
            }
        }
    }
}

type RateResult<T> = Result<T, RateFileError>;

#[derive(Debug, Default, PartialEq, Eq)]
pub struct RateTable {
    /// By state, such as `NY`, and by ZIP code.
    pub states: BTreeMap<&'static str, BTreeMap<u32, PostcodeRate>>,
    /// The first row and the number of rows, by the code of a remark.
    pub remarks: BTreeMap<&'static str, (u64, u64)>,
}

/// # Errors
/// The file or one of its values cannot be read, or it has no rate.
pub fn read_postcode_rates(bytes: &[u8]) -> RateResult<RateTable> {
    read_tables(&Container::new(&|| Ok(Box::new(bytes)))?)
}

fn read_tables(file: &Container<'_>) -> RateResult<RateTable> {
    let mut reader = RateReader::default();

    if let Some(workbook) = &file.workbook {
        for (number, sheet) in workbook.sheets.iter().enumerate() {
            let is_table = reader.read(&mut workbook.rows(number).map(Ok))?;
            let rounded = sheet.remarks.values().find(|remark| is_table && remark.code == ProblemCode::RoundedByFormat);
            rounded.map_or(Ok(()), |remark| Err(RateFileError::Rounded(remark.row)))?;
        }
        return reader.finish();
    }

    // All values are ASCII, so a doubt about the encoding does not matter.
    let encoding = detect(&|| file.open(), None)?.encoding;
    for number in 0..=usize::from(file.pair().is_some()) {
        for delimiter in DELIMITERS {
            let text = Decoded::new(file.open_text(number).map_err(FileError::from)?, encoding);
            if reader.read(&mut Delimited::new(text, delimiter))? {
                break;
            }
        }
    }
    reader.finish()
}

struct RateColumns {
    all: Columns,
    state: ColumnIndex,
    zip: ColumnIndex,
    combined: Option<ColumnIndex>,
    /// In the order of [`PostcodeRate::parts_ppm`].
    parts: [Option<ColumnIndex>; 5],
    country: Option<ColumnIndex>,
    city: Option<ColumnIndex>,
    class: Option<ColumnIndex>,
    priority: Option<ColumnIndex>,
    compound: Option<ColumnIndex>,
}

impl RateColumns {
    fn of(header: &Record) -> Option<Self> {
        let bare = |name: &String| {
            let letters = name.to_lowercase().replace(|sign: char| !sign.is_ascii_alphabetic(), "");
            ["estimated", "sales", "tax", "code"].iter().fold(letters, |name, word| name.replace(word, ""))
        };
        let keys: Vec<String> = header.cells.iter().map(bare).collect();
        let find = |names: &[&str]| names.iter().find_map(|name| keys.iter().position(|key| key == name));

        let combined = find(&["combinedrate", "totalrate", "rate"]);
        let parts = ["staterate", "countyrate", "cityrate", "specialrate", "localrate"].map(|name| find(&[name]));
        let has_all_parts =
            matches!(parts, [Some(_), Some(_), Some(_), Some(_), None] | [Some(_), None, None, None, Some(_)]);
        if combined.is_none() && !has_all_parts {
            return None;
        }

        Some(Self {
            state: find(&["state"])?,
            zip: find(&["zip", "postzip", "zippost", "post", "postal"])?,
            all: Columns::new(&header.cells),
            combined,
            parts,
            country: find(&["country"]),
            city: find(&["city"]),
            class: find(&["class"]),
            priority: find(&["priority"]),
            compound: find(&["compound"]),
        })
    }

    /// Returns the combined rate of a row, and its parts unless they contradict it.
    fn rate(&self, cells: Cells<'_>) -> RateResult<(u32, Option<PostcodeRate>)> {
        let main = self.combined.or(self.parts[0]);
        let wrong = |column| RateFileError::Rate(cells.record.row, shown(cells.text(column)));
        let number = |column: Option<ColumnIndex>| match cells.text(column) {
            "" | "-" if column != main => Ok(0.0),
            text => plain_code(text.trim_end_matches('%')).replace(',', ".").parse::<f64>().map_err(|_| wrong(column)),
        };
        let has_sign =
            |column: Option<ColumnIndex>| cells.text(column).ends_with('%') || cells.place(column).column.contains('%');
        let is_plain_percent = |column| !has_sign(column) && number(column).is_ok_and(|value| value >= 1.0);
        let is_row_in_percent = self.parts.into_iter().chain([main]).any(is_plain_percent);
        let ppm = |column: Option<ColumnIndex>| -> RateResult<i32> {
            let value = number(column)? * if is_row_in_percent || has_sign(column) { 1e4 } else { 1e6 };
            let is_exact = (value - value.round()).abs() < 0.01 && value.abs() <= f64::from(RATE_PPM_MAX);
            if is_exact { Ok(value.round() as i32) } else { Err(wrong(column)) }
        };

        let mut parts = [0; 5];
        for (part, column) in parts.iter_mut().zip(self.parts) {
            *part = ppm(column)?;
        }
        let sum: i32 = parts.iter().sum();
        let combined = if self.combined.is_some() { ppm(main)? } else { sum };
        parts[4] += combined - sum;

        let is_divided = parts.iter().all(|part| *part >= 0);
        let divided = is_divided.then(|| PostcodeRate { parts_ppm: parts.map(i32::unsigned_abs) });
        Ok((u32::try_from(combined).map_err(|_| wrong(main))?, divided))
    }
}

#[derive(Clone, Copy)]
struct RateRow {
    row: u64,
    rate: PostcodeRate,
    /// The number of ZIP codes in its range. The narrowest row of each priority applies.
    width: u32,
    is_compound: bool,
}

#[derive(Default)]
struct RateReader {
    /// By state, ZIP code and priority. A row without a ZIP code is for the whole state.
    rows: BTreeMap<(&'static str, Option<u32>, u8), RateRow>,
    postcodes: u64,
    table: RateTable,
}

impl RateReader {
    /// Returns false if the records have no header of rates.
    fn read(&mut self, records: &mut dyn Iterator<Item = Result<Record, FileError>>) -> RateResult<bool> {
        let header = (&mut *records).take(HEADER_ROWS_MAX).map_while(Result::ok).find_map(|row| RateColumns::of(&row));
        let Some(mut columns) = header else { return Ok(false) };

        for record in records {
            let record = record?;
            let has_number = record.cells.iter().any(|cell| cell.starts_with(|sign: char| sign.is_ascii_digit()));
            if !has_number && let Some(next) = RateColumns::of(&record) {
                // The files of several states were joined.
                columns = next;
            } else if !record.is_blank() {
                self.add(&columns, &record)?;
            }
        }
        Ok(true)
    }

    fn add(&mut self, columns: &RateColumns, record: &Record) -> RateResult<()> {
        let cells = Cells { columns: &columns.all, record };
        let row = record.row;
        let is_any = |column, own: &[&str]| {
            ["", "*"].iter().chain(own).any(|word| cells.text(column).eq_ignore_ascii_case(word))
        };
        let is_statewide = is_any(Some(columns.zip), &[]);
        let filled: Vec<&str> = record.cells.iter().map(|cell| cell.trim()).filter(|cell| !cell.is_empty()).collect();
        let omissions = [
            ("NO_RATE", filled.len() < 2 || is_total(filled[0])),
            ("OTHER_COUNTRY", !is_any(columns.country, &["US", "USA", "United States"])),
            ("OTHER_CLASS", !is_any(columns.class, &["standard"])),
            ("NO_POSTCODE", is_statewide && (!is_any(columns.city, &[]) || is_any(Some(columns.state), &[]))),
        ];
        if let Some((code, _)) = omissions.into_iter().find(|(_, applies)| *applies) {
            self.remark(code, row);
            return Ok(());
        }
        if record.cells.iter().skip(columns.all.len()).any(|cell| !cell.trim().is_empty()) {
            return Err(RateFileError::ExtraCells(row));
        }

        let state = cells.text(Some(columns.state));
        let state = state_code(state).ok_or_else(|| RateFileError::State(row, shown(state)))?;
        let given = cells.text(columns.priority);
        let priority =
            if given.is_empty() { Some(1) } else { given.parse::<u8>().ok().filter(|one| *one <= PRIORITY_MAX) };
        let priority = priority.ok_or_else(|| RateFileError::Priority(row, shown(given)))?;
        let (combined_ppm, divided) = columns.rate(cells)?;
        if divided.is_none() {
            self.remark("PARTS_DIFFER", row);
        }

        let rate = divided.unwrap_or(PostcodeRate::undivided(combined_ppm));
        let own = RateRow { row, rate, width: 0, is_compound: cells.text(columns.compound) == "1" };
        if is_statewide {
            self.remark("WHOLE_STATE", row);
            self.rows.entry((state, None, priority)).or_insert(own);
            return Ok(());
        }
        for text in cells.text(Some(columns.zip)).split(';').filter(|text| !text.trim().is_empty()) {
            let zips = zip_range(state, text).ok_or_else(|| RateFileError::Postcode(row, shown(text)))?;
            self.add_range(state, zips, priority, own)?;
        }
        Ok(())
    }

    fn add_range(
        &mut self,
        state: &'static str,
        zips: RangeInclusive<u32>,
        priority: u8,
        own: RateRow,
    ) -> RateResult<()> {
        let own = RateRow { width: zips.end() - zips.start() + 1, ..own };
        self.postcodes += u64::from(own.width);
        FileError::check_count(self.postcodes, POSTCODES_MAX, "ZIP codes")?;

        let mut has_conflict = false;
        for zip in zips {
            let known = self.rows.entry((state, Some(zip), priority)).or_insert(own);
            has_conflict |= known.width == own.width && known.rate != own.rate;
            if own.width < known.width {
                *known = own;
            }
        }
        if has_conflict {
            self.remark("DUPLICATE", own.row);
        }
        Ok(())
    }

    fn remark(&mut self, code: &'static str, row: u64) {
        self.table.remarks.entry(code).or_insert((row, 0)).1 += 1;
    }

    /// Adds up one row of each priority, as `WooCommerce` does.
    fn finish(self) -> RateResult<RateTable> {
        let Self { rows, mut table, .. } = self;
        for &(state, zip, _) in rows.keys() {
            let Some(zip) = zip else { continue };
            let both =
                [None, Some(zip)].into_iter().flat_map(|zip| rows.range((state, zip, 0)..=(state, zip, PRIORITY_MAX)));
            let mut layers = BTreeMap::new();
            layers.extend(both.map(|(key, layer)| (key.2, *layer)));

            let mut sum = PostcodeRate::default();
            for layer in layers.values() {
                sum.parts_ppm = std::array::from_fn(|at| sum.parts_ppm[at] + layer.rate.parts_ppm[at]);
                if layer.is_compound && layers.len() > 1 {
                    return Err(RateFileError::Compound(layer.row));
                }
                if sum.rate_ppm() > RATE_PPM_MAX {
                    return Err(RateFileError::Rate(layer.row, format!("{}%", f64::from(sum.rate_ppm()) / 1e4)));
                }
            }
            table.states.entry(state).or_default().insert(zip, sum);
        }
        if table.states.is_empty() { Err(RateFileError::NoRates) } else { Ok(table) }
    }
}

fn shown(value: &str) -> String {
    shorten(value, VALUE_CHARS_SHOWN)
}

fn state_code(text: &str) -> Option<&'static str> {
    let text = plain_code(text.trim_start_matches("US-"));
    let mut states = Country::of("US")?.regions.iter();
    states.find(|names| names.iter().any(|name| name.eq_ignore_ascii_case(&text)))?.first().map(String::as_str)
}

/// Reads `10001`, `10001-1234`, `100*` and `10001...10099`, also with the marks by which spreadsheets keep zeros.
fn zip_range(state: &str, text: &str) -> Option<RangeInclusive<u32>> {
    let bound = |text: &str, filler: &str| {
        let text = text.trim_matches([' ', '\'', '=', '"']).trim_end_matches(".0");
        let digits = match (text.strip_suffix('*'), text.split_once('-')) {
            (Some(start), _) => format!("{start}{}", filler.repeat(5_usize.saturating_sub(start.len()))),
            (None, Some((zip, extension))) if extension.len() == 4 => zip.to_owned(),
            _ => text.to_owned(),
        };
        let zip = digits.parse::<u32>().ok().filter(|_| !digits.starts_with('+'))?;
        let has_zeros = STATES_WITH_ZEROS.contains(&state) || (state == "NY" && NEW_YORK_WITH_ZEROS.contains(&zip));
        (digits.len() == 5 || (has_zeros && matches!(digits.len(), 3 | 4))).then_some(zip)
    };

    let text = plain_code(text).replace('…', "...");
    let (first, last) = text.split_once("...").unwrap_or((text.as_str(), text.as_str()));
    Some(bound(first, "0")?..=bound(last, "9")?).filter(|zips| !zips.is_empty())
}
