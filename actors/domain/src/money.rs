//! Money as a whole number of minor units and a currency, never as a floating-point number.

use std::{fmt, str::FromStr};

use rust_decimal::Decimal;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::error_text::ErrorText;

/// Largest amount that one field may hold, in minor units. The sum of two such amounts never
/// overflows an `i64`.
pub const AMOUNT_MINOR_MAX: i64 = 1_000_000_000_000_000;

/// The codes of ISO 4217, list one, that have a minor unit, as of February 2026. In alphabetical order.
const ISO_CODES: &str = "\
    AED AFN ALL AMD AOA ARS AUD AWG AZN BAM BBD BDT BHD BIF BMD BND BOB BOV BRL BSD BTN BWP BYN BZD CAD CDF CHE \
    CHF CHW CLF CLP CNY COP COU CRC CUP CVE CZK DJF DKK DOP DZD EGP ERN ETB EUR FJD FKP GBP GEL GHS GIP GMD GNF \
    GTQ GYD HKD HNL HTG HUF IDR ILS INR IQD IRR ISK JMD JOD JPY KES KGS KHR KMF KPW KRW KWD KYD KZT LAK LBP LKR \
    LRD LSL LYD MAD MDL MGA MKD MMK MNT MOP MRU MUR MVR MWK MXN MXV MYR MZN NAD NGN NIO NOK NPR NZD OMR PAB PEN \
    PGK PHP PKR PLN PYG QAR RON RSD RUB RWF SAR SBD SCR SDG SEK SGD SHP SLE SOS SRD SSP STN SVC SYP SZL THB TJS \
    TMT TND TOP TRY TTD TWD TZS UAH UGX USD USN UYI UYU UYW UZS VED VES VND VUV WST XAD XAF XCD XCG XOF XPF YER \
    ZAR ZMW ZWG ";

/// An ISO 4217 currency code: three capital letters.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize, JsonSchema)]
#[schemars(inline, description = "", with = "String", extend("pattern" = Currency::PATTERN))]
pub struct Currency([u8; 3]);

/// The text is not a currency code.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error("{}", ErrorText::from(BadCurrency))]
pub struct BadCurrency;

impl From<BadCurrency> for ErrorText {
    fn from(_: BadCurrency) -> Self {
        ErrorText::new("not a currency: expected three capital letters such as CNY or USD")
    }
}

impl Currency {
    pub const PATTERN: &str = "^[A-Z]{3}$";
    /// Renminbi, the currency of the demo shop.
    pub const CNY: Self = Self(*b"CNY");

    /// Decimal places of the minor unit (ISO 4217, list one).
    pub fn exponent(self) -> u32 {
        match &self.0 {
            b"BIF" | b"CLP" | b"DJF" | b"GNF" | b"ISK" | b"JPY" | b"KMF" | b"KRW" | b"PYG" | b"RWF" | b"UGX"
            | b"UYI" | b"VND" | b"VUV" | b"XAF" | b"XOF" | b"XPF" => 0,
            b"BHD" | b"IQD" | b"JOD" | b"KWD" | b"LYD" | b"OMR" | b"TND" => 3,
            b"CLF" | b"UYW" => 4,
            _ => 2,
        }
    }

    /// Whether ISO 4217 lists the code as a currency in use. Other codes are stored too.
    pub fn is_iso(self) -> bool {
        ISO_CODES.as_bytes().as_chunks::<4>().0.binary_search_by(|code| code[..3].cmp(&self.0)).is_ok()
    }

    /// Returns the three-letter code.
    pub fn as_str(&self) -> &str {
        std::str::from_utf8(&self.0).unwrap_or("???")
    }
}

impl FromStr for Currency {
    type Err = BadCurrency;

    fn from_str(text: &str) -> Result<Self, BadCurrency> {
        let bytes: [u8; 3] = text.as_bytes().try_into().map_err(|_| BadCurrency)?;
        if bytes.iter().all(u8::is_ascii_uppercase) { Ok(Self(bytes)) } else { Err(BadCurrency) }
    }
}

impl fmt::Display for Currency {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(self.as_str())
    }
}

impl fmt::Debug for Currency {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(self.as_str())
    }
}

/// An amount in minor units of a currency, such as fen or cents.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize, JsonSchema)]
#[schemars(description = "An amount in one currency.", deny_unknown_fields)]
pub struct Money {
    /// In minor units, such as 4900 for 49.00.
    #[schemars(rename = "amount", range(min = -AMOUNT_MINOR_MAX, max = AMOUNT_MINOR_MAX))]
    pub minor: i64,
    pub currency: Currency,
}

impl Money {
    pub fn new(minor: i64, currency: Currency) -> Self {
        Self { minor, currency }
    }

    /// Returns `self × quantity`, or `None` if the result exceeds [`AMOUNT_MINOR_MAX`].
    pub fn times(self, quantity: u32) -> Option<Self> {
        let minor = i128::from(self.minor) * i128::from(quantity);
        in_range(minor).map(|minor| Self { minor, ..self })
    }

    /// Returns `self + other`, or `None` if the currencies differ or the sum exceeds
    /// [`AMOUNT_MINOR_MAX`].
    pub fn plus(self, other: Self) -> Option<Self> {
        if self.currency != other.currency {
            return None;
        }
        in_range(i128::from(self.minor) + i128::from(other.minor)).map(|minor| Self { minor, ..self })
    }

    /// The amount in major units, for display: 12345 minor units of CNY are 123.45.
    pub fn major(self) -> Decimal {
        Decimal::new(self.minor, self.currency.exponent())
    }
}

/// Returns the prices that can be compared with each other, the lowest first. If they are in several
/// currencies, these are the ones in the currency of the shop or, if there are none, in that of the
/// first price.
pub fn comparable_prices(prices: impl IntoIterator<Item = Money>, of_shop: Option<Currency>) -> Vec<Money> {
    let mut prices: Vec<Money> = prices.into_iter().collect();
    let currency = of_shop.filter(|currency| prices.iter().any(|price| price.currency == *currency));
    let currency = currency.or(prices.first().map(|price| price.currency));
    prices.retain(|price| Some(price.currency) == currency);
    prices.sort_unstable_by_key(|price| price.minor);
    prices
}

fn in_range(minor: i128) -> Option<i64> {
    i64::try_from(minor).ok().filter(|minor| minor.unsigned_abs() <= AMOUNT_MINOR_MAX.unsigned_abs())
}

impl fmt::Display for Money {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{} {}", self.major(), self.currency)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn display_follows_the_currency() {
        assert_eq!(Money::new(12_345, Currency::CNY).to_string(), "123.45 CNY");
        assert_eq!(Money::new(500, "JPY".parse().unwrap()).to_string(), "500 JPY");
        assert_eq!(Money::new(1_005, "KWD".parse().unwrap()).to_string(), "1.005 KWD");
    }

    #[test]
    fn sums_stay_in_range_and_in_currency() {
        let most = Money::new(AMOUNT_MINOR_MAX, Currency::CNY);
        assert_eq!(most.plus(Money::new(1, Currency::CNY)), None);
        assert_eq!(most.times(2), None);
        assert_eq!(Money::new(i64::MIN, Currency::CNY).times(1), None);
        assert_eq!(most.plus(Money::new(1, "USD".parse().unwrap())), None);
        assert_eq!(Money::new(3, Currency::CNY).times(4), Some(Money::new(12, Currency::CNY)));
    }

    #[test]
    fn only_prices_of_one_currency_are_compared() {
        let usd: Currency = "USD".parse().unwrap();
        let prices = [Money::new(700, usd), Money::new(900, Currency::CNY), Money::new(100, usd)];
        let minor = |of_shop| comparable_prices(prices, of_shop).iter().map(|price| price.minor).collect::<Vec<_>>();
        assert_eq!(minor(None), [100, 700]);
        assert_eq!(minor(Some(Currency::CNY)), [900]);
        assert_eq!(minor("EUR".parse().ok()), [100, 700]);
        assert!(comparable_prices([], Some(usd)).is_empty());
    }

    #[test]
    fn only_currencies_in_use_are_iso_currencies() {
        let is_iso = |code: &str| code.parse::<Currency>().unwrap().is_iso();
        assert!(ISO_CODES.split_whitespace().all(is_iso));
        assert!(!["RMB", "DEM", "XXX", "AAA", "ZZZ"].into_iter().any(is_iso));
    }

    #[test]
    fn only_three_capitals_are_a_currency() {
        for bad in ["", "cny", "CN", "CNYY", "C1Y", "元"] {
            assert!(bad.parse::<Currency>().is_err(), "{bad}");
        }
    }
}
