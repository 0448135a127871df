//! What a number shows in a workbook, by the format of its cell (ECMA-376, 18.8.30 and 18.8.31).
//!
//! The result does not depend on a language: numbers have a point and no groups, and days are written
//! as `2026-12-31`. Formats that hide the size of a number, such as `0.00E+00`, are not applied.

use agora_domain::time::Timestamp;

use crate::column_additions::{is_currency, is_harmless};

/// Maximum length of a format, in bytes. Excel allows 255 characters.
const CODE_BYTES_MAX: usize = 255;
/// Number of digits that a spreadsheet keeps.
const DIGITS: usize = 15;
/// A number with at most this many decimals was typed, so its format does not round it.
const TYPED_DECIMALS_MAX: usize = 2;
const DAY_MS: i64 = 86_400_000;
/// Words after a whole number that change its meaning, besides currencies. Others, such as `pcs`, are left out.
const UNITS: [&str; 12] = ["g", "kg", "mg", "lb", "lbs", "oz", "克", "千克", "公斤", "斤", "千", "万"];
/// Currencies that are written as `kr`, by the Windows code of their language.
const CROWNS: [(&str, &str); 5] = [("406", "DKK"), ("40F", "ISK"), ("414", "NOK"), ("814", "NOK"), ("41D", "SEK")];

#[derive(Clone, Debug, Default)]
pub enum NumberFormat {
    #[default]
    General,
    Day,
    Time,
    Digits(Digits),
}

#[derive(Clone, Debug, Default)]
pub struct Digits {
    /// The text before each digit of the whole part.
    places: Vec<String>,
    suffix: String,
    /// Minimum number of digits before the point, and after it.
    zeros: usize,
    decimals_min: usize,
    decimals: usize,
    is_percent: bool,
}

/// The text of a cell.
pub struct ShownNumber {
    pub text: String,
    /// Whether the cell shows fewer decimals than it stores.
    pub is_rounded: bool,
}

impl NumberFormat {
    /// Returns a format that workbooks do not list. Its currency is that of the reader's computer.
    pub fn built_in(id: u32) -> Self {
        match id {
            1 | 3 | 5 | 6 | 37 | 38 | 41 | 42 => Self::parse("0"),
            2 | 4 | 7 | 8 | 39 | 40 | 43 | 44 => Self::parse("0.00"),
            9 => Self::parse("0%"),
            10 => Self::parse("0.00%"),
            14..=17 | 22 | 27..=31 | 36 | 50..=58 => Self::Day,
            18..=21 | 32..=35 | 45 | 47 => Self::Time,
            _ => Self::General,
        }
    }

    /// Reads the section of a format that is for positive numbers.
    pub fn parse(code: &str) -> Self {
        let has_text = code.contains(['"', '\\']) || code.contains("[$") && !code.contains("[$-");
        let code = if has_text { code.replace("General", "0.#########") } else { code.to_owned() };
        if code.len() > CODE_BYTES_MAX || code.to_ascii_lowercase().contains("general") {
            return Self::General;
        }
        let (mut digits, mut text) = (Digits::default(), String::new());
        let (mut has_point, mut has_day, mut has_time, mut has_month, mut is_scaled) =
            (false, false, false, false, false);
        let (mut letters, mut has_currency) = (code.chars(), false);
        while let Some(letter) = letters.next() {
            match letter.to_ascii_lowercase() {
                ';' => break,
                '"' => text.extend(letters.by_ref().take_while(|letter| *letter != '"')),
                '\\' => text.extend(letters.next()),
                // Room for a character, and a character that fills the cell.
                '_' | '*' => drop(letters.next()),
                '[' => {
                    let inner: String = letters.by_ref().take_while(|letter| *letter != ']').collect();
                    if inner.starts_with(['<', '>', '=', 'h', 's']) {
                        return Self::General;
                    }
                    let sign = inner.strip_prefix('$').map_or("", currency_sign);
                    has_currency |= !sign.is_empty();
                    text.push_str(sign);
                }
                'y' | 'd' => has_day = true,
                'h' | 's' => has_time = true,
                'm' => has_month = true,
                '0' | '#' | '?' => {
                    is_scaled = false;
                    if has_point {
                        digits.decimals += 1;
                        digits.decimals_min += usize::from(letter == '0');
                    } else {
                        digits.places.push(std::mem::take(&mut text));
                        digits.zeros += usize::from(letter == '0');
                    }
                }
                '.' => has_point = true,
                ',' => is_scaled = true,
                'e' | '/' | '@' if !(has_day || has_time || has_month) => return Self::General,
                _ => {
                    digits.is_percent |= letter == '%';
                    text.push(letter);
                }
            }
        }
        if has_day || has_month && !has_time {
            return Self::Day;
        }
        if has_time {
            return Self::Time;
        }
        if is_scaled || digits.places.is_empty() || digits.decimals > DIGITS {
            return Self::General;
        }
        let word = text.trim().trim_end_matches('.').to_lowercase();
        has_currency |= word.split([' ', '/']).any(is_currency) || word.contains(['$', '元']);
        let is_unit = UNITS.contains(&word.as_str()) || !word.chars().any(char::is_alphabetic);
        // After an amount with decimals, an unknown word is probably a currency.
        if has_currency || is_unit || digits.zeros > 1 || has_point && !is_harmless(&word, |_| false) {
            digits.suffix = text;
        }
        Self::Digits(digits)
    }

    /// Returns what a stored number shows. `is_1904` is true if the workbook counts days from 1904.
    pub fn show(&self, stored: &str, is_1904: bool) -> ShownNumber {
        let exact = |text: String| ShownNumber { text, is_rounded: false };
        let Some(number) = stored.trim().parse::<f64>().ok().filter(|number| number.abs() < 1e15) else {
            return exact(stored.to_owned());
        };
        // `19.989999999999998` is 19.99.
        let scientific = format!("{number:.*e}", DIGITS - 1);
        let shown = match self {
            Self::General => None,
            Self::Day => moment(number, if is_1904 { 24_107 } else { 25_569 })
                .map(|moment| exact(moment.trim_end_matches(" 00:00:00").to_owned())),
            Self::Time => moment(number, 0).and_then(|moment| Some(exact(moment.split_once(' ')?.1.to_owned()))),
            Self::Digits(digits) => digits.read(&scientific),
        };
        shown.unwrap_or_else(|| exact(scientific.parse().unwrap_or(number).to_string()))
    }
}

/// Returns the currency of a part of a format such as `zł-415`.
fn currency_sign(part: &str) -> &str {
    let (sign, language) = part.split_once('-').unwrap_or((part, ""));
    let crown = CROWNS.iter().find(|(code, _)| sign.starts_with("kr") && code.eq_ignore_ascii_case(language));
    crown.map_or(sign, |(_, currency)| *currency)
}

/// Returns a number of days as `2026-12-31 23:59:59`.
fn moment(days: f64, days_before_1970: i64) -> Option<String> {
    let ms = ((days * 86_400.0).round() as i64).checked_mul(1_000)?.checked_sub(days_before_1970 * DAY_MS)?;
    // Timestamps begin in 1970, and the calendar repeats after 400 years.
    let later = Timestamp::from_ms(ms.checked_add(146_097 * DAY_MS)?)?.to_string();
    let (year, rest) = later.get(.."2026-12-31T23:59:59".len())?.split_once('-')?;
    Some(format!("{}-{}", year.parse::<u32>().ok()? - 400, rest.replace('T', " ")))
}

impl Digits {
    fn read(&self, scientific: &str) -> Option<ShownNumber> {
        let shown = self.show(scientific)?;
        if !shown.is_rounded {
            return Some(shown);
        }
        let typed = Self { decimals: TYPED_DECIMALS_MAX, decimals_min: 0, ..self.clone() }.show(scientific)?;
        Some(if typed.is_rounded { shown } else { ShownNumber { is_rounded: true, ..typed } })
    }

    /// Rounds decimal digits, as a spreadsheet does: as a binary number, 1.005 is nearer to 1.00.
    fn show(&self, scientific: &str) -> Option<ShownNumber> {
        let (mantissa, exponent) = scientific.split_once('e')?;
        let all: u128 = mantissa.replace(['-', '.'], "").parse().ok()?;
        let kept = self.decimals + if self.is_percent { 2 } else { 0 };
        let shift = exponent.parse::<i32>().ok()? + 1 + kept as i32 - DIGITS as i32;
        let factor = 10_u128.pow(shift.unsigned_abs().min(30));
        let (units, is_rounded) =
            if shift < 0 { ((all + factor / 2) / factor, !all.is_multiple_of(factor)) } else { (all * factor, false) };
        let digits = format!("{units:0width$}", width = self.decimals + self.zeros.max(1));
        let (mut whole, fraction) = digits.split_at(digits.len() - self.decimals);
        let mut text = String::from(if mantissa.starts_with('-') && units > 0 { "-" } else { "" });
        for (at, before) in self.places.iter().enumerate() {
            let (here, rest) = whole.split_at(whole.len().saturating_sub(self.places.len() - 1 - at));
            text.extend([before.as_str(), here]);
            whole = rest;
        }
        // A whole number stays one: `2.000` could be taken for thousands.
        let significant = fraction.trim_end_matches('0').len();
        if significant > 0 {
            text.extend([".", &fraction[..significant.max(self.decimals_min)]]);
        }
        text.push_str(&self.suffix);
        Some(ShownNumber { text: text.trim().to_owned(), is_rounded })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn numbers_are_read_as_they_are_shown() {
        for (code, stored, shown) in [
            ("General", "19.989999999999998", "19.99"),
            ("General", "9.521234000013E12", "9521234000013"),
            ("0.00E+00", "9521234000013", "9521234000013"),
            ("@", "-3", "-3"),
            ("00000", "6791", "06791"),
            ("000", "6791", "6791"),
            (r"000\-0000", "600001", "060-0001"),
            (r#""A-"0000"x""#, "7", "A-0007x"),
            ("0.000", "90.75", "90.750"),
            ("0.000", "2", "2"),
            ("#,##0", "19.989999999999998", "19.99"),
            ("0.0", "-0.25", "-0.25"),
            ("0", "19.8968", "20"),
            ("0.00", "9.9008", "9.90"),
            ("0.00", "1.005", "1.01"),
            ("0.00", "-9.999", "-10"),
            ("0.00", "1e-300", "0"),
            ("#.##", "0.5", "0.5"),
            (r"#,##0.00\ [$€-407];[Red]\-#,##0.00", "1234.5", "1234.50 €"),
            (r#"_("$"* #,##0.00_);_("$"* \(#,##0.00\)"#, "5.5", "$5.50"),
            (r#"0 "pcs""#, "12", "12"),
            (r#"0 "g""#, "500", "500 g"),
            ("0%", "0.19", "19%"),
            ("#,##0,", "12345", "12345"),
            ("# ?/?", "0.5", "0.5"),
            ("m/d/yy", "46387", "2026-12-31"),
            (r#"[$-804]yyyy"年"m"月"d"日" h:mm"#, "46387.5", "2026-12-31 12:00:00"),
            ("d.m.yyyy", "25568", "1969-12-31"),
            ("h:mm AM/PM", "0.75", "18:00:00"),
            ("d.m.yy", "9e14", "900000000000000"),
            ("0.00", "NaN", "NaN"),
        ] {
            assert_eq!(NumberFormat::parse(code).show(stored, false).text, shown, "{stored} as {code}");
        }
        assert!(NumberFormat::built_in(3).show("19.99", false).is_rounded);
        assert_eq!(NumberFormat::built_in(14).show("44925", true).text, "2026-12-31");
    }
}
