//! Prices as buyers read them.

use agora_domain::{Currency, Money};
use agora_language::{AmountFormat, SymbolPlace};

/// Symbols of currencies. One that several currencies share is clear in a shop that uses one of them.
const SYMBOLS: &[(&str, &str)] = &[
    ("ARS", "$"),
    ("AUD", "A$"),
    ("BRL", "R$"),
    ("CAD", "CA$"),
    ("CLP", "$"),
    ("CNY", "¥"),
    ("COP", "$"),
    ("EUR", "€"),
    ("GBP", "£"),
    ("HKD", "HK$"),
    ("INR", "₹"),
    ("JPY", "¥"),
    ("KRW", "₩"),
    ("MXN", "$"),
    ("NZD", "NZ$"),
    ("PHP", "₱"),
    ("PLN", "zł"),
    ("SGD", "S$"),
    ("THB", "฿"),
    ("TWD", "NT$"),
    ("USD", "$"),
    ("VND", "₫"),
];

pub fn currency_symbol(currency: Currency) -> Option<&'static str> {
    SYMBOLS.iter().find(|(code, _)| *code == currency.as_str()).map(|(_, symbol)| *symbol)
}

/// Returns a price such as `¥1,234.50` or `1.234,50 €`. A currency other than that of the shop is
/// written as its code.
pub fn price_text(price: Money, of_shop: Option<Currency>, formats: AmountFormat) -> String {
    let major = price.major().to_string();
    let (sign, digits) = major.strip_prefix('-').map_or(("", major.as_str()), |digits| ("\u{2212}", digits));
    let (whole, fraction) = digits.split_once('.').map_or((digits, None), |(whole, rest)| (whole, Some(rest)));
    let mut number = String::new();
    for (at, digit) in whole.chars().enumerate() {
        if at > 0 && (whole.len() - at).is_multiple_of(3) && whole.len() >= usize::from(formats.grouped_digits_min) {
            number.push(formats.group);
        }
        number.push(digit);
    }
    if let Some(fraction) = fraction {
        number.push(formats.decimal);
        number.push_str(fraction);
    }
    let symbol = currency_symbol(price.currency).filter(|_| Some(price.currency) == of_shop);
    let unit = symbol.unwrap_or(price.currency.as_str());
    match formats.symbol {
        SymbolPlace::Before if !unit.ends_with(char::is_alphabetic) => format!("{sign}{unit}{number}"),
        SymbolPlace::Before | SymbolPlace::BeforeWithSpace => format!("{sign}{unit}\u{a0}{number}"),
        SymbolPlace::After => format!("{sign}{number}\u{a0}{unit}"),
    }
}

#[cfg(test)]
mod tests {
    use agora_domain::shop::ShopLanguage;

    use super::*;

    #[test]
    fn prices_are_written_as_in_the_language_and_country() {
        for (country, code, minor, expected) in [
            ("DE", "EUR", 123_450, "1.234,50\u{a0}€"),
            ("AT", "EUR", 123_450, "€\u{a0}1.234,50"),
            ("CH", "CHF", 123_450, "CHF\u{a0}1'234.50"),
            ("FR", "EUR", -123_450, "−1\u{202f}234,50\u{a0}€"),
            ("ES", "EUR", 123_450, "1234,50\u{a0}€"),
            ("ES", "EUR", 1_234_550, "12.345,50\u{a0}€"),
            ("MX", "MXN", 123_450, "$1,234.50"),
            ("JP", "JPY", 1_200, "¥1,200"),
        ] {
            let currency = code.parse::<Currency>().unwrap();
            let formats = agora_texts::install().get(ShopLanguage::of_country(country)).facts.amounts(country);
            assert_eq!(price_text(Money::new(minor, currency), Some(currency), formats), expected);
        }
    }

    /// magento/magento2#8198 and #12527, RubyMoney/money#317
    #[test]
    fn a_symbol_has_the_place_and_the_space_of_the_language() {
        for (tag, country, code, expected) in [
            ("pl", "PL", "PLN", "1234,50\u{a0}zł"),
            ("en", "PL", "PLN", "zł\u{a0}1,234.50"),
            ("it", "CH", "CHF", "CHF\u{a0}1'234.50"),
            ("nl", "NL", "EUR", "€\u{a0}1.234,50"),
            ("pt-PT", "BR", "BRL", "R$\u{a0}1.234,50"),
            ("ko", "KR", "KRW", "₩123,450"),
            ("zh-TW", "TW", "TWD", "NT$1,234.50"),
        ] {
            let currency = code.parse::<Currency>().unwrap();
            let formats = agora_texts::install().get(ShopLanguage::parse(tag).unwrap()).facts.amounts(country);
            assert_eq!(price_text(Money::new(123_450, currency), Some(currency), formats), expected);
        }
    }

    #[test]
    fn prices_have_the_symbol_of_the_shops_currency() {
        let formats = agora_texts::install().get(ShopLanguage::ENGLISH).facts.amounts("DE");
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
            assert_eq!(price_text(Money::new(minor, currency(code)), Some(currency(code)), formats), expected);
        }
        assert_eq!(price_text(Money::new(500, currency("USD")), Some(Currency::CNY), formats), "USD\u{a0}5.00");
    }
}
