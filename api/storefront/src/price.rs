//! Prices as buyers read them.

use agora_domain::{Currency, Money};

/// Symbols of currencies. One that several currencies share is clear in a shop that uses one of them.
const SYMBOLS: &[(&str, &str)] = &[
    ("AUD", "A$"),
    ("BRL", "R$"),
    ("CAD", "CA$"),
    ("CNY", "¥"),
    ("EUR", "€"),
    ("GBP", "£"),
    ("HKD", "HK$"),
    ("INR", "₹"),
    ("JPY", "¥"),
    ("KRW", "₩"),
    ("NZD", "NZ$"),
    ("PHP", "₱"),
    ("SGD", "S$"),
    ("THB", "฿"),
    ("TWD", "NT$"),
    ("USD", "$"),
    ("VND", "₫"),
];

/// Returns a price such as `¥1,234.50`. A currency other than that of the shop is written as its
/// code.
pub fn price_text(price: Money, of_shop: Option<Currency>) -> String {
    let major = price.major().to_string();
    let (sign, digits) = major.strip_prefix('-').map_or(("", major.as_str()), |digits| ("\u{2212}", digits));
    let (whole, fraction) = digits.split_once('.').map_or((digits, None), |(whole, rest)| (whole, Some(rest)));
    let mut text = sign.to_owned();
    let symbol = SYMBOLS.iter().find(|(code, _)| *code == price.currency.as_str());
    match symbol.filter(|_| Some(price.currency) == of_shop) {
        Some((_, symbol)) => text.push_str(symbol),
        None => {
            text.push_str(price.currency.as_str());
            text.push('\u{a0}');
        }
    }
    for (at, digit) in whole.chars().enumerate() {
        if at > 0 && (whole.len() - at).is_multiple_of(3) {
            text.push(',');
        }
        text.push(digit);
    }
    if let Some(fraction) = fraction {
        text.push('.');
        text.push_str(fraction);
    }
    text
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn prices_have_the_symbol_of_the_shops_currency() {
        let currency = |code: &str| code.parse::<Currency>().unwrap();
        for (minor, code, expected) in [
            (6_800, "CNY", "¥68.00"),
            (123_456_789, "CNY", "¥1,234,567.89"),
            (99_999, "CNY", "¥999.99"),
            (0, "CNY", "¥0.00"),
            (-100_000, "CNY", "−¥1,000.00"),
            (1_200, "JPY", "¥1,200"),
            (1_234_567, "KWD", "KWD\u{a0}1,234.567"),
        ] {
            assert_eq!(price_text(Money::new(minor, currency(code)), Some(currency(code))), expected);
        }
        assert_eq!(price_text(Money::new(500, currency("USD")), Some(Currency::CNY)), "USD\u{a0}5.00");
    }
}
