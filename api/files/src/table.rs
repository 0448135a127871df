//! A table with named columns. Cells are found by the name of their column, never by its position.

use agora_domain::simplified::simplified;
use icu_normalizer::ComposingNormalizerBorrowed;
use xxhash_rust::xxh3::xxh3_128;

use crate::{
    delimited::Record,
    escape::{shorten, trim_cell},
};

/// Maximum number of characters that are kept of the name of a column. No name in a shop is as long.
const COLUMN_CHARS_MAX: usize = 400;

/// Parts of the Japanese names and words that imports know, and that have no kana.
const JAPANESE: &str =
    "価|円|発|済|販|説|親|在庫|画像|通貨|終了|適用|廃止|非公開|状態|状況|必須|税別|税抜|場所|店舗|製品|新規|配達";

/// A cell in a file, for problems.
#[derive(Clone, Copy, Debug)]
pub struct CellPlace<'a> {
    pub row: u64,
    pub line: u64,
    pub column: &'a str,
    pub value: &'a str,
}

/// Position of a column that exists in the file.
pub type ColumnIndex = usize;

/// The header row.
#[derive(Clone, Debug)]
pub struct Columns {
    names: Vec<String>,
    /// The names as they are compared.
    keys: Vec<String>,
    is_used: Vec<bool>,
    /// Identifies the header in stored imports, so it is the same in every release.
    pub hash: u128,
}

impl Columns {
    pub fn new(header: &[String]) -> Self {
        let names: Vec<String> = header.iter().map(|name| shorten(trim_cell(name), COLUMN_CHARS_MAX)).collect();
        let written: Vec<String> = header.iter().map(|name| written_key(trim_cell(name))).collect();
        let hash = xxh3_128(written.join("\n").as_bytes());
        let keys = written.into_iter().map(in_simplified).collect();
        Self { is_used: vec![false; names.len()], names, keys, hash }
    }

    /// Returns a copy in whose names `separator` stands for both blanks and underscores.
    pub fn separated_by(&self, separator: &str) -> Self {
        Self { keys: self.keys.iter().map(|key| key.replace([' ', '_'], separator)).collect(), ..self.clone() }
    }

    /// Returns a copy with other names for comparisons, of which none is taken.
    pub fn with_keys(&self, keys: Vec<String>) -> Self {
        assert_eq!(keys.len(), self.len());
        Self { names: self.names.clone(), keys, is_used: vec![false; self.len()], hash: self.hash }
    }

    pub fn replace_in_keys(&mut self, part: &str, replacement: &str) {
        self.keys.iter_mut().for_each(|key| *key = key.replace(part, replacement));
    }

    pub fn keys(&self) -> &[String] {
        &self.keys
    }

    /// Returns whether there is a column with this name, in lower case.
    pub fn has(&self, name: &str) -> bool {
        self.keys.iter().any(|key| key == name)
    }

    pub fn has_all(&self, names: &[&str]) -> bool {
        names.iter().all(|name| self.has(name))
    }

    pub fn has_any(&self, names: &[&str]) -> bool {
        names.iter().any(|name| self.has(name))
    }

    /// Returns the first column with one of these names, which are in lower case and in order of
    /// preference.
    pub fn take(&mut self, names: &[&str]) -> Option<ColumnIndex> {
        let found = self.peek(names)?;
        self.is_used[found] = true;
        Some(found)
    }

    /// Like [`Self::take`], for a column that is read but not imported: it stays among the unused ones.
    pub fn peek(&self, names: &[&str]) -> Option<ColumnIndex> {
        names.iter().find_map(|name| (0..self.keys.len()).find(|at| !self.is_used[*at] && self.keys[*at] == *name))
    }

    /// Returns all columns that `select` accepts, with its result. It receives the name in lower
    /// case and as it is written.
    pub fn take_all<T>(&mut self, mut select: impl FnMut(&str, &str) -> Option<T>) -> Vec<(ColumnIndex, T)> {
        let mut found = Vec::new();
        for at in 0..self.keys.len() {
            if !self.is_used[at]
                && !self.keys[at].is_empty()
                && let Some(result) = select(&self.keys[at], &self.names[at])
            {
                self.is_used[at] = true;
                found.push((at, result));
            }
        }
        found
    }

    /// Returns whether a record repeats the header, as in files that were put together from several.
    pub fn is_header(&self, record: &Record) -> bool {
        record.cells.len() == self.names.len()
            && record.cells.iter().zip(&self.names).all(|(cell, name)| trim_cell(cell) == name)
    }

    /// Returns whether all cells of a record are empty, except those in columns that were not taken.
    pub fn has_only_unused(&self, record: &Record) -> bool {
        record.cells.iter().zip(&self.is_used).all(|(cell, is_used)| !is_used || trim_cell(cell).is_empty())
    }

    pub fn name(&self, column: ColumnIndex) -> &str {
        self.names.get(column).map_or("", String::as_str)
    }

    /// Returns the name of a column as it is compared.
    pub fn key(&self, column: ColumnIndex) -> &str {
        self.keys.get(column).map_or("", String::as_str)
    }

    /// Takes the columns that `is_used` accepts, and no others.
    pub fn take_only(&mut self, is_used: impl Fn(ColumnIndex) -> bool) {
        self.is_used = (0..self.len()).map(is_used).collect();
    }

    pub fn is_used(&self, column: ColumnIndex) -> bool {
        self.is_used[column]
    }

    pub fn len(&self) -> usize {
        self.names.len()
    }

    /// Returns the names of the columns that were not taken.
    pub fn unused(&self) -> Vec<String> {
        let unused = self.names.iter().zip(&self.is_used).filter(|(name, is_used)| !**is_used && !name.is_empty());
        unused.map(|(name, _)| name.clone()).collect()
    }
}

/// Returns the name of a column as it is compared.
pub fn key(name: &str) -> String {
    in_simplified(written_key(name))
}

/// Returns a Chinese text in simplified characters, as all lists of names and words have it.
pub fn in_simplified(text: String) -> String {
    let is_kana = |letter: char| ('\u{3041}'..='\u{30ff}').contains(&letter);
    let stays = text.is_ascii() || text.contains(is_kana) || JAPANESE.split('|').any(|word| text.contains(word));
    if stays { text } else { text.chars().map(simplified).collect() }
}

/// Returns a name in lower case, with composed accents, and with simple blanks and quotation marks.
fn written_key(name: &str) -> String {
    let mut key = String::with_capacity(name.len());
    for letter in ComposingNormalizerBorrowed::new_nfc().normalize(name).chars().flat_map(char::to_lowercase) {
        match letter {
            letter if letter.is_whitespace() => {
                if !key.ends_with(' ') {
                    key.push(' ');
                }
            }
            '’' | '‘' | '`' => key.push('\''),
            '（' => key.push('('),
            '）' => key.push(')'),
            '？' => key.push('?'),
            '：' => key.push(':'),
            '\u{feff}' | '\u{200b}' | '*' => {}
            letter => key.push(letter),
        }
    }
    let key = key.trim();
    // The prefix of Google's fields, which some feeds also use in tables.
    key.strip_prefix("g:").unwrap_or(key).to_owned()
}

/// A record with the names of its columns.
#[derive(Clone, Copy)]
pub struct Cells<'a> {
    pub columns: &'a Columns,
    pub record: &'a Record,
}

impl<'a> Cells<'a> {
    /// Returns the text of a cell without surrounding blanks, or nothing if the column or the cell
    /// is missing.
    pub fn text(&self, column: Option<ColumnIndex>) -> &'a str {
        column.and_then(|at| self.record.cells.get(at)).map_or("", |cell| trim_cell(cell))
    }

    /// Returns the place of a cell, for a problem.
    pub fn place(&self, column: Option<ColumnIndex>) -> CellPlace<'a> {
        CellPlace {
            row: self.record.row,
            line: self.record.line,
            column: column.map_or("", |at| self.columns.name(at)),
            value: self.text(column),
        }
    }

    /// Returns whether all given cells are empty.
    pub fn are_empty(&self, columns: &[Option<ColumnIndex>]) -> bool {
        columns.iter().all(|column| self.text(*column).is_empty())
    }
}

/// Words in the last row of a table that adds up the others.
const TOTALS: &[&str] = &[
    "total",
    "totals",
    "subtotal",
    "sum",
    "summe",
    "zwischensumme",
    "gesamt",
    "gesamtsumme",
    "somme",
    "totaux",
    "suma",
    "合计",
    "总计",
    "小计",
    "totale",
    "subtotale",
    "合計",
    "総計",
    "小計",
    "總計",
    "totaal",
    "subtotaal",
    "razem",
    "합계",
    "총계",
    "소계",
];

/// Returns whether a cell names the sum of the rows above.
pub fn is_total(text: &str) -> bool {
    TOTALS.contains(&text.trim_end_matches([':', '：']).to_lowercase().as_str())
}

impl Record {
    /// Returns whether the record has only empty cells.
    pub fn is_blank(&self) -> bool {
        self.cells.iter().all(|cell| trim_cell(cell).is_empty())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn columns_are_found_by_their_names() {
        let header = ["\u{feff}SKU", " Price  JPY", "Valeur(s) de l’attribut 1 ", "重量（kg）", "", "Price JPY"];
        let mut columns = Columns::new(&header.map(str::to_owned));
        assert_eq!(columns.take(&["code", "sku"]), Some(0));
        assert_eq!((columns.take(&["price jpy"]), columns.take(&["price jpy"])), (Some(1), Some(5)));
        assert!(columns.has_all(&["valeur(s) de l'attribut 1", "重量(kg)"]) && !columns.has("price"));
        assert_eq!(columns.unused(), ["Valeur(s) de l’attribut 1", "重量（kg）"]);
    }

    #[test]
    fn a_header_in_traditional_characters_keeps_the_hash_of_its_remembered_assignment() {
        let columns = Columns::new(&["貨號", "在庫数"].map(str::to_owned));
        assert_eq!(columns.keys(), ["货号", "在庫数"]);
        assert_eq!(columns.hash, xxh3_128("貨號\n在庫数".as_bytes()));
    }
}
