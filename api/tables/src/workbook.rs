//! Writes a table as an XLSX workbook, row by row.
//!
//! Codes are text cells in columns formatted as text, so that a spreadsheet neither removes leading
//! zeros nor rounds barcodes, also in rows that people add.

use std::{
    fmt::Write as _,
    io::{self, Write},
};

use jiff::civil::{DateTime, date};

use super::{ColumnKind, TableColumn, archive::ArchiveWriter};
use crate::escape::{escape_escaped, push_xml};

/// Maximum number of rows of a sheet, including the header.
const SHEET_ROWS_MAX: u32 = 1_048_576;

const CONTENT_TYPES: &str = "<Types xmlns=\"http://schemas.openxmlformats.org/package/2006/content-types\">\
    <Default Extension=\"rels\" ContentType=\"application/vnd.openxmlformats-package.relationships+xml\"/>\
    <Default Extension=\"xml\" ContentType=\"application/vnd.openxmlformats-officedocument.spreadsheetml.worksheet+xml\"/>\
    <Override PartName=\"/xl/workbook.xml\" \
    ContentType=\"application/vnd.openxmlformats-officedocument.spreadsheetml.sheet.main+xml\"/>\
    <Override PartName=\"/xl/styles.xml\" \
    ContentType=\"application/vnd.openxmlformats-officedocument.spreadsheetml.styles+xml\"/></Types>";
const RELATIONSHIPS: &str = "<Relationships xmlns=\"http://schemas.openxmlformats.org/package/2006/relationships\">";
const OFFICE: &str = "http://schemas.openxmlformats.org/officeDocument/2006/relationships";
const MAIN: &str = "http://schemas.openxmlformats.org/spreadsheetml/2006/main";
/// Styles of cells: 0 is general, 1 is text, 2 is a heading, 3 is a time and 4 a day in the reader's
/// format, and 5 to 7 have two to four decimals.
const STYLES: &str = "<numFmts count=\"2\"><numFmt numFmtId=\"164\" formatCode=\"0.000\"/>\
    <numFmt numFmtId=\"165\" formatCode=\"0.0000\"/></numFmts>\
    <fonts count=\"2\"><font><sz val=\"11\"/><name val=\"Calibri\"/></font>\
    <font><b/><sz val=\"11\"/><name val=\"Calibri\"/></font></fonts>\
    <fills count=\"2\"><fill><patternFill patternType=\"none\"/></fill><fill><patternFill patternType=\"gray125\"/></fill></fills>\
    <borders count=\"1\"><border><left/><right/><top/><bottom/><diagonal/></border></borders>\
    <cellStyleXfs count=\"1\"><xf numFmtId=\"0\" fontId=\"0\" fillId=\"0\" borderId=\"0\"/></cellStyleXfs>\
    <cellXfs count=\"8\"><xf numFmtId=\"0\" fontId=\"0\" fillId=\"0\" borderId=\"0\" xfId=\"0\"/>\
    <xf numFmtId=\"49\" fontId=\"0\" fillId=\"0\" borderId=\"0\" xfId=\"0\" applyNumberFormat=\"1\"/>\
    <xf numFmtId=\"0\" fontId=\"1\" fillId=\"0\" borderId=\"0\" xfId=\"0\" applyFont=\"1\"/>\
    <xf numFmtId=\"22\" fontId=\"0\" fillId=\"0\" borderId=\"0\" xfId=\"0\" applyNumberFormat=\"1\"/>\
    <xf numFmtId=\"14\" fontId=\"0\" fillId=\"0\" borderId=\"0\" xfId=\"0\" applyNumberFormat=\"1\"/>\
    <xf numFmtId=\"2\" fontId=\"0\" fillId=\"0\" borderId=\"0\" xfId=\"0\" applyNumberFormat=\"1\"/>\
    <xf numFmtId=\"164\" fontId=\"0\" fillId=\"0\" borderId=\"0\" xfId=\"0\" applyNumberFormat=\"1\"/>\
    <xf numFmtId=\"165\" fontId=\"0\" fillId=\"0\" borderId=\"0\" xfId=\"0\" applyNumberFormat=\"1\"/>\
    </cellXfs><cellStyles count=\"1\"><cellStyle name=\"Normal\" xfId=\"0\" builtinId=\"0\"/></cellStyles>";
const DECLARATION: &str = "<?xml version=\"1.0\" encoding=\"UTF-8\" standalone=\"yes\"?>\n";

pub struct WorkbookWriter<W> {
    archive: ArchiveWriter<W>,
    title: &'static str,
    columns: Vec<TableColumn>,
    headings: Vec<String>,
    sheets: usize,
    /// Rows of the current sheet.
    rows: u32,
    /// Maximum number of rows of a sheet. Tests use fewer.
    rows_max: u32,
    xml: String,
}

impl<W: Write> WorkbookWriter<W> {
    pub fn begin(output: W, title: &'static str, columns: &[TableColumn], headings: &[&str]) -> io::Result<Self> {
        let headings = headings.iter().copied().map(str::to_owned).collect();
        let (archive, columns) = (ArchiveWriter::new(output), columns.to_vec());
        let mut workbook = Self {
            archive,
            title,
            columns,
            headings,
            sheets: 0,
            rows: 0,
            rows_max: SHEET_ROWS_MAX,
            xml: String::new(),
        };
        workbook.part("[Content_Types].xml", CONTENT_TYPES)?;
        let relationship =
            format!("<Relationship Id=\"r1\" Type=\"{OFFICE}/officeDocument\" Target=\"xl/workbook.xml\"/>");
        workbook.part("_rels/.rels", &format!("{RELATIONSHIPS}{relationship}</Relationships>"))?;
        workbook.part("xl/styles.xml", &format!("<styleSheet xmlns=\"{MAIN}\">{STYLES}</styleSheet>"))?;
        workbook.begin_sheet()?;
        Ok(workbook)
    }

    fn part(&mut self, name: &str, content: &str) -> io::Result<()> {
        self.archive.begin(name)?;
        self.archive.write(DECLARATION.as_bytes())?;
        self.archive.write(content.as_bytes())
    }

    fn begin_sheet(&mut self) -> io::Result<()> {
        (self.sheets, self.rows) = (self.sheets + 1, 0);
        let mut head = format!(
            "<worksheet xmlns=\"{MAIN}\"><sheetViews><sheetView workbookViewId=\"0\"><pane ySplit=\"1\" \
             topLeftCell=\"A2\" activePane=\"bottomLeft\" state=\"frozen\"/></sheetView></sheetViews><cols>"
        );
        for (at, column) in (1..).zip(&self.columns) {
            let (width, style) = match column.kind {
                ColumnKind::Text => (28, 0),
                ColumnKind::Code => (18, 1),
                ColumnKind::Number | ColumnKind::Decimal => (12, 0),
                ColumnKind::Time => (18, 3),
            };
            // Writing to a string cannot fail.
            let _ =
                write!(head, "<col min=\"{at}\" max=\"{at}\" width=\"{width}\" customWidth=\"1\" style=\"{style}\"/>");
        }
        head.push_str("</cols><sheetData>");
        self.part(&format!("xl/worksheets/sheet{}.xml", self.sheets), &head)?;
        self.write_row(&self.headings.clone(), true)
    }

    pub fn row<T: AsRef<str>>(&mut self, cells: &[T]) -> io::Result<()> {
        if self.rows == self.rows_max {
            self.archive.write(b"</sheetData></worksheet>")?;
            self.begin_sheet()?;
        }
        self.write_row(cells, false)
    }

    fn write_row<T: AsRef<str>>(&mut self, cells: &[T], is_header: bool) -> io::Result<()> {
        self.rows += 1;
        let xml = &mut self.xml;
        xml.clear();
        let _ = write!(xml, "<row r=\"{}\">", self.rows);
        for (at, (cell, column)) in cells.iter().zip(&self.columns).enumerate() {
            let cell = cell.as_ref();
            if cell.is_empty() {
                continue;
            }
            xml.push_str("<c r=\"");
            push_column(xml, at);
            let _ = write!(xml, "{}\"", self.rows);
            if column.kind.is_numeric() && !is_header {
                let decimals = cell.split_once('.').map_or(0, |(_, decimals)| decimals.len());
                if column.kind == ColumnKind::Decimal && (2..=4).contains(&decimals) {
                    let _ = write!(xml, " s=\"{}\"", decimals + 3);
                }
                let _ = write!(xml, "><v>{cell}</v></c>");
                continue;
            }
            if let Some(days) = (column.kind == ColumnKind::Time).then_some(cell).and_then(serial_days) {
                let style = if cell.contains(':') { 3 } else { 4 };
                let _ = write!(xml, " s=\"{style}\"><v>{days}</v></c>");
                continue;
            }
            match (is_header, column.kind) {
                (true, _) => xml.push_str(" s=\"2\""),
                (false, ColumnKind::Code) => xml.push_str(" s=\"1\""),
                (false, _) => {}
            }
            xml.push_str(" t=\"inlineStr\"><is><t xml:space=\"preserve\">");
            push_xml(xml, &escape_escaped(cell));
            xml.push_str("</t></is></c>");
        }
        xml.push_str("</row>");
        self.archive.write(xml.as_bytes())
    }

    pub fn finish(mut self) -> io::Result<()> {
        self.archive.write(b"</sheetData></worksheet>")?;
        let (mut sheets, mut relationships) = (String::new(), String::new());
        for number in 1..=self.sheets {
            let name = if number == 1 { self.title.to_owned() } else { format!("{} {number}", self.title) };
            let _ = write!(sheets, "<sheet name=\"{name}\" sheetId=\"{number}\" r:id=\"r{number}\"/>");
            let _ = write!(
                relationships,
                "<Relationship Id=\"r{number}\" Type=\"{OFFICE}/worksheet\" Target=\"worksheets/sheet{number}.xml\"/>"
            );
        }
        let _ = write!(relationships, "<Relationship Id=\"s\" Type=\"{OFFICE}/styles\" Target=\"styles.xml\"/>");
        let workbook = format!(
            "<workbook xmlns=\"{MAIN}\" xmlns:r=\"{OFFICE}\"><bookViews><workbookView/></bookViews>\
             <sheets>{sheets}</sheets></workbook>"
        );
        self.part("xl/workbook.xml", &workbook)?;
        self.part("xl/_rels/workbook.xml.rels", &format!("{RELATIONSHIPS}{relationships}</Relationships>"))?;
        self.archive.finish()
    }
}

/// Returns a time as spreadsheets count it. They disagree about the days before March 1900.
fn serial_days(time: &str) -> Option<f64> {
    let time = time.parse::<DateTime>().ok().filter(|time| time.year() > 1900)?;
    Some(time.duration_since(date(1899, 12, 30).at(0, 0, 0, 0)).as_secs_f64() / 86_400.0)
}

/// Appends the letters of a column, which is counted from 0: `A`, `Z`, `AA`.
fn push_column(text: &mut String, at: usize) {
    if at >= 26 {
        push_column(text, at / 26 - 1);
    }
    text.extend(('A'..='Z').nth(at % 26));
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_long_table_continues_on_the_next_sheet() {
        const COLUMNS: &[TableColumn] = &[TableColumn::code("SKU"), TableColumn::number("Stock")];
        let mut bytes = Vec::new();
        let mut writer = WorkbookWriter::begin(&mut bytes, "Stock", COLUMNS, &["SKU", "Stock"]).unwrap();
        writer.rows_max = 3;
        for number in 1..=5 {
            writer.row(&[format!("000{number}"), number.to_string()]).unwrap();
        }
        writer.finish().unwrap();

        let mut archive = zip::ZipArchive::new(io::Cursor::new(bytes)).unwrap();
        let mut part = |name: &str| io::read_to_string(archive.by_name(&format!("xl/{name}")).unwrap()).unwrap();
        assert_eq!(part("workbook.xml").matches("<sheet ").count(), 3);
        for (number, cells) in [(1, "SKU Stock 0001 1 0002 2"), (3, "SKU Stock 0005 5")] {
            let name = format!("worksheets/sheet{number}.xml");
            let link = format!(r#"Id="r{number}" Type="{OFFICE}/worksheet" Target="{name}""#);
            assert!(part("workbook.xml").contains(&format!(r#"r:id="r{number}""#)));
            assert!(part("_rels/workbook.xml.rels").contains(&link));

            let sheet = part(&name);
            let texts = sheet.split(['<', '>']).step_by(2).filter(|text| !text.trim().is_empty());
            assert_eq!(Vec::from_iter(texts).join(" "), cells);
            assert!(sheet.contains(r#"<sheetData><row r="1">"#) && sheet.ends_with("</sheetData></worksheet>"));
        }
    }

    #[test]
    fn a_time_is_a_date_of_the_spreadsheet() {
        let mut writer = WorkbookWriter::begin(Vec::new(), "A", &[TableColumn::time("time")], &["time"]).unwrap();
        writer.row(&["1970-01-02 18:00:00"]).unwrap();
        assert_eq!(writer.xml, r#"<row r="2"><c r="A2" s="3"><v>25570.75</v></c></row>"#);
    }

    #[test]
    fn a_day_has_no_time_and_a_decimal_keeps_its_zeros() {
        let columns = [TableColumn::time("day"), TableColumn { name: "amount", kind: ColumnKind::Decimal }];
        let mut writer = WorkbookWriter::begin(Vec::new(), "A", &columns, &["day", "amount"]).unwrap();
        writer.row(&["1970-01-02", "144.90"]).unwrap();
        assert_eq!(writer.xml, r#"<row r="2"><c r="A2" s="4"><v>25570</v></c><c r="B2" s="5"><v>144.90</v></c></row>"#);
    }

    #[test]
    fn columns_have_the_letters_of_a_spreadsheet() {
        let letters = [0, 25, 26, 27, 701, 702].map(|at| {
            let mut text = String::new();
            push_column(&mut text, at);
            text
        });
        assert_eq!(letters, ["A", "Z", "AA", "AB", "ZZ", "AAA"]);
    }
}
