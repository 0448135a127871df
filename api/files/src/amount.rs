//! Numbers as people and programs write them, converted without floating-point arithmetic.

use std::borrow::Cow;

use agora_domain::{Currency, Money, money::AMOUNT_MINOR_MAX};
use schemars::JsonSchema;
use serde::{Serialize, Serializer, ser::SerializeStruct};

use crate::escape::unescape_code;

/// A price, in JSON as in the API: `{"amount": 1990, "currency": "EUR"}`.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, JsonSchema)]
#[schemars(inline, description = "")]
pub struct PriceTag(pub Money);

impl Serialize for PriceTag {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        let mut fields = serializer.serialize_struct("Money", 2)?;
        fields.serialize_field("amount", &self.0.minor)?;
        fields.serialize_field("currency", self.0.currency.as_str())?;
        fields.end()
    }
}

/// The character before the decimals.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
#[serde(rename_all = "lowercase")]
pub enum DecimalMark {
    Point,
    Comma,
}

/// The text is not the name of a decimal mark.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
#[error("not a decimal mark: expected point or comma")]
pub struct BadDecimalMark;

impl std::str::FromStr for DecimalMark {
    type Err = BadDecimalMark;

    fn from_str(text: &str) -> Result<Self, BadDecimalMark> {
        match text.trim().to_ascii_lowercase().as_str() {
            "." | "point" | "dot" | "period" => Ok(Self::Point),
            "," | "comma" => Ok(Self::Comma),
            _ => Err(BadDecimalMark),
        }
    }
}

impl DecimalMark {
    fn character(self) -> char {
        match self {
            Self::Point => '.',
            Self::Comma => ',',
        }
    }

    pub fn name(self) -> &'static str {
        match self {
            Self::Point => "point",
            Self::Comma => "comma",
        }
    }
}

/// Reasons why a text is not a valid amount.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum AmountError {
    /// Not a number with this decimal mark.
    Invalid,
    /// More digits after the decimal mark than allowed, which are not all zero.
    TooPrecise,
    TooLarge,
}

/// Returns a text with the digits and signs that Chinese and Japanese keyboards write twice as wide.
pub fn narrow(text: &str) -> Cow<'_, str> {
    if !text.contains(|letter| ('\u{ff01}'..='\u{ff5e}').contains(&letter)) {
        return text.into();
    }
    let narrow = |letter| match letter {
        '\u{ff0b}'..='\u{ff0e}' | '\u{ff10}'..='\u{ff19}' => {
            char::from_u32(u32::from(letter) - 0xfee0).unwrap_or(letter)
        }
        letter => letter,
    };
    text.chars().map(narrow).collect()
}

/// Converts a number to units of `10^-exponent`: with exponent 2, `19,9` is 1990. Groups of
/// thousands must be complete, so that a wrong decimal mark is an error and never a factor of 100.
///
/// # Errors
/// When the text is not such a number.
pub fn parse_decimal(text: &str, mark: DecimalMark, exponent: u32) -> Result<i64, AmountError> {
    let text = &*narrow(text);
    let (is_negative, text) = match text.strip_prefix(['-', '−']) {
        Some(rest) => (true, rest.trim_start()),
        None => (false, text.strip_prefix('+').unwrap_or(text)),
    };
    let mark = mark.character();
    let (whole, decimals) = text.split_once(mark).unwrap_or((text, ""));
    // A dash stands for no cents: `12,-`.
    let decimals = if !whole.is_empty() && matches!(decimals, "-" | "--" | "–" | "—") { "" } else { decimals };
    if whole.is_empty() && decimals.is_empty() || !decimals.bytes().all(|byte| byte.is_ascii_digit()) {
        return Err(AmountError::Invalid);
    }
    let is_separator = |letter: char| {
        letter != mark && matches!(letter, '.' | ',' | '\'' | '’' | ' ' | '\u{a0}' | '\u{202f}' | '\u{2009}')
    };
    let mut groups = whole.split(is_separator);
    let first = groups.next().unwrap_or_default();
    let groups: Vec<&str> = groups.collect();
    let is_grouped_well = groups.is_empty()
        || (1..=3).contains(&first.len())
            && first != "0"
            && groups.iter().all(|group| group.len() == 3)
            && one_separator(whole, is_separator);
    let digits = std::iter::once(first).chain(groups.iter().copied());
    if !is_grouped_well || !digits.clone().all(|group| group.bytes().all(|byte| byte.is_ascii_digit())) {
        return Err(AmountError::Invalid);
    }
    let exponent = exponent as usize;
    let (kept, dropped) = decimals.split_at(decimals.len().min(exponent));
    if dropped.bytes().any(|byte| byte != b'0') {
        return Err(AmountError::TooPrecise);
    }
    let padding = std::iter::repeat_n(b'0', exponent - kept.len());
    let mut units: i64 = 0;
    for digit in digits.flat_map(str::bytes).chain(kept.bytes()).chain(padding) {
        units = units
            .checked_mul(10)
            .and_then(|units| units.checked_add(i64::from(digit - b'0')))
            .ok_or(AmountError::TooLarge)?;
    }
    if units > AMOUNT_MINOR_MAX {
        return Err(AmountError::TooLarge);
    }
    Ok(if is_negative { -units } else { units })
}

#[rustfmt::skip]
pub const PIECES: &[&str] = &[
    "pc", "pcs", "piece", "pieces", "unit", "units", "item", "items", "each", "ea", "qty", "stück", "stk", "st", "pièce", "pièces", "pce",
    "unité", "unités", "unidad", "unidades", "ud", "uds", "pieza", "piezas", "件", "个", "個", "只", "台", "单件", "每件",
    "pz", "pezzo", "pezzi", "点", "枚", "un", "stuk", "stuks", "szt", "개",
];

/// Returns a count without the word for pieces after it, as in `3 pcs`.
pub fn without_pieces(text: &str) -> &str {
    let number = text.trim_end_matches('.').trim_end_matches(char::is_alphabetic);
    let word = text[number.len()..].trim_end_matches('.');
    if !number.is_empty() && PIECES.contains(&word.to_lowercase().as_str()) { number.trim_end() } else { text }
}

/// Returns whether all separators in a number are the same character.
fn one_separator(whole: &str, is_separator: impl Fn(char) -> bool) -> bool {
    let mut separators = whole.chars().filter(|letter| is_separator(*letter));
    let first = separators.next();
    separators.all(|letter| Some(letter) == first)
}

/// An amount with the currency that is written next to it, such as `12.50 KWD` or `€ 9,90`.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct WrittenAmount<'a> {
    pub number: &'a str,
    pub currency: Option<Currency>,
}

/// Signs and words that stand for one currency only. `$`, `¥` and `kr` do not. One that ends with another comes first.
const SIGNS: &[(&str, &str)] = &[
    ("RMB", "CNY"),
    ("人民币", "CNY"),
    ("人民幣", "CNY"),
    ("yuan", "CNY"),
    ("euros", "EUR"),
    ("euro", "EUR"),
    ("欧元", "EUR"),
    ("美元", "USD"),
    ("日元", "JPY"),
    ("円", "JPY"),
    ("港元", "HKD"),
    ("港币", "HKD"),
    ("HK$", "HKD"),
    ("英镑", "GBP"),
    ("€", "EUR"),
    ("£", "GBP"),
    ("US$", "USD"),
    ("新台币", "TWD"),
    ("新台幣", "TWD"),
    ("台币", "TWD"),
    ("台幣", "TWD"),
    ("元", "CNY"),
    ("₽", "RUB"),
    ("₹", "INR"),
    ("₩", "KRW"),
    ("zł", "PLN"),
    ("₺", "TRY"),
    ("Kč", "CZK"),
    ("Ft", "HUF"),
    ("lei", "RON"),
    ("лв", "BGN"),
    ("руб", "RUB"),
    ("грн", "UAH"),
    ("₴", "UAH"),
    ("R$", "BRL"),
    ("NT$", "TWD"),
    ("원", "KRW"),
    ("₪", "ILS"),
    ("₫", "VND"),
    ("฿", "THB"),
    ("₱", "PHP"),
];

/// Currencies that are recognised by their code. Otherwise every word of three letters would be one.
pub const CODES: &str = "AED ARS AUD BDT BGN BHD BRL CAD CHF CLP CNY COP CZK DKK DZD EGP EUR GBP GEL GHS HKD HRK HUF IDR \
                     ILS INR IQD ISK JOD JPY KES KRW KWD KZT LBP LKR MAD MOP MXN MYR NGN NOK NZD OMR PEN PHP PKR PLN \
                     QAR RON RSD RUB SAR SEK SGD THB TND TRY TWD TZS UAH UGX USD UYU VND XAF XOF ZAR";

/// Currencies whose amounts are written with `$`.
const DOLLARS: &str = "USD CAD AUD NZD SGD HKD TWD MOP MXN ARS CLP COP UYU BRL DOP JMD TTD BBD BSD BZD FJD NAD XCD";

/// Returns whether the `$`, `¥` or `kr` in a text can stand for `currency`. A text without them fits all.
pub fn sign_fits(text: &str, currency: Currency) -> bool {
    let has_crowns = text.split(|letter: char| !letter.is_alphabetic()).any(|word| word.eq_ignore_ascii_case("kr"));
    (!text.contains('$') || DOLLARS.split(' ').any(|code| code == currency.as_str()))
        && (!text.contains(['¥', '￥']) || matches!(currency.as_str(), "CNY" | "JPY"))
        && (!has_crowns || matches!(currency.as_str(), "DKK" | "ISK" | "NOK" | "SEK"))
}

/// Separates a number from the currency before or after it.
pub fn separate_currency(text: &str) -> WrittenAmount<'_> {
    let text = unescape_code(text);
    let around = |sign: &str| {
        let before = text.split_at_checked(sign.len());
        let after = text.split_at_checked(text.len().saturating_sub(sign.len())).map(|(number, sign)| (sign, number));
        let found = before.into_iter().chain(after).find(|(found, _)| found.eq_ignore_ascii_case(sign));
        found.map(|(_, number)| number.trim())
    };
    for (sign, code) in SIGNS {
        if let Some(number) = around(sign) {
            return WrittenAmount { number, currency: code.parse().ok() };
        }
    }
    if let Some(number) = ["$", "¥", "￥"].into_iter().find_map(around) {
        return WrittenAmount { number, currency: None };
    }
    let split = |at: usize| Some((text.get(..at)?, text.get(at..)?));
    let before = split(3);
    let after = split(text.len().saturating_sub(3)).map(|(number, code)| (code, number));
    let is_word = |code: &str| code.bytes().all(|byte| byte.is_ascii_alphabetic());
    for (code, number) in before.into_iter().chain(after).filter(|(code, _)| is_word(code)) {
        let code = code.to_ascii_uppercase();
        if let Some(currency) = CODES.split(' ').find(|known| *known == code).and_then(|code| code.parse().ok()) {
            return WrittenAmount { number: number.trim(), currency: Some(currency) };
        }
    }
    // After the codes, because `KRW` begins alike.
    WrittenAmount { number: ["kr.", "kr"].into_iter().find_map(around).unwrap_or(text), currency: None }
}

/// What the numbers of a file say about its decimal mark.
#[derive(Clone, Debug, Default)]
pub struct Evidence {
    /// Numbers that are only valid with a decimal point.
    pub points: u64,
    /// Numbers that are only valid with a decimal comma.
    pub commas: u64,
    /// Numbers that are valid with both, and have another value with each.
    pub unclear: u64,
    /// Numbers without a currency next to them.
    pub without_currency: u64,
    /// An unclear number if there is one, else one with decimals, else any.
    pub example: Option<String>,
}

impl Evidence {
    /// Adds the text of a cell.
    pub fn add(&mut self, text: &str) {
        let WrittenAmount { number, currency } = separate_currency(text);
        if number.is_empty() {
            return;
        }
        self.without_currency += u64::from(currency.is_none());
        // Three more digits than any currency has, so that only the decimal mark matters.
        let [point, comma] = [DecimalMark::Point, DecimalMark::Comma].map(|mark| parse_decimal(number, mark, 6));
        let is_better = match (point, comma) {
            (Ok(point), Ok(comma)) if point != comma => {
                self.unclear += 1;
                self.unclear == 1
            }
            (Ok(_), Ok(_)) => self.example.is_none(),
            (Ok(_), Err(_)) => {
                self.points += 1;
                self.unclear == 0 && self.points + self.commas == 1
            }
            (Err(_), Ok(_)) => {
                self.commas += 1;
                self.unclear == 0 && self.points + self.commas == 1
            }
            (Err(_), Err(_)) => false,
        };
        if is_better {
            self.example = Some(number.chars().take(40).collect());
        }
    }

    pub fn has_marks(&self) -> bool {
        self.points + self.commas + self.unclear > 0
    }

    /// Lets other numbers decide the decimal mark.
    pub fn adopt_marks(&mut self, other: Self) {
        let example = other.example.clone().filter(|_| other.has_marks()).or(self.example.take());
        *self = Self { without_currency: self.without_currency, example, ..other };
    }

    /// Returns the more likely decimal mark.
    pub fn mark(&self) -> DecimalMark {
        if self.commas > self.points { DecimalMark::Comma } else { DecimalMark::Point }
    }

    /// Returns whether the numbers leave the decimal mark open.
    pub fn is_open(&self) -> bool {
        self.points > 0 && self.commas > 0 || self.unclear > 0 && self.points == self.commas
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[track_caller]
    fn check(text: &str, mark: DecimalMark, exponent: u32, expected: Result<i64, AmountError>) {
        assert_eq!(parse_decimal(text, mark, exponent), expected, "{text}");
    }

    #[test]
    fn amounts_are_exact_or_rejected() {
        use AmountError::{Invalid, TooLarge, TooPrecise};
        use DecimalMark::{Comma, Point};
        for (text, minor) in
            [("9.99", 999), ("500", 50_000), ("12.500", 1_250), ("1,299.00", 129_900), (".5", 50), ("5.", 500)]
        {
            check(text, Point, 2, Ok(minor));
        }
        for (text, minor) in
            [("12,90", 1_290), ("1299,00", 129_900), ("1.299,00", 129_900), ("1 299,5", 129_950), ("-2", -200)]
        {
            check(text, Comma, 2, Ok(minor));
        }
        check("1'299'000.00", Point, 2, Ok(129_900_000));
        check("12.5", Point, 3, Ok(12_500));
        check("500.00", Point, 0, Ok(500));
        check("－１，２９９．５", Point, 2, Ok(-129_950));
        for (text, mark, error) in [
            ("39,90", Point, Invalid),
            ("19.90", Comma, Invalid),
            ("19.995", Point, TooPrecise),
            ("1,23,456", Point, Invalid),
            ("1,234.567,8", Point, Invalid),
            ("1.234 567", Comma, Invalid),
            ("0,350", Point, Invalid),
            ("9.5E+2", Point, Invalid),
            ("", Point, Invalid),
            (".", Point, Invalid),
            ("-", Point, Invalid),
            ("free", Point, Invalid),
            ("10000000000000000", Point, TooLarge),
            ("99999999999999999999999", Point, TooLarge),
        ] {
            check(text, mark, 2, Err(error));
        }
    }

    #[test]
    fn currencies_next_to_amounts_are_read() {
        for (text, number, currency) in [
            ("12.500 KWD", "12.500", Some("KWD")),
            ("EUR 9,90", "9,90", Some("EUR")),
            ("€ 9,90", "9,90", Some("EUR")),
            ("$5", "5", None),
            ("19.90元", "19.90", Some("CNY")),
            ("'12", "12", None),
            ("8.000", "8.000", None),
            ("1.499,90 TRY", "1.499,90", Some("TRY")),
            ("tea", "tea", None),
        ] {
            let written = WrittenAmount { number, currency: currency.map(|code| code.parse().unwrap()) };
            assert_eq!(separate_currency(text), written, "{text}");
        }
    }

    #[test]
    fn numbers_show_their_decimal_mark() {
        let evidence = |texts: &[&str]| {
            let mut evidence = Evidence::default();
            texts.iter().for_each(|text| evidence.add(text));
            (evidence.mark(), evidence.is_open())
        };
        assert_eq!(evidence(&["12,90", "1299,00", "5"]), (DecimalMark::Comma, false));
        assert_eq!(evidence(&["12,90", "9,90", "19.90"]), (DecimalMark::Comma, true));
        assert_eq!(evidence(&["12.90", "1,299"]), (DecimalMark::Point, false));
        assert_eq!(evidence(&["1,299", "5"]), (DecimalMark::Point, true));
        assert_eq!(evidence(&["0,350"]), (DecimalMark::Comma, false));
        assert_eq!(evidence(&["5", "free", ""]), (DecimalMark::Point, false));
    }
}
