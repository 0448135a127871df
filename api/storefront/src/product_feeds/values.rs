//! Texts, barcodes and measures in the forms of Google's product data specification, which Meta also reads.

use agora_domain::{Money, catalogue::ContentMeasure};

/// Appends an element on a line of its own, because Meta limits the length of lines. An empty text has none.
pub fn element(xml: &mut String, name: &str, text: &str) {
    if text.is_empty() {
        return;
    }

    xml.extend(["<", name, ">"]);
    // U+FFFE and U+FFFF begin with 0xef.
    if text.bytes().any(|byte| matches!(byte, 0..=0x1f | b'&' | b'<' | b'>' | 0xef)) {
        escape(xml, text);
    } else {
        xml.push_str(text);
    }
    xml.extend(["</", name, ">\n"]);
}

fn escape(xml: &mut String, text: &str) {
    for letter in text.chars() {
        match letter {
            '&' => xml.push_str("&amp;"),
            '<' => xml.push_str("&lt;"),
            '>' => xml.push_str("&gt;"),
            // XML cannot express most of these.
            '\0'..='\u{1f}' | '\u{fffe}' | '\u{ffff}' => xml.push(' '),
            _ => xml.push(letter),
        }
    }
}

pub fn cut(text: &str, chars_max: usize) -> &str {
    if text.len() <= chars_max {
        return text;
    }
    text.char_indices().nth(chars_max).map_or(text, |(end, _)| &text[..end])
}

pub fn price(amount: Money) -> String {
    format!("{} {}", amount.major(), amount.currency)
}

/// Returns the digits of a barcode, if it has the length and the check digit of a GTIN.
pub fn gtin(barcode: &str) -> Option<String> {
    let digits = barcode.replace([' ', '-'], "");
    let weighted = digits.chars().rev().zip([1, 3].into_iter().cycle());
    let sum = weighted.map(|(digit, weight)| Some(digit.to_digit(10)? * weight)).sum::<Option<u32>>()?;
    (matches!(digits.len(), 8 | 12..=14) && sum > 0 && sum.is_multiple_of(10)).then_some(digits)
}

pub fn measure(measure: ContentMeasure) -> String {
    let text = measure.to_string();
    let (number, unit) = text.split_once(' ').unwrap_or_default();
    let unit = match unit {
        "item" => "ct",
        "m2" => "sqm",
        "m3" => "cbm",
        "ft2" => "sqft",
        "mm" => return format!("{:.2} cm", number.parse::<f64>().unwrap_or_default() / 10.0),
        symbol => symbol,
    };
    format!("{number} {unit}")
}
