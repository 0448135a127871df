//! Rows of imported files as CSV (RFC 4180). Their cells stay as they are, also apostrophes that another
//! program has added. Exports are written by [`agora_tables`].

/// Tells spreadsheets that the text is UTF-8.
const BYTE_ORDER_MARK: char = '\u{feff}';

/// A table with a header.
pub struct Sheet {
    text: String,
}

impl Sheet {
    pub fn new(header: &[&str]) -> Self {
        let mut sheet = Self { text: BYTE_ORDER_MARK.to_string() };
        sheet.row(header);
        sheet
    }

    pub fn row<T: AsRef<str>>(&mut self, cells: impl IntoIterator<Item = T>) {
        for (column, cell) in cells.into_iter().enumerate() {
            if column > 0 {
                self.text.push(',');
            }
            self.cell(cell.as_ref());
        }
        self.text.push_str("\r\n");
    }

    fn cell(&mut self, cell: &str) {
        // A spreadsheet runs a cell that begins with one of these as a formula, and some ignore blanks
        // before it. Only negative numbers are written as they are.
        let is_amount = |digits: &str| digits.bytes().all(|digit| digit.is_ascii_digit() || digit == b'.');
        let is_formula =
            cell.trim_start().starts_with(['=', '+', '-', '@']) && !cell.strip_prefix('-').is_some_and(is_amount);
        if !is_formula && !cell.contains([',', '"', '\r', '\n']) {
            self.text.push_str(cell);
            return;
        }
        self.text.push('"');
        if is_formula {
            self.text.push('\'');
        }
        self.text.push_str(&cell.replace('"', "\"\""));
        self.text.push('"');
    }

    pub fn into_text(self) -> String {
        self.text
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn text_stays_text_whatever_it_contains() {
        for (cell, written) in [
            ("Green tea", "Green tea"),
            ("茶, 100 g", "\"茶, 100 g\""),
            ("12\" plate\nblue", "\"12\"\" plate\nblue\""),
            ("=HYPERLINK(\"x\")", "\"'=HYPERLINK(\"\"x\"\")\""),
            ("+1+1", "\"'+1+1\""),
            ("@name", "\"'@name\""),
            (" =1+1", "\"' =1+1\""),
            ("\t-1", "\"'\t-1\""),
            ("-4.50", "-4.50"),
            ("", ""),
        ] {
            let mut sheet = Sheet::new(&["a", "b"]);
            sheet.row([cell, "1"]);
            assert_eq!(sheet.into_text(), format!("\u{feff}a,b\r\n{written},1\r\n"));
        }
    }
}
