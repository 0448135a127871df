//! Characters that programs put around the real value of a cell, so that a spreadsheet shows it
//! unchanged or does not run it as a formula.

use std::{borrow::Cow, fmt::Write};

/// Characters with which a spreadsheet begins a formula.
const FORMULA_STARTS: [char; 4] = ['=', '+', '-', '@'];

/// Removes blanks around a value, including tabs, which some exports put after numbers.
pub fn trim_cell(cell: &str) -> &str {
    cell.trim_matches(|letter: char| letter.is_whitespace() || matches!(letter, '\u{feff}' | '\u{200b}'))
}

/// Returns whether a spreadsheet would run the text as a formula, or could have received it with an
/// apostrophe for that reason.
fn starts_formula(text: &str) -> bool {
    // Some spreadsheets ignore blanks before a formula.
    text.trim_start_matches(|letter: char| letter == '\'' || letter.is_whitespace()).starts_with(FORMULA_STARTS)
}

/// Puts an apostrophe before a text that a spreadsheet would run as a formula.
pub fn escape_formula(text: &str) -> Cow<'_, str> {
    if starts_formula(text) { format!("'{text}").into() } else { text.into() }
}

/// Marks a text that looks like an escaped one, so that an import returns it unchanged.
pub fn escape_escaped(text: &str) -> Cow<'_, str> {
    if text.starts_with('\'') && starts_formula(text) { format!("'{text}").into() } else { text.into() }
}

/// Removes the apostrophe before a text that would be a formula without it.
pub fn unescape_text(text: &str) -> &str {
    text.strip_prefix('\'').filter(|_| starts_formula(text)).unwrap_or(text)
}

/// Divides a text at `mark`, unless a backslash is before it. Empty items stay.
pub fn split_marked(text: &str, mark: char) -> Vec<String> {
    let mut items = vec![String::new()];
    let mut letters = text.chars().peekable();
    while let Some(letter) = letters.next() {
        let is_escaped = letter == '\\' && letters.peek() == Some(&mark);
        match items.last_mut() {
            Some(item) if is_escaped => item.extend(letters.next()),
            _ if letter == mark => items.push(String::new()),
            Some(item) => item.push(letter),
            None => {}
        }
    }
    items.iter().map(|item| item.trim().to_owned()).collect()
}

/// Returns an item as [`split_marked`] reads it. A blank keeps a last backslash from the next mark.
fn marked(item: &str, mark: char) -> String {
    item.replace(mark, &format!("\\{mark}")) + if item.ends_with('\\') { " " } else { "" }
}

/// Joins a list so that commas inside the items stay.
pub fn join_list<T: AsRef<str>>(items: impl IntoIterator<Item = T>) -> String {
    items.into_iter().map(|item| marked(item.as_ref(), ',')).collect::<Vec<_>>().join(", ")
}

/// Returns `name=value`.
pub fn join_pair(name: &str, value: &str) -> String {
    format!("{}={value}", marked(name, '='))
}

/// Returns the name and the value of [`join_pair`].
pub fn split_pair(pair: &str) -> Option<(String, &str)> {
    let (at, _) = pair.match_indices('=').find(|(at, _)| !pair[..*at].ends_with('\\'))?;
    Some((pair[..at].trim().replace("\\=", "="), pair[at + 1..].trim()))
}

/// Returns a path such as `Tea > Green`.
pub fn category_path(names: &[String]) -> String {
    names.iter().map(|name| marked(name, '>')).collect::<Vec<_>>().join(" > ")
}

/// Returns the names in a path of categories, from the top.
pub fn category_levels(path: &str) -> Vec<String> {
    split_marked(path, '>').into_iter().filter(|name| !name.is_empty()).collect()
}

/// Returns the character that `_x000D_` at the beginning of a text stands for in a workbook.
fn coded_character(text: &str) -> Option<char> {
    let digits = text.strip_prefix("_x")?.get(..5)?.strip_suffix('_')?;
    let is_hex = digits.bytes().all(|digit| digit.is_ascii_hexdigit());
    u32::from_str_radix(digits, 16).ok().filter(|_| is_hex).and_then(char::from_u32)
}

/// Appends a text to the XML of a workbook. Characters that XML does not allow have a code.
pub fn push_xml(xml: &mut String, text: &str) {
    for (at, letter) in text.char_indices() {
        match letter {
            '&' => xml.push_str("&amp;"),
            '<' => xml.push_str("&lt;"),
            '>' => xml.push_str("&gt;"),
            '_' if coded_character(&text[at..]).is_some() => xml.push_str("_x005F_"),
            '\u{0}'..='\u{8}' | '\u{b}'..='\u{1f}' | '\u{fffe}' | '\u{ffff}' => {
                // Writing to a string cannot fail.
                let _ = write!(xml, "_x{:04X}_", u32::from(letter));
            }
            letter => xml.push(letter),
        }
    }
}

/// Replaces the codes of characters in a text of a workbook.
pub fn decode_characters(text: String) -> String {
    if !text.contains("_x") {
        return text;
    }
    let (mut decoded, mut rest) = (String::with_capacity(text.len()), text.as_str());
    while let Some(at) = rest.find("_x") {
        decoded.push_str(&rest[..at]);
        rest = &rest[at..];
        let (letter, length) = coded_character(rest).map_or(('_', 1), |letter| (letter, "_x0000_".len()));
        decoded.push(letter);
        rest = &rest[length..];
    }
    decoded + rest
}

/// Removes everything that programs put around codes and numbers: an apostrophe before digits and
/// signs, backticks, and the form `="0017"`.
pub fn unescape_code(text: &str) -> &str {
    let text = trim_cell(text);
    if let Some(inner) = text.strip_prefix("=\"").and_then(|rest| rest.strip_suffix('"')) {
        return trim_cell(inner);
    }
    let is_escape = |rest: &&str| {
        rest.starts_with(|first: char| first.is_ascii_digit() || FORMULA_STARTS.contains(&first) || first == '.')
    };
    let text = text.strip_prefix(['\'', '`']).filter(is_escape).unwrap_or(text);
    trim_cell(text)
}

/// Cuts a text after `chars_max` characters.
pub fn shorten(text: &str, chars_max: usize) -> String {
    match text.char_indices().nth(chars_max) {
        Some((end, _)) => format!("{}…", &text[..end]),
        None => text.to_owned(),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn formulas_are_escaped_and_read_back() {
        for text in ["=1+1", "+49 30", "-5", "@home", "'=x", "''-1", "tea", "'90s jacket", "it's", "", "'", "\t=1"] {
            assert_eq!(unescape_text(&escape_formula(text)), text);
            assert_eq!(unescape_text(&escape_escaped(text)), text);
            assert!(!escape_formula(text).starts_with(FORMULA_STARTS));
        }
        assert_eq!(escape_formula("=HYPERLINK(1)"), "'=HYPERLINK(1)");
        assert_eq!(escape_escaped("=HYPERLINK(1)"), "=HYPERLINK(1)");
    }

    #[test]
    fn workbooks_keep_every_character() {
        for text in ["a & b <c>", "line\r\n\tnext\u{1}", "_x000D_", "_x00", "SKU_x1_y", "龙_x井", "_xZZZZ_", "__x005F_"]
        {
            let mut xml = String::new();
            push_xml(&mut xml, text);
            let stored = xml.replace("&lt;", "<").replace("&gt;", ">").replace("&amp;", "&");
            assert_eq!(decode_characters(stored), text);
        }
    }

    #[test]
    fn codes_lose_what_exports_added() {
        for (cell, code) in [
            ("'0017", "0017"),
            ("'-2", "-2"),
            ("`1000", "1000"),
            ("=\"0017\"", "0017"),
            ("2088\t", "2088"),
            ("'quoted'", "'quoted'"),
            (" A-1 ", "A-1"),
        ] {
            assert_eq!(unescape_code(cell), code);
        }
    }
}
